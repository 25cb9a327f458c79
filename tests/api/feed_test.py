"""The change feed and the read model, while processes are killed. BREAKWATER_TRACE names a trace to use instead of a made one."""
import concurrent.futures
import contextlib
import glob
import http.client
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile

from api_rig import ROOT, Books, ApiTest, free_port, wait_until

import booking_oracle
import breakwater

HAS_LIBPQ = os.environ.get("BREAKWATER_HAS_LIBPQ") != "0"


class Feed(ApiTest):
    def test_a_stream_resumes_after_an_id_and_reports_an_expired_hold(self):
        self.start()
        self.start_gateway()
        self.call(201, "POST", "/v1/parties", {"voyage": "V", "class": "C", "bookings": [1, 2], "hold_s": 1})
        connection = self.connection()
        connection.request("GET", "/v1/changes?after=0", headers={"Accept": "text/event-stream", "Last-Event-ID": f"{self.slot}/0"})
        stream, told = connection.getresponse(), []
        while len(told) < 3:
            line = stream.readline().decode()
            if line.startswith("id: "):
                event = json.loads(stream.readline().removeprefix(b"data: "))
                self.assertEqual(event["id"], line[4:-1])
                told.append((event["type"], event["booking"], event["client"]))
        self.assertEqual(told, [("held", 2, "desk-1"), ("hold_expired", 1, "desk-1"), ("hold_expired", 2, "desk-1")])
        self.assertEqual(self.call(404, "GET", "/v1/bookings/1"), "hold_expired")

    def test_one_member_is_enough_also_across_a_reconfiguration_and_after_damage(self):
        self.start()
        self.reserve(1)
        self.change("--rotate", 1)
        self.reserve(2)
        self.run_words("status", "--wait")
        for number in (0, 1, 2):
            self.kill(number)
        events = self.changes()
        self.assertEqual([event["booking"] for event in events], [None, 1, 2])
        for file in ("store/data.mdb", "events.sqlite"):
            (self.dir / "followers/changes-1" / file).write_bytes(b"junk" * 9999)
            self.assertEqual(self.changes("--after", events[0]["slot"]), events[1:])
        journal = self.dir / "followers/changes-1/events.sqlite"
        self.assertIn(b'"booking":2', journal.read_bytes())
        journal.write_bytes(journal.read_bytes().replace(b'"booking":2', b'"booking":3'))
        self.assertEqual(self.changes(), events)
        self.kill(3)
        self.run_words("changes", "--timeout", 1, expect=3)

    def test_a_member_that_forges_slots_is_not_believed(self):
        self.start("--fault-injection", start=("--byzantine", "0=bad-transfer"))
        for number in range(1, 9):
            self.reserve(number)
        self.run_words("status", "--wait")
        for number in (1, 2, 3):
            self.kill(number)
        self.assertEqual(self.changes("--timeout", 2, expect=3), [])
        self.run_words("start", "--detach")
        events = self.changes()
        self.assertEqual([event["booking"] for event in events], [None, *range(1, 9)])
        shutil.rmtree(self.dir / "followers")
        self.kill(0)
        self.assertEqual(self.changes(), events)

    def test_one_member_that_lacks_the_history_does_not_make_it_gone(self):
        self.run_words("init", "--desks", 1)
        self.edit_cluster_file("checkpoint_interval = 128", "checkpoint_interval = 8")
        self.edit_cluster_file("log_window = 512", "log_window = 16")
        self.run_words("start", "--detach")
        self.kill(3)
        self.open("V", "C", 200)
        for number in range(1, 121):
            self.reserve(number)
            if number == 100:
                self.run_words("start", "--detach")
        self.run_words("status", "--wait")
        self.change("--rotate", 1)
        self.wait_for_votes(0, 1, 2, 3)
        self.reserve(121)
        self.run_words("status", "--wait")
        self.assertGreater(self.ask("log", "--replica", 3)["slots"][0]["sequence"], 1)
        for number in (0, 1, 2):
            self.kill(number)
        self.run_words("changes", "--timeout", 10, expect=3)
        self.run_words("start", "--detach")
        self.assertEqual([event["booking"] for event in self.changes()], [None, *range(1, 122)])

    def test_the_journal_is_on_the_disk_before_the_checkpoint_that_follows_it(self):
        """A loss of power takes SQLite's log. The store's checkpoint must then not be later than the journal."""
        self.start()
        self.start_gateway()
        for number in range(130):
            self.put(201, number)
        self.read(200, "/v1/voyages/V")
        self.gateway.kill()
        self.gateway.wait()
        shutil.copy(self.dir / "followers/gateway-1/events.sqlite", self.tmp / "synced")
        with contextlib.closing(sqlite3.connect(self.tmp / "synced")) as journal:
            self.assertGreaterEqual(journal.execute("SELECT last FROM span").fetchone()[0], 128)

    def test_a_corrupted_journal_gives_no_answer_that_looks_whole(self):
        self.start()
        self.start_gateway()
        for first in range(0, 240, 16):
            self.open(f"W{first}", "C", 16)
            self.call(201, "POST", "/v1/parties", {"voyage": f"W{first}", "class": "C", "bookings": list(range(first, first + 16))})
        self.read(200, "/v1/voyages")
        with contextlib.closing(sqlite3.connect(self.dir / "followers/gateway-1/events.sqlite")) as journal, journal:
            journal.execute("UPDATE events SET json = replace(json, 'C-3', 'C-4') WHERE slot = ?", [self.slot])
        self.assertEqual(self.call(503, "GET", f"/v1/changes?follow=false&after={self.slot - 1}"), "journal")
        with self.assertRaises(http.client.IncompleteRead):
            self.exchange("GET", "/v1/changes?follow=false")

    def test_a_journal_that_lacks_a_row_gives_no_answer_that_looks_whole(self):
        self.start()
        self.start_gateway()
        slots = []
        for number in range(1, 6):
            self.put(201, number)
            slots.append(self.slot)
        self.read(200, "/v1/voyages")
        for lost, before, whole in ((slots[1], slots[0], slots[1]), (slots[4], slots[2], slots[4])):  # in the middle, and the last
            with contextlib.closing(sqlite3.connect(self.dir / "followers/gateway-1/events.sqlite")) as journal, journal:
                journal.execute("DELETE FROM events WHERE slot = ?", [lost])
            self.assertEqual(self.call(503, "GET", f"/v1/changes?follow=false&after={before}"), "journal")
            self.events(f"/v1/changes?follow=false&after={whole}")
        for has_span in (True, False):
            self.stop_gateway()
            if not has_span:
                with contextlib.closing(sqlite3.connect(self.dir / "followers/gateway-1/events.sqlite")) as journal, journal:
                    journal.execute("DELETE FROM span")
            self.start_gateway()
            self.read(200, "/v1/voyages")
            self.assertEqual([event["booking"] for event in self.events() if event["type"] == "reserved"], [1, 2, 3, 4, 5])

    def test_a_journal_that_goes_back_is_filled_again(self):
        self.start()
        self.start_gateway()
        self.put(201, 1)
        self.read(200, "/v1/voyages")
        file, before = self.dir / "followers/gateway-1/events.sqlite", self.slot
        with contextlib.closing(sqlite3.connect(file)) as journal, contextlib.closing(sqlite3.connect(":memory:")) as copy:
            journal.backup(copy)
            self.put(201, 2)
            self.read(200, "/v1/voyages")
            copy.backup(journal)
        self.assertEqual(self.call(503, "GET", f"/v1/changes?follow=false&after={before}"), "journal")
        self.put(201, 3)
        self.read(200, "/v1/voyages")
        self.assertEqual([event["booking"] for event in self.events() if event["type"] == "reserved"], [1, 2, 3])

    def test_a_restore_reaches_a_paused_gateway_and_a_slow_reader(self):
        self.start()
        self.start_gateway()
        self.open("W", "C", 4800)
        for first in range(1000, 5800, 16):  # more than a pipe and a page hold
            self.call(201, "POST", "/v1/parties", {"voyage": "W", "class": "C", "bookings": list(range(first, first + 16))})
        self.change("--rotate", 1)
        self.wait_for_votes(0)
        self.run_words("store", "export", "--replica", 0, self.tmp / "snapshot")
        for number in range(1, 6):
            self.put(201, number)
        self.read(200, "/v1/voyages")
        slow = self.begin("changes", "--json")
        slow.stdout.readline()
        self.gateway.send_signal(signal.SIGSTOP)
        self.addCleanup(self.gateway.send_signal, signal.SIGCONT)
        self.run_words("stop")
        self.ask("group", "restore", self.tmp / "snapshot")
        self.run_words("start", "--detach")
        with contextlib.closing(self.connection()) as caller:
            caller.request("GET", f"/v1/bookings/1?after={self.reserve(9)['sequence']}")
            self.gateway.send_signal(signal.SIGCONT)
            self.assertIn(caller.getresponse().status, (404, 503))
        slow.communicate(timeout=120)
        self.assertNotEqual(slow.returncode, 0)

    def test_a_feed_reader_of_a_restored_group_outlives_a_missing_cluster_file(self):
        self.start()
        self.change("--rotate", 1)
        self.wait_for_votes(0)
        self.run_words("store", "export", "--replica", 0, self.tmp / "snapshot")
        self.run_words("stop")
        self.ask("group", "restore", self.tmp / "snapshot")
        self.run_words("start", "--detach")
        self.changes("--checkpoint")
        file = self.dir / "followers/changes-1/events.sqlite"
        (file.parent / "lock").unlink()
        with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as journal:
            journal.executescript("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE")  # holds it before its first try
            reader = self.begin("changes", "--checkpoint")
            wait_until((file.parent / "lock").exists, "it has read cluster.toml")
            (self.dir / "cluster.toml").rename(self.tmp / "away")
        complaint = reader.stderr.readline()
        (self.tmp / "away").rename(self.dir / "cluster.toml")
        self.assertIn("cluster.toml is missing", complaint)
        self.assertIn("opened", reader.communicate(timeout=120)[0])
        self.assertEqual(reader.returncode, 0)

    def test_python_ends_at_the_present_although_it_goes_on_writing(self):
        self.start()
        self.start_gateway()
        site = breakwater.Client(self.url)
        site.reserve(1, "V", suite_class="C")
        for number, _ in enumerate(site.changes(follow=False), 2):
            site.reserve(number, "V", suite_class="C")
        self.assertEqual(number, 3)

    def test_after_a_restore_history_is_gone_and_a_checkpoint_takes_its_place(self):
        self.start()
        self.start_gateway()
        self.put(201, 1)
        self.change("--rotate", 1)
        self.wait_for_votes(0)
        self.run_words("store", "export", "--replica", 0, self.tmp / "snapshot")
        self.put(201, 2)
        site = breakwater.Client(self.url)
        for _ in range(20):  # more slots than the restored group will have
            site.confirm(2)
        self.assertEqual(self.call(503, "GET", "/v1/changes?after=1/399999999"), "behind")
        idle = self.begin("changes", "--json", "--follow", "--after", self.changes()[-1]["slot"])
        self.assertTrue(json.loads(idle.stdout.readline())["connected"])
        for number in (3, 4):  # the same backup twice
            self.read(200, "/v1/voyages/V")
            model = ("changes", "--to", f"sqlite:{self.tmp}/{number}")
            self.run_words(*model, "--checkpoint")
            self.events("/v1/checkpoint")
            void = json.loads(self.exchange("GET", f"/v1/changes?follow=false&after={self.slot}")[1].splitlines()[-1])["after"]
            self.run_words("stop")
            self.ask("group", "restore", self.tmp / "snapshot")
            self.assertIn("was restored", self.run_words("changes", "--json", "--follow", "--after", void, expect=1)[1])
            self.run_words("start", "--detach")
            self.slot = self.reserve(number)["sequence"]
            self.read(200, f"/v1/bookings/{number}")  # at once, and not from the void history, which has that slot too
            self.assertEqual(self.read(200, "/v1/voyages/V")["suites"][1]["booking"], number)
            self.assertEqual(self.call(410, "GET", "/v1/changes?after=0"), "history_gone")
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={void}"), "restored")
            self.assertEqual(Books(self.events("/v1/checkpoint")).suites, {("V", "C-1"): 1, ("V", "C-2"): number})
            self.assertIn("was restored", self.run_words(*model, expect=1)[1])
        self.assertIsNone(site.booking(2))
        self.assertIn("was restored", idle.communicate(timeout=120)[1])
        self.assertIn("history is gone", self.run_words("changes", "--to", f"sqlite:{self.tmp}/new", expect=1)[1])


class Trace(ApiTest):
    def test_postgresql_out_of_reach_gets_one_line(self):
        self.start()
        said = self.run_words("changes", "--to", f"postgresql:///site?host={self.tmp}", expect=2)[1]
        self.assertRegex(said, r"\A.*PostgreSQL: .*\n\Z" if HAS_LIBPQ else r"\A.*built without PostgreSQL.*libpq.*\n\Z")

    def start_postgresql(self):
        """The server refuses to run as root. Returns the address, or None if the test must do without it."""
        if not HAS_LIBPQ:
            return print("\nskipped: PostgreSQL, because the program was built without libpq", file=sys.stderr)
        found = glob.glob("/usr/lib/postgresql/*/bin/initdb") or [os.path.realpath(path) for path in [shutil.which("initdb")] if path]
        if not found:
            return print("\nskipped: PostgreSQL, because its server is not installed (Debian: scripts/setup --test-tools)", file=sys.stderr)
        self.programs, data_dir = os.path.dirname(found[0]), tempfile.mkdtemp(prefix="breakwater-postgresql-")
        self.addCleanup(shutil.rmtree, data_dir)
        user = {"user": "nobody"} if os.getuid() == 0 else {}
        if user:
            shutil.chown(data_dir, "nobody")
        subprocess.run([found[0], "-D", data_dir, "-U", "site", "-A", "trust", "-N"], check=True, stdout=subprocess.DEVNULL, cwd=data_dir, **user)
        server = subprocess.Popen([self.programs + "/postgres", "-D", data_dir, "-k", data_dir, "-h", ""], stderr=subprocess.DEVNULL, cwd=data_dir, **user)
        self.addCleanup(lambda: (server.send_signal(2), server.wait()))
        address = f"postgresql:///postgres?host={data_dir}&user=site"
        wait_until(lambda: subprocess.run([self.programs + "/pg_isready", "-q", "-d", address]).returncode == 0, "PostgreSQL is ready")
        return address

    def rows(self, target, sql):
        if target.startswith("sqlite:"):
            with contextlib.closing(sqlite3.connect(target[7:])) as database:
                return [tuple("" if value is None else str(value) for value in row) for row in database.execute(sql)]
        out = subprocess.check_output([self.programs + "/psql", "-XAt", "-c", sql, target], text=True)
        return [tuple(line.split("|")) for line in out.splitlines()]

    def test_the_books_agree_while_replicas_gateways_and_read_models_are_killed(self):
        trace = os.environ.get("BREAKWATER_TRACE", self.tmp / "trace.csv")
        if "BREAKWATER_TRACE" not in os.environ:
            trace.write_bytes(subprocess.check_output([sys.executable, ROOT / "tests/oracle/make_trace.py", "7", "1500"]))
        commands = booking_oracle.read(trace)
        self.start()
        addresses = [f"127.0.0.1:{free_port()}" for _ in range(2)]
        gateways = []
        for address in addresses:
            self.start_gateway("--listen", address, "--operator", "operator")
            gateways.append(self.gateway)
        classes = sorted({(voyage, suite_class) for _, voyage, suite_class, _ in commands})
        for voyage, suite_class in classes:
            self.call(201, "PUT", f"/v1/voyages/{voyage}/classes/{suite_class}", {"suites": 20})
        targets = list(filter(None, [f"sqlite:{self.tmp}/books", self.start_postgresql()]))
        models = [self.begin("changes", "--follow", "--to", target) for target in targets]
        site = breakwater.Client(*("http://" + address for address in addresses), timeout_s=120)
        told, done = {}, []

        def sell(desk):
            for action, voyage, suite_class, number in commands:
                if number % 16 != desk:
                    continue
                try:
                    told[number] = site.reserve(number, voyage, suite_class=suite_class) if action == "reserve" else getattr(site, action)(number)
                except breakwater.Refused as refusal:
                    self.assertIn(refusal.reason, ("sold_out", "booking_exists", "unknown_booking"))
                done.append(number)

        def keep_books():
            books = Books()
            for event in site.changes():
                if event["voyage"] == "the end":
                    return books
                books.take(event)

        with concurrent.futures.ThreadPoolExecutor(17) as pool:
            books, desks = pool.submit(keep_books), [pool.submit(sell, desk) for desk in range(16)]
            for turn in range(6):
                wait_until(lambda: len(done) > (turn + 1) * len(commands) / 8 or all(desk.done() for desk in desks), "bookings go on")
                for victim in (gateways[turn % 2], *models):
                    self.assertIsNone(victim.poll())
                    victim.kill()
                    victim.wait()
                if turn % 2:
                    self.kill(turn // 2)
                    self.run_words("start", "--detach")
                self.start_gateway("--listen", addresses[turn % 2])
                gateways[turn % 2] = self.gateway
                models = [self.begin("changes", "--follow", "--to", target) for target in targets]
            concurrent.futures.wait(desks)
            self.open("the end", "C", 1)
            for desk in desks:
                desk.result()
            occupied = books.result().occupied()

        self.assertEqual(occupied, {(b.voyage, b.suite): (b.number, b.state) for b in told.values() if b})
        # The log's results come from the audit's own replay of a member's store.
        self.run_words("status", "--wait")
        audited = {}
        for slot in self.ask("log", "--replica", 3)["slots"]:
            for command, outcome in zip(slot["commands"], slot["results"]):
                kind, result = command["command"]["kind"], outcome["result"]
                if result and not outcome.get("repeated") and kind in ("reserve", "confirm", "cancel"):
                    audited[result["voyage"], result["suite"]] = {"reserve": "reserved", "confirm": "confirmed"}.get(kind), result["booking"]
        self.assertEqual(occupied, {suite: (booking, state) for suite, (state, booking) in audited.items() if state})
        questions = re.findall(r"^    (SELECT .*?;)", (ROOT / "docs/booking-site.md").read_text(), re.MULTILINE | re.DOTALL)
        self.assertEqual(len(questions), 3)
        for target in targets:
            wait_until(lambda: self.rows(target, "SELECT 1 FROM voyages WHERE voyage = 'the end'"), target + " is up to date")
            rows = self.rows(target, "SELECT voyage, s.suite, booking, state FROM suites s JOIN bookings USING (booking, voyage)")
            self.assertEqual(occupied, {(voyage, suite): (int(booking), state) for voyage, suite, booking, state in rows})
            for question in questions:
                self.rows(target, question)
        print(f"\n{len(commands)} commands, {len(occupied)} suites taken", file=sys.stderr)
        self.expect_sound()
