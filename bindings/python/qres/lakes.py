"""lakes.py: shows the logs of Delta Lake and Iceberg tables to the library.

The rules are in spec/inference.md 9.2, and host/file/dataset/lake_log.c applies them.
"""

import contextlib
import functools
import json
import os
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, Optional

from ._native import ffi, lib
from .calls import Calls, text_of
from .datasets import Input, lend_input
from .errors import DataError, FileError, make_error, notify
from .listing import is_table_name, with_slashes
from .sources import Source, UrlSource, display_name
from .targets import remote_errors

Loader = Callable[[], bytes]
LOG_DIRECTORIES = ("_delta_log", "metadata")


class LogSource(Source):
    """Is loaded only if the library reads it, which it does once and in order."""

    def __init__(self, name: str, load: Loader) -> None:
        super().__init__(name, 0)
        self.load = load
        self.text: Optional[bytes] = None

    def read(self, offset: int, size: int) -> bytes:
        return self.fetch(offset, offset + size)

    def fetch(self, start: int, end: int) -> bytes:
        if self.text is None:
            self.text = self.load()
            if self.name.endswith(".parquet"):
                self.text = checkpoint_as_json(self.text)
        if start >= len(self.text):
            self.text = b""
        return self.text[start:end]


def checkpoint_as_json(data: bytes) -> bytes:
    """The library reports a checkpoint that remains Parquet as unreadable."""
    try:
        import pyarrow.parquet
    except ImportError:
        return data
    with contextlib.suppress(pyarrow.ArrowException, OSError):
        table = pyarrow.parquet.ParquetFile(pyarrow.BufferReader(data)).read(
            ["add.path", "add.deletionVector", "remove.path", "sidecar.path"],
            use_threads=False)
        return "\n".join(json.dumps(row, default=str)
                         for row in table.to_pylist()).encode()
    return data


def is_log(relative: str) -> bool:
    """Whether it belongs to the log of a table that is not skipped."""
    return bool(lib.lake_is_log(os.fsencode(relative))) and is_table_name(
        "".join(f"{part}/" for part in relative.split("/")[:-2]))


def find_logs(tables: Iterable[Input]) -> dict[str, Loader]:
    """Searches above Parquet files, which a pattern or a partition may have listed."""
    tables = [one for one in tables if one.path.lower().endswith(".parquet")]
    logs: dict[str, Loader] = {}
    searched = set()
    for one in tables:
        if isinstance(one.data, UrlSource):
            system, path = one.data.system, one.data.path
        else:
            system, path = None, with_slashes(os.path.abspath(one.path))
        while (path := path.rpartition("/")[0]) and path not in searched:
            searched.add(path)
            if not is_table_name((name := path.rpartition("/")[2]) + "/"):
                logs.update(remote_logs(system, path) if system else local_logs(path))
                break  # the tables above ignore this directory too
            if system is None:
                logs.update(local_logs(path))
            elif "=" not in name:  # requests take time, so they cover usual layouts
                logs.update(remote_logs(system, path))
                if name != "data":
                    break
    return logs


def local_logs(root: str) -> dict[str, Loader]:
    paths = []
    for name in LOG_DIRECTORIES:
        with contextlib.suppress(OSError):
            paths += [f"{root}/{name}/{one}" for one in os.listdir(f"{root}/{name}")]
    return {path: Path(path).read_bytes for path in paths
            if lib.lake_is_log(os.fsencode(path)) and os.path.isfile(path)}


def remote_logs(system: Any, root: str) -> dict[str, Loader]:
    """Credentials may be limited to the listed files."""
    paths = []
    for name in LOG_DIRECTORIES:
        with contextlib.suppress(FileError), remote_errors(root, "list"):
            paths += system.ls(f"{root}/{name}", detail=False)
    return {display_name(system.unstrip_protocol(path)):
            functools.partial(system.cat_file, path)
            for path in paths if lib.lake_is_log(os.fsencode(path))}


def check_lakes(logs: dict[str, Loader], tables: Iterable[str],
                show: Callable[[str], str] = str) -> None:
    """Refuses a table whose files hold deleted rows, and warns about the others."""
    if not logs:
        return
    calls = Calls("")
    inputs = ffi.new("struct qres_input[]", [
        lend_input(calls, Input(name, LogSource(name, load)))
        for name, load in logs.items()])
    paths = ffi.new("const char *[]", [*map(calls.text, tables)])
    listing = ffi.new("struct lake_listing *", {
        "logs": inputs, "log_count": len(inputs), "paths": paths,
        "path_count": len(paths)})
    verdict = ffi.new("struct lake_verdict *")
    while True:
        with calls.raising():
            code = lib.lake_check_next(listing, verdict)
        if code < 0:
            raise make_error(code, f"{next(iter(logs))}: out of memory")
        if code == 0:
            return
        root = show(os.fsdecode(ffi.string(verdict.root)))
        if verdict.is_refused:
            raise DataError(f"{root}: {text_of(verdict.text)}")
        notify(f"{root}: warning: {text_of(verdict.text)}")
