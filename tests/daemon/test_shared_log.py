#!/usr/bin/env python3
"""test_shared_log.py: all streams of qresd share one write-ahead log.

Usage: test_shared_log.py BUILD [CASE...]. Prints TAP.
"""

import fcntl
import os
import resource
import select
import subprocess
import sys

from harness import BUILD, NOON, clock, main, read_response, run_program, send_request

HOUR = "2026-03-01T00"


def send(node, process, text, rows):
    process.write(text)
    node.wait_for(lambda: node.has_safe("x", rows))


def log_rows(node):
    """Leaves the first of four rows in the tail and three in a commit each."""
    process = node.start("--stdin", "x", "--sync", "10ms")
    rows = [f"{HOUR}:00:0{i}Z,{7000 + i}" for i in range(4)]
    for i, row in enumerate(rows):
        send(node, process, "time,v\n" * (i == 0) + row + "\n", i + 1)
    assert ",7001" not in (node.state / "archive/x/2026-03-01.qres-tail").read_text()
    return process, ["time,v", *rows]


def crash_with_logged_rows(node):
    process, rows = log_rows(node)
    node.crash(process)
    return rows


def qres(*words, **options):
    return run_program("qres", *words, check=True, **options).stdout.splitlines()


def file_commands_include_logged_rows(node):
    rows = crash_with_logged_rows(node)
    day = node.state / "archive/x/2026-03-01.qres"
    assert node.query("x") == rows
    assert qres("cat", day) == rows
    assert qres("cat", day.name, cwd=day.parent) == rows
    rows.append(f"{HOUR}:00:09Z,9")
    (node.folder / "more.csv").write_text(f"time,v\n{rows[-1]}\n")
    qres("append", day, node.folder / "more.csv")
    assert node.query("x") == rows
    assert node.record("") == 0
    assert node.query("x") == rows
    assert not list(node.state.glob("wal/[!9]*"))


def damage_is_reported_and_later_rows_survive(node):
    rows = crash_with_logged_rows(node)
    log = node.state / "wal/0.wal"
    log.write_bytes(log.read_bytes().replace(b",7002", b",7992"))
    del rows[3]
    query = ("query", "--state", node.state)
    for words in ((*query, "x"), (*query, "--influxql", "SELECT v FROM x"),
                  ("cat", node.state / "archive/x")):
        done = node.qres(*words)
        assert done.returncode == 4 and "wal/0.wal: rows of" in done.stderr, done
    assert node.record("") == 0
    assert "wal/0.wal is damaged" in node.said, node.said
    assert [path.name for path in log.parent.glob("[!9]*")] == ["0.wal.damaged"]
    qres("check", "--state", node.state, "--accept-loss")
    assert node.query("x") == rows


def rows_survive_a_deleted_log_and_a_moved_stream(node):
    process, rows = log_rows(node)
    (node.state / "wal/0.wal").unlink()
    rows.append(f"{HOUR}:00:09Z,9")
    send(node, process, rows[-1] + "\n", 5)
    (node.state / "archive/x").rename(node.state / "archive/y")
    assert node.end(process) == 0
    assert node.query("y") == rows


def two_open_days_survive_a_deleted_log(node):
    """Text has no hourly summary, whose commit would notice the deletion."""
    process = node.start("--stdin", "x", "--sync", "10ms")
    for i, day in enumerate("2221"):
        send(node, process, f'{{"time":"2026-03-0{day}T00:00:0{i}Z","s":"a"}}\n', i + 1)
    (node.state / "wal/0.wal").unlink()
    assert node.end(process) == 0
    assert len(node.query("x")) == 1 + 4


def rows_survive_a_moved_state_directory(node):
    process, rows = log_rows(node)
    node.state = node.state.rename(node.folder / "moved")
    assert node.end(process) == 0
    assert node.query("x") == rows


def rows_after_a_truncated_log_are_kept(node):
    process, rows = log_rows(node)
    for i, size in enumerate((0, 4096)):
        os.truncate(max(node.state.glob("wal/*.wal"), key=os.path.getsize), size)
        for count in (5 + 2 * i, 6 + 2 * i):
            rows.append(f"{HOUR}:00:0{count}Z,{count}")
            send(node, process, rows[-1] + "\n", count)
        qres("check", "--state", node.state, "--accept-loss")
        assert node.query("x")[-2:] == rows[-2:]
    assert node.end(process) == 0
    assert node.said.count("moved or damaged") == 2, node.said


def rows_are_synced_while_compression_fails(node):
    process = node.start("--stdin", "x", "--sync", "10ms")
    rows = [f"{HOUR}:{i // 60:02}:{i % 60:02}Z,{i}\n" for i in range(1900)]
    send(node, process, "time,v\n" + "".join(rows[:600]), 600)
    day = node.state / "archive/x/2026-03-01.qres"
    node.wait_for(day.exists)
    with day.open("r+") as file:
        fcntl.lockf(file, fcntl.LOCK_EX)
        process.write("".join(rows[600:1800]))
        node.hear(process, "locked by another append")
        send(node, process, "".join(rows[1800:]), 1900)
    node.hear(process, "writing resumed")
    assert node.end(process) == 0
    assert node.query("x")[1:] == "".join(rows).split()


def lock_day(node):
    """Takes compaction's lock of a day of x. Closing the result releases it."""
    (node.state / "archive/x").mkdir(parents=True)
    tail = (node.state / "archive/x/2026-03-01.qres-tail").open("w")
    fcntl.flock(tail, fcntl.LOCK_EX)
    return tail


def post(node, stream, value):
    return send_request(node.port, "POST", f"/api/v1/streams/{stream}/samples",
                        f"time,v\n{HOUR}:00:0{value}Z,{value}\n",
                        {"Content-Type": "text/csv"})


def rows_read(node):
    return {each["name"]: each["rows_read"] for each in node.status()["streams"]}["x"]


def requests_wait_for_a_locked_day(node):
    waiting = []
    with lock_day(node) as tail:
        process = node.start("--http", "0", "--post", "x", "--post", "y")
        for value in 1, 2:
            waiting.append(post(node, "x", value))
            node.wait_for(lambda: rows_read(node) == len(waiting))
            # By the end of this commit, the writer has met the lock.
            assert read_response(post(node, "y", value)).status == 200
            assert node.request("GET", "/health").status == 200
        assert not select.select([each.sock for each in waiting], [], [], 0)[0]
        os.unlink(tail.name)  # as compaction does
    assert [read_response(each).status for each in waiting] == [200, 200]
    node.shut_down(process)
    assert "writing failed" not in node.said, node.said
    assert node.rows() == node.rows("y") == ["v", "1", "2"]


def a_lasting_lock_is_a_failure(node):
    with lock_day(node):
        process = node.start("--http", "0", "--post", "x", QRES_CLOCK=clock(NOON, 100))
        assert read_response(post(node, "x", 1)).status == 202
        node.hear(process, "file is locked")
        assert node.request("GET", "/health").status == 503
    node.hear(process, "writing resumed")
    node.shut_down(process)
    assert node.rows() == ["v", "1"]


def rows_wait_for_the_sync_interval(node):
    process = node.start("--stdin", "x", "--sync", "60m")
    send(node, process, f"time,v\n{HOUR}:00:00Z,1\n", 1)  # starts the interval
    process.write(f"{HOUR}:00:01Z,2\n")
    node.wait_for(lambda: node.stream_status()["rows_read"] == 2)
    later_s = node.status()["process"]["uptime_s"] + 2.5
    node.wait_for(lambda: node.status()["process"]["uptime_s"] > later_s)
    assert node.stream_status()["rows_safe"] == 1
    assert node.end(process) == 0
    assert node.rows() == ["v", "1", "2"]
    for value in ("0s", "5", "61m", "1.5s"):
        assert node.record("", "--sync", value) == 2
        assert f'invalid sync value "{value}"' in node.said, node.said


def alternating_days_share_their_syncs(node):
    rows = [
        f"2026-03-0{day}T00:{i // 60:02}:{i % 60:02}Z,{i}"
        for i in range(1500)
        for day in (2, 1)
    ]
    (node.folder / "log").write_text("\n".join(["time,v", *rows, ""]))
    process = node.start("--follow", "x=log", preload=node.note_synced())
    node.wait_for(lambda: node.has_safe("x", len(rows)))
    assert len(node.disk.calls()) < len(rows) / 10
    assert node.query("x") == ["time,v", *sorted(rows)]
    node.shut_down(process)


def claimed_stream_fails_alone(node):
    first = node.start("--stdin", "one")
    first.write("a,id=1 v=1i 1772323200000000000\n" * 3)
    node.wait_for(lambda: len(node.query("a")) == 2)
    second = node.start("--stdin", "two")
    second.write("".join(f"{m},id=2 v=2i 1772323201000000000\n" for m in "aab"))
    node.hear(second, "another recorder writes the series")
    node.wait_for(lambda: len(node.query("b")) == 2)
    assert len(node.query("a")) == 2
    first.kill()
    first.finish()
    node.hear(second, "writing resumed")
    assert node.end(second) == 0
    assert node.rows("a") == ["id,v", "1,1", "2,2"]


def a_thousand_streams_start(node):
    """Together they need more files than the usual soft limit allows."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    config = node.folder / "config"
    config.write_text("".join(f"[stream s{i}]\nfollow = log\n" for i in range(1000)))
    (node.folder / "log").write_text("time,v\n")
    process = subprocess.Popen(
        ["sh", "-c", f'ulimit -Sn {min(hard, 1024)}; exec "$@" 2>log.err', "sh"]
        + [BUILD / "qresd", "--state", node.state, "--config", config],
        cwd=node.folder,
    )
    node.started.append(process)
    node.wait_for(lambda: (node.state / "follow/s999.lock").exists())
    node.wait_for(lambda: len(node.status().get("streams", ())) == 1000)
    assert "Too many open files" not in (node.folder / "log.err").read_text()


CASES = (
    file_commands_include_logged_rows,
    damage_is_reported_and_later_rows_survive,
    rows_survive_a_deleted_log_and_a_moved_stream,
    two_open_days_survive_a_deleted_log,
    rows_survive_a_moved_state_directory,
    rows_after_a_truncated_log_are_kept,
    rows_are_synced_while_compression_fails,
    requests_wait_for_a_locked_day,
    a_lasting_lock_is_a_failure,
    rows_wait_for_the_sync_interval,
    alternating_days_share_their_syncs,
    claimed_stream_fails_alone,
    a_thousand_streams_start,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
