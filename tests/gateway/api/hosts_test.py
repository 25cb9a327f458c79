"""Gateways on several hosts are one client. Each host has a copy of that client's directory."""

import collections
import concurrent.futures
import itertools
import shutil
import signal
import threading

from gateway.api.case import SESSION_WINDOW, ApiTest
from rig import Gateway, wait_until


class Hosts(ApiTest):
    def start_host(self, name):
        host = self.cluster.tmp / name
        shutil.copytree(self.cluster.dir / "clients", host / "clients")
        shutil.copy(self.cluster.dir / "cluster.toml", host)
        gateway = Gateway(self.cluster, "--no-auth", dir=host)
        return gateway.process, gateway.url

    def test_a_busy_gateway_does_not_push_out_the_requests_of_the_others(self):
        self.cluster.launch()
        self.cluster.open("W", "C", 1)
        (paused, paused_url), (_, busy_url), (_, quiet_url) = map(self.start_host, ("paused", "busy", "quiet"))
        ids, statuses, done = itertools.count(), collections.defaultdict(list), threading.Event()

        def book(url, connection):
            connection.request("PUT", f"/v1/bookings/h{next(ids)}", '{"voyage": "W", "class": "C"}')
            response = connection.getresponse()
            response.read()
            statuses[url].append(response.status)

        def keep_booking(url):
            connection = self.connection(url)
            while not done.is_set():
                book(url, connection)

        def more_answers(url, count):
            goal = len(statuses[url]) + count
            wait_until(lambda: len(statuses[url]) >= goal, f"{count} more answers")

        quiet = self.connection(quiet_url)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            try:
                callers = [pool.submit(keep_booking, url) for url in [paused_url] * 6 + [busy_url] * 2]
                more_answers(paused_url, 50)
                paused.send_signal(signal.SIGSTOP)
                book(quiet_url, quiet)
                more_answers(busy_url, SESSION_WINDOW + 50)
                book(quiet_url, quiet)
                paused.send_signal(signal.SIGCONT)
                more_answers(paused_url, 50)
            finally:
                paused.send_signal(signal.SIGCONT)
                done.set()
        for caller in callers:
            caller.result()
        (self.cluster.tmp / "quiet/clients/desk-1/counter").write_text("damaged\n")  # only `book` reads it
        for _ in range(20):
            book(quiet_url, quiet)
        counts = collections.Counter(itertools.chain(*statuses.values()))
        self.assertEqual(counts, {201: 1, 409: next(ids) - 1})

    def test_a_gateway_keeps_its_session_over_an_outage(self):
        """Every further session would stay in the memory of all replicas."""
        self.cluster.launch()
        self.start_gateway("--timeout", 5)  # longer than kReconnect in sdk/client/client.cpp

        def book():
            return self.exchange("PUT", "/v1/bookings/1", {"voyage": "V", "class": "C"})[0]

        wait_until(lambda: book() < 300, "it books")
        self.cluster.stop()
        wait_until(lambda: book() == 503, "it has waited for a quorum in vain")
        self.cluster.start()
        wait_until(lambda: book() < 300, "it books again")

        def requests():
            commands = [command for slot in self.cluster.ask("log", "--id", 0)["slots"] for command in slot["commands"]]
            return {command["request"] for command in commands if command["client"] == "desk-1" and "call" in command}

        wait_until(lambda: len(requests()) >= 2, "replica 0 has both")
        self.assertEqual(len({request.partition(":")[0] for request in requests()}), 1, requests())
