"""repeated_rows.py: finds text files whose rows are also in a .qres file of a table.

A listing recognises a.csv beside a.qres by its name. After `qres compress --join`,
`-o` or `qres append`, only the rows can tell.
"""

import contextlib
from typing import Any, Optional

import numpy as np

from ._native import lib
from .casting import Array
from .errors import DataError, notify
from .pushdown import Condition, Time
from .table_files import Choice, File

HEAD_ROWS = 32  # two sensors may well agree in fewer


def to_nanoseconds(times: Array) -> Array:
    return np.ma.compressed(times).astype("M8[ns]").view("i8")


def read_between(file: File, names: list[str], times: Array) -> dict[str, Array]:
    """At least the rows whose first column is within the range of `times`."""
    return file.read(Choice(names, end=file.row_count, clauses=(
        (Condition(names[0], ">=", Time(int(times.min()))),),
        (Condition(names[0], "<=", Time(int(times.max()))),))))


def as_rows(arrays: dict[str, Array]) -> set[tuple[Any, ...]]:
    return set(zip(*((one.astype("M8[ns]") if one.dtype.kind == "M" else one).tolist()
                     for one in arrays.values())))


def find_source(file: File, name: str, starts: dict[File, int]) -> Optional[File]:
    """A text whose first rows the file has. `starts` are their first timestamps."""
    firsts = np.array(list(starts.values()))
    stored = to_nanoseconds(read_between(file, [name], firsts)[name])
    for text, is_stored in zip(starts, np.isin(firsts, stored)):
        if is_stored and set(text.kinds) <= set(file.kinds):
            names = list(dict.fromkeys([name, *text.kinds]))
            head = text.read(Choice(names, end=min(HEAD_ROWS, text.row_count)))
            if as_rows(head) <= as_rows(
                    read_between(file, names, to_nanoseconds(head[name]))):
                return text
    return None


def list_starts(texts: list[File]) -> dict[str, dict[File, int]]:
    """The first timestamp of each text, by the name of its column."""
    starts: dict[str, dict[File, int]] = {}
    for text in texts:
        name = next((one.name for one in text.fields if one.dtype.kind == "M"), None)
        if name is not None:
            for first in to_nanoseconds(text.read(Choice([name], end=1))[name]):
                starts.setdefault(name, {})[text] = int(first)
    return starts


def check_repeats(files: list[File]) -> None:
    """Warns of the first such text. Damage is reported when its rows are read."""
    texts: list[File] = []
    stored: list[File] = []
    for file in files:
        if file.row_count and file.data is None:
            (stored if file.path.lower().endswith(".qres") else texts).append(file)
    with contextlib.suppress(DataError):
        for name, starts in list_starts(texts if stored else []).items():
            for file in stored:
                if file.kinds.get(name, 0) >= lib.QRES_TIME and (
                        text := find_source(file, name, starts)):
                    notify(f"the start of {text.path} is also in {file.path}, so rows "
                           "may be returned twice; use a pattern such as *.qres")
                    return
