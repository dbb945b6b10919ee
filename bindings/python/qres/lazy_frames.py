"""lazy_frames.py: lazy frames and iterators of frames as one Arrow stream."""

import contextlib
import itertools
import sys
from collections.abc import Iterable, Iterator
from typing import Any, Optional

import numpy as np

from .arrow import Producer, require
from .arrow_writing import Source, batch_reader, is_arrow, is_polars
from .categories import common_order
from .errors import UsageError, notify
from .frames import has_range_index, is_pandas, split_axis
from .xarray_frames import flatten, is_xarray, units_of

DECIMAL_DIGITS = 18  # the most that always fit into 64 bits
UNNAMED_INDEX = "__index_level_0__"  # as pyarrow calls it


def is_dask(frame: Any) -> bool:
    return hasattr(type(frame), "map_partitions") and hasattr(type(frame), "nlargest")


def with_units(table: Any, units: dict[str, str]) -> Any:
    return table.cast(require("pyarrow").schema([
        one.with_metadata({"unit": units[one.name]}) if one.name in units else one
        for one in table.schema], table.schema.metadata))


def to_table(frame: Any, has_index: bool = False) -> Any:
    """With `has_index`, earlier frames have stored an unnamed index."""
    pyarrow = require("pyarrow")
    if is_xarray(frame):
        frame, pairs = flatten(frame)
        if any(owner and key not in ("units", None) for (owner, key), _ in pairs):
            notify("an iterator stores no attrs of variables except their units; to "
                   "keep them, pass each dataset to qres.append")
        return with_units(to_table(frame), units_of(pairs))
    if isinstance(frame, dict):
        arrays, index, pairs = split_axis(frame)
        if index is not None:
            frame = sys.modules["pandas"].DataFrame({
                key: getattr(one, "array", one) for key, one in arrays.items()}, index)
            return with_units(to_table(frame), units_of(pairs))
    if is_pandas(frame):
        return pyarrow.Table.from_pandas(
            frame.to_frame() if frame.ndim == 1 else frame,
            preserve_index=has_index or not has_range_index(frame))
    if is_polars(frame) and hasattr(frame, "collect"):
        frame = frame.collect()
    if not (hasattr(type(frame), "__arrow_c_stream__") or isinstance(frame, dict)):
        raise TypeError(f"expected a data frame, but got {type(frame).__name__}")
    return pyarrow.table(frame if isinstance(frame, dict)
                         else Producer(Source(frame).capsule))


def type_class(data_type: Any) -> Optional[str]:
    """Arrow would also cast between these classes, such as from numbers to strings."""
    types = require("pyarrow").types
    if types.is_dictionary(data_type):
        return type_class(data_type.value_type)
    if types.is_integer(data_type) or types.is_floating(data_type):
        return "number"
    if types.is_decimal(data_type):
        return "decimal"
    if types.is_timestamp(data_type):
        return "instant" if data_type.tz else "local time"
    return "string" if "string" in str(data_type) else None


def fit_column(column: Any, field: Any) -> Any:
    if column.type == field.type:
        return column
    if column.null_count == len(column):
        return require("pyarrow").nulls(len(column), field.type)
    with contextlib.suppress(ValueError, NotImplementedError):
        if type_class(field.type) == (type_class(column.type) or "other"):
            cast = column.cast(field.type)
            # A safe cast still rounds to narrower floats.
            if str(field.type) not in ("float", "halffloat") or np.array_equal(
                    cast, column, equal_nan=True):
                return cast
    raise ValueError(f'column "{field.name}" has type {column.type}, whose values do '
                     f"not fit the earlier type {field.type}; give it one type in all "
                     "frames, for example with dtype= of read_csv")


def file_type(first: Any) -> Any:
    """Leaves room for later frames where Arrow derives a type from the values."""
    pyarrow = require("pyarrow")
    if pyarrow.types.is_dictionary(first):
        return pyarrow.dictionary(pyarrow.int32(), first.value_type, first.ordered)
    if pyarrow.types.is_decimal(first) and first.precision < DECIMAL_DIGITS:
        return pyarrow.decimal128(DECIMAL_DIGITS, first.scale)
    return pyarrow.string() if first == "null" else first  # as Dask assumes for objects


def file_schema(first: Any) -> Any:
    return require("pyarrow").schema(
        [field.with_type(file_type(field.type)) for field in first], first.metadata)


def fit_table(table: Any, schema: Any) -> Any:
    if UNNAMED_INDEX in set(table.column_names) - set(schema.names):
        raise ValueError("it has an unnamed index, but earlier frames have none; drop "
                         "it with reset_index(drop=True), or name it in all frames")
    if sorted(table.column_names) != sorted(schema.names):
        raise ValueError(f"expected the columns {', '.join(schema.names)}, but got "
                         + ", ".join(table.column_names))
    if table.column_names != schema.names:
        table = table.select(schema.names)
    for new, old in zip(table.schema, schema):
        if len({(one.metadata or {}).get(b"unit") for one in (new, old)} - {None}) > 1:
            raise ValueError(f'column "{new.name}" has another unit than in earlier '
                             "frames; convert it")
    return require("pyarrow").table(list(map(fit_column, table.columns, schema)),
                                    schema=schema)


def uniform_tables(frames: Iterable[Any]) -> Iterator[Any]:
    """At least one Arrow table. The first frame with rows decides the schema."""
    schema: Any = None
    table = None
    orders: dict[str, list[list[Any]]] = {}
    for number, frame in enumerate(frames, 1):
        try:
            table = to_table(frame, bool(schema) and UNNAMED_INDEX in schema.names)
            if not table.num_rows:
                continue
            schema = schema or file_schema(table.schema)
            table = fit_table(table, schema)
        except (TypeError, ValueError, NotImplementedError) as error:
            raise UsageError(f"frame {number} of the stream: {error}") from error
        for name, column in zip(table.column_names, table.columns):
            if getattr(column.type, "ordered", False):
                listed = column.chunk(0).dictionary.to_pylist()
                if listed not in orders.setdefault(name, []):
                    orders[name].append(listed)
        yield table
    for name, lists in orders.items():
        common_order(f"column {name}", lists, is_fixed=True)
    if table is None:
        raise UsageError("the iterator yielded no frame; a table requires columns")
    if schema is None:
        yield table


def as_stream(frame: Any) -> contextlib.AbstractContextManager[Any]:
    """Yields a stream that computes the rows on demand; other frames are unchanged."""
    if is_polars(frame) and hasattr(frame, "collect"):
        return contextlib.nullcontext(
            frame.collect_batches(lazy=True) if hasattr(frame, "collect_batches")
            else frame.collect())
    if is_dask(frame):
        frame = (partition.compute() for partition in frame.to_delayed())
    if is_arrow(frame) or not isinstance(frame, Iterator):
        return contextlib.nullcontext(frame)
    tables = uniform_tables(frame)
    first = next(tables)
    return batch_reader(first.schema, itertools.chain.from_iterable(
        table.to_batches() for table in itertools.chain([first], tables)))
