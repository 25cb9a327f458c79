"""Replicas repair their damaged stores by themselves: real processes, real LMDB (docs/design/disk.md, "Repair")."""

import re

from gateway.alerts import Alerts
from rig import Gateway, for_each_engine, full_tier, wait_until
from rig.used_stores import UsedStoresTest, flip

VOYAGE = "a-voyage-in-one-leaf"


@for_each_engine
class Repair(UsedStoresTest):
    @classmethod
    def work_and_stop(cls, seed, commands):
        cls.cluster.open(VOYAGE, "C", 1)
        super().work_and_stop(seed, commands)

    def check(self, number, expect=None):
        return self.cluster.ask("store", "check", "--id", number, expect=expect)

    def spoil(self, number, pattern, table):
        """Flips the last byte of the first match that lies in a record of `table`."""
        file = self.data_file(number)
        for found in re.finditer(pattern, file.read_bytes()):
            flip(file, found.end() - 1)
            if any(one["table"] == table and one["damaged"] for one in self.check(number)["tables"]):
                return
            flip(file, found.end() - 1)
        self.fail(f"{table} has no {pattern}")

    def spoil_slot(self, number, slot):
        node = b"\0\0\x08\0" + slot.to_bytes(8, "big")  # no flags, the size of the key, and the key
        self.spoil(number, re.escape(node) + b"(?s:.)", "archive")

    def spoil_promise(self, number):
        self.spoil(number, b"identity(?s:.)", "meta")

    def request_as_lost(self, number, expect):
        request = self.cluster.tmp / f"{self.id()}-{number}.request"
        return self.cluster.run("group", "request", request, "--id", number, "--lost", expect=expect).stderr

    def test_all_replicas_are_damaged_at_once(self):
        cluster = self.cluster
        members = sorted(cluster.replicas())

        def slots():  # a fetched slot may have the commits of other replicas
            return [slot | {"signers": None} for slot in cluster.ask("log", "--id", 0)["slots"]]

        before = slots()
        self.spoil(0, VOYAGE.encode(), "leaves")
        for number in members:
            self.spoil_slot(number, 2 + number)
        self.assertTrue(self.check(0, expect=1)["fixed_by_a_start"])

        cluster.start()
        cluster.wait_for_votes(*members)
        self.assertEqual(slots()[: len(before)], before)
        cluster.open("after", "C", 1)
        self.assertEqual([replica["store"]["repairs"] for replica in cluster.replicas().values()], [1] * len(members))
        self.assertRegex(cluster.run("doctor").stdout, r"stores: \d checked within .*; 1 repair at replica 0")
        cluster.stop()
        for number in members:
            self.assertEqual(self.check(number, expect=0)["contents"]["first_slot"], 1)
        cluster.expect_safe()

    def test_a_replica_without_peers_waits_and_says_so(self):
        self.spoil(0, VOYAGE.encode(), "leaves")
        replica = self.cluster.begin_replica(0)
        wait_until(lambda: self.cluster.replicas()[0].get("role") == "repairing", "it repairs")
        self.assertFalse(self.cluster.replicas()[0]["votes"])
        findings = self.cluster.ask("doctor", "--timeout", 1, expect=None)["findings"]
        self.assertIn("repairing", [finding["cause"] for finding in findings])
        self.assertIn("replica 0 repairs its store", self.request_as_lost(0, expect=2))
        replica.kill()
        replica.wait()
        self.cluster.start()
        self.cluster.wait_for_votes(0)
        self.cluster.wait_for_agreement()

    def test_an_export_of_a_replica_that_repairs_has_a_gap(self):
        if self.engine == "raft":  # its journal still has that slot, so it would need no peer
            self.spoil(0, VOYAGE.encode(), "leaves")
        else:
            self.spoil_slot(0, 2)  # the checkpoint and all later slots still verify
        replica = self.cluster.begin_replica(0)
        wait_until(lambda: self.cluster.replicas()[0].get("role") == "repairing", "it repairs")
        running, stopped = self.cluster.tmp / "running.bwc", self.cluster.tmp / "stopped.bwc"
        for words in ("export", "--id", 0, running), ("verify", running):
            gaps = self.cluster.ask("store", *words, expect=3)["gaps"]
            self.assertEqual([gap["kind"] for gap in gaps], ["damaged", "stale"])
        replica.kill()
        replica.wait()
        self.assertEqual(
            self.cluster.ask("store", "export", "--id", 0, stopped, expect=3)["gaps"][0]["kind"], "damaged"
        )

    def test_a_store_that_can_be_repaired_is_not_given_up_if_the_group_needs_it(self):
        self.spoil(0, VOYAGE.encode(), "leaves")
        self.spoil_promise(1)
        self.assertIn("cannot count on replica 1", self.request_as_lost(0, expect=2))
        self.request_as_lost(1, expect=0)

    def test_without_a_quorum_the_doctor_advises_a_restore(self):
        def advice():
            self.cluster.run("start", "--detach", expect=2)
            findings = self.cluster.ask("doctor", "--timeout", 1, expect=None)["findings"]
            return next(finding["fix"] for finding in findings if "A promise may be lost" in finding["what"])

        self.spoil_promise(1)
        self.assertFalse(self.check(1, expect=1)["fixed_by_a_start"])
        self.assertRegex(advice(), "^(?!remove the cause).*group ")
        self.cluster.stop()
        self.spoil_promise(2)
        self.assertRegex(advice(), "restore the group.*store export")
        self.assertNotIn("group change", advice())

    @full_tier
    def test_a_running_replica_finds_damage_and_a_disk_that_keeps_failing_is_named(self):
        cluster = self.cluster
        cluster.start()
        for repairs in (1, 2, 3):
            for found in re.finditer(VOYAGE.encode(), self.data_file(2).read_bytes()):
                flip(self.data_file(2), found.end() - 1)
            wait_until(lambda n=repairs: cluster.replicas()[2].get("store", {}).get("repairs") == n, "it repairs")
            cluster.wait_for_votes(2)
            cluster.wait_for_agreement()
        findings = cluster.ask("doctor", expect=None)["findings"]
        self.assertEqual([(finding["cause"], finding["replica"]) for finding in findings], [("failing_disk", 2)])
        gateway = Gateway(cluster)
        self.assertEqual(gateway.metrics()['store_repairs_total{replica="2"}'], 3)
        alerts = Alerts(cluster, gateway)
        alerts.expect("DiskFailing", replica=2)
