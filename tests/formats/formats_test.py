"""The program reads the stores and proofs of each release. write_fixtures.py has saved them.

Those groups have signed their ports. So where it may, the suite runs in a network namespace of its own.
"""

import pathlib
import shutil
import subprocess
import unittest

from rig import TIMEOUT_S, ClusterTest, needs
from rig.namespaces import enter_namespaces

HERE = pathlib.Path(__file__).resolve().parent
HAS_OWN_NETWORK = shutil.which("ip") and enter_namespaces("--map-root-user", "--net")


@needs("mdb_load")
class BothEngines:
    release = "1.0.0"

    def setUp(self):
        super().setUp()
        shutil.copytree(HERE / self.release / self.engine, self.cluster.dir)
        for key in self.cluster.dir.rglob("key"):
            key.chmod(0o600)
        for dump in self.cluster.dir.glob("*/store.dump"):
            (store := dump.parent / "store").mkdir()
            subprocess.run(["mdb_load", "-f", dump, store], check=True, capture_output=True)
            (store / "lock.mdb").unlink()

    def test_the_history_executes_to_the_saved_state(self):
        self.cluster.run("store", "check", "--id", 1)
        audit = self.cluster.ask("audit")
        self.assertEqual((audit["verdict"], audit["state_digests_equal"]), ("safe", True), audit)

    @unittest.skipUnless(HAS_OWN_NETWORK, "it needs the program ip, and the right to make a network namespace")
    def test_the_group_goes_on(self):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        self.cluster.start()
        self.assertIn("suite A-1", self.book("show", "--booking", "long"))
        self.assertIn(
            "voyage_closed", self.book("reserve", "--voyage", "V3", "--class", "A", "--booking", "late", expect=1)
        )
        self.book("cancel", "--booking", "two")
        self.assertIn("suite A-3", self.book("show", "--booking", "waiting"))
        self.assertIn("worker", self.book("show", "--shard", "north"))
        self.assertIn("stale_epoch", self.book("--as", "operator", "bump-epoch", "--expect", 0, expect=1))
        for voyage in ("N1", "N2"):
            self.book("--as", "operator", "open", "--voyage", voyage, "--class", "A", "--names", f"only-{voyage}")
        stay = "reserve", "--voyage", "N1,N2", "--class", "A", "--booking", "stay"
        if self.release == "1.0.0":
            self.assertIn("sold_out", self.book(*stay, expect=1))
            self.cluster.change("--protocol-version", "latest")
        self.assertIn("no_single_suite", self.book(*stay, expect=1))
        if self.release == "2.0.0":
            self.cluster.change("--protocol-version", "latest")
            self.book("cancel", "--booking", "waiting")
        self.cluster.stop()
        self.assertEqual(self.cluster.ask("audit")["verdict"], "safe")

    def book(self, *words, **more):
        done = self.cluster.run("book", *words, "--timeout", TIMEOUT_S, **more)
        return done.stdout + done.stderr


class Raft(BothEngines, ClusterTest):
    engine = "raft"


class Pbft(BothEngines, ClusterTest):
    def verify(self, kind):
        (file := self.cluster.tmp / kind).write_bytes(bytes.fromhex((self.cluster.dir / f"{kind}.hex").read_text()))
        return self.cluster.run(kind, "verify", file).stdout

    def test_the_receipt_still_proves_its_booking(self):
        self.assertRegex(self.verify("receipt"), r"accepted.*booking long.*suite A-1")

    def test_the_evidence_still_convicts(self):
        self.assertIn("convicts replica 0", self.verify("evidence"))


class WithLog:
    """From release 2.0.0 on, replica 1 has a write-ahead log, and its export is saved."""

    def setUp(self):
        super().setUp()
        with open(self.cluster.replica_dir(1) / "store/wal", "wb") as log:
            log.truncate(8 << 20)
            for offset, sector in map(str.split, (self.cluster.replica_dir(1) / "wal.hex").read_text().splitlines()):
                log.seek(int(offset))
                log.write(bytes.fromhex(sector))


class Release20(WithLog):
    release = "2.0.0"

    def test_the_store_with_a_log_gives_the_saved_export(self):
        export = self.cluster.export(1)
        saved = bytes.fromhex((self.cluster.dir / "export.hex").read_text())
        content = slice(len(b"breakwater checkpoint\n") + 4, len(saved) - 32)  # a later format only adds to it
        self.assertEqual(export.read_bytes()[content], saved[content])
        self.cluster.run("store", "verify", export)
        export.write_bytes(saved)
        self.cluster.run("store", "verify", export)
        tmp = self.cluster.tmp
        plan = self.cluster.ask("group", "restore", "plan", export, tmp / "manifest", "--into", tmp / "new")
        self.assertFalse(plan["nothing_lost"])
        self.assertIn("an older program made it", " ".join(plan["uncertainties"]))


class Release21(WithLog):
    release = "2.1.0"

    def test_the_store_with_a_log_gives_the_saved_export(self):
        tmp = self.cluster.tmp
        (saved := tmp / "saved").write_bytes(bytes.fromhex((self.cluster.dir / "export.hex").read_text()))
        then, now = (self.cluster.ask("store", "verify", file) for file in (saved, self.cluster.export(1)))
        for field in ("root", "sequence", "last_slot", "last_slot_time_us", "undecided_slots"):
            self.assertEqual(now[field], then[field], field)
        plan = self.cluster.ask("group", "restore", "plan", saved, tmp / "manifest", "--into", tmp / "new")
        self.assertNotRegex(" ".join(plan["uncertainties"]), "an older program made it|has not signed it")
        self.assertEqual(plan["decided"], then["last_slot"])


class Raft20(Release20, Raft):
    pass


class Pbft20(Release20, Pbft):
    pass


class Raft21(Release21, Raft):
    pass


class Pbft21(Release21, Pbft):
    pass
