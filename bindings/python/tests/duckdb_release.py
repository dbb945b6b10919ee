#!/usr/bin/env python3
"""duckdb_release.py: the extension in a release that needs the stable interface.

Usage: duckdb_release.py TREE QRES PACKAGES, where PACKAGES contains that release.
With QRES_SEEDS, it also runs the slower cases of test_duckdb.py.
"""

import os
import sys
from pathlib import Path

sys.path.insert(0, sys.argv[3])

import duckdb
import numpy as np
import pandas as pd
import pyarrow as pa
import qres
import test_duckdb as common
from duckdb_samples import GROUP_ROWS, typed_table
from frame_checks import noticed, run_module
from test_duckdb import compare, connect, raises, rows, unchanged, write_both

RELEASE = tuple(map(int, duckdb.__version__.split(".")[:3]))
IS_GUARDED = RELEASE < (1, 5, 6)
SHARED = ["unusual_tables", "arguments", "dataset_arguments",
          "prepared_statements_see_new_rows", "text_timestamps_keep_their_digits"]
SLOW = ["random_queries_on_text", "random_queries_on_differing_schemas",
        "many_files_with_few_descriptors"]


def test_all_types(directory):
    connection = connect(directory)
    table = typed_table(np.random.default_rng(0), 2051)
    qres.write("t.qres", table, level="quick")
    result = pa.table(connection.sql("FROM read_qres('t.qres', nanoseconds=true)"))
    for field in table.schema:
        found = result[field.name]
        expected = table[field.name].cast(found.type)
        if pa.types.is_decimal256(field.type):  # Arrow's cast is not correctly rounded
            found, expected = found.cast(field.type), table[field.name]
        assert (found.equals(expected) or  # NaN is unequal to itself
                repr(found.to_pylist()) == repr(expected.to_pylist())), field


def test_zoned_nanoseconds_are_never_rounded(directory):
    connection = connect(directory)
    for stem, value in ("coarse", 1000), ("fine", 1001):
        write_both(stem, pa.table({"t": pa.array([value], pa.timestamp("ns", "UTC"))}))
    query = "SELECT typeof(t), t::VARCHAR FROM @"
    compare(connection, query, "'coarse.qres'", "'coarse.parquet'")
    if RELEASE < (2,):
        with raises(duckdb.Error, "nanoseconds=true"):
            rows(connection, "SELECT t::VARCHAR FROM 'fine.qres'")
    else:
        compare(connection, query, "'fine.qres'", "'fine.parquet'")


def test_times_of_day_in_nanoseconds(directory):
    connection = connect(directory)
    qres.write("t.qres", pa.table({"t": pa.array([1000, None], pa.time64("ns"))}))
    assert rows(connection, "SELECT t::VARCHAR FROM 't.qres'") == [
        ("00:00:00.000001",), (None,)]


def test_order_projection_and_time_range(directory):
    connection = connect(directory, threads=2)
    common.write_sensors(4)
    column = compare(connection, "SELECT sum(noise) FROM @")
    assert column < os.path.getsize("t.qres") * .7
    assert compare(connection, "SELECT sum(noise) FROM @ WHERE time < '2024-01-02'",
                   "read_qres('t.qres', time='time', stop='2024-01-02')") < column * .6
    assert common.compare_aggregates(connection, "'t.qres'", "'noise'") < column / 4
    for query in ["SELECT count(*) FROM @", "SELECT id FROM @ WHERE id % 99 = 0",
                  f"SELECT id FROM @ LIMIT 5 OFFSET {2 * GROUP_ROWS - 2}",
                  "CREATE OR REPLACE TABLE c AS SELECT id FROM @; "
                  "SELECT count(*) FROM c WHERE id = rowid",
                  "SELECT count(*) FROM @ a JOIN @ b ON a.id = b.id AND b.id < 9"]:
        compare(connection, query)
    qres.write("cut.qres", {"id": np.arange(3)})
    os.truncate("cut.qres", os.path.getsize("cut.qres") - 5)
    with raises(duckdb.Error, "truncated file.*partial"):
        rows(connection, "FROM 'cut.qres'")
    query = "FROM read_qres('cut.qres', partial=true)"
    with noticed("cut.qres"):
        assert rows(connection, query) == [(0,), (1,), (2,)]
    if not IS_GUARDED:
        connection.execute("SET warnings_as_errors = true")
        with raises(duckdb.Error, "cut.qres"):
            rows(connection, query)


def test_copy_never_touches_an_archive(directory):
    connection = connect(directory)
    qres.write("k.qres", {"v": np.arange(3)})
    connection.execute("CREATE TABLE copy AS SELECT 1 AS format")
    copy = "COPY (FROM 'k.qres') TO"
    statements = [f"{copy} {target}" for target in (
        "'k.qres'", "'NEW.QRES'", '"k.qres"', "k.qres", "$$k.qres$$", "$a$k.qres$a$",
        "E'k.qres'", "'k.q'\n'res'", "'k.qres.gz'", "('k.' || 'qres')",
        "'k.q' -- a\n'res'", "k -- a\n.qres", "$$k.qres$$ -- $$",
        "/* 'a.csv' */ 'k.qres' -- (FORMAT csv)", "'k.qres'(HEADER)",
        "'k.qres' (FORMAT qres)", "'k.qres' (PARTITION_BY v, OVERWRITE, "
        "WRITE_PARTITION_COLUMNS)")]
    statements += [
        f"SELECT 'größe;'; {copy.lower()} 'k.qres'; SELECT 1",
        f"EXPLAIN ANALYZE {copy} 'k.qres'", f"PREPARE p AS {copy} 'k.qres'; EXECUTE p",
        "COPY\u00a0copy\u00a0TO\u00a0'k.qres'", "COPY copy (format) TO 'k.qres'",
        "COPY (SELECT ')' AS \"to\", 2 AS to) TO 'k.qres'"]
    routes = [connection.sql, connection.query, connection.execute,
              connection.cursor().execute, connection.duplicate().sql,
              connection.execute("SET threads = 1").execute,
              lambda sql: connection.execute(query=sql),
              lambda sql: connection.executemany(sql, [[]]),
              lambda sql: connection.sql("SELECT 1").query("one", sql)]
    with unchanged(directory):
        for sql in statements:
            for run in routes[:-1] if ";" in sql else routes:
                with raises(duckdb.Error, r"qres\.write", msg=sql):
                    run(sql)
        for arguments in [(f"{copy} ?", ["k.qres"]), (f"{copy} $p", {"p": "k.qres"}),
                          (f"{copy} $1", ["k.qres"]),
                          connection.extract_statements(statements[0])]:
            with raises(duckdb.Error, r"qres\.write", msg=arguments):
                connection.execute(*arguments)
    connection.execute(f"{copy} 'k.qres.csv' /* a */ -- b")
    connection.execute("COPY copy FROM 'k.qres.csv'")
    connection.execute(f"{copy} ? (FORMAT parquet)", ["k.parquet"])
    assert rows(connection, "SELECT count(*) FROM copy, 'k.parquet'") == [(12,)]
    qres.write("k.qres", connection.sql("FROM 'k.qres' WHERE v > 0"))  # the remedy
    assert rows(connection, "FROM 'k.qres'") == [(1,), (2,)]


def test_frames_and_closing(directory):
    query = pd.DataFrame({"v": [1, 2]})
    for read_only in False, True:  # fails if the first database is still open
        with qres.connect_duckdb(directory / "a.db", read_only, common.OFFLINE) as db:
            assert db.sql("FROM query").df().equals(query)
            assert db.execute("FROM query").description[0][0] == "v"


def test_access_settings(directory):
    if not IS_GUARDED:
        common.test_access_settings(directory, duckdb.Error)
        return
    with raises(duckdb.NotImplementedException, "upgrade"):
        connect(directory, enable_external_access=False)
    with raises(duckdb.NotImplementedException, "upgrade"):
        connect(directory).sql("SET GLOBAL disabled_filesystems = 'LocalFileSystem'")


def test_loading_in_another_client(directory):
    connect(directory)
    qres.write("t.qres", {"v": np.array([1])})
    wheel = qres.duckdb_extension(duckdb.__version__)
    assert wheel != qres.duckdb_extension()
    for path in wheel, Path(sys.argv[2]).with_name(wheel.name):
        connection = duckdb.connect(config=common.UNSIGNED)
        if IS_GUARDED:
            with raises(duckdb.Error, "connect_duckdb"):
                connection.execute(f"LOAD '{path}'")
        else:
            assert rows(connection, f"LOAD '{path}'; FROM 't.qres'") == [(1,)]
    Path(wheel.name).write_bytes(wheel.read_bytes())
    with raises(duckdb.Error, "keep both extension files"):
        duckdb.connect(config=common.UNSIGNED).execute(f"LOAD './{wheel.name}'")


if __name__ == "__main__":
    if RELEASE < (2,):  # later releases bind each execution again
        SHARED.append("prepared_statements_notice_new_types")
    print(f"# DuckDB {duckdb.__version__}")
    names = [f"test_{name}" for name in SHARED + SLOW * ("QRES_SEEDS" in os.environ)]
    sys.exit(run_module({**globals(), **{name: vars(common)[name] for name in names}}))
