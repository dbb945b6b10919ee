"""public_data.py: finds the datasets of the benchmarks, which fetch_data.py writes.

`public_data.py PROGRAM NAME...` runs a compiled benchmark on files of the datasets.
"""

import os
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = Path(os.environ.get("QRES_DATA") or HERE.parent / "build/datasets").resolve()


def is_present(*names: str) -> bool:
    """Checks files or directories of ROOT, and prints how to get the missing ones."""
    missing = " ".join(name for name in names if not (ROOT / name).exists())
    if missing:
        print(f"SKIPPED: data is missing from {ROOT}; set QRES_DATA, "
              f"or run bench/fetch_data.py {missing}", file=sys.stderr)
    return not missing


def require(name: str, *others: str) -> Path:
    """Returns the path of `name`. Exits with code 77 if any dataset is missing."""
    if not is_present(name, *others):
        sys.exit(77)
    return ROOT / name


if __name__ == "__main__":
    os.execv(sys.argv[1], [sys.argv[1], *map(require, sys.argv[2:])])
