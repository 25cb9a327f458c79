"""A mutant that removes a rule of the protocol works until it is attacked, and never convicts a correct replica."""

import json
import pathlib
import re
import tempfile
import tomllib
import unittest

from rig import IS_FULL_TIER, ROOT, run_program

PAIRS = [
    (file.stem, mutant)
    for file in sorted(ROOT.glob("lab/scenario/attacks/*.toml"))
    for mutant in re.findall(r"(?m)^# Mutant: (\S+)", file.read_text(encoding="utf-8"))
]
WITHOUT_FORK = {"f-replies", "re-execute"}  # these harm the answers, and the logs still agree
ONLY_SIMULATED = {"re-execute"}  # the stores still agree, so only the simulator sees the second execution
QUICK_LIVE = ("commit-at-2f", "no-commit")

# Each fault strikes while no command is in flight. The slots pass several checkpoints and two view changes.
ORDINARY_FAULTS = """slots = 0
step = [{action = "book", client = "operator", command = "open --voyage V1 --class S --suites 40"}, %s]
"""
BOOKINGS = ",\n".join(['{after_ms = 50, action = "book"}'] * 6)
FAULTS = [
    '{after_ms = 500, action = "crash", replica = 0}',
    '{after_ms = 5000, action = "restart", replica = 0}, {after_ms = 3000, action = "heal"}',
    '{after_ms = 500, action = "restart", replica = 1}',
    '{after_ms = 5000, action = "restart", replica = 2}',
]
NO_ATTACK = ORDINARY_FAULTS % ",\n".join(part for fault in FAULTS for part in (BOOKINGS, fault, BOOKINGS))

THREE_REPLICAS = """replicas = 3
byzantine = [0]
slots = 3
rule = [{to = 2, message = ["pre-prepare", "commit"], slot = 2, action = "equivocate"},
        {from = [1, 2], to = [1, 2], slot = 2, action = "drop"}]
"""
# The liar's reply comes first.
FALSE_REPLIES = """replicas = 3
byzantine = [0]
slots = 4
rule = [{message = "reply", from = [1, 2], action = "delay", ms = 20}]
step = [{action = "strategy", replica = 0, name = "lie-to-clients"}]
"""


def scenario(*words, cwd=None):
    done = run_program("scenario", *words, "--json", cwd=cwd)
    assert done.returncode in (0, 1) and done.stdout, done.stderr
    return json.loads(done.stdout)


def protocol_rules():
    return [row["name"] for row in scenario("mutants")["mutants"] if row["is_protocol_rule"]]


class LabTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def play(self, text, *flags):
        (self.folder / "a.toml").write_text(text, encoding="utf-8")
        return scenario("run", "a.toml", *flags, cwd=self.folder)

    def assert_works(self, verdict):
        found = {key: verdict[key] for key in ("safe", "live", "stalled", "convicted", "unchecked", "differences")}
        self.assertEqual(
            found, {"safe": True, "live": True, "stalled": False, "convicted": [], "unchecked": [], "differences": []}
        )


class Attacked(LabTest):
    def check_pairs(self, pairs, *flags):
        for attack, mutant in pairs:
            with self.subTest(attack, mutant=mutant):
                text = (ROOT / f"lab/scenario/attacks/{attack}.toml").read_text(encoding="utf-8")
                verdict = self.play(text, "--mutant", mutant, *flags)
                if mutant in WITHOUT_FORK:
                    self.assertEqual((verdict["safe"], verdict["conflicts"]), (False, []), verdict)
                    continue
                if f"# Mutant: {mutant} makes it stall" in text:
                    self.assertEqual((verdict["safe"], verdict["stalled"]), (True, True), verdict)
                else:
                    self.assertTrue(verdict["conflicts"], verdict)
                    self.assertEqual(verdict["unchecked"], [])
                self.assertIsNone(verdict["violation"])
                self.assertLessEqual(set(verdict["convicted"]), set(tomllib.loads(text).get("byzantine", [])))

    def test_attacks_name_only_rules_of_the_protocol(self):
        self.assertIn(("twins", "duplicate-signers"), PAIRS)
        self.assertLessEqual({mutant for _, mutant in PAIRS}, set(protocol_rules()) | WITHOUT_FORK)

    def test_each_pair_shows_its_harm_in_the_simulator(self):
        self.check_pairs(PAIRS)

    def test_pairs_show_their_harm_on_real_processes(self):
        mutants = {mutant for _, mutant in PAIRS} - ONLY_SIMULATED if IS_FULL_TIER else QUICK_LIVE
        self.check_pairs([pair for pair in PAIRS if pair[1] in mutants], "--live")

    def test_a_client_that_believes_f_replies_gets_a_false_answer(self):
        self.assertEqual(
            self.play(FALSE_REPLIES, "--mutant", "f-replies")["violation"]["property"], "answer_without_log"
        )


class NotAttacked(LabTest):
    def test_each_protocol_survives_crashes_and_restarts(self):
        for mutant in protocol_rules():
            with self.subTest(mutant):
                engine = "raft" if mutant.startswith("raft-") else "pbft"
                self.assert_works(self.play(f"engine = '{engine}'\n{NO_ATTACK}", "--mutant", mutant))

    def test_a_removed_phase_sends_no_message(self):
        for phase in ("prepare", "commit"):
            with self.subTest(phase):
                counts = f"rule = [{{message = '{phase}', action = 'duplicate'}}]\n"
                self.assertEqual(self.play(counts + NO_ATTACK, "--mutant", f"no-{phase}")["rules"][0]["fired"], 0)

    def test_no_audit_is_advised_for_the_stores_of_a_mutant(self):
        (self.folder / "a.toml").write_text("slots = 2", encoding="utf-8")
        words = ("scenario", "run", "a.toml", "--live", "--keep", "kept", "--mutant", "no-commit")
        out = run_program(*words, cwd=self.folder).stdout
        self.assertIn("the stopped cluster stays", out)
        self.assertNotIn("breakwater audit", out)


class ThreeReplicas(LabTest):
    def test_they_survive_crashes(self):
        self.assert_works(self.play("replicas = 3\n" + NO_ATTACK))

    def test_one_liar_forks_three_but_not_four(self):
        for flags in ([], ["--live", "--keep", "kept"]):
            with self.subTest(flags):
                verdict = self.play(THREE_REPLICAS, *flags)
                self.assertTrue(verdict["double_sold"], verdict)
                self.assertEqual(verdict["convicted"], [0])
        audit = run_program("audit", "--dir", "kept", cwd=self.folder).stdout
        self.assertIn("it takes 1 replica that lies to decide a slot twice", audit)
        change = run_program("group", "change", "--add", "127.0.0.1", "--dir", "kept", cwd=self.folder)
        self.assertIn("too small to be changed", change.stderr)
        roster = self.folder / "kept/cluster.toml"
        roster.write_text(roster.read_text(encoding="utf-8").replace("injection = true", "injection = false"))
        self.assertIn("at least 4", run_program("replica", "--dir", roster.parent, "--id", 1).stderr)
        self.assertIn("at least 4", run_program("audit", "--dir", roster.parent).stderr)
        self.assertTrue(self.play(THREE_REPLICAS.replace("replicas = 3", "replicas = 4"))["safe"])

    def test_a_client_needs_two_equal_replies(self):
        self.assertTrue(self.play(FALSE_REPLIES)["safe"])

    def test_init_refuses_them(self):
        done = run_program("init", "--replicas", 3, "--fault-injection", "--dir", self.folder / "cluster")
        self.assertEqual(done.returncode, 2)
