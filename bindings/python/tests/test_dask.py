#!/usr/bin/env python3
"""test_dask.py: qres.read_dask on a cluster of local processes.

Usage: test_dask.py TREE QRES. One TAP row a test. QRES_SEEDS adds seeds.
"""

import io
import os
import subprocess
import sys
import time
import unittest
import warnings
from pathlib import Path
from unittest import mock

import dask
import dask.dataframe as dd
import numpy as np
import pandas as pd
import qres
from arrow_samples import pick
from distributed import Client, get_task_stream
from frame_checks import posix_only, run_module, same
from fsspec.implementations.local import LocalFileSystem
from scan_samples import SEEDS, command, every_type, weather

raises = unittest.TestCase().assertRaisesRegex
TIMEOUT_S = 600  # only catches hangs
CLUSTER_SETTINGS = {
    "distributed.comm.timeouts.connect": f"{TIMEOUT_S}s",
    "distributed.comm.timeouts.tcp": f"{TIMEOUT_S}s",
    # These monitors poll every 1 to 100 ms in each process, also while it is idle.
    "distributed.admin.system-monitor.gil.enabled": False,
    "distributed.admin.tick.interval": "1s",
    "distributed.worker.memory.monitor-interval": "1s",
    "distributed.worker.profile.enabled": False,
}


def computed(frame):
    """Also checks that each partition has the declared types."""
    parts = dd.compute(*frame.to_delayed())
    for part in parts:
        assert part.dtypes.astype(str).equals(frame.dtypes.astype(str)), part.dtypes
    return pd.concat(parts, ignore_index=True)


def random_term(draw, frame):
    """A filter, and the same condition as a function of a frame."""
    name = pick(draw, list(frame.columns))
    values = frame[name].dropna().sample(3, random_state=draw).tolist()
    symbol, method = pick(draw, [("==", "eq"), ("!=", "ne"), ("<", "lt"), ("<=", "le"),
                                 (">", "gt"), (">=", "ge"), ("in", "isin")])
    value = values if symbol == "in" else values[0]
    return (name, symbol, value), lambda one: (
        getattr(one[name], method)(value) & one[name].notna())


def test_random_queries_equal_parquet(directory):
    for seed in range(SEEDS):
        print(f"# seed {seed}")
        draw = np.random.default_rng(seed)
        frame = every_type(draw, 45_000).drop("cost", "day", "flag").to_pandas()
        frame["i16"] = frame["i16"].astype("Int16")
        frame.to_parquet(parquet := directory / f".{seed}.parquet")
        for i, part in enumerate((frame[:20_000], frame[20_000:])):
            qres.write(directory / f"{i}.qres", part.reset_index(drop=True),
                       level="fast")
        for _ in range(8):
            terms, (a, b, c) = zip(*(random_term(draw, frame) for _ in range(3)))
            start, stop = sorted(frame["time"].sample(2, random_state=draw))
            names = draw.permutation(frame.columns)[:3].tolist()
            found = qres.read_dask(directory, start=start, stop=stop,
                                   filters=[list(terms[:2]), [terms[2]]])[names]
            rows = dd.read_parquet(parquet, filters=[("time", ">=", start),
                                                     ("time", "<", stop)]).compute()
            expected = rows[a(rows) & b(rows) | c(rows)][names].reset_index(drop=True)
            same(computed(found), expected.astype(frame.dtypes[names].to_dict()))


def test_partitions_and_bytes(directory):
    frame, path = weather().to_pandas(), directory / "a.qres"
    qres.write(path, frame)
    assert qres.read_dask(path).npartitions == 1
    whole = qres.read_dask(path, partition_rows=1)
    assert whole.npartitions == 7 and len(whole) == len(frame)
    with get_task_stream() as tasks:
        found = whole.groupby("site")["a"].max().compute().sort_index()
    assert found.equals(frame.groupby("site")["a"].max())
    assert len({task["worker"] for task in tasks.data}) > 1
    assert qres.read_dask(path, partition_rows=200_000).npartitions == 2
    for options, share in (({}, 1 / 8), ({"filters": [("temp", ">", 99)]}, 1 / 24),
                           ({"start": "2025-04-10", "stop": "2025-04-11"}, 1 / 48),
                           ({"start": "2030-01-01"}, 0)):
        with mock.patch.object(LocalFileSystem, "cat_file", autospec=True,
                               side_effect=LocalFileSystem.cat_file) as reads:
            part = qres.read_dask(f"file://{path}", **options)
            part["a"].sum().compute(scheduler="sync")
        size = sum(one.kwargs["end"] - one.kwargs["start"] for one in reads.mock_calls)
        assert abs(size - share * path.stat().st_size) < 30_000, (options, size)
        assert part.npartitions == 1


def test_types_and_index(directory):
    index = pd.date_range("2025-01-01", periods=2, tz="Europe/Berlin")
    qres.write(directory / "1.qres", pd.DataFrame({"x": [1, 2], "n": [1, 2]}, index))
    qres.write(directory / "2.qres",
               pd.DataFrame({"x": [2.5, None], "word": ["a", None]}, index))
    frame, expected = qres.read_dask(directory), qres.open(directory).to_pandas()
    same(frame.compute(), expected)
    same(computed(frame[["word", "n"]]), expected[["word", "n"]].reset_index(drop=True))


def test_filters_on_dates_clocks_and_categories(directory):
    days = pd.date_range("2025-01-01", periods=3, freq="25h")
    qres.write(directory / "a.qres", pd.DataFrame({
        "n": range(3), "date": days.date, "clock": days.time,
        "arrow": pd.Series(days.date, dtype="date32[pyarrow]"),
        "local": days.tz_localize("Asia/Tokyo"),
        "level": pd.Categorical(np.float32([0, 0.1, 0.2]))}))
    for name, value in (("date", "2025-01-02"), ("arrow", days.date[1]),
                        ("clock", days.time[1]), ("local", days[1]), ("level", 0.1)):
        frame = qres.read_dask(directory, filters=[(name, "==", value)])
        assert frame["n"].compute().tolist() == [1], name


def recorder(directory, stream, *options):
    return subprocess.Popen(
        [Path(sys.argv[2]).with_name("qresd"), "--state", directory, "--stdin", stream,
         *options], env=dict(os.environ, no_proxy="*"),
        stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)


def wait_for(directory, stream, text):
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        if text in subprocess.run([sys.argv[2], "query", "--state", directory, stream],
                                  capture_output=True, text=True).stdout:
            return
        time.sleep(0.1)
    raise AssertionError(f"the recorder has not stored {text}")


@posix_only("qresd")
def test_day_files_of_a_running_recorder(directory):
    jena = Path(sys.argv[1]) / "samples/jena.csv"
    expected = qres.open(jena).to_pandas()
    with recorder(directory, "jena") as process:
        print(jena.read_text(), end="", file=process.stdin, flush=True)
        wait_for(directory, "jena", str(expected["Date Time"].iloc[-1]))
        frame = qres.read_dask(directory / "archive/jena")
    same(computed(frame), expected)  # the logs have become files meanwhile


@posix_only("qresd")
def test_series_of_a_running_recorder(directory):
    def line(i, fields):
        return f"air,room=r{i % 3} {fields} {1735689600 + i * 3600}000000000\n"

    with recorder(directory, "lines") as process:
        process.stdin.writelines(line(i, f"temp={i / 4},n={i}i") for i in range(2000))
    with recorder(directory, "lines") as process:
        print(line(800, 'temp=-1,note="corrected",open=true'), file=process.stdin,
              flush=True)
        wait_for(directory, "air", "corrected")
        frame = qres.read_dask(directory / "archive/air")
        found = computed(frame)
    expected = pd.read_csv(io.StringIO(command("query", "--state", directory, "air")))
    assert frame.npartitions == 3 and len(found) == 2000 and found["temp"][800] == -1
    same(found, expected.astype(found.dtypes.to_dict()))
    weeks = qres.read_dask(directory / "archive/air", ["n"], index="time").resample("W")
    same(weeks.sum().compute(), found.set_index("time")[["n"]].resample("W").sum())
    part = qres.read_dask(directory / "archive/air", ["n"], start="2025-02-02",
                          stop="2025-02-03", filters=[("room", "==", "r0")])
    assert part.npartitions == 1 and list(computed(part)["n"]) == [*range(768, 792, 3)]


@posix_only("qresd")
def test_deleted_rows(directory):
    for stream, text in (("table", "time,n\n1735689600,1\n1735689601,2\n"),
                         ("lines", "air,k=a n=1 1735689600\nair,k=a n=2 1735689601\n")):
        with recorder(directory, stream) as process:
            process.stdin.write(text)
    command("query", "--state", directory, "--influxql",
            "DELETE WHERE time = 1735689600s")
    for source in ("air", "table", "table/*"):
        with warnings.catch_warnings():
            warnings.filterwarnings("error", ".*cuts")
            frame = qres.read_dask(directory / "archive" / source)
        assert list(computed(frame)["n"]) == [2]


@posix_only("qresd")
def test_lost_rows(directory):
    for day in range(2):
        times = range(1735689600 + 86400 * day, 1735689600 + 86400 * day + 2000)
        for stream, head, row in (("table", "time,n\n", "{},1\n"),
                                  ("lines", "", "air,k=a n=1 {}\n")):
            with recorder(directory, stream) as process:
                process.stdin.write(head + "".join(map(row.format, times)))
    archive = directory / "archive"
    for files in ("table/*.qres", "air/series/*.qres"):
        min(archive.glob(files)).unlink()
    for read, name in ((qres.open, "table"), (qres.open, "table/*.qres"),
                       (qres.read_dask, "table"), (qres.read_dask, "air")):
        with raises(qres.DataError, "rows of 2025-01-01 are missing"):
            read(archive / name)
    assert len(computed(qres.read_dask(archive / "air", start="2025-01-02"))) == 2000


@posix_only("qresd")
def test_central_archive_of_several_sites(directory):
    with subprocess.Popen(
            [Path(sys.argv[2]).with_name("qresd"), "--state", directory, "--http", "0",
             "--influx", "yes"], stderr=subprocess.PIPE, text=True) as central:
        try:
            url = next(x for x in central.stderr if "listening on" in x).split()[-1]
            for number, site in enumerate(("north", "south")):
                with recorder(directory / site, "oven", "--site", site,
                              "--forward", url) as gateway:
                    gateway.stdin.write(
                        "time,temp\n" + 100 * f"2025-01-01T00:00:00Z,{number}.5\n")
            frame = qres.read_dask(directory / "archive/oven")
            sums = frame.groupby("site")["temp"].sum().compute()
        finally:
            central.terminate()
    assert sums.to_dict() == {"north": 50, "south": 150}


def test_errors(directory):
    path = directory / "a.qres"
    qres.write(path, weather(60_000).select("a", "b", "c"))
    for options, words in (({"columns": ["x"]}, "unknown column"),
                           ({"filters": [("x", ">", 1)]}, "unknown column"),
                           ({"filters": [("a", "~", 1)]}, "invalid filter"),
                           ({"filters": [("a", ">", "1")]}, "expected a number"),
                           ({"start": "2025-01-01"}, "timestamp column")):
        with raises(qres.QresError, words):
            qres.read_dask(path, **options)
    with raises(qres.UsageError, "paths or URLs"):
        qres.read_dask(path.read_bytes())
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)
    with raises(qres.DataError, r'a\.qres: .* column "b"'):
        qres.read_dask(path).compute()
    frame = qres.read_dask(path)
    qres.write(path, {"a": [1.0]})
    with raises(qres.DataError, "has changed"):
        frame.compute()


def test_a_frame_keeps_its_version_or_fails(directory):
    path, values = directory / "a.qres", np.arange(200_000.0)
    qres.write(path, {"a": values}, level="quick")
    whole = qres.read_dask(path, partition_rows=1)
    middle = qres.read_dask(path, filters=[("a", "==", 100_000)])
    assert whole.npartitions > 2 and middle.npartitions == 1
    for _ in range(2):
        assert whole.a.max().compute() == values[-1] and len(middle.compute()) == 1
        qres.append(path, {"a": [100_000.0, 1e7]})
        qres.merge(path, unique=True)
    qres.write(path, {"a": values[::-1]})
    qres.merge(path, keep_previous=False)
    with raises(qres.DataError, "has changed"):
        whole.a.compute(scheduler="sync")


if __name__ == "__main__":
    dask.config.set(CLUSTER_SETTINGS)
    with Client(n_workers=3, threads_per_worker=1, host="127.0.0.1", silence_logs=60,
                dashboard_address="127.0.0.1:0", scheduler_kwargs={"dashboard": False}):
        sys.exit(run_module(globals()))
