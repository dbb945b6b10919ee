#!/usr/bin/env python3
"""test_array_calls.py: compress and decompress: layouts, progress and reentrancy.

Usage: test_array_calls.py TREE QRES. One TAP row per test.
"""

import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import qres
from frame_checks import posix_only, rejected, run_module

WALKS = np.random.default_rng(61).normal(size=(70001, 7)).cumsum(0).round(2)


def check(array, **options):
    found = qres.decompress(qres.compress(array, **options))
    np.testing.assert_array_equal(found, array, strict=True)
    assert found.flags.c_contiguous and found.flags.writeable and found.flags.aligned


def test_layouts(_):
    for dtype in ("i1", "i2", "f4", "f8"):
        array = (WALKS[:16390] % 100).astype(dtype)
        for count in range(1, 8):
            check(array[:, :count], level="fast")
        for view in (array[:0], array[:5, :0], array[0, 0], array[:9].T, array[::-99]):
            check(view)


def test_same_bytes_as_the_command(folder):
    for rows in (0, 1, 255, 256, 1000, 65535, 65536, 70001):
        array = WALKS[:rows, :2].astype("f4")
        np.save(folder / "a.npy", array)
        for bound in (None, 0.5):
            expected = subprocess.run(
                [
                    sys.argv[2],
                    "compress",
                    folder / "a.npy",
                    "-o",
                    "-",
                    *([f"--max-error={bound}"] if bound else []),
                ],
                check=True,
                capture_output=True,
            ).stdout
            for threads in (1, 3):
                assert (
                    qres.compress(array, max_error=bound, threads=threads) == expected
                )
        assert (array == WALKS[:rows, :2].astype("f4")).all()


def test_buffers(_):
    packed = qres.compress(WALKS[:9])
    for data in (bytearray(packed), memoryview(packed), np.frombuffer(packed, "u1")):
        assert (qres.decompress(data) == WALKS[:9]).all()


def test_invalid_arguments(folder):
    packed = qres.compress(WALKS[:9])
    for words, options in (
        ("level", {"level": "slow"}),
        ("level", {"level": 3}),
        ("threads", {"threads": -1}),
    ):
        with rejected(folder, f"invalid {words}"):
            qres.compress(WALKS[:9], **options)
    with rejected(folder, "invalid threads"):
        qres.decompress(packed, threads="all")
    for size in range(len(packed)):
        with rejected(folder, "file"):
            qres.decompress(packed[:size])


def test_progress(folder):
    def record(done, total):
        reports.append((done, total))
        check(WALKS[:9])  # a nested call

    def cancel(*_):
        raise qres.UsageError("enough")

    data = WALKS
    for function in (qres.compress, qres.decompress):
        reports = []
        with rejected(folder, "enough"):
            function(data, progress=cancel)
        data = function(data, progress=record)
        assert len(reports) > 1 and reports == sorted(reports)
        assert 0.99 < reports[-1][0] / reports[-1][1] <= 1
    assert (data == WALKS).all()


@posix_only("setitimer")
def test_ctrl_c(_):
    array = np.tile(WALKS[:, 0], 60)
    signal.signal(signal.SIGVTALRM, signal.default_int_handler)
    try:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0.02)
        qres.compress(array, level="edge", threads=1)
    except KeyboardInterrupt:
        check(WALKS[:9])
    else:
        raise AssertionError("the call was not interrupted")


def test_concurrent_calls(_):
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(check, (WALKS[:rows] for rows in range(200))))


if __name__ == "__main__":
    sys.exit(run_module(globals()))
