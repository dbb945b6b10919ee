#!/usr/bin/env python3
"""test_retention.py: the day a row is stored under, and when it is deleted.

Usage: test_retention.py BUILD [CASE...]. Prints TAP.
"""

import json
import random
import shutil
import sys
import time

from harness import DAY_S, NOON, clock, compile_library, main, run_at, stamp


def days(node):
    return sorted({path.name[:10] for path in (node.state / "archive/x").iterdir()})


def counter_is_a_value(node):
    readings = [{"energy_wh": 1512345678 + 100000 * i, "watts": i} for i in range(9)]
    assert node.record("".join(json.dumps(row) + "\n" for row in readings)) == 0
    assert node.record("", "--keep-days", "90") == 0
    expected = [
        "energy_wh,watts",
        *("{energy_wh},{watts}".format(**r) for r in readings),
    ]
    assert node.rows() == expected
    assert node.query("x", "--last", "1h") == node.query("x")


def named_or_current_number_is_a_timestamp(node):
    old = 1512345678
    for text, day in (
        (f"ts,v\n{old},1\n", "2017-12-04"),
        (f'{{"receivedAt":{old}000,"v":1}}\n', "2017-12-04"),
        (f"{NOON - 3 * DAY_S} 1\n", "2026-12-17"),
        (f"{old} 1\n", "2026-12-20"),
        (f"uptime={old} v=1\n", "2026-12-20"),
    ):
        shutil.rmtree(node.state, ignore_errors=True)
        run_at(node, NOON, text)
        assert days(node) == [day], text


def backlog_of_unnamed_timestamps(node):
    """They stay timestamps after the recorder was stopped for months."""
    run_at(node, NOON, f"{NOON} 1\n")
    run_at(node, NOON + 100 * DAY_S, f"{NOON + DAY_S} 2\n")
    assert node.query("x") == ["time,c1", f"{NOON},1", f"{NOON + DAY_S},2"]


def late_rows_are_kept_from_their_arrival(node):
    """Whatever their year, and after a copy that changes modification times."""
    times = (12, 946684800, NOON - 400 * DAY_S, NOON - 2 * DAY_S, NOON)
    run_at(node, NOON, "time,v\n" + "".join(f"{stamp(t)},1\n" for t in times))
    node.state = shutil.copytree(
        node.state, node.folder / "copy", copy_function=shutil.copy
    )
    for later in (0, 10):
        run_at(node, NOON + later * DAY_S, "", "--keep-days", "10")
        assert len(node.query("x")[1:]) == len(times)
    run_at(node, NOON + 10 * DAY_S, f"time,v\n{stamp(13)},2\n")
    run_at(node, NOON + 11 * DAY_S, "", "--keep-days", "10")
    assert days(node) == ["1970-01-01"]
    for _ in range(2):
        run_at(node, NOON + 21 * DAY_S, "", "--keep-days", "10")
    assert days(node) == []
    assert not list(node.state.glob("arrivals/*/*"))


def foreign_files_neither_expire_nor_hide_arrivals(node):
    run_at(node, NOON, f"time,v\n{stamp(NOON - 400 * DAY_S)},1\n")
    [late] = days(node)
    foreign = ["1234567890", "3dprinter1"]
    for name in foreign:
        (node.state / f"archive/x/{name}.qres").touch()
    run_at(node, NOON + 10 * DAY_S, "", "--keep-days", "10")
    assert late in days(node)
    run_at(node, NOON + 21 * DAY_S, "", "--keep-days", "10")
    assert days(node) == foreign


def keep_size_deletes_by_arrival(node):
    run_at(node, NOON - 5 * DAY_S, "time,v\n" + f"{stamp(NOON - 5 * DAY_S)},1\n" * 30)
    run_at(node, NOON, "time,v\n" + f"{stamp(12)},1\n" * 30)
    midnight = NOON + DAY_S // 2
    for now in (NOON, midnight + 60):
        run_at(node, now, "", "--keep-size", "1")
        assert days(node) == ["1970-01-01"]
        assert "more than keep-size" in node.said, node.said
    run_at(node, midnight + 7200, "", "--keep-size", "1")
    assert days(node) == []


def outliers_are_counted(node):
    process = node.start("--stdin", "x", QRES_CLOCK=clock(NOON))
    times = (946684800, 946684801, NOON, 12, NOON + 1, 4102444800, NOON - DAY_S)
    process.write("time,v\n" + "".join(f"{stamp(t)},1\n" for t in times))
    node.wait_for(lambda: node.has_safe("x", len(times)))
    assert node.stream_status()["time_outliers"] == 4
    assert node.end(process) == 0
    assert node.said.count("check the clock of the device") == 1, node.said


def gateway_that_starts_in_1970(node):
    run_at(node, 600, "v\n1\n", "--keep-days", "10")
    run_at(node, NOON, "", "--keep-days", "10")
    assert node.rows() == ["v", "1"]
    run_at(node, NOON + 11 * DAY_S, "", "--keep-days", "10")
    assert node.rows() == []


def gateway_whose_clock_is_set_forward(node):
    """As when NTP corrects a clock that was restored from the last shutdown."""
    library = compile_library("""
        #include <sys/syscall.h>
        #include <sys/time.h>
        #include <unistd.h>
        int gettimeofday(struct timeval *now, void *zone) {
            syscall(SYS_gettimeofday, now, zone);
            now->tv_sec -= access("is-set", F_OK) == 0 ? 0 : 100 * 86400;
            return 0;
        }
        """)
    words = ("--stdin", "x", "--keep-days", "10")
    process = node.start(*words, preload=library)
    process.write("v\n1\n")
    node.wait_for(lambda: node.has_safe("x", 1))
    (node.folder / "is-set").touch()
    assert node.end(process, "2\n") == 0
    assert node.record("", "--keep-days", "10") == 0
    assert node.rows() == ["v", "1", "2"] and len(days(node)) == 2


def idle_stream_expires_while_running(node):
    """Its file is open when it becomes too old. A day passes in a second."""
    fast = f"{int(time.time())},{NOON},{DAY_S}"
    process = node.start("--stdin", "x", QRES_CLOCK=fast)
    process.write("v\n1\n")
    node.wait_for(lambda: node.has_safe("x", 1))

    def is_deleted():
        other = node.start("--stdin", "y", "--keep-days", "1", QRES_CLOCK=fast)
        return node.end(other) == 0 and days(node) == []

    node.wait_for(is_deleted)
    assert node.end(process, "2\n") == 0
    assert node.rows() == ["v", "2"]


def test_mode_deletes_nothing(node):
    run_at(node, NOON, "v\n1\n")
    run_at(node, NOON + 50 * DAY_S, "v\n2\n", "--test", "--keep-days", "1")
    assert node.rows() == ["v", "1"]


def rows_across_every_boundary(node):
    """Seeded runs end around a row group, a read, a batch and midnight."""
    seed = 34
    rng = random.Random(seed)
    sizes = [n + d for n in (20, 512, 2520, 16384, 40330) for d in (-1, 0, 1)]
    rng.shuffle(sizes)
    rows = []
    time_s = NOON - 60 * DAY_S
    for size in sizes:
        step = rng.choice((1, 1, 7))
        if rng.random() < 0.5:  # its last row is just before or after midnight
            time_s += -(time_s + size * step) % DAY_S + rng.choice((-1, 0, 1)) + DAY_S
        run = [  # 26 bytes each: 2,520 fill a read and 40,330 a batch
            f"{stamp(time_s + i * step)},{rng.randrange(1000, 9999)}"
            for i in range(1, size + 1)
        ]
        time_s += size * step
        run_at(node, NOON, "\n".join(["time,v", *run, ""]), "--keep-days", "1")
        rows += run
    for is_compacted in (False, True):
        assert node.query("x")[1:] == rows, (seed, is_compacted)
        for _ in range(4):
            first, end = sorted(rng.sample(range(len(rows)), 2))
            found = node.query("x", "--from", rows[first][:20], "--to", rows[end][:20])
            assert found[1:] == rows[first:end], (seed, first, end)
        run_at(node, NOON, "", "--tend", "--watch-days", "0")


CASES = (
    rows_across_every_boundary,
    counter_is_a_value,
    named_or_current_number_is_a_timestamp,
    backlog_of_unnamed_timestamps,
    late_rows_are_kept_from_their_arrival,
    foreign_files_neither_expire_nor_hide_arrivals,
    keep_size_deletes_by_arrival,
    outliers_are_counted,
    gateway_that_starts_in_1970,
    gateway_whose_clock_is_set_forward,
    idle_stream_expires_while_running,
    test_mode_deletes_nothing,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
