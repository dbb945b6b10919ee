"""listing.py: the files that a path, directory, pattern or list stands for.

The library decides what a write-ahead log belongs to, how the parts of a day are
ordered (host/file/wal/recorded_names.h), and which entries are skipped
(host/dataset/dataset_select.h).
"""

import functools
import glob
import os
from collections.abc import Iterable
from typing import Optional, Union

from ._native import ffi, lib
from .calls import text_of
from .errors import MissingFileError, SpaceError, notify

PathLike = Union[str, "os.PathLike[str]"]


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
    return [table_path(os.path.join(directory, name))
            for name in os.listdir(directory) if not name.startswith(".")]


def list_pattern(pattern: str) -> list[str]:
    logs = glob.glob(pattern + "-tail", recursive=True)
    return [*map(table_path, glob.glob(pattern, recursive=True)),
            *(table_path(log) for log in logs if table_path(log) != log)]


def is_single(path: str) -> bool:
    """Whether it names one table, and neither a directory nor a pattern."""
    return not os.path.isdir(path) and (
        not glob.has_magic(path) or os.path.exists(path) or not is_absent(path))


def select_tables(place: str, paths: list[str], origin: int, is_remote: bool = False,
                  prior: Optional[PathLike] = None) -> list[str]:
    """The entries of a listing that are read. Warns of other tables among them."""
    texts = [ffi.new("char[]", os.fsencode(path)) for path in paths]
    listed, is_read = ffi.new("char *[]", texts), ffi.new("_Bool[]", len(paths))
    prior_text = ffi.new("char[]", os.fsencode(prior)) if isinstance(
        prior, (str, os.PathLike)) else ffi.NULL
    listing = ffi.new("struct dataset_listing *",
                      [listed, len(paths), origin, is_remote, prior_text])
    omitted = ffi.new("struct dataset_omissions *")
    if lib.dataset_select(listing, is_read, omitted) != 0:
        raise SpaceError(f"{place}: out of memory")
    warnings = [*filter(None, map(text_of, (omitted.skipped, omitted.copies)))]
    if not any(is_read):
        raise MissingFileError("; ".join(
            [f"{place}: no .qres, .csv or .npy files found", *warnings]))
    for text in warnings:
        notify(f"{place}: {text}" if place else text)
    return [path for path, is_kept in zip(paths, is_read) if is_kept]


def find_files(path: PathLike, prior: Optional[PathLike] = None) -> list[str]:
    """The tables of a path, a directory or a pattern, in the order of their rows."""
    place = os.fspath(path)
    if is_single(place):
        return [table_path(place)]
    lister, origin = ((list_directory, lib.DATASET_DIRECTORY_TEXT)
                      if os.path.isdir(place) else (list_pattern, lib.DATASET_PATTERN))
    # A listing can miss both names of a day whose log becomes a file meanwhile.
    found = [one for one in {*lister(place), *lister(place)} if not is_absent(one)]
    return select_tables(place, sorted(found, key=functools.cmp_to_key(compare)),
                         origin, prior=prior)


def given_files(paths: Iterable[PathLike]) -> list[str]:
    """The tables of a list, in its order. A log listed with its file counts once."""
    given = [os.fspath(path) for path in paths]
    named = set(given)
    found = [table for path, table in zip(given, map(table_path, given))
             if table == path or not (table in named or is_absent(table))]
    if not found:
        raise MissingFileError("the list of files is empty")
    return select_tables("", found, lib.DATASET_LIST)
