"""retyping.py: a column without values takes the type of the appended ones.

The format allows a column only to widen, so the library rewrites the file
(host/library/files_retype.h).
"""

import contextlib
import os
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Optional

from ._native import ffi, lib
from .calls import Calls
from .columns import Column, Lent
from .errors import QresError
from .listing import PathLike
from .table_files import File


@dataclass
class NewTypes:
    """The columns of new rows that change the type of a stored column."""

    columns: list[Column] = field(default_factory=list)
    note: Optional[str] = None  # None keeps that of the file


def describe_types(file: File, columns: dict[int, Column]) -> NewTypes:
    """`columns` are by their place in the file."""
    if not columns or not file.is_typed:
        return NewTypes()
    note = replace(file.note, flavors=list(file.note.flavors), traits={
        place: one for place, one in file.note.traits.items() if place not in columns})
    for place, column in columns.items():
        note.flavors[place] = column.flavor
        if "labels" in column.traits:
            note.traits[place] = column.traits
    return NewTypes(list(columns.values()), note.pack() if note.is_python else None)


@contextlib.contextmanager
def retyped_copy(path: PathLike, calls: Calls, plan: Any,
                 types: NewTypes) -> Iterator[str]:
    """A copy of the file, which replaces it unless the block raises an exception."""
    lent, place = Lent(), ffi.new("struct files_retype **")
    plan.note = calls.text(types.note)
    handle = calls.create(place, lib.files_retype_close, lib.files_retype_open, place,
                          calls.text(path), plan, lent.types(types.columns))
    copy = os.fsdecode(ffi.string(lib.files_retype_path(handle)))
    try:
        yield copy
        calls.run(lib.files_retype_commit, handle)
    except QresError as error:
        error.args = (str(error).replace(copy, os.fspath(path)),)
        raise
    finally:
        ffi.release(handle)
