"""Audits of a cluster with one bad store. The audit reports that store separately, and still checks the others."""

import os
import pathlib
import shutil
import signal

from rig import ClusterTest
from rig.replay import Replay, expect_certified, reserve_many, slots_of
from rig.used_stores import UsedStoresTest, copy


class Audit(UsedStoresTest):
    def test_the_exit_code_survives_a_caller_that_ignores_children(self):
        """The audit runs in a child process, and a monitoring daemon may pass this setting on."""
        self.cluster.run("audit", dir="/nonexistent", prefix=["env", "--ignore-signal=CHLD"], expect=2)

    def test_one_bad_store_is_a_finding_of_its_own(self):
        whole = expect_certified(self.cluster)
        self.assertEqual((whole["from"], whole["sales_are_known"]), (1, True))
        file = self.data_file(2)
        tamperings = {
            "cut off": lambda: os.truncate(file, 100),
            "garbled": lambda: file.write_text("x" * 65536),
            "another replica's": lambda: copy(self.data_file(1), file),
            "gone": file.unlink,
        }
        for what, tamper in tamperings.items():
            with self.subTest(what):
                tamper()
                report = self.cluster.ask("audit", expect=3)
                self.assertEqual(
                    (report["verdict"], report["slots"], report["accused"]), ("indeterminate", whole["slots"], [])
                )
                self.assertEqual(len(report["uncertainties"]), 1, report["uncertainties"])
                damaged = {damage["replica"] for damage in report["damage"]}
                self.assertEqual((report["missing_stores"], damaged), ([2], set()) if what == "gone" else ([], {2}))
            copy(self.saved / file.relative_to(self.cluster.dir), file)
        expect_certified(self.cluster)

    def test_it_reports_although_it_cannot_look_up_the_marks_of_stores(self):
        """The name of one mark is too long, and another is a link to itself."""
        replica = self.cluster.replica_dir(0)
        copy(replica / "store", replica / ("store.former-" + "0" * 235))
        (replica / "store.doubtful").symlink_to("store.doubtful")
        expect_certified(self.cluster)

    def test_the_log_names_signers_whose_signatures_it_checked(self):
        self.assertEqual(
            {(slot["proven"], len(slot["signers"]) >= 3) for slot in slots_of(self.cluster, 1)}, {(True, True)}
        )

    def test_a_reader_that_dies_ends_with_a_line(self):
        self.cluster.start()
        Replay(self.cluster, 14, 2000, "--desks", 4, "--bundle", 50).expect_all_answered()
        self.cluster.wait_for_agreement()
        self.cluster.stop()
        log = self.cluster.begin("log", "--id", 2, pipesize=4096)  # the reader waits for room in the pipe
        log.stdout.readline()
        reader = int(pathlib.Path(f"/proc/{log.pid}/task/{log.pid}/children").read_text())
        os.kill(reader, signal.SIGILL)  # the address sanitizer would catch a SIGBUS
        self.assertRegex(self.cluster.finish(log, expect=2).stderr, "^breakwater: a store changed while it was read")


class Evidence(ClusterTest):
    def test_an_audit_that_cannot_write_its_evidence_fails(self):
        self.cluster.launch("--fault-injection", start=("--byzantine", "0=equivocate"))
        reserve_many(self.cluster, 20, "--desks", 4)
        self.cluster.stop()
        (self.cluster.dir / "evidence").touch()
        report = self.cluster.ask("audit", expect=3)
        self.assertEqual((report["verdict"], report["accused"]), ("safe", [0]))
        self.assertEqual([gap["kind"] for gap in report["gaps"]], ["evidence_not_written"])


class OtherSettings(ClusterTest):
    def setUp(self):
        """Starts the group, and leaves in `twin` the stores of the same group under other settings."""
        super().setUp()
        self.cluster.init()
        self.twin = self.cluster.tmp / "twin"
        copy(self.cluster.dir, self.cluster.tmp / "new")
        self.cluster.set(max_hold_seconds=600)
        self.cluster.start()
        self.cluster.open("V", "C", 1)
        self.cluster.wait_for_agreement()
        self.cluster.stop()
        self.cluster.dir.rename(self.twin)
        (self.cluster.tmp / "new").rename(self.cluster.dir)
        self.cluster.start()

    def remove_stores(self, *numbers):
        for number in numbers:
            shutil.rmtree(self.cluster.replica_dir(number) / "store")

    def take_store_from_twin(self, number):
        self.remove_stores(number)
        (self.twin / f"replica-{number}/store").rename(self.cluster.replica_dir(number) / "store")

    def test_the_settings_in_a_byzantine_store_are_no_advice(self):
        self.cluster.open("V", "C", 1)
        self.cluster.wait_for_agreement()
        self.cluster.stop()
        self.take_store_from_twin(0)
        outvoted = self.cluster.run("audit", expect=3).stdout
        self.assertIn("names other settings", outvoted)
        self.assertNotIn("set back", outvoted)
        self.remove_stores(2, 3)
        even = self.cluster.run("audit", expect=3).stdout
        self.assertIn("is not audited", even)
        self.assertIn("max_hold_seconds = 600", even)

    def test_the_audit_ends_if_it_cannot_check_the_store_that_knows_a_reconfiguration(self):
        """Only the store of replica 0 knows it, and the audit closes that store because the other names other
        settings.
        """
        file = self.cluster.dir / "cluster.toml"
        first = file.read_text()
        self.cluster.change("--rotate", 0)
        self.cluster.stop()
        file.write_text(first)
        self.remove_stores(1, 2)
        self.take_store_from_twin(3)
        self.assertIn("is not audited", self.cluster.run("audit", expect=3).stdout)
