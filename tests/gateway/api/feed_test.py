"""The change feed, while processes are killed and files are damaged."""

import contextlib
import json
import shutil
import sqlite3

from gateway.api.books import Books
from gateway.api.case import ApiTest
from rig import TIMEOUT_S, full_tier, wait_until
from rig.replay import reserve_many


class Feed(ApiTest):
    @full_tier
    def test_a_group_at_its_capacity_and_a_checkpoint_of_many_pages(self):
        self.cluster.launch(settings={"max_suites": 6000})
        reserve_many(self.cluster, 900, "--desks", 1, "--bundle", 64)
        self.start_gateway("--operator", "operator")
        self.assertEqual(self.call(409, "PUT", "/v1/voyages/W/classes/C", {"suites": 5101}), "capacity_reached")
        self.call(201, "PUT", "/v1/voyages/W/classes/C", {"suites": 100})
        self.read(200, "/v1/voyages/W")
        state = Books(self.events("/v1/checkpoint")).occupied()
        self.assertEqual((len(state), state), (900, Books(self.events()).occupied()))
        self.assertEqual(Books(self.changes("--checkpoint")).occupied(), state)

    def test_a_stream_resumes_after_an_id_and_reports_an_expired_hold(self):
        self.cluster.launch()
        self.start_gateway()
        self.call(201, "POST", "/v1/parties", {"voyage": "V", "class": "C", "bookings": ["1", "2"], "hold_s": 1})
        connection = self.connection()
        connection.request(
            "GET",
            "/v1/changes?after=0",
            headers={**self.authorization, "Accept": "text/event-stream", "Last-Event-ID": f"{self.slot}/0"},
        )
        stream, told = connection.getresponse(), []
        while len(told) < 3:
            line = stream.readline().decode()
            if line.startswith("id: "):
                event = json.loads(stream.readline().removeprefix(b"data: "))
                self.assertEqual(event["id"], line[4:-1])
                told.append((event["type"], event["booking"], event["client"]))
        self.assertEqual(
            told, [("held", "2", "desk-1"), ("hold_expired", "1", "desk-1"), ("hold_expired", "2", "desk-1")]
        )
        self.assertEqual(self.call(404, "GET", "/v1/bookings/1"), "hold_expired")

    @full_tier
    def test_one_member_is_enough_also_across_a_reconfiguration_and_after_damage(self):
        self.cluster.launch()
        self.cluster.reserve(1)
        self.cluster.change("--rotate", 1)
        self.cluster.reserve(2)
        self.cluster.run("status", "--wait")
        for number in (0, 1, 2):
            self.cluster.kill(number)
        events = self.changes("--allow-stale")
        self.assertEqual([event["booking"] for event in events], [None, "1", "2"])
        for file in ("store/data.mdb", "events.sqlite"):
            (self.cluster.dir / "followers/changes-1" / file).write_bytes(b"junk" * 9999)
            self.assertEqual(self.changes("--allow-stale", "--after", events[0]["slot"]), events[1:])
        journal = self.cluster.dir / "followers/changes-1/events.sqlite"
        self.assertIn(b'"booking":"2"', journal.read_bytes())
        journal.write_bytes(journal.read_bytes().replace(b'"booking":"2"', b'"booking":"3"'))
        self.assertEqual(self.changes("--allow-stale"), events)
        self.cluster.kill(3)
        self.cluster.run("changes", "--allow-stale", "--timeout", 0.3, expect=3)

    def test_a_gateway_mends_a_journal_that_is_damaged_while_it_runs(self):
        self.cluster.launch(settings={"checkpoint_interval": 4})
        for number in range(6):
            self.cluster.reserve(number)
        self.start_gateway()
        events = wait_until(lambda: len(events := self.events()) == 7 and events, "the feed has all events")
        file = self.cluster.dir / "followers/gateway-1/events.sqlite"
        with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as journal:
            journal.execute("UPDATE events SET json = replace(json, 'C-2', 'C-9')")

        self.assertEqual(self.call(503, "GET", "/v1/changes?follow=false"), "journal")
        is_ready = self.exchange("GET", "/readyz?for=reads")[0] == 200
        self.assertTrue(not is_ready or self.events() == events)
        wait_until(lambda: self.exchange("GET", "/readyz?for=reads")[0] == 200, "the gateway is ready again")
        self.assertEqual(self.events(), events)

    def test_a_member_that_forges_slots_is_not_believed(self):
        self.cluster.launch("--fault-injection", start=("--byzantine", "0=bad-transfer"))
        for number in range(1, 9):
            self.cluster.reserve(number)
        self.cluster.run("status", "--wait")
        for number in (1, 2, 3):
            self.cluster.kill(number)
        self.assertEqual(self.changes("--timeout", 2, expect=3), [])
        self.cluster.start()
        events = self.changes()
        self.assertEqual([event["booking"] for event in events], [None, *map(str, range(1, 9))])
        shutil.rmtree(self.cluster.dir / "followers")
        self.cluster.kill(0)
        self.assertEqual(self.changes(), events)

    @full_tier
    def test_one_member_that_lacks_the_history_does_not_make_it_gone(self):
        self.cluster.init(settings={"checkpoint_interval": 8, "log_window": 16})
        self.cluster.start()
        self.cluster.kill(3)
        self.cluster.open("V", "C", 200)
        for number in range(1, 25):
            self.cluster.reserve(number)
        self.cluster.run("store", "export", "--id", 0, self.cluster.tmp / "snapshot")
        self.cluster.run("group", "request", self.cluster.tmp / "request", "--id", 3, "--lost")
        self.cluster.run("store", "import", "--id", 3, self.cluster.tmp / "snapshot")
        self.cluster.change("--request", self.cluster.tmp / "request")
        self.cluster.wait_for_votes(0, 1, 2, 3)
        self.cluster.reserve(25)
        self.cluster.run("status", "--wait")
        self.assertGreater(self.cluster.ask("log", "--id", 3)["slots"][0]["sequence"], 1)
        for number in (0, 1, 2):
            self.cluster.kill(number)
        self.cluster.run("changes", "--timeout", 5, expect=3)  # a learner that is stuck for 3 s looks for a checkpoint
        self.cluster.start()
        self.assertEqual([event["booking"] for event in self.changes()], [None, *map(str, range(1, 26))])

    def test_python_ends_at_the_present_although_it_goes_on_writing(self):
        self.cluster.launch()
        self.start_gateway()
        site = self.site()
        site.reserve(1, "V", suite_class="C")
        for number, _ in enumerate(site.changes(follow=False), 2):
            site.reserve(number, "V", suite_class="C")
        self.assertEqual(number, 3)

    @full_tier
    def test_after_a_restore_no_reader_goes_on_from_the_abandoned_history(self):
        self.cluster.launch()
        self.start_gateway()
        self.put(201, 1)
        self.cluster.change("--rotate", 1)
        self.cluster.wait_for_votes(0)
        self.cluster.run("store", "export", "--id", 0, self.cluster.tmp / "snapshot")
        self.put(201, 2)
        old = None
        for number in (3, 4):  # the same export twice
            saved_slot = self.slot
            self.read(200, "/v1/voyages/V")
            model = ("changes", "--to", f"sqlite:{self.cluster.tmp}/{number}")
            self.cluster.run(*model, "--checkpoint")
            void = json.loads(self.exchange("GET", f"/v1/changes?follow=false&after={self.slot}")[1].splitlines()[-1])[
                "after"
            ]
            reader = self.cluster.begin("changes", "--json", "--follow", "--after", void)
            reader.stdout.readline()
            self.gateway.kill()
            aside = self.cluster.restore([self.cluster.tmp / "snapshot"], old=old, accepts_losses=True)
            old = old or aside
            self.assertIn("before a restore", self.cluster.run("changes", "--follow", "--after", void, expect=1).stderr)
            self.assertIn("before a restore", self.cluster.run(*model, expect=2).stderr)
            shutil.copytree(
                aside / "followers", self.cluster.dir / "followers", dirs_exist_ok=True
            )  # as if only cluster.toml were new
            self.cluster.start()
            self.start_gateway()
            self.put(201, number)
            self.assertEqual(self.read(200, "/v1/voyages/V")["suites"][1]["booking"], str(number))
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={saved_slot}"), "history_gone")
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={void}"), "restored")
            self.assertEqual(
                self.call(410, "GET", f"/v1/changes?after={self.slot + 10**6}"), "restored"
            )  # planned a second later
            self.assertEqual(
                Books(self.events("/v1/checkpoint")).suites, {("V", "C-1"): "1", ("V", "C-2"): str(number)}
            )
            self.assertIn("holds another group now", reader.communicate(timeout=TIMEOUT_S)[1])
            self.assertEqual(reader.returncode, 2)
        self.assertIn("history is gone", self.cluster.run("changes", "--after", saved_slot, expect=1).stderr)
