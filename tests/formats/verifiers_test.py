"""The program, the Python verifier and the page /receipt give the verdicts that proofs/receipts.toml lists."""

import pathlib
import re
import shutil
import struct
import tempfile
import tomllib

from formats.forger import listed
from formats.receipt_page import verdicts_of_page
from formats.verifier import Reader, Refused, Verifier
from formats.write_proofs import write_proofs
from rig import ROOT, ClusterTest, Gateway, get, needs, run_program
from rig.browser import Browser

ADVICE = "add it to tests/formats/write_proofs.py, and run that"
NO_CHANGES = {"--help", "--dir", "--json", "--timeout", "--as", "--dry-run", "show", "approve", "cancel", "request"}


class SavedProofs(ClusterTest):
    folder = ROOT / "tests/formats/proofs"

    def setUp(self):
        super().setUp()
        self.entries = tomllib.loads((self.folder / "receipts.toml").read_text())["receipt"]
        chain = tomllib.loads((self.folder / "latest/cluster.toml").read_text())["chain"]
        self.first, *self.links = map(bytes.fromhex, chain["links"])

    def file_of(self, entry):
        links = self.links[: entry["links"]] + ([bytes.fromhex(entry["own_link"])] if "own_link" in entry else [])
        return (b"breakwater-chain/1\n" + listed(*links) if links else b"") + bytes.fromhex(entry["proof"])

    def expect_listed_verdicts(self, judge):
        """judge(directory of a roster, entries) returns for each entry whether it is genuine."""
        wrong = []
        for roster in ("first", "latest", "restored"):
            # Long envelopes take time, so one roster is enough to refuse them.
            entries = [e for e in self.entries if roster in ("latest", *e["genuine_for"]) or e["links"] <= 1]
            for entry, is_genuine in zip(entries, judge(self.folder / roster, entries), strict=True):
                if is_genuine != (roster in entry["genuine_for"]):
                    wrong.append(
                        f"with the roster {roster}, it {'takes' if is_genuine else 'refuses'}: {entry['name']}"
                    )
        self.assertEqual(len(wrong), 0, "\n" + "\n".join(wrong))

    def test_the_program(self):
        def judge(roster, entries):
            for entry in entries:
                (file := self.cluster.tmp / "receipt").write_bytes(self.file_of(entry))
                yield self.cluster.ask("receipt", "verify", file, dir=roster, expect=None)["proves"]

        self.expect_listed_verdicts(judge)

    def test_the_python_verifier(self):
        def judge(roster, entries):
            verifier = Verifier((roster / "cluster.toml").read_text())
            for entry in entries:
                try:
                    yield bool(verifier.receipt(self.file_of(entry)))
                except Refused:
                    yield False

        self.expect_listed_verdicts(judge)

    @needs("chromedriver")
    def test_the_page(self):
        def judge(roster, entries):
            copy = shutil.copytree(roster, self.cluster.tmp / roster.name)
            (copy / "clients/operator/key").chmod(0o600)
            gateway = Gateway(self.cluster, dir=copy)
            (copy / "page.html").write_text(get(gateway.url + "/receipt")[1])
            gateway.kill()

            browser.open((copy / "page.html").as_uri())
            for entry, text in zip(entries, verdicts_of_page(browser, list(map(self.file_of, entries))), strict=True):
                is_genuine = text.startswith("The receipt is genuine")
                self.assertIn(entry.get("shows", "") if is_genuine else "The receipt is refused", text, entry["name"])
                yield is_genuine

        browser = self.enterContext(Browser())
        self.expect_listed_verdicts(judge)
        self.assertEqual(browser.complaints(), [])

    def test_a_receipt_follows_every_kind_of_change(self):
        options = re.findall(r"(?m)^ {2,8}(--[\w-]+)", run_program("group", "change", "--help").stdout)
        commands = re.findall(r"(?m)^  ([a-z][\w-]*)  ", run_program("group", "--help").stdout)
        made = {word for entry in self.entries for word in entry.get("changes", [])}
        self.assertEqual({*options, *commands} - NO_CHANGES, made, ADVICE)

    def test_the_chain_varies_every_field_of_a_configuration(self):
        def source(file, pattern):
            return re.search(pattern, (ROOT / file).read_text(), re.DOTALL)[1]

        names = re.findall(
            r"(?m)^    \w+[(<]([\w:]+)", source("replica/reconfig/settings.cpp", r"kSettings\[\](.*?)};")
        )
        self.assertEqual(
            8 * len(names), 160, "a new setting changes docs/integrate/proofs.md and all verifiers; " + ADVICE
        )
        versions, settings, members = set(), [], []
        for file in map(Reader, [self.first, *(link[72:] for link in self.links)]):
            _, _, version, values, _ = file.number(), file.blob(), file.number(), file.raw(160), file.number()
            versions.add(version)
            settings.append(struct.unpack("<20Q", values))
            members += file.list(file.member)

        constant = [name for name, *values in zip(names, *settings, strict=True) if len(set(values)) == 1]
        self.assertEqual(constant, [], ADVICE)
        latest = source("include/breakwater/version.hpp", r"kLatestProtocolVersion = (\d+)")
        self.assertIn(int(latest), versions, ADVICE)
        standings = re.findall(r"(?m)^  \w+", source("replica/reconfig/configuration.hpp", r"class Standing(.*?)};"))
        self.assertEqual({member.standing for member in members}, set(range(len(standings))), ADVICE)
        self.assertIn(bytes(32), [member.key for member in members])


class NewProofs(SavedProofs):
    """The same for what this program writes, which may have moved away from the saved files."""

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="breakwater-proofs-")))
        write_proofs(cls.folder)
