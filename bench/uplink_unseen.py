"""uplink_unseen.py: the datasets that the uplink's table was not trained on.

Each file contributes its first 6,000 rows and its first four signals: numeric
columns with at least ten different values that both rise and fall. Files with
fewer than 600 rows or without such a column are omitted, as are synthetic files
and those from which uplink_data.py selects.
"""

import json
import lzma
import math
import subprocess
import zipfile
from array import array
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import public_data

Column = list[float | None]

ROWS_MAX = 6000
ROWS_MIN = 600
COLUMNS_MAX = 4
DISTINCT_MIN = 10
FILES = (
    "alp_samples", "beijing_nan", "beijing_pm25", "ecg5000", "etth1", "italypower",
    "mitbih_100", "motestrain", "wafer",
)  # fmt: skip
NAB_GROUPS = ("realAdExchange", "realTraffic", "realTweets")  # others are in data


def to_number(cell: object) -> float | None:
    is_number = isinstance(cell, int | float) and not isinstance(cell, bool)
    value = float(str(cell)) if is_number else math.nan
    return value if math.isfinite(value) else None


def is_signal(column: Column) -> bool:
    values = [value for value in column if value is not None]
    return (
        2 * len(values) > len(column)
        and len(set(values)) >= DISTINCT_MIN
        and any(a < b for a, b in pairwise(values))
        and any(a > b for a, b in pairwise(values))
    )


def read_table(qres: Path, content: bytes) -> list[Column]:
    packed = subprocess.check_output(
        [qres, "compress", "-q", "--level", "fast", "-", "-o", "-"], input=content
    )
    command = [str(qres), "cat", "-", "--jsonl", "--rows", f":{ROWS_MAX}"]
    done = subprocess.run(command, input=packed, capture_output=True, check=False)
    assert done.returncode in (0, 1), done.stderr  # 1: malformed rows were skipped
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    return [[to_number(row.get(key)) for row in rows] for key in rows[0]]


def read_arrays() -> Iterator[tuple[str, list[Column]]]:
    for name, path, width in public_data.list_arrays():
        with lzma.open(path) as stream:
            values = array("d", stream.read(8 * width * ROWS_MAX))
        columns = [list(map(to_number, values[i::width])) for i in range(width)]
        yield f"arrays/{name}", columns


def read_files(data: Path) -> Iterator[tuple[str, bytes]]:
    corpus = data.parent / "corpus"
    for name in FILES:
        yield name, (data / f"{name}.csv").read_bytes()
    folders = [data / name for name in ("fleet", "nab_aws", "nab_known")]
    for folder in folders + [corpus / "nab/data" / name for name in NAB_GROUPS]:
        for path in sorted(folder.glob("*.csv")):
            yield folder.name, path.read_bytes()
    for path in sorted(corpus.glob("tables/*.csv.xz")):
        name = path.name.removesuffix(".csv.xz")
        yield f"tables/{name}", lzma.decompress(path.read_bytes())
    for path in sorted(corpus.glob("exports/*")):
        yield f"exports/{path.stem}", path.read_bytes()
    for path in sorted(corpus.glob("stations/*.npz")):
        with zipfile.ZipFile(path) as archive:
            for name in archive.namelist():
                content = archive.read(name)
                if b"'<f" in content[:64]:
                    yield f"stations/{path.stem}", content


def load(qres: Path, data: Path) -> Iterator[tuple[str, list[Column]]]:
    """Yields the name of the dataset and the signals of each of its files."""
    tables = [(name, read_table(qres, content)) for name, content in read_files(data)]
    tables += read_arrays()
    for name, columns in tables:
        signals = [column for column in columns if is_signal(column)][:COLUMNS_MAX]
        if signals and len(signals[0]) >= ROWS_MIN:
            yield name, signals
