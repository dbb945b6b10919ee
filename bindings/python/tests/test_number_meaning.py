#!/usr/bin/env python3
"""test_number_meaning.py: counters, units, decimal marks and unconverted cells.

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


def test_guessed_unix_times_are_reported(tmp_path):
    path = tmp_path / "a.csv"
    rows = "".join(f"{1_500_000_000 + 117 * i + i % 5},{i}\n" for i in range(48))
    for top, options, count in [("E1,v\n", {}, 1), ("E1,v\n", {"time": "E1"}, 0),
                                ("ts,v\n", {}, 0), ("", {}, 0)]:
        path.write_text(top + rows)
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", qres.Notice)
            assert qres.open(path, **options).to_pandas().dtypes.iloc[0].kind == "M"
        assert ["may be a counter" in str(w.message) for w in caught] == [True] * count


def test_possible_thousands_are_text(tmp_path):
    for first in (100, 900, 990):
        cells = [f"{first + 7 * i:,}".replace(",", ".") for i in range(300)]
        table = qres.open(write_csv(tmp_path / "a.csv", cells))
        with noticed("ambiguous decimal mark"):
            assert READERS[1](table, "v") == cells
        table = qres.open(write_csv(tmp_path / "a.csv", ["0.125", *cells]))
        assert READERS[1](table, "v")[1:] == [float(cell) for cell in cells]


def test_unconverted_cells_are_reported(tmp_path):
    cells = [f"{i}.5 W" for i in range(900)]
    cells[50], cells[60], cells[70], cells[80] = "1.02 kW", "−0.4 W", "<0.5 W", "NA"
    table = qres.open(write_csv(tmp_path / "a.csv", cells))
    for read in READERS:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", qres.Notice)
            values = read(table, "v")
        (text,) = [str(one.message) for one in caught if one.category is qres.Notice]
        assert '"v": 2 cells, such as "1.02 kW"' in text and "Table.text" in text
        assert values[60] == -0.4
        assert all(values[i] is None or np.isnan(values[i]) for i in (50, 70, 80))
    assert table.text("v")[:80].tolist() == cells[:80]


def test_text_has_the_words_that_are_read_as_null(tmp_path):
    path = write_csv(tmp_path / "a.csv", [*range(900), "ERR", "NA", "", 1])
    for source in path, [path, path]:
        assert qres.open(source).text("v")[-4:].tolist() == ["ERR", None, None, "1"]


def test_null_markers_are_not_reported(tmp_path):
    cells = ["NA", "", "null", "-", *range(600)]
    table = qres.open(write_csv(tmp_path / "a.csv", cells))
    for read in READERS:
        assert read(table, "v")[4:] == cells[4:]


def test_a_sole_word_among_numbers_is_reported(tmp_path):
    for cells in ["MM", "MM", "1.5"] * 30, ["Bad Input"] * 300 + ["7", "8"]:
        with noticed(f'"{cells[0]}" are not numbers'):
            assert list(qres.open(write_csv(tmp_path / "a.csv", cells))["v"]) == cells
    for codes in ["pump", *cells], ["ARMED"] * 9 + ["0"] * 2, ["MM"] * 9:
        assert qres.open(write_csv(tmp_path / "a.csv", codes))["v"].tolist() == codes


def test_files_with_different_units_give_text(tmp_path):
    cells = ["20.3 kW", "20.4 kW", "20100 W", "20200 W"]
    paths = two_days(tmp_path, cells[:2], cells[2:])
    for read in READERS:
        with noticed("unit"):
            table = qres.open(paths)
        assert read(table, "v") == cells
        assert read(pickle.loads(pickle.dumps(table)), "v") == cells


def test_files_with_the_same_unit_give_numbers(tmp_path):
    paths = two_days(tmp_path, ["1.5 µs", "2.5 µs"], ["3.5 us", "4.5 us"])
    table = qres.open([*paths, write_csv(tmp_path / "c.csv", ["", ""], day=3)])
    assert table["v"].tolist() == [1.5, 2.5, 3.5, 4.5, None, None]


def test_files_with_different_marks_are_reported(tmp_path):
    with noticed("has a decimal comma in"):
        table = qres.open(two_days(tmp_path, ["20,3", "20,4"], ["25.212", "25.112"]))
    assert table["v"].tolist() == [20.3, 20.4, 25.212, 25.112]


def test_append_refuses_other_numbers(tmp_path):
    target = tmp_path / "a.qres"
    for old, new, words in [("20,3", "25.212", "decimal point"),
                            ("20.3 kW", "25200 W", "has the unit kW")]:
        first, second = two_days(tmp_path, [old] * 24, [new] * 24)
        subprocess.run([sys.argv[2], "compress", "-qf", first], check=True)
        with rejected(tmp_path, words):
            qres.append(target, qres.open(second))
    with noticed("overlap"):
        qres.append(target, qres.open(first))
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
