"""The recipes of docs/operate/, one after the other on one group, while a desk books."""

import re
import shutil
import subprocess
import time

from rig import wait_until
from system.recipe_site import CLUSTER, Desk, Site

LEARNER = 60


def has_ended(host, code):
    wait_until(lambda: host.exit_code() is not None, f"the replica on {host.name} ends")
    assert host.exit_code() == code, f"the replica on {host.name} ended with {host.exit_code()}"


def has_left(host):
    has_ended(host, 0)
    assert not list(host.files.glob("replica-*/key*")), f"{host.name} has kept a key"


def lost_disk(site):
    host = site.hosts[2]
    host.stop()
    shutil.rmtree(host.files / "replica-2/store")
    host.start(2)
    wait_until(lambda: "must not vote again" in host.log(), "it says that its store is lost")
    host.stop()
    request = site.request(host, 2, "--lost")
    host.start(2)
    assert "is replaced" in site.change(*request)


def keys_from_the_operator(site):
    """Without requests: the whole disk is gone, a replica moves to another host, and one more comes."""

    def install(number, *command):
        host = site.hosts[number]
        assert "not ready" in site.operator.do(*command, "--timeout", 5, expect=(1,))
        host.take(site.operator, CLUSTER)
        host.take(site.operator, f"replica-{number}", move=True)
        host.start(number)
        site.operator.do(*command)
        site.all_vote()

    site.hosts[1].stop()
    shutil.rmtree(site.hosts[1].files / "replica-1")
    install(1, "group", "change", "--replace", 1)
    old, site.hosts[2] = site.hosts[2], site.machines.new("host")
    install(2, "group", "change", "--move", f"2={site.hosts[2].address}:7400")
    has_left(old)
    number, site.unused_id = site.unused_id, site.unused_id + 1
    site.hosts[number] = site.machines.new("host")
    install(number, "group", "change", "--add", f"{site.hosts[number].address}:7400")
    site.change("--remove", number)
    has_left(site.hosts.pop(number))


def new_keys(site):
    files = [host.files / name for number, host in site.hosts.items() for name in (CLUSTER, f"replica-{number}/key")]
    before = [file.read_bytes() for file in files]
    site.change("--rotate", 1)
    wait_until(
        lambda: all(file.read_bytes() != old for file, old in zip(files, before, strict=True)),
        "all rewrite their files",
    )


def another_port(site):
    site.change("--move", f"1={site.hosts[1].address}:7500")


def another_host(site):
    old = site.hosts[0]
    assert f"at {old.address}:7400 may be switched off" in site.change(*site.newcomer(0)[1])
    has_left(old)


def one_more_and_one_less(site):
    number, request = site.newcomer()
    site.change(*request, "--dry-run")
    site.change(*request)
    site.all_vote()
    site.change("--remove", number)
    has_left(site.hosts.pop(number))


def settings(site):
    site.change("--set", "checkpoint_interval=8", "--set", "log_window=32")
    assert site.operator.ask("group", "show")["configurations"][-1]["settings"]["log_window"] == 32


def lead(site):
    def leaders():
        return [r["id"] for r in site.all_vote()["replicas"] if r["role"] in ("primary", "leader")]

    number = max(set(site.hosts) - set(leaders()))
    site.operator.do("group", "lead", number)
    assert leaders() == [number]


def to_seven(site):
    before = len(site.hosts)
    site.change(*[word for _ in range(7 - before) for word in site.newcomer()[1]])
    assert site.all_vote()["f"] == {"pbft": 2, "raft": 3}[site.engine]
    leaving = sorted(site.hosts)[4:]
    site.change(*[word for number in leaving for word in ("--remove", number)])
    for number in leaving:
        has_left(site.hosts.pop(number))


def engine(site):
    for name in ({"pbft": "raft", "raft": "pbft"}[site.engine], site.engine):
        site.change("--engine", name, *(site.newcomer()[1] if len(site.hosts) < 4 else []))
        assert site.all_vote()["engine"] == name
        site.desk.books_again()


def clients(site):
    night = site.machines.new("desk")
    show = ("book", "--as", "night-desk", "show", "--booking", 1)
    site.new_client(night, "night-desk", "desk")
    night.do(*show)
    site.client_keys(night, "night-desk", "rotate")
    night.do(*show)
    site.operator.do("client", "revoke", "night-desk")
    night.do(*show, "--timeout", 3, expect=(1, 2, 3))
    site.operator.do("client", "rotate", "operator")
    assert re.search(r"night-desk +desk, revoked", site.operator.do("client", "list"))


def several_operators(site):
    second = site.second_operator()

    def with_both(*words, expect=(0,), replaces=False):
        proposal = re.search(r"group approve (\w+)", site.operator.do(*words, expect=(1,))).group(1)
        shown = second.do("group", "show")
        assert proposal in shown and ("is replaced" in shown) == replaces, shown
        second.do("group", "approve", proposal, *["--timeout", 5] * (0 not in expect), expect=expect)

    with_both("group", "change", "--rotate", 1)
    site.hosts[1].stop()
    request = site.request(site.hosts[1], 1, "--lost")
    site.hosts[1].start(1)
    with_both("group", "change", *request, replaces=True)
    number, request = site.newcomer(start=False)
    with_both("group", "change", *request, expect=(1,))
    with_both("group", "cancel")
    assert second.ask("group", "show")["pending"] is None
    del site.hosts[number]
    with_both("group", "change", "--set", "operators_needed=1")
    number, request = site.newcomer(start=False)
    del site.hosts[number]
    first = site.operator.begin("group", "change", *request, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    assert any("waiting for" in line for line in first.stderr)
    second.do("group", "change", "--rotate", 0)
    assert "another operator's change came first" in first.stderr.read() and first.wait() == 1


def wait_until_learned(host, slot):
    wait_until(
        lambda: '"sequence"' in host.run("log", "--id", LEARNER, "--from", slot, "--json", expect=(0, 1, 2)).stdout,
        "the learner follows",
    )


def learner(site):
    host = site.machines.new("learn")
    site.new_client(host, "watcher", "reader")
    for from_snapshot in (False, True):
        if from_snapshot:
            shutil.rmtree(host.files / f"replica-{LEARNER}")
            site.snapshot("learner.bwc")
            host.do("store", "import", "--id", LEARNER, host.take(site.operator, "learner.bwc"))
        host.start(LEARNER, learn=True)
        site.change("--rotate", 1)
        slot = max(r["executed"] for r in site.all_vote()["replicas"])
        wait_until_learned(host, slot + 1)
        host.stop()


def upgrade(site):
    """The program stays the same, so the switch at the end may be refused."""
    for number, host in site.hosts.items():
        host.install()
        host.stop()
        host.start(number)
        site.all_vote()
        site.desk.books_again()
    site.operator.install()
    site.counter.install()
    said = site.change("--protocol-version", "latest", expect=(0, 1))
    assert "has begun" in said or "too few replicas support a later one" in said, said


def compaction(site):
    host = site.hosts[1]
    host.stop()
    host.do("store", "compact", "--id", 1)
    host.do("store", "check", "--id", 1)
    host.start(1)


def interrupted_change(site):
    number, request = site.newcomer(start=False)
    command = site.operator.begin("group", "change", *request, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    assert any("waiting for" in line for line in command.stderr)
    site.operator.interrupt(command)
    assert "approved, but not made" in site.operator.do("group", "show")
    host = site.hosts[number]
    request = site.request(host, number, "--host", f"{host.address}:7400", "--lost")  # other keys, under the same name
    assert "not ready" in site.change(*request, "--timeout", 5, expect=(1,))
    host.start(number)
    site.change(*request)
    site.all_vote()
    site.change("--remove", number)
    has_left(site.hosts.pop(number))


def absent_member(site):
    host = site.hosts[2]
    host.stop()
    assert "--absent 2" in site.change("--rotate", 1, expect=(1,))
    site.change("--rotate", 1, "--absent", 2)
    site.desk.books_again()
    host.take(site.operator, CLUSTER)
    request = site.request(host, 2)
    host.start(2)
    site.change(*request)


def put_aside(machine):
    """Moves the machine's part of the cluster to old/, and returns that place."""
    (machine.files / "old").mkdir()
    for path in (machine.files / CLUSTER, *machine.files.glob("clients"), *machine.files.glob("replica-*")):
        path.rename(machine.files / "old" / path.name)
    return machine.below("old")


def restore(site):
    """All but one host lose their disks. Two operators sign. Bookings before the snapshot stay."""
    kept, slot = set(site.desk.booked), max(r["executed"] for r in site.all_vote()["replicas"])
    watcher = site.machines.new("learn")
    site.new_client(watcher, "onlooker", "reader")
    watcher.start(LEARNER, learn=True)
    second = site.second_operator()  # a change, so its last slot has a checkpoint
    site.all_vote()
    checkpoint = site.snapshot("backup.bwc")["sequence"]
    assert checkpoint >= slot
    site.desk.books_again()
    site.desk.finish()
    wait_until_learned(watcher, checkpoint + 1)
    watcher.stop()
    site.audit()
    for host in site.hosts.values():
        host.stop()
    for number in sorted(site.hosts)[1:]:
        shutil.rmtree(site.hosts[number].files / f"replica-{number}")
    site.hosts, site.unused_id = dict(enumerate(site.hosts.values())), len(site.hosts)
    old = {machine: put_aside(machine) for machine in (*site.hosts.values(), site.operator, second)}

    def step(machine, name, *words):
        return old[machine].do("group", "restore", name, machine.dir / "backup.bwc", machine.dir / "manifest", *words)

    requests = [word for number, host in site.hosts.items() for word in site.first_start(host, number)]
    last = old[site.operator].ask("store", "verify", site.operator.dir / "backup.bwc")["last_slot"]
    step(site.operator, "plan", *requests, "--until", last)
    step(site.operator, "sign")
    for name in ("backup.bwc", "manifest"):
        second.take(site.operator, name)
    assert "signed by operator, bob" in step(second, "sign")
    for machine in old:
        for name in ("backup.bwc", "manifest") if machine is not second else ():
            machine.take(second, name)
        step(machine, "apply", "--into", machine.dir)
    site.counter.take(site.operator, CLUSTER)
    site.all_vote()
    assert kept <= site.bookings()
    watcher.take(site.operator, CLUSTER)
    shutil.rmtree(watcher.files / f"replica-{LEARNER}")
    watcher.start(LEARNER, learn=True)
    wait_until_learned(watcher, max(r["executed"] for r in site.status()["replicas"]))
    watcher.stop()
    site.desk = Desk(site.counter, site.desk.next)
    site.desk.booked |= kept


RECIPES = [
    lost_disk,
    keys_from_the_operator,
    new_keys,
    another_port,
    another_host,
    one_more_and_one_less,
    settings,
    lead,
    to_seven,
    engine,
    clients,
    several_operators,
    learner,
    upgrade,
    compaction,
    interrupted_change,
    absent_member,
    restore,
]


def run_recipes(machines, recipes):
    site = Site(machines)
    try:
        for recipe in recipes:
            begun = time.monotonic()
            recipe(site)
            site.all_vote()
            site.desk.books_again()
            assert all(host.exit_code() is None for host in site.hosts.values())
            print(f"{recipe.__name__} under {site.engine}: {time.monotonic() - begun:.0f} s", flush=True)
        site.desk.finish()
    finally:
        site.desk.enough.set()
    assert site.desk.booked <= site.bookings(), "acknowledged bookings are lost"
    assert not any((host.files / "clients").exists() for host in site.hosts.values()), "a host has a client's key"
    site.audit()
