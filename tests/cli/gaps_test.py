"""Exit code 0 means complete and confirmed. A command that lacks something fails, unless an option names that loss."""

import os
import pathlib
import shutil

from admin.backup.restore_claims_test import damage, places_of
from admin.reconfig.operators import copy_without_replicas
from rig import FREQUENT_CHECKPOINTS, ClusterTest, for_each_engine, full_tier, wait_until
from rig.groups import followers, leader


class GapTest(ClusterTest):
    def expect_gap(self, kind, option, *words):
        """The command fails with this gap, and succeeds with the option. Both say what the result lacks."""
        for given, code in (((), 3), ((option,), 0)):
            (gap,) = self.cluster.ask(*words, *given, expect=code)["gaps"]
            self.assertEqual((gap["kind"], gap["accepted_by"], gap["accepted"]), (kind, option, code == 0))


@for_each_engine
class Reading(GapTest):
    def test_no_command_takes_a_lagging_replica_for_the_group(self):
        self.cluster.launch()
        self.cluster.reserve("ada")
        self.cluster.wait_for_agreement()
        lagging = followers(self.cluster)[0]
        self.cluster.run("stop", "--id", lagging)
        self.cluster.reserve("ben")
        self.cluster.stop()
        behind = self.cluster.run("store", "export", "--id", lagging, self.cluster.tmp / "behind", expect=3)
        self.assertIn("its store was behind", behind.stderr)
        self.cluster.run("start", "--detach", "--id", lagging)

        self.assertIn("booking=ada", self.cluster.run("changes", "--allow-stale").stdout)
        done = self.cluster.run("changes", "--timeout", 2, expect=3)
        self.assertEqual(done.stdout, "")
        self.expect_gap("stale", "--allow-stale", "group", "show", "--timeout", 0.2)

        self.cluster.start()
        done = self.cluster.run("changes")
        self.assertEqual(("booking=ben" in done.stdout, done.stderr), (True, ""))
        self.assertNotIn("gaps", self.cluster.ask("group", "show"))
        self.assertNotIn("gaps", self.cluster.ask("store", "export", self.cluster.tmp / "copy of changes"))
        self.assertIn("log ends with slot", self.cluster.run("changes", "--after", 999, expect=1).stderr)
        self.assertEqual(self.cluster.ask("log", "--id", 0, "--to", 999, expect=3)["gaps"][0]["kind"], "slots_missing")

    @full_tier
    def test_changes_has_a_booking_whose_leader_has_died_since(self):
        """The others may hold the slot without knowing that it is decided."""
        self.cluster.launch()
        self.cluster.run("client", "add", "watcher", "--role", "reader")
        for booking in range(3):
            dying = leader(self.cluster)
            self.cluster.reserve(booking)
            self.cluster.kill(dying)
            self.assertIn(f"booking={booking}", self.cluster.run("changes", "--as", "watcher").stdout)
            self.cluster.start()


class Stores(GapTest):
    def test_a_damaged_store_gives_an_export_but_no_success(self):
        self.cluster.launch()
        for number in range(3):
            self.cluster.reserve(f"order-{number}")
        wait_until(lambda: "order-2" in self.cluster.run("log", "--id", 1).stdout, "it is archived")
        self.cluster.end_processes()
        log, file = self.cluster.replica_dir(1) / "store/wal", self.cluster.tmp / "backup"
        damage(log, places_of("order-1", log))

        self.assertIn("is written, but", self.cluster.run("store", "export", "--id", 1, file, expect=3).stderr)
        self.expect_gap("damaged", "--allow-incomplete", "store", "verify", file)
        self.cluster.run("store", "verify", file, "--allow-stale", expect=3)
        self.assertNotIn("gaps", self.cluster.ask("store", "verify", self.cluster.export(2)))
        self.expect_gap("stale", "--allow-stale", "client", "list", "--timeout", 0.2)

    def test_so_does_one_whose_replica_still_runs(self):
        self.cluster.launch()
        self.cluster.reserve("order-0")
        self.cluster.reserve("order-1")
        self.cluster.wait_for_agreement()
        self.cluster.stop()  # the slots move from the write-ahead log to LMDB
        self.cluster.start()
        with open(self.cluster.replica_dir(1) / "store/data.mdb", "r+b", buffering=0) as file:
            for offset in places_of("order-1", pathlib.Path(file.name)):
                os.pwrite(file.fileno(), b"O", offset)
        export = self.cluster.ask("store", "export", "--id", 1, self.cluster.tmp / "backup", "--timeout", 0.5, expect=3)
        self.assertEqual((export["gaps"][0]["kind"], export["last_slot"]), ("damaged", 2))

    @full_tier
    def test_log_fails_for_slots_that_were_asked_for_and_are_gone(self):
        self.cluster.launch(settings=FREQUENT_CHECKPOINTS)
        self.load.start()
        wait_until(lambda: self.cluster.replicas()[0].get("stable_checkpoint"), "replica 0 has a checkpoint")
        checkpoint = self.cluster.ask("store", "import", "--id", 60, self.cluster.export(0))["sequence"]
        for words in ((), ("--from", checkpoint + 1)):
            self.assertNotIn("gaps", self.cluster.ask("log", "--id", 60, *words))
        for words in (("--from", 1), ("--to", 1)):
            self.assertEqual(self.cluster.ask("log", "--id", 60, *words, expect=3)["gaps"][0]["kind"], "slots_gone")


class Restoring(GapTest):
    def step(self, name, manifest, *words, **how):
        return self.cluster.run("group", "restore", name, self.backup, self.cluster.tmp / manifest, *words, **how)

    def expect_refusal(self, option, name, manifest, into, *words, **how):
        made = sorted(self.cluster.tmp.rglob("*"))
        self.assertIn(f"accept it with {option}", self.step(name, manifest, *into, *words, expect=2, **how).stderr)
        self.assertEqual(sorted(self.cluster.tmp.rglob("*")), made)

    def test_each_loss_needs_its_option(self):
        self.cluster.launch()
        self.cluster.wait_for_agreement()
        self.backup = self.cluster.export(0)
        self.cluster.reserve("ada")
        self.cluster.stop()
        laptop = copy_without_replicas(self.cluster, "laptop")
        first, second = (("--into", self.cluster.tmp / name) for name in ("first", "second"))

        # Without the stores, a plan cannot rule out later slots. A host that sees them does not follow that plan.
        self.expect_refusal("--risk-lost-slots", "plan", "risky", first, dir=laptop)
        self.step("plan", "risky", *first, "--risk-lost-slots", dir=laptop)
        self.expect_refusal("--until 1 in a new plan", "sign", "risky", ())
        self.step("sign", "risky", dir=laptop)
        self.expect_refusal("--until 1 in a new plan", "apply", "risky", first)
        shutil.rmtree(first[1])

        # A store that was put aside counts too.
        for number in range(4):
            (store := self.cluster.replica_dir(number) / "store").rename(store.with_name("store.former"))
        self.expect_refusal("--until 1", "plan", "lossy", first, "--risk-lost-slots")
        for name, *words in (("plan", *first, "--until", 1), ("sign",), ("apply", *first)):
            self.assertIn("accepted with --until 1", self.step(name, "lossy", *words).stderr)

        for name, into, *words in (("plan", second, "--until", 1), ("sign", ()), ("apply", second)):
            self.expect_refusal("--abandon-successor", name, "again", into, *words)
            self.step(name, "again", *into, *words, "--abandon-successor")

        former = self.cluster.replica_dir(0) / "store.former"
        retired = self.cluster.run("store", "export", "--from", former, self.cluster.tmp / "retired", expect=3)
        self.assertIn("its group was restored as", retired.stderr)
