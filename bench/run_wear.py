#!/usr/bin/env python3
"""run_wear.py: the bytes that qresd writes per day for 50 slow devices.

Usage: run_wear.py BUILD. Prints a Markdown table; takes about three minutes.

Each device reports three readings every 10 s. The figure for a sync every 30 s
comes from two hours on a clock that runs SPEED times as fast, so it includes
compression and checkpoints. Timers are too coarse to speed up a sync per second:
that figure adds the difference between the two intervals in real time.

Bytes are write_bytes of /proc/PID/io, children included and setup excluded. The
file system's journal is not included. TMPDIR must be on a disk.
"""

import os
import random
import socket
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

DEVICES = 50
PERIOD_S = 10
SPEED = 50
SPANS_S = {1: (35, 120), SPEED: (600, 7200)}  # by speed: setup, measurement
RUNS = ((30, SPEED), (30, 1), (1, 1))  # sync interval in seconds, speed
START = 1797732000  # 2026-12-20T02:00:00Z
LAYOUTS = ("Series, 1 stream", "Series, 50 streams", "Tables, 50 streams")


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


def main() -> None:
    build = Path(sys.argv[1]).resolve()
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


if __name__ == "__main__":
    main()
