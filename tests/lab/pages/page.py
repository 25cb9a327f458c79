"""A running `breakwater lab`, and its page in a browser."""

import json
import subprocess
import tomllib

from rig import PROGRAM, ROOT, TIMEOUT_S, wait_until
from rig.browser import ESCAPE

LESSON_FILES = sorted((ROOT / "lab/scenario/lessons").glob("*.toml"))
# By name, in the order of the course.
LESSONS = {
    file.stem.split("_", 1)[1].replace("_", "-"): tomllib.loads(file.read_text(encoding="utf-8"))
    for file in LESSON_FILES
}


class Lab:
    """A context manager."""

    def __init__(self, *words):
        self.process = subprocess.Popen([PROGRAM, "lab", "--json", *map(str, words)], stdout=subprocess.PIPE, text=True)
        self.url = json.loads(self.process.stdout.readline())["url"]

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.process.terminate()
        self.process.communicate(timeout=TIMEOUT_S)
        assert self.process.returncode == 0, self.process.returncode


def message(kind, sender=None, slot=None):
    """Returns the selector of such rows."""
    keys = {"kind": kind, "from": sender, "slot": slot}
    return ".rows button" + "".join(f"[data-{key}='{value}']" for key, value in keys.items() if value is not None)


class Page:
    """Each method returns when the page has drawn the result."""

    def __init__(self, browser, url):
        self.browser = browser
        browser.open(url)
        self.wait()

    def wait(self):
        wait_until(lambda: self.browser.run("return document.body.ariaBusy") == "false", "the run is drawn")

    def click(self, *selectors):
        for selector in selectors:
            # WebDriver would scroll a row to the edge, where the names of the replicas cover it.
            self.browser.run("document.querySelector(arguments[0])?.scrollIntoView({block: 'center'})", selector)
            self.browser.click(selector)
            self.wait()

    def choose(self, exercise):
        self.click(f"#exercise option[value='{exercise}']")

    def move(self, row, receiver, action, all_senders=False):
        """Acts on the first of these rows that goes to `receiver`."""
        for index in range(len(self.browser.texts(row))):
            self.click(f".rows > :nth-child({index + 1} of {row})")
            if self.browser.texts(f"#menu [data-to='{receiver}']"):
                return self.click(*["#all-senders"] * all_senders, f"#menu [data-to='{receiver}'] .{action}")
            self.browser.press(ESCAPE)
        raise AssertionError(f"no {row} goes to {receiver}")

    def replica(self, replica, action):
        self.click(f"[data-replica='{replica}']", f"#menu .{action}")

    def file(self):
        return self.browser.run("return document.getElementById('file').textContent")

    def rows(self):
        return self.browser.run("return [...document.querySelectorAll('.rows button')].map((row) => row.ariaLabel)")

    def has_won(self):
        return bool(self.browser.texts("#won"))
