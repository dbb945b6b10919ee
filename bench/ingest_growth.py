"""ingest_growth.py: what a large site costs qresd, for `run_ingest.py --growth`.

Creating streams and naming devices are timed in CPU seconds at two sizes. A reload
is timed by the longest response to a sensor that writes without a pause.
"""

import os
import signal
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlencode

from ingest_servers import Qres

HEADER = ["Task", "Measured", "Result", "Target"]
RATIO_MAX = 13
DELAY_MAX_S = 0.2
SCAN_S = 5  # in which a new rule reads the stored values
DEVICES, FIELDS = 10000, 10
RULES = "".join(f"rule = r{i}: k:f{i} > 50\n" for i in range(4))
WIDE_RULES = "".join(f"rule = r{i}: k:f* > {50 + i}\n" for i in range(4))
Row = tuple[list[str], bool]  # and whether it meets its target


@contextmanager
def recorder(build: Path, settings: str = "") -> Iterator[tuple[Qres, Path]]:
    with tempfile.TemporaryDirectory() as directory:
        server = Qres(Path(directory), build)
        config = Path(directory) / "qresd.ini"
        config.write_text("max-rate = 1000000\n" + settings)
        server.options = ("--config", config)
        with server.running():
            yield server, config


def cpu_s(server: Qres) -> float:
    """Of all threads. /proc/PID/stat counts only hundredths of a second."""
    threads = Path(f"/proc/{server.pid}/task").glob("*/schedstat")
    return sum(int(each.read_text().split()[0]) for each in threads) / 1e9


def create_streams(server: Qres, count: int) -> None:
    body = "".join(f"m{i} v=1\n" for i in range(count))
    server.request("POST", "/write?db=bench", body.encode())


def name_devices(server: Qres, count: int) -> None:
    for i in range(count):
        form = urlencode({"stream": "k", "key": f"d=d{i}", "name": f"Device {i}"})
        server.request("POST", f"/api/v1/devices?{form}")


def compare(
    build: Path, task: str, work: Callable[[Qres, int], None], size: int
) -> Row:
    times = []
    for count in size, 10 * size:
        with recorder(build) as (server, _):
            server.request("POST", "/write?db=bench", b"k,d=d0 v=1")
            before = cpu_s(server)
            work(server, count)
            times.append(cpu_s(server) - before)
    ratio = times[1] / times[0]
    measured = f"{size:,}: {times[0]:.2f} s; {10 * size:,}: {times[1]:.2f} s"
    return [task, measured, f"{ratio:.1f} times", str(RATIO_MAX)], ratio <= RATIO_MAX


def time_reload(server: Qres, config: Path, settings: str) -> tuple[float, float]:
    """Returns the longest response, and the CPU time until the reload is logged."""
    starts = server.log.read_text().count("recording to")
    config.write_text("max-rate = 1000000\n" + settings)
    before, longest_s = cpu_s(server), 0.0

    def write() -> None:
        nonlocal longest_s
        start = time.monotonic()
        server.request("POST", "/write?db=bench", b"k,d=d0 f0=1")
        longest_s = max(longest_s, time.monotonic() - start)

    os.kill(server.pid, signal.SIGHUP)
    while server.log.read_text().count("recording to") == starts:
        write()
    spent_s, end = cpu_s(server) - before, time.monotonic() + SCAN_S
    while time.monotonic() < end:
        write()
    return longest_s, spent_s


def time_reloads(build: Path, rules: str, label: str) -> Iterator[Row]:
    fields = ",".join(f"f{i}=1" for i in range(FIELDS))
    body = "".join(f"k,d=d{i} {fields}\n" for i in range(DEVICES))
    changes = {
        "no change": rules,
        "a new target and limit": rules + "exec = /bin/true\nkeep-days = 90\n",
        "a changed rule": rules.replace("> 50", "> 60", 1),
    }
    with recorder(build, rules) as (server, config):
        server.request("POST", "/write?db=bench", body.encode())
        time.sleep(SCAN_S)
        for change, settings in changes.items():
            delay_s, spent_s = time_reload(server, config, settings)
            task = f"Reload, four rules on {label}, {change}"
            cells = [task, f"{spent_s:.2f} s", f"{delay_s:.2f} s", f"{DELAY_MAX_S} s"]
            yield cells, delay_s <= DELAY_MAX_S


def measure(build: Path) -> Iterator[Row]:
    yield from time_reloads(build, RULES, "one field each")
    yield from time_reloads(build, WIDE_RULES, "all fields")
    yield compare(build, "Create streams", create_streams, 999)
    yield compare(build, "Name devices", name_devices, 500)
