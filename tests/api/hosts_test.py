"""Gateways on several hosts are one client. Each host has a copy of that client's directory."""
import collections
import concurrent.futures
import itertools
import json
import shutil
import signal
import threading

from api_rig import ApiTest, wait_until

WINDOW = 256  # request numbers; core/sessions.hpp


class Hosts(ApiTest):
    def start_host(self, name):
        host = self.tmp / name
        shutil.copytree(self.dir / "clients", host / "clients")
        shutil.copy(self.dir / "cluster.toml", host)
        gateway = self.begin("gateway", "--json", "--no-auth", "--listen", "127.0.0.1:0", cluster=host)
        return gateway, json.loads(gateway.stdout.readline())["url"]

    def test_a_busy_gateway_does_not_push_out_the_requests_of_the_others(self):
        self.start()
        self.open("W", "C", 1)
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
                more_answers(busy_url, WINDOW + 50)
                book(quiet_url, quiet)
                paused.send_signal(signal.SIGCONT)
                more_answers(paused_url, 50)
            finally:
                paused.send_signal(signal.SIGCONT)
                done.set()
        for caller in callers:
            caller.result()
        (self.tmp / "quiet/clients/desk-1/counter").write_text("damaged\n")  # only `book` reads it
        for _ in range(20):
            book(quiet_url, quiet)
        counts = collections.Counter(itertools.chain(*statuses.values()))
        self.assertEqual(counts, {201: 1, 409: next(ids) - 1})
