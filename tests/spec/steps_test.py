"""The steps of simulated and of real replicas obey the specification, and a wrong step does not."""
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import steps

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = os.environ.get("BREAKWATER_PROGRAM", ROOT / "build/release/breakwater")
ATTACKS = ROOT / "faults/scenario/attacks"
ACTIONS = {"lead", "propose", "restart", "prepare", "commit", "decide", "checkpoint", "ask_for_view", "enter_view", "send_new_view"}
# Checkpoints, a killed backup, and a primary that restarts and so resigns.
RESTARTS = """
slots = 24
step = [{at_slot = 3, action = "restart", replica = 2}, {at_slot = 10, action = "restart", replica = 0}]
simulator = {checkpoint_interval = 4, log_window = 16}
"""


def pbft_attacks():
    return [file for file in sorted(ATTACKS.glob("*.toml")) if not file.name.startswith("raft_")]


class StepsTest(unittest.TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_program(self, *words):
        done = subprocess.run([PROGRAM, *words], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def play(self, scenario, *flags):
        """`scenario` is a file or its text. Returns the file of steps."""
        if isinstance(scenario, str):
            (self.place / "scenario.toml").write_text(scenario)
            scenario = self.place / "scenario.toml"
        file = self.place / f"{scenario.stem}.jsonl"
        self.run_program("scenario", "run", scenario, "--steps", file, *flags)
        return file

    def actions_of(self, file):
        verdict = steps.check(file)
        self.assertEqual(verdict.rejection, "")
        return set(verdict.actions)

    def check_steps(self, *paths):
        return subprocess.run([ROOT / "scripts/check-steps", *paths], capture_output=True, text=True)

    def assert_seeds_are_accepted(self, first, last):
        with tempfile.TemporaryDirectory() as folder:
            self.run_program("sim", "--seeds", f"{first}..{last}", "--replicas", "mixed", "--steps", folder)
            done = self.check_steps(folder)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(f"{last - first + 1} accepted", done.stdout)
        self.assertEqual([action for action in ACTIONS if f" {action} " not in done.stdout], [])

    def assert_attacks_are_accepted(self, attacks, *flags):
        for attack in attacks:
            with self.subTest(attack.name):
                self.assertIn("decide", self.actions_of(self.play(attack, *flags)))


class Quick(StepsTest):
    def test_seeds(self):
        self.assert_seeds_are_accepted(1, 20)

    def test_simulated_attacks(self):
        self.assert_attacks_are_accepted(pbft_attacks())  # a correct replica obeys also among too many liars

    def test_real_processes(self):
        self.assertEqual(self.actions_of(self.play(RESTARTS, "--live")), ACTIONS)
        self.assert_attacks_are_accepted([ATTACKS / "two_buyers.toml"], "--live")

    def edited(self, is_wanted, edit):
        """Replaces the first wanted line of a correct run with the lines from `edit`. Returns its number and the rejection."""
        file = self.play(RESTARTS)
        lines = [json.loads(line) for line in file.read_text().splitlines()]
        at = next(i for i, line in enumerate(lines) if i > 0 and is_wanted(line))
        lines[at:at + 1] = edit(lines[at])
        file.write_text("".join(json.dumps(line) + "\n" for line in lines))
        return at + 1, steps.check(file).rejection

    def test_a_second_proposal_is_rejected(self):
        at, rejection = self.edited(lambda line: line.get("kind") == "pre-prepare", lambda line: [line, {**line, "digest": "other"}])
        self.assertRegex(rejection, rf":{at + 1}: replica 0, propose \(view 0, slot 1, digest other\): .* not proposed for this slot")

    def test_a_certificate_with_too_few_signers_is_rejected(self):
        def drop_a_signer(line):
            next(record for record in line["records"] if record["record"] == "prepared")["signers"].pop()
            return [line]
        _, rejection = self.edited(lambda line: any(r["record"] == "prepared" for r in line.get("records", [])), drop_a_signer)
        self.assertRegex(rejection, "commit .*the voters are a quorum")

    def test_a_vote_before_its_sync_is_rejected(self):
        _, rejection = self.edited(lambda line: line["step"] == "durable" and line["replica"] == 1, lambda line: [])
        self.assertRegex(rejection, "replica 1, send prepare .*it is on disk")

    def test_only_the_restart_tells_whether_a_write_has_survived_a_crash(self):
        start = {"replica": 1, "step": "start", "configuration": "c", "engine": "pbft", "base": 0, "members": [0, 1, 2, 3], "first": 0}
        vote = {"view": 0, "slot": 1, "digest": "d"}
        for transactions, survives in ((1, False), (2, True)):
            lines = [{"liars": [0]}, {**start, "transactions": 1},
                     {"replica": 1, "step": "write", "transaction": 2, "records": [{"record": "accepted", **vote}]},
                     {**start, "transactions": transactions}, {"replica": 1, "step": "send", "kind": "prepare", **vote}]
            (self.place / "steps.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
            self.assertEqual(steps.check(self.place / "steps.jsonl").rejection == "", survives)

    def test_a_file_without_steps_gets_one_line(self):
        for path in (self.place / "missing", ATTACKS / "twins.toml", self.play(ATTACKS / "raft_figure_8.toml"), ATTACKS):
            with self.subTest(path.name):
                done = self.check_steps(path)
                self.assertEqual((done.returncode, done.stdout), (2, ""))
                self.assertRegex(done.stderr, r"\Ascripts/check-steps: .+; .+\n\Z")


class Long(StepsTest):
    def test_seeds(self):
        for first in range(1, 2001, 250):  # a seed takes about a megabyte
            self.assert_seeds_are_accepted(first, first + 249)

    def test_attacks_on_real_processes(self):
        self.assert_attacks_are_accepted(pbft_attacks(), "--live")
