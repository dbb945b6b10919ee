"""errors.py: what the library refuses, as exceptions with its own words.

Codes are those of docs/errors.md. Each exception is also the one that Python
itself would raise, so that `except FileNotFoundError` works.
"""

import errno
import re
import sys
import warnings

from ._native import lib


class QresError(Exception):
    """Whatever the library refuses. `code` is a number of docs/errors.md."""

    code = 0

    def __str__(self) -> str:  # KeyError would put the text in quotes
        return str(self.args[0]) if self.args else ""


class DataError(QresError, ValueError):
    """The file is damaged, cut, or no file of this kind."""


class UsageError(QresError, ValueError):
    """What was asked for makes no sense."""


class ColumnError(QresError, KeyError):
    """There is no such column."""


class FileError(QresError, OSError):
    """The system cannot read or write."""


class MissingFileError(FileError, FileNotFoundError):
    """There is no such file."""


class FileTakenError(FileError, FileExistsError):
    """There is such a file already."""


class SpaceError(QresError, MemoryError):
    """Memory ran out, or would be more than allowed."""


class Notice(UserWarning):
    """All is well, but you should know: rows were left out, or alike."""


def notify(text: str) -> None:
    """Issues a Notice at the line that called into this package."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame, level = frame.f_back, level + 1
    warnings.warn(text, Notice, stacklevel=level)


CLASSES: dict[int, type[QresError]] = {
    lib.QRES_E_ARG: UsageError, lib.QRES_E_STATE: UsageError,
    lib.QRES_E_RANGE: UsageError, lib.QRES_E_IO: FileError,
    lib.QRES_E_MEMORY: SpaceError, lib.QRES_E_EXISTS: FileTakenError,
    lib.QRES_E_FOUND: ColumnError,
}


# Of the command, as --time COLUMN: here it is the argument time.
OPTION = re.compile(r"(?<=[ (])--([a-z][a-z-]+)( COLUMN)?")


def own_words(text: str) -> str:
    return OPTION.sub(lambda found: found[1].replace("-", "_"), text)


def make_error(code: int, text: str) -> QresError:
    """The exception of a code."""
    text = own_words(text)
    kind = CLASSES.get(code, DataError)
    if code in (lib.QRES_E_IO, lib.QRES_E_FOUND) and "No such file" in text:
        kind = MissingFileError
    error = kind(text)
    error.code = code
    if isinstance(error, OSError):
        error.errno = (errno.ENOENT if kind is MissingFileError else
                       errno.EEXIST if kind is FileTakenError else errno.EIO)
    return error
