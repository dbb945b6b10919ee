#!/usr/bin/env python3
"""test_delete.py: DELETE, DROP SERIES and DROP MEASUREMENT.

Usage: test_delete.py BUILD [STRIDE] [CASE...]. Prints TAP. With a STRIDE of 1,
every kind of fault hits every I/O call.
"""

import fcntl
import json
import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from command_faults import sweep
from forward_peers import Site, forward
from harness import BUILD, COUNT, DAY_S, ROOT, clock, main, run_program, stamp
from influx_recorder import Influx, column, rollups, run_at, segments, table
from influxql_command import QUIET, T0, command, result, values
from reference_databases import InfluxDB
from test_influxql_databases import cells, send, write
from test_influxql_reference import play

STRIDE = COUNT or 7
PAST_S = int(time.time()) // DAY_S * DAY_S - DAY_S


def run(state, text):
    assert result(state, text) == {"statement_id": 0}


def numbers(state, stream="m"):
    return [row[0] for row in values(state, f"SELECT n FROM {stream}")]


def table_rows(first, end):
    return "".join(f"{stamp(PAST_S + i)},{i}\n" for i in range(first, end))


def between(first_s, last_s):
    return f"time >= {first_s}s AND time <= {last_s}s"


def answers_match_influxdb(node):
    keys = ("", ",id=a", ",id=b,room=x", ",id=c,room=y", r",id=d\,\ e,room=x")
    fill = " | ".join(
        f"{name}{key} n={t}i {t}"
        for name in ("m", "m2", "o")
        for key in keys
        for t in (5, 10, 20, 30)
    )
    look = "SELECT n FROM /./ GROUP BY id, room; SHOW MEASUREMENTS; SHOW SERIES"
    script = [
        ": CREATE DATABASE a; CREATE DATABASE b",
        ": CREATE RETENTION POLICY p ON a DURATION INF REPLICATION 1",
        *(
            f"{target}: write m,id=a n=1i -5 | m,id=a n=2i -1"
            for target in ("db=a", "db=a&rp=p", "db=b")
        ),
        "db=typo: DELETE FROM m",
        "db=a: DELETE WHERE time < -2",
        "db=a: SELECT n FROM m; SELECT n FROM p.m; SELECT n FROM b..m",
        "db=b: DROP DATABASE b; CREATE DATABASE b; SELECT n FROM m",
    ]
    for statement in (
        "DELETE FROM m WHERE time = 20",
        "DELETE FROM m, o WHERE time > 10 AND time <= 30 AND (id = 'a' OR room = 'y')",
        "DELETE WHERE time < 20 AND room != 'x'",
        "DELETE FROM /^m/ WHERE id !~ /a|b/",
        "DELETE FROM m WHERE time > 20 AND time < 10",
        "DELETE FROM m2",
        "DELETE",
        "DROP SERIES FROM m WHERE room = ''",
        "DROP SERIES WHERE 'd, e' = id",
        "DROP SERIES FROM m WHERE id =~ /^[bc]$/ AND room =~ /x/",
        "DROP SERIES FROM m WHERE absent = 'a'",
        "DROP SERIES FROM m WHERE time > 10",
        "DROP SERIES FROM /2/",
        "DROP SERIES",
        "DROP MEASUREMENT /m/",
        "DROP MEASUREMENT absent",
        "DROP MEASUREMENT m",
    ):
        # With a series in several shards, influxd's index is unreliable after a drop.
        name = f"d{len(script)}"
        steps = (f"CREATE DATABASE {name}", f"write {fill}", statement, look)
        script += [f"db={name}: {step}" for step in steps]
    reference = InfluxDB(node.folder / "influxdb", BUILD)
    server = Influx(node, *QUIET)
    with reference.running():
        for previous, line in zip(["", *script], script):
            ours, theirs = play(server, line), play(reference, line)
            assert ours == theirs, f"{previous}\n{line}\n{ours}\n{theirs}"
    server.stop()


def doubtful_statements_delete_nothing(node):
    server = Influx(node, *QUIET)
    for database in "ab":
        write(
            server, ["first n=1 1", 'm,id=a n=1,state="ok",up=true 1'], f"db={database}"
        )
    for condition in (
        "state != 'ok'",
        "up = true",
        "n != 5",
        'id != "a"',
        "id",
        "id > ''",
    ):
        assert '"error"' in send(server, f"DELETE WHERE {condition}", db="a").text, (
            condition
        )
    for text, database in (
        ("DROP MEASUREMENT m", ""),
        ("DROP SERIES FROM /./", "c"),
        ("DELETE FROM b..m", "a"),
    ):
        assert '"error"' in send(server, text, db=database).text, text
    assert (
        send(
            server, "DROP MEASUREMENT m", "GET", {"User-Agent": "Mozilla/5.0"}, db="a"
        ).status
        == 403
    )
    assert cells(server, "SELECT count(n) FROM /./") == [2, 2]
    server.stop()


def emptying_a_database_keeps_shared_streams(node):
    server = Influx(node, *QUIET)
    write(server, ["m,id=a n=1 1", "m n=2 2"])
    for text in (
        "DELETE WHERE time < now()",
        "DROP SERIES FROM /.*/",
        "DELETE WHERE id != 'b'",
    ):
        write(server, ["m n=3 3"], "db=a")
        assert "were skipped" in send(server, text, db="a").text
        assert cells(server, "SELECT n FROM m") == [1, 2]
    assert cells(server, "CREATE DATABASE b; DELETE WHERE time > 0", db="b") == []
    assert cells(server, "DELETE WHERE id = 'a'; SELECT n FROM m", db="b") == [2]
    assert cells(server, "DELETE FROM m; SELECT n FROM m", db="b") == []
    server.stop()


def deletions_outlast_the_query_limit(node):
    server = Influx(node, *QUIET, "--max-query-seconds", "1")
    write(server, ["m n=1 1", "o n=1 1"])
    path = node.state / "deletes/.lock"
    path.parent.mkdir(exist_ok=True)
    with ThreadPoolExecutor() as pool, path.open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)  # as a backup does
        answer = pool.submit(cells, server, "DELETE FROM m; DELETE FROM o")
        time.sleep(1.5)
    assert answer.result() == [] and not numbers(node.state, "m, o")
    server.stop()


def later_rows_stay_and_logged_rows_do_not_return(node):
    server = Influx(node, *QUIET)
    for text in (
        "DELETE FROM m WHERE time = 1s",
        "DROP SERIES WHERE id = 'a'",
        "DROP MEASUREMENT m",
    ):
        write(server, ["m,id=a,site=x old=1 1", "m,id=a n=1,old=1 1"])
        run(node.state, text)
        assert not segments(node, "m") and not table(node, "m")
        for subject in ("MEASUREMENTS", "SERIES", "TAG KEYS", "FIELD KEYS"):
            assert not cells(server, f"SHOW {subject}")
        assert not run_program("qres", "query", "--state", node.state).stdout
        write(server, ["m,id=a n=2 1"])
        node.crash(server.process)
        server = Influx(node, *QUIET)
        assert values(node.state, "SELECT * FROM m") == [["a", 2]]
    server.stop()


def readers_and_writers_continue(node):
    server = Influx(node, *QUIET)

    def drop():
        for i in range(12):
            write(server, [f"m,id=bad n=-1 {i}"])
            run(node.state, "DROP SERIES WHERE id = 'bad'")
            if i % 4 == 0:
                assert (
                    run_program("qresd", "--state", node.state, "--tend").returncode
                    == 0
                )

    with ThreadPoolExecutor() as pool:
        dropping, count = pool.submit(drop), 0
        while not dropping.done():
            write(server, [f"m,id=good n={count} {count}"])
            count += 1
            assert cells(server, "SELECT count(n) FROM m WHERE id = 'good'") == [count]
        dropping.result()
    server.stop()
    assert numbers(node.state) == list(range(count))


def rollups_follow_also_after_expiry(node):
    limits = (*QUIET, "--keep-days", "2", "--keep-hours-days", "90")
    text = "\n".join(
        f"m,id={key} n=1 {T0 + i * 60}" for key in "ab" for i in range(180)
    )
    total = "SELECT sum(n) FROM m"

    def tend():
        assert (
            node.end(node.start("--tend", *limits, QRES_CLOCK=clock(T0 + DAY_S))) == 0
        )
        assert len(rollups(node)) == 1

    run_at(node, T0, text, *QUIET)
    tend()
    run(node.state, f"DELETE WHERE time = {T0 + 60}s")
    assert values(node.state, total) == [[358]] and not rollups(node)
    tend()
    run_at(node, T0 + 9 * DAY_S, "", *limits)
    assert not segments(node, "m")
    assert (
        "whole hour" in command(node.state, f"DELETE WHERE time < {T0 + 4000}s").stderr
    )
    prepared = shutil.copytree(node.state, node.folder / "prepared/state").parent
    hour = f"DELETE WHERE id = 'a' AND time < {T0 + 3600}s"
    for done in sweep(
        prepared, "query", "--state", "state", "--influxql", hour, stride=STRIDE
    ):
        found = values(done.root / "state", total)
        assert found == [[299]] or (done.status != 0 and found == [[358]]), done
    run(node.state, "DROP SERIES WHERE id = 'b'")
    assert values(node.state, total) == [[179]]
    run(node.state, "DELETE WHERE time < now()")
    assert not rollups(node)


def segments_of_release_0_4_shrink(node):
    shutil.copytree(ROOT / "tests/compat/released/0.4/stored/alerts/state", node.state)
    before = table(node, "hall")
    size = sum(path.stat().st_size for path in segments(node, "hall"))
    first, last = before[100]["time"], before[-100]["time"]
    run(node.state, f"DELETE FROM hall WHERE time > '{first}' AND time < '{last}'")
    assert table(node, "hall") == [
        row for row in before if not first < row["time"] < last
    ]
    assert sum(path.stat().st_size for path in segments(node, "hall")) < size


def a_tombstone_hides_rows_until_the_purge(node):
    for month in (0, 1):
        run_at(
            node,
            T0,
            "\n".join(
                f"m,id=a n={i},old=1 {T0 + month * 500 * DAY_S + i}" for i in range(4)
            ),
        )
    path = segments(node, "m")[0]
    intact = path.read_bytes()
    path.write_bytes(intact[:40])
    assert "messages" in result(node.state, f"DELETE WHERE {between(T0 + 1, T0 + 2)}")
    path.unlink()
    node.tend("x", *QUIET)
    path.write_bytes(intact)
    assert numbers(node.state) == [0, 3, 0, 1, 2, 3]
    run_at(node, T0, f"m,id=a n=9 {T0 + 1}")
    for _ in range(2):
        assert column(node, "m", "old")[:3] == ["1", "", "1"]
        assert numbers(node.state) == [0, 9, 3, 0, 1, 2, 3]
        node.tend("x", *QUIET)
        (node.state / "deletes/m").unlink(missing_ok=True)


def deleted_files_are_not_lost_files(node):
    assert node.record("time,n\n" + table_rows(0, 30), *QUIET) == 0
    run_at(node, T0, "\n".join(f"m,id=a n=1 {T0 - i * 500 * DAY_S}" for i in range(3)))
    run(node.state, f"DELETE FROM m WHERE time >= {T0}s")
    assert run_program("qres", "check", "--state", node.state).returncode == 0
    missing, damaged = segments(node, "m")
    missing.unlink()
    damaged.write_text("damaged")
    next(node.state.glob("archive/x/*.qres")).unlink()
    run(node.state, "DROP SERIES FROM m, x")
    done = run_program("qres", "check", "--state", node.state)
    assert done.returncode == 0, done


def dropping_frees_limits(node):
    server = Influx(node, "--max-streams", "1", "--max-series", "2")
    for name in "mmopqm":
        lines = [f"{name},id={key} n=1 1" for key in "abc"]
        write(server, lines[:2], "db=a")
        assert server.write(lines[2], "/write?db=a").status == 400
        assert server.write("other n=1").status == 400
        cells(server, "DROP SERIES WHERE id = 'a'", db="a")
        node.wait_for(lambda: server.metric("qres_series") == 1)
        write(server, lines[1:], "db=a")
        assert cells(server, "SHOW SERIES") == [f"{name},id=b", f"{name},id=c"]
        cells(server, f"DROP MEASUREMENT {name}", db="a")
        node.wait_for(lambda: server.metric("qres_measurement_streams") == 0)
        assert json.loads(server.ask("GET", "/api/status").text)["streams"] == []
    server.stop()
    assert not any(path.stat().st_size for path in node.state.glob("detectors/*"))


def a_dropped_series_leaves_no_names_or_alerts(node):
    now_s = int(time.time())
    run_at(node, now_s, "m,id=a,room=x n=1,old=1 1\nm,id=b n=2 1")
    detectors = node.state / "detectors/m.bin"
    size = detectors.stat().st_size
    (node.state / "alerts").mkdir(exist_ok=True)
    (node.state / "alerts/journal").write_text(
        "".join(
            f"{kind}\t0\t{now_s}\t-\t{now_s}\tm\t{series}\ttext\n"
            for kind, series in (
                ("silent", "{id=a,room=x}"),
                ("still", "old{id=a,room=x}"),
                ("still", "n{id=b}"),
            )
        )
    )
    run(node.state, "DROP SERIES WHERE id = 'a'")
    server = Influx(node)
    node.wait_for(lambda: not list(node.state.glob("dropped/*")))
    alerts = json.loads(server.ask("GET", "/api/v1/alerts?active=yes").text)["alerts"]
    assert [alert["series"] for alert in alerts] == ["n{id=b}"]
    assert cells(server, "SHOW TAG KEYS") == ["id"]
    assert cells(server, "SHOW TAG VALUES WITH KEY = id") == ["b"]
    assert values(node.state, "SELECT * FROM m") == [["b", 2]]
    server.stop()
    assert detectors.stat().st_size == size // 3


def a_followed_table_is_neither_repeated_nor_skipped(node):
    path = node.folder / "x.csv"
    path.write_text("time,n\n" + table_rows(0, 40))
    hub = Site(node, "hub").start()
    edge = Site(node, "edge", "--follow", f"x={path}")
    state = edge.node.state

    def extend(first, end):
        with path.open("a") as file:
            file.write(table_rows(first, end))
        node.wait_for(lambda: end - 1 in numbers(state, "x"))

    edge.start(*forward(hub.url))
    hub.expect(range(40), stream="x")
    edge.wait(backlog=0)
    edge.stop()
    edge.start()
    extend(40, 50)
    edge.put("m,id=a n=1 1\nm,id=b n=2 1")
    cells(edge, f"DELETE FROM x WHERE time < {PAST_S + 5}s; DELETE WHERE id = 'a'")
    extend(50, 55)
    run(state, f"DELETE FROM x WHERE {between(PAST_S + 38, PAST_S + 44)}")
    extend(55, 60)
    edge.kill()
    edge.start(*forward(hub.url))
    extend(60, 62)
    assert numbers(state, "x") == [*range(5, 38), *range(45, 62)]
    assert len(list(state.glob("archive/x/*.qres"))) == 1
    hub.expect([*range(40), *range(45, 62)], stream="x")
    hub.expect([2])
    run(state, "DROP MEASUREMENT x")
    extend(62, 64)
    assert numbers(state, "x") == [62, 63]
    hub.expect([*range(40), *range(45, 64)], stream="x")
    edge.stop()
    hub.stop()


def a_cut_and_a_crash_repeat_no_forwarded_rows(node):
    hub = Site(node, "hub").start()
    edge = Site(node, "edge", "--stdin", "x", *QUIET, *forward(hub.url)).start()
    state = edge.node.state
    edge.process.write("time,n\n" + table_rows(0, 50))
    hub.expect(range(50), stream="x")
    hub.stop()
    edge.process.write(table_rows(50, 60))
    node.wait_for(lambda: 59 in numbers(state, "x"))
    for first, last in ((7, 7), (0, 1), (48, 52), (59, 59)):
        run(state, f"DELETE WHERE {between(PAST_S + first, PAST_S + last)}")
    hub.start()
    for end in (61, 62):
        edge.kill()
        edge.start().process.write("time,n\n" + table_rows(end - 1, end))
        hub.expect([*range(50), *range(53, 59), *range(60, end)], stream="x")
    edge.wait(backlog=0)
    edge.stop()
    hub.stop()


def a_deleted_day_that_returns_is_forwarded(node):
    hub = Site(node, "hub").start()
    copy = node.folder / "copy"

    def record(text, expected):
        assert node.record(text, *QUIET, *forward(hub.url)) == 0
        assert hub.numbers(stream="x") == expected

    def qres(action, *words):
        done = run_program("qres", action, "--state", node.state, *words)
        assert done.returncode == 0, done

    def delete(statement):
        for state in (node.state, hub.node.state):
            assert "error" not in result(state, statement)
        assert "series" not in result(node.state, "SHOW MEASUREMENTS")
        qres("check")

    record("time,n\n" + table_rows(0, 3), [0, 1, 2])
    qres("backup", copy)
    delete(f"DELETE FROM x WHERE {between(PAST_S, PAST_S + 9)}")
    # The correction starts with the same row.
    record("time,n\n" + table_rows(0, 1) + table_rows(5, 900), [0, *range(5, 900)])
    delete("DROP MEASUREMENT x")
    qres("restore", copy, "x")
    record("", [0, 1, 2])
    hub.stop()


def retention_leaves_no_records_of_cuts(node):
    hub = Site(node, "hub").start()
    options = (*QUIET, *forward(hub.url))
    archive = node.state / "archive/x"
    text = f"time,n\n{stamp(PAST_S - DAY_S)},9\n" + table_rows(0, 3)
    assert node.record(text, *options) == 0
    statement = f"DELETE FROM x WHERE time = {PAST_S}s"
    assert "error" not in result(node.state, statement)
    assert node.record("", *options) == 0
    assert len(list(archive.glob("*.cuts"))) == 1
    run_at(node, PAST_S + 9 * DAY_S, "", "--keep-days", "1", *forward(hub.url))
    assert list(archive.glob("*.qres*")) == []
    hub.stop()


def a_split_hour_is_summarised_again(node):
    def text(minutes):
        rows = (
            f"{stamp(PAST_S + 60 * i)},{i},{-9999 if i == 90 else 20.5 + i % 7}\n"
            for i in minutes
        )
        return 'time,n,"a, b"\n' + "".join(rows)

    process = node.start("--stdin", "x", *QUIET)
    process.write(text(range(300)))
    node.wait_for(lambda: node.has_safe("x", 300))
    # No row; one row; parts of two hours; and the hour that is still open.
    for first, last in ((1, 2), (3660, 3660), (170 * 60, 190 * 60), (299 * 60,) * 2):
        run(node.state, f"DELETE WHERE {between(PAST_S + first, PAST_S + last)}")
    assert node.end(process) == 0
    kept = text([*range(61), *range(62, 170), *range(191, 299)])
    assert node.end(node.start("--stdin", "y", *QUIET), kept) == 0
    assert column(node, "x.hours", "readings")[::2] == ["60", "59", "50", "49", "59"]
    assert table(node, "x.hours") == table(node, "y.hours")


def check_faults(node, stream, text, after):
    before = numbers(node.state, stream)
    ignore = shutil.ignore_patterns("run")
    prepared = node.folder / "prepared"
    shutil.copytree(node.state, prepared / "state", ignore=ignore, dirs_exist_ok=True)
    for done in sweep(
        prepared, "query", "--state", "state", "--influxql", text, stride=STRIDE
    ):
        state = done.root / "state"
        found = numbers(state, stream)
        assert found == after or (done.status != 0 and found == before), (found, done)
        if found != after:
            run(state, text)
        assert run_program("qresd", "--state", state, "--tend", *QUIET).returncode == 0
        assert numbers(state, stream) == after, done
        assert after or not list(state.glob(f"archive/{stream}/**/*.qres")), done


def faults_in_series(node):
    run_at(node, T0, f"m,id=a n=0 {T0}\nm,id=b n=1 {T0 + 1}")
    server = Influx(node, *QUIET)
    write(server, [f"m,id=a n=2 {T0}", f"m,id=b n=3 {T0 + 500 * DAY_S}"])
    node.crash(server.process)
    check_faults(node, "m", "DROP SERIES WHERE id = 'a'", [1, 3])
    check_faults(node, "m", "DROP MEASUREMENT m", [])


def faults_in_day_files(node):
    for first, end in ((0, 30), (30, 33)):
        assert node.record("time,n\n" + table_rows(first, end), *QUIET) == 0
    check_faults(
        node, "x", f"DELETE WHERE {between(PAST_S + 2, PAST_S + 31)}", [0, 1, 32]
    )
    check_faults(node, "x", "DROP MEASUREMENT x", [])


if __name__ == "__main__":
    sys.exit(
        main(
            [
                *([answers_match_influxdb] if shutil.which("influxd") else []),
                doubtful_statements_delete_nothing,
                emptying_a_database_keeps_shared_streams,
                deletions_outlast_the_query_limit,
                later_rows_stay_and_logged_rows_do_not_return,
                readers_and_writers_continue,
                rollups_follow_also_after_expiry,
                segments_of_release_0_4_shrink,
                a_tombstone_hides_rows_until_the_purge,
                deleted_files_are_not_lost_files,
                dropping_frees_limits,
                a_dropped_series_leaves_no_names_or_alerts,
                a_followed_table_is_neither_repeated_nor_skipped,
                a_cut_and_a_crash_repeat_no_forwarded_rows,
                a_deleted_day_that_returns_is_forwarded,
                retention_leaves_no_records_of_cuts,
                a_split_hour_is_summarised_again,
                faults_in_series,
                faults_in_day_files,
            ]
        )
    )
