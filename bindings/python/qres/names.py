"""names.py: column names as a file stores them and as a table lists them.

A file has unique, non-empty names without NUL. A frame's labels that do not fit these
rules are stored under a substitute, and the note has the original.
"""

from collections.abc import Iterable, Sequence
from typing import Any, Optional

NAMES_MAX = 1 << 19  # bytes; half of a file's limit, which includes units


def decode(data: bytes) -> str:
    """A name that a program wrote may not be UTF-8; its other bytes are escaped."""
    return data.decode("utf-8", "backslashreplace")


def make_unique(preferred: Sequence[Optional[str]],
                fallbacks: Sequence[str]) -> list[str]:
    """Gives each preferred name to its first column; others get "a", "a_2", ..."""
    owners = {name: i for i, name in reversed(list(enumerate(preferred)))
              if name is not None}
    taken = set(owners)
    found = []
    for i, (name, fallback) in enumerate(zip(preferred, fallbacks)):
        if name is None or owners[name] != i:
            name, count = fallback, 1
            while name in taken:
                count += 1
                name = f"{fallback}_{count}"
            taken.add(name)
        found.append(name)
    return found


def shorten(names: list[str]) -> list[str]:
    """Truncates the long names if a file cannot hold all of them."""
    if sum(len(name.encode()) for name in names) <= NAMES_MAX:
        return names
    share = max(NAMES_MAX // len(names), 16)
    return [name if len(name.encode()) <= share else
            name.encode()[:share - 8].decode("utf-8", "ignore") + f"~{i}"
            for i, name in enumerate(names)]


def stored_names(labels: Iterable[Any], index: int = 0) -> list[str]:
    """Names for a file. The first `index` labels are a frame's index."""
    preferred: list[Optional[str]] = []
    fallbacks = []
    for i, label in enumerate(labels):
        text = "index" if i < index else ""
        if label is not None:
            text = str(label).replace("\0", "")
        text = text.encode("utf-8", "backslashreplace").decode() or f"c{i + 1}"
        preferred.append(text if isinstance(label, str) and text == label else None)
        fallbacks.append(text)
    return shorten(make_unique(preferred, fallbacks))


def listed_names(stored: Sequence[bytes], labels: dict[int, Any]) -> list[str]:
    """Unique names for a table: the original label wherever it is a string."""
    decoded = [decode(name) for name in stored]
    preferred = [labels.get(i, text if text.encode() == name else None)
                 for i, (name, text) in enumerate(zip(stored, decoded))]
    return make_unique([name if isinstance(name, str) else None
                        for name in preferred], decoded)
