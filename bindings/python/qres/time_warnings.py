"""time_warnings.py: warnings about appended timestamps and about time ranges.

The library decides (host/dataset/dataset_times.h).
"""

import os
from typing import Optional

from ._native import ffi, lib
from .calls import text_of
from .errors import notify
from .fields import Field
from .listing import PathLike
from .table_files import File


def check_appended(path: PathLike, first_row: int) -> None:
    """Warns if the rows from that one on lack timestamps or overlap earlier ones."""
    found = ffi.new("struct append_warnings *")
    lib.dataset_check_append(os.fsencode(path), ffi.NULL, first_row, found)
    for text in filter(None, map(text_of, (found.timeless, found.overlap))):
        notify(f"{os.fspath(path)}: {text}")


def zoned_time_field(file: File) -> Optional[Field]:
    """The column that a time range applies to, if it has a named zone."""
    times = [(place, field) for place, field in enumerate(file.fields)
             if field.dtype.kind == "M"]
    zoned = {place: field for place, field in times
             if field.zone and lib.dataset_zone_is_named(field.zone.encode())}
    if not zoned:
        return None
    if not file.is_typed:  # a frame of release 0.3, whose text is in UTC
        return zoned.get(times[0][0])
    handle = file.file
    key = lib.dataset_time_field(handle)
    return zoned.get(key - lib.qres_file_info(handle).fields) if key else None


def check_range(files: list[File], start: Optional[str], stop: Optional[str]) -> None:
    """Warns if a bound without a zone is not read as the local time of its column."""
    if start is None and stop is None:
        return
    bounds = [ffi.NULL if one is None else one.encode("utf-8", "replace")
              for one in (start, stop)]
    text = ffi.new("char[]", lib.DATASET_TIMES_TEXT_SIZE)
    for file in files:
        if field := zoned_time_field(file):
            if lib.dataset_zone_warning(field.name.encode("utf-8", "replace"),
                                        str(field.zone).encode(), *bounds, text):
                notify(f"{file.path}: {text_of(text)}")
            return
