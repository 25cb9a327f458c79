"""One replica per host, over links that delay and lose packets. Distance and partitions change no answer."""

import time

from rig import TIMEOUT_S, Cluster, ClusterTest, full_tier, wait_until
from rig.host_machines import Machines
from rig.host_network import MIN_DELAY_S, needs_own_network
from rig.replay import make_trace, reserve_many, slots_of

TRACE_SEED, TRACE_LENGTH = 41, 20
TIMERS = {"view_change_timeout_ms": 1000, "election_timeout_ms": 1000}  # TCP repeats a lost packet after 200 ms or more
SHORT_WINDOW = {"checkpoint_interval": 8, "log_window": 32}


def outcomes_of(trace, place):
    """One desk sends one command at a time, so the trace alone determines each outcome."""
    summary = place.ask("replay", trace, "--desks", 1, "--capacity", "default=2", "--timeout", TIMEOUT_S)
    assert summary["accepted"] + sum(summary["refused"].values()) == TRACE_LENGTH, summary
    voyages = {line.split(",")[2] for line in trace.read_text().splitlines()[1:]}
    return (
        summary["accepted"],
        summary["refused"],
        {one: place.ask("book", "show", "--voyage", one)["result"] for one in voyages},
    )


@needs_own_network
class Partitions(ClusterTest):
    def status(self):
        self.assertEqual([host.exit_code() for host in self.hosts], [None] * len(self.hosts))
        return self.client.ask("status", "--timeout", 1, expect=(0, 3))["replicas"]

    def wait_for_agreement(self):
        def agree():
            replicas = self.status()
            return (
                all(r["up"] and r["role"] != "catching-up" for r in replicas)
                and len({(r["executed"], r["state_digest"]) for r in replicas}) == 1
            )

        wait_until(agree, "all replicas have one state")

    def leader(self):
        """Returns its view and its id."""

        def newest():
            return max(
                ((r["view"], r["id"]) for r in self.status() if r["up"] and r["role"] in ("primary", "leader")),
                default=None,
            )

        return wait_until(newest, "somebody leads")

    def book(self, count):
        self.acknowledged += reserve_many(
            self.cluster, count, "--desks", 8, "--outstanding", 2, dir=self.client.dir, prefix=self.client.prefix
        )[0]

    def book_without(self, number, count):
        self.network.cut(self.hosts[number].name)
        self.book(count)
        self.assertFalse(self.status()[number]["up"], "the partition cuts nobody off")

    def heal(self):
        for host in self.hosts:
            self.network.make_lossy(host.name)
        self.wait_for_agreement()

    def expect_the_answers_of_loopback(self):
        trace = make_trace(self.cluster, TRACE_SEED, TRACE_LENGTH)
        with Cluster(self.engine) as near:
            near.init()
            near.start()
            expected = outcomes_of(trace, near)
        begun = time.monotonic()
        self.assertEqual(outcomes_of(trace, self.client), expected)
        # A command takes four hops: desk, leader, follower, leader, desk. A faster run means that the links add no
        # delay.
        self.assertGreaterEqual(time.monotonic() - begun, TRACE_LENGTH * 4 * MIN_DELAY_S)

    def expect_sound_stores(self):
        for number, host in enumerate(self.hosts):
            host.stop()
            self.assertEqual(host.exit_code(), 0)
            (host.files / f"replica-{number}").rename(self.cluster.replica_dir(number))
        audit = self.cluster.expect_safe()
        self.assertTrue(
            audit["state_digests_equal"] and not (audit["accused"] or audit["missing_stores"] or audit["damage"]), audit
        )
        # A replica that was cut off may have fetched a checkpoint, and has no earlier slots then.
        logs = [slots_of(self.cluster, number) for number in range(len(self.hosts))]
        whole = [slots for slots in logs if slots and slots[0]["sequence"] == 1]
        self.assertTrue(whole, "no log reaches back to slot 1")
        for slots in whole:
            booked = {
                c["command"]["booking"]
                for slot in slots
                for c, r in zip(slot["commands"], slot["results"], strict=True)
                if c["command"]["kind"] == "reserve" and r["outcome"] == "accepted"
            }
            self.assertLessEqual(set(self.acknowledged), booked)

    def test_a_backup_the_leader_and_a_quorum_are_cut_off_in_turn(self):
        with Machines(self.cluster) as machines:
            self.network, self.acknowledged = machines.network, []
            self.hosts, self.client = machines.start_group(timers=TIMERS, settings=SHORT_WINDOW)
            self.expect_the_answers_of_loopback()

            self.book_without((self.leader()[1] + 2) % len(self.hosts), 160)  # enough to leave it behind the window
            self.heal()

            view, leader = self.leader()
            self.book_without(leader, 32)
            later, successor = self.leader()
            self.assertTrue(later > view and successor != leader, (view, leader, later, successor))
            self.heal()

            for host in self.hosts[-2:]:
                self.network.cut(host.name)
            answer = self.client.ask(
                "book",
                "--as",
                "operator",
                "open",
                "--voyage",
                "split",
                "--class",
                "A",
                "--suites",
                1,
                "--timeout",
                2,
                expect=(3,),
            )
            self.assertEqual(answer["outcome"], "unknown")
            self.heal()
            self.book(32)
            self.wait_for_agreement()
            self.expect_sound_stores()


@full_tier
class PartitionsUnderRaft(Partitions):
    engine = "raft"
