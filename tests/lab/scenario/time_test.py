"""Stalls, latency and views in scenarios, and the rules and steps that cause them."""

import json
import pathlib
import tempfile
import tomllib
import unittest

from rig import run_program

ENGINES = {"pbft": "pre-prepare", "raft": "append-entries"}  # with the message that proposes


class Played(unittest.TestCase):
    flags = ()

    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "x.toml")

    def play(self, text, engine="pbft", slots=4):
        self.file.write_text(f"engine = '{engine}'\nslots = {slots}\n{text}")
        done = run_program("scenario", "run", self.file, "--json", *self.flags)
        self.assertIn(done.returncode, (0, 1), done.stderr)
        verdict = json.loads(done.stdout)
        return verdict | {"fired": [rule["fired"] for rule in verdict["rules"]]}

    # These give times only lower bounds, which hold on any machine.

    def check_clients_and_counts(self):
        for engine in ENGINES:
            run = self.play(
                """rule = [{from = 'clients', action = 'delay', ms = 60},
                {message = 'reply', action = 'delay', ms = 90},
                {count = 7, action = 'duplicate'},
                {to = 'primary', message = 'request', count = 1, action = 'drop'}]""",
                engine,
            )
            self.assertEqual((run["safe"], run["live"], run["fired"][2:]), (True, True, [7, 1]), engine)
            self.assertTrue(150 <= run["latency_ms"]["p50"] <= run["latency_ms"]["max"] < run["duration_ms"], run)

    def check_windows_and_single_clients(self):
        run = self.play(
            """rule = [{from = 'desk-3', time_ms = '..1200', action = 'drop'},
            {to = 'desk-3', time_ms = '..1200', action = 'duplicate'},
            {to = 'desk-3', time_ms = '1200..', action = 'duplicate'},
            {to = ['operator', 'desk-5'], action = 'duplicate'},
            {from = 'desk-5', action = 'drop'},
            {time_ms = '3000000..', action = 'drop'}]
            step = [{action = 'book', client = 'desk-3'}]"""
        )
        self.assertEqual([count > 0 for count in run["fired"][1:]], [False, True, True, False, False], run)
        self.assertTrue(run["live"] and run["duration_ms"] >= 1200, run)
        self.assertIn("the rules ended before that time", run["differences"][-1])

    def check_links(self):
        cut = "{action = 'cut-link', from = 0, to = [1, 2]}"
        for steps in ("{action = 'isolate', replica = 0}", "{action = 'split', groups = [[0], [1, 2]]}", cut):
            run = self.play(f"step = [{{at_slot = 2, action = 'heal'}}, {steps}]", "raft", slots=6)
            self.assertTrue(run["live"] and run["views"][-1]["leader"] in (1, 2), run)
        for steps in (
            "{action = 'clog', from = 0, to = 1, ms = 3000}",
            "{action = 'thin-link', replica = 1, kbit = 1}, {after_ms = 3000, action = 'heal'}",
        ):
            run = self.play(f"step = [{{at_slot = 2, action = 'crash', replica = 2}}, {steps}]", "raft", slots=6)
            self.assertTrue(run["live"] and run["latency_ms"]["max"] >= 1500, run)


class Simulated(Played):
    test_rules_name_clients_and_count_for_the_whole_group = Played.check_clients_and_counts
    test_rules_take_windows_and_single_clients = Played.check_windows_and_single_clients
    test_steps_cut_and_slow_links = Played.check_links

    def test_a_stall_does_not_end_a_window_early(self):
        run = self.play("rule = [{time_ms = '..25000', action = 'drop'}]")
        self.assertTrue(run["live"] and run["latency_ms"]["max"] >= 25000, run)

    def test_lists_make_a_step_for_each_link(self):
        run = self.play("step = [{after_ms = 5, action = 'clog', from = [0, 1], to = [1, 2], ms = 9}]")
        links = "{action = 'clog', from = 0, to = 2, ms = 9}, {action = 'clog', from = 1, to = 2, ms = 9}"
        self.assertEqual(
            run, self.play(f"step = [{{after_ms = 5, action = 'clog', from = 0, to = 1, ms = 9}}, {links}]")
        )

    def test_windows_and_clients_are_described_and_written_back(self):
        for keys, when, who in (
            ("from = 'desk-2', time_ms = '1..2000'", "between 1 and 2000 ms", "from desk-2"),
            ("to = ['operator', 'desk-1'], time_ms = '0..900'", "in the first 900 ms", "to the operator or desk-1"),
            ("from = [1, 'desk-1'], time_ms = '5..'", "from 5 ms on", "from replica 1 or desk-1"),
        ):
            run = self.play(f"rule = [{{{keys}, action = 'delay', ms = 500}}]\nexpect = {{max_ms = '0..400'}}")
            self.assertEqual(run["rules"][0]["rule"], f"{when}, the network delays every message {who} by 500 ms")
            before = tomllib.loads(self.file.read_text())
            run_program("scenario", "shrink", self.file, check=True)
            self.assertEqual(tomllib.loads(self.file.read_text())["rule"], before["rule"])

    def test_a_stall_needs_waiting_commands_and_five_timeouts(self):
        outage = "step = [{{at_slot = 2, action = 'partition', groups = [[0]]}}, {{after_ms = {}, action = 'heal'}}]"
        for engine in ENGINES:
            for text, stalled in (
                (outage.format(3000), False),
                ("step = [{at_ms = 20000, action = 'heal'}]", False),
                ("rule = [{to = 'clients', action = 'drop'}]", True),
                (outage.format(11000), True),
            ):
                run = self.play(text, engine)
                self.assertEqual(
                    (run["stalled"], run["latency_ms"]["max"] >= 10000, run["live"]),
                    (stalled, stalled, True),
                    (engine, text),
                )
        self.assertIn("\n\nSTALLED: ", run_program("scenario", "run", self.file).stdout)

    def test_the_primary_is_whoever_leads(self):
        for engine, proposal in ENGINES.items():
            rules = ", ".join(
                f"{{{who}message = '{proposal}', action = 'delay', ms = 1}}"
                for who in ("", "from = 'primary', ", "from = 0, ", "to = 'primary', ")
            )
            run = self.play(
                f"rule = [{rules}]\nstep = [{{at_slot = 3, action = 'crash', replica = 0}}]", engine, slots=8
            )
            of_all, of_primary, of_first, to_primary = run["fired"]
            self.assertTrue(of_all == of_primary > of_first > to_primary == 0, run)
            self.assertEqual(
                [view["leader"] == 0 for view in run["views"] if view["leader"] is not None], [True, False]
            )

    def test_a_rule_takes_its_share(self):
        every, share = self.play(
            "rule = [{action = 'delay', ms = 1}, {percent = 30, action = 'delay', ms = 1}]", slots=80
        )["fired"]
        self.assertAlmostEqual(share / every, 0.3, delta=0.04)

    def test_a_lie_has_a_count(self):
        for engine, proposal in ENGINES.items():
            for lie in ("'equivocate'", "'mutate', field = 'time', by = 1"):
                run = self.play(
                    "byzantine = [0]\nrule = "
                    f"[{{from = 'primary', message = '{proposal}', slot = '3..', count = 1, action = {lie}}}]",
                    engine,
                    8,
                )
                self.assertEqual(
                    (run["fired"], run["safe"], run["convicted"]),
                    ([1], True, [0]) if engine == "pbft" else ([1], False, []),
                )

    def test_shrinking_keeps_the_rule_that_breaks_a_limit(self):
        self.play("""rule = [{action = 'duplicate'},
            {from=[1, 2, 3, 'primary'], to='clients', message='reply', percent=99, count=50, action='delay', ms=200}]
            expect = {stalled = false, p50_ms = '1..', max_ms = '0..100', view = 0}""")
        before = tomllib.loads(self.file.read_text())
        run_program("scenario", "shrink", self.file, check=True)
        after = tomllib.loads(self.file.read_text())
        self.assertEqual((after["rule"], after["expect"]), (before["rule"][1:], before["expect"]))


class Live(Played):
    flags = ("--live",)
    test_rules_name_clients_and_count_for_the_whole_group = Played.check_clients_and_counts
    test_rules_take_windows_and_single_clients = Played.check_windows_and_single_clients

    def test_steps_cut_and_slow_links(self):
        self.check_links()
