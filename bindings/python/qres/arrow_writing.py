"""arrow_writing.py: writes pyarrow tables, polars frames and other Arrow streams."""

import contextlib
import os
import re
from collections.abc import Iterator, Sequence
from typing import Any, Optional

from ._native import ffi, lib
from .appending import check_index, class_of, is_untyped
from .arrow import ArrowField, flat_schema, list_fields, require, stream_in
from .arrow_pandas import index_names
from .bounds import Bound, bound_sizes, general_bound, join_bounds, take_bound_metadata
from .calls import Calls, Progress
from .errors import QresError, UsageError
from .listing import PathLike
from .names import stored_names
from .row_times import take_time_metadata
from .table_files import File, append_target
from .tables import Rows, Table
from .values import SCALE_MAX
from .xarray_frames import is_xarray

# Formats by the classes of appending.py.
CLASSES = {"numbers": r"[bcCsSiIlLefg]|d:.*", "strings": r"v?[uU]",
           "bytes": r"v?[zZ]|w:.*", "timestamps": r"t[sd].*", "times of day": r"tt.",
           "durations": r"tD."}
ROUNDED = re.compile(r"[cCsSiIlLfg]")


def is_arrow(frame: Any) -> bool:
    """pandas, xarray and open tables offer a stream too, but it says less."""
    return hasattr(type(frame), "__arrow_c_stream__") and not (
        hasattr(type(frame), "iloc") or is_xarray(frame)
        or isinstance(frame, (Table, Rows)))


def is_polars(frame: Any) -> bool:
    return any(one.__module__.startswith("polars.") for one in type(frame).__mro__)


@contextlib.contextmanager
def batch_reader(schema: Any, batches: Iterator[Any]) -> Iterator[Any]:
    """Yields a pyarrow reader. An exception of `batches` ends the block unchanged."""
    raised: list[BaseException] = []

    def watched_batches() -> Iterator[Any]:
        try:
            yield from batches
        except (Exception, KeyboardInterrupt) as error:
            raised.append(error)  # the C interface passes on only its text
            raise

    try:
        yield require("pyarrow").RecordBatchReader.from_batches(schema,
                                                                watched_batches())
    except QresError:
        if not raised:
            raise
    if raised:
        raise raised[0]


def reject_objects(fields: list[ArrowField]) -> None:
    """polars exports the addresses of Python objects, and nothing else, as "w:"."""
    for field in fields:
        if field.format.startswith("w:"):
            raise UsageError(f'column "{field.name}": unsupported polars type Object; '
                             "cast or drop the column")


class Source:
    """The stream of a frame, which can be written once."""

    def __init__(self, frame: Any, kept_bounds: Sequence[float] = ()) -> None:
        self.kept_bounds = kept_bounds  # of the columns of a lossy source
        self.capsule = frame.__arrow_c_stream__(None)  # required by polars 1.3
        self.stream = stream_in(self.capsule)
        self.fields = list_fields(self.stream)
        if is_polars(frame):
            reject_objects(self.fields)
        self.names = stored_names([field.name for field in self.fields])
        self.index = index_names(
            getattr(getattr(frame, "schema", None), "pandas_metadata", None))

    def bounds(self, max_error: Bound, file: Optional[File] = None) -> Optional[str]:
        """For a new file, or for an existing one that matches the stream."""
        if max_error is None:
            return None
        if file is None:
            stored = self.names
            places = {field.name: i for i, field in enumerate(self.fields)}
            places.update({name: i for i, name in enumerate(stored)})
        else:
            stored, places = file.stored, file.places
        sizes = bound_sizes(max_error, places, len(stored))
        return join_bounds(stored, dict.fromkeys(range(len(stored)), 0.0) | {
            places[name]: sizes[places[name]]
            for name, field in zip(self.names, self.fields)
            if ROUNDED.fullmatch(field.format) and not field.is_dictionary
            and name not in self.index
            and (file is None or is_rounded(file, places[name]))},
            *general_bound(max_error, places, len(stored)))

    def write(self, path: PathLike, mode: int, level: Optional[str],
              bounds: Optional[str], threads: Optional[int],
              progress: Optional[Progress], memory_max: int = 0,
              time: Optional[str] = None, is_staged: bool = False,
              check: Any = ffi.NULL) -> None:
        """A staged file is temporary, so notices about it would only confuse."""
        calls = Calls(os.path.basename(os.fspath(path)), progress)
        plan = ffi.new("struct qres_plan *", {
            "mode": mode, "level": calls.text(level, "level"),
            "max_error": calls.text(bounds)})
        options = calls.options(threads=threads, memory_max=memory_max, time=time)
        if is_staged:
            options.notice = ffi.NULL
        kept = ffi.new("double[]", self.kept_bounds) if self.kept_bounds else ffi.NULL
        calls.run(lib.arrow_import_copy, calls.text(path), self.stream, plan, options,
                  ffi.new("struct arrow_copy *", [kept, check]))


def source_for_copy(frame: Any) -> tuple[Source, Optional[str]]:
    """For a new file, with the bounds and the time option that its metadata lists."""
    schema: Any = getattr(frame, "schema", None)
    if not hasattr(schema, "with_metadata"):
        return Source(frame), None
    rest, time = take_time_metadata(flat := flat_schema(schema))
    rest, bounds = take_bound_metadata(rest)
    if rest is not flat:  # in the file's note, these keys would become outdated
        readers = require("pyarrow").RecordBatchReader
        frame = readers.from_batches(schema.with_metadata(rest.metadata or {}),
                                     readers.from_stream(frame))
    return Source(frame, bounds), time


def is_rounded(file: File, place: int) -> bool:
    field = file.fields[place]
    return (place >= file.note.index and file.stored[place] not in file.arrow_index
            and field.categories is None and field.logical.type == "plain"
            and field.dtype.kind in "iuf")


def matches(name: str, field: ArrowField, file: File) -> bool:
    """Whether the library appends this column without the rules of appending.py."""
    place = file.places.get(name)
    if place is None or file.stored[place] != name or place in file.note.traits and (
            "labels" in file.note.traits[place]):
        return False
    if field.format == "n":
        return True
    target = file.fields[place]
    may_change = (field.format != "b" if target.dtype.kind == "b" else is_untyped(
        file, place) and re.fullmatch(r"[belL]|d:.*|td.", field.format))
    if may_change and not file.has_values(target.name):
        return False  # see takes_new_type
    if target.logical.type == "decimal" and field.format.startswith("d:"):
        precision, scale = map(int, field.format[2:].split(",")[:2])
        own = target.logical
        if scale > own.scale or (0 < own.precision <= SCALE_MAX
                                 and precision - scale > own.precision - own.scale):
            return False  # see wider_decimal
    has_zone = re.fullmatch(r"ts.:.+", field.format) is not None
    return (re.fullmatch(CLASSES[class_of(target.dtype, target.logical)], field.format)
            is not None and has_zone == (target.zone is not None)
            and (target.dtype.kind != "m" or target.logical.time_unit is not None))


def keeps_order(name: str, file: File, staged: Optional[File]) -> bool:
    """Whether a dictionary is known to need no `with_new_categories`."""
    stored = file.field(name)
    if not stored.logical.is_ordered or stored.categories is None:
        return True
    if staged is None or name not in staged.places:
        return False
    new, rest = staged.field(name), iter(stored.categories.tolist())
    return not new.logical.is_ordered or new.categories is None or all(
        one in rest for one in new.categories.tolist())


def append_directly(path: PathLike, source: Source, level: Optional[str],
                    max_error: Bound, threads: Optional[int],
                    progress: Optional[Progress], check: Any,
                    staged: Optional[File] = None) -> bool:
    """Does nothing and returns False unless a typed table matches the stream.

    `staged` is the file that the stream reads, and shows its categories in advance.
    """
    with append_target(path) as file:
        if not (file and lib.files_is_typed(file.file)):
            return False
        file.look()
        if not all(matches(name, field, file)
                   and (not field.is_dictionary or keeps_order(name, file, staged))
                   for name, field in zip(source.names, source.fields)):
            return False
        check_index(file, source.names)
        bounds = source.bounds(max_error, file)
    source.write(path, lib.QRES_APPEND, level, bounds, threads, progress, check=check)
    return True
