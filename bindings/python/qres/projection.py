"""projection.py: maps a model's weights to a swarm's coefficients and back.

Spec: spec/projection.md. Results equal those of qres/projection.h bit for bit.
"""

from __future__ import annotations

import struct
from collections.abc import Iterator, Sequence

import numpy as np
from numpy.typing import NDArray

from .array_roles import Array
from .errors import UsageError

Words = NDArray[np.uint32]
Coefficients = NDArray[np.int64]

COEFFICIENT_MAX = 2**31 - 1
EXACT_BITS = 64  # QRES_EXACT_BITS
GAIN_ONE = 256
DIVERGED = ("training changed the weights too much to submit them; check whether it "
            "has diverged, and lower the learning rate")


def mix(x: Words) -> Words:
    x = (x ^ (x >> np.uint32(16))) * np.uint32(0x85EBCA6B)
    x = (x ^ (x >> np.uint32(13))) * np.uint32(0xC2B2AE35)
    return x ^ (x >> np.uint32(16))


def hash_range(count: int, a: int, b: int) -> Words:
    return mix(mix(np.arange(count, dtype=np.uint32) + np.uint32(a)) ^ np.uint32(b))


class Projection:
    """The buckets and signs of one swarm, which occupy one byte per weight.

    A model is the sequence of its shared arrays. Coefficients are integers in units
    of 2**-fraction_bits, or floating-point numbers in a swarm with 64 bits.
    """

    def __init__(self, seed: bytes, weights: int, coefficients: int, gain: float,
                 fraction_bits: int = 20) -> None:
        keys = struct.unpack("<4I", seed)
        self.gain = round(gain * GAIN_ONE)
        self.fraction_bits = fraction_bits
        self.coefficients = coefficients
        self.blocks = -(-weights // coefficients)
        self._rotations = hash_range(self.blocks, *keys[:2]) % np.uint32(coefficients)
        words = hash_range(-(-weights // 32), *keys[2:]).astype("<u4")
        bits = np.unpackbits(words.view(np.uint8), count=weights, bitorder="little")
        self.signs = 1 - 2 * bits.view(np.int8)
        self.sizes = np.zeros(coefficients, dtype=np.int64)
        for _, buckets in self._runs():
            self.sizes[buckets] += 1

    def sum_buckets(self, values: Array) -> Array:
        """Adds one value per weight to its bucket, in the order of the weights."""
        sums = np.zeros(self.coefficients, dtype=values.dtype)
        for weights, buckets in self._runs():
            sums[buckets] += values[weights]
        return sums

    def rebuild(self, initial: Sequence[Array], coefficients: Array) -> list[Array]:
        """Returns the global model, in the shapes and types of `initial`."""
        unit = 1.0 if coefficients.dtype.kind == "f" else 2.0**-self.fraction_bits
        terms = np.empty(len(self.signs))
        for weights, buckets in self._runs():
            np.multiply(coefficients[buckets], unit, out=terms[weights])
        terms *= self.signs
        terms += 0.0  # 0 must not become -0.0
        arrays, start = [], 0
        with np.errstate(over="ignore"):
            for array in initial:
                values = terms[start:start + array.size]
                values += array.ravel()
                rounded = values.astype(array.dtype)
                if not np.isfinite(rounded).all():
                    limit = float(np.finfo(array.dtype).max)
                    rounded = np.clip(values, -limit, limit).astype(array.dtype)
                arrays.append(rounded.reshape(array.shape))
                start += array.size
        return arrays

    def project(self, trained: Sequence[Array], base: Sequence[Array]) -> Coefficients:
        """Returns the change from `base` to `trained`, with the gain applied."""
        with np.errstate(over="ignore", invalid="ignore"):
            change = self._signed_change(trained, base)
            change *= 2.0**32
            np.rint(change, out=change)
            largest = max(float(change.max()), -float(change.min()))
        if not largest <= 2**62 // self.blocks:
            raise UsageError(DIVERGED)
        if self.blocks == 1 and self.gain == GAIN_ONE:
            # These operations are exact for every change that is within the limit.
            change *= 2.0**(self.fraction_bits - 32)
            self._check_size(largest * 2.0**(self.fraction_bits - 32) + 0.5)
            change += np.copysign(0.5, change)
            units = np.empty(self.coefficients, dtype=np.int64)
            for weights, buckets in self._runs():
                units[buckets] = change[weights]  # truncates
            return units
        sums = self.sum_buckets(change.astype(np.int64))
        # The products can require 94 bits, but Python integers are slow.
        product = max(int(np.abs(sums).max()) * self.gain, self.blocks << 32)
        wide = np.int64 if product < 2**62 else object
        divisors = self.sizes.astype(wide) << (40 - self.fraction_bits)
        means = (np.abs(sums).astype(wide) * self.gain + divisors // 2) // divisors
        self._check_size(float(means.max()))
        return np.asarray(np.sign(sums) * means, dtype=np.int64)

    def project_exactly(self, trained: Sequence[Array], base: Sequence[Array]) -> Array:
        """Returns the change for a swarm with 64 bits, in weights."""
        with np.errstate(over="ignore", invalid="ignore"):
            change = self.sum_buckets(self._signed_change(trained, base))
            if self.blocks > 1:
                change /= self.sizes
            change *= self.gain / GAIN_ONE
        if not np.isfinite(change).all():
            raise UsageError(DIVERGED)
        return change

    def _runs(self) -> Iterator[tuple[slice, slice]]:
        """Yields ranges of weights and their buckets: a rotated block has two."""
        for block, rotation in enumerate(self._rotations.tolist()):
            start = block * self.coefficients
            end = min(start + self.coefficients, len(self.signs))
            wrap = min(start + self.coefficients - rotation, end)
            yield slice(start, wrap), slice(rotation, rotation + wrap - start)
            yield slice(wrap, end), slice(0, end - wrap)

    def _signed_change(self, trained: Sequence[Array], base: Sequence[Array]) -> Array:
        change, start = np.empty(len(self.signs)), 0
        for i, array in enumerate(base):
            np.subtract(trained[i].ravel(), array.ravel(), dtype=np.float64,
                        out=change[start:start + array.size])
            start += array.size
        change *= self.signs
        return change

    def _check_size(self, units: float) -> None:
        if units >= COEFFICIENT_MAX + 1:
            raise UsageError(
                f"{DIVERGED}. If a change of {units * 2.0**-self.fraction_bits:.0f} is "
                "correct, scale the data, or give `qres swarm create` a --range well "
                "above it, or no option that rounds, such as --bits")
