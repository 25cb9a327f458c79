"""Turns a run in which two correct replicas decide differently into a scenario file (docs/use/scenario-keys.md)."""

import textwrap

from formulas import pbft

SLOT = 5  # the desks race for suite S12 in the slot that a rule equivocates on


def describe(step):
    action, arguments = step
    values = dict(zip(action.__annotations__, arguments, strict=True))
    words = [f"replica {values.pop('r')}: {action.__name__.replace('_', ' ')}"]
    names = {"v": "view", "n": "slot", "d": "batch"}
    for name, value in values.items():
        if name == "signers":
            words.append("on the votes of " + " and ".join(map(str, pbft.members[value])))
        else:
            words.append(f"{names.get(name, name)} {value}")
    return ", ".join(words)


def scenario(title, engine, group, steps):
    """`steps` is a run that search.py has just executed. It decides who is Byzantine, and who hears which batch."""
    byzantine = [r for r in range(group.replicas) if pbft.is_byzantine(r)]
    committers = {}  # the correct replicas on whose commits each batch was decided
    for action, (r, *rest) in steps:
        if action is pbft.commit:
            committers.setdefault(rest[2], []).append(r)
    first, second = sorted(committers.values())
    messages = '["pre-prepare", "prepare", "commit"]' if engine == "pbft" else '"append-entries"'
    # The two sides never hear each other. Raft's followers do not anyway.
    apart = f'\n[[rule]]\nfrom = {first + second}\nto = {first + second}\naction = "drop"\n' if engine == "pbft" else ""
    heading = (
        "Written by scripts/dev/prove, from a run of pbft.py "
        f"with {group.replicas} replicas and quorums of {group.quorum}:"
    )
    return (
        "".join(f"# {line}\n" for line in [heading, *(f"  {describe(step)}" for step in steps)])
        + textwrap.dedent(f"""\
        title = "{title}"
        engine = "{engine}"
        replicas = {group.replicas}
        byzantine = {byzantine}
        slots = {SLOT}

        [[rule]]
        to = {second}
        message = {messages}
        slot = {SLOT}
        action = "equivocate"
        """)
        + apart
        + f"\n[expect]\nsafe = false\nconvicted = {byzantine if engine == 'pbft' else []}\n"
    )
