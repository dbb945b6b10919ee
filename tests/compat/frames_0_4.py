"""frames_0_4.py: reads the data that the Python package of release 0.4 stored.

Usage: python frames_0_4.py. Prints TAP. Requires pandas, pyarrow and polars.
The frames below are those that 0.4 wrote, at each level, to released/0.4/stored/python.
"""

import datetime
import shutil
import sys
from decimal import Decimal
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
import tap

STORED = Path(__file__).resolve().parent / "released/0.4/stored"
COUNT = 600
ROW = np.arange(COUNT)
WALK = np.cumsum((7 * ROW**2 + ROW) % 11 - 5)
IS_NULL = ROW % 37 == 5
WORDS = np.array(["ok", "", "00123", 'say "hi", you', "grün"], object)[ROW % 5]
PRICES = [Decimal(int(cents)).scaleb(-2) for cents in WALK]
LEVELS = ["low", "unused", "high"]


def with_nulls(values, dtype):
    return pd.array(np.where(IS_NULL, None, values), dtype)


def pandas_frame():
    # Berlin changes its clocks within this range.
    times = pd.date_range("2026-03-27", periods=COUNT, freq="10min", unit="us",
                          tz="UTC")
    frame = pd.DataFrame({
        "on": WALK > 0,
        "maybe": with_nulls(WALK > 0, "boolean"),
        "half": (WALK / 4).astype("f2"),
        "gaps": with_nulls(WALK * 2**40 + 1, "Int64"),
        "f4": np.where(IS_NULL, np.nan, WALK / 7).astype("f4"),
        "took": pd.to_timedelta(WALK, unit="s").as_unit("ms"),
        "day": list(pd.date_range("2026-01-01", periods=COUNT).date),
        "clock": [datetime.time(i % 24, i % 60) for i in range(COUNT)],
        "price": PRICES,
        "blob": [bytes([i % 256, 0]) for i in range(COUNT)],
        "month": pd.period_range("2000-01", periods=COUNT, freq="M"),
        "word": with_nulls(WORDS, "string"),
        "level": pd.Categorical.from_codes(
            np.where(IS_NULL, -1, 2 * (ROW % 2)), LEVELS, ordered=True),
    })
    return frame.set_index(pd.Index(times.tz_convert("Europe/Berlin"), name="when"))


def indexed_frame():
    frame = pd.DataFrame({"site": WORDS, "n": ROW, "v": WALK / 10, 7: WALK})
    return frame.set_index(["site", "n"])


def arrow_table():
    seconds, days = 1774569600 + 600 * ROW, 20000 + ROW
    columns = {
        "at_s": (seconds, pa.timestamp("s")),
        "at_ms": (seconds * 10**3 + 1, pa.timestamp("ms", "Europe/Berlin")),
        "at_us": (seconds * 10**6 + 2, pa.timestamp("us", "+05:30")),
        "at_ns": (seconds * 10**9 + 3, pa.timestamp("ns", "UTC")),
        "day": (days.astype("i4"), pa.date32()),
        "day64": (days * 86400000, pa.date64()),
        "clock": ((60 * ROW).astype("i4"), pa.time32("s")),
        "clock64": (ROW * 10**9 + 1, pa.time64("ns")),
        "took": (WALK, pa.duration("ms")),
        "price": (PRICES, pa.decimal128(12, 2)),
        "on": (WALK > 0, pa.bool_()),
        "half": ((WALK / 4).astype("f2"), pa.float16()),
        "lowest": (np.where(ROW % 50 == 0, -(2**63), WALK), pa.int64()),
        "highest": (~ROW.astype("u8"), pa.uint64()),
        "small": ((ROW % 256 - 128).astype("i1"), pa.int8()),
        "word": (WORDS, pa.string()),
        "long": (WORDS, pa.large_string()),
        "none": ([None] * COUNT, pa.null()),
        "blob": ([bytes([i % 256, 0, 255]) for i in range(COUNT)], pa.binary()),
        "mac": ([bytes([2, i % 7]) for i in range(COUNT)], pa.binary(2)),
    }
    arrays = {name: pa.array(values, kind, mask=IS_NULL)
              for name, (values, kind) in columns.items()}
    arrays["level"] = pa.DictionaryArray.from_arrays(
        pa.array(2 * (ROW % 2), pa.int8(), mask=IS_NULL), LEVELS, ordered=True)
    temp = pa.field("temp", pa.float64(), nullable=False, metadata={"unit": "°C"})
    return pa.table(arrays).append_column(temp, pa.array(WALK / 10))


def polars_frame():
    table = arrow_table()
    floats = np.where(ROW % 41 == 3, np.nan, ROW / 8).astype("f4")
    return pl.DataFrame({
        "when": pl.from_arrow(table["at_ms"]),
        "day": pl.from_arrow(table["day"]),
        "price": pl.from_arrow(table["price"]),
        "level": pl.Series(LEVELS[::2] * (COUNT // 2), dtype=pl.Enum(LEVELS)),
        "word": list(WORDS),
        "nan": pl.from_arrow(pa.array(floats, mask=IS_NULL)),
    })


def check_pandas(table, frame):
    pd.testing.assert_frame_equal(table.to_pandas(), frame, check_exact=True,
                                  check_freq=False)


def check_arrow(table, frame):
    found = table.to_arrow()
    assert found.schema.equals(frame.schema), found.schema
    assert found.schema.field("temp").metadata[b"unit"] == "°C".encode()
    for name in frame.column_names:
        assert found[name].equals(frame[name]), name


def check_polars(table, frame):
    found = table.to_polars()
    assert found.schema == frame.schema, found.schema
    assert found.equals(frame), found


FRAMES = {
    "pandas": (pandas_frame, check_pandas, pd.concat),
    "two-indexes": (indexed_frame, check_pandas, pd.concat),
    "arrow": (arrow_table, check_arrow, pa.concat_tables),
    "polars": (polars_frame, check_polars, pl.concat),
}


def read_and_append(name, level, work):
    make, check, concatenate = FRAMES[name]
    frame = make()
    path = shutil.copyfile(STORED / f"python/{name}-{level}.qres", work / "frame.qres")
    with qres.open(path) as table:
        check(table, frame)
    qres.append(path, frame, force=True)
    with qres.open(path) as table:
        check(table, concatenate([frame, frame]))


def widened_column(_):
    """0.4 appended 64-bit integers to a column of 8-bit ones."""
    with qres.open(STORED / "python/widened.qres") as table:
        np.testing.assert_array_equal(table["v"], np.r_[WALK % 100, WALK * 1000])
        assert list(table["word"]) == [*WORDS, *WORDS]


def preamble_metadata(_):
    with qres.open(STORED / "files/preamble.csv-3.qres") as table:
        assert table.names == ["time", "temp", "hum"], table.names
        assert table.metadata["Serial"] == "A-17", table.metadata


def lazy_scan(_):
    scan = qres.scan_polars(STORED / "files/large.qres")
    found = scan.filter(pl.col("count") >= 19990).select("count").collect()
    assert found["count"].to_list() == list(range(19990, 20000)), found


def main():
    cases = [(f"stored frame {name}-{level}", partial(read_and_append, name, level))
             for name in FRAMES for level in range(4)]
    return tap.run([*cases, widened_column, preamble_metadata, lazy_scan],
                   fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
