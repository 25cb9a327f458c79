"""The gateway's contract, and what it does with hostile callers."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import resource
import signal
import socket
import sqlite3
import subprocess

from api_rig import ROOT, SESSION_WINDOW, Books, ApiTest, wait_until

from browser import Browser


def setUpModule():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 32768), hard))


class Bookings(ApiTest):
    def test_a_request_can_be_repeated_at_any_gateway(self):
        self.start()
        self.start_gateway()
        first = self.url
        self.start_gateway()
        made = self.put(201, 8841, url=first)
        self.assertEqual(made, {"booking": "8841", "voyage": "V", "voyages": ["V"], "class": "C", "suite": "C-1", "state": "reserved",
                                "owner": "desk-1", "slot": self.slot})
        self.assertEqual(self.read(200, "/v1/bookings/8841")["suite"], "C-1")
        self.assertEqual(self.put(200, 8841)["suite"], self.put(200, 8841, suite="C-1")["suite"])
        self.open("V", "D", 1)
        for other in ({"of": "D"}, {"suite": "C-2"}, {"hold_s": 60}):
            self.assertEqual(self.put(409, 8841, **other), "booking_exists")
        self.assertEqual(self.put(409, 2, suite="C-1"), "suite_taken")
        self.assertEqual((self.put(201, 2, of="D", hold_s=600)["state"], self.put(409, 3, of="D")), ("held", "sold_out"))
        for url in (first, self.url):
            self.assertEqual(self.call(200, "POST", "/v1/bookings/2/confirm", url=url)["state"], "confirmed")
        self.put(200, 2, of="D", hold_s=600)
        self.assertEqual(self.call(200, "DELETE", "/v1/bookings/8841")["state"], "cancelled")
        self.assertEqual((self.call(404, "DELETE", "/v1/bookings/8841"), self.read(404, "/v1/bookings/8841")), ("unknown_booking",) * 2)
        self.assertEqual(self.put(404, 4, voyage="W"), "unknown_voyage")
        for booking in ("x" * 65, "a%20b"):
            self.assertEqual(self.put(400, booking), "malformed")
        self.assertEqual(self.put(409, 5, hold_s=8 * 24 * 3600), "malformed")  # beyond max_hold_seconds
        self.assertEqual(self.call(403, "POST", "/v1/voyages/V/close"), "not_permitted")
        self.assertEqual(self.call(403, "DELETE", "/v1/bookings/2", Origin="http://evil.example"), "foreign_origin")

    def test_the_rules_of_a_site_reach_the_feed_the_read_model_and_the_audit(self):
        self.start("--engine", "raft")
        self.start_gateway("--operator", "operator")
        voyage, path = 'a "b"/ü', "/v1/voyages/a%20%22b%22%2F%C3%BC"
        self.call(201, "PUT", path + "/classes/C", {"suites": 2})
        party = {"voyage": voyage, "class": "C", "bookings": [1, 2, 3]}
        self.assertEqual(self.call(409, "POST", "/v1/parties", party), "sold_out")
        self.assertEqual(self.call(200, "PUT", path + "/classes/C", {"suites": 3})["suites"], 3)
        for status in (201, 200):
            self.assertEqual([one["suite"] for one in self.call(status, "POST", "/v1/parties", party)["bookings"]], ["C-1", "C-2", "C-3"])
        self.assertEqual([self.put(201, n, voyage=voyage, wait=True)["place"] for n in (5, 4, 6)], [1, 2, 3])
        self.assertEqual(self.call(409, "POST", "/v1/bookings/5/confirm"), "still_waiting")
        self.assertEqual(self.call(200, "POST", path + "/suites/C-1/close")["booking"], "1")
        for _ in range(2):
            self.assertEqual(self.call(200, "POST", "/v1/bookings/1/change", {"voyage": "V", "class": "C"})["suite"], "C-1")
        self.assertEqual(self.call(409, "POST", "/v1/bookings/1/change", {"voyage": voyage, "suite": "C-1"}), "suite_closed")
        self.assertEqual(self.call(200, "POST", path + "/suites/C-1/reopen")["booking"], "5")
        self.call(200, "DELETE", "/v1/bookings/2")
        self.assertEqual(self.put(200, 4, voyage=voyage, wait=True)["suite"], "C-2")
        self.assertEqual(self.read(200, path)["classes"], [{"class": "C", "suites": 3, "free": 0, "waiting": 1}])
        self.assertEqual(Books(self.events()).occupied(), Books(self.events("/v1/checkpoint")).occupied())
        self.assertEqual(self.call(200, "POST", path + "/close")["bookings"], 3)
        self.assertEqual((self.read(404, path), self.read(404, "/v1/bookings/3")), ("voyage_closed", "unknown_booking"))
        self.assertEqual([one["voyage"] for one in self.read(200, "/v1/voyages")["voyages"]], ["V"])
        events = self.events()
        self.assertEqual(" ".join(event["type"] for event in events), "opened opened extended" + 3 * " reserved" + 3 * " waitlisted" +
                         " suite_closed changed suite_reopened reserved cancelled reserved closed")
        self.assertEqual(self.changes(), events)
        self.run_words("changes", "--to", f"sqlite:{self.tmp}/books")
        with contextlib.closing(sqlite3.connect(self.tmp / "books")) as books:
            rows = [row for row, in books.execute("SELECT printf('%s|%s|%s', booking, suite, state) FROM bookings ORDER BY booking")]
        self.assertEqual(rows, ["1|C-1|reserved", "2|C-2|cancelled", "3|C-3|reserved", "4|C-2|reserved", "5|C-1|reserved", "6||waiting"])
        self.expect_sound()

    def test_what_may_have_happened_gets_504_and_what_was_not_sent_503(self):
        self.start()
        self.start_gateway("--timeout", 2)
        wait_until(lambda: self.exchange("PUT", "/v1/bookings/1", {"voyage": "V", "class": "C"})[0] < 300, "it books")
        paused = [self.pid(2), self.pid(3)]
        for pid in paused:
            os.kill(pid, signal.SIGSTOP)
        try:
            self.assertEqual(self.put(504, 2), "unknown")
        finally:
            for pid in paused:
                os.kill(pid, signal.SIGCONT)
        wait_until(lambda: self.exchange("GET", "/v1/bookings/2")[0] == 200, "it has happened")
        self.kill(2)
        self.kill(3)
        wait_until(lambda: self.exchange("DELETE", "/v1/bookings/9")[0] == 503, "the gateway sees that they are gone")
        self.assertEqual((self.put(503, 3), self.response.getheader("Retry-After")), ("no_quorum", "1"))
        self.call(200, "GET", "/v1/bookings/1")
        self.assertEqual(self.call(503, "GET", "/v1/bookings/1?after=1000"), "behind")
        self.run_words("start", "--detach")
        self.assertEqual(self.reserve(3)["result"]["suite"], "C-3")

    def test_it_is_not_ready_when_its_desk_cannot_write(self):
        self.start()
        self.start_gateway("--as", "desk-2")
        wait_until(lambda: self.exchange("GET", "/readyz")[0] == 200, "it is ready")
        self.ask("client", "revoke", "desk-2")
        self.call(503, "GET", "/readyz")

    def test_it_outlives_a_cluster_that_cannot_be_read(self):
        self.start()
        self.start_gateway()
        wait_until(lambda: self.exchange("GET", "/v1/voyages")[0] == 200, "it follows")
        file = self.dir / "cluster.toml"
        file.rename(self.tmp / "saved")
        file.symlink_to(file)  # even root cannot follow this
        try:
            for path in ("/readyz", "/receipt", "/metrics"):
                self.call(503, "GET", path)
        finally:
            (self.tmp / "saved").replace(file)
        self.put(201, 1)

    def test_writes_go_on_when_the_key_of_the_desk_is_replaced(self):
        """The gateway would wait longer than its callers do."""
        self.start()
        self.start_gateway("--as", "desk-2", "--timeout", 600)
        self.put(201, 1)
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            rotated = pool.submit(self.ask, "client", "rotate", "desk-2")

            def repeat(_):
                statuses, connection = set(), self.connection()
                while not rotated.done():
                    connection.request("PUT", "/v1/bookings/1", '{"voyage": "V", "class": "C"}', {"Authorization": f"Bearer {self.token}"})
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

    def test_the_description_is_valid_and_names_the_routes(self):
        self.run_words("init", "--desks", 1)
        self.start_gateway("--timeout", 0.05)
        (self.tmp / "api.json").write_bytes(self.exchange("GET", "/openapi.json")[1])
        for path, methods in json.loads((self.tmp / "api.json").read_text())["paths"].items():
            self.assertEqual(self.exchange("PATCH", re.sub("{.*?}", "1", path))[0], 405, path)
            self.assertEqual(set(self.response.getheader("Allow").lower().split(", ")) - {"head"}, set(methods), path)
        validator = ROOT / "build/tools/node_modules/.bin/validate-api"
        if not validator.exists():
            self.skipTest("the validator is not installed; run scripts/setup --test-tools")
        subprocess.run([validator, self.tmp / "api.json"], check=True, stdout=subprocess.DEVNULL)

    def test_a_gateway_serves_no_other_group_that_takes_its_directory(self):
        self.start()
        self.start_gateway()
        self.call(200, "GET", "/v1/voyages")
        self.run_words("stop")
        self.dir.rename(self.tmp / "former")
        self.start()
        (self.tmp / "former/gateway-token").rename(self.dir / "gateway-token")
        self.assertEqual(self.put(503, 1), "no_key")
        for path in ("/readyz", "/metrics", "/receipt"):
            self.assertEqual(self.exchange("GET", path)[0], 503, path)
        self.assertEqual([event["type"] for event in self.changes()], ["opened"])


class Receipts(ApiTest):
    def test_a_saved_page_checks_a_receipt_from_a_later_configuration(self):
        self.start("--engine", "raft")
        self.ask("client", "rotate", "desk-1")  # its requests now name their key
        self.start_gateway()
        self.put(201, 8841)
        self.assertEqual(self.call(404, "GET", "/v1/bookings/8841/receipt"), "no_signatures")
        (self.tmp / "page.html").write_bytes(self.exchange("GET", "/receipt")[1])
        self.change("--engine", "pbft", "--add", "127.0.0.1")
        self.assertEqual(self.call(404, "GET", "/v1/bookings/1/receipt"), "unknown_booking")
        voyages = [letter * 60 for letter in "WXYZ"]  # their booking has a long result, which the next request acknowledges
        for voyage in voyages:
            self.run_words("book", "--as", "operator", "open", "--voyage", voyage, "--class", "C", "--suites", 1)
        self.call(201, "PUT", "/v1/bookings/long", {"voyages": voyages, "class": "C"})
        self.assertEqual(self.exchange("GET", "/v1/bookings/long/receipt")[0], 200)
        status, receipt = self.exchange("GET", "/v1/bookings/8841/receipt")
        (self.tmp / "r").write_bytes(receipt)
        self.assertTrue(self.ask("receipt", "verify", self.tmp / "r", "--roster", self.dir / "cluster.toml")["proves"], status)
        self.stop_gateway()
        self.run_words("stop")
        browser = Browser(self.need("chromedriver"), self.tmp)
        self.addCleanup(browser.end)
        browser.begin()
        browser.open((self.tmp / "page.html").as_uri())
        browser.call("/timeouts", {"script": None})
        script = """
            const [files, done] = arguments, verdict = document.getElementById("verdict"), chooser = document.getElementById("file");
            const verdictOn = (content) => new Promise((told) => {
              const seen = new MutationObserver(() => verdict.textContent && (seen.disconnect(), told(verdict.textContent)));
              seen.observe(verdict, { childList: true });
              const chosen = new DataTransfer();
              chosen.items.add(new File([Uint8Array.from(content.match(/../g), (pair) => parseInt(pair, 16))], "r"));
              chooser.files = chosen.files;
              chooser.dispatchEvent(new Event("change"));
            });
            (async () => { const told = []; for (const one of files) told.push(await verdictOn(one)); done(told); })();"""
        files = [receipt, receipt + b"\0", receipt[:-1]]
        files += [receipt[:at] + bytes([byte ^ 1 << at % 8]) + receipt[at + 1:] for at, byte in enumerate(receipt)]
        good, *changed = [verdict for at in range(0, len(files), 50)  # each call is short, however long the receipt is
                          for verdict in browser.call("/execute/async", {"script": script, "args": [[file.hex() for file in files[at:at + 50]]]})]
        for words in ("is genuine", "Booking 8841: voyage V, suite C-1, reserved", "cancelled since", "configuration 2"):
            self.assertIn(words, good)
        self.assertEqual([at for at, verdict in enumerate(changed) if "is refused" not in verdict], [])
        self.assertEqual(browser.complaints(), [])


class Attacks(ApiTest):
    def connect(self):
        connection = socket.create_connection(("127.0.0.1", int(self.url.rsplit(":", 1)[1])), timeout=120)
        self.addCleanup(connection.close)
        return connection

    def counters(self):
        return self.ask("status", "--wait")["replicas"][0]["counters"]

    def wrk(self, path, *words):
        out = subprocess.check_output([self.need("wrk"), "-t1", "-d2s", "--timeout", "30s", *map(str, words), self.url + path], text=True,
                                      env={**os.environ, "BREAKWATER_TOKEN": self.token})
        self.assertNotIn("Socket errors", out)
        return int(re.search(r"(\d+) requests in", out)[1])

    def test_a_flood_shares_few_signatures_and_reads_cost_the_group_nothing(self):
        self.start()
        self.start_gateway()
        self.put(201, 1)
        self.read(200, "/v1/bookings/1")
        before = self.counters()
        self.assertGreater(self.wrk("/v1/bookings/1", "-c32"), 0)
        self.assertEqual(self.counters()["requests"], before["requests"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            flood = pool.submit(self.wrk, "/", "-c500", "-s", ROOT / "tests/api/book.lua")
            others = 0
            while not flood.done():
                others += 1
                self.ask("book", "--as", "desk-2", "show", "--booking", 1)
        self.assertLess(self.counters()["requests"] - before["requests"] - others, flood.result() / 10)
        self.assertEqual({replica["unplanned_view_changes"] for replica in self.replicas().values()}, {0})

    def test_another_desk_does_not_queue_behind_a_flood(self):
        """Time is counted in slots, because the flood also takes this machine's processors."""
        self.start()
        self.start_gateway("--as", "desk-2")
        trace = self.tmp / "trace.csv"
        trace.write_text("date,action,voyage,class,booking\n" + "".join(f"2026-01-01,reserve,W,C,{number}\n" for number in range(1, 101)))
        flood = subprocess.Popen([self.need("wrk"), "-t1", "-c1000", "-d600s", "-s", ROOT / "tests/api/book.lua", self.url, "--", "keys"],
                                 stdout=subprocess.DEVNULL, env={**os.environ, "BREAKWATER_TOKEN": self.token})
        self.addCleanup(lambda: (flood.kill(), flood.wait()))
        wait_until(lambda: self.counters()["requests"] > 20, "the flood has begun")
        self.assertEqual(self.ask("replay", trace, "--desks", 1, "--capacity", "default=100")["accepted"], 100)
        flood.kill()
        slots = [[command["client"] for command in slot["commands"]] for slot in self.ask("log", "--replica", 0)["slots"]]
        served = [at for at, clients in enumerate(slots) if "desk-1" in clients]
        waits = sorted(later - earlier for earlier, later in zip(served, served[1:]))
        self.assertGreater(sum(clients.count("desk-2") for clients in slots[served[0]:served[-1]]), 10 * len(served))
        self.assertLessEqual(waits[len(waits) // 2], 6)  # a few slots are open when its request arrives; no queue is before it
        self.assertEqual({replica["unplanned_view_changes"] for replica in self.replicas().values()}, {0})

    def test_slow_callers_are_dropped_and_idle_ones_are_kept(self):
        self.start()
        self.start_gateway()
        pooled = self.connection()
        pooled.request("GET", "/healthz")
        pooled.getresponse().read()
        slow = [self.connect() for _ in range(200)]
        for caller, rest in zip(slow, (b"", b"Content-Length: 99\r\n\r\n{", b"Transfer-Encoding: chunked\r\n\r\n1\r\n{") * 66):
            caller.sendall(b"PUT /v1/bookings/7 HTTP/1.1\r\nHost: localhost\r\n" + rest)
        self.put(201, 1)
        self.assertEqual({caller.recv(1) for caller in slow}, {b""})
        pooled.request("GET", "/healthz")
        self.assertEqual(pooled.getresponse().status, 200)

    def test_slow_readers_of_a_long_list_keep_nobody_from_reading(self):
        self.start()
        name = "x" * 58
        self.open("W", name, 10000)
        self.start_gateway()
        readers = []
        for number in range(45):  # each holds a copy of its own
            self.put(201, number)
            readers.append(self.connection())
            readers[-1].request("GET", f"/v1/voyages/W?after={self.slot}")
            readers[-1].response = readers[-1].getresponse()
            self.assertEqual(readers[-1].response.status, 200)
        self.assertEqual(len(self.read(200, "/v1/voyages/W")["suites"]), 10000)
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)):
            readers[0].response.read()

    def test_ten_thousand_idle_streams_keep_nobody_out(self):
        if resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 16384:
            self.skipTest("the limit on open files is below 16384 (ulimit -Hn)")
        self.start()
        self.start_gateway("--timeout", 60)
        self.put(201, 1)
        self.read(200, "/v1/bookings/1")
        streams = []
        for _ in range(50):
            streams += [self.connect() for _ in range(200)]
            for stream in streams[-200:]:
                stream.sendall(b"GET /v1/changes?after=%d HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n" % self.slot)
            self.assertEqual({stream.recv(12) for stream in streams[-200:]}, {b"HTTP/1.1 200"})
        self.put(201, 2)
        for stream in streams:
            text = b""
            while b'"booking":"2",' not in text:
                text += stream.recv(4096) or self.fail("a stream has ended")
        with open(f"/proc/{self.gateway.pid}/status") as status:
            self.assertLess(int(re.search(r"VmHWM:\s+(\d+)", status.read())[1]), 150 * 1024)
        self.gateway.send_signal(signal.SIGTERM)
        self.assertEqual(self.gateway.wait(120), 0)
