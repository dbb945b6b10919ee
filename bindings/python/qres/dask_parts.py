"""dask_parts.py: the partitions of files, which any process can read."""

import functools
import uuid
from dataclasses import dataclass, replace
from dataclasses import field as attribute
from typing import Any

import numpy as np

from .casting import Array, cast_exactly, null_array, null_mask
from .errors import DataError
from .fields import Field
from .joining import as_objects, common_field, common_flavor, unify
from .labels import Traits
from .pandas_frames import to_column
from .table_files import Choice, File, layout_of

Arrays = tuple[dict[str, Array], int]  # the columns that exist, and the row count


@dataclass(frozen=True)
class ColumnType:
    """Gives a column the same pandas type in every partition."""

    field: Field
    flavor: str = ""
    traits: Traits = attribute(default_factory=dict)

    def nulls(self, count: int) -> Array:
        return np.ma.MaskedArray(null_array(count, self.field.dtype), True)

    def cast(self, array: Array, path: str) -> Array:
        if array.dtype == self.field.dtype:
            return array
        dtype, mask = self.field.dtype, np.ma.getmaskarray(array)
        if mask.all():
            return self.nulls(len(array))
        values = (as_objects(array) if dtype.kind == "O"
                  else cast_exactly(np.ma.getdata(array), dtype))
        if values is None:
            raise DataError(f"{path}: column \"{self.field.name}\" has a value that "
                            f"does not fit {dtype}, the common type of all files; read "
                            "this file separately")
        if dtype.kind == "f":
            values[mask] = np.nan
        return np.ma.MaskedArray(values, mask)

    def to_series(self, array: Array) -> Any:
        import pandas
        field = self.field
        series = to_column(pandas, array, field, self.flavor, self.traits)
        is_string = field.dtype.kind == "O" and field.logical.type == "plain"
        if (is_string and not self.flavor and series.dtype == object
                and null_mask(array).all()):  # nothing to infer the type from
            return series.astype(pandas.Series([""]).dtype)
        return series


def column_type(files: list[File], name: str) -> ColumnType:
    typed = [file for file in files if name in file.kinds]
    if len({file.fields[file.places[name]] for file in typed}) > 1:
        typed = [file for file in typed if file.has_values(name)] or typed[:1]
    fields = [file.fields[file.places[name]] for file in typed]
    dtypes = dict.fromkeys(field.dtype for field in fields)
    dtype = unify(name, [np.empty(0, one) for one in dtypes])[0].dtype
    field = common_field(fields, dtype)
    flavor = common_flavor([file.note.flavors[file.places[name]] for file in typed])
    if dtype.kind == "O" and len({(one.dtype, one.logical.type, one.logical.scale)
                                  for one in fields}) > 1:
        flavor = "object"
    elif dtype.kind in "biu" and not flavor and field.categories is None and (
            len(typed) < len(files)
            or any(file.may_have(name, "null") for file in typed)):
        flavor = "masked"
    return ColumnType(field, flavor,
                      typed[0].note.traits.get(typed[0].places[name], {}))


@dataclass(frozen=True)
class FileRecipe:
    """How to open a file again. Unlike a `File`, it opens nothing when unpickled."""

    token: str
    steps: Any = attribute(compare=False)
    layout: list[Any] = attribute(compare=False)

    @staticmethod
    def of(file: File) -> "FileRecipe":
        return FileRecipe(uuid.uuid4().hex, file.__reduce__(),
                          file.layout or layout_of(file.file))


@functools.lru_cache(maxsize=4)  # neighbouring partitions share a file
def open_recipe(recipe: FileRecipe) -> File:
    reopen, (path, data, options, *_), text_places = recipe.steps
    file: File = reopen(path, data, options, True)
    file.__setstate__(text_places)
    return file


@dataclass(frozen=True)
class FilePart:
    path: str
    recipe: FileRecipe
    choice: Choice

    def __dask_tokenize__(self) -> str:
        return f"{self.recipe.token}-{self.choice.first}"

    def read(self, names: list[str]) -> Arrays:
        file = open_recipe(self.recipe)
        if file.row_count < (self.choice.end or 0) or (
                layout_of(file.file) != self.recipe.layout):
            raise DataError(f"{file.path}: the file has changed since the table was "
                            "opened; call read_dask again")
        own = [name for name in names if name in file.kinds]
        if not own:
            return {}, file.count(self.choice)
        arrays = file.read(replace(self.choice, names=own))
        return arrays, len(arrays[own[0]])


def split_file(file: File, choice: Choice, rows_min: int) -> list[FilePart]:
    """One partition for each row group that may match, or for a run of small ones."""
    choice = replace(choice, names=list(file.kinds)[:1], end=file.row_count)
    ranges: list[tuple[int, int]] = []
    for first, end in file.row_groups(choice):
        if ranges and ranges[-1][1] == first and first - ranges[-1][0] < rows_min:
            first = ranges.pop()[0]
        ranges.append((first, end))
    recipe = FileRecipe.of(file)
    return [FilePart(file.path, recipe, replace(choice, first=first, end=end))
            for first, end in ranges]
