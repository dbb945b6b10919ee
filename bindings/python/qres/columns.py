"""columns.py: columns of numbers, times and texts as the library lays them out.

Both ways: what it decodes becomes NumPy arrays, and arrays become what it writes.
"""

import contextlib
import re
import sys
from dataclasses import dataclass, field, replace
from typing import Any, Optional

import numpy as np

from ._native import ffi, lib
from .casting import null_array, null_mask
from .errors import SpaceError, UsageError
from .logical import Logical, fill_logical, logical_dtype

DTYPES: dict[int, "np.dtype[Any]"] = {kind: np.dtype(name) for kind, name in {
    lib.QRES_F64: "f8", lib.QRES_F32: "f4", lib.QRES_TEXT: "O",
    lib.QRES_I8: "i1", lib.QRES_I16: "i2", lib.QRES_I32: "i4", lib.QRES_I64: "i8",
    lib.QRES_U8: "u1", lib.QRES_U16: "u2", lib.QRES_U32: "u4", lib.QRES_U64: "u8",
    lib.QRES_TIME: "M8[ns]", lib.QRES_TIME_US: "M8[us]"}.items()}
NO_VALUES = {kind: np.empty(0, dtype) for kind, dtype in DTYPES.items()}
KINDS = {dtype: kind for kind, dtype in DTYPES.items()}
NUMPY_UNIT = re.compile(
    r"numpy:((?:datetime|timedelta)64\[\d*(?:[YMWDhms]|[munpfa]s)])")


def flavored_dtype(stored: "np.dtype[Any]", logical: Logical,
                   flavor: str) -> "np.dtype[Any]":
    """The NumPy type of a column, in the unit that it was written from."""
    unit = NUMPY_UNIT.fullmatch(flavor) if flavor else None
    if unit and stored.kind in "iM":
        return np.dtype(unit[1])
    return logical_dtype(stored, logical)


# ---- from the library -------------------------------------------------------

def take_column(reader: Any, place: int) -> Any:
    """The struct owned_column of a reader's batch, which then belongs to Python."""
    column = lib.scan_reader_take(reader, place)
    if not column:
        raise SpaceError("out of memory while reading a column")
    return ffi.gc(column, lib.owned_column_free)


def view_of(column: Any, pointer: Any, size: int) -> Any:
    """A buffer that keeps its struct owned_column alive."""
    return ffi.buffer(ffi.gc(pointer, lambda _: column), size)


class Gathered:
    """A column while its batches come."""

    def __init__(self, kind: int, rows: int, logical: Logical,
                 has_mask: bool = True) -> None:
        self.dtype, self.has_mask = DTYPES[kind], has_mask
        self.is_binary = logical.type == "binary"
        self.expected = rows
        self.values = NO_VALUES[kind]
        self.missing: Optional[np.ndarray] = None
        self.count = 0

    def take_from(self, reader: Any, place: int, rows: int) -> None:
        """Numbers that come in one batch are not copied."""
        if self.count or rows != self.expected or self.dtype.kind == "O":
            self.take(reader.batch.cells[place], rows)
            return
        column = take_column(reader, place)
        cells, size = column.cells, rows * self.dtype.itemsize
        self.values = np.frombuffer(view_of(column, cells.values, size), self.dtype)
        self.take_nulls(cells, rows)

    def take(self, cells: Any, rows: int) -> None:
        begin, end = self.count, self.count + rows
        is_text = self.dtype.kind == "O"
        values = self.read_texts(cells, rows) if is_text else np.frombuffer(
            ffi.buffer(cells.values, rows * self.dtype.itemsize), self.dtype)
        if is_text and not begin and rows >= self.expected:
            self.values = values
        else:
            if end > len(self.values):
                self.resize(max(end, self.expected, 2 * len(self.values)))
            self.values[begin:end] = values
        self.take_nulls(cells, rows)

    def take_nulls(self, cells: Any, rows: int) -> None:
        begin, end = self.count, self.count + rows
        if self.has_mask and cells.present:
            if self.missing is None:
                self.missing = np.zeros(len(self.values), bool)
            bits = np.frombuffer(ffi.buffer(cells.present, (rows + 7) // 8),
                                 "u1")
            self.missing[begin:end] = np.unpackbits(
                bits, count=rows, bitorder="little") == 0
        self.count = end

    def read_texts(self, cells: Any, rows: int) -> np.ndarray:
        """Strings, or else bytes. Equal cells of a batch share one object."""
        codes, firsts = np.empty((2, rows), "i8")
        count = lib.scan_number_strings(
            ffi.addressof(cells), rows, ffi.from_buffer("int64_t[]", codes),
            ffi.from_buffer("int64_t[]", firsts))
        if count < 0:
            raise SpaceError("out of memory while reading strings")
        ends = np.frombuffer(ffi.buffer(cells.offsets, 8 * (rows + 1)), "i8")
        data = ffi.buffer(cells.values, int(ends[-1]))[:] if ends[-1] else b""
        spans = zip(ends[firsts[:count]].tolist(), ends[firsts[:count] + 1].tolist())
        texts = np.empty(count, object)
        if self.is_binary or data.isascii():
            whole = data if self.is_binary else data.decode("ascii")
            texts[:] = [whole[a:b] for a, b in spans]
        else:  # a program that wrote other bytes than UTF-8 gets them back
            texts[:] = [data[a:b].decode("utf-8", "surrogateescape") for a, b in spans]
        found: np.ndarray = texts.take(codes)
        return found

    def resize(self, rows: int) -> None:
        values = np.empty(rows, self.dtype)
        values[:self.count] = self.values[:self.count]
        self.values = values
        if self.missing is not None:
            missing = np.zeros(rows, bool)
            missing[:self.count] = self.missing[:self.count]
            self.missing = missing

    def array(self) -> np.ndarray:
        """Masked where cells are missing, if any are."""
        values = self.values[:self.count]
        if self.missing is None:
            return values
        return np.ma.MaskedArray(values, self.missing[:self.count])


@dataclass
class ArrowStrings:
    """Stands for an array of string objects; see pandas_strings.py."""

    chunks: Any  # a pyarrow.ChunkedArray of large_string
    dtype = np.dtype(object)

    def __len__(self) -> int:
        return len(self.chunks)


def to_arrow_chunk(pyarrow: Any, column: Any, rows: int) -> Any:
    """Raises ValueError unless the strings are UTF-8."""
    cells = column.cells
    buffers = [pyarrow.py_buffer(view_of(column, pointer, size)) if pointer else None
               for pointer, size in ((cells.present, (rows + 7) // 8),
                                     (cells.offsets, 8 * (rows + 1)),
                                     (cells.values, cells.offsets[rows]))]
    chunk = pyarrow.Array.from_buffers(pyarrow.large_string(), rows, buffers)
    if lib.text_ascii_size((cells.values, cells.offsets[rows])) < cells.offsets[rows]:
        chunk.validate(full=True)
    return chunk


class GatheredForArrow(Gathered):
    """Gives ArrowStrings, or objects if all are null or some are not UTF-8."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.batches: list[tuple[Any, int]] = []

    def take_from(self, reader: Any, place: int, rows: int) -> None:
        self.batches.append((take_column(reader, place), rows))

    def array(self) -> Any:
        pyarrow = sys.modules["pyarrow"]
        with contextlib.suppress(ValueError):
            chunks = [to_arrow_chunk(pyarrow, *batch) for batch in self.batches]
            if any(one.null_count < len(one) for one in chunks):
                return ArrowStrings(pyarrow.chunked_array(chunks))
        for column, rows in self.batches:
            self.take(column.cells, rows)
        return super().array()


# ---- to the library ---------------------------------------------------------

@dataclass
class Column:
    """A column on its way into a file."""

    name: str
    values: np.ndarray  # of a dtype of DTYPES
    missing: Optional[np.ndarray] = None
    zone: Optional[str] = None  # of timestamps: "Europe/Berlin" or "+02:00"
    unit: Optional[str] = None
    logical: Logical = Logical()
    categories: Optional[np.ndarray] = None  # of the same dtype as the values
    flavor: str = ""  # for the note, as the next; see notes.py
    traits: dict[str, Any] = field(default_factory=dict)
    is_exact: bool = False  # no error bound applies, whatever its type
    bound: float = 0.0  # the error that the values have from a lossy file
    # Strings as UTF-8 and their offsets. `values` then has only a type and a length.
    packed: Optional[tuple[Any, np.ndarray]] = None

    @property
    def kind(self) -> int:
        return KINDS[self.values.dtype]

    @property
    def dtype(self) -> "np.dtype[Any]":
        """The type in which it is read back."""
        return flavored_dtype(self.values.dtype, self.logical, self.flavor)

    def nulls(self) -> np.ndarray:
        found = (np.zeros(len(self.values), bool) if self.logical.has_nan
                 else null_mask(self.values))
        return found if self.missing is None else found | self.missing

    def take(self, codes: np.ndarray) -> "Column":
        """The rows of these numbers; -1 is null."""
        values = np.append(self.values, null_array(1, self.values.dtype))
        return replace(self, values=values[codes],
                       missing=np.append(self.nulls(), True)[codes])


class Lent:
    """Arrays as structs of the library, for as long as this object lives."""

    def __init__(self) -> None:
        self.keep: list[Any] = []

    def rows(self, columns: list[Column], begin: int, end: int) -> Any:
        """An array of struct qres_cells."""
        self.keep.append(ffi.new("struct qres_cells[]", len(columns)))
        found = self.keep[-1]
        for cells, column in zip(found, columns):
            self.fill(cells, column, column.values[begin:end],
                      None if column.missing is None else column.missing[begin:end],
                      begin)
        return found

    def types(self, columns: list[Column]) -> Any:
        """An array of struct qres_logical."""
        self.keep.append(ffi.new("struct qres_logical[]", len(columns)))
        found = self.keep[-1]
        for target, column in zip(found, columns):
            fill_logical(target, column.logical)
            if column.logical.origin is not None:
                target.origin = self.lend("char[]",
                                          column.logical.origin.encode() + b"\0")
            if column.categories is not None:
                self.keep.append(ffi.new("struct qres_cells *"))
                target.categories = self.keep[-1]
                target.category_count = len(column.categories)
                self.fill(target.categories, column, column.categories, None)
        return found

    def fill(self, cells: Any, column: Column, values: np.ndarray,
             missing: Optional[np.ndarray], begin: int = 0) -> None:
        if values.dtype.kind == "O":
            data, offsets = ((column.packed[0], column.packed[1][begin:])
                             if column.packed else write_texts(column, values, missing))
            cells.offsets = self.lend("int64_t[]", offsets)
            cells.values = self.lend("char[]", data or b"\0")
        else:
            cells.values = self.lend("char[]",
                                     np.require(values, None, ["C", "A"]).view("u1"))
        if missing is not None and missing.any():
            cells.present = self.lend("uint8_t[]",
                                      np.packbits(~missing, bitorder="little"))

    def lend(self, kind: str, data: Any) -> Any:
        self.keep.append(ffi.from_buffer(kind, data))
        return self.keep[-1]


def encode_cell(name: str, text: str) -> bytes:
    """Surrogates are accepted only if they are read back as the same string."""
    try:
        return text.encode()
    except UnicodeEncodeError:
        with contextlib.suppress(UnicodeEncodeError):
            data = text.encode("utf-8", "surrogateescape")
            if data.decode("utf-8", "surrogateescape") == text:
                return data
    raise UsageError(f"column {name}: {text[:40]!r} contains surrogates that UTF-8 "
                     "cannot represent; replace them")


def write_texts(column: Column, texts: np.ndarray,
                missing: Optional[np.ndarray]) -> Any:
    """All texts in a row, and where each ends."""
    empty: Any = b"" if column.logical.type == "binary" else ""
    if missing is not None and missing.any():
        texts = texts.copy()
        texts[missing] = empty
    parts = texts.tolist()
    data = empty.join(parts)
    if isinstance(data, str) and data.isascii():
        data = data.encode("ascii")
    elif isinstance(data, str):
        parts = [encode_cell(column.name, text) for text in parts]
        data = b"".join(parts)
    offsets = np.zeros(len(parts) + 1, "i8")
    np.cumsum(np.fromiter(map(len, parts), "i8", len(parts)), out=offsets[1:])
    return data, offsets
