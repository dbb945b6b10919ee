"""lakes.py: refuses Delta Lake and Iceberg tables (spec/inference.md 9.2).

host/file/dataset/lake_log.c recognises their logs.
"""

import contextlib
import os
from collections.abc import Iterable, Iterator
from typing import Any

from ._native import lib
from .calls import text_of
from .datasets import Input
from .errors import DataError, FileError
from .listing import is_table_name, with_slashes
from .sources import UrlSource
from .targets import remote_errors


def refuse(place: str, reason: Any) -> None:
    if reason:
        raise DataError(f"{place}: {text_of(reason)}")


def check_names(place: str, names: Iterable[str]) -> None:
    """`names` are relative to the place. Tables in skipped directories do not count."""
    for name in names:
        if is_table_name("".join(f"{part}/" for part in name.split("/")[:-2])):
            refuse(place, lib.lake_check_name(os.fsencode(name)))


def list_logs(system: Any, path: str, searched: set[str]) -> Iterator[str]:
    """Requests take time, so they cover the usual layouts above a file."""
    while (path := path.rpartition("/")[0]) and path not in searched:
        searched.add(path)
        if "=" in (name := path.rpartition("/")[2]):
            continue
        for log in ("_delta_log", "metadata"):  # credentials may not permit this
            with contextlib.suppress(FileError), remote_errors(path, "list"):
                yield from system.ls(f"{path}/{log}", detail=False)
        if name != "data":
            return


def check_parents(place: str, tables: Iterable[Input]) -> None:
    """A pattern or a partition lists Parquet files, but not the log above them."""
    searched: set[str] = set()
    for one in {os.path.dirname(one.path): one for one in tables
                if one.path.lower().endswith(".parquet")}.values():
        if not isinstance(one.data, UrlSource):
            refuse(place, lib.lake_check_file(os.fsencode(with_slashes(one.path))))
            continue
        for name in list_logs(one.data.system, one.data.path, searched):
            refuse(place, lib.lake_check_name(os.fsencode(name)))
