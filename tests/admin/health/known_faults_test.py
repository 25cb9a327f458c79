"""Liars and crashes count apart, and a fault that is known counts in every verdict, with or without proof."""

import shutil

from admin.health.doctor import DoctorTest
from admin.reconfig.operators import copy_without_replicas
from gateway.api.case import ApiTest
from rig import LONG_TIMERS, ClusterTest, Gateway, for_each_engine, wait_until


class Judged(ClusterTest):
    gateway = None

    def expect(self, verdict, *, crashes_left, liars_left, liars=()):
        """Expects the same of `status`, `doctor`, the metrics and the audit."""
        self.gateway = self.gateway or Gateway(self.cluster)
        said = {}

        def agree():
            for command, crashes in (("doctor", "faults_left"), ("status", "spare")):
                answer = self.cluster.ask(command, expect=None)
                said[command] = (answer["verdict"], answer[crashes], answer["liars_left"], answer["liars"])
            series = self.gateway.metrics()
            said["metrics"] = (series[f'verdict{{verdict="{verdict}"}}'], series["faults_left"], series["liars_left"])
            audit = self.cluster.ask("audit", expect=None)
            said["audit"] = (audit["verdict"], audit["liars"])
            return said == {
                "doctor": (verdict, crashes_left, liars_left, list(liars)),
                "status": (verdict, crashes_left, liars_left, list(liars)),
                "metrics": (1, crashes_left, liars_left),
                "audit": ("indeterminate" if verdict == "compromised" else "safe", list(liars)),
            }

        try:
            wait_until(agree, f"all say {verdict}")
        except AssertionError as failure:
            self.fail(f"{failure}; they say {said}")


class Liars(Judged):
    def test_six_replicas_survive_two_crashes_but_one_liar(self):
        cluster = self.cluster
        cluster.launch("--fault-injection", "--replicas", 6, timers=LONG_TIMERS)
        self.expect("healthy", crashes_left=2, liars_left=1)
        self.assertIn("survives 2 more crashes or 1 more liar", cluster.run("status").stdout)
        cluster.run("fault", "set", "5=lie-to-clients")
        self.expect("degraded", crashes_left=1, liars_left=0, liars=[5])

        cluster.run("fault", "clear")
        self.assertIn("or fork", cluster.run("fault", "set", "4=lie-to-clients").stderr)
        self.expect("compromised", crashes_left=0, liars_left=0, liars=[4, 5])
        cluster.kill(5)
        self.expect("compromised", crashes_left=0, liars_left=0, liars=[4, 5])

    def test_raft_survives_a_slow_replica_but_no_liar(self):
        self.cluster.launch("--fault-injection", "--engine", "raft")
        self.expect("healthy", crashes_left=1, liars_left=0)
        self.cluster.run("fault", "set", "2=slow:delay_ms=10")
        self.expect("degraded", crashes_left=0, liars_left=0)
        self.cluster.run("fault", "set", "2=bad-transfer")
        self.expect("compromised", crashes_left=0, liars_left=0, liars=[2])

    def test_a_mutant_counts_until_a_reset(self):
        cluster, mutant = self.cluster, {"BW_MUTANT": "bookings-for-all"}
        cluster.init("--fault-injection")
        if "has no mutants" in cluster.run("start", "--detach", env=mutant, expect=None).stderr:
            self.skipTest("this program has no mutants")
        self.expect("compromised", crashes_left=0, liars_left=0, liars=range(4))
        for command in ("status", "doctor", "health"):
            self.assertIn("bookings-for-all", cluster.run(command, expect=1).stdout)
        cluster.run("fault", "reset", env=mutant)
        self.expect("healthy", crashes_left=1, liars_left=1)

    def test_convictions_add_up_across_configurations(self):
        cluster = self.cluster
        cluster.launch("--fault-injection")
        for number in (1, 2):
            cluster.run("fault", "set", f"{number}=bad-view-change")
            wait_until(
                lambda: (
                    cluster.run("doctor", expect=None) and number in cluster.ask("status", expect=None)["convicted"]
                ),
                "it is convicted",
            )
            cluster.run("fault", "clear")
            cluster.change("--rotate", 3)
        self.expect("compromised", crashes_left=0, liars_left=0, liars=[1, 2])
        cluster.change("--pardon", 1)
        self.expect("degraded", crashes_left=0, liars_left=0, liars=[2])


class CutOff(ClusterTest):
    def expect_it_unready_while_cut_off(self, engine):
        def probe(number):
            return self.cluster.run("health", "--id", number, "--probe", "ready", "--needs-peer", expect=None)

        self.cluster.launch("--fault-injection", "--engine", engine, "--replicas", 4)
        wait_until(lambda: probe(3).returncode == 0, "it is ready")
        self.cluster.run("links", "--loss", 1, "--between", "3:0,1,2")
        wait_until(lambda: "hears no peer" in probe(3).stdout, "it is not ready")
        wait_until(lambda: [probe(number).returncode for number in range(4)] == [0, 0, 0, 1], "the others are")
        self.cluster.run("links")
        wait_until(lambda: probe(3).returncode == 0, "it is ready again")

    def test_under_pbft(self):
        self.expect_it_unready_while_cut_off("pbft")

    def test_under_raft(self):
        self.expect_it_unready_while_cut_off("raft")


class Hanging(DoctorTest):
    def test_replicas_that_hang_are_no_matter_of_keys_or_ports(self):
        """From another machine, a suspended process looks like a proxy that cannot reach a working replica."""
        self.cluster.launch()
        far = shutil.copytree(self.cluster.dir, self.cluster.tmp / "far", ignore=shutil.ignore_patterns("replica-*"))
        with self.cluster.paused(*range(4)):
            self.expect("cannot_tell", *(("hangs", number) for number in range(4)), dir=far)


@for_each_engine
class Twins(ClusterTest):
    def test_a_second_process_with_one_key_counts_while_it_runs(self):
        def verdicts():
            return [self.cluster.ask(command, expect=None)["verdict"] for command in ("doctor", "status")]

        def health():
            return self.cluster.run("health", "--id", 2, expect=None).stdout

        self.cluster.launch()
        self.cluster.run("stop", "--id", 2)
        copy = copy_without_replicas(self.cluster, "copy")
        shutil.copytree(self.cluster.replica_dir(2), copy / "replica-2")
        self.cluster.start()
        twin = self.cluster.begin_replica(2, "--listen", "127.0.0.2", dir=copy)

        verdict = "degraded" if self.cluster.engine == "pbft" else "compromised"
        wait_until(lambda: verdicts() == [verdict] * 2 and "two processes" in health(), "all see the twin")
        status = self.cluster.ask("status", expect=None)
        self.assertEqual((status["liars"], status["convicted"]), ([2], []))
        (fix,) = (
            each["fix"] for each in self.cluster.ask("doctor", expect=None)["findings"] if each["cause"] == "twins"
        )
        self.assertRegex(fix, "first stop .* run doctor again .* --replace 2")
        self.assertEqual("breakwater audit" in fix, self.cluster.engine == "raft")

        twin.kill()
        wait_until(lambda: verdicts() == ["healthy"] * 2 and "is healthy" in health(), "all have forgotten it")
        wait_until(lambda: "replica 2 are no longer seen" in self.cluster.log(0), "a peer logs the end")
        self.assertIn("warning: twins: two processes use the key of replica 2", self.cluster.log(0))


class Counts(ApiTest):
    def test_a_call_counts_as_one_command_however_often_it_is_sent(self):
        def commands():
            self.cluster.wait_for_agreement()
            return self.cluster.replicas()[1]["counters"]["commands"]

        self.cluster.launch()
        self.start_gateway()
        before = commands()
        for _ in range(3):
            self.call(201, "PUT", "/v1/bookings/1", {"voyage": "V", "class": "C"}, Idempotency_Key="once")
        self.assertEqual(commands(), before + 1)
