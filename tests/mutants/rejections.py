#!/usr/bin/env python3
"""Checks that the specification rejects each mutant of PBFT's safety, by the guard that the mutant breaks.

    tests/mutants/rejections.py BUILD_DIR [MUTANT]...

The checker stops at the first step with a false guard. A mutant's directed scenario runs first, and then seeds.
"""

import concurrent.futures
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "spec"))
import steps

SEEDS = 60
# The action that is rejected, and its guard. The other mutants of the view change only delay it: they take no wrong
# step.
MUTANTS = {
    "commit-at-2f": ("decide", "the voters are a quorum"),
    "prepared-early": ("commit", "the voters are a quorum"),
    "primary-prepare-counted": ("commit", "the voters are a quorum"),
    "quorum-2f-plus-1": ("commit", "the voters are a quorum"),
    "duplicate-signers": ("commit", "the voters are a quorum"),
    "match-ignores-view": ("commit", "the voters are a quorum"),  # it counts an old prepare of the new primary
    "match-ignores-digest": ("decide", "the voters are a quorum"),
    "pre-prepare-unsigned": ("prepare", "the primary has signed it"),
    "view-change-unsigned": ("enter_view", "all of V asked for this view"),
    "no-domain-tag": ("decide", "all of them committed it"),
    "fresh-in-new-view": ("prepare", "its new-view allows the batch"),
    "new-view-skips-certificates": ("enter_view", "the certificates in V hold"),
    "o-unchecked": ("enter_view", "O repeats the certificate of the highest view"),
    "lowest-view-wins": ("enter_view", "O repeats the certificate of the highest view"),
    "drop-p": ("ask_for_view", "it hides no commit"),
    "min-s-unproven": ("enter_view", "the low watermarks in V are stable"),
    "gaps-not-filled": ("enter_view", "O has no gap"),
    "votes-after-asking": ("commit", "it has not left the view"),
    "stable-at-f-plus-1": ("make_stable", "the voters are a quorum"),
    "send-before-sync": ("send", "it is on disk"),
    "leads-again": ("propose", "it has not restarted since"),
    "lead-unsaved": ("propose", "its store says that it leads"),
    "forget-view": ("propose", "it has not restarted since"),
    "forget-votes": ("prepare", "it has accepted no other batch"),
}


def is_expected(mutant, rejection):
    action, guard = MUTANTS[mutant]
    return f", {action} " in rejection and rejection.endswith(guard)


def first_rejection(build, mutant):
    """Returns where the mutant's guard first rejects it, and how; or else another rejection, or two empty texts.

    A mutant may break several guards, and each run shows only the first. The program may crash: its steps stay.
    """
    with tempfile.TemporaryDirectory() as folder:
        directed = pathlib.Path(folder, "directed")
        runs = [(directed, [build / "tests/test_mutants", "--run_test=directed/" + mutant.replace("-", "_")])]
        runs += [
            (
                pathlib.Path(folder, f"seed-{seed}.jsonl"),
                [build / "breakwater", "sim", "--replicas", "mixed", "--seeds", f"{seed}..{seed}", "--steps", folder],
            )
            for seed in range(1, SEEDS + 1)
        ]

        def rejection_of(file, command, **environment):
            subprocess.run(
                command, env={**os.environ, **environment, "BREAKWATER_STEPS": directed}, capture_output=True
            )
            return file.exists() and steps.check(file).rejection.partition(": ")[2]

        other = "", ""
        for file, command in runs:
            rejection = rejection_of(file, command, BW_MUTANT=mutant)
            if is_expected(mutant, rejection or ""):
                return file.stem, "REJECTED EVEN WITHOUT THE MUTANT" if rejection_of(file, command) else rejection
            other = (file.stem, rejection) if rejection else other
    return other


def main(build, *chosen):
    mutants = chosen or MUTANTS
    wrong = []
    with concurrent.futures.ProcessPoolExecutor() as pool:
        found = pool.map(first_rejection, [pathlib.Path(build)] * len(mutants), mutants)
        for mutant, (where, rejection) in zip(mutants, found, strict=True):
            print(f"{mutant:<28} {where:<9} {rejection or 'NOT REJECTED'}", flush=True)
            action, guard = MUTANTS[mutant]
            if not is_expected(mutant, rejection):
                wrong.append(f"mutants: {mutant} must be rejected in {action}, because it is not true that {guard}")
    return "\n".join(wrong) or 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[1:] else __doc__)
