"""ingest_data.py: the line protocol that run_ingest.py sends.

A recording that is longer than 30 days is divided into windows, and each window
becomes one device. The month uses no measured value twice, and changes none.
"""

import csv
import lzma
import random
from collections.abc import Iterable, Iterator
from itertools import chain, islice
from pathlib import Path
from typing import NamedTuple

import public_data

DAYS = 30
SPAN_S = DAYS * 86400
BATCH_LINES = 5000  # the batch size that InfluxDB recommends
FLEET = ("temperature_c", "pressure_hpa", "pm25_ug", "ozone_ug")
CPU_MODES = "user system idle nice iowait irq softirq steal guest guest_nice"
CPU_FIELDS = tuple(f"usage_{mode}" for mode in CPU_MODES.split())
CAPACITIES = {"load_capacity": 5000, "fuel_capacity": 300, "nominal_consumption": 19}
# The upper limit, largest step and decimal places of each random walk.
TRUCK_FIELDS = {
    "readings": {
        "latitude": (90, 0.005, 5),
        "longitude": (180, 0.005, 5),
        "elevation": (5000, 10, 0),
        "velocity": (100, 10, 0),
        "heading": (360, 5, 0),
        "grade": (100, 5, 0),
        "fuel_consumption": (50, 5, 1),
    },
    "diagnostics": {
        "fuel_state": (1, 0.01, 1),
        "current_load": (5000, 0.1, 0),
        "status": (5, 1, 0),
    },
}

Table = list[list[str]]  # with a header row


class Point(NamedTuple):
    time_s: int
    measurement: str
    tags: str
    fields: list[tuple[str, str]]
    milliseconds: int = 0


class Workload(NamedTuple):
    batches: list[bytes]
    samples: int
    series: int
    end_s: int
    recent: tuple[bytes, ...] = ()  # further batches, sent just before the queries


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


def real_points() -> Iterator[Point]:
    data, corpus = public_data.ROOT / "data", public_data.ROOT / "corpus"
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


def cpu_points(hosts: int, rows: int) -> Iterator[Point]:
    """Ten tags and ten integer random walks per host, every 10 s."""
    draws = random.Random(1)
    pick = draws.randrange
    keys = [
        f"hostname=host_{host},region=eu-west-{pick(9)},datacenter=hall-{pick(24)}"
        f",rack={pick(100)},os=Ubuntu16.{pick(3)},arch=x{64 + 22 * pick(2)}"
        f",team=T{pick(4)},service={pick(20)},service_version={pick(2)}"
        f",service_environment=stage-{pick(3)}"
        for host in range(hosts)
    ]
    walks = [[draws.uniform(0, 100) for _ in CPU_FIELDS] for _ in keys]
    steps = [draws.gauss(0, 1) for _ in range(65536)]
    for row in range(rows):
        for key, walk in zip(keys, walks):
            moved = zip(walk, draws.choices(steps, k=len(walk)))
            walk[:] = [x + step if 0 <= x + step < 101 else x for x, step in moved]
            fields = [(name, f"{int(x)}i") for name, x in zip(CPU_FIELDS, walk)]
            yield Point(10 * row, "cpu", key, fields)


def truck_points(truck: int, rows: int) -> Iterator[tuple[int, Point]]:
    """Times of arrival and points. A tenth are lost, and a twentieth are late."""
    draws = random.Random(truck)
    key = (
        f"name=truck_{truck},fleet=fleet-{truck % 4},driver=driver-{truck % 7}"
        f",model=F-{truck % 3}50,device_version=v{truck % 5}.0"
    )
    constants = [(name, str(x // (1 + truck % 3))) for name, x in CAPACITIES.items()]
    for measurement, shapes in TRUCK_FIELDS.items():
        walks = {name: draws.uniform(0, shape[0]) for name, shape in shapes.items()}
        for time_s in range(0, 10 * rows, 10):
            fields = constants.copy()
            for name, (limit, step, places) in shapes.items():
                walks[name] = min(limit, abs(walks[name] + draws.uniform(-step, step)))
                fields.append((name, f"{walks[name]:.{places}f}"))
            delay_s = draws.randrange(600) if draws.random() < 0.05 else 0
            if draws.random() >= 0.1:
                yield time_s + delay_s, Point(time_s, measurement, key, fields)


def item_points(items: int, days: int) -> Iterator[Point]:
    """One value per item and day, week by week as InfluxDB exports them."""
    pick = random.Random(2).randrange
    for week in range(0, days, 7):
        for item in range(items):
            for day in range(week, min(days, week + 7)):
                name, fields = f"Item{item}", [("value", str(pick(300) / 10))]
                time_s = 86400 * day + item
                yield Point(time_s, name, f"item={name}", fields, pick(1000))


def make_workload(points: Iterable[Point], span_s: int, end_s: int) -> Workload:
    samples, lines = 0, []
    series: dict[tuple[str, str], dict[str, str]] = {}
    for time_s, name, tags, fields, milliseconds in points:
        samples += len(fields)
        series.setdefault((name, tags), {}).update(fields)
        time_ns = (end_s - span_s + time_s) * 10**9 + milliseconds * 10**6
        lines.append(f"{name},{tags} {','.join(map('='.join, fields))} {time_ns}\n")
    batches = [
        "".join(lines[at : at + BATCH_LINES]).encode()
        for at in range(0, len(lines), BATCH_LINES)
    ]
    return Workload(batches, samples, sum(map(len, series.values())), end_s)


def tsbs(rows: int, end_s: int) -> Workload:
    """100 hosts and 100 trucks. Another 15 minutes of the hosts are `recent`."""
    hosts, span_s = cpu_points(100, rows + 90), 10 * (rows + 90)
    trucks = sorted(x for truck in range(100) for x in truck_points(truck, rows // 4))
    points = chain(islice(hosts, 100 * rows), (point for _, point in trucks))
    stored = make_workload(points, span_s, end_s)
    return stored._replace(recent=tuple(make_workload(hosts, span_s, end_s).batches))


def generate(name: str, scale: float, now_s: int) -> Workload:
    """Every workload ends at noon yesterday (UTC), whatever the time of the run."""
    end_s = now_s // 86400 * 86400 - 43200
    if name == "tsbs":
        return tsbs(round(2880 * scale), end_s)
    if name == "sparse":
        days = 5 * 365
        return make_workload(item_points(round(500 * scale), days), 86400 * days, end_s)
    if name == "real":
        points = sorted(real_points(), key=lambda x: x[0])
        return make_workload(points[: round(len(points) * scale)], SPAN_S, end_s)
    hosts = int(name.removeprefix("hosts-"))
    rows = max(1, round(300_000 * scale / hosts))
    return make_workload(cpu_points(hosts, rows), 10 * rows, end_s)
