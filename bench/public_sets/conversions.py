"""conversions.py: the steps that turn published files into the benchmarks' datasets.

Cells stay text until the last step, so CSV files keep their published digits.
"""

import gzip
import io
import math
import re
import shlex
import struct
import tarfile
import zipfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import accumulate, chain
from typing import Any, TypeVar

Rows = list[list[str]]
Item = TypeVar("Item")
ENCODING = "latin-1"  # preserves every byte


def parse_range(text: str) -> slice:
    """Accepts a Python index or slice, such as -1 or 2:5."""
    if ":" not in text:
        return slice(int(text), int(text) + 1 or None)
    return slice(*(int(bound) if bound else None for bound in text.split(":")))


def pick(items: Sequence[Item], *ranges: str) -> list[Item]:
    return [item for text in ranges for item in items[parse_range(text)]]


def pick_columns(rows: Rows, *ranges: str) -> Rows:
    parts = list(map(parse_range, ranges))
    return [[cell for part in parts for cell in row[part]] for row in rows]


def reshape(values: Sequence[int], width: int) -> Rows:
    return [list(map(str, values[i : i + width])) for i in range(0, len(values), width)]


def untar(data: bytes, name: str) -> bytes:
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        member = archive.extractfile(name)
        assert member, f"{name} is not a file"
        return member.read()


def split(data: bytes, delimiter: str | None = None) -> Rows:
    return [[cell.strip() for cell in line.decode(ENCODING).split(delimiter)]
            for line in data.splitlines() if line.strip()]


def read_int16(data: bytes, byte_order: str, channels: str) -> Rows:
    return reshape(struct.unpack(f"{byte_order}{len(data) // 2}h", data), int(channels))


def read_int12(data: bytes, channels: str) -> Rows:
    """WFDB format 212: two samples in three bytes, with their high bits in between."""
    samples = []
    for first, high, second in struct.iter_unpack("3B", data):
        samples += [first | (high & 15) << 8, second | (high >> 4) << 8]
    return reshape([(sample ^ 2048) - 2048 for sample in samples], int(channels))


def read_can_words(data: bytes, *identifiers: str) -> Rows:
    """Row n has the 16-bit words of each identifier's nth frame in a candump log."""
    frames = [re.findall(rf" {one}#(\w+)", data.decode()) for one in identifiers]
    return [[str(int(word, 16)) for word in re.findall("....", "".join(payloads))]
            for payloads in zip(*frames)]


def fill_forward(rows: Rows) -> Rows:
    """Replaces NA with the previous value of its column, or with 0 at the start."""
    def fill(previous: list[str], row: list[str]) -> list[str]:
        return [old if new == "NA" else new for old, new in zip(previous, row)]

    return list(accumulate(rows, fill, initial=["0"] * len(rows[0])))[1:]


def append_lag(rows: Rows, column: str, name: str) -> Rows:
    """Appends a copy of a column that is one row late."""
    cells = [name, "NA", *(row[int(column)] for row in rows[1:])]
    return [[*row, cell] for row, cell in zip(rows, cells)]


def join_hour(rows: Rows) -> Rows:
    """Replaces the leading year, month, day and hour with a timestamp."""
    form = "{:.0f}-{:02.0f}-{:02.0f}T{:02.0f}:00"
    return [[form.format(*map(float, row[:4])), *row[4:]] for row in rows]


def format_numbers(rows: Rows, form: str) -> Rows:
    return [[cell and format(float(cell), form) for cell in row] for row in rows]


def write_csv(rows: Rows, *header: str) -> bytes:
    lines = chain(header, map(",".join, rows))
    return "".join(f"{line}\n" for line in lines).encode(ENCODING)


def write_floats(rows: Rows, width: str) -> bytes:
    pack = struct.Struct(f"<{width}d").pack
    return b"".join(pack(*map(float, row)) for row in rows)


def write_npy(values: Sequence[float], *shape: int) -> bytes:
    kind, code = ("i8", "q") if isinstance(values[0], int) else ("f8", "d")
    header = str({"descr": f"<{kind}", "fortran_order": False, "shape": shape})
    return struct.pack(f"<8sH118s{len(values)}{code}", b"\x93NUMPY\1\0", 118,
                       f"{header[:-1] + ', }':117}\n".encode(), *values)


def write_stations(rows: Rows, interval_s: str, *quantities: str) -> bytes:
    """Turns rows of station, Unix time and values into arrays of time by station."""
    ids = sorted({int(row[0]) for row in rows})
    slots = [int(row[1]) // int(interval_s) for row in rows]
    first, count = min(slots), max(slots) - min(slots) + 1
    places = [(slot - first) * len(ids) + ids.index(int(row[0]))
              for slot, row in zip(slots, rows)]
    output = io.BytesIO()
    with zipfile.ZipFile(output, "w") as archive:
        archive.writestr("ids.npy", write_npy(ids, len(ids)))
        for column, quantity in enumerate(quantities, 2):
            values = [math.nan] * (count * len(ids))
            for place, row in zip(places, rows):
                values[place] = float(row[column] or "nan")
            archive.writestr(f"{quantity}.npy", write_npy(values, count, len(ids)))
    return output.getvalue()


# These apply to each file.
STEPS: dict[str, Callable[..., bytes | Rows]] = {
    # Bytes to bytes
    "gunzip": gzip.decompress,
    "untar": untar,
    "unzip": lambda data, name: zipfile.ZipFile(io.BytesIO(data)).read(name),
    "lines": lambda data, *ranges: b"".join(pick(data.splitlines(True), *ranges)),
    "replace": lambda data, old, new: re.sub(old.encode(), new.encode(), data),
    # Bytes to rows
    "split": split,
    "int12": read_int12,
    "int16": read_int16,
    "can_words": read_can_words,
    # Rows to rows
    "rows": pick,
    "columns": pick_columns,
    "where": lambda rows, at, text: [row for row in rows if row[int(at)] == text],
    "flatten": lambda rows: [[cell] for cell in chain(*rows) if cell != "NaN"],
    "fill_forward": fill_forward,
    "append_lag": append_lag,
    "format": format_numbers,
    "join_hour": join_hour,
    # Rows to bytes
    "csv": write_csv,
    "floats": write_floats,
    "stations": write_stations,
}
# These combine the rows of all files.
MERGES: dict[str, Callable[[Iterable[Rows]], Rows]] = {
    "stack": lambda tables: list(chain(*tables)),
    "beside": lambda tables: [list(chain(*parts)) for parts in zip(*tables)],
}


def apply(values: Iterable[Any], step: str, *arguments: str) -> Iterator[Any]:
    if step in MERGES:
        return iter([MERGES[step](values)])
    return (STEPS[step](value, *arguments) for value in values)


def convert(pipeline: str, files: Iterable[bytes]) -> bytes:
    """Runs steps such as `split ; | columns 1: | csv`, which must leave one file."""
    for step in filter(None, pipeline.split(" | ")):
        files = apply(files, *shlex.split(step))
    (result,) = files
    return result
