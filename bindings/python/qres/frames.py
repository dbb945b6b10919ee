"""frames.py: frames, dicts and record arrays as columns and a note.

pandas is imported only if the program already uses it.
"""

import contextlib
import sys
from dataclasses import replace
from typing import Any

import numpy as np

from .arrow_dtypes import flat_series, from_arrow_dtype, is_nested
from .attributes import Attributes, pack_attrs
from .columns import Column
from .errors import UsageError
from .labels import describe_index, index_traits, pack_index, pack_label, string_flavor
from .names import stored_names
from .notes import Note, make_note
from .pandas_strings import null_flavor, pack_strings
from .values import as_objects, from_array, from_objects, reject, to_array
from .xarray_frames import flatten, is_xarray, units_of
from .zones import zone_key, zone_library

# ---- one column -------------------------------------------------------------

def from_object_series(name: str, series: Any) -> Column:
    """All nulls are read back as the first; among floats, NaN stays apart."""
    values = series.to_numpy()
    column = from_objects(name, values)
    is_float = column.values.dtype.kind == "f"
    nulls = list(map(null_flavor, values[column.nulls()][:None if is_float else 1]))
    if is_float and {":nan"} < set(nulls):
        missing = column.nulls()
        missing[missing] = [null != ":nan" for null in nulls]
        column.missing, column.logical = missing, replace(column.logical, has_nan=True)
        nulls = [null for null in nulls if null != ":nan"]
    column.flavor = "object" + "".join(nulls[:1])
    return column


def from_labels(name: str, index: Any) -> Column:
    """Intervals, tuples and mixed types are stored as strings, and in the note."""
    is_mixed = index.dtype == object
    texts = [repr(one) if is_mixed else str(one) for one in index]
    try:
        traits = pack_index(index)
    except TypeError as error:
        reject(name, f"categories of type {error}")
    if len(set(texts)) < len(texts):
        reject(name, "different categories with the same string form")
    return Column(name, as_objects(texts), traits=traits)


def from_categorical(name: str, series: Any) -> Column:
    categories = series.cat.categories
    try:
        listed = from_index(name, categories)
    except UsageError:
        if categories.dtype.kind != "O":
            raise
        listed = from_labels(name, categories)
    column = listed.take(series.cat.codes.to_numpy())
    column.categories = listed.values
    column.logical = replace(column.logical, is_ordered=bool(series.cat.ordered))
    return column


def from_series(name: str, series: Any) -> Column:
    """A column of a pandas frame."""
    dtype = series.dtype
    family = type(dtype).__name__
    if isinstance(dtype, np.dtype):
        return (from_object_series(name, series) if dtype.kind == "O" else
                from_array(name, series.values))
    if family == "CategoricalDtype":
        return from_categorical(name, series)
    if family == "ArrowDtype":
        return from_arrow_dtype(name, series)
    if family == "DatetimeTZDtype":
        column = from_array(name, series.array.tz_convert(None).to_numpy())
        column.zone, column.flavor = zone_key(dtype.tz), zone_library(dtype.tz)
    elif family == "PeriodDtype":
        column = from_array(name, series.array.to_timestamp().to_numpy())
        column.flavor = str(dtype)
    elif family == "StringDtype":
        column = Column(name, series.to_numpy(dtype=object), series.isna().to_numpy(),
                        flavor=string_flavor(dtype))
    elif getattr(dtype, "numpy_dtype", np.dtype(object)).kind in "biuf":
        values = series.to_numpy(dtype=dtype.numpy_dtype, na_value=0)
        column = from_array(name, np.ma.MaskedArray(values, series.isna().to_numpy()))
        column.flavor = "masked"
    elif dtype.kind == "O" and family != "IntervalDtype":
        column = from_objects(name, series.to_numpy(dtype=object))
    else:
        reject(name, f"the type {dtype}")
    return column


def from_index(name: str, index: Any) -> Column:
    series = sys.modules["pandas"].Series(index.array, dtype=index.dtype, copy=False)
    column = from_series(name, series)
    column.traits = column.traits or index_traits(index)
    return column


# ---- whole frames -----------------------------------------------------------

def from_levels(names: list[str], index: Any) -> list[Column]:
    if hasattr(index, "levels"):
        return [from_index(name, level).take(codes)
                for name, level, codes in zip(names, index.levels, index.codes)]
    return [from_index(name, index) for name in names]


def from_pandas(frame: Any, packs: bool) -> tuple[list[Column], Note]:
    if any(map(is_nested, frame.dtypes)):
        flat = [part for item in frame.items() for _, part in flat_series(*item)]
        attrs, frame = frame.attrs, sys.modules["pandas"].concat(flat, axis=1)
        frame.attrs = attrs
    index, header = frame.index, frame.columns
    is_default = (type(index).__name__ == "RangeIndex" and index.name is None
                  and (index.start, index.step) == (0, 1) and len(header))
    count = 0 if is_default else index.nlevels
    labels = [*index.names[:count], *header.tolist()]
    names = stored_names(labels, count)
    columns = from_levels(names[:count], index)
    columns += [packs and pack_strings(name, series) or from_series(name, series)
                for name, (_, series) in zip(names[count:], frame.items())]
    note = make_note(columns, labels, count)
    note.is_multi = hasattr(index, "levels")
    note.attrs = pack_attrs(frame.attrs)
    note.has_levels = hasattr(header, "levels")
    note.header = [describe_index(one) for one in getattr(header, "levels", [header])]
    if any(name is not None for name in header.names):
        note.levels = [pack_label(name) for name in header.names]
    return columns, note


def is_pandas(value: Any) -> bool:
    """Also for subclasses, such as a GeoDataFrame."""
    return hasattr(value, "ndim") and any(
        base.__module__.split(".")[0] == "pandas" for base in type(value).__mro__)


def from_sequence(name: str, values: Any) -> Column:
    """A value of a dict: an array, a list, or a Series, Index or array of pandas."""
    if is_pandas(values) and values.ndim == 1:
        return from_series(name, sys.modules["pandas"].Series(
            getattr(values, "array", values), dtype=values.dtype, copy=False))
    return from_array(name, to_array(name, values))


def from_old_polars(name: str, series: Any) -> Column:
    """Before version 1.3, polars offers no Arrow stream."""
    kind = str(series.dtype)
    zone = getattr(series.dtype, "time_zone", None)
    if kind in ("String", "Utf8", "Object") or kind.startswith(("Categorical", "Enum")):
        return from_objects(name, as_objects(series.to_list()))
    if kind == "Boolean" or series.dtype.is_integer():
        filled = series.fill_null(False if kind == "Boolean" else 0).to_numpy()
        values = (np.ma.MaskedArray(filled, series.is_null().to_numpy())
                  if series.null_count() else filled)
    else:
        values = series.to_numpy()  # timestamps with a zone are in UTC
    column = from_array(name, values)
    column.zone = zone
    return column


def has_row_numbers(frame: Any) -> bool:
    """Whether the index of a pandas or Dask frame only numbers the rows."""
    return frame.index.name is None and frame.index.dtype.kind == "i"


def has_range_index(frame: Any) -> bool:
    """Whether the index of a pandas frame or series is not data."""
    if not (is_pandas(frame) and hasattr(frame, "iloc") and has_row_numbers(frame)):
        return False
    ranges = sys.modules["pandas"].RangeIndex
    return isinstance(frame.index, ranges) or frame.index.equals(ranges(len(frame)))


def split_axis(mapping: Any) -> tuple[dict[Any, Any], Any, Attributes]:
    """The columns of a dict, the index of its series or None, and their attributes."""
    arrays, pairs = dict(mapping.items()), []
    index: Any = None
    for name, values in arrays.items():
        if is_xarray(values) and (
                axes := [key for key, axis in values.coords.items() if axis.ndim]):
            arrays[name] = (values if values.indexes or values.ndim > 1 else
                            values.swap_dims({values.dims[0]: axes[0]})).to_series()
        if is_xarray(values) or is_pandas(values):
            pairs += pack_attrs(getattr(values, "attrs", {}), str(name))
        one = arrays[name]
        if not (is_pandas(one) and hasattr(one, "iloc")) or has_range_index(one):
            continue
        if index is not None and not index.equals(one.index):
            raise UsageError(f"column {name} has another index than earlier columns; "
                             "align the series with pandas.DataFrame, or pass arrays")
        index = one.index if index is None else index
    if index is not None and all(  # the caller has made columns of it
            level.name in arrays and not hasattr(arrays[level.name], "iloc")
            or any(is_same_axis(level, one) for one in arrays.values())
            for level in map(index.get_level_values, range(index.nlevels))):
        index = None
    return arrays, index, pairs


def is_same_axis(level: Any, values: Any) -> bool:
    with contextlib.suppress(TypeError, ValueError, NotImplementedError):
        return bool(level.equals(sys.modules["pandas"].Index(values)))
    return False


def from_mapping(mapping: Any) -> tuple[list[Column], Note]:
    arrays, index, pairs = split_axis(mapping)
    flat = [pair for item in arrays.items() for pair in flat_series(*item)]
    levels = [] if index is None else index.names
    labels, count = [*levels, *(label for label, _ in flat)], len(levels)
    names = stored_names(labels, count)
    columns = from_levels(names[:count], index) + [
        from_sequence(name, values) for name, (_, values) in zip(names[count:], flat)]
    return with_attrs(columns, make_note(columns, labels, count), pairs)


def with_attrs(columns: list[Column], note: Note,
               pairs: Attributes) -> tuple[list[Column], Note]:
    units = units_of(pairs)
    for column in columns:
        column.unit = units.get(column.name)
    return columns, replace(note, attrs=[*note.attrs, *pairs])


def columns_of(frame: Any, packs: bool = False) -> tuple[list[Column], Note]:
    """A pandas frame, an xarray object, a dict, or an array with named fields.

    packs  the columns need no conversion, so their strings may be `packed`
    """
    if is_xarray(frame):
        flat, pairs = flatten(frame)
        columns, note = with_attrs(*from_pandas(flat, packs), pairs)
        for column in columns:
            column.is_exact = column.name in (*frame.coords, *frame.dims)
        return columns, note
    if is_pandas(frame):
        return from_pandas(frame.to_frame() if hasattr(frame, "to_frame") and
                           frame.ndim == 1 else frame, packs)
    if type(frame).__module__.startswith("polars.") and hasattr(frame, "get_columns"):
        columns = [from_old_polars(name, series) for name, series in
                   zip(stored_names(frame.columns), frame.get_columns())]
        return columns, make_note(columns, frame.columns, 0)
    if isinstance(frame, np.ndarray) and frame.dtype.names:
        frame = {name: frame[name] for name in frame.dtype.names}
    if not hasattr(frame, "items"):
        raise UsageError(f"invalid frame of type {type(frame).__name__}: expected a "
                         "data frame, an Arrow table or a dict of columns")
    return from_mapping(frame)
