#!/usr/bin/env python3
"""structured_tables.py: transformed pages on structured tables and near misses.

Usage: structured_tables.py QRES. Prints TAP.
"""
import re
import struct
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from itertools import accumulate
from pathlib import Path
from random import Random

ROWS = 1200
STEP_NAMES = ("symbols", "partition", "key", "period", "decimal", "grid", "formula",
              "divide", "dictionary", "runs", "matches", "delta", "wrap")
Table = dict[str, list[str]]


def walk(rng: Random, step: int) -> list[int]:
    return list(accumulate(rng.randint(-step, step) for _ in range(ROWS)))


def draw_series(rng: Random) -> Table:
    walks = [[x + 7919 * k**3 for x in walk(rng, 2)] for k in range(7)]
    keys = rng.choices(range(7), k=ROWS)
    return {
        "key": [f"{k}" for k in keys],
        "keyed": [f"{walks[k][i]}" for i, k in enumerate(keys)],
        "period": [f"{walks[i % 7][i // 7]}" for i in range(ROWS)],
        "modes": [f"{x if rng.random() < 0.7 else -99999}" for x in walk(rng, 40)],
    }


def draw_numbers(rng: Random) -> Table:
    return {
        "grid": [f"{k * 0.0488281 + 3.217:.5f}" for k in walk(rng, 30)],
        "float32": [f"{struct.unpack('f', struct.pack('f', k / 100))[0]}"
                    for k in walk(rng, 30)],
        "digits": [f"{float(f'{10**rng.uniform(3, 9):.3g}'):.0f}" for _ in range(ROWS)],
        "remainders": [f"{k * 1000 + rng.choice((0, 1, 7))}" for k in walk(rng, 90)],
        "wrap": [f"{(i * 1371 + k) % 3600}" for i, k in enumerate(walk(rng, 2))],
        "floats": [f"{(k * 37 + 5) / 100:.18e}" for k in walk(rng, 30)],
    }


def draw_formulas(rng: Random) -> Table:
    a, b = walk(rng, 900), walk(rng, 700)
    return {
        "a": [f"{x}" for x in a],
        "b": [f"{x}" for x in b],
        "product": [f"{x * b[i] / 977:.1f}" for i, x in enumerate(a)],
        "integral": [f"{x}" for x in accumulate(a)],
    }


def draw_repeats(rng: Random) -> Table:
    levels = [rng.getrandbits(30) for _ in range(ROWS)]
    changes = accumulate(rng.random() < 0.05 for _ in range(ROWS))
    steps = accumulate(rng.choices(levels[:4], k=ROWS))
    return {
        "dictionary": [f"{levels[k % 40]}" for k in walk(rng, 1)],
        "runs": [f"{levels[k]}" for k in changes],
        "matches": [f"{x}" for x in accumulate(levels[i % 271] for i in range(ROWS))],
        "delta": [f"{x}" for x in steps],
        "symbols": [f"{k * k % 13}" for k in walk(rng, 1)],
    }


def make_tables() -> Iterator[tuple[str, list[str], bytes]]:
    """Each table exactly, then with nulls, -0.0 and misplaced values."""
    for draw in (draw_series, draw_numbers, draw_formulas, draw_repeats):
        for share in (0, 0.02):
            rng = Random(1)
            table = draw(rng)
            lines = [",".join(["time", *table])]
            for i in range(ROWS):
                cells = [rng.choice(("", "-0.0", rng.choice(column)))
                         if rng.random() < share else column[i]
                         for column in table.values()]
                time = f"2024-01-01T{i // 60:02}:{i % 60:02}:00"
                lines.append(",".join([time, *cells]))
            yield f"{draw.__name__} {share}", list(table), "\n".join(lines).encode()


def qres(command: str, *paths: Path) -> bytes:
    return subprocess.check_output([sys.argv[1], *command.split(), *paths])


def run_cases(directory: Path) -> Iterator[tuple[str, bool]]:
    source, path = directory / "t.csv", directory / "t.qres"
    steps = ""
    for name, columns, text in make_tables():
        source.write_bytes(text)
        qres("compress -q -f --level 0", source)
        yield f"{name}: no transforms at level 0", path.read_bytes()[6:8] <= b"\1\2"
        queries = [f"cat --columns {column}" for column in columns]
        queries.append("cat --from 2024-01-01T07:00:00 --to 2024-01-01T11:00:00")
        expected = [qres(query, path) for query in queries]
        for options in ("--level 1", "--level 2", "--level 3", "--group 450"):
            label = f"{name} {options}"
            qres(f"compress -q -f {options}", source)
            yield f"{label}: restored", qres("decompress -q -o -", path) == text
            yield f"{label}: threads", path.read_bytes() == qres(
                f"compress -q --threads 2 {options} -o -", source)
            yield f"{label}: cat", expected == [qres(query, path) for query in queries]
            steps += "".join(re.findall("transforms: .*", qres("info", path).decode()))
    for step in STEP_NAMES:
        yield f"info names {step}", step in steps


def main() -> int:
    with tempfile.TemporaryDirectory() as directory:
        cases = list(run_cases(Path(directory)))
    print(f"1..{len(cases)}")
    for number, (name, passed) in enumerate(cases, 1):
        print(f"{'ok' if passed else 'not ok'} {number} - {name}")
    return int(not all(passed for _, passed in cases))


if __name__ == "__main__":
    sys.exit(main())
