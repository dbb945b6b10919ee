#!/usr/bin/env python3
"""inventory.py: the names that the manual of the last release shows still exist.

Usage: inventory.py check [BUILD], inventory.py python, inventory.py add BUILD.
inventory.txt has a line for each command, option, choice, exit code, key of a JSON
report, column, key of a scenario, declaration of a door, setting, route, metric,
event and name in a binding that this manual has. `check` fails if one is gone or has
changed; without a build it looks at the doors and their sizes alone. `python` does
the same for the package that this interpreter has installed. `add` writes the list
for a release, and refuses while something is missing.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import inventory_manual
import inventory_sources

ROOT = pathlib.Path(__file__).resolve().parents[2]
LIST = ROOT / "tests/compat/inventory.txt"
STORED = ROOT / "tests/compat/released/0.2/stored"
sys.path.insert(0, str(ROOT / "tools"))
import tree  # noqa: E402  (its folder is no package)

SHOWN_MAX = 40
# These depend on the method that a forecast selects, on the disk or on the date.
VARYING = re.compile(r"\.shares\.|/storage \.(daily_bytes|full_in_s) number|"
                     r"^metric qres_storage_(daily_bytes|full_seconds)")
HEAD = """# inventory.txt: the names in the manual of the last release, from inventory.py add.
# Remove a line only for a break whose upgrade step is in the changelog.
"""


def run(program, *words):
    return subprocess.run([program, *map(str, words)], text=True,
                          stdin=subprocess.DEVNULL, capture_output=True,
                          errors="replace")


# ---- commands ---------------------------------------------------------------

def options(program):
    """Commands, their options with letter and argument, and choices."""
    name = program.name
    for command in re.findall(r"^  ([a-z]+)  ", run(program, "help").stdout,
                              re.MULTILINE):
        yield f"command {name} {command}"
        text = run(program, command, "--help").stdout if command != "help" \
            else ""
        actions = text.partition("\nActions:\n")[2]
        for action in re.findall(r"^  ([a-z]+)  ", actions, re.MULTILINE):
            text += run(program, command, action, "--help").stdout
        usage = text.split("\n")[0]
        for action in re.findall(r"(?<= )[a-z]+(?:\|[a-z]+)+", usage):
            for one in action.split("|"):
                yield f"action {name} {command} {one}"
        for letter, option in re.findall(
                r"^  (?:(-\w), |    )(--[a-z-]+(?: [A-Z][A-Z:,.=]*(?= ))?)", text,
                re.MULTILINE):
            yield f"option {name} {command} {option} {letter}".rstrip()
    for option, choices in re.findall(r"(--[a-z-]+)\) list='(.*?)'",
                                      run(program, "help", "bash").stdout):
        for choice in choices.split():
            yield f"choice {name} {option} {choice}"


def exit_codes(qres, work):
    (work / "there").touch()
    for wanted, words in {
            "done": ["info", STORED / "i16.npy-1.qres"],
            "verify says no": ["verify", STORED / "cut.qres"],
            "no such option": ["compress", "--nonsense"],
            "no such command": ["nonsense"],
            "no such file": ["compress", work / "none.csv"],
            "would replace": ["compress", ROOT / "samples/fleet.csv",
                              "-o", work / "there"],
            "cut": ["decompress", STORED / "cut.qres", "-o", work / "cut"],
            "not from here": ["info", ROOT / "samples/fleet.csv"]}.items():
        yield f"exit qres {run(qres, *words).returncode} {wanted}"


# ---- reports ----------------------------------------------------------------

def reports(qres, work, keys):
    fleet = ROOT / "samples/fleet.csv"
    shutil.copy(STORED / "fleet.csv-1.qres", work / "a.qres")
    gap = work / "gap.csv"  # a null in the column that neuron reads
    gap.write_text("v,w\n" + "".join(f"{i if i != 9 else ''},1\n" for i in range(99)))
    calls = {
        "compress": [fleet, "-o", work / "c.qres"],
        "append": ["-f", work / "a.qres", fleet],
        "info": sorted(STORED.glob("*.*-1.qres")) + [STORED / "rounded.qres"],
        "verify": [STORED / "i16.npy-1.qres", STORED / "cut.qres"],
        "bench": [fleet],
        "packets": ["encode", fleet, "-o", work / "packets"],
        "train": [fleet, "-o", work / "prior"],
        "stream": ["simulate", fleet],
        "gene": ["show", STORED / "neuron.gene"],
        "neuron": [gap]}
    for command, words in calls.items():
        text = run(qres, command, "--json", *words).stdout
        lines = text.splitlines() if command == "neuron" else [text]
        for line in lines:
            for key in keys(json.loads(line)):
                yield f"json qres {command} {key}"
    text = run(qres, "stream", "receive", STORED / "jena.qst", "-o", "-").stdout
    for column in text.split("\n")[0].split(",")[:2]:
        yield f"column qres stream receive {column}"


def simulation(program, work, keys):
    section = ""
    for line in run(program, "help", "scenario").stdout.splitlines():
        if re.match(r"\[\w+\]$", line):
            section = line
        elif match := re.match(r"(\w+) += ?(.*?)(?:  |$)", line):
            yield f"scenario {section} {match[1]} = {match[2]}".rstrip()
    for name in re.findall(r"^([a-z][a-z0-9-]+) ", run(program, "list").stdout,
                           re.MULTILINE):
        yield f"shelf {name}"
    run(program, "run", "agree", "--only", "loss-0", "-n", 5, "-t", "8 rounds",
        "-q", "--json", work / "run.json", "--csv", work / "run.csv")
    for key in keys(json.loads((work / "run.json").read_text())):
        yield f"json qres-sim {key}"
    for name in (work / "run.csv").read_text().split("\n")[0].split(","):
        yield f"column qres-sim {name}"


# ---- headers ----------------------------------------------------------------

def squeeze(text):
    return " ".join(text.split())


def fields(body):
    """Members of a struct, each with all that is inside it."""
    depth = start = 0
    for at, char in enumerate(body):
        depth += (char == "{") - (char == "}")
        if char == ";" and depth == 0:
            yield squeeze(body[start:at])
            start = at + 1


def declarations(door):
    """Functions, fields by their place, types and macros without values."""
    text = tree.bare(door.read_text()).replace("\\\n", " ")
    code = tree.without_directives(text)
    name = door.relative_to(ROOT / "include")
    for found in re.findall(r"^#define (QRES_\w+(?:\([^)]*\))?)", text,
                            re.MULTILINE):
        yield f"macro {name} {found}"
    for found in re.findall(r"QRES_API\s+([^;{]+);", code):
        yield f"function {name} {squeeze(found)}"
    if "visibility push(default)" in text:  # exports all, without QRES_API
        for found in re.findall(r"^(\w[\w\s*]+\bqres_\w+\([^;{]+);", code,
                                re.MULTILINE):
            yield f"function {name} {squeeze(found)}"
    for found in re.findall(r"static (?:inline|QRES_\w+)\s+([^;{]+)\{", code):
        yield f"inline {name} {squeeze(found)}"
    for found in re.findall(r"^typedef ([^;{]+);", code, re.MULTILINE):
        yield f"type {name} {squeeze(found)}"
    structs = re.findall(r"^(struct qres_\w+) \{(.*?)^\}", code,
                         re.MULTILINE | re.DOTALL)
    structs += [(found[1], found[0]) for found in re.findall(
        r"^typedef struct (?:\w+ )?\{(.*?)^\} (qres_\w+)", code,
        re.MULTILINE | re.DOTALL)]
    for struct, body in structs:
        for place, field in enumerate(fields(body)):
            if "later[" not in field:  # reserved for new fields
                yield f"field {name} {struct} {place} {field}"


def values(doors, work):
    """Enumerators, and macros that are whole numbers, as a compiler has them."""
    source = "".join(f"#include <{door.relative_to(ROOT / 'include')}>\n"
                     for door in doors)
    cc = ["cc", "-std=c11", f"-I{ROOT}/include"]
    plain = subprocess.run([*cc, "-E", "-P", "-"], input=source, text=True,
                           capture_output=True, check=True).stdout
    names = {found for body in re.findall(r"enum \w* *\{([^}]*)\}", plain)
             for found in re.findall(r"\b(QRES_\w+)", body)}
    macros = dict(re.findall(r"^#define (QRES_\w+) +(.+)$", "\n".join(
        tree.bare(door.read_text()).replace("\\\n", " ") for door in doors),
        re.MULTILINE))
    known = r"(?:U?INT\d+_(?:C|MAX|MIN)|u?int\d+_t|size_t|\d\w*|[\s()+*/<>|~-])*"
    for _ in macros:  # those made of others follow them
        inner = "|".join(sorted(names, key=len, reverse=True))
        more = {name for name, body in macros.items() if re.fullmatch(
            known, re.sub(rf"\b(?:{inner})\b", "1", body))} - names
        if not more:
            break
        names |= more
    lines = "".join(f'printf("{name} %lld\\n", (long long)({name}));\n'
                    for name in sorted(names))
    subprocess.run([*cc, "-xc", "-", "-o", work / "values"], text=True,
                   input=f"#include <stdio.h>\n{source}"
                   f"int main(void) {{\n{lines}return 0;\n}}\n", check=True)
    for line in run(work / "values").stdout.splitlines():
        yield f"value {line}"


# ---- the list ---------------------------------------------------------------

def of_python(python):
    return subprocess.run([python, LIST.with_name("inventory_python.py")],
                          text=True, stdout=subprocess.PIPE,
                          check=True).stdout.splitlines()


def of_build(build, work):
    import inventory_0_4  # these need the stored files
    import inventory_0_5
    import inventory_0_6
    import inventory_commands

    keys = inventory_commands.keys
    qres, sim = build / "qres", build / "qres-sim"
    return [options(qres), exit_codes(qres, work), reports(qres, work, keys),
            inventory_sources.npm(ROOT, fields),
            inventory_sources.openapi(ROOT), inventory_manual.reference_tables(ROOT),
            options(sim), simulation(sim, work, keys),
            inventory_commands.offered(build, work),
            inventory_0_4.offered(build, work),
            inventory_0_5.offered(build, work),
            inventory_0_6.offered(build, work)]


def offered(build):
    """All but Python; without a build, what the doors declare."""
    doors = tree.public_headers(ROOT)
    found = set(inventory_sources.sizes(ROOT))
    with tempfile.TemporaryDirectory() as folder:
        work = pathlib.Path(folder)
        found.update(values(doors, work), *map(declarations, doors))
        if build:
            found.update(*of_build(build, work))
    return {line for line in found if not VARYING.search(line)}


def asked(lines, build):
    """The lines that this build, or none, can have."""
    of_headers = "macro|function|inline|type|field|value"
    kinds = [r"(?!python |size )\w+" if build else of_headers,
             "size " + re.escape(inventory_sources.soversion(ROOT))]
    return set(filter(re.compile(f"({'|'.join(kinds)}) ").match, lines))


def missing(old, new):
    """Lines that are gone. Versions may change; limits and counts may rise."""
    now = dict(line.split(" ")[1:] for line in new if line.startswith("value "))
    for line in sorted(old - new):
        kind, name, *rest = line.split(" ")
        if kind == "value" and name in now and (
                re.search(r"_(VERSION|MAJOR|MINOR)$", name) or
                re.search(r"_(MAX|COUNT|END|KINDS)$", name) and
                not name.startswith("QRES_E_") and
                int(now[name]) > int(rest[0])):
            continue
        yield line


def main():
    action, *rest = sys.argv[1:]
    build = pathlib.Path(rest[0]).resolve() if rest else None
    lines = LIST.read_text().splitlines()
    old, new = set(), set()
    if action == "add" and not build:
        raise SystemExit("adding needs a build")
    if action != "python":
        old, new = asked(lines, build), offered(build)
    if action != "check":
        old.update(line for line in lines if line.startswith("python "))
        new.update(of_python(build / "python/bin/python" if build
                             else sys.executable))
    gone = list(missing(old, new))
    for line in gone[:SHOWN_MAX]:
        print(f"gone or changed: {line}")
    print(f"{len(old)} things were released, {len(gone)} are missing, "
          f"{len(new - old)} are new")
    if action == "add" and not gone:
        shown = (line for line in new if inventory_manual.is_shown(ROOT, line))
        LIST.write_text(HEAD + "\n".join(sorted(shown)) + "\n")
    return bool(gone)


sys.exit(main())
