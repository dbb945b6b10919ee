"""json_array.py: restores a JSON array of objects, by spec/table.md 8.5."""
import re
from collections.abc import Callable

from entropy import Bytes
from rewritten import BEGIN, COLON, Rewrite, value

INDENT, SEPARATOR = 32, 33
TOKEN = re.compile(rb'"(?:\\.?|[^"\\])*"?|.', re.DOTALL)


class JsonArray(Rewrite):
    def __init__(self, note: bytes,
                 read_texts: Callable[[bytes, int], list[bytes]]) -> None:
        self.read_texts = read_texts
        self.has_lines = False
        super().__init__(note)

    def read_end(self, data: Bytes) -> None:
        self.opening, self.closing = self.read_texts(data.take(data.left()), 2)

    def end(self) -> bytes:
        return self.closing if self.begun else b""

    def line(self, line: bytes) -> bytes:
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

    def member_value(self, cell: bytes, mark: Callable[[int], bytes]) -> bytes:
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
