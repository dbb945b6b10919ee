#!/usr/bin/env python3
"""test_inference.py: strings and numbers in a frame that are times or labels.

Usage: test_inference.py TREE QRES. One TAP row a test.
"""

import pathlib
import sys

import numpy as np
import pandas as pd
import qres
from frame_checks import run_module

SAMPLES = pathlib.Path(sys.argv[1]) / "samples"
TIMES = pd.date_range("2025-06-01", periods=20 * 1440, freq="min")
VALUES = np.arange(len(TIMES)) % 97 / 4


def test_error_bound_spares_labels_and_unix_times(tmp_path):
    random = np.random.default_rng(1)
    seconds = 1748736000 + np.cumsum(random.integers(1, 4, 3000))
    frame = pd.DataFrame({"station_id": random.integers(100, 120, 3000), "ts": seconds,
                          "at": seconds + 0.5, "v": random.integers(0, 999, 3000)})
    qres.write(tmp_path / "a.qres", frame, max_error=5)
    back = qres.open(tmp_path / "a.qres").to_pandas()
    pd.testing.assert_frame_equal(back.drop(columns="v"), frame.drop(columns="v"),
                                  check_exact=True)
    assert 0 < (back.v - frame.v).abs().max() <= 5


TIME_COLUMNS = [
    {"Date": TIMES.strftime("%Y-%m-%d"), "Time": TIMES.strftime("%H:%M:%S")},
    {"id": 1234567890, "time": TIMES.strftime("%Y-%m-%dT%H:%M:%S")},
    {"time": TIMES.strftime("%m/%d/%Y %H:%M:%S")},
    {"year": TIMES.year, "month": TIMES.month, "day": TIMES.day, "hour": TIMES.hour},
    {"ts": TIMES.as_unit("s").asi8},
]


def test_rows_are_selected_without_timestamps(tmp_path):
    for columns in TIME_COLUMNS:
        check_selection(tmp_path, columns)


def check_selection(tmp_path, columns):
    frame = pd.DataFrame({**columns, "v": VALUES})
    qres.write(tmp_path / "a.qres", frame)
    table = qres.open(tmp_path / "a.qres")
    found = table.read(start="2025-06-02 12:00", stop="2025-06-02 14:00").to_pandas()
    assert found.v.tolist() == VALUES[36 * 60:38 * 60].tolist()
    pd.testing.assert_frame_equal(table.to_pandas(), frame, check_exact=True)


def test_timestamp_strings_cost_little(tmp_path):
    strings = TIMES.strftime("%Y-%m-%d %H:%M:%S").to_numpy(object)
    strings[5] = None
    frame = pd.DataFrame({"time": strings})
    qres.write(tmp_path / "a.qres", frame)
    assert (tmp_path / "a.qres").stat().st_size < 1000
    pd.testing.assert_frame_equal(qres.open(tmp_path / "a.qres").to_pandas(), frame)


def test_watch_finds_timestamp_strings(_):
    frame = pd.read_csv(SAMPLES / "stations.csv")
    found, wanted = qres.watch(frame), qres.watch(SAMPLES / "stations.csv")
    assert (found.columns, str(found)) == (wanted.columns, str(wanted))


def test_null_integers_stay_null_among_floats(tmp_path):
    (tmp_path / "a.csv").write_text("n,v\n1,1\n2,\n3,7\n")
    (tmp_path / "b.csv").write_text("n,v\n4,1.5\n")
    found = qres.open(str(tmp_path / "*.csv")).to_pandas().v
    assert found.isna().tolist() == [False, True, False, False]


def test_first_rows_give_an_empty_file_its_types(tmp_path):
    frame = pd.DataFrame({"time": TIMES[:3].to_numpy(), "v": VALUES[:3]})
    qres.write(tmp_path / "a.qres", pd.DataFrame(columns=["time", "v"]))
    qres.append(tmp_path / "a.qres", frame)
    pd.testing.assert_frame_equal(qres.open(tmp_path / "a.qres").to_pandas(), frame)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
