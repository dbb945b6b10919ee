"""datasets.py: many files as one table, on the library's dataset (qres-scan.h).

The library lists the files, matches their columns, decides the types and decodes the
rows. This module adds what only Python reads from a file: the index, the labels, and
the types of pandas and Arrow.
"""

import itertools
import os
import threading
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from types import SimpleNamespace
from typing import Any, NamedTuple, Optional

import numpy as np

from ._native import ffi, lib
from .attributes import unite_attrs
from .calls import Calls, Progress, text_of
from .casting import Array, concatenate, masked_nulls
from .categories import common_order
from .columns import Column, Lent
from .errors import DataError
from .fields import Field, describe_fields, read_categories, with_dtype
from .logical import Logical
from .notes import Note
from .sources import Source
from .table_files import Choice, File, Reader, RowGroup, portable_options

PARTITIONING = {None: lib.QRES_PARTITIONS_BELOW, False: lib.QRES_PARTITIONS_NONE,
                True: lib.QRES_PARTITIONS_ALL}


class Input(NamedTuple):
    path: str
    data: Any = None  # a Source or a buffer, unless the path is local
    listed_in: Optional[str] = None


@dataclass(frozen=True)
class Recipe:
    """How to open a dataset. The members from `root` on are a struct dataset_preset."""

    inputs: Sequence[Input]
    options: dict[str, Any]
    filename: Optional[str] = None
    partitioning: Optional[bool] = None
    root: Optional[bytes] = None
    directory: bytes = b""
    refusals: Sequence[Optional[bytes]] = ()


class FileColumn(NamedTuple):
    """A column as one file declares it."""

    field: Field
    kind: int
    categories: Optional[Array]  # as stored
    note: Note
    place: int
    may_have_grown: bool

    def storage(self) -> tuple[int, str, Optional[str], int]:
        logical = self.field.logical
        return self.kind, logical.type, logical.time_unit, logical.scale

    def noted_type(self) -> str:
        """A type that the library does not know, or ""."""
        flavor = self.note.flavors[self.place]
        return flavor if flavor.startswith("numpy:") else self.note.specs[self.place]


def lend_input(calls: Calls, one: Input) -> dict[str, Any]:
    """The members of a struct qres_input."""
    members = {"path": calls.text(one.path), "listed_in": calls.text(one.listed_in)}
    if one.data is not None:  # the context has what on_read uses of Calls
        calls.keep.append(ffi.new_handle(SimpleNamespace(
            source=one.data, raised=calls.raised, waiting=calls.waiting)))
        members["context"] = calls.keep[-1]
        if isinstance(one.data, Source):
            members.update(read=lib.on_read, size=one.data.size)
        else:
            members.update(bytes=(held := calls.hold(one.data)), size=len(held))
    return members


def common_flavor(flavors: list[str]) -> str:
    """A file of objects without nulls does not name its kind of null."""
    if all(flavor.startswith("object") for flavor in flavors):
        return max(flavors, key=len, default="")
    return flavors[0] if len(set(flavors)) == 1 else ""


class Dataset(Reader):
    """An unpickled dataset opens its files on first use, and has the same rows.

    Attributes:
        declared: Empty columns with the categories and Arrow types of the files.
        widened: Columns whose common type may not hold every value, such as 2^60 + 1
            among floats. `read` then decodes them from each file separately.
        separate: Columns that it always decodes so, because the type of some files is
            only in their notes.
    """

    is_time_chosen = False  # in any file of `survey`

    def __init__(self, recipe: Recipe, progress: Optional[Progress] = None) -> None:
        first = recipe.inputs[0]
        super().__init__(first.listed_in or first.path, progress, recipe.options)
        self.recipe, self.lock = recipe, threading.Lock()
        self.schema: list[tuple[bytes, int, Logical]] = []  # as the library has it
        self.counts: list[int] = []  # the rows of each file
        self.headers: list[tuple[Any, ...]] = []  # its column count and checksums
        self.handle = self.open()
        lib.dataset_schema_narrow(self.handle)
        self.describe(self.list_members())
        for one in recipe.inputs:
            if isinstance(one.data, Source):
                one.data.is_opening = False

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "handle": None, "calls": None, "lock": None}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state, calls=Calls(os.path.basename(state["path"])),
                          lock=threading.Lock())

    def subset(self, first: int, end: int) -> "Dataset":
        """Some of the files, not yet open, with the columns and types of all."""
        part, counts = Dataset.__new__(Dataset), self.counts[first:end]
        part.__setstate__({
            **self.__getstate__(), "path": self.paths[first], "counts": counts,
            "paths": self.paths[first:end], "row_count": sum(counts),
            "headers": self.headers[first:end],
            "recipe": replace(self.recipe, inputs=self.recipe.inputs[first:end])})
        return part

    def place_range(self, choice: Choice) -> Choice:
        """Gives the bounds their offsets, because a subset may have another zone."""
        texts = [self.calls.text(choice.start), self.calls.text(choice.stop)]
        bounds, rooms = ffi.new("const char *[]", texts), ffi.new("char[2][40]")
        if lib.dataset_place_range(self.dataset, bounds, bounds + 1, rooms,
                                   ffi.new("struct fault *")):
            return choice  # a scan reports the error
        start, stop = (text_of(bound) if bound else None for bound in bounds)
        return replace(choice, start=start, stop=stop)

    # ---- opening ------------------------------------------------------------

    def lend_preset(self, lent: Lent) -> Any:
        recipe, text = self.recipe, self.calls.text
        fields = ffi.new("struct qres_field[]", [
            {"name": text(name), "kind": kind} for name, kind, _ in self.schema])
        members = ffi.new("struct dataset_member[]", [
            (ffi.NULL, count, *rest) for count, rest in zip(self.counts, self.headers)
        ]) if self.counts else ffi.NULL
        refusals = ffi.new("const char *[]", [*map(text, recipe.refusals)])
        lent.keep += [fields, members, refusals]
        return ffi.new("struct dataset_preset *", {
            "fields": fields, "field_count": len(fields), "members": members,
            "types": lent.types([Column("", np.empty(0), logical=logical)
                                 for _, _, logical in self.schema]),
            "root": text(recipe.root), "directory": text(recipe.directory),
            "refusals": refusals})

    def open(self) -> Any:
        recipe, lent = self.recipe, Lent()
        options = self.calls.options(**recipe.options)
        if any(isinstance(one.data, Source) for one in recipe.inputs):
            options.threads = 0  # see File.open
        inputs = ffi.new("struct qres_input[]",
                         [lend_input(self.calls, one) for one in recipe.inputs])
        plan = ffi.new("struct qres_dataset_plan *", {
            "inputs": inputs, "input_count": len(inputs),
            "filename": self.calls.text(recipe.filename),
            "partitioning": PARTITIONING[recipe.partitioning]})
        place = ffi.new("struct qres_dataset **")
        return self.calls.create(
            place, lib.qres_dataset_close, lib.dataset_open_preset, place, plan,
            options, ffi.NULL if recipe.root is None else self.lend_preset(lent))

    @property
    def dataset(self) -> Any:
        """The struct qres_dataset."""
        with self.lock:
            if self.handle is None:
                self.handle = self.open()
        return self.handle

    def list_members(self) -> list[int]:
        """Records the files, and returns one of each layout; empty files come last."""
        info = lib.qres_dataset_describe(self.handle)
        inputs, layouts = [], dict[int, int]()
        for i in range(info.file_count):
            member = lib.dataset_member_at(self.handle, i)
            data = ffi.from_handle(member.context).source if member.context else None
            inputs.append(Input(os.fsdecode(ffi.string(info.paths[i])),
                                bytes(data) if isinstance(data, memoryview) else data))
            self.counts.append(member.row_count)
            self.headers.append((member.field_count, member.names_checksum,
                                 (member.stamp.size, member.stamp.checksum)))
            layouts.setdefault(member.layout, i)
        preset = lib.dataset_preset_of(self.handle)
        self.recipe = replace(
            self.recipe, inputs=inputs, options=portable_options(self.options),
            root=ffi.string(preset.root), directory=ffi.string(preset.directory),
            refusals=[ffi.string(one) if one else None
                      for one in preset.refusals[0:info.field_count]]
            if info.field_count else ())
        self.paths, self.row_count = [one.path for one in inputs], info.row_count
        return sorted(layouts.values(), key=lambda i: not self.counts[i])

    def open_member(self, index: int) -> File:
        recipe, place = self.recipe, ffi.new("struct qres_file **")
        handle = self.calls.create(place, lib.qres_file_close, lib.qres_dataset_file,
                                   self.dataset, index, place)
        path, data, _ = recipe.inputs[index]
        file = File(path, data, None, recipe.options, handle)
        file.calls = self.calls
        file.source = os.path.join(os.fsdecode(recipe.directory), path)
        file.look().row_count = self.counts[index]
        return file

    # ---- the columns --------------------------------------------------------

    def survey(self, members: list[int]) -> list[list[FileColumn]]:
        """How these files declare each column. The first one supplies the index."""
        found: list[list[FileColumn]] = [[] for _ in self.schema]
        for index in members:
            file = self.open_member(index)
            self.is_time_chosen |= file.has_chosen_time()
            types = lib.qres_file_logical(file.file)
            places = [lib.qres_dataset_column(self.handle, index, i)
                      for i in range(len(found))]
            for columns, place in zip(found, places):
                if place >= 0 and (file.row_count or not columns):
                    field = file.fields[place]
                    kind = file.kinds[field.name]
                    columns.append(FileColumn(
                        field, kind, read_categories(kind, field.logical, types[place]),
                        file.note, place, bool(file.open_ended)))
            if index == members[0]:
                count = file.note.index
                self.note = replace(
                    file.note, flavors=[], names={}, labels={}, traits={}, specs=[],
                    categories={}, index=count * (places[:count] == [*range(count)]))
                self.note_text, self.arrow_index = file.note_text, file.arrow_index
                self.is_typed = True
            self.note.attrs, differing = unite_attrs(self.note.attrs, file.note.attrs)
            self.varying_attrs = self.varying_attrs or differing
            self.note.is_python |= file.note.is_python
            self.is_typed &= file.is_typed
        return found

    def add_note(self, columns: list[FileColumn]) -> None:
        note, place = self.note, len(self.note.flavors)
        note.flavors.append(
            common_flavor([one.note.flavors[one.place] for one in columns]))
        specs = {one.note.specs[one.place] for one in columns}
        note.specs.append(specs.pop() if len(specs) == 1 else "")
        for part in ("names", "labels", "traits", "categories") if columns else ():
            if columns[0].place in (items := getattr(columns[0].note, part)):
                getattr(note, part)[place] = items[columns[0].place]
        if (place >= note.index and note.names.get(place, "") is None
                and columns[0].place < columns[0].note.index):
            del note.names[place]  # the unnamed index of a later file

    def unite_categories(self, field: Field,
                         columns: list[FileColumn]) -> tuple[Field, FileColumn]:
        """The field and its first column, with the ordered categories of all files."""
        first = columns[0]
        ordered: list[Any] = [one for one in columns if one.field.logical.is_ordered]
        listed = [one.field.categories for one in ordered]
        is_fixed = "labels" in first.note.traits.get(first.place, {})
        order = common_order(f"{self.path}: column {field.name}",
                             [one.tolist() for one in listed], is_fixed)
        if is_fixed:
            return field, first
        stored = [one.categories for one in ordered]
        if all(one is not None for one in stored):  # text tables have only the note
            first = first._replace(categories=np.concatenate(stored)[order])
        return replace(field, categories=np.concatenate(listed)[order]), first

    def declare(self, field: Field, columns: list[FileColumn]) -> Field:
        """Adds the categories and the origin, if all files have them."""
        first, logical = columns[0], field.logical
        if all(one.field.logical.origin == first.field.logical.origin
               for one in columns):
            logical = replace(logical, origin=first.field.logical.origin)
        listed = [one.field.categories for one in columns]
        known = [one.tolist() for one in listed if one is not None]
        if any(one.may_have_grown for one in columns) or any(
                one != known[0] for one in known):
            self.open_ended.add(field.name)
        if len(known) == len(listed):
            logical = replace(logical, is_ordered=first.field.logical.is_ordered)
            field = replace(field, categories=listed[0])
            if logical.is_ordered and any(one != known[0] for one in known):
                field, first = self.unite_categories(field, columns)
        if logical.origin or field.categories is not None:
            self.declared[field.name] = Column(
                field.name, np.empty(0), logical=logical,
                categories=None if field.categories is None else first.categories)
        return replace(field, logical=logical)

    def refine(self, field: Field, columns: list[FileColumn]) -> Field:
        """Completes the library's description of a stored column."""
        name, first = field.name, columns[0]
        is_uniform = first.kind == self.kinds[name] and all(
            one.storage() == first.storage() for one in columns)
        if any(one.noted_type() for one in columns) and not (is_uniform and all(
                one.noted_type() == first.noted_type() for one in columns)):
            self.separate.add(name)
            self.open_ended.add(name)
            dtype = concatenate(name, [np.empty(0, one.field.dtype)
                                       for one in columns]).dtype
            return with_dtype(replace(first.field, name=name), dtype)
        if is_uniform:
            return self.declare(field, columns)
        if self.kinds[name] != lib.QRES_TEXT and all(
                one.kind != lib.QRES_TEXT for one in columns):
            self.widened.add(name)
        return field

    def describe(self, members: list[int]) -> None:
        info = lib.qres_dataset_describe(self.handle)
        self.schema = [(name, one.kind, one.logical)
                       for name, one in zip(*describe_fields(info, info.types))]
        found = self.survey(members)
        for columns in found:
            self.add_note(columns)
        self.read_fields(info, info.types)
        for i, field in enumerate(self.fields):
            self.fields[i] = self.refine(field, found[i]) if found[i] else field
            for one in found[i]:  # its name may differ in case
                self.places.setdefault(one.field.name, i)

    # ---- the rows -----------------------------------------------------------

    def scan_source(self) -> Any:
        return lib.dataset_scan_source(self.dataset)

    def files(self) -> Iterator[File]:
        return map(self.open_member, range(len(self.paths)))

    def has_chosen_time(self) -> bool:
        return self.is_time_chosen

    def error_bounds(self) -> list[float]:
        bounds = [0.0] * len(self.fields)
        for index, file in enumerate(self.files()):
            own = [*file.error_bounds(), 0.0]  # an absent column has the place -1
            bounds = [max(one, own[lib.qres_dataset_column(self.dataset, index, i)])
                      for i, one in enumerate(bounds)]
        return bounds

    def starts(self) -> list[int]:
        """The first row of each file."""
        return [0, *itertools.accumulate(self.counts)]

    def group_statistics(self, choice: Choice) -> tuple[list[RowGroup], Any]:
        """`row_groups`, and their struct qres_statistics for the first condition."""
        keep: list[Any] = []
        size = lib.qres_dataset_describe(self.dataset).group_count
        groups, count = ffi.new("struct qres_row_group[]", size), ffi.new("uint64_t *")
        statistics, starts = ffi.new("struct qres_statistics[]", size), self.starts()
        self.calls.run(lib.dataset_list_groups, self.dataset,
                       self.lend(replace(choice, names=[]), keep), groups, statistics,
                       count)
        return [RowGroup(one.file, first := starts[one.file] + one.first_row,
                         first + one.row_count)
                for one in groups[0:count[0]]], statistics

    def row_groups(self, choice: Choice) -> list[RowGroup]:
        return self.group_statistics(choice)[0]

    def count_rows(self, first: int = 0, end: Optional[int] = None) -> int:
        return self.count(Choice([], first=first, end=end or self.row_count))

    def count(self, choice: Choice) -> int:
        return self.gather(replace(choice, names=[]), [])

    def read(self, choice: Choice) -> dict[str, Array]:
        try:
            return self.read_apart(choice, self.separate)
        except DataError as error:
            if error.code != lib.QRES_E_RANGE:
                raise
        return self.read_apart(choice, self.separate | self.widened)

    def read_apart(self, choice: Choice, separate: set[str]) -> dict[str, Array]:
        """Reads the `separate` columns file by file, and the others in one scan."""
        names = dict.fromkeys(choice.names)
        parts = {name: [np.empty(0, self.field(name).dtype)]
                 for name in names if name in separate}
        choice = replace(choice, clauses=() if parts else choice.clauses,
                         names=[name for name in names if name not in parts])
        arrays = super().read(choice)
        last = self.row_count if choice.end is None else choice.end
        for index, start in enumerate(self.starts()[:-1] if parts else ()):
            first, end = max(choice.first, start), min(last, start + self.counts[index])
            if first >= end:
                continue
            file = self.open_member(index)
            places = {
                name: lib.qres_dataset_column(self.dataset, index, self.places[name])
                for name in parts}
            own = {name: file.fields[i].name for name, i in places.items() if i >= 0}
            found = file.read(replace(choice, names=list(own.values()), for_arrow=(),
                                      unmasked=(), first=first - start,
                                      end=end - start))
            for name, part in parts.items():
                part.append(found[own[name]] if name in own else masked_nulls(
                    self.count(replace(choice, first=first, end=end)), part[0].dtype))
        return {name: concatenate(name, parts[name]) if name in parts else arrays[name]
                for name in names}


def as_dataset(files: Sequence[Reader]) -> Dataset:
    if isinstance(files[0], Dataset):
        return files[0]
    options = files[0].options
    return Dataset(Recipe([Input(one.source, one.data) for one in files
                           if isinstance(one, File)], options, partitioning=False))


def combine_files(files: Sequence[Reader]) -> Reader:
    return files[0] if len(files) == 1 else as_dataset(files)
