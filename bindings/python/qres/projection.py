"""projection.py: maps a model's weights to a swarm's coefficients and back.

Spec: spec/projection.md. Results equal those of qres/projection.h bit for bit.
"""

from __future__ import annotations

import struct
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import UsageError

Array = NDArray[Any]
Words = NDArray[np.uint32]
Coefficients = NDArray[np.int64]

COEFFICIENT_MAX = 2**31 - 1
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
    """The buckets and signs of one swarm, which occupy up to five bytes per weight.

    A model is the sequence of its shared arrays. Coefficients are integers in units
    of 2**-fraction_bits.
    """

    def __init__(self, seed: bytes, weights: int, coefficients: int, gain: float,
                 fraction_bits: int = 20) -> None:
        keys = struct.unpack("<4I", seed)
        self.gain = round(gain * GAIN_ONE)
        self.fraction_bits = fraction_bits
        self.blocks = -(-weights // coefficients)
        rotations = hash_range(self.blocks, *keys[:2]) % np.uint32(coefficients)
        index = np.min_scalar_type(2 * coefficients)
        grid = rotations.astype(index)[:, None] + np.arange(coefficients, dtype=index)
        self.buckets = grid.ravel()[:weights] % index.type(coefficients)
        self.sizes = np.bincount(self.buckets, minlength=coefficients)
        words = hash_range(-(-weights // 32), *keys[2:]).astype("<u4")
        bits = np.unpackbits(words.view(np.uint8), count=weights, bitorder="little")
        self.signs = 1 - 2 * bits.view(np.int8)

    def rebuild(self, initial: Sequence[Array],
                coefficients: Coefficients) -> list[Array]:
        """Returns the global model, in the shapes and types of `initial`."""
        terms = np.asarray(coefficients, dtype=np.int64)[self.buckets]
        terms *= self.signs  # as integers, because 0 must not become -0.0
        arrays, start = [], 0
        for array in initial:
            values = terms[start:start + array.size] * 2.0**-self.fraction_bits
            values += array.ravel()
            limit = float(np.finfo(array.dtype).max)
            np.clip(values, -limit, limit, out=values)
            arrays.append(values.astype(array.dtype).reshape(array.shape))
            start += array.size
        return arrays

    def project(self, trained: Sequence[Array], base: Sequence[Array]) -> Coefficients:
        """Returns the change from `base` to `trained`, with the gain applied."""
        with np.errstate(over="ignore", invalid="ignore"):
            change = np.concatenate([
                np.subtract(trained[i].ravel(), array.ravel(), dtype=np.float64)
                for i, array in enumerate(base)])
            change *= 2.0**32
            np.rint(change, out=change)
            if not float(np.abs(change).max()) <= 2**62 // self.blocks:
                raise UsageError(DIVERGED)
        sums = np.zeros(len(self.sizes), dtype=np.int64)
        np.add.at(sums, self.buckets, change.astype(np.int64) * self.signs)
        # The products can require 94 bits, but Python integers are slow.
        largest = max(int(np.abs(sums).max()) * self.gain, self.blocks << 32)
        wide = np.int64 if largest < 2**62 else object
        divisors = self.sizes.astype(wide) << (40 - self.fraction_bits)
        means = (np.abs(sums).astype(wide) * self.gain + divisors // 2) // divisors
        if means.max() > COEFFICIENT_MAX:
            size = float(means.max()) * 2.0**-self.fraction_bits
            raise UsageError(f"{DIVERGED}. If a change of {size:.0f} is correct, scale "
                             "the data, or give `qres swarm create` a --range well "
                             "above it")
        return np.asarray(np.sign(sums) * means, dtype=np.int64)
