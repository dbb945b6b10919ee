#!/usr/bin/env python3
"""recorded_schemas.py: a recorded schema equals inference on the file.

Usage: recorded_schemas.py CLIENT COUNT [FOLDER...]. CLIENT is record_client.
It gets COUNT seeded tables of table_source.py with their appends, COUNT tables
with difficult timestamps, COUNT tables whose row times need an extended format,
and each file in the folders. Prints TAP.
"""

import subprocess
import sys
import tempfile
from collections import Counter
from datetime import datetime, timedelta
from pathlib import Path
from random import Random

from table_source import draw_table

DATES = ("%Y-%m-%d", "%d/%m/%Y", "%m/%d/%Y", "%d.%m.%y", "%Y%m%d", "%d %b %Y")
CLOCKS = (" %H:%M:%S", " %H:%M", " %I:%M:%S %p", ",%H:%M:%S", "")
ZONES = ("", "", "", "Z", "+02:00", "-03:30")
SLIPS = ("", "NA", "ERR", "9999-12-31 00:00:00", "2031-01-01T00:00:00+01:00")
# The name of a column beside the date, the minutes between rows, and its cells.
COUNTED_CLOCKS = (
    ("hour", 60, lambda time: time.hour + 1),
    ("hour", 15, lambda time: time.hour + time.minute / 60),
    ("period", 30, lambda time: 2 * time.hour + time.minute // 30 + 1),
    ("time", 15, lambda time: f"{time:%H.%M}"))


def draw_timestamps(rng, rows):
    """Often ambiguous at first; zone and range may change in late rows."""
    time = datetime(2025, rng.choice((1, 3, 6)), rng.choice((1, 3, 11, 28)))
    step = timedelta(seconds=rng.choice((1, 60, 600, 3600, -60, 86400)))
    form = rng.choice(DATES) + rng.choice(CLOCKS)
    zones = [rng.choice(ZONES)] * 2 if form.endswith("S") else [""] * 2
    if zones[0] and rng.random() < 0.5:
        zones[1] = "+01:00"
    change = rng.randrange(rows)
    cells = [(time + step * row).strftime(form) + zones[row > change]
             for row in range(rows)]
    for _ in range(rng.choice((0, 0, 1, 3))):
        cells[rng.randrange(rows)] = rng.choice(SLIPS) + "," * form.count(",")
    return cells, form


def draw_timed_table(rng, ends):
    columns = [draw_timestamps(rng, ends[-1])
               for _ in range(rng.choice((1, 1, 2, 3)))]
    names = [f"day{i},clock{i}" if "," in form else f"time{i}"
             for i, (_, form) in enumerate(columns)]
    head = ",".join([*names, "value"]) + "\n"
    rows = [",".join(cells) + f",{row % 97}\n" for row, cells
            in enumerate(zip(*(cells for cells, _ in columns), strict=True))]
    given = ["-", "-"]
    if rng.random() < 0.15:
        given[0] = names[-1]
    if rng.random() < 0.15:
        given[1] = columns[-1][1].replace(",", " ")
    return [(head + "".join(rows[start:end])).encode()
            for start, end in zip([0, *ends[:-1]], ends, strict=True)], given


def draw_counted_table(rng, ends):
    name, minutes, clock = rng.choice(COUNTED_CLOCKS)
    start = datetime(2025, rng.choice((1, 6)), rng.choice((1, 11, 28)))
    form = rng.choice(DATES)
    head = f"date,{name},value\n"
    times = [start + timedelta(minutes=minutes * row) for row in range(ends[-1])]
    rows = [f"{time:{form}},{clock(time)},{row % 97}\n"
            for row, time in enumerate(times)]
    given = [rng.choice(("-", "-", f"date,{name}")), "-"]
    return [(head + "".join(rows[first:end])).encode()
            for first, end in zip([0, *ends[:-1]], ends, strict=True)], given


def draw_case(seed, draw_times):
    rng = Random(seed)
    ends = [rng.randrange(30, 900)]
    for _ in range(rng.choice((0, 1, 2))):
        ends.append(ends[-1] + rng.randrange(1, 400))
    options = [rng.choice(("0", "16", "64", "256")), rng.choice("1112")]
    if draw_times:
        parts, given = draw_times(rng, ends)
        return [*options, "-", *given], parts
    bound = rng.choice(("-",) * 8 + ("0.5", "100"))
    table = draw_table(rng, rng.choice((1, 2, 3, 6, 12)), ends, False)
    return [*options, bound, "-", "-"], table.parts


def cases(count, folders):
    for seed in range(2 * count):
        yield f"seed {seed}", *draw_case(seed, draw_timed_table if seed % 2 else None)
    for seed in range(2 * count, 3 * count):
        yield f"seed {seed}", *draw_case(seed, draw_counted_table)
    for path in sorted(p for f in folders for p in Path(f).iterdir()):
        for group in "0", "7":
            yield str(path), [group, "1", "-", "-", "-"], [path.read_bytes()]


def main():
    client, count = sys.argv[1], int(sys.argv[2])
    first, later, wrong = Counter(), Counter(), 0
    with tempfile.TemporaryDirectory() as folder:
        for name, options, parts in cases(count, sys.argv[3:]):
            paths = [Path(folder, f"{i}.csv") for i in range(len(parts))]
            for path, part in zip(paths, parts, strict=True):
                path.write_bytes(part)
            done = subprocess.run(
                [client, Path(folder, "out.qres"), *options, *paths],
                capture_output=True, text=True, errors="replace", check=False)
            words = done.stdout.split()
            if done.returncode != 0:
                print(f"# {name} {options}: {done.stdout!r} {done.stderr!r}")
                wrong += 1
            elif name.startswith("seed"):
                first.update(words[:1])
                later.update(words[1:])
    results = (
        (wrong == 0, f"{wrong} tables differ from inference"),
        (first["inferred"] == 0 and first["recorded"] > count,
         f"new files have a record: {dict(first)}"),
        (later["recorded"] > later["inferred"],
         f"most appends continue it: {dict(later)}"))
    for number, (holds, text) in enumerate(results, 1):
        print(f"{'ok' if holds else 'not ok'} {number} - {text}")
    print(f"1..{len(results)}")
    return not all(holds for holds, _ in results)


sys.exit(main())
