"""A fault that may fail beside other faults must work alone, or a torture run would pass without it."""
import os
import pathlib
import tempfile
import unittest

from cluster import Cluster
from history.faults import FaultInjector


class Faults(unittest.TestCase):
    def test_a_group_change_completes(self):
        for engine in ("pbft", "raft"):
            with self.subTest(engine), tempfile.TemporaryDirectory(prefix="breakwater-history-") as directory:
                cluster = Cluster(os.environ["BREAKWATER_PROGRAM"], pathlib.Path(directory), engine)
                injector = FaultInjector(cluster, seed=1, kinds=["changes"], longest_fault_s=1)
                try:
                    cluster.start()
                    injector.change_group()
                    injector.heal()
                finally:
                    cluster.kill()
                self.assertEqual(injector.completed_changes, 1, injector.change.log.read_text())
