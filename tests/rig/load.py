"""Bookings that go on while a test harms or changes the group."""

import itertools
import json
import subprocess
import threading

from .program import TIMEOUT_S, run_program, wait_until


class Load:
    """Each booking is a process of its own, so clients start in every phase of a change.

    `sold` maps bookings to suites.
    """

    def __init__(self, cluster):
        self.cluster, self.sold, self.failures = cluster, {}, []
        self.bookings, self.stopping, self.thread = itertools.count(1001), threading.Event(), None

    def start(self):
        self.stopping.clear()
        self.thread = threading.Thread(target=self.book, daemon=True)
        self.thread.start()
        self.expect_bookings()

    def book(self):
        while not self.stopping.wait(0.02):  # the pause leaves the processors to the group
            booking = next(self.bookings)
            done = run_program(
                "book",
                "--dir",
                self.cluster.dir,
                "--json",
                "--timeout",
                TIMEOUT_S,
                "--as",
                "desk-2",
                "reserve",
                "--voyage",
                "V",
                "--class",
                "C",
                "--booking",
                booking,
                stdin=subprocess.DEVNULL,
            )
            if done.returncode != 0:
                return self.failures.append(done)
            self.sold[booking] = json.loads(done.stdout)["result"]["suite"]

    def expect_bookings(self):
        before = len(self.sold)
        wait_until(lambda: self.failures or len(self.sold) > before + 2, "bookings go on")
        assert not self.failures, self.failures

    def stop(self):
        self.stopping.set()
        if self.thread:
            self.thread.join()

    def expect_sound(self, **how):
        """Stops the group and audits it.

        A lost booking would free its suite, and the next booking would get that one.
        """
        if self.thread and not self.stopping.is_set():
            self.expect_bookings()
        self.stop()
        assert not self.failures, self.failures
        assert len(set(self.sold.values())) == len(self.sold), self.sold
        self.cluster.stop(**how)
        self.cluster.expect_safe(**how)
