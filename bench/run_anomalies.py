#!/usr/bin/env python3
"""run_anomalies.py: scores `qres anomalies` on labelled data.

Writes bench/results/anomalies.md. Exits with 77 if NAB or the Beijing stations are
missing. Without SKAB, UCR or MSL, the report is only printed.
"""

import argparse
import csv
import json
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import nab_score
import public_data

HERE = Path(__file__).resolve().parent
PUBLISHED = {
    "ARTime": (74.854, 65.154, 80.36),
    "Numenta HTM": (70.10, 63.12, 74.32),
    "CAD OSE": (69.90, 66.98, 73.18),
    "Windowed Gaussian": (39.65, 20.87, 47.41),
}
YEAR_HOURS = 8766
SKAB_TRAINING = 400  # rows
ALARM_SPACING = 100  # rows
UCR_TUNING = (
    r"(?i)sddb40|CIMIS|GP711|Lab2Cmac|PowerDemand|Walking|apnea|gait\d|qtdb|CHARIS"
)

NAB_TEXT = """\
# Anomaly detection on labelled data

Written by `bench/run_anomalies.py build/release/qres`, which runs
`qres anomalies FILE --json` on each file. The results do not depend on the hardware.

## Numenta Anomaly Benchmark

NAB (Lavin and Ahmad, 2015; numenta/NAB) has 58 series. Numenta labelled their anomaly
windows. A detector without alarms scores 0, and a perfect one 100.

**These scores are not independent**: the method was chosen by tuning on all NAB
files. The settings were fixed on the *tuning half*: every second file in order of path,
starting with the first. The held-out half determined no setting, although its score was
known when the last safeguards against bad readings were added. Published
scores use the best threshold for each profile; QRES uses one for all three.

The script's own Windowed Gaussian detector checks the scorer against a published score.

| Detector | Standard | Low FP | Low FN | Windows found | False alarms |
|---|---:|---:|---:|---:|---:|"""
SHAPE_TEXT = """
## Shape and texture: UCR and MSL

Wu and Keogh (2021) labelled one anomaly in each series of the UCR Time Series Anomaly
Archive (www.cs.ucr.edu/~eamonn/time_series_data_2018), and inserted many of them
themselves. These figures use the 200 usable series of the copy in CSTCloudOps/datasets.
The *initial* series are numbers 109, 110, 113-118, 127-131, 145-150, 152-155, 161-168,
182, 183 and 206-208, on which the method was chosen.
The *tuning* series are all that come from the same recordings,
including distorted copies. The *held-out* series are the rest. They determined no
setting, although their result was known when a safeguard for constant series was
added. Many are variants of each other. MSL is telemetry of the Curiosity rover,
labelled by Hundman et al. (2018; khundman/telemanom), and was watched during tuning.

Series have no timestamps, and their training part is not scored. An alarm within 100
rows of the last counted one is dropped. An anomaly is found if an alarm falls between
its start and 100 rows after its end. This is not the archive's own measure, which
allows one guess per series. Each cell has the anomalies found, and the false alarms
per 10,000 normal rows.

| Series | Anomalies | Findings, `--no-shape` | Findings | Grouped events |
|---|---:|---:|---:|---:|"""
RATE_TEXT = """
## Alarms on ordinary data

Hourly readings of the Beijing stations (UCI), in the three years after the first. The
first station of each file was watched during tuning.

| Quantity | Stations | Alarms per year, mean | Worst station |
|---|---:|---:|---:|"""
SKAB_TEXT = """
## Skoltech Anomaly Benchmark

SKAB (Katser and Kozitsin, 2020; waico/SKAB) was not used for tuning. It has recordings
of a pump with eight sensors at 1 Hz, each with one fault that its authors labelled. An
alarm in any sensor counts. The first 400 rows are for learning; alarms between them and
the fault are false. *By chance* is the number of faults that random alarms at the same
false-alarm rate would find within 60 rows.

| Detector | Faults found | Within 60 rows | By chance | Median delay, rows \
| False alarms per 1,000 rows |
|---|---:|---:|---:|---:|---:|"""


def run_json(*command: str | Path) -> Any:
    done = subprocess.run([*command, "--json"], stdout=subprocess.PIPE, check=True)
    return json.loads(done.stdout)


def find_alarms(qres: str, path: Path, *options: str) -> list[list[int]]:
    columns = run_json(qres, "anomalies", path, *options)["columns"]
    return [[event["row"] for event in column["events"]] for column in columns]


def table_row(*cells: object) -> str:
    texts = (f"{cell:.1f}" if isinstance(cell, float) else str(cell) for cell in cells)
    return "| " + " | ".join(texts) + " |"


def measure_nab(qres: str, root: Path, lines: list[str]) -> bool:
    corpus = nab_score.load(root)

    def report(name: str, alarms: list[list[int]], part: slice) -> list[float]:
        tally = nab_score.Tally()
        for series, rows in zip(corpus[part], alarms[part]):
            tally.add(series, rows)
        found = f"{tally.found} of {tally.windows}"
        lines.append(table_row(name, *tally.scores(), found, tally.false_alarms))
        return tally.scores()

    def detect(*options: str) -> list[list[int]]:
        return [find_alarms(qres, series.path, *options)[0] for series in corpus]

    lines.append(NAB_TEXT)
    everything, default = slice(None), detect()
    overall = report("**QRES, all files**", default, everything)
    report("QRES, tuning half", default, slice(0, None, 2))
    held_out = report("**QRES, held-out half**", default, slice(1, None, 2))
    plain = detect("--no-shape")
    report("QRES, `--no-shape`", plain, everything)
    report("QRES, `--no-shape`, held-out half", plain, slice(1, None, 2))
    for level in ("0.1", "0.3", "2"):
        alarms = detect("--sensitivity", level)
        report(f"QRES, `--sensitivity {level}`", alarms, everything)
    for name, scores in PUBLISHED.items():
        lines.append(table_row(f"{name}, published", *scores, "", ""))
    alarms = [nab_score.windowed_gaussian(series.values) for series in corpus]
    ours = report("Windowed Gaussian, reproduced", alarms, everything)
    if any(abs(a - b) > 0.01 for a, b in zip(ours, PUBLISHED["Windowed Gaussian"])):
        sys.exit(f"the scorer does not reproduce the published scores: {ours}")
    return overall[0] >= 72 and held_out[0] >= 65


class Labelled(NamedTuple):
    text: str  # one value per line
    training_rows: int
    anomalies: list[list[int]]  # the first and last row of each, from 0


def load_design(root: Path, prefix: str) -> list[Labelled]:
    """labels.json has the other fields of Labelled for each array of series.npz."""
    import numpy as np

    arrays = np.load(root / "series.npz")
    return [
        Labelled("\n".join(map(repr, arrays[name].tolist())), **labels)
        for name, labels in json.loads((root / "labels.json").read_text()).items()
        if name.startswith(prefix)
    ]


def load_ucr(root: Path, is_tuning: bool) -> list[Labelled]:
    corpus = []
    for path in sorted(root.glob("*UCR_Anomaly_*.txt")):
        if bool(re.search(UCR_TUNING, path.name)) == is_tuning:
            training, first, last = map(int, path.stem.split("_")[-3:])
            text = "\n".join(path.read_text().split())
            corpus.append(Labelled(text, training, [[first - 1, last - 1]]))
    return corpus


def count_alarms(series: Labelled, alarms: list[Any]) -> tuple[int, int, int]:
    """Returns the anomalies found, the false alarms and the normal rows."""
    spans = [range(first, last + ALARM_SPACING + 1) for first, last in series.anomalies]
    scored = range(series.training_rows, series.text.count("\n") + 1)
    rows: list[int] = []
    for row in sorted(alarm["row"] for alarm in alarms):
        if row in scored and (not rows or row - rows[-1] > ALARM_SPACING):
            rows.append(row)
    labelled = {row for span in spans for row in span if row in scored}
    found = sum(any(row in span for row in rows) for span in spans)
    return found, len(set(rows) - labelled), len(scored) - len(labelled)


def measure_shape(
    qres: str, name: str, corpus: list[Labelled], lines: list[str]
) -> bool:
    counts = []
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, "series.csv")
        for series in corpus:
            path.write_text(f"value\n{series.text}\n")
            plain = run_json(qres, "anomalies", path, "--no-shape")
            full = run_json(qres, "anomalies", path)
            reports = plain["columns"][0], full["columns"][0], full
            counts.append([count_alarms(series, each["events"]) for each in reports])
    total = sum(len(series.anomalies) for series in corpus)
    sums = [[sum(each) for each in zip(*column)] for column in zip(*counts)]
    results = [(found, 1e4 * false / rows) for found, false, rows in sums]
    cells = (f"{n} ({100 * n / total:.0f} %), {rate:.2f}" for n, rate in results)
    lines.append(table_row(name, total, *cells))
    return bool(results[1][0] >= 0.75 * total and results[1][1] <= 2)


def measure_rates(qres: str, data: Path, lines: list[str]) -> bool:
    lines.append(RATE_TEXT)
    worst = 0.0
    for quantity, name in (("Temperature", "temperature_c"), ("PM2.5", "pm25_ug")):
        path = data / "fleet" / f"beijing_{name}.csv"
        years = (len(path.read_text().splitlines()) - 1) / YEAR_HOURS - 1
        rates = [
            sum(row >= YEAR_HOURS for row in rows) / years
            for rows in find_alarms(qres, path)
        ]
        mean = statistics.mean(rates)
        lines.append(table_row(quantity, len(rates), mean, max(rates)))
        worst = max(worst, *rates)
    return worst <= 5


def read_skab(path: Path) -> list[list[float]]:
    """The eight sensors, then the labels."""
    rows = csv.reader(path.read_text().splitlines()[1:], delimiter=";")
    return [list(map(float, column)) for column in list(zip(*rows))[1:10]]


def score_skab(root: Path, name: str, detect: Callable[[Path], list[list[int]]]) -> str:
    paths = sorted(root.glob("data/*/[0-9]*.csv"))
    delays: list[int] = []
    false_alarms = normal_rows = 0
    for path in paths:
        fault = [row for row, label in enumerate(read_skab(path)[8]) if label]
        alarms = sorted({row for rows in detect(path) for row in rows})
        delays += [row - fault[0] for row in alarms if row in fault][:1]
        false_alarms += sum(SKAB_TRAINING <= row < fault[0] for row in alarms)
        normal_rows += max(fault[0] - SKAB_TRAINING, 0)
    rate = false_alarms / normal_rows
    return table_row(
        name,
        f"{len(delays)} of {len(paths)}",
        sum(delay < 60 for delay in delays),
        len(paths) * (1 - (1 - rate) ** 60),
        statistics.median_high(delays),
        1000 * rate,
    )


def measure_skab(qres: str, root: Path, lines: list[str]) -> None:
    def detect(level: str) -> Callable[[Path], list[list[int]]]:
        options = ("--columns", "1,2,3,4,5,6,7,8", "--sensitivity", level)
        return lambda path: find_alarms(qres, path, *options)

    def baseline(path: Path) -> list[list[int]]:
        return list(map(nab_score.windowed_gaussian, read_skab(path)[:8]))

    lines += [
        SKAB_TEXT,
        score_skab(root, "**QRES**", detect("1")),
        score_skab(root, "QRES, `--sensitivity 0.3`", detect("0.3")),
        score_skab(root, "Windowed Gaussian", baseline),
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("qres")
    parser.add_argument("--check", action="store_true", help="fail on a missed target")
    args = parser.parse_args()
    nab = public_data.require("corpus/nab", "data/fleet")
    root = public_data.ROOT
    lines: list[str] = []
    is_met = measure_nab(args.qres, nab, lines)
    lines.append(SHAPE_TEXT)
    if has_design := public_data.is_present("corpus/anomalies"):
        design = root / "corpus/anomalies"
        measure_shape(args.qres, "MSL", load_design(design, "msl"), lines)
        corpus = load_design(design, "ucr")
        is_met &= measure_shape(args.qres, "UCR, initial", corpus, lines)
    if has_archive := public_data.is_present("corpus/ucr"):
        for name, is_tuning in (("UCR, tuning", True), ("**UCR, held out**", False)):
            corpus = load_ucr(root / "corpus/ucr", is_tuning)
            measure_shape(args.qres, name, corpus, lines)
    is_met &= measure_rates(args.qres, root / "data", lines)
    if has_skab := public_data.is_present("corpus/skab"):
        measure_skab(args.qres, root / "corpus/skab", lines)
    if has_design and has_archive and has_skab:
        (HERE / "results/anomalies.md").write_text("\n".join(lines) + "\n")
    print("\n".join(lines))
    return int(args.check and not is_met)


if __name__ == "__main__":
    sys.exit(main())
