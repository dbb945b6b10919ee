#!/usr/bin/env python3
"""wild_sensors.py: error codes stay out of estimates; events do not overlap.

Usage: wild_sensors.py QRES [SEED]

Runs `qres watch` on thermometers that follow the same seeded weather. Prints
TAP.
"""

import csv
import json
import math
import subprocess
import sys
import tempfile
from datetime import datetime, timedelta
from pathlib import Path
from random import Random

QRES = str(Path(sys.argv[1]).resolve())
SEED = int(sys.argv[2]) if len(sys.argv) > 2 else 1
START = datetime(2024, 1, 1)
HOURS = 1400
GAP = range(990, 1030)  # of sensor b
TOLERANCE = 1.0  # degrees; the noise of a sensor is 0.15


def stamp(hour):
    return (START + timedelta(hours=hour)).isoformat()


def watch(sensors, cell, per_hour=1):
    """Returns the events by sensor, the filled rows and the true values."""
    rng, weather, truth = Random(SEED), 0, []
    with tempfile.TemporaryDirectory() as folder:
        with open(f"{folder}/in.csv", "w") as out:
            print("time", *sensors, sep=",", file=out)
            for row in range(HOURS * per_hour):
                hour = row / per_hour
                if row % per_hour == 0:
                    weather = 0.98 * weather + rng.gauss(0, 0.3)
                truth.append(15 + weather + 3 * math.sin(hour * math.pi / 12))
                readings = [truth[-1] + rng.gauss(0, 0.15) for _ in sensors]
                cells = [cell(name, hour, value)
                         for name, value in zip(sensors, readings, strict=True)]
                cells = [f"{x:.3f}" if isinstance(x, float) else x for x in cells]
                print(stamp(hour), *cells, sep=",", file=out)
        run = {"cwd": folder, "check": True, "capture_output": True}
        report = subprocess.run([QRES, "watch", "in.csv", "--json"], **run)
        subprocess.run([QRES, "watch", "in.csv", "--fill", "out.csv"], **run)
        with open(f"{folder}/out.csv") as filled:
            rows = list(csv.DictReader(filled))
    events = {one["name"]: [(x["kind"], x["from"], x["to"]) for x in one["events"]]
              for one in json.loads(report.stdout)["columns"]}
    return events, rows, truth


def check_estimates(wild, first, sensors="abc", per_hour=1, is_code=True):
    """From the hour `first`, sensor a sends wild(n) every 20 hours."""
    def cell(name, hour, value):
        if name == "a" and hour >= first and hour % 20 == 0:
            return wild(int(hour) // 20) or value
        return "" if name == "b" and int(hour) in GAP else value

    events, rows, truth = watch(sensors, cell, per_hour)
    assert [kind for kind, _, _ in events["b"]] == ["missing"], events
    assert events["a"] == [] and events.get("c", []) == [], events
    for index in range(GAP.start * per_hour, GAP.stop * per_hour):
        row = rows[index]
        if row["b.status"] == "unknown":
            assert sensors == "ab" and index % 20 == 0, row
        else:
            assert abs(float(row["b"]) - truth[index]) < TOLERANCE, (row, truth[index])
    if is_code and sensors != "ab":
        row = rows[1040 * per_hour]
        assert row["a.status"] == "estimated", row
        assert abs(float(row["a"]) - truth[1040 * per_hour]) < TOLERANCE, row


def check_offset_is_found():
    """Codes in the first weeks do not cost the sensor its neighbours."""
    def cell(name, hour, value):
        if name == "a" and hour % 20 == 0:
            return f"{-700.5 - hour}"
        return value + 2 * (name == "a" and hour >= 1000)

    events, _, _ = watch("abcd", cell)
    assert [kind for kind, _, _ in events["a"]] == ["suspect"], events


def check_large_offset_is_found():
    """A sensor that switches to kelvin is faulty, and has no vote."""
    def cell(name, hour, value):
        if name == "b" and 1340 <= hour < 1360:
            return ""
        return value + 273.15 * (name == "a" and hour >= 1300)

    events, rows, truth = watch("abcd", cell)
    assert [kind for kind, _, _ in events["a"]] == ["suspect"], events
    assert abs(float(rows[1350]["b"]) - truth[1350]) < TOLERANCE, rows[1350]


def check_shared_surge_is_estimated():
    """A surge that all sensors measure is no outlier."""
    def cell(name, hour, value):
        if name == "b" and int(hour) in GAP:
            return ""
        return value + 200 * (hour % 100 < 3)

    _, rows, truth = watch("abc", cell)
    assert abs(float(rows[1001]["b"]) - 200 - truth[1001]) < TOLERANCE, rows[1001]


def check_idle_state_is_kept(idle):
    _, rows, _ = watch("abc", lambda name, hour, value:
                       idle if hour % 24 < 5 else value + 1000)
    assert {row["a.status"] for row in rows} == {"exact"}


def check_stuck(parts, expected):
    """Sensor a is frozen or silent in `parts`: (first hour, end, cell)."""
    def cell(name, hour, value):
        texts = [text for first, end, text in parts if first <= hour < end]
        return texts[0] if texts and name == "a" else value

    events, _, _ = watch("abcd", cell)
    assert events["a"] == [(kind, stamp(first), end and stamp(end))
                           for kind, first, end in expected], events["a"]


CODES = ["-9999", "-999.9", "-999.9000244", "-99.99", "-3276.8", "-127.5", "-40",
         "85.0", "999.9", "888.8", "6553.5", "9.96921e36"]
WILD = {
    "a value that occurs once": lambda n: "-873.25" if n == 50 else None,
    "changing low values": lambda n: f"{-500.25 - 7 * n}",
    "changing high values": lambda n: f"{300.25 + 7 * n}",
}
CASES = {}
for first in (0, 900):
    for code in CODES:
        CASES[f"code {code} from hour {first}"] = (
            check_estimates, lambda n, code=code: code, first)
    CASES[f"three codes from hour {first}"] = (
        check_estimates, lambda n: ("-999.9", "-9999", "999.9")[n % 3], first)
    for name, wild in WILD.items():
        for sensors in ("ab", "abc"):
            CASES[f"{name} from hour {first}, {len(sensors)} sensors"] = (
                check_estimates, wild, first, sensors, 1, False)
CASES |= {
    "a code and one neighbour": (check_estimates, lambda n: "-999.9", 0, "ab"),
    "a code every 120 rows": (check_estimates, lambda n: "-999.9", 0, "abc", 6),
    "a zero among readings": (check_estimates, lambda n: "0.0", 900, "abc", 1, False),
    "an offset after early wild values": (check_offset_is_found,),
    "an offset of 273": (check_large_offset_is_found,),
    "a shared surge": (check_shared_surge_is_estimated,),
    "an idle state of 0": (check_idle_state_is_kept, "0"),
    "an idle state of 5": (check_idle_state_is_kept, "5"),
    "stuck, then silent": (
        check_stuck, [(800, 848, "0"), (848, 1300, "")],
        [("still", 800, 848), ("missing", 848, 1300)]),
    "stuck, then silent to the end": (
        check_stuck, [(800, 848, "0"), (848, HOURS, "")],
        [("still", 800, 848), ("missing", 848, None)]),
    "silent, then stuck at the last value": (
        check_stuck, [(799, 800, "14.5"), (800, 1000, ""), (1000, 1048, "14.5")],
        [("missing", 800, 1000), ("still", 1000, 1048)]),
    "stuck on both sides of a gap": (
        check_stuck, [(800, 848, "0"), (848, 900, ""), (900, HOURS, "0")],
        [("still", 800, 848), ("missing", 848, 900), ("still", 900, None)]),
    "the same value on both sides of a gap": (
        check_stuck, [(799, 800, "14.5"), (800, 1000, ""), (1000, 1001, "14.5")],
        [("missing", 800, 1000)]),
}

print(f"# seed {SEED}")
failed = 0
for number, (name, (check, *arguments)) in enumerate(CASES.items(), 1):
    try:
        check(*arguments)
        print(f"ok {number} - {name}")
    except AssertionError as error:
        failed += 1
        print(f"not ok {number} - {name}: {error}")
print(f"1..{len(CASES)}")
sys.exit(failed != 0)
