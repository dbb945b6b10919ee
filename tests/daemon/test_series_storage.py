#!/usr/bin/env python3
"""test_series_storage.py: retention and failures of the segments of series.

Usage: test_series_storage.py BUILD [CASE...]. Prints TAP.
"""

import shutil
import sys

from harness import DAY_S, NOON, main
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
    assert first.write(f"m v=2 {NOON}").status == 204
    assert column(node, "m", "v")[-1:] == ["2"]
    second = Influx(node)
    refused = second.ask("POST", "/write?precision=s", f"m v=3 {NOON}")
    assert refused.status == 503 and "another recorder" in refused.text
    assert first.write(f"m v=4 {NOON}").status == 204
    first.stop()
    assert second.write(f"m v=5 {NOON}").status == 204
    second.stop()
    assert column(node, "m", "v")[-4:] == ["2", "4", "3", "5"]


CASES = (
    keep_days_counts_from_arrival,
    keep_size_deletes_the_oldest_arrival,
    gateway_that_starts_in_1970,
    unreadable_stream_does_not_stop_retention,
    deleted_stream_is_claimed_again,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
