"""arrow.py: rows as an Arrow stream in a capsule, which needs no pyarrow."""

import ctypes
from dataclasses import dataclass
from typing import Any, Callable, Union

import numpy as np

from ._native import ffi, lib

_make = ctypes.pythonapi.PyCapsule_New
_make.restype = ctypes.py_object
_make.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_void_p]
NAME = b"arrow_array_stream"  # kept, as the capsule does not copy it


def make_capsule(fill: Any) -> Any:
    """`fill` gets an empty stream; who takes the capsule releases it."""
    stream = lib.arrow_stream_new()
    if not stream:
        raise MemoryError
    capsule = _make(int(ffi.cast("uintptr_t", stream)), NAME,
                    int(ffi.cast("uintptr_t", lib.arrow_capsule_end())))
    fill(stream)
    return capsule


@dataclass
class Stream:
    """The chosen rows of one file."""

    make: Callable[[], Any]  # a capsule
    names: list[str]
    arrays: dict[str, np.ndarray]  # replace the stream's columns of these names

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any:
        return self.make()

    def replacements(self, units: tuple[str, ...]) -> Any:
        """Name, values and mask; times that lack one of the units get the first."""
        for name, array in self.arrays.items():
            values = np.ma.getdata(array)
            if values.dtype.kind in "mM":
                if np.datetime_data(values.dtype) not in [(unit, 1) for unit in units]:
                    values = values.astype(f"{values.dtype.kind}8[{units[0]}]")
            elif values.dtype == np.float16:
                values = values.astype("f4")
            if values.dtype.kind != "O":
                yield name, values, np.ma.getmaskarray(array)


def concat_arrow(streams: list[Union[Stream, int]], names: list[str]) -> Any:
    """An integer is the row count of a file that has none of the columns."""
    import pyarrow
    parts = []
    for stream in streams:
        if isinstance(stream, int):
            parts.append(pyarrow.table({names[0]: pyarrow.nulls(stream)}))
            continue
        part = pyarrow.RecordBatchReader.from_stream(stream).read_all()
        columns = dict(zip(stream.names, part.columns))
        for name, values, mask in stream.replacements(("s", "ms", "us", "ns")):
            columns[name] = pyarrow.array(values, mask=mask)
        parts.append(pyarrow.table(columns))
    if len(parts) == 1:
        return parts[0]
    for name in names:  # a file without values says nothing about the type
        having = [i for i, part in enumerate(parts) if name in part.schema.names]
        empty = [i for i in having if parts[i][name].null_count == len(parts[i])]
        for i in empty[1:] if empty == having else empty:
            parts[i] = parts[i].set_column(parts[i].schema.names.index(name), name,
                                           pyarrow.nulls(len(parts[i])))
    return pyarrow.concat_tables(parts, promote_options="permissive").select(names)


def concat_polars(streams: list[Union[Stream, int]], names: list[str]) -> Any:
    """The same as a polars frame."""
    import polars
    parts = []
    for stream in streams:
        if isinstance(stream, int):
            parts.append(polars.DataFrame({names[0]: [None] * stream}))
            continue
        part = polars.DataFrame(stream)
        part.columns = stream.names
        for name, values, mask in stream.replacements(("ms", "us", "ns")):
            series = polars.Series(name, values).scatter(np.flatnonzero(mask), None)
            part.replace_column(stream.names.index(name), series)
        parts.append(part)
    if len(parts) == 1:
        return parts[0]
    whole = polars.concat(parts, how="diagonal_relaxed")
    return polars.DataFrame({name: whole.get_column(name) for name in names})
