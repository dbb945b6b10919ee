"""transforms.py: transformed pages, by spec/transforms.md 2, 4 and 5."""
from collections.abc import Callable
from dataclasses import dataclass, replace
from fractions import Fraction
from itertools import accumulate, groupby, pairwise
from typing import Any

import entropy
import model
import page
import schema
import soft_float as soft
from soft_float import FLOAT32, FLOAT64, INTEGER, signed
from symbols import MULTIPLIER, Operand, Symbols, fold

# These modules have no annotations.
Bytes: Any = entropy.Bytes
RangeDecoder: Any = entropy.RangeDecoder
Column: Any = schema.Column
Values = list[int]
Step = Callable[["Tree", "Shape", Values], Values]
require: Callable[[object, str, str], None] = entropy.require
decode_linked: Callable[..., tuple[Values, Values]] = page.decode_linked
scale_of: Callable[[Values], int] = model.scale_of
to_cell: Callable[[int, int], int] = schema.to_cell

TRANSFORMED, I64 = 11, 3
FORMS = {schema.F32: FLOAT32, schema.F64: FLOAT64}
TYPES = {form: kind for kind, form in FORMS.items()}


def within(value: int, least: int, most: int, name: str) -> int:
    require(least <= value <= most, "DATA", f"{name} {value}")
    return value


@dataclass(frozen=True)
class Shape:
    """What is known about a sequence before it is decoded."""

    rows: Values
    operands: dict[int, Operand]
    form: int
    is_main: bool = True
    depth: int = 0

    def operand(self, number: int) -> Operand:
        require(number in self.operands, "DATA", f"operand {number}")
        form, cells = self.operands[number]
        return form, [cells[row] for row in self.rows]

    def select(self, indexes: Values) -> "Shape":
        return replace(self, rows=[self.rows[i] for i in indexes])


def evaluate_term(shape: Shape, term: int, coefficient: soft.Soft) -> list[soft.Soft]:
    products = [coefficient] * len(shape.rows)
    while within(term, 0, 1023, "term"):
        form, cells = shape.operand(term % 8)
        view = term >> 3 & 3
        factors = [soft.ZERO if soft.is_null(form, cell) else
                   soft.value_of(form, soft.ordinal_of(form, cell)) for cell in cells]
        if view >= 2:
            factors = [soft.add(now, (-m if view == 2 else m, e))
                       for (m, e), now in pairwise(factors[:1] + factors)]
        apply = soft.divide if view == 1 else soft.multiply
        products = [apply(products[i], factor) for i, factor in enumerate(factors)]
        term >>= 5
    return products


def add_predictions(shape: Shape, p: Values, values: Values, integral: bool) -> Values:
    terms = []
    for at in range(1, 25, 3):
        term, mantissa, exponent = p[at:at + 3]
        if not mantissa:
            break
        within(exponent, -8191, 8191, "exponent")
        terms.append(evaluate_term(shape, term, soft.make(mantissa, exponent)))
    start = soft.ZERO
    for i, correction in enumerate(values):
        total = start
        for products in terms:
            total = soft.add(total, products[i])
        values[i] = signed(correction + soft.nearest(shape.form, total))
        if integral:
            start = soft.value_of(shape.form, values[i])
    return values


class Tree:
    """The steps of one page. `p` holds the parameters of a step."""

    method = TRANSFORMED

    def __init__(self, data: Any, count: int, prior: Any,
                 signals: list[Values]) -> None:
        self.data, self.count, self.prior, self.signals = data, count, prior, signals
        self.signal: Values = []
        self.step_count = 0

    def head(self) -> tuple[Step, int]:
        """The next step, and the number of its parameters."""
        count, kind = divmod(self.data.varint(), 16)
        require(kind < len(STEPS) and count <= 25, "VERSION", "step header")
        return STEPS[kind], count

    def step(self, shape: Shape) -> Values:
        self.step_count = within(self.step_count + 1, 1, 255, "step count")
        shape = replace(shape, depth=within(shape.depth + 1, 1, 10, "depth"))
        restore, count = self.head()
        p = [self.data.signed_varint() if i < count else 0 for i in range(25)]
        values = [signed(value) for value in restore(self, shape, p)]
        if shape.is_main and not self.signal:
            self.signal = [0] * self.count
            shift = max(scale_of(values) - 11, 0)
            for i in range(1, len(values)):
                change = signed(values[i] - values[i - 1]) >> shift
                self.signal[shape.rows[i]] = min(max(change, -32768), 32767)
        return values

    def side(self, shape: Shape, form: int = INTEGER) -> Values:
        return self.step(replace(shape, form=form, is_main=False))

    def entries(self, shape: Shape, count: int, form: int = INTEGER) -> Values:
        within(count, 1, len(shape.rows), "list length")
        return self.side(replace(shape, rows=shape.rows[:count]), form)

    def pair(self, shape: Shape, form: int = INTEGER) -> tuple[Values, Values, Shape]:
        cells = [soft.cell_of(form, x) for x in self.step(replace(shape, form=form))]
        fine = replace(shape, rows=list(range(len(cells))), operands={1: (form, cells)})
        return cells, self.side(fine), fine

    def payload(self, size: int) -> bytes:
        return bytes(self.data.take(within(size, 0, 2**31 - 1, "payload size")))

    def constant(self, shape: Shape, p: Values) -> Values:
        return p[:1] * len(shape.rows)

    def page(self, shape: Shape, p: Values) -> Values:
        payload = self.payload(p[0])
        column = Column(TYPES.get(shape.form, I64))
        column.base = schema.NATIVE if column.type == I64 else schema.ORDERED
        column.prior = self.prior
        signals = []
        for signal in self.signals[:within(p[1], 0, len(self.signals), "signals")]:
            totals = list(accumulate(signal))
            ends = [0] + [totals[row] for row in shape.rows]
            signals.append([signed(b - a, 16) for a, b in pairwise(ends)])
        cells, _ = decode_linked(column, len(shape.rows), payload, signals)
        return [soft.ordinal_of(shape.form, cell) for cell in cells]

    def symbols(self, shape: Shape, p: Values) -> Values:
        bits = RangeDecoder(self.payload(p[0]))
        within(p[2], 0, 16, "width")
        within(p[3], 0, 16, "precision")
        within(p[4], 0, 63, "typical length")
        operands = [shape.operand(n) if n in shape.operands else None for n in p[5:8]]
        coder = Symbols(bits, len(shape.rows), p, operands if p[5] else [])
        for _ in shape.rows:
            coder.learn(coder.read())
        bits.finish("the symbols")
        return coder.values

    def series(self, shape: Shape, p: Values, keys: Values) -> Values:
        values = [0] * len(keys)
        order = sorted(range(len(keys)), key=keys.__getitem__)
        for _, group in groupby(order, lambda i: p[0] or keys[i]):
            indexes = list(group)
            for i, value in enumerate(self.step(shape.select(indexes))):
                values[indexes[i]] = value
        return values

    def keyed_series(self, shape: Shape, p: Values, keys: Values) -> Values:
        if p[2] in shape.operands:
            keys = [signed((fold(keys[i]) * MULTIPLIER >> 32 << 32) + second)
                    for i, second in enumerate(shape.operand(p[2])[1])]
        return self.series(replace(shape, is_main=False), p, keys)

    def partition(self, shape: Shape, p: Values) -> Values:
        return self.series(shape, p, self.side(shape))

    def key(self, shape: Shape, p: Values) -> Values:
        return self.keyed_series(shape, p, shape.operand(p[1])[1])

    def period(self, shape: Shape, p: Values) -> Values:
        within(p[1], 1, len(shape.rows), "period")
        return self.keyed_series(shape, p, [i % p[1] for i in range(len(shape.rows))])

    def decimal(self, shape: Shape, p: Values) -> Values:
        coarse, fine, _ = self.pair(shape)
        within(shape.form, FLOAT32, FLOAT64, "number format")
        unit = Fraction(1, 10**within(p[0], 0, 18, "places"))
        return [soft.nearest_float(shape.form, k * unit) + fine[i]
                for i, k in enumerate(coarse)]

    def grid(self, shape: Shape, p: Values) -> Values:
        _, fine, shape = self.pair(shape, within(p[0], 0, FLOAT64, "number format"))
        return add_predictions(shape, p, fine, integral=False)

    def formula(self, shape: Shape, p: Values) -> Values:
        return add_predictions(shape, p, self.side(shape), integral=p[0] != 0)

    def divide(self, shape: Shape, p: Values) -> Values:
        coarse, fine, _ = self.pair(shape)
        return [k * p[0] + fine[i] for i, k in enumerate(coarse)]

    def dictionary(self, shape: Shape, p: Values) -> Values:
        entries = self.entries(shape, p[0], shape.form)
        return [entries[within(rank, 0, p[0] - 1, "rank")]
                for rank in self.step(replace(shape, form=INTEGER))]

    def runs(self, shape: Shape, p: Values) -> Values:
        lengths = self.entries(shape, p[0])
        *starts, end = accumulate(lengths, initial=0)
        require(min(lengths) > 0 and end == len(shape.rows), "DATA", "run lengths")
        return [value for i, value in enumerate(self.step(shape.select(starts)))
                for _ in range(lengths[i])]

    def matches(self, shape: Shape, p: Values) -> Values:
        count, at = len(shape.rows), 0
        within(p[0], 1, count // 4, "match count")
        lists = [self.entries(shape, p[0]) for _ in range(3)]
        distances = [0] * count
        for gap, length, distance in zip(*lists, strict=True):
            at += within(gap, 0, count - at, "literal count")
            within(length, 1, count - at, "match length")
            within(distance, 1, at - 1, "distance")
            distances[at:at + length] = [distance] * length
            at += length
        indexes = [i for i in range(count) if not distances[i]]
        literals = iter(self.side(shape.select(indexes), shape.form))
        values: Values = []
        for d in distances:
            values.append(values[-1] + values[-d] - values[-d - 1] if d
                          else next(literals))
        return values

    def delta(self, shape: Shape, p: Values) -> Values:
        return [p[0] + total for total in accumulate(self.side(shape))]

    def wrap(self, shape: Shape, p: Values) -> Values:
        require(p[0] > 0, "DATA", f"range {p[0]}")
        return [p[1] + x % p[0] for x in self.step(replace(shape, form=INTEGER))]


STEPS = (Tree.constant, Tree.page, Tree.symbols, Tree.partition, Tree.key,
         Tree.period, Tree.decimal, Tree.grid, Tree.formula, Tree.divide,
         Tree.dictionary, Tree.runs, Tree.matches, Tree.delta, Tree.wrap)


def decode_column(column: Any, count: int, data: bytes,
                  references: list[tuple[int, Values, Values]],
                  reader: type[Tree] = Tree) -> tuple[Values, Values]:
    """Like pipeline.decode_column, for the reader's method and pages without steps."""
    signals = [signal for _, _, signal in references]
    if len(data) < 2 or data[0] != reader.method:
        return decode_linked(column, count, data, signals)
    require(column.has_front_end(), "DATA", "page without a front end")
    require(data[1] % 64 >> len(references) == 0, "DATA", "operand mask")
    operands = {i + 1: (FORMS.get(kind, INTEGER), cells)
                for i, (kind, cells, _) in enumerate(references) if data[1] >> i & 1}
    form = FORMS.get(column.type, INTEGER)
    tree = reader(Bytes(data[2:]), count, column.prior, signals)
    values = tree.step(Shape(list(range(count)), operands, form))
    tree.data.finish("the last step")
    return [to_cell(column.type, soft.cell_of(form, x)) for x in values], tree.signal
