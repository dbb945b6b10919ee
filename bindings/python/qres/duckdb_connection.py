"""duckdb_connection.py: DuckDB connections that can query .qres files."""

import ctypes
import functools
import importlib
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Optional, Union

from .errors import notify

VERSION_FIELD = -352  # from the end of the file; see bindings/duckdb/add_trailer.sh
FIELD_SIZE = 32

# These would prevent loading the extension, so they are applied afterwards, in order.
RESTRICTIONS = ("allowed_directories", "allowed_paths", "disabled_filesystems",
                "enable_external_access", "lock_configuration")


def duckdb_extension() -> Path:
    """Returns the path of the DuckDB extension, for `LOAD` in any DuckDB client."""
    return Path(__file__).resolve().with_name("qres.duckdb_extension")


def import_duckdb() -> Any:
    """Imports DuckDB if it is the release that the extension was built for."""
    with duckdb_extension().open("rb") as file:
        file.seek(VERSION_FIELD, os.SEEK_END)
        version = file.read(FIELD_SIZE).strip(b"v\0").decode()
    problem = f"qres.connect_duckdb requires DuckDB {version}"
    remedy = f"run `pip install duckdb=={version}`"
    try:
        duckdb = importlib.import_module("duckdb")
    except ImportError as error:
        raise ImportError(f"{problem}; {remedy}") from error
    if duckdb.__version__.split(".post")[0] != version:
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
def route_warnings() -> None:
    """DuckDB has loaded the same file, so both share the handler."""
    handler = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_char_p)(show_warning)
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(handler))  # never freed
    ctypes.CDLL(str(duckdb_extension())).qres_duckdb_set_warning_handler(handler)


def connect_duckdb(database: Union[str, os.PathLike[str]] = ":memory:",
                   read_only: bool = False,
                   config: Optional[Mapping[str, Any]] = None) -> Any:
    """Opens a DuckDB connection that supports `SELECT * FROM 'logs/*.qres'`.

    The extension is unsigned, so the connection has `allow_unsigned_extensions` set:
    its SQL can load any native code unless `enable_external_access` is false.
    Warnings about the files of a query are issued as `Notice`, and those about its rows
    go to standard error. Both are also collected in the view `duckdb_logs`.

    Args:
        database: The path of a DuckDB database, or ":memory:".
        read_only: Whether to open the database for reading only.
        config: DuckDB settings, such as `{"threads": 2}`. Settings that restrict file
            access take effect after the extension is loaded.

    Returns:
        A `duckdb.DuckDBPyConnection`.

    Raises:
        ImportError: DuckDB is not installed, or is not the supported release.
        duckdb.Error: DuckDB cannot open the database or rejects a setting.
    """
    duckdb = import_duckdb()
    settings = {"allow_unsigned_extensions": True,
                **{name.lower(): value for name, value in (config or {}).items()}}
    deferred = {"logging_level": "WARNING", "enable_logging": True}
    deferred.update({name: settings.pop(name) for name in (*deferred, *RESTRICTIONS)
                     if name in settings})
    connection = duckdb.connect(os.fspath(database), read_only, settings)
    try:
        connection.load_extension(str(duckdb_extension()))
        route_warnings()
        for name, value in deferred.items():
            connection.execute(f"SET {name} = ?", [value])
    except BaseException:
        connection.close()
        raise
    return connection
