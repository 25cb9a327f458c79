"""Real replicas verify requests on worker threads. scripts/test also runs this under ThreadSanitizer."""

import contextlib
import json
import os
import pathlib
import signal

from rig import LONG_TIMERS, TIMEOUT_S, ClusterTest, wait_until


class Pool(ClusterTest):
    def workers(self, number):
        """Returns how often each worker thread of that replica has gone to sleep."""
        sleeps = []
        for file in pathlib.Path(f"/proc/{self.cluster.pid(number)}/task").glob("*/status"):
            with contextlib.suppress(OSError):  # the thread has ended
                status = dict(line.split(":", 1) for line in file.read_text().splitlines())
                if status["Name"].strip() == "verify":
                    sleeps.append(int(status["voluntary_ctxt_switches"]))
        return sleeps

    def expect_busy_workers(self, count):
        def sleeps():
            return sum(sum(self.workers(number)) for number in range(4))

        wait_until(lambda: all(len(self.workers(number)) == count for number in range(4)), f"{count} workers run")
        before = sleeps()
        wait_until(lambda: sleeps() > before + 20, "the workers get tasks")

    def test_keys_and_configurations_change_under_load(self):
        self.cluster.launch("--desks", 5, timers=LONG_TIMERS, settings={"verify_threads": 2})
        self.cluster.ask("client", "rotate", "desk-1")  # its requests now name their key
        trace = self.cluster.tmp / "trace.csv"
        rows = (f"2030-01-01,reserve,T{n // 10_000},A,{n + 1}\n" for n in range(200_000))
        trace.write_text("date,action,voyage,class,booking\n" + "".join(rows))
        load = ("--capacity", "A=10000", "--desks", 4, "--outstanding", 4, "--timeout", TIMEOUT_S)
        replay = self.cluster.begin("replay", trace, "--json", *load)
        self.expect_busy_workers(2)

        self.cluster.ask("client", "rotate", "desk-5")
        self.cluster.change("--set", "verify_threads=3")
        self.expect_busy_workers(3)
        self.cluster.reserve("alone", "--as", "desk-5")

        self.cluster.change("--engine", "raft")
        wait_until(lambda: not any(map(self.workers, range(4))), "Raft has no workers")
        replay.send_signal(signal.SIGINT)
        tally = json.loads(self.cluster.finish(replay, expect=None).stdout)
        self.assertGreater(tally["accepted"], 0)
        self.assertEqual(tally["refused"], {})
        self.assertLessEqual(tally["unknown"], 16)  # those in flight at the signal
        self.cluster.stop()
        self.cluster.expect_safe()

    def test_no_worker_starts_without_a_spare_core(self):
        allowed = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, allowed)
        os.sched_setaffinity(0, sorted(allowed)[:1])
        self.cluster.launch()
        self.assertEqual(self.workers(0), [])
