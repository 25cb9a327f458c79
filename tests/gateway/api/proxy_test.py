"""Real proxies and real clients: nginx and HAProxy in their default settings and as docs/operate/ sets them up."""

import os
import re
import signal
import socket
import subprocess
import threading

from gateway.api.one_gateway import BODY, IDS, OneGateway
from rig import ROOT, TIMEOUT_S, free_port, needs, tool, wait_until

# The least that makes each proxy work, and HAProxy's default health check.
DEFAULTS = {
    "nginx": """upstream gateways { server 192.0.2.1:8080; server 192.0.2.2:8080; }
                server { listen 127.0.0.1:8000; location / { proxy_pass http://gateways; } }""",
    "haproxy": """listen gateways
                      mode http
                      bind 127.0.0.1:8000
                      option httpchk
                      server one 192.0.2.1:8080 check
                      server two 192.0.2.2:8080 check\n""",
}
EXAMPLES = {
    "nginx": (ROOT / "docs/operate/nginx.conf").read_text(),
    "haproxy": (ROOT / "docs/operate/haproxy.cfg").read_text(),
}


@needs("nginx")
@needs("haproxy")
class Proxies(OneGateway):
    def start_proxy(self, name, settings, *gateways):
        """Returns its URL. Only the addresses in `settings` change."""
        url, home = f"http://127.0.0.1:{free_port()}", self.cluster.tmp / next(IDS)
        home.mkdir()
        for old, new in zip(("127.0.0.1:8000", "192.0.2.1:8080", "192.0.2.2:8080"), (url, *gateways), strict=True):
            self.assertIn(old, settings)
            settings = settings.replace(old, new.removeprefix("http://"))
        if name == "nginx":
            paths = "".join(
                f"{kind}_temp_path {home};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
            )
            settings = (
                f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {paths}\n{settings} }}"
            )
            words = ["-p", home, "-e", home / "log", "-c", home / "settings"]
        else:
            settings = f"global\n maxconn 100\n stats socket {home}/stats\n{settings}"
            words = ["-db", "-f", home / "settings"]
        (home / "settings").write_text(settings)
        with (home / "log").open("a") as log:
            proxy = self.cluster.spawn(tool(name), *words, stdout=log, stderr=log)
        wait_until(lambda: proxy.poll() is not None or self.is_listening(url), name + " listens")
        self.assertIsNone(proxy.poll(), (home / "log").read_text())
        self.stats = str(home / "stats")
        return url

    def health_checks(self):
        """The last result for each server of the latest HAProxy."""
        with socket.socket(socket.AF_UNIX) as stats:
            stats.connect(self.stats)
            stats.sendall(b"show stat\n")
            with stats.makefile() as lines:
                return re.findall(r",(?:\* )?(INI|L\d\w+),", lines.read())

    def book(self, url):
        with (
            self.connect(self.put_header(f"Content-Length: {len(BODY)}") + BODY, url) as caller,
            self.answer_on(caller) as answer,
        ):
            answer.read()
            return answer.status

    def expect_client_works(self, *command):
        urls = [self.url] + [
            self.start_proxy(name, kind[name], self.url, self.url) for kind in (DEFAULTS, EXAMPLES) for name in kind
        ]
        done = subprocess.run(
            [*command, self.token, *urls],
            cwd=ROOT / "tests/gateway/api/clients",
            capture_output=True,
            text=True,
            timeout=TIMEOUT_S,
        )
        self.assertEqual(
            [line.split()[-1] for line in done.stdout.splitlines()], ["201", "201", "201", "true"] * len(urls), done
        )

    @needs("node")
    def test_node(self):
        self.expect_client_works(tool("node"), "client.mjs")

    @needs("java")
    def test_java(self):
        self.expect_client_works(tool("java"), "-XX:TieredStopAtLevel=1", "Client.java")

    def test_the_health_checks_of_haproxy_pass(self):
        for kind, servers in ((DEFAULTS, 2), (EXAMPLES, 4)):
            self.start_proxy("haproxy", kind["haproxy"], self.url, self.url)
            wait_until(
                lambda: os.path.exists(self.stats) and self.health_checks() == ["L7OK"] * servers,
                "each check has passed",
            )

    def test_a_proxy_that_adds_no_header_opens_neither_writes_nor_faults(self):
        self.start_gateway()
        for name, settings in DEFAULTS.items():
            url = self.start_proxy(name, settings, self.url, self.url)
            self.assertEqual(self.call(401, "PUT", "/v1/bookings/1", BODY, url=url, Authorization=None), "no_token")
            self.assertRegex(self.exchange("GET", "/", url=url)[1], rb'id="settings">(?![^<]*"token")')

    def test_with_the_examples_no_call_fails_when_a_gateway_stops(self):
        self.start_gateway("--timeout", 60)
        urls = [
            self.start_proxy(name, settings, self.url, type(self).gateway.url) for name, settings in EXAMPLES.items()
        ]
        self.assertEqual([self.book(url) for url in urls * 4], [201] * 8)
        self.gateway.process.send_signal(signal.SIGTERM)
        while self.is_listening():
            self.assertEqual([self.book(url) for url in urls], [201, 201])
        self.assertEqual(self.gateway.process.wait(TIMEOUT_S), 0)
        self.assertEqual([self.book(url) for url in urls * 4], [201] * 8)

    def start_dying_gateway(self):
        """It passes health checks. It takes any other request, and then hangs up."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)

        def serve():
            try:
                while True:
                    with listener.accept()[0] as caller:
                        if b"/readyz" in caller.recv(65536):
                            caller.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
            except OSError:
                pass  # the test is over

        threading.Thread(target=serve, daemon=True).start()
        return f"http://127.0.0.1:{listener.getsockname()[1]}"

    def test_the_examples_do_not_repeat_a_write_that_a_gateway_has_taken(self):
        dying = self.start_dying_gateway()
        for name, unknown in (("nginx", 504), ("haproxy", 502)):
            url = self.start_proxy(name, EXAMPLES[name], dying, self.url)
            self.assertEqual(sorted([self.book(url), self.book(url)]), [201, unknown], name)
