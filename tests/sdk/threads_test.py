"""Many threads share the C++ client. tests/sdk/client_threads.cpp makes the calls."""

import os
import pathlib
import unittest

from rig import LONG_TIMERS, PROGRAM, ClusterTest

CALLER = pathlib.Path(PROGRAM).parent / "tests/client_threads"


class Threads(ClusterTest):
    def test_each_call_is_answered_once(self):
        self.cluster.launch(timers=LONG_TIMERS)
        counts = self.cluster.finish(self.cluster.spawn(CALLER, self.cluster.dir)).stdout
        self.assertEqual(counts, "720 accepted, 40 answered at the end\n")
        self.cluster.expect_safe()

    @unittest.skipIf("BREAKWATER_SANITIZED" in os.environ, "ThreadSanitizer allows no new thread after fork")
    def test_a_forked_child_is_refused_at_once_and_disturbs_nobody(self):
        self.cluster.launch(timers=LONG_TIMERS)
        said = self.cluster.finish(self.cluster.spawn(CALLER, self.cluster.dir, "fork")).stdout.splitlines()
        self.assertIn("before fork()", said[0])
        self.assertEqual(said[1:], ["stopping"] * 5 + ["the child has booked 1", "the parent has booked 1"])
