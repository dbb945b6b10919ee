"""merging.py: merges, repacks, sorts and corrects files (qres-merge.h)."""

import os
from dataclasses import dataclass, fields
from typing import Any, Optional, Union

from ._native import ffi, lib
from .calls import Calls, Progress
from .errors import UsageError
from .listing import PathLike
from .sources import is_url
from .tables import time_text

TimeRange = tuple[Any, Any]


@dataclass(frozen=True)
class Merged:
    """The result of `merge`.

    Attributes:
        row_count: Rows written, including malformed rows.
        column_count: Columns written.
        added_columns: Columns that the first input lacked.
        deleted_rows: Rows that `delete_range` or `replace_range` removed.
        duplicate_rows: Rows that `unique` removed.
        input_size: Bytes of all inputs.
        size: Bytes of the output.
        keeps_text: Whether the output restores the same text as the only input.
    """

    row_count: int
    column_count: int
    added_columns: int
    deleted_rows: int
    duplicate_rows: int
    input_size: int
    size: int
    keeps_text: bool


def plan_range(calls: Calls, delete: Optional[TimeRange],
               replace: Union[TimeRange, bool, None]) -> dict[str, Any]:
    """The fields of a qres_merge_plan that describe its time range."""
    bounds: Any = (None, None) if replace is True else replace
    action = lib.QRES_RANGE_REPLACE
    if replace is None or replace is False:
        bounds, action = delete, lib.QRES_RANGE_DELETE
    elif delete is not None:
        raise UsageError("delete_range cannot be combined with replace_range")
    if bounds is None:
        return {}
    if not isinstance(bounds, (tuple, list)) or len(bounds) != 2:
        raise UsageError(f"invalid time range {bounds!r}: expected (start, stop)")
    start, stop = (calls.text(time_text(bound)) for bound in bounds)
    return {"range_action": action, "start": start, "stop": stop}


def merge(path: PathLike, *inputs: PathLike, output: Optional[PathLike] = None,
          sort: bool = False, unique: bool = False,
          delete_range: Optional[TimeRange] = None,
          replace_range: Union[TimeRange, bool, None] = None,
          level: Optional[str] = None, replace: bool = False,
          time: Optional[str] = None, time_format: Optional[str] = None,
          header: Union[int, str, None] = None, skip: int = 0,
          encoding: Optional[str] = None, prior: Optional[PathLike] = None,
          memory_max: int = 0, threads: Optional[int] = None,
          progress: Optional[Progress] = None) -> Merged:
    """Rewrites a .qres file with its own rows, followed by those of other files.

    Without `inputs`, it repacks a file that has grown by appends. Columns are matched
    by name, and new ones are added. The rewrite is atomic and rounds no value. A
    `Notice` reports if the file no longer restores its original text.

    Args:
        path: The first input, whose metadata the result keeps.
        *inputs: Further local .qres files or text tables.
        output: The file to write. By default, `path` is rewritten.
        sort: Whether to sort by timestamp. Rows without one come last.
        unique: Whether to keep only the first of identical rows.
        delete_range: `(start, stop)`, as for `Table.read`, of rows to delete.
        replace_range: `(start, stop)` of the rows of `path` that `inputs` replace, or
            True for the period that each of them covers. Implies `sort`.
        level: Compression level, as for `write`. `"quick"` is kept by default.
        replace: Whether to overwrite an existing `output`.
        time: The timestamp column, as for `open`. The result stores it.
        time_format: The timestamp format, as for `open`. The result stores it.
        header: The header line of text inputs, as for `open`.
        skip: Lines above the rows of text inputs, as for `open`.
        encoding: The character encoding of text inputs, as for `open`.
        prior: The prior that inputs require, as for `open`.
        memory_max: Sorting uses temporary files beyond a quarter of this many bytes,
            or beyond 32 MiB.
        threads: Number of threads. The default is the number of processors.
        progress: Function called as `progress(done, total)` during each pass over the
            rows. An exception that it raises cancels the call.

    Returns:
        The numbers of rows, columns and bytes.

    Raises:
        UsageError: An argument is invalid, timestamps are required but missing or
            ambiguous, or a value does not fit the type of its column.
        DataError: An input is corrupt or does not match the table.
        FileTakenError: `output` exists and `replace` is False.
        FileError: A file cannot be read or written, or is locked by another writer.
    """
    for name in (path, *inputs, path if output is None else output):
        if not isinstance(name, (str, os.PathLike)) or is_url(os.fspath(name)):
            raise UsageError("merge requires local paths, each as its own argument")
    calls = Calls(os.path.basename(os.fspath(path)), progress)
    paths = ffi.new("char *[]", [*map(calls.text, (path, *inputs)), ffi.NULL])
    plan = ffi.new("struct qres_merge_plan *", {
        "output": calls.text(output), "replaces": bool(replace),
        "level": calls.text(level, "level"), "sorts": bool(sort),
        "removes_duplicates": bool(unique),
        **plan_range(calls, delete_range, replace_range)})
    options = calls.options(threads=threads, time=time, time_format=time_format,
                            header=header, skip=skip, encoding=encoding, prior=prior,
                            memory_max=memory_max)
    merged = ffi.new("struct qres_merged *")
    calls.run(lib.qres_merge, paths, plan, options, merged)
    counts = {one.name: getattr(merged, one.name) for one in fields(Merged)}
    counts["keeps_text"] = bool(merged.keeps_text)
    return Merged(**counts)
