"""corpus_files.py: finds and verifies the tables of manifest.csv, and reads arrays.

public_sets/datasets.csv has their sources. Among the tables in corpus/more-tables,
the 16 whose names have the lowest SHA-256 are held out.
"""

import csv
import hashlib
import lzma
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path
from typing import Any

import numpy as np
import public_data
from numpy.typing import NDArray

Array = NDArray[Any]
DELIMITERS = {"comma": ",", "semicolon": ";", "tab": "\t", "space": " "}


@dataclass(frozen=True)
class Source:
    name: str
    split: str
    delimiter: str
    header_lines: int
    path: Path
    sha256: str

    def read(self) -> bytes:
        content = lzma.decompress(self.path.read_bytes())
        digest = hashlib.sha256(content).hexdigest()
        if digest != self.sha256:
            raise SystemExit(
                f"{self.path}: SHA-256 is {digest}; expected {self.sha256}"
            )
        return content


def list_tables() -> Iterator[Source]:
    datasets = {one.path.name: one
                for one in public_data.select("corpus/tables", "corpus/more-tables")}
    with Path(__file__).with_name("manifest.csv").open(newline="") as file:
        for row in csv.DictReader(file):
            dataset = datasets[f"{row['name']}.csv.xz"]
            yield Source(
                row["name"],
                row["split"],
                DELIMITERS[row["delimiter"]],
                int(row["header_lines"]),
                dataset.path,
                dataset.sha256,
            )


def read_arrays(bits: int) -> Iterator[tuple[str, list[Array]]]:
    """The name of each set and its arrays of rows by channels."""
    for name, files in groupby(public_data.list_arrays(), lambda file: file[0]):
        yield name, [
            np.frombuffer(lzma.decompress(path.read_bytes()), "<f8")
            .astype(f"float{bits}").reshape(-1, width)
            for _, path, width in files
        ]
