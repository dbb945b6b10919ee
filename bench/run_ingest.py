#!/usr/bin/env python3
"""run_ingest.py: measures qresd beside VictoriaMetrics and InfluxDB.

Sends the same line protocol to each server over HTTP, and writes
bench/results/ingest.md. Requires Linux, and Debian's victoria-metrics and influxdb.
If a server or the datasets are missing, nothing is measured and the exit code is 77.
"""

import argparse
import platform
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import ingest_data
from ingest_data import Workload
from ingest_servers import InfluxDB, Qres, Server, Usage, VictoriaMetrics

HERE = Path(__file__).resolve().parent
BYTES_TARGET = 1.0
RSS_TARGET_MB = 32

PAGE = """\
# Ingestion beside VictoriaMetrics and InfluxDB

Written by `bench/run_ingest.py BUILD`. One run on {processor}, with
Debian's {versions}.

Each server receives the same {samples:,} samples over HTTP on loopback, from one
client, in time order and in batches of 5,000 lines. The values are real. Timestamps are
regular and cover 30 days; each further 30 days of a recording become another device.

{data}

## Results

{results}

- Sizes are those of the files after a forced compaction and a clean shutdown:
  `qresd --tend`, `/internal/force_merge`, and for InfluxDB a full compaction after 5 s
  without writes. They include indexes and the rollups of `qresd`.
  Write-ahead logs and caches do not grow with the stored history. Nor does the state of
  the anomaly detectors, 944 bytes per series, which `anomaly-sensitivity = off` omits.
- CPU time is user and system time from start to exit, with compaction and child
  processes. It includes the anomaly detectors of `qresd`. Its hourly comparison of
  sensors, which the other servers lack and `watch-days = 0` disables, is listed apart.
- `qresd` and InfluxDB sync each batch before they answer; VictoriaMetrics does not.
- The peak RSS of child processes, `qresd --tend` among them, is sampled every 10 ms.
- The run with 10,000 series sends 180 rows from each of 1,000 devices with ten fields.
- After a restart, a query of each server returns as many samples as were sent.

## Targets

{targets}

## Where the bytes of `qresd` are

{parts}
"""


class Result(NamedTuple):
    name: str
    sizes: dict[str, int]  # of the files, by their path in the state directory
    usage: Usage
    compaction_cpu_s: float  # after the server has stopped
    fleet: Usage
    sensor_check_cpu_s: float

    @property
    def size(self) -> int:
        return sum(self.sizes.values())

    @property
    def fixed_size(self) -> int:
        return sum(
            size
            for path, size in self.sizes.items()
            if path.startswith(("wal/", "cache/", "detectors/"))
        )


def stored_size(path: Path) -> int:
    """Without the holes of a sparse file, such as InfluxDB's series file."""
    status = path.stat()
    return min(status.st_size, 512 * status.st_blocks)


def measure(
    kind: type[Server], directory: Path, build: Path, month: Workload, fleet: Workload
) -> Result:
    server = kind(directory / kind.name / "month", build)
    usage = Usage()
    with server.running(usage):
        server.write(month.batches)
        server.compact_online()
    online_s = usage.cpu_s
    server.compact_offline(usage)
    check_s = server.check_sensors() if isinstance(server, Qres) else 0
    sizes = {
        str(path.relative_to(server.state)): stored_size(path)
        for path in server.state.rglob("*")
        if path.is_file()
    }
    found = server.count_samples(list(month.samples))
    if found != sum(month.samples.values()):
        sys.exit(
            f"{kind.name} returned {found} of {sum(month.samples.values())} samples"
        )
    server = kind(directory / kind.name / "fleet", build)
    fleet_usage = Usage()
    with server.running(fleet_usage):
        server.write(fleet.batches)
    return Result(kind.name, sizes, usage, usage.cpu_s - online_s, fleet_usage, check_s)


def table(header: list[str], rows: list[list[str]]) -> str:
    lines = [header, ["---"] + ["---:"] * (len(header) - 1), *rows]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def megabytes(size: int) -> str:
    return f"{size / 1e6:.1f}" if size else "none"


def results_table(results: list[Result], samples: int) -> str:
    rows = {
        "Bytes per sample, whole directory": [
            f"{each.size / samples:.2f}" for each in results
        ],
        "Bytes per sample, without logs, caches and detector state": [
            f"{(each.size - each.fixed_size) / samples:.2f}" for each in results
        ],
        "Samples per CPU second": [
            f"{round(samples / each.usage.cpu_s, -3):,.0f}" for each in results
        ],
        "CPU seconds": [f"{each.usage.cpu_s:.2f}" for each in results],
        "CPU seconds of `qresd --tend` among them": [
            f"{each.compaction_cpu_s:.2f}" if each.compaction_cpu_s else "none"
            for each in results
        ],
        "Further CPU seconds for one sensor comparison of the month": [
            f"{each.sensor_check_cpu_s:.2f}" if each.sensor_check_cpu_s else "none"
            for each in results
        ],
        "Peak RSS, MB": [megabytes(each.usage.rss) for each in results],
        "Peak RSS of a child process, MB": [
            megabytes(each.usage.child_rss) for each in results
        ],
        "Peak RSS with 10,000 series, MB": [
            megabytes(each.fleet.rss) for each in results
        ],
        "Peak RSS of a child process with 10,000 series, MB": [
            megabytes(each.fleet.child_rss) for each in results
        ],
    }
    return table(
        ["Measure", *(each.name for each in results)],
        [[name, *cells] for name, cells in rows.items()],
    )


def parts_table(qres: Result, month: Workload) -> str:
    samples = sum(month.samples.values())
    parts: dict[str, list[int]] = {}
    for path, size in qres.sizes.items():
        names = path.split("/")
        part = "/".join(names[:2]) if names[0] == "archive" else names[0]
        parts.setdefault(part, []).append(size)
    rows = []
    for part, sizes in sorted(parts.items()):
        own = month.samples.get(part.removeprefix("archive/"))
        rows.append(
            [
                f"`{part}`",
                str(len(sizes)),
                f"{sum(sizes):,}",
                f"{sum(sizes) / samples:.3f}",
                f"{sum(sizes) / own:.2f}" if own else "",
            ]
        )
    return table(
        ["Path", "Files", "Bytes", "Per sample of all", "Per own sample"], rows
    )


def judge(results: list[Result], samples: int) -> list[list[str]]:
    qres, victoria = results[:2]
    size = qres.size / samples
    speed = victoria.usage.cpu_s / qres.usage.cpu_s
    rss_mb = qres.fleet.rss / 1e6
    return [
        [name, figure, "met" if is_met else "missed"]
        for name, figure, is_met in (
            (
                f"At most {BYTES_TARGET} bytes per sample",
                f"{size:.2f}",
                size <= BYTES_TARGET,
            ),
            (
                "More samples per CPU second than VictoriaMetrics",
                f"{speed:.2f} times",
                speed > 1,
            ),
            (
                f"At most {RSS_TARGET_MB} MB with 10,000 series",
                f"{rss_mb:.1f} MB",
                rss_mb <= RSS_TARGET_MB,
            ),
        )
    ]


def describe_processor() -> str:
    models = [
        line.split(":")[1].strip()
        for line in Path("/proc/cpuinfo").read_text().splitlines()
        if line.startswith("model name")
    ]
    return f"{len(models)} cores of {models[0]}" if models else platform.machine()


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


def write_page(results: list[Result], month: Workload) -> None:
    samples = sum(month.samples.values())
    page = PAGE.format(
        processor=describe_processor(),
        versions=describe_servers(),
        samples=samples,
        data=table(
            ["Measurement", "Source", "Series", "Samples"],
            [
                [
                    f"`{name}`",
                    source,
                    f"{month.series[name]:,}",
                    f"{month.samples[name]:,}",
                ]
                for name, source in ingest_data.SOURCES.items()
            ],
        ),
        results=results_table(results, samples),
        targets=table(["Target", "Measured", "Result"], judge(results, samples)),
        parts=parts_table(results[0], month),
    )
    (HERE / "results/ingest.md").write_text(page)
    print(page)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="directory with qres and qresd")
    parser.add_argument(
        "data",
        type=Path,
        nargs="?",
        default=HERE.parents[1] / "shared/data",
        help="the public datasets, with ../corpus beside them",
    )
    parser.add_argument(
        "--only-qres",
        action="store_true",
        help="print the figures of qresd, and write no page",
    )
    parser.add_argument(
        "--keep",
        type=Path,
        metavar="DIR",
        help="leave the state directories in this new directory",
    )
    parser.add_argument(
        "--check", action="store_true", help="fail if a target is missed"
    )
    options = parser.parse_args()
    corpus = options.data.parent / "corpus"
    missing = [str(path) for path in (options.data, corpus) if not path.is_dir()]
    if not options.only_qres:
        missing += [
            name for name in ("victoria-metrics", "influxd") if not shutil.which(name)
        ]
    if missing:
        print(f"SKIPPED: {', '.join(missing)} not found", file=sys.stderr)
        return 77
    month = ingest_data.month(options.data, corpus, int(time.time()))
    fleet = ingest_data.fleet(options.data, int(time.time()))
    samples = sum(month.samples.values())
    kinds = [Qres] if options.only_qres else [Qres, VictoriaMetrics, InfluxDB]
    with tempfile.TemporaryDirectory() as scratch:
        directory = (options.keep or Path(scratch)).resolve()
        results = [
            measure(kind, directory, options.build.resolve(), month, fleet)
            for kind in kinds
        ]
    if options.only_qres:
        print(
            results_table(results, samples), parts_table(results[0], month), sep="\n\n"
        )
        return 0
    write_page(results, month)
    return int(
        options.check and any(row[2] != "met" for row in judge(results, samples))
    )


if __name__ == "__main__":
    sys.exit(main())
