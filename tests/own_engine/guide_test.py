"""The example engine of docs/integrate/engine.md runs as a cluster, in the simulator, in scenarios and in `bench`."""

import json
import pathlib

from rig import PROGRAM, ROOT, ClusterTest, Gateway, full_tier


class FixedLeader(ClusterTest):
    engine = "fixed-leader"

    def setUp(self):
        super().setUp()
        self.cluster.program = pathlib.Path(PROGRAM).parent / "tests/fixed_leader"

    def ask(self, *words):
        return json.loads(self.cluster.finish(self.cluster.spawn(self.cluster.program, *words, "--json")).stdout)

    def test_a_cluster_keeps_its_bookings_through_crashes_and_a_change_of_engine(self):
        self.cluster.launch()
        suites = set()
        for victim in (1, 0):
            suites.add(self.cluster.reserve(f"before-{victim}")["result"]["suite"])
            self.cluster.kill(victim)
            self.cluster.run("status", expect=3 if victim == 0 else None)
            self.cluster.start()
        self.cluster.wait_for_agreement()
        self.assertEqual(Gateway(self.cluster).metrics()["faults_tolerated"], 0)
        self.cluster.change("--engine", "raft")
        suites.add(self.cluster.reserve("after")["result"]["suite"])
        self.assertEqual(len(suites), 3)
        self.cluster.expect_safe()

    def test_the_simulator_finds_no_violation(self):
        for profile in ("mixed", "changes"):
            self.assertEqual(
                self.ask("sim", "--engine", self.engine, "--profile", profile, "--seeds", "21..40")["violations"], []
            )

    def test_it_stalls_when_its_leader_dies(self):
        self.assertTrue(self.ask("scenario", "run", ROOT / "tests/own_engine/leader_dies.toml")["stalled"])

    @full_tier
    def test_bench_measures_it(self):
        (case,) = self.ask(
            "bench",
            "--engine",
            self.engine,
            "--replicas",
            3,
            "--outstanding",
            8,
            "--only",
            "fixed-leader-3 durable",
            "--warm-up-ms",
            200,
            "--windows",
            3,
            "--window-ms",
            300,
        )["cases"]
        self.assertEqual(case["engine"], self.engine)
