"""Each file has the limits of docs/operate/limits.md. Beyond one, the refusal takes little memory and processor
time."""

import json
import os
import resource
import shutil
import subprocess

from rig import SharedClusterTest, full_tier, run_program
from rig.refusal import expect_refusal

KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30
FILE = "FILE"
TRACE_HEADER = "date,action,voyage,class,booking\n"

SCENARIO = ("scenario", "run", FILE)
ROSTER = ("receipt", "verify", "none", "--roster", FILE)
RESULT = ("bench", "compare", FILE, FILE)
TRACE = ("replay", FILE, "--desks", 1, "--dir", "DIR")
EXPORT = ("store", "verify", FILE, "--dir", "DIR")
MANIFEST = ("group", "restore", "sign", "none", FILE, "--dir", "DIR")
RECORDING = ("gateway", "--play", FILE, "--save", "page.html")
GATEWAY = ("gateway", "--listen", "127.0.0.1:0", "--dir", "DIR")

# The command, the limit, and its words.
SIZES = [
    (EXPORT, 4 * GIB, "4 GiB"),
    (TRACE, GIB, "1 GiB"),
    (RECORDING, 128 * MIB, "128 MiB"),
    (ROSTER, 32 * MIB, "32 MiB"),
    (MANIFEST, 32 * MIB, "32 MiB"),
    (RESULT, 32 * MIB, "32 MiB"),
    (SCENARIO, 16 * MIB, "16 MiB"),
    (("bench", "--regions", FILE), 4 * MIB, "4 MiB"),
    ((*GATEWAY, "--tls-cert", FILE, "--tls-key", FILE), MIB, "1 MiB"),
    ((*GATEWAY, "--token-file", FILE), KIB, "1 KiB"),
]

# The command, how a wrong file begins, and the refusal.
WRONG_STARTS = [
    (EXPORT, "", "is not an export"),
    (MANIFEST, "", "is not a manifest"),
    (TRACE, "", ":1: this line has more than 64 KiB"),
    (TRACE, "a line of a log\n" * 30_000, ":1: no line names the columns"),
    (TRACE, TRACE_HEADER + "a\n" * 200_000, ":2: this line has 1 field"),
    (RECORDING, "", ":1: this line has more than 32 KiB"),
    (RECORDING, "a line of a log\n" * 30_000, "line 1 is not an event"),
    (RESULT, "a line of a log\n", "is not a JSON object"),
    (RESULT, "", "is not in the encoding UTF-8"),
]

DEEP_KEY = "a." * 2000 + "a"
# Each makes a text of a given measure. Then the limit, and its words.
TOML_SHAPES = {
    "arrays": (lambda n: "a = " + "[\n" * n + "]\n" * n, 16, "16 deep"),
    "inline tables": (lambda n: "a = " + "{a = " * n + "1" + "}" * n, 16, "16 deep"),
    "a dotted key": (lambda n: ".".join("a" * n) + " = 1.5", 16, "16 parts"),
    "a key of quoted parts": (lambda n: " . ".join(["'a.]'"] * n) + " = 1", 16, "16 parts"),
    "a header": (lambda n: "[[" + ".".join("a" * n) + "]]", 16, "16 parts"),
    "a line": (lambda n: "a = 1\n" + "#" * n, 16 * KIB, "16 KiB"),
    "headers": (lambda n: "[[a]]\n" * n, 100_000, "100,000 tables"),
    "dotted keys": (lambda n: "".join(f"a.b{i} = 1\n" for i in range(n)), 100_000, "100,000 tables"),
    "values": (lambda n: "a = [" + "1,\n" * (n - 2) + "1]", 1_000_000, "1,000,000 values"),
}
# Strings and comments that could make a scan lose its place, and miss what follows.
TOML_STRINGS = [
    r'"\""',
    r'"\\"',
    r"'\'",
    '""',
    '"#"',
    '"""\n"\\"""\n"""',
    '"""a""""',
    '"""a"""""',
    "'''a'''''",
    "1 # '''",
]
JSON_SHAPES = {
    "arrays": (lambda n: "[" * n + "]" * n, 16, "16 deep"),
    "objects": (lambda n: '{"\\"}":' * n + "1" + "}" * n, 16, "16 deep"),
    "members": (lambda n: json.dumps(dict.fromkeys(range(n))), 1000, "1,000 members"),
    "values": (lambda n: '{"a":[' + "1," * (n - 2) + "1]}", 2_000_000, "2,000,000 values"),
}


class InputLimits(SharedClusterTest):
    @classmethod
    def prepare(cls):
        cls.cluster.init()
        cls.file = cls.cluster.tmp / "input"

    def write(self, text, size=None):
        """Zeros fill the file up to `size`. They take no space on the disk."""
        self.file.write_text(text)
        self.file.chmod(0o600)
        if size:
            os.truncate(self.file, size)
        return self.file

    def run_capped(self, command, file, memory=512 * MIB, seconds=10, **how):
        def cap():
            resource.setrlimit(resource.RLIMIT_CPU, (seconds, seconds))
            resource.setrlimit(resource.RLIMIT_DATA, (memory, memory))

        words = [{FILE: file, "DIR": self.cluster.dir}.get(word, word) for word in command]
        is_sanitized = "BREAKWATER_SANITIZED" in os.environ  # such a program needs far more of both
        return run_program(*words, cwd=self.cluster.tmp, preexec_fn=None if is_sanitized else cap, **how)

    def expect_refused(self, command, file, words, **how):
        done = self.run_capped(command, file, **how)
        expect_refusal(done, file)
        self.assertIn(words, done.stderr)
        if "the limit" in done.stderr:
            self.assertRegex(done.stderr, "the limit.*; .")  # the fix follows

    def test_a_file_of_one_byte_too_many_is_refused_for_its_size(self):
        for command, limit, words in SIZES:
            with self.subTest(command):
                self.expect_refused(command, self.write("", limit + 1), f"more than {words}, the limit")
                done = self.run_capped(command, self.write("", limit))
                expect_refusal(done, self.file)
                self.assertNotIn(f"more than {words}", done.stderr)

    def test_an_endless_device_is_refused(self):
        for command, _, _ in SIZES:
            if "--token-file" not in command:  # a device is not private
                with self.subTest(command):
                    self.expect_refused(command, "/dev/zero", "")

    def test_an_endless_pipe_is_read_up_to_the_limit(self):
        for command, line, words in ((SCENARIO, "# a", "16 MiB"), (ROSTER, "# a", "32 MiB"), (RESULT, "{", "32 MiB")):
            with self.subTest(command), subprocess.Popen(["yes", line], stdout=subprocess.PIPE) as source:
                self.expect_refused(command, "/dev/stdin", words, stdin=source.stdout)

    def test_a_pipe_within_the_limit_is_read(self):
        self.assertEqual(self.run_capped(SCENARIO, "/dev/stdin", input="# a\n" * 100_000 + "slots = 2").returncode, 0)

    def test_a_wrong_file_within_the_limit_is_refused_by_its_start(self):
        limits = {command: limit for command, limit, _ in SIZES}
        for command, start, words in WRONG_STARTS:
            with self.subTest(command, words=words):
                self.expect_refused(command, self.write(start, limits[command]), words, memory=100 * MIB)

    def test_a_proof_that_is_too_large_proves_nothing(self):
        for kind, limit, words in (("receipt", 16 * MIB, "16 MiB"), ("evidence", 23 * MIB + 4 * KIB, "23556 KiB")):
            for file in (self.write("", limit + 1), "/dev/zero"):
                done = self.run_capped((kind, "verify", FILE, "--dir", "DIR"), file)
                self.assertEqual((done.returncode, f"more than {words}" in done.stdout), (1, True), done)

    def test_a_key_that_is_too_large_is_refused(self):
        copy = shutil.copytree(self.cluster.dir, self.cluster.tmp / "copy")
        for size in (4 * KIB + 1, 5 * GIB):
            os.truncate(key := copy / "replica-0/key", size)
            self.expect_refused(("replica", "--id", 0, "--dir", copy), key, "more than 4 KiB")

    def test_a_request_file_that_is_too_large_is_refused(self):
        self.cluster.start()  # the command asks the group first
        self.addCleanup(self.cluster.stop)
        command = ("client", "add", "new", "--role", "desk", "--request", FILE, "--dir", "DIR")
        for file in (self.write("", KIB + 1), "/dev/zero"):
            self.expect_refused(command, file, "more than 1 KiB")

    def test_the_shape_of_toml_and_json_has_limits(self):
        for command, shapes in ((SCENARIO, TOML_SHAPES), (ROSTER, TOML_SHAPES), (RESULT, JSON_SHAPES)):
            for name, (text_of, limit, words) in shapes.items():
                with self.subTest(command, shape=name):
                    self.expect_refused(command, self.write(text_of(limit + 1)), words)
                    done = self.run_capped(command, self.write(text_of(limit)))
                    expect_refusal(done, self.file)  # for its content
                    self.assertNotIn("the limit", done.stderr)

    def test_long_keys_in_nested_values_do_not_overflow_the_stack(self):
        text = "a = [\n" + f"{{{DEEP_KEY} = [\n" * 120 + "]}\n" * 120 + "]"
        for command in (SCENARIO, ROSTER):
            self.expect_refused(command, self.write(text), "16 parts")

    def test_no_string_hides_a_long_key_or_counts_as_one(self):
        for string in TOML_STRINGS:
            with self.subTest(string):
                self.expect_refused(SCENARIO, self.write(f"b = {string}\n{DEEP_KEY} = 1"), "16 parts")
                self.expect_refused(SCENARIO, self.write(f"b = {string}\nc = '{DEEP_KEY}' # {'[' * 99}"), "'b'")

    @full_tier
    def test_results_of_many_cases_are_compared(self):
        cases = [{"name": str(number), "throughput_per_s": 1} for number in range(60_000)]
        self.assertEqual(
            self.run_capped(RESULT, self.write(json.dumps({"version": "1", "cases": cases}))).returncode, 0
        )

    def test_a_trace_has_a_limit_on_an_open_quote(self):
        self.expect_refused(TRACE, self.write(TRACE_HEADER + '"' + "a line\n" * 200_000), "more than 1 MiB")

    def test_a_trace_has_a_limit_on_its_nights(self):
        stays = "booked,arrival,nights,class\n" + "2030-01-01,2030-02-01,128,C\n" * (20_000_000 // 128 + 1)
        self.expect_refused(TRACE, self.write(stays), "20,000,000 nights")

    def test_the_start_of_a_trace_may_end_inside_quotes(self):
        text = TRACE_HEADER.replace("\n", ",note\n") + '2030-01-01,cancel,V,C,1,"' + "a note\n" * 100_000 + '"\n'
        self.assertIn("no replica runs", self.run_capped(TRACE, self.write(text)).stderr)
