"""Reads the source of docs/design/spec/ as first-order logic, and writes it as SMT-LIB.

A `logic` says what sorts, orders and quantifiers become: proof.py has one for any size, and search.py one for a small
group. A `state` maps each State relation to the name of the SMT function that holds it.
"""

import ast
import functools
import inspect
import itertools
import pathlib
import subprocess
import sys
import textwrap

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "docs/design/spec"))
import pbft
import theorems
from language import Function, Relation, Sort, State

NAMES = vars(theorems)
SORTS = [x for x in NAMES.values() if isinstance(x, Sort)]
SYMBOLS = {x: name for name, x in NAMES.items() if isinstance(x, (Relation, Function))}
STATES = [x for x in SYMBOLS if isinstance(x, State)]
ACTIONS = [x for x in vars(pbft).values() if hasattr(x, "code")]
fresh_numbers = itertools.count()


def symbol_named(name, symbols=NAMES):
    if name not in symbols:
        raise SyntaxError(f"the specification has no '{name}'")
    return symbols[name]


def call(name, arguments):
    arguments = list(arguments)
    return f"({name} {' '.join(arguments)})" if arguments else name


def connect(word, formulas, neutral):
    """In standard SMT-LIB, `and` and `or` take at least two arguments."""
    formulas = list(formulas)
    return call(word, [neutral, *formulas]) if formulas else neutral


def conjunction(formulas):
    return connect("and", formulas, "true")


def disjunction(formulas):
    return connect("or", formulas, "false")


def z3(script, seconds):
    """Returns the lines of z3's answer. An error in the script raises RuntimeError."""
    answer = subprocess.run(["z3", "-in", f"-T:{seconds}"], input=script, capture_output=True, text=True).stdout
    if answer.startswith("(error") or not answer:
        raise RuntimeError(f"z3 says: {answer[:500]}")
    return answer.splitlines()


@functools.cache
def statements_of(function):
    body = ast.parse(textwrap.dedent(inspect.getsource(function))).body[0].body
    return body[1:] if function.__doc__ else body


def is_guard(statement):
    return isinstance(statement, ast.Expr) and getattr(statement.value.func, "id", "") == "require"


def guards_of(action):
    """The name of each guard, and the theorem that needs it."""
    calls = [s.value.args for s in statements_of(action) if is_guard(s)]
    return [(name.value, NAMES[theorem[0].value if theorem else "agreement"]) for name, _, *theorem in calls]


def parts_of(node):
    return node.elts if isinstance(node, ast.Tuple) else [node]


class Translator:
    """Translates in one state. `variables` maps the names in the source to pairs of an SMT term and its sort."""

    def __init__(self, logic, state):
        self.logic, self.state = logic, state

    def holds_always(self, function):
        """The formula which says that `function` is true for all values of its parameters."""
        return self.logic.forall(list(function.__annotations__.values()), lambda values: self.result(function, values))

    def result(self, function, values):
        [statement] = statements_of(function)
        return self.formula(statement.value, dict(zip(inspect.signature(function).parameters, values, strict=True)))

    def guards(self, action, values):
        """Each guard's formula, by its name."""
        variables = dict(zip(action.__annotations__, values, strict=True))
        return {
            s.value.args[0].value: self.formula(s.value.args[1], variables)
            for s in statements_of(action)
            if is_guard(s)
        }

    def changes(self, action, values, happens="true"):
        """Returns the definitions of the relations that `action` changes if `happens`, and the state after it."""
        variables = dict(zip(action.__annotations__, values, strict=True))
        definitions, state = [], dict(self.state)
        for statement in itertools.dropwhile(is_guard, statements_of(action)):
            if is_guard(statement):
                raise SyntaxError(f"the guards of {action.__name__} must come before its changes")
            is_loop = isinstance(statement, ast.For)
            [change] = [s.value for s in statement.body] if is_loop else [statement.value]
            relation = NAMES[change.func.value.id]
            row = [(f"c{i}", sort) for i, sort in enumerate(relation.columns)]
            if change.func.attr == "add" and len(change.args) != len(row):
                raise SyntaxError(f"add() takes a value for each column: {ast.unparse(change)}")
            given = list(zip(change.args, row, strict=False))  # forget() names only the first column
            # Each variable of a loop stands for a column.
            own = {argument.id: column for argument, column in given if argument.id not in variables}
            own_names = sorted(argument.id for argument in change.args if argument.id in own)
            if own_names != sorted(x.id for x in (parts_of(statement.target) if is_loop else [])):
                raise SyntaxError(
                    f"a change takes parameters, and each variable of its loop once: {ast.unparse(change)}"
                )
            conditions = [happens] + [
                f"(= {column} {variables[a.id][0]})" for a, (column, _) in given if a.id not in own
            ]
            if is_loop:
                conditions.append(
                    self.source(statement.iter, variables)[1]([own[x.id] for x in parts_of(statement.target)])
                )
            before = call(state[relation], (column for column, _ in row))
            after = {
                "add": disjunction([before, conjunction(conditions)]),
                "forget": conjunction([before, f"(not {conjunction(conditions)})"]),
            }[change.func.attr]
            state[relation] = f"{SYMBOLS[relation]}_{next(fresh_numbers)}"
            columns = " ".join(f"({column} {sort.name})" for column, sort in row)
            definitions.append(f"(define-fun {state[relation]} ({columns}) Bool {after})")
        return definitions, state

    def apply(self, symbol, values):
        if [sort for _, sort in values] != list(symbol.columns):
            raise TypeError(f"{SYMBOLS[symbol]} gets arguments of the wrong sorts")
        return call(self.state.get(symbol, SYMBOLS[symbol]), (term for term, _ in values))

    def term(self, node, variables):
        if isinstance(node, ast.Call):
            function = symbol_named(node.func.id)
            return self.apply(function, [self.term(x, variables) for x in node.args]), function.result
        return variables.get(node.id) or (node.id, symbol_named(node.id, {sort.least: sort for sort in SORTS}))

    def formula(self, node, variables):
        match node:
            case ast.Constant(True):
                return "true"
            case ast.BoolOp(operator, parts):
                return (conjunction if isinstance(operator, ast.And) else disjunction)(
                    self.formula(x, variables) for x in parts
                )
            case ast.UnaryOp(ast.Not(), part):
                return f"(not {self.formula(part, variables)})"
            case ast.Compare(left, [operator], [right]):
                return self.compare(self.term(left, variables), type(operator), self.term(right, variables))
            case ast.Call(ast.Name("all" | "any" as word), [ast.GeneratorExp(inner, loops)]):
                return self.quantify(word == "all", loops, inner, variables)
            case ast.Call(ast.Name(name), arguments):
                values = [self.term(x, variables) for x in arguments]
                symbol = symbol_named(name)
                return self.apply(symbol, values) if isinstance(symbol, Relation) else self.result(symbol, values)
        raise SyntaxError(f"this is not in the language of specifications: {ast.unparse(node)}")

    def compare(self, left, operator, right):
        (a, sort), (b, other_sort) = left, right
        if sort is not other_sort or (operator not in (ast.Eq, ast.NotEq) and not sort.least):
            raise TypeError(f"a {sort.name} cannot be compared with a {other_sort.name} in this way")
        at_most = f"at_most_{sort.name}"
        return {
            ast.Eq: f"(= {a} {b})",
            ast.NotEq: f"(not (= {a} {b}))",
            ast.LtE: f"({at_most} {a} {b})",
            ast.GtE: f"({at_most} {b} {a})",
            ast.Lt: f"(not ({at_most} {b} {a}))",
            ast.Gt: f"(not ({at_most} {a} {b}))",
        }[operator]

    def source(self, node, variables):
        """For what a `for` runs over: the sorts of its variables, and a function that says if it has those values."""
        match node:
            case ast.Name(name):
                return [NAMES[name]], lambda values: "true"
            case ast.Subscript(ast.Name(name), prefix):
                known = [self.term(x, variables) for x in parts_of(prefix)]
                return NAMES[name].columns[len(known) :], lambda values: self.apply(NAMES[name], known + list(values))
            case ast.Call(ast.Name("below"), [bound]):
                high = self.term(bound, variables)
                return [high[1]], lambda values: self.compare(values[0], ast.Lt, high)
            case ast.Call(ast.Name("between"), bounds):
                low, high = (self.term(x, variables) for x in bounds)
                return [low[1]], lambda values: conjunction(
                    [self.compare(low, ast.Lt, values[0]), self.compare(values[0], ast.LtE, high)]
                )
        raise SyntaxError(f"a loop cannot run over {ast.unparse(node)}")

    def quantify(self, is_all, loops, inner, variables):
        if not loops:
            return self.formula(inner, variables)
        sorts, contains = self.source(loops[0].iter, variables)

        def instance(values):
            bound = variables | dict(zip((x.id for x in parts_of(loops[0].target)), values, strict=True))
            condition = conjunction([contains(values), *(self.formula(x, bound) for x in loops[0].ifs)])
            return call("=>" if is_all else "and", [condition, self.quantify(is_all, loops[1:], inner, bound)])

        return (self.logic.forall if is_all else self.logic.exists)(sorts, instance)


def declaration(symbol):
    result = symbol.result.name if isinstance(symbol, Function) else "Bool"
    return f"(declare-fun {SYMBOLS[symbol]} ({' '.join(sort.name for sort in symbol.columns)}) {result})"


def empty_state():
    """Returns the definitions and the state in which nothing has happened."""
    state = {relation: f"{SYMBOLS[relation]}_at_first" for relation in STATES}
    columns = {
        relation: " ".join(f"(c{i} {sort.name})" for i, sort in enumerate(relation.columns)) for relation in STATES
    }
    return [f"(define-fun {name} ({columns[relation]}) Bool false)" for relation, name in state.items()], state
