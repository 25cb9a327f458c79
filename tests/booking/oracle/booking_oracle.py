#!/usr/bin/env python3
"""Computes the outcome of a trace from the contract alone. Shares no code with the C++ booking machine.

    booking_oracle.py TRACE.csv --capacity A=60,default=6

prints {"accepted", "refused": {reason: count}, "occupied": {voyage: {suite: [booking, state]}}} as JSON. The result
holds for a replay with one desk, where the trace alone fixes the order.
"""

import argparse
import csv
import datetime
import json
from collections import Counter, defaultdict


def capacities(text):
    out = {"default": 10}
    for item in filter(None, text.split(",")):
        name, _, number = item.rpartition("=")
        out[name] = int(number)
    return out


def run(events, capacity):
    """`events`: rows of (action, voyages, class, booking)."""
    taken = defaultdict(set)  # (voyage, class) -> suite numbers
    bookings = {}  # booking -> [voyages, class, suite number, state]
    refused = Counter()
    accepted = 0
    for action, voyages, suite_class, booking in events:
        reason = None
        if action == "reserve":
            suites = set(range(1, capacity.get(suite_class, capacity["default"]) + 1))
            free = suites.difference(*(taken[voyage, suite_class] for voyage in voyages))
            if booking in bookings:
                reason = "booking_exists"
            elif not free:
                reason = (
                    "no_single_suite" if all(suites - taken[voyage, suite_class] for voyage in voyages) else "sold_out"
                )
            else:
                bookings[booking] = [voyages, suite_class, min(free), "reserved"]
                for voyage in voyages:
                    taken[voyage, suite_class].add(min(free))
        elif booking not in bookings or bookings[booking][:2] != [voyages, suite_class]:
            reason = "unknown_booking"
        elif action == "confirm":
            bookings[booking][3] = "confirmed"
        else:
            its_voyages, its_class, number, _ = bookings.pop(booking)
            for voyage in its_voyages:
                taken[voyage, its_class].remove(number)
        if reason:
            refused[reason] += 1
        else:
            accepted += 1
    occupied = {}
    for booking, (voyages, suite_class, number, state) in bookings.items():
        for voyage in voyages:
            occupied.setdefault(voyage, {})[f"{suite_class}-{number}"] = [booking, state]
    return {"accepted": accepted, "refused": dict(refused), "occupied": occupied}


def nights_of(stay):
    arrival = datetime.date.fromisoformat(stay["arrival"])
    return [str(arrival + datetime.timedelta(night)) for night in range(int(stay["nights"]))]


def read(path):
    """Reads a trace of events, or one of stays."""
    with open(path, newline="", encoding="utf-8-sig") as file:
        return [
            ("reserve", nights_of(row), row["class"], str(number))
            if "nights" in row
            else (row["action"], [row["voyage"]], row["class"], row["booking"])
            for number, row in enumerate(csv.DictReader(file), 1)
        ]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("trace")
    parser.add_argument("--capacity", default="")
    arguments = parser.parse_args()
    print(json.dumps(run(read(arguments.trace), capacities(arguments.capacity)), sort_keys=True))


if __name__ == "__main__":
    main()
