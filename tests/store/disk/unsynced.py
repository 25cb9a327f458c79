"""Reads a log of strace, and tells what a power cut could take back. It assumes only what POSIX promises."""

import os
import re

WRITES = ("write", "pwrite64", "writev", "pwritev", "ftruncate", "sendfile", "copy_file_range")
NAMING = "open|creat|mkdir|rename|link|symlink|unlink|rmdir"
STRACE = ("strace", "-y", "-s0", "-qq", "-z", "-f", "-b", "execve", "-e")
STRACE += (f"trace=/^({'|'.join(WRITES)}|fsync|fdatasync|({NAMING})(at2?)?)$",)
CALL = re.compile(r"\d+ +(\w+)\((.*)\) += (\d+)")
PATH = re.compile(r'(?:<([^>]*)>, )?"([^"]*)"')
DESCRIPTOR = re.compile(r"(\d+)<([^>]*)>")


def moved(paths, old, new):
    return {new + path.removeprefix(old) if (path + "/").startswith(old + "/") else path for path in paths}


def unsynced(log, existing):
    """Returns the paths whose content or name was not synced when the command ended.

    `existing` is the set of paths from before the command. All paths are absolute strings.
    """
    contents, names, known, synchronous = set(), set(), set(existing), {}
    for line in log.splitlines():
        if not (found := CALL.match(line)):
            continue
        call, arguments, result = found.groups()
        paths = [os.path.normpath(os.path.join(*parts)) for parts in PATH.findall(arguments)]
        files = DESCRIPTOR.findall(arguments)

        if call in WRITES:
            number, file = files[call == "copy_file_range"]
            if not synchronous.get(number):
                contents.add(file)
        elif call.endswith("sync"):
            contents.discard(files[0][1])
            names = {name for name in names if os.path.dirname(name) != files[0][1]}
        elif call.startswith("rename"):
            contents, known = moved(contents - {paths[1]}, *paths), moved(known, *paths)
            names = moved(names, *paths) | set(paths)
        elif call.startswith("open"):
            synchronous[result] = "SYNC" in arguments
            if "O_CREAT" in arguments and paths[0] not in known:
                known.add(paths[0])
                names.add(paths[0])
        else:
            names.add(paths[-1])
            if call.startswith("unlink"):
                known.discard(paths[-1])
    return {path for path in contents | names if os.path.lexists(path) or path in existing}
