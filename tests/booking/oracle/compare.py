#!/usr/bin/env python3
"""Replays a trace with one desk against a running cluster, and compares every outcome with the oracle.

    compare.py BREAKWATER CLUSTER_DIR TRACE.csv [CAPACITIES [BUNDLE]]

Exit code 1 when anything differs: the counts, or who has which suite of which voyage in which state. Nothing
cancels a stay, so that covers the outcome and the suite of every stay.
"""

import json
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import booking_oracle


def ask(*words):
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        sys.exit(f"{' '.join(words)}: exit {done.returncode}: {done.stderr.strip()}")
    return json.loads(done.stdout)


def main():
    program, cluster, trace = sys.argv[1:4]
    capacity = sys.argv[4] if len(sys.argv) > 4 else ""
    bundle = sys.argv[5] if len(sys.argv) > 5 else "1"
    events = booking_oracle.read(trace)
    expected = booking_oracle.run(events, booking_oracle.capacities(capacity))
    common = ["--dir", cluster, "--json"]
    replayed = ask(program, "replay", trace, "--bundle", bundle, "--capacity", capacity, *common)
    prefix = replayed.get("id_prefix", "")  # the oracle numbers the stays
    differences = []
    if replayed["unknown"] or replayed["commands"] != len(events):
        differences.append(f"answered {replayed['commands']} of {len(events)}, unknown {replayed['unknown']}")
    for field in ("accepted", "refused"):
        if replayed[field] != expected[field]:
            differences.append(f"{field}: {replayed[field]}, the oracle says {expected[field]}")
    voyages = sorted({voyage for _, its_voyages, _, _ in events for voyage in its_voyages})
    with ThreadPoolExecutor(4) as pool:
        answers = list(pool.map(lambda voyage: ask(program, "book", "show", "--voyage", voyage, *common), voyages))
    for voyage, answer in zip(voyages, answers, strict=True):
        shown = answer["result"]["suites"]
        occupied = {
            s["suite"]: [(s["booking"] or "").removeprefix(prefix), s["state"]] for s in shown if s["state"] != "free"
        }
        if occupied != expected["occupied"].get(voyage, {}):
            differences.append(f"voyage {voyage}: {occupied}, the oracle says {expected['occupied'].get(voyage, {})}")
    for line in differences[:20]:
        print(line)
    kept = Counter(booking for suites in expected["occupied"].values() for booking, _ in suites.values())
    print(
        f"accepted {replayed['accepted']}, refused {replayed['refused']}, in {replayed['seconds']:.1f} s; "
        f"{len(kept)} bookings remain, and the longest has {max(kept.values(), default=0)} voyages"
    )
    print(f"{len(events)} commands: {'they differ' if differences else 'all outcomes as the oracle says'}")
    sys.exit(1 if differences else 0)


if __name__ == "__main__":
    main()
