"""A cluster with fault injection survives its experiments, and a conviction belongs to its member."""

import itertools
import os
import shutil
import signal

from rig import ClusterTest, for_each_engine, wait_until


class Lab(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.launch("--fault-injection")
        self.bookings = itertools.count(1)

    def book(self):
        return self.cluster.reserve(next(self.bookings), "--timeout", 100)

    def convicted(self):
        return self.cluster.ask("status", expect=None)["convicted"]

    def convict(self, number):
        """Returns what `fault set` has said on stderr."""
        warning = self.cluster.run("fault", "set", f"{number}=bad-view-change").stderr
        wait_until(lambda: self.book() and number in self.convicted(), f"replica {number} is convicted")
        self.cluster.run("fault", "clear")
        return warning

    def expect_as_good_as_new(self):
        wait_until(lambda: self.cluster.ask("doctor", expect=None)["verdict"] == "healthy", "the group is healthy")
        self.cluster.run("book", "show", "--booking", 1)


class FormerlyByzantine(Lab):
    def test_a_group_of_convicted_members_books_and_survives_a_crash(self):
        self.assertEqual(["warning" in self.convict(number) for number in range(4)], [False, True, True, True])
        self.assertEqual(self.cluster.ask("doctor", expect=1)["verdict"], "compromised")
        self.cluster.kill(self.cluster.replicas()[0]["view"] % 4)
        self.book()
        self.assertEqual(self.cluster.ask("fault", "reset")["pardoned"], [0, 1, 2, 3])
        self.expect_as_good_as_new()

    def test_a_former_liar_does_not_take_its_lies_for_a_rollback(self):
        self.cluster.run("fault", "set", "2=view-flood")
        wait_until(lambda: "rejected_from_self" in self.cluster.replicas()[2]["counters"], "its lies come back")
        self.cluster.kill(2)
        self.cluster.start()
        self.cluster.kill(0)
        self.book()

    def leave_replica_3_in_a_far_view(self):
        cluster = self.cluster
        self.book()
        cluster.run("links", "--loss", 1, "--between", "0:1,2,3")
        cluster.run("links", "--loss", 1, "--between", "1:2")
        cluster.run("fault", "set", "1=view-flood")
        wait_until(
            lambda: "rejected_superseded" in cluster.replicas()[3]["counters"], "replica 3 has the farthest view"
        )
        cluster.kill(1)
        cluster.run("fault", "set", "2=view-flood")
        wait_until(lambda: cluster.replicas()[3]["view"] > 1000, "replica 3 follows the two")
        cluster.stop()  # so it forgets why, and cannot tell the others
        cluster.start()

        self.book()
        if sum(replica["view"] > 1000 for replica in cluster.replicas().values()) > 1:
            # It had told replica 2 before the stop, and the group has followed. Try again with a new group.
            cluster.stop()
            shutil.rmtree(cluster.dir)
            cluster.launch("--fault-injection")
            self.bookings = itertools.count(1)
            return self.leave_replica_3_in_a_far_view()
        wait_until(lambda: "far ahead of the others" in cluster.run("doctor", expect=None).stdout, "doctor names it")

    def test_a_reset_brings_back_a_replica_that_two_flooders_have_left_in_a_far_view(self):
        self.leave_replica_3_in_a_far_view()
        self.cluster.run("fault", "reset")
        self.expect_as_good_as_new()

    def test_a_reset_says_when_only_a_restore_can_help(self):
        self.leave_replica_3_in_a_far_view()
        self.cluster.kill(0)
        shutil.rmtree(self.cluster.replica_dir(0) / "store")
        self.assertIn("group restore", self.cluster.run("fault", "reset", "--timeout", 5, expect=3).stderr)


class Convictions(Lab):
    def test_it_outlives_changes_until_a_pardon_or_a_replacement(self):
        cluster = self.cluster
        self.convict(1)
        for change in (["--rotate", 1], ["--engine", "raft"], ["--engine", "pbft"]):
            self.assertRegex(cluster.run("group", "change", *change).stdout, r"\n +1 .* is CONVICTED")
            self.assertEqual(self.convicted(), [1])
        self.assertIn("--pardon 1", cluster.run("group", "lead", 1, expect=1).stderr)
        cluster.change("--pardon", 1)
        cluster.run("group", "lead", 1)
        self.assertEqual(self.convicted(), [])
        self.convict(2)
        cluster.change("--replace", 2)
        self.expect_as_good_as_new()

    def test_a_lie_during_a_change_counts(self):
        self.cluster.run("group", "lead", 0)
        self.cluster.run("fault", "set", "0=equivocate")
        self.assertEqual(self.cluster.change("--engine", "raft")["convicted"], [])
        self.cluster.run("fault", "clear")
        self.cluster.change("--engine", "pbft")
        wait_until(lambda: self.convicted() == [0], "the replicas report their evidence")
        self.assertEqual(self.cluster.change("--rotate", 1)["convicted"], [0])

    def test_a_replica_that_was_down_gets_the_evidence(self):
        self.cluster.run("group", "lead", 0)
        self.cluster.kill(3)
        self.cluster.run("fault", "set", "0=equivocate")
        wait_until(lambda: self.book() and self.convicted() == [0], "it is convicted")
        self.cluster.stop()
        self.cluster.start()
        wait_until(lambda: self.cluster.replicas()[3]["suspects"] == [0], "replica 3 has the evidence")


@for_each_engine
class Reset(Lab):
    def test_it_ends_every_kind_of_fault(self):
        self.book()
        self.cluster.run("fault", "set", "0=silent")
        self.cluster.run("links", "--loss", 1)
        self.cluster.kill(1)
        os.kill(self.cluster.pid(2), signal.SIGSTOP)
        self.cluster.run("fault", "reset")
        self.cluster.kill(1)
        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 1, "--lost")  # half of a replacement
        self.cluster.run("fault", "reset")
        self.expect_as_good_as_new()
