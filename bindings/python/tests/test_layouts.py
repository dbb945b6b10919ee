#!/usr/bin/env python3
"""test_layouts.py: repeated header rows and optional last cells in Python.

Usage: test_layouts.py TREE QRES. Prints TAP.
"""

import subprocess
import sys
import tempfile
import warnings
from pathlib import Path

import qres

TREE, QRES = sys.argv[1:3]
sys.path.insert(0, str(Path(TREE, "tests", "support")))
from reader_inputs import run_tap  # noqa: E402


def rows(first, count, pattern):
    return "".join(
        pattern.format(t=f"2025-06-01 {i // 60:02}:{i % 60:02}:00", c=20 + i % 9 / 10,
                       h=50 + i % 7) + "\n" for i in range(first, first + count))


CASES = {
    "reordered": ("time,temp,hum\n" + rows(0, 90, "{t},{c},{h}")
                  + "time,hum,temp\n" + rows(90, 90, "{t},{h},{c}"),
                  "time,temp,hum\n" + rows(0, 180, "{t},{c},{h}")),
    "added": ("time,temp\n" + rows(0, 90, "{t},{c}")
              + "hum,time\n" + rows(90, 90, "{h},{t}"),
              "time,temp,hum\n" + rows(0, 90, "{t},{c},") + rows(90, 90, "{t},,{h}")),
    "few notes": ("time,temp,note\n" + rows(0, 170, "{t},{c}")
                  + rows(170, 3, "{t},{c},open"),
                  "time,temp,note\n" + rows(0, 170, "{t},{c},")
                  + rows(170, 3, "{t},{c},open")),
    "most notes": ("time,temp,note\n" + rows(0, 170, "{t},{c},shut")
                   + rows(170, 3, "{t},{c}"),
                   "time,temp,note\n" + rows(0, 170, "{t},{c},shut")
                   + rows(170, 3, "{t},{c},")),
    "remarks below empty names": (
        "time,temp,,\n" + rows(0, 12, "{t},{c},,see {h}") + rows(12, 160, "{t},{c}"),
        "time,temp,c2,c3\n" + rows(0, 12, "{t},{c},,see {h}")
        + rows(12, 160, "{t},{c},,")),
    "a late remark beyond them": (
        "time,temp,\n" + rows(0, 170, "{t},{c},") + rows(170, 1, "{t},{c},,open"),
        "time,temp,c2,c3\n" + rows(0, 170, "{t},{c},,")
        + rows(170, 1, "{t},{c},,open")),
}


def check_same(folder, text, clean_text):
    path, clean, packed = (folder / name for name in ("x.csv", "clean.csv", "y.qres"))
    path.write_text(text)
    clean.write_text(clean_text)
    subprocess.run([QRES, "compress", "-qf", path, "-o", packed], check=True)
    for source, expected in ((path, clean), (packed, clean),
                             ([path, packed], [clean] * 2)):
        table, frame = qres.open(source), qres.open(expected).to_pandas()
        assert table.to_pandas().equals(frame) and table.shape == frame.shape
    plain = folder / "clean.qres"
    subprocess.run([QRES, "compress", "-qf", clean, "-o", plain], check=True)
    more = qres.open(clean).to_pandas().tail(2).reset_index(drop=True)
    for target in packed, plain:
        qres.append(target, more, force=True)
    assert qres.open(packed).to_pandas().equals(qres.open(plain).to_pandas())


if __name__ == "__main__":
    warnings.simplefilter("error", qres.Notice)
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(run_tap((name, check_same, Path(scratch), *texts)
                         for name, texts in CASES.items()))
