"""streams.py: tables as batches of Arrow rows, read from and written to .qres files."""

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from importlib.util import find_spec
from typing import Any, Optional

from ._native import lib
from .arrow import Producer, require
from .arrow_writing import batch_reader, source_for_copy
from .errors import ColumnError, DataError, QresError
from .row_times import time_for_copy, with_time_metadata
from .table_files import Reader
from .tables import Table

BATCH_CELLS = 1 << 19
# The library keeps a text input of up to a quarter of this in memory.
MEMORY_MAX = 1 << 27
# Limits the batches that the library holds back to merge their dictionaries.
WRITE_MEMORY_MAX = 1 << 25


@dataclass
class Stream:
    """A table that can be read in batches."""

    name: str  # of its file, for messages
    schema: Any
    batches: Callable[[], Iterator[Any]]
    time: Optional[str] = None  # the option for a .qres output


def batch_rows(column_count: int) -> int:
    return max(min(BATCH_CELLS // max(column_count, 1), 1 << 16), 1)


def find_columns(name: str, names: Sequence[str],
                 wanted: Optional[Sequence[str]]) -> list[int]:
    """The positions of the wanted columns; by default, of all."""
    for one in wanted or ():
        if one not in names:
            raise ColumnError(f'{name}: unknown column "{one}"; available columns: '
                              + ", ".join(names))
    return list(range(len(names)) if wanted is None else map(names.index, wanted))


def write_table(stream: Stream, path: str, level: Optional[str], replace: bool,
                threads: Optional[int], is_staged: bool = False) -> int:
    """Writes a .qres file and returns the number of rows."""
    count = 0

    def counted_batches() -> Iterator[Any]:
        nonlocal count
        for batch in stream.batches():
            count += batch.num_rows
            yield batch

    with batch_reader(stream.schema, counted_batches()) as reader:
        try:
            source, listed_time = source_for_copy(reader)
            source.write(
                path, lib.QRES_REPLACE if replace else lib.QRES_NEW, level, None,
                threads, None, WRITE_MEMORY_MAX, stream.time or listed_time, is_staged)
        except QresError as error:
            problem, _, remedy = str(error).partition(": ")[2].partition("; ")
            if problem.startswith("column "):
                cast = f"{remedy}, or " if "the decimal" in problem else ""
                raise DataError(f"{stream.name}: {problem}; {cast}select the other "
                                "columns with columns=") from error
            raise
    return count


def with_units(schema: Any, file: Reader, names: list[str]) -> Any:
    """Units become the field metadata "unit", which the library reads back."""
    fields = []
    for field, name in zip(schema, names):
        unit = file.fields[file.places[name]].unit
        fields.append(field.with_metadata({**(field.metadata or {}),
                                           b"unit": unit.encode()}) if unit else field)
    return require("pyarrow").schema(fields, schema.metadata)


def with_pandas_metadata(schema: Any, file: Reader, names: list[str]) -> Any:
    """Describes the index and types of a frame from `qres.write` for pyarrow."""
    pyarrow, index = require("pyarrow"), file.note.index
    if not (file.note.is_python and find_spec("pandas")) or names[:index] != [
            field.name for field in file.fields[:index]]:
        return schema
    frame = Table([file]).read(names, rows=slice(0, 1)).to_pandas()
    frame.attrs = {}  # the schema has them as JSON
    with contextlib.suppress(ValueError, TypeError, NotImplementedError):
        found = pyarrow.Schema.from_pandas(frame, preserve_index=bool(index))
        found = found.with_metadata({**(schema.metadata or {}), **found.metadata})
        count = len(found) - index  # pyarrow puts the index last
        return pyarrow.schema([field.with_name(name) for field, name in zip(
            schema, found.names[count:] + found.names[:count])], found.metadata)
    return schema


def read_table(file: Reader, names: list[str], name: str) -> Stream:
    """A stream of some columns, which can be read more than once."""
    pyarrow, table = require("pyarrow"), Table([file])
    selection = table.read(names)._selection()

    def open_reader() -> Any:
        return pyarrow.RecordBatchReader.from_stream(
            Producer(selection.native_stream()))

    def native_batches() -> Iterator[Any]:
        try:
            with file.calls.raising():
                for batch in open_reader():
                    yield pyarrow.RecordBatch.from_arrays(batch.columns, schema=schema)
        except pyarrow.ArrowInvalid as error:
            raise DataError(str(error)) from error

    def converted_batches() -> Iterator[Any]:
        step = batch_rows(len(names))
        for first in range(0, file.row_count, step):
            part = table.read(names, rows=slice(first, first + step)).to_arrow()
            try:
                yield from part.rename_columns(schema.names).cast(schema).to_batches()
            except pyarrow.ArrowInvalid as error:
                raise DataError(f"{name}: appended rows do not fit the type of their "
                                f"column ({error}); convert the file to CSV") from error

    is_native = selection.is_native()
    schema = (open_reader() if is_native else
              table.read(names, rows=slice(0, 1)).to_arrow()).schema
    schema = with_pandas_metadata(with_units(schema, file, names), file, names)
    time = time_for_copy(file, names)
    schema = with_time_metadata(schema, time)
    return Stream(name, schema, native_batches if is_native else converted_batches,
                  time)
