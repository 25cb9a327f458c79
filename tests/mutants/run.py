#!/usr/bin/env python3
"""Runs every mutant, and prints which oracle caught it, and when.

    tests/mutants/run.py BUILD_DIR [--only NAME]...

A mutant is caught when it violates a property, in its directed scenario or else in one of the first 1,000 seeds. A
crash or a failed assertion does not count. Neither does a world that also violates a property without the mutant.

A shipped attack names a mutant in a line "# Mutant: NAME makes it unsafe" or "... makes it stall". The attack must be
safe and live without that mutant, and end as the line says with it.
"""

import argparse
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys

SEEDS = 1000
STEP = 25
ROOT = pathlib.Path(__file__).resolve().parents[2]
MUTANTS = [
    name.replace("_", "-")
    for name in re.findall(r'X\((\w+),\s*"', (ROOT / "core/mutant_list.hpp").read_text(encoding="utf-8"))
]


@dataclasses.dataclass
class Detection:
    caught_by: str = ""  # the property that was violated
    seed: int = 0
    crash: str = ""


def execute(command, mutant, timeout=60):
    environment = dict(os.environ)
    environment.pop("BW_MUTANT", None)
    if mutant:
        environment["BW_MUTANT"] = mutant
    try:
        return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=timeout)
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(command, -9, "", "no answer in time")


def last_line(text):
    lines = text.strip().splitlines()
    return lines[-1] if lines else ""


def engine_of(mutant):
    return "raft" if mutant.startswith("raft-") else "pbft"


def simulate(build, engine, mutant, first, last):
    """`breakwater sim`: the lowest seed of the range whose world violates a property."""
    done = execute(
        [
            build / "breakwater",
            "sim",
            "--engine",
            engine,
            "--replicas",
            "mixed",
            "--jobs",
            "1",
            "--seeds",
            f"{first}..{last}",
            "--first",
            "--json",
        ],
        mutant,
        timeout=60 + 0.5 * (last - first + 1),
    )
    if done.returncode == 0:
        return Detection()
    try:
        violation = json.loads(done.stdout)["violations"][0]
        if violation["property"] == "crash":  # a worker crashed; no oracle objected
            return Detection(crash=f"seed {violation['seed']}: {violation.get('detail', 'crash')}")
        return Detection(caught_by=violation["property"], seed=violation["seed"])
    except (ValueError, KeyError, IndexError):
        return Detection(crash=last_line(done.stderr) or f"exit code {done.returncode}")


def seeds(build, engine, mutant, first, last):
    """The lowest violating seed. A crash hides later seeds, so the search then passes it in small steps."""
    outcome = simulate(build, engine, mutant, first, last)
    if not outcome.crash:
        return outcome
    crash = ""
    for low in range(first, last + 1, STEP):
        outcome = simulate(build, engine, mutant, low, min(low + STEP - 1, last))
        if outcome.caught_by:
            return outcome
        crash = crash or outcome.crash
    return Detection(crash=crash)


def directed(build, mutant):
    """The scenario of tests/mutants/ that is named after the mutant, if there is one."""
    name = mutant.replace("-", "_")
    done = execute([build / "tests/test_mutants", "--color_output=no", f"--run_test=directed/{name}"], mutant)
    if done.returncode == 0:
        return Detection()
    found = re.search(r"violated: (.*)", done.stdout + done.stderr)
    if found and not re.search(r"fatal error|assertion failed", done.stdout + done.stderr):
        return Detection(caught_by=found[1])
    if "no test cases matching" in done.stdout + done.stderr:
        return Detection()
    return Detection(crash=last_line(done.stderr))


def examine(build, mutant):
    """Returns what caught the mutant, or "", and where."""
    by_scenario = directed(build, mutant)
    if by_scenario.caught_by:
        return by_scenario.caught_by, "directed: " + mutant.replace("-", "_")
    by_seed = seeds(build, engine_of(mutant), mutant, 1, SEEDS)
    if not by_seed.caught_by:
        crash = by_scenario.crash or by_seed.crash
        return "", f"a crash only: {crash}" if crash else "nothing"
    without = simulate(build, engine_of(mutant), "", by_seed.seed, by_seed.seed)
    if without.caught_by or without.crash:
        return "", f"seed {by_seed.seed}, which fails without it, too"
    return by_seed.caught_by, f"seed {by_seed.seed}"


def problems_of_attacks(build, chosen):
    def verdict(attack, mutant):
        done = execute([build / "breakwater", "scenario", "run", attack, "--json"], mutant)
        if done.returncode not in (0, 1):
            return "crash: " + last_line(done.stderr)
        found = json.loads(done.stdout)
        return "unsafe" if not found["safe"] else "stall" if not found["live"] else "safe and live"

    for attack in sorted(ROOT.glob("lab/scenario/attacks/*.toml")):
        for line in re.findall(r"(?m)^# Mutant: .*", attack.read_text(encoding="utf-8")):
            named = re.match(r"# Mutant: (\S+) makes it (unsafe|stall)\b", line)
            if not named:
                yield f"{attack.name}: write '# Mutant: NAME makes it unsafe' or '... makes it stall'"
            elif not chosen or named[1] in chosen:
                without, with_it = verdict(attack, ""), verdict(attack, named[1])
                print(f"{named[1]:<28} {with_it:<60.60} attack: {attack.name}", flush=True)
                if (without, with_it) != ("safe and live", named[2]):
                    yield f"{attack.name} ends with '{without}' without {named[1]}, and with '{with_it}' with it"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "build", type=pathlib.Path, help="a build with the program and test_mutants, such as build/release"
    )
    parser.add_argument(
        "--only", action="append", default=[], choices=MUTANTS, metavar="NAME", help="this mutant alone"
    )
    arguments = parser.parse_args()
    build, chosen = arguments.build.resolve(), arguments.only or MUTANTS
    if not (build / "tests/test_mutants").exists() or not (build / "breakwater").exists():
        parser.error(f"{build} lacks a program; run: scripts/build release breakwater test_mutants")
    problems = []
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for mutant, (caught_by, where) in zip(chosen, pool.map(lambda m: examine(build, m), chosen), strict=True):
            print(f"{mutant:<28} {caught_by or 'NOT CAUGHT':<60.60} {where}", flush=True)
            problems += [] if caught_by else [f"{mutant} is not caught: {where}"]
    print(f"{len(chosen)} mutants, {len(chosen) - len(problems)} caught")
    problems += problems_of_attacks(build, arguments.only)
    for problem in problems:
        print("mutants: " + problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
