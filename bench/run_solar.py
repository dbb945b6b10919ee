#!/usr/bin/python3
"""run_solar.py: measures the alerts of qresd on the log of a solar plant.

Prints the table of bench/results/solar.md, which describes the method and the data.
Exits with 77 if the dataset is missing.
"""

import argparse
import csv
import re
import sys
import time
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from statistics import median
from typing import NamedTuple

import public_data
from home_data import DAY, HOUR, WEEK, parse_time
from home_replay import Event, Replay

INVERTERS = range(1, 23)
STEP_S = 900
SUNNY_KW = 300
GRACE_S = 2 * HOUR  # after a stop, for the next hourly check
FORMS = ("ac", "devices", "table")
ADDED = {"dead": (5, 0.0), "halved": (21, 0.5)}  # the inverters with the fewest stops
ADDED_S = parse_time("2020-06-08 10:00")
HEADER = ("Form", "Version", "Stops found", "With a new alert", "Median delay",
          "False alerts per week", "Incidents", "Dead", "Halved")

Plant = dict[int, dict[int, tuple[float, float]]]  # time, inverter: AC and DC power


class Stop(NamedTuple):
    inverter: int
    start_s: int
    end_s: int


def load_plant() -> Plant:
    """The header row is shifted, so the columns have the wrong names."""
    plant = {}
    for path in public_data.require("corpus/solar").glob("*.csv"):
        with path.open(newline="") as file:
            for row in csv.DictReader(file):
                plant[parse_time(f"{row['DATE']} {row['TIME']}")] = {
                    i: (float(row[f"Inverter_No_{i}"]), float(row[f"AC_POWER_{i}"]))
                    for i in INVERTERS if row[f"Inverter_No_{i}"]}
    return dict(sorted(plant.items()))


def add_faults(plant: Plant) -> Plant:
    shares = dict(ADDED.values())
    return {at: {i: (ac * shares.get(i, 1), dc * shares.get(i, 1))
                 for i, (ac, dc) in row.items()} if at >= ADDED_S else row
            for at, row in plant.items()}


def find_usual_power(row: dict[int, tuple[float, float]]) -> float:
    return median([ac for ac, _ in row.values() if ac > 0] or [0])


def list_stops(plant: Plant) -> Iterator[Stop]:
    sunny = {at for at, row in plant.items() if find_usual_power(row) > SUNNY_KW}
    for i in INVERTERS:
        stopped = {at for at in sunny if i in plant[at] and plant[at][i][0] == 0}
        for is_stopped, run in groupby(plant, stopped.__contains__):
            if is_stopped and len(times := list(run)) * STEP_S >= HOUR:
                yield Stop(i, times[0], times[-1] + STEP_S)


def format_lines(plant: Plant, form: str) -> Iterator[tuple[int, str]]:
    if form == "table":
        names = (f"inv{i:02}_ac,inv{i:02}_dc" for i in INVERTERS)
        yield min(plant), f"time,{','.join(names)}\n"
    for at, row in plant.items():
        if form == "table":
            cells = ("{:.2f},{:.2f}".format(*row[i]) if i in row else ","
                     for i in INVERTERS)
            yield at, f"{time.strftime('%FT%TZ', time.gmtime(at))},{','.join(cells)}\n"
            continue
        for i, (ac, dc) in row.items():
            fields = f"ac={ac:.2f}" + (f",dc={dc:.2f}" if form == "devices" else "")
            yield at, f"plant,inverter=inv{i:02} {fields} {at * 10**9}\n"


def list_inverters(event: Event) -> list[int]:
    return [int(number) for number in re.findall(r"inv(\d\d)", event.text)]


def find_report(stop: Stop, events: list[Event]) -> int | None:
    """When `suspect` was first sent during the stop; earlier if it was still active."""
    active = {}
    for event in events:
        if list_inverters(event) != [stop.inverter]:
            continue
        if event.time_s > stop.end_s + GRACE_S:
            break
        if event.kind == "suspect" and event.time_s > stop.start_s:
            return event.time_s
        if event.kind == "suspect":
            active[event.text.split()[1]] = event.time_s
        elif event.kind == "healthy" and "faulty" in event.text:
            active.pop(event.text.split()[1], None)
    return min(active.values(), default=None)


def is_false(event: Event, plant: Plant) -> bool:
    """Whether no inverter that it names was offline or behind in the last 12 hours."""
    rows = [plant.get(at, {}) for at in range(event.time_s - 12 * HOUR,
                                              event.time_s + 1, STEP_S)]
    return not any(
        i not in row or (row[i][0] < 0.75 * find_usual_power(row) > 0.75 * SUNNY_KW)
        for row in rows if row for i in list_inverters(event))


def record(args: argparse.Namespace, plant: Plant, form: str,
           end_s: int) -> list[Event]:
    times = range(min(plant), end_s, STEP_S)
    replay = Replay(args.build, times[len(times) // 2],
                    table="plant" if form == "table" else "")
    events = replay.run(format_lines(plant, form), times)
    for event in events if args.verbose else []:
        print(form, time.strftime("%F %R", time.gmtime(event.time_s)), event.kind,
              "FALSE" if event.kind == "incident" and is_false(event, plant) else "-",
              event.text, file=sys.stderr)
    return events


def measure_added(args: argparse.Namespace, plant: Plant, form: str) -> list[str]:
    events = record(args, add_faults(plant), form, ADDED_S + 2 * DAY)
    return [next((f"{(event.time_s - ADDED_S) / HOUR:.1f} h" for event in events
                  if event.kind in ("suspect", "incident") and event.time_s > ADDED_S
                  and inverter in list_inverters(event)), "Missed")
            for inverter, _ in ADDED.values()]


def measure(args: argparse.Namespace, plant: Plant, form: str) -> list[object]:
    events = record(args, plant, form, max(plant))
    stops = list(list_stops(plant))
    delays_s = [at - stop.start_s for stop in stops
                if (at := find_report(stop, events)) is not None]
    new = [delay_s for delay_s in delays_s if delay_s > 0]
    incidents = [event for event in events if event.kind == "incident"]
    false_count = sum(is_false(event, plant) for event in incidents)
    return [form, args.label, f"{len(delays_s)}/{len(stops)}", len(new),
            f"{median(new) / HOUR:.1f} h" if new else "-",
            f"{false_count * WEEK / (max(plant) - min(plant)):.1f}", len(incidents),
            *(["-", "-"] if args.no_added else measure_added(args, plant, form))]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=lambda text: Path(text).resolve())
    add("--forms", nargs="+", choices=FORMS, default=FORMS)
    add("--label", default="current", help="name of the build in the table")
    add("--no-added", action="store_true", help="omit the runs with added faults")
    add("-v", "--verbose", action="store_true", help="list all events")
    args = parser.parse_args()
    plant = load_plant()
    print("|", " | ".join(HEADER), "|\n" + "| --- " * len(HEADER) + "|")
    for form in args.forms:
        print("|", " | ".join(map(str, measure(args, plant, form))), "|", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
