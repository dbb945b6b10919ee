#!/usr/bin/env python3
"""test_stored_numbers.py: columns of text tables equal Python's parsing of the cells.

Usage: test_stored_numbers.py TREE QRES. One TAP row per test.
"""

import sys
import warnings

import numpy as np
import qres
from frame_checks import run_module

RNG = np.random.default_rng(85)
FORMATS = ("%.2f", "%.3e", "%.9e", "%.16e", "%.7g", "%.10g", "%.16g", "%.17g", "%.18f")


def compress(folder, text):
    (folder / "table.csv").write_bytes(text.encode())
    (folder / "table.qres").unlink(missing_ok=True)
    qres.convert(folder / "table.csv", folder / "table.qres")
    return folder / "table.qres"


def make_cells(count):
    columns = []
    for pattern in FORMATS:
        for dtype in "f4", "f8":
            pool = RNG.normal(3, 50, RNG.choice([40, 4000])).astype(dtype)
            cells = [pattern % one for one in RNG.choice(pool, count).tolist()]
            for cell in "", "", "1.5", "-0.0", "1e-300":
                cells[RNG.integers(50, count)] = cell
            columns.append(cells)
    return list(zip(*columns))


def test_formats_and_extra_lines(folder):
    for inserted, end in (("", "\n"), ("", ""), ("\n", "\n\n"),
                          ("reset\n", "\nEND\n"), ("reset\r\n", "\n")):
        rows = make_cells(900)
        lines = [",".join(f"c{i}" for i in range(len(rows[0]))), *map(",".join, rows)]
        lines[700] = inserted + lines[700]
        ending = "\r\n" if "\r" in inserted else "\n"  # the last row may differ
        path = compress(folder, ending.join(lines) + end)
        with qres.open(path) as table, warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            arrays = table.to_numpy()
        assert not caught, [one.message for one in caught]
        for array, cells in zip(arrays.values(), zip(*rows)):
            assert array.tolist() == [float(one) if one else None for one in cells]


def test_appended_nulls_are_a_row_unlike_a_blank_row(folder):
    path = compress(folder, "a,b\n1.5,2.5\n,\nTotal,2.5\n")
    qres.append(path, {"a": np.array([np.nan, 3.5]), "b": np.array([np.nan, 4.5])})
    with qres.open(path) as table:
        assert len(table) == 3
        assert table.to_numpy()["b"].tolist() == [2.5, None, 4.5]


def test_rows_with_another_line_ending(folder):
    rows = [(f"2025-06-01T10:{i // 60:02}:{i % 60:02}", f"s{i % 3}", *row)
            for i, row in enumerate(make_cells(900))]
    names = [f"c{i}" for i in range(len(rows[0]))]
    lines = [",".join(row) for row in (names, *rows)]
    plain = qres.open(compress(folder, "\n".join(lines)).read_bytes())
    others = {300, 301, 900, *RNG.integers(50, 900, 60).tolist()}
    mixed = qres.open(compress(folder, "".join(
        line + ("\n" if i in others else "\r\n") for i, line in enumerate(lines))))
    for columns in names, names[::-3], names[2:3]:
        for choice in {}, {"rows": slice(300, 700)}, {"start": "2025-06-01T10:04:59"}:
            assert mixed.read(columns, **choice).to_pandas().equals(
                plain.read(columns, **choice).to_pandas())


def test_repeated_cells_match_cells_read_by_row(folder):
    """A row with another line ending makes the reader convert every row."""
    ids = [f"unit_{i}" for i in range(30)]
    messages = []
    for head, tail in (
            (["north", "Küche", "", "NA", '"a,""b"'], ["x" * 70]), (ids, ["gateway"]),
            (["1.5", "2.5"] * 9 + ["low", "high"], ["3.5 furlongs"]),
            (["1.5 kg", "2.5 lb"], ["Total"]), (["low", "high"], ["Total", "low"]),
            (["low", "high"], ["1.5", "2.5"] * 400), (["on", "off"], ["Total", ""])):
        cells = [*RNG.choice(head, 400), *tail]
        lines = ["reading,x", *(f"{cell},{i}.5" for i, cell in enumerate(cells))]
        results = []
        for other in None, 200:
            path = compress(folder, "".join(
                line + ("\n" if i == other else "\r\n")
                for i, line in enumerate(lines)))
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("always")
                values = [qres.open(path, **types).read(rows=rows)["reading"].tolist()
                          for types in ({}, {"column_types": {"reading": "real"}})
                          for rows in (None, slice(150, 390))]
            results.append((values, [str(one.message) for one in caught]))
        assert results[0] == results[1], (head, results[0][1], results[1][1])
        messages += results[0][1]
    for phrase in "read as text", "could not be converted":
        assert any(phrase in one for one in messages), phrase


def test_large_numbers_that_are_almost_integers(folder):
    cells = [f"{i * 37 % 999 / 100 * 1e14:.16g}" for i in range(300)]
    path = compress(folder, "n,x\n" + "".join(f"1,{cell}\n" for cell in cells))
    assert qres.open(path)["x"].tolist() == list(map(float, cells))


def test_one_timestamp_with_nanoseconds(folder):
    for fraction, kind in ("", "TIMESTAMP"), (".000000007", "TIMESTAMP_NS"):
        path = compress(folder, "time,x\n" + "".join(
            f"2025-06-01 {i // 3600:02}:{i // 60 % 60:02}:{i % 60:02}"
            f"{fraction * (i == 15007)},{x}\n"
            for i, x in enumerate(RNG.integers(1 << 24, size=20000))))
        with qres.connect_duckdb() as database:
            assert database.sql(f"FROM '{path}'").types[0] == kind


if __name__ == "__main__":
    sys.exit(run_module(globals()))
