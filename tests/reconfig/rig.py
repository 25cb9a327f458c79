"""A cluster of real processes, with bookings that go on while a test changes it."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest

PROGRAM = os.environ["BREAKWATER_PROGRAM"]


def wait_until(condition, what):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "still waiting until " + what
        time.sleep(0.05)


class ClusterTest(unittest.TestCase):
    def setUp(self):
        self.tmp = pathlib.Path(tempfile.mkdtemp(prefix="breakwater-group-"))
        self.dir = self.tmp / "h"
        self.children, self.sold, self.failures, self.load = [], {}, [], None
        self.addCleanup(self.end)

    def end(self):
        self.stop_load()
        for child in self.children:
            child.kill()
            child.communicate()
        subprocess.run([PROGRAM, "stop", "--dir", self.dir], capture_output=True)
        shutil.rmtree(self.tmp)

    def begin(self, *words, program=PROGRAM, cluster=None, output=subprocess.PIPE):
        child = subprocess.Popen([program, *map(str, words), "--dir", cluster or self.dir], stdout=output, stderr=output, text=True)
        self.children.append(child)
        return child

    def begin_replica(self, *words, **where):
        with (self.tmp / "log").open("w") as log:
            self.begin("replica", *words, output=log, **where)

    def run_words(self, *words, expect=0, **where):
        child = self.begin(*words, **where)
        out, err = child.communicate(timeout=300)
        if expect is not None and child.returncode != expect:
            logs = [f"{log}:\n" + "".join(log.read_text().splitlines(True)[-5:]) for log in sorted(self.dir.glob("*/log"))]
            self.fail(f"{words}: exit {child.returncode}\n{out}{err}" + "".join(logs))
        return out, err

    def ask(self, *words, **more):
        return json.loads(self.run_words(*words, "--json", **more)[0])

    def change(self, *words, **more):
        return self.ask("group", "change", *words, **more)

    def restore(self, snapshot, *words, old=None):
        """Restores the group on this machine, and returns the old cluster directory."""
        self.run_words("stop")
        aside = self.dir.rename(self.tmp / f"old-{len(list(self.tmp.glob('old-*')))}")
        files = (snapshot, aside.with_suffix(".manifest"))
        for step in (("plan", "--into", self.dir, *words), ("sign",), ("apply", "--into", self.dir)):
            self.run_words("group", "restore", step[0], *files, *step[1:], cluster=old or aside)
        return aside

    def start(self, *init, start=(), settings=None):
        self.run_words("init", "--desks", 4, *init)
        file = self.dir / "cluster.toml"
        for key, value in (settings or {}).items():
            text, count = re.subn(rf"(?m)^{key} = \d+", f"{key} = {value}", file.read_text())
            self.assertEqual(count, 1, key)
            file.write_text(text)
        self.run_words("start", "--detach", *start)
        self.run_words("book", "--as", "operator", "open", "--voyage", "V", "--class", "C", "--suites", 5000)

    def reserve(self, booking, *words, **more):
        return self.ask("book", *words, "reserve", "--voyage", "V", "--class", "C", "--booking", booking, **more)

    def kill(self, number):
        pid = int((self.dir / f"replica-{number}" / "pid").read_text())
        os.kill(pid, signal.SIGKILL)
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # its parent may collect it at any moment
            wait_until(lambda: " Z " in pathlib.Path(f"/proc/{pid}/stat").read_text(), "the replica is gone")

    def replicas(self):
        return {replica["id"]: replica for replica in self.ask("status", expect=None)["replicas"]}

    def wait_for_votes(self, *numbers):
        wait_until(lambda: all(self.replicas()[number]["votes"] for number in numbers), f"{numbers} vote")

    def start_load(self):
        """Each booking is a process of its own, so clients start in every phase of a change."""
        self.is_stopping = False

        def book():
            booking = 1000 + len(self.sold)
            while not self.is_stopping:
                booking += 1
                done = subprocess.run([PROGRAM, "book", "--dir", self.dir, "--json", "--timeout", "120", "--as", "desk-2", "reserve",
                                       "--voyage", "V", "--class", "C", "--booking", str(booking)], capture_output=True, text=True)
                if done.returncode != 0:
                    return self.failures.append(done)
                self.sold[booking] = json.loads(done.stdout)["result"]["suite"]

        self.load = threading.Thread(target=book)
        self.load.start()
        self.expect_bookings()

    def expect_bookings(self):
        before = len(self.sold)
        wait_until(lambda: self.failures or len(self.sold) > before + 2, "bookings go on")
        self.assertEqual(self.failures, [])

    def stop_load(self):
        self.is_stopping = True
        if self.load:
            self.load.join()

    def expect_sound(self, **where):
        """A booking that was lost would free its suite, and the next booking would get that one."""
        if self.load:
            self.expect_bookings()
        self.stop_load()
        self.assertEqual(self.failures, [])
        self.assertEqual(len(set(self.sold.values())), len(self.sold))
        self.run_words("stop", **where)
        self.assertEqual(self.ask("audit", **where)["verdict"], "safe")
