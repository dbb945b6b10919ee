"""corpus_files.py: finds and verifies the tables of manifest.csv, and reads arrays.

A table is the first `bytes` bytes of `path` in the GitHub repository at `commit`,
stored as SPLIT/NAME.csv.xz. Tables without a path are in the corpus's tables/.
Among the tables with a path, the 16 whose names have the lowest SHA-256 are held out.
"""

import csv
import hashlib
import json
import lzma
from collections.abc import Iterator
from dataclasses import dataclass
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
    corpus = public_data.ROOT / "corpus"
    with Path(__file__).with_name("manifest.csv").open(newline="") as file:
        for row in csv.DictReader(file):
            directory = corpus / ("more-tables" if row["path"] else "tables")
            yield Source(
                row["name"],
                row["split"],
                DELIMITERS[row["delimiter"]],
                int(row["header_lines"]),
                directory / f"{row['name']}.csv.xz",
                row["sha256"],
            )


def read_arrays(directory: Path, bits: int) -> Iterator[tuple[str, list[Array]]]:
    """The name of each set and its arrays of rows by channels."""
    for entry in json.loads((directory / "index.json").read_text()):
        arrays = []
        for file in entry["files"]:
            with lzma.open(directory / f"{file['file']}.f{bits}.xz") as stream:
                values = np.frombuffer(stream.read(), f"<f{bits // 8}")
            arrays.append(values.reshape(-1, file["channels"]))
        yield entry["set"], arrays
