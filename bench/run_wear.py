#!/usr/bin/env python3
"""run_wear.py: the bytes that qresd writes per day for slow devices.

Usage: run_wear.py BUILD. Prints a Markdown table; takes about three minutes.

Each of 50 devices reports three readings every 10 s. The figure for a sync every 30 s
comes from two hours on a clock that runs SPEED times as fast, so it includes
compression and checkpoints. Timers are too coarse to speed up a sync per second:
that figure adds the difference between the two intervals in real time.

Bytes are write_bytes of /proc/PID/io, children included and setup excluded. The
file system's journal is not included. TMPDIR must be on a disk.

With --http SECONDS, it instead sends 300 series in 20 measurements every 30 s, one
request per reading, to qresd and VictoriaMetrics in real time. Each server has its
own ext4 image on a loop device, which requires root. Bytes are those written to
that device, journal included, after a warm-up. A run of less than an hour has no
hourly checkpoint, so one stop of qresd, which includes one, is added for each hour.
"""

import argparse
import os
import random
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from ingest_servers import Qres, Server, VictoriaMetrics, wait_for

DEVICES = 50
PERIOD_S = 10
SPEED = 50
SPANS_S = {1: (35, 120), SPEED: (600, 7200)}  # by speed: setup, measurement
RUNS = ((30, SPEED), (30, 1), (1, 1))  # sync interval in seconds, speed
START = 1797732000  # 2026-12-20T02:00:00Z
LAYOUTS = ("Series, 1 stream", "Series, 50 streams", "Tables, 50 streams")

HTTP_SERIES = 300
HTTP_PERIOD_S = 30
HTTP_WARM_UP_S = 90
HTTP_SERVERS: dict[str, tuple[type[Server], str]] = {
    "VictoriaMetrics": (VictoriaMetrics, ""),
    "`qresd`": (Qres, ""),
    "`acknowledge = early`": (Qres, "--acknowledge early"),
    "`acknowledge = early`, `sync = 30s`": (Qres, "--acknowledge early --sync 30s"),
}


def free_ports(count: int) -> list[int]:
    sockets = [socket.socket(type=socket.SOCK_DGRAM) for _ in range(count)]
    for each in sockets:
        each.bind(("127.0.0.1", 0))
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def written(pid: int) -> int:
    lines = Path(f"/proc/{pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)["write_bytes"])


def message(layout: str, device: int, noise: random.Random) -> bytes:
    temp, humidity = round(noise.gauss(21, 0.2), 2), round(noise.gauss(45, 1), 1)
    power = noise.randrange(90, 110)
    if layout == LAYOUTS[2]:
        return f'{{"temp":{temp},"hum":{humidity},"power":{power}}}\n'.encode()
    name = "room" if layout == LAYOUTS[0] else f"room{device}"
    return f"{name},id=d{device} temp={temp},hum={humidity},power={power}i\n".encode()


def measure(build: Path, layout: str, run: tuple[int, int], ports: list[int]) -> float:
    """GB per day."""
    sync_s, speed = run
    setup_s, measured_s = SPANS_S[speed]
    noise = random.Random(1)
    began = int(time.time())
    words = ["--sync", f"{sync_s * 1000 // speed}ms"]
    for number, port in enumerate(ports):
        words += ["--udp", f"s{number}=127.0.0.1:{port}"]
    with (
        tempfile.TemporaryDirectory() as state,
        socket.socket(type=socket.SOCK_DGRAM) as sender,
        subprocess.Popen(
            [build / "qresd", "--state", state, *words],
            env=dict(os.environ, QRES_CLOCK=f"{began},{START},{speed}"),
            stderr=subprocess.DEVNULL,
        ) as recorder,
    ):
        time.sleep(2)
        origin = time.monotonic()
        before = 0
        for i in range((setup_s + measured_s) * DEVICES // PERIOD_S):
            due = origin + i * PERIOD_S / DEVICES / speed
            time.sleep(max(0.0, due - time.monotonic()))
            if i == setup_s * DEVICES // PERIOD_S:
                before = written(recorder.pid)
            address = ("127.0.0.1", ports[i % len(ports)])
            sender.sendto(message(layout, i % DEVICES, noise), address)
        total = written(recorder.pid) - before
        recorder.terminate()
        if recorder.wait() != 0:
            sys.exit(f"{layout}: the recorder failed or dropped datagrams")
    return total * 86400 / measured_s / 1e9


@contextmanager
def own_device() -> Iterator[Path]:
    """Mounts a new ext4 image that has no initialisation left to do."""
    with tempfile.TemporaryDirectory() as directory:
        image, root = Path(directory, "image"), Path(directory, "root")
        root.mkdir()
        options = ["-qb4096", "-Elazy_itable_init=0,lazy_journal_init=0"]
        subprocess.check_output(["mkfs.ext4", *options, image, "1G"])
        subprocess.check_call(["mount", "-o", "loop", image, root])
        try:
            yield root
        finally:
            subprocess.check_call(["umount", root])


def device_bytes(path: Path) -> int:
    subprocess.check_call(["sync", "--file-system", path])
    device = path.stat().st_dev
    counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    return 512 * int(counters.read_text().split()[6])


def send_readings(server: Server, seconds: int) -> int:
    noise = random.Random(seconds)
    origin = time.monotonic()
    count = seconds * HTTP_SERIES // HTTP_PERIOD_S
    for i in range(count):
        time.sleep(max(0.0, origin + i * seconds / count - time.monotonic()))
        line = f"m{i % 20},id=d{i % HTTP_SERIES} value={noise.gauss(21, 0.2):.2f}"
        server.request("POST", "/write?db=bench", line.encode())
    return count


def measure_http(server: Server, seconds: int) -> float:
    """GB per day."""
    with server.running():
        count = send_readings(server, HTTP_WARM_UP_S)
        start = device_bytes(server.state)
        count += send_readings(server, seconds)
        end = device_bytes(server.state)
        server.settle()
        wait_for(lambda: server.count_samples() == count)
    total = (end - start) * 86400 / seconds
    if isinstance(server, Qres) and seconds < 3600:
        total += 24 * (device_bytes(server.state) - end)
    return total / 1e9


def compare_http(build: Path, seconds: int) -> None:
    with ExitStack() as devices, ThreadPoolExecutor(len(HTTP_SERVERS)) as pool:
        jobs = {}
        for title, (kind, options) in HTTP_SERVERS.items():
            root = devices.enter_context(own_device())
            server = kind(root, build)
            server.log = root.with_name("log")
            server.options = tuple(options.split())
            jobs[title] = pool.submit(measure_http, server, seconds)
    print("| Server | GB per day | Ratio |\n|---|---:|---:|")
    for title, job in jobs.items():
        ratio = job.result() / jobs["VictoriaMetrics"].result()
        print(f"| {title} | {job.result():.2f} | {ratio:.3f} |")


def compare_udp(build: Path) -> None:
    ports = iter(free_ports(len(RUNS) * (DEVICES + 2)))
    with ThreadPoolExecutor(len(RUNS) * len(LAYOUTS)) as pool:
        runs = {
            layout: [
                pool.submit(
                    measure, build, layout, run, [next(ports) for _ in range(count)]
                )
                for run in RUNS
            ]
            for layout, count in zip(LAYOUTS, (1, 1, DEVICES), strict=True)
        }
    print("| GB per day | `sync = 1s` | `sync = 30s` |\n|---|---:|---:|")
    for layout, jobs in runs.items():
        whole, slow, fast = (job.result() for job in jobs)
        print(f"| {layout} | {whole + fast - slow:.2f} | {whole:.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="directory with qresd")
    parser.add_argument("--http", type=int, metavar="SECONDS")
    options = parser.parse_args()
    if options.http:
        compare_http(options.build.resolve(), options.http)
    else:
        compare_udp(options.build.resolve())


if __name__ == "__main__":
    main()
