#!/usr/bin/env python3
"""test_quick_level.py: level="quick" for arrays, frames, appends and zarr.

Usage: test_quick_level.py TREE QRES. One TAP row per test.
"""

import json
import subprocess
import sys
from pathlib import Path
from unittest import TestCase

import numpy as np
import pandas as pd
import qres
import zarr
from frame_checks import identical, run_module
from qres import codec, zarr3
from random_frames import make_frame

RNG = np.random.default_rng(61)
WALKS = abs(RNG.normal(size=(70001, 5)).cumsum(0) % 240 - 120).round(2)
NUMBERS = ("i1", "i2", "i4", "i8", "u1", "u2", "u4", "u8", "f2", "f4", "f8")
FORMAT = b"\x89QRES\n\x01\x04"
# 1,000 values of noise at level archive in format 1.4, which new tables no longer get.
ARCHIVE = Path(__file__).parent / "frozen/archive-with-quick-page-1.4.qres"


def check(array):
    packed = qres.compress(array, level="quick", threads=1)
    assert packed.startswith(FORMAT)
    assert packed == qres.compress(array, level="quick", threads=3)
    expected = array.astype(array.dtype.newbyteorder("<"))
    for threads in (1, 3):
        found = qres.decompress(packed, threads=threads)
        assert (found.dtype, found.shape) == (expected.dtype, expected.shape)
        assert found.tobytes() == expected.tobytes(), (array.dtype, array.shape)
    return len(packed)


def test_every_dtype(_):
    for dtype in (*NUMBERS, "?", "c8", "c16", "M8[ns]", "m8[s]", ">f8", ">i2"):
        array = WALKS.astype(dtype)
        assert check(array) < array.nbytes * 0.6, dtype
        check(array[:600].reshape(10, 20, 15))
        for rows in (0, 1, 2, 31, 33, 4096, 4097, 65536, 65537):
            check(array[:rows, 0])


def test_arbitrary_bits(_):
    for dtype in NUMBERS:
        array = WALKS[:9000, 0].astype(dtype)
        noise = np.frombuffer(RNG.bytes(array.nbytes), dtype)
        for step in (997, 10, 1):
            array[::step] = noise[::step]
            check(array)


def test_special_floats(_):
    for dtype in ("f4", "f8"):
        array, info = WALKS[:9000].astype(dtype), np.finfo(dtype)
        array[::50] = np.nan, -np.nan, -0.0, np.inf, info.smallest_subnormal
        array[100:5000, 0] = np.nan
        check(array)


def test_bounds_and_masks(_):
    packed = qres.compress(WALKS, level="quick", max_error=0.5)
    assert abs(qres.decompress(packed) - WALKS).max() <= 0.5
    assert len(packed) < check(WALKS) * 0.6
    masked = np.ma.masked_greater(WALKS, 100)
    found = qres.decompress(qres.compress(masked, level="quick"))
    assert (found.filled(-1) == masked.filled(-1)).all()


def test_frames(folder):
    for seed, rows in enumerate([0, 1, 10, 300, 5000] * 6 + [65536, 65537]):
        frame = make_frame(np.random.default_rng(seed), rows, 4)
        qres.write(folder / "a.qres", frame, level="quick")
        assert (folder / "a.qres").read_bytes().startswith(FORMAT)
        identical(qres.open(folder / "a.qres").to_pandas(), frame)


def test_appends_keep_the_level(folder):
    path = folder / "a.qres"
    frame = pd.DataFrame(WALKS, columns=list("abcde"))
    frame["time"] = pd.date_range("2025", periods=len(frame), freq="s")
    qres.append(path, frame[:1000], level="quick")
    for rows in (frame[1000:1001], frame[1001:3000], frame[3000:]):
        qres.append(path, rows)
    identical(qres.open(path).to_pandas(), frame)
    (info,) = json.loads(subprocess.check_output([sys.argv[2], "info", "--json", path]))
    for column in info["columns"][:-1]:  # without the side data
        methods = {name for name, count in column["pages"].items() if count}
        assert methods - {"constant"} == {"quick"}, column


def test_archive_files_do_not_become_quick(folder):
    """They can have the same format, and a row group of one row reveals no level."""
    path, merged = folder / "a.qres", folder / "b.qres"
    frame = pd.DataFrame({"a": np.tile(WALKS[:500, 0], 16)})
    frame["time"] = pd.date_range("2025", periods=len(frame), freq="s")
    qres.write(path, frame[:0], level="quick")  # only for the format
    qres.append(path, frame[:4000], level="archive")
    size = path.stat().st_size
    assert path.read_bytes().startswith(FORMAT)
    qres.append(path, frame[4000:4001])
    subprocess.run([sys.argv[2], "merge", "-q", path, "-o", merged], check=True)
    assert merged.stat().st_size < 1.5 * size
    qres.append(path, frame[4001:])
    assert path.stat().st_size < 2.5 * size


def test_quick_pages_alone_do_not_decide_the_level(folder):
    def run(*arguments):
        return subprocess.check_output([sys.argv[2], *arguments], cwd=folder)

    def methods(name):
        (info,) = json.loads(run("info", "--json", name))
        return {kind for kind, count in info["columns"][0]["pages"].items() if count}

    noise = np.random.default_rng(3).laplace(0, 500, 1000).astype(int)
    for name, values in (("a.csv", noise), ("b.csv", np.tile(noise, 8))):
        pd.DataFrame({"a": values}).to_csv(folder / name, index=False)
    quick = run("compress", "-q", "--level", "quick", "a.csv", "-o", "-")
    archive = ARCHIVE.read_bytes()
    for content, merged, appended in ((archive, "pipeline", "transformed"),
                                      (quick, "quick", "quick")):
        for name in ("a.qres", "b.qres"):
            (folder / name).write_bytes(content)
        assert methods("a.qres") == {"quick"}
        run("merge", "-qf", "a.qres", "b.qres", "-o", "c.qres")
        assert methods("c.qres") == {merged}
        run("append", "-q", "a.qres", "b.csv")
        assert methods("a.qres") == {"quick", appended}


def test_append_to_an_older_format(folder):
    path, frame = folder / "a.qres", pd.DataFrame({"a": WALKS[:200, 0]})
    qres.write(path, frame, level="edge")
    before = path.read_bytes()
    with TestCase().assertRaisesRegex(qres.QresError, "does not support level quick"):
        qres.append(path, frame, level="quick")
    assert [each.read_bytes() for each in folder.iterdir()] == [before]


def test_convert(folder):
    frame = pd.DataFrame(WALKS[:3000], columns=list("abcde"))
    frame.to_csv(folder / "a.csv", index=False)
    command = ["-m", "qres", "convert", "a.csv", "a.qres", "--level", "quick"]
    subprocess.run([sys.executable, *command], cwd=folder, check=True)
    assert (folder / "a.qres").read_bytes().startswith(FORMAT)
    identical(qres.open(folder / "a.qres").to_pandas(), frame)


def test_zarr(folder):
    for version, module, chunk in ((2, codec, "0.0"), (3, zarr3, "c/0/0")):
        for dtype in ("f4", "f8", "i2"):
            path, array = folder / f"{version}{dtype}.zarr", WALKS.astype(dtype)
            zarr.create_array(
                path,
                data=array,
                chunks=(40000, 2),
                zarr_format=version,
                compressors=module.Qres(level="quick"),
            )
            zarr.open_array(path)[0] = array[0] = 7  # with the stored configuration
            assert (path / chunk).read_bytes().startswith(FORMAT)
            assert zarr.open_array(path)[:].tobytes() == array.tobytes()


if __name__ == "__main__":
    sys.exit(run_module(globals()))
