"""column_types.py: the argument `column_types`, and the timestamps of rows."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Optional, Union

import numpy as np

from ._native import ffi, lib
from .errors import UsageError

if TYPE_CHECKING:
    from .table_files import File

ColumnTypes = Mapping[Union[str, int], Union[str, type]]


def format_types(types: Optional[ColumnTypes]) -> Optional[str]:
    """The text for the library, such as "count=integer,id=text"."""
    if types is None:
        return None
    if not isinstance(types, Mapping):
        raise UsageError(f"invalid column_types {types!r}: expected a dict such as "
                         '{"count": "integer"}')
    items = []
    for column, kind in types.items():
        word = kind.__name__ if isinstance(kind, type) else str(kind)
        if not word.isalnum():
            raise UsageError(f"invalid type {kind!r} in column_types: expected text, "
                             "integer, real, time, timestamp or auto")
        # The library has names as in a header row, where quotes are doubled.
        items.append(str(column).replace('"', '""') + "=" + word)
    return ",".join(items) or None


def read_timestamps(file: "File") -> np.ndarray:
    """The timestamp of each row of one file."""
    from .table_files import Choice, File

    handle, details = file.file, ffi.new("const struct qres_details **")
    file.calls.run(lib.qres_file_details, handle, details)
    if not details[0].time_count:
        raise UsageError(f"{file.path}: no timestamp column was found; name it with "
                         "the argument time")
    place = details[0].times[0]
    name = file.fields[place].name
    if details[0].time_count > 1 or file.fields[place].dtype.kind not in "mM":
        types = [file.options.get("column_types"),
                 format_types({file.stored[place]: "timestamp"})]
        options = {**file.options, "column_types": ",".join(filter(None, types))}
        combined = File(file.source, file.data, None, options).look()
        return combined.read(Choice([name], end=file.row_count))[name]
    return file.read(Choice([name], end=file.row_count))[name]
