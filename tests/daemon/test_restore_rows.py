#!/usr/bin/env python3
"""test_restore_rows.py: `qres restore` of a measurement, database or time range.

Usage: test_restore_rows.py BUILD [STRIDE] [CASE...]. Prints TAP.
"""

import os
import shutil
import sys
import time
from pathlib import Path
from tempfile import gettempdir
from types import SimpleNamespace

from command_faults import sweep
from forward_peers import Mock, forward
from harness import COUNT, DAY_S, clock, main, run_program, stamp
from influx_recorder import Influx, column, segments, table
from influxql_command import QUIET, T0, result, values
from test_influxql_databases import cells, send, write
from test_repeated_rows import expire, put, totals

NOBODY = 65534
CAN_SWITCH_USER = os.getuid() == 0 and all(
    path.stat().st_mode & 1 for path in Path(gettempdir(), "copy").parents
)


def qres(node, command, *words, status=0):
    backup = [] if command == "check" else [node.folder / "backup"]
    done = run_program("qres", command, "--state", node.state, *backup, *words)
    assert done.returncode == status, done
    return done.stderr


def span(first_s, end_s):
    return "--from", stamp(T0 + first_s), "--to", stamp(T0 + end_s)


def table_text(minutes):
    return "".join(f"{stamp(T0 + 60 * i)},{i}.50\n" for i in minutes)


def a_measurement_returns_with_logged_rows(node):
    def lines(first, end):
        fields = f'f=1.5,i={2**62 + 1}i,u={2**63 + 1}u,b=true,s="a \\"b\\""'
        return [rf"m,id=a\ {i % 2} {fields} {T0 + i}" for i in range(first, end)]

    def dump():
        text = "SELECT * FROM m GROUP BY *; SHOW FIELD KEYS; SHOW RETENTION POLICIES"
        return send(server, text, db="d").text

    server = Influx(node, *QUIET)
    cells(server, "CREATE DATABASE d WITH DURATION 5000d NAME p")
    write(server, lines(0, 100), "db=d")
    server.stop()
    server = Influx(node, *QUIET)
    write(server, [*lines(100, 150), "m n=1", "m n=2", f"m n=3 {T0}"], "db=d")
    write(server, [f"m v=1 {T0}", f"o v=1 {T0}"], "db=e")
    before = dump()
    qres(node, "backup")
    cells(server, "DROP DATABASE d; DROP DATABASE e")
    for count in (153, 0):
        assert f"restored {count} row" in qres(node, "restore", "m", "--database", "d")
        assert dump() == before and cells(server, "SHOW DATABASES") == ["d"]
    node.hear(server.process, "policy p on database d with duration 432000000s")
    qres(node, "restore", "m")
    assert cells(server, "SHOW MEASUREMENTS", db="e") == ["m"]
    node.crash(server.process)
    server = Influx(node, *QUIET)
    assert dump() == before
    server.stop()
    qres(node, "check")


def a_range_keeps_newer_values(node):
    for key in ("m,id=a", "o"):
        put(node, 0, range(1, 9), key=key)
    result(node.state, f"DELETE WHERE time = {T0 + 4}s")
    qres(node, "backup")
    result(node.state, f"DELETE WHERE time < {T0 + 8}s")
    put(node, 0, [3, 9], 99)
    qres(node, "restore", *span(2, 6))
    assert column(node, "m", "v") == ["2", "99", "5", "8", "99"]
    assert column(node, "o", "v") == ["2", "3", "5", "8"]


def back_up_on(node, day, *words):
    now = os.environ | {"QRES_CLOCK": clock(int(time.time()) + day * DAY_S)}
    words = ("backup", "--state", node.state, node.folder / "backup", *words)
    done = run_program("qres", *words, env=now)
    assert done.returncode == 0, done


def deleted_rows_stay_for_30_days(node):
    """Each deletion has its own 30 days, also in a table, which has no tombstone."""
    assert node.record("time,v\n" + table_text(range(4)), *QUIET) == 0
    rows, backup = table(node, "x"), node.folder / "backup"
    back_up_on(node, 0)
    for day, minute in (1, 0), (2, 1), (20, 2):
        result(node.state, f"DELETE FROM x WHERE time = {T0 + 60 * minute}s")
        back_up_on(node, day)
    for day, first in (30, 0), (40, 2), (51, 3):
        back_up_on(node, day)
        assert run_program("qres", "check", "--state", backup).returncode == 0
        copy = SimpleNamespace(state=node.folder / str(day))
        done = run_program("qres", "restore", "--state", copy.state, backup)
        assert done.returncode == 0 and not (copy.state / "qres-previous").exists()
        words = ("qres", "restore", "--state", copy.state, backup)
        unnamed = run_program(*words, "--from", "1970-01-01")
        assert ("name a measurement" in unnamed.stderr) == (first != 3), unnamed
        assert table(copy, "x") == rows[3:]
        assert run_program(*words, "x").returncode == 0
        assert table(copy, "x") == rows[first:], day
    assert not (backup / "qres-previous").exists()


def a_dropped_database_stays_until_it_is_discarded(node):
    def has_secret():
        files = (path for path in node.folder.glob("backup/**/*") if path.is_file())
        return any(b"my secret" in path.read_bytes() for path in files)

    server = Influx(node, *QUIET)
    write(server, [f'm s="my secret" {T0}'], "db=d")
    for words, status in ((), 0), (("--discard-previous",), 2):
        qres(node, "backup")
        cells(server, "DROP DATABASE d")
        qres(node, "backup")
        qres(node, "backup", *words)
        assert has_secret() == (not words)
        qres(node, "restore", "--database", "d", status=status)
        assert cells(server, "SELECT s FROM m") == ["my secret"] * (not words)
    server.stop()


def an_interrupted_update_keeps_deleted_rows(node):
    put(node, 0, range(1, 4))
    qres(node, "backup")
    result(node.state, f"DELETE WHERE time = {T0 + 1}s")
    qres(node, "backup")
    result(node.state, "DROP MEASUREMENT m")
    prepared = node.folder / "prepared"
    for name in "state", "backup":
        shutil.copytree(node.folder / name, prepared / name)
    words = ("--state", "state", "backup")
    for done in sweep(prepared, "backup", *words, stride=COUNT or 29):
        for command in ("backup", *words), ("restore", *words, "m"):
            again = run_program("qres", *command, cwd=done.root)
            assert again.returncode == 0, (done, again)
        assert values(done.root / "state", "SELECT sum(v) FROM m") == [[6]], done


def a_table_returns_with_its_summaries(node):
    process = node.start("--stdin", "x", *QUIET, *forward(Mock().url))
    process.write("time,v\n" + table_text([*range(100), 99, *range(100, 200)]))
    node.wait_for(lambda: node.has_safe("x", 201))
    node.wait_for(lambda: list(node.state.glob("forward/*/cursor")))
    rows, hours = table(node, "x"), table(node, "x.hours")
    qres(node, "backup")
    result(node.state, f"DELETE WHERE time >= {T0 + 1800}s")
    assert "twice" in qres(node, "restore", "x", *span(0, 5400))
    assert table(node, "x") == rows[:90]
    assert column(node, "x.hours", "readings") == ["60", "30"]
    for count in (111, 0):
        assert f"restored {count} row" in qres(node, "restore", "x")
    process.write(table_text([300]))
    assert node.end(process) == 0
    assert table(node, "x")[:-1] == rows and table(node, "x.hours")[:3] == hours
    qres(node, "check")


def configured_streams_get_their_series(node):
    path = node.folder / "f.txt"
    line = '{"id":"a","v":%d}\n'
    path.write_text(line % 1)
    (node.folder / "qresd.conf").write_text(
        f"[stream x]\nstdin = yes\nkey = id\n[stream f]\nfollow = {path}\nkey = id\n"
    )
    options = ("--config", str(node.folder / "qresd.conf"), *QUIET)
    process = node.start(*options)
    process.write(line % 1)
    node.wait_for(lambda: table(node, "x") and table(node, "f"))
    qres(node, "backup")
    result(node.state, "DROP SERIES FROM x, f")
    qres(node, "restore", "x")
    assert column(node, "x", "id") == ["a"]
    assert "stop the recorder" in qres(node, "restore", "f", status=2)
    node.shut_down(process)
    qres(node, "restore", "f")
    with path.open("a") as file:
        file.write(line % 2)
    process = node.start(*options)
    node.wait_for(lambda: column(node, "f", "v") == ["1", "2"])
    node.shut_down(process)


def expired_hours_count_once(node):
    for key in ("m,id=a", "m"):
        put(node, 0, range(0, 3 * 3600, 120), 1, key)
    qres(node, "backup")
    (node.folder / "backup").rename(node.folder / "rows")
    expire(node, 0)
    qres(node, "backup")
    result(node.state, "DROP MEASUREMENT m")
    for words, new, old in (span(3600, 7200), 2, 0), ((), 4, 2), ((), 0, 6):
        report = qres(node, "restore", "m", *words)
        assert f"{new} hourly rollup(s); 0 row(s) and {old} rollup(s) were" in report
        assert totals(node) == (30 * (new + old), 30 * (new + old), False)
    shutil.rmtree(node.folder / "backup")
    (node.folder / "rows").rename(node.folder / "backup")
    assert "skipped 180 row" in qres(node, "restore", "m")
    assert totals(node) == (180, 180, False)
    result(node.state, f"DELETE WHERE time < {T0 + 3 * 3600}s")
    qres(node, "restore", "m")
    assert totals(node) == (180, 180, False) and len(table(node, "m")) == 180
    qres(node, "check")


def hours_that_expired_since_the_backup_stay(node):
    seconds = [60 * i for i in range(30) if i not in (7, 8)]
    for key in ("corrected", "grown", "cut", "dropped"):
        put(node, 0, seconds, 1, f"m,id={key}")
    qres(node, "backup")
    put(node, 0, seconds, 2, "m,id=corrected")
    put(node, 0, [3000], 1, "m,id=grown")
    result(node.state, f"DELETE WHERE id = 'cut' AND time = {T0 + 60}s")
    result(node.state, "DROP SERIES WHERE id = 'dropped'")
    expire(node, 0)
    for words, count in (span(60, 120), 1), ((), 28):
        report = qres(node, "restore", "m", "-q", *words)
        assert (
            f"skipped {3 * count} row" in report and "delete the whole hour" in report
        )
        assert totals(node) == (84 + count, 112 + count, False)


def expired_hours_of_a_table_stay(node):
    text = "time,v\n" + table_text(range(120))
    process = node.start("--stdin", "x", *QUIET, QRES_CLOCK=clock(T0 + 7200))
    process.write(text)
    assert node.end(process) == 0
    qres(node, "backup")
    result(node.state, f"DELETE WHERE time >= {T0 + 1800}s")
    expire(node, 0)
    assert "skipped 60 row" in qres(node, "restore", "x")
    assert totals(node, "x") == (90, 5850, False)


def a_saved_rollup_does_not_double_a_newer_one(node):
    for key in ("m,id=a", "m"):
        put(node, 0, [1, 2, 9, 3600, 7201, 7202, 7209], 1, key)
    expire(node, 0)
    qres(node, "backup")
    result(node.state, "DROP MEASUREMENT m")
    put(node, 5, [2, 7202], 100)
    expire(node, 5)
    assert "skipped 0 row(s) and 2 hourly" in qres(node, "restore", "m")
    assert totals(node) == (10, 208, False)


def late_rows_return_beside_their_rollup(node):
    put(node, 0, [1, 2], 1)
    expire(node, 0)
    put(node, 5, [3], 1)
    qres(node, "backup")
    segments(node, "m")[0].write_text("damaged")
    assert "check --repair" in qres(node, "restore", "m", status=4)
    qres(node, "check", "--repair", "--accept-loss")
    assert "skipped" not in qres(node, "restore", "m")
    assert totals(node) == (3, 3, False)


def part_of_a_lost_day_does_not_hide_the_loss(node):
    assert node.record("time,v\n" + table_text(range(120)), *QUIET) == 0
    qres(node, "backup")
    next(node.state.glob("archive/x/*.qres")).unlink()
    qres(node, "restore", "x", *span(0, 3600))
    qres(node, "backup", status=1)
    qres(node, "restore", "x")
    assert len(table(node, "x")) == 120
    qres(node, "check", "--repair", "--accept-loss")
    qres(node, "backup")


def part_of_a_lost_rollup_does_not_hide_the_loss(node):
    put(node, 0, range(0, 7200, 120), 1)
    expire(node, 0)
    qres(node, "backup")
    for words, status in ((), 0), (span(0, 3600), 1):
        shutil.rmtree(node.state / "rollups/m")
        qres(node, "restore", "m", *words)
        qres(node, "backup", status=status)
    qres(node, "restore", "m")
    qres(node, "check", "--repair", "--accept-loss")
    assert totals(node) == (60, 60, False)


def a_restored_table_keeps_older_releases_out(node):
    assert node.record("time,v\n" + table_text([0]), *QUIET) == 0
    qres(node, "backup")
    result(node.state, "DROP MEASUREMENT x")
    guard = node.state / "wal/999999999.wal"
    guard.unlink()
    qres(node, "restore", "x")
    assert guard.exists()


def an_empty_directory_keeps_databases_apart(node):
    server = Influx(node, *QUIET)
    write(server, [f"a v=1 {T0}"])
    write(server, [f"m v=2 {T0}"], "db=d")
    server.stop()
    qres(node, "backup")
    shutil.rmtree(node.state)
    node.state.mkdir()
    qres(node, "restore", *span(0, 1))
    assert column(node, "a", "v") + column(node, "m@d@autogen", "v") == ["1", "2"]


def mistakes_restore_nothing(node):
    for key in "mo":
        put(node, 0, [1], key=key)
    qres(node, "backup")
    damaged = node.folder / "backup" / segments(node, "m")[0].relative_to(node.state)
    damaged.write_text("damaged")
    result(node.state, "DROP SERIES FROM m, o")
    assert "damaged" in qres(node, "restore", "m", status=1)
    assert "no rows match" in qres(node, "restore", "typo", status=1)
    for words in (("--database", "typo"), ("--from", "soon"), span(5, 5), ("-f",)):
        qres(node, "restore", "o", *words, status=2)
    assert not table(node, "m") and not table(node, "o")
    qres(node, "restore", "o")


def root_writes_as_the_owner(node):
    for second in 1, 2:
        put(node, 0, [second])
        qres(node, "backup")
        result(node.state, "DROP MEASUREMENT m")
    (node.folder / "backup").chmod(0o700)
    for path in (node.state, *node.state.rglob("*")):
        os.chown(path, NOBODY, NOBODY)
    assert "restored 2 row" in qres(node, "restore", "m")
    assert column(node, "m", "v") == ["1", "2"]
    assert {path.stat().st_uid for path in node.state.rglob("*")} == {NOBODY}


def an_interrupted_restore_can_be_repeated(node):
    def read(state):
        return result(state, "SELECT v FROM m, x")

    assert node.record("time,v\n" + table_text([0, 0, 1]), *QUIET) == 0
    server = Influx(node, *QUIET)
    write(server, ["m v=1", "m v=1"])
    server.stop()
    before = read(node.state)
    qres(node, "backup")
    result(node.state, "DROP SERIES FROM m, x")
    prepared = shutil.copytree(node.state, node.folder / "prepared/state").parent
    words = ("restore", "--state", "state", node.folder / "backup", "--from", "0")
    for done in sweep(prepared, *words, stride=COUNT or 13):
        if done.status != 0:
            again = run_program("qres", *words, cwd=done.root)
            assert again.returncode == 0, (done, again)
        assert read(done.root / "state") == before, done


if __name__ == "__main__":
    sys.exit(
        main(
            [
                a_measurement_returns_with_logged_rows,
                a_range_keeps_newer_values,
                deleted_rows_stay_for_30_days,
                a_dropped_database_stays_until_it_is_discarded,
                an_interrupted_update_keeps_deleted_rows,
                a_table_returns_with_its_summaries,
                configured_streams_get_their_series,
                expired_hours_count_once,
                hours_that_expired_since_the_backup_stay,
                expired_hours_of_a_table_stay,
                a_saved_rollup_does_not_double_a_newer_one,
                late_rows_return_beside_their_rollup,
                part_of_a_lost_day_does_not_hide_the_loss,
                part_of_a_lost_rollup_does_not_hide_the_loss,
                a_restored_table_keeps_older_releases_out,
                an_empty_directory_keeps_databases_apart,
                mistakes_restore_nothing,
                *([root_writes_as_the_owner] if CAN_SWITCH_USER else []),
                an_interrupted_restore_can_be_repeated,
            ]
        )
    )
