"""polars_scan.py: a table as a lazy polars frame."""

import atexit
import contextlib
import functools
import importlib
import time
import weakref
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Optional

import numpy as np

from .arrow import origin_item, read_batches, require
from .arrow_reading import Request, Selection, export
from .errors import DataError
from .fields import Field
from .polars_frames import polars_zone, to_polars
from .polars_predicates import extract_clauses
from .pushdown import Clause
from .table_files import Choice, Reader
from .tables import Table, open_table

if TYPE_CHECKING:
    import polars

COLUMN_BATCHES_MAX = 8  # per frame, which costs about as much as decoding one
RUNNING: "weakref.WeakSet[Any]" = weakref.WeakSet()  # generators that polars holds
register_once = functools.cache(atexit.register)


def wait_for_scans() -> None:
    """A thread of polars reads on after `head`, and aborts Python if it is exiting."""
    idle = 0
    for _ in range(1000):
        time.sleep(0.005)
        idle = 0 if any(one.gi_running for one in list(RUNNING)) else idle + 1
        if idle >= (20 if RUNNING else 4):
            return


def read_eagerly(reader: Reader, choice: Choice) -> Any:
    return to_polars(Selection(reader, choice))


@functools.cache
def plain_types(polars: Any) -> dict[Any, Any]:
    """By NumPy type."""
    names = ["Float32", "Float64", *(f"{sign}Int{bits}" for sign in ("", "U")
                                     for bits in (8, 16, 32, 64))]
    return {np.dtype(name.lower()): getattr(polars, name)() for name in names} | {
        np.dtype(object): polars.String()}


def plain_dtype(polars: Any, reader: Reader, field: Field) -> Any:
    """The type of an ordinary column, without asking the library; or else None."""
    if (field.logical.type != "plain" or field.categories is not None
            or origin_item(field.logical.origin, "type") not in (None, "u", "U", "vu")
            or reader.has_noted_type(field.name)):
        return None
    if field.dtype.kind != "M":
        return plain_types(polars).get(field.dtype)
    unit, step = np.datetime_data(field.dtype)
    return (polars.Datetime(unit, polars_zone(polars, field.zone))
            if unit in ("ns", "us", "ms") and step == 1 else None)


def table_schema(polars: Any, reader: Reader) -> dict[str, Any]:
    schema = {field.name: plain_dtype(polars, reader, field) for field in reader.fields}
    if others := [name for name, dtype in schema.items() if dtype is None]:
        schema.update(read_eagerly(reader, Choice(others, end=0)).schema)
    for name in others:
        if isinstance(schema[name], (polars.Enum, polars.Null)) and (
                name in reader.open_ended):
            schema[name] = read_eagerly(reader, Choice([name])).dtypes[0]
    return schema


def cast_column(polars: Any, path: str, series: Any, dtype: Any) -> Any:
    if series.null_count() == len(series):
        return polars.Series(dtype=dtype).clear(len(series))
    with contextlib.suppress(polars.exceptions.PolarsError):
        cast = series.cast(dtype)
        if not series.dtype.is_integer() or cast.cast(series.dtype).equals(series):
            return cast
    raise DataError(f"{path}: column \"{series.name}\" has a value that does not "
                    f"fit {dtype}, the common type of all files; read the files "
                    "separately")


class Scan:
    """The source that polars calls for each execution of the frame.

    To count rows, polars requests the narrowest column. The source therefore starts
    with `filler`, a column of the null type that the frame drops.
    """

    def __init__(self, reader: Reader) -> None:
        self.reader = reader
        self.schema = table_schema(importlib.import_module("polars"), reader)
        self.filler = "_row"
        while self.filler in self.schema:
            self.filler += "_"

    def __call__(self, columns: Optional[list[str]], predicate: Any,
                 row_limit: Optional[int], batch_size: Optional[int]) -> Iterator[Any]:
        register_once(wait_for_scans)
        RUNNING.add(frames := self.run(columns, predicate, row_limit))
        return frames

    def fill(self, polars: Any, count: int) -> Any:
        return polars.Series(self.filler, dtype=polars.Null).clear(count)

    def run(self, columns: Optional[list[str]], predicate: Any,
            row_limit: Optional[int]) -> Iterator[Any]:
        polars = importlib.import_module("polars")
        declared = [self.filler, *self.schema] if self.schema else []
        wanted = declared if columns is None else columns
        if wanted == [self.filler] and predicate is None and row_limit is None:
            yield self.fill(polars, self.reader.count_rows()).to_frame()
            return
        tested: list[str] = []
        clauses: tuple[Clause, ...] = ()
        if predicate is not None:
            tested = predicate.meta.root_names()
            if row_limit is None:  # the limit counts rows before the predicate
                clauses = extract_clauses(polars, predicate, self.schema)
        names = [name for name in dict.fromkeys([*wanted, *tested])
                 if name != self.filler] or list(self.schema)[:1]
        dtypes = [self.schema[name] for name in names]
        count = 1 if row_limit is not None or not names else max(
            COLUMN_BATCHES_MAX // len(names), 1)
        for frame in read_groups(polars, self.reader, Choice(
                names, end=self.reader.row_count, clauses=clauses), count):
            if frame.dtypes != dtypes:
                frame = polars.DataFrame({
                    name: cast_column(polars, self.reader.path, frame[name], dtype)
                    for name, dtype in zip(names, dtypes)})
            if row_limit is not None:
                frame = frame.head(row_limit)
                row_limit -= len(frame)
            if predicate is not None:
                frame = frame.filter(predicate)
            if self.filler in wanted:
                frame = frame.hstack([self.fill(polars, len(frame))])
            yield frame if names == wanted else frame[wanted]
            if row_limit == 0:
                return


def read_groups(polars: Any, reader: Reader, choice: Choice,
                batch_count: int) -> Iterator[Any]:
    if any(map(reader.has_noted_type, choice.names)):
        for _, first, end in reader.row_groups(choice):
            yield read_eagerly(reader, Choice(choice.names, first=first, end=end))
        return
    requests = [Request(str(i), polars_zone(polars, reader.field(name).zone),
                        is_for_polars=True, is_plain=True)
                for i, name in enumerate(choice.names)]
    for batch in read_batches(export(reader, choice, requests), reader.calls,
                              batch_count):
        frame = polars.DataFrame(batch)
        frame.columns = choice.names
        yield frame


def scan_polars(source: Any, **options: Any) -> "polars.LazyFrame":
    """Returns a lazy polars frame that reads only what a query needs.

    Column selections, row limits and comparisons with constants are pushed down, so
    other columns and row groups are not read. Rows are streamed by row group.

    Args:
        source: Anything that `qres.open` accepts, or a `Table`.
        **options: Keyword arguments of `qres.open`. `threads` defaults to the size of
            the thread pool of polars.

    Returns:
        A lazy frame of the rows that the files have now.

    Raises:
        ImportError: polars is not installed or is too old.
        QresError: The table cannot be opened; see `qres.open`.
    """
    options.setdefault("threads", require("polars").thread_pool_size())
    table = source if isinstance(source, Table) else open_table(source, **options)
    scan = Scan(table._reader.to_end())
    fillers = {scan.filler: require("polars").Null()} if scan.schema else {}
    frame: polars.LazyFrame = importlib.import_module(
        "polars.io.plugins").register_io_source(scan, schema=fillers | scan.schema)
    return frame.drop(list(fillers))
