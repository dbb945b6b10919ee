#!/usr/bin/env python3
"""test_archive_keeping.py: appends and time ranges in a file that grows for years.

Usage: test_archive_keeping.py TREE QRES.
"""

import datetime
import os
import subprocess
import sys
from decimal import Decimal
from pathlib import Path
from unittest import mock

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
from frame_checks import noticed, posix_only, read, rejected, run_module, same

INPUTS = (lambda frame: frame, pl.from_pandas,
          lambda frame: pa.Table.from_pandas(frame, preserve_index=False))


def command(*arguments, check=True):
    """Returns the messages."""
    return subprocess.run([sys.argv[2], *arguments], check=check, capture_output=True,
                          text=True).stderr


def day(number, zone=None):
    times = pd.date_range(f"2025-06-{number:02}", periods=24, freq="h", tz=zone)
    return pd.DataFrame({"time": times, "v": np.arange(24) + number / 4})


def start_file(is_typed, frame):
    if is_typed:
        qres.write("t.qres", frame)
    else:
        frame.to_csv("first.csv", index=False)
        command("compress", "-f", "first.csv", "-o", "t.qres")


def append_text(frame, *options, check=True):
    frame.to_csv("new.csv", index=False)
    return command("append", "t.qres", "new.csv", *options, check=check)


# ---- rows without timestamps ------------------------------------------------

def test_append_without_the_index(directory):
    os.chdir(directory)
    qres.write("t.qres", day(1).set_index("time"))
    with rejected(directory, "no timestamp"):
        qres.append("t.qres", pd.DataFrame({"v": [3.0]}))
    qres.append("t.qres", day(2).set_index("time"))
    for convert in INPUTS:
        qres.write("t.qres", pd.DataFrame({"v": [1.0]}, pd.to_timedelta(["1s"])))
        with rejected(directory, "lack the index"):
            qres.append("t.qres", convert(pd.DataFrame({"v": [3.0]})))


def test_append_without_timestamps(directory):
    os.chdir(directory)
    gaps = day(3)
    gaps.loc[4:5, "time"] = pd.NaT
    for is_typed in True, False:
        for convert in INPUTS:
            start_file(is_typed, day(1))
            with rejected(directory, 'no timestamp in the format of column "time"'):
                qres.append("t.qres", convert(day(2)[["v"]]))
            qres.append("t.qres", convert(gaps))
            qres.append("t.qres", convert(day(2)[["v"]]), force=True)
            assert len(qres.open("t.qres")) == 72
        assert "lack the timestamp" in append_text(day(2)[["v"]], "--join", check=False)
        start_file(is_typed, day(1)[["v"]])
        qres.append("t.qres", day(1)[["v"]])


# ---- overlapping timestamps -------------------------------------------------

def test_older_day_again(directory):
    os.chdir(directory)
    words = "repeat stored ones"
    for is_typed in True, False:
        for convert in INPUTS:
            start_file(is_typed, day(1))
            for number in 3, 2:  # a late day fills a gap
                qres.append("t.qres", convert(day(number)))
            with rejected(directory, words):
                qres.append("t.qres", convert(day(2)[5:6].reset_index(drop=True)))
            with noticed("skipped 24 of 24"):
                qres.append("t.qres", convert(day(1)))
            grown = pd.concat([day(3)[22:], day(4)], ignore_index=True)
            with noticed("skipped 2 of 26"):
                qres.append("t.qres", convert(grown))
            qres.append("t.qres", convert(day(1).assign(v=-1.5)))  # another sensor
            assert qres.open("t.qres")["v"].tolist() == [
                *pd.concat(map(day, (1, 3, 2, 4)))["v"], *[-1.5] * 24]
        start_file(is_typed, day(1))
        assert "warning" not in append_text(day(3)) + append_text(day(2))
        assert "skipped 24 rows" in append_text(day(1))
        assert words in append_text(day(3)[7:8], "--join", check=False)


def test_repeats_are_counted(directory):
    os.chdir(directory)
    log = day(1).iloc[[0, 1, 1, 2, 2, 2, 3]].reset_index(drop=True)
    log["note"] = ["a", None, None, "bc", "bc", "bc", "é"]
    for is_typed in True, False:
        start_file(is_typed, log[:4])
        with noticed("skipped 4 of 7"):
            qres.append("t.qres", log)
        assert qres.open("t.qres")["note"].tolist() == [
            "a", None, None, "bc", "bc", "bc", "é"]


def test_frames_get_the_formats_of_a_text_table(directory):
    os.chdir(directory)
    head = ";kWh;p;on\n13.03.2025 08:00;1,25;1,5 kW;TRUE\n"
    head += "13.03.2025 09:00;2,25;2,5 kW;FALSE\n"
    Path("t.csv").write_text(head)
    command("compress", "t.csv")
    frame = pd.DataFrame({"on": [True, False], "p": [3.5, None], "kWh": [1.125, 2.5],
                          "c0": pd.to_datetime(["2025-03-14", "2025-03-15"])})
    qres.append("t.qres", frame[:1])
    qres.write("new.qres", frame[1:].reset_index(drop=True))
    command("merge", "t.qres", "new.qres")
    command("decompress", "-f", "t.qres")
    assert Path("t.csv").read_text() == (
        head + "14.03.2025 00:00;1,125;3,5 kW;TRUE\n15.03.2025 00:00;2,5;;FALSE\n")


def test_only_a_range_index_is_no_data(directory):
    os.chdir(directory)
    for is_typed in True, False:
        start_file(is_typed, day(1))
        for first in 0, 24:
            index = pd.Index(np.arange(24) + first)
            with rejected(directory, "unnamed index"):
                qres.append("t.qres", day(2).set_axis(index))
        qres.append("t.qres", day(2).set_index(pd.RangeIndex(100, 148, 2)))
        assert len(qres.open("t.qres").fields) == len(day(1).columns)


def test_overlap_in_other_forms_of_time(directory):
    os.chdir(directory)
    forms = (lambda time: {"date": time.dt.strftime("%d.%m.%Y"),
                           "hour": time.dt.strftime("%H:%M")},
             lambda time: {"timestamp": time.astype("M8[s]").astype("i8")},
             lambda time: {"time": time.dt.tz_localize("Europe/Berlin")})
    for form in forms:
        days = [pd.DataFrame({**form(day(i)["time"]), "v": day(i)["v"]})
                for i in (13, 14)]
        for is_typed in True, False:
            start_file(is_typed, days[0])
            assert "warning" not in append_text(days[1])
            assert "skipped 24 rows" in append_text(days[0])
    clock = day(1).assign(time=day(1)["time"].dt.strftime("%H:%M:%S"))
    start_file(False, clock)
    assert "warning" not in append_text(clock)


# ---- columns without values -------------------------------------------------

def test_empty_column_takes_the_new_type(directory):
    os.chdir(directory)
    values = ("battery changed", True, b"\0", Decimal("1.50"), 2.5, 2 ** 60 + 1,
              pd.Timestamp("2025-06-01", tz="Europe/Berlin"), pd.Timedelta("1h"),
              datetime.date(2025, 6, 1))
    for null in np.nan, None, pd.NaT:
        for value in values:
            new = pd.DataFrame({"v": [2.0], "note": [value]})
            qres.write("expected.qres", new)
            expected = qres.open("expected.qres").fields[1]
            for convert in INPUTS:
                qres.write("t.qres", pd.DataFrame({"v": [1.0], "note": [null]}))
                qres.append("t.qres", convert(new))
                table = qres.open("t.qres")
                found = table.fields[1]
                assert (found.dtype.kind, found.logical.type, found.zone) == (
                    expected.dtype.kind, expected.logical.type, expected.zone), found
                assert table.to_arrow()["note"].to_pylist() == [None, value]
                assert table.to_pandas()["v"].tolist() == [1.0, 2.0]
    for null in [None], pd.array([None], "boolean"):
        for convert in INPUTS:
            qres.write("t.qres", {"note": null})
            qres.append("t.qres", convert(pd.DataFrame({"note": [2.5]})))
            assert qres.open("t.qres")["note"].tolist() == [None, 2.5]


@posix_only("POSIX links and modes")
def test_rewriting_keeps_the_file(directory):
    os.chdir(directory)
    count = 70_000
    frame = pd.DataFrame({
        "note": np.nan, "time": pd.date_range("2025-06-01", periods=count, freq="s"),
        "v": np.random.default_rng(0).normal(size=count),
        "n": np.arange(count, dtype="i4"),
        "site": pd.Categorical(["b"] * count, ["b", "a"], ordered=True)})
    qres.write("real.qres", frame, max_error={"v": 0.01}, level="fast")
    os.symlink("real.qres", "t.qres")
    os.chmod("real.qres", 0o640)
    later = pd.Timestamp("2026-01-01")
    qres.append("t.qres", {"time": [later], "n": [1 << 40]})
    before, magic = read("t.qres"), Path("t.qres").read_bytes()[:8]
    with rejected(directory, "t.qres: the new rows have a column \"other\""):
        qres.append("t.qres", {"note": ["a"], "other": [1]})
    qres.append("t.qres", {"note": [pd.Timestamp("2020-01-01")],
                           "time": [later + pd.Timedelta("1D")]})
    after = read("t.qres")
    pd.testing.assert_frame_equal(after.iloc[:-1, 1:], before.iloc[:, 1:],
                                  check_dtype=False, check_exact=True)
    assert after["note"].count() == 1 and after["site"].dtype == frame["site"].dtype
    assert len(qres.open("t.qres").read(start="2026-01-01")) == 2
    assert sorted(os.listdir()) == ["real.qres", "t.qres"] and os.path.islink("t.qres")
    assert os.stat("t.qres").st_mode & 0o777 == 0o640
    assert Path("t.qres").read_bytes()[:8] == magic
    assert "0.01" in subprocess.check_output([sys.argv[2], "info", "t.qres"], text=True)
    command("verify", "t.qres")
    with rejected(directory, "column v has numbers"):
        qres.append("t.qres", {"v": ["text"]})


def test_empty_column_receives_text(directory):
    os.chdir(directory)
    first, second = day(1).assign(note=np.nan), day(2).assign(note=None)
    second.loc[3, "note"] = "battery changed"
    for is_typed in True, False:
        for append in append_text, lambda rows: qres.append("t.qres", rows):
            start_file(is_typed, first)
            append(second)
            found = read("t.qres")
            assert found["note"].dropna().to_dict() == {27: "battery changed"}
            assert found["v"].tolist() == [*first["v"], *second["v"]]
    for dtype in "Float64", "Int64", "boolean", "double[pyarrow]":
        qres.write("t.qres", first.astype({"note": dtype}))
        assert 'column "note" had no values' in append_text(second)
        assert read("t.qres")["note"][27] == "battery changed"
    qres.write("t.qres", first)
    second.assign(v="bad").to_csv("new.csv", index=False)
    before = Path("t.qres").read_bytes()
    assert "cannot hold" in command("append", "t.qres", "new.csv", check=False)
    second.assign(note=["ERR", *range(len(second) - 1)]).to_csv("new.csv", index=False)
    assert 'cannot hold "ERR"' in command("append", "t.qres", "new.csv", check=False)
    assert Path("t.qres").read_bytes() == before


# ---- decimals and kinds of null ---------------------------------------------

def prices(*texts):
    return pd.DataFrame({"n": 1, "price": [text and Decimal(text) for text in texts]})


def merge_rows(rows):
    qres.write("new.qres", rows)
    command("merge", "t.qres", "new.qres")


def test_decimals_gain_digits(directory):
    os.chdir(directory)
    first = prices("1.5", None)
    narrow = first.astype({"price": pd.ArrowDtype(pa.decimal128(2, 1))})
    appends = [lambda rows, convert=convert: qres.append("t.qres", convert(rows))
               for convert in INPUTS]
    for start in (*(convert(first) for convert in INPUTS), narrow, pa.table(narrow),
                  first.astype({"price": "category"})):
        for append in *appends, append_text, merge_rows:
            qres.write("t.qres", start)
            expected = [Decimal("1.5")]
            for text, scale in ("-123", 1), ("1.2500", 2), ("123456789012.345678", 6):
                append(prices(text, None))
                expected.append(Decimal(text))
                table = qres.open("t.qres")
                assert table.fields[1].logical.scale == scale
                found = table.to_arrow()["price"].drop_null().to_pylist()
                assert found == expected, (found, start, append)
                assert table.to_pandas()["price"].dropna().tolist() == expected
    qres.write("t.qres", narrow)
    qres.append("t.qres", prices("1.25").assign(more=2), add_columns=True)
    assert read("t.qres")["price"].dtype == pd.ArrowDtype(pa.decimal128(38, 2))
    assert "requires more digits" in append_text(prices("1.125").assign(more=2))


def test_failed_widening_keeps_the_file(directory):
    os.chdir(directory)
    qres.write("t.qres", prices("1000000000000.5"))
    inode = os.stat("t.qres").st_ino
    qres.append("t.qres", prices("2.500"))
    assert os.stat("t.qres").st_ino == inode
    for rows in prices("0.000000001"), {"price": [1e-9]}, {"price": [0.1 + 0.2]}:
        with rejected(directory, "cannot hold"):
            qres.append("t.qres", rows)
    with rejected(directory, "disk full"), mock.patch(
            "qres.writing.push", side_effect=qres.FileError("disk full")):
        qres.append("t.qres", prices("0.25"))


def test_rounding_error_does_not_widen(directory):
    os.chdir(directory)
    qres.write("t.qres", prices("1.5"))
    prices(str(0.1 + 0.2)).to_csv("new.csv", index=False)
    assert "cannot hold" in command("append", "t.qres", "new.csv", check=False)
    append_text(prices("100.25"))
    assert read("t.qres")["price"].tolist() == [Decimal("1.5"), Decimal("100.25")]


def test_first_null_is_appended(directory):
    path = directory / "t.qres"
    for null in pd.NA, pd.NaT, np.nan:
        for value in "a", b"a", 1, Decimal("1.5"):
            for cells, cut in ([value, null], 1), ([null, value], 1), ([null], 0):
                frame = pd.DataFrame({"n": 1, "v": pd.Series(cells, dtype=object)})
                qres.write(path, frame[:cut], level="fast")
                magic = path.read_bytes()[:8]
                qres.append(path, frame[cut:])
                same(read(path), frame)
                assert path.read_bytes()[:8] == magic
    frame = pd.DataFrame({"v": ["a", None, pd.NA]}, dtype=object)
    qres.write(path, frame[:2])
    qres.append(path, frame[2:])
    assert read(path)["v"].tolist() == ["a", None, None]
    qres.write(path, frame[:1])
    with mock.patch("qres.writing.changed_copy", side_effect=qres.FileError("no room")):
        qres.append(path, frame[2:].reset_index(drop=True))
    assert read(path)["v"].tolist() == ["a", None]


# ---- time ranges ------------------------------------------------------------

def test_range_without_a_zone(directory):
    os.chdir(directory)
    days = pd.concat([day(i, "America/Denver") for i in (1, 2, 3)], ignore_index=True)
    qres.write("t.qres", days)
    table, db = qres.open("t.qres"), qres.connect_duckdb()
    for start in ("2025-06-02", datetime.date(2025, 6, 2), pd.Timestamp("2025-06-02"),
                  np.datetime64("2025-06-02")):
        first = table.read(start=start).to_pandas()["time"][0]
        assert first == pd.Timestamp("2025-06-02", tz="America/Denver")
    assert len(qres.read_dask("t.qres", stop="2025-06-02").compute()) == 24
    assert len(db.execute("FROM read_qres('t.qres', start='2025-06-02')"
                          " SELECT 1").fetchall()) == 48
    assert command("cat", "t.qres", "--to", "2025-06-02") == ""
    local = pd.Timestamp("2025-06-03", tz="America/Denver")
    assert len(table.read(start=local)) == 24
    db.execute("FROM read_qres('t.qres', start=?)", [local.isoformat()]).fetchall()
    assert command("cat", "t.qres", "--from", local.isoformat()) == ""
    for zone in None, "UTC", "Etc/UTC", datetime.timezone(datetime.timedelta(hours=2)):
        qres.write("t.qres", day(1, zone).assign(other=day(1, "Asia/Tokyo")["time"]))
        assert len(qres.open("t.qres").read(start="2025-06-01 12:00")) == 12
        assert command("cat", "t.qres", "--from", "2025-06-01") == ""


@posix_only
def test_a_closed_state_directory_has_a_remedy(_):
    text = "my state/archive/x: cannot open: Permission denied"
    for is_open in False, True:
        with mock.patch("os.access", return_value=is_open):
            message = qres.errors.with_state_remedy(text)
        assert message.endswith(":rX 'my state'`") != is_open, message


if __name__ == "__main__":
    sys.exit(run_module(globals()))
