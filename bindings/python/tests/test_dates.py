#!/usr/bin/env python3
"""test_dates.py: the order of day and month, and the formats of timestamps.

Usage: test_dates.py TREE QRES. One TAP row a test.
"""

import pickle
import subprocess
import sys
import warnings

import pandas as pd
import qres
from frame_checks import run_module

AMERICAN = "%m/%d/%Y %I:%M %p"


def hours(first, count=24):
    return pd.date_range(first, periods=count, freq="h")


def write(path, cells, header="time"):
    path.write_text(f"{header},v\n" + "".join(
        f"{cell},{i % 7}.5\n" for i, cell in enumerate(cells)), "utf-8")
    return path


def write_days(folder, days, spelling):
    return [write(folder / f"{day}.csv", hours(day).strftime(spelling)) for day in days]


def read(path, column="time", **options):
    """The column, and the notices."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        values = list(qres.open(path, **options).to_pandas()[column])
    return values, [str(one.message) for one in caught if one.category is qres.Notice]


def test_files_share_one_order(tmp_path):
    for spelling in (AMERICAN, "%m/%d/%Y %H:%M", "%d/%m/%y %I:%M %p", "%y.%m.%d %H:%M"):
        (tmp_path / "2025-06-11.qres").unlink(missing_ok=True)
        paths = write_days(tmp_path, ["2025-06-11", "2025-06-12", "2025-06-13"],
                           spelling)
        wanted = list(hours("2025-06-11", 72))
        assert read(tmp_path / "*.csv") == (wanted, []), spelling
        assert read(paths[:2]) == (wanted[:48], []), spelling
        subprocess.run([sys.argv[2], "compress", "-qf", paths[0]], check=True)
        mixed = [paths[0].with_suffix(".qres"), *paths[1:]]
        assert read(mixed) == (wanted, []), spelling
        assert list(qres.open(mixed).to_polars()["time"]) == wanted


def test_order_survives_reopening(tmp_path):
    days = pd.date_range("2025-03-01", periods=72).strftime("%Y-%m-%d")
    table = qres.open(write_days(tmp_path, days, "%m/%d/%Y %H:%M"))
    for one in (table, pickle.loads(pickle.dumps(table))):
        assert list(one.to_pandas()["time"]) == list(hours("2025-03-01", 72 * 24))


def test_ambiguity_gives_one_notice(tmp_path):
    [path] = write_days(tmp_path, ["2025-06-11"], AMERICAN)
    for paths in ([path], [path, path]):
        values, [notice] = read(paths)
        assert values[:24] == list(hours("2025-06-11").strftime(AMERICAN))
        assert "is text" in notice and "time_format" in notice
    assert read(path, time_format=AMERICAN) == (list(hours("2025-06-11")), [])


def test_files_keep_the_order_that_they_prove(tmp_path):
    paths = (write_days(tmp_path, ["2025-06-13"], "%m/%d/%Y %H:%M")
             + write_days(tmp_path, ["2025-06-14"], "%d/%m/%Y %H:%M"))
    assert read(paths) == (list(hours("2025-06-13", 48)), [])


def test_second_column_follows_the_first(tmp_path):
    cells = [f"{one:%m/%d/%Y %H:%M},06/01/2025 08:00" for one in hours("2025-06-13")]
    path = write(tmp_path / "a.csv", cells, "time,started")
    assert read(path, "started") == ([pd.Timestamp("2025-06-01 08:00")] * 24, [])


def test_spellings(tmp_path):
    times = hours("2025-06-01", 48)
    spanish = [f"{one:%d/%m/%Y %I:%M:%S} {'ap'[one.hour // 12]}.\xa0m."
               for one in times]
    two = [*times[:30].strftime("%m/%d/%Y %H:%M:%S"),
           *times[30:].strftime("%m/%d/%y %I:%M:%S %p")]
    for cells in (spanish, two):
        assert read(write(tmp_path / "a.csv", cells)) == (list(times), [])


def test_zone_names(tmp_path):
    for zone in ("Europe/London", "Asia/Tokyo", "Australia/Sydney", "America/Chicago"):
        times = pd.date_range("2025-03-01", periods=200, freq="6h", tz=zone)
        path = write(tmp_path / "a.csv", times.strftime("%Y-%m-%d %H:%M:%S %Z"))
        assert read(path) == (list(times), []), zone
    cells = list(hours("2025-06-01").strftime("%Y-%m-%d %H:%M:%S IST"))
    assert read(write(tmp_path / "a.csv", cells)) == (cells, [])
    cells = [cell[:-3] + "CST" for cell in cells]
    values, [notice] = read(write(tmp_path / "a.csv", cells))
    assert values == cells and "China" in notice and "time_format" in notice


def test_invalid_cell_makes_text(tmp_path):
    cells = list(hours("2025-06-13", 48).strftime("%m/%d/%Y %H:%M"))
    cells[40] = "14/06/2025 16:00"
    assert read(write(tmp_path / "a.csv", cells)) == (cells, [])


def test_column_that_begins_in_a_later_row_group(tmp_path):
    times = hours("2025-06-01", 96)
    cells = [f"{one},{one.strftime('%m/%d/%Y %H:%M') if i >= 48 else ''}"
             for i, one in enumerate(times)]
    path = write(tmp_path / "a.csv", cells, "time,done")
    subprocess.run([sys.argv[2], "compress", "-q", "--group", "24", path], check=True)
    values, notices = read(path.with_suffix(".qres"), "done")
    assert (values[48:], notices) == (list(times[48:]), [])


if __name__ == "__main__":
    sys.exit(run_module(globals()))
