#!/usr/bin/env python3
"""test_site_api.py: the routes of pinned charts and of storage figures.

Usage: test_site_api.py BUILD [CASE...]. Prints TAP.
"""

import fcntl
import os
import random
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

from harness import (
    DAY_S,
    INSTANT_SYNC,
    NOON,
    ROOT,
    clock,
    compile_library,
    main,
    run_program,
    stamp,
    trust_clock,
    wait_until,
)
from http_api import check_answer, read_metrics
from influx_recorder import TOKEN, Influx, segments

PINS = "/api/v1/pins"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
FREE = 2_000_000
SMALL_DISK = f"""
#include <sys/statvfs.h>
int statvfs64(const char *path, struct statvfs64 *disk) {{
    *disk = (struct statvfs64){{
        .f_frsize = 1, .f_blocks = {2 * FREE}, .f_bavail = {FREE}}};
    return path == 0;
}}
"""


def qres(command, state, *words, status=0, **options):
    done = run_program("qres", command, "--state", state, *words, **options)
    assert done.returncode == status, (done.stdout, done.stderr)
    return done.stdout


def get(server, path, headers=None):
    response = server.ask("GET", path, None, headers)
    check_answer("GET", path, response)
    return response.json()


def post(server, path=PINS, headers=None, **form):
    response = server.ask(
        "POST", path, urlencode(form).encode(), FORM | (headers or {})
    )
    check_answer("POST", path, response)
    return response.status


def titles(server):
    return {pin["view"]: pin["title"] for pin in get(server, PINS)["pins"]}


def pins_survive_a_crash_and_a_restore(node):
    server = Influx(node)
    expected = {"stream=a&key=b%3Dc+d": ' Küche "1" \\ <b>', "x" * 8192: "é" * 200}
    for view in [*expected, "--help"]:
        assert post(server, view=view, title="old") == 200
    for view, title in reversed(expected.items()):
        assert post(server, view=view, title=title) == 200
    for _ in range(2):
        assert post(server, f"{PINS}/remove", view="--help") == 200
    node.crash(server.process)
    qres("backup", node.state, node.folder / "backup")
    shutil.rmtree(node.state)
    qres("restore", node.state, node.folder / "backup")
    server = Influx(node)
    assert list(titles(server).items()) == list(expected.items())
    for view in expected:
        assert post(server, f"{PINS}/remove", view=view) == 200
    assert titles(server) == {}


def concurrent_pins_are_kept_and_do_not_block_writes(node):
    server = Influx(node)
    (node.state / "dashboard").mkdir()
    with ThreadPoolExecutor(8) as pool:
        with (node.state / "dashboard/lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            posts = [pool.submit(post, server, view=i, title="t") for i in range(30)]
            for _ in range(5):
                assert server.write("m v=1").status == 204
            assert not any(each.done() for each in posts)
        statuses = [each.result() for each in posts]
    assert sorted(statuses) == [200] * 24 + [409] * 6
    assert set(titles(server)) == {str(i) for i in range(30) if statuses[i] == 200}
    assert post(server, view=statuses.index(200), title="renamed") == 200


def refuses_invalid_pins(node):
    server = Influx(node)
    for view in ("", "a b", "a\nb", "a#b", "ü", "x" * 8193, "x" * 200000):
        assert post(server, view=view, title="t") == 400, view
    for title in ("", "  ", "a\nb", "a\x7f", b"\xff", b"\xc3", "x" * 401):
        assert post(server, view="v", title=title) == 400, title
    assert post(server, f"{PINS}/remove") == 400
    assert titles(server) == {}
    (node.state / "dashboard").touch()
    assert post(server, view="v", title="t") == 503


def pins_require_the_writer(node):
    options = []
    for name in ("token", "read-token"):
        (node.folder / name).touch(0o600)
        (node.folder / name).write_text(TOKEN + name)
        options += [f"--{name}-file", str(node.folder / name)]
    writer = {"Authorization": f"Bearer {TOKEN}token"}
    reader = {"Authorization": f"Bearer {TOKEN}read-token"}
    foreign = writer | {"Origin": "http://other.example"}
    server = Influx(node, *options)
    assert post(server, PINS, writer, view="v", title="t") == 200
    for path in (PINS, f"{PINS}/remove"):
        for headers, status in (({}, 401), (reader, 403), (foreign, 403)):
            assert post(server, path, headers, view="v", title="other") == status
        server.ask("GET", f"{path}?view=v&title=other", None, writer)
    assert get(server, PINS, reader) == {"pins": [{"view": "v", "title": "t"}]}


def check_finds_and_repairs_damaged_pins(node):
    server = Influx(node)
    path = node.state / "dashboard/pins"
    assert server.write("m v=1").status == 204
    assert post(server, view="v", title="first") == 200
    qres("check", node.state)
    path.write_text(path.read_text().replace("first", "firsT"))
    assert "qres check --repair" in get(server, PINS)["message"]
    assert post(server, view="w", title="t") == 500
    assert "dashboard/pins" in qres("check", node.state, status=1)
    qres("check", node.state, "--repair")
    assert "firsT" in (node.state / "damage/files/dashboard/pins").read_text()
    assert post(server, view="w", title="t") == 200


def start_on(node, day, *options):
    if node.state.exists():
        trust_clock(node, NOON + day * DAY_S)
    return Influx(
        node,
        *("--post", "t", "--watch-days", "0", "--anomaly-sensitivity", "off"),
        *options,
        preload=compile_library(SMALL_DISK + INSTANT_SYNC),
        QRES_CLOCK=clock(NOON + day * DAY_S),
    )


def figures(node, day=0, *options):
    server = start_on(node, day, *options)
    found = get(server, "/api/v1/storage")
    server.stop()
    return found


def record(node, day, series, first_day, last_day, count=2000):
    """On `day`, stores noise that covers a period. The series t is a table."""
    noise = random.Random(day)
    step = (last_day - first_day) * DAY_S / count
    rows = [
        (int(NOON + first_day * DAY_S + i * step), noise.getrandbits(40))
        for i in range(count)
    ]
    server = start_on(node, day)
    if series == "t":
        text = "time,v\n" + "".join(f"{stamp(time)},{v}\n" for time, v in rows)
        server.write(text, "/api/v1/streams/t/samples", {"Content-Type": "text/csv"})
    else:
        server.write("".join(f"{series} v={v}i {time}\n" for time, v in rows))
    server.stop()


def tend(node, day, *options):
    variables = os.environ | {"QRES_CLOCK": clock(NOON + day * DAY_S)}
    words = ("--state", node.state, "--influx", "yes", "--http", "0", "--tend")
    assert run_program("qresd", *words, *options, env=variables).returncode == 0


def ratio_follows_the_files(node):
    def check(row_count):
        found = figures(node)
        files = [*segments(node, "m"), *node.state.glob("archive/t/*.qres")]
        size = sum(path.stat().st_size for path in files)
        assert found["raw_bytes"] == 16 * row_count, found
        assert found["compressed_bytes"] == size < found["used_bytes"], found
        assert abs(found["compression_ratio"] - 16 * row_count / size) < 0.001

    assert figures(node)["compression_ratio"] is None
    for series in ("m,id=a", "m,id=b", "t"):
        record(node, 0, series, -2, 0)
    check(6000)
    qres("query", node.state, "--influxql", "DELETE FROM m WHERE id = 'a'")
    tend(node, 0)
    check(4000)
    qres("query", node.state, "--influxql", "DROP MEASUREMENT m; DROP MEASUREMENT t")
    assert figures(node)["compression_ratio"] is None


def measures_old_and_damaged_archives(node):
    old = ROOT / "tests/daemon/migration/untagged/archive"
    shutil.copytree(old, node.state / "archive")
    assert figures(node)["compressed_bytes"] == segments(node, "m")[0].stat().st_size
    os.truncate(segments(node, "m")[0], 20)
    (node.state / "archive/m/2023-01-01.qres").write_text("not a table")
    assert figures(node)["compression_ratio"] is None


def an_import_is_not_growth(node):
    for series in ("m,id=a", "t"):
        record(node, 0, series, -9, 0)
    for day in (0, 1, 3, 9):
        found = figures(node, day)
        assert (found["outlook"], found["full_in_s"]) == ("unknown", None), found
    assert figures(node, 9, "--keep-size", "1M")["outlook"] == "limited"


def forecast_respects_retention(node):
    """A day has 2,000 values of 5 bytes, so the disk lasts almost 200 days."""

    def check_rate():
        found = figures(node, 5)
        assert 10000 < found["daily_bytes"] < 14000, found
        assert abs(found["full_in_s"] / DAY_S * found["daily_bytes"] / FREE - 1) < 0.001

    for day in range(6):
        record(node, day, "m,id=a", day - 1, day)
    check_rate()
    record(node, 5, "m,id=old", -9, -1, 20000)
    record(node, 5, "m,id=burst", 4, 4.4, 20000)
    check_rate()
    tend(node, 5)
    check_rate()
    tend(node, 6, "--keep-days", "100", "--keep-hours-days", "200")
    for options, outlook in (
        ("--keep-days 100", "limited"),
        ("--keep-days 300", "filling"),
        ("--keep-size 1M", "limited"),
        ("--keep-size 3M", "filling"),
        ("--keep-days 100 --keep-hours-days 200", "limited"),
        ("--keep-days 100 --keep-hours-days 36000", "filling"),
    ):
        assert figures(node, 6, *options.split())["outlook"] == outlook, options


def counts_tables_and_unset_clocks(node):
    for day in range(5):
        since_1970 = day + 1 - NOON // DAY_S
        record(node, day, "t", day - 1, day)
        record(node, day, "m,id=a", since_1970, since_1970 + 1)
    found = figures(node, 4)
    assert 20000 < found["daily_bytes"] < 28000, found


def reports_the_last_backup(node):
    def last_backup():
        found = figures(node)
        return found["backup"], found["backup_ms"]

    backup = node.folder / "backup"
    record(node, 0, "m,id=a", -1, 0)
    qres("backup", node.state, node.folder / "unmounted/backup", status=3)
    assert last_backup() == ("never", None)
    qres("backup", node.state, backup)
    time_s = int((backup / "qres-backup/list").read_bytes().split()[3], 16)
    assert last_backup() == ("done", 1000 * time_s)
    (node.state / "backup-time").unlink()
    segments(node, "m")[0].unlink()
    qres("backup", node.state, backup, status=1)
    assert last_backup() == ("unknown", None)
    shutil.rmtree(node.state)
    qres("restore", node.state, backup)
    server = start_on(node, 0)
    wait_until(lambda: "qres_storage" in server.ask("GET", "/metrics").text)
    metrics = read_metrics(server.ask("GET", "/metrics").text)
    assert metrics["qres_backup_timestamp_seconds", ""] == time_s
    assert metrics["qres_storage_free_bytes", ""] == FREE
    assert 2 < metrics["qres_storage_compression_ratio", ""] < 16 / 5
    assert ("qres_storage_full_seconds", "") not in metrics


CASES = (
    forecast_respects_retention,
    counts_tables_and_unset_clocks,
    an_import_is_not_growth,
    ratio_follows_the_files,
    measures_old_and_damaged_archives,
    reports_the_last_backup,
    pins_survive_a_crash_and_a_restore,
    concurrent_pins_are_kept_and_do_not_block_writes,
    refuses_invalid_pins,
    pins_require_the_writer,
    check_finds_and_repairs_damaged_pins,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
