"""appending.py: converts new rows to the types of the file that they are added to.

A file stores digits; its note says what they mean. A value is converted if that
keeps it. Otherwise the append fails, or warns where the rows are still usable.
"""

from typing import Any, NoReturn, Optional

import numpy as np

from ._native import lib
from .casting import Array, cast_exactly
from .columns import DTYPES, Column
from .errors import UsageError, notify
from .names import listed_names
from .notes import Note, numpy_type
from .tables import Choice, File

CLASSES = {"O": "texts", "M": "times", "m": "durations"}


class Target:
    """A column of the file."""

    def __init__(self, file: File, place: int) -> None:
        self.file = file
        self.field = file.fields[place]
        self.spec = file.note.specs[place]
        self.kind = file.kinds[self.field.name]
        self.dtype: np.dtype[Any] = self.field.dtype
        self.where = f"{file.path}: column {self.field.name}"

    def holds_in(self, dtype: str) -> bool:
        """Whether the stored values survive a change of the column to that type."""
        name = self.field.name
        values = self.file.read(Choice([name]))[name]
        known = np.ma.getdata(values)[~np.ma.getmaskarray(values)]
        return cast_exactly(known, dtype) is not None

    def reject(self, values: Array, dtype: "np.dtype[Any]") -> NoReturn:
        """Names the first value that the type cannot hold."""
        while len(values) > 1:
            half = values[:len(values) // 2]
            is_exact = cast_exactly(half, dtype) is not None
            values = values[len(half):] if is_exact else half
        raise UsageError(f"{self.where} has the type {self.dtype}, which cannot hold "
                         f"{values[0]}; convert the new values, or rewrite the file "
                         "with a wider type")

    def cast(self, values: Array, dtype: "np.dtype[Any]") -> Array:
        cast = cast_exactly(values, dtype)
        if cast is None:
            self.reject(values, dtype)
        return cast


def fit_times(column: Column, target: Target) -> None:
    has_zone = target.file.has_zone(target.field.name)
    if has_zone and column.zone is None:
        notify(f"{target.where} has a time zone, but the new timestamps have none and "
               "are taken as UTC; set their zone with tz_localize")
    elif not has_zone and column.zone is not None:
        notify(f"{target.where} has no time zone, so the new timestamps are stored as "
               "UTC; remove their zone with tz_localize(None) to keep local time")
    column.zone = (target.field.zone or column.zone) if has_zone else None
    # One timestamp outside the range of nanoseconds makes the column microseconds.
    if target.kind == lib.QRES_TIME_US:
        column.values = target.cast(column.values, np.dtype("M8[us]"))
    elif (column.kind == lib.QRES_TIME_US and target.kind == lib.QRES_TIME
          and not target.holds_in("M8[us]")):
        target.reject(column.values[~column.nulls()], np.dtype("M8[ns]"))


def fit_integers(values: Array, target: Target) -> Array:
    """Readers widen the column to int64 or float64 if its values require it."""
    for dtype in (target.dtype, *([np.dtype("i8")] if target.dtype != "u8" else [])):
        cast = cast_exactly(values, dtype)
        if cast is not None:
            return cast
    if values.dtype.kind != "f" or not target.holds_in("f8"):
        target.reject(values, target.dtype)
    return values.astype("f8")


def fit_floats(values: Array, target: Target) -> Array:
    cast = cast_exactly(values, target.dtype)
    if cast is not None:
        return cast.astype("f4") if cast.dtype == "f2" else cast
    wide = target.cast(values, np.dtype("f8"))
    with np.errstate(over="ignore"):
        narrow = wide.astype(target.dtype)
    overflows = np.isinf(narrow) & np.isfinite(wide)
    if overflows.any():
        target.reject(wide[overflows], target.dtype)
    first = np.flatnonzero((narrow != wide) & ~np.isnan(wide))[0]
    notify(f"{target.where} has the type {target.dtype}, so {wide[first]} is read "
           f"back as {float(narrow[first])}; convert the new values with astype")
    return wide


def fit_numbers(column: Column, target: Target, given: "np.dtype[Any]") -> None:
    nulls = column.nulls()
    values = np.where(nulls, column.values.dtype.type(0), column.values)
    if target.dtype.kind == "m":
        values = target.cast(values.view(given), target.dtype).view("i8")
    elif target.dtype.kind == "b":
        values = target.cast(values, target.dtype).view("u1")
    elif target.dtype.kind == "f":
        values = fit_floats(values, target)
    else:
        values = fit_integers(values, target)
    column.values, column.missing = values, nulls if nulls.any() else None


def fit_column(column: Column, target: Target) -> None:
    given = numpy_type(column.spec) or np.dtype(DTYPES[column.kind])
    if column.kind == lib.QRES_TEXT:
        given = np.dtype(object)
    has, gets = (CLASSES.get(dtype.kind, "numbers") for dtype in (target.dtype, given))
    if has == gets == "times":
        fit_times(column, target)
    elif has == gets != "texts":
        fit_numbers(column, target, given)
    elif (has, gets, target.spec) == ("times", "numbers", ""):
        column.is_exact = True  # a text file may count seconds since 1970
    elif has == "texts" and gets in ("numbers", "times"):
        column.is_exact = True
        notify(f"{target.where} has texts, so the new {gets} are read back as texts; "
               "convert them with astype(str)")
    elif has != gets:
        raise UsageError(f"{target.where} has {has}, and these are {gets}: convert "
                         "them, or use another name")
    column.spec = target.spec or str(target.dtype)


def fit_columns(columns: list[Column], note: Note, file: File) -> None:
    """Gives the columns the stored names and types of the file's columns."""
    names = listed_names([column.name.encode() for column in columns], note.names)
    for column, name in zip(columns, names):
        place: Optional[int] = file.places.get(name, file.places.get(column.name))
        if place is None:
            continue  # the library ignores spaces in names, or reports the column
        column.name = file.stored[place]
        column.is_exact |= place < file.note.index
        if not column.nulls().all():
            fit_column(column, Target(file, place))
