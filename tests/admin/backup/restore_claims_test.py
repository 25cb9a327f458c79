"""A restore keeps what any sound copy knows, and its plan claims no more than follows from the exports."""

import itertools
import json
import re
import shutil

from admin.reconfig.operators import copy_without_replicas
from gateway.api.case import ApiTest
from rig import ALLOW_ANY_EXPORT, for_each_engine, wait_until
from rig.groups import followers, leader

OFTEN = {"checkpoint_interval": 4, "log_window": 16}
numbers = itertools.count()


def damage(file, offsets):
    content = bytearray(file.read_bytes())
    assert offsets, f"{file} has nothing to damage"
    for offset in offsets:
        content[offset] ^= 1
    file.write_bytes(content)


def places_of(text, file):
    return [found.start() for found in re.finditer(text.encode(), file.read_bytes())]


class ClaimsTest(ApiTest):
    def new_path(self):
        return self.cluster.tmp / f"file-{next(numbers)}"

    def far(self):
        """Returns an operator's directory, in which a plan finds no store."""
        return copy_without_replicas(self.cluster, self.new_path().name)

    def run_until_replica_0_is_convicted(self):
        self.cluster.launch("--fault-injection", start=("--byzantine", "0=equivocate"))

        def is_convicted():
            self.cluster.reserve(next(numbers))
            return self.cluster.ask("status", expect=None)["convicted"] == [0]

        wait_until(is_convicted, "replica 0 is convicted")
        self.cluster.stop()

    def plan_words(self, exports):
        return "group", "restore", "plan", *exports, self.new_path(), "--into", self.new_path()

    def plan(self, exports, *words, dir=None):
        done = self.cluster.run_accepting(*self.plan_words(exports), *words, "--json", dir=dir or self.far())
        plan = json.loads(done.stdout)
        plan["text"] = " ".join(plan["uncertainties"])
        self.assertEqual(plan["nothing_lost"], "no answered call is lost" in plan["text"])
        self.assertEqual(plan["nothing_lost"], "gaps" not in plan and "Nothing proves" not in plan["text"])
        return plan

    def expect_doubt(self, reason, exports, *words, **how):
        plan = self.plan(exports, *words, **how)
        self.assertIn(reason, plan["text"])
        self.assertFalse(plan["nothing_lost"])
        return plan

    def export(self, *words, **how):
        """Returns the file and the warnings."""
        file = self.new_path()
        return file, self.cluster.run("store", "export", file, *words, *ALLOW_ANY_EXPORT, **how).stderr

    def exports(self, *replicas):
        return [self.export("--id", number)[0] for number in replicas]

    def operate(self, *words, **how):
        return self.cluster.ask("book", "--as", "operator", *words, **how)["result"]

    def grant(self):
        """Returns a new token, a new epoch of a shard, and one of the cluster."""
        of_shard, of_cluster = self.operate("show", "--shard", "s")["epoch"], self.operate("show", "--epoch")["epoch"]
        return (
            self.operate("acquire", "--job", "j", "--candidate", "c", "--ttl", 600)["token"],
            self.operate("assign-shard", "--shard", "s", "--owner", "c", "--expect-epoch", of_shard)["epoch"],
            self.operate("bump-epoch", "--expect", of_cluster)["epoch"],
        )

    def expect_granted_above(self, earlier):
        granted = self.grant()
        for new, old in zip(granted, earlier, strict=True):
            self.assertGreater(new, old)
        return granted


@for_each_engine
class Claims(ClaimsTest):
    def test_only_stopped_voters_of_the_latest_configuration_count(self):
        self.cluster.launch()
        self.cluster.stop()
        earlier = self.exports(0, 1)
        self.cluster.start()
        self.cluster.run("book", "cancel", "--booking", "none", expect=1)
        self.expect_doubt("before the group had stopped", earlier, dir=self.cluster.dir)
        self.cluster.change("--rotate", 1)
        slots = [self.cluster.reserve(number)["sequence"] for number in (1, 2)]
        self.cluster.wait_for_agreement()
        nightly = self.exports(0, 1, 2)
        self.cluster.stop()
        survivors = self.exports(1, 2)

        self.assertTrue(self.plan(survivors + earlier + nightly, dir=self.cluster.dir)["nothing_lost"])
        self.expect_doubt("before the group had stopped", nightly)
        self.expect_doubt("from an earlier configuration", earlier + survivors[1:])
        self.expect_doubt("exports of 1 member", self.exports(1, 1))
        (self.cluster.replica_dir(1) / "store/refused").touch()
        self.expect_doubt("old copy", self.exports(1, 2))

        self.expect_doubt("--until leaves out", survivors, "--until", slots[0])
        old = self.cluster.restore(survivors, "--until", slots[0])
        self.expect_doubt("was restored before", survivors, dir=old)
        self.cluster.start()
        self.assertEqual(self.cluster.reserve(3)["result"]["suite"], "C-2")

    def test_damaged_logs_fill_each_others_gaps(self):
        self.cluster.launch()
        slots = [self.cluster.reserve(f"order-{number}")["sequence"] for number in range(5)]
        self.cluster.wait_for_agreement()
        for number in (1, 2):
            wait_until(lambda n=number: "order-4" in self.cluster.run("log", "--id", n).stdout, "it is archived")
        self.cluster.end_processes()

        exports = []
        for number, booking in ((1, "order-1"), (2, "order-3")):
            log = self.cluster.replica_dir(number) / "store/wal"
            # One flipped bit would be corrected.
            damage(log, [place + more for place in places_of(booking, log) for more in (0, 1)])
            file, warnings = self.export("--id", number)
            self.assertIn("is incomplete", warnings)
            exports.append(file)
        self.assertLess(self.expect_doubt("reached at least", exports[:1])["sequence"], slots[1])
        self.assertGreaterEqual(self.expect_doubt("incomplete", exports)["sequence"], slots[3])


class OneEngine(ClaimsTest):
    def test_a_readers_copy_is_kept_and_restores_what_the_backup_lacks(self):
        self.cluster.launch(settings=OFTEN)
        nightly = self.exports(0)
        for number in range(5):
            self.cluster.reserve(number)
        self.cluster.run("changes")
        self.cluster.wait_for_agreement()
        slot = self.cluster.replicas()[0]["executed"]
        self.assertEqual(self.plan([self.export()[0]])["sequence"], slot)
        self.expect_doubt("followers/changes-1/store", nightly, dir=self.cluster.dir)

        old = self.cluster.restore(nightly, accepts_losses=True)
        shutil.move(old / "followers", self.cluster.dir)
        self.cluster.start()
        aside = self.cluster.dir / "followers/changes-1/store.former"
        self.assertIn(f"another group, and was moved to {aside}", self.cluster.run("changes", "--checkpoint").stderr)
        self.assertIn("--dir must name", self.export("--from", aside, expect=2)[1])
        self.assertEqual(self.plan([self.export("--from", aside, dir=old)[0]], dir=old)["sequence"], slot)

    def test_other_settings_are_refused(self):
        self.cluster.launch(settings={"max_holds_per_client": 5000})
        exports, operator = self.exports(1), self.far()
        self.cluster.edit_cluster_file("max_holds_per_client = 5000", "max_holds_per_client = 100", operator)
        for words in (self.plan_words(exports), ("store", "verify", *exports)):
            self.assertIn("max_holds_per_client = 5000", self.cluster.run(*words, dir=operator, expect=2).stderr)

    def test_no_token_or_epoch_repeats_or_comes_back(self):
        self.cluster.launch()
        before_any = self.exports(0)
        granted, old = self.grant(), None
        with_lease = self.exports(0)
        for exports in (before_any, before_any, with_lease):
            aside = self.cluster.restore(exports, old=old, accepts_losses=True)
            old = old or aside
            self.cluster.start()
            for guard in (("--fence", "j:1"), ("--epoch", 0), ("--epoch", 1), ("--epoch", granted[2])):
                self.operate("reserve", "--voyage", "V", "--class", "C", "--booking", "late", *guard, expect=1)
            granted = self.expect_granted_above(granted)

    def test_without_a_loss_leases_go_on_and_the_audit_recomputes_the_sales(self):
        self.cluster.launch(settings=OFTEN)
        self.cluster.open("W", "C", 1)
        for command, booking in (("reserve", "first"), ("wait", "second")):
            self.operate(command, "--voyage", "W", "--class", "C", "--booking", booking)
        granted = self.grant()
        self.cluster.stop()
        self.cluster.restore(self.exports(0, 1))
        self.cluster.start()

        self.operate("wait", "--voyage", "W", "--class", "C", "--booking", "third")
        self.operate("cancel", "--booking", "first", "--fence", "j:1", "--epoch", 1)
        self.operate("confirm", "--booking", "second", expect=None)
        self.operate("release", "--job", "j", "--token", 1)
        self.expect_granted_above(granted)
        self.cluster.wait_for_agreement()
        self.assertTrue(self.cluster.expect_safe()["sales_are_known"])


@for_each_engine
class LongClaims(ClaimsTest):
    def test_an_export_of_a_replica_that_is_cut_off_warns(self):
        self.cluster.launch("--fault-injection")
        others = ",".join(str(number) for number in self.cluster.replicas() if number != 2)
        self.cluster.wait_for_agreement()
        wait_until(lambda: self.export("--id", 2)[1] == "", "a good export does not warn")
        self.cluster.run("links", "--between", f"2:{others}", "--loss", 1)
        for number in range(3):
            self.cluster.reserve(number)
        file, warnings = self.export("--id", 2, "--timeout", 1)
        self.assertIn("was behind", warnings)
        verified = self.cluster.run("store", "verify", file, expect=3)
        self.assertIn("was behind", verified.stderr)
        self.assertRegex(verified.stdout, "its last slot is from .* UTC, .* ago")

        shutil.rmtree(self.cluster.dir / "clients")  # as on a replica's own host
        wait_until(lambda: "stale" in self.export("--id", 2, "--timeout", 1)[1], "it warns without a key")

    def test_the_copy_of_a_gateway_restores_a_restored_group(self):
        self.cluster.launch(settings=OFTEN)
        for first in (1, 7):
            for number in range(first, first + 6):
                self.cluster.reserve(number)
            self.start_gateway()  # the members no longer serve the first state
            self.call(200, "GET", "/v1/voyages/V")
            wait_until(lambda: "stale" not in self.export()[1], "the running gateway has all slots")
            self.gateway.kill()
            self.cluster.restore([self.export()[0]], flags=["--trust-state"], accepts_losses=True)
            self.cluster.start()
        self.assertEqual(self.cluster.reserve(13)["result"]["suite"], "C-13")

    def test_a_change_without_its_certificate_is_named(self):
        self.cluster.launch()
        before = self.far()
        self.cluster.change("--rotate", 1)
        self.cluster.reserve(1)
        self.cluster.wait_for_agreement()
        self.cluster.stop()
        store = self.cluster.replica_dir(1) / "store"
        damage(store / "data.mdb", places_of("reconfiguration ", store / "data.mdb"))
        file, _ = self.export("--id", 1, "--from", store, dir=before)
        self.expect_doubt("the certificate of that change", [file], dir=before)

    def test_no_damaged_page_gives_a_wrong_history(self):
        self.cluster.launch(settings=OFTEN)
        for number in range(9):
            self.cluster.reserve(number)
        self.cluster.wait_for_agreement()
        self.cluster.stop()
        sound = self.exports(0, 1)
        file = self.cluster.replica_dir(2) / "store/data.mdb"
        whole, exports = file.read_bytes(), []
        for page in range(0, len(whole.rstrip(b"\0")), 4096):
            file.write_bytes(whole[:page] + bytes(4096) + whole[page + 4096 :])
            exports += self.exports(2)
        together = self.plan(sound + exports)
        self.assertEqual((together["nothing_lost"], together["sequence"]), (True, self.plan(sound)["sequence"]))


class OldLeader(ClaimsTest):
    engine = "raft"

    def test_an_entry_that_only_it_has_may_have_been_refused(self):
        self.cluster.launch(timers={"election_timeout_ms": 5000})
        alone = leader(self.cluster)
        for number in followers(self.cluster):
            self.cluster.kill(number)
        self.cluster.reserve(1, "--timeout", 3, expect=3)
        self.cluster.stop()
        exports = self.exports(alone)
        decided = self.expect_doubt("412 (deadline_passed)", exports)["decided"]
        self.assertNotIn("deadline_passed", self.plan(exports, "--until", decided)["text"])


class Convictions(ClaimsTest):
    def test_a_convicted_member_is_named_and_does_not_count(self):
        self.run_until_replica_0_is_convicted()
        plan = self.plan(self.exports(0, 1, 2, 3))
        self.assertRegex(plan["text"], r"survivor \(1, 2, 3\).*replica 0 at .* is convicted")
