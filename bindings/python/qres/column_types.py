"""column_types.py: the argument `column_types`, times of day and row timestamps."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Optional, Union

import numpy as np

from ._native import ffi, lib
from .casting import cast_times
from .columns import Column
from .errors import DataError, UsageError

if TYPE_CHECKING:
    from .table_files import File

ColumnTypes = Mapping[Union[str, int], Union[str, type]]


def format_types(types: Optional[ColumnTypes]) -> Optional[str]:
    """The text for the library, such as "count=integer,id=text"."""
    if types is None:
        return None
    if not isinstance(types, Mapping):
        raise UsageError(f"invalid column_types {types!r}: expected a dict such as "
                         '{"count": "integer"}')
    items = []
    for column, kind in types.items():
        word = kind.__name__ if isinstance(kind, type) else str(kind)
        if not word.isalnum():
            raise UsageError(f"invalid type {kind!r} in column_types: expected text, "
                             "integer, real, time, timestamp or auto")
        # The library has names as in a header row, where quotes are doubled.
        items.append(str(column).replace('"', '""') + "=" + word)
    return ",".join(items) or None


def format_clock(nanoseconds: int) -> str:
    seconds, fraction = divmod(abs(nanoseconds), 10 ** 9)
    return (f"{'-' * (nanoseconds < 0)}{seconds // 3600:02}:{seconds // 60 % 60:02}:"
            f"{seconds % 60:02}" + f".{fraction:09}".rstrip("0").rstrip("."))


def fit_clock(column: Column, file: "File", place: int) -> bool:
    """Formats new values for the times of day or durations of a text table.

    Returns False if the column has another type.
    """
    field = file.fields[place]
    if (file.is_typed or field.logical.type not in ("clock", "duration")
            or column.dtype.kind != "m"):
        return False
    nulls = column.nulls()
    unit = column.logical.time_unit or np.datetime_data(column.dtype)[0]
    if column.values.dtype.kind == "M":
        unit = np.datetime_data(column.values.dtype)[0]
    counts = np.where(nulls, 0, column.values.view("i8")).view(f"m8[{unit}]")
    stored = cast_times(counts, field.dtype)
    exact = cast_times(counts, np.dtype("m8[ns]"))
    if stored is None or exact is None or (
            field.logical.type == "clock" and (exact.astype("m8[D]") != 0).any()):
        raise UsageError(f"{file.path}: column {field.name} has "
                         + ("times of day" if field.logical.type == "clock" else
                            "durations")
                         + f" in {field.logical.time_unit}, which cannot hold the new "
                         "values; convert them")
    column.values = np.array([*map(format_clock, exact.view("i8").tolist())], object)
    column.missing, column.zone = nulls, None
    return True


def add_clock(dates: np.ndarray, file: "File", place: int) -> np.ndarray:
    """In a typed table of release 0.5, a time of day belongs to the dates before it."""
    from .table_files import Choice

    following = file.fields[place + 1:place + 2]
    if not (file.is_typed and following and following[0].logical.type == "clock"
            and (dates == dates.astype("M8[D]")).all()):
        return dates
    name = following[0].name
    stamps: np.ndarray = dates + file.read(Choice([name], end=file.row_count))[name]
    return stamps


def combine_typed(file: "File", places: list[int]) -> np.ndarray:
    """Row times that a typed table has in several columns, or as numbers or strings."""
    stamps = np.empty(file.row_count, "M8[ns]")
    file.calls.run(lib.number_table_row_times, file.file,
                   ffi.from_buffer("int64_t[]", stamps.view("i8")), len(stamps))
    dtypes = [file.fields[place].dtype for place in places]
    if [one.kind for one in dtypes] == ["M", "m"]:
        stamps = stamps.astype((np.empty(0, dtypes[0]) + np.empty(0, dtypes[1])).dtype)
    nulls = np.isnat(stamps)
    return np.ma.MaskedArray(stamps, nulls) if nulls.any() else stamps


def read_timestamps(file: "File") -> np.ndarray:
    """The timestamp of each row of one file."""
    from .table_files import Choice, File

    handle, details = file.file, ffi.new("const struct qres_details **")
    try:
        file.calls.run(lib.qres_file_details, handle, details)
    except DataError:
        if not (details[0] and details[0].time_count):  # of the intact rows
            raise
    if not details[0].time_count:
        raise UsageError(f"{file.path}: no timestamp column was found; name it with "
                         "the argument time")
    place = details[0].times[0]
    name = file.fields[place].name
    if (details[0].time_count > 1 or file.fields[place].dtype.kind not in "mM"
            or file.is_typed and b"%L" in ffi.string(details[0].time_format)):
        if file.is_typed:
            return combine_typed(file, list(details[0].times[0:details[0].time_count]))
        types = [file.options.get("column_types"),
                 format_types({file.stored[place]: "timestamp"})]
        options = {**file.options, "column_types": ",".join(filter(None, types))}
        combined = File(file.source, file.data, None, options).look()
        return combined.read(Choice([name], end=file.row_count))[name]
    stamps = file.read(Choice([name], end=file.row_count))[name]
    return stamps if details[0].is_time_given else add_clock(stamps, file, place)
