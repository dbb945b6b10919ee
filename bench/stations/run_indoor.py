#!/usr/bin/python3
"""run_indoor.py: measures `qres watch` on sensors inside buildings.

Usage: run_indoor.py QRES [--tuning]

Requires the files that bench/results/watch_indoor.md lists. Without them or
without NumPy, the exit code is 77. Prints the table rows of that page.

  --tuning  leave out the held-out networks
"""

from __future__ import annotations

import csv
import math
import re
import statistics
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import public_data
from run_low_cost import (
    DAY,
    EPOCH,
    HOUR,
    WEEK,
    Table,
    coverage,
    events_of,
    inject,
    percent,
    starts,
    watch,
    watch_columns,
    window,
)

HISTORY_MIN, HISTORY_MAX = 14 * DAY, 60 * DAY
STEP = WEEK + 5  # so that faults start at all times of the day
FAULT_WEEKS_MAX = 12  # per network
OFFSETS = {"temperature": 2, "humidity": 10, "co2": 200}
DRIFT_DAYS = 4  # until a drift equals the offset
HINDSIGHT = 4 * DAY  # events are backdated, so blame is scored this much later
MEASURES = ("reported", "offsets", "drifts", "found", "alone",
            "blamed", "named", "beside", "unchecked")

Reading = tuple[str, int, float]  # sensor, hour, value
Outcomes = dict[str, list[bool]]  # by measure


class Network(NamedTuple):
    name: str
    read: Callable[[Path], Iterable[Reading]]
    quantities: dict[str, str]  # patterns of the names of the scored sensors


def read_rows(rows: Iterable[list[str]], wanted: str,
              prefix: str = "") -> Iterator[Reading]:
    """Reads the matching columns of a table that starts with the time."""
    header, *body = rows
    columns = [i for i, name in enumerate(header) if re.search(wanted, name)]
    for row in body:
        hour = (datetime.fromisoformat(row[0][:16]) - EPOCH) // HOUR
        for i in columns:
            if row[i].strip() not in ("", "NA"):
                yield prefix + header[i], hour, float(row[i])


def rows_of(path: Path, delimiter: str = ",") -> Iterator[list[str]]:
    return csv.reader(path.read_text().splitlines(), delimiter=delimiter)


def read_smart_home(data: Path) -> Iterator[Reading]:
    for path in sorted((data / "Measurements").glob("*.csv")):
        if path.stem.endswith(("_Temperature", "_Humidity")):
            for time, value in rows_of(path, "\t"):
                yield path.stem, int(time) // 3600, float(value)


def read_sml(data: Path) -> Iterator[Reading]:
    header, *body = rows_of(data / "NEW-DATA-1.T15.txt", " ")
    names = [name.split(":")[1] for name in header if ":" in name]
    rows = [["-".join(reversed(date.split("/"))) + " " + time, *cells]
            for date, time, *cells in body]
    return read_rows([names[1:], *rows], "^(Temperature|Humedad|CO2)_")


def read_robod(data: Path) -> Iterator[Reading]:
    for room in "123":
        yield from read_rows(rows_of(data / f"combined_Room{room}.csv"),
                             "^(air_temperature|indoor_)", f"room{room}_")


# By days with readings. The first, third and fifth are the tuning half.
NETWORKS = (
    Network("Lucerne flats",
            lambda data: read_rows(rows_of(data / "flatTempHum.csv", ";"), "Flat"),
            {"temperature": "Temp", "humidity": "Hum"}),
    Network("Appliances house",
            lambda data: read_rows(rows_of(data / "energy_weather_temp.csv"),
                                   r"^(T|RH_)\d"),
            {"temperature": "T[^6]", "humidity": "RH_[^6]"}),  # 6 is outdoors
    Network("Open Smart Home", read_smart_home,
            {"temperature": "Temperature", "humidity": "Humidity"}),
    Network("Brisbane house",
            lambda data: read_rows(rows_of(data / "indoor.csv"), "living|bedroom"),
            {"temperature": "."}),
    Network("SML2010", read_sml,
            {"temperature": "Temperature_[CH]", "humidity": "Humedad_[CH]",
             "co2": "CO2"}),
    Network("ROBOD", read_robod,
            {"temperature": "temperature", "humidity": "humidity", "co2": "co2"}),
)


def hourly_means(readings: Iterable[Reading]) -> Table:
    cells: dict[str, dict[int, list[float]]] = defaultdict(lambda: defaultdict(list))
    for sensor, hour, value in readings:
        cells[sensor][hour].append(value)
    hours = range(min(map(min, cells.values())), max(map(max, cells.values())) + 1)
    return {sensor: [statistics.fmean(own.get(hour, [math.nan])) for hour in hours]
            for sensor, own in cells.items()}


def weeks(network: Network,
          table: Table) -> Iterator[tuple[Table, int, dict[str, int]]]:
    """Yields a week in its context, its start, and each scored sensor's offset."""
    hours = len(next(iter(table.values())))
    for first in range(HISTORY_MIN, hours - WEEK + 1, STEP):
        start = min(first, HISTORY_MAX)
        part = window(table, first - start, start + WEEK + HINDSIGHT)
        offsets = {name: OFFSETS[quantity] for name, cells in part.items()
                   for quantity, pattern in network.quantities.items()
                   if re.search(pattern, name) and coverage(cells[:start]) >= 0.5
                   and coverage(cells[start:start + WEEK]) >= 0.7}
        if offsets:
            yield part, start, offsets


def measure_blame(qres: str, part: Table, start: int, sensors: list[str],
                  out: Outcomes) -> None:
    columns = watch_columns(qres, part)
    events = events_of(columns)
    rivals = [e._replace(sensor=e.alternative) for e in events if e.alternative]
    out["blamed"] += [bool(starts(events, name, start)) for name in sensors]
    out["named"] += [bool(starts(events + rivals, name, start)) for name in sensors]
    out["unchecked"] += ["unchecked" in c for c in columns if c["name"] in sensors]


def measure_faults(qres: str, part: Table, start: int, offsets: dict[str, int],
                   out: Outcomes) -> None:
    before = watch(qres, part)
    for name, magnitude in offsets.items():
        is_new = not starts(before, name, start)
        for size in (magnitude, -magnitude):
            for kind, drift, offset in (("offsets", 0.0, size),
                                        ("drifts", size / DRIFT_DAYS, 0)):
                events = watch(qres, inject(part, name, start, drift, offset))
                faults = [e for e in events if e.kind == "suspect" and is_new]
                onsets = starts(faults, name, start)
                is_found = min(onsets, default=-1) >= 0
                certain = [e for e in faults if e.alternative is None]
                out["reported"].append(bool(onsets))
                out[kind].append(is_found)
                out["alone"].append(is_found and bool(starts(certain, name, start)))
                out["beside"] += [bool(starts(events, other, start))
                                  for other in offsets if other != name]


def measure(qres: str, network: Network, table: Table) -> Outcomes:
    out: Outcomes = defaultdict(list)
    every = list(weeks(network, table))
    for number, (part, start, offsets) in enumerate(every):
        measure_blame(qres, part, start, list(offsets), out)
        if number % math.ceil(len(every) / FAULT_WEEKS_MAX) == 0:
            measure_faults(qres, window(part, 0, start + WEEK), start, offsets, out)
    out["found"] = out["offsets"] + out["drifts"]
    return out


def print_row(name: str, out: Outcomes) -> None:
    cells = " | ".join(f"{percent(out[key]):.1f}" if out[key] else ""
                       for key in MEASURES)
    print(f"| {name} | {len(out['found'])} | {len(out['blamed'])} | {cells} |",
          flush=True)


def main() -> int:
    words = [word for word in sys.argv[1:] if word != "--tuning"]
    if len(words) != 1 or any(w.startswith("-") for w in words):
        print(__doc__, file=sys.stderr)
        return 2
    data = public_data.require("corpus/indoor", "corpus/indoor/indoor.csv")
    halves = ["Tuning"] if "--tuning" in sys.argv else ["Tuning", "Held out"]
    for first, half in enumerate(halves):
        totals: dict[str, Outcomes] = defaultdict(lambda: defaultdict(list))
        for network in NETWORKS[first::2]:
            table = hourly_means(network.read(data))
            rooms = [name for name in table
                     if re.search(network.quantities["temperature"], name)]
            for label, names in ((f"**{half}**", list(table)),
                                 (f"{half}, two thermometers", rooms[:2]),
                                 (f"{half}, one thermometer", rooms[:1])):
                out = measure(words[0], network, {name: table[name] for name in names})
                if "thermometer" not in label:
                    print_row(network.name, out)
                for key in MEASURES:
                    totals[label][key] += out[key]
        for label, total in totals.items():
            print_row(label, total)
    return 0


if __name__ == "__main__":
    sys.exit(main())
