"""listing.py: the library's rules for paths (spec/inference.md)."""

import atexit
import contextlib
import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from typing import Union

from ._native import ffi, lib
from .calls import Calls

PathLike = Union[str, "os.PathLike[str]"]
IS_WINDOWS = os.name == "nt"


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


def find_files(path: PathLike) -> list[str]:
    """The tables of a path, a directory or a pattern, in the order of their rows."""
    calls = Calls(os.fspath(path))
    with ffi.gc(ffi.new("struct string_array *"), lib.string_array_free) as names:
        calls.run(lib.dataset_list_names, [calls.text(path), ffi.NULL], calls.options(),
                  names)
        return [os.fsdecode(ffi.string(names.items[i])) for i in range(names.count)]
