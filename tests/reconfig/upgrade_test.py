"""Upgrades a running group to a program with one rule more."""
import os

from rig import ClusterTest, wait_until

NEXT = os.environ["BREAKWATER_NEXT_PROGRAM"]


class Upgrade(ClusterTest):
    def upgrade(self, number):
        self.kill(number)
        self.run_words("start", "--detach", program=NEXT)
        self.wait_for_votes(number)
        self.expect_bookings()

    def test_member_by_member_under_load(self):
        self.start()
        self.assertIn("upgrade replicas 0, 1, 2, 3 first", self.change("--rules", "latest", expect=1)["reason"])
        self.start_load()
        self.upgrade(1)
        self.upgrade(2)
        self.assertIn("replicas 0, 3", self.change("--rules", "latest", expect=1)["reason"])
        self.upgrade(0)
        self.reserve(13)  # new programs speak the old rules
        self.assertEqual(self.change("--rules", "latest")["rules"], 6)
        self.assertEqual(self.reserve(13, expect=1)["reason"], "malformed")
        log = self.dir / "replica-3" / "log"
        wait_until(lambda: "install the newer program" in log.read_text().splitlines()[-1], "the old program has stopped")
        wait_until(lambda: not (self.dir / "replica-3" / "pid").exists(), "its process has ended")
        self.run_words("start", "--detach", program=NEXT)
        self.wait_for_votes(3)
        self.kill(1)
        self.expect_bookings()
        self.assertIn("install the newer program", self.run_words("audit", expect=2)[1])
        self.expect_sound(program=NEXT)
