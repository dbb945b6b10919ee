"""arrow_files.py: Parquet and Arrow IPC files as streams of flat batches."""

import contextlib
import mmap
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from fractions import Fraction
from typing import Any, Optional

from .arrow import flat_batch, flat_schema, require
from .errors import DataError, QresError
from .streams import Stream, batch_rows, find_columns
from .values import SCALE_MAX

BATCH_SIZE = 1 << 23  # bytes; limits batches with long strings
ROW_GROUP_SIZE = 1 << 25  # bytes of Arrow data in a row group that is written
COLUMN_BUFFER_SIZE = 1 << 16  # without a buffer, pyarrow reads whole column chunks


@contextlib.contextmanager
def reading(name: str, kind: str) -> Iterator[None]:
    """pyarrow reports corrupt data as OSError without errno, among others."""
    try:
        yield
    except (require("pyarrow").ArrowException, OSError, ValueError) as error:
        if isinstance(error, (QresError, MemoryError)) or getattr(error, "errno", None):
            raise
        reason = str(error).partition("\n")[0].rstrip(".")
        raise DataError(f"{name}: cannot read the {kind} file: {reason}; check that it "
                        "is complete") from error


# ---- nested columns ---------------------------------------------------------

def is_nested(field: Any) -> bool:
    kind = getattr(field.type, "storage_type", field.type)
    return bool(require("pyarrow").types.is_nested(kind))


def flat_stream(name: str, schema: Any, batches: Callable[[], Iterator[Any]],
                columns: Optional[Sequence[str]], is_strict: bool) -> Stream:
    """`columns` can name a nested column or its parts. If strict, all must exist."""
    pyarrow = require("pyarrow")
    flat = [(field.name, part) for field in schema for part in (
        flat_schema(pyarrow.schema([field])) if is_nested(field) else [field])]
    names = [part.name for _, part in flat]
    if columns and not is_strict:
        lower = {one.lower() for one in columns}
        columns = [part.name for owner, part in flat
                   if lower & {owner.lower(), part.name.lower()}] or names[:1]
    places = find_columns(name, names, columns and [
        one for wanted in columns for one in
        [part.name for owner, part in flat if owner == wanted] or [wanted]])
    chosen = [flat[i] for i in places]
    for _, part in chosen:
        if is_nested(part):
            raise DataError(f'{name}: column "{part.name}" has the type {part.type}, '
                            "which a .qres file cannot hold; select the other columns "
                            "with columns=")
    result = pyarrow.schema([part for _, part in chosen], schema.metadata)
    has_nested = any(map(is_nested, schema))

    def flat_batches() -> Iterator[Any]:
        for batch in batches():
            arrays = (flat_batch(batch) if has_nested else batch).columns
            yield pyarrow.RecordBatch.from_arrays([arrays[i] for i in places],
                                                  schema=result)

    return Stream(name, result, flat_batches)


# ---- decimals ---------------------------------------------------------------

def with_scale(kind: Any, scale: int) -> Any:
    make_type = getattr(require("pyarrow"), f"decimal{kind.bit_width}")
    return make_type(kind.precision, scale)


def needed_scale(array: Any, scale: int) -> int:
    """The lowest scale, from the given one on, at which all values are exact."""
    for lower in range(scale, array.type.scale):
        with contextlib.suppress(require("pyarrow").ArrowInvalid):
            array.cast(with_scale(array.type, lower))
            return lower
    return int(array.type.scale)


def with_storable_decimals(stream: Stream) -> Stream:
    """Decimals that exceed 64 bits or SCALE_MAX get the scale that their values need.

    The library sees only the first batches in time, but a file can be read twice.
    """
    pyarrow = require("pyarrow")
    schema = stream.schema
    scales = {i: 0 for i, kind in enumerate(schema.types)
              if pyarrow.types.is_decimal(kind)
              and kind.precision > SCALE_MAX and kind.scale > 0}
    if not scales:
        return stream
    from pyarrow.compute import min_max
    unfit = {i for i in scales if schema.types[i].scale > SCALE_MAX}
    for batch in stream.batches():
        for i, scale in scales.items():
            array = batch.column(i)
            scales[i] = needed_scale(array, scale)
            if not all(-1 << 63 <= Fraction(one or 0) * 10 ** array.type.scale < 1 << 63
                       for one in min_max(array).as_py().values()):
                unfit.add(i)
    for i in unfit:
        field = schema.field(i)
        schema = schema.set(i, field.with_type(with_scale(field.type, scales[i])))

    def batches() -> Iterator[Any]:
        for batch in stream.batches():
            yield pyarrow.RecordBatch.from_arrays(
                [array.cast(schema.field(i).type) if i in unfit else array
                 for i, array in enumerate(batch.columns)], schema=schema)

    return replace(stream, schema=schema, batches=batches) if unfit else stream


# ---- reading ----------------------------------------------------------------

def rows_per_batch(column_count: int, rows: int, size: int) -> int:
    return max(min(batch_rows(column_count), BATCH_SIZE * rows // max(size, 1)), 1)


def needs_microseconds(stream: Stream, fine: Any, coarse: Any) -> bool:
    """Whether INT96 timestamps overflow in nanoseconds, which pyarrow does not report.

    `fine` and `coarse` read the Parquet file in nanoseconds and in microseconds.
    """
    owners = [a.name for a, b in zip(fine.schema_arrow, coarse.schema_arrow) if a != b]
    if not owners:
        return False

    def ticks(file: Any) -> Iterator[tuple[str, Any]]:
        for batch in map(flat_batch, file.iter_batches(columns=owners,
                                                       use_threads=False)):
            for field, values in zip(batch.schema, batch.columns):
                if field.name in stream.schema.names and hasattr(field.type, "tz"):
                    yield field.type.unit, values.view("i8").drop_null().to_numpy()

    overflows = truncates = False
    for (fine_unit, ns), (coarse_unit, us) in zip(ticks(fine), ticks(coarse)):
        if fine_unit != coarse_unit:
            overflows |= bool((ns // 1000 != us).any())
            truncates |= bool((ns != us * 1000).any())  # both wrap around alike
    if overflows and truncates:
        raise DataError(f"{stream.name}: its INT96 timestamps have nanoseconds, and "
                        "also years outside 1678 to 2261, which no column can hold; "
                        "round them, or select other columns with columns=")
    return overflows


@contextlib.contextmanager
def read_parquet(path: str, name: str, columns: Optional[Sequence[str]],
                 is_strict: bool = True) -> Iterator[Stream]:
    import pyarrow.parquet

    def open_file(int96_unit: str, metadata: Any = None) -> Any:
        return pyarrow.parquet.ParquetFile(
            source, metadata=metadata, buffer_size=COLUMN_BUFFER_SIZE, pre_buffer=False,
            page_checksum_verification=True, coerce_int96_timestamp_unit=int96_unit)

    def batches() -> Iterator[Any]:
        with reading(name, "Parquet"):
            for i in range(file.num_row_groups):
                group = file.metadata.row_group(i)
                yield from file.iter_batches(
                    rows_per_batch(group.num_columns, group.num_rows,
                                   group.total_byte_size), [i], use_threads=False)

    with open(path, "rb") as source:
        with reading(name, "Parquet"):
            file = open_file("ns")
            stream = flat_stream(name, file.schema_arrow, batches, columns, is_strict)
            coarse = open_file("us", file.metadata)
            if needs_microseconds(stream, file, coarse):
                file = coarse
                stream = flat_stream(name, file.schema_arrow, batches, columns,
                                     is_strict)
        yield with_storable_decimals(stream)


def open_ipc(data: Any, kind: str) -> tuple[Any, Iterator[Any]]:
    """The schema and the batches."""
    import pyarrow.feather
    if kind == "feather1":
        table = pyarrow.feather.read_table(pyarrow.BufferReader(data))
        return table.schema, iter(table.to_batches())
    if kind == "stream":
        reader = pyarrow.ipc.open_stream(data)
        return reader.schema, iter(reader)
    reader = pyarrow.ipc.open_file(data)
    return reader.schema, map(reader.get_batch, range(reader.num_record_batches))


@contextlib.contextmanager
def read_arrow(path: str, name: str, columns: Optional[Sequence[str]],
               kind: str, is_strict: bool = True) -> Iterator[Stream]:
    """The file is mapped, so an uncompressed batch of any size is read in parts."""
    with open(path, "rb") as file:
        mapped = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)

    def batches() -> Iterator[Any]:
        with reading(name, "Arrow"):
            for batch in open_ipc(data, kind)[1]:
                batch.validate()
                step = rows_per_batch(batch.num_columns, batch.num_rows,
                                      batch.get_total_buffer_size())
                for first in range(0, max(batch.num_rows, 1), step):
                    part = batch.slice(first, step)
                    part.validate(full=True)  # the library trusts its offsets
                    yield part
                    if hasattr(mapped, "madvise"):  # not on Windows
                        mapped.madvise(mmap.MADV_DONTNEED)

    with reading(name, "Arrow"):
        data = require("pyarrow").py_buffer(mapped)
        stream = flat_stream(name, open_ipc(data, kind)[0], batches, columns, is_strict)
    yield with_storable_decimals(stream)


# ---- writing ----------------------------------------------------------------

@contextlib.contextmanager
def writing(name: str) -> Iterator[None]:
    try:
        yield
    except require("pyarrow").ArrowException as error:
        if isinstance(error, MemoryError):
            raise
        raise DataError(f"{name}: cannot write the table: {error}; choose another "
                        "format, or other columns with columns=") from error


def parquet_type(kind: Any) -> Any:
    """The Parquet writer does not accept views in all versions and places."""
    pyarrow = require("pyarrow")
    if pyarrow.types.is_dictionary(kind):
        return pyarrow.dictionary(kind.index_type, parquet_type(kind.value_type),
                                  kind.ordered)
    return {"string_view": pyarrow.large_string(),
            "binary_view": pyarrow.large_binary()}.get(str(kind), kind)


def write_parquet(stream: Stream, output: Any) -> int:
    """Returns the number of rows."""
    import pyarrow.parquet
    held: list[Any] = []
    count = size = 0
    schema = pyarrow.schema([field.with_type(parquet_type(field.type))
                             for field in stream.schema], stream.schema.metadata)
    with pyarrow.parquet.ParquetWriter(output, schema, compression="zstd") as writer:
        for batch in stream.batches():
            held.append(batch)
            count, size = count + batch.num_rows, size + batch.nbytes
            if size >= ROW_GROUP_SIZE:
                writer.write_table(pyarrow.Table.from_batches(held).cast(schema))
                held, size = [], 0
        if held:
            writer.write_table(pyarrow.Table.from_batches(held).cast(schema))
    return count


def write_arrow(stream: Stream, output: Any, is_stream: bool) -> int:
    """Returns the number of rows."""
    ipc = require("pyarrow").ipc
    count = 0
    with (ipc.new_stream if is_stream else ipc.new_file)(output,
                                                         stream.schema) as writer:
        for batch in stream.batches():
            writer.write_batch(batch)
            count += batch.num_rows
    return count
