"""row_layouts.py: rows that differ in layout, by spec/table.md 8.4."""
import re
from typing import Any

from entropy import Bytes
from text_layers import Layer, require

LAYOUTS = 4
SWAP = bytes.maketrans(b"\r\n", b"\n\r")
NUMBER = rb"[a-p]*[A-P]"
LAYOUT = re.compile(rb"(%s(?:%s%s)*)(?::(.*))?" % (NUMBER, NUMBER, NUMBER),
                    re.DOTALL)


def number(letters: bytes) -> int:
    value = 0
    for letter in letters.lower():
        value = 16 * value + letter - ord("a")
    require(value <= 8191, "DATA", "a number in a layout cell")
    return value


def unescape(text: bytes) -> bytes:
    require(not re.search(rb"%(?![a-p]{2})", text), "DATA", "an escape")
    return re.sub(rb"%(..)", lambda found: bytes([number(found[1])]), text)


class RowLayouts:
    def __init__(self, note: bytes) -> None:
        data: Any = Bytes(note)  # type: ignore[no-untyped-call]
        head = data.number(1)
        self.layer = Layer(data.number(1) if head >= 128 else None)
        self.swaps = head // 16 % 2 == 1
        self.separator: bytes = data.take(1)
        self.columns = data.varint(4094, "columns")
        self.edits = [data.varint(2**24, "an edit")
                      for _ in range(data.varint(255, "edits"))]
        require(self.separator != b"\0" and self.columns and not data.left(),
                "DATA", "a layout record")
        delimiter = re.escape(self.separator)
        self.cell = re.compile(
            rb'("(?:[^"]|"")*"|(?!")[^\n%s]*?)(%s|\r?\n|\Z)'
            % (delimiter, delimiter))
        self.copies, self.rest = True, b""

    def put(self, text: bytes) -> bytes:
        return self.layer.put(self.convert(text, False))

    def finish(self) -> bytes:
        return self.layer.put(self.convert(b"", True), True)

    def convert(self, text: bytes, is_end: bool) -> bytes:
        out = []
        while self.edits and text:
            part, text = text[:self.edits[0]], text[self.edits[0]:]
            out.append(part if self.copies else b"")
            self.edits[0] -= len(part)
            if self.edits[0] == 0:
                del self.edits[0]
                self.copies = not self.copies
        text = self.rest + text
        start = at = 0
        cells = []
        while start < len(text) and (found := self.cell.match(text, at)):
            cells.append(found[1])
            at = found.end()
            if found[2] == b"" and not is_end:
                break
            if found[2] != self.separator:
                require(at - start - found[2].count(b"\n") < 2**20, "DATA",
                        "a long row")
                out.append(self.row(cells, found[2]))
                start, cells = at, []
        self.rest = text[start:]
        require(not (is_end and self.rest), "DATA", "quotes in a row")
        text = b"".join(out)
        return text.translate(SWAP) if self.swaps else text

    def row(self, cells: list[bytes], ending: bytes) -> bytes:
        if len(cells) == 1:
            return unescape(cells[0][1:]) + ending * (cells[0][:1] != b"+")
        layout = LAYOUT.fullmatch(cells[-1])
        require(len(cells) == self.columns + 1 and layout, "DATA", "a row")
        assert layout is not None
        count, *runs = map(number, re.findall(NUMBER, layout[1]))
        order: list[bytes] = []
        for first, size in zip(runs[::2], runs[1::2]):
            require(max(first, len(order)) + size <= self.columns, "DATA",
                    "a run of columns")
            order += cells[first:first + size]
        order += [b""] * count
        return (unescape(layout[2] or b"") + self.separator.join(order[:count])
                + ending)
