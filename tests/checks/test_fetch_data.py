"""test_fetch_data.py: bench/fetch_data.py with seeded files on a loopback server."""

import csv
import fcntl
import gzip
import hashlib
import io
import lzma
import os
import random
import re
import shutil
import struct
import subprocess
import sys
import tarfile
import threading
import zipfile
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
sys.path.append(str(Path(__file__).resolve().parents[2] / "bench"))

import public_data
import tap
from public_sets.conversions import MERGES, STEPS, convert

VALUES = random.Random(1).sample(range(10**6), 100)
LOG = gzip.compress(b"n;value\n" + b"".join(b"%d;%d\n" % x for x in enumerate(VALUES)))
FLOATS = struct.pack("<100d", *VALUES)
RAW = "/raw.githubusercontent.com/lab/logs/c0ffee/a%20log.gz"
ARCHIVE = "/github.com/lab/logs/archive/c0ffee.zip"


def sha256(data):
    return hashlib.sha256(data).hexdigest()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        if (body := self.server.files.get(self.path)) is None:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: self.server.cuts.pop(self.path, None)])

    def log_message(self, *_):
        pass


class Mirror(HTTPServer):
    """The server, and a copy of the scripts with a manifest of its files."""

    def __init__(self, directory):
        super().__init__(("127.0.0.1", 0), Handler)
        self.directory, self.data = directory, directory / "fetched"
        with zipfile.ZipFile(packed := io.BytesIO(), "w") as archive:
            for name in "days/1.csv", "days/old/2.csv", "days/notes.txt":
                archive.writestr(f"logs-c0ffee/{name}", name)
        self.files = {RAW: LOG, ARCHIVE: packed.getvalue()}
        self.requests, self.cuts = [], {}
        shutil.copytree(public_data.HERE / "public_sets", directory / "public_sets")
        for name in "fetch_data.py", "public_data.py":
            shutil.copy(public_data.HERE / name, directory)
        (directory / "public_sets/sources.csv").write_text(
            "source,commit,licence,credit\nlab/logs,c0ffee,CC0,Logs by a lab\n")
        self.write_manifest(column=1)

    def write_manifest(self, column):
        listing = (f"{sha256(b'days/1.csv')}  1.csv\n"
                   f"{sha256(b'days/old/2.csv')}  old/2.csv\n")
        steps = f"gunzip | split ; | rows 1: | columns {column} | floats 1"
        with (self.directory / "public_sets/datasets.csv").open("w") as file:
            csv.writer(file).writerows([
                public_data.Dataset._fields,
                ["a/log.xz", "lab/logs", "a log.gz", steps, sha256(LOG),
                 sha256(FLOATS)],
                ["a/days/", "lab/logs", "days/*.csv", "", sha256(listing.encode()), ""],
            ])

    def run(self, status, *words):
        self.requests.clear()
        done = subprocess.run(
            [sys.executable, *words], cwd=self.directory, capture_output=True,
            text=True, env=dict(os.environ, QRES_DATA=str(self.data), no_proxy="*"),
            check=False)
        assert done.returncode == status and "Traceback" not in done.stderr, done
        return done.stdout + done.stderr

    def fetch(self, status, *names):
        url = f"http://127.0.0.1:{self.server_port}"
        return self.run(status, "fetch_data.py", "--mirror", url, *names)


@contextmanager
def start_mirror():
    with tap.temporary_directory() as directory, Mirror(directory) as mirror:
        threading.Thread(target=mirror.serve_forever, args=[0.01]).start()
        try:
            yield mirror
        finally:
            mirror.shutdown()


def converts_credits_and_repairs(mirror):
    assert "Logs by a lab, from lab/logs. Licence: CC0" in mirror.fetch(0)
    for name, address in ("a/log.xz", RAW), ("a/days/old/2.csv", ARCHIVE):
        (mirror.data / name).write_text("damaged")
        mirror.fetch(0)
        assert mirror.requests == [address]
    assert lzma.decompress((mirror.data / "a/log.xz").read_bytes()) == FLOATS
    assert (mirror.data / "a/days/old/2.csv").read_text() == "days/old/2.csv"
    assert sum(path.is_file() for path in mirror.data.rglob("*")) == 3


def unpacks_a_package_from_pypi(mirror):
    with tarfile.open(fileobj=(packed := io.BytesIO()), mode="w:gz") as archive:
        member = tarfile.TarInfo("logs/log.gz")
        member.size = len(LOG)
        archive.addfile(member, io.BytesIO(LOG))
    package = packed.getvalue()
    mirror.files["/files.pythonhosted.org/packages/c0/ff/ee/logs.tar.gz"] = package
    with (mirror.directory / "public_sets/sources.csv").open("a") as file:
        file.write("pypi.org/project/logs,c0/ff/ee,CC0,Logs\n")
    with (mirror.directory / "public_sets/datasets.csv").open("a") as file:
        file.write("b,pypi.org/project/logs,logs.tar.gz,untar logs/log.gz,"
                   f"{sha256(package)},{sha256(LOG)}\n")
    mirror.fetch(0, "b")
    assert (mirror.data / "b").read_bytes() == LOG


def continues_after_failed_downloads(mirror):
    del mirror.files[RAW]
    assert f"{RAW}: HTTP Error 404" in mirror.fetch(1)
    assert "run bench/fetch_data.py a" in mirror.run(77, "public_data.py", "x", "a")
    mirror.files[RAW], mirror.cuts[RAW] = LOG, 100
    mirror.fetch(0)
    assert mirror.requests == [RAW, RAW]
    assert "log.xz" in mirror.run(0, "public_data.py", shutil.which("ls"), "a")


def refuses_changed_downloads(mirror):
    originals, mirror.files = mirror.files, dict.fromkeys(mirror.files, b"<html>")
    output = mirror.fetch(1)
    assert f"expected {sha256(LOG)}" in output and "invalid archive" in output
    assert not (mirror.data / "a").exists()
    mirror.files = originals
    mirror.fetch(0)


def refuses_a_changed_conversion_and_keeps_the_download(mirror):
    mirror.write_manifest(column=0)
    assert "after conversion" in mirror.fetch(1)
    assert not (mirror.data / "a/log.xz").exists()
    mirror.write_manifest(column=1)
    mirror.fetch(0)
    assert not mirror.requests


def refuses_an_unknown_name(mirror):
    assert "'a/lo'" in mirror.fetch(2, "a/days", "a/lo") and not mirror.requests


def refuses_a_concurrent_run(mirror):
    mirror.data.mkdir()
    fcntl.flock(os.open(mirror.data, os.O_RDONLY), fcntl.LOCK_EX)
    assert "another run" in mirror.fetch(1) and not mirror.requests


def converts_small_files(_):
    for steps, files, expected in (
        ("int12 2", [b"\x01\xf2\xfe"], b"513,-2\n"),
        ("int16 > 1", [b"\xff\xfe"], b"-2\n"),
        ("can_words 2 1", [b"c 1#0001FFFF\nc 2#0010\nc 2#0020"], b"16,1,65535\n"),
        ("split | fill_forward", [b"NA 1\n2 NA"], b"0,1\n2,1\n"),
        ("split | append_lag 0 b", [b"a\n1\n2"], b"a,b\n1,NA\n2,1\n"),
        ("split | beside | join_hour", [b"2013 3", b"1 0 7"], b"2013-03-01T00:00,7\n"),
        ("split | stack | where 0 5 | flatten", [b"4 1", b"5 2 NaN"], b"5\n2\n"),
    ):
        assert convert(f"{steps} | csv", files) == expected, steps


def manifest_pins_and_credits_every_dataset(_):
    sources, datasets = public_data.read_manifest("sources.csv"), public_data.select("")
    assert {row["source"] for row in sources} == {one.source for one in datasets}
    for row in sources:
        assert row["credit"] and row["licence"], row
        assert len(row["commit"]) == (66 if "pypi.org/" in row["source"] else 40), row
    for one in datasets:
        assert re.fullmatch("[0-9a-f]{128}", one.source_sha256 + one.sha256), one
        assert {*re.findall(r"(?:^| \| )(\w+)", one.conversion)} <= {*STEPS, *MERGES}
    headline = {one.name.split(".")[0] for one in public_data.select("readme")}
    assert len(headline) == 14 + 3 + 24


sys.exit(tap.run(
    [converts_credits_and_repairs, unpacks_a_package_from_pypi,
     continues_after_failed_downloads, refuses_changed_downloads,
     refuses_a_changed_conversion_and_keeps_the_download,
     refuses_an_unknown_name, refuses_a_concurrent_run, converts_small_files,
     manifest_pins_and_credits_every_dataset], sys.argv[1:], fixture=start_mirror))
