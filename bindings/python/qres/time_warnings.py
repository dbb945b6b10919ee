"""time_warnings.py: warnings about time ranges.

The library decides (host/file/dataset/file_dataset.h).
"""

from typing import Optional

from ._native import ffi, lib
from .calls import text_of
from .errors import notify
from .fields import Field


def check_range(path: str, field: Optional[Field], start: Optional[str],
                stop: Optional[str]) -> None:
    """Warns if a bound without a zone is not read as the local time of its column."""
    if field is None:
        return
    bounds = [ffi.NULL if one is None else one.encode("utf-8", "replace")
              for one in (start, stop)]
    text = ffi.new("char[]", lib.DATASET_TIMES_TEXT_SIZE)
    if lib.dataset_zone_warning(field.name.encode("utf-8", "replace"),
                                str(field.zone).encode(), *bounds, text):
        notify(f"{path}: {text_of(text)}")
