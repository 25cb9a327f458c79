"""One replica of a real Raft group lies. Raft assumes that nobody does; these tests show the effect of each lie."""

import shutil

from rig import DEFAULT_TIMERS, FREQUENT_CHECKPOINTS, ClusterTest, full_tier, wait_until
from rig.groups import expect_liars, leader, strategies_of
from rig.replay import Replay, slots_of


def count_differences(a, b):
    return sum(one["digest"] != other["digest"] for one, other in zip(a, b, strict=False))


def logs_differ(cluster):
    return count_differences(slots_of(cluster, 0), slots_of(cluster, 1)) > 0


def terms_run_away(cluster):
    return (cluster.replicas()[0].get("view") or 0) > 1000


# The liar, its strategy, whether all commands are answered, and an effect that the lie is certain to have.
CASES = [
    (0, "silent:from=20", True, None),  # a leader that crashes, as far as anybody can see
    (0, "slow:delay_ms=50", True, None),
    (0, "forge", True, logs_differ),
    (1, "double-vote", True, None),
    (0, "bad-view-change", False, None),
    (1, "bad-new-view:from=5", False, None),
    (1, "view-flood:from=5", False, terms_run_away),
    (0, "replay", True, None),
    (0, "lie-to-clients", False, None),
    (1, "bad-transfer", True, None),
    (1, "false-requests", True, None),
    (0, "corrupt", False, None),  # a flipped bit hits a random place
    (0, "random", False, None),
]


class RaftByzantineTest(ClusterTest):
    engine = "raft"

    def start(self, lie):
        # Most lies need a liar that stays the leader, also on a busy machine.
        self.cluster.init("--fault-injection", "--desks", 8, timers=DEFAULT_TIMERS, settings=FREQUENT_CHECKPOINTS)
        self.cluster.start("--byzantine", lie)


class LyingLeader(RaftByzantineTest):
    def start_leader(self, strategy):
        self.start(f"0={strategy}")
        wait_until(lambda: leader(self.cluster) == 0, "the liar leads")

    @full_tier
    def test_an_equivocating_leader_answers_everybody_and_splits_the_logs(self):
        cluster = self.cluster
        self.start_leader("equivocate")
        Replay(cluster, 1, 400, "--desks", 8).expect_all_answered()
        cluster.stop()
        first, second = slots_of(cluster, 1), slots_of(cluster, 2)
        self.assertGreater(min(len(first), len(second)), 10)
        self.assertGreater(count_differences(first, second), 5)
        report = cluster.ask("audit", expect=1)
        self.assertEqual((report["verdict"], report["survives"]), ("violated", "1 of 3 may crash; none may lie"))
        self.assertGreaterEqual(len(report["conflicts"]), count_differences(first, second))
        self.assertTrue(report["double_sold"])
        self.assertEqual((report["accused"], report["accountability"]), ([], "indeterminate"))  # nothing is signed

        # A contradiction needs two stores. The second store counts even if it was put aside.
        shutil.rmtree(cluster.replica_dir(0) / "store")
        store = cluster.replica_dir(1) / "store"
        for name, verdict in (("store.elsewhere", "indeterminate"), ("store.former", "violated")):
            store = store.rename(store.with_name(name))
            self.assertEqual(cluster.ask("audit", expect=None)["verdict"], verdict)

    def test_one_suite_is_sold_to_two_bookings(self):
        cluster = self.cluster
        self.start_leader("equivocate")
        cluster.ask("book", "--as", "operator", "open", "--voyage", "V", "--class", "S", "--names", "S11,S12")
        desks = [
            cluster.begin("book", "--as", desk, "reserve", "--voyage", "V", "--suite", "S12", "--booking", booking)
            for desk, booking in (("desk-1", 8841), ("desk-2", 8849))
        ]
        for desk in desks:
            self.assertRegex(cluster.finish(desk).stdout, "^accepted")
        sales = cluster.ask("audit", expect=1)["double_sold"]  # at once, before the followers know the commit
        self.assertEqual([sale["suite"] for sale in sales], ["S12"])

        def buyer_at(number):
            def buyer():
                results = [each for slot in slots_of(cluster, number) for each in slot["results"]]
                sales = [each["result"] for each in results if each["outcome"] == "accepted"]
                return next(
                    (sale["booking"] for sale in sales if isinstance(sale, dict) and sale.get("suite") == "S12"), None
                )

            return wait_until(buyer, f"replica {number} has sold the suite")

        self.assertNotEqual(buyer_at(1), buyer_at(2))

    @full_tier
    def test_a_censored_client_waits_in_vain(self):
        cluster = self.cluster
        self.start_leader("censor:client=desk-2")
        cluster.open("V", "C", 4)
        cluster.reserve(101, "--as", "desk-2", "--timeout", 1, expect=3)
        cluster.reserve(102, "--as", "desk-1")
        cluster.reserve(103, "--as", "desk-2", "--timeout", 1, expect=3)

    def test_every_strategy_has_a_case(self):
        names = {strategy.partition(":")[0] for _, strategy, *_ in CASES}
        self.assertEqual(names | {"equivocate", "censor"}, strategies_of("raft"))


@full_tier
class OneByzantineOfThree(RaftByzantineTest):
    def check(self, liar, strategy, answers_all, effect):
        cluster = self.cluster
        self.start(f"{liar}={strategy}")
        if answers_all:
            Replay(cluster, 3, 100, "--desks", 8).expect_all_answered()
        else:  # each unanswered command takes a whole timeout
            replay = cluster.finish(Replay(cluster, 3, 32, "--desks", 8, "--timeout", 2).child, expect=None)
            self.assertIn(replay.returncode, (0, 3), replay)
        if effect:
            wait_until(lambda: effect(cluster), effect.__name__)
        expect_liars(cluster, {liar: strategy})
        self.assertTrue(all(replica["up"] for replica in cluster.replicas().values()))  # the lie stopped nobody


for case in CASES:
    setattr(OneByzantineOfThree, f"test_{case[0]}={case[1]}", lambda self, case=case: self.check(*case))
