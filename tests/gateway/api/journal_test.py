"""A gateway's journal of events, when it is damaged or loses its end."""

import contextlib
import http.client
import shutil
import sqlite3

from gateway.api.case import ApiTest
from rig import FREQUENT_CHECKPOINTS, needs, tool, wait_until


class Journal(ApiTest):
    def test_the_journal_is_on_the_disk_before_the_checkpoint_that_follows_it(self):
        """A loss of power takes SQLite's log. The store's checkpoint must then not be later than the journal."""
        self.cluster.launch(settings=FREQUENT_CHECKPOINTS)
        self.start_gateway()
        for number in range(18):
            self.put(201, number)
        self.read(200, "/v1/voyages/V")
        self.gateway.kill()
        shutil.copy(self.cluster.dir / "followers/gateway-1/events.sqlite", self.cluster.tmp / "synced")
        with contextlib.closing(sqlite3.connect(self.cluster.tmp / "synced")) as journal:
            self.assertGreaterEqual(
                journal.execute("SELECT last FROM span").fetchone()[0], FREQUENT_CHECKPOINTS["checkpoint_interval"]
            )

    @needs("strace")
    def test_a_reader_of_the_file_neither_stalls_the_gateway_nor_prevents_the_sync(self):
        self.cluster.launch(settings=FREQUENT_CHECKPOINTS)
        self.start_gateway()
        self.put(201, "first")
        self.read(200, "/v1/bookings/first")
        file, calls = self.cluster.dir / "followers/gateway-1/events.sqlite", self.cluster.tmp / "calls"
        reader = self.enterContext(contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)))
        reader.execute("BEGIN")
        reader.execute("SELECT count(*) FROM events").fetchall()
        strace = self.cluster.spawn(
            tool("strace"), "-f", "-y", "-e", "trace=fsync,fdatasync", "-o", calls, "-p", self.gateway.process.pid
        )
        if "attached" not in (said := strace.stderr.readline()):
            self.skipTest(said)

        checkpoints = 3  # SQLite itself syncs only at the first, when it still has something to copy
        for number in range(checkpoints * FREQUENT_CHECKPOINTS["checkpoint_interval"]):
            self.put(201, number)
        self.call(200, "GET", f"/v1/bookings/{number}?after={self.slot}")
        wait_until(lambda: calls.read_text().count("events.sqlite-wal>") >= checkpoints, "each checkpoint has synced")

    def test_a_corrupted_journal_gives_no_answer_that_looks_whole(self):
        self.cluster.launch()
        self.start_gateway()
        for first in range(0, 240, 16):
            self.call(
                201,
                "POST",
                "/v1/parties",
                {"voyage": "V", "class": "C", "bookings": list(map(str, range(first, first + 16)))},
            )
        self.read(200, "/v1/voyages")
        with (
            contextlib.closing(sqlite3.connect(self.cluster.dir / "followers/gateway-1/events.sqlite")) as journal,
            journal,
        ):
            journal.execute("UPDATE events SET json = replace(json, 'C-227', 'C-228') WHERE slot = ?", [self.slot])
        self.assertEqual(self.call(503, "GET", f"/v1/changes?follow=false&after={self.slot - 1}"), "journal")
        with self.assertRaises(http.client.IncompleteRead):
            self.exchange("GET", "/v1/changes?follow=false")

    def test_a_journal_that_lacks_a_row_gives_no_answer_that_looks_whole(self):
        self.cluster.launch()
        self.start_gateway()
        slots = []
        for number in range(1, 6):
            self.put(201, number)
            slots.append(self.slot)
        self.read(200, "/v1/voyages")
        whole = self.events()
        for lost, before in (slots[1], slots[0]), (slots[4], slots[2]):  # in the middle, and the last
            with (
                contextlib.closing(sqlite3.connect(self.cluster.dir / "followers/gateway-1/events.sqlite")) as journal,
                journal,
            ):
                journal.execute("DELETE FROM events WHERE slot = ?", [lost])
            self.assertEqual(self.call(503, "GET", f"/v1/changes?follow=false&after={before}"), "journal")
            wait_until(lambda: self.exchange("GET", "/readyz")[0] == 200, "the gateway has mended its journal")
            self.assertEqual(self.events(), whole)
        for has_span in (True, False):
            self.gateway.stop()
            if not has_span:
                with (
                    contextlib.closing(
                        sqlite3.connect(self.cluster.dir / "followers/gateway-1/events.sqlite")
                    ) as journal,
                    journal,
                ):
                    journal.execute("DELETE FROM span")
            self.start_gateway()
            self.read(200, "/v1/voyages")
            self.assertEqual(
                [event["booking"] for event in self.events() if event["type"] == "reserved"], ["1", "2", "3", "4", "5"]
            )

    def test_a_file_that_is_emptied_is_filled_again(self):
        self.cluster.launch()
        self.start_gateway()
        copy = self.cluster.dir / "followers/gateway-1"
        for number, name in enumerate(("events.sqlite", "events.sqlite-shm")):
            self.put(201, number)
            self.read(200, "/v1/voyages")
            events = self.events()
            (copy / name).write_bytes(b"")
            wait_until(lambda before=number: len(list(copy.glob("store.former*"))) > before, "the gateway notices")
            wait_until(lambda: self.exchange("GET", "/readyz")[0] == 200, "the gateway is ready")
            self.assertEqual(self.events(), events)

    def test_a_journal_that_goes_back_is_filled_again(self):
        self.cluster.launch()
        self.start_gateway()
        self.put(201, 1)
        self.read(200, "/v1/voyages")
        file, before = self.cluster.dir / "followers/gateway-1/events.sqlite", self.slot
        with (
            contextlib.closing(sqlite3.connect(file)) as journal,
            contextlib.closing(sqlite3.connect(":memory:")) as copy,
        ):
            journal.backup(copy)
            self.put(201, 2)
            self.read(200, "/v1/voyages")
            copy.backup(journal)
        self.assertEqual(self.call(503, "GET", f"/v1/changes?follow=false&after={before}"), "journal")
        self.put(201, 3)
        self.read(200, "/v1/voyages")
        self.assertEqual([event["booking"] for event in self.events() if event["type"] == "reserved"], ["1", "2", "3"])
