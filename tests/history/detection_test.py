"""The check must object to real groups that break their promise to callers."""
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from history.callers import Callers
from history.check import check
from cluster import Cluster, wait_until
from history.history import Call
from history.linearizability import search
from history.workload import Round

HERE = pathlib.Path(__file__).resolve().parent


class StagedRound(Round):
    """One desk makes the calls that a test names. It repeats a call that is slow, so calls have a key by default."""

    def __init__(self, cluster, number):
        super().__init__(Callers(cluster, proxy_faults=()), 0, number, basic=True)
        for suite_class in self.history.classes:
            self.open(self.voyages[0], suite_class)

    def call(self, method, path, body=None, has_key=True):
        self.callers.sends_keys = has_key
        self.make(call := Call("desk-1", method, f"/v1/bookings/{path}", body), self.random)
        return call

    def reserve(self, booking, suite):
        return self.call("PUT", booking, {"voyage": self.voyages[0], "suite": suite})

    def deliver_late(self, call):
        def is_answered():
            answer = self.callers.attempt(call, self.callers.cluster.gateways_of[call.client][0])
            return answer and answer.is_definite()
        wait_until(is_answered, "the late attempt gets no answer")


class Detection(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="breakwater-history-")
        self.addCleanup(directory.cleanup)
        self.dir = pathlib.Path(directory.name)

    def start(self, engine, byzantine=None):
        cluster = Cluster(os.environ["BREAKWATER_PROGRAM"], self.dir, engine, byzantine=byzantine)
        self.addCleanup(cluster.kill)
        cluster.start()
        return cluster

    def test_a_late_change_is_illegal_unless_it_has_a_key(self):
        cluster = self.start("pbft")

        def late_change(first, has_key):
            one = StagedRound(cluster, first)
            one.reserve(first, "A-1")
            one.reserve(first + 1, "A-2")
            refused = one.call("POST", f"{first}/change", {"suite": "A-2"}, has_key)
            one.call("POST", f"{first}/confirm")
            one.call("DELETE", first + 1)
            one.deliver_late(refused)
            one.reserve(first + 2, "A-1")
            return one.history

        without_key = late_change(10, has_key=False)
        self.assertEqual(search(without_key).verdict, "illegal")
        self.assertIs(search(without_key).blocked.call, without_key.calls[-1])
        report = check(late_change(20, has_key=True))
        self.assertEqual(report.verdict, "legal", report.text)

    def test_raft_with_a_liar_is_illegal(self):
        # The leader swaps neighbouring requests in one follower's log. Only that follower can then succeed it.
        cluster = self.start("raft", "0=equivocate")
        liar, other, deceived = cluster.replicas
        wait_until(lambda: cluster.ask("status")["replicas"][0]["role"] == "leader", "the liar does not lead")
        one = StagedRound(cluster, 1)
        other.end()
        for booking in range(6):
            one.call("PUT", booking, {"voyage": one.voyages[0], "class": "A", "wait": True})
        self.assertEqual(search(one.history).verdict, "legal")
        liar.end()
        other.start()
        for booking in range(6):
            one.call("DELETE", booking)
        self.assertEqual(search(one.history).verdict, "illegal")

    def test_torture_fails_without_keys_and_saves_the_history(self):
        done = subprocess.run([HERE.parents[1] / "scripts/torture", "--calls", "5000", "--parallel", "1", "--engine",
                               "raft", "--no-keys", "--faults", "late"],
                              env=os.environ | {"TMPDIR": str(self.dir)}, capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        saved = re.search(r"is illegal; to check it again: tests/history/check.py (.*)", done.stderr)
        self.assertTrue(saved, done.stderr)
        again = subprocess.run([sys.executable, "-B", HERE / "check.py", saved[1]], capture_output=True, text=True)
        self.assertEqual(again.returncode, 1, again.stderr)
        self.assertIn(again.stdout.splitlines()[0], done.stderr)
