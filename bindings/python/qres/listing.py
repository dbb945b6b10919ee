"""listing.py: the library's rules for paths (docs/reference/datasets.md)."""

import os
from typing import Union

from ._native import ffi, lib
from .calls import Calls

PathLike = Union[str, "os.PathLike[str]"]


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
