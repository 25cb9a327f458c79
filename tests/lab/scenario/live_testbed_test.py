"""What `scenario run --live` must do beyond the verdicts of the shipped attacks."""

import json
import os
import signal

from rig import PROGRAM, ClusterTest, run_program, wait_until

# Each rule can fire in only one of the two processes of replica 3. Without replica 2, no slot is decided without them.
ACROSS_A_RESTART = """
slots = 8
rule = [{from = 3, message = "commit", slot = 2, action = "duplicate"},
        {from = 3, message = "commit", slot = 7, action = "delay", ms = 20}]
step = [{at_slot = 0, action = "crash", replica = 2}, {at_slot = 4, action = "restart", replica = 3}]
expect = {safe = true, live = true, convicted = []}
"""
# A Raft client believes one replica.
FALSE_ANSWERS = """
engine = "raft"
byzantine = [0]
slots = 4
step = [{at_slot = 0, action = "strategy", replica = 0, name = "lie-to-clients"}]
simulator = {election_timeout_ticks = 500}  # the liar keeps leading if the machine stalls
"""
WAITS_FOR_A_NEW_TERM = """
engine = "raft"
replicas = 5
slots = 0
step = [{action = "book"}, {at_slot = 1, action = "crash", replica = 4}, {action = "heal"},
        {at_view = 2, action = "heal"}]
"""
NEVER_ENDS = """
byzantine = [3]
step = [{at_slot = 0, action = "twin", replica = 3}, {at_ms = 600000, action = "heal"}]
"""
# Replica 1 thinks that the primary's clock is an hour slow, so it cannot vote, and the others need replica 3.
FAULTS_OF_HOSTS = """
slots = 12
step = [{at_slot = 2, action = "skew-clock", replica = 1, by_ms = 3600000},
        {action = "slow-disk", replica = 3, ms = 30},
        {at_slot = 6, action = "crash-at-commit", replica = 2, skip = 1}, {after_ms = 1000, action = "recover"}]
expect = {safe = true, live = true, max_ms = "500.."}
"""
FREED_DISK = """
engine = "raft"
step = [{at_slot = 3, action = "disk-full", replica = 1}, {after_ms = 300, action = "free-disk", replica = 1},
        {after_ms = 300, action = "restart", replica = 1}, {after_ms = 500, action = "crash", replica = 2},
        {action = "book"}]
expect = {live = true}
"""


class LiveTestbed(ClusterTest):
    """The command makes its own cluster. It does so inside the rig's directory, where the rig finds what is left."""

    def setUp(self):
        super().setUp()
        self.temporary = self.cluster.tmp / "tmp"
        self.temporary.mkdir()

    def begin(self, scenario, *more):
        (file := self.cluster.tmp / "scenario.toml").write_text(scenario)
        return self.cluster.spawn(
            PROGRAM,
            "scenario",
            "run",
            file,
            "--live",
            "--json",
            *more,
            env=os.environ | {"TMPDIR": str(self.temporary)},
        )

    def expect_nothing_left(self):
        self.assertEqual((self.cluster.processes(), list(self.temporary.iterdir())), ([], []))

    def play(self, scenario, *more):
        done = self.cluster.finish(self.begin(scenario, *more))
        self.expect_nothing_left()
        return json.loads(done.stdout)

    def test_safety_that_the_audit_cannot_confirm_is_no_success(self):
        wiped = "slots = 4\nstep = [{at_slot = 2, action = 'wipe-disk', replica = 3}]\nexpect = {safe = true}"
        self.assertIn("--allow-unchecked", self.cluster.finish(self.begin(wiped), expect=3).stderr)
        self.assertTrue(self.play(wiped, "--allow-unchecked")["gaps"][0]["accepted"])

    def test_rules_and_counts_outlive_a_kill_and_the_kept_cluster_starts(self):
        self.assertTrue(
            all(rule["fired"] > 0 for rule in self.play(ACROSS_A_RESTART, "--keep", self.cluster.dir)["rules"])
        )
        self.cluster.run("start", "--detach")
        self.cluster.run("book", "show", "--booking", "last-buyer")

    def test_faults_of_clocks_and_disks_do_the_same_as_in_the_simulator(self):
        self.assertTrue(self.play(FAULTS_OF_HOSTS)["as_expected"])
        self.assertEqual(run_program("scenario", "run", self.cluster.tmp / "scenario.toml").returncode, 0)

    def test_a_freed_disk_stays_free_after_a_restart(self):
        self.assertTrue(self.play(FREED_DISK)["as_expected"])

    def test_an_answer_that_no_log_has_is_reported(self):
        verdict = self.play(FALSE_ANSWERS)
        self.assertEqual((verdict["safe"], verdict["violation"]["property"]), (False, "answer_without_log"))

    def test_an_exit_and_damage_that_no_step_caused_are_reported(self):
        process = self.begin(WAITS_FOR_A_NEW_TERM)
        next(line for line in process.stderr if "heals" in line)
        (cluster,) = self.temporary.glob("*/cluster")
        store = cluster / "replica-4/store/data.mdb"
        store.write_bytes(bytes(store.stat().st_size))
        os.kill(int((cluster / "replica-0/pid").read_text().split()[0]), signal.SIGKILL)
        verdict = json.loads(process.communicate()[0])
        self.assertEqual((process.returncode, verdict["safe"], verdict["violation"]["property"]), (1, False, "stores"))
        self.assertRegex(verdict["differences"][0], "^replica 0 ended by itself; its log ends with: .")
        self.assertEqual(verdict["steps"][0]["answer"], "refused: unknown_voyage")

    def test_a_run_says_what_it_waits_for(self):
        for scenario, awaited in (
            ("rule = [{to = 'clients', action = 'drop'}]", r"the answer to 1 command, at most \d+ s more unless "),
            (NEVER_ENDS, r"the step 'at 600000 ms, the network heals', at most \d+ s more$"),
        ):
            process = self.begin(scenario)
            line = next(line for line in process.stderr if "waiting" in line)
            self.assertRegex(line, r"\d+ s, view \d+, slot \d+: waiting for " + awaited)
            process.send_signal(signal.SIGINT)
            process.wait()

    def test_no_replica_outlives_the_command(self):
        for number, code in ((signal.SIGINT, 3), (signal.SIGKILL, -signal.SIGKILL)):
            process = self.begin(NEVER_ENDS)
            wait_until(lambda: list(self.temporary.glob("*/cluster/twins/replica-3/pid")), "the twin runs")
            process.send_signal(number)
            self.assertEqual(process.wait(), code)
            if number == signal.SIGINT:
                self.expect_nothing_left()
            wait_until(lambda: not self.cluster.processes(), "no replica runs")
            wait_until(lambda: not list(self.temporary.iterdir()), "the files are gone")
