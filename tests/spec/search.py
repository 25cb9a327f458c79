"""Looks for a run of a small group that ends in a given kind of state (bounded model checking).

z3 finds the run in the formulas. Python then executes the specification along it, so each result also checks the
translation.
"""

import dataclasses
import itertools
import re
from unittest import mock

from formulas import (
    SORTS,
    STATES,
    SYMBOLS,
    Translator,
    call,
    conjunction,
    declaration,
    disjunction,
    empty_state,
    pbft,
    z3,
)
from language import FalseGuard, Function
from pbft import (
    ask_for_view,
    checkpoint,
    commit,
    decide,
    enter_view,
    make_stable,
    prepare,
    propose,
    record_view,
    restart,
    send_new_view,
)

# The steps of a run are some of these, in this order. That is far faster than a free choice in each step.
ROUND = [
    ask_for_view,
    ask_for_view,
    enter_view,
    enter_view,
    send_new_view,
    propose,
    record_view,
    propose,
    restart,
    propose,
    prepare,
    prepare,
    commit,
    commit,
    decide,
    decide,
    checkpoint,
    checkpoint,
    make_stable,
    make_stable,
]


@dataclasses.dataclass(frozen=True)
class Group:
    replicas: int
    quorum: int
    byzantine: int  # at most
    views: int
    rounds: int

    def sizes(self):
        return {
            pbft.Replica: self.replicas,
            pbft.Signers: 2**self.replicas,
            pbft.View: self.views,
            pbft.Slot: 2,
            pbft.Digest: 3,
            pbft.ViewChange: 2 * self.views,
            pbft.NewView: max(self.views - 1, 2),
        }


def number(value):
    return f"#x{value:x}"


class Bounded:
    """Each sort is a few numbers, and a set of replicas has a bit for each. Quantifiers are written out."""

    def __init__(self, group):
        self.group, self.sizes = group, group.sizes()

    def rows(self, sorts):
        return list(itertools.product(*(range(self.sizes[sort]) for sort in sorts)))

    def instances(self, sorts, body):
        return [
            body([(number(value), sort) for value, sort in zip(row, sorts, strict=True)]) for row in self.rows(sorts)
        ]

    def forall(self, sorts, body):
        return conjunction(self.instances(sorts, body))

    def exists(self, sorts, body):
        return disjunction(self.instances(sorts, body))

    def is_value(self, term, sort):
        return f"(bvule {term} {number(self.sizes[sort] - 1)})"

    def constant(self, value):
        name, sort = value
        return f"(declare-const {name} {sort.name}) (assert {self.is_value(name, sort)})"

    def constants(self):
        """Each row of each relation and function that never changes, with its term."""
        return [
            (symbol, row, call(name, map(number, row)))
            for symbol, name in SYMBOLS.items()
            if symbol not in STATES
            for row in self.rows(symbol.columns)
        ]

    def preamble(self):
        n = self.group.replicas
        lines = [f"(define-sort {sort.name} () (_ BitVec 4))" for sort in SORTS]
        for sort in SORTS:
            if sort.least:
                lines.append(
                    f"(define-const {sort.least} {sort.name} #x0)"
                    f"(define-fun at_most_{sort.name} ((a {sort.name}) (b {sort.name})) Bool (bvule a b))"
                )
        quorums = [bits for bits in range(2**n) if bits.bit_count() >= self.group.quorum]
        defined = {
            pbft.members: "((s Signers) (r Replica)) Bool (= #x1 (bvand #x1 (bvlshr s r)))",
            pbft.is_quorum: f"((s Signers)) Bool {disjunction(f'(= s {number(bits)})' for bits in quorums)}",
            pbft.primary: f"((v View)) Replica (bvurem v {number(n)})",
            pbft.null_request: "() Digest #x0",
        }
        lines += [
            f"(define-fun {name} {defined[symbol]})" if symbol in defined else declaration(symbol)
            for symbol, name in SYMBOLS.items()
            if symbol not in STATES
        ]
        lines += [
            f"(assert {self.is_value(term, symbol.result)})"
            for symbol, _, term in self.constants()
            if isinstance(symbol, Function)
        ]
        too_many = itertools.combinations(range(n), self.group.byzantine + 1)
        return lines + [
            f"(assert (not {conjunction(f'(is_byzantine {number(r)})' for r in replicas)}))" for replicas in too_many
        ]


def execute(steps, without):
    """Executes the steps from the first state. Returns False if a guard other than `without` refuses one."""
    for relation in STATES:
        relation.rows = {}
    require = pbft.require
    for action, arguments in steps:
        with mock.patch.object(
            pbft, "require", lambda guard, holds, *_: (action, guard) == without or require(guard, holds)
        ):
            try:
                action(*arguments)
            except FalseGuard:
                return False
    return True


class Search:
    """Builds the formula of all runs once. Any thread may call solve(), but only one at a time check()."""

    def __init__(self, group):
        self.logic = Bounded(group)
        definitions, state = empty_state()
        self.lines, self.steps, self.guards = self.logic.preamble() + definitions, [], []
        for i, action in enumerate(ROUND * group.rounds):
            happens, values = f"step_{i}", [(f"{name}_{i}", sort) for name, sort in action.__annotations__.items()]
            self.steps.append((action, happens, [name for name, _ in values]))
            self.lines += map(self.logic.constant, values)
            self.lines.append(
                f"(declare-const {happens} Bool) (assert (=> {happens} (not (is_byzantine {values[0][0]}))))"
            )
            translator = Translator(self.logic, state)
            self.guards += [
                ((action, name), f"(assert (=> {happens} {guard}))")
                for name, guard in translator.guards(action, values).items()
            ]
            definitions, state = translator.changes(action, values, happens)
            self.lines += definitions
        self.last = Translator(self.logic, state)

    def solve(self, function, wanted, without=None):
        """Finds a run after which `function` is `wanted` for some arguments.

        Returns the value of each term, or None.
        """
        terms = [term for _, _, term in self.logic.constants()] + [
            term for _, happens, names in self.steps for term in [happens, *names]
        ]
        arguments = [(f"the_{name}", sort) for name, sort in function.__annotations__.items()]
        script = [
            "(set-logic QF_UFBV)",
            *self.lines,
            *(formula for guard, formula in self.guards if guard != without),
            *map(self.logic.constant, arguments),
            f"(assert (= {str(wanted).lower()} {self.last.result(function, arguments)}))",
            "(check-sat)",
            *(f"(get-value ({term}))" for term in terms),
        ]
        verdict, *lines = z3("\n".join(script), seconds=300)
        if verdict != "sat":
            return None
        words = (re.search(r"(#x.|true|false)\)\)$", line)[1] for line in lines)
        return {
            term: int(word[2], 16) if word[0] == "#" else word == "true"
            for term, word in zip(terms, words, strict=True)
        }

    def check(self, values, function, wanted, without=None):
        """Executes the run that solve() has found, and leaves out each step that it does not need.

        Returns the others.
        """

        def is_reached():
            return any(
                function(*arguments) == wanted for arguments in itertools.product(*function.__annotations__.values())
            )

        for sort, size in self.logic.sizes.items():
            sort.values = range(size)
        for symbol in SYMBOLS:
            symbol.rows = {}
        for symbol, row, term in self.logic.constants():
            if isinstance(symbol, Function):
                symbol.values[row] = values[term]
            elif values[term]:
                symbol.add(*row)
        steps = [(action, [values[name] for name in names]) for action, happens, names in self.steps if values[happens]]
        if not (execute(steps, without) and is_reached()):
            raise AssertionError("the specification means something else in Python than in z3")
        for i in reversed(range(len(steps))):
            if execute(shorter := steps[:i] + steps[i + 1 :], without) and is_reached():
                steps = shorter
        execute(steps, without)
        return steps
