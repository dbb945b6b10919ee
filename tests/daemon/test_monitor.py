#!/usr/bin/env python3
"""test_monitor.py: sensor checks, events, status and metrics of series.

Usage: test_monitor.py BUILD [CASE...]. Prints TAP.
"""

import json
import random
import re
import sys
import time
import urllib.request
from datetime import datetime

from harness import (
    HANG_LIMIT_S,
    NOON,
    Node,
    clock,
    free_ports,
    main,
    run_program,
    stations,
)
from http_api import read_metrics
from series_input import START_S, line, wait_for_rows


def status_text(node):
    return run_program("qres", "node", "status", "--state", node.state).stdout


def tend(node):
    process = node.start("--tend", "--stdin", "x")
    assert node.end(process) == 0, node.said
    assert "\0" not in node.printed
    return sorted(
        re.sub(" since .*", "", text)
        for text in node.printed.splitlines()
        if text.startswith(("new ", "old ", "end "))
    )


def thermometers(rows):
    """Those of `stations` as devices, each with a field that is always healthy."""
    names = rows[0].split(",")[1:]
    lines = []
    for number, row in enumerate(rows[1:]):
        stamp, *cells = row.split(",")
        time_s = int(datetime.fromisoformat(stamp.replace("Z", "+00:00")).timestamp())
        others = f"n={number % 7}i,on=t,boot_ns={2**60}i"  # only n is a sensor
        lines += [
            line(f"Küche,at={name}", f"temp={cell},{others}", time_s)
            for name, cell in zip(names, cells)
            if cell
        ]
    return lines


def finds_faulty_devices_of_a_measurement(node):
    lines = thermometers(stations(600))
    assert node.record("".join(lines[: -5 * 48]), "--watch-days", "0") == 0, node.said
    faults = [
        "frozen K%C3%BCche: series temp{at=Huairou} has been stuck",
        "missing K%C3%BCche: device {at=Shunyi} has been offline",
        "suspect K%C3%BCche: series temp{at=Dongsi} has been faulty",
    ]
    assert tend(node) == [f"new {fault}" for fault in faults], node.printed
    assert tend(node) == [f"old {fault}" for fault in faults], node.printed
    assert node.record("".join(lines[-5 * 48 :]), "--watch-days", "0") == 0, node.said
    assert tend(node) == [
        "end healthy K%C3%BCche: series temp{at=Dongsi} is no longer faulty",
        "end healthy K%C3%BCche: series temp{at=Huairou} is no longer stuck",
        f"old {faults[1]}",
    ], node.printed


def error_codes_of_series_are_missing_values(node):
    """All devices but one send -999.9 together; that one gets no such estimate."""
    lines = thermometers(stations(600))[: -5 * 48]
    coded = [
        text
        for text in lines
        if "Huairou" not in text and int(text.split()[-1]) // 3600 % 7 == 0
    ]
    sound = [text for text in lines if text not in coded]
    assert node.record("".join(sound), "--watch-days", "0") == 0, node.said
    assert any("Huairou} has been stuck" in text for text in tend(node)), node.printed
    ranges = re.findall("estimated range .*", node.printed)
    codes = re.sub("temp=[^,]*", "temp=-999.9", "".join(coded))
    assert node.record(codes, "--watch-days", "0") == 0, node.said
    assert all(text.startswith("old ") for text in tend(node)), node.printed
    assert re.findall("estimated range .*", node.printed) == ranges != [], node.printed


def counts_the_faults_that_it_does_not_name(node):
    now_s = int(time.time())
    assert (
        node.record(
            "".join(
                line(f"m,d={device}", f"v={hour % 5}", now_s - (48 - hour) * 3600)
                for hour in range(48)
                for device in range(41 if hour < 30 else 1)
            ),
            "--watch-days",
            "0",
        )
        == 0
    ), node.said
    printed = tend(node)
    assert len(printed) == 11, printed
    assert "new missing m: further sensors that are offline: 30;" in printed[0], printed
    assert len((node.state / "watched/m").read_text().splitlines()) == 40
    (node.state / "watched/m").unlink()  # so that the faults are new again
    node.silence("missing", "m", [f"v{{d={device}}}" for device in range(1, 29)])
    assert "further sensors that are offline: 2;" in "".join(tend(node)), node.printed


def summarises_each_series_with_late_rows_and_retries(node):
    assert (
        node.record(
            "".join(
                line(name, fields, START_S + second)
                for name, fields, second in (
                    ("m,d=a", 't=10,s="x",b=t', 5),
                    ("m,d=b", "t=200i", 6),
                    ("m,d=a", "t=11", 3600),
                    ("m,d=a", "t=10.25", 1800),
                    ("m,d=a", "t=10", 5),
                )
            )
        )
        == 0
    ), node.said
    rows = [
        "2026-12-20T00:00:00Z,t{d=a},2,2,2025,1025,5,1800,1800,1800",
        "2026-12-20T00:00:00Z,t{d=b},0,1,200,200,6,6,-1,6",
        "2026-12-20T01:00:00Z,t{d=a},0,1,11,11,0,0,-1,0",
    ]
    assert node.query("m.hours")[1:] == rows, node.query("m.hours")
    assert node.query("m.hours", "--to", "2026-12-20T00:00:01Z")[1:] == rows[:2]
    assert node.query("m.hours", "--from", "2026-12-20T00:00:01Z")[1:] == rows[2:]


def keeps_the_hour_in_which_a_column_appears(node):
    assert (
        node.record(
            '{"time":"2026-12-20T00:00:05Z","a":1}\n'
            '{"time":"2026-12-20T00:00:06Z","a":2,"b":7}\n'
        )
        == 0
    ), node.said
    assert node.query("x.hours")[1:] == [
        "2026-12-20T00:00:00Z,a,0,2,3,2,5,6,6,6",
        "2026-12-20T00:00:00Z,b,0,1,7,7,6,6,-1,6",
    ]


def a_reset_of_a_meter_hides_no_leak(node):
    """Both meters restart from 0 ten hours before the end, and one of them leaks."""
    draws, totals, text = random.Random(1), {"tight": 0, "leaky": 0}, ""
    for left in range(12 * 96, 0, -1):  # quarters of an hour
        time_s = NOON - 900 * left
        for name in totals:
            used = draws.randrange(40) if time_s // 3600 % 6 == 1 else 0
            used += 4 if name == "leaky" and left <= 4 * 26 else 0
            totals[name] = used + (0 if left == 4 * 10 else totals[name])
            text += f"x,d={name} total={totals[name]} {time_s}000000000\n"
    assert node.end(node.start("--stdin", "x", QRES_CLOCK=clock(NOON)), text) == 0
    assert node.end(node.start("--stdin", "x", "--tend", QRES_CLOCK=clock(NOON))) == 0
    leaks = re.findall(r"series (\S+) .* not fallen below (\d+) ", node.printed)
    assert leaks == [("total{d=leaky}", "16")], node.printed


def limits_labels_and_names_stuck_series(node):
    """The stuck series comes after 1,100 others, and has an awkward name."""
    draws = random.Random(1)
    wide = ",".join(f"f{i}=1" for i in range(100))
    lines = [
        line(f"Küche,d={device}", wide, START_S + i)
        for i in range(16)
        for device in ["n" * 200, *range(10)]
    ]
    lines += [
        line(
            'Küche,d=a"\x1b', f"t={draws.randrange(50) if i < 400 else 3}", START_S + i
        )
        for i in range(440)
    ]
    process = node.start(
        "--stdin",
        "x",
        "--http",
        "0",
        "--max-series",
        "1101",
        *("--late-after", "off"),
        "--exec",
        "sh -c 'echo \"$1 $2 $QRES_TEXT\" >>events' sh",
    )
    node.hear(process, "listening on")
    process.write("".join(lines) + line("Küche,d=more", "t=1", START_S))
    node.wait_for(lambda: "1 row rejected" in status_text(node))
    address = re.search(r"listening on (\S+)", node.heard)[1]

    def get(path):
        with urllib.request.urlopen(address + path, timeout=HANG_LIMIT_S) as answer:
            return answer.read().decode()

    values = read_metrics(get("/metrics"))
    labels = [labels for name, labels in values if name == "qres_regime"]
    assert len(labels) == 1000 and "nnn" not in "".join(labels), len(labels)
    assert labels[-1] == r'stream="Küche",column="t{d=a\"\\x1b}"', labels[-1]
    assert values["qres_regime_omitted_series", ""] == 101
    assert values["qres_series", ""] == values["qres_series_limit", ""] == 1101
    assert values["qres_stream_series_stuck", 'stream="Küche"'] == 1
    assert values["qres_stream_rows_routed_total", 'stream="x"'] == len(lines)
    assert values["qres_stream_rows_rejected_total", 'stream="x"'] == 1
    analytics = json.loads(get("/api/analytics"))
    assert analytics["omitted_series"] == 101
    assert analytics["streams"][1]["columns"][-1]["is_still"]
    assert re.search(
        "Küche +1101 series, 12 devices, .*1 series stuck", status_text(node)
    )
    assert node.end(process) == 0, node.said
    *anomalies, stuck, limit = sorted((node.folder / "events").read_text().splitlines())
    assert limit.startswith("unprotected recorder ") and "max-series" in limit, limit
    series = 'K%C3%BCche series t{d=a"\\x1b}'
    assert stuck == f"still {series} is stuck at 3"
    assert {text.split(" at ")[0] for text in anomalies} == {f"anomaly {series}"}


def reports_the_status_of_thousands_of_streams(node):
    """The answer exceeds 1 MiB. The disk is not needed, so the recorder is killed."""
    process = node.start("--stdin", "x", "--max-streams", "2000", "--watch-days", "0")
    process.write(
        "".join(line(f"{'m' * 230}{i},d=a", "t=1", START_S) for i in range(2000)),
    )
    wait_for_rows(node, 2000)
    printed = status_text(node).splitlines()
    node.crash(process)
    assert len(printed) == 2002 and printed[-2].startswith(f"{'m' * 230}1999 1 series")
    assert (
        printed[-1] == "limits: 2000 of 100000 series, 2000 of 2000 measurement streams"
    )


def node_trains_on_one_series_of_a_measurement(node):
    places = [f"127.0.0.1:{port}" for port in free_ports(2)]
    run_program("qres", "swarm", "init", "hill", "--nodes", "2", "-q", "--contacts",
                ",".join(places), cwd=node.folder, check=True)
    peer = Node(node.folder)
    peer.state, peer.started = node.folder / "peer", node.started
    other = peer.start(
        "--stdin", "y", "--join", "hill/node-02.join", "--listen", places[1]
    )
    process = node.start(
        "--stdin",
        "x",
        "--join",
        "hill/node-01.join",
        "--listen",
        places[0],
        "--speaks",
        "m:t{d=b,site=1}",
    )

    def readings_left():
        found = re.search(r"after (\d+) more", json.dumps(node.status()))
        return found and int(found[1])

    node.wait_for(readings_left)
    before = readings_left()
    process.write(
        "".join(
            line(f"m,site=1,d={device}", f"h=1,t={i}", START_S + i // 2)
            for i in range(10)
            for device in "ab"
        ),
    )
    wait_for_rows(node, 20)
    node.wait_for(readings_left)
    assert readings_left() == before - 5, (before, node.status())
    for each in process, other:
        node.shut_down(each)


def neighbours_get_the_fields_of_one_device(node):
    """A reading that is out of range shows which ones are passed on."""
    run_program("qres", "swarm", "init", "hill", "--nodes", "3", "-q", "--neighbours",
                "t,h", cwd=node.folder, check=True)
    assert (
        node.record(
            line("m,d=a", "t=1e12,h=1", START_S) + line("m,d=b", "t=1,h=1e12", START_S),
            "--join",
            "hill/node-01.join",
            "--listen",
            f"127.0.0.1:{free_ports(1)[0]}",
            "--speaks",
            "m:t{d=b}",
        )
        == 0
    ), node.said
    assert re.findall(r"column (\w) is not sent", node.said) == ["h"], node.said


if __name__ == "__main__":
    sys.exit(
        main(
            (
                finds_faulty_devices_of_a_measurement,
                error_codes_of_series_are_missing_values,
                counts_the_faults_that_it_does_not_name,
                summarises_each_series_with_late_rows_and_retries,
                keeps_the_hour_in_which_a_column_appears,
                limits_labels_and_names_stuck_series,
                a_reset_of_a_meter_hides_no_leak,
                reports_the_status_of_thousands_of_streams,
                node_trains_on_one_series_of_a_measurement,
                neighbours_get_the_fields_of_one_device,
            )
        )
    )
