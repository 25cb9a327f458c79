"""The dashboard in a real browser: what a person does, checked on the page and against the command line."""
import json
import os
import pathlib
import re
import subprocess
import unittest
import urllib.error
import urllib.request
import xml.etree.ElementTree

from browser import ENTER, TAB, Browser
from observability_rig import NO_PROXY, PROGRAM, ROOT, GatewayTest, get, tool, wait_until

PICTURES = os.environ.get("BREAKWATER_PICTURES")  # a directory for the screenshots in docs/images/
ATTACK = """
title = "</script><h1>"
byzantine = [0]
slots = 6
rule = [{from = [0], to = [3], message = "pre-prepare", view = 0, slot = 5, action = "equivocate"},
        {to = [2], message = "commit", view = 0, slot = 2, action = "drop"}]
"""


class DashboardTest(GatewayTest):
    def start_dashboard(self, *words):
        self.gateway = self.begin("gateway", "--listen", "127.0.0.1:0", "--json", *words)
        told = json.loads(self.gateway.stdout.readline())
        self.url, self.dashboard, self.token = told["url"], told["board"], told["token"]
        self.addCleanup(self.stop_gateway)  # it ends the commands that it has started

    def play(self, body, **headers):
        request = urllib.request.Request(self.url + "/board/play", json.dumps(body).encode(), {"Authorization": f"Bearer {self.token}", **headers})
        try:
            return NO_PROXY.open(request, timeout=120).status
        except urllib.error.HTTPError as refusal:
            with refusal:
                return refusal.code

    def events(self):
        return [json.loads(line) for line in get(self.url + "/board/events")[1].splitlines()]

    def simulate(self, *words):
        file = self.tmp / "run.txt"
        subprocess.run([PROGRAM, "sim", "--commands", "20", "--trace", file, *map(str, words)], stdout=subprocess.DEVNULL, check=True)
        return file


class Routes(DashboardTest):
    def test_nobody_can_play_without_fault_injection(self):
        self.run_words("init", "--desks", 1)
        self.start_dashboard()
        self.assertEqual((self.token, self.play({"action": "heal"})), (None, 404))
        self.assertRegex(get(self.url)[1], r'id="settings">{"run":"\d+","live":true}<')

    def test_play_needs_the_token_and_our_own_origin(self):
        self.run_words("init", "--desks", 1, "--fault-injection")
        self.start_dashboard()
        for headers, status in (({}, 202), ({"Authorization": "Bearer 0"}, 401), ({"Authorization": ""}, 401),
                                ({"Origin": "http://evil.example"}, 403), ({"Host": "evil.example"}, 403)):
            self.assertEqual(self.play({"action": "heal"}, **headers), status, headers)
        for body in ([], "kill", {"action": "rm"}, {"action": "kill"}, {"action": "kill", "replica": -1}, {"action": "kill", "replica": 2**32}):
            self.assertEqual(self.play(body), 400, body)
        self.assertEqual(get(self.url + "/board/play")[0], 405)
        self.assertEqual(get(self.url + "/board/events?after=x")[0], 400)

    def test_a_page_that_others_can_reach_has_no_token(self):
        self.run_words("init", "--desks", 1, "--fault-injection")
        self.start_dashboard("--no-auth", "--name", "watch.example")
        self.assertTrue(self.dashboard.endswith("#token=" + self.token))
        self.assertNotIn(self.token, get(self.url)[1])

    def test_a_desk_sees_no_events_of_the_replicas(self):
        self.start()
        (self.dir / "clients/operator").rename(self.tmp / "operator")
        self.start_dashboard()
        wait_until(lambda: "status" in [event["type"] for event in self.events()], "a status comes")
        self.assertEqual({event["type"] for event in self.events()} - {"audited", "verdict"}, {"note", "group", "status"})

    def test_the_document_has_the_fields_of_each_event(self):
        code = (ROOT / "app/events/event.cpp").read_text()
        table = code[code.index("kTypes = {"):code.index("clang-format on")]
        in_code = {name: set(re.findall(r'"(\w+)"', rest)) for name, rest in re.findall(r'(?s)\n    \{"(\w+)", (.*?)(?=\n    \{|\Z)', table)}
        document = (ROOT / "docs/dashboard.md").read_text()
        rows = re.findall(r"^\| `(\w+)` \| (?:replica|watcher) \|(.*?)\|", document, re.MULTILINE)
        of_message = code[code.index("message_with = "):code.index("clang-format off")]
        self.assertEqual(set(re.findall(r"`(\w+)`", re.search(r"A \*message\* has (.*?)\.", document)[1])), set(re.findall(r'"(\w+)"', of_message)))
        self.assertEqual({name: set(re.findall(r"`(\w+)`", fields)) for name, fields in rows}, in_code)

    def test_a_file_that_is_not_a_recording_gets_one_error_line(self):
        good = self.simulate("--seed", 3).read_text()
        for text in ("", "seed 3\n", good + '{"n":1,"t":1,"type":"voted","replica":0}\n', good + "[]\n"):
            (self.tmp / "bad").write_text(text)
            self.assertRegex(self.run_words("gateway", "--play", self.tmp / "bad", expect=2)[1], r"^[^\n]*--play[^\n]*--trace FILE[^\n]*\n$")


@unittest.skipUnless(tool("chromedriver"), "chromium is not installed (Debian: scripts/setup --test-tools)")
class InBrowser(DashboardTest):
    def setUp(self):
        super().setUp()
        self.browser = Browser(tool("chromedriver"), self.tmp)
        self.addCleanup(self.browser.end)
        self.browser.begin()

    def see(self, selector, pattern):
        try:
            wait_until(lambda: re.search(pattern, self.browser.text(selector)), f"{selector} says {pattern}")
        except AssertionError as failure:
            self.fail(f"{failure}; it says: {self.browser.text(selector)}\n{self.browser.texts('#news li')}\n{self.browser.complaints()}")

    def do(self, action, replica=None):
        if replica is not None:
            self.browser.choose("#target", replica)
        if self.browser.texts("#more[aria-expanded=false]") and action not in ("lie", "kill", "cut", "book"):
            self.browser.click("#more")
        self.browser.click("#do-" + action)

    def open_export(self, recording):
        self.run_words("gateway", "--play", recording, "--export", self.tmp / "page.html")
        self.browser.open(f"file://{self.tmp}/page.html")
        self.see("#when", "a recording")

    def expect_figures_of_status(self):
        for replica in self.ask("status", "--wait")["replicas"]:
            self.see(f"#replica-{replica['id']} :is(.role, dd)", f"^{replica['role']} {replica['chosen']:,} {replica['executed']:,}$")

    def expect_fit_and_silence(self):
        for name, width, height, scheme in (("phone", 390, 844, "light"), ("tablet", 820, 1180, "dark"), ("desktop", 1280, 1500, "light")):
            self.browser.look(width, height, scheme)
            wait_until(lambda: self.browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"the page fits a {name}")
            if PICTURES and self.browser.text("#sold-beside"):
                self.browser.run("scrollTo(0, 0)")
                self.browser.screenshot(pathlib.Path(PICTURES, f"dashboard-{name}.png"))
        self.assertEqual(self.browser.complaints(), [])
        own = ("data:", "about:", "file:", getattr(self, "url", "file:"))
        self.assertEqual([url for url in self.browser.addresses_called() if not url.startswith(own)], [])

    def test_a_viewer_starts_an_attack_and_sees_the_proof(self):
        # The liar waits a quarter of this timeout for the second buyer. The proof changes the view without a timeout.
        # Replica 0 must still lead when it lies, however long the browser takes.
        self.start("--fault-injection", settings={"view_change_timeout_ms": 12000, "primary_term_ms": 3600000})
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4 replicas are up, and replica 0 leads. No suite was sold twice.$")
        self.do("book")
        self.see("#suites-hint", "[1-9][0-9]* of 48 suites taken")
        self.see("#slots .what", r"S-\d+ → \d+")
        wait_until(lambda: len(self.browser.texts(".slot:last-child .cast")) == 8, "four replicas have voted twice")
        self.see("#slots", "Slot.*" * 5)
        self.see("#diagram", r"^.*Slot \d+, view 0.*pre-prepare A.*prepared A.*committed A")
        pid = self.pid(0)
        self.do("lie", 0)
        self.see("#headline", r"^Replica 0 lied. The others noticed after \S+ m?s and replaced it. No suite was sold twice")
        self.assertEqual(self.browser.text("#evidence").count("Your browser just checked it."), 2)
        self.see("#replica-0", "Convicted")
        self.assertEqual(self.pid(0), pid)
        self.see("#evidence .said", r"^Booking (\d+) asks for suite (\S+) first Booking (?!\1)\d+ asks for suite \2 first$")
        self.see("#diagram", "pre-prepare B.*A lie, by strategy equivocate")
        self.see("#diagram .mark", "has proof against 0")
        self.see("#diagram", "Executed by replica")
        self.see("[role=log]", "reports proof that replica 0 lied")
        self.see("#sold-beside .big", "^[1-9]")
        self.see("#sold-here .big", "^0$")
        self.see("#rate-caption", "[1-9] at most")
        self.expect_fit_and_silence()
        self.assertEqual(self.ask("audit")["accused"], [0])

    def test_a_viewer_breaks_the_group_and_changes_it(self):
        self.start("--fault-injection")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4")
        self.expect_figures_of_status()
        self.do("kill", 3)
        self.see("#headline", "^Replica 3 is down, but 3 of 4 are enough")
        self.assertFalse(self.replicas()[3]["up"])
        self.do("cut", 2)
        self.see("#headline", "Nothing can be decided")
        self.assertEqual(self.replicas()[2]["cut_off"], [0, 1, 3])
        self.do("heal")
        self.do("restart", 3)
        self.see("#headline", "^All 4")
        self.do("engine")
        self.see("#summary", r"\(RAFT\)")
        self.see("[role=log]", "The change of the group is done")
        self.do("add")
        self.see("#headline", "^All 5")
        self.reserve(7)
        self.see("#suites .taken", "C-1 7")
        self.expect_figures_of_status()
        self.stop_gateway()
        self.see("#headline", "^The gateway does not answer")

    def test_a_page_forgets_what_an_earlier_gateway_told(self):
        self.start("--fault-injection", start=["--byzantine", "0=equivocate:from=2"])
        self.reserve(7)
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^Replica 0 lied")
        self.see("#target :checked", "^[1-3]$")  # the next attack is aimed at the new primary
        self.run_words("stop")
        self.dir.rename(self.tmp / "other")
        self.start()
        self.see("body", "cannot use its cluster")
        self.stop_gateway()
        self.start_gateway("--listen", self.url.removeprefix("http://"))
        self.see("#headline", "^All 4 replicas are up")

    def test_a_replica_that_missed_a_new_key_does_not_blind_the_page(self):
        self.start("--fault-injection")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4")
        self.run_words("links", "--loss", 1, "--between", "3:0,1,2")
        self.run_words("client", "rotate", "operator")
        self.see("#headline", "^Replica 3 is down, but 3 of 4 are enough")

    def test_a_page_without_the_proof_does_not_deny_the_lie(self):
        self.start("--fault-injection", start=["--byzantine", "0=equivocate:from=2"])
        self.reserve(7)
        (self.dir / "clients" / "operator").rename(self.tmp / "operator")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^The others say that replica 0 lied")
        self.see("#evidence", "^The replicas report a lie")

    def test_old_news_is_not_shown_as_live(self):
        self.start()
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4")
        (self.dir / "cluster.toml").rename(self.tmp / "cluster.toml")
        for number in range(4):
            self.kill(number)
        self.see("#headline", "^The gateway has no fresh news")
        (self.tmp / "cluster.toml").rename(self.dir / "cluster.toml")
        self.see("#headline", "^No replica answers")

    def test_the_keyboard_pauses_steps_back_and_gets_a_link(self):
        self.start()
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#replicas .executed", "^1 1 1 1$")
        self.assertEqual(self.browser.texts("#fault-controls, .attack"), [])
        for key in (TAB, ENTER, ENTER):
            self.browser.press(key)
        self.see("#when", "not live")
        link = self.browser.run("return document.getElementById('link').href")
        self.reserve(7)
        wait_until(lambda: sum(event.get("executed") == 2 for event in self.events()) >= 8, "the gateway knows of slot 2")
        self.see("#replicas .executed", "^1 1 1 1$")
        self.browser.press(ENTER)
        self.see("#replicas .executed", "^2 2 2 2$")
        for key in (TAB, *[ENTER] * 40):
            self.browser.press(key)
        self.see("#no-slots:not([hidden])", "No slot")
        self.browser.open(link)
        self.see("#when", "not live")
        self.see("#replicas .executed", "^1 1 1 1$")

    def test_a_simulation_plays_step_by_step(self):
        self.start_dashboard("--play", self.simulate("--seed", 3, "--profile", "calm", "--byzantine", "0=equivocate:from=3"))
        self.browser.open(self.dashboard)
        self.see("#headline", "^Replica 0 lied.*No suite was sold twice")
        self.see("#evidence", "no real keys")
        self.see("#diagram", "A lie, by strategy equivocate")
        self.browser.click("#pause")
        self.see("#slots", "Slot 1")
        self.browser.click("#back")
        before = self.browser.text("main")
        self.browser.click("#step")
        self.browser.click("#back")
        self.assertEqual(self.browser.text("main"), before)
        self.expect_fit_and_silence()

    def open_report(self, scenario):
        (self.tmp / "scenario.toml").write_text(scenario)
        subprocess.run([PROGRAM, "scenario", "run", self.tmp / "scenario.toml", "--report", self.tmp / "report.html"], stdout=subprocess.DEVNULL, check=True)
        self.browser.open(f"file://{self.tmp}/report.html")

    def test_a_report_draws_the_attack_and_saves_it(self):
        self.open_report(ATTACK)
        self.see("#headline", "^Safe. Live. The audit convicts replica 0.$")
        self.see("#when", "</script><h1>")
        self.see("#rules li", r"^Replica 0 .* It fired (once|\d+ times)\. .* It fired \d+ times\.$")
        self.see("#topic :checked", "^Slot 5: a lie$")
        self.see("#diagram .arrow", r"Replica 0 to replica 3: pre-prepare B.*A lie, by rule 1\.")
        self.see("#diagram .mark", "has proof against 0.*new primary by ., ., . .*committed C")  # nobody had prepared A or B
        self.expect_fit_and_silence()

        self.browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(self.tmp))
        self.browser.click("#save")
        wait_until((self.tmp / "slot-5.svg").exists, "the diagram is saved")
        saved = xml.etree.ElementTree.parse(self.tmp / "slot-5.svg").getroot()
        self.assertEqual((saved.tag, saved[0].tag), ("{http://www.w3.org/2000/svg}svg", "{http://www.w3.org/2000/svg}style"))
        self.assertRegex("".join(saved.itertext()), r"Booking (\S+) asks for suite S12, then booking (\S+) asks.*Booking \2 asks for suite S12, then booking \1 ")

        self.browser.choose("#topic", "slot-2")
        self.see("#diagram .lost", r"^(Replica [013] to replica 2: commit A\..*?Lost: dropped by rule 2\. ?){3}$")
        self.see("#diagram .arrow", "to replica 2: decided-slot A")

        self.open_report((ROOT / "faults/scenario/attacks/two_colluders.toml").read_text())
        self.see("#headline", "^Not safe. Suite S12 was sold twice.")
        self.see("#diagram .quorum title", "^The quorum for [AB]: 0, 1 and [23] The quorum for [AB]: 0, 1 and [23]$")
        self.see("#diagram .broken", "overlap in replicas 0 and 1. Signatures convict replicas 0 and 1")
        self.see("#diagram .arrow", "Replica 0 to replica 1: pre-prepare B.*?to its accomplice")
        lies = {arrow.split(":")[0] for arrow in self.browser.texts("#diagram .arrow") if "A lie" in arrow}
        self.assertEqual(lies, {"Replica 0 to replica 3", "Replica 1 to replica 3"})
        self.assertEqual(self.browser.complaints(), [])

    def test_an_exported_log_proves_the_lie_and_false_evidence_convicts_nobody(self):
        self.start("--fault-injection", start=["--byzantine", "0=equivocate:from=2"])
        self.reserve(7)
        self.run_words("book", "--as", "operator", "open", "--voyage", "</script><h1>", "--class", "C", "--suites", 3)
        self.run_words("status", "--wait", expect=None)
        self.run_words("stop")
        self.open_export(self.dir / "replica-1")
        self.see("#headline", "^Replica 0 lied. Your browser has checked the proof")  # one replica is not "the others"
        self.see("#evidence", "Your browser just checked it")
        self.see("#voyage", "^Voyage </script><h1>$")
        self.expect_fit_and_silence()

        self.run_words("log", "--replica", 1, "--trace", self.tmp / "log")
        events = [json.loads(line) for line in (self.tmp / "log").read_text().splitlines()]
        proof = next(event for event in events if event.get("kind", "").startswith("conflicting"))
        (one, other), (signed, _) = proof["statements"], proof["signatures"]
        forgeries = [{**proof, "signatures": [signed, signed]}, {**proof, "accused": 2}, {**proof, "replica": 0},
                     {**proof, "kind": "x", "statements": [one, one], "signatures": [signed, signed]},
                     {**proof, "statements": [one, one], "signatures": [signed, signed]},
                     {**proof, "statements": [one, other[:-2] + format(int(other[-2:], 16) ^ 1, "02x")]}]
        honest = [event for event in events if event["type"] != "convicted"]
        forgeries.append({"n": 1, "t": 1, "type": "voted", "replica": 0, "slot": 99, "view": 0, "digest": "ab", "phase": "proposal"})
        (self.tmp / "log").write_text("".join(json.dumps(event) + "\n" for event in honest + forgeries))
        self.open_export(self.tmp / "log")
        self.see("#evidence", "^Nobody has been caught")
        self.assertEqual(self.browser.complaints(), [])

    def test_the_page_for_receipts_names_the_owner_and_all_voyages(self):
        self.start()
        self.run_words("book", "--as", "operator", "open", "--voyage", "W", "--class", "C", "--suites", 2)
        self.start_dashboard()
        self.browser.open(self.url + "/receipt")
        party = "party --voyage W,V --class C --bookings a.1,9007199254740993"
        for number, (words, pattern) in enumerate((
                (party, "genuineBooking a.1: voyages W, V, suite C-1, reserved. It belongs to desk-2.Booking 9007199254740993: voyages W, V, suite C-2"),
                (party, "genuineBooking a.1: voyages W, V, suite C-1, reserved"),
                ("hold --voyage V --class C --booking h --ttl 600", "genuineBooking h: voyage V, suite C-3, held until .*GMT. It belongs to desk-2"),
                ("wait --voyage W --class C --booking w", "no suite of yours.*Booking w: voyage W, waitlist of class C, place 1.*desk-2"),
                ("cancel --booking w --epoch 0", "no suite of yours.*waitlist of class C, cancelled"),
                ("cancel --booking a.1", "no suite of yours.*suite C-1, cancelled"),
                ("reserve --voyage V --suite C-3 --booking x", "no suite of yours.*The request was refused"))):
            self.run_words("book", "--as", "desk-2", "--receipt", self.tmp / f"receipt-{number}", *words.split(), expect=None)
            chooser, = self.browser.call("/element", {"using": "css selector", "value": "#file"}).values()
            self.browser.call(f"/element/{chooser}/value", {"text": str(self.tmp / f"receipt-{number}")})
            self.see("#verdict", f"{pattern}.*at slot {number + 3},")
