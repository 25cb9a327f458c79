"""Upgrades a running group to a program with a later protocol version."""

import pathlib

from rig import PROGRAM, ClusterTest, wait_until

NEXT = pathlib.Path(PROGRAM).parent / "tests/next_program"


class Upgrade(ClusterTest):
    def upgrade(self, number):
        self.cluster.kill(number)
        self.cluster.run("start", "--detach", program=NEXT)
        self.cluster.wait_for_votes(number)
        self.load.expect_bookings()

    def test_member_by_member_under_load(self):
        self.cluster.launch()
        self.assertIn(
            "upgrade replicas 0, 1, 2, 3 first", self.cluster.change("--protocol-version", "latest", expect=1)["reason"]
        )
        self.load.start()
        self.upgrade(1)
        self.upgrade(2)
        self.assertIn("replicas 0, 3", self.cluster.change("--protocol-version", "latest", expect=1)["reason"])
        self.upgrade(0)
        self.cluster.reserve(13)  # new programs run the old protocol version
        plan = self.cluster.run("group", "change", "--protocol-version", "latest", "--dry-run").stdout
        self.assertIn("gateways, feeds and learners with an older program stop", plan)
        self.assertEqual(self.cluster.change("--protocol-version", "latest")["rules"], 8)
        self.assertEqual(self.cluster.reserve(13, expect=1)["reason"], "malformed")
        wait_until(
            lambda: "install the newer program" in self.cluster.log(3).splitlines()[-1], "the old program has stopped"
        )
        wait_until(lambda: not (self.cluster.replica_dir(3) / "pid").exists(), "its process has ended")
        self.cluster.run("start", "--detach", program=NEXT)
        self.cluster.wait_for_votes(3)
        self.cluster.kill(1)
        self.load.expect_bookings()
        self.assertIn("install the newer program", self.cluster.run("audit", expect=2).stderr)
        self.load.expect_sound(program=NEXT)

    def test_a_program_with_another_engine_cannot_join(self):
        """It would accept a change to that engine, while the others refuse it, and the group would fork."""
        self.cluster.launch()
        self.cluster.kill(3)
        self.assertRegex(
            self.cluster.run("replica", "--id", 3, program=NEXT.with_name("fixed_leader"), expect=2).stderr, "engines"
        )
