#!/usr/bin/env python3
"""test_writers_wait.py: qres.append and qres.merge wait for other writers.

Usage: test_writers_wait.py TREE QRES. One TAP row per test.
"""

import _thread
import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import TestCase, mock

import numpy as np
import qres
from frame_checks import posix_only, run_module
from qres.locking import sole_writer

TREE, COMMAND = sys.argv[1:3]
WRITERS = 20
raises = TestCase().assertRaisesRegex

# Forks, because twenty interpreters would spend their time importing NumPy.
APPEND_AND_MERGE = f"""
import os, sys, numpy, qres
path, gate = sys.argv[1], os.pipe()
for number in range({WRITERS}):
    if os.fork() == 0:
        os.close(gate[1])
        os.read(gate[0], 1)
        row = {{"n": [number], f"c{{number % 4}}": [0.5]}}
        qres.append(path, row, add_columns=True)
        if number % 3 == 0:
            qres.merge(path)
        qres.append(path, {{"n": [{WRITERS} + number]}})
        sys.exit(0)
os.close(gate[1])
sys.exit(any([os.wait()[1] for _ in range({WRITERS})]))
"""


def numbers_in(path):
    return sorted(qres.open(path).read()["n"].tolist())


def while_locked(path, work):
    """Calls `work` on this thread while another one is the file's writer."""
    is_locked, is_done = threading.Event(), threading.Event()

    def hold():
        with sole_writer(str(path)):
            is_locked.set()
            is_done.wait()

    with ThreadPoolExecutor(1) as pool:
        pool.submit(hold).add_done_callback(lambda _: is_locked.set())
        try:
            is_locked.wait()
            work()
        finally:
            is_done.set()


@posix_only("fork")
def test_processes_create_and_change_one_file(folder):
    sys.path.insert(0, str(Path(TREE) / "tests/support"))
    from preload_library import named_library

    share = [named_library("mandatory_locks")] if sys.platform == "linux" else []
    for number, preload in enumerate(["", *share]):
        path = folder / f"{number}.qres"
        subprocess.run([sys.executable, "-c", APPEND_AND_MERGE, path], check=True,
                       env=dict(os.environ, LD_PRELOAD=preload))
        assert numbers_in(path) == [*range(2 * WRITERS)]
    assert not [*folder.glob("*-tail")]


def test_threads_and_commands_share_a_file(folder):
    path = folder / "a.qres"
    qres.append(path, {"n": np.arange(WRITERS, 2 * WRITERS)})

    def write(number):
        if number % 2 == 0:
            qres.append(path, {"n": [number]})
            return
        rows = folder / f"{number}.csv"
        rows.write_text(f"n\n{number}\n")
        subprocess.run([COMMAND, "append" if number % 4 == 1 else "merge", "-q", path,
                        rows], check=True)

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(write, range(WRITERS)))
    assert numbers_in(path) == [*range(2 * WRITERS)]


def writers_of(path):
    return (lambda: qres.append(path, {"n": [2]}), lambda: qres.merge(path),
            lambda: qres.write(path, {"n": [2]}))


def test_the_limit_is_named(folder):
    path = folder / "a.qres"
    qres.write(path, {"n": [1]})

    def fail():
        for write in writers_of(path):
            with raises(qres.FileError, "a.qres: file is locked by another writer "
                        "after a wait of 0.05 s"):
                write()

    with mock.patch.dict(os.environ, QRES_LOCK_WAIT="0.05"):
        while_locked(path, fail)
    assert numbers_in(path) == [1]


def test_an_interrupt_ends_the_wait(folder):
    path = folder / "a.qres"
    qres.write(path, {"n": [1]})

    def interrupt():
        for write in writers_of(path):
            try:
                threading.Timer(0.1, _thread.interrupt_main).start()
                write()
            except KeyboardInterrupt:
                continue
            raise AssertionError("the write did not wait")

    with mock.patch.dict(os.environ, QRES_LOCK_WAIT="inf"):
        while_locked(path, interrupt)
    qres.append(path, {"n": [3]})
    assert numbers_in(path) == [1, 3]


if __name__ == "__main__":
    sys.exit(run_module(globals()))
