#!/usr/bin/env python3
"""exact.py: reference implementation of spec/change.md 6.

Usage: exact.py [--check]. Writes or checks tests/golden/1.4/exact.txt.
"""

from __future__ import annotations

import math
import random
import struct
import sys
from collections.abc import Iterator, Sequence
from fractions import Fraction

import golden
import vector

LARGEST = Fraction(sys.float_info.max)
UNCLIPPED = 2**24
Vector = Sequence[float]


def unit_of(numbers: Vector, bits: int) -> Fraction:
    """Returns 2^(e - bits)."""
    return Fraction(2) ** (math.frexp(max(map(abs, numbers)))[1] - 1 - bits)


def count_units(number: float, unit: Fraction) -> int:
    return int(Fraction(number) / unit) if abs(number) >= sys.float_info.min else 0


def to_binary64(value: Fraction) -> float:
    if abs(value) < sys.float_info.min:
        return 0.0
    return float(max(-LARGEST, min(value, LARGEST)))


def combine(weights: Sequence[int], numbers: Vector, divisor: int) -> float:
    terms = [(w, x) for w, x in zip(weights, numbers) if w]
    unit = unit_of([x for _, x in terms], 61)
    total = sum(w * count_units(x, unit) for w, x in terms)
    return to_binary64(int(Fraction(total, divisor)) * unit)


def mean(parent: Vector, changes: list[Vector], examples: list[int]) -> Vector:
    total = sum(examples)
    return [combine([total, *examples], column, total)
            for column in zip(parent, *changes)]


def distance(change: Vector, centre: Vector) -> float:
    offsets = [combine([1, 1], [x, -c], 1) for x, c in zip(change, centre)]
    unit = unit_of(offsets, 20)
    return to_binary64(
        math.isqrt(sum(count_units(x, unit) ** 2 for x in offsets)) * unit)


def clipping_factor(own: float, radius: float) -> int:
    if own <= radius:
        return UNCLIPPED
    outer, inner = (count_units(x, unit_of([own], 31)) for x in (own, radius))
    return UNCLIPPED * inner // outer if outer <= 3 * inner else 0


def clipped_mean(parent: Vector, changes: list[Vector]) -> Vector:
    count = len(changes)
    centre = [combine([1, 1], [column[(count - 1) // 2], column[count // 2]], 2)
              for column in map(sorted, zip(*changes))]
    for _ in range(2):
        distances = [distance(change, centre) for change in changes]
        radius = sorted(distances)[count // 2]
        factors = [clipping_factor(own, radius) for own in distances]
        total = UNCLIPPED * count
        centre = [combine([total - sum(factors), *factors], column, total)
                  for column in zip(centre, *changes)]
    return [combine([1, 1], pair, 1) for pair in zip(parent, centre)]


def to_units(number: float) -> int:
    return max(-2**31, min(round(Fraction(number) * 2**20), 2**31 - 1))


def encode(numbers: Vector) -> str:
    return struct.pack(f"<{len(numbers)}d", *numbers).hex()


def cases() -> Iterator[tuple[str, list[int], list[Vector]]]:
    """The first vector of a case is the parent."""
    top, draw = sys.float_info.max, random.Random(1).random
    yield "slope and intercept", [2000, 1000], [
        [0, 0, 0], [0.5, 2e-7, -338], [0.49, 2.1e-7, -355.9]]
    yield "limits", [2**32 - 1] * 3, [
        [top, -top, 5e-324, 3e-308, 1], *[[top, -top, 1e-310, -2.9e-308, -1]] * 3]
    yield "ties", [1], [[1, 1 + 2**-52, 2**-21, 3 * 2**-21, 2048, -2048],
                        [2**-53, 2**-53, 0, 0, -2**-21, 0]]
    yield "outliers", [1, 2, 3, 4, 2**32 - 1], [
        [1, 1e-9], [1, 1e-9], [1.2, 2e-9], [0.9, -1e-9], [1.5, 0], [-top, top]]
    for count in 2, 7, 20:
        yield (f"{count} members", [1 + int(draw() * 2**32) // 9**(i % 8)
                                    for i in range(count)],
               [[math.ldexp(draw() - 0.3, int(draw() * 4) + exponent)
                 for exponent in (-900, -30, 0, 1, 2)] for _ in range(count + 1)])


def lines() -> Iterator[str]:
    yield "# Exact changes; written by spec/reference/exact.py."
    for name, examples, (parent, *changes) in cases():
        result = mean(parent, changes, examples)
        yield ""
        yield f"case {name}"
        yield "examples " + " ".join(map(str, examples))
        yield f"parent {encode(parent)}"
        yield "changes " + "".join(map(encode, changes))
        yield f"mean {encode(result)}"
        yield "units " + " ".join(str(to_units(x)) for x in result)
        yield f"clipped {encode(clipped_mean(parent, changes))}"


if __name__ == "__main__":
    path = golden.FOLDER.parent / "1.4/exact.txt"
    sys.exit(vector.keep(path, "\n".join(lines()) + "\n", sys.argv[1:]))
