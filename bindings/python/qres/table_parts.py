"""table_parts.py: the partitions of files, which Dask and Spark send to workers."""

import bisect
import contextlib
import functools
import os
import uuid
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from dataclasses import field as attribute
from typing import Any

from ._native import lib
from .casting import Array, cast_masked, masked_nulls, null_mask
from .columns import ArrowStrings
from .datasets import Dataset, as_dataset
from .errors import ColumnError, DataError, UsageError
from .fields import Field
from .labels import Traits
from .pandas_frames import to_values
from .pandas_strings import arrow_string_dtype
from .sources import UrlSource
from .table_files import Choice, RowGroup
from .tables import Table, open_table

Arrays = tuple[dict[str, Array], int]  # the columns that exist, and the row count
Range = tuple[int, int]  # the first and the end row

PART_VALUES = 1 << 24  # of all columns; about 128 MB in memory


@dataclass(frozen=True)
class ColumnType:
    """Gives a column the same pandas type in every partition."""

    field: Field
    flavor: str = ""
    traits: Traits = attribute(default_factory=dict)

    def nulls(self, count: int) -> Array:
        return masked_nulls(count, self.field.dtype)

    def cast(self, array: Array, path: str) -> Array:
        if (values := cast_masked(array, dtype := self.field.dtype)) is None:
            raise DataError(f"{path}: column \"{self.field.name}\" has a value that "
                            f"does not fit {dtype}, the common type of all files; read "
                            "this file separately")
        return values

    def suits_arrow(self) -> bool:
        """Whether pandas would keep its values, if they are strings, in Arrow."""
        import pandas
        return self.field.dtype.kind == "O" and (
            arrow_string_dtype(pandas, self.flavor) is not None)

    def to_values(self, array: Array) -> Any:
        """A series, or an array that pandas accepts as it is."""
        import pandas
        field = self.field
        if isinstance(array, ArrowStrings):
            return arrow_string_dtype(pandas, self.flavor).__from_arrow__(array.chunks)
        values = to_values(pandas, array, field, self.flavor, self.traits)
        is_string = field.dtype.kind == "O" and field.logical.type == "plain"
        if (is_string and not self.flavor and values.dtype == object
                and null_mask(array).all()):  # nothing to infer the type from
            return values.astype(pandas.Series([""]).dtype)
        return values


def column_type(dataset: Dataset, name: str) -> ColumnType:
    field, place = dataset.field(name), dataset.places[name]
    flavor = dataset.note.flavors[place]
    if field.dtype.kind in "biu" and not flavor and field.categories is None and (
            dataset.recipe.refusals[place] or dataset.may_have(name, "null")):
        flavor = "masked"
    return ColumnType(field, flavor, dataset.note.traits.get(place, {}))


@dataclass(frozen=True)
class FilePart:
    """Rows of consecutive files. Parts of the same files compare as equal."""

    token: str
    files: Dataset = attribute(compare=False)  # never opened; see open_part
    choice: Choice = attribute(compare=False)

    @staticmethod
    def of(files: Dataset) -> "FilePart":
        return FilePart(uuid.uuid4().hex, files, Choice([]))

    @property
    def path(self) -> str:
        return self.files.path

    def __dask_tokenize__(self) -> str:
        return f"{self.token}-{self.choice.first}-{self.choice.end}"

    def read(self, names: list[str], for_arrow: Collection[str] = ()) -> Arrays:
        files = open_part(self)
        arrays = files.read(replace(self.choice, names=names, for_arrow=[
            name for name in files.plain_flavors(list(for_arrow), lib.QRES_TEXT)
            if name not in files.separate]))
        return arrays, len(arrays[names[0]]) if names else files.count(self.choice)


@functools.lru_cache(maxsize=4)  # neighbouring partitions share a file
def open_version(part: FilePart, version: tuple[int, ...]) -> Dataset:
    return part.files.subset(0, len(part.files.paths))


def open_part(part: FilePart) -> Dataset:
    """Reopens changed files, so that all workers see the same rows and statistics."""
    recipe, version = part.files.recipe, list[int]()
    for path in (one.path for one in recipe.inputs if one.data is None):
        with contextlib.suppress(OSError):
            status = os.stat(os.path.join(os.fsdecode(recipe.directory), path))
            version += status.st_ino, status.st_mtime_ns
    return open_version(part, tuple(version))


def open_dataset(source: Any, options: dict[str, Any]) -> Dataset:
    if isinstance(source, (str, os.PathLike)) and os.path.isfile(source):
        # The option makes it a dataset at once, so that text is converted only once.
        options = {"hive_partitioning": False, **options}
    table = source if isinstance(source, Table) else open_table(
        source, **{"threads": 1, **options})
    dataset = as_dataset([table._reader])
    if not all(isinstance(one.data, (UrlSource, type(None)))
               for one in dataset.recipe.inputs):
        raise UsageError("cannot send bytes or file objects to workers; "
                         "pass paths or URLs, and convert Parquet or packed files")
    return dataset


def check_names(names: Iterable[str], known: Collection[str]) -> None:
    for name in names:
        if name not in known:
            raise ColumnError(f"unknown column \"{name}\"; available columns: "
                              f"{', '.join(known)}")


def join_groups(dataset: Dataset, groups: list[RowGroup],
                rows_min: int = 0) -> list[list[RowGroup]]:
    """Runs of adjacent row groups. By default they end with their file."""
    limit = rows_min or PART_VALUES // max(len(dataset.kinds), 1)
    runs: list[list[RowGroup]] = []
    for last, group in zip([None, *groups], groups):
        if (last and last.end == group.first and last.end - runs[-1][0].first < limit
                and (rows_min or last.file == group.file)):
            runs[-1].append(group)
        else:
            runs.append([group])
    return runs


def row_ranges(runs: list[list[RowGroup]]) -> list[Range]:
    return [(run[0].first, run[-1].end) for run in runs]


def make_parts(dataset: Dataset, choice: Choice, ranges: list[Range]) -> list[FilePart]:
    starts, choice = dataset.starts(), dataset.place_range(choice)
    share = functools.cache(lambda *files: FilePart.of(dataset.subset(*files)))
    parts = []
    for first, end in ranges:
        file = bisect.bisect_right(starts, first) - 1
        part = share(file, bisect.bisect_left(starts, end))
        parts.append(replace(part, choice=replace(
            choice, first=first - starts[file], end=end - starts[file])))
    return parts
