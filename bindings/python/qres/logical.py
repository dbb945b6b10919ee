"""logical.py: the logical types of qres-schema.h, and their values in NumPy.

A file stores integers, floats, strings and timestamps. `decode_values` turns them
into what a column's logical type means: Booleans, dates, durations or decimals.
"""

import decimal
from dataclasses import dataclass
from typing import Any, Optional

import numpy as np

from ._native import lib
from .casting import Array, cast_exactly, cast_times

TYPES: dict[int, str] = {
    lib.QRES_LOGICAL_PLAIN: "plain", lib.QRES_LOGICAL_BOOLEAN: "boolean",
    lib.QRES_LOGICAL_DATE: "date", lib.QRES_LOGICAL_DURATION: "duration",
    lib.QRES_LOGICAL_CLOCK: "clock", lib.QRES_LOGICAL_DECIMAL: "decimal",
    lib.QRES_LOGICAL_BINARY: "binary", lib.QRES_LOGICAL_FLOAT16: "float16",
}
TIME_UNITS: dict[int, Optional[str]] = {
    lib.QRES_TIME_UNIT_NONE: None, lib.QRES_TIME_UNIT_S: "s",
    lib.QRES_TIME_UNIT_MS: "ms", lib.QRES_TIME_UNIT_US: "us",
    lib.QRES_TIME_UNIT_NS: "ns",
}
CODES = {name: code for names in (TYPES, TIME_UNITS) for code, name in names.items()}
UNITS = ("s", "ms", "us", "ns")
DTYPES = {"boolean": "?", "date": "M8[D]", "decimal": "O", "float16": "f2"}


@dataclass(frozen=True)
class Logical:
    """The logical type of a column: how its stored values are interpreted.

    Attributes:
        type: `"plain"`, `"boolean"`, `"date"`, `"duration"`, `"clock"` (time of day),
            `"decimal"`, `"binary"` or `"float16"`.
        time_unit: `"s"`, `"ms"`, `"us"`, `"ns"` or None.
        precision: The total number of digits of a decimal.
        scale: The number of digits after the decimal point.
        has_nan: Whether NaN is a value distinct from null.
        is_ordered: Whether the categories are ordered.
        origin: The type as declared in the library that wrote the column, or None.
    """

    type: str = "plain"
    time_unit: Optional[str] = None
    precision: int = 0
    scale: int = 0
    has_nan: bool = False
    is_ordered: bool = False
    origin: Optional[str] = None


def fill_logical(target: Any, logical: Logical) -> None:
    """Sets the members of a struct qres_logical that are not pointers."""
    target.type, target.time_unit = CODES[logical.type], CODES[logical.time_unit]
    target.precision, target.scale = logical.precision, logical.scale
    target.has_nan, target.is_ordered = logical.has_nan, logical.is_ordered


def logical_dtype(stored: "np.dtype[Any]", logical: Logical) -> "np.dtype[Any]":
    """The NumPy type of a column whose cells have the type `stored`."""
    if logical.type in DTYPES:
        return np.dtype(DTYPES[logical.type])
    if logical.type in ("duration", "clock"):
        return np.dtype(f"m8[{logical.time_unit}]")
    if stored.kind == "M" and logical.time_unit:
        return np.dtype(f"M8[{logical.time_unit}]")
    return stored


def decode_times(values: Array, dtype: "np.dtype[Any]") -> Array:
    """Appended timestamps may be finer than the declared unit."""
    for wanted in (dtype, *(np.dtype(f"{dtype.kind}8[{unit}]") for unit in UNITS)):
        cast = cast_times(values, wanted)
        if cast is not None:
            return cast
    return values


def decode_values(array: Array, logical: Logical, dtype: "np.dtype[Any]") -> Array:
    """Converts stored cells to `dtype`, keeping their mask. May modify `array`."""
    if array.dtype == dtype:
        return array
    values, mask = np.ma.getdata(array), np.ma.getmask(array)
    if logical.type == "decimal":
        values = np.array([decimal.Decimal(f"{number}e-{logical.scale}")
                           for number in values.tolist()], object)
    elif dtype.kind == "m":
        if np.ma.is_masked(array):
            values[mask] = np.iinfo("i8").min
        values = (decode_times(values.view(f"m8[{logical.time_unit}]"), dtype)
                  if logical.time_unit else values.view(dtype))
    elif dtype.kind == "M":
        values = decode_times(values, dtype)
    else:
        cast = values != 0 if dtype.kind == "b" else cast_exactly(values, dtype)
        values = values if cast is None else cast
    return values if mask is np.ma.nomask else np.ma.MaskedArray(values, mask)
