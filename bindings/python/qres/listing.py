"""listing.py: the files that a path, directory, pattern or list stands for.

The library decides what a write-ahead log belongs to and how the parts of a day are
ordered (host/file/wal/recorded_names.h).
"""

import functools
import glob
import os
from collections.abc import Iterable
from typing import Union

from ._native import lib
from .errors import MissingFileError

PathLike = Union[str, "os.PathLike[str]"]
EXTENSIONS = (".qres", ".csv", ".npy")


def table_path(path: PathLike) -> str:
    """The path itself, or that of the table if it names a write-ahead log."""
    raw = os.fsencode(path)
    return os.fsdecode(raw[:lib.recorded_name_size(raw)])


def is_absent(path: str) -> bool:
    """Whether the file was deleted, or is only a write-ahead log without rows."""
    return not os.path.lexists(path) and bool(
        lib.recorded_is_absent(os.fsencode(path)))


def compare(left: str, right: str) -> int:
    return int(lib.recorded_name_compare(os.fsencode(left), os.fsencode(right)))


def list_directory(directory: str) -> list[str]:
    paths = (table_path(os.path.join(directory, name))
             for name in os.listdir(directory) if not name.startswith("."))
    return [path for path in paths
            if path.endswith(EXTENSIONS) and not os.path.isdir(path)]


def list_pattern(pattern: str) -> list[str]:
    logs = glob.glob(pattern + "-tail", recursive=True)
    return [*map(table_path, glob.glob(pattern, recursive=True)),
            *(table_path(log) for log in logs if table_path(log) != log)]


def is_single(path: str) -> bool:
    """Whether it names one table, and neither a directory nor a pattern."""
    return not os.path.isdir(path) and (
        not glob.has_magic(path) or os.path.exists(path) or not is_absent(path))


def find_files(path: PathLike) -> list[str]:
    """The tables of a path, a directory or a pattern, in the order of their rows."""
    place = os.fspath(path)
    if is_single(place):
        return [table_path(place)]
    lister = list_directory if os.path.isdir(place) else list_pattern
    # A listing can miss both names of a day whose log becomes a file meanwhile.
    found = [one for one in {*lister(place), *lister(place)} if not is_absent(one)]
    if not found:
        raise MissingFileError(f"{place}: no .qres, .csv or .npy files found")
    return sorted(found, key=functools.cmp_to_key(compare))


def given_files(paths: Iterable[PathLike]) -> list[str]:
    """The tables of a list, in its order. A log listed with its file counts once."""
    given = [os.fspath(path) for path in paths]
    named = set(given)
    found = [table for path, table in zip(given, map(table_path, given))
             if table == path or not (table in named or is_absent(table))]
    if not found:
        raise MissingFileError("the list of files is empty")
    return found
