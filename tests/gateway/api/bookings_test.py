"""The gateway's contract."""

import concurrent.futures
import contextlib
import json
import re
import sqlite3
import subprocess

from gateway.api.books import Books
from gateway.api.case import SESSION_WINDOW, ApiTest
from rig import ROOT, full_tier, tool, wait_until, why_missing


class Bookings(ApiTest):
    def test_a_request_can_be_repeated_at_any_gateway(self):
        self.cluster.launch()
        first = self.start_gateway().url
        self.start_gateway()
        made = self.put(201, 8841, url=first)
        self.assertEqual(
            made,
            {
                "booking": "8841",
                "voyage": "V",
                "voyages": ["V"],
                "class": "C",
                "suite": "C-1",
                "state": "reserved",
                "owner": "desk-1",
                "slot": self.slot,
            },
        )
        self.assertEqual(self.read(200, "/v1/bookings/8841")["suite"], "C-1")
        self.assertEqual(self.put(200, 8841)["suite"], self.put(200, 8841, suite="C-1")["suite"])
        self.cluster.open("V", "D", 1)
        for other in ({"of": "D"}, {"suite": "C-2"}, {"hold_s": 60}):
            self.assertEqual(self.put(409, 8841, **other), "booking_exists")
        self.assertEqual(self.put(409, 2, suite="C-1"), "suite_taken")
        self.assertEqual(
            (self.put(201, 2, of="D", hold_s=600)["state"], self.put(409, 3, of="D")), ("held", "sold_out")
        )
        for url in (first, self.url):
            self.assertEqual(self.call(200, "POST", "/v1/bookings/2/confirm", url=url)["state"], "confirmed")
        self.put(200, 2, of="D", hold_s=600)
        self.assertEqual(self.call(200, "DELETE", "/v1/bookings/8841")["state"], "cancelled")
        self.assertEqual(
            (self.call(404, "DELETE", "/v1/bookings/8841"), self.read(404, "/v1/bookings/8841")),
            ("unknown_booking",) * 2,
        )
        self.assertEqual(self.put(404, 4, voyage="W"), "unknown_voyage")
        for booking in ("x" * 65, "a%20b"):
            self.assertEqual(self.put(400, booking), "malformed")
        self.assertEqual(self.put(409, 5, hold_s=8 * 24 * 3600), "malformed")  # beyond max_hold_seconds
        self.assertEqual(self.call(403, "POST", "/v1/voyages/V/close"), "not_permitted")
        self.assertEqual(self.call(403, "DELETE", "/v1/bookings/2", Origin="http://evil.example"), "foreign_origin")

    def test_the_inventory_commands_reach_the_feed_the_read_model_and_the_audit(self):
        self.cluster.launch("--engine", "raft")
        self.start_gateway("--operator", "operator")
        voyage, path = 'a "b"/ü', "/v1/voyages/a%20%22b%22%2F%C3%BC"
        self.call(201, "PUT", path + "/classes/C", {"suites": 2})
        party = {"voyage": voyage, "class": "C", "bookings": [1, 2, 3]}
        self.assertEqual(self.call(409, "POST", "/v1/parties", party), "sold_out")
        self.assertEqual(self.call(200, "PUT", path + "/classes/C", {"suites": 3})["suites"], 3)
        for status in (201, 200):
            self.assertEqual(
                [one["suite"] for one in self.call(status, "POST", "/v1/parties", party)["bookings"]],
                ["C-1", "C-2", "C-3"],
            )
        self.assertEqual([self.put(201, n, voyage=voyage, wait=True)["place"] for n in (5, 4, 6)], [1, 2, 3])
        self.assertEqual(self.call(409, "POST", "/v1/bookings/5/confirm"), "still_waiting")
        self.assertEqual(self.call(200, "POST", path + "/suites/C-1/close")["booking"], "1")
        for _ in range(2):
            self.assertEqual(
                self.call(200, "POST", "/v1/bookings/1/change", {"voyage": "V", "class": "C"})["suite"], "C-1"
            )
        self.assertEqual(
            self.call(409, "POST", "/v1/bookings/1/change", {"voyage": voyage, "suite": "C-1"}), "suite_closed"
        )
        self.assertEqual(self.call(200, "POST", path + "/suites/C-1/reopen")["booking"], "5")
        self.call(200, "DELETE", "/v1/bookings/2")
        self.assertEqual(self.put(200, 4, voyage=voyage, wait=True)["suite"], "C-2")
        self.assertEqual(self.read(200, path)["classes"], [{"class": "C", "suites": 3, "free": 0, "waiting": 1}])
        self.assertEqual(Books(self.events()).occupied(), Books(self.events("/v1/checkpoint")).occupied())
        self.assertEqual(self.call(200, "POST", path + "/close", {"voyage": voyage})["bookings"], 3)
        self.assertEqual((self.read(404, path), self.read(404, "/v1/bookings/3")), ("voyage_closed", "unknown_booking"))
        self.assertEqual([one["voyage"] for one in self.read(200, "/v1/voyages")["voyages"]], ["V"])
        events = self.events()
        self.assertEqual(
            " ".join(event["type"] for event in events),
            "opened opened extended"
            + 3 * " reserved"
            + 3 * " waitlisted"
            + " suite_closed changed suite_reopened reserved cancelled reserved closed",
        )
        self.assertEqual(self.changes(), events)
        self.cluster.run("changes", "--to", f"sqlite:{self.cluster.tmp}/books")
        with contextlib.closing(sqlite3.connect(self.cluster.tmp / "books")) as books:
            rows = [
                row
                for (row,) in books.execute(
                    "SELECT printf('%s|%s|%s', booking, suite, state) FROM bookings ORDER BY booking"
                )
            ]
        self.assertEqual(
            rows,
            ["1|C-1|reserved", "2|C-2|cancelled", "3|C-3|reserved", "4|C-2|reserved", "5|C-1|reserved", "6||waiting"],
        )
        self.load.expect_sound()

    def test_what_may_have_happened_gets_504_and_what_was_not_sent_503(self):
        self.cluster.launch()
        self.start_gateway("--timeout", 1)
        wait_until(lambda: self.exchange("PUT", "/v1/bookings/1", {"voyage": "V", "class": "C"})[0] < 300, "it books")
        with self.cluster.paused(2, 3):
            self.assertEqual(self.put(504, 2), "unknown")
        wait_until(lambda: self.exchange("GET", "/v1/bookings/2")[0] == 200, "it has happened")
        self.cluster.kill(2)
        self.cluster.kill(3)
        wait_until(lambda: self.exchange("DELETE", "/v1/bookings/9")[0] == 503, "the gateway sees that they are gone")
        self.assertEqual((self.put(503, 3), self.response.getheader("Retry-After")), ("no_quorum", "1"))
        self.call(200, "GET", "/v1/bookings/1")
        self.assertEqual(self.call(503, "GET", "/v1/bookings/1?after=1000"), "behind")
        self.cluster.start()
        self.assertEqual(self.cluster.reserve(3)["result"]["suite"], "C-3")

    def test_it_outlives_a_cluster_that_cannot_be_read(self):
        self.cluster.launch()
        self.start_gateway()
        wait_until(lambda: self.exchange("GET", "/v1/voyages")[0] == 200, "it follows")
        file = self.cluster.dir / "cluster.toml"
        file.rename(self.cluster.tmp / "saved")
        file.symlink_to(file)  # even root cannot follow this
        try:
            for path in ("/readyz", "/receipt", "/metrics"):
                self.call(503, "GET", path)
        finally:
            (self.cluster.tmp / "saved").replace(file)
        self.put(201, 1)

    @full_tier
    def test_writes_go_on_when_the_key_of_the_desk_is_replaced_and_end_when_it_is_revoked(self):
        """The gateway would wait longer than its callers do."""
        self.cluster.launch()
        self.start_gateway("--as", "desk-2", "--timeout", 600)
        self.put(201, 1)
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            rotated = pool.submit(self.cluster.ask, "client", "rotate", "desk-2")

            def repeat(_):
                statuses, connection = set(), self.connection()
                while not rotated.done():
                    connection.request(
                        "PUT",
                        "/v1/bookings/1",
                        '{"voyage": "V", "class": "C"}',
                        {"Authorization": f"Bearer {self.token}"},
                    )
                    with connection.getresponse() as response:
                        statuses.add(response.status)
                        response.read()
                return statuses

            self.assertLessEqual(set().union(*pool.map(repeat, range(4))), {200, 503, 504})
            rotated.result()
        wait_until(lambda: self.exchange("GET", "/readyz")[0] == 200, "it is ready")
        self.put(201, 2)
        for _ in range(SESSION_WINDOW):  # the requests under the old key do not hold back the window
            self.put(200, 2)
        self.cluster.ask("client", "revoke", "desk-2")
        self.call(503, "GET", "/readyz")

    def test_the_description_is_valid_and_names_the_routes(self):
        self.cluster.init()
        self.start_gateway("--timeout", 0.05)
        (self.cluster.tmp / "api.json").write_bytes(self.exchange("GET", "/openapi.json")[1])
        for path, methods in json.loads((self.cluster.tmp / "api.json").read_text())["paths"].items():
            self.assertEqual(self.exchange("PATCH", re.sub("{.*?}", "1", path))[0], 405, path)
            self.assertEqual(set(self.response.getheader("Allow").lower().split(", ")) - {"head"}, set(methods), path)
        validator = ROOT / "build/tools/node_modules/.bin/validate-api"
        if not tool("node"):
            self.skipTest(why_missing("node"))
        if not validator.exists():
            self.skipTest("the validator is not installed; run scripts/setup --full-tools")
        subprocess.run([validator, self.cluster.tmp / "api.json"], check=True, stdout=subprocess.DEVNULL)

    def test_a_gateway_serves_no_other_group_that_takes_its_directory(self):
        self.cluster.launch()
        self.start_gateway()
        self.call(200, "GET", "/v1/voyages")
        self.cluster.stop()
        self.cluster.dir.rename(self.cluster.tmp / "former")
        self.cluster.launch()
        (self.cluster.tmp / "former/gateway-token").rename(self.cluster.dir / "gateway-token")
        wait_until(lambda: self.exchange("PUT", "/v1/bookings/1")[0] != 401, "the gateway has its token again")
        self.assertEqual(self.put(503, 1), "bad_config")
        for path in ("/readyz", "/metrics", "/receipt"):
            self.assertEqual(self.exchange("GET", path)[0], 503, path)
        self.assertEqual([event["type"] for event in self.changes()], ["opened"])
