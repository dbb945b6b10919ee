#!/usr/bin/env python3
"""run_forecast.py: forecast errors and interval coverage on real sensor fleets.

Usage: run_forecast.py FORECAST_FLEET [--check]. FORECAST_FLEET is the program
built from forecast_fleet.c. Requires the datasets of fetch_data.py.
Writes results/forecast.md; --check also fails if a target is missed.
"""

from __future__ import annotations

import statistics
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import public_data

HERE = Path(__file__).resolve().parent
TRIALS = 48
HORIZONS = (1, 6, 24)
ERROR_MAX = 76
COVERAGE = (87, 93)

try:
    import numpy as np
except ImportError:
    print("SKIPPED: this benchmark requires NumPy", file=sys.stderr)
    sys.exit(77)


class Score(NamedTuple):
    forecasts: int
    error: float  # % of the error of persistence
    coverage: float  # % of hours inside the interval
    repeated: float  # % of forecasts that fell back to persistence


Scores = dict[tuple[str, int], Score]


def hourly(rows: Any, per_hour: int) -> Any:
    hours = rows[:len(rows) // per_hour * per_hour].astype(float)
    hours = hours.reshape(-1, per_hour, rows.shape[1])
    counts = np.isfinite(hours).sum(axis=1)
    return np.nansum(hours, axis=1) / np.where(counts > 0, counts, np.nan)


def fleets(data: Path) -> Iterator[tuple[str, bool, Any]]:
    """Yields the name, whether it is weather, and values by hour and station."""
    def beijing(name: str) -> Any:
        return np.genfromtxt(data / "fleet" / f"beijing_{name}.csv", delimiter=",",
                             skip_header=1)[:, 1:]

    stations = data.parent / "corpus" / "stations"
    troy = np.load(stations / "purpleair.npz")
    alps = np.load(stations / "st_bernard.npz")
    yield "Beijing, temperature", True, beijing("temperature_c")
    yield "Beijing, pressure", True, beijing("pressure_hpa")
    for key, name in (("temp", "temperature"), ("hum", "humidity"),
                      ("pres", "pressure")):
        yield f"Troy, {name}", True, hourly(troy[key], 6)
    for key, name in (("ta", "air temperature"), ("ts", "surface temperature"),
                      ("rh", "humidity"), ("sol", "solar radiation"),
                      ("ws", "wind speed")):
        yield f"St Bernard, {name}", True, hourly(alps[key], 30)
    yield "Beijing, ozone", False, beijing("ozone_ug")
    yield "Beijing, PM2.5", False, beijing("pm25_ug")


def replay(program: str, values: Any) -> Scores:
    hours, stations = values.shape
    trials = min(TRIALS, (hours - 18 * 24) // 24)  # their days must not overlap
    done = subprocess.run([program, str(stations), str(hours), str(trials)],
                          input=values.T.tobytes(), stdout=subprocess.PIPE, check=True)
    scores = {}
    for line in done.stdout.decode().splitlines():
        scenario, horizon, *numbers = line.split()
        count, error, persistence, inside, repeated = map(float, numbers)
        if count:
            scores[scenario, int(horizon)] = Score(
                int(count), 100 * error / persistence, 100 * inside / count,
                100 * repeated / count)
    return scores


def mean(results: list[Scores], scenario: str, horizon: int) -> Score:
    scores = [result[scenario, horizon] for result in results]
    return Score(sum(score.forecasts for score in scores),
                 statistics.mean(score.error for score in scores),
                 statistics.mean(score.coverage for score in scores),
                 statistics.mean(score.repeated for score in scores))


def row(name: str, results: list[Scores], scenario: str) -> str:
    scores = [mean(results, scenario, horizon) for horizon in HORIZONS]
    cells = [f"{scores[1].forecasts:,}", *(f"{score.error:.1f}" for score in scores),
             *(f"{score.coverage:.1f}" for score in scores),
             f"{scores[1].repeated:.0f}"]
    return f"| {name} | {' | '.join(cells)} |"


def table(title: str, rows: list[str]) -> str:
    return "\n".join([
        f"| {title} | Forecasts | Error, 1 h | 6 h | 24 h | Coverage, 1 h | 6 h | 24 h "
        "| Persistence chosen, 6 h |", "|---" + "|--:" * 8 + "|", *rows])


def document(weather: dict[str, Scores], others: dict[str, Scores]) -> str:
    joining = [row(name, [scores], "joining") for name, scores in weather.items()]
    joining.append(row("**Weather, mean**", [*weather.values()], "joining"))
    joining += [row(name, [scores], "joining") for name, scores in others.items()]
    long = [scores for scores in weather.values() if ("90-alone", 6) in scores]
    ages = [row(f"{days} days, {label}", long, f"{days}-{kind}") for days in (2, 7, 90)
            for kind, label in (("alone", "alone"), ("fleet", "with the fleet"))]
    return f"""# Forecasts

Written by `bench/run_forecast.py build/dev/bench/forecast_fleet`, which runs the
library behind `qres forecast` and the swarm's default aggregation on Q16.16 vectors.
It does not use the network.

In each of up to {TRIALS} evenly spaced trials, all stations fit their weights to
at most 90 earlier days. Each station in turn then plays a node with a short history and
forecasts 24 to 48 hours after that fit; a swarm renews its weights every 48 hours. A
node that is too young to share weights is left out of the aggregate. No fit sees an
hour after the time of the forecast.

All figures are percentages. The error is the mean absolute error relative to
persistence (repeating the last value). The coverage is the share of actual values
inside the 90 % interval.

## A two-day-old node with the fleet's weights

{table("Fleet", joining)}

The weather in Beijing has 6 stations and the air quality 11, over four years (UCI
Beijing Multi-Site Air Quality). Troy has 11 PurpleAir sensors over two years. The 23
SensorScope stations on the Grand St Bernard pass cover six weeks, so their peers have
15 to 39 days of history. Faulty sensors were not removed.

## By the age of the node

Means of the {len(long)} weather fleets in Beijing and Troy,
with a forecast every six hours.

{table("History", ages)}
"""


def main() -> int:
    words = [word for word in sys.argv[1:] if not word.startswith("--")]
    if len(words) != 1:
        print(__doc__, file=sys.stderr)
        return 2
    data = public_data.require("data/fleet", "corpus/stations").parent
    weather: dict[str, Scores] = {}
    others: dict[str, Scores] = {}
    for name, is_weather, values in fleets(data):
        scores = (weather if is_weather else others)[name] = replay(words[0], values)
        print(row(name, [scores], "joining"), flush=True)
    (HERE / "results" / "forecast.md").write_text(document(weather, others))
    score = mean([*weather.values()], "joining", 6)
    is_met = score.error <= ERROR_MAX and COVERAGE[0] <= score.coverage <= COVERAGE[1]
    print(f"weather, 6 h: error {score.error:.1f} %, coverage {score.coverage:.1f} %: "
          f"target {'met' if is_met else 'missed'}")
    return int("--check" in sys.argv and not is_met)


if __name__ == "__main__":
    sys.exit(main())
