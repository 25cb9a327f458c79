"""Unauthenticated peers write garbage to every port. The group must still answer every client."""

import contextlib
import random
import re
import socket
import ssl

from rig import FREQUENT_CHECKPOINTS, TIMEOUT_S, ClusterTest
from rig.replay import Replay, expect_certified

TLS_HANDSHAKE = b"\x16"  # the first byte of such a record; an alert has another


def client_hello():
    output = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(
            ssl.MemoryBIO(), output, server_hostname="replica"
        ).do_handshake()
    return output.read()


def send_garbage(ports, hello, rng):
    """Has one connection to each port at the same time. Returns how many bytes it sent."""
    sent = 0
    with contextlib.ExitStack() as connections:
        for port in ports:
            with contextlib.suppress(OSError):  # a replica may hang up at any time, and may not read at all
                connection = connections.enter_context(socket.create_connection(("127.0.0.1", port), timeout=0.2))
                for piece in [hello] * rng.randrange(2) + [
                    rng.randbytes(rng.randint(1, 4096)) for _ in range(rng.randrange(4))
                ]:
                    sent += connection.send(piece)
    return sent


class Garbage(ClusterTest):
    def test_random_bytes_on_every_port(self):
        self.cluster.init(settings=FREQUENT_CHECKPOINTS)
        self.cluster.start()
        ports = list(map(int, re.findall(r"_port = (\d+)", (self.cluster.dir / "cluster.toml").read_text())))
        self.assertEqual(len(ports), 8)
        hello = client_hello()  # it makes the receiver read on, so that the garbage reaches deeper code
        with socket.create_connection(("127.0.0.1", ports[0]), timeout=TIMEOUT_S) as connection:
            connection.sendall(hello)
            self.assertEqual(connection.recv(1), TLS_HANDSHAKE)

        replay, rng, sent = Replay(self.cluster, 6, 150, "--desks", 4), random.Random(1), 0
        while not replay.has_ended() and sent < 16 << 20:
            sent += send_garbage(ports, hello, rng)
        replay.expect_all_answered()
        self.assertGreater(sent, 1000)
        self.cluster.wait_for_agreement()
        self.assertTrue(self.cluster.ask("status")["quorum_healthy"])
        self.assertEqual(len(self.cluster.processes()), 4)
        expect_certified(self.cluster)
