#!/bin/sh
# Version: libzmq 4.3.5, through pyzmq 27.2.0, from conda-forge.
# Behaviour: a STREAM socket reports a peer's disconnect as an empty message (zmq_socket(3)). If the connection's queue is
# exactly at ZMQ_RCVHWM at that moment, the report is dropped, although the high-water mark never drops data. So a server
# that keeps state for each connection needs a bound of its own on that state.
# The peer here connects, writes two or three times, and closes. The mark is 4. It needs micromamba.
# Output seen (the first empty message reports the connect):
#   2 writes: '' 'x' 'x' ''; 3 writes: '' 'x' 'x' 'x'
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge \
  python=3.12 pyzmq=27.2.0 zeromq=4.3.5 >/dev/null

seen=$(
  "$work/env/bin/python" - <<'PY'
import socket, time, zmq

def received(writes):
    with zmq.Context() as context, context.socket(zmq.STREAM) as server:
        server.rcvhwm, server.linger = 4, 0
        port = server.bind_to_random_port("tcp://127.0.0.1")
        with socket.create_connection(("127.0.0.1", port)) as peer:
            for _ in range(writes):
                peer.send(b"x")
                time.sleep(0.3)  # so that each write becomes one message
        time.sleep(0.3)
        while server.poll(1000):
            yield repr(server.recv_multipart()[1].decode())

print("; ".join(f"{writes} writes: " + " ".join(received(writes)) for writes in (2, 3)))
PY
)
echo "$seen"
[ "$seen" = "2 writes: '' 'x' 'x' ''; 3 writes: '' 'x' 'x' 'x'" ] || {
  echo "the behaviour has changed" >&2
  exit 1
}
