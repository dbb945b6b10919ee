"""uplink.py: the frames of spec/uplink.md, with a sender and a decoder.

The probability table is read from the specification. A missing value is None.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

Row = Sequence[int | None]

MASK = 2**32 - 1
MISSING = -(2**31)
REPEATS = 18  # the table row for repeated values
PLAIN = 19  # and for ages and row numbers
FIRST, LAST = 128, 64  # the flags of a piece
RATES = (0, 10, 7, 6, 5, 4, 4, 3)
UNITS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400}
SPEC = (Path(__file__).parent.parent / "uplink.md").read_text("utf-8")
TABLE = [
    [int(number) for number in line.split()]
    for line in re.findall(r"^    +\d+:((?: +\d+){10})$", SPEC, re.MULTILINE)
]


class Invalid(Exception):
    """No sender produces this data frame for the schema."""


def mix(state: int, data: bytes) -> int:
    for byte in data:
        state = ((state ^ state >> 15) + byte + 1) * 0x9E3779B1 & MASK
    return state


def signed(number: int) -> int:
    return (number + 2**31 & MASK) - 2**31


def zigzag(number: int) -> int:
    return 2 * number if number >= 0 else -2 * number - 1


def multiply(a: int, b: int) -> int:
    product = 0
    while b:
        product ^= a * (b & 1)
        a, b = a << 1 ^ (a >> 7) * 0x11D, b >> 1
    return product


@dataclass
class Column:
    name: str
    multiplier: int
    divisor: int
    prior: list[int]


class Schema:
    """A valid schema text (section 1)."""

    def __init__(self, text: str) -> None:
        timing, *entries = text.split(" ")
        timing, *options = timing.split(":")
        period, _, group = timing.partition("+")
        number = period.rstrip("smhd")
        self.text = text
        self.period = float(number) * UNITS[period[len(number) :]]  # seconds
        self.group = int(group or 0)
        self.splits = "split" in options
        self.header_size = 3 if self.group else 2
        self.hash = mix(0, text.encode())
        self.check = self.hash >> 24 or 1
        self.columns = []
        for entry in entries:
            entry, _, numbers = entry.partition("=")
            entry, _, divisor = entry.partition("/")
            name, _, multiplier = entry.partition("*")
            prior = [int(number) for number in numbers.split(",") if number]
            prior += [0, 26, 12, 0, 0, 0, 0][len(prior) :]
            self.columns.append(
                Column(name, int(multiplier or 1), int(divisor or 1), prior)
            )

    def is_parity(self, frame: bytes) -> bool:
        step = self.group + 1
        return step > 1 and frame[0] != 0 and frame[1] % step == self.group

    def frame(self, splits: bool = False) -> bytes:
        """Returns its schema frame (2.1 and 2.3)."""
        return b"\0" + (self.hash ^ splits).to_bytes(4, "little")


def is_schema_frame(frame: bytes) -> bool:
    return len(frame) == 5 and frame[0] == 0


def is_piece(packet: bytes) -> bool:
    return len(packet) > 2 and packet[0] == 0 and not is_schema_frame(packet)


def message(frame: bytes, dropped: int | None) -> bytes:
    """Returns the bytes that the pieces of a frame carry (2.2)."""
    report = b"" if dropped is None else b"\0" + (dropped & MASK).to_bytes(4, "little")
    return (mix(0, report + frame) >> 16).to_bytes(2, "little") + report + frame


@dataclass
class Joined:
    frame: bytes
    dropped: int | None  # the report
    arrival: int  # of the first piece


class Joiner:
    """Joins the pieces of one device (2.2)."""

    def __init__(self) -> None:
        self.position = 0
        self.kept: dict[int, tuple[bytes, int]] = {}

    def put(self, piece: bytes, arrival: int) -> Joined | None:
        self.position += (piece[1] - self.position + 32) % 64 - 32
        self.kept[self.position] = piece, arrival
        first = last = self.position
        while first in self.kept and not self.kept[first][0][1] & FIRST:
            first -= 1
        while last in self.kept and not self.kept[last][0][1] & LAST:
            last += 1
        if first not in self.kept or last not in self.kept:
            return None
        run = [self.kept[position][0] for position in range(first, last + 1)]
        if sum((part[1] & (FIRST | LAST)).bit_count() for part in run) != 2:
            return None
        data = b"".join(part[2:] for part in run).removesuffix(b"\0")
        has_report = data[2:3] == b"\0"
        dropped = int.from_bytes(data[3:7], "little") if has_report else None
        frame = data[7 if has_report else 2 :]
        if not (3 <= len(frame) <= 255 and frame[0] and frame[-1]):
            return None
        if data != message(frame, dropped):
            return None
        arrivals = [self.kept.pop(position)[1] for position in range(first, last + 1)]
        return Joined(frame, dropped, arrivals[0])


@dataclass
class Coder:
    """The arithmetic coder (3.1). It decodes `source` if there is one."""

    source: bytes | None = None
    low: int = 0
    high: int = 0xFEFFFFFF
    out: bytes = b""
    # The table row, the table column and the bit of each decision.
    decisions: list[tuple[int, int, bool]] = field(default_factory=list)

    def bit(self, bit: bool, chance: int) -> bool:
        middle = self.low + (self.high - self.low >> 12) * chance
        if self.source is not None:
            window = self.source[len(self.out) :][:4].ljust(4, b"\0")
            bit = int.from_bytes(window, "big") <= middle
        self.low, self.high = (self.low, middle) if bit else (middle + 1, self.high)
        while self.low >> 24 == self.high >> 24:
            self.out += bytes([self.low >> 24])
            self.low, self.high = self.low << 8 & MASK, self.high << 8 & MASK | 255
        return bit

    def bits(self, number: int, count: int) -> int:
        return sum(self.bit(number >> i & 1 == 1, 2048) << i for i in range(count))

    def decide(self, bit: bool, row: int, index: int) -> bool:
        bit = self.bit(bit, 16 * TABLE[row][min(index, 9)])
        self.decisions.append((row, min(index, 9), bit))
        return bit

    def number(self, number: int, row: int, width: int = 0) -> int:
        base = bucket = 0
        while width < 32:
            if self.decide(number < base + 2**width, row, bucket):
                number = base + self.bits(number - base, width)
                if number > MASK:
                    break
                return number
            base += 2**width
            width += bucket >= 5
            bucket += 1
        raise Invalid("a number exceeds 32 bits")

    def stop(self, is_last: bool, count: int) -> bool:
        return self.bit(is_last, 256 if count < 32 else 64)

    def end(self) -> bytes:
        return self.out + bytes([(self.low >> 24) + 1])


class Model:
    """The state of one column within a frame (3.3)."""

    def __init__(self, column: Column) -> None:
        self.last, self.reach, self.scale, *self.weights = column.prior[:5]
        self.other, self.other_weight = column.prior[5:]
        self.count = self.mean = self.change = self.repeats = 0
        self.changes = [0, 0]
        self.was_missing = False

    def cell(
        self, coder: Coder, value: int | None, earlier: list["Model"]
    ) -> int | None:
        self.was_missing = coder.bit(value is None, 3840 if self.was_missing else 8)
        if self.was_missing:
            return None
        scale = self.select_scale()
        can_repeat = self.count > 0 and scale >= 16
        if can_repeat and coder.decide(value == self.last, REPEATS, self.repeats):
            value = self.last
            self.repeats += 1
        else:
            value = self.residual(coder, value or 0, scale, earlier)
            self.repeats = 0
            if value == MISSING or (can_repeat and value == self.last):
                raise Invalid("a value has another encoding")
        self.change, self.last = value - self.last, value
        if self.count > 0:
            self.changes = [self.change, self.changes[0]]
        self.count += 1
        return value

    def select_scale(self) -> int:
        if self.count < 2:
            scale = self.scale if self.count else self.reach
            self.mean = (5 + 2 * (scale & 1)) << scale // 2 >> 2
            return scale
        log = max(self.mean, 2).bit_length() - 1
        return 2 * log + (max(self.mean, 2) >> log - 1 & 1)

    def residual(
        self, coder: Coder, value: int, scale: int, earlier: list["Model"]
    ) -> int:
        total = 512 + self.weights[0] * self.changes[0]
        total += self.weights[1] * self.changes[1]
        if earlier and earlier[self.other].count == self.count + 1:
            total += self.other_weight * earlier[self.other].change
        prediction = self.last + (signed(total) >> 10)
        sign = -1 if total & 512 else 1
        width = max(0, scale // 2 - 5)
        row = 9 * (self.count >= 2) + max(3, scale - 2 * width) - 3
        code = coder.number(zigzag(signed(sign * (value - prediction))), row, width)
        rate = RATES[min(self.count, 7)]
        self.mean = ((self.mean * (16 - rate) & MASK) >> 4) + min(code, 2**24) * rate
        return signed(prediction + sign * (code >> 1 ^ -(code & 1)))


def code_row(coder: Coder, models: list[Model], row: Row) -> list[int | None]:
    return [model.cell(coder, row[i], models[:i]) for i, model in enumerate(models)]


def checksum(schema: Schema, header: bytes, body: bytes, splits: bool = False) -> bytes:
    return (mix(schema.hash, header + body) >> 16 ^ splits).to_bytes(2, "little")


@dataclass
class Decoded:
    number: int  # of the first row, modulo 2^number_bits
    number_bits: int
    age: int
    rows: list[Row]
    decisions: list[tuple[int, int, bool]]


def decode(schema: Schema, frame: bytes) -> Decoded:
    """Returns the content of a data frame, or raises Invalid (section 4)."""
    header, rest = frame[: schema.header_size], frame[schema.header_size :]
    if not rest or frame[0] != schema.check or schema.is_parity(frame):
        raise Invalid("not a data frame of this schema")
    cycle = 8 * (schema.group + 1)
    if schema.group and frame[1] >= 256 // cycle * cycle:
        raise Invalid("the sequence number is out of range")
    is_marked = rest[0] == 255
    body = rest[3:] if is_marked else rest
    if body[:1] == b"\xff":
        raise Invalid("the body begins with 255")
    coder = Coder(body)
    models = [Model(column) for column in schema.columns]
    rows: list[Row] = []
    while not rows or not coder.stop(False, len(rows)):
        if len(rows) == 255:
            raise Invalid("more than 255 rows")
        rows.append(code_row(coder, models, [0] * len(models)))
    age = coder.number(0, PLAIN)
    bits = 24 if is_marked else len(rows).bit_length() - 1
    high = coder.number(0, PLAIN) if is_marked else coder.bits(0, bits)
    if coder.end() != body or high >> 24 or age >> 16:
        raise Invalid("the body does not end where its rows do")
    forms = [checksum(schema, header, body, bit) for bit in (False, schema.splits)]
    if is_marked and rest[1:3] not in forms:
        raise Invalid("wrong checksum")
    return Decoded(high << 8 | header[-1], 8 + bits, age, rows, coder.decisions)


class Sender:
    """Behaves as qres_uplink.h with these limits (section 5.2)."""

    splits = False

    def __init__(self, text: str, wait: int, room: int = 51, ring: int = 512) -> None:
        self.schema = Schema(text)
        self.wait, self.room, self.ring = wait, room, ring
        self.rows: list[Row] = []
        self.sizes: list[int] = []  # of the rows in the ring
        self.newest = [0] * len(self.schema.columns)
        self.number = self.dropped = self.sequence = 0
        self.data_frames = self.last_room = 0
        self.sums = [bytearray(room - 2) for _ in range(8)]
        self.is_hurried = self.has_announced = False

    def is_full(self) -> bool:
        return sum(self.sizes) + 5 * len(self.newest) > self.ring

    def pop(self, count: int) -> None:
        del self.rows[:count], self.sizes[:count]
        self.number = self.number + count & MASK

    def drop(self) -> None:
        self.pop(1)
        self.dropped += 1

    def add(self, row: Row) -> None:
        while self.is_full():
            self.drop()
        values = [MISSING if value is None else value for value in row]
        codes = [zigzag(signed(a - self.newest[i])) for i, a in enumerate(values)]
        self.sizes.append(sum(((code | 1).bit_length() + 6) // 7 for code in codes))
        self.rows.append([None if value == MISSING else value for value in values])
        self.newest = values

    def hurry(self) -> None:
        self.is_hurried = True

    def candidates(self, is_marked: bool) -> Iterator[bytes]:
        """Yields the frames with the first row, the first two, and so on."""
        header = bytes(
            [self.schema.check, self.sequence][: self.schema.header_size - 1]
        )
        header += bytes([self.number & 255])
        coder = Coder()
        models = [Model(column) for column in self.schema.columns]
        for count, row in enumerate(self.rows[:255], 1):
            code_row(coder, models, row)
            last = Coder(None, coder.low, coder.high, coder.out)
            last.stop(True, count)
            last.number(len(self.rows) - count, PLAIN)
            if is_marked:
                last.number(self.number >> 8, PLAIN)
                mark = b"\xff" + checksum(self.schema, header, last.end(), self.splits)
                yield header + mark + last.end()
            else:
                last.bits(self.number >> 8, count.bit_length() - 1)
                yield header + last.end()
            coder.stop(False, count)

    def fill(self, is_marked: bool, room: int) -> tuple[int, bytes]:
        """Returns the number of rows that fit, and their frame."""
        count, frame = 0, b""
        for candidate in self.candidates(is_marked):
            if len(candidate) > room:
                break
            count, frame = count + 1, candidate
        return count, frame

    def is_due(self) -> bool:
        return self.is_hurried or len(self.rows) > self.wait or self.is_full()

    def data(self, room: int) -> bytes:
        needs_mark = self.data_frames < 4 or self.data_frames % 64 == 3
        is_marked = needs_mark = needs_mark and not self.has_announced
        while self.rows:
            is_due = self.is_due()
            count, frame = self.fill(is_marked, room)
            if count == 0 and is_marked:
                is_marked = False
            elif count == 0 and (is_due or room >= self.last_room):
                self.drop()
            elif is_due or 0 < count < len(self.rows):
                self.has_announced = needs_mark and not is_marked
                if self.has_announced:
                    return self.schema.frame()
                self.pop(count)
                self.data_frames += 1
                self.last_room = room
                return frame
            else:
                break
        return b""

    def protect(self, frame: bytes) -> None:
        seal = mix(self.schema.hash, frame[1:2] + frame[3:]) >> 24
        for i, term in enumerate(bytes([frame[2] ^ seal]) + frame[3:]):
            for total in self.sums:
                total[i] ^= term
                term = multiply(term, frame[1] + 1)
        self.sequence += 1

    def parity(self) -> bytes:
        step = self.schema.group + 1
        total = self.sums[self.sequence // step % 8]
        payload = bytes(total).rstrip(b"\0") or b"\0"
        frame = bytes([self.schema.check, self.sequence]) + payload
        total[:] = bytes(len(total))
        self.sequence = (self.sequence + 1) % (256 // (8 * step) * 8 * step)
        return frame

    def poll(self, room: int = 255) -> bytes:
        """Returns the next frame, or no bytes if none is due."""
        if room < 5:
            return b""
        room, frame = min(room, self.room), b""
        if self.schema.is_parity(bytes([self.schema.check, self.sequence])):
            frame = self.parity()
        if not 0 < len(frame) <= room:
            frame = self.data(room)
            if frame and self.schema.group and not is_schema_frame(frame):
                self.protect(frame)
        self.is_hurried &= bool(self.rows)
        return frame

    def send(self, row: Row, room: int = 255) -> list[bytes]:
        """Adds a row and returns all frames that are due."""
        self.add(row)
        return list(iter(lambda: self.poll(room), b""))

    def finish(self, room: int = 255) -> list[bytes]:
        """Returns the frames with all buffered rows."""
        self.hurry()
        return list(iter(lambda: self.poll(room), b""))


class SplittingSender(Sender):
    """The same unless QRES_UPLINK_SPLIT is 0 (section 5.4)."""

    def __init__(
        self, text: str, wait: int, room: int = 51, ring: int = 512, columns: int = 8
    ) -> None:
        super().__init__(text, wait, room, ring)
        self.splits = self.schema.splits
        self.frame_max = min(max(room, 10 * columns + 18), 255)
        self.sums = [bytearray(self.frame_max - 2) for _ in range(8)]
        self.until_mark = self.reports = self.pieces = 0
        self.is_overloaded = False
        self.report: int | None = None  # for the frame that was just made
        self.unsent = b""

    def drop(self) -> None:
        super().drop()
        if self.reports == 3:
            self.until_mark -= not self.is_overloaded or self.dropped % 16 == 0
        else:
            is_soon = self.until_mark > 55 and not self.has_announced
            self.is_overloaded = self.reports == 2 and is_soon
            self.until_mark -= 48
        self.reports = 3
        if self.has_announced:  # that mark is due again, and ends those of the boot
            self.has_announced = False
            self.data_frames = max(self.data_frames, 4)

    def data(self, room: int) -> bytes:
        needs_mark = self.until_mark <= 0
        is_marked = needs_mark and not self.has_announced
        count, frame = self.fill(is_marked, room)
        announces = False
        if count == 0 and is_marked and not self.reports:
            count, frame = self.fill(False, room)
            announces = count != 0
        has_shrunk = room < self.last_room
        if not self.rows or (count == 0 and has_shrunk and not self.is_due()):
            return b""
        capacity = room - 4
        while count == 0:
            assert capacity < self.frame_max
            capacity += room - 2
            count, frame = self.fill(is_marked, min(capacity, self.frame_max))
        if count == len(self.rows) and not self.is_due():
            return b""
        self.has_announced = announces
        if announces:
            return self.schema.frame(self.splits)
        if is_marked and self.reports:
            self.report, self.reports = self.dropped, self.reports - 1
        self.pop(count)
        self.data_frames += 1
        if self.data_frames >= 4:
            self.until_mark = 63 if needs_mark else self.until_mark - 1
        self.last_room = room
        return frame

    def frame(self, room: int) -> bytes:
        frame = b""
        if self.schema.is_parity(bytes([self.schema.check, self.sequence])):
            frame = self.parity()
        if not frame or (len(frame) > room and self.reports == 3):
            frame = self.data(room)
            if frame and self.schema.group and not is_schema_frame(frame):
                self.protect(frame)
        self.is_hurried &= bool(self.rows)
        return frame

    def poll(self, room: int = 255) -> bytes:
        if room < 5:
            return b""
        room, flags = min(room, self.room), 0
        if not self.unsent:
            self.report = None
            frame = self.frame(room)
            if len(frame) <= room and self.report is None:
                return frame
            self.unsent, flags = message(frame, self.report), FIRST
        size = 2 if room == 5 else room - 2
        part, self.unsent = self.unsent[:size], self.unsent[size:]
        flags |= self.pieces % 64 | (0 if self.unsent else LAST)
        self.pieces += 1
        return bytes([0, flags]) + part + b"\0" * (len(part) == 3)


def wrap(device: str, frame: bytes) -> bytes:
    """Returns the datagram (section 6)."""
    message, crc = device.encode() + b"\0" + frame, 0xFFFF
    for byte in message:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (crc & 1) * 0x8408
    return message + (crc ^ 0xFFFF).to_bytes(2, "little")


def wrap_line(device: str, frame: bytes) -> str:
    return f"{device} {wrap(device, frame)[len(device) + 1 :].hex()}\n"
