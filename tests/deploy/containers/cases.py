"""Runs the commands of the pages on containers as they are written. run.py starts these cases in the sandbox."""

import contextlib
import json
import re
import sys
import time
import unittest
import urllib.request

from deploy.containers.customers import Customers, book
from deploy.containers.engines import BASE, IMAGE, build_image, restart_podman, start_kubernetes, start_podman, wait_for
from deploy.containers.sandbox import ADDRESS, attempt, scratch, shell
from rig import NO_PROXY, ROOT, get, wait_until

PAGES = (ROOT / "docs/use/compose.md").read_text() + (ROOT / "docs/operate/kubernetes.md").read_text()
IN_GATEWAY = "docker compose exec gateway"
KUBECTL = "kubectl -n breakwater"
GROUP = "deploy/kubernetes/group"
COMPOSE_LOGS = "docker compose logs --tail 15"
KUBERNETES_LOGS = f"tail -n 2 ~/*.log; kubectl get -A events,pods | tail -n 40; {KUBECTL} logs -l app --prefix --tail 6"


def say(what):
    print(f"\n  {time.strftime('%T')} {what} ", end="", file=sys.stderr, flush=True)


@contextlib.contextmanager
def on_failure_show(command):
    try:
        yield
    except (AssertionError, OSError):
        say(attempt(command).stdout)
        raise


def section(heading):
    return PAGES.split(f"# {heading}\n")[1].split("\n#")[0]


def follow(heading, cwd=ROOT):
    """Runs the commands under that heading in one shell, and returns their output."""
    say(heading)
    commands = re.findall(r"(?m)^    (.*)", re.sub(r"(?s)```.*?```", "", section(heading)))
    assert commands, heading
    return shell("\n".join(commands), cwd=cwd, timeout=900)


def replicas_with(program, field, value):
    """Returns the ids of the replicas whose status has that value. On a busy machine, some may not answer in time."""
    return [
        replica["id"]
        for replica in json.loads(attempt(f"{program} status --json").stdout)["replicas"]
        if replica.get(field) == value
    ]


def find_primary(program):
    return wait_until(lambda: replicas_with(program, "role", "primary"), "a replica leads")[0]


def wait_for_booking(url, token, booking):
    """Returns the booking, as soon as the gateway at that address answers with it."""

    def read():
        with contextlib.suppress(OSError):
            status, text = get(f"{url}/v1/bookings/{booking}", Authorization=f"Bearer {token}")
            return status == 200 and json.loads(text)

    return wait_until(read, f"{url} has the booking {booking}")


def service_url(kubectl, name):
    return "http://" + shell(f"{kubectl} get service {name} -o 'jsonpath={{.spec.clusterIP}}'") + ":8080"


class Case(unittest.TestCase):
    def assert_confined(self, enter):
        seen = shell(f"{enter} cat /proc/1/status /proc/1/mounts")
        for line in r"Uid:\s10001\s", r"CapBnd:\s0+$", r"NoNewPrivs:\s1", r"\S+ / \S+ ro,":
            self.assertRegex(seen, "(?m)^" + line)

    def assert_only_own_key(self, enter, replica):
        found = attempt(f"{enter} find /var/lib/breakwater /exchange /group -name key").stdout
        self.assertEqual(found.split(), [f"/var/lib/breakwater/replica-{replica}/key"])


class Image(Case):
    def setUp(self):
        build_image()

    def test_it_adds_at_most_50_mb_to_its_base(self):
        image, base = json.loads(shell(f"podman image inspect {IMAGE} {BASE}"))
        self.assertLessEqual(image["Size"] - base["Size"], 50e6)

    def test_its_build_sees_all_sources_but_no_cluster(self):
        lines = (ROOT / ".dockerignore").read_text().splitlines()
        self.assertIn("*", lines)
        for folder in {file.parent.name for file in ROOT.glob("*/README.md")}:
            self.assertIn("!" + folder, lines)


class Compose(Case):
    @classmethod
    def setUpClass(cls):
        start_podman()

    @on_failure_show(COMPOSE_LOGS)
    def setUp(self):
        """A new group takes only seconds, and the page expects one in which replica 0 leads."""
        self.addCleanup(shell, "docker compose down --volumes")
        follow("Compose")

    def test_a_scenario_gets_in_and_its_report_gets_out(self):
        shell("cp compose.yaml ~; cp lab/scenario/attacks/two_buyers.toml ~/attack.toml")
        follow("Play your own attack", scratch())
        self.assertIn("Two buyers for suite S12", (scratch() / "attack.html").read_text())

    @on_failure_show(COMPOSE_LOGS)
    def test_it_comes_back_after_a_restart_of_the_engine(self):
        shell(f"{IN_GATEWAY} breakwater book --as operator open --voyage kept --class S --suites 1")
        shell(f"{IN_GATEWAY} breakwater book reserve --voyage kept --suite S-1 --booking before")

        restart_podman()

        running = shell("docker compose ps --services --status running").split()
        self.assertCountEqual(running, ["gateway", "lab", "replica-0", "replica-1", "replica-2", "replica-3"])
        shell(f"{IN_GATEWAY} breakwater status --wait")
        token = shell(f"{IN_GATEWAY} cat gateway-token").split()[-1]
        self.assertEqual(wait_for_booking("http://127.0.0.1:8080", token, "before")["suite"], "S-1")

    @on_failure_show(COMPOSE_LOGS)
    def test_it_leaves_no_anonymous_volume(self):
        shell("docker compose run --rm audit; docker compose down")
        volumes = shell("podman volume ls --quiet").split()
        self.assertEqual([name for name in volumes if not name.startswith("breakwater_")], [])

    @on_failure_show(COMPOSE_LOGS)
    def test_the_page(self):
        self.check_containers()
        printed = follow("Book, lie and measure")
        conviction = r"(\S+\.bwe: )?convicts replica 0"  # several files are each named
        for line in "accepted  booking 8841", "safe: .* 4 stores", conviction, "pardoned replica 0":
            self.assertRegex(printed, "(?m)^" + line)
        self.press_the_red_button()
        self.start_again_without_one_volume()

    def check_containers(self):
        self.assert_confined(IN_GATEWAY)
        for replica in range(4):
            self.assert_confined(f"docker compose exec replica-{replica}")
            self.assert_only_own_key(f"docker compose exec replica-{replica}", replica)
            wait_for(f"podman healthcheck run breakwater-replica-{replica}-1")

    def press_the_red_button(self):
        url, token = re.findall(r"(http://127.0.0.1:8080/)#token=(\w+)", shell("docker compose logs gateway"))[-1]
        self.assertEqual(get(url)[0], 200)
        self.assertRaises(OSError, get, f"http://{ADDRESS}:8080/")
        self.assertIn("<title>Breakwater lab", get("http://127.0.0.1:8470/")[1])
        self.assertRaises(OSError, get, f"http://{ADDRESS}:8470/")
        primary = find_primary(f"{IN_GATEWAY} breakwater")
        action = json.dumps({"action": "lie", "replica": primary, "strategy": "equivocate"}).encode()
        NO_PROXY.open(
            urllib.request.Request(url + "dashboard/play", action, {"Authorization": f"Bearer {token}"})
        ).close()
        wait_until(
            lambda: json.loads(attempt(f"{IN_GATEWAY} breakwater status --json").stdout)["convicted"], "it is convicted"
        )
        shell(f"{IN_GATEWAY} breakwater fault reset")

    def start_again_without_one_volume(self):
        shell("docker compose down; podman volume rm breakwater_replica-2; docker compose up --detach")
        wait_for("docker compose logs replica-2 | grep /exchange/2.request")
        follow("Lose a volume")
        follow("Compose")
        second = f"{IN_GATEWAY} breakwater book --as desk-2 reserve --voyage V1 --suite S-12 --booking 8849"
        self.assertIn("suite_taken", shell(second, expect=1))
        self.assertRegex(shell("docker compose run --rm audit"), "(?m)^safe: .* 4 stores")


class Kubernetes(Case):
    """The cases share one group, and leave it working. The last one grows it."""

    @classmethod
    @on_failure_show(KUBERNETES_LOGS)
    def setUpClass(cls):
        start_kubernetes()
        shell("cp -r --parents deploy/kubernetes ~")  # the user edits kustomization.yaml
        shell(f"{GROUP} form", expect=2)
        cls.addClassCleanup(follow, "Destroy the group")
        follow("Kubernetes")
        cls.token = follow("Use the group").split()[-1]
        shell(f"{GROUP} run book --as operator open --voyage load --class C --suites 10000")

    def test_a_trial_claims_5_gib(self):
        self.assertEqual(shell(f"{KUBECTL} get pvc -o 'jsonpath={{..requests.storage}}'").split(), ["1Gi"] * 5)

    @on_failure_show(KUBERNETES_LOGS)
    def test_delete_keeps_the_bookings_and_the_operators_key(self):
        suite = self.wait_until_booked("before-delete")["suite"]

        follow("Stop the group")
        wait_until(lambda: not shell(f"{KUBECTL} get pods -l 'app,!job-name' -o name"), "the pods are gone")
        self.assertEqual(len(shell(f"{KUBECTL} get pvc -o name").split()), 5)
        shell("kubectl apply -k deploy/kubernetes")

        self.assertEqual(wait_for_booking(self.url(), self.token, "before-delete")["suite"], suite)
        self.wait_for_budget(4, 1)
        shell(f"{GROUP} run book --as operator open --voyage after-delete --class C --suites 1")
        self.wait_until_booked("after-delete")

    @on_failure_show(KUBERNETES_LOGS)
    def test_reads_metrics_and_the_dashboard_need_no_quorum(self):
        suite = self.wait_until_booked("with-quorum")["suite"]
        self.addCleanup(follow, "Kubernetes")

        # The Service would keep old gateways until several probes have failed. New ones must pass a probe to join.
        shell(f"{KUBECTL} scale statefulset replica --replicas 2")
        shell(f"{KUBECTL} wait --for delete pod/replica-{{2,3}} --timeout 120s")
        shell(f"{KUBECTL} delete pods -l app=gateway; {KUBECTL} rollout status deployment/gateway --timeout 120s")

        self.assertEqual(wait_for_booking(self.url(), self.token, "with-quorum")["suite"], suite)
        self.assertEqual(get(self.url() + "/")[0], 200)
        wait_until(
            lambda: 'breakwater_verdict{verdict="stuck"} 1' in get(self.url() + "/metrics")[1],
            "the metrics show the outage",
        )
        status, answer = wait_until(
            lambda: (got := book(self.url(), self.token, "without-quorum"))[0] and got, "a write is answered"
        )
        self.assertEqual((status, answer["reason"]), (503, "no_quorum"))

    @on_failure_show(KUBERNETES_LOGS)
    def test_the_page_under_load(self):
        self.check_pods()
        customers = self.start_load()
        for step in self.delete_the_primary, self.update, self.lose_a_volume, self.grow:
            customers.wait_for_more()
            step()
            shell(f"{GROUP} run status --wait")
        customers.wait_for_more()
        customers.stop()
        say(f"Read {len(customers.confirmed)} confirmed bookings")
        self.assertEqual(customers.lost(), [])
        self.assertRegex(follow("Audit"), "^safe: .* 7 stores")
        follow("Back up", scratch())
        shell(f"{KUBECTL} cp ~/backup.bwc operator-0:/tmp/backup.bwc && {GROUP} run store verify /tmp/backup.bwc")
        self.rotate_the_gateways_key()

    def url(self):
        return service_url(KUBECTL, "gateway")

    def wait_until_booked(self, booking):
        url = self.url()
        wait_until(lambda: book(url, self.token, booking)[0] in (200, 201), f"{booking} is booked")
        return wait_for_booking(url, self.token, booking)

    def rotate_the_gateways_key(self):
        shell(f"{GROUP} run --json client rotate site")
        published = shell(f"{KUBECTL} get secret gateway -o 'jsonpath={{.data.site}}'")
        self.assertEqual(published, shell(f"{KUBECTL} exec operator-0 -- base64 -w0 clients/site/key"))

    def with_false_answer(self, question, answer, words):
        """Runs the script with a kubectl that runs `answer` in place of each call that contains `question`."""
        kubectl = f'kubectl() {{ if [[ "$*" = *"{question}"* ]]; then {answer}; else command kubectl "$@"; fi; }}'
        return attempt(f"bash -c '{kubectl}; export -f kubectl; {GROUP} {words}'")

    def let_a_pod_lie(self):
        other_id = self.with_false_answer(
            "cat replica-2", 'command kubectl "$@" | sed "s/^replica 2/replica 1/"', "admit 2"
        )
        self.assertIn("lacks the line 'replica 2'", other_id.stderr)
        shell("mkdir -p ~/lie/replica-{0,3}/store")
        shell("touch ~/lie/replica-0/store/planted && ln -s x ~/lie/replica-3/store/planted")
        audit = self.with_false_answer("copy --id 3", "tar -cC ~/lie replica-0 replica-3", "audit")
        self.assertIn("may lack the store of replica 3", audit.stderr)
        self.assertEqual(shell(f"{KUBECTL} exec operator-0 -- find /tmp . -name planted"), "")

    def edit(self, old, new):
        file = scratch() / "deploy/kubernetes/kustomization.yaml"
        self.assertIn(old, file.read_text())
        file.write_text(file.read_text().replace(old, new))

    def wait_for_voters(self, *ids):
        wait_until(
            lambda: replicas_with(f"{GROUP} run", "votes", True) == list(ids), f"exactly the replicas {ids} vote"
        )

    def wait_for_budget(self, ready, may_leave):
        query = f"{KUBECTL} get pdb replica -o 'jsonpath={{.status.currentHealthy}} {{.status.disruptionsAllowed}}'"
        wait_until(
            lambda: shell(query) == f"{ready} {may_leave}", f"{ready} replicas are ready, and {may_leave} may leave"
        )
        restarts = shell(f"{KUBECTL} get pods -o 'jsonpath={{..restartCount}}'")
        self.assertEqual(set(restarts.split()), {"0"})

    def check_pods(self):
        self.wait_for_budget(4, 1)
        for pod in "replica-0", "operator-0", "deployment/gateway":
            self.assert_confined(f"{KUBECTL} exec {pod} --")
        for replica in range(4):
            self.assert_only_own_key(f"{KUBECTL} exec replica-{replica} --", replica)
        self.assertNotIn("replica-", shell(f"{KUBECTL} exec operator-0 -- ls"))

    def start_load(self):
        follow("Kubernetes")  # a second time; the token must stay valid
        self.assertEqual(get(self.url() + "/metrics", Host="gateway.breakwater.svc:8080")[0], 200)
        customers = Customers(self.url(), self.token)
        self.addCleanup(customers.stop)
        return customers

    def delete_the_primary(self):
        say("Delete the primary's pod")
        primary = find_primary(f"{GROUP} run")
        shell(f"{KUBECTL} delete pod replica-{primary}")
        self.wait_for_budget(4, 1)

    def update(self):
        shell(f"ctr -n k8s.io images tag {IMAGE}:latest {IMAGE}:next")
        self.edit("newTag: latest", "newTag: next")
        follow("Update", scratch())
        self.assertEqual(
            shell(f"{KUBECTL} get pods -l app=replica -o 'jsonpath={{..spec..image}}'").split(), [f"{IMAGE}:next"] * 4
        )
        shell(f"{KUBECTL} rollout status deployment/gateway")
        self.wait_for_budget(4, 1)

    def lose_a_volume(self):
        self.assertRegex(follow("Audit"), "^safe: .* 4 stores")  # no later audit covers the slots of that volume
        follow("Discard a volume")
        wait_for(f"{KUBECTL} logs replica-2 | grep replica-2.request")
        self.wait_for_budget(3, 0)
        self.wait_for_voters(0, 1, 3)
        self.let_a_pod_lie()
        for _ in range(2):
            follow("Replace a replica")
            self.wait_for_budget(4, 1)
        self.assertRegex(follow("Audit"), "^safe: .* 4 stores")

    def grow(self):
        shell(f"{GROUP} admit 4", expect=2)
        self.edit("count: 4", "count: 7")
        follow("Grow", scratch())
        self.wait_for_budget(7, 2)
        self.wait_for_voters(*range(7))


class KubernetesOverlay(Case):
    @on_failure_show(KUBERNETES_LOGS)
    def test_it_renames_and_sizes_a_working_group(self):
        start_kubernetes()
        checkout = scratch() / "checkout"
        shell(f"mkdir -p {checkout}/overlay; cp -r --parents deploy/kubernetes {checkout}")
        (checkout / "overlay/kustomization.yaml").write_text(
            section("Use an overlay").split("```")[1].removeprefix("yaml")
        )
        kubectl, group = "kubectl -n cruises", f"BREAKWATER_NAMESPACE=cruises BREAKWATER_PREFIX=blue- {GROUP}"

        follow("Use an overlay", checkout)
        shell(f"{group} run book --as operator open --voyage load --class C --suites 1")
        token = shell(f"{kubectl} get secret blue-gateway -o 'jsonpath={{.data.token}}' | base64 -d").strip()
        url = service_url(kubectl, "blue-gateway")
        wait_until(lambda: book(url, token, "first")[0] in (200, 201), "a suite is booked")
        self.assertEqual(get(url + "/v1/voyages", Host="blue-gateway:8080")[0], 200)
        shell(f"{group} admit 0")
        table = shell(f"{group} bench --outstanding 16 --windows 5", cwd=checkout)
        self.assertRegex(table, r"(?s)raft-3 +\d.*pbft-4 +\d.*Raft books")
        self.assertIn("running groups", (checkout / "bench.html").read_text())
        self.assertNotIn("raft", shell(f"{kubectl} get all,configmaps,networkpolicies,pvc -o name"))
        self.assertRegex(shell(f"{group} audit"), "^safe: .* 4 stores")

        # A name or a selector without the prefix would clash with another group in the namespace.
        self.assertNotRegex(shell(f"{kubectl} get all,configmaps,secrets -o name"), r"/(?!blue-|kube-)")
        self.assertNotRegex(
            shell("kubectl kustomize overlay", cwd=checkout), r"(?m)(app:|^ +-) (replica|gateway|operator)$(?!\n +- --)"
        )
        claims = shell(f"{kubectl} get pvc -l app=blue-replica -o 'jsonpath={{..requests.storage}}'")
        self.assertEqual(claims.split(), ["40Gi"] * 4)
