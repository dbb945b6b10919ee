"""recorded_series.py: the rows of a stream, by spec/series.md and spec/wal.md."""

import re
import struct
from collections.abc import Iterator
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from urllib.parse import unquote_to_bytes

import qres_reference
from typed import Bytes, read_typed, require

crc32c: Any = qres_reference.crc32c
read_chunk: Any = qres_reference.read_chunk

FLOAT, INTEGER, UNSIGNED, BOOLEAN, STRING = range(1, 6)
OWN_TIME, UNTAGGED_POINT, READING = 1, 2, 3
SEGMENT_NAME = re.compile(r"(\d{6})\d\d-(\d{6})\d\d_(\d+)-(\d+)_\d{8}\.qres")
NOTE_START = b"fields\n\n"
RING_OFFSET, FRAME_SIZE = 8192, 38


@dataclass
class Row:
    """1: `fields` has a type and a value for each name."""

    time_ns: int
    row_class: int
    key: bytes
    sequence: int
    fields: dict[bytes, tuple[int, Any]] = field(default_factory=dict)


# wal.md 2 to 4, for a log that no recorder is writing.


def read_records(log: bytes) -> Iterator[tuple[bytes, bytes, int, bytes]]:
    """The kind, name, position and payload of each record."""
    headers = [
        struct.unpack_from("<4sQ", log, at + 8)
        for at in (0, 4096)
        if log[at : at + 8] in (b"QRESWAL\1", b"QRESWAL\2")
        and struct.unpack_from("<I", log, at + 20)[0] == crc32c(log[at : at + 20])
    ]
    salt, first = max(headers, key=lambda header: header[1])
    found = {}
    synced = 0
    for match in re.finditer(re.escape(salt), log[RING_OFFSET:]):
        at = RING_OFFSET + match.start()
        frame_sum, number, position, index, size, payload_sum, kind, name_size = (
            struct.unpack_from("<IQQIIIcB", log, at + 4)
        )
        start = at + FRAME_SIZE + name_size
        payload = log[start : start + size]
        if (frame_sum, payload_sum) == (crc32c(log[at + 8 : start]), crc32c(payload)):
            found[number] = kind, log[at + FRAME_SIZE : start], position, payload
            synced = max(synced, number - index)
    while first in found or first < synced:
        if first in found:
            yield found[first]
        first += 1


# series.md 2.


def unzigzag(number: int) -> int:
    return number >> 1 ^ -(number & 1)


def read_value(data: Any, kind: int) -> tuple[int, Any]:
    require(kind <= STRING, "DATA", "type of a value")
    if kind == FLOAT:
        return kind, struct.unpack("<d", data.take(8))[0]
    if kind == STRING:
        return kind, data.take(data.varint())
    number = unzigzag(data.varint()) if kind else None
    return kind, number % 2**64 if number and kind == UNSIGNED else number


def read_payload(payload: bytes, sequence: int) -> Iterator[Row]:
    data = Bytes(payload)
    time_ns = 0
    names: list[bytes] = []
    while data.left():
        flags = data.number(1)
        time_ns = (time_ns + unzigzag(data.varint()) + 2**63) % 2**64 - 2**63
        row = Row(time_ns, flags & 1, data.take(data.varint()), sequence)
        if flags & 2:
            names = [data.take(data.varint()) for _ in range(data.varint())]
        values = {name: read_value(data, data.number(1)) for name in names}
        row.fields = {name: value for name, value in values.items() if value[0]}
        sequence += 1
        yield row


def read_fields(layout: Any, values: Any) -> Iterator[tuple[bytes, tuple[int, Any]]]:
    while layout.left():
        kind, name = layout.number(1), layout.take(layout.number(1))
        if kind == FLOAT and (code := values.varint()) % 8 != 7:
            yield name, (kind, unzigzag(code // 8) / 10 ** (code % 8))
        elif kind:
            yield name, read_value(values, kind)


def read_numbered(payload: bytes, position: int, scopes: Any) -> Iterator[Row]:
    data = Bytes(payload)
    distance, count, _, _, size = (data.varint() for _ in range(5))
    rows = Bytes(data.take(size))
    defined = scopes.setdefault(position - distance, {})
    while data.left():
        defined.setdefault(data.varint(), data.take(data.varint()))
    time_ns = 0
    for sequence in range(position, position + count):
        key, code, step, size = (rows.varint() for _ in range(4))
        time_ns += unzigzag(step) * 1000 ** (code % 4)
        time_ns = (time_ns + 2**63) % 2**64 - 2**63
        layout = Bytes(defined[code // 4 * 2 + 1])
        row = Row(time_ns, layout.number(1), defined[2 * key], sequence)
        row.fields = dict(read_fields(layout, Bytes(rows.take(size))))
        yield row


# series.md 3.


def read_note(content: bytes) -> list[list[bytes]]:
    data = Bytes(content[8:])
    note = b""
    while data.left():
        payload = read_chunk(data)[1]
        if payload.startswith(NOTE_START):
            note = payload[len(NOTE_START) : payload.index(0)]
    require(bool(re.match(b"qres series [123]\n", note)), "VERSION", "summary")
    return [line.split(b" ") for line in note.splitlines()[1:]]


def read_keys(note: list[list[bytes]]) -> Iterator[bytes]:
    pairs: list[bytes] = []
    for words in (line[1:] for line in note if line[0] == b"k"):
        pairs += [unquote_to_bytes(word) for word in words if not word.isdigit()]
        yield b",".join(
            pairs[int(word)] if word.isdigit() else unquote_to_bytes(word)
            for word in words
        )


def read_segment(content: bytes) -> Iterator[Row]:
    keys = list(read_keys(read_note(content)))
    places = [
        (unquote_to_bytes(line[1]), int(line[at]), int(line[at + 2]))
        for line in read_note(content)
        if line[0] == b"f"
        for at in range(2, len(line), 3)
    ]
    has_sparse = any(column == 0 for _, _, column in places)
    for cells in zip(*read_typed(content)[1]):
        key = keys[cells[1]] if keys else cells[1]
        newer_class = READING if key else UNTAGGED_POINT
        row_class = newer_class if cells[3] < -1 else int(cells[3] >= 0)
        row = Row(cells[0], row_class, key, cells[2])
        found = [place for place in places if place[2]]
        if has_sparse and cells[4] is not None:
            found = [(cells[4], kind, 4 + kind) for kind in range(FLOAT, STRING + 1)]
        for name, kind, column in found:
            if cells[column] is not None:
                row.fields[name] = kind, cells[column]
        yield row


# series.md 4.


def is_stored(row: Row, segments: dict[tuple[int, ...], Path]) -> bool:
    month = int(f"{datetime.fromtimestamp(row.time_ns // 10**9, UTC):%Y%m}")
    return any(a <= month <= b and row.sequence < end for a, b, _, end in segments)


def accepts(row: Row, reading: Row) -> bool:
    return bool(row.fields) == bool(reading.fields) and all(
        repr(row.fields.get(name, value)) == repr(value)  # -0.0 differs from 0.0
        for name, value in reading.fields.items()
    )


def merge_tagged(arrived: list[Row]) -> list[Row]:
    """4.1: the readings and points of one key and time, by sequence."""
    rows: list[Row] = []
    removed: set[int] = set()
    readings: set[str] = set()
    for row in arrived:
        targets = rows[:1]
        if row.row_class == READING:
            if (values := repr(sorted(row.fields.items()))) in readings:
                continue
            readings.add(values)
            ends = rows[:1] + rows[-1:]
            targets = [r for r in ends if r.sequence not in removed and accepts(r, row)]
        else:
            for other in rows[1:]:
                for name in row.fields:
                    other.fields.pop(name, None)
                if not other.fields:
                    removed.add(other.sequence)
        if targets:
            targets[0].fields.update(row.fields)
        else:
            rows.append(row)
    return [row for row in rows if row.sequence not in removed]


def merge(rows: list[Row]) -> list[Row]:
    whole: dict[int, Row] = {}  # with their pieces
    for row in rows:
        whole.setdefault(row.sequence, row).fields.update(row.fields)
    merged: list[Row] = []
    tagged: dict[tuple[bytes, int], list[Row]] = {}
    untagged: dict[int, Row] = {}  # the last such row at each time
    for row in sorted(
        whole.values(), key=lambda row: (row.row_class == UNTAGGED_POINT, row.sequence)
    ):
        if row.key and row.row_class:
            tagged.setdefault((row.key, row.time_ns), []).append(row)
        elif row.row_class == UNTAGGED_POINT and row.time_ns in untagged:
            untagged[row.time_ns].fields.update(row.fields)
        else:
            merged.append(row)
            if row.row_class:
                untagged[row.time_ns] = row
    merged += [row for same in tagged.values() for row in merge_tagged(same)]
    return sorted(merged, key=lambda row: (row.time_ns, row.sequence))


def read_stream(state: Path, stream: str) -> list[Row]:
    segments = {
        tuple(map(int, match.groups())): path
        for path in (state / "archive" / stream / "series").iterdir()
        if (match := SEGMENT_NAME.fullmatch(path.name))
    }
    rows: list[Row] = []
    for (a, b, first, end), path in segments.items():
        covers = (c <= a <= b <= d and e <= first < end <= f for c, d, e, f in segments)
        if sum(covers) == 1:  # only by itself
            rows += read_segment(path.read_bytes())
    for path in state.glob("wal/*.wal"):
        if path.name == "999999999.wal":  # not a log: wal.md 8
            continue
        scopes: dict[int, dict[int, bytes]] = {}
        for kind, name, position, payload in read_records(path.read_bytes()):
            if kind in b"sn" and name == stream.encode():
                logged = (
                    read_payload(payload, position)
                    if kind == b"s"
                    else read_numbered(payload, position, scopes)
                )
                rows += [r for r in logged if not is_stored(r, segments)]
    return merge(rows)
