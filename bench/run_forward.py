#!/usr/bin/env python3
"""run_forward.py: measures the bytes of forwarding, and one central recorder.

Runs recorders and Mosquitto on loopback, and writes bench/results/forward.md.
Without Mosquitto or the datasets, nothing is measured and the exit code is 77.
"""

import argparse
import gzip
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import figures
import ingest_data
import public_data
from ingest_data import Point
from ingest_servers import Qres, Usage, free_port, measured, wait_for
from run_ingest import table

HERE = Path(__file__).resolve().parent
MOSQUITTO = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin") or ""
DEVICES = 48
BATCHES = 10
GATEWAYS = 20
START_S = 1790000000

PAGE = """\
# Forwarding

Written by `bench/run_forward.py BUILD`. One run on {processor},
which all recorders and Mosquitto share, on loopback.

## Bytes per sample

A gateway forwards {batches} batches from {devices} devices over MQTT. The values are
real; each device is another part of a recording. Timestamps are regular.

{sizes}

- *MQTT* is the TCP payload in both directions: batches, replies and the broker's
  acknowledgements. It excludes connecting, TLS and pings.
- *gzip* is only the body of the same batches as line protocol, at level 6, with the
  `site` tag and in nanoseconds. Agents send lines in order of arrival. `qresd` groups
  them by device when it forwards to a database.

## Catching up

Each gateway has a backlog of 10 devices with ten weather fields, which report
every minute. All gateways start at once. The central recorder has the default settings.

{capacity}

CPU time includes the start, the exit and child processes, and thus checkpoints and
anomaly detection. Elapsed time depends on the other load of the machine.
"""


class Recorder(Qres):
    def status(self) -> Any:
        return json.loads(self.request("GET", "/api/status"))

    def has_sent(self, count: int) -> bool:
        target = self.status()["forward"]["targets"][0]
        if target["rejected"] or target["dropped"]:
            raise RuntimeError(f"rows were lost: {target}")
        return bool(target["is_up"] and target["sent"] == count)


class Meter:
    """A TCP proxy that counts the bytes of both directions."""

    def __init__(self, target: int) -> None:
        self.server = socket.create_server(("127.0.0.1", 0))
        self.port = int(self.server.getsockname()[1])
        self.sizes: list[int] = []
        threading.Thread(target=self.accept, args=(target,), daemon=True).start()

    def accept(self, target: int) -> None:
        while True:
            client = self.server.accept()[0]
            broker = socket.create_connection(("127.0.0.1", target))
            for ends in (client, broker), (broker, client):
                threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source: socket.socket, sink: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(65536):
                self.sizes.append(len(data))
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class Bench(NamedTuple):
    directory: Path
    build: Path
    port: int  # of the broker

    def recorder(self, *options: str | Path) -> Recorder:
        recorder = Recorder(Path(tempfile.mkdtemp(dir=self.directory)), self.build)
        recorder.options = options
        return recorder

    def gateway(self, site: str, port: int, interval: str) -> Recorder:
        return self.recorder(
            *("--site", site, "--forward", f"mqtt://127.0.0.1:{port}"),
            *("--forward-secret-file", self.directory / "secret"),
            *("--forward-interval", interval, "--watch-days", "0"),
        )

    @contextmanager
    def central(self, usage: Usage) -> Iterator[Recorder]:
        central = self.recorder(
            *("--mqtt", f"mqtt://127.0.0.1:{self.port}", "--receive", "qres"),
            *("--receive-secret-file", self.directory / "secret"),
        )
        with central.running(usage):
            wait_for(lambda: central.status()["receive"]["is_subscribed"])
            yield central


def line(point: Point, site: str = "", unit: int = 1) -> str:
    fields = ",".join(map("=".join, point.fields))
    time_in_units = (START_S + point.time_s) * unit
    return f"{point.measurement},{point.tags}{site} {fields} {time_in_units}\n"


def divide(path: Path, name: str, step_s: int) -> list[list[Point]]:
    """Equal parts of a recording, as simultaneous devices."""
    header, *rows = ingest_data.read(path)
    readings = [[pair for pair in zip(header, row) if pair[1]] for row in rows]
    readings = [fields for fields in readings if fields]
    size = len(readings) // DEVICES
    return [
        [
            Point(i * step_s, name, f"device=d{device}", readings[device * size + i])
            for i in range(size)
        ]
        for device in range(DEVICES)
    ]


def datasets(data: Path) -> dict[str, list[list[Point]]]:
    stations: dict[str, list[Point]] = {}
    for point in ingest_data.stations(data):
        stations.setdefault(point.tags, []).append(point)
    complete = [rows for rows in stations.values() if len(rows) >= 30 * BATCHES]
    return {
        "Beijing air quality": complete[:: len(complete) // DEVICES][:DEVICES],
        "Jena weather": divide(data / "jena_2016h1.csv", "weather", 600),
        "Household power": divide(data / "household.csv", "power", 60),
    }


def gzip_size(points: list[Point]) -> int:
    text = "".join(line(point, ",site=north", 10**9) for point in points)
    return len(gzip.compress(text.encode(), 6))


def measure_sizes(bench: Bench, devices: list[list[Point]], rows: int) -> list[float]:
    """Bytes per sample of MQTT, and of gzip in order of arrival and by device."""
    meter = Meter(bench.port)
    gateway = bench.gateway("north", meter.port, "20ms")
    samples = arrived = grouped = 0
    with bench.central(Usage()), gateway.running(Usage()):
        wait_for(partial(gateway.has_sent, 0))
        meter.sizes.clear()
        for end in range(rows, rows * BATCHES + 1, rows):
            points = [point for device in devices for point in device[end - rows : end]]
            samples += sum(len(point.fields) for point in points)
            grouped += gzip_size(points)
            points.sort(key=lambda point: point.time_s)
            arrived += gzip_size(points)
            gateway.write(["".join(map(line, points)).encode()])
            wait_for(partial(gateway.has_sent, end * DEVICES))
        return [size / samples for size in (sum(meter.sizes), arrived, grouped)]


def size_table(bench: Bench, data: Path) -> tuple[str, bool]:
    rows, is_met = [], True
    for name, devices in datasets(data).items():
        for count in 1, 6, 30:
            sizes = measure_sizes(bench, devices, count)
            shares = [sizes[0] / size for size in sizes[1:]]
            is_met &= count != 30 or shares[0] <= 1 / 3
            rows.append([name, str(count), *(f"{x:.2f}" for x in sizes + shares)])
    header = ["Data", "Rows per device", "MQTT", "gzip", "gzip by device"]
    return table([*header, "MQTT / gzip", "MQTT / gzip by device"], rows), is_met


def record_backlog(bench: Bench, data: Path, days: int) -> Path:
    header, *rows = ingest_data.read(data / "jena_2016h1.csv")
    fields = [list(zip(header[:10], row)) for row in rows]
    text = "".join(
        line(Point(60 * i, "fleet", f"device=d{k}", fields[(500 * k + i) % len(rows)]))
        for i in range(1440 * days)
        for k in range(10)
    )
    recorder = bench.recorder("--anomaly-sensitivity", "off")
    command = [*recorder.command()[:3], *recorder.options, "--stdin", "lines"]
    subprocess.run(command, input=text, text=True, check=True, capture_output=True)
    return recorder.state / "archive"


def measure_capacity(bench: Bench, data: Path, count: int, days: int) -> list[str]:
    archive, rows = record_backlog(bench, data, days), 10 * 1440 * days
    receiving, sending, gateways = Usage(), Usage(), []
    with bench.central(receiving) as central, ExitStack() as stack:
        start = time.monotonic()
        for number in range(count):
            gateways.append(bench.gateway(f"g{number}", bench.port, "1m"))
            shutil.copytree(archive, gateways[-1].state / "archive")
            stack.enter_context(gateways[-1].running(sending))
        for gateway in gateways:
            wait_for(partial(gateway.has_sent, rows))
        elapsed_s = time.monotonic() - start
        sites = central.status()["receive"]["sites"]
        if [site["rows"] for site in sites] != [rows] * count:
            raise RuntimeError(f"expected {rows} rows of each site: {sites}")
    samples = 10 * rows * count
    return [
        f"{count} with {days} d",
        f"{samples:,}",
        f"{elapsed_s:.1f}",
        *(
            cell
            for usage in (receiving, sending)
            for cell in (
                f"{round(samples / usage.cpu_s, -4):,.0f}",
                f"{usage.rss / 1e6:.0f} + {usage.child_rss / 1e6:.0f}",
            )
        ),
    ]


def capacity_table(bench: Bench, data: Path) -> str:
    header = ["Gateways", "Samples", "Elapsed, s"]
    for side in "Central", "Gateway":
        header += [f"{side}: samples per CPU second", "Peak RSS + largest child, MB"]
    loads = (1, 7), (GATEWAYS, 1)
    return table(header, [measure_capacity(bench, data, *load) for load in loads])


@contextmanager
def start_broker(build: Path) -> Iterator[Bench]:
    with tempfile.TemporaryDirectory() as scratch:
        bench = Bench(Path(scratch), build, free_port())
        (bench.directory / "secret").touch(0o600)
        (bench.directory / "secret").write_text(os.urandom(32).hex())
        config = bench.directory / "broker.conf"
        config.write_text(
            f"listener {bench.port} 127.0.0.1\n"
            "allow_anonymous true\nset_tcp_nodelay true\n"
        )
        log = bench.directory / "broker.log"
        with measured([MOSQUITTO, "-c", config], log, Usage()) as broker:
            yield bench
            broker.terminate()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="directory with qresd")
    parser.add_argument(
        "--only-sizes", action="store_true", help="print the sizes, and write no page"
    )
    options = parser.parse_args()
    if not MOSQUITTO:
        print("SKIPPED: requires mosquitto", file=sys.stderr)
        return 77
    data = public_data.require("data")
    with start_broker(options.build.resolve()) as bench:
        text, is_met = size_table(bench, data)
        if not options.only_sizes:
            text = PAGE.format(
                processor=figures.cores(),
                batches=BATCHES,
                devices=DEVICES,
                sizes=text,
                capacity=capacity_table(bench, data),
            )
            (HERE / "results/forward.md").write_text(text)
    print(text)
    verdict = "met" if is_met else "missed"
    print(f"target {verdict}: at most a third of gzip, at 30 rows per device")
    return int(not is_met)


if __name__ == "__main__":
    sys.exit(main())
