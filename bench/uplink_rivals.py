"""uplink_rivals.py: the sizes of formats that compete with the uplink.

Each function returns bytes per row with the overhead of LoRaWAN, or None if more
than 1 % of the rows do not fit in the payload. Batches fill their packets and
have one header byte.
"""

import json
import subprocess
from array import array
from collections.abc import Callable, Iterator
from pathlib import Path

from uplink_data import Table

OVERHEAD = 13
ROWS_MAX = 255
UNFIT_MAX = 0.01
ESCAPE = 20  # a Rice quotient from which the change is written in full
MISSING = -(2**31)

Sizes = Callable[[int], Iterator[int]]  # of packets with 1, 2, ... rows from a start


def zigzag(value: int) -> int:
    return 2 * value if value >= 0 else -2 * value - 1


def fill(row_count: int, payload: int, sizes: Sizes) -> float | None:
    start = total = unfit = 0
    while start < row_count:
        count = fitting = 0
        for size in sizes(start):
            if size > payload:
                break
            count, fitting = count + 1, size
        total += fitting + OVERHEAD if count else 0
        unfit += count == 0
        start += max(count, 1)
    return total / (row_count - unfit) if unfit <= UNFIT_MAX * row_count else None


class RiceColumn:
    """The bits of one column in one packet, for every Rice parameter."""

    def __init__(self, width: int) -> None:
        self.width = width  # of a value in the column's true range
        self.last: int | None = None
        self.fixed = 0
        self.costs = [0] * max(width, 1)

    def add(self, value: int) -> None:
        if self.last is None:
            self.fixed = self.width
        else:
            code = zigzag(value - self.last)
            self.fixed = self.width + (len(self.costs) - 1).bit_length()
            self.costs = [
                cost + (q + 1 + k if (q := code >> k) < ESCAPE else ESCAPE + self.width)
                for k, cost in enumerate(self.costs)
            ]
        self.last = value

    def bits(self) -> int:
        return self.fixed + min(self.costs)


def rice(rows: Table, payload: int) -> float | None:
    """Delta and Rice coding with the best parameter per packet and column.

    The first row is packed in the columns' true ranges. If the table has missing
    values, one bit tells whether the packet has a presence bit for each cell.
    """
    present = [
        [v for v in column if v is not None] for column in zip(*rows, strict=True)
    ]
    widths = [(max(v) - min(v)).bit_length() if v else 0 for v in present]
    header_bits = 8 + any(None in row for row in rows)

    def sizes(start: int) -> Iterator[int]:
        columns = [RiceColumn(width) for width in widths]
        has_missing = False
        for count, row in enumerate(rows[start : start + ROWS_MAX], 1):
            has_missing = has_missing or None in row
            for column, value in zip(columns, row, strict=True):
                if value is not None:
                    column.add(value)
            bits = header_bits + has_missing * count * len(row)
            yield (bits + sum(column.bits() for column in columns) + 7) // 8

    return fill(len(rows), payload, sizes)


def varint(rows: Table, payload: int) -> float | None:
    """Zigzag varints of the changes; a missing value takes one byte."""

    def sizes(start: int) -> Iterator[int]:
        last = [0] * len(rows[0])
        size = 1
        for row in rows[start : start + ROWS_MAX]:
            for index, value in enumerate(row):
                code = 0 if value is None else zigzag(value - last[index]) + 1
                size += max(1, (code.bit_length() + 6) // 7)
                last[index] = last[index] if value is None else value
            yield size

    return fill(len(rows), payload, sizes)


def fixed(row_size: int, payload: int, is_batch: bool) -> float | None:
    count = (payload - 1) // row_size if is_batch else 1
    if count > 1:
        return (OVERHEAD + 1 + count * row_size) / count
    return OVERHEAD + row_size if row_size <= payload else None


def cold_packet_sizes(qres: Path, work: Path, width: int, count: int) -> list[int]:
    """Encodes test.raw with the model of training.raw, `count` rows per packet."""
    encode = [str(qres), "packets", "encode", "-f", "--json", "--cold", "--type"]
    encode += ["i32", "--channels", str(width)]
    train = [*encode, "--rows", str(count), "training.raw", "-o", "link"]
    subprocess.check_output(train, cwd=work)
    report = json.loads(
        subprocess.check_output(
            [*encode, "test.raw", "--link", "link", "-o", "packets"], cwd=work
        )
    )
    body_size = report["packet_bytes"] + 2 * report["packets"]
    packets = (work / "packets").read_bytes()[-body_size:]
    sizes, at = [], 0
    while at < len(packets):
        sizes.append(int.from_bytes(packets[at : at + 2], "little"))
        at += 2 + sizes[-1]
    assert at == len(packets) and len(sizes) == report["packets"]
    return sizes


def cold_packets(
    qres: Path, work: Path, training: Table, test: Table, payload: int
) -> float | None:
    """`qres packets --cold`, with as many rows as fit in 99 % of the packets."""
    for name, rows in (("training", training), ("test", test)):
        values = array("i", (MISSING if v is None else v for row in rows for v in row))
        (work / f"{name}.raw").write_bytes(values.tobytes())
    best, low, high = None, 0, ROWS_MAX
    while low < high:
        count = (low + high + 1) // 2
        sizes = cold_packet_sizes(qres, work, len(test[0]), count)
        if sum(size > payload for size in sizes) <= UNFIT_MAX * len(sizes):
            best, low = (sum(sizes) + OVERHEAD * len(sizes)) / len(test), count
        else:
            high = count - 1
    return best
