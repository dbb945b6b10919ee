#!/usr/bin/python3
"""run_low_cost.py: measures `qres watch` on networks of low-cost sensors.

Usage: run_low_cost.py QRES [--check]

Requires the datasets of fetch_data.py. Without them or without
NumPy, the exit code is 77. The exit code is 1 if a PurpleAir target is missed.

Writes bench/results/watch_low_cost.md, which describes the protocol.

  --check  only print the results
"""

from __future__ import annotations

import json
import math
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import lru_cache
from itertools import groupby
from pathlib import Path
from typing import Any, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import public_data

try:
    import numpy as np
except ImportError:
    print("SKIPPED: this benchmark requires NumPy", file=sys.stderr)
    sys.exit(77)

BENCH = Path(__file__).resolve().parent.parent
DAY, WEEK = 24, 168
FAULT_HOURS = 15 * DAY
HOUR = timedelta(hours=1)
EPOCH = datetime.fromisoformat("2020-01-01")  # the archives have no timestamps
FAULTY_BAROMETER = "166653"
BLAMED_MAX = 4  # percent of sensor-weeks

Table = dict[str, list[float]]  # hourly means by sensor; NaN in gaps


class Event(NamedTuple):
    sensor: str
    start: float  # hours
    end: float
    kind: str
    alternative: str | None


class Case(NamedTuple):
    name: str
    table: Table
    first_days: range  # of the windows
    history: int  # hours before the fault
    drift: float  # per day
    offset: float
    target: float | None  # percent of drifts detected


@dataclass
class Outcomes:
    reported: list[bool] = field(default_factory=list)
    detected: list[bool] = field(default_factory=list)
    dated: list[bool] = field(default_factory=list)
    start_errors: list[float] = field(default_factory=list)
    offsets: list[bool] = field(default_factory=list)
    blamed: list[bool] = field(default_factory=list)
    blamed_beside: list[bool] = field(default_factory=list)


def load(path: Path, quantity: str, per_hour: int) -> Table:
    with np.load(path) as archive:
        names, values = archive["ids"], archive[quantity].astype(float)
    hours = len(values) // per_hour
    values = values[:hours * per_hour].reshape(hours, per_hour, -1)
    with np.errstate(invalid="ignore"):
        means = np.nansum(values, axis=1) / np.isfinite(values).sum(axis=1)
    return dict(zip(map(str, names), means.T.tolist(), strict=True))


def window(table: Table, start: int, hours: int) -> Table:
    return {name: cells[start:start + hours] for name, cells in table.items()}


def hour_of(time: str | None) -> float:
    return (datetime.fromisoformat(time) - EPOCH) / HOUR if time else math.inf


@lru_cache(maxsize=4096)  # the trials of a window share most rows
def format_row(hour: int, row: tuple[float, ...]) -> str:
    cells = (",%.2f" * len(row) % row).replace("nan", "")
    return (EPOCH + hour * HOUR).isoformat() + cells


def watch_columns(qres: str, table: Table) -> list[dict[str, Any]]:
    """Returns the columns of the command's JSON report."""
    lines = [",".join(["time", *table])]
    for hour, row in enumerate(zip(*table.values(), strict=True)):
        lines.append(format_row(hour, row))
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory) / "table.csv"
        path.write_text("\n".join(lines) + "\n", encoding="ascii")
        run = subprocess.run([qres, "watch", "--json", "--header", "1", path],
                             check=True, capture_output=True)
    return list(json.loads(run.stdout)["columns"])


def events_of(columns: list[dict[str, Any]]) -> list[Event]:
    """Returns the faulty and stuck events."""
    return [Event(column["name"], hour_of(event["from"]),
                  hour_of(event.get("learned", event["to"])),
                  event["kind"], event.get("alternative"))
            for column in columns
            for event in column["events"] if event["kind"] != "missing"]


def watch(qres: str, table: Table) -> list[Event]:
    return events_of(watch_columns(qres, table))


def coverage(cells: list[float]) -> float:
    return statistics.fmean(map(math.isfinite, cells))


def is_stuck(cells: list[float]) -> bool:
    return any(len(list(run)) >= DAY for _, run in groupby(cells))


def inject(table: Table, sensor: str, start: int, drift: float,
           offset: float) -> Table:
    cells = table[sensor]
    return table | {sensor: cells[:start] + [
        x + offset + drift * hour / DAY
        for hour, x in enumerate(cells[start:])]}


def starts(events: list[Event], sensor: str, week: int) -> list[float]:
    """Returns the relative starts of the events that overlap a week."""
    return [e.start - week for e in events
            if e.sensor == sensor and e.start < week + WEEK and e.end > week]


def blamed_weeks(events: list[Event], table: Table, sensors: list[str],
                 start: int) -> list[bool]:
    return [bool(starts(events, sensor, week))
            for sensor in sensors for week in (start, start + WEEK)
            if coverage(table[sensor][week:week + WEEK]) >= 0.8]


def measure_window(qres: str, case: Case, table: Table, out: Outcomes) -> None:
    start = case.history
    sensors = [name for name, cells in table.items()
               if coverage(cells[:start]) >= 0.5 and not is_stuck(cells)
               and coverage(cells[start:start + WEEK]) >= 0.8]
    out.blamed += blamed_weeks(watch(qres, table), table, sensors, start)
    for sensor in sensors:
        others = [name for name in sensors if name != sensor]
        for sign in (1, -1):
            drifting = inject(table, sensor, start, sign * case.drift, 0)
            early = starts(watch(qres, window(drifting, 0, start + WEEK)),
                           sensor, start)
            late = starts(watch(qres, drifting), sensor, start)
            out.reported.append(bool(early))
            out.detected.append(min(early, default=-1) >= 0)
            out.dated.append(min(late, default=-1) >= 0)
            out.start_errors += map(abs, early[:1])
            events = watch(qres,
                           inject(table, sensor, start, 0, sign * case.offset))
            out.offsets.append(bool(starts(events, sensor, start)))
            out.blamed_beside += blamed_weeks(events, table, others, start)


def percent(outcomes: list[bool]) -> float:
    return 100 * statistics.fmean(outcomes)


def load_cases(stations: Path) -> list[Case]:
    cases = []
    for name, quantity, drift, offset, target in (
            ("pressure", "pres", 0.1, 1, 85),
            ("temperature", "temp", 1, 4, 70)):
        table = load(stations / "purpleair.npz", quantity, 6)
        del table[FAULTY_BAROMETER]
        for part, days in (("tuning", range(240, 441, 7)),
                           ("held out", range(455, 653, 7))):
            cases.append(Case(f"PurpleAir {name}, {part}", table, days,
                              45 * DAY, drift, offset, target))
    return [*cases, Case("St Bernard temperature",
                         load(stations / "st_bernard.npz", "ta", 30),
                         range(0, 7, 3), 21 * DAY, 5 / 9, 2, None)]


def real_fault(qres: str, stations: Path) -> str:
    table = load(stations / "purpleair.npz", "pres", 6)
    events = watch(qres, table)
    days = [f"{e.start / DAY:.0f}" for e in events
            if e.sensor == FAULTY_BAROMETER]
    return (f"| {FAULTY_BAROMETER} | {len(days)} | {', '.join(days)} |\n"
            f"| The other ten | {len(events) - len(days)} | |\n")


REPORT = """\
# Faulty-sensor detection on low-cost sensors

Written by `bench/stations/run_low_cost.py build/release/qres`. The results do
not depend on the hardware. [The Beijing stations](watch.md) use the same
defaults.

| Network | Source on GitHub | Window | Fault from | Drift per day | Offset |
|---|---|---|---|---|---|
| 10 PurpleAir sensors | mediasanctuary/air-justice-lab | 60 days | Day 46 \
| 0.1 hPa, 1 °F | 1 hPa, 4 °F |
| 23 SensorScope stations at the Grand St Bernard pass | KatherineHYT/DAND \
| 36 days | Day 22 | 1 °F | 2 °C |

Each trial injects one fault into hourly means. Every sensor gets both signs in
every window. Windows start 7 days apart (St Bernard: 3), so they overlap and
the trials are not independent.

The constants were chosen on the Beijing stations and on PurpleAir days 240 to
499. Held-out faults start on day 500 or later. St Bernard is too short to
split; its results were visible during tuning but determined no constant.

A sensor is scored if it has readings in 50 % of the hours before the fault and
80 % of the next week, and is never constant for 24 hours. Other sensors remain
in the table as neighbours. The faulty PurpleAir sensor 166653 is removed.

## Drifts

- **Reported**: the input ends 7 days after the fault starts, and the sensor
  has an event in those days.
- **Detected**: in addition, the event does not start before the fault. A sensor
  that was already suspect therefore counts as a miss.
- **Full window**: with the whole window as input, the event starts within 7
  days after the fault, and not before it.
- **Start error**: the median absolute error of a reported event's start.

| Data | Trials | Reported, % | Detected, % | Full window, % | Start error, h |
|---|---:|---:|---:|---:|---:|
{drifts}
## Offsets and false alarms

The input is the whole window. A sensor without an injected fault is *blamed* in
each of the two weeks from the fault day that a `faulty` or `stuck` event
overlaps. The data has no labels, so real faults also count as blame.

| Data | Offsets reported, % | Sensor-weeks | Blamed with no fault, % \
| Blamed while a neighbour has an offset, % |
|---|---:|---:|---:|---:|
{blames}
## A real fault

These events are reported for all 712 days of unmodified PurpleAir pressure.

| Sensor | Events | Start days |
|---|---:|---|
{real}"""


def main() -> int:
    words = [word for word in sys.argv[1:] if word != "--check"]
    if len(words) != 1 or any(w.startswith("-") for w in words):
        print(__doc__, file=sys.stderr)
        return 2
    qres = words[0]
    stations = public_data.require("corpus/stations")
    drifts, blames, status = "", "", 0
    for case in load_cases(stations):
        out = Outcomes()
        for day in case.first_days:
            table = window(case.table, day * DAY, case.history + FAULT_HOURS)
            measure_window(qres, case, table, out)
        detected = percent(out.detected)
        alone, beside = percent(out.blamed), percent(out.blamed_beside)
        drifts += (f"| {case.name} | {len(out.detected)} | "
                   f"{percent(out.reported):.0f} | **{detected:.0f}** | "
                   f"{percent(out.dated):.0f} | "
                   f"{statistics.median(out.start_errors):.0f} |\n")
        blames += (f"| {case.name} | {percent(out.offsets):.0f} | "
                   f"{len(out.blamed)} | {alone:.1f} | {beside:.1f} |\n")
        if case.target is not None and (detected < case.target
                                        or max(alone, beside) > BLAMED_MAX):
            print(f"{case.name}: expected at least {case.target} % detected "
                  f"and at most {BLAMED_MAX} % blamed", file=sys.stderr)
            status = 1
    text = REPORT.format(drifts=drifts, blames=blames,
                         real=real_fault(qres, stations))
    print(text, end="")
    if "--check" not in sys.argv:
        (BENCH / "results/watch_low_cost.md").write_text(text, encoding="utf-8")
    return status


if __name__ == "__main__":
    sys.exit(main())
