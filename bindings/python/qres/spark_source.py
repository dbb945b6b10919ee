"""spark_source.py: reads and writes tables through Spark's Python data source API.

The reader has no `pushFilters`. Spark 4.3 keeps the partitions of a filtered query for
later queries of the same frame, which would then lose rows.
"""
# mypy: allow-subclassing-any

import functools
import json
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any, Optional

import numpy as np
import pyarrow as pa
from pyspark.sql import datasource
from pyspark.sql.pandas.types import from_arrow_schema, to_arrow_schema

from .dask_filters import Filters
from .datasets import Dataset
from .directory_writing import DirectoryWriter, Staged, plan_directory
from .errors import DataError, FileTakenError, UsageError
from .table_files import Choice
from .table_parts import (
    PART_VALUES,
    check_names,
    join_groups,
    make_parts,
    open_dataset,
    open_part,
    row_ranges,
)
from .tables import Rows

OPEN_OPTIONS = ("storage_options", "time", "time_format", "prior", "column_types",
                "filename", "hive_partitioning", "partial")
READ_OPTIONS = ("path", "paths", "start", "stop", "filters", "partition_rows",
                *OPEN_OPTIONS)
WRITE_OPTIONS = ("path", "storage_options", "partition_on", "if_exists", "max_error",
                 "level", "time")
TEXT_OPTIONS = ("path", "start", "stop", "time", "time_format", "prior", "level",
                "partition_on", "if_exists")  # the others are JSON
# Spark lacks these types, and widens them as it does in Parquet.
WIDER = {"uint8": pa.int16(), "uint16": pa.int32(), "uint32": pa.int64(),
         "uint64": pa.decimal128(20), "halffloat": pa.float32(),
         "time32[s]": pa.time64("us"), "time32[ms]": pa.time64("us")}
BATCH_ROWS = 65536


def parse_options(given: Mapping[str, str], known: Collection[str]) -> dict[str, Any]:
    options = {}
    for name, text in given.items():
        if name not in known:
            raise UsageError(f"unknown option {name}: expected {', '.join(known)}")
        try:
            options[name] = text if name in TEXT_OPTIONS else json.loads(text)
        except ValueError as error:
            raise UsageError(f"invalid option {name}: expected JSON") from error
    if not (options.get("path") or options.get("paths")):
        raise UsageError("no path is given; pass one to load() or save()")
    return options


@dataclass
class Reader(datasource.DataSourceReader):
    schema: Any  # of Arrow
    filters: Filters
    parts: list[Any]

    def partitions(self) -> list[Any]:
        return list(map(datasource.InputPartition, self.parts))

    def read(self, partition: Any) -> Iterator[Any]:
        if (part := partition.value) is None:  # Spark's substitute for no partitions
            return
        table = Rows(open_part(part),
                     replace(part.choice, names=self.schema.names)).to_arrow()
        if names := self.filters.names:
            table = table.filter(self.filters.match(part.read(list(set(names)))[0]))
        for found, field in zip(table.schema, self.schema):
            # No common type holds all values of the files. A cast would round them.
            if found.type == pa.large_string() and field.type != pa.string():
                raise DataError(f'{part.path}: column "{field.name}" has a value that '
                                f"does not fit {field.type}; declare it as a string")
        table = table.rename_columns(self.schema.names).replace_schema_metadata()
        yield from table.cast(self.schema).to_batches(BATCH_ROWS)


@dataclass
class Written(datasource.WriterCommitMessage):
    files: list[list[Staged]]


def join_batches(batches: Iterator[Any]) -> Iterator[Any]:
    """Tables of a limited size, because a partition of Spark may exceed the memory."""
    held, size = [], 0
    for batch in batches:
        held.append(batch)
        size += batch.num_rows * batch.num_columns
        if size >= PART_VALUES:
            yield pa.Table.from_batches(held)
            held, size = [], 0
    if size:
        yield pa.Table.from_batches(held)


@dataclass
class Writer(datasource.DataSourceArrowWriter):
    directory: Optional[DirectoryWriter]  # None: an existing table is left as it is
    schema: Any  # of Arrow
    keys: list[str]

    def stage(self, directory: DirectoryWriter, table: Any) -> list[Staged]:
        if not self.keys:
            return [directory.stage(table)]
        places = [str(i) for i in range(len(self.keys))]
        groups = pa.table([*table.select(self.keys).columns, np.arange(len(table))],
                          [*places, "row"]).group_by(places, use_threads=False)
        found = groups.aggregate([("row", "list")])
        table = table.drop_columns(self.keys)
        values = zip(*(found[place].to_pylist() for place in places))
        return [directory.stage(table.take(rows.values), zip(self.keys, own))
                for rows, own in zip(found["row_list"], values)]

    def write(self, iterator: Iterator[Any]) -> Written:
        return Written([self.stage(self.directory, table)
                        for table in join_batches(iterator) if self.directory])

    def commit(self, messages: list[Any]) -> None:
        """Spark passes the message of one successful attempt of each task."""
        if self.directory:
            self.directory.commit([files for one in messages for files in one.files],
                                  self.schema.empty_table())

    def abort(self, messages: list[Any]) -> None:
        if self.directory:
            self.directory.discard()


class QresSource(datasource.DataSource):
    @classmethod
    def name(cls) -> str:
        return "qres"

    @functools.cached_property
    def dataset(self) -> Dataset:
        options = parse_options(self.options, READ_OPTIONS)
        return open_dataset(options.get("paths") or options["path"], {
            name: options[name] for name in OPEN_OPTIONS if name in options})

    def schema(self) -> Any:
        names = list(self.dataset.kinds)
        empty = Rows(self.dataset, Choice(names, end=0)).to_arrow()
        types = [one.value_type if pa.types.is_dictionary(one) else one
                 for one in empty.schema.types]
        return from_arrow_schema(pa.schema(
            zip(names, (WIDER.get(str(one), one) for one in types))), True)

    def reader(self, schema: Any) -> Reader:
        options, dataset = parse_options(self.options, READ_OPTIONS), self.dataset
        check_names(schema.names, dataset.kinds)
        filters = Filters(options.get("filters", []),
                          {name: dataset.field(name) for name in dataset.kinds})
        choice = Choice([], options.get("start"), options.get("stop"))
        groups = dataset.row_groups(replace(choice, clauses=filters.clauses))
        runs = join_groups(dataset, groups, options.get("partition_rows", 0))
        return Reader(to_arrow_schema(schema, timezone="UTC"), filters,
                      make_parts(dataset, choice, row_ranges(runs)))

    def writer(self, schema: Any, overwrite: bool) -> Writer:
        options = parse_options(self.options, WRITE_OPTIONS)
        keys = [key for key in options.pop("partition_on", "").split(",") if key]
        mode = options.pop("if_exists", None)
        if mode is not None and (overwrite or mode not in ("error", "ignore")):
            raise UsageError(f'invalid if_exists {mode}: expected "error" or "ignore", '
                             'with the mode "append"')
        directory = None
        try:
            directory = plan_directory(
                options.pop("path"), options.pop("storage_options", None), keys,
                schema.names, options, append=not (overwrite or mode),
                overwrite=overwrite)
        except FileTakenError:
            if mode != "ignore":
                raise
        return Writer(directory, to_arrow_schema(schema, timezone="UTC"), keys)
