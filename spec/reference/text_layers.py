"""text_layers.py: UTF-16 and double-byte text, by spec/table.md 8.9."""
import re
from collections.abc import Callable
from typing import Optional

import entropy

require: Callable[[object, str, str], None] = entropy.require

SEQUENCE = re.compile(rb"[\xc0-\xdf\xf8-\xfb][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}"
                      rb"|(?:[\xf0-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|.",
                      re.DOTALL)
PAIRS = {3: re.compile(rb"([\x81-\x9f\xe0-\xfc])(.)", re.DOTALL),
         4: re.compile(rb"([\x81-\xfe])(.)", re.DOTALL)}
SECOND = bytes.maketrans(b"\x5c\xff\x7c\x7f", b"\xff\x5c\x7f\x7c")


class Layer:
    def __init__(self, kind: Optional[int]) -> None:
        require(kind in (None, 1, 2, 3, 4), "VERSION", "a layer")
        self.kind, self.rest = kind, b""

    def put(self, text: bytes, is_last: bool = False) -> bytes:
        """The original of all whole lines so far."""
        if self.kind is None:
            return text
        text = self.rest + text
        end = len(text) if is_last else max(map(text.rfind, b"\r\n")) + 1
        text, self.rest = text[:end], text[end:]
        if self.kind in PAIRS:
            return PAIRS[self.kind].sub(
                lambda pair: pair[1] + pair[2].translate(SECOND), text)
        return b"".join(map(self.to_utf16, SEQUENCE.findall(text)))

    def to_utf16(self, sequence: bytes) -> bytes:
        value = sequence[0]
        if len(sequence) > 1:
            if value >= 0xf8:
                return bytes([(value - 0xf8) * 64 + sequence[1] - 0x80])
            value %= 128 >> len(sequence)
            for byte in sequence[1:]:
                value = value * 64 + byte - 0x80
        return chr(value).encode("utf-16-le" if self.kind == 1 else "utf-16-be",
                                 "surrogatepass")
