"""The program reads the stores, the receipt and the evidence of version 1.0.0. write_fixtures.py has saved them.

Those groups have signed their ports. So where it may, the suite runs in a network namespace of its own.
"""
import pathlib
import shutil
import subprocess
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "reconfig"), str(HERE.parent / "support")]
from namespaces import enter_namespaces  # noqa: E402
from rig import ClusterTest  # noqa: E402

HAS_OWN_NETWORK = __name__ == "__main__" and shutil.which("ip") and enter_namespaces("--map-root-user", "--net")


class BothEngines:
    def setUp(self):
        if not shutil.which("mdb_load"):
            self.skipTest("skipped: mdb_load is not installed (Debian: lmdb-utils)")
        super().setUp()
        shutil.copytree(HERE / "1.0.0" / self.engine, self.dir)
        for key in self.dir.rglob("key"):
            key.chmod(0o600)
        for dump in self.dir.glob("*/store.dump"):
            (store := dump.parent / "store").mkdir()
            subprocess.run(["mdb_load", "-f", dump, store], check=True, capture_output=True)
            (store / "lock.mdb").unlink()

    def test_the_history_executes_to_the_saved_state(self):
        self.run_words("store", "check", "--replica", 1)
        audit = self.ask("audit")
        self.assertEqual((audit["verdict"], audit["state_digests_equal"]), ("safe", True), audit)

    @unittest.skipUnless(HAS_OWN_NETWORK, "skipped: it needs the program ip, and the right to make a network namespace")
    def test_the_group_goes_on(self):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.run_words("start", "--detach")
        self.assertIn("suite A-1", self.book("show", "--booking", "long"))
        self.assertIn("voyage_closed", self.book("reserve", "--voyage", "V3", "--class", "A", "--booking", "late", expect=1))
        self.book("cancel", "--booking", "two")
        self.assertIn("suite A-3", self.book("show", "--booking", "waiting"))
        self.assertIn("worker", self.book("show", "--shard", "north"))
        self.assertIn("stale_epoch", self.book("--as", "operator", "bump-epoch", "--expect", 0, expect=1))

    def book(self, *words, **more):
        return "".join(self.run_words("book", *words, "--timeout", 120, **more))


class Raft(BothEngines, ClusterTest):
    engine = "raft"


class Pbft(BothEngines, ClusterTest):
    engine = "pbft"

    def verify(self, kind):
        (file := self.tmp / kind).write_bytes(bytes.fromhex((self.dir / f"{kind}.hex").read_text()))
        return self.run_words(kind, "verify", file)[0]

    def test_the_receipt_still_proves_its_booking(self):
        self.assertRegex(self.verify("receipt"), r"accepted.*booking long.*suite A-1")

    def test_the_evidence_still_convicts(self):
        self.assertIn("convicts replica 0", self.verify("evidence"))


if __name__ == "__main__":
    unittest.main()
