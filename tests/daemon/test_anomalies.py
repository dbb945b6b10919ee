#!/usr/bin/env python3
"""test_anomalies.py: `qres anomalies`, and the recorder's `anomaly` events.

Usage: test_anomalies.py BUILD [CASE...]. Prints TAP.
"""

import json
import math
import random
import re
import subprocess
import sys
import urllib.request
from datetime import UTC, datetime
from xml.etree import ElementTree

from harness import BUILD, HANG_LIMIT_S, main
from http_api import read_metrics
from series_input import START_S, line, wait_for_rows

HOOK = ("--exec", "sh -c 'echo \"$1 $2 $QRES_TEXT\" >>events' sh")


def stamp(row):
    return f"{datetime.fromtimestamp(START_S + 60 * row, UTC):%FT%TZ}"


def table(rows, header="time,t"):
    return "".join(f"{text}\n" for text in (header, *rows))


def steady(first, last):
    return [f"{stamp(i)},{80 + i % 5}" for i in range(first, last)]


def eventful(count):
    """Decimals, magnitudes and repeated times appear late, so a lookahead shows."""
    draw = random.Random(1)
    rows = []
    for i in range(count):
        value = 500 + 99 * math.sin(i / 229) + draw.gauss(0, 9)
        value += 0.2 * i * (i % 701 == 0)
        cell = {1700: "1e30", 1900: "-9999", 2900: "-9999"}.get(i)
        cell = "" if i % 97 == 5 else cell or f"{value:.{min(i // 800, 4)}f}"
        rows.append(f"{stamp(i - 60 * (i > 2110))},{cell},{3 * i + 50 * (i // 1300)}")
    return rows


def scan(*arguments, text=None):
    report = subprocess.check_output(
        [BUILD / "qres", "anomalies", "--json", *arguments], input=text, text=True
    )
    return {each["name"]: each["events"] for each in json.loads(report)["columns"]}


def logged(node):
    return re.findall(r": (?:column|series) (\S+) at (\S+): (.*) \(score", node.said)


def truncation_never_changes_earlier_events(node):
    rows = eventful(20000)
    full = scan("-", text=table(rows, "time,t,total"))
    marks = [event["row"] for events in full.values() for event in events]
    assert len(marks) > 12 and {1300, 1700} < set(marks), marks
    for end in {20, 151, 4097, 16384, *marks[:12], *(row + 1 for row in marks)}:
        assert scan("-", text=table(rows[:end], "time,t,total")) == {
            name: [event for event in events if event["row"] < end]
            for name, events in full.items()
        }, end


def layout_does_not_change_events(node):
    rows = eventful(2100)
    text = table(rows, "time,t,total")
    expected = scan("-", text=text)
    parts = [node.folder / "b.qres", node.folder / "a.qres"]
    for path, part in zip(parts, (rows[:1290], rows[1290:])):
        subprocess.check_output(
            [BUILD / "qres", "compress", "-q", "-", "-o", path, "--group", "500"],
            input=table(part, "time,t,total").encode(),
        )
    assert scan(*sorted(parts)) == expected
    assert scan("-", "--columns", "2", text=text) == {"total": expected["total"]}
    assert scan("-", text=table(rows[::-1], "time,t,total"))["t"] == [
        {**event, "row": 2099 - event["row"]} for event in expected["t"]
    ]
    long = ["{0},t,{1}\n{0},total,{2}".format(*row.split(",")) for row in rows]
    assert scan("-", text=table(long, "time,sensor,value"))["t"] == [
        {**event, "row": 2 * event["row"]} for event in expected["t"]
    ]


def each_fault_is_reported_once(node):
    """A shift just before a new generation; a bad reading, then a real reset."""
    rows = [f"{2 + (i >= 8000)},{20 * (i % 5000) * (i != 1000)}" for i in range(9000)]
    found = scan("-", text=table(rows, "level,total"))
    assert [event["row"] for event in found["level"]] == [8000], found
    assert [event["row"] for event in found["total"]] == [1000, 5000], found


def follows_fast_counters_and_changing_columns(node):
    rows = [f"{stamp(i // 10)},{20 * i + 5000 * (i >= 600)}" for i in range(700)]
    text = table(rows[:550]) + table([f"{stamp(54)},1"], "time,u") + table(rows[550:])
    assert node.record(text) == 0
    assert [event[:2] for event in logged(node)] == [("t", stamp(60))], node.said
    node.state = node.folder / "json"
    objects = [
        {"t": 99 if i == 600 else i % 5, **({f"k{i}": 1} if i % 20 == 0 else {})}
        for i in range(601)
    ]
    assert node.record("".join(json.dumps(each) + "\n" for each in objects)) == 0
    assert [event[2][:13] for event in logged(node)] == ["99 is outside"], node.said


def plot_marks_each_event(node):
    path = node.folder / "plot.svg"
    found = scan("-", "--svg", path, text=table(eventful(3000), "time,<°C&,total"))
    root = ElementTree.parse(path).getroot()
    assert "<°C&" in root.itertext()
    assert [title.text for title in root.findall("{*}circle/{*}title")] == [
        f"row {event['row']}: {event['reason']}"
        for events in found.values()
        for event in events
    ]


def restarted_recorder_agrees_with_the_command(node):
    rows, events = eventful(3000), []
    for first, last in ((0, 100), (100, 1300), (1300, 1701), (1701, 3000)):
        text = table(rows[first:last], "time,t,total")
        assert node.record(text, "--anomaly-shape", "yes") == 0, node.said
        events += logged(node)
    assert sorted(events) == sorted(
        (name, event["time"][:19].replace(" ", "T") + "Z", event["reason"])
        for name, found in scan("-", text=table(rows, "time,t,total")).items()
        for event in found
    ), events


def survives_a_crash_and_counts_events(node):
    process = node.start("--stdin", "x")
    process.write(table(steady(0, 600)))
    node.wait_for((node.state / "detectors/x.bin").exists)
    process.kill()
    process.wait()
    process = node.start("--stdin", "x", "--http", "0", "--late-after", "off", *HOOK)
    node.hear(process, "listening on")
    process.write(table([*steady(600, 640), f"{stamp(640)},91.2", *steady(641, 680)]))
    wait_for_rows(node, 80)
    address = re.search(r"listening on (\S+)", node.heard)[1]
    with urllib.request.urlopen(address + "/metrics", timeout=HANG_LIMIT_S) as answer:
        values = read_metrics(answer.read().decode())
    assert values["qres_stream_anomalies_total", 'stream="x"'] == 1
    assert values["qres_anomalies_total", 'stream="x",column="t"'] == 1
    assert values["qres_trend", 'stream="x",column="t"'] == 0
    assert node.end(process) == 0, node.said
    told = (node.folder / "events").read_text()
    assert told.startswith(
        f"anomaly x column t at {stamp(640)}: 91.2 is outside the usual range; "
        "nearest usual value 84 (score "
    ), told


def devices(rows, offset=0, numbers=range(100)):
    return "".join(
        line(f"air,d={d}", f"t={100 * d + i % 5 + offset}", START_S + i)
        for i in rows
        for d in numbers
    )


def keeps_series_apart_and_limits_events(node):
    assert node.record(devices(range(200))) == 0 and not logged(node), node.said
    assert node.record(devices([200], 100, [70])) == 0
    assert [event[0] for event in logged(node)] == ["t{d=70}"], node.said
    assert node.record(devices([199], 100)) == 0 and not logged(node), "a late row"
    path = node.state / "detectors/air.bin"
    data = bytearray(path.read_bytes())
    assert len(data) == 100 * 944
    data[3] ^= 1
    data[1500] ^= 1
    path.write_bytes(data[:-1])
    assert node.record(devices([201], 9000)) == 0
    assert "restored detectors: 97;" in node.said and len(logged(node)) == 10, node.said
    assert sum(map(int, re.findall(r"further anomalies: (\d+)", node.said))) == 87


def sensitivity_is_a_setting(node):
    text = table([*steady(0, 600), f"{stamp(600)},91.2"])
    for value, count in (("off", 0), ("0.05", 0), ("0.5", 1)):
        node.state = node.folder / value
        assert node.record(text, "--anomaly-sensitivity", value) == 0, node.said
        assert len(logged(node)) == count, node.said
        assert (node.state / "detectors").exists() == (value != "off")
    assert node.record("", "--anomaly-sensitivity", "high") == 2
    assert "expected a number from 0.01 to 10, or off" in node.said


def records_although_it_cannot_save(node):
    node.state.mkdir()
    (node.state / "detectors").touch()
    assert node.record(table(steady(0, 200))) == 0, node.said
    assert node.said.count("cannot save the detectors") == 1, node.said
    assert len(node.rows()) == 201


if __name__ == "__main__":
    sys.exit(
        main(
            (
                truncation_never_changes_earlier_events,
                layout_does_not_change_events,
                each_fault_is_reported_once,
                follows_fast_counters_and_changing_columns,
                plot_marks_each_event,
                restarted_recorder_agrees_with_the_command,
                survives_a_crash_and_counts_events,
                keeps_series_apart_and_limits_events,
                sensitivity_is_a_setting,
                records_although_it_cannot_save,
            )
        )
    )
