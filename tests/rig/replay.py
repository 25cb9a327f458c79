"""Replays of generated traces, and what must hold after each, no matter which replicas lied or died."""

import itertools
import json
import subprocess
import sys

from .program import ROOT, TIMEOUT_S

BOOKINGS = itertools.count(1_000_000)


def make_trace(cluster, seed, commands):
    """Returns the path of a new trace. The same seed and length give the same trace."""
    file = cluster.tmp / f"trace-{seed}.csv"
    file.write_bytes(
        subprocess.check_output(
            [sys.executable, "-IS", ROOT / "tests/booking/oracle/make_trace.py", str(seed), str(commands)]
        )
    )
    return file


class Replay:
    """A `breakwater replay` that has begun. `words` are its options."""

    def __init__(self, cluster, seed, commands, *words):
        self.cluster, self.commands = cluster, commands
        self.child = cluster.begin("replay", make_trace(cluster, seed, commands), "--json", *words)

    def has_ended(self):
        return self.child.poll() is not None

    def expect_all_answered(self):
        """Waits until the replay ends by itself. Returns its summary."""
        summary = json.loads(self.cluster.finish(self.child).stdout)
        answered = summary["accepted"] + sum(summary["refused"].values())
        assert (summary["commands"], answered, summary["unknown"]) == (self.commands, self.commands, 0), summary
        assert summary["accepted"] > 0, summary  # a group that refuses everything has done nothing
        return summary


def expect_certified(cluster):
    """Expects a safe audit of all stores of a PBFT group, and returns its report.

    Equal digests say nothing without a checkpoint that all stores share, so the cluster needs FREQUENT_CHECKPOINTS.
    """
    report = cluster.expect_safe()
    assert report["missing_stores"] == [], report
    assert report["certificates"]["checked"] > 0 and report["certificates"]["invalid"] == 0, report
    assert report["state_digests_equal"] and report["common_checkpoint"] is not None, report
    return report


def executed(cluster, number=None):
    """Returns the last slot that one replica has executed (0 if it is down), or the highest of all."""
    return max(replica.get("executed") or 0 for each, replica in cluster.replicas().items() if number in (None, each))


def slots_of(cluster, number):
    return cluster.ask("log", "--id", number)["slots"]


def count_accepted(slots):
    """Counts the desks' accepted commands in a whole log. A request that is in two slots counts once."""
    assert [slot["sequence"] for slot in slots] == list(range(1, len(slots) + 1))
    outcomes = {}
    for slot in slots:
        for command, result in zip(slot["commands"], slot["results"], strict=True):
            if command["client"] != "operator":
                outcomes.setdefault((command["client"], str(command["request"])), result["outcome"])
    return list(outcomes.values()).count("accepted")


def reserve_many(cluster, count, *words, **how):
    """Replays `count` reservations on a new voyage with a suite for each. Returns their ids and the summary."""
    bookings = [str(next(BOOKINGS)) for _ in range(count)]
    file = cluster.tmp / "reservations.csv"
    file.write_text(
        "date,action,voyage,class,booking\n"
        + "".join(f"2030-01-01,reserve,R{bookings[0]},A,{one}\n" for one in bookings)
    )
    summary = cluster.ask("replay", file, "--capacity", f"A={count}", "--timeout", TIMEOUT_S, *words, **how)
    assert (summary["commands"], summary["accepted"]) == (count, count), summary
    return bookings, summary
