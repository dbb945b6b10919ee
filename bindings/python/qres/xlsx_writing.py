"""xlsx_writing.py: a stream as an Excel sheet, without changing a value.

A column that Excel's numbers or dates cannot represent is written as text. The stream
is read twice: first to find such columns and to check the limits, then to write it.
"""

import contextlib
import math
import re
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Optional

import numpy as np

from .arrow import require
from .errors import DataError, notify
from .listing import IS_WINDOWS
from .streams import Stream

ROWS_MAX = 1 << 20
LENGTH_MAX = 32767  # UTF-16 code units in a cell
DIGITS_MAX = 15  # that Excel shows, and keeps when a cell is edited
DAY_MS = 86_400_000
UNIX_EPOCH_SERIAL = 25569
# From 1 March 1900, after the leap day that only Excel has, to the end of 9999.
DATE_RANGE_MS = ((61 - UNIX_EPOCH_SERIAL) * DAY_MS,
                 (2958466 - UNIX_EPOCH_SERIAL) * DAY_MS)
TICKS_PER_SECOND = {"s": 1, "ms": 10 ** 3, "us": 10 ** 6, "ns": 10 ** 9}
# XML cannot hold most control characters, and turns CR into LF.
ESCAPED = re.compile(r"[\0-\x08\x0b-\x1f\ufffe\uffff]|_(?=x[0-9A-Fa-f]{4}_)")
SLICE_ROWS = 4096  # that exist as Python objects at a time
FORMATS = {"timestamp": "yyyy-mm-dd hh:mm:ss", "date": "yyyy-mm-dd", "time": "hh:mm:ss",
           "duration": "[h]:mm:ss", "string": "@", "binary": "@"}
REASONS = {
    "zone": "Excel has no time zones, so the timestamps are written as ISO 8601 text",
    "clock": "Excel's dates and times have millisecond resolution and a limited range, "
             "so the values are written as text",
    "digits": f"Excel keeps {DIGITS_MAX} digits, so the numbers are written as text",
    "special": "Excel has no NaN, infinite or subnormal numbers, so they are written "
               "as text",
    "binary": "the bytes are written as hexadecimal text",
    "escaped": "control characters are written as escapes such as _x0001_, which "
               "Excel decodes but some libraries do not"}

Cell = Optional[tuple[str, str]]  # the text in the file, and the type of the cell


def plain_array(array: Any) -> Any:
    """Without an extension type, a dictionary or views."""
    pyarrow = require("pyarrow")
    array = getattr(array, "storage", array)
    if pyarrow.types.is_dictionary(array.type):
        return plain_array(array.dictionary).take(array.indices)
    kind = {"string_view": pyarrow.large_string(),
            "binary_view": pyarrow.large_binary()}.get(str(array.type))
    return array if kind is None else array.cast(kind)


def family_of(kind: Any) -> str:
    found = re.search(
        "timestamp|date|time|duration|string|binary|decimal|bool|int|null", str(kind))
    return found[0] if found else "float"


def ticks_of(array: Any) -> tuple[Any, int]:
    """The integers of a temporal array, with 0 for null, and ticks per second."""
    counts = array.view(f"int{array.type.bit_width}").fill_null(0).to_numpy()
    if family_of(array.type) != "date":
        return counts.astype("i8"), TICKS_PER_SECOND[array.type.unit]
    return (counts, 1000) if counts.itemsize == 8 else (counts.astype("i8") * 86400, 1)


def string_cell(text: str) -> Cell:
    return ESCAPED.sub(lambda found: f"_x{ord(found[0]):04X}_", text), "s"


def is_special(value: float) -> bool:
    return not math.isfinite(value) or 0 < abs(value) < sys.float_info.min


def float_cell(value: float) -> Cell:
    """openpyxl would write 16 digits, but a double needs up to 17."""
    return "NaN" if value != value else repr(value), "s" if is_special(value) else "n"


def span_text(count: int, per_second: int) -> str:
    seconds, rest = divmod(abs(count), per_second)
    fraction = f".{rest + per_second}".replace(".1", ".", 1) if per_second > 1 else ""
    return (f"{'-' * (count < 0)}{seconds // 3600:02}:{seconds // 60 % 60:02}:"
            f"{seconds % 60:02}{fraction}")


def timestamp_texts(array: Any) -> list[str]:
    """ISO 8601, with the UTC offset of each instant if the column has a zone."""
    counts, per_second = ticks_of(array)
    if family_of(array.type) == "date":
        return list((counts // per_second).astype("M8[s]").astype("M8[D]").astype(str))
    unit, zone = array.type.unit, array.type.tz
    if not zone:
        return list(counts.astype(f"M8[{unit}]").astype(str))
    if IS_WINDOWS:  # Python has a time zone database there, but Arrow may not
        pa = require("pyarrow")
        limits = np.array(["0001-01-02", "9999-12-30"], "M8[s]").view("i8")
        times = pa.array((counts // per_second).clip(*limits), pa.timestamp("s", zone))
        shifts = np.array([one.utcoffset() for one in times.to_pylist()],
                          "m8[s]").view("i8")
    else:
        from pyarrow.compute import local_timestamp
        shifts = (ticks_of(local_timestamp(array))[0] - counts) // per_second
    shifts[shifts % 60 != 0] = 0  # local mean time has no ISO 8601 form
    texts = (counts + shifts * per_second).astype(f"M8[{unit}]").astype(str)
    return [f"{text}{'-' if shift < 0 else '+'}{span_text(abs(shift), 1)[:5]}"
            for text, shift in zip(texts, shifts.tolist())]


@dataclass
class ColumnPlan:
    """How one column is written."""

    name: str
    family: str
    reason: Optional[str] = None  # a key of REASONS
    has_fraction: bool = False  # of a second

    def inspect(self, array: Any, target: str) -> None:
        if self.family in ("timestamp", "date", "time", "duration"):
            self.inspect_times(array)
        elif self.family in ("string", "binary"):
            self.inspect_strings(array.drop_null().to_pylist(), target)
        elif self.family == "decimal":
            if any(len("".join(map(str, one.as_tuple().digits)).rstrip("0"))
                   > DIGITS_MAX for one in array.drop_null().to_pylist()):
                self.reason = "digits"
        elif self.family in ("int", "float"):
            sizes = np.abs(array.drop_null().to_numpy().astype("f8"))
            if self.family == "int" and (sizes >= 10 ** DIGITS_MAX).any():
                self.reason = "digits"
            elif not np.isfinite(sizes).all() or (
                    sizes[sizes != 0] < sys.float_info.min).any():
                self.reason = "special"

    def inspect_times(self, array: Any) -> None:
        counts, per_second = ticks_of(array)
        low, high = (DATE_RANGE_MS if self.family in ("timestamp", "date") else
                     (0, DATE_RANGE_MS[1]))
        self.has_fraction |= bool((counts % per_second).any())
        if getattr(array.type, "tz", None):
            self.reason = "zone"
        elif len(counts) and (
                (counts % max(per_second // 1000, 1)).any()
                or int(counts.min()) * 1000 < low * per_second
                or int(counts.max()) * 1000 >= high * per_second):
            self.reason = "clock"

    def inspect_strings(self, values: list[Any], target: str) -> None:
        if self.family == "binary":
            self.reason, values = "binary", [one.hex() for one in values]
        for text in values:
            if len(text) > LENGTH_MAX // 2 and (
                    len(text.encode("utf-16-le")) > 2 * LENGTH_MAX):
                raise DataError(
                    f'{target}: column "{self.name}" has a cell of {len(text)} '
                    f"characters, but Excel allows {LENGTH_MAX}; select the other "
                    "columns with columns=, or convert to Parquet")
            if self.reason is None and ESCAPED.search(text):
                self.reason = "escaped"

    def number_format(self) -> str:
        if self.reason in ("zone", "clock", "digits"):
            return "General"
        return FORMATS.get(self.family, "General") + ".000" * self.has_fraction

    def time_cells(self, array: Any) -> list[Cell]:
        counts, per_second = ticks_of(array)
        is_span = self.family in ("time", "duration")
        if self.reason is None:
            day = 86400 * per_second
            start = 0 if is_span else UNIX_EPOCH_SERIAL * day
            return [(repr((count + start) / day), "n") for count in counts.tolist()]
        if is_span:
            return [(span_text(count, per_second), "s") for count in counts.tolist()]
        if self.family == "timestamp" and not self.has_fraction:
            array = array.cast(require("pyarrow").timestamp("s", array.type.tz))
        return [(str(text), "s") for text in timestamp_texts(array)]

    def cells(self, array: Any) -> list[Cell]:
        if self.family in ("timestamp", "date", "time", "duration"):
            return [cell if is_valid else None for cell, is_valid in zip(
                self.time_cells(array), array.is_valid().to_pylist())]
        number_type = "s" if self.reason == "digits" else "n"
        makers: dict[str, Callable[[Any], Cell]] = {
            "string": string_cell, "binary": lambda one: (one.hex(), "s"),
            "bool": lambda one: (str(int(one)), "b"),
            "int": lambda one: (str(one), number_type),
            "decimal": lambda one: (f"{one:f}", number_type)}
        make = makers.get(self.family, lambda one: float_cell(float(one)))
        return [None if one is None else make(one) for one in array.to_pylist()]


def plan_columns(stream: Stream, head_rows: int, target: str) -> list[ColumnPlan]:
    pyarrow = require("pyarrow")
    plans = [ColumnPlan(field.name, family_of(
        plain_array(pyarrow.nulls(0, field.type)).type)) for field in stream.schema]
    count = 0
    for batch in stream.batches():
        count += batch.num_rows
        if count > ROWS_MAX - head_rows:
            raise DataError(f"{target}: the table has more than {ROWS_MAX - head_rows} "
                            "rows, the most that fit below the header of an Excel "
                            "sheet; convert it to Parquet or CSV")
        for plan, array in zip(plans, batch.columns):
            plan.inspect(plain_array(array), target)
    for plan in plans:
        if plan.reason is not None:
            notify(f'{target}: column "{plan.name}": {REASONS[plan.reason]}')
    return plans


def append_row(sheet: Any, cells: list[Any], values: Any) -> None:
    """Bypasses openpyxl's inference, for which "=A1" is a formula."""
    for cell, value in zip(cells, values):
        if value is not None:
            cell._value, cell.data_type = value
    sheet.append([value and cell for cell, value in zip(cells, values)])


def write_rows(stream: Stream, sheet: Any, plans: list[ColumnPlan],
               head: list[list[str]]) -> int:
    from openpyxl.cell import WriteOnlyCell
    from openpyxl.utils import get_column_letter
    for i, plan in enumerate(plans, 1):  # a narrow column shows dates as ####
        sheet.column_dimensions[get_column_letter(i)].width = (
            26 if plan.family == "timestamp" else min(max(len(plan.name) + 2, 14), 40))
    sheet.freeze_panes = f"A{len(head) + 1}"
    cells = [WriteOnlyCell(sheet) for _ in plans]
    for texts in head:
        append_row(sheet, cells, [string_cell(one) if one else None for one in texts])
    for cell, plan in zip(cells, plans):
        cell.number_format = plan.number_format()
    count = 0
    for batch in stream.batches():
        count += batch.num_rows
        for first in range(0, batch.num_rows, SLICE_ROWS):
            for values in zip(*(plan.cells(plain_array(array.slice(first, SLICE_ROWS)))
                                for plan, array in zip(plans, batch.columns))):
                append_row(sheet, cells, values)
    return count


def write_xlsx(stream: Stream, output: Any, target: str) -> int:
    """Returns the number of data rows."""
    import openpyxl
    units = [(field.metadata or {}).get(b"unit", b"").decode(errors="replace")
             for field in stream.schema]
    head = [stream.schema.names, *([units] if any(units) else [])]
    plans = plan_columns(stream, len(head), target)
    book = openpyxl.Workbook(write_only=True)
    sheet = book.create_sheet("Sheet1")
    try:
        count = write_rows(stream, sheet, plans, head)
        book.save(output)
    except BaseException:
        # openpyxl removes its temporary file only at a normal exit of Python.
        with contextlib.suppress(Exception):
            sheet.close()
        with contextlib.suppress(Exception):
            sheet._writer.cleanup()
        raise
    return count
