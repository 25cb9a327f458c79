"""Tells new files from those that release 3.0.0 had, and checks the types of new Python and JavaScript.

A file that this release had outside a check stays outside it, also when it moves. Git detects the renames.
"""

import functools
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

RELEASE = "5c1dc679"


@functools.cache
def origins() -> dict[str, str]:
    """Maps each present file that RELEASE had to the name that it had then."""
    with tempfile.TemporaryDirectory() as scratch:  # with an index of its own, git also sees files that are not added

        def git(*words: str) -> list[str]:
            done = subprocess.run(
                ["git", *words],
                capture_output=True,
                text=True,
                env={**os.environ, "GIT_INDEX_FILE": f"{scratch}/index"},
            )
            if done.returncode != 0:
                sys.exit(f"scripts/dev/lint: {done.stderr.strip()}; it needs a clone with the whole history")
            return done.stdout.split("\0")[:-1]

        names = {name: name for name in git("ls-tree", "-rz", "--name-only", RELEASE)}
        git("add", "--all", "--intent-to-add")
        renames = git("diff", "-z", "--name-status", "--find-renames", "-l0", "--diff-filter=R", RELEASE)
    return names | dict(zip(renames[2::3], renames[1::3], strict=True))


def is_new(name: str) -> bool:
    return name not in origins()


def is_old_test(name: str) -> bool:
    return origins().get(name, "").startswith("tests/")


def typed_python(files: list[str]) -> list[str]:
    """Returns the files that mypy checks: the Python client, and new files outside tests/."""
    return [
        name
        for name in files
        if (is_new(name) and not name.startswith("tests/")) or origins().get(name, "").startswith("sdk/python/")
    ]


def typescript_complaints(files: list[str]) -> str:
    """The checker also reads the modules that `files` import. Its complaints about those are left out."""
    with tempfile.NamedTemporaryFile("w", dir="build", suffix=".json") as project:
        paths = [str(pathlib.Path(name).resolve()) for name in files]
        json.dump({"extends": "../jsconfig.json", "files": paths, "include": []}, project)
        project.flush()
        done = subprocess.run(["tsc", "--pretty", "false", "--project", project.name], capture_output=True, text=True)

    def counts(complaint: str) -> bool:
        place = re.match(r"(.+?\.[cm]?[jt]s)\(\d+,\d+\): error TS(\d+)", complaint)
        if place is None:  # about the settings, or the checker itself
            return True
        lacks_annotation = place[2].startswith("7")
        return place[1] in files and not (lacks_annotation and place[1].startswith("tests/"))

    return "".join(filter(counts, re.findall(r"^\S.*\n(?: .*\n)*", done.stdout + done.stderr, re.MULTILINE)))
