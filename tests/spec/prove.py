"""Checks everything that docs/spec/README.md claims, and prints each result with its time. Exits with 1 if one fails."""
import argparse
import concurrent.futures
import functools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time

import proof
import reconfiguration
import scenarios
from formulas import ACTIONS, guards_of, pbft, theorems
from search import Group, Search

SPEC = pathlib.Path(pbft.__file__).parent
# Four replicas with one liar. Small bounds come first, because z3 is done with them soon.
GROUPS = [Group(4, 3, 1, views, rounds) for views, rounds in [(1, 1), (2, 2), (3, 2)]]
CONTRASTS = {"majority_with_one_liar": ("Majority quorums, and one liar among three", "raft", Group(3, 2, 1, 1, 1)),
             "two_liars_among_four": ("Quorums of three, and two liars among four", "pbft", Group(4, 3, 2, 1, 1))}
executing = threading.Lock()  # the specification's state is global
search_of = functools.cache(Search)


class Failed(Exception):
    pass


def count_steps(steps):
    return f"{len(steps)} step" + "s" * (len(steps) > 1)


def find(function, wanted, groups, without=None, describe=count_steps):
    for group in groups:
        if values := search_of(group).solve(function, wanted, without):
            with executing:
                return describe(search_of(group).check(values, function, wanted, without))
    raise Failed("z3 found no such run")


def witness(function):
    def describe(steps):
        if not all(pbft.quorums_intersect(a, b) for a in pbft.Signers for b in pbft.Signers):
            raise Failed("the group does not meet the assumption")
        return count_steps(steps)

    return find(function, True, GROUPS, describe=describe)


def prover_objects():
    if not proof.refutes(theorems.agreement, pbft.decide, "the voters are a quorum"):
        raise Failed("z3 found no counterexample to the induction")


def invariant_holds(invariant):
    if parts := proof.unproved(invariant):
        raise Failed("not proved for " + ", ".join(parts))


def quorums_fit(sizes):
    if not proof.quorums_fit(*sizes):
        raise Failed("not proved")


def contrast(name, options):
    """With --program, the scenario of the run that z3 has found this time must also sell a suite twice on real replicas."""
    title, engine, group = CONTRASTS[name]
    text = find(theorems.two_decisions, True, [group], describe=lambda steps: scenarios.scenario(title, engine, group, steps))
    if options.rewrite:
        (SPEC / f"{name}.toml").write_text(text)
    if not options.program:
        return "two batches are decided"
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        print(text, file=file, flush=True)
        played = subprocess.run([options.program, "scenario", "run", file.name, "--live", "--json"], capture_output=True, text=True)
    if played.returncode != 0 or not json.loads(played.stdout)["double_sold"]:
        raise Failed(f"real replicas sell no suite twice:\n{text}{played.stdout}{played.stderr}")
    return "two batches are decided, and real replicas sell a suite twice"


def spin(without, end=1):
    violated, states = reconfiguration.search(without, end)
    if bool(violated) != bool(without):
        raise Failed(f"'{violated}' fails" if violated else f"all {states:,} states are fine")
    return f"'{violated}' fails" if violated else f"{states:,} states"


def sections(options):
    """Each heading, with the name of each check and the function that makes it. A function returns a remark, or raises Failed."""
    check = functools.partial
    lemmas = [x for x in theorems.INVARIANTS if x not in theorems.THEOREMS]
    return {
        "Proved, for any number of replicas, views and slots":
            [(f"{kind} {x.__name__}", check(invariant_holds, x)) for kind, some in [("theorem", theorems.THEOREMS), ("lemma", lemmas)] for x in some]
            + [(name, check(quorums_fit, sizes)) for name, sizes in proof.QUORUM_SIZES.items()],
        "The proof is not empty":
            [("four replicas with one liar reach " + x.__name__.replace("_", " "), check(witness, x)) for x in theorems.WITNESSES]
            + [("the induction fails if a decision needs no quorum", prover_objects)],
        "Without any one guard, a run of four replicas refutes a theorem":
            [(f"{action.__name__} without '{guard}' refutes {theorem.__name__}", check(find, theorem, False, GROUPS, (action, guard)))
             for action in ACTIONS for guard, theorem in guards_of(action)],
        "Without the assumption, agreement fails":
            [(title, check(contrast, name, options)) for name, (title, _, _) in CONTRASTS.items()],
        "A reconfiguration, in all states of one small model":
            [("one successor, nothing answered is lost, no void slot executes, no dead end", check(spin, 0, options.slots))]
            + [(f"without '{text}'", check(spin, number)) for number, text in reconfiguration.rules()],
    }


def timed(check):
    begun = time.monotonic()
    try:
        verdict, remark = "ok", check()
    except Failed as failure:
        verdict, remark = "FAILED", str(failure)
    return verdict, remark, time.monotonic() - begun


def main():
    parser = argparse.ArgumentParser(prog="scripts/prove", description=__doc__)
    parser.add_argument("--only", default="", metavar="TEXT", help="only the checks whose name or heading contains this text")
    parser.add_argument("--program", metavar="FILE", help="a breakwater program, to play the counterexamples on real replicas")
    parser.add_argument("--slots", type=int, choices=[1, 2], default=1, help="before the reconfiguration; 2 takes minutes and 3 GB")
    parser.add_argument("--rewrite", action="store_true", help="write the counterexamples to docs/spec/")
    options = parser.parse_args()
    failures = count = 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for heading, checks in sections(options).items():
            chosen = [(name, pool.submit(timed, check)) for name, check in checks if options.only.lower() in f"{heading} {name}".lower()]
            if chosen:
                print(heading)
            for name, future in chosen:
                verdict, remark, seconds = future.result()
                print(f"  {verdict:6} {seconds:5.1f} s  {name}" + (f": {remark}" if remark else ""), flush=True)
                failures += verdict != "ok"
                count += 1
    if count == 0:
        parser.error(f"no check has '{options.only}' in its name; leave --only out to see them all")
    print(f"{failures} of {count} checks failed" if failures else f"All {count} checks passed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
