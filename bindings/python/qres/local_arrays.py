"""local_arrays.py: names the integer arrays that a script may expect to be averaged."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import numpy as np

from .errors import notify
from .weights import Array, Keys, describe, is_integer_array, is_tensor, leaves

NAMED_MAX = 5


def integer_arrays(weights: Any) -> Iterator[tuple[Keys, Array]]:
    """Yields the integer and Boolean arrays, except scalar counters."""
    for keys, value in leaves(weights):
        if is_integer_array(value):
            array = np.asarray(value.cpu() if is_tensor(value) else value)
            if array.size != 1 or array.dtype.kind == "b":
                yield keys, array


class LocalArrays:
    """The initial values of those arrays. None stands for one that has been named."""

    def __init__(self) -> None:
        self._initial: dict[Keys, Array | None] = {}

    def remember(self, weights: Any) -> None:
        for keys, array in integer_arrays(weights):
            self._initial.setdefault(keys, array.copy())

    def warn_of_changes(self, weights: Any) -> None:
        names = []
        for keys, array in integer_arrays(weights):
            if keys not in self._initial:
                self._initial[keys] = array.copy()
            elif ((initial := self._initial[keys]) is not None
                  and not np.array_equal(array, initial)):
                self._initial[keys] = None
                names.append(f"{describe(keys)} ({array.dtype})")
        if len(names) > NAMED_MAX:
            names[NAMED_MAX:] = [f"and {len(names) - NAMED_MAX} more"]
        if names:
            notify("training has changed integer or Boolean arrays, which are not "
                   f"averaged, so each member keeps its own: {', '.join(names)}; to "
                   "average them, convert them to floating point, also in the initial "
                   "weights")
