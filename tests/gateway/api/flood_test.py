"""A flood of calls does no harm to the group, or to other desks."""

import concurrent.futures
import itertools
import os
import re
import resource
import subprocess

from gateway.api.case import ApiTest
from rig import DEFAULT_TIMERS, ROOT, needs, tool, wait_until


def setUpModule():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 4096), hard))


@needs("wrk")
class Flood(ApiTest):
    def setUp(self):
        super().setUp()
        self.cluster.launch(timers=DEFAULT_TIMERS)  # a flood must not replace the primary of a real group

    def counters(self):
        return self.cluster.ask("status", "--wait")["replicas"][0]["counters"]

    def wrk(self, path, *words):
        out = subprocess.check_output(
            [tool("wrk"), "-t1", "-d1s", "--timeout", "30s", *map(str, words), self.url + path],
            text=True,
            env={**os.environ, "BREAKWATER_TOKEN": self.token},
        )
        self.assertNotIn("Socket errors", out)
        return int(re.search(r"(\d+) requests in", out)[1])

    def test_a_flood_shares_few_signatures_and_reads_cost_the_group_nothing(self):
        self.start_gateway()
        self.put(201, 1)
        self.read(200, "/v1/bookings/1")
        before = self.counters()
        self.assertGreater(self.wrk("/v1/bookings/1", "-c32", "-H", f"Authorization: Bearer {self.token}"), 0)
        self.assertEqual(self.counters()["requests"], before["requests"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            flood = pool.submit(self.wrk, "/", "-c500", "-s", ROOT / "tests/gateway/api/book.lua")
            others = 0
            while not flood.done():
                others += 1
                self.cluster.ask("book", "--as", "desk-2", "show", "--booking", 1)
        self.assertLess(self.counters()["requests"] - before["requests"] - others, flood.result() / 10)
        self.assertEqual({replica["unplanned_view_changes"] for replica in self.cluster.replicas().values()}, {0})

    def test_another_desk_does_not_queue_behind_a_flood(self):
        """Time is counted in slots, because the flood also takes this machine's processors."""
        self.start_gateway("--as", "desk-2")
        trace = self.cluster.tmp / "trace.csv"
        trace.write_text(
            "date,action,voyage,class,booking\n"
            + "".join(f"2026-01-01,reserve,W,C,{number}\n" for number in range(1, 41))
        )
        flood = self.cluster.spawn(
            tool("wrk"),
            "-t1",
            "-c1000",
            "-d600s",
            "-s",
            ROOT / "tests/gateway/api/book.lua",
            self.url,
            "--",
            "keys",
            env={**os.environ, "BREAKWATER_TOKEN": self.token},
        )
        wait_until(lambda: self.counters()["requests"] > 20, "the flood has begun")
        self.assertEqual(self.cluster.ask("replay", trace, "--desks", 1, "--capacity", "default=100")["accepted"], 40)
        flood.kill()
        slots = [
            [command["client"] for command in slot["commands"]] for slot in self.cluster.ask("log", "--id", 0)["slots"]
        ]
        served = [at for at, clients in enumerate(slots) if "desk-1" in clients]
        waits = sorted(later - earlier for earlier, later in itertools.pairwise(served))
        self.assertGreater(sum(clients.count("desk-2") for clients in slots[served[0] : served[-1]]), 10 * len(served))
        self.assertLessEqual(
            waits[len(waits) // 2], 6
        )  # a few slots are open when its request arrives; no queue is before it
        self.assertEqual({replica["unplanned_view_changes"] for replica in self.cluster.replicas().values()}, {0})
