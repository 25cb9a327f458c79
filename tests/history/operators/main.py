"""Draws operator histories, plays them on real processes, and checks the program's claims after each step.

A history changes settings, members, keys and the engine, injects faults, fills the disk, and restores the group. The
only truth is what callers were told, and what the operator did. Each false claim is printed once, with the shortest
list of commands that showed it, and saved as a file for --replay. The exit code is then 1.
"""

import argparse
import contextlib
import importlib.util
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import sys
import tempfile
import time

from history.operators.claims import CHECKS
from history.operators.play import FATAL, STEPS, Player
from rig import PROGRAM, tool
from rig.browser import Browser
from rig.namespaces import enter_namespaces

BEGUN = time.monotonic()
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)


def say(text):
    print(f"torture: {time.monotonic() - BEGUN:4.0f} s  {text}", file=sys.stderr, flush=True)


def has_hypothesis():
    sys.path.append("/usr/lib/python3/dist-packages")  # Debian's package also serves a Python that is not Debian's
    return importlib.util.find_spec("hypothesis") is not None


def read_history(file):
    try:
        history = json.loads(pathlib.Path(file).read_text())
        if history[0][0] == "create_group" and all(
            STEPS[name].choices.keys() == given.keys() for name, given in history
        ):
            return history
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        pass
    raise argparse.ArgumentTypeError(f"{file} is no history of this version; name a file that a failed run has saved")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--operator", action="store_true", required=True, help="draw operator histories")
    parser.add_argument("--minutes", type=float, default=10, metavar="N", help="search for so long (default: 10)")
    parser.add_argument("--seed", type=int, metavar="N", help="of the first history; the next has N+1")
    parser.add_argument("--program", default=PROGRAM, metavar="FILE", help="default: the release build")
    parser.add_argument("--replay", type=read_history, metavar="FILE", help="play only this saved history")
    parser.add_argument("--shrink-minutes", type=float, default=2, metavar="N", help="for each failure (default: 2)")
    parser.add_argument("--keep", action="store_true", help="keep each history's directory")
    options = parser.parse_args()
    if options.minutes <= 0:
        parser.error("--minutes takes a positive number")
    if not shutil.which(options.program):
        parser.error(f"{options.program} is no program; run scripts/build release, or give --program")
    if not options.replay and not has_hypothesis():
        parser.error("Hypothesis is not installed; run scripts/setup --full-tools, or: pip install hypothesis")
    return options


def search(player, options, failures):
    """Adds the first Failure of each claim to `failures`."""
    from history.operators.draw import draw_history

    end = time.monotonic() + 60 * options.minutes
    for seed in itertools.count(random.randrange(1_000_000) if options.seed is None else options.seed):
        if time.monotonic() > end:
            return
        say(f"the history of seed {seed}")
        failed = {failure.check for failure in failures.values()} - set(FATAL)  # each would cost its patience again
        for failure in player.play(draw_history(seed), [check for check in CHECKS if check not in failed], end=end):
            say(f"FALSE: {failure.claim}: {failure.detail[:300]}")
            failures.setdefault(failure.claim, failure)


def report(failure, program):
    with tempfile.NamedTemporaryFile("w", prefix="breakwater-history-", suffix=".json", delete=False) as file:
        file.write("[\n" + ",\n".join(map(json.dumps, failure.history)) + "\n]\n")
    print(f"\nFALSE: {failure.claim}\n  {failure.detail.strip()[:1500]}")
    print("after these commands; between the steps, a caller books and a worker takes a lease:")
    print("".join(f"  {line}\n" for line in failure.transcript), end="")
    print(f"to play it again: scripts/dev/torture --operator --replay {file.name} --program {program}", flush=True)


def interrupt(*_):
    for number in STOP_SIGNALS:  # a second one would stop the cleaning up
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def find_failures(options, can_mount, failures):
    with Browser() if tool("chromedriver") else contextlib.nullcontext() as browser:
        if not browser:
            say("skipped: the page /receipt, because chromedriver is not installed")
        if not can_mount:
            say("skipped: full disks, because they need root and loop devices")
        player = Player(os.path.abspath(shutil.which(options.program)), browser, can_mount, say, options.keep)

        if options.replay:
            failures |= {failure.claim: failure for failure in player.play(options.replay)}
            return
        search(player, options, failures)
        for claim, failure in failures.items():
            failures[claim] = player.shrink(failure, time.monotonic() + 60 * options.shrink_minutes)


def main():
    options = parse_options()
    can_mount = os.geteuid() == 0 and enter_namespaces("--mount")
    for number in STOP_SIGNALS:
        signal.signal(number, interrupt)

    failures, is_interrupted = {}, False
    try:
        find_failures(options, can_mount, failures)
    except KeyboardInterrupt:
        say("interrupted")
        is_interrupted = True
    finally:
        for failure in failures.values():
            report(failure, options.program)

    say(f"false claims: {len(failures)}")
    return 1 if failures else 130 if is_interrupted else 0
