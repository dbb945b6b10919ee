#!/usr/bin/env python3
"""test_row_time.py: text, frames and their copies agree on the time of a row.

Usage: test_row_time.py TREE QRES. One TAP row a test.
"""

import os
import subprocess
import sys
import warnings
from unittest import mock

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import qres
from frame_checks import noticed, rejected, run_module

TIMES = pd.date_range("2025-06-13", periods=48, freq="h")
LATER = TIMES + pd.Timedelta(days=100)
BUILT = pd.Timestamp("2025-01-01 08:30")
SECONDS = TIMES.to_numpy().astype("M8[s]").astype("i8")
LAYOUTS = {
    "second": {"calibrated": BUILT, "time": TIMES},
    "unnamed": {"calibrated": BUILT, "measured": TIMES},
    "day first": {"date": TIMES.normalize(), "timestamp": TIMES},
    "clock": {"Date": TIMES.date, "Time": TIMES.time},
    "clock first": {"Time": TIMES.time, "Date": TIMES.normalize()},
    "string": {"Date": TIMES.normalize(), "Time": TIMES.strftime("%I:%M %p")},
    "number": {"Date": TIMES.date, "Hour": TIMES.hour * 100},
    "parts": {"built": BUILT, "year": TIMES.year, "month": TIMES.month,
              "day": TIMES.day, "hour": TIMES.hour},
    "doy": {"built": BUILT, "year": TIMES.year, "doy": TIMES.day_of_year,
            "Time": TIMES.time},
    "unix": {"built": BUILT, "ts": SECONDS * 1000},
    "strings": {"built": BUILT, "time": TIMES.strftime("%d/%m/%Y %H:%M")},
}


def frame_of(**columns):
    return pd.DataFrame({**columns, "v": np.arange(48)})


def command(*words):
    done = subprocess.run([sys.argv[2], *map(str, words)], capture_output=True,
                          text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def check(path, first=0):
    table = qres.open(path)
    rows = table.read("v", start="2025-06-13 06:00", stop="2025-06-14 02:00")
    assert rows["v"].tolist() == list(range(6, 26)), path
    assert np.array_equal(table.timestamps(), TIMES[first:]), path


def refusal(call, *arguments, **options):
    try:
        call(*arguments, **options)
    except qres.UsageError as error:
        return str(error)
    raise AssertionError("the call succeeded")


def test_every_layout_in_text_frames_and_copies(tmp_path):
    for name, columns in LAYOUTS.items():
        frame, text = frame_of(**columns), tmp_path / f"{name}.csv"
        frame.to_csv(text, index=False)
        check(text)
        for way, rows in (("frame", frame), ("arrow", pa.table(frame)),
                          ("copy", qres.open(text))):
            path = tmp_path / f"{name} {way}.qres"
            qres.write(path, rows)
            check(path)
            command("merge", path, "--delete", "--to", "2025-06-13 01:00")
            check(path, 1)
        assert "user-specified" not in command("info", path)


def test_rounded_timestamps_rival_date_parts(tmp_path):
    local = pd.date_range("2025-06-13 05:00", periods=48, freq="5min")
    hours = local.floor("h") + pd.Timedelta(hours=5)
    parts = {name: getattr(local, name)
             for name in ("year", "month", "day", "hour", "minute")}
    for name, times in ("time_hour", hours), ("batch", local):
        frame = frame_of(**parts, **{name: hours})
        text, typed = tmp_path / f"{name}.qres", tmp_path / f"typed {name}.qres"
        frame.to_csv(tmp_path / "a.csv", index=False)
        command("compress", tmp_path / "a.csv", "-o", text)
        qres.write(typed, frame)
        for path in text, typed:
            assert np.array_equal(qres.open(path).timestamps(), times), path
            done = subprocess.run(
                [sys.argv[2], "merge", path, "--delete", "--to", "2025-06-13 11:00"],
                capture_output=True, text=True, check=False)
            assert "--time" in done.stderr, done.stderr
            assert len(qres.open(path)) == 48


def test_a_removal_from_intervals_names_their_start(tmp_path):
    path, ends = tmp_path / "a.qres", TIMES + pd.Timedelta(minutes=30)
    deletion = {"delete_range": (None, "2025-06-13 00:10")}
    for first, last in ("start", "end"), ("t0", "t1"):
        qres.write(path, frame_of(**{first: TIMES, last: ends}, site="a"))
        assert f"time '{first}'" in refusal(qres.merge, path, **deletion)
        assert qres.merge(path, time=first, **deletion).time_column == first
        check(path, 1)
    for measured in LATER, LATER.astype(str):
        qres.write(path, frame_of(start=TIMES, measured=measured, end=ends))
        assert "choose one" in refusal(qres.merge, path, **deletion)
    qres.write(path, frame_of(sent=TIMES, seen=ends))
    assert "choose one" in refusal(qres.merge, path, **deletion)
    qres.merge(path, time="sent", delete_range=(None, "2025-06-13 00:40"))
    check(path, 1)


def test_a_later_timestamp_column_is_reported(tmp_path):
    with warnings.catch_warnings(action="error", category=qres.Notice):
        qres.write(tmp_path / "b.qres", frame_of(time=TIMES, seen=LATER))
        qres.write(tmp_path / "b.qres", frame_of(**LAYOUTS["clock"]))
        check_later_column(tmp_path)


def check_later_column(tmp_path):
    frame, path = frame_of(issued=TIMES.floor("12h"), valid=TIMES), tmp_path / "a.qres"
    frame.to_parquet(tmp_path / "a.parquet")
    check(tmp_path / "a.parquet")
    for write in (lambda **time: qres.write(path, frame, **time),
                  lambda **time: qres.write(path, pa.table(frame), **time),
                  lambda **time: qres.append(path, iter([frame]), **time),
                  lambda **time: qres.convert(tmp_path / "a.parquet", path, **time)):
        with noticed('"valid", not to the first timestamp column "issued"; to choose, '
                     "pass time="):
            write()
        check(path)
        qres.append(path, pa.table(frame.assign(valid=LATER, w=1)), add_columns=True)
        for name in "issued", "valid":
            path.unlink()
            write(time=name)
            assert np.array_equal(qres.open(path).timestamps(), frame[name])
        path.unlink()


def test_xml_comment_as_wide_as_the_rows(tmp_path):
    names = ["scan", "time", "a", "b", "v", "flag"]
    head = [f"# name {i} = {name}: Channel" for i, name in enumerate(names)]
    head += ["# <Sensors>", "#     <!-- gain = 1. -->", "# </Sensors>", "*END*"]
    rows = [f"{i:11} {time:11} {i / 4:9.3f} {i / 8:9.3f} {i:9}  0.000"
            for i, time in enumerate(SECONDS)]
    (tmp_path / "a.cnv").write_text("\n".join([*head, *rows, ""]))
    check(tmp_path / "a.cnv")


def test_duration_as_time_of_day(tmp_path):
    days = (TIMES - pd.Timedelta(hours=1)).normalize()  # 01:00 to 24:00
    qres.write(tmp_path / "a.qres", frame_of(Date=days, Time=TIMES - days))
    check(tmp_path / "a.qres")


def test_offset_in_its_own_column(tmp_path):
    path = tmp_path / "a.qres"
    qres.write(path, frame_of(t=TIMES + pd.Timedelta(hours=2), offset="+02:00"))
    command("merge", path, "--time", "t,offset", "--time-format",
            "%Y-%m-%dT%H:%M:%S %z")
    assert qres.open(path).read(stop="2025-06-13T03:00Z")["v"].tolist() == [0, 1, 2]
    assert np.array_equal(qres.open(path).timestamps(), TIMES)


def test_short_first_write(tmp_path):
    for name, count, columns in (
            ("empty", 0, LAYOUTS["second"]), ("one", 1, LAYOUTS["second"]),
            ("clock", 1, LAYOUTS["clock"]), ("day", 1, LAYOUTS["day first"]),
            ("hour", 1, {"date": TIMES, "hour": TIMES.hour})):
        frame, path = frame_of(**columns), tmp_path / f"{name}.qres"
        qres.append(path, frame[:count])
        qres.append(path, frame[count:].reset_index(drop=True))
        check(path)


def test_index_takes_precedence(tmp_path):
    for name in ("gemäß", None):
        frame = frame_of(time=LATER).set_index(TIMES.rename(name))
        frame.to_parquet(tmp_path / "a.parquet")
        qres.convert(tmp_path / "a.parquet", tmp_path / "a.qres", replace=True)
        qres.write(tmp_path / "b.qres", frame)
        for path in (tmp_path / "a.qres", tmp_path / "b.qres"):
            command("merge", path, "--delete", "--to", "2025-06-13 01:00")
            check(path, 1)
            assert list(qres.open(path).to_pandas().index) == list(TIMES[1:])


def test_daily_rows_keep_their_first_column(tmp_path):
    days = pd.date_range("2025-06-01", periods=48)
    qres.write(tmp_path / "a.qres", frame_of(date=days, imported=LATER))
    assert np.array_equal(qres.open(tmp_path / "a.qres").timestamps(), days)


def test_daily_rows_are_not_lost_to_a_second_column(tmp_path):
    days, path = pd.date_range("2025-06-01", periods=48), tmp_path / "a.qres"
    for second in ({"time_of_max": [*TIMES.time[:40], *[None] * 8]},
                   {"time": pd.to_timedelta(np.arange(48) % 30, unit="h")}):
        qres.write(path, frame_of(date=days, **second))
        assert len(qres.open(path).read(start="2025-06-01")) == 48
    qres.write(path, frame_of(date=days, time=TIMES.strftime("%H:%M")))
    assert len(qres.open(path).read(stop="2025-06-02 00:30")) == 1


def test_chosen_column_survives_every_writer(tmp_path):
    frame = frame_of(time=LATER, seen=TIMES)
    frame.to_csv(tmp_path / "in.csv", index=False)
    frame.to_parquet(tmp_path / "in.parquet")
    paths = [tmp_path / f"{i}.qres" for i in range(9)]
    qres.write(paths[0], frame, time="seen")
    qres.write(paths[1], iter([frame]), time="seen")
    qres.append(paths[2], frame[:9], time="seen")
    qres.append(paths[2], frame[9:].assign(w=1), time="seen", add_columns=True)
    qres.convert(tmp_path / "in.parquet", paths[3], time="seen")
    qres.convert(tmp_path / "in.csv", paths[4], time="seen", columns=list(frame))
    qres.write(paths[5], qres.open(paths[0])[["v", "time", "seen"]])
    qres.convert(paths[0], tmp_path / "out.parquet")
    qres.convert(tmp_path / "out.parquet", paths[6])
    command("merge", paths[0], "-o", paths[7])
    qres.write(paths[8], frame[:9])
    frame[9:].to_csv(tmp_path / "rest.csv", index=False)
    command("append", paths[8], tmp_path / "rest.csv", "--time", "seen")
    for path in paths:
        check(path)
        assert "user-specified" in command("info", path), path
    qres.write(paths[1], qres.open(paths[0])[["v", "time"]])
    assert np.array_equal(qres.open(paths[1]).timestamps(), LATER)


def test_chosen_column_survives_arrow(tmp_path):
    path, copy = tmp_path / "a.qres", tmp_path / "b.qres"
    qres.write(path, frame_of(time=LATER, seen=TIMES), time="seen")
    for table in (qres.open(tmp_path).to_arrow(), qres.open(path).to_arrow()):
        for rows in (table, table.select(["seen", "v", "time"]), iter([table]),
                     table.to_reader(), table.to_batches()[0]):
            qres.write(copy, rows)
            check(copy)
    for rows, time in ((table, "time"), (table.select(["time", "v"]), None)):
        qres.write(copy, rows, time=time)
        assert np.array_equal(qres.open(copy).timestamps(), LATER)
    assert not qres.open(copy).to_arrow().schema.metadata


def test_invalid_stored_column_prevents_deletion(tmp_path):
    sys.path.insert(0, f"{sys.argv[1]}/spec/reference")
    from qres_reference import crc32c
    path, note = tmp_path / "a.qres", b"qres\ntime=1\n"
    qres.write(path, frame_of(time=LATER, seen=TIMES), time="seen")
    before, after = path.read_bytes().split(note)
    chunk = before[-2:] + note.replace(b"1", b"7")
    path.write_bytes(before[:-2] + chunk + crc32c(chunk).to_bytes(4, "little")
                     + after[4:])
    deletion = {"delete_range": (None, "2025-06-13 01:00")}
    assert "does not exist" in refusal(qres.merge, path, **deletion)
    qres.merge(path, time="seen", **deletion)
    check(path, 1)


def test_wrong_choices_are_refused(tmp_path):
    frame, path = frame_of(time=TIMES, seen=LATER, site="a"), tmp_path / "a.qres"
    assert "unknown column" in refusal(qres.write, path, frame, time="nope")
    assert "not contain timestamps" in refusal(qres.write, path, frame, time="site")
    assert not path.exists()
    qres.write(path, frame)
    assert "not contain timestamps" in refusal(qres.merge, path, time="site")
    assert "not the timestamp column" in refusal(qres.append, path, frame, time="seen")
    check(path)


def test_added_column_does_not_become_the_row_time(tmp_path):
    frame = frame_of(created_at=SECONDS)
    frame[:24].to_csv(tmp_path / "a.csv", index=False)
    qres.write(tmp_path / "b.qres", frame[:24])
    for first in ("a.csv", "b.qres"):
        path = tmp_path / f"merged {first}.qres"
        command("merge", tmp_path / first, "-o", path)
        rest = frame.assign(time=LATER)[24:].reset_index(drop=True)
        if first == "a.csv":
            rest.to_csv(tmp_path / "rest.csv", index=False)
            command("append", path, tmp_path / "rest.csv", "--add-columns")
        else:
            qres.append(path, rest, add_columns=True)
        check(path)
        command("verify", path)


def test_directory_with_different_choices_refuses_a_range(tmp_path):
    frame = frame_of(time=TIMES, seen=LATER)
    qres.write(tmp_path / "a.qres", frame)
    qres.write(tmp_path / "b.qres", frame, time="seen")
    assert selected(tmp_path, stop="2025-07-01", time="time") == 96
    assert selected(tmp_path) == 96
    assert '"seen"' in refusal(selected, tmp_path, stop="2025-07-01")


QUARTERS = pd.date_range("2024-10-26", periods=3 * 96, freq="15min")
DAY = QUARTERS.normalize()
HOUR, MINUTE = QUARTERS.hour, QUARTERS.minute
COMPLETED = {
    "dotted": {"Time": QUARTERS.strftime("%H.%M")},
    "dotted float": {"Time": (HOUR * 100 + MINUTE) / 100},
    "decimal": {"hour": HOUR + MINUTE / 60},
    "halves": {"Time": QUARTERS.strftime("%I:%M"), "AM/PM": QUARTERS.strftime("%p")},
    "period": {"period": HOUR * 4 + MINUTE // 15 + 1},
    "minute": {"hour": HOUR, "minute": MINUTE},
    "interval": {"Delivery Hour": HOUR + 1, "Delivery Interval": MINUTE // 15 + 1},
    "range": {"time": QUARTERS.strftime("%R - ") + QUARTERS.shift(1).strftime("%R")},
    "seconds": {"time": HOUR * 3600 + MINUTE * 60},
}
NIGHT = {"start": "2024-10-28 00:00", "stop": "2024-10-28 06:00"}


def stored(frame, path):
    """Writes a text table and a typed table, and returns their paths."""
    frame.to_csv(path.with_suffix(".csv"), index=False)
    qres.convert(path.with_suffix(".csv"), path.with_suffix(".text.qres"), level="fast")
    qres.write(path.with_suffix(".qres"), frame, level="fast")
    return [path.with_suffix(".text.qres"), path.with_suffix(".qres")]


def deleted(path, *inputs, start=None, stop=None, **options):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return qres.merge(path, *inputs, delete_range=None if inputs else (start, stop),
                          level="fast", **options).deleted_rows


def selected(path, start=None, stop=None, **options):
    return len(qres.open(path, **options).read(start=start, stop=stop))


def test_further_columns_complete_the_time(tmp_path):
    for number, (name, columns) in enumerate(COMPLETED.items()):
        dates = DAY if number % 2 else DAY.strftime("%d.%m.%Y")
        frame = pd.DataFrame({"date": dates, **columns, "v": 1})
        for path in stored(frame, tmp_path / name):
            assert np.array_equal(qres.open(path).timestamps(), QUARTERS), path
            frame[41:42].assign(v=2).to_csv(tmp_path / "fix.csv", index=False)
            assert deleted(path, tmp_path / "fix.csv", update=True) == 1, path
            assert deleted(path, **NIGHT) == 24, path
            rows = qres.open(path).read("v", stop="2024-10-26 10:30")
            assert rows["v"].tolist() == [1] * 41 + [2], path


def test_hours_from_1_stay_within_their_date(tmp_path):
    rows = [(f"{day:%d/%m/%Y}", hour) for day in pd.date_range("2024", "2024-12-31")
            for hour in range(1, 25 + (f"{day:%m%d}" == "1027"))]
    for path in stored(pd.DataFrame(rows, columns=["Fecha", "Hora"]), tmp_path / "a"):
        command("verify", path)
        assert deleted(path, **NIGHT) == 6, path
        assert deleted(path, start="2024-10-27", stop="2024-10-28",
                       time="Fecha,Hora") == 25
    frame = pd.DataFrame({"Date": DAY, "HE": HOUR + 1, "mw": 1})[::4]
    for path in stored(frame, tmp_path / "he"):
        assert np.array_equal(qres.open(path).timestamps(), QUARTERS[::4]), path


def stored_with_warning(text, frame, path):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        paths = stored(frame, path)
    assert sum(text in str(one.message) for one in caught) == 2, (path, caught)
    return paths


def test_two_digit_years_are_not_in_the_future(tmp_path):
    for first, last in ((1960, 1975), (1965, 1966), (1948, 2005), (1905, 1975)):
        dates = pd.date_range(f"{first}", f"{last}-12-31", freq="MS")
        frame = pd.DataFrame({"date": dates.strftime("%d.%m.%y"), "rain": 1.5})
        paths = stored(frame, tmp_path / f"{first}")
        command("compress", "--group", 7, tmp_path / f"{first}.csv", "-o",
                tmp_path / "groups.qres", "-f")
        groups = [tmp_path / "groups.qres"] if first > 1940 else []
        for path in (*paths, *groups, tmp_path / f"{first}.csv"):
            table = qres.open(path)
            assert np.array_equal(table.timestamps(), dates), path
            assert len(table.read(stop=f"{first + 1}-01-01")) == 12, path
            assert len(table.read(start=f"{last}-01-01")) == 12, path
        for path in paths:
            command("verify", path)
            assert deleted(path, stop=f"{first + 1}-01-01") == 12


def test_a_zero_date_is_null(tmp_path):
    for layout, zero in (("%F %T", "0000-00-00 00:00:00"), ("%d.%m.%y %R", "00.00.00"),
                         ("%d.%m.%Y %R", "00.00.0000 00:00")):
        cells = QUARTERS.strftime(layout).delete(77).insert(77, zero)
        paths = stored(pd.DataFrame({"date": cells, "v": 1}), tmp_path / f"{len(zero)}")
        assert qres.open(paths[0]).to_pandas()["date"].isna().sum() == 1
        for path in paths:
            assert len(qres.open(path).read(stop="2024-01-01")) == 0, path
            assert len(qres.open(path).read(stop="2024-10-27")) == 95, path
            assert deleted(path, stop="2024-01-01") == 0, path


def test_an_invalid_time_makes_its_column_text(tmp_path):
    long = pd.date_range("2025-06-13", periods=9000, freq="min")  # has a schema record
    for number, (cells, stray) in enumerate((
        (TIMES.strftime("%F %R"), "2025-06-31 10:00"),
        (long.strftime("%F %R"), "2025-06-31 10:00"),
        (long.strftime("%d/%m/%Y %R"), "06/14/2025 10:00"),
        (TIMES.strftime("%T"), "10:61:00"),
    )):
        for cell in (stray, "ERR"):
            frame = pd.DataFrame({"time": cells.insert(len(cells) - 9, cell), "v": 1})
            path = tmp_path / f"{number} {cell[0]}.csv"
            frame.to_csv(path, index=False)
            command("compress", "--level", "fast", path)
            for source in (path, path.with_suffix(".qres")):
                column = qres.open(source).to_pandas()["time"]
                if cell == stray:
                    assert column.tolist() == frame["time"].tolist(), source
                else:
                    assert column.isna().sum() == 1, source
                    assert selected(source, stop="2026-01-01") == len(cells)


def test_unix_times_under_another_name_stay_numbers(tmp_path):
    frame_of(reception=SECONDS).to_csv(tmp_path / "a.csv", index=False)
    check(tmp_path / "a.csv")
    assert qres.open(tmp_path / "a.csv")["reception"].tolist() == SECONDS.tolist()
    path = tmp_path / "b.csv"
    frame_of(timeK=SECONDS - 946684800).to_csv(path, index=False)
    assert "timestamp column" in refusal(selected, path, stop="2026-01-01")


def test_midnight_that_ends_its_date(tmp_path):
    ends = QUARTERS.shift(1)
    layouts = {"one": {"time": DAY.strftime("%F ") + ends.strftime("%R")},
               "two": {"Date": DAY.strftime("%d.%m.%Y"), "Time": ends.strftime("%R")},
               "typed": {"Date": DAY.date, "Time": ends.time}}
    for name, columns in layouts.items():
        for step in (1, -1):
            frame = pd.DataFrame({**columns, "v": np.arange(len(ends))})[::step]
            for path in stored(frame, tmp_path / f"{name}{step}"):
                table = qres.open(path)
                assert np.array_equal(table.timestamps(), ends[::step]), path
                assert sorted(table.read(**NIGHT)["v"]) == [*range(191, 215)], path
                command("verify", path)
                assert deleted(path, **NIGHT) == 24, path
                assert 287 in qres.open(path).read()["v"], path


def test_cst_gives_no_instant(tmp_path):
    warnings.simplefilter("ignore", qres.Notice)
    for count in (48, 9000):  # the longer one has a schema record
        times = pd.date_range("2025-06-13", periods=count, freq="h")
        cells, path = times.strftime("%F %T CST"), tmp_path / f"{count}.csv"
        pd.DataFrame({"time": cells, "v": 1}).to_csv(path, index=False)
        command("compress", path)
        command("verify", path.with_suffix(".qres"))
        for one in (path, path.with_suffix(".qres")):
            assert qres.open(one).to_pandas()["time"].tolist() == list(cells)
            assert "China" in refusal(selected, one, start="2025-06-14T00:00Z")
            assert selected(one, stop="2025-06-14") == 24
            frame = qres.open(one, time_format="%F %T").to_pandas()
            assert frame["time"][0] == pd.Timestamp("2025-06-13T06:00Z")
            frame = qres.open(one, time_format="%F %T CST").to_pandas()
            assert frame["time"].tolist() == list(times)


def test_periods_of_dates_from_polars_and_duckdb(tmp_path):
    days = [day.date() for day in TIMES[::24] for _ in range(48)]
    frame = pl.DataFrame({"date": days, "period": [*range(1, 49)] * 2, "v": 1})
    qres.write(tmp_path / "polars.qres", frame)
    connection = qres.connect_duckdb()
    connection.register("rows", frame.to_arrow())
    connection.sql(f"COPY rows TO '{tmp_path}/duckdb.qres' (FORMAT qres)")
    for name in ("polars", "duckdb"):
        rows = qres.open(tmp_path / f"{name}.qres").read(
            start="2025-06-14T06:00", stop="2025-06-14T08:00")
        assert rows["period"].tolist() == [13, 14, 15, 16], name


def test_periods_of_local_midnights_refuse_a_part_of_a_day(tmp_path):
    warnings.simplefilter("ignore", qres.Notice)
    for count in (1, 3, 200):
        days = pd.date_range("2025-06-13", periods=count, tz="Europe/Berlin")
        path = tmp_path / f"{count}.qres"
        qres.write(path, pd.DataFrame({
            "date": days.repeat(48), "period": [*range(1, 49)] * count, "v": 1}))
        assert selected(path, start="2025-06-13", stop="2025-06-14") == 48
        assert "period" in refusal(selected, path, start="2025-06-13T06:00",
                                   stop="2025-06-13T08:00")


def test_bounds_are_in_the_zone_of_a_frame_of_release_0_3(_):
    frames = f"{sys.argv[1]}/tests/compat/released/0.3/stored/python"
    assert selected(f"{frames}/index.qres", stop="2025-04-02 01:00") == 750
    assert selected(f"{frames}/polars.qres", stop="2025-04-02 07:00") == 750


def test_a_file_without_a_stored_century_is_not_in_the_future(tmp_path):
    for count in (3, 9000):  # the longer one has a schema record
        times = pd.date_range("1945-06-13", periods=count, freq="h")
        for number, columns in enumerate((
            {"time": times.strftime("%d.%m.%y %R")},
            {"Date": times.strftime("%m/%d/%y"), "Time": times.strftime("%I:%M %p")},
        )):
            path = tmp_path / f"{count} {number}.csv"
            pd.DataFrame({**columns, "v": 1}).to_csv(path, index=False)
            in_79_years = "0,2500000000,1"
            with mock.patch.dict(os.environ, QRES_CLOCK=in_79_years):
                command("compress", path)
            path = path.with_suffix(".qres")
            command("verify", path)
            assert np.array_equal(qres.open(path).timestamps(), times), path
            assert qres.open(path).to_pandas().iloc[0, 0] == times[0], path
            assert selected(path, stop="1945-06-13 02:00") == 2, path


def test_late_midnight_among_minutes_is_noticed(tmp_path):
    starts = pd.date_range("2025-06-13", periods=5 * 1440, freq="min")
    ends, path = starts.shift(1), tmp_path / "a.qres"
    with noticed("%L"):
        qres.write(path, pd.DataFrame(
            {"time": starts.normalize() + (ends - ends.normalize()), "v": 1}))
    assert "00:00" in refusal(selected, path, start="2025-06-14", stop="2025-06-15")


def test_typed_timestamps_are_not_moved(tmp_path):
    ends, path = QUARTERS.shift(1), tmp_path / "a.qres"
    with noticed("%L"):
        qres.write(path, pd.DataFrame({"time": DAY + (ends - ends.normalize())}))
    assert "%L" in refusal(selected, path, **NIGHT)
    table = qres.open(path, time="time", time_format="%FT%T%L")
    assert np.array_equal(table.timestamps(), ends)


def test_midnight_after_irregular_rows_is_refused(tmp_path):
    cells = [f"2024-10-{day} {clock}" for day in (26, 27, 28)
             for clock in ("03:10", "11:00", "19:20", "21:05", "00:00")]
    frame = pd.DataFrame({"time": cells, "v": 1})
    for path in stored_with_warning("%L", frame, tmp_path / "a"):
        assert "%L" in refusal(selected, path, start="2024-10-28")
        assert "%L" in refusal(deleted, path, start="2024-10-28")
        assert "%L" in refusal(qres.merge, path, sort=True)
        assert selected(path, start="2024-01-01") == 15
        assert deleted(path, start="2024-10-28", time_format="%F %R%L") == 6


def test_every_type_of_date_takes_a_period(tmp_path):
    for kind, dates in (("date", DAY.date), ("midnight", DAY),
                        ("utc", DAY.tz_localize("UTC")), ("text", DAY.strftime("%F"))):
        for name, cells, step in (("period", HOUR * 4 + MINUTE // 15 + 1, 1),
                                  ("HE", HOUR + 1, 4)):
            frame = pd.DataFrame({"date": dates, name: cells, "v": 1})[::step]
            table = pa.table(frame.reset_index(drop=True))
            paths = [tmp_path / f"{kind} {name} {way}.qres" for way in range(3)]
            qres.write(paths[0], frame)
            qres.write(paths[1], table)
            pq.write_table(table, tmp_path / "a.parquet")
            qres.convert(tmp_path / "a.parquet", paths[2])
            for path in paths:
                assert np.array_equal(qres.open(path).timestamps(), QUARTERS[::step])
                assert selected(path, **NIGHT) == 24 // step, path


def test_a_bound_is_in_the_zone_of_its_column(tmp_path):
    """The clocks skip 02:00 to 03:00 on 30 March, and repeat it on 26 October."""
    bounds = ("2025-03-30", "2025-03-30 02:30", "2025-03-30 03:00", "2025-06-02",
              "2025-10-26 02:30", "2025-10-26 03:00")
    for number, zone in enumerate(("Europe/Berlin", "Australia/Lord_Howe", "-03:30")):
        times = pd.date_range("2025-03-29", "2025-10-28", freq="30min", tz=zone)
        frame, path = pd.DataFrame({"time": times, "v": 1}), tmp_path / f"{number}"
        path.mkdir()
        qres.write(path / "a.qres", frame[:99])
        qres.write(path / "b.qres", frame[99:].assign(time=times[99:].tz_convert(
            "UTC" if number == 0 else zone)))
        qres.write(path.with_suffix(".qres"), frame)
        for bound in bounds:
            count = sum(times < pd.Timestamp(bound).tz_localize(
                zone, ambiguous=True, nonexistent="shift_forward"))
            for source in (path, path.with_suffix(".qres")):
                assert selected(source, stop=bound) == count, (source, bound)
                assert selected(source, start=bound) == len(times) - count
                assert deleted(source, stop=bound, dry_run=True) == count


def test_a_zone_without_rules_requires_an_offset(tmp_path):
    path = tmp_path / "a.qres"
    qres.write(path, frame_of(time=TIMES.tz_localize("Europe/Berlin")))
    with mock.patch.dict(os.environ, TZDIR=str(tmp_path)):
        assert "TZDIR" in refusal(selected, path, start="2025-06-14")
        assert selected(path, start="2025-06-14 00:00+02:00") == 24


def test_unread_clocks_get_a_warning_and_a_refusal(tmp_path):
    for name, cells in (
        ("time", (HOUR / 24 + MINUTE / 1440).map("{:.6f}".format)),
        ("MST", HOUR * 100 + MINUTE),
        ("Hour", (HOUR + 1).map("HE{:02}".format)),
        ("zeit", (HOUR * 60 + MINUTE) * 60000),
    ):
        frame = pd.DataFrame({"date": DAY.strftime("%F"), name: cells, "v": 1})
        for path in stored_with_warning("doubtful", frame, tmp_path / name):
            assert "doubtful" in refusal(deleted, path, **NIGHT), path
            assert "doubtful" in refusal(selected, path, **NIGHT), path
            assert selected(path, start="2024-10-28") == 96, path


def periods(*counts, day=26, name="period"):
    return pd.DataFrame([(f"2024-10-{day + i}", period + 1, 1)
                         for i, count in enumerate(counts) for period in range(count)],
                        columns=["date", name, "v"])


def test_days_with_other_numbers_of_periods(tmp_path):
    for counts in ((24, 24, 96), (24,)):
        path = stored_with_warning("doubtful", periods(*counts),
                                   tmp_path / f"{len(counts)}")[0]
        assert "doubtful" in refusal(deleted, path, **NIGHT)
    path = stored(periods(46), tmp_path / "spring")[0]
    assert qres.open(path).timestamps()[45] == QUARTERS[90]
    periods(48, 96, day=27).to_csv(tmp_path / "more.csv", index=False)
    command("append", path, tmp_path / "more.csv")
    assert "numbers of periods" in refusal(deleted, path, **NIGHT)
    whole_day = {"start": "2024-10-28", "stop": "2024-10-29"}
    assert "numbers of periods" in refusal(deleted, path, **whole_day)
    assert deleted(path, time="date,period", time_format="%F %900n", **whole_day) == 96


def test_invalid_hours_are_not_kept_silently(tmp_path):
    path = tmp_path / "a.qres"
    periods(*[24] * 4, day=22, name="hour").to_csv(tmp_path / "b.csv", index=False)
    periods(25, day=27, name="hour").to_csv(tmp_path / "c.csv", index=False)
    command("compress", tmp_path / "b.csv", "-o", path, "--time-format", "%F %H")
    command("append", "-f", path, tmp_path / "c.csv")
    for bounds in {"start": "2024-10-27", "stop": "2024-10-28"}, {"stop": "2024-10-23"}:
        assert "do not fit the format" in refusal(deleted, path, **bounds)
    with rejected(tmp_path, "no timestamp in the format"):
        deleted(path, tmp_path / "c.csv", replace_range=True)
    assert command("decompress", path, "-o", "-").endswith("24,1\n2024-10-27,25,1\n")


def test_a_minimum_is_not_a_minute(tmp_path):
    frame = pd.DataFrame({"date": DAY, "hour": HOUR, "station": MINUTE // 15,
                          "min": MINUTE // 5 + HOUR % 3})
    for path in stored(frame, tmp_path / "a"):
        assert np.array_equal(qres.open(path).timestamps(), QUARTERS.floor("h")), path


def test_rows_that_contradict_their_times_are_not_selected(tmp_path):
    whole_day = {"start": "2024-10-27", "stop": "2024-10-27 23:59:59"}
    for name, columns in (
        ("ordered by", {"date": DAY, "xyz": COMPLETED["period"]["period"]}),
        ("AM or PM", {"date": QUARTERS.strftime("%F %I:%M")}),
    ):
        frame = pd.DataFrame({**columns, "v": 1})
        paths = stored_with_warning(name, frame, tmp_path / name)
        assert name in refusal(selected, paths[:1] * 2, **NIGHT)
        for path in paths:
            for call in (selected, deleted):
                assert name in refusal(call, path, **NIGHT), path
            assert selected(path, **whole_day) == 96, path
            assert name in refusal(deleted, path, **whole_day), path
            for call in (selected, deleted):
                assert call(path, time="date", **NIGHT) != 0, path


def test_zero_bytes_are_no_zero_date(tmp_path):
    table = pa.table({"time": [bytes(16), b"\x01" * 16], "v": [1, 2]})
    qres.write(tmp_path / "a.qres", table)  # a notice would be an error
    assert qres.open(tmp_path / "a.qres").to_arrow().equals(table)


def test_stored_row_times_stay_but_are_checked(tmp_path):
    """One first row leaves the file as release 0.6 would have written it."""
    frame = pd.DataFrame({"date": DAY, **COMPLETED["period"], "v": 1})
    path = stored(frame[:1], tmp_path / "a")[0]
    frame[1:].to_csv(tmp_path / "rest.csv", index=False)
    command("append", path, tmp_path / "rest.csv")
    command("merge", path)
    assert np.array_equal(qres.open(path).timestamps(), DAY)
    assert "%900n" in refusal(deleted, path, **NIGHT)
    frame[100:190].to_csv(tmp_path / "part.csv", index=False)
    assert "%900n" in refusal(deleted, path, tmp_path / "part.csv", replace_range=True)
    assert deleted(path, time="date,period", time_format="%F %900n", **NIGHT) == 24


def test_daily_rows_of_stations_are_deleted_by_the_day(tmp_path):
    for name, count in (("station", 96), ("depth", 24), ("lead_hours", 24), ("v", 1)):
        frame = pd.DataFrame({"date": DAY, name: np.arange(3 * 96) % count})
        for path in stored(frame, tmp_path / name):
            assert deleted(path, stop="2024-10-26 13:12") == 96
            assert deleted(path, start="2024-10-28", stop="2024-10-28 23:00") == 96
    frame = pd.DataFrame({"date": DAY, "shift": HOUR // 3})
    path = stored(frame, tmp_path / "a")[0]
    assert "divides a day" in refusal(deleted, path, **NIGHT)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
