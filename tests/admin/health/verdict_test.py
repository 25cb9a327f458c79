"""Stages faults on real processes.

`doctor`, `status`, `health`, /readyz, the metrics and the dashboard must all say the same.
"""

import json
import resource
import shutil

from gateway.alerts import Alerts
from rig import DEFAULT_TIMERS, ROOT, ClusterTest, Gateway, full_tier, get, run_program, tool, wait_until
from rig.browser import Browser
from rig.replay import reserve_many

COLLUDERS = ("--byzantine", "0=collude:with=1", "--byzantine", "1=collude:with=0")
ALL = None  # as the unhealthy replicas

# fault: verdict, faults left, what `doctor` must find, the replicas that `health` calls unhealthy
FAULTS = {
    "none": ("healthy", 1, set(), set()),
    "one down": ("degraded", 0, {("down", 3)}, {3}),
    "no quorum": ("stuck", None, {("down", 3), ("suspended", 2)}, ALL),
    "a full disk": ("degraded", 0, {("full_disk", 3)}, {3}),
    "a convicted liar": ("degraded", 0, {("liar", 0)}, {0}),
    "two convicted liars": ("compromised", 0, {("liar", 0), ("liar", 2)}, {0, 2}),
    "a liar under Raft": ("forked", None, {("fork", None)}, ALL),
    "two colluders": ("forked", None, {("liar", 0), ("liar", 1)}, ALL),
    "a repaired fork": ("forked", None, {("liar", 0), ("liar", 1)}, ALL),
}
# verdict: the exit code of `doctor`, the status of /readyz
ANSWERS = {"healthy": (0, 200), "degraded": (1, 200), "compromised": (1, 200), "stuck": (3, 503), "forked": (3, 503)}


class Verdicts(ClusterTest):
    seen = 0  # the dashboard's last event

    def dashboard_verdict(self):
        while lines := self.gateway.read(f"/dashboard/events?after={self.seen}")[1].splitlines():
            events = [json.loads(line) for line in lines]
            self.seen = events[-1]["n"]
            self.verdicts = getattr(self, "verdicts", []) + [
                event["verdict"] for event in events if event["type"] == "verdict"
            ]
        return getattr(self, "verdicts", [None])[-1:]

    def expect(self, fault):
        verdict, faults_left, causes, unhealthy = FAULTS[fault]
        exit_code, readiness = ANSWERS[verdict]

        def doctor():
            child = self.cluster.run("doctor", "--json", "--timeout", 1 if faults_left is None else 2, expect=None)
            self.said = json.loads(child.stdout)
            found = {(finding["cause"], finding["replica"]) for finding in self.said["findings"]}
            # After a fork, anything may go wrong, but only a liar may be blamed.
            blame = {"liar", "state_differs", "wrong_state"}
            found = {
                one
                for one in found
                if one in causes or (one[0] in blame if verdict == "forked" else one[0] != "slow_disk")
            }
            return child.returncode, self.said["verdict"], self.said["faults_left"], found

        def status():
            child = self.cluster.run("status", "--json", expect=None)
            said = json.loads(child.stdout)
            return said["verdict"], said["spare"], said["quorum_healthy"], child.returncode

        def health():
            child = self.cluster.run("health", "--json", "--timeout", 0.5, expect=None)
            replicas = json.loads(child.stdout)["replicas"]
            ids = {replica["id"] for replica in replicas if not replica["healthy"]}
            return child.returncode, ALL if len(ids) == len(replicas) else ids

        def metrics():
            series = self.gateway.metrics()
            return [name for name, value in series.items() if name.startswith("verdict") and value], series[
                "faults_left"
            ]

        self.dashboard_verdict()  # the gateway polls only while somebody watches
        for ask, right in (
            (doctor, (exit_code, verdict, faults_left, causes)),
            (
                status,
                (
                    verdict,
                    faults_left,
                    faults_left is not None,
                    3 if faults_left is None else int(verdict == "compromised"),
                ),
            ),
            (health, (int(unhealthy != set()), unhealthy)),
            (lambda: get(self.gateway.url + "/readyz")[0], readiness),
            (metrics, ([f'verdict{{verdict="{verdict}"}}'], -1 if faults_left is None else faults_left)),
            (self.dashboard_verdict, [verdict]),
        ):
            answers = []
            try:
                wait_until(
                    lambda: answers.append(ask()) or answers[-1] == right, f"{ask.__name__} says {right} of {fault}"
                )
            except AssertionError as failure:
                self.fail(f"{failure}; it says {answers[-1:]}; the doctor said {self.said}")

    def stage_liar(self, strategy, *init):
        self.cluster.launch(
            "--fault-injection", *init, start=("--byzantine", strategy), timers=DEFAULT_TIMERS
        )  # it must lead until it lies
        self.watch()

    def watch(self):
        self.gateway = Gateway(self.cluster)
        self.addCleanup(self.gateway.stop)  # it ends the audits that it has started
        self.alerts = Alerts(self.cluster, self.gateway)

    def race(self):
        """Two desks book at once, so that a liar has two requests to reorder. After a fork, they may get no answer."""
        self.booked = getattr(self, "booked", 0) + 2
        desks = [
            self.cluster.begin(
                "book",
                "--timeout",
                3,
                "--as",
                f"desk-{n}",
                "reserve",
                "--voyage",
                "V",
                "--class",
                "C",
                "--booking",
                self.booked + n,
            )
            for n in (1, 2)
        ]
        for desk in desks:
            desk.communicate()
        return True

    def start_flood(self):
        trace = self.cluster.tmp / "trace.csv"
        trace.write_text(
            "date,action,voyage,class,booking\n" + "".join(f"2030-01-01,reserve,W,A,{n}\n" for n in range(1, 100_000))
        )
        return self.cluster.begin("replay", trace, "--desks", 4)

    @full_tier
    def test_replicas_stop_until_no_quorum_is_left(self):
        self.cluster.launch("--fault-injection")
        self.watch()
        self.expect("none")
        self.alerts.expect_none()
        self.cluster.kill(3)
        self.expect("one down")
        self.assertIn("breakwater start", self.said["findings"][-1]["fix"])
        self.alerts.expect("ReplicaDown", replica=3)
        self.alerts.expect("NoSpare")
        wait_until(
            lambda: self.gateway.metrics()['missed_votes_total{replica="0",peer="3"}'] > 0, "its votes are missed"
        )
        with self.cluster.paused(2):
            self.expect("no quorum")
            self.assertEqual(get(self.gateway.url + "/healthz")[0], 200)
            self.alerts.expect("GroupStuck")
        self.cluster.start()
        self.expect("none")

        size = (self.cluster.dir / "replica-3/store/data.mdb").stat().st_size
        resource.prlimit(self.cluster.pid(3), resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))
        wait_until(
            lambda: (
                reserve_many(self.cluster, 2000, "--desks", 4, "--bundle", 64)
                and self.cluster.replicas()[3]["role"] == "paused"
            ),
            "the disk is full",
        )
        self.expect("a full disk")
        self.alerts.expect("DiskFull", replica=3)
        self.assertIn("ulimit -f", self.cluster.ask("health", "--id", 3, expect=1)["replicas"][0]["message"])
        self.assertIn("ulimit -f", str(self.said["findings"]))

    def test_a_liar_that_the_group_survives(self):
        self.stage_liar("0=equivocate:from=2")
        self.expect("a convicted liar")
        self.assertIn("holds evidence against replica 0", self.cluster.run("status").stdout)
        self.alerts.expect("Liar", replica=0)
        self.assertEqual(
            [name for name, value in self.gateway.metrics().items() if name.startswith("convicted") and value],
            ['convicted{replica="0"}'],
        )

        self.start_flood()
        wait_until(lambda: self.cluster.replicas()[1]["executed"] > 20, "the group is busy")
        audit = self.audit_as_on_several_hosts(range(4), expect=0)
        self.assertEqual((audit["verdict"], audit["accused"], audit["damage"]), ("safe", [0], []))

    @full_tier
    def test_two_liars_without_a_fork(self):
        self.stage_liar("0=equivocate:from=2")
        self.expect("a convicted liar")
        self.cluster.run("fault", "clear")
        self.cluster.run("fault", "set", "2=double-vote")
        wait_until(
            lambda: self.race() and self.cluster.ask("status", expect=None)["convicted"] == [0, 2], "both are convicted"
        )
        self.cluster.run("fault", "clear")
        self.expect("two convicted liars")
        self.alerts.expect("Compromised", unless="Forked")

    def audit_as_on_several_hosts(self, ids, expect):
        stores = self.cluster.tmp / "stores"
        for number in ids:
            self.cluster.run("store", "copy", "--id", number, stores)
        self.assertIn("exists; remove it", self.cluster.run("store", "copy", "--id", 0, stores, expect=2).stderr)
        self.assertEqual(list(stores.glob("**/key")), [])
        return self.cluster.ask("audit", dir=stores, expect=expect)

    @full_tier
    def test_a_liar_under_raft(self):
        self.stage_liar("0=equivocate", "--engine", "raft")
        load = self.start_flood()
        wait_until(lambda: self.cluster.ask("status", expect=None)["verdict"] == "forked", "the group forks")
        load.kill()
        self.expect("a liar under Raft")
        self.alerts.expect("Forked", unless="GroupStuck")
        wait_until(lambda: get(self.gateway.url + "/readyz?for=reads")[0] == 503, "reads are not ready")
        self.assertEqual(self.gateway.metrics()['gateway_ready{for="reads"}'], 0)
        self.cluster.run("status", "--wait", expect=3)
        for number in range(3):  # each host can tell by itself
            self.assertIn("agreement is broken", self.cluster.run("health", "--id", number, expect=1).stdout)

        elsewhere = self.cluster.tmp / "operator's machine"
        shutil.copytree(self.cluster.dir, elsewhere, ignore=shutil.ignore_patterns("replica-*", "followers"))
        fix = self.cluster.ask("doctor", dir=elsewhere, expect=3)["findings"][0]["fix"]
        self.assertRegex(fix, "on each host: breakwater store copy --id N stores.*breakwater audit --dir stores$")
        self.assertEqual(self.audit_as_on_several_hosts(range(3), expect=1)["verdict"], "violated")

    def states(self):
        return [(replica["executed"], replica["state_digest"]) for replica in self.cluster.replicas().values()]

    @full_tier
    def test_two_colluders(self):
        """The honest replicas cannot hear each other, so neither can convict a liar."""
        self.cluster.launch(
            "--fault-injection", start=COLLUDERS, timers=DEFAULT_TIMERS, settings={"checkpoint_interval": 8}
        )
        self.cluster.run("links", "--loss", 1, "--between", "2:3")
        wait_until(
            lambda: self.race() and self.cluster.ask("audit", expect=None)["verdict"] == "violated", "the group forks"
        )
        self.watch()
        self.expect("two colluders")
        self.alerts.expect("Forked")
        self.expect_dashboard_to_name_the_liars()

    @full_tier
    def test_a_fork_whose_one_loser_has_fetched_the_other_state(self):
        """This fork leaves one replica against three. By their reports alone, that one might just be faulty."""
        attack = ROOT / "lab/scenario/attacks/two_colluders.toml"
        run_program("scenario", "run", attack, "--live", "--keep", self.cluster.dir, check=True)
        self.cluster.start()
        wait_until(lambda: self.race() and len(set(self.states())) == 1, "the loser has fetched the other state")
        self.cluster.stop()
        self.cluster.start()
        self.watch()
        self.expect("a repaired fork")
        self.assertIn("has forked", self.cluster.run("fault", "reset", expect=1).stderr)

    def expect_dashboard_to_name_the_liars(self):
        if not tool("chromedriver"):
            return print("\nskipped: the page, because chromium is not installed (Debian: scripts/setup --test-tools)")
        browser = self.enterContext(Browser())
        browser.open(self.gateway.dashboard)
        wait_until(
            lambda: browser.text("#headline").startswith("Agreement is broken. Replicas 0 and 1 lied"),
            "the page names both",
        )
        self.assertEqual(browser.texts(".replica.byzantine h3"), ["Replica 0", "Replica 1"])
        self.assertIn("Your browser checked the signature", browser.text("#evidence"))
        self.assertEqual(browser.text("#verdict"), "Forked.")
        self.assertEqual(browser.complaints(), [])
