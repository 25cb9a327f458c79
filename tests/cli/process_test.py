"""Ordinary life of a process: locks, signals, logs, deleted files, passing conditions, containers and compaction.

The tests of a class share one group, and each leaves it whole. Where it may, the suite runs in namespaces of its own.
"""
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("reconfig", "support")]
from namespaces import enter_namespaces  # noqa: E402
from rig import PROGRAM, wait_until  # noqa: E402

CONTAINER = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")
NO_PROXY = urllib.request.build_opener(urllib.request.ProxyHandler({}))
BOOKINGS = itertools.count(1)
needs_namespaces = unittest.skipUnless(__name__ == "__main__" and enter_namespaces("--mount"),
                                       "skipped: this user may not make namespaces")
# The address sanitizer cannot start under a limit on memory. For open files, see findings/ubsan-vptr-check-needs-descriptors.sh.
lowers_limits = unittest.skipIf("BREAKWATER_SANITIZED" in os.environ, "skipped: the sanitizers do not work under low limits")


def shell(command):
    subprocess.run(["bash", "-o", "pipefail", "-ec", command], check=True)


def full_pipe():
    ends = os.pipe()
    os.set_blocking(ends[1], False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(ends[1], b"\n" * 4096)
    os.set_blocking(ends[1], True)
    return ends


class Group(unittest.TestCase):
    """Replica 2 is the one that a test may harm."""
    engine = "pbft"

    @classmethod
    def setUpClass(cls):
        cls.tmp = pathlib.Path(tempfile.mkdtemp(prefix="breakwater-process-"))
        cls.dir = cls.tmp / "cluster"
        cls.home, cls.store, cls.log = cls.dir / "replica-2", cls.dir / "replica-2/store", cls.tmp / "log"
        cls.addClassCleanup(shutil.rmtree, cls.tmp)
        cls.addClassCleanup(cls.cli, "stop")
        cls.cli("start", "--detach", "--desks", 2, "--engine", cls.engine)
        cls.cli("book", "--as", "operator", "open", "--voyage", "V", "--class", "C", "--suites", 100)

    def setUp(self):
        self.log.write_text("")
        self.addCleanup(self.cli, "status", "--wait", "--timeout", 120)
        self.addCleanup(self.cli, "start", "--detach")

    @classmethod
    def cli(cls, *words, expect=0, prefix=(), cluster=None):
        done = subprocess.run([*prefix, PROGRAM, *map(str, words), "--dir", cluster or cls.dir], capture_output=True, text=True, timeout=300)
        assert expect in (None, done.returncode), done
        return done.stdout if "--json" in words else done.stdout + done.stderr

    def begin(self, *words, prefix=(), log=None, out=None, cluster=None):
        with self.log.open("a") as file:
            child = subprocess.Popen([*prefix, PROGRAM, *map(str, words), "--dir", cluster or self.dir], stdout=out or log or file, stderr=log or file)
        self.addCleanup(lambda: (child.kill(), child.communicate()))
        return child

    def run_by_hand(self, **how):
        self.cli("stop", "--id", 2)
        return self.begin("replica", "--id", 2, **how)

    def status(self):
        return json.loads(self.cli("status", "--json", "--timeout", 1, expect=None))["replicas"][2]

    def book(self, *words):
        booking = str(next(BOOKINGS))
        self.cli("book", *words, "reserve", "--voyage", "V", "--class", "C", "--booking", booking, "--timeout", 120)
        return booking

    def expect_log(self, text):
        wait_until(lambda: text in self.log.read_text(), f"the log says '{text}'")

    def expect_to_work(self):
        wait_until(lambda: self.status()["votes"], "it votes")
        self.book()
        self.cli("status", "--wait", "--timeout", 120)

    def stop(self, child):
        child.terminate()
        self.assertEqual(child.wait(120), 0, self.log.read_text())

    def hold_port(self):
        self.cli("stop", "--id", 2)
        port = int(re.findall(r"client_port = (\d+)", (self.dir / "cluster.toml").read_text())[2])
        return self.enterContext(socket.create_server(("127.0.0.1", port)))

    def mount(self, options, place):
        shell(f"mount {options} {place}")
        self.addCleanup(shell, f"umount --lazy {place}")


class BothEngines:
    def test_a_replica_whose_store_is_deleted_stops(self):
        replica = self.run_by_hand()
        self.expect_to_work()
        (self.store / "data.mdb").rename(self.tmp / "data.mdb")
        self.addCleanup((self.tmp / "data.mdb").rename, self.store / "data.mdb")
        self.assertEqual(replica.wait(120), 2)
        self.expect_log("replica-2/store/data.mdb was deleted while it was in use")

    def test_a_replica_remembers_that_its_store_was_replaced(self):
        data, old = self.store / "data.mdb", self.tmp / "old.mdb"
        self.cli("stop", "--id", 2)
        shutil.copy(data, old)
        replica = self.run_by_hand()
        self.expect_to_work()
        old.rename(data)
        self.assertEqual(replica.wait(120), 2)
        self.expect_log("run: breakwater rejoin --id 2")
        self.assertRegex(self.cli("doctor", expect=None), "replica 2 has stopped: .* was replaced .*\n.*fix: .*rejoin --id 2")
        self.cli("stop")  # no peer can expose the copy now
        self.assertEqual(self.begin("replica", "--id", 2).wait(20), 2)
        self.assertRegex(self.cli("health", "--id", 2, expect=1), "is an old copy.*rejoin --id 2")
        for peer in self.dir.glob("replica-[013]"):
            self.cli("start", "--detach", "--id", peer.name[-1])
        self.cli("rejoin", "--id", 2)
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
        self.assertIn("stop --id 2", self.cli("store", "compact", "--replica", 2, expect=2))
        self.cli("stop", "--id", 2)
        before = self.cli("log", "--replica", 2, "--json")
        (self.store / "data.mdb.fresh").write_text("left by a crash")
        said = json.loads(self.cli("store", "compact", "--replica", 2, "--json"))
        self.assertEqual(said["bytes_after"], (self.store / "data.mdb").stat().st_size)
        self.assertGreater(said["bytes_freed"], said["bytes_after"])
        self.assertEqual(self.cli("log", "--replica", 2, "--json"), before)
        self.cli("start", "--detach")
        self.expect_to_work()


class Raft(BothEngines, Group):
    engine = "raft"

    def test_a_taken_port_is_waited_for_and_named(self):
        holder = self.hold_port()
        port = str(holder.getsockname()[1])
        self.assertIn(port, self.cli("start", "--detach", expect=2))
        replica = self.run_by_hand()
        self.expect_log(port)
        self.assertIn(port, self.cli("health", "--id", 2, expect=1))
        wait_until(lambda: re.search(f"replica 2 waits for its host: .*{port}", self.cli("doctor", expect=None)), "the doctor knows")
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
        self.assertEqual(replica.wait(120), 2)
        self.assertRegex(self.cli("doctor", expect=None), r"replica 2 has stopped: .*ulimit -f")

    @needs_namespaces
    def test_the_doctor_names_a_host_that_has_no_address(self):
        cluster = self.tmp / "nameless"
        self.cli("init", "--engine", "raft", "--desks", 1, "--hosts", "a.invalid,b.invalid,c.invalid", cluster=cluster)
        said = self.cli("doctor", "--timeout", 0.2, expect=None, cluster=cluster, prefix=("unshare", "--net"))
        self.assertIn("the name c.invalid of replica 2 has no address", said)

    def test_a_closed_pipe_is_no_failure(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        self.assertEqual(self.begin("book", "show", "--voyage", "V", out=writer).wait(120), 0)
        self.assertEqual(self.log.read_text(), "")

    def test_a_second_process_waits_only_for_one_that_does_not_answer(self):
        self.assertRegex(self.cli("replica", "--id", 2, expect=2), r"^breakwater: .*replica 2 runs already.*\n$")
        pid = int((self.home / "pid").read_text())
        os.kill(pid, signal.SIGSTOP)
        self.assertEqual(self.status()["process"], "suspended")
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
        self.cli("group", "change", "--rotate", 2, cluster=moved)
        self.cli("status", "--wait", cluster=moved)
        self.assertFalse(self.dir.exists())
        self.assertIn("stopped replica 2", self.cli("stop", "--id", 2, cluster=moved))

    def test_the_gateway_waits_for_its_port_and_fills_deleted_files_again(self):
        holder = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        address = "127.0.0.1:%d" % holder.getsockname()[1]
        ends = full_pipe()
        gateway = self.begin("gateway", "--listen", address, out=ends[1])
        self.expect_log("waiting, and trying again: --listen " + address)
        gateway.send_signal(signal.SIGHUP)
        holder.close()

        def shows(booking):
            with contextlib.suppress(OSError, http.client.HTTPException), NO_PROXY.open(f"http://{address}/v1/changes?follow=false", timeout=120) as answer:
                return f'"booking":"{booking}"' in answer.read().decode()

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
            with contextlib.suppress(sqlite3.Error), contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as sink:
                return sink.execute("SELECT 1 FROM bookings WHERE booking = ?", (booking,)).fetchall()

        changes = self.begin("changes", "--follow", "--to", f"sqlite:{file}")
        wait_until(is_filled, "the database has the booking")
        changes.send_signal(signal.SIGHUP)
        file.unlink()
        wait_until(is_filled, "a new database has the booking")
        self.stop(changes)


class Pbft(BothEngines, Group):
    def copy_for_clients(self, name):
        shell(f"mkdir {self.tmp / name} && cp -a {self.dir}/cluster.toml {self.dir}/clients {self.tmp / name}")
        return self.tmp / name

    def try_to_erase(self, **how):
        return self.cli("group", "request", self.tmp / "request", "--id", 2, "--lost", expect=2, **how)

    @unittest.skipUnless(shutil.which("mdb_copy"), "skipped: mdb_copy is not installed (Debian: lmdb-utils)")
    def test_the_tools_of_lmdb_give_stores_that_still_show_a_lost_transaction(self):
        copy, data = self.tmp / "copy", self.store / "data.mdb"
        for command in ("mdb_copy {} {}", "mdb_copy -c {} {}", "mdb_dump -a {} | mdb_load {} 2>/dev/null"):
            self.cli("stop", "--id", 2)
            copy.mkdir(exist_ok=True)
            shell(command.format(self.store, copy))
            (copy / "data.mdb").rename(data)
            self.cli("store", "check", "--replica", 2)
            self.cli("start", "--detach")
            self.expect_to_work()
        self.cli("stop", "--id", 2)
        sound = data.read_bytes()
        self.addCleanup(data.write_bytes, sound)
        newest, at = max((int.from_bytes(sound[at:at + 8], "little"), at) for at in (144, resource.getpagesize() + 144))
        data.write_bytes(sound[:at] + (newest - 2).to_bytes(8, "little") + sound[at + 8:])
        self.assertIn("it is not known which is the last", self.cli("store", "check", "--replica", 2, expect=1))
        self.assertIn("is damaged", self.cli("store", "compact", "--replica", 2, expect=2))

    @needs_namespaces
    def test_commands_work_across_containers(self):
        self.cli("group", "change", "--rotate", 2)  # it makes a checkpoint
        for number, prefix in enumerate((CONTAINER, (*CONTAINER, "timeout", "600"))):  # as pid 1, and as a reader's child
            container = self.run_by_hand(prefix=prefix)
            self.expect_to_work()
            self.cli("store", "export", "--replica", 2, self.tmp / f"{number}.bwc", prefix=CONTAINER)
            for words in (("log", "--replica", 2), ("audit",), ("health", "--id", 2)):
                self.cli(*words, prefix=CONTAINER)
            self.assertIn("replica 2 cannot be signaled from here", self.cli("stop", "--id", 2, prefix=CONTAINER, expect=2))
            self.assertIn("cannot be signaled", self.try_to_erase(prefix=CONTAINER))
            self.assertIn("stopped replica 2", self.cli("stop", "--id", 2))
            self.assertEqual(container.wait(120), 0)

    @needs_namespaces
    def test_secrets_may_be_read_only_and_nothing_is_erased_in_vain(self):
        self.cli("stop", "--id", 2)
        desk, secret = self.dir / "clients/desk-2", self.tmp / "secret"
        shell(f"cd {desk} && mkdir ..data && mv key ..data && ln -s ..data/key && chmod 444 key")
        self.mount(f"--bind -o ro {desk}", desk)
        shell(f"cp {self.home}/key {secret} && chmod 440 {secret}")
        self.mount(f"--bind {secret}", self.home / "key")
        self.cli("start", "--detach")
        self.book("--as", "desk-2")
        self.assertIn("is a mount point", self.try_to_erase())
        self.assertEqual((self.status()["up"], list(self.home.glob("store.former*"))), (True, []))
        remote = self.copy_for_clients("operator")
        self.assertIn("it runs, so read its log", self.cli("group", "change", "--rotate", 1, cluster=remote, expect=1))
        wait_until(lambda: re.search("gives no keys .* is a mount point", (self.home / "log").read_text()), "it logs why")

    @needs_namespaces
    def test_a_gateway_says_that_it_needs_a_place_to_write(self):
        place = self.copy_for_clients("gateway")
        self.mount(f"--bind -o ro {place}", place)
        self.begin("gateway", "--listen", "127.0.0.1:0", "--no-auth", cluster=place)
        self.expect_log("/healthz")
        self.expect_log("Read-only file system; mount a writable volume at followers/")
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            NO_PROXY.open(re.search(r"http://\S+/", self.log.read_text())[0] + "v1/voyages", timeout=120)
        self.assertEqual(json.load(refusal.exception)["reason"], "no_storage")
        self.assertNotIn("bookings are at", self.log.read_text())

    @needs_namespaces
    def test_store_on_a_volume_is_replaced_there(self):
        self.cli("stop", "--id", 2)
        volume = self.tmp / "volume"
        self.store.rename(volume)
        self.store.mkdir()
        self.addCleanup(shell, f"mv -T {volume} {self.store}")
        self.mount(f"--bind {volume}", self.store)
        self.addCleanup(self.cli, "stop", "--id", 2)
        self.cli("rejoin", "--id", 2)
        self.expect_to_work()
        self.assertTrue((volume / "data.mdb").exists() and (self.home / "store.former/data.mdb").exists())


if __name__ == "__main__":
    unittest.main()
