"""A real process of a PBFT group lies in each possible way.

All clients are answered, and no honest replica is accused.
"""

import unittest

from rig import DEFAULT_TIMERS, FREQUENT_CHECKPOINTS, ClusterTest, wait_until
from rig.groups import expect_liars, strategies_of
from rig.replay import Replay, executed, expect_certified

# Replica 0 is the first primary. Signatures must convict the liars of the first list, and may convict the others.
CONVICTED = ["0=equivocate", "0=forge", "0=double-vote", "1=double-vote", "0=bad-checkpoint"]
SURVIVED = [
    "0=silent",
    "0=slow:delay_ms=50",
    "0=slow:delay_ms=4000",
    "0=slowest",
    "0=censor:client=desk-2",
    "0=leave-out:every=7",
    "0=relayed-only",
    "0=favour:client=desk-2",
    "1=bad-view-change",
    "1=bad-new-view",
    "2=view-flood",
    "0=replay",
    "1=replay",
    "0=lie-to-clients",
    "1=bad-transfer",
    "0=collude",
    "0=corrupt",
    "0=random",
    "1=random:seed=2",
    "2=bad-votes",
    "2=stuffed-view-changes",
    "2=far-behind",
    "2=false-requests",
    "2=accuse",
]


class Coverage(unittest.TestCase):
    def test_every_strategy_has_a_case(self):
        self.assertEqual({lie[2:].partition(":")[0] for lie in CONVICTED + SURVIVED}, strategies_of("pbft"))


class Strategies(ClusterTest):
    def accused_after(self, lies, *init, **how):
        """Replays a trace while the replicas tell `lies`. Returns whom the audit accuses."""
        cluster = self.cluster
        cluster.init("--fault-injection", "--desks", 8, *init, settings=FREQUENT_CHECKPOINTS, **how)
        cluster.start(*(word for lie in lies for word in ("--byzantine", lie)))
        Replay(cluster, 3, 150, "--desks", 8).expect_all_answered()
        expect_liars(cluster, {int(lie[0]): lie[2:] for lie in lies})
        if (
            "0=silent" in lies
        ):  # it cannot ask for what it missed, and with its empty log the audit could compare nothing
            last = executed(cluster)
            cluster.kill(0)
            cluster.start()
            wait_until(lambda: executed(cluster, 0) >= last, "the silent replica has caught up")
        return expect_certified(cluster)["accused"]

    def check(self, lie):
        liar = int(lie[0])
        if lie in CONVICTED:  # a short timer could replace the primary before it has lied
            self.assertEqual(self.accused_after([lie], timers=DEFAULT_TIMERS), [liar])
        else:
            self.assertIn(self.accused_after([lie]), ([], [liar]))

    def check_in_a_view_change(self, lie):
        self.assertEqual(self.accused_after(["0=silent", lie], "--replicas", 7, timers=DEFAULT_TIMERS), [int(lie[0])])
        self.assertNotIn(0, [replica["view"] for replica in self.cluster.replicas().values() if replica["up"]])

    def test_a_bad_new_view_after_a_silent_primary(self):
        self.check_in_a_view_change("1=bad-new-view")

    def test_a_bad_view_change_after_a_silent_primary(self):
        self.check_in_a_view_change("2=bad-view-change")


for case in CONVICTED + SURVIVED:
    setattr(Strategies, f"test_{case}", lambda self, lie=case: self.check(lie))
