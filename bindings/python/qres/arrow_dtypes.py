"""arrow_dtypes.py: pandas columns of the type ArrowDtype, to a file and back.

Their flavor is "arrow:" followed by the Arrow type as pyarrow prints it.
"""

import contextlib
import re
import sys
from dataclasses import replace
from typing import Any

import numpy as np

from .arrow import flat_batch, require
from .casting import Array, with_none
from .columns import Column
from .logical import Logical
from .values import SCALE_MAX, as_objects, from_array, from_logical, reject
from .zones import portable_zone


def from_arrow_values(name: str, array: Any) -> Column:
    """A column of a pyarrow array that is not a dictionary."""
    import pyarrow
    kind, text = array.type, str(array.type)
    missing = array.is_null().to_numpy(zero_copy_only=False)
    if re.match(r"(large_|fixed_size_)?(string|binary)|decimal|null", text):
        logical = Logical("binary" if "binary" in text else "plain")
        if text.startswith("decimal"):
            logical = Logical("decimal", precision=kind.precision, scale=kind.scale)
            if not 0 <= kind.scale <= SCALE_MAX:
                reject(name, f"the type {text}, whose scale is not 0 to {SCALE_MAX}")
        objects = np.ma.MaskedArray(as_objects(array.to_pylist()), missing)
        return from_logical(name, objects, logical)
    if re.match(r"time(32|64)", text):
        counts = array.view(f"int{kind.bit_width}").fill_null(0).to_numpy()
        return Column(name, counts.astype("i8"), missing,
                      logical=Logical("clock", kind.unit))
    if re.match(r"bool|u?int\d", text):
        array = array.fill_null(pyarrow.scalar(0).cast(kind))
    elif not re.match(r"halffloat|float|double|date|timestamp|duration", text):
        reject(name, f"the type {text}")
    values = array.to_numpy(zero_copy_only=False)
    if text.startswith("date"):
        days = values.astype("M8[D]")
        values = days if np.array_equal(days[~missing], values[~missing]) else values
    column = from_array(name, np.ma.MaskedArray(values, missing))
    if getattr(kind, "tz", None):
        column.zone = portable_zone(kind.tz)
    return column


def from_arrow_dtype(name: str, series: Any) -> Column:
    import pyarrow
    array = series.array.__arrow_array__().combine_chunks()
    if pyarrow.types.is_dictionary(array.type):
        listed = from_arrow_values(name, array.dictionary.drop_null().unique())
        column = from_arrow_values(name, array.dictionary_decode())
        if listed.kind == column.kind:
            column.categories = listed.values
            column.logical = replace(column.logical, is_ordered=array.type.ordered)
    else:
        column = from_arrow_values(name, array)
    column.flavor = f"arrow:{array.type}"
    return column


def is_nested(values: Any) -> bool:
    """Whether a pandas column or type consists of structs or fixed-size lists."""
    kind = getattr(getattr(values, "dtype", values), "pyarrow_dtype", "")
    return str(getattr(kind, "storage_type", kind)).startswith(
        ("struct<", "fixed_size_list<"))


def flat_series(label: Any, series: Any) -> list[tuple[Any, Any]]:
    """The labels and series that the library makes of a column."""
    if not is_nested(series):
        return [(label, series)]
    pandas = sys.modules["pandas"]
    flat = flat_batch(require("pyarrow").record_batch(
        [pandas.array(series).__arrow_array__().combine_chunks()], [str(label)]))
    return [(name, pandas.Series(pandas.arrays.ArrowExtensionArray(values),
                                 getattr(series, "index", None), name=name))
            for name, values in zip(flat.schema.names, flat.columns)]


def parse_type(pyarrow: Any, text: str) -> Any:
    if found := re.fullmatch(r"timestamp\[(\w+), tz=(.*)\]", text):
        return pyarrow.timestamp(found[1], found[2])
    if found := re.fullmatch(r"(decimal\d+)\((\d+), (\d+)\)", text):
        return getattr(pyarrow, found[1])(int(found[2]), int(found[3]))
    if found := re.fullmatch(r"fixed_size_binary\[(\d+)\]", text):
        return pyarrow.binary(int(found[1]))
    if found := re.fullmatch(r"dictionary<values=(.*), indices=(\w+), ordered=(.)>",
                             text):
        return pyarrow.dictionary(found[2], parse_type(pyarrow, found[1]),
                                  found[3] == "1")
    return pyarrow.type_for_alias(text)


def to_arrow_values(pyarrow: Any, array: Array, kind: Any) -> Any:
    values, mask = np.ma.getdata(array), np.ma.getmaskarray(array)
    if values.dtype.kind == "O":
        return pyarrow.array(with_none(array).tolist(), kind)
    if pyarrow.types.is_time(kind):
        counts = pyarrow.array(values.view("i8"), mask=mask)
        return counts.cast(f"int{kind.bit_width}").view(kind)
    found = pyarrow.array(values, mask=mask)
    return found if values.dtype.kind in "iuf" else found.cast(kind)  # may be wider


def to_arrow_dtype(pandas: Any, array: Array, text: str, categories: Any) -> Any:
    """A Series; None without pyarrow, or if appended rows do not fit the type."""
    with contextlib.suppress(ImportError, AttributeError, TypeError, ValueError,
                             NotImplementedError):
        import pyarrow
        kind = parse_type(pyarrow, text)
        if pyarrow.types.is_date(getattr(kind, "value_type", kind)) and (
                array.dtype != "M8[D]"):
            return None  # merged with timestamps, which a cast would truncate
        if pyarrow.types.is_dictionary(kind):
            import pyarrow.compute
            values = to_arrow_values(pyarrow, array, kind.value_type)
            listed = pyarrow.concat_arrays([
                to_arrow_values(pyarrow, array[:0] if categories is None
                                else categories, kind.value_type),
                values.drop_null()]).unique()
            found = pyarrow.DictionaryArray.from_arrays(
                pyarrow.compute.index_in(values, listed).cast(kind.index_type), listed,
                ordered=kind.ordered)
        else:
            found = to_arrow_values(pyarrow, array, kind)
        return pandas.Series(pandas.arrays.ArrowExtensionArray(found))
    return None
