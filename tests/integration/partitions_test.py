#!/usr/bin/env python3
"""One replica per host, over links that delay and lose packets.

    hosts_test.py PROGRAM [--engine pbft|raft]                 partitions and a lost disk change no answer
    hosts_test.py PROGRAM --recipes [NAME...] [--package DEB]  the recipes of docs/operations.md (host_recipes.py)

Each host is a network namespace with the files that an operator would copy there: cluster.toml and the directory of its
replica. The clients are on other hosts. With --package, each host boots systemd and installs that package. If the
machine does not allow the test, prints the reason on stdout and exits with code 77.
"""
import argparse
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import host_network
from host_machines import TIMEOUT_S, Machines, Place, say, wait_until
from host_recipes import RECIPES, run_recipes
from package_recipes import PACKAGE_RECIPES

ROOT = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77
DESKS = "desks"  # the clients' host
PORT = 7400
TRACE_SEED, TRACE_LENGTH = 41, 40
LOAD = 240


def answered(place, trace, *more):
    """Every command of the trace gets an answer, whatever it is."""
    summary = place.ask("replay", trace, "--timeout", TIMEOUT_S, *more)
    refused = sum(summary["refused"].values())
    assert summary["unknown"] == 0 and summary["accepted"] + refused == summary["commands"] > 0, summary
    return summary


class Group:
    """A replica on each host. `is_lossy` gives the group lossy links and a short log window."""

    def __init__(self, program, work_dir, network, engine, is_lossy=True):
        self.work_dir, self.network, self.running = work_dir, network, {}
        self.seeds = []  # of the loads that were acknowledged
        self.n = {"pbft": 4, "raft": 3}[engine]
        self.too_many = 2  # with this many replicas gone there is no quorum
        self.leading = {"pbft": "primary", "raft": "leader"}[engine]
        self.operator = work_dir / "operator"
        self.hosts = {f"host-{number}": f"10.77.0.{number + 1}" for number in range(self.n)}
        made = Place(program, self.operator)
        made.run("init", "--engine", engine, "--hosts", ",".join(self.hosts.values()), "--base-port", str(PORT),
                 "--desks", "8", "--fault-injection")
        if is_lossy:
            with_short_window(self.operator)
        for host, address in [*self.hosts.items(), (DESKS, "10.77.0.100")]:
            network.add(host, address)
            if is_lossy:
                network.make_lossy(host)
        self.places = {host: self.copy(program, host, f"replica-{number}") for number, host in enumerate(self.hosts)}
        self.client = self.copy(program, DESKS, "clients")

    def copy(self, program, host, part):
        directory = self.work_dir / host
        directory.mkdir()
        shutil.copy2(self.operator / "cluster.toml", directory)
        shutil.copytree(self.operator / part, directory / part)
        return Place(program, directory, lambda words: self.network.on(host, words))

    def start(self):
        for number in range(self.n):
            self.launch(number)
        wait_until(self.is_in_sync, "all replicas hear each other")

    def launch(self, number):
        host = list(self.hosts)[number]
        place = self.places[host]
        with open(place.dir / f"replica-{number}" / "log", "ab") as log:
            self.running[host] = place.begin("replica", "--id", str(number), stdout=log, stderr=log)

    def kill(self, host):
        process = self.running.pop(host)
        process.kill()
        process.wait()

    def status(self):
        for host, process in self.running.items():
            assert process.poll() is None, f"the replica on {host} ended, exit code {process.returncode}"
        return self.client.ask("status", expect=(0, 3))["replicas"]

    def is_in_sync(self):
        """Returns the reports if all replicas have the same state. Asking again could miss one: packets get lost."""
        replicas = self.status()
        return (all(r["up"] and r["role"] != "catching-up" for r in replicas)
                and len({(r["executed"], r["state_digest"]) for r in replicas}) == 1 and replicas)

    def leader(self):
        replicas = [r for r in self.status() if r["up"] and r["role"] == self.leading]
        newest = max(replicas, key=lambda r: r["view"], default=None)
        return None if newest is None else (newest["id"], newest["view"])

    def settled_leader(self):
        return wait_until(self.leader, "somebody leads")

    def load(self, seed):
        """Books from eight desks. There is a suite for every booking."""
        trace = self.work_dir / f"load-{seed}.csv"
        lines = [f"2030-01-01,reserve,Load-{seed},A,{seed * 1000 + i}" for i in range(LOAD)]
        trace.write_text("\n".join(["date,action,voyage,class,booking", *lines]) + "\n")
        begun = time.monotonic()
        summary = answered(self.client, trace, "--desks", "8", "--outstanding", "4", "--capacity", f"A={LOAD}")
        assert summary["accepted"] == LOAD, summary
        self.seeds.append(seed)
        return time.monotonic() - begun

    def heal(self, *hosts):
        for host in hosts:
            self.network.make_lossy(host)
        begun = time.monotonic()
        replicas = wait_until(self.is_in_sync, "all replicas come to one state after the partition")
        say(f"  healed: {time.monotonic() - begun:.1f} s later all {self.n} are at slot {replicas[0]['executed']}, "
            f"state {replicas[0]['state_digest'][:8]}")

    def stop(self):
        for process in self.running.values():
            process.send_signal(signal.SIGTERM)
        for host, process in self.running.items():
            assert process.wait(TIMEOUT_S) == 0, f"the replica on {host} stopped with {process.returncode}"
        self.running = {}

    def end(self):
        for host in list(self.running):
            self.kill(host)

    def print_log_tails(self):
        for number, (host, place) in enumerate(self.places.items()):
            log = place.dir / f"replica-{number}" / "log"
            for line in log.read_text().splitlines()[-5:] if log.exists() else []:
                say(f"  {host}: {line}")


def with_short_window(directory):
    """Shortens the window, so that checkpoints are made and an absent replica falls behind the window."""
    config = directory / "cluster.toml"
    text = config.read_text()
    for name, value in (("checkpoint_interval", 8), ("log_window", 32)):
        text = "\n".join(f"{name} = {value}" if line.startswith(f"{name} =") else line for line in text.split("\n"))
    config.write_text(text)


def as_on_loopback(group, program, engine):
    """One desk sends one command at a time, so the trace alone determines each outcome."""
    trace = group.work_dir / "trace.csv"
    make_trace = [sys.executable, ROOT / "tests" / "oracle" / "make_trace.py", str(TRACE_SEED), str(TRACE_LENGTH)]
    trace.write_text(subprocess.run(make_trace, capture_output=True, text=True, check=True).stdout)
    voyages = sorted({line.split(",")[2] for line in trace.read_text().splitlines()[1:]})
    near = Place(program, group.work_dir / "loopback", host_network.bound_to_this_process)
    near.run("init", "--engine", engine, "--desks", "8")
    replicas = [near.begin("replica", "--id", str(number), stderr=subprocess.DEVNULL) for number in range(group.n)]
    try:
        wait_until(lambda: near.ask("status", expect=(0, 3))["quorum_healthy"], "the group on loopback serves")
        outcomes = []
        for place in (near, group.client):
            begun = time.monotonic()
            summary = answered(place, trace, "--desks", "1", "--capacity", "default=4")
            seconds = time.monotonic() - begun
            shown = {v: place.ask("book", "show", "--voyage", v)["result"] for v in voyages}
            outcomes.append((summary["accepted"], summary["refused"], shown))
            say(f"  {'on loopback' if place is near else 'over hosts '}: {summary['accepted']} accepted, refused "
                f"{summary['refused']}; {seconds:.1f} s")
        assert outcomes[0] == outcomes[1], outcomes
        # A command takes four hops: desk, leader, follower, leader, desk. A faster run means that the links add no
        # delay.
        assert seconds >= TRACE_LENGTH * 4 * host_network.MIN_DELAY_S, seconds
    finally:
        for process in replicas:
            process.kill()
            process.wait()


def cut_off(group, number, seed):
    host = list(group.hosts)[number]
    group.network.cut(host)
    took = group.load(seed)
    replicas = group.status()
    assert not replicas[number]["up"], "the partition cuts nobody off"
    say(f"  {LOAD} bookings by 8 desks, all accepted in {took:.1f} s; the others are at slot "
        f"{max(r['executed'] for r in replicas if r['up'])}")
    return host


def without_a_quorum(group):
    """Too few replicas hear each other, so no client is answered. Afterwards the group continues."""
    away = list(group.hosts)[-group.too_many:]
    for host in away:
        group.network.cut(host)
    answer = group.client.ask("book", "--as", "operator", "open", "--voyage", "split", "--class", "A", "--suites", "1",
                              "--timeout", "5", expect=(3,))
    assert answer["outcome"] == "unknown", answer
    say("  a command of the operator: unknown after 5 s, as it should be")
    return away


def audit_stores(group, program):
    """Collects the stores of all hosts and checks them."""
    gathered = Place(program, group.work_dir / "gathered")
    gathered.dir.mkdir()
    shutil.copy2(group.operator / "cluster.toml", gathered.dir)
    for number, place in enumerate(group.places.values()):
        shutil.copytree(place.dir / f"replica-{number}", gathered.dir / f"replica-{number}")
    audit = gathered.ask("audit")
    assert audit["verdict"] == "safe" and audit["state_digests_equal"] and not audit["double_sold"], audit
    assert not audit["accused"] and not audit["missing_stores"] and not audit["damage"], audit
    promised = {str(seed * 1000 + i) for seed in group.seeds for i in range(LOAD)}
    logs = {number: gathered.ask("log", "--replica", str(number))["slots"] for number in range(group.n)}
    # A replica that was cut off may have fetched a checkpoint, and has no earlier slots then. Its state was compared above.
    whole = {number: slots for number, slots in logs.items() if slots[0]["sequence"] == 1}
    assert whole, "no log reaches back to slot 1"
    for number, slots in whole.items():
        booked = {c["command"]["booking"] for slot in slots for c, r in zip(slot["commands"], slot["results"])
                  if c["command"]["kind"] == "reserve" and r["outcome"] == "accepted"}
        assert promised <= booked, f"replica {number} lacks {len(promised - booked)} acknowledged bookings"
    say(f"audit of the gathered stores: {audit['verdict']}, {audit['slots']} slots, nothing sold twice, nobody accused, "
        f"{audit['certificates']['checked']} certificates checked; all {len(promised)} acknowledged bookings in "
        f"each of {len(whole)} whole logs")


def run_scenario(group, program, engine):
    say(f"{group.n} replicas ({engine}) on {group.n} hosts, clients on another; {host_network.CONDITIONS} "
        f"(by {group.network.links.name})")
    group.start()
    say(f"the same trace on loopback and over the hosts, {TRACE_LENGTH} events:")
    as_on_loopback(group, program, engine)
    leader, _ = group.settled_leader()
    backup = (leader + 2) % group.n
    say(f"replica {backup} is cut off; replica {leader} leads:")
    group.heal(cut_off(group, backup, 1))
    leader, view = group.settled_leader()
    say(f"replica {leader}, which leads view {view}, is cut off:")
    host = cut_off(group, leader, 2)
    successor, later = group.settled_leader()
    assert later > view and successor != leader, (leader, view, successor, later)
    say(f"  replica {successor} leads view {later} now")
    group.heal(host)
    say("no quorum is left:")
    group.heal(*without_a_quorum(group))
    say(f"  and {LOAD} more bookings, all accepted in {group.load(3):.1f} s")
    wait_until(group.is_in_sync, "all replicas come to one state")
    group.stop()
    audit_stores(group, program)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--engine", choices=["pbft", "raft"], default="pbft")
    parser.add_argument("--network", choices=["netem", "switch"], help="by default netem, where the kernel has it")
    parser.add_argument("--recipes", nargs="*", metavar="NAME",
                        help=f"by default all: {' '.join(RECIPES)}; with --package also: {' '.join(PACKAGE_RECIPES)}")
    parser.add_argument("--package", type=pathlib.Path, help="from scripts/package; needs systemd-nspawn")
    parser.add_argument("--older", help="the group begins with this program; name the recipe 'upgrade' first")
    parser.add_argument("--verbose", action="store_true", help="print the recipes' commands and their output")
    parser.add_argument("--keep", action="store_true", help="keep the files")
    options = parser.parse_args()
    recipes = PACKAGE_RECIPES | RECIPES if options.package else RECIPES
    if not set(options.recipes or []) <= set(recipes):
        parser.error(f"--recipes takes any of: {' '.join(recipes)}")
    program = str(pathlib.Path(options.program).resolve())
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    work_dir, group = None, None
    try:
        host_network.enter_own_namespaces()
        network = host_network.Network(options.network)
        work_dir = pathlib.Path(tempfile.mkdtemp(prefix="breakwater-hosts-"))
        if options.recipes is None:
            group = Group(program, work_dir, network, options.engine)
            run_scenario(group, program, options.engine)
            options.recipes = ["lost_disk"]
        group = Machines(program, options.package, work_dir, network)
        say(f"recipes ({options.engine}) on {'booted hosts' if options.package else 'network namespaces'}; "
            f"{host_network.CONDITIONS}")
        run_recipes(group, options.engine, [recipes[name] for name in options.recipes or recipes], options.older, options.verbose)
        say("passed")
        return 0
    except host_network.Unavailable as reason:
        print(f"skipped: {reason}")
        return SKIPPED
    except AssertionError as failure:
        say(f"FAILED: {failure}")
        if group is not None:
            group.print_log_tails()
        return 1
    except KeyboardInterrupt:
        say("interrupted")
        return 130
    finally:
        if group is not None:
            group.end()
        if options.keep:
            say(f"the files are in {work_dir}")
        elif work_dir is not None:
            shutil.rmtree(work_dir, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
