"""A restore withstands forged exports, damaged stores, and steps that come late or in the wrong order."""

import hashlib
import os
import shutil
import struct

from admin.backup.restore_claims_test import OFTEN, ClaimsTest, damage, numbers, places_of
from admin.health.doctor_test import BAD_HOST
from rig import for_each_engine, wait_until


class HazardTest(ClaimsTest):
    def stop_after(self, bookings):
        """Returns the slot of the last booking, which all stores have."""
        slot = [self.cluster.reserve(next(numbers))["sequence"] for _ in range(bookings)][-1]
        self.cluster.wait_for_agreement()
        self.cluster.stop()
        return slot

    def planned(self, exports):
        """Returns the words of `sign` and of `apply`."""
        manifest, into = self.new_path(), ("--into", self.new_path())
        self.cluster.run_accepting("group", "restore", "plan", *exports, manifest, *into)
        return ("group", "restore", "sign", *exports, manifest), (
            "group",
            "restore",
            "apply",
            *exports,
            manifest,
            *into,
        )

    def forged(self, export, offset, replacement):
        content, file = bytearray(export.read_bytes()[:-32]), self.new_path()
        content[offset : offset + len(replacement)] = replacement
        file.write_bytes(content + hashlib.blake2b(b"\x0fcheckpoint file" + content, digest_size=32).digest())
        return file

    def with_false_slot(self, export):
        """The group's slot follows the name of the store's configuration. The first one has the cluster's id."""
        cluster = bytes.fromhex(self.cluster.ask("store", "verify", export)["cluster"])
        content = export.read_bytes()
        offset = content.index(cluster, content.index(b"checkpoint_interval")) + len(cluster)
        return self.forged(export, offset, struct.pack("<Q", 999999))


class Order(HazardTest):
    def test_a_plan_names_a_client_whose_new_key_it_would_drop(self):
        self.cluster.launch()
        backup, stale = [self.cluster.export(0)], (self.cluster.dir / "cluster.toml").read_text()
        self.cluster.ask("client", "rotate", "desk-2")
        self.cluster.stop()
        self.assertNotIn("clients/desk-2", self.plan(backup)["text"])
        ((laptop := self.far()) / "cluster.toml").write_text(stale)
        self.expect_doubt("clients/desk-2, so the new group would refuse it", backup, dir=laptop)

    def test_an_applied_restore_ends_the_old_group_and_earlier_plans(self):
        self.cluster.launch()
        self.cluster.stop()
        exports = self.exports(0)
        before, (sign, apply), after = (self.planned(exports) for _ in range(3))
        for words in (before[0], after[0], sign, apply, apply):
            self.cluster.run(*words)
        for words in (*before, *after):
            self.assertIn("was planned before", self.cluster.run(*words, expect=1).stderr)

        (mark,) = self.cluster.dir.glob("restored-as-*")
        for words in (("replica", "--id", 0), ("start", "--detach")):
            self.assertRegex(self.cluster.run(*words, expect=2).stderr, rf"\A.*remove .*{mark.name}\n\Z")
        mark.unlink()
        self.cluster.start()


class LateSteps(HazardTest):
    def test_a_plan_without_loss_ends_when_the_old_group_runs_on(self):
        self.cluster.launch()
        self.cluster.stop()
        exports = self.exports(0, 1)
        sign, apply = self.planned(exports)
        self.cluster.run(*sign)
        self.cluster.start()
        self.expect_doubt("still answer", exports)
        self.stop_after(1)
        for words in (sign, apply):
            self.assertIn("lets leases and epochs go on", self.cluster.run(*words, expect=1).stderr)

    def test_a_convicted_replica_that_runs_cannot_veto_but_any_other_can(self):
        self.run_until_replica_0_is_convicted()
        exports = self.exports(1, 2, 3)
        sign, _ = self.planned(exports)
        self.cluster.run("start", "--detach", "--id", "0,1")
        self.assertIn(
            "replica 1 of the old group still answers", self.cluster.run(*sign, dir=self.far(), expect=1).stderr
        )
        self.cluster.run("stop", "--id", 1)
        self.assertNotIn("still answer", self.plan(exports)["text"])
        self.cluster.run(*sign, dir=self.far())

    def test_the_exports_do_not_age_after_the_plan(self):
        if "BREAKWATER_SANITIZED" in os.environ:
            self.skipTest("a sanitizer refuses a preloaded library")
        self.cluster.launch()
        self.cluster.stop()
        exports, later = self.exports(0, 1), {"LD_PRELOAD": str(BAD_HOST), "BW_CLOCK_AHEAD_S": "7200"}
        sign, apply = self.planned(exports)
        self.assertIn("more than an hour old", self.cluster.run(*self.plan_words(exports), env=later, expect=2).stderr)
        self.assertIn("Leases and epochs go on", self.cluster.run(*sign, env=later).stdout)
        self.cluster.run(*apply, env=later)

    def test_until_needs_the_state_before_its_slot(self):
        self.cluster.launch("--engine", "raft", settings=OFTEN)
        early = self.exports(0)
        self.stop_after(16)
        for exports, refusal in (([], "these exports begin with"), (early, "no export has slot")):
            words = self.plan_words(exports + self.exports(0))
            self.assertIn(refusal, self.cluster.run(*words, "--until", 10, expect=1).stderr)


@for_each_engine
class Stores(HazardTest):
    def test_slots_after_a_change_outlast_a_damaged_state(self):
        self.cluster.launch(settings=OFTEN)
        self.operate("assign-shard", "--shard", "s", "--owner", "in-a-slot-and-a-leaf", "--expect-epoch", 0)
        self.cluster.change("--rotate", 1)
        self.cluster.wait_for_agreement()
        nightly = self.exports(0)
        slot = self.stop_after(12)
        file = self.cluster.replica_dir(2) / "store/data.mdb"
        damage(file, places_of("in-a-slot-and-a-leaf", file))
        self.assertGreaterEqual(self.expect_doubt("incomplete", nightly + self.exports(2))["sequence"], slot)

    def test_the_log_outlasts_a_damaged_meta_page(self):
        self.cluster.launch(settings={"checkpoint_interval": 8, "log_window": 32})
        slot = [self.cluster.reserve(f"order-{number}")["sequence"] for number in range(20)][-1]
        wait_until(lambda: "order-19" in self.cluster.run("log", "--id", 2).stdout, "it is archived")
        self.cluster.end_processes()
        file = self.cluster.replica_dir(2) / "store/data.mdb"
        magics, names_of_the_meta_table = (16, 4096 + 16), places_of("meta", file)
        for offset in (*magics, *names_of_the_meta_table):
            damage(file, [offset])
            self.assertGreaterEqual(self.plan(self.exports(2), "--trust-state")["sequence"], slot)
            damage(file, [offset])

    def test_injected_liars_count_against_the_bound(self):
        self.cluster.launch("--fault-injection")
        members = list(self.cluster.replicas())
        for number in members[2:]:
            self.cluster.run("fault", "set", f"{number}=equivocate")
        self.cluster.stop()
        for exports, dir in ((self.exports(*members), self.far()), (self.exports(0, 1), self.cluster.dir)):
            plan = self.expect_doubt("than the group tolerates", exports, dir=dir)
            self.assertIn("replica 2 was told to lie", plan["text"])


class Forgeries(HazardTest):
    def test_only_an_export_that_its_member_has_signed_counts(self):
        self.cluster.launch()
        self.stop_after(1)
        one, two = self.exports(1, 2)
        id_offset = next(
            i for i, pair in enumerate(zip(one.read_bytes(), two.read_bytes(), strict=False)) if pair == (1, 2)
        )
        self.expect_doubt("has not signed it", [one, self.forged(one, id_offset, b"\2")])
        boast = self.with_false_slot(one)
        self.expect_doubt(f"{boast} says, without proof", [one, two, boast])

        store = self.cluster.replica_dir(2) / "store"
        self.assertTrue(self.plan([one, self.export("--from", store)[0]], dir=self.cluster.dir)["nothing_lost"])
        self.expect_doubt("old copy", [one, self.export("--from", shutil.copytree(store, self.new_path()))[0]])
        store.with_name("key").unlink()
        self.expect_doubt("has not signed it", [one, *self.exports(2)])

    def test_the_claims_of_a_convicted_member_are_ignored(self):
        self.run_until_replica_0_is_convicted()
        liar, *honest = self.exports(0, 1, 2, 3)
        lies = [self.with_false_slot(liar), self.forged(liar, places_of("log_window", liar)[0], b"lie")]
        self.assertTrue(self.plan(lies + honest, dir=self.cluster.dir)["nothing_lost"])


class Followers(HazardTest):
    def test_the_chosen_and_the_unreadable_copy_are_named(self):
        self.cluster.launch()
        self.cluster.run("changes")
        damaged = self.cluster.dir / "followers/changes-1/store"
        sound = shutil.copytree(damaged, self.cluster.dir / "followers/changes-2/store")
        damage(damaged / "data.mdb", [16])
        file = self.new_path()
        done = self.cluster.run("store", "export", file, expect=3)
        self.assertIn(str(sound), done.stdout)
        self.assertIn(f"--from {damaged}", done.stderr)
        self.expect_doubt(f"--from {damaged}", [file], dir=self.cluster.dir)

    def test_a_mistake_in_a_setting_keeps_the_copy(self):
        self.cluster.launch(settings={"max_holds_per_client": 5000})
        site = self.far()
        self.cluster.run("changes", dir=site)
        self.cluster.edit_cluster_file("max_holds_per_client = 5000", "max_holds_per_client = 100", site)
        self.assertIn("max_holds_per_client = 5000", self.cluster.run("changes", dir=site, expect=2).stderr)
        self.assertEqual(list(site.glob("followers/*/store.former*")), [])
