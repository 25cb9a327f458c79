"""Groups whose state takes a while to copy."""

import json
import shutil

from rig import DEFAULT_TIMERS, ClusterTest, run_program


class LargeState(ClusterTest):
    def test_a_change_waits_beyond_its_timeout_while_the_newcomer_fetches(self):
        # A newcomer asks once in a tick, so it needs longer than the timeout.
        self.cluster.launch(timers=DEFAULT_TIMERS, settings={"tick_ms": 500})
        trace = self.cluster.tmp / "trace.csv"
        trace.write_text(
            "date,action,voyage,class,booking\n" + "".join(f"2030-01-01,reserve,T{n % 25},A,t{n}\n" for n in range(700))
        )
        self.cluster.ask("replay", trace, "--capacity", "A=10000", "--desks", 1)
        self.cluster.kill(3)
        shutil.rmtree(self.cluster.replica_dir(3))
        change = self.cluster.run("group", "change", "--replace", 3, "--timeout", 8)
        output = change.stdout + change.stderr
        self.assertGreaterEqual(output.count("it is catching up"), 3, output)  # it says so every 4 s
        self.cluster.wait_for_votes(3)
        self.assertRegex(self.cluster.log(3), r"catching up, at slot \d+ of \d+")

    def test_the_benchmark_fills_a_group_first(self):
        words = "bench --engine raft --preload 0,20000 --windows 1 --window-ms 200 --warm-up-ms 0 --json".split()
        cases = json.loads(run_program(*words, check=True).stdout)["cases"]
        self.assertEqual(
            [(case["name"].endswith(" on 20000"), case["standing"]) for case in cases], [(False, 0), (True, 20000)]
        )
        self.assertTrue(all(case["throughput_per_s"] > 0 for case in cases))
