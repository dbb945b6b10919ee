#!/usr/bin/env python3
"""test_threads.py: threads share tables and compress at once, also without the GIL.

Usage: test_threads.py TREE QRES. One TAP row per test. The case free_threaded of
tests/portability/test_release.py runs it with such an interpreter.
"""

import io
import pickle
import sys
import sysconfig
import threading
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import qres
from frame_checks import run_module

THREADS = 8
ROUNDS = 12
ROWS = 2000
COLUMNS = {
    "count": np.arange(ROWS),
    "level": np.random.default_rng(5).normal(size=ROWS).cumsum().round(2),
    "state": np.array([f"state {row % 7}" for row in range(ROWS)], object),
}


def run_together(work):
    """Calls work(number) on all threads, which start at the same moment."""
    barrier = threading.Barrier(THREADS)

    def start(number):
        barrier.wait()
        work(number)

    sys.setswitchinterval(1e-5)
    with ThreadPoolExecutor(THREADS) as pool:
        list(pool.map(start, range(THREADS)))


def check_shared(open_table, copies=1):
    """Each round has a new table, so that the threads also race for its first use."""

    def read(table, number):
        name = list(COLUMNS)[number % len(COLUMNS)]
        assert [field.name for field in table.fields] == list(COLUMNS)
        np.testing.assert_array_equal(table[name], np.tile(COLUMNS[name], copies))

    for _ in range(ROUNDS):
        with open_table() as table:
            run_together(lambda number, table=table: read(table, number))


def test_import_leaves_the_gil_as_it_is(_):
    has_gil = getattr(sys, "_is_gil_enabled", lambda: True)()
    assert has_gil == (not sysconfig.get_config_var("Py_GIL_DISABLED"))


def test_shared_file(folder):
    qres.write(folder / "a.qres", COLUMNS)
    check_shared(lambda: qres.open(folder / "a.qres"))
    check_shared(lambda: qres.open(io.BytesIO((folder / "a.qres").read_bytes())))


def test_shared_text(folder):
    lines = [",".join(map(str, row)) for row in [COLUMNS, *zip(*COLUMNS.values())]]
    (folder / "a.csv").write_text("\n".join(lines) + "\n")
    check_shared(lambda: qres.open(folder / "a.csv"))


def test_shared_dataset(folder):
    run_together(lambda number: qres.write(folder / f"{number}.qres", COLUMNS))
    check_shared(lambda: qres.open(folder), THREADS)
    pickled = pickle.dumps(qres.open(folder))
    check_shared(lambda: pickle.loads(pickled), THREADS)


def test_arrays(_):
    def round_trips(number):
        for size in range(number, ROWS, 40):
            array = COLUMNS["level"][:size]
            np.testing.assert_array_equal(qres.decompress(qres.compress(array)), array)

    run_together(round_trips)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
