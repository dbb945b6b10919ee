"""batch_statistics.py: the scale on which a swarm averages means and variances.

Spec: spec/projection.md 5. Results equal those of batch_statistics.c bit for bit.
"""

from __future__ import annotations

import numpy as np

from .array_roles import Array, Role

KNEES = {Role.MEAN: 16.0, Role.VARIANCE: 2.0**-20}
OCTAVES_PER_UNIT = {Role.MEAN: 1, Role.VARIANCE: 16}
VALUE_MAX = 2.0**128
LEVEL_MAX = 150


def in_knees(role: Role, values: Array) -> Array:
    least = 0 if role is Role.VARIANCE else -VALUE_MAX
    return np.asarray(np.clip(values.astype(float), least, VALUE_MAX) / KNEES[role])


def to_level(x: Array) -> Array:
    fraction, exponent = np.frexp(np.abs(x) + 1)
    return np.asarray(np.copysign(2 * fraction + (exponent - 2), x))


def rebuild_statistic(role: Role, initial: Array, offset: Array) -> Array:
    """Returns the global values, whose weights in the projection are `offset`."""
    level = np.clip(to_level(in_knees(role, initial)) + offset * OCTAVES_PER_UNIT[role],
                    0 if role is Role.VARIANCE else -LEVEL_MAX, LEVEL_MAX)
    fraction, octave = np.modf(np.abs(level))
    size = (np.ldexp(1 + fraction, octave.astype(np.int32)) - 1) * KNEES[role]
    values = np.copysign(np.minimum(size, float(np.finfo(initial.dtype).max)), level)
    return np.asarray(np.where(offset == 0, initial, values), dtype=initial.dtype)


def statistic_change(role: Role, initial: Array, base: Array, trained: Array) -> Array:
    """Returns the change of the weights that stand for a statistic."""
    before, after = in_knees(role, base), in_knees(role, trained)
    change = to_level(after) - to_level(before)
    if role is Role.VARIANCE:
        # Tangents cancel at the members' arithmetic mean. Levels would cancel at the
        # geometric mean, which one member with a constant channel pulls to zero.
        tangent = np.ldexp(after - before, 1 - np.frexp(before + 1)[1])
        limited = np.minimum(tangent, np.maximum(change, 0) + 1)
        change = np.where(base == initial, change, limited)
    return np.asarray(change / OCTAVES_PER_UNIT[role])
