"""configuration_page.py: generates the reference of the recorder's configuration.

Module: tools/reference. The keys come from the table in setting_keys.c, which
`qresd help settings` prints, and the values of the presets from `qresd --show`.
"""

import csv
import re
import subprocess
from pathlib import Path

from commands_page import prose
from recorder_sources import table

Row = dict[str, str]

# The other topics follow in the order of `qresd --show`.
FIRST_TOPICS = ("Stream", "Uplink", "General", "HTTP")

INTRODUCTIONS = {
    "Uplink keys": """\
These keys also belong in a `[stream NAME]` section. See
[Receive uplinks](../guides/receive-uplinks.md).""",
    "Stream keys": """\
These keys belong in a `[stream NAME]` section. Each stream has exactly one source:
`stdin`, `follow`, `udp`, `post` or `topic`. On the command line, the stream name is
part of the argument, as in `--stdin cpu` or `--udp hut=5140`. A section whose only
key is `stdin = no` or `post = no` is ignored.""",
    "Notification keys": "See [Send notifications](../guides/send-notifications.md).",
    "MQTT keys": "See [Record MQTT topics](../guides/mqtt.md).",
    "Forwarding keys": """\
Each `forward-*` key belongs to the preceding `forward`. See
[Forward rows to a database](../guides/forward.md) and
[Collect many sites](../guides/forward.md#collect-many-sites).""",
    "Swarm keys": "See [Run a swarm](../guides/run-a-swarm.md).",
    "Privacy keys": """\
The `privacy-*` keys require `privacy`. With `masked` and a roster that shares the
noise, the roster's parameters apply, which `privacy` and `privacy-delta` only limit.
See
[Swarm privacy](../guides/swarm-privacy.md).""",
}

HEAD = """\
# Recorder configuration

This page lists every configuration key of the recorder, `qresd`. Each key is also a
[command-line option](qresd.md): `keep-days = 90` is `--keep-days 90`. For an
introduction, see [Run the recorder](../guides/run-the-recorder.md).

```ini
keep-days = 90
http = 7380

[stream oven]
follow = /var/log/oven.csv
```

`qresd --config FILE --show` prints the effective configuration with the origin of each
value. An invalid line prevents startup and is reported with its line number.

## File syntax

| Element | Rule |
| --- | --- |
| Line | `KEY = VALUE` or `[SECTION]`, up to 1 MiB. Surrounding spaces are ignored. |
| Comment | A line that starts with `;` or `#`, or the rest of a line after a space and `;`. |
| Quotes | Needed only if a value contains a space and `;`. Otherwise they are part of the value, except in `exec`. |
| Repeated key | An error, even if one use is on the command line. The exceptions are `join`, `topic`, `schema`, `predictor`, `email`, and the keys of a `forward`, `ntfy` or `webhook` target. |
| `[stream NAME]` | Holds the stream keys. `NAME` has 1 to 100 letters, digits, `-`, `_` or `.`, and does not start with `.`. Put all other keys before the first section, or in one of the two below. |
| `[stream NAME/PART]` | One of several sources whose rows are joined into the stream `NAME`. |
| `[privacy]` | Optional. Here `epsilon` means `privacy`, and the `privacy-` prefix can be omitted. |
| `[security]` | Optional. `--show` prints the HTTP keys here. |

## Value types

| Type | Format |
| --- | --- |
| boolean | `yes` or `no`. |
| size | Bytes, with an optional suffix `K`, `M` or `G` (powers of 1024). |
| interval | `1ms` to `60m`, in `ms`, `s` or `m`. |
| names | Host names without a scheme or port, separated by commas. |
| path | Absolute, or relative to the working directory of `qresd`. |
| address | `PORT`, `IPV4:PORT`, `[IPV6]:PORT` or `NAME:PORT`. A bare port means 127.0.0.1; for `listen` it means all addresses. |"""  # noqa: E501

PRESETS = """\
## Presets

A preset supplies these values for keys that are not set explicitly. The privacy keys
apply only if `join` is set."""


def run(build: Path, *words: str) -> str:
    return subprocess.check_output([build / "qresd", *words], text=True)


def describe(row: Row, names: set[str]) -> list[str]:
    """Returns the cells of one key, with the options in its help written as keys."""
    text = re.sub(r"(?<!`)--([a-z-]+)",
                  lambda found: f"`{found[1]}`" if found[1] in names else found[0],
                  row["help"])
    # URLs and series would be set as code only in part.
    text = prose([re.sub(r"\S+://[^\s,;]+|\S+\{\S+\}", r"`\g<0>`", text)])
    value = row["argument"].removeprefix("STREAM=")
    is_named = value.lower() != row["type"].lower() and (
        "=" in value or re.search(rf"\b{re.escape(value)}\b", text))
    initial = row["initial"] or ("no" if row["type"] == "boolean" else "")
    return [f"`{row['name']}`",
            f"`{value}`: {row['type']}" if is_named else row["type"],
            f"`{initial}`" if initial else prose([row["unset"]]) or "none",
            f"{text[0].upper()}{text[1:]}. {row['details']}".strip()]


def preset_table(build: Path, rows: list[Row]) -> str:
    keys = {row["alias"] or row["name"]: row for row in rows}
    presets = {
        name: dict(re.findall(rf"^(\S+) = (.*?) +; preset {name}$",
                              run(build, "--show", "--join", "FILE", "--preset", name),
                              re.MULTILINE))
        for name in keys["preset"]["choices"].split()
    }
    return table(
        ["Key", *(f"`{name}`" for name in presets)],
        ([f"`{row['name']}`",
          *(f"`{values.get(key, row['initial'])}`" for values in presets.values())]
         for key, row in keys.items()
         if any(key in values for values in presets.values())),
    )


def pages(root: Path, build: Path) -> dict[str, str]:
    rows = list(csv.DictReader(run(build, "help", "settings").splitlines(),
                               delimiter="\t", quoting=csv.QUOTE_NONE))
    names = {row["name"] for row in rows}
    parts = [HEAD]
    for topic in dict.fromkeys([*FIRST_TOPICS, *(row["topic"] for row in rows)]):
        title = f"{topic} keys"
        parts.append(f"## {title}")
        if title in INTRODUCTIONS:
            parts.append(INTRODUCTIONS[title])
        parts.append(table(["Key", "Value", "Default", "Description"],
                           (describe(row, names) for row in rows
                            if row["topic"] == topic)))
    parts += [PRESETS, preset_table(build, rows)]
    return {"configuration.md": "\n\n".join(parts)}
