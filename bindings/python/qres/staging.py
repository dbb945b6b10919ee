"""staging.py: temporary copies of inputs that the library cannot read.

Packed files are unpacked, and Parquet and Arrow files become typed tables. The copies
keep their names, so the library applies its rules for columns and partition keys.
"""

import contextlib
import glob
import os
import re
import shutil
import tempfile
import threading
import weakref
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import Any, Optional

from ._native import lib
from .arrow import require
from .arrow_files import read_arrow, read_parquet
from .datasets import Dataset, Input
from .errors import DataError, file_errors
from .lakes import check_names, check_parents
from .listing import (
    classify,
    is_single,
    is_table_name,
    scratch_directory,
    with_slashes,
)
from .sources import Source
from .streams import write_table
from .table_files import Reader
from .unpacking import (
    COLUMNAR,
    NATIVE_NAME,
    PIECE_SIZE,
    SIGNATURE_SIZE,
    Omissions,
    Unpacked,
    choose_tables,
    content_decides,
    match_signature,
    unpack,
)


class Spool:
    """One nameless file for all copies, which lasts as long as any of them."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.file = tempfile.TemporaryFile()  # noqa: SIM115
        weakref.finalize(self, self.file.close)


class StagedSource(Source):
    def __init__(self, spool: Spool, name: str, path: str) -> None:
        self.spool, self.offset = spool, spool.file.seek(0, os.SEEK_END)
        with open(path, "rb") as file:
            shutil.copyfileobj(file, spool.file, PIECE_SIZE)
        spool.file.flush()
        super().__init__(name, spool.file.tell() - self.offset)
        self.is_opening = False  # a local file needs no cache

    def read(self, offset: int, size: int) -> bytes:
        return super().read(offset, min(size, PIECE_SIZE))

    def fetch(self, start: int, end: int) -> bytes:
        if hasattr(os, "pread"):  # forked processes share the file's position
            return os.pread(self.spool.file.fileno(), end - start, self.offset + start)
        with self.spool.lock:
            self.spool.file.seek(self.offset + start)
            return self.spool.file.read(end - start)

    def __reduce__(self) -> Any:
        return bytes, (b"".join(self.read(at, PIECE_SIZE)
                                for at in range(0, self.size, PIECE_SIZE)),)


def is_staged(reader: Reader) -> bool:
    files = reader.recipe.inputs if isinstance(reader, Dataset) else reader.files()
    return any(isinstance(one.data, StagedSource) for one in files)


# ---- listing ----------------------------------------------------------------

def is_foreign(one: Input) -> bool:
    if isinstance(one.data, Source):
        first = one.data.read(0, SIGNATURE_SIZE)
    elif one.data is not None:
        first = bytes(one.data[:SIGNATURE_SIZE])
    elif os.path.isfile(one.path):
        with open(one.path, "rb") as file:
            first = file.read(SIGNATURE_SIZE)
    else:
        return False
    return match_signature(first) != "table"


def walk_directory(root: str) -> Iterator[str]:
    """Yields files, and with a final slash the directories that hold no rows.

    Follows links as the library does: once, and not to a directory above.
    """
    def fail(error: OSError) -> None:
        raise error

    top, seen = os.path.join(os.path.realpath(root), ""), set()
    for directory, below, names in os.walk(root, onerror=fail, followlinks=True):
        yield from (with_slashes(os.path.join(directory, name)) for name in names)
        for name in sorted(below):
            path = os.path.join(directory, name)
            real = os.path.join(os.path.realpath(path), "")
            if real in seen or os.path.islink(path) and (
                    top.startswith(real) or real.startswith(top)):
                below.remove(name)
            elif classify(name + "/") > lib.DATASET_HIDDEN:
                below.remove(name)
                yield with_slashes(path) + "/"
            else:
                seen.add(real)


class Place:
    """A directory or pattern: one local path, or the files of one remote listing.

    Attributes:
        entries: The results of walk_directory, by their path below `root`.
        tables: Those that may be tables.
    """

    def __init__(self, inputs: list[Input]) -> None:
        self.name = name = with_slashes(inputs[0].listed_in or inputs[0].path)
        if not inputs[0].listed_in:
            paths = (walk_directory(name) if os.path.isdir(name) else (
                with_slashes(path) for path in glob.glob(name, recursive=True)
                if not os.path.isdir(path)))
            inputs = [Input(path) for path in paths if path.endswith("/")
                      or os.path.isfile(path) or not os.path.exists(path)]
        self.root = name if name.endswith("/") else name + "/"
        self.is_pattern = not all(one.path.startswith(self.root) for one in inputs)
        if self.is_pattern:
            self.root = re.sub(r"[^/]*[*?[].*", "", name)
        self.entries = {one.path[len(self.root):]: one
                        for one in sorted(inputs, key=lambda one: one.path)}
        self.tables = {
            key: one for key, one in self.entries.items() if is_table_name(key)
            or content_decides(key, self.is_pattern) and is_foreign(one)}

    def check_lakes(self) -> None:
        check_names(self.name, self.entries)
        check_parents(self.name, self.tables.values())

    def add_unread(self, read: Iterable[str], omissions: Omissions) -> None:
        paths = set(map(os.path.abspath, read))
        names = {name for name, one in self.entries.items()
                 if os.path.abspath(one.path.removesuffix("-tail")) in paths}
        omissions.add(self.root, (one for name, one in self.entries.items()
                                  if name not in names), names)


def is_place(one: Input) -> bool:
    return bool(one.listed_in) or one.data is None and not is_single(one.path)


# ---- copying ----------------------------------------------------------------

@contextlib.contextmanager
def local_copy(one: Input) -> Iterator[str]:
    if one.data is None:
        yield one.path
        return
    with scratch_directory() as scratch:
        with open(f"{scratch}/input", "wb") as copy:
            if isinstance(one.data, Source):
                while piece := one.data.read(copy.tell(), 8 * PIECE_SIZE):
                    copy.write(piece)
            else:
                copy.write(one.data)
        yield copy.name


class Stager:
    """`columns` is a superset of the columns that will be read, or None for all."""

    def __init__(self, threads: Optional[int],
                 columns: Optional[Sequence[str]] = None) -> None:
        self.threads, self.columns = threads, columns
        self.omissions = Omissions()
        self.spool: Optional[Spool] = None

    def stage_table(self, one: Unpacked) -> Input:
        self.spool = self.spool or Spool()
        if one.kind not in COLUMNAR:
            return Input(one.name, StagedSource(self.spool, one.name, one.path))
        require("pyarrow")
        reader = (read_parquet(one.path, one.name, self.columns, is_strict=False)
                  if one.kind == "parquet" else
                  read_arrow(one.path, one.name, self.columns, one.kind,
                             is_strict=False))
        with scratch_directory() as scratch, reader as stream:
            path = f"{scratch}/table.qres"
            write_table(stream, path, "quick", False, self.threads, is_staged=True)
            return Input(one.name, StagedSource(self.spool, one.name, path))

    def stage_file(self, one: Input, keeps_all: bool = False) -> list[Input]:
        with local_copy(one) as path:
            return [one if found.path == path and found.kind not in COLUMNAR
                    else self.stage_table(found)
                    for found in unpack(one.path, path, keeps_all, self.omissions)]

    def stage_place(self, inputs: list[Input]) -> list[Input]:
        place = Place(inputs)
        files = place.tables
        if not place.is_pattern and any(map(NATIVE_NAME.search, files)) or not any(
                map(is_foreign, files.values())):
            return inputs
        place.check_lakes()
        chosen = [files[name] for name in choose_tables(list(files), place.is_pattern)]
        place.add_unread((one.path for one in chosen), self.omissions)
        staged = [one for file in chosen for one in self.stage_file(file)]
        return as_listing(place.root, list(map(self.with_data, staged)))

    def with_data(self, one: Input) -> Input:
        """The library accepts no local path in a listing."""
        return one if one.data is not None else one._replace(
            data=self.stage_table(Unpacked(one.path, one.path, "table")).data)

    def stage(self, inputs: list[Input]) -> list[Input]:
        """Replaces the inputs that the library cannot read, and adds the unread ones.

        The library refuses those of the latter that have the columns of the table.
        """
        staged = []
        for place, group in groupby(inputs, lambda one: one.listed_in):
            for part in [list(group)] if place else ([one] for one in group):
                with file_errors(place or part[0].path):
                    if is_place(part[0]):
                        staged += self.stage_place(part)
                    elif is_foreign(part[0]):
                        staged += as_members(part[0].path, self.stage_file(part[0]))
                    else:
                        staged += part
        return staged + list(map(self.with_data, self.omissions.tables))


def as_listing(root: str, inputs: list[Input]) -> list[Input]:
    """The library accepts any extension from a pattern, and finds keys below `root`."""
    return [one._replace(listed_in=f"{root}**/*") for one in inputs]


def has_keys(archive: str, member: str) -> bool:
    return "=" in member[len(archive):].rpartition("/")[0]


def as_members(archive: str, inputs: list[Input]) -> list[Input]:
    return (as_listing(f"{archive}/", inputs)
            if len(inputs) > 1 or has_keys(archive, inputs[0].path) else inputs)


def stage_for_open(inputs: list[Input], threads: Optional[int]) -> list[Input]:
    try:
        return Stager(threads).stage(inputs)
    except DataError as error:
        error.args = (str(error).replace("with columns=", "with qres.convert"),)
        raise
