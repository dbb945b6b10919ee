"""merging.py: merges, corrects and compacts files (qres-merge.h)."""

import contextlib
import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, fields
from datetime import datetime, timedelta, timezone
from typing import Any, Optional, Union

from ._native import ffi, lib
from .calls import Calls, Progress
from .errors import UsageError
from .listing import PathLike, local_name, scratch_directory
from .sources import UrlSource, display_name, find_urls, is_url
from .tables import time_text
from .targets import RemoteFile, StorageOptions, remote_errors
from .writing import write

TimeRange = tuple[Any, Any]


@dataclass(frozen=True)
class Merged:
    """The result of `merge`.

    Attributes:
        row_count: Rows written, including malformed rows.
        column_count: Columns written.
        added_columns: Columns that the first input lacked.
        deleted_rows: Rows that were deleted or replaced.
        duplicate_rows: Rows that `unique` removed.
        input_size: Bytes of all inputs.
        size: Bytes of the output.
        keeps_text: Whether the output restores the same text as the only input.
        time_column: The timestamp columns that selected the rows to remove, or None.
        first_deleted: The earliest timestamp of the removed rows in ISO 8601, or None.
        last_deleted: Their latest timestamp.
        overridden_rows: Always 0, because `update` refuses new rows that conflict.
        changed_files: Files that were written, restored or removed.
        keeps_previous: Whether `merge(path, undo=True)` can undo this merge.
    """

    row_count: int
    column_count: int
    added_columns: int
    deleted_rows: int
    duplicate_rows: int
    input_size: int
    size: int
    keeps_text: bool
    time_column: Optional[str] = field(default=None, compare=False)
    first_deleted: Optional[str] = field(default=None, compare=False)
    last_deleted: Optional[str] = field(default=None, compare=False)
    overridden_rows: int = field(default=0, compare=False)
    changed_files: int = field(default=0, compare=False)
    keeps_previous: bool = field(default=False, compare=False)


@dataclass(frozen=True)
class Change:
    """A change that `merge(path, undo=True)` can undo.

    Attributes:
        time: When it was made.
        action: `"delete"`, `"replace"`, `"update"`, `"unique"`, `"compact"` or
            `"merge"`; or `"unknown"` if release 0.7 kept it, without its effect.
        file_count: Files that it wrote or removed.
        kept_files: Those of them that have their previous version below the path. The
            other attributes describe only these.
        removed_rows: Rows that it deleted or replaced.
        added_rows: Rows that it added, including the replacements.
        size: Bytes of the previous versions.
        first_removed: The earliest clock time of the removed rows in ISO 8601, or None.
        last_removed: Their latest clock time.
        expires: From when on a merge erases it, or None if it stays.
    """

    time: datetime
    action: str
    file_count: int
    kept_files: int
    removed_rows: int
    added_rows: int
    size: int
    first_removed: Optional[str]
    last_removed: Optional[str]
    expires: Optional[datetime]


def describe_change(change: Any) -> Change:
    epoch = datetime.fromtimestamp(0, timezone.utc)
    time, expires = (epoch + timedelta(microseconds=count)
                     for count in (change.time_us, change.expires_us))
    return Change(time, ffi.string(lib.qres_change_name(change.action)).decode(),
                  change.file_count, change.kept_files, change.removed_rows,
                  change.added_rows, change.size,
                  ffi.string(change.first).decode() or None,
                  ffi.string(change.last).decode() or None,
                  expires if change.expires_us else None)


def history(path: PathLike) -> list[Change]:
    """Lists the changes that merges have made to a local file or directory.

    Args:
        path: The file or directory.

    Returns:
        The changes that are kept, in the order in which they would be undone.

    Raises:
        MissingFileError: Neither `path` nor a previous version of it exists.
    """
    calls = Calls(os.path.basename(os.fspath(path)), None)
    count, room = ffi.new("uint64_t *", 16), 0
    while count[0] > room:
        room = count[0]
        changes = ffi.new("struct qres_change[]", room)
        calls.run(lib.qres_history, calls.text(path), changes, count)
    return [describe_change(changes[i]) for i in range(count[0])]


def list_conditions(calls: Calls, where: Optional[Mapping[str, Any]]) -> Any:
    if where is None:
        return ffi.NULL
    if not isinstance(where, Mapping) or not where:
        raise UsageError(f"invalid delete_where {where!r}: expected {{column: value}}")
    return ffi.new("char *[]", [*(calls.text(f"{name}={'' if value is None else value}")
                                  for name, value in where.items()), ffi.NULL])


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


def plan_undo(keep_previous: Optional[bool], undo: bool) -> int:
    if undo and keep_previous is not None:
        raise UsageError("undo cannot be combined with keep_previous")
    return int(lib.QRES_UNDO_RESTORE if undo else
               lib.QRES_UNDO_DEFAULT if keep_previous is None else
               lib.QRES_UNDO_KEEP if keep_previous else lib.QRES_UNDO_DISCARD)


def check_remote_target(plan: Any, name: str, local: PathLike) -> None:
    """Only one file is uploaded, so no version or other file may change."""
    if plan.undo in (lib.QRES_UNDO_KEEP, lib.QRES_UNDO_RESTORE):
        raise UsageError(f"{name}: previous versions are kept only for local files; "
                         "use the versioning of the storage")
    if os.path.isdir(local) and plan.output == ffi.NULL:
        raise UsageError(f"{name}: a remote directory cannot be rewritten in place; "
                         "correct a local copy, or name an output file")
    plan.undo = lib.QRES_UNDO_DEFAULT  # the copy's versions are removed with it


def describe_merge(merged: Any, deletion: Any) -> Merged:
    found: dict[str, Any] = {
        one.name: getattr(merged, one.name, None) for one in fields(Merged)}
    for name in ("keeps_text", "keeps_previous"):
        found[name] = bool(found[name])
    for name, text in (("time_column", deletion.time_name),
                       ("first_deleted", deletion.first),
                       ("last_deleted", deletion.last)):
        found[name] = ffi.string(text).decode(errors="replace") or None
    return Merged(**found)


def key_text(key: Union[str, Sequence[str], None]) -> Optional[str]:
    if key is None or isinstance(key, str):
        return key
    if not isinstance(key, Sequence) or not all(isinstance(one, str) for one in key):
        raise UsageError(f"invalid key {key!r}: expected column names")
    return ",".join(key) if key else None


class Mirror:
    """Local copies of URLs in the same layout, which keeps their partition keys."""

    def __init__(self, stack: contextlib.ExitStack, calls: Calls,
                 storage_options: StorageOptions) -> None:
        self.stack, self.calls, self.storage_options = stack, calls, storage_options
        self.roots: dict[tuple[Any, str], str] = {}
        self.names: dict[str, str] = {}  # of the URLs, by local path

    def locate(self, remote: RemoteFile, path: str, is_pattern: bool = False) -> str:
        """The local name of a path in the file system of `remote`."""
        url = remote.system.unstrip_protocol(path)
        name = display_name(url)
        if ".." in name.split("/"):
            raise UsageError(f'{name}: cannot merge a URL that contains ".."')
        key = (remote.system, url if url != name else "")  # queries may differ
        if key not in self.roots:
            self.roots[key] = self.stack.enter_context(scratch_directory()) + "/"
            scheme = "".join(name.partition(":")[:2])
            self.calls.aliases[self.roots[key] + local_name(scheme)] = scheme
        local = self.roots[key] + local_name(name, is_pattern)
        if (other := self.names.setdefault(os.path.normcase(local), name)) != name:
            raise UsageError(f"{name}: Windows cannot distinguish this name from "
                             f"{other}; rename one of them")
        return local

    def save(self, frame: Any) -> str:
        """Gives a frame a file, which messages call "the frame"."""
        path = os.path.join(self.stack.enter_context(scratch_directory()), "rows.qres")
        self.calls.aliases[path] = "the frame"
        write(path, frame, level="quick")
        return path

    def download(self, source: Any) -> PathLike:
        if not isinstance(source, (str, os.PathLike)):
            return self.save(source)
        if not is_url(source):
            return source
        remote = RemoteFile(str(source), self.storage_options)
        if "file" in remote.protocols:
            return remote.path
        with remote_errors(remote.name, "read"):
            for found in find_urls(str(source), self.storage_options):
                assert isinstance(found, UrlSource)
                local = self.locate(remote, found.path)
                # As for readers, a remote write-ahead log is not part of the table.
                if not os.path.exists(local) and not local.endswith(".qres-tail"):
                    os.makedirs(os.path.dirname(local), exist_ok=True)
                    remote.system.get_file(found.path, local)
        return self.locate(remote, remote.path, is_pattern=True)

    @contextlib.contextmanager
    def upload(self, target: PathLike, replace: bool,
               dry_run: bool) -> Iterator[PathLike]:
        """Yields the path to write. Enter it before the target is downloaded."""
        remote = (RemoteFile(str(target), self.storage_options) if is_url(target)
                  else None)
        if remote is None or "file" in remote.protocols:
            yield remote.path if remote else target
            return
        remote.check_writable()
        if not replace:
            remote.check_unchanged(None)
        before = remote.details() if replace else None
        local = self.locate(remote, remote.path)
        os.makedirs(os.path.dirname(local), exist_ok=True)
        yield local
        if not dry_run:
            remote.upload_if_unchanged(local, before)


def merge(path: PathLike, *inputs: Any, output: Optional[PathLike] = None,
          sort: bool = False, unique: bool = False,
          delete_range: Optional[TimeRange] = None,
          replace_range: Union[TimeRange, bool, None] = None,
          update: bool = False, key: Union[str, Sequence[str], None] = None,
          dry_run: bool = False, level: Optional[str] = None, replace: bool = False,
          time: Optional[str] = None, time_format: Optional[str] = None,
          header: Union[int, str, None] = None, skip: int = 0,
          encoding: Optional[str] = None, prior: Optional[PathLike] = None,
          memory_max: int = 0, threads: Optional[int] = None,
          progress: Optional[Progress] = None, hive_partitioning: Optional[bool] = None,
          storage_options: StorageOptions = None, keep_previous: Optional[bool] = None,
          undo: bool = False, delete_where: Optional[Mapping[str, Any]] = None,
          compact: bool = False) -> Merged:
    """Rewrites a .qres file with its own rows, followed by those of other files.

    Without `inputs`, it repacks a file that has grown by appends. Columns are matched
    by name, and new ones are added. The rewrite is atomic and rounds no value, and a
    change of the rows can be undone for seven days. A `Notice` reports if the file no
    longer restores its original text.

    Args:
        path: The first input, whose metadata the result keeps. Without `output`, it
            may be a local directory that is compacted, or loses rows or duplicates.
            Each affected file is then rewritten, and new rows go to their partition.
        *inputs: Further .qres files, text tables, directories or patterns, and frames
            in any form that `write` accepts. URLs are downloaded whole.
        output: The file or URL to write. By default, `path` is rewritten, which must
            then be a .qres file.
        sort: Whether to sort by timestamp. Rows without one come last.
        unique: Whether to keep only the first of identical rows.
        delete_range: `(start, stop)`, as for `Table.read`, of rows to delete.
        replace_range: `(start, stop)` of the rows of `path` that `inputs` replace, or
            True for the period that each of them covers; they must then have a row
            for each stored one. Implies `sort`.
        update: Whether each row of `inputs` replaces the row with the same timestamp
            and `key`. Rows that match none are added.
        key: The columns that identify a series, so that other series stay. Implies
            `update` unless `replace_range` is given.
        dry_run: Whether to compute the result without changing any file.
        level: Compression level, as for `write`. By default, `"quick"` and
            `"archive"` are kept.
        replace: Whether to overwrite an existing `output`, to write into a directory
            that is an input, to add rows that `append` accepts only with `force`, and
            to undo a change although that doubles rows.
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
        hive_partitioning: The partition keys to store as columns, as for `open`.
        storage_options: Options of the fsspec file system, such as credentials.
        keep_previous: Whether to keep the previous version for `undo`. By default, it
            is kept if the rows change. False also erases older versions, and without
            another change does only that.
        undo: Whether to undo the latest change instead; see `history`.
        delete_where: Deletes the rows whose columns or partition keys have these
            values, such as `{"sensor": "a"}`; with `delete_range`, only in that range.
        compact: Whether to join the small files of the directory `path` that follow
            each other in time. The original files can then no longer be restored
            singly.

    Returns:
        The numbers of rows, columns and bytes.

    Raises:
        UsageError: An argument is invalid, timestamps are required but missing or
            doubtful, a value does not fit the type of its column, or rows would be
            removed that the arguments do not name.
        DataError: An input is corrupt or does not match the table, or `undo` would
            lose or double rows that were added since.
        FileTakenError: `output` exists and `replace` is False.
        FileError: A file cannot be read or written, or is locked by another writer.
    """
    target = path if output is None else output
    if not all(isinstance(one, (str, os.PathLike)) for one in (path, target)) or any(
            one is None or isinstance(one, (bytes, list, tuple)) for one in inputs):
        raise UsageError("merge requires paths or URLs, each as its own argument")
    partitioning = (lib.QRES_PARTITIONS_BELOW if hive_partitioning is None else
                    lib.QRES_PARTITIONS_ALL if hive_partitioning else
                    lib.QRES_PARTITIONS_NONE)
    calls = Calls(os.path.basename(display_name(os.fspath(path))), progress)
    calls.aliases |= {"--force": "replace=True", "--update": "update=True",
                      "--where": "delete_where", "--key '": "key='"}
    deletion = ffi.new("struct qres_deletion *")
    where, span = list_conditions(calls, delete_where), plan_range(
        calls, delete_range, replace_range)
    if delete_where is not None and not span:
        span = {"range_action": lib.QRES_RANGE_DELETE}
    plan = ffi.new("struct qres_merge_plan *", {
        "replaces": bool(replace), "partitioning": partitioning,
        "level": calls.text(level, "level"), "sorts": bool(sort),
        "removes_duplicates": bool(unique), "key": calls.text(key_text(key)),
        "updates": bool(update) or (key is not None and not span), "deletion": deletion,
        "is_dry_run": bool(dry_run), "undo": plan_undo(keep_previous, undo),
        "where": where, "compacts": bool(compact), **span})
    options = calls.options(threads=threads, time=time, time_format=time_format,
                            header=header, skip=skip, encoding=encoding, prior=prior,
                            memory_max=memory_max)
    merged = ffi.new("struct qres_merged *")
    with contextlib.ExitStack() as stack:
        mirror = Mirror(stack, calls, storage_options)
        with mirror.upload(target, replace or output is None, dry_run) as local:
            plan.output = calls.text(None if output is None else local)
            paths = [calls.text(mirror.download(one)) for one in (path, *inputs)]
            if is_remote := str(local).startswith(tuple(mirror.roots.values())):
                check_remote_target(plan, display_name(str(target)), local)
            calls.run(lib.qres_merge, [*paths, ffi.NULL], plan, options, merged)
    merged.keeps_previous &= not is_remote
    return describe_merge(merged, deletion)
