"""A group of real processes whose primaries hand over under load."""

from rig import LONG_TIMERS, ClusterTest, wait_until


class Rotation(ClusterTest):
    def test_hand_overs_are_counted_apart_from_failures(self):
        self.cluster.launch(timers=LONG_TIMERS)  # so that a busy machine causes no failure
        self.cluster.change("--set", "primary_term_ms=500")
        self.load.start()

        def counts(name):
            return [replica[name] for replica in self.cluster.replicas().values() if replica["up"]]

        wait_until(lambda: min(counts("hand_overs")) >= 2, "every replica counts hand-overs")
        self.assertEqual(counts("unplanned_view_changes"), [0] * 4)
        self.assertEqual(self.cluster.ask("doctor")["verdict"], "healthy")
        self.assertIn("after a planned hand-over", self.cluster.log(2))
        self.load.expect_sound()
