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
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, Union

import numpy as np
from numpy.typing import NDArray

from .array_roles import Array as Array
from .array_roles import Role, is_unnamed, named_statistic
from .errors import (
    DataError,
    FileError,
    FileTakenError,
    MissingFileError,
    UsageError,
    notify,
)

Vector = NDArray[np.float64]
Keys = tuple[Any, ...]  # the dict keys and list indices that lead to an entry
Selection = Union[str, int, Iterable[Union[str, int]]]

# The comments of an .npz file's members.
LOCAL_MARK, FROZEN_MARK = "qres local", "qres frozen"
STATISTIC_MARK, BFLOAT16_MARK = "qres statistic", "qres bfloat16"
MARKS = {LOCAL_MARK: Role.LOCAL, FROZEN_MARK: Role.FROZEN}
BFLOAT16 = "bfloat16"  # other types have the names that NumPy gives them
UNSAVED = "unsaved"  # as the type of an integer array that a file lacks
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


def convert(array: Array, kind: str, keys: Keys) -> Array:
    """Rounds to a type, ties to even. The result for bfloat16 is float32."""
    if kind == BFLOAT16 or np.dtype(kind).kind == "f":
        high = float(BFLOAT16_MAX if kind == BFLOAT16 else np.finfo(kind).max)
        low = -high
    else:
        low, high = np.iinfo(kind).min, np.iinfo(kind).max
        array = np.asarray(np.rint(array)) if array.dtype.kind == "f" else array
    for index in (array.argmin(), array.argmax()) if array.size else ():  # or a NaN
        if not low <= array.flat[index].item() <= high:
            where = list(map(int, np.unravel_index(index, array.shape))) or ""
            raise UsageError(
                f"{describe(keys)}{where} is {array.flat[index]}: expected a finite "
                f"number in the range of {kind}; check whether training has diverged")
    if kind != BFLOAT16:
        return array.astype(kind, copy=False)
    single = array.astype(np.float32, copy=False)
    if array.itemsize > single.itemsize:  # rounding to odd keeps the next one correct
        bits = single.view(np.uint32) - (np.abs(single) > np.abs(array))
        single = np.asarray(bits | (single != array), np.uint32).view(np.float32)
    return round_to_bfloat16(single)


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
                      "stay local unless steps are exact")


def describe(keys: Keys) -> str:
    return "weights" + "".join(f"[{key!r}]" for key in keys)


def name_of(keys: Keys) -> str:
    return ".".join(map(str, keys))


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


def entries(weights: Any, integers: Collection[str] = ()) -> Iterator[tuple[Keys, Any]]:
    """Omits booleans, JAX's random keys, and integer arrays that are not named."""
    return ((keys, value) for keys, value in leaves(weights)
            if not ((is_integer_array(value) and name_of(keys) not in integers)
                    or isinstance(value, (bool, np.bool_))
                    or (is_jax_array(value) and value.dtype.name.startswith("key<"))))


def integer_entries(weights: Any) -> dict[str, Any]:
    """Returns the integers and integer arrays by name, in order, without booleans."""
    found = {name_of(keys): value for keys, value in leaves(weights)
             if (is_integer_array(value) or isinstance(value, numbers.Integral))
             and "bool" not in str(getattr(value, "dtype", type(value)))}
    return {name: found[name] for name in sorted(found, key=sort_key)}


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


def to_array(value: Any, keys: Keys, finite: bool = True, kinds: str = "f") -> Array:
    """Returns an entry as an array of one of these kinds, which may share its memory.

    NumPy lacks bfloat16, which therefore becomes float32.
    """
    if is_tensor(value):
        try:
            array = np.asarray(value.detach().cpu().numpy())
        except TypeError:
            array = np.asarray(value.detach().cpu().float().numpy())
    elif is_bfloat16(value):
        array = np.asarray(value).astype(np.float32)
    elif is_jax_array(value) or ("i" in kinds and isinstance(value, numbers.Integral)):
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
    if array.dtype.kind not in kinds:
        raise UsageError(f"{describe(keys)} has dtype {array.dtype}: expected floating "
                         "point; convert it or leave it out")
    if finite and array.dtype.kind == "f" and not np.isfinite(array).all():
        convert(array, "float64", keys)  # raises the error that names the value
    return array


def from_array(array: Array, like: Any) -> Any:
    """Copies an array into the type of `like`, rounding to nearest even."""
    if is_bfloat16(like):
        array = round_to_bfloat16(array)
    if is_tensor(like):
        native = array.dtype.newbyteorder("=")
        return like.new_tensor(array.astype(native, "C", copy=not array.flags.aligned))
    if isinstance(like, np.ndarray):
        return array.astype(like.dtype)
    if is_jax_array(like):
        # Committing an array to a device would make jit compile its functions again.
        place = like.sharding if getattr(like, "committed", True) else None
        return sys.modules["jax"].device_put(array.astype(like.dtype), place)
    is_typed = is_bfloat16(like) or (isinstance(like, np.number)
                                     and like.dtype.kind == array.dtype.kind)
    return array.astype(like.dtype)[()] if is_typed else array.item()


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
    name = name_of(keys)
    return (name in (pattern, f"arr_{pattern}") or fnmatchcase(name, pattern)
            or fnmatchcase(name, f"{pattern}[./]*"))


class SharedArrays:
    """The floating-point arrays of a model, in their specified order.

    Such a tensor that appears under several names, as tied weights do, counts once.
    Arrays that are named as statistics are included only on request, and so are
    integer arrays and integers, by name.
    """

    def __init__(self, weights: Any, statistics: bool = False, finite: bool = True,
                 integers: Collection[str] = ()) -> None:
        # numpy.savez() adds a prefix to the positions in a list.
        integers = {prefix + name.removeprefix("arr_") for name in integers
                    for prefix in ("", "arr_")}
        found: dict[str, tuple[Keys, Any]] = {}
        for keys, value in entries(weights, integers):
            name = name_of(keys)
            if name in found:
                raise UsageError(f"{describe(found[name][0])} and {describe(keys)} "
                                 f"both have the name {name!r}; rename one of them")
            if name in integers or not (isinstance(value, numbers.Integral)
                                        or (named_statistic(name) and not statistics)):
                found[name] = keys, value
        self.names: list[str] = []
        self.keys: list[Keys] = []
        self.arrays: list[Array] = []
        self.in_bfloat16: set[int] = set()  # indices
        self._weights = weights
        self._places: dict[object, list[tuple[Keys, Any]]] = {}
        for name in sorted(found, key=sort_key):
            self._add(name, *found[name], finite, name in integers)
        self.size = sum(array.size for array in self.arrays)

    @classmethod
    def matching(cls, weights: Any, count: int, finite: bool = True,
                 integers: Collection[str] = ()) -> SharedArrays:
        """Includes the named statistics if `count` arrays require them."""
        shared = cls(weights, False, finite, integers)
        return (shared if len(shared.arrays) >= count
                else cls(weights, True, finite, integers))

    def _add(self, name: str, keys: Keys, value: Any, finite: bool,
             is_integer: bool) -> None:
        array = to_array(value, keys, finite, "fiub" if is_integer else "f")
        size = value.element_size() if is_tensor(value) else array.itemsize
        if size not in (2, 4, 8) and array.dtype.kind == "f":
            raise UsageError(f"{describe(keys)} has dtype {value.dtype}: expected "
                             "bfloat16, float16, float32 or float64; convert it to "
                             "float32")
        identity = ((value.device, value.data_ptr(), value.shape, value.stride())
                    if is_tensor(value) and array.size and not is_integer else name)
        if identity not in self._places:
            if is_bfloat16(value):
                self.in_bfloat16.add(len(self.names))
            self.names.append(name)
            self.keys.append(keys)
            self.arrays.append(array)
        self._places.setdefault(identity, []).append((keys, value))

    def type_of(self, index: int) -> str:
        return BFLOAT16 if index in self.in_bfloat16 else self.arrays[index].dtype.name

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
            pattern = str(int(item) + (len(self._weights) if item < 0 else 0))
        names = [name for name, places in zip(self.names, self._places.values())
                 if any(selects(pattern, keys) for keys, _ in places)]
        if not names:
            raise UsageError(
                f"{option} entry {item!r} matches no array; their names run from "
                f"{self.names[0]!r} to {self.names[-1]!r}")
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

        It holds them exactly, except that bfloat16 stands for float32. The range of
        integers is checked later, by value.
        """
        if len(arrays) != len(self.arrays):
            raise UsageError(
                f"got {len(self.arrays)} shared arrays, but the initial weights have "
                f"{len(arrays)}; use the same model throughout")
        for keys, own, other in zip(self.keys, self.arrays, arrays):
            if other is not None and (own.shape != other.shape or (
                    other.dtype.kind == "f" and own.itemsize < other.itemsize)):
                raise UsageError(
                    f"{describe(keys)} is {own.dtype} with shape {own.shape}, "
                    f"but the initial weights have {other.dtype} with shape "
                    f"{other.shape}; use the same model throughout")

    def replace(self, arrays: Sequence[Array | None]) -> Any:
        """Returns a copy of the model with those values that are not None."""
        self.check_layout(arrays)
        new = {}
        for own, array, places in zip(self.arrays, arrays, self._places.values()):
            if array is not None and array.dtype.kind != "f":
                array = convert(array, own.dtype.name, places[0][0])
            value = from_array(own if array is None else array, places[0][1])
            new.update({keys: value for keys, _ in places})
        return replace_entries(self._weights, new)


class MarkedList(list[Any]):
    """A list that accepts attributes."""


def attach(weights: Any, **notes: Mapping[Any, Any]) -> Any:
    """Attaches notes on a file to a container, as PyTorch attaches its metadata.

    They have strings and the model's own types, because torch.load() refuses others:
      marks   by name, the local and frozen marks
      types   by name, the array's type in the file, if the container has another
      stored  by keys, the file's statistics and integers that were not loaded
      own     by keys, the member's own entries, for a swarm in which they are local
    """
    if not any(notes.values()):
        return weights
    if isinstance(weights, list):
        weights = MarkedList(weights)
    elif isinstance(weights, tuple):  # it may be a named tuple
        kind = type(type(weights).__name__, (type(weights),), {})
        weights = tuple.__new__(kind, weights)
    elif not isinstance(weights, Mapping):
        if notes["marks"]:
            raise UsageError("the only array is local or frozen: expected one to train")
        return weights
    elif not isinstance(weights, OrderedDict):
        weights = OrderedDict(weights)
        if any(is_jax_array(value) for _, value in leaves(weights)):
            vars(weights)["_qres_dict"] = True  # for JAX, the two are different trees
    weights._qres_notes = notes
    return weights


def attached(weights: Any, note: str) -> dict[Any, Any]:
    return dict(getattr(weights, "_qres_notes", {}).get(note, {}))


def marks_of(weights: Any) -> dict[str, Role]:
    return {name: MARKS[mark] for name, mark in attached(weights, "marks").items()}


def restore(weights: Any, note: str) -> Any:
    """Returns a result of load_weights() with its "stored" or its "own" entries."""
    # The other entries are not copied, so that tied tensors stay tied.
    return replace_entries(weights, dict(entries(weights)) | attached(weights, note))


def save_weights(path: str | os.PathLike[str], weights: Any, *, replace: bool = False,
                 local: Selection = (), frozen: Selection = ()) -> None:
    """Writes a model to an .npz file, such as that for `qres swarm create --model`.

        qres.save_weights("initial.npz", model.state_dict(), frozen="encoder")

    Args:
        path: The file to write.
        weights: As for `Swarm.average`. Plain integers are not written, and bfloat16
            is written as float32 with a mark. The marks of a result of `load_weights`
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
    # NumPy's integers are local, but without them the positions in a list would shift.
    integers = {name_of(keys): value for keys, value in leaves(weights)
                if is_integer_array(value) or (isinstance(value, np.integer)
                                               and is_unnamed(name_of(keys[:1])))}
    shared = SharedArrays(weights, statistics=True, integers=integers)
    if shared.size == 0:
        raise no_weights(weights)
    kept, fixed = shared.select("local", local), shared.select("frozen", frozen)
    if kept & fixed:
        raise UsageError(f"array {min(kept & fixed)!r} is both local and frozen; "
                         "choose one")
    marks = {**attached(weights, "marks"), **dict.fromkeys(kept, LOCAL_MARK),
             **dict.fromkeys(fixed, FROZEN_MARK)}
    types = attached(weights, "types")
    for index, (name, array) in enumerate(zip(shared.names, shared.arrays)):
        if array.dtype.kind == "b" or isinstance(integers.get(name), np.integer):
            marks[name] = LOCAL_MARK
        elif index in shared.in_bfloat16 or (types.get(name) == BFLOAT16 and (
                array.itemsize == 4 and (round_to_bfloat16(array) == array).all())):
            marks.setdefault(name, BFLOAT16_MARK)
    if all(marks.get(name) in MARKS for name in shared.names):
        raise UsageError("got 0 weights to train: every array is local or frozen")
    if os.path.splitext(path)[1].lower() not in ("", ".npz", ".zip", ".tmp"):
        notify(f"{path}: written in the .npz format, despite its extension")
    try:
        # numpy.savez() would mistake an array named "file" for its own parameter.
        with zipfile.ZipFile(path, "w" if replace else "x") as archive:
            for name, array in zip(shared.names, shared.arrays):
                write_array(archive, name, array, marks.get(name, ""))
    except FileExistsError:
        raise FileTakenError(
            f"{path}: file exists; pass replace=True to overwrite it") from None
    except OSError as failure:
        raise FileError(f"{path}: cannot write: {failure.strerror}") from None


def may_be_local(name: str, array: Array) -> bool:
    """Whether an array is local in some swarms, even without a mark."""
    return array.dtype.kind in "iu" or named_statistic(name) is not None


def write_array(archive: zipfile.ZipFile, name: str, array: Array,
                mark: str = "") -> None:
    info = zipfile.ZipInfo(f"{name or 'arr_0'}.npy")
    mark = mark or (STATISTIC_MARK if may_be_local(name, array) else "")
    info.comment = mark.encode()
    with archive.open(info, "w", force_zip64=True) as member:
        np.save(member, array.astype(array.dtype.newbyteorder("<"), "C", copy=False))


def read_comments(archive: Any) -> dict[str, str]:
    comments = {info.filename.removesuffix(".npy"): info.comment.decode("latin-1")
                for info in archive.zip.infolist() if info.comment.startswith(b"qres ")}
    for name, text in comments.items():
        if text not in (*MARKS, STATISTIC_MARK, BFLOAT16_MARK):
            raise ValueError(f"array {name!r} has the unknown mark {text!r}")
    return comments


def load_weights(path: str | os.PathLike[str], like: Any = None) -> Any:
    """Reads the weights in an .npz file, usually for `Swarm.start`.

    The result carries the file's marks and types, which a copy of it loses.

    Args:
        path: A file written by `save_weights` or `numpy.savez`.
        like: A model with the same layout, such as a `state_dict`. The result has its
            structure, dtypes and local entries. Without it, the result is a dict of
            NumPy arrays. Integer arrays and named statistics of batch normalisation
            count as local unless `save_weights` wrote them or a swarm averaged them.
            From any file, `Swarm.start` returns the swarm's values of those that it
            averages, and otherwise those that `like` has trained. Where `like` has
            bfloat16, the file's values are rounded to nearest even.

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
    marks = {name: text for name, text in comments.items() if text in MARKS}
    types = {name: BFLOAT16 for name, text in comments.items() if text == BFLOAT16_MARK}
    if like is None:
        return attach(arrays, marks=marks, types=types)
    integers, given = integer_entries(like), dict(leaves(like))
    pairs = pair_integers(integers, arrays, marks)
    plain, stored = SharedArrays(arrays), SharedArrays(arrays, True, finite=False)
    target = SharedArrays.matching(like, len(stored.names) + len(pairs), False, pairs)
    if len(target.names) != len(stored.names) + len(pairs):  # it may lack statistics
        stored, target = plain, SharedArrays(like, integers=pairs)
    values: list[Array | None] = [None] * (len(stored.names) + len(pairs))
    target.check_layout(values)
    pairs.update(zip([own for own in target.names if own not in pairs], stored.names))
    notes: dict[str, dict[Any, Any]] = {
        "marks": {own: marks[name] for own, name in pairs.items() if name in marks},
        "types": {own: UNSAVED for own in integers.keys() - pairs.keys()
                  if is_integer_array(integers[own])},
        "stored": {}, "own": target.trained_statistics()}
    for index, (own, keys) in enumerate(zip(target.names, target.keys)):
        name, array = pairs[own], arrays[pairs[own]]
        if marks.get(name) == LOCAL_MARK:
            continue
        dtype = types.get(name, array.dtype.name)
        if dtype != target.type_of(index) or np.isscalar(integers.get(own)):
            notes["types"][own] = dtype
        if name in comments or not may_be_local(name, array):
            values[index] = array
        elif not np.array_equal(array, target.arrays[index]):
            # The export of a swarm in which they are local has their initial values.
            notes["stored"][keys] = from_array(array, given[keys])
        if own in integers and not np.array_equal(array, target.arrays[index]):
            notes["own"][keys] = given[keys]
    return attach(target.replace(values), **notes)


def pair_integers(own: Mapping[str, Any], arrays: Mapping[str, Array],
                  marks: Mapping[str, str]) -> dict[str, str]:
    """Returns the names that a file has for the integer entries of a model."""
    names = {name.removeprefix("arr_"): name for name in integer_entries(arrays)}
    sources = [names.get(name.removeprefix("arr_"), "") for name in own]
    if len(own) == len(names) and not all(sources):
        sources = list(names.values())  # by position, like the other arrays
    return {name: source for name, source in zip(own, sources) if source and (
        marks.get(source) == LOCAL_MARK or arrays[source].shape == np.shape(own[name]))}
