"""Upgrades a running group of the previous release, by the steps of docs/operations.md, "Upgrading".

BREAKWATER_PREVIOUS_PROGRAM names that release's program. Its Python client comes from the commit in its --version.
"""

import importlib.util
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest

import breakwater
from rig import DEFAULT_TIMERS, PROGRAM, ROOT, TIMEOUT_S, ClusterTest, Gateway, for_each_engine, get, wait_until

PREVIOUS = os.environ.get("BREAKWATER_PREVIOUS_PROGRAM")
SUITES = 10_000


def import_previous_client(directory):
    commit = re.search(r"commit (\w+)", subprocess.check_output([PREVIOUS, "--version"], text=True))[1]
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", f"{commit}:sdk/python"])
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    spec = importlib.util.spec_from_file_location("previous_breakwater", directory / "breakwater/__init__.py")
    sys.modules[spec.name] = module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


class Buyer:
    """Calls `reserve(booking)`, which returns the suite, until stop() or the first failure."""

    def __init__(self, name, reserve):
        self.name, self.reserve = name, reserve
        self.sold, self.failure, self.longest_wait_s = {}, None, 0
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.book, daemon=True)
        self.thread.start()

    def book(self):
        for number in itertools.count():
            if self.stopping.wait(0.05):  # the pause leaves the processors to the group
                return
            booking, begun = f"{self.name}-{number}", time.monotonic()
            try:
                self.sold[booking] = self.reserve(booking)
            except Exception as failure:
                self.failure = failure
                return
            self.longest_wait_s = max(self.longest_wait_s, time.monotonic() - begun)

    def expect_bookings(self):
        before = len(self.sold)
        wait_until(lambda: self.failure or len(self.sold) > before + 2, f"{self.name} books")
        assert not self.failure, f"{self.name}: {self.failure!r}"

    def stop(self):
        self.stopping.set()
        self.thread.join()


@for_each_engine
@unittest.skipUnless(PREVIOUS, "BREAKWATER_PREVIOUS_PROGRAM does not name a program; see docs/testing.md")
class RollingUpgrade(ClusterTest):
    def setUp(self):
        super().setUp()
        self.previous_client = import_previous_client(self.cluster.tmp)
        self.buyers = []

        self.cluster.program = PREVIOUS
        self.cluster.init(timers=DEFAULT_TIMERS)
        self.cluster.start()
        self.cluster.open("V", "C", SUITES)
        self.cluster.program = PROGRAM
        self.cluster.run("status", "--wait", "--timeout", TIMEOUT_S)

    def client_dir(self, name):
        """A client's host has its own cluster.toml, which no operator updates."""
        directory = self.cluster.tmp / name
        if not directory.exists():
            shutil.copytree(self.cluster.dir / "clients", directory / "clients")
            shutil.copy(self.cluster.dir / "cluster.toml", directory)
        return directory

    def add_buyer(self, name, reserve):
        self.buyers.append(buyer := Buyer(name, reserve))
        self.addCleanup(buyer.stop)

    def book_with_program(self, name, program, desk):
        how = {"program": program, "dir": self.client_dir(name)}
        words = "--as", desk, "--timeout", TIMEOUT_S
        self.add_buyer(name, lambda booking: self.cluster.reserve(booking, *words, **how)["result"]["suite"])

    def book_with_python(self, name, client):
        self.add_buyer(name, lambda booking: client.reserve(booking, "V", suite_class="C").suite)

    def start_gateway(self, name, program, *words):
        return Gateway(self.cluster, "--no-auth", *words, program=program, dir=self.client_dir(name))

    def expect_bookings(self):
        for buyer in self.buyers:
            buyer.expect_bookings()

    def upgrade_replica(self, number):
        """As `systemctl restart` does, it sends SIGTERM and waits for the process to end."""
        pid = self.cluster.pid(number)
        os.kill(pid, signal.SIGTERM)
        wait_until(lambda: pid not in self.cluster.processes(), f"replica {number} has stopped")
        self.cluster.begin_replica(number)
        for program in (PROGRAM, PREVIOUS):
            self.cluster.run("status", "--wait", "--timeout", TIMEOUT_S, program=program)

    def test_one_host_at_a_time_under_load(self):
        gateway = self.start_gateway("gateway", PREVIOUS)
        forgotten = self.start_gateway("forgotten-gateway", PREVIOUS)
        site = self.previous_client.Client(gateway.url, timeout_s=TIMEOUT_S)
        self.book_with_python("previous-python", site)
        self.book_with_python("forgotten-site", self.previous_client.Client(forgotten.url, timeout_s=TIMEOUT_S))
        self.book_with_python("new-python", breakwater.Client(gateway.url, timeout_s=TIMEOUT_S))
        self.book_with_program("previous-book", PREVIOUS, "desk-2")
        self.book_with_program("new-book", PROGRAM, "desk-3")
        load = self.cluster.begin("load", "--json", program=PREVIOUS, dir=self.client_dir("load"))
        self.expect_bookings()

        replicas = self.cluster.replicas()
        for number in sorted(replicas, key=lambda number: replicas[number]["role"] in ("primary", "leader")):
            self.upgrade_replica(number)
            self.expect_bookings()
        versions = {replica["version"] for replica in self.cluster.replicas().values()}
        self.assertEqual(len(versions), 1)
        self.assertNotIn(replicas[0]["version"], versions)

        gateway.stop()
        self.start_gateway("gateway", PROGRAM, "--listen", gateway.address)
        self.expect_bookings()

        self.cluster.change("--protocol-version", "latest")
        self.expect_bookings()
        wait_until(
            lambda: get(forgotten.url + "/v1/voyages")[0] == 503, "the gateway that was not upgraded reads no more"
        )

        load.send_signal(signal.SIGINT)
        loaded = json.loads(self.cluster.finish(load).stdout)
        print(f"previous-load: {loaded['accepted']} bookings, longest wait {loaded['latency_us']['max'] / 1e6:.2f} s")
        self.assertEqual(loaded["accepted"], loaded["commands"], loaded)
        for buyer in self.buyers:
            buyer.stop()
            print(f"{buyer.name}: {len(buyer.sold)} bookings, longest wait {buyer.longest_wait_s:.2f} s")
            self.assertIsNone(buyer.failure)

        site.reserve("last", "V", suite_class="C")  # a client's reads include all that came before its last write
        for buyer in self.buyers:
            self.assertEqual({booking: site.booking(booking).suite for booking in buyer.sold}, buyer.sold)
        forgotten.kill()
        self.assertIn("install the newer program", forgotten.process.communicate()[1])
        self.cluster.stop()
        self.cluster.expect_safe()
