"""The command line has one spelling for each thing, and those of version 2.0.0 still work."""

import re
import unittest

from rig import ROOT, ClusterTest, run_program
from rig.groups import expect_liars
from structure import documents

# The parser takes an option's replaced name after a comma.
DECLARATION = re.compile(r'"--[a-z-]+,(--[a-z-]+)"')
# A strategy without "ID=" in front of it.
REPLACED_LIARS = [r"fault set (?:\d+|ID|primary|leader) +(?:{0})\b", r"--byzantine[ =](?:{0})\b"]
MAY_HAVE_REPLACED_SPELLINGS = {
    "CHANGELOG.md",
    "deploy/kubernetes/group",  # its pods may still run version 2.0.0
}


def replaced_spellings():
    """Returns a pattern that matches each."""
    code = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("cli/**/*.cpp"))
    options = [rf"(?<![\w-]){name}(?![\w-])" for name in set(DECLARATION.findall(code))]
    strategies = re.findall(r'"name":"([a-z-]+)"', run_program("fault", "list", "--json").stdout)
    return re.compile("|".join(options + [liar.format("|".join([*strategies, "STRATEGY"])) for liar in REPLACED_LIARS]))


def help_texts(*path):
    """Yields the help and the completions of a command, and of all commands under it."""
    text = run_program(*path, "--help", check=True).stdout
    yield path, text + run_program("--complete", *path, "--").stdout
    for name in re.findall(r"^  ([a-z][a-z-]*) ", text.partition("\nOptions:")[0], re.MULTILINE):
        yield from help_texts(*path, name)


def files_for_users():
    """Yields the documents, the scripts, the packaging, and the sources with their messages."""
    folders = [top for top in documents.TOP_FOLDERS if top not in ("tests", "findings")]
    for file in [*ROOT.iterdir(), *(file for top in folders for file in ROOT.glob(f"{top}/**/*"))]:
        name = str(file.relative_to(ROOT))
        if file.is_file() and file.suffix != ".pyc" and name not in MAY_HAVE_REPLACED_SPELLINGS:
            yield name, DECLARATION.sub("", file.read_text(encoding="utf-8", errors="replace"))


class OneSpelling(unittest.TestCase):
    def expect_none_in(self, texts):
        replaced = replaced_spellings()
        self.assertEqual([(name, found) for name, text in texts for found in replaced.findall(text)], [])

    def test_the_help_has_no_replaced_spelling(self):
        texts = dict(help_texts())
        self.assertIn(("store", "check"), texts)
        self.expect_none_in(texts.items())

    def test_no_document_script_or_message_has_one(self):
        self.expect_none_in(files_for_users())

    def test_the_search_finds_them(self):
        replaced = replaced_spellings()
        for line in ("log --replica 1", "`--out`", "--lie x", "fault set primary slow", "--byzantine silent"):
            self.assertRegex(line, replaced)
        self.assertNotRegex("--replicas 4 --outstanding 1 --byzantine 0=silent, fault set primary=slow", replaced)


class ReplacedSpellings(ClusterTest):
    def test_those_for_a_cluster_work(self):
        cluster, export = self.cluster, self.cluster.tmp / "export"
        cluster.launch("--fault-injection")
        cluster.run("stop", "--id", "2,3")
        cluster.run("start", "--detach", "--id", 2, "--byzantine", "bad-transfer")
        cluster.begin("replica", "--id", 3, "--byzantine", "slow:delay_ms=1")
        cluster.wait_for_votes(3)
        cluster.run("fault", "set", 1, "slow:delay_ms=2")
        expect_liars(cluster, {1: "slow:delay_ms=2", 2: "bad-transfer", 3: "slow:delay_ms=1"})

        cluster.run("stop")
        self.assertEqual(cluster.ask("log", "--replica", 0), cluster.ask("log", "--id", 0))
        for words in (["check"], ["compact"], ["copy", cluster.tmp / "copy"], ["export", export]):
            cluster.run("store", *words, "--replica=0")
        cluster.run("store", "import", export, "--replica", 60)

    def test_those_of_the_lab_work(self):
        trace, page, failing, shrunk = (self.cluster.tmp / name for name in ("trace", "page", "a.toml", "b.toml"))
        run_program("sim", "--seed", 1, "--commands", 1, "--trace", trace, check=True)
        run_program("gateway", "--play", trace, "--export", page, check=True)
        failing.write_text("slots = 1\nexpect = {safe = false}")
        run_program("scenario", "shrink", failing, "--out", shrunk, check=True)
        self.assertEqual((page.exists(), shrunk.exists()), (True, True))
        self.assertIn("unknown strategy 'mumble'", run_program("contrast", "--lie", "mumble").stderr)
