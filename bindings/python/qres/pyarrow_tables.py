"""pyarrow_tables.py: chosen rows as a pyarrow table."""

from typing import Any

import numpy as np

from .arrow import require
from .arrow_reading import Request, Selection, as_strings, in_units, written_name
from .casting import Array
from .fields import Field
from .row_times import time_for_copy, with_time_metadata


def from_numpy(pyarrow: Any, array: Array, field: Field) -> Any:
    if array.dtype.kind == "O":
        return pyarrow.chunked_array([as_strings(array)], pyarrow.large_string())
    values = in_units(np.ma.getdata(array), ("s", "ms", "us", "ns"))
    found = pyarrow.array(values, mask=np.ma.getmaskarray(array))
    if pyarrow.types.is_timestamp(found.type):
        found = found.cast(pyarrow.timestamp(found.type.unit, field.zone))
    return pyarrow.chunked_array([found])


def encode(pyarrow: Any, column: Any, field: Field, listed: Array) -> Any:
    """A dictionary of the listed categories, followed by the other values."""
    from pyarrow.compute import index_in
    known = (pyarrow.chunked_array([pyarrow.array(listed.tolist(), column.type)])
             if listed.dtype.kind == "O" else from_numpy(pyarrow, listed, field))
    others = column.drop_null().unique().sort()
    values = pyarrow.chunked_array([*known.cast(column.type).chunks, others]).unique()
    bits = next(bits for bits in (8, 16, 32) if len(values) <= 1 << bits - 1)
    indices = index_in(column, values).cast(f"int{bits}")
    return pyarrow.chunked_array([pyarrow.DictionaryArray.from_arrays(
        indices.combine_chunks(), values, ordered=field.logical.is_ordered)])


def to_arrow(selection: Selection) -> Any:
    pyarrow = require("pyarrow")
    arrays, table = selection.read(
        lambda field: Request(written_name(field), field.zone),
        lambda stream: pyarrow.RecordBatchReader.from_stream(stream).read_all())
    exported = iter(() if table is None else zip(table.schema, table.columns))
    fields, columns = [], []
    for name, field in selection.fields.items():
        declared, column = ((None, from_numpy(pyarrow, arrays[name], field))
                            if name in arrays else next(exported))
        if field.categories is not None and not pyarrow.types.is_dictionary(
                column.type):
            declared, column = None, encode(pyarrow, column, field, field.categories)
        # The C interface ends a name at a NUL character.
        fields.append((declared or pyarrow.field(name, column.type)).with_name(
            written_name(field)))
        columns.append(column)
    metadata = None if table is None else table.schema.metadata
    schema = pyarrow.schema(fields, metadata)
    if selection.reader.has_chosen_time():
        schema = with_time_metadata(
            schema, time_for_copy(selection.reader, selection.choice.names))
    return pyarrow.Table.from_arrays(columns, schema=schema)
