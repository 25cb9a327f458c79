"""A writer that lost its lease: whatever it believes, it sells nothing."""

from rig import FREQUENT_CHECKPOINTS, ClusterTest, wait_until
from rig.replay import expect_certified, slots_of

RESERVE = "reserve --voyage V --class C"
ACQUIRE = "acquire --job nightly --ttl 3600 --candidate"


class Fencing(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.init(settings=FREQUENT_CHECKPOINTS)
        self.cluster.start()
        self.cluster.open("V", "C", 3)

    def accepted(self, command):
        answer = self.cluster.ask("book", *command.split())
        self.assertEqual(answer["outcome"], "accepted")
        return answer["result"]

    def expect_refused(self, reason, *commands):
        for command in commands:
            answer = self.cluster.ask("book", *command.split(), expect=1)
            self.assertEqual(
                (answer["outcome"], answer["reason"], answer["result"]), ("refused", reason, None), command
            )

    def test_a_deposed_writer_sells_nothing_and_a_desk_changes_nothing_of_others(self):
        first = self.accepted(f"{ACQUIRE} A")
        self.assertEqual((first["job"], first["token"], first["candidate"]), ("nightly", 1, "A"))
        self.assertIsInstance(first["lease_expires_us"], int)
        self.expect_refused("lease_held", f"{ACQUIRE} A", f"{ACQUIRE} B")
        self.assertEqual(self.accepted(f"{RESERVE} --booking 1 --fence nightly:1")["suite"], "C-1")
        self.assertIsNone(self.accepted("release --job nightly --token 1")["candidate"])

        self.assertEqual(self.accepted(f"{ACQUIRE} B")["token"], 2)
        self.expect_refused(
            "stale_token",
            f"{RESERVE} --booking 2 --fence nightly:1",
            "confirm --booking 1 --fence nightly:1",
            "cancel --booking 1 --fence nightly:1",
            "renew --job nightly --token 1",
            "check-fence --job nightly --token 1",
        )
        self.assertEqual(self.accepted("check-fence --job nightly --token 2")["candidate"], "B")
        self.assertEqual(self.accepted(f"{RESERVE} --booking 2 --fence nightly:2")["suite"], "C-2")

        self.expect_refused("not_permitted", "--as desk-2 cancel --booking 1", "--as desk-2 bump-epoch --expect 0")
        self.accepted("--as operator cancel --booking 1")

    def test_a_lease_ends_by_agreed_time_and_nobody_has_to_take_it(self):
        self.assertEqual(self.accepted("acquire --job nightly --ttl 1 --candidate A")["token"], 1)
        check = "book check-fence --job nightly --token 1".split()
        wait_until(lambda: self.cluster.ask(*check, expect=None)["reason"] == "stale_token", "the lease ends")
        self.expect_refused(
            "stale_token", f"{RESERVE} --booking 1 --fence nightly:1", "renew --job nightly --token 1 --ttl 60"
        )
        shown = self.accepted("show --job nightly")
        self.assertEqual((shown["token"], shown["candidate"]), (1, None))
        self.assertEqual(self.accepted(f"{ACQUIRE} B")["token"], 2)

    def test_epochs_shards_and_tokens_survive_a_restart_and_the_log_shows_their_commands(self):
        assign = "assign-shard --shard H --owner A --expect-epoch 0"
        self.assertEqual(self.accepted(assign), {"shard": "H", "owner": "A", "epoch": 1})
        self.expect_refused("stale_epoch", assign)
        self.assertEqual(self.accepted("bump-epoch --expect 0"), {"epoch": 1})
        self.assertEqual(self.accepted(f"{ACQUIRE} A")["token"], 1)
        for _ in range(
            FREQUENT_CHECKPOINTS["checkpoint_interval"]
        ):  # so that part of the state is restored from leaves
            self.accepted("show --epoch")
        self.cluster.stop()
        self.cluster.start()

        self.expect_refused("lease_held", f"{ACQUIRE} B")
        self.assertEqual(self.accepted("show --shard H")["owner"], "A")
        self.expect_refused("stale_epoch", "bump-epoch --expect 0", f"{RESERVE} --booking 1 --epoch 0")
        self.accepted(f"{RESERVE} --booking 1 --epoch 1 --fence nightly:1")
        self.cluster.wait_for_agreement()
        expect_certified(self.cluster)

        logged = [command["command"] for slot in slots_of(self.cluster, 0) for command in slot["commands"]]
        for command in (
            {"kind": "assign-shard", "shard": "H", "owner": "A", "expect_epoch": 0},
            {"kind": "bump-epoch", "expect": 0},
            {"kind": "acquire", "job": "nightly", "candidate": "A", "ttl": 3600},
        ):
            self.assertIn(command, logged)
        self.assertEqual(
            logged[-1],
            {
                "kind": "reserve",
                "voyage": "V",
                "voyages": ["V"],
                "class": "C",
                "booking": "1",
                "fence": "nightly:1",
                "epoch": 1,
            },
        )
