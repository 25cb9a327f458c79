#!/usr/bin/env python3
"""Generates a booking trace full of cases that are rare in real traces: repeated confirms, cancels after confirms,
second cancels, duplicate bookings, and ids reused after a cancel.

    make_trace.py SEED COMMANDS > trace.csv
"""

import random
import sys

FIRST_SECOND = 1_893_456_001  # 2030-01-01T00:00:01Z


def main():
    seed, count = int(sys.argv[1]), int(sys.argv[2])
    rng = random.Random(seed)
    voyages = [f"V{i}" for i in range(rng.randint(2, 6))]
    classes = ["A", "B", "C"][: rng.randint(1, 3)]
    numbers = count // 4 + 2  # few, so that numbers repeat
    usual_request = {b: (rng.choice(voyages), rng.choice(classes)) for b in range(1, numbers)}
    print("date,action,voyage,class,booking")
    for line in range(count):
        booking = rng.randrange(1, numbers)
        action = rng.choices(["reserve", "confirm", "cancel"], weights=[5, 3, 2])[0]
        voyage, suite_class = usual_request[booking]
        if action == "reserve" and rng.random() < 0.1:  # the same number asks for another suite
            voyage, suite_class = rng.choice(voyages), rng.choice(classes)
        # Each line has a time of its own, because many lines fail, which would put the order of ties in doubt.
        print(f"{FIRST_SECOND + line},{action},{voyage},{suite_class},{booking}")


if __name__ == "__main__":
    main()
