"""A real group and its gateways, as processes that a test pauses, ends and starts again."""

import secrets
import signal

from rig import FREQUENT_CHECKPOINTS, TIMEOUT_S, wait_until

TIMERS = {"view_change_timeout_ms": 1000, "election_timeout_ms": 1000, "primary_term_ms": 3000}
# A short window makes replicas fall behind a checkpoint. Rounds leave their long holds behind.
SETTINGS = {**FREQUENT_CHECKPOINTS, "max_clock_skew_ms": 5000, "max_holds_per_client": 1_000_000}
DESK, OPERATOR = ["--reader", "reader"], ["--as", "desk-3", "--reader", "operator", "--operator", "operator"]
GATEWAYS = (
    [("desk-1", ["--as", "desk-1", *DESK])] * 2 + [("desk-2", ["--as", "desk-2", *DESK])] * 2 + [("operator", OPERATOR)]
)
GATEWAY_TIMEOUT_S = 2  # short, so that attempts outlive their 504
FIRST_GATEWAY_PORT = 100  # within the cluster's block of ports


class Process:
    """`words` are a command of the program. `child` is None while the process is meant to be down."""

    def __init__(self, cluster, name, words, log):
        self.cluster, self.name, self.words, self.log = cluster, name, words, log
        self.child, self.is_paused = None, False

    def start(self):
        with open(self.log, "ab") as log:
            self.child = self.cluster.begin(*self.words, stdout=log, stderr=log)

    def is_up(self):
        return self.child is not None and not self.is_paused

    def expect_alive(self):
        if self.child and self.child.poll() is not None:
            last_line = "".join(self.log.read_text(errors="replace").splitlines()[-1:])
            raise AssertionError(f"{self.name} ended by itself, with exit code {self.child.returncode}: {last_line}")

    def pause(self):
        self.child.send_signal(signal.SIGSTOP)
        self.is_paused = True

    def resume(self):
        if self.is_paused:
            self.child.send_signal(signal.SIGCONT)
            self.is_paused = False

    def end(self, how=signal.SIGKILL):
        """Returns the exit code."""
        self.child.send_signal(how)
        wait_until(lambda: self.child.poll() is not None, f"{self.name} stops")
        code = self.cluster.finish(self.child, expect=None).returncode
        self.child, self.is_paused = None, False
        return code


class GatewayProcess(Process):
    def __init__(self, cluster, name, port, words):
        self.address = f"127.0.0.1:{port}"
        super().__init__(
            cluster, name, ["gateway", "--listen", self.address, *words], cluster.tmp / f"gateway-{port}.log"
        )


class Service:
    """Makes a group in `cluster`, which is the rig's. `byzantine` is ID=STRATEGY."""

    def __init__(self, cluster, replicas=0, byzantine=None):
        self.cluster = cluster
        cluster.init(
            "--desks",
            3,
            "--fault-injection",
            *["--replicas", replicas] * bool(replicas),
            timers=TIMERS,
            settings=SETTINGS,
        )
        self.replicas = [
            Process(cluster, f"replica {n}", ["replica", "--id", n], cluster.replica_dir(n) / "log")
            for n in range(len(list(cluster.dir.glob("replica-*"))))
        ]
        self.byzantine_id = None
        if byzantine:
            number, _, strategy = byzantine.partition("=")
            assert strategy and number in map(str, range(len(self.replicas))), (
                "--byzantine takes a replica's id and a strategy, such as 0=random"
            )
            self.byzantine_id = int(number)
            self.replicas[self.byzantine_id].words += ["--byzantine", f"{number}={strategy}"]
        self.token, token_file = secrets.token_hex(16), cluster.tmp / "token"
        token_file.touch(0o600)
        token_file.write_text(self.token)
        self.gateways, self.gateways_of = [], {}
        for n, (client, options) in enumerate(GATEWAYS):
            gateway = GatewayProcess(
                cluster,
                f"gateway {n} of {client}",
                cluster.first_port + FIRST_GATEWAY_PORT + n,
                [*options, "--token-file", token_file, "--timeout", GATEWAY_TIMEOUT_S],
            )
            self.gateways.append(gateway)
            self.gateways_of.setdefault(client, []).append(gateway)
        self.processes = self.replicas + self.gateways

    def start_replicas(self):
        for replica in self.replicas:
            replica.start()
        self.wait_for_agreement()  # a replica that joins after the first booking looks as if it had lost its store

    def start(self):
        self.start_replicas()
        self.cluster.run("client", "add", "reader", "--role", "reader", "--timeout", TIMEOUT_S)
        for gateway in self.gateways:
            gateway.start()

    def expect_alive(self):
        for process in self.processes:
            process.expect_alive()

    def wait_for_agreement(self):
        try:
            self.cluster.wait_for_agreement(without=[self.byzantine_id])
        finally:
            self.expect_alive()
