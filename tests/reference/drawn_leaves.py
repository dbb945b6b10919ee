"""drawn_leaves.py: random leaves of pipeline pages, by spec/pipeline.md 3 and 4.

The encoder uses few of the parameters and tables that the format allows. Each
function returns the parameters after the payload's size, and the payload.
"""
import sys
from bisect import bisect_right
from random import Random

sys.path.insert(0, "spec/reference")
from pipeline import STRIPS, list_states, width_of

Leaf = tuple[list[int], bytes]


def field(value: int, count: int) -> str:
    """Bits in the order of the stream."""
    return "".join(str(value >> i & 1) for i in range(count))


def code(value: int, order: int) -> str:
    length = (value >> order).bit_length()
    return (("1" * length + "0")[:64] + field(value >> order, length - 1)
            + field(value, order))


def to_bytes(bits: str) -> bytes:
    return int("0" + bits[::-1], 2).to_bytes((len(bits) + 7) // 8, "little")


def draw_codes(r: Random, count: int, origin: int) -> Leaf:
    form = r.choice((0, 1, 127, r.randrange(128)))
    values = [r.getrandbits(r.choice((1, 9, 64))) for _ in range(count)]
    return [origin, form], to_bytes("".join(code(one, form // 2) for one in values))


def draw_weights(r: Random, precision: int, log: int) -> list[int]:
    most = min(256, 2 * (64 - precision) << precision)
    weights = [0] * r.choice((1, 4, most, r.randint(1, most)))
    used = min(len(weights), r.choice((1, 3, 1 << log - 1)))
    for token in r.sample(range(len(weights)), used):
        weights[token] = r.choice((1, 63, r.randint(1, 63)))
    return weights


def pack_weights(weights: list[int]) -> str:
    changes = [weight - (weights[max(t - 2, 0)] if t else 0)
               for t, weight in enumerate(weights)]
    return field(len(weights) - 1, 8) + "".join(
        code(one << 1 ^ one >> 63, 0 if t else 5) for t, one in enumerate(changes))


def draw_tokens(r: Random, count: int, centre: int) -> Leaf:
    precision, log, rate = r.randrange(7), r.choice((5, 5, 6, 7, 8, 11)), r.randrange(4)
    limits = sorted(r.sample(range(1, r.choice((16, 512, 8192))), r.choice((0, 1, 7))))
    weights = [draw_weights(r, precision, log) for _ in range(len(limits) + 1)]
    tables = [list_states(each, 1 << log) for each in weights]
    length = count // STRIPS
    order = [(s, s * length + i) for i in range(length) for s in range(STRIPS)]
    order += [(STRIPS - 1, i) for i in range(STRIPS * length, count)]
    activities, states = [0] * STRIPS, [0] * STRIPS
    chosen = {}
    for s, i in order:
        table = tables[bisect_right(limits, activities[s])]
        chosen[i] = table, r.choice(table)[0]
        activities[s] += 4 * chosen[i][1] - (activities[s] >> rate)
    bits = ""
    for s, i in reversed(order):
        table, token = chosen[i]
        target, shift = states[s] + (1 << log), 0
        while (token, target >> shift) not in table:
            shift += 1
        states[s] = table.index((token, target >> shift))
        bits = field(target, shift) + bits
    bits = "0" * r.randrange(8) + "1" + "".join(field(x, log) for x in states) + bits
    for i in range(count):
        bits += field(r.getrandbits(64), width_of(chosen[i][1], precision))
    return ([centre, precision, log, rate, *limits],
            to_bytes("".join(map(pack_weights, weights))) + to_bytes(bits))
