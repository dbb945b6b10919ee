#!/usr/bin/python3
"""run_warnings.py: measures how early prestorm warns of real pressure falls.

Writes bench/results/warnings.md. Requires Debian's python3-numpy. Exits with 77 if the
data is missing.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

import numpy as np
import public_data
from numpy.typing import NDArray
from run_anomalies import HERE, table_row

Reals = NDArray[np.float64]
Flags = NDArray[np.bool_]
SPAN = 18  # samples in three hours
DAY = 144
LEARNING = 1024  # samples that are not scored
FALLS_HPA = (1.6, 2.5, 3.6)
LEAD_BINS = (1, 4, 7, 13, SPAN + 1)

LEAD_TEXT = """\
# Early warning of pressure falls

Written by `bench/run_warnings.py build/release/qres`, which runs `qres neuron --json`
on pressures sampled every ten minutes. *Trend* is the prestorm warning of a sustained
fall. *Errors* is the prestorm or storm alarm from prediction errors alone.

The settings were fixed on the first quarter of 2016 in Jena (MPI-BGC). The second
quarter and Troy, the most complete PurpleAir barometer of
mediasanctuary/air-justice-lab, were not used for tuning. Some stretches of the Jena
file are multiplied by 0.9 or 0.81; the script restores them.

## Lead times

A *fall* occurs at the first sample that is the given amount below the pressure three
hours earlier. Its *lead* is the number of samples since the first one with a warning in
those three hours. The median is that of the falls with a warning.

| Data | Fall, hPa | Detector | Falls | No warning | Lead 1-3 | 4-6 | 7-12 | 13-18 \
| Median |
|---|---:|---|---:|---:|---:|---:|---:|---:|---:|"""
FALSE_TEXT = """
## False warnings

A warning is *false* if the three-hour change does not reach the given amount within
three hours of its start: downwards for *trend*, in either direction for *errors*.
Warnings of rises are not counted here, except in the last column. *By chance* is the
share of all three-hour periods that contain a warning. False warnings are per week.

| Data | Detector | Warnings per week | False at 1.6 hPa | At 2.5 | At 3.6 \
| By chance, % | Time with any warning, % |
|---|---|---:|---:|---:|---:|---:|---:|"""


@dataclass
class Trial:
    data: str
    detector: str
    drop: Reals  # over the last three hours
    is_warning: Flags
    is_any_warning: Flags


def load_jena(data: Path) -> Reals:
    values = np.loadtxt(data / "jena_2016h1.csv", delimiter=",", skiprows=1, usecols=0)
    factors = np.select([values < 840, values < 930], [0.81, 0.9], 1)
    return np.asarray((values / factors).round(2))


def load_troy(path: Path) -> Reals:
    with np.load(path) as archive:
        healthy = archive["pres"][:, archive["ids"].astype(str) != "166653"]
    return np.asarray(healthy[:, np.isfinite(healthy).sum(0).argmax()], float).round(2)


def run_trials(qres: str, values: Reals, parts: dict[str, slice]) -> list[Trial]:
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory, "pressure.npy")
        np.save(path, values)
        output = subprocess.check_output([qres, "neuron", str(path), "--json"])
    rows = [json.loads(line) for line in output.splitlines()[: len(values)]]
    trend = np.array([row["trend"] for row in rows]) * np.isfinite(values)
    errors = np.array([row["error_regime"] in ("prestorm", "storm") for row in rows])
    drop = (np.roll(values, SPAN) - values).round(2)
    return [
        Trial(name, detector, drop[part], flags[part], any_flags[part])
        for name, part in parts.items()
        for detector, flags, any_flags in (
            ("trend", trend < 0, trend != 0),
            ("errors", errors, errors),
        )
    ]


def report_leads(trial: Trial, amount: float) -> str:
    beyond = np.flatnonzero(trial.drop >= amount)
    falls = beyond[np.diff(beyond, prepend=0) > SPAN]
    windows = [trial.is_warning[row - SPAN : row] for row in falls]
    leads = [SPAN - int(window.argmax()) for window in windows if window.any()]
    return table_row(
        trial.data,
        amount,
        trial.detector,
        len(falls),
        len(falls) - len(leads),
        *np.histogram(leads, LEAD_BINS)[0],
        f"{np.median(leads):g}" if leads else "",
    )


def report_false(trial: Trial) -> str:
    starts = np.flatnonzero(trial.is_warning[1:] & ~trial.is_warning[:-1]) + 1
    change = np.nan_to_num(trial.drop if trial.detector == "trend" else abs(trial.drop))
    reached = np.array([change[row : row + SPAN + 1].max() for row in starts])
    is_known = np.isfinite(trial.drop)
    is_near_warning = np.convolve(trial.is_warning, np.ones(SPAN), "same") > 0
    weeks = float(is_known.sum()) / DAY / 7
    return table_row(
        trial.data,
        trial.detector,
        len(starts) / weeks,
        *(int((reached < amount).sum()) / weeks for amount in FALLS_HPA),
        100 * float(is_near_warning[is_known].mean()),
        100 * float(trial.is_any_warning[is_known].mean()),
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("qres")
    args = parser.parse_args()
    stations = public_data.require("corpus/stations", "data/jena_2016h1.csv")
    quarters = {"Jena Q1": slice(LEARNING, 91 * DAY), "Jena Q2": slice(91 * DAY, None)}
    trials = run_trials(args.qres, load_jena(public_data.ROOT / "data"), quarters)
    troy = load_troy(stations / "purpleair.npz")
    trials += run_trials(args.qres, troy, {"Troy": slice(LEARNING, None)})
    lines = [
        LEAD_TEXT,
        *(report_leads(trial, amount) for trial in trials for amount in FALLS_HPA),
        FALSE_TEXT,
        *map(report_false, trials),
    ]
    (HERE / "results/warnings.md").write_text("\n".join(lines) + "\n")
    print("\n".join(lines))
    return 0


if __name__ == "__main__":
    sys.exit(main())
