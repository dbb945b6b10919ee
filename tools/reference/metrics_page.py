"""metrics_page.py: generates the reference of the recorder's metrics and events.

Module: tools/reference. Metric names, types and help texts, and the event kinds, come
from the C sources. Generation fails if a metric or an event kind cannot be described.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path

from http_page import field_table
from recorder_sources import (
    initialiser,
    literals,
    read_code,
    require_described,
    table,
)

METRIC = re.compile(
    r'"(\w+)", "(counter|gauge|histogram)", "([^"]*)"'
    r'(?:, "(\w+)", \{([^}]*)\})?'
)
# In a function that writes one metric, its name is a constant.
NAMED_METRIC = re.compile(r'(name\[\] = ("\w+");.*?metric_begin\( ?out, )name')

EVENTS = {
    "Stream events": {
        "incident": "One cause has affected a device, whatever the number of columns "
        "and detectors that found it. It is sent if `notify` selects it, and again if "
        "the readings get much worse. See "
        "[Automatic alerts](../guides/alerting.md#automatic-alerts).",
        "resolved": "The faults of such an alert have ended, or its readings have "
        "returned; the text says if it ends without a recovery. One that has only "
        "brief anomalies ends without a notification.",
        "anomaly": "One column or series has an "
        "[unusual reading](../guides/find-anomalies.md). The text has its name, the "
        "timestamp, the reason and the score. No event marks its end.",
        "storm": "An anomaly has begun: at least a quarter of the columns, or of one "
        "device's numeric series, are in the storm regime, or one that trains the "
        "swarm node or has a custom predictor. The text names them. While such a "
        "column stays in a storm, further anomalies raise further events. "
        "A predictive sender reports its own regime.",
        "calm": "The anomaly has ended: none of them is in the storm regime.",
        "still": "A column or series has repeated its value for much longer than "
        "usual. The text has its name and the value.",
        "moves": "That column or series has changed again.",
        "silent": "A stream or device is "
        "[offline](../guides/alerting.md#offline-sensors). Devices that fail together "
        "send one notification. A predictive sender is silent after "
        "a minute and two heartbeats without a frame.",
        "back": "Input has resumed after `silent`, or is no longer expected.",
        "unwritten": "Writing has failed. Rows are buffered in memory, and the "
        "recorder retries every second. The text has the cause.",
        "written": "Writing has resumed and the buffered rows are saved.",
        "new-file": "Rows go to an additional file for the day, because the existing "
        "one has other columns, is corrupt, or was deleted.",
    },
    "Rule events": {
        "firing": "A series has met the condition of a rule for its duration. The text "
        "has the rule, the series, the start and the value.",
        "recovered": "The condition has ended, or the rule or series no longer exists.",
    },
    "Sensor events": {
        "suspect": "A sensor is faulty: it drifts or is offset relative to similar "
        "sensors. For a counter, this is a possible leak.",
        "frozen": "A sensor is stuck while similar sensors change, or a meter has "
        "stopped.",
        "missing": "A sensor is offline: it has had no readings for six hours while "
        "others report. If all columns of a stream or node, or all series of a "
        "device, are offline, that is one event. A rule that has lost its readings "
        "also sends this kind, whatever `notify` selects.",
        "healthy": "A `suspect`, `frozen` or `missing` condition has ended.",
    },
    "Swarm events": {
        "joined": "The node has obtained the swarm's global model.",
        "banned": "A node is banned for equivocation: it signed conflicting model "
        "updates in one round.",
        "healed": "During a storm, the node adopted a gene (serialised predictor) from "
        "another node. `calm` follows if the gene predicts the column well enough.",
        "converged": "The global error has fallen below 0.01. In a vector swarm, this "
        "is the error that the training code reports. With the built-in model, it is "
        "the relative prediction error, for 256 consecutive rounds.",
        "discarded": "The global model was replaced by one that was trained "
        "separately, for example during a network partition. The text has the command "
        "that exports the discarded model.",
        "model_gap": "The node has missed models, and cannot tell whether training "
        "continued from its own. This is normal after downtime, but after a partition "
        "that model may have been discarded. The text has the command that exports it.",
        "duplicate": "A peer in a swarm with aggregators keeps alternating between "
        "two addresses, usually because two machines share its join file.",
        "stalled": "Training makes no progress on this node. The text names the "
        "missing members, the wrong clock, the failing download, or why the models "
        "leave this node out. Raised again if the cause changes.",
        "resumed": "The stall has ended.",
        "left-out": "The models keep leaving out another member, because its changes "
        "do not arrive, it trains for too long, it is always on but unreachable, or "
        "it stops its masked group. Raised again if the cause changes.",
        "left-out-ended": "That member takes part again, or has stopped training.",
        "group-fault": "A wrong key or a corrupt upload of a masked group was kept "
        "out of the model. The text names the node or its group. At most once an hour.",
        "over-budget": "The node has reached the swarm's `--daily-bytes`, and no "
        "longer repeats large datagrams.",
        "within-budget": "The node has regained a reserve of bytes, and has not had "
        "to save traffic for at least ten minutes.",
        "expiring": "The node's certificate expires within four weeks. Repeats weekly, "
        "and daily in the last week.",
        "expired": "The node's certificate has expired. Recording continues.",
        "renewed": "The node has accepted a renewed certificate.",
        "revoked": "This node is revoked and has stopped contacting the swarm.",
        "replaced": "A replacement device has taken the place of a node in the "
        "neighbourhood.",
    },
    "Forwarding events": {
        "forward-failed": "Rows cannot be forwarded, and wait in the archive. The text "
        "has the target and the cause.",
        "forward-resumed": "Forwarding works again after `forward-failed`.",
        "forward-rejected": "Rows were rejected and set aside. Raised at most once a "
        "minute for each target.",
        "forward-dropped": "Unsent rows were deleted by retention, or are damaged.",
        "duplicate-site": "At a receiver: two senders use the same site. Repeats at "
        "most hourly.",
    },
    "Notification events": {
        "overflow": "The queue was full, so notifications for this target were "
        "dropped. The latest state of each alert was kept.",
        "watching": "The daily message of `notify-daily`, with the numbers of rules "
        "and alerts.",
        "test": "Sent by `qresd --check-notifications` or the dashboard's button.",
    },
    "Recorder events": {
        "unprotected": "The site is not fully watched: a rule cannot fire, a reload "
        "was refused, the disk is nearly full, a limit is reached, a target fails, or "
        "a secret is exposed. The text has the remedy.",
        "protected": "That problem has ended.",
        "interrupted": "Recording has resumed after an unplanned gap. The text has "
        "its start and length.",
    },
    "Broker events": {
        "broker-lost": "The MQTT broker has been unreachable for a minute. The text "
        "has the cause.",
        "broker-back": "The connection is restored after `broker-lost`.",
    },
    "WebSocket events": {
        "missed": "The client read too slowly, so events were skipped. The only other "
        "field is `count`, the number skipped.",
    },
}

INTRODUCTIONS = {
    "Notification events": """\
Only targets receive these events. Their `stream` is `notifications`.""",
    "Recorder events": """\
In these events, `stream` is `recorder`, and the series names the
[cause](../guides/alerting.md#failures-of-the-recorder).""",
    "Broker events": "In these events, `stream` is `mqtt`.",
    "Stream events": """\
These are detected as rows arrive. The text names a series as `FIELD{KEY}` and a device
as `{KEY}`. Booleans, strings, retries and late rows are not checked for anomalies or
stuck values. A device that is idle for one to two days is forgotten, and raises no
`back` event.

Series and devices raise at most 10 events per minute in each stream, and 60 in all.
The rest are counted, and reported as one event per kind and stream, at most once a
minute and 60 per minute in all. `anomaly` events, also those of columns, have a
separate allowance of the same size.
`incident` and `resolved` events each have an allowance of 60 per minute
in all, which leak, smoke and gas alarms do not need. The events of
[late rows](../guides/alerting.md#late-rows) are only
logged.""",
    "Sensor events": """\
These come from the hourly comparison of the recorder's columns, or from
[neighbour checks](../guides/faulty-sensors.md#check-sensors-across-machines). In the
latter case, `stream` is the
name of the neighbourhood and the text names the node.

Each hourly check reports at most 10 new and 10 ended faults of a stream with series,
and 60 of each in all. The rest are counted in one event per kind and stream. The status
lists 50 earlier faults per stream, and 500 in all. The file `STATE/watched/STREAM` has
every current fault.""",
    "Rule events": "These come from your "
    "[alert rules](../guides/alerting.md#write-a-rule).",
    "Swarm events": "In these events, `stream` is the name of the swarm.",
    "Forwarding events": "In these events, `stream` is the site of the sender.",
    "WebSocket events": "This kind is neither logged nor passed to `exec`.",
}

HEAD = """\
# Metrics and events

This page lists the Prometheus metrics and the events of the recorder, `qresd`. To set
up scraping and alerts, see
[Monitor the recorder](../guides/run-the-recorder.md#monitor-the-recorder).

## Metrics

`GET /metrics` serves these metrics. Counters restart at zero when the recorder starts,
as it does in some reloads. Those of notifications restart at every reload.
A series is omitted until it has a value. Metrics with the
label `swarm` require `join`, and those for privacy and secure aggregation require
`privacy` and `masked` respectively. Those for submissions require a vector swarm.
The counters `qres_uplink_*` are kept in the journal and continue after a restart.

Devices choose their own names, so metrics with a `column` label have these limits.
They also apply to
`/api/analytics` and `/api/brain/wisdom`.

| Topic | Rule |
|---|---|
| Label `column` | `FIELD{KEY}`; control characters and invalid UTF-8 become `\\xNN` |
| Number of series | At most 1,000 in all streams, anomalous and stuck ones first |
| Label length | At most 200 bytes. A longer or repeated label is omitted |
| Omitted series | Counted in `qres_regime_omitted_series`, but still checked |

Once `qres_stream_bits_per_sample` has a value, `promtool check metrics` exits with
status 3, because it prefers bytes to bits. The name is released and stays; Prometheus
accepts it. To check the other metrics, filter the page through
`grep -v bits_per_sample` first."""

EVENTS_HEAD = """\
## Events

An *event* is a [notification](../guides/send-notifications.md) as programs receive it.
The recorder logs each event to standard error, sends it as JSON to WebSocket clients of
`/api/v1/events`, and runs the [`exec` program](configuration.md) with `kind`, `stream`
and `text` as its last three arguments. The program's text has display names and local
times, and `$QRES_TEXT` has the original. Match on `kind`, because the text may change
between releases."""


def label(name: str, values: list[str]) -> str:
    return f"`{name}` (" + ", ".join(f"`{value}`" for value in values) + ")"


def mqtt_skip_reasons(root: Path) -> list[str]:
    code = read_code(root / "host/recorder/source/mqtt_link.c")
    return literals(initialiser(code, "mqtt_skip_names"))


def metric_rows(root: Path) -> Iterator[list[str]]:
    serve = root / "host/recorder/daemon"
    code = NAMED_METRIC.sub(
        r"\1\2", read_code(serve / "web_streams.c") + read_code(serve / "web_metrics.c")
    )
    code += read_code(serve / "continuous_timer.c")
    code += read_code(serve / "uplink_status.c")
    code += read_code(serve / "forward_status.c")
    code += read_code(serve / "dashboard_child.c")
    code += read_code(serve / "web_alerts.c")
    code += read_code(serve / "notifier_status.c")
    code += read_code(serve / "protection_status.c")
    subject = ["`rule`", "`stream`", "`series`"]
    labels = {
        "qres_incident": ["`stream`", "`device`", "`node`", "`number`"],
        "qres_rule_firing": subject,
        "qres_unprotected": ["`cause`"],
        "qres_alert_silenced": ["`kind`", *subject, "`node`", "`number`"],
        "qres_silence_end_timestamp_seconds": ["`kind`", *subject, "`node`"],
        "qres_predictive_rows_total": [
            "`stream`",
            "`device`",
            label("status", literals(initialiser(code, "statuses"))),
        ],
        "qres_predictive_bytes_total": ["`stream`", "`device`"],
        "qres_predictive_rejected_total": ["`stream`"],
        "qres_members": [
            "`swarm`",
            label("state", literals(initialiser(code, "states"))),
        ],
        "qres_damage_reports": [label("kind", ["damaged", "missing", "lost"])],
        "qres_training_stall_info": ["`swarm`", "`cause`", "`members`"],
        "qres_training_left_out_info": ["`swarm`", "`cause`", "`member`"],
        "qres_slot_delivery_seconds": ["`swarm`"],
        "qres_mqtt_skipped_total": [label("reason", mqtt_skip_reasons(root))],
    }
    for array, name in (
        ("stream_metrics", "`stream`"),
        ("swarm_metrics", "`swarm`"),
        ("target_metrics", "`target`"),
        ("delivery_metrics", "`target`"),
        ("site_metrics", "`site`"),
        ("rule_metrics", "`rule`"),
    ):
        labels |= {
            found[1]: [name] for found in METRIC.finditer(initialiser(code, array))
        }
    labels |= {
        found[1]: ["`stream`", "`device`"]
        for found in METRIC.finditer(initialiser(code, "figures"))
    }
    labels |= {
        found[1]: ["`stream`", "`column`"]
        for found in METRIC.finditer(initialiser(code, "column_metrics"))
    }
    labels |= {name: [] for name in re.findall(r'write_one\( ?out, "(\w+)"', code)}
    labels |= {name: [] for name in re.findall(r'print_if_finite\( ?"(\w+)"', code)}
    metrics = {found[1]: found for found in METRIC.finditer(code) if found[3]}
    used = {
        re.sub(r"_(bucket|sum|count)$", "", name) if name not in metrics else name
        for name in re.findall(r'"((?:qres|process)_\w+)"', code)
    }
    require_described("metric", used, set(metrics) & set(labels), "metrics_page.py")
    for name, found in metrics.items():
        extra = [label(found[4], literals(found[5]))] if found[4] else []
        yield [
            f"`{name}`",
            found[2],
            ", ".join(labels[name] + extra) or "none",
            found[3],
        ]


def event_kinds(root: Path) -> set[str]:
    """Returns the kinds passed to the hook, printed by the hourly check, or sent."""
    recorder = root / "host/recorder"
    verdicts = read_code(recorder / "monitor/verdicts.c")
    kinds = set(literals(initialiser(verdicts, "kinds")))
    pairs = initialiser(read_code(recorder / "alerts/event_kinds.c"), "pairs")
    kinds.update(literals(pairs))
    for path in recorder.rglob("*.c"):
        for argument in re.findall(
            r"\b(?:hook_tell|hook_alert|hook_failure|hook_pass|tell|announce_fate)\("
            r"(?:[^,()]|\((?:[^()]|\([^()]*\))*\))+, ([^,()]+),",
            read_code(path),
        ):
            kinds.update(literals(argument))
    server = read_code(root / "host/protocol/http/http_events.c")
    check = read_code(recorder / "notify/target_check.c")
    kinds.update(re.findall(r'\.kind = "([^"]+)"', check))
    return kinds | set(re.findall(r'"kind", "([^"]+)"', server))


def pages(root: Path, build: Path) -> dict[str, str]:
    require_described(
        "event kind",
        event_kinds(root),
        (kind for kinds in EVENTS.values() for kind in kinds),
        "metrics_page.py",
    )
    api = json.loads((root / "docs/openapi.json").read_text("utf-8"))
    parts = [
        HEAD,
        table(["Metric", "Type", "Labels", "Description"], metric_rows(root)),
        EVENTS_HEAD,
        field_table(api["components"]["schemas"]["Event"], "Event"),
    ]
    for title, kinds in EVENTS.items():
        parts += [
            f"### {title}",
            INTRODUCTIONS[title],
            table(
                ["Kind", "Meaning"],
                ([f"`{kind}`", meaning] for kind, meaning in kinds.items()),
            ),
        ]
    return {"metrics-and-events.md": "\n\n".join(parts)}
