"""columns.py: columns of numbers, times and texts as the library lays them out.

Both ways: what it decodes becomes NumPy arrays, and arrays become what it writes.
"""

import contextlib
from dataclasses import dataclass
from typing import Any, Callable, Optional

import numpy as np

from ._native import ffi, lib
from .casting import null_mask
from .errors import UsageError
from .logical import Logical
from .names import decode

DTYPES: dict[int, str] = {
    lib.QRES_F64: "f8", lib.QRES_F32: "f4",
    lib.QRES_I8: "i1", lib.QRES_I16: "i2",
    lib.QRES_I32: "i4", lib.QRES_I64: "i8",
    lib.QRES_U8: "u1", lib.QRES_U16: "u2",
    lib.QRES_U32: "u4", lib.QRES_U64: "u8",
    lib.QRES_TEXT: "O",
    lib.QRES_TIME: "M8[ns]", lib.QRES_TIME_US: "M8[us]",
}
KINDS = {np.dtype(name): kind for kind, name in DTYPES.items()}


# ---- from the library -------------------------------------------------------

class Gathered:
    """A column while its batches come."""

    def __init__(self, kind: int, rows: int, is_escaped: bool) -> None:
        """is_escaped: Python wrote it, so bytes that are not UTF-8 were surrogates."""
        self.dtype = np.dtype(DTYPES[kind])
        self.is_escaped = is_escaped
        self.guessed = 0  # cells that were decoded as Windows-1252
        self.values = np.empty(rows, self.dtype)
        self.missing: Optional[np.ndarray] = None
        self.count = 0

    def take(self, cells: Any, rows: int) -> None:
        begin, end = self.count, self.count + rows
        if end > len(self.values):
            self.resize(max(end, 2 * len(self.values)))
        if self.dtype.kind == "O":
            self.values[begin:end] = read_texts(cells, rows, self.decode)
        else:
            size = rows * self.dtype.itemsize
            self.values[begin:end] = np.frombuffer(
                ffi.buffer(cells.values, size), self.dtype)
        if cells.present:
            if self.missing is None:
                self.missing = np.zeros(len(self.values), bool)
            bits = np.frombuffer(ffi.buffer(cells.present, (rows + 7) // 8),
                                 "u1")
            self.missing[begin:end] = np.unpackbits(
                bits, count=rows, bitorder="little") == 0
        self.count = end

    def decode(self, data: bytes) -> str:
        try:
            return data.decode("utf-8", "surrogateescape" if self.is_escaped
                               else "strict")
        except UnicodeDecodeError:
            self.guessed += 1
            return decode(data)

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


def read_texts(cells: Any, rows: int,
               decode_cell: Callable[[bytes], str]) -> np.ndarray:
    """Strings; words that come often are one object each."""
    ends = np.frombuffer(ffi.buffer(cells.offsets, 8 * (rows + 1)),
                         "i8").tolist()
    data = ffi.buffer(cells.values, ends[-1])[:] if ends[-1] else b""
    known: dict[Any, str] = {}
    texts = np.empty(rows, object)
    if data.isascii():
        whole = data.decode("ascii")
        found = [whole[a:b] for a, b in zip(ends, ends[1:])]
        texts[:] = [known.setdefault(text, text) for text in found]
    else:
        texts[:] = [decode_cell(data[a:b]) for a, b in zip(ends, ends[1:])]
    return texts


# ---- to the library ---------------------------------------------------------

@dataclass
class Column:
    """A column on its way into a file."""

    name: str
    values: np.ndarray  # of a dtype of DTYPES
    missing: Optional[np.ndarray] = None
    zone: Optional[str] = None  # of times: "+02:00"
    unit: Optional[str] = None
    spec: str = ""  # what Python had; see notes.py
    is_exact: bool = False  # no error bound applies, whatever its type
    categories: Optional[list[Any]] = None  # their values, and whether ordered
    logical: Logical = Logical()

    @property
    def kind(self) -> int:
        return KINDS[self.values.dtype]

    def nulls(self) -> np.ndarray:
        found = null_mask(self.values)
        return found if self.missing is None else found | self.missing


class Lent:
    """Arrays as cells of the library, for as long as this object lives."""

    def __init__(self, columns: list[Column], begin: int, end: int) -> None:
        self.keep: list[Any] = []
        self.cells = ffi.new("struct qres_cells[]", len(columns))
        for cells, column in zip(self.cells, columns):
            values = column.values[begin:end]
            missing = (None if column.missing is None
                       else column.missing[begin:end])
            if column.values.dtype.kind == "O":
                data, offsets = write_texts(column.name, values, missing)
                cells.offsets = self.lend("int64_t[]", offsets)
                cells.values = self.lend("char[]", data or b"\0")
            else:
                raw = np.ascontiguousarray(values).view("u1")
                cells.values = self.lend("char[]", raw)
            if missing is not None and missing.any():
                cells.present = self.lend("uint8_t[]", np.packbits(
                    ~missing, bitorder="little"))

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


def write_texts(name: str, texts: np.ndarray, missing: Optional[np.ndarray]) -> Any:
    """All texts in a row, and where each ends."""
    found = texts.tolist()
    if missing is not None:
        found = ["" if gone else text for text, gone in zip(found, missing)]
    offsets = np.zeros(len(found) + 1, "i8")
    whole = "".join(found)
    if whole.isascii():
        data = whole.encode("ascii")
        sizes = list(map(len, found))
    else:
        parts = [encode_cell(name, text) for text in found]
        data, sizes = b"".join(parts), list(map(len, parts))
    np.cumsum(np.array(sizes, "i8"), out=offsets[1:])
    return data, offsets
