"""xlsx_reading.py: one sheet of an Excel workbook as a stream of typed columns.

The rows are kept in a temporary file, because the last cell can change the type of its
column. The library's text reader finds the header row and interprets text in cells, so
that a sheet follows the same rules as a CSV file.
"""

import bisect
import contextlib
import csv
import io
import itertools
import os
import pickle
import re
import shlex
import tempfile
import warnings
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta
from typing import IO, Any, Optional, Union

from ._native import ffi, lib
from .arrow import require
from .errors import DataError, QresError, UsageError, notify
from .listing import scratch_directory
from .names import make_unique
from .streams import MEMORY_MAX, Stream, find_columns
from .table_files import File
from .tables import Table
from .xlsx_cells import Row, Sheet, Unreadable, Verbatim, Workbook, is_blank

CHUNK_CELLS = 1 << 16
CHUNK_CHARACTERS = 1 << 22
HEAD_CHUNKS = 2  # in which the header row is looked for
SAMPLE_LENGTH = 200  # characters of a cell that the text reader gets
NON_FINITE = {"NaN", "inf", "-inf"}  # as xlsx_writing.py writes them
NUMBERS = {int, float}
STRINGS = {str, Verbatim}


def cell_text(value: Any) -> str:
    if value is None or isinstance(value, Unreadable):
        return ""
    if isinstance(value, bool):
        return "TRUE" if value else "FALSE"
    if isinstance(value, timedelta):
        hours, rest = divmod(abs(value), timedelta(hours=1))
        return f"{'-' * (value.days < 0)}{hours}{str(rest)[1:]}"
    return str(value)


def sample_text(value: Any) -> str:
    return re.sub(r"[\0-\x1f]", " ", cell_text(value)[:SAMPLE_LENGTH])


@dataclass
class SheetColumn:
    number: int
    name: str = ""
    unit: Optional[str] = None
    types: set[type] = field(default_factory=set)
    has_non_finite: bool = False
    has_errors: bool = False
    unit_of_time: str = "ms"
    formula_row: int = 0  # the first without a saved result
    arrow_type: Any = None  # None: not yet decided
    is_parsed: bool = False  # its values come from the text reader

    def count(self, row: int, value: Any) -> None:
        kind = type(value)
        if kind is Unreadable:
            self.has_errors = True
            self.formula_row = self.formula_row or (0 if value else row)
        elif kind is str and value in NON_FINITE:
            self.has_non_finite = True
        elif not is_blank(value):
            self.types.add(kind)
            if getattr(value, "microsecond", getattr(value, "microseconds", 0)) % 1000:
                self.unit_of_time = "us"

    def native_type(self) -> Any:
        """The Arrow type if the cells agree on one that is not text."""
        pyarrow = require("pyarrow")
        found = self.types | ({float} if self.has_non_finite else set())
        unit = self.unit_of_time
        return next((kind for allowed, kind in (
            (set(), pyarrow.float64()), ({int}, pyarrow.int64()),
            (NUMBERS, pyarrow.float64()), ({bool}, pyarrow.bool_()),
            ({date}, pyarrow.date32()), ({date, datetime}, pyarrow.timestamp(unit)),
            ({time}, (pyarrow.time32 if unit == "ms" else pyarrow.time64)(unit)),
            ({time, timedelta}, pyarrow.duration(unit))) if found <= allowed), None)

    def array(self, rows: list[Row]) -> Any:
        pyarrow = require("pyarrow")
        values = [cells.get(self.number) for _, cells in rows]
        if self.arrow_type == pyarrow.string():
            return pyarrow.array([None if one is None or type(one) is Unreadable else
                                  cell_text(one) for one in values], self.arrow_type)
        convert = {"double": float, "timestamp": as_datetime,
                   "duration": as_duration}.get(str(self.arrow_type).partition("[")[0])
        return pyarrow.array([None if type(one) is Unreadable or is_blank(one) else
                              convert(one) if convert else one for one in values],
                             self.arrow_type)


def as_datetime(value: Any) -> Any:
    return datetime.combine(value, time()) if type(value) is date else value


def as_duration(value: Any) -> Any:
    if type(value) is time:
        return datetime.combine(date.min, value) - datetime.min
    return value


# ---- choosing the sheet -----------------------------------------------------

def choose_sheet(book: Workbook, wanted: Union[str, int, None]) -> Sheet:
    def listed(sheets: list[Sheet]) -> str:
        return ", ".join(shlex.quote(sheet.name) for sheet in sheets)

    if wanted is not None:
        found = [sheet for sheet in book.sheets
                 if sheet.name.casefold() == str(wanted).casefold()] + [
            sheet for i, sheet in enumerate(book.sheets, 1) if str(i) == str(wanted)]
        if not found:
            raise UsageError(f'{book.name}: unknown sheet "{wanted}"; available '
                             f"sheets: {listed(book.sheets)}")
        return found[-1] if isinstance(wanted, int) else found[0]
    filled = [sheet for sheet in book.sheets if next(book.rows(sheet), None)]
    if not filled:
        raise DataError(f"{book.name}: no sheet contains data; check the file")
    if len(filled) > 1:
        hidden = [sheet for sheet in filled if sheet.is_hidden]
        raise UsageError(f"{book.name}: {len(filled)} sheets contain data: "
                         f"{listed(filled)}{f' ({len(hidden)} hidden)' * bool(hidden)}"
                         "; convert each of them with sheet=")
    return filled[0]


# ---- the table --------------------------------------------------------------

class SheetTable:
    """The rows of a sheet, and what is known about its columns."""

    def __init__(self, name: str, spool: IO[bytes], hints: dict[str, Any]) -> None:
        self.name, self.spool, self.hints = name, spool, hints
        self.chunk_count = 0
        self.first_row = 1  # of the data
        self.header: Optional[dict[int, Any]] = None
        self.preamble = ""
        self.columns: list[SheetColumn] = []
        self.has_numbers = False
        self.parsed: Optional[Table] = None

    def store(self, rows: Iterator[Row]) -> None:
        chunk: list[Row] = []
        width = characters = 0
        for row in rows:
            chunk.append(row)
            width = max(width, len(row[1]))
            characters += sum(len(one) for one in row[1].values()
                              if isinstance(one, str))
            if len(chunk) * width >= CHUNK_CELLS or characters >= CHUNK_CHARACTERS:
                self.store_chunk(chunk)
                chunk, characters = [], 0
        if chunk:
            self.store_chunk(chunk)

    def store_chunk(self, chunk: list[Row]) -> None:
        pickle.dump(chunk, self.spool)
        self.chunk_count += 1

    def chunks(self) -> Iterator[list[Row]]:
        """The data rows, without repetitions of the header row."""
        self.spool.seek(0)
        for _ in range(self.chunk_count):
            rows = [row for row in pickle.load(self.spool)
                    if row[0] >= self.first_row and row[1] != self.header]
            if rows:
                yield rows

    def line_hints(self, numbers: list[int]) -> dict[str, Any]:
        """Translates row numbers to the lines of a text without the empty rows."""
        header = self.hints.get("header")
        if header is not None and str(header) != "none":
            if not str(header).isdecimal() or int(header) not in numbers:
                raise UsageError(f"{self.name}: invalid header= value '{header}': "
                                 "expected none or the number of a row that has cells")
            if 0 < self.hints.get("skip", 0) < int(header):
                raise UsageError(f"{self.name}: skip= must not be less than header=")
            header = numbers.index(int(header)) + 1
        return {"header": header,
                "skip": bisect.bisect_right(numbers, self.hints.get("skip", 0))}

    def find_header(self) -> dict[int, SheetColumn]:
        """Returns the columns that the first rows use."""
        head = list(itertools.chain(*itertools.islice(self.chunks(), HEAD_CHUNKS)))
        used = sorted({column for _, cells in head for column, value in cells.items()
                       if not is_blank(value)})
        text = io.StringIO()
        csv.writer(text, lineterminator="\n").writerows(
            [sample_text(cells.get(column)) for column in used] for _, cells in head)
        header, first, units = detect_layout(
            self.name, text.getvalue(), self.line_hints([number for number, _ in head]))
        self.first_row = max(head[first][0] if first < len(head) else head[-1][0] + 1,
                             self.hints.get("skip", 0) + 1)
        self.header = None if header is None else head[header][1]
        if header is None and "header" not in self.hints:
            self.check_first_row(head[first:first + 2])
        self.preamble = "".join(
            "\t".join(map(cell_text, cells.values())) + "\n"
            for i, (_, cells) in enumerate(head[:first]) if i != header)
        beside = [] if header is None else [
            cells for _, cells in head[max(header - 1, 0):first][:3]
            if cells is not self.header]
        below = head[header + 1][1] if header is not None and header + 1 < min(
            first, len(head)) else {}
        columns = {}
        for column, unit in zip(used, itertools.chain(units, itertools.repeat(None))):
            if not any(unit and unit in cell_text(one.get(column)) for one in beside):
                unit = (cell_text(below.get(column)).strip() if all(
                    isinstance(one, str) for one in below.values()) else None)
            name = cell_text((self.header or {}).get(column)).replace("\0", "").strip()
            columns[column] = SheetColumn(column, name, unit or None)
        return columns

    def check_first_row(self, rows: list[Row]) -> None:
        """Names that are numbers look like data, even beside other names."""
        texts = [{column for column, value in cells.items() if type(value) in STRINGS}
                 for _, cells in rows]
        if texts and texts[0] & set(rows[-1][1]) - texts[-1]:
            raise UsageError(f"{self.name}: row {rows[0][0]} may be names or data; "
                             "give its number or none as header=")

    def survey(self, wanted: Optional[Sequence[str]]) -> None:
        """Finds the columns, their names and the types of their cells."""
        columns = self.find_header()
        for rows in self.chunks():
            for row, cells in rows:
                for number, value in cells.items():
                    if number not in columns:
                        columns[number] = SheetColumn(number)
                    columns[number].count(row, value)
        found = [one for _, one in sorted(columns.items())
                 if one.name or one.types or one.has_non_finite or one.has_errors]
        if not found:
            raise UsageError(f"{self.name}: no rows remain; check skip=")
        names = make_unique([one.name or None for one in found],
                            [one.name or f"c{i}" for i, one in enumerate(found)])
        for column, name in zip(found, names):
            column.name, column.arrow_type = name, column.native_type()
        for i in find_columns(self.name, names, self.hints.get("text", ())):
            found[i].arrow_type = require("pyarrow").string()
        if self.hints.get("time") not in names:
            find_columns(self.name, names, self.time_names())
        self.columns = [found[i] for i in find_columns(self.name, names, wanted)]
        self.has_numbers = any(NUMBERS & one.types for one in found)
        for column in self.columns:
            if column.formula_row:
                raise DataError(
                    f'{self.name}: column "{column.name}": the formula in row '
                    f"{column.formula_row} has no saved result; save the workbook in a "
                    "spreadsheet program, or select other columns with columns=")

    def time_names(self) -> list[str]:
        return str(self.hints["time"]).split(",") if "time" in self.hints else []

    def parse_text(self, path: str) -> None:
        """Lets the text reader choose a type for each column that contains text."""
        pyarrow = require("pyarrow")
        undecided = [one for one in self.columns if one.arrow_type is None]
        for column in undecided:
            column.arrow_type = pyarrow.string()
        tried = [one for one in undecided if one.types != {Verbatim}]
        if tried:
            self.parsed = self.open_text(path, tried)
        for column in tried:
            self.adopt(column)

    def open_text(self, path: str, columns: list[SheetColumn]) -> Table:
        with open(path, "w", encoding="utf-8", newline="") as file:
            writer = csv.writer(file, lineterminator="\n")
            # Two constant columns settle the delimiter and keep every line non-empty.
            writer.writerow(["a", "b", *(f"c{one.number}" for one in columns)])
            for rows in self.chunks():
                writer.writerows(["x", "x", *(sample_text(cells.get(one.number))
                                              for one in columns)] for _, cells in rows)
        times = [f"c{one.number}" for one in columns
                 if one.name in (self.hints.get("time"), *self.time_names())]
        with self.renamed(path, columns):
            return Table([File(path, None, None, {
                "header": 1, "skip": 1, "encoding": "utf-8", "memory_max": MEMORY_MAX,
                "time": ",".join(times) or None,
                "time_format": self.hints.get("time_format")}).look()])

    @contextlib.contextmanager
    def renamed(self, path: str, columns: list[SheetColumn]) -> Iterator[None]:
        """Gives the reader's errors and warnings about timestamps the sheet's names."""
        names = {f"c{one.number}": one.name for one in columns}

        def rename(message: Any) -> str:
            return self.name + re.sub(
                r"\bc\d+\b", lambda found: names.get(found[0], found[0]),
                str(message).partition(os.path.basename(path))[2])

        try:
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("always")
                yield
        except QresError as error:
            error.args = (rename(error),)
            raise
        for text in dict.fromkeys(rename(one.message) for one in caught):
            if "time_format" in text:
                notify(text)

    def parsed_chunks(self) -> Iterator[tuple[list[Row], slice]]:
        first = 0
        for rows in self.chunks():
            yield rows, slice(first, first + len(rows))
            first += len(rows)

    def parsed_array(self, column: SheetColumn, rows: slice) -> Any:
        assert self.parsed is not None
        return self.parsed.read(f"c{column.number}", rows=rows).to_arrow().column(
            0).combine_chunks()

    def adopt(self, column: SheetColumn) -> None:
        """Uses the reader's numbers or timestamps if they agree with the cells."""
        assert self.parsed is not None
        found = self.parsed.fields[self.parsed.names.index(f"c{column.number}")]
        is_time = found.dtype.kind == "M"
        natives = column.types - STRINGS
        if not (natives <= {date, datetime} if is_time else found.dtype.kind in "iuf"
                and natives <= NUMBERS and (natives or not self.has_numbers)):
            return
        kept = 0
        with self.renamed(self.parsed.paths[0], self.columns):
            for rows, place in self.parsed_chunks():
                array = self.parsed_array(column, place)
                values = (array.cast("timestamp[us]", safe=False) if is_time else
                          array).to_pylist()
                if len(values) != len(rows):
                    return
                kept += len(array) - array.null_count
                for (_, cells), value in zip(rows, values):
                    if not agrees(cells.get(column.number), value,
                                  "time" in self.hints):
                        return
        if kept:
            column.arrow_type, column.is_parsed = array.type, True
            column.unit = column.unit or found.unit

    def stream(self) -> Stream:
        pyarrow = require("pyarrow")
        schema = pyarrow.schema(
            [pyarrow.field(one.name, one.arrow_type,
                           metadata={"unit": one.unit} if one.unit else None)
             for one in self.columns],
            {"preamble": self.preamble} if self.preamble else None)

        def batches() -> Iterator[Any]:
            for rows, place in self.parsed_chunks():
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore")  # `adopt` has reported them
                    arrays = [self.parsed_array(one, place) if one.is_parsed else
                              one.array(rows) for one in self.columns]
                yield pyarrow.RecordBatch.from_arrays(arrays, schema=schema)

        return Stream(self.name, schema, batches)


def agrees(cell: Any, value: Any, allows_unix_time: bool) -> bool:
    """Whether the text reader's value is that of the cell."""
    if type(cell) is Unreadable or is_blank(cell):
        return True
    if type(cell) not in STRINGS:
        return bool(as_datetime(cell) == value)
    if value is None:  # only a word, such as NA or ERR, may become null
        return not re.search(r"\d", cell) or cell.strip() == "#DIV/0!"
    if re.fullmatch(r"[0-9:.]+", cell) and ":" in cell:  # a time of day has no date
        return False
    if not re.fullmatch(r"-?[0-9]{1,200}", cell):
        return len(cell) <= SAMPLE_LENGTH
    return allows_unix_time if isinstance(value, datetime) else bool(int(cell) == value)


def detect_layout(name: str, text: str, hints: dict[str, Any]
                  ) -> tuple[Optional[int], int, list[Optional[str]]]:
    """The lines of the header row and the first data row, from 0, and the units."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # about the values, which are not used
        file = File(name, text.encode(), None, {"encoding": "utf-8", **hints}).look()
    details = ffi.new("const struct qres_details **")
    file.calls.run(lib.qres_file_details, file.file, details)
    header, first = details[0].header_line, details[0].first_line
    return (header - 1 if header else None, max(first - 1, header),
            [one.unit for one in file.fields])


@contextlib.contextmanager
def read_xlsx(path: str, name: str, columns: Optional[Sequence[str]],
              hints: dict[str, Any]) -> Iterator[Stream]:
    with contextlib.ExitStack() as stack:
        scratch = stack.enter_context(scratch_directory())
        book = Workbook(stack.enter_context(open(path, "rb")), name,
                        stack.enter_context(tempfile.TemporaryFile()))
        sheet = choose_sheet(book, hints.get("sheet"))
        table = SheetTable(name, stack.enter_context(tempfile.TemporaryFile()), hints)
        table.store(book.rows(sheet))
        if not table.chunk_count:
            raise DataError(f'{name}: the sheet "{sheet.name}" is empty; choose '
                            "another with sheet=")
        table.survey(columns)
        table.parse_text(os.path.join(scratch, "cells.csv"))
        yield table.stream()
