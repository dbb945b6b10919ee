#!/usr/bin/env python3
"""error_bounds.py: abs(restored - original) <= bound, evaluated in float64.

Usage: error_bounds.py QRES ROUNDS [FIRST_SEED]

Tries tables in each number format, raw samples and streams, with bounds that
are whole multiples of the last digit and bounds near the precision of the
values. Prints TAP.
"""

import os
import struct
import subprocess
import sys
import tempfile
from array import array
from pathlib import Path
from random import Random

QRES = str(Path(sys.argv[1]).resolve())
ROWS = 600


def narrow(value):
    return struct.unpack("f", struct.pack("f", value))[0]


def shortest32(value):
    texts = (f"{narrow(value):.{digits}g}" for digits in range(6, 10))
    return next(text for text in texts if narrow(float(text)) == narrow(value))


FORMATS = {
    "two decimals": lambda x: f"{x:.2f}",
    "one decimal": lambda x: f"{x:.1f}",
    "no trailing zeros": lambda x: repr(round(x, 3)),
    "integer": lambda x: str(round(x * 10)),
    "beyond 2^53": lambda x: str(2**58 + round(x * 1000)),
    "seven digits": lambda x: f"{x:.7g}",
    "scientific": lambda x: f"{x:.4e}",
    "18 digits": lambda x: f"{x:.18e}",
    "float32": shortest32,
    "float32 with 8 digits": lambda x: f"{narrow(x):.8g}",
    "widened float32": lambda x: repr(narrow(x)),
    "float64": repr,
    "product": lambda x: repr(round(x * 100) * 0.01),
    "sum": lambda x: repr(round(x, 2) + 273.15),
}
BOUNDS = (0.01, 0.05, 0.1, 0.3, 0.5, 1.0, 100.0, 1e-4, 0.0100000001)
SAMPLES = {"f32le": "f", "f64le": "d", "i64": "q", "u64": "Q", "i16": "h"}


def run(folder, *words, env=None):
    done = subprocess.run([QRES, *map(str, words)], cwd=folder, env=env,
                          capture_output=True, check=False)
    assert done.returncode == 0, (words, done.stderr)
    return done.stdout


def walk(rng):
    level = rng.choice((0, 20, 1000, -70000, 3e6))
    return [level := level + rng.gauss(0, 1) for _ in range(ROWS)]


def check(found, wanted, bound, what):
    """Returns the number of values that changed."""
    for a, b in zip(found, wanted, strict=True):
        assert abs(float(a) - float(b)) <= bound, f"{what}: {b} became {a}, {bound=}"
    return sum(a != b for a, b in zip(found, wanted, strict=True))


def columns_of(text, skip=0):
    rows = [line.split(",")[skip:] for line in text.decode().splitlines()[1:]]
    return list(zip(*rows, strict=True))


def write_table(path, columns):
    rows = [[f"v{i}" for i in range(len(columns))], *zip(*columns, strict=True)]
    path.write_text("".join(",".join(row) + "\n" for row in rows))


def try_table(folder, rng):
    columns = [list(map(spell, walk(rng))) for spell in FORMATS.values()]
    write_table(folder / "a.csv", columns)
    changed = 0
    for bound in BOUNDS:
        run(folder, "compress", "-qf", "--max-error", bound, "--group", 256, "a.csv")
        found = columns_of(run(folder, "decompress", "-q", "a.qres", "-o", "-"))
        for name, a, b in zip(FORMATS, found, columns, strict=True):
            changed += check(a, b, bound, name)
    assert changed > ROWS * len(FORMATS), "hardly anything was rounded"


def try_relative(folder, rng):
    """The range of 99 % of the values is 10, so the bound is 0.05."""
    low = rng.randrange(-5000, 5000)
    cells = [low] * 9 + [low + 1000] * 9 + [
        low + rng.randrange(1000) for _ in range(ROWS)]
    column = [f"{cell / 100:.2f}" for cell in cells]
    write_table(folder / "a.csv", [column])
    run(folder, "compress", "-q", "--max-error-rel", 0.005, "a.csv")
    run(folder, "append", "-qf", "a.qres", "a.csv")
    [found] = columns_of(run(folder, "decompress", "-q", "a.qres", "-o", "-"))
    bound = 0.005 * (float(column[9]) - float(column[0]))
    assert check(found[:len(column)], column, bound, "relative") > 0
    assert list(found[len(column):]) == column, "appended rows must stay exact"
    assert b'"bound"' in run(folder, "info", "--json", "a.qres")


def try_samples(folder, rng):
    for name, code in SAMPLES.items():
        values = array(code, [
            round(x, 2) if code in "fd" else round(x * 50) % 30000 if code == "h"
            else 2**58 + round(x * 1000) for x in walk(rng)])
        (folder / "a.raw").write_bytes(values.tobytes())
        for bound in (0.05, 0.5) if code in "fd" else (3, 100, 1000):
            run(folder, "compress", "-qf", "--type", name, "--max-error", bound,
                "a.raw")
            found = run(folder, "decompress", "-q", "a.qres", "-o", "-")
            check(array(code, found), values, bound, name)


def try_stream(folder, rng):
    columns = [[f"{x % 900:.{places}f}" for x in walk(rng)] for places in (0, 1, 2)]
    write_table(folder / "a.csv", columns)
    for view in ("f32", "f64"):
        for bound in (0.05, 0.3, 2):
            options = ("a.csv", "--view", view, "--bound", bound)
            run(folder, "stream", "send", *options, "-f", "-o", "a.qst")
            text = run(folder, "stream", "receive", "a.qst", "-o", "-")
            for a, b in zip(columns_of(text, 2), columns, strict=True):
                check(a, b, bound, f"stream of {view}")


def try_dirty_heap(folder, _):
    """The bytes must not depend on what glibc's malloc leaves in memory."""
    lines = (Path(__file__).resolve().parents[2] / "samples/jena.csv").read_bytes()
    (folder / "a.csv").write_bytes(b"".join(lines.splitlines(True)[:300]))
    files = {run(folder, "compress", "-q", "--level", "edge", "--max-error", 0.033,
                 "a.csv", "-o", "-", env={**os.environ, "MALLOC_PERTURB_": fill})
             for fill in ("254", "255")}
    assert len(files) == 1, "the file depends on uninitialized memory"


def main():
    first = int(sys.argv[3]) if len(sys.argv) > 3 else 0
    number = failed = 0
    for seed in range(first, first + int(sys.argv[2])):
        for attempt in (try_table, try_relative, try_samples, try_stream,
                        try_dirty_heap):
            number += 1
            name = f"seed {seed}, {attempt.__name__[4:]}"
            try:
                with tempfile.TemporaryDirectory() as folder:
                    attempt(Path(folder), Random(seed))
                print(f"ok {number} - {name}", flush=True)
            except AssertionError as error:
                failed += 1
                print(f"# {error}\nnot ok {number} - {name}", flush=True)
    print(f"1..{number}")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
