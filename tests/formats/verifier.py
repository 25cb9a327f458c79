"""Checks receipts and evidence as docs/integrate/proofs.md specifies, without any code of Breakwater.

Only Ed25519 comes from libsodium.
"""

import collections
import ctypes.util
import hashlib
import itertools
import struct
import tomllib

SODIUM = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so")
SODIUM.sodium_init()
REQUEST, PRE_PREPARE, PREPARE, COMMIT, CHECKPOINT, VIEW_CHANGE, NEW_VIEW, REPLY, END_VOTE = range(1, 10)
STATEMENT_KINDS = {
    1: [2, 2],
    2: [3, 3],
    3: [4, 4],
    4: [3, 4],
    5: [5, 5],
    13: [2, 4],
    7: [6, 6],
    8: [7, 7],
    9: [4, 6],
    10: [2],
    11: [6],
    12: [7],
}
FEWEST_MEMBERS = {b"pbft": 4, b"raft": 3}
Member = collections.namedtuple("Member", "id standing host ports key transport_key")


class Refused(Exception):
    pass


def need(condition):
    if not condition:
        raise Refused


def H(domain, a, b=None):
    data = a if b is None else struct.pack("<Q", len(a)) + a + b
    return hashlib.blake2b(bytes([len(domain)]) + domain.encode() + data, digest_size=32).digest()


def ascends(values):
    return all(a < b for a, b in itertools.pairwise(values))


class Statement(
    collections.namedtuple("Statement", "kind scope role signer key_version view slot digest signature", defaults=[b""])
):
    LAYOUT = struct.Struct("<B32sBIIQQ32s")

    def text(self):
        return b"breakwater/1" + self.LAYOUT.pack(*self[:-1])

    def verifies(self, key):
        return (
            key is not None
            and SODIUM.crypto_core_ed25519_is_valid_point(key) == 1
            and SODIUM.crypto_sign_verify_detached(self.signature, self.text(), ctypes.c_ulonglong(102), key) == 0
        )


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def raw(self, size):
        self.at += size
        need(self.at <= len(self.data))
        return self.data[self.at - size : self.at]

    def number(self, size=4):
        return int.from_bytes(self.raw(size), "little")

    def skips(self, text):
        return self.data.startswith(text, self.at) and self.raw(len(text))

    def blob(self):
        return self.raw(self.number())

    def list(self, item):
        return [item() for _ in range(self.number())]

    def optional(self, item):
        need((flag := self.number(1)) <= 1)
        return item() if flag else None

    def ends(self, value):
        need(self.at == len(self.data))
        return value

    def signed(self, signature_bytes=64):
        need(self.skips(b"breakwater/1"))
        s = Statement(*Statement.LAYOUT.unpack(self.raw(90)), self.raw(signature_bytes))
        need(1 <= s.kind <= 8 and (s.role == 2 or (s.role, s.key_version) == (1, 0)))
        return s

    def certificate(self):
        """Returns one signed statement for each entry."""
        s, entries = self.signed(0), self.list(lambda: (self.number(), self.number(), self.raw(64)))
        need((s.role, s.signer) == (1, 0) and not any(zero for _, zero, _ in entries))
        return [s._replace(signer=signer, signature=signature) for signer, _, signature in entries]

    def member(self):
        return Member(self.number(1), self.number(3), self.blob(), self.raw(4), self.raw(32), self.raw(32))

    def configuration(self):
        number, engine, _, first = self.number(), self.blob(), self.raw(4 + 160), self.number()
        members = self.list(self.member)
        ids, keys = [member.id for member in members], [member.key for member in members if any(member.key)]
        need(engine in FEWEST_MEMBERS and len(members) >= FEWEST_MEMBERS[engine] and first in ids)
        need(ascends([*ids, 64]) and len(set(keys)) == len(keys) and all(member.standing <= 2 for member in members))
        return number, engine, first, {member.id: member.key for member in members}

    def request(self):
        """Returns the commands, the key's version and the key."""
        head = self.number()
        need(not head >> 31 or self.number(8))
        version, key = (self.number(), self.raw(32)) if head >> 30 & 1 else (0, None)
        need((version or not key) and (not head >> 29 & 1 or self.raw(self.number(1))) and head % 2**29)
        return self.ends(([self.blob() for _ in range(head % 2**29)], version, key))

    def view_change(self):
        return self.ends((self.optional(self.certificate), self.list(lambda: (self.signed(), self.certificate()))))

    def new_view(self):
        changes = self.list(lambda: (self.signed(), self.blob()))
        prepared = [proposal for _, body in changes for proposal, _ in Reader(body).view_change()[1]]
        return self.ends((changes, prepared, self.list(self.signed)))


class Configuration:
    def __init__(self, name, base, number, engine, first, keys):
        self.name, self.base, self.number, self.engine, self.first, self.keys = name, base, number, engine, first, keys
        self.f = (len(keys) - 1) // 3 if engine == b"pbft" else 0
        self.quorum = (len(keys) + self.f) // 2 + 1

    def primary(self, view):
        ids = sorted(self.keys)
        return ids[(ids.index(self.first) + view) % len(ids)]

    def holds(self, s, **fields):
        return s == s._replace(role=1, scope=self.name, **fields) and s.verifies(self.keys.get(s.signer))

    def certifies(self, votes, count, **fields):
        return len(votes) >= count and ascends(s.signer for s in votes) and all(self.holds(s, **fields) for s in votes)

    def next(self, file):
        start, previous, slot, _, fields = file.at, file.raw(32), file.number(8), file.raw(32), file.configuration()
        name = H("configuration", file.data[start : file.at])
        votes = file.list(lambda: Statement(END_VOTE, previous, 1, file.number(), 0, 0, slot, name, file.raw(64)))
        need(slot > self.base and fields[0] == self.number + 1 and self.certifies(votes, self.quorum))
        return Configuration(name, slot, *fields)

    def is_valid_view_change(self, s, body):
        checkpoint, prepared = Reader(body).view_change()
        is_proved = (
            checkpoint is None
            if s.slot == self.base
            else s.slot > self.base
            and self.certifies(checkpoint or [], self.quorum, kind=CHECKPOINT, view=0, slot=s.slot)
        )
        return (
            self.holds(s, kind=VIEW_CHANGE, digest=H("view-change", body))
            and s.view > 0
            and is_proved
            and ascends([s.slot, *(p.slot for p, _ in prepared), s.slot + 1025])
            and all(
                p.view < s.view
                and self.holds(p, kind=PRE_PREPARE, signer=self.primary(p.view))
                and self.certifies(votes, self.quorum - 1, kind=PREPARE, view=p.view, slot=p.slot, digest=p.digest)
                and all(vote.signer != p.signer for vote in votes)
                for p, votes in prepared
            )
        )

    def is_valid_new_view(self, s, body):
        changes, prepared, proposals = Reader(body).new_view()
        digests = {p.slot: p.digest for p in sorted(reversed(prepared), key=lambda p: p.view)}
        return (
            s.signer == self.primary(s.view)
            and self.certifies([change for change, _ in changes], self.quorum, view=s.view)
            and all(self.is_valid_view_change(*change) for change in changes)
            and s.slot == max(change.slot for change, _ in changes)
            and s.slot + len(proposals) == max([s.slot, *digests])
            and all(
                self.holds(
                    p, kind=PRE_PREPARE, signer=s.signer, view=s.view, slot=slot, digest=digests.get(slot, bytes(32))
                )
                for slot, p in enumerate(proposals, s.slot + 1)
            )
        )


class Verifier:
    """`text` is the trusted cluster.toml. receipt() and evidence() raise Refused."""

    def __init__(self, text):
        toml = tomllib.loads(text)
        cluster, links = (
            toml["cluster"],
            [Reader(bytes.fromhex(link)) for link in toml.get("chain", {}).get("links", [])],
        )
        keys = {replica["id"]: bytes.fromhex(replica["key"]) for replica in toml["replica"]}
        fields = links[0].configuration() if links else (1, cluster["engine"].encode(), 0, keys)
        first = Configuration(bytes.fromhex(cluster["id"]), cluster.get("first_slot", 1) - 1, *fields)
        self.chain = list(itertools.accumulate(links[1:], Configuration.next, initial=first))
        self.first_keys = {}
        for client in toml["client"]:
            own = [*client.get("earlier_keys", []), client["key"]]
            self.first_keys[client["id"]] = (
                bytes.fromhex(own[0])[:32] if client.get("key_version", 0) < len(own) else None
            )

    def open(self, data, tag):
        file, config = Reader(data), self.chain[0]
        if file.skips(b"breakwater-chain/1\n"):
            need(count := file.number())
            for _ in range(count):
                config = config.next(file)
                need(all(known.name == config.name for known in self.chain if known.number == config.number))
        need(config.engine == b"pbft" and file.skips(tag))
        return file, config

    def receipt(self, data):
        """Returns the slot and the results."""
        file, config = self.open(data, b"breakwater-receipt/1\n")
        caller, request, start, results = file.raw(12), file.blob(), file.at, file.list(file.blob)
        leaf = H("result", caller + H("request", request) + data[start : file.at])
        index, leaves, siblings, votes = (
            file.number(),
            file.number(),
            Reader(file.raw(32 * file.number())),
            file.ends(file.certificate()),
        )
        need(len(results) == len(Reader(request).request()[0]) and index < leaves)
        node, last = H("merkle-leaf", struct.pack("<II", index, leaves), leaf), leaves - 1
        while last:
            if index % 2:
                node = H("merkle-node", siblings.raw(32), node)
            elif index < last:
                node = H("merkle-node", node, siblings.raw(32))
            index, last = index // 2, last // 2
        need(len(votes) == max(config.f + 1, 2))
        need(config.certifies(votes, 0, kind=REPLY, view=0, digest=siblings.ends(node)))
        need(config.base < votes[0].slot and all(votes[0].slot <= later.base for later in self.chain[config.number :]))
        return votes[0].slot, results

    def evidence(self, data):
        """Returns the convicted replica."""
        file, config = self.open(data, b"breakwater-evidence/1\n")
        kind, a, b, body = file.number(1), file.signed(), file.optional(file.signed), file.blob()
        transcript = file.ends(Reader(file.blob()) if kind == 10 and a.view > 0 else None)
        need([s.kind for s in (a, b) if s] == STATEMENT_KINDS.get(kind) and config.holds(a))
        need(not b or (config.holds(b, signer=a.signer) and a[:-1] < b[:-1]))
        if kind == 9:
            need(b.view > a.view and b.slot < a.slot and b.digest == H("view-change", body))
            need(not any(p.slot == a.slot and p.view >= a.view for p, _ in Reader(body).view_change()[1]))
        elif kind == 10:
            need(self.has_forged_request(Reader(body), a.digest))
        elif kind == 11:
            need(a.digest == H("view-change", body) and not config.is_valid_view_change(a, body))
        elif kind == 12:
            need(a.digest == H("new-view", body) and not config.is_valid_new_view(a, body))
        else:
            need(not body and a.view == b.view and (kind in (7, 8) or (a.slot == b.slot and a.digest != b.digest)))
        if transcript:
            s, body = transcript.signed(), transcript.ends(transcript.blob())
            need(config.holds(s, kind=NEW_VIEW, signer=a.signer, view=a.view, digest=H("new-view", body)))
            need(a.slot > [s, *Reader(body).new_view()[2]][-1].slot)
        return a.signer

    def has_forged_request(self, batch, digest):
        entries, (is_unsigned, count), has_signature, is_forged = (
            batch.raw(8),
            divmod(batch.number(), 2**31),
            False,
            False,
        )
        for _ in range(count):
            client, number, signature, request = (
                batch.number(),
                batch.number(8),
                bytes(64) if is_unsigned else batch.raw(64),
                batch.blob(),
            )
            _, version, key = Reader(request).request()
            s = Statement(REQUEST, self.chain[0].name, 2, client, version, 0, number, H("request", request), signature)
            entries += struct.pack("<IQ", client, number) + signature + s.digest
            has_signature |= any(signature)
            if key or client in self.first_keys:
                is_forged |= not s.verifies(key or self.first_keys[client])
        return batch.ends(is_forged) and has_signature != is_unsigned and H("batch", entries) == digest
