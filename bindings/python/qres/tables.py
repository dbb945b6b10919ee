"""tables.py: tables in files, of which only what is asked for is decoded."""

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

from .arrow import require
from .arrow_pandas import restore_index
from .arrow_reading import Selection
from .calls import Progress
from .column_types import ColumnTypes, format_types, read_timestamps
from .columns import Column
from .dates import DateOrder
from .errors import ColumnError, MissingFileError, UsageError
from .fields import Field, from_field
from .joining import common_field, common_flavor, join
from .listing import PathLike, find_files, given_files, is_absent, is_single
from .names import stored_names
from .notes import Note
from .pandas_frames import to_pandas
from .polars_frames import to_polars
from .pyarrow_tables import to_arrow
from .repeated_rows import check_repeats
from .sources import ObjectSource, Source, find_urls, is_url
from .table_files import Choice, File
from .table_files import reopen as reopen  # named in pickles of earlier releases
from .time_warnings import check_range
from .units import reconcile

if TYPE_CHECKING:
    import pandas
    import polars
    import pyarrow

OPEN_MAX = 64  # files of a table that stay open; the others are opened for each read


def listed_name(files: list[File], name: str) -> str:
    """The name itself, unless it is only the substitute in a file's header row."""
    if not any(name in file.kinds for file in files):
        for file in files:
            if name in file.places:
                return file.fields[file.places[name]].name
    return name


class Rows:
    """A selection of rows and columns, returned by `Table.read`.

    The data is decoded on demand, so each method that returns data can raise the
    following exceptions.

    Raises:
        DataError: The selected data is corrupt, or a file has changed.
        UsageError: The time range is invalid, or there is no timestamp column.
        FileError: A file cannot be read.
    """

    def __init__(self, files: list[File], names: Sequence[str],
                 choices: list[Choice]) -> None:
        self._files = files
        self._names = list(names)
        self._choices = choices
        self._arrays: Optional[dict[str, np.ndarray]] = None

    def _decode(self) -> dict[str, np.ndarray]:
        parts = [file.read(choice) for file, choice in zip(self._files, self._choices)]
        if len(parts) == 1:
            return parts[0]
        sizes = [len(next(iter(part.values()))) if part else file.count(choice)
                 for part, file, choice in zip(parts, self._files, self._choices)]
        return {name: join(name, [part.get(name, size)
                                  for part, size in zip(parts, sizes)])
                for name in self._names}

    def to_numpy(self) -> dict[str, np.ndarray]:
        """Decodes the selection into NumPy arrays.

        Returns:
            A dict from column name to array. Arrays are masked where values are null,
            and timestamps are `datetime64` in UTC.
        """
        if self._arrays is None:
            self._arrays = self._decode()
        return self._arrays

    def __getitem__(self, name: str) -> np.ndarray:
        """Returns the selected rows of column `name` as an array.

        Raises:
            KeyError: The column is not in the selection.
        """
        arrays = self.to_numpy()
        return arrays[name if name in arrays else listed_name(self._files, name)]

    def __iter__(self) -> Iterator[str]:
        """Iterates over the selected column names."""
        return iter(self._names)

    def __len__(self) -> int:
        """Returns the number of selected rows, which requires decoding them."""
        return len(next(iter(self.to_numpy().values()), ()))

    def _known(self, arrays: dict[str, np.ndarray]) -> tuple[list[Field], Note]:
        """The fields and the note of the chosen columns, from all files."""
        first = self._files[0]
        places = [first.places.get(name) for name in self._names[:first.note.index]]
        has_index = places == list(range(first.note.index))
        note = replace(first.note, index=first.note.index if has_index else 0,
                       flavors=[], names={}, labels={}, traits={})
        fields = []
        for k, name in enumerate(self._names):
            sources = [(file, file.places[name]) for file in self._files
                       if name in file.kinds]
            fields.append(common_field([file.fields[i] for file, i in sources],
                                       arrays[name].dtype))
            note.flavors.append(common_flavor(
                [file.note.flavors[i] for file, i in sources]))
            file, i = sources[0]
            for own, theirs in ((note.names, file.note.names),
                                (note.labels, file.note.labels),
                                (note.traits, file.note.traits)):
                if i in theirs:
                    own[k] = theirs[i]
        return fields, note

    def to_pandas(self) -> "pandas.DataFrame":
        """Decodes the selection into a pandas data frame.

        Returns:
            A frame in which timestamps have their time zone and integer columns with
            nulls have a nullable type.

        Raises:
            ImportError: pandas is not installed.
        """
        arrays = self._decode() if self._arrays is None else {
            name: array.copy() for name, array in self._arrays.items()}
        frame: pandas.DataFrame = restore_index(
            to_pandas(arrays, *self._known(arrays)), self._files[0].arrow_index)
        return frame

    def to_columns(self) -> tuple[list[Column], Note]:
        """Internal: converts the selection for writing, with types, units and zones."""
        arrays = self.to_numpy()
        fields, note = self._known(arrays)
        columns = []
        for i, (field, stored) in enumerate(zip(fields, stored_names(self._names))):
            columns.append(from_field(stored, arrays[field.name], field))
            note.flavors[i] = columns[i].flavor = columns[i].flavor or note.flavors[i]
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
                found = (selection.chain(require("pyarrow")) if selection.is_uniform()
                         else to_arrow(selection))
                return found.__arrow_c_stream__(requested_schema)
            if len(self._files) > 1 or find_spec("polars"):
                return to_polars(selection).__arrow_c_stream__(requested_schema)
        return selection.native_stream()

    def _selection(self) -> Selection:
        return Selection(self._files, self._choices, self._names)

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

    _is_listed = False  # by a directory or a pattern

    def __init__(self, files: list[File]) -> None:
        self._open: Optional[list[File]] = files
        self._is_reconciled = len(files) == 1

    @property
    def _files(self) -> list[File]:
        if self._open is None:
            raise UsageError("the table is closed; open it again with qres.open")
        return self._open

    def _with_rows(self) -> list[File]:
        """Files without rows count only for columns that no other file has."""
        files = [file.look() for file in self._files]
        if not self._is_reconciled:
            reconcile(files)
            if self._is_listed:
                check_repeats(files)
            self._is_reconciled = True
        names = {name for file in files if file.row_count for name in file.kinds}
        return [file for file in files
                if file.row_count or not names.issuperset(file.kinds)] or files

    @property
    def fields(self) -> list[Field]:
        """The name, type, unit and time zone of each column."""
        found: dict[str, Field] = {}
        for file in self._with_rows():
            for field in file.fields:
                found.setdefault(field.name, field)
        return list(found.values())

    @property
    def paths(self) -> list[str]:
        """The paths of the files, in row order."""
        return [file.path for file in self._files]

    @property
    def encoding(self) -> Optional[str]:
        """The character encoding of the source text, such as `"Windows-1252"`.

        Different encodings of several files are separated by commas. None for a typed
        table or an array. The first use reads each file completely.
        """
        found = [file.encoding() for file in self._files]
        return ", ".join(dict.fromkeys(filter(None, found))) or None

    @property
    def preamble(self) -> str:
        """The lines above the data of the first file, except the header row."""
        return self._files[0].preamble()[0]

    @property
    def metadata(self) -> dict[str, str]:
        """The key-value settings in `preamble`.

        The values of a key that repeats are joined by line breaks.
        """
        values: dict[str, list[str]] = {}
        for key, value in self._files[0].preamble()[1]:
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
        """Returns the number of rows."""
        return sum(file.look().row_count for file in self._files)

    def __iter__(self) -> Iterator[str]:
        """Iterates over the column names."""
        return iter(self.names)

    def __contains__(self, name: object) -> bool:
        """Returns whether the table has a column called `name`."""
        return name in self.names or any(name in file.places for file in self._files)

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
        paths = [file.path for file in self._files]
        more = f" and {len(paths) - 1} more file(s)" if len(paths) > 1 else ""
        columns = ", ".join(f"{field.name}: {field.dtype}"
                            for field in self.fields)
        return f"<qres.Table {paths[0]}{more}, {len(self)} rows, {columns}>"

    def read(self, names: Union[str, Sequence[str], None] = None, *,
             start: Any = None, stop: Any = None,
             rows: Optional[slice] = None) -> Rows:
        """Selects columns by name and rows by time, by number or both.

        Args:
            names: A column name or a list of names. The default is all columns.
            start: Inclusive start of the time range: a string such as `"2025-06-01
                12:00"`, a `datetime`, a `pandas.Timestamp` or a `numpy.datetime64`. A
                value without a time zone is compared with the file's own clock time. If
                the column has a named zone such as Europe/Berlin, it means UTC and
                causes a `Notice`.
            stop: Exclusive end of the time range, in the same forms as `start`.
            rows: A slice of row numbers with step 1, such as `slice(0, 10)`.

        Returns:
            A `Rows` selection, which is decoded when it is first used.

        Raises:
            ColumnError: A column does not exist.
            UsageError: `rows`, `start` or `stop` is invalid.
        """
        known = dict.fromkeys(self.names)
        files = self._with_rows()
        wanted = [listed_name(files, name) for name in (
            known if names is None else [names] if isinstance(names, str) else names)]
        for name in wanted:
            if name not in known:
                raise ColumnError(f"{self._files[0].path}: unknown column "
                                  f"\"{name}\"; available columns: {', '.join(known)}")
        if rows is not None and not isinstance(rows, slice):
            raise UsageError(f"invalid rows {rows!r}: expected a slice, such as "
                             "slice(0, 10)")
        first, end, step = (rows or slice(None)).indices(len(self))
        if step != 1:
            raise UsageError(f"invalid rows {rows!r}: the step must be 1")
        check_range(files, time_text(start), time_text(stop))
        choices = []
        for file in files:
            own = [name for name in wanted if name in file.kinds]
            choices.append(Choice(own, time_text(start), time_text(stop),
                                  min(max(first, 0), file.row_count),
                                  min(max(end, 0), file.row_count)))
            first, end = first - file.row_count, end - file.row_count
        return Rows(files, wanted, choices)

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
        return join(name, [file.text(name) if name in file.kinds else file.row_count
                           for file in self._with_rows()])

    def timestamps(self) -> np.ndarray:
        """Reads the timestamp of each row, also from separate date and time columns.

        Returns:
            A `datetime64` array in UTC, masked where a row has no timestamp. If the
            table has only a time of day, `timedelta64` since midnight.

        Raises:
            UsageError: A file has no timestamp column.
            DataError: The columns are corrupt.
        """
        return join("timestamps", [read_timestamps(file) for file in self._with_rows()])

    def to_numpy(self) -> dict[str, np.ndarray]:
        """Returns all columns as arrays; short for `read().to_numpy()`."""
        return self.read().to_numpy()

    def to_pandas(self) -> "pandas.DataFrame":
        """Returns a pandas data frame; short for `read().to_pandas()`."""
        return self.read().to_pandas()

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


def add_file(files: list[File], file: File, dates: DateOrder) -> None:
    if len(files) == 1:  # a single file is not examined until it is used
        dates.add(files[0])
    if files:
        dates.add(file)
    if len(files) >= OPEN_MAX:
        file.release()
    files.append(file)


def open_listed(path: PathLike, progress: Optional[Progress],
                options: dict[str, Any]) -> list[File]:
    """Skips files that a recorder deletes between listing and opening."""
    files: list[File] = []
    dates = DateOrder()
    for one in find_files(path, options["prior"]):
        try:
            add_file(files, File(one, None, progress, options), dates)
        except MissingFileError:
            if is_single(os.fspath(path)) or not is_absent(one):
                raise
    if not files:
        raise MissingFileError(f"{os.fspath(path)}: all matching files were deleted "
                               "before they could be opened")
    dates.apply()
    return files


def list_sources(given: list[Any], storage_options: Optional[dict[str, Any]]
                 ) -> Iterator[tuple[str, Optional[Source]]]:
    """The name of each file, with its source unless it is a local path."""
    if not any(map(is_external, given)):
        yield from ((path, None) for path in given_files(given))
        return
    for one in given:
        if is_url(one):
            yield from ((url.name, url) for url in find_urls(one, storage_options))
        elif is_external(one):
            source = ObjectSource(one)
            yield source.name, source
        else:
            yield os.fspath(one), None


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
               storage_options: Optional[dict[str, Any]] = None) -> Table:
    """Opens one or more files as a table.

    The columns of a .qres file are decoded only when they are requested. A directory or
    pattern includes rows that are still in a recorder's write-ahead logs. A truncated
    file yields its complete row groups, with a `Notice`. A text file beside its .qres
    file is not read again; a `Notice` names any other table that is skipped.

    Args:
        path: A .qres, CSV or .npy file, a directory, a glob pattern, a list of paths,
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
               "skip": skip, "encoding": encoding,
               "column_types": format_types(column_types)}
    if isinstance(path, (bytes, bytearray, memoryview)):
        return Table([File("memory", path, progress, options)])
    given: Any = [path] if is_external(path) else path
    if isinstance(given, (str, os.PathLike)):
        table = Table(open_listed(given, progress, options))
        table._is_listed = True
        return table
    if not hasattr(given, "__iter__"):
        raise UsageError(f"invalid path of type {type(path).__name__}: expected a "
                         "path, a list of paths, bytes or a file object")
    files: list[File] = []
    dates = DateOrder()
    for name, source in list_sources(list(given), storage_options):
        add_file(files, File(name, source, progress, options), dates)
    dates.apply()
    return Table(files)
