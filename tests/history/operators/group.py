"""The group as its operator knows it: the commands that were run, and the faults that were made."""

import contextlib
import dataclasses
import itertools
import json
import re
import shlex
import time
import tomllib

from history.operators.ledger import FalseClaim, expect

PATIENCE_S = 40  # a claim that may lag, such as a verdict, must become true within this time
OPERATORS = ("operator", "deputy")


def eventually(check):
    """Repeats check() while it raises FalseClaim, for PATIENCE_S. Returns its result."""
    begun = time.monotonic()
    while (waited := time.monotonic() - begun) < PATIENCE_S:
        with contextlib.suppress(FalseClaim):
            return check()
        time.sleep(min(0.1 + waited / 4, 2))
    return check()


@dataclasses.dataclass
class Export:
    file: str
    knows: int  # it must hold the answered calls up to this slot


class Group:
    """Commands run in `home`, which holds the cluster directory `cluster`. The sets hold the ids of replicas."""

    def __init__(self, cluster, home):
        self.cluster, self.home = cluster, home
        self.dir = cluster.dir = home / "cluster"
        self.transcript = []  # what the operator and the callers did, as lines for a person
        self.numbers = itertools.count(1)
        self.ports = itertools.cycle(range(cluster.first_port + 16, cluster.first_port + 126, 2))
        self.may_be_full = False  # a limit was once so low that the program may rightly warn of it
        self.begin()

    def begin(self):
        """A new group has no faults and no past."""
        self.down, self.cut_off = set(), set()
        self.liars, self.mutants, self.convicted = set(), set(), set()
        self.silent = set()  # the liars that only withhold their messages
        self.suspects = set()  # they have lied since the last reset, so they may be in any state
        self.ever_lied = set()
        self.exceeded_bound = False  # more replicas have lied at one time than the group tolerates
        self.lacks_stores = False  # a store was damaged, lost or taken away
        self.files = []  # each text that cluster.toml has had
        self.retired = []  # (directory, id) of the stores of former members
        self.backups = []

    # Commands

    def note(self, line):
        self.transcript.append(line)

    def query(self, command, dir="cluster", env=None):
        """Runs `breakwater COMMAND --json`. Returns the CompletedProcess; `json` is its last line, or {}."""
        child = self.cluster.begin(*shlex.split(command), "--json", dir=self.home / dir, cwd=self.home, env=env)
        done = self.cluster.finish(child, expect=None)
        expect(0 <= done.returncode <= 3, "no command crashes", f"{command}: exit {done.returncode}: {done.stderr}")
        done.json = json.loads(done.stdout.splitlines()[-1]) if done.stdout else {}
        return done

    def attempt(self, command, dir="cluster", env=None):
        """As query(), and enters the command in the transcript."""
        variables = "".join(f"{name}={value} " for name, value in (env or {}).items())
        self.note(f"{variables}breakwater {command}" + f" --dir {dir}" * (dir != "cluster"))
        done = self.query(command, dir, env)
        self.transcript[-1] += f"  # exit {done.returncode}" * (done.returncode != 0)
        return done

    def run(self, command, **how):
        """Runs a command that must succeed. Returns its JSON."""
        return expect_success(command, self.attempt(command, **how))

    def propose(self, command):
        """As attempt(), for a command that may need the approval of both operators."""
        done = self.attempt(command)
        if proposal := done.returncode == 1 and re.search(r"group approve (\w{32})", done.stderr):
            done = self.attempt(f"group approve {proposal[1]} --as deputy")
        return done

    def new_name(self, stem):
        return f"{stem}-{next(self.numbers)}"

    def new_address(self):
        return f"127.0.0.1:{next(self.ports)}"

    def new_machine(self, stem, cluster_file=None):
        """Returns the name of a new cluster directory with that text as cluster.toml, and the clients' keys."""
        name = self.new_name(stem)
        (self.home / name).mkdir()
        (self.home / name / "cluster.toml").write_text(cluster_file or self.files[-1])
        (self.home / name / "clients").symlink_to(self.dir / "clients")
        version = self.files.index(cluster_file or self.files[-1]) + 1
        self.note(f"# {name}/ gets the clients' keys, and version {version} of {len(self.files)} of cluster.toml")
        return name

    # The configuration

    def read_cluster_file(self):
        text = (self.dir / "cluster.toml").read_text()
        if text not in self.files:
            self.files.append(text)
        file = tomllib.loads(text)
        self.engine, self.configuration = file["cluster"]["engine"], file["cluster"].get("configuration", 1)
        self.protocol_version = file["cluster"]["rules"]
        self.settings = {"operators_needed": 1} | file["protocol"]
        self.may_be_full |= min(self.settings["max_suites"], self.settings["idempotency_table_bytes"]) < 10**6
        self.members = {member["id"] for member in file["replica"]}

        n = len(self.members)
        self.tolerated_liars = (n - 1) // 3 if self.engine == "pbft" else 0
        self.tolerated_faults = n - ((n + self.tolerated_liars) // 2 + 1)
        for number in self.doubtful() - self.members:
            self.forget_faults(number)

    def member(self, index):
        return sorted(self.members)[index % len(self.members)]

    # Faults

    def byzantine(self):
        return self.liars | self.mutants | self.convicted

    def known_liars(self):
        return (self.liars - self.silent) | self.mutants | self.convicted

    def faulty(self):
        return self.down | self.cut_off | self.byzantine()

    def doubtful(self):
        return self.faulty() | self.suspects

    def correct(self):
        return self.members - self.doubtful()

    def must_be_safe(self):
        return len(self.byzantine() | self.suspects) <= self.tolerated_liars

    def must_work(self):
        return self.must_be_safe() and len(self.doubtful()) <= self.tolerated_faults

    def cannot_work(self):
        return len(self.down | self.cut_off) > self.tolerated_faults

    def suspect(self, number):
        self.suspects.add(number)
        self.ever_lied.add(number)
        self.exceeded_bound |= not self.must_be_safe()

    def forget_faults(self, number):
        for faults in (self.down, self.cut_off, self.liars, self.mutants, self.convicted, self.suspects):
            faults.discard(number)

    def stop(self, number, kills=False):
        if number in self.down:
            return
        if kills:
            self.note(f"kill -9 $(cat cluster/replica-{number}/pid)")
            self.cluster.kill(number)
        else:
            self.run(f"stop --id {number}")
        self.down.add(number)
        self.liars.discard(number)
        self.mutants.discard(number)

    def start(self, number, env=None):
        self.heal_links()  # a new process would not know of the cut
        self.run(f"start --detach --id {number}", env=env)
        self.down.discard(number)

    def heal_links(self):
        if self.cut_off and self.members - self.down:
            self.run("links")
        self.cut_off.clear()

    def repair(self):
        """Ends all faults, as the runbook and the lab do."""
        self.heal_links()
        if self.suspects or self.convicted:
            self.reset()
        for number in sorted(self.down):
            self.start(number)
        self.run(f"status --wait --timeout {PATIENCE_S}")

    def reset(self):
        expect_success("fault reset", self.propose("fault reset"))
        for number in self.members:
            self.forget_faults(number)
        self.read_cluster_file()


def expect_success(command, done):
    name = re.match(r"[a-z]+( [a-z]+(?= |$))?", command)[0]
    expect(
        done.returncode == 0, f"'{name}' works", f"exit {done.returncode}: {done.stderr[-600:] or done.stdout[:600]}"
    )
    return done.json
