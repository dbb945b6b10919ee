"""fields.py: the columns of a file: names, types, units, zones and categories."""

import dataclasses
from dataclasses import dataclass, replace
from typing import Any, Optional

import numpy as np

from .calls import name_of, text_of
from .casting import Array
from .columns import DTYPES, Column, Gathered, flavored_dtype
from .logical import Logical, decode_values, read_logical
from .notes import Note, numpy_type, spec_zone
from .values import as_objects, from_logical
from .zones import portable_zone


@dataclass(frozen=True)
class Field:
    """The description of one column.

    Attributes:
        name: The column name.
        dtype: The NumPy type of `table[name]`.
        unit: The unit of measurement, or None.
        zone: The time zone of a timestamp column, such as `"Europe/Berlin"` or
            `"+02:00"`, or None.
        logical: The logical type; see `Logical`.
        categories: The categories in their order, or None if the column is not
            categorical.
    """

    name: str
    dtype: "np.dtype[Any]"
    unit: Optional[str] = None
    zone: Optional[str] = None
    logical: Logical = Logical()
    categories: Optional[Array] = dataclasses.field(default=None, compare=False)


def read_categories(kind: int, types: Any, note: Note) -> Optional[Array]:
    """The stored values of the categories in a struct qres_logical."""
    if not types.categories:
        return None
    listed = Gathered(kind, types.category_count, read_logical(types))
    if types.category_count:
        listed.take(types.categories[0], types.category_count)
    return listed.array()


def read_field(name: str, source: Any, types: Any, note: Note, place: int) -> Field:
    """From a struct qres_field and its struct qres_logical."""
    logical = read_logical(types)
    dtype = flavored_dtype(np.dtype(DTYPES[source.kind]), logical, note.flavors[place])
    listed = read_categories(source.kind, types, note)
    categories = None if listed is None else decode_values(listed, logical, dtype)
    field = Field(name, dtype, name_of(source.unit) or None,
                  text_of(source.zone) or None, logical, categories)
    spec = note.specs[place]
    return with_spec(field, spec, note.categories.get(place)) if spec else field


def with_spec(field: Field, spec: str, listed: Optional[list[Any]]) -> Field:
    """A column of a text table, whose type is only in the note."""
    field = replace(field, dtype=numpy_type(spec) or field.dtype)
    if field.dtype.kind == "M":
        zone = spec_zone(spec)
        field = replace(field, zone=zone and portable_zone(zone))
    if not spec.startswith("category|"):
        return field
    values, is_ordered = listed or ([], False)
    return replace(field, logical=Logical(is_ordered=is_ordered),
                   categories=as_objects(values).astype(field.dtype))


def with_dtype(field: Field, dtype: "np.dtype[Any]") -> Field:
    """The field of values that needed another type, which its categories lack."""
    return field if field.dtype == dtype else replace(
        field, dtype=dtype, categories=None,
        logical=replace(field.logical, is_ordered=False))


def from_field(name: str, array: Array, field: Field) -> Column:
    """A column for another file, of values that were read from this field."""
    if field.categories is None:
        column = from_logical(name, array, field.logical)
    else:  # converted together, so that both get the same kind
        count = len(field.categories)
        column = from_logical(name, np.ma.MaskedArray(
            np.concatenate([field.categories, np.ma.getdata(array)]),
            np.append(np.zeros(count, bool), np.ma.getmaskarray(array))), field.logical)
        column = replace(
            column, categories=column.values[:count], values=column.values[count:],
            missing=column.nulls()[count:],
            logical=replace(column.logical, is_ordered=field.logical.is_ordered))
    column.unit = field.unit
    column.zone = field.zone if column.values.dtype.kind == "M" else column.zone
    return column
