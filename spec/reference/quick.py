"""quick.py: quick pages, by spec/quick.md."""
# mypy: allow-untyped-calls
from fractions import Fraction
from itertools import accumulate

from arithmetic import to_binary
from entropy import Bits, Bytes, require, unzigzag
from schema import BITS, F32, MISSING, NAMES, to_cell

TILE, STRIP, ORDERED = 4096, 256, 30
ZERO, RICE, RAW, SPARSE = range(4)


def signed(x: int, width: int = 32) -> int:
    half = 1 << width - 1
    return (x + half) % (2 * half) - half


def number(data: Bytes, limit: int = 2**32 - 1) -> int:
    value: int = data.varint()
    require(value <= limit, "DATA", f"number above {limit}")
    return value


def positions(gaps: list[int], count: int) -> list[int]:
    require(sum(gaps) + len(gaps) <= count, "DATA", "position beyond the end")
    return [end - 1 for end in accumulate(gap + 1 for gap in gaps)]


def read_unary(data: Bytes, blocks: int) -> tuple[list[int], list[int]]:
    """The parameters, and the quotients in reverse order."""
    bits = "".join(f"{byte:08b}"[::-1] for byte in data.take(number(data, 8448)))
    codes = [len(zeros) % 16 for zeros in reversed(bits.split("1")[:-1])]
    parameters = [0]
    for _ in range(blocks):
        change, code = 0, 15
        while code == 15:
            require(codes, "DATA", "too few codes")
            code = codes.pop()
            change += code
        parameters.append(parameters[-1] + unzigzag(change))
        require(0 <= parameters[-1] <= 32, "DATA", "Rice parameter")
    require(len(codes) == 32 * sum(map(bool, parameters)), "DATA", "quotient count")
    return parameters[1:], codes


def read_blocks(data: Bytes, blocks: int) -> list[int]:
    parameters, quotients = read_unary(data, blocks)
    words, rest = divmod(sum(4 * (each - 1) for each in parameters if each), 32)
    pieces = [data.take(size) for size in [4] * words + [(rest + 7) // 8]
              for _ in range(8)]
    lanes = [Bits(b"".join(pieces[lane::8])) for lane in range(8)]
    values = [0] * (32 * blocks)
    for block, parameter in enumerate(parameters):
        for i in range(32 if parameter else 0):
            q, k = quotients.pop(), parameter - 1
            q += number(data) if q >= 13 else 0
            values[32 * block + 8 * (i % 4) + i // 4] = (
                (q << k) + lanes[i // 4].field(k)) % 2**32
    return values


def read_stream(data: Bytes, count: int, last_coding: int = SPARSE) -> list[int]:
    coding = data.number(1)
    require(coding <= last_coding, "DATA", f"coding {coding}")
    if coding == RAW:
        return [data.number(4) for _ in range(count)]
    if coding == RICE:
        values = read_blocks(data, (count + 16) // 32) if count >= 16 else []
        return values[:count] + [number(data) for _ in range(count - len(values))]
    values = [0] * count
    if coding == SPARSE:
        kept = number(data, count)
        gaps, others = read_stream(data, kept, RAW), read_stream(data, kept, RAW)
        for i, at in enumerate(positions(gaps, count)):
            values[at] = (others[i] + 1) % 2**32
    return values


class Predictor:
    """Section 3: one plane of a sequence."""

    def __init__(self, data: Bytes) -> None:
        self.kind = number(data, 8)
        self.bias = unzigzag(number(data))
        self.value = unzigzag(number(data)) if self.kind else 0
        require(self.kind in (0, 1, 2, 4, 8), "DATA", f"predictor {self.kind}")
        self.shift = number(data, 15) if self.kind > 1 else 0
        self.c = [unzigzag(number(data)) for _ in range(self.kind) if self.kind > 1]

    def read_tile(self, data: Bytes, count: int) -> list[int]:
        d: list[int] = []
        values = []
        for t, residual in enumerate(read_stream(data, count)):
            total = sum(c * d[t - j] for j, c in enumerate(self.c[:t % STRIP], 1))
            d.append(unzigzag(residual)
                     + (signed(total + 2**self.shift // 2) >> self.shift))
            self.value = signed((self.value if self.kind else 0) + self.bias + d[t])
            values.append(self.value)
        return values


def read_patches(data: Bytes, count: int, width: int) -> list[tuple[int, int]]:
    """The position of each patch, and its difference from the previous one."""
    patches = number(data, count)
    if patches == 0:
        return []
    gaps, lows = read_stream(data, patches), read_stream(data, patches)
    highs = read_stream(data, patches) if width == 64 else [0] * patches
    return [(at, unzigzag(lows[i]) + unzigzag(highs[i]) * 2**32)
            for i, at in enumerate(positions(gaps, count))]


def read_sequence(data: Bytes, kind: int, count: int) -> list[int]:
    width = max(BITS[kind], 32)
    mapping = data.number(1) if kind >= F32 else -1
    require(mapping <= 22 or mapping == ORDERED, "DATA", f"mapping {mapping}")
    is_decimal = 0 <= mapping <= 22
    step = data.varint()
    require(step > 0, "DATA", "step 0")
    base = data.signed_varint() if step > 1 else 0
    planes = [Predictor(data) if is_present else None
              for is_present in (True, width == 64, is_decimal)]
    patch = MISSING[kind]
    values = []
    for first in range(0, count, TILE):
        rows = min(count - first, TILE)
        low, high, offset = (plane.read_tile(data, rows) if plane else [0] * rows
                             for plane in planes)
        for i in range(rows):
            x = signed((low[i] + high[i] * 2**32) * step + base, width)
            if is_decimal:
                x = to_binary(Fraction(x, 10**mapping), width) + offset[i]
            elif mapping == ORDERED and x < 0:
                x = -x | 1 << width - 1
            values.append(x)
        for at, change in read_patches(data, rows, width):
            patch += change
            values[first + at] = patch
    return [to_cell(kind, value) for value in values]


def quick_cells(kind: int, rows: int, data: Bytes) -> list[int]:
    """The cells of a page whose first byte has been read."""
    entries = number(data, 8192)
    cells = read_sequence(data, kind, entries or rows)
    if entries:
        cells = [cells[index] if 0 <= index < entries else MISSING[kind]
                 for index in read_sequence(data, NAMES.index("i32"), rows)]
    data.finish("a quick page")
    return cells
