#!/usr/bin/env python3
"""stream.py: the receiver of spec/stream.md, with integers of any width.

Slow and plain on purpose. A twin is copied as a whole before a frame is
tried, so that a frame that is refused leaves nothing behind.
"""
import copy

from arithmetic import (bfp_decode, from_binary, half_up, match_decimal,
                        to_binary)
from entropy import (BitModel, Bytes, RangeDecoder, Refused, int64, models,
                     require)
from gene import Linear, blake3, linear_body, unpack
from neuron import Neuron
from packet import (COLD, DIGEST, INSTALL, RAW, SILENT, WARM, Frame, Link,
                    crc16)
from residual import SHIPPED, RangeResiduals
from schema import (BITS, DECIMAL, DIGITS, F32, NATIVE, base_to_cell,
                    pack_digits, sample, to_cell)
from vm import Machine, Program
from vm import Refused as GeneRefused

UNKNOWN, PROVISIONAL, CONFIRMED, EXACT = "upce"
FAR = 2**31
OLD = 32


class StreamLink:
    """2."""

    def __init__(self, payload):
        data = Bytes(payload)
        self.link = Link(data.take(data.number(4)))
        self.columns = self.link.schema.columns
        self.heartbeat = data.varint(2**20, "heartbeat")
        self.wait = data.varint(2**20, "wait")
        self.genes = data.varint(2**32 - 1, "genes")
        self.bounds = [data.varint() for _ in self.columns]
        data.finish("the last bound")
        require(1 <= len(self.columns) <= 24 and self.heartbeat > 0 and
                self.genes < 2**len(self.columns) and
                self.link.level == 0, "DATA", "a link that no stream has")
        for column, bound in zip(self.columns, self.bounds):
            require(column.alphabet is None and bound <= 2**40 and
                    (bound == 0 or column.base in (NATIVE, DECIMAL)),
                    "DATA", "a column that no stream has")
        self.digest = crc16(payload)


    def pace(self, regime):
        """6: rows of the longest silence."""
        if self.link.schema.note == b"steady":
            return self.heartbeat
        return max(1, self.heartbeat * (3600, 600, 60, 600)[regime] // 3600)


# Cells and model integers.


def binary_to_base(column, cell):
    """The base integer of a float, or None."""
    width = 32 if column.type == F32 or column.narrow else 64
    bits = cell % 2**BITS[column.type]
    if column.narrow:
        value = from_binary(bits, 64)
        if value is None or from_binary(to_binary(value, 32), 32) != value:
            return None
        bits = bits >> 63 << 31 | to_binary(abs(value), 32)
    if column.base == DECIMAL:
        return match_decimal(bits, column.parts(), width)
    if column.base == DIGITS:
        value = from_binary(bits, 64)
        if value in (None, 0):
            return value
        digits, e = column.digits, 0
        while abs(value) * 10**(e + 1) < 10**digits and e < 27:
            e += 1
        return pack_digits(digits, half_up(abs(value) * 10**e)
                           * (1 if value > 0 else -1), e)
    if bits >> (width - 1):
        bits ^= 2**(width - 1) - 1
        bits -= 2**width
    return bits


def cell_to_x(column, cell):
    """format.md 4.3 backwards: the model integer of a cell, or None."""
    base = (int64(cell) if column.base == NATIVE
            else binary_to_base(column, cell))
    if base is None or base % column.step:
        return None
    x = base // column.step
    return x if base_to_cell(column, x) == cell else None


def x_to_cell(column, x):
    """Integers below 64 bits are cut to the range of their type."""
    if column.base == NATIVE and BITS[column.type] < 64:
        bits = BITS[column.type]
        low = -2**(bits - 1) if column.type < 4 else 0
        return min(max(int64(x * column.step), low), low + 2**bits - 1)
    return base_to_cell(column, x)


def program_of(kind, body):
    """The program that a gene of kind linear or code means."""
    return Program(body if kind == 2 else Linear(body).program())


class Runner(Machine):
    """The machine of a column, with a spread of its own."""

    def __init__(self, x, shift):
        super().__init__(program_of(1, linear_body([0] * 8)), x, x, shift)
        self.slow = self.fast = 0

    def follow(self, x):
        Machine.learn(self, x, True)

    def learn_sample(self, x):
        u = min(abs(int64(x - self.predict())), 2**54)
        self.slow += u
        self.slow -= self.slow >> 4
        self.fast += 8 * u
        self.fast -= self.fast >> 1
        Machine.learn(self, x)

    def spread(self):
        return (self.slow >> 1) + (self.fast >> 1)

    def lean(self):
        return int64(self.predict() - self.last)

    def digest(self, crc):
        crc = crc16(self.program.body, crc)
        w = sum(self.w, [])
        held = sum(self.held, [])
        words = [2**32 * a + b % 2**16 for a, b in zip(w, held)]
        words += [0] * (64 - len(words))
        words += self.states + [h % 2**16 for h in self.h]
        words += [self.last, self.anchor, self.ahead, self.shift, self.slow,
                  self.fast]
        return crc16(b"".join((word % 2**64).to_bytes(8, "little")
                              for word in words), crc)


class Column:
    """3: what both ends know of a column, and 4: its coder."""

    def __init__(self, column, start, bound, may_run):
        self.column, self.start, self.bound = column, start, bound
        self.may_run = may_run
        self.model = self.machine = None
        self.runs = False
        self.absent = 0
        self.specials = 0
        self.residuals = RangeResiduals(None, SHIPPED)
        self.special = models(4)
        self.escape = BitModel()

    def in_use(self):
        return self.machine if self.runs else self.model

    def learn(self, x):
        self.model.predict()
        self.model.learn(x)
        if self.runs:
            self.machine.learn_sample(x)
        elif self.machine is not None:
            self.machine.follow(x)

    def tick(self):
        if self.model is None or self.absent:
            return
        expected = self.in_use().predict()
        if self.bound == 0:
            self.learn(expected)
            return
        self.model.tick()
        if self.machine is not None:
            self.machine.follow(expected)

    def take(self, x):
        self.absent = 0
        if self.model is None:
            self.model = Neuron(x, self.start.scale)
            self.model.slow = self.model.fast = self.start.spread
            self.model.w = list(self.start.weights)
            if self.may_run:
                self.machine = Runner(x, self.model.shift)
        self.learn(x)

    def install(self, weights):
        if self.model is not None:
            self.model.error[2] = 0
            self.model.credit = max(self.model.credit, 1024)
            self.model.install(weights)
            self.runs = False

    def install_gene(self, kind, body):
        if self.model is None:
            return
        self.machine.install(program_of(kind, body))
        if not self.runs:
            self.machine.slow = self.model.slow
            self.machine.fast = self.model.fast
        self.runs = True

    def silent(self):
        """The value of a silent cell; then time goes on."""
        if self.model is None or self.absent:
            return self.column.missing
        cell = x_to_cell(self.column, self.in_use().predict())
        self.tick()
        return cell

    def spoken(self, coder, run):
        """A cell and its status, behind so many silent rows."""
        special = coder.get(self.special[self.specials])
        self.specials = (2 * self.specials + special) % 4
        if special and coder.get(self.escape):
            kind = self.column.type
            cell = to_cell(kind, coder.get_bits(BITS[kind]))
            self.absent = 0
            x = cell_to_x(self.column, cell)
            if x is not None and cell != self.column.missing:
                self.take(x)
            return cell, EXACT
        if special:
            self.absent = 1
            return self.column.missing, EXACT
        if self.model is None:
            expected, s, lean = self.start.center, self.start.reach, 0
        else:
            used = self.in_use()
            expected, s = used.predict(), used.spread()
            lean = used.lean()
        step = 2 * ((self.bound + 1) // 2 if run else self.bound) + 1
        self.residuals.bits = coder
        x = int64(expected + step * self.residuals(s // step, lean))
        self.take(x)
        return (x_to_cell(self.column, x),
                EXACT if self.bound == 0 else CONFIRMED)

    def digest(self, crc):
        crc = crc16(bytes([(self.model is not None) + self.runs, self.absent,
                           self.specials]), crc)
        if self.model is not None:
            crc = self.model.digest(crc)
        return self.machine.digest(crc) if self.runs else crc


class Twin:
    def __init__(self, link):
        self.columns = [Column(*parts, link.genes >> i & 1) for i, parts in
                        enumerate(zip(link.columns, link.link.starts,
                                      link.bounds))]
        self.length = models(21)
        self.more = BitModel()
        self.regimes = models(4, 3)
        self.regime = 0

    def silence(self):
        """The next row if it is silent, and what it is if it is told."""
        statuses = [EXACT if c.bound == 0 or c.absent else CONFIRMED
                    for c in self.columns]
        return [c.silent() for c in self.columns], statuses

    def run(self, coder):
        n = 0
        while n < 20 and coder.get(self.length[n]):
            n += 1
        return 2**n + coder.get_bits(n) - 1

    def spoken(self, payload, limit):
        """The rows of a COLD or WARM payload."""
        coder = RangeDecoder(payload)
        rows = []
        while True:
            run = self.run(coder)
            require(len(rows) + run < limit, "DATA", "rows of a frame")
            rows += [self.silence() for _ in range(run)]
            cells = [column.spoken(coder, run) for column in self.columns]
            rows.append(tuple(zip(*cells)))
            if not coder.get(self.more):
                break
        choices = self.regimes[self.regime]
        high = coder.get(choices[0])
        self.regime = 2 * high + coder.get(choices[1 + high])
        coder.finish("the rows")
        return rows

    def digest(self, row):
        crc = crc16(row.to_bytes(8, "little"))
        for column in self.columns:
            crc = column.digest(crc)
        return crc


def read_block(data):
    """Weights of format.md 8.2, which may be zeros here."""
    exponent = (data.number(1) + 128) % 256 - 128
    mantissas = [(data.number(2) + 2**15) % 2**16 - 2**15 for _ in range(8)]
    largest = max(map(abs, mantissas))
    require(16384 <= largest <= 32767 or largest == exponent == 0, "DATA",
            "mantissas that are not normalised")
    require(-78 <= exponent <= 49, "DATA", f"exponent {exponent}")
    weights = bfp_decode(exponent, mantissas, 16)
    require(weights is not None and all(abs(w) <= 2**19 for w in weights),
            "DATA", "weights")
    return [min(w, 2**19 - 1) for w in weights]


def read_gene(data):
    """Kind and body of a gene that predicts."""
    require(len(data) <= 1000, "LIMIT", "size of a gene")
    try:
        kind, body, *_ = unpack(data)
    except GeneRefused as refused:
        raise Refused(str(refused), "a gene") from refused
    require(kind <= 2, "VERSION", "a gene that does not predict")
    return kind, body


class Receiver:
    """7. Events give lists of (index, count, epoch, statuses, cells)."""

    def __init__(self, link):
        self.link = link
        self.twin = Twin(link)
        self.ahead = None  # a twin that goes on where no frame has told
        self.next = self.chain = self.heard = 0
        self.row = self.shown = self.due = self.sure = 0
        self.heard_due = 0
        self.epoch = 0
        self.begun = self.wants_key = self.asks = False
        self.lost = True
        self.told = []
        self.held = {}  # by column: id and bytes of a gene
        self.has_come = False

    def tell(self, index, count, cells, statuses):
        self.told.append((index, count, self.epoch, "".join(statuses), cells))

    def tell_unknown(self, start, end):
        if end > start:
            self.tell(start, end - start,
                      [c.missing for c in self.link.columns],
                      UNKNOWN * len(self.link.columns))

    def tell_due(self):
        """Rows that should have come, and of which no frame has told."""
        while self.begun and self.shown < self.due:
            if (not self.lost and
                    self.shown < self.row
                    + 2 * self.link.pace(self.twin.regime)):
                self.ahead = self.ahead or copy.deepcopy(self.twin)
                cells, _ = self.ahead.silence()
                self.tell(self.shown, 1, cells, PROVISIONAL * len(cells))
                self.shown += 1
            else:
                self.tell_unknown(self.shown, self.due)
                self.shown = self.due
                self.asks = True

    def tick(self, row):
        self.told = []
        self.due = max(self.due, row)
        self.tell_due()
        return self.told

    def push(self, data):
        """The name of what is wrong with a frame or None, and rows."""
        self.told = []
        code = None
        try:
            self.take(data)
        except Refused as refused:
            code = refused.code
        self.tell_due()
        return code, self.told

    def take(self, data):
        require(len(data) <= 1200, "DATA", "size of a frame")
        frame = Frame(data, False)
        require(frame.kind != RAW, "VERSION", "raw samples")
        require(frame.rows is None or frame.kind == WARM, "DATA", "bit 5")
        if frame.kind == COLD:
            self.take_key(frame)
        elif frame.kind == DIGEST:
            self.check(frame, self.link.digest)
            self.look_at_order(frame)
            self.take_digest(frame)
        else:
            self.look_at_order(frame)
            self.check(frame, self.chain)
            self.take_next(frame)

    def check(self, frame, seed):
        try:
            frame.check(seed)
        except Refused:
            self.asks = True
            raise

    def look_at_order(self, frame):
        is_digest = frame.kind == DIGEST
        ahead = (frame.number - self.next + is_digest) % 256
        if not self.begun or 0 < ahead < 256 - OLD or (ahead == 0 and
                                                       self.wants_key):
            self.hear((frame.number + 1) % 256)
            self.lose()
            raise Refused("GAP", "frames are missing")
        if ahead and is_digest:
            self.asks = True
            raise Refused("LATE", "an old DIGEST")
        if ahead:
            self.asks |= frame.kind == SILENT or frame.rows is not None
            raise Refused("DUPLICATE", "an old frame")

    def is_below_heard(self, number):
        """Whether a greater number came."""
        return (number - self.next) % 256 < (self.heard - self.next) % 256

    def hear(self, number):
        if not self.is_below_heard(number):
            self.heard, self.heard_due = number, self.due

    def lose(self):
        if not self.lost:
            self.tell_unknown(self.row, self.shown)
        self.lost = self.asks = True

    def note(self, frame):
        """A good frame."""
        self.next = (frame.number + 1) % 256
        self.chain = frame.checksum()
        self.lost = 0 < (self.heard - self.next) % 256 < 256 - OLD
        self.asks = self.lost
        if not self.lost:
            self.heard = self.next

    def tell_rows(self, rows):
        for cells, statuses in rows:
            self.tell(self.row, 1, cells, statuses)
            self.row += 1
        self.shown = self.row
        self.ahead = None

    def take_key(self, frame):
        version = self.link.link.schema.version
        require(frame.version == version % 256, "VERSION", "another schema")
        data = Bytes(frame.payload)
        first = data.varint()
        require(first // 2 < 2**32 - 1, "LIMIT", "epoch")
        row = data.varint()
        require(row < 2**63, "LIMIT", "row")
        epoch, doubt = first // 2, first % 2
        if self.begun and epoch <= self.epoch:
            require(epoch == self.epoch and row >= self.row, "LATE",
                    "an old key")
            require(row - self.row <= FAR, "LIMIT", "a key far ahead")
        frame.check(self.link.digest)
        twin = Twin(self.link)
        rows = twin.spoken(data.take(data.left()), self.link.heartbeat + 1)
        if not (self.begun and not self.wants_key and epoch == self.epoch and
                min(row, self.due) <= self.heard_due and
                self.is_below_heard(frame.number)):
            self.heard = (frame.number + 1) % 256
        if epoch != self.epoch:
            self.due = row
        lost = self.sure if doubt else self.row
        if self.begun and row - lost <= FAR:
            self.tell_lost(lost, row, epoch)
        self.twin, self.row, self.sure, self.epoch = twin, row, row, epoch
        self.begun, self.wants_key = True, False
        self.note(frame)
        self.tell_rows(rows)

    def tell_lost(self, start, end, epoch):
        self.epoch = epoch
        self.tell_unknown(start, end)

    def take_next(self, frame):
        twin = copy.deepcopy(self.twin)
        rows = []
        if frame.kind == WARM:
            rows = twin.spoken(frame.payload, self.link.heartbeat + 1)
            if frame.rows is not None:
                self.compare(twin, len(rows), frame.rows - 1)
        elif frame.kind == SILENT:
            data = Bytes(frame.payload)
            first = data.varint()
            digest = data.number(2)
            require(first >= 4, "DATA", "silence of no rows")
            data.finish("the digest")
            require(first // 4 <= self.link.heartbeat, "LIMIT", "silent rows")
            rows = [twin.silence() for _ in range(first // 4)]
            self.compare(twin, len(rows), digest)
            twin.regime = first % 4
        else:
            assert frame.kind == INSTALL
            self.install(twin, frame.payload)
        self.twin = twin
        self.note(frame)
        self.tell_rows(rows)

    def install(self, twin, payload):
        data = Bytes(payload)
        seen = set()
        require(payload, "DATA", "an empty INSTALL")
        while data.left():
            at, form = data.varint(4095, "column"), data.number(1)
            require(form < 3, "VERSION", "form of an INSTALL")
            content = (read_block(data) if form == 0 else
                       data.take(32 if form == 1 else
                                 data.varint(2**16 - 1, "size of a gene")))
            require(at < len(twin.columns) and at not in seen, "DATA",
                    f"column {at}")
            column = twin.columns[at]
            if form:
                require(not seen and not data.left(), "DATA",
                        "a gene that is not alone")
                require(column.may_run, "DATA", "a column that runs no gene")
                self.install_gene(at, column, form, content)
                return
            seen.add(at)
            column.install(content)

    def install_gene(self, at, column, form, content):
        if form == 1:
            known = [data for name, data in self.held.values()
                     if name == content]
            if not known:
                self.lose()
                self.wants_key = True
                raise Refused("FOUND", "a gene that is not here")
            column.install_gene(*read_gene(known[0]))
        else:
            column.install_gene(*read_gene(content))
            self.held[at] = blake3(content), content
            self.has_come = True

    def compare(self, twin, rows, digest):
        if digest != twin.digest(self.row + rows):
            self.differ()
        self.sure = self.row + rows

    def differ(self):
        self.lost = self.asks = self.wants_key = True
        self.tell_unknown(self.sure, max(self.shown, self.row))
        raise Refused("CHECKSUM", "the ends differ")

    def take_digest(self, frame):
        require(len(frame.payload) >= 2, "END", "a short DIGEST")
        require(len(frame.payload) == 2, "DATA", "a long DIGEST")
        if int.from_bytes(frame.payload, "little") == self.twin.digest(
                self.row):
            self.sure = self.row
            self.lost = self.asks = False
            self.heard = self.next
            return
        self.differ()

    def ask(self):
        """What it has to say to the sender, if anything."""
        if not self.asks and not self.has_come:
            return None
        wants = (2 if not self.asks else
                 int(self.wants_key or not self.begun))
        self.asks = self.has_come = False
        data = bytes([6, self.next, wants]) + varint(self.epoch)
        data += self.chain.to_bytes(2, "little")
        return data + crc16(data, self.link.digest).to_bytes(2, "little")

    def samples(self, cells):
        return b"".join(sample(column.type, cell)
                        for column, cell in zip(self.link.columns, cells))


def varint(value):
    out = b""
    while value > 127:
        out += bytes([value % 128 + 128])
        value //= 128
    return out + bytes([value])
