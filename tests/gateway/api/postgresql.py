"""A real PostgreSQL, a real PgBouncer, and a proxy that breaks connections at a commit."""

import contextlib
import glob
import itertools
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess
import tempfile
import threading

from rig import free_port, tool, wait_until

AS_USER = {"user": "nobody"} if os.getuid() == 0 else {}  # the servers refuse to run as root
INITDB = next(iter(glob.glob("/usr/lib/postgresql/*/bin/initdb")), None) or shutil.which("initdb")
PGBOUNCER = tool("pgbouncer")


def why_no_postgresql():
    if os.environ.get("BREAKWATER_HAS_LIBPQ") == "0":
        return "PostgreSQL, because the program was built without libpq"
    return None if INITDB else "PostgreSQL, because its server is not installed (Debian: scripts/setup --test-tools)"


class Postgresql:
    def __init__(self):
        self.programs = pathlib.Path(INITDB).resolve().parent
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="breakwater-postgresql-"))
        self.port, self.numbers = free_port(), itertools.count()
        if AS_USER:
            shutil.chown(self.dir, "nobody")
        subprocess.run(
            [INITDB, "-D", "data", "-U", "site", "-A", "trust", "-N"],
            check=True,
            stdout=subprocess.DEVNULL,
            cwd=self.dir,
            **AS_USER,
        )
        (self.dir / "data/pg_hba.conf").write_text(
            "host all site 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"
        )
        self.start()

    def start(self):
        self.server = self.serve(
            self.port, self.programs / "postgres", "-D", "data", "-k", "", "-h", "127.0.0.1", "-p", str(self.port), "-F"
        )

    def serve(self, port, *words):
        server = subprocess.Popen(words, stderr=subprocess.DEVNULL, cwd=self.dir, **AS_USER)
        wait_until(
            lambda: (
                subprocess.run([self.programs / "pg_isready", "-q", "-d", self.url("postgres", port)]).returncode == 0
            ),
            "it listens",
        )
        return server

    def stop(self):
        self.server.send_signal(signal.SIGINT)
        self.server.wait()

    def close(self):
        self.stop()
        shutil.rmtree(self.dir)

    def url(self, database, port=None):
        return f"postgresql://site@127.0.0.1:{port or self.port}/{database}?sslmode=disable"

    def rows(self, url, sql):
        out = subprocess.check_output([self.programs / "psql", "-XAtq", "-c", sql, url], text=True)
        return [tuple(line.split("|")) for line in out.splitlines()]

    def new_database(self):
        name = f"books{next(self.numbers)}"
        self.rows(self.url("postgres"), f"CREATE DATABASE {name}")
        return name

    def start_pool(self):
        """Returns its process and its port. With one connection to the server, all clients share one session."""
        port = free_port()
        (self.dir / "users").write_text('"site" ""\n')
        (self.dir / "pool.ini").write_text(
            f"[databases]\n* = host=127.0.0.1 port={self.port}\n[pgbouncer]\nlisten_addr=127.0.0.1\n"
            f"listen_port={port}\n"
            "unix_socket_dir=\nauth_type=trust\nauth_file=users\npool_mode=transaction\ndefault_pool_size=1\n"
        )
        for name in ("users", "pool.ini"):
            (self.dir / name).chmod(0o644)
        return self.serve(
            port, shutil.copy(PGBOUNCER, self.dir), "pool.ini"
        ), port  # its user may not reach build/tools


class CommitCutter:
    """A proxy for one client at a time.

    At each COMMIT it takes the next of `plan`: "lose" it, "hide" its answer, or "pass" it.
    """

    def __init__(self, server_port, plan):
        self.server_port, self.plan = server_port, list(plan)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def serve(self):
        with contextlib.suppress(OSError):
            while True:
                with (
                    self.listener.accept()[0] as client,
                    socket.create_connection(("127.0.0.1", self.server_port)) as server,
                ):
                    self.relay(client, server)

    def relay(self, client, server):
        while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
            step = self.plan.pop(0) if source is client and b"COMMIT\0" in data and self.plan else "pass"
            if step != "lose":
                (server if source is client else client).sendall(data)
            if step == "hide":
                server.recv(65536)
            if step != "pass":
                return
