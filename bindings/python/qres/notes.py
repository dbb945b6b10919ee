"""notes.py: what Python had before it became a column of a file.

A file keeps numbers, times and texts. The rest, such as int8, categories, names
that come twice or the index of a frame, is in its note, as JSON.
"""

import json
from dataclasses import dataclass, field
from typing import Any, Optional, Union

import numpy as np

from .casting import cast_exactly, null_array
from .columns import Column
from .labels import pack_label


@dataclass
class Note:
    """What `qres.write` remembers."""

    specs: list[str] = field(default_factory=list)  # a dtype for each column
    names: dict[int, Any] = field(default_factory=dict)  # unlike the file's
    index: int = 0  # so many of the first columns are the frame's index
    labels: dict[int, Any] = field(default_factory=dict)  # typed; see labels.py
    categories: dict[int, list[Any]] = field(default_factory=dict)  # as in Column
    levels: list[Any] = field(default_factory=list)  # frame.columns.names
    freq: Optional[str] = None  # of the index

    def pack(self) -> str:
        runs: list[list[Any]] = []
        for spec in self.specs:
            if runs and runs[-1][0] == spec:
                runs[-1][1] += 1
            else:
                runs.append([spec, 1])
        more = {"labels": list(self.labels.items()), "levels": self.levels,
                "categories": list(self.categories.items()), "freq": self.freq}
        return json.dumps({"python": 1, "types": runs, "index": self.index,
                           "names": list(self.names.items()),
                           **{key: value for key, value in more.items() if value}},
                          separators=(",", ":"))


def read_note(text: str, column_count: int) -> Note:
    """Of a file; one that others wrote, or that does not fit, says nothing."""
    try:
        found = json.loads(text) if text else {}
        note = Note([spec for spec, count in found["types"]
                     for _ in range(count)],
                    dict(found["names"]), found["index"],
                    dict(found.get("labels", ())), dict(found.get("categories", ())),
                    found.get("levels", []), found.get("freq"))
    except (ValueError, KeyError, TypeError):
        note = Note()
    if len(note.specs) != column_count:
        return Note([""] * column_count)
    return note


def make_note(columns: list[Column], labels: list[Any], index: int) -> Note:
    """`labels` are those of the frame, before each got a name of its own."""
    note = Note([column.spec for column in columns], index=index)
    for i, (column, label) in enumerate(zip(columns, labels)):
        packed = pack_label(label)
        if isinstance(packed, dict):
            note.labels[i] = packed
        elif column.name != packed:
            note.names[i] = packed
        if column.categories is not None:
            note.categories[i] = column.categories
    return note


def spec_zone(spec: str) -> Optional[str]:
    """Europe/Berlin of "datetime64[ns, Europe/Berlin]"."""
    return spec[spec.index(",") + 1:-1].strip() if "," in spec else None


def numpy_type(spec: str) -> Optional[np.dtype]:
    """float32 of "float32", int8 of pandas' "Int8"; None: as it is."""
    name = spec.removeprefix("category|").split(",")[0].removesuffix("[pyarrow]")
    if "[" not in name:  # in units, M is months and m is minutes
        name = name.lower()
    if name.startswith("datetime64[") and not name.endswith("]"):
        name += "]"
    try:
        found = np.dtype("bool" if name == "boolean" else name)
    except TypeError:
        return None
    return found if found.kind in "biufmM" else None


def restore(array: np.ndarray, spec: str) -> np.ndarray:
    """The array in the type that it was written from, if its values fit."""
    wanted = numpy_type(spec)
    if wanted is None or wanted == array.dtype:
        return array
    if array.dtype.kind == "O":  # all cells are missing, or large integers
        return from_objects(array, wanted)
    plain = np.ma.getdata(array)
    if (wanted.kind in "mM" and wanted.kind != array.dtype.kind
            and np.ma.getmaskarray(array).all()):
        return np.ma.MaskedArray(np.full(len(array), "NaT", wanted), True)
    if wanted.kind in "biu" and array.dtype.kind in "iu":
        low, high = ((0, 1) if wanted.kind == "b" else
                     (np.iinfo(wanted).min, np.iinfo(wanted).max))
        if plain.size and (int(plain.min()) < low or int(plain.max()) > high):
            return array
    elif wanted.kind == "m" and array.dtype.kind == "i":
        plain = plain.copy()
        plain[np.ma.getmaskarray(array)] = np.iinfo("i8").min
        return np.ma.MaskedArray(plain.view(wanted), np.ma.getmask(array))
    elif wanted.kind == "M" and array.dtype.kind == "M":
        if not np.array_equal(plain.astype(wanted).astype(plain.dtype)[
                ~np.isnat(plain)], plain[~np.isnat(plain)]):
            return array
    elif not (wanted.kind == "f" and array.dtype.kind in "fiu"):
        return array
    return array.astype(wanted)


def read_number(text: str) -> Union[int, float]:
    try:
        return int(text)
    except ValueError:
        return float(text)


def from_objects(array: np.ndarray, wanted: np.dtype) -> np.ndarray:
    """Texts that stand for numbers, as the library gives those above 2^63."""
    missing = np.ma.getmaskarray(array)
    texts = np.ma.getdata(array)[~missing].tolist()
    if wanted.kind == "M" and texts:
        return array
    try:
        numbers = np.array(list(map(float if wanted.kind == "f" else read_number,
                                    texts)), object)
    except ValueError:
        return array
    known: Optional[np.ndarray]
    if wanted.kind in "fM":
        known = numbers.astype(wanted)
    elif wanted.kind == "m":
        known = cast_exactly(numbers, "i8")
        known = None if known is None else known.view(wanted)
    else:
        casts = (cast_exactly(numbers, dtype) for dtype in (wanted, np.dtype("f8")))
        known = next((cast for cast in casts if cast is not None), numbers)
    if known is None:
        return array
    values = null_array(len(array), known.dtype)
    values[~missing] = known
    return np.ma.MaskedArray(values, missing) if missing.any() else values
