"""polars_scan.py: a table as a lazy polars frame."""

import atexit
import contextlib
import functools
import importlib
import time
import weakref
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Optional

from ._native import lib
from .arrow import origin_item, read_batches, require
from .arrow_reading import Request, Selection, export
from .errors import DataError
from .fields import Field
from .joining import common_field
from .polars_frames import polars_zone, to_polars
from .polars_predicates import extract_clauses
from .pushdown import NANOSECONDS, Clause
from .table_files import Choice, File
from .tables import Table, open_table

if TYPE_CHECKING:
    import polars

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


def read_eagerly(file: File, choice: Choice) -> Any:
    return to_polars(Selection([file], [choice], list(choice.names)))


def plain_dtype(polars: Any, field: Field) -> Any:
    """The type of ordinary floats and timestamps, without asking the library."""
    if (field.logical.type != "plain" or field.categories is not None
            or origin_item(field.logical.origin, "type")):
        return None
    if field.dtype.kind == "f":
        return {4: polars.Float32, 8: polars.Float64}.get(field.dtype.itemsize)
    return next((polars.Datetime(unit, polars_zone(polars, field.zone))
                 for unit in ("ns", "us", "ms") if field.dtype == f"M8[{unit}]"), None)


def file_schema(polars: Any, file: File) -> dict[str, Any]:
    schema = {field.name: plain_dtype(polars, field) for field in file.fields}
    if others := [name for name, dtype in schema.items() if dtype is None]:
        schema.update(read_eagerly(file, Choice(others, end=0)).schema)
    for name, dtype in schema.items():
        # Appended rows may have values that the declared type lacks.
        if isinstance(dtype, (polars.Enum, polars.Null)) and lib.files_may_have_grown(
                file.file):
            schema[name] = read_eagerly(file, Choice([name])).dtypes[0]
    return schema


def common_dtype(polars: Any, dtypes: list[Any]) -> Any:
    """A type for the values of all files; strings as a last resort."""
    if len(dtypes) > 1:
        dtypes = [*dict.fromkeys(one for one in dtypes if one != polars.Null)]
    if len(dtypes) < 2:
        return dtypes[0] if dtypes else polars.Null
    unit = min((getattr(one, "time_unit", "ms") for one in dtypes),
               key=lambda one: NANOSECONDS[one])
    if all(one in (polars.Datetime, polars.Date) for one in dtypes):
        zones = (getattr(one, "time_zone", None) for one in dtypes)
        return polars.Datetime(unit, next(filter(None, zones), None))
    if all(one == polars.Duration for one in dtypes):
        return polars.Duration(unit)
    if all(one.is_numeric() or one == polars.Boolean for one in dtypes):
        return polars.concat([polars.DataFrame(schema={"x": one}) for one in dtypes],
                             how="vertical_relaxed").dtypes[0]
    return polars.Binary if polars.Binary in dtypes else polars.String


def table_schema(polars: Any, files: list[File]) -> dict[str, Any]:
    found: dict[str, dict[File, Any]] = {}
    for file in files:
        for name, dtype in file_schema(polars, file).items():
            found.setdefault(name, {})[file] = dtype
    return {name: column_dtype(polars, name, own) for name, own in found.items()}


def column_dtype(polars: Any, name: str, dtypes: dict[File, Any]) -> Any:
    files = list(dtypes)
    if len(files) > 1 and any(one != dtypes[files[0]] for one in dtypes.values()):
        files = [file for file in files if file.has_values(name)] or files[:1]
        fields = [file.fields[file.places[name]] for file in files]
        common_field(fields, fields[0].dtype)  # warns of mixed time zones
    return common_dtype(polars, [dtypes[file] for file in files])


def cast_column(polars: Any, file: File, series: Any, dtype: Any) -> Any:
    with contextlib.suppress(polars.exceptions.PolarsError):
        cast = series.cast(dtype)
        if not series.dtype.is_integer() or cast.cast(series.dtype).equals(series):
            return cast
    raise DataError(f"{file.path}: column \"{series.name}\" has a value that does not "
                    f"fit {dtype}, the common type of all files; read this file "
                    "separately")


class Scan:
    """The source that polars calls for each execution of the frame."""

    def __init__(self, files: list[File]) -> None:
        self.files = files
        self.schema = table_schema(require("polars"), files)

    def __call__(self, columns: Optional[list[str]], predicate: Any,
                 row_limit: Optional[int], batch_size: Optional[int]) -> Iterator[Any]:
        register_once(wait_for_scans)
        RUNNING.add(frames := self.run(columns, predicate, row_limit))
        return frames

    def run(self, columns: Optional[list[str]], predicate: Any,
            row_limit: Optional[int]) -> Iterator[Any]:
        polars = require("polars")
        wanted = list(self.schema) if columns is None else columns
        tested: list[str] = []
        clauses: tuple[Clause, ...] = ()
        if predicate is not None:
            tested = predicate.meta.root_names()
            if row_limit is None:  # the limit counts rows before the predicate
                clauses = extract_clauses(polars, predicate, self.schema)
        names = list(dict.fromkeys([*wanted, *tested])) or list(self.schema)[:1]
        for file in self.files:
            for frame in self.read(polars, file, names, clauses):
                if row_limit is not None:
                    frame = frame.head(row_limit)
                    row_limit -= len(frame)
                if predicate is not None:
                    frame = frame.filter(predicate)
                yield frame if names == wanted else frame[wanted]
                if row_limit == 0:
                    return

    def read(self, polars: Any, file: File, names: list[str],
             clauses: tuple[Clause, ...]) -> Iterator[Any]:
        """The row groups of a file in the types of the table."""
        # A file without these columns still has to count its rows.
        own = [name for name in names if name in file.kinds] or list(file.kinds)[:1]
        dtypes = [self.schema[name] for name in names]
        for frame in read_groups(polars, file, Choice(own, end=file.row_count,
                                                      clauses=clauses)):
            if own != names or frame.dtypes != dtypes:
                frame = polars.DataFrame({
                    name: cast_column(polars, file, frame[name], dtype)
                    if name in own and frame[name].null_count() < len(frame)
                    else polars.Series(dtype=dtype).clear(len(frame))
                    for name, dtype in zip(names, dtypes)})
            yield frame


def read_groups(polars: Any, file: File, choice: Choice) -> Iterator[Any]:
    selection = Selection([file], [choice], list(choice.names))
    if any(map(selection.needs_array, choice.names)):
        for first, end in file.row_groups(choice):
            yield read_eagerly(file, replace(choice, first=first, end=end))
        return
    requests = [Request(str(i), polars_zone(polars, field.zone), is_for_polars=True,
                        is_plain=True)
                for i, field in enumerate(selection.fields.values())]
    for batch in read_batches(export(file, choice, requests), file.calls):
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
    scan = Scan(table._with_rows())
    frame: polars.LazyFrame = importlib.import_module(
        "polars.io.plugins").register_io_source(scan, schema=scan.schema)
    return frame
