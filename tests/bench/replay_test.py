"""`replay` with a bad trace, without a group, and when it is interrupted."""

import json
import os
import pathlib
import re
import signal
import subprocess
import unittest

from rig import PROGRAM, Cluster, ClusterTest, wait_until
from rig.refusal import expect_refusal
from rig.replay import Replay, executed, slots_of

HEADER = "date,action,voyage,class,booking\n"
LINE = "2030-01-01,reserve,V,C,12\n"
# Each trace, and the place that its refusal names.
BAD_TRACES = {
    "cut within a field": (HEADER + LINE + "2030-01-01,rese", ":3"),
    "no header": (LINE + LINE, ":1"),
    "an unknown action": (HEADER + LINE + "2030-01-01,steal,V,C,12\n" + LINE, ":3"),
    "a booking that is not an id": (HEADER + "2030-01-01,reserve,V,C,12/b\n", ":2"),
    "a stay that is too long": ("booked,arrival,nights,class\n2030-01-01,2030-02-01,129,C\n", ":2"),
    "a field too many": (HEADER + LINE + LINE + "2030-01-01,reserve,V,C,12,13\n", ":4"),
    "a nameless voyage": (HEADER + "2030-01-01,reserve,,C,12\n", ":2"),
    "an id of dots": (HEADER + LINE + "2030-01-01,reserve,V,C,..\n", ":3"),
    "a voyage of dots": (HEADER + "2030-01-01,reserve,.,C,12\n", ":2"),
    "a class of dots": ("booked,arrival,nights,class\n2030-01-01,2030-02-01,1,..\n", ":2"),
    "empty": ("", ""),
}


class Replays(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.init()
        self.trace = self.cluster.tmp / "trace.csv"

    def write_many_voyages(self):
        """Opening them takes 400 requests."""
        self.trace.write_text(HEADER + "".join(f"2030-01-01,reserve,V{i},C,{i}\n" for i in range(400 * 64)))

    def test_a_bad_trace_is_refused_by_line(self):
        for name, (content, place) in BAD_TRACES.items():
            with self.subTest(name):
                self.trace.write_text(content)
                expect_refusal(
                    self.cluster.run("replay", self.trace, "--desks", 1, expect=None), f"{self.trace}{place}"
                )

    def test_a_capacity_must_name_a_class_of_the_file(self):
        self.trace.write_text(HEADER + "2030-01-01,reserve,V,Deluxe,1\n")
        for capacity, words in (
            ("deluxe=2", "no class 'deluxe'; write it as the file does: 'Deluxe'"),
            ("Deluxe=2,Inside=1", "no class 'Inside'; leave it out, or choose from default, Deluxe"),
            ("Deluxe=2,Deluxe=3", "names 'Deluxe' twice"),
            (r"Suite\, sea view=2", "no class 'Suite, sea view'"),
            ("Suite, sea view=2", r"write it as '\,'"),
        ):
            expect_refusal(self.cluster.run("replay", self.trace, "--capacity", capacity, expect=None), words)

    def test_a_class_must_leave_room_for_the_numbers_of_its_suites(self):
        self.trace.write_text(HEADER + f"2030-01-01,reserve,V,{'c' * 62},1\n")
        expect_refusal(self.cluster.run("replay", self.trace, expect=None), "-10 has 65 bytes, but the limit is 64")

    @unittest.skipIf("BREAKWATER_SANITIZED" in os.environ, "a sanitizer takes memory of its own")
    def test_a_million_lines_take_little_memory(self):
        """The file alone is larger than the limit. Its order is mixed, so that it must be sorted."""
        self.cluster.start()
        with self.trace.open("w") as out:
            out.write(HEADER.replace("\n", ",note\n"))
            out.writelines(f"2030-01-{1 + n % 28},reserve,V,C,booking-{n},{'x' * 250}\n" for n in range(1_000_000))
        words = [PROGRAM, "replay", self.trace, "--desks", "1", "--dir", self.cluster.dir]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as replay:
            try:
                wait_until(lambda: executed(self.cluster) >= 10, "it books")
                status = pathlib.Path(f"/proc/{replay.pid}/status").read_text()
            finally:
                replay.kill()
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+) kB", status)[1]), 250 << 10)

    def test_it_books_nothing_into_a_class_of_another_size_than_it_was_told(self):
        self.cluster.start()
        self.cluster.open("V", "C", 1200)  # more than one page of suites
        self.trace.write_text(HEADER + "2030-01-01,reserve,V,C,1")  # an editor need not end the last line
        replay = "replay", self.trace, "--desks", 1, "--capacity"
        refused = self.cluster.ask(*replay, "C=3", expect=3)
        self.assertEqual(refused["commands"], 0)
        self.assertIn("exists with 1200 suites, but --capacity says 3", refused["gaps"][0]["what"])
        done = self.cluster.run(*replay, "default=1200")
        self.assertEqual(("accepted 1" in done.stdout, done.stderr), (True, ""))

    def test_a_class_that_cannot_be_opened_is_no_result(self):
        self.cluster.set(max_suites=5)
        self.cluster.start()
        self.trace.write_text(HEADER + LINE)
        self.assertIn("capacity_reached", self.cluster.run("replay", self.trace, "--desks", 1, expect=3).stderr)

    def test_without_a_group_it_ends_after_one_timeout(self):
        """If it waited a second for each request, the rig would give up first."""
        self.write_many_voyages()
        self.assertEqual(self.cluster.ask("replay", self.trace, "--desks", 1, "--timeout", 1, expect=3)["commands"], 0)

    def test_it_opens_more_classes_on_a_large_voyage_than_one_request_pays_for(self):
        self.cluster.start()
        self.cluster.ask("book", "--as", "operator", "open", "--voyage", "V", "--class", "Large", "--suites", 10000)
        self.trace.write_text(HEADER + "".join(f"2030-01-01,reserve,V,C{i},{i}\n" for i in range(20)))
        self.cluster.ask("replay", self.trace, "--desks", 1)
        self.assertEqual(self.cluster.ask("book", "show", "--booking", 9)["result"]["class"], "C9")  # the last by name

    def test_it_can_be_interrupted_while_it_opens_voyages(self):
        self.write_many_voyages()
        self.cluster.start()
        counter = self.cluster.dir / "clients/operator/counter"
        before = counter.read_text() if counter.exists() else None
        replay = self.cluster.begin("replay", self.trace, "--desks", 1, "--timeout", 3600, "--json")
        wait_until(lambda: counter.exists() and counter.read_text() != before, "it sends")
        for number in range(4):
            self.cluster.kill(number)
        replay.send_signal(signal.SIGINT)
        self.assertEqual(json.loads(self.cluster.finish(replay, expect=3).stdout)["commands"], 0)

    def test_an_interrupted_replay_counts_what_is_under_way(self):
        """It reports every command that it sent, because unanswered commands may have run."""

        def count_unknown(number):
            with Cluster() as cluster:
                cluster.init()
                cluster.start()
                replay = Replay(cluster, 3, 20000, "--desks", 4, "--outstanding", 8).child
                wait_until(lambda: executed(cluster) >= 10, "the desks book")
                replay.send_signal(number)
                summary = json.loads(cluster.finish(replay, expect=3).stdout)
                cluster.stop()
                slots = max((slots_of(cluster, replica) for replica in (0, 1)), key=len)
                kinds = [command["command"]["kind"] for slot in slots for command in slot["commands"]]
                ran = sum(kind not in ("open", "show") for kind in kinds)  # `replay` looks for its ids first
                self.assertTrue(0 < ran <= summary["commands"], (set(kinds), ran, summary))
                return summary["unknown"]

        for number in (signal.SIGINT, signal.SIGTERM):
            # One slot may answer everything in flight just when the signal comes. Then the test tries again.
            self.assertTrue(any(count_unknown(number) for _ in range(10)), "no command is ever reported as unknown")
