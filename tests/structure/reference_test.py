"""The reference that scripts/dev/reference writes has the public API, with the comments of the headers."""

import html
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from rig import ROOT, needs

DETAIL = re.compile(r"^namespace detail \{.*?^\}  // namespace detail", re.MULTILINE | re.DOTALL)
# A comment and a declaration, both outside any class. The groups are the comment, and the name of a class or function.
DECLARATION = re.compile(
    r"((?:^//.*\n)*)(?:template .*\n)?^(?:(?:class|struct) (\w+)|(?!using)\w[^=({\n]* (\w+)\()", re.MULTILINE
)


def letters_of(text):
    """Doxygen breaks lines and paragraphs in other places, and sets `code` and dots in its own way."""
    return re.sub(r"[\s`]", "", text).replace("…", "...")


def write_reference(root, output):
    return subprocess.run([root / "scripts/dev/reference", "--output", output], capture_output=True, text=True)


@needs("doxygen")
class Reference(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        done = write_reference(ROOT, cls.enterClassContext(tempfile.TemporaryDirectory()))
        if done.returncode != 0:
            raise AssertionError(done.stderr)
        cls.index = pathlib.Path(done.stdout.strip())

    def text_of(self, pattern):
        """The pages that show a header's source do not count: they have every comment, whatever the filter does."""
        pages = [page for page in self.index.parent.glob(f"{pattern}.html") if not page.stem.endswith("_source")]
        markup = "".join(page.read_text(encoding="utf-8") for page in pages)
        return letters_of(html.unescape(re.sub(r"<[^>]*>", "", markup)))

    def test_each_class_and_free_function_has_its_whole_comment(self):
        headers = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("include/breakwater/*.hpp"))
        declarations = DECLARATION.findall(DETAIL.sub("", headers))
        self.assertLessEqual({"Client", "Reserve", "run", "program_of"}, {a or b for _, a, b in declarations})

        namespaces = self.text_of("namespacebreakwater*")
        for comment, class_name, function in declarations:
            with self.subTest(class_name or function):
                page = self.text_of(f"*_1_1{class_name}") if class_name else namespaces
                words = letters_of(re.sub(r"(?m)^//", "", comment))
                self.assertTrue(words, "it has no comment")
                self.assertTrue(words in page, f"the reference lacks:\n{comment}")

    def test_each_kind_of_comment_stays_with_its_declaration(self):
        for page, text in [
            ("state__machine_8hpp", "To run one, see <breakwater/server.hpp>."),
            ("*_1_1VerifiedEvidence", "ReplicaId accused the replica that is convicted"),
            ("*_1_1Client", "not_sent this attempt has done nothing"),
            ("*_1_1Client", "commands, Call call) Like send(), but waits for the answer."),
            ("*_1_1TextStateMachine", "kMaxResultBytes = 4096 The limits of put()"),
        ]:
            with self.subTest(text):
                self.assertTrue(letters_of(text) in self.text_of(page))

    def test_internals_stay_out(self):
        everything = self.text_of("*")
        self.assertEqual([name for name in ("detail::", "HashIndex", "report_execution") if name in everything], [])

    def test_a_malformed_comment_fails_the_script(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("scripts", "docs/integrate/reference", "include"):
            shutil.copytree(ROOT / folder, root / folder)
        header = "// A header.\n#pragma once\n\n/** @param nothing is no parameter */\nint f(int number);\n"
        (root / "include/breakwater/bad.hpp").write_text(header)

        done = write_reference(root, root / "out")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, r"bad\.hpp.*nothing")
