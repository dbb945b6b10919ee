"""table.py: texts and arrays in files, by spec/table.md.

Gives back the bytes of the file that a .qres file was made from.
"""
from entropy import BitModel, Bytes, RangeDecoder, models, require
from mixed_text import mix, read_mixed
from nudges import read_nudges
from pattern_text import read_patterned, read_series
from rewritten import ARRAYS, JsonArray, Rewrite
from row_layouts import LAYOUTS, RowLayouts
from schema import BYTES, NAMES, sample
from spelling import TEXT, WORDS, Shape

TEXT_MAX = 2**24


def restore(parts):
    """Bytes of the source, a piece a group; parts are schemas and groups."""
    parts = list(parts)
    schemas = [part for part in parts if not hasattr(part, "pages")]
    source = None
    for part in parts:
        if hasattr(part, "pages"):
            yield source.group(part)
        elif source is None:
            source = open_source(part)
            yield open_source(schemas[-1]).head if isinstance(
                source, Array) else source.head
        else:
            source.change(part)
    if source is not None:
        yield source.finish()


def open_source(schema):
    if not schema.note:
        return Samples(schema)
    data = Bytes(schema.note)
    kind = data.number(1)
    require(kind in (1, 2, 3), "VERSION", f"source of kind {kind}")
    if kind == 3:
        return Rewritten(schema, data)
    return Array(schema, data) if kind == 1 else Table(schema, data)


# 5: arrays, and raw samples, which have no note.


class Samples:
    def __init__(self, schema):
        self.head = b""
        self.rows = 0
        self.change(schema)

    def change(self, schema):
        require(all(c.type != BYTES for c in schema.columns), "DATA",
                "bytes in raw samples")

    def group(self, group):
        self.rows += group.rows
        kinds = [c.type for c in group.schema.columns]
        return b"".join(sample(kind, cell) for row in zip(*group.columns())
                        for kind, cell in zip(kinds, row))

    def finish(self):
        return b""


class Array(Samples):
    def __init__(self, schema, data):
        form, kind, layout = (data.number(1) for _ in range(3))
        require(form <= 2 and kind < BYTES and layout <= (7 if form else 1),
                "DATA", "array")
        self.step = -1 if layout & 2 else 1
        self.is_fortran = layout & 4
        self.held = {}
        channels, self.total = data.varint(4096, "channels"), data.varint()
        self.kinds = [kind] * channels
        super().__init__(schema)
        if form == 1:
            self.head = numpy_head(kind, channels, self.total, layout)
        else:
            self.head = data.take(data.left())
        require(form or not self.head, "DATA", "header of raw samples")

    def change(self, schema):
        super().change(schema)
        require([c.type for c in schema.columns] == self.kinds, "DATA",
                "columns of an array")
        if schema.note[:1] == b"\1" and len(schema.note) > 4:
            note = Bytes(schema.note[4:])
            note.varint()
            self.total = note.varint()

    def group(self, group):
        self.rows += group.rows
        columns = [[sample(kind, cell)[::self.step] for cell in cells]
                   for kind, cells in zip(self.kinds, group.columns())]
        if not self.is_fortran:
            return b"".join(cell for row in zip(*columns) for cell in row)
        for index, cells in enumerate(columns):
            self.held.setdefault(index, []).extend(cells)
        return b""

    def finish(self):
        require(self.rows == self.total, "DATA", "rows of an array")
        return b"".join(b"".join(cells) for cells in self.held.values())


def numpy_head(kind, channels, rows, layout):
    """The header that NumPy writes, format 1.0."""
    name = NAMES[kind]
    bits = int(name[1:])
    order = "|" if bits == 8 else "<"
    order = ">" if layout & 2 else order
    shape = f"({rows},)" if layout & 1 else f"({rows}, {channels})"
    text = (f"{{'descr': '{order}{name[0]}{bits // 8}', 'fortran_order': "
            f"{bool(layout & 4)}, 'shape': {shape}, }}").encode()
    text += b" " * (-(len(text) + 11) % 64) + b"\n"
    return b"\x93NUMPY\1\0" + len(text).to_bytes(2, "little") + text


# 1, 2 and 6: tables.


class Table:
    def __init__(self, schema, data):
        flags = data.number(1)
        require(flags < 8, "DATA", "flags of a dialect")
        self.ending = b"\r\n" if flags & 1 else b"\n"
        self.separator = data.take(1)
        self.count = data.varint(4095, "columns of a table")
        require(self.count < 2 or self.separator != b"\0", "DATA",
                "no separator")
        begin = data.varint() if flags & 2 else 0
        self.head = b""
        if data.left():
            self.head, = read_texts(data.take(data.left()), 1)
        require(begin <= len(self.head), "DATA", "header behind the head")
        self.change(schema)

    def change(self, schema):
        columns = schema.columns
        require(len(columns) == self.count + 1, "DATA", "columns of a table")
        require(columns[-1].type == BYTES, "DATA", "no side data")

    def finish(self):
        return b""

    def group(self, group):
        parts = read_side(group.pages[-1], group.schema.columns)
        ends, odd = read_odd_rows(parts.get(0, b""), group.rows)
        cells = iter(group.columns())
        texts = []
        note = b""
        for i, column in enumerate(group.schema.columns[:-1]):
            note = column.note or (note if type(self) is Table else b"")
            shape = Shape(note)
            require(shape.type == column.type, "DATA", "type of a shape")
            escapes = read_escapes(parts.get(2 * i + 2, b""), group.rows)
            is_text = column.type == BYTES
            texts.append(column_texts(
                shape, group.rows, None if is_text else next(cells),
                group.pages[i] if is_text else parts.get(2 * i + 1, b""),
                escapes, odd))
        out = []
        for row in range(group.rows):
            if row in odd:
                out.append(odd[row])
                continue
            out.append(self.separator.join(text[row] for text in texts))
            if ends or row < group.rows - 1:
                out.append(self.ending)
        require(sum(map(len, out)) <= TEXT_MAX, "LIMIT", "text of a group")
        return b"".join(out)


class Rewritten(Table):
    """8: what the table says is rewritten line by line."""

    def __init__(self, schema, data):
        note = data.take(data.varint())
        kind = note[0] % 16 if note else None
        rewrite = (JsonArray(note, read_texts) if kind in ARRAYS else
                   RowLayouts(note) if kind == LAYOUTS else Rewrite(note))
        super().__init__(schema, data)
        self.rewrite = rewrite
        self.head = rewrite.put(self.head)

    def group(self, group):
        return self.rewrite.put(super().group(group))

    def finish(self):
        return self.rewrite.finish()


def read_side(page, columns):
    """The parts of a group's side data by their keys."""
    data = Bytes(page)
    parts = {}
    last = -1
    while data.left():
        key = data.varint()
        require(last < key <= 2 * (len(columns) - 1), "DATA", "key")
        require(key % 2 == 0 or columns[key // 2].type != BYTES, "DATA",
                "text page twice")
        last = key
        size = data.varint()
        require(size > 0, "DATA", "empty part")
        parts[key] = data.take(size)
    return parts


def column_texts(shape, rows, cells, page, escapes, odd):
    """The text of each row, None in odd rows."""
    free = [row for row in range(rows) if row not in odd
            and row not in escapes]
    out = [escapes.get(row) for row in range(rows)]
    if shape.kind == TEXT:
        for row, text in zip(free, read_texts(page, len(free))):
            out[row] = text
        return out
    for row in free:
        if not shape.has_number(cells[row]):
            require(shape.absent is not None, "DATA", "no number")
            out[row] = shape.absent
    numbers = [row for row in free if out[row] is None]
    if shape.kind == WORDS:
        words = read_words(page, rows)
        for row in numbers:
            require(0 <= cells[row] < len(words), "DATA", "word")
            out[row] = words[cells[row]]
        return out
    nudges = [0] * len(numbers)
    if shape.nudged and page:
        nudges = read_nudges(RangeDecoder(page),
                              [cells[row] for row in numbers], 14)
    else:
        require(not page, "DATA", "page of a column without texts")
    for row, nudge in zip(numbers, nudges):
        out[row] = shape.spell(cells[row], nudge)
    return out


# 3.5: words.


def read_words(page, rows):
    if not page:
        return []
    data = Bytes(page)
    count = data.varint(rows, "words")
    return read_texts(data.take(data.left()), count)


# 4.1: text pages.


def read_texts(page, count):
    data = Bytes(page)
    if count == 0 and not page:
        return []
    form = data.number(1)
    if form == 3:
        return read_patterned(data, count, read_texts)
    require(form <= 2, "DATA", f"text page of form {form}")
    if form == 0:
        texts = [data.take(data.varint()) for _ in range(count)]
        data.finish("the last text")
        return texts
    size = data.varint(2**25 if form == 1 else 2**20, "size of a text page")
    require(size <= 128 * data.left() + 127, "DATA", "size of a text page")
    read = read_modelled if form == 1 else read_mixed
    texts = unstuff(read(data.take(data.left()), size))
    require(len(texts) == count, "DATA", "number of texts")
    return texts


def unstuff(stuffed):
    texts, text = [], bytearray()
    data = Bytes(stuffed)
    while data.left():
        byte = data.number(1)
        if byte == 0:
            texts.append(bytes(text))
            text = bytearray()
            continue
        if byte == 1:
            byte = data.number(1) - 1
            require(byte in (0, 1), "DATA", "stuffing")
        text.append(byte)
    require(not text, "DATA", "text without an end")
    return texts


class TextModel:
    """Slots of a probability and a count, for contexts of 0 to 2 bytes."""

    def __init__(self, size):
        self.slots = 2**12
        while self.slots < min(8 * size, 2**20):
            self.slots *= 2
        self.table = {}
        self.history = 0

    def lines(self, half):
        seeds = (0, self.history % 2**8 + 0x100,
                 self.history % 2**16 + 0x10000)
        return [mix((mix(seed) + half * 0x2545F5) % 2**32) % self.slots
                // 16 * 16 for seed in seeds]

    def bit(self, coder, slots):
        mean = 32768
        for slot in slots:
            p, n = self.table.get(slot, (32768, 0))
            trust = 256 * n // (n + 1)
            mean = (mean * (256 - trust) + p * trust) >> 8
        bit = coder.get(BitModel(mean))
        for slot in slots:
            p, n = self.table.get(slot, (32768, 0))
            rate = 131072 // (2 * n + 3)
            p += (65535 - p) * rate >> 16 if bit else -(p * rate >> 16)
            self.table[slot] = p, min(n + 1, 24)
        return bit

    def half(self, coder, half):
        lines = self.lines(half)
        node = 1
        for _ in range(4):
            bit = self.bit(coder, [line + node for line in lines])
            node = 2 * node + bit
        return node - 16

    def byte(self, coder):
        high = self.half(coder, 0)
        byte = 16 * high + self.half(coder, 16 + high)
        self.history = self.history << 8 & 0xFF00 | byte
        return byte


def read_modelled(coded, size):
    coder = RangeDecoder(coded)
    model = TextModel(size)
    return bytes(model.byte(coder) for _ in range(size))


# 4.2: escapes and odd rows.


def read_escapes(part, rows):
    """Texts by their rows."""
    if not part:
        return {}
    data = Bytes(part)
    places, row = [], -1
    is_series, count = divmod(data.varint(2**17 + rows, "escapes"), 2**17)
    require(count <= rows, "LIMIT", "escapes")
    distances = (read_series(data) if is_series else
                 [data.varint(rows, "row of an escape") for _ in range(count)])
    require(len(distances) == count, "DATA", "number of row distances")
    for distance in distances:
        row += distance + 1
        require(row < rows, "DATA", "row of an escape")
        places.append(row)
    return dict(zip(places, read_texts(data.take(data.left()),
                                       len(places))))


def read_odd_rows(part, rows):
    """Whether the last row has an ending, and the odd rows."""
    if not part:
        return True, {}
    require(part[0] <= 1, "DATA", "ending")
    return part[0] == 0, read_escapes(part[1:], rows)
