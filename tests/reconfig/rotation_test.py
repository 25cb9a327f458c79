"""A group of real processes whose primaries hand over under load."""
from rig import ClusterTest, wait_until


class Rotation(ClusterTest):
    def test_hand_overs_are_counted_apart_from_failures(self):
        self.start(settings={"view_change_timeout_ms": 20000})  # so that a busy machine causes no failure
        self.change("--set", "primary_term_ms=500")
        self.start_load()

        def counts(name):
            return [replica[name] for replica in self.replicas().values() if replica["up"]]

        wait_until(lambda: min(counts("hand_overs")) >= 2, "every replica counts hand-overs")
        self.assertEqual(counts("unplanned_view_changes"), [0] * 4)
        self.assertEqual(self.ask("doctor")["verdict"], "healthy")
        self.assertIn("after a planned hand-over", (self.dir / "replica-2" / "log").read_text())
        self.expect_sound()
