"""The language of the specification: sorts, relations and actions.

A specification is plain Python, so it can run. tests/spec/formulas.py also reads its source as first-order logic. That
works for `and`, `or`, `not`, comparisons, `all(... for ...)`, `any(... for ...)`, and calls of relations and of
functions that return one such expression.
"""


class Sort:
    """A set of any size, such as the views. An ordered sort has `<`, and a least value with the name `least`."""

    def __init__(self, name, least=None):
        self.name, self.least = name, least
        self.values = ()  # for a run in a small group; only theorems go through a whole sort

    def __iter__(self):
        return iter(self.values)


class Relation:
    """A set of rows. `R(a, b, c)` asks for one row. `R[a]` lists the rest of each row that begins with `a`."""

    def __init__(self, *columns):
        self.columns, self.rows = columns, {}

    def __call__(self, *row):
        return self._subtree(row) is not None

    def __getitem__(self, prefix):
        prefix = prefix if isinstance(prefix, tuple) else (prefix,)
        level = [((), self._subtree(prefix) or {})]
        for _ in self.columns[len(prefix) :]:
            level = [(row + (value,), below) for row, node in level for value, below in node.items()]
        return [row if len(row) > 1 else row[0] for row, _ in level]

    def add(self, *row):
        node = self.rows
        for value in row:
            node = node.setdefault(value, {})

    def forget(self, first):
        """Removes the rows that begin with `first`."""
        self.rows.pop(first, None)

    def _subtree(self, prefix):
        node = self.rows
        for value in prefix:
            if (node := node.get(value)) is None:
                return None
        return node


class State(Relation):
    """A relation that begins empty, and that actions change. All other relations and functions never change."""


class Function:
    """The last sort is that of the result."""

    def __init__(self, *sorts):
        self.columns, self.result, self.values = sorts[:-1], sorts[-1], {}

    def __call__(self, *arguments):
        return self.values[arguments]


class FalseGuard(Exception):
    """An action was tried while one of its guards was false. The argument is the guard's name."""


def require(guard, holds, needed_for="agreement"):
    if not holds:
        raise FalseGuard(guard)


def below(value):
    return range(value)


def between(low, high):
    """The values above `low`, up to and including `high`."""
    return range(low + 1, high + 1)


def action(code):
    """Marks one atomic step. `code` names the function that implements it. Guards come first, and then the changes."""

    def mark(function):
        function.code = code
        return function

    return mark
