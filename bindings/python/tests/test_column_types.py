#!/usr/bin/env python3
"""test_column_types.py: declared types, times of day and combined timestamps.

Usage: test_column_types.py TREE QRES. One TAP row a test.
"""

import datetime
import pickle
import subprocess
import sys
import warnings

import numpy as np
import pyarrow.parquet
import qres
from frame_checks import run_module
from test_reading import plain_and_compressed

PADDED = b"satellites,site_no,level\n03,07090002,1\n11,07090003,low\n04,07090004,2\n"
CLOCK = b"Date,Time,v\n2025-06-01,00:30:00,0.5\n2025-06-02,13:00:01,1.5\n"
TIMES = [datetime.time(0, 30), datetime.time(13, 0, 1)]
STAMPS = [datetime.datetime(2025, 6, 1, 0, 30), datetime.datetime(2025, 6, 2, 13, 0, 1)]


def with_notices(function):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        return function(), [str(one.message) for one in caught]


def fails(words, function, *arguments, **options):
    try:
        function(*arguments, **options)
    except qres.UsageError as error:
        assert words in str(error), error
    else:
        raise AssertionError(f"no error with {words}")


def test_inferred_types(directory):
    for path in plain_and_compressed(directory, PADDED):
        frame, notices = with_notices(qres.open(path).to_pandas)
        assert frame["site_no"][0] == "07090002"
        assert frame["satellites"].tolist() == [3, 11, 4]
        assert len(notices) == 1 and '"low"' in notices[0], notices
        assert "column_types" in notices[0], notices


def test_declared_types(directory):
    for path in plain_and_compressed(directory, PADDED):
        table = qres.open(path, column_types={"satellites": int, 2: "real"})
        for one in table, pickle.loads(pickle.dumps(table)):
            found, notices = with_notices(one.to_arrow)
            assert found.to_pydict() == {
                "satellites": [3, 11, 4], "level": [1.0, None, 2.0],
                "site_no": ["07090002", "07090003", "07090004"]}
            assert len(notices) == 1 and '"low"' in notices[0], notices
        fails('unknown column "x"', qres.open, path, column_types={"x": "text"})
        fails('unknown type "bool"', qres.open, path, column_types={"level": bool})
        fails("expected a dict", qres.open, path, column_types="level=text")


def test_counters_and_unix_times(directory):
    data = b"a,energy\n" + b"".join(b"%d,%d\n" % (1750000000 + i, 1750000060 + i)
                                    for i in range(40))
    for path in plain_and_compressed(directory, data):
        table = qres.open(path, column_types={"a": "integer", "energy": "timestamp"})
        assert table["a"][0] == 1750000000
        assert table["energy"][0] == np.datetime64(1750000060, "s")


def test_conversion_keeps_types(directory):
    source, stored = directory / "a.csv", directory / "a.qres"
    source.write_bytes(PADDED)
    _, notices = with_notices(lambda: qres.convert(
        source, stored, column_types={"satellites": "integer", "level": "integer"}))
    assert len(notices) == 1 and '"low"' in notices[0], notices
    assert qres.open(stored)["satellites"].tolist() == [3, 11, 4]
    assert qres.connect_duckdb().sql(
        f"SELECT sum(satellites) FROM '{stored}' WHERE satellites > 3"
    ).fetchall() == [(15,)]
    subprocess.run([sys.executable, "-m", "qres", "convert", "-q", source,
                    directory / "a.parquet", "--column-types",
                    "satellites=real,2=text"], check=True)
    assert pyarrow.parquet.read_table(directory / "a.parquet")[0].to_pylist() == [
        3.0, 11.0, 4.0]


def test_typed_table_is_refused(directory):
    qres.write(directory / "a.qres", {"a": [1, 2]})
    fails("only to text tables", qres.open, directory / "a.qres",
          column_types={"a": "text"})


def test_time_of_day(directory):
    for path in plain_and_compressed(directory, CLOCK):
        table = qres.open(path)
        assert table.to_pandas()["Time"].tolist() == TIMES
        assert table.to_arrow()["Time"].to_pylist() == TIMES
        assert table.to_polars()["Time"].to_list() == TIMES
        assert table.timestamps().astype("M8[s]").tolist() == STAMPS
        combined = qres.open(path, column_types={"Time": "timestamp"})
        assert combined.read("Time").to_arrow()["Time"].to_pylist() == STAMPS
    assert qres.connect_duckdb().sql(
        f"SELECT Time, Date::DATE + Time FROM '{path}' WHERE Time > TIME '01:00'"
    ).fetchall() == [(TIMES[1], STAMPS[1])]
    qres.convert(path, directory / "a.parquet")
    assert pyarrow.parquet.read_table(
        directory / "a.parquet")["Time"].to_pylist() == TIMES


def test_append_and_copy_time_of_day(directory):
    source, stored = directory / "a.csv", directory / "a.qres"
    source.write_bytes(CLOCK)
    qres.convert(source, stored)
    qres.write(directory / "b.qres", qres.open(stored))
    copied = qres.open(directory / "b.qres").timestamps()
    assert copied.astype("M8[s]").tolist() == STAMPS
    frame = qres.open(stored).to_pandas()
    qres.append(stored, frame, force=True)
    qres.append(stored, {"Time": np.array([30], "m8[m]")}, force=True)  # no date
    fails("are timestamps", qres.append, stored,
          {"Time": np.array(["1970-01-01T00:30"], "M8[ns]")})
    assert qres.open(stored).to_pandas()["Time"].tolist() == TIMES * 2 + TIMES[:1]
    found = qres.open(stored).timestamps
    assert with_notices(found)[0][:4].astype("M8[s]").tolist() == STAMPS * 2
    fails("cannot hold", qres.append, stored, {"Time": np.array([25], "m8[h]")})


def test_end_of_day_is_a_duration(directory):
    data = b"Date,Time\n2025-06-01,23:00\n2025-06-01,24:00\n2025-06-02,01:00\n"
    for path in plain_and_compressed(directory, data):
        table = qres.open(path)
        assert table.to_arrow()["Time"].to_pylist() == [
            datetime.timedelta(hours=hours) for hours in (23, 24, 1)]
        assert table.timestamps()[1] == np.datetime64("2025-06-02")


def test_large_file(directory):
    """With a schema record, statistics and several row groups."""
    stamps = np.datetime64("2025-06-01") + np.arange(70000) * np.timedelta64(7, "s")
    values = np.random.default_rng(1).integers(1 << 20, size=len(stamps))
    source, stored = directory / "a.csv", directory / "a.qres"
    source.write_text("Date,Time,v\n" + "".join(
        f"{str(stamp).replace('T', ',')},{value}\n"
        for stamp, value in zip(stamps, values)))
    qres.convert(source, stored, level="edge", column_types={"Date": "timestamp"})
    table = qres.open(stored, threads=2)
    assert (table["Date"] == stamps).all()
    assert (table["Time"] == stamps - stamps.astype("M8[D]")).all()
    assert qres.connect_duckdb().sql(
        f"SELECT v FROM '{stored}' WHERE Date = TIMESTAMP '{stamps[-1]}'"
    ).fetchall() == [(values[-1],)]


if __name__ == "__main__":
    sys.exit(run_module(globals()))
