#!/usr/bin/env python3
"""test_check.py: damaged and missing data is reported and repaired.

Usage: test_check.py BUILD [STRIDE] [CASE...]. Prints TAP.
"""

import http.client
import json
import os
import shutil
import sys
from urllib.parse import urlencode

from command_faults import sweep
from harness import COUNT, DAY_S, ROOT, main, run_program, stamp
from harness import run_at as record_at
from influx_recorder import Influx, column, rollups, run_at, segments
from influxql_command import QUIET, T0, command, values

STRIDE = COUNT or 9
ROWS = "SELECT count(v) FROM m"
GROUP = 3000  # rows of a device in a month, which get their own row group
MONTH = 3 * GROUP


def check(state, *options):
    """The kind and file name of each problem."""
    done = run_program("qres", "check", "--state", state, "--json", *options)
    report = json.loads(done.stdout)
    assert done.returncode == (1 if report["problems"] else 0), done
    assert report["good"] == (done.returncode == 0), done
    return sorted((p["kind"], p["file"].split("/")[-1]) for p in report["problems"])


def digest(result):
    """The first value, and the error."""
    assert "messages" not in result, result
    first = result["series"][0]["values"][0][1] if "series" in result else 0
    return first, result.get("error", "")


def count(state, text=ROWS):
    return digest(json.loads(command(state, text, "--json").stdout)["results"][0])


def ask(server, text):
    return server.ask("GET", "/query?" + urlencode({"q": text})).json()["results"]


def health(server):
    answer = server.ask("GET", "/health")
    assert answer.status == 200 and answer.json()["status"] == "ok"
    return {k: n for k, n in answer.json().get("damage", {}).items() if n}


def write(server, first, end, name="m"):
    text = "".join(f"{name},dev=a v={i}i {T0 + i}\n" for i in range(first, end))
    assert server.write(text).status == 204


def store_months(node, months=3):
    """One checkpoint, whose segments all have nearly the same sequences."""
    text = "".join(
        f"m,dev={dev} v={i * i % 1009}i {T0 + 31 * DAY_S * month + i}000000000\n"
        for i in range(GROUP)
        for dev in "abc"
        for month in range(months)
    )
    assert node.end(node.start("--stdin", "gate", *QUIET), text) == 0
    assert len(segments(node, "m")) == months
    return segments(node, "m")


def store_days(node):
    """Three daily files of x, with three row groups of 200 rows each."""
    directory = node.state / "archive/x"
    directory.mkdir(parents=True, exist_ok=True)
    source = node.folder / "day.csv"
    for start in range(T0, T0 + 3 * DAY_S, DAY_S):
        rows = (f"{stamp(start + i)},{i**5 % 999983}\n" for i in range(600))
        source.write_text("time,v\n" + "".join(rows))
        day = directory / f"{stamp(start)[:10]}.qres"
        run_program("qres", "compress", "--group", "200", source, "-o", day, check=True)
    return sorted(directory.glob("*.qres"))


def spoil(path, share=0.5):
    data = bytearray(path.read_bytes())
    data[int((len(data) - 1) * share)] ^= 0x55
    path.write_bytes(data)
    return bytes(data)


def contents(directory):
    return {p: p.read_bytes() for p in directory.rglob("*") if p.is_file()}


def tend(node):
    assert node.end(node.start("--tend", "--keep-days", "9000", *QUIET)) == 0


def damaged_segment_is_reported_and_repaired(node):
    oldest = store_months(node)[0]
    original = spoil(oldest)
    before = contents(node.state)
    assert check(node.state) == [("damaged", oldest.name)]
    assert command(node.state, ROWS).returncode == 4
    assert contents(node.state) == before

    server = Influx(node, *QUIET)
    (result,) = ask(server, f"{ROWS}; {ROWS}")
    assert "series" not in result and oldest.name in result["error"], result
    (tags,) = ask(server, "SHOW TAG VALUES WITH KEY = dev")
    assert len(tags["series"][0]["values"]) == 3, tags
    assert count(node.state, f"{ROWS} WHERE time > '2025-07-01'") == (2 * MONTH, "")
    assert health(server) == {"damaged": 1}
    assert server.metric('qres_damage_reports{kind="damaged"}') == 1
    answer = server.ask("GET", "/api/v1/streams/m/samples")
    assert answer.status == 500 and oldest.name in answer.json()["message"]
    server.stop()
    assert node.said.count(f"warning: archive/m/series/{oldest.name}") == 1, node.said

    server = Influx(node, *QUIET)
    assert health(server) == {"damaged": 1}
    assert check(node.state, "--repair") == [("lost", oldest.name)]
    assert original in contents(node.state / "damage/files").values()
    assert health(server)["lost"] == 1
    reports = (node.state / "damage/reports").read_text()
    assert f"{GROUP} of its {MONTH} rows" in reports
    assert f"{oldest.name}: rows of 2025-06-01 are lost" in count(node.state)[1]
    assert server.ask("GET", "/api/v1/streams/m/samples").status == 500
    assert check(node.state, "--accept-loss") == []
    assert health(server) == {} and count(node.state) == (3 * MONTH - GROUP, "")
    server.stop()


def a_download_that_meets_damage_does_not_end(node):
    """Only the values are damaged, so the earlier days are sent first."""
    rows = (f"{stamp(T0 + 4 * i)},{i**5 % 999983}\n" for i in range(DAY_S // 2))
    assert node.record("time,v\n" + "".join(rows), *QUIET) == 0
    spoil(node.state / "archive/x/2025-06-02.qres", 0.7)
    server = Influx(node, *QUIET)
    try:
        answer = server.ask("GET", "/api/v1/streams/x/samples")
        raise AssertionError(f"the download looks complete: {answer.status}")
    except http.client.IncompleteRead as error:
        assert error.partial.startswith(b"time,v\n2025-06-01")
    (result,) = ask(server, "SELECT v FROM x")
    assert "series" in result and "2025-06-02 are damaged" in result["error"]
    server.stop()
    output = node.folder / "x.csv"
    done = run_program("qres", "query", "--state", node.state, "x", "-o", output)
    assert done.returncode == 4 and not output.exists(), done


def repair_keeps_the_readable_rows(node):
    files = {"m": store_months(node, 2)[0], "x": store_days(node)[1]}
    copy = node.folder / "copy"
    for stream, source in files.items():
        for share in (0, 0.01, 0.2, 0.5, 0.97, 1, "half", "empty"):
            shutil.rmtree(copy, ignore_errors=True)
            shutil.copytree(node.state, copy)
            path = copy / source.relative_to(node.state)
            if isinstance(share, str):
                os.truncate(path, path.stat().st_size // 2 * (share == "half"))
            else:
                spoil(path, share)
            original = path.read_bytes()
            export = ("qres", "query", "--state", copy, stream)
            before = run_program(*export)
            assert check(copy, "--accept-loss") == [], (stream, share)
            done = run_program(*export, check=True)
            readable = count(copy, f"SELECT count(v) FROM {stream}")[0]
            assert readable == done.stdout.count("\n") - 1 >= 1200, (stream, share)
            assert share != 0.5 or readable in (1600, 2 * MONTH - GROUP), readable
            assert done.stderr == "" and done.stdout.startswith(before.stdout)
            assert before.returncode == 4 or readable in (1800, 2 * MONTH), before
            assert original in contents(copy / "damage/files").values()


def any_deleted_file_is_missed(node):
    files = store_months(node)
    assert node.record(f"time,v\n{stamp(T0)},1\n{stamp(T0 + DAY_S)},2\n") == 0
    files.append(node.state / "archive/x/2025-06-01.qres")
    for path in files:
        stream = path.relative_to(node.state).parts[1]
        kept = path.rename(node.folder / "kept")
        assert check(node.state) == [("missing", path.name)]
        rows, error = count(node.state, f"SELECT count(v) FROM {stream}")
        assert rows == 0 and path.name in error
        done = run_program("qres", "query", "--state", node.state, stream)
        assert done.returncode == 4 and path.name in done.stderr
        kept.rename(path)
    assert check(node.state) == []
    shutil.rmtree(node.state / "archive")
    server = Influx(node, *QUIET)
    node.hear(server.process, "the file is missing")
    assert health(server)["missing"] >= len(files)
    assert check(node.state, "--accept-loss") == [] == check(node.state)
    write(server, 0, 1)
    server.stop()
    assert f"_{3 * MONTH}-" in segments(node, "m")[0].name


def compaction_goes_around_a_file_that_can_be_restored(node):
    for i in range(8):
        assert node.record(f"m,dev=a v={i}i {T0 + i}000000000\n", *QUIET) == 0
    files = segments(node, "m")
    backup = {path: path.read_bytes() for path in (files[2], files[5])}
    files[2].unlink()
    spoil(files[5])
    tend(node)
    assert files[2].name in node.said and files[5].name in node.said, node.said
    assert len(segments(node, "m")) == 3 + 1 and "rows of" in count(node.state)[1]
    for path, data in backup.items():
        path.write_bytes(data)
    tend(node)
    assert not (node.state / "damage/reports").exists()
    assert len(segments(node, "m")) == 1 and count(node.state) == (8, "")


def slow_copy_has_a_gap(node):
    """The log has later rows of m, but of `idle` only a checkpointed record."""
    server = Influx(node, *QUIET)
    write(server, 0, 1000)
    write(server, 0, 10, "idle")
    copy = node.folder / "copy"
    shutil.copytree(node.state / "archive", copy / "archive")
    pad = "x" * 50000
    text = "".join(f'big s="{pad}" {T0 + i}\n' for i in range(45))
    assert server.write(text).status == 204
    node.wait_for(lambda: any((node.state / "wal/0.wal").read_bytes()[4108:4116]))
    write(server, 1000, 1005)
    assert check(node.state) == []
    shutil.copytree(node.state / "wal", copy / "wal")
    server.stop()

    node.state = copy
    assert check(copy) == [("lost", "series")] * 3
    assert "archive/m/series: rows of unknown times are lost" in count(copy)[1]
    server = Influx(node, *QUIET)
    assert health(server) == {"lost": 3}
    server.stop()
    assert "archive/idle/series" in node.said, node.said
    assert "1000 rows are missing" in (copy / "damage/reports").read_text()
    assert "archive/m/series" in count(copy)[1]
    assert check(copy, "--accept-loss") == [] and count(copy) == (5, "")


def overwrite(path, start, end):
    with path.open("r+b") as file:
        file.seek(start)
        file.write(bytes(end - start))
    os.utime(path, (1, 1))  # differs even within one tick of the clock


def rows_after_damage_to_the_live_log_are_kept(node):
    faults = {
        "truncated": (lambda log: os.truncate(log, 0), 0),
        "records": (lambda log: overwrite(log, 8192, log.stat().st_size), 0),
        "headers": (lambda log: overwrite(log, 0, 8192), 4000),
        "deleted": (os.unlink, 4000),
        "replaced": (lambda log: os.rename(shutil.copy(log, node.folder), log), 4000),
        "touched": (lambda log: overwrite(log, 0, 0), 4000),
    }
    for name, (damage, kept) in faults.items():
        node.state = node.folder / name
        server = Influx(node, *QUIET)
        for first in range(0, 4000, 1000):  # the key is not defined again
            write(server, first, first + 1000)
        damage(node.state / "wal/0.wal")
        write(server, 4000, 4007)
        assert bool(health(server)) == (kept == 0), name
        node.crash(server.process)
        assert bool(count(node.state)[1]) == (kept == 0), name
        assert check(node.state, "--accept-loss") == [], name
        assert count(node.state) == (kept + 7, ""), name


def idle_recorder_reports_lost_table_rows(node):
    server = Influx(node, "--stdin", "x", "--sync", "10ms")
    for i in range(4):
        server.process.write("time,v\n" * (i == 0) + f"{stamp(T0 + i)},700{i}\n")
        node.wait_for(lambda i=i: node.has_safe("x", i + 1))
    log = node.state / "wal/0.wal"
    at = log.read_bytes().index(b",7002")
    overwrite(log, at, at + 2)
    node.hear(server.process, "the intact rows were recovered")
    assert health(server) == {"lost": 1}
    server.process.write(f"{stamp(T0 + 4)},7004\n")
    node.wait_for(lambda: node.has_safe("x", 5))
    server.stop()
    assert "wal/0.wal" in count(node.state, "SELECT count(v) FROM x")[1]
    assert check(node.state, "--accept-loss") == []
    assert column(node, "x", "v") == ["7000", "7001", "7003", "7004"]


def retention_and_deletes_are_no_loss(node):
    for day in (0, 1, 40):
        time_s = T0 + day * DAY_S
        run_at(node, time_s, f"m v=1 {time_s}\nn v=1 {time_s}", *QUIET)
        rows = "".join(f"{stamp(time_s + i)},1\n" for i in range(30))
        record_at(node, time_s, "time,v\n" + rows, "--keep-days", "9")
    assert check(node.state) == [] and count(node.state) == (1, "")
    server = Influx(node, *QUIET)
    write(server, 0, 5)
    for text in ("DROP MEASUREMENT m", "DELETE FROM n", "DELETE FROM x"):
        values(node.state, text)
        assert check(node.state) == [], text
    write(server, 0, 2)
    node.crash(server.process)
    tend(node)
    assert check(node.state) == [] and count(node.state) == (2, "")
    assert not (node.state / "damage").exists()


def crashes_are_no_loss(node):
    """Recovery, compaction and deletes all change the files of a stream."""
    prepared = node.folder / "prepared"
    node.state = prepared / "state"
    assert node.record(f"time,v\n{stamp(T0)},1\n{stamp(T0 + DAY_S)},2\n") == 0
    run_at(node, T0, f"m v=1 {T0}", *QUIET)
    server = Influx(node, *QUIET)
    write(server, 0, 5)
    node.crash(server.process)
    for program, *words in (
        ("qresd", "--tend", "--keep-days", "9000", *QUIET),
        ("qres", "query", "--influxql", "DELETE WHERE time < '2025-06-02'"),
    ):
        words += ["--state", "state"]
        for run in sweep(prepared, *words, stride=STRIDE, program=program):
            assert check(run.root / "state") == [], run


def released_states_are_intact(node):
    archives = list(ROOT.glob("tests/compat/released/**/archive"))
    assert archives
    for i, archive in enumerate(archives):
        copy = shutil.copytree(archive.parent, node.folder / str(i))
        assert check(copy) == [] == check(copy, "--repair"), archive
    for wrong in (node.folder, node.folder / "none"):
        assert run_program("qres", "check", "--state", wrong).returncode == 3


def backup_is_compared_with_its_list(node):
    days = store_days(node)
    copy = node.folder / "backup"
    run_program("qres", "backup", "--state", node.state, copy, check=True)
    assert check(copy) == []
    (copy / "archive/x" / days[0].name).unlink()
    shutil.copy(days[2], copy / "archive/x" / days[1].name)
    assert check(copy) == [("damaged", days[1].name), ("missing", days[0].name)]
    assert run_program("qres", "check", "--state", copy, "--repair").returncode == 3


def open_day_is_repaired_with_its_tail(node):
    day = store_days(node)[0]
    process = node.start("--stdin", "x", "--sync", "10ms", *QUIET)
    for i in range(4):
        process.write("time,v\n" * (i == 0) + f"{stamp(T0 + 600 + i)},1\n")
        node.wait_for(lambda i=i: node.has_safe("x", i + 1))
        if i == 1:
            spoil(day)
            assert check(node.state, "--repair") == [("lost", day.name)]
    assert node.end(process) == 0
    assert check(node.state, "--accept-loss") == []
    assert len(column(node, "x", "v")) == 1604


def other_files_are_repaired(node):
    server = Influx(node, *QUIET)
    text = "".join(f"m v=1 {T0 + i}\n" for i in range(100))
    assert server.write(text, "/write?db=d&precision=s").status == 204
    server.stop()
    for text in (
        f"DELETE FROM m WHERE time = {T0}s",
        "CREATE CONTINUOUS QUERY q ON d BEGIN"
        " SELECT max(v) INTO n FROM m GROUP BY time(1h) END",
    ):
        assert command(node.state, text, "--database", "d").returncode == 0
    tend(node)
    tail = node.state / "archive/m/2025-06-01.qres-tail"
    tail.write_text("no header line\n" * 9)
    names = ("databases/catalog", "archive/m/owner", "deletes/m", "continuous/queries")
    files = [tail, *rollups(node), *(node.state / name for name in names)]
    originals = {spoil(path) for path in files}
    spoil(node.state / "manifest/series/m")
    assert check(node.state) == sorted(("damaged", path.name) for path in files)
    lost = [("lost", name) for name in (tail.name, "m", "queries")]
    assert check(node.state, "--repair") == lost
    assert originals <= set(contents(node.state / "damage/files").values())
    spoil(node.state / "damage/reports")
    assert ("lost", "reports") in check(node.state)
    assert check(node.state, "--accept-loss") == [] == check(node.state)
    assert len(rollups(node)) == 1 and count(node.state) == (99, "")


def newer_files_are_not_repaired(node):
    store_days(node)
    newer = b"version 2\n6854cec5\n"  # with its checksum
    names = ("databases/catalog", "archive/x/owner", "deletes/x", "continuous/queries")
    files = [node.state / name for name in names]
    for path in files:
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(newer)
    assert check(node.state, "--repair") == sorted(("damaged", p.name) for p in files)
    assert all(path.read_bytes() == newer for path in files)


def interrupted_repair_destroys_and_hides_nothing(node):
    prepared = node.folder / "prepared"
    node.state = prepared / "state"
    server = Influx(node, *QUIET)
    for i in range(3):
        assert server.write(f'w,n={i} v=1,s="row{i}" {T0}').status == 204
    node.crash(server.process)
    log = node.state / "wal/0.wal"
    logged = log.read_bytes().replace(b"row1", b"rowX")
    log.unlink()
    first, second, third = store_months(node)
    day = store_days(node)[0]
    log.write_bytes(logged)
    third.unlink()
    originals = {logged, spoil(first), spoil(second, 0), spoil(day)}
    names = {path.name for path in (log, first, second, third, day)}

    def finish(run):
        state = run.root / "state"
        assert check(state, "--accept-loss") == [], run
        counts = values(state, "SELECT count(v) FROM m, w, x")
        assert counts == [[MONTH - GROUP], [2], [1600]], (counts, run)
        assert originals <= set(contents(state / "damage/files").values()), run
        assert (state / f"archive/m/series/sequence-{3 * MONTH}").exists(), run

    for run in sweep(prepared, "check", "--state", "state", "--repair", stride=STRIDE):
        assert {name for _, name in check(run.root / "state", "--repair")} == names, run
        finish(run)
    check(node.state, "--repair")
    for run in sweep(
        prepared, "check", "--state", "state", "--accept-loss", stride=min(STRIDE, 3)
    ):
        assert run.status != 0 or check(run.root / "state") == [], run
        finish(run)


CASES = (
    interrupted_repair_destroys_and_hides_nothing,
    damaged_segment_is_reported_and_repaired,
    a_download_that_meets_damage_does_not_end,
    repair_keeps_the_readable_rows,
    any_deleted_file_is_missed,
    compaction_goes_around_a_file_that_can_be_restored,
    slow_copy_has_a_gap,
    rows_after_damage_to_the_live_log_are_kept,
    idle_recorder_reports_lost_table_rows,
    retention_and_deletes_are_no_loss,
    crashes_are_no_loss,
    released_states_are_intact,
    other_files_are_repaired,
    newer_files_are_not_repaired,
    backup_is_compared_with_its_list,
    open_day_is_repaired_with_its_tail,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
