"""appending.py: converts new rows to the types of the file that they are added to.

The library converts values for a typed table, and gives them the formats of a text
table. The latter stores digits, and only its note says what they mean, so their types
are converted here: a value is converted if that keeps it. Otherwise the append fails.
"""

import os
from typing import Any, NoReturn

import numpy as np

from ._native import ffi, lib
from .calls import text_of
from .casting import Array, cast_exactly
from .column_types import fit_clock
from .columns import Column
from .errors import DataError, UsageError
from .logical import Logical
from .names import listed_names
from .notes import Note
from .table_files import Choice, File
from .zones import OFFSET

CLASSES = {"O": "strings", "M": "timestamps", "m": "durations"}
LOGICAL_CLASSES = {"decimal": "numbers", "clock": "times of day", "binary": "bytes"}


class Target:
    """A column of the file."""

    def __init__(self, file: File, place: int) -> None:
        self.file, self.place = file, place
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


def check_zones(column: Column, target: Target) -> None:
    has_zone = target.field.zone is not None
    if has_zone and column.zone is None:
        raise UsageError(f"{target.where} has the time zone {target.field.zone}, but "
                         "the new timestamps have none; set it with tz_localize")
    if not has_zone and column.zone is not None:
        raise UsageError(f"{target.where} has no time zone, but the new timestamps "
                         "have one; remove it with tz_localize(None) for local time, "
                         "or with tz_convert(None) for UTC")


# ---- text tables ------------------------------------------------------------

def fit_times(column: Column, target: Target) -> None:
    written = text_of(lib.qres_file_info(target.file.file).fields[target.place].zone)
    column.zone = written or (column.zone if target.field.zone else None)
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


def fit_numbers(column: Column, target: Target) -> None:
    nulls = column.nulls()
    values = np.where(nulls, column.values.dtype.type(0), column.values)
    if target.dtype.kind == "m":
        unit = column.logical.time_unit
        given = np.dtype(f"m8[{unit}]") if unit else column.dtype
        values = target.cast(values.view(given), target.dtype).view("i8")
    elif target.dtype.kind == "b":
        values = target.cast(values, target.dtype).view("u1")
    elif target.dtype.kind == "f":
        values = target.cast(values, target.dtype)
        values = values.astype("f4") if values.dtype == "f2" else values
    else:
        values = fit_integers(values, target)
    column.values, column.missing = values, nulls if nulls.any() else None


def fit_text_column(column: Column, target: Target, has: str, gets: str) -> None:
    if column.logical.type == "decimal":
        raise UsageError(f"{target.where} cannot store Decimal values, because the "
                         "file was created from text such as CSV; convert them to "
                         "floats, or write all rows to a new file with qres.write")
    if has == gets == "timestamps":
        fit_times(column, target)
    elif has == gets != "strings":
        fit_numbers(column, target)


# ---- all tables -------------------------------------------------------------

def class_of(dtype: "np.dtype[Any]", logical: Logical) -> str:
    return LOGICAL_CLASSES.get(logical.type) or CLASSES.get(dtype.kind, "numbers")


def check_labels(column: Column, target: Target) -> None:
    """The note of the file has one type of period, and all intervals or tuples."""
    flavors = (target.file.note.flavors[target.place], column.flavor)
    if flavors[0] != flavors[1] and all(one.startswith("period[") for one in flavors):
        raise UsageError(f"{target.where} has the type {flavors[0]}, not {flavors[1]}; "
                         "convert the new values with asfreq")
    listed = target.field.categories
    if "labels" in column.traits and listed is not None:
        new = set(column.values[~column.nulls()].tolist()) - set(listed.tolist())
        if new:
            raise UsageError(f"{target.where} has no category {min(new)}; to add it, "
                             "write all rows again with qres.write")


def fit_column(column: Column, target: Target) -> None:
    has = class_of(target.dtype, target.field.logical)
    gets = class_of(column.dtype, column.logical)
    if (has, gets) == ("strings", "bytes"):
        gets = has  # as in a NumPy array of the type S
    if has == gets == "timestamps":
        check_zones(column, target)
    # Text holds any number or timestamp, and may count seconds since 1970.
    is_text = not target.file.is_typed and (
        has == "strings" and gets in ("numbers", "timestamps")
        or (has, gets, target.spec) == ("timestamps", "numbers", ""))
    if has != gets and not is_text:
        raise UsageError(f"{target.where} has {has}, but the new values are "
                         f"{gets}; convert them")
    check_labels(column, target)
    if not target.file.is_typed:
        fit_text_column(column, target, has, gets)
    elif has == "durations" and not (column.logical.time_unit
                                     and target.field.logical.time_unit):
        fit_counts(column, target)


def fit_counts(column: Column, target: Target) -> None:
    """The library does not know the unit of months or picoseconds."""
    if target.field.logical.time_unit:
        target.dtype = np.dtype(f"m8[{target.field.logical.time_unit}]")
    fit_numbers(column, target)
    column.logical, column.categories = target.field.logical, None


def is_untyped(file: File, place: int) -> bool:
    """Whether it has a type that pandas and Arrow give to nulls alone."""
    field, flavor = file.fields[place], file.note.flavors[place]
    return field.logical.type == "plain" and (
        field.dtype == "f8" or field.dtype.kind == "M" and field.zone is None
        or flavor.startswith("object")
        or field.dtype.kind == "O" and file.note.is_python and not flavor)


def takes_new_type(column: Column, target: Target) -> bool:
    """A column without values does, unless its declared type holds the new ones."""
    file, field = target.file, target.field
    has = class_of(target.dtype, field.logical)
    gets = class_of(column.dtype, column.logical)
    if not file.is_typed:  # its types are inferred from the cells
        return file.numbers(target.place).is_null and has != gets and not target.spec
    if is_untyped(file, target.place):
        differs = has != gets or column.logical.type != "plain" or bool(column.zone)
    else:
        differs = has not in (gets, "strings")
    is_fixed = field.dtype == "?" or field.dtype == "f8" and column.dtype.kind in "iu"
    if has == gets == "numbers" and is_fixed:
        differs |= cast_exactly(column.values[~column.nulls()], field.dtype) is None
    return differs and not file.has_values(field.name)


def check_index(file: File, names: list[str]) -> None:
    """Refuses absent elapsed times. The library checks timestamps."""
    for name in file.stored[:file.note.index] or file.arrow_index:
        place = file.places.get(name)
        if (place is not None and name not in names
                and file.fields[place].dtype.kind == "m"):
            raise DataError(f"{file.path}: the new rows lack the index column {name}; "
                            "include it")


def keep_rows(column: Column, is_kept: Array) -> None:
    column.values = column.values[is_kept]
    if column.missing is not None:
        column.missing = column.missing[is_kept]
    if column.packed:
        data, offsets = column.packed
        sizes = np.diff(offsets)
        text = np.frombuffer(data or b"", "u1")[offsets[0]:offsets[-1]]
        column.packed = (text[np.repeat(is_kept, sizes)].tobytes(),
                         np.concatenate([[0], np.cumsum(sizes[is_kept])]).astype("i8"))


def repeats_path_key(column: Column, file: File) -> bool:
    """Whether a new column is a partition key, whose nulls would override the path."""
    value = ffi.new("char[]", lib.DATASET_PATH_SIZE)
    if column.name in file.stored or not lib.merge_find_path_key(
            os.fsencode(file.path), os.fsencode(column.name), value):
        return False
    for one in set(column.values[~column.nulls()].astype(str).tolist()):
        if not lib.merge_keys_match(os.fsencode(one), value):
            raise DataError(
                f"{file.path}: the new rows have {column.name}={one}, but the file is "
                f"in the partition {column.name}={os.fsdecode(ffi.string(value))}; "
                "merge them into the whole directory with update=True")
    return True


def fit_columns(columns: list[Column], note: Note, file: File
                ) -> tuple[dict[str, "np.dtype[Any]"], dict[int, Column]]:
    """Gives the columns the stored names of the file's.

    Returns their types there, and by place those whose type the file must take.
    """
    names = listed_names([column.name.encode() for column in columns], note.names)
    dtypes, retyped = {}, {}
    for column, name in zip(columns, names):
        spellings = [name, column.name]
        if not file.is_typed:  # a header row has single spaces
            spellings.append(" ".join(name.split()))
        place = next((file.places[one] for one in spellings if one in file.places), -1)
        if place >= 0:  # otherwise the library reports the column
            target = Target(file, place)
            column.name, dtypes[file.stored[place]] = file.stored[place], target.dtype
            column.is_exact |= (place < file.note.index
                                or target.field.categories is not None)
            if column.nulls().all() or fit_clock(column, file, place):
                pass
            elif takes_new_type(column, target):
                retyped[place], dtypes[column.name] = column, column.dtype
            else:
                fit_column(column, target)
        if not file.is_typed:
            column.logical, column.categories = Logical(), None
            if column.zone and not OFFSET.fullmatch(column.zone):
                column.zone = "UTC"
    check_index(file, [column.name for column in columns])
    return dtypes, retyped
