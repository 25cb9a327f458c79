"""`bench --fault` must strike in mid-run, and report what the audit finds."""

import json

from rig import ClusterTest, run_program

SHORT = ("--timeline-ms", 1600, "--windows", 1, "--window-ms", 50, "--warm-up-ms", 0, "--outstanding", 16)


class Faults(ClusterTest):
    def measure(self, fault, *words):
        return json.loads(run_program("bench", "--json", "--fault", fault, *SHORT, *words, check=True).stdout)

    def test_an_equivocator_forks_raft_and_is_convicted_under_pbft(self):
        page = self.cluster.tmp / "fault.html"
        result = self.measure("equivocate", "--report", page)
        raft, pbft = result["cases"]
        self.assertEqual((raft["audit"], raft["sold_twice"] > 0, raft["convicted"]), ("violated", True, []))
        self.assertEqual((pbft["audit"], pbft["sold_twice"], pbft["convicted"]), ("safe", 0, pbft["struck"]))
        for case in result["cases"]:
            times = [step["at_ms"] for step in case["timeline"]]
            self.assertTrue(times == sorted(times) and times[0] < case["fault_at_ms"] < times[-1], case)
        self.assertRegex(result["headline"]["sentence"], r"Raft .* \d[\d,]* suites? twice.*; PBFT .* no suite twice")
        self.assertRegex(page.read_text(), rf"PBFT .*sells no suite twice and convicts replica {pbft['struck'][0]}")

    def test_a_crash_sells_nothing_twice_and_the_others_go_on(self):
        for case in self.measure("crash")["cases"]:
            self.assertEqual((len(case["struck"]), case["sold_twice"], case["convicted"]), (1, 0, []), case)
            self.assertGreater(case["throughput_per_s"], 0)

    def test_an_outage_is_not_cut_off_by_the_end_of_the_timeline(self):
        (case,) = self.measure("silent", "--engine", "raft")["cases"]
        self.assertTrue(case["outage_ended"])
        self.assertGreater(case["timeline"][-1]["at_ms"], case["outage_at_ms"] + case["outage_ms"])

    def test_two_colluders_are_both_struck(self):
        raft, pbft = self.measure("collude:with=1", "--term-ms", 0)["cases"]
        self.assertEqual((raft["fault"], raft["struck"], pbft["struck"]), (None, [], [0, 1]))

    def test_every_strategy_gives_a_result(self):
        for strategy in json.loads(run_program("fault", "list", "--json").stdout)["strategies"]:
            with self.subTest(strategy["name"]):
                raft, pbft = self.measure(strategy["name"])["cases"]
                self.assertEqual(raft["fault"] is not None, "raft" in strategy["engines"])
                self.assertEqual((pbft["sold_twice"], pbft["invalid_reason"]), (0, None))
                self.assertLessEqual(set(pbft["convicted"]), set(pbft["struck"]))
