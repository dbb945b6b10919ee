"""pyarrow_tables.py: chosen rows as a pyarrow table."""

from typing import Any

import numpy as np

from .arrow import require
from .arrow_reading import Request, Selection, in_units, written_name
from .casting import Array
from .fields import Field


def from_numpy(pyarrow: Any, array: Array, field: Field) -> Any:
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


def unify(pyarrow: Any, columns: list[Any]) -> list[Any]:
    """The columns in a type that holds them all; strings as a last resort."""
    if len({column.type for column in columns}) == 1:
        return columns
    columns = [decode(pyarrow, column) for column in columns]
    try:
        kind = pyarrow.unify_schemas(
            [pyarrow.schema([("", column.type)]) for column in columns],
            promote_options="permissive").types[0]
        return [column.cast(kind) for column in columns]
    except pyarrow.ArrowException:
        return [column.cast(pyarrow.large_string()) for column in columns]


def decode(pyarrow: Any, column: Any) -> Any:
    """Without dictionaries and views, which pyarrow does not promote."""
    is_dictionary = pyarrow.types.is_dictionary(column.type)
    kind = column.type.value_type if is_dictionary else column.type
    kind = {"string_view": pyarrow.large_string(),
            "binary_view": pyarrow.large_binary()}.get(str(kind), kind)
    return pyarrow.chunked_array(
        [chunk.dictionary.cast(kind).take(chunk.indices) if is_dictionary else
         chunk.cast(kind) for chunk in column.chunks], kind)


def concatenate(pyarrow: Any, parts: list[Any]) -> Any:
    """An integer is the row count of a file without the column."""
    columns = {i: part for i, part in enumerate(parts) if not isinstance(part, int)}
    if len({column.type for column in columns.values()}) > 1:
        # A file without values says nothing about the type.
        columns = {i: column for i, column in columns.items()
                   if column.null_count < len(column)} or dict([min(columns.items())])
    columns = dict(zip(columns, unify(pyarrow, list(columns.values()))))
    kind = next(iter(columns.values())).type
    chunks: list[Any] = []
    for i, part in enumerate(parts):
        chunks += columns[i].chunks if i in columns else [
            pyarrow.nulls(part if isinstance(part, int) else len(part), kind)]
    return pyarrow.chunked_array(chunks, kind)


def to_arrow(selection: Selection) -> Any:
    pyarrow = require("pyarrow")
    arrays = selection.arrays()
    parts = list(selection.read(
        [name for name in selection.fields if name not in arrays],
        lambda field: Request(field.name, field.zone),
        lambda stream: pyarrow.RecordBatchReader.from_stream(stream).read_all()))
    found = [(dict(zip(names, table.columns)), len(table)) if names else ({}, table)
             for names, table in parts]
    declared = {name: one for names, table in reversed(parts) if names
                for name, one in zip(names, table.schema)}
    fields, columns = [], []
    for name, field in selection.fields.items():
        column = (from_numpy(pyarrow, arrays[name], field) if name in arrays else
                  concatenate(pyarrow, [own.get(name, rows) for own, rows in found]))
        if field.categories is not None and not pyarrow.types.is_dictionary(
                column.type):
            column = encode(pyarrow, column, field, field.categories)
        first = declared.get(name)
        is_same = first is not None and first.type == column.type
        fields.append(pyarrow.field(
            written_name(field), column.type,
            not is_same or declared[name].nullable or column.null_count > 0,
            declared[name].metadata if is_same else None))
        columns.append(column)
    metadata = next((table.schema.metadata for names, table in parts if names), None)
    return pyarrow.Table.from_arrays(columns, schema=pyarrow.schema(fields, metadata))
