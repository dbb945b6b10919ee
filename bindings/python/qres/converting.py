"""converting.py: converts Parquet, Arrow, Excel and text files to and from .qres.

Every conversion has a .qres file on one side. Between two other formats, that file is
temporary.
"""

import contextlib
import dataclasses
import importlib
import os
import re
import shlex
import shutil
import stat
import subprocess
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Optional, Union

from ._native import ffi, lib
from .arrow import require
from .arrow_files import read_arrow, read_parquet, write_arrow, write_parquet, writing
from .bounds import with_bound_metadata
from .calls import Calls
from .column_types import ColumnTypes, format_types
from .converting_trees import Outputs, Tree, has_same_content, is_within
from .datasets import Dataset, Input, Recipe
from .errors import (
    DataError,
    FileError,
    FileTakenError,
    MissingFileError,
    QresError,
    UsageError,
    file_errors,
)
from .export_schema import family_of, with_common_schema, with_strings
from .listing import IS_WINDOWS, PathLike, is_absent, scratch_directory
from .row_times import report_lost_offsets
from .sources import display_name, is_url
from .staging import Stager, is_place
from .streams import (
    MEMORY_MAX,
    Stream,
    find_columns,
    read_table,
    write_table,
)
from .table_files import Choice, File, Reader
from .tables import Table, list_inputs
from .targets import (
    RemoteFile,
    StorageOptions,
    local_input,
    local_output,
    remote_errors,
    sync_path,
)
from .unpacking import COLUMNAR, PACKED, Omissions, Unpacked, file_format, unpack
from .xlsx_reading import read_xlsx
from .xlsx_writing import write_xlsx

EXTENSIONS = {".qres": "qres", ".parquet": "parquet", ".pq": "parquet",
              ".arrow": "arrow", ".feather": "arrow", ".ipc": "arrow",
              ".arrows": "stream", ".xlsx": "xlsx", ".csv": "csv", ".jsonl": "jsonl"}
MARKUP = re.compile(rb"[\0- \x80-\xff]*<(html|table|!doctype|\?xml|meta|head|style)",
                    re.IGNORECASE)
LIBRARIES = {"parquet": ["pyarrow"], "arrow": ["pyarrow"], "feather1": ["pyarrow"],
             "stream": ["pyarrow"], "xlsx": ["openpyxl", "pyarrow"]}
# "table" is whatever `qres.open` reads: .qres, text or .npy.
HINTS = {"table": {"header", "skip", "encoding", "time", "time_format", "text",
                   "column_types"},
         "xlsx": {"header", "skip", "time", "time_format", "sheet", "text"}}


@dataclass(frozen=True)
class Converted:
    """The result of `convert`.

    Attributes:
        rows: The number of rows in the output.
        columns: The number of columns in the output, or in its widest file.
        is_complete: False if `partial` left out a table of a converted directory.
            A `Notice` gives the details.
    """

    rows: int
    columns: int
    is_complete: bool = True


@dataclass
class Job:
    """The arguments of one conversion."""

    name: str  # of the input, for messages
    path: str  # a regular file with its contents
    target: str
    output_format: str
    columns: Optional[Sequence[str]]
    hints: dict[str, Any]
    level: Optional[str]
    replace: bool
    threads: Optional[int]
    origin: str = ""  # the file whose permissions an unpacked input has
    common: Any = None  # the Arrow schema of all files of a directory
    is_in_tree: bool = False  # the files beside the input are converted too


# ---- the input --------------------------------------------------------------

def detect_format(job: Job) -> str:
    if not os.path.exists(job.path):  # all rows are in a write-ahead log
        return "table"
    with open(job.path, "rb") as file:
        first = file.read(256)
    if MARKUP.match(first.replace(b"\0", b"")):
        raise DataError(
            f"{job.name}: the file contains HTML or XML; save it as .xlsx in a "
            "spreadsheet program or with `soffice --convert-to xlsx "
            f"{shlex.quote(job.name)}`, and convert that file")
    return file_format(job.path, job.name)


def require_libraries(name: str, libraries: set[str]) -> None:
    missing = []
    for library in sorted(libraries):
        try:
            importlib.import_module(library)
        except ImportError:
            missing.append(library)
    if missing:
        join = subprocess.list2cmdline if IS_WINDOWS else shlex.join
        raise ImportError(
            f"{name}: this conversion requires {' and '.join(missing)}; run "
            f"`{join([sys.executable])} -m pip install {' '.join(missing)}`")
    if "pyarrow" in libraries:
        require("pyarrow")


def check_hints(job: Job, input_format: str) -> None:
    known = {"partial", *HINTS.get(input_format, ["time"])}
    for hint in sorted(set(job.hints) - known):
        kinds = [words for key, words in (("table", "text"), ("xlsx", ".xlsx"))
                 if hint in HINTS[key]]
        raise UsageError(f"{job.name}: {hint}= applies only to {' and '.join(kinds)} "
                         "input; omit it")


def open_stream(job: Job,
                input_format: str) -> contextlib.AbstractContextManager[Stream]:
    if input_format == "xlsx":
        return read_xlsx(job.path, job.name, job.columns, job.hints)
    if input_format == "parquet":
        return read_parquet(job.path, job.name, job.columns)
    return read_arrow(job.path, job.name, job.columns, input_format)


def open_file(job: Job, path: str, hints: dict[str, Any]) -> File:
    options = {"threads": job.threads, "memory_max": MEMORY_MAX, **hints}
    as_text = options.pop("text", ())
    file = File(path, None, None, options)
    file.calls.aliases[path] = file.path = job.name
    file.look()
    if as_text and (file.is_typed or job.output_format in ("csv", "jsonl")):
        raise UsageError(f"{job.name}: text= does not apply here; omit it")
    if "column_types" in hints and job.output_format == "csv":
        raise UsageError(f"{job.name}: column_types= does not apply to CSV output; "
                         "omit it")
    for place in find_columns(job.name, [one.name for one in file.fields], as_text):
        file.read_as_text(place)
    return file


# ---- the output -------------------------------------------------------------

def refuse_existing(target: str) -> FileTakenError:
    return FileTakenError(f"{target}: the file already exists; use replace=True to "
                          "overwrite it")


def check_target(source: str, target: str, replace: bool) -> str:
    """Returns the output format."""
    extension = os.path.splitext(target)[1].lower()
    if extension not in EXTENSIONS:
        raise UsageError(f"{target}: unknown output format; use one of the extensions "
                         + ", ".join(EXTENSIONS))
    if not os.path.isdir(os.path.dirname(os.path.realpath(target))):
        raise MissingFileError(f"{target}: its directory does not exist; create it")
    if os.path.exists(target) and not os.path.isfile(target):
        raise FileError(f"{target}: not a regular file; choose another name")
    if os.path.exists(target) and os.path.exists(source) and os.path.samefile(
            source, target):
        raise UsageError(f"{target}: the output is also the input; choose another name")
    if os.path.lexists(target) and not replace:
        raise refuse_existing(target)
    return EXTENSIONS[extension]


def publish(temporary: str, place: str, job: Job) -> None:
    if not job.replace:
        try:
            os.link(temporary, place)
            return
        except OSError as error:  # some file systems have no hard links
            if os.path.lexists(place):
                raise refuse_existing(job.target) from error
    os.replace(temporary, place)


@contextlib.contextmanager
def atomic_output(job: Job) -> Iterator[Any]:
    """Yields a binary file that gets the output's name only if the block succeeds."""
    place = os.path.realpath(job.target)
    directory = os.path.dirname(place)
    temporary = os.path.join(directory, f".qres-{os.urandom(8).hex()}.tmp")
    mode = 0o666  # a private input gives a private output
    with contextlib.suppress(OSError):
        mode = os.stat(job.origin or job.name).st_mode & 0o666 | 0o600
    try:
        with open(temporary, "xb",
                  opener=lambda path, flags: os.open(path, flags, mode)) as file:
            yield file
        sync_path(temporary)
        publish(temporary, place, job)
        sync_path(directory)
    except OSError as error:
        if isinstance(error, FileError):
            raise
        raise FileError(f"{job.target}: cannot write: {error.strerror or error}"
                        ) from error
    finally:
        with contextlib.suppress(OSError):
            os.unlink(temporary)


class FileSink(list[bytes]):
    """Replaces the list in which `Calls` collects the output of an export."""

    def __init__(self, file: Any) -> None:
        super().__init__()
        self.file = file

    def append(self, data: bytes) -> None:
        self.file.write(data)


def write_text(file: File, names: list[str], output: Any, form: int) -> Converted:
    keep: list[Any] = []
    counts = ffi.new("struct qres_counts *")
    selection = file.lend(Choice(names, end=file.row_count), keep)
    selection.counts = counts
    file.calls.bytes = FileSink(output)
    file.calls.run(lib.qres_file_export, file.file, selection, form, lib.on_write,
                   file.calls.handle)
    return Converted(counts.rows, len(names))


def export_file(job: Job, file: Reader, columns: Optional[Sequence[str]]) -> Converted:
    rows = Table([file]).read(columns)
    if job.output_format in ("csv", "jsonl"):
        assert isinstance(file, File)
        form = lib.QRES_CSV if job.output_format == "csv" else lib.QRES_JSONL
        with atomic_output(job) as output:
            return write_text(file, rows._names, output, form)
    stream = read_table(file, rows._names, job.name)
    report_lost_offsets(file, rows._names)
    bounds = file.error_bounds()
    stream.schema = with_bound_metadata(
        stream.schema, [bounds[file.places[name]] for name in rows._names])
    if job.common is not None:
        stream = with_common_schema(stream, job.common, file)
    if job.output_format == "qres":
        count = write_table(stream, job.target, job.level, job.replace, job.threads)
    else:
        with atomic_output(job) as output, writing(job.target):
            if job.output_format == "parquet":
                count = write_parquet(stream, output)
            elif job.output_format == "xlsx":
                count = write_xlsx(stream, output, job.target)
            else:
                count = write_arrow(stream, output, job.output_format == "stream")
    return Converted(count, len(stream.schema))


def compress_text(job: Job) -> Converted:
    """As `qres compress`, so that the input can be restored byte for byte."""
    calls = Calls(os.path.basename(job.name))
    calls.aliases[job.path] = job.name
    how = ffi.new("struct qres_compression *", {
        "level": calls.text(job.level, "level"), "replaces": job.replace})
    made = ffi.new("struct qres_compressed *")
    compress = lib.files_compress_in_tree if job.is_in_tree else lib.qres_compress_file
    calls.run(compress, calls.text(job.path), calls.text(job.target), how,
              calls.options(threads=job.threads, **job.hints), made)
    return Converted(made.row_count, made.column_count)


# ---- the conversion ---------------------------------------------------------

def open_dataset(job: Job, inputs: list[Input]) -> Dataset:
    for hint in sorted({"sheet", "text"} & set(job.hints)):
        raise UsageError(f"{job.name}: {hint}= does not apply to a table of several "
                         "files; omit it, or convert to a directory")
    options = {"threads": job.threads, "memory_max": MEMORY_MAX, **job.hints}
    try:
        return Dataset(Recipe(inputs, options))
    except (DataError, MissingFileError, UsageError):
        staged = Stager(job.threads, job.columns).stage(inputs)
        if staged == inputs:
            raise
    return Dataset(Recipe(staged, options))


def join_files(job: Job, inputs: list[Input], scratch: str) -> Converted:
    """Several files as one table."""
    require_libraries(job.name, {"pyarrow", *LIBRARIES.get(job.output_format, ())})
    if job.output_format != "xlsx" and is_within(job.target, job.name):
        raise UsageError(f"{job.target}: the output is inside the input, which would "
                         "then have its rows twice; choose another directory")
    dataset = open_dataset(job, inputs)
    for path in dataset.paths:
        check_target(path, job.target, job.replace)
    if job.output_format in ("qres", "parquet"):
        done = export_file(job, dataset, job.columns)
    else:  # the library exports text, and merges dictionaries, for one file
        staged = os.path.join(scratch, "table.qres")
        done = export_file(dataclasses.replace(
            job, target=staged, output_format="qres", level="quick"),
            dataset, job.columns)
        export_file(job, open_file(job, staged, {}), None)
    return done


def run_unpacked(job: Job, table: Unpacked, origin: str, scratch: str) -> Converted:
    if table.path != origin and os.path.isfile(origin):
        os.chmod(table.path, os.stat(origin).st_mode & 0o666 | 0o600)
    try:
        return run_job(dataclasses.replace(job, name=table.name, path=table.path,
                                           origin=origin), scratch)
    except QresError as error:
        error.args = (str(error).replace(table.path, table.name),)
        raise


def open_with_common_types(job: Job) -> File:
    """Reads a text table as its directory does: words as null, or numbers as text."""
    file = open_file(job, job.path, job.hints)
    types = {}
    for field in job.common if job.common is not None and not file.is_typed else ():
        kind, family = file.kinds.get(field.name), family_of(field.type)
        if kind is not None and family == (
                "number" if kind == lib.QRES_TEXT else "string") and (
                file.may_have(field.name, "not null")):
            types[field.name] = "real" if family == "number" else "text"
    if not types:
        return file
    declared = filter(None, (job.hints.get("column_types"), format_types(types)))
    return open_file(job, job.path, {**job.hints, "column_types": ",".join(declared)})


def own_columns(job: Job, file: File) -> Optional[Sequence[str]]:
    """Omits the requested columns that only other files of the directory have."""
    if job.columns is None or job.common is None:
        return job.columns
    return [name for name in job.columns if file.listed_name(name) in file.kinds
            or name not in job.common.names] or job.columns


def run_job(job: Job, scratch: str) -> Converted:
    input_format = detect_format(job)
    if input_format in PACKED:
        omissions = Omissions()
        with contextlib.closing(unpack(job.name, job.path, False, omissions)) as tables:
            table = next(tables)
            if table.is_alone and not omissions.tables:
                return run_unpacked(job, table, job.name, scratch)
        return join_files(job, [Input(job.path)], scratch)
    check_hints(job, input_format)
    if (input_format, job.output_format) == ("table", "qres") and (
            job.columns is None and "text" not in job.hints):
        return compress_text(job)
    require_libraries(job.name, {
        *LIBRARIES.get(input_format, ()), *LIBRARIES.get(job.output_format, ()),
        *(["pyarrow"] if job.output_format == "qres" else [])})
    if input_format == "table":
        file = open_with_common_types(job)
        return export_file(job, file, own_columns(job, file))
    staged = os.path.join(scratch, "table.qres")
    with open_stream(job, input_format) as stream:
        time = job.hints.get("time")
        # In a sheet, it may name a column that is not converted.
        if time and (input_format != "xlsx" or time in stream.schema.names
                     or set(time.split(",")) <= set(stream.schema.names)):
            stream.time = time
        if job.output_format == "qres":
            return Converted(write_table(stream, job.target, job.level, job.replace,
                                         job.threads), len(stream.schema))
        write_table(stream, staged, "quick", False, job.threads, is_staged=True)
    return export_file(job, open_file(job, staged, {}), None)


def regular_file(source: str, scratch: str) -> str:
    """The input itself, or a copy if it is a pipe."""
    is_stdin = IS_WINDOWS and source == "/dev/stdin"
    if not is_stdin and not os.path.exists(source):
        if is_absent(source):
            raise MissingFileError(f"{source}: cannot open: No such file or directory")
        return source
    if not is_stdin and stat.S_ISREG(os.stat(source).st_mode):
        return source
    path = os.path.join(scratch, "input")
    name = os.dup(0) if is_stdin else source
    with open(name, "rb") as pipe, open(path, "wb") as copy:
        shutil.copyfileobj(pipe, copy)
    return path


def list_source(source: str, storage_options: StorageOptions) -> list[Input]:
    """The inputs of a directory or pattern; none for a single file."""
    if is_url(source):
        remote = RemoteFile(source, storage_options)
        if "http" in remote.protocols and not source.endswith("/"):
            return []
        with remote_errors(remote.name, "read"):
            inputs = list_inputs(remote.path if "file" in remote.protocols else source,
                                 storage_options)
    else:
        inputs = [Input(source)]
    return inputs if is_place(inputs[0]) else []


@contextlib.contextmanager
def job_output(job: Job, target: str, storage_options: StorageOptions) -> Iterator[Job]:
    """Yields the job with a local output."""
    with local_output(target, storage_options, replace=job.replace) as local:
        output_format = check_target(job.name, local, job.replace)
        if job.level is not None and output_format != "qres":
            raise UsageError(f"{local}: level= applies only to .qres output; omit it")
        yield dataclasses.replace(job, target=local, output_format=output_format)


def convert_tree(job: Job, tree: Tree, storage_options: StorageOptions) -> Converted:
    if not is_url(job.target) and is_within(job.target, tree.name):
        raise UsageError(f"{job.target}: the output is inside the input; choose "
                         "another directory")
    outputs, results = Outputs(job.target, tree.to, storage_options), []

    def write_file(table: Unpacked, origin: str, output: str, common: Any) -> Converted:
        with job_output(job, output, storage_options) as own, (
                scratch_directory()) as tmp:
            own.common, own.is_in_tree = common, True
            return run_unpacked(own, table, origin, tmp)

    def convert_file(table: Unpacked, origin: str, name: str) -> None:
        output, common = outputs.path_of(name), job.common
        try:
            done = write_file(table, origin, output, common)
        except FileTakenError:  # an earlier run may have finished this file
            if common is not None:  # and may have known fewer columns
                known = outputs.read_columns({name}).get(name, ())
                common = require("pyarrow").schema([
                    common.field(one) for one in known if common.names.count(one) == 1])
            with scratch_directory() as tmp:
                again = f"{tmp}/table.{tree.to}"
                done = write_file(table, origin, again, common)
                with local_input(output, storage_options) as existing:
                    is_current = has_same_content(again, existing)
            if not is_current:
                raise
        results.append(done)
        if done.rows:
            outputs.filled.add(name)

    if EXTENSIONS[f".{tree.to}"] in COLUMNAR:
        require_libraries(tree.name, {"pyarrow"})
        hints = {hint: job.hints[hint] for hint in set(job.hints) - {"sheet", "text"}}
        job.common = tree.survey({"threads": job.threads, **hints}, job.columns)
    if job.common is not None:
        job.common = with_strings(job.common, job.hints.get("text", ()))
        if not job.replace:
            tree.check_earlier_types(outputs, job.common)
    tree.convert(outputs, convert_file)
    return Converted(sum(one.rows for one in results),
                     max((one.columns for one in results), default=0),
                     not tree.omissions.tables)


def convert_source(job: Job, to: Optional[str],
                   storage_options: StorageOptions) -> Converted:
    inputs = list_source(job.name, storage_options)
    extension = os.path.splitext(job.target)[1].lower()
    if to is not None and f".{to}" not in EXTENSIONS:
        raise UsageError(f"invalid format {to!r} in to=: expected one of "
                         + ", ".join(one[1:] for one in EXTENSIONS))
    if to and extension in EXTENSIONS:
        raise UsageError(f"{display_name(job.target)}: to= applies only to an output "
                         'directory; omit it, or end the name with "/"')
    if to or (inputs or job.name.lower().endswith(".zip")) and (
            not extension or extension not in EXTENSIONS and os.path.isdir(job.target)):
        tree = Tree(inputs or list_inputs(job.name, storage_options), to,
                    "partial" in job.hints)
        return convert_tree(job, tree, storage_options)
    with job_output(job, job.target, storage_options) as own, (
            scratch_directory()) as tmp:
        if inputs:
            own.name = display_name(job.name)
            if any(one.path == display_name(job.target) for one in inputs):
                raise UsageError(f"{display_name(job.target)}: the output is also the "
                                 "input; choose another name")
            return join_files(own, inputs, tmp)
        with local_input(job.name, storage_options) as source:
            check_target(source, own.target, own.replace)
            own.name, own.path = source, regular_file(source, tmp)
            return run_job(own, tmp)


def convert(source: PathLike, target: PathLike, *,
            columns: Optional[Sequence[str]] = None, level: Optional[str] = None,
            replace: bool = False, threads: Optional[int] = None,
            sheet: Union[str, int, None] = None, text: Optional[Sequence[str]] = None,
            header: Union[int, str, None] = None, skip: int = 0,
            encoding: Optional[str] = None, time: Optional[str] = None,
            time_format: Optional[str] = None,
            column_types: Optional[ColumnTypes] = None,
            storage_options: StorageOptions = None,
            to: Optional[str] = None, partial: bool = False) -> Converted:
    """Converts Parquet, Arrow, Excel or text files to or from .qres.

    This is the function behind `python -m qres convert`. It processes the rows in
    batches, and the output appears only when it is complete. Values that change their
    type, or that cannot be read, are reported with a `Notice`.

    Args:
        source: The input file or fsspec URL, whose format is recognised by its content.
            It may be packed, or be a directory or pattern, as for `open`.
        target: The output file or URL. Its extension selects the format: .qres,
            .parquet, .arrow, .feather, .arrows (an Arrow stream), .xlsx, .csv or
            .jsonl. Several files become one table, unless this is a directory. There,
            each gets its own output, and an error is raised after all were tried.
        columns: The names of the columns to convert. The default is all columns.
        level: Compression level of a .qres output, as for `write`.
        replace: Whether to overwrite an existing file.
        threads: Number of threads. The default is the number of processors.
        sheet: The name of an Excel sheet, or its number counting from 1. Required if
            several visible sheets have data.
        text: The names of columns of a sheet or text table to keep as text.
        header: Number of the header row of a sheet or text table, counting from 1, or
            `"none"`. By default it is detected.
        skip: The data rows start after this row. By default that is detected.
        encoding: Character encoding of a text table. By default it is detected.
        time: The timestamp column, as for `write`.
        time_format: Format of timestamps in text, such as `"%d/%m/%Y %H:%M"`.
        column_types: Types for columns of a text table, as for `open`. A .qres output
            keeps them.
        storage_options: Options of the fsspec file system of either URL.
        to: The format in an output directory, such as `"csv"`. The default is
            `"parquet"` if the source has .qres files, and otherwise `"qres"`.
        partial: Whether to convert only the readable rows, as for `open`.

    Returns:
        A `Converted` object with the size of the table.

    Raises:
        ImportError: pyarrow or openpyxl is required but not installed.
        UsageError: An argument is invalid, or the input format is not supported.
        ColumnError: A column does not exist.
        DataError: The input is corrupt, or the output format cannot hold the table.
        FileTakenError: The output exists and `replace` is False.
        FileError: A file cannot be read or written.
    """
    source, target = os.fspath(source), os.fspath(target)
    if is_url(target) and source == target:
        raise UsageError(f"{display_name(target)}: the output is also the input; "
                         "choose another name")
    if skip < 0 or threads is not None and threads < 0:
        raise UsageError("skip= and threads= must not be negative")
    hints = {"sheet": sheet, "text": [text] if isinstance(text, str) else text,
             "header": header, "skip": skip or None, "encoding": encoding, "time": time,
             "time_format": time_format, "column_types": format_types(column_types),
             "partial": partial or None}
    job = Job(source, source, target, "",
              [columns] if isinstance(columns, str) else columns,
              {hint: value for hint, value in hints.items() if value is not None},
              level, replace, threads)
    with file_errors(display_name(source)):
        return convert_source(job, to, storage_options)
