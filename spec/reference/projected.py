#!/usr/bin/env python3
"""projected.py: the order, digest, projection and reconstruction of weights.

Implements spec/projection.md. Usage: projected.py [--check] writes or compares
projection.txt and projection_exact.txt in tests/golden/1.4. It writes only a missing
file.
"""

import hashlib
import math
import random
import re
import struct
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

import golden

keep: Callable[..., int] = golden.keep

WORD = 2**32 - 1
STATISTICS = ("running_mean", "running_var", "moving_mean", "moving_variance")
# Types are named by the codes of the struct module.
LARGEST = {"e": 65504.0, "f": (2 - 2.0**-23) * 2.0**127, "d": sys.float_info.max}


@dataclass
class Array:
    code: str
    shape: Sequence[int]
    elements: Sequence[float]


def sort_key(name: str) -> tuple[bytes, bytes]:
    padded = re.sub("[0-9]+", lambda digits: digits[0].zfill(20), name)
    return re.sub("[./]", "\1", padded).encode(), name.encode()


def shared_names(model: Mapping[str, Array]) -> list[str]:
    return [name for name in sorted(model, key=sort_key) if model[name].code in LARGEST
            and re.split("[./]", name)[-1] not in STATISTICS]


def pack(code: str, elements: Sequence[float]) -> bytes:
    return struct.pack(f"<{len(elements)}{code}", *elements)


def digest(model: Mapping[str, Array]) -> str:
    state = hashlib.sha256(b"qres weights 1")
    for array in (model[name] for name in shared_names(model)):
        state.update(bytes([struct.calcsize(array.code), len(array.shape)]))
        state.update(pack("Q", array.shape) + pack(array.code, array.elements))
    return state.hexdigest()


def mix(x: int) -> int:
    x = (x ^ x >> 16) * 0x85EBCA6B & WORD
    x = (x ^ x >> 13) * 0xC2B2AE35 & WORD
    return x ^ x >> 16


def narrow(value: float, code: str, q: int = 0) -> float:
    """Rounds to a type. For an integer type, returns the stored integer."""
    if code in LARGEST:
        clamped = max(-LARGEST[code], min(value, LARGEST[code]))
        return float(struct.unpack("<" + code, pack(code, [clamped]))[0])
    limit = 1 << 8 * struct.calcsize(code) - 1
    return max(-limit, min(round(value * 2.0**q), limit - 1))


@dataclass
class Projection:
    seed: bytes
    weights: int
    coefficients: int
    fraction_bits: int
    gain: int  # Q24.8

    def locate(self, index: int) -> tuple[int, int]:
        """Returns the bucket and the sign of a weight."""
        k0, k1, k2, k3 = struct.unpack("<4I", self.seed)
        rotation = mix(mix((index // self.coefficients + k0) & WORD) ^ k1)
        signs = mix(mix((index // 32 + k2) & WORD) ^ k3)
        return (index + rotation) % self.coefficients, 1 - 2 * (signs >> index % 32 & 1)

    def rebuild(self, initial: Sequence[float], z: Sequence[int],
                first: int = 0) -> list[float]:
        """Returns the binary64 sums, which narrow() rounds."""
        places = map(self.locate, range(first, first + len(initial)))
        return [value + sign * z[bucket] * 2.0**-self.fraction_bits
                for value, (bucket, sign) in zip(initial, places, strict=True)]

    def project(self, base: Sequence[float], trained: Sequence[float],
                first: int = 0) -> list[int]:
        """Weights outside the given span count as unchanged."""
        blocks, extra = divmod(self.weights, self.coefficients)
        sizes, sums = [blocks] * self.coefficients, [0] * self.coefficients
        for index in range(self.weights - extra, self.weights):
            sizes[self.locate(index)[0]] += 1
        limit = 2**62 // max(sizes)
        for index, (before, after) in enumerate(zip(base, trained, strict=True), first):
            units = round((after - before) * 2.0**32)
            if abs(units) > limit:
                raise OverflowError(f"weight {index} has changed too much")
            bucket, sign = self.locate(index)
            sums[bucket] += sign * units
        change = []
        for total, size in zip(sums, sizes, strict=True):
            divisor = size << 40 - self.fraction_bits
            units = (abs(total) * self.gain + divisor // 2) // divisor
            if units >= 2**31:
                raise OverflowError("a coefficient has changed too much")
            change.append(-units if total < 0 else units)
        return change

    def rebuild_exactly(self, initial: Sequence[float],
                        z: Sequence[float]) -> list[float]:
        """Section 6. Returns the binary64 sums, which narrow() rounds."""
        places = map(self.locate, range(self.weights))
        return [value + (sign * z[bucket] if z[bucket] else 0.0)
                for value, (bucket, sign) in zip(initial, places, strict=True)]

    def project_exactly(self, base: Sequence[float],
                        trained: Sequence[float]) -> list[float]:
        sizes, sums = [0] * self.coefficients, [0.0] * self.coefficients
        for index, (before, after) in enumerate(zip(base, trained, strict=True)):
            bucket, sign = self.locate(index)
            sizes[bucket] += 1
            sums[bucket] += sign * (after - before)
        change = [total / size * (self.gain / 256)
                  for total, size in zip(sums, sizes, strict=True)]
        if not all(map(math.isfinite, change)):
            raise OverflowError("a coefficient has changed too much")
        return change


def example(projection: Projection, code: str, q: int, first: int) -> Iterator[str]:
    source = random.Random(projection.seed + code.encode())
    count = min(projection.weights - first, 70)

    def draw() -> float:
        return (2 * source.random() - 1) * 2.0**-int(16 * source.random() ** 2)

    def real(stored: Sequence[float]) -> list[float]:
        return [value * 2.0**-q for value in stored]

    edges = [-0.0, 2.0**-24, -2.0**-149, 5e-324, 65504.0, -1e39]
    initial = [narrow(x, code, q) for x in edges + [draw() for _ in range(6, count)]]
    z = [int(draw() * 2.0**projection.fraction_bits)
         for _ in range(projection.coefficients)]
    if len(z) > 3:
        z[:3] = 0, -2**31, 2**31 - 1
    base = [narrow(x, code, q) for x in projection.rebuild(real(initial), z, first)]
    trained = [narrow(x + draw() / 4, code, q) for x in real(base)]
    yield (f"\npolicy {projection.seed.hex()} {projection.weights} {len(z)} "
           f"{projection.fraction_bits} {projection.gain}")
    yield f"span {code} {q} {first} {count}"
    yield "initial " + pack(code, initial).hex()
    yield "coefficients " + pack("i", z).hex()
    yield "base " + pack(code, base).hex()
    yield "trained " + pack(code, trained).hex()
    change = projection.project(real(base), real(trained), first)
    yield "change " + pack("i", change).hex()


def lines() -> Iterator[str]:
    yield "# Projection of weights; written by spec/reference/projected.py."
    yield "# policy: seed, n, K, F, G. span: struct type code, q, first weight, count."
    yield "# Arrays are little-endian. base is rebuilt from initial and coefficients."
    policies = ((70, 9, 20, 1991, 0), (33, 33, 8, 256, 0), (40, 1, 30, 700, 0),
                (WORD, 11, 24, WORD, WORD - 45))
    for n, k, bits, gain, first in policies:
        seed = hashlib.sha256(b"%d" % n).digest()[:16]
        for code, q in ("f", 0), ("d", 0), ("e", 0), ("b", 6), ("h", 12), ("i", 31):
            yield from example(Projection(seed, n, k, bits, gain), code, q, first)


def exact_example(projection: Projection, code: str) -> Iterator[str]:
    source = random.Random(projection.seed + code.encode())
    n, k = projection.weights, projection.coefficients

    def draw() -> float:
        return (2 * source.random() - 1) * 2.0**(12 - int(50 * source.random()))

    edges = [-0.0, -0.0, 2.0**-24, 5e-324, 65504.0, -1e39]
    initial = [narrow(x, code) for x in edges + [draw() for _ in range(6, n)]]
    z = [draw() for _ in range(k)]
    if k > 3:
        for index, value in (0, 0.0), (1, -0.0), (7, 1e300):
            z[projection.locate(index)[0]] = value
    base = [narrow(x, code) for x in projection.rebuild_exactly(initial, z)]
    trained = [narrow(x + draw(), code) if i % 7 else x for i, x in enumerate(base)]
    yield f"\npolicy {projection.seed.hex()} {n} {k} {projection.gain}"
    yield f"type {code}"
    yield "initial " + pack(code, initial).hex()
    yield "coefficients " + pack("d", z).hex()
    yield "base " + pack(code, base).hex()
    yield "trained " + pack(code, trained).hex()
    yield "change " + pack("d", projection.project_exactly(base, trained)).hex()


def exact_lines() -> Iterator[str]:
    yield "# Projection with 64 bits; written by spec/reference/projected.py."
    yield "# policy: seed, n, K, G. type: struct type code of the weights."
    yield "# Arrays are little-endian. base is rebuilt from initial and coefficients."
    for n, k, gain in (33, 33, 256), (40, 9, 1991), (12, 1, 700):
        seed = hashlib.sha256(b"%d" % n).digest()[:16]
        for code in "fde":
            yield from exact_example(Projection(seed, n, k, 20, gain), code)


if __name__ == "__main__":
    status = 0
    for name, text in ("projection", lines()), ("projection_exact", exact_lines()):
        path = golden.FOLDER.parent / f"1.4/{name}.txt"
        status |= keep(path, "\n".join(text) + "\n",
                       ["--check"] if path.exists() else sys.argv[1:])
    sys.exit(status)
