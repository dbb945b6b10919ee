#!/usr/bin/env python3
"""change.py: reference implementation of spec/change.md.

Usage: change.py [--check]. Writes or checks tests/golden/1.4/change.txt.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Callable, Iterator

import arithmetic
import golden
import vector
from vector import Vector

draw: Callable[[int, int], int] = arithmetic.draw
below: Callable[[int, int, int], tuple[int, int]] = arithmetic.below

RULE_OPTIONS = (0, vector.CLIPPED, vector.MEAN)


def saturate(x: int) -> int:
    return max(-(2**31), min(x, 2**31 - 1))


def spacing(scale: int) -> int:
    return scale if scale < 8 else (8 + scale % 8) << (scale // 8 - 1)


def reach(scale: int, bits: int) -> int:
    return spacing(scale) * ((1 << bits - 1) - 1)


def blocks(values: Vector) -> list[Vector]:
    return [values[i : i + 32] for i in range(0, len(values), 32)]


def encode(values: Vector, bits: int, seed: int | None) -> bytes:
    """Rounds to the nearest level if there is no seed."""
    scales = [
        next(e for e in range(256) if reach(e, bits) >= max(map(abs, block)))
        for block in blocks(values)
    ]
    packed = counter = 0
    for i, x in enumerate(values):
        s = spacing(scales[i // 32])
        if s == 0:
            continue
        if seed is None:
            level = vector.half_even(x, s)
        else:
            u, counter = below(draw(draw(0, seed), 0), counter, s)
            level = (abs(x) + u) // s * (-1 if x < 0 else 1)
        packed |= level % (1 << bits) << i * bits
    return bytes(scales) + packed.to_bytes((len(values) * bits + 7) // 8, "little")


def levels(encoded: bytes, count: int, bits: int) -> Vector:
    packed = int.from_bytes(encoded[(count + 31) // 32 :], "little")
    half = 1 << bits - 1
    return [((packed >> i * bits) + half) % (2 * half) - half for i in range(count)]


def decode(encoded: bytes, count: int, bits: int) -> Vector:
    return [
        saturate(q * spacing(encoded[i // 32]))
        for i, q in enumerate(levels(encoded, count, bits))
    ]


def is_valid(encoded: bytes, count: int, bits: int, norm: int) -> bool:
    total = 0
    for e, block in zip(encoded, blocks(levels(encoded, count, bits))):
        bounds = sorted((abs(q) - 1) * spacing(e) + 1 if q else 0 for q in block)
        if e != 0:
            bounds[-1] = max(bounds[-1], reach(e - 1, bits) + 1)
        elif any(block):
            return False
        total += vector.squares(bounds)
    return total <= norm**2 and encoded[-1] >> (count * bits % 8 or 8) == 0


def smallest_norm(encoded: bytes, count: int, bits: int) -> int:
    low, high = 0, 2**31
    while low < high:
        middle = (low + high) // 2
        if is_valid(encoded, count, bits, middle):
            high = middle
        else:
            low = middle + 1
    return low


def delta(rows: list[Vector], rule: int, momentum: int, previous: Vector) -> bytes:
    mean = vector.aggregate(RULE_OPTIONS[rule], rows, [])
    values = [
        saturate(a + vector.truncate(momentum * p, 256)) for a, p in zip(mean, previous)
    ]
    return encode(values, 8, None)


def example(
    count: int, bits: int, members: int, rule: int, masked: int
) -> Iterator[str]:
    source = random.Random(count * bits)
    size = 11**bits // 2
    momentum = 255 * (bits - 2) // 6

    def noise(limit: int) -> Vector:
        return [int((2 * source.random() - 1) * limit) for _ in range(count)]

    changes = [noise(size * (4 if i % 5 == 4 else 1)) for i in range(members)]
    if count > 64:
        changes[0][:32] = [0] * 32
    if masked:  # groups of 4 and 3 count with f = 2; those of 2 and 1 do not
        changes = [changes[i] for i in (0, 1, 2, 0, 1, 3, 0, 1, 2, 0)]
    encoded = [encode(c, bits, None if masked else i) for i, c in enumerate(changes)]
    previous = encode(noise(size), 8, None)
    counted = [e for e in encoded if not masked or encoded.count(e) > 2]
    rows = [decode(e, count, bits) for e in counted]
    result = delta(rows, 2 if masked else rule, momentum, decode(previous, count, 8))
    yield ""
    yield f"step of {members} members with {bits} bits"
    yield f"policy {count} {bits} {rule} {momentum} {masked}"
    yield "changes " + " ".join(str(x) for change in changes for x in change)
    yield "encoded " + b"".join(encoded).hex()
    yield "norms " + " ".join(str(smallest_norm(e, count, bits)) for e in encoded)
    yield "previous " + previous.hex()
    yield "delta " + result.hex()
    yield "applied " + " ".join(map(str, decode(result, count, 8)))


def lines() -> Iterator[str]:
    yield "# Changes and deltas; written by spec/reference/change.py."
    yield "# policy: K, bits, rule, momentum, masked; f is 2. Member i has seed i."
    yield "# norms: the smallest limit under which each encoding is valid."
    for case in (
        (67, 2, 5, 1, 0), (2, 3, 256, 0, 0), (3, 4, 256, 1, 0), (1, 5, 256, 2, 0),
        (33, 6, 6, 1, 0), (9, 7, 1, 0, 0), (32, 8, 5, 2, 0), (7, 8, 10, 1, 1),
    ):
        yield from example(*case)


if __name__ == "__main__":
    path = golden.FOLDER.parent / "1.4/change.txt"
    sys.exit(vector.keep(path, "\n".join(lines()) + "\n", sys.argv[1:]))
