"""Plays the shipped attacks and the files of this folder with `breakwater scenario run`, and tries bad files."""

import json
import os
import pathlib
import re
import tempfile
import unittest

from rig import IS_FULL_TIER, ROOT, full_tier, run_program

HERE = pathlib.Path(__file__).resolve().parent
ATTACKS = sorted((ROOT / "lab/scenario/attacks").glob("*.toml"))
COUNTEREXAMPLES = sorted((ROOT / "docs/design/spec").glob("*.toml"))
SEEDS = int(os.environ.get("BREAKWATER_SEEDS", 3 if IS_FULL_TIER else 1))
QUICK_LIVE = ("two_buyers", "two_colluders", "raft_equivocation")

LIAR = "byzantine = [0]\n"
RULE, STEP = "[[rule]]\n", "[[step]]\n"
# The file, the line of its mistake, and a part of the error.
BAD_FILES = [
    ("slots = 3\nengine = pbft", 2, "this is not TOML"),
    (RULE + "slot = 3..7", 2, "ranges in quotes"),
    ("title = '" + "x" * 17000 + "'", 1, "split it"),
    ("slots = 3\nreplica = 4", 2, "did you mean 'replicas'?"),
    ("[[rules]]\naction = 'drop'", 1, "did you mean 'rule'?"),
    ("[rule]\naction = 'drop'", 1, "write [[rule]]"),
    ("[[expect]]\nsafe = true", 1, "write [expect]"),
    ("engine = 'paxos'", 1, "use one of pbft, raft"),
    ("replicas = 2", 1, "from 3 to 31"),
    ("replicas = '4'", 1, "without quotes"),
    ("slots = 1000000000", 1, "from 0 to 10000"),
    ("byzantine = [4]", 1, "there is no replica 4; use an id from 0 to 3"),
    ("byzantine = [1, 1]", 1, "twice"),
    ("[expect]\nsafe = 'yes'", 2, "true or false"),
    ("[expect]\nconvict = [0]", 2, "did you mean 'convicted'?"),
    ("\n" + RULE + "to = 1", 2, "needs 'action'"),
    (RULE + "actoin = 'drop'", 2, "did you mean 'action'?"),
    ("engine = 'raft'\n[expect]\nterm = 2", 3, "write 'view' for Raft's term"),
    (RULE + "action = 'dorp'", 2, "did you mean 'drop'?"),
    (RULE + "action = 'drop'\nms = 5", 3, "a rule with action \"drop\" has no key 'ms'"),
    (RULE + "action = 'drop'\n\"a\\nb\" = 5", 3, "no key 'a?b'"),
    (RULE + "action = 'delay'", 1, "needs 'ms'"),
    (RULE + "action = 'drop'\nto = []", 3, "empty list"),
    (RULE + "action = 'drop'\nto = [1,\n-1]", 4, "there is no replica -1"),
    (RULE + "action = 'drop'\nmessage = 'comit'", 3, "did you mean 'commit'?"),
    ("engine = 'raft'\n" + RULE + "action = 'drop'\nmessage = 'commit'", 4, "not a message of Raft"),
    (RULE + "action = 'drop'\nslot = '7..3'", 3, 'write "3..7"'),
    (RULE + "action = 'drop'\nslot = '3-7'", 3, "not a range"),
    (RULE + "action = 'drop'\nslot = [3, 7]", 3, "neither a number nor a range"),
    (RULE + "action = 'drop'\nslot = 1\nmessage = 'relayed-request'", 4, "has no slot"),
    (RULE + "action = 'drop'\nfrom = 'client'", 3, "did you mean 'clients'?"),
    (RULE + "action = 'drop'\nfrom = 'desk-99'", 3, "there is no client"),
    (RULE + "action = 'drop'\nto = 'operater'", 3, "did you mean 'operator'?"),
    (RULE + "action = 'drop'\nto = 'desk-1'\nmessage = 'commit'", 1, "clients get only replies"),
    (RULE + "action = 'drop'\ntime_ms = '0..3600001'", 3, "up to 3600000"),
    (STEP + "action = 'cut-link'\nfrom = 0\nto = [1, 1]", 4, "twice"),
    (RULE + "action = 'drop'\npercent = 101", 3, "from 1 to 100"),
    (RULE + "action = 'drop'\ncount = 0", 3, "from 1 up"),
    (RULE + "action = 'drop'\nfrom = 'clients'\nmessage = 'commit'", 1, "clients send only requests"),
    (RULE + "action = 'drop'\nmessage = 'request'\nslot = 2", 1, "has no slot"),
    (LIAR + RULE + "action = 'equivocate'\nmessage = 'reply'", 2, "takes no other lie"),
    (RULE + "action = 'equivocate'", 2, "add byzantine = [0]"),
    (LIAR + RULE + "action = 'equivocate'\nfrom = [0, 1]", 4, "replica 1 is correct"),
    (LIAR + RULE + "action = 'equivocate'\nmessage = 'status'", 4, "cannot equivocate"),
    (LIAR + RULE + "action = 'mutate'\nby = 1", 2, "needs 'field'"),
    (LIAR + RULE + "action = 'mutate'\nfield = 'view'", 2, "needs 'by' or 'value'"),
    (LIAR + RULE + "action = 'mutate'\nfield = 'view'\nby = 1\nvalue = 1", 6, "remove one"),
    (LIAR + RULE + "action = 'mutate'\nfield = 'view'\nby = 0", 5, "changes nothing"),
    (LIAR + RULE + "action = 'mutate'\nfield = 'colour'\nby = 1\nmessage = 'commit'", 4, "not a field of 'commit'"),
    (STEP + "action = 'crash'", 1, "needs 'replica'"),
    (STEP + "action = 'heal'\nreplica = 1", 3, "has no key 'replica'"),
    (STEP + "action = 'heal'\nat_slot = 1\nat_ms = 1", 4, "two triggers"),
    ("step = [{at_slot = 9, action = 'heal'}, {action = 'heal'},\n{at_slot = 4, action = 'heal'}]", 2, "move it up"),
    (STEP + "action = 'restart'\nreplica = 1\namnesia = true", 4, "replica 1 is correct"),
    (STEP + "action = 'twin'\nreplica = 1", 3, "replica 1 is correct"),
    (STEP + "action = 'strategy'\nreplica = 1\nname = 'silent'", 3, "replica 1 is correct"),
    (LIAR + STEP + "action = 'strategy'\nreplica = 0\nname = 'nice'", 5, "unknown strategy 'nice'"),
    (LIAR + 2 * (STEP + "action = 'twin'\nreplica = 0\n"), 7, "has a twin already"),
    (STEP + "action = 'partition'\ngroups = [0, 1]", 3, "list of lists"),
    (STEP + "action = 'partition'\ngroups = [[0, 1], [1, 2]]", 3, "no twin"),
    (STEP + "action = 'split'\ngroups = [[0, 1], [2]]", 3, "each replica in one group"),
    (STEP + "action = 'stall'", 1, "needs 'replica'"),
    (STEP + "action = 'stall'\nwhich = 'all'\nreplica = 1", 4, "has no key 'replica'"),
    (STEP + "action = 'change-group'", 1, "may_change = true"),
    (STEP + "action = 'book'\nclient = 'desk-99'", 3, "there is no client"),
    (STEP + "action = 'book'\ncommand = 'reserv'", 3, "did you mean 'reserve'?"),
    (STEP + "action = 'book'\ncommand = 'reserve --siute S1'", 3, "did you mean '--suite'?"),
    (STEP + "action = 'book'\ncommand = 'reserve --suite'", 3, "--suite needs a value"),
    (STEP + "action = 'book'\ncommand = 'hold'", 3, "needs --ttl"),
    (STEP + "action = 'book'\ncommand = 'hold --ttl soon'", 3, "--ttl: 'soon' is not a whole number"),
    (STEP + "action = 'book'\ncommand = 'reserve --suite S1 --class S'", 3, "name either a suite"),
    (STEP + "action = 'book'\ncommand = \"reserve --booking 'a b'\"", 3, "is not a booking id"),
    ("[simulator]\ncheckpoint_interval = 0", 2, "from 1 to"),
    ("[simulator]\nlog_window = 12", 1, "multiple"),
    ("[simulator]\nmin_delay_ms = 50", 1, "raise max_delay_ms"),
    ("[simulator]\nspare_hosts = 1", 1, "may_change = true"),
]
BAD_WHEN_LIVE = [
    (STEP + "action = 'flip-bit'\nreplica = 1", 2, "only the simulator"),
    ("[simulator]\ndrop_percent = 5", 2, "only the simulator"),
]

BOOKS = """slots = 2
step = [{action = "heal"}, {at_slot = 2, action = "book", command = "reserve --suite S1"},
        {action = "book", command = "reserve --suite S99"},
        {after_ms = 500, action = "crash", replica = [2, 3]}, {action = "book", command = "reserve --suite S2"}]
"""


def play(text, *flags):
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "x.toml").write_text(text, encoding="utf-8")
        return run_program("scenario", "run", "x.toml", *flags, cwd=folder)


def drawn_events(text):
    """Returns the events that the report of this scenario draws."""
    with tempfile.TemporaryDirectory() as folder:
        report = pathlib.Path(folder, "x.html")
        play(text, "--report", report)
        return [json.loads(line) for line in re.findall(r'\{"n":\d+,"t":.*', report.read_text(encoding="utf-8"))]


def judge(text, *keys):
    verdict = json.loads(play(text, "--json").stdout)
    return [verdict[key] for key in keys]


class ScenarioTest(unittest.TestCase):
    def assert_as_expected(self, done):
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertTrue(json.loads(done.stdout)["as_expected"])

    def play_live(self, files, more=""):
        for file in files:
            with self.subTest(file.name):
                self.assert_as_expected(play(file.read_text(encoding="utf-8") + more, "--live", "--json"))


class Simulated(ScenarioTest):
    def test_every_file_is_as_expected_with_each_seed(self):
        for file in ATTACKS + sorted(HERE.glob("*.toml")):
            for seed in range(1, SEEDS + 1):
                with self.subTest(file.name, seed=seed):
                    self.assert_as_expected(play(file.read_text(encoding="utf-8"), "--json", f"--seed={seed}"))

    def test_every_attack_has_a_source_and_an_expectation(self):
        self.assertGreaterEqual(len(ATTACKS), 12)
        for file in ATTACKS:
            with self.subTest(file.name):
                text = file.read_text(encoding="utf-8")
                for part in ("\ntitle = ", "\nsource = ", "\n[expect]\nsafe = "):
                    self.assertIn(part, text)
                can_fail = any(part in text for part in ("\n# Mutant: ", "\nstalled = ", "\ntold_twice = false"))
                self.assertEqual(can_fail, "\nsafe = true" in text)

    def test_a_false_expectation_is_noticed(self):
        for expectation in (
            "safe = false",
            "live = false",
            "convicted = [0]",
            "stalled = true",
            "told_twice = true",
            "p50_ms = '400..'",
            "max_ms = '..1'",
            "view = 1",
        ):
            with self.subTest(expectation):
                self.assertEqual(play("slots = 3\n[expect]\n" + expectation).returncode, 1)

    def test_too_many_liars_are_judged_by_what_happened(self):
        for group, liars in (("engine = 'raft'\nbyzantine = [0]\n", "0"), ("byzantine = [0, 1]\n", "[0, 1]")):
            with self.subTest(group):
                self.assertEqual(judge(group, "safe", "violation"), [True, None])
                lies = group + f"step = [{{action = 'strategy', replica = {liars}, name = 'lie-to-clients'}}]"
                safe, violation = judge(lies, "safe", "violation")
                self.assertEqual((safe, violation["property"]), (False, "answer_without_log"))

    def test_a_fork_counts_although_its_stores_are_gone(self):
        attack = ATTACKS[0].with_name("two_colluders.toml").read_text(encoding="utf-8")
        wipes = "".join(f"{STEP}at_ms = 1000\naction = 'wipe-disk'\nreplica = {replica}\n" for replica in range(4))
        safe, audit, violation = judge(attack + wipes, "safe", "audit", "violation")
        self.assertEqual((safe, audit, violation["property"]), (False, "indeterminate", "agreement"))

    def test_a_verdict_says_what_the_audit_could_not_check(self):
        out = play("slots = 4\nstep = [{at_slot = 2, action = 'wipe-disk', replica = 3}]").stdout
        self.assertIn("\nsafe as far as the audit could check: replica 3 has no store", out)

    def test_both_twins_of_the_first_raft_leader_campaign(self):
        for first in ("", "{action = 'heal'}, "):
            twins = (
                f"step = [{first}{{action = 'twin', replica = 0}}, {{action = 'partition', groups = [[0, 1], [0, 2]]}}]"
            )
            self.assertEqual(judge("engine = 'raft'\nslots = 8\n" + LIAR + twins, "audit", "view"), ["violated", 1])

    def test_a_batch_without_requests_can_be_stored(self):
        empties = LIAR + "slots = 4\nrule = [{action = 'mutate', field = 'requests', value = 0, slot = 2}]\n"
        for engine in ("pbft", "raft"):
            text = f"engine = '{engine}'\n{empties}[simulator]\nalways_checks_properties = true"
            self.assertNotIn("does not decode", play(text).stdout)
            self.assertEqual(judge(text, "as_expected"), [True])

    def test_a_book_step_shows_its_answer(self):
        self.assertEqual(
            [step.get("answer") for step in judge(BOOKS, "steps")[0]],
            [None, "accepted", "refused: unknown_suite", None, None, "no answer"],
        )
        self.assertRegex(
            play(BOOKS).stdout, r"step 1: at the start, the network heals\n(.*\n).*S99.*\(refused: unknown_suite\)\n"
        )

    def test_a_run_that_ends_at_a_violation_does_not_judge_liveness(self):
        out = play(
            "simulator = {weakened_quorum = 2}\nstep = [{action = 'partition', groups = [[0, 1], [2, 3]]}]"
        ).stdout
        self.assertIn("\nliveness was not judged", out)
        self.assertNotIn("NOT LIVE", out)

    def test_a_raft_scenario_speaks_of_terms(self):
        out = play(
            "engine = 'raft'\nslots = 3\nrule = [{view = 1, action = 'duplicate'}]\n"
            "step = [{at_view = 1, action = 'heal'}]"
        ).stdout
        self.assertEqual((out.count("in term 1"), out.count("view")), (3, 0), out)

    def test_a_report_shows_the_first_request_of_a_client_although_the_group_has_stopped(self):
        steps = "{at_ms = 100, action = 'crash', replica = [2, 3]}, {after_ms = 100, action = 'book'}"
        events = drawn_events(f"slots = 0\nstep = [{steps}]")
        self.assertIn("request", {event["type"] for event in events})
        lost = {(event["kind"], event["peer"], event["why"]) for event in events if event["type"] == "lost"}
        self.assertIn(("pre-prepare", 2, "the receiver is down"), lost)

    def test_a_report_shows_what_a_stalled_connection_loses(self):
        events = drawn_events("slots = 3\nstep = [{at_slot = 1, action = 'stall', replica = 3}]")
        lost = {(event["peer"], event["why"]) for event in events if event["type"] == "lost"}
        self.assertIn((3, "the connection has stalled"), lost)

    def test_a_late_attempt_gets_its_answer_and_a_report_also_under_short_timeouts(self):
        # This seed holds the attempt for long, so that its client has backed off when the network releases it.
        text = """slots = 0
            simulator = {view_change_timeout_ticks = 30, view_change_timeout_cap_ticks = 60}
            step = [{action = "late-attempt", replica = 0, seed = 310}]"""
        self.assertEqual(judge(text, "live"), [True])
        self.assertTrue(drawn_events(text))

    def test_a_report_is_not_written_to_a_picture_file(self):
        for name in ["a.svg", "a.png"]:
            done = play("slots = 3", "--report", name)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertRegex(done.stderr, r"\A.*Save as SVG.*\n\Z")

    def test_a_mistake_gets_one_line_with_file_line_and_fix(self):
        for flags, table in (([], BAD_FILES), (["--live"], BAD_WHEN_LIVE)):
            for text, line, part in table:
                with self.subTest(text[:200]):
                    done = play(text, *flags)
                    self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
                    self.assertRegex(done.stderr, rf"\A.*x\.toml:{line}: .+; .+\n\Z")
                    self.assertIn(part, done.stderr)


class Live(ScenarioTest):
    @full_tier
    def test_some_attacks_on_real_processes(self):
        # A Raft leader must stay in office if the machine stalls it for a second. PBFT waits 2 s anyway.
        self.play_live(
            (ATTACKS[0].with_name(name + ".toml") for name in QUICK_LIVE), "[simulator]\nelection_timeout_ticks = 500\n"
        )

    @full_tier
    def test_the_other_attacks_on_real_processes(self):
        self.play_live(file for file in ATTACKS + COUNTEREXAMPLES if file.stem not in QUICK_LIVE)
