#!/usr/bin/env python3
"""record_inference.py: records what qres infers from each text file.

Prints the header row, columns, types, timestamps and warnings of each file, and
a checksum of its rows: after compressing it, after appending it to itself, and
after joining it with a copy. To check a change to the inference rules, compare
the output of two builds with diff.
"""

import argparse
import hashlib
import json
import lzma
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

SUFFIXES = {".csv", ".tsv", ".txt", ".dat", ".log", ".epw", ".json", ".jsonl"}
# Sizes and encodings are left out, because they change with the compressor.
TABLE_KEYS = ("origin", "encoding", "rows", "header_line", "lines_above_rows",
              "time", "preamble")
COLUMN_KEYS = ("name", "meaning", "unit", "spelled")


def read_start(path: Path, limit: int) -> bytes:
    """The complete lines among the first `limit` bytes; -1 reads all."""
    with lzma.open(path) if path.suffix == ".xz" else path.open("rb") as file:
        text = file.read(limit)
    return text[:text.rfind(b"\n") + 1] if len(text) == limit else text


def record(qres: Path, directory: Path, *command: str) -> Iterator[str]:
    """Runs a command that writes t.qres, and describes that file."""
    outputs = []
    for words in (command, ("info", "--json", "t.qres"),
                  ("cat", "--jsonl", "t.qres")):
        done = subprocess.run([str(qres), *words], cwd=directory, check=False,
                              capture_output=True)
        yield from done.stderr.decode(errors="replace").splitlines()
        if done.returncode != 0:
            yield f"{words[0]} exits with {done.returncode}"
            return
        outputs.append(done.stdout)
    table = json.loads(outputs[1])[0]
    yield json.dumps({key: table.get(key) for key in TABLE_KEYS})
    for column in table["columns"]:
        yield json.dumps([column.get(key) for key in COLUMN_KEYS])
    yield "rows " + hashlib.sha256(outputs[2]).hexdigest()[:16]


def record_file(qres: Path, text: bytes, suffix: str) -> Iterator[str]:
    first, second = "a" + suffix, "b" + suffix
    compress = ("compress", "-q", "-f", "--level", "quick", "-o", "t.qres")
    steps = {"compress": (*compress, first),
             "append": ("append", "-qf", "t.qres", second),
             "join": (*compress, "--join", first, second)}
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, first).write_bytes(text)
        Path(directory, second).write_bytes(text)
        for step, command in steps.items():
            for line in record(qres, Path(directory), *command):
                yield f"{step}: {line}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("qres", type=Path, help="the program to run")
    parser.add_argument("directories", type=Path, nargs="+")
    parser.add_argument("--bytes", type=int, default=-1,
                        help="read at most this much of each file")
    options = parser.parse_args()
    for directory in options.directories:
        if not directory.is_dir():
            parser.error(f"{directory} is not a directory")
        for path in sorted(directory.rglob("*")):
            suffix = Path(path.name.lower().removesuffix(".xz")).suffix
            if suffix in SUFFIXES and path.is_file():
                text = read_start(path, options.bytes)
                for line in record_file(options.qres.resolve(), text, suffix):
                    print(f"{path.relative_to(directory.parent)}: {line}")


if __name__ == "__main__":
    main()
