"""exact_steps.py: models, differences, means and lanes, by spec/exact_steps.md.

It covers sections 2 and 3, the plain mean of 5 and the lanes of 6. A value is the
unsigned integer with its bits, and the values of a model are one list per section.
"""
# mypy: allow-untyped-calls

from __future__ import annotations

import hashlib
import struct
from collections.abc import Sequence
from fractions import Fraction
from typing import NamedTuple

from blake3 import blake3
from entropy import Bytes, require
from masked_groups import chacha20
from quick import quick_cells, signed
from schema import NAMES

HEADER_SIZE, BLOCK = 56, 16384
Values = list[list[int]]


class Section(NamedTuple):
    width: int  # in bits
    fraction: int  # the bits of the significand that are stored; 0 for integers

    @property
    def infinity(self) -> int:
        return (1 << self.width - 1) - (1 << self.fraction)

    @property
    def least(self) -> Fraction:
        """The least positive number."""
        bias = (1 << self.width - self.fraction - 2) - 1
        return Fraction(2) ** (1 - bias - self.fraction)


BINARY64, INTEGERS, BINARY32, BINARY16, BFLOAT16 = SECTIONS = (
    Section(64, 52), Section(64, 0), Section(32, 23), Section(16, 10), Section(16, 7))


def identify(data: bytes) -> bytes:
    return hashlib.blake2b(data, digest_size=32).digest()


def is_finite(section: Section, bits: int) -> bool:
    return section == INTEGERS or bits % (1 << section.width - 1) < section.infinity


def to_number(section: Section, bits: int) -> Fraction:
    if section == INTEGERS:
        return Fraction(signed(bits, 64))
    sign, size = divmod(bits, 1 << section.width - 1)
    octave = max((size >> section.fraction) - 1, 0)
    units = size - (octave << section.fraction) << octave
    return (-units if sign else units) * section.least


def round_to(section: Section, number: Fraction) -> int:
    """Python's round() has ties to even."""
    if section == INTEGERS:
        return min(max(round(number), -2**63), 2**63 - 1) % 2**64
    units = abs(number) / section.least
    octave = max(int(units).bit_length() - section.fraction - 1, 0)
    size = round(units / (1 << octave)) + (octave << section.fraction)
    return (number < 0) << section.width - 1 | min(size, section.infinity - 1)


# 2: models.


class Array(NamedTuple):
    """An array that is not local. Its elements have `size` bytes each."""

    role: bytes  # T or F
    kind: bytes  # f, b, i or u
    size: int
    shape: tuple[int, ...]
    elements: list[int]


def join(values: Sequence[int], size: int) -> bytes:
    return b"".join(value.to_bytes(size, "little") for value in values)


def layout_digest(arrays: Sequence[Array]) -> bytes:
    return identify(b"qres arrays 1" + b"".join(
        array.role + array.kind + bytes([array.size, len(array.shape)])
        + join(array.shape, 8)
        + (join(array.elements, array.size) if array.role == b"F" else b"")
        for array in arrays))


def write_model(layout: bytes, values: Values) -> bytes:
    return layout + join([*map(len, values), 0], 4) + b"".join(
        join(part, section.width // 8) for section, part in zip(SECTIONS, values))


def make_model(arrays: Sequence[Array]) -> bytes:
    """The arrays must be in the order of projection.md 1.2."""
    values: Values = [[] for _ in SECTIONS]
    for role, kind, size, _, elements in arrays:
        if role == b"F":
            continue
        if kind == b"i":
            elements = [signed(x, 8 * size) % 2**64 for x in elements]
        elif kind == b"u" and size == 8:
            elements = [(x - 2**63) % 2**64 for x in elements]
        section = (BFLOAT16 if kind == b"b" else INTEGERS if kind != b"f"
                   else {8: BINARY64, 4: BINARY32, 2: BINARY16}[size])
        values[SECTIONS.index(section)] += elements
    return write_model(layout_digest(arrays), values)


def read_model(model: bytes) -> Values:
    data = Bytes(model[32:])
    *counts, zeros = struct.unpack("<6I", data.take(HEADER_SIZE - 32))
    require(zeros == 0, "DATA", "reserved field")
    values = [[data.number(section.width // 8) for _ in range(count)]
              for section, count in zip(SECTIONS, counts)]
    data.finish("a model")
    require(all(is_finite(section, x) for section, part in zip(SECTIONS, values)
                for x in part), "DATA", "value that is not finite")
    return values


# 3: differences.


def key(section: Section, bits: int) -> int:
    """The function is its own inverse."""
    top = 1 << section.width - 1
    return bits ^ top - 1 if section != INTEGERS and bits >= top else bits


def read_cells(data: Bytes, width: int, count: int) -> list[int]:
    size = data.number(4)
    require(size <= count * width // 8, "DATA", "block larger than its values")
    block = Bytes(data.take(size))
    if size == 0:
        return [0] * count
    if size == count * width // 8:
        return [block.number(width // 8) for _ in range(count)]
    return quick_cells(NAMES.index(f"i{width}"), count, block)


def apply_difference(base: bytes, difference: bytes) -> bytes:
    """Returns the model that a valid difference encodes."""
    data, values = Bytes(difference), read_model(base)
    for section, part in zip(SECTIONS, values):
        for first in range(0, len(part), BLOCK):
            cells = read_cells(data, section.width, min(BLOCK, len(part) - first))
            for i, cell in enumerate(cells, first):
                moved = (key(section, part[i]) + cell) % 2**section.width
                part[i] = key(section, moved)
                require(is_finite(section, part[i]), "DATA", "value that is not finite")
    data.finish("a difference")
    return write_model(base[:32], values)


# 5: the mean.


def mean(section: Section, values: Sequence[int], weights: Sequence[int]) -> int:
    counted = {x for x, weight in zip(values, weights) if weight > 0}
    if len(counted) == 1:
        return counted.pop()
    total = sum(weight * to_number(section, x) for x, weight in zip(values, weights))
    return round_to(section, Fraction(total, sum(weights)))


def mean_model(models: Sequence[bytes], weights: Sequence[int]) -> bytes:
    return write_model(models[0][:32], [
        [mean(section, column, weights) for column in zip(*parts)]
        for section, *parts in zip(SECTIONS, *map(read_model, models))])


# 6: masks. A member's share is n / W, and `gain` is G.


def flatten(model: bytes) -> list[tuple[Section, int]]:
    return [(section, x) for section, part in zip(SECTIONS, read_model(model))
            for x in part]


def change_lanes(parent: bytes, trained: bytes, share: Fraction,
                 gain: int) -> list[int]:
    """The lanes without a dither, which is the member's secret."""
    changes = [(to_number(section, y) - to_number(section, p)) * 2**gain
               for (section, p), (_, y) in zip(flatten(parent), flatten(trained))]
    require(all(abs(x) < 2**62 for x in changes), "RANGE", "change beyond the range")
    return [round(share * x) % 2**64 for x in changes]


def change_pad(pad_key: bytes, count: int) -> list[int]:
    words = chacha20(pad_key, 2 * count)
    return [low | high << 32 for low, high in zip(words[::2], words[1::2])]


def add_lanes(*uploads: Sequence[int]) -> list[int]:
    """The mate at the higher position adds the negative pad."""
    return [sum(column) % 2**64 for column in zip(*uploads)]


def apply_sums(parent: bytes, sums: Sequence[Sequence[int]], examples: Sequence[int],
               gain: int) -> bytes:
    """Returns the new model, from the lanes' sum and the examples of each group."""
    values: Values = [[] for _ in SECTIONS]
    for (section, p), column in zip(flatten(parent), zip(*sums)):
        total = sum(e * signed(m, 64) for e, m in zip(examples, column))
        moved = to_number(section, p) + Fraction(total, sum(examples) << gain)
        bits = round_to(section, moved)
        if section != INTEGERS and abs(to_number(section, bits)) * 2**gain <= 5.5:
            bits = 0
        values[SECTIONS.index(section)].append(bits if any(column) else p)
    return write_model(parent[:32], values)


def value_lane(value: Fraction, share: Fraction) -> int:
    require(abs(value) < 2**62, "RANGE", "reported value beyond the range")
    return round(share * value * 2**64) % 2**128


def value_pad(pad_key: bytes, label: bytes) -> int:
    pad = blake3(b"qres/1/group-value" + pad_key + label.ljust(24, b"\0"))
    return int.from_bytes(pad[:16], "little")


def reported_value(sums: Sequence[int], examples: Sequence[int]) -> Fraction:
    """The mean over the groups that report a value, before it is rounded."""
    total = sum(e * signed(lane, 128) for e, lane in zip(examples, sums))
    return Fraction(total, sum(examples) << 64)
