"""Receipts of a running group. A receipt is a proof in a file, and checking it needs only the public keys."""

import json

from rig import ClusterTest, run_program


class Receipts(ClusterTest):
    def launch(self, *init, start=()):
        self.cluster.init(*init)
        self.cluster.start(*start)
        self.cluster.ask(
            "book", "--as", "operator", "open", "--voyage", "V1", "--class", "S", "--names", "S11,S12,S13,S14"
        )
        self.file = self.cluster.tmp / "receipt.bwr"

    def reserve(self, suite, booking, receipt, expect=0):
        return self.cluster.run(
            "book",
            "reserve",
            "--voyage",
            "V1",
            "--suite",
            suite,
            "--booking",
            booking,
            "--receipt",
            receipt,
            "--json",
            expect=expect,
        )

    def verify(self, file, proves=True, dir=None):
        done = run_program("receipt", "verify", file, "--roster", (dir or self.cluster.dir) / "cluster.toml", "--json")
        verdict = json.loads(done.stdout)
        self.assertEqual((done.returncode, verdict["proves"]), (0 if proves else 1, proves), done)
        return verdict

    def test_a_sale_is_proved_offline_and_its_file_is_canonical(self):
        self.launch()
        tmp = self.cluster.tmp
        booked = json.loads(self.reserve("S12", 8841, self.file).stdout)
        self.assertEqual(booked["receipt"], str(self.file))
        self.reserve("S12", 8843, tmp / "refused.bwr", expect=1)
        self.assertEqual(self.verify(tmp / "refused.bwr")["results"][0]["reason"], "suite_taken")
        # Nothing is sent if the receipt cannot be written.
        self.assertIn("exists already", self.reserve("S13", 8842, self.file, expect=2).stderr)
        self.reserve("S13", 8842, tmp / "no such directory/r", expect=2)
        self.cluster.run("book", "show", "--booking", 8842, expect=1)
        self.cluster.stop()

        proof = self.verify(self.file)
        self.assertEqual(
            (proof["client"], proof["request"], proof["sequence"]), ("desk-1", booked["request"], booked["sequence"])
        )
        self.assertEqual(
            (proof["commands"][0]["kind"], proof["results"][0]["outcome"], len(proof["signers"])),
            ("reserve", "accepted", 2),
        )
        self.assertEqual(
            [proof["results"][0]["result"][field] for field in ("suite", "booking", "owner")], ["S12", "8841", "desk-1"]
        )

        whole = self.file.read_bytes()
        # tests/crypto/receipt_test.cpp flips every bit.
        flipped = [whole[:at] + bytes([whole[at] ^ 1 << at % 8]) + whole[at + 1 :] for at in range(0, len(whole), 23)]
        for number, changed in enumerate([whole + b"\0", whole[1:], whole[:-1], whole * 2, b"", *flipped]):
            (tmp / f"changed-{number}").write_bytes(changed)
            self.verify(tmp / f"changed-{number}", proves=False)
        for file in (tmp / "no such file", tmp, "/dev/zero"):
            self.verify(file, proves=False)
        self.cluster.run("init", "--desks", 4, dir=tmp / "other")
        self.verify(self.file, proves=False, dir=tmp / "other")

    def test_a_replica_that_lies_to_clients_causes_no_false_receipt(self):
        self.launch("--fault-injection", start=["--byzantine", "2=lie-to-clients"])
        for suite in ("S11", "S12", "S13", "S14"):  # each kind of lie once
            booked = json.loads(self.reserve(suite, "for-" + suite, self.cluster.tmp / suite).stdout)
            proof = self.verify(self.cluster.tmp / suite)
            self.assertEqual((proof["results"][0]["result"]["suite"], proof["sequence"]), (suite, booked["sequence"]))
            self.assertNotIn(2, proof["signers"])

    def test_a_raft_group_gives_none_and_says_why(self):
        self.launch("--engine", "raft")
        self.assertIn("sign nothing", self.reserve("S12", 8841, self.file, expect=2).stderr)
        self.assertFalse(self.file.exists())
        self.cluster.run("book", "show", "--booking", 8841, expect=1)  # nothing was sent
