"""attributes.py: the `attrs` of pandas and xarray, as the note of a file holds them.

Each is a pair [[column, key], value]; see spec/inference.md 9.1.
"""

import contextlib
import json
from collections.abc import Sequence
from typing import Any, Optional

import numpy as np

from .arrow import origin_item
from .errors import notify
from .labels import pack_value, unpack_label

Attributes = Sequence[list[Any]]
ARROW_KEY = "@PANDAS_ATTRS"  # as in the Parquet files of pandas
PAIRS_KEY = "@qres.attrs"  # all pairs, if that key cannot express them


def pack_nested(value: Any) -> Any:
    if isinstance(value, dict):
        return {"dict": [pack_nested(list(pair)) for pair in value.items()]}
    if isinstance(value, (list, tuple)):
        items = list(map(pack_nested, value))
        return items if isinstance(value, list) else {"tuple": items}
    if isinstance(value, (np.ndarray, np.generic)) and value.dtype.kind in "biufUmM":
        plain = value.astype("i8") if value.dtype.kind in "mM" else value
        return {"numpy": [pack_nested(plain.tolist()), value.dtype.str]}
    packed = pack_value(value)
    json.dumps(packed)  # fails for a long double
    return packed


def unpack_nested(pandas: Any, packed: Any) -> Any:
    if isinstance(packed, list):
        return [unpack_nested(pandas, one) for one in packed]
    if isinstance(packed, dict):
        (kind, value), = packed.items()
        if kind == "numpy":
            return np.array(*value)[()]
        if kind in ("dict", "tuple"):
            items = unpack_nested(pandas, value)
            return dict(items) if kind == "dict" else tuple(items)
    return unpack_label(pandas, packed)


def pack_attrs(attrs: dict[Any, Any], column: Optional[str] = None) -> list[list[Any]]:
    pairs = []
    for key, value in attrs.items():
        try:
            pairs.append([[column, pack_value(key)], pack_nested(value)])
        except (TypeError, RecursionError):
            notify(f"the attribute {key!r} of type {type(value).__name__} is not "
                   "stored; use strings, numbers, timestamps, arrays, lists and dicts")
    return pairs


def unpack_attrs(pandas: Any, pairs: Attributes,
                 column: Optional[str] = None) -> dict[Any, Any]:
    return {unpack_label(pandas, key): unpack_nested(pandas, value)
            for (owner, key), value in pairs if owner == column}


def unite_attrs(known: Attributes, new: Attributes) -> tuple[Attributes, list[str]]:
    """Adds the new keys. Also returns the keys whose new values were left out."""
    united = {json.dumps(pair[0]): pair for pair in known}
    differing = [str(pair[0][1]) for pair in new if json.dumps(pair) != json.dumps(
        united.setdefault(json.dumps(pair[0]), pair))]
    return list(united.values()), differing


def read_arrow_attrs(note: str) -> Attributes:
    """Those of a frame that was written as an Arrow table or from Parquet."""
    with contextlib.suppress(ValueError, KeyError, TypeError, AttributeError):
        if text := origin_item(note, PAIRS_KEY):
            return [[[owner, key], one] for (owner, key), one in json.loads(text)]
        if text := origin_item(note, ARROW_KEY):
            return pack_attrs(json.loads(text))
        if text := origin_item(note, "@pandas"):
            return pack_attrs(json.loads(text)["attributes"])
    return ()


def as_json(packed: Any) -> Any:
    """Without the types that JSON lacks; timestamps become strings."""
    if isinstance(packed, list):
        return list(map(as_json, packed))
    if not isinstance(packed, dict):
        return packed
    (kind, value), = packed.items()
    if kind == "dict":
        return {str(key): one for key, one in as_json(value)}
    if kind == "numpy" and value[1][1] in "mM":
        return np.array(*value).astype(str).tolist()
    return value[0] if kind in ("numpy", "timestamp") else as_json(value)


def arrow_note(note: bytes, pairs: Attributes) -> bytes:
    """The note from which the library makes the metadata of an Arrow schema."""
    attrs = {str(key): as_json(value) for (owner, key), value in pairs if owner is None}
    items = note.split(b";") if note.startswith(b"arrow;") else [b"arrow"]
    known = [item.partition(b"=")[0].decode("latin-1") for item in items]
    if not pairs or len(items) > 1 and PAIRS_KEY not in known:
        return note
    from urllib.parse import quote  # see origin_item
    added = {ARROW_KEY: json.dumps(attrs)}
    if pack_attrs(attrs) != list(pairs):
        added[PAIRS_KEY] = json.dumps(pairs, separators=(",", ":"))
    return b";".join(
        [item for item, key in zip(items, known) if key not in (ARROW_KEY, PAIRS_KEY)]
        + [f"{key}={quote(text)}".encode() for key, text in added.items()])
