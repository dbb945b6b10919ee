#!/usr/bin/env python3
"""run_member_events.py: compares a recorder's anomaly events with and without a swarm.

Usage: run_member_events.py BUILD

Posts each series to a standalone recorder and to a swarm node without peers, and
prints a table. Storm lengths have a resolution of 128 rows. The node's figures vary
slightly, because its learner has a random seed.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

from __future__ import annotations

import csv
import json
import shutil
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import public_data

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests" / "daemon"))

from vector_swarm import Swarm  # noqa: E402

STANDALONE, MEMBER = 1, 2
BATCH = 128
# A header and its rows, and the rows of each labelled anomaly.
Table = tuple[list[str], list[range]]


@dataclass
class Totals:
    events: int = 0
    found: int = 0
    longest: int = 0


class Recorders(Swarm):  # type: ignore[misc]  # mypy does not see tests
    def arguments(self, number: int) -> list[str]:
        own = super().arguments(number)
        return [*(own[:2] if number == STANDALONE else own), "--post", "x"]


def read_rows(path: Path) -> list[list[str]]:
    with path.open(newline="") as file:
        return list(csv.reader(file))


def read_nab(folder: Path) -> Iterator[Table]:
    labels = json.loads((folder / "combined_windows.json").read_text())
    for name, spans in sorted(labels.items()):
        path = folder / Path(name).name
        if path.exists():
            rows = read_rows(path)[1:]
            inside = [[i for i, row in enumerate(rows) if a[:19] <= row[0] <= b[:19]]
                      for a, b in spans]
            yield (["v", *(row[1] for row in rows)],
                   [range(each[0], each[-1] + 1) for each in inside])


def read_columns(path: Path, columns: slice) -> list[Table]:
    header, *rows = (row[columns] for row in read_rows(path))
    names = [f"c{i}" for i in range(len(header))]
    return [([",".join(row) for row in (names, *rows)], [])]


def measure(swarm: Recorders, number: int, table: Table, totals: Totals) -> None:
    (header, *rows), windows = table
    edges = sorted({*range(0, len(rows), BATCH), len(rows),
                    *(edge for each in windows for edge in (each.start, each.stop))})
    alarms: list[int] = []
    storm = 0
    swarm.start(number)
    for start, end in zip(edges, edges[1:]):
        answer = swarm.request(number, "/api/v1/streams/x/samples",
                               "\n".join([header, *rows[start:end], ""]),
                               **{"Content-Type": "text/csv"})
        assert answer[0] == 200, answer
        log = swarm.log(number)
        alarms += [start] * (log.count("anomaly detected") - len(alarms))
        is_open = log.rfind("anomaly detected") > log.rfind("anomaly ended")
        storm = storm + end - start if is_open else 0
        totals.longest = max(totals.longest, storm)
    swarm.stop(number)
    shutil.rmtree(swarm.directory / f"state{number}")
    totals.events += len(alarms)
    totals.found += sum(any(row in each for row in alarms) for each in windows)


def main() -> int:
    data = public_data.require("data")
    jena = data / "tables" / "jena_2016h1.csv"
    sets = {
        "NAB": list(read_nab(data / "tables" / "nab")),
        "Jena, pressure": read_columns(jena, slice(1, 2)),
        "Jena, all 14 columns": read_columns(jena, slice(1, None)),
        "Beijing, PM2.5": read_columns(data / "beijing_pm25.csv", slice(1)),
        "Household, power": read_columns(data / "household.csv", slice(1)),
        "Household, all 7 columns": read_columns(data / "household.csv", slice(None)),
    }
    print("| Data | Recorder | Events | Labelled anomalies found | Longest storm |")
    print("|---|---|---:|---:|---:|")
    with tempfile.TemporaryDirectory() as directory, Recorders(
            Path(sys.argv[1]).resolve(), Path(directory, "swarm"), 5) as swarm:
        for name, tables in sets.items():
            labelled = sum(len(windows) for _, windows in tables)
            for number, kind in (STANDALONE, "standalone"), (MEMBER, "member"):
                totals = Totals()
                for table in tables:
                    measure(swarm, number, table, totals)
                print(f"| {name} | {kind} | {totals.events} | {totals.found} of "
                      f"{labelled} | {totals.longest} |", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
