"""arrow_reading.py: chosen rows as Arrow streams, for to_arrow and to_polars.

The library exports each file in the types of its schema. That is not enough for a
text table whose types are only in its note, or for a column whose type differs among
files. Such columns are decoded as NumPy arrays, as for `to_numpy`.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Callable, Optional

import numpy as np

from ._native import ffi, lib
from .arrow import Producer, make_capsule, origin_item, read_batches, stream_in
from .casting import Array
from .columns import DTYPES
from .fields import Field
from .joining import common_field

if TYPE_CHECKING:
    from .table_files import Choice, File


@dataclass(frozen=True)
class Request:
    """A struct arrow_request."""

    name: str
    zone: Optional[str]
    is_for_polars: bool = False
    is_plain: bool = False


def export(file: "File", choice: "Choice", requests: list[Request]) -> Any:
    """A capsule with the chosen rows of one file."""
    keep: list[Any] = []
    structs = ffi.new("struct arrow_request[]", len(requests))
    for struct, request in zip(structs, requests):
        keep += [ffi.new("char[]", text.encode("utf-8", "backslashreplace"))
                 for text in (request.name, request.zone or "")]
        struct.name, struct.zone = keep[-2:]
        struct.is_for_polars, struct.is_plain = request.is_for_polars, request.is_plain
    capsule = make_capsule(lambda stream: file.calls.run(
        lib.files_arrow, file.file, file.lend(choice, keep), structs, stream))
    lib.arrow_stream_hold(stream_in(capsule), id(file.calls))
    return capsule


def written_name(field: Field) -> str:
    """An Arrow table may have had the same name for several columns."""
    name = origin_item(field.logical.origin, "name")
    return field.name if name is None else name


class Selection:
    """Rows and columns of one or more files."""

    def __init__(self, files: "list[File]", choices: "list[Choice]",
                 names: list[str]) -> None:
        self.parts = list(zip(files, choices))
        self.sources = {name: [(file, file.fields[file.places[name]]) for file in files
                               if name in file.kinds] for name in names}
        self.fields = {name: self.join_fields(name) for name in names}

    def join_fields(self, name: str) -> Field:
        fields = [field for _, field in self.sources[name]]
        return common_field(fields, fields[0].dtype)

    def needs_array(self, name: str) -> bool:
        sources = self.sources[name]
        if any(field.logical.type == "clock" for _, field in sources):
            return False
        return len({field.dtype for _, field in sources}) > 1 or any(
            not file.is_typed and field.dtype != DTYPES[file.kinds[name]]
            for file, field in sources)

    def is_native(self) -> bool:
        """Whether one stream of the library has all rows in their written types."""
        return len(self.parts) == 1 and not any(
            self.needs_array(name) or field.categories is not None
            and not self.parts[0][0].is_typed for name, field in self.fields.items())

    def native_stream(self) -> Any:
        file, choice = self.parts[0]
        return export(file, choice, [Request(written_name(field), field.zone)
                                     for field in self.fields.values()])

    def is_uniform(self) -> bool:
        """Whether every file exports the same schema, whatever its values."""
        return bool(self.fields) and all(
            len(sources) == len(self.parts) and not self.needs_array(name) and all(
                field == sources[0][1] and field.categories is None
                and not origin_item(field.logical.origin, "required")
                and (origin_item(field.logical.origin, "type") or "?")[0] not in "nw"
                and field.logical.type != "clock" for _, field in sources)
            for name, sources in self.sources.items())

    def chain(self, pyarrow: Any) -> Any:
        """A reader of uniform files that holds one batch at a time."""
        requests = [Request(written_name(field), field.zone)
                    for field in self.fields.values()]
        first = pyarrow.RecordBatchReader.from_stream(Producer(self.native_stream()))
        return pyarrow.RecordBatchReader.from_batches(first.schema, (
            pyarrow.record_batch(batch) for file, choice in self.parts
            for batch in read_batches(export(file, choice, requests), file.calls)))

    def arrays(self) -> dict[str, Array]:
        """The columns that the library cannot export in their type."""
        from .tables import Rows
        names = [name for name in self.fields if self.needs_array(name)]
        if not names:
            return {}
        found = Rows([file for file, _ in self.parts], names,
                     [narrow(choice, names) for _, choice in self.parts]).to_numpy()
        return {name: array for name, array in found.items() if array.dtype.kind != "O"}

    def read(self, names: list[str], request: Callable[[Field], Request],
             consume: Callable[[Producer], Any]) -> Iterator[tuple[list[str], Any]]:
        """For each file its columns and their table, or else its number of rows."""
        for file, choice in self.parts if names else ():
            choice = narrow(choice, names)
            if not choice.names:
                yield [], file.count(choice)
                continue
            capsule = export(file, choice,
                             [request(self.fields[name]) for name in choice.names])
            with file.calls.raising():
                table = consume(Producer(capsule))
            yield list(choice.names), table


def narrow(choice: "Choice", names: list[str]) -> "Choice":
    wanted = set(names)
    return replace(choice, names=[name for name in choice.names if name in wanted])


def in_units(values: Array, units: tuple[str, ...]) -> Array:
    """Times in another unit are converted to the first of `units`."""
    kind = values.dtype.kind
    if kind not in "mM" or values.dtype in (
            "M8[D]", *(f"{kind}8[{unit}]" for unit in units)):
        return values
    finer = np.datetime_data(values.dtype)[0] in ("ps", "fs", "as")
    return values.astype(f"{kind}8[{'ns' if finer else units[0]}]")
