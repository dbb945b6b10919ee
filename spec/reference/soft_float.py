"""soft_float.py: numbers and their ordinals, by spec/transforms.md 3."""
from collections.abc import Callable
from fractions import Fraction

import arithmetic

to_binary: Callable[[Fraction, int], int] = arithmetic.to_binary
Soft = tuple[int, int]  # mantissa, exponent

INTEGER, FLOAT32, FLOAT64 = 0, 18, 19
WIDTHS = {FLOAT32: 32, FLOAT64: 64}
NULLS = {FLOAT32: 0x7FC00000, FLOAT64: 0x7FF8 << 48}
ZERO = 0, -2**24


def signed(x: int, width: int = 64) -> int:
    half = 1 << width - 1
    return (x + half) % (2 * half) - half


def with_sign(size: int, sign: int) -> int:
    return -size if sign < 0 else size


def make(mantissa: int, exponent: int = 0) -> Soft:
    if not mantissa:
        return ZERO
    length = mantissa.bit_length()
    return with_sign(abs(mantissa) << 62 >> length, mantissa), exponent + length - 62


def add(a: Soft, b: Soft) -> Soft:
    top = max(a[1], b[1])
    return make((a[0] >> top - a[1]) + (b[0] >> top - b[1]), top)


def multiply(a: Soft, b: Soft) -> Soft:
    product = a[0] * b[0]
    return make(with_sign(abs(product) >> 61, product), a[1] + b[1] + 61)


def divide(a: Soft, b: Soft) -> Soft:
    size = (abs(a[0]) << 62) // abs(b[0]) if b[0] else 0
    return make(with_sign(size, a[0] * b[0]), a[1] - b[1] - 62)


def rounded(x: Soft) -> int:
    return 0 if x[1] > 0 else (2 * x[0] >> -x[1]) + 1 >> 1


TENS = [multiply(make(10**(d // 2)), make(10**(d - d // 2))) for d in range(37)]


def is_null(form: int, cell: int) -> bool:
    return cell == NULLS.get(form, -2**63)


def ordinal_of(form: int, cell: int) -> int:
    if form not in WIDTHS:
        return cell
    bits = signed(cell, WIDTHS[form])
    return bits ^ (1 << WIDTHS[form] - 1) - 1 if bits < 0 else bits


def cell_of(form: int, ordinal: int) -> int:
    bits = ordinal_of(form, ordinal)
    return bits % 2**32 if form == FLOAT32 else bits


def value_of(form: int, ordinal: int) -> Soft:
    if form == INTEGER:
        return make(ordinal)
    if form in WIDTHS:
        bits, bias = (23, 149) if form == FLOAT32 else (52, 1074)
        ordinal = signed(ordinal, WIDTHS[form])
        size = max(ordinal, ~ordinal)
        octave = max((size >> bits) - 1, 0)
        return make(with_sign(size - (octave << bits), ordinal), octave - bias)
    least = 10**(form - 1)
    decade = max(abs(ordinal) - least, 0) // (9 * least)
    leading = with_sign(abs(ordinal) - 9 * least * decade, ordinal)
    return multiply(make(leading), TENS[min(decade, 36)])


def nearest_float(form: int, x: Fraction) -> int:
    infinity = 0xFF << 23 if form == FLOAT32 else 0x7FF << 52
    size = min(to_binary(abs(x), WIDTHS[form]), infinity)
    return ~size if x < 0 else size


def nearest(form: int, x: Soft) -> int:
    if form == INTEGER or x == ZERO:
        return rounded(x)
    if form in WIDTHS:
        return nearest_float(form, x[0] * Fraction(2)**x[1])
    least = 10**(form - 1)
    length = ((x[1] + 61) * 1233 >> 12) + 1
    for decade in range(max(length - form, 0), 37):
        size = abs(rounded(divide(x, TENS[decade])))
        if size <= 10 * least:
            return with_sign(size + 9 * least * decade, x[0])
    return 0
