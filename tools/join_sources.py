#!/usr/bin/env python3
"""join_sources.py: few files that include all sources, for checks and builds.

Usage: join_sources.py FOLDER TREE [BUILD]. A checker reads headers for longer
than the source behind them. So each file in FOLDER includes many sources that
do not disturb each other, and a finding still has the place of its source.
With BUILD, the sources are those of its compile_commands.json, and FOLDER gets
such a list too. Standard library only.

`join_sources.py --list TREE` prints the units of each module for the build: a
name and the sources, on one line.
"""

import json
import re
import sys
from pathlib import Path

from tree import bare, files, own_names, text

PART = re.compile(
    r"(core|host|(?:tests/)?sim|apps/[^/]+|bindings/duckdb|examples)/.*\.c")
MODULE = re.compile(r"(core/[^/]+|host/[^/]+/[^/]+|sim|apps/[^/]+)/.*\.c")
MACRO = re.compile(r"^[ \t]*#[ \t]*define[ \t]+(\w+)", re.MULTILINE)
INCLUDE = re.compile(r'^#include "(?:.*/)?([^"/]+)"', re.MULTILINE)
FUNCTION = re.compile(r"\b(\w+)\(")
# A macro such as SIMD_INLINE may stand for `static`.
PREFIXED = re.compile(r"^[A-Z][A-Z_0-9]+ [\w\s*]*?\b(?!qres_)(\w+)\(", re.MULTILINE)
DEFINED = re.compile(r"^(?:\w[\w ]* \**)?(\w+)\(", re.MULTILINE)
STRUCT = re.compile(r"\bstruct\s+(\w+)\s*[{;]")
ENUM = re.compile(r"\benum\b[^;{}()]*\{([^}]*)\}")
# Feature macros must come first, and these libraries define HTTP_GET or OF.
ALONE = re.compile(r"#define _\w+_SOURCE|<(?:http_parser|llhttp|zlib)\.h>")


class Source:
    """What a source says to the compiler at file scope."""

    def __init__(self, path, headers):
        content = text(path)
        code = bare(content)
        self.path = path
        self.names = own_names(content) | {"main"} & {*FUNCTION.findall(code)}
        self.names |= set(PREFIXED.findall(code))
        self.names |= set(STRUCT.findall(code))  # nested tags have file scope
        for values in ENUM.findall(code):
            self.names |= set(re.findall(r"(?:^|,)\s*(\w+)", values))
        self.macros = set(MACRO.findall(content))
        self.words = set(re.findall(r"\w+", code))
        self.stands_alone = ALONE.search(content) is not None
        self.declared, seen, left = set(), set(), INCLUDE.findall(content)
        while left:
            name = left.pop()
            if name in headers and name not in seen:
                seen.add(name)
                declared, inner = headers[name]
                self.declared |= declared
                left += inner


class Group:
    """Sources that can be read as one, and the union of their names."""

    def __init__(self):
        self.paths, self.stands_alone = [], False
        self.names, self.macros = set(), set()
        self.words, self.declared = set(), set()

    def accepts(self, source):
        return not any(
            a.stands_alone or a.names & b.names or a.names & b.macros
            or a.names & b.declared or a.macros & b.declared or a.words & b.macros
            for a, b in ((self, source), (source, self)))

    def add(self, source):
        self.paths.append(source.path)
        self.stands_alone |= source.stands_alone
        self.names |= source.names
        self.macros |= source.macros
        self.words |= source.words
        self.declared |= source.declared


def read_headers(root):
    """{name: (functions, structs and macros, headers it includes)}."""
    headers = {}
    for path in files(root, ".h"):
        content = text(path)
        headers[path.name] = ({*FUNCTION.findall(bare(content)),
                               *STRUCT.findall(content), *MACRO.findall(content)},
                              INCLUDE.findall(content))
    return headers


def join(paths, root, pattern=PART):
    """{name: sources}, by part of the tree."""
    parts, headers = {}, read_headers(root)
    for path in paths:
        part = pattern.fullmatch(str(path.relative_to(root)))
        if part:
            source = Source(path, headers)
            groups = parts.setdefault(part[1].replace("/", "-"), [])
            group = next((each for each in groups if each.accepts(source)), None)
            if group is None:
                groups.append(group := Group())
            group.add(source)
    return {f"{part}-{number}": group.paths
            for part, groups in parts.items()
            for number, group in enumerate(groups)}


def flags_of(build):
    """Source -> what the preprocessor is told."""
    flags = {}
    for entry in json.loads(text(build / "compile_commands.json")):
        path = Path(entry["directory"], entry["file"]).resolve()
        flags.setdefault(path, dict.fromkeys(re.findall(
            r"(?<= )(?:-[DI]|-isystem +|-std=)\S+", entry["command"])))
    return flags


def list_units(root):
    """Omits sources that define a function which a test replaces.

    The linker's --wrap intercepts only calls between different objects.
    """
    wrapped = {name for path in files(root / "tests", ".c")
               for name in re.findall(r"__wrap_(\w+)", text(path))}
    paths = [path for path in files(root, ".c")
             if wrapped.isdisjoint(DEFINED.findall(text(path)))]
    for name, sources in join(paths, root, MODULE).items():
        print(name, *(path.relative_to(root) for path in sources))


def main():
    if len(sys.argv) == 3 and sys.argv[1] == "--list":
        list_units(Path(sys.argv[2]).resolve())
        return
    if len(sys.argv) not in (3, 4):
        sys.exit("usage: join_sources.py FOLDER TREE [BUILD], or --list TREE")
    folder, root = (Path(name).resolve() for name in sys.argv[1:3])
    flags = flags_of(Path(sys.argv[3])) if len(sys.argv) == 4 else {}
    commands = []
    for name, sources in join(sorted(flags) or files(root, ".c"),
                              root).items():
        joined = folder / f"{name}.c"
        joined.write_text("".join(f'#include "{path}"\n' for path in sources))
        given = dict.fromkeys(flag for path in sources
                              for flag in flags.get(path, ()))
        commands.append({"directory": str(folder), "file": str(joined),
                         "command": f"cc {' '.join(given)} -c {joined}"})
    (folder / "compile_commands.json").write_text(json.dumps(commands))


main()
