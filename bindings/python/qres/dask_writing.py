"""dask_writing.py: a Dask data frame as a directory of .qres files.

Workers write into a hidden directory, which readers skip. A last task moves the files
into place, so a failed computation leaves the table as it was.
"""

import contextlib
import importlib
import os
import posixpath
import re
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import PurePath
from typing import Any, Optional, Union
from urllib.parse import quote

from .bounds import Bound
from .errors import ColumnError, FileTakenError, UsageError
from .frames import has_row_numbers
from .lazy_frames import is_dask
from .listing import IS_WINDOWS, PathLike, is_table_name, with_slashes
from .sources import display_name, is_url, resolve_url
from .targets import OBJECT_STORES, StorageOptions, protocols, remote_errors, sync_path
from .writing import write

NULL_KEY = "__HIVE_DEFAULT_PARTITION__"
# Relative to the directory. The token keeps concurrent writers apart.
PART = re.compile(
    r"(?P<keys>([^./][^/]*=[^/]*/)*)part-(?P<number>\d+)-[0-9a-f]{8}\.qres")


def key_directory(name: str, value: Any) -> str:
    if importlib.import_module("pandas").isna(value):
        value = NULL_KEY
    elif isinstance(value, float) and value.is_integer():  # integers with nulls
        value = int(value)
    text = quote(str(value), safe="")
    if text == "NULL":  # unless escaped, it is another marker of nulls
        text = "%4EULL"
    return f"{quote(name, safe='')}={text}/"


@dataclass(frozen=True)
class DirectoryWriter:
    """The tasks of one call of `to_qres`."""

    url: str
    storage_options: StorageOptions
    keys: list[str]
    keeps_index: bool
    options: dict[str, Any]
    token: str

    @property
    def staging(self) -> str:
        return f".qres-{self.token}.tmp"

    def locate(self, name: str = "") -> tuple[Any, str]:
        system, root = (resolve_url(self.url, self.storage_options) if is_url(self.url)
                        else (resolve_url("/", None)[0], self.url))  # it may have "::"
        return system, posixpath.join(root, name)

    def make_parent(self, name: str) -> str:
        system, path = self.locate(name)
        if not protocols(system) & OBJECT_STORES:  # it would create a missing bucket
            with remote_errors(display_name(self.url), "write"):
                system.makedirs(posixpath.dirname(path), exist_ok=True)
        return path

    def list_tables(self) -> list[str]:
        """The .qres files that readers would combine with the new ones."""
        system, root = self.locate()
        with remote_errors(display_name(self.url), "list"):
            if system.isfile(root.rstrip("/")):
                raise FileTakenError(f"{display_name(self.url)}: is a file; to_qres "
                                     "writes a directory, and qres.write one file")
            names = [path[len(root):] for path in system.find(root)]
        return [name for name in names
                if name.lower().endswith(".qres") and is_table_name(name)]

    def stage(self, frame: Any, directory: str, number: int) -> str:
        name = f"{directory}part-{number:06}-{self.token}.qres"
        self.make_parent(f"{self.staging}/{name}")
        write(f"{self.url}/{self.staging}/{name}",
              frame if self.keeps_index else frame.reset_index(drop=True),
              storage_options=self.storage_options, **self.options)
        return name

    def write_partition(self, frame: Any, number: int) -> list[str]:
        if not self.keys:
            return [self.stage(frame, "", number)] if len(frame) else []
        groups = frame.groupby([frame[key] for key in self.keys], dropna=False,
                               observed=True, sort=False)
        return [self.stage(rows.drop(columns=self.keys),
                           "".join(map(key_directory, self.keys, values)), number)
                for values, rows in groups]

    def commit(self, staged: list[list[str]], old: list[str], empty: Any) -> list[str]:
        """`empty`, unless it is None, stores the columns of a table without rows."""
        names = [name for partition in staged for name in partition]
        if not names and empty is not None:
            names = [self.stage(empty, "", 0)]
        system, root = self.locate()
        with remote_errors(display_name(self.url), "write"):
            self.publish(names)
            for name in old:
                with contextlib.suppress(FileNotFoundError):
                    path = root + name
                    if IS_WINDOWS and "file" in protocols(system):
                        # A deleted file may stay listed until its readers close it.
                        path = "{}/.{}.tmp".format(*posixpath.split(path))
                        os.replace(root + name, path)
                    system.rm_file(path)
        if "file" in protocols(system):
            for directory in filter(None, set(map(posixpath.dirname, old))):
                with contextlib.suppress(OSError):  # it still has files
                    os.removedirs(root + directory)
        self.discard()
        return [f"{self.url}/{name}" for name in names]

    def publish(self, names: list[str]) -> None:
        system, root = self.locate()
        # Dask repeats the task if its worker dies, even after the old files are gone.
        names = sorted(set(names) - set(self.list_tables()))
        # `mv` would expand wildcards in the path of an object.
        move = system.cp_file if protocols(system) & OBJECT_STORES else system.mv
        try:
            for name in names:
                move(f"{root}{self.staging}/{name}", self.make_parent(name))
            if "file" in protocols(system):
                for parent in {one for name in names for one in PurePath(name).parents}:
                    sync_path(f"{root}{parent}")
        except BaseException:
            for name in names:
                with contextlib.suppress(Exception):
                    system.rm_file(root + name)
            raise

    def discard(self) -> None:
        system, staging = self.locate(self.staging)
        with contextlib.suppress(Exception):  # readers ignore what remains
            system.rm(staging, recursive=True)


def check_keys(keys: list[str], columns: list[Any]) -> None:
    for key in keys:
        if key not in columns:
            raise ColumnError(f'unknown column "{key}" in partition_on; available '
                              f"columns: {', '.join(map(str, columns))}")
        if not isinstance(key, str) or key[:1] in ("", ".") or keys.count(key) > 1:
            raise UsageError(f"invalid partition_on column {key!r}: expected distinct "
                             'strings that do not start with "."')
    if keys and len(keys) == len(columns):
        raise UsageError("partition_on names every column; leave at least one to store")


def check_layout(name: str, parts: list[re.Match[str]], keys: list[str]) -> None:
    for part in parts:
        found = re.findall(r"([^/=]+)=[^/]*/", part["keys"])
        if found and found != [quote(key, safe="") for key in keys]:
            raise UsageError(f"{name}: the table is partitioned by {', '.join(found)}; "
                             "append with the same partition_on")


def to_qres(frame: Any, path: PathLike, *,
            partition_on: Union[str, Sequence[str], None] = None,
            write_index: Optional[bool] = None, append: bool = False,
            overwrite: bool = False, max_error: Bound = None,
            level: Optional[str] = None, storage_options: StorageOptions = None,
            compute: bool = True, time: Optional[str] = None) -> Any:
    """Writes a Dask data frame in parallel, as one .qres file per partition.

    The files appear only after every partition has been written. Every worker must
    have this package and reach the directory by the same path or URL.

    Args:
        frame: A Dask data frame or series.
        path: The directory, as a path or an fsspec URL. It is created if necessary.
        partition_on: Columns whose values become subdirectories, such as `site=a/`.
        write_index: Whether to store the index. By default it is stored unless it is
            an unnamed integer index.
        append: Whether to add to the files of earlier calls.
        overwrite: Whether to delete the files of earlier calls, once the new ones are
            in place. The frame may read from them. Other files are never deleted.
        max_error: Absolute error bound, as for `write`.
        level: Compression level, as for `write`.
        storage_options: Options of the fsspec file system, such as credentials.
        compute: If False, returns a `Delayed` that writes the files.
        time: The timestamp column, as for `write`.

    Returns:
        The paths or URLs of the new files.

    Raises:
        UsageError: An argument is invalid, or a column has an unsupported type.
        ColumnError: A column of `partition_on` does not exist.
        FileTakenError: `append` is not set, and the directory has .qres files that
            would remain.
        FileError: A file cannot be written.
    """
    if not is_dask(frame):
        raise UsageError(f"invalid frame of type {type(frame).__name__}: expected a "
                         "Dask data frame; use qres.write for other tables")
    if not isinstance(path, (str, os.PathLike)):
        raise UsageError(f"invalid path of type {type(path).__name__}: expected the "
                         "path or URL of a directory; use qres.write for one file")
    if append and overwrite:
        raise UsageError("append and overwrite exclude each other; set only one")
    frame = frame.to_frame() if frame.ndim == 1 else frame
    keys = [partition_on] if isinstance(partition_on, str) else list(partition_on or ())
    check_keys(keys, list(frame.columns))
    url = str(path).rstrip("/") if is_url(path) else with_slashes(
        os.path.abspath(path))
    writer = DirectoryWriter(
        url, storage_options, keys,
        not has_row_numbers(frame) if write_index is None else write_index,
        {"max_error": max_error, "level": level, "threads": 1, "time": time},
        uuid.uuid4().hex[:8])
    tables = {name: PART.fullmatch(name) for name in writer.list_tables()}
    parts = [part for part in tables.values() if part]
    if not append and (others := [name for name in tables if not tables[name]]):
        raise FileTakenError(f"{display_name(url)}: readers would add the rows of "
                             f"{others[0]}, which to_qres did not write and never "
                             "deletes; use another directory or append=True")
    if parts and not (append or overwrite):
        raise FileTakenError(f"{display_name(url)}: the directory already contains a "
                             "table; use append=True or overwrite=True")
    kept = parts if append else []
    check_layout(display_name(url), kept, keys)
    first = max((int(part["number"]) + 1 for part in kept), default=0)
    delayed = importlib.import_module("dask").delayed
    task = delayed(writer.commit)(
        [delayed(writer.write_partition)(partition, number)
         for number, partition in enumerate(frame.to_delayed(), first)],
        [part[0] for part in parts if overwrite], None if kept else frame._meta)
    try:
        return task.compute() if compute else task
    except BaseException:
        writer.discard()
        raise
