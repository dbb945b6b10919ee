#!/usr/bin/env python3
"""make_tables.py: writes the constant tables of core/, or checks them.

Every table is computed with Python's big integers from the rule that
spec/arithmetic.md gives for it; no floating point is involved.

usage: make_tables.py [--check] [ROOT]

Without --check the tables are written under ROOT (default: the tree this
script is in). With --check nothing is written and the exit status is 1 if
a table differs from what its rule says.
"""
import os
import sys
from decimal import Decimal, getcontext
from math import isqrt

DECIMAL_PLACES_MAX = 27  # 5^27 is the largest power of five below 2^64


def banner(name, purpose, room, section):
    return (
        f"/*\n * {name}: {purpose}\n *\n"
        f" * Room: {room}. Spec: spec/arithmetic.md {section}.\n"
        " * Written by tools/make_tables.py; do not edit.\n */\n"
        "/* clang-format off */\n"
    )


def rows(values, width, per_line):
    """The values as C initialisers, `per_line` on a line."""
    text = [f"0x{v:0{width}x}," for v in values]
    lines = [
        "    " + " ".join(text[i : i + per_line])
        for i in range(0, len(text), per_line)
    ]
    return "\n".join(lines) + "\n"


def reflected_byte(polynomial, value):
    """Remainder of one byte, least significant bit first (spec 3.1)."""
    for _ in range(8):
        value = value >> 1 ^ (polynomial if value & 1 else 0)
    return value


def crc_nibbles(polynomial):
    """Remainders of the 16 four-bit values."""
    out = []
    for value in range(16):
        for _ in range(4):
            value = value >> 1 ^ (polynomial if value & 1 else 0)
        out.append(value)
    return out


def crc_tables():
    text = banner("crc_table.h", "remainders of CRC-32C and CRC-16.", "hash",
                  "3.1")
    text += "#ifdef QRES_SMALL\n\n"
    text += "static const uint32_t crc32c_table[16] = {\n"
    text += rows(crc_nibbles(0x82F63B78), 8, 4)
    text += "};\n\nstatic const uint16_t crc16_table[16] = {\n"
    text += rows(crc_nibbles(0x8408), 4, 8)
    text += "};\n\n#else\n\n"
    one = [reflected_byte(0x82F63B78, i) for i in range(256)]
    table = [one]
    for _ in range(7):
        # One more zero byte behind the same byte.
        table.append([v >> 8 ^ one[v & 255] for v in table[-1]])
    text += "/* [j][i]: remainder of byte i followed by j zero bytes. */\n"
    text += "static const uint32_t crc32c_table[8][256] = {\n"
    text += "".join("    {\n" + rows(t, 8, 6) + "    },\n" for t in table)
    text += "};\n\nstatic const uint16_t crc16_table[256] = {\n"
    text += rows([reflected_byte(0x8408, i) for i in range(256)], 4, 8)
    return text + "};\n\n#endif\n"


def decimal_table():
    """Powers of five and their reciprocals (spec 2.1)."""
    text = banner("decimal_table.h", "powers of five and their reciprocals.",
                  "fix", "2.1")
    text += "/* reciprocal, 5^places, leading zeros of 5^places, places */\n"
    text += (f"static const struct qres_decimal "
             f"decimal_table[{DECIMAL_PLACES_MAX + 1}] = {{\n")
    for places in range(DECIMAL_PLACES_MAX + 1):
        power = 5**places
        shift = 64 - power.bit_length()
        reciprocal = min(2**64 - 1, 2**127 // (power << shift))
        text += (f"    {{0x{reciprocal:016x}, 0x{power:016x}, "
                 f"{shift}, {places}}},\n")
    return text + "};\n"


def power_of_two(numerator, denominator_log2, bits):
    """2^(numerator / 2^denominator_log2) * 2^bits, nearest (spec 2.5).

    Square roots of a number with 64 more bits; each takes away less than
    one unit there, far less than what could change the rounding.
    """
    guard = 64
    one = 1 << (bits + guard)
    result = one
    root = 2 * one
    for i in range(denominator_log2):
        root = isqrt(root * one)
        if numerator >> (denominator_log2 - 1 - i) & 1:
            result = result * root // one
    return (result + (1 << (guard - 1))) >> guard


def nearest(value):
    """The nearest integer; no value here comes near a tie."""
    rounded = int(value.to_integral_value())
    assert abs(abs(value - rounded) - Decimal("0.5")) > Decimal("1e-9")
    return rounded


def logistic_tables():
    getcontext().prec = 40
    stretch = [nearest(256 * (Decimal(p) / (4096 - p)).ln())
               for p in range(1, 4096)]
    squash = [nearest(4096 / (1 + (-Decimal(x) / 256).exp()))
              for x in range(-2048, 2048)]
    text = banner("logistic_table.h", "ln(p / (1 - p)) and its inverse.",
                  "bits", "4.4")
    for name, values in (("stretch", [stretch[0]] + stretch),
                         ("squash", squash)):
        text += f"\nconst int16_t qres_logistic_{name}_table[4096] = {{\n"
        for i in range(0, 4096, 12):
            text += "    " + " ".join(f"{v}," for v in values[i:i + 12]) + "\n"
        text += "};\n"
    return text


def power_table():
    text = banner("power_table.h", "powers of two for exp2 and log2.", "fix",
                  "2.5")
    for name, sign in (("power", 1), ("inverse", -1)):
        text += (f"/* [j][i]: 2^({'-' if sign < 0 else ''}i / 16^(j+1)) "
                 f"* 2^{31 if sign > 0 else 32}, nearest. */\n")
        text += f"static const uint32_t {name}_table[4][16] = {{\n"
        for j in range(1, 5):
            row = []
            for i in range(16):
                value = power_of_two(i, 4 * j, 31)
                if sign < 0:
                    # 2^-x = 2^(1-x) / 2; for x = 0 one less than 2^32.
                    value = (2**32 - 1 if i == 0 else
                             power_of_two(16**j - i, 4 * j, 31))
                row.append(value)
            text += "    {\n" + rows(row, 8, 6) + "    },\n"
        text += "};\n"
    return text


def log_nearest(i):
    """256 log2(1 + i / 256), nearest: the k with 2^(2k-1) <= x^512."""
    k = 0
    while (256 + i) ** 512 >= 256**512 << (2 * k + 1):
        k += 1
    return k


def logistic_tail(i):
    """2^30 / (1 + 2^(i / 16)), nearest, at least 1."""
    power = 1 << (i % 16 + 16 * 96)
    for _ in range(4):
        power = isqrt(power)
    power <<= i // 16
    return max(1, ((1 << 127) // ((1 << 96) + power) + 1) // 2)


def mix_tables():
    text = banner("evidence_table.h", "log2 of 1..2, tails of the logistic.",
                  "mix", "6.1")
    text += "/* [i]: 256 log2(1 + i / 256), nearest. */\n"
    text += "static const uint8_t log_table[256] = {\n"
    text += rows([log_nearest(i) for i in range(256)], 2, 12) + "};\n"
    text += "/* [i]: 2^30 / (1 + 2^(i / 16)), nearest, at least 1. */\n"
    text += "static const uint32_t tail_table[481] = {\n"
    text += rows([logistic_tail(i) for i in range(481)], 8, 6) + "};\n"
    return text


def surprise_class(spread_low, spread_high):
    """base (Q8), bits a sixteenth (Q28), knee: arithmetic.md 7.5."""
    mean = (Decimal(1) / 16 if spread_low == 0
            else Decimal(spread_low + spread_high) / 24)
    ratio = ((1 + mean * mean).sqrt() - 1) / mean
    slope = -ratio.ln() / Decimal(2).ln()
    knee = nearest(96 * max(mean, Decimal("0.5")) + Decimal("0.01"))
    first = (1 - ratio) / (1 + ratio)
    sizes = range(1, knee // 16 + 1)
    mass = first + 2 * first * sum(ratio ** e for e in sizes)
    reach = Decimal(knee) / 16
    # Sum of 1 / e^2 beyond the knee, by Euler and Maclaurin.
    start = knee // 16 + 40
    tail = sum(1 / Decimal(e * e) for e in range(knee // 16 + 1, start))
    tail += 1 / Decimal(start) + 1 / Decimal(2 * start**2)
    tail += 1 / Decimal(6 * start**3)
    mass += 2 * first * ratio ** reach * reach * reach * tail
    base = (mass / first).ln() / Decimal(2).ln()
    return nearest(256 * base), nearest(slope * 2**24), knee


def surprise_classes():
    """Spreads 0..7, then four classes an octave of 8..2047."""
    yield 0, 7
    for octave in range(3, 11):
        for part in range(4, 8):
            low = part << octave >> 2
            yield low, ((part + 1) << octave >> 2) - 1


def surprise_table():
    text = banner("surprise_table.h", "code lengths by spread.", "model",
                  "7.5")
    text += "/* bits of 0, Q8; bits a sixteenth, Q28; the knee, sixteenths */\n"
    text += "static const struct surprise_class surprise_table[33] = {\n"
    for low, high in surprise_classes():
        base, slope, knee = surprise_class(low, high)
        text += f"    {{{base}, {knee}, {slope}}}, /* {low}..{high} */\n"
    return text + "};\n"


def refill_table():
    """Which of the next words each of eight lanes takes, by who needs one."""
    text = banner("refill_table.h", "who takes which word.", "lanes", "5.11")
    text += ("/* [lanes that need a word][4 * lane]: the two bytes of its word, "
             "or 128,\n * by which a shuffle gives 0 */\n")
    text += "static const uint8_t refill_table[256][32] = {\n"
    for mask in range(256):
        row = []
        for lane in range(8):
            word = 2 * bin(mask % (1 << lane)).count("1")
            needs = mask >> lane & 1
            row += [word, word + 1, 128, 128] if needs else 4 * [128]
        text += "    {" + ", ".join(map(str, row)) + "},\n"
    return text + "};\n"


def spill_table():
    """Lanes that give a word, in order, at the end of eight."""
    text = banner("spill_table.h", "who gives which word.", "lanes", "5.11")
    text += "/* [lanes that give a word][place]: who gives the word there */\n"
    text += "static const uint8_t spill_table[256][8] = {\n"
    for mask in range(256):
        order = [lane for lane in range(8) if mask >> lane & 1]
        order = [0] * (8 - len(order)) + order
        text += "    {" + ", ".join(map(str, order)) + "},\n"
    return text + "};\n"


def unary_table() -> str:
    """The set bits of each byte, which end the unary codes of quick pages."""
    bits = [[i for i in range(8) if byte >> i & 1] for byte in range(256)]
    words = [f"0x{int.from_bytes(bytes(each), 'little'):016x}" for each in bits]
    counts = [str(len(each)) for each in bits]
    text = banner("unary_table.h", "the set bits of each byte.", "quick", "1")
    text += "/* Their positions, one per byte, and their number. */\n"
    for name, values, width in (("uint64_t unary_positions", words, 3),
                                ("uint8_t unary_counts", counts, 16)):
        text += f"static const {name}[256] = {{\n"
        for i in range(0, 256, width):
            text += f"    {', '.join(values[i:i + width])},\n"
        text += "};\n"
    return text


TABLES = {
    "core/quick/unary_table.h": unary_table,
    "core/lanes/refill_table.h": refill_table,
    "core/lanes/spill_table.h": spill_table,
    "core/model/surprise_table.h": surprise_table,
    "core/mix/evidence_table.h": mix_tables,
    "core/hash/crc_table.h": crc_tables,
    "core/fix/decimal_table.h": decimal_table,
    "core/fix/power_table.h": power_table,
    "core/bits/logistic_table.h": logistic_tables,
}


def main(arguments):
    check = "--check" in arguments
    rest = [a for a in arguments if a != "--check"]
    here = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
    root = rest[0] if rest else here
    wrong = 0
    for path, make in TABLES.items():
        full = os.path.join(root, path)
        want = make()
        if check:
            with open(full, encoding="ascii") as file:
                if file.read() != want:
                    print(f"{path}: differs from its rule")
                    wrong = 1
        else:
            with open(full, "w", encoding="ascii") as file:
                file.write(want)
    return wrong


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
