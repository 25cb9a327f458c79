#!/usr/bin/env python3
"""Generates stays that overlap within one season of 128 nights. The first lasts the whole season. Short stays then
leave gaps, and the last half are of 90 nights or more.

    make_stays.py SEED STAYS > stays.csv
"""

import datetime
import random
import sys

FIRST_NIGHT = datetime.date(2031, 12, 1)  # the season has a new year and a leap day
SEASON = 128


def main():
    seed, count = int(sys.argv[1]), int(sys.argv[2])
    rng = random.Random(seed)
    print("booked,arrival,nights,class")
    for row in range(count):
        nights = SEASON if row == 0 else rng.randint(1, 14) if row < count // 2 else rng.randint(90, SEASON)
        arrival = FIRST_NIGHT + datetime.timedelta(rng.randint(0, SEASON - nights))
        print(f"2031-01-01,{arrival},{nights},{rng.choice('AAAB')}")


if __name__ == "__main__":
    main()
