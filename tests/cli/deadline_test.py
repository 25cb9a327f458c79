"""A write from the command line that has ended as unknown cannot execute after the time that the command names."""

import time

from rig import ClusterTest, wait_until
from rig.groups import leader


class Deadline(ClusterTest):
    def last_call(self, kind):
        """Returns the deadline and the result of the log's last command of that kind."""
        for slot in reversed(self.cluster.ask("log", "--id", 3)["slots"]):
            for command, result in zip(slot["commands"], slot["results"], strict=True):
                if command["command"]["kind"] == kind:
                    return command["call"]["deadline_us"], result
        return None

    def test_a_long_timeout_does_not_put_the_deadline_far_ahead(self):
        self.cluster.launch()
        self.cluster.reserve("ada", "--timeout", 3600)
        deadline_us, _ = wait_until(lambda: self.last_call("reserve"), "the log has the booking")
        self.assertLess(deadline_us / 1e6, time.time() + 60)

    def test_a_request_that_is_ordered_late_does_nothing(self):
        """The backups keep the request of a paused primary, and order it after their view change."""
        self.cluster.launch(settings={"view_change_timeout_ms": 4000, "max_clock_skew_ms": 1000})
        self.cluster.reserve("ada")
        self.cluster.stop()  # a backup that has timed a request would not wait for the whole timeout
        self.cluster.start()
        self.cluster.wait_for_votes(0, 1, 2, 3)
        with self.cluster.paused(leader(self.cluster)):
            told = self.cluster.ask("book", "cancel", "--booking", "ada", "--timeout", 2, expect=None)
            if told["outcome"] != "unknown" or not told["sent"]:
                self.skipTest(f"this machine was too busy to hold the request back: {told}")
            deadline_us, result = wait_until(lambda: self.last_call("cancel"), "the old request is ordered")
        self.assertEqual((result["reason"], deadline_us < told["final_at_us"]), ("deadline_passed", True))
        self.assertEqual(self.cluster.ask("book", "show", "--booking", "ada")["result"]["state"], "reserved")
