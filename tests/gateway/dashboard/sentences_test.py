"""The dashboard's sentences and choosers at a viewer's first moves, and its habits as a page in a browser."""

from formats.receipt_page import choose_file
from gateway.dashboard.case import BrowserTest
from rig import LONG_TIMERS, full_tier, wait_until

# Collects each state of the header, also those that last for only one poll.
RECORD_HEADERS = """
const header = document.querySelector("header");
window.headers = new Set();
new MutationObserver(() => headers.add(header.innerText)).observe(header, {subtree: true, childList: true});
"""


class FirstMoves(BrowserTest):
    def open_page(self):
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("h1", "^Healthy")

    def test_a_new_group_and_its_first_commands(self):
        self.cluster.init(timers=LONG_TIMERS)  # a view change would add slots
        self.cluster.start()
        self.open_page()
        self.see_in_tab("log", "#news", "The audit's verdict is “safe”")
        self.assertNotIn("audit", self.browser.text("header"))

        self.cluster.open("V", "C", 12)
        self.cluster.reserve(8841)
        self.cluster.reserve(8849, "--as", "desk-2")
        self.see_in_tab("messages", "#topic", "^Slot 1 ?Slot 2 ?Slot 3$")

        self.see_in_tab("suites", "#suites-hint", "says that 2 of 12 suites are taken")
        self.cluster.open("W", "S", 3)
        self.browser.click("#tab-suites")
        self.see("#voyage :checked", "^Voyage W$")
        self.browser.choose("#voyage", "V")
        self.see("#suites-hint", "said that 2 of 12 suites were taken after slot 3")
        self.see("#suites .taken", "8841.*8849")

    def test_silence_is_no_lie_and_a_second_cut_stops_the_group(self):
        self.cluster.launch("--fault-injection", timers=LONG_TIMERS)
        self.open_page()
        self.browser.choose("#strategy", "silent")
        self.do("lie", 3)
        self.see("#evidence", "That is no lie, and counts as a crash. It has withheld [1-9]")
        self.see("#replica-3", "told to be silent")
        self.see_in_tab("status", "#report-3", "It has withheld [1-9]")
        self.do("clear")
        self.see_in_tab("status", "#report-3", "^(?!.*told to play)")
        self.see_in_tab("status", "#report-3", "^(?!.*has lied)")
        self.do("reset")
        self.see_in_tab("log", "#news", "The group is reset")
        self.see("h1", "^Healthy")

        self.browser.run(RECORD_HEADERS)
        self.do("cut", 3)
        self.see("#headline", "^Replica 3 is cut off")
        self.do("cut", 2)
        self.browser.click("#anyway")
        self.see("h1", "^Stuck. Links are cut, and no 3 replicas hear each other. Nothing can be decided.$")
        for header in self.browser.run("return [...headers]"):
            self.assertNotRegex(header, "(?s)no 3 replicas hear each other.*group works|is cut off.*survives 1")

    def test_a_group_that_its_clients_cannot_reach_is_not_healthy(self):
        self.cluster.launch("--fault-injection", timers=LONG_TIMERS)
        self.open_page()
        self.cluster.run("links", "--loss", 1, "--between", "clients:3")
        self.see("h1", "^Degraded")
        self.see("#summary", "^The group works.*has cut the clients' links to replica 3")
        self.cluster.run("links", "--loss", 1, "--between", "clients:0,1")
        self.see("#summary", "^The replicas agree, but clients get no answers")
        self.assertIn("CUT OFF from the clients", self.cluster.run("status", expect=None).stdout)
        self.cluster.run("links")
        self.see("h1", "^Healthy")

    def test_the_chooser_aims_at_the_replica_that_can_tell_the_lie(self):
        self.cluster.launch("--fault-injection", timers=LONG_TIMERS, settings={"primary_term_ms": 3600000})
        self.open_page()
        for strategy, replica in (("equivocate", 0), ("bad-new-view", 1), ("forge", 0), ("accuse", 1)):
            self.browser.choose("#strategy", strategy)
            self.see("#target :checked, #aim", f"^Replica {replica} $")
        self.browser.choose("#strategy", "forge")
        self.browser.choose("#target", 2)
        self.see("#aim", "^“forge” is meant for the primary. Choose replica 0.$")

    @full_tier
    def test_only_the_slot_of_the_false_proposal_is_called_a_lie(self):
        self.cluster.launch("--fault-injection", settings={"view_change_timeout_ms": 12000, "primary_term_ms": 3600000})
        self.open_page()
        self.do("lie")
        self.see("#evidence", r"signed both of these for slot 3\.")
        self.do("book")
        self.browser.click("#tab-messages")
        wait_until(lambda: len(self.browser.texts("#topic option")) > 8, "more slots are decided")
        slots = self.browser.texts("#topic option[value^=slot]")
        self.assertEqual([label for label in slots if "a lie" in label], ["Slot 3: a lie"])

    @full_tier
    def test_the_token_of_a_restarted_gateway_works_at_once(self):
        self.cluster.launch("--fault-injection")
        self.open_page()
        self.browser.click("#pause")
        self.gateway.stop()
        self.start_dashboard("--listen", self.gateway.address)
        self.browser.call("/url", {"url": self.dashboard})  # only the fragment changes
        self.see("#when", "^Breakwater · live$")
        self.do("slow", 3)
        wait_until(lambda: self.cluster.replicas()[3]["slowed"] == [0, 1, 2], "the button has worked")
        self.browser.click("#link")
        self.see("#when", "not live")
        self.assertRegex(self.browser.run("return location.href"), r"/#at=\d+$")
        self.browser.click("#pause")
        self.assertEqual(self.browser.run("return location.href"), self.gateway.url + "/#")

    def test_a_receipt_that_is_chosen_again_is_checked_again(self):
        self.cluster.launch()
        receipt = self.cluster.tmp / "receipt.bwr"
        self.cluster.reserve(7, "--receipt", receipt)
        self.start_dashboard()
        self.browser.open(self.gateway.url + "/receipt")
        true = receipt.read_bytes()
        for content, verdict in ((true, "genuine"), (true[:-1] + bytes([true[-1] ^ 1]), "refused"), (true, "genuine")):
            receipt.write_bytes(content)
            choose_file(self.browser, receipt)
            self.see("#checked, #verdict h2", f"^Checked file: receipt.bwr The receipt is {verdict}$")
