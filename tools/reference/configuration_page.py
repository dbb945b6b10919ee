"""configuration_page.py: generates the reference of the recorder's configuration.

Module: tools/reference. The keys come from the C sources, and the defaults and presets
from `qresd --show`. Generation fails if a key has no entry below.
"""

import re
import subprocess
from pathlib import Path
from typing import NamedTuple

from recorder_sources import (
    initialiser,
    literals,
    read_code,
    require_described,
    table,
)


class Key(NamedTuple):
    kind: str
    description: str
    default: str = "none"  # used if `qresd --show` prints no default


SECTIONS = {
    "Stream keys": {
        "stdin": Key(
            "`yes`", "Read standard input until it ends. Only one stream can."
        ),
        "follow": Key(
            "path",
            "Read the existing and appended lines of a file, or the "
            "lines from a FIFO or serial port.",
        ),
        "udp": Key("address", "Receive datagrams that contain one or more lines."),
        "post": Key("`yes`", "Accept rows through the HTTP API. Requires `http`."),
        "topic": Key(
            "pattern",
            "Record the MQTT messages that match a "
            "[topic pattern](../guides/mqtt.md#topic-patterns). May be repeated. "
            "Requires `mqtt`, and is not available for parts.",
        ),
        "by-name": Key(
            "boolean",
            "Each line starts with a sensor name, as in "
            "`north 21.5`; values that arrive together form one row. Not "
            "available for parts.",
            "`no`",
        ),
        "key": Key(
            "field names, separated by commas",
            "Fields that identify a device, such as `model,id`. They become "
            "[tags](device-messages.md#tags). Not available for parts.",
        ),
        "time": Key(
            "field name",
            "Field that contains the [timestamp](device-messages.md#timestamps), "
            "such as `params.ts`. Not available for parts.",
            "detected",
        ),
        "time-zone": Key(
            "`UTC`, `local`, offset or IANA name",
            "[Time zone](device-messages.md#time-zones) of timestamps that lack "
            "one. Not available for parts.",
            "`UTC`",
        ),
        "date-order": Key(
            "`dmy`, `mdy` or `ymd`",
            "[Order of day, month and year](text-tables.md#dates-in-the-recorder) "
            "in dates such as `06/11/25`. Not available for parts.",
            "detected",
        ),
        "link": Key(
            "path",
            "The `udp` source receives "
            "[predictive streams](../guides/record-predictive-streams.md) with this "
            "link file, or with the `*.link` files in this directory.",
        ),
    },
    "Uplink keys": {
        "uplinks": Key(
            "boolean",
            "The stream's source carries [frames](../guides/receive-uplinks.md) "
            "instead of rows. Cannot be combined with parts, `by-name`, `key`, "
            "`time` or `time-zone`.",
            "`no`",
        ),
        "schema": Key(
            "text",
            "A schema of the frames, exactly as in the firmware. May be repeated. "
            "On the command line, it belongs to the preceding `--uplinks`.",
        ),
        "uplink-port": Key(
            "integer", "Ignore events of other LoRaWAN ports; 1 to 223.", "any"
        ),
        "max-devices": Key(
            "integer",
            "Limit on the devices of the stream. Frames of further devices are "
            "rejected.",
            "`1000`",
        ),
    },
    "General keys": {
        "state": Key(
            "path",
            "State directory. The default is `$QRES_STATE`, otherwise "
            "`/var/lib/qres` for root and `~/.local/state/qres` for other "
            "users.",
            "see description",
        ),
        "preset": Key("name", "Set of defaults; see [Presets](#presets)."),
        "keep-days": Key(
            "integer", "Delete data older than this many days; at least 1.", "unlimited"
        ),
        "keep-hours-days": Key(
            "integer",
            "Keep [hourly rollups](../concepts/data-model.md#rollups) for this many "
            "days, even after `keep-days` or `keep-size` has deleted their rows.",
            "as long as the rows",
        ),
        "keep-size": Key(
            "size",
            "Delete the oldest days until the archive fits. Rows "
            "that arrived today are never deleted.",
            "unlimited",
        ),
        "watch-days": Key(
            "integer",
            "Days over which columns are compared to detect "
            "faulty sensors. Detection needs at least 14; 0 disables it.",
        ),
        "max-streams": Key(
            "integer",
            "Limit on the streams that measurements of "
            "[line protocol](../guides/line-protocol.md) create in one run.",
        ),
        "sync": Key(
            "interval",
            "Longest time that a row waits for the disk: `1ms` to `60m`, in `ms`, "
            "`s` or `m`. Rows that a client waits for are synced at once.",
        ),
        "max-series": Key(
            "integer",
            "Limit on the active series of all streams. A series is one field "
            "of one set of tags. Rows that would exceed it are rejected.",
        ),
        "anomaly-sensitivity": Key(
            "number",
            "Sensitivity of [`anomaly` events](../guides/find-anomalies.md), from 0.01 "
            "to 10. `off` disables them and saves 1 KB of memory per series.",
        ),
        "exec": Key(
            "command",
            "Program to run for each [event](metrics-and-events.md), "
            "with the kind, stream and message appended as arguments. Quotes "
            "group words; no shell is used.",
        ),
    },
    "HTTP keys": {
        "http": Key(
            "address",
            "Serve the [HTTP API](http-api.md). An address other than "
            "loopback requires `token-file`.",
        ),
        "token-file": Key(
            "path",
            "File with the token that every request must carry: 16 "
            "or more printable ASCII characters without spaces. Only its "
            "owner may have access to the file.",
        ),
        "read-token-file": Key(
            "path",
            "File with a second token, which permits only GET requests and queries. "
            "Requires `token-file`, and the same rules apply.",
        ),
        "max-query-seconds": Key(
            "integer", "Time limit of an [InfluxQL](influxql.md) request.", "`30`"
        ),
        "max-query-points": Key(
            "integer",
            "Limit on the [points](influxql.md#limits) of an InfluxQL statement, and "
            "thereby on its memory.",
            "`2000000`",
        ),
        "token-always": Key(
            "boolean", "Require `token-file` on a loopback address too."
        ),
        "http-read-only": Key(
            "boolean",
            "Reject POST requests other than queries. Cannot be combined with `post`.",
        ),
        "influx": Key(
            "boolean",
            "Accept [InfluxDB writes](../guides/line-protocol.md) at `/write` "
            "and `/api/v2/write`, and [InfluxQL](influxql.md) at `/query`. "
            "Requires `http`, but no other source.",
        ),
        "http-hosts": Key(
            "names",
            "Further names that clients may send as `Host`, such as "
            "those of a proxy, a container or a DNS alias.",
        ),
        "max-body": Key(
            "size", "Limit on a request body after decompression, up to `1G`.", "`16M`"
        ),
        "max-rate": Key("integer", "Limit on requests per second.", "`10000`"),
        "dashboard": Key(
            "path",
            "Directory from which the dashboard is served. Clients "
            "can read every file in it.",
            "the installed one",
        ),
    },
    "MQTT keys": {
        "mqtt": Key(
            "URL",
            "The broker: `mqtt://HOST[:PORT]` (port 1883), or `mqtts://HOST[:PORT]` "
            "(port 8883) for TLS. Requires `topic`, `mqtt-events` or `receive`.",
        ),
        "mqtt-client-id": Key(
            "text", "Name of the session at the broker.", "`STATE/mqtt/client-id`"
        ),
        "mqtt-credentials-file": Key(
            "path", "File with the line `USER:PASSWORD`, or the two on separate lines."
        ),
        "mqtt-ca-file": Key(
            "path", "Trusted certificates in PEM format.", "those of the system"
        ),
        "mqtt-cert-file": Key("path", "Client certificate in PEM format."),
        "mqtt-key-file": Key("path", "Unencrypted key of the client certificate."),
        "mqtt-events": Key("topic", "Publish each event as JSON to this topic."),
        "mqtt-naming": Key(
            "`qres` or `telegraf`",
            "`telegraf` joins nested field names with `_` instead of `.`, and adds "
            "the tag `topic` to every row.",
            "`qres`",
        ),
    },
    "Forwarding keys": {
        "site": Key(
            "name",
            "Value of the tag `site` in forwarded rows: up to 63 letters, digits, "
            "`-`, `_` or `.`.",
            "`STATE/forward/site`",
        ),
        "forward": Key(
            "URL",
            "A target: `http[s]://HOST[:PORT][/PATH]` (path `/write`) or "
            "`mqtt[s]://HOST[:PORT][/TOPIC]` (topic `qres`). May be repeated.",
        ),
        "forward-interval": Key(
            "interval",
            "How often new rows are sent: `1ms` to `60m`.",
            "`10s`; `1m` for MQTT",
        ),
        "forward-credentials-file": Key(
            "path", "File with the line `USER:PASSWORD`, or for HTTP a token."
        ),
        "forward-ca-file": Key(
            "path", "Trusted certificates in PEM format.", "those of the system"
        ),
        "forward-cert-file": Key("path", "Client certificate in PEM format."),
        "forward-key-file": Key("path", "Unencrypted key of the client certificate."),
        "forward-secret-file": Key(
            "path",
            "File with 16 to 1,024 bytes that authenticate batches. Required for "
            "MQTT. Only its owner may have access to it.",
        ),
        "receive": Key(
            "topic",
            "Store the rows that other recorders forward to this topic. Requires "
            "`mqtt` and `receive-secret-file`, but no other source.",
        ),
        "receive-secret-file": Key(
            "path",
            "The senders' secret file, or a directory with one named after each site.",
        ),
    },
    "Swarm keys": {
        "join": Key(
            "path",
            "Join file from `qres swarm init`. Give the key twice to "
            "join one swarm and one neighbourhood.",
        ),
        "listen": Key(
            "address",
            "UDP address for other nodes. The node of a second join "
            "file uses the next port.",
        ),
        "speaks": Key(
            "`STREAM` or `STREAM:COLUMN`",
            "Input of the node. Without a "
            "column, a swarm node trains on the first numeric one. A series is "
            "`FIELD{KEY}`, with its tags sorted by name, as in "
            "`climate:temp{device=a}`; the stream can then be a measurement.",
            "the first stream",
        ),
        "predictor": Key(
            "`STREAM:COLUMN=FILE`",
            "A gene or shared library that predicts the column for anomaly "
            "detection, with or without a swarm. The column is written as for "
            "`speaks`. Repeat the key for up to 64 columns.",
        ),
        "first-estimate": Key(
            "path",
            "A gene from `qres gene train-bottleneck`, with which the nodes of a "
            "vector swarm send joining nodes an approximate global model. "
            "Requires `join`.",
        ),
        "record-events": Key(
            "path", "Write an event log for `qres-sim replay`. Requires `join`."
        ),
        "events-size": Key("size", "Size limit of the event log."),
    },
    "Privacy keys": {
        "privacy": Key(
            "number or `off`",
            "Differential privacy budget (epsilon) for all "
            "model updates of the node; above 0 and at most 1000. Requires "
            "`join`, and does not protect readings sent to a neighbourhood.",
        ),
        "privacy-delta": Key(
            "number",
            "The delta of the (epsilon, delta) guarantee; above 0 and at most 0.5.",
        ),
        "privacy-releases": Key(
            "integer", "Number of noised updates that share the budget; 1 to 1000000."
        ),
        "privacy-bound": Key(
            "number",
            "Norm to which an update is clipped before noise "
            "is added; above 0 and at most 16.",
        ),
        "privacy-days": Key(
            "number",
            "Days for which a noised update is republished "
            "before the next one is made; above 0 and at most 100000.",
        ),
        "masked": Key(
            "boolean",
            "Share the model only through secure aggregation. "
            "Requires `join`, and `masked.roster` next to the join file.",
        ),
        "proofs-always": Key(
            "boolean",
            "Refuse a roster that audits only a sample of "
            "the updates. Requires `masked`.",
        ),
    },
}

INTRODUCTIONS = {
    "Uplink keys": "These keys also belong in a `[stream NAME]` section.",
    "Stream keys": """\
These keys belong in a `[stream NAME]` section. Each stream has exactly one source:
`stdin`, `follow`, `udp`, `post` or `topic`. On the command line, the stream name is
part of the argument, as in `--stdin cpu` or `--udp hut=5140`.""",
    "MQTT keys": "See [Record MQTT topics](../guides/mqtt.md).",
    "Forwarding keys": """\
Each `forward-*` key belongs to the preceding `forward`. See
[Forward rows to a database](../guides/forward.md) and
[Collect many sites](../guides/many-sites.md).""",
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
| Repeated key | An error, even if one use is on the command line. The exceptions are `join`, `topic`, `schema` and the keys of a `forward` target. |
| `[stream NAME]` | Holds the stream keys. `NAME` has 1 to 100 letters, digits, `-`, `_` or `.`, and does not start with `.`. Put all other keys before the first section, or in one of the two below. |
| `[stream NAME/PART]` | One of several sources whose rows are joined into the stream `NAME`. |
| `[privacy]` | Optional. Here `epsilon` means `privacy`, and the `privacy-` prefix can be omitted. |
| `[security]` | Optional. `--show` prints the HTTP keys here. |

## Value types

| Type | Format |
| --- | --- |
| boolean | `yes` or `no`. |
| size | Bytes, with an optional suffix `K`, `M` or `G` (powers of 1024). |
| names | Host names without a scheme or port, separated by commas. |
| path | Absolute, or relative to the working directory of `qresd`. |
| address | `PORT`, `IPV4:PORT`, `[IPV6]:PORT` or `NAME:PORT`. A bare port means 127.0.0.1; for `listen` it means all addresses. |"""  # noqa: E501

PRESETS = """\
## Presets

A preset supplies these values for keys that are not set explicitly. The privacy keys
apply only if `join` is set."""


def source_keys(root: Path) -> list[str]:
    """Returns the global keys and the keys that select a source."""
    recorder = root / "host/recorder"
    code = read_code(recorder / "config/setting_keys.c")
    keys = literals(initialiser(code, "setting_keys"))
    for path in sorted(recorder.rglob("*.c")):
        for fields in re.findall(
            r"struct source_type \w+ = \{(.*?)\};", read_code(path)
        ):
            if ".is_joined = true" not in fields:  # parts have no key of their own
                keys += re.findall(r'\.key = "([^"]+)"', fields)
    return keys


def show(build: Path, origin: str, *options: str) -> dict[str, str]:
    """Returns the values that `qresd --show` attributes to `origin`, by key."""
    text = subprocess.run(
        [build / "qresd", "--show", "--join", "FILE", *options],
        check=True,
        stdout=subprocess.PIPE,
        text=True,
    ).stdout
    aliases = {key.removeprefix("privacy-"): key for key in SECTIONS["Privacy keys"]}
    aliases["epsilon"] = "privacy"
    return {
        aliases.get(key, key): value
        for key, value in re.findall(
            rf"^(\S+) = (.*?) +; {origin}$", text, re.MULTILINE
        )
    }


def defaults(build: Path) -> dict[str, str]:
    # Some keys are shown only if the feature that they belong to is enabled.
    found = show(build, "default") | show(
        build, "default", "--privacy", "1", "--masked", "yes", "--record-events", "FILE"
    )
    del found["state"]  # depends on the user
    return found


def preset_table(root: Path, build: Path) -> str:
    code = read_code(root / "host/recorder/config/presets.c")
    names = literals(initialiser(code, "names"))
    plain = defaults(build)
    values = [show(build, f"preset {name}", "--preset", name) for name in names]
    keys = dict.fromkeys(key for preset in reversed(values) for key in preset)
    return table(
        ["Key", *(f"`{name}`" for name in names)],
        (
            [f"`{key}`", *(f"`{preset.get(key, plain[key])}`" for preset in values)]
            for key in keys
        ),
    )


def pages(root: Path, build: Path) -> dict[str, str]:
    require_described(
        "configuration key",
        source_keys(root),
        (key for keys in SECTIONS.values() for key in keys),
        "configuration_page.py",
    )
    shown = defaults(build)
    parts = [HEAD]
    for title, keys in SECTIONS.items():
        parts.append(f"## {title}")
        if title in INTRODUCTIONS:
            parts.append(INTRODUCTIONS[title])
        parts.append(
            table(
                ["Key", "Type", "Default", "Description"],
                (
                    [
                        f"`{name}`",
                        key.kind,
                        f"`{shown[name]}`" if name in shown else key.default,
                        key.description,
                    ]
                    for name, key in keys.items()
                ),
            )
        )
    parts += [PRESETS, preset_table(root, build)]
    return {"configuration.md": "\n\n".join(parts)}
