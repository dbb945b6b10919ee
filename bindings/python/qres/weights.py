"""weights.py: converts a model's weights to one vector and back."""

from __future__ import annotations

import numbers
from collections import OrderedDict
from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import UsageError

Vector = NDArray[np.float64]


def is_tensor(value: Any) -> bool:
    """Recognises a PyTorch tensor without importing PyTorch."""
    return hasattr(value, "new_tensor") and hasattr(value, "detach")


def sorted_keys(mapping: Mapping[Any, Any]) -> list[Any]:
    """Members may fill a dict in different orders, so its own order is not used."""
    return sorted(mapping, key=str)


def convert_leaf(value: Any, path: str) -> Vector:
    """Returns a number, an array or a tensor as an array of the same shape."""
    if is_tensor(value):
        if value.is_floating_point():
            return np.asarray(value.detach().cpu().double().numpy(), dtype=np.float64)
    elif isinstance(value, np.ndarray):
        if value.dtype.kind == "f":
            return np.asarray(np.ma.filled(value, np.nan), dtype=np.float64)
    elif isinstance(value, numbers.Real) and not isinstance(value, bool):
        try:
            return np.array(float(value))
        except OverflowError:
            return np.array(np.inf)
    else:
        raise UsageError(f"{path} has type {type(value).__name__}: expected a number, "
                         "a floating-point array, or a list, tuple or dict of them")
    raise UsageError(f"{path} has dtype {value.dtype}: expected floating point; "
                     "convert it, or leave it out if it is a counter")


def leaves(value: Any, path: str) -> Iterator[Vector]:
    if isinstance(value, Mapping):
        for key in sorted_keys(value):
            yield from leaves(value[key], f"{path}[{key!r}]")
    elif isinstance(value, (list, tuple)):
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[{index}]")
    else:
        array = convert_leaf(value, path)
        if not np.isfinite(array).all():
            position = tuple(np.argwhere(~np.isfinite(array))[0]) if array.ndim else ()
            where = f"[{', '.join(map(str, position))}]" if position else ""
            raise UsageError(f"{path}{where} is {array[position]}: expected a finite "
                             "number; check whether training has diverged")
        yield array.ravel()


def flatten(weights: Any) -> Vector:
    """Returns all weights as one vector, arrays in row-major order."""
    return np.concatenate([np.zeros(0), *leaves(weights, "weights")])


def unflatten(vector: Vector, like: Any) -> Any:
    """Inverts flatten(like). Conversion to a narrower type rounds to nearest even."""
    offset = 0

    def restore(value: Any) -> Any:
        nonlocal offset
        if isinstance(value, Mapping):
            restored = {key: restore(value[key]) for key in sorted_keys(value)}
            kind = OrderedDict if isinstance(value, OrderedDict) else dict
            return kind((key, restored[key]) for key in value)
        if isinstance(value, list):
            return [restore(item) for item in value]
        if isinstance(value, tuple):
            make = getattr(value, "_make", tuple)  # keeps the type of a named tuple
            return make([restore(item) for item in value])
        shape = tuple(getattr(value, "shape", ()))
        start, offset = offset, offset + int(np.prod(shape))
        array = vector[start:offset].reshape(shape)
        if is_tensor(value):
            return value.new_tensor(array)
        if isinstance(value, np.ndarray):
            return array.astype(value.dtype)
        return type(value)(array) if isinstance(value, np.floating) else float(array)

    return restore(like)
