"""Test cases that have a cluster."""

import sys
import unittest

from .cluster import Cluster
from .load import Load
from .program import FULL_TIER_ONLY, IS_FULL_TIER, tool, why_missing

full_tier = unittest.skipUnless(IS_FULL_TIER, FULL_TIER_ONLY)


def needs(name):
    """Skips a case or a class if the program `name` is missing."""
    return unittest.skipUnless(tool(name), why_missing(name))


def for_each_engine(cases):
    """Runs the cases of a class under PBFT, and in the full tier again under Raft, as the class <Name>UnderRaft."""
    name = cases.__name__ + "UnderRaft"
    under_raft = type(name, (cases,), {"engine": "raft", "__module__": cases.__module__})
    setattr(sys.modules[cases.__module__], name, full_tier(under_raft))
    return cases


class ClusterTest(unittest.TestCase):
    """Each case has a cluster of its own, which it makes and starts, and a load that it may start."""

    engine = "pbft"

    def setUp(self):
        self.cluster = self.enterContext(Cluster(self.engine))
        self.load = Load(self.cluster)
        self.addCleanup(self.load.stop)


class SharedClusterTest(unittest.TestCase):
    """The cases of a class share the cluster that prepare() starts. Each must leave it sound, and work in any order."""

    engine = "pbft"

    @classmethod
    def prepare(cls):
        cls.cluster.launch()

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(cls.engine))
        cls.prepare()

    def setUp(self):
        self.addCleanup(self.cluster.end_children, keep=len(self.cluster.children))
