#!/usr/bin/env python3
"""Real processes on a disk that is full, whose sync fails, or that cannot be read.

    real_disk.py full PROGRAM            mounts a small tmpfs under one replica's store; needs the right to mount
    real_disk.py inodes PROGRAM          the same, but no inode is left when the replica restarts
    real_disk.py sync PROGRAM SHIM.so    the shim fails one fdatasync of one replica
    real_disk.py reader PROGRAM SHIM.so  the shim kills the child that tries to read a running replica's store

If the machine does not allow the test, prints the reason on stdout and exits with code 77.
"""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from namespaces import enter_namespaces  # noqa: E402

TIMEOUT_S = 120
SKIPPED = 77
VICTIM = 3


class Cluster:
    def __init__(self, program, scratch):
        self.program, self.dir = program, scratch / "cluster"
        self.running = {}
        self.run("init", "--desks", "4")
        config = self.dir / "cluster.toml"
        text = config.read_text()
        for name, value in (("checkpoint_interval", 16), ("log_window", 64)):
            text = "\n".join(f"{name} = {value}" if line.startswith(f"{name} =") else line for line in text.split("\n"))
        config.write_text(text)

    def run(self, *words, expect=0, **environment):
        done = subprocess.run([self.program, *words, "--dir", self.dir], capture_output=True, text=True,
                              timeout=TIMEOUT_S, env={**os.environ, **environment})
        assert expect is None or done.returncode == expect, f"{words}: {done.returncode}\n{done.stdout}\n{done.stderr}"
        return done

    def ask(self, *words, expect=0):
        return json.loads(self.run(*words, "--json", expect=expect).stdout)

    def start(self, number, **environment):
        with open(self.log_file(number), "ab") as log:
            self.running[number] = subprocess.Popen(
                [self.program, "replica", "--id", str(number), "--dir", self.dir], stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, env={**os.environ, **environment})

    def log_file(self, number):
        return self.dir / f"replica-{number}" / "log"

    def log(self, number):
        return self.log_file(number).read_text()

    def replica(self, number):
        return self.ask("status", expect=None)["replicas"][number]

    def agrees(self):
        replicas = self.ask("status", expect=None)["replicas"]
        return (all(r["up"] for r in replicas)
                and len({(r["executed"], r["state_digest"]) for r in replicas}) == 1)

    def load(self, seed):
        trace = self.dir / f"trace-{seed}.csv"
        lines = [f"2030-01-01,reserve,V{seed},A,{seed * 1000 + i}" for i in range(400)]
        trace.write_text("\n".join(["date,action,voyage,class,booking", *lines]) + "\n")
        summary = self.ask("replay", str(trace), "--desks", "4", "--outstanding", "16", "--capacity", "A=1000")
        assert summary["accepted"] == 400, summary

    def load_until_paused(self, seed):
        """Returns the seed of the last load."""
        last = seed + 60
        while self.replica(VICTIM)["role"] != "paused":
            assert seed < last, "the replica never noticed"
            self.load(seed)
            seed += 1
        return seed

    def end(self):
        for process in self.running.values():
            if process.poll() is None:
                process.kill()
            process.wait()


def wait_until(condition, what):
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        if condition():
            return
        time.sleep(0.1)
    raise AssertionError(f"in {TIMEOUT_S} s not: {what}")


def expect_safe(cluster):
    wait_until(cluster.agrees, "all replicas come to one state")
    for process in cluster.running.values():
        process.send_signal(signal.SIGTERM)
    for number, process in cluster.running.items():
        assert process.wait(TIMEOUT_S) == 0, f"replica {number} stopped with {process.returncode}"
    audit = cluster.ask("audit")
    assert audit["verdict"] == "safe" and audit["state_digests_equal"] and not audit["accused"], audit


def fill(directory):
    with open(directory / "filler", "wb", buffering=0) as filler:
        size = 1 << 20
        while size > 0:
            try:
                filler.write(bytes(size))
            except OSError:
                size //= 2  # the last bytes too


def move_to_small_disk(directory, limits):
    aside = directory.rename(directory.with_name("aside"))
    directory.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", limits + ",mode=0700", "none", directory], check=True)
    shutil.copytree(aside, directory, dirs_exist_ok=True)


def full_disk(cluster):
    store = cluster.dir / f"replica-{VICTIM}" / "store"
    move_to_small_disk(store, "size=24m")
    for number in range(4):
        cluster.start(number)
    wait_until(cluster.agrees, "the group starts")
    cluster.load(1)
    fill(store)
    seed = cluster.load_until_paused(2)
    paused = cluster.replica(VICTIM)
    assert "disk space" in paused["waiting_for"] and "full" in paused["waiting_for"], paused
    table = cluster.run("status").stdout
    assert "paused" in table and "disk space" in table, table
    cluster.load(seed + 1)  # the group goes on
    after = cluster.replica(VICTIM)
    assert after["executed"] == paused["executed"] and after["role"] == "paused", (paused, after)
    assert after["counters"]["rejected_full_disk"] > 0, after
    assert max(r["executed"] for r in cluster.ask("status")["replicas"]) > after["executed"]
    # After a kill, the replica starts on the full disk and pauses again.
    cluster.running[VICTIM].kill()
    cluster.running[VICTIM].wait()
    cluster.start(VICTIM)
    wait_until(lambda: cluster.replica(VICTIM)["up"], "it starts on a full disk")
    seed = cluster.load_until_paused(seed + 2)  # the replica first uses the space that is left in its file
    (store / "filler").unlink()
    wait_until(lambda: cluster.replica(VICTIM)["role"] != "paused", "it resumes when there is space")
    cluster.load(seed + 3)
    expect_safe(cluster)
    log = cluster.log(VICTIM)
    assert log.count(": paused (was") >= 2 and "(was view" in log and "disk space" in log, log


def no_inode(cluster):
    place = cluster.dir / f"replica-{VICTIM}"
    move_to_small_disk(place, "size=24m,nr_inodes=64")
    for number in range(4):
        cluster.start(number)
    wait_until(cluster.agrees, "the group starts")
    cluster.load(1)
    cluster.running[VICTIM].kill()
    cluster.running[VICTIM].wait()
    (place / "pid").unlink()
    fillers = 0
    while True:
        try:
            (place / f"filler-{fillers}").touch()
            fillers += 1
        except OSError:
            break
    assert fillers > 0
    cluster.start(VICTIM)
    wait_until(cluster.agrees, "it works without a file for its process number")
    assert not (place / "pid").exists() and "pid cannot be written" in cluster.log(VICTIM), cluster.log(VICTIM)
    cluster.load(2)
    expect_safe(cluster)


def failed_sync(cluster, shim):
    for number in range(4):
        more = {"LD_PRELOAD": shim, "BW_FAILING_SYNC": "40"} if number == VICTIM else {}
        cluster.start(number, **more)
    wait_until(cluster.agrees, "the group starts")
    seed = 1
    while cluster.running[VICTIM].poll() is None:
        assert seed < 60, "no sync failed"
        cluster.load(seed)
        seed += 1
    assert cluster.running[VICTIM].wait(TIMEOUT_S) == 2, cluster.log(VICTIM)
    log = cluster.log(VICTIM)
    assert "Input/output error" in log and "must not vote on a store that it cannot trust" in log, log
    mark = cluster.dir / f"replica-{VICTIM}" / "store.doubtful"
    assert mark.exists(), log
    cluster.load(seed)
    cluster.start(VICTIM)
    wait_until(cluster.agrees, "it copies its store, and catches up")
    assert not mark.exists()
    log = cluster.log(VICTIM)
    assert "an earlier write or sync of the store failed: copied" in log, log
    expect_safe(cluster)


def dying_reader(cluster, shim):
    """`log` and `audit` first read a running replica's store in a child, and report its death as damage."""
    for number in range(4):
        cluster.start(number)
    wait_until(cluster.agrees, "the group starts")
    cluster.load(1)
    damage = f"replica-{VICTIM}/store is damaged: the process that read it died of signal {signal.SIGBUS.value}"
    log = cluster.run("log", "--replica", str(VICTIM), expect=2, LD_PRELOAD=shim)
    assert damage in log.stderr and log.stdout == "", log
    audit = cluster.run("audit", "--json", expect=None, LD_PRELOAD=shim)
    assert damage in audit.stdout and json.loads(audit.stdout)["verdict"] == "indeterminate", audit
    cluster.run("log", "--replica", str(VICTIM))
    expect_safe(cluster)


def main():
    case, program, *more = sys.argv[1:]
    mounts = case in ("full", "inodes")
    if mounts and not enter_namespaces("--mount"):
        print("skipped: this user may not mount anything")
        return SKIPPED
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="breakwater-disk-"))
    cluster = None
    try:
        cluster = Cluster(program, scratch)
        if case == "full":
            full_disk(cluster)
        elif case == "inodes":
            no_inode(cluster)
        elif case == "reader":
            dying_reader(cluster, *more)
        else:
            failed_sync(cluster, *more)
        print("safe")
        return 0
    finally:
        if cluster is not None:
            cluster.end()
        if mounts:
            place = scratch / "cluster" / f"replica-{VICTIM}"
            subprocess.run(["umount", place / "store" if case == "full" else place], capture_output=True)
        shutil.rmtree(scratch, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
