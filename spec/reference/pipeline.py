"""pipeline.py: pipeline pages, by spec/pipeline.md."""
from bisect import bisect_right
from collections.abc import Callable
from itertools import pairwise, takewhile
from typing import Any

import entropy
import transforms
from soft_float import signed
from transforms import Column, Shape, Step, Tree, Values, require, within

PIPELINE, STRIPS = 13, 4
unzigzag: Callable[[int], int] = entropy.unzigzag


class Fields:
    """The bit streams of a leaf's payload."""

    def __init__(self, payload: bytes) -> None:
        self.payload, self.at = payload, 0

    def field(self, count: int) -> int:
        start, self.at = self.at, self.at + count
        require(self.at <= 8 * len(self.payload), "DATA", "payload too short")
        held = int.from_bytes(self.payload[start // 8:self.at // 8 + 1], "little")
        return held >> start % 8 & (1 << count) - 1

    def code(self, order: int) -> int:
        length = 0
        while length < 64 and self.field(1):
            length += 1
        high = (1 << length - 1) + self.field(length - 1) if length else 0
        return ((high << order) + self.field(order)) % (1 << 64)

    def align(self) -> None:
        require(self.field(-self.at % 8) == 0, "DATA", "padding that is not zero")

    def finish(self) -> None:
        require((self.at + 7) // 8 == len(self.payload), "DATA", "payload too long")


def width_of(token: int, precision: int) -> int:
    return max((token >> precision + 1) - 1, 0)


def base_of(token: int, precision: int) -> int:
    width = width_of(token, precision)
    leading = token // 2 - (width << precision)
    return (-1 - leading if token % 2 else leading) << width


def read_weights(bits: Fields, precision: int) -> Values:
    count = bits.field(8) + 1
    within(width_of(count - 1, precision), 0, 62 - precision, "width")
    weights = [within(unzigzag(bits.code(5)), 0, 63, "weight")]
    for token in range(1, count):
        weight = weights[max(token - 2, 0)] + unzigzag(bits.code(0))
        weights.append(within(weight, 0, 63, "weight"))
    return weights


def divide_states(weights: Values, size: int) -> Values:
    frequencies = [weight * weight for weight in weights]
    used = within(sum(map(bool, weights)), 1, size // 2, "token count")
    total = sum(frequencies)
    slots = [int(0 < f * (size - used) < total) for f in frequencies]
    common = {t: f for t, f in enumerate(frequencies) if f and not slots[t]}
    rest, total, below = size - sum(slots), sum(common.values()), 0
    for token, frequency in common.items():
        slots[token] = rest * (below + frequency) // total - rest * below // total
        below += frequency
    return slots


def list_states(weights: Values, size: int) -> list[tuple[int, int]]:
    """The owner and the number of each state."""
    slots = divide_states(weights, size)
    listed = [token for token, count in enumerate(slots) for _ in range(count)]
    owners = {i * (size // 2 + size // 8 + 3) % size: token
              for i, token in enumerate(listed)}
    table = []
    for _, token in sorted(owners.items()):
        table.append((token, slots[token]))
        slots[token] += 1
    return table


def read_tokens(bits: Fields, count: int, p: Values) -> Values:
    precision = within(p[2], 0, 6, "precision")
    log, rate = within(p[3], 5, 11, "log"), within(p[4], 0, 3, "rate")
    limits = list(takewhile(bool, p[5:12]))
    for last, limit in pairwise([0, *limits]):
        within(limit, last + 1, 8191, "limit")
    tables = [list_states(read_weights(bits, precision), 1 << log)
              for _ in range(len(limits) + 1)]
    bits.align()
    require(any(bits.field(1) for _ in range(8)), "DATA", "no marker")
    states = [bits.field(log) for _ in range(STRIPS)]
    activities = [0] * STRIPS
    length = count // STRIPS
    order = [(s, s * length + i) for i in range(length) for s in range(STRIPS)]
    order += [(STRIPS - 1, i) for i in range(STRIPS * length, count)]
    tokens = [0] * count
    for s, i in order:
        tokens[i], number = tables[bisect_right(limits, activities[s])][states[s]]
        shift = log + 1 - number.bit_length()
        states[s] = (number << shift) - (1 << log) + bits.field(shift)
        activities[s] += 4 * tokens[i] - (activities[s] >> rate)
    require(not any(states), "DATA", "final state")
    return tokens


def sparse(tree: Tree, shape: Shape, p: Values) -> Values:
    count, at = len(shape.rows), 0
    within(p[0], 1, (count + 1) // 2, "stretch count")
    gaps, lengths = (tree.entries(shape, p[0]) for _ in range(2))
    indexes: Values = []
    for gap, length in zip(gaps, lengths, strict=True):
        at += within(gap, 0, count - at, "gap")
        indexes += range(at, at + within(length, 1, count - at, "stretch length"))
        at += length
    kept = dict(zip(indexes, tree.step(shape.select(indexes)), strict=True))
    return [kept.get(i, p[1]) for i in range(count)]


def linear_filter(tree: Tree, shape: Shape, p: Values) -> Values:
    d, values = [0, 0, 0], [p[0]]
    for residual in tree.side(shape):
        total = signed(p[1] * d[-1] + p[2] * d[-2] + p[3] * d[-3] + 2048)
        d.append(residual + (total >> 12))
        values.append(values[-1] + d[-1])
    return values[1:]


def codes(tree: Tree, shape: Shape, p: Values) -> Values:
    bits = Fields(tree.payload(p[0]))
    order, is_signed = divmod(within(p[2], 0, 127, "form"), 2)
    distances = [bits.code(order) for _ in shape.rows]
    bits.align()
    bits.finish()
    return [p[1] + (unzigzag(code) if is_signed else code) for code in distances]


def tokens(tree: Tree, shape: Shape, p: Values) -> Values:
    bits = Fields(tree.payload(p[0]))
    values = [p[1] + base_of(token, p[2]) + bits.field(width_of(token, p[2]))
              for token in read_tokens(bits, len(shape.rows), p)]
    bits.finish()
    return values


STEPS: dict[int, Step] = {
    **{kind: step for kind, step in enumerate(transforms.STEPS) if kind not in (1, 2)},
    15: sparse, 16: linear_filter, 17: codes, 18: tokens}


class Pipeline(Tree):
    """The steps of one pipeline page."""

    method = PIPELINE

    def head(self) -> tuple[Step, int]:
        count, kind = divmod(self.data.varint(), 32)
        require(kind in STEPS and count <= 25, "VERSION", "step header")
        return STEPS[kind], count


def decode_column(column: Any, count: int, data: bytes,
                  references: list[tuple[int, Values, Values]],
                  ) -> tuple[Values, Values]:
    """Cells and signal of any page, given each reference's type, cells and signal."""
    if len(data) < 2 or data[0] != PIPELINE:
        return transforms.decode_column(column, count, data, references)
    cells, _ = transforms.decode_column(column, count, data, references, Pipeline)
    return cells, [0] * count


def decode_sequence(data: bytes, count: int) -> Values:
    """The integers of a page that belongs to no column."""
    return decode_column(Column(transforms.I64), count, data, [])[0]
