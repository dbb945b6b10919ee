"""export_schema.py: gives the files of an exported directory one schema.

Readers of Parquet apply the columns and types of one file to all. The rules are in
spec/inference.md, "Archives in Python".
"""

import csv
import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import IO, Any, Optional
from urllib.parse import unquote

import numpy as np

from .arrow import require
from .arrow_files import parquet_type
from .listing import with_slashes
from .streams import Stream, read_table
from .table_files import Reader

NULL_KEYS = ("NULL", "__HIVE_DEFAULT_PARTITION__")
Columns = dict[str, Any]  # their Arrow types by name; None in CSV


def zone_of(kind: Any) -> Optional[str]:
    return getattr(kind, "tz", None)


def family_of(kind: Any) -> str:
    name = re.split(r"[\d[(<_]", str(kind).removeprefix("large_"))[0]
    if name in ("bool", "int", "uint", "halffloat", "float", "double", "decimal"):
        return "number"
    return "zoned" if zone_of(kind) else "timestamp" if name == "date" else name


def can_cast(own: Any, common: Any) -> bool:
    """Whether the values keep their meaning, as local times would not in a zone."""
    if family_of(own) == "dictionary":
        return can_cast(own.value_type, getattr(common, "value_type", common))
    return family_of(common) in (family_of(own), "string")


def cast_array(array: Any, kind: Any) -> Any:
    pyarrow = require("pyarrow")
    if array.type == kind:
        return array
    if array.null_count == len(array):
        return pyarrow.nulls(len(array), kind)
    if pyarrow.types.is_decimal(array.type) and pyarrow.types.is_floating(kind):
        array = array.cast("string")  # a direct cast gives 0.35000000000000003
    return array.cast(kind)


def common_schema(dataset: Reader, names: list[str]) -> Any:
    """The indices of a dictionary are as wide as any file needs."""
    pyarrow, schema = require("pyarrow"), read_table(dataset, names, "").schema
    for i, (name, field) in enumerate(zip(names, schema)):
        if family_of(field.type) == "dictionary" and name in dataset.open_ended:
            kinds = [read_table(file, [file.listed_name(name)], "").schema.types[0]
                     for file in dataset.files() if name in file.places]
            index = max((one.index_type for one in (field.type, *kinds)
                         if family_of(one) == "dictionary"),
                        key=lambda one: one.bit_width)
            schema = schema.set(i, field.with_type(pyarrow.dictionary(
                index, field.type.value_type, field.type.ordered)))
    return schema


def without_outdated_dtypes(own: Any, fields: list[Any]) -> Any:
    """pandas would cast all files to a dtype such as Int64 in this one's metadata."""
    kept = {field.name for field in fields if field.name in own.names
            and own.field(field.name).type == field.type}
    described = own.pandas_metadata or {}
    outdated = [one for one in described.get("columns", ())
                if one.get("field_name") not in kept
                and re.search(r"^U?Int|^Float|^boolean|pyarrow", one["numpy_type"])]
    for one in outdated:
        one["numpy_type"] = "object"
    return ({**own.metadata, b"pandas": json.dumps(described)} if outdated
            else own.metadata)


def widen_field(field: Any, common: Any, file: Reader) -> Any:
    own, kind = field.type, common.type
    is_empty = field.name in file.places and not file.may_have(field.name, "not null")
    if not is_empty and not can_cast(own, kind):
        kind = own
    return field.with_name(common.name).with_type(kind).with_nullable(
        field.nullable or common.nullable)


def absent_value(path: str, field: Any) -> Any:
    """A null would hide the partition key of the same name."""
    pyarrow = require("pyarrow")
    keys = dict(re.findall(r"([^/=]+)=([^/]*)(?=/)", with_slashes(path)))
    if (text := keys.get(field.name, NULL_KEYS[0])) in NULL_KEYS:
        return pyarrow.nulls(1, field.type)
    if family_of(field.type) == "dictionary":
        return pyarrow.array([unquote(text)]).cast(
            field.type.value_type).dictionary_encode().cast(field.type)
    return pyarrow.array([unquote(text)]).cast(field.type)


def with_strings(schema: Any, names: Sequence[str]) -> Any:
    """For the columns that a user wants as text."""
    pyarrow = require("pyarrow")
    return pyarrow.schema([
        field.with_type(pyarrow.string()) if field.name in names
        and family_of(field.type) != "string" else field for field in schema])


def with_common_schema(stream: Stream, common: Any, file: Reader) -> Stream:
    """Has the columns of `common` in its order and types, and then any others."""
    pyarrow, own = require("pyarrow"), stream.schema
    unmatched = {name.lower(): i for i, name in enumerate(own.names)
                 if name not in common.names}
    places = [own.names.index(name) if name in own.names
              else unmatched.pop(name.lower(), None) for name in common.names]
    fields = [field.with_nullable(True) if place is None
              else widen_field(own.field(place), field, file)
              for place, field in zip(places, common)]
    others = [i for i in range(len(own)) if i not in places]
    fields += map(own.field, others)
    schema = pyarrow.schema(fields, without_outdated_dtypes(own, fields))

    def batches() -> Iterator[Any]:
        for batch in stream.batches():
            firsts = np.zeros(batch.num_rows, "i4")
            yield pyarrow.RecordBatch.from_arrays([
                absent_value(stream.name, field).take(firsts) if place is None
                else cast_array(batch.column(place), field.type)
                for place, field in zip(places + others, schema)], schema=schema)

    return replace(stream, schema=schema, batches=batches)


# ---- files that have been written -------------------------------------------

def read_columns(file: IO[bytes], to: str) -> Columns:
    """Of a CSV, Parquet or Arrow file with the extension `to`."""
    if to == "csv":
        return dict.fromkeys(next(csv.reader([
            file.readline().decode(errors="replace")])))
    import pyarrow.parquet
    schema = (pyarrow.parquet.read_schema(file) if to in ("parquet", "pq") else
              pyarrow.ipc.open_stream(file).schema if to == "arrows" else
              pyarrow.ipc.open_file(file).schema)
    return dict(zip(schema.names, schema.types))


def stored_columns(schema: Any, to: str) -> Columns:
    """What read_columns would return. Parquet lacks some types, such as seconds."""
    import pyarrow.parquet
    if to not in ("parquet", "pq"):
        return dict(zip(schema.names, schema.types))
    sink = pyarrow.BufferOutputStream()
    pyarrow.parquet.ParquetWriter(sink, pyarrow.schema(
        field.with_type(parquet_type(field.type)) for field in schema)).close()
    return read_columns(pyarrow.BufferReader(sink.getvalue()), to)


def find_outdated_type(files: dict[str, Columns], common: Columns) -> Optional[str]:
    """Describes a column that would get another type if its file were written now."""
    for path, columns in files.items():
        for name, own in columns.items():
            if own != (kind := common.get(name, own)) and (
                    can_cast(own, kind)
                    or (family_of(own), family_of(kind)) == ("string", "number")):
                return f'column "{name}" is {own} in {path}, but now has to be {kind}'
    return None


def find_difference(files: dict[str, Columns]) -> Optional[str]:
    """Describes a column in which two files differ, unless they share none."""
    first, expected = next(iter(files.items()), ("", {}))
    for path, columns in files.items():
        for name in expected | columns if expected.keys() & columns.keys() else ():
            if name not in expected or name not in columns:
                return (f'column "{name}" is missing in '
                        f"{path if name in expected else first}")
            if columns[name] != expected[name]:
                return (f'column "{name}" is {expected[name]} in {first}, but '
                        f"{columns[name]} in {path}")
    return None
