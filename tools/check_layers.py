#!/usr/bin/env python3
"""check_layers.py: includes cross rooms by doors only, and point down only.

Usage: check_layers.py [TREE]. The tables are tools/layers.txt for core and
tools/host_layers.txt for host; the rules for what lies above are below.
tools/portable.txt lists the files that may not use the operating system, and
tools/products.txt those that may call settled code.
"""

import re
from fnmatch import fnmatchcase

import products
import tree

# What core may take from the compiler; string.h only for the mem functions.
FREESTANDING = {"stdarg.h", "stdbool.h", "stddef.h", "stdint.h", "limits.h",
                "string.h"}
# Vectors of a kind of CPU; a kernel is a file core/*/*_<name>.h, or uses simd.h.
KERNELS = {"emmintrin.h": "_sse2.h", "immintrin.h": ("_avx2.h", "simd.h"),
           "arm_neon.h": ("_neon.h", "simd.h"), "wasm_simd128.h": "simd.h"}
# The simulator is deterministic: no clock, no socket.
SIM_FORBIDDEN = re.compile(r"^(time|unistd|poll|netdb)\.h$|^(sys|netinet)/")
# The system headers of portable code: ISO C without signals, locales, threads
# and wide characters, and libraries that exist everywhere. strings.h declares
# only strcasecmp and its relatives.
PORTABLE_HEADERS = FREESTANDING | set(KERNELS) | {
    "assert.h", "ctype.h", "errno.h", "float.h", "inttypes.h", "math.h",
    "stdalign.h", "stdatomic.h", "stdio.h", "stdlib.h", "strings.h", "time.h",
    "zlib.h"}
# Those headers also declare functions that Windows lacks, or that mishandle
# Unicode names, open files, large offsets, early dates or binary data there.
UNPORTABLE = re.compile(
    r"(?<![\w.>])(fopen|freopen|fdopen|fileno|popen|system|remove|rename|fseeko?"
    r"|ftello?|tmpfile|tmpnam|mk[sd]temp|realpath|(get|put|set)env|strerror"
    r"|(gm|local|mk)time(_r)?|clock_gettime|nanosleep|strndup|stpcpy)(?=\()"
    r"|\b(_*WIN(32|64)_*|__MINGW\w+|_MSC_VER|__(APPLE|linux|unix|CYGWIN)__)\b")
CORE_HEADERS = ("qres/", "internal/")  # below include/
PLATFORM = "host/base/platform/"
INCLUDE = re.compile(r'^\s*#\s*include\s*(["<])([^">]+)[">]', re.MULTILINE)
EXTERNAL = re.compile(r"^(?=\w)[\w *]*?\b([a-z]\w*)(?:\([^;{}]*\) \{|[][\w]* =)",
                      re.MULTILINE)
NAME = re.compile(r"(?<![\w.>])(?<!struct )(\w+_\w+|\w+(?=\())")
STATIC = re.compile(r"^static\b[^(=;]*", re.MULTILINE)
WORD = re.compile(r"\w+")


def includes(path):
    content = tree.bare(tree.text(path), keep_strings=True)
    for match in INCLUDE.finditer(content):
        line = content.count("\n", 0, match.start()) + 1
        yield line, match.group(1) == '"', match.group(2)


def inner_headers(folder):
    return {p.name for p in folder.glob("*.h")}


def check_core(path, room, allowed, doors, report):
    """A file of core, or its door: doors at or below its room only."""
    own = set() if path.parents[1].name == "include" else inner_headers(path.parent)
    for line, quoted, name in includes(path):
        if not quoted:
            if name not in FREESTANDING and not path.name.endswith(
                    KERNELS.get(name, "\0")):
                report.fault(path, line, f"<{name}> is not freestanding")
        elif name.startswith(CORE_HEADERS):
            stem = name.partition("/")[2][:-2]
            door = doors.get(stem, stem)
            if door not in allowed and door != room:
                report.fault(path, line, f"{room} may not use {door}")
        elif name not in own:
            report.fault(path, line, f'"{name}" is not a header of {room}')


def check_above(path, own, report):
    """Above core: any door, headers of the folders in own, the system."""
    for line, quoted, name in includes(path):
        if quoted and not name.startswith(CORE_HEADERS) and name not in own:
            report.fault(path, line, f'"{name}" belongs to another room')


def is_private(header):
    """Other modules may include every header of host/ but these."""
    return (header.name.endswith("_private.h")
            or "Private to this module." in tree.text(header).split("*/")[0])


def check_private(path, private, report):
    """A private header serves the sources and private headers of its module."""
    for line, _, name in includes(path):
        owner = private.get(name.rpartition("/")[2])
        if owner and (owner not in path.parents
                      or path.suffix == ".h" and path.name not in private):
            report.fault(path, line, f'"{name}" is private to its module')


def host_sources(root, report):
    """Source of host/ -> the name of its part in tools/host_layers.txt."""
    sources = {}
    for name, part in tree.host_parts(root).items():
        directory = root / "host" / part.module
        found = sorted(directory.glob("*.c"))
        if not found:
            continue
        if not part.patterns and all(map(is_private, directory.glob("*.h"))):
            report.fault(directory, 0, "the module has no interface header")
        for pattern in part.patterns or ["*"]:
            matches = [path for path in found if fnmatchcase(path.stem, pattern)]
            if not matches:
                report.fault(directory, 0, f"no source matches {pattern} of {name}")
            sources.update(dict.fromkeys(matches, name))
    return sources


def check_parts(root, sources, report):
    """The parts of a module share its headers, so this check follows names."""
    parts = tree.host_parts(root)
    divided = {part.module for part in parts.values() if part.patterns}
    code = {path: tree.bare(tree.text(path)) for path in sources}
    local = {path: tree.own_names(tree.text(path)) for path in sources}
    owners = {name: part for path, part in sources.items()
              if parts[part].module in divided
              for name in set(EXTERNAL.findall(code[path])) - local[path]}
    for path, part in sources.items():
        names = set(NAME.findall(code[path])) - local[path]
        for name in sorted(names & owners.keys()):
            if owners[name] not in {part, *parts[part].uses}:
                report.fault(path, 0, f"{part} may not use {name} of {owners[name]}")


def check_products(root, report):
    """Each source has one product, and settled products get no new callers."""
    table, allowed = products.read(root)
    texts = {path.relative_to(root).as_posix(): tree.text(path)
             for top in products.SOURCES for path in tree.files(root / top, ".c")}
    owners, faults = products.assign(table, list(texts))
    settled, active = {}, set()
    for path, product in owners.items():
        names = set(EXTERNAL.findall(STATIC.sub("", texts[path])))
        if product.is_settled:
            settled.update(dict.fromkeys(names, product.name))
        else:
            active |= names
    watched = settled.keys() - active  # programs share names such as main
    unused = set(allowed)
    for path, product in owners.items():
        # Most sources do not even mention such a name, and need no parsing.
        if product.is_settled or watched.isdisjoint(WORD.findall(texts[path])):
            continue
        names = (watched.intersection(NAME.findall(tree.bare(texts[path])))
                 - tree.own_names(texts[path]))
        permits = {pattern for pattern in allowed if products.matches(pattern, path)}
        if names and not permits:
            faults.append((path, f"may not use {min(names)} of the settled product "
                           f"{settled[min(names)]}; see {products.TABLE}"))
        elif names:
            unused -= permits
    faults += [(products.TABLE, f"{''.join(pattern)} calls no settled code; remove it")
               for pattern in sorted(unused)]
    if tree.text(root / products.PAGE) != products.page_with_table(root, table):
        faults.append((products.PAGE, "out of date; run tools/products.py"))
    for path, message in faults:
        report.fault(path, 0, message)


def check_client(path, inner, report):
    """Who reads by reading.h is a client of qres-files.h, as others are."""
    found = list(includes(path))
    if any(name == "reading.h" for _, _, name in found):
        for line, _, name in found:
            if name in inner:
                report.fault(path, line, f'"{name}" is behind qres-files.h')


def check_portable(path, report):
    """Portable code reaches the operating system only through base_platform.h."""
    remedy = "is not portable; use base_platform.h"
    for line, quoted, name in includes(path):
        if name == "windows_private.h" or not (quoted or name in PORTABLE_HEADERS):
            report.fault(path, line, f"<{name}> {remedy}")
    content = tree.bare(tree.text(path))
    for match in UNPORTABLE.finditer(content):
        report.fault(path, content.count("\n", 0, match.start()) + 1,
                     f"{match[0]} {remedy}")


def main():
    root = tree.root_argument()
    report = tree.Report(root)
    rooms = tree.layers(root / "tools" / "layers.txt")
    doors = tree.door_rooms(root)
    host_rooms = tree.host_modules(root)
    host = {p.name for p in (root / "host").rglob("*.h")}
    behind_library = {p.name for folder in ("file", "table/format")
                      for p in (root / "host" / folder).rglob("*.h")
                      if p.parent.name != "dataset"}
    private = {p.name: p.parent for p in (root / "host").rglob("*.h") if is_private(p)}
    host_parts = tree.host_parts(root)
    sources = host_sources(root, report)
    check_parts(root, sources, report)
    check_products(root, report)
    sim = inner_headers(root / "sim")
    for path in tree.files(root, ".c", ".h"):
        parts = path.relative_to(root).parts
        if parts[0] != "tests":
            check_private(path, private, report)
        if parts[0] == "core" or parts[0] == "include" and len(parts) == 3:
            room = parts[1] if parts[0] == "core" else doors[path.stem]
            if room in rooms:
                check_core(path, room, rooms[room], doors, report)
            else:
                report.fault(path, 0, f"{room} is not in tools/layers.txt")
        elif parts[0] == "host":
            module = "/".join(parts[1:-1])
            if module not in host_rooms:
                report.fault(path, 0,
                             f"{module} is not in tools/host_layers.txt")
                continue
            # A header serves all parts of its module.
            users = [host_parts[sources[path]]] if path in sources else [
                part for part in host_parts.values() if part.module == module]
            own = {module, *(host_parts[name].module
                             for part in users for name in part.uses)}
            check_above(path, set().union(*(
                inner_headers(root / "host" / room) for room in own),
                inner_headers(root / "include")), report)
        elif parts[0] in ("apps", "sim"):
            own = inner_headers(path.parent) | inner_headers(root.joinpath(*parts[:2]))
            check_above(path, own | host | sim | inner_headers(root / "include"),
                        report)
            check_client(path, behind_library, report)
            if parts[0] == "sim":
                for line, _, name in includes(path):
                    if SIM_FORBIDDEN.search(name):
                        report.fault(path, line, f"sim may not use {name}")
    for path in tree.public_headers(root):
        for line, _, name in includes(path):
            if name.startswith("internal/"):
                report.fault(path, line, f'"{name}" is not installed')
    for path in tree.portable_files(root):
        if not path.relative_to(root).as_posix().startswith(PLATFORM):
            check_portable(path, report)
    report.end("layers")


main()
