"""Builds the C++ examples against the installed package, and runs them."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from deploy.package.debian import installing
from rig import DEFAULT_TIMERS, PROGRAM, ROOT, ClusterTest, wait_until

BUILD = pathlib.Path(PROGRAM).parent
CMAKE = os.environ.get("BREAKWATER_CMAKE", "cmake")
# What only breakwater::server may bring into a program.
SERVER_LIBRARIES = ["lmdb", "sqlite3", "spdlog", "breakwater_server", "libpq|-lpq"]
SERVER_SYMBOLS = [" mdb_", " sqlite3_", " CLI::", " spdlog::", "breakwater::adversary::", " PQconnect"]
PLUGIN_PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(plugin LANGUAGES CXX)
find_package(breakwater REQUIRED COMPONENTS client)
add_library(plugin SHARED plugin.cpp)
target_link_libraries(plugin PRIVATE breakwater::client)
target_link_options(plugin PRIVATE -Wl,--no-undefined)
"""
PLUGIN = """
#include <breakwater/client.hpp>
extern "C" int reserve(const char* dir) {
  breakwater::Client client({.dir = dir, .client = "desk-1"});
  return client.execute(breakwater::booking::Reserve{{.voyages = {"V"}, .suite_class = "C"}, "1"}).result()->accepted;
}
"""


def run(*words, expect=0):
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True)
    assert done.returncode == expect, f"{words}\n{done.stdout}{done.stderr}"
    return done.stdout


@unittest.skipIf("BREAKWATER_SANITIZED" in os.environ, "the examples are built without sanitizers")
class Libraries(ClusterTest):
    @classmethod
    def setUpClass(cls):
        """Installs the package, and compiles each example once."""
        place = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="breakwater-library-")))
        cls.prefix, cls.client, cls.server = place / "usr", place / "client", place / "server"
        with installing():
            run(CMAKE, "--install", BUILD, "--prefix", cls.prefix)
        cache = (BUILD / "CMakeCache.txt").read_text()
        cls.compiler = re.search(r"^CMAKE_CXX_COMPILER:\w+=(.*)", cache, re.MULTILINE)[1]
        for build, targets in ((cls.client, ["verify", "reserve"]), (cls.server, ["counter"])):
            run(
                CMAKE,
                "-S",
                ROOT / "sdk/examples",
                "-B",
                build,
                "-G",
                "Ninja",
                f"-DCMAKE_PREFIX_PATH={cls.prefix}",
                f"-DCMAKE_CXX_COMPILER={cls.compiler}",
                f"-DCOMPONENT={build.name}",
                "-DCMAKE_EXE_LINKER_FLAGS=-Wl,--strip-debug",
            )
            run(CMAKE, "--build", build, "--target", *targets)

    def expect_refusals(self, recorded, own, commands, **program):
        """A program with the service `own` refuses the stopped cluster of the service `recorded`."""

        def expect_refusal(*words):
            lines = self.cluster.run(*words, expect=2, **program).stderr.splitlines()
            self.assertEqual(len(lines), 1, lines)
            self.assertRegex(lines[0], f"belongs to the service '{recorded}'.*'{own}'.*use the program that made")

        def files():
            return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in self.cluster.dir.rglob("*")}

        before = files()
        for words in (
            ["start", "--detach"],
            ["replica", "--id", 0],
            ["replica", "--learn"],
            ["status"],
            ["audit"],
            ["log", "--id", 0],
            ["gateway"],
            ["store", "check", "--id", 0],
            ["group", "show"],
            ["group", "change", "--rotate", 0],
            ["client", "add", "night", "--role", "desk"],
            ["stop"],
            *commands,
        ):
            expect_refusal(*words)
        self.assertEqual(files(), before)
        file = self.cluster.dir / "cluster.toml"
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
            source = self.cluster.tmp / "alone.cpp"
            source.write_text(f"#include <breakwater/{header.name}>\n")
            run(self.compiler, "-std=c++23", "-Wall", "-Wextra", "-Werror", "-fsyntax-only", "-I", include, source)

    def test_the_client_links_into_a_shared_object(self):
        place = self.cluster.tmp
        (place / "CMakeLists.txt").write_text(PLUGIN_PROJECT)
        (place / "plugin.cpp").write_text(PLUGIN)
        run(
            CMAKE,
            "-S",
            place,
            "-B",
            place / "build",
            f"-DCMAKE_PREFIX_PATH={self.prefix}",
            f"-DCMAKE_CXX_COMPILER={self.compiler}",
        )
        run(CMAKE, "--build", place / "build")
        self.cluster.launch()
        call = "import ctypes, sys; print(ctypes.CDLL(sys.argv[1]).reserve(sys.argv[2].encode()))"
        self.assertEqual(run(sys.executable, "-c", call, place / "build/libplugin.so", self.cluster.dir), "1\n")

    def test_the_smaller_libraries_link_nothing_of_the_server(self):
        def found(program, libraries, symbols):
            link_line = run("ninja", "-C", program.parent, "-t", "commands", program.name).splitlines()[-1]
            table = run("nm", "--demangle", program)
            return [name for name in libraries if re.search(name, link_line)] + [
                name for name in symbols if name in table
            ]

        self.assertEqual(
            found(self.client / "reserve", [*SERVER_LIBRARIES, "libzmq|-lzmq"], [*SERVER_SYMBOLS, " zmq_"]), []
        )
        self.assertEqual(
            found(
                self.client / "verify",
                [*SERVER_LIBRARIES, "libzmq|-lzmq", "libssl|-lssl"],
                [*SERVER_SYMBOLS, " zmq_", " SSL_"],
            ),
            [],
        )
        # The same search finds them all in a server. libpq is optional.
        libraries, symbols = (
            [*SERVER_LIBRARIES[:-1], "libzmq|-lzmq", "libssl|-lssl"],
            [*SERVER_SYMBOLS[:-1], " zmq_", " SSL_"],
        )
        self.assertEqual(found(self.server / "counter", libraries, symbols), libraries + symbols)

    def test_the_verify_example_accepts_real_proofs_and_refuses_altered_ones(self):
        def verify(kind, content, cluster_file=self.cluster.dir / "cluster.toml", expect=1):
            (self.cluster.tmp / "proof").write_bytes(content)
            return run(self.client / "verify", kind, self.cluster.tmp / "proof", cluster_file, expect=expect)

        def evidence_files():
            return [
                piece["file"]
                for piece in self.cluster.ask("audit", expect=None)["evidence"]
                if piece["kind"] == "conflicting_pre_prepares"
            ]

        self.cluster.launch("--fault-injection", start=["--byzantine", "0=equivocate"], timers=DEFAULT_TIMERS)
        self.load.start()
        wait_until(evidence_files, "the audit convicts the primary")
        self.load.stop()
        slot = self.cluster.ask(
            "book",
            "reserve",
            "--voyage",
            "V",
            "--class",
            "C",
            "--booking",
            1,
            "--receipt",
            self.cluster.tmp / "receipt",
        )["sequence"]
        self.cluster.stop()
        proofs = {
            "receipt": (self.cluster.tmp / "receipt").read_bytes(),
            "evidence": pathlib.Path(evidence_files()[0]).read_bytes(),
        }
        self.assertEqual(
            verify("receipt", proofs["receipt"], expect=0), f"slot {slot} executed 1 command, signed by 2 replicas\n"
        )
        self.assertRegex(verify("evidence", proofs["evidence"], expect=0), "^convicts replica 0: ")
        self.cluster.run("init", dir=self.cluster.tmp / "other")
        for kind, proof in proofs.items():
            altered = bytearray(proof)
            altered[-40] ^= 1  # in the last signature
            self.assertRegex(verify(kind, altered), "^invalid_proof: ")
            self.assertRegex(verify(kind, proof[:-1]), "^malformed_proof: ")
            self.assertRegex(verify(kind, proof, self.cluster.tmp / "other/cluster.toml"), "^invalid_proof: ")
            self.assertRegex(verify(kind, proof, self.cluster.tmp / "missing.toml"), "^bad_config: ")
        self.cluster.add_bench_switches("insecure_unsigned_votes")
        for kind, proof in proofs.items():
            self.assertRegex(verify(kind, proof), "^insecure_cluster: ")

    def test_the_client_and_server_examples_run(self):
        for name, most in (("reserve.cpp", 40), ("counter.cpp", 120)):
            self.assertLessEqual(len((ROOT / "sdk/examples" / name).read_text().splitlines()), most)
        self.cluster.launch()
        self.cluster.open("V1", "C", 1)
        self.cluster.kill(0)
        self.assertIn("nothing has happened: malformed", run(self.client / "reserve", self.cluster.dir, "..", expect=3))
        self.assertIn("suite C-1", run(self.client / "reserve", self.cluster.dir, 8841))
        self.cluster.stop()

        counter = {"program": self.server / "counter"}
        self.expect_refusals("booking", "counter", [["send", "add visits 1"]], **counter)
        self.cluster.dir = self.cluster.tmp / "counters"
        self.cluster.run("start", "--detach", "--engine", "raft", "--desks", 1, **counter)
        self.assertEqual(self.cluster.ask("send", "add visits 5", **counter)["result"], "5")
        run(self.client / "reserve", self.cluster.dir, 8841, expect=2)  # it executed, so its outcome is not unknown
        self.cluster.change("--engine", "pbft", "--add", "127.0.0.1", **counter)
        self.assertEqual(
            self.cluster.ask("send", "add visits 2", "--receipt", self.cluster.tmp / "r", **counter)["result"], "7"
        )
        proved = self.cluster.ask(
            "receipt", "verify", self.cluster.tmp / "r", "--roster", self.cluster.dir / "cluster.toml", **counter
        )
        self.assertEqual((proved["commands"][0]["text"], proved["results"][0]["result"]["text"]), ("add visits 2", "7"))
        self.assertIn("add visits 5", self.cluster.run("log", "--id", 0, **counter).stdout)
        self.load.expect_sound(**counter)
        self.expect_refusals("counter", "booking", [["book", "confirm", "--booking", 1], ["changes"]])
        refusal = self.cluster.run(
            "receipt", "verify", self.cluster.tmp / "r", "--roster", self.cluster.dir / "cluster.toml", expect=2
        ).stderr
        self.assertIn("belongs to the service 'counter'", refusal)
        for engine in ("pbft", "raft"):
            self.assertEqual(
                self.cluster.ask("sim", "--engine", engine, "--seeds", "1..16", "--jobs", 1, **counter)["violations"],
                [],
            )
        failed = self.cluster.ask(
            "sim", "--engine", "raft", "--byzantine", "0=equivocate", "--seeds", "1..40", "--first", expect=1, **counter
        )
        self.assertTrue(failed["violations"][0]["rerun"].startswith(f"{counter['program']} sim "), failed)
