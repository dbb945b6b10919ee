#!/usr/bin/env python3
"""test_wear.py: early acknowledgements, shared syncs and recovery while recording.

Usage: test_wear.py BUILD [CASE...]. Prints TAP.
"""

import fcntl
import shutil
import signal
import sys
import time
from urllib.parse import quote

from harness import DAY_S, compile_library, controlled_disk, main, run_program
from influx_recorder import T0, Influx, column, segments

EARLY = ("--acknowledge", "early", "--sync", "60m")
EXT4, FUSE = 0xEF53, 0x65735546


def faulty_disk(node, kind=EXT4):
    """A FaultyDisk that reports this type of file system, wherever the test runs."""
    source = "#include <sys/statfs.h>\n" + "".join(
        f"int f{name}(int fd, struct {name} *out) {{ out->f_type = {kind}; return 0; }}"
        for name in ("statfs", "statfs64")
    )
    return f"{node.note_synced()}:{compile_library(source)}"


def syncs(node, part=""):
    return [c for c in node.disk.calls() if c.startswith("sync") and part in c]


def write(server, value, names=("m",)):
    text = "".join(f"{name},id=a v={value} {T0 + value}\n" for name in names)
    assert server.write(text).status == 204


def statement(server, text):
    return server.ask("POST", "/query?q=" + quote(text)).json()["results"][0]


def post(server, value, name="x"):
    body = f"time,v\n2026-03-01T00:00:0{value}Z,{value}\n"
    path = f"/api/v1/streams/{name}/samples"
    return server.ask("POST", path, body, {"Content-Type": "text/csv"})


def early_writes_share_a_sync(node):
    server = Influx(node, *EARLY, "--post", "x", preload=node.note_synced())
    write(server, 0)
    assert post(server, 0).json() == {"rows": 1, "safe": True}
    before = syncs(node, ".wal")
    for value in range(1, 50):
        write(server, value)
    response = post(server, 1)
    assert (response.status, response.json()) == (202, {"rows": 1, "safe": False})
    assert syncs(node, ".wal") == before
    server.stop()
    node.disk.cut_power()
    assert column(node, "m", "v") == [str(value) for value in range(50)]
    assert column(node, "x", "v") == ["0", "1"]


def a_power_cut_keeps_the_periodic_sync(node):
    server = Influx(node, *EARLY[:2], "--sync", "1s", preload=node.note_synced())
    for value in range(3):
        write(server, value)
    node.wait_for(lambda: node.has_safe("m", 3))
    node.crash(server.process)
    node.disk.cut_power()
    assert column(node, "m", "v") == ["0", "1", "2"]


def early_writes_lengthen_only_the_default_interval(node):
    for words, interval in (((), "1s"), (EARLY[:2], "5s"), (EARLY, "60m")):
        options = ("--state", node.state, "--post", "x", "--http", "8086", *words)
        done = run_program("qresd", "--show", *options, check=True)
        assert f"\nsync = {interval}" in done.stdout, done.stdout


def readers_and_deletions_cover_early_rows(node):
    server = Influx(node, *EARLY)
    write(server, 1)
    write(server, 2)
    assert statement(server, "SELECT sum(v) FROM m")["series"][0]["values"][0][1] == 3
    write(server, 3)
    assert column(node, "m", "v") == ["1", "2", "3"]
    write(server, 4)
    run_program("qres", "backup", "--state", node.state, node.folder / "b", check=True)
    write(server, 5)
    assert "error" not in statement(server, f"DELETE FROM m WHERE time > {T0 + 1}s")
    server.stop()
    assert column(node, "m", "v") == ["1"]
    node.state = node.folder / "b"
    assert column(node, "m", "v") == ["1", "2", "3", "4"]


def continuous_queries_cover_early_rows(node):
    """It starts the recorder's child itself, so that no interval has to pass."""
    server = Influx(node, *EARLY)
    select = "SELECT sum(v) INTO total FROM m GROUP BY time(1d)"
    for text in ("DATABASE d", f"CONTINUOUS QUERY c ON d BEGIN {select} END"):
        assert "error" not in statement(server, "CREATE " + text)
    metric = "\nqres_continuous_queries 1\n"
    node.wait_for(lambda: metric in server.ask("GET", "/metrics").text)
    due_s = (int(time.time()) // DAY_S + 2) * DAY_S
    for value in (1, 2):
        assert server.write(f"m,id=a v={value} {due_s - value}").status == 204
    words = (node.state, f"{due_s}000000000", "0", "1000")
    run_program("qresd", "--continuous-queries", *words, check=True)
    server.stop()
    assert column(node, "total", "sum") == ["3"]


def forwarded_rows_are_durable_before_their_receipt(node):
    server = Influx(node, *EARLY, preload=node.note_synced())
    target = f"http://127.0.0.1:{server.port}"
    for value in (1, 2):
        run_program(
            "qresd",
            *("--state", node.folder / "sender", "--stdin", "in"),
            *("--site", "north", "--forward", target),
            input=f"m,id=a v={value} {T0 + value}000000000\n",
            check=True,
        )
    node.crash(server.process)
    node.disk.cut_power()
    assert column(node, "m", "v") == ["1", "2"]


def break_disk_after_early_row(node):
    server = Influx(node, *EARLY, *node.restartable(), preload=controlled_disk(node))
    write(server, 1, ("m", "idle"))
    write(server, 2)
    (node.folder / "broken").touch()
    return server


def a_failing_disk_is_reported_and_postpones_a_reload(node):
    server = break_disk_after_early_row(node)
    assert "still waiting for the disk" in str(statement(server, "SELECT v FROM m"))
    for name in ("m", "idle", "new"):
        assert server.ask("POST", "/write", f"{name},id=a v=9").status == 503
    server.process.send_signal(signal.SIGHUP)
    node.hear(server.process, "the reload waits")
    assert "reloading" not in node.heard
    (node.folder / "broken").unlink()
    server.process.wait_for_log("(?s)reloading.*recording to")
    server.stop()
    assert column(node, "m", "v") == ["1", "2"]


def a_backup_without_early_rows_fails(node):
    server = break_disk_after_early_row(node)
    words = ("backup", "--quiet", "--state", node.state, node.folder / "b")
    for more in ((), ("--force",)):
        done = node.qres(*words, *more)
        assert done.returncode == 3 and "acknowledged rows" in done.stderr, done
    assert node.qres("query", "--state", "b", "idle").stdout.endswith(",1\n")
    (node.folder / "broken").unlink()
    node.wait_for(lambda: node.qres(*words).returncode == 0)
    server.stop()
    node.state = node.folder / "b"
    assert column(node, "m", "v") == ["1", "2"]


def a_deletion_without_early_rows_fails(node):
    server = break_disk_after_early_row(node)
    text = "DELETE FROM m; DROP MEASUREMENT idle"
    words = ("query", "--state", node.state, "--influxql", text)
    done = node.qres(*words)
    assert done.returncode == 3 and "repeat the deletion" in done.stderr, done
    assert "series" not in statement(server, "SELECT v FROM idle")
    (node.folder / "broken").unlink()
    node.wait_for(lambda: node.qres(*words).returncode == 0)
    assert statement(server, "SELECT v FROM m") == {"statement_id": 0}
    server.stop()


def a_reload_keeps_unwritten_posts(node):
    server = Influx(node, "--post", "x", preload=controlled_disk(node))
    (node.folder / "broken").touch()
    assert post(server, 1).status == 202
    server.process.send_signal(signal.SIGHUP)
    server.process.wait_for_log("the reload waits|rows lost")
    (node.folder / "broken").unlink()
    server.process.wait_for_log("(?s)reloading.*recording to")
    server.stop()
    assert column(node, "x", "v") == ["1"]


def a_reload_outlasts_a_new_failure(node):
    server = break_disk_after_early_row(node)
    node.reload_by_restart(server.process)
    server.process.wait_for_log("(?s)reloading.*the reload waits")
    (node.folder / "broken").unlink()
    server.process.wait_for_log("(?s)reloading.*recording to")
    server.stop()
    assert column(node, "m", "v") == ["1", "2"]


def a_stop_ends_that_wait_with_an_error(node):
    server = break_disk_after_early_row(node)
    node.reload_by_restart(server.process)
    node.hear(server.process, "the reload waits")
    server.process.terminate()
    assert node.end(server.process) == 3 and "1 rows lost" in node.said, node.said


def crash_with_streams(node, count, tables=()):
    names = [f"m{i}" for i in range(count)]
    server = Influx(node, *(f"--post={name}" for name in tables))
    write(server, 1, names)
    for name in tables:
        assert [post(server, value, name).status for value in (1, 2)] == [200, 200]
    node.crash(server.process)
    return names


def checkpoint(node, preload):
    environment = dict(node.disk.env(), LD_PRELOAD=preload)
    run_program("qresd", "--checkpoint-logs", node.state, env=environment, text=False)


def count_rows(node):
    """The rows of all streams, of which none may be damaged or missing."""
    text = "SELECT v FROM /^[mt][0-9]+$/"
    done = node.qres("query", "--state", node.state, "--influxql", text)
    assert (done.returncode, done.stderr) == (0, ""), done
    return sum("Z," in line for line in done.stdout.splitlines())


def streams_share_the_syncs_of_a_checkpoint(node):
    crash_with_streams(node, 30, [f"t{i}" for i in range(12)])
    checkpoint(node, faulty_disk(node))
    assert len(syncs(node)) <= 10, len(syncs(node))
    node.disk.cut_power(keep_names=True)
    assert not list(node.state.glob("wal/?.wal"))
    assert count_rows(node) == 30 + 2 * 12


def other_file_systems_sync_each_file(node):
    crash_with_streams(node, 8)
    checkpoint(node, faulty_disk(node, FUSE))
    assert not syncs(node, "syncfs") and len(syncs(node, ".qres")) == 8


def a_shared_checkpoint_survives_faults(node):
    """Each sync, and the calls next to it, fails or ends in a power cut."""
    crash_with_streams(node, 8, [f"t{i}" for i in range(8)])
    shutil.rmtree(node.state / "run")
    saved = shutil.copytree(node.state, node.folder / "saved")
    preload = faulty_disk(node)
    checkpoint(node, preload)
    shared = [n for n, call in enumerate(node.disk.calls(), 1) if "syncfs" in call]
    assert len(shared) == 3, node.disk.calls()
    for number in (n + step for n in shared for step in (-1, 0, 2)):
        for fault in ("fail", "crash"):
            shutil.rmtree(node.state)
            shutil.copytree(saved, node.state)
            node.disk.settle()
            node.disk.plan(**{fault: number})
            checkpoint(node, preload)
            if fault == "crash":
                node.disk.cut_power(keep_names=True)
            node.disk.plan()
            checkpoint(node, preload)
            assert not list(node.state.glob("wal/?.wal")), (fault, number)
            # The worst case: of the unsynced changes, only that removal lasts.
            node.disk.cut_power()
            for log in node.state.glob("wal/?.wal"):
                log.unlink()
            assert count_rows(node) == 8 + 2 * 8, (fault, number)


def writes_are_accepted_during_recovery(node):
    """The kill leaves a commit that is readable, but whose sync has failed."""
    names = [f"m{i}" for i in range(8)]
    preload = faulty_disk(node)
    server = Influx(node, preload=preload)
    write(server, 1, names)
    (log,) = node.state.glob("wal/?.wal")
    durable = node.disk.state / f"f{log.stat().st_ino}"
    before = durable.read_bytes()
    write(server, 2, names)
    node.crash(server.process)
    durable.write_bytes(before)
    durable.with_name(f"l{log.stat().st_ino}").write_bytes(b"\1" * len(before))
    locks = [(node.state / f"archive/{n}/series/write.lock").open("w") for n in names]
    try:
        for lock in locks:
            fcntl.flock(lock, fcntl.LOCK_EX)
        server = Influx(node, preload=preload)
        write(server, 3, names)
        assert count_rows(node) == 3 * 8 and not segments(node, "m0")
        node.disk.snapshot(node.folder / "cut")
    finally:
        for lock in locks:
            lock.close()
    node.wait_for(lambda: not log.exists())
    server.stop()
    assert count_rows(node) == 3 * 8
    node.state = node.folder / "cut"
    assert count_rows(node) == 3 * 8


CASES = (
    a_shared_checkpoint_survives_faults,
    a_reload_outlasts_a_new_failure,
    a_stop_ends_that_wait_with_an_error,
    early_writes_share_a_sync,
    early_writes_lengthen_only_the_default_interval,
    a_power_cut_keeps_the_periodic_sync,
    readers_and_deletions_cover_early_rows,
    continuous_queries_cover_early_rows,
    forwarded_rows_are_durable_before_their_receipt,
    a_failing_disk_is_reported_and_postpones_a_reload,
    a_backup_without_early_rows_fails,
    a_deletion_without_early_rows_fails,
    a_reload_keeps_unwritten_posts,
    streams_share_the_syncs_of_a_checkpoint,
    other_file_systems_sync_each_file,
    writes_are_accepted_during_recovery,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
