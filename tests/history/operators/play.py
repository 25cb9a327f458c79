"""Plays a history on real processes, and shrinks one that has shown a false claim."""

import contextlib
import dataclasses
import subprocess
import time
import traceback
import unittest

from history.operators import restores  # noqa: F401  # it registers its steps
from history.operators.claims import CHECKS, TRAFFIC
from history.operators.group import Group
from history.operators.ledger import FalseClaim, Ledger
from history.operators.site import Site
from history.operators.steps import STEPS
from rig import Cluster
from store.disk.volume import Volume

FATAL = ("step", "answers", "state")  # after a failure there, the ledger no longer describes the group


@dataclasses.dataclass
class Failure:
    claim: str
    detail: str
    check: str
    history: list  # up to the step after which the claim was false
    transcript: list


class World:
    """All that the steps and the checks of one history share."""

    def __init__(self, cluster, browser):
        home = cluster.tmp / "home"
        home.mkdir()
        self.group, self.ledger, self.browser = Group(cluster, home), Ledger(), browser
        self.site = Site(self.group, self.ledger)
        self.volume = None  # only a history that fills the disk has one
        self.latest_protocol_version = self.first_receipt = None
        self.renewed = []  # the calls that were last repeated with new deadlines
        self.played, self.failures = [], {}  # the failures are by check

    @contextlib.contextmanager
    def checking(self, check):
        """Records a false claim, so that the history can go on and find others."""
        try:
            try:
                yield
            except subprocess.TimeoutExpired as hang:
                raise FalseClaim("every command ends", hang) from hang
            except (LookupError, TypeError, ValueError, OSError) as error:  # such as an answer that lacks a field
                raise FalseClaim("the script can follow the program", traceback.format_exc(limit=-2)) from error
        except FalseClaim as false:
            failure = Failure(false.claim, false.detail, check, list(self.played), list(self.group.transcript))
            self.failures.setdefault(check, failure)

    def has_ended(self):
        return any(check in self.failures for check in FATAL)

    def take_step(self, name, arguments, checks):
        self.played.append([name, arguments])
        with self.checking("step"):
            if STEPS[name].needs_quorum and not self.group.must_work():
                self.group.repair()
            STEPS[name].run(self, **arguments)
            self.group.read_cluster_file()
        for check in checks:
            if check not in self.failures and not self.has_ended():
                with self.checking(check):
                    CHECKS[check](self)


@dataclasses.dataclass
class Player:
    program: str
    browser: object  # None leaves the page /receipt out
    can_mount: bool
    say: object  # takes a line of progress
    keeps_files: bool = False

    def play(self, history, checks=tuple(CHECKS), last_checks=None, end=float("inf")):
        """Returns the Failures. `last_checks` replace `checks` after the last step. No step begins after `end`."""
        with contextlib.ExitStack() as cleanups:
            cluster = Cluster()
            cluster.program = self.program
            cleanups.callback(cluster.close, keeps_files=self.keeps_files)

            world = World(cluster, self.browser)
            if self.can_mount and any(name == "fill_disk" for name, _ in history):
                try:
                    world.volume = Volume(history[0][1]["volume"], world.group.home, mib=1024)
                    cleanups.callback(world.volume.close)
                except unittest.SkipTest as obstacle:
                    self.say(f"skipped: full disks: {obstacle}")

            for number, (name, arguments) in enumerate(history, 1):
                if world.has_ended() or time.monotonic() > end:
                    break
                self.say(f"  step {number} of {len(history)}: {name}")
                world.take_step(name, arguments, last_checks if last_checks and number == len(history) else checks)
            if self.keeps_files:
                self.say(f"the cluster and its logs are in {cluster.tmp}")
            return list(world.failures.values())

    def shrink(self, failure, end):
        """Removes ever shorter runs of steps while the same claim fails, until `end`. Returns the shortest Failure."""
        quiet = dataclasses.replace(self, say=lambda line: None, keeps_files=False)
        last_checks = [check for check in CHECKS if check in (*TRAFFIC, failure.check)]
        size = len(failure.history) - 2  # the first step and the last one stay
        while size > 0:
            first = 1
            while first < len(failure.history) - 1 and time.monotonic() < end:
                history = failure.history[:first] + failure.history[first + size : -1] + failure.history[-1:]
                self.say(f"shrinking '{failure.claim}': {len(failure.history)} steps fail; trying {len(history)}")
                same = [one for one in quiet.play(history, TRAFFIC, last_checks, end) if one.claim == failure.claim]
                if same:
                    failure = same[0]
                else:
                    first += size
            size //= 2
        return failure
