"""arrays.py: arrays of numbers as bytes of a .qres file, and back.

The bytes are a file like any other: `qres decompress` makes a .npy file of them.
What such a file cannot tell, as three dimensions or times, stands in a remark
behind its header, which NumPy skips.
"""

import ast
import functools
import io
import math
import re
from typing import Any, Optional

import numpy as np

from ._native import ffi, lib
from .array_calls import call_array
from .calls import Progress, encode_text
from .casting import round_float16
from .errors import DataError, UsageError
from .masked import pack_masked, unpack_masked
from .table_files import File

REMARK = re.compile(rb"# qres (.*)\n")
# NumPy takes longer to parse this than a short array takes to decode.
PLAIN_HEAD = re.compile(rb"\x93NUMPY\x01\x00..\{'descr': '([<|][fiu]\d)', "
                        rb"'fortran_order': False, 'shape': \((\d+),( \d+)?\), \} *\n",
                        re.DOTALL)
PLAIN_HEAD_SIZE = 128
COLUMNS_MAX = 4096
# The bound of the real and of the imaginary part: just below 1 / sqrt(2).
COMPLEX_SHARE = 0.7071


def flat(array: np.ndarray) -> np.ndarray:
    """The same numbers in a type and shape that files have."""
    kind = array.dtype.kind
    if kind == "c":
        array = np.atleast_1d(array).view(array.real.dtype)
    elif kind in "mM":
        array = array.view("i8")
    elif kind == "b":
        array = array.view("u1")
    elif kind == "f" and array.itemsize == 2:
        array = array.view("u2")
    elif kind not in "iuf" or array.dtype.itemsize > 8:
        raise UsageError(f"cannot compress an array of {array.dtype}: expected "
                         "numbers, Booleans, datetimes or timedeltas")
    if array.ndim == 2 and 0 < array.shape[1] <= COLUMNS_MAX:
        return array
    return array.reshape(-1)


@functools.lru_cache(maxsize=64)
def npy_head(descr: str, shape: tuple[int, ...], plain_descr: str,
             plain_shape: tuple[int, ...]) -> bytes:
    """A header as np.save writes it, with a remark if it does not say all."""
    text = (f"{{'descr': {plain_descr!r}, 'fortran_order': False, "
            f"'shape': {plain_shape!r}, }}")
    if (plain_shape, plain_descr) != (shape, descr):
        text += f" # qres {(descr, shape)!r}"
    text += " " * (-(10 + len(text) + 1) % 64) + "\n"
    return (b"\x93NUMPY\x01\x00" + len(text).to_bytes(2, "little")
            + text.encode("ascii"))


def read_bound(max_error: Any) -> float:
    """Validates max_error, also for types that ignore it."""
    try:
        bound = float(max_error)
    except (TypeError, ValueError):
        bound = math.nan
    if not 0 <= bound < math.inf:
        raise UsageError(f"invalid max_error {max_error!r}: expected a finite "
                         "number, 0 or greater")
    return bound


def pack(array: np.ndarray, mask: Any, bound: Optional[float], level: Optional[str],
         threads: Optional[int], progress: Optional[Progress]) -> bytes:
    """Compresses a contiguous array; `bound` applies to `flat(array)`."""
    plain = flat(array)
    if mask is not None and mask.any():
        return pack_masked(np.ma.MaskedArray(array, mask), plain, bound, level, threads,
                           progress)
    arguments = (npy_head(array.dtype.str, array.shape, plain.dtype.str, plain.shape),
                 ffi.from_buffer(plain), plain.nbytes,
                 ffi.NULL if level is None else encode_text(level, "level"),
                 ffi.NULL if bound is None else repr(bound).encode())
    return bytes(call_array("compress", threads, progress, lib.files_compress_array,
                            arguments))


def compress(array: Any, *, max_error: Optional[float] = None,
             level: Optional[str] = None, threads: Optional[int] = None,
             progress: Optional[Progress] = None) -> bytes:
    """Compresses a NumPy array in memory.

    Args:
        array: An array of any shape that contains numbers, Booleans, datetimes or
            timedeltas. A masked array keeps its mask, but not the values under it.
        max_error: Upper bound on `abs(restored - original)`, computed in float64 or
            complex128. Booleans, datetimes and timedeltas stay exact. The default is
            lossless.
        level: Compression level: `"archive"` (the default), `"quick"` (fastest),
            `"best"` (smallest), or `"fast"` and `"edge"`, which suit small devices.
        threads: Number of threads. The default is the number of processors.
        progress: Function called as `progress(done, total)`; `total` is 0 if unknown.
            An exception that it raises cancels the call. By default, calls that last
            over two seconds show progress on a terminal or in a notebook.

    Returns:
        The contents of a .qres file.

    Raises:
        UsageError: The dtype is not supported, or an argument is invalid.
    """
    # The first use of np.ma imports it, which takes milliseconds.
    is_masked = type(array) is not np.ndarray and isinstance(array, np.ma.MaskedArray)
    mask = np.ma.getmask(array) if is_masked else None
    array = np.asarray(array)
    array = np.asarray(array, array.dtype.newbyteorder("<"), order="C")
    bound = 0.0 if max_error is None else read_bound(max_error)
    if not bound:
        return pack(array, mask, None, level, threads, progress)
    candidates = [array]
    if array.dtype == np.float16:  # stored as bit patterns
        candidates.append(round_float16(array, bound))
    if array.dtype == np.float16 or array.dtype.kind not in "iufc":
        bound = 0
    elif array.dtype.kind == "c":
        bound *= COMPLEX_SHARE
    return min((pack(each, mask, bound or None, level, threads, progress)
                for each in candidates), key=len)


Layout = tuple[tuple[int, ...], Any, int, Any]
"""The shape, the dtype, the offset of the samples, and the order: "C" or "F"."""


@functools.lru_cache(maxsize=64)
def read_plain_head(head: bytes) -> Optional[Layout]:
    plain = PLAIN_HEAD.fullmatch(head)
    if not plain or len(head) != 10 + int.from_bytes(head[8:10], "little"):
        return None
    shape = (int(plain[2]), int(plain[3])) if plain[3] else (int(plain[2]),)
    return shape, np.dtype(plain[1].decode()), len(head), "C"


def read_head(data: Any) -> Layout:
    stream = io.BytesIO(data[:1 << 16])
    version = np.lib.format.read_magic(stream)
    read = (np.lib.format.read_array_header_1_0 if version == (1, 0)
            else np.lib.format.read_array_header_2_0)
    shape, is_fortran, dtype = read(stream)
    remark = REMARK.search(data, 0, stream.tell())
    if remark:
        name, shape = ast.literal_eval(remark[1].decode("ascii"))
        dtype = np.dtype(name)
    if (dtype.hasobject
            or math.prod(shape) * dtype.itemsize != len(data) - stream.tell()):
        raise DataError("corrupt data: the NumPy header does not match the samples")
    return shape, dtype, stream.tell(), "F" if is_fortran else "C"


def decompress(data: Any, *, threads: Optional[int] = None,
               progress: Optional[Progress] = None) -> np.ndarray:
    """Restores an array from the result of `compress`.

    Args:
        data: The compressed data, as a bytes-like object.
        threads: Number of threads. The default is the number of processors.
        progress: Function called as `progress(done, total)`; `total` is 0 if unknown.
            An exception that it raises cancels the call. By default, calls that last
            over two seconds show progress on a terminal or in a notebook.

    Returns:
        An array with the original shape, type and mask.

    Raises:
        DataError: The data is corrupt or truncated, or contains a table instead of an
            array.
        UsageError: An argument is invalid.
    """
    held = data if isinstance(data, bytes) else ffi.from_buffer(data)
    try:
        npy = call_array("decompress", threads, progress, lib.files_restore_array,
                         (held, len(held)))
    except UsageError as error:
        if error.code != lib.QRES_E_ARG:
            raise
        if not File("memory", data, None, {}).look().is_typed:
            raise DataError("the data is not an array; read it with "
                            "qres.open") from None
        return unpack_masked(data, threads, progress)
    shape, dtype, begin, order = (read_plain_head(npy[:PLAIN_HEAD_SIZE])
                                  or read_head(npy))
    return np.ndarray(shape, dtype, npy, begin, None, order)
