"""tables.py: tables in files, of which only what is asked for is decoded."""

import copy
import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from importlib.util import find_spec
from typing import (
    TYPE_CHECKING,
    Any,
    BinaryIO,
    Optional,
    Union,
    overload,
)

import numpy as np

from ._native import lib
from .arrow_pandas import restore_index
from .arrow_reading import Selection
from .attributes import unpack_attrs
from .calls import Progress
from .casting import concatenate
from .column_types import ColumnTypes, format_types, read_timestamps
from .columns import Column
from .datasets import Dataset, Input, Recipe, combine_files
from .errors import ColumnError, DataError, MissingFileError, UsageError, notify
from .fields import Field, from_field, with_dtype
from .listing import PathLike, is_single, table_path
from .names import stored_names
from .notes import Note
from .pandas_frames import to_pandas
from .pandas_strings import arrow_string_dtype
from .polars_frames import to_polars
from .pyarrow_tables import to_arrow
from .sources import ObjectSource, find_urls, is_url
from .table_files import Choice, File, Reader
from .xarray_frames import to_xarray

if TYPE_CHECKING:
    import pandas
    import polars
    import pyarrow


class Rows:
    """A selection of rows and columns, returned by `Table.read`.

    The data is decoded on demand, so each method that returns data can raise the
    following exceptions.

    Raises:
        DataError: The data is malformed, corrupt or truncated, or a file has changed.
        UsageError: The time range is invalid, or there is no timestamp column.
        FileError: A file cannot be read.
    """

    def __init__(self, reader: Reader, choice: Choice) -> None:
        self._reader, self._choice = reader, choice
        self._names = list(choice.names)
        self._arrays: Optional[dict[str, np.ndarray]] = None

    def to_numpy(self) -> dict[str, np.ndarray]:
        """Decodes the selection into NumPy arrays.

        Returns:
            A dict from column name to array. Arrays are masked where values are null,
            and timestamps are `datetime64` in UTC.
        """
        if self._arrays is None:
            self._arrays = self._reader.read(self._choice)
        return self._arrays

    def __getitem__(self, name: str) -> np.ndarray:
        """Returns the selected rows of column `name` as an array.

        Raises:
            KeyError: The column is not in the selection.
        """
        return self.to_numpy()[self._reader.listed_name(name)]

    def __iter__(self) -> Iterator[str]:
        """Iterates over the selected column names."""
        return iter(self._names)

    def __len__(self) -> int:
        """Returns the number of selected rows, which requires decoding them."""
        return len(next(iter(self.to_numpy().values()), ()))

    def _known(self, arrays: dict[str, np.ndarray]) -> tuple[list[Field], Note]:
        """The fields and the note of the chosen columns."""
        note = self._reader.note
        places = [self._reader.places[name] for name in self._names]

        def select(items: dict[int, Any]) -> dict[int, Any]:
            return {k: items[i] for k, i in enumerate(places) if i in items}

        if varying := self._reader.varying_attrs:
            notify(f"{self._reader.path}: the files have different attrs, such as "
                   f"{varying[0]}; those of earlier files are used")
        has_index = places[:note.index] == list(range(note.index))
        fields = [with_dtype(self._reader.field(name), arrays[name].dtype)
                  for name in self._names]
        if places == list(range(len(note.flavors))):
            return fields, note
        return fields, replace(
            note, index=note.index if has_index else 0, names=select(note.names),
            flavors=[note.flavors[i] for i in places], labels=select(note.labels),
            traits=select(note.traits))

    def to_pandas(self) -> "pandas.DataFrame":
        """Decodes the selection into a pandas data frame.

        Returns:
            A frame in which timestamps have their time zone and integer columns with
            nulls have a nullable type.

        Raises:
            ImportError: pandas is not installed.
        """
        import pandas
        flavors = self._reader.plain_flavors(self._names, lib.QRES_TEXT)
        floats = self._reader.plain_flavors(self._names, lib.QRES_F64, lib.QRES_F32)
        dtypes = {one: arrow_string_dtype(pandas, one) for one in set(flavors.values())}
        choice = replace(
            self._choice, unmasked={name for name in floats if not floats[name]},
            for_arrow={name for name in flavors if dtypes[flavors[name]] is not None})
        arrays = self._reader.read(choice) if self._arrays is None else {
            name: array.copy() for name, array in self._arrays.items()}
        frame: pandas.DataFrame = restore_index(
            to_pandas(arrays, *self._known(arrays), dtypes), self._reader.arrow_index)
        if (frame.index.name is None and not isinstance(frame.index, pandas.RangeIndex)
                and frame.index.dtype == "Int64"
                and self._reader.note.flavors[0] != "masked"):
            frame = frame.reset_index(drop=True)  # only some rows have row numbers
        if self._reader.note.attrs:
            frame.attrs = unpack_attrs(pandas, self._reader.note.attrs)
        return frame

    def to_xarray(self) -> Any:
        """Decodes the selection into an xarray dataset.

        Returns:
            An `xarray.Dataset` with attributes and units. Its dimensions are those that
            were written, or the levels of the pandas index.

        Raises:
            ImportError: xarray is not installed.
            UsageError: Column names repeat, or rows do in an index of several levels.
        """
        return to_xarray(self.to_pandas(), self._reader.fields, self._reader.note.attrs)

    def to_columns(self) -> tuple[list[Column], Note]:
        """Internal: converts the selection for writing, with types, units and zones."""
        arrays = self.to_numpy()
        fields, note = self._known(arrays)
        note = copy.deepcopy(note)  # it may be the reader's own
        columns, bounds = [], self._reader.error_bounds()
        for i, (field, stored) in enumerate(zip(fields, stored_names(self._names))):
            columns.append(from_field(stored, arrays[field.name], field))
            note.flavors[i] = columns[i].flavor = columns[i].flavor or note.flavors[i]
            columns[i].bound = bounds[self._reader.places[field.name]]
            if stored != field.name:
                note.names.setdefault(i, field.name)
        return columns, note

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any:
        """Exports the selection to an Arrow consumer such as DuckDB or polars.

        Args:
            requested_schema: The consumer's preferred schema, which may be ignored.

        Returns:
            A PyCapsule that contains an `ArrowArrayStream`.
        """
        selection = self._selection()
        if not selection.is_native():
            if find_spec("pyarrow"):
                return to_arrow(selection).__arrow_c_stream__(requested_schema)
            if find_spec("polars"):
                return to_polars(selection).__arrow_c_stream__(requested_schema)
        return selection.native_stream()

    def _selection(self) -> Selection:
        return Selection(self._reader, self._choice)

    def to_arrow(self) -> "pyarrow.Table":
        """Returns the selection as a pyarrow table.

        Raises:
            ImportError: pyarrow is not installed or is too old.
        """
        table: pyarrow.Table = to_arrow(self._selection())
        return table

    def to_polars(self) -> "polars.DataFrame":
        """Returns the selection as a polars data frame, without using pyarrow.

        Raises:
            ImportError: polars is not installed or is too old.
        """
        frame: polars.DataFrame = to_polars(self._selection())
        return frame


class Table:
    """A table stored in one file or in a sequence of files.

    Create it with `qres.open`. A table is a context manager, can be shared between
    threads, and can be pickled, in which case the files are opened again. After
    `close`, accessing it raises `UsageError`.
    """

    def __init__(self, files: Sequence[Reader]) -> None:
        self._open: Optional[Reader] = combine_files(files)

    def __getstate__(self) -> dict[str, Any]:
        """Unlike a selection, a table gets the rows that the files have by then."""
        reader = self._open
        return {"_open": reader and [
            reader.recipe if isinstance(reader, Dataset) else reader]}

    def __setstate__(self, state: dict[str, Any]) -> None:
        self._open = state["_open"] and combine_files([
            Dataset(one) if isinstance(one, Recipe) else one for one in state["_open"]])

    @property
    def _reader(self) -> Reader:
        if self._open is None:
            raise UsageError("the table is closed; open it again with qres.open")
        return self._open

    @property
    def fields(self) -> list[Field]:
        """The name, type, unit and time zone of each column."""
        return list(self._reader.look().fields)

    @property
    def paths(self) -> list[str]:
        """The paths of the files, in row order."""
        return list(self._reader.paths)

    @property
    def encoding(self) -> Optional[str]:
        """The character encoding of the source text, such as `"Windows-1252"`.

        Different encodings of several files are separated by commas. None for a typed
        table or an array. The first use reads each file completely.
        """
        found = [file.encoding() for file in self._reader.files()]
        return ", ".join(dict.fromkeys(filter(None, found))) or None

    @property
    def preamble(self) -> str:
        """The lines above the data of the first file, except the header row."""
        return next(self._reader.files()).preamble()[0]

    @property
    def metadata(self) -> dict[str, str]:
        """The key-value settings in `preamble`.

        The values of a key that repeats are joined by line breaks.
        """
        values: dict[str, list[str]] = {}
        for key, value in next(self._reader.files()).preamble()[1]:
            values.setdefault(key, []).append(value)
        return {key: "\n".join(parts) for key, parts in values.items()}

    @property
    def names(self) -> list[str]:
        """The column names."""
        return [field.name for field in self.fields]

    @property
    def columns(self) -> list[str]:
        """The column names; an alias of `names`."""
        return self.names

    @property
    def shape(self) -> tuple[int, int]:
        """The number of rows and the number of columns."""
        return len(self), len(self.names)

    def __len__(self) -> int:
        """Returns the number of rows that a read of the whole table returns."""
        reader = self._reader
        if reader.length is None:
            reader.length = reader.to_end().count_rows()
        return reader.length

    def __iter__(self) -> Iterator[str]:
        """Iterates over the column names."""
        return iter(self.names)

    def __contains__(self, name: object) -> bool:
        """Returns whether the table has a column called `name`."""
        return name in self.names or name in self._reader.places

    @overload
    def __getitem__(self, name: str) -> np.ndarray: ...

    @overload
    def __getitem__(self, name: list[str]) -> Rows: ...

    def __getitem__(self, name: Union[str, list[str]]) -> Union[np.ndarray, Rows]:
        """Reads one column or selects several.

        Args:
            name: A column name, or a list of column names.

        Returns:
            For one name, an array that is masked where values are null. For a list, a
            `Rows` selection.

        Raises:
            ColumnError: A column does not exist.
            DataError: The column is corrupt.
        """
        if isinstance(name, list):
            return self.read(name)
        return self.read([name])[name]

    def __repr__(self) -> str:
        if self._open is None:
            return "<qres.Table (closed)>"
        paths = self.paths
        more = f" and {len(paths) - 1} more file(s)" if len(paths) > 1 else ""
        columns = ", ".join(f"{field.name}: {field.dtype}"
                            for field in self.fields)
        count = self._reader.length or self._reader.row_count
        return f"<qres.Table {paths[0]}{more}, {count} rows, {columns}>"

    def read(self, names: Union[str, Sequence[str], None] = None, *,
             start: Any = None, stop: Any = None,
             rows: Optional[slice] = None) -> Rows:
        """Selects columns by name and rows by time, by number or both.

        Args:
            names: A column name or a list of names. The default is all columns.
            start: Inclusive start of the time range: a string such as `"2025-06-01
                12:00"`, a `datetime`, a `pandas.Timestamp` or a `numpy.datetime64`. A
                value without a time zone is in the zone of the timestamp column.
            stop: Exclusive end of the time range, in the same forms as `start`.
            rows: A slice of row numbers with step 1, such as `slice(0, 10)`.

        Returns:
            A `Rows` selection, which is decoded when it is first used.

        Raises:
            ColumnError: A column does not exist.
            UsageError: `rows`, `start` or `stop` is invalid.
        """
        reader = self._reader.look()
        known = reader.kinds
        wanted = list(known if names is None else map(
            reader.listed_name, [names] if isinstance(names, str) else names))
        for name in wanted:
            if name not in known:
                raise ColumnError(f"{reader.path}: unknown column "
                                  f"\"{name}\"; available columns: {', '.join(known)}")
        if rows is not None and not isinstance(rows, slice):
            raise UsageError(f"invalid rows {rows!r}: expected a slice, such as "
                             "slice(0, 10)")
        rows = rows or slice(None)
        first, end, step = rows.indices(reader.row_count)
        if end != rows.stop or first != (rows.start or 0):  # relative to the end
            reader.to_end()
        if step != 1:
            raise UsageError(f"invalid rows {rows!r}: the step must be 1")
        if rows != slice(None):
            first, end = reader.stored_range(rows)
        return Rows(reader,
                    Choice(wanted, time_text(start), time_text(stop), first, end))

    def text(self, name: str) -> np.ndarray:
        """Reads a column as strings, including cells that do not fit its type.

        Args:
            name: A column name.

        Returns:
            The original text of each cell, without quotes, masked where it is null.

        Raises:
            ColumnError: The column does not exist.
            DataError: The column is corrupt.
        """
        (name,) = self.read([name])
        return self._reader.text(name)

    def timestamps(self) -> np.ndarray:
        """Reads the timestamp of each row, also from separate date and time columns.

        Returns:
            A `datetime64` array in UTC, masked where a row has no timestamp. If the
            table has only a time of day, `timedelta64` since midnight.

        Raises:
            UsageError: A file has no timestamp column.
            DataError: The columns are corrupt.
        """
        is_empty = not self._reader.to_end().row_count
        return concatenate("timestamps", [
            read_timestamps(file) for file in self._reader.files()
            if file.row_count or is_empty])

    def to_numpy(self) -> dict[str, np.ndarray]:
        """Returns all columns as arrays; short for `read().to_numpy()`."""
        return self.read().to_numpy()

    def to_pandas(self) -> "pandas.DataFrame":
        """Returns a pandas data frame; short for `read().to_pandas()`."""
        return self.read().to_pandas()

    def to_xarray(self) -> Any:
        """Returns an xarray dataset; short for `read().to_xarray()`."""
        return self.read().to_xarray()

    def to_arrow(self) -> "pyarrow.Table":
        """Returns a pyarrow table; short for `read().to_arrow()`."""
        return self.read().to_arrow()

    def to_polars(self) -> "polars.DataFrame":
        """Returns a polars data frame; short for `read().to_polars()`."""
        return self.read().to_polars()

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any:
        """Exports all rows; short for `read().__arrow_c_stream__(requested_schema)`."""
        return self.read().__arrow_c_stream__(requested_schema)

    def close(self) -> None:
        """Closes the table. Existing `Rows` selections remain valid."""
        self._open = None

    def __enter__(self) -> "Table":
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()


def time_text(time: Any) -> Optional[str]:
    """As the library reads it."""
    if time is None or isinstance(time, str):
        return time
    if str(time) == "NaT":
        raise UsageError("invalid start or stop NaT: use None for an open-ended range")
    if isinstance(time, np.datetime64):
        return str(time if time.dtype == "M8[ns]" else
                   time.astype("M8[us]")).replace("T", " ")
    if hasattr(time, "isoformat"):
        return str(time.isoformat()).replace("T", " ")
    raise UsageError(f"invalid start or stop {time!r}: expected a string, a datetime "
                     "or a numpy.datetime64")


def list_inputs(path: Any, storage_options: Optional[dict[str, Any]]) -> list[Input]:
    if isinstance(path, (bytes, bytearray, memoryview)):
        return [Input("memory", path)]
    is_one = is_external(path) or isinstance(path, (str, os.PathLike))
    if not is_one and not hasattr(path, "__iter__"):
        raise UsageError(f"invalid path of type {type(path).__name__}: expected a "
                         "path, a list of paths, bytes or a file object")
    inputs = []
    for one in [path] if is_one else path:
        if is_external(one):
            inputs += [Input(source.name, source, source.listed_in) for source in (
                find_urls(one, storage_options) if is_url(one)
                else [ObjectSource(one)])]
        else:
            inputs.append(Input(os.fsdecode(one)))
    if not inputs:
        raise MissingFileError("the list of files is empty")
    return inputs


def is_external(path: Any) -> bool:
    return is_url(path) or hasattr(path, "read") and (
        hasattr(path, "seek") or not isinstance(path, os.PathLike))


def open_table(path: Union[PathLike, bytes, BinaryIO, Sequence[PathLike]], *,
               time: Optional[str] = None, time_format: Optional[str] = None,
               prior: Optional[PathLike] = None, threads: Optional[int] = None,
               memory_max: int = 0,
               progress: Optional[Progress] = None,
               header: Union[int, str, None] = None, skip: int = 0,
               encoding: Optional[str] = None,
               column_types: Optional[ColumnTypes] = None,
               storage_options: Optional[dict[str, Any]] = None,
               filename: Union[bool, str] = False,
               hive_partitioning: Optional[bool] = None,
               partial: bool = False) -> Table:
    """Opens one or more files as a table.

    The columns of a .qres file are decoded only when they are requested. A directory or
    pattern includes rows that are still in a recorder's write-ahead logs. Directories
    are read recursively. spec/inference.md describes which files are read and how their
    columns are matched.

    Parquet and Arrow files, zip archives and .zst, .xz and .bz2 files are first copied
    to a temporary file. Parquet, Arrow and .zst require pyarrow.

    Args:
        path: A file with a table, a directory, a glob pattern, a list of paths,
            the contents of a file as bytes, a seekable binary file object, or a URL
            that fsspec supports. File objects and URLs are read on one thread.
        time: Name of the timestamp column. By default it is detected.
        time_format: Format of the timestamps, such as `"%d/%m/%Y %H:%M"`. By default it
            is detected.
        prior: Path of the .qprior file, if the file refers to an external prior.
        threads: Number of threads. The default is the number of processors.
        memory_max: Memory limit for one batch of rows, in bytes. 0 means 1 GiB.
        progress: Function called as `progress(done, total)`; `total` is 0 if unknown.
            An exception that it raises cancels the call. By default, calls that last
            over two seconds show progress on a terminal or in a notebook.
        header: Line number of the header row, counting from 1, or `"none"`. By default
            it is detected.
        skip: The data rows start after this line. By default that is detected.
        encoding: Character encoding of the text, such as `"windows-1252"`. By default
            it is detected.
        column_types: Types for columns of a text table, by name or index, such as
            `{"count": "integer"}`: `"text"`, `"integer"`, `"real"`, `"time"`,
            `"timestamp"` or `"auto"`. Cells that do not fit are null, with a `Notice`.
        storage_options: Arguments for the fsspec file system of a URL.
        filename: True adds a column `filename` with the path of each row's file. A
            string is another name for that column.
        hive_partitioning: Whether directories such as `site=a` become columns. By
            default, only those below the given directory do.
        partial: Whether to skip malformed rows and damaged or missing row groups,
            with a `Notice`. By default, a read that needs them raises `DataError`.

    Returns:
        A `Table` with the rows of all files.

    Raises:
        MissingFileError: The file does not exist, or nothing matches the pattern.
        FileError: A file cannot be read.
        DataError: A file is malformed or has an unsupported format version.
        UsageError: An argument is invalid, or the input format is not recognised.
    """
    options = {"time": time, "time_format": time_format, "prior": prior,
               "threads": threads, "memory_max": memory_max, "header": header,
               "skip": skip, "encoding": encoding, "partial": partial,
               "column_types": format_types(column_types)}
    if not isinstance(filename, (bool, str)) or filename == "":
        raise UsageError(f"invalid filename {filename!r}: expected True, False or the "
                         "name of the new column")
    if hive_partitioning not in (None, True, False):
        raise UsageError(f"invalid hive_partitioning {hive_partitioning!r}: expected "
                         "True, False or None")
    inputs = list_inputs(path, storage_options)
    try:
        return open_inputs(inputs, options, progress, filename, hive_partitioning)
    except (DataError, MissingFileError, UsageError):
        from .staging import stage_for_open  # which imports this module
        staged = stage_for_open(inputs, threads)
        if staged == inputs:
            raise
    return open_inputs(staged, options, progress, filename, hive_partitioning)


def open_inputs(inputs: list[Input], options: dict[str, Any],
                progress: Optional[Progress], filename: Union[bool, str],
                hive_partitioning: Optional[bool]) -> Table:
    name, data, listed_in = inputs[0]
    if len(inputs) == 1 and hive_partitioning is None and not (filename or listed_in):
        if data is not None:
            return Table([File(name, data, progress, options)])
        if is_single(name) and not lib.dataset_is_segment(os.fsencode(name)):
            return Table([File(table_path(name), None, progress, options)])
    column = "filename" if filename is True else filename or None
    recipe = Recipe(inputs, options, column, hive_partitioning)
    return Table([Dataset(recipe, progress)])
