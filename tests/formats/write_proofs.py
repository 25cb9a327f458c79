#!/usr/bin/env python3
"""Takes a real group through every kind of change, and saves genuine and forged receipts for all verifiers.

    tests/formats/write_proofs.py tests/formats/proofs

proofs/README.md describes the files. Run it again after you add a setting or a kind of change below.
"""

import json
import pathlib
import shutil
import sys
import tomllib

if __name__ == "__main__":
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from formats.forger import Forger, forged_chains, forged_receipts
from formats.verifier import Verifier
from rig import DEFAULT_TIMERS, TIMEOUT_S, Cluster, wait_until

HOST = "127.0.0.77"  # a gateway with a saved roster must not disturb the group of another test
PBFT_SETTINGS = """checkpoint_interval=64 log_window=256 max_batch_requests=32 pipeline=3 tick_ms=11
    archive_retention=999999999999 archive_mib=999 max_clock_skew_ms=6000 max_hold_seconds=9999 max_holds_per_client=7
    max_suites=99999 idempotency_window=999 idempotency_table_bytes=9999999999 view_change_timeout_ms=2500
    view_change_timeout_cap_ms=99999 primary_term_ms=999999 verify_threads=2"""
RAFT_SETTINGS = "election_timeout_ms=1500 heartbeat_ms=99"
BOTH = ["first", "latest"]


def setting(values):
    return [word for value in values.split() for word in ("--set", value)]


def toml_of(value):
    if isinstance(value, bytes):
        return '"""\n' + value.hex("\n", -58) + '"""'
    return json.dumps(value)


class Recorder:
    """Changes the group in `cluster`, and writes to the directory `out`."""

    def __init__(self, cluster, out):
        self.cluster, self.out = cluster, out
        self.entries, self.changes = [], []

    def run(self, *words, **how):
        return self.cluster.run(*words, "--timeout", TIMEOUT_S, **how)

    def chain(self):
        return Verifier((self.cluster.dir / "cluster.toml").read_text()).chain

    def save_roster(self, name):
        (self.out / name / "clients/operator").mkdir(parents=True, exist_ok=True)
        for file in ("cluster.toml", "clients/operator/key"):
            shutil.copy(self.cluster.dir / file, self.out / name / file)

    def add(self, name, genuine_for, proof, links=0, **more):
        self.entries.append({"name": name, "genuine_for": genuine_for, "links": links, **more, "proof": proof})

    def book(self, name, command, shows, genuine_for=BOTH, expect=0):
        """Saves the receipt of a command. The page must show the text `shows`."""
        file = self.cluster.tmp / f"receipt-{len(self.entries)}"
        self.run("book", "--receipt", file, *command.split(), expect=expect)
        data, links = file.read_bytes(), len(self.chain()) - 1
        proof = data[data.index(b"breakwater-receipt/1\n") :]
        self.add(name, genuine_for, proof, links, shows=shows, changes=self.changes)
        self.changes = []

    def reserve(self, name, **how):
        booking = f"order-{len(self.entries)}"
        self.book(name, f"reserve --voyage V --class C --booking {booking}", f"Booking {booking}: voyage V", **how)

    def change(self, *words):
        """Runs `breakwater group WORDS`."""
        self.run("group", *words)
        self.changes += sorted({words[0], *(word for word in map(str, words) if word.startswith("--"))})

    def step(self, name, *words):
        self.change(*words)
        self.reserve(name)

    def forger(self):
        """Takes the keys of the present configuration."""
        self.run("status", "--wait")
        config = self.chain()[-1]
        keys = {number: self.cluster.replica_dir(number) / "key" for number in config.keys}
        return Forger(config, {number: bytes.fromhex(key.read_text().split()[1]) for number, key in keys.items()})

    def convict(self, number):
        def is_convicted():
            self.run("book", "confirm", "--booking", "order-0")
            return number in self.cluster.ask("status", expect=None)["convicted"]

        self.run("fault", "set", f"{number}=equivocate")
        wait_until(is_convicted, "the liar is convicted")
        self.run("fault", "clear")

    def change_members(self):
        port = self.cluster.first_port
        self.step("another first leader", "lead", 1)
        self.convict(1)
        self.step("a convicted member, and rotated keys", "change", "--rotate", 2)
        self.step("a pardoned member", "change", "--pardon", 1)
        self.step("a moved member", "change", "--move", f"3={HOST}:{port + 20}")
        self.cluster.run("stop", "--id", 0)
        self.step("a replaced member", "change", "--replace", 0)
        self.step("six members", "change", "--add", f"{HOST}:{port + 8}", "--add", f"{HOST}:{port + 10}")

        request = self.cluster.tmp / "request"
        self.cluster.run("group", "request", request, "--id", 63, "--host", f"{HOST}:{port + 12}")
        self.cluster.begin_replica(63)
        self.step("seven members, and the highest id", "change", "--request", request)

        self.cluster.run("stop", "--id", 4)
        shutil.rmtree(self.cluster.replica_dir(4))
        self.step("a member without keys", "change", "--absent", 4, "--remove", 5)
        self.step("ids with gaps, and without 0", "change", "--remove", 0, "--remove", 4)

    def book_each_outcome(self):
        self.run("client", "rotate", "desk-1")
        self.reserve("a request that names its key")
        self.cluster.open("W", "C", 1)
        for name, command, shows, expect in (
            ("a hold", "hold --voyage W --class C --booking held --ttl 9999", "held until", 0),
            ("a party", "party --voyage V --class C --bookings one,two", "Booking two: voyage V", 0),
            ("a place on a waitlist", "wait --voyage W --class C --booking next", "place 1", 0),
            ("a refusal", "reserve --voyage W --class C --booking late", "proves no booking", 1),
            ("a guarded cancellation", "cancel --booking next --epoch 0", "class C, cancelled", 0),
        ):
            self.book(name, command, shows, expect=expect)

    def add_forgeries(self, first, raft, latest):
        links, ended_at = latest.config.number - 1, self.chain()[1].base
        for name, is_genuine, proof in forged_receipts(latest):
            self.add(name, BOTH * is_genuine, proof, links)
        for name, is_genuine, link, proof in forged_chains(latest, self.settings()):
            self.add(name, BOTH * is_genuine, proof, links, own_link=link)
        self.add("no envelope", [], latest.receipt())
        self.add("an envelope that ends too early", [], latest.receipt(), links - 1)
        self.add("signers that run Raft", [], raft.receipt(), raft.config.number - 1)

        # Only a roster that knows the end of a configuration protects against its old keys.
        self.add("the last slot of an ended configuration", BOTH, first.receipt(slot=ended_at))
        self.add("old keys sign for a later slot", ["first"], first.receipt(slot=ended_at + 1))
        link, successor = first.link(self.settings())
        self.add("old keys begin another history", ["first"], successor.receipt(), own_link=link)

    def settings(self):
        """Returns the protocol version and the settings of the first configuration, encoded."""
        first = bytes.fromhex(tomllib.loads((self.cluster.dir / "cluster.toml").read_text())["chain"]["links"][0])
        return first[12 : first.index(HOST.encode()) - 16]

    def record(self):
        self.cluster.init("--desks", 1, "--fault-injection", "--hosts", HOST, timers=DEFAULT_TIMERS)
        self.cluster.set(rules=5)
        self.cluster.start()
        self.cluster.open("V", "C", 99)
        self.save_roster("first")
        self.reserve("the first configuration")
        first = self.forger()

        self.step("a later protocol version", "change", "--protocol-version", "latest")
        self.change("change", "--engine", "raft", *setting(RAFT_SETTINGS))
        raft = self.forger()
        self.step("Raft and back, with other settings", "change", "--engine", "pbft", *setting(PBFT_SETTINGS))
        self.change_members()
        self.book_each_outcome()
        exports = [self.cluster.export(number) for number in (1, 2, 3)]
        old = shutil.copytree(self.cluster.dir, self.cluster.tmp / "before", ignore=shutil.ignore_patterns("replica-*"))

        self.run("client", "add", "second", "--role", "operator")
        self.step("two operators must approve", "change", "--set", "operators_needed=2")
        self.save_roster("latest")
        self.add_forgeries(first, raft, self.forger())

        self.cluster.restore(exports, old=old, accepts_losses=True)
        self.cluster.start()
        self.changes.append("restore")
        self.save_roster("restored")
        self.reserve("a restored group", genuine_for=["restored"])
        restored = self.forger()
        self.add("a slot from before the restore", [], restored.receipt(slot=restored.config.base))


def write_proofs(out):
    with Cluster() as cluster:
        recorder = Recorder(cluster, out)
        recorder.record()
    tables = ["".join(f"{key} = {toml_of(value)}\n" for key, value in entry.items()) for entry in recorder.entries]
    (out / "receipts.toml").write_text("\n[[receipt]]\n".join(["# Made by write_proofs.py; see README.md.\n", *tables]))


if __name__ == "__main__":
    sys.exit(__doc__ if len(sys.argv) != 2 else write_proofs(pathlib.Path(sys.argv[1])))
