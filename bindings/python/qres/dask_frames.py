"""dask_frames.py: a table as a Dask data frame."""

import contextlib
import glob
import importlib
import os
import uuid
from collections.abc import Sequence
from typing import Any, Optional, Union

from .dask_filters import Filters
from .dask_parts import ColumnType, FilePart, column_type, split_dataset
from .dask_series import SeriesPart, find_series_stream, split_stream
from .datasets import Dataset, as_dataset
from .errors import ColumnError, UsageError
from .sources import UrlSource
from .table_files import Choice
from .tables import Rows, Table, open_table, time_text

Part = Union[FilePart, SeriesPart, None]  # None: no rows


class PartitionReader:
    """The function that Dask calls. Its `columns` argument enables projection."""

    def __init__(self, types: dict[str, ColumnType], index: dict[str, Optional[str]],
                 filters: Sequence[Any]) -> None:
        self.types, self.index = types, index
        self.filters = Filters(filters, {name: one.field
                                         for name, one in types.items()})
        self.token = uuid.uuid4().hex  # the files may change between calls

    def __dask_tokenize__(self) -> str:
        return self.token

    def read(self, part: Part, names: list[str]) -> tuple[dict[str, Any], int]:
        arrays, count = part.read(names) if part else ({}, 0)
        return {name: self.types[name].cast(arrays[name], part.path)
                if part and name in arrays else self.types[name].nulls(count)
                for name in names}, count

    def __call__(self, part: Part, columns: list[str]) -> Any:
        import pandas
        kept = [*self.index, *columns]
        found, count = self.read(part, list(dict.fromkeys(kept + self.filters.names)))
        frame = pandas.DataFrame(
            {name: self.types[name].to_series(found[name]) for name in kept},
            pandas.RangeIndex(count), copy=False)
        if self.filters.names:
            frame = frame[self.filters.match(found)].reset_index(drop=True)
        for name, label in self.index.items():
            frame = frame.set_index(name).rename_axis(label)
        return frame


def stored_index(dataset: Dataset) -> dict[str, Optional[str]]:
    """The column that was the index, with its label. Dask has no MultiIndex."""
    names = list(dataset.kinds)[:dataset.note.index] or dataset.arrow_index
    if len(names) != 1 or names[0] not in dataset.kinds:
        return {}
    empty = Rows(dataset, Choice(names, end=0)).to_pandas()
    return {names[0]: empty.index.name}


def open_dataset(source: Any, options: dict[str, Any]) -> Dataset:
    if isinstance(source, (str, os.PathLike)) and os.path.isfile(source):
        # The option makes it a dataset at once, so that text is converted only once.
        options = {"hive_partitioning": False, **options}
    table = source if isinstance(source, Table) else open_table(
        source, **{"threads": 1, **options})
    dataset = as_dataset([table._reader])
    if not all(isinstance(one.data, (UrlSource, type(None)))
               for one in dataset.recipe.inputs):
        raise UsageError("read_dask cannot send bytes or file objects to its workers; "
                         "pass paths or URLs, and convert Parquet or packed files")
    return dataset


def make_frame(reader: PartitionReader, parts: Sequence[Part],
               columns: Union[str, Sequence[str], None]) -> Any:
    try:
        dask, frames = map(importlib.import_module, ("dask", "dask.dataframe"))
    except ImportError as error:
        raise ImportError(
            'read_dask requires Dask; run `pip install "dask[dataframe]"`') from error
    names = list(reader.types if columns is None
                 else [columns] if isinstance(columns, str) else columns)
    for name in names:
        if name not in reader.types:
            raise ColumnError(f"unknown column \"{name}\"; available columns: "
                              f"{', '.join(reader.types)}")
    # Appended rows may add categories.
    meta = frames.utils.clear_known_categories(
        reader(None, [name for name in names if name not in reader.index]))
    # The conversion would turn decimals and bytes into strings as well.
    with dask.config.set({"dataframe.convert-string": False}):
        return frames.from_map(reader, parts or [None], meta=meta, label="read-qres")


def read_dask(source: Any, columns: Union[str, Sequence[str], None] = None, *,
              start: Any = None, stop: Any = None,
              filters: Optional[Sequence[Any]] = None, partition_rows: int = 0,
              **options: Any) -> Any:
    """Returns a Dask data frame with one partition for each row group.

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
            many rows, also across files.
        **options: Keyword arguments of `qres.open`. `threads` defaults to 1.

    Returns:
        A `dask.dataframe.DataFrame` with unknown divisions.

    Raises:
        ImportError: Dask is not installed.
        ColumnError: A column does not exist.
        UsageError: An argument is invalid.
        QresError: The table cannot be opened; see `qres.open`.
    """
    if stream := find_series_stream(source):
        if os.path.samefile(stream, source) and glob.glob(
                glob.escape(stream) + "/*.qres*"):
            raise UsageError(f"{source}: the stream has both day files and series; "
                             "read its *.qres files and its series directory with "
                             "separate calls")
        types, ranges = split_stream(stream, start, stop)
        return make_frame(PartitionReader(types, {}, filters or []), ranges, columns)
    dataset = open_dataset(source, options)
    types = {name: column_type(dataset, name) for name in dataset.kinds}
    reader = PartitionReader(types, stored_index(dataset), filters or [])
    choice = Choice([], time_text(start), time_text(stop),
                    clauses=reader.filters.clauses)
    frame = make_frame(reader, split_dataset(dataset, choice, partition_rows), columns)
    if not (filters or choice.start or choice.stop):
        with contextlib.suppress(ImportError, AttributeError):  # another Dask version
            from .dask_statistics import with_statistics
            return with_statistics(
                frame, FilePart.of(dataset.subset(0, len(dataset.paths))))
    return frame
