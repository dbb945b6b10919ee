"""writing.py: frames into .qres files."""

import os
from collections.abc import Sized
from typing import Any, Optional

import numpy as np

from ._native import ffi, lib
from .appending import fit_columns, keep_rows, repeats_path_key
from .arrow_pandas import name_index
from .arrow_writing import Source, append_directly, is_arrow, source_for_copy
from .bounds import Bound, bound_text
from .calls import Calls, Progress
from .columns import Column, Lent
from .errors import DataError, FileError, QresError, UsageError, notify
from .frames import columns_of, has_range_index
from .lazy_frames import as_stream
from .listing import PathLike, is_absent, scratch_directory
from .locking import sole_writer
from .names import listed_names
from .notes import Note
from .retyping import NewTypes, changed_copy, describe_types
from .row_times import check_same_time, report_lost_offsets, time_for_copy
from .sources import display_name
from .table_files import File, append_target
from .tables import Rows, Table
from .targets import StorageOptions, Target, local_output

BATCH = 1 << 16  # rows; a multiple of 8


def plan_write(columns: list[Column], note: Note, max_error: Bound) -> Optional[str]:
    """Returns the bounds for the library."""
    if max_error is None:
        return None
    stored = [column.name for column in columns]
    listed = listed_names([name.encode() for name in stored], note.names)
    return bound_text(max_error, columns, stored, {
        name: i for names in (stored, listed) for i, name in enumerate(names)},
        {column.name: column.dtype for column in columns}, True)


def plan_append(path: PathLike, columns: list[Column], note: Note, max_error: Bound,
                add_columns: bool, is_range: bool) -> tuple[Optional[str], NewTypes]:
    """Converts the columns to those of the file. Returns the bounds and new types."""
    try:
        file = File(path, None, None, {"only_qres": True}).look()
    except DataError:
        return None, NewTypes()  # who appends is told the reason
    try:
        name_index(columns[:note.index], file.arrow_index)
        dtypes, retyped = fit_columns(columns, note, file)
        columns[:] = [one for one in columns
                      if not (add_columns and repeats_path_key(one, file))] or columns
        if (note.has_unnamed_index() and len(columns) > 1
                and columns[0].name not in file.stored and columns[0].dtype == "i8"):
            if is_range:
                del columns[0]
            elif not add_columns:
                raise DataError(
                    f"{file.path}: the new rows have an unnamed index, but the file "
                    "has none; drop it with reset_index(drop=True), or store it with "
                    "add_columns=True")
        added = {column.name: column.dtype for column in columns
                 if add_columns and column.name not in file.stored}
        places = {name: i for i, name in enumerate(added, len(file.stored))}
        types = describe_types(file, columns, retyped, note.attrs)
        types.adds_columns = bool(added)
        types.places = file.places | places
        return bound_text(max_error, columns, [*file.stored, *added],
                          file.places | places, dtypes | added, file.is_typed), types
    finally:
        ffi.release(file.file)


class Plan:
    """What the library is told of the file."""

    def __init__(self, calls: Calls, columns: list[Column]) -> None:
        self.fields = ffi.new("struct qres_field[]", len(columns))
        for field, column in zip(self.fields, columns):
            field.name = calls.text(column.name.encode("utf-8", "surrogateescape"))
            field.kind = column.kind
            field.zone = calls.text(column.zone)
            field.unit = calls.text(column.unit and column.unit.encode())
        self.kept_bounds: dict[int, float] = {}  # by place in the file
        self.check = ffi.NULL
        self.repeats = ffi.new("struct append_repeats *")
        self.plan = ffi.new("struct qres_plan *",
                            {"fields": self.fields,
                             "field_count": len(columns)})


def append_unless_repeated(path: PathLike, frame: Any, *arguments: Any) -> bool:
    """Like append_directly, but False for repeats in rows that can be read again."""
    try:
        return append_directly(path, *arguments)
    except DataError as error:
        if isinstance(frame, Sized) and "repeat stored" in str(error):
            return False
        raise


def put_arrow(path: PathLike, frame: Any, mode: int, level: Optional[str],
              max_error: Bound, threads: Optional[int],
              progress: Optional[Progress], add_columns: bool,
              time: Optional[str], check: Any) -> None:
    """Rows that appending.py must convert or check pass through a temporary file."""
    if mode != lib.QRES_APPEND:
        source, listed_time = source_for_copy(frame)
        source.write(path, mode, level, source.bounds(max_error), threads, progress,
                     time=listed_time if time is None else time)
        return
    source = Source(frame)
    if append_unless_repeated(path, frame, source, level, max_error, threads, progress,
                              check):
        return
    source = Source(frame) if isinstance(frame, Sized) else source
    with scratch_directory() as directory:
        staged = os.path.join(directory, "rows.qres")
        try:
            source.write(staged, lib.QRES_NEW, "quick", None, threads, None,
                         is_staged=True)
        except QresError as error:
            error.args = (str(error).replace(staged, os.fspath(path)),)
            raise
        file = File(staged, None, None, {"threads": threads})
        rows = Table([file]).read()
        if any(one.is_dictionary for one in source.fields) and append_unless_repeated(
                path, rows, Source(rows), level, max_error, threads, progress, check,
                file):
            return
        put(path, rows.to_pandas() if source.index else rows, mode, level, max_error,
            threads, progress, add_columns, check=check)


def put(path: PathLike, frame: Any, mode: int, level: Optional[str],
        max_error: Bound, threads: Optional[int],
        progress: Optional[Progress], add_columns: bool = False,
        time: Optional[str] = None, check: Any = ffi.NULL) -> None:
    if is_arrow(frame):
        put_arrow(path, frame, mode, level, max_error, threads, progress, add_columns,
                  time, check)
        return
    if isinstance(frame, Table):
        frame = frame.read()
    if isinstance(frame, Rows) and time is None and mode != lib.QRES_APPEND:
        time = time_for_copy(frame._reader, frame._names)
    columns, note = (frame.to_columns() if isinstance(frame, Rows) else
                     columns_of(frame, mode != lib.QRES_APPEND))
    if not columns:
        raise UsageError(f"{os.fspath(path)}: a table requires at least one column")
    rows = {len(column.values) for column in columns}
    if len(rows) != 1:
        raise UsageError("all columns must have the same length, but they have "
                         + ", ".join(f"{len(column.values)}" for column in columns)
                         + " rows")
    for column in columns[:note.index]:
        column.is_exact = True
    # Even an index that equals the positions is data, unless it is a RangeIndex.
    is_range = has_range_index(frame) and hasattr(frame.index, "step")
    bounds, types = (plan_append(path, columns, note, max_error, add_columns, is_range)
                     if mode == lib.QRES_APPEND and max(rows) else
                     (plan_write(columns, note, max_error), NewTypes()))
    calls = Calls(os.path.basename(os.fspath(path)), progress)
    plan = Plan(calls, columns)
    plan.plan.mode, plan.check = mode, check
    plan.kept_bounds = {types.places.get(one.name, i): one.bound
                        for i, one in enumerate(columns)
                        if one.bound and (types.places or mode != lib.QRES_APPEND)}
    plan.plan.level = calls.text(level, "level")
    plan.plan.max_error = calls.text(bounds)
    if mode != lib.QRES_APPEND:
        plan.plan.note = calls.text(note.pack())
    push_with_types(path, calls, plan, columns, types,
                    calls.options(threads=threads, time=time))
    for text in types.warnings:
        notify(text)
    if isinstance(frame, Rows) and mode != lib.QRES_APPEND:
        report_lost_offsets(frame._reader, frame._names)
    elif isinstance(frame, Rows) and max(rows) and any(one.zone for one in columns):
        with append_target(path) as file:
            if file and lib.files_is_typed(file.file):
                report_lost_offsets(frame._reader, frame._names, file.look())


def push_with_types(path: PathLike, calls: Calls, plan: Plan, columns: list[Column],
                    types: NewTypes, options: Any) -> None:
    retyped = {one.name for one in types.columns}
    changed = types.columns + [one for one in columns
                               if types.adds_columns and one.name not in retyped]
    changes, rows = Plan(calls, changed), len(columns[0].values)
    # A new note is optional, so a file that cannot be replaced still gets the rows.
    stored = count_rows(path) if types.note and not changed else None
    try:
        with changed_copy(path, calls, changes.plan, changed, adds_columns_only=True,
                          retyped_count=len(types.columns), note=calls.text(types.note),
                          options=options[0]) as target:
            push(target, calls, plan, columns, rows, options)
    except (FileError, DataError):
        if stored is None or count_rows(path) != stored:
            raise
        push(path, calls, plan, columns, rows, options)


def declare_types(calls: Calls, appender: Any, columns: list[Column]) -> None:
    """Omits the longest lists of categories if the file cannot hold all of them."""
    while True:
        lent = Lent()
        try:
            calls.run(lib.qres_appender_logical, appender, lent.types(columns))
            return
        except DataError as error:
            listed = [(len(one.categories), i) for i, one in enumerate(columns)
                      if one.categories is not None and len(one.categories)]
            if error.code != lib.QRES_E_LIMIT or not listed:
                raise
        column = columns[max(listed)[1]]
        column.categories = column.values[:0]
        notify(f"column {column.name}: its categories exceed 16 MiB, so their order "
               "and unused ones are not stored; restore them with cat.set_categories")


def push(path: PathLike, calls: Calls, plan: Plan, columns: list[Column],
         rows: int, options: Any) -> None:
    """Repeats the attempt without the rows that the file turns out to have."""
    try:
        push_all(path, calls, plan, columns, rows, options)
        return
    except DataError:
        found = plan.repeats.rows
        if not found.count:
            raise
        is_new = np.ones(rows, bool)
        is_new[ffi.unpack(found.items, found.count)] = False
    finally:
        lib.dataset_free_repeats(plan.repeats)
    for column in columns:
        keep_rows(column, is_new)
    plan.check = ffi.NULL
    added = int(is_new.sum())
    push_all(path, calls, plan, columns, added, options)
    notify(f"skipped {rows - added} of {rows} new rows, because they are already "
           "stored; force=True appends all")


def push_all(path: PathLike, calls: Calls, plan: Plan, columns: list[Column],
             rows: int, options: Any) -> None:
    place = ffi.new("struct qres_appender **")
    appender = calls.create(place, lib.qres_appender_close, lib.qres_appender_open,
                            place, calls.text(path), plan.plan, options)
    # Each push is atomic, but an earlier one may already be in a file that grows.
    batch = max(rows, 1) if plan.plan.mode == lib.QRES_APPEND else BATCH
    try:
        declare_types(calls, appender, columns)
        for number, bound in plan.kept_bounds.items():
            lib.appender_keep_bound(appender, number, bound)
        lib.appender_check_with(appender, plan.check, plan.repeats)
        if plan.plan.mode == lib.QRES_APPEND:
            lib.appender_convert_rows(appender)
        lib.appender_expect_rows(appender, rows)
        for begin in range(0, rows, batch):
            end = min(begin + batch, rows)
            lent = Lent()
            calls.run(lib.qres_appender_push, appender, lent.rows(columns, begin, end),
                      end - begin)
        calls.run(lib.qres_appender_finish, appender)
    finally:
        ffi.release(appender)


def write(path: Target, frame: Any, *, max_error: Bound = None,
          level: Optional[str] = None, replace: bool = True,
          threads: Optional[int] = None, progress: Optional[Progress] = None,
          storage_options: StorageOptions = None, time: Optional[str] = None) -> None:
    """Writes a table to a .qres file.

    The write is atomic: the file appears only when it is complete.

    Args:
        path: The output: a path, an fsspec URL, or a binary file object, which stays
            open.
        frame: A pandas or polars data frame, a pandas series, an xarray dataset or
            array, an object with `__arrow_c_stream__`, a dict of arrays, lists or
            series, a NumPy record array, a `Table` or `Rows`. A polars lazy frame, a
            Dask frame or an iterator of frames is written in batches.
        max_error: Absolute error bound for lossy compression: a number for all columns,
            or a dict such as `{"temp_c": 0.05}`. Booleans, categories, timestamps,
            durations, strings and the index stay exact. The default is lossless.
        level: Compression level: `"standard"` (the default), `"quick"` (fastest),
            `"archive"` (smaller, and slower to write), `"best"` (smallest), or `"fast"`
            and `"edge"`, which suit small devices.
        replace: Whether to overwrite an existing file.
        threads: Number of threads. The default is the number of processors.
        progress: Function called as `progress(done, total)`; `total` is 0 if unknown.
            An exception that it raises cancels the call. By default, calls that last
            over two seconds show progress on a terminal or in a notebook.
        storage_options: Options of the fsspec file system, such as credentials.
        time: The column that time ranges apply to, or several such as `"Date,Time"`.
            By default it is detected, and a `Table` or `Rows` keeps its own.

    Raises:
        UsageError: An argument is invalid, a column has an unsupported type, or `path`
            has the extension of another format, such as .csv.
        FileTakenError: The file exists and `replace` is False.
        FileError: The file cannot be written.
        DataError: A row exceeds the size limit.
    """
    with local_output(path, storage_options, replace=replace) as local, as_stream(
            frame) as rows:
        put(local, rows, lib.QRES_REPLACE if replace else lib.QRES_NEW, level,
            max_error, threads, progress, time=time)


def sink_polars(frame: Any, path: Target, **options: Any) -> None:
    """Streams the result of a polars lazy frame to a .qres file.

    This is `write` with the frame first, for `frame.pipe(qres.sink_polars, path)`.

    Args:
        frame: A `polars.LazyFrame`.
        path: A path, an fsspec URL or a binary file object.
        **options: Keyword arguments of `write`.

    Raises:
        QresError: The query fails or the file cannot be written; see `write`.
    """
    write(path, frame, **options)


def check_end(path: PathLike, force: bool) -> None:
    """Appending completes the file, so that no reader would notice a cut later."""
    with append_target(path) as file:
        if not (file and lib.qres_file_info(file.file).field_count
                and lib.files_reach_end(file.file, ffi.NULL)):
            return
        if not (force or lib.files_was_appended(file.file)):
            raise DataError(f"{file.path}: truncated file; restore it from a backup, "
                            "or append to its intact rows with force=True")
        notify(f"{file.path}: an earlier append was interrupted, or the file was "
               f"truncated; the new rows follow its {count_rows(path)} intact rows")


def count_rows(path: PathLike) -> int:
    with append_target(path) as file:
        return int(lib.qres_file_info(file.file).row_count) if file else 0


def is_placeholder(path: PathLike, frame: Any) -> bool:
    """Whether a file without rows has the frame's column names, but no types."""
    with append_target(path) as file:
        if file is None:
            return False
        fields = file.look().fields
        names = frame if isinstance(frame, dict) else getattr(
            frame, "column_names", getattr(frame, "columns", ()))
        return (file.is_typed
                and all(flavor.startswith("object") for flavor in file.note.flavors)
                and {one.name for one in fields} == set(map(str, names)))


def append(path: PathLike, frame: Any, *, add_columns: bool = False,
           max_error: Bound = None, level: Optional[str] = None,
           threads: Optional[int] = None, progress: Optional[Progress] = None,
           storage_options: StorageOptions = None, time: Optional[str] = None,
           force: bool = False) -> None:
    """Appends rows to a .qres file, creating the file if it does not exist.

    Either all rows are appended or none. Columns are matched by name, and values are
    converted to the types of the existing columns. A column without values takes the
    type of the new ones, a decimal column gains the digits that new numbers require,
    and a column of objects records its first kind of null, such as `pandas.NA`. For
    these changes, and for new ordered categories or new keys in `attrs`,
    the file is rewritten atomically. A table that was compressed from text gets the
    values in its own formats. Rows that are already stored are skipped, with a warning
    that counts them.

    Args:
        path: The file to append to. A URL is downloaded and uploaded whole.
        frame: The new rows, in any form that `write` accepts.
        add_columns: Whether to add the columns that the file lacks, instead of failing.
            They are null in the stored rows; the file is rewritten atomically.
        max_error: Absolute error bound for the new rows, as for `write`.
        level: Compression level of the new rows, as for `write`. A file written from a
            frame keeps `"standard"`, `"archive"` or `"quick"` by default. The file also
            keeps its format: `"standard"` requires format 1.5, and `"quick"` 1.4.
        threads: Number of threads. The default is the number of processors.
        progress: Function called as `progress(done, total)`; `total` is 0 if unknown.
            An exception that it raises cancels the call. By default, calls that last
            over two seconds show progress on a terminal or in a notebook.
        storage_options: Options of the fsspec file system, such as credentials.
        time: The timestamp column of a new file, as for `write`. An existing file must
            already use it.
        force: Whether to append all rows, even those that are already stored or have no
            usable timestamp, and to append to a truncated file.

    Raises:
        UsageError: An argument is invalid, or a value does not fit the type of its
            column.
        DataError: The file is corrupt, or the new rows do not match its columns, lack
            timestamps, or only repeat stored rows of one timestamp.
        FileError: The file cannot be written or is locked by another process.
    """
    with local_output(path, storage_options, appends=True) as local, as_stream(
            frame) as rows, sole_writer(local):
        name = display_name(os.fsdecode(path))
        is_new = not os.path.exists(local) and is_absent(local)
        if is_new or not count_rows(local) and is_placeholder(local, rows):
            put(local, rows, lib.QRES_NEW if is_new else lib.QRES_REPLACE, level,
                max_error, threads, progress, time=time)
        else:
            check_same_time(local, name, time)
            check_end(local, force)
            put(local, rows, lib.QRES_APPEND, level, max_error, threads, progress,
                add_columns, check=ffi.NULL if force else lib.dataset_check_growth)
