"""directory_writing.py: the tasks of Dask or Spark that write one directory.

Workers write into a hidden directory, which readers skip. A last task moves the files
into place, so a failed computation leaves the table as it was.
"""

import contextlib
import importlib
import os
import posixpath
import re
import uuid
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import PurePath
from typing import Any, NamedTuple
from urllib.parse import quote

from .errors import ColumnError, FileTakenError, UsageError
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


class Staged(NamedTuple):
    directory: str  # that of its partition keys
    name: str


@dataclass(frozen=True)
class DirectoryWriter:
    url: str
    storage_options: StorageOptions
    options: dict[str, Any]
    token: str
    first: int = 0  # the number of the first file
    old: Sequence[str] = ()  # the files that the new ones replace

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

    def stage(self, frame: Any, keys: Iterable[tuple[str, Any]] = ()) -> Staged:
        """Each attempt of a task has its own files, so no other can change them."""
        name = f"{self.staging}/{uuid.uuid4().hex}.qres"
        self.make_parent(name)
        write(f"{self.url}/{name}", frame, storage_options=self.storage_options,
              threads=1, **self.options)
        return Staged("".join(key_directory(*key) for key in keys), name)

    def commit(self, staged: list[list[Staged]], empty: Any) -> list[str]:
        """Each list has one file per directory. `empty` has the columns but no rows."""
        if not any(staged) and not self.first:
            staged = [[self.stage(empty)]]
        names = {f"{one.directory}part-{number:06}-{self.token}.qres": one.name
                 for number, files in enumerate(staged, self.first) for one in files}
        system, root = self.locate()
        with remote_errors(display_name(self.url), "write"):
            self.publish(names)
            for name in self.old:
                with contextlib.suppress(FileNotFoundError):
                    path = root + name
                    if IS_WINDOWS and "file" in protocols(system):
                        # A deleted file may stay listed until its readers close it.
                        path = "{}/.{}.tmp".format(*posixpath.split(path))
                        os.replace(root + name, path)
                    system.rm_file(path)
        if "file" in protocols(system):
            for directory in filter(None, set(map(posixpath.dirname, self.old))):
                with contextlib.suppress(OSError):  # it still has files
                    os.removedirs(root + directory)
        self.discard()
        return [f"{self.url}/{name}" for name in names]

    def publish(self, sources: dict[str, str]) -> None:
        system, root = self.locate()
        # Dask repeats the task if its worker dies, even after the old files are gone.
        names = sorted(set(sources) - set(self.list_tables()))
        # `mv` would expand wildcards in the path of an object.
        move = system.cp_file if protocols(system) & OBJECT_STORES else system.mv
        try:
            for name in names:
                move(root + sources[name], self.make_parent(name))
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


def plan_directory(path: PathLike, storage_options: StorageOptions, keys: list[str],
                   columns: list[Any], options: dict[str, Any], *, append: bool,
                   overwrite: bool) -> DirectoryWriter:
    """Checks the keys and the existing files. `options` are arguments of `write`."""
    check_keys(keys, columns)
    url = str(path).rstrip("/") if is_url(path) else with_slashes(
        os.path.abspath(path))
    writer = DirectoryWriter(url, storage_options, options, uuid.uuid4().hex[:8])
    tables = {name: PART.fullmatch(name) for name in writer.list_tables()}
    parts = [part for part in tables.values() if part]
    if not append and (others := [name for name in tables if not tables[name]]):
        raise FileTakenError(f"{display_name(url)}: readers would add the rows of "
                             f"{others[0]}, which to_qres did not write and never "
                             "deletes; use another directory or append=True")
    if parts and not (append or overwrite):
        raise FileTakenError(f"{display_name(url)}: the directory already contains a "
                             "table; use append=True or overwrite=True")
    if overwrite:
        return replace(writer, old=[part[0] for part in parts])
    check_layout(display_name(url), parts, keys)
    return replace(writer, first=max((int(part["number"]) + 1 for part in parts),
                                     default=0))
