"""labels.py: labels and index types of pandas in a form that JSON can hold."""

import contextlib
import datetime
import decimal
import sys
from typing import Any, Callable

import numpy as np

from .errors import notify
from .zones import make_zone, zone_key, zone_library, zone_name

Traits = dict[str, Any]  # of an index, beyond its values and their type


def pack_value(label: Any) -> Any:
    """A JSON scalar, or a dict whose only key names the type; or a TypeError."""
    if isinstance(label, np.datetime64):
        return {"timestamp": [str(label), None]}
    if isinstance(label, np.generic):
        label = label.item()
    kind = type(label).__name__
    if label is None or isinstance(label, (str, int, float)):
        return label
    if kind in ("NAType", "NaTType"):
        return {"null": kind.removesuffix("Type")}
    if isinstance(label, tuple):
        return {"tuple": [pack_value(part) for part in label]}
    if isinstance(label, datetime.datetime):
        return {"timestamp": [label.isoformat(),
                              label.tzinfo and zone_name(label.tzinfo)]}
    if isinstance(label, (datetime.date, datetime.time)):
        return {"date" if isinstance(label, datetime.date) else "time": str(label)}
    if isinstance(label, datetime.timedelta):
        return {"duration": str(label)}
    if isinstance(label, bytes):
        return {"bytes": label.hex()}
    if isinstance(label, decimal.Decimal):
        return {"decimal": str(label)}
    if kind == "Period":
        return {"period": [label.ordinal, label.freqstr]}
    if kind == "Interval":
        return {"interval": [pack_value(label.left), pack_value(label.right),
                             label.closed]}
    raise TypeError(kind)


def pack_label(label: Any) -> Any:
    try:
        return pack_value(label)
    except TypeError:
        notify(f"the column label {label!r} is read back as a string; use a string, "
               "a number, a timestamp or a tuple")
        return str(label)


def unpack_label(pandas: Any, packed: Any) -> Any:
    if not isinstance(packed, dict):
        return packed
    (kind, value), = packed.items()
    if isinstance(value, list):
        value = [unpack_label(pandas, part) for part in value]
    makers: dict[str, Callable[[Any], Any]] = {
        "tuple": tuple, "date": datetime.date.fromisoformat,
        "time": datetime.time.fromisoformat, "duration": pandas.Timedelta,
        "bytes": bytes.fromhex, "decimal": decimal.Decimal,
        "null": lambda name: pandas.NA if name == "NA" else pandas.NaT,
        "period": lambda parts: pandas.Period(ordinal=parts[0], freq=parts[1]),
        "interval": lambda parts: pandas.Interval(*parts),
        "timestamp": lambda parts: pandas.Timestamp(parts[0]).tz_convert(parts[1])
        if parts[1] else pandas.Timestamp(parts[0])}
    return makers.get(kind, str)(value)


# ---- frequencies and ranges -------------------------------------------------

def unpack_freq(pandas: Any, packed: Any) -> Any:
    if isinstance(packed, str):
        return pandas.tseries.frequencies.to_offset(packed)
    name, count, normalize, options = packed
    if name not in pandas.offsets.__all__:
        raise ValueError(name)
    return getattr(pandas.offsets, name)(count, normalize, **{
        key: unpack_label(pandas, value) for key, value in options.items()})


def pack_freq(freq: Any) -> Any:
    """Its alias, or its arguments if the alias omits some, such as holidays."""
    pandas = sys.modules["pandas"]
    with contextlib.suppress(ValueError):
        if unpack_freq(pandas, freq.freqstr) == freq:
            return freq.freqstr
    with contextlib.suppress(TypeError, ValueError):
        packed = [type(freq).__name__, freq.n, freq.normalize, {
            key: pack_value(value) for key, value in freq.kwds.items()
            if key != "calendar"}]
        if unpack_freq(pandas, packed) == freq:
            return packed
    notify(f"the frequency {freq} is not stored; restore it with asfreq")
    return None


def index_traits(index: Any) -> Traits:
    kind = type(index).__name__
    if kind == "RangeIndex":
        return {"range": [index.start, index.stop, index.step]}
    if kind in ("DatetimeIndex", "TimedeltaIndex") and index.freq is not None:
        return {"freq": pack_freq(index.freq)}
    return {}


def apply_traits(pandas: Any, index: Any, traits: Traits) -> Any:
    """Appended or selected rows may no longer be a range or have the frequency."""
    if "range" in traits and index.dtype == "i8":
        step, values = traits["range"][2], index.to_numpy()
        first = int(values[0]) if len(values) else traits["range"][0]
        found = pandas.RangeIndex(first, first + step * len(values), step)
        return found if found.equals(index) else index
    if traits.get("freq") and index.dtype.kind in "mM":
        with contextlib.suppress(TypeError, ValueError):
            index.freq = unpack_freq(pandas, traits["freq"])
    return index


# ---- the types of labels ----------------------------------------------------

def string_flavor(dtype: Any) -> str:
    """Such as str[pyarrow] or string[python]; empty for other types."""
    is_string = type(dtype).__name__ == "StringDtype"
    return f"{dtype.name}[{dtype.storage}]" if is_string else ""


def make_dtype(pandas: Any, name: str) -> Any:
    """Falls back to the strings of an installation that lacks that storage."""
    family, _, storage = name.removesuffix("]").partition("[")
    if family not in ("str", "string"):
        return pandas.api.types.pandas_dtype(name)
    try:
        return pandas.StringDtype(storage or None,
                                  *([np.nan] if family == "str" else []))
    except (ImportError, TypeError, ValueError):
        return pandas.StringDtype() if family == "string" else None


def describe_index(index: Any) -> Traits:
    """All that `make_index` requires besides the labels."""
    dtype, traits = index.dtype, index_traits(index)
    if hasattr(dtype, "categories"):
        return {"categories": pack_index(dtype.categories), "ordered": dtype.ordered}
    if getattr(dtype, "tz", None) is not None:
        return {**traits, "unit": dtype.unit,
                "zone": [zone_key(dtype.tz), zone_library(dtype.tz)]}
    name = str(dtype)
    if name == "string[pyarrow]":  # an ArrowDtype, but pandas parses it as StringDtype
        name = "utf8[pyarrow]"
    return {**traits, "dtype": string_flavor(dtype) or name}


def make_index(pandas: Any, labels: list[Any], traits: Traits) -> Any:
    """Infers the type if the labels do not fit it, as those of other files may not."""
    with contextlib.suppress(ImportError, KeyError, TypeError, ValueError):
        if "categories" in traits:
            categories = unpack_index(pandas, traits["categories"])
            codes = categories.get_indexer(pandas.Index(labels, tupleize_cols=False))
            if all(pandas.isna(labels[i]) for i in np.flatnonzero(codes < 0)):
                return pandas.CategoricalIndex(pandas.Categorical.from_codes(
                    codes, categories, traits["ordered"]))
        dtype = (pandas.DatetimeTZDtype(traits["unit"], make_zone(*traits["zone"]))
                 if "zone" in traits else make_dtype(pandas, traits["dtype"]))
        index = pandas.Index(labels, dtype, tupleize_cols=False)
        if "unit" in traits:  # pandas 2.0 ignores that of the dtype
            index = index.as_unit(traits["unit"])
        if all(pandas.isna(old) is True or old == new
               for old, new in zip(labels, index.tolist())):
            return apply_traits(pandas, index, traits)
    try:
        return pandas.Index(labels)
    except UnicodeEncodeError:  # strings backed by Arrow cannot hold surrogates
        return pandas.Index(labels, object)


def pack_index(index: Any) -> Traits:
    return {**describe_index(index), "labels": [pack_value(one) for one in index]}


def unpack_index(pandas: Any, packed: Traits) -> Any:
    return make_index(pandas, [unpack_label(pandas, one) for one in packed["labels"]],
                      packed)
