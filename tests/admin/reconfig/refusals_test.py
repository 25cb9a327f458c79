"""A change that could harm the group is refused, and the group goes on."""

import fcntl
import os
import socket

from admin.reconfig.operators import copy_without_replicas, launch_with_two_operators, propose
from rig import ClusterTest, wait_until


class Refusals(ClusterTest):
    def refusal_to_erase(self, *words):
        return self.cluster.run("group", "change", *words, expect=2).stderr

    def test_what_cannot_start_is_refused(self):
        self.cluster.launch()
        self.assertIn("at least 4", self.cluster.change("--remove", 3, expect=1)["reason"])
        self.cluster.run("group", "change", "--remove", 9, expect=2)
        self.cluster.run("group", "change", "--set", "tick_ms=0", expect=2)
        self.assertIn(
            "tick_ms",
            self.cluster.change("--set", "tick_ms=1000", "--set", "max_clock_skew_ms=100", expect=1)["reason"],
        )
        self.assertIn("works", self.refusal_to_erase("--move", "1=far.invalid:7000"))
        with socket.create_server(("127.0.0.2", 0)) as other:
            taken = f"1=127.0.0.2:{other.getsockname()[1]}"
            self.assertIn("cannot listen", self.cluster.change("--move", taken, "--timeout", 2, expect=1)["reason"])
        self.cluster.change("--add", "127.0.0.1", "--as", "desk-1", expect=1)
        self.cluster.change("--add", "127.0.0.1", "--dry-run")
        self.assertFalse(self.cluster.replica_dir(4).exists())
        self.assertIn("replica 4", self.cluster.change("--add", "far.invalid:7000", "--timeout", 2, expect=1)["reason"])
        self.assertIsNotNone(self.cluster.ask("group", "show")["pending"])
        self.cluster.ask("group", "cancel")
        self.cluster.kill(3)
        self.assertIn("replica 2 works", self.refusal_to_erase("--replace", 2))
        self.assertIn("replicas 1, 3", self.cluster.change("--rotate", 0, "--absent", 1, expect=1)["reason"])
        self.cluster.reserve(1)
        shown = self.cluster.ask("group", "show")
        self.assertEqual((len(shown["configurations"]), shown["pending"]), (1, None))

    def test_only_a_faulty_replica_is_replaced_while_it_runs(self):
        self.cluster.launch(
            "--fault-injection", start=["--byzantine", "3=silent"]
        )  # so the group needs every other member
        self.load.start()
        self.assertIn("replica 2 works", self.refusal_to_erase("--replace", 2))
        self.load.expect_bookings()
        self.assertIn(3, self.cluster.change("--replace", 3)["voting"])
        self.load.expect_sound()

    def test_no_key_is_erased_while_the_group_cannot_decide(self):
        self.cluster.launch("--fault-injection", start=["--byzantine", "3=silent"])
        self.cluster.kill(2)
        self.cluster.change("--replace", 2, "--timeout", 2, expect=3)
        self.assertIn(
            "fewer operators", self.cluster.change("--replace", 2, "--set", "operators_needed=2", expect=1)["reason"]
        )
        self.cluster.start()
        self.cluster.reserve(1)

    def test_a_slow_member_keeps_its_keys(self):
        launch_with_two_operators(self.cluster)
        other = copy_without_replicas(self.cluster, "other")
        self.cluster.kill(2)
        proposal, kept = (
            propose(self.cluster, "change", "--replace", 2),
            (self.cluster.dir / "change.pending").read_bytes(),
        )
        self.cluster.ask("group", "approve", proposal, "--as", "second")
        (self.cluster.dir / "change.pending").write_bytes(kept)  # as if the command had been killed at the very end
        with self.cluster.paused(2):
            self.assertEqual(self.cluster.change("--replace", 2, "--as", "operator")["configuration"], 3)
            refusal = self.cluster.change("--rotate", 1, "--as", "second", "--timeout", 2, dir=other, expect=1)[
                "reason"
            ]
        self.assertIn("--absent 2", refusal)
        self.cluster.wait_for_votes(2)

    def test_a_suspended_writer_of_the_cluster_file_blocks_nobody(self):
        self.cluster.launch()
        lock = os.open(self.cluster.dir, os.O_RDONLY)
        self.addCleanup(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX)
        self.assertIn("holds its lock", self.cluster.run("client", "revoke", "desk-2").stderr)
        self.cluster.reserve(1)
        fcntl.flock(lock, fcntl.LOCK_UN)
        wait_until(lambda: "revoked" in (self.cluster.dir / "cluster.toml").read_text(), "a replica writes the file")

    def test_of_two_operators_one_wins_and_the_other_is_told(self):
        self.cluster.launch()
        self.cluster.ask("client", "add", "second", "--role", "operator")
        other = copy_without_replicas(self.cluster, "other")
        first = self.cluster.begin("group", "change", "--add", "far.invalid:7000")
        wait_until(lambda: self.cluster.ask("group", "show")["pending"], "the first plan is approved")
        self.cluster.change("--set", "pipeline=4", "--as", "second", dir=other)
        self.assertIn("another operator", self.cluster.finish(first, expect=1).stderr)
        self.assertEqual(self.cluster.ask("status")["n"], 4)
