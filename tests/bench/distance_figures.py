#!/usr/bin/env python3
"""Compares the distance that `breakwater links` imitates with that between network namespaces (docs/performance.md).

    distance_figures.py [ROUND_TRIP_MS...]

The same desks book over both. Needs root. Exits with code 1 if a median latency differs by more than a tenth.
"""

import pathlib
import sys
import unittest

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from rig import DEFAULT_TIMERS, Cluster  # noqa: E402
from rig.host_machines import Machines  # noqa: E402
from rig.host_network import enter_own_network  # noqa: E402
from rig.replay import reserve_many  # noqa: E402

LOADS = [(1, 1), (4, 16)]  # desks, and requests that each has in flight
TURNS = 24  # how often each place in flight is used


def median_ms(cluster, desks, outstanding, **how):
    _, summary = reserve_many(
        cluster, TURNS * desks * outstanding, "--desks", desks, "--outstanding", outstanding, **how
    )
    return summary["latency_us"]["p50"] / 1000


def compare(machines, near, round_trips):
    hosts, client = machines.start_group(timers=DEFAULT_TIMERS)
    near.init("--desks", 8, "--fault-injection", timers=DEFAULT_TIMERS)
    near.start()
    print("round trip  in flight  p50 over namespaces  p50 with links  ratio")
    agree = True
    for ms in round_trips:
        near.run("links", "--delay-ms", ms // 2)
        for machine in [*hosts, client]:
            machines.network.links.shape(machine.name, ms / 4, 0, 0)  # a frame passes two ends on each way
        for desks, outstanding in LOADS:
            far = median_ms(machines.cluster, desks, outstanding, dir=client.dir, prefix=client.prefix)
            imitated = median_ms(near, desks, outstanding)
            print(
                f"{ms:7} ms  {desks * outstanding:9}  {far:16.1f} ms  {imitated:11.1f} ms  {imitated / far:5.2f}",
                flush=True,
            )
            agree &= abs(imitated / far - 1) <= 0.1
    return agree


if __name__ == "__main__":
    try:
        enter_own_network()
        with Cluster() as spread, Cluster() as near, Machines(spread) as machines:
            sys.exit(0 if compare(machines, near, [*map(int, sys.argv[1:])] or [40, 100, 200]) else 1)
    except unittest.SkipTest as reason:
        sys.exit(f"distance_figures.py: {reason}")
