"""dask_series.py: the partitions of a recorder's stream with tags (spec/series.md).

Its row groups overlap in time and may correct each other, so a partition is a range
of time, within which the library merges them.
"""

import os
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional

import numpy as np

from ._native import ffi, lib
from .calls import Calls
from .columns import DTYPES, Gathered
from .errors import UsageError
from .fields import Field
from .logical import Logical
from .names import decode
from .table_parts import Arrays, ColumnType

TIME_MIN, TIME_MAX = -1 << 63, (1 << 63) - 1


@dataclass(frozen=True)
class SeriesColumn:
    """A struct series_column."""

    name: bytes
    role: int
    kind: int


def find_series_stream(source: Any) -> Optional[str]:
    """STATE/archive/STREAM, given that or its `series` directory, if it has one."""
    if not isinstance(source, (str, os.PathLike)):
        return None
    for path in (Path(os.path.abspath(source)), Path(source).resolve()):
        for stream in (path, path.parent) if path.name == "series" else (path,):
            if stream.parent.name == "archive" and os.path.isdir(stream / "series"):
                return str(stream)
    return None


def to_nanoseconds(time: Any, default: int) -> int:
    import pandas
    try:
        if time is not None and pandas.isna(time):
            raise ValueError("use None for an open-ended range")
        return default if time is None else int(pandas.Timestamp(time).value)
    except (OverflowError, TypeError, ValueError) as error:
        raise UsageError(f"invalid start or stop {time!r}: {error}") from error


@dataclass(frozen=True)
class SeriesPart:
    path: str
    columns: dict[str, SeriesColumn]
    start_ns: int
    stop_ns: int

    def run(self, function: Any, *arguments: Any) -> Any:
        """Calls a function of series_scan.h, and returns its table."""
        archive, stream = os.path.split(self.path)
        calls = Calls(stream)
        request = ffi.new("struct series_request *", [
            calls.text(os.path.dirname(archive)), calls.text(stream), self.start_ns,
            self.stop_ns])
        place = ffi.new("struct series_table **")
        return calls.create(place, lib.series_table_close, function, place, request,
                            *arguments)

    def read(self, names: list[str], for_arrow: Collection[str] = ()) -> Arrays:
        own = {name: self.columns[name] for name in names if name in self.columns}
        members = [(ffi.new("char[]", one.name), one.role, one.kind)
                   for one in own.values()]
        table = self.run(lib.series_table_read,
                         ffi.new("struct series_column[]", members), len(members))
        arrays, count = {}, table.batch.row_count
        for i, (name, column) in enumerate(own.items()):
            gathered = Gathered(column.kind, count, Logical())
            gathered.take(table.batch.cells[i], count)
            arrays[name] = gathered.array()
        return arrays, count


def split_stream(directory: str, start: Any,
                 stop: Any) -> tuple[dict[str, ColumnType], list[SeriesPart]]:
    whole = SeriesPart(directory, {}, to_nanoseconds(start, TIME_MIN),
                       to_nanoseconds(stop, TIME_MAX))
    table = whole.run(lib.series_table_plan)
    types: dict[str, ColumnType] = {}
    for one in table.columns[0:table.column_count]:
        name = decode(ffi.string(one.name))
        while name in types:  # a tag and a field may share a name
            name += "_2"
        dtype = np.dtype(bool if one.kind == lib.QRES_U8 else DTYPES[one.kind])
        whole.columns[name] = SeriesColumn(ffi.string(one.name), one.role, one.kind)
        types[name] = ColumnType(
            Field(name, dtype, zone="UTC" if dtype.kind == "M" else None),
            "masked" if dtype.kind in "biu" else "")
    cuts = {table.cuts_ns[i] for i in range(table.cut_count)}
    bounds = sorted(one for one in {whole.start_ns, whole.stop_ns, *cuts}
                    if whole.start_ns <= one <= whole.stop_ns)
    return types, [SeriesPart(whole.path, whole.columns, *pair)
                   for pair in zip(bounds, bounds[1:])]
