"""table_files.py: one open file of a table, and a choice of its columns and rows."""

import os
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import (
    Any,
    Optional,
)

import numpy as np

from ._native import ffi, lib
from .arrow import origin_item
from .arrow_pandas import stored_index
from .calls import Calls, Progress, text_of
from .columns import Gathered
from .errors import DataError, notify
from .fields import Field, read_field
from .listing import PathLike
from .logical import Logical, decode_values
from .names import decode, listed_names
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

    def lend(self, keep: list[Any]) -> Any:
        """For the library; `keep` holds what it points to."""
        def text(value: Optional[str]) -> Any:
            if value is None:
                return ffi.NULL
            keep.append(ffi.new("char[]", value.encode("utf-8",
                                                       "surrogateescape")))
            return keep[-1]

        keep.append(ffi.new("char *[]", [*map(text, self.names), ffi.NULL]))
        keep.append(ffi.new("struct qres_selection *", {
            "names": keep[-1], "start": text(self.start),
            "stop": text(self.stop), "first_row": self.first,
            "end_row": self.end or 0,
            "as": lib.QRES_AS_TEXT if self.as_text else lib.QRES_AS_IS}))
        return keep[-1]


class File:
    """One open file. Threads may share it."""

    def __init__(self, path: PathLike, data: Any, progress: Optional[Progress],
                 options: dict[str, Any]) -> None:
        self.path = os.fspath(path)
        self.data, self.options = data, options
        self.calls = Calls(os.path.basename(self.path), progress)
        self.source = self.path  # to open again
        self.text_places: set[int] = set()  # of columns that are read as text
        self.handle = self.open()
        self.stored: list[str] = []  # the library's names, with surrogates for bytes
        self.places: dict[str, int] = {}  # by listed or else by stored name
        self.kinds: dict[str, int] = {}
        self.fields: list[Field] = []
        self.note = Note()
        self.arrow_index: list[str] = []  # see arrow_pandas.py
        self.row_count = -1
        self.is_typed = False  # a typed table, not a text table or an array
        self.layout: list[Any] = []
        self.cell_units: list[int] = []  # these three are for units.py
        self.has_comma: list[bool] = []
        self.is_null: list[bool] = []

    @property
    def file(self) -> Any:
        """The struct qres_file, which stays open as long as it is referred to."""
        if self.handle is not None:
            return self.handle
        handle = self.open()
        info = lib.qres_file_info(handle)
        if info.row_count < self.row_count or layout_of(handle) != self.layout:
            raise DataError(f"{self.path}: the file has changed since the table was "
                            "opened; open the table again")
        return handle

    def release(self) -> None:
        """Closes the file between reads. Rows that are appended later stay unread."""
        self.layout = layout_of(self.look().handle)
        self.source = os.path.abspath(self.path) if self.data is None else self.path
        self.handle = None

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
        options = dict(self.options)
        date_order = options.pop("date_order", 0)
        given = self.calls.options(**options)
        if isinstance(self.data, Source):
            # Other threads could wait forever for the GIL of an Arrow consumer.
            given.read, given.size, given.threads = lib.on_read, self.data.size, 0
            self.calls.source = self.data
        elif self.data is not None:
            held = self.calls.hold(self.data)
            given.bytes, given.size = held, len(held)
        place = ffi.new("struct qres_file **")
        handle = self.calls.create(place, lib.qres_file_close, lib.qres_open, place,
                                   self.calls.text(self.source), given)
        lib.files_dates_apply(handle, date_order)
        for column in self.text_places:
            lib.files_read_as_text(handle, column)
        return handle

    def read_as_text(self, place: int) -> None:
        """Makes strings of a column of a text table."""
        self.text_places.add(place)
        name = self.fields[place].name
        self.fields[place] = Field(name, np.dtype(object))
        self.kinds[name], self.note.specs[place] = lib.QRES_TEXT, ""
        if self.handle is not None:
            lib.files_read_as_text(self.handle, place)
        else:
            stored, _, *rest = self.layout[place]
            self.layout[place] = (stored, lib.QRES_TEXT, *rest)

    def __setstate__(self, text_places: set[int]) -> None:
        for place in text_places:
            self.look().read_as_text(place)

    def __reduce__(self) -> Any:
        """Other processes, as those of Dask, open the file again."""
        options = {name: os.path.abspath(value) if name == "prior" and value
                   else value for name, value in self.options.items()}
        return reopen, (self.path if self.data is not None else
                        os.path.abspath(self.source),
                        self.data if self.data is None or isinstance(self.data, Source)
                        else bytes(self.data),
                        options, self.row_count >= 0, self.handle is None
                        ), self.text_places

    def look(self, fate: str = "read") -> "File":
        """Finds out what the columns are, once.

        fate   of the rows before damage, for who is told
        """
        if self.row_count >= 0:
            return self
        with self.calls.raising():
            info = lib.qres_file_info(self.file)
        if not info.field_count:  # who reads is told the reason
            place = ffi.new("struct qres_rows **")
            self.calls.run(lib.qres_file_read, self.file, ffi.NULL, place)
            lib.qres_rows_close(place[0])
        self.note = read_note(text_of(info.note), info.field_count)
        fields = info.fields[0:info.field_count]
        types = lib.qres_file_logical(self.file)
        self.read_arrow_schema(info, types)
        names = self.list_names([ffi.string(field.name) for field in fields])
        self.kinds = {name: field.kind for name, field in zip(names, fields)}
        self.fields = [read_field(name, fields[i], types[i], self.note, i)
                       for i, name in enumerate(names)]
        numbers = [lib.files_numbers_of(self.file, i) for i in range(len(names))]
        self.cell_units = [one.unit for one in numbers]
        self.has_comma = [one.has_comma for one in numbers]
        self.is_null = [one.is_null for one in numbers]
        self.is_typed = bool(lib.files_is_typed(self.file))
        self.row_count = info.row_count
        damage = self.look_behind() if self.fields else None
        if damage is not None:
            notify(f"{damage}; only the first {self.row_count} rows are {fate}")
        if isinstance(self.data, Source):
            self.data.is_opening = False
        return self

    def read_arrow_schema(self, info: Any, types: Any) -> None:
        """The index, and empty or repeated names, of a file written from Arrow."""
        self.arrow_index = stored_index(text_of(info.note))
        for i in range(info.field_count):
            name = origin_item(text_of(types[i].origin), "name")
            if name is not None:
                self.note.names.setdefault(i, name)

    def list_names(self, stored: list[bytes]) -> list[str]:
        names = listed_names(stored, self.note.names)
        self.stored = [name.decode("utf-8", "surrogateescape") for name in stored]
        self.places = {name: i for listed in (self.stored, names)
                       for i, name in enumerate(listed)}
        for raw, name in zip(stored, names):
            if decode(raw).encode() != raw:
                notify(f"{self.path}: column names are not valid UTF-8 and are "
                       f"decoded as Windows-1252, such as \"{name}\"")
                break
        return names

    def lend(self, choice: Choice, keep: list[Any]) -> Any:
        """The choice with stored names. To the library, end 0 means all rows."""
        names = [self.stored[self.places[name]] for name in choice.names]
        if choice.end is not None and choice.end <= choice.first:
            choice = replace(choice, first=self.row_count, end=self.row_count)
        selection = replace(choice, names=names).lend(keep)
        if choice.clauses:
            lend_filters(self, choice.clauses, selection, keep)
        return selection

    def row_groups(self, choice: Choice) -> list[tuple[int, int]]:
        """The row ranges of the row groups that statistics cannot rule out."""
        keep: list[Any] = []
        file, count = self.file, ffi.new("uint64_t *")
        groups = ffi.new("struct qres_row_group[]", lib.qres_file_group_count(file))
        self.calls.run(lib.qres_file_groups, file, self.lend(choice, keep), groups,
                       count)
        return [(one.first_row, min(one.first_row + one.row_count, self.row_count))
                for one in groups[0:count[0]]]

    def has_values(self, name: str) -> bool:
        """False if all rows are null. Decodes one row group at most."""
        return not self.is_null[self.places[name]] and self.may_have(name, "not null")

    def may_have(self, name: str, test: str) -> bool:
        """Whether a row may be "null" or "not null". Small files lack statistics."""
        choice = Choice([name], end=self.row_count, clauses=((Condition(name, test),),))
        groups = self.row_groups(choice)
        if len(groups) != 1:
            return bool(groups)
        nulls = np.ma.getmaskarray(self.read(choice)[name])
        return bool((nulls == (test == "null")).any())

    def look_behind(self) -> Optional[DataError]:
        """A file that was cut or damaged has fewer rows than were written."""
        if lib.files_is_complete(self.file):
            return None
        keep: list[Any] = []
        place = ffi.new("struct qres_rows **")
        batch = ffi.new("const struct qres_batch **")
        behind = Choice([self.fields[0].name], first=self.row_count)
        try:
            rows = self.calls.create(place, lib.qres_rows_close, lib.qres_file_read,
                                     self.file, self.lend(behind, keep), place)
            self.calls.run(lib.qres_rows_next, rows, batch)
            ffi.release(rows)
        except DataError as error:
            return error
        return None

    def read(self, choice: Choice) -> dict[str, np.ndarray]:
        """Columns as arrays, in the types that they were written from."""
        end = self.row_count if choice.end is None else choice.end
        is_filtered = choice.start or choice.stop or choice.clauses
        count = 0 if is_filtered else max(end - choice.first, 0)
        fields = [self.fields[self.places[name]] for name in choice.names]
        columns = [Gathered(self.kinds[field.name], count, self.note.is_python,
                            field.logical) for field in fields]
        if end > choice.first and columns:
            self.gather(choice, columns)
        for name, column in zip(choice.names, columns):
            if column.guessed:
                notify(f"{self.path}: column {name}: {column.guessed} cells are not "
                       "valid UTF-8 and are decoded as Windows-1252")
        return {name: decode_values(column.array(), field.logical, field.dtype)
                if self.is_typed or field.logical.type != "plain" else
                restore(column.array(), self.note.specs[self.places[name]])
                for name, field, column in zip(choice.names, fields, columns)}

    def text(self, name: str) -> np.ndarray:
        column = Gathered(lib.QRES_TEXT, self.row_count, self.note.is_python, Logical())
        if self.row_count:
            self.gather(Choice([name], end=self.row_count, as_text=True), [column])
        return column.array()

    def count(self, choice: Choice) -> int:
        """The number of chosen rows, for a file that has none of the columns."""
        name = self.fields[0].name
        return len(self.read(replace(choice, names=[name]))[name])

    def gather(self, choice: Choice, columns: list[Gathered]) -> None:
        keep: list[Any] = []
        place = ffi.new("struct qres_rows **")
        rows = self.calls.create(place, lib.qres_rows_close, lib.qres_file_read,
                                 self.file, self.lend(choice, keep), place)
        batch = ffi.new("const struct qres_batch **")
        while True:
            self.calls.run(lib.qres_rows_next, rows, batch)
            count = batch[0].row_count
            if not count:
                break
            for column, cells in zip(columns, batch[0].cells[0:len(columns)]):
                column.take(cells, count)
        if batch[0].left_out:
            notify(f"{self.path}: skipped {batch[0].left_out} malformed row(s) that "
                   "do not match the columns of the table; they remain in the file, "
                   "and `qres decompress` restores them")
        ffi.release(rows)


def layout_of(handle: Any) -> list[Any]:
    """What decoding relies on: the names, kinds and logical types of the columns."""
    info, types = lib.qres_file_info(handle), lib.qres_file_logical(handle)
    return [(ffi.string(info.fields[i].name), info.fields[i].kind, types[i].type,
             types[i].time_unit, types[i].scale) for i in range(info.field_count)]


def reopen(path: str, data: Optional[bytes], options: dict[str, Any],
           is_known: bool, is_released: bool = False) -> File:
    file = File(path, data, None, options)
    if is_released:
        file.release()
    return file.look() if is_known else file
