"""The operator histories cover the whole program, and notice a false claim."""

import json
import pathlib
import re
import sys
import unittest

from history.operators.ledger import Call, FalseClaim, Ledger
from history.operators.main import has_hypothesis
from history.operators.play import STEPS, Failure, Player
from history.operators.steps import SETTINGS
from rig import PROGRAM, ROOT, Cluster, ClusterTest, run_program

# These neither change nor judge an operator's group.
NOT_ADMINISTRATIVE = {
    "replay",
    "load",
    "sim",
    "scenario",
    "lab",
    "contrast",
    "bench",
    "help",
    "completion",
    "manual",
    "fault list",
}


def commands_of(*parent):
    """Yields each administrative command of the program's help."""
    names = re.findall(r"(?m)^  ([a-z][a-z-]*)  ", run_program(*parent, "--help").stdout)
    if not names or parent == ("book",):
        yield " ".join(parent)
        return
    for name in names:
        if " ".join([*parent, name]) not in NOT_ADMINISTRATIVE:
            yield from commands_of(*parent, name)


FOLDER = pathlib.Path(__file__).parent


def command_lines():
    """Yields the beginning of each command line that a step or a check runs."""
    for file in set(FOLDER.glob("*.py")) - {pathlib.Path(__file__)}:
        yield from re.findall(
            r'(?:\.(?:run|attempt|query|propose)\(|change\(world, |command = )f?"([^"]*)', file.read_text()
        )


class Coverage(unittest.TestCase):
    def test_each_administrative_command_has_a_step(self):
        commands, lines = [*commands_of(), "repair"], list(command_lines())  # that one is only the name of a step
        self.assertIn("group restore plan", commands)
        missing = [one for one in commands if not any(f"{line} ".startswith(f"{one} ") for line in lines)]
        self.assertEqual(missing, ["repair"])

    def test_each_kind_of_change_has_a_step(self):
        # A history restores on one machine. The test of the runbook makes a plan with requests.
        # Only a clock that was far ahead calls for --risk-double-execution: tests/admin/health/wrong_clock_test.py.
        named_by_refusal = "--risk-lost-slots", "--abandon-successor"  # a history gives what a refusal asks for
        for command, file, exempt in (
            ("change", "steps.py", {"--as"}),
            ("restore plan", "restores.py", {"--request", "--risk-double-execution", *named_by_refusal}),
        ):
            options = set(re.findall(r"(?m)^  (--[a-z-]+)", run_program("group", *command.split(), "--help").stdout))
            self.assertIn("--move", options)
            self.assertEqual(options - exempt - set(re.findall("--[a-z-]+", (FOLDER / file).read_text())), set())

    def test_each_setting_has_a_low_and_a_high_value(self):
        names = set()
        for engine in ("pbft", "raft"):
            with Cluster(engine) as cluster:
                cluster.init()
                refusal = cluster.run("group", "change", "--set", "nothing=1", expect=2).stderr
                names.update(refusal.partition("has these names: ")[2].split())
        self.assertEqual({name for name, (low, high) in SETTINGS.items() if low < high}, names)

    @unittest.skipUnless(has_hypothesis(), "Hypothesis is not installed (Debian: scripts/setup --full-tools)")
    def test_a_seed_gives_one_history(self):
        from history.operators.draw import draw_history

        first, again, second = map(draw_history, (1, 1, 2))
        self.assertEqual(first, again)
        self.assertNotEqual(first, second)
        self.assertEqual([given.keys() for _, given in first], [STEPS[name].choices.keys() for name, _ in first])


class Truth(unittest.TestCase):
    def setUp(self):
        self.ledger = Ledger()
        self.ledger.calls = [Call(name, name, "PUT", "", {}, [0], 0) for name in ("paid", "unanswered")]
        self.ledger.calls[0].record(201, {"slot": 5, "suite": "C-1", "state": "reserved"})

    def test_only_an_unanswered_call_may_go_either_way(self):
        paid, other = {"paid": ("C-1", "reserved")}, ("C-2", "reserved")
        for shown in (paid, paid | {"unanswered": other}):
            self.ledger.expect_bookings("", shown)
        for shown in ({}, {"paid": other}, paid | {"invented": other}):
            self.assertRaises(FalseClaim, self.ledger.expect_bookings, "", shown)

    def test_a_call_that_has_booked_is_never_refused(self):
        self.ledger.calls[0].record(410, {})
        self.assertRaises(FalseClaim, self.ledger.calls[0].record, 412, {})

    def test_a_lost_history_keeps_its_tokens(self):
        self.ledger.record_counter("token", 3)
        self.ledger.forget_after(4)
        self.ledger.expect_bookings("", {})
        self.assertRaises(FalseClaim, self.ledger.record_counter, "token", 3)

    def test_shrinking_keeps_only_the_steps_that_matter(self):
        class FailsAfterTwoSteps(Player):
            def play(self, history, *_):
                return [Failure("claim", "", "state", history, [])] * ({3, 8} <= set(history))

        player = FailsAfterTwoSteps("", None, False, lambda line: None)
        (failure,) = player.play(list(range(12)))
        self.assertEqual(player.shrink(failure, end=float("inf")).history, [0, 3, 8, 11])


CREATE = ["create_group", {"engine": "pbft", "extra": 0, "edits": {}, "volume": "ext4", "is_old": False}]
RESTORE = [
    "restore",
    {"members": [], "others": [], "kills": True, "damage": None, "version": 0, "drops": 0, "option": ""},
]


class Replay(ClusterTest):
    def test_it_finds_the_one_false_claim_of_a_program(self):
        boaster, file = self.cluster.tmp / "boaster", self.cluster.tmp / "history.json"
        boaster.write_text(f"""#!/bin/bash
            [ "$3" = plan ] || exec {PROGRAM} "$@"
            set -o pipefail
            {PROGRAM} "$@" | sed 's/"nothing_lost":false/"nothing_lost":true/'""")
        boaster.chmod(0o700)
        file.write_text(json.dumps([CREATE, RESTORE]))

        words = [
            sys.executable,
            "-B",
            ROOT / "scripts/dev/torture",
            "--operator",
            "--replay",
            file,
            "--program",
            boaster,
        ]
        said = self.cluster.finish(self.cluster.spawn(*words), expect=1).stdout
        for saved in re.findall(r"--replay (\S+)", said):
            pathlib.Path(saved).unlink()
        self.assertEqual(re.findall("FALSE: (.*)", said), ["a plan that promises all calls keeps them"], said)
        self.assertIn("breakwater store export --id 0 backup-0\n", said)
