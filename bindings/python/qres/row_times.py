"""row_times.py: the argument `time` of writers, and its value for a copy.

The library chooses the columns (spec/inference.md 7.3).
"""

import contextlib
import json
import os
import re
from collections.abc import Sequence
from typing import Any, Optional

from ._native import ffi, lib
from .calls import Calls, text_of
from .errors import UsageError, notify
from .listing import PathLike
from .table_files import Reader

METADATA_KEY = b"qres.time"


def report_lost_offsets(reader: Reader, names: Sequence[str],
                        target: Optional[Reader] = None) -> None:
    """A typed column has one zone, so a copy can change the clock time of rows."""
    found = any(reader.field(name).zone for name in names) and re.search(
        r"^time=(\d+)", time_for_copy(reader, names) or "", re.MULTILINE)
    if not found:
        return
    name = names[int(found[1])]
    zone = common = reader.field(name).zone or ""
    if target is not None and name in target.places:
        zone = target.field(name).zone or ""
    is_moved = zone.startswith(("+", "-")) and zone != common
    for file in reader.files() if zone else ():
        own = (file.field(name).zone if name in file.places else None) or ""
        if (is_moved and not file.is_typed
                or own.startswith(("+", "-")) and own != common
                or lib.files_has_mixed_offsets(file.file)):
            notify(f'{reader.path}: column "{name}" has several UTC offsets, but its '
                   f"copy is in {zone}, so a time range without an offset may select "
                   "other rows; add offsets to ranges, or keep the original")
            return


def time_for_copy(reader: Reader, names: Sequence[str]) -> Optional[str]:
    """The time option that gives a copy of these columns the same row times."""
    is_empty = not reader.row_count
    file = next((one for one in reader.files() if one.row_count or is_empty), None)
    if file is None:
        return None
    stored = [reader.stored[reader.places[name]] for name in names]
    texts = [ffi.new("char[]", one.encode("utf-8", "surrogateescape"))
             for one in stored]
    fields = ffi.new("struct qres_field[]", [{"name": text} for text in texts])
    option = ffi.new("char[]", lib.TIME_NOTE_SIZE)
    lib.files_time_for_copy(file.file, fields, len(texts), option)
    return text_of(option) or None


def with_time_metadata(schema: Any, option: Optional[str]) -> Any:
    """Lists the columns of `time_for_copy` in an Arrow schema, if a user chose them."""
    found = re.search(r"^time=(.*)", option or "", re.MULTILINE)
    if not found or "\ntime-inferred=" in found.string:
        return schema
    names = [schema.names[int(place)] for place in found[1].split(",")]
    return schema.with_metadata({**(schema.metadata or {}),
                                 METADATA_KEY: json.dumps(names)})


def take_time_metadata(schema: Any) -> tuple[Any, Optional[str]]:
    """The inverse. Another program may have dropped or renamed the columns."""
    metadata = dict(schema.metadata or {})
    if METADATA_KEY not in metadata:
        return schema, None
    option = None
    with contextlib.suppress(ValueError, TypeError):
        places = [*map(schema.get_field_index, json.loads(metadata.pop(METADATA_KEY)))]
        if min(places) >= 0:
            option = f"qres\ntime={','.join(map(str, places))}\n"
    return schema.with_metadata(metadata), option


def check_same_time(path: PathLike, name: str, time: Optional[str]) -> None:
    """An append must not change the times of the stored rows."""
    calls = Calls(name)
    if time is not None and lib.files_has_other_time(os.fsencode(path),
                                                     calls.text(time, "time")):
        raise UsageError(f'{name}: "{time}" is not the timestamp column of the file; '
                         "omit time=, or first change it with qres.merge and time=")
