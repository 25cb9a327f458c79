"""Makes a real store, and has the program test_damage (flip_test.cpp) flip its bytes.

BREAKWATER_FLIPS is the number of bytes (with fewer than 700, a sample may miss an outcome), or "all", which takes
hours. BREAKWATER_SEED chooses the bytes and their bits.
"""

import itertools
import os
import pathlib

from rig import FREQUENT_CHECKPOINTS, PROGRAM, ClusterTest
from rig.replay import Replay

PAGES = 256  # reached in small steps, because each flip reads the whole file


class Flips(ClusterTest):
    def test_a_flipped_byte_is_without_effect_or_repaired_or_a_clean_stop(self):
        self.cluster.init("--desks", 8, settings=FREQUENT_CHECKPOINTS)
        for seed in itertools.count(40):
            self.cluster.start()
            words = "--desks", 8, "--id-prefix", f"{seed}-", "--capacity", "default=200"
            Replay(self.cluster, seed, 1600 if seed == 40 else 300, *words).expect_all_answered()
            self.cluster.stop()
            if self.cluster.ask("store", "check", "--id", 1)["pages"] >= PAGES:
                break
        environment = {
            "BREAKWATER_FLIPS": "700",
            "BREAKWATER_SEED": "1",
            **os.environ,
            "BREAKWATER_DIR": str(self.cluster.dir),
        }
        program = pathlib.Path(PROGRAM).parent / "tests/test_damage"
        self.assertEqual(
            self.cluster.spawn(program, "--color_output=no", env=environment, stdout=None, stderr=None).wait(), 0
        )
