#!/usr/bin/env python3
"""boundaries.py: tables whose sizes straddle the structural boundaries.

Usage: boundaries.py QRES LIBRARY_CLIENT ROUNDS [FIRST_SEED]

Each round tries every level. A table is split into files that end one row
before, at or after a boundary, and is then compressed, appended to, joined and
read in ranges, with the command and with the C library. Every 16th seed uses the
default row group of each level, the others use smaller ones. Prints TAP.
"""

import subprocess
import sys
import tempfile
from datetime import datetime, timedelta
from itertools import accumulate, pairwise
from pathlib import Path
from random import Random

QRES, CLIENT = (str(Path(word).resolve()) for word in sys.argv[1:3])
DEFAULT_GROUPS = {"fast": 16384, "edge": 16384, "best": 65536, "archive": 65536}
# A page holds one column of a row group. Level archive changes its coder at
# 768 rows and fits its weights to 2,048; 4,096 rows exceed the 64 KiB of text
# from which the format is detected.
SMALL_GROUPS = (1, 2, 64, 768, 1024, 2048, 4096)
HEADER = "time,id,value"
START = datetime(2025, 1, 1)


def run(folder, *words):
    done = subprocess.run([str(word) for word in words], cwd=folder, text=True,
                          capture_output=True, check=False)
    assert done.returncode == 0, (words[1:], done.stderr)
    return done.stdout.splitlines()


def time_of(row):
    return (START + timedelta(minutes=row)).isoformat()


def make_rows(rng, count):
    level, rows = rng.randrange(-3000, 3000), []
    for row in range(count):
        level += rng.randrange(-40, 41)
        cell = "" if rng.random() < 0.01 else f"{level / 100:.2f}"
        rows.append(f"{time_of(row)},{row},{cell}")
    return rows


def draw_sizes(rng, group, is_default):
    """The rows of each file."""
    if is_default:
        return [group + 1, rng.choice((1, 2))]
    sizes = [rng.choice((1, 2)) * group + step for step in (-1, 0, 1)]
    rng.shuffle(sizes)
    return [max(size, 1) for size in [*sizes, 1]]


def draw_ranges(rng, sizes, group):
    """Ranges that begin or end next to the edge of a row group or a file."""
    total, starts = sum(sizes), [0, *accumulate(sizes)]
    edges = {edge for a, b in pairwise(starts) for edge in range(a, b, group)}
    edges |= set(range(0, total, group)) | {total}
    rows = sorted({min(max(edge + step, 0), total)
                   for edge in edges for step in (-1, 0, 1)})
    for _ in range(3):
        first = rng.randrange(len(rows) - 1)
        yield rows[first], rows[min(first + rng.randint(1, 4), len(rows) - 1)]


def expect(found, wanted, what, bound=0.0):
    assert len(found) == len(wanted), f"{what}: {len(found)} of {len(wanted)} rows"
    for row, other in zip(found, wanted, strict=True):
        if row != other:
            (key, a), (other_key, b) = row.rsplit(",", 1), other.rsplit(",", 1)
            assert key == other_key and a and b, (what, row, other)
            assert abs(float(a) - float(b)) <= bound > 0, (what, row, other)


def check_file(folder, name, rows, ranges, bound):
    expect(run(folder, QRES, "decompress", "-q", name, "-o", "-"),
           [HEADER, *rows], name, bound)
    for number, (first, end) in enumerate(ranges):
        choice = (("--rows", f"{first}:{end}") if number % 2 == 0 else
                  ("--from", time_of(first), "--to", time_of(end)))
        expect(run(folder, QRES, "cat", "-q", name, *choice),
               [HEADER, *rows[first:end]], f"{name} {choice}", bound)


def try_command(folder, rng, level, group, sizes):
    rows = make_rows(rng, sum(sizes))
    names = [f"{number}.csv" for number in range(len(sizes))]
    for name, (a, b) in zip(names, pairwise([0, *accumulate(sizes)]), strict=True):
        (folder / name).write_text("\n".join([HEADER, *rows[a:b], ""]))
    options = ["-q", "--level", level]
    if group != DEFAULT_GROUPS[level]:
        options += ["--group", group]
    bounds = [0.0, rng.choice((0.01, 0.05, 0.1, 0.25))]
    rng.shuffle(bounds)
    first, second = ([*options, "--threads", rng.randint(1, 2),
                      *(["--max-error", f"value={bound}"] if bound else [])]
                     for bound in bounds)
    run(folder, QRES, "compress", *first, names[0], "-o", "appended.qres")
    for name in names[1:]:
        run(folder, QRES, "append", *options, *rng.choice(([], ["--join"])),
            "appended.qres", name)
    run(folder, QRES, "compress", *second, "--join", *names, "-o", "joined.qres")
    for name, bound in zip(("appended.qres", "joined.qres"), bounds, strict=True):
        check_file(folder, name, rows, draw_ranges(rng, sizes, group), bound)


def try_library(folder, rng, level, group, sizes):
    total = sum(sizes)
    mode = rng.choice(("append", "replace"))
    run(folder, CLIENT, mode, "pushed.qres", level, 0, 0, *sizes)
    run(folder, CLIENT, "append", "pushed.qres", level, 0, total, 1, 1)
    for first, end in [(0, total + 2), *draw_ranges(rng, [*sizes, 2], group)]:
        batch = rng.choice((0, max(group - 1, 1), group, group + 1))
        found = run(folder, CLIENT, "read", "pushed.qres", first, end, batch,
                    rng.randint(0, 1))
        assert found == list(map(str, range(first, end))), (mode, first, end, batch)


def main():
    first = int(sys.argv[4]) if len(sys.argv) > 4 else 0
    number = failed = 0
    for seed in range(first, first + int(sys.argv[3])):
        for index, level in enumerate(DEFAULT_GROUPS):
            rng = Random(f"{seed} {level}")
            group = (DEFAULT_GROUPS[level] if seed % 16 == 0 else
                     SMALL_GROUPS[(seed + 2 * index) % len(SMALL_GROUPS)])
            sizes = draw_sizes(rng, group, seed % 16 == 0)
            for attempt in (try_command, try_library):
                number += 1
                name = f"seed {seed}, {attempt.__name__[4:]}, {level}, rows {sizes}"
                try:
                    with tempfile.TemporaryDirectory() as folder:
                        attempt(Path(folder), rng, level, group, sizes)
                    print(f"ok {number} - {name}", flush=True)
                except AssertionError as error:
                    failed += 1
                    print(f"# {error}\nnot ok {number} - {name}", flush=True)
    print(f"1..{number}")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
