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

import numpy as np

from ._native import ffi, lib
from .attributes import Attributes, unite_attrs
from .calls import Calls
from .categories import common_order
from .columns import Column, Lent
from .errors import DataError, QresError
from .fields import from_field
from .listing import PathLike
from .logical import Logical
from .table_files import File
from .xarray_frames import units_of


@dataclass
class NewTypes:
    """The columns of new rows that change the type of a stored column."""

    columns: list[Column] = field(default_factory=list)
    note: Optional[str] = None  # None keeps that of the file
    adds_columns: bool = False
    warnings: list[str] = field(default_factory=list)  # for when the rows are stored
    places: dict[str, int] = field(default_factory=dict)  # of the columns, afterwards


def wider_decimal(column: Column, stored: Logical) -> Optional[Logical]:
    """The type that the new values require, if the stored one is a smaller decimal."""
    if stored.type != "decimal":
        return None
    lent, count = Lent(), len(column.values)
    types = lent.types([Column("", column.values[:0], logical=stored), column])
    batch = ffi.new("struct qres_batch *", (lent.rows([column], 0, count), count))
    if lib.typed_append_fit_decimal(types, column.kind, types + 1, batch) != 1:
        return None  # the appender reports values that no type holds
    return Logical("decimal", precision=types[0].precision, scale=types[0].scale)


def with_new_categories(column: Column, file: File, place: int,
                        warnings: list[str]) -> Optional[Column]:
    """An empty column, if ordered categories must be added to the stored ones."""
    field = file.fields[place]
    if not (field.logical.is_ordered and column.logical.is_ordered) or (
            "labels" in file.note.traits.get(place, {})):
        return None
    stored = from_field(column.name, np.empty(0, field.dtype), field)
    old, new = stored.categories, column.categories
    if old is None or new is None:
        return None
    if set(new.tolist()) <= set(old.tolist()):
        common_order(f"{file.path}: column {field.name}", [old.tolist(), new.tolist()],
                     warn=warnings.append)
        return None
    return replace(column, values=column.values[:0], missing=None)


def add_attrs(file: File, new: Attributes, warnings: list[str]) -> Attributes:
    """The attributes of the file after an append."""
    units = units_of(file.note.attrs) | {
        one.name: one.unit for one in file.fields if one.unit}
    for name, unit in units_of(new).items():
        if units.get(name, unit) != unit:
            raise DataError(f"{file.path}: column {name} has the unit {units[name]}, "
                            f"but the new rows use {unit}; convert them")
    united, lost = unite_attrs(file.note.attrs, new)
    if not (file.is_typed and file.note.is_python):
        lost += [str(key) for (owner, key), _ in united[len(file.note.attrs):]
                 if owner != "" and key is not None]  # see xarray_frames.py
    if lost:
        warnings.append(
            f"{file.path}: the new rows have different attrs, such as {lost[0]}, "
            "which are not stored; put values that vary in a column")
    return united


def decimal_flavor(flavor: str, logical: Logical) -> str:
    bits = 256 if "decimal256" in flavor else 128
    return re.sub(r"decimal\d+\(.*?\)",
                  f"decimal{bits}({logical.precision}, {logical.scale})", flavor)


def describe_types(file: File, columns: list[Column], retyped: dict[int, Column],
                   attrs: Attributes) -> NewTypes:
    """`retyped` are those of the new columns that replace a type, by their place."""
    warnings: list[str] = []
    attrs = add_attrs(file, attrs, warnings)
    if not file.is_typed:
        return NewTypes(warnings=warnings)
    flavors, changed = list(file.note.flavors), list(retyped.values())
    note = replace(file.note, flavors=flavors, attrs=attrs, traits={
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
            changed.append(Column(column.name, np.empty(0, "i8"), logical=wider))
            flavors[place] = decimal_flavor(flavors[place], wider)
        elif listed := with_new_categories(column, file, place, warnings):
            changed.append(listed)
        # The first null of a column of objects decides how its nulls are restored.
        if (flavors[place] == "object" and column.flavor.startswith("object:")
                and not file.may_have(stored.name, "null")):
            flavors[place] = column.flavor
    is_changed = (changed or flavors != file.note.flavors
                  or len(attrs) > len(file.note.attrs))
    return NewTypes(changed, note.pack() if note.is_python and is_changed else None,
                    warnings=warnings)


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
