"""Checks the models in docs/design/spec/, and prints each result with its time. Exits with 1 if one fails."""

import argparse
import concurrent.futures
import functools
import json
import os
import pathlib
import shutil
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
CONTRASTS = {
    "majority_with_one_liar": ("Majority quorums, and one liar among three", "raft", Group(3, 2, 1, 1, 1)),
    "two_liars_among_four": ("Quorums of three, and two liars among four", "pbft", Group(4, 3, 2, 1, 1)),
}
executing = threading.Lock()  # the specification's state is global
search_of = functools.cache(Search)


class Failed(Exception):
    pass


class Skipped(Exception):
    pass


def need(program, name):
    """Another program is also called `spin`, so this looks for `name` in the version."""
    if not shutil.which(program) or name not in subprocess.run([program, "-V"], capture_output=True, text=True).stdout:
        raise Skipped(f"{name} is not installed")


def list_steps(steps):
    """The first line counts them."""
    return "\n".join([f"{len(steps)} step" + "s" * (len(steps) > 1), *map(scenarios.describe, steps)])


def find(function, wanted, groups, without=None, describe=list_steps):
    for group in groups:
        if values := search_of(group).solve(function, wanted, without):
            with executing:
                return describe(search_of(group).check(values, function, wanted, without))
    raise Failed("z3 found no such run")


def witness(function):
    def describe(steps):
        if not all(pbft.quorums_intersect(a, b) for a in pbft.Signers for b in pbft.Signers):
            raise Failed("the group does not meet the assumption")
        return list_steps(steps)

    return find(function, True, GROUPS, describe=describe)


def induction_can_fail():
    if not proof.refutes(theorems.agreement, pbft.decide, "the voters are a quorum"):
        raise Failed("z3 found no counterexample to the induction")


def invariant_holds(invariant):
    if gap := proof.gap(invariant):
        raise Failed(f"not proved: {gap}")


def second_solver():
    """The budget counts cvc5's steps, so the result does not depend on the machine's speed."""
    need("cvc5", "cvc5")
    scripts, proved = proof.scripts(), 0
    for name, script in scripts.items():
        done = subprocess.run(
            ["cvc5", "--lang=smt2", "--strict-parsing", "--full-saturate-quant", "--rlimit-per=100000"],
            input=script,
            capture_output=True,
            text=True,
        )
        if done.returncode != 0 or not done.stdout.startswith(("unsat", "unknown")):
            raise Failed(f"its answer to {name} is: {done.stdout}{done.stderr}")
        proved += done.stdout.startswith("unsat")
    if proved < 0.75 * len(scripts):
        raise Failed(f"it proves only {proved} of {len(scripts)} files")
    return f"it proves {proved} of {len(scripts)} files, and refutes none"


def quorums_fit(sizes):
    if not proof.quorums_fit(*sizes):
        raise Failed("not proved")


def contrast(name, options):
    """With --program, the scenario of the run that z3 has found this time must also sell a suite twice on real
    replicas.
    """
    title, engine, group = CONTRASTS[name]
    text = find(
        theorems.two_decisions, True, [group], describe=lambda steps: scenarios.scenario(title, engine, group, steps)
    )
    if options.rewrite:
        (SPEC / f"{name}.toml").write_text(text)
    if not options.program:
        return "two batches are decided"
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        print(text, file=file, flush=True)
        played = subprocess.run(
            [options.program, "scenario", "run", file.name, "--live", "--json"], capture_output=True, text=True
        )
    if played.returncode != 0 or not json.loads(played.stdout or "{}").get("double_sold"):
        raise Failed(f"real replicas sell no suite twice:\n{text}{played.stdout}{played.stderr}")
    return "two batches are decided, and real replicas sell a suite twice"


def spin(without, expected, end=1):
    need("spin", "Spin")
    violated, states = reconfiguration.search(without, end)
    if violated != expected:
        raise Failed(f"'{violated}' fails" if violated else f"all {states:,} states are fine")
    return f"'{violated}' fails" if violated else f"{states:,} states"


def sections(options):
    """Each heading, with the name of each check and the function that makes it.

    A function returns a remark, or raises Failed.
    """
    check = functools.partial
    lemmas = [x for x in theorems.INVARIANTS if x not in theorems.THEOREMS]
    return {
        "Proved, for any number of replicas, views and slots": [
            (f"{kind} {x.__name__}", check(invariant_holds, x))
            for kind, some in [("theorem", theorems.THEOREMS), ("lemma", lemmas)]
            for x in some
        ]
        + [(name, check(quorums_fit, sizes)) for name, sizes in proof.QUORUM_SIZES.items()],
        "A second solver": [("cvc5 reads the whole proof as standard SMT-LIB", second_solver)],
        "The proof is not empty": [
            ("four replicas with one liar reach " + x.__name__.replace("_", " "), check(witness, x))
            for x in theorems.WITNESSES
        ]
        + [("the induction fails if a decision needs no quorum", induction_can_fail)],
        "Without any one guard, a run of four replicas refutes a theorem": [
            (
                f"{action.__name__} without '{guard}' refutes {theorem.__name__}",
                check(find, theorem, False, GROUPS, (action, guard)),
            )
            for action in ACTIONS
            for guard, theorem in guards_of(action)
        ],
        "Without the assumption, agreement fails": [
            (title, check(contrast, name, options)) for name, (title, _, _) in CONTRASTS.items()
        ],
        "A reconfiguration, in all states of one small model": [
            (
                "one successor, nothing answered is lost, no void slot executes, no dead end",
                check(spin, 0, None, options.slots),
            )
        ]
        + [(f"without '{text}'", check(spin, number, expected)) for number, expected, text in reconfiguration.rules()],
    }


def timed(check):
    begun = time.monotonic()
    try:
        verdict, remark = "ok", check()
    except Failed as failure:
        verdict, remark = "FAILED", str(failure)
    except Skipped as reason:
        verdict, remark = "skipped", str(reason)
    return verdict, remark, time.monotonic() - begun


def run(chosen, shows_runs):
    """Prints the results in order, and returns their verdicts."""
    verdicts = []
    pool = concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0)))
    try:
        results = pool.map(timed, [check for checks in chosen.values() for _, check in checks])
        for heading, checks in chosen.items():
            print(heading)
            for (name, _), (verdict, remark, seconds) in zip(checks, results, strict=False):  # the rest come later
                lines = (f"{name}: {remark}" if remark else name).splitlines()
                shown = lines if shows_runs or verdict != "ok" else lines[:1]
                print(f"  {verdict:7} {seconds:5.1f} s  " + f"\n{'':21}".join(shown), flush=True)
                verdicts.append(verdict)
    finally:
        pool.shutdown(cancel_futures=True)
    return verdicts


def main():
    parser = argparse.ArgumentParser(prog="scripts/dev/prove", description=__doc__)
    parser.add_argument(
        "--only", default="", metavar="TEXT", help="only the checks whose name or heading contains this text"
    )
    parser.add_argument("--runs", action="store_true", help="print the steps of each run that z3 finds")
    parser.add_argument(
        "--smt", type=pathlib.Path, metavar="DIR", help="only write the proof as SMT-LIB files; each must be unsat"
    )
    parser.add_argument(
        "--program", metavar="FILE", help="a breakwater program, to play the counterexamples on real replicas"
    )
    parser.add_argument(
        "--slots",
        type=int,
        choices=[1, 2],
        default=1,
        help="slots before the reconfiguration; 2 takes minutes and 3 GB",
    )
    parser.add_argument("--rewrite", action="store_true", help="write the counterexamples to docs/design/spec/")
    options = parser.parse_args()
    if options.program and not shutil.which(options.program):
        parser.error(f"{options.program} is no program; build one with 'scripts/build release breakwater'")
    try:
        proof.check_language()
        if options.smt:
            return proof.write_obligations(options.smt)
    except (proof.SpecificationError, OSError) as error:
        parser.exit(2, f"scripts/dev/prove: {error}\n")
    chosen = {
        heading: some
        for heading, checks in sections(options).items()
        if (some := [(name, check) for name, check in checks if options.only.lower() in f"{heading} {name}".lower()])
    }
    if not chosen:
        parser.error(f"no check has '{options.only}' in its name; leave --only out to see them all")
    verdicts = run(chosen, options.runs)
    passed, failures, skipped = map(verdicts.count, ["ok", "FAILED", "skipped"])
    print(f"{failures} of {len(verdicts)} checks failed" if failures else f"{passed} of {len(verdicts)} checks passed")
    if skipped:
        print(f"skipped: {skipped}; to run all checks, put cvc5 and the model checker Spin on your PATH")
    return 1 if failures else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
