"""The dashboard's sentences and choosers at a viewer's first moves, and its habits as a page in a browser."""

from formats.receipt_page import choose_file
from gateway.dashboard.case import BrowserTest
from rig import wait_until


class FirstMoves(BrowserTest):
    def open_page(self):
        self.start_dashboard()
        self.browser.open(self.dashboard)
        self.see("h1", "^Healthy")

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
        self.assertIn(f"#token={self.token}&at=", self.browser.run("return location.href"))
        self.browser.click("#pause")
        self.assertEqual(self.browser.run("return location.href"), self.dashboard)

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
