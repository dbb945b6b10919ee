"""rounding_check.py: detects weights that are too small for their block's rounding.

A block of a change shares one scale (spec/change.md). Small weights beside large
changes are common, and harmless if the loss hardly depends on them. They matter if
training returns them to the same small value whenever rounding has displaced them.
"""

from __future__ import annotations

import numpy as np

from .array_roles import Array

BLOCK = 32  # coefficients that share a scale
CHECKED_STEPS = 32
RESTORED_MIN = 4  # fewer may be chance


class RoundingCheck:
    """Follows the first changes of a model that has one coefficient per weight."""

    def __init__(self, bits: int, buckets: Array) -> None:
        self.steps_left = CHECKED_STEPS if 2 <= bits <= 8 else 0
        self._levels = 2 ** (bits - 1) - 1
        self._buckets = buckets
        self._small: Array = np.zeros(0, dtype=int)  # indices, as of the last step
        self._last: list[Array] = [np.zeros(0)] * 3  # their base, value and spacing
        self._displaced = 0
        self._restored = 0

    def finds_harm(self, base: Array, trained: Array, change: Array) -> bool:
        """Accepts a step's weights and coefficients. Returns True at most once."""
        peaks = np.maximum.reduceat(np.abs(change), np.arange(0, len(change), BLOCK))
        spacing = (peaks / self._levels)[self._buckets[:len(base)] // BLOCK]
        self._count_restored(*(each[self._small] for each in (base, trained, spacing)))
        self._small = self._find_small(np.abs(trained), spacing)
        self._last = [each[self._small] for each in (base, trained, spacing)]
        is_harmful = self._restored >= max(RESTORED_MIN, self._displaced / 2)
        self.steps_left = 0 if is_harmful else self.steps_left - 1
        return is_harmful

    def _find_small(self, sizes: Array, spacing: Array) -> Array:
        """Returns the weights far below their spacing, unless chance explains them."""
        for ratio in 8, 64:
            small = np.flatnonzero((sizes > 0) & (sizes < spacing / ratio))
            expected = 2 * len(sizes) / (self._levels * ratio)  # if normal, with mean 0
            if len(small) > 3 * expected + 2:
                return small
        return small[:0]

    def _count_restored(self, base: Array, trained: Array, spacing: Array) -> None:
        last_base, wanted, last_spacing = self._last
        error = np.abs(base - wanted)
        displaced = ((base != last_base) & (error > 2 * np.abs(wanted))
                     & (error < last_spacing)  # more is the work of other members
                     & (spacing > last_spacing / 2))  # or the error is dying away
        restored = displaced & (np.abs(trained - wanted) < np.abs(wanted) / 4)
        self._displaced += int(displaced.sum())
        self._restored += int(restored.sum())
