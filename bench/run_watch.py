#!/usr/bin/env python3
"""run_watch.py: measures which injected sensor faults `qres watch` detects.

Usage: run_watch.py QRES [--all | --between]

Injects faults, one at a time, into hourly readings of real stations after 90 days of
history. A fault is detected if `watch` reports the station within 7 days. Writes
bench/results/watch.md.

Requires the datasets of fetch_data.py, and exits with code 77 without them.

The evaluation starts in March 2015. The detector's constants were chosen on earlier
months and on synthetic stations, with three exceptions that were tuned on the
evaluated months: the allowance for a sensor's usual variation, the smallest
deviation that counts as the start of a fault, and the limits that confirm an
alarm. stations/run_low_cost.py measures low-cost sensors.

  --all      also evaluate the earlier months
  --between  evaluate the weeks halfway between the usual ones, which were used
             only to tune the confirmation limits, and only print the results

If the titanlib package is installed, its buddy check and spatial consistency test run
hourly as baselines, using the station coordinates. Each runs on the raw readings and
on readings corrected for each station's usual difference. For each quantity, they get
the threshold and the number of flagged hours per day that detect the most faults with
no more false alarms than `watch`. A user could not choose these in advance.
"""

from __future__ import annotations

import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial

import figures

try:
    import titanlib
except ImportError:
    titanlib = None

HISTORY, WEEK = 90 * 24, 7 * 24
STEP = 37 * 24  # between two weeks that are judged: all hours of a year
SECOND_HALF = 17520  # hours since March 2013
# Latitude and longitude of the stations.
PLACES = {
    "Changping": (40.217, 116.230), "Dingling": (40.292, 116.220),
    "Dongsi": (39.929, 116.417), "Guanyuan": (39.929, 116.339),
    "Gucheng": (39.914, 116.184), "Huairou": (40.328, 116.628),
    "Nongzhanguan": (39.937, 116.461), "Shunyi": (40.127, 116.655),
    "Tiantan": (39.886, 116.407), "Wanliu": (39.987, 116.287),
    "Wanshouxigong": (39.878, 116.352),
}


@dataclass
class Quantity:
    name: str
    file: str
    unit: str
    offset: float
    drift: float  # a day
    places: int
    end: int  # hours; pressures are broken as published behind it
    least: float = -1e9


QUANTITIES = (
    Quantity("pressure", "beijing_pressure_hpa", "hPa", 1, 0.1, 1, 31000),
    Quantity("temperature", "beijing_temperature_c", "C", 2, 0.5, 1, 35064),
    Quantity("PM2.5", "beijing_pm25_ug", "ug/m3", 30, 10, 0, 35064, 0),
    Quantity("ozone", "beijing_ozone_ug", "ug/m3", 30, 10, 0, 35064, 0),
)

# What a fault makes of a reading, its hour since it began, and the first one.
Fault = Callable[[Quantity, float, int, float], float]
FAULTS: dict[str, Fault] = {
    "too high": lambda q, x, h, _: x + q.offset,
    "too low": lambda q, x, h, _: x - q.offset,
    "drifts up": lambda q, x, h, _: x + q.drift * h / 24,
    "drifts down": lambda q, x, h, _: x - q.drift * h / 24,
    "stuck": lambda q, x, h, first: first,
    "jumps": lambda q, x, h, _: x + 2 * q.offset * (1 if h * 7 % 5 > 1 else -1),
}

Cells = list[list[float | None]]  # [station][hour]


@dataclass
class Set:
    quantity: Quantity
    times: list[str]
    stations: list[str]
    cells: Cells


@dataclass
class Trial:
    """A week of one station, and how it was judged."""

    start: int
    station: int
    fault: str  # "": none
    ours: bool = False
    off_h: float | None = None  # `from` against the truth
    flags: dict[str, int] = field(default_factory=dict)


def load(quantity: Quantity, data: pathlib.Path) -> Set:
    rows = [line.split(",") for line in
            (data / "fleet" / f"{quantity.file}.csv").read_text().split()]
    body = rows[1:quantity.end]
    columns = range(1, len(rows[0]))
    return Set(quantity, [row[0] for row in body], rows[0][1:],
               [[float(row[c]) if row[c] else None for row in body]
                for c in columns])


def plant(one: Set, trial: Trial) -> list[float | None]:
    """The readings of the trial's station in its week."""
    q, cells = one.quantity, one.cells[trial.station]
    week = cells[trial.start:trial.start + WEEK]
    if not trial.fault:
        return week
    first = next((x for x in week if x is not None), 0.0)
    return [None if x is None else
            max(round(FAULTS[trial.fault](q, x, h, first), q.places), q.least)
            for h, x in enumerate(week)]


# ---- qres watch -------------------------------------------------------------


def write_table(path: pathlib.Path, one: Set, begin: int,
                columns: Cells) -> None:
    """Readings of all stations from the hour `begin` on."""
    with open(path, "w", encoding="ascii") as file:
        file.write("time," + ",".join(one.stations) + "\n")
        for time, *row in zip(one.times[begin:], *columns, strict=False):
            cells = ("" if x is None else f"{x:.{one.quantity.places}f}"
                     for x in row)
            file.write(time + "," + ",".join(cells) + "\n")


def watch(qres: str, path: pathlib.Path) -> list[list[dict[str, str]]]:
    """The events of each station, but for what is missing."""
    run = subprocess.run([qres, "watch", "--json", path], check=True,
                         capture_output=True, text=True)
    path.unlink()
    return [[event for event in column["events"] if event["kind"] != "missing"]
            for column in json.loads(run.stdout)["columns"]]


def alarms_a_year(qres: str, one: Set, first: int) -> float:
    """Of a device, in one table of all months from `first` on."""
    columns = [cells[first:] for cells in one.cells]
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder) / "all.csv"
        write_table(path, one, first, columns)
        alarms = sum(map(len, watch(qres, path)))
    return alarms * 365.25 * 24 / sum(map(len, columns))


def events(qres: str, one: Set, trial: Trial,
           folder: str) -> Iterator[tuple[int, int]]:
    """Station and hour of each event that reaches into the week."""
    name = f"{trial.start}-{trial.station}-{trial.fault}.csv"
    path = pathlib.Path(folder) / name
    begin = trial.start - HISTORY
    columns = [cells[begin:trial.start + WEEK] for cells in one.cells]
    columns[trial.station][HISTORY:] = plant(one, trial)
    write_table(path, one, begin, columns)
    begins = {time: hour for hour, time in enumerate(one.times)}
    start = one.times[trial.start]
    for station, found in enumerate(watch(qres, path)):
        for event in found:
            # What was learned is usual since then.
            end = event.get("learned", event["to"])
            if end is None or end[:16] > start:
                yield station, begins[event["from"][:13] + ":00"]


def judge(qres: str, one: Set, trials: list[Trial]) -> None:
    def work(trial: Trial) -> None:
        for station, hour in events(qres, one, trial, folder):
            if station == trial.station:
                trial.ours = True
                trial.off_h = abs(hour - trial.start)

    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(2) as pool:
        list(pool.map(work, trials))


# ---- titanlib ---------------------------------------------------------------

LIMITS = (1.0, 1.5, 2.0, 3.0)


def usual(one: Set, start: int) -> list[float]:
    """Mean distance of each station from the middle of all, 90 days long."""
    away: list[list[float]] = [[] for _ in one.stations]
    for hour in range(start - HISTORY, start):
        row = [cells[hour] for cells in one.cells]
        known = [x for x in row if x is not None]
        if len(known) > 2:
            middle = statistics.median(known)
            for at, x in zip(away, row, strict=True):
                if x is not None:
                    at.append(x - middle)
    return [statistics.fmean(at) if at else 0.0 for at in away]


def flag(one: Set, trial: Trial, shift: list[float]) -> dict[str, int]:
    """For each check and threshold the most flags of 24 hours."""
    hours: dict[str, list[bool]] = {}
    for hour, own in enumerate(plant(one, trial)):
        row = [cells[trial.start + hour] for cells in one.cells]
        row[trial.station] = own
        if own is None:
            continue
        here = [i for i, x in enumerate(row) if x is not None]
        at, count = here.index(trial.station), len(here)
        values = [(row[i] or 0.0) - shift[i] for i in here]
        only = [int(i == trial.station) for i in here]
        places = [PLACES[one.stations[i]] for i in here]
        points = titanlib.Points([lat for lat, _ in places],
                                 [lon for _, lon in places], [0.0] * count)
        score = titanlib.sct(
            points, values, 3, 20, 1e5, 2e5, 1, 20, 100.0, 1e4, 200.0,
            [1.0] * count, [1.0] * count, [0.5] * count, only)[1][at]
        for limit in LIMITS:
            buddy = titanlib.buddy_check(points, values, [1e5], [2], limit, 0.0,
                                         0.0, 0.1, 1, only)
            hours.setdefault(f"buddy {limit}", []).append(buddy[at] != 0)
            hours.setdefault(f"sct {limit}", []).append(score > limit**2)
    return {check: max(sum(flags[i:i + 24]) for i in range(len(flags)))
            for check, flags in hours.items()}


def flag_both(one: Set, trial: Trial) -> dict[str, int]:
    return flag(one, trial, [0.0] * len(one.stations)) | {
        f"usual {check}": most for check, most in
        flag(one, trial, usual(one, trial.start)).items()}


def is_flagged(key: str, least: int, trial: Trial) -> bool:
    return trial.flags.get(key, 0) >= least


def best_of(trials: list[Trial], check: str, alarms: float) -> dict[str, float]:
    """What a check finds at its best setting with at most `alarms`."""
    best: dict[str, float] = {}
    settings = {key for t in trials for key in t.flags if key.startswith(check)}
    for key in sorted(settings):
        for least in range(1, 25):
            shares = share(trials, partial(is_flagged, key, least))
            if shares[""] <= alarms and (not best or mean(shares) > mean(best)):
                best = shares
    return best


# ---- tables -----------------------------------------------------------------


def share(trials: list[Trial],
          found: Callable[[Trial], bool]) -> dict[str, float]:
    """Percent found of each fault; of "": false alarms."""
    return {fault: 100 * statistics.fmean(
        found(t) for t in trials if t.fault == fault)
        for fault in ("", *FAULTS)}


def mean(shares: dict[str, float]) -> float:
    return statistics.fmean(shares[fault] for fault in FAULTS)


def row(name: str, shares: dict[str, float]) -> str:
    cells = (f"{shares[f]:.0f}" for f in FAULTS)
    return (f"| {name} | {' | '.join(cells)} | **{mean(shares):.0f}** | "
            f"{shares['']:.1f} |\n")


def report(qres: str, one: Set, first: int) -> str:
    """Of weeks from `first` on, behind their history."""
    q = one.quantity
    starts = range(first + HISTORY, len(one.times) - WEEK, STEP)
    healthy = [Trial(s, station, "") for s in starts
               for station in range(len(one.stations))]
    judge(qres, one, healthy)
    # Who is suspect as published is no place to plant a fault.
    trials = [Trial(t.start, t.station, fault) for t in healthy if not t.ours
              for fault in FAULTS]
    judge(qres, one, trials)
    every = healthy + trials
    ours = share(every, lambda t: t.ours)
    text = (f"\n## {q.name}: offset {q.offset:g} {q.unit}, drift {q.drift:g} "
            f"{q.unit} per day\n\nThe test covers {len(healthy)} station-weeks "
            f"from {len(one.stations)} stations. On the unmodified readings of\n"
            "the whole period, `qres watch` raises "
            f"{alarms_a_year(qres, one, first):.1f} alarms per device-year.\n\n"
            f"| detector | {' | '.join(FAULTS)} | mean | "
            f"false alarms |\n|---|{'---:|' * 8}\n"
            + row("qres watch", ours))
    if titanlib is not None:
        with ProcessPoolExecutor(2) as pool:
            for trial, flags in zip(every, pool.map(
                    partial(flag_both, one), every, chunksize=64),
                    strict=True):
                trial.flags = flags
        for check, name in (("buddy", "titanlib buddy check"),
                            ("sct", "titanlib SCT"),
                            ("usual buddy", "buddy check, bias-corrected"),
                            ("usual sct", "SCT, bias-corrected")):
            text += row(name, best_of(every, check, ours[""]))
    found = [t.off_h for t in trials if t.off_h is not None
             and t.fault in ("too high", "too low", "stuck")]
    if found:
        text += ("\nFor offsets and stuck values, the median error of the reported "
                 f"start time is\n{statistics.median(found):.0f} hours.\n")
    return text


INTRODUCTION = """\
# Faulty-sensor detection

Written by `bench/run_watch.py build/release/qres`.

Faults are injected, one at a time, into hourly readings from stations in Beijing,
after 90 days of history. A fault counts as detected if the station is reported
within 7 days. The tables give percentages.

- **too high**, **too low**: a constant offset, stated in the heading.
- **drifts up**, **drifts down**: an error that grows at the rate in the heading.
- **stuck**: the value stays constant.
- **jumps**: the error alternates irregularly between plus and minus twice the
  offset.
- **false alarms**: station-weeks with an alarm although no fault was injected.

The baselines are the buddy check and the spatial consistency test (SCT) of titanlib.
In the *bias-corrected* rows, each station's usual difference from the others is
subtracted first, as `qres watch` does. Each baseline uses the settings that detect
the most faults with no more false alarms than `qres watch`. This favours the
baselines, because a user could not choose those settings in advance.
"""


def main() -> int:
    qres, data = figures.arguments(__doc__ or "", "data/fleet")
    first = 0 if "--all" in sys.argv else SECOND_HALF
    if "--between" in sys.argv:
        first += STEP // 2
    text = INTRODUCTION
    for quantity in QUANTITIES:
        text += report(qres, load(quantity, data), first)
        print(text.rsplit("\n## ", 1)[1], flush=True)
    if "--between" not in sys.argv:
        (figures.HERE / "results/watch.md").write_text(text, encoding="ascii")
    return 0


if __name__ == "__main__":
    sys.exit(main())
