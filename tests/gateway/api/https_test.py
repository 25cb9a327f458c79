"""The gateway serves HTTPS to clients that check its certificate."""

import http.client
import itertools
import json
import os
import socket
import ssl
import subprocess
import time
from unittest import mock

from gateway.api.case import SharedApiTest
from rig import TIMEOUT_S, Gateway, needs, tool, wait_until

NAME = "booking.test"
VERSIONS = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


def make_certificate(folder, stem):
    chain, key = folder / f"{stem}.crt", folder / f"{stem}.key"
    subprocess.run(
        [
            tool("openssl"),
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-subj",
            f"/CN={stem}",
            "-addext",
            f"subjectAltName=DNS:{NAME},IP:127.0.0.1",
            "-out",
            chain,
            "-keyout",
            key,
        ],
        check=True,
        capture_output=True,
    )
    return chain, key


def date_certificate(chain, key, begin, end):
    """Signs it again, with these Unix times. Before OpenSSL 3.4, only `openssl ca` can set them."""
    (chain.parent / "index").write_text("")
    (chain.parent / "ca.cnf").write_text(
        "[own]\ndatabase = index\nserial = serial\npolicy = names\n[names]\ncommonName = supplied\n"
    )
    begin, end = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(at)) for at in (begin, end))
    subprocess.run(
        [
            tool("openssl"),
            *"ca -batch -config ca.cnf -name own -md sha256 -rand_serial -outdir . -notext -out dated".split(),
            "-cert",
            chain,
            "-keyfile",
            key,
            "-ss_cert",
            chain,
            "-startdate",
            begin,
            "-enddate",
            end,
        ],
        cwd=chain.parent,
        check=True,
        capture_output=True,
    )
    (chain.parent / "dated").replace(chain)


@needs("openssl")
class Https(SharedApiTest):
    @classmethod
    def prepare(cls):
        chain, key = make_certificate(cls.cluster.tmp, "served")
        cls.launch()
        cls.gateway = Gateway(cls.cluster, "--tls-cert", chain, "--tls-key", key)

    def context(self):
        return ssl.create_default_context(cafile=self.cluster.tmp / "served.crt")

    def connection(self, url=None, context=None):
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.gateway.port, timeout=TIMEOUT_S, context=context or self.context()
        )
        self.addCleanup(connection.close)
        return connection

    def status(self, connection, path="/healthz", **headers):
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        response.read()
        return response.status

    def test_bookings_long_answers_and_streams_pass(self):
        self.assertTrue(self.url.startswith("https://"))
        self.put(201, "a")
        self.assertEqual(len(self.read(200, "/v1/voyages/V")["suites"]), 5000)
        self.assertIn("a", [event.get("booking") for event in self.events()])
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(self.cluster.tmp / "served.crt")):
            self.assertEqual(self.site().reserve("b", "V", suite="C-77").suite, "C-77")

    def test_both_versions_keep_a_connection_alive_and_end_it_with_close_notify(self):
        for version in VERSIONS:
            context = self.context()
            context.maximum_version = version
            context.options &= ~getattr(ssl, "OP_IGNORE_UNEXPECTED_EOF", 0)
            with context.wrap_socket(
                socket.create_connection(("127.0.0.1", self.gateway.port), TIMEOUT_S),
                server_hostname=NAME,
                suppress_ragged_eofs=False,
            ) as link:
                request = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n"
                link.sendall(f"{request}\r\n{request}Connection: close\r\n\r\n".encode())
                self.assertEqual(link.makefile("rb").read().count(b"HTTP/1.1 200"), 2)

    def test_close_notify_is_answered_before_and_after_a_request_and_during_a_stream(self):
        for version, path in itertools.product(VERSIONS, (None, "/healthz", "/v1/changes")):
            with self.subTest(version=version, path=path):
                context = self.context()
                context.maximum_version = version
                connection = self.connection(context=context)
                connection.connect()
                link = connection.sock
                if path:
                    link.sendall(
                        f"GET {path} HTTP/1.1\r\nHost: {NAME}\r\nAuthorization: Bearer {self.token}\r\n\r\n".encode()
                    )
                    received = b""
                    while b"alive" not in received and b"heartbeat" not in received:
                        received += (part := link.recv(65536))
                        self.assertTrue(part, received)
                self.assertEqual(link.unwrap().recv(1), b"")  # unwrap() fails if the connection ends without an answer

    def test_the_hosts_policy_may_raise_the_oldest_version(self):
        policy = self.cluster.tmp / "openssl.cnf"
        policy.write_text("openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\nMinProtocol = TLSv1.3\n")
        files = "--tls-cert", self.cluster.tmp / "served.crt", "--tls-key", self.cluster.tmp / "served.key"
        self.start_gateway(*files, env={"OPENSSL_CONF": str(policy)})
        self.assertEqual(self.status(self.connection()), 200)
        context = self.context()
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        with self.assertRaisesRegex(ssl.SSLError, "PROTOCOL_VERSION"):
            self.status(self.connection(context=context))

    def test_the_names_of_the_certificate_are_the_gateways_own(self):
        self.assertEqual(self.status(self.connection(), "/v1/voyages", Host=NAME), 200)
        self.assertEqual(self.status(self.connection(), "/v1/voyages", Host="other.test"), 403)

    def test_plain_http_is_told_the_fix(self):
        plain = http.client.HTTPConnection("127.0.0.1", self.gateway.port, timeout=TIMEOUT_S)
        self.addCleanup(plain.close)
        plain.request("GET", "/v1/voyages")
        self.assertEqual(json.load(plain.getresponse())["reason"], "https_required")

    def test_a_failed_handshake_is_counted(self):
        with self.assertRaises(ssl.SSLCertVerificationError):
            self.status(self.connection(context=ssl.create_default_context()))
        wait_until(lambda: b"bad_tls" in self.exchange("GET", "/metrics")[1], "the alert is counted")

    def test_a_renewal_needs_no_restart_and_spares_open_connections(self):
        earlier = self.connection()
        self.assertEqual(self.status(earlier), 200)
        chain, key = make_certificate(self.cluster.tmp, "renewed")
        key.replace(self.cluster.tmp / "served.key")
        self.assertEqual(self.status(self.connection()), 200)  # half of a renewal changes nothing
        chain.replace(self.cluster.tmp / "served.crt")

        def is_renewed():
            try:
                return self.status(self.connection()) == 200
            except ssl.SSLCertVerificationError:
                return False

        wait_until(is_renewed, "the new certificate is served")
        self.assertEqual(self.status(earlier), 200)

    def test_only_a_valid_certificate_replaces_another_and_its_end_is_reported(self):
        def served_end():
            connection = self.connection(context=ssl._create_unverified_context())
            connection.request("GET", "/metrics")
            return int(
                connection.getresponse()
                .read()
                .split(b"\nbreakwater_gateway_certificate_expiry_timestamp_seconds ")[1]
                .split()[0]
            )

        def causes():
            return [
                finding["cause"]
                for finding in self.cluster.ask("doctor", expect=None)["findings"]
                if "dates.crt" in finding["fix"]
            ]

        (chain, key), now, day, log = (
            make_certificate(self.cluster.tmp, "dates"),
            int(time.time()),
            86400,
            self.cluster.tmp / "dates.log",
        )
        date_certificate(chain, key, now - day, now + 15 * day)
        self.start_gateway("--tls-cert", chain, "--tls-key", key, stderr=self.enterContext(log.open("w")))
        for begin, text in (now - 2 * day, "expired at"), (now + day, "is not valid before"):
            date_certificate(chain, key, begin, begin + day)
            wait_until(lambda: text in log.read_text(), "the log says why it is refused")
        self.assertEqual((served_end(), causes()), (now + 15 * day, []))
        date_certificate(chain, key, time.time() + 1.5, now + 13 * day)
        wait_until(lambda: served_end() == now + 13 * day, "its time has come")
        self.assertEqual(causes(), ["certificate_expiring"])
        self.gateway.kill()
        self.assertEqual(causes(), [])

    def test_wrong_files_get_one_line(self):
        chain, (_, other_key) = self.cluster.tmp / "served.crt", make_certificate(self.cluster.tmp, "other")
        for words, text in (
            (("--tls-cert", chain), "give both"),
            (("--tls-cert", self.cluster.tmp / "none", "--tls-key", other_key), "cannot be read"),
            (("--tls-cert", chain, "--tls-key", other_key), "that certificate's key"),
        ):
            error = self.cluster.run("gateway", "--listen", "127.0.0.1:0", *words, expect=2).stderr
            self.assertEqual((text in error, len(error.splitlines())), (True, 1), error)
