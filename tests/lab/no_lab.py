"""The program that the preset `no-lab` builds. `scripts/test --full no-lab` runs this module."""

import json
import pathlib
import re
import subprocess
import unittest

from rig import PROGRAM, ROOT, ClusterTest, Gateway, get, run_program, wait_until
from rig.refusal import expect_refusal

FIX = "-DBREAKWATER_LAB=ON"
COMMANDS = re.findall(r'add_of_lab\("(\w+)"', (ROOT / "cli/app.cpp").read_text())


class Program(unittest.TestCase):
    def test_it_has_no_code_of_the_lab(self):
        symbols = subprocess.run(["nm", "--demangle", PROGRAM], capture_output=True, text=True, check=True).stdout
        self.assertIn("breakwater::pbft::", symbols)
        of_lab = r"breakwater::(?:adversary::|fault::|sim::|scenario::|bench::|Faulty|LinkFaults|active_mutant)\w*"
        self.assertEqual(set(re.findall(of_lab, symbols)), set())

    def test_it_has_no_mutant_and_no_page_of_the_lab(self):
        content = pathlib.Path(PROGRAM).read_bytes()
        bugs = re.findall(r'X\([\w, ]+ "(.*?)"\)', (ROOT / "core/mutant_list.hpp").read_text())
        self.assertGreater(len(bugs), 100)
        texts = [*bugs, "BW_MUTANT", "FAULT INJECTION", 'id="do-lie"', "dashboard/lab.js"]
        self.assertEqual([text for text in texts if text.encode() in content], [])

    def test_the_commands_of_the_lab_are_refused_with_the_fix(self):
        self.assertIn("scenario", COMMANDS)
        for command in COMMANDS:
            for words in ([command], ["--dir", "x", command, "--help"], ["help", command]):
                with self.subTest(words):
                    expect_refusal(run_program(*words), FIX)


class Group(ClusterTest):
    def test_no_help_names_the_lab(self):
        manual = self.cluster.tmp / "manual"
        run_program("manual", manual)
        pages = [page.read_text().replace("\\-", "-").replace("\\(aq", "'") for page in manual.iterdir()]
        texts = [run_program().stdout, *pages]
        self.assertGreater(len(texts), 10)
        of_lab = rf"(?:breakwater[ -]|')(?:{'|'.join(COMMANDS)})\b|--fault-injection|--byzantine"
        self.assertEqual(re.findall(of_lab, "\n".join(texts)), [])

    def test_options_and_groups_of_the_lab_are_refused_with_the_fix(self):
        for command in ("init --fault-injection", "start --byzantine 0=silent", "replica --id 0 --byzantine=silent"):
            expect_refusal(self.cluster.run(*command.split(), expect=None), FIX)
        self.assertFalse(self.cluster.dir.exists())

        self.cluster.init()
        self.cluster.add_bench_switches("in_memory")
        for cluster_dir in (self.cluster.dir, ROOT / "tests/formats/2.1.0/pbft"):  # the second has fault injection
            expect_refusal(self.cluster.run("status", dir=cluster_dir, expect=None), FIX)
        expect_refusal(self.cluster.run("replica", "--id", 0, expect=None), FIX)

    def test_it_books_shows_the_dashboard_and_audits(self):
        self.cluster.init()
        self.cluster.start()
        gateway = Gateway(self.cluster)
        self.cluster.open("V", "C", 3)
        self.cluster.reserve(1)

        status, page = get(gateway.url)[:2]
        self.assertEqual(status, 200)
        self.assertIn("dashboard/main.js", page)
        self.assertNotIn('id="fault-controls"', page)

        def event_types():
            return {json.loads(line)["type"] for line in gateway.read("/dashboard/events")[1].splitlines()}

        wait_until(
            lambda: {"proposed", "sent", "executed"} <= event_types(), "the dashboard has the messages of a slot"
        )
        self.cluster.expect_safe()
