"""The program and a verifier that follows docs/integrate/proofs.md give the same verdicts, on saved proofs and on
evidence of
every kind. verifiers_test.py has more receipts.
"""

import re
import struct
import tomllib

from formats.forger import COMMAND, blob, listed, sign_with
from formats.verifier import (
    CHECKPOINT,
    COMMIT,
    NEW_VIEW,
    PRE_PREPARE,
    PREPARE,
    REQUEST,
    STATEMENT_KINDS,
    VIEW_CHANGE,
    H,
    Refused,
    Statement,
    Verifier,
)
from rig import IS_FULL_TIER, ROOT, ClusterTest

SAVED = ROOT / "tests/formats/2.1.0/pbft"
ROSTER = (SAVED / "cluster.toml").read_text()
VERIFIER = Verifier(ROSTER)
GROUP, CONFIG = VERIFIER.chain
ENVELOPE = b"breakwater-chain/1\n\1\0\0\0" + bytes.fromhex(tomllib.loads(ROSTER)["chain"]["links"][1])
A, B, SLOT = b"a" * 32, b"b" * 32, 10
LIAR = CONFIG.primary(2)


def sign(statement, owner):
    seed = bytes.fromhex(re.search(r"[0-9a-f]{64}", (SAVED / owner / "key").read_text())[0])
    return sign_with(seed, statement)


def signed(kind, digest, view=2, slot=SLOT, by=LIAR):
    statement = Statement(kind, CONFIG.name, 1, by, 0, view, slot, digest)
    return statement.text() + sign(statement, f"replica-{by}")


def certificate(signers, *fields):
    return signed(*fields, by=0)[:102] + listed(
        *(struct.pack("<II", by, 0) + signed(*fields, by=by)[102:] for by in signers)
    )


def prepared(digest, view, voters=(1, 2)):
    """The voters are counted from the primary."""
    return signed(PRE_PREPARE, digest, view, by=CONFIG.primary(view)) + certificate(
        sorted(CONFIG.primary(view + n) for n in voters), PREPARE, digest, view
    )


def view_change(*slots, by=LIAR, stable_by=(0, 1, 2)):
    body = b"\1" + certificate(stable_by, CHECKPOINT, A, 0, SLOT - 2) + listed(*slots)
    return signed(VIEW_CHANGE, H("view-change", body), slot=SLOT - 2, by=by), blob(body)


def new_view(*digests, senders=3):
    changes = view_change(prepared(A, 0), by=0), view_change(prepared(B, 1), by=1), view_change(by=2)
    body = listed(*map(b"".join, changes[:senders])) + listed(
        *(signed(PRE_PREPARE, d, slot=n) for n, d in enumerate(digests, SLOT - 1))
    )
    return signed(NEW_VIEW, H("new-view", body), slot=SLOT - 2), blob(body)


def proposal(key_of, view=0, slot=SLOT, client=1, version=0):
    request = struct.pack("<II", 1 + 2**30, version) + VERIFIER.first_keys[0] + blob(b"x") if version else COMMAND
    statement = Statement(REQUEST, GROUP.name, 2, client, version, 0, 7, H("request", request))
    entry = struct.pack("<IQ", client, 7) + sign(statement, f"clients/{key_of}")
    transcript = blob(b"".join(new_view(bytes(32), B))) if view else b""
    return (
        signed(PRE_PREPARE, H("batch", bytes(8) + entry + statement.digest), view, slot),
        blob(bytes(8) + listed(entry + blob(request))) + transcript,
    )


def evidence_cases():
    """Yields whether it convicts, the kind, one or two statements, and the rest of the file."""
    for kind in 1, 2, 3, 4, 5, 7, 8, 13:
        first, second = STATEMENT_KINDS[kind]
        for convicts, digest, other in (
            (True, B, {}),
            (False, A, {}),
            (False, B, {"view": 3}),
            (kind in (7, 8), B, {"slot": SLOT + 1}),
        ):
            yield convicts, kind, signed(first, A), signed(second, digest, **other), blob(b"")
    yield False, 3, signed(COMMIT, A, by=0), signed(COMMIT, B), blob(b"")
    yield False, 3, signed(COMMIT, B), signed(COMMIT, A), blob(b"")
    yield True, 9, signed(COMMIT, B, 1), *view_change(prepared(A, 0))
    yield False, 9, signed(COMMIT, B, 1), *view_change(prepared(B, 1))
    yield False, 9, signed(COMMIT, B, 1, SLOT - 2), *view_change()
    yield True, 10, *proposal("operator")
    yield False, 10, *proposal("desk-1")
    yield False, 10, *proposal("desk-1", client=9)
    yield True, 10, *proposal("desk-1", version=1)
    yield False, 10, *proposal("operator", version=1)
    yield True, 10, *proposal("operator", 2, SLOT + 1)
    yield False, 10, *proposal("operator", 2)  # the new-view has repeated it
    yield False, 11, *view_change(prepared(A, 1))
    yield True, 11, *view_change(prepared(A, 2))
    yield True, 11, *view_change(prepared(A, 1, voters=(0, 1)))
    yield True, 11, *view_change(stable_by=(0, 1, 1))
    yield False, 12, *new_view(bytes(32), B)
    yield True, 12, *new_view(bytes(32), A)
    yield True, 12, *new_view(bytes(32))
    yield True, 12, *new_view(bytes(32), B, senders=2)


class Proofs(ClusterTest):
    def check(self, what, data, is_valid=True):
        """Returns what the verifier and the program say of a valid proof."""
        verify, file = getattr(VERIFIER, what), self.cluster.tmp / "proof"
        file.write_bytes(data)
        said = self.cluster.ask(what, "verify", file, "--roster", SAVED / "cluster.toml", expect=0 if is_valid else 1)
        if not is_valid:
            return self.assertRaises(Refused, verify, data)
        flips = (
            data[:at] + bytes([data[at] ^ 1 << at % 8]) + data[at + 1 :]
            for at in range(0, len(data), 3 if IS_FULL_TIER else 197)
        )
        for changed in data[:-1], data + b"\0", *flips:
            self.assertRaises(Refused, verify, changed)
        return verify(data), said

    def test_proofs_that_replicas_have_made(self):
        (_, results), _ = self.check("receipt", bytes.fromhex((SAVED / "receipt.hex").read_text()))
        self.assertRegex(results[-1], b"(?s)^\1.\2\4long.*\3A-1\1A\1\0\0\0")
        self.assertEqual(self.check("evidence", bytes.fromhex((SAVED / "evidence.hex").read_text()))[0], 0)

    def test_each_kind_of_evidence_convicts_a_liar_and_spares_a_correct_replica(self):
        names = {}
        for number, (convicts, kind, first, *second, rest) in enumerate(evidence_cases()):
            with self.subTest(number=number, kind=kind):
                data = b"".join(
                    [ENVELOPE, b"breakwater-evidence/1\n", bytes([kind]), first, bytes([len(second)]), *second, rest]
                )
                if verdicts := self.check("evidence", data, convicts):
                    self.assertEqual((verdicts[0], verdicts[1]["accused"]), (LIAR, LIAR))
                    names[verdicts[1]["kind"]] = str(kind)
        page, source = (
            (ROOT / "docs/integrate/proofs.md").read_text(),
            (ROOT / "pbft/evidence/evidence.hpp").read_text(),
        )
        self.assertEqual(names, {name: kind for kind, name in re.findall(r"(?m)^\| (\d+) \| `(\w+)`", page)})
        self.assertEqual(names, dict(re.findall(r"(?m)^  (\w+) = (\d+),", source)))
