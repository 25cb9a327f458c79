#!/usr/bin/env python3
"""Saves what a release writes, as text, so that formats_test.py can show that later programs still read it.

    tests/formats/write_fixtures.py PROGRAM DIRECTORY

For each engine, DIRECTORY gets a stopped group with its keys; PBFT also has a receipt and evidence.
The keys are for this test only.
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request

# The state gets voyages, bookings, a waitlist, a lease, a shard and an epoch. Holds and leases may be over when the test runs.
COMMANDS = """--as operator open --voyage V1 --class A --suites 4
--as operator open --voyage V2 --class A --suites 4
--as operator open --voyage V3 --class A --suites 1
--as operator close-voyage --voyage V3
--as operator close-suite --voyage V1 --suite A-4
reserve --voyage V1,V2 --suite A-1 --booking long
party --voyage V1 --class A --bookings one,two
wait --voyage V1 --class A --booking waiting
hold --voyage V2 --class A --booking held --ttl 600
acquire --job nightly --candidate worker --ttl 600
assign-shard --shard north --owner worker --expect-epoch 0
bump-epoch --expect 0""".splitlines()
CHECKPOINT_INTERVAL = 4


def call_over_http(program, cluster):
    """Leaves an idempotency key and a tombstone in the state."""
    words = [program, "gateway", "--dir", cluster, "--listen", "127.0.0.1:0", "--no-auth", "--json"]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as gateway:
        try:
            url = json.loads(gateway.stdout.readline())["url"] + "/v1/bookings/cancelled"
            send = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
            headers = {"Content-Type": "application/json", "Idempotency-Key": "kept"}
            send(urllib.request.Request(url, b'{"voyage": "V2", "class": "A"}', headers, method="PUT"))
            send(urllib.request.Request(url, method="DELETE"))
        finally:
            gateway.terminate()


def fill(program, run, cluster, engine):
    run("init", "--engine", engine, "--desks", 1, "--fault-injection")
    config = cluster / "cluster.toml"
    config.write_text(re.sub(r"(?m)^checkpoint_interval = \d+", f"checkpoint_interval = {CHECKPOINT_INTERVAL}", config.read_text()))
    run("start", "--detach", *["--byzantine", "0=equivocate:from=2"] * (engine == "pbft"))
    run("status", "--wait")
    for number, command in enumerate(COMMANDS):
        if number == 3:
            run("group", "change", "--set", "max_holds_per_client=7")
            call_over_http(program, cluster)
        run("book", *command.split())
    for _ in range(CHECKPOINT_INTERVAL):  # so that a checkpoint has all of that
        run("book", "confirm", "--booking", "one")
    if engine == "pbft":
        run("book", "--receipt", cluster / "receipt", "confirm", "--booking", "long")
    run("status", "--wait")


def save(run, cluster, engine, out):
    run("audit")  # it writes the evidence
    for file in [cluster / "cluster.toml", *cluster.rglob("key")]:
        (copy := out / file.relative_to(cluster)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)
    for store in cluster.glob("replica-*/store"):
        subprocess.run(["mdb_dump", "-a", "-f", out / store.parent.name / "store.dump", store], check=True)
    if engine == "pbft":
        (out / "receipt.hex").write_text((cluster / "receipt").read_bytes().hex("\n", -50) + "\n")
        (out / "evidence.hex").write_text(min(cluster.glob("evidence/*.bwe")).read_bytes().hex("\n", -50) + "\n")


def main(program, directory):
    for engine in ("pbft", "raft"):
        with tempfile.TemporaryDirectory() as scratch:
            cluster = pathlib.Path(scratch) / "cluster"

            def run(*words):
                return subprocess.check_output([program, *map(str, words), "--dir", cluster], text=True)

            try:
                fill(program, run, cluster, engine)
            finally:
                run("stop")
            save(run, cluster, engine, pathlib.Path(directory) / engine)


if __name__ == "__main__":
    sys.exit(__doc__ if len(sys.argv) != 3 else main(*sys.argv[1:]))
