"""What operators and callers do. A step works in any state, or does nothing, so any part of a history is a history."""

import dataclasses
import shutil
import time
from collections.abc import Callable

from history.operators.claims import bookings_in
from history.operators.group import Export, eventually, expect_success
from history.operators.ledger import expect

# A low and a high value for each setting. The timeouts leave room for a busy machine.
SETTINGS = {
    "checkpoint_interval": (4, 256),
    "log_window": (256, 1024),
    "max_batch_requests": (1, 64),
    "pipeline": (1, 16),
    "tick_ms": (5, 25),
    "archive_retention": (100_000, 10**9),
    "archive_mib": (64, 10**6),
    "max_clock_skew_ms": (3000, 10_000),
    "max_hold_seconds": (60, 10**6),
    "max_holds_per_client": (2, 5000),
    "max_suites": (100, 10**8),
    "idempotency_window": (12, 3600),
    "idempotency_table_bytes": (65_536, 2**30),
    "operators_needed": (1, 2),
    "view_change_timeout_ms": (700, 2500),
    "view_change_timeout_cap_ms": (4000, 40_000),
    "primary_term_ms": (500, 60_000),
    "verify_threads": (0, 2),
    "election_timeout_ms": (600, 1500),
    "heartbeat_ms": (25, 150),
}
MEMBER = range(7)  # an index into the present members
EITHER = (False, True)
SUITES = 2000


@dataclasses.dataclass
class Step:
    run: Callable
    choices: dict  # for each argument: a sequence of values, a set from which to take a list, or SETTINGS
    weight: int
    needs_quorum: bool  # if the group need not work, the operator first repairs it


STEPS = {}


def step(weight=1, needs_quorum=True, **choices):
    def register(function):
        STEPS[function.__name__] = Step(function, choices, weight, needs_quorum)
        return function

    return register


@step(
    0,
    False,
    engine=("pbft", "pbft", "raft"),
    extra=(0, 0, 1, 2),
    edits=SETTINGS,
    volume=("ext4", "xfs", "btrfs"),
    is_old=(False, False, False, True),
)
def create_group(world, engine, extra, edits, volume, is_old):
    """Each history begins with this. Before the first start, the operator may edit the settings by hand."""
    group = world.group
    if world.volume:
        group.note(f"# all files are on one volume with {volume}")
    replicas = extra + (4 if engine == "pbft" else 3)
    group.run(f"init --fault-injection --engine {engine} --replicas {replicas} --base-port {group.cluster.first_port}")
    group.read_cluster_file()
    world.latest_protocol_version = group.protocol_version
    edits = {name: value for name, value in fitting(group, edits).items() if name not in NOT_AT_FIRST}
    if is_old:
        edits["rules"] = 6  # the protocol version of release 2.0.0
    if edits:
        group.note(f"# edit cluster/cluster.toml: {edits}")
        group.cluster.set(**edits)
        group.read_cluster_file()

    group.run("start --detach")
    group.run("status --wait")
    for name, role in (("deputy", "operator"), ("site", "desk"), ("site-reader", "reader")):
        group.run(f"client add {name} --role {role}")
    group.run(f"book --as operator open --voyage V --class C --suites {SUITES}")
    go_live(world)


def go_live(world):
    """Makes the group's first backup, and starts the gateway."""
    group = world.group
    group.run("status --wait")
    (group.home / "backup-0").unlink(missing_ok=True)
    group.run("store export --id 0 backup-0")
    group.backups.append(Export("backup-0", 0))
    world.site.start()


NOT_AT_FIRST = ("operators_needed", "max_suites")  # the group could not admit its clients, or open its voyage


def fitting(group, settings):
    """Leaves out the other engine's settings, and keeps two checkpoints in the log window."""
    settings = {name: value for name, value in settings.items() if name in group.settings}
    after = group.settings | settings
    if after["log_window"] < 2 * after["checkpoint_interval"]:
        settings["checkpoint_interval"] = after["log_window"] // 2
    return settings


# Callers


@step(4, count=(3, 150, 600), holds=EITHER)
def sell(world, count, holds):
    site = world.site
    world.group.note(f"# {count} callers {'hold a suite and confirm it' if holds else 'reserve a suite'}")
    wish = {"hold_s": 60} if holds else {}
    booked = site.complete_all([site.new_booking(**wish) for _ in range(count)])
    if holds:
        site.complete_all([site.new_call(call.booking, "POST", "/confirm") for call in booked])


@step(2, count=(1, 100), cancels=EITHER)
def finish_bookings(world, count, cancels):
    world.group.note(f"# the first {count} callers {'cancel' if cancels else 'confirm'}")
    request = ("DELETE",) if cancels else ("POST", "/confirm")
    sure, _ = world.ledger.bookings()
    world.site.complete_all([world.site.new_call(booking, *request) for booking in sorted(sure)[:count]])


@step(2)
def repeat_with_new_deadlines(world):
    upgrade_protocol(world)  # version 6 does not promise to renew the key
    world.group.note("# callers repeat their calls with the same keys and new deadlines")
    calls = [call for call in world.ledger.calls if call.slot and time.time() < call.remembered_until]
    world.renewed = calls[:: len(calls) // 8 + 1]
    for call in world.renewed:
        call.deadlines.append(world.site.new_deadline())
    world.site.complete_all(world.renewed)


@step(needs_quorum=False, seconds=(3, 10))
def wait(world, seconds):
    world.group.note(f"sleep {seconds}")
    time.sleep(seconds)


@step(needs_quorum=False)
def restart_gateway(world):
    world.site.stop()
    world.site.start()


# Changes of the group


def change(world, command):
    """A group with faults may refuse a change; the operator then repairs it, and tries again."""
    group = world.group
    with world.site.busy():
        done = group.propose(f"{command} --timeout 15")
    if done.returncode != 0 and group.doubtful():
        if done.returncode != 3:
            shown = group.query("group show").json["configurations"]
            expect(len(shown) == group.configuration, "a refused change has not happened", done.stderr)
            group.attempt("group cancel")
        group.repair()
        done = group.propose(command)
    expect_success(command, done)
    group.read_cluster_file()


@step(6, settings=SETTINGS)
def set_settings(world, settings):
    if settings := fitting(world.group, settings):
        change(world, "group change" + "".join(f" --set {name}={value}" for name, value in settings.items()))
        shown = world.group.query("group show").json["configurations"][-1]["settings"]
        expect(settings.items() <= shown.items(), "a change sets its settings", shown)


@step()
def add_member(world):
    if len(world.group.members) < len(MEMBER):
        world.group.heal_links()  # the newcomer would not know of the cut
        change(world, f"group change --add {world.group.new_address()}")


@step(member=MEMBER)
def remove_member(world, member):
    group, number = world.group, world.group.member(member)
    if len(group.members) > (4 if group.engine == "pbft" else 3):
        if group.doubtful() - {number}:  # the smaller group may tolerate fewer faults
            group.repair()
        group.heal_links()
        change(world, f"group change --remove {number}")
        retire(group, number, shutil.copytree)


def retire(group, number, transfer):
    group.attempt(f"stop --id {number}")
    machine = group.new_machine("retired")
    group.note(f"# {machine}/ gets cluster/replica-{number}")
    transfer(group.cluster.replica_dir(number), group.home / machine / f"replica-{number}")
    group.retired.append((machine, number))


@step(member=MEMBER)
def move_port(world, member):
    change(world, f"group change --move {world.group.member(member)}={world.group.new_address()}")


@step(2, member=MEMBER)
def move_host(world, member):
    """The new host's directory then takes the old one's place, so that the other steps find it."""
    group, number = world.group, world.group.member(member)
    group.repair()
    host = group.new_machine("host")
    command = f"replica --first-start --id {number} --host {group.new_address()}"
    group.note(f"breakwater {command} --dir {host} &")
    with open(group.home / host / "log", "w") as log:
        newcomer = group.cluster.begin(*command.split(), dir=group.home / host, stdout=log, stderr=log)
    request = f"{host}/replica-{number}.request"
    eventually(lambda: expect((group.home / request).exists(), "a new replica writes its request", request))
    change(world, f"group change --request {request}")
    group.run("status --wait")

    newcomer.terminate()
    group.cluster.finish(newcomer, expect=None)
    retire(group, number, shutil.move)
    group.note(f"kill %%; mv {host}/replica-{number} cluster/")
    shutil.move(group.home / host / f"replica-{number}", group.dir)
    group.lacks_stores = True
    group.start(number)


@step(member=MEMBER, by_request=EITHER)
def lose_disk(world, member, by_request):
    group, number = world.group, world.group.member(member)
    if group.doubtful() - {number}:
        group.repair()
    group.stop(number, kills=True)
    group.note(f"rm -r cluster/replica-{number}/store")
    shutil.rmtree(group.cluster.replica_dir(number) / "store")
    replace(group, number, by_request)


def replace(group, number, by_request=False):
    group.lacks_stores = True
    group.heal_links()
    if by_request:
        request = group.new_name("request")
        group.run(f"group request {request} --id {number} --lost")
    command = f"group change --request {request}" if by_request else f"group change --replace {number}"
    expect_success(command, group.propose(command))
    group.down.discard(number)


@step(member=MEMBER, dry_run=EITHER)
def rotate_member(world, member, dry_run):
    group, before = world.group, world.group.configuration
    absent = "".join(f" --absent {number}" for number in group.down) if len(group.down) == 1 else ""
    change(world, f"group change --rotate {group.member(member)}{absent}" + " --dry-run" * dry_run)
    expect(dry_run or group.configuration > before, "a change begins a configuration", group.configuration)


@step(member=MEMBER)
def lead(world, member):
    if world.group.member(member) in world.group.correct():
        change(world, f"group lead {world.group.member(member)}")


@step(2)
def switch_engine(world):
    group = world.group
    if group.suspects or group.convicted or len(group.members) < 4 or len(group.doubtful()) > 1:
        group.repair()
    newcomer = f" --add {group.new_address()}" * (len(group.members) < 4)
    change(world, f"group change --engine {'raft' if group.engine == 'pbft' else 'pbft'}{newcomer}")


@step()
def upgrade_protocol(world):
    if world.group.protocol_version < world.latest_protocol_version:
        change(world, "group change --protocol-version latest")


@step()
def abandon_change(world):
    """Nobody starts the newcomer."""
    group = world.group
    done = group.attempt("group change --add nowhere.invalid:7000 --timeout 2")
    expect(done.returncode != 0, "an impossible change is refused", done.stdout)
    group.propose("group cancel")


# Clients


@step(2, client=("site", "site-reader", "desk-1", "deputy"), restarts_first=EITHER)
def rotate_client(world, client, restarts_first):
    group = world.group
    if restarts_first:
        world.site.stop()
    expect_success("client rotate", group.propose(f"client rotate {client}"))
    if not restarts_first:
        world.site.stop()
    world.site.start()


@step()
def admit_and_revoke_client(world):
    group, name = world.group, world.group.new_name("agent")
    group.run(f"client request {name} {name}.request")
    expect_success("client add", group.propose(f"client add {name} --role desk --request {name}.request"))
    group.run(f"book --as {name} --timeout 40 show --epoch")
    expect_success("client revoke", group.propose(f"client revoke {name}"))
    listed = {client["name"]: client["revoked"] for client in group.run("client list")["clients"]}
    refused = group.attempt(f"book --as {name} --timeout 2 show --epoch").returncode != 0
    expect(listed[name] and refused, "a revoked client has no access", listed)


@step(version=range(6))
def use_stale_file(world, version):
    """With an old cluster.toml, a command may fail. But what it says must be true."""
    group = world.group
    laptop = group.new_machine("laptop", group.files[version % len(group.files)])
    if (done := group.attempt("book --timeout 5 show --voyage V", dir=laptop)).returncode == 0:
        world.ledger.expect_bookings("a stale file gives true answers", bookings_in(done.json["result"]))
    said = group.attempt("doctor --timeout 5", dir=laptop).json
    expect(said.get("verdict") not in ("forked", "compromised"), "a stale file gives a true verdict", said)


# Faults


@step(3, False, member=MEMBER, kills=EITHER)
def stop_member(world, member, kills):
    if len(world.group.members - world.group.down) > 1:
        world.group.stop(world.group.member(member), kills)


@step(2, False, member=MEMBER)
def cut_off_member(world, member):
    group, number = world.group, world.group.member(member)
    if number not in group.down:
        group.run(f"links --loss 1 --between {number}:{','.join(map(str, group.members - {number}))}")
        group.cut_off.add(number)


@step(needs_quorum=False)
def crash_all(world):
    group = world.group
    if group.must_be_safe():
        with world.site.busy():
            for number in sorted(group.members):
                group.stop(number, kills=True)
        group.run("start --detach")
        group.down.clear()
        group.cut_off.clear()


@step(member=MEMBER)
def suspend_member(world, member):
    """The group changes while one member is suspended."""
    group, number = world.group, world.group.member(member)
    if not group.doubtful():
        group.note(f"# replica {number} gets SIGSTOP, and SIGCONT after the next command")
        with group.cluster.paused(number):
            change(world, f"group change --rotate {group.member(member + 1)}")


@step(2, False)
def repair(world):
    world.group.repair()


LIES = ("equivocate", "equivocate", "forge", "double-vote", "bad-checkpoint", "bad-transfer", "view-flood", "replay")


@step(4, False, member=(0, 0, 1, 2, 3), lie=(*LIES, "silent", "lie-to-clients"))
def inject_liar(world, member, lie):
    """After a fork, no claim could be checked. So a liar beyond the group's bound plays a strategy that cannot fork."""
    group, number = world.group, world.group.member(member)
    if number not in group.down:
        group.suspect(number)
        lie = lie if group.must_be_safe() or lie == "silent" else "lie-to-clients"
        group.run(f"fault set {number}={lie}")
        group.silent = group.silent | {number} if lie == "silent" else group.silent - {number}
        group.liars.add(number)


@step(member=MEMBER, mutant=("any-time", "client-unsigned", "view-change-unsigned"))
def run_mutant(world, member, mutant):
    group, number = world.group, world.group.member(member)
    if group.engine == "pbft" and not group.suspects:
        group.stop(number)
        group.start(number, env={"BW_MUTANT": mutant})
        group.suspect(number)
        group.mutants.add(number)


@step(2, pardons=EITHER)
def clear_liars(world, pardons):
    group = world.group
    if group.liars:
        group.run("fault clear")
        group.liars.clear()
    if pardons and group.convicted and not group.down | group.cut_off:
        change(world, "group change" + "".join(f" --pardon {number}" for number in group.convicted))
        group.suspects |= group.convicted
        group.convicted.clear()


@step(copies_first=EITHER)
def fill_disk(world, copies_first):
    group = world.group
    if not world.volume:
        return
    if copies_first:  # some file systems then share the blocks
        group.note("cp -a cluster copy")
        group.cluster.finish(group.cluster.spawn("cp", "-a", group.dir, group.home / "copy"), expect=None)

    group.note("# the volume is full, while callers try to book for five seconds")
    with world.volume.full():
        end = time.monotonic() + 5
        while time.monotonic() < end:
            world.site.attempt(world.site.new_booking())
            time.sleep(0.1)
    shutil.rmtree(group.home / "copy", ignore_errors=True)


# Stores


@step(member=MEMBER)
def compact_store(world, member):
    group, number = world.group, world.group.member(member)
    if number in group.correct():
        group.stop(number)
        group.run(f"store check --id {number}")
        group.run(f"store compact --id {number}")
        group.start(number)


@step()
def audit_copies(world):
    group, copies = world.group, world.group.new_name("stores")
    for number in sorted(group.members):
        group.run(f"store copy --id {number} {copies}")
    said = group.attempt("audit", dir=copies).json
    expect(said["verdict"] != "violated" or group.exceeded_bound, "'violated' means a broken promise", said)
    group.run(f"log --id {min(group.correct())}", dir=copies)
    shutil.rmtree(group.home / copies)
