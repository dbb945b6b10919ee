#!/usr/bin/env python3
"""run_uplink.py: measures the uplink's bytes per row and lost rows.

Usage: run_uplink.py BUILD [--check]

Runs `qres uplink plan` on the datasets of uplink_data.py and uplink_unseen.py,
compares it with the formats of uplink_rivals.py, adds uplink_half_year.py, and
writes bench/results/uplink.md. Priors are fitted to training rows only. A wrong
row is always an error; --check also fails if a target is missed.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

import json
import re
import subprocess
import sys
import tempfile
import zlib
from collections import defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path
from statistics import fmean, geometric_mean
from typing import Any

import public_data
import uplink_data
import uplink_half_year
import uplink_rivals as rivals
import uplink_unseen
from uplink_data import Dataset, Table

HERE = Path(__file__).resolve().parent
PAYLOADS = (11, 51, 115, 222)
LOSSES = (0.1, 0.3)
GROUPS = (0, 3, 2, 1)
TRIALS = 100  # of at least 4,000 rows for each dataset
UPLINK, PARITY, RICE = "Uplink", "Uplink, parity +3", "Delta and Rice"
INTRODUCTION = """# Uplink

Written by `bench/run_uplink.py BUILD`. Sizes and losses do not depend on the machine's
speed. `bench/uplink_data.py` selects five datasets and splits them for training and
testing; `bench/uplink_rivals.py` defines the other formats. Payloads up to 51 bytes use
the default ring of 512 bytes.
"""

Sizes = dict[str, float | None]
Report = dict[str, Any]


class Planner:
    """Runs `qres uplink plan` on one table."""

    def __init__(
        self, qres: Path, work: Path, rows: Iterable[Sequence[object]], learn: int
    ):
        self.command = [str(qres), "uplink", "plan", str(work / "rows.csv"), "--json"]
        self.command += ["--learn", str(learn)]
        lines = [["" if cell is None else str(cell) for cell in row] for row in rows]
        header = [f"c{index}" for index in range(len(lines[0]))]
        # The row number keeps a row of missing values from being a blank line.
        (work / "rows.csv").write_text(
            "".join(
                f"{','.join(line)},n{n}\n" for n, line in enumerate([header, *lines])
            )
        )
        self.command += ["--columns", ",".join(header)]

    def run(self, payload: int, options: str, schema: str = "") -> Report | None:
        """Returns None if no row fits. 51-byte payloads get the default ring."""
        command = [*self.command, "--payload", str(payload), *options.split()]
        command += ["--schema", schema] if schema else ["--period", "60s"]
        command += ["--ring", "512"] if payload <= 51 else []
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if "no row fits" in done.stderr:
            return None
        if done.returncode != 0:
            sys.exit(f"{' '.join(command)}\n{done.stderr}")
        report: Report = json.loads(done.stdout)
        return report


def size_of(report: Report | None, key: str = "uplink") -> float | None:
    outcome = report and report["formats"][key]
    if not outcome or outcome["dropped"] > rivals.UNFIT_MAX:
        return None
    return float(outcome["bytes_per_row"])


def without_prior(report: Report) -> str:
    return re.sub(r"=\S+", "", report["schema"])


def measure_sizes(qres: Path, work: Path, dataset: Dataset, payload: int) -> Sizes:
    rows = dataset.test
    planner = Planner(qres, work, dataset.training + rows, len(dataset.training))
    fitted = planner.run(payload, "--loss 0 --parity 3 --step 1")
    assert fitted and fitted["measured_rows"] == len(rows)
    plain = planner.run(payload, "--loss 0 --parity 0", without_prior(fitted))
    width = len(rows[0])
    return {
        "CayenneLPP, batched": rivals.fixed(4 * width, payload, is_batch=True),
        "int16 struct, one row": rivals.fixed(2 * width, payload, is_batch=False),
        "int16 struct, batched": rivals.fixed(2 * width, payload, is_batch=True),
        "Delta and varint": rivals.varint(rows, payload),
        RICE: rivals.rice(rows, payload),
        "`qres packets --cold`": rivals.cold_packets(
            qres, work, dataset.training, rows, payload
        ),
        "Uplink without a prior": size_of(plain),
        UPLINK: size_of(fitted),
        PARITY: size_of(fitted, "uplink_parity"),
    }


def measure_losses(
    qres: Path, work: Path, dataset: Dataset
) -> dict[tuple[int, float], Report]:
    """Returns the outcome for each group and loss, with 51-byte payloads."""
    planner = Planner(
        qres, work, dataset.training + dataset.test, len(dataset.training)
    )
    seed = zlib.crc32(dataset.name.encode())
    outcomes = {}
    for group in GROUPS[1:]:
        for loss in LOSSES:
            link = f"--loss {loss} --trials {TRIALS} --seed {seed}"
            report = planner.run(51, f"{link} --parity {group} --step 1")
            assert report
            outcomes[0, loss] = report["formats"]["uplink"]
            outcomes[group, loss] = report["formats"]["uplink_parity"]
    return outcomes


def measure_unseen(
    qres: Path, work: Path, columns: list[uplink_unseen.Column]
) -> Sizes:
    """Returns the uplink's size relative to Rice coding, for each payload."""
    rows = list(zip(*columns, strict=True))
    planner = Planner(qres, work, rows, len(rows) // 3)
    reports = {payload: planner.run(payload, "--loss 0") for payload in PAYLOADS}
    largest = reports[PAYLOADS[-1]]
    assert largest
    steps = [column["step"] for column in largest["columns"]]
    test: Table = [
        [
            None if v is None else round(v / step)
            for v, step in zip(row, steps, strict=True)
        ]
        for row in rows[len(rows) // 3 :]
    ]
    rice = {payload: rivals.rice(test, payload) for payload in PAYLOADS}
    pairs = {str(p): (size_of(reports[p]), rice[p]) for p in PAYLOADS}
    plain = planner.run(51, "--loss 0", without_prior(largest))
    pairs["51, no prior"] = size_of(plain), rice[51]
    return {key: a / b if a and b else None for key, (a, b) in pairs.items()}


def table(header: Sequence[object], rows: Iterable[Sequence[object]]) -> str:
    rule = ["---"] + ["---:"] * (len(header) - 1)
    return "".join(
        f"| {' | '.join(map(str, row))} |\n" for row in [header, rule, *rows]
    )


def mean_cell(values: Sequence[float | None]) -> str:
    known = [value for value in values if value is not None]
    if len(known) == len(values):
        return f"{geometric_mean(known):.2f}"
    return f"fits {len(known)} of {len(values)}" if known else "too large"


def report_sizes(names: list[str], sizes: dict[int, list[Sizes]]) -> str:
    means = [
        [key] + [mean_cell([each[key] for each in sizes[p]]) for p in PAYLOADS]
        for key in sizes[51][0]
    ]
    singles = [
        [key] + [mean_cell([each[key]]) for each in sizes[51]]
        for key in (RICE, UPLINK, PARITY)
    ]
    return (
        "## Bytes per row\n\nGeometric means over the five datasets, with LoRaWAN's 13 "
        "bytes of overhead. A format fits a\n"
        "dataset if it carries 99 % of the rows.\n\n"
        + table(["Payload, bytes", *PAYLOADS], means)
        + "\n"
        + table(["With 51 bytes", *names], singles)
    )


def lost_percent(
    losses: list[dict[tuple[int, float], Report]], key: tuple[int, float], kind: str
) -> float:
    return 100 * fmean(each[key][kind]["lost"] for each in losses)


def report_losses(losses: list[dict[tuple[int, float], Report]]) -> str:
    links = [(loss, kind) for kind in ("independent", "bursts") for loss in LOSSES]
    rows = [
        [f"+{group}" if group else "None"]
        + [mean_cell([each[group, LOSSES[0]]["bytes_per_row"] for each in losses])]
        + [f"{lost_percent(losses, (group, loss), kind):.3f}" for loss, kind in links]
        for group in GROUPS
    ]
    count = sum(each[0, LOSSES[0]]["simulated_rows"] for each in losses)
    wrong = sum(outcome["wrong_rows"] for each in losses for outcome in each.values())
    return (
        "## Rows lost, %\n\nMeans over the five datasets with 51-byte payloads. Bursts "
        f"average four frames. Each cell\ncovers about {count / 1e6:.1f} million rows. "
        f"Rows with a wrong value or time: {wrong}.\n\n"
        + table(
            ["Parity", "Bytes per row"] + [f"{100 * p:g} %, {k}" for p, k in links],
            rows,
        )
    )


def merge_files(files: list[Sizes]) -> Sizes:
    known = {key: [r for each in files if (r := each[key])] for key in files[0]}
    return {key: geometric_mean(v) if v else None for key, v in known.items()}


def report_unseen(unseen: dict[str, list[Sizes]]) -> str:
    ratios = {name: merge_files(files) for name, files in unseen.items()}
    means = merge_files(list(ratios.values()))
    known = [[r for each in ratios.values() if (r := each[key])] for key in means]
    rows = [
        ["**Geometric mean**"] + [mean_cell([mean]) for mean in means.values()],
        ["**No larger than Rice**"]
        + [f"{sum(r <= 1 for r in v)} of {len(v)}" for v in known],
    ]
    rows += [
        [f"{name} ({len(unseen[name])})" if len(unseen[name]) > 1 else name]
        + [f"{ratio:.3f}" if ratio else "-" for ratio in each.values()]
        for name, each in ratios.items()
    ]
    return (
        "## Datasets that the table was not trained on\n\nBytes per row relative to "
        "delta and Rice coding; `bench/uplink_unseen.py` selects the columns.\n"
        "The prior is fitted to the first third of the rows, and both formats are "
        'measured on the\nrest. The number of files is in parentheses; "-" means that '
        "one format does not fit.\nThese datasets did motivate one feature of the "
        "model, its flag for repeated values.\n\n"
        + table(["Payload, bytes", *means], rows)
    )


def check_targets(
    sizes: list[Sizes], lost: float, unseen: dict[str, list[Sizes]]
) -> list[list[str]]:
    ratios = [r for files in unseen.values() if (r := merge_files(files)["51"])]
    measured = [
        ("Bytes per row without parity", 3.8, [each[UPLINK] for each in sizes]),
        ("Bytes per row with parity +3", 5.2, [each[PARITY] for each in sizes]),
    ]
    targets = [(n, t, geometric_mean([v or 1e9 for v in vs])) for n, t, vs in measured]
    targets += [
        ("Rows lost with +3 at 10 % independent loss, %", 0.05, lost),
        ("Size relative to Rice on other datasets, mean", 1.0, geometric_mean(ratios)),
        ("Size relative to Rice on other datasets, worst", 1.0, max(ratios)),
    ]
    return [
        [name, f"{target:g}", f"{value:.3f}", "met" if value <= target else "missed"]
        for name, target, value in targets
    ]


def main() -> int:
    words = [word for word in sys.argv[1:] if word != "--check"]
    if len(words) not in (1, 2) or words[0].startswith("-"):
        print(__doc__, file=sys.stderr)
        return 2
    qres = Path(words[0]).resolve() / "qres"
    data = public_data.require("data", "corpus/nab", "corpus/tables", "corpus/arrays",
                               "corpus/stations")
    is_complete = public_data.is_present("corpus/exports")
    datasets = uplink_data.load(data)
    unseen = defaultdict(list)
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        sizes = {
            p: [measure_sizes(qres, work, each, p) for each in datasets]
            for p in PAYLOADS
        }
        losses = [measure_losses(qres, work, each) for each in datasets]
        for name, columns in uplink_unseen.load(qres, data):
            unseen[name].append(measure_unseen(qres, work, columns))
    half_year = uplink_half_year.measure(qres, data)
    targets = check_targets(
        sizes[51], lost_percent(losses, (3, 0.1), "independent"), unseen
    )
    parts = [
        INTRODUCTION,
        table(["With 51-byte payloads", "Measured"],
              [[name, value] for name, _, value, _ in targets[:-1]]),
        report_sizes([each.name for each in datasets], sizes),
        report_losses(losses),
        uplink_half_year.INTRODUCTION + table(uplink_half_year.HEADER, half_year),
        report_unseen(unseen),
    ]
    if is_complete:
        (HERE / "results/uplink.md").write_text("\n".join(parts))
    print("\n".join(parts))
    print(table(["Check", "Target", "Measured", "Result"], targets), end="")
    return int("--check" in sys.argv and any(row[-1] == "missed" for row in targets))


if __name__ == "__main__":
    sys.exit(main())
