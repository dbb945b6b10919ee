#!/usr/bin/env python3
"""engines_on_s3.py: DuckDB and a local Dask cluster on a mock of S3.

Usage: engines_on_s3.py TREE QRES. Prints TAP.
"""

import contextlib
import sys
from unittest import mock

import dask
import dask.dataframe as dd
import duckdb
import numpy as np
import pandas as pd
import qres
import s3fs
from distributed import Client
from frame_checks import run_module, same
from moto.s3.responses import S3Response
from scan_samples import weather
from test_dask import CLUSTER_SETTINGS
from test_duckdb import connect, raises, rows
from test_sinks import s3_options


def connect_s3(directory, **config):
    system = s3fs.S3FileSystem(default_cache_type="none", use_listings_cache=False,
                               skip_instance_cache=True,
                               **s3_options()["storage_options"])
    connection = connect(directory, **config)
    connection.register_filesystem(system)
    return connection, system


@contextlib.contextmanager
def downloads():
    """Yields a list with the size of each body that the mock sends for an object."""
    sizes, respond = [], S3Response.key_response

    def count(self, request, *arguments):
        reply = respond(self, request, *arguments)
        if request.method == "GET":
            sizes.append(len(reply[2]))
        return reply

    with mock.patch.object(S3Response, "key_response", count):
        yield sizes


def test_duckdb_reads_only_ranges(directory):
    connection, system = connect_s3(directory, threads=2)
    qres.write("a.qres", weather())
    system.put_file("a.qres", "logs/a.qres")
    size = system.size("logs/a.qres")
    for query, share in (
            ("SELECT bit_xor(hash(COLUMNS(*))) FROM '{}'", 1),
            ("SELECT max(a) FROM '{}'", 1 / 8),
            ("SELECT max(a) FROM '{}' WHERE temp > 99", 1 / 24),
            ("SELECT max(a) FROM '{}' WHERE time::DATE = '2025-04-10'", 1 / 48),
            ("SELECT a FROM read_qres('{}', aggregate='count')", 0)):
        with downloads() as sizes:
            found = rows(connection, query.format("s3://logs/a.qres"))
        print(f"# {sum(sizes)} of {size} bytes in {len(sizes)} requests")
        assert found == rows(connection, query.format("a.qres"))
        assert abs(sum(sizes) - share * size) < 30_000, (query, sizes)


def test_duckdb_directories_equal_parquet(directory):
    connection, system = connect_s3(directory, threads=2)
    table = weather(9000).to_pandas()
    for i in range(12):
        part = table[i * 750:][:750].drop(columns="site").reset_index(drop=True)
        place = f"s3://logs/plant.qres/site=s{i % 3}/year={2020 + i}/part"
        qres.write(f"{place}.qres", part, **s3_options())
        part.to_parquet(place.replace("plant.qres", "peer"), **s3_options())
    system.pipe("logs/plant.qres/_SUCCESS", b"")
    query = "FROM {} WHERE site = 's1' AND year > 2022 ORDER BY time"
    expected = rows(connection, query.format("read_parquet('s3://logs/peer/*/*/*')"))
    assert len(expected) == 2250
    for source in ("'s3://logs/plant.qres'", "'s3://logs/plant.qres/**/*.qres'",
                   "read_qres('s3a://logs/plant.qres/')",
                   "read_qres(['s3://logs/plant.qres/site=s0', "
                   "'s3://logs/plant.qres/site=s1/*/*'])"):
        assert rows(connection, query.format(source)) == expected, source
    qres.write("s3://logs/plant.qres/site=s9/year=2020/part.qres", part, **s3_options())
    assert rows(connection, "SELECT count(*) FROM 's3://logs/plant.qres'") == [(9750,)]


def test_duckdb_failures(directory):
    connection, system = connect_s3(directory)
    url = "s3://logs/open/a.qres"
    for name in url, "s3://logs/closed/a.qres":
        qres.write(name, weather(70_000), **s3_options())
    with raises(duckdb.IOException, "s3://logs/no.qres: no matching files"):
        rows(connection, "FROM 's3://logs/no.qres'")
    fetch = s3fs.S3File._fetch_range

    def fail_inside(file, start, end):
        if end - start > 20_000:
            raise OSError("the link is down")
        return fetch(file, start, end)

    with (mock.patch.object(s3fs.S3File, "_fetch_range", fail_inside),
          raises(duckdb.Error, "the link is down")):
        rows(connection, f"SELECT sum(a) FROM read_qres('{url}', partial=true)")
    connection.execute(f"PREPARE total AS SELECT count(a) FROM '{url}'")
    qres.write(url, weather(80_000), **s3_options())
    system.invalidate_cache()
    with raises(duckdb.IOException, "has changed"):
        rows(connection, "EXECUTE total")
    connection.execute("SET allowed_directories = ['s3://logs/open']; "
                       "SET enable_external_access = false")
    assert rows(connection, "EXECUTE total") == [(80_000,)]
    for path in "closed/a.qres", "closed", "*/a.qres", "open/../closed/a.qres":
        with downloads() as sizes, raises(duckdb.PermissionException, "disabled"):
            rows(connection, f"FROM read_qres('s3://logs/{path}')")
        assert not sizes


def test_dask_resamples_random_tables(_):
    for seed in range(8):
        print(f"# seed {seed}")
        draw, url, size = np.random.default_rng(seed), f"s3://logs/t{seed}", 150_000
        seconds = np.sort(draw.integers(0, size // draw.choice([1, 20]), size))
        if is_disordered := seed % 4 == 3:
            seconds[draw.integers(size // 2, size)] = 0
        table = pd.DataFrame({
            "time": pd.to_datetime(seconds * 60, unit="s", utc=True).as_unit(
                ("s", "us", "ns")[seed % 3]), "n": draw.integers(0, 99, size)})
        cut = draw.integers(1, size // 2)
        for i, part in enumerate((table[:cut], table[cut:])):
            qres.write(f"{url}/{i}.qres", part.reset_index(drop=True), level="quick",
                       **s3_options())
        start = table.time[draw.integers(cut)] if seed % 2 == 0 else None
        frame = qres.read_dask(url, index="time", start=start, filters=[("n", ">", 9)],
                               partition_rows=1, **s3_options())
        expected = table[(table.n > 9) & (table.time >= (start or table.time.min()))]
        same(frame.compute(), expected := expected.set_index("time"))
        assert frame.known_divisions != is_disordered and frame.npartitions > 2
        if not is_disordered:
            dd.utils.assert_divisions(frame)
            same(frame.resample("6h").sum().compute(), expected.resample("6h").sum())


if __name__ == "__main__":
    s3_options()  # the workers inherit its environment
    dask.config.set(CLUSTER_SETTINGS)
    with Client(n_workers=2, threads_per_worker=1, host="127.0.0.1", silence_logs=60,
                dashboard_address="127.0.0.1:0", scheduler_kwargs={"dashboard": False}):
        sys.exit(run_module(globals()))
