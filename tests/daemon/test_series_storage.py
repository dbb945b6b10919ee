#!/usr/bin/env python3
"""test_series_storage.py: retention and failures of the segments of series.

Usage: test_series_storage.py BUILD [CASE...]. Prints TAP.
"""

import fcntl
import os
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor, wait

from harness import DAY_S, NOON, ROOT, clock, main
from influx_recorder import Influx, column, run_at, segments


def expire_at(node, time_s, *options):
    """Retention skips a stream that compaction has locked, so it runs twice."""
    for _ in range(2):
        run_at(node, time_s, "", *options)


def keep_days_counts_from_arrival(node):
    keep = ("--keep-days", "10")
    late = "".join(f"m,d=a v=1 {month * 31 * DAY_S}\n" for month in range(3))
    run_at(node, NOON, f"{late}m,d=a v=2 {NOON}\nother v=1 {NOON}", *keep)
    run_at(node, NOON + 5 * DAY_S, f"m,d=a v=3 {NOON + 5 * DAY_S}", *keep)
    expire_at(node, NOON + 10 * DAY_S, *keep)
    assert column(node, "m", "v") == ["1", "1", "1", "2", "3"]
    expire_at(node, NOON + 11 * DAY_S, *keep)
    assert column(node, "m", "v") == ["3"] and segments(node, "other") == []
    expire_at(node, NOON + 16 * DAY_S, *keep)
    assert segments(node, "m") == []
    run_at(node, NOON + 16 * DAY_S, f"m,d=a v=4 {NOON}", *keep)
    assert [path.name for path in segments(node, "m")] == [
        "20261220-20261220_5-6_20270105.qres"
    ]


def keep_size_deletes_the_oldest_arrival(node):
    run_at(node, NOON - 2 * DAY_S, f"first v=1 {NOON - 2 * DAY_S}")
    run_at(node, NOON - DAY_S, "second v=1 12")
    run_at(node, NOON, "third v=1 11")
    names = ("first", "second", "third")
    size = sum(segments(node, name)[0].stat().st_size for name in names)
    expire_at(node, NOON, "--keep-size", str(size - 1))
    assert [len(segments(node, name)) for name in names] == [0, 1, 1]
    expire_at(node, NOON, "--keep-size", "1")
    assert [len(segments(node, name)) for name in names] == [0, 0, 1]


def gateway_that_starts_in_1970(node):
    keep = ("--keep-days", "10")
    run_at(node, 600, "m v=1", *keep)
    expire_at(node, NOON, *keep)
    assert column(node, "m", "v") == ["1"]
    expire_at(node, NOON + 11 * DAY_S, *keep)
    assert segments(node, "m") == []


def unreadable_stream_does_not_stop_retention(node):
    run_at(node, NOON, f"m v=1 {NOON}")
    (node.state / "archive/loop").mkdir()
    (node.state / "archive/loop/series").symlink_to("series")
    expire_at(node, NOON + 11 * DAY_S, "--keep-days", "10")
    assert segments(node, "m") == []


def deleted_stream_is_claimed_again(node):
    first = Influx(node)
    assert first.write(f"m v=1 {NOON}").status == 204
    shutil.rmtree(node.state / "archive/m")
    assert first.write(f"m v=2 {NOON + 1}").status == 204
    assert column(node, "m", "v")[-1:] == ["2"]
    second = Influx(node)
    refused = second.ask("POST", "/write?precision=s", f"m v=3 {NOON + 3}")
    assert refused.status == 503 and "another recorder" in refused.text
    assert first.write(f"m v=4 {NOON + 2}").status == 204
    first.stop()
    assert second.write(f"m v=5 {NOON + 4}").status == 204
    second.stop()
    assert column(node, "m", "v")[-4:] == ["2", "4", "3", "5"]


def post(server, text):
    return server.ask("POST", "/write?precision=s", text)


def fill_log(server, first, end):
    """Each request logs 0.3 MB, which merge into one row. None may be refused."""
    for i in range(first, end):
        response = post(server, f'm,d=a v={i},pad="{"x" * 3000}" {NOON + i}\n' * 100)
        assert response.status == 204, response.text


def bulk_writer_waits_while_live_writer_continues(node):
    server = Influx(node)
    fill_log(server, 0, 1)
    with (
        ThreadPoolExecutor() as pool,
        (node.state / "archive/m/series/write.lock").open("a") as lock,
    ):
        fcntl.flock(lock, fcntl.LOCK_EX)  # holds up the checkpoint
        fill_log(server, 1, 11)
        bulk = pool.submit(fill_log, server, 11, 20)
        assert not wait([bulk], timeout=4.5).done
        assert server.write(f"m,d=a v=20 {NOON + 20}").status == 204
    bulk.result()
    assert column(node, "m", "v") == [str(i) for i in range(21)]
    server.stop()


def unwritable_stream_fails_alone(node):
    obstacle = node.state / "archive/bad/series/write.lock"
    obstacle.mkdir(parents=True)  # permissions would not stop root
    for run in range(2):  # the second begins with the logs of a kill
        server = Influx(node)
        assert server.write(f"bad,d=a v={run} {NOON + run}").status == 204
        fill_log(server, 30 * run, 30 * run + 30)
        refused = post(server, f"bad,d=a v=2 {NOON + 2}")
        assert refused.status == 503 and "series of bad" in refused.text, refused.text
        assert column(node, "bad", "v") == ["0", "1"][: run + 1]
        if run == 0:
            node.crash(server.process)
    obstacle.rmdir()
    fill_log(server, 60, 75)
    assert server.write(f"bad,d=a v=2 {NOON + 2}").status == 204
    node.wait_for(lambda: len(list(node.state.glob("wal/[!9]*"))) == 1)
    server.stop()
    assert column(node, "bad", "v") == ["0", "1", "2"]
    assert column(node, "m", "v") == [str(i) for i in range(75)]


def unwritable_table_fails_alone(node):
    server = Influx(node, "--stdin", "bad")
    for i in range(2):  # the second row is only in the log
        server.process.write("v\n" * (i == 0) + f"{i}\n")
        node.wait_for(lambda i=i: node.has_safe("bad", i + 1))
    (tail,) = node.state.glob("archive/bad/*-tail")
    # No truncation: to a running checkpoint, an empty tail cancels the logged rows.
    with tail.open("r+b", buffering=0) as file:
        first = os.pread(file.fileno(), 1, 0)
        os.pwrite(file.fileno(), b"?", 0)  # permissions would not stop root
        fill_log(server, 0, 30)
        assert "cannot checkpoint the write-ahead log: bad/" in node.log, node.log
        os.pwrite(file.fileno(), first, 0)
    assert column(node, "bad", "v") == ["0", "1"]
    server.process.write("2\n")
    node.wait_for(lambda: node.has_safe("bad", 3))
    server.stop()
    assert not list(node.state.glob("wal/[!9]*"))
    assert column(node, "bad", "v") == ["0", "1", "2"]


def retention_waits_for_rows_in_a_kept_log(node):
    """Otherwise each checkpoint stores them again, and rollups count them twice."""
    obstacle = node.state / "archive/bad/series/write.lock"
    obstacle.mkdir(parents=True)
    server = Influx(node, QRES_CLOCK=clock(NOON))
    assert server.write(f"bad,d=a v=1 {NOON}\nm,d=a v=1 {NOON}").status == 204
    node.crash(server.process)
    run_at(node, NOON + 60, "")
    (stored,) = segments(node, "m")
    expire_at(node, NOON + 3 * DAY_S, "--keep-size", "1")
    assert stored.exists()
    obstacle.rmdir()
    expire_at(node, NOON + 3 * DAY_S, "--keep-size", "1")
    assert not segments(node, "m")


def no_write_is_refused_at_100000_series(node):
    server = Influx(node, "--anomaly-sensitivity", "off", "--watch-days", "0")
    fields = ",".join(f"f{i}=1i" for i in range(10))
    for step in range(4):
        text = "".join(f"m,d=x{i}y {fields} {NOON + step}\n" for i in range(10000))
        assert post(server, text).status == 204
    assert (node.state / "wal/0.wal").read_bytes().count(b"d=x77y") == 2
    node.crash(server.process)
    assert len(column(node, "m", "f9")) == 40000


def damaged_definition_loses_no_other_record(node):
    server = Influx(node)
    for i in range(6):
        line = f'm,d=first v={i},pad="{"x" * 5000}" {NOON + i}'
        assert server.write(line).status == 204
    node.crash(server.process)
    log = node.state / "wal/0.wal"
    assert log.read_bytes().count(b"d=first") == 3
    log.write_bytes(log.read_bytes().replace(b"d=first", b"d=wrong", 2))
    Influx(node).stop()
    assert node.qres("check", "--state", node.state, "--accept-loss").returncode == 0
    assert column(node, "m", "d") == ["first"] * 4
    assert column(node, "m", "v") == ["2", "3", "4", "5"]


def old_segments_with_too_many_keys_stay_apart(node):
    """Each is of version 1, and has 10,000 keys of 1,000 bytes."""
    shutil.copytree(ROOT / "tests/daemon/long_keys", node.state / "archive/m/series")
    assert node.end(node.start("--tend", "--keep-days", "9000")) == 0
    assert "not compacted" not in node.said, node.said
    assert len(segments(node, "m")) == 2


CASES = (
    old_segments_with_too_many_keys_stay_apart,
    bulk_writer_waits_while_live_writer_continues,
    unwritable_stream_fails_alone,
    unwritable_table_fails_alone,
    retention_waits_for_rows_in_a_kept_log,
    no_write_is_refused_at_100000_series,
    damaged_definition_loses_no_other_record,
    keep_days_counts_from_arrival,
    keep_size_deletes_the_oldest_arrival,
    gateway_that_starts_in_1970,
    unreadable_stream_does_not_stop_retention,
    deleted_stream_is_claimed_again,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
