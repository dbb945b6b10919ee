#!/usr/bin/env python3
"""test_sinks.py: writing from lazy frames and Dask, to file objects, URLs and S3.

Usage: test_sinks.py TREE QRES. Prints TAP.
"""

import errno
import functools
import gzip
import io
import logging
import os
import pickle
import subprocess
import sys
import unittest
from decimal import Decimal
from unittest import mock

import dask.dataframe as dd
import fsspec
import numpy as np
import pandas as pd
import polars as pl
import qres
from frame_checks import posix_only, rejected, run_module
from moto.server import ThreadedMotoServer
from polars.testing import assert_frame_equal
from qres.dask_writing import DirectoryWriter
from scan_samples import weather

raises = unittest.TestCase().assertRaisesRegex
FRAME = weather(140_000).select("time", "temp", "site")
SMALL = FRAME[:500]
SITES = pd.DataFrame({"v": np.arange(600) / 4, "year": np.arange(600) // 250 + 2024,
                      "site": ["NULL", "b/c d", "Küche=1%", None] * 150})


def read(source, **options):
    return qres.open(source, **options).to_polars()


def contents(directory):
    return {path: path.read_bytes() for path in directory.rglob("[!.]*.qres")
            if ".tmp" not in str(path.relative_to(directory))}


@functools.cache
def s3_options():
    """Starts the mock. The client has no reason to look for credentials elsewhere."""
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
    server.start()
    options = {"key": "test", "secret": "test",
               "endpoint_url": f"http://127.0.0.1:{server.get_host_and_port()[1]}",
               "client_kwargs": {"region_name": "eu-west-1"}}
    fsspec.filesystem("s3", **options).mkdir("logs")
    return {"storage_options": options}


def test_lazy_frame_gives_the_file_of_its_result(directory):
    FRAME.write_parquet(directory / "in.parquet", row_group_size=9000)
    lazy = pl.scan_parquet(directory / "in.parquet").filter(pl.col("temp") > -12)
    qres.write(directory / "eager.qres", lazy.collect())
    lazy.pipe(qres.sink_polars, directory / "lazy.qres")
    qres.write(directory / "batches.qres", lazy.collect_batches(chunk_size=777))
    assert len(set(contents(directory).values())) == 1
    qres.write(directory / "empty.qres", lazy.filter(pl.col("temp") > 999))
    assert read(directory / "empty.qres").schema == FRAME.schema


def test_lazy_frame_replaces_and_extends_its_source(directory):
    qres.write(path := directory / "a.qres", FRAME)
    doubled = pl.col("temp") * 2
    qres.write(path, qres.scan_polars(path).with_columns(doubled), level="quick")
    later = pl.col("time") + pl.duration(days=200)
    qres.append(path, qres.scan_polars(path).with_columns(later))
    assert_frame_equal(read(path), pl.concat(
        [FRAME.with_columns(doubled), FRAME.with_columns(doubled, later)]))


def test_failed_query_changes_nothing(directory):
    qres.write(path := directory / "a.qres", {"v": [1]})
    lazy = pl.concat([pl.LazyFrame({"v": ["1"] * 200_000}), pl.LazyFrame({"v": ["x"]})])
    for function in (qres.write, qres.append):
        with rejected(directory, "conversion from"):
            function(path, lazy.cast(pl.Int64))
    with rejected(directory, "Object"):
        qres.write(path, pl.LazyFrame({"v": [object()]}))


def test_iterator_of_frames(directory):
    text = "v,note\n" + "1.5,a\n" * 3 + "2,\n" * 3 + "3,b\n"
    qres.write(path := directory / "a.qres",
               pd.read_csv(io.StringIO(text), chunksize=3))
    assert_frame_equal(read(path), pl.read_csv(text.encode()))
    for first, second in ((1, 1.5), ("a", 1), (np.float32(1), 0.1)):
        with rejected(directory, 'frame 2 of the stream: column "v"'):
            qres.write(path, iter([{"v": [first]}, {"v": [second]}]))
    with rejected(directory, "expected the columns v, but got v, w"):
        qres.write(path, iter([{"v": [1]}, {"v": [1], "w": [2]}]))
    with rejected(directory, "no frame"):
        qres.write(path, iter([]))
    with raises(ZeroDivisionError, ""):
        qres.write(path, ({"v": [1 / divisor]} for divisor in (1, 0)))
    assert len(read(path)) == 7


def test_later_frames_with_more_digits_and_categories(directory):
    def frame(count, real):
        return pd.DataFrame({"site": pd.Categorical(map(str, range(count))),
                             "sum": Decimal(f"{count}.5"), "v": real})

    qres.write(path := directory / "a.qres", frame(1, 0.5))
    qres.write(path, iter([frame(1, np.float32(1)), qres.open(path), pl.from_pandas(
        frame(300, 0.0)).lazy().with_columns(v=np.nan)]))
    assert read(path).fill_nan(7).row(301) == ("299", Decimal("300.5"), 7)


def test_dask_does_not_hide_other_tables(directory):
    frame = dd.from_pandas(SITES, npartitions=1)
    qres.write(directory / "day.qres", SITES)
    for path, words in ((directory, "add the rows of day.qres"),
                        (directory / "day.qres", "is a file"), (io.BytesIO(), "URL")):
        with rejected(directory, words):
            qres.to_qres(frame, path, overwrite=True)
    qres.to_qres(frame, directory, append=True)
    assert len(read(directory)) == 1200


def test_dask_may_repeat_its_last_task(directory):
    frame, commit = dd.from_pandas(SITES, npartitions=1), DirectoryWriter.commit
    path = directory / ("a::b" if os.name == "posix" else "a")
    qres.to_qres(frame, path, partition_on="year")
    with mock.patch.object(DirectoryWriter, "commit",
                           lambda *given: commit(*given) and commit(*given)):
        qres.to_qres(frame, path, overwrite=True)
    assert len(read(path)) == 600 and len(os.listdir(path)) == 1


def test_dask_frame_keeps_its_index(directory):
    expected = FRAME.to_pandas().set_index("time")[["temp"]]
    frame = dd.from_pandas(expected, npartitions=12)
    qres.write(directory / "one.qres", frame)
    assert len(qres.to_qres(frame, directory / "many")) == 12
    for name in ("one.qres", "many"):
        pd.testing.assert_frame_equal(qres.open(directory / name).to_pandas(), expected)


def check_partitions(path, **options):
    def stored():
        return read(path, **options).select(list(SITES)).sort("v")

    def put(frame, **mode):
        return qres.to_qres(frame, path, partition_on=["year", "site"], **mode,
                            **options)

    names = put(dd.from_pandas(SITES[:300], npartitions=2))
    assert any("/year=2025/site=b%2Fc%20d/part-000001-" in name for name in names)
    rest = dd.from_pandas(SITES[300:], npartitions=1)
    with raises(qres.FileTakenError, "append=True or overwrite=True"):
        put(rest)
    with raises(qres.UsageError, "partitioned by year, site"):
        qres.to_qres(rest, path, append=True, **options)
    put(rest, append=True)
    assert_frame_equal(stored(), pl.from_pandas(SITES))
    own = qres.read_dask(path, **options)
    put(own[own.v < 5], overwrite=True)
    assert_frame_equal(stored(), pl.from_pandas(SITES[:20]))


def test_dask_partitions(directory):
    (directory / "notes.md").write_text("kept")
    check_partitions(directory)
    assert (directory / "notes.md").exists() and not list(directory.glob(".*"))


def test_failed_dask_partition_changes_nothing(directory):
    def fail_last(part):
        assert part.index[0] < 400, "sensor offline"
        return part

    frame = dd.from_pandas(SITES, npartitions=3)
    task = qres.to_qres(frame, directory, compute=False)
    assert not contents(directory) and len(task.compute()) == 3
    before = contents(directory)
    with raises(AssertionError, "sensor offline"):
        qres.to_qres(frame.map_partitions(fail_last, meta=frame), directory,
                     overwrite=True)
    assert contents(directory) == before
    qres.to_qres(frame[frame.v < 0], directory, overwrite=True)
    assert read(directory).shape == (0, 3)


def test_file_objects(directory):
    class Trickle(io.RawIOBase):
        data = b""

        def write(self, data):
            self.data += data[:100]
            return len(data[:100])

    qres.write(raw := Trickle(), SMALL)
    with gzip.open(directory / "a.gz", "wb") as file:
        qres.write(file, SMALL.lazy())
    assert raw.data == gzip.decompress((directory / "a.gz").read_bytes())
    assert_frame_equal(read(raw.data), SMALL)
    with open(directory / "a.qres", "ab") as file:
        qres.write(file, SMALL[:3])
        assert len(read(file.name)) == 3
        with rejected(directory, "use qres.append"):
            qres.write(file, SMALL)
    for unusable in (io.StringIO(), file):
        with rejected(directory, 'open it with "wb"'):
            qres.write(unusable, SMALL)
    with rejected(directory, "pass its path"):
        qres.append(io.BytesIO(raw.data), SMALL)


def check_url(url, **options):
    def racing(rows):
        yield SMALL[400:]
        qres.append(url, rows, **options)

    with raises(qres.FileTakenError, "already exists"):
        qres.write(url, racing(SMALL[:100]), replace=False, **options)
    qres.append(url, SMALL[100:200], **options)
    with raises(qres.FileError, "another writer"):
        qres.append(url, racing(SMALL[200:300]), **options)
    with raises(qres.QresError, "^[a-z0-9]+://.*a.qres: "):
        qres.append(url, SMALL[300:].with_columns(temp=pl.lit("warm")), **options)
    assert_frame_equal(read(url, **options), SMALL[:300])
    assert qres.merge(url, **options).row_count == 300
    assert_frame_equal(read(url, **options), SMALL[:300])
    qres.write(url, FRAME, **options)
    assert_frame_equal(read(url, **options), FRAME)


def test_file_system_with_renames(directory):
    check_url("dir://a.qres", storage_options={"path": str(directory),
                                              "target_protocol": "file"})
    assert os.listdir(directory) == ["a.qres"]


def test_s3(directory):
    options = s3_options()
    check_url("s3://logs/a.qres", **options)
    qres.convert("s3://logs/a.qres", "s3://logs/a.parquet", **options)
    qres.convert("s3://logs/a.parquet", directory / "a.qres", **options)
    assert_frame_equal(read(directory / "a.qres"), FRAME)
    with raises(qres.MissingFileError, "^s3://absent/a.qres: cannot write"):
        qres.write("s3://absent/a.qres", SMALL, **options)


def test_s3_partitions(_):
    check_partitions("s3://logs/sites", **s3_options())


def test_s3_is_never_cached(directory):
    options, pattern = s3_options(), "s3://logs/fresh/*.qres"
    other = fsspec.filesystem("s3", skip_instance_cache=True,
                              **options["storage_options"])

    def upload(name, count):
        qres.write(directory / "a.qres", FRAME[:count])
        other.put_file(str(directory / "a.qres"), f"logs/fresh/{name}")

    upload("1.qres", 10)
    assert len(qres.open(pattern, **options)) == 10
    upload("2.qres", 20)
    assert len(qres.open("s3://logs/fresh/2.qres", **options)) == 20
    assert len(qres.open(pattern, **options)) == 30
    upload("2.qres", 1000)
    assert len(read("s3://logs/fresh/2.qres", **options)) == 1000
    frame = qres.read_dask(pattern, **options)
    qres.append(directory / "a.qres", FRAME[1000:6000])
    other.put_file(str(directory / "a.qres"), "logs/fresh/2.qres")
    assert len(pickle.loads(pickle.dumps(frame)).compute(scheduler="sync")) == 1010


def test_command_names_a_url_as_the_cause(directory):
    (directory / "a.csv").write_text("v\n1\n")
    url = "s3://logs/a.qres"
    for words in (["info", url], ["cat", url], ["compress", "a.csv", "-o", url],
                  ["append", url, "a.csv"]):
        done = subprocess.run([sys.argv[2], *words], cwd=directory, text=True,
                              capture_output=True)
        assert done.returncode == 3 and "URLs are not supported" in done.stderr, done


@posix_only("fcntl")
def test_full_sync_on_macos(directory):
    for code, fsync_count in (0, 0), (errno.ENOTSUP, 1), (errno.EIO, 0):
        failure, raised = OSError(code, "failed") if code else None, None
        with (mock.patch("sys.platform", "darwin"), mock.patch("os.fsync") as fsync,
              mock.patch("fcntl.F_FULLFSYNC", 51, create=True),
              mock.patch("fcntl.fcntl", side_effect=failure) as control):
            try:
                qres.targets.sync_path(str(directory))
            except OSError as error:
                raised = error
        control.assert_called_once_with(mock.ANY, 51)
        assert fsync.call_count == fsync_count
        assert raised is (failure if code == errno.EIO else None)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
