"""exact_model.py: a member's model in a swarm whose steps are exact.

Spec: spec/exact_steps.md 2.
"""

from __future__ import annotations

import hashlib
import struct
from typing import Any

import numpy as np

from .array_roles import Array, Role, is_unnamed
from .errors import UsageError
from .projected_model import GlobalArrays, other_initial
from .swarm_results import SwarmPolicy
from .weights import (
    BFLOAT16,
    UNSAVED,
    SharedArrays,
    attached,
    convert,
    integer_entries,
    is_integer_array,
    marks_of,
    restore,
)

# By an array's type, its section and the type in which that stores it.
SECTIONS = {"float64": (0, "<f8"), "float32": (2, "<f4"), "float16": (3, "<f2"),
            BFLOAT16: (4, "<u2")}
INTEGERS = 1, "<i8"
UINT64_OFFSET = np.uint64(2**63)


def pack(array: Array, kind: str) -> memoryview:
    """Returns the bytes of an array in its section, without a copy if possible."""
    values = array.ravel()
    if kind == BFLOAT16:
        values = values.view(np.uint32) >> 16
    elif kind == "uint64":
        values = values ^ UINT64_OFFSET
    return values.astype(SECTIONS.get(kind, INTEGERS)[1], copy=False).view("u1").data


def unpack(values: Array, kind: str) -> Array:
    if kind == BFLOAT16:
        return np.asarray(np.left_shift(values, 16, dtype=np.uint32).view(np.float32))
    if kind == "uint64":
        return np.asarray(values.view("<u8") ^ UINT64_OFFSET)
    if kind not in SECTIONS and kind != "int64":
        limits = np.iinfo(kind)
        return np.asarray(values.clip(limits.min, limits.max), kind)
    return values


class ExactModel:
    """A member's initial weights, and the global model from which it is training.

    `integers` names the integer entries, and `unsaved` those that the file lacks.
    """

    def __init__(self, policy: SwarmPolicy, initial: Any) -> None:
        self.policy = policy
        types = attached(initial, "types")
        self.integers = {name for name, value in integer_entries(initial).items()
                         if is_integer_array(value) or name in types}
        shared = SharedArrays(restore(initial, "stored"), True, False, self.integers)
        self.unsaved = {name for name in types if types[name] == UNSAVED}
        sizes = [self._lay_out(shared, initial)]
        # Release 0.7 saved integer arrays only as items of a list.
        named = {name for name in self.integers if not is_unnamed(name)}
        if sizes[0] != policy.weights and named - self.unsaved:
            self.unsaved |= named
            sizes.append(self._lay_out(shared, initial))
        self._initial = memoryview(b"".join(self._pack(shared)))
        if hashlib.blake2b(self._initial, digest_size=32).hexdigest() != policy.initial:
            raise other_initial(policy, sizes, shared)
        self.base = self.origin = self.rebuild(self._initial)

    def continue_from(self, base: GlobalArrays) -> None:
        self.base = base

    def rebuild(self, model: memoryview) -> GlobalArrays:
        """Returns views of a model where possible, or raises ValueError."""
        if not model:
            return self.origin
        arrays, offset = list(self._frozen), len(self._header)
        if len(model) != len(self._initial) or model[:offset] != self._header:
            raise ValueError("invalid model")
        for index, kind, size, shape in self._trained:
            values = np.frombuffer(model, SECTIONS.get(kind, INTEGERS)[1], size, offset)
            arrays[index] = unpack(values, kind).reshape(shape)
            offset += values.nbytes
        return arrays

    def make_submission(self, weights: Any) -> dict[str, Any]:
        """The field "change" is a list of buffers, which may be those of `weights`."""
        parts = self._pack(self._read(weights))
        if self.base is self.origin:  # the recorder may lack it
            parts.append(self._initial)
        return {"change": parts, "initial": self.policy.initial}

    def make_abstention(self, template: Any) -> dict[str, Any]:
        """A recorder with `privacy` needs the initial model, to add noise to it."""
        self._read(template)
        parts = {"change": [self._initial]} if self.base is self.origin else {}
        return {"abstain": True, "initial": self.policy.initial, **parts}

    def make_sums_submission(self, sums: Array) -> dict[str, Any]:
        raise UsageError(f"class sums of shape {sums.shape} require a swarm that was "
                         "created with --block-epsilon from zeros of that shape")

    def _read(self, weights: Any) -> SharedArrays:
        shared = SharedArrays(weights, True, False, self.integers)
        shared.check_layout(self.base)
        return shared

    def _pack(self, shared: SharedArrays) -> list[memoryview]:
        return [memoryview(self._header), *(
            pack(convert(shared.arrays[index], kind, shared.keys[index]), kind)
            for index, kind, _, _ in self._trained)]

    def _lay_out(self, shared: SharedArrays, initial: Any) -> int:
        """Sets the header and the roles of the arrays. Returns the weights' number."""
        marks, types = marks_of(initial), attached(initial, "types")
        layout = hashlib.blake2b(b"qres arrays 1", digest_size=32)
        counts = [0] * (len(SECTIONS) + 1)
        self._frozen: GlobalArrays = [None] * len(shared.arrays)
        self._trained: list[tuple[int, str, int, tuple[int, ...]]] = []
        for index, (name, array) in enumerate(zip(shared.names, shared.arrays)):
            if marks.get(name) is Role.LOCAL or name in self.unsaved:
                continue
            is_frozen = marks.get(name) is Role.FROZEN
            kind = types.get(name) or shared.type_of(index)
            dtype = np.dtype("float32" if kind == BFLOAT16 else kind).newbyteorder("<")
            element = ((b"b", 2) if kind == BFLOAT16 and not is_frozen
                       else (dtype.kind.encode(), dtype.itemsize))
            layout.update((b"F" if is_frozen else b"T") + struct.pack(
                f"<cBB{array.ndim}Q", *element, array.ndim, *array.shape))
            if is_frozen:
                values = convert(array, kind, shared.keys[index]).astype(dtype, "C")
                layout.update(values.ravel().data)
                self._frozen[index] = values
            else:
                counts[SECTIONS.get(kind, INTEGERS)[0]] += array.size
                self._trained.append((index, kind, array.size, array.shape))
        self._trained.sort(key=lambda array: SECTIONS.get(array[1], INTEGERS))
        self._header = layout.digest() + struct.pack("<5I4x", *counts)
        return sum(counts)
