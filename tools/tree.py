"""tree.py: what the checkers share: the files of the tree, C text, reports."""

import functools
import os
import re
import sys
from collections import namedtuple
from pathlib import Path

SKIPPED = {".git", ".cache", "build", "node_modules", "__pycache__"}
LAYER = re.compile(r"^(?:([a-z/]+)| +([a-z.]+) \(([^)]+)\)):(.*)$", re.MULTILINE)

# The sources of a host module that match `patterns`, or without patterns all
# its other sources. `uses` names the parts that they may use, directly or not.
Part = namedtuple("Part", "module patterns uses")


def files(root, *suffixes):
    """Files below root, sorted, that end in one of the suffixes (or all)."""
    found = []
    for folder, inner, names in os.walk(root):
        inner[:] = [n for n in inner
                    if n not in SKIPPED and not n.startswith("build-")]
        found += [Path(folder, n) for n in names if n not in SKIPPED
                  and (not suffixes or n.endswith(suffixes))]
    return sorted(found)


def text(path):
    return path.read_text(encoding="utf-8")


def is_generated(content):
    """Generated tables say so in their first lines."""
    return "do not edit" in content[:600]


TOKEN = re.compile(r"/\*.*?\*/|//[^\n]*|\"(?:\\.|[^\"\\\n])*\"|'(?:\\.|[^'\\\n])+'",
                   re.DOTALL)


def bare(content, keep_strings=False):
    """C without comments (and strings), every line where it was."""
    def blank(match):
        found = match.group()
        if found[0] != "/":
            return found if keep_strings else found[0] + found[-1]
        return " " + "\n" * found.count("\n")
    return TOKEN.sub(blank, content)


def without_directives(content):
    """C without preprocessor lines, every line where it was."""
    def blank(match):
        return "\n" * match.group().count("\n")
    return re.sub(r"^[ \t]*#(?:\\\n|[^\n])*", blank, content,
                  flags=re.MULTILINE)


def own_names(content):
    """What a source file declares for itself, at file scope."""
    code = without_directives(bare(content))
    # Bodies of functions and initialisers hold no names of file scope.
    depth, outside = 0, []
    for piece in re.split(r"([{}])", code):
        if piece == "}":
            depth -= 1
        if depth == 0 or piece in "{}":
            outside.append(piece)
        if piece == "{":
            depth += 1
    code = "".join(outside)
    names = re.findall(r"\b(?:struct|enum|union)\s+(\w+)\s*\{", code)
    names += re.findall(r"\bstatic\b[^;{}()=]*?\b(\w+)\s*(?:\[[^\]]*\]\s*)*"
                        r"[(=;]", code)
    names += re.findall(r"\btypedef\b[^;]*?\b(\w+)\s*;", code)
    return {name for name in names if not name.startswith("qres_")}


def public_headers(root):
    """The headers that are installed."""
    return [path for path in files(root / "include", ".h")
            if path.parent.name != "internal"]


def door_rooms(root):
    """Public or internal header of the core, without .h -> its module."""
    rooms = {}
    for path in sorted((root / "include").glob("*/*.h")):
        said = re.search(r"(?:Module|Room): (\w+)", text(path).split("*/")[0])
        rooms[path.stem] = said[1] if said else path.stem
    return rooms


def layers(path):
    """Room -> the rooms below it, of a table of layers."""
    rooms = {}
    for line in path.read_text().splitlines():
        room, _, below = line.partition(":")
        rooms[room] = below.split()
        for other in rooms[room]:
            if other not in rooms:
                raise SystemExit(f"{path}: {room} may not use {other}: "
                                 "it is not listed above it")
    return rooms


@functools.lru_cache(maxsize=None)
def host_parts(root):
    """Name -> Part, for each entry of tools/host_layers.txt."""
    table = root / "tools" / "host_layers.txt"
    parts, module = {}, ""
    for path, name, patterns, uses in LAYER.findall(text(table)):
        module = path or module
        parts[name or Path(path).name] = Part(module, patterns.split(),
                                              set(uses.split()))
    order = [part.module for part in parts.values()]
    for name, part in parts.items():
        for used in part.uses:
            if used not in parts or (order.index(parts[used].module)
                                     > order.index(part.module)):
                raise SystemExit(f"{table}: {name} may not use {used}: "
                                 "it is not listed above it")
    for name, part in parts.items():
        while more := {far for used in part.uses
                       for far in parts[used].uses} - part.uses:
            part.uses.update(more)
        if name in part.uses:
            raise SystemExit(f"{table}: {name} depends on itself")
    return parts


@functools.lru_cache(maxsize=None)
def host_modules(root):
    """Directory below host/ -> the directories that it uses, directly or not."""
    parts, modules = host_parts(root), {}
    for part in parts.values():
        below = modules.setdefault(part.module, set())
        for used in {parts[name].module for name in part.uses} - {part.module}:
            below |= {used, *modules[used]}
    return modules


def portable_files(root):
    """The C sources and headers that tools/portable.txt selects."""
    table = text(root / "tools" / "portable.txt")
    chosen = tuple(re.findall(r"^[a-z].*", table, re.MULTILINE))
    excepted = tuple(re.findall(r"^!(.*)", table, re.MULTILINE))
    return [path for path in files(root, ".c", ".h")
            if (name := path.relative_to(root).as_posix()).startswith(chosen)
            and not name.startswith(excepted)]


class Report:
    """Collects findings; ends the checker with exit code 0 or 1."""

    def __init__(self, root):
        self.root = Path(root)
        self.count = 0

    def fault(self, path, line, message):
        self.count += 1
        if isinstance(path, Path) and path.is_relative_to(self.root):
            path = path.relative_to(self.root)
        print(f"{path}:{line}: {message}" if line else f"{path}: {message}")

    def end(self, what):
        print(f"{what}: {self.count} faults")
        sys.exit(1 if self.count else 0)


def root_argument():
    """The tree to check: the first argument, or the one this file is in."""
    if len(sys.argv) > 1:
        return Path(sys.argv[1]).resolve()
    return Path(__file__).resolve().parent.parent
