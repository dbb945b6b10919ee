#!/usr/bin/env python3
"""test_duckdb.py: the DuckDB extension, compared with DuckDB on Parquet.

Usage: test_duckdb.py TREE QRES. QRES_SEEDS sets the number of random tables.
"""

import contextlib
import ctypes
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import TestCase, mock

import duckdb
import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import qres
from arrow_samples import pick
from duckdb_samples import GROUP_ROWS, Conditions, text_table, typed_table
from frame_checks import noticed, parquet_files, posix_only, run_module
from fsspec.implementations.memory import MemoryFileSystem

SEEDS = range(int(os.environ.get("QRES_SEEDS", "1")))
OFFLINE = {"autoinstall_known_extensions": False}
UNSIGNED = {**OFFLINE, "allow_unsigned_extensions": True}
raises = TestCase().assertRaisesRegex


def connect(directory, **config):
    os.chdir(directory)
    return qres.connect_duckdb(config={**OFFLINE, **config})


def rows(connection, query, *parameters):
    return connection.execute(query, parameters).fetchall()


@contextlib.contextmanager
def unchanged(directory):
    def contents():
        return {path: path.is_dir() or path.read_bytes()
                for path in directory.rglob("*")}

    before = contents()
    yield
    assert contents() == before, (list(contents()), list(before))


def write_both(stem, table):
    qres.write(f"{stem}.qres", table, level="fast")
    pq.write_table(table, f"{stem}.parquet", write_statistics=False)


def compress(stem, text):
    Path(f"{stem}.csv").write_text(text, "utf-8")
    subprocess.run([sys.argv[2], "compress", "-f", f"{stem}.csv", "-o", f"{stem}.qres"],
                   check=True, capture_output=True)


def write_sensors(groups=12):
    ids = np.arange(groups * GROUP_ROWS)
    times = np.datetime64("2024-01-01", "us") + ids * np.timedelta64(1, "m")
    noise = np.random.default_rng(0).integers(1 << 40, size=(2, len(ids)))
    write_both("t", pa.table({
        "id": ids, "time": times, "ns": times.astype("M8[ns]"),
        "zoned": pa.array(times, pa.timestamp("us", "UTC")), "flag": ids < 9,
        "level": pa.array((ids // 100).astype("f4"), mask=ids == 7),
        "noise": noise[0], "even": noise[1] * 2}))


def bytes_read():
    process = os.environ.get("QRES_UNIX_PID", "self")  # set under Wine
    return int(Path(f"/proc/{process}/io").read_text().split()[1])


def compare(connection, query, ours="'t.qres'", theirs="'t.parquet'"):
    """Runs a query with each source in place of @; returns the bytes QRES read."""
    expected = rows(connection, query.replace("@", theirs))
    before = bytes_read()
    found = rows(connection, query.replace("@", ours))
    assert found == expected, (query, found[:3], expected[:3])
    return bytes_read() - before


def compare_aggregates(connection, arguments, columns="*"):
    """Compares them with those of a scan; returns the most bytes that one read."""
    sizes = []
    for name, parts in {"minmax": ["min", "max"], "count": ["count"]}.items():
        scan = " UNION ALL ".join(f"SELECT {part}(COLUMNS({columns})) "
                                  f"FROM read_qres({arguments})" for part in parts)
        sizes.append(compare(
            connection, "SELECT hash(COLUMNS(*)), typeof(COLUMNS(*)) FROM (@)",
            f"SELECT COLUMNS({columns}) "
            f"FROM read_qres({arguments}, aggregate='{name}')", scan))
    return max(sizes)


def compare_randomly(connection, draw, pattern, count):
    sources = (f"'{pattern}.qres'",
               f"read_parquet({parquet_files(pattern)}, union_by_name=true)")
    zone = pick(draw, ["Pacific/Kiritimati", "America/Los_Angeles"])
    connection.execute(f"SET TimeZone = '{zone}'")
    compare(connection, "SELECT column_name, column_type FROM (DESCRIBE FROM @)",
            *sources)
    compare(connection, "SELECT sum(hash(id, COLUMNS(*)::VARCHAR)) FROM @", *sources)
    compare_aggregates(connection, f"{sources[0]}, filename=true")
    conditions = Conditions(draw, connection, sources[1])
    for number in range(count):
        connection.execute(f"SET threads = {draw.integers(1, 3)}")
        where = (conditions.nested(3) if number % 4 == 0 else
                 conditions.on_column(number // 2 % len(conditions.types)))
        name = pick(draw, conditions.types)[0]
        compare(connection, f"SELECT count(*), sum(hash(id, {name})) FROM @ "
                f"WHERE {where}", *sources)


def seeded():
    for seed in SEEDS:
        print(f"# seed {seed}")
        yield np.random.default_rng(seed)


def test_random_queries_on_all_types(directory):
    for draw in seeded():
        connection = connect(directory)
        write_both("t", typed_table(draw, 2 * GROUP_ROWS + 2051))
        compare_randomly(connection, draw, "t", 250)


def test_random_queries_on_text(directory):
    for draw in seeded():
        connection = connect(directory)
        text, table = text_table(draw, 70000)
        compress("t", text)
        pq.write_table(table, "t.parquet")
        compare_randomly(connection, draw, "t", 80)


def test_random_queries_on_differing_schemas(directory):
    for draw in seeded():
        connection = connect(directory)
        for number in range(12):
            ids = np.arange(1000) + 1000 * number
            write_both(f"t{number:02}", pa.table({
                "id": ids, "n": ids.astype(pick(draw, ["i2", "i4", "i8"])),
                "x": (ids / 8).astype(pick(draw, ["f4", "f8", "i2"]) if number
                                      else "f8"),
                "time": ids.astype(pick(draw, ["M8[s]", "M8[us]"])),
                pick(draw, "ab"): ids.astype(str), pick(draw, "cd"): ids % 3 == 0}))
        compare_randomly(connection, draw, "t*", 80)


def test_dictionaries_of_all_sizes(directory):
    """The last vector has fewer rows than the dictionary has words."""
    db = connect(directory)
    codes = np.random.default_rng(0).permutation(2048 + 5)
    for count in 40, 511, 513:
        words = [None, *(f"{'é' * (i % 20)}w{i}" for i in range(1, count))]
        names = [words[code % count] for code in codes]
        write_both("typed", pa.table({"name": names, "n": codes}))
        compress("text", "name,n\n" + "".join(
            f"{name or ''},{code}\n" for name, code in zip(names, codes)))
        for query in ("FROM %s", "FROM %s WHERE name > 'é' OR name IS NULL",
                      "SELECT n FROM %s WHERE name = 'éw1'", "FROM %s WHERE n & 1 = 0",
                      "SELECT name, sum(n) FROM %s GROUP BY 1 ORDER BY 1"):
            expected = rows(db, query % "'typed.parquet'")
            for stem in "typed", "text":
                assert rows(db, query % f"'{stem}.qres'") == expected, (count, query)


def test_projection_and_pruning(directory):
    connection = connect(directory)
    write_sensors()
    column = compare(connection, "SELECT sum(noise) FROM @")
    assert .3 < column / os.path.getsize("t.qres") < .6
    assert compare(connection, "SELECT count(*) FROM @") < column / 5
    for where in [
            "id = 5", "9 > id", "id < 2.5", "id < 1e2", "id BETWEEN 20000 AND 20009",
            "id IN (1, 3, 5, 7, 11, 13, 17)", "id < 9 OR id > 196600", "level < 2.5",
            "level < 2.5e0", "level IS NULL", "flag", "flag IS TRUE", "flag OR id = 99",
            "NOT (level IS NOT NULL AND id > 3)",
            "id BETWEEN 1 AND 5 OR id BETWEEN 99000 AND 99005",
            "time < TIMESTAMPTZ '2024-01-02'", "date_trunc('day', time) = '2024-02-01'",
            *(f"{name}{test} '2024-01-03'" for name in ("time", "ns", "zoned")
              for test in (" <", " < DATE", " <= TIMESTAMP", "::DATE ="))]:
        size = compare(connection, f"SELECT sum(noise) FROM @ WHERE {where}")
        assert size < column / 3, (where, size, column)
    before = bytes_read()
    assert rows(connection, "SELECT count(noise) FROM 't.qres' WHERE id < ?", 4) == [
        (4,)]
    assert bytes_read() - before < column / 3


def test_aggregates_from_statistics(directory):
    connection = connect(directory)
    write_sensors(8)
    column = compare(connection, "SELECT sum(noise) FROM @")
    assert compare_aggregates(connection, "'t.qres'", "'noise'") < column / 8
    compare_aggregates(connection, "'t.qres', time='time', stop='2020-01-01'")
    period = "'t.qres', time='time', start='2024-01-03'"
    for name in "min", "max":
        assert compare(
            connection, f"SELECT {name}(noise), {name}(id) FROM read_qres({period}@)",
            f", aggregate='{name}'", "") < column / 2
    assert not rows(
        connection, "FROM read_qres('t.qres', aggregate='max') WHERE id < 9")
    walk = np.random.default_rng(0).normal(size=70000).cumsum()
    qres.write("lossy.qres", {"v": walk}, max_error=.3, level="fast")
    compress("ulps", "v\n" + "\n".join(map(str, (walk.round(2) + .1).tolist())))
    for stem in "lossy", "ulps":
        compare_aggregates(connection, f"'{stem}.qres'")


def test_pruning_of_a_text_table(directory):
    connection = connect(directory)
    noise = np.random.default_rng(0).integers(1 << 40, size=40000).tolist()
    compress("t", "time,noise\n" + "".join(f"2024-01-0{day} 12:00:00,{value + day}\n"
                                           for day in range(1, 7) for value in noise))
    full, part = (compare(connection, f"SELECT sum(noise) FROM @ WHERE {where}",
                          theirs="'t.csv'")
                  for where in ("time < now()", "time >= '2024-01-06'"))
    assert part < full / 2, (part, full)


def test_order_and_shared_scans(directory):
    connection = connect(directory, threads=2)
    write_sensors(6)
    ranges = " OR ".join(f"id BETWEEN {i}000 AND {i}002" for i in range(70))
    for query in [
            "SELECT id FROM @",
            "SELECT t.id FROM @ WHERE id > 20000 LIMIT 5 OFFSET 3e4",
            f"SELECT id FROM @ WHERE {ranges}",
            "SELECT id FROM @ WHERE " + " AND ".join(
                f"(id > {i} OR level <> {i})" for i in range(200)) + " LIMIT 9",
            "SELECT (SELECT sum(id) FROM @ WHERE id < 9), (SELECT sum(id) FROM @)",
            "SELECT count(*) FROM @ a LEFT JOIN @ b ON a.id = b.id AND b.id < 9",
            *(f"WITH c AS {how} (SELECT id FROM @) FROM c WHERE id < 3 "
              "UNION ALL FROM c WHERE id > 98300 ORDER BY id"
              for how in ("", "MATERIALIZED", "NOT MATERIALIZED"))]:
        compare(connection, query)


def test_collation_and_calendar(directory):
    connection = connect(directory, default_collation="nocase")
    write_both("t", pa.table({"s": ["a", "A", "B", "z"],
                              "time": np.arange(4).astype("M8[s]")}))
    connection.execute("SET Calendar = 'buddhist'")
    for where in ["s = 'a'", "s IN ('a', 'b', 'c', 'd', 'e', 'f', 'g')",
                  "s BETWEEN 'a' AND 'c'",
                  "time = TIMESTAMP '1970-01-01'::TIMESTAMPTZ"]:
        compare(connection, f"SELECT s FROM @ WHERE {where}")


def test_unusual_tables(directory):
    connection = connect(directory)
    qres.write("t.qres", pd.DataFrame({"a": [1.5, np.nan], "A": ["x", None]}))
    assert rows(connection, "SELECT a, a_1 FROM 't.qres'") == [(1.5, "x"), (None, None)]
    write_both("t", pa.table({"a": pa.array([], pa.int8())}))
    compare(connection, "SELECT count(*), typeof(max(a)) FROM @")
    compare_aggregates(connection, "'t.qres'")
    Path("t.qres").write_bytes(qres.compress(np.array([3, 4], "i2")))
    assert rows(connection, "FROM 't.qres'") == [(3,), (4,)]
    qres.write("t.qres", pa.table({"s": pa.array([b"\xff"]).view(pa.string())}))
    with raises(duckdb.InvalidInputException, 't.qres: column "s" .* UTF-8'):
        rows(connection, "FROM 't.qres'")


def test_text_timestamps_keep_their_digits(directory):
    connection = connect(directory)
    connection.execute("SET TimeZone = 'UTC'")
    query = "SELECT typeof(max(t)), max(t)::VARCHAR FROM read_qres"
    for stem, tail, kind, shown in [
            ("a", ".000001", "TIMESTAMP", ".000001"),
            ("b", ".000001001", "TIMESTAMP_NS", ".000001001"),
            ("c", "Z", "TIMESTAMP WITH TIME ZONE", "+00")]:
        compress(stem, "t,v\n" + f"2024-01-01T00:00:00{tail},1\n" * 3)
        assert rows(connection, f"{query}('{stem}.qres')") == [
            (kind, f"2024-01-01 00:00:00{shown}")]
    with raises(duckdb.InvalidInputException, 'b.qres: column "t".*nanoseconds=true'):
        rows(connection, f"{query}('[ab].qres')")
    assert rows(connection, f"{query}('[ab].qres', nanoseconds=true)") == rows(
        connection, f"{query}('b.qres')")


def test_arguments(directory):
    connection = connect(directory)
    for stem in "ab":
        compress(stem, "sent,seen,v\n" + "".join(
            f"2020-01-01,0{day}/02/2024,{day}\n" for day in range(1, 6)))
    assert rows(connection, """SELECT filename, v FROM read_qres(['b.qres', 'a.qres'],
        filename=true, time='seen', time_format='%d/%m/%Y', start=DATE '2024-02-02',
        stop=TIMESTAMPTZ '2024-02-03 00:00:00Z')""") == [("b.qres", 2), ("a.qres", 2)]
    assert rows(connection, "SELECT filename FROM read_qres('.', filename=true) "
                "WHERE filename > './b'") == [("./b.qres",)] * 5
    if os.name == "nt":  # DuckDB does not see changes to the environment
        connection.execute(f"SET home_directory = '{directory}'")
    with mock.patch.dict(os.environ, HOME=str(directory)):
        for path in "~/a.qres", (directory / "a.qres").as_uri():
            assert rows(connection, f"SELECT sum(v) FROM '{path}'") == [(15,)]
    for arguments, message in [
            ("'no.qres'", "no.qres: .*No such file"), ("'no*.qres'", "no matching"),
            ("'memory://a.qres'", "no matching|URLs work only"), ("''", "empty"),
            ("'a.qres', start='soon'", "soon"), ("'a.qres', time='when'", "when"),
            ("'a.qres', prior='no.qprior'", "No such file"),
            ("'a.qres', aggregate='avg'", "expected 'min'"),
            *((bad, "expected a path") for bad in ("NULL", "[]", "[NULL]", "3"))]:
        with raises(duckdb.Error, message):
            rows(connection, f"FROM read_qres({arguments})")


def test_path_settings(directory):
    connection = connect(directory)
    qres.write("a.qres", {"v": np.array([1])})
    connection.execute(f"SET home_directory = '{directory}'")
    assert rows(connection, "FROM '~/a.qres'") == [(1,)]
    with raises(duckdb.Error, "NUL"):
        rows(connection, "FROM read_qres('a.qres' || chr(0))")


def test_dataset_arguments(directory):
    connection = connect(directory, enable_external_access=True)
    for site in "ab":
        os.makedirs(f"h/site={site}")
    qres.write("h/site=a/p.qres", {"v": np.array([1, 2])})
    Path("h/site=b/p.csv").write_text("v\n3\n")
    for arguments, expected in [
            ("'h'", [(1, "a"), (2, "a"), (3, "b")]),
            ("'h', hive_partitioning=false, filename=false", [(1,), (2,), (3,)]),
            ("'h/site=b/p.csv'", [(3,)]),
            ("'h/site=b/p.csv', column_types='v=text'", [("3",)]),
            ("'h/site=b/p.csv', hive_partitioning=true", [(3, "b")])]:
        assert rows(connection, f"FROM read_qres({arguments})") == expected
    assert rows(connection, "SELECT origin FROM read_qres('h', filename='origin') "
                "WHERE site = 'a'") == [("h/site=a/p.qres",)] * 2
    with raises(duckdb.Error, "site"):
        rows(connection, "FROM read_qres('h', filename='site')")
    Path("cut.qres").write_bytes(Path("h/site=a/p.qres").read_bytes()[:-5])
    with raises(duckdb.Error, "truncated file.*partial"):
        rows(connection, "FROM 'cut.qres'")
    with noticed("cut.qres"):
        assert rows(connection, "FROM read_qres('cut.qres', partial=true)") == [
            (1,), (2,)]


def test_prepared_statements_see_new_rows(directory):
    connection = connect(directory)
    qres.write("t.qres", {"v": np.arange(5)})
    connection.execute("PREPARE total AS SELECT sum(v) FROM 't.qres' WHERE v > 2; "
                       "PREPARE one AS FROM 't.qres' WHERE v = $1")
    assert rows(connection, "EXECUTE total") == [(7,)]
    qres.append("t.qres", {"v": np.array([10])})
    assert rows(connection, "EXECUTE total") == [(17,)]
    for value in 1, 10:
        assert rows(connection, f"EXECUTE one({value})") == [(value,)]


def test_prepared_statements_notice_new_types(directory):
    connection = connect(directory)
    qres.write("t.qres", {"v": np.arange(5)})
    connection.execute("PREPARE total AS SELECT sum(v) FROM 't.qres'")
    assert rows(connection, "EXECUTE total") == [(10,)]
    qres.write("t.qres", {"v": np.arange(5, dtype="i1")})
    with raises(duckdb.InvalidInputException, "prepare the statement again"):
        rows(connection, "EXECUTE total")


def test_cancelling_a_search_without_matches(directory):
    connection = connect(directory, threads=1)
    write_sensors()
    query = "SELECT count(*) FROM @ WHERE even = 1000000000001"
    total = 2000 * compare(connection, query)
    before = bytes_read()
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(rows, connection, query.replace("@", "read_qres(?)"),
                             ["t.qres"] * 2000)
        while not result.done() and bytes_read() - before < total / 10:
            time.sleep(.001)
        connection.interrupt()
        interrupted = bytes_read()
    assert isinstance(result.exception(), duckdb.InterruptException)
    assert bytes_read() - interrupted < total * .6


def test_warnings(directory):
    connection = connect(directory)
    lines = [f"{i},{i}.5\n" for i in range(500)]
    compress("t", "".join(["id,v\n", *lines, "1,2,3,4\n7,jam\n", *lines]))
    table = "FROM read_qres('t.qres', partial=true)"
    assert rows(connection, f"SELECT count(*), count(v) {table}") == [(1001, 1000)]
    messages = str(rows(connection, "SELECT message FROM duckdb_logs"))
    assert "1 malformed row" in messages, messages
    connection.execute("SET warnings_as_errors = true")
    with raises(duckdb.InvalidInputException, "t.qres"):
        rows(connection, table)


def test_damaged_page(directory):
    connection = connect(directory)
    write_sensors(1)
    data = bytearray(Path("t.qres").read_bytes())
    data[len(data) // 4] ^= 1
    Path("t.qres").write_bytes(data)
    with raises(duckdb.IOException, "t.qres: .*noise"):
        rows(connection, "SELECT sum(noise) FROM 't.qres'")
    with raises(duckdb.IOException, "t.qres: .*noise"):
        rows(connection, "SELECT noise FROM read_qres('t.qres', aggregate='max', "
             "time='time', start='2024-01-02')")
    compare(connection, "SELECT sum(id) FROM @")


@posix_only("RLIMIT_NOFILE")
def test_many_files_with_few_descriptors(directory):
    connection = connect(directory, threads=2)
    for number in range(300):
        qres.write(f"{number:03}.qres", {"v": np.array([number])}, level="fast")
    import resource

    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE,
                       (len(os.listdir("/proc/self/fd")) + 24, limits[1]))
    try:
        for first in range(0, 300, 60):
            assert rows(connection, f"FROM '*.qres' WHERE v >= {first}") == [
                (number,) for number in range(first, 300)]
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)


def test_access_settings(directory, refusal=duckdb.PermissionException):
    (directory / "open").mkdir()
    for name in "open/a.qres", "b.qres":
        qres.write(directory / name, {"v": np.array([1])})
    connection = connect(directory, lock_configuration=True,
                         enable_external_access=False,
                         allowed_directories=[f"{directory}/open"])
    for path in "open", "open/a.qres", "open/**/*.qres":
        assert rows(connection, "FROM read_qres(?)", path) == [(1,)]
    escape = r"'open\..\*.qres'"
    if os.name == "posix":
        Path("open/link.qres").symlink_to("../b.qres")
        escape = "'open'"
    for arguments in ["'b.qres'", "'no.qres'", "'.'", "'open/../b.qres'", escape,
                      "'open/.*/no.qres'", "'open/a.qres', prior='b.qres'"]:
        with raises(refusal, "disabled by configuration|allowed directories"):
            rows(connection, f"FROM read_qres({arguments})")


def test_urls(directory):
    system = MemoryFileSystem()
    for site, value in ("a", 1), ("b", 2):
        qres.write(f"memory://logs/site={site}/day.qres", {"v": np.array([value])})
    system.pipe({"/logs/_SUCCESS": b"", "/logs/.tmp/a.qres": b"?", "/logs2.qres": b""})
    connection = connect(directory)
    connection.register_filesystem(system)
    for url in "memory://logs", "memory://logs/", "memory://logs/*/*.qres":
        assert rows(connection, "FROM read_qres(?)", url) == [(1, "a"), (2, "b")]
    for i, name in enumerate(["a[1].qres", "a1.qres", "b[x]/a.qres", "bx/a.qres"]):
        qres.write(directory / "one.qres", {"v": np.array([i])})
        system.pipe(f"/brackets/{name}", (directory / "one.qres").read_bytes())
    for name, value in ("a[1].qres", 0), ("a[12].qres", 1), ("b[x]", 2):
        url = f"memory://brackets/{name}"
        assert rows(connection, "FROM read_qres(?)", url) == [(value,)], name
    connection.execute("SET allowed_directories = ['memory://logs/site=b']; "
                       "SET enable_external_access = false")
    assert rows(connection, "FROM 'memory://logs/site=b/day.qres'") == [(2,)]
    for url in "", "/*/*.qres", "/site=a/day.qres", "/site=b/../site=a/day.qres":
        with raises(duckdb.PermissionException, "disabled by configuration"):
            rows(connection, "FROM read_qres(?)", f"memory://logs{url}")


def test_database_file(directory):
    os.chdir(directory)
    qres.write("t.qres", {"v": np.array([1])})
    with qres.connect_duckdb(directory / "a.db", config=OFFLINE) as connection:
        connection.execute("CREATE VIEW t AS FROM 't.qres'")
    config = {**OFFLINE, "allowed_paths": ["t.qres"], "enable_external_access": False}
    with qres.connect_duckdb("a.db", read_only=True, config=config) as connection:
        assert rows(connection, "FROM t") == [(1,)]
        with raises(duckdb.Error, "read-only"):
            connection.execute("DROP VIEW t")
    pair = [qres.connect_duckdb("a.db", config=OFFLINE) for _ in range(2)]
    assert [rows(connection, "FROM t") for connection in pair] == [[(1,)]] * 2
    setting = "SELECT current_setting('allow_unsigned_extensions')"
    assert [rows(connection, setting) for connection in pair] == [[(False,)]] * 2
    assert rows(qres.connect_duckdb(config=UNSIGNED), setting) == [(True,)]


def test_choice_of_the_interface(directory):
    version = duckdb.__version__
    with (mock.patch.object(duckdb, "__version__", "1.3.2"),
          raises(ImportError, "1.4 or later, but 1.3.2 is installed")):
        connect(directory)
    assert qres.duckdb_extension(f"v{version} (name) 0abc") == qres.duckdb_extension()
    qres.write("t.qres", {"v": np.array([1])})
    for future in "99.0.0", f"{version}0", f"{version}.dev1":
        with mock.patch.object(duckdb, "__version__", future):
            connection = connect(directory)
        assert rows(connection, "FROM 't.qres'") == [(1,)]
        with unchanged(directory), raises(duckdb.Error, "qres.write"):
            connection.execute("COPY (SELECT 2) TO 't.qres'")
    other = directory / "qres.duckdb_extension"
    other.write_bytes(qres.duckdb_extension().read_bytes().replace(
        f"v{version}".encode(), b"v" + b"9" * len(version)))
    with raises(duckdb.Error, "built specifically for DuckDB version"):
        duckdb.connect(config=UNSIGNED).load_extension(str(other))


def test_both_builds_load_and_hide_the_library(directory):
    os.chdir(directory)
    qres.write("t.qres", {"v": np.array([1])})
    wheel = qres.duckdb_extension()
    built = Path(sys.argv[2]).with_name(wheel.name)  # Windows has only the wheel's
    for path in [wheel] if os.name == "nt" else [wheel, built]:
        connection = duckdb.connect(config=UNSIGNED)
        connection.load_extension(str(path))
        assert rows(connection, "FROM 't.qres'") == [(1,)]
        assert not hasattr(ctypes.CDLL(str(path)), "qres_scan_open")


if __name__ == "__main__":
    sys.exit(run_module(globals()))
