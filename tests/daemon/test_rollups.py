#!/usr/bin/env python3
"""test_rollups.py: rollups give the bits of the rows, and can outlive them.

Usage: test_rollups.py BUILD [CASE...]. Prints TAP.
"""

import math
import os
import random
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor

from harness import DAY_S, ROOT, clock, main, run_at, stamp
from influx_recorder import Influx, rollups
from influxql_command import QUIET, T0, command, result, values

KEEP = ("--keep-days", "5", "--keep-hours-days", "100")
HOURLY = (
    "SELECT count(v), sum(v), min(v), max(v) FROM {} GROUP BY time(1h), * fill(none)"
)


class Model:
    """The readings of the series m and of the plain stream x."""

    def __init__(self, node):
        self.node = node
        self.chance = random.Random(45)
        self.rows = {"m": {}, "x": {}}

    def add(self, day, seconds, *options, devices="ab"):
        series = []
        plain = ["time,v\n"]
        for second in seconds:
            for device in devices:
                value = round(self.chance.gauss(9, 20), 2 if device == "a" else 14)
                self.rows["m"][device, T0 + second] = value
                series.append(f"m,id={device} v={value} {T0 + second}\n")
            self.rows["x"]["", T0 + second, len(self.rows["x"])] = value
            plain.append(f"{stamp(T0 + second)},{value}\n")
        for lines in (series, plain):
            run_at(self.node, T0 + day * DAY_S, "".join(lines), *QUIET, *options)

    def expected(self, stream, start=0):
        hours = {}
        for (device, second, *_), value in sorted(self.rows[stream].items()):
            if second >= start:
                hours.setdefault((device, second // 3600), []).append(value)
        return [[len(v), math.fsum(v), min(v), max(v)] for v in hours.values()]

    def check(self, start=0):
        for stream in self.rows:
            text = HOURLY.format(f"{stream} WHERE time >= {start}s")
            assert values(self.node.state, text) == self.expected(stream, start), text


def maintain(node, day, *options):
    run_at(node, T0 + day * DAY_S, "", "--tend", *QUIET, *options)


def expire(node, day, *options):
    run_at(node, T0 + day * DAY_S, "", *QUIET, *options)


def sources(node):
    return sorted(node.state.glob("archive/[mx]/**/*.qres"))


def follow_late_rows(node):
    model = Model(node)
    model.add(2, range(-DAY_S, DAY_S, 60))
    for step in range(3):
        maintain(node, 2 + step // 2)
        assert sum(path.stat().st_size > 0 for path in rollups(node)) >= 4
        model.check()
        model.check(T0 - 5000)
        first = 60 * model.chance.randrange(-1400, 1000)
        model.add(2 + step // 2, range(first, first + 4000, 30), devices="ac")
        model.check()
    maintain(node, 9)
    assert len(rollups(node)) == len(sources(node))
    server = Influx(node, *QUIET)
    server.write(f"m,id=b v=-999 {T0 + 60}")
    model.rows["m"]["b", T0 + 60] = -999
    model.check()
    server.stop()


def replace_the_rows_only_where_equal(node):
    """A damaged page shows which of the two a query reads."""
    model = Model(node)
    model.add(2, range(0, DAY_S, 30))
    maintain(node, 3)
    (segment,) = node.state.glob("archive/m/series/*.qres")
    intact = segment.read_bytes()
    times = (segment.stat().st_mtime,) * 2
    middle = len(intact) // 2
    segment.write_bytes(intact[:middle] + bytes(9) + intact[middle + 9 :])
    os.utime(segment, times)
    model.check()
    for text, uses_rows in (
        ("spread(v) FROM m WHERE id =~ /a|b/", False),
        ("mean(v) FROM m GROUP BY time(1d) tz('Europe/Berlin')", False),
        ("mean(v) FROM m GROUP BY time(1d) tz('Asia/Kolkata')", True),
        ("mean(v) FROM m GROUP BY time(90m)", True),
        ("mean(v) FROM m WHERE v > 0", True),
        (f"mean(v) FROM m WHERE time > {T0}s", True),
        ("max(v) FROM m", True),
    ):
        done = command(node.state, "SELECT " + text)
        assert (segment.name in done.stderr) == uses_rows, (text, done.stderr)
    segment.write_bytes(intact)
    os.utime(segment, times)
    for path in rollups(node):
        path.write_bytes(path.read_bytes()[:-30])
    model.check()


def outlive_their_rows(node):
    model = Model(node)
    model.add(1, range(0, DAY_S, 900), *KEEP)
    model.add(4, range(0, 9000, 450), *KEEP)  # half of them replace earlier values
    before = sources(node)
    expire(node, 8, *KEEP)
    assert sources(node) == before, "deleted before it had a rollup"
    maintain(node, 8, *KEEP)
    expire(node, 8, *KEEP)
    assert len(sources(node)) == len(before) - 1
    model.check()
    expire(node, 11, *KEEP)
    assert not sources(node)
    model.check()
    day = f"m WHERE time >= {T0}000ms AND time <= {T0 + DAY_S - 1}999ms"
    assert values(node.state, HOURLY.format(day)) == model.expected("m")
    assert "messages" not in result(node.state, HOURLY.format("m"))
    assert "retention has deleted" in command(node.state, "SELECT v FROM m").stderr
    assert values(node.state, "SHOW TAG VALUES WITH KEY = id") == [["a"], ["b"]]
    assert command(node.state, "SHOW MEASUREMENTS").stdout == "name\nm\nx\n"
    model.add(20, [77], *KEEP)
    model.check()
    maintain(node, 30, *KEEP)
    expire(node, 30, *KEEP)
    maintain(node, 999)  # without the setting, they stay
    assert not sources(node)
    model.check()
    maintain(node, 110, *KEEP)
    assert values(node.state, "SELECT count(v) FROM m, x") == [[2], [1]]


def end_with_their_rows_by_default(node):
    Model(node).add(2, [*range(-DAY_S, 0, 3600), *range(0, DAY_S, 60)])
    maintain(node, 3)
    assert [path.stat().st_size > 0 for path in rollups(node)] == [False, True] * 2
    sources(node)[1].unlink()
    assert node.qres("check", "--state", node.state, "--accept-loss").returncode == 0
    assert values(node.state, "SELECT count(v) FROM m") == [[48]]
    expire(node, 9, "--keep-days", "5")
    assert len(rollups(node)) == 1
    maintain(node, 9)
    assert not rollups(node) and not values(node.state, HOURLY.format("m, x"))


def running_recorder_summarises_before_keep_size(node):
    model = Model(node)
    model.add(1, range(0, DAY_S, 900))
    options = ("--keep-size", "1", "--keep-hours-days", "100", *QUIET)
    server = Influx(node, *options, QRES_CLOCK=clock(T0 + 9 * DAY_S))
    node.wait_for(lambda: not sources(node))
    model.check()
    server.stop()


def interrupted_deletion_counts_once(node):
    model = Model(node)
    model.add(1, range(0, DAY_S, 60))
    maintain(node, 3, *KEEP)
    for path in rollups(node):
        path.rename(str(path).replace("_0.rollup", "_20250602.rollup"))
    model.check()
    model.add(3, [5])
    model.check()
    maintain(node, 4)
    model.check()
    assert all(path.name.endswith("_0.rollup") for path in rollups(node))


def damaged_rollups_are_written_again(node):
    model = Model(node)
    model.add(1, range(0, DAY_S, 60))
    maintain(node, 3, *KEEP)
    for path in rollups(node):
        data = bytearray(path.read_bytes())
        data[len(data) // 2] ^= 1
        path.write_bytes(data)
    model.check()
    for hour in range(24):
        run_at(node, T0 + 3 * DAY_S + 3600 * hour, "", "--tend", *QUIET, *KEEP)
    expire(node, 9, *KEEP)
    assert not sources(node)
    model.check()


def rows_wait_for_an_intact_rollup(node):
    model = Model(node)
    model.add(1, range(0, DAY_S, 900))
    maintain(node, 3, *KEEP)
    for path in rollups(node):
        path.write_bytes(path.read_bytes()[:-1])
    expire(node, 9, *KEEP)
    assert len(sources(node)) == 2
    maintain(node, 9, *KEEP)
    expire(node, 9, "--keep-size", "1", "--keep-hours-days", "100")
    assert not sources(node)
    model.check()


def corrections_outlast_a_forecast(node):
    model = Model(node)
    model.add(0, range(0, 3 * DAY_S, 900), *KEEP)
    model.add(1, range(DAY_S, DAY_S + 9000, 900), *KEEP)
    for day in range(6, 11):
        maintain(node, day, *KEEP)
        expire(node, day, *KEEP)
        model.check()
    assert not sources(node)


def restored_files_count_once(node):
    model = Model(node)
    model.add(1, range(0, DAY_S, 900))
    maintain(node, 3, *KEEP)
    backup = {path: path.read_bytes() for path in sources(node)}
    expire(node, 9, *KEEP)
    for path, data in backup.items():
        assert not path.exists()
        path.write_bytes(data)
        os.utime(path, (T0, T0))
    model.check()


def queries_run_during_maintenance(node):
    model = Model(node)
    for part in range(4):
        model.add(2, range(10 * part, 2 * DAY_S, 200))

    def work():
        maintain(node, 4, *KEEP)
        expire(node, 9, *KEEP)

    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(work)
        while not job.done():
            try:
                model.check()
            except AssertionError as error:  # daily files are not held open
                assert "during the query; try again" in str(error)
        job.result()
    model.check()


def stored_rollups_stay_readable(node):
    shutil.copytree(ROOT / "tests/golden/1.3/rollups", node.state / "rollups")
    model = Model(type(node)(node.folder / "other"))
    model.node.folder.mkdir()
    model.add(1, range(0, 3 * 3600, 900))
    for stream in "mx":
        (node.state / "archive" / stream).mkdir(parents=True)
        assert values(node.state, HOURLY.format(stream)) == model.expected(stream)


CASES = [
    follow_late_rows,
    replace_the_rows_only_where_equal,
    outlive_their_rows,
    end_with_their_rows_by_default,
    running_recorder_summarises_before_keep_size,
    interrupted_deletion_counts_once,
    damaged_rollups_are_written_again,
    rows_wait_for_an_intact_rollup,
    corrections_outlast_a_forecast,
    restored_files_count_once,
    queries_run_during_maintenance,
    stored_rollups_stay_readable,
]

if __name__ == "__main__":
    sys.exit(main(CASES))
