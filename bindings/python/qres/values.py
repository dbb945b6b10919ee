"""values.py: NumPy arrays and Python objects as columns with a logical type."""

import datetime
import decimal
import math
import sys
from dataclasses import replace
from typing import Any, NoReturn, Optional

import numpy as np

from .casting import Array, cast_exactly, cast_times, null_array
from .columns import KINDS, Column
from .errors import UsageError
from .logical import UNITS, Logical
from .zones import zone_key

SCALE_MAX = 18
CLASSES: dict[str, tuple[type, ...]] = {  # subclasses first
    "string": (str,), "binary": (bytes, bytearray), "decimal": (decimal.Decimal,),
    "timestamp": (datetime.datetime, np.datetime64), "date": (datetime.date,),
    "duration": (datetime.timedelta, np.timedelta64), "clock": (datetime.time,),
    "number": (int, float, np.bool_, np.integer, np.floating),
}


def reject(name: str, what: object) -> NoReturn:
    raise UsageError(f"column {name}: cannot store {what}; convert it to numbers, "
                     "timestamps or strings, for example with astype(str)")


def is_null(value: Any) -> bool:
    """None, NaN, NaT or pandas.NA."""
    if isinstance(value, (float, np.floating, np.datetime64, np.timedelta64)):
        return bool(value != value)
    if isinstance(value, decimal.Decimal):
        return value.is_nan()
    return value is None or type(value).__name__ in ("NAType", "NaTType")


def spread(known: Array, missing: Array) -> Array:
    """The values in the rows that are not missing."""
    values = null_array(len(missing), known.dtype)
    values[~missing] = known
    return values


def as_objects(items: Any) -> Array:
    """One dimension, also if the items are tuples."""
    objects = np.empty(len(items), object)
    for i, item in enumerate(items):
        objects[i] = item
    return objects


# ---- arrays -----------------------------------------------------------------

def from_timestamps(name: str, values: Array) -> Column:
    """In nanoseconds, or in microseconds if a year is too far for them."""
    unit, count = np.datetime_data(values.dtype)
    if (unit, count) == ("D", 1):
        logical = Logical("date")
    else:
        finer = unit in ("ps", "fs", "as")
        logical = Logical(time_unit=unit if unit in UNITS else "ns" if finer else "s")
    for stored in ("M8[ns]", "M8[us]"):
        cast = cast_times(values, np.dtype(stored))
        if cast is not None:
            return Column(name, cast, logical=logical)
    raise UsageError(f"column {name}: cannot store its timestamps exactly; the limits "
                     "are nanoseconds from 1678 to 2261 and microseconds within "
                     "292,000 years of 1970")


def from_durations(name: str, values: Array) -> Column:
    """Months, years and fractions of a nanosecond are stored as plain counts."""
    unit = np.datetime_data(values.dtype)[0]
    unit = "s" if unit in ("W", "D", "h", "m") else "ns" if unit == "generic" else unit
    if unit not in UNITS:
        return Column(name, values.view("i8"))
    cast = cast_times(values, np.dtype(f"m8[{unit}]"))
    if cast is None:
        reject(name, f"durations that exceed timedelta64[{unit}]")
    return Column(name, cast.view("i8"), logical=Logical("duration", unit))


def from_times(name: str, values: Array, missing: Optional[Array]) -> Column:
    if missing is not None:
        values = np.where(missing, np.array("NaT", values.dtype), values)
    if values.dtype.kind == "M":
        column = from_timestamps(name, values)
    else:
        column = from_durations(name, values)
        column.missing = np.isnat(values)
    if column.dtype != values.dtype and np.datetime_data(values.dtype)[0] != "generic":
        column.flavor = f"numpy:{values.dtype}"
    return column


def from_array(name: str, values: Array, missing: Optional[Array] = None) -> Column:
    """A column of an array. In a masked array, NaN is a value."""
    has_nan = isinstance(values, np.ma.MaskedArray)
    if has_nan:
        values, missing = np.ma.getdata(values), np.ma.getmaskarray(values)
    if values.ndim != 1:
        raise UsageError(f"column {name}: expected 1 dimension, got {values.ndim}")
    if not values.dtype.isnative:
        values = values.astype(values.dtype.newbyteorder("="))
    kind, logical = values.dtype.kind, Logical()
    if kind in "OUST":
        objects = values.astype(object)
        if missing is not None:
            objects[missing] = None
        column = from_objects(name, objects)
        if kind == "S":  # also if it has no values
            column.logical = Logical("binary")
        return column
    if kind in "mM":
        return from_times(name, values, missing)
    if kind == "b":
        values, logical = values.astype("u1"), Logical("boolean")
    elif values.dtype == np.float16:
        values, logical = values.astype("f4"), Logical("float16")
    if values.dtype not in KINDS:
        reject(name, f"the type {values.dtype}")
    if has_nan and kind == "f":
        logical = replace(logical, has_nan=True)
    return Column(name, values, missing, logical=logical)


def to_array(name: str, values: Any) -> Array:
    """An array of a list, or of anything else that NumPy accepts."""
    if isinstance(values, np.ndarray):
        return values
    is_list = isinstance(values, (list, tuple))
    # NumPy makes "1" of a 1 among strings, and pads all strings to the longest.
    if is_list and any(issubclass(one, (str, bytes)) for one in set(map(type, values))):
        return as_objects(values)
    try:
        found = np.asarray(values)
        is_altered = found.dtype.kind in "US" or (  # or rounds integers among floats
            found.dtype.kind == "f" and is_list and (np.abs(found) >= 2. ** 53).any())
        return np.asarray(values, object) if is_altered else found
    except ValueError as error:
        raise UsageError(f"column {name}: {error}") from None


# ---- objects ----------------------------------------------------------------

def exact_numbers(name: str, given: list[Any]) -> Array:
    """NumPy rounds large integers among floats, or among negative integers."""
    numbers = np.array(given)
    if numbers.dtype.kind == "f" and (np.abs(numbers) >= 2. ** 53).any():
        objects = as_objects([one.item() if isinstance(one, np.generic) else one
                              for one in given])
        casts = (cast_exactly(objects, dtype) for dtype in ("f8", "i8", "u8"))
        numbers = next((cast for cast in casts if cast is not None), objects)
    if numbers.dtype.kind not in "biuf":
        reject(name, "numbers that no 64-bit type represents exactly")
    return numbers


def from_decimals(name: str, given: list[Any], missing: Array,
                  logical: Optional[Logical] = None) -> Column:
    """Without `logical`, the scale is that of the value with the most decimals.

    If a value would exceed 64 bits, the final zeros of all values are dropped.
    """
    if not all(one.is_finite() and (not one or abs(one.adjusted()) <= 2 * SCALE_MAX)
               for one in given):
        reject(name, "decimals that exceed a 64-bit integer")
    scale = logical.scale if logical else min(
        max([0, *(-one.as_tuple().exponent for one in given)]), SCALE_MAX)
    scaled = [divmod(top * 10 ** scale, bottom)
              for top, bottom in (one.as_integer_ratio() for one in given)]
    if not all(-1 << 63 <= count < 1 << 63 for count, _ in scaled):
        common = math.gcd(10 ** scale, *(count for count, _ in scaled))
        zeros = len(str(common)) - len(str(common).rstrip("0"))
        scaled = [(count // 10 ** zeros, rest) for count, rest in scaled]
        scale -= zeros
        logical = logical and replace(logical, scale=scale)
    for one, (count, rest) in zip(given, scaled):
        if rest or not -1 << 63 <= count < 1 << 63:
            reject(name, f"the decimal {one} as a 64-bit integer with {scale} decimals")
    counts = np.array([count for count, _ in scaled], "i8")
    return Column(name, spread(counts, missing), missing,
                  logical=logical or Logical("decimal", precision=38, scale=scale))


def exact_times(name: str, given: list[Any], kind: str) -> Array:
    """Timestamps in UTC or durations, in the finest unit that any of them has."""
    def to_numpy(one: Any) -> Any:
        if isinstance(one, np.generic):
            return one
        if hasattr(one, "asm8"):  # of pandas, which has nanoseconds
            return one.asm8
        if kind == "m":
            return np.timedelta64(one // datetime.timedelta(microseconds=1), "us")
        offset = np.timedelta64(one.utcoffset() or datetime.timedelta())
        return np.datetime64(one.replace(tzinfo=None), "us") - offset

    try:
        times = [to_numpy(one) for one in given]
        array = np.array(times)
        if all(array[i].astype(one.dtype) == one for i, one in enumerate(times)
               if one.dtype != array.dtype):
            return array
    except (OverflowError, TypeError):
        pass
    reject(name, "times that no time unit represents exactly")


def from_datetimes(name: str, given: list[Any], missing: Array) -> Column:
    """Timestamps in several zones are stored in UTC."""
    zones = {id(zone): zone for zone in (getattr(one, "tzinfo", None) for one in given)}
    keys = {zone and zone_key(zone) for zone in zones.values()}
    if None in keys and len(keys) > 1:
        reject(name, "a mix of timestamps with and without a time zone")
    column = from_array(name, spread(exact_times(name, given, "M"), missing))
    column.zone = keys.pop() if len(keys) == 1 else "UTC"
    return column


def from_clocks(name: str, given: list[Any], missing: Array) -> Column:
    if any(one.tzinfo is not None for one in given):
        reject(name, "times of day with a time zone")
    counts = np.array([((one.hour * 60 + one.minute) * 60 + one.second) * 10 ** 6
                       + one.microsecond for one in given], "i8")
    return Column(name, spread(counts, missing), missing,
                  logical=Logical("clock", "us"))


def find_nulls(values: Array) -> Array:
    if sys.modules.get("pandas"):  # much faster
        found: Array = sys.modules["pandas"].isna(values)
        return found
    return np.fromiter(map(is_null, values), bool, len(values))


def from_objects(name: str, values: Array) -> Column:
    """A column of objects that all belong to one of CLASSES."""
    missing = find_nulls(values)
    given = values[~missing].tolist()
    types = set(map(type, given))
    classes = {next((key for key, bases in CLASSES.items() if issubclass(one, bases)),
                    "other") for one in types}
    if len(classes) > 1 or "other" in classes:
        reject(name, "objects of type "
               + " and ".join(sorted(one.__name__ for one in types)))
    found = classes.pop() if classes else "string"
    if found in ("string", "binary"):
        return Column(name, values, missing,
                      logical=Logical("binary" if found == "binary" else "plain"))
    if found == "decimal":
        return from_decimals(name, given, missing)
    if found == "timestamp":
        return from_datetimes(name, given, missing)
    if found == "clock":
        return from_clocks(name, given, missing)
    known = (np.array(given, "M8[D]") if found == "date" else
             exact_times(name, given, "m") if found == "duration" else
             exact_numbers(name, given))
    return from_array(name, spread(known, missing), missing)


def from_logical(name: str, array: Array, logical: Logical) -> Column:
    """A column of decoded values whose logical type is known."""
    values, missing = np.ma.getdata(array), np.ma.getmaskarray(array)
    if logical.type == "decimal":
        return from_decimals(name, values[~missing].tolist(), missing, logical)
    if logical.type == "binary":
        return Column(name, values, missing, logical=logical)
    column = from_array(name, values, missing)
    column.logical = replace(
        column.logical, origin=logical.origin,
        type="clock" if logical.type == "clock" else column.logical.type,
        has_nan=logical.has_nan and values.dtype.kind == "f")
    return column
