"""page.py: pages of spec/format.md 5.

A page becomes cells by its column, the number of its rows and the signals of
the columns that its own refers to.
"""
from direct import DirectRanks
from entropy import (Bits, Bytes, RangeDecoder, int64, models, require,
                     unzigzag)
from lanes import Lanes
from mix import Mixed, Plan
from model import Model, clamp, scale_of, wrap
from nudges import float_beside, read_nudges
from quick import quick_cells
from residual import RangeResiduals
from schema import BITS, DECIMAL, ORDERED, base_to_cell, read_list, to_cell
from segments import Segments
from smooth import Smooth
from swift import Swift

NORMAL, MISSED, ESCAPED = range(3)


def decode_page(column, rows, page):
    """The cells of a page without references."""
    return decode_linked(column, rows, page, [])[0]


def decode_linked(column, rows, page, signals):
    """The cells of a page and its signal; `signals` of its references."""
    require(column.has_front_end(), "DATA", "page without a front end")
    data = Bytes(page)
    head = data.number(1)
    method = head % 16
    require(method <= 10 or head == 12, "VERSION", f"method {method}")
    require(head < 128 or method in (4, 8), "VERSION", "coefficients elsewhere")
    require(method > 1 or head < 16, "VERSION", "marks in raw or constant")
    if method <= 1:
        return plain_cells(column, rows, data, method), [0] * rows
    if method == 12:
        return quick_cells(column.type, rows, data), [0] * rows
    has_missing, has_escapes = bool(head & 16), bool(head & 32)
    alphabet = page_alphabet(column, data)
    segments = nudges = listed = None
    if head & 64:
        section = data.take(data.varint())
        if column.base == DECIMAL:
            require(not column.narrow, "DATA", "nudges of narrow floats")
            nudges = RangeDecoder(section)
        else:
            segments = Segments(column, rows, section)
    if method == 10:
        require(segments is not None, "DATA", "a list without segments")
        listed = data.take(data.varint())
    if method == 2:
        mode = data.number(1)
        require(mode <= 1, "DATA", f"mode {mode}")
        reference = data.signed_varint()
        bits = BitMarks(data.take(data.left()))
        marks = read_marks(column, rows, bits, has_missing, has_escapes)
        source = Packed(bits, mode, reference, marks)
    elif method == 5:
        plan, alphabet = read_plan(column, alphabet, segments, data)
        bits = RangeMarks(data.take(data.left()))
        marks = read_marks(column, rows, bits, has_missing, has_escapes)
        source = Mixed(bits, plan, rows, signals)
    elif method == 6:
        require(column.base in (DECIMAL, ORDERED) and alphabet is None, "DATA", "smooth")
        require(segments is None, "DATA", "smooth segments")
        source = Smooth(column, data)
        bits = RangeMarks(data.take(data.left()))
        marks = read_marks(column, rows, bits, has_missing, has_escapes)
        source.start(bits, RangeResiduals(bits, column.prior))
    elif method == 7:
        require(alphabet is not None, "DATA", "direct without an alphabet")
        bits = RangeMarks(data.take(data.left()))
        marks = read_marks(column, rows, bits, has_missing, has_escapes)
        source = Direct(bits, len(alphabet))
    elif method in (8, 9, 10):
        is_curve = head >= 128
        if is_curve:
            require(column.base == ORDERED and alphabet is None
                    and segments is None and
                    (column.narrow or BITS[column.type] == 32), "DATA", "curve")
        scale, plain = data.number(1) % 128, data.data[data.at - 1] >= 128
        require(scale <= 48, "DATA", f"scale {scale}")
        require(alphabet is not None or not plain, "DATA", "plain")
        alphabet = None if plain else alphabet
        bits = BitMarks(data.take(data.left()))
        marks = read_marks(column, rows, bits, has_missing, has_escapes)
        sums = sums_of(marks, signals)
        source = (Lanes(bits, scale, sums, is_curve) if method != 9 else
                  Swift(bits, scale, sums))
    else:
        scale = data.number(1)
        require(scale <= 48, "DATA", f"scale {scale}")
        first = data.signed_varint()
        forward = Forward(data, len(signals)) if head & 128 else None
        rest = data.take(data.left())
        bits = BitMarks(rest) if method == 3 else RangeMarks(rest)
        marks = read_marks(column, rows, bits, has_missing, has_escapes)
        residuals = bits.rice_of if method == 3 else RangeResiduals(
            bits, column.prior)
        source = Predicted(residuals, first, scale)
        if method == 4:
            source.look_out(signals, forward)
    values = sequence(alphabet, marks, source)
    bits.finish("the page")
    signal = signal_of(marks, source)
    if segments is not None:
        values = segments.expand(values, listed)
    cells = rebuild(column, marks, iter(values))
    if nudges is not None:
        move_beside(column, marks, cells, nudges)
    return cells, signal


# 5.1: raw and constant.


def plain_cells(column, rows, data, method):
    size = BITS[column.type] // 8
    count = 1 if method == 1 else rows
    cells = [to_cell(column.type, data.number(size)) for _ in range(count)]
    data.finish("the samples")
    return cells * rows if method == 1 else cells


# 5.12: the head of a mixed page.


def read_plan(column, alphabet, segments, data):
    """The plan, and the alphabet if the page goes by it."""
    scale = data.number(1)
    first = data.signed_varint()
    period = data.varint()
    flags = data.number(1)
    plan = Plan(scale, first, period, flags % 64)
    require(period != 1 and period <= 512, "DATA", f"period {period}")
    require(flags < 128, "DATA", "bit 7 of a plan")
    if flags & 64:
        require(alphabet is not None, "DATA", "plain without an alphabet")
        alphabet = None
    if alphabet is not None:
        plan.values = alphabet
    elif column.base == ORDERED and segments is None:
        plan.float_bits = 32 if column.narrow else BITS[column.type]
        plan.exponent = data.varint()
        require(plan.exponent <= 2047, "DATA", "exponent")
    if plan.values is not None or plan.float_bits:
        plan.reach = data.number(1)
    require(scale <= 48 and plan.reach <= 48, "DATA", "a scale above 48")
    return plan, alphabet


# 5.1: what the page adds to its alphabet.


def page_alphabet(column, data):
    """The values that ranks stand for in this page, or None."""
    if column.alphabet is None:
        return None
    count = data.varint()
    require(count <= 1024, "DATA", f"{count} values added")
    added = read_list(data, count)
    require(not set(added) & set(column.alphabet), "DATA", "added twice")
    return sorted(column.alphabet + added)


# 5.2: marks and escapes.


class BitMarks(Bits):
    """Parts 1 to 3 in a bit stream."""

    def flags(self, count):
        out = []
        value = 0
        while True:
            run = self.exponent()
            require(run > 0 or not out and not value, "DATA", "empty run")
            require(run <= count - len(out), "DATA", "run behind the rows")
            out += [value] * run
            if len(out) == count:
                return out
            value = 1 - value

    def rice_of(self, spread, _lean):
        return unzigzag(self.rice(min(63, (spread >> 4).bit_length())))


class RangeMarks(RangeDecoder):
    """Parts 1 to 3 through the range coder."""

    def flags(self, count):
        out = []
        fresh = models(4)
        before = before_that = 0
        for _ in range(count):
            bit = self.get(fresh[2 * before_that + before])
            before_that, before = before, bit
            out.append(bit)
        return out

    def field(self, bits):
        return self.get_bits(bits)


def read_marks(column, rows, bits, has_missing, has_escapes):
    """For each row (mark, cell)."""
    missing = bits.flags(rows) if has_missing else [0] * rows
    marks = [(MISSED, column.missing) if bit else (NORMAL, None)
             for bit in missing]
    if not has_escapes:
        return marks
    present = [row for row in range(rows) if not missing[row]]
    flags = bits.flags(len(present))
    escaped = [row for row, flag in zip(present, flags) if flag]
    for row in escaped:
        cell = to_cell(column.type, bits.field(BITS[column.type]))
        marks[row] = ESCAPED, cell
    return marks


def sequence(alphabet, marks, source):
    """Base integers, or what segments make them of."""
    values = []
    for row, (mark, _) in enumerate(marks):
        source.row(row)
        if mark != NORMAL:
            continue
        value = source.next()
        if alphabet is not None:
            require(0 <= value < len(alphabet), "DATA", f"rank {value}")
            value = alphabet[value]
        values.append(value)
    return values


def rebuild(column, marks, values):
    """Cells of all rows."""
    return [base_to_cell(column, next(values)) if mark == NORMAL else cell
            for mark, cell in marks]


# 5.13: nudges.


def move_beside(column, marks, cells, coder):
    """Decimals become the floats beside them that they stand for."""
    width = BITS[column.type]
    normal = [row for row, (mark, _) in enumerate(marks) if mark == NORMAL]
    bits = [cells[row] % 2**width for row in normal]
    nudges = read_nudges(coder, bits, min(14, len(cells).bit_length()))
    coder.finish("the nudges")
    for row, old, nudge in zip(normal, bits, nudges):
        cells[row] = to_cell(column.type, float_beside(old, nudge, width))


# 5.3: packed.


class Packed:
    """The sequence from packed blocks."""

    def __init__(self, bits, mode, reference, marks):
        count = sum(mark == NORMAL for mark, _ in marks)
        values = []
        while len(values) < count:
            values += bits.block(min(128, count - len(values)))
        self.integers = []
        for value in values:
            if mode == 0:
                self.integers.append(int64(reference + value))
            else:
                reference = int64(reference + unzigzag(value))
                self.integers.append(reference)
        self.scale = scale_of(self.integers)
        self.at = 0

    def row(self, row):
        pass

    def next(self):
        self.at += 1
        return self.integers[self.at - 1]


# 5.6: direct.


class Direct(DirectRanks):
    """The sequence from ranks as they are."""

    def __init__(self, bits, count):
        super().__init__(bits, count)
        self.integers = []

    def row(self, row):
        pass

    def next(self):
        self.integers.append(super().next())
        return self.integers[-1]

    @property
    def scale(self):
        return scale_of(self.integers)


# 5.4 and 5.5: predicted.


class Predicted:
    """The sequence from a prediction and a residual each."""

    def __init__(self, residual, first, scale):
        self.residual = residual
        self.model = Model(first, scale)
        self.scale = scale
        self.first = first
        self.integers = []
        self.at = 0
        self.signals = []
        self.sums = []

    def look_out(self, signals, forward):
        """5.9 and 5.10: signals of the references, coefficients or None."""
        self.signals = signals
        self.sums = [0] * len(signals)
        if signals and not (forward and forward.no_taps):
            self.model.use_taps(len(signals))
        if forward:
            self.model.use_fixed(forward)

    def row(self, row):
        for i, signal in enumerate(self.signals):
            self.sums[i] += signal[row]

    def next(self):
        self.model.see([clamp(s, -32768, 32767) for s in self.sums])
        self.sums = [0] * len(self.sums)
        prediction = self.model.predict()
        x = self.first
        if self.at > 0:
            x = int64(prediction + self.residual(self.model.spread(),
                                                 self.model.lean()))
        self.model.learn(x)
        self.integers.append(x)
        self.at += 1
        return x

# 5.9: signals.


def signal_of(marks, source):
    if source.scale is None:
        return [0] * len(marks)
    shift = max(source.scale - 11, 0)
    before = None
    integers = iter(source.integers)
    signal = []
    for mark, _ in marks:
        moved = 0
        if mark == NORMAL:
            x = next(integers)
            if before is not None:
                moved = clamp(wrap(x - before) >> shift, -32768, 32767)
            before = x
        signal.append(moved)
    return signal


def sums_of(marks, signals):
    """For each normal row what the references did since the one before."""
    sums = [0] * len(signals)
    seen = []
    for row, (mark, _) in enumerate(marks):
        sums = [old + signal[row] for old, signal in zip(sums, signals)]
        if mark == NORMAL:
            seen.append([clamp(s, -32768, 32767) for s in sums])
            sums = [0] * len(signals)
    return seen


# 5.10: coefficients in the page.


class Forward:
    """Shape and coefficients, as Model.use_fixed wants them."""

    def __init__(self, data, references):
        shape, fraction = data.number(1), data.number(1)
        require(not fraction & 96, "DATA", "bits 5-6 of a fraction")
        self.lags = shape % 32
        self.before = bool(shape & 32)
        self.references = references if shape & 64 else 0
        self.fraction = fraction % 32
        self.no_taps = bool(fraction & 128)
        self.period = 0
        if shape & 128:
            self.period = data.varint()
            require(1 <= self.period <= 65536, "DATA", "period")
        count = (self.lags + self.references * (1 + self.before)
                 + bool(self.period))
        require(1 <= count <= 16, "DATA", f"{count} coefficients")
        require(self.fraction <= 24, "DATA", f"{self.fraction} bits")
        require(references or not (shape & 64 or self.no_taps), "DATA",
                "references that are none")
        require(shape & 64 or not self.before, "DATA", "before what")
        self.c = [data.signed_varint() for _ in range(count)]
        require(all(abs(c) <= 2**23 for c in self.c), "DATA", "too large")
