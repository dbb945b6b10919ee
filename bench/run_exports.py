#!/usr/bin/env python3
"""run_exports.py: compares QRES with xz -9e on exports of instruments and loggers.

Usage: run_exports.py QRES [DIRECTORY]

Compresses every file in DIRECTORY (default: corpus/exports in the datasets of
fetch_data.py), checks that it is restored byte for byte, and prints the sizes and the
detected layout. Fails if a file of more than 5 KB is larger than with xz. If the
dataset is missing, nothing is measured and the exit code is 77.
"""

import json
import lzma
import subprocess
import sys
import tempfile
from pathlib import Path

import public_data

SIZE_MIN = 5000


def run(*words: str | Path) -> bytes:
    return subprocess.run(words, check=True, stdout=subprocess.PIPE).stdout


def measure(qres: str, path: Path, stored: Path) -> bool:
    """Prints one row of the report. Returns whether the file meets the target."""
    text = path.read_bytes()
    run(qres, "compress", "-q", "-f", path, "-o", stored)
    if run(qres, "decompress", "-q", stored, "-o", "-") != text:
        raise SystemExit(f"{path.name}: restored file differs from the input")
    info = json.loads(run(qres, "info", "--json", stored))[0]
    size = stored.stat().st_size
    xz_size = len(lzma.compress(text, preset=9 | lzma.PRESET_EXTREME))
    print(f"| {path.name} | {len(text):,} | {info['rows']:,} | "
          f"{info['header_line'] or 'none'} | {size:,} | {xz_size:,} |")
    return size <= xz_size or len(text) <= SIZE_MIN


def main() -> int:
    if len(sys.argv) not in (2, 3):
        raise SystemExit(__doc__)
    directory = (Path(sys.argv[2]) if sys.argv[2:]
                 else public_data.require("corpus/exports"))
    if not directory.is_dir():
        raise SystemExit(f"{directory}: not a directory")
    print("| File | Bytes | Rows | Header line | QRES | xz -9e |")
    print("|---|---:|---:|---:|---:|---:|")
    with tempfile.TemporaryDirectory() as scratch:
        larger = [path.name for path in sorted(directory.iterdir())
                  if not measure(sys.argv[1], path, Path(scratch) / "table.qres")]
    if larger:
        print(f"\nLarger than with xz: {', '.join(larger)}")
    return 1 if larger else 0


if __name__ == "__main__":
    sys.exit(main())
