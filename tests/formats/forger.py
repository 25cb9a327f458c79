"""Makes proofs with the replicas' own keys, so that each forgery breaks only one rule of docs/integrate/proofs.md."""

import ctypes
import struct

from formats.verifier import COMMIT, END_VOTE, REPLY, SODIUM, Configuration, H, Statement

ED25519_ORDER = 2**252 + 27742317777372353535851937790883648493


def blob(data):
    return struct.pack("<I", len(data)) + data


def listed(*items):
    return struct.pack("<I", len(items)) + b"".join(items)


def key_pair(seed):
    public, secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
    SODIUM.crypto_sign_seed_keypair(public, secret, seed)
    return public.raw, secret.raw


def sign_with(seed, statement):
    signature = ctypes.create_string_buffer(64)
    SODIUM.crypto_sign_detached(signature, None, statement.text(), ctypes.c_ulonglong(102), key_pair(seed)[1])
    return signature.raw


COMMAND, RESULT = listed(blob(b"x")), b"\1\0\0"


class Forger:
    """`config` is a Configuration, and `seeds` has the secret seed of each member, by id. The defaults are genuine."""

    def __init__(self, config, seeds):
        self.config, self.seeds, self.ids = config, seeds, sorted(seeds)

    def sign(self, statement, by):
        """An id that is not a member's gets the first member's key."""
        return sign_with(self.seeds.get(by, self.seeds[self.ids[0]]), statement._replace(signer=by))

    def receipt(self, signers=None, request=COMMAND, results=(RESULT,), **fields):
        """Returns a bare receipt. `fields` replace those of the signed statement.

        It is the fifth of six results, which goes left, up without a sibling, and right.
        """
        caller, place, a, b = struct.pack("<IQ", 1, 7), struct.pack("<II", 4, 6), b"a" * 32, b"b" * 32
        results = listed(*map(blob, results))
        leaf = H("merkle-leaf", place, H("result", caller + H("request", request) + results))
        root = H("merkle-node", b, H("merkle-node", leaf, a))

        reply = Statement(REPLY, self.config.name, 1, 0, 0, 0, self.config.base + 1, root)._replace(**fields)
        votes = [struct.pack("<II", by, 0) + self.sign(reply, by) for by in signers or self.ids[: self.config.f + 1]]
        parts = caller, blob(request), results, place, listed(a, b), reply.text(), listed(*votes)
        return b"breakwater-receipt/1\n" + b"".join(parts)

    def link(self, settings, signers=None, ids=(0, 1, 2, 3), keys=b"abcd", standing=0, first=0, slots=9, step=1):
        """Returns a reconfiguration, and the Forger of the configuration that it begins.

        `settings` begins with the protocol version. Each byte of `keys` makes a member's key. The new base is `slots`
        later, and the number is `step` higher.
        """
        base, number = self.config.base + slots, self.config.number + step
        seeds = [bytes([key]) * 32 for key in keys]
        members = [
            struct.pack("<I", member + 256 * standing)
            + blob(b"host-%d" % at)
            + struct.pack("<HH", 1, 2)
            + key_pair(seeds[at])[0]
            + key_pair(bytes([at]) * 32)[0]
            for at, member in enumerate(ids)
        ]
        change = self.config.name + struct.pack("<Q32xI", base, number) + blob(b"pbft") + settings
        change += struct.pack("<I", first) + listed(*members)

        vote = Statement(END_VOTE, self.config.name, 1, 0, 0, 0, base, H("configuration", change))
        votes = [struct.pack("<I", by) + self.sign(vote, by) for by in signers or self.ids[: self.config.quorum]]
        begun = Configuration(vote.digest, base, number, b"pbft", first, dict.fromkeys(ids))
        return change + listed(*votes), Forger(begun, dict(zip(ids, seeds, strict=False)))


def forged_receipts(forger):
    """Yields a name, whether it is genuine, and a bare receipt. The configuration has four members."""
    a, b, c, _ = forger.ids
    genuine, command = forger.receipt(), blob(b"x")
    yield "the receipt that the next ones vary", True, genuine
    yield "a byte too many", False, genuine + b"\0"
    yield "a byte too few", False, genuine[:-1]
    yield "another command", False, genuine.replace(command, blob(b"y"), 1)
    yield "another result", False, genuine.replace(blob(RESULT), blob(b"\0\1\0"), 1)
    yield "a wrong signature", False, genuine[:-64] + forger.receipt(view=1)[-64:]
    unreduced = int.from_bytes(genuine[-32:], "little") + ED25519_ORDER
    yield "a signature that is not canonical", False, genuine[:-32] + unreduced.to_bytes(32, "little")
    for name, how in {
        "too few signers": {"signers": [a]},
        "too many signers": {"signers": [a, b, c]},
        "one signer twice": {"signers": [a, a]},
        "signers out of order": {"signers": [b, a]},
        "a signer that is no member": {"signers": [a, a + 256]},
        "commits in place of replies": {"kind": COMMIT},
        "replies with a view": {"view": 1},
        "a slot of the configuration before": {"slot": forger.config.base},
        "two results for one command": {"results": [RESULT, RESULT]},
        "no command": {"request": listed(), "results": []},
        "a request with a byte too many": {"request": COMMAND + b"\0"},
        "a nonce of 0": {"request": struct.pack("<I8x", 1 + 2**31) + command},
        "a named key of version 0": {"request": struct.pack("<I4x", 1 + 2**30) + b"k" * 32 + command},
        "an empty acknowledgement": {"request": struct.pack("<Ix", 1 + 2**29) + command},
    }.items():
        yield name, False, forger.receipt(**how)


def forged_chains(forger, settings):
    """Yields a name, whether it is genuine, one more reconfiguration, and a bare receipt of its members."""
    a, b, c, _ = forger.ids
    for name, is_genuine, how in (
        ("the change that the next ones vary", True, {}),
        ("convicted signers", True, {"standing": 1}),
        ("pardoned signers", True, {"standing": 2}),
        ("a slot that a double cannot hold", True, {"slots": 2**60}),
        ("an unknown standing", False, {"standing": 3}),
        ("a change without a quorum", False, {"signers": [a, b]}),
        ("one end vote twice", False, {"signers": [a, b, b]}),
        ("end votes out of order", False, {"signers": [a, c, b]}),
        ("an end vote of no member", False, {"signers": [a, b, a + 256]}),
        ("a configuration without a slot", False, {"slots": 0}),
        ("a skipped number", False, {"step": 2}),
        ("three members", False, {"ids": (0, 1, 2)}),
        ("members out of order", False, {"ids": (0, 1, 3, 2)}),
        ("an id that is too high", False, {"ids": (0, 1, 2, 64)}),
        ("two members with one key", False, {"keys": b"aacd"}),
        ("a first leader that is no member", False, {"first": 9}),
    ):
        link, successor = forger.link(settings, **how)
        yield name, is_genuine, link, successor.receipt()
