"""Many threads share the C++ client. tests/sdk/client_threads.cpp makes the calls."""

import pathlib

from rig import LONG_TIMERS, PROGRAM, ClusterTest


class Threads(ClusterTest):
    def test_each_call_is_answered_once(self):
        self.cluster.launch(timers=LONG_TIMERS)
        program = pathlib.Path(PROGRAM).parent / "tests/client_threads"
        counts = self.cluster.finish(self.cluster.spawn(program, self.cluster.dir)).stdout
        self.assertEqual(counts, "720 accepted, 40 answered at the end\n")
        self.cluster.expect_safe()
