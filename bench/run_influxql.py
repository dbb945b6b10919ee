#!/usr/bin/env python3
"""run_influxql.py: measures queries beside VictoriaMetrics and InfluxDB.

Writes bench/results/influxql.md. Requires Linux, and Debian's victoria-metrics and
influxdb. If a server or the datasets are missing, the exit code is 77.
"""

import argparse
import json
import math
import os
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlencode

import ingest_data
from ingest_servers import InfluxDB, Qres, Server, Usage, VictoriaMetrics
from run_ingest import HERE, describe_processor, describe_servers, table

ROUNDS = 5
ROUND_CPU_S = 0.5  # the kernel reports CPU time in steps of 10 ms
SERIES_TARGET_MS = 10

PAGE = """\
# Hourly means beside VictoriaMetrics and InfluxDB

Written by `bench/run_influxql.py BUILD`. One run on {processor}, with
Debian's {versions}.

The servers hold the compacted month of [the ingestion benchmark](ingest.md). Each query
asks for its 720 hourly means over HTTP. The figures are milliseconds of CPU time per
query, with the start of a query process for `qresd`: the median of {rounds} rounds in
which the servers take turns.

{results}

- The target is {target} ms for one series, and the time of VictoriaMetrics otherwise.
- `qresd` and InfluxDB run `SELECT mean(FIELD) ... GROUP BY time(1h) fill(none)`.
  VictoriaMetrics runs `avg_over_time(METRIC[1h])` without its cache of results. The
  script checks that the three answers have the same number of values and the same sum.
- Files are in the page cache. `qresd` keeps nothing in memory between queries.

## Size of the rollups

{sizes}
"""


class Case(NamedTuple):
    title: str
    measurement: str
    field: str
    tag: str = ""
    value: str = ""  # without one, the tag groups the result


CASES = [
    Case(
        "One series, every minute for 10 days",
        "power",
        "Global_active_power",
        "house",
        "sceaux-0",
    ),
    Case("One series, every 10 minutes", "weather", "T_degC", "site", "jena-1"),
    Case("One series, hourly", "air", "temperature_c", "station", "Dongsi-3"),
    Case("Mean of {devices} devices, hourly", "air", "temperature_c"),
    Case("Each of {devices} devices, hourly", "air", "temperature_c", "station"),
]


def path_of(server: Server, case: Case, start_s: int) -> str:
    end_s = start_s + ingest_data.SPAN_S
    condition = f"{case.tag}='{case.value}'" if case.value else ""
    if isinstance(server, VictoriaMetrics):
        text = f"avg_over_time({case.measurement}_{case.field}{{{condition}}}[1h])"
        return "/api/v1/query_range?nocache=1&step=3600&" + urlencode(
            {
                "query": text if case.tag else f"avg({text})",
                "start": start_s + 3599,
                "end": end_s - 1,
            }
        )
    text = (
        f'SELECT mean("{case.field}") FROM {case.measurement} '
        f"WHERE {condition or 'true'} AND time >= {start_s}s AND time < {end_s}s "
        f"GROUP BY time(1h){case.tag and ', ' + case.tag} fill(none)"
    )
    return "/query?db=bench&epoch=ms&" + urlencode({"q": text})


def read_series(server: Server, path: str) -> list[list[float]]:
    body = json.loads(server.request("GET", path))
    series = body["data"]["result"] if "data" in body else body["results"][0]["series"]
    return [[float(row[1]) for row in each["values"]] for each in series]


def cpu_s(server: Server) -> float:
    """User and system time, with the children that have ended."""
    fields = Path(f"/proc/{server.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def time_ms(server: Server, path: str) -> float:
    start = cpu_s(server)
    count = 0
    while cpu_s(server) - start < ROUND_CPU_S:
        server.request("GET", path)
        count += 1
    return 1000 * (cpu_s(server) - start) / count


def measure(servers: list[Server], case: Case, start_s: int) -> list[str]:
    paths = [path_of(server, case, start_s) for server in servers]
    ours, *others = (
        [value for series in answer for value in series]
        for answer in map(read_series, servers, paths)
    )
    for other in others:
        if len(other) != len(ours) or not math.isclose(sum(other), sum(ours)):
            raise RuntimeError(f"{case.title}: the answers differ")
    rounds = [list(map(time_ms, servers, paths)) for _ in range(ROUNDS)]
    medians = [sorted(times)[ROUNDS // 2] for times in zip(*rounds)]
    is_met = medians[0] <= (SERIES_TARGET_MS if case.value else medians[1])
    devices = len(read_series(servers[0], path_of(servers[0], CASES[-1], start_s)))
    return [
        case.title.format(devices=devices),
        *(f"{median:.1f}" for median in medians),
        "met" if is_met else "missed",
    ]


def stream_sizes(server: Server, pattern: str) -> list[str]:
    streams = (server.state.glob(pattern.format(name)) for name in ingest_data.SOURCES)
    return [f"{sum(path.stat().st_size for path in paths):,}" for paths in streams]


def sizes_table(server: Server) -> str:
    rows = [
        ["Rows", *stream_sizes(server, "archive/{}/series/*.qres")],
        ["Rollups by default", *stream_sizes(server, "rollups/{}/*")],
    ]
    command = [*server.command(), "--tend", "--keep-hours-days", "400"]
    subprocess.run(command, check=True, capture_output=True)
    rows.append(["With `keep-hours-days`", *stream_sizes(server, "rollups/{}/*")])
    return table(["Bytes", *(f"`{name}`" for name in ingest_data.SOURCES)], rows)


class IdleQres(Qres):
    """Without the sensor comparison, whose time would count as that of a query."""

    def command(self) -> list[str | Path]:
        return [*super().command(), "--watch-days", "0"]

    def compact_offline(self, usage: Usage) -> None:
        subprocess.run([*self.command(), "--tend"], check=True, capture_output=True)


def run(directory: Path, build: Path, data: Path) -> str:
    now_s = int(time.time())
    month = ingest_data.month(data, data.parent / "corpus", now_s)
    kinds = (IdleQres, VictoriaMetrics, InfluxDB)
    servers: list[Server] = [kind(directory / kind.name, build) for kind in kinds]
    with ExitStack() as stack:
        for server in servers:
            with server.running(Usage()):
                server.write(month.batches)
                server.compact_online()
            server.compact_offline(Usage())
            stack.enter_context(server.running(Usage()))
        rows = [measure(servers, case, ingest_data.start_of(now_s)) for case in CASES]
    return PAGE.format(
        processor=describe_processor(),
        versions=describe_servers(),
        rounds=ROUNDS,
        target=SERIES_TARGET_MS,
        results=table(["Query", *(kind.name for kind in kinds), "Target"], rows),
        sizes=sizes_table(servers[0]),
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="directory with qres and qresd")
    parser.add_argument("--data", type=Path, default=HERE.parents[1] / "shared/data")
    parser.add_argument("--keep", type=Path, help="new directory for the servers' data")
    options = parser.parse_args()
    missing = [
        name for name in ("victoria-metrics", "influxd") if not shutil.which(name)
    ]
    missing += [] if options.data.is_dir() else [str(options.data)]
    if missing:
        print(f"SKIPPED: {', '.join(missing)} not found", file=sys.stderr)
        return 77
    with tempfile.TemporaryDirectory() as scratch:
        directory = (options.keep or Path(scratch)).resolve()
        page = run(directory, options.build.resolve(), options.data)
    (HERE / "results/influxql.md").write_text(page)
    print(page)
    return 0


if __name__ == "__main__":
    sys.exit(main())
