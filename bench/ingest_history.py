"""ingest_history.py: small queries over three years, for run_ingest.py --history.

The history is thinner than a reading every 30 s, but has the same files: a segment and
a rollup for each measurement and month.
"""

import json
import random
import shutil
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode

from ingest_queries import HOUR_S, time_ms
from ingest_servers import Qres, Server, Usage, VictoriaMetrics

MEASUREMENTS, DEVICES, LOGGED_ROWS = 20, 15, 30_000
SPAN_S = 3 * 365 * 24 * HOUR_S
OPTIONS: dict[type[Server], tuple[str, ...]] = {
    Qres: ("--anomaly-sensitivity", "off", "--watch-days", "0"),
    VictoriaMetrics: ("-retentionPeriod=6y",),
}
LAST = "SELECT last(value) FROM m0"
ONE, EACH = f"{LAST} WHERE device = 'd7'", f"{LAST} GROUP BY device"
# Each statement, with the query or the label selector for VictoriaMetrics.
QUERIES = (
    (ONE, "last_over_time(m0_value{device='d7'}[3y])"),
    (ONE, "last_over_time(m0_value{device='d7'}[1d])"),
    (EACH, "last_over_time(m0_value[3y])"),
    ("SHOW TAG VALUES FROM m0 WITH KEY = device", "m0_value"),
    ("SHOW TAG VALUES WITH KEY = device", ""),
)
HEADER = ["InfluxQL", "MetricsQL", "Logged rows", "qresd", "VictoriaMetrics", "Ratio"]
PAGE = """\
# Small queries over three years

Written by `bench/run_ingest.py BUILD --history DIR`. One run on
{processor}, with Debian's {versions}.

There are 300 series in 20 measurements, each with 36 monthly segments and rollups.
`m0` has a value every ten minutes, and the others every hour. Each logged row is a
record of its own. Both servers must return the same values.

Figures are milliseconds of CPU time per request.
Requests follow each other, so `qresd` reuses its query process and that process's
cache. The first query after an idle second costs more. `qresd` always searches all
three years. For `SHOW`, VictoriaMetrics lists the label values of the selector.

{table}
"""


def stored_batches(measurement: int, end_s: int) -> list[bytes]:
    """Noise keeps the months too large to share a segment."""
    draws = random.Random(measurement)
    times = range(end_s - SPAN_S, end_s, HOUR_S if measurement else 600)
    keys = [f"m{measurement},device=d{device} value=" for device in range(DEVICES)]
    return [
        "".join(
            f"{key}{draws.getrandbits(16)} {time_s}\n"
            for time_s in times[at : at + 1000]
            for key in keys
        ).encode()
        for at in range(0, len(times), 1000)
    ]


def logged_batches(end_s: int) -> list[bytes]:
    """Each row becomes a record of the log, as with one request per reading."""
    return [
        "".join(
            f"m{each},device=d{n % DEVICES} value={n} {end_s + 2 * n}\n"
            for each in range(MEASUREMENTS)
        ).encode()
        for n in range(LOGGED_ROWS // MEASUREMENTS)
    ]


def make_servers(directory: Path, build: Path) -> Iterator[Server]:
    for kind, options in OPTIONS.items():
        server = kind(directory / kind.name, build)
        server.options = options
        yield server


def store_history(directory: Path, build: Path) -> int:
    """Returns the end of the history, which is stored only once."""
    marker = directory / "end"
    if not marker.exists():
        end_s = int(time.time()) // 86400 * 86400 - 43200
        ours, theirs = make_servers(directory, build)
        with ours.running(), theirs.running():
            for measurement in range(MEASUREMENTS):
                batches = stored_batches(measurement, end_s)
                ours.write(batches)
                theirs.write(batches)
            theirs.compact_online()
        ours.options += ("--keep-hours-days", "3650")  # thin months get rollups too
        ours.compact_offline(Usage())
        marker.write_text(str(end_s))
    return int(marker.read_text())


def compare(
    ours: Server, theirs: Server, statement: str, rival: str, end_s: int
) -> list[str]:
    route, parameters = "query", {"query": rival}
    if statement.startswith("SHOW"):
        route, parameters = "label/device/values", {"match[]": rival} if rival else {}
    times = {"start": end_s - SPAN_S, "end": end_s + HOUR_S, "time": end_s + HOUR_S}
    own_path = "/query?db=bench&" + urlencode({"q": statement})
    path = f"/api/v1/{route}?nocache=1&{urlencode(times)}&{urlencode(parameters)}"
    series = json.loads(ours.request("GET", own_path))["results"][0]["series"]
    expected = json.loads(theirs.request("GET", path))["data"]
    if route == "query":
        expected = [float(each["value"][1]) for each in expected["result"]]
    if {row[1] for each in series for row in each["values"]} != set(expected):
        sys.exit(f"the servers have different answers to {statement}")
    own_ms, ms = time_ms(ours, own_path), time_ms(theirs, path)
    return [f"{own_ms:.2f}", f"{ms:.2f}", f"{own_ms / ms:.2f}"]


def measure(directory: Path, build: Path) -> Iterator[list[str]]:
    """The rows of the table. The servers run on a copy of the history."""
    end_s = store_history(directory, build)
    with tempfile.TemporaryDirectory() as scratch:
        ours, theirs = make_servers(Path(scratch), build)
        shutil.copytree(directory, scratch, dirs_exist_ok=True)
        with ours.running(), theirs.running():
            for count, batches in ((0, []), (LOGGED_ROWS, logged_batches(end_s))):
                for server in (theirs, ours):
                    server.write(batches)
                    server.settle()
                for statement, rival in QUERIES:
                    figures = compare(ours, theirs, statement, rival, end_s)
                    texts = f"`{statement}`", f"`{rival}`" if rival else "None"
                    yield [*texts, f"{count:,}", *figures]
