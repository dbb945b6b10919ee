"""duckdb_connection.py: DuckDB connections that can query .qres files."""

import ctypes
import functools
import importlib
import os
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Optional, Union

from . import _native
from .duckdb_guard import GuardedConnection
from .errors import notify

EXTENSION = Path(_native.__file__).resolve().with_name("qres.duckdb_extension")
STABLE_EXTENSION = EXTENSION.with_name("qres_stable.duckdb_extension")
OLDEST_RELEASE = (1, 4)
OLDEST_UNGUARDED_RELEASE = (1, 5, 6)  # see bindings/duckdb/duck_stable.c
VERSION_FIELD = -352  # from the end of the file; see bindings/duckdb/add_trailer.sh
FIELD_SIZE = 32

# These would prevent loading the extension, so they are applied afterwards, in order.
RESTRICTIONS = ("allowed_directories", "allowed_paths", "disabled_filesystems",
                "enable_external_access", "lock_configuration")


def duckdb_extension(version: Optional[str] = None) -> Path:
    """Returns the path of the DuckDB extension, for `LOAD` in any DuckDB client.

    Args:
        version: The client's version, such as `"1.5.6"`. The default is the release in
            which the extension also pushes filters down and writes files.
    """
    if version is None:
        return EXTENSION
    with EXTENSION.open("rb") as file:
        file.seek(VERSION_FIELD, os.SEEK_END)
        built_for = file.read(FIELD_SIZE).strip(b"v\0").decode()
    is_same = re.match(rf"v?{re.escape(built_for)}($|\s|\.post)", version)
    return EXTENSION if is_same else STABLE_EXTENSION


def release_of(duckdb: Any) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", duckdb.__version__)[:3]))


def import_duckdb() -> Any:
    problem = "qres.connect_duckdb requires DuckDB 1.4 or later"
    remedy = "run `pip install --upgrade duckdb`"
    try:
        duckdb = importlib.import_module("duckdb")
    except ImportError as error:
        raise ImportError(f"{problem}; {remedy}") from error
    if release_of(duckdb) < OLDEST_RELEASE:
        raise ImportError(f"{problem}, but {duckdb.__version__} is installed; {remedy}")
    return duckdb


def show_warning(text: bytes) -> int:
    """An exception cannot pass through DuckDB, so the statement fails instead."""
    try:
        notify(text.decode("utf-8", "replace"))
    except BaseException:
        return 1
    return 0


@functools.cache
def open_library() -> ctypes.CDLL:
    """DuckDB loads the same file, so both share the handler of warnings."""
    handler = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_char_p)(show_warning)
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(handler))  # never freed
    library = ctypes.CDLL(str(EXTENSION))
    library.qres_duckdb_set_warning_handler(handler)
    return library


def load_extension(duckdb: Any, connection: Any) -> Any:
    """Returns the connection, wrapped if the extension cannot protect files in it."""
    needs_guard = release_of(duckdb) < OLDEST_UNGUARDED_RELEASE
    open_library().qres_duckdb_set_guarded(needs_guard)
    try:
        connection.load_extension(str(duckdb_extension(duckdb.__version__)))
    finally:
        open_library().qres_duckdb_set_guarded(False)
    return GuardedConnection(duckdb, connection) if needs_guard else connection


def connect_duckdb(database: Union[str, os.PathLike[str]] = ":memory:",
                   read_only: bool = False,
                   config: Optional[Mapping[str, Any]] = None) -> Any:
    """Opens a DuckDB connection that supports `SELECT * FROM 'logs/*.qres'`.

    The extension is unsigned, so `allow_unsigned_extensions` is set while it loads, and
    then turned off unless `config` sets it.
    Warnings about the files of a query are issued as `Notice`, and those about its rows
    go to standard error.

    In DuckDB 2.0.1, `WHERE` skips row groups and `COPY ... TO 'x.qres'` writes a file.
    Other releases run the same queries, and refuse that `COPY`.

    Args:
        database: The path of a DuckDB database, or ":memory:".
        read_only: Whether to open the database for reading only.
        config: DuckDB settings, such as `{"threads": 2}`. Settings that restrict file
            access take effect after the extension is loaded.

    Returns:
        A `duckdb.DuckDBPyConnection`; before DuckDB 1.5.6, a wrapper with its methods.

    Raises:
        ImportError: DuckDB is not installed, or is older than 1.4.
        duckdb.Error: DuckDB cannot open the database or rejects a setting.
    """
    duckdb = import_duckdb()
    settings = {name.lower(): value for name, value in (config or {}).items()}
    deferred: dict[str, Any] = {}
    if str(settings.get("allow_unsigned_extensions")).lower() not in ("true", "1"):
        deferred["allow_unsigned_extensions"] = False
    if str(settings.get("enable_external_access")).lower() in ("true", "1"):
        del settings["enable_external_access"]  # the default, which SET refuses
    if release_of(duckdb) >= OLDEST_UNGUARDED_RELEASE:  # warnings_as_errors needs a log
        deferred.update(logging_level="WARNING", enable_logging=True)
    deferred.update({name: settings.pop(name) for name in (*deferred, *RESTRICTIONS)
                     if name in settings})
    settings["allow_unsigned_extensions"] = True
    connection = duckdb.connect(os.fspath(database), read_only, settings)
    try:
        connection = load_extension(duckdb, connection)
        for name, value in deferred.items():
            connection.execute(f"SET {name} = ?", [value])
    except BaseException:
        connection.close()
        raise
    return connection
