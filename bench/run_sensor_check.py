#!/usr/bin/env python3
"""run_sensor_check.py: measures the recorder's sensor checks with 10,000 series.

Sends synthetic readings with planted faults over HTTP, runs the hourly check, and
writes bench/results/sensor_check.md. Requires Linux.
"""

import argparse
import math
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

import figures
from ingest_servers import Qres, Usage

DEVICES = 1000
FIELDS = 10
HOURS = 56 * 24
FAULT_HOURS = 120
RSS_TARGET = 32e6

PAGE = """\
# Sensor checks with 10,000 series

Written by `bench/run_sensor_check.py BUILD`. One run on {processor}.

{devices:,} devices with {fields} fields each report hourly for 56 days. The readings
are synthetic: a daily cycle and a random walk per field, with an offset and noise per
device. In the last five days, ten series drift by 6 units, ten are stuck, and ten
devices are offline.

| Process | CPU time, s | Peak RSS, MB |
|---|---:|---:|
| Recorder, with live detectors, {samples:,} samples | {live_s:.1f} | {live_mb:.1f} |
| First check of a day (`qresd --tend`) | {check_s:.1f} | {check_mb:.1f} |
| Later check, with another hour of readings | {later_s:.1f} | {later_mb:.1f} |

The check reported {found} of the {planted} planted faults, and {false} others.
"""


def make_batches(start_s: int) -> Iterator[bytes]:
    draws = random.Random(1)
    walks = [0.0] * FIELDS
    for hour in range(HOURS + 1):
        walks = [walk + draws.gauss(0, 0.3) for walk in walks]
        faulty = max(0, hour - (HOURS - FAULT_HOURS))
        cycle = 4 * math.sin(hour * math.tau / 24)
        lines = []
        for device in range(DEVICES):
            level = cycle + device % 17 / 5
            values = [level + walk + draws.random() / 2 for walk in walks]
            if faulty and device % 100 == 10:
                values[device // 100] += 6 * faulty / FAULT_HOURS
            elif faulty and device % 100 == 40:
                values[device // 100] = 1.5
            elif faulty and device % 100 == 70:
                continue
            fields = ",".join(f"f{i}={value:.1f}" for i, value in enumerate(values))
            lines.append(f"fleet,device={device:03} {fields} {start_s + hour * 3600}")
        yield "\n".join(lines).encode()


def planted_faults() -> set[str]:
    return {
        fault
        for i in range(DEVICES // 100)
        for fault in (
            f"suspect f{i}{{device={i}10}}",
            f"frozen f{i}{{device={i}40}}",
            f"missing {{device={i}70}}",
        )
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    build = parser.parse_args().build.resolve()
    live, check, later, samples = Usage(), Usage(), Usage(), 0
    with tempfile.TemporaryDirectory() as directory:
        server = Qres(Path(directory), build)
        batches = make_batches(int(time.time()) - HOURS * 3600)
        with server.running(live):
            for batch in islice(batches, HOURS):
                server.request("POST", "/write?db=bench&precision=s", batch)
                samples += (batch.count(b"\n") + 1) * FIELDS
        command = [*server.command(), "--tend"]
        subprocess.run([*command, "--watch-days", "0"], check=True, capture_output=True)
        server.compact_offline(check)
        with server.running(Usage()):
            server.request("POST", "/write?db=bench&precision=s", next(batches))
        server.compact_offline(later)
        found = set((server.state / "watched/fleet").read_text().splitlines())
    planted = planted_faults()
    page = PAGE.format(
        processor=figures.cores(),
        devices=DEVICES,
        fields=FIELDS,
        samples=samples,
        live_s=live.cpu_s,
        live_mb=live.rss / 1e6,
        check_s=check.cpu_s,
        check_mb=check.rss / 1e6,
        later_s=later.cpu_s,
        later_mb=later.rss / 1e6,
        found=len(found & planted),
        planted=len(planted),
        false=len(found - planted),
    )
    (Path(__file__).resolve().parent / "results/sensor_check.md").write_text(page)
    print(page, *sorted(found ^ planted)[:50], sep="\n")
    return int(found != planted or max(live.rss, check.rss, later.rss) > RSS_TARGET)


if __name__ == "__main__":
    sys.exit(main())
