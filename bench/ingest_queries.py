"""ingest_queries.py: the queries of run_ingest.py, in InfluxQL and MetricsQL."""

import json
from typing import NamedTuple
from urllib.parse import urlencode

from ingest_data import CPU_FIELDS, SPAN_S
from ingest_servers import Server, VictoriaMetrics, tree_cpu_s

HOUR_S = 3600
MEASURED_CPU_S = 0.5  # the kernel reports CPU time in steps of 10 ms
HOSTS = tuple(f"host_{7 + 12 * number}" for number in range(8))


class Query(NamedTuple):
    function: str
    fields: tuple[str, ...]
    span_s: int  # up to the end of the workload
    step_s: int
    devices: tuple[str, ...] = ()  # empty for all
    is_by_device: bool = False
    measurement: str = "cpu"
    tag: str = "hostname"

    def influxql(self, end_s: int) -> str:
        calls = ", ".join(f"{self.function}({field})" for field in self.fields)
        devices = " OR ".join(f"{self.tag}='{name}'" for name in self.devices)
        groups = [f"time({self.step_s}s)"] if self.step_s < self.span_s else []
        groups += [self.tag] if self.is_by_device else []
        return (
            f"SELECT {calls} FROM {self.measurement} "
            f"WHERE time >= {end_s - self.span_s}s AND time < {end_s}s "
            f"{devices and f'AND ({devices}) '}GROUP BY {', '.join(groups)} fill(none)"
        )

    def metricsql(self) -> str:
        function = self.function.replace("mean", "avg")
        names = "|".join(f"{self.measurement}_{field}" for field in self.fields)
        labels = f"__name__=~'{names}'"
        labels += f",{self.tag}=~'{'|'.join(self.devices)}'" if self.devices else ""
        text = f"{function}_over_time({{{labels}}}[{self.step_s}s])"
        return text if self.is_by_device else f"{function}({text}) by (__name__)"

    def path(self, server: Server, end_s: int) -> str:
        if not isinstance(server, VictoriaMetrics):
            return "/query?db=bench&epoch=ms&" + urlencode({"q": self.influxql(end_s)})
        # A window of MetricsQL includes its end and excludes its start.
        first_s = end_s - self.span_s + self.step_s - 1
        return (
            f"/api/v1/query_range?nocache=1&start={first_s}&end={end_s - 1}&"
            + urlencode({"step": self.step_s, "query": self.metricsql()})
        )


AIR = Query("mean", ("temperature_c",), SPAN_S, HOUR_S, (), False, "air", "station")
QUERIES = {
    "tsbs": [
        Query("max", CPU_FIELDS[:1], HOUR_S, 60, HOSTS[:1]),
        Query("max", CPU_FIELDS[:1], HOUR_S, 60, HOSTS),
        Query("max", CPU_FIELDS[:5], 8 * HOUR_S, 60, HOSTS[:1]),
        Query("max", CPU_FIELDS[:5], HOUR_S, 60, HOSTS),
        Query("max", CPU_FIELDS, 8 * HOUR_S, HOUR_S, HOSTS),
        Query("max", CPU_FIELDS[:1], 300, 60),
        Query("mean", CPU_FIELDS[:1], 8 * HOUR_S, HOUR_S, is_by_device=True),
        Query("mean", CPU_FIELDS, 8 * HOUR_S, HOUR_S, is_by_device=True),
        Query("last", CPU_FIELDS, 8 * HOUR_S, 8 * HOUR_S, is_by_device=True),
    ],
    "real": [AIR._replace(devices=("Dongsi-3",)), AIR, AIR._replace(is_by_device=True)],
}


def describe(query: Query) -> str:
    devices = "each" if query.is_by_device else len(query.devices) or "all"
    return (
        f"`{query.function}` per {query.step_s // 60} of {query.span_s // 60:,} min; "
        f"fields: {len(query.fields)}; devices: {devices}"
    )


def sorted_values(server: Server, path: str) -> list[float]:
    body = json.loads(server.request("GET", path))
    series = body["data"]["result"] if "data" in body else body["results"][0]["series"]
    rows = (row for each in series for row in each["values"])
    return sorted(float(value) for row in rows for value in row[1:])


def time_ms(server: Server, path: str) -> float:
    start_s, count = tree_cpu_s(server.pid), 0
    while (used_s := tree_cpu_s(server.pid) - start_s) < MEASURED_CPU_S:
        server.request("GET", path)
        count += 1
    return 1000 * used_s / count
