"""The proof by induction, for any number of replicas, views, slots and batches."""
from formulas import ACTIONS, SORTS, SYMBOLS, Reader, declaration, empty_state, fresh_numbers, pbft, theorems, z3


class AnySize:
    """Sorts of which nothing is known, except that some are totally ordered."""

    def quantify(self, word, sorts, body):
        values = [(f"x{next(fresh_numbers)}", sort) for sort in sorts]
        return f"({word} ({' '.join(f'({name} {sort.name})' for name, sort in values)}) {body(values)})"

    def forall(self, sorts, body):
        return self.quantify("forall", sorts, body)

    def exists(self, sorts, body):
        return self.quantify("exists", sorts, body)

    def preamble(self):
        lines = [f"(declare-sort {sort.name})" for sort in SORTS] + [declaration(symbol) for symbol in SYMBOLS]
        for sort in SORTS:
            if sort.least:
                name, le = sort.name, f"at_most_{sort.name}"
                lines += [f"(declare-fun {le} ({name} {name}) Bool) (declare-const {sort.least} {name})",
                          f"(assert (forall ((a {name})) ({le} {sort.least} a)))",
                          f"(assert (forall ((a {name}) (b {name})) (and (or ({le} a b) ({le} b a)) (=> (and ({le} a b) ({le} b a)) (= a b)))))",
                          f"(assert (forall ((a {name}) (b {name}) (c {name})) (=> (and ({le} a b) ({le} b c)) ({le} a c))))"]
        return lines + [f"(assert {Reader(self, {}).holds_always(pbft.quorums_intersect)})"]


def obligations(invariant, without=None):
    """Yields a name and a script for each part of the invariant's proof. Each script must be unsatisfiable."""
    logic = AnySize()
    definitions, first = empty_state()
    yield "at first", logic.preamble() + definitions + [f"(assert (not {Reader(logic, first).holds_always(invariant)}))"]
    before = Reader(logic, {relation: SYMBOLS[relation] for relation in first})
    order = list(theorems.INVARIANTS)
    proved_earlier = [known for known in theorems.INVARIANTS[invariant] if order.index(known) < order.index(invariant)]
    for action in ACTIONS:
        values = [(f"the_{name}", sort) for name, sort in action.__annotations__.items()]
        definitions, after = before.changes(action, values)
        goal = Reader(logic, after).holds_always(invariant)
        if not any(SYMBOLS[relation] != name and f"({name} " in goal for relation, name in after.items()):
            continue  # the action changes nothing that the invariant speaks of
        yield action.__name__, [
            *logic.preamble(), *(f"(declare-const {name} {sort.name})" for name, sort in values), *definitions,
            *(f"(assert {before.holds_always(known)})" for known in [invariant, *theorems.INVARIANTS[invariant]] if known not in proved_earlier),
            *(f"(assert {Reader(logic, after).holds_always(known)})" for known in proved_earlier),
            f"(assert (not (lies {values[0][0]})))",
            *(f"(assert {guard})" for name, guard in before.guards(action, values).items() if (action, name) != without),
            f"(assert (not {goal}))"]


def unproved(invariant):
    """The names of the parts that z3 cannot prove. How long it needs depends on its seed, so it gets several."""
    def is_proved(lines):
        answers = (z3(f"(set-option :smt.random_seed {seed})" + "\n".join(lines) + "(check-sat)", 3 + seed * seed)[0] for seed in range(8))
        return next((answer for answer in answers if answer in ("sat", "unsat")), "unknown") == "unsat"

    return [name for name, lines in obligations(invariant) if not is_proved(lines)]


def refutes(invariant, action, guard):
    """True if the induction has a counterexample without that guard. Then the axioms do not contradict each other."""
    return z3("\n".join(dict(obligations(invariant, (action, guard)))[action.__name__]) + "(check-sat)", 60) == ["sat"]


# With these sizes, the assumption `quorums_intersect` holds. A quorum must also be there while f replicas are silent.
QUORUM_SIZES = {
    "two quorums of PBFT share f+1 replicas, and f may be silent": ("(div (- n 1) 3)", "(div (+ n f 2) 2)", "f"),
    "two majorities share a replica, and f may crash": ("(div (- n 1) 2)", "(+ (div n 2) 1)", "0"),
}


def quorums_fit(f, quorum, liars):
    return z3(f"""(declare-const n Int) (define-const f Int {f}) (define-const q Int {quorum})
                  (assert (>= n 1)) (assert (not (and (> (- (* 2 q) n) {liars}) (<= q (- n f))))) (check-sat)""", 60) == ["unsat"]
