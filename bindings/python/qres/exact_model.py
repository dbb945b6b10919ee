"""exact_model.py: a member's model in a swarm whose steps are exact.

Spec: spec/exact_steps.md 2.
"""

from __future__ import annotations

import hashlib
import struct
from typing import TYPE_CHECKING, Any

import numpy as np

from .array_roles import Role, is_unnamed
from .errors import UsageError
from .projected_model import GlobalArrays, other_initial
from .weights import (
    BFLOAT16,
    UNSAVED,
    Array,
    SharedArrays,
    attached,
    convert,
    integer_entries,
    is_integer_array,
    marks_of,
    restore,
)

if TYPE_CHECKING:
    from .swarm_results import SwarmPolicy

SECTIONS = "<f8", "<i8", "<f4", "<f2", "<u2"  # the types that a model stores
FLOAT_SECTIONS = {"float64": 0, "float32": 2, "float16": 3, BFLOAT16: 4}
INTEGER_SECTION = 1
HEADER_SIZE = 56
UINT64_OFFSET = np.uint64(2**63)


def section_of(kind: str) -> int:
    return FLOAT_SECTIONS.get(kind, INTEGER_SECTION)


def pack(array: Array, kind: str) -> memoryview:
    """Returns the bytes of an array in its section, without a copy if possible."""
    values = array.ravel()
    if kind == BFLOAT16:
        values = values.view(np.uint32) >> 16
    elif kind == "uint64":
        values = values ^ UINT64_OFFSET
    return values.astype(SECTIONS[section_of(kind)], copy=False).view(np.uint8).data


def unpack(values: Array, kind: str) -> Array:
    if kind == BFLOAT16:
        return np.asarray(np.left_shift(values, 16, dtype=np.uint32).view(np.float32))
    if kind == "uint64":
        return np.asarray(values.view("<u8") ^ UINT64_OFFSET)
    if section_of(kind) == INTEGER_SECTION and kind != "int64":
        limits = np.iinfo(kind)
        return np.asarray(values.clip(limits.min, limits.max), kind)
    return values


class ExactModel:
    """A member's initial weights, and the global model from which it is training.

    Attributes:
        integers: The names of the model's integer entries.
        unsaved: Those of them that the swarm's file lacks.
    """

    def __init__(self, policy: SwarmPolicy, initial: Any) -> None:
        self.policy = policy
        types = attached(initial, "types")
        self.integers = {name for name, (_, value) in integer_entries(initial).items()
                         if is_integer_array(value) or name in types}
        shared = SharedArrays(restore(initial, "stored"), True, False, self.integers)
        self.unsaved = {name for name in types if types[name] == UNSAVED}
        sizes = [self._lay_out(shared, initial)]
        # Release 0.7 saved integer arrays only as items of a list.
        named = {name for name in self.integers if not is_unnamed(name)}
        if sizes[0] != policy.weights and named - self.unsaved:
            self.unsaved |= named
            sizes.append(self._lay_out(shared, initial))
        self._initial_bytes = b"".join(self._pack(shared))
        identity = hashlib.blake2b(self._initial_bytes, digest_size=32).hexdigest()
        if identity != policy.initial:
            raise other_initial(policy, sizes, shared)
        self.base = self._initial = self.rebuild(memoryview(self._initial_bytes))

    def reset(self) -> None:
        self.base = self._initial

    def continue_from(self, base: GlobalArrays) -> None:
        self.base = base

    def rebuild(self, model: memoryview) -> GlobalArrays:
        """Returns views of a model where possible, or raises ValueError."""
        if not model:
            return self._initial
        if (len(model) != len(self._initial_bytes)
                or model[:HEADER_SIZE] != self._header):
            raise ValueError("invalid model")
        arrays, offset = list(self._frozen), HEADER_SIZE
        for index, kind, size, shape in self._trained:
            values = np.frombuffer(model, SECTIONS[section_of(kind)], size, offset)
            arrays[index] = unpack(values, kind).reshape(shape)
            offset += values.nbytes
        return arrays

    def make_submission(self, weights: Any) -> dict[str, Any]:
        """The field "change" is a list of buffers, which may be those of `weights`."""
        parts = self._pack(self._read(weights))
        if self.base is self._initial:  # the recorder may lack it
            parts.append(memoryview(self._initial_bytes))
        return {"change": parts, "initial": self.policy.initial}

    def make_abstention(self, template: Any) -> dict[str, Any]:
        self._read(template)
        return {"abstain": True, "initial": self.policy.initial}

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
        counts = [0] * len(SECTIONS)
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
            layout.update(b"F" if is_frozen else b"T")
            layout.update(struct.pack(f"<cBB{array.ndim}Q", *element, array.ndim,
                                      *array.shape))
            if is_frozen:
                values = convert(array, kind, shared.keys[index]).astype(dtype, "C")
                layout.update(values.ravel().view(np.uint8).data)
                self._frozen[index] = values
            else:
                counts[section_of(kind)] += array.size
                self._trained.append((index, kind, array.size, array.shape))
        self._trained.sort(key=lambda array: section_of(array[1]))
        self._header = layout.digest() + struct.pack("<5I4x", *counts)
        return sum(counts)
