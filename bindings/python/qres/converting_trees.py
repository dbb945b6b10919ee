"""converting_trees.py: converts each table of a directory into another directory."""

import contextlib
import filecmp
import os
import re
import warnings
import zipfile
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Optional

from ._native import lib
from .datasets import Dataset, Input, Recipe
from .errors import (
    DataError,
    FileTakenError,
    MissingFileError,
    Notice,
    QresError,
    UsageError,
    file_errors,
    notify,
)
from .export_schema import (
    Columns,
    common_schema,
    find_difference,
    find_outdated_type,
    read_columns,
    stored_columns,
)
from .listing import find_tables, is_table_name, join_names, with_slashes
from .sources import display_name, is_url
from .staging import Place, Stager, is_foreign, is_place, local_copy, walk_directory
from .streams import MEMORY_MAX
from .table_files import File
from .targets import OBJECT_STORES, RemoteFile, StorageOptions, remote_errors, sync_path
from .unpacking import COLUMNAR_NAME, NATIVE_NAME, Omissions, Unpacked, stem_of, unpack

# As keeps_inner_name in apps/qres/commands/file_task.c.
RESTORED_NAME = re.compile(r"\.([a-z0-9]{3}|jsonl?|ndjson|data|nmea)$", re.IGNORECASE)
EMPTY_SIZE_MAX = 256  # bytes of a file without columns, also if it is compressed


class Tree:
    """The files of a directory, a pattern or one archive, and their output format."""

    def __init__(self, inputs: list[Input], to: Optional[str], partial: bool) -> None:
        first = inputs[0]
        self.name = with_slashes(first.listed_in or first.path)
        place = Place(inputs) if is_place(first) else None
        self.root, files = ((place.root, place.tables) if place
                            else (self.name + "/", {self.name: first}))
        self.files, self.partial = list(files.values()), partial
        self.omissions = Omissions(lib.DATASET_HIDDEN)
        copies: list[str] = []
        if place:
            place.check_lakes()
        self.surveyed: list[str] = []
        stored = [name for name in files if name.lower().endswith(".qres")]
        if to is None and stored and any(map(COLUMNAR_NAME.search, files)):
            raise UsageError(f"{self.name}: contains both .qres and Parquet or Arrow "
                             "files; choose the output format with to=")
        self.to = to or ("parquet" if stored else "qres")
        if self.to == "qres":
            self.files = [files[name] for name in sorted(set(files) - set(stored))]
        elif first.data is None and is_place(first) and (
                not files or any(map(NATIVE_NAME.search, files))):
            # The library omits copies, and includes write-ahead logs.
            paths, copies = find_tables(first.path, partial)
            self.files = list(map(Input, paths))
        if place and self.to != "qres":
            self.files = without_side_files(inputs, self.files)
        if place:
            place.add_unread([*copies, *(one.path for one in self.files)],
                             self.omissions)
        if not self.files:
            raise MissingFileError(f"{self.name}: no tables to convert; check the path")

    def survey(self, options: dict[str, Any], columns: Optional[Sequence[str]]) -> Any:
        """Returns the Arrow schema of all files, or None."""
        options = {**options, "memory_max": MEMORY_MAX}
        stager = Stager(options["threads"], columns)

        def readable() -> Iterator[Input]:
            for file in self.files:
                tables = []
                with contextlib.suppress(QresError, OSError):
                    tables = (stager.stage_file(file, keeps_all=True)
                              if is_foreign(file) else [file])
                for one in tables:
                    with contextlib.suppress(QresError, OSError):
                        File(one.path, one.data, None, options).look()
                        yield one

        with warnings.catch_warnings():
            warnings.simplefilter("ignore", Notice)  # each conversion has its own
            for files in (self.files, readable()):
                with contextlib.suppress(QresError):
                    if inputs := [Input(one.path, one.data) for one in files]:
                        dataset = Dataset(Recipe(inputs, options, partitioning=False))
                        self.surveyed = dataset.paths
                        lib.dataset_ignore_refusals(dataset.handle)
                        return common_schema(dataset, [
                            name for name in map(dataset.listed_name,
                                                 columns or dataset.kinds)
                            if name in dataset.kinds])
        return None

    def check_earlier_types(self, outputs: "Outputs", common: Any) -> None:
        """New files beside outputs that cannot be rewritten would mix the types."""
        names = outputs.earlier & {self.output_name(Unpacked(name, "", ""))
                                   for name in self.surveyed if "/../" not in name}
        if names and (change := find_outdated_type(
                outputs.read_columns(names), stored_columns(common, self.to))):
            raise FileTakenError(
                f"{outputs.name}: nothing was converted, because {change}; use "
                "replace=True to rewrite the files that already exist")

    def output_name(self, table: Unpacked) -> str:
        """The members of a.zip go to the directory a."""
        name = table.name
        relative = with_slashes(name)[len(self.root):] or os.path.basename(name)
        relative = re.sub(r"(?i)(?<=[^/.])\.zip/", "/", relative)
        if ".." in relative.split("/"):
            raise UsageError(f'{name}: cannot convert a name that contains ".."')
        if (table.kind, self.to) == ("table", "qres"):
            return f"{reversible_stem(relative)}.qres"
        return f"{stem_of(relative)}.{self.to}"

    def convert(self, directory: "Outputs",
                convert_file: Callable[[Unpacked, str, str], None]) -> None:
        """Calls convert_file(table, its input's path, name), also after a failure."""
        inputs = {os.path.realpath(one.path) for one in self.files}
        outputs: set[str] = set()
        written: set[str] = set()  # in lower case, which a file system may ignore
        failures: list[QresError] = []

        @contextlib.contextmanager
        def attempt(name: str) -> Iterator[None]:
            try:
                with file_errors(name):
                    yield
            except QresError as error:
                failures.append(type(error)(str(error)))  # without its open files
                notify(str(error))

        def convert_table(table: Unpacked, origin: str) -> None:
            if self.to != "qres" and lacks_columns(table):
                return
            output = directory.path_of(name := self.output_name(table))
            directory.current.add(name)
            if output.lower() in written and (output in outputs or os.path.exists(
                    output)) or os.path.realpath(output) in inputs:
                raise UsageError(f"{table.name}: {display_name(output)} is an input "
                                 "or the output of another one; convert it separately")
            make_parent(output, directory.storage_options)
            convert_file(table, origin, name)
            outputs.add(output)
            written.add(output.lower())

        for one in self.files:
            with attempt(one.path), local_copy(one) as path:
                for table in unpack(one.path, path, True, self.omissions):
                    with attempt(table.name):
                        convert_table(table, one.path)
        directory.report()
        if failures:
            raise type(failures[0])(
                f"{self.name}: {len(outputs)} file(s) converted and {len(failures)} "
                f"failed, starting with {failures[0]}")
        self.report_omissions()

    def report_omissions(self) -> None:
        if self.omissions.others:
            notify(f"{self.name}: these entries hold no table: "
                   + join_names(self.omissions.others))
        if names := join_names(one.path[len(self.root):]
                               for one in self.omissions.tables):
            text = f"{self.name}: did not convert the rows of {names}"
            if not self.partial:
                raise DataError(f"{text}; convert them separately, move them, or "
                                "accept the rest with partial=True")
            notify(text)


class Outputs:
    """The tables of one format in an output directory, by their paths below it.

    Attributes:
        earlier: Those that existed before the conversion.
        current: Those that have a source in it.
        filled: Those of the latter that have rows.
    """

    def __init__(self, target: str, to: str, storage_options: StorageOptions) -> None:
        self.target, self.to, self.storage_options = target, to, storage_options
        self.name = display_name(target)
        self.remote = RemoteFile(target, storage_options) if is_url(target) else None
        self.earlier: set[str] = set()
        self.current: set[str] = set()
        self.filled: set[str] = set()
        # The directory may not exist, and credentials may permit only writing.
        with contextlib.suppress(OSError), remote_errors(self.name, "list"):
            self.earlier = {name for name in self.list_names() if is_table_name(name)
                            and name.lower().endswith(f".{to}")}

    def list_names(self) -> list[str]:
        if self.remote is None:
            root = with_slashes(os.path.join(self.target, ""))
            return [path[len(root):] for path in walk_directory(root)]
        self.remote.check_writable()
        root = self.remote.path.rstrip("/") + "/"
        return [path[len(root):] for path in self.remote.system.find(root)]

    def path_of(self, name: str) -> str:
        return f"{self.target.rstrip('/')}/{name}"

    def read_columns(self, names: set[str]) -> dict[str, Columns]:
        """Omits the files that cannot be read."""
        found = {}
        for name in sorted(names) if self.to not in ("qres", "jsonl", "xlsx") else ():
            with contextlib.suppress(OSError), remote_errors(name, "read"), (
                    self.remote.system.open(f"{self.remote.path.rstrip('/')}/{name}")
                    if self.remote else open(self.path_of(name), "rb")) as file:
                found[name] = read_columns(file, self.to)
        return found

    def report(self) -> None:
        """Checks the directory as its readers will find it."""
        new = {os.path.getsize(self.path_of(name)): name
               for name in self.filled - self.earlier if self.remote is None}
        for old in map(self.path_of, self.earlier - self.current if new else ()):
            name = new.get(os.path.getsize(old))
            if name and has_same_content(self.path_of(name), old):
                raise FileTakenError(f"{old}: has the same rows as the new {name}; "
                                     "if its source was renamed, remove it")
        files = self.read_columns(self.earlier | self.current)
        if difference := find_difference(files):
            may_help = self.to != "csv" and self.earlier & self.current
            notify(f"{self.name}: the files differ in their schema, which other "
                   f"programs may misread: {difference}; "
                   + "use replace=True to rewrite them, or " * bool(may_help)
                   + "convert them to one file")


def reversible_stem(name: str) -> str:
    """The stem from which `qres decompress -r` restores the unpacked name."""
    name = re.sub(r"(?i)\.(gz|zst|xz|bz2)$", "", name)
    stem, extension = os.path.splitext(name)
    if extension.lower() in ("", ".qres") or (
            extension in (".csv", ".npy") and not RESTORED_NAME.search(stem)):
        return stem
    return name if RESTORED_NAME.search(name) else f"{name}."


def lacks_columns(table: Unpacked) -> bool:
    """Whether it is an empty export, which no columnar file could represent."""
    with contextlib.suppress(QresError, OSError):
        return (table.kind == "table" and os.path.getsize(table.path) <= EMPTY_SIZE_MAX
                and not File(table.path, None, None, {}).look().kinds)
    return False


def without_side_files(inputs: list[Input], files: list[Input]) -> list[Input]:
    """Only their columns show whether a reader skips files such as notes.txt.qres."""
    doubtful = {one.path for one in files
                if lib.dataset_may_be_side_file(os.fsencode(one.path))}
    with warnings.catch_warnings(), contextlib.suppress(QresError):
        warnings.simplefilter("ignore", Notice)
        if doubtful:
            doubtful -= set(Dataset(Recipe(inputs, {}, partitioning=False)).paths)
            return [one for one in files if one.path not in doubtful]
    return files


def has_same_content(new: str, old: str) -> bool:
    if not new.endswith(".xlsx"):
        return filecmp.cmp(new, old, shallow=False)

    def members(path: str) -> set[tuple[str, int]]:
        """Of a workbook, without the time of writing."""
        with zipfile.ZipFile(path) as book:
            return {(one.filename, one.CRC) for one in book.infolist()
                    if not one.filename.startswith("docProps/")}

    with contextlib.suppress(zipfile.BadZipFile):
        return members(new) == members(old)
    return False


def is_within(path: str, directory: str) -> bool:
    return os.path.join(os.path.realpath(path), "").startswith(
        os.path.join(os.path.realpath(directory), ""))


def make_parent(path: str, storage_options: StorageOptions) -> None:
    if is_url(path):
        remote = RemoteFile(path, storage_options)
        remote.check_writable()
        if not remote.protocols & OBJECT_STORES:
            with remote_errors(remote.name, "write"):
                remote.system.makedirs(remote.path.rpartition("/")[0], exist_ok=True)
    elif (parent := os.path.dirname(path)) not in ("", path) and not os.path.isdir(
            parent):
        make_parent(parent, None)
        os.makedirs(parent, exist_ok=True)
        sync_path(os.path.dirname(parent) or ".")
