"""typed.py: the values of a typed table, by spec/table.md section 10."""
import struct
from dataclasses import dataclass, field
from typing import Any

import entropy
import qres_reference
import schema
import spelling
import table

# The older modules of the reference decoder have no annotations.
Bytes: Any = entropy.Bytes
require: Any = entropy.require
Shape: Any = spelling.Shape
read_texts: Any = table.read_texts
read_file: Any = qres_reference.read_file

STRING, DECIMAL = 10, 5
PAGE_TYPES = ("f64", "f32", "i8", "i16", "i32", "i64", "u8", "u16", "u32", "u64",
              "i64", "i64", "i64")
MISSING = (0x7FF8000000000000, 0x7FC00000, -2**7, -2**15, -2**31, -2**63,
           2**8 - 1, 2**16 - 1, 2**32 - 1, -1, -2**63, -2**63, -2**63)
STRINGS = ("name", "unit", "zone", "null", "origin")


@dataclass
class Field:
    """10.1: a field record."""

    kind: int
    logical: int
    time_unit: int
    scale: int = 0
    phase: int = 0
    strings: dict[str, bytes] = field(default_factory=dict)


def read_field(column: Any) -> Field:
    data = Bytes(column.note)
    kind, types, flags = data.take(3)
    require(kind <= 12 and types % 16 <= 7, "VERSION", "type of a field")
    require(schema.NAMES[column.type] == PAGE_TYPES[kind], "DATA", "page type")
    found = Field(kind, types % 16, types // 16, strings={"name": column.name})
    if found.logical == DECIMAL:
        found.scale = data.take(2)[1]
    for bit, name in enumerate(STRINGS):
        if flags >> bit & 1:
            found.strings[name] = data.take(data.varint())
    if flags & 32:
        data.take(8)
    if flags & 64:
        found.phase = data.varint(2**63 - 1, "phase")
    data.finish("a field record")
    return found


def read_value(of: Field, cell: int, words: list[bytes]) -> Any:
    if of.kind == STRING:
        require(0 <= cell < len(words), "DATA", "index of a string")
        return words[cell]
    if of.kind == 0:
        return struct.unpack("<d", struct.pack("<Q", cell % 2**64))[0]
    if of.kind == 1:
        return struct.unpack("<f", struct.pack("<I", cell))[0]
    if of.kind == 9:
        return cell % 2**64
    value = cell + of.phase
    return value if value < 2**63 else value - (2**64 - 1)


def read_column(of: Field, cells: list[int], part: bytes) -> list[Any]:
    """10.2: `part` is the column's presence or dictionary."""
    words = []
    if of.kind == STRING and part:
        data = Bytes(part)
        count = data.varint(len(cells), "strings")
        if count == 0:
            shape = Shape(data.take(data.left()))
            return [None if cell == MISSING[STRING] else shape.spell(cell)
                    for cell in cells]
        words = read_texts(data.take(data.left()), count)
    bits = 0
    if of.kind != STRING and part:
        bits = -1 if part == b"\0" else int.from_bytes(part[1:], "little")
    values = []
    for cell in cells:
        is_value = True
        if cell == MISSING[of.kind]:
            is_value, bits = bits % 2 == 1, bits >> 1
        values.append(read_value(of, cell, words) if is_value else None)
    return values


def read_typed(content: bytes) -> tuple[list[Field], list[list[Any]]]:
    """The fields of the last SCHEMA, and each column in the kinds that store it."""
    fields: list[Field] = []
    columns: dict[int, list[Any]] = {}
    for part in read_file(content):
        if not hasattr(part, "pages"):
            require(part.note == b"\4", "DATA", "not a typed table")
            fields = [read_field(column) for column in part.columns[:-1]]
            continue
        side, data = {}, Bytes(part.pages[-1])
        while data.left():
            key = data.varint(2 * len(fields) - 1, "key")
            side[key // 2] = data.take(data.varint())
        for i, cells in enumerate(part.columns()):
            columns.setdefault(i, []).extend(
                read_column(fields[i], cells, side.get(i, b"")))
    return fields, [columns.get(i, []) for i in range(len(fields))]
