"""A new group begins from exports."""

import re
import shutil
import subprocess

from admin.reconfig.operators import copy_without_replicas
from gateway.api.case import ApiTest
from rig import full_tier, wait_until

OFTEN = {"checkpoint_interval": 4, "log_window": 16}


class RestoreTest(ApiTest):
    def export(self, name="snapshot", replica=0):
        """Returns an export with one more slot."""
        self.cluster.run("book", "cancel", "--booking", "none", expect=1)
        self.cluster.wait_for_agreement()
        return self.cluster.export(replica).rename(self.cluster.tmp / name)

    def step(self, name, *words, manifest="manifest", snapshot="snapshot", **more):
        done = self.cluster.run(
            "group", "restore", name, self.cluster.tmp / snapshot, self.cluster.tmp / manifest, *words, **more
        )
        return done.stdout + done.stderr

    def suite_of(self, booking, *words):
        return self.cluster.reserve(booking, *words)["result"]["suite"]

    def expect_safe_from(self, first):
        audit = self.cluster.ask("audit")
        self.assertEqual((audit["verdict"], audit["from"], audit["state_digests_equal"]), ("safe", first, True))

    def books_on(self, engine):
        self.cluster.launch("--engine", engine, settings=OFTEN)
        self.cluster.reserve(1)
        self.cluster.run("book", "hold", "--voyage", "V", "--class", "C", "--booking", 2, "--ttl", 600)
        snapshot = self.export()
        receipt = ("--receipt", self.cluster.tmp / "receipt") if engine == "pbft" else ()
        self.assertEqual(self.suite_of(3, *receipt), "C-3")
        self.cluster.run("client", "rotate", "desk-2")
        self.cluster.run("client", "revoke", "desk-3")
        self.cluster.run("client", "add", "late", "--role", "desk")
        old = self.cluster.restore([snapshot], accepts_losses=True)
        self.cluster.start()
        first = self.cluster.ask("group", "show")["configurations"][0]["from"]
        self.expect_safe_from(first)
        self.assertIn(
            f"safe: slots from {first} on (none yet)" if engine == "pbft" else "safe", self.cluster.run("audit").stdout
        )
        self.assertRegex(self.cluster.run("status").stdout, rf" {first - 1}  [0-9a-f]{{8}} ")

        self.cluster.run("book", "confirm", "--booking", 2)
        self.assertEqual(self.cluster.ask("book", "show", "--booking", 3, expect=1)["reason"], "unknown_booking")
        self.assertEqual([self.suite_of(4, "--as", "desk-2"), self.suite_of(5, "--as", "late")], ["C-3", "C-4"])
        self.assertIn("revoked", self.cluster.run("book", "--as", "desk-3", "show", "--booking", 1, expect=2).stderr)
        if receipt:
            self.cluster.run("receipt", "verify", receipt[1], "--roster", old / "cluster.toml")
            self.cluster.run("receipt", "verify", receipt[1], "--roster", self.cluster.dir / "cluster.toml", expect=1)
        self.cluster.stop()
        self.cluster.run(
            "group", "restore", "apply", snapshot, old.with_suffix(".manifest"), "--into", self.cluster.dir, dir=old
        )
        self.cluster.start()
        self.assertEqual(self.suite_of(6), "C-5")
        self.expect_safe_from(first)
        self.assertEqual(self.cluster.ask("audit", dir=old)["verdict"], "safe")


class Restore(RestoreTest):
    @full_tier
    def test_a_pbft_group_books_on_with_its_present_clients(self):
        self.books_on("pbft")

    def call_with_key(self):
        self.start_gateway()
        booking = self.put(201, 1, key="order-1")
        self.gateway.stop()
        return booking

    def keeps_what_the_survivors_have(self, engine):
        """No checkpoint is made, and replica 1 lacks the last bookings."""
        self.cluster.launch("--engine", engine)
        self.cluster.kill(1)
        first = self.call_with_key()
        self.cluster.run("book", "cancel", "--booking", 1)
        self.assertEqual(self.suite_of(2), "C-1")
        self.cluster.stop()
        exports = [self.cluster.export(1), self.cluster.export(2)]
        plan = ("plan", "--into", self.cluster.tmp / "new")
        self.assertNotIn("remove", self.step(*plan, snapshot=exports[0], manifest=exports[1], expect=2))
        self.assertIn("loses later slots that are still in", self.step(*plan, snapshot=exports[0], expect=2))
        self.assertIn(
            "exports of 1 member, and needs 2",
            self.step(
                "plan",
                "--into",
                self.cluster.tmp / "newer",
                snapshot=exports[1],
                manifest="other",
                dir=copy_without_replicas(self.cluster, "far"),
                expect=2,
            ),
        )
        self.cluster.restore(exports)
        self.cluster.start()
        self.assertEqual(self.call_with_key(), first)
        self.assertEqual(self.suite_of(3), "C-2")

    def test_pbft_keeps_what_the_survivors_have(self):
        self.keeps_what_the_survivors_have("pbft")

    def test_raft_keeps_what_the_survivors_have(self):
        self.keeps_what_the_survivors_have("raft")


@full_tier
class LongRestore(RestoreTest):
    def test_a_raft_group_books_on_with_its_present_clients(self):
        self.books_on("raft")

    def test_a_restored_group_changes_and_is_restored_again(self):
        self.cluster.launch(settings=OFTEN)
        self.cluster.reserve(1)
        snapshot = self.export()
        self.cluster.change("--add", "127.0.0.1")
        self.cluster.restore([snapshot], "--remove", 1, "--set", "pipeline=3", accepts_losses=True)
        self.cluster.run("store", "export", "--id", 3, self.cluster.tmp / "first state")
        self.cluster.restore([self.cluster.tmp / "first state"], accepts_losses=True)
        self.cluster.start()
        self.cluster.kill(1)
        shutil.rmtree(self.cluster.dir / "replica-1/store")
        self.cluster.change("--replace", 1, "--engine", "raft")
        self.assertEqual(self.suite_of(2), "C-2")
        self.cluster.restore([self.export("later", replica=1)], accepts_losses=True)
        self.cluster.start()
        self.assertEqual(self.suite_of(3), "C-3")
        self.assertEqual(self.cluster.ask("status")["engine"], "raft")
        self.load.expect_sound()

    def test_several_operators_sign_and_each_wrong_step_is_refused(self):
        self.cluster.launch(settings=OFTEN)
        self.export("other")
        until = "--until", self.cluster.ask("store", "verify", self.export())["last_slot"]
        for name in ("bob", "thief"):
            self.cluster.run("client", "add", name, "--role", "operator")
        self.cluster.change("--set", "operators_needed=2")
        new = self.cluster.tmp / "new"
        self.assertIn(
            "keeps operators_needed", self.step("plan", "--into", new, "--set", "operators_needed=1", expect=2)
        )
        self.assertIn("is not empty", self.step("plan", "--into", self.cluster.dir, expect=2))
        self.assertIn("give --request", self.step("plan", expect=2))
        self.assertFalse(new.exists() or (self.cluster.tmp / "manifest").exists())
        self.assertIn("2 operators must sign", self.step("plan", "--into", new, *until))
        self.assertIn("still answer", self.step("sign", expect=1))

        before = copy_without_replicas(
            self.cluster, "before"
        )  # the thief keeps a cluster.toml in which it is an operator
        self.cluster.run("client", "revoke", "thief", expect=1)
        self.cluster.run("client", "revoke", "thief", "--as", "bob")
        self.cluster.stop()
        self.assertIn("has other clients", self.step("sign", expect=1))
        for name in ("thief", "bob"):
            self.step("sign", "--as", name, dir=before)
        self.assertIn("1 of the operators", self.step("apply", "--into", new, expect=1))

        (self.cluster.tmp / "manifest").unlink()
        self.step("plan", "--into", self.cluster.tmp / "newer", *until)
        self.assertIn("give the same exports", self.step("sign", snapshot="other", expect=2))
        self.assertIn("is not a manifest", self.step("sign", manifest="other", expect=2))
        self.assertIn("only an operator", self.step("sign", "--as", "desk-1", expect=2))
        self.step("sign")
        self.step("sign")
        self.assertIn("1 of the operators", self.step("apply", "--into", self.cluster.tmp / "newer", expect=1))
        self.assertIn("signed by operator, bob", self.step("sign", "--as", "bob"))
        text = (self.cluster.tmp / "manifest").read_text()
        (self.cluster.tmp / "edited").write_text(text.replace("operators_needed = 2", "operators_needed = 1"))
        self.assertIn("has other clients or settings", self.step("sign", manifest="edited", expect=1))
        (self.cluster.tmp / "edited").write_text(re.sub(r"pipeline = \d+", "pipeline = 7", text))
        self.assertIn("pipeline", self.step("sign", "--dry-run", manifest="edited"))
        self.assertIn("0 of the operators", self.step("apply", "--into", new, manifest="edited", expect=1))
        self.assertIn("does not have keys that the manifest names", self.step("apply", "--into", new, expect=2))
        self.assertIn("holds another group", self.step("apply", "--into", self.cluster.dir, expect=2))

        # A host that takes only cluster.toml lacks the state. One that lost its store does not get another.
        self.step("apply", "--into", self.cluster.tmp / "operator")
        shutil.copy(self.cluster.tmp / "operator/cluster.toml", self.cluster.tmp / "newer")
        self.assertIn(
            "group restore apply",
            self.cluster.run("replica", "--id", 0, dir=self.cluster.tmp / "newer", expect=2).stderr,
        )
        self.step("apply", "--into", self.cluster.tmp / "newer")
        shutil.rmtree(self.cluster.tmp / "newer/replica-2/store")
        self.assertIn("has lost its store", self.step("apply", "--into", self.cluster.tmp / "newer", expect=2))

    def test_a_learner_goes_on_from_an_export_and_its_own_needs_trust(self):
        self.cluster.launch(settings=OFTEN)
        self.load.start()
        wait_until(lambda: self.cluster.replicas()[0].get("stable_checkpoint"), "replica 0 has a checkpoint")
        imported = self.cluster.ask("store", "import", "--id", 60, self.cluster.export(0))
        self.assertEqual(self.cluster.ask("store", "check", "--id", 60)["contents"]["root"], imported["root"])
        self.cluster.begin("replica", "--learn", "--id", 60, stderr=subprocess.DEVNULL)

        def has_followed():
            return any(
                slot["sequence"] > imported["sequence"] + 8 for slot in self.cluster.ask("log", "--id", 60)["slots"]
            )

        wait_until(has_followed, "the learner has later slots")
        own = self.cluster.ask("store", "export", "--id", 60, "--timeout", 2, self.cluster.tmp / "own", expect=3)
        self.assertEqual((own["certified"], own["gaps"][0]["kind"]), (False, "uncertified"))
        self.assertIn("--trust-state", self.step("plan", "--into", self.cluster.tmp / "new", snapshot="own", expect=1))
        trusting = "--trust-state", "--until", own["last_slot"]
        self.assertIn(
            "Nothing proves", self.step("plan", "--into", self.cluster.tmp / "new", *trusting, snapshot="own")
        )
