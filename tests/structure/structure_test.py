#!/usr/bin/env python3
"""Tests of the code's structure. For each check, a test shows that it can fail."""

import pathlib
import re
import sys
import tempfile
import unittest

if __name__ == "__main__":
    sys.path[0] = str(pathlib.Path(__file__).resolve().parents[1])
from structure import assertions, documents, layering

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

    def test_every_folder_with_sources_is_in_the_stack(self):
        built = re.findall(
            r"breakwater_part\(\w+ \w+ -O. ([a-z_/\s]*)", (ROOT / "CMakeLists.txt").read_text(encoding="utf-8")
        )
        self.assertEqual(
            {folder.split("/")[0] for folder in " ".join(built).split()} | {"include"}, set(layering.LEVEL)
        )

    def test_it_objects(self):
        for folder, line in [
            ("pbft", '#include "store/store.hpp"'),
            ("booking", '#include "pbft/engine.hpp"'),
            ("pbft/liveness", "#include <thread>"),
            ("pbft", "#include <unordered_map>"),
            ("node", "#include <lmdb.h>"),
            ("sdk/client", "#include <zmq.hpp>"),
            ("net/codec", '#include "pbft/engine.hpp"'),
            ("core", '#include "crypto/hash/digest.hpp"'),
            ("admin", '#include "cli/app.hpp"'),
            ("raft", '#include "pbft/engine.hpp"'),
            ("cli", "#include <CLI/CLI.hpp>"),
            ("node", "auto t = Clock::now();"),
            ("pbft", '#include "core/mutant.hpp"'),
            ("core", "int max_desks;"),
            ("lab/scenario", "auto root = toml::parse(text);"),
            ("sdk/client", '#include "lab/sim/run.hpp"'),
            ("lab/sim/cluster", '#include "lab/fault/fault.hpp"'),
            ("lab/pbft", '#include "lab/raft/oracles.hpp"'),
            ("lab", '#include "lab/sim/run.hpp"'),
            ("gateway", '#include "lab/plugins.hpp"'),
            ("cli/commands", '#include "lab/sim/run.hpp"'),
            ("cli/output", '#include "bench/result.hpp"'),
            ("cli", '#include "cli/lab/bench_options.hpp"'),
            ("sdk/examples", '#include "core/ids.hpp"'),
            ("include/breakwater", "#include <fmt/format.h>"),
            ("include/breakwater", '#include "core/ids.hpp"'),
        ]:
            with self.subTest(line=line), tree({f"{folder}/a.hpp": line + "\n"}) as root:
                self.assertEqual(len(layering.violations(root)), 1)

    def test_each_top_level_folder_has_a_readme(self):
        self.assertEqual([top for top in documents.TOP_FOLDERS if not (ROOT / top / "README.md").exists()], [])

    def test_shared_code_asks_a_descriptor_instead_of_naming_an_engine(self):
        compare_engines = "contrast|headline|scenario/shipped.cpp|lab_terms"
        may = re.compile(
            rf"pbft|raft|sdk/engines.cpp|lab_descriptor.cpp|mutant_list|scenario/mutants|{compare_engines}"
        )
        files = [*layering.product_files(ROOT), *ROOT.glob("gateway/web/*.js"), *ROOT.glob("lab/pages/web/*.js")]
        code = {str(f.relative_to(ROOT)): re.sub(r"//.*", "", f.read_text(encoding="utf-8")) for f in files}
        self.assertEqual(
            [name for name, text in code.items() if not may.search(name) and re.search(r"(?i)pbft|(?<!d)raft", text)],
            [],
        )


class Documents(unittest.TestCase):
    def test_this_checkout(self):
        self.assertEqual(documents.missing(ROOT), [])

    def test_each_booking_command_is_described(self):
        names = re.findall(
            r'kKind\{\s*\d+,\s*"([a-z-]+)"', (ROOT / "include/breakwater/booking.hpp").read_text(encoding="utf-8")
        )
        page = (ROOT / "docs/integrate/booking.md").read_text(encoding="utf-8")
        self.assertIn("reserve", names)
        self.assertEqual([name for name in names if f"`{name}" not in page], [])

    def test_the_specification_names_functions_that_exist(self):
        models = "".join(
            (ROOT / "docs/design/spec" / name).read_text(encoding="utf-8")
            for name in ("pbft.py", "reconfiguration.pml")
        )
        code = "".join(
            file.read_text(encoding="utf-8")
            for top in ("pbft", "replica", "node", "admin")
            for file in ROOT.glob(f"{top}/**/*.cpp")
        )
        names = re.findall(r"\w+::\w+", models)
        self.assertIn("Voter::commit", names)
        self.assertEqual([name for name in names if f" {name}(" not in code], [])

    def test_the_guide_to_the_paper_names_functions_that_exist(self):
        for engine, example in [("pbft", "NormalCase::on_pre_prepare"), ("raft", "Election::on_request_vote")]:
            code = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob(f"{engine}/**/*.cpp"))
            names = re.findall(r"`([\w:]+)\(\)`", (ROOT / engine / "README.md").read_text(encoding="utf-8"))
            self.assertIn(example, names)
            self.assertEqual([name for name in names if f" {name}(" not in code], [])

    def test_it_objects(self):
        for text in [
            "`pbft/nothing.cpp`",
            "[x](docs/nothing.md)",
            "# A heading\n[x](#another-heading)",
            "`breakwater fly`",
            "`a_test_that_was_renamed`",
            "    scripts/nothing --now\n",
        ]:
            with self.subTest(text=text), tree({"README.md": text}) as root:
                self.assertEqual(len(documents.missing(root)), 1)
        for text in ["// docs/nothing.md says why\n", "// see pbft/nothing.cpp\n"]:
            with self.subTest(text=text), tree({"pbft/a.hpp": text}) as root:
                self.assertEqual(len(documents.missing(root)), 1)

    def test_messages_and_alerts_name_headings_that_exist(self):
        page = {"docs/a.md": "# A page\n## A reader's disk\n"}
        for name, text in [
            ("cli/a.cpp", 'fail("see docs/a.md, \\"A "\n     "%s disk\\"");'),
            ("cli/a.hpp", '// See docs/a.md,\n// "A %s disk".'),
            ("scripts/a", "echo \"see docs/a.md, 'A %s disk'\""),
            ("docs/alerts.yml", "runbook: a.md#a-%s-disk"),
        ]:
            for word, objections in [("readers", 0), ("lost", 1)]:
                with self.subTest(name, word=word), tree(page | {name: text % word}) as root:
                    self.assertEqual(len(documents.missing(root)), objections)

    def test_the_readme_lists_every_page(self):
        readme = (ROOT / "README.md").read_text(encoding="utf-8")
        pages = [page.relative_to(ROOT) for page in ROOT.glob("docs/*/**/*.md")]
        self.assertEqual([page for page in pages if f"({page})" not in readme], [])

    def test_pages_are_short(self):
        words = {page: len(page.read_text(encoding="utf-8").split()) for page in documents.documents(ROOT)}
        self.assertEqual({page: count for page, count in words.items() if count > 3000}, {})
        self.assertLessEqual(sum(words[page] for page in ROOT.glob("docs/use/*.md")), 13000)

    def test_exactly_the_keys_of_cluster_toml_are_described(self):
        def found(pattern, files):
            return {key for file in ROOT.glob(files) for key in re.findall(pattern, file.read_text(encoding="utf-8"))}

        keys = found(r'\b(?:number|whole|text|flag|blobs|one_of|hex<\w+>)\("(\w+)"', "sdk/config/cluster_config.cpp")
        keys |= found(r"BREAKWATER_SETTING\((\w+), k", "replica/reconfig/settings.cpp")
        keys |= found(r'ServiceSetting k\w+\{"(\w+)"', "include/breakwater/*.hpp")
        first_cells = found(r"(?m)^\| (`.*?) \|", "docs/operate/settings.md")
        self.assertEqual(set(re.findall(r"`(\w+)`", " ".join(first_cells))), keys)


class Assertions(unittest.TestCase):
    def test_each_assertion_shows_its_values(self):
        self.assertEqual(assertions.hiding_values(ROOT), [])

    def test_it_objects(self):
        for line, objections in [
            ("BOOST_TEST((a == b));", 1),
            ('BOOST_TEST_REQUIRE(\n(f(a) == b), "a message");', 1),
            ("BOOST_REQUIRE(a == b && c == d);", 1),
            ("BOOST_TEST(a == b || a == c);", 1),
            ("BOOST_CHECK(a == b);", 1),
            ("BOOST_TEST(a == b || a == c, a);", 0),
            ("BOOST_TEST((*a).b == (Pair{1, 2}));", 0),
            ('BOOST_TEST(f(a && b) == "(a || b");  // BOOST_TEST((a == b))', 0),
        ]:
            with self.subTest(line=line), tree({"tests/a_test.cpp": line}) as root:
                self.assertEqual(len(assertions.hiding_values(pathlib.Path(root))), objections)


class Sources(unittest.TestCase):
    def files(self):
        for folder in documents.TOP_FOLDERS:
            yield from sorted(ROOT.glob(f"{folder}/**/*.[ch]pp"))

    def test_lines_fit(self):
        wide = [
            f"{f.relative_to(ROOT)}:{i}"
            for f in self.files()
            for i, line in enumerate(f.read_text(encoding="utf-8").splitlines(), 1)
            if len(line) > 125
        ]
        self.assertEqual(wide, [])

    def test_a_source_file_includes_its_own_header_first(self):
        # That shows that the header compiles alone. CMakeLists.txt relies on it.
        for header in (f.relative_to(ROOT) for f in self.files() if f.suffix == ".hpp"):
            source = ROOT / header.with_suffix(".cpp")
            if source.exists() and header.parts[0] != "tests":
                self.assertEqual(re.findall(r"#include (\S+)", source.read_text(encoding="utf-8"))[:1], [f'"{header}"'])

    def test_a_gateway_forwards_every_method_to_its_state_machine(self):
        # With the default of a method, it would execute slots differently from the replicas.
        interface = (ROOT / "include/breakwater/state_machine.hpp").read_text().partition("class TextStateMachine")[0]
        wrapper = (ROOT / "gateway/feed/locked_machine.hpp").read_text()
        self.assertEqual(
            [name for name in re.findall(r"virtual .*? (\w+)\(", interface) if f".{name}(" not in wrapper], []
        )

    def test_one_part_of_pbft_signs_and_none_knows_the_engine(self):
        code = {str(f.relative_to(ROOT / "pbft")): f.read_text(encoding="utf-8") for f in ROOT.glob("pbft/**/*.[ch]pp")}
        self.assertEqual([name for name, text in code.items() if re.search(r"[.>]sign\(", text)], ["voter.cpp"])
        self.assertEqual(
            sorted(name for name, text in code.items() if "PbftEngine" in text),
            ["admission.cpp", "engine.cpp", "engine.hpp", "factory.cpp", "recovery.cpp", "status.cpp"],
        )

    def test_only_the_printer_chooses_between_text_and_json(self):
        def files_with(pattern):
            sources = ROOT.glob("cli/**/*.[ch]pp")
            return {f.name for f in sources if re.search(pattern, f.read_text(encoding="utf-8"))}

        # `replica` prints no result. It passes the option on, as the format of its log.
        self.assertEqual(files_with(r"\bwants_json\b"), {"app.hpp", "app.cpp", "replica.cpp"})
        # The other two print the help and the quick start, before any command runs.
        self.assertEqual(
            files_with(r"std::cout|\b(printf|puts|fmt::print)\("),
            {"printer.hpp", "printer.cpp", "command_line.cpp", "app.cpp"},
        )

    def test_one_function_of_raft_changes_the_role_and_no_part_knows_the_engine(self):
        code = {str(f.relative_to(ROOT / "raft")): f.read_text(encoding="utf-8") for f in ROOT.glob("raft/**/*.[ch]pp")}
        functions = re.findall(r"^\S.*? Election::(\w+)\(((?s:.*?))^}", code["election.cpp"], re.MULTILINE)
        self.assertEqual(
            [name for name, body in functions if re.search(r"\b(term|role|leader)_( = |\.reset)", body)],
            ["change_role"],
        )
        self.assertEqual(
            sorted(name for name, text in code.items() if "RaftEngine" in text),
            ["engine.cpp", "engine.hpp", "factory.cpp"],
        )

    def test_no_todo_without_a_reference(self):
        bare = [
            f"{f.relative_to(ROOT)}"
            for f in self.files()
            if re.search(r"\b(TODO|FIXME|XXX)\b(?!\()", f.read_text(encoding="utf-8"))
        ]
        self.assertEqual(bare, [])


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=1))
