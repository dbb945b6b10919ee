"""rewritten.py: tables in another spelling, by spec/table.md 8.

Turns lines whose cells have tabs between them into those of the file.
"""
import re

from entropy import Bytes, require
from text_layers import Layer

PLAIN, SPACES, JSON, NESTED = range(4)
ARRAYS = FLAT_ARRAY, NESTED_ARRAY = 5, 6
# Beside one a column.
GAPS = {SPACES: 1, JSON: 4, NESTED: 8, FLAT_ARRAY: 34, NESTED_ARRAY: 34}
BEGIN, COLON, COMMA, END = range(4)
INDENT, SEPARATOR = 32, 33
TOKEN = re.compile(rb'"(?:\\.?|[^"\\])*"?|.', re.DOTALL)
AS_IT_IS = b"\x1b\t"
SWAP = bytes.maketrans(b"\r\n", b"\n\r")


class Rewrite:
    def __init__(self, note):
        data = Bytes(note)
        head = data.number(1)
        self.kind, self.swaps = head % 16, head // 16 % 2 == 1
        self.has_bom = head // 64 % 2 == 1
        self.layer = Layer(data.number(1) if head >= 128 else None)
        require(self.kind in (PLAIN, *GAPS), "VERSION", "a rewrite")
        self.rest, self.begun, self.orders = b"", False, []
        if self.kind != PLAIN:
            self.read_columns(data)
        self.read_end(data)

    def read_end(self, data):
        require(not data.left(), "DATA", "bytes behind a rewrite")

    def read_columns(self, data):
        orders = data.number(1) if self.kind >= JSON else 0
        count = data.varint(4095 + GAPS[self.kind], "gaps")
        self.keys = count - GAPS[self.kind]
        require(self.keys > 0 and orders <= 15, "DATA", "columns")
        self.columns = self.keys + (orders != 0)
        require(self.columns <= 4095, "LIMIT", "columns")
        self.gaps = [self.read_gap(data) for _ in range(count)]
        require(sum(len(gap) for gap in self.gaps if isinstance(gap, bytes))
                <= 2**16, "LIMIT", "text of gaps")
        for _ in range(orders):
            order = [data.varint(self.keys - 1) for _ in range(self.keys)]
            require(len(set(order)) == self.keys, "DATA", "an order")
            self.orders.append(order)

    def read_gap(self, data):
        """A text, or an edge and whether the cell ends there."""
        head = data.varint(4 * 65535 + 3, "a gap")
        if head % 2 == 0:
            return data.take(head // 2)
        require(self.kind == SPACES, "DATA", "an edge in JSON")
        return head // 4, head % 4 == 3

    def put(self, text):
        """What comes of all whole lines so far."""
        if self.kind != PLAIN:
            *lines, self.rest = (self.rest + text).split(b"\n")
            text = b"".join(self.line(line + b"\n") for line in lines)
        return self.layer.put(text.translate(SWAP) if self.swaps else text)

    def finish(self):
        text = self.line(self.rest) if self.rest else b""
        self.rest = b""
        text += self.end()
        return self.layer.put(text.translate(SWAP) if self.swaps else text, True)

    def end(self):
        return b""

    def line(self, line):
        text = line.removesuffix(b"\n").removesuffix(b"\r")
        ending = line[len(text):]
        is_names = self.kind >= JSON and not self.begun
        bom = b"\xef\xbb\xbf" if self.has_bom and not self.begun else b""
        self.begun = True
        if is_names:
            return bom
        cells = text.split(b"\t")
        if text.startswith(AS_IT_IS):
            text = text[len(AS_IT_IS):]
        elif len(cells) == self.columns:
            text = self.object(cells) if self.kind >= JSON else \
                self.row(cells)
        return bom + text + ending

    # 8.1

    def row(self, cells):
        out, spaced = b"", False
        for column, cell in enumerate(cells):
            if not cell:
                continue
            if cell[:1] not in b" \v\f":
                out += self.run(column, width(out), width(cell))
            out += cell.replace(b"\f", b"").replace(b"\v", b"\t")
            spaced = cell[-1:] in b" \v\f"
        return out if spaced else out + self.run(-1, width(out), 0)

    def run(self, column, place, size):
        gap = self.gaps[column]
        if isinstance(gap, bytes):
            return gap
        edge, is_end = gap
        least = place != 0 and column >= 0
        return b" " * max(edge - place - (size if is_end else 0), least)

    # 8.2 and 8.3

    def object(self, cells):
        marks, keys = self.gaps[:GAPS[self.kind]], self.gaps[GAPS[self.kind]:]
        letter = cells.pop() if self.orders else b"a"
        order = letter[0] - ord("a") if len(letter) == 1 else 0
        orders = [range(self.keys), *self.orders]
        out, inside, begun = b"", [], False

        def mark(which):
            return marks[4 * min(len(inside), len(marks) // 4 - 1) + which]

        for column in orders[order] if 0 <= order < len(orders) else orders[0]:
            if not cells[column]:
                continue
            *outer, key = keys[column].split(b"\t") \
                if self.kind in (NESTED, NESTED_ARRAY) else [keys[column]]
            while inside != outer[:len(inside)]:
                out += mark(END)
                inside.pop()
            out += mark(COMMA if begun else BEGIN)
            begun = True
            for name in outer[len(inside):]:
                out += name + mark(COLON)
                inside.append(name)
                out += mark(BEGIN)
            out += key + mark(COLON) + self.member_value(cells[column], mark)
        while inside:
            out += mark(END)
            inside.pop()
        return out + mark(END)

    def member_value(self, cell, _mark):
        return value(cell)


class JsonArray(Rewrite):
    """8.5: an array of objects in its envelope."""

    def __init__(self, note, read_texts):
        self.read_texts = read_texts
        self.has_lines = False
        super().__init__(note)

    def read_end(self, data):
        self.opening, self.closing = self.read_texts(data.take(data.left()), 2)

    def end(self):
        return self.closing if self.begun else b""

    def line(self, line):
        text = line.removesuffix(b"\n").removesuffix(b"\r")
        if not self.begun:
            self.begun = True
            return self.opening
        is_first, self.has_lines = not self.has_lines, True
        if text.startswith(b"\x1b"):
            text = re.sub(rb"\x1b(.)", lambda found: bytes([found[1][0] ^ 0x40]),
                          text[1:].removeprefix(b"\t"), flags=re.DOTALL)
            return re.sub(rb"^[ \t\r\n]*,[ \t\r\n,]*", b"", text) if is_first else text
        cells = (text.split(b"\t") + [b""] * self.columns)[:self.columns]
        return (b"" if is_first else self.gaps[SEPARATOR]) + self.object(cells)

    def member_value(self, cell, mark):
        if not self.gaps[INDENT] or cell[:1] not in b"[{":
            return value(cell)
        out, level, has_opened = b"", 0, False
        for token in TOKEN.findall(cell):
            closes = token in (b"]", b"}") and level > 0
            level -= closes
            line_break = mark(BEGIN)[1:] + self.gaps[INDENT] * level
            if closes != has_opened:
                out += line_break
            has_opened = token in (b"[", b"{")
            level += has_opened
            out += mark(COLON) if token == b":" else token
            if token == b",":
                out += line_break
        return out


def width(text):
    """Characters of UTF-8."""
    return sum(byte // 64 != 2 for byte in text)


def value(cell):
    """A string has its quotes doubled, as CSV has them."""
    if cell[:1] != b'"':
        return cell
    out, at = bytearray(cell), 1
    while at + 2 < len(out):
        if out[at] == ord("\\"):
            at += 1
        elif out[at:at + 2] == b'""':
            out[at] = ord("\\")
            at += 1
        at += 1
    return bytes(out)
