"""A new group begins from a snapshot."""
import itertools
import re
import shutil

from rig import ClusterTest, wait_until

OFTEN = {"checkpoint_interval": 4, "log_window": 16}


class RestoreTest(ClusterTest):
    def export(self, name="snapshot", replica=0):
        """Returns a snapshot that has all slots so far."""
        slot = self.ask("book", "cancel", "--booking", "none", expect=1)["sequence"]
        file = self.tmp / name

        def is_exported():
            file.unlink(missing_ok=True)
            self.run_words("book", "cancel", "--booking", "none", expect=1)
            self.run_words("store", "export", "--replica", replica, file, expect=None)
            return file.exists() and self.ask("store", "verify", file)["sequence"] >= slot

        wait_until(is_exported, "a checkpoint has that slot")
        return file

    def step(self, name, *words, manifest="manifest", snapshot="snapshot", **more):
        return "".join(self.run_words("group", "restore", name, self.tmp / snapshot, self.tmp / manifest, *words, **more))

    def suite_of(self, booking, *words):
        return self.reserve(booking, *words)["result"]["suite"]

    def expect_safe_from(self, first):
        audit = self.ask("audit")
        self.assertEqual((audit["verdict"], audit["from"], audit["state_digests_equal"]), ("safe", first, True))

    def books_on(self, engine):
        self.start("--engine", engine, settings=OFTEN)
        self.reserve(1)
        self.run_words("book", "hold", "--voyage", "V", "--class", "C", "--booking", 2, "--ttl", 600)
        snapshot = self.export()
        receipt = ("--receipt", self.tmp / "receipt") if engine == "pbft" else ()
        self.assertEqual(self.suite_of(3, *receipt), "C-3")
        self.run_words("client", "rotate", "desk-2")
        self.run_words("client", "revoke", "desk-3")
        self.run_words("client", "add", "late", "--role", "desk")
        old = self.restore(snapshot)
        self.run_words("start", "--detach")
        first = self.ask("group", "show")["configurations"][0]["from"]
        self.expect_safe_from(first)
        self.assertIn(f"safe: slots from {first} on (none yet)" if engine == "pbft" else "safe", self.run_words("audit")[0])
        self.assertRegex(self.run_words("status")[0], rf" {first - 1}  [0-9a-f]{{8}} ")

        self.run_words("book", "confirm", "--booking", 2)
        self.assertEqual(self.ask("book", "show", "--booking", 3, expect=1)["reason"], "unknown_booking")
        self.assertEqual([self.suite_of(4, "--as", "desk-2"), self.suite_of(5, "--as", "late")], ["C-3", "C-4"])
        self.assertIn("revoked", self.run_words("book", "--as", "desk-3", "show", "--booking", 1, expect=2)[1])
        if receipt:
            self.run_words("receipt", "verify", receipt[1], "--roster", old / "cluster.toml")
            self.run_words("receipt", "verify", receipt[1], "--roster", self.dir / "cluster.toml", expect=1)
        self.run_words("stop")
        self.run_words("group", "restore", "apply", snapshot, old.with_suffix(".manifest"), "--into", self.dir, cluster=old)
        self.run_words("start", "--detach")
        self.assertEqual(self.suite_of(6), "C-5")
        self.expect_safe_from(first)
        self.assertEqual(self.ask("audit", cluster=old)["verdict"], "safe")


class Restore(RestoreTest):
    def test_a_pbft_group_books_on_with_its_present_clients(self):
        self.books_on("pbft")


class LongRestore(RestoreTest):
    def test_a_raft_group_books_on_with_its_present_clients(self):
        self.books_on("raft")

    def test_a_restored_group_changes_and_is_restored_again(self):
        self.start(settings=OFTEN)
        self.reserve(1)
        snapshot = self.export()
        self.change("--add", "127.0.0.1")
        self.restore(snapshot, "--remove", 1, "--set", "pipeline=3")
        self.run_words("store", "export", "--replica", 3, self.tmp / "first state")
        self.restore(self.tmp / "first state")
        self.run_words("start", "--detach")
        self.kill(1)
        shutil.rmtree(self.dir / "replica-1/store")
        self.change("--replace", 1, "--engine", "raft")
        self.assertEqual(self.suite_of(2), "C-2")
        self.restore(self.export("later", replica=1))
        self.run_words("start", "--detach")
        self.assertEqual(self.suite_of(3), "C-3")
        self.assertEqual(self.ask("status")["engine"], "raft")
        self.expect_sound()

    def test_several_operators_sign_and_each_wrong_step_is_refused(self):
        self.start(settings=OFTEN)
        self.export()
        self.export("other")
        for name in ("bob", "thief"):
            self.run_words("client", "add", name, "--role", "operator")
        self.change("--set", "operators_needed=2")
        new = self.tmp / "new"
        self.assertIn("keeps operators_needed", self.step("plan", "--into", new, "--set", "operators_needed=1", expect=2))
        self.assertIn("is not empty", self.step("plan", "--into", self.dir, expect=2))
        self.assertIn("give --request", self.step("plan", expect=2))
        self.assertFalse(new.exists() or (self.tmp / "manifest").exists())
        self.assertIn("2 operators must sign", self.step("plan", "--into", new))
        self.assertIn("still answer", self.step("sign", expect=1))

        before = self.tmp / "before"  # the thief keeps a cluster.toml in which it is an operator
        shutil.copytree(self.dir, before, ignore=shutil.ignore_patterns("replica-*"))
        self.run_words("client", "revoke", "thief", expect=1)
        self.run_words("client", "revoke", "thief", "--as", "bob")
        self.run_words("stop")
        self.assertIn("has other clients", self.step("sign", expect=1))
        for name in ("thief", "bob"):
            self.step("sign", "--as", name, cluster=before)
        self.assertIn("1 of the operators", self.step("apply", "--into", new, expect=1))

        (self.tmp / "manifest").unlink()
        self.step("plan", "--into", self.tmp / "newer")
        self.assertIn("is not the snapshot", self.step("sign", snapshot="other", expect=2))
        self.assertIn("is not a manifest", self.step("sign", manifest="other", expect=2))
        self.assertIn("only an operator", self.step("sign", "--as", "desk-1", expect=2))
        self.step("sign")
        self.step("sign")
        self.assertIn("1 of the operators", self.step("apply", "--into", self.tmp / "newer", expect=1))
        self.assertIn("signed by operator, bob", self.step("sign", "--as", "bob"))
        text = (self.tmp / "manifest").read_text()
        (self.tmp / "edited").write_text(text.replace("operators_needed = 2", "operators_needed = 1"))
        self.assertIn("has other clients, rules", self.step("sign", manifest="edited", expect=1))
        (self.tmp / "edited").write_text(re.sub(r"pipeline = \d+", "pipeline = 7", text))
        self.assertIn("pipeline", self.step("sign", "--dry-run", manifest="edited"))
        self.assertIn("0 of the operators", self.step("apply", "--into", new, manifest="edited", expect=1))
        self.assertIn("does not have keys that the manifest names", self.step("apply", "--into", new, expect=2))
        self.assertIn("holds another group", self.step("apply", "--into", self.dir, expect=2))

        # A host that takes only cluster.toml lacks the state. One that lost its store does not get another.
        self.step("apply", "--into", self.tmp / "operator")
        shutil.copy(self.tmp / "operator/cluster.toml", self.tmp / "newer")
        self.assertIn("group restore apply", self.run_words("replica", "--id", 0, cluster=self.tmp / "newer", expect=2)[1])
        self.step("apply", "--into", self.tmp / "newer")
        shutil.rmtree(self.tmp / "newer/replica-2/store")
        self.assertIn("has lost its store", self.step("apply", "--into", self.tmp / "newer", expect=2))

    def test_a_learner_goes_on_from_a_snapshot_and_exports_none(self):
        self.start(settings=OFTEN)
        self.start_load()
        imported = self.ask("store", "import", "--replica", 60, self.export())
        self.assertEqual(self.ask("store", "check", "--replica", 60)["contents"]["root"], imported["root"])
        self.begin_replica("--learn", "--id", 60)

        def has_followed():
            return any(slot["sequence"] > imported["sequence"] + 8 for slot in self.ask("log", "--replica", 60)["slots"])

        wait_until(has_followed, "the learner has later slots")
        words = ("store", "export", "--replica", 60, "--timeout", 1)
        attempts = (self.run_words(*words, self.tmp / str(n), expect=None)[1] for n in itertools.count())
        wait_until(lambda: "export the store of a member" in next(attempts), "the learner says where to get a snapshot")
