"""scenarios_page.py: generates the reference of the simulator's scenarios.

Module: tools/reference. Names, keys, attacks and scripted faults come from the
built qres-sim; claims and run names come from the files in sim/scenarios.
"""

import re
import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path

KEY = re.compile(r"(\w+) += (.*?)  +(.*?)(?: \((from \d.*|[a-z0-9 ]+)\))?")

INTRODUCTION = """\
# Scenarios

Look up the built-in scenarios of `qres-sim`, the keys of a scenario file, the attacks
and the scripted faults. [Simulate a swarm](../guides/simulate.md) shows how to use
them, and the [glossary](glossary.md#swarms) defines the terms.

## Built-in scenarios

The files are in [sim/scenarios](../../sim/scenarios). Select one run with
`--only RUN`. Some scenarios use
[settings that a real swarm cannot have](../guides/simulate.md#limits).
"""

FORMAT = """\
## File format

A scenario is an INI file. `qres-sim help scenario` prints the same keys as this page.

| Element | Rule |
|---|---|
| Comment | Begins with `;` at the start of a line or after a space |
| `purpose = TEXT` | Optional one-line description, before the first section |
| Time | A number and a unit: `us`, `ms`, `s`, `min`, `h`, `days` or `rounds` |
| Percentage | A number from 0 to 100, followed by `%` |
| `[run NAME]` | Defines a run that overrides keys, written as `section.key = value` |

The `[run NAME]` sections come last. Without any, the file defines a single run.

## Keys

In `[check]`, a limit of 0 turns the check off, except for `blamed`; a figure that is
still measured is printed as `info`. The `[stations]`
keys apply with `swarm.hourly = yes`; stations are numbered from 0.
"""

ATTACKS = """\
## Attacks

Set `attack.kind` to one of these names. Attacks last from `faults.from` to
`faults.until`. `qres-sim attack list` prints the same list.
"""

SCRIPTED_FAULTS = """\
## Scripted faults

`world.deeds` lists faults that happen at a fixed simulated time, separated by
semicolons. In a file, put no space before a semicolon, because that begins a comment.
Positions and radii are percentages of the width of the square world, measured from its
upper left corner. Nodes that `liars` turns into attackers are chosen by the seed and
the time, and attack until the run ends.
"""


def output(build: Path, *arguments: str) -> list[str]:
    """Returns the lines that qres-sim prints."""
    return subprocess.run([build / "qres-sim", *arguments], check=True, text=True,
                          stdout=subprocess.PIPE).stdout.splitlines()


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [f"| {' | '.join(row)} |\n" for row in (header, *rows)]
    lines.insert(1, "|---" * len(header) + "|\n")
    return "".join(lines)


def code(words: Iterable[str]) -> str:
    return ", ".join(f"`{word}`" for word in words if word)


def sentence(text: str) -> str:
    return text[0].upper() + text[1:]


def scenario_row(root: Path, line: str) -> list[str]:
    name, purpose = line.split(maxsplit=1)
    text = (root / "sim/scenarios" / f"{name}.ini").read_text("utf-8")
    comment = re.match(r"; Claim: (.*\n(?:;.*\n)*)", text)
    if comment is None:
        raise ValueError(f"{name}.ini: expected '; Claim:' on the first line")
    claim = " ".join(comment[1].replace("\n;", " ").split())
    runs = re.findall(r"^\[run (.+)\]$", text, re.MULTILINE)
    return [code([name]), sentence(purpose), claim, code(runs)]


def key_tables(lines: list[str]) -> list[str]:
    """Returns one table per section; the help opens [swarm] twice."""
    sections: dict[str, list[list[str]]] = {}
    rows: list[list[str]] = []
    for line in lines:
        if re.fullmatch(r"\[\w+\]", line):
            rows = sections.setdefault(line, [])
        elif key := KEY.fullmatch(line):
            name, default, meaning, values = key.groups("")
            if not values.startswith("from "):
                values = code(values.split())
            rows.append([code([name]), code([default.strip()]), values,
                         sentence(meaning)])
    return [f"### `{section}`\n\n"
            + table(["Key", "Default", "Values", "Meaning"], rows)
            for section, rows in sections.items()]


def described(lines: Iterable[str]) -> list[list[str]]:
    """Turns lines with a name and a description into table rows."""
    pairs = (re.split(r"  +", line, maxsplit=1) for line in lines)
    return [[code([name]), sentence(text)] for name, text in pairs]


def pages(root: Path, build: Path) -> dict[str, str]:
    keys = output(build, "help", "scenario")
    faults = [line for line in keys if re.match(r"[a-z]+ TIME\b", line)]
    return {"scenarios.md": "\n".join([
        INTRODUCTION,
        table(["Scenario", "Setup", "Claim", "Runs"],
              (scenario_row(root, line) for line in output(build, "list"))),
        FORMAT,
        *key_tables(keys),
        ATTACKS,
        table(["Attack", "Behaviour of an attacker"],
              described(output(build, "attack", "list"))),
        SCRIPTED_FAULTS,
        table(["Syntax", "Effect"], described(faults)),
    ])}
