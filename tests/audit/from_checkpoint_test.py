"""Audits of a group whose archives no longer have slot 1."""

import json

from rig import FREQUENT_CHECKPOINTS, ClusterTest, for_each_engine
from rig.replay import Replay

INTERVAL = FREQUENT_CHECKPOINTS["checkpoint_interval"]


@for_each_engine
class WithoutSlot1(ClusterTest):
    def damage_archive(self, number, text):
        """Flips a bit of `text` in the archive of a stopped replica, which then drops the slots up to that one."""
        with (self.cluster.replica_dir(number) / "store/data.mdb").open("r+b", buffering=0) as file:
            data = file.read()
            at = -1
            while (at := data.find(text, at + 1)) >= 0:
                file.seek(at)
                file.write(bytes([data[at] ^ 64]))
                check = json.loads(self.cluster.run("store", "check", "--id", number, "--json", expect=None).stdout)
                if [table["table"] for table in check["tables"] if table["damaged"]] == ["archive"]:
                    return
                file.seek(at)
                file.write(data[at : at + 1])
        self.fail(f"the archive of replica {number} lacks {text}")

    def test_the_audit_names_the_checkpoint_and_the_slots_that_it_has_recomputed(self):
        self.cluster.launch(settings=FREQUENT_CHECKPOINTS)
        self.cluster.open("early-voyage", "C", 1)
        # More slots than the log window, or the journal of Raft would give slot 1 back.
        Replay(self.cluster, 12, 9 * INTERVAL, "--desks", 1, "--bundle", 1, "--outstanding", 1).expect_all_answered()
        self.cluster.wait_for_agreement()
        replicas = len(self.cluster.replicas())
        self.cluster.stop()
        whole = self.cluster.expect_safe()
        self.assertEqual(whole["recomputed"], [{"checkpoint": None, "from": 1, "to": whole["slots"]}])

        for number in range(replicas):
            self.damage_archive(number, b"early-voyage")
        self.cluster.start()
        self.cluster.open("late-voyage", "C", 1)
        self.cluster.wait_for_agreement()
        self.assertTrue(self.cluster.expect_safe()["sales_are_known"])
        self.cluster.stop()

        report = self.cluster.expect_safe()
        checkpoint = report["slots"] // INTERVAL * INTERVAL
        self.assertEqual(
            report["recomputed"], [{"checkpoint": checkpoint, "from": checkpoint + 1, "to": report["slots"]}]
        )
        self.assertEqual((report["compared_from"], report["from"]), (INTERVAL + 1, checkpoint + 1))
        text = self.cluster.run("audit").stdout
        self.assertIn(f"not covered: slots {INTERVAL + 1} to {checkpoint}, which the audit could compare", text)
        self.assertIn(f"no suite was sold twice in the state of checkpoint {checkpoint}", text)
