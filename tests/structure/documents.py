"""Checks that what documents name exists, and so do the files and headings that comments, messages and alerts name."""

import pathlib
import re

TOP_FOLDERS = "admin audit bench booking charts cli core crypto deploy docs gateway include lab net node".split()
TOP_FOLDERS += ["pbft", "raft", "replica", "scripts", "sdk", "store", "tests"]
TOP = f"(?:{'|'.join(TOP_FOLDERS)})"
PATH = re.compile(rf"(?<![\w/.-])({TOP}/[\w./*-]*\w\*?|[A-Z][\w]*\.(?:md|txt|json))(?![\w/])")
LINK = re.compile(r"\]\(([^)\s]+)\)")
COMMAND = re.compile(r"(?:\bbreakwater|\$B)[ \t]+([a-z][a-z-]*)\b")
CODE_SPAN = re.compile(r"`([^`\n]+)`|^(?: {4}|```)(.*)$", re.MULTILINE)
# Other names have fewer words, or are in the code too. tests/admin/health checks the metrics against a live
# gateway.
TEST_NAME = re.compile(r"`(?!breakwater_)([a-z0-9]+(?:_[a-z0-9]+){3,})`")
FILE_IN_CODE = re.compile(r"(?<![\w/.<\"-])[a-z]+/[\w/]+\.[ch]pp\b")
# A path under docs/. A heading may follow it after a comma, in any kind of quotes.
CITATION = re.compile(r"""\b(docs/[\w./-]*\w)(?:, \\?["']([A-Z].*?)\\?["'](?!\w))?""")
# Where a comment or a string goes on in the next line.
CONTINUATION = re.compile(r'"\n\s*"|\n\s*(?://|#)(?= )')
RUNBOOK = re.compile(r"runbook: (\S+)")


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


def anchor_of(heading):
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def leads_somewhere(source, link):
    """Whether the file of a link in `source` exists, and has the link's anchor."""
    path, _, anchor = link.partition("#")
    target = source.parent / path if path else source
    if not anchor or not target.is_file():
        return target.exists()
    prose = re.sub(r"(?ms)^```.*?^```", "", target.read_text(encoding="utf-8"))
    return anchor in map(anchor_of, re.findall(r"(?m)^#+ (.*)", prose))


def citing_files(root):
    """All files but the documents, the saved data, and the tests that make up wrong citations."""
    left_out = re.compile(r"\.md$|__pycache__|^tests/(formats/\d|fuzz/corpus|structure/)")
    files = [*root.glob("*"), *(file for top in TOP_FOLDERS for file in root.glob(f"{top}/**/*"))]
    return sorted(file for file in files if file.is_file() and not left_out.search(str(file.relative_to(root))))


def dead_citations(root):
    """Yields each page or heading that a comment, a message, a help text or an alert names, and that does not exist."""
    for file in citing_files(root):
        text = file.read_text(encoding="utf-8", errors="replace")
        for path, heading in CITATION.findall(CONTINUATION.sub("", text)) if "docs/" in text else []:
            if not leads_somewhere(root / "README.md", f"{path}#{anchor_of(heading)}"):
                yield f"{file.relative_to(root)} names {path} {heading}, which is not there"
        for link in RUNBOOK.findall(text) if file.suffix == ".yml" else []:
            if not leads_somewhere(file, link):
                yield f"{file.relative_to(root)} names {link}, which is not there"


def missing(root):
    """Returns one line for each thing that a document or comment mentions but that does not exist."""
    root = pathlib.Path(root)
    found = list(dead_citations(root))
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
            if "://" not in target and not leads_somewhere(document, target):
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
