"""listing.py: the library's rules for paths (spec/inference.md)."""

import atexit
import contextlib
import os
import re
import shutil
import tempfile
from collections.abc import Iterable, Iterator
from typing import Any, Union

from ._native import ffi, lib
from .calls import Calls
from .errors import notify

PathLike = Union[str, "os.PathLike[str]"]
IS_WINDOWS = os.name == "nt"
NAMES_SHOWN_MAX = 50


def with_slashes(path: str) -> str:
    return path.replace(os.sep, "/")


def local_name(url: str, is_pattern: bool = False) -> str:
    """Percent-encodes the characters that Windows rejects or drops in a path."""
    if not IS_WINDOWS:
        return url
    reserved = r'[\0-\x1f"<>:|\\]|[. ](?=/|$)' + ("" if is_pattern else "|[*?]")
    return re.sub(reserved, lambda found: f"%{ord(found[0]):02X}", url)


@contextlib.contextmanager
def scratch_directory() -> Iterator[str]:
    """Windows may keep it while a file is open, as it is during an exception."""
    path = tempfile.mkdtemp(prefix="qres-")
    try:
        yield with_slashes(path)
    finally:
        shutil.rmtree(path, ignore_errors=True)
        if os.path.exists(path):
            atexit.register(shutil.rmtree, path, ignore_errors=True)


def table_path(path: PathLike) -> str:
    """The path itself, or that of the table if it names a write-ahead log."""
    raw = os.fsencode(path)
    return os.fsdecode(raw[:lib.recorded_name_size(raw)])


def is_absent(path: str) -> bool:
    """Whether the file was deleted, or is only a write-ahead log without rows."""
    return not os.path.lexists(path) and bool(
        lib.recorded_is_absent(os.fsencode(path)))


def is_single(path: PathLike) -> bool:
    """Whether it names one table, and neither a directory nor a pattern."""
    return bool(lib.dataset_is_single(os.fsencode(path)))


def find_tables(path: PathLike) -> tuple[list[str], list[str]]:
    """As find_files, and the skipped files whose rows these all contain."""
    calls, place = Calls(os.fspath(path)), ffi.new("struct qres_dataset **")
    handle = calls.create(place, lib.qres_dataset_close, lib.dataset_open_listing,
                          place, [calls.text(path), ffi.NULL], calls.options())
    paths: list[str] = []
    while found := lib.dataset_listed_path(handle, len(paths)):
        paths.append(os.fsdecode(ffi.string(found)))
    return paths, list_copies(handle)


def find_files(path: PathLike) -> list[str]:
    """The tables of a path, a directory or a pattern, in the order of their rows."""
    return find_tables(path)[0]


def list_copies(dataset: Any) -> list[str]:
    names = lib.dataset_copies(dataset)
    return [os.fsdecode(ffi.string(names.items[i])) for i in range(names.count)]


# ---- skipped entries --------------------------------------------------------

def classify(relative: str, root: str = "") -> int:
    """The enum dataset_entry of a path below `root`. Directories end in a slash."""
    return int(lib.dataset_classify(os.fsencode(root + relative),
                                    len(os.fsencode(root))))


def is_table_name(relative: str) -> bool:
    return bool(classify(relative) == lib.DATASET_TABLE)


def join_names(names: Iterable[str]) -> str:
    names = sorted(set(names))
    more = len(names) - NAMES_SHOWN_MAX
    return ", ".join(names[:NAMES_SHOWN_MAX]) + f" and {more} more" * (more > 0)


def outermost_skipped(relative: str) -> str:
    """The skipped directory that contains an entry, or else the entry."""
    parents = (relative[:found.end()] for found in re.finditer("/", relative))
    return next((one for one in parents if not is_table_name(one)), relative)


class Omissions:
    """Reports the entries of directories and archives that are not read.

    Attributes:
        last_kind: The last enum dataset_entry to name. A conversion names hidden files
            and documents too, as `compress -r` does, because its source may be deleted.
        has_rows: Whether any entry so far may hold rows.
    """

    def __init__(self, last_kind: int = lib.DATASET_SKIPPED) -> None:
        self.last_kind, self.has_rows = last_kind, False

    def report(self, place: str, root: str, entries: dict[str, bool]) -> None:
        """`entries` has their paths below `root`, and False for the empty ones."""
        tables, others = set(), set()
        for name, has_content in entries.items():
            kind = classify(name, root)
            has_rows = has_content and kind < lib.DATASET_OTHER
            self.has_rows |= has_rows
            if has_rows and kind <= self.last_kind:
                tables.add(outermost_skipped(name))
            elif kind <= self.last_kind == lib.DATASET_OTHER:
                others.add(outermost_skipped(name))
        if tables:
            notify(f"{place}: skipped {join_names(tables)}, which may hold rows; read "
                   "or convert them separately")
        if others - tables:
            notify(f"{place}: skipped what holds no table: "
                   + join_names(others - tables))
