"""Restores a group from snapshots that are older than a change of its operators."""
import itertools
import shutil

from rig import HarborTest, wait_until


class Restore(HarborTest):
    def export(self, name, replica=0):
        self.wait_for_votes(replica)
        return self.run_words("store", "export", "--replica", replica, self.home / name)[1]

    def restore(self, name, *words, **more):
        return self.ask("group", "restore", self.home / name, *words, **more)

    def goes_on(self, *words):
        self.run_words("start", "--detach")
        self.assertEqual(self.reserve(2)["result"]["suite"], "C-2")
        self.change("--rotate", 1, *words)

    def test_a_snapshot_outlives_rotations_of_its_operator(self):
        self.start()
        self.reserve(1)
        self.change("--rotate", 1)  # its last slot gets a checkpoint
        self.assertNotIn("operators changed", self.export("before"))
        stale = self.home / "stale"
        shutil.copytree(self.dir, stale, ignore=shutil.ignore_patterns("replica-*"))
        for _ in range(2):
            self.ask("client", "rotate", "operator")
        self.assertIn("operators changed", self.export("after"))
        self.assertIn("operators changed", self.run_words("store", "verify", self.home / "before")[1])
        # The group no longer takes the operator's key in that copy, and must be found running all the same.
        self.assertIn("still answer", self.restore("before", harbor=stale, expect=1)["reason"])
        self.run_words("stop")
        self.assertEqual(self.restore("before")["outcome"], "restored")
        self.goes_on()
        self.ask("client", "rotate", "operator")
        self.change("--rotate", 2)
        self.assertNotIn("operators changed", self.export("later"))

    def test_a_refusal_names_the_keys_that_can_restore(self):
        self.start()
        self.reserve(1)
        self.ask("client", "add", "bob", "--role", "operator")
        self.change("--rotate", 1)
        self.export("snapshot")
        self.ask("client", "add", "carol", "--role", "operator")
        self.ask("client", "revoke", "operator", "--as", "bob")
        self.run_words("stop")
        self.assertIn("was revoked since", self.restore("snapshot", "--as", "operator", expect=1)["reason"])
        self.assertIn("bob (fingerprint ", self.restore("snapshot", "--as", "carol", expect=1)["reason"])
        key = self.dir / "clients" / "bob" / "key"
        key.rename(self.home / "key")
        self.assertIn("lacks the keys that bob had", self.restore("snapshot", "--as", "bob", expect=1)["reason"])
        (self.home / "key").rename(key)
        advice = self.run_words("group", "restore", self.home / "snapshot")[1]
        self.assertIn("operator was revoked after this checkpoint", advice)
        self.goes_on("--as", "bob")

    def test_a_learner_says_where_to_get_a_snapshot(self):
        self.start()
        self.change("--set", "checkpoint_interval=2", "--set", "log_window=8")
        self.start_load()
        self.begin_replica("--learn")
        words = ("store", "export", "--replica", 100, "--timeout", 1)
        attempts = (self.run_words(*words, self.home / str(n), expect=None)[1] for n in itertools.count())
        wait_until(lambda: "export the store of a member" in next(attempts), "the learner is beyond the border")
