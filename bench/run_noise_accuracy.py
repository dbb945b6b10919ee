#!/usr/bin/env python3
"""run_noise_accuracy.py: what epsilon 1 costs 64 nodes, over many noise seeds.

Usage: run_noise_accuracy.py NOISE_ACCURACY [RELEASES BOUND GROUP]

NOISE_ACCURACY is the program built from bench/noise_accuracy.c. Prints the table of
results/swarm_recorders.md. The datasets of fetch_data.py are skipped
if they are missing. With the default parameters, it fails unless shared noise keeps
at least half of the gain on the weather sample in the median run.
"""

from __future__ import annotations

import csv
import statistics
import subprocess
import sys
from array import array
from pathlib import Path

import public_data

ROOT = Path(__file__).resolve().parents[1]
DATA = public_data.ROOT / "data"
WEATHER = ROOT / "samples/jena.csv"
DATASETS = {
    "Weather": WEATHER,
    "Temperatures": DATA / "fleet/beijing_temperature_c.csv",
    "Ozone": DATA / "fleet/beijing_ozone_ug.csv",
    "Power demand": DATA / "italypower.csv",
    "Transformer load": DATA / "etth1.csv",
}
NODES = 64
READINGS = 2200
SEEDS = 300


def read_readings(path: Path) -> bytes:
    """Nodes take the columns in turn, and spread evenly over the rows."""
    with path.open(newline="") as file:
        header, *rows = (row for row in csv.reader(file) if all(row))
    has_time = header[0].lower().endswith("time")
    columns = list(zip(*rows))[has_time:]
    passes = (NODES - 1) // len(columns)
    stride = (len(rows) - READINGS) // passes
    readings = array("q")
    for node in range(NODES):
        start = node // len(columns) * stride
        cells = columns[node % len(columns)][start : start + READINGS]
        readings.extend(round(100 * float(cell)) for cell in cells)
    return readings.tobytes()


def measure(program: str, path: Path, terms: list[str]) -> dict[str, list[float]]:
    """By mode, in percent: the planner's added error, then the error of each seed."""
    output = subprocess.run(
        [program, str(SEEDS), "1", *terms],
        input=read_readings(path),
        stdout=subprocess.PIPE,
        check=True,
    ).stdout.decode()
    lines = [line.split() for line in output.splitlines()]
    return {name: [100 * float(value) for value in rest] for name, *rest in lines}


def describe(exact: float, added: float, *errors: float) -> str:
    deciles = statistics.quantiles(errors, n=10)
    return (
        f"{deciles[4]:.0f} % ({deciles[0]:.0f} to {deciles[8]:.0f}) | "
        f"{exact + added:.0f} %"
    )


def main() -> int:
    if len(sys.argv) not in (2, 5):
        print(__doc__, file=sys.stderr)
        return 2
    terms = sys.argv[2:] or ["0", "0", "32"]  # 0 selects the default
    is_useful = True
    print("| Data | No noise | Shared noise | Planned | Unshared noise | Planned |")
    print("|---|---:|---:|---:|---:|---:|")
    for name, path in DATASETS.items():
        if path != WEATHER and not public_data.is_present(
                path.relative_to(public_data.ROOT).as_posix()):
            continue
        errors = measure(sys.argv[1], path, terms)
        exact = errors["exact"][1]
        print(
            f"| {name} | {exact:.0f} % | {describe(exact, *errors['shared'])} | "
            f"{describe(exact, *errors['unshared'])} |",
            flush=True,
        )
        if path == WEATHER and len(sys.argv) == 2:
            is_useful = statistics.median(errors["shared"][1:]) <= (100 + exact) / 2
    if not is_useful:
        print("shared noise removes more than half of the gain", file=sys.stderr)
    return 0 if is_useful else 1


if __name__ == "__main__":
    sys.exit(main())
