#!/usr/bin/env python3
"""For each mutant below, finds a seed that fails, saves it as a scenario, and shrinks that scenario.

    tests/mutants/shrink.py BUILD_DIR [MUTANT]...

The saved and the shrunk scenario must violate the seed's property. The shrunk one must have at most ten rules and
steps, and must be as expected without the mutant. At least ten mutants must pass, and no saved seed may differ.
"""
import concurrent.futures
import json
import pathlib
import sys
import tempfile

from run import SEEDS, engine_of, execute

MUTANTS = """commit-at-2f prepared-early duplicate-signers match-ignores-digest out-of-order
send-before-sync f-replies re-execute fence-unchecked bookings-for-all any-desk-bars unordered-apply
drop-p""".split()
MAX_PARTS = 10
PASSING_AT_LEAST = 10


def examine(program, mutant, folder):
    """Returns "ok", "FAILED" or "WRONG", and the rest of the mutant's row."""
    def report(*words, bug=mutant):
        return json.loads(execute([program, *map(str, words), "--json"], bug, timeout=900).stdout)

    def violated():
        return (report("scenario", "run", file)["violation"] or {}).get("property")

    file = folder / f"{mutant}.toml"
    sim = ["sim", "--engine", engine_of(mutant)]
    found = report(*sim, "--seeds", f"1..{SEEDS}", "--jobs", 1, "--first")["violations"]
    if not found or found[0]["property"] == "crash":
        return "FAILED", "no oracle objects to a seed"
    seed, wanted = found[0]["seed"], found[0]["property"]
    saved, played = report(*sim, "--seed", seed, "--save", file), report("scenario", "run", file)
    if played["trace_hash"] != saved["trace_hash"] or violated() != wanted:
        return "WRONG", f"seed {seed} runs differently as a scenario"
    shrunk = report("scenario", "shrink", file)
    parts = shrunk["rules"] + shrunk["steps"]
    row = f"seed {seed:<4} {wanted:<22} {len(played['steps']):>3} -> {parts:>2} parts in {shrunk['runs']} runs"
    if violated() != wanted:
        return "WRONG", row + "; the result fails in another way"
    if not report("scenario", "run", file, bug="")["as_expected"]:
        return "WRONG", row + "; the result fails without the mutant too"
    return "ok" if parts <= MAX_PARTS else "FAILED", row


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    program = pathlib.Path(sys.argv[1]).resolve() / "breakwater"
    mutants = sys.argv[2:] or MUTANTS
    verdicts = []
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(2) as pool:
        for mutant, (verdict, row) in zip(mutants, pool.map(lambda m: examine(program, m, pathlib.Path(folder)), mutants)):
            verdicts.append(verdict)
            print(f"{mutant:<24} {verdict:<6} {row}", flush=True)
    print(f"{verdicts.count('ok')} of {len(mutants)} shrink to at most {MAX_PARTS} rules and steps")
    return 1 if "WRONG" in verdicts or verdicts.count("ok") < min(PASSING_AT_LEAST, len(mutants)) else 0


if __name__ == "__main__":
    sys.exit(main())
