#!/usr/bin/python3
"""run_evolution.py: replays real series through recorders that evolve their own genes.

Usage: run_evolution.py BUILD [--check]

Requires NumPy and the datasets of fetch_data.py, and exits with code 77 without them.

Writes bench/results/evolution.md, which describes the protocol.

  --check  replay one seed only, and print the results
"""

from __future__ import annotations

import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from itertools import product
from pathlib import Path
from statistics import mean, median

import public_data

try:
    import numpy as np
except ImportError:
    print("SKIPPED: this benchmark requires NumPy", file=sys.stderr)
    sys.exit(77)

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests" / "daemon"))

from seeded_learners import SeededLearners  # noqa: E402

NODES, SEEDS, ROWS_MAX, BATCH, EPOCH = 5, 5, 16384, 64, 256
FIRST_REQUEST = 128  # rows of a storm before a node requests a gene
MODES = CONTROL, ALONE, GOSSIP = "No evolution", "Mutation", "Mutation and gossip"
# The files of each dataset, and the decimals that are replayed.
DATASETS = {
    "Ozone": ("data/fleet/beijing_ozone_ug.csv", 0),
    "PM2.5": ("data/fleet/beijing_pm25_ug.csv", 0),
    "Alpine temperature": ("corpus/stations/st_bernard.npz", 2),
    "Transformer load": ("data/etth1.csv", 3),
    "Gait": ("data/daphnet_acc.csv", 0),
    "Server CPU": ("data/nab_aws/ec2_cpu_*.csv", 3),
}
PAGE = """# Gene evolution on real series

Written by `bench/run_evolution.py build/dev`. Five `qresd` processes replay each
dataset with default learner settings and no planted gene. Cells give the mean and
range over {seeds} seeds. See the manual for the
[conclusions](../../docs/reference/other-swarms.md#regimes-and-gene-transfer).

| Data | Mode | Rows in storms | Median storm | Longest | Alerts | Kept | Adopted |
|---|---|---:|---:|---:|---:|---:|---:|
{table}

Storm lengths are in rows, with a resolution of 64; the end of the data ends a storm.
*Alerts* are `storm` events, whether true or false. *Kept* counts genes of a new size
that passed their trial, so it omits refitted weights; without gossip, the recorder
found them itself. *Adopted* counts genes that were taken on trial from a peer.

## Protocol

The series, settings and measures were fixed before the first run. Each dataset supplies
the five columns with the fewest gaps in its first 16,384 rows. The modes share their
seeds. Without gossip, each node runs with no peers. All modes keep NLMS learning and
generative replay, whose random numbers also move the results.

Mutation depends on the row count, not on time. Gene transfer requires time: while any
storm is old enough for a request, the replay waits a full round after every 64 rows.
Gossip also shares NLMS weights, less often than with a slow sensor in real time, so
its results vary with the machine's load.

| Data | Series | Source |
|---|---|---|
| Ozone, PM2.5 | Neighbouring stations, hourly | UCI Beijing Multi-Site, CC BY 4.0 |
| Alpine temperature | Neighbouring stations, 2 min | SensorScope, KatherineHYT/DAND |
| Transformer load | One transformer, hourly | zhouhaoyi/ETDataset, CC BY-ND 4.0 |
| Gait | One person's accelerometers, 7,040 rows at 64 Hz | UCI Daphnet, CC BY 4.0 |
| Server CPU | Five servers, 4,032 rows at 5 min | Numenta Anomaly Benchmark |
"""


@dataclass
class Outcome:
    """The results of one recorder."""

    gene_size: int
    storms: list[int] = field(default_factory=list)  # their lengths in rows
    is_storm: bool = False
    alerts: int = 0
    kept: int = 0
    adopted: int = 0

    def note_batch(self, log: str, rows: int) -> None:
        self.is_storm = log.rfind("anomaly detected") > log.rfind("anomaly ended")
        begun = log.count("anomaly ended") + self.is_storm
        self.storms += [0] * (begun - len(self.storms))
        if self.is_storm:
            self.storms[-1] += rows
        self.alerts = log.count("anomaly detected")
        self.adopted = log.count("adopted a gene")


def read_series(paths: list[Path], decimals: int) -> list[list[str]]:
    """The cells of the columns with the fewest gaps; ties go to the first."""
    table = np.column_stack([
        np.load(path)["ta"] if path.suffix == ".npz"
        else np.genfromtxt(path, delimiter=",", skip_header=1) for path in paths])
    columns = sorted(table[:ROWS_MAX].T, key=lambda column: np.isnan(column).sum())
    return [["" if np.isnan(value) else f"{value:.{decimals}f}" for value in column]
            for column in columns[:NODES]]


def replay_together(swarm: SeededLearners, series: dict[int, list[str]], mode: str,
                    seed: int) -> list[Outcome]:
    for number, cells in series.items():
        swarm.start_seeded(number, next(filter(None, cells)), seed, mode != CONTROL)
    while mode == GOSSIP and not all(swarm.node(n)["peers"] for n in series):
        swarm.wait_rounds(1, 1)
    outcomes = {number: Outcome(swarm.gene_size(number)) for number in series}
    length = min(map(len, series.values()))
    for start in range(1, length, BATCH):
        for number, outcome in outcomes.items():
            batch = series[number][start:start + BATCH]
            swarm.post_cells(number, batch)
            outcome.note_batch(swarm.log(number), len(batch))
            if start % EPOCH == 1 or start + BATCH >= length:
                size = swarm.gene_size(number)
                outcome.kept += size != outcome.gene_size
                outcome.gene_size = size
        if mode == GOSSIP and any(each.is_storm and each.storms[-1] >= FIRST_REQUEST
                                  for each in outcomes.values()):
            swarm.wait_rounds(1, 1)
    swarm.stop_all()
    return list(outcomes.values())


def replay(build: Path, data: dict[str, list[list[str]]],
           run: tuple[str, str, int]) -> list[Outcome]:
    name, mode, seed = run
    series = dict(enumerate(data[name], 1))
    groups = [series] if mode == GOSSIP else [{n: series[n]} for n in series]
    with tempfile.TemporaryDirectory() as directory, SeededLearners(
            build, Path(directory, "swarm"), NODES) as swarm:
        outcomes = [each for group in groups
                    for each in replay_together(swarm, group, mode, seed)]
    assert mode != CONTROL or not any(each.kept for each in outcomes), outcomes
    assert mode == GOSSIP or not any(each.adopted for each in outcomes), outcomes
    print(run, summarise(outcomes), file=sys.stderr)
    return outcomes


def summarise(outcomes: list[Outcome]) -> list[float]:
    storms = [rows for each in outcomes for rows in each.storms] or [0]
    return [sum(storms), median(storms), max(storms),
            sum(each.alerts for each in outcomes), sum(each.kept for each in outcomes),
            sum(each.adopted for each in outcomes)]


def format_spread(values: tuple[float, ...]) -> str:
    low, high = min(values), max(values)
    if low == high:
        return f"{low:,.0f}"
    return f"{mean(values):,.{int(high < 100)}f} ({low:,.0f}–{high:,.0f})"


def main() -> int:
    arguments = [each for each in sys.argv[1:] if each != "--check"]
    if len(arguments) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    public_data.require("data", "corpus/stations")
    data = {}
    for name, (pattern, decimals) in DATASETS.items():
        data[name] = read_series(sorted(public_data.ROOT.glob(pattern)), decimals)
    seeds = range(1, 2 if "--check" in sys.argv else SEEDS + 1)
    runs = list(product(data, MODES, seeds))
    with ThreadPoolExecutor(3) as pool:
        results = dict(zip(runs, pool.map(
            partial(replay, Path(arguments[0]).resolve(), data), runs)))
    lines = []
    for label, names in [("**All**", list(data)), *((name, [name]) for name in data)]:
        for mode in MODES:
            rows = [summarise([each for name in names
                               for each in results[name, mode, seed]])
                    for seed in seeds]
            cells = " | ".join(map(format_spread, zip(*rows)))
            lines.append(f"| {label if mode == CONTROL else ''} | {mode} | {cells} |")
    page = PAGE.format(table="\n".join(lines), seeds=len(seeds))
    print(page)
    if "--check" not in sys.argv:
        (ROOT / "bench" / "results" / "evolution.md").write_text(page, "utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
