#!/usr/bin/env python3
"""test_duckdb_copy.py: COPY ... TO 'x.qres', compared with COPY to Parquet.

Usage: test_duckdb_copy.py TREE QRES.
"""

import contextlib
import os
import sys
from pathlib import Path
from unittest import mock

import duckdb
import numpy as np
import qres
from duckdb_samples import typed_table
from frame_checks import has_mode, parquet_files, posix_only, run_module
from qres._native import ffi, lib
from test_duckdb import compare, connect, raises, rows, unchanged

DESCRIBE = "SELECT column_name, column_type FROM (DESCRIBE FROM @)"
SENSORS = """(SELECT i AS id, TIMESTAMP '2024-01-01' + to_seconds(i) AS time,
    sin(i / 99) AS temp, ['a b', 'c/d=%', NULL][i % 3 + 1] AS site, i // 25000 AS part
    FROM range(50000) t(i))"""


def test_types(directory):
    connection = connect(directory)
    qres.write("all.qres", typed_table(np.random.default_rng(0), 2051), level="quick")
    source = """(SELECT *, md5(id::VARCHAR) AS text, CASE WHEN id > 9 THEN
        '-infinity'::TIMESTAMP END AS low, 'infinity'::TIMESTAMP AS high
        FROM 'all.qres')"""
    for rest in "", "WHERE false":
        connection.execute(f"COPY (FROM {source} {rest}) TO 't.qres' (LEVEL 'quick')")
        for query in DESCRIBE, "SELECT sum(hash(id, COLUMNS(*)::VARCHAR)) FROM @":
            compare(connection, query, theirs=f"(FROM {source} {rest})")


def test_types_that_change(directory):
    connection = connect(directory)
    source = """(SELECT sum(-5) AS total, 'off'::ENUM('on', 'off') AS state,
        md5('')::UUID AS key, '2024-01-01'::TIMESTAMP_S AS time, NULL AS nothing,
        1 AS a, 2 AS a)"""
    connection.execute(f"COPY {source} TO 't.qres'")
    compare(connection, "SELECT COLUMNS(*)::VARCHAR FROM @", theirs=source)
    frame = qres.open("t.qres").to_pandas()
    assert list(frame["state"].cat.categories) == ["on", "off"]


def test_timestamps_get_the_zone_of_the_session(directory):
    connection = connect(directory)
    connection.execute("SET TimeZone = 'Europe/Berlin'")
    connection.execute("""COPY (SELECT TIMESTAMPTZ '2025-10-26 00:00' + to_hours(i)
        AS time, i AS v FROM range(6) t(i)) TO 't.qres'""")
    rows = qres.open("t.qres").read(start="2025-10-26 01:00", stop="2025-10-26 03:00")
    assert list(rows["v"]) == [1, 2, 3]


def test_a_later_timestamp_column_is_reported(directory):
    connection = connect(directory)
    connection.execute("CALL enable_logging(level = 'warning')")
    for option in "", "(TIME 'time')":
        connection.execute("COPY (SELECT TIMESTAMP '2020-01-01' AS built, time FROM "
                           f"{SENSORS} LIMIT 9) TO 't.qres' {option}")
        assert len(qres.open("t.qres").read(start="2024-01-01 00:00:05")) == 4
        assert rows(connection, "SELECT count(*) FROM duckdb_logs WHERE message LIKE "
                    "'%not to the first timestamp column%'") == [(1,)]


def test_onto_its_source(directory):
    connection = connect(directory, threads=2)
    assert rows(connection, "COPY (FROM range(140000) t(v)) TO 'K.QRES'") == [(140000,)]
    os.chmod("K.QRES", 0o640)
    copy = "COPY (SELECT v + 1 AS v FROM 'K.QRES') TO"
    direct = "USE_TMP_FILE false" * (os.name == "nt")  # DuckDB cannot replace it there
    connection.sql(f"{copy} './K.QRES' (LEVEL 'quick'{direct and ', '}{direct})")
    connection.cursor().execute(f"{copy} ? (USE_TMP_FILE false)", ["K.QRES"])
    connection.execute(f"PREPARE p AS {copy} 'K.QRES' {direct and f'({direct})'}; "
                       "EXECUTE p; EXECUTE p")
    assert (qres.open("K.QRES")["v"] == np.arange(140000) + 4).all()
    assert os.listdir() == ["K.QRES"] and has_mode("K.QRES", 0o640)


def test_options(directory):
    connection = connect(directory)
    source = f"(SELECT *, time + INTERVAL 1 DAY AS seen FROM {SENSORS} LIMIT 3000)"
    sizes = []
    for options, bound in [("LEVEL 'fast'", 0), ("TIME seen", 0),
                           ("MAX_ERROR 0.001", .001), ("MAX_ERROR 'temp=0.1'", .1)]:
        (name, count, size, *_), = rows(
            connection, f"COPY {source} TO 't.qres' ({options}, RETURN_STATS)")
        assert (name, count, size) == ("t.qres", 3000, os.path.getsize("t.qres"))
        (error,), = rows(connection, "SELECT max(abs(temp - sin(id/99))) FROM 't.qres'")
        assert bound / 4 <= error <= bound
        assert rows(connection, "SELECT count(*) > 0 FROM read_qres('t.qres', "
                    "start='2024-01-02')") == [("seen" in options,)]
        sizes.append(size)
    assert len(set(sizes)) == 4 and sizes[3] < sizes[2] < sizes[1]


def test_structs_and_arrays(directory):
    connection = connect(directory)
    connection.execute("""COPY (SELECT CASE WHEN i % 3 > 0 THEN {'t': i, 'wind': {
        'uv': array_value('u' || i, NULL)}} END AS air FROM range(20000) t(i))
        TO 'a.qres'""")
    numbers = [i if i % 3 else None for i in range(20000)]
    assert qres.open("a.qres").to_arrow().to_pydict() == {
        "air.t": numbers, "air.wind.uv.0": [i and f"u{i}" for i in numbers],
        "air.wind.uv.1": [None] * 20000}


def test_partitions(directory):
    connection = connect(directory, threads=2)
    for mode in "OVERWRITE", "APPEND":
        for name, level in ("qres", ", LEVEL 'quick'"), ("parquet", ""):
            connection.execute(f"COPY {SENSORS} TO '{name}' (FORMAT {name}{level}, "
                               f"PARTITION_BY (part, site), {mode})")
        for query in DESCRIBE, ("SELECT site, part, count(*), sum(hash(id, time, temp))"
                                " FROM @ GROUP BY ALL ORDER BY ALL"):
            compare(connection, query, "read_qres('qres')",
                    f"read_parquet({parquet_files('parquet/**/*')})")
    assert len(list(directory.glob("qres/part=*/site=*/*.qres"))) == 12
    for option in "LEVEL 'none'", "MAX_ERROR 'none=1'", "TIME 'none'":
        with unchanged(directory), raises(duckdb.Error, "none"):
            connection.execute(f"COPY {SENSORS} TO 'qres' (FORMAT qres, {option}, "
                               "PARTITION_BY site, OVERWRITE)")


def test_errors_leave_files_unchanged(directory):
    connection = connect(directory)
    qres.write("k.qres", {"v": np.arange(3)})
    late = "CASE WHEN i < 70000 THEN i ELSE {} END AS v FROM range(70001) t(i)".format
    for select, message in [
            (late("error('late')"), "late"), (late(2 ** 70), 'column "v"'),
            *((f"{value} AS v", 'column "v"') for value in (
                "[1]", "{'a': [1]}", "INTERVAL 1 DAY", "'1:00:00+02'::TIMETZ",
                "'1'::BIT", "{'a': array_value('1:00:00+02'::TIMETZ)}",
                "1::UHUGEINT", "1::DECIMAL(38, 20)", "'infinity'::DATE"))]:
        for target in "'k.qres'", "'k.qres' (USE_TMP_FILE false)", "'new.qres'":
            with unchanged(directory), raises(duckdb.Error, message):
                connection.execute(f"COPY (SELECT {select}) TO {target}")
    for target, message in [
            ("'k.qres' (CODEC 'zstd')", "unknown option"), ("'k.qres' (LEVEL)", "true"),
            ("'k.qres' (LEVEL NULL)", "NULL"), ("'k.qres' (MAX_ERROR -1)", "max_error"),
            ("'k.qres.gz'", "already compressed"), ("'no/k.qres'", "No such file"),
            ("'memory://k.qres'", "URLs")]:
        with unchanged(directory), raises(duckdb.Error, message):
            connection.execute(f"COPY (SELECT 1.5::DOUBLE AS v) TO {target}")
    connection.execute("SET arrow_lossless_conversion = true")
    with unchanged(directory), raises(duckdb.Error, "raw bytes"):
        connection.execute("COPY (SELECT true) TO 'k.qres'")


@contextlib.contextmanager
def interrupted_append(path, text):
    """Holds the file's lock, and leaves the rows in its write-ahead log."""
    appender = ffi.new("struct qres_appender **")
    plan = ffi.new("struct qres_plan *", {"mode": lib.QRES_APPEND})
    assert lib.qres_appender_open(appender, path, plan, ffi.NULL, ffi.NULL) == 0
    assert lib.qres_appender_text(appender[0], text, len(text), ffi.NULL) == 0
    assert lib.qres_appender_sync(appender[0], ffi.NULL) == 0
    yield
    lib.qres_appender_close(appender[0])


def test_write_ahead_log(directory):
    connection = connect(directory)
    qres.write("k.qres", {"v": np.arange(2)})
    copy = "COPY (FROM 'k.qres') TO 'k.qres'"
    with interrupted_append(b"k.qres", b"v\n7\n"), unchanged(directory):
        with raises(duckdb.IOException, "write-ahead log.*USE_TMP_FILE false"):
            connection.execute(copy)
        with (raises(duckdb.IOException, "locked"),
              mock.patch.dict(os.environ, QRES_LOCK_WAIT="0")):
            connection.execute(f"{copy} (USE_TMP_FILE false)")
    connection.execute(f"{copy} (USE_TMP_FILE false)")
    assert rows(connection, "FROM 'k.qres'") == [(0,), (1,), (7,)]
    assert os.listdir() == ["k.qres"]


@posix_only("POSIX links")
def test_links_and_neighbours(directory):
    connection = connect(directory)
    for name in "k.qres", "tmp_k.qres":
        connection.execute(f"COPY (SELECT 0) TO '{name}'")
    Path("link.qres").symlink_to("k.qres")
    for name in "k.qres", "link.qres", f"{directory}//k.qres":
        copy = f"COPY (SELECT '{name}') TO '{name}'"
        with unchanged(directory), raises(duckdb.IOException, "USE_TMP_FILE false"):
            connection.execute(copy)
        connection.execute(f"{copy} (USE_TMP_FILE false)")
        assert rows(connection, "FROM 'k.qres', 'tmp_k.qres'") == [(name, 0)]


def test_access_settings(directory):
    (directory / "open").mkdir()
    connection = connect(directory, enable_external_access=False,
                         allowed_directories=[f"{directory}/open"])
    assert rows(connection, "COPY (SELECT 1) TO 'open/a.qres'") == [(1,)]
    for target in "'a.qres'", "'open/../a.qres' (USE_TMP_FILE false)":
        with unchanged(directory), raises(duckdb.PermissionException, "Permission"):
            connection.execute(f"COPY (SELECT 1) TO {target}")


if __name__ == "__main__":
    sys.exit(run_module(globals()))
