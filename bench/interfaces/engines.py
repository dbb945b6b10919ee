"""engines.py: the same queries on .qres and Parquet, in DuckDB, polars and Dask."""

from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import polars as pl
import qres
from dask import dataframe

from .commands import digest_file
from .inputs import Inputs
from .timing import Case, Job

# Each follows the FROM clause.
SQL = {
    "mean": "SELECT avg(ta)",
    "count": "SELECT count(*)",
    "all columns": "SELECT sum(hash(COLUMNS(*)))",
    "mean by station": "SELECT station, avg(ta) GROUP BY ALL ORDER BY ALL",
    "hourly means": "SELECT date_trunc('hour', time), avg(ta) "
                    "GROUP BY ALL ORDER BY ALL",
    "minimum and maximum": "SELECT min(ta), max(ta)",
    "latest time": "SELECT max(time)",
    "one day": "SELECT avg(ta) WHERE time >= '{0.day}' AND time < '{0.next_day}'",
    "one row": "WHERE time = '{0.moment}' AND station = '{0.station}'",
    "one station": "SELECT avg(ta), avg(rh) WHERE station = '{0.station}'",
    "rare values": "WHERE ta >= {0.rare} ORDER BY ALL",
    "top ten": "ORDER BY ta DESC, time, station LIMIT 10",
    "first ten": "LIMIT 10",
    "join": "JOIN sites USING (station) SELECT site, avg(ta) GROUP BY ALL ORDER BY ALL",
}


def duckdb_cases(inputs: Inputs) -> Iterator[Case]:
    database = qres.connect_duckdb(config={"threads": 1})
    peer = inputs.file("table.parquet")
    database.execute(f"CREATE TABLE loaded AS FROM '{peer}'; CREATE TABLE sites AS "
                     "SELECT DISTINCT station, right(station, 1) AS site FROM loaded")

    def query(name: str, path: Path) -> Job:
        text = f"FROM '{path}' {SQL[name].format(inputs)}"
        return Job(lambda: database.execute(text).fetchall())

    def save(path: Path, options: str) -> Job:
        return Job(partial(database.execute, f"COPY loaded TO '{path}' ({options})"),
                   lambda _: digest_file(path))

    for title, own, other, count in (
        ("Table", inputs.file("table.qres"), peer, len(SQL)),
        ("From CSV", inputs.file("table.csv.qres"), peer, 4),
        ("Level `quick`", inputs.file("quick.qres"), peer, 4),
        ("200 files", inputs.directory("qres") / "*.qres",
         inputs.directory("parquet") / "*.parquet", 3),
    ):
        for name in list(SQL)[:count]:
            yield Case(f"{title}: {name}", query(name, own),
                       {"Parquet": query(name, other)})
    yield Case("`COPY` to a file", save(inputs.scratch / "out.qres", "FORMAT qres"),
               {"Parquet": save(inputs.scratch / "out.parquet", "COMPRESSION zstd")})


def lazy_cases(inputs: Inputs) -> Iterator[Case]:
    in_polars: dict[str, Callable[[Any], Any]] = {
        "mean": lambda rows: rows.select(pl.mean("ta")),
        "count": lambda rows: rows.select(pl.len()),
        "mean by station": lambda rows: rows.group_by("station").agg(
            pl.mean("ta")).sort("station"),
        "minimum and maximum": lambda rows: rows.select(low=pl.min("ta"),
                                                        high=pl.max("ta")),
        "one day": lambda rows: rows.filter(
            pl.col.time >= inputs.day, pl.col.time < inputs.next_day
        ).select(pl.mean("ta")),
        "one row": lambda rows: rows.filter(time=inputs.moment, station=inputs.station),
        "rare values": lambda rows: rows.filter(pl.col.ta >= inputs.rare),
        "first ten": lambda rows: rows.head(10),
        "last ten": lambda rows: rows.tail(10),
    }
    in_dask: dict[str, Callable[[Any], Any]] = {
        "mean": lambda rows: rows.ta.mean(),
        "count": lambda rows: rows.shape[0],
        "mean by station": lambda rows: rows.groupby("station").ta.mean(),
    }

    def collect(name: str, scan: Callable[[Path], Any], path: Path) -> Job:
        return Job(lambda: in_polars[name](scan(path)).collect(), pl.DataFrame.rows)

    def compute(name: str, read: Callable[[Path], Any], path: Path) -> Job:
        return Job(lambda: in_dask[name](read(path)).compute(scheduler="synchronous"),
                   lambda found: sorted(found.items()) if np.ndim(found) else found)

    for engine, job, names, own, peer in (
        ("polars", collect, list(in_polars), partial(qres.scan_polars, threads=1),
         pl.scan_parquet),
        ("Dask", compute, list(in_dask), qres.read_dask, dataframe.read_parquet),
    ):
        for name in names:
            yield Case(f"{engine}: {name}", job(name, own, inputs.file("table.qres")),
                       {"Parquet": job(name, peer, inputs.file("table.parquet"))})
        for name in names[:2]:
            yield Case(f"{engine}, 200 files: {name}",
                       job(name, own, inputs.directory("qres")),
                       {"Parquet": job(name, peer, inputs.directory("parquet"))})
