"""arrow_reading.py: chosen rows as Arrow streams, for to_arrow and to_polars.

The library exports a table in the types of its schema. That is not enough for a text
table whose types are only in its note, or for values that the common type of several
files may not hold. Such columns are decoded as NumPy arrays, as for `to_numpy`.
"""

from dataclasses import dataclass, replace
from typing import Any, Callable, Optional

import numpy as np

from ._native import ffi, lib
from .arrow import Producer, make_capsule, origin_item
from .attributes import arrow_note
from .casting import Array
from .columns import Lent
from .fields import Field
from .table_files import Choice, Reader


@dataclass(frozen=True)
class Request:
    """A struct arrow_request."""

    name: str
    zone: Optional[str]
    is_for_polars: bool = False
    is_plain: bool = False


def export(reader: Reader, choice: Choice, requests: list[Request]) -> Any:
    """A capsule with the chosen rows."""
    lent = Lent()
    note = ffi.new("char[]", arrow_note(reader.note_text, reader.note.attrs))
    keep: list[Any] = [reader.calls, lent, note]
    structs = ffi.new("struct arrow_request[]", len(requests))
    for struct, name, request in zip(structs, choice.names, requests):
        keep += [ffi.new("char[]", text.encode("utf-8", "backslashreplace"))
                 for text in (request.name, request.zone or "")]
        struct.name, struct.zone = keep[-2:]
        struct.is_for_polars, struct.is_plain = request.is_for_polars, request.is_plain
        if name in reader.declared:
            struct.type = lent.types([reader.declared[name]])
    capsule, stream = make_capsule()
    reader.calls.run(lib.files_arrow, reader.lend_source(choice),
                     reader.lend(choice, keep), structs, note, stream)
    lib.arrow_stream_hold(stream, id(keep))
    return capsule


def written_name(field: Field) -> str:
    """An Arrow table may have had the same name for several columns."""
    name = origin_item(field.logical.origin, "name")
    return field.name if name is None else name


class Selection:
    """Rows and columns of a table."""

    def __init__(self, reader: Reader, choice: Choice) -> None:
        self.fields = {name: reader.field(name) for name in choice.names}
        self.reader, self.choice = reader, replace(choice, names=list(self.fields))

    def needs_array(self, name: str) -> bool:
        return self.fields[name].logical.type not in ("clock", "decimal") and (
            name in self.reader.widened or self.reader.has_noted_type(name))

    def is_native(self) -> bool:
        """Whether one stream of the library has all rows in their written types."""
        return not any(
            self.needs_array(name) or field.categories is not None
            and not self.reader.is_typed for name, field in self.fields.items())

    def native_stream(self) -> Any:
        return export(self.reader, self.choice, [
            Request(written_name(field), field.zone) for field in self.fields.values()])

    def read(self, request: Callable[[Field], Request],
             consume: Callable[[Producer], Any]) -> tuple[dict[str, Array], Any]:
        """The columns that need arrays, and a table of the others or else None."""
        arrays = self.reader.read(replace(
            self.choice, names=list(filter(self.needs_array, self.fields))))
        names = [name for name in self.fields if name not in arrays]
        if not names:
            return arrays, None
        capsule = export(self.reader, replace(self.choice, names=names),
                         [request(self.fields[name]) for name in names])
        with self.reader.calls.raising():
            return arrays, consume(Producer(capsule))


def as_strings(objects: Array) -> list[Optional[str]]:
    """For values that no other Arrow type holds exactly."""
    return [None if one is None else str(one) for one in objects.tolist()]


def in_units(values: Array, units: tuple[str, ...]) -> Array:
    """Times in another unit are converted to the first of `units`."""
    kind = values.dtype.kind
    if kind not in "mM" or values.dtype in (
            "M8[D]", *(f"{kind}8[{unit}]" for unit in units)):
        return values
    finer = np.datetime_data(values.dtype)[0] in ("ps", "fs", "as")
    return values.astype(f"{kind}8[{'ns' if finer else units[0]}]")
