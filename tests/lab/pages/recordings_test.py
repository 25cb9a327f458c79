"""Recordings and reports in a real browser."""

import itertools
import json
import re
import xml.etree.ElementTree

from gateway.dashboard.case import BrowserTest
from rig import DEFAULT_TIMERS, ROOT, run_program, wait_until

ATTACK = """
title = "</script><h1>"
byzantine = [0]
slots = 6
rule = [{from = [0], to = [3], message = "pre-prepare", view = 0, slot = 5, action = "equivocate"},
        {to = [2], message = "commit", view = 0, slot = 2, action = "drop"}]
"""


class Recordings(BrowserTest):
    def open_export(self, events):
        recording = self.cluster.tmp / "recording"
        recording.write_text("".join(json.dumps(event) + "\n" for event in events))
        self.cluster.run("gateway", "--play", recording, "--save", self.cluster.tmp / "page.html")
        self.browser.open(f"file://{self.cluster.tmp}/page.html")
        self.see("#when", "a recording")

    def test_a_simulation_plays_step_by_step(self):
        self.start_dashboard(
            "--play", self.simulate("--seed", 3, "--profile", "calm", "--byzantine", "0=equivocate:from=3")
        )
        self.browser.open(self.dashboard)
        self.see("header :is(h1, #summary)", "^Safe. Replica 0 lied.*No suite was sold twice")
        self.see("#evidence", "no real keys")
        self.see_in_tab("messages", "#diagram", "A lie, by strategy equivocate")
        self.browser.click("#pause")
        self.see("#caption", "Slot 1")
        self.browser.click("#back")
        before = self.browser.text("main")
        self.browser.click("#step")
        self.browser.click("#back")
        self.assertEqual(self.browser.text("main"), before)
        self.expect_fit_and_silence()

    def test_a_decision_is_not_called_an_execution(self):
        events = map(json.loads, self.simulate("--seed", 3, "--profile", "calm").read_text().splitlines())
        self.open_export(event for event in events if event["type"] != "executed")
        self.see_in_tab("messages", "#diagram", r"Replicas? [\d, and]+ decided it\.")
        self.assertNotIn("executed it", self.browser.text("#diagram"))

    def test_a_live_group_and_the_simulator_fill_the_same_fields(self):
        def filled(events):
            return {(event["type"], name) for event in events if "replica" in event for name in event if event[name]}

        self.cluster.launch("--fault-injection", start=["--byzantine", "0=equivocate:from=2"], timers=DEFAULT_TIMERS)
        self.start_dashboard()
        bookings = itertools.count()

        def knows_of_the_lie():
            self.cluster.reserve(next(bookings))
            return {("status", "lies"), ("status", "suspects"), ("status", "latency_us")} <= filled(self.events())

        wait_until(knows_of_the_lie, "the gateway knows of the lie")

        simulated = set()
        for words in (["0=equivocate"], ["0=equivocate", "--profile", "calm"]):
            trace = self.simulate("--seed", 3, "--byzantine", *words)
            simulated |= filled(map(json.loads, trace.read_text().splitlines()))
        # The simulator misses no event, and has few suites.
        only_live = {("status", "missed"), ("suites", "more")}
        self.assertEqual(filled(self.events()) - simulated - only_live, set())

    def open_report(self, scenario):
        (self.cluster.tmp / "scenario.toml").write_text(scenario)
        run_program(
            "scenario",
            "run",
            self.cluster.tmp / "scenario.toml",
            "--report",
            self.cluster.tmp / "report.html",
            check=True,
        )
        self.browser.open(f"file://{self.cluster.tmp}/report.html")

    def test_a_report_shows_a_stall_in_its_headline_and_timeline(self):
        self.open_report(
            (ROOT / "lab/scenario/attacks/hostile_scheduler.toml").read_text()
            + "[[step]]\nat_view = 2\naction = 'heal'"
        )
        self.see("#headline", r"^Stalled for [\d.]+ s\. Safe\. Live afterwards\.$")
        self.assertEqual(self.browser.texts("header .good"), [])
        self.see(
            ".run-timeline",
            "nothing was decided.*Latency .*replica 0 leads view 0.*nobody leads view 1.*Rule 2.*Steps ?in view 2",
        )
        self.assertTrue(self.browser.texts(".run-timeline .fired rect"))
        self.expect_fit_and_silence()

    def test_a_report_draws_the_attack_and_saves_it(self):
        self.open_report(ATTACK)
        self.see("#headline", "^Safe. Live. The audit convicts replica 0.$")
        self.see("#when", "</script><h1>")
        self.see("#rules li", r"^Replica 0 .* It fired (once|\d+ times)\. .* It fired \d+ times\.$")
        self.see("#topic :checked", "^Slot 5: a lie$")
        self.see("#diagram .arrow", r"Replica 0 to replica 3: pre-prepare B.*A lie, by rule 1\.")
        # The delays decide whether a backup prepares A before it has the proof. Otherwise view 1 orders a new batch.
        self.see("#diagram .mark", "has proof against 0.*new primary by ., ., . .*committed [AC].*accepted")
        self.expect_fit_and_silence()

        self.browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(self.cluster.tmp))
        self.browser.click("#save")
        wait_until((self.cluster.tmp / "slot-5.svg").exists, "the diagram is saved")
        saved = xml.etree.ElementTree.parse(self.cluster.tmp / "slot-5.svg").getroot()
        self.assertEqual(
            (saved.tag, saved[0].tag), ("{http://www.w3.org/2000/svg}svg", "{http://www.w3.org/2000/svg}rect")
        )
        self.assertRegex(
            "".join(saved.itertext()),
            r"Booking (\S+) asks for suite S12, then booking (\S+) asks.*Booking \2 asks for suite S12, "
            r"then booking \1 ",
        )

        self.browser.choose("#topic", "slot-2")
        self.see("#diagram .lost", r"^(Replica [013] to replica 2: commit A\..*?Lost: dropped by rule 2\. ?){3}$")
        self.see("#diagram .arrow", "to replica 2: decided-slot A")

        self.open_report((ROOT / "lab/scenario/attacks/two_colluders.toml").read_text())
        self.see("#headline", "^Not safe. Suite S12 was sold twice.")
        self.see("#diagram .quorum title", "^The quorum for [AB]: 0, 1 and [23] The quorum for [AB]: 0, 1 and [23]$")
        self.see("#diagram .broken", "overlap in replicas 0 and 1. Signatures convict replicas 0 and 1")
        self.see("#diagram .arrow", "Replica 0 to replica 1: pre-prepare B.*?to its accomplice")
        lies = {arrow.split(":")[0] for arrow in self.browser.texts("#diagram .arrow") if "A lie" in arrow}
        self.assertEqual(
            lies, {f"Replica {liar} to {victim}" for liar in (0, 1) for victim in ("replica 3", "buyer-5")}
        )
        self.assertEqual(self.browser.complaints(), [])

    def test_a_report_learns_nothing_from_the_words_of_its_events(self):
        def read(page):
            self.browser.open(f"file://{page}")
            drawn = self.browser.texts("#topic option")
            for topic in ("slot-2", "slot-5"):
                self.browser.choose("#topic", topic)
                drawn += self.browser.texts("#diagram .arrow, #diagram .mark")
            return drawn

        file, report, reworded = (self.cluster.tmp / name for name in ("a.toml", "a.html", "b.html"))
        file.write_text(ATTACK)
        run_program("scenario", "run", file, "--report", report, check=True)
        words = r'("(?:fault|why|lie|answer)":)"(?:[^"]*rule \d+|refused: \w+)"'
        reworded.write_text(re.sub(words, r'\1"other words"', report.read_text()))
        self.assertGreater(reworded.read_text().count("other words"), 10)
        self.assertIn("dropped by rule 2", " ".join(read(report)))
        self.assertEqual(read(reworded), read(report))

    def test_a_lying_leader_of_raft_is_not_credited_with_a_short_majority(self):
        self.open_report(
            "engine = 'raft'\nreplicas = 4\nbyzantine = [0]\nslots = 6\n"
            "rule = [{to = [2, 3], message = 'append-entries', slot = 5, action = 'equivocate'}]"
        )
        self.see("#diagram", "A majority is 3.*Agreement broke")
        leader = [mark for mark in self.browser.texts("#diagram .mark") if mark.startswith("Replica 0")]
        self.assertEqual(leader, ["Replica 0: committed A"])

    def test_a_report_sets_the_runs_with_and_without_a_mutant_side_by_side(self):
        run_program(
            "scenario",
            "run",
            "even-split",
            "--mutant",
            "quorum-2f-plus-1",
            "--report",
            self.cluster.tmp / "report.html",
        )
        self.browser.open(f"file://{self.cluster.tmp}/report.html")
        self.see(".comparison h3 + p", "Not safe. Suite S12 was sold twice.* Safe. Live")
        self.see("#topic :checked", "^Slot 5: the runs first differ$")
        self.see("#diagram .broken", "overlap")
        self.see("#control-diagram", "Slot 5")
        self.assertEqual(self.browser.texts("#control-diagram .broken"), [])
        self.browser.choose("#topic", "slot-2")
        self.see("#control-diagram", "Slot 2")
        self.expect_fit_and_silence()

    def test_an_exported_recording_proves_the_lie_and_false_evidence_convicts_nobody(self):
        self.cluster.launch("--fault-injection", start=["--byzantine", "0=equivocate:from=2"], timers=DEFAULT_TIMERS)
        self.start_dashboard()
        self.cluster.reserve(7)
        wait_until(
            lambda: {"convicted", "suites"} <= {event["type"] for event in self.events()},
            "the gateway has the proof and the voyage",
        )
        events = [{**event, "voyage": "</script><h1>"} if "voyage" in event else event for event in self.events()]
        self.open_export(events)
        self.see("#headline", "^Replica 0 lied")
        self.see("#evidence", "Your browser checked the signature")
        self.see_in_tab("suites", "#voyage", "^Voyage </script><h1>$")
        self.expect_fit_and_silence()

        proof = next(event for event in events if event.get("kind", "").startswith("conflicting"))
        (one, other), (signed, _) = proof["statements"], proof["signatures"]
        forgeries = [
            {**proof, "signatures": [signed, signed]},
            {**proof, "accused": 2},
            {**proof, "replica": 0},
            {**proof, "kind": "x", "statements": [one, one], "signatures": [signed, signed]},
            {**proof, "statements": [one, one], "signatures": [signed, signed]},
            {**proof, "statements": [one, other[:-2] + format(int(other[-2:], 16) ^ 1, "02x")]},
        ]
        honest = [
            {**event, "suspects": []} if event["type"] == "status" else event
            for event in events
            if event["type"] not in ("convicted", "verdict", "audited")
        ]
        forgeries.append(
            {"n": 1, "t": 1, "type": "voted", "replica": 0, "slot": 99, "view": 0, "digest": "ab", "phase": "proposal"}
        )
        self.open_export(honest + forgeries)
        self.see("#evidence", "^Nobody is convicted")
        self.assertEqual(self.browser.complaints(), [])
