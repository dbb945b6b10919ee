"""weights.py: converts a model's nested weights to arrays and files, and back.

A swarm created with --vector averages one vector: see flatten(). A swarm created with
--model uses the arrays and the order of spec/projection.md 1: see SharedArrays.
"""

from __future__ import annotations

import functools
import numbers
import os
import re
import sys
import zipfile
import zlib
from collections import OrderedDict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, Union

import numpy as np
from numpy.typing import NDArray

from .array_roles import Role, is_unnamed, named_statistic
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
Selection = Union[str, int, Iterable[Union[str, int]]]

# The comments of an .npz file's members.
MARKS = {b"qres local": Role.LOCAL, b"qres frozen": Role.FROZEN}
STATISTIC_MARK = b"qres statistic"
BFLOAT16_MAX = np.float32((2 - 2.0**-7) * 2.0**127)


def is_tensor(value: Any) -> bool:
    """Recognises a PyTorch tensor without importing PyTorch."""
    return hasattr(value, "new_tensor") and hasattr(value, "detach")


def is_jax_array(value: Any) -> bool:
    return isinstance(value, getattr(sys.modules.get("jax"), "Array", ()))


def is_bfloat16(value: Any) -> bool:
    dtype = getattr(value, "dtype", None)
    return getattr(dtype, "kind", "V") == "V" and str(dtype).endswith("bfloat16")


def round_to_bfloat16(array: Array) -> Array:
    """Returns the nearest finite bfloat16 values, ties to even, as float32."""
    clamped = np.clip(np.atleast_1d(array), -BFLOAT16_MAX, BFLOAT16_MAX)
    bits = clamped.astype(np.float32, copy=False).view(np.uint32)
    bits += (bits >> 16 & 1) + 0x7FFF
    bits &= 0xFFFF0000
    return np.asarray(bits.view(np.float32).reshape(array.shape))


def is_integer_array(value: Any) -> bool:
    if is_tensor(value):
        return not (value.is_floating_point() or value.is_complex())
    return ((isinstance(value, np.ndarray) or is_jax_array(value))
            and getattr(value.dtype, "kind", "") in ("b", "i", "u"))


def no_weights(weights: Any) -> UsageError:
    if isinstance(weights, (list, tuple)) and not weights:
        return UsageError(
            "got 0 weights: the list is empty, as from a Flower client that inherits "
            "get_parameters from NumPyClient; save the model's own weights, such as "
            "[t.numpy() for t in model.state_dict().values()] or model.get_weights()")
    return UsageError("got 0 weights: expected floating-point arrays; integer arrays "
                      "stay local")


def describe(keys: Keys) -> str:
    return "weights" + "".join(f"[{key!r}]" for key in keys)


def leaves(value: Any, keys: Keys = ()) -> Iterator[tuple[Keys, Any]]:
    if isinstance(value, Mapping):
        # Members may fill a dict in different orders, so its own order is not used.
        for key in sorted(value, key=str):
            yield from leaves(value[key], (*keys, key))
    elif isinstance(value, (list, tuple)):
        for index, item in enumerate(value):
            yield from leaves(item, (*keys, index))
    elif value is not None or not keys:  # in a JAX pytree, None is an empty branch
        yield keys, value


def entries(weights: Any) -> Iterator[tuple[Keys, Any]]:
    """Yields all entries except booleans, integer arrays and JAX's random keys."""
    return ((keys, value) for keys, value in leaves(weights)
            if not (is_integer_array(value) or isinstance(value, (bool, np.bool_))
                    or (is_jax_array(value) and value.dtype.name.startswith("key<"))))


def replace_entries(value: Any, new: Mapping[Keys, Any], keys: Keys = ()) -> Any:
    """Returns a copy of `value` with the entries in `new`."""
    if isinstance(value, Mapping):
        is_ordered = isinstance(value, OrderedDict) and not hasattr(value, "_qres_dict")
        kind = OrderedDict if is_ordered else dict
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


def to_array(value: Any, keys: Keys, finite: bool = True) -> Array:
    """Returns an entry as a floating-point array, which may share its memory.

    NumPy lacks bfloat16, which therefore becomes float32.
    """
    if is_tensor(value):
        try:
            array = np.asarray(value.detach().cpu().numpy())
        except TypeError:
            array = np.asarray(value.detach().cpu().float().numpy())
    elif is_bfloat16(value):
        array = np.asarray(value).astype(np.float32)
    elif is_jax_array(value):
        array = np.asarray(value)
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
    if finite and not np.isfinite(array).all():
        position = tuple(np.argwhere(~np.isfinite(array))[0]) if array.ndim else ()
        where = f"[{', '.join(map(str, position))}]" if position else ""
        raise UsageError(f"{describe(keys)}{where} is {array[position]}: expected a "
                         "finite number; check whether training has diverged")
    return array


def from_array(array: Array, like: Any) -> Any:
    """Copies an array into the type of `like`, rounding to nearest even."""
    if is_bfloat16(like):
        array = round_to_bfloat16(array)
    if is_tensor(like):
        native = array.dtype.newbyteorder("=")
        return like.new_tensor(array.astype(native, order="C", copy=False))
    if isinstance(like, np.ndarray):
        return array.astype(like.dtype)
    if is_jax_array(like):
        # Committing an array to a device would make jit compile its functions again.
        place = like.sharding if getattr(like, "committed", True) else None
        return sys.modules["jax"].device_put(array.astype(like.dtype), place)
    if is_bfloat16(like):
        return array.astype(like.dtype)[()]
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


@functools.lru_cache(maxsize=4096)
def sort_key(name: str) -> tuple[bytes, bytes]:
    padded = re.sub(rb"[0-9]+", lambda digits: digits[0].zfill(20), name.encode())
    return re.sub(rb"[./]", b"\1", padded), name.encode()


def selects(pattern: str, keys: Keys) -> bool:
    """Whether the pattern matches an array, or a layer that contains it."""
    name = ".".join(map(str, keys))
    return (name in (pattern, f"arr_{pattern}") or fnmatchcase(name, pattern)
            or fnmatchcase(name, f"{pattern}[./]*"))


def integer_items(weights: Any) -> dict[str, Array]:
    """Returns the integers of a list, without which its positions would shift."""
    items = (weights.items() if isinstance(weights, Mapping) else
             enumerate(weights) if isinstance(weights, (list, tuple)) else ())
    return {str(key): np.asarray(item.cpu() if is_tensor(item) else item)
            for key, item in items if is_unnamed(str(key))
            and (is_integer_array(item) or isinstance(item, np.integer))}


class SharedArrays:
    """The floating-point arrays of a model, in their specified order.

    A tensor that appears under several names, as tied weights do, counts once.
    Arrays that are named as statistics are included only on request.
    """

    def __init__(self, weights: Any, statistics: bool = False,
                 finite: bool = True) -> None:
        found: dict[str, tuple[Keys, Any]] = {}
        for keys, value in entries(weights):
            name = ".".join(map(str, keys))
            if name in found:
                raise UsageError(f"{describe(found[name][0])} and {describe(keys)} "
                                 f"both have the name {name!r}; rename one of them")
            if not (isinstance(value, numbers.Integral)
                    or (named_statistic(name) and not statistics)):
                found[name] = keys, value
        self.names: list[str] = []
        self.arrays: list[Array] = []
        self.in_bfloat16: set[int] = set()  # indices
        self._weights = weights
        self._places: dict[object, list[tuple[Keys, Any]]] = {}
        for name in sorted(found, key=sort_key):
            self._add(name, *found[name], finite)
        self.size = sum(array.size for array in self.arrays)

    @classmethod
    def matching(cls, weights: Any, count: int, finite: bool = True) -> SharedArrays:
        """Includes the named statistics if `count` arrays require them."""
        shared = cls(weights, False, finite)
        return shared if len(shared.arrays) >= count else cls(weights, True, finite)

    def _add(self, name: str, keys: Keys, value: Any, finite: bool) -> None:
        array = to_array(value, keys, finite)
        size = value.element_size() if is_tensor(value) else array.itemsize
        if size not in (2, 4, 8):
            raise UsageError(f"{describe(keys)} has dtype {value.dtype}: expected "
                             "bfloat16, float16, float32 or float64; convert it to "
                             "float32")
        identity = ((value.device, value.data_ptr(), value.shape, value.stride())
                    if is_tensor(value) and array.size else name)
        if identity not in self._places:
            if is_bfloat16(value):
                self.in_bfloat16.add(len(self.names))
            self.names.append(name)
            self.arrays.append(array)
        self._places.setdefault(identity, []).append((keys, value))

    def select(self, option: str, selection: Selection) -> set[str]:
        """Returns the names of the arrays that `local` or `frozen` selects."""
        is_single = isinstance(selection, str) or not isinstance(selection, Iterable)
        items: Any = [selection] if is_single else selection
        return {name for item in items for name in self._find(option, item)}

    def _find(self, option: str, item: Any) -> list[str]:
        if isinstance(item, bool) or not isinstance(item, (str, numbers.Integral)):
            raise UsageError(f"invalid {option} entry {item!r}: expected a name, a "
                             "pattern such as 'encoder.*', or a list index")
        pattern = str(item)
        if not isinstance(item, str) and isinstance(self._weights, (list, tuple)):
            index = int(item) + (len(self._weights) if item < 0 else 0)
            if str(index) in integer_items(self._weights):
                return []  # it stays local, but may lie within a range of indices
            pattern = str(index)
        names = [name for name, places in zip(self.names, self._places.values())
                 if any(selects(pattern, keys) for keys, _ in places)]
        if not names:
            raise UsageError(
                f"{option} entry {item!r} matches no floating-point array; their names "
                f"run from {self.names[0]!r} to {self.names[-1]!r}")
        return names

    def trained_statistics(self) -> dict[Keys, Any]:
        """Returns copies of the named statistics that differ from a new layer's."""
        found = {}
        for name, array, places in zip(self.names, self.arrays, self._places.values()):
            role = named_statistic(name)
            if role and (array != (1 if role is Role.VARIANCE else 0)).any():
                value = from_array(array, places[0][1])
                found.update({keys: value for keys, _ in places})
        return found

    def check_layout(self, arrays: Sequence[Array | None]) -> None:
        """Requires that this model can hold the values of `arrays`.

        It holds them exactly, except that bfloat16 stands for float32.
        """
        if len(arrays) != len(self.arrays):
            raise UsageError(
                f"got {len(self.arrays)} shared arrays, but the initial weights have "
                f"{len(arrays)}; use the same model throughout")
        for index, places in enumerate(self._places.values()):
            own, other = self.arrays[index], arrays[index]
            if other is not None and (own.shape != other.shape
                                      or own.itemsize < other.itemsize):
                raise UsageError(
                    f"{describe(places[0][0])} is {own.dtype} with shape {own.shape}, "
                    f"but the initial weights have {other.dtype} with shape "
                    f"{other.shape}; use the same model throughout")

    def replace(self, arrays: Sequence[Array | None]) -> Any:
        """Returns a copy of the model with those values that are not None."""
        self.check_layout(arrays)
        new = {}
        for own, array, places in zip(self.arrays, arrays, self._places.values()):
            value = from_array(own if array is None else array, places[0][1])
            new.update({keys: value for keys, _ in places})
        return replace_entries(self._weights, new)


class MarkedList(list[Any]):
    """A list that accepts attributes."""


def with_marks(weights: Any, marks: Mapping[str, Role],
               own_statistics: Mapping[Keys, Any]) -> Any:
    """Attaches both to a container, as PyTorch attaches its metadata."""
    if not marks and not own_statistics:
        return weights
    if isinstance(weights, list):
        weights = MarkedList(weights)
    elif isinstance(weights, tuple):  # it may be a named tuple
        kind = type(type(weights).__name__, (type(weights),), {})
        weights = tuple.__new__(kind, weights)
    elif not isinstance(weights, Mapping):
        raise UsageError("the only array is local or frozen: expected one to train")
    elif not isinstance(weights, OrderedDict):
        weights = OrderedDict(weights)
        if any(is_jax_array(value) for _, value in leaves(weights)):
            vars(weights)["_qres_dict"] = True  # for JAX, the two are different trees
    # Strings, because torch.load() refuses unknown classes.
    weights._qres_marks = {name: role.name for name, role in marks.items()}
    weights._qres_own_statistics = own_statistics
    return weights


def marks_of(weights: Any) -> dict[str, Role]:
    return {name: Role[role]
            for name, role in getattr(weights, "_qres_marks", {}).items()}


def with_own_statistics(weights: Any) -> Any:
    """Restores the trained statistics of the `like` that load_weights() received."""
    own = getattr(weights, "_qres_own_statistics", {})
    # The other entries are not copied, so that tied tensors stay tied.
    return replace_entries(weights, {**dict(entries(weights)), **own})


def save_weights(path: str | os.PathLike[str], weights: Any, *, replace: bool = False,
                 local: Selection = (), frozen: Selection = ()) -> None:
    """Writes a model to an .npz file, such as that for `qres swarm create --model`.

        qres.save_weights("initial.npz", model.state_dict(), frozen="encoder")

    Args:
        path: The file to write.
        weights: As for `Swarm.average`. Integer arrays are written only as items of
            a list, and bfloat16 as float32. The marks of a result of `load_weights`
            are kept.
        replace: Whether to overwrite an existing file. A swarm's model cannot be
            rebuilt without its initial weights.
        local: The arrays that each member keeps to itself: the name of an array or a
            layer, a pattern such as "*.bias", a list index, or several of these.
        frozen: The arrays that keep their initial bits on all members, in the same
            form. Neither kind costs traffic. The file records both, and a swarm
            refuses a member with other marks.

    Raises:
        UsageError: There are no weights to train, or one is not finite; an entry of
            `local` or `frozen` matches nothing, or an array is in both.
        FileError: The file exists or cannot be written.
    """
    shared = SharedArrays(weights, statistics=True)
    if shared.size == 0:
        raise no_weights(weights)
    kept, fixed = shared.select("local", local), shared.select("frozen", frozen)
    if kept & fixed:
        raise UsageError(f"array {min(kept & fixed)!r} is both local and frozen; "
                         "choose one")
    marks = {**marks_of(weights), **dict.fromkeys(kept, Role.LOCAL),
             **dict.fromkeys(fixed, Role.FROZEN)}
    if all(name in marks or named_statistic(name) for name in shared.names):
        raise UsageError("got 0 weights to train: every array is local, frozen or a "
                         "statistic")
    arrays = {**dict(zip(shared.names, shared.arrays)), **integer_items(weights)}
    if os.path.splitext(path)[1].lower() not in ("", ".npz", ".zip", ".tmp"):
        notify(f"{path}: written in the .npz format, despite its extension")
    try:
        # numpy.savez() would mistake an array named "file" for its own parameter.
        with zipfile.ZipFile(path, "w" if replace else "x") as archive:
            for name in sorted(arrays, key=sort_key):
                write_array(archive, name, arrays[name], marks.get(name))
    except FileExistsError:
        raise FileTakenError(
            f"{path}: file exists; pass replace=True to overwrite it") from None
    except OSError as failure:
        raise FileError(f"{path}: cannot write: {failure.strerror}") from None


def write_array(archive: zipfile.ZipFile, name: str, array: Array,
                mark: Role | None) -> None:
    info = zipfile.ZipInfo(f"{name or 'arr_0'}.npy")
    info.comment = next((text for text, role in MARKS.items() if role is mark),
                        STATISTIC_MARK if named_statistic(name) else b"")
    with archive.open(info, "w", force_zip64=True) as member:
        np.save(member, array.astype(array.dtype.newbyteorder("<"), order="C"))


def read_comments(archive: Any) -> dict[str, bytes]:
    comments = {info.filename.removesuffix(".npy"): info.comment
                for info in archive.zip.infolist() if info.comment.startswith(b"qres ")}
    for name, text in comments.items():
        if text not in (*MARKS, STATISTIC_MARK):
            raise ValueError(f"array {name!r} has the unknown mark {text!r}")
    return comments


def load_weights(path: str | os.PathLike[str], like: Any = None) -> Any:
    """Reads the weights in an .npz file, usually for `Swarm.start`.

    The result carries the file's local and frozen marks, which a copy of it loses.

    Args:
        path: A file written by `save_weights` or `numpy.savez`.
        like: A model with the same layout, such as a `state_dict`. The result has its
            structure, dtypes and local entries. Without it, the result is a dict of
            NumPy arrays. Named statistics of batch normalisation count as local
            unless `save_weights` wrote them or a swarm averaged them. Where they
            stay local, `Swarm.start` returns those that `like` has trained. Where
            `like` has bfloat16, the file's values are rounded to nearest even.

    Raises:
        UsageError: `like` has a different layout.
        DataError: The file is not a valid .npz file.
        FileError: The file cannot be read.
    """
    try:
        with open(path, "rb") as file, np.lib.npyio.NpzFile(file) as archive:
            arrays, comments = dict(archive), read_comments(archive)
        if not all(isinstance(array, np.ndarray) for array in arrays.values()):
            raise ValueError("a member is not an array")
    except OSError as failure:
        kind = MissingFileError if isinstance(failure, FileNotFoundError) else FileError
        raise kind(f"{path}: cannot read: {failure.strerror}") from None
    except (ValueError, EOFError, RuntimeError, zipfile.BadZipFile, zlib.error) as bad:
        raise DataError(f"{path}: not a valid .npz file ({bad}); write it with "
                        "qres.save_weights()") from None
    marks = {name: MARKS[text] for name, text in comments.items() if text in MARKS}
    if like is None:
        return with_marks(arrays, marks, {})
    stored = SharedArrays(arrays, statistics=any(map(named_statistic, comments)))
    target = SharedArrays.matching(like, len(stored.arrays))
    if len(target.arrays) != len(stored.arrays):  # `like` may have no statistics
        stored, target = SharedArrays(arrays), SharedArrays(like)
    weights = target.replace([
        None if marks.get(name) is Role.LOCAL
        or (named_statistic(name) and name not in comments) else array
        for name, array in zip(stored.names, stored.arrays)])
    marks = {own: marks[name] for own, name in zip(target.names, stored.names)
             if name in marks}
    return with_marks(weights, marks, target.trained_statistics())
