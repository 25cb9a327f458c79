"""A sender that puts each byte into a TLS record of its own pays for the records, and loses its connection."""

import contextlib
import re
import socket
import ssl
import struct
import subprocess
import time
import tomllib

from rig import TIMEOUT_S, ClusterTest, needs, wait_until

ED25519_KEY_HEADER = "302e020100300506032b657004220420"  # PKCS #8


def frame_of(size):
    return struct.pack("<II", size, 0) + bytes(size)


@needs("openssl")
class SmallRecords(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.init()
        self.replicas = tomllib.loads((self.cluster.dir / "cluster.toml").read_text())["replica"]

    def context_of(self, owner, protocol):
        """Returns a TLS context with the transport key in the directory `owner`."""
        seed = (self.cluster.dir / owner / "key").read_text().split()[-1]
        key = subprocess.check_output(
            ["openssl", "pkey", "-inform", "DER"], input=bytes.fromhex(ED25519_KEY_HEADER + seed)
        )
        file = self.cluster.tmp / "sender.pem"
        file.write_bytes(key)
        file.write_bytes(key + subprocess.check_output(["openssl", "req", "-x509", "-key", file, "-subj", "/CN=test"]))
        context = ssl.SSLContext(protocol)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(file)
        return context

    def expect_to_be_cut_off(self, connection, frame):
        """Repeats `frame`, a byte at a time. The frames alone would cost far less than a token bucket regains."""
        deadline = time.monotonic() + TIMEOUT_S
        with self.assertRaises((ConnectionError, ssl.SSLError)):
            while time.monotonic() < deadline:
                for at in range(len(frame)):
                    connection.send(frame[at : at + 1])

    def test_a_replica_charges_clients_and_peers(self):
        log = self.cluster.tmp / "log"
        self.cluster.begin("replica", "--id", 0, stderr=self.enterContext(log.open("w")))

        def connect(port):
            with contextlib.suppress(ConnectionRefusedError):
                return socket.create_connection(("127.0.0.1", self.replicas[0][port]), TIMEOUT_S)
            return None

        for owner, port, size, named in (
            ("clients/desk-2", "client_port", 4088, r"client \d+"),
            ("replica-1", "replica_port", 4088, "replica 1"),
            ("replica-2", "replica_port", 8 << 20, "replica 2"),  # this frame never ends
        ):
            with self.subTest(owner):
                context = self.context_of(owner, ssl.PROTOCOL_TLS_CLIENT)
                with context.wrap_socket(wait_until(lambda port=port: connect(port), "it listens")) as connection:
                    self.expect_to_be_cut_off(connection, frame_of(size))
                wait_until(lambda named=named: re.search(named + " floods", log.read_text()), "the log names it")

    def test_a_client_charges_replicas(self):
        context = self.context_of("replica-0", ssl.PROTOCOL_TLS_SERVER)
        with socket.create_server(("127.0.0.1", self.replicas[0]["client_port"])) as listener:
            listener.settimeout(TIMEOUT_S)
            self.cluster.begin_replica(1)  # or the client would not try
            client = self.cluster.begin("book", "--timeout", 2 * TIMEOUT_S, "show", "--booking", 1)
            with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
                connection.sendall(b"welcome\n")
                self.expect_to_be_cut_off(connection, frame_of(4088))
        self.assertIsNone(client.poll())
