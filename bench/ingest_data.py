"""ingest_data.py: the line protocol that run_ingest.py sends.

A recording that is longer than 30 days is divided into windows, and each window
becomes one device. The month uses no measured value twice, and changes none.
"""

import csv
import lzma
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

DAYS = 30
SPAN_S = DAYS * 86400
BATCH_LINES = 5000  # the batch size that InfluxDB recommends
FLEET = ("temperature_c", "pressure_hpa", "pm25_ug", "ozone_ug")
SOURCES = {
    "weather": "Jena weather station, every 10 minutes",
    "power": "UCI household power, every minute",
    "air": "UCI Beijing air quality, hourly",
    "gas": "UCI gas sensor array, hourly",
    "server": "Grafana export of six servers, every minute",
    "cloud": "NAB server and machine metrics, every 5 minutes",
}

Table = list[list[str]]  # with a header row


class Point(NamedTuple):
    time_s: int
    measurement: str
    tags: str
    fields: list[tuple[str, str]]


class Workload(NamedTuple):
    batches: list[bytes]
    samples: dict[str, int]  # by measurement
    series: dict[str, int]


def read(path: Path) -> Table:
    with lzma.open(path, "rt") if path.suffix == ".xz" else path.open() as file:
        return list(csv.reader(file))


def windows(table: Table, measurement: str, tag: str, step_s: int) -> Iterator[Point]:
    for number, row in enumerate(table[1:]):
        window, time_s = divmod(number * step_s, SPAN_S)
        fields = [(name, cell) for name, cell in zip(table[0], row) if cell]
        if fields:
            yield Point(time_s, measurement, f"{tag}-{window}", fields)


def stations(data: Path) -> Iterator[Point]:
    """The stations that have all four quantities."""
    tables = [read(data / f"fleet/beijing_{name}.csv") for name in FLEET]
    for station in tables[0][0][1:]:
        columns = [
            [row[table[0].index(station)] for row in table[1:]] for table in tables
        ]
        rows = [list(FLEET), *map(list, zip(*columns))]
        yield from windows(rows, "air", f"station={station}", 3600)


def real_points(data: Path, corpus: Path) -> Iterator[Point]:
    yield from windows(read(data / "jena_2016h1.csv"), "weather", "site=jena", 600)
    yield from windows(read(data / "household.csv"), "power", "house=sceaux", 60)
    yield from stations(data)
    yield from windows(read(data / "airquality_uci.csv"), "gas", "site=road", 3600)
    header, *rows = read(corpus / "tables/server_metrics.csv.xz")
    for host in sorted({row[-1] for row in rows}):  # the last column
        table = [header[:-1], *(row[:-1] for row in rows if row[-1] == host)]
        yield from windows(table, "server", f"host=web{host}", 60)
    for path in sorted(data.glob("nab_*/*.csv")):
        table = [["value"], *read(path)[1:]]
        yield from windows(table, "cloud", f"metric={path.stem}", 300)


def make_workload(points: list[Point], start_s: int) -> Workload:
    """The points in time order, as devices would send them."""
    samples: dict[str, int] = {}
    series: dict[str, set[tuple[str, str]]] = {}
    lines = []
    for time_s, name, tags, fields in sorted(points, key=lambda point: point.time_s):
        samples[name] = samples.get(name, 0) + len(fields)
        series.setdefault(name, set()).update((tags, field) for field, _ in fields)
        lines.append(
            f"{name},{tags} {','.join(map('='.join, fields))} {start_s + time_s}\n"
        )
    batches = [
        "".join(lines[at : at + BATCH_LINES]).encode()
        for at in range(0, len(lines), BATCH_LINES)
    ]
    return Workload(batches, samples, {name: len(s) for name, s in series.items()})


def start_of(now_s: int) -> int:
    """The month is the 30 days before yesterday."""
    return (now_s // 86400 - 1 - DAYS) * 86400


def month(data: Path, corpus: Path, now_s: int) -> Workload:
    return make_workload(list(real_points(data, corpus)), start_of(now_s))


def fleet(data: Path, now_s: int) -> Workload:
    """The last half hour of 1,000 devices with ten fields, which report every 10 s."""
    header, *rows = read(data / "jena_2016h1.csv")
    points = [
        Point(
            10 * step,
            "fleet",
            f"device=d{device}",
            list(zip(header[:10], rows[25 * device + step])),
        )
        for step in range(180)
        for device in range(1000)
    ]
    return make_workload(points, now_s - 1800)
