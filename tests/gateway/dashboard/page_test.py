"""The dashboard of a running group in a real browser: what a person does, checked on the page and against the command
line.
"""

import os
import pathlib

from formats.receipt_page import choose_file
from gateway.dashboard.case import BrowserTest
from rig import DEFAULT_TIMERS, LONG_TIMERS, Gateway, full_tier, wait_until
from rig.browser import ENTER, TAB


class Live(BrowserTest):
    def expect_figures_of_status(self):
        for replica in self.cluster.ask("status", "--wait")["replicas"]:
            self.see_in_tab(
                "status", f"#report-{replica['id']} td", "^{role} {view:,} {chosen:,} {executed:,} ".format(**replica)
            )

    def test_a_viewer_starts_an_attack_and_sees_the_proof(self):
        # The liar waits a quarter of this timeout for the second buyer. The proof changes the view without a timeout.
        # Replica 0 must still lead when it lies, however long the browser takes.
        self.cluster.launch("--fault-injection", settings={"view_change_timeout_ms": 12000, "primary_term_ms": 3600000})
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("h1", "^Healthy. All 4 replicas are up, and replica 0 leads.$")
        self.assertEqual(
            self.browser.texts("#strategy option"),
            ["{name}: {summary}".format(**one) for one in self.cluster.ask("fault", "list")["strategies"]],
        )
        self.do("book")
        self.see_in_tab("suites", "#suites-hint", "[1-9][0-9]* of 100 suites are taken")
        self.browser.look(1366, 768, motion="no-preference")
        wait_until(
            lambda: self.browser.run("return document.getAnimations().length") == 12,
            "each replica sends its commit to the others",
        )
        self.browser.look(1366, 768)
        pid = self.cluster.pid(0)
        self.do("lie", 0)
        self.see("h1", "^Degraded. Replica 0 lied and is convicted. Replica 1 leads now.$")
        self.assertEqual(self.cluster.pid(0), pid)
        self.see(
            "#evidence .said",
            r"^First, booking (\S+) asks for suite S-12. First, booking (?!\1)\S+ asks for suite S-12.$",
        )
        self.assertEqual(self.browser.text("#evidence").count("Your browser checked the signature."), 2)
        self.see("#outcome", "gets suite S-12")
        self.see_in_tab(
            "messages", "#diagram", "executed it.*pre-prepare B.*A lie, by strategy equivocate.*has proof against 0"
        )
        self.see_in_tab("log", "#news", "reports proof that replica 0 lied")
        self.see_in_tab("speed", "#rate-caption", "The peak was [1-9]")
        self.see("#contrast", r"Raft sold \d+ suites? twice")
        self.see("#summary", "No suite was sold twice")
        replay = "replay.click(); return [...traffic.children].map((e) => [e.textContent, e.matches('.false')]).sort()"
        self.assertEqual(self.browser.run(replay), [["A", False], ["B", True], ["B", True]])  # only the lies are red
        if picture := os.environ.get("BREAKWATER_PICTURE"):
            self.browser.screenshot(pathlib.Path(picture))
        self.expect_one_screen()
        self.expect_fit_and_silence()
        self.assertEqual(self.cluster.ask("audit")["accused"], [0])

        self.do("lie", 1)
        self.see("#warning[open]", "Replicas 0 and 1 would be faulty, but PBFT with 4 replicas tolerates only 1 fault")
        self.browser.click("#reset-first")
        self.see("h1", "^Healthy. All 4")
        self.see("#evidence", "^Nobody is convicted")
        self.assertNotIn("fault set 1", str(self.events()))

    def test_the_page_needs_its_token_and_keeps_it_out_of_its_links(self):
        self.cluster.launch()
        self.cluster.reserve("order-4711")
        self.start_dashboard()
        for address, headline in (("/", "^This dashboard needs a token"), ("/#token=0", "does not take this token")):
            self.browser.open(self.gateway.url + address)
            self.see("#headline", headline)
            self.assertEqual(self.browser.texts("button"), [])

        self.browser.call("/url", {"url": self.dashboard})  # only the fragment changes
        self.see("#headline", "^All 4")
        self.see_in_tab("suites", "#suites .taken", "order-4711")
        link = self.browser.run("return document.getElementById('link').href")
        self.assertNotIn("token", link + self.browser.run("return location.href"))
        self.browser.open(link)
        self.see("#when", "not live: as it was")
        self.browser.click("#pause")
        self.assertEqual(self.browser.run("return location.href"), self.gateway.url + "/#")

    @full_tier
    def test_two_convicted_replicas_compromise_the_group_until_a_reset(self):
        self.cluster.launch("--fault-injection", start=["--byzantine", "0=equivocate:from=2"], timers=DEFAULT_TIMERS)
        self.cluster.reserve(7)
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^Replica 0 lied")
        self.do("clear")
        self.do("add")
        self.see_in_tab("log", "#news", "The change of the group is done")
        self.see("#evidence", "^Replica 0 signed both of these for slot 2 of configuration 1")
        self.do("lie", 1)
        self.browser.click("#anyway")
        self.see("h1", "^Compromised. Replicas 0 and 1 lied and are convicted")
        self.expect_one_screen()
        self.do("reset")
        self.see("h1", "^Healthy. All 5")

    @full_tier
    def test_a_viewer_breaks_the_group_and_changes_it(self):
        self.cluster.launch("--fault-injection")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4")
        self.expect_figures_of_status()
        self.do("stop", 3)
        self.see("#headline", "^Replica 3 is down, but 3 of 4 are enough")
        self.assertFalse(self.cluster.replicas()[3]["up"])
        self.do("cut", 2)
        self.see("#warning[open]", "Replicas 2 and 3 would be faulty")
        self.browser.click("#anyway")
        self.see("#headline", "Nothing can be decided")
        self.assertEqual(self.cluster.replicas()[2]["cut_off"], [0, 1, 3])
        self.do("heal")
        self.do("restart", 3)
        self.see("#headline", "^All 4")
        self.do("engine")
        self.see("#summary", "Raft with 4")
        self.see_in_tab("log", "#news", "The change of the group is done")
        self.do("add")
        self.see("#headline", "^All 5")
        self.cluster.reserve(7)
        self.see_in_tab("suites", "#suites .taken", "C-1 7")
        self.expect_figures_of_status()
        self.gateway.stop()
        self.see("#headline", "^The gateway does not answer")

    @full_tier
    def test_a_page_forgets_what_an_earlier_gateway_told(self):
        self.cluster.launch("--fault-injection", start=["--byzantine", "0=equivocate:from=2"], timers=DEFAULT_TIMERS)
        self.cluster.reserve(7)
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^Replica 0 lied")
        self.see("#target :checked", "^Replica [1-3]$")  # the next attack is aimed at the new primary
        self.cluster.stop()
        self.cluster.dir.rename(self.cluster.tmp / "other")
        self.cluster.launch()
        self.see_in_tab("log", "#news", "cannot use its cluster")
        self.gateway.stop()
        self.gateway = Gateway(self.cluster, "--listen", self.gateway.address)
        self.see("#headline", "^The gateway does not take this token")
        self.browser.call("/url", {"url": self.gateway.dashboard})
        self.see("#headline", "^All 4 replicas are up")

    @full_tier
    def test_a_replica_that_missed_a_new_key_does_not_blind_the_page(self):
        self.cluster.launch("--fault-injection")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4")
        self.cluster.run("links", "--loss", 1, "--between", "3:0,1,2")
        self.cluster.run("client", "rotate", "operator")
        self.see("#headline", "^Replica 3 is down, but 3 of 4 are enough")

    @full_tier
    def test_a_page_without_the_proof_does_not_deny_the_lie(self):
        self.cluster.launch("--fault-injection", start=["--byzantine", "0=equivocate:from=2"], timers=DEFAULT_TIMERS)
        self.cluster.reserve(7)
        (self.cluster.dir / "clients" / "operator").rename(self.cluster.tmp / "operator")
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^Replica 0 lied")
        self.see("#evidence", "^The replicas report a lie")

    @full_tier
    def test_old_news_is_not_shown_as_live(self):
        self.cluster.launch()
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4")
        (self.cluster.dir / "cluster.toml").rename(self.cluster.tmp / "cluster.toml")
        for number in range(4):
            self.cluster.kill(number)
        self.see("#headline", "^The gateway has no fresh news")
        (self.cluster.tmp / "cluster.toml").rename(self.cluster.dir / "cluster.toml")
        self.see("#headline", "^No replica answers")

    @full_tier
    def test_the_keyboard_pauses_steps_back_and_gets_a_link(self):
        self.cluster.launch(timers=LONG_TIMERS)  # a view change would add slots
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#replicas .executed", "^(slot 1 ?){4}$")
        self.assertEqual(self.browser.texts("#fault-controls"), [])
        for key in (*[TAB] * 7, ENTER):  # past the six tabs
            self.browser.press(key)
        self.see("#when", "not live")
        link = self.browser.run("return document.getElementById('link').href")
        self.cluster.reserve(7)
        wait_until(
            lambda: sum(event.get("executed") == 2 for event in self.events()) >= 8, "the gateway knows of slot 2"
        )
        self.see("#replicas .executed", "^(slot 1 ?){4}$")
        self.browser.press(ENTER)
        self.see("#replicas .executed", "^(slot 2 ?){4}$")
        for key in (TAB, *[ENTER] * 40):
            self.browser.press(key)
        self.see("#caption", "No new messages")
        self.browser.open(link)
        self.see("#when", "not live")
        self.see("#replicas .executed", "^(slot 1 ?){4}$")

    @full_tier
    def test_the_page_for_receipts_names_the_owner_and_all_voyages(self):
        self.cluster.launch(timers=LONG_TIMERS)  # a view change would add slots
        self.cluster.open("W", "C", 2)
        self.start_dashboard()
        self.browser.open(self.gateway.url + "/receipt")
        party = "party --voyage W,V --class C --bookings a.1,9007199254740993"
        for number, (words, pattern) in enumerate(
            (
                (
                    party,
                    (
                        "genuineBooking a.1: voyages W, V, suite C-1, reserved. "
                        "It belongs to client number 2.Booking 9007199254740993: voyages W, V, suite C-2"
                    ),
                ),
                (party, "genuineBooking a.1: voyages W, V, suite C-1, reserved"),
                (
                    "hold --voyage V --class C --booking h --ttl 600",
                    "genuineBooking h: voyage V, suite C-3, held until .*GMT. It belongs to client number 2",
                ),
                (
                    "wait --voyage W --class C --booking w",
                    "no suite of yours.*Booking w: voyage W, waitlist of class C, place 1.*client number 2",
                ),
                ("cancel --booking w --epoch 0", "no suite of yours.*waitlist of class C, cancelled"),
                ("cancel --booking a.1", "no suite of yours.*suite C-1, cancelled"),
                ("reserve --voyage V --suite C-3 --booking x", "no suite of yours.*The request was refused"),
            )
        ):
            self.cluster.run(
                "book",
                "--as",
                "desk-2",
                "--receipt",
                self.cluster.tmp / f"receipt-{number}",
                *words.split(),
                expect=None,
            )
            choose_file(self.browser, self.cluster.tmp / f"receipt-{number}")
            self.see("#verdict", f"{pattern}.*at slot {number + 3},")
