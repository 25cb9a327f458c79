"""Ordinary life of a process: locks, signals, logs, deleted files, passing conditions and compaction."""

import contextlib
import http.client
import os
import re
import resource
import shutil
import signal
import socket
import sqlite3
import subprocess
import unittest

from cli.process_case import ProcessTest
from rig import TIMEOUT_S, get, needs, wait_until

# The address sanitizer cannot start under a limit on memory. Without a free descriptor, libubsan of GCC 12.4 reports a
# sound virtual call as "invalid vptr".
lowers_limits = unittest.skipIf("BREAKWATER_SANITIZED" in os.environ, "the sanitizers do not work under low limits")


def full_pipe():
    ends = os.pipe()
    os.set_blocking(ends[1], False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(ends[1], b"\n" * 4096)
    os.set_blocking(ends[1], True)
    return ends


class BothEngines:
    def stop(self, child):
        child.terminate()
        self.assertEqual(child.wait(TIMEOUT_S), 0, self.log.read_text())

    def test_a_replica_whose_store_is_deleted_stops(self):
        replica = self.run_by_hand()
        self.expect_to_work()
        (self.store / "data.mdb").rename(self.tmp / "data.mdb")
        self.addCleanup((self.tmp / "data.mdb").rename, self.store / "data.mdb")
        self.assertEqual(replica.wait(TIMEOUT_S), 2)
        self.expect_log("replica-2/store/data.mdb was deleted while it was in use")

    def test_a_replica_remembers_that_its_store_was_replaced(self):
        data, old = self.store / "data.mdb", self.tmp / "old.mdb"
        self.cli("stop", "--id", 2)
        shutil.copy(data, old)
        replica = self.run_by_hand()
        self.expect_to_work()
        old.rename(data)
        self.assertEqual(replica.wait(TIMEOUT_S), 2)
        self.expect_log("run: breakwater group change --replace 2")
        self.assertRegex(
            self.cli("doctor", expect=None),
            "replica 2 has stopped: .* was replaced .*\n.*fix: .*group change --replace 2",
        )
        self.cli("stop")  # no peer can expose the copy now
        self.assertEqual(self.begin("replica", "--id", 2).wait(TIMEOUT_S), 2)
        self.assertRegex(self.cli("health", "--id", 2, expect=1), "is an old copy.*group change --replace")
        for peer in self.dir.glob("replica-[013]"):
            self.cli("start", "--detach", "--id", peer.name[-1])
        self.cluster.change("--replace", 2)
        self.expect_to_work()
        self.assertFalse((self.home / "store-lost").exists() or (self.home / "last-error").exists())
        shutil.rmtree(self.home / "store.former")

    def test_a_replica_never_waits_for_its_log_and_ignores_incidental_signals(self):
        ends = full_pipe()
        replica = self.run_by_hand(log=ends[1])
        wait_until(lambda: self.status()["up"], "it answers")
        for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2, signal.SIGPIPE, signal.SIGXFSZ):
            replica.send_signal(number)
        self.expect_to_work()
        self.stop(replica)
        for end in ends:
            os.close(end)

    def test_compaction_gives_space_back_and_keeps_the_store(self):
        self.assertIn("stop --id 2", self.cli("store", "compact", "--id", 2, expect=2))
        self.cli("stop", "--id", 2)
        before = self.cluster.ask("log", "--id", 2)
        (self.store / "data.mdb.fresh").write_text("left by a crash")
        said = self.cluster.ask("store", "compact", "--id", 2)
        self.assertEqual(said["bytes_after"], (self.store / "data.mdb").stat().st_size)
        self.assertGreater(said["bytes_freed"], said["bytes_after"])
        self.assertEqual(self.cluster.ask("log", "--id", 2), before)
        self.cli("start", "--detach")
        self.expect_to_work()


class Raft(BothEngines, ProcessTest):
    engine = "raft"

    def test_a_taken_port_is_waited_for_and_named(self):
        self.cli("stop", "--id", 2)
        port = re.findall(r"client_port = (\d+)", (self.dir / "cluster.toml").read_text())[2]
        holder = self.enterContext(socket.create_server(("127.0.0.1", int(port))))
        self.assertIn(port, self.cli("start", "--detach", expect=2))
        replica = self.run_by_hand()
        self.expect_log(port)
        self.assertIn(port, self.cli("health", "--id", 2, expect=1))
        wait_until(
            lambda: re.search(f"replica 2 waits for its host: .*{port}", self.cli("doctor", expect=None)),
            "the doctor knows",
        )
        self.stop(replica)
        self.assertFalse((self.home / "pid").exists())
        self.log.write_text("")
        self.run_by_hand()
        self.expect_log(port)
        holder.close()
        self.expect_to_work()

    @lowers_limits
    def test_limits_of_the_process_are_named_and_waited_for(self):
        replica = self.run_by_hand(prefix=("prlimit", "--nofile=16"))
        self.expect_log("ulimit -n")
        self.stop(replica)
        self.log.write_text("")
        replica = self.run_by_hand(prefix=("prlimit", "--as=600000000:unlimited"))
        self.expect_log("ulimit -v")
        resource.prlimit(replica.pid, resource.RLIMIT_AS, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        self.expect_to_work()
        resource.prlimit(replica.pid, resource.RLIMIT_NOFILE, (16, 16))
        wait_until(lambda: "ulimit -n" in self.cli("health", "--id", 2, expect=None), "health names the limit")
        self.expect_log("ulimit -n")

    def test_the_doctor_names_a_limit_that_stopped_a_replica(self):
        replica = self.run_by_hand(prefix=("prlimit", "--fsize=4096"), log=subprocess.DEVNULL)
        self.book()
        self.assertEqual(replica.wait(TIMEOUT_S), 2)
        self.assertRegex(self.cli("doctor", expect=None), r"replica 2 has stopped: .*ulimit -f")

    def test_a_closed_pipe_is_no_failure(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        self.assertEqual(self.begin("book", "show", "--voyage", "V", out=writer).wait(TIMEOUT_S), 0)
        self.assertEqual(self.log.read_text(), "")

    def test_a_second_process_waits_only_for_one_that_does_not_answer(self):
        self.assertRegex(self.cli("replica", "--id", 2, expect=2), r"^breakwater: .*replica 2 runs already.*\n$")
        pid = self.cluster.pid(2)
        os.kill(pid, signal.SIGSTOP)
        self.assertEqual(
            self.cluster.ask("status", "--timeout", 0.3, expect=None)["replicas"][2]["process"], "suspended"
        )
        self.begin("replica", "--id", 2)
        self.expect_log("is in use by another process")
        os.kill(pid, signal.SIGKILL)
        self.expect_to_work()

    def test_lines_that_the_log_refuses_are_counted(self):
        with open("/dev/full", "w") as full:
            self.run_by_hand(log=full)
        wait_until(lambda: self.status().get("counters", {}).get("dropped_log_lines", 0) > 0, "it counts")
        slot = self.status()["executed"]
        wait_until(lambda: self.status()["counters"]["settled_slot"] >= slot > 0, "it reports a slot as settled")

    def test_a_moved_directory_keeps_its_replicas(self):
        moved = self.dir.rename(self.tmp / "moved")
        self.addCleanup(moved.rename, self.dir)
        (moved / "replica-2/pid").unlink()
        self.cli("group", "change", "--rotate", 2, dir=moved)
        self.cli("status", "--wait", dir=moved)
        self.assertFalse(self.dir.exists())
        self.assertIn("stopped replica 2", self.cli("stop", "--id", 2, dir=moved))

    def test_the_gateway_waits_for_its_port_and_fills_deleted_files_again(self):
        holder = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        address = f"127.0.0.1:{holder.getsockname()[1]}"
        ends = full_pipe()
        gateway = self.begin("gateway", "--listen", address, out=ends[1])
        self.expect_log("waiting, and trying again: --listen " + address)
        gateway.send_signal(signal.SIGHUP)
        holder.close()

        def shows(booking):
            with contextlib.suppress(OSError, http.client.HTTPException):
                token = (self.dir / "gateway-token").read_text().strip()
                feed = get(f"http://{address}/v1/changes?follow=false", Authorization=f"Bearer {token}")[1]
                return f'"booking":"{booking}"' in feed

        first = self.book()
        wait_until(lambda: shows(first), "the gateway serves")
        (self.dir / "followers").rename(self.tmp / "followers")
        wait_until(lambda: list(self.dir.glob("followers/*/store/data.mdb")), "it has a new store")
        second = self.book()
        wait_until(lambda: shows(first) and shows(second), "it serves all events")
        self.assertNotIn("must not vote", self.log.read_text())
        self.stop(gateway)
        for end in ends:
            os.close(end)

    @lowers_limits
    def test_the_gateway_names_its_limit_on_open_files(self):
        gateway = self.begin("gateway", "--listen", "127.0.0.1:0", "--no-auth")
        self.expect_log("/healthz")
        address = re.search(r"http://([\d.:]+)/", self.log.read_text())[1]
        limits = resource.prlimit(gateway.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(gateway.pid, resource.RLIMIT_NOFILE, (16, limits[1]))
        with contextlib.ExitStack() as callers:
            for _ in range(16):
                callers.enter_context(socket.create_connection(address.split(":")))
            self.expect_log("cannot accept a connection: Too many open files")
        resource.prlimit(gateway.pid, resource.RLIMIT_NOFILE, limits)
        self.stop(gateway)

    def test_a_deleted_database_is_filled_again(self):
        file = self.tmp / "sink.sqlite"
        booking = self.book()

        def is_filled():
            with (
                contextlib.suppress(sqlite3.Error),
                contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as sink,
            ):
                return sink.execute("SELECT 1 FROM bookings WHERE booking = ?", (booking,)).fetchall()

        changes = self.begin("changes", "--follow", "--to", f"sqlite:{file}")
        wait_until(is_filled, "the database has the booking")
        changes.send_signal(signal.SIGHUP)
        file.unlink()
        wait_until(is_filled, "a new database has the booking")
        self.stop(changes)


class Pbft(BothEngines, ProcessTest):
    @needs("mdb_copy")
    def test_the_tools_of_lmdb_give_stores_that_still_show_a_lost_transaction(self):
        copy, data = self.tmp / "copy", self.store / "data.mdb"
        for command in ("mdb_copy {} {}", "mdb_copy -c {} {}", "mdb_dump -a {} | mdb_load {} 2>/dev/null"):
            self.cli("stop", "--id", 2)
            copy.mkdir(exist_ok=True)
            subprocess.run(["bash", "-o", "pipefail", "-c", command.format(self.store, copy)], check=True)
            (copy / "data.mdb").rename(data)
            self.cli("store", "check", "--id", 2)
            self.cli("start", "--detach")
            self.expect_to_work()
        self.cli("stop", "--id", 2)
        sound = data.read_bytes()
        self.addCleanup(data.write_bytes, sound)
        newest, at = max(
            (int.from_bytes(sound[at : at + 8], "little"), at) for at in (144, resource.getpagesize() + 144)
        )
        data.write_bytes(sound[:at] + (newest - 2).to_bytes(8, "little") + sound[at + 8 :])
        self.assertRegex(
            self.cli("store", "check", "--id", 2, expect=1), "it is not known which is the last|wal is missing"
        )
        self.assertIn("is damaged", self.cli("store", "compact", "--id", 2, expect=2))
