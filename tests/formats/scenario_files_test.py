"""The scenario files of every release run. The folders scenarios/ hold shipped files that need the migration."""

import pathlib
import tempfile
import unittest

from rig import run_program

HERE = pathlib.Path(__file__).resolve().parent
RAFT = "engine = 'raft'\n"


def mutation(message, field, change="by = 1"):
    return f"byzantine = [0]\nrule = [{{action = 'mutate', message = '{message}', field = '{field}', {change}}}]"


def step(keys):
    return f"byzantine = [0]\nstep = [{{{keys}}}]"


# An earlier release's form, and today's.
SPELLINGS = [
    ("name = 'An attack'", "title = 'An attack'"),
    (
        "rule = [{action = 'drop', to = 1, messages = ['prepare', 'commit'], term = 0, index = '2..3'}]",
        "rule = [{action = 'drop', to = 1, message = ['prepare', 'commit'], view = 0, slot = '2..3'}]",
    ),
    (mutation("prepare", "term"), mutation("prepare", "view")),
    (mutation("prepare", "sequence-number"), mutation("prepare", "slot")),
    (mutation("commit", "batch", "by = -1"), mutation("commit", "digest", "by = -1")),
    (mutation("pre-prepare", "batch", "value = 0"), mutation("pre-prepare", "digest", "value = 0")),
    (RAFT + mutation("append-entries", "batch"), RAFT + mutation("append-entries", "requests")),
    (RAFT + mutation("append-entries", "slot"), RAFT + mutation("append-entries", "index")),
    (RAFT + mutation("append-entries", "leader_commit"), RAFT + mutation("append-entries", "commit_index")),
    (step("at_term = 0, action = 'crash', replicas = [1]"), step("at_view = 0, action = 'crash', replica = 1")),
    (
        step("action = 'strategy', replica = 0, strategy = 'aloof:from=2'"),
        step("action = 'strategy', replica = 0, name = 'relayed-only:from=2'"),
    ),
    (
        step("action = 'book', as = 2, suite = 'S3', unless-cancelled = true"),
        step("action = 'book', client = 'desk-2', command = 'reserve --suite S3 --unless-cancelled'"),
    ),
    (
        step("action = 'book', command = 'party', bookings = ['a', 'b'], class = 'S', epoch = 0"),
        step("action = 'book', command = 'party --bookings a,b --class S --epoch 0'"),
    ),
    ("simulator = {measures_distance = true}", ""),
    (
        "byzantine = [1]\nsimulator = {has_processor = true, search_adversary = 1}",
        "byzantine = [1]\nstep = [{action = 'hostile-frames', replica = 1}]",
    ),
]


def play(text):
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "x.toml").write_text(f"slots = 4\n{text}\n")
        return run_program("scenario", "run", "x.toml", "--json", cwd=folder)


class ScenarioFiles(unittest.TestCase):
    def test_the_saved_files_are_as_expected(self):
        files = sorted(HERE.glob("*/scenarios/*.toml"))
        self.assertTrue(files)
        for file in files:
            with self.subTest(file):
                done = run_program("scenario", "run", file)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_former_spelling_gives_the_same_run(self):
        for former, present in SPELLINGS:
            with self.subTest(former):
                then, now = play(former), play(present)
                self.assertIn("trace_hash", then.stdout, then.stderr)
                self.assertEqual(then.stdout, now.stdout)

    def test_a_mistake_under_a_former_key_keeps_its_line(self):
        self.assertIn("x.toml:4: '7..3", play("[[rule]]\naction = 'drop'\nindex = '7..3x'").stderr)
