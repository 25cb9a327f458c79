"""Who may include whom. docs/architecture.md says what each folder holds."""
import pathlib
import re

PUBLIC = "include"  # included as "breakwater/NAME.hpp"
BASE = {PUBLIC, "core", "crypto"}
ENGINES = {"pbft", "raft"}
NET = {"net", "net/codec", "net/transport"}
REPLICA = {"core/admission", "store", "replica", "replica/reconfig"}
# What each layer may include. A subfolder that is not listed belongs to the layer around it.
ALLOWED = {
    PUBLIC: set(),
    "core": {PUBLIC},
    "core/admission": {PUBLIC, "core"},
    "crypto": {PUBLIC, "core"},
    "booking": BASE,
    "pbft": BASE | {"core/admission"},
    "raft": BASE | {"core/admission"},
    "store/files": BASE,
    "store": BASE,
    "store/lmdb": BASE | {"store", "store/files"},
    "store/wal": BASE | {"store", "store/files", "store/lmdb"},
    "replica/reconfig": BASE | {"core/admission"},
    "replica": BASE | REPLICA,
    "sdk/audit": BASE | REPLICA | ENGINES | {"booking", "sdk/verify"},
    "net/codec": BASE | ENGINES | {"replica/reconfig", "net/transport"},
    "net/transport": BASE,
    "net": BASE | NET | {"replica/reconfig"},
    "sdk/config": BASE | {"booking", "pbft", "replica/reconfig", "net/transport", "store/files"},
    "sdk/verify": BASE | {"booking", "pbft", "replica/reconfig", "sdk/config"},
    "sdk/client": BASE | NET | {"booking", "replica/reconfig", "sdk/config", "store/files"},
    "sdk/examples": {PUBLIC},
    "faults": set(),
    "faults/adversary": BASE | REPLICA | ENGINES,
    "faults/sim": BASE | REPLICA | ENGINES | {"booking", "sdk/audit", "faults/adversary", "sdk/verify"},
    "app/events": BASE | REPLICA | ENGINES | {"booking", "store/files", "faults/adversary"},
}
ALLOWED["faults/scenario"] = ALLOWED["faults/sim"] | {"faults/sim"}
RUNTIME = BASE | REPLICA | ENGINES | NET | {"booking", "store/files", "store/lmdb", "store/wal", "sdk/config", "sdk/verify"}
ALLOWED["app/node"] = RUNTIME | {"app/events", "faults/adversary", "faults/scenario"}
ALLOWED["app/admin"] = RUNTIME | {"app/node", "sdk/audit", "sdk/client"}
ALLOWED["app/feed"] = RUNTIME | {"app/node", "app/admin", "sdk/client"}
ALLOWED["app/gateway"] = RUNTIME | {"app/node", "app/admin", "app/events", "app/feed", "faults/adversary", "sdk/client"}
ALLOWED["app/scenario"] = ALLOWED["app/gateway"] | {"app/gateway", "faults/sim", "faults/scenario", "sdk/audit"}
ALLOWED["bench"] = RUNTIME | {"faults/sim"}
ALLOWED["bench/live"] = RUNTIME | {"app/node", "app/admin", "bench", "sdk/audit", "sdk/client"}
ALLOWED["cli"] = set(ALLOWED) - {"sdk/examples"}
# Narrower than the layer: the codec knows the engines' messages, not the engines.
ONLY_HEADERS = {("net/codec", "pbft"): {"pbft/messages.hpp", "pbft/limits.hpp"},
                ("net/codec", "raft"): {"raft/messages.hpp", "raft/entry.hpp"},
                ("sdk/config", "net/transport"): {"net/transport/transport.hpp"}}
# Third-party headers, by how their names begin, and the only places that may include them.
ONLY_USERS = {"sodium": ("crypto/",), "lmdb.h": ("store/lmdb/",), "zmq.h": ("net/transport/",),
              "openssl/": ("net/transport/", "app/gateway/http/"),
              "boost/": ("app/gateway/http/",), "sqlite3.h": ("app/feed/",), "libpq-fe.h": ("app/feed/",),
              "nlohmann/": ("app/", "bench/report/"), "spdlog/": ("app/",), "CLI/": ("cli/parser/command_line.cpp",),
              "toml++/": ("sdk/config/", "faults/scenario/")}
# An engine is a pure state machine. Neither pbft/ nor the code that it builds on may include these.
IMPURE_HEADERS = {"thread", "mutex", "atomic", "chrono", "random", "fstream", "iostream", "filesystem", "ctime", "unistd.h",
                  "unordered_map", "unordered_set"}
PURE = {"core", "core/admission", "replica/reconfig", "booking", "pbft", "raft"}
# These layers get their clocks from outside.
NO_CLOCK = PURE | {"replica", "app/node"}
READS_CLOCK = re.compile(r"[cC]lock::now\(|\b(?:clock_gettime|gettimeofday|kSystemClocks)\b|\btime\((?:nullptr|0|&)")
BOOKING_WORD = re.compile(r"(?i)(?<![a-z])(?:booking|desk|suite|voyage)")
# This file changes often. If a header included it, each change would recompile everything.
NOT_IN_HEADERS = "core/mutant.hpp"

INCLUDE = re.compile(r'^\s*#\s*include\s+["<]([^">]+)[">]', re.MULTILINE)


def layer_of(path):
    """The innermost folder of the table that holds `path`, or None."""
    if path.startswith("breakwater/"):
        return PUBLIC
    return max((folder for folder in ALLOWED if path.startswith(folder + "/")), key=len, default=None)


def why_forbidden(name, layer, included):
    """Says why the file `name` may not include `included`, or returns None."""
    other = layer_of(included)
    if included.startswith((".", "tests/")) or "/../" in included:
        return "use a path from the root, and nothing from tests/"
    for prefix, users in ONLY_USERS.items():
        if included.startswith(prefix) and not name.startswith(users):
            return f"only {', '.join(users)} may"
    if layer == PUBLIC and other is None and not included.replace("_", "").isalpha():
        return "a public header needs only the standard library"
    if layer in PURE and included in IMPURE_HEADERS:
        return f"{layer}/ has no clock, thread, randomness or I/O"
    if included == NOT_IN_HEADERS and name.endswith(".hpp"):
        return "only source files may"
    if (name, included) == (NOT_IN_HEADERS, "core/mutant_list.hpp"):
        return None  # the one list of mutants names faults in all layers
    if other not in (None, layer, *ALLOWED[layer]):
        return f"{layer}/ may not use {other}/"
    if included not in ONLY_HEADERS.get((layer, other), [included]):
        return f"of {other}/ only {', '.join(sorted(ONLY_HEADERS[layer, other]))}"
    return None


def violations(root):
    """Returns one line for each broken rule under `root`."""
    found = []
    root = pathlib.Path(root)
    for file in sorted({file for layer in ALLOWED for file in root.glob(f"{layer}/**/*.[ch]pp")}):
        name, text = file.relative_to(root).as_posix(), file.read_text(encoding="utf-8")
        layer = layer_of(name)
        if layer in NO_CLOCK and file.name != "clocks.hpp" and READS_CLOCK.search(text):
            found.append(f"{name} reads a clock: use app/node/os/clocks.hpp")
        if name.startswith("core/") and (word := BOOKING_WORD.search(text)):
            found.append(f"{name} says '{word[0]}': core/ knows nothing of bookings")
        found += [f"{name} includes {included}: {why}" for included in INCLUDE.findall(text)
                  if (why := why_forbidden(name, layer, included))]
    return found
