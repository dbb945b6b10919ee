#!/usr/bin/env python3
"""run_forecast_rules.py: `qres forecast` beside simple rules on real series.

Usage: run_forecast_rules.py QRES [--before QRES] [--half NAME]. The
datasets of fetch_data.py are searched for the files of
forecast_series.csv. results/forecast_rules.md lists their sources. Prints its tables.
"""

from __future__ import annotations

import argparse
import csv
import json
import subprocess
import sys
import warnings
from datetime import datetime, timezone
from pathlib import Path
from statistics import geometric_mean, mean
from typing import Any, NamedTuple

import public_data
from run_forecast import hourly

# isort: split
import numpy as np  # run_forecast skips the benchmark without it

HERE = Path(__file__).resolve().parent
ORIGINS = 96
WEEK = 168
RULES = ("persistence", "yesterday", "last week", "median")


class Score(NamedTuple):
    rule: str  # the best one
    ratio: float  # of the mean absolute errors
    coverage: float  # %
    negative: int  # intervals that extend below 0 although no earlier value does


def parse_hour(text: str) -> int:
    if text.isdigit():
        return int(text) // 3600
    time = (datetime.strptime(text, "%d %m %Y %H:%M") if text[2] == " "
            else datetime.fromisoformat(text.rstrip("Z")))
    return int(time.replace(tzinfo=timezone.utc).timestamp()) // 3600


def load(entry: dict[str, str], path: Path) -> Any:
    """Returns consecutive hourly means, with NaN for gaps."""
    if path.suffix == ".npz":  # the station with the most daylight readings
        stations = hourly(np.load(path)[entry["column"]], 30)
        return stations[:, (stations > 100).sum(axis=0).argmax()]
    header, *rows = csv.reader(path.read_text("latin1").replace("\t", ",").splitlines())
    time, column = (int(name) if name.isdigit() else header.index(name)
                    for name in (entry["time"], entry["column"]))
    rows = [row for row in rows if row[column] not in ("", "NaN")]
    hours = np.array([parse_hour(row[time]) for row in rows])
    hours -= hours.min()
    return np.bincount(hours, [float(row[column]) for row in rows]) / np.bincount(hours)


def origins(values: Any) -> list[int]:
    """Spreads the origins evenly over the series and over the hours of the day."""
    days = np.linspace(8, len(values) // 24 - 2, ORIGINS).round().astype(int)
    hours = {int(day) * 24 + 7 * i % 24 for i, day in enumerate(days)}
    return [now for now in sorted(hours) if np.isfinite(values[now])
            and np.isfinite(values[now - 47:now + 1]).sum() >= 24]


def apply_rules(history: Any) -> Any:
    """A rule without a value falls back to the median, and that to persistence."""
    week = np.concatenate([np.full(WEEK, np.nan), history])[-WEEK:].reshape(7, 24)
    median = np.nan_to_num(np.nanmedian(week, axis=0), nan=history[-1])
    rules = np.array([np.full(24, history[-1]), week[-1], week[0], median])
    return np.where(np.isnan(rules), median, rules)


def forecast(qres: str, history: Any) -> Any:
    times = np.datetime64("2020-01-01T00:00:00") + 3600 * np.arange(len(history))
    rows = zip(np.datetime_as_string(times).tolist(), history.tolist())
    table = "time,value\n" + "".join(f"{time},{value:.8g}\n" for time, value in rows)
    output = subprocess.check_output([qres, "forecast", "-", "--json"],
                                     input=table.replace("nan", "").encode())
    hours = json.loads(output)["forecast"]
    return np.array([[hour[key] for hour in hours] for key in ("value", "low", "high")])


def score(qres: str, values: Any, days: int) -> Score:
    parts = []
    negative = 0
    for now in origins(values):
        history = values[:now + 1][-24 * days:]
        result = forecast(qres, history)
        negative += int((result[1] < 0).sum()) if np.nanmin(history) >= 0 else 0
        parts.append([values[now + 1:now + 25], *result, *apply_rules(history)])
    table = np.hstack(parts)
    actual, value, low, high, *rules = table[:, np.isfinite(table[0])]
    errors = [np.abs(rule - actual).mean() for rule in rules]
    return Score(RULES[np.argmin(errors)], np.abs(value - actual).mean() / min(errors),
                 100 * ((low <= actual) & (actual <= high)).mean(), negative)


def print_row(*cells: object) -> None:
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def report(programs: list[str], series: dict[str, Any], days: int) -> None:
    titles = ["Error", "Coverage, %", "Error before", "Coverage before, %"]
    print_row("Series", "Best rule", *titles[:2 * len(programs)])
    print("|---|---|" + "--:|--:|" * len(programs))
    rows = []
    for name, values in series.items():
        rows.append([score(program, values, days) for program in programs])
        print_row(name, rows[-1][0].rule,
                  *(f"{one.ratio:.3f} | {one.coverage:.1f}" for one in rows[-1]))
    columns = [*zip(*rows)]
    print_row("**Mean**", "", *(
        f"{geometric_mean(one.ratio for one in scores):.3f} | "
        f"{mean(one.coverage for one in scores):.1f}" for scores in columns))
    print_row("Series with error ≤ 1.05; coverage 87 to 93 %", "", *(
        f"{sum(one.ratio <= 1.05 for one in scores)} | "
        f"{sum(87 <= one.coverage <= 93 for one in scores)}" for scores in columns))
    print_row("Intervals wrongly below 0", "", *(
        f"| {sum(one.negative for one in scores):,}" for scores in columns))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("qres")
    parser.add_argument("--before", help="another qres program to compare with")
    parser.add_argument("--half", choices=("tuning", "held-out"))
    parser.add_argument("--days", type=int, default=90, help="longest history, from 2")
    options = parser.parse_args()
    warnings.simplefilter("ignore", RuntimeWarning)  # hours without values
    public_data.require("corpus/forecast", "corpus/nab", "corpus/stations",
                        "data/tables", "data/fleet")
    halves: dict[str, dict[str, Any]] = {}
    for entry in csv.DictReader((HERE / "forecast_series.csv").read_text().split("\n")):
        if options.half not in (None, entry["half"]):
            continue
        path = min(public_data.ROOT.rglob(entry["file"]))
        halves.setdefault(entry["half"], {})[entry["name"]] = load(entry, path)
    for half, series in halves.items():
        print(f"\n## The {half} half\n")
        report([*filter(None, (options.qres, options.before))], series, options.days)
    return 0


if __name__ == "__main__":
    sys.exit(main())
