"""fields.py: the columns of a file: names, types, units, zones and categories."""

import dataclasses
import functools
from dataclasses import dataclass, replace
from typing import Any, NamedTuple, Optional

import numpy as np

from ._native import ffi, lib
from .casting import Array
from .columns import DTYPES, Column, Gathered, flavored_dtype
from .errors import SpaceError
from .logical import TIME_UNITS, TYPES, Logical, decode_values
from .names import decode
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


class Stored(NamedTuple):
    """A column as the library describes it, apart from its name."""

    kind: int
    unit: Optional[str]
    zone: Optional[str]
    logical: Logical
    has_categories: bool


@functools.lru_cache(maxsize=256)  # most columns are alike
def parse_stored(unit: bytes, zone: bytes, origin: bytes, codes: bytes) -> Stored:
    kind, code, time_unit, precision, scale, *flags = map(int, codes.split())
    has_nan, is_ordered, has_origin, has_categories = map(bool, flags)
    logical = Logical(TYPES.get(code, "plain"), TIME_UNITS.get(time_unit), precision,
                      scale, has_nan, is_ordered,
                      origin.decode("utf-8", "replace") if has_origin else None)
    return Stored(kind, decode(unit) or None, zone.decode("utf-8", "replace") or None,
                  logical, has_categories)


def describe_fields(info: Any, types: Any) -> tuple[list[bytes], list[Stored]]:
    """The names and types of a struct qres_info or qres_dataset_info."""
    out = ffi.new("struct qres_buffer *")
    has_failed = lib.scan_describe_fields(info.fields, types, info.field_count, out)
    parts = ffi.buffer(out.data, out.size)[:].split(b"\0")[:-1]
    lib.free(out.data)
    if has_failed:
        raise SpaceError("out of memory while reading the columns")
    return parts[::5], list(map(parse_stored, *(parts[i::5] for i in range(1, 5))))


def read_categories(kind: int, logical: Logical, types: Any) -> Optional[Array]:
    """The stored values of the categories in a struct qres_logical."""
    if not types.categories:
        return None
    listed = Gathered(kind, types.category_count, logical)
    if types.category_count:
        listed.take(types.categories[0], types.category_count)
    return listed.array()


def read_field(name: str, stored: Stored, types: Any, note: Note, place: int) -> Field:
    """`types` has the struct qres_logical of each column."""
    kind, unit, zone, logical, has_categories = stored
    dtype = flavored_dtype(DTYPES[kind], logical, note.flavors[place])
    listed = read_categories(kind, logical, types[place]) if has_categories else None
    field = Field(name, dtype, unit, zone, logical,
                  None if listed is None else decode_values(listed, logical, dtype))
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
