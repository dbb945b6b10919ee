#!/usr/bin/env python3
"""test_json.py: JSON arrays, nested objects and late keys as frames.

Usage: test_json.py TREE QRES. Prints TAP.
"""

import json
import lzma
import subprocess
import sys
import tempfile
import warnings
from pathlib import Path
from random import Random
from unittest import TestCase

import qres
from qres._native import ffi, lib

TREE, QRES = sys.argv[1:3]
sys.path.insert(0, str(Path(TREE, "tests", "support")))
from reader_inputs import run_tap  # noqa: E402

warnings.simplefilter("error", qres.Notice)
RNG = Random(1)
OBJECTS = [{"n": i, "air": {"t": RNG.randrange(180, 220) / 10}, "raw": [i % 3, 1]}
           for i in range(300)]
TEXTS = {
    "lines": "".join(json.dumps(each) + "\n" for each in OBJECTS),
    "minified": json.dumps(OBJECTS, separators=(",", ":")),
    "one per line": "[\n" + ",\n".join(map(json.dumps, OBJECTS)) + "\n]\n",
    "indented": json.dumps(OBJECTS, indent=2) + "\n",
    "tabs and CRLF": json.dumps(OBJECTS, indent="\t").replace("\n", "\r\n"),
    "envelope": json.dumps({"channel": {"id": 7}, "feeds": OBJECTS}, indent=4)}


def compress(text):
    return subprocess.run([QRES, "compress", "-q", "-", "-o", "-"], input=text.encode(),
                          stdout=subprocess.PIPE, check=True).stdout


def is_smaller_than_xz(text):
    return len(compress(text)) <= len(lzma.compress(text.encode(), preset=6 | 1 << 31))


def check_form(text):
    for source in text.encode(), compress(text):
        frame = qres.open(source).to_pandas()
        assert list(frame) == ["n", "air.t", "raw"]
        assert list(frame["air.t"]) == [each["air"]["t"] for each in OBJECTS]
        assert list(map(json.loads, frame["raw"])) == [each["raw"] for each in OBJECTS]
    assert is_smaller_than_xz(text)


def check_batches():
    """Each line has an array of readings, which is one text cell."""
    text = "".join(json.dumps({"device": "a", "readings": [
        {"temperature": RNG.randrange(254, 257) / 10, "humidity": 26,
         "timestamp": 60751 * line + 2025 * i} for i in range(10)]}) + "\n"
        for line in range(33))
    assert qres.open(compress(text)).shape == (33, 2)
    assert is_smaller_than_xz(text)


def check_appended_key(folder):
    path = folder / "appended.qres"
    path.write_bytes(compress(TEXTS["lines"]))
    subprocess.run([QRES, "append", "-q", path, "-"], capture_output=True, check=True,
                   input=b'{"batt": 3.3, "air": {"t": 5}, "n": 0.5}\n')
    frame = qres.open(path).to_pandas()
    assert len(frame) == 301
    assert list(frame.loc[300, ["n", "air.t", "batt"]]) == [0.5, 5, 3.3]
    assert qres.open([path]).to_pandas()["batt"].count() == 1


def check_appender(folder):
    """Later texts continue the first, and are read from the write-ahead log."""
    path, texts = folder / "logged.qres", [b'{"a":1}\n' * 30, b'{"a":2,"b":3}\n']
    place = ffi.new("struct qres_appender **")
    plan = ffi.new("struct qres_plan *", {"mode": lib.QRES_APPEND})
    assert lib.qres_appender_open(place, bytes(path), plan, ffi.NULL, ffi.NULL) == 0
    for text in texts:
        assert lib.qres_appender_text(place[0], text, len(text), ffi.NULL) == 0
        assert lib.qres_appender_sync(place[0], ffi.NULL) == 0
    logged = qres.open(path).to_pandas()
    assert lib.qres_appender_finish(place[0], ffi.NULL) == 0
    lib.qres_appender_close(place[0])
    for frame in logged, qres.open(path).to_pandas():
        assert list(frame.iloc[-1]) == [2, 3] and frame["b"].count() == 1
    restore = [QRES, "decompress", "-q", path, "-o", "-"]
    assert subprocess.check_output(restore) == b"".join(texts)


def check_several_files(folder):
    paths = [folder / "a.json", folder / "b.json"]
    paths[0].write_text(TEXTS["envelope"])
    paths[1].write_text(TEXTS["minified"])
    assert list(qres.open(paths).to_pandas()["n"]) == 2 * list(range(300))


def check_truncated(folder):
    path = folder / "truncated.json"
    path.write_text(TEXTS["indented"][:-20])
    for source in path, [path], compress(path.read_text()):
        with TestCase().assertRaisesRegex(qres.DataError, "array is truncated"):
            qres.open(source).to_pandas()
    with TestCase().assertWarnsRegex(qres.Notice, "partial"):
        assert len(qres.open(path, partial=True).to_pandas()) == 299


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        sys.exit(run_tap([
            *((name, check_form, text) for name, text in TEXTS.items()),
            ("batches of readings", check_batches),
            ("an appended key", check_appended_key, Path(scratch)),
            ("the appender", check_appender, Path(scratch)),
            ("several files", check_several_files, Path(scratch)),
            ("a truncated array", check_truncated, Path(scratch))]))
