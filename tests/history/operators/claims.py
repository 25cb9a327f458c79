"""The program's claims. Each function checks one source of them, after every step of a history.

The only truth is what callers were told, and which faults the history has made. After each step, the script compares
these with it:

- answers: all attempts of a call get one outcome; a group answers if it has a quorum, and only then.
- tokens and epochs: each is higher than all earlier ones, also after a restore.
- `book show`, the gateway's reads, the feed, `changes`: they show exactly the bookings that callers were told of.
- receipts: the program, the Python verifier and the page `/receipt` accept them, with an old `cluster.toml` and with
  a new one.
- `status`, `doctor`, `/metrics`, the probes: they count each fault and no others, and each command once.
- the audit: it finds no violation, and accuses only liars.
- exports and restores: a stale export exits with 3; a plan keeps what a sound copy knows, and promises no more than
  it keeps.
"""

import json
import re

from formats.receipt_page import verdicts_of_page
from formats.verifier import Refused, Verifier
from history.operators.group import eventually, expect_success
from history.operators.ledger import FalseClaim, expect
from history.operators.site import apply_event

CHECKS = {}


def check(when=lambda group: True, may_lag=False):
    """Registers a check. It applies if when(group) holds. One that may lag is repeated until it passes."""

    def register(function):
        def run(world):
            if when(world.group):
                eventually(lambda: function(world)) if may_lag else function(world)

        CHECKS[function.__name__] = run
        return function

    return register


def works(group):
    return group.must_work()


def bookings_in(voyage):
    return {one["booking"]: (one["suite"], one["state"]) for one in voyage["suites"] if one["booking"]}


def book(world, command):
    return expect_success("book", world.group.query(f"book --timeout 40 {command}"))["result"]


# What callers are told. These two also give the group its work, so a replay never leaves them out.


@check(lambda group: group.must_be_safe())
def answers(world):
    site, calls = world.site, world.ledger.calls
    site.expect_running()
    if not world.group.must_work():
        status, answer = site.attempt(site.new_booking())
        expect(status != 201 or not world.group.cannot_work(), "no booking without a quorum", answer)
        return

    site.complete(site.new_booking())
    repeated = dict.fromkeys([*calls[:: len(calls) // 8 + 1], *world.renewed, *world.ledger.unanswered()[-8:]])
    site.complete_all([call for call in repeated if call in calls])


@check(works)
def tokens(world):
    job, ledger = "--job upgrades", world.ledger
    earlier = ledger.counters.get("fencing token")
    if (lease := world.group.query(f"book --timeout 40 show {job}").json.get("result")) and lease["candidate"]:
        book(world, f"release {job} --token {lease['token']}")
    ledger.record_counter("fencing token", book(world, f"acquire {job} --candidate worker --ttl 3600")["token"])
    if earlier:
        done = world.group.query(f"book --timeout 40 check-fence {job} --token {earlier}")
        expect(done.json.get("reason") == "stale_token", "an earlier token is refused", done.json)

    epoch = book(world, "show --epoch")["epoch"]
    ledger.record_counter("epoch", book(world, f"bump-epoch --expect {epoch}")["epoch"])
    epoch = book(world, "show --shard east")["epoch"]
    assigned = book(world, f"assign-shard --shard east --owner worker --expect-epoch {epoch}")
    ledger.record_counter("shard's epoch", assigned["epoch"])


TRAFFIC = ("answers", "tokens")


# The bookings


@check(works)
def state(world):
    world.ledger.expect_bookings("the group has what callers were told", bookings_in(book(world, "show --voyage V")))


@check(works)
def reads(world):
    voyage = eventually(lambda: world.site.get(f"/v1/voyages/V?after={world.ledger.last_slot()}"))
    world.ledger.expect_bookings("the gateway shows what callers were told", bookings_in(json.loads(voyage)))


@check(works, may_lag=True)
def feed(world):
    world.site.follow_feed()
    world.ledger.expect_bookings("the feed shows what callers were told", world.site.feed_bookings)


@check(works, may_lag=True)
def changes(world):
    done, shown = world.group.query("changes --checkpoint --as operator"), {}
    expect_success("changes", done)
    for line in done.stdout.splitlines():
        apply_event(shown, json.loads(line))
    world.ledger.expect_bookings("'changes' shows what callers were told", shown)


@check(works)
def openapi(world):
    """A generated client gives an integer 32 bits, unless the description asks for more."""
    large = {
        name
        for call in world.ledger.calls
        for name, value in (call.answer or {}).items()
        if isinstance(value, int) and value >= 2**31
    }

    def check_schema(schema):
        for name in large & schema.get("properties", {}).keys():
            member = schema["properties"][name]
            expect("$ref" in member or member.get("format") == "int64", "answers fit /openapi.json", {name: member})
        return schema

    json.loads(world.site.get("/openapi.json"), object_hook=check_schema)


@check(lambda group: group.must_work() and group.engine == "pbft")
def receipts(world):
    """The first receipt and a new one must pass all verifiers, with the group's first file and with its latest."""
    group, (sure, _) = world.group, world.ledger.bookings()
    if not sure:
        return
    booking = max(sure)
    content = eventually(lambda: world.site.get(f"/v1/bookings/{booking}/receipt"))
    latest = (booking, sure[booking], content, world.site.get("/receipt"), group.files[-1])
    world.first_receipt = world.first_receipt or latest

    for (booking, (suite, state), content, *_), (*_, page, roster) in (
        (latest, latest),
        (world.first_receipt, latest),
        (latest, world.first_receipt),
    ):
        file = group.cluster.tmp / "receipt"
        file.write_bytes(content)
        file.with_name("roster.toml").write_text(roster)
        proof = group.query(f"receipt verify {file} --roster {file.with_name('roster.toml')}").json
        shown = proof["results"][-1]["result"] if proof.get("proves") else {}
        expect((shown.get("suite"), shown.get("state")) == (suite, state), "'receipt verify' shows a receipt", proof)

        try:
            _, results = Verifier(roster).receipt(content)
        except Refused as refusal:
            raise FalseClaim("the Python verifier shows a receipt", repr(refusal)) from refusal
        expect(booking.encode() in results[-1], "the Python verifier shows a receipt", results)

        if world.browser:
            file.with_suffix(".html").write_bytes(page)
            world.browser.open(file.with_suffix(".html").as_uri())
            (verdict,) = verdicts_of_page(world.browser, [content])
            is_shown = "is genuine" in verdict and f"{booking}: voyage V, suite {suite}, {state}" in verdict
            expect(is_shown, "the page shows a receipt", verdict)


# The group's health


def expect_verdict(group, source, verdict, spare, liars_left, said):
    """The source promises to survive `spare` more faults, of which `liars_left` may be liars. Either may be None."""
    if not group.must_be_safe():
        allowed = {"degraded", "stuck", "cannot_tell", "compromised", "forked"}
    elif group.cannot_work():
        allowed = {"stuck", "cannot_tell"}
    elif not group.must_work():
        allowed = {"degraded", "stuck", "cannot_tell"}
    else:
        allowed = {"degraded"} if group.doubtful() or group.may_be_full else set()
    if not group.faulty():
        allowed.add("healthy")

    if len(group.known_liars()) > group.tolerated_liars:
        allowed.discard("degraded")

    truth = {name: sorted(getattr(group, name)) for name in ("down", "cut_off", "liars", "mutants", "suspects")}
    detail = f"{verdict}, {spare} spare, with {len(group.members)} members and {truth}: {said}"
    expect(verdict in allowed, f"{source} gives a true verdict", detail)
    room = group.tolerated_faults - len(group.faulty())
    expect((spare or 0) <= max(0, room), f"{source} counts each fault", detail)
    expect(group.doubtful() or spare == room, f"{source} counts only faults", detail)
    room = group.tolerated_liars - len(group.known_liars())
    expect((liars_left or 0) <= max(0, room), f"{source} counts liars apart", f"{liars_left} liars left; {detail}")


@check(may_lag=True)
def status(world):
    group = world.group
    said = group.query("status --timeout 2").json
    replicas = {replica["id"]: replica for replica in said.pop("replicas")}
    up = {number for number, replica in replicas.items() if replica["up"]}
    expect(group.correct() <= up <= group.members - group.down, "'status' shows who runs", f"up: {up}")
    expect(set(said["convicted"]) <= group.ever_lied, "only liars are convicted", said)
    if group.must_work():
        group.convicted = set(said["convicted"])
        executed = {number: replicas[number]["executed"] for number in group.correct()}
        expect(min(executed.values()) >= world.ledger.last_slot(), "correct replicas catch up", executed)
    expect_verdict(group, "'status'", said["verdict"], said["spare"], said.get("liars_left"), said)


# A history makes these true, or this machine does. They are no faults of a member.
CIRCUMSTANCES = {"history_discarded", "slow_disk"}


@check(may_lag=True)
def doctor(world):
    said = world.group.query("doctor --timeout 3").json
    causes, verdict = {finding["cause"] for finding in said["findings"]}, said["verdict"]
    if verdict == "degraded" and causes and causes <= CIRCUMSTANCES:
        verdict = "healthy"
    expect_verdict(world.group, "'doctor'", verdict, said["faults_left"], said.get("liars_left"), said)
    if not world.group.ever_lied:
        expect(not causes & {"liar", "wrong_state", "fork", "key", "clock"}, "'doctor' names true causes", said)


@check(may_lag=True)
def metrics(world):
    group, said = world.group, world.site.metrics()
    verdicts = [re.search('"(.*)"', name)[1] for name, is_it in said.items() if name.startswith("verdict{") and is_it]
    expect_verdict(group, "/metrics", " and ".join(verdicts), said.get("faults_left"), said.get("liars_left"), "")
    if group.must_work():
        up = {number for number in group.members if said.get(f'up{{replica="{number}"}}')}
        expect(group.correct() <= up <= group.members - group.down, "/metrics shows who runs", f"up: {up}")
        number = said.get(f'configuration{{engine="{group.engine}"}}')
        expect(number == group.configuration, "/metrics shows the configuration", number)


@check(lambda group: not group.doubtful())
def counters(world):
    """A repeated call is counted once. A few more commands may come from probes, or from an earlier step."""
    series = f'{{replica="{world.group.member(0)}"}}'

    def commands():
        slot = world.group.query("book --timeout 40 show --epoch").json["sequence"]

        def read():
            said = world.site.metrics()
            expect(said.get("executed_slot" + series, 0) >= slot, "/metrics follows the group", slot)
            return said["commands_total" + series]

        return eventually(read)

    before = commands()
    calls = [world.site.new_booking() for _ in range(10)]
    for call in calls * 2:
        world.site.attempt(call)
    statuses = [call.status for call in calls]
    counted = commands() - before
    expect(counted <= 17, "a command is counted once", f"11 commands count as {counted:.0f}; statuses: {statuses}")
    expect(counted >= statuses.count(201), "every command is counted", f"{statuses} count as {counted:.0f}")


@check(may_lag=True)
def probes(world):
    group = world.group
    for number in sorted(group.members - group.suspects):
        live = group.query(f"health --id {number} --probe live")
        expect((live.returncode == 0) == (number not in group.down), "the live probe is true", live.stdout)
        ready = group.query(f"health --id {number} --probe ready --needs-peer")
        if number in group.down | group.cut_off:
            expect(ready.returncode != 0, "a replica that hears nobody is not ready", ready.stdout)
        elif group.must_work():
            expect(ready.returncode == 0, "a correct replica is ready", ready.stdout)

    code, said = world.site.request("GET", "/readyz")
    expect(code == 200 or not group.must_work(), "/readyz passes while the group works", said)
    expect(code == 503 or not group.cannot_work() or not group.must_be_safe(), "/readyz fails without a quorum", said)


@check()
def audit(world):
    group = world.group

    def report():
        said = group.query("audit").json
        can_tell = not (group.faulty() or group.lacks_stores or group.ever_lied)
        expect(said.get("verdict") in ("safe", "violated") or not can_tell, "the audit judges whole stores", said)
        return said

    said = eventually(report)
    expect(said["verdict"] != "violated" or group.exceeded_bound, "'violated' means a broken promise", said)
    is_compromised = len(group.known_liars()) > group.tolerated_liars
    expect(said["verdict"] != "safe" or not is_compromised, "the audit counts known liars", said)
    expect(set(said["accused"]) <= group.ever_lied, "the audit accuses only liars", said)
    for file in group.dir.glob("evidence/*"):
        proof = group.query(f"evidence verify {file} --roster cluster/cluster.toml")
        expect_success("evidence verify", proof)
