"""The steps of simulated and of real replicas obey the specification, and a wrong step does not.

ManySeeds and Long take a sample that begins at BREAKWATER_SEED. BREAKWATER_SEEDS=N asks for N seeds, or N attacks.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from rig import ROOT, SEED, full_tier, run_program

sys.path.append(str(ROOT / "tests/spec"))  # its modules are scripts, which import each other by their bare names
import steps

ATTACKS = ROOT / "lab/scenario/attacks"
ACTIONS = {
    "record_view",
    "propose",
    "restart",
    "prepare",
    "commit",
    "decide",
    "checkpoint",
    "make_stable",
    "ask_for_view",
    "enter_view",
    "send_new_view",
}
# Checkpoints, a killed backup, and a primary that restarts and so resigns.
RESTARTS = """
slots = 24
step = [{at_slot = 3, action = "restart", replica = 2}, {at_slot = 10, action = "restart", replica = 0}]
simulator = {checkpoint_interval = 4, log_window = 16}
"""
START = {
    "replica": 1,
    "step": "start",
    "transactions": 1,
    "configuration": "c",
    "engine": "pbft",
    "base": 0,
    "members": [0, 1, 2, 3],
    "first": 0,
    "log_window": 8,
    "executed": 0,
}


def statement(view, slot, digest="d"):
    return {"view": view, "slot": slot, "digest": digest}


def view_change(sender, *prepared):
    return {
        "sender": sender,
        **statement(1, 0),
        "stable": None,
        "prepared": [{**statement(0, n), "signers": [0, 2, 3]} for n in prepared],
    }


def write(record):
    return {"replica": 1, "step": "write", "transaction": 2, "records": [record]}


def sample(size):
    return range(SEED, SEED + int(os.environ.get("BREAKWATER_SEEDS", size)))


def pbft_attacks():
    return [file for file in sorted(ATTACKS.glob("*.toml")) if not file.name.startswith("raft_")]


class StepsTest(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_program(self, *words):
        done = run_program(*words, timeout=None)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def play(self, scenario, *flags):
        """`scenario` is a file or its text. Returns the file of steps."""
        if isinstance(scenario, str):
            (self.dir / "scenario.toml").write_text(scenario)
            scenario = self.dir / "scenario.toml"
        file = self.dir / f"{scenario.stem}.jsonl"
        self.run_program("scenario", "run", scenario, "--steps", file, *flags)
        return file

    def actions_of(self, file):
        verdict = steps.check(file)
        self.assertEqual(verdict.rejection, "")
        return set(verdict.actions)

    def check_steps(self, *paths):
        return subprocess.run([ROOT / "scripts/dev/check-steps", *paths], capture_output=True, text=True)

    def assert_seeds_are_accepted(self, seeds):
        said = ""
        for part in (seeds[at : at + 250] for at in range(0, len(seeds), 250)):  # a seed takes about a megabyte
            with tempfile.TemporaryDirectory() as folder:
                self.run_program("sim", "--seeds", f"{part[0]}..{part[-1]}", "--replicas", "mixed", "--steps", folder)
                done = self.check_steps(folder)
                # If every replica lies at some time, the file has only the line that names them.
                only_liars = [
                    file.read_text() for file in pathlib.Path(folder).iterdir() if file.read_text().count("\n") == 1
                ]
            for line in only_liars:
                self.assertGreaterEqual(len(json.loads(line)["byzantine"]), 4)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertIn(f" {len(part) - len(only_liars)} accepted", done.stdout)
            said += done.stdout
        self.assertEqual([action for action in ACTIONS if f" {action} " not in said], [])

    def assert_attacks_are_accepted(self, attacks, *flags):
        for attack in attacks:
            with self.subTest(attack.name):
                self.assertIn("decide", self.actions_of(self.play(attack, *flags)))


class Quick(StepsTest):
    def test_seeds(self):
        self.assert_seeds_are_accepted(range(1, 4))

    @full_tier
    def test_simulated_attacks(self):
        self.assert_attacks_are_accepted(pbft_attacks())  # a correct replica obeys also among too many liars

    @full_tier
    def test_real_processes(self):
        self.assertEqual(self.actions_of(self.play(RESTARTS, "--live")), ACTIONS)
        self.assert_attacks_are_accepted([ATTACKS / "two_buyers.toml"], "--live")

    def edited(self, is_wanted, edit):
        """Replaces the first wanted line of a correct run with the lines from `edit`.

        Returns its number and the rejection.
        """
        file = self.play(RESTARTS)
        lines = [json.loads(line) for line in file.read_text().splitlines()]
        at = next(i for i, line in enumerate(lines) if i > 0 and is_wanted(line))
        lines[at : at + 1] = edit(lines[at])
        file.write_text("".join(json.dumps(line) + "\n" for line in lines))
        return at + 1, steps.check(file).rejection

    def rejection_of(self, *lines):
        """Replica 1 starts among three Byzantine replicas, so any votes of those exist."""
        (self.dir / "steps.jsonl").write_text(
            "".join(json.dumps(line) + "\n" for line in [{"byzantine": [0, 2, 3]}, START, *lines])
        )
        return steps.check(self.dir / "steps.jsonl").rejection

    def test_a_second_proposal_is_rejected(self):
        at, rejection = self.edited(
            lambda line: line.get("kind") == "pre-prepare", lambda line: [line, {**line, "digest": "other"}]
        )
        self.assertRegex(
            rejection, rf":{at + 1}: replica 0, propose \(view 0, slot 1, digest other\): .* not proposed for this slot"
        )

    def test_a_certificate_with_too_few_signers_is_rejected(self):
        def drop_a_signer(line):
            next(record for record in line["records"] if record["record"] == "prepared")["signers"].pop()
            return [line]

        _, rejection = self.edited(
            lambda line: any(r["record"] == "prepared" for r in line.get("records", [])), drop_a_signer
        )
        self.assertRegex(rejection, "commit .*the voters are a quorum")

    def test_a_vote_before_its_sync_is_rejected(self):
        _, rejection = self.edited(lambda line: line["step"] == "durable" and line["replica"] == 1, lambda line: [])
        self.assertRegex(rejection, "replica 1, send prepare .*it is on disk")

    def test_a_slot_that_is_skipped_repeated_or_out_of_order_is_rejected(self):
        for copies, slot, last in ((0, 3, 1), (2, 2, 2)):
            _, rejection = self.edited(
                lambda line: line["step"] == "execute" and line["slot"] == 2, lambda line: [line] * copies
            )
            self.assertRegex(rejection, rf"execute \(view 0, slot {slot}, .*it follows slot {last},")
        first, second, third = ({"replica": 1, "step": "execute", **statement(0, n)} for n in (1, 2, 3))
        self.assertIn("it follows slot 0,", self.rejection_of(second, first))
        self.assertEqual(self.rejection_of(first, second, START | {"executed": 1}, second, third), "")
        self.assertIn("its store has reached", self.rejection_of(first, START | {"executed": 2}, third))

    def test_only_a_state_that_exists_can_replace_slots(self):
        _, rejection = self.edited(
            lambda line: line["step"] == "execute", lambda line: [line | {"step": "install", "slot": 20}]
        )
        self.assertIn("a correct replica has reached that slot", rejection)

    def test_each_lemma_says_what_it_means(self):
        self.assertEqual([lemma.__name__ for lemma in steps.proof.theorems.INVARIANTS if not lemma.__doc__], [])

    def test_only_the_restart_tells_whether_a_write_has_survived_a_crash(self):
        vote = statement(0, 1)
        for transactions, survives in ((1, False), (2, True)):
            rejection = self.rejection_of(
                write({"record": "accepted", **vote}),
                {**START, "transactions": transactions},
                {"replica": 1, "step": "send", "kind": "prepare", **vote},
            )
            self.assertEqual(rejection == "", survives)

    def test_a_new_view_that_would_convict_its_sender_is_rejected(self):
        def rejection(first, *slots, view=1):
            asked = [first, view_change(2), view_change(3)]
            proposals = [statement(view, slot, "d" if first["prepared"] else steps.NULL_DIGEST) for slot in slots]
            new_view = {"sender": 1, **statement(1, 0), "view_changes": asked, "pre_prepares": proposals}
            record = {"record": "view", "view": 1, "is_changing": False, "view_change": None, "new_view": new_view}
            return self.rejection_of(write(record), {"replica": 1, "step": "durable"}).rpartition("true that ")[2]

        self.assertEqual(rejection(view_change(0)), "")
        self.assertEqual(rejection(view_change(0, 1), 1), "")
        self.assertEqual(rejection(view_change(0, 1), 1, view=2), "V and O name its view")
        self.assertEqual(rejection(view_change(0) | {"view": 7}), "V and O name its view")
        self.assertEqual(rejection(view_change(0, 1, 1), 1), "P is in rising order")
        self.assertEqual(rejection(view_change(0), 1), "max-s is min-s or has a certificate in V")
        self.assertEqual(rejection(view_change(0) | {"slot": 4}), "the low watermarks in V are stable")
        for slot in (0, START["log_window"] + 1):
            self.assertEqual(rejection(view_change(0, slot)), "the view-changes in V are well formed")

    def test_too_many_byzantine_replicas_are_named(self):
        self.assertIn(
            "more than f", self.check_steps(self.play(ROOT / "docs/design/spec/two_liars_among_four.toml")).stdout
        )
        self.assertNotIn("more than f", self.check_steps(self.play(ATTACKS / "two_buyers.toml")).stdout)

    def test_a_run_of_raft_does_not_count_as_accepted(self):
        done = self.check_steps(self.play(ATTACKS / "raft_figure_8.toml"), self.play(RESTARTS))
        self.assertIn("1 accepted, 0 rejected, 1 without a step of PBFT", done.stdout)

    def test_a_mistake_in_the_specification_gets_one_line(self):
        for folder in ("docs/design/spec", "tests/spec"):
            shutil.copytree(ROOT / folder, self.dir / folder)
        text = (ROOT / "docs/design/spec/pbft.py").read_text()
        for right, wrong in [
            ("proposed.add(r, v, n)", "proposed.add(r, FIRST_VIEW, n)"),
            ("proposed.add(r, v, n)", "proposed.add(r, v)"),
            ("not has_left(r, v)", "not has_lft(r, v)"),
            ("is_quorum(signers)", "is_quorum(signers, r)"),
            ("is_quorum(signers)", "is_quorum(sgners)"),
            ('    require("it has not left', '    commits.add(r, v, n, d)\n    require("it has not left'),
        ]:
            (self.dir / "docs/design/spec/pbft.py").write_text(text.replace(right, wrong))
            for program, *words in [("prove.py", "--only", "no check"), ("steps.py", self.dir)]:
                done = subprocess.run(
                    [sys.executable, "-B", self.dir / "tests/spec" / program, *words], capture_output=True, text=True
                )
                self.assertEqual(done.returncode, 2)
                self.assertRegex(done.stderr, r"\Ascripts/dev/[a-z-]+: docs/design/spec/pbft.py:\d+: .+\n\Z")

    def test_a_file_without_steps_gets_one_line(self):
        for path in (self.dir / "missing", ATTACKS / "twins.toml", self.play(ATTACKS / "raft_figure_8.toml"), ATTACKS):
            with self.subTest(path.name):
                done = self.check_steps(path)
                self.assertEqual((done.returncode, done.stdout), (2, ""))
                self.assertRegex(done.stderr, r"\Ascripts/dev/check-steps: .+; .+\n\Z")


@full_tier
class ManySeeds(StepsTest):
    def test_seeds(self):
        self.assert_seeds_are_accepted(sample(40))


@full_tier
class Long(StepsTest):
    def test_attacks_on_real_processes(self):
        attacks = pbft_attacks()
        self.assert_attacks_are_accepted([attacks[n % len(attacks)] for n in sample(3)[: len(attacks)]], "--live")
