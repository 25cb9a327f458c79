"""Builds the examples against the installed package, and installs the Python library with pip."""
import importlib.util
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

from api_rig import ROOT, ApiTest, free_port, wait_until

import breakwater

# What only breakwater::server may bring into a program.
SERVER_LIBRARIES = ["lmdb", "sqlite3", "spdlog", "breakwater_server", "libpq|-lpq"]
SERVER_SYMBOLS = [" mdb_", " sqlite3_", " CLI::", " spdlog::", "breakwater::adversary::", " PQconnect"]


def run(*words, expect=0):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True)
    assert done.returncode == expect, f"{words}\n{done.stdout}{done.stderr}"
    return done.stdout


class Libraries(ApiTest):
    @classmethod
    def setUpClass(cls):
        """Installs the package, and compiles each example once."""
        place = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="breakwater-library-")))
        cls.prefix, cls.client, cls.server = place / "usr", place / "client", place / "server"
        run("cmake", "--install", os.environ["BREAKWATER_BUILD"], "--component", "library", "--prefix", cls.prefix)
        cache = pathlib.Path(os.environ["BREAKWATER_BUILD"], "CMakeCache.txt").read_text()
        cls.compiler = re.search(r"^CMAKE_CXX_COMPILER:\w+=(.*)", cache, re.MULTILINE)[1]
        for build, targets in ((cls.client, ["verify", "reserve"]), (cls.server, ["counter"])):
            run("cmake", "-S", ROOT / "sdk/examples", "-B", build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={cls.prefix}",
                f"-DCMAKE_CXX_COMPILER={cls.compiler}", f"-DCOMPONENT={build.name}")
            run("cmake", "--build", build, "--target", *targets)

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

    def test_only_the_public_headers_are_installed_and_each_compiles_alone(self):
        include = self.prefix / "include"
        headers = sorted(path for path in include.rglob("*") if path.is_file())
        names = "booking booking_results client error server state_machine state_table types verify version".split()
        self.assertEqual(headers, [include / f"breakwater/{name}.hpp" for name in names])
        for header in headers:
            for included in re.findall(r"#include (\S+)", header.read_text()):
                self.assertRegex(included, r'^(<[a-z_]+>|"breakwater/\w+\.hpp")$', header)
            source = self.tmp / "alone.cpp"
            source.write_text(f"#include <breakwater/{header.name}>\n")
            run(self.compiler, "-std=c++23", "-Wall", "-Wextra", "-Werror", "-fsyntax-only", "-I", include, source)

    def test_the_smaller_libraries_link_nothing_of_the_server(self):
        def found(program, libraries, symbols):
            link_line = run("ninja", "-C", program.parent, "-t", "commands", program.name).splitlines()[-1]
            table = run("nm", "--demangle", program)
            return [name for name in libraries if re.search(name, link_line)] + [name for name in symbols if name in table]

        self.assertEqual(found(self.client / "reserve", SERVER_LIBRARIES, SERVER_SYMBOLS), [])
        self.assertEqual(found(self.client / "verify", [*SERVER_LIBRARIES, "libzmq|-lzmq", "libssl|-lssl"], [*SERVER_SYMBOLS, " zmq_", " SSL_"]), [])
        # The same search finds them all in a server. libpq is optional.
        libraries, symbols = [*SERVER_LIBRARIES[:-1], "libzmq|-lzmq", "libssl|-lssl"], [*SERVER_SYMBOLS[:-1], " zmq_", " SSL_"]
        self.assertEqual(found(self.server / "counter", libraries, symbols), libraries + symbols)

    def test_the_verify_example_accepts_real_proofs_and_refuses_altered_ones(self):
        def verify(kind, content, cluster_file=self.dir / "cluster.toml", expect=1):
            (self.tmp / "proof").write_bytes(content)
            return run(self.client / "verify", kind, self.tmp / "proof", cluster_file, expect=expect)

        def evidence_files():
            return [piece["file"] for piece in self.ask("audit", expect=None)["evidence"] if piece["kind"] == "conflicting_pre_prepares"]

        self.start("--fault-injection", start=["--byzantine", "0=equivocate"])
        self.start_load()
        wait_until(evidence_files, "the audit convicts the primary")
        self.stop_load()
        slot = self.ask("book", "reserve", "--voyage", "V", "--class", "C", "--booking", 1, "--receipt", self.tmp / "receipt")["sequence"]
        self.run_words("stop")
        proofs = {"receipt": (self.tmp / "receipt").read_bytes(), "evidence": pathlib.Path(evidence_files()[0]).read_bytes()}
        self.assertEqual(verify("receipt", proofs["receipt"], expect=0), f"slot {slot} executed 1 command, signed by 2 replicas\n")
        self.assertRegex(verify("evidence", proofs["evidence"], expect=0), "^convicts replica 0: ")
        self.run_words("init", cluster=self.tmp / "other")
        for kind, proof in proofs.items():
            altered = bytearray(proof)
            altered[-40] ^= 1  # in the last signature
            self.assertRegex(verify(kind, altered), "^invalid_proof: ")
            self.assertRegex(verify(kind, proof[:-1]), "^malformed_proof: ")
            self.assertRegex(verify(kind, proof, self.tmp / "other/cluster.toml"), "^invalid_proof: ")
            self.assertRegex(verify(kind, proof, self.tmp / "missing.toml"), "^bad_config: ")
        with (self.dir / "cluster.toml").open("a") as file:
            file.write("\n[bench]\ninsecure_unsigned_votes = true\n")
        for kind, proof in proofs.items():
            self.assertRegex(verify(kind, proof), "^insecure_cluster: ")

    def test_the_client_and_server_examples_run(self):
        for name, most in (("reserve.cpp", 40), ("counter.cpp", 120)):
            self.assertLessEqual(len((ROOT / "sdk/examples" / name).read_text().splitlines()), most)
        self.start()
        self.open("V1", "C", 1)
        self.kill(0)
        self.assertIn("suite C-1", run(self.client / "reserve", self.dir, 8841))
        self.run_words("stop")

        counter = {"program": self.server / "counter"}
        self.expect_refusals("booking", "counter", [["send", "add visits 1"]], **counter)
        self.dir = self.tmp / "counters"
        self.addCleanup(self.run_words, "stop", **counter)  # the rig's program refuses this cluster
        self.run_words("start", "--detach", "--engine", "raft", "--desks", 1, **counter)
        self.assertEqual(self.ask("send", "add visits 5", **counter)["result"], "5")
        run(self.client / "reserve", self.dir, 8841, expect=2)  # it executed, so its outcome is not unknown
        self.change("--engine", "pbft", "--add", "127.0.0.1", **counter)
        self.assertEqual(self.ask("send", "add visits 2", "--receipt", self.tmp / "r", **counter)["result"], "7")
        proved = self.ask("receipt", "verify", self.tmp / "r", "--roster", self.dir / "cluster.toml", **counter)
        self.assertEqual((proved["commands"][0]["text"], proved["results"][0]["result"]["text"]), ("add visits 2", "7"))
        self.assertIn("add visits 5", self.run_words("log", "--replica", 0, **counter)[0])
        self.expect_sound(**counter)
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
                  f"site = breakwater.Client('http://127.0.0.1:{free_port()}', '{self.url}', token='{self.token}')\n"
                  "site.reserve(1, 'V', suite_class='C', hold_s=600); site.prolong(1, 900)\n"
                  "site.change(1, suite='C-9'); site.confirm(1); site.cancel(2)\n"
                  "print(json.dumps([site.booking(1).suite, [event['type'] for event in site.changes(follow=False)]]))")
        self.assertEqual(json.loads(run(sys.executable, "-c", script)), ["C-9", ["opened", "held", "prolonged", "changed", "confirmed"]])
        with self.assertRaises(breakwater.NotSent):
            breakwater.Client(f"http://127.0.0.1:{free_port()}", timeout_s=0.2).confirm(1)
        self.gateway.send_signal(signal.SIGSTOP)
        with self.assertRaises(breakwater.Unknown):
            self.site(timeout_s=0.2).cancel(1)
        self.gateway.send_signal(signal.SIGCONT)
        parties = [self.site().reserve_party(["a", 2], ["V"], suite_class="C", idempotency_key="party") for _ in range(2)]
        self.assertEqual([[one.id for one in party] for party in parties], [["a", "2"]] * 2)
        self.assertEqual(self.site().confirm(1).owner, "desk-1")  # the attempts that waited in the gateway came too late
