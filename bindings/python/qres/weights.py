"""weights.py: converts a model's nested weights to arrays and files, and back.

A swarm created with --vector averages one vector: see flatten(). A swarm created with
--model uses the arrays and the order of spec/projection.md 1: see SharedArrays.
"""

from __future__ import annotations

import numbers
import os
import re
import zipfile
import zlib
from collections import OrderedDict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import (
    DataError,
    FileError,
    FileTakenError,
    MissingFileError,
    UsageError,
    notify,
)

Array = NDArray[Any]
Vector = NDArray[np.float64]
Keys = tuple[Any, ...]  # the dict keys and list indices that lead to an entry

STATISTICS = ("running_mean", "running_var", "moving_mean", "moving_variance")


def is_tensor(value: Any) -> bool:
    """Recognises a PyTorch tensor without importing PyTorch."""
    return hasattr(value, "new_tensor") and hasattr(value, "detach")


def is_integer_array(value: Any) -> bool:
    if is_tensor(value):
        return not (value.is_floating_point() or value.is_complex())
    return isinstance(value, np.ndarray) and value.dtype.kind in "biu"


def describe(keys: Keys) -> str:
    return "weights" + "".join(f"[{key!r}]" for key in keys)


def entries(value: Any, keys: Keys = ()) -> Iterator[tuple[Keys, Any]]:
    """Yields all entries except booleans and integer arrays, which stay local."""
    if isinstance(value, Mapping):
        # Members may fill a dict in different orders, so its own order is not used.
        for key in sorted(value, key=str):
            yield from entries(value[key], (*keys, key))
    elif isinstance(value, (list, tuple)):
        for index, item in enumerate(value):
            yield from entries(item, (*keys, index))
    elif not (is_integer_array(value) or isinstance(value, (bool, np.bool_))):
        yield keys, value


def replace_entries(value: Any, new: Mapping[Keys, Any], keys: Keys = ()) -> Any:
    """Returns a copy of `value` with the entries in `new`."""
    if isinstance(value, Mapping):
        kind = OrderedDict if isinstance(value, OrderedDict) else dict
        copy = kind((key, replace_entries(item, new, (*keys, key)))
                    for key, item in value.items())
        if kind is OrderedDict and hasattr(value, "_metadata"):
            vars(copy)["_metadata"] = value._metadata  # read by load_state_dict()
        return copy
    if isinstance(value, (list, tuple)):
        items = [replace_entries(item, new, (*keys, index))
                 for index, item in enumerate(value)]
        make = getattr(value, "_make", tuple)  # keeps the type of a named tuple
        return items if isinstance(value, list) else make(items)
    if keys in new:
        return new[keys]
    if is_tensor(value):
        return value.detach().clone()
    return value.copy() if isinstance(value, np.ndarray) else value


def to_array(value: Any, keys: Keys) -> Array:
    """Returns an entry as a finite floating-point array, which may share its memory."""
    if is_tensor(value):
        try:
            array = np.asarray(value.detach().cpu().numpy())
        except TypeError:  # NumPy lacks bfloat16
            array = np.asarray(value.detach().cpu().double().numpy())
    elif isinstance(value, (np.ndarray, np.floating)):
        array = np.asarray(np.ma.filled(value, np.nan) if value.dtype.kind == "f"
                           else value)
    elif isinstance(value, numbers.Real):
        try:
            array = np.array(float(value))
        except OverflowError:
            array = np.array(np.inf)
    else:
        remedy = ("pass its state_dict()" if hasattr(value, "state_dict") else
                  "expected a number, an array, or a list, tuple or dict of them")
        raise UsageError(f"{describe(keys)} has type {type(value).__name__}: {remedy}")
    if array.dtype.kind != "f":
        raise UsageError(f"{describe(keys)} has dtype {array.dtype}: expected floating "
                         "point; convert it or leave it out")
    if not np.isfinite(array).all():
        position = tuple(np.argwhere(~np.isfinite(array))[0]) if array.ndim else ()
        where = f"[{', '.join(map(str, position))}]" if position else ""
        raise UsageError(f"{describe(keys)}{where} is {array[position]}: expected a "
                         "finite number; check whether training has diverged")
    return array


def from_array(array: Array, like: Any) -> Any:
    """Copies an array into the type of `like`, rounding to nearest even."""
    if is_tensor(like):
        return like.new_tensor(array.astype(np.float64))
    if isinstance(like, np.ndarray):
        return array.astype(like.dtype)
    return type(like)(array) if isinstance(like, np.floating) else float(array)


def concatenate(arrays: Sequence[Array]) -> Vector:
    return np.concatenate([np.zeros(0), *(array.ravel() for array in arrays)],
                          dtype=np.float64)


def flatten(weights: Any) -> Vector:
    """Returns all weights as one vector, arrays in row-major order."""
    return concatenate([to_array(value, keys) for keys, value in entries(weights)])


def unflatten(vector: Vector, like: Any) -> Any:
    """Inverts flatten(like)."""
    new, end = {}, 0
    for keys, value in entries(like):
        shape = tuple(getattr(value, "shape", ()))
        start, end = end, end + int(np.prod(shape))
        new[keys] = from_array(vector[start:end].reshape(shape), value)
    return replace_entries(like, new)


def sort_key(name: str) -> tuple[bytes, bytes]:
    padded = re.sub(rb"[0-9]+", lambda digits: digits[0].zfill(20), name.encode())
    return re.sub(rb"[./]", b"\1", padded), name.encode()


class SharedArrays:
    """The arrays of a model that a projection covers, in their specified order.

    A tensor that appears under several names, as tied weights do, counts once.
    """

    def __init__(self, weights: Any) -> None:
        found: dict[str, tuple[Keys, Any]] = {}
        for keys, value in entries(weights):
            name = ".".join(map(str, keys))
            if name in found:
                raise UsageError(f"{describe(found[name][0])} and {describe(keys)} "
                                 f"both have the name {name!r}; rename one of them")
            if not (isinstance(value, numbers.Integral)
                    or re.split("[./]", name)[-1] in STATISTICS):
                found[name] = keys, value
        self.names: list[str] = []
        self.arrays: list[Array] = []
        self._weights = weights
        self._places: dict[object, list[tuple[Keys, Any]]] = {}
        for name in sorted(found, key=sort_key):
            self._add(name, *found[name])
        self.size = sum(array.size for array in self.arrays)

    def _add(self, name: str, keys: Keys, value: Any) -> None:
        array = to_array(value, keys)
        if array.itemsize > 8 or (is_tensor(value)
                                  and value.element_size() != array.itemsize):
            raise UsageError(f"{describe(keys)} has dtype {value.dtype}: expected "
                             "float16, float32 or float64; convert it to float32")
        identity = ((value.device, value.data_ptr(), value.shape, value.stride())
                    if is_tensor(value) and array.size else name)
        if identity not in self._places:
            self.names.append(name)
            self.arrays.append(array)
        self._places.setdefault(identity, []).append((keys, value))

    def check_layout(self, arrays: Sequence[Array]) -> None:
        """Requires that this model can hold the values of `arrays` exactly."""
        if len(arrays) != len(self.arrays):
            raise UsageError(
                f"got {len(self.arrays)} shared arrays, but the initial weights have "
                f"{len(arrays)}; use the same model throughout")
        for index, places in enumerate(self._places.values()):
            own, other = self.arrays[index], arrays[index]
            if own.shape != other.shape or own.itemsize < other.itemsize:
                raise UsageError(
                    f"{describe(places[0][0])} is {own.dtype} with shape {own.shape}, "
                    f"but the initial weights have {other.dtype} with shape "
                    f"{other.shape}; use the same model throughout")

    def replace(self, arrays: Sequence[Array]) -> Any:
        """Returns a copy of the model with the values of `arrays`."""
        self.check_layout(arrays)
        new = {}
        for index, places in enumerate(self._places.values()):
            value = from_array(arrays[index], places[0][1])
            new.update({keys: value for keys, _ in places})
        return replace_entries(self._weights, new)


def save_weights(path: str | os.PathLike[str], weights: Any, *,
                 replace: bool = False) -> None:
    """Writes a model's initial weights to an .npz file for `qres swarm init --model`.

    Args:
        path: The file to write.
        weights: As for `Swarm.average`. Entries that stay local are not written.
        replace: Whether to overwrite an existing file. A swarm's model cannot be
            rebuilt without its initial weights.

    Raises:
        UsageError: There are no floating-point weights, or one is not finite.
        FileError: The file exists or cannot be written.
    """
    shared = SharedArrays(weights)
    if shared.size == 0:
        raise UsageError("got 0 weights: expected floating-point arrays")
    if os.path.splitext(path)[1].lower() not in ("", ".npz", ".zip", ".tmp"):
        notify(f"{path}: written in the .npz format, despite its extension")
    try:
        # numpy.savez() would mistake an array named "file" for its own parameter.
        with zipfile.ZipFile(path, "w" if replace else "x") as archive:
            for index, array in enumerate(shared.arrays):
                name = f"{shared.names[index] or 'arr_0'}.npy"
                with archive.open(name, "w", force_zip64=True) as member:
                    np.save(member, array.astype(f"<f{array.itemsize}", order="C"))
    except FileExistsError:
        raise FileTakenError(
            f"{path}: file exists; pass replace=True to overwrite it") from None
    except OSError as failure:
        raise FileError(f"{path}: cannot write: {failure.strerror}") from None


def load_weights(path: str | os.PathLike[str], like: Any = None) -> Any:
    """Reads the weights in an .npz file, usually for `Swarm.start`.

    Args:
        path: A file written by `save_weights` or `numpy.savez`.
        like: A model with the same layout, such as a `state_dict`. The result has its
            structure, dtypes and local entries. Without it, the result is a dict of
            NumPy arrays.

    Raises:
        UsageError: `like` has a different layout.
        DataError: The file is not a valid .npz file.
        FileError: The file cannot be read.
    """
    try:
        with open(path, "rb") as file, np.lib.npyio.NpzFile(file) as archive:
            arrays = dict(archive)
        if not all(isinstance(array, np.ndarray) for array in arrays.values()):
            raise ValueError("a member is not an array")
    except OSError as failure:
        kind = MissingFileError if isinstance(failure, FileNotFoundError) else FileError
        raise kind(f"{path}: cannot read: {failure.strerror}") from None
    except (ValueError, EOFError, RuntimeError, zipfile.BadZipFile, zlib.error) as bad:
        raise DataError(f"{path}: not a valid .npz file ({bad}); write it with "
                        "qres.save_weights()") from None
    if like is None:
        return arrays
    return SharedArrays(like).replace(SharedArrays(arrays).arrays)
