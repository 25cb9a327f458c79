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
        last_copy = self.cluster.dir / "followers/changes-3"
        wait_until(
            lambda: any(b'"lost"' in file.read_bytes() for file in last_copy.glob("events.*")),
            "both writers have the booking",
        )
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

    def go_back_whole(self):
        """The readers' own copies go back too, so only a position can tell the histories apart."""
        self.gateway.stop()
        self.cluster.stop()
        shutil.rmtree(self.cluster.dir)
        shutil.copytree(self.cluster.tmp / "snapshot", self.cluster.dir)
        self.cluster.start()
        self.start_gateway()

    def test_a_position_names_its_history_when_the_whole_directory_goes_back(self):
        self.launch()
        for number in range(3):
            self.cluster.reserve(f"lost-{number}")
        self.start_gateway()
        self.wait_for(200, "lost-2")
        positions = self.events()[-1]["id"], self.position()
        tables, empty = self.cluster.tmp / "tables", self.cluster.tmp / "empty"
        self.cluster.run("changes", "--to", f"sqlite:{tables}")
        self.go_back_whole()

        self.assertEqual(self.call(410, "GET", f"/v1/changes?after={positions[0]}"), "diverged")
        self.assertIn("name an empty one", self.cluster.run("changes", "--to", f"sqlite:{tables}", expect=1).stderr)
        self.cluster.run("changes", "--follow", "--after", positions[0], expect=1)

        sold = {self.cluster.reserve(f"new-{number}") and f"new-{number}" for number in range(9)}
        self.wait_for(200, "new-8")
        for after in positions:
            self.assertEqual(self.call(410, "GET", f"/v1/changes?after={after}"), "diverged")
            refused = self.cluster.run("changes", "--after", after, expect=1)
            self.assertEqual((refused.stdout, "--checkpoint" in refused.stderr), ("", True))
        self.cluster.run("changes", "--to", f"sqlite:{tables}", expect=1)
        self.cluster.run("changes", "--to", f"sqlite:{empty}")
        self.assertEqual(("lost" in self.rows(tables), self.rows(empty)), (True, sold))
        self.assertEqual([copy.name for copy in self.cluster.dir.glob("followers/[cd]*")], ["changes-1"])

    def as_of_release_4_0(self, tables):
        """Takes the marks out of a database and the journals, and gives the database a learner of its own."""
        followers = self.cluster.dir / "followers"
        for file, statement in (
            (tables, "UPDATE progress SET name = substr(name, 1, 8)"),
            *((journal, "DROP TABLE marks") for journal in followers.glob("*/events.sqlite")),
        ):
            with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as database:
                database.execute(statement)
        shutil.copytree(followers / "changes-1", followers / "database-3031-1")
        (followers / "changes-1").rename(followers / "database-3030-1")

    def test_databases_and_ids_without_a_mark_go_on_in_their_own_history(self):
        self.launch()
        self.start_gateway()
        self.wait_for(200, "lost")
        events, tables = self.events(), self.cluster.tmp / "tables"
        self.cluster.open("W", "C", 1)
        self.cluster.run("changes", "--to", f"sqlite:{tables}")
        self.gateway.stop()
        self.as_of_release_4_0(tables)
        shutil.copy(tables, of_lost_history := self.cluster.tmp / "other")

        self.cluster.reserve("next")
        done = self.cluster.run("changes", "--json", "--to", f"sqlite:{tables}")
        self.assertEqual((json.loads(done.stdout)["events"], done.stderr), (1, ""))
        self.assertEqual(list(self.cluster.dir.glob("followers/database-*")), [])
        self.start_gateway()
        self.wait_for(200, "next")
        self.assertEqual(self.events()[:2], events)
        self.assertEqual(self.events(f"/v1/changes?follow=false&after={events[0]['slot']}/0")[0], events[1])

        self.go_back_whole()
        sold = {self.cluster.reserve(f"new-{number}") and f"new-{number}" for number in range(6)}
        self.assertIn("are rebuilt", self.cluster.run("changes", "--to", f"sqlite:{of_lost_history}").stderr)
        self.assertEqual(self.rows(of_lost_history), sold)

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
