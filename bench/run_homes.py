#!/usr/bin/python3
"""run_homes.py: measures the alerts of qresd on the logs of real homes.

Prints the tables of bench/results/homes.md, which describes the method and the data.
Exits with 77 if a dataset is missing.
"""

import argparse
import re
import sys
import time
from collections import defaultdict
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from statistics import median

import public_data
from home_data import DAY, HOUR, RECORDINGS, WEEK, Home, format_lines
from home_faults import FAULTS, LENGTH_S, Fault, add_faults, place_faults
from home_replay import Message, Replay
from home_rules import measure_rules

COLUMNS = {
    "healthy": ("Alerts in week 1", "Per later week", "In the absence",
                "Messages per week", "False alerts per week"),
    "faults": tuple(fault.capitalize() for fault in FAULTS),
    "rules": ("Excursions", "Never fired", "Within a minute", "Median delay",
              "Longest delay", "Unexpected"),
}
# The entities and days of the faults that the logs contain; model-labelled.
REAL_FAULTS = {("garden_air_sensor_temperature", "2024-02-13"),
               ("yellow_room_sensor_humidity", "2024-02-24")}


@dataclass
class Trial:
    """One recording. Each part returns the cells of its table row."""

    args: argparse.Namespace
    name: str

    def __post_init__(self) -> None:
        self.recording = RECORDINGS[self.name]
        self.span = self.recording.span
        self.departure_s = self.span.stop - self.recording.absent_days * DAY
        restart_s = self.span[len(self.span) // 2]
        options = [f"--{setting}" for setting in self.args.set]
        self.replay = Replay(self.args.build, restart_s, self.args.check_hours, options)

    @cached_property
    def home(self) -> Home:
        return {entity: readings
                for entity, readings in self.recording.load().items()
                if re.search(self.args.entities, entity.id)}

    def note(self, time_s: int, text: str) -> None:
        if self.args.verbose:
            day = time.strftime("%a %F %R", time.gmtime(time_s))
            print(f"{self.name}: {day} {text}", file=sys.stderr)

    def record(self, home: Home, end_s: int, run: int | str) -> list[Message]:
        folder = self.args.keep and self.args.keep / f"{self.name}-{run}"
        if folder:
            folder.mkdir(parents=True)
        lines = format_lines(home, force_update=self.args.force_update)
        lines += [(at, line) for at, line in self.recording.format_devices()
                  if re.search(self.args.entities, line.partition(",")[0])]
        lines.sort(key=lambda line: line[0])
        times = range(self.span.start, end_s, self.args.step)
        replay = replace(self.replay, folder=folder, messages=[])
        for at, kind, stream, text in replay.run(lines, times):
            if self.args.verbose > 1:
                self.note(at, f"{kind} {stream}: {text}")
        return replay.messages

    @cached_property
    def messages(self) -> list[Message]:
        return self.record(self.home, self.span.stop, "healthy")

    def healthy(self) -> list[object]:
        counts = [0, 0, 0]
        real_faults = set()
        later_s = self.span.start + WEEK
        for message in self.messages:
            at = message.time_s
            day = time.strftime("%F", time.gmtime(at))
            for alert in message.list_alerts():
                counts[(at >= later_s) + (at >= self.departure_s)] += 1
                real_faults |= {fault for fault in REAL_FAULTS
                                if fault[0] in alert["series"] and fault[1] == day}
            if message.list_alerts():
                self.note(at, repr(message.text))
        weeks = len(self.span) / WEEK
        return [counts[0], f"{counts[1] * WEEK / (self.departure_s - later_s):.1f}",
                counts[2] if self.recording.absent_days else "-",
                f"{len(self.messages) / weeks:.1f}",
                f"{(sum(counts) - len(real_faults)) / weeks:.2f}"]

    def list_reports(self, fault: Fault, messages: list[Message]) -> list[Message]:
        names = [entity.name for entity in self.home if fault.affects(entity)]
        return [message for message in messages
                if message.list_alerts() and any(name in message.text for name in names)
                and 0 <= message.time_s - fault.start_s < LENGTH_S]

    def faults(self) -> list[object]:
        starts = range(self.span.start + 10 * DAY, self.departure_s - LENGTH_S)
        delays_s = defaultdict(list)
        for seed in self.args.seeds:
            faults = place_faults(self.home, starts, seed)
            sent = self.record(add_faults(self.home, faults), self.departure_s, seed)
            for fault in faults:
                usual = {each.time_s
                         for each in self.list_reports(fault, self.messages)}
                found = [each for each in self.list_reports(fault, sent)
                         if each.time_s not in usual]
                delay_s = found[0].time_s - fault.start_s if found else LENGTH_S
                delays_s[fault.kind].append(delay_s)
                self.note(fault.start_s, f"seed {seed}, {fault}: " + (
                    f"{delay_s / HOUR:.1f} h, {len(found)} alerts: {found[0].text!r}"
                    if found else "MISSED"))
        return [summarize_delays(delays_s[kind]) for kind in FAULTS]

    def rules(self) -> list[object]:
        found = measure_rules(self.replay, self.home, self.span)
        for at, rule in found.missed:
            self.note(at, f"never fired: {rule}")
        for at, rule in found.unexpected:
            self.note(at, f"fired unexpectedly: {rule}")
        delays_s = found.delays_s or [0]
        return [len(found.delays_s) + len(found.missed), len(found.missed),
                sum(delay_s <= 60 for delay_s in found.delays_s),
                f"{median(delays_s):,.0f} s", f"{max(delays_s):,} s",
                len(found.unexpected)]

    def measure(self) -> dict[str, list[object]]:
        return {part: [self.name, self.args.label, *getattr(self, part)()]
                for part in self.args.parts}


def summarize_delays(delays_s: list[int]) -> str:
    timely = [delay_s for delay_s in delays_s if delay_s <= DAY]
    usual = f" ({median(timely) / HOUR:.1f} h)" if timely else ""
    return f"{len(timely)}/{len(delays_s)}{usual}" if delays_s else "-"


def update_table(page: Path, lines: list[str]) -> None:
    """Keeps the rows of other homes and builds."""
    text = page.read_text()
    table = re.search(re.escape(lines[0]) + r"(\|.*\n)*", text)
    assert table, f"{page} has no table with the header {lines[0]}"
    rows = {}
    for line in table[0].splitlines(keepends=True)[2:] + lines[2:]:
        name, label = line[2:].split(" | ")[:2]
        rows[list(RECORDINGS).index(name), label] = line
    merged = lines[:2] + [rows[key] for key in sorted(rows)]
    page.write_text(text.replace(table[0], "".join(merged)))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=lambda text: Path(text).resolve())
    add("--homes", nargs="+", choices=RECORDINGS, default=["february"])
    add("--parts", nargs="+", choices=COLUMNS, default=list(COLUMNS))
    add("--seeds", nargs="+", type=int, default=[1], help="one run with faults each")
    add("--label", default="current", help="name of the build in the tables")
    add("--step", type=int, default=300, help="seconds by which the clock advances")
    add("--check-hours", type=int, default=1, metavar="N",
        help="run the hourly check every N hours, which is faster")
    add("--entities", default="", metavar="REGEX", help="replay only these entities")
    add("--force-update", action="store_true", help="write repeated values too")
    add("--set", action="append", default=[], metavar="KEY=VALUE", help="for qresd")
    add("--keep", type=Path, metavar="DIRECTORY", help="keep the states and logs")
    add("--page", type=Path, help="update the measured rows in this file")
    add("--jobs", type=int, default=1)
    add("-v", "--verbose", action="count", default=0,
        help="list alerts, faults and wrong firings; twice: all events")
    return parser.parse_args()


def main() -> int:
    args = parse_arguments()
    public_data.require("corpus/homes")
    trials = [Trial(args, name) for name in args.homes]
    with ProcessPoolExecutor(args.jobs) as pool:
        results = list(pool.map(Trial.measure, trials))
    for part in args.parts:
        header: list[object] = ["Home", "Version", *COLUMNS[part]]
        rows = [header, *(each[part] for each in results)]
        rows.insert(1, ["---"] * len(header))
        lines = [f"| {' | '.join(map(str, row))} |\n" for row in rows]
        print("".join(lines))
        if args.page:
            update_table(args.page, lines)
    return 0


if __name__ == "__main__":
    sys.exit(main())
