"""bounds.py: max_error as a bound for each column that may be rounded.

The library does not know the index of a frame or round float16, and a text table
stores Booleans, categories and durations as integers and float32 as decimal text.
"""

import contextlib
import json
import math
import re
from collections.abc import Container, Sequence
from typing import Any, Optional, Union

import numpy as np

from .casting import cast_exactly, round_float16
from .columns import Column
from .errors import ColumnError, UsageError
from .names import stored_names

Bound = Union[float, str, dict[str, float], None]
METADATA_KEY = b"qres.max_error"


def read_size(size: Any) -> float:
    try:
        value = float(str(size))
    except ValueError:
        value = math.nan
    if not 0 <= value < math.inf:
        raise UsageError(f"invalid max_error {size!r}: expected a non-negative "
                         "number, such as 0.05")
    return value


def with_bound_metadata(schema: Any, bounds: Sequence[float]) -> Any:
    """Records the error that the columns already have in an Arrow schema."""
    named = {name: size for size, name in sorted(zip(bounds, schema.names)) if size}
    return schema.with_metadata({**(schema.metadata or {}),
                                 METADATA_KEY: json.dumps(named)}) if named else schema


def take_bound_metadata(schema: Any) -> tuple[Any, list[float]]:
    """The inverse. Another program may have dropped or converted the columns."""
    metadata = dict(schema.metadata or {})
    if METADATA_KEY not in metadata:
        return schema, []
    bounds = []
    with contextlib.suppress(ValueError, TypeError, UsageError):
        named = dict(json.loads(metadata.pop(METADATA_KEY)))
        bounds = [read_size(named.get(one.name, 0))
                  if re.match("u?int|(half)?float|double|decimal", str(one.type)) else 0
                  for one in schema]
    return schema.with_metadata(metadata), bounds


def read_items(bound: Bound) -> list[tuple[Optional[str], float]]:
    """Pairs of a name, or None for all columns, and a bound."""
    if isinstance(bound, dict):
        return [(str(name), read_size(size)) for name, size in bound.items()]
    items: list[tuple[Optional[str], float]] = []
    for item in str(bound).split(","):
        name, mark, size = item.rpartition("=")
        if items and not mark:
            raise UsageError(f"invalid max_error {bound!r}: expected NAME=E after a "
                             "comma; write decimals with a point")
        items.append((name if mark else None, read_size(size)))
    return items


def find_column(name: str, places: dict[str, int], count: int) -> int:
    for spelling in (name, stored_names([name])[0]):
        if spelling in places:
            return places[spelling]
    if name.isdecimal() and int(name) < count:
        return int(name)
    kind = ColumnError if any(mark in name for mark in ',="') else UsageError
    raise kind(f"max_error: unknown column \"{name}\"; available columns: "
               + ", ".join(places))


def fit_integers(bound: float, low: int, high: int, dtype: "np.dtype[Any]") -> float:
    """Rounded values must stay in their type. They never cross 0."""
    limits = np.iinfo(dtype)
    reach = max(-low, high) + bound
    if reach > 2 ** 53:  # float64 rounds both values of a comparison
        bound -= math.ulp(reach)
    return min(bound, limits.max - high, low - limits.min if low < 0 else bound)


def fit_narrow(bound: float, column: Column, top: float,
               dtype: "np.dtype[Any]") -> float:
    """For float32 and float16, to which a reader rounds the decimal text again."""
    if top + 2 * bound > float(np.finfo(dtype).max):
        return 0
    spacing = float(np.spacing(dtype.type(top + bound)))
    if spacing <= bound / 2:
        return bound - spacing
    # With all its digits in the text, the original is itself a candidate for the
    # reader's rounding, which therefore at most doubles the error.
    column.values = column.values.astype("f8")
    return bound / 2 * (1 - 2 ** -20)


def fit_bound(bound: float, column: Column, dtype: "np.dtype[Any]",
              is_typed: bool) -> float:
    """The bound for the library; 0 if the library must not round the column."""
    if (not bound or column.is_exact or column.categories is not None
            or dtype.kind not in "iuf" or column.values.dtype.kind not in "iuf"
            or column.logical.type not in ("plain", "float16")):
        return 0
    if is_typed and dtype == np.float16:
        halves = cast_exactly(column.values, dtype)
        if halves is not None:
            column.values = round_float16(halves, bound).astype(column.values.dtype)
        return 0
    known = ~column.nulls()
    values = column.values[known & np.isfinite(column.values)]
    if not values.size:
        return 0
    if dtype.kind in "iu" and values.dtype.kind in "iu":
        return fit_integers(bound, int(values.min()), int(values.max()), dtype)
    if dtype.kind == "f" and dtype.itemsize < 8 and not is_typed:
        return fit_narrow(bound, column, float(np.abs(values).max()), dtype)
    return bound


def bound_sizes(bound: Bound, places: dict[str, int], count: int) -> list[float]:
    """The requested bound of each column."""
    sizes = [0.0] * count
    for name, size in read_items(bound):
        if name is None:
            sizes = [size] * count
        else:
            sizes[find_column(name, places, count)] = size
    return sizes


def general_bound(bound: Bound, places: dict[str, int],
                  count: int) -> tuple[float, set[int]]:
    """The bound for all columns, or 0, and the columns that the user named."""
    items = read_items(bound)
    return (next((size for name, size in reversed(items) if name is None), 0.0),
            {find_column(name, places, count) for name, _ in items if name is not None})


def join_bounds(stored: list[str], sizes: dict[int, float], general: float = 0.0,
                named: Container[int] = ()) -> Optional[str]:
    """Axes and codes stay exact unless named, so the general bound names none."""
    # The library tries a name before a number, and trims names.
    taken = {name.strip("# \ufeff") for name in stored}
    items = [repr(general)] if general else []
    for number, given in sizes.items():
        size = max(given, 0.0)
        free = [digits for digits in (f"{number:0{width}}" for width in range(1, 6))
                if digits not in taken]
        if size != general or size > 0 and number in named:
            if free:
                items.append(f"{free[0]}={size!r}")
            elif general:
                return join_bounds(stored, sizes)
    return ",".join(items) if max(sizes.values(), default=0) > 0 and items else None


def bound_text(bound: Bound, columns: list[Column], stored: list[str],
               places: dict[str, int], dtypes: dict[str, "np.dtype[Any]"],
               is_typed: bool) -> Optional[str]:
    """The bounds as the library reads them: "0.05,2=0.5", by column number.

    stored  the names in the file's header row
    places  the column number of each name that a user may give
    dtypes  the type of each column in the file, by its stored name
    """
    if bound is None:
        return None
    sizes = bound_sizes(bound, places, len(stored))
    numbers = {name: i for i, name in enumerate(stored)}
    return join_bounds(stored, {
        numbers[one.name]: fit_bound(sizes[numbers[one.name]], one, dtypes[one.name],
                                     is_typed)
        for one in columns if one.name in numbers},
        *general_bound(bound, places, len(stored)))
