"""public_data.py: lists and finds the datasets of the benchmarks.

fetch_data.py writes them, and public_sets/README.md describes their manifest.
`public_data.py PROGRAM NAME...` runs a compiled benchmark on files of the datasets.
"""

import csv
import os
import sys
from pathlib import Path, PurePosixPath
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
ROOT = Path(os.environ.get("QRES_DATA") or HERE.parent / "build/datasets").resolve()
MANUAL = "docs/concepts/benchmarks.md#datasets"
HEADLINE_SETS = ("jena_2016h1", "etth1", "household", "beijing_pm25", "airquality_uci",
                 "daphnet_acc", "mitbih_100", "motestrain", "ecg5000")
ALIASES = {"readme": ("corpus/tables", "corpus/large", "corpus/arrays",
                      *(f"data/{name}.csv" for name in HEADLINE_SETS))}


class Dataset(NamedTuple):
    name: str
    source: str
    files: str
    conversion: str
    source_sha256: str
    converted_sha256: str

    @property
    def path(self) -> Path:
        return ROOT / self.name

    @property
    def sha256(self) -> str:
        return self.converted_sha256 or self.source_sha256


def read_manifest(name: str) -> list[dict[str, str]]:
    with (HERE / "public_sets" / name).open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def select(*names: str) -> list[Dataset]:
    """The datasets that have these names or aliases, or are in these directories."""
    paths = [path for name in names for path in ALIASES.get(name, [name])]
    return [Dataset(**row) for row in read_manifest("datasets.csv")
            if any(map(PurePosixPath(row["name"]).is_relative_to, paths))]


def list_arrays() -> list[tuple[str, Path, int]]:
    """The set, file and column count of each array. A set can have several files."""
    return [(one.path.name.split(".")[0], one.path, int(one.conversion.split()[-1]))
            for one in select("corpus/arrays")]


def is_present(*names: str) -> bool:
    """Checks that the datasets are complete, and prints how to get missing ones."""
    missing = [name for name in names
               if not all(one.path.exists() for one in select(name))]
    manual = [name for name in names if not select(name) and not (ROOT / name).exists()]
    if missing:
        print(f"SKIPPED: data is missing from {ROOT}; set QRES_DATA, "
              f"or run bench/fetch_data.py {' '.join(missing)}", file=sys.stderr)
    for name in manual:
        print(f"SKIPPED: {ROOT / name} is missing and has no automatic download; "
              f"see {MANUAL}", file=sys.stderr)
    return not missing and not manual


def require(name: str, *others: str) -> Path:
    """Returns the path of `name`. Exits with code 77 if any dataset is missing."""
    if not is_present(name, *others):
        sys.exit(77)
    return ROOT / name


if __name__ == "__main__":
    os.execv(sys.argv[1], [sys.argv[1], *(str(require(one)) for one in sys.argv[2:])])
