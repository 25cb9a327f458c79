"""The table of `contrast` must agree with the fault models, and with an audit of the clusters that it leaves."""

import json
import os
import signal

from rig import PROGRAM, ClusterTest, full_tier, run_program, wait_until
from rig.refusal import expect_refusal

ENGINES = "raft", "pbft"


class Contrast(ClusterTest):
    def setUp(self):
        super().setUp()
        self.kept = self.cluster.tmp / "kept"

    def begin(self, *words):
        # The tests themselves may run under nohup.
        return self.cluster.spawn("env", "--default-signal", f"TMPDIR={self.cluster.tmp}", PROGRAM, "contrast", *words)

    def rows(self, *words):
        return {
            row["fault"]: row for row in json.loads(self.cluster.finish(self.begin("--json", *words)).stdout)["rows"]
        }

    def expect(self, result, **expected):
        self.assertEqual({field: result[field] for field in expected}, expected, result)

    def expect_same_audit(self, result):
        """The audit must report the same verdict, sales and accused replicas. Returns its report."""
        report = self.cluster.ask("audit", dir=result["dir"], expect=0 if result["safe"] else 1)
        self.expect(report, double_sold=result["double_sold"], accused=result["accused"])
        for evidence in report["evidence"]:
            verified = run_program("evidence", "verify", evidence["file"], "--roster", result["dir"] + "/cluster.toml")
            self.assertEqual(verified.returncode, 0, verified)
        self.assertEqual(sorted({evidence["kind"] for evidence in report["evidence"]}), result["proofs"])
        return report

    def expect_only_raft_believes_a_liar(self, row):
        self.expect(row["raft"], safe=False)
        self.assertTrue(row["raft"]["double_sold"], row)  # on a busy machine, an election may spare some suites
        self.expect(row["pbft"], safe=True, double_sold=[], accused=[0])

    def expect_a_change_that_ends_the_double_sales(self, row):
        """One cluster ran both engines, so its audit must report what both did."""
        raft, pbft = row["raft"], row["pbft"]
        self.expect(raft, dir=pbft["dir"], n=3, safe=False, accused=[])
        self.expect(pbft, n=4, safe=True, live=True, double_sold=[], accused=[0])
        reconfiguration = raft["slots"]["to"]
        self.assertTrue(reconfiguration + 1 == pbft["slots"]["from"] < pbft["slots"]["to"], row)
        report = self.expect_same_audit({**pbft, "safe": False, "double_sold": raft["double_sold"]})
        for findings in ("conflicts", "double_sold"):
            self.assertLessEqual(max(finding["sequence"] for finding in report[findings]), reconfiguration)

    @full_tier
    def test_every_row_is_as_its_fault_model_says(self):
        rows = self.rows("--over-budget", "--keep", self.kept)
        self.assertEqual(len(rows), 6)
        for engine in ENGINES:
            for fault in ("crash-stop", "crash-recovery", "partition"):
                self.expect(rows[fault][engine], safe=True, live=True, double_sold=[], accused=[])
            self.expect(rows["crash-stop"][engine]["over_f"], safe=True, live=False)
        self.expect_only_raft_believes_a_liar(rows["byzantine"])
        self.assertIsNone(rows["over-budget"]["raft"])
        self.expect(rows["over-budget"]["pbft"], safe=False, accused=[0, 1])
        self.expect_a_change_that_ends_the_double_sales(rows.pop("raft-to-pbft"))
        for result in filter(None, (row[engine] for row in rows.values() for engine in ENGINES)):
            self.expect_same_audit(result)

    def test_one_row_alone_leaves_nothing_behind(self):
        (row,) = self.rows("--only", "byzantine").values()
        self.expect_only_raft_believes_a_liar(row)
        self.assertEqual(os.listdir(self.cluster.tmp), [])

    def test_a_mistake_gets_a_line(self):
        file = self.cluster.tmp / "file"
        file.touch()
        expect_refusal(run_program("contrast", "--keep", self.cluster.tmp), "not empty")
        expect_refusal(run_program("contrast", "--only", "earthquake"), "crash-stop")
        for keep in (file, file / "kept", "/proc/kept"):
            expect_refusal(run_program("contrast", "--keep", keep), f"--keep {keep}")

    def interrupt(self, contrast, number):
        contrast.send_signal(number)
        self.assertIn("interrupted", self.cluster.finish(contrast, expect=3).stderr)
        self.assertEqual(self.cluster.processes(), [])

    def test_an_interruption_leaves_nothing_running(self):
        """It may come at any time, even while a group starts. Closing the terminal has the same effect."""
        for replicas, number in enumerate([signal.SIGINT, signal.SIGHUP] * 2):
            kept = self.cluster.tmp / f"kept-{replicas}"  # created once it handles signals
            contrast = self.begin("--keep", kept)
            wait_until(
                lambda: kept.exists() and len(set(self.cluster.processes()) - {contrast.pid}) >= replicas,
                "it has begun",
            )
            self.interrupt(contrast, number)

    def test_an_interruption_during_the_change_leaves_nothing_running(self):
        """The change starts a fourth replica, which must stop too."""
        contrast = self.begin("--only", "raft-to-pbft", "--keep", self.kept)
        wait_until((self.kept / "raft-to-pbft/replica-3").exists, "the change has begun")
        self.interrupt(contrast, signal.SIGINT)
