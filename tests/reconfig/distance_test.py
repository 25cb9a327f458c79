"""Groups whose links are slow or lossy, and what their replicas check."""
import json
import shutil
import subprocess
import time

from rig import PROGRAM, ClusterTest, wait_until


class Distance(ClusterTest):
    def seconds_of_a_booking(self, number):
        begun = time.monotonic()
        self.reserve(number, "--timeout", 60)
        return time.monotonic() - begun

    def test_the_links_of_clients_are_slowed_cut_and_healed(self):
        self.start("--fault-injection")
        self.run_words("links", "--delay-ms", 100)
        self.assertGreaterEqual(self.seconds_of_a_booking(1), 0.5)  # two and a half round trips
        self.run_words("links")
        self.assertIn("between clients and 0, 1, 2, 3 are cut", self.run_words("links", "--loss", 1, "--between", "clients:0,1,2,3")[0])
        self.reserve(2, "--timeout", 1, expect=3)
        self.run_words("status", "--wait")  # the operator's questions still pass
        self.run_words("links")
        self.reserve(2)

    def test_a_far_group_changes_its_view_and_its_members(self):
        self.start("--fault-injection")
        far = ("links", "--delay-ms", 100, "--loss", "1%")
        self.run_words(*far)
        self.start_load()
        self.kill(0)
        self.expect_bookings()
        shutil.rmtree(self.dir / "replica-0")
        self.change("--replace", 0, "--timeout", 120)
        self.run_words(*far)
        self.wait_for_votes(0)
        self.kill(3)
        self.expect_sound()

    def test_a_primary_that_restarts_resigns(self):
        self.start()
        self.kill(0)
        self.run_words("start", "--detach")
        wait_until(lambda: {replica["view"] for replica in self.replicas().values()} == {1}, "all have moved, without a request")
        self.reserve(1)

    def test_the_suite_counts_round_trips(self):
        report = self.tmp / "suite.html"
        words = "bench --round-trip-ms 0,40 --outstanding 64 --windows 1 --window-ms 200 --warm-up-ms 0 --json --report".split()
        cases = json.loads(subprocess.check_output([PROGRAM, *words, report]))["cases"]
        self.assertEqual([case["round_trip_ms"] for case in cases], [0, 40])
        self.assertGreaterEqual(cases[1]["latency_us"]["p50"], 100_000)
        self.assertIn("Latency against throughput, over distance", report.read_text())

    def test_the_group_checks_a_request_once(self):
        # An idle backup checks the deferred signatures, one batch in each tick. Long ticks keep that out of the count.
        self.start("--fault-injection", settings={"tick_ms": 500})
        self.run_words("links", "--delay-ms", 30, "--between", "0:1,2,3")  # so authenticators arrive before proposals
        trace = self.tmp / "trace.csv"
        trace.write_text("date,action,voyage,class,booking\n" + "".join(f"2030-01-01,reserve,T,A,t{n}\n" for n in range(2000)))
        self.ask("replay", trace, "--desks", 4, "--outstanding", 16)
        counters = [replica["counters"] for replica in self.replicas().values()]
        checks = sum(each["verifications_done"] for each in counters) - 16 * counters[0]["slots"]
        self.assertLess(checks / counters[0]["requests"], 3)  # without request authenticators, it is 4
