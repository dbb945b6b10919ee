#!/usr/bin/env python3
"""test_every_entry.py: a table has the same names, values and row times everywhere.

Usage: test_every_entry.py TREE QRES. Prints TAP. Every sample and every table of
entry_tables.py goes through the command, Python, a typed copy, a folder, a merge and
the recorder. The expected table comes from Python's csv module.

The intended differences are the six constants below, and that the recorder returns
its rows in order of time, with the timestamp column first.
"""

import csv
import json
import subprocess
import sys
import tempfile
import warnings
from contextlib import suppress
from datetime import UTC, date, datetime, time
from functools import partial
from pathlib import Path

import pyarrow as pa
import qres

TREE, QRES = map(Path, sys.argv[1:3])
sys.path.insert(0, str(TREE / "tests/support"))
import tap  # noqa: E402
from entry_tables import TABLES, TIMES, Table  # noqa: E402

# The recorder adds the column `timestamp` for a time that several columns form.
COMBINED = ("date_and_time", "lower_case", "day_first", "month_first", "date_parts")
# It moves a timestamp column that is not the first.
MOVED = {"any_name": "measured", "two_times": "time"}
# `cat --jsonl` numbers repeated names by position. Both forms are released.
JSON_NAMES = {"repeated_name": ["time", "temp_1", "temp_2"]}
# Each daily file of the recorder has its own types. In fleet.csv, "007" and "4.05 V"
# are rare in the whole table, but make their columns text on their days. The file
# with the row of INVALID_TIME has no code with a leading zero.
DAILY_TYPES = {"seq", "battery_v", "code"}
# A date in fleet.csv that does not exist, and would fail every range. It is replaced
# by an empty cell, whose row the recorder stores under the day of arrival.
INVALID_TIME = "2024-02-30T00:00:00Z"
# Names as in release 0.5: the input, then those of `cat --jsonl`, of the recorder, and
# of the recorder with a key. The last warns that it keeps one of the repeated columns.
RELEASED_NAMES = (
    ("1,2\n3,4\n", "c0,c1", "time,c1,c2", "time,c1,c2"),
    ("2025-06-13T10:00,2\n", "c0,c1", "time,c1", "time,c1"),
    ("time,a,a\n2025-06-13T10:00,2,3\n", "time,a_1,a_2", "time,a,a_2", "time,a,a_2"),
    ("time,a\nx,2\ny,3\n", "time,a", "time,time.2,a", "time,time_2,a"),
    ("id,timestamp,a\nx,2025-06-13T10:00,2\n",
     "id,timestamp,a", "timestamp,id,a", "time,id,a"),
    ('{"time":"2025-06-13T10:00","a":[1,2]}\n',
     "time,a", "time,a.0,a.1", "time,a.0,a.1"),
)


def plain(cell):
    """Text output keeps the format of dates and times, which frames do not have."""
    if isinstance(cell, str):
        for form in "%d.%m.%Y", "%m/%d/%Y", "%I:%M:%S %p":
            with suppress(ValueError):
                if cell[2:3] == form[2]:
                    found = datetime.strptime(cell, form)
                    return found.time() if "%p" in form else found
        with suppress(ValueError):
            cell = (time if cell[2:3] == ":" else datetime).fromisoformat(cell)
    if isinstance(cell, datetime):
        return cell.astimezone(UTC).replace(tzinfo=None) if cell.tzinfo else cell
    return datetime.combine(cell, time()) if isinstance(cell, date) else cell


def run(program, *words, **options):
    done = subprocess.run([program, *words], capture_output=True, text=True, **options)
    assert done.returncode == 0, done
    return done.stdout


class Case:
    def __init__(self, parent, name, lines, head_count, times=None):
        self.name, self.folder = name, parent / name
        self.path, self.halves = self.folder / "all.csv", self.folder / "halves"
        self.halves.mkdir(parents=True)
        head, rows = lines[:head_count], lines[head_count:]
        self.path.write_text("".join(lines))
        (self.halves / "1.csv").write_text("".join(head + rows[:5]))
        (self.halves / "2.csv").write_text("".join(head + rows[5:]))
        header = head[1 if name in ("toa5", "rdb") else -1]
        delimiter = max(",;\t", key=header.count)
        names, *cells = csv.reader([header, *rows], delimiter=delimiter)
        self.names = [each + "_2" * (each in names[:i]) for i, each in enumerate(names)]
        self.rows = [list(map(self.value, names, row)) for row in cells
                     if len(row) == len(names)]
        self.times = times or [row[0] for row in self.rows]

    def value(self, name, cell):
        if cell in ("", "NA", "NaN"):
            return None
        with suppress(ValueError):
            return cell if name == "code" else float(cell.removesuffix(" V"))
        return plain(cell)

    def ranges(self):
        """Options for all rows and for two ranges, with the numbers of their rows."""
        yield [], range(len(self.rows))
        times = sorted(set(self.times) - {None})
        for start, end in (times[1], times[2]), (times[3], times[-2]):
            yield (["--from", start.isoformat(), "--to", end.isoformat()],
                   [i for i, each in enumerate(self.times)
                    if each and start <= each < end])

    def compare(self, found, names, numbers):
        assert len(found) == len(numbers), (len(found), len(numbers))
        for row, i in zip(found, numbers):
            cells = [plain(row[name]) for name in names]
            assert cells == self.rows[i], (cells, self.rows[i])


def check_command(case, path, names):
    for words, numbers in case.ranges():
        text = run(QRES, "cat", "--jsonl", path, *words)
        found = list(map(json.loads, text.splitlines()))
        assert list(found[0]) == names, found[0]
        case.compare(found, names, numbers)


def check_python(case, path):
    with qres.open(path) as table:
        found = pa.table(table)
        assert found.column_names == case.names, found.column_names
        case.compare(found.to_pylist(), case.names, range(len(case.rows)))
        assert table.timestamps().astype("M8[us]").tolist() == case.times


def command(case):
    path = case.folder / "text.qres"
    run(QRES, "compress", case.path, "-o", path)
    check_command(case, path, JSON_NAMES.get(case.name, case.names))


def python(case):
    check_python(case, case.path)


def typed_copy(case):
    path = case.folder / "typed.qres"
    qres.write(path, qres.open(case.path))
    check_python(case, path)
    check_command(case, path, case.names)


def folder(case):
    check_python(case, case.halves)
    check_command(case, case.halves, case.names)


def merge(case):
    path = case.folder / "merged.qres"
    run(QRES, "merge", case.halves, "-o", path)
    check_python(case, path)


def recorder(case):
    program, state = QRES.with_name("qresd"), case.folder / "state"
    if not program.exists():
        raise tap.Skip("qresd is not built")
    for half in sorted(case.halves.iterdir()):
        run(program, "--state", state, "--stdin", "x", input=half.read_text())
    first = ("timestamp" if case.name in COMBINED
             else MOVED.get(case.name, case.names[0]))
    for words, numbers in case.ranges():
        text = run(QRES, "query", "--state", state, "x", "--jsonl", *words)
        found = list(map(json.loads, text.splitlines()))
        assert list(found[0]) == list(dict.fromkeys([first, *case.names])), found[0]
        for row in found:
            row.update({name: case.value(name, str(row[name])) for name in DAILY_TYPES
                        if case.name == "fleet" and row.get(name) is not None})
        ordered = sorted(numbers, key=lambda i: case.times[i] or datetime.max)
        assert [plain(row[first]) for row in found] == [case.times[i] for i in ordered]
        case.compare(found, case.names, ordered)


def released_names(parent):
    program = QRES.with_name("qresd")
    if not program.exists():
        raise tap.Skip("qresd is not built")
    for i, (text, *names) in enumerate(RELEASED_NAMES):
        path, state = parent / f"{i}.qres", parent / f"state{i}"
        run(QRES, "compress", "-", "-o", path, input=text)
        outputs = [run(QRES, "cat", "--jsonl", path)]
        for stream, *words in ("x",), ("y", "--key", "y=id"):
            run(program, "--state", state, "--stdin", stream, *words, input=text)
            outputs.append(run(QRES, "query", "--state", state, stream, "--jsonl"))
        found = [",".join(json.loads(each.splitlines()[0])) for each in outputs]
        assert found == names, found


def all_cases(parent):
    for path in sorted(TREE.glob("samples/*.csv")):
        text = path.read_text().replace(INVALID_TIME, "")
        yield Case(parent, path.stem, text.splitlines(keepends=True), 1)
    repeated = {"repeated_name": Table("time,temp,temp", "%F %T,@,1@")}
    for name, table in (TABLES | repeated).items():
        yield Case(parent, name, table.lines(), len(table.lines(0, 0)), TIMES)


if __name__ == "__main__":
    warnings.simplefilter("ignore", qres.Notice)
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(tap.run(
            [(f"{case.name}: {entry.__name__}", partial(entry, case))
             for case in all_cases(Path(scratch))
             for entry in (command, python, typed_copy, folder, merge, recorder)]
            + [("released names", partial(released_names, Path(scratch)))],
            sys.argv[3:]))
