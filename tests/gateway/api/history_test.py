"""Readers whose copy has slots that the group has lost, because all replicas went back to a snapshot of their disks."""

import contextlib
import http.client
import json
import os
import shutil
import signal
import sqlite3

from gateway.api.books import Books
from gateway.api.case import ApiTest
from rig import TIMEOUT_S, for_each_engine, wait_until


@for_each_engine
class AnotherHistory(ApiTest):
    def launch(self, checkpoint_interval=128):
        """Takes the snapshot, and then sells C-1 to the booking `lost`."""
        self.cluster.launch("--fault-injection", settings={"checkpoint_interval": checkpoint_interval})
        self.cluster.stop()
        shutil.copytree(self.cluster.dir, self.cluster.tmp / "snapshot")
        self.cluster.start()
        self.cluster.reserve("lost")

    def roll_back(self):
        self.cluster.stop()
        for copy in (self.cluster.tmp / "snapshot").glob("replica-*"):
            shutil.rmtree(self.cluster.dir / copy.name)
            copy.rename(self.cluster.dir / copy.name)
        self.cluster.start()

    def wait_for(self, status, booking):
        wait_until(lambda: self.exchange("GET", f"/v1/bookings/{booking}")[0] == status, f"{booking} gets {status}")

    def position(self):
        return json.loads(self.exchange("GET", "/v1/checkpoint")[1].splitlines()[-1])["after"]

    def rows(self, file, query="SELECT booking FROM bookings"):
        with contextlib.closing(sqlite3.connect(file)) as database:
            return {row for (row,) in database.execute(query)}

    def test_readers_that_are_ahead_of_an_idle_group_rebuild_and_say_so(self):
        self.launch(checkpoint_interval=4)
        for number in range(6):
            self.cluster.reserve(number)
        self.cluster.wait_for_agreement()
        self.start_gateway()
        self.wait_for(200, 5)
        void, tables, stream = self.position(), self.cluster.tmp / "tables", self.connection()
        stream.request("GET", "/v1/changes", headers=self.authorization)
        events = stream.getresponse()
        self.cluster.run("changes", "--to", f"sqlite:{tables}")
        self.assertIn("lost", self.rows(tables))

        self.roll_back()
        self.wait_for(404, "lost")
        self.assertRaises(http.client.IncompleteRead, events.read)
        self.assertIn(
            '"lost"',
            "".join(
                self.rows(self.cluster.dir / "followers/gateway-1/discarded-events-1.sqlite", "SELECT json FROM events")
            ),
        )
        self.assertEqual(Books(self.events("/v1/checkpoint")).occupied(), {})
        self.assertEqual(self.gateway.metrics()["gateway_discarded_histories"], 1)
        self.assertIn("history_discarded", self.cluster.run("doctor", "--json", expect=1).stdout)
        position = self.position()
        self.cluster.reserve("new")
        self.cluster.wait_for_agreement()
        self.gateway.kill()
        self.start_gateway()
        self.wait_for(200, "new")
        for after in void, void.split("/")[0]:
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={after}"), "diverged")
        self.assertEqual(
            [event["booking"] for event in self.events(f"/v1/changes?follow=false&after={position}")], ["new"]
        )
        self.assertIn("its tables are rebuilt", self.cluster.run("changes", "--to", f"sqlite:{tables}").stderr)
        self.assertEqual(self.rows(tables), {"new"})

    def test_readers_that_are_behind_take_no_slot_of_the_other_history_even_before_a_checkpoint(self):
        self.launch()
        self.start_gateway()
        self.wait_for(200, "lost")
        tables, printer = self.cluster.tmp / "tables", self.cluster.begin("changes", "--json", "--follow")
        wait_until(lambda: '"lost"' in printer.stdout.readline(), "it prints the booking")
        self.cluster.run("changes", "--to", f"sqlite:{tables}")
        writers = [self.cluster.begin("changes", "--follow", "--to", f"sqlite:{tables}") for _ in range(2)]
        for reader in self.gateway.process, printer:
            os.kill(reader.pid, signal.SIGSTOP)
        self.roll_back()
        sold = [self.cluster.reserve(f"new-{number}") and f"new-{number}" for number in range(6)]
        self.cluster.run("links", "--delay-ms", 20)  # so the gateway's own execution would come before the replies
        for reader in self.gateway.process, printer:
            os.kill(reader.pid, signal.SIGCONT)
        self.assertNotEqual(self.exchange("PUT", "/v1/bookings/new-0", {"voyage": "V", "suite": "C-99"})[0], 201)
        self.wait_for(404, "lost")
        out, err = printer.communicate(timeout=TIMEOUT_S)
        self.assertEqual((printer.returncode, "new-" in out, "--checkpoint" in err), (1, False, True), err)
        self.assertEqual([event["booking"] for event in self.changes()], [None, *sold])
        wait_until(lambda: self.rows(tables) == set(sold), "the tables are rebuilt")
        self.assertEqual([writer.poll() for writer in writers], [None, None])

    def test_a_reconfiguration_does_not_hide_the_other_history(self):
        """Under PBFT the engine changes too. The members can then not read the old slots, and only the root differs."""
        self.launch()
        self.start_gateway()
        self.wait_for(200, "lost")
        self.gateway.stop()
        self.roll_back()
        self.cluster.reserve("new")
        self.cluster.change(*(("--engine", "raft") if self.engine == "pbft" else ("--rotate", 1)))
        self.cluster.stop()
        self.cluster.start()
        self.start_gateway()
        self.wait_for(200, "new")
        self.assertEqual([event["booking"] for event in self.events()], [None, "new"])

    def test_neither_a_liar_nor_a_restart_nor_a_reconfiguration_discards_a_copy(self):
        self.cluster.launch(
            "--fault-injection", start=("--byzantine", "1=bad-transfer"), settings={"checkpoint_interval": 4}
        )
        self.start_gateway()
        steps = (
            lambda: None,
            lambda: (self.cluster.stop(), self.cluster.start()),
            lambda: self.cluster.change("--rotate", 1),
            lambda: (self.gateway.kill(), self.start_gateway()),
        )
        for turn, step in enumerate(steps):
            step()
            for number in range(7):
                self.cluster.reserve(f"{turn}-{number}")
                self.wait_for(200, f"{turn}-{number}")
        # A read sees a slot a moment before the feed does.
        wait_until(lambda: len(self.events("/v1/changes?follow=false&after=1")) >= 28, "the feed has every booking")
        self.assertEqual(list(self.cluster.dir.glob("followers/*/discarded*")), [])
