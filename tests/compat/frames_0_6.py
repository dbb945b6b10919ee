"""frames_0_6.py: reads the data that the Python package of release 0.6 stored.

Usage: python frames_0_6.py. Prints TAP. Requires pandas, pyarrow, polars and
duckdb. 0.6 wrote the values below, and the frames of frames_0_4.py, to
released/0.6/stored/python.
"""

import json
import shutil
import sys
import warnings
import zipfile
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import numpy as np
import pandas as pd
import polars as pl
import pyarrow.parquet as pq
import qres
import tap
from frames_0_4 import COUNT, FRAMES, ROW, WALK, check_pandas

STORED = Path(__file__).resolve().parent / "released/0.6/stored/python"
HOURS = pd.date_range("2026-01-01", periods=COUNT, freq="h", unit="us")
SPANS = pd.DataFrame({"start": HOURS, "end": HOURS + pd.Timedelta("30h"),
                      "site": ["north", "south"] * 300, "kwh": WALK / 10})
CLOCK = pd.DataFrame({"Date": HOURS.date, "Time": HOURS.time, "v": WALK})
ATTRS = {"site": "Küche", "height": 1.5, "serial": 2**40, "checked": True,
         "gains": [1, 2.5], "probe": {"kind": "pt100", "offset": None}}
WEIGHTS = {"encoder.weight": (WALK[:6] / 8).reshape(2, 3).astype("f4"),
           "fc.weight": np.zeros((2, 2), "f4"), "fc.bias": np.zeros(2),
           "bn.running_mean": np.full(2, 0.5, "f4"),
           "bn.running_var": np.full(2, 2, "f4"), "head.weight": np.ones(3, "f4")}


def append_to_copy(name, frame, work):
    path = shutil.copyfile(STORED / name, work / name)
    qres.append(path, frame, force=True)
    return path


def export(name, work):
    qres.convert(STORED / name, work / "copy.parquet", replace=True)
    return work / "copy.parquet"


def read_window(path):
    with qres.open(path) as table:
        rows = table.read(start="2026-01-03", stop="2026-01-04T06:00")
        return rows.to_pandas().reset_index(drop=True)


def default_frame(name, work):
    make, check, concatenate = FRAMES[name]
    frame = make()
    with qres.open(STORED / f"{name}.qres") as table:
        check(table, frame)
    with qres.open(append_to_copy(f"{name}.qres", frame, work)) as table:
        check(table, concatenate([frame, frame]))


def chosen_time(_):
    for name, rows in (("end", SPANS[18:48]), ("end-best", SPANS[18:48]),
                       ("clock", CLOCK[48:78])):
        pd.testing.assert_frame_equal(read_window(STORED / f"{name}.qres"),
                                      rows.reset_index(drop=True), obj=name)


def chosen_time_after_append(work):
    found = read_window(append_to_copy("end.qres", SPANS[:20], work))
    assert list(found.kwh) == [*SPANS.kwh[18:48], *SPANS.kwh[18:20]], found


def chosen_time_in_parquet(_):
    assert list(read_window(STORED / "end.parquet").kwh) == list(SPANS.kwh[18:48])


def attributes(work):
    for path in STORED / "attrs.qres", append_to_copy("attrs.qres", SPANS, work):
        with qres.open(path) as table:
            assert table.to_pandas().attrs == ATTRS, path
    assert pd.read_parquet(export("attrs.qres", work)).attrs == ATTRS


def series_index(_):
    with qres.open(STORED / "series.qres") as table:
        check_pandas(table, SPANS.set_index("start")[["kwh"]])


def xarray_dataset(work):
    axes = pd.MultiIndex.from_product([HOURS[:300], [10, 50]], names=["time", "depth"])
    with qres.open(STORED / "xarray.qres") as table:
        check_pandas(table, pd.DataFrame({"temp": WALK / 10}, axes))
    schema = pq.read_schema(export("xarray.qres", work))
    found = json.loads(schema.metadata[b"qres.attrs"])
    assert [[None, "title"], "soil"] in found, found
    assert [["temp", "units"], "degC"] in found, found


def merge_by_key(_):
    corrected = np.where(np.isin(ROW, [3, 598]), -1.5, SPANS.kwh)
    with qres.open(STORED / "keyed.qres") as table:
        check_pandas(table, SPANS.assign(kwh=corrected))


def missing_value_codes(_):
    """They are exact, although the column has an error bound."""
    exact = np.select([ROW % 97 == 7, ROW % 89 == 3], [-9999, -999],
                      WALK / 7 + np.sin(ROW))
    with qres.open(STORED / "coded.qres") as table:
        error = abs(table["temp"] - exact)
    assert error.max() <= 0.35 and not error[exact <= -999].any(), error


def default_array(_):
    index = np.arange(9000)
    wave = (3000 * np.sin(index * 0.3) + index**2 % 101).astype("i2").reshape(-1, 3)
    found = qres.decompress((STORED / "wave.qres").read_bytes())
    np.testing.assert_array_equal(found, wave, strict=True)


def schema_records(_):
    for level in "archive", "best":
        path = STORED.parent / f"files/station-{level}.qres"
        with qres.open(path) as table:
            types = table.to_polars().dtypes[2:]
        assert types == [pl.Float64, pl.Int64, pl.String, pl.String], types


def schema_records_in_duckdb(_):
    with qres.connect_duckdb() as connection:
        for level in "archive", "best":
            connection.execute("SELECT count(*), sum(count) FROM read_qres(?)",
                               [str(STORED.parent / f"files/station-{level}.qres")])
            assert connection.fetchall() == [(2000, 1999000)], level


def saved_weights(_):
    np.testing.assert_equal(dict(qres.load_weights(STORED / "weights.npz")), WEIGHTS)
    other = {name: np.full_like(array, 9) for name, array in WEIGHTS.items()}
    found = qres.load_weights(STORED / "weights.npz", like=other)
    np.testing.assert_equal(found["bn.running_var"], WEIGHTS["bn.running_var"])


def marks_of_weights(work):
    qres.save_weights(work / "again.npz", qres.load_weights(STORED / "weights.npz"))
    with zipfile.ZipFile(work / "again.npz") as archive:
        marks = {entry.filename: entry.comment for entry in archive.infolist()
                 if entry.comment in (b"qres local", b"qres frozen")}
    assert marks == {"encoder.weight.npy": b"qres frozen",
                     "head.weight.npy": b"qres local"}, marks


def saved_list(_):
    np.testing.assert_equal(list(qres.load_weights(STORED / "layers.npz").values()),
                            [np.ones((2, 2), "f4"), np.array([7, 9]), np.arange(3) / 4])


def main():
    warnings.simplefilter("ignore", qres.Notice)  # appended rows repeat stored ones
    frames = [(f"default_frame {name}", partial(default_frame, name))
              for name in FRAMES]
    return tap.run([*frames, chosen_time, chosen_time_after_append,
                    chosen_time_in_parquet, attributes, series_index, xarray_dataset,
                    merge_by_key, missing_value_codes, default_array, schema_records,
                    schema_records_in_duckdb, saved_weights, marks_of_weights,
                    saved_list], fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
