"""Who may restore a group, what they sign, and snapshots that are older than a change of operators."""
import itertools
import re
import shutil

from rig import ClusterTest, wait_until


class Restore(ClusterTest):
    def export(self, name, replica=0):
        self.wait_for_votes(replica)
        return self.run_words("store", "export", "--replica", replica, self.tmp / name)[1]

    def restore(self, name, *words, **more):
        return self.ask("group", "restore", self.tmp / name, *words, **more)

    def goes_on(self, *words):
        self.run_words("start", "--detach")
        self.assertEqual(self.reserve(2)["result"]["suite"], "C-2")
        self.change("--rotate", 1, *words)

    def test_a_snapshot_outlives_rotations_of_its_operator(self):
        self.start()
        self.reserve(1)
        self.change("--rotate", 1)  # its last slot gets a checkpoint
        self.assertNotIn("operators changed", self.export("before"))
        stale = self.tmp / "stale"
        shutil.copytree(self.dir, stale, ignore=shutil.ignore_patterns("replica-*"))
        for _ in range(2):
            self.ask("client", "rotate", "operator")
        self.assertIn("operators changed", self.export("after"))
        self.assertIn("operators changed", self.run_words("store", "verify", self.tmp / "before")[1])
        # The group no longer takes the operator's key in that copy, and must be found running all the same.
        self.assertIn("still answer", self.restore("before", cluster=stale, expect=1)["reason"])
        self.run_words("stop")
        self.assertEqual(self.restore("before")["outcome"], "restored")
        self.goes_on()
        self.ask("client", "rotate", "operator")
        self.change("--rotate", 2)
        self.assertNotIn("operators changed", self.export("later"))

    def test_a_snapshot_of_a_restored_group_can_be_restored_and_imported(self):
        self.start()
        self.reserve(1)
        self.change("--rotate", 1)
        for name in ("first", "second", "third"):
            self.export(name)
            self.run_words("stop")
            self.restore(name)
            self.run_words("store", "import", "--replica", 60, self.tmp / name)
            shutil.rmtree(self.dir / "replica-60")
            self.run_words("start", "--detach")
        self.goes_on()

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
        key.rename(self.tmp / "key")
        self.assertIn("lacks the keys that bob had", self.restore("snapshot", "--as", "bob", expect=1)["reason"])
        (self.tmp / "key").rename(key)
        advice = self.run_words("group", "restore", self.tmp / "snapshot")[1]
        self.assertIn("operator was revoked after this checkpoint", advice)
        self.goes_on("--as", "bob")

    def add_operators(self, *names):
        for name in names:
            self.ask("client", "add", name, "--role", "operator")

    def lose_disks(self, *numbers):
        self.run_words("stop")
        for number in numbers:
            self.ask("group", "request", self.tmp / f"{number}.request", "--id", number, "--lost")
        return [word for number in numbers for word in ("--request", self.tmp / f"{number}.request")]

    def test_nobody_signs_an_edited_draft(self):
        self.start()
        self.add_operators("bob")
        self.change("--set", "operators_needed=2")
        self.export("snapshot")
        first = ("snapshot", *self.lose_disks(0, 1), "--as", "operator")
        second = (*first[:-1], "bob")
        pending = self.dir / "restore.pending"
        self.assertEqual(self.restore(*first, "--dry-run")["signers"], 2)
        self.assertEqual([*self.dir.glob("restore.*"), *self.dir.glob("*/successor")], [])
        self.assertEqual(self.restore(*first, expect=1)["outcome"], "approvals_missing")
        draft, plan = pending.read_bytes(), self.restore(*second, "--dry-run")
        self.assertEqual(plan["without_request"], [2, 3])
        members, lowest = plan["change"]["members"], plan["change"]["settings"]["lowest_request"]
        byte_order = "big" if lowest.to_bytes(8, "big") in draft else "little"

        def settings(needed, lowest_request):
            return needed.to_bytes(8, byte_order) + lowest_request.to_bytes(8, byte_order)

        for what, old, new in (("operators_needed", settings(2, lowest), settings(1, lowest)),
                               ("lowest_request", settings(2, lowest), settings(2, 2_000_000)),
                               ("lowest_request", settings(2, lowest), settings(2, 2 * lowest)),
                               ("replica 1", bytes.fromhex(members[1]["public_key"]), b"k" * 32),
                               ("replica 2", bytes.fromhex(members[2]["public_key"]), bytes(32)),
                               ("replica 0", b"127.0.0.1", b"127.0.0.2"),
                               ("engine", b"pbft", b"raft")):
            self.assertIn(old, draft)
            pending.write_bytes(draft.replace(old, new))
            for signer in (first, second):
                self.assertIn(what, self.restore(*signer, expect=1)["reason"])
        pending.write_bytes(draft)
        shown = self.run_words("group", "restore", self.tmp / "snapshot", *second[1:])[0]
        for member in members:
            self.assertIn(member["fingerprint"], shown)
        self.assertIn("begins from checkpoint", shown)

    def machine_of(self, name):
        shutil.copytree(self.dir, self.tmp / name, ignore=shutil.ignore_patterns("replica-*"))
        return self.tmp / name

    def edit_desks_key(self, cluster):
        text = (cluster / "cluster.toml").read_text()
        key = re.search(r'name = "desk-1"\nrole = .*\nkey = "(\w+)"', text)[1]
        (cluster / "cluster.toml").write_text(text.replace(key, key[::-1]))

    def fingerprint_from_restore(self, *words, **where):
        return re.search(r"has the fingerprint (\w+)", self.run_words("group", "restore", self.tmp / "snapshot", *words, **where)[1])[1]

    def test_nobody_signs_keys_that_another_machine_made(self):
        self.start("--engine", "raft")
        self.add_operators("bob", "carol")
        self.change("--set", "operators_needed=2")
        self.export("snapshot")
        bobs = self.machine_of("bob")
        self.ask("client", "revoke", "bob", "--as", "operator", expect=1)
        self.ask("client", "revoke", "bob", "--as", "carol")
        requests = self.lose_disks(0, 1, 2)
        for some, outcome in ((requests[:4], "another machine made"), (requests, "more operators must sign")):
            for given_up in bobs.glob("restore.*"):
                given_up.unlink()
            self.assertEqual(self.restore("snapshot", *some, "--as", "bob", cluster=bobs, expect=1)["outcome"], "approvals_missing")
            shutil.copy(bobs / "restore.pending", self.dir)
            self.assertIn(outcome, self.restore("snapshot", *some, "--as", "operator", expect=1)["reason"])  # bob does not count

    def test_each_signer_makes_its_own_cluster_file(self):
        self.start("--engine", "raft")
        self.add_operators("carol")
        self.change("--set", "operators_needed=2")
        self.export("snapshot")
        requests = self.lose_disks(0, 1, 2)
        first, second = (*requests, "--as", "operator"), (*requests, "--as", "carol")
        carols, other = self.machine_of("carol"), self.machine_of("other")
        self.restore("snapshot", *first, expect=1)
        shutil.copy(self.dir / "restore.pending", carols)
        self.edit_desks_key(carols)
        forged = self.fingerprint_from_restore(*second, cluster=carols)
        # The last signer cannot hand back another restore, and a slip in the options begins none.
        self.restore("snapshot", *second, cluster=other, expect=1)
        shutil.copy(other / "restore.pending", self.dir)
        self.assertIn("not the restore that was signed", self.restore("snapshot", *first, expect=1)["reason"])
        shutil.copy(carols / "restore.signed", self.dir / "restore.pending")
        self.assertIn("another restore", self.restore("snapshot", *first, "--set", "pipeline=3", expect=1)["reason"])
        late = self.machine_of("late")
        honest = self.fingerprint_from_restore(*first, cluster=self.machine_of("in-time"))
        self.assertNotEqual(honest, forged)
        shutil.copy(carols / "cluster.toml", self.dir)  # against the recipe
        self.assertEqual(self.fingerprint_from_restore(*first), honest)
        for number in range(3):
            self.assertIn(honest, self.run_words("store", "import", "--replica", number, self.tmp / "snapshot")[1])
        self.run_words("start", "--detach")
        self.reserve(1)
        for change in (("client", "revoke", "desk-2"), ("group", "change", "--rotate", 1)):
            self.ask(*change, "--as", "operator", expect=1)
            self.ask(*change, "--as", "carol")
            shutil.copy(self.dir / "cluster.toml", late)
            self.assertIn("cannot be finished", self.restore("snapshot", *first, cluster=late, expect=1)["reason"])

    def test_a_violation_stays_known_after_a_second_restore_from_the_same_snapshot(self):
        self.start()
        self.change("--rotate", 1)
        self.export("snapshot")
        self.run_words("stop")
        self.restore("snapshot")
        twin = self.tmp / "twin"
        shutil.copytree(self.dir, twin)
        for booking, cluster in enumerate((twin, self.dir), 1):
            self.run_words("start", "--detach", cluster=cluster)
            self.reserve(booking, cluster=cluster)
            self.run_words("status", "--wait", cluster=cluster)
            self.run_words("stop", cluster=cluster)
        shutil.copy(twin / "replica-3/store/data.mdb", self.dir / "replica-3/store")
        self.assertEqual(self.ask("audit", expect=1)["verdict"], "violated")
        self.restore("snapshot")
        self.assertEqual(self.ask("audit", expect=1)["verdict"], "violated")
        # A store that holds the restore's own reconfiguration must not make the given-up slots void.
        given_up = min((self.dir / "replica-0").glob("store.given-up-at-*"))
        shutil.copytree(self.dir / "replica-0/store", f"{given_up}-9")
        self.assertEqual(self.ask("audit", expect=1)["verdict"], "violated")

    def test_a_restored_group_needs_no_more_operators_than_it_has(self):
        self.start("--engine", "raft")
        self.reserve(1)
        self.change("--rotate", 1)
        self.export("alone")
        self.add_operators("bob", "carol")
        self.change("--set", "operators_needed=2")
        self.run_words("stop")
        self.assertIn("operators_needed falls to 1", self.run_words("group", "restore", self.tmp / "alone")[1])
        self.goes_on()

    def test_an_older_snapshot_needs_as_many_signers(self):
        self.start("--engine", "raft")
        self.add_operators("bob")
        self.change("--rotate", 1)
        self.export("older")
        stale = self.tmp / "stale"
        shutil.copytree(self.dir, stale, ignore=shutil.ignore_patterns("replica-*"))
        self.change("--set", "operators_needed=2")
        self.export("reconfiguration")
        self.run_words("stop")
        for name, cluster in (("reconfiguration", stale), ("reconfiguration", self.dir), ("older", self.dir)):
            for given_up in cluster.glob("restore.*"):
                given_up.unlink()
            self.assertEqual(self.restore(name, cluster=cluster, expect=1)["outcome"], "approvals_missing")
        self.assertEqual(self.restore("older", "--as", "bob")["outcome"], "restored")

    def test_a_finished_restore_is_not_made_again(self):
        self.start("--engine", "raft")
        self.change("--rotate", 1)
        self.export("snapshot")
        requests = self.lose_disks(0, 1, 2)
        self.restore("snapshot", *requests)
        self.assertIn("done already", self.restore("snapshot", *requests, expect=1)["reason"])
        for request in requests[1::2]:
            request.unlink()
        self.assertEqual(self.restore("snapshot", *self.lose_disks(0, 1, 2))["configuration"], 4)

    def test_a_learner_says_where_to_get_a_snapshot(self):
        self.start()
        self.change("--set", "checkpoint_interval=2", "--set", "log_window=8")
        self.start_load()
        self.begin_replica("--learn")
        words = ("store", "export", "--replica", 100, "--timeout", 1)
        attempts = (self.run_words(*words, self.tmp / str(n), expect=None)[1] for n in itertools.count())
        wait_until(lambda: "export the store of a member" in next(attempts), "the learner is beyond the reconfiguration")
