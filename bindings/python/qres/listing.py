"""listing.py: the library's rules for paths (spec/inference.md)."""

import atexit
import contextlib
import os
import re
from collections.abc import Iterable, Iterator
from typing import Union

from ._native import ffi, lib
from .calls import Calls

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
    import shutil  # these take as long to import as most of this package
    import tempfile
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


def find_tables(path: PathLike, partial: bool = False) -> tuple[list[str], list[str]]:
    """The tables of a path in the order of their rows, and their skipped copies."""
    calls, place = Calls(os.fspath(path)), ffi.new("struct qres_dataset **")
    handle = calls.create(place, lib.qres_dataset_close, lib.dataset_open_listing,
                          place, [calls.text(path), ffi.NULL],
                          calls.options(partial=partial))
    paths: list[str] = []
    while found := lib.dataset_listed_path(handle, len(paths)):
        paths.append(os.fsdecode(ffi.string(found)))
    names = lib.dataset_copies(handle)
    return paths, [os.fsdecode(ffi.string(names.items[i])) for i in range(names.count)]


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
