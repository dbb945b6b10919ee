"""frames.py: frames, dicts and arrays as columns, and columns as pandas frames.

pandas and polars are imported only if the program already uses them.
"""

import contextlib
import json
import re
import sys
from typing import Any, Optional

import numpy as np

from .casting import cast_exactly
from .columns import KINDS, Column
from .errors import UsageError, notify
from .labels import pack_label, unpack_label, zone_name
from .names import stored_names
from .notes import Note, make_note, numpy_type, spec_zone

NS_REACH = (1 << 63) // 10 ** 9 - 3 * 86400  # seconds that the library reads as ns
CATEGORIES_MAX = 1 << 18  # bytes in the note, for each column
OFFSET = re.compile(r"(?:UTC)?([+-]\d\d:\d\d)")


# ---- one column -------------------------------------------------------------

def is_gone(value: Any) -> bool:
    """None, NaN, NaT, pandas.NA."""
    return value is None or type(value).__name__ in ("NAType", "NaTType") or (
        isinstance(value, float) and value != value)


def exact_numbers(given: list[Any]) -> Optional[np.ndarray]:
    """NumPy rounds large integers among floats, or among negative integers."""
    numbers = np.array(given)
    if numbers.dtype.kind == "f" and (np.abs(numbers) >= 2. ** 53).any():
        objects = np.array([one.item() if isinstance(one, np.generic) else one
                            for one in given], object)
        casts = (cast_exactly(objects, dtype) for dtype in ("f8", "i8", "u8"))
        return next((cast for cast in casts if cast is not None), None)
    return numbers if numbers.dtype.kind in "biuf" else None


def from_objects(name: str, values: np.ndarray, spec: str) -> Column:
    """Texts; other objects have no common spelling, and are refused."""
    missing = np.fromiter((is_gone(value) for value in values), bool,
                          len(values))
    kinds = {type(value) for value in values[~missing]}
    if not kinds <= {str, np.str_}:
        if all(issubclass(kind, (int, float, np.number)) for kind in kinds):
            numbers = exact_numbers(values[~missing].tolist())
            if numbers is not None:
                filled = np.zeros(len(values), numbers.dtype)
                filled[~missing] = numbers
                return from_array(name, filled, missing, spec="")
        raise UsageError(
            f"column {name}: holds {', '.join(sorted(k.__name__ for k in kinds))}"
            ": convert it to numbers, times or texts, as by astype(str)")
    texts = np.where(missing, "", values).astype(object)
    return Column(name, texts, missing if missing.any() else None, spec=spec)


def from_times(name: str, values: np.ndarray, spec: str) -> Column:
    """In nanoseconds, or in microseconds if a year is too far for them."""
    known = values[~np.isnat(values)].astype("M8[s]").view("i8")
    near = not known.size or max(-known.min(), known.max()) < NS_REACH
    cast = cast_exactly(values, "M8[ns]" if near else "M8[us]")
    if cast is None:
        raise UsageError(
            f"column {name}: cannot store its timestamps exactly; the limits are the "
            "years 1 to 9999, nanoseconds from 1678 to 2261 and microseconds otherwise")
    return Column(name, cast, spec=spec)


def from_array(name: str, values: np.ndarray,
               missing: Optional[np.ndarray] = None, spec: str = "") -> Column:
    """A column of an array in any type that a file can keep."""
    if isinstance(values, np.ma.MaskedArray):
        missing = np.ma.getmaskarray(values)
        values = np.ma.getdata(values)
    if values.ndim != 1:
        raise UsageError(f"column {name}: has {values.ndim} dimensions, not 1")
    if not values.dtype.isnative:
        values = values.astype(values.dtype.newbyteorder("="))
    spec = spec or str(values.dtype)
    kind = values.dtype.kind
    if kind in "OUST":
        texts = values.astype(str if kind == "S" else object).astype(object)
        if missing is not None:
            texts[missing] = None
        return from_objects(name, texts, spec if kind == "O" else "")
    if kind == "M":
        if missing is not None:
            values = np.where(missing, np.datetime64("NaT"), values)
        return from_times(name, values, spec)
    if kind == "m":
        gone = np.isnat(values)
        missing = gone if missing is None else gone | missing
        values = values.view("i8")
    elif kind == "b":
        values = values.view("u1")
    elif values.dtype == np.float16:
        values = values.astype("f4")
    if values.dtype not in KINDS:
        raise UsageError(f"column {name}: {spec} cannot be kept in a table")
    return Column(name, values,
                  missing if missing is not None and missing.any() else None,
                  spec=spec)


def from_categories(name: str, series: Any, missing: np.ndarray) -> Column:
    """The values, and the list of categories if the note has room for it."""
    kept = series.cat.categories
    column = from_series(name, kept.to_series())
    column.spec = f"category|{column.spec}"
    column.values = (column.values[series.cat.codes.to_numpy()] if len(kept) else
                     np.zeros(len(series), column.values.dtype))
    column.missing = missing if missing.any() else None
    listed = [kept.tolist(), bool(series.cat.ordered)]
    with contextlib.suppress(TypeError):  # JSON has no timestamps
        if len(json.dumps(listed)) <= CATEGORIES_MAX:
            column.categories = listed
    if column.categories is None and listed[1]:
        notify(f"column {name}: the order of its categories is not stored; restore "
               "it with cat.set_categories")
    return column


def from_series(name: str, series: Any) -> Column:
    """A column of a pandas frame."""
    dtype = series.dtype
    spec = str(dtype)
    if isinstance(dtype, np.dtype):
        return from_array(name, series.to_numpy())
    if spec.startswith("datetime64[") and hasattr(dtype, "tz"):
        zone = zone_name(dtype.tz)
        column = from_array(name, series.dt.tz_convert("UTC").dt.tz_localize(
            None).to_numpy(), spec=f"datetime64[{dtype.unit}, {zone}]")
        offset = OFFSET.fullmatch(zone)
        column.zone = offset[1] if offset else "UTC"
        return column
    missing = series.isna().to_numpy(dtype=bool)
    if spec == "category":
        return from_categories(name, series, missing)
    plain = getattr(dtype, "numpy_dtype", None)
    if plain is not None and plain.kind in "biuf":
        if spec.endswith("[pyarrow]"):  # whose "float" has 32 bits
            spec = f"{plain}[pyarrow]"
        return from_array(name, series.to_numpy(dtype=plain, na_value=0),
                          missing, spec)
    if getattr(dtype, "kind", "") == "O":
        return from_objects(name, series.to_numpy(dtype=object), spec)
    raise UsageError(f"column {name}: {spec} cannot be kept in a table")


def from_polars(name: str, series: Any) -> Column:
    """A column of a polars frame, without pyarrow."""
    missing = series.is_null().to_numpy()
    kind = str(series.dtype)
    if kind.startswith(("String", "Categorical", "Enum")):
        texts = np.empty(len(series), object)
        texts[:] = series.cast(sys.modules["polars"].String).to_list()
        return from_objects(name, texts, "")
    zone = getattr(series.dtype, "time_zone", None)
    if zone is not None:
        series = series.dt.convert_time_zone("UTC").dt.replace_time_zone(None)
    if missing.any() and series.dtype.is_integer():
        series = series.fill_null(0)
    elif missing.any() and kind == "Boolean":
        series = series.fill_null(False)
    column = from_array(name, series.to_numpy(), missing)
    if zone is not None:
        column.zone = "UTC"
        column.spec = column.spec.replace("]", f", {zone}]")
    return column


def to_array(name: str, values: Any) -> np.ndarray:
    """Of a list, or of whatever NumPy takes."""
    if isinstance(values, np.ndarray):
        return values
    try:
        found = np.asarray(values)
        # NumPy makes "1" of a 1 among texts, and "None" of None.
        is_altered = found.dtype.kind in "US" or (
            found.dtype.kind == "f" and isinstance(values, (list, tuple)) and
            (np.abs(found) >= 2. ** 53).any())
        return np.asarray(values, object) if is_altered else found
    except ValueError as error:
        raise UsageError(f"column {name}: {error}") from None


# ---- whole frames -----------------------------------------------------------

def from_pandas(frame: Any) -> tuple[list[Column], Note]:
    parts = []
    index = frame.index
    if type(index).__name__ != "RangeIndex" or index.name is not None or (
            index.start, index.step) != (0, 1):
        if type(index).__name__ == "MultiIndex":
            parts = [(index.names[i], index.get_level_values(i))
                     for i in range(index.nlevels)]
        else:
            parts = [(index.name, index)]
        parts = [(name, level.to_series()) for name, level in parts]
    count = len(parts)
    parts += [(frame.columns[i], frame.iloc[:, i])
              for i in range(frame.shape[1])]
    labels = [name for name, _ in parts]
    columns = [from_series(name, series)
               for name, (_, series) in zip(stored_names(labels, count), parts)]
    note = make_note(columns, labels, count)
    note.freq = getattr(index, "freqstr", None)
    if any(name is not None for name in frame.columns.names):
        note.levels = [pack_label(name) for name in frame.columns.names]
    return columns, note


def from_arrow(table: Any) -> Any:
    """A pandas frame that rounds no integer where others are missing."""
    import pandas
    if hasattr(table, "read_all"):  # a stream of batches
        table = table.read_all()
    kinds = {"bool": "boolean"}
    for bits in (8, 16, 32, 64):
        kinds[f"int{bits}"], kinds[f"uint{bits}"] = f"Int{bits}", f"UInt{bits}"

    def own_type(kind: Any) -> Any:
        name = kinds.get(str(kind))
        return name and pandas.api.types.pandas_dtype(name)

    return table.to_pandas(types_mapper=own_type, date_as_object=False)


def is_series(values: Any) -> bool:
    """A pandas Series whose zone, nulls or categories an array would lose."""
    dtype = getattr(values, "dtype", None)
    return hasattr(values, "iloc") and (
        hasattr(dtype, "tz") or hasattr(dtype, "categories") or
        getattr(dtype, "numpy_dtype", np.dtype(object)).kind in "biu")


def columns_of(frame: Any) -> tuple[list[Column], Note]:
    """A frame of pandas or polars, a dict, or an array with named fields."""
    module = type(frame).__module__.split(".")[0]
    if module == "pandas":
        return from_pandas(frame.to_frame() if hasattr(frame, "to_frame") and
                           frame.ndim == 1 else frame)
    if module == "polars":
        names = list(frame.columns)
        columns = [from_polars(name, frame[old])
                   for name, old in zip(stored_names(names), names)]
        return columns, make_note(columns, names, 0)
    if module == "pyarrow":
        return from_pandas(from_arrow(frame))
    if isinstance(frame, np.ndarray) and frame.dtype.names:
        frame = {name: frame[name] for name in frame.dtype.names}
    if not hasattr(frame, "items"):
        raise UsageError(f"{type(frame).__name__} is no table: give a frame, or "
                         "a dict of columns")
    names, arrays = list(frame), list(frame.values())
    columns = [from_series(name, array) if is_series(array) else
               from_array(name, to_array(name, array))
               for name, array in zip(stored_names(names), arrays)]
    return columns, make_note(columns, names, 0)


# ---- to pandas --------------------------------------------------------------

def to_texts(pandas: Any, texts: np.ndarray, spec: str) -> Any:
    known = spec in ("object", "str", "string") or spec.startswith("string[")
    try:
        return pandas.Series(texts, dtype=spec if known else None)
    except UnicodeEncodeError:  # strings backed by Arrow cannot hold surrogates
        return pandas.Series(texts, dtype=object)


def to_times(pandas: Any, values: np.ndarray, spec: str, zone: Optional[str]) -> Any:
    series = pandas.Series(values)
    zone = spec_zone(spec) if spec.startswith("datetime64[") else zone
    if zone is None:
        return series
    series = series.dt.tz_localize("UTC")
    try:
        return series.dt.tz_convert(zone)
    except (KeyError, ValueError):
        notify(f"unknown time zone {zone}; the timestamps are returned in UTC")
        return series


def to_categories(pandas: Any, series: Any, listed: Optional[list[Any]]) -> Any:
    """Appended values that are not among the listed categories follow them."""
    found = series.astype("category")
    if listed is None:
        return found
    known = set(listed[0])
    new = [one for one in found.cat.categories.tolist() if one not in known]
    kept = pandas.Index(listed[0] + new,
                        dtype=getattr(series.dtype, "numpy_dtype", series.dtype))
    if not listed[1] and new and kept[:len(known)].is_monotonic_increasing:
        kept = kept.sort_values()
    codes = np.append(kept.get_indexer(found.cat.categories), -1)
    return pandas.Series(pandas.Categorical.from_codes(
        codes[found.cat.codes.to_numpy()], kept, listed[1]))


def to_series(pandas: Any, array: np.ndarray, name: str,
              zone: Optional[str]) -> Any:
    """With pandas' own types where a cell is missing or a time has a zone."""
    missing = np.ma.getmaskarray(array)
    values = np.ma.getdata(array)
    kind = values.dtype.kind
    if kind == "O":
        texts = values.copy()
        texts[missing] = None
        return to_texts(pandas, texts, "object" if numpy_type(name) else name)
    if kind == "M":
        return to_times(pandas, values, name, zone)
    if kind in "biu" and (missing.any() or name[:1] in "IUb" and
                          name not in ("", "bool", "bool[pyarrow]")):
        wide = ("boolean" if kind == "b" else
                values.dtype.name.replace("i", "I", 1).replace("u", "U", 1))
        make = (pandas.arrays.BooleanArray if wide == "boolean"
                else pandas.arrays.IntegerArray)
        return pandas.Series(make(values.copy(), missing.copy()))
    if name.startswith("Float"):
        return pandas.Series(pandas.arrays.FloatingArray(values.copy(),
                                                         missing.copy()))
    return pandas.Series(values)


def to_pandas(names: list[str], arrays: dict[str, np.ndarray],
              zones: dict[str, Optional[str]], note: Note) -> Any:
    """A frame; with its index, if it had one and all of it is here."""
    import pandas
    series, labels = [], []
    for i, (name, spec) in enumerate(zip(names, note.specs)):
        one = to_series(pandas, arrays[name], spec.removeprefix("category|"),
                        zones[name])
        series.append(to_categories(pandas, one, note.categories.get(i))
                      if spec.startswith("category|") else one)
        labels.append(unpack_label(pandas, note.labels.get(i, note.names.get(i, name))))
    rows = len(series[0]) if series else 0
    frame = pandas.DataFrame(dict(enumerate(series[note.index:])),
                             index=pandas.RangeIndex(rows))
    try:
        frame.columns = pandas.Index(labels[note.index:])
    except UnicodeEncodeError:  # as in to_texts
        frame.columns = pandas.Index(labels[note.index:], object)
    if len(note.levels) == frame.columns.nlevels:
        frame.columns.names = [unpack_label(pandas, name) for name in note.levels]
    if note.index == 1:
        frame.index = pandas.Index(series[0]).rename(labels[0])
        if note.freq is not None:
            with contextlib.suppress(ValueError):  # appended rows may break it
                frame.index.freq = note.freq
    elif note.index > 1:
        frame.index = pandas.MultiIndex.from_arrays(
            series[:note.index], names=labels[:note.index])
    return frame
