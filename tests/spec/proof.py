"""The proof by induction, for any number of replicas, views, slots and batches."""

import collections
import functools
import threading

from formulas import (
    ACTIONS,
    SORTS,
    STATES,
    SYMBOLS,
    Translator,
    declaration,
    empty_state,
    fresh_numbers,
    guards_of,
    pbft,
    theorems,
    z3,
)


class SpecificationError(Exception):
    """The argument is one line, which begins with the place."""


class Unbounded:
    """Sorts of which nothing is known, except that some are totally ordered."""

    def quantify(self, word, sorts, body):
        values = [(f"x{next(fresh_numbers)}", sort) for sort in sorts]
        return f"({word} ({' '.join(f'({name} {sort.name})' for name, sort in values)}) {body(values)})"

    def forall(self, sorts, body):
        return self.quantify("forall", sorts, body)

    def exists(self, sorts, body):
        return self.quantify("exists", sorts, body)

    def preamble(self):
        lines = ["(set-logic UF)", *(f"(declare-sort {sort.name} 0)" for sort in SORTS), *map(declaration, SYMBOLS)]
        for sort in SORTS:
            if sort.least:
                name, le = sort.name, f"at_most_{sort.name}"
                lines += [
                    f"(declare-fun {le} ({name} {name}) Bool) (declare-const {sort.least} {name})",
                    f"(assert (forall ((a {name})) ({le} {sort.least} a)))",
                    (
                        f"(assert (forall ((a {name}) (b {name})) (and (or ({le} a b) ({le} b a)) (=> (and "
                        f"({le} a b) ({le} b a)) (= a b)))))"
                    ),
                    f"(assert (forall ((a {name}) (b {name}) (c {name})) (=> (and ({le} a b) ({le} b c)) ({le} a c))))",
                ]
        return lines + [f"(assert {Translator(self, {}).holds_always(pbft.quorums_intersect)})"]


def check_language():
    """Raises SpecificationError if something in docs/design/spec/ cannot be read as a formula."""
    translator = Translator(Unbounded(), {relation: SYMBOLS[relation] for relation in STATES})
    for function in [*ACTIONS, *theorems.INVARIANTS]:
        values = list(function.__annotations__.items())
        try:
            if function in ACTIONS:
                guards_of(function), translator.guards(function, values), translator.changes(function, values)
            else:
                translator.result(function, values)
        except (SyntaxError, TypeError, ValueError, KeyError, AttributeError) as error:
            where = f"docs/design/spec/{function.__module__}.py:{function.__code__.co_firstlineno}"
            raise SpecificationError(
                f"{where}: {function.__name__} or a function that it uses is wrong: {error}"
            ) from None


def obligations(invariant, without=None):
    """Yields a name and a script for each part of the invariant's proof. Each script must be unsatisfiable."""
    logic = Unbounded()
    definitions, first = empty_state()
    yield (
        "the first state",
        logic.preamble() + definitions + [f"(assert (not {Translator(logic, first).holds_always(invariant)}))"],
    )
    before = Translator(logic, {relation: SYMBOLS[relation] for relation in first})
    order = list(theorems.INVARIANTS)
    proved_earlier = [known for known in theorems.INVARIANTS[invariant] if order.index(known) < order.index(invariant)]
    for action in ACTIONS:
        values = [(f"the_{name}", sort) for name, sort in action.__annotations__.items()]
        definitions, after = before.changes(action, values)
        guards = before.guards(action, values)
        goal = Translator(logic, after).holds_always(invariant)
        if not any(SYMBOLS[relation] != name and f"({name} " in goal for relation, name in after.items()):
            continue  # the action changes nothing that the invariant speaks of
        yield (
            action.__name__,
            [
                *logic.preamble(),
                *(f"(declare-const {name} {sort.name})" for name, sort in values),
                *definitions,
                *(
                    f"(assert {before.holds_always(known)})"
                    for known in [invariant, *theorems.INVARIANTS[invariant]]
                    if known not in proved_earlier
                ),
                *(f"(assert {Translator(logic, after).holds_always(known)})" for known in proved_earlier),
                f"(assert (not (is_byzantine {values[0][0]})))",
                *(
                    f"(assert {guards[name]})"
                    for name, theorem in guards_of(action)
                    if (action, name) != without
                    and invariant in theorems.GUARDS_ONLY_FOR.get((action, theorem), [invariant])
                ),
                f"(assert (not {goal}))",
            ],
        )


def answer_to(lines):
    """How long z3 needs depends on its seed, so it gets several."""
    answers = (
        z3(f"(set-option :smt.random_seed {seed})" + "\n".join(lines) + "(check-sat)", 3 + seed * seed)[0]
        for seed in range(8)
    )
    return next((answer for answer in answers if answer in ("sat", "unsat")), "unknown")


@functools.cache
def own_gap(invariant):
    """Says which part of the invariant's induction z3 cannot prove, or returns None."""
    for name, lines in obligations(invariant):
        if (answer := answer_to(lines)) != "unsat":
            return (
                f"{name} breaks {invariant.__name__}"
                if answer == "sat"
                else f"z3 cannot tell whether {name} keeps {invariant.__name__}"
            )
    return None


proving = collections.defaultdict(threading.Lock)  # by invariant, so that two threads do not prove the same one


def gap(invariant):
    """The same for all the invariants that its proof assumes, directly or not. Any thread."""
    needed = [invariant]
    for one in needed:
        with proving[one]:
            if own_gap(one):
                return own_gap(one)
        needed += [other for other in theorems.INVARIANTS[one] if other not in needed]
    return None


def scripts():
    """The whole proof in standard SMT-LIB 2.6, by file name."""
    return {
        f"{invariant.__name__}.{name.replace(' ', '_')}.smt2": "\n".join([*lines, "(check-sat)\n"])
        for invariant in theorems.INVARIANTS
        for name, lines in obligations(invariant)
    }


def write_obligations(folder):
    folder.mkdir(parents=True, exist_ok=True)
    for name, script in scripts().items():
        (folder / name).write_text(script)


def refutes(invariant, action, guard):
    """True if the induction has a counterexample without that guard. Then the axioms do not contradict each other."""
    return z3("\n".join(dict(obligations(invariant, (action, guard)))[action.__name__]) + "(check-sat)", 60) == ["sat"]


# With these sizes, the assumption `quorums_intersect` holds. A quorum must also be there while f replicas are silent.
QUORUM_SIZES = {
    "two quorums of PBFT share f+1 replicas, and f may be silent": ("(div (- n 1) 3)", "(div (+ n f 2) 2)", "f"),
    "two majorities share a replica, and f may crash": ("(div (- n 1) 2)", "(+ (div n 2) 1)", "0"),
}


def quorums_fit(f, quorum, byzantine):
    return z3(
        f"""(declare-const n Int) (define-const f Int {f}) (define-const q Int {quorum})
                  (assert (>= n 1)) (assert (not (and (> (- (* 2 q) n) {byzantine}) (<= q (- n f))))) (check-sat)""",
        60,
    ) == ["unsat"]
