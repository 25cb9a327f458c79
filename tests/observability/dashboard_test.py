"""The dashboard of a running group in a real browser: what a person does, checked on the page and against the command line."""
from observability.browser import ENTER, TAB
from observability.dashboard import BrowserTest
from rig import DEFAULT_TIMERS, LONG_TIMERS, Gateway, full_tier, wait_until


class Live(BrowserTest):
    def do(self, action, replica=None):
        if replica is not None:
            self.browser.choose("#target", replica)
        if self.browser.texts("#more[aria-expanded=false]") and action not in ("lie", "stop", "cut", "book"):
            self.browser.click("#more")
        self.browser.click("#do-" + action)

    def expect_figures_of_status(self):
        for replica in self.cluster.ask("status", "--wait")["replicas"]:
            self.see(f"#replica-{replica['id']} :is(.role, dd)", f"^{replica['role']} {replica['chosen']:,} {replica['executed']:,}$")

    def test_a_viewer_starts_an_attack_and_sees_the_proof(self):
        # The liar waits a quarter of this timeout for the second buyer. The proof changes the view without a timeout.
        # Replica 0 must still lead when it lies, however long the browser takes.
        self.cluster.launch("--fault-injection", settings={"view_change_timeout_ms": 12000, "primary_term_ms": 3600000})
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("#headline", "^All 4 replicas are up, and replica 0 leads. No suite was sold twice.$")
        self.do("book")
        self.see("#suites-hint", "[1-9][0-9]* of 100 suites taken")
        self.see("#slots .what", r"C-\d+ → …\d{5}")
        wait_until(lambda: len(self.browser.texts(".slot:last-child .cast")) == 8, "four replicas have voted twice")
        self.see("#slots", "Slot.*" * 5)
        self.see("#diagram", r"^.*Slot \d+, view 0.*pre-prepare A.*prepared A.*committed A")
        pid = self.cluster.pid(0)
        self.do("lie", 0)
        self.see("#headline", r"^Replica 0 lied. The others noticed after \S+ m?s and replaced it. No suite was sold twice")
        self.assertEqual(self.browser.text("#evidence").count("Your browser just checked it."), 2)
        self.see("#replica-0", "Convicted")
        self.assertEqual(self.cluster.pid(0), pid)
        self.see("#evidence .said", r"^Booking (\S+) asks for a suite of class C.* Booking (?!\1)\S+ asks for a suite of class C")
        self.see("#diagram", "pre-prepare B.*A lie, by strategy equivocate")
        self.see("#diagram .mark", "has proof against 0")
        self.see("#diagram", "Executed by replica")
        self.see("[role=log]", "reports proof that replica 0 lied")
        self.see("#sold-beside .big", "^[1-9]")
        self.see("#sold-here .big", "^0$")
        self.see("#rate-caption", "[1-9] at most")
        self.expect_fit_and_silence()
        self.assertEqual(self.cluster.ask("audit")["accused"], [0])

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
        self.see("#headline", "Nothing can be decided")
        self.assertEqual(self.cluster.replicas()[2]["cut_off"], [0, 1, 3])
        self.do("heal")
        self.do("restart", 3)
        self.see("#headline", "^All 4")
        self.do("engine")
        self.see("#summary", r"\(RAFT\)")
        self.see("[role=log]", "The change of the group is done")
        self.do("add")
        self.see("#headline", "^All 5")
        self.cluster.reserve(7)
        self.see("#suites .taken", "C-1 7")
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
        self.see("#target :checked", "^[1-3]$")  # the next attack is aimed at the new primary
        self.cluster.stop()
        self.cluster.dir.rename(self.cluster.tmp / "other")
        self.cluster.launch()
        self.see("body", "cannot use its cluster")
        self.gateway.stop()
        self.gateway = Gateway(self.cluster, "--listen", self.gateway.address)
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
        self.see("#headline", "^The others say that replica 0 lied")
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
        self.see("#replicas .executed", "^1 1 1 1$")
        self.assertEqual(self.browser.texts("#fault-controls, .attack"), [])
        for key in (TAB, ENTER, ENTER):
            self.browser.press(key)
        self.see("#when", "not live")
        link = self.browser.run("return document.getElementById('link').href")
        self.cluster.reserve(7)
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

    @full_tier
    def test_the_page_for_receipts_names_the_owner_and_all_voyages(self):
        self.cluster.launch(timers=LONG_TIMERS)  # a view change would add slots
        self.cluster.open("W", "C", 2)
        self.start_dashboard()
        self.browser.open(self.gateway.url + "/receipt")
        party = "party --voyage W,V --class C --bookings a.1,9007199254740993"
        for number, (words, pattern) in enumerate((
                (party, "genuineBooking a.1: voyages W, V, suite C-1, reserved. It belongs to desk-2.Booking 9007199254740993: voyages W, V, suite C-2"),
                (party, "genuineBooking a.1: voyages W, V, suite C-1, reserved"),
                ("hold --voyage V --class C --booking h --ttl 600", "genuineBooking h: voyage V, suite C-3, held until .*GMT. It belongs to desk-2"),
                ("wait --voyage W --class C --booking w", "no suite of yours.*Booking w: voyage W, waitlist of class C, place 1.*desk-2"),
                ("cancel --booking w --epoch 0", "no suite of yours.*waitlist of class C, cancelled"),
                ("cancel --booking a.1", "no suite of yours.*suite C-1, cancelled"),
                ("reserve --voyage V --suite C-3 --booking x", "no suite of yours.*The request was refused"))):
            self.cluster.run("book", "--as", "desk-2", "--receipt", self.cluster.tmp / f"receipt-{number}", *words.split(), expect=None)
            chooser, = self.browser.call("/element", {"using": "css selector", "value": "#file"}).values()
            self.browser.call(f"/element/{chooser}/value", {"text": str(self.cluster.tmp / f"receipt-{number}")})
            self.see("#verdict", f"{pattern}.*at slot {number + 3},")
