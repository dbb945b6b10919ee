"""retyping.py: appends that add a column, or give one without values a new type.

The format allows a column only to widen, so the library rewrites the file
(host/file/dataset/file_dataset.h).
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
def changed_copy(path: PathLike, calls: Calls, plan: Any, columns: list[Column],
                 **change: Any) -> Iterator[PathLike]:
    """Yields the file to append to, which replaces `path` unless the block raises.

    `plan` has the fields of the columns, and `change` members of struct merge_request.
    """
    if not columns:
        yield path
        return
    lent, place = Lent(), ffi.new("struct merge_job **")
    paths = ffi.new("char *[]", [calls.text(path)])
    request = ffi.new("struct merge_request *", {
        "paths": paths, "path_count": 1, "fields": plan.fields,
        "types": lent.types(columns), "field_count": len(columns), **change})
    with calls.create(place, lib.merge_close, lib.merge_open, place, request) as handle:
        if copy_path := lib.merge_copy_path(handle):
            copy = os.fsdecode(ffi.string(copy_path))
            try:
                yield copy
                calls.run(lib.merge_commit, handle)
            except QresError as error:
                error.args = (str(error).replace(copy, os.fspath(path)),)
                raise
            return
    yield path
