#!/usr/bin/env python3
"""test_into.py: SELECT INTO and continuous queries, with restarts and faults.

Usage: test_into.py BUILD [SCALE] [CASE...]. Prints TAP. A scale enlarges the copy,
and gives each I/O call every kind of fault.
"""

import json
import re
import shutil
import socket
import struct
import sys
import tarfile
from urllib.parse import urlencode

from command_faults import sweep
from harness import (
    COUNT,
    DAY_S,
    FOREVER,
    HANG_LIMIT_S,
    NOON,
    ROOT,
    clock,
    main,
    run_at,
    run_program,
    wait_until,
)
from influx_recorder import T0, TOKEN, Influx, segments

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
WRITE = "/write?db=d&precision=s"
QUIET = ("--watch-days", "0", "--anomaly-sensitivity", "off")
STRIDE = 3 if COUNT is None else 1
COPY = "SELECT * INTO b FROM a GROUP BY *"
FEW = f'a,k=x v=1,s="t" {T0}\na n=-9007199254740993i {T0 + 500 * DAY_S}'
RUNS = "qres_continuous_query_runs_total"
FAILURES = "qres_continuous_query_failures_total"


def post(server, text, headers=None):
    body = urlencode({"q": text, "db": "d", "epoch": "s"})
    return server.ask("POST", "/query", body, FORM | (headers or {}))


def last_rows(text):
    """The rows of the last statement, or its error."""
    result = json.loads(text)["results"][-1]
    series = result.get("series", [])
    return result.get("error") or [r for s in series for r in s.get("values", [])]


def ask(server, text):
    return last_rows(post(server, text).text)


def words(state, text):
    return "query", "--state", state, "--database", "d", "--json", "--influxql", text


def command(state, text):
    done = run_program("qres", *words(state, text))
    assert done.stdout, done.stderr
    return last_rows(done.stdout)


def start(node, lines="", *options, time_s=None):
    variables = {} if time_s is None else {"QRES_CLOCK": clock(time_s)}
    server = Influx(node, *QUIET, *options, **variables)
    assert not lines or server.write(lines, WRITE).status == 204
    return server


def continuous(name, select, resample=""):
    return f"CREATE CONTINUOUS QUERY {name} ON d {resample} BEGIN {select} END"


def counter(server, name):
    found = re.search(rf"^{name} (\d+)$", server.ask("GET", "/metrics").text, re.M)
    return int(found[1]) if found else 0


def prepare(node):
    """Returns a directory with a copy of the state."""
    shutil.copytree(node.state, node.folder / "prepared/state")
    return node.folder / "prepared"


def a_large_copy_ignores_the_query_limits(node):
    count = 4000 * (COUNT or 1)
    text = "x" * (900 if COUNT is None else 9)  # exceeds the log of a statement
    server = start(node, "", "--max-query-points", "1000")
    for first in range(0, count, 4000):
        lines = (
            f'a,k={i % 7} n={i}i,s="{text}" {T0 + i * 700 * DAY_S // count}'
            for i in range(first, first + 4000)
        )
        assert server.write("\n".join(lines), WRITE).status == 204
    summary = "SELECT count(s), sum(n) FROM {} GROUP BY *"
    expected = command(node.state, summary.format("a"))
    assert ask(server, COPY) == [[0, count]]
    node.crash(server.process)
    rename = "SELECT * INTO c FROM b GROUP BY *; DROP MEASUREMENT b;"
    assert command(node.state, rename + summary.format("c")) == expected
    assert command(node.state, "SHOW MEASUREMENTS") == [["a"], ["c"]]


def rows_reach_the_holder_of_the_claim(node):
    first = start(node, "a v=1,u=18446744073709551615u 1\na v=true 2")
    second = start(node, "b w=2 1")
    expected = [[1, 2**64 - 1, 1, 2], [2, None, True, None]]
    assert ask(first, f"{COPY}; SELECT * FROM b") == expected
    assert command(node.state, "SELECT w * 2 AS w INTO b FROM b")[0][1] == 1
    assert second.write("b w=5 3", WRITE).status == 204
    second.stop()
    assert ask(first, "SELECT w FROM b") == [[1, 4], [3, 5]]
    again = f"{COPY}; DROP MEASUREMENT b; {COPY}; SELECT v FROM b"
    assert ask(first, again) == [[1, 1], [2, True]]
    first.stop()


def changes_require_the_writers_token(node):
    for name in ("w", "r"):
        (node.folder / name).write_text(TOKEN + name)
        (node.folder / name).chmod(0o600)
    server = start(node, "", "--token-file", "w", "--read-token-file", "r")
    for text, status in (
        (COPY, 403),
        (continuous("q", COPY), 403),
        ("DROP CONTINUOUS QUERY q ON d", 403),
        ("SHOW CONTINUOUS QUERIES", 200),
    ):
        assert post(server, text, {"Authorization": f"Token {TOKEN}r"}).status == status
        assert post(server, text, {"Authorization": f"Token {TOKEN}w"}).status == 200


def a_damaged_source_is_not_renamed(node):
    start(node, FEW).stop()
    path = segments(node, "a")[0]
    intact = path.read_bytes()
    rename = f"SELECT * FROM a; {COPY}; DROP MEASUREMENT a"
    for damage in (
        lambda: path.write_bytes(intact[:60] + bytes(4) + intact[64:]),
        path.unlink,
    ):
        damage()
        assert "cannot read all of its source" in command(node.state, rename)
    path.write_bytes(intact)
    assert len(command(node.state, "SELECT * FROM a")) == 2


def rollups_of_expired_rows_are_not_dropped(node):
    run_at(node, T0, "".join(f"a,k=x v=1 {T0 - i}\n" for i in range(100)))
    keep = ("--keep-days", "5", "--keep-hours-days", "100")
    run_at(node, T0 + 3 * DAY_S, "", "--tend", *keep)
    run_at(node, T0 + 9 * DAY_S, "", *keep)
    assert not segments(node, "a")
    assert "was not run" in command(
        node.state, f"CREATE DATABASE d; {COPY}; DROP MEASUREMENT a"
    )
    assert command(node.state, "SELECT count(v) FROM a")[0][1] == 100


def rows_with_equal_times_are_not_dropped(node):
    assert node.record(f"time,v\n{T0},1\n{T0},2\n", *QUIET) == 0
    start(node, f"a,k=x v=1\na,k=x v=2\nc,k=x v=1 {T0}\nc,k=y v=2 {T0}").stop()
    rename = "SELECT * INTO b FROM {0} GROUP BY *; DROP MEASUREMENT {0}"
    for name in "ax":
        assert "equal tags and time" in command(node.state, rename.format(name))
        assert len(command(node.state, f"SELECT v FROM {name}")) == 2
    assert command(node.state, rename.format("c")) == []


def release_0_4_keeps_its_raw_rows(node):
    frozen = ROOT / "tests/compat/released/0.4/stored/recorder/state.tar.gz"
    with tarfile.open(frozen) as archive:
        archive.extractall(node.folder)
    server = start(node, "a v=1 60\na v=3 61")
    assert (
        ask(server, "CREATE RETENTION POLICY p ON d DURATION INF REPLICATION 1") == []
    )
    select = "SELECT sum(v) AS v INTO p.a FROM a GROUP BY time(1m)"
    assert ask(server, select + "; SELECT v FROM p.a") == [[60, 4]]
    assert ask(server, "SELECT v FROM a") == [[60, 1], [61, 3]]


def the_stream_of_a_source_is_no_target(node):
    assert node.record("time,v\n2026-01-01T00:00:00Z,1\n") == 0
    query = ("query", "--state", node.state, "--influxql", "SELECT v INTO x FROM x")
    assert "another source" in run_program("qres", *query).stderr
    start(node, "", "--stdin", "x")
    assert "another source" in run_program("qres", *query).stderr


def malformed_batches_are_refused(node):
    server = start(node, FEW)
    for body in (b"", b"b", b"b\0", b"b\0\0\1\2", b"../b\0\0"):
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(HANG_LIMIT_S)
            client.connect(str(node.state / f"run/.rows-{server.process.pid}"))
            client.sendall(b"r" + struct.pack("<I", len(body)) + body)
            assert client.recv(300).startswith(b"f")
    assert ask(server, COPY) == [[0, 2]]
    server.stop()


def a_copy_survives_each_fault(node):
    start(node, FEW).stop()
    expected = command(node.state, "SELECT * FROM a")
    for run in sweep(prepare(node), *words("state", COPY), stride=STRIDE):
        text = "SELECT * FROM b" if run.status == 0 else f"{COPY}; SELECT * FROM b"
        assert command(run.root / "state", text) == expected, run


def the_recorder_confirms_only_durable_rows(node):
    start(node, FEW).stop()
    expected = command(node.state, "SELECT * FROM a")
    server = Influx(node, *QUIET, preload=node.note_synced())
    for number in range(1, 100):
        text = f"SELECT * INTO b{number} FROM a GROUP BY *"
        node.disk.plan(fail=len(node.disk.calls()) + number, count=FOREVER)
        if ask(server, text) == [[0, 2]]:
            break
    node.disk.snapshot(node.folder / "cut")
    assert number > 1
    assert command(node.folder / "cut", f"SELECT * FROM b{number}") == expected


def definitions_and_runs_survive_each_fault(node):
    server = start(node, f"a v=2 {NOON}", time_s=NOON)
    select = "SELECT sum(v) INTO b FROM a GROUP BY time(1h)"
    assert ask(server, continuous("old", select)) == []
    server.stop()
    prepared = prepare(node)
    text = continuous("new", select) + "; DROP CONTINUOUS QUERY old ON d"
    for run in sweep(prepared, *words("state", text), stride=STRIDE):
        names = [
            row[0] for row in command(run.root / "state", "SHOW CONTINUOUS QUERIES")
        ]
        assert names == ["new"] or (
            run.status and names in (["old"], ["old", "new"])
        ), run
    child = ("--continuous-queries", "state", f"{NOON + 3600}000000000", "0", "1000")
    for run in sweep(prepared, *child, stride=STRIDE, program="qresd"):
        assert run_program("qresd", *child, cwd=run.root).stderr == "", run
        rows = command(run.root / "state", "SELECT * FROM b")
        assert rows == [["2026-12-20T12:00:00Z", 2]], run


def run_once(node, time_s):
    """Returns the number of runs after a start at that time, and the rows of b."""
    server = start(node, time_s=time_s)
    wait_until(lambda: counter(server, "qres_continuous_queries"), "the first pass")
    rows = [((t - NOON) // 3600, v) for t, v in ask(server, "SELECT * FROM b")]
    count = counter(server, RUNS)
    server.stop()
    return count, rows


def start_hourly(node, hours):
    lines = "\n".join(f"a v={hour} {NOON + hour * 3600}" for hour in hours)
    server = start(node, lines, time_s=NOON)
    assert "qres_continuous" not in server.ask("GET", "/metrics").text
    select = "SELECT sum(v) INTO b FROM a GROUP BY time(1h) fill(linear)"
    assert ask(server, continuous("q", select)) == []
    server.stop()


def missed_runs_are_made_up_once(node):
    start_hourly(node, (-1, 0, 3, 5))
    servers = [start(node, time_s=NOON + 5 * 3600) for _ in range(2)]
    wait_until(
        lambda: all(counter(s, "qres_continuous_queries") for s in servers), "both"
    )
    assert sum(counter(server, RUNS) for server in servers) == 5
    for server in servers:
        node.crash(server.process)
    assert run_once(node, NOON + 6 * 3600) == (1, [(0, 0), (3, 3), (5, 5)])


def a_wrong_clock_costs_bounded_work(node):
    start_hourly(node, (-1, 0, 1, 2))
    assert run_once(node, DAY_S) == (0, []) and "set the system time" in node.said
    assert run_once(node, NOON - 9 * DAY_S) == (0, []) and "went back" in node.said
    assert run_once(node, NOON + 3600) == (1, [(0, 0)])
    assert run_once(node, NOON + 3650 * DAY_S) == (1001, [(0, 0), (1, 1)])
    assert "skips its runs" in node.said
    assert run_once(node, NOON + 2 * 3600)[0] == 0
    assert run_once(node, NOON + 3 * 3600) == (1, [(0, 0), (1, 1), (2, 2)])


def days_follow_the_local_clock(node):
    midnight = 1792792800  # in Berlin, on the day before that of 25 hours
    lines = "\n".join(f"a v=1 {midnight + hour * 3600}" for hour in range(100))
    server = start(node, lines, time_s=midnight)
    select = "SELECT count(v) / -max(v) * 0.0625 INTO b FROM a GROUP BY time(1d)"
    assert ask(server, continuous("q", f"{select} tz('Europe/Berlin')")) == []
    server.stop()
    _, rows = run_once(node, midnight + 73 * 3600)
    assert [value * -16 for _, value in rows] == [24, 25, 24]


def failures_are_reported(node):
    server = start(node, f"a v=1 {NOON}", time_s=NOON)
    select = "SELECT {}(v) INTO b FROM a GROUP BY time(1h)"
    every = "RESAMPLE EVERY 1s"
    assert (
        "will fail" in post(server, continuous("bad", select.format("no"), every)).text
    )
    assert ask(server, continuous("good", select.format("sum"), every)) == []
    node.hear(
        server.process, "continuous query bad on d failed for 2026-12-20T12:00:00Z"
    )
    wait_until(lambda: counter(server, FAILURES), "the metric")
    wait_until(lambda: ask(server, "SELECT * FROM b") == [[NOON, 1]], "the other query")
    path = node.state / "continuous/queries"
    intact = path.read_bytes()
    path.write_bytes(intact[:-2])
    node.hear(server.process, "queries is damaged")
    assert "is damaged" in ask(server, continuous("more", select.format("max")))
    (node.state / "continuous/runs").write_text("x")
    path.write_bytes(intact)
    node.hear(server.process, "continue from the current time")
    assert (
        ask(server, "DROP DATABASE d; CREATE DATABASE d; SHOW CONTINUOUS QUERIES") == []
    )
    server.stop()


CASES = [
    a_wrong_clock_costs_bounded_work,
    a_large_copy_ignores_the_query_limits,
    failures_are_reported,
    rows_reach_the_holder_of_the_claim,
    changes_require_the_writers_token,
    a_damaged_source_is_not_renamed,
    rollups_of_expired_rows_are_not_dropped,
    rows_with_equal_times_are_not_dropped,
    release_0_4_keeps_its_raw_rows,
    the_stream_of_a_source_is_no_target,
    malformed_batches_are_refused,
    a_copy_survives_each_fault,
    the_recorder_confirms_only_durable_rows,
    definitions_and_runs_survive_each_fault,
    missed_runs_are_made_up_once,
    days_follow_the_local_clock,
]

if __name__ == "__main__":
    sys.exit(main(CASES))
