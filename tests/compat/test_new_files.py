#!/usr/bin/env python3
"""test_new_files.py: release 0.5 can read the files that this version writes.

Usage: test_new_files.py QRES [OLD-QRES]. Prints TAP. No file may declare a format
above 1.4. OLD-QRES, the command of 0.5, must also restore the contents of each file;
test_mixed_recorders.py builds it.
"""

import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap

RELEASED = Path(__file__).resolve().parent / "released"
FORMAT_MAX = (1, 4)
LEVELS = ("quick", "edge", "fast", "archive", "best")
# Without the old command, these inputs represent the others.
INPUTS = ("merged.csv", "nested.jsonl", "ordered-f4.npy")


def run(work, *words):
    done = subprocess.run(words, cwd=work, stdin=subprocess.DEVNULL,
                          capture_output=True)
    assert done.returncode == 0, (words, done.stderr)
    return done.stdout


def write_and_check(new, old, work, *words):
    """`words` are the arguments of a command that writes new.qres."""
    run(work, new, *words)
    version = tuple((work / "new.qres").read_bytes()[6:8])
    assert version <= FORMAT_MAX, (words, version)
    if old:
        run(work, old, "verify", "new.qres")
        restore = "decompress", "new.qres", "-o", "-"
        assert run(work, old, *restore) == run(work, new, *restore), words


def compressed(new, old, stored, work):
    run(work, new, "decompress", stored, "-o", stored.stem)
    for level in LEVELS:
        write_and_check(new, old, work, "compress", stored.stem, "--level", level,
                        "-f", "-o", "new.qres")


def modified(new, old, work):
    for name in "merged.csv", "corrected.csv", "added.csv":
        run(work, new, "decompress", RELEASED / f"0.5/stored/files/{name}.qres",
            "-o", name)
    for line in ("compress merged.csv --max-error 0.25 -o new.qres",
                 "compress --join merged.csv corrected.csv --time time -f -o new.qres",
                 "append new.qres merged.csv",
                 "merge new.qres --sort --unique",
                 "merge new.qres --delete --to 2026-01-01T02:00",
                 "append new.qres added.csv --add-columns"):
        write_and_check(new, old, work, *line.split())


def typed(new, old, work):
    for name in "arrow", "pandas":
        stored = RELEASED / f"0.4/stored/python/{name}-3.qres"
        shutil.copyfile(stored, work / "new.qres")
        write_and_check(new, old, work, "merge", "new.qres", stored)


def short_record(new, old, work):
    """Earlier releases ignore such a schema record, and infer the same types."""
    header = "time" + "".join(f",c{i}" for i in range(60))
    rows = (f"2026-01-01 {i // 60:02}:{i % 60:02}" + f',{i},{i}.5 kW,"{i:03}"' * 20
            for i in range(300))
    (work / "wide.csv").write_text("\n".join([header, *rows]))
    write_and_check(new, old, work, "compress", "wide.csv", "-o", "new.qres")
    assert b"schema\n\0" in (work / "new.qres").read_bytes()
    if old:
        read = "cat", "--jsonl", "--from", "2026-01-01T02:00", "new.qres"
        assert run(work, old, *read) == run(work, new, *read)


def list_cases(new, old=None):
    inputs = [RELEASED / f"0.5/stored/files/{name}.qres" for name in INPUTS]
    if old:
        inputs = [path for path in sorted(inputs[0].parent.glob("*.*.qres"))
                  if "prior" not in path.name]
    return [*((path.stem, partial(compressed, new, old, path)) for path in inputs),
            *((case.__name__, partial(case, new, old))
              for case in (modified, typed, short_record))]


if __name__ == "__main__":
    sys.exit(tap.run(list_cases(*(Path(word).resolve() for word in sys.argv[1:3])),
                     fixture=tap.temporary_directory))
