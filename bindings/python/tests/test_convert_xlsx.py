#!/usr/bin/env python3
"""test_convert_xlsx.py: conversion from and to Excel workbooks.

Usage: test_convert_xlsx.py TREE QRES. Prints TAP.
"""

import os
import random
import sys
import warnings
import zipfile
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path
from unittest import mock

import numpy as np
import openpyxl
import pyarrow as pa
import qres
from openpyxl.utils.datetime import CALENDAR_MAC_1904
from test_convert import command, fails, in_scratch, run_tap, succeeds

START = datetime(2025, 6, 1)
ROWS = [[START + timedelta(minutes=i), 20.25 + i % 9, 40 + i % 5] for i in range(60)]
NAMES = ["time", "temp", "hum"]
CLEAN = {name: [row[i] for row in ROWS] for i, name in enumerate(NAMES)}


def make_book(rows, name="a.xlsx", **others):
    book = openpyxl.Workbook()
    for row in rows:
        book.active.append(row)
    for title, more in others.items():
        sheet = book.create_sheet(title)
        for row in more:
            sheet.append(row)
    book.save(name)
    return book


def replace_parts(parts):
    """Puts XML that openpyxl does not write into a.xlsx."""
    with zipfile.ZipFile("a.xlsx") as archive:
        old = {name: archive.read(name) for name in archive.namelist()}
    with zipfile.ZipFile("a.xlsx", "w") as archive:
        for name, data in {**old, **parts}.items():
            archive.writestr(name, data)


def converted(*options):
    """The columns of a.xlsx, and the warnings."""
    code, said = command("a.xlsx", "a.qres", "-f", *options)
    assert code == 0, said
    return qres.open("a.qres").to_arrow().to_pydict(), said


def units():
    return [field.unit for field in qres.open("a.qres").fields]


def test_titles_and_empty_rows_and_columns():
    def spread(row):
        return [None, row[0], None, *row[1:]]

    for rows in ([NAMES, *ROWS], [["Report"], [], ["Site", "North"], NAMES, *ROWS],
                 [[], ["Report"], spread(NAMES), *map(spread, ROWS[:9]), [], [" "],
                  spread(NAMES), *map(spread, ROWS[9:])]):
        make_book(rows)
        assert converted() == (CLEAN, ""), (rows[:3], converted())
    assert qres.open("a.qres").to_arrow().schema.metadata == {b"preamble": b"Report\n"}


def test_units_below_the_names():
    make_book([["Report"], NAMES, [None, "°C", "%"], *ROWS])
    assert converted() == (CLEAN, "") and units() == [None, "°C", "%"]
    succeeds("a.qres", "a.xlsx", "-f")
    assert converted() == (CLEAN, "") and units() == [None, "°C", "%"]


def test_units_above_the_names():
    make_book([["Report"], [None, "°C", "%"], NAMES, *ROWS])
    assert converted() == (CLEAN, "")


def test_header_hints_count_sheet_rows():
    make_book([[], ["x"], [], ["time", 450, 550], ["a", "b", "c"], *ROWS])
    found, _ = converted("--header", "4", "--skip", "6")
    assert list(found) == ["time", "450", "550"] and found["450"] == CLEAN["temp"][1:]
    fails(2, "invalid --header value '3'", "a.xlsx", "b.qres", "--header", "3")
    make_book([["time", 450, 550], *ROWS])
    code, said = command("a.xlsx", "a.qres", "-f")
    assert "or none as --header" in said if code else (
        qres.open("a.qres").names == ["time", "450", "550"])
    make_book(ROWS)
    assert list(converted()[0].values()) == list(CLEAN.values())


def test_sheets():
    make_book([], June=[NAMES, *ROWS])
    assert converted() == (CLEAN, "")
    book = make_book([["n"], [1]], **{"June 2": [NAMES, *ROWS]})
    fails(2, "Sheet, 'June 2'; convert each of them with --sheet", "a.xlsx", "b.qres")
    fails(2, 'unknown sheet "3"', "a.xlsx", "b.qres", "--sheet", "3")
    assert converted("--sheet", "June 2") == converted("--sheet", "2") == (CLEAN, "")
    book["June 2"].sheet_state = "hidden"
    book.save("a.xlsx")
    fails(2, "(1 hidden); convert each of them with --sheet", "a.xlsx", "b.qres")
    assert converted("--sheet", "1") == ({"n": [1]}, "")


def test_types_of_cells():
    columns = {
        "day": [date(1999, 12, 31), date(2025, 1, 1)], "on": [True, False],
        "at": [datetime(2025, 1, 1), datetime(2025, 1, 1, 23, 59, 59, 999000)],
        "clock": [time(0), time(13, 5)], "id": ["12", "13"], "note": ["a\nb", "NA"],
        "run": [timedelta(hours=30), timedelta(seconds=1)], "v": [1, None],
        "empty": [None, None]}
    book = make_book([list(columns), *zip(*columns.values())])
    assert converted() == (columns, ""), converted()
    book.epoch = CALENDAR_MAC_1904
    book.save("a.xlsx")
    assert converted() == (columns, "")


def test_text_is_read_as_in_csv():
    make_book([NAMES, *([f"{at:%d.%m.%Y %H:%M}", f"{temp}".replace(".", ","), f"{hum}"]
                        for at, temp, hum in ROWS)])
    assert converted("--time-format", "%d.%m.%Y %H:%M") == (CLEAN, "")
    assert converted("--text", "hum")[0]["hum"][0] == "40"


def test_ambiguous_dates_stay_text():
    cells = ["06/11/2025", "02/03/2025", "09/05/2025", "04/08/2025"]
    make_book([["date", "v"], *([cell, 1] for cell in cells)])
    assert converted()[0]["date"] == cells
    columns, said = converted("--time-format", "%m/%d/%Y")
    assert (columns["date"][0], said) == (datetime(2025, 6, 11), "")


def test_mixed_columns_and_late_changes():
    count = 2000
    rows = [[i, i, i, i] for i in range(count)]
    rows[-1] = [0.5, "ERR", "7", True, "late"]
    make_book([list("abcd"), *rows])
    with mock.patch("qres.xlsx_reading.CHUNK_CELLS", 1000):
        found, said = converted()
    assert [values[-2:] for values in found.values()] == [
        [count - 2, 0.5], [count - 2, None], [count - 2, 7], [str(count - 2), "TRUE"],
        [None, "late"]]
    assert not said
    for cell in "<0.5", "1.02 kW", "12 (est.)":
        make_book([["n", "v"], *([i, cell if i == 7 else 1.5] for i in range(300))])
        found, said = converted()
        assert found["v"][6:8] == ["1.5", cell] and not said
    make_book([["n", "v"], *([i, "auto" if i % 2 else 1.5] for i in range(9))])
    assert converted()[0]["v"][:2] == ["1.5", "auto"]
    make_book([["n", "v"], *([i, "N/A" if i % 2 else 1.5] for i in range(2))])
    assert converted() == ({"n": [0, 1], "v": [1.5, None]}, "")


def test_formulas_errors_and_shared_strings():
    make_book([["a"]])
    with zipfile.ZipFile("a.xlsx") as archive:
        manifest = archive.read("[Content_Types].xml")
    replace_parts({
        "[Content_Types].xml": manifest.replace(
            b"</Types>", b'<Override PartName="/xl/sharedStrings.xml" ContentType="'
            b"application/vnd.openxmlformats-officedocument.spreadsheetml."
            b'sharedStrings+xml"/></Types>'),
        "xl/sharedStrings.xml": """<sst><si><t>v</t></si>
            <si><r><t>no</t></r><r><t>te</t></r><rPh><t>x</t></rPh></si>
            <si><t>a_x000D_b_x005F_x0041_</t></si></sst>""",
        "xl/worksheets/sheet1.xml": """<x:worksheet xmlns:x="x"><x:sheetData>
            <x:row><x:c t="s"><x:v>0</x:v></x:c><x:c t="s"><x:v>1</x:v></x:c></x:row>
            <x:row><x:c><x:f>1/4</x:f><x:v>0.25</x:v></x:c>
                   <x:c t="s"><x:v>2</x:v></x:c></x:row>
            <x:row><x:c><x:v>1E-3</x:v></x:c>
                   <x:c t="str"><x:f>"b"</x:f><x:v>b</x:v></x:c></x:row>
            <x:row><x:c t="e"><x:f>1/0</x:f><x:v>#DIV/0!</x:v></x:c></x:row>
            <x:row><x:c><x:f>A2</x:f><x:v/></x:c></x:row>
            </x:sheetData></x:worksheet>"""})
    fails(4, 'column "v": the formula in row 5 has no saved result', "a.xlsx", "b.qres")
    assert converted("--columns", "note") == (
        {"note": ["a\rb_x0041_", "b", None, None]}, "")
    with zipfile.ZipFile("a.xlsx") as archive:
        sheet = archive.read("xl/worksheets/sheet1.xml")
    replace_parts({"xl/worksheets/sheet1.xml": sheet.replace(b"v/>", b"v>2</x:v>")})
    found, said = converted()
    assert found["v"] == [0.25, 0.001, None, 2] and not said


def test_times_finer_than_a_millisecond():
    clocks = [time(0, 0, 1, 100 * i) for i in range(20)]
    make_book([["clock", "v"], *([clock, 1.5] for clock in clocks)])
    assert converted() == ({"clock": clocks, "v": [1.5] * 20}, "")


def written(table):
    """The cells that openpyxl reads from the converted table, and the warnings."""
    qres.write("a.qres", table)
    code, said = command("a.qres", "a.xlsx", "-f")
    assert code == 0, said
    columns = openpyxl.load_workbook("a.xlsx", data_only=True).active.iter_cols(
        values_only=True)
    return {name: cells for name, *cells in columns}, said


def test_output_that_excel_can_hold():
    table = pa.table({
        "at": pa.array([START, START + timedelta(milliseconds=1)], pa.timestamp("ns")),
        "v": [0.1 + 0.2, 1.7976931348623157e308], "n": [10 ** 15 - 1, None],
        "f": pa.array([21.3, -0.0], "f4"), "=s": ["=1+1", "#N/A"], "id": ["12", "13"],
        "pad": [" a ", "x\ny"], "on": [True, None], "clock": [time(1, 2, 3), time(0)],
        "run": [timedelta(days=2), timedelta(0)],
        "tag": pa.array(["a", "b"]).dictionary_encode()})
    assert written(table) == (table.to_pydict(), ""), written(table)
    assert converted() == (table.to_pydict(), ""), converted()


def test_output_that_excel_cannot_hold():
    table = pa.table({
        "at": pa.array([1743296399, 1743296400], pa.timestamp("s", "Europe/Berlin")),
        "ns": pa.array([1, None], pa.timestamp("ns")),
        "old": [date(1900, 2, 28), date(2000, 1, 1)], "n": [2 ** 53 + 1, 1],
        "v": [float("nan"), float("-inf")], "s": ["a\x01\r", "_x0041_"],
        "d": [Decimal("0.1234567890123456"), None], "b": [b"\0\xff", None],
        "run": pa.array([-1500, 0], pa.duration("ms"))})
    found, said = written(table)
    assert found == {
        "at": ["2025-03-30T01:59:59+01:00", "2025-03-30T03:00:00+02:00"],
        "ns": ["1970-01-01T00:00:00.000000001", None], "v": ["NaN", "-inf"],
        "old": ["1900-02-28", "2000-01-01"], "n": ["9007199254740993", "1"],
        "s": ["a_x0001__x000D_", "_x005F_x0041_"], "d": ["0.1234567890123456", None],
        "b": ["00ff", None], "run": ["-00:00:01.500", "00:00:00.000"]}, found
    assert all(f'column "{name}"' in said for name in found)
    succeeds("a.xlsx", "b.qres", "--header", "1")
    back = qres.open("b.qres").to_arrow()
    assert back["s"] == table["s"] and str(back["v"].to_pylist()) == "[nan, -inf]"
    assert back["at"].to_pylist() == table["at"].to_pylist()
    assert list(map(int, back["n"].to_pylist())) == [2 ** 53 + 1, 1]


def test_output_limits():
    qres.write("a.qres", {"n": np.zeros(1 << 20, "i1")}, level="fast")
    fails(4, "more than 1048575 rows", "a.qres", "a.xlsx")
    qres.write("a.qres", {"s": ["x" * 32768]})
    fails(4, "32768 characters", "a.qres", "a.xlsx")


def test_mutated_workbooks_fail_cleanly():
    rng = random.Random(7)
    make_book([NAMES, *ROWS[:5], ["x", "=A1", True]])
    original = Path("a.xlsx").read_bytes()
    with zipfile.ZipFile("a.xlsx") as archive:
        parts = {name: archive.read(name) for name in archive.namelist()
                 if "theme" not in name and "docProps" not in name}
    for _ in range(int(os.environ.get("QRES_MUTATIONS", 60))):
        name = rng.choice([None, *parts, *["xl/worksheets/sheet1.xml"] * 6])
        data = bytearray(parts.get(name, original))
        digits = [i for i, byte in enumerate(data) if 48 <= byte <= 57]
        data[rng.choice(rng.choice([digits, range(len(data))]))] = rng.choice(
            b'09-eE. "<nsd\xff')
        Path("a.xlsx").write_bytes(original if name else data)
        if name:
            replace_parts({name: bytes(data)})
        assert command("a.xlsx", "a.qres", "-f", "--level", "fast")[0] in (0, 2, 4)


if __name__ == "__main__":
    warnings.simplefilter("error", qres.Notice)
    sys.exit(run_tap((name, in_scratch, test) for name, test in list(globals().items())
                     if name.startswith("test_")))
