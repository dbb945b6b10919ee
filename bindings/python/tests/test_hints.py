#!/usr/bin/env python3
"""test_hints.py: the arguments header, skip and encoding, and warnings as errors.

Usage: test_hints.py TREE QRES. One TAP row a test.
"""

import datetime
import gc
import math
import os
import pickle
import sys
import warnings
from unittest import TestCase

import polars as pl
import qres
from frame_checks import noticed, posix_only, run_module
from test_reading import check_columns, plain_and_compressed

START = datetime.datetime(2025, 6, 1)


def readings(hours=240, time_format="%Y-%m-%d %H:%M"):
    """Three sensors that follow the same daily curve."""
    return "".join(
        f"{START + datetime.timedelta(hours=i):{time_format}}," +
        ",".join(f"{20 + k + 3 * math.sin(i / 3.82) + i * (k + 3) % 7 / 50:.2f}"
                 for k in range(3)) + "\n" for i in range(hours))


def tables(directory, data, **hints):
    """The text and the compressed file, each also after pickling."""
    for path in plain_and_compressed(directory, data):
        table = qres.open(path, **hints)
        yield table
        yield pickle.loads(pickle.dumps(table))


def test_header(directory):
    data = b"a,b\nc,d\n" + b"1,2.5\n3,4.5\n" * 6
    for line, names in (1, "ab"), (2, "cd"):
        for table in tables(directory, data, header=line, skip=2):
            check_columns(table, dict(zip(names, ([1, 3] * 6, [2.5, 4.5] * 6))))


def test_no_header(directory):
    for table in tables(directory, b"name,state\n" + b"a,on\nb,off\n" * 3,
                        header="none"):
        assert table[table.names[0]].tolist() == ["name", *"ababab"]


def test_skip(directory):
    data = b"a,b\n" + b"".join(b"%d,%d.5\n" % (i, i) for i in range(12))
    for table in tables(directory, data, header=1, skip=10):
        check_columns(table, {"a": [9, 10, 11], "b": [9.5, 10.5, 11.5]})


def test_encoding(directory):
    data = ("n,měření\n" + "1,věž\n2,dveře\n" * 4).encode("cp1250")
    for table in tables(directory, data, encoding="cp1250"):
        check_columns(table, {"měření": ["věž", "dveře"] * 4})


def test_watch(directory):
    data = ("time,věž,dveře,sklep\ntime,x,y,z\n" + readings()).encode("cp1250")
    hints = {"header": 1, "skip": 2, "encoding": "cp1250"}
    for path in plain_and_compressed(directory, data):
        table = pickle.loads(pickle.dumps(qres.open(path, **hints)))
        for watched in qres.watch(path, **hints), qres.watch(table):
            assert watched.columns == ["věž", "dveře", "sklep"]
        assert qres.watch(table, header=2).columns == ["x", "y", "z"]


def test_watch_ignores_no_value(directory):
    lines = readings(600).splitlines(keepends=True)
    lines[300] = lines[300].rsplit(",", 1)[0] + ",<0.5\n"
    data = ("time,a,b,c\n" + "".join(lines)).encode()
    for path in plain_and_compressed(directory, data):
        with TestCase().assertRaisesRegex(qres.UsageError, '"<0.5" among its numbers'):
            qres.watch(path)


def test_notice_as_error(directory):
    """`run_module` turns each Notice into an error."""
    cells = ["<0.5" if i == 300 else f"{i}.5" for i in range(600)]
    data = ("n,v\n" + "".join(f"{i},{v}\n" for i, v in enumerate(cells))).encode()
    for path in plain_and_compressed(directory, data):
        for read in qres.Table.to_pandas, qres.Table.to_polars, qres.Table.to_arrow:
            try:
                read(qres.open(path))
            except qres.Notice as notice:
                assert "<0.5" in str(notice)
            else:
                raise AssertionError(f"{read.__name__} raised nothing")
        table = qres.open(path)
        with warnings.catch_warnings(record=True) as caught:  # polars cannot raise it
            assert len(pl.DataFrame(table)) == 600
        assert ["<0.5" in str(one.message) for one in caught] == [True]
        assert table["n"].tolist() == list(range(600))


@posix_only("/dev/fd")
def test_notice_as_error_closes_the_file(directory):
    path = directory / "a.csv"
    path.write_text("time,a,b,c\n" + readings(12, "%m/%d/%Y %H:%M"))
    with noticed("time_format"):
        qres.open(path).to_pandas()
    gc.collect()
    before = len(os.listdir("/dev/fd"))
    try:
        qres.open(path).to_pandas()
    except qres.Notice:
        gc.collect()
    else:
        raise AssertionError("nothing was raised")
    gc.collect()
    assert len(os.listdir("/dev/fd")) == before


if __name__ == "__main__":
    sys.exit(run_module(globals()))
