"""retyping.py: appends that add a column, or change its type or flavor.

The format allows only a plain column to widen, and fixes the note, so the library
rewrites the file (host/file/dataset/file_dataset.h).
"""

import contextlib
import os
import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any, Optional

from ._native import ffi, lib
from .calls import Calls
from .columns import Column, Lent
from .errors import QresError
from .listing import PathLike
from .logical import Logical
from .table_files import File

DECIMAL_PRECISION = 38  # as in typed_append_widen_decimal


@dataclass
class NewTypes:
    """The columns of new rows that change the type of a stored column."""

    columns: list[Column] = field(default_factory=list)
    note: Optional[str] = None  # None keeps that of the file
    adds_columns: bool = False


def wider_decimal(column: Column, stored: Logical) -> Optional[Logical]:
    """The type that new decimals require, or None if the stored one suffices."""
    if not column.logical.type == stored.type == "decimal":
        return None
    counts, scale = column.values[~column.nulls()], column.logical.scale
    while scale > stored.scale and not (counts % 10).any():
        counts, scale = counts // 10, scale - 1
    largest = max(int(counts.max(initial=0)), -int(counts.min(initial=0)))
    limit = 10 ** (stored.precision or DECIMAL_PRECISION)
    if scale <= stored.scale and largest * 10 ** (stored.scale - scale) < limit:
        return None
    return Logical("decimal", precision=max(stored.precision, DECIMAL_PRECISION),
                   scale=max(scale, stored.scale))


def decimal_flavor(flavor: str, logical: Logical) -> str:
    bits = 256 if "decimal256" in flavor else 128
    return re.sub(r"decimal\d+\(.*?\)",
                  f"decimal{bits}({logical.precision}, {logical.scale})", flavor)


def describe_types(file: File, columns: list[Column], retyped: dict[int, Column]
                   ) -> NewTypes:
    """`retyped` are those of the new columns that replace a type, by their place."""
    if not file.is_typed:
        return NewTypes()
    flavors, changed = list(file.note.flavors), list(retyped.values())
    note = replace(file.note, flavors=flavors, traits={
        place: one for place, one in file.note.traits.items() if place not in retyped})
    for place, column in retyped.items():
        if column.flavor != "object" or not flavors[place].startswith("object:"):
            flavors[place] = column.flavor
        if "labels" in column.traits:
            note.traits[place] = column.traits
    for column in columns:
        place = file.places.get(column.name, -1)
        if place < 0 or place in retyped:
            continue
        stored = file.fields[place]
        if wider := wider_decimal(column, stored.logical):
            changed.append(Column(column.name, column.values[:0], logical=wider))
            flavors[place] = decimal_flavor(flavors[place], wider)
        # The first null of a column of objects decides how its nulls are restored.
        if (flavors[place] == "object" and column.flavor.startswith("object:")
                and not file.may_have(stored.name, "null")):
            flavors[place] = column.flavor
    is_changed = changed or flavors != file.note.flavors
    return NewTypes(changed, note.pack() if note.is_python and is_changed else None)


@contextlib.contextmanager
def changed_copy(path: PathLike, calls: Calls, plan: Any, columns: list[Column],
                 **change: Any) -> Iterator[PathLike]:
    """Yields the file to append to, which replaces `path` unless the block raises.

    `plan` has the fields of the columns, and `change` members of struct merge_request.
    """
    if not columns and not change.get("note"):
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
