"""dask_parts.py: the partitions of files, which any process can read."""

import contextlib
import functools
import os
import uuid
from dataclasses import dataclass, replace
from dataclasses import field as attribute
from typing import Any

from .casting import Array, cast_masked, masked_nulls, null_mask
from .datasets import Dataset
from .errors import DataError
from .fields import Field
from .labels import Traits
from .pandas_frames import to_column
from .table_files import Choice

Arrays = tuple[dict[str, Array], int]  # the columns that exist, and the row count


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

    def to_series(self, array: Array) -> Any:
        import pandas
        field = self.field
        series = to_column(pandas, array, field, self.flavor, self.traits)
        is_string = field.dtype.kind == "O" and field.logical.type == "plain"
        if (is_string and not self.flavor and series.dtype == object
                and null_mask(array).all()):  # nothing to infer the type from
            return series.astype(pandas.Series([""]).dtype)
        return series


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
    start: int = attribute(compare=False)  # the first row of `files` in the table
    choice: Choice = attribute(compare=False)

    @staticmethod
    def of(files: Dataset, start: int = 0) -> "FilePart":
        return FilePart(uuid.uuid4().hex, files, start, Choice([]))

    @property
    def path(self) -> str:
        return self.files.path

    def __dask_tokenize__(self) -> str:
        return f"{self.token}-{self.choice.first}"

    def read(self, names: list[str]) -> Arrays:
        files = open_part(self)
        arrays = files.read(replace(self.choice, names=names))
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


def split_dataset(dataset: Dataset, choice: Choice, rows_min: int) -> list[FilePart]:
    """One partition for each row group that may match, or for a run of small ones."""
    runs: list[tuple[int, int, int, int]] = []
    for file, first, end in dataset.row_groups(choice):
        first_file = file
        if runs and runs[-1][1] == first and first - runs[-1][0] < rows_min:
            first, _, first_file, _ = runs.pop()
        runs.append((first, end, first_file, file + 1))
    starts, choice = dataset.starts(), dataset.place_range(choice)
    shared = {files: FilePart.of(dataset.subset(*files), starts[files[0]])
              for files in {run[2:] for run in runs}}
    # The partitions also cover the skipped rows of their files, which may match after
    # a rewrite. Otherwise the statistics exclude these rows again.
    parts, covered = [], 0
    for i, (first, end, file, end_file) in enumerate(runs):
        if dataset.separate:  # such columns are read without statistics
            covered = first
        elif i + 1 == len(runs) or runs[i + 1][2] >= end_file:
            end = starts[end_file]
        parts.append(replace(shared[file, end_file], choice=replace(
            choice, first=max(covered - starts[file], 0), end=end - starts[file])))
        covered = end
    return parts
