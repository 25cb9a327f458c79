"""The SQL tables that `changes --to` keeps. BREAKWATER_TRACE names a trace to use instead of a made one."""

import concurrent.futures
import contextlib
import os
import re
import sqlite3
import sys
import threading
import unittest

import breakwater
from booking.oracle import booking_oracle
from gateway.api.books import Books
from gateway.api.case import ApiTest
from gateway.api.postgresql import PGBOUNCER, CommitCutter, Postgresql, why_no_postgresql
from rig import ROOT, TIMEOUT_S, free_port, full_tier, wait_until, why_missing
from rig.replay import make_trace

postgresql = None


def setUpModule():
    global postgresql
    if why_no_postgresql():
        return print("\nskipped: " + why_no_postgresql(), file=sys.stderr)
    postgresql = Postgresql()
    unittest.addModuleCleanup(postgresql.close)


class Sql(ApiTest):
    def start_small(self):
        self.cluster.init()
        self.cluster.start()
        self.cluster.open("V", "C", 20)

    def new_targets(self, name):
        return [
            f"sqlite:{self.cluster.tmp}/{name}",
            *([postgresql.url(postgresql.new_database())] if postgresql else []),
        ]

    def rows(self, target, sql):
        if not target.startswith("sqlite:"):
            return postgresql.rows(target, sql)
        with contextlib.closing(sqlite3.connect(target[7:], timeout=TIMEOUT_S)) as database, database:
            return [tuple("" if value is None else str(value) for value in row) for row in database.execute(sql)]

    def wait_for_booking(self, target, booking):
        wait_until(
            lambda: self.rows(target, f"SELECT 1 FROM bookings WHERE booking = '{booking}'"),
            f"{target} has booking {booking}",
        )

    def test_names_stay_text_and_a_large_transaction_is_whole(self):
        self.start_small()
        name = '{"a\\b,c"}'
        word = name.replace(",", "\\,")
        self.cluster.open(word, "NULL", 10000)
        self.cluster.run("book", "reserve", "--voyage", word, "--class", "NULL", "--booking", "NULL")
        for target in self.new_targets("books"):
            self.cluster.run("changes", "--to", target)
            self.assertEqual(self.rows(target, "SELECT count(*) FROM suites WHERE class = 'NULL'"), [("10000",)])
            self.assertEqual(self.rows(target, "SELECT voyage FROM suites WHERE booking = 'NULL'"), [(name,)])

    @full_tier
    def test_a_booking_is_one_event_and_one_row_on_any_number_of_voyages(self):
        self.start_small()
        self.start_gateway("--operator", "operator")
        nights = [f"N{night}" for night in range(128, 0, -1)]
        with concurrent.futures.ThreadPoolExecutor(16) as pool:

            def open_night(night):
                with contextlib.closing(self.connection()) as connection:
                    body = '{"names": ["S1", "S2"]}'
                    connection.request(
                        "PUT",
                        f"/v1/voyages/{night}/classes/{'D' if night == 'N1' else 'C'}",
                        body,
                        {"Authorization": "Bearer " + self.token},
                    )
                    return connection.getresponse().status

            self.assertEqual(set(pool.map(open_night, nights)), {201})
        for _ in range(2):  # the repeat has no event
            self.put(201, "long", key="k", voyages=nights, suite="S1", hold_s=100)
        self.call(200, "POST", "/v1/bookings/long/prolong", {"hold_s": 200})
        self.put(201, "moved", voyages=["N4", "N3"], suite="S2")
        self.call(200, "POST", "/v1/bookings/moved/change", {"voyages": ["N2", "N1", "N3"], "suite": "S2"})
        self.put(201, "007", voyages=["N5", "N6"])
        self.call(200, "DELETE", "/v1/bookings/007")
        self.put(201, "007", key="again", voyage="N7")
        self.put(201, "7", voyage="N8")
        self.put(201, "waits", voyage="N3", wait=True)
        for voyage in ("N2", "N8"):
            self.call(200, "POST", f"/v1/voyages/{voyage}/close", {"voyage": voyage})
        self.call(200, "POST", "/v1/bookings/moved/confirm")
        self.call(200, "POST", "/v1/voyages/N128/close", {"voyage": "N128"})
        self.call(200, "POST", "/v1/voyages/N3/suites/S1/close")
        held, prolonged = [
            event for event in self.changes() if event["booking"] == "long" and event["type"] != "suite_closed"
        ]
        self.assertEqual(
            (held["voyage"], held["voyages"], held["client"], prolonged["type"]),
            ("N128", nights, "desk-1", "prolonged"),
        )
        self.assertIn(
            " voyage=N2,N1,N3 class=C suite=S2 booking=moved client=desk-1 from_voyage=N4,N3 ",
            self.cluster.run("changes").stdout,
        )

        voyages = {
            "007": ["N7"],
            "long": [n for n in nights if n not in ("N2", "N8", "N128")],
            "moved": ["N1", "N3"],
            "waits": ["N3"],
        }
        bookings = {
            ("007", "N7", "C", "S2", "reserved", ""),
            ("long", "N127", "C", "S1", "held", prolonged["hold_expires"]),
            ("moved", "N1", "D", "S2", "confirmed", ""),
            ("waits", "N3", "C", "", "waiting", ""),
        }
        occupied = {
            (voyage, suite, booking) for booking, _, _, suite, *_ in bookings if suite for voyage in voyages[booking]
        }
        for words, ended in (((), {("7", "N8", "C", "S2", "reserved", "")}), (("--checkpoint",), set())):
            for target in self.new_targets(len(words)):
                self.cluster.run("changes", "--to", target, *words)
                self.assertEqual(
                    set(self.rows(target, "SELECT booking, voyage, class, suite, state, hold_expires FROM bookings")),
                    bookings | ended,
                )
                self.assertEqual(
                    self.rows(target, "SELECT booking, voyage FROM booking_voyages ORDER BY booking, position"),
                    [(booking, voyage) for booking in voyages for voyage in voyages[booking]],
                )
                self.assertEqual(
                    set(
                        self.rows(
                            target,
                            "SELECT voyage, suite, booking FROM suites JOIN voyages v USING (voyage) "
                            "WHERE booking IS NOT NULL AND NOT v.closed",
                        )
                    ),
                    occupied,
                )
                self.assertEqual(self.rows(target, "SELECT voyage, suite FROM suites WHERE closed"), [("N3", "S1")])

    def test_a_role_that_cannot_create_tables_keeps_them_up_to_date(self):
        if not postgresql:
            self.skipTest(why_no_postgresql())
        self.start_small()
        target = postgresql.url(postgresql.new_database())
        self.cluster.run("changes", "--to", target)
        self.rows(
            target,
            "REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE ROLE writer LOGIN PASSWORD 'word'; "
            "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO writer",
        )
        self.cluster.reserve(1)
        self.cluster.run("changes", "--to", target.replace("site@", "writer:word@"))
        self.assertEqual(self.rows(target, "SELECT booking FROM bookings"), [("1",)])

        self.rows(target, "CREATE SCHEMA second")  # it comes before the tables in `public`, and gets its own
        self.cluster.run("changes", "--to", target + "&options=-csearch_path%3Dsecond,public")
        self.assertEqual(self.rows(target, "SELECT booking FROM second.bookings"), [("1",)])

    def test_a_mistake_at_the_start_gets_one_line(self):
        self.cluster.init()

        def complaint(target):
            return self.cluster.run("changes", "--follow", "--to", target, expect=2).stderr

        without_libpq = os.environ.get("BREAKWATER_HAS_LIBPQ") == "0"
        self.assertRegex(
            complaint(f"postgresql:///site?host={self.cluster.tmp}"),
            r"\A.*built without PostgreSQL.*libpq.*\n\Z" if without_libpq else r"\A.*PostgreSQL: .*\n\Z",
        )
        if postgresql:
            self.assertRegex(
                complaint(postgresql.url("postgres").replace("site@", "other:wrong@")),
                r"\A.*password authentication failed.*\n\Z",
            )
        for target in self.new_targets("old"):
            self.rows(
                target,
                "CREATE TABLE progress (one INTEGER PRIMARY KEY, cluster TEXT, slot BIGINT, line BIGINT, name TEXT)",
            )
            self.rows(target, "INSERT INTO progress VALUES (1, 'c', 9, 0, 'n')")
            self.assertRegex(complaint(target), r"\A.*another version of Breakwater.*name an empty one\n\Z")

    @full_tier
    def test_no_event_is_lost_or_repeated_when_the_database_fails(self):
        """An `opened` that is applied twice breaks a primary key."""
        if not postgresql:
            self.skipTest(why_no_postgresql())
        self.start_small()
        self.cluster.reserve(1)
        for words, plan in (
            ((), ["lose", "hide", "pass", "lose", "pass", "hide"]),
            (("--checkpoint",), ["pass", "lose", "pass", "hide"]),
        ):
            database = postgresql.new_database()
            target = postgresql.url(database)
            with contextlib.closing(CommitCutter(postgresql.port, plan)) as cutter:
                done = self.cluster.run("changes", "--to", postgresql.url(database, cutter.port), *words)
            self.assertEqual(cutter.plan, [])
            self.assertIn("events applied: 2\n", done.stdout)
            self.assertRegex(done.stderr, r"; reconnecting\n.*reconnected; the database is at slot [1-9]\d*\n\Z")
            self.assertEqual(
                self.rows(target, "SELECT booking, suite FROM suites WHERE booking IS NOT NULL"), [("1", "C-1")]
            )
        with contextlib.closing(CommitCutter(postgresql.port, ["lose"] * 99)) as cutter:
            self.assertIn(
                "run this again",
                self.cluster.run(
                    "changes", "--timeout", 0.2, "--to", postgresql.url(database, cutter.port), expect=2
                ).stderr,
            )

        follower = self.cluster.begin("changes", "--follow", "--to", target)
        self.cluster.reserve(2)
        self.wait_for_booking(target, 2)
        ((before,),) = self.rows(target, "SELECT slot FROM progress")
        postgresql.stop()
        self.cluster.reserve(3)
        complaint = follower.stderr.readline()
        postgresql.start()
        self.assertIn("reconnecting", complaint)
        self.wait_for_booking(target, 3)
        self.rows(
            target, f"UPDATE progress SET slot = {before}; DELETE FROM bookings WHERE booking = '3'"
        )  # as after a failover
        self.cluster.reserve(4)
        self.wait_for_booking(target, 4)
        self.assertEqual(
            self.rows(target, "SELECT booking FROM bookings ORDER BY booking"), [("1",), ("2",), ("3",), ("4",)]
        )

    def test_several_runs_at_once_work_also_through_pgbouncer(self):
        self.start_small()
        targets = self.new_targets("books")
        if postgresql and PGBOUNCER:
            pool, port = postgresql.start_pool()
            self.enterContext(pool)
            self.addCleanup(pool.kill)
            targets.append(postgresql.url(postgresql.new_database(), port))
        elif postgresql:
            print(f"\nskipped: the run through PgBouncer: {why_missing('pgbouncer')}", file=sys.stderr)
        for turn, target in enumerate(targets, 1):
            followers = [self.cluster.begin("changes", "--follow", "--to", target) for _ in range(2)]
            self.cluster.reserve(turn)
            self.cluster.run("changes", "--to", target)
            self.cluster.reserve(f"next-{turn}")
            self.wait_for_booking(target, f"next-{turn}")
            for follower in followers:
                self.assertIsNone(follower.poll())
                follower.terminate()
                follower.wait()
            self.assertEqual(self.rows(target, "SELECT count(*) FROM bookings"), [(str(2 * turn),)])
        if len(targets) == 3:  # psql gets the session that the runs have used
            self.assertEqual(
                self.rows(
                    target,
                    "SELECT name FROM pg_prepared_statements UNION SELECT locktype FROM pg_locks WHERE "
                    "locktype = 'advisory' "
                    "UNION SELECT name FROM pg_settings WHERE source = 'session' AND name NOT IN "
                    "('application_name', 'client_encoding')",
                ),
                [],
            )

    @full_tier
    def test_the_books_agree_while_replicas_gateways_and_read_models_are_killed(self):
        commands = booking_oracle.read(os.environ.get("BREAKWATER_TRACE") or make_trace(self.cluster, 7, 480))
        self.cluster.launch()
        addresses = [f"127.0.0.1:{free_port()}" for _ in range(2)]
        gateways = [self.start_gateway("--listen", address, "--operator", "operator").process for address in addresses]
        classes = sorted({(voyage, suite_class) for _, voyages, suite_class, _ in commands for voyage in voyages})
        for voyage, suite_class in classes:
            self.call(201, "PUT", f"/v1/voyages/{voyage}/classes/{suite_class}", {"suites": 20})
        targets = self.new_targets("books")
        models = [self.cluster.begin("changes", "--follow", "--to", target) for target in targets]
        site = self.site(*("http://" + address for address in addresses), timeout_s=TIMEOUT_S)
        told, done = {}, []
        share, permits = (
            len(commands) // 6 + 1,
            threading.Semaphore(0),
        )  # each turn of kills gets its share of the commands

        def sell(desk):
            for action, voyages, suite_class, number in commands:
                if int(number) % 16 != desk:
                    continue
                self.assertTrue(permits.acquire(timeout=TIMEOUT_S))
                try:
                    told[number] = (
                        site.reserve(number, voyages, suite_class=suite_class)
                        if action == "reserve"
                        else getattr(site, action)(number)
                    )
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
                permits.release(share)
                wait_until(lambda: len(done) > turn * share or all(desk.done() for desk in desks), "bookings go on")
                for victim in (gateways[turn % 2], *models):
                    self.assertIsNone(victim.poll())
                    victim.kill()
                    victim.wait()
                if turn % 2:
                    self.cluster.kill(turn // 2)
                    self.cluster.start()
                gateways[turn % 2] = self.start_gateway("--listen", addresses[turn % 2]).process
                models = [self.cluster.begin("changes", "--follow", "--to", target) for target in targets]
            concurrent.futures.wait(desks)
            self.cluster.open("the end", "C", 1)
            for desk in desks:
                desk.result()
            occupied = books.result().occupied()

        self.assertEqual(
            occupied,
            {
                (voyage, b.suite): (b.id, b.state)
                for b in told.values()
                if b and b.state != "cancelled"
                for voyage in b.voyages
            },
        )
        # The log's results come from the audit's own replay of a member's store.
        self.cluster.run("status", "--wait")
        audited = {}
        for slot in self.cluster.ask("log", "--id", 3)["slots"]:
            for command, outcome in zip(slot["commands"], slot["results"], strict=True):
                kind, result = command["command"]["kind"], outcome["result"]
                if result and not outcome.get("repeated") and kind in ("reserve", "confirm", "cancel"):
                    for voyage in result["voyages"]:
                        audited[voyage, result["suite"]] = (
                            {"reserve": "reserved", "confirm": "confirmed"}.get(kind),
                            result["booking"],
                        )
        self.assertEqual(occupied, {suite: (booking, state) for suite, (state, booking) in audited.items() if state})
        questions = re.findall(
            r"^(SELECT .*?;)", (ROOT / "docs/integrate/feed.md").read_text(), re.MULTILINE | re.DOTALL
        )
        self.assertEqual(len(questions), 5)
        for target in targets:
            wait_until(
                lambda: self.rows(target, "SELECT 1 FROM voyages WHERE voyage = 'the end'"), target + " is up to date"
            )
            rows = self.rows(
                target,
                "SELECT voyage, s.suite, booking, state FROM suites s JOIN booking_voyages USING (booking, voyage) "
                "JOIN (SELECT booking, state FROM bookings) b USING (booking)",
            )
            self.assertEqual(occupied, {(voyage, suite): (booking, state) for voyage, suite, booking, state in rows})
            for question in questions:
                self.rows(target, question)
        print(f"\n{len(commands)} commands, {len(occupied)} suites taken", file=sys.stderr)
        self.load.expect_sound()
