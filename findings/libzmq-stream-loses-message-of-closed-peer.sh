#!/bin/sh
# Version: libzmq 4.3.5, through pyzmq 27.2.0, from conda-forge.
# Behaviour: a STREAM socket sends in two parts, the route and the data. If it learns between them that the peer has
# closed, the second send still succeeds, but the message is never released, not even with its context. If it learns that
# before the first part, the message is released. So a sender should do no work between the parts.
# It needs micromamba.
# Output seen:
#   closed before the route: released; closed after the route: never released
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/env" --override-channels --channel conda-forge \
  python=3.12 pyzmq=27.2.0 zeromq=4.3.5 >/dev/null

seen=$(
  "$work/env/bin/python" - <<'PY'
import socket, time, zmq

def close(peer):
    peer.close()
    time.sleep(0.3)  # until ZeroMQ has seen it

def fate(closes_first):
    data = zmq.Frame(b"x" * 100, track=True, copy=False)
    tracker = data.tracker
    with zmq.Context() as context, context.socket(zmq.STREAM) as server:
        server.linger = 0
        peer = socket.create_connection(("127.0.0.1", server.bind_to_random_port("tcp://127.0.0.1")))
        route = server.recv_multipart()[0]
        try:
            if closes_first:
                close(peer)
            server.send(route, zmq.SNDMORE | zmq.DONTWAIT)
            if not closes_first:
                close(peer)
            server.send(data, copy=False)
        except zmq.ZMQError:
            pass  # the route is gone
    del data
    time.sleep(0.5)
    return "released" if tracker.done else "never released"

print(f"closed before the route: {fate(True)}; closed after the route: {fate(False)}")
PY
)
echo "$seen"
[ "$seen" = "closed before the route: released; closed after the route: never released" ] ||
  {
    echo "the behaviour has changed" >&2
    exit 1
  }
