"""local_arrays.py: finds changes of local arrays that a script expects to share."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

import numpy as np

from .errors import UsageError, notify
from .weights import Array, Keys, describe, is_integer_array, is_tensor, leaves, name_of

NAMED_MAX = 5


def integer_arrays(weights: Any,
                   saved: Collection[str]) -> Iterator[tuple[Keys, Array]]:
    """Yields the integer and Boolean arrays, except scalar counters and `saved`."""
    for keys, value in leaves(weights):
        if is_integer_array(value) and name_of(keys) not in saved:
            array = np.asarray(value.cpu() if is_tensor(value) else value)
            if array.size != 1 or array.dtype.kind == "b":
                yield keys, array


class LocalArrays:
    """The initial values of those arrays. None stands for one that has been named."""

    def __init__(self) -> None:
        self._initial: dict[Keys, Array | None] = {}
        self._saved: Collection[str] | None = None

    def remember(self, weights: Any, saved: Collection[str] | None) -> None:
        """`saved` names the integer arrays in the file of an exact swarm."""
        self._saved = saved
        for keys, array in integer_arrays(weights, saved or ()):
            self._initial.setdefault(keys, array.copy())

    def check_changes(self, weights: Any) -> None:
        names = []
        for keys, array in integer_arrays(weights, self._saved or ()):
            initial = self._initial.setdefault(keys, array.copy())
            if initial is None or np.array_equal(array, initial):
                continue
            if self._saved is not None and array.dtype.kind != "b":
                raise UsageError(
                    f"training has changed {describe(keys)} ({array.dtype}), but the "
                    "swarm's file lacks this array, so it cannot be averaged; save the "
                    "model again with qres.save_weights(), with local= if each member "
                    "is to keep its own, and create a new swarm")
            self._initial[keys] = None
            names.append(f"{describe(keys)} ({array.dtype})")
        if len(names) > NAMED_MAX:
            names[NAMED_MAX:] = [f"and {len(names) - NAMED_MAX} more"]
        if names:
            notify("training has changed integer or Boolean arrays, which are not "
                   f"averaged, so each member keeps its own: {', '.join(names)}; to "
                   "average them, convert them to floating point, also in the initial "
                   "weights")
