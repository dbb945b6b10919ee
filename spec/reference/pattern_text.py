"""pattern_text.py: pattern pages and their series, by spec/table.md 4.4."""
from collections import deque
from collections.abc import Callable
from typing import Any

import entropy
from pipeline import decode_sequence

# entropy.py has no annotations.
Bytes: Any = entropy.Bytes
require: Callable[[object, str, str], None] = entropy.require
TextReader = Callable[[bytes, int], list[bytes]]


def read_series(data: Any) -> list[int]:
    count = data.varint(2**16, "values of a series")
    require(count > 0, "DATA", "empty series")
    return [value % 2**64
            for value in decode_sequence(data.take(data.varint()), count)]


def format_field(number: int, style: int) -> bytes:
    digits = format(number, "dXdx"[style % 4])
    if style & 4:
        digits = digits[1:] or digits
    if style & 8:
        digits = digits.rstrip("0") or "0"
    return digits.encode()


def take_value(series: list[deque[int]], source: int) -> int:
    require(source < len(series) and series[source], "DATA", "no next value")
    return series[source].popleft()


def expand(pattern: Any, series: list[deque[int]]) -> bytes:
    text: bytes = pattern.take(pattern.varint())
    rest = 0
    while pattern.left():
        style = pattern.number(1)
        source, divisor, offset = (pattern.varint() for _ in range(3))
        require(style < 16 and divisor > 0, "DATA", "field of a pattern")
        if source:
            rest = take_value(series, source)
        quotient, rest = divmod(rest, divisor)
        text += format_field((offset + quotient) % 2**64, style)
        text += pattern.take(pattern.varint())
    return text


def read_patterned(data: Any, count: int,
                   read_texts: TextReader) -> list[bytes]:
    """The strings of a page whose form has been read from data."""
    pattern_count = data.varint(count, "patterns")
    page = data.take(data.varint())
    require(page, "END", "page of patterns")
    require(page[0] != 3, "DATA", "nested pattern page")
    patterns = read_texts(page, pattern_count)
    series, total = [], 0
    while data.left():
        series.append(deque(read_series(data)))
        total += len(series[-1])
        require(total <= 2**22, "LIMIT", "values of a pattern page")
    texts, total = [], 0
    for _ in range(count):
        index = take_value(series, 0)
        require(index < pattern_count, "DATA", "pattern index")
        texts.append(expand(Bytes(patterns[index]), series))
        total += len(texts[-1])
        require(total <= 2**24, "LIMIT", "text of a pattern page")
    require(not any(series), "DATA", "unused values")
    return texts
