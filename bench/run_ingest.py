#!/usr/bin/env python3
"""run_ingest.py: measures qresd beside VictoriaMetrics and InfluxDB.

Sends the same line protocol to each server over HTTP, and queries it. A full run writes
bench/results/ingest.md. Requires Linux, and Debian's victoria-metrics and influxdb.
If a server or the datasets are missing, nothing is measured and the exit code is 77.
"""

import argparse
import math
import shutil
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path
from statistics import geometric_mean
from typing import NamedTuple

import figures
import ingest_data
import ingest_growth
import ingest_history
import public_data
from ingest_data import Workload
from ingest_queries import QUERIES, describe, sorted_values, time_ms
from ingest_servers import InfluxDB, Qres, Server, Usage, VictoriaMetrics, tree_pss

HERE = Path(__file__).resolve().parent
SERVERS: dict[str, tuple[type[Server], tuple[str, ...]]] = {
    "qresd": (Qres, ()),
    "qresd-plain": (Qres, ("--anomaly-sensitivity", "off", "--watch-days", "0")),
    "VictoriaMetrics": (VictoriaMetrics, ("-retentionPeriod=6y",)),
    "InfluxDB": (InfluxDB, ()),
}
WORKLOADS = {
    "tsbs": "Synthetic, with the shapes of the Time Series Benchmark Suite: 8 hours of "
    "100 hosts with ten tags and ten integer random walks (`cpu-only`), and 2 hours of "
    "100 trucks with decimals, gaps and late rows (`iot`), every 10 s. Another "
    "15 minutes of the hosts arrive just before the queries, and stay in the log.",
    "real": "Jena weather, UCI household power, air quality and gas sensors, a Grafana "
    "export and NAB metrics. Timestamps are regular and cover 30 days; each further "
    "30 days of a recording become another device.",
    **{f"hosts-{n}": f"`cpu-only` with {n:,} hosts." for n in (100, 1000, 10000)},
    "sparse": "An import of 500 measurements with one value per day for five years.",
}
# These directories do not grow with the stored history.
FIXED_PARTS = ("wal", "cache", "detectors", "deletes")

PAGE = """\
# The recorder beside VictoriaMetrics and InfluxDB

Written by `bench/run_ingest.py BUILD`. One run on {processor}, with
Debian's {versions}.

{summary}

## Method

- One client sends batches of 5,000 lines over HTTP on loopback, and repeats refused
  ones. `qresd` and InfluxDB sync each batch first; VictoriaMetrics has no log.
- `qresd` has its default settings. `qresd-plain` runs without anomaly detection and
  sensor comparison (`--anomaly-sensitivity off --watch-days 0`).
- CPU time, memory and written bytes cover all processes from start to exit, and one
  forced compaction. For `qresd` that is `--tend`, with one hourly sensor comparison.
- Proportional set size (PSS) is sampled every 10 ms. That of `--tend` is added to
  that of the recorder, because they normally run together.
- Stored bytes include indexes, rollups and alerts, but no logs, caches, detector
  state or space reserved for deletions. Files and disk use include everything.
- After a restart, each server must return as many samples as were sent, and the same
  values for each query. Files are in the page cache; caches of responses are off.

{sections}
"""


class Result(NamedTuple):
    cpu_ns: float
    tend_ns: float
    pss_mb: float
    stored: float
    written: float
    files: int
    disk_mb: float
    refusals: int
    failed_rows: int
    parts: dict[str, float]  # bytes per sample, by directory
    query_ms: list[float]


MEASURES = {
    "CPU time per sample, ns": "{0.cpu_ns:,.0f}",
    "Part of that in `qresd --tend`, ns": "{0.tend_ns:,.0f}",
    "Peak PSS of all processes, MB": "{0.pss_mb:.1f}",
    "Bytes stored per sample": "{0.stored:.2f}",
    "Bytes written per sample": "{0.written:.1f}",
    "Files": "{0.files:,}",
    "Disk use, MB": "{0.disk_mb:.1f}",
    "Refused writes": "{0.refusals:,}",
    "Failed inserts without retries": "{0.failed_rows:,}",
}


def ingest(server: Server, workload: Workload) -> Result:
    online, offline = Usage(), Usage()
    with server.running(online):
        server.settle()
        failed_rows = server.write(workload.batches, "ns")
        server.compact_online()
        resident = tree_pss(server.pid, processes=1)
    server.compact_offline(offline)
    entries = {path: path.stat() for path in server.state.rglob("*")}
    files = {path: status for path, status in entries.items() if path.is_file()}
    sizes: Counter[str] = Counter()
    for path, status in files.items():
        # Without the holes of a sparse file, such as InfluxDB's series file.
        size = min(status.st_size, 512 * status.st_blocks)
        sizes[path.relative_to(server.state).parts[0]] += size
    parts = {part: size / workload.samples for part, size in sizes.most_common()}
    return Result(
        cpu_ns=1e9 * (online.cpu_s + offline.cpu_s) / workload.samples,
        tend_ns=1e9 * offline.cpu_s / workload.samples,
        pss_mb=max(online.pss, resident + offline.pss) / 1e6,
        stored=sum(size for part, size in parts.items() if part not in FIXED_PARTS),
        written=(online.written + offline.written) / workload.samples,
        files=len(files),
        disk_mb=sum(512 * status.st_blocks for status in entries.values()) / 1e6,
        refusals=server.refusals,
        failed_rows=failed_rows,
        parts=parts,
        query_ms=[],
    )


def query(
    server: Server, name: str, workload: Workload, answers: dict[str, list[float]]
) -> list[float]:
    """CPU times of the queries. The first server fills in `answers`."""
    times = []
    with server.running():
        if (found := server.count_samples()) != workload.samples:
            sys.exit(f"{server.name} returned {found} of {workload.samples} samples")
        if name in QUERIES:
            server.write(workload.recent, "ns")
            server.settle()
        for each in QUERIES.get(name, []):
            path = each.path(server, workload.end_s)
            values = sorted_values(server, path)
            first = answers.setdefault(describe(each), values)
            if len(values) != len(first) or not all(map(math.isclose, values, first)):
                sys.exit(f"{server.name} has a different answer to {describe(each)}")
            times.append(time_ms(server, path))
    return times


def measure(
    name: str, workload: Workload, options: argparse.Namespace
) -> dict[str, Result]:
    results = {}
    answers: dict[str, list[float]] = {}
    for title in options.servers:
        with tempfile.TemporaryDirectory() as scratch:
            directory = (options.keep or Path(scratch)).resolve() / name / title
            kind, arguments = SERVERS[title]
            server = kind(directory, options.build.resolve())
            server.options = arguments
            results[title] = ingest(server, workload)
            results[title].query_ms.extend(query(server, name, workload, answers))
    return results


def table(header: list[str], rows: list[list[str]]) -> str:
    lines = [header, ["---"] + ["---:"] * (len(header) - 1), *rows]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def section(name: str, workload: Workload, results: dict[str, Result]) -> str:
    rows = [[title, *map(x.format, results.values())] for title, x in MEASURES.items()]
    for number, each in enumerate(QUERIES.get(name, [])):
        times = (f"{result.query_ms[number]:.1f}" for result in results.values())
        rows.append([f"Query CPU time, ms: {describe(each)}", *times])
    title, first = next(iter(results.items()))
    parts = ", ".join(f"`{part}` {size:.3f}" for part, size in first.parts.items())
    return (
        f"## Workload `{name}`\n\n{WORKLOADS[name]}\n"
        f"It has {workload.samples:,} samples in {workload.series:,} series.\n\n"
        f"{table(['Measure', *results], rows)}\n\n"
        f"Bytes per sample in the directories of {title}: {parts}."
    )


def judge(results: dict[str, dict[str, Result]]) -> list[list[str]]:
    ours = {name: each["qresd"] for name, each in results.items()}
    theirs = {name: each["VictoriaMetrics"] for name, each in results.items()}
    tsbs, rival, many = ours["tsbs"], theirs["tsbs"], ours["hosts-10000"]
    speeds = {name: theirs[name].cpu_ns / ours[name].cpu_ns for name in results}
    queries = geometric_mean(tsbs.query_ms) / geometric_mean(rival.query_ms)
    growth = many.cpu_ns / ours["hosts-100"].cpu_ns
    rows = []
    for title, figure, relation, target in (
        ("Samples per CPU second, `tsbs`, ratio", speeds["tsbs"], "≥", 2),
        ("Samples per CPU second, `real`, ratio", speeds["real"], "≥", 0),  # no target
        ("Peak memory, `tsbs`, ratio", tsbs.pss_mb / rival.pss_mb, "≤", 0.15),
        ("Bytes stored, `tsbs`, ratio", tsbs.stored / rival.stored, "≤", 0.7),
        ("Query CPU time, `tsbs`, geometric mean of ratios", queries, "≤", 1),
        ("Bytes written per sample, `tsbs`", tsbs.written, "≤", 5),
        ("Growth of CPU time per sample from 1,000 to 100,000 series", growth, "≤", 2),
        ("Refused writes", sum(each.refusals for each in ours.values()), "≤", 0),
    ):
        is_met = figure >= target if relation == "≥" else figure <= target
        verdict = "met" if is_met else "missed"
        rows.append([title, f"{figure:.3g}", f"{relation} {target}", verdict])
    return rows


def describe_servers() -> str:
    versions = subprocess.run(
        [
            "dpkg-query",
            "-W",
            "-f",
            "${Package} ${source:Upstream-Version}\n",
            "victoria-metrics",
            "influxdb",
        ],
        capture_output=True,
        text=True,
        check=True,
    )
    return " and ".join(versions.stdout.splitlines())


def report_history(options: argparse.Namespace) -> int:
    rows = list(ingest_history.measure(options.history, options.build.resolve()))
    page = ingest_history.PAGE.format(
        processor=figures.cores(),
        versions=describe_servers(),
        table=table(ingest_history.HEADER, rows),
    )
    print(page)
    (HERE / "results/history.md").write_text(page)
    return int(options.check and any(float(row[-1]) > 2 for row in rows))


def report_growth(options: argparse.Namespace) -> int:
    rows = list(ingest_growth.measure(options.build.resolve()))
    print(table(ingest_growth.HEADER, [cells for cells, _ in rows]))
    return int(options.check and not all(is_met for _, is_met in rows))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="directory with qres and qresd")
    parser.add_argument("--workloads", nargs="+", choices=WORKLOADS, default=WORKLOADS)
    parser.add_argument("--servers", nargs="+", choices=SERVERS, default=SERVERS)
    parser.add_argument("--scale", type=float, default=1, help="share of the rows")
    parser.add_argument(
        "--keep",
        type=Path,
        metavar="DIR",
        help="leave the state directories in this new directory",
    )
    parser.add_argument(
        "--history",
        type=Path,
        metavar="DIR",
        help="only query three years of data, which the first run stores in DIR, "
        "and write bench/results/history.md",
    )
    parser.add_argument(
        "--growth",
        action="store_true",
        help="only time qresd's reloads at 100,000 series, and its creation of many "
        "streams and names",
    )
    parser.add_argument(
        "--check", action="store_true", help="fail if a target is missed"
    )
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    if options.growth:
        return report_growth(options)
    programs = {"VictoriaMetrics": "victoria-metrics", "InfluxDB": "influxd"}
    needed = [programs[title] for title in options.servers if title in programs]
    missing = [name for name in needed if not shutil.which(name)]
    if "real" in options.workloads and not options.history:
        public_data.require("data", "corpus/tables")
    if missing:
        print(f"SKIPPED: {', '.join(missing)} not found", file=sys.stderr)
        return 77
    if options.history:
        return report_history(options)
    results, sections, now_s = {}, [], int(time.time())
    for name in options.workloads:
        workload = ingest_data.generate(name, options.scale, now_s)
        results[name] = measure(name, workload, options)
        sections.append(section(name, workload, results[name]))
        print(sections[-1], end="\n\n", flush=True)
    if (options.workloads, options.servers) != (WORKLOADS, SERVERS):
        return 0
    verdicts = judge(results)
    header = ["`qresd`; ratios are to VictoriaMetrics", "Measured", "Target", "Result"]
    print(table(header, verdicts))
    page = PAGE.format(
        processor=figures.cores(),
        versions=describe_servers(),
        summary=table(header[:2], [row[:2] for row in verdicts]),
        sections="\n\n".join(sections),
    )
    if options.scale == 1:
        (HERE / "results/ingest.md").write_text(page)
    return int(options.check and any(row[-1] != "met" for row in verdicts))


if __name__ == "__main__":
    sys.exit(main())
