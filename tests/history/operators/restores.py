"""The steps that make exports, and that restore the group from any set of them."""

import itertools
import re
import shutil

from history.operators.group import OPERATORS, Export, eventually, expect_success
from history.operators.ledger import FalseClaim, expect
from history.operators.steps import EITHER, MEMBER, go_live, step
from rig import ALLOW_ANY_EXPORT, options_that_accept


def export(group, store, dir="cluster", allowed=ALLOW_ANY_EXPORT):
    """Returns the new file's name, and the finished command."""
    file = group.new_name("export")
    return file, group.attempt(" ".join(["store export", file, *store.split(), *allowed]), dir=dir)


def catch_up(world):
    """Returns the correct members that have executed all answered calls."""
    group = world.group

    def have_caught_up():
        executed = {one["id"]: one["executed"] or 0 for one in group.query("status").json["replicas"]}
        behind = [number for number in group.correct() if executed[number] < world.ledger.last_slot()]
        expect(not behind, "correct replicas catch up", executed)
        return group.correct()

    return eventually(have_caught_up) if group.must_work() else set()


@step(3, member=MEMBER, imports=EITHER)
def back_up(world, member, imports):
    group, ledger, number = world.group, world.ledger, world.group.member(member)
    if number in group.suspects:
        return
    knows = ledger.last_slot() if number in catch_up(world) else 0

    def export_tells_its_age():
        file, done = export(group, f"--id {number}", allowed=())
        group.transcript.pop()
        said = done.json if done.returncode == 3 else expect_success("store export", done)
        lacks = ledger.calls_after(said["last_slot"] + said["undecided_slots"])
        expect(
            not lacks or done.returncode == 3, "a stale export fails", f"it lacks {len(lacks)} answered calls: {said}"
        )
        return file

    try:
        file = eventually(export_tells_its_age)
    finally:
        group.note(f"breakwater store export --id {number} backup-{len(group.backups)}")
    file = (group.home / file).rename(group.home / f"backup-{len(group.backups)}").name
    said = group.run(f"store verify {file} --allow-stale")
    group.backups.append(Export(file, knows))
    if imports and said["sequence"]:
        learner = group.new_machine("learner")
        group.run(f"store import --id 60 {file}", dir=learner)
        shutil.rmtree(group.home / learner)


@step(
    6,
    False,
    members=set(MEMBER),
    others={"retired", "backups", "gateway"},
    kills=EITHER,
    damage=(None, None, None, 0.5, 0.999),
    version=(-1, -1, 0, 1),
    drops=(0, 0, 0, 2),
    option=("", "", "--add", "--remove", "--move", "--set"),
)
def restore(world, members, others, kills, damage, version, drops, option):
    """Only the stores of `members` and `others` survive, or else the backups.

    The operator has that `version` of cluster.toml, and leaves out the last `drops` slots with bookings.
    """
    group, ledger = world.group, world.ledger
    if not group.must_be_safe():
        group.repair()
    exports = strike(world, members, others, kills, damage)
    slots = sorted({call.slot for call in ledger.calls} - {0})
    until = slots[-drops - 1] if 0 < drops < len(slots) else None
    old, files, plan = make_plan(group, exports, version, until, with_value(group, option))

    last, said = plan["sequence"], " ".join(plan["uncertainties"])
    lost = ledger.calls_after(last)
    promises_all = plan.get("nothing_lost", "no answered call is lost" in said and "backup" not in files)
    with world.checking("the plan"):
        detail = f"{len(lost)} answered calls come after slot {last}: {said}"
        expect(not (lost and promises_all), "a plan that promises all calls keeps them", detail)
        known = max(one.knows for one in exports)
        expect(last >= min(known, until or known), "a restore keeps what a sound copy knows", detail)

    convicted, lied = set(group.convicted), set(group.ever_lied)
    has_witness = any(one.knows == ledger.last_slot() and "export" in one.file for one in exports)
    in_copy = bookings_on_disk(world.site.dir) & {call.booking for call in lost}
    begin_restored_group(world, old, files)
    if lost or not promises_all:
        ledger.forget_after(last)

    with world.checking("convictions"):
        expect(lied or not group.convicted, "only liars are convicted", group.convicted)
        is_named = "convict" in said.lower() or len(group.convicted) >= len(convicted)
        expect(is_named or not has_witness or not members, "convictions are kept or named", said)
    with world.checking("the gateway's copy"):
        eventually(lambda: world.site.get("/readyz"))
        erased = in_copy - bookings_on_disk(world.site.dir)
        expect(not erased, "a gateway's copy is never erased", f"{len(erased)} lost bookings are gone from site/")


def strike(world, members, others, kills, damage):
    """Ends all processes. Returns at least one export."""
    group, last_slot = world.group, world.ledger.last_slot()
    current = catch_up(world)
    gateway_is_current = bool(current) and world.site.request("GET", f"/v1/voyages?after={last_slot}")[0] == 200
    world.site.stop()
    if kills:
        group.note("kill -9 $(cat cluster/replica-*/pid)")
        group.cluster.end_processes()
    else:
        group.run("stop")

    exports = list(group.backups) if "backups" in others else []
    for machine, number in group.retired if "retired" in others else []:
        file, done = export(group, f"--id {number}", machine)
        exports += [Export(file, 0)] * (done.returncode == 0)
    if "gateway" in others:
        with world.checking("the gateway's export"):
            file, done = export(group, "", "site")
            expect(done.returncode == 0 or not gateway_is_current, "a gateway's copy can be exported", done.stderr)
            exports += [Export(file, last_slot * gateway_is_current)] * (done.returncode == 0)

    for number in sorted(set(map(group.member, members))):
        is_damaged = damage is not None and flip_bit(group, f"cluster/replica-{number}/store/wal", damage)
        file, done = export(group, f"--id {number}")
        expect(done.returncode == 0, f"a {'damaged' if is_damaged else 'sound'} store can be exported", done.stderr)
        exports.append(Export(file, last_slot if number in current and not is_damaged else 0))
    return exports or group.backups


def flip_bit(group, name, place):
    """`place` is from 0 to 1, within the bytes that are in use. Returns False if there are none."""
    file = group.home / name
    content = file.read_bytes().rstrip(b"\0") if file.exists() else b""
    if content:
        offset = int(place * len(content))
        group.note(f"# one bit flips at byte {offset} of {name}")
        with open(file, "r+b") as damaged:
            damaged.seek(offset)
            damaged.write(bytes([content[offset] ^ 1]))
    return bool(content)


def with_value(group, option):
    """Returns an option of the plan with a value that fits the group, or nothing."""
    values = {
        "--add": len(group.members) < len(MEMBER) and group.new_address(),
        "--remove": len(group.members) > 4 and str(group.member(1)),
        "--move": f"{group.member(0)}={group.new_address()}",
        "--set": "max_holds_per_client=1",
    }
    return f" {option} {values[option]}" if values.get(option) else ""


def make_plan(group, exports, version, until, option):
    """Plans and signs on a machine without stores. The operator follows the advice of a refusal or a warning.

    Returns that machine, the arguments that all steps share, and the plan.
    """
    stale = group.files[version % len(group.files)]
    for cluster_file, limit in itertools.product(dict.fromkeys([stale, group.files[-1]]), dict.fromkeys([until, None])):
        old = group.new_machine("laptop", cluster_file)
        files = " ".join([*(one.file for one in exports), f"{old}/manifest"])
        options = "--into new" + option + f" --until {limit}" * (limit is not None)
        done = planned = group.attempt(f"group restore plan {files} {options}", dir=old)
        if done.returncode != 0 and "--trust-state" in done.stderr:
            files += " --trust-state"
            done = planned = group.attempt(f"group restore plan {files} {options}", dir=old)
        if accepting := " ".join(options_that_accept(done.stderr)):
            options = re.sub(r" --until \d+", "", options) if "--until" in accepting else options
            done = planned = group.attempt(f"group restore plan {files} {options} {accepting}", dir=old)
        for operator in OPERATORS[: planned.json.get("operators_needed", 0)]:
            if done.returncode == 0:
                done = group.attempt(f"group restore sign {files} --as {operator}", dir=old)
        if done.returncode == 0 and "new plan with a later cluster.toml" not in planned.stdout:
            expect(planned.json["sequence"] <= (limit or planned.json["sequence"]), "--until ends a restore", planned)
            return old, files, planned.json
        shutil.rmtree(group.home / "new", ignore_errors=True)
    raise FalseClaim("'group restore' works", done.stderr or done.stdout)


def begin_restored_group(world, old, files):
    group, site = world.group, world.site
    group.run(f"group restore apply {files} --into new", dir=old)
    group.note("rm -r cluster; mv new cluster; cp cluster/cluster.toml site/")
    shutil.rmtree(group.dir)
    (group.home / "new").rename(group.dir)
    shutil.copy(group.dir / "cluster.toml", site.dir)
    group.begin()
    group.read_cluster_file()
    world.first_receipt = None

    group.run("start --detach")
    group.convicted = set(group.run("status --wait")["convicted"])
    group.ever_lied = set(group.convicted)
    go_live(world)


def bookings_on_disk(directory):
    files = [file for file in directory.rglob("*") if file.is_file()]
    return {name.decode() for file in files for name in re.findall(rb"order-\d{36}", file.read_bytes())}
