"""Short runs of scripts/dev/torture."""

import json
import os
import re
import sys

from rig import ROOT, ClusterTest


class Torture(ClusterTest):
    def run_script(self, script, *words, expect=0):
        """The script's own cluster lies inside the test's directory, so nothing of it outlasts the test."""
        environment = os.environ | {"TMPDIR": str(self.cluster.tmp)}
        return self.cluster.finish(
            self.cluster.spawn(sys.executable, "-B", ROOT / script, *words, env=environment), expect
        )

    def expect_legal(self, *words):
        summary = json.loads(self.run_script("scripts/dev/torture", "--minutes", 0.05, "--parallel", 2, *words).stdout)
        self.assertGreater(summary["calls"], 0)
        self.assertEqual(summary["faults"]["disaster"], 1)

    def test_pbft_with_a_liar_is_legal(self):
        self.expect_legal("--seed", 212, "--byzantine", "0=equivocate:from=30")

    def test_raft_is_legal(self):
        self.expect_legal("--seed", 2, "--engine", "raft")

    def test_it_fails_without_keys_and_saves_the_history(self):
        said = self.run_script(
            "scripts/dev/torture",
            "--calls",
            5000,
            "--parallel",
            1,
            "--engine",
            "raft",
            "--no-keys",
            "--faults",
            "late",
            expect=1,
        ).stderr
        saved = re.search(r"is illegal; to check it again: (tests/history/check.py) (.*)", said)
        self.assertTrue(saved, said)
        self.assertIn(self.run_script(*saved.groups(), expect=1).stdout.splitlines()[0], said)
