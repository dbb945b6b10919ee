"""servers.py: the recorder, beside InfluxDB and VictoriaMetrics."""

import json
import shutil
import time
from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import polars as pl
from ingest_queries import HOUR_S, Query, sorted_values
from ingest_servers import InfluxDB, Qres, Server, VictoriaMetrics, tree_cpu_s

from .inputs import FIELDS, Inputs
from .timing import Case, Job, children_cpu_s, program

BATCH_ROWS = 5000
METER_ROWS = 10  # of each series, at intervals of ten minutes
MONTH_S = 30 * 24 * HOUR_S
TICKS_S = 0.15  # the kernel reports the time of ended children in steps of 10 ms


def make_lines(table: Any, end_s: int) -> dict[str, list[str]]:
    """Line protocol that ends before `end_s`. The meters reuse the temperatures."""
    fields = [pl.format(name + "={}", name) for name in FIELDS]
    seconds, row = pl.col.time.dt.epoch("s"), pl.int_range(pl.len())
    meter = row // METER_ROWS
    count = len(table) // 6 // METER_ROWS
    formats = {
        f"{count:,} series": (count * METER_ROWS, pl.format(
            "meter,id=m{},area=a{} v={} {}", meter, meter % 100, "ta",
            end_s - 600 * (METER_ROWS - row % METER_ROWS))),
        "the table": (len(table), pl.format(
            "air,station={} {} {}", "station",
            pl.concat_str(fields, separator=",", ignore_nulls=True),
            seconds - seconds.max() + end_s - 1)),
    }
    return {name: table.head(rows).select(line).to_series().to_list()
            for name, (rows, line) in formats.items()}


def served(server: Server, run: Any, answer: Any, least_s: float = TICKS_S) -> Job:
    return Job(run, answer, clock=partial(tree_cpu_s, server.pid), least_s=least_s)


def send(server: Server, shares: Iterator[list[str]]) -> bool:
    """Sends the next share, if any, and waits for the work that it causes."""
    lines = next(shares, [])
    server.write(["\n".join(lines[first:first + BATCH_ROWS]).encode()
                  for first in range(0, len(lines), BATCH_ROWS)])
    if isinstance(server, VictoriaMetrics):
        server.settle()
    before_s = -1.0
    while (now_s := tree_cpu_s(server.pid)) - before_s > 0.01:
        before_s = now_s
        time.sleep(0.3)
    return bool(lines)


def make_case(name: str, jobs: dict[Server, Job]) -> Case:
    (_, own), *peers = jobs.items()
    return Case(name, own, {server.name: job for server, job in peers})


def ingest_cases(inputs: Inputs, servers: list[Server], end_s: int) -> Iterator[Case]:
    for name, lines in make_lines(inputs.table, end_s).items():
        size = len(lines) // (inputs.runs + 1) + 1
        shares = [lines[first:first + size] for first in range(0, len(lines), size)]
        sends = {server: partial(send, server, iter(shares)) for server in servers}
        yield make_case(f"Ingest {name}", {
            server: served(server, run, lambda _, of=server: of.count_samples(), 0)
            for server, run in sends.items()})
        for run in sends.values():  # the queries need the rows, also with --name
            while run():
                pass


def query_cases(inputs: Inputs, servers: list[Server], end_s: int) -> Iterator[Case]:
    air = Query("last", ("ta",), MONTH_S, MONTH_S, (), True, "air", "station")
    hourly, one = air._replace(function="mean", step_s=HOUR_S), (inputs.station,)
    meter = Query("last", ("v",), 2 * HOUR_S, 2 * HOUR_S, (), True, "meter", "id")
    for name, query in {
        "Last value of one station": air._replace(devices=one),
        "Last value by station": air,
        "Count by station": air._replace(function="count"),
        "A month by hour, one station": hourly._replace(devices=one),
        "A month by hour and station": hourly,
        "A month's maxima by 20 minutes": air._replace(function="max", step_s=1200,
                                                       is_by_device=False),
        "Many series: last value of one": meter._replace(devices=("m42",)),
        "Many series: last value of each": meter,
    }.items():
        paths = {server: query.path(server, end_s) for server in servers}
        yield make_case(name, {
            server: served(server, partial(server.request, "GET", path),
                           lambda _, of=server, at=path: sorted_values(of, at))
            for server, path in paths.items()})
    for name, text in {
        "Latest ten rows": f"SELECT ta FROM air WHERE station = '{inputs.station}' "
                           "ORDER BY time DESC LIMIT 10",
        "Six hours of rows": f"SELECT ta FROM air WHERE time >= {end_s - 6 * HOUR_S}s "
                             "GROUP BY station",
        "A month's percentiles by day": "SELECT percentile(ta, 95) FROM air WHERE "
            f"time >= {end_s - MONTH_S}s AND time < {end_s}s GROUP BY time(1d)",
        "Tag values": "SHOW TAG VALUES FROM air WITH KEY = station",
        "Many series: rows of one": "SELECT v FROM meter WHERE id = 'm42'",
        "Many series: mean by area": "SELECT mean(v) FROM meter GROUP BY area",
    }.items():
        path = "/query?" + urlencode({"db": "bench", "epoch": "s", "q": text})
        yield make_case(name, {
            server: served(server, partial(server.request, "GET", path), lambda body: [
                each["values"] for each in json.loads(body)["results"][0]["series"]])
            for server in servers[:2]})


def backup_cases(inputs: Inputs, own: Qres, peer: InfluxDB) -> Iterator[Case]:
    backup, copy = inputs.scratch / "backup", inputs.scratch / "copy"
    fill = partial(program, prepare=partial(shutil.rmtree, copy, ignore_errors=True))

    def back_up(server: Server, *words: str | Path) -> Job:
        return fill(*words, copy, least_s=TICKS_S,
                    clock=lambda: children_cpu_s() + tree_cpu_s(server.pid))

    words = (inputs.qres, "backup", "-q", "--state", own.state)
    yield make_case("`backup`", {
        own: back_up(own, *words),
        peer: back_up(peer, "influxd", "backup", "-portable", "-host",
                      f"127.0.0.1:{peer.rpc_port}")})
    program(*words, backup).run()
    yield Case("`restore`", fill(inputs.qres, "restore", "-q", "--state", copy, backup),
               {"cp": fill("cp", "-a", backup, copy)})
    files = [path for path in backup.rglob("*") if path.is_file()]
    yield Case("`check` a backup",
               program(inputs.qres, "check", "-q", "--state", backup),
               {"sha256sum": program("sha256sum", *files)})


def recorder_cases(inputs: Inputs) -> Iterator[Case]:
    own = Qres(inputs.scratch / "qresd", inputs.build)
    influx = InfluxDB(inputs.scratch / "influx", inputs.build)
    victoria = VictoriaMetrics(inputs.scratch / "victoria", inputs.build)
    victoria.options = ("-retentionPeriod=20y",)
    servers = [own, influx, victoria]
    end_s = (int(time.time()) // HOUR_S - 1) * HOUR_S
    with ExitStack() as stack:
        for server in servers:
            stack.enter_context(server.running())
        own.settle()
        yield from ingest_cases(inputs, servers, end_s)
        influx.compact_online()  # it would otherwise start during a query
        yield from query_cases(inputs, servers, end_s)
        yield from backup_cases(inputs, own, influx)
