#!/usr/bin/env python3
"""test_number_meaning.py: counters, units, decimal marks, nulls and zeros.

Usage: test_number_meaning.py TREE QRES. One TAP row a test.
"""

import pickle
import subprocess
import sys
import warnings

import numpy as np
import pyarrow as pa
import qres
from frame_checks import noticed, rejected, run_module

READERS = [
    lambda table, name: table.to_numpy()[name].tolist(),
    lambda table, name: table.to_pandas()[name].tolist(),
    lambda table, name: table.to_arrow()[name].to_pylist(),
    lambda table, name: table.to_polars()[name].to_list(),
]


def write_csv(path, cells, name="v", day=1):
    path.write_text(f"time;{name}\n" + "".join(
        f"2025-06-{day:02} {i // 60:02}:{i % 60:02};{cell}\n"
        for i, cell in enumerate(cells)), encoding="utf-8")
    return path


def two_days(directory, first, second):
    return [write_csv(directory / "a.csv", first),
            write_csv(directory / "b.csv", second, day=2)]


def test_counters_are_integers(tmp_path):
    for name, first, step in [("energy_wh", 1_500_000_000, 121),
                              ("other", 1_500_000_000, 121),
                              ("ean", 871_000_000_000_000_011, 1)]:
        values = [first + step * i for i in range(48)]
        table = qres.open(write_csv(tmp_path / "a.csv", values, name))
        for read in READERS:
            assert read(table, name) == values


def test_time_option_makes_timestamps(tmp_path):
    path = write_csv(tmp_path / "a.csv", range(1_500_000_000, 1_500_000_048), "total")
    first = qres.open(path, time="total")["total"][0]
    assert first == np.datetime64(1_500_000_000, "s")


def test_guessed_unix_times_stay_numbers(tmp_path):
    path = tmp_path / "a.csv"
    rows = "".join(f"{1_500_000_000 + 117 * i + i % 5},{i}\n" for i in range(48))
    for top, options, kind in [("E1,v\n", {}, "i"), ("E1,v\n", {"time": "E1"}, "M"),
                               ("ts,v\n", {}, "M"), ("", {}, "M")]:
        path.write_text(top + rows)
        assert qres.open(path, **options).to_pandas().dtypes.iloc[0].kind == kind


def test_possible_thousands_are_text(tmp_path):
    for first in (100, 900, 990):
        cells = [f"{first + 7 * i:,}".replace(",", ".") for i in range(300)]
        table = qres.open(write_csv(tmp_path / "a.csv", cells))
        with noticed("decimal mark is ambiguous"):
            assert READERS[1](table, "v") == cells
        table = qres.open(write_csv(tmp_path / "a.csv", ["0.125", *cells]))
        assert READERS[1](table, "v")[1:] == [float(cell) for cell in cells]


def forms(folder, cells, name="v"):
    """The same rows as one file, as daily files, and after appends."""
    folder.mkdir()
    size = len(cells) // 3
    days = [write_csv(folder / f"{i}.csv", cells[i * size:][:size], name, day=i + 1)
            for i in range(3)]
    grown = folder / "grown.qres"
    subprocess.run([sys.argv[2], "compress", "-q", days[0], "-o", grown], check=True)
    for day in days[1:]:
        subprocess.run([sys.argv[2], "append", "-q", grown, day], check=True)
    return write_csv(folder / "all.csv", cells, name), days, grown


def expect_everywhere(folder, cells, expected, name="v"):
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", ".*read as text")
        for source in forms(folder, cells, name):
            found = READERS[2](qres.open(source), name)
            assert found == expected, (source, name, cells[0], cells[150])


def test_a_rare_value_makes_the_column_text(tmp_path):
    for i, (pattern, rare) in enumerate([
            ("{} W", "1.02 kW"), ("{}", "5 kW"), ("{}.5", "<0.5"), ("{}.5", "2,5"),
            ("{},5", "2.5"), ("{},5", "25.212"), ("{},5", "1,234,567"),
            ("{}.5", "2025-01-01 10:00"), ("{}", "(7)"), ("{}", "00712")]):
        cells = [pattern.format(k % 17) for k in range(300)]
        cells[150], cells[20], cells[290] = rare, "NA", "ERR"
        expect_everywhere(tmp_path / str(i), cells, cells)


def test_the_value_is_named_and_can_be_overridden(tmp_path):
    cells = [f"{i}.5 W" for i in range(900)]
    cells[40], cells[50], cells[60] = "ERR", "1.02 kW", "−0.4 W"
    path = write_csv(tmp_path / "a.csv", cells)
    for read in READERS:
        with noticed('cells such as "1.02 kW"'):
            assert read(qres.open(path), "v") == cells
    with noticed('2 cells, such as "ERR"'):
        values = READERS[2](qres.open(path, column_types={"v": "real"}), "v")
    assert [values[i] for i in (0, 40, 50, 60)] == [0.5, None, None, -0.4]


def test_words_and_errors_among_numbers_are_null(tmp_path):
    for i, word in enumerate(["ERR", "low", "#DIV/0!", "#¡DIV/0!", "Err:502", "####",
                              "-1.#IND", "NA"]):
        cells = [word if k == 150 else k + 0.5 for k in range(300)]
        expect_everywhere(tmp_path / str(i), cells,
                          [None if cell == word else cell for cell in cells])


def test_only_an_empty_cell_is_null_in_text(tmp_path):
    cells = ["DE", "NA", "", "null", "\\N", "NaN"] * 50
    expect_everywhere(tmp_path / "words", cells, [cell or None for cell in cells])
    expect_everywhere(tmp_path / "region", ["NA"] * 300, ["NA"] * 300)
    expect_everywhere(tmp_path / "nan", ["NaN"] * 300, [None] * 300)
    for i, (first, other, expected) in enumerate([
            ("NA", 1.5, None), ("NA", "EU", "NA"), ("NaN", "EU", "NaN")]):
        expect_everywhere(tmp_path / str(i), [first] * 100 + [other] * 200,
                          [expected] * 100 + [other] * 200)


def test_readings_lose_their_zeros_and_identifiers_keep_them(tmp_path):
    numbers = [i * 7 % 60 for i in range(300)]
    for name, pattern in [("dir", "03d"), ("class_1", "03d"), ("co2", "04d"),
                          ("energy", "06d"), ("temp", "05.2f"), ("v", "+05d")]:
        cells = [format(one, pattern) for one in numbers]
        expect_everywhere(tmp_path / name, cells, numbers, name)
    for name, pattern in [("zip", "05d"), ("station_id", "03d"), ("code", "02d"),
                          ("serial", "06d"), ("hhmm", "04d"), ("customer", "05d")]:
        cells = [format(one, pattern) for one in numbers]
        expect_everywhere(tmp_path / name, cells, cells, name)


def test_text_has_the_words_that_are_read_as_null(tmp_path):
    path = write_csv(tmp_path / "a.csv", [*range(900), "ERR", "NA", "", 1])
    for source in path, [path, path]:
        assert qres.open(source).text("v")[-4:].tolist() == ["ERR", None, None, "1"]


def test_null_markers_are_not_reported(tmp_path):
    cells = ["NA", "", "null", "-", *range(600)]
    table = qres.open(write_csv(tmp_path / "a.csv", cells))
    for read in READERS:
        assert read(table, "v")[4:] == cells[4:]


def test_frequent_words_make_the_column_text(tmp_path):
    cells = ["MM", "2.5", "1.5"] * 30
    with noticed('cells such as "MM"'):
        assert list(qres.open(write_csv(tmp_path / "a.csv", cells))["v"]) == cells
    for codes in ["on", "off"] * 50 + ["7", "8"], ["ARMED"] * 9 + ["0"] * 2, ["MM"] * 9:
        assert qres.open(write_csv(tmp_path / "a.csv", codes))["v"].tolist() == codes


def test_files_with_different_units_give_text(tmp_path):
    cells = ["20.3 kW", "20.4 kW", "20100 W", "20200 W"]
    paths = two_days(tmp_path, cells[:2], cells[2:])
    for read in READERS:
        with noticed("kW in earlier files but W in this file"):
            table = qres.open(paths)
        with noticed("kW in earlier files but W in this file"):
            copy = pickle.loads(pickle.dumps(table))
        assert read(table, "v") == read(copy, "v") == cells


def test_files_with_the_same_unit_give_numbers(tmp_path):
    paths = two_days(tmp_path, ["1.5 µs", "2.5 µs"], ["3.5 us", "4.5 us"])
    table = qres.open([*paths, write_csv(tmp_path / "c.csv", ["", ""], day=3)])
    assert table["v"].tolist() == [1.5, 2.5, 3.5, 4.5, None, None]


def test_files_with_doubtful_marks_give_text(tmp_path):
    _, second = two_days(tmp_path, ["20,3", "20,4"], ["25.212", "25.112"])
    with noticed("decimal mark is ambiguous"):
        assert qres.open(second)["v"].tolist() == ["25.212", "25.112"]


def test_append_refuses_an_open_mark_between_both_marks(tmp_path):
    """Otherwise 4,119 V would be read as 4119 V in the target."""
    target, day = tmp_path / "a.qres", tmp_path / "day.csv"
    day.write_text("t,p,v\n11.34,1008.06,4.104\n11.35,1008.16,4.105\n")
    subprocess.run([sys.argv[2], "compress", "-q", day, "-o", target], check=True)
    for rest in ("4,119", "4,120"), ("4.119", "4.120"):
        day.write_text("t;p;v\n11,91;1008.16;{}\n11,8;1008.15;{}\n".format(*rest))
        done = subprocess.run([sys.argv[2], "append", target, day], text=True,
                              capture_output=True, check=False)
        assert 'decimal mark of column "v" is ambiguous' in done.stderr, done
        assert done.returncode and qres.open(target)["v"].tolist() == [4.104, 4.105]


def test_append_converts_marks_but_not_units(tmp_path):
    target = tmp_path / "a.qres"
    first, second = two_days(tmp_path, ["20,3"] * 24, ["25.5"] * 24)
    subprocess.run([sys.argv[2], "compress", "-qf", first], check=True)
    qres.append(target, qres.open(second))
    assert qres.open(target)["v"].tolist() == [20.3] * 24 + [25.5] * 24
    first, second = two_days(tmp_path, ["20.3 kW"] * 24, ["25200 W"] * 24)
    subprocess.run([sys.argv[2], "compress", "-qf", first], check=True)
    with rejected(tmp_path, "has the unit W, but kW"):
        qres.append(target, qres.open(second))
    qres.append(target, qres.open(first), force=True)
    assert qres.open(target)["v"].tolist() == [20.3] * 48
    assert qres.open(target).fields[1].unit == "kW"


def test_bound_spares_axes_and_holds_in_float64(tmp_path):
    random = np.random.default_rng(1)
    columns = {"x": np.cumsum(random.random(2000)) / 100,
               "lat": 48 + random.random(2000), "status": random.integers(0, 40, 2000),
               "volt": np.round(20 + random.normal(size=2000), 2)}
    for k, data in enumerate([columns, pa.table(columns)]):
        qres.write(tmp_path / f"{k}.qres", data, max_error=0.05)
        found = qres.open(tmp_path / f"{k}.qres").to_numpy()
        changed = [name for name in columns if (found[name] != columns[name]).any()]
        assert changed == ["volt"]
        assert (abs(found["volt"] - columns["volt"]) <= 0.05).all()
    qres.write(tmp_path / "named.qres", columns, max_error={"lat": 0.05})
    assert (qres.open(tmp_path / "named.qres")["lat"] != columns["lat"]).any()


if __name__ == "__main__":
    sys.exit(run_module(globals()))
