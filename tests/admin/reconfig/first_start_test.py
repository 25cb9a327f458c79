"""A store is made with its key, and a replica never starts without one."""

import os
import shutil

from rig import TIMEOUT_S, ClusterTest, full_tier, get, wait_until
from rig.gateway import Gateway


class FirstStart(ClusterTest):
    def refusal(self, number):
        return self.cluster.run("replica", "--id", number, expect=2).stderr

    def test_a_replica_without_its_store_is_refused_before_anything_is_made(self):
        self.cluster.init("--desks", 1)
        self.assertLess((self.cluster.dir / "replica-0/store/data.mdb").stat().st_size, 2**19)
        self.assertTrue(self.cluster.ask("store", "check", "--id", 0)["sound"])
        shutil.rmtree(self.cluster.dir / "replica-0/store")
        (self.cluster.dir / "replica-1/store/data.mdb").unlink()
        (self.cluster.dir / "replica-2/store/data.mdb").write_bytes(b"")
        for number in range(3):
            self.assertRegex(self.refusal(number), r"\A.*is missing or empty.*group change --replace.*\n\Z")
        self.assertFalse((self.cluster.dir / "replica-0/store").exists())
        shutil.copytree(self.cluster.dir / "replica-3/store", self.cluster.dir / "replica-0/store")
        self.assertIn("was made for replica 3", self.refusal(0))

    def test_a_request_never_gives_a_key_a_second_store(self):
        request = ("group", "request", "--new", "--id", 0, "--host", "127.0.0.1:7400")
        first, again = (
            self.cluster.ask(*request, self.cluster.tmp / name)["fingerprint"] for name in ("first", "again")
        )
        self.assertEqual(first, again)
        shutil.rmtree(self.cluster.dir / "replica-0/store")
        self.assertIn("has lost its store", self.cluster.run(*request, self.cluster.tmp / "third", expect=2).stderr)

    def test_a_first_key_is_refused_on_the_store_of_its_successor(self):
        self.cluster.init("--desks", 1)
        shutil.copy(self.cluster.dir / "replica-0/key", self.cluster.tmp / "key")
        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 0, "--lost")
        shutil.copy(self.cluster.tmp / "key", self.cluster.dir / "replica-0/key")
        self.assertIn("must not vote again", self.refusal(0))

    def late_member(self, engine, size):
        self.cluster.init("--desks", 1, "--engine", engine)
        late = size - 1
        shutil.copytree(self.cluster.replica_dir(late), self.cluster.tmp / "second")
        for number in range(late):
            self.cluster.run("start", "--detach", "--id", number)
        self.cluster.run("book", "--as", "operator", "open", "--voyage", "V", "--class", "C", "--suites", 9)
        self.cluster.start()
        self.cluster.run("status", "--wait")
        self.cluster.run("stop", "--id", 1)
        self.cluster.reserve(1)  # which needs the late member's vote
        return late

    @full_tier
    def test_a_raft_member_may_start_late(self):
        self.late_member("raft", 3)

    def test_a_pbft_member_may_start_late_and_its_second_copy_is_exposed(self):
        late = self.late_member("pbft", 4)
        self.cluster.run("stop", "--id", late)
        shutil.rmtree(self.cluster.replica_dir(late))
        (self.cluster.tmp / "second").rename(self.cluster.replica_dir(late))
        self.assertIn("is an old copy", self.refusal(late))


class Pod:
    """A replica on a volume of its own, which always starts with the same command."""

    def __init__(self, cluster, number, host=None):
        self.cluster, self.number, self.dir = cluster, number, cluster.tmp / f"volume-{number}"
        self.home, self.request = self.dir / f"replica-{number}", self.dir / f"replica-{number}.request"
        self.log = self.dir.with_suffix(".log")
        self.host = host or f"127.0.0.1:{cluster.first_port + 2 * number}"
        self.start()

    def start(self):
        with open(self.log, "w") as log:
            self.process = self.cluster.begin(
                "replica",
                "--first-start",
                "--id",
                self.number,
                "--cluster-file",
                self.cluster.tmp / "published",
                "--host",
                self.host,
                dir=self.dir,
                stderr=log,
            )

    def kill(self):
        self.process.kill()
        self.process.wait()

    def restart(self, without=None):
        self.kill()
        if without:
            (shutil.rmtree if without.is_dir() else os.unlink)(without)
        self.start()

    def says(self, text):
        wait_until(lambda: self.process.poll() is not None or text in self.log.read_text(), f"it says '{text}'")
        assert text in self.log.read_text(), self.log.read_text()

    def passes(self, probe):
        assert self.process.poll() is None, self.log.read_text()
        return self.cluster.run("health", "--probe", probe, dir=self.dir, expect=None).returncode == 0

    def waits(self, text):
        """Returns its request."""
        self.says(text)
        wait_until(lambda: self.passes("live"), "it is live")
        assert not self.passes("ready")
        return self.request.read_text()

    def gets_ready(self):
        wait_until(lambda: self.passes("ready"), f"replica {self.number} is ready")


class OnVolumes(ClusterTest):
    def form(self, engine, size):
        pods = [Pod(self.cluster, number) for number in range(size)]
        self.published = self.cluster.tmp / "published"
        init = (
            "init",
            "--if-missing",
            "--engine",
            engine,
            "--publish",
            self.published,
            "--request",
            *(pod.request for pod in pods),
        )
        (self.cluster.dir / "lost+found").mkdir(parents=True)
        self.assertEqual(self.cluster.ask(*init)["desks"], 8)
        self.assertIn("kept the cluster", self.cluster.run(*init).stdout)
        self.assertIn("belongs to a group", self.cluster.run(*init, dir=self.cluster.tmp / "second", expect=2).stderr)
        self.cluster.run("status", "--wait", "--timeout", TIMEOUT_S)
        self.cluster.open("V", "C", 9)
        return pods

    def admit(self, *pods):
        for pod in pods:
            pod.waits("as a learner")
        self.cluster.change("--timeout", TIMEOUT_S, *(word for pod in pods for word in ("--request", pod.request)))
        for pod in pods:
            pod.gets_ready()

    def test_a_founder_keeps_its_key_and_never_gets_a_second_store(self):
        self.assertIn("HOST:PORT", self.cluster.run("replica", "--first-start", "--id", 0, expect=2).stderr)
        pod = Pod(self.cluster, 0)
        first = pod.waits("published is missing")
        pod.restart(without=pod.home / "key")  # as after a crash before each step
        self.assertNotEqual(second := pod.waits("published is missing"), first)
        pod.restart(without=pod.request)
        self.assertEqual(pod.waits("published is missing"), second)
        self.cluster.init("--publish", self.cluster.tmp / "published")  # of another group
        self.assertEqual(pod.waits("does not admit"), second)
        pod.restart(without=pod.home / "store")
        pod.waits("must not vote again")
        self.assertEqual(os.listdir(pod.home), ["key"])
        pod.process.terminate()
        self.assertEqual(pod.process.wait(TIMEOUT_S), 0)

    @full_tier
    def test_a_group_grows_and_replaces_a_lost_volume_with_a_stale_file(self):
        pods = self.form("pbft", 4)
        self.admit(newcomer := Pod(self.cluster, 4))
        pods[1].restart(without=pods[1].dir)
        request = pods[1].waits("as a learner")
        pods[1].restart()
        self.assertEqual(pods[1].waits("group change --request"), request)
        self.admit(pods[1])
        for pod in (*pods, newcomer):
            pod.kill()
        (pods[1].home / "key").chmod(0o660)  # as fsGroup does
        pods[1].start()
        pods[1].gets_ready()  # without a quorum
        self.assertIn(
            "hears no peer",
            self.cluster.run("health", "--probe", "ready", "--needs-peer", dir=pods[1].dir, expect=1).stdout,
        )
        self.assertEqual((pods[1].home / "key").stat().st_mode & 0o777, 0o600)
        self.cluster.run("health", "--probe", "live", dir=pods[0].dir, expect=1)
        (pods[0].home / "key").chmod(0o664)
        pods[0].start()
        pods[0].says("open to others")
        pods[2].restart(without=pods[2].home / "key")
        pods[2].says("the key is missing")

    @full_tier
    def test_a_replica_is_replaced_while_it_stays_up(self):
        pod = self.form("raft", 3)[2]
        aside = self.published.rename(self.cluster.tmp / "aside")
        pod.restart(without=pod.dir)
        self.assertIn("cluster new", pod.waits("published is missing"))
        aside.rename(self.published)
        self.admit(pod)
        pod.restart(without=pod.home / "store")
        pod.waits("--lost")
        self.cluster.run("group", "request", pod.request, "--id", 2, "--lost", dir=pod.dir)
        self.admit(pod)
        self.cluster.reserve(1)

    @full_tier
    def test_a_removed_member_asks_to_join_again_on_its_old_volume(self):
        pod = self.form("raft", 4)[3]
        self.cluster.change("--remove", 3)
        self.assertEqual(pod.process.wait(TIMEOUT_S), 0)
        pod.start()
        self.admit(pod)

    @full_tier
    def test_a_replica_is_not_ready_while_it_is_behind_the_peers_that_it_hears(self):
        def probe():
            return self.cluster.run("health", "--id", 3, "--probe", "ready", "--needs-peer", expect=None).stdout

        self.cluster.init("--fault-injection")
        for number in range(3):
            self.cluster.run("start", "--detach", "--id", number)
        self.cluster.open("V", "C", 9)
        self.cluster.wait_for_agreement(without=[3])
        self.cluster.run("stop")  # this drops the messages that wait for replica 3
        for number in range(4):  # a silent replica still sends echoes
            self.cluster.begin("replica", "--id", number, *["--byzantine", f"{number}=silent"] * (number < 3))
        wait_until(lambda: "behind its peers" in probe(), "it is behind")
        wait_until(lambda: all(one["up"] for one in self.cluster.replicas().values()), "all can be told to speak")
        self.cluster.run("fault", "clear", "--timeout", TIMEOUT_S)
        wait_until(lambda: "is healthy" in probe(), "it has caught up")

    def test_a_gateway_waits_for_its_file(self):
        self.cluster.init()
        aside = (self.cluster.dir / "cluster.toml").rename(self.cluster.tmp / "aside")
        gateway = self.cluster.begin(
            "gateway", "--listen", "127.0.0.1:0", "--as", "desk-1", "--cluster-file", self.cluster.tmp / "published"
        )
        self.assertIn("published is missing", gateway.stderr.readline())
        (earlier := self.cluster.tmp / "earlier").write_text(aside.read_text().replace('"desk-1"', '"other"'))
        earlier.rename(self.cluster.tmp / "published")
        self.assertIn("has no client 'desk-1' yet", gateway.stderr.readline())
        aside.rename(self.cluster.tmp / "published")
        self.assertIn("the dashboard is at", gateway.stdout.readline())

    def test_a_gateway_answers_to_the_name_of_a_service(self):
        self.cluster.init()
        url = Gateway(self.cluster, "--listen", "0.0.0.0:0").url
        for name, status in {"a.b.svc:80": 200, "a.b.svc.cluster.local": 200, "a.svc.example.com": 403}.items():
            self.assertEqual(get(url, Host=name)[0], status, name)
