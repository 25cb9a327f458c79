"""No command reports success before its files are durable. Here every command of the rig runs under strace."""

import itertools
import os
import re
import subprocess
import unittest

from rig import FREQUENT_CHECKPOINTS, ROOT, Cluster, needs
from rig.replay import reserve_many
from store.disk.unsynced import STRACE, unsynced

# Logs, locks, and a follower's copy of what the replicas have.
EXPENDABLE = re.compile(r"/(log|pid|[\w.]*lock|followers/.*)$")


class TracedCluster(Cluster):
    def run(self, *words, **how):
        existing, log = set(map(str, self.tmp.rglob("*"))), self.tmp / "calls"
        done = super().run(*words, prefix=(*STRACE, "-o", log), env={"ASAN_OPTIONS": "detect_leaks=0"}, **how)
        paths = [path for path in unsynced(log.read_text(), existing) if path.startswith(str(self.tmp))]
        paths = [path for path in paths if not path.endswith("/wal") or os.path.exists(path)]  # no store names it
        self.faults += [(words[:3], path) for path in paths if not EXPENDABLE.search(path)]
        return done


@needs("strace")
class DurableCommands(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        if subprocess.run([*STRACE, "true"], capture_output=True).returncode != 0:
            self.skipTest("this user may not trace a process")
        self.cluster = self.enterContext(TracedCluster())
        self.cluster.faults = []

    def tearDown(self):
        self.assertEqual(self.cluster.faults, [])

    def new_path(self):
        """Each is in a directory of its own, so that no other sync covers it."""
        (directory := self.cluster.tmp / f"out-{len(list(self.cluster.tmp.glob('out-*')))}").mkdir()
        return directory / "new"

    def test_the_life_of_a_group(self):
        cluster, run = self.cluster, self.cluster.run
        cluster.launch(settings=FREQUENT_CHECKPOINTS)
        reserve_many(cluster, 20, "--desks", 1, "--outstanding", 1)
        cluster.reserve("with-proof", "--receipt", self.new_path())
        run("client", "add", "night", "--role", "desk")
        run("client", "rotate", "night")
        run("client", "revoke", "night")
        run("client", "request", "remote", self.new_path())
        run("stop", "--id", 3)
        cluster.change("--replace", 3)
        run("changes", "--to", f"sqlite:{self.new_path()}")
        run("doctor", "--report", self.new_path(), expect=None)
        run("store", "copy", "--id", 3, self.new_path() / "below")
        cluster.wait_for_agreement()
        cluster.stop()
        run("store", "compact", "--id", 1)
        exports = [cluster.export(number) for number in (0, 1, 2)]
        run("group", "request", "--id", 3, "--lost", self.new_path())
        run("store", "import", exports[0], "--id", 3)
        cluster.restore(exports)

    def test_the_evidence_against_a_liar(self):
        self.cluster.launch("--fault-injection", start=("--byzantine", "0=equivocate"))
        reserve_many(self.cluster, 20, "--desks", 4)
        self.cluster.run("audit", expect=None)
        self.assertTrue(list(self.cluster.dir.glob("evidence/*")))
        self.cluster.run("fault", "reset")

    def test_a_group_from_requests(self):
        requests = [self.new_path() for _ in range(4)]
        for number, file in enumerate(requests):
            address = f"127.0.0.1:{self.cluster.first_port + 2 * number}"
            self.cluster.run("group", "request", "--new", "--id", number, "--host", address, file, dir=self.new_path())
        options = [word for file in requests for word in ("--request", file)]
        self.cluster.run("init", *options, "--publish", self.new_path(), dir=self.new_path() / "far/below")

    def test_the_files_of_the_lab(self):
        run, trace = self.cluster.run, self.new_path()
        run("sim", "--seed", 1, "--trace", trace, "--save", self.new_path())
        run("gateway", "--play", trace, "--save", self.new_path())
        attack = ROOT / "lab/scenario/attacks/two_buyers.toml"
        run("scenario", "run", attack, "--report", self.new_path(), "--steps", self.new_path())
        run("manual", self.new_path())

    def test_init_can_be_run_again_after_a_kill_at_any_rename(self):
        for count in itertools.count(1):
            directory = self.new_path()
            kill = ("strace", "-o", "/dev/null", "-e", f"inject=/^rename(at)?$:signal=KILL:when={count}")
            self.cluster.finish(self.cluster.begin("init", "--desks", 1, dir=directory, prefix=kill), expect=None)
            if (directory / "cluster.toml").exists():
                break
            Cluster.run(self.cluster, "init", "--desks", 1, "--engine", "raft", dir=directory)
            names = sorted(path.name for path in directory.iterdir())
            self.assertEqual(names, ["clients", "cluster.toml", "replica-0", "replica-1", "replica-2"])
        self.assertGreater(count, 6)
