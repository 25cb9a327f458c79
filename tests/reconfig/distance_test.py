"""Groups whose links are slow or lossy, and what their replicas check."""
import shutil
import time

from rig import ClusterTest, wait_until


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

    def test_the_suite_counts_round_trips_and_checks_a_request_once(self):
        report = self.tmp / "suite.html"
        cases = self.ask("bench", "--round-trip-ms", "0,40", "--outstanding", 64, "--bundle", 1, "--windows", 2, "--report", report)["cases"]
        self.assertEqual([case["round_trip_ms"] for case in cases], [0, 40])
        self.assertGreaterEqual(cases[1]["latency_us"]["p50"], 100_000)
        self.assertIn("Latency in round trips against load", report.read_text())

        def checks_once(near):
            return near["verifications_per_request"] - 16 / near["requests_per_slot"] < 3  # without request authenticators, it is 4

        # On a starved machine the authenticators come too late, so one run in which they came in time is enough.
        again = ("bench", "--round-trip-ms", 0, "--outstanding", 64, "--bundle", 1, "--windows", 2)
        self.assertTrue(checks_once(cases[0]) or any(checks_once(self.ask(*again)["cases"][0]) for _ in range(3)))
