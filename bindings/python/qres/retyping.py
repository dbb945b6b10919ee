"""retyping.py: appends that add a column, or give one without values a new type.

The format allows a column only to widen, so the library rewrites the file
(host/merge/merge_job.h and host/library/files_retype.h).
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
    adds_columns: bool = False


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
def committing(path: PathLike, calls: Calls, handle: Any, copy_path: Any,
               commit: Any) -> Iterator[str]:
    """Yields a copy of the file, which replaces it unless the block raises."""
    copy = os.fsdecode(ffi.string(copy_path))
    try:
        yield copy
        calls.run(commit, handle)
    except QresError as error:
        error.args = (str(error).replace(copy, os.fspath(path)),)
        raise
    finally:
        ffi.release(handle)


def retyped_copy(path: PathLike, calls: Calls, plan: Any,
                 types: NewTypes) -> contextlib.AbstractContextManager[PathLike]:
    """The file to append to, in which the fields of `plan` have their new types."""
    if not types.columns:
        return contextlib.nullcontext(path)
    lent, place = Lent(), ffi.new("struct files_retype **")
    plan.note = calls.text(types.note)
    handle = calls.create(place, lib.files_retype_close, lib.files_retype_open, place,
                          calls.text(path), plan, lent.types(types.columns))
    return committing(path, calls, handle, lib.files_retype_path(handle),
                      lib.files_retype_commit)


def extended_copy(path: PathLike, calls: Calls, plan: Any, columns: list[Column],
                  options: Any) -> contextlib.AbstractContextManager[PathLike]:
    """The file to append to, which has a column for every field of `plan`."""
    lent, place = Lent(), ffi.new("struct merge_job **")
    paths = ffi.new("char *[]", [calls.text(path)])
    calls.keep += [paths, lent]
    request = ffi.new("struct merge_request *", {
        "paths": paths, "path_count": 1, "options": options[0],
        "adds_columns_only": True, "fields": plan.fields,
        "types": lent.types(columns), "field_count": len(columns)})
    handle = calls.create(place, lib.merge_close, lib.merge_open, place, request)
    if copy_path := lib.merge_copy_path(handle):
        return committing(path, calls, handle, copy_path, lib.merge_commit)
    ffi.release(handle)
    return contextlib.nullcontext(path)
