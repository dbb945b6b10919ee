#!/usr/bin/env python3
"""train_prior.py: trains the built-in prior on the 18 public datasets.

Usage: train_prior.py QRES TRAIN_PRIOR [--write]

QRES is the qres executable, and TRAIN_PRIOR is the program built from train_prior.c.
Reports whether the result matches spec/prior.txt. --write replaces that file; to
build the new prior in, run tools/make_prior.py and rebuild. run_prior.py measures the
benefit of a prior.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""
import array
import csv
import pathlib
import subprocess
import sys
import tempfile

import public_data

sys.dont_write_bytecode = True
from run_sets import SETS, files_of  # noqa: E402

TREE = pathlib.Path(__file__).parent.parent
SOURCE = TREE / "spec/prior.txt"
HEAD = 12  # bytes of a .qprior file in front of the prior
PARTS = (("slow zero: context, comparison", 12, 3),
         ("slow class: context and comparison, step", 36, 7),
         ("slow sign: sign before, the one before it", 3, 3),
         ("mantissa: class, node", 6, 3),
         ("quick zero: size, lean", 9, 3),
         ("quick class: size, step", 9, 7),
         ("quick sign: sign before, lean", 3, 3))


def text(prior):
    lines = [f"# The shipped prior (format.md 5.11): {len(prior)} bytes, "
             "written by bench/train_prior.py."]
    at = 0
    for name, rows, width in PARTS:
        lines.append(f"# {name} [{rows}][{width}]")
        for _ in range(rows):
            lines.append(prior[at:at + width].hex(" "))
            at += width
    assert at == len(prior)
    return "\n".join(lines) + "\n"


def to_floats(file, raw):
    """A CSV as interleaved binary32, nothing as NaN; returns the columns."""
    with open(file, newline="") as source:
        rows = list(csv.reader(source))[1:]
    cells = array.array("f", (float("nan" if cell in ("", "NA") else cell)
                              for row in rows for cell in row))
    if sys.byteorder == "big":
        cells.byteswap()
    pathlib.Path(raw).write_bytes(cells.tobytes())
    return len(rows[0])


def compress(qres, data, folder):
    """As the command does, with what it finds in the columns."""
    words = []
    for name in SETS:
        words += ["--", name]
        for file in files_of(data, name):
            raw = f"{folder}/{name}.{file.stem}.raw"
            columns = to_floats(file, raw)
            subprocess.run([qres, "compress", "-q", "--type",
                            "f32le", "--channels", str(columns), "-o",
                            raw + ".qres", raw], check=True)
            words.append(raw + ".qres")
    return words[1:]


def main():
    words = [a for a in sys.argv[1:] if a != "--write"]
    if len(words) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    data = public_data.require("data")
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([words[1], folder, *compress(words[0], data, folder)],
                       check=True)
        found = text(pathlib.Path(folder, "all.qprior").read_bytes()[HEAD:-4])
    if "--write" in sys.argv:
        SOURCE.write_text(found)
    print("spec/prior.txt matches the trained prior"
          if SOURCE.read_text() == found
          else "spec/prior.txt differs from the trained prior; --write replaces it")
    return SOURCE.read_text() != found


if __name__ == "__main__":
    sys.exit(main())
