"""Builds the examples against the installed package, and installs the Python library with pip."""
import importlib.util
import json
import os
import signal
import subprocess
import sys
import unittest

from api_rig import ROOT, ApiTest, free_port

import breakwater


def run(*words):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True)
    assert done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}"
    return done.stdout


class Libraries(ApiTest):
    def expect_refusals(self, recorded, own, commands, **program):
        """A program with the service `own` refuses the stopped cluster of the service `recorded`."""
        def expect_refusal(*words):
            lines = self.run_words(*words, expect=2, **program)[1].splitlines()
            self.assertEqual(len(lines), 1, lines)
            self.assertRegex(lines[0], f"belongs to the service '{recorded}'.*'{own}'.*use the program that made")

        def files():
            return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in self.dir.rglob("*")}

        before = files()
        for words in (["start", "--detach"], ["replica", "--id", 0], ["replica", "--learn"], ["status"], ["audit"],
                      ["log", "--replica", 0], ["gateway"], ["store", "check", "--replica", 0], ["group", "show"],
                      ["group", "change", "--rotate", 0], ["client", "add", "night", "--role", "desk"], ["stop"], *commands):
            expect_refusal(*words)
        self.assertEqual(files(), before)
        file = self.dir / "cluster.toml"
        text = file.read_text()
        file.write_text(text.replace(f'service = "{recorded}"', f'service = "{own}"'))
        expect_refusal("replica", "--id", 0)  # the store knows its service too
        file.write_text(text)

    def test_the_examples_build_and_run(self):
        for name, most in (("reserve.cpp", 40), ("counter.cpp", 120)):
            self.assertLessEqual(len((ROOT / "sdk/examples" / name).read_text().splitlines()), most)
        run("cmake", "--install", os.environ["BREAKWATER_BUILD"], "--component", "library", "--prefix", self.tmp / "usr")
        run("cmake", "-S", ROOT / "sdk/examples", "-B", self.tmp / "b", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={self.tmp / 'usr'}")
        run("cmake", "--build", self.tmp / "b")
        self.start()
        self.open("V1", "C", 1)
        self.kill(0)
        self.assertIn("suite C-1", run(self.tmp / "b/reserve", self.dir, 8841))
        self.run_words("stop")

        counter = {"program": self.tmp / "b/counter"}
        self.expect_refusals("booking", "counter", [["send", "add visits 1"]], **counter)
        self.dir = self.tmp / "counters"
        self.run_words("start", "--detach", "--engine", "raft", "--desks", 1, **counter)
        self.assertEqual(self.ask("send", "add visits 5", **counter)["result"], "5")
        self.change("--engine", "pbft", "--add", "127.0.0.1", **counter)
        self.assertEqual(self.ask("send", "add visits 2", "--receipt", self.tmp / "r", **counter)["result"], "7")
        proved = self.ask("receipt", "verify", self.tmp / "r", "--roster", self.dir / "cluster.toml", **counter)
        self.assertEqual((proved["commands"][0]["text"], proved["results"][0]["result"]["text"]), ("add visits 2", "7"))
        self.assertIn("add visits 5", self.run_words("log", "--replica", 0, **counter)[0])
        self.expect_sound(**counter)
        self.run_words("stop", **counter)
        self.expect_refusals("counter", "booking", [["book", "confirm", "--booking", 1], ["changes"]])
        refusal = self.run_words("receipt", "verify", self.tmp / "r", "--roster", self.dir / "cluster.toml", expect=2)[1]
        self.assertIn("belongs to the service 'counter'", refusal)
        for engine in ("pbft", "raft"):
            self.assertEqual(self.ask("sim", "--engine", engine, "--seeds", "1..16", "--jobs", 1, **counter)["violations"], [])

    @unittest.skipUnless(importlib.util.find_spec("pip"), "pip is not installed")
    def test_pip_installs_the_python_library(self):
        run(sys.executable, "-B", "-m", "pip", "install", "--no-index", "--target", self.tmp / "site", ROOT / "sdk/python")
        self.assertTrue((self.tmp / "site/breakwater/py.typed").exists())
        self.start()
        self.start_gateway()
        script = (f"import sys; sys.path.insert(0, '{self.tmp / 'site'}'); import breakwater, json\n"
                  f"site = breakwater.Client('http://127.0.0.1:{free_port()}', '{self.url}')\n"
                  "site.reserve(1, 'V', suite_class='C', hold_s=600); site.change(1, suite='C-9'); site.confirm(1); site.cancel(2)\n"
                  "print(json.dumps([site.booking(1).suite, [event['type'] for event in site.changes(follow=False)]]))")
        self.assertEqual(json.loads(run(sys.executable, "-c", script)), ["C-9", ["opened", "held", "changed", "confirmed"]])
        with self.assertRaises(breakwater.NotSent):
            breakwater.Client(f"http://127.0.0.1:{free_port()}", timeout_s=0.2).confirm(1)
        self.gateway.send_signal(signal.SIGSTOP)
        with self.assertRaises(breakwater.Unknown):
            breakwater.Client(self.url, timeout_s=0.2).confirm(1)
