"""dask_frames.py: a table as a Dask data frame."""

import contextlib
import glob
import importlib
import os
import uuid
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Optional, Union

import numpy as np

from .dask_divisions import divide, has_plain_order
from .dask_filters import Filters
from .dask_series import SeriesPart, find_series_stream, split_stream
from .datasets import Dataset
from .errors import QresError, UsageError
from .table_files import Choice
from .table_parts import (
    ColumnType,
    FilePart,
    check_names,
    column_type,
    join_groups,
    make_parts,
    open_dataset,
    row_ranges,
)
from .tables import Rows, time_text

Part = Union[FilePart, SeriesPart, None]  # None: no rows
Divisions = Optional[tuple[Any, ...]]


class PartitionReader:
    """The function that Dask calls. Its `columns` argument enables projection."""

    def __init__(self, types: dict[str, ColumnType], index: dict[str, Optional[str]],
                 filters: Sequence[Any]) -> None:
        check_names(index, types)
        self.types, self.index = types, index
        self.filters = Filters(filters, {name: one.field
                                         for name, one in types.items()})
        self.sorts = False  # Dask assumes sorted partitions if it knows the divisions
        self.token = uuid.uuid4().hex  # the files may change between calls

    def __dask_tokenize__(self) -> str:
        return self.token

    def read(self, part: Part, names: list[str]) -> tuple[dict[str, Any], int]:
        arrays, count = part.read(names, [
            name for name in names if name not in self.filters.names
            and self.types[name].suits_arrow()]) if part else ({}, 0)
        return {name: self.types[name].cast(arrays[name], part.path)
                if part and name in arrays else self.types[name].nulls(count)
                for name in names}, count

    def __call__(self, part: Part, columns: list[str]) -> Any:
        import pandas
        kept = [*self.index, *columns]
        found, count = self.read(part, list(dict.fromkeys(kept + self.filters.names)))
        frame = pandas.DataFrame(
            {name: self.types[name].to_values(found[name]) for name in kept},
            pandas.RangeIndex(count), copy=False)
        if self.filters.names:
            frame = frame[self.filters.match(found)].reset_index(drop=True)
        for name, label in self.index.items():
            frame = frame.set_index(name).rename_axis(label)
        if self.sorts and not frame.index.is_monotonic_increasing:
            frame = frame.sort_index(kind="stable")
        return frame


def stored_index(dataset: Dataset) -> dict[str, Optional[str]]:
    """The column that was the index, with its label. Dask has no MultiIndex."""
    names = list(dataset.kinds)[:dataset.note.index] or dataset.arrow_index
    if len(names) != 1 or names[0] not in dataset.kinds:
        return {}
    empty = Rows(dataset, Choice(names, end=0)).to_pandas()
    return {names[0]: empty.index.name}


def find_divisions(reader: PartitionReader, parts: Sequence[Part],
                   bounds: list[int], is_stored: bool = False) -> Divisions:
    """`resample` fills the whole range, so its ends must be those of actual rows.

    A frame that was stored in another order than that of its index stays so.
    """
    import pandas
    try:
        first = reader(parts[0] if parts else None, []).index
        last = reader(parts[-1], []).index if bounds else first
    except QresError:  # a computation reports it
        return None
    if first.empty or last.empty or is_stored and not (
            first.is_monotonic_increasing and last.is_monotonic_increasing):
        return None
    (column,) = (reader.types[name] for name in reader.index)
    inner = pandas.Index(column.to_values(np.array(bounds, column.field.dtype)))
    divisions = first.min(), *inner, last.max()
    return divisions if len(set(divisions[:-1])) == len(parts) else None


def make_frame(reader: PartitionReader, parts: Sequence[Part],
               columns: Union[str, Sequence[str], None], divisions: Divisions,
               table: Optional[FilePart] = None) -> Any:
    """`table` has all files, if the partitions have all their rows."""
    try:
        dask, frames = map(importlib.import_module, ("dask", "dask.dataframe"))
    except ImportError as error:
        raise ImportError(
            'read_dask requires Dask; run `pip install "dask[dataframe]"`') from error
    names = list(reader.types if columns is None
                 else [columns] if isinstance(columns, str) else columns)
    check_names(names, reader.types)
    reader.sorts = divisions is not None
    meta = reader(None, [name for name in names if name not in reader.index]).copy()
    if "category" in [one.name for one in (*meta.dtypes, meta.index.dtype)]:
        meta = frames.utils.clear_known_categories(meta)  # appends may add some
    if table is not None:
        with contextlib.suppress(ImportError, AttributeError, AssertionError, KeyError):
            from .dask_statistics import read_table  # may fail in another Dask version
            return read_table(reader, parts or [None], meta, divisions, table)
    # The conversion would turn decimals and bytes into strings as well.
    with dask.config.set({"dataframe.convert-string": False}):
        return frames.from_map(reader, parts or [None], meta=meta, label="read-qres",
                               divisions=divisions)


def read_dask(source: Any, columns: Union[str, Sequence[str], None] = None, *,
              start: Any = None, stop: Any = None,
              filters: Optional[Sequence[Any]] = None, partition_rows: int = 0,
              index: Optional[str] = None, **options: Any) -> Any:
    """Returns a table as a Dask data frame.

    Row groups that the time range or the filters rule out get no partition, and only
    the columns that a computation uses are read. Every worker must have this package
    and reach the files by the same path or URL.

    Args:
        source: A path, directory, pattern, URL or list as for `qres.open`, a `Table`,
            or the directory of a stream in a recorder's archive. A stream with tags
            is partitioned by time.
        columns: The names of the columns. The default is all columns.
        start: Inclusive start of the time range, as in `Table.read`.
        stop: Exclusive end of the time range.
        filters: Conditions that must all hold, such as `[("temp", ">", 30)]`, or a
            list of such lists, of which one must hold. The operators are `==`, `!=`,
            `<`, `<=`, `>`, `>=`, `in` and `not in`. Null and NaN never match.
        partition_rows: Join adjacent row groups until a partition has at least this
            many rows, also across files. By default, each file is a partition, or
            several if it has over 16 million values.
        index: The column that becomes the index. The default is the stored index.
        **options: Keyword arguments of `qres.open`. `threads` defaults to 1.

    Returns:
        A `dask.dataframe.DataFrame`. Its divisions are known if the index has
        timestamps or integers without nulls, the partitions are in its order, and
        the first and the last one have rows, which must be sorted unless `index` is
        given. Each partition is then sorted by the index.

    Raises:
        ImportError: Dask is not installed.
        ColumnError: A column does not exist.
        UsageError: An argument is invalid.
        QresError: The table cannot be opened; see `qres.open`.
    """
    chosen: dict[str, Optional[str]] = {} if index is None else {index: index}
    divisions = None
    if stream := find_series_stream(source):
        if os.path.samefile(stream, source) and glob.glob(
                glob.escape(stream) + "/*.qres*"):
            raise UsageError(f"{source}: the stream has both day files and series; "
                             "read its *.qres files and its series directory with "
                             "separate calls")
        types, times = split_stream(stream, start, stop)
        reader = PartitionReader(types, chosen, filters or [])
        if index is not None and types[index].field.dtype.kind == "M":
            divisions = find_divisions(reader, times,
                                       [one.start_ns for one in times[1:]])
        if divisions:  # rows that arrive later must stay within them
            times[0] = replace(times[0], start_ns=divisions[0].value)
            times[-1] = replace(times[-1], stop_ns=divisions[-1].value + 1)
        return make_frame(reader, times, columns, divisions)
    dataset = open_dataset(source, options)
    types = {name: column_type(dataset, name) for name in dataset.kinds}
    reader = PartitionReader(types, chosen or stored_index(dataset), filters or [])
    choice = Choice([], time_text(start), time_text(stop),
                    clauses=reader.filters.clauses)
    runs = join_groups(dataset, dataset.row_groups(choice), partition_rows)
    ranges, bounds = row_ranges(runs), None
    for name in reader.index:
        if has_plain_order(dataset, name) and dataset.field(name).dtype.kind != "f":
            with contextlib.suppress(QresError):  # a computation reports it
                ranges, bounds = divide(dataset, name, runs) or (ranges, None)
    parts = make_parts(dataset, choice, ranges)
    if bounds is not None:
        divisions = find_divisions(reader, parts, bounds, is_stored=not chosen)
    is_whole = not (filters or choice.start or choice.stop)
    table = FilePart.of(dataset.subset(0, len(dataset.paths))) if is_whole else None
    return make_frame(reader, parts, columns, divisions, table)
