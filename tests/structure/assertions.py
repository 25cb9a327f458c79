"""Finds the assertions of the C++ tests that would fail without showing their values.

tests/support/assertions.hpp prints the two sides of one comparison. It cannot look into parentheses, or past && and ||.
"""

import re

LITERAL_OR_COMMENT = re.compile(r"""R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])+'|//[^\n]*""", re.S)
ASSERTION = re.compile(r"(?<!define )\bBOOST_(TEST|TEST_REQUIRE|REQUIRE|CHECK|CHECK_MESSAGE|REQUIRE_MESSAGE)\(")


def outline(code, start):
    """The arguments that begin at `start`, with all their brackets emptied: `f(a, b) == c` becomes `f() == c`."""
    kept, depth = "", 0
    for position in range(start, len(code)):
        depth -= code[position] in ")]}"
        if depth < 0:
            break
        if depth == 0:
            kept += code[position]
        depth += code[position] in "([{"
    return kept


def objection(macro, arguments):
    condition, _, message = arguments.partition(",")
    if macro.startswith("CHECK") or macro.endswith("MESSAGE"):
        return "use BOOST_TEST or BOOST_REQUIRE"
    if condition.strip() == "()":
        return "remove the parentheses around the condition"
    if "||" in condition or "?" in condition:
        return None if message else "use an if, or show the values in a message"
    return "write one assertion for each side of &&" if "&&" in condition else None


def hiding_values(root):
    """One line for each such assertion: where it is, and what to do."""
    found = []
    for file in sorted(root.glob("tests/**/*.[ch]pp")):
        code = LITERAL_OR_COMMENT.sub(lambda text: "\n" * text[0].count("\n"), file.read_text(encoding="utf-8"))
        for assertion in ASSERTION.finditer(code):
            if advice := objection(assertion[1], outline(code, assertion.end())):
                line = code.count("\n", 0, assertion.start()) + 1
                found.append(f"{file.relative_to(root)}:{line}: {advice}")
    return found
