"""Checks that the files, scripts and commands named in documents exist, and so do the files named in comments."""

import pathlib
import re

TOP_FOLDERS = (
    "admin audit bench booking charts cli core crypto deploy docs findings gateway include lab net node".split()
)
TOP_FOLDERS += ["pbft", "raft", "replica", "scripts", "sdk", "store", "tests"]
TOP = f"(?:{'|'.join(TOP_FOLDERS)})"
PATH = re.compile(rf"(?<![\w/.-])({TOP}/[\w./*-]*\w\*?|[A-Z][\w]*\.(?:md|txt|json))(?![\w/])")
LINK = re.compile(r"\]\(([^)#\s]+)[^)]*\)")
COMMAND = re.compile(r"(?:\bbreakwater|\$B)[ \t]+([a-z][a-z-]*)\b")
CODE_SPAN = re.compile(r"`([^`\n]+)`|^(?: {4}|```)(.*)$", re.MULTILINE)
# Other names have fewer words, or are in the code too. tests/admin/health checks the metrics against a live
# gateway.
TEST_NAME = re.compile(r"`(?!breakwater_)([a-z0-9]+(?:_[a-z0-9]+){3,})`")
FILE_IN_CODE = re.compile(r"\bdocs/[\w./-]*\w\b|(?<![\w/.<\"-])[a-z]+/[\w/]+\.[ch]pp\b")


def exists(root, path):
    path = path.rstrip("/")
    if "*" in path:
        return any(root.glob(path))
    return (root / path).exists() or any(root.glob(path + ".*"))


def subcommands(root):
    text = "".join(f.read_text(encoding="utf-8") for f in root.glob("cli/**/*.cpp"))
    return set(re.findall(r'add(?:_subcommand|_of_lab)?\(\s*"([a-z-]+)"', text))


def documents(root):
    return sorted([*root.glob("*.md"), *(page for top in TOP_FOLDERS for page in root.glob(f"{top}/**/*.md"))])


def missing(root):
    """Returns one line for each thing that a document or comment mentions but that does not exist."""
    root = pathlib.Path(root)
    found = []
    known = subcommands(root)
    sources = [
        file
        for folder in TOP_FOLDERS
        for file in sorted([*root.glob(f"{folder}/**/*.hpp"), *root.glob(f"{folder}/**/*.cpp")])
    ]
    code_files = [*sources, *root.glob("tests/**/*.py")]
    words = {word for file in code_files for word in re.findall(r"\w+", file.read_text(encoding="utf-8"))}
    for document in documents(root):
        text = document.read_text(encoding="utf-8")
        name = document.relative_to(root)
        for target in LINK.findall(text):
            if "://" not in target and not (document.parent / target).exists():
                found.append(f"{name} links to {target}, which is not there")
        code = "\n".join("".join(groups) for groups in CODE_SPAN.findall(text))
        for path in PATH.findall(code):
            if not exists(root, path):
                found.append(f"{name} names {path}, which is not there")
        for command in COMMAND.findall(code):
            if command not in known:
                found.append(f"{name} names the command 'breakwater {command}', which is not there")
        found += [f"{name} names {test}, which is not there" for test in TEST_NAME.findall(text) if test not in words]
    for file in sources:
        for path in FILE_IN_CODE.findall(file.read_text(encoding="utf-8")):
            if not exists(root, path) and not exists(root / "include", path):
                found.append(f"{file.relative_to(root)} names {path}, which is not there")
    return found
