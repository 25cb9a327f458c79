"""The page that checks a receipt in a browser."""

from formats.receipt_page import verdicts_of_page
from formats.verifier import Verifier
from gateway.api.case import ApiTest
from rig import IS_FULL_TIER, needs
from rig.browser import Browser


@needs("chromedriver")
class Receipts(ApiTest):
    def test_a_saved_page_checks_a_receipt_from_a_later_configuration(self):
        self.cluster.launch("--engine", "raft")
        self.cluster.ask("client", "rotate", "desk-1")  # its requests now name their key
        self.start_gateway()
        self.put(201, 8841)
        self.assertEqual(self.call(404, "GET", "/v1/bookings/8841/receipt"), "no_signatures")
        (self.cluster.tmp / "page.html").write_bytes(self.exchange("GET", "/receipt")[1])
        self.cluster.change("--engine", "pbft", "--add", "127.0.0.1")
        self.assertEqual(self.call(404, "GET", "/v1/bookings/1/receipt"), "unknown_booking")
        voyages = [
            letter * 60 for letter in "WXYZ"
        ]  # their booking has a long result, which the next request acknowledges
        for voyage in voyages:
            self.cluster.open(voyage, "C", 1)
        self.call(201, "PUT", "/v1/bookings/long", {"voyages": voyages, "class": "C"})
        self.assertEqual(self.exchange("GET", "/v1/bookings/long/receipt")[0], 200)
        status, receipt = self.exchange("GET", "/v1/bookings/8841/receipt")
        (self.cluster.tmp / "r").write_bytes(receipt)
        self.assertTrue(
            self.cluster.ask(
                "receipt", "verify", self.cluster.tmp / "r", "--roster", self.cluster.dir / "cluster.toml"
            )["proves"],
            status,
        )
        self.assertIn(b"\x048841", Verifier((self.cluster.dir / "cluster.toml").read_text()).receipt(receipt)[1][-1])
        self.gateway.stop()
        self.cluster.stop()
        browser = self.enterContext(Browser())
        browser.open((self.cluster.tmp / "page.html").as_uri())
        files = [receipt, receipt + b"\0", receipt[:-1]]
        files += [
            receipt[:at] + bytes([receipt[at] ^ 1 << at % 8]) + receipt[at + 1 :]
            for at in range(0, len(receipt), 1 if IS_FULL_TIER else 7)
        ]
        good, *changed = verdicts_of_page(browser, files)
        for words in (
            "is genuine",
            "Booking 8841: voyage V, suite C-1, reserved",
            "cancelled since",
            "configuration 2",
        ):
            self.assertIn(words, good)
        self.assertEqual([at for at, verdict in enumerate(changed) if "is refused" not in verdict], [])
        self.assertEqual(browser.complaints(), [])
