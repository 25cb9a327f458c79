#!/usr/bin/env python3
"""Compares the distance that `breakwater links` imitates with that between network namespaces (docs/performance.md).

    distance_figures.py PROGRAM [ROUND_TRIP_MS...]

The same desks book over both. Needs root. Exits with code 1 if a median latency differs by more than a tenth.
"""
import itertools
import pathlib
import sys
import tempfile

import host_network
from host_machines import Place
from hosts_test import DESKS, SKIPPED, Group, answered

LOADS = [(1, 1), (4, 16)]  # desks, and requests that each has in flight
TURNS = 24  # how often each place in flight is used
NUMBERS = itertools.count(1)


def measure(place, work_dir, name, desks, outstanding):
    count = TURNS * desks * outstanding
    trace = work_dir / "trace.csv"
    trace.write_text("date,action,voyage,class,booking\n" + "".join(f"2030-01-01,reserve,{name},A,{next(NUMBERS)}\n" for _ in range(count)))
    summary = answered(place, trace, "--desks", desks, "--outstanding", outstanding, "--capacity", f"A={count}")
    assert summary["accepted"] == count, summary
    return summary["latency_us"]["p50"] / 1000


def compare(program, work_dir, round_trips):
    hosts = Group(program, work_dir, host_network.Network(), "pbft", is_lossy=False)
    near = Place(program, work_dir / "loopback")
    try:
        hosts.start()
        near.run("start", "--detach", "--desks", 8, "--fault-injection")
        print("round trip  in flight  p50 over namespaces  p50 with links  ratio")
        agree = True
        for ms in round_trips:
            near.run("links", "--delay-ms", ms // 2)
            for host in [*hosts.hosts, DESKS]:
                hosts.network.links.shape(host, ms / 4, 0, 0)  # a frame passes two ends on each way
            for desks, outstanding in LOADS:
                far, imitated = (measure(place, work_dir, f"V-{ms}-{desks}", desks, outstanding) for place in (hosts.client, near))
                print(f"{ms:7} ms  {desks * outstanding:9}  {far:16.1f} ms  {imitated:11.1f} ms  {imitated / far:5.2f}", flush=True)
                agree &= abs(imitated / far - 1) <= 0.1
        return agree
    finally:
        hosts.end()
        near.run("stop", expect=(0, 2))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    try:
        host_network.enter_own_namespaces()
        with tempfile.TemporaryDirectory() as directory:
            sys.exit(0 if compare(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(directory), [*map(int, sys.argv[2:])] or [40, 100, 200]) else 1)
    except host_network.Unavailable as reason:
        print(f"skipped: {reason}")
        sys.exit(SKIPPED)
