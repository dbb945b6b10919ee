"""pandas_frames.py: decoded columns as a pandas frame.

The schema determines the type of each column, and its flavor (see notes.py) selects
among the types that pandas has for it.
"""

import contextlib
import datetime
import functools
from typing import Any, Optional

import numpy as np

from .arrow_dtypes import to_arrow_dtype
from .casting import Array, cast_times, with_none
from .columns import ArrowStrings
from .errors import notify
from .fields import Field
from .labels import (
    Traits,
    apply_traits,
    make_dtype,
    make_index,
    unpack_index,
    unpack_label,
)
from .notes import Note
from .values import as_objects
from .zones import make_zone

BLOCKS_MAX = 100  # pandas warns of fragmentation above this
NAIVE_TIMES = {np.dtype(f"M8[{unit}]") for unit in ("s", "ms", "us", "ns")}


def with_nulls(pandas: Any, objects: Array, array: Array, flavor: str) -> Any:
    """Puts the flavor's null into `objects` where `array` is masked."""
    nulls = {"nan": np.nan, "NA": pandas.NA, "NaT": pandas.NaT}
    objects[np.ma.getmaskarray(array)] = nulls.get(flavor.partition(":")[2])
    return pandas.Series(objects, dtype=object, copy=False)


def from_objects(pandas: Any, array: Array, field: Field, flavor: str) -> Any:
    if flavor.startswith("object"):
        return with_nulls(pandas, np.ma.getdata(array), array, flavor)
    values = with_none(array)
    if field.logical.type == "plain":
        is_string = flavor.startswith("str")
        # Strings backed by Arrow cannot hold surrogates.
        with contextlib.suppress(UnicodeEncodeError):
            return pandas.Series(
                values, dtype=make_dtype(pandas, flavor) if is_string else None)
    return pandas.Series(values, dtype=object)


def from_timestamps(pandas: Any, values: Array, field: Field, flavor: str) -> Any:
    if flavor.startswith("object") and values.dtype == "M8[D]":
        return pandas.Series(values.astype(object), dtype=object)
    series = pandas.Series(values, copy=False)
    if flavor.startswith("period["):
        periods = series.dt.to_period(flavor[len("period["):-1])
        if periods.dt.to_timestamp().astype(series.dtype).equals(series):
            return periods
    if field.zone is None or field.logical.type == "date":
        return series
    series = series.dt.tz_localize("UTC")
    try:
        return series.dt.tz_convert(make_zone(field.zone, flavor))
    except (KeyError, ValueError):
        notify(f"unknown time zone {field.zone}; the timestamps are returned in UTC")
        return series


def from_clocks(pandas: Any, values: Array) -> Any:
    """datetime.time objects, or durations if they would lose nanoseconds."""
    cast = cast_times(values, np.dtype("m8[us]"))
    if cast is None or ((cast < np.timedelta64(0, "D"))
                        | (cast >= np.timedelta64(1, "D"))).any():
        return pandas.Series(values)
    return pandas.Series([None if one is None else (datetime.datetime.min + one).time()
                          for one in cast.tolist()], dtype=object)


def from_numbers(pandas: Any, array: Array, flavor: str) -> Any:
    """With the nullable types of pandas where NumPy has no value for null."""
    values, kind = np.ma.getdata(array), array.dtype.kind
    if values.dtype == "f2" or not (
            flavor == "masked" or kind != "f" and np.ma.is_masked(array)):
        return pandas.Series(values, copy=False)
    make = {"b": pandas.arrays.BooleanArray, "f": pandas.arrays.FloatingArray}.get(
        kind, pandas.arrays.IntegerArray)
    return pandas.Series(make(values, np.ma.getmaskarray(array)), copy=False)


def to_series(pandas: Any, array: Array, field: Field, flavor: str) -> Any:
    """Without its categories."""
    if flavor.startswith("arrow:"):
        series = to_arrow_dtype(pandas, array, flavor.removeprefix("arrow:"),
                                field.categories)
        if series is not None:
            return series
    values, kind = np.ma.getdata(array), array.dtype.kind
    if kind == "O":
        return from_objects(pandas, array, field, flavor)
    if kind == "M":
        series = from_timestamps(pandas, values, field, flavor)
    elif kind == "m":
        series = (from_clocks(pandas, values) if field.logical.type == "clock" else
                  pandas.Series(values, copy=False))
    else:
        series = from_numbers(pandas, array, flavor)
    if flavor.startswith("object"):
        return with_nulls(pandas, series.to_numpy(dtype=object, copy=True), array,
                          flavor)
    return series


def to_index(pandas: Any, series: Any) -> Any:
    return pandas.Index(series.array if series.dtype != object else series.to_numpy(),
                        series.dtype, tupleize_cols=False)


def factorize(pandas: Any, array: Array, field: Field, flavor: str,
              listed: Optional[Array]) -> tuple[Array, Any]:
    """Codes, and an index of the listed values followed by the others."""
    present = ~np.ma.getmaskarray(array)
    count = 0 if listed is None else len(listed)
    known = np.ma.getdata(array)[present]
    if listed is not None and count:
        known = np.concatenate([listed, known])
    if known.dtype.kind == "O":  # pandas.factorize ends a string at its first NUL
        seen: dict[Any, int] = {}
        found = np.array([seen.setdefault(one, len(seen)) for one in known.tolist()],
                         "i8")
    else:
        keys = known.view("i8") if known.dtype.kind in "mM" else known
        found = pandas.factorize(keys, use_na_sentinel=False)[0]
    firsts = np.zeros(found.max() + 1 if len(found) else 0, "i8")
    firsts[found[::-1]] = np.arange(len(found))[::-1]
    index = to_index(pandas, to_series(pandas, known[firsts], field, flavor))
    codes = np.full(len(array), -1)
    codes[present] = found[count:]
    is_null = np.asarray(index.isna())
    order = np.flatnonzero(~is_null)
    if len(index) > count and not (count and field.logical.is_ordered):
        with contextlib.suppress(TypeError):
            if index[:count].is_monotonic_increasing:
                order = order[index[order].argsort()]
    places = np.full(len(index) + 1, -1)
    places[order] = np.arange(len(order))
    return places[codes], index[order]


def to_categorical(pandas: Any, array: Array, field: Field, flavor: str,
                   traits: Traits) -> Any:
    codes, index = factorize(pandas, array, field, flavor, field.categories)
    if "labels" in traits and field.categories is not None:  # stored as strings
        labels = unpack_index(pandas, traits)
        if len(labels) != len(index):
            known = dict(zip(field.categories.tolist(), labels))
            labels = pandas.Index(as_objects([known.get(one, one) for one in index]),
                                  tupleize_cols=False)
        index = labels
    return pandas.Series(pandas.Categorical.from_codes(
        codes, apply_traits(pandas, index, traits), field.logical.is_ordered))


def to_column(pandas: Any, array: Array, field: Field, flavor: str,
              traits: Traits) -> Any:
    if field.categories is None or flavor.startswith("arrow:dictionary"):
        return to_series(pandas, array, field, flavor)
    return to_categorical(pandas, array, field, flavor, traits)


def to_values(pandas: Any, array: Array, field: Field, flavor: str,
              traits: Traits) -> Any:
    """Like `to_column`, but an array if possible, which a frame need not align."""
    kind = array.dtype.kind
    if not flavor and field.categories is None and (
            kind == "f" or kind in "biu" and not np.ma.is_masked(array)
            or array.dtype in NAIVE_TIMES and field.zone is None):
        return np.asarray(array)
    return to_column(pandas, array, field, flavor, traits)


def to_level(pandas: Any, array: Array, field: Field, flavor: str,
             traits: Traits) -> tuple[Array, Any]:
    """The codes and the level of a MultiIndex."""
    if field.categories is not None:
        found = to_categorical(pandas, array, field, flavor, traits).array
        return found.codes, pandas.CategoricalIndex(found.categories, dtype=found.dtype)
    codes, level = factorize(pandas, array, field, flavor, None)
    if "range" in traits and level.dtype == "i8":
        whole = pandas.RangeIndex(*traits["range"])
        places = whole.get_indexer(level)
        if (places >= 0).all():
            return np.append(places, -1)[codes], whole
    return codes, apply_traits(pandas, level, traits)


@functools.lru_cache(maxsize=8)  # the files of one source have the same names
def named_header(pandas: Any, names: tuple[str, ...], dtype: str) -> Any:
    return make_index(pandas, list(names), {"dtype": dtype})


def column_index(pandas: Any, labels: list[Any], note: Note) -> Any:
    count = len(note.header)
    if note.has_levels and all(isinstance(one, tuple) and len(one) == count
                               for one in labels):
        levels, codes = [], []
        for i, traits in enumerate(note.header):
            parts = [one[i] for one in labels]
            known = [one for one in dict.fromkeys(parts)
                     if pandas.isna(one) is not True]
            with contextlib.suppress(TypeError):
                known = sorted(known)
            places = {one: place for place, one in enumerate(known)}
            level = make_index(pandas, known, traits)
            if "range" in traits and all(one in range(*traits["range"])
                                         for one in known):
                level = pandas.RangeIndex(*traits["range"])
                places = {one: level.get_loc(one) for one in known}
            levels.append(level)
            codes.append([places.get(one, -1) for one in parts])
        index = pandas.MultiIndex(levels, codes)
    elif count == 1 and set(map(type, labels)) == {str} and list(note.header[0]) == [
            "dtype"]:
        index = named_header(pandas, tuple(labels), note.header[0]["dtype"])
        # A slice of Arrow strings is as independent as a copy, and much faster.
        is_arrow = getattr(index.dtype, "storage", None) == "pyarrow"
        index = index[:] if is_arrow else index.copy(deep=True)
    else:
        index = make_index(pandas, labels, note.header[0] if count == 1 else {})
    if len(note.levels) == index.nlevels:
        index.names = [unpack_label(pandas, name) for name in note.levels]
    return index


def make_frame(pandas: Any, columns: list[Any], count: int, header: Any) -> Any:
    """The constructor examines each column, which takes as long as decoding it."""
    index = pandas.RangeIndex(count)
    if len(columns) > BLOCKS_MAX or pandas.__version__.startswith("2."):
        frame = pandas.DataFrame(dict(enumerate(columns)), index,
                                 copy=len(columns) > BLOCKS_MAX)
        frame.columns = header
        return frame
    from pandas.api.internals import create_dataframe_from_blocks
    blocks = []
    for one, place in zip(columns, np.arange(len(columns))[:, None]):
        if isinstance(one, pandas.Series):
            is_numpy = isinstance(one.dtype, np.dtype)
            one = np.asarray(one.array) if is_numpy else one.array
        blocks.append((one[None] if isinstance(one, np.ndarray) else one, place))
    return create_dataframe_from_blocks(blocks, index, header)


def to_pandas(arrays: dict[str, Any], fields: list[Field], note: Note,
              string_dtypes: dict[str, Any]) -> Any:
    """A frame that owns the arrays; with its index, if it had one.

    string_dtypes  the types of ArrowStrings, by flavor
    """
    import pandas
    parts = [(pandas, arrays[field.name], field, note.flavors[i],
              note.traits.get(i, {})) for i, field in enumerate(fields)]
    labels = [unpack_label(pandas, note.labels.get(i, note.names.get(i, field.name)))
              for i, field in enumerate(fields)]
    series = [string_dtypes[flavor].__from_arrow__(array.chunks)
              if isinstance(array, ArrowStrings) else
              to_values(pandas, array, field, flavor, traits)
              for _, array, field, flavor, traits in parts[note.index:]]
    frame = make_frame(pandas, series, len(parts[0][1]) if parts else 0,
                       column_index(pandas, labels[note.index:], note))
    if note.index > 1 or note.index and note.is_multi:
        codes, levels = zip(*(to_level(*part) for part in parts[:note.index]))
        frame.index = pandas.MultiIndex(levels, codes, names=labels[:note.index])
    elif note.index:
        index = apply_traits(pandas, to_index(pandas, to_column(*parts[0])),
                             parts[0][4])
        index.name = labels[0]
        frame.index = index
    return frame
