"""Checks recorded steps of PBFT replicas against docs/design/spec/pbft.py.

Each step calls the action of the specification that it stands for, so the guards are those of the proof. This file adds
three rules. A replica sends a statement only when it is on disk, except for a fresh pre-prepare. It executes slots in
order, and each once. And where the specification has a set, a message has a list in rising order, whose entries name
the message's view.

`breakwater sim --steps DIR` and `breakwater scenario run FILE --steps FILE` record the steps. The exit code is 1 if a
step is rejected, and 2 if a file cannot be read.
"""

import argparse
import collections
import concurrent.futures
import dataclasses
import json
import pathlib
import signal
import sys
import types

import proof
from formulas import pbft
from language import FalseGuard

SPECIFICATION = compile(pathlib.Path(pbft.__file__).read_text(), pbft.__file__, "exec")
NULL_DIGEST = "0" * 12


class Rejected(Exception):
    """Replica `r` took `action` although `guard` is false.

    `about` has the view, slot and digest that the user knows the step by.
    """

    def __init__(self, r, action, about, guard):
        place = ", ".join(f"{name} {about[name]}" for name in ("view", "slot", "digest") if name in about)
        super().__init__(f"replica {r}, {action} ({place}): it is not true that {guard}")


class Model:
    """The specification for one PBFT configuration.

    Slots count from its base. A body is known by its sender and digest.
    """

    def __init__(self, start, byzantine, actions):
        self.spec = spec = types.ModuleType("pbft")
        exec(SPECIFICATION, spec.__dict__)
        self.members, self.base, self.actions = start["members"], start["base"], actions
        self.first = self.members.index(start["first"])
        n = len(self.members)
        f = (n - 1) // 3
        self.quorum, self.log_window = (n + f + 2) // 2, start["log_window"]
        self.exceeds_f = len(set(byzantine) & set(self.members)) > f
        for r in byzantine:
            spec.is_byzantine.add(r)
        spec.null_request.values[()] = NULL_DIGEST

    def take(self, action, r, *arguments, about):
        try:
            getattr(self.spec, action)(r, *arguments)
        except FalseGuard as guard:
            raise Rejected(r, action, about, guard) from None
        self.actions[action] += 1

    # --- The constants of the specification, as far as the steps mention them

    def view(self, v):
        self.spec.primary.values[v,] = self.members[(self.first + v) % len(self.members)]
        return v

    def slot(self, statement):
        return statement["slot"] - self.base

    def vote(self, statement):
        return self.view(statement["view"]), self.slot(statement), statement["digest"]

    def signers(self, replicas):
        signers = frozenset(replicas).intersection(self.members)
        if not self.spec.members(signers):
            for r in signers:
                self.spec.members.add(signers, r)
            if len(signers) >= self.quorum:
                self.spec.is_quorum.add(signers)
        return signers

    def view_change(self, message):
        spec, body = self.spec, body_of(message["sender"], message)
        stable = message["stable"] or {"digest": NULL_DIGEST, "signers": []}
        spec.low_watermark.values[body,] = self.slot(message)
        spec.stable_root.values[body,] = stable["digest"]
        spec.stable_signers.values[body,] = self.signers(stable["signers"])
        expect_rising(message, "P", [certificate["slot"] for certificate in message["prepared"]])
        for certificate in message["prepared"]:
            v, n, d = self.vote(certificate)
            if n <= self.slot(message) + self.log_window:
                spec.is_in_window.add(self.slot(message), n)
            spec.carries.add(body, n, v, d)
            spec.prepared_signers.values[body, n] = self.signers(certificate["signers"])
        return body

    def new_view(self, message):
        spec, m = self.spec, body_of(message["sender"], message)
        expect_rising(message, "V", [each["sender"] for each in message["view_changes"]])
        expect_rising(message, "O", [each["slot"] for each in message["pre_prepares"]])
        if any(each["view"] != message["view"] for each in message["view_changes"] + message["pre_prepares"]):
            raise Rejected(message["sender"], "message", message, "V and O name its view")
        spec.senders.values[m,] = self.signers(each["sender"] for each in message["view_changes"])
        for each in message["view_changes"]:
            spec.view_change_of.values[m, each["sender"]] = self.view_change(each)
        spec.min_s.values[m,] = self.slot(message)
        spec.max_s.values[m,] = max(map(self.slot, [message, *message["pre_prepares"]]))
        for proposal in message["pre_prepares"]:
            spec.repeats.add(m, self.slot(proposal), proposal["digest"])
        return m

    # --- The steps

    def make_durable(self, r, record):
        kind = record["record"]
        if kind == "view":
            return self.save_view(r, record)
        v, n, d = self.vote(record)
        if kind == "accepted":
            self.take("prepare", r, v, n, d, about=record)
        elif kind == "checkpoint":
            self.take("checkpoint", r, n, d, about=record)
        elif kind == "stable":
            self.take("make_stable", r, n, d, self.signers(record["signers"]), about=record)
        else:
            self.take(
                {"prepared": "commit", "decided": "decide"}[kind],
                r,
                v,
                n,
                d,
                self.signers(record["signers"]),
                about=record,
            )

    def save_view(self, r, record):
        """The record repeats the replica's latest view-change for as long as that is the latest."""
        spec, v, asked, entered = self.spec, self.view(record["view"]), record["view_change"], record["new_view"]
        if asked and not spec.view_changes(r, asked["view"], body_of(r, asked)):
            self.take("ask_for_view", r, self.view(asked["view"]), self.view_change(asked), about=asked)
        if entered:
            m = self.new_view(entered)
            self.take("enter_view", r, v, m, about=entered)
            if entered["sender"] == r:
                self.take("send_new_view", r, v, m, about=entered)
        if not record["is_changing"] and spec.primary(v) == r:
            self.take("record_view", r, v, about=None)

    def send(self, r, message):
        spec, kind, (v, n, d) = self.spec, message["kind"], self.vote(message)
        if kind == "pre-prepare":
            if not spec.pre_prepares(r, v, n, d):
                self.take("propose", r, v, n, d, about=message)
            return
        body = body_of(r, message)
        relation, *row = {
            "prepare": (spec.prepares, v, n, d),
            "commit": (spec.commits, v, n, d),
            "checkpoint": (spec.checkpoints, n, d),
            "view-change": (spec.view_changes, v, body),
            "new-view": (spec.new_views, v, body),
        }[kind]
        if not relation(r, *row):
            raise Rejected(r, f"send {kind}", message, "it is on disk")

    def execute(self, r, slot):
        """The certificate reaches the disk later. Until then, any quorum that can have signed will do."""
        v, n, d = self.vote(slot)
        voters = self.signers(
            other for other in self.members if self.spec.is_byzantine(other) or self.spec.commits(other, v, n, d)
        )
        self.take("decide", r, v, n, d, voters, about=slot)


def body_of(sender, message):
    return "{} {view} {slot} {digest}".format(sender, **message)


def expect_rising(message, name, keys):
    if keys != sorted(set(keys)):
        raise Rejected(message["sender"], "message", message, f"{name} is in rising order")


class Run:
    """Follows the replicas from configuration to configuration, and decides which writes have become durable."""

    def __init__(self, byzantine):
        self.byzantine, self.actions = byzantine, collections.Counter()
        self.models = {}  # by the name of a configuration
        self.model_of = {}  # by replica; None under Raft
        self.writing = {}  # by replica: the write that may or may not be durable
        self.transactions = {}  # by replica: the number of the last one that a step has named
        self.executed = {}  # by replica: the last slot in its state
        self.reached = collections.Counter()  # by replica: the highest slot that a restart can find in its store

    def step(self, line):
        r, step = line["replica"], line["step"]
        if step == "start":
            self.start(r, line)
        elif step == "write":
            self.writing[r], self.transactions[r] = line, line["transaction"]
        elif step == "durable":
            self.make_durable(r, self.writing.pop(r))
        else:
            {"send": self.model_of[r].send, "execute": self.execute, "install": self.install}[step](r, line)

    def move_to(self, r, slot):
        self.executed[r], self.reached[r] = slot, max(self.reached[r], slot)

    def execute(self, r, line):
        if line["slot"] != self.executed[r] + 1:
            raise Rejected(r, "execute", line, f"it follows slot {self.executed[r]}, the last in the replica's state")
        self.model_of[r].execute(r, line)
        self.move_to(r, line["slot"])

    def install(self, r, line):
        model = self.model_of[r]
        if line["slot"] > max(model.base, *self.reached.values()) and not model.exceeds_f:
            raise Rejected(r, "install", line, "a correct replica has reached that slot")
        self.move_to(r, line["slot"])

    def make_durable(self, r, write):
        for record in write["records"]:
            self.model_of[r].make_durable(r, record)
            if record["record"] == "decided" and record["slot"] == self.reached[r] + 1:
                self.reached[r] += 1  # a restart executes it from the archive

    def start(self, r, line):
        write = self.writing.pop(r, None)
        if write and write["transaction"] <= line["transactions"]:
            self.make_durable(r, write)
        if self.model_of.get(r):
            self.model_of[r].take("restart", r, about=None)
            if line["executed"] > self.reached[r]:
                # A repair may fetch a later state. It records no steps, but the store counts its transactions.
                if line["transactions"] <= self.transactions[r]:
                    raise Rejected(r, "start", {"slot": line["executed"]}, "its store has reached that slot")
                self.install(r, {"slot": line["executed"]})
        self.transactions[r] = line["transactions"]
        self.move_to(r, line["executed"])
        if line["engine"] == "pbft" and line["configuration"] not in self.models:
            self.models[line["configuration"]] = Model(line, self.byzantine, self.actions)
        self.model_of[r] = self.models.get(line["configuration"])


@dataclasses.dataclass
class Verdict:
    actions: collections.Counter  # how often each was taken
    rejection: str = ""  # of the first wrong step, after its file and line
    exceeds_f: bool = False  # then the theorems do not apply


def check(file):
    """Raises ValueError, with one line, unless the file holds recorded steps."""
    number = 1
    try:
        with open(file, encoding="ascii") as lines:
            run = Run(json.loads(lines.readline())["byzantine"])
            for line in lines:
                number += 1
                run.step(json.loads(line))
    except Rejected as rejected:
        return Verdict(run.actions, f"{file}:{number}: {rejected}")
    except OSError as error:
        raise ValueError(f"cannot read {file}: {error.strerror}; name what --steps wrote") from None
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise ValueError(
            f"{file}:{number} is not a recorded step ({type(error).__name__}: {error}); "
            "name a whole file that --steps wrote"
        ) from None
    return Verdict(run.actions, exceeds_f=any(model.exceeds_f for model in run.models.values()))


def files_in(paths):
    return [
        file
        for path in paths
        for file in (sorted(path.glob("*.jsonl"), key=lambda f: (len(f.name), f.name)) if path.is_dir() else [path])
    ]


def main():
    parser = argparse.ArgumentParser(
        "scripts/dev/check-steps", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "path", nargs="+", type=pathlib.Path, help="a file of steps, or a directory with such files, named *.jsonl"
    )
    files = files_in(parser.parse_args().path)
    actions, rejected, empty, exceed_f = collections.Counter(), 0, 0, 0
    try:
        proof.check_language()
        with concurrent.futures.ProcessPoolExecutor() as pool:
            for done, verdict in enumerate(pool.map(check, files), 1):
                actions += verdict.actions
                empty += not verdict.actions and not verdict.rejection
                exceed_f += verdict.exceeds_f
                if verdict.rejection:
                    rejected += 1
                    print("REJECTED " + verdict.rejection, flush=True)
                if done % 500 == 0:
                    print(f"  ... {done:,} of {len(files):,} runs", file=sys.stderr)
    except (ValueError, proof.SpecificationError) as error:
        print(f"scripts/dev/check-steps: {error}", file=sys.stderr)
        return 2
    if not actions and not rejected:
        print(
            "scripts/dev/check-steps: there is no step of a correct PBFT replica; record a run of PBFT with --steps",
            file=sys.stderr,
        )
        return 2
    print(
        f"runs: {len(files) - rejected - empty:,} accepted, {rejected:,} rejected"
        + f", {empty:,} without a step of PBFT" * bool(empty)
    )
    if exceed_f:
        print(f"runs with more than f Byzantine replicas, which may fork although the others obey: {exceed_f:,}")
    print("actions: " + ", ".join(f"{name} {count:,}" for name, count in actions.most_common()))
    return 1 if rejected else 0


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    sys.exit(main())
