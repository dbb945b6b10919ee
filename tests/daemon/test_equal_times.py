#!/usr/bin/env python3
"""test_equal_times.py: different readings of one timestamp all stay.

Usage: test_equal_times.py BUILD [CASE...]. Prints TAP.
"""

import sys

from forward_peers import T0, Mock, Site, forward
from harness import DAY_S, ROOT, clock, main, stamp
from influx_recorder import Influx, rollups, segments, table
from influxql_command import QUIET, result

sys.path.insert(0, str(ROOT / "spec/reference"))

from recorded_series import read_stream

KEY = ("--key", "x=id")


def text_of(*rows):
    """Each row is a second, and the cells of `v` and `w`."""
    lines = (f"{stamp(T0 + second)},a,{v},{w}\n" for second, v, w in rows)
    return "time,id,v,w\n" + "".join(lines)


def record(node, *rows, options=()):
    assert node.record(text_of(*rows), *KEY, *QUIET, *options) == 0, node.said


def correct(node, fields, second=0):
    server = Influx(node, *QUIET)
    assert server.write(f"x,id=a {fields} {T0 + second}").status == 204
    server.stop()


def stored(node, stream="x"):
    """The reference decoder must agree."""
    rows = [(row.get("v", ""), row.get("w", "")) for row in table(node, stream)]
    assert rows == [
        tuple(f"{row.fields[f][1]:g}" if f in row.fields else "" for f in (b"v", b"w"))
        for row in read_stream(node.state, stream)
    ], rows
    return rows


def answer(node, text):
    return [row[1:] for row in result(node.state, text)["series"][0]["values"]]


def tend(node):
    process = node.start("--tend", *QUIET, QRES_CLOCK=clock(T0 + 5 * DAY_S))
    assert node.end(process) == 0, node.said


def readings_stay_and_retries_add_nothing(node):
    rows = [(0, 1, 5), (0, 1, 6), (0, 1, 5), (0, "", ""), (1, 2, ""), (1, "", 7)]
    for step in (None, None, tend):
        record(node, *rows)
        step and step(node)
        assert stored(node) == [("1", "5"), ("1", "6"), ("", ""), ("2", "7")]
        assert answer(node, "SELECT count(v), sum(v) FROM x") == [[3, 4]]
        assert answer(node, "SELECT v FROM x") == [[1], [1], [2]]


def posted_readings_stay_in_the_log(node):
    server = Influx(node, "--post", "x", *KEY, *QUIET)
    for value in 1, 2, 1:
        body = f'{{"time":{T0},"id":"a","v":{value}}}'
        headers = {"Content-Type": "application/json"}
        assert server.write(body, "/api/v1/streams/x/samples", headers).status == 200
    node.crash(server.process)
    assert stored(node) == [("1", ""), ("2", "")]


def a_point_leaves_one_value_of_its_fields(node):
    rows = [(0, 1, 5), (0, 2, 6), (0, 3, "")]
    record(node, *rows)
    correct(node, "v=9")
    assert stored(node) == [("9", "5"), ("", "6")]
    record(node, *rows)
    assert stored(node) == [("9", "5"), ("", "6")]
    correct(node, "w=8")
    record(node, (0, 4, 4))
    tend(node)
    assert stored(node) == [("9", "8"), ("4", "4")]


def rollups_of_several_segments_add_up(node):
    """The last segment repeats a reading that the second has corrected."""
    rows = [(second, value, 0) for second in range(200) for value in (1, 2)]
    record(node, *rows)
    correct(node, "v=100", 7)
    record(node, *rows, (7, 1000, 0))
    text = "SELECT count(v), sum(v), count(w) FROM x"
    assert answer(node, text) == [[400, 1697, 400]]
    tend_apart = ("--tend", "--keep-days", "7", "--keep-hours-days", "90", *QUIET)
    for path in segments(node, "x"):  # as if each had arrived on another day
        day = 1 + int(path.name.split("_")[1].split("-")[0]) // 200
        name = stamp(T0 + day * DAY_S)[:10].replace("-", "")
        path.rename(path.with_name(f"{path.name.rsplit('_', 1)[0]}_{name}.qres"))
    process = node.start(*tend_apart, QRES_CLOCK=clock(T0 + 5 * DAY_S))
    assert node.end(process) == 0, node.said
    assert len(rollups(node)) > 1, rollups(node)
    assert answer(node, text) == [[400, 1697, 400]]


def copies_and_restores_keep_them(node):
    record(node, (0, 1, 5), (0, 2, 5), (1, 3, 5))
    wanted = [("1", "5"), ("2", "5"), ("3", "5")]
    for _ in range(2):
        result(node.state, "SELECT * INTO y FROM x GROUP BY *")
        assert stored(node, "y") == wanted
    backup = node.folder / "backup"
    assert node.qres("backup", "--state", node.state, backup).returncode == 0
    result(node.state, "DROP MEASUREMENT x")
    for _ in range(2):
        assert node.qres("restore", "--state", node.state, backup, "x").returncode == 0
        assert stored(node) == wanted


def a_restore_adds_a_deleted_reading_to_another(node):
    backup = node.folder / "backup"
    record(node, (0, 1, 5))
    assert node.qres("backup", "--state", node.state, backup).returncode == 0
    result(node.state, "DELETE FROM x")
    record(node, (0, 5, 1))
    for count in 1, 0:
        done = node.qres("restore", "--state", node.state, backup, "x")
        assert f"restored {count} row(s)" in done.stdout + done.stderr, done
        assert stored(node) == [("5", "1"), ("1", "5")]


def a_receiving_recorder_keeps_them(node):
    central = Site(node, "central").start()
    options = forward(central.url)
    record(node, (0, 1, 5), (0, 2, 5), options=options)
    record(node, (0, 2, 5), (0, 3, 5), options=options)
    assert [row["v"] for row in central.table("x")] == ["1", "2", "3"]
    assert len({row["time"] for row in central.table("x")}) == 1
    server = Influx(node, *QUIET, *options)
    assert server.write(f"x,id=a v=9 {T0}").status == 204
    node.wait_for(lambda: [row["v"] for row in central.table("x")] == ["9", "", ""])
    server.stop()


def a_database_gets_them_a_nanosecond_apart(node):
    target = Mock()
    options = forward(f"{target.url}/write", "--site", "s")
    record(node, (0, 1, ""), (0, 2, ""), (1, 4, ""), options=options)
    record(node, (0, 2, ""), (0, 3, ""), (0, "", 5), options=options)
    start_ns = T0 * 10**9
    assert target.lines == [
        f"x,id=a,site=s {field} {start_ns + step}"
        for field, step in (
            ("v=1", 0), ("v=2", 1), ("v=4", 10**9), ("v=3", 2), ("w=5", 0)
        )
    ], target.lines


CASES = (
    readings_stay_and_retries_add_nothing,
    posted_readings_stay_in_the_log,
    a_point_leaves_one_value_of_its_fields,
    rollups_of_several_segments_add_up,
    copies_and_restores_keep_them,
    a_restore_adds_a_deleted_reading_to_another,
    a_receiving_recorder_keeps_them,
    a_database_gets_them_a_nanosecond_apart,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
