#!/usr/bin/env python3
"""test_remote_files.py: file objects, URLs, and Arrow streams of many files.

Usage: test_remote_files.py TREE QRES. One TAP row a test.
"""

import contextlib
import functools
import gc
import http.server
import io
import pickle
import subprocess
import sys
import tempfile
import threading
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import fsspec
import polars as pl
import pyarrow as pa
import qres
from frame_checks import posix_only, run_module
from scan_samples import Counted, weather

raises = unittest.TestCase().assertRaisesRegex
FRAME = weather(140_000)


@functools.cache
def compress_frame():
    with tempfile.TemporaryDirectory() as directory:
        qres.write(path := Path(directory, "a.qres"), FRAME)
        return path.read_bytes()


def stored(directory):
    (directory / "a.qres").write_bytes(compress_frame())
    return directory / "a.qres"


@contextlib.contextmanager
def served(data, has_ranges, token=None):
    """Yields the server's URL and a list with the size of each body that it sent."""
    sent = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            wanted = has_ranges and self.headers["Range"]
            first, last = map(int, wanted[6:].split("-")) if wanted else (0, len(data))
            if not self.path.startswith("/a.qres"):
                return self.send_error(404)
            if self.headers["Authorization"] != token:
                return self.send_error(401)
            self.send_response(206 if wanted else 200)
            self.send_header("Content-Length", len(body := data[first:last + 1]))
            self.end_headers()
            if self.command == "GET":
                sent.append(len(body))
                self.wfile.write(body)

        do_HEAD = do_GET

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", sent
        server.shutdown()


def test_file_objects(directory):
    class Short(io.BytesIO):
        def read(self, size):
            return super().read(min(size, 1000))

    path = stored(directory)
    with path.open("rb") as file, ThreadPoolExecutor(4) as pool:
        for source in (file, Short(path.read_bytes()), pa.OSFile(str(path))):
            assert qres.open(source).to_polars().equals(FRAME)
        columns = pool.map(lambda name: qres.open(file)[name], "abcdefg")
        assert pl.DataFrame(dict(zip("abcdefg", columns))).equals(FRAME[:, "a":"g"])
        assert len(qres.open([path, file])) == 2 * len(FRAME) and not file.closed
    assert qres.open(io.BytesIO(b"a,b\n1,2\n3,4\n"))["b"].tolist() == [2, 4]


def test_unusable_file_objects(directory):
    path = stored(directory)
    with path.open() as file, raises(qres.UsageError, "text mode"):
        qres.open(file)
    with raises(qres.UsageError, "seekable"):
        qres.open(io.RawIOBase())
    table = qres.open(source := Counted(path))
    assert len(table) == len(FRAME)
    with raises(qres.UsageError, "another process"):
        pickle.dumps(table)
    source.truncate(100_000)
    with raises(qres.FileError, "may have changed"):
        table["a"]
    source.close()
    for read in (table.to_numpy, table.to_arrow, qres.scan_polars(table).collect):
        with raises(Exception, "closed file"):
            read()


def test_urls(directory):
    data = stored(directory).read_bytes()
    with zipfile.ZipFile(directory / "a.zip", "w") as archive:
        for name in ("1.qres", "2.qres"):
            archive.writestr(name, data)
            fsspec.filesystem("memory").pipe(f"/logs/{name}", data)
    for url in ("memory://logs", "memory://logs/*.qres",
                f"zip://*.qres::{directory}/a.zip", [f"file://{directory}/a.qres"] * 2):
        table = pickle.loads(pickle.dumps(qres.open(url)))
        assert table["a"].tolist() == 2 * FRAME["a"].to_list(), url
    with raises(qres.MissingFileError, "no matching"):
        qres.open("memory://logs/*.npy")
    with raises(qres.UsageError, "nonesuch"):
        qres.open("nonesuch://a.qres")


def test_http_ranges(directory):
    data = stored(directory).read_bytes()
    for has_ranges in (True, False):
        with served(data, has_ranges) as (url, sent):
            scan = qres.scan_polars(f"{url}/a.qres?signature=secret")
            assert scan.filter(temp=150).select("temp").collect().item() == 150
            assert len(sent) <= 3 and sum(sent) <= len(data) / (12 if has_ranges else 1)
            with raises(qres.MissingFileError, r"/b\.qres: not found"):
                qres.open(f"{url}/b.qres?signature=secret")


def test_http_headers_accompany_each_range(directory):
    options = {"headers": {"Authorization": "Bearer a"}}
    with served(stored(directory).read_bytes(), True, "Bearer a") as (url, _):
        table = qres.open(f"{url}/a.qres", storage_options=options)
        assert table.to_polars().equals(FRAME)


def test_many_files_are_streamed(directory):
    path = stored(directory)
    sources = [Counted(path) for _ in range(3)]
    reader = pa.RecordBatchReader.from_stream(qres.open(sources))
    first = reader.read_next_batch()
    assert sources[0].bytes < 0.6 * path.stat().st_size and sources[1].bytes < 16_000
    assert pl.from_arrow(pa.Table.from_batches([first, *reader])).equals(
        pl.concat([FRAME] * 3))


def test_a_stream_outlives_its_table(directory):
    for source in (stored(directory), Counted(directory / "a.qres")):
        reader = pa.RecordBatchReader.from_stream(qres.open(source))
        gc.collect()
        assert pl.from_arrow(reader.read_all()).equals(FRAME)


@posix_only("fork")
def test_a_forked_child_continues_a_stream(directory):
    script = """if True:
        import os, sys, pyarrow, qres
        rows = pyarrow.RecordBatchReader.from_stream(qres.open(sys.argv[1], threads=2))
        count = len(rows.read_next_batch())
        if os.fork():
            assert os.wait()[1] == 0
        print(count + sum(map(len, rows)))"""
    qres.write(directory / "a.qres", FRAME, level="fast")
    assert subprocess.check_output([sys.executable, "-c", script, directory / "a.qres"],
                                   timeout=600).split() == [b"140000"] * 2


if __name__ == "__main__":
    sys.exit(run_module(globals()))
