"""table_files.py: reads chosen columns and rows of a table, and opens one file."""

import abc
import contextlib
import os
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import (
    Any,
    NamedTuple,
    Optional,
)

import numpy as np

from ._native import ffi, lib
from .arrow import origin_item
from .arrow_pandas import stored_index
from .calls import Calls, Progress, text_of
from .columns import DTYPES, Column, Gathered, GatheredForArrow
from .errors import DataError
from .fields import Field, describe_fields, read_field
from .listing import PathLike
from .logical import Logical, decode_values
from .names import listed_names
from .notes import Note, read_note, restore
from .pushdown import Clause, Condition, lend_filters
from .sources import Source


@dataclass(frozen=True)
class Choice:
    """Which columns and rows."""

    names: Sequence[str]
    start: Optional[str] = None  # start <= time < stop
    stop: Optional[str] = None
    first: int = 0
    end: Optional[int] = None
    as_text: bool = False
    clauses: tuple[Clause, ...] = ()  # see pushdown.py
    for_arrow: Collection[str] = ()  # columns that may be returned as ArrowStrings
    unmasked: Collection[str] = ()  # columns whose nulls may be plain NaN or NaT

    def is_filtered(self) -> bool:
        return bool(self.start or self.stop or self.clauses)


def is_null_marker(text: str) -> bool:
    """Whether a cell is empty or a word such as NA, which causes no warning."""
    data = ffi.from_buffer("uint8_t[]", text.encode("utf-8", "surrogateescape"))
    return not text or bool(lib.qres_meaning_is_null_marker((data, len(data))))


class RowGroup(NamedTuple):
    file: int
    first: int  # row of the table
    end: int


class Reader(abc.ABC):
    """The columns of a file or a dataset, and their decoding. Threads may share it.

    Attributes:
        open_ended: Columns that may have values which their categories do not list.
        varying_attrs: Keys of attributes whose values differ between the files.
    """

    varying_attrs: Sequence[str] = ()

    def __init__(self, path: PathLike, progress: Optional[Progress],
                 options: dict[str, Any]) -> None:
        self.path, self.options = os.fspath(path), options
        self.paths = [self.path]
        self.calls = Calls(os.path.basename(self.path), progress)
        self.stored: list[str] = []  # the library's names, with surrogates for bytes
        self.places: dict[str, int] = {}  # by listed or else by stored name
        self.kinds: dict[str, int] = {}
        self.fields: list[Field] = []
        self.note, self.note_text = Note(), b""
        self.arrow_index: list[str] = []  # see arrow_pandas.py
        self.row_count = -1  # as stored, including blank lines and malformed rows
        self.length: Optional[int] = None  # the result of count_rows, once known
        self.slice_length: Optional[int] = None  # likewise, see stored_range
        self.is_typed = False  # a typed table, not a text table or an array
        self.open_ended: set[str] = set()
        # Only a dataset has the next three; see datasets.py.
        self.separate: set[str] = set()
        self.declared: dict[str, Column] = {}
        self.widened: set[str] = set()

    @abc.abstractmethod
    def scan_source(self) -> Any:
        """A struct scan_source, which is valid as long as this object."""

    @abc.abstractmethod
    def files(self) -> Iterator["File"]:
        """Each file, with its own columns and types."""

    @abc.abstractmethod
    def has_chosen_time(self) -> bool:
        """Whether a user chose the timestamp columns. Opens no further file."""

    @abc.abstractmethod
    def error_bounds(self) -> list[float]:
        """The largest error bound of each column."""

    def has_noted_type(self, name: str) -> bool:
        """Whether the library returns the column in another type than its field's."""
        return name in self.separate or bool(self.note.specs[self.places[name]]) and (
            self.field(name).dtype != DTYPES[self.kinds[name]])

    @abc.abstractmethod
    def row_groups(self, choice: Choice) -> list[RowGroup]:
        """The row groups that statistics cannot rule out."""

    def look(self) -> "Reader":
        return self

    def to_end(self) -> "Reader":
        """Like `look`, for a read up to the last row, which a truncated file lacks."""
        return self

    def field(self, name: str) -> Field:
        return self.fields[self.places[name]]

    def listed_name(self, name: str) -> str:
        """The name itself, unless it is only the substitute in a header row."""
        return self.field(name).name if name in self.places else name

    def read_fields(self, info: Any, types: Any) -> None:
        """From a struct qres_info or qres_dataset_info, once the note is known."""
        stored, described = describe_fields(info, types)
        for i, one in enumerate(described):  # Arrow allows empty and repeated names
            if (name := origin_item(one.logical.origin, "name")) is not None:
                self.note.names.setdefault(i, name)
        names = self.stored = [one.decode("utf-8", "surrogateescape") for one in stored]
        self.places = {name: i for i, name in enumerate(names)}
        if self.note.names or len(self.places) < len(names) or not (
                "".join(names).isprintable()):  # surrogates are not
            names = listed_names(stored, self.note.names)
            self.places.update({name: i for i, name in enumerate(names)})
        self.kinds = {name: one.kind for name, one in zip(names, described)}
        self.fields = [read_field(name, described[i], types, self.note, i)
                       for i, name in enumerate(names)]

    def lend(self, choice: Choice, keep: list[Any]) -> Any:
        """A struct qres_selection; `keep` holds what it points to."""
        def text(value: Optional[str]) -> Any:
            keep.append(ffi.NULL if value is None else
                        ffi.new("char[]", value.encode("utf-8", "surrogateescape")))
            return keep[-1]

        first, end = choice.first, choice.end
        if end is not None and end <= first:  # to the library, end 0 means all rows
            first = end = self.row_count
        names = [self.stored[self.places[name]] for name in choice.names]
        keep.append(ffi.NULL if names == self.stored else
                    ffi.new("char *[]", [*map(text, names), ffi.NULL]))
        keep.append(selection := ffi.new("struct qres_selection *", {
            "names": keep[-1], "start": text(choice.start), "stop": text(choice.stop),
            "first_row": first, "end_row": end or 0,
            "as": lib.QRES_AS_TEXT if choice.as_text else lib.QRES_AS_IS}))
        if choice.clauses:
            lend_filters(self, choice.clauses, selection, keep)
        return selection

    def lend_source(self, choice: Choice) -> Any:
        source = ffi.new("struct scan_source *", self.scan_source())
        source.joins_batches = not choice.as_text  # it would drop the text of nulls
        source.omits_float_nulls = not choice.is_filtered() and all(
            name in choice.unmasked for name in choice.names
            if self.kinds[name] in (lib.QRES_F64, lib.QRES_F32))
        return source

    def gather(self, choice: Choice, columns: list[Gathered]) -> int:
        """Fills the columns, and returns the number of rows."""
        keep: list[Any] = []
        place, total = ffi.new("struct scan_reader **"), 0
        with self.calls.create(place, lib.scan_reader_close, lib.scan_reader_open,
                               self.lend_source(choice), self.lend(choice, keep),
                               place) as rows:
            while True:
                self.calls.run(lib.scan_reader_next, rows)
                count = rows.batch.row_count
                if not count:
                    return total
                for i, column in enumerate(columns):
                    column.take_from(rows, i, count)
                total += count

    @abc.abstractmethod
    def count_rows(self, first: int = 0, end: Optional[int] = None) -> int:
        """The number of rows that `read` returns, from the index if possible."""

    def count_range(self, first: int, end: int) -> int:
        """Counts the stored rows that are not extras, such as blank lines."""
        try:
            return self.count_rows(first, end)
        except DataError:  # only a read that needs the faulty row fails
            return end - first

    def skip_rows(self, at: int, count: int) -> int:
        """The stored row that follows `count` rows from `at` on."""
        step = count
        while count > 0 and at < self.row_count:
            end = min(at + step, self.row_count)
            found = self.count_range(at, end)
            if found > count:
                step = max(step // 2, count)
            else:
                at, count = end, count - found
                step = count if found else 2 * step
        return at

    def stored_range(self, rows: slice) -> tuple[int, int]:
        """Translates a slice of the rows that `len` counts to stored rows."""
        if self.slice_length is None and (rows.start or (rows.stop or 0) < 0):
            self.slice_length = self.count_range(0, self.row_count)
        first, end, _ = rows.indices(self.slice_length or self.row_count)
        if self.slice_length == self.row_count:
            return first, end
        start = self.skip_rows(0, first)
        return start, self.skip_rows(start, end - first)

    def read(self, choice: Choice) -> dict[str, np.ndarray]:
        """Columns as arrays, in the types that they were written from."""
        end = self.row_count if choice.end is None else choice.end
        count = 0 if choice.is_filtered() else max(end - choice.first, 0)
        fields = list(map(self.field, choice.names))
        columns = [(GatheredForArrow if field.name in choice.for_arrow else Gathered)(
            self.kinds[field.name], count, field.logical,
            field.name not in choice.unmasked)
            for field in fields]
        if end > choice.first and columns:
            self.gather(choice, columns)
        arrays = {}
        for name, field, column in zip(choice.names, fields, columns):
            array = column.array()
            spec = self.note.specs[self.places[name]]
            arrays[name] = (
                restore(array, spec)
                if spec and not self.is_typed and field.logical.type == "plain"
                else decode_values(array, field.logical, field.dtype))
        return arrays

    def plain_flavors(self, names: Sequence[str], *kinds: int) -> dict[str, str]:
        """Of the columns of these kinds without a logical type, apart from an index."""
        note = self.note
        return {name: note.flavors[place] for name in names
                if self.kinds[name] in kinds
                and (place := self.places[name]) >= note.index
                and self.fields[place].logical.type == "plain"
                and self.fields[place].categories is None and not note.specs[place]}

    def text(self, name: str) -> np.ndarray:
        column = Gathered(lib.QRES_TEXT, self.row_count, Logical())
        if self.row_count:
            self.gather(Choice([name], end=self.row_count, as_text=True), [column])
        texts = column.array()
        if isinstance(texts, np.ma.MaskedArray):  # a null such as ERR keeps its text
            cells = texts.data[texts.mask].tolist()
            markers = set(filter(is_null_marker, set(cells)))
            mask = np.ma.getmaskarray(texts)  # not a copy
            mask[np.flatnonzero(mask)] = [one in markers for one in cells]
        return texts

    def may_have(self, name: str, test: str) -> bool:
        """Whether a row may be "null" or "not null". Small files lack statistics."""
        choice = Choice([name], end=self.row_count, clauses=((Condition(name, test),),))
        groups = self.row_groups(choice)
        parts = (self.read(replace(choice, first=one.first, end=one.end))[name]
                 for one in groups)
        return len(groups) > len({one.file for one in groups}) or any(
            (np.ma.getmaskarray(part) == (test == "null")).any() for part in parts)


class File(Reader):
    """One open file. `handle` is its struct qres_file, if a dataset has opened it."""

    def __init__(self, path: PathLike, data: Any, progress: Optional[Progress],
                 options: dict[str, Any], handle: Any = None) -> None:
        super().__init__(path, progress, options)
        self.data = data
        self.source = os.path.abspath(path) if data is None else self.path  # to reopen
        self.file = self.open() if handle is None else handle

    def encoding(self) -> str:
        """Empty unless the file was made from text."""
        file, place = self.file, ffi.new("const struct qres_details **")
        self.calls.run(lib.qres_file_details, file, place)
        return text_of(lib.qres_file_encoding(file))

    def preamble(self) -> tuple[str, list[tuple[str, str]]]:
        """The text of the preamble, and its settings in order."""
        file, place = self.file, ffi.new("const struct qres_preamble **")
        self.calls.run(lib.qres_file_preamble, file, place)
        settings = (place[0].settings[i] for i in range(place[0].setting_count))
        return text_of(place[0].text), [(text_of(one.key), text_of(one.value))
                                        for one in settings]

    def open(self) -> Any:
        given = self.calls.options(**self.options)
        if isinstance(self.data, Source):
            # Other threads could wait forever for the GIL of an Arrow consumer.
            given.read, given.size, given.threads = lib.on_read, self.data.size, 0
            self.calls.source = self.data
        elif self.data is not None:
            held = self.calls.hold(self.data)
            given.bytes, given.size = held, len(held)
        place = ffi.new("struct qres_file **")
        return self.calls.create(place, lib.qres_file_close, lib.qres_open, place,
                                 self.calls.text(self.path), given)

    def read_as_text(self, place: int) -> None:
        """Makes strings of a column of a text table."""
        name = self.fields[place].name
        self.fields[place] = Field(name, np.dtype(object))
        self.kinds[name], self.note.specs[place] = lib.QRES_TEXT, ""
        lib.files_read_as_text(self.file, place)

    def __reduce__(self) -> Any:
        """Other processes open the file again."""
        return reopen, (self.source,
                        self.data if self.data is None or isinstance(self.data, Source)
                        else bytes(self.data),
                        portable_options(self.options), self.row_count >= 0)

    def look(self) -> "File":
        """Finds out what the columns are, once."""
        if self.row_count >= 0:
            return self
        with self.calls.raising():
            info = lib.qres_file_info(self.file)
        if not info.field_count:  # who reads is told the reason
            place = ffi.new("struct qres_rows **")
            self.calls.run(lib.qres_file_read, self.file, ffi.NULL, place)
            lib.qres_rows_close(place[0])
        self.note_text = ffi.string(info.note) if info.note else b""
        self.note = read_note(text_of(info.note), info.field_count)
        self.arrow_index = stored_index(text_of(info.note))
        self.read_fields(info, lib.qres_file_logical(self.file))
        self.is_typed = bool(lib.files_is_typed(self.file))
        if lib.dataset_may_have_grown(self.file):
            self.open_ended = set(self.kinds)
        self.row_count = info.row_count
        if isinstance(self.data, Source):
            self.data.is_opening = False
        return self

    def scan_source(self) -> Any:
        return lib.scan_source_of_file(self.file)

    def files(self) -> Iterator["File"]:
        yield self

    def has_chosen_time(self) -> bool:
        info = lib.qres_file_info(self.file)
        option = ffi.new("char[]", lib.TIME_NOTE_SIZE)
        return bool(lib.files_time_for_copy(self.file, info.fields, info.field_count,
                                            option))

    def error_bounds(self) -> list[float]:
        bounds = ffi.new("double[]", len(self.fields))
        self.calls.run(lib.files_read_bounds, self.file, bounds)
        return list(bounds)

    def count_rows(self, first: int = 0, end: Optional[int] = None) -> int:
        end = end or self.row_count
        with self.calls.raising():
            if lib.files_are_well_formed(self.file):
                return end - first
        numbers = (name for name, kind in self.kinds.items() if kind != lib.QRES_TEXT)
        name = next(numbers, self.fields[0].name)
        return self.gather(Choice([name], first=first, end=end), [])

    def row_groups(self, choice: Choice) -> list[RowGroup]:
        keep: list[Any] = []
        file, count = self.file, ffi.new("uint64_t *")
        groups = ffi.new("struct qres_row_group[]", lib.qres_file_group_count(file))
        self.calls.run(lib.qres_file_groups, file, self.lend(choice, keep), groups,
                       count)
        return [RowGroup(0, one.first_row,
                         min(one.first_row + one.row_count, self.row_count))
                for one in groups[0:count[0]]]

    def numbers(self, place: int) -> Any:
        """The struct files_numbers of a column."""
        return lib.files_numbers_of(self.file, place)

    def has_values(self, name: str) -> bool:
        """False if all rows are null. Decodes one row group at most."""
        return (not self.numbers(self.places[name]).is_null
                and self.may_have(name, "not null"))

    def to_end(self) -> "File":
        self.calls.run(lib.files_reach_end, self.look().file)
        return self


@contextlib.contextmanager
def append_target(path: PathLike) -> Iterator[Optional[File]]:
    """Yields the open file, or None if it is unreadable, which appending reports."""
    file = None
    with contextlib.suppress(DataError):
        file = File(path, None, None, {"only_qres": True})
    with file.file if file else contextlib.nullcontext():
        yield file


def portable_options(options: dict[str, Any]) -> dict[str, Any]:
    """The options for a process with another working directory."""
    return {name: os.path.abspath(value) if name == "prior" and value else value
            for name, value in options.items()}


def reopen(path: str, data: Optional[bytes], options: dict[str, Any],
           is_known: bool) -> File:
    file = File(path, data, None, options)
    return file.look() if is_known else file
