#!/usr/bin/env python3
"""Runs the same seeds with each given program, and compares the hashes of the sent messages. A seed must give the same
world with any compiler, any optimisation and any number of processes. BREAKWATER_SEEDS seeds start at BREAKWATER_SEED.

    tests/lab/sim/determinism.py PROGRAM...
"""

import json
import os
import subprocess
import sys

FIRST, SEEDS = int(os.environ.get("BREAKWATER_SEED", 1)), int(os.environ.get("BREAKWATER_SEEDS", 60))


def world_hash(program, jobs):
    command = [
        program,
        "sim",
        "--seeds",
        f"{FIRST}..{FIRST + SEEDS - 1}",
        "--replicas",
        "mixed",
        "--jobs",
        str(jobs),
        "--json",
    ]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    report = json.loads(done.stdout)
    if report["violations"]:
        sys.exit(f"{program}: {report['violations'][0]}")
    return report["trace_hash"]


def main():
    programs = sys.argv[1:]
    if not programs:
        sys.exit(__doc__)
    runs = [(program, jobs) for program in programs for jobs in ((2, 1) if program == programs[0] else (2,))]
    hashes = {}
    for program, jobs in runs:
        hashes[f"{program} with {jobs} processes"] = found = world_hash(program, jobs)
        print(f"{found}  {program}, {jobs} processes", flush=True)
    if len(set(hashes.values())) != 1:
        sys.exit("one seed made different worlds")


main()
