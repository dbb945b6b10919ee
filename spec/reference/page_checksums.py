"""page_checksums.py: the page directory of a file, by spec/table.md 11 alone."""

from collections.abc import Iterator
from typing import Any

import entropy
import qres_reference

reference: Any = qres_reference
Bytes: Any = entropy.Bytes
BYTES = 10


def varint(value: int) -> bytes:
    return (bytes([value]) if value < 128
            else bytes([value & 127 | 128]) + varint(value >> 7))


def checksum(data: bytes) -> bytes:
    return int(reference.crc32c(data)).to_bytes(4, "little")


def side_parts(page: bytes) -> Iterator[tuple[int, bytes]]:
    data = Bytes(page)
    while data.left():
        yield data.varint(), data.take(data.varint())


def directory_chunk(content: bytes) -> bytes:
    """One META chunk that lists all row groups of the file."""
    entries, previous, count = b"", 0, 0
    for offset, kind, group in reference.read_parts(content):
        if kind != reference.GROUP:
            continue
        count = len(group.pages) - (group.schema.columns[-1].type == BYTES)
        entries += varint(offset - previous)
        entries += b"".join(map(checksum, group.pages[:count]))
        for key, part in side_parts(b"".join(group.pages[count:])):
            entries += varint(len(part)) + varint(key) + checksum(part)
        entries += b"\0"
        previous = offset
    payload = b"pages\n" + varint(count) + entries
    chunk = b"\x81" + varint(len(payload)) + payload
    return chunk + checksum(chunk)
