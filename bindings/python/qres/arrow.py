"""arrow.py: Arrow streams in capsules, and what a file records of their schema.

None of this requires pyarrow. host/table/format/arrow_data.h describes the items that
the library stores in a column's origin and in the note.
"""

import ctypes
import importlib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Optional

from ._native import ffi, lib
from .calls import Calls, text_of
from .errors import make_error

NAME = b"arrow_array_stream"  # a capsule does not copy its name
VERSIONS_MIN = {"pyarrow": (15, 0), "polars": (1, 3)}

_new_capsule = ctypes.PYFUNCTYPE(
    ctypes.py_object, ctypes.c_void_p, ctypes.c_char_p, ctypes.c_void_p)(
        ("PyCapsule_New", ctypes.pythonapi))
_capsule_pointer = ctypes.PYFUNCTYPE(
    ctypes.c_void_p, ctypes.py_object, ctypes.c_char_p)(
        ("PyCapsule_GetPointer", ctypes.pythonapi))


def require(library: str) -> Any:
    """Imports pyarrow or polars in a version that exchanges Arrow streams."""
    module = importlib.import_module(library)
    found = re.match(r"(\d+)\.(\d+)", module.__version__)
    major, minor = VERSIONS_MIN[library]
    if found and (int(found[1]), int(found[2])) < (major, minor):
        raise ImportError(f"qres requires {library} {major}.{minor} or later, but "
                          f"{module.__version__} is installed; upgrade {library}")
    return module


def make_capsule() -> tuple[Any, Any]:
    """A capsule and its empty stream. The capsule releases an unused stream."""
    stream = lib.arrow_stream_new()
    if not stream:
        raise MemoryError
    capsule = _new_capsule(int(ffi.cast("uintptr_t", stream)), NAME,
                           int(ffi.cast("uintptr_t", lib.arrow_capsule_end())))
    return capsule, stream


def stream_in(capsule: Any) -> Any:
    """The struct ArrowArrayStream, which is valid as long as the capsule."""
    return ffi.cast("struct ArrowArrayStream *", _capsule_pointer(capsule, NAME))


@dataclass
class Producer:
    """Offers a capsule to libraries that expect an object."""

    capsule: Any

    def __arrow_c_stream__(self, requested_schema: Any = None) -> Any:
        return self.capsule


def read_batches(capsule: Any, calls: Calls, count: int) -> Iterator[Producer]:
    """A stream of the library in parts of `count` batches. Errors keep their types."""
    stream, taken = stream_in(capsule), count
    while taken == count:
        part, out = make_capsule()
        with calls.raising():
            taken = lib.arrow_stream_take(stream, count, out)
        if taken < 0:
            raise MemoryError
        if taken:
            yield Producer(part)
    if (error := lib.files_arrow_error(stream)).code:
        raise make_error(error.code, text_of(error.text))


def flatten_in_place(schema: Any, array: Any = None) -> None:
    nested, fault = ffi.new("const struct ArrowSchema **"), ffi.new("struct fault *")
    if lib.arrow_flat_schema(schema, nested, fault) or (
            array and lib.arrow_flat_batch(nested[0], array, fault)):
        raise make_error(fault.result, text_of(fault.reason))


def flat_schema(schema: Any) -> Any:
    """The columns that the library makes of structs and fixed-size lists."""
    capsule = schema.__arrow_c_schema__()
    flatten_in_place(ffi.cast("void *", _capsule_pointer(capsule, b"arrow_schema")))
    return schema._import_from_c_capsule(capsule)


def flat_batch(batch: Any) -> Any:
    """The same for a record batch of pyarrow."""
    capsules = batch.__arrow_c_array__()
    flatten_in_place(*(ffi.cast("void *", _capsule_pointer(*pair))
                       for pair in zip(capsules, (b"arrow_schema", b"arrow_array"))))
    return batch._import_from_c_capsule(*capsules)


@dataclass(frozen=True)
class ArrowField:
    name: str
    format: str  # of the values, as in the C data interface
    is_dictionary: bool


def list_fields(stream: Any) -> list[ArrowField]:
    """The columns of a stream; none if it fails, which its consumer then reports."""
    schema = ffi.new("struct ArrowSchema *")
    if not stream.release or stream.get_schema(stream, schema) != 0:
        return []
    try:
        flatten_in_place(schema)
        fields = ([schema.children[i] for i in range(schema.n_children)]
                  if text_of(schema.format) == "+s" else [schema])
        return [ArrowField(text_of(one.name), text_of((one.dictionary or one).format),
                           bool(one.dictionary)) for one in fields]
    finally:
        schema.release(schema)


def origin_item(origin: Optional[str], key: str) -> Optional[str]:
    """One item of an origin or a note; the keys of metadata start with "@"."""
    if not origin:
        return None
    tag, *items = origin.split(";")
    if tag != "arrow":
        return None
    from urllib.parse import unquote  # slow to import, and few files need it
    pairs = (item.partition("=") for item in items)
    return next((unquote(value) for name, _, value in pairs if name == key), None)
