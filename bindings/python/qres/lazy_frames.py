"""lazy_frames.py: lazy frames and iterators of frames as one Arrow stream."""

import contextlib
import itertools
from collections.abc import Iterable, Iterator
from typing import Any, Optional

import numpy as np

from .arrow import Producer, require
from .arrow_writing import Source, batch_reader, is_arrow, is_polars
from .errors import UsageError
from .frames import is_pandas

DECIMAL_DIGITS = 18  # the most that always fit into 64 bits


def is_dask(frame: Any) -> bool:
    return hasattr(type(frame), "map_partitions") and hasattr(type(frame), "nlargest")


def has_row_numbers(frame: Any) -> bool:
    """Whether the index of a pandas or Dask frame only numbers the rows."""
    return frame.index.name is None and frame.index.dtype.kind == "i"


def to_table(frame: Any) -> Any:
    pyarrow = require("pyarrow")
    if is_pandas(frame):
        return pyarrow.Table.from_pandas(frame.to_frame() if frame.ndim == 1 else frame,
                                         preserve_index=not has_row_numbers(frame))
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
    if sorted(table.column_names) != sorted(schema.names):
        raise ValueError(f"expected the columns {', '.join(schema.names)}, but got "
                         + ", ".join(table.column_names))
    if table.column_names != schema.names:
        table = table.select(schema.names)
    return require("pyarrow").table(list(map(fit_column, table.columns, schema)),
                                    schema=schema)


def uniform_tables(frames: Iterable[Any]) -> Iterator[Any]:
    """At least one Arrow table. The first frame with rows decides the schema."""
    schema = table = None
    for number, frame in enumerate(frames, 1):
        try:
            table = to_table(frame)
            if not table.num_rows:
                continue
            schema = schema or file_schema(table.schema)
            table = fit_table(table, schema)
        except (TypeError, ValueError, NotImplementedError) as error:
            raise UsageError(f"frame {number} of the stream: {error}") from error
        yield table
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
