"""notes.py: what a frame had that the schema of a file does not record.

The note of a file is JSON. It holds the index of a frame, labels that are not the
stored names, and the flavor of each column, which selects among equivalent types:

    masked                     Int8, Float64, boolean
    object, object:nan         Python objects, and their null (NA, NaT; else None)
    str[pyarrow], string[...]  the string types of pandas, with their storage
    arrow:TYPE                 ArrowDtype
    period[M]                  periods, which are stored as their start
    dateutil, pytz             the library of the time zone
    numpy:timedelta64[D]       a unit that only NumPy has

A text table has no logical types. Its note has version 1 and lists each column's
dtype, called its spec, from which `restore` converts the values.
"""

import contextlib
import itertools
import json
from dataclasses import dataclass, field
from typing import Any, Optional, Union

import numpy as np

from .attributes import Attributes, read_arrow_attrs
from .casting import cast_exactly, null_array
from .columns import Column
from .labels import Traits, pack_label


@dataclass
class Note:
    """Its lists and the keys of its dicts follow the columns of the file."""

    flavors: list[str] = field(default_factory=list)
    names: dict[int, Any] = field(default_factory=dict)  # unlike the file's
    labels: dict[int, Any] = field(default_factory=dict)  # typed; see labels.py
    index: int = 0  # so many of the first columns are the frame's index
    is_multi: bool = False  # it is a MultiIndex, even with one level
    traits: dict[int, Traits] = field(default_factory=dict)  # of index or categories
    header: list[Traits] = field(default_factory=list)  # the levels of frame.columns
    has_levels: bool = False  # frame.columns is a MultiIndex
    levels: list[Any] = field(default_factory=list)  # frame.columns.names
    is_python: bool = False  # this package wrote the file
    specs: list[str] = field(default_factory=list)  # version 1 only, as the next
    categories: dict[int, list[Any]] = field(default_factory=dict)  # values, ordered
    attrs: Attributes = ()

    def has_unnamed_index(self) -> bool:
        return self.index == 1 and self.names.get(0, "") is None

    def pack(self) -> str:
        parts = {
            "flavors": [[flavor, len(list(run))]
                        for flavor, run in itertools.groupby(self.flavors)],
            "names": list(self.names.items()), "labels": list(self.labels.items()),
            "index": self.index, "multi": self.is_multi,
            "traits": list(self.traits.items()), "header": self.header,
            "multi_header": self.has_levels, "levels": self.levels, "attrs": self.attrs}
        return json.dumps(
            {"python": 2, **{key: value for key, value in parts.items() if value}},
            separators=(",", ":"))


def spec_flavor(spec: str) -> str:
    spec = spec.removeprefix("category|")
    if spec in ("object", "str", "string") or spec.startswith("string["):
        return spec
    if spec.startswith(("Int", "UInt", "Float", "boolean")):
        return "masked"
    return "dateutil" if "dateutil/" in spec else ""


def parse_note(found: Any, column_count: int) -> Note:
    runs = found["types" if found["python"] == 1 else "flavors"]
    if sum(count for _, count in runs) > column_count or not all(
            count > 0 for _, count in runs):
        raise ValueError("the note describes other columns")
    each = [str(name) for name, count in runs for _ in range(count)]
    each += [""] * (column_count - len(each))  # columns that were added later
    note = Note(each, dict(found.get("names", ())), dict(found.get("labels", ())),
                min(int(found.get("index", 0)), column_count),
                found.get("multi", False), dict(found.get("traits", ())),
                found.get("header", []), found.get("multi_header", False),
                found.get("levels", []), True, [""] * column_count)
    note.attrs = [[[owner, key], one] for (owner, key), one in found.get("attrs", ())]
    if found["python"] == 1:
        note.flavors, note.specs = list(map(spec_flavor, each)), each
        note.categories = dict(found.get("categories", ()))
        if found.get("freq") and note.index == 1:
            note.traits[0] = {"freq": found["freq"]}
    return note


def read_note(text: str, column_count: int) -> Note:
    """An empty note if another program wrote it, or if it does not fit the file."""
    if '"python"' in text:
        with contextlib.suppress(ValueError, KeyError, TypeError):
            return parse_note(json.loads(text), column_count)
    return Note([""] * column_count, specs=[""] * column_count,
                attrs=read_arrow_attrs(text))


def make_note(columns: list[Column], labels: list[Any], index: int) -> Note:
    """`labels` are those of the frame, before each got a name of its own."""
    note = Note([column.flavor for column in columns], index=index)
    for i, (column, label) in enumerate(zip(columns, labels)):
        packed = pack_label(label)
        if isinstance(packed, dict):
            note.labels[i] = packed
        elif column.name != packed:
            note.names[i] = packed
        if column.traits:
            note.traits[i] = column.traits
    return note


# ---- text tables ------------------------------------------------------------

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
