"""arrow_pandas.py: the index of a pandas frame that was written as an Arrow table.

pyarrow stores an index as columns, and lists them in the metadata of the schema.
"""

import contextlib
import json
import re
from typing import Any

from .arrow import origin_item
from .columns import Column

UNNAMED = re.compile(r"__index_level_\d+__")


def index_names(metadata: Any) -> list[str]:
    """The index columns in pandas metadata. A RangeIndex has none."""
    with contextlib.suppress(KeyError, TypeError):
        return [name for name in metadata["index_columns"] if isinstance(name, str)]
    return []


def stored_index(note: str) -> list[str]:
    """The index columns of a file with this note."""
    with contextlib.suppress(ValueError):
        if metadata := origin_item(note, "@pandas"):
            return index_names(json.loads(metadata))
    return []


def name_index(index: list[Column], names: list[str]) -> None:
    """Gives the unnamed index levels of new rows the names that the file has."""
    for column, name in zip(index, names):
        if UNNAMED.fullmatch(name):
            column.name = name


def restore_index(frame: Any, names: list[str]) -> Any:
    """Makes these columns the index, if the frame has all of them."""
    if not names or any(list(frame.columns).count(name) != 1 for name in names):
        return frame
    frame = frame.set_index(names)
    frame.index.names = [None if UNNAMED.fullmatch(name) else name for name in names]
    return frame
