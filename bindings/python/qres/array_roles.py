"""array_roles.py: decides which arrays of a model are trained, averaged or left alone.

Spec: spec/projection.md 1.1 and 1.3.
"""

from __future__ import annotations

import enum
import functools
import hashlib
import re
import struct
from collections.abc import Mapping, Sequence
from itertools import groupby
from typing import Any

from numpy.typing import NDArray

Array = NDArray[Any]


class Role(enum.Enum):
    """The value is the array's prefix in the digest."""

    TRAINED = b""
    LOCAL = b"L"
    FROZEN = b"F"
    MEAN = b"M"
    VARIANCE = b"V"


class Statistics(enum.Enum):
    """How a swarm treats the statistics of batch normalisation."""

    LOCAL_IF_NAMED = enum.auto()
    LOCAL = enum.auto()
    AVERAGED = enum.auto()
    TRAINED = enum.auto()


STATISTICS = {"running_mean": Role.MEAN, "running_var": Role.VARIANCE,
              "moving_mean": Role.MEAN, "moving_variance": Role.VARIANCE}


@functools.lru_cache(maxsize=4096)
def named_statistic(name: str) -> Role | None:
    return STATISTICS.get(re.split("[./]", name)[-1])


def is_unnamed(name: str) -> bool:
    return re.fullmatch("(arr_)?[0-9]+", re.split("[./]", name)[-1]) is not None


def follows_scales(run: Sequence[Array], last: int) -> bool:
    """Scales, as of RMS normalisation, are positive; offsets and means rarely."""
    are_positive = [(array > 0).all() for array in run[last - 2:last]]
    return any(are_positive) if last == 2 else all(are_positive)


def find_variances(run: Sequence[Array]) -> list[int]:
    """Keras and PyTorch both list a layer as scale, offset, mean and variance."""
    new_layer = (1, 0, 0, 1) if len(run) > 2 else (0, 1)
    found = [last for last in range(len(new_layer) - 1, len(run))
             if all((run[last - back] == value).all()
                    for back, value in enumerate(reversed(new_layer)))]
    return found or [last for last in range(len(run) - 1, 1, -4)
                     if run[last].any() and (run[last] >= 0).all()
                     and not follows_scales(run, last)]


def unnamed_statistics(arrays: Mapping[str, Array]) -> dict[str, Role]:
    names = [name for name in arrays if is_unnamed(name)]
    found = {}
    for shape, group in groupby(names, lambda name: arrays[name].shape):
        run = list(group)
        if len(shape) == 1 and shape[0] > 0:
            for index in find_variances([arrays[name] for name in run]):
                found.update({run[index - 1]: Role.MEAN, run[index]: Role.VARIANCE})
    return found


def assign_roles(arrays: Mapping[str, Array], marks: Mapping[str, Role],
                 statistics: Statistics) -> list[Role]:
    """Returns the role of each floating-point array; they must be sorted."""
    unnamed = ({} if statistics is Statistics.LOCAL_IF_NAMED
               else unnamed_statistics(arrays))
    roles = []
    for name in arrays:
        role = named_statistic(name) or unnamed.get(name)
        if role and statistics is not Statistics.AVERAGED:
            role = Role.TRAINED if statistics is Statistics.TRAINED else Role.LOCAL
        roles.append(marks.get(name) or role or Role.TRAINED)
    return roles


def digest(arrays: Mapping[str, Array], roles: Sequence[Role]) -> str:
    """Returns the digest of a model, in hexadecimal."""
    state = hashlib.sha256(b"qres weights 1")
    for (name, array), role in zip(arrays.items(), roles):
        if role is not Role.LOCAL:
            state.update(role.value + struct.pack(
                f"<BB{array.ndim}Q", array.itemsize, array.ndim, *array.shape))
            state.update(array.astype(f"<f{array.itemsize}", copy=False).tobytes())
        elif not named_statistic(name):
            state.update(role.value)
    return state.hexdigest()
