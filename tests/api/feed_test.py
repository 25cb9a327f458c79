"""The change feed, while processes are killed and files are damaged."""
import contextlib
import http.client
import json
import shutil
import sqlite3

from api_rig import Books, ApiTest, wait_until


class Feed(ApiTest):
    def test_a_group_at_its_capacity_and_a_checkpoint_of_many_pages(self):
        self.start(settings={"max_suites": 6000})
        trace = self.tmp / "trace.csv"
        trace.write_text("date,action,voyage,class,booking\n" + "".join(f"2030-01-01,reserve,T{n % 2},A,t{n}\n" for n in range(900)))
        self.ask("replay", trace, "--capacity", "A=450", "--desks", 1, "--bundle", 64)
        self.start_gateway("--operator", "operator")
        self.assertEqual(self.call(409, "PUT", "/v1/voyages/W/classes/C", {"suites": 5101}), "capacity_reached")
        self.call(201, "PUT", "/v1/voyages/W/classes/C", {"suites": 100})
        self.read(200, "/v1/voyages/W")
        state = Books(self.events("/v1/checkpoint")).occupied()
        self.assertEqual((len(state), state), (900, Books(self.events()).occupied()))
        self.assertEqual(Books(self.changes("--checkpoint")).occupied(), state)

    def test_a_stream_resumes_after_an_id_and_reports_an_expired_hold(self):
        self.start()
        self.start_gateway()
        self.call(201, "POST", "/v1/parties", {"voyage": "V", "class": "C", "bookings": ["1", "2"], "hold_s": 1})
        connection = self.connection()
        connection.request("GET", "/v1/changes?after=0", headers={"Accept": "text/event-stream", "Last-Event-ID": f"{self.slot}/0"})
        stream, told = connection.getresponse(), []
        while len(told) < 3:
            line = stream.readline().decode()
            if line.startswith("id: "):
                event = json.loads(stream.readline().removeprefix(b"data: "))
                self.assertEqual(event["id"], line[4:-1])
                told.append((event["type"], event["booking"], event["client"]))
        self.assertEqual(told, [("held", "2", "desk-1"), ("hold_expired", "1", "desk-1"), ("hold_expired", "2", "desk-1")])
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
        self.assertEqual([event["booking"] for event in events], [None, "1", "2"])
        for file in ("store/data.mdb", "events.sqlite"):
            (self.dir / "followers/changes-1" / file).write_bytes(b"junk" * 9999)
            self.assertEqual(self.changes("--after", events[0]["slot"]), events[1:])
        journal = self.dir / "followers/changes-1/events.sqlite"
        self.assertIn(b'"booking":"2"', journal.read_bytes())
        journal.write_bytes(journal.read_bytes().replace(b'"booking":"2"', b'"booking":"3"'))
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
        self.assertEqual([event["booking"] for event in events], [None, *map(str, range(1, 9))])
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
        self.run_words("store", "export", "--replica", 0, self.tmp / "snapshot")
        self.run_words("group", "request", self.tmp / "request", "--id", 3, "--lost")
        self.run_words("store", "import", "--replica", 3, self.tmp / "snapshot")
        self.change("--request", self.tmp / "request")
        self.wait_for_votes(0, 1, 2, 3)
        self.reserve(121)
        self.run_words("status", "--wait")
        self.assertGreater(self.ask("log", "--replica", 3)["slots"][0]["sequence"], 1)
        for number in (0, 1, 2):
            self.kill(number)
        self.run_words("changes", "--timeout", 10, expect=3)
        self.run_words("start", "--detach")
        self.assertEqual([event["booking"] for event in self.changes()], [None, *map(str, range(1, 122))])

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
            self.call(201, "POST", "/v1/parties", {"voyage": f"W{first}", "class": "C", "bookings": list(map(str, range(first, first + 16)))})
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
            self.assertEqual([event["booking"] for event in self.events() if event["type"] == "reserved"], ["1", "2", "3", "4", "5"])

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
        self.assertEqual([event["booking"] for event in self.events() if event["type"] == "reserved"], ["1", "2", "3"])

    def test_python_ends_at_the_present_although_it_goes_on_writing(self):
        self.start()
        self.start_gateway()
        site = self.site()
        site.reserve(1, "V", suite_class="C")
        for number, _ in enumerate(site.changes(follow=False), 2):
            site.reserve(number, "V", suite_class="C")
        self.assertEqual(number, 3)

    def test_after_a_restore_no_reader_goes_on_from_the_abandoned_history(self):
        self.start()
        self.start_gateway()
        self.put(201, 1)
        self.change("--rotate", 1)
        self.wait_for_votes(0)
        self.run_words("store", "export", "--replica", 0, self.tmp / "snapshot")
        self.put(201, 2)
        first_slot, old = self.slot, None
        for number in (3, 4):  # the same snapshot twice
            self.read(200, "/v1/voyages/V")
            model = ("changes", "--to", f"sqlite:{self.tmp}/{number}")
            self.run_words(*model, "--checkpoint")
            void = json.loads(self.exchange("GET", f"/v1/changes?follow=false&after={self.slot}")[1].splitlines()[-1])["after"]
            reader = self.begin("changes", "--json", "--follow", "--after", void)
            reader.stdout.readline()
            self.gateway.kill()
            self.gateway.wait()
            aside = self.restore(self.tmp / "snapshot", old=old)
            old = old or aside
            self.assertIn("before a restore", self.run_words("changes", "--follow", "--after", void, expect=1)[1])
            self.assertIn("before a restore", self.run_words(*model, expect=2)[1])
            shutil.copytree(aside / "followers", self.dir / "followers", dirs_exist_ok=True)  # as if only cluster.toml were new
            self.run_words("start", "--detach")
            self.start_gateway()
            self.put(201, number)
            self.assertEqual(self.read(200, "/v1/voyages/V")["suites"][1]["booking"], str(number))
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={first_slot}"), "history_gone")
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={void}"), "restored")
            self.assertEqual(Books(self.events("/v1/checkpoint")).suites, {("V", "C-1"): "1", ("V", "C-2"): str(number)})
            self.assertIn("holds another group now", reader.communicate(timeout=120)[1])
            self.assertEqual(reader.returncode, 2)
        self.assertIn("history is gone", self.run_words("changes", "--after", first_slot, expect=1)[1])
