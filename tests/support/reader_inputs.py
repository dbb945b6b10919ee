"""reader_inputs.py: seeded tables in every input format, with the expected cells.

Tests: support of property/same_table.py and of test_same_table.py in the Python
package. A cell is a datetime, a number, a string or None.
"""

import gzip
import json
import struct
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import permutations
from random import Random

NAMES = ("time", "temp", "count", "site")
SITES = ("north", "south", "east")
LARGE_ROWS = 16385  # one more than a row group of the format that readers convert to


@dataclass
class Case:
    name: str  # of the file
    content: bytes
    names: tuple
    rows: list

    def column(self, name):
        return [row[self.names.index(name)] for row in self.rows]

    @property
    def numeric_names(self):
        return [name for name in self.names
                if any(isinstance(cell, int | float) for cell in self.column(name))]

    @property
    def is_array(self):
        return ".npy" in self.name


def make_rows(count=40, sites=SITES, gaps=0.0):
    rng, level, rows = Random(count), 2000, []
    for i in range(count):
        level += rng.randrange(-40, 41)
        row = [level / 100, rng.randrange(-500, 500)]
        row = [None if i > 3 and rng.random() < gaps else cell for cell in row]
        rows.append([datetime(2025, 6, 1) + timedelta(minutes=15 * i), *row,
                     sites[i % len(sites)]])
    return rows


def spell(cell, delimiter=",", mark=".", null=""):
    if cell is None:
        return null
    if isinstance(cell, datetime):
        return cell.isoformat()
    if isinstance(cell, float):
        return f"{cell:.2f}".replace(".", mark)
    if isinstance(cell, str) and set(cell) & {delimiter, '"', "\n"}:
        return '"' + cell.replace('"', '""') + '"'
    return str(cell)


def delimited(name, rows=None, names=NAMES, ending="\n", units=None, **style):
    rows = rows or make_rows()
    lines = [style.get("delimiter", ",").join(spell(cell, **style) for cell in row)
             + ending for row in [names, *([units] if units else []), *rows]]
    return Case(name, "".join(lines).encode(), names, rows)


def aligned(name, rows=None, ending="\n"):
    rows = rows or make_rows()
    lines = ["{:<19} {:>8} {:>6}  {}".format(*map(spell, row)) + ending
             for row in [NAMES, *rows]]
    return Case(name, "".join(lines).encode(), NAMES, rows)


def json_lines(name, rows=None, names=NAMES, ending="\n", edit=lambda i, pairs: pairs):
    rows = rows or make_rows()
    lines = [json.dumps(dict(edit(i, list(zip(names, row, strict=True)))),
                        default=datetime.isoformat) + ending
             for i, row in enumerate(rows)]
    return Case(name, "".join(lines).encode(), names, rows)


def npy_bytes(descr, rows, is_fortran=False):
    """The file that numpy.save writes for a list of rows."""
    shape = (len(rows), len(rows[0]))
    text = f"{{'descr': '{descr}', 'fortran_order': {is_fortran}, 'shape': {shape}, }}"
    text += " " * (-(len(text) + 11) % 64) + "\n"
    cells = [cell for line in (zip(*rows, strict=True) if is_fortran else rows)
             for cell in line]
    code = {"f8": "d", "f4": "f", "i2": "h", "i4": "i", "u8": "Q"}[descr[1:]]
    return (b"\x93NUMPY\1\0" + struct.pack("<H", len(text)) + text.encode()
            + struct.pack(f"{descr[0]}{len(cells)}{code}", *cells))


def array(name, descr, is_fortran=False, count=40):
    kind = float if descr[1] == "f" else int
    rows = [[kind(row[1]), kind(row[2])] for row in make_rows(count)]
    return Case(name, npy_bytes(descr, rows, is_fortran), ("c0", "c1"), rows)


def changed(case, change):
    return Case(case.name, change(case.content), case.names, case.rows)


def with_bom(content):
    return b"\xef\xbb\xbf" + content


def delimited_cases():
    return [
        delimited("comma.csv"),
        delimited("semicolon.csv", delimiter=";"),
        delimited("tab.tsv", delimiter="\t"),
        delimited("pipe.txt", delimiter="|"),
        delimited("quoted.csv", make_rows(sites=("a,b", 'say "x"', "c"))),
        delimited("quoted-newline.csv", make_rows(sites=("a", "b\n1,2", "c"))),
        changed(delimited("bom.csv"), with_bom),
        delimited("units.csv", units=("", "degC", "1/min", "")),
        delimited("digits.csv", names=("time", "pm25", "10m_wind", "site")),
        delimited("cr.csv", ending="\r"),
        delimited("crlf.csv", ending="\r\n"),
        changed(delimited("no-final-newline.csv"), bytes.rstrip),
        delimited("decimal-comma.csv", delimiter=";", mark=","),
        delimited("empty-cells.csv", make_rows(gaps=0.2)),
        delimited("na-cells.csv", make_rows(gaps=0.2), null="NA"),
        changed(delimited("comma.csv.gz"), gzip.compress),
        changed(delimited("cr.csv.gz", ending="\r"), gzip.compress),
        aligned("aligned.txt"),
        aligned("aligned-crlf.txt", ending="\r\n"),
        delimited("large.csv", make_rows(LARGE_ROWS, gaps=0.01))]


def json_cases():
    escapes = ("Küche", 'a "b" \\ c', "x\ty\nz", "\U0001f321", "\\u00fc")
    return [
        json_lines("plain.jsonl"),
        json_lines("crlf.jsonl", ending="\r\n"),
        changed(json_lines("no-final-newline.jsonl"), bytes.rstrip),
        changed(json_lines("plain.jsonl.gz"), gzip.compress),
        changed(json_lines("bom.jsonl"), lambda text: b"\xef\xbb\xbf" + text),
        json_lines("two-rows.jsonl", make_rows(2)),
        json_lines("escapes.jsonl", make_rows(sites=escapes)),
        json_lines("escaped-keys.jsonl", names=("time", "t °C", "a\\b", 'Kü"che')),
        json_lines("digit-strings.jsonl", make_rows(sites=[
            str(i * 37) for i in range(40)])),
        json_lines("epoch-strings.jsonl", make_rows(sites=[
            str(1717200000 + 60 * i) for i in range(40)])),
        json_lines("decimal-strings.jsonl", make_rows(sites=[
            repr(i / 7) for i in range(40)])),
        json_lines("null-strings.jsonl", make_rows(sites=("NA", "", "null"))),
        json_lines("nulls.jsonl", make_rows(gaps=0.2)),
        json_lines("absent-keys.jsonl", make_rows(gaps=0.2), edit=lambda i, pairs: [
            pair for pair in pairs if pair[1] is not None]),
        json_lines("key-orders.jsonl",
                   edit=lambda i, pairs: pairs[::-1] if i % 3 == 2 else pairs),
        json_lines("large.jsonl", make_rows(LARGE_ROWS, sites=("12", "13")))]


def json_array(name, wrap=lambda objects: objects, ending="\n", **style):
    rows = make_rows()
    objects = [dict(zip(NAMES, row, strict=True)) for row in rows]
    text = json.dumps(wrap(objects), default=datetime.isoformat, **style)
    return Case(name, text.replace("\n", ending).encode(), NAMES, rows)


def json_document_cases():
    """Inputs that the recorder, which cannot read ahead, treats differently."""
    late = [[*row[:2], row[2] if i >= 1200 else None, row[3]]
            for i, row in enumerate(make_rows(1300))]
    return [
        json_lines("late-key.jsonl", late, edit=lambda i, pairs: [
            pair for pair in pairs if pair[1] is not None]),
        json_lines("all-key-orders.jsonl",
                   edit=lambda i, pairs: list(permutations(pairs))[i % 24]),
        json_array("minified.json", separators=(",", ":")),
        json_array("envelope.json", lambda objects: {"id": 7, "feeds": objects},
                   "\r\n", indent=2)]


def array_cases():
    return [
        array("c-order.npy", "<f8"),
        array("fortran.npy", "<f8", True),
        array("big-endian.npy", ">i2"),
        changed(array("fortran.npy.gz", ">i4", True), gzip.compress),
        array("large.npy", ">f8", True, LARGE_ROWS)]


def all_cases():
    return delimited_cases() + json_cases() + json_document_cases() + array_cases()


def run_tap(checks):
    """Runs (name, function, arguments...) in turn; returns the exit status."""
    failures = 0
    for number, (name, function, *arguments) in enumerate(checks, 1):
        try:
            function(*arguments)
            print(f"ok {number} - {name}", flush=True)
        except Exception as error:
            failures += 1
            print(f"not ok {number} - {name}\n# {error!r:.600}", flush=True)
    return int(failures != 0)


def assert_same(found, expected):
    """Compares two lists, and reports the first difference only."""
    for index, (one, other) in enumerate(zip(found, expected, strict=False)):
        assert one == other, f"at {index}: {one!r}, expected {other!r}"
    assert len(found) == len(expected), f"{len(found)}, expected {len(expected)}"
