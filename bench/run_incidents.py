#!/usr/bin/python3
"""run_incidents.py: counts the alerts of qresd for real stations and for NAB.

Prints the tables of bench/results/incidents.md. bench/results/anomaly-events.md lists
the sources of the data. Exits with 77 if NumPy or a dataset is missing.
"""

import argparse
import re
import sys
import tempfile
import time
from bisect import bisect_left
from collections import Counter, defaultdict
from concurrent.futures import ProcessPoolExecutor
from dataclasses import replace
from functools import partial
from math import isnan
from pathlib import Path
from typing import Any

import nab_score
import public_data
from home_replay import Replay
from run_anomalies import HERE, table_row
from run_anomaly_events import (
    DAY,
    EPOCH,
    WEEK,
    Station,
    list_starts,
    load_stations,
    parse_times,
    read_rows,
)

sys.path.insert(0, str(HERE.parent / "tests/support"))

import numpy as np
from recorder_fixture import Recorder
from stepped_recorder import SteppedRecorder

STEP_S = 600  # by which the clock advances
CHECK_HOURS = 24  # between sensor checks, which take most of the time
RUNS_MAX = 6  # of each source
FAULTS = ("spike", "step", "stuck", "all stuck", "all zero", "outage")
FINDING = re.compile(
    r"Z s\d+: (series \S+ (at|is stuck|has been) |anomaly detected|no data received)"
)
# The further devices beside a series of NAB: idle ones, and running ones.
NEIGHBOURS = {"alone": (0, 0), "one idle": (1, 0), "eight idle": (8, 0),
              "one running": (0, 1)}
FLEET_PERIODS = (16, 17, 18)  # of four weeks, in which all eleven stations report
OUTAGE = re.compile("Z: (no data|.*no readings)")
Lines = list[tuple[int, str]]


def format_lines(series: str, run: Station) -> Lines:
    names = [re.sub(r"\W+", "_", name) for name in run.names]
    lines = []
    for time_s, row in zip(run.times.tolist(), run.values.tolist()):
        fields = ",".join(f"{k}={x:.7g}" for k, x in zip(names, row) if not isnan(x))
        if fields:
            lines.append((time_s, f"{series} {fields} {time_s}000000000\n"))
    return lines


def record_import(build: Path, lines: Lines) -> tuple[Any, Any]:
    """Returns the arguments of each hook call, and the stored alerts."""
    lines.sort()
    clock = f"{int(time.time())},{lines[-1][0]},1"
    with tempfile.TemporaryDirectory() as folder, Recorder(build, folder) as recorder:
        events = Path(folder) / "events"
        events.touch()

        def start() -> None:
            recorder.start(
                *("--influx", "yes", "--http", "0"),
                *("--exec", "sh -c 'echo \"$1 $2 ${QRES_TEXT:-$3}\" >>events' sh"),
                *("--notify", "all"),
                QRES_CLOCK=clock,
            )
            recorder.wait_for_http()

        start()
        sent = 0
        while sent < len(lines):
            body = "".join(line for _, line in lines[sent:sent + 5000]).encode()
            status = recorder.request("POST", "/write", body).status
            assert status in (204, 503), status
            sent += 5000 * (status == 204)
            time.sleep(0.02)
        recorder.stop()
        start()  # the sensor check runs soon after a start
        time.sleep(94)  # and silence takes a minute
        alerts = recorder.request("GET", "/api/v1/alerts").json()
        recorder.stop()
        assert "not run for the incident" not in recorder.log
        calls = [line.split(" ", 2) for line in events.read_text().splitlines()]
        return calls, alerts


def choose_runs(args: argparse.Namespace) -> dict[str, list[Station]]:
    """Evenly spaced runs of each source, moved to the same first day."""
    runs = defaultdict(list)
    for station in load_stations(args.half):
        for run in list_starts(station):
            times = run.times - run.times[0] // DAY * DAY + EPOCH
            runs[run.source].append(replace(run, times=times))
    return {name: own[:: -(-len(own) // RUNS_MAX)] for name, own in runs.items()}


def inject(run: Station, fault: str, number: int) -> tuple[Station, int]:
    """Adds a fault that starts after nine days of readings, and lasts three."""
    column = list(run.steps)[number]
    day = int(DAY / np.median(np.diff(run.times)))
    run = run.select(np.arange(12 * day))
    row = 9 * day + int(np.argmax(~np.isnan(run.values[9 * day :, column])))
    if fault == "outage":  # simultaneous ones would be one incident
        row += number * day // 2
    rest = run.values[row:]
    if fault == "spike":
        rest[0, column] += 2 * run.steps[column]
    elif fault == "step":
        rest[:, column] += run.steps[column]
    elif fault == "stuck":
        rest[:, column] = rest[0, column]
    else:
        rest[:] = {"all stuck": rest[0], "all zero": 0, "outage": np.nan}[fault]
    return run, int(run.times[row])


def measure_source(args: argparse.Namespace, runs: list[Station]) -> tuple[str, Any]:
    """Each run is a stream, so stations from different dates are not compared."""
    lines: Lines = []
    cases = []
    for i, run in enumerate(runs):
        lines += format_lines(f"s{i},id={i}", run)
        for k, fault in enumerate(FAULTS if i < 3 else ()):
            faulty, start_s = inject(run, fault, i)
            lines += format_lines(f"s{i}f{k},id={i}f{k}", faulty)
            cases.append((fault, f"s{i}", f"s{i}f{k}", start_s, faulty.times[-1]))
    lines.sort()
    times = range(lines[0][0], lines[-1][0] + 2 * STEP_S, STEP_S)
    events = Replay(args.build, times.stop, CHECK_HOURS).run(lines, times)
    log = "".join(f"Z {event.stream}: {event.text}\n" for event in events)
    starts = defaultdict(list)
    for _, kind, stream, text in events:
        if kind == "incident":
            since = re.findall(r"since (\S+)Z", text)[0]
            is_outage = OUTAGE.search(text) is not None
            starts[stream].append((int(np.datetime64(since).astype(int)), is_outage))
        if args.verbose and kind == "incident":
            print(runs[0].source, stream, text, file=sys.stderr)
    counts: Counter[str] = Counter()
    for i, run in enumerate(runs):
        for start_s, is_outage in starts[f"s{i}"]:
            if is_outage:  # the end of a run is not one
                counts["outages"] += start_s < run.times[-1] - 3600
            else:
                counts["incidents"] += 1
                counts["early"] += start_s < run.times[0] + WEEK
    findings = len(FINDING.findall(log))
    weeks = sum(len(run.times) * np.median(np.diff(run.times)) for run in runs) / WEEK
    rates = (findings / weeks, counts["incidents"] / weeks,
             counts["early"] / len(runs), counts["outages"] / weeks)
    faults: Counter[tuple[str, int]] = Counter()
    for fault, healthy, stream, start_s, end_s in cases:
        added = [
            each for each in starts[stream]
            if start_s - DAY <= each[0] < end_s - 3600 and each not in starts[healthy]
            and each[1] == (fault == "outage")
        ]
        faults[fault, min(len(added), 2)] += 1
    return table_row(runs[0].source, len(runs), *(f"{x:.2f}" for x in rates)), faults


def measure_import(args: argparse.Namespace) -> None:
    """40 days of 20 stations, with a row every 4 minutes up to the present."""
    arrays = np.load(public_data.require("corpus/stations/st_bernard.npz"))
    values = np.stack([arrays[name] for name in ("ta", "rh", "ws")], 2)[:28800:2]
    times = EPOCH + 240 * np.arange(len(values))
    lines: Lines = []
    for i in range(20):
        run = Station("", ["temp", "hum", "wind"], times, values[:, i], {}, 0)
        lines += format_lines(f"weather,device=st{i:02}", run)
    events, found = record_import(args.build, lines)
    print("hook calls:", dict(Counter(kind for kind, *_ in events)))
    print("alerts:", dict(Counter(each["kind"] for each in found["alerts"])))
    print("incidents:", len(found.get("incidents", ())))
    print(*(text for kind, _, text in events if kind == "incident"), sep="\n")


def list_alerts(args: argparse.Namespace, lines: Lines) -> list[tuple[int, str]]:
    """The time and text of each alert that people get, other than for an outage."""
    lines.sort(key=lambda line: line[0])
    if args.step:
        times = range(lines[0][0], lines[-1][0] + 2 * args.step, args.step)
        replay = Replay(args.build, times.stop, args.check_hours)
        replay.run(lines, times)
        return [(message.time_s, f"{alert['series']} {message.text}")
                for message in replay.messages for alert in message.list_alerts()
                if not message.text.startswith("No data from")]
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm") as folder,
        SteppedRecorder(args.build, folder, lines[-1][0]) as recorder,
    ):
        recorder.start()
        for at in range(0, len(lines), 5000):
            recorder.write("".join(line for _, line in lines[at:at + 5000]))
        incidents = recorder.request("GET", "/api/v1/alerts").json()["incidents"]
        recorder.kill()
    return sorted((each["start_ms"] // 1000, f"{each['device']} {each['text']}")
                  for each in incidents)


def find_nab_alarms(args: argparse.Namespace, neighbours: tuple[int, int],
                    series: nab_score.Series, other: nab_score.Series) -> list[int]:
    """The rows at which `series` has an alert, in a recorder of its own."""
    times = parse_times([row[0] for row in read_rows(series.path)[1:]]).tolist()
    idle, running = neighbours
    devices = [series.values, *[series.values[:8]] * idle, *[other.values] * running]
    lines = [(time_s, f"nab,id=d{i} value={value!r} {time_s}000000000\n")
             for i, values in enumerate(devices)
             for time_s, value in zip(times, values)]
    return [min(bisect_left(times, time_s), len(times) - 1)
            for time_s, text in list_alerts(args, lines) if "id=d0" in text]


def measure_nab(args: argparse.Namespace) -> None:
    """A running neighbour sends the next series of the corpus."""
    corpus = nab_score.load(public_data.require("corpus/nab"))
    with ProcessPoolExecutor(args.jobs) as pool:
        for name in args.neighbours:
            tally = nab_score.Tally()
            find = partial(find_nab_alarms, args, NEIGHBOURS[name])
            alarms = pool.map(find, corpus, corpus[1:] + corpus[:1])
            for series, rows in zip(corpus, alarms):
                tally.add(series, rows)
            print(table_row(name, f"{tally.scores()[0]:.1f}", tally.found,
                            tally.false_alarms), flush=True)


def measure_fleet(args: argparse.Namespace, period: int) -> str:
    """Four weeks of all PurpleAir stations, without and with a fault in each."""
    arrays = dict(np.load(public_data.require("corpus/stations/purpleair.npz")))
    names = ["temp", "hum", "pres", "pma", "pmb"]
    times = EPOCH + np.arange(0, 4 * WEEK, STEP_S)
    rows = slice(period * len(times), (period + 1) * len(times))
    values = np.stack([arrays[name][rows] for name in names], 2)

    def record() -> list[tuple[int, str]]:
        lines: Lines = []
        for i in range(values.shape[1]):
            run = Station("", names, times, values[:, i], {}, 0)
            lines += format_lines(f"air,id=s{i:02}", run)
        return list_alerts(args, lines)

    healthy = record()
    for time_s, text in healthy if args.verbose else ():
        print(f"{period}: day {(time_s - EPOCH) / DAY:.1f}: {text}", file=sys.stderr)
    starts = {}
    for i in range(values.shape[1]):
        row = (10 * DAY + i * 3 * DAY // 2) // STEP_S
        if not np.isnan(values[row, i, i % 3]):
            values[row : row + DAY // STEP_S, i, i % 3] += (9, -20, 5)[i % 3]
            starts[f"id=s{i:02}"] = times[row]
    added = set(record()) - set(healthy)
    found = sum(any(key in text and 0 <= at - start_s < DAY for at, text in added)
                for key, start_s in starts.items())
    return table_row(period, len(healthy), f"{found}/{len(starts)}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda text: Path(text).resolve())
    parser.add_argument("part",
                        choices=("nab", "fleet", "tuning", "held-out", "import"))
    parser.add_argument("--neighbours", nargs="+", choices=NEIGHBOURS,
                        default=list(NEIGHBOURS), help="of nab")
    parser.add_argument("--periods", nargs="+", type=int, default=FLEET_PERIODS,
                        help="of fleet")
    parser.add_argument("--step", type=int, metavar="SECONDS",
                        help="replay nab or fleet live, with the hourly check")
    parser.add_argument("--check-hours", type=int, default=CHECK_HOURS, metavar="N",
                        help="with --step: run the hourly check every N hours")
    parser.add_argument("--jobs", type=int, default=1, help="of nab and fleet")
    parser.add_argument("--verbose", action="store_true", help="print each incident")
    args = parser.parse_args()
    args.half = int(args.part == "held-out")
    if args.part == "import":
        measure_import(args)
        return 0
    if args.part == "nab":
        measure_nab(args)
        return 0
    if args.part == "fleet":
        with ProcessPoolExecutor(args.jobs) as pool:
            print(*pool.map(partial(measure_fleet, args), args.periods), sep="\n")
        return 0
    faults: Counter[tuple[str, int]] = Counter()
    sources = list(choose_runs(args).values())
    with ProcessPoolExecutor(len(sources)) as pool:
        for row, counts in pool.map(measure_source, [args] * len(sources), sources):
            print(row)
            faults += counts
    for fault in FAULTS:
        print(table_row(fault, *(faults[fault, count] for count in range(3))))
    return 0


if __name__ == "__main__":
    sys.exit(main())
