"""Files are decoded as UTF-8, and a user's text stays text in a terminal and in a suggested command."""

import json
import re
import subprocess

from rig import ClusterTest, run_program
from rig.refusal import expect_refusal

# The command, its file, and the first line that Windows-1252 spoils.
READERS = [
    (("replay", "in"), "booked,arrival,nights,class\n2030-01-01,2030-03-04,1,Intérieure\n", ":2: "),
    (("bench", "--regions", "in"), "region,a\na,1\nSão Paulo,2\n", ":3: "),
    (("scenario", "run", "./in"), 'slots = 2\ntitle = "Côte"\n', ":2: "),
    (("receipt", "verify", "none", "--roster", "in"), "[cluster]\n# Côte\n", ":2: "),
    (("bench", "compare", "in", "in"), '{\n"version": "Côte"}', "(2)"),
    (("gateway", "--play", "in", "--save", "page.html"), '{"type": "Côte"}\n', "line 1"),
]
NAMES = ["work 2", "it's; $(touch made) *", "red\x1b[31m\nline"]


class Text(ClusterTest):
    def program(self, *words):
        return run_program(*words, cwd=self.cluster.tmp)

    def paste(self, command):
        """Runs a suggested command in a shell, and returns the words that it gets."""
        done = subprocess.run(["bash", "-c", f"printf '%s\\0' {command}"], capture_output=True, check=True)
        return done.stdout.decode().split("\0")[:-1]

    def test_a_file_in_another_encoding_is_refused_for_that(self):
        for words, text, place in READERS:
            for encoding in ("cp1252", "utf-16", "utf-16-le"):
                with self.subTest(words, encoding=encoding):
                    (self.cluster.tmp / "in").write_text(text, encoding)
                    done = self.program(*words)
                    expect_refusal(done, place if encoding == "cp1252" else "")
                    self.assertRegex(done.stderr, "not in the encoding UTF-8.*; convert it to UTF-8")

    def test_a_byte_order_mark_hides_nothing_of_a_scenario(self):
        (self.cluster.tmp / "s.toml").write_text("# Why it matters.\r\nslots = 1\r\n", "utf-8-sig")
        self.assertEqual(self.program("scenario", "run", "s.toml", "--report", "s.html").returncode, 0)
        self.assertIn("Why it matters.", (self.cluster.tmp / "s.html").read_text())

    def test_a_mistake_in_toml_has_its_place_and_reason(self):
        (self.cluster.tmp / "s.toml").write_text("slots = 1\nslots = 2\n")
        self.assertRegex(self.program("scenario", "run", "s.toml").stderr, r"s.toml:2: .*column \d+: .*redefine")

    def test_a_region_cannot_steer_the_terminal(self):
        (self.cluster.tmp / "m.csv").write_text("from,to,ms\n\x1b[31ma,b,2\nb,c,2\nc,\x1b[31ma,2\n")
        done = self.program("bench", "--engine", "raft", "--regions", "m.csv")
        expect_refusal(done, "m.csv:1: the region '?[31ma' has a control character")

    def test_json_holds_no_raw_control_character_or_line_separator(self):
        for name in ("a\x9b31m", "a\u2028b"):
            said = self.program("init", "--engine", "raft", "--dir", name, "--json").stdout
            self.assertTrue(said.isascii() and json.loads(said)["dir"].endswith(name), said)

    def test_the_advice_about_a_key_names_that_key(self):
        for name in NAMES:
            with self.subTest(name):
                cluster = self.cluster.tmp / name
                made = self.program("init", "--engine", "raft", "--dir", cluster)
                self.assertNotIn("\x1b", made.stdout)
                (key := cluster / "clients/desk-1/key").chmod(0o644)
                done = self.program("book", "--as", "desk-1", "show", "--epoch", "--dir", cluster)
                self.assertEqual(self.paste(done.stderr.split("run: ")[1]), ["chmod", "600", str(key)])

    def test_the_advice_after_a_simulation_names_its_files(self):
        for name in NAMES:
            with self.subTest(name):
                said = self.program("sim", "--seed", 1, "--commands", 1, "--save", name, "--trace", name + "2").stdout
                self.assertNotIn("\x1b", said)
                self.assertEqual(self.paste(re.search("run it again: (.*)", said)[1])[1:], ["scenario", "run", name])
                self.assertEqual(self.paste(re.search("in a browser: (.*)", said)[1])[2:], ["--play", name + "2"])

    def test_a_suggested_path_is_no_option(self):
        said = self.program("sim", "--seed", 1, "--commands", 1, "--save=-a.toml").stdout
        self.assertEqual(self.program(*self.paste(re.search("run it again: (.*)", said)[1])[1:]).returncode, 0)

    def test_the_advice_for_a_file_of_hosts_drops_carriage_returns(self):
        (self.cluster.tmp / "hosts.txt").write_bytes(b"127.0.0.11\r\n127.0.0.12\r\n")
        said = self.program("init", "--hosts", self.cluster.tmp / "hosts.txt", "--dir", "new").stderr
        self.assertEqual(self.paste(said.split("write: ")[1]), ["--hosts", "127.0.0.11", "127.0.0.12"])

    def test_hosts_are_not_a_file(self):
        (self.cluster.tmp / "hosts.txt").write_text("127.0.0.11\n")
        expect_refusal(
            self.program("init", "--hosts", "hosts.txt", "--dir", "new"), "--hosts hosts.txt: that is a file"
        )
        self.assertFalse((self.cluster.tmp / "new").exists())

    def test_hosts_keep_their_brackets(self):
        self.program(
            "init", "--engine", "raft", "--hosts", "[::1]:7500,[::1],[::1]", "--base-port", 7400, "--dir", "new"
        )
        self.assertEqual((self.cluster.tmp / "new/cluster.toml").read_text().count('host = "::1"'), 3)
