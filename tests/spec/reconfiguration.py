"""Searches all states of docs/design/spec/reconfiguration.pml with Spin."""

import pathlib
import re
import shutil
import subprocess
import tempfile

MODEL = pathlib.Path(__file__).resolve().parents[2] / "docs/design/spec/reconfiguration.pml"


def rules():
    """For each rule that the model can do without: its number, the property that then fails, and its text."""
    model = MODEL.read_text()
    names = set(re.findall(r"\bRULE\(([A-Z_]+)\)", model))
    found = [re.search(rf"(?m)^#define {name} (\d+) +/\* (\w+): (.*) \*/$", model) for name in names]
    return sorted((int(rule[1]), rule[2].replace("_", " "), rule[3]) for rule in found)


def search(without, end):
    """Returns the property that some run violates, or None, and the number of states that Spin has visited."""
    with tempfile.TemporaryDirectory() as folder:

        def run(*words):
            return subprocess.run(words, cwd=folder, check=True, capture_output=True, text=True).stdout

        shutil.copy(MODEL, folder)
        run("spin", f"-DWITHOUT={without}", f"-DEND={end}", "-a", MODEL.name)
        run("cc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-o", "pan", "pan.c")
        output = run("./pan", "-m1000000")
    states = int(float(re.search(r"(\S+) states, stored", output)[1]))
    if "errors: 0" in output and "too small" not in output and "not completed" not in output:
        return None, states
    violated = re.search(r"assertion violated (\w+) ", output)
    if not violated:
        raise RuntimeError(f"Spin did not finish:\n{output}")
    return violated[1].replace("_", " "), states
