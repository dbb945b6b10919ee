#!/usr/bin/env python3
"""contribution.py: reference implementation of spec/change.md 5.

Usage: contribution.py [--check]. Writes or checks tests/golden/1.4/contribution.txt.
"""

from __future__ import annotations

import math
import struct
import sys
from collections.abc import Iterator

import golden
import vector

UNKNOWN = 0x7FC00000
NORMAL_MIN = 2.0**-126


def to_bits(loss: float) -> int:
    return int.from_bytes(struct.pack("<f", loss), "little")


def weigh(examples: list[int]) -> list[int]:
    known = [n for n in examples if n] or [1]
    usual = sum(known) // len(known)
    return [-(-(n or usual) * 65535 // max(65535, *known)) for n in examples]


def median(losses: list[float]) -> int:
    known = sorted((x, math.copysign(1, x)) for x in losses if math.isfinite(x))
    if 2 * len(known) <= len(losses):
        return UNKNOWN
    return to_bits(known[len(known) // 2][0])


def mean(losses: list[float], weights: list[int]) -> int:
    known = [(x, w) for x, w in zip(losses, weights) if math.isfinite(x)]
    if not known:
        return UNKNOWN
    unit = 2.0 ** (math.frexp(max(abs(x) for x, _ in known))[1] - 38)
    total = sum(int(x / unit) * w for x, w in known if abs(x) >= NORMAL_MIN)
    exact = vector.half_even(total, sum(w for _, w in known)) * unit
    if abs(exact) < NORMAL_MIN:
        return 0
    fraction, exponent = math.frexp(exact)
    return to_bits(math.ldexp(int(fraction * 2**24), exponent - 24))


def lines() -> Iterator[str]:
    yield "# Weights and losses; written by spec/reference/contribution.py."
    cases: dict[str, tuple[list[int], list[float]]] = {
        "skewed": ([59850, 50, 50, 50], [2.3, 0.7, 1.9, 11]),
        "small": ([0, 0, 0], [1e-5, 3e-5, 0]),
        "scaled": ([2**32 - 1, 1, 0, 70000], [40000, 1e-30, -3, -0.25]),
        "negative": ([1, 2, 3], [-1.5, -200, -0.1]),
        "cancelling": ([5, 5], [2.3, -2.3]),
        "tiny": ([1, 1], [1e-40, 1.5e-38]),
        "largest": ([65535] * 256, [3.4028234e38] * 256),
        "half unknown": ([9, 1, 2, 9], [math.nan, 1, 2, -math.inf]),
        "unknown": ([1], [math.nan]),
    }
    for name, (examples, numbers) in cases.items():
        losses = [struct.unpack("<f", struct.pack("<f", x))[0] for x in numbers]
        yield ""
        yield f"case {name}"
        yield "examples " + " ".join(map(str, examples))
        yield "losses " + " ".join(str(to_bits(x)) for x in losses)
        yield "weights " + " ".join(map(str, weigh(examples)))
        yield f"mean {mean(losses, weigh(examples))}"
        yield f"median {median(losses)}"


if __name__ == "__main__":
    path = golden.FOLDER.parent / "1.4/contribution.txt"
    sys.exit(vector.keep(path, "\n".join(lines()) + "\n", sys.argv[1:]))
