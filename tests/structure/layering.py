"""Who may include whom: the table of docs/architecture.md as a check."""
import pathlib
import re

ALLOWED = {
    "replication": set(),
    "crypto": {"replication"},
    "chain": {"replication", "crypto"},
    "booking": {"replication", "crypto"},
    "pbft": {"replication", "crypto"},
    "raft": {"replication", "crypto"},
    "store": {"replication", "crypto"},
    "replica": {"replication", "crypto", "chain", "store"},
    "adversary": {"replication", "crypto", "chain", "pbft", "raft", "replica"},
    "events": {"replication", "crypto", "chain", "booking", "pbft", "raft", "replica"},
    "net": {"replication", "crypto", "chain", "pbft", "raft"},
    "node": {"replication", "crypto", "chain", "booking", "pbft", "raft", "store", "replica", "adversary", "events", "net",
             "audit"},
    "audit": {"replication", "crypto", "chain", "booking", "pbft", "raft", "store", "replica"},
    "client": {"replication", "crypto", "chain", "net"},
    "sim": {"replication", "crypto", "chain", "booking", "pbft", "raft", "store", "replica", "adversary", "audit"},
    "bench": {"replication", "crypto", "chain", "booking", "pbft", "raft", "store", "replica", "adversary", "net", "audit", "sim"},
    "cluster": {"replication", "crypto", "chain", "booking", "pbft", "raft", "store", "replica", "net", "node", "audit", "client"},
}
ALLOWED["bench/live"] = set(ALLOWED)
ALLOWED["feed"] = {"replication", "crypto", "booking", "node", "cluster"}
ALLOWED["gateway"] = {"replication", "crypto", "chain", "booking", "adversary", "events", "net", "node", "cluster", "feed"}
ALLOWED["cli"] = set(ALLOWED)
# Narrower than the folder: net knows pbft's messages, not its engine.
ONLY_HEADERS = {("net", "pbft"): {"pbft/messages.hpp", "pbft/limits.hpp"},
                ("net", "raft"): {"raft/messages.hpp", "raft/entry.hpp"}}
# Third-party headers that one folder alone may use.
ONLY_USER = {"sodium.h": "crypto", "sodium/": "crypto", "lmdb.h": "store", "zmq.hpp": "net", "zmq.h": "net",
             "boost/": "gateway", "sqlite3.h": "feed", "libpq-fe.h": "feed"}
JSON_USERS = {"events", "feed", "gateway", "cli"}
CLI11_USER = "app/cli/parser/command_line.cpp"
# node/ gets its clocks from outside.
READS_CLOCK = re.compile(r"[cC]lock::now\(|\b(?:clock_gettime|gettimeofday|kSystemClocks)\b|\btime\((?:nullptr|0|&)")
# An engine is a pure state machine. Neither pbft/ nor the code that it builds on may include these.
NO_WORLD = {"thread", "mutex", "atomic", "chrono", "random", "fstream", "iostream", "filesystem", "ctime", "unistd.h",
            "unordered_map", "unordered_set"}
PURE = {"replication", "chain", "booking", "pbft", "raft"}
# The exception is the map that cannot be iterated.
UNORDERED = ("core/hash_map.hpp", "unordered_map")
# This file changes often. If a header included it, each change would recompile everything.
NOT_IN_HEADERS = "core/mutant.hpp"

INCLUDE = re.compile(r'^\s*#\s*include\s+["<]([^">]+)[">]', re.MULTILINE)


def room_of(path):
    """The innermost folder of the table that holds `path`, or None."""
    return max((folder for folder in ALLOWED if path.startswith(folder + "/")), key=len, default=None)


def violations(root):
    """Lines that name each forbidden include under `root`."""
    found = []
    root = pathlib.Path(root)
    for folder, allowed in ALLOWED.items():
        for file in sorted([*root.glob(f"{folder}/**/*.hpp"), *root.glob(f"{folder}/**/*.cpp")]):
            name = file.relative_to(root)
            if room_of(name.as_posix()) != folder:
                continue
            text = file.read_text(encoding="utf-8")
            if folder in {"node", "replica", *PURE} and file.name != "clocks.hpp" and READS_CLOCK.search(text):
                found.append(f"{name} reads a clock: use app/node/os/clocks.hpp")
            for included in INCLUDE.findall(text):
                top = room_of(included)
                if included.startswith((".", "tests/")) or "/../" in included:
                    found.append(f"{name} includes {included}: use a path from the root, and nothing from tests/")
                if included.startswith("CLI/") and name.as_posix() != CLI11_USER:
                    found.append(f"{name} includes {included}: only {CLI11_USER} may")
                if included.startswith("nlohmann/") and folder not in JSON_USERS:
                    found.append(f"{name} includes {included}: only {', '.join(sorted(JSON_USERS))} may")
                only_user = ONLY_USER.get(included) or ONLY_USER.get(included.split("/")[0] + "/")
                if only_user not in (None, folder):
                    found.append(f"{name} includes {included}: only {only_user}/ may")
                if folder in PURE and included in NO_WORLD and (name.as_posix(), included) != UNORDERED:
                    found.append(f"{name} includes <{included}>: {folder}/ has no clock, thread, chance or I/O")
                if included == NOT_IN_HEADERS and file.suffix == ".hpp":
                    found.append(f"{name} includes {included}: only source files may")
                if top in (None, folder):
                    continue
                if top not in allowed:
                    found.append(f"{name} includes {included}: {folder}/ may not use {top}/")
                narrow = ONLY_HEADERS.get((folder, top))
                if narrow is not None and included not in narrow:
                    found.append(f"{name} includes {included}: of {top}/ only {', '.join(sorted(narrow))}")
    return found
