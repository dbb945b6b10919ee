#!/usr/bin/env python3
"""run_shared_noise.py: what epsilon 1 costs a swarm of 64 recorders.

Usage: run_shared_noise.py BUILD [exact|unshared|shared]...

Starts 64 qresd processes on loopback. Each learns from 1,100 readings of one
column of samples/jena.csv. The global model then predicts the next 1,100
readings of each. Prints the median of their squared errors, relative to zero
weights. The noise is random, so the result varies from run to run. With
noise, a run makes four updates and takes about ten minutes.
"""

from __future__ import annotations

import csv
import statistics
import sys
import tempfile
import time
from itertools import pairwise
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests" / "daemon"))

from vector_swarm import MODEL, Swarm

ROOT = Path(__file__).resolve().parents[1]
NODES = 64
READINGS = 1100
UPDATES = 4
LIFETIME_S = 120
SETTLING_S = 80  # for an update of every node to become final
DAYS = "0.0013888"  # the lifetime
OPTIONS = {
    "exact": (),
    "unshared": ("--privacy", "1", "--privacy-days", DAYS),
    "shared": ("--masked", "yes"),
}


def read_series() -> list[list[str]]:
    """Node n reads column n mod 14, starting 100 rows after node n - 14."""
    with (ROOT / "samples" / "jena.csv").open() as file:
        rows = list(csv.reader(file))[1:]
    return [
        [row[1 + n % 14] for row in rows[n // 14 * 100 :][: 2 * READINGS]]
        for n in range(NODES)
    ]


def relative_error(weights: list[float], readings: list[str]) -> float:
    steps = [float(b) - float(a) for a, b in pairwise(readings)]
    rows = range(len(weights), len(steps))
    residuals = (
        steps[i] - sum(w * steps[i - 1 - k] for k, w in enumerate(weights))
        for i in rows
    )
    return sum(r * r for r in residuals) / sum(steps[i] ** 2 for i in rows)


def wait_for_updates(swarm: Swarm, mode: str, update: int) -> None:
    """Waits until most nodes have made that many updates, and these are final."""
    end = time.monotonic() + 4 * LIFETIME_S
    while mode != "exact":
        made = [swarm.node(n)["privacy"]["releases"] for n in swarm.numbers]
        if statistics.median_low(made) >= update:
            break
        if time.monotonic() > end:
            sys.exit(f"update {update} was not made; log of node 1:\n{swarm.log(1)}")
        time.sleep(5)
    time.sleep(SETTLING_S)


def measure(build: Path, directory: Path, mode: str) -> None:
    series = read_series()
    with Swarm(build, directory, NODES, "--round", "2", speed=1) as swarm:
        roster = ["--epsilon", "1", "--round", str(LIFETIME_S), "--days", DAYS]
        roster += ["--bound", "0.25"]  # as in the unshared run
        swarm.run("qres", "swarm", "roster", "fleet", *roster, check=True)
        for number in swarm.numbers:
            swarm.start(number, "--post", "x", *OPTIONS[mode])
        for number, readings in zip(swarm.numbers, series):
            rows = "\n".join(["value", *readings[:READINGS], ""])
            headers = {"Content-Type": "text/csv"}
            swarm.request(number, "/api/v1/streams/x/samples", rows, **headers)
        for update in range(1, 2 if mode == "exact" else UPDATES + 1):
            wait_for_updates(swarm, mode, update)
            model = swarm.get(1, MODEL)
            error = statistics.median(
                relative_error(model["weights"], each[READINGS:]) for each in series
            )
            nodes = [swarm.node(n) for n in swarm.numbers]
            sums = sum(n["masked"]["done"] for n in nodes if n["masked"])
            print(
                f"{mode}, update {update}: error {100 * error:.1f} %, "
                f"{len(model['contributors'])} nodes in the model, "
                f"{sums / NODES:.2f} sums per node",
                flush=True,
            )


def main() -> int:
    modes = sys.argv[2:] or list(OPTIONS)
    if len(sys.argv) < 2 or not set(modes) <= set(OPTIONS):
        print(__doc__, file=sys.stderr)
        return 2
    for mode in modes:
        with tempfile.TemporaryDirectory() as name:
            measure(Path(sys.argv[1]).resolve(), Path(name) / "swarm", mode)
    return 0


if __name__ == "__main__":
    sys.exit(main())
