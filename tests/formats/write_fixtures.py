#!/usr/bin/env python3
"""Saves what a release writes, as text, so that formats_test.py can show that later programs still read it.

    tests/formats/write_fixtures.py DIRECTORY [OLDER_PROTOCOL_VERSION]

For each engine, DIRECTORY gets a stopped group with its keys and an export; PBFT also has a receipt and evidence.
Replica 1 was killed, so it has a write-ahead log.

With an older protocol version, which the program must still run, the groups are small. They begin under that version,
and switch to the latest one. Their folder before/ has the cluster.toml, and the store and an export of replica 1, from
before the switch. BREAKWATER_PROGRAM names the program.

The keys are for this test only.
"""

import pathlib
import shutil
import subprocess
import sys
import urllib.request

sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from rig import DEFAULT_TIMERS, NO_PROXY, Cluster, Gateway  # noqa: E402

# The state gets voyages, bookings, a waitlist, a lease, a shard and an epoch. Holds and leases may be over when the
# test runs.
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


def call_over_http(cluster):
    """Leaves an idempotency key and a tombstone in the state."""
    gateway = Gateway(cluster, "--no-auth")
    url, headers = (
        gateway.url + "/v1/bookings/cancelled",
        {"Content-Type": "application/json", "Idempotency-Key": "kept"},
    )
    NO_PROXY.open(urllib.request.Request(url, b'{"voyage": "V2", "class": "A"}', headers, method="PUT"))
    NO_PROXY.open(urllib.request.Request(url, method="DELETE"))
    gateway.stop()


def fill(cluster):
    cluster.init(
        "--desks", 1, "--fault-injection", timers=DEFAULT_TIMERS, settings={"checkpoint_interval": CHECKPOINT_INTERVAL}
    )
    cluster.start(*["--byzantine", "0=equivocate:from=2"] * (cluster.engine == "pbft"))
    cluster.run("status", "--wait")
    for number, command in enumerate(COMMANDS):
        if number == 3:
            cluster.change("--set", "max_holds_per_client=7")
            call_over_http(cluster)
        cluster.run("book", *command.split())
    for _ in range(CHECKPOINT_INTERVAL):  # so that a checkpoint has all of that
        cluster.run("book", "confirm", "--booking", "one")
    if cluster.engine == "pbft":
        cluster.run("book", "--receipt", cluster.dir / "receipt", "confirm", "--booking", "long")
    cluster.run("status", "--wait")
    cluster.wait_for_agreement()
    cluster.kill(1)
    cluster.stop()


def used_sectors(log):
    """Yields a line "OFFSET HEX" for each sector that holds a record, and for the block after the last of each half."""
    for start in (0, len(log) // 2):
        end = next(at for at in range(start, len(log), 4096) if not any(log[at + 20 : at + 24])) + 4096
        yield from (f"{at} {log[at : at + 512].rstrip(bytes(1)).hex()}\n" for at in range(start, end, 512))


def save_hex(file, copy):
    copy.write_text(file.read_bytes().hex("\n", -50) + "\n")


def save_store(store, dump):
    subprocess.run(["mdb_dump", "-a", "-f", dump, store], check=True)


def save_group(cluster, out):
    for file in [cluster.dir / "cluster.toml", *cluster.dir.rglob("key")]:
        (copy := out / file.relative_to(cluster.dir)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, copy)
    for store in cluster.dir.glob("replica-*/store"):
        save_store(store, out / store.parent.name / "store.dump")
    save_hex(cluster.export(1), out / "export.hex")
    for receipt in cluster.dir.glob("receipt*"):
        save_hex(receipt, out / f"{receipt.name}.hex")


def write_group(cluster, out):
    fill(cluster)
    cluster.run("audit")  # it writes the evidence
    save_group(cluster, out)
    (out / "replica-1/wal.hex").write_text("".join(used_sectors((cluster.replica_dir(1) / "store/wal").read_bytes())))
    if cluster.engine == "pbft":
        save_hex(min(cluster.dir.glob("evidence/*.bwe")), out / "evidence.hex")


def write_switched_group(cluster, out, older_version):
    def reserve_and_stop(booking):
        cluster.reserve(booking, *["--receipt", cluster.dir / f"receipt-{booking}"] * (cluster.engine == "pbft"))
        cluster.wait_for_agreement()
        cluster.stop()

    cluster.init("--desks", 1, timers=DEFAULT_TIMERS, settings={"rules": older_version})
    cluster.start()
    cluster.open("V", "C", 4)
    reserve_and_stop("before")
    (before := out / "before").mkdir(parents=True)
    shutil.copy(cluster.dir / "cluster.toml", before)
    save_store(cluster.replica_dir(1) / "store", before / "store.dump")
    save_hex(cluster.export(1), before / "export.hex")

    cluster.start()
    cluster.change("--protocol-version", "latest")
    reserve_and_stop("after")
    save_group(cluster, out)


def main(directory, older_version=None):
    for engine in ("pbft", "raft"):
        with Cluster(engine) as cluster:
            if older_version:
                write_switched_group(cluster, pathlib.Path(directory) / engine, older_version)
            else:
                write_group(cluster, pathlib.Path(directory) / engine)


if __name__ == "__main__":
    sys.exit(__doc__ if len(sys.argv) not in (2, 3) else main(*sys.argv[1:]))
