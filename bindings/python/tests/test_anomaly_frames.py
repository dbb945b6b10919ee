#!/usr/bin/env python3
"""test_anomaly_frames.py: qres.anomalies on frames, series, arrays and files.

Usage: test_anomaly_frames.py TREE QRES. One TAP row a test.
"""

import json
import subprocess
import sys
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import qres
from frame_checks import run_module

JENA = Path(sys.argv[1]) / "samples/jena.csv"


def test_frames_agree_with_the_command(directory):
    report = subprocess.check_output([sys.argv[2], "anomalies", JENA, "--json"])
    expected = [
        qres.Anomaly(column["name"], **{**event, "time": np.datetime64(event["time"])})
        for column in json.loads(report)["columns"]
        for event in column["events"]
    ]
    frame = pd.read_csv(JENA, parse_dates=["Date Time"])
    indexed = frame.set_index("Date Time")
    zoned = indexed.tz_localize("UTC").tz_convert("Asia/Tokyo")
    for table in (JENA, qres.open(JENA), frame, indexed, zoned, pl.from_pandas(frame)):
        assert qres.anomalies(table) == expected, type(table)
    one = [each for each in expected if each.column == "T (degC)"]
    assert one and qres.anomalies(indexed["T (degC)"]) == one
    assert qres.anomalies(frame, columns="T (degC)") == one
    assert 0 < len(qres.anomalies(frame, sensitivity=0.3)) < len(expected)
    assert list(pd.DataFrame(one)["row"]) == [each.row for each in one]


def test_a_malformed_cycle_is_found_by_default(directory):
    wave = np.sin(np.arange(2000) * np.pi / 50).round(2)
    wave[1500:1600] *= 0.75
    found = qres.anomalies(wave)
    assert [(each.kind, each.row // 100) for each in found] == [("repetition", 15)]
    assert not qres.anomalies(wave, shape=False)


def test_events_agree_with_the_command(directory):
    report = subprocess.check_output([sys.argv[2], "anomalies", JENA, "--json"])
    events = qres.anomalies(pd.read_csv(JENA, parse_dates=["Date Time"])).events
    expected = json.loads(report)["events"]
    assert 1 <= len(events) == len(expected) <= 2  # 19 days with a cold front
    for event, other in zip(events, expected):
        assert (event.row, event.time) == (other["row"], np.datetime64(other["time"]))
        assert list(event.columns) == other["columns"]
        assert list(event.findings) == [
            qres.Anomaly(**{**each, "time": np.datetime64(each["time"])})
            for each in other["findings"]
        ]
    assert qres.anomalies(JENA, columns="wd (deg)").events == []


def test_values_without_timestamps(directory):
    values = 80.0 + np.arange(700) % 5
    values[[10, 20, 600]] = np.nan, np.inf, 91.2
    filtered = pd.Series(values, index=[*range(400), *range(900, 1200)])
    for table in (values, values.astype("f4"), pl.Series(values), filtered):
        (found,) = qres.anomalies(table)
        assert found.time is None and str(found) == (
            "value  row 600  91.2 is outside the usual range; "
            "nearest usual value 84"
        ), found


def test_invalid_arguments(directory):
    for arguments, message in (
        ({"sensitivity": 0}, "from 0.01 to 10"),
        ({"sensitivity": "high"}, "from 0.01 to 10"),
        ({"columns": ["wind"]}, 'no numeric column "wind"'),
    ):
        try:
            qres.anomalies(JENA, **arguments)
        except qres.UsageError as error:
            assert message in str(error), error
        else:
            raise AssertionError(arguments)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
