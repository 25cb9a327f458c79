"""Processes are killed without warning. The group continues without one of them, and none of them forgets anything."""

import random

from rig import DEFAULT_TIMERS, FREQUENT_CHECKPOINTS, ClusterTest, for_each_engine, full_tier, wait_until
from rig.groups import expect_one_history, followers, leader
from rig.replay import Replay, count_accepted, executed, slots_of


@for_each_engine
class Crashes(ClusterTest):
    def start_replay(self, **how):
        """Returns a replay that is under way.

        Its links are slow, so that it lasts until they are healed, or the replicas restart.
        """
        self.cluster.init("--fault-injection", settings=FREQUENT_CHECKPOINTS, **how)
        self.cluster.start()
        self.cluster.run(
            "links", "--delay-ms", 100, "--between", "clients:" + ",".join(map(str, self.cluster.replicas()))
        )
        replay = Replay(self.cluster, 4, 150, "--desks", 2)
        wait_until(lambda: executed(self.cluster) >= 10, "the replay is under way")
        return replay

    def expect_nothing_lost(self, replay_summary, numbers):
        for number in numbers:
            self.assertEqual(count_accepted(slots_of(self.cluster, number)), replay_summary["accepted"])

    def test_the_default_timers_replace_a_dead_leader_under_load(self):
        cluster, replay = self.cluster, self.start_replay(timers=DEFAULT_TIMERS)
        dead = leader(cluster)
        cluster.kill(dead)
        self.assertFalse(replay.has_ended())
        cluster.run("links", "--timeout", 2, expect=None)  # the dead replica cannot confirm
        summary = replay.expect_all_answered()
        self.assertNotEqual(leader(cluster), dead)
        self.assertTrue(cluster.ask("status")["quorum_healthy"])
        cluster.start()
        expect_one_history(cluster)
        # Under PBFT, the replica that was dead may have fetched the state instead of the slots.
        self.expect_nothing_lost(
            summary, [number for number in cluster.replicas() if number != dead or self.engine == "raft"]
        )

    def test_all_die_at_once(self):
        cluster, replay = self.cluster, self.start_replay()
        numbers = list(cluster.replicas())
        for number in numbers:
            cluster.kill(number)
        self.assertFalse(replay.has_ended())
        cluster.start()
        summary = replay.expect_all_answered()
        expect_one_history(cluster)
        self.expect_nothing_lost(summary, numbers)

    @full_tier
    def test_followers_die_one_after_the_other(self):
        cluster, victims = self.cluster, random.Random(4)
        cluster.init(settings=FREQUENT_CHECKPOINTS)
        cluster.start()
        replay, deaths_under_load = None, 0
        for death in range(3):
            if replay is None or replay.has_ended():
                if replay:
                    replay.expect_all_answered()
                replay = Replay(cluster, death, 120, "--desks", 2, "--capacity", "default=5000")
            victim = victims.choice(followers(cluster))
            cluster.kill(victim)
            deaths_under_load += not replay.has_ended()
            reached = executed(cluster)
            cluster.start()
            # f is 1, so the victim must catch up before the next replica dies.
            wait_until(lambda: replay.has_ended() or executed(cluster, victim) > reached, "the victim takes part again")
        self.assertGreater(deaths_under_load, 0)
        replay.expect_all_answered()
        expect_one_history(cluster)
