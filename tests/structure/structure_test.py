#!/usr/bin/env python3
"""Tests of the code's structure. For each check, a test shows that it can fail."""
import pathlib
import re
import sys
import tempfile
import unittest

if __name__ == "__main__":
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from structure import documents, layering

ROOT = pathlib.Path(__file__).resolve().parents[2]


def tree(files):
    """A temporary checkout with these files."""
    directory = tempfile.TemporaryDirectory()
    for name, text in files.items():
        path = pathlib.Path(directory.name) / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    return directory


class Layering(unittest.TestCase):
    def test_this_checkout(self):
        self.assertEqual(layering.violations(ROOT), [])

    def test_every_source_file_is_in_a_layer(self):
        names = [file.relative_to(ROOT).as_posix() for top in ROOT.iterdir() if top.name in documents.TOP_FOLDERS
                 for file in top.glob("**/*.[ch]pp") if top.name != "tests"]
        self.assertEqual({layering.layer_of(name) for name in names}, set(layering.ALLOWED))

    def test_it_objects(self):
        for folder, line in [("pbft", '#include "store/store.hpp"'), ("booking", '#include "pbft/engine.hpp"'),
                             ("pbft/liveness", "#include <thread>"), ("pbft", "#include <unordered_map>"),
                             ("app/node", "#include <lmdb.h>"), ("sdk/client", "#include <zmq.hpp>"),
                             ("net/codec", '#include "pbft/engine.hpp"'), ("core", '#include "crypto/hash/digest.hpp"'),
                             ("app/admin", '#include "cli/app.hpp"'), ("bench", '#include "bench/live/load.hpp"'),
                             ("cli", "#include <CLI/CLI.hpp>"), ("app/node", "auto t = Clock::now();"),
                             ("pbft", '#include "core/mutant.hpp"'), ("core", "int max_desks;"),
                             ("sdk/client", '#include "store/store.hpp"'), ("sdk/examples", '#include "core/ids.hpp"'),
                             ("include/breakwater", "#include <fmt/format.h>"),
                             ("include/breakwater", '#include "core/ids.hpp"')]:
            with self.subTest(line=line), tree({f"{folder}/a.hpp": line + "\n"}) as root:
                self.assertEqual(len(layering.violations(root)), 1)

    def test_the_architecture_page_names_every_layer(self):
        page = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
        self.assertEqual([layer for layer in layering.ALLOWED if f"{layer}/" not in page], [])


class Documents(unittest.TestCase):
    def test_this_checkout(self):
        self.assertEqual(documents.missing(ROOT), [])

    def test_each_booking_command_is_described(self):
        names = re.findall(r'kKind\{\s*\d+,\s*"([a-z-]+)"', (ROOT / "include/breakwater/booking.hpp").read_text(encoding="utf-8"))
        page = (ROOT / "docs/booking.md").read_text(encoding="utf-8")
        self.assertIn("reserve", names)
        self.assertEqual([name for name in names if f"`{name}" not in page], [])

    def test_the_specification_names_functions_that_exist(self):
        models = "".join((ROOT / "docs/spec" / name).read_text(encoding="utf-8") for name in ("pbft.py", "reconfiguration.pml"))
        code = "".join(file.read_text(encoding="utf-8") for top in ("pbft", "replica", "app") for file in ROOT.glob(f"{top}/**/*.cpp"))
        names = re.findall(r"\w+::\w+", models)
        self.assertIn("PbftEngine::decide", names)
        self.assertEqual([name for name in names if f" {name}(" not in code], [])

    def test_it_objects(self):
        for text in ["`pbft/nothing.cpp`", "[x](docs/nothing.md)", "`breakwater fly`", "`a_test_that_was_renamed`",
                     "    scripts/nothing --now\n"]:
            with self.subTest(text=text), tree({"README.md": text}) as root:
                self.assertEqual(len(documents.missing(root)), 1)
        for text in ["// docs/nothing.md says why\n", "// see pbft/nothing.cpp\n"]:
            with self.subTest(text=text), tree({"pbft/a.hpp": text}) as root:
                self.assertEqual(len(documents.missing(root)), 1)

    def test_the_index_lists_every_page(self):
        index = (ROOT / "docs/README.md").read_text(encoding="utf-8")
        self.assertEqual([page.name for page in ROOT.glob("docs/*.md") if page.name not in index + "README.md"], [])


class Sources(unittest.TestCase):
    def files(self):
        for folder in documents.TOP_FOLDERS:
            yield from sorted(ROOT.glob(f"{folder}/**/*.[ch]pp"))

    def test_no_file_is_too_long_to_read(self):
        long = [f"{f.relative_to(ROOT)}: {n}" for f in self.files()
                if (n := len(f.read_text(encoding="utf-8").splitlines())) > 600]
        self.assertEqual(long, [])

    def test_lines_fit(self):
        wide = [f"{f.relative_to(ROOT)}:{i}" for f in self.files()
                for i, line in enumerate(f.read_text(encoding="utf-8").splitlines(), 1) if len(line) > 125]
        self.assertEqual(wide, [])

    def test_a_source_file_includes_its_own_header_first(self):
        # That shows that the header compiles alone. CMakeLists.txt relies on it.
        for header in (f.relative_to(ROOT) for f in self.files() if f.suffix == ".hpp"):
            source = ROOT / header.with_suffix(".cpp")
            if source.exists() and header.parts[0] != "tests":
                self.assertEqual(re.findall(r"#include (\S+)", source.read_text(encoding="utf-8"))[:1], [f'"{header}"'])

    def test_nothing_that_only_one_of_the_compilers_takes(self):
        # clang refuses these parts of libstdc++ 12, because they use deprecated code inside.
        found = [f"{f.relative_to(ROOT)}" for f in self.files()
                 if re.search(r"\b(stable_sort|stable_partition|inplace_merge)\b", f.read_text(encoding="utf-8"))]
        self.assertEqual(found, [])

    def test_a_gateway_forwards_every_method_to_its_state_machine(self):
        # With the default of a method, it would execute slots differently from the replicas.
        interface = (ROOT / "include/breakwater/state_machine.hpp").read_text().partition("class TextStateMachine")[0]
        wrapper = (ROOT / "app/feed/locked_machine.hpp").read_text()
        self.assertEqual([name for name in re.findall(r"virtual .*? (\w+)\(", interface) if f".{name}(" not in wrapper], [])

    def test_no_todo_without_a_reference(self):
        bare = [f"{f.relative_to(ROOT)}" for f in self.files()
                if re.search(r"\b(TODO|FIXME|XXX)\b(?!\()", f.read_text(encoding="utf-8"))]
        self.assertEqual(bare, [])


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
