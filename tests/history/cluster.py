"""A real group and its gateways. Each process is started, paused and killed by its process id."""
import json
import re
import secrets
import shutil
import signal
import subprocess
import threading
import time

TIMEOUT_S = 120
# Short windows make replicas fall behind a checkpoint. Rounds leave their long holds behind.
SETTINGS = {"checkpoint_interval": 16, "log_window": 64, "view_change_timeout_ms": 1000, "max_clock_skew_ms": 5000,
            "election_timeout_ms": 1000, "primary_term_ms": 3000, "max_holds_per_client": 1_000_000}
# For each client, the options of its gateways.
GATEWAYS = {"desk-1": [["--as", "desk-1", "--reader", "reader"]] * 2,
            "desk-2": [["--as", "desk-2", "--reader", "reader"]] * 2,
            "operator": [["--as", "desk-3", "--reader", "operator", "--operator", "operator"]]}
GATEWAY_TIMEOUT_S = 2  # short, so that attempts outlive their 504


class Failure(Exception):
    """The group broke one of its guarantees."""


def wait_until(condition, failure):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(failure)
        time.sleep(0.1)


class Process:
    def __init__(self, name, words, log):
        self.name, self.words, self.log = name, words, log
        self.child, self.is_paused = None, False  # `child` is None while it is meant to be down

    def start(self, stdout=None):
        with open(self.log, "ab") as log:
            self.child = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stdout=stdout or log, stderr=log,
                                          start_new_session=True)

    def is_up(self):
        return self.child is not None and not self.is_paused

    def expect_alive(self):
        if self.child and self.child.poll() is not None:
            last_line = "".join(self.log.read_text(errors="replace").splitlines()[-1:])
            raise Failure(f"{self.name} ended by itself, with exit code {self.child.returncode}: {last_line}")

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
        try:
            code = self.child.wait(TIMEOUT_S)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} does not stop") from None
        self.child, self.is_paused = None, False
        return code


class Gateway(Process):
    address = None  # None until it listens

    def start(self):
        super().start(subprocess.PIPE)
        threading.Thread(target=self.read_address, args=[self.child], daemon=True).start()

    def read_address(self, child):
        with child.stdout:
            for line in child.stdout:
                self.address = json.loads(line)["url"].removeprefix("http://")

    def end(self, how=signal.SIGKILL):
        self.address = None  # another process may get the port
        return super().end(how)


class Cluster:
    def __init__(self, program, work_dir, engine, replicas=0, byzantine=None):
        """`byzantine` is ID=STRATEGY. Raises ValueError if the program refuses the arguments."""
        self.dir, self.engine = work_dir / "cluster", engine
        self.program = shutil.copy2(program, work_dir / "breakwater")  # a copy, so that a rebuild does not affect it
        size = ["--replicas", replicas] if replicas else []
        if error := self.ask("init", "--desks", 3, "--engine", engine, "--fault-injection", *size).get("error"):
            raise ValueError(error)
        config = (self.dir / "cluster.toml").read_text()
        for name, value in SETTINGS.items():
            config = re.sub(rf"(?m)^{name} = .*", f"{name} = {value}", config)
        (self.dir / "cluster.toml").write_text(config)
        self.replicas = [Process(f"replica {n}", self.words("replica", "--id", n), self.dir / f"replica-{n}" / "log")
                         for n in range(len(list(self.dir.glob("replica-*"))))]
        self.liar = None
        if byzantine:
            number, _, strategy = byzantine.partition("=")
            if not strategy or number not in map(str, range(len(self.replicas))):
                raise ValueError("--byzantine takes a replica's id and a strategy, such as 0=random")
            self.liar = int(number)
            self.replicas[self.liar].words += ["--byzantine", strategy]
        self.token, token_file = secrets.token_hex(16), work_dir / "token"
        token_file.touch(0o600)
        token_file.write_text(self.token)
        common = ["--listen", "127.0.0.1:0", "--token-file", token_file, "--timeout", GATEWAY_TIMEOUT_S, "--json"]
        self.gateways_of = {client: [Gateway(f"gateway {client}/{n}", self.words("gateway", *options, *common),
                                             work_dir / f"gateway-{client}-{n}.log") for n, options in enumerate(each)]
                            for client, each in GATEWAYS.items()}
        self.gateways = sum(self.gateways_of.values(), [])
        self.processes = self.replicas + self.gateways

    def words(self, *words):
        return [str(word) for word in [self.program, *words, "--dir", self.dir]]

    def ask(self, *words):
        """Runs a command, and returns its JSON, or {"error": text}."""
        done = subprocess.run(self.words(*words, "--json"), capture_output=True, text=True, start_new_session=True)
        try:
            return json.loads(done.stdout)
        except json.JSONDecodeError:
            return {"error": done.stderr.strip()}

    def start(self):
        for replica in self.replicas:
            replica.start()
        # A replica that joins after the first booking would be treated as one that lost its store.
        wait_until(self.is_in_sync, "the group did not start")
        if error := self.ask("client", "add", "reader", "--role", "reader", "--timeout", TIMEOUT_S).get("error"):
            raise Failure(f"client add: {error}")
        for gateway in self.gateways:
            gateway.start()

    def expect_alive(self):
        for process in self.processes:
            process.expect_alive()

    def is_in_sync(self):
        self.expect_alive()
        correct = [one for one in self.ask("status").get("replicas", []) if one["id"] != self.liar]
        return (len(correct) == len(self.replicas) - (self.liar is not None)
                and all(one["up"] for one in correct)
                and len({(one.get("executed"), one.get("state_digest")) for one in correct}) == 1)

    def kill(self):
        for process in self.processes:
            if process.child:
                process.end()
