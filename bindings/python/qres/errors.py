"""errors.py: what the library refuses, as exceptions with its own words.

Codes are those of docs/reference/errors.md. Each exception is also the one that
Python itself would raise, so that `except FileNotFoundError` works.
"""

import contextlib
import errno
import os
import re
import shlex
import sys
import warnings
from collections.abc import Iterator


class QresError(Exception):
    """The base class of the exceptions that QRES raises.

    Attributes:
        code: The result code of the C library (see docs/reference/errors.md), or 0 if
            the error was detected in Python.
    """

    code = 0

    def __str__(self) -> str:  # KeyError would put the text in quotes
        return visible(str(self.args[0])) if self.args else ""


class DataError(QresError, ValueError):
    """The data is corrupt, truncated, in an unsupported format or over a limit."""


class UsageError(QresError, ValueError):
    """An argument is invalid, or the call is not allowed in the current state."""


class ColumnError(QresError, KeyError):
    """A column, or an external prior that a file requires, was not found."""


class FileError(QresError, OSError):
    """A file cannot be read or written."""


class MissingFileError(FileError, FileNotFoundError):
    """A file does not exist."""


class FileTakenError(FileError, FileExistsError):
    """The output file already exists."""


class ForbiddenFileError(FileError, PermissionError):
    """Internal: keeps `except PermissionError` working."""


class SpaceError(QresError, MemoryError):
    """Memory could not be allocated."""


class SwarmAccessError(QresError, PermissionError):
    """The recorder rejected the token or the host name, or is read-only."""


class SwarmConnectionError(QresError, ConnectionError):
    """The recorder is unreachable or too old, or the server is not a recorder."""


class SwarmTimeoutError(QresError, TimeoutError):
    """No global model included the weights in time. The message gives the reason."""


class Notice(UserWarning):
    """A warning that a call succeeded with a caveat, such as lost attributes."""


def with_state_remedy(text: str) -> str:
    """Adds the remedy if an error is about a recorder's closed state directory."""
    found = re.match(r"(.+?)/archive\b.*Permission denied$", text)
    if not found or sys.platform == "win32" or os.access(found[1], os.X_OK):
        return text
    user = os.geteuid()
    return (f"{text}; query the recorder over HTTP, or run `sudo setfacl -Rm "
            f"u:{user}:rX,d:u:{user}:rX {shlex.quote(found[1])}`")


@contextlib.contextmanager
def file_errors(name: str) -> Iterator[None]:
    """Makes an OSError a FileError."""
    try:
        yield
    except OSError as error:
        if isinstance(error, QresError):
            raise
        kinds: dict[type, type[FileError]] = {
            FileNotFoundError: MissingFileError, FileExistsError: FileTakenError,
            PermissionError: ForbiddenFileError}
        own = kinds.get(type(error), FileError)(with_state_remedy(
            f"{error.filename or name}: {error.strerror or error}"))
        own.errno = error.errno
        raise own from error


def notify(text: str) -> None:
    """Issues a Notice at the line that called into this package or into DuckDB."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__package__") in (
            __package__, "duckdb"):
        frame, level = frame.f_back, level + 1
    warnings.warn(visible(text), Notice, stacklevel=level)


# Of the command, as --time COLUMN: here it is the argument time.
OPTION = re.compile(r"`(?:qres|python|soffice) [^`]*`|"
                    r"(?<=[ (])--([a-z][a-z-]+)( COLUMN)?")
MISSING = re.compile("No such file|: (no|all) matching files ")
CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")


def visible(text: str) -> str:
    """Escapes each byte of a control character, as the qres command does."""
    return CONTROL.sub(
        lambda found: "".join(f"\\x{byte:02x}" for byte in found[0].encode()), text)


def own_words(text: str) -> str:
    """Renames command-line options to arguments, except in a quoted command."""
    return OPTION.sub(
        lambda found: found[1].replace("-", "_") if found[1] else found[0], text)


ARGUMENT = re.compile(r"(?<= )(?:(columns|header|level|sheet|skip|text|threads|time|to)="
                      r"|(time_format|column_types|partial(?= reads))\b=?)")


def as_options(text: str) -> str:
    """Renames the arguments of `convert` to the options of its command."""
    return ARGUMENT.sub(lambda found: "--" + (found[1] or found[2]).replace("_", "-"),
                        text.replace(" replace=True ", " -f "))


def make_error(code: int, text: str) -> QresError:
    """The exception of a code."""
    from ._native import lib  # here, so that Swarm works without the extension

    classes: dict[int, type[QresError]] = {
        lib.QRES_E_ARG: UsageError, lib.QRES_E_STATE: UsageError,
        lib.QRES_E_RANGE: UsageError, lib.QRES_E_IO: FileError,
        lib.QRES_E_MEMORY: SpaceError, lib.QRES_E_EXISTS: FileTakenError,
        lib.QRES_E_FOUND: ColumnError,
    }
    text = with_state_remedy(own_words(text))
    kind = classes.get(code, DataError)
    if code in (lib.QRES_E_IO, lib.QRES_E_FOUND) and MISSING.search(text):
        kind = MissingFileError
    elif code == lib.QRES_E_RANGE and "the common type of all files" in text:
        kind = DataError
    error = kind(text)
    error.code = code
    if isinstance(error, OSError):
        error.errno = (errno.ENOENT if kind is MissingFileError else
                       errno.EEXIST if kind is FileTakenError else errno.EIO)
    return error
