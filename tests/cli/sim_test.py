"""The simulator's command line. Its findings are tested in tests/lab/sim/."""

import json
import pathlib
import tempfile
import unittest

from rig import run_program
from rig.refusal import expect_refusal


class Simulator(unittest.TestCase):
    def sim(self, *words):
        done = run_program("sim", *words)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def test_the_json_report_has_its_documented_fields(self):
        report = json.loads(self.sim("--seeds", "1..3", "--commands", 20, "--json"))
        self.assertEqual((report["engine"], report["seeds"], report["violations"]), ("pbft", 3, []))
        self.assertLessEqual({"replicas", "faults", "commands", "simulated_seconds", "seconds"}, set(report))

    def test_a_violation_by_too_many_liars_is_reported_as_expected(self):
        words = "--profile", "colluders"
        expected = "agreement was violated, as expected"
        forks = (seed for seed in range(1, 11) if expected in self.sim(*words, "--seed", seed))
        report = json.loads(self.sim(*words, "--seeds", f"1..{next(forks) + 1}", "--json"))
        self.assertEqual((report["violations"], len(report["expected_violations"])), ([], 1))

    def test_one_seed_leaves_the_same_events_each_time(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "run.txt")
        words = "--seed", 3, "--commands", 20, "--trace", file
        self.assertIn(f"gateway --play {file}", self.sim(*words))
        trace = file.read_text()
        for part in ('"type":"sent"', '"type":"voted"', '"type":"booked"', '"verdict":"safe"'):
            self.assertTrue(part in trace, part)
        self.sim(*words)
        self.assertTrue(file.read_text() == trace, "the traces differ")

    def test_a_trace_that_cannot_be_written_is_a_line(self):
        expect_refusal(
            run_program("sim", "--seed", 3, "--trace", "/nonexistent/run.txt"),
            "--trace: /nonexistent/run.txt cannot be written",
        )
