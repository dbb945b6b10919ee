#!/usr/bin/python3
"""run_anomaly_peers.py: the alerts of a new sensor, with and without anomaly-peers.

Prints the tables of bench/results/anomaly-peers.md, which describes the method and
the data. Exits with 77 if NumPy or a dataset is missing.
"""

import argparse
import random
import re
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import home_data
import public_data
from run_anomalies import table_row
from run_anomaly_events import (
    DAY,
    EPOCH,
    FAULTY_BAROMETER,
    WEEK,
    Station,
    parse_times,
    parse_values,
    read_rows,
    read_station,
)
from run_incidents import Lines, format_lines

# isort: split
import numpy as np

BLIND_ROWS = 150
BATCH = 3  # trials per recorder, which reports 60 alerts a minute
ALERT = re.compile(r": (\w+): incident on device \{id=new\} since (\S+)Z")
FINDING = re.compile(r": (\w+): series \w+\{id=new\} at (\S+)Z")
MODES = ("without", "with", "established")


@dataclass(frozen=True)
class Quantity:
    interval_s: int
    values: Any  # [rows, sensors]
    step: float  # the size of a fault


@dataclass(frozen=True)
class Trial:
    """Three weeks of two sensors. The new one appears for the last week."""

    donor: Station
    copies: dict[str, Station]  # of the new sensor, by fault
    windows: dict[str, range]  # the times at which an alert detects each fault


def load_networks() -> Iterator[tuple[str, list[Quantity]]]:
    stations = public_data.require("corpus/stations")
    fleet = public_data.require("data/fleet")
    rooms = public_data.require("corpus/indoor/energy_weather_temp.csv")
    troy = np.load(stations / "purpleair.npz")
    healthy = troy["ids"] != FAULTY_BAROMETER
    steps = {"temp": 9, "hum": -20, "pres": 5}
    yield "PurpleAir", [Quantity(600, troy[k][:, healthy], x) for k, x in steps.items()]
    paths = [fleet / f"beijing_{k}.csv" for k in ("temperature_c", "pressure_hpa")]
    yield "Beijing", [Quantity(3600, read_station("", k, {}).values, 5) for k in paths]
    alps = np.load(stations / "st_bernard.npz")
    yield "St Bernard", [Quantity(120, alps["ta"], 5), Quantity(120, alps["rh"], -20)]
    header, *rows = ([cell.strip() for cell in row] for row in read_rows(rooms))
    house = []
    for prefix, step in (("T", 5), ("RH_", -20)):
        columns = [header.index(prefix + room) for room in "12345789"]  # 6 is outdoors
        house.append(Quantity(600, parse_values(rows, columns).round(2), step))
    yield "House", house


def draw_trial(rng: random.Random, quantity: Quantity, half: int, field: str) -> Trial:
    day = DAY // quantity.interval_s
    values = quantity.values[:, half::2]
    while True:
        first = rng.randrange(len(values) - 21 * day)
        pair = values[first : first + 21 * day, rng.sample(range(values.shape[1]), 2)]
        if np.isfinite(pair).reshape(3, -1, 2).mean(axis=1).min() >= 0.9:
            break
    times = EPOCH + quantity.interval_s * np.arange(len(pair))
    donor = Station("", [field], times, pair[:, :1], {}, 0)
    rows = 14 * day + np.flatnonzero(np.isfinite(pair[14 * day :, 1]))
    copies = {"healthy": replace(donor, values=pair[:, 1:])}
    windows = {}
    for fault, row, change in (
        ("spike", rng.choice(rows[:BLIND_ROWS]), np.r_[2, np.zeros(7)]),
        ("drift", rng.randrange(14 * day, 20 * day), np.linspace(0, 4, day)),
    ):
        copy = copies["healthy"].select(np.arange(min(row + len(change), len(pair))))
        copy.values[row:, 0] += quantity.step * change[: len(pair) - row]
        copies[fault] = copy
        windows[fault] = range(times[row], copy.times[-1] + 1)
    return Trial(donor, copies, windows)


def record(qresd: Path, lines: Lines, fields: list[str], *options: str) -> str:
    """Returns the log of a recorder that has received the lines in order of time."""
    with tempfile.TemporaryDirectory() as state:
        log = subprocess.run(
            [
                qresd,
                "--state",
                state,
                "--stdin",
                "x",
                "--late-after",
                "off",
                *options,
                "--watch-days",
                "0",
                *["--anomaly-peers", ",".join(fields)] * bool(fields),
            ],
            input="".join(line for _, line in sorted(lines)),
            text=True,
            capture_output=True,
            check=True,
        ).stderr
    assert "further incidents" not in log
    return log


def list_times(pattern: re.Pattern[str], log: str, stream: str) -> set[int]:
    times = [at for name, at in pattern.findall(log) if name == stream]
    return set(parse_times(times).tolist())


def run_trials(qresd: Path, trials: list[Trial], mode: str) -> Iterator[list[int]]:
    """For each: spike found, drift found, false alerts, and detector kept."""
    start_s = EPOCH + 2 * WEEK
    lines = []
    for i, trial in enumerate(trials):
        donor = format_lines(f"{i},id=donor", trial.donor)
        for fault, copy in trial.copies.items():
            lines += [(at, fault + line) for at, line in donor if at <= copy.times[-1]]
            rows = (copy.times >= start_s) | (mode == "established")
            lines += format_lines(f"{fault}{i},id=new", copy.select(rows))
    fields = [trial.donor.names[0] for trial in trials if mode == "with"]
    log = record(qresd, lines, fields)
    for i, trial in enumerate(trials):
        false = list_times(ALERT, log, f"healthy{i}")
        found = [
            any(at in window for at in list_times(ALERT, log, f"{fault}{i}") - false)
            for fault, window in trial.windows.items()
        ]
        acts = re.findall(rf"healthy{i}: series \w+{{id=new}} (inherits|drops)", log)
        yield [*found, sum(at >= start_s for at in false), acts == ["inherits"]]


def measure_network(args: argparse.Namespace, network: list[Quantity]) -> list[str]:
    rng = random.Random(1)
    results: dict[str, list[list[int]]] = defaultdict(list)
    for first in range(0, args.trials, BATCH):
        trials = [
            draw_trial(rng, network[i % len(network)], int(not args.tuning), f"f{i}")
            for i in range(first, min(first + BATCH, args.trials))
        ]
        for mode in args.modes:
            results[mode] += run_trials(args.qresd, trials, mode)
    spikes, drifts, false, kept = np.mean(list(results.values()), axis=1).T
    return [
        " / ".join(f"{100 * x:.0f}" for x in spikes),
        " / ".join(f"{100 * x:.0f}" for x in drifts),
        " / ".join(f"{x:.2f}" for x in false),
        f"{100 * kept.max():.0f}",
    ]


def read_pump(path: Path) -> tuple[Station, Any]:
    """The readings from time 0, and the times of the labelled fault."""
    _, *rows = read_rows(path, ";")
    times = parse_times([row[0] for row in rows])
    times -= times[0]
    values = parse_values(rows, np.s_[1:])
    pump = Station("", [f"f{i}" for i in range(8)], times, values[:, :8], {}, 0)
    return pump, times[values[:, 8:9].any(axis=1)]


def measure_pumps(args: argparse.Namespace, mode: str) -> list[int]:
    skab = public_data.require("corpus/skab")
    donor, _ = read_pump(skab / "data/anomaly-free/anomaly-free.csv")
    donor = replace(donor, times=donor.times - donor.times[-1] + EPOCH - 1)
    history = format_lines("pump,id=donor", donor)
    totals = np.zeros(6, int)
    for path in sorted(skab.glob("data/*/[0-9]*.csv")):
        pump, fault = read_pump(path)
        lines = format_lines("pump,id=new", replace(pump, times=pump.times + EPOCH))
        # In two streams, the donor's findings leave the log's limit to the new pump.
        lines = [(at, "new" + line) for at, line in lines]
        log = record(args.qresd, history + lines, pump.names * (mode == "with"))
        window = set(range(EPOCH + fault[0], EPOCH + fault[-1] + 101))
        findings, alerts = (list_times(k, log, "newpump") for k in (FINDING, ALERT))
        totals += [
            1,
            bool(findings & window),
            bool(alerts & window),
            len(alerts - window),
            log.count(" inherits "),
            log.count(" drops "),
        ]
    return [int(total) for total in totals]


def measure_home(qresd: Path, recording: home_data.Recording) -> list[int]:
    """Every entity gets a new name after two weeks."""
    start_s = recording.span.start + 2 * WEEK
    lines = [
        (at, line.replace("entity_id=", "entity_id=new_") if at >= start_s else line)
        for at, line in home_data.format_lines(recording.load())
    ]
    logs = [record(qresd, lines, fields) for fields in ([], ["value"])]
    heirs = set(re.findall(r"=new_(\w+)} inherits", logs[1]))
    alerts = (re.findall(r"incident on .*=new_\w+} since", log) for log in logs)
    return [len(heirs), *map(len, alerts)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("qresd", type=Path)
    parser.add_argument("--tuning", action="store_true", help="use the tuning sensors")
    parser.add_argument("--trials", type=int, default=60, help="per network")
    parser.add_argument("--modes", nargs="+", choices=MODES, default=MODES)
    args = parser.parse_args()
    for name, network in load_networks():
        print(table_row(name, *measure_network(args, network)), flush=True)
    for mode in MODES[:2]:
        print(table_row(mode, *measure_pumps(args, mode)))
    for name, recording in home_data.RECORDINGS.items():
        print(table_row(name, *measure_home(args.qresd, recording)))


if __name__ == "__main__":
    main()
