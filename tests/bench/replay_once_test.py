"""With its defaults, `replay` books a file in its order, and once. trace_queue_test.cpp searches the same rules."""

import signal

from rig import ClusterTest, for_each_engine, wait_until
from rig.replay import executed, make_trace


@for_each_engine
class Once(ClusterTest):
    def test_an_interrupted_run_is_finished_by_the_next_and_a_third_sends_nothing(self):
        self.cluster.launch()
        trace = make_trace(self.cluster, 5, 3000)
        first = self.cluster.begin("replay", trace, "--bundle", 2, "--outstanding", 2)
        wait_until(lambda: executed(self.cluster) >= 30, "it books")
        first.send_signal(signal.SIGKILL)
        second = self.cluster.ask("replay", trace)
        self.assertEqual((second["sent_before"] > 0, second["sent_before"] + second["commands"]), (True, 3000))
        events = self.cluster.run("changes").stdout
        self.assertIn("was replayed here before", self.cluster.run("replay", trace).stdout)
        self.assertEqual(self.cluster.run("changes").stdout, events)

    def test_stays_in_another_order_are_not_booked_again(self):
        self.cluster.launch()
        trace, stays = self.cluster.tmp / "stays.csv", ["2030-01-01,2030-03-04,1,D\n", "2030-01-01,2030-03-05,1,D\n"]
        results = []
        for lines in stays, reversed(stays):
            trace.write_text("booked,arrival,nights,class\n" + "".join(lines))
            results.append(self.cluster.ask("replay", trace, "--capacity", "D=9"))
        self.assertEqual([(result["accepted"], "id_prefix" in result) for result in results], [(2, True), (0, False)])

    def test_a_file_of_stays_books_again_only_with_another_prefix(self):
        self.cluster.launch()
        trace = self.cluster.tmp / "stays.csv"
        trace.write_text("Booked,Check-in,Departure,Class\n2030-01-01,2030-03-04,2030-03-06,Deluxe\n")
        replay = "replay", trace, "--column", "arrival=Check-in", "--capacity", "default=9, Deluxe = 2"
        more = (), (), ("--desks", 2), ("--id-prefix", "again-"), ("--id-prefix", "late-")
        results = [self.cluster.ask(*replay, *words) for words in more]
        self.assertEqual(
            [(result["accepted"], result["refused"]) for result in results],
            [(1, {}), (0, {}), (0, {"booking_exists": 1}), (1, {}), (0, {"sold_out": 1})],
        )
        suites = self.cluster.ask("book", "show", "--voyage", "2030-03-05")["result"]["suites"]
        self.assertEqual([suite["booking"] for suite in suites], [results[0]["id_prefix"] + "1", "again-1"])
