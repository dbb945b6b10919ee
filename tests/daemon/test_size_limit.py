#!/usr/bin/env python3
"""test_size_limit.py: keep-size removes the oldest days, and no correction is undone.

Usage: test_size_limit.py BUILD [CASE...]. Prints TAP. Days count from NOON.
"""

import os
import random
import shutil
import sys
from datetime import datetime

from harness import (
    DAY_S,
    INSTANT_SYNC,
    NOON,
    clock,
    compile_library,
    main,
    named_library,
    run_program,
    stamp,
)
from influx_recorder import Influx, imitate_release_0_5, segments, table
from influxql_command import QUIET, command, values

MIDNIGHT = NOON - DAY_S // 2
HOURS = ("--keep-hours-days", "100")


def times(first_day, end_day, per_day=8):
    start, end = (MIDNIGHT + day * DAY_S for day in (first_day, end_day))
    return list(range(start, end, DAY_S // per_day))


def points(key, times_s):
    draw = random.Random(key + str(times_s[0]))
    return "".join(f"{key} v={draw.random()} {at}\n" for at in times_s)


def csv_rows(times_s):
    return "time,v\n" + "".join(f"{stamp(at)},1\n" for at in times_s)


def start(node, day, *words, stream="x"):
    library = node.disk.library if node.disk else compile_library(INSTANT_SYNC)
    now = clock(NOON + day * DAY_S)
    return node.start(
        "--stdin", stream, *QUIET, *words, QRES_CLOCK=now, preload=library
    )


def run(node, day, text, *words):
    """Table rows go to x, whose queries would also return measurements that it fed."""
    stream = "gate" if "=" in text else "x"
    assert node.end(start(node, day, *words, stream=stream), text) == 0, node.said


def size(node, streams="*"):
    patterns = (f"archive/{streams}/**/*.qres", f"rollups/{streams}/*_0.rollup")
    return sum(f.stat().st_size for each in patterns for f in node.state.glob(each))


def shrink(node, day, excess, *words):
    """Applies a limit that is `excess` bytes below the size, and returns it."""
    limit = size(node) - int(excess)
    run(node, day, "", "--keep-size", str(limit), *words)
    check(node)
    return limit


def check(node):
    done = run_program("qres", "check", "--state", node.state)
    assert done.returncode == 0, done.stdout + done.stderr


def execute(node, text):
    now = os.environ | {"QRES_CLOCK": clock(NOON)}
    words = ("--state", node.state, "--influxql", text)
    done = run_program("qres", "query", *words, env=now)
    assert done.returncode == 0, done


def stored(node, stream, device=None):
    return [
        int(datetime.fromisoformat(row["time"]).timestamp())
        for row in table(node, stream)
        if device is None or row["id"] == device
    ]


def assert_newest_days(found, written, share_min, share_max):
    assert share_min <= len(found) / len(written) <= share_max, len(found)
    assert found == written[-len(found) :] and found[0] % DAY_S == 0


def imports_lose_their_oldest_days(node):
    """Each measurement has one long segment, as in release 0.5."""
    history = times(-400, -30)
    run(node, 0, "".join(points(f"{name},id=a", history) for name in "abc"))
    assert len(segments(node, "a")) == 1
    limit = shrink(node, 1, size(node) / 20)
    kept = stored(node, "a")
    assert_newest_days(kept, history, 0.9, 0.96)
    assert stored(node, "b") == stored(node, "c") == kept and size(node) <= limit
    dates = f"{stamp(history[0])[:10]} to {stamp(kept[0] - 1)[:10]}"
    for name in "abc":
        assert f"{name}: retention deleted rows dated {dates} (keep-size)" in node.said


def an_upgrade_keeps_the_order_of_arrival(node):
    history, days, live = times(-200, 0), times(-200, 0, 1), times(1, 2, 2000)
    run(node, 0, points("power,id=a", history))
    run(node, 1, points("daily,id=a", days) + points("live,id=a", live))
    original = node.state
    for is_old, order in (1, None), (1, "timestamp"), (0, None), (0, "arrival"):
        node.state = shutil.copytree(original, node.folder / f"{is_old}-{order}")
        if is_old:
            imitate_release_0_5(node.state)
        words = ("--eviction-order", order) if order else ()
        limit = shrink(node, 2, size(node) / 5, *words)
        assert size(node) <= limit and stored(node, "live") == live
        assert ("eviction-order" in node.said) == (is_old and not order), node.said
        if order == "arrival" or is_old and not order:
            assert stored(node, "daily") == days, node.said
            assert_newest_days(stored(node, "power"), history, 0.05, 0.6)
        else:
            assert_newest_days(stored(node, "daily"), days, 0.3, 0.8)


def files_of_one_arrival_are_deleted_singly(node):
    history = times(-20, -10)
    run(node, 0, csv_rows(history))
    run(node, 0, "", "--tend")
    shrink(node, 0, 1, "--eviction-order", "arrival")
    assert stored(node, "x") == history and "more than keep-size" in node.said
    shrink(node, 1, 1, "--eviction-order", "arrival")
    assert stored(node, "x") == times(-19, -10)


def segment_is_trimmed_once_a_day(node):
    history, live = times(-300, -30), times(0, 1)
    run(node, 0, points("m,id=a", history) + points("live,id=a", live))
    shrink(node, 1, 2000)
    before = segments(node, "m")
    shrink(node, 1, 2000)
    assert segments(node, "m") == before and stored(node, "live") == live
    shrink(node, 2, 2000)
    assert_newest_days(stored(node, "m"), history, 0.6, 0.8)


def dense_days_count_by_their_rows(node):
    history = times(-300, -290, 200) + times(-290, -30, 1)
    run(node, 0, points("m,id=a", history))
    shrink(node, 1, size(node) / 5)
    assert_newest_days(stored(node, "m"), history, 0.7, 0.8)


def import_spares_live_rows(node):
    """Also on its first day, when the import itself cannot be deleted."""
    for day in range(3):
        run(node, day, points("m,id=a", times(day, day + 1)))
    history = times(-900, -700)
    run(node, 3, points("m,id=a", history))
    shrink(node, 3, 5000)
    assert stored(node, "m") == history + times(0, 3)
    assert "more than keep-size" in node.said, node.said
    warning = f"{stamp(history[0])[:10]} and later, which keep-size will delete first"
    assert warning in node.said and "wrong clock" not in node.said, node.said
    shrink(node, 4, 5000)
    assert_newest_days(stored(node, "m"), history + times(0, 3), 0.4, 0.7)


def small_import_is_reported(node):
    """It cannot be told from the backlog of a wrong clock."""
    for day in range(2):
        run(node, day, points("live,id=a", times(day, day + 1, 1440)))
    history = times(-900, -897)
    run(node, 2, points("m,id=a", history))
    shrink(node, 2, 1)
    assert stored(node, "m") == history
    assert f"m received rows dated {stamp(history[0])[:10]}" in node.said, node.said
    assert "wrong clock" in node.said and "tomorrow" not in node.said, node.said


def summaries_are_deleted_last(node):
    """A rename keeps them so. Filling a gap makes no summaries of a sensor."""
    history, days = times(-200, 0), times(-200, 0, 1)
    run(node, 0, points("m,id=a", history) + points("n,id=a", history))
    select = "SELECT mean(v) AS v INTO {} FROM m GROUP BY time(1d), * fill(none)"
    text = f"{select.format('d')}; {select.format('n')}; " + (
        "SELECT * INTO daily FROM d GROUP BY *; DROP MEASUREMENT d"
    )
    execute(node, text)
    run(node, 0, "", "--tend")
    original = node.state
    for order in "arrival", "timestamp":
        node.state = shutil.copytree(original, node.folder / order)
        limit = shrink(node, 1, size(node) / 2, "--eviction-order", order)
        assert stored(node, "daily") == days and size(node) <= limit, node.said
    assert_newest_days(stored(node, "m"), history, 0.2, 0.5)
    assert stored(node, "n") == stored(node, "m")
    shrink(node, 2, size(node) - size(node, "daily") * 0.7)
    assert not segments(node, "m") and not segments(node, "n")
    assert_newest_days(stored(node, "daily"), days, 0.2, 0.7)


def continuous_queries_write_summaries(node):
    """Also to a stream that had rows, as after an upgrade."""
    run(node, 0, points("m,id=a", times(-1, 1)))
    select = "SELECT sum(v) AS v INTO total FROM m GROUP BY time(1d)"
    text = "CREATE DATABASE d; SELECT v INTO d..total FROM m; "
    text += f"CREATE CONTINUOUS QUERY c ON d BEGIN {select} END"
    execute(node, text)
    mark = node.state / "archive/total/summary"
    assert not mark.exists()
    process = start(node, 1)
    node.wait_for(mark.exists)
    assert node.end(process) == 0


def expired_rollups_are_logged(node):
    limits = ("--keep-days", "1", "--keep-hours-days", "3")
    run(node, 0, points("m,id=a", times(-2, 1, 96)))
    run(node, 1, "", "--tend", *limits)
    run(node, 2, "", *limits)
    run(node, 4, "", "--tend", *limits)
    assert values(node.state, "SELECT count(v) FROM m") == []
    dates = f"{stamp(NOON - 2 * DAY_S)[:10]} to {stamp(NOON)[:10]}"
    assert f"hourly rollups dated {dates} (keep-hours-days)" in node.said, node.said


def tables_and_series_share_one_order(node):
    run(node, 0, csv_rows(times(0, 1)))
    run(node, 1, csv_rows(times(-100, -90)))
    run(node, 2, points("m,id=a", times(-110, -90)))
    run(node, 3, "", "--tend")
    shrink(node, 3, size(node) / 2)
    first_day = (stored(node, "m")[0] - MIDNIGHT) // DAY_S
    assert -100 < first_day < -92, first_day
    assert stored(node, "x") in [
        times(day, -90) + times(0, 1) for day in (first_day - 1, first_day)
    ]
    assert (
        f"x: retention deleted rows dated {stamp(NOON - 100 * DAY_S)[:10]}" in node.said
    )


def wrong_clocks_count_from_arrival(node):
    """Two of them share the segment of the import, and one that of the live rows."""
    lags = {"live": 0, "slow": 9, "year": 250, "reset": 400, "unset": NOON // DAY_S}
    history = times(-300, -100)
    for day in range(4):
        text = "".join(
            points(f"m,id={device}", times(day - lag, day - lag + 1, 100))
            for device, lag in lags.items()
        )
        run(node, day, text + (day == 0) * points("m,id=old", history))
        run(node, day, csv_rows(times(day - 3000, day - 2999)))
    run(node, 4, "", "--tend")
    shrink(node, 4, 6000)
    assert_newest_days(stored(node, "m", "old"), history, 0.3, 0.7)
    assert stored(node, "x") == times(-3000, -2996)
    for device, lag in lags.items():
        assert stored(node, "m", device) == times(-lag, 4 - lag, 100), device
    for day, excess, first in ((5, 7500, 1), (6, 2000, 2)):
        shrink(node, day, excess)
        assert stored(node, "m", "old") == []
        for device, lag in lags.items():
            assert stored(node, "m", device) == times(first - lag, 4 - lag, 100), device


def one_imported_day_spares_live_rows(node):
    """It waits a day, in which only the wrong clock continues."""
    old, slow = times(-700, -699, 200), times(-800, -798, 100)
    run(node, 0, points("live,id=a", times(0, 1)))
    run(node, 1, points("old,id=a", old) + points("slow,id=a", slow[:100]))
    run(node, 1, points("brief,id=a", times(-900, -899)[:4]))
    shrink(node, 2, size(node, "old"))
    assert stored(node, "live") == times(0, 1) and stored(node, "old") == old
    run(node, 2, points("slow,id=a", slow[100:]))
    shrink(node, 3, 1)
    assert stored(node, "live") == times(0, 1) and not segments(node, "old")
    assert stored(node, "slow") == slow and segments(node, "brief")


def import_of_short_series_loses_its_oldest_days(node):
    trips = {day: times(day, day + 1, 240)[:20] for day in range(-200, -160)}
    run(node, 0, points("live,id=a", times(0, 1)))
    run(node, 1, "".join(points(f"m,id={day}", trips[day]) for day in trips))
    for day in (2, 3):
        shrink(node, day, size(node) / 5)
        assert stored(node, "live") == times(0, 1)
    history = [at for trip in trips.values() for at in trip]
    assert_newest_days(stored(node, "m"), history, 0.5, 0.8)


def backlog_of_a_wrong_clock_is_not_an_import(node):
    """One device uploads every third day, and the other after an outage."""
    history = times(-300, -100)
    run(node, 0, points("old,id=a", history))
    for day, first in ((0, 0), (3, 1)):
        text = points("batch,id=a", times(day - 3002, day - 2999))
        run(node, day, text + points("outage,id=a", times(first - 3000, day - 2999)))
    for day in (4, 5):
        shrink(node, day, 2000)
        assert stored(node, "batch") == times(-3002, -2996)
        assert stored(node, "outage") == times(-3000, -2996)
        run(node, day, "", "--tend", "--keep-size", "1M")
        assert len(segments(node, "batch")) == 1
    assert_newest_days(stored(node, "old"), history, 0.5, 0.8)


def assert_uploads_outlast_history(node, uploads):
    """`uploads` has the days of a wrong clock that arrive on each day."""
    starts = {"unset": -(NOON // DAY_S), "reset": -9000, "built": -900, "year": -365}
    history = times(-400, -1, 100)
    sent = {name: [] for name in starts}
    run(node, 0, points("old,id=a", history))
    for day, dates in uploads.items():
        new = {
            name: [at + day for n in dates for at in times(zero + n, zero + n + 1)]
            for name, zero in starts.items()
        }
        run(node, day, "".join(points(f"m,id={name}", new[name]) for name in new))
        run(node, day, csv_rows(new["reset"]))
        run(node, day + 1, "", "--tend", "--keep-size", "1M")
        shrink(node, day + 2, 20000)
        for name in starts:
            sent[name] = sorted(sent[name] + new[name])
            assert stored(node, "m", name) == sent[name], (day, name)
        assert sorted(stored(node, "x")) == sent["reset"], day
    assert stored(node, "old")[0] > history[0]


def weekly_uploads_count_from_arrival(node):
    assert_uploads_outlast_history(node, {1: range(7), 8: range(7, 14)})


def restarted_clocks_count_from_arrival(node):
    assert_uploads_outlast_history(node, {1: (39, 40, 0), 3: (1, 2, 0), 5: (1, 0)})


def one_wrong_day_counts_from_arrival(node):
    assert_uploads_outlast_history(node, {1: (0,)})


def large_import_of_few_days_spares_live_rows(node):
    """No measurement is large by itself."""
    history, names = times(-704, -700, 100), "abcdefghijklmnop"
    run(node, 0, points("live,id=a", times(0, 1)))
    run(node, 1, "".join(points(f"{name},id=a", history) for name in names))
    shrink(node, 2, size(node) / 10)
    assert stored(node, "live") == times(0, 1)
    assert stored(node, "a") == stored(node, "p") == history[100:]


def corrected_recorder_clock_is_not_an_import(node):
    run(node, 0, points("old,id=a", times(-200, -100)))
    for day in range(-900, -896):
        run(node, day, "v\n1\n")
        run(node, day, "m,id=a v=1\n")
    run(node, -896, "", "--tend")
    run(node, 1, "", "--keep-size", "1G")
    shrink(node, 2, 2000)
    assert len(stored(node, "x")) == len(stored(node, "m")) == 4
    assert_newest_days(stored(node, "old"), times(-200, -100), 0.5, 0.8)


def future_rows_count_from_arrival(node):
    future = times(5000, 5002)
    run(node, 0, points("first,id=a", times(0, 1)))
    run(node, 1, points("m,id=a", future))
    run(node, 1, csv_rows(future))
    run(node, 2, points("last,id=a", times(2, 3)))
    shrink(node, 3, 1)
    assert not segments(node, "first")
    assert stored(node, "m") == stored(node, "x") == future
    run(node, 3, "", "--keep-size", str(size(node, "last")))
    assert size(node, "[mx]") == 0 and stored(node, "last") == times(2, 3)


def age_limits_still_count_from_arrival(node):
    keep = ("--keep-days", "3")
    run(node, 0, points("m,id=a", times(-200, -100) + times(90, 91)))
    run(node, 0, csv_rows(times(90, 91)))
    shrink(node, 1, 2000, *keep)
    kept = stored(node, "m")
    run(node, 3, "", *keep)
    assert stored(node, "m") == kept and len(kept) > 400
    run(node, 4, "", *keep)
    assert stored(node, "m") == stored(node, "x") == times(90, 91)
    assert f"{stamp(kept[0])[:10]} to {stamp(kept[-9])[:10]} (keep-days)" in node.said


def correction_outlasts_a_forecast(node):
    """Under a policy and under keep-days. Rows that correct nothing do not wait."""
    forecast = "".join(f"m,id=a v=1 {at}\n" for at in times(0, 6, 1))
    for text in (forecast, f"m,id=a v=2 {MIDNIGHT}", f"m,id=a v=3 {NOON}"):
        server = Influx(node, *QUIET, "--keep-days", "3", QRES_CLOCK=clock(NOON))
        for database in ("short", "long"):
            assert server.write(text, f"/write?precision=s&db={database}").status == 204
        server.stop()
    policy = "ALTER RETENTION POLICY autogen ON short DURATION 2d SHARD DURATION 1d"
    assert command(node.state, policy).stderr == ""
    for day, expected in ((2, [[2], [3]]), (4, [[2]]), (6, [[2]]), (7, [[2]]), (9, [])):
        run(node, day, "", "--keep-days", "3")
        for database in ("short", "long"):
            text = f"SELECT v FROM {database}..m WHERE time <= {NOON}s"
            assert values(node.state, text) == expected, (day, database)
    assert "(retention policy)" in node.said and "(keep-days)" in node.said, node.said


def size_limit_undoes_no_correction(node):
    """A trial with one day, an import, and a corrected import."""
    history = times(-200, -100)
    run(node, 0, points("m,id=a", times(-190, -189)))
    run(node, 1, points("m,id=a", history))
    run(node, 2, "".join(f"m,id=a v=2 {at}\n" for at in history))
    shrink(node, 3, 3000)
    assert_newest_days(stored(node, "m"), history, 0.4, 0.8)
    assert {row["v"] for row in table(node, "m")} == {"2"}


def late_correction_does_not_renew_an_import(node):
    history = times(-110, -100, 100)
    run(node, -10, points("live,id=a", times(-10, -9)))
    run(node, -9, points("m,id=a", history))
    run(node, 3, points("m,id=a", history[-1:]))
    run(node, 4, "", "--tend", "--keep-size", "1M")
    shrink(node, 4, 2000)
    assert stored(node, "live") == times(-10, -9)
    assert_newest_days(stored(node, "m"), history, 0.5, 0.8)


def trimmed_days_keep_their_rollups(node):
    history = times(-60, -30, 48)
    totals = "SELECT count(v), sum(v) FROM m"
    run(node, 0, points("m,id=a", history))
    expected = values(node.state, totals)
    shrink(node, 1, 3000, *HOURS)
    assert values(node.state, totals) == expected
    for day in (2, 3):
        run(node, day, "", "--tend", *HOURS)
        shrink(node, day, size(node) / 4, *HOURS)
        assert values(node.state, totals) == expected
    assert_newest_days(stored(node, "m"), history, 0.3, 0.6)


def retired_series_does_not_stop_trims(node):
    """A wrong clock on the first day does, if the hours are to be retained."""
    history = times(-60, -30, 48)
    text = points("m,id=a", history) + points("m,id=retired", history[:9])
    run(node, 0, text + points("n,id=a", history) + points("n,id=slow", history[:48]))
    run(node, 1, points("n,id=slow", history[48:96]))
    run(node, 2, "", "--tend", *HOURS)
    shrink(node, 2, size(node) / 4, *HOURS)
    assert_newest_days(stored(node, "m"), history, 0.5, 0.8)
    assert values(node.state, "SELECT count(v) FROM m") == [[len(history) + 9]]
    assert stored(node, "n", "slow") == history[:96]
    assert "warning: n: keep-size cannot trim" in node.said, node.said


def trim_works_on_a_full_disk(node):
    """The disk has less free space than the copy of the segment needs."""
    history = times(-300, -30)
    run(node, 0, points("m,id=a", history))
    used = sum(path.stat().st_size for path in node.state.rglob("*") if path.is_file())
    (node.folder / "quota").write_bytes(bytes(used + 4096))
    process = node.start(
        *("--stdin", "x", "--keep-size", str(size(node) - 2000)),
        preload=named_library("disk_quota"),
        QRES_CLOCK=clock(NOON + DAY_S),
        QUOTA_FILE=str(node.folder / "quota"),
        QUOTA_ROOT=f"{node.state.resolve()}/",
    )
    assert node.end(process) == 0, node.said
    assert_newest_days(stored(node, "m"), history, 0.8, 0.9)


def interrupted_trim_counts_each_row_once(node):
    """A kill, a power cut or an error at each call that changes the stream."""
    history = times(-45, -35, 24)
    run(node, 0, points("m,id=a", history))
    run(node, 1, "", "--tend", *HOURS)
    words = ("--keep-size", str(size(node) * 3 // 4), *HOURS)
    original = shutil.copytree(node.state, node.folder / "original")
    node.note_synced()
    run(node, 1, "", *words)
    trimmed = stored(node, "m")
    assert_newest_days(trimmed, history, 0.5, 0.8)
    calls = [
        number
        for number, call in enumerate(node.disk.calls(), 1)
        if ("archive/m" in call or "rollups/m" in call) and "write" not in call
    ]
    assert calls
    for number in (*calls, calls[-1] + 1):
        for event in ("kill", "power", "error"):
            shutil.rmtree(node.state)
            shutil.copytree(original, node.state)
            node.disk.settle()
            node.disk.plan(**{"fail" if event == "error" else "crash": number})
            node.end(start(node, 1, *words))
            if event == "power":
                node.disk.cut_power()
            node.disk.plan()
            for is_recovered in (False, True):
                if is_recovered:
                    run(node, 1, "", "--tend", *HOURS)
                count = values(node.state, "SELECT count(v) FROM m")
                assert count == [[len(history)]], (number, event)
            assert stored(node, "m") in (history, trimmed), (number, event)
            check(node)


CASES = (
    interrupted_trim_counts_each_row_once,
    imports_lose_their_oldest_days,
    an_upgrade_keeps_the_order_of_arrival,
    files_of_one_arrival_are_deleted_singly,
    segment_is_trimmed_once_a_day,
    dense_days_count_by_their_rows,
    import_spares_live_rows,
    small_import_is_reported,
    summaries_are_deleted_last,
    continuous_queries_write_summaries,
    expired_rollups_are_logged,
    tables_and_series_share_one_order,
    wrong_clocks_count_from_arrival,
    one_imported_day_spares_live_rows,
    import_of_short_series_loses_its_oldest_days,
    backlog_of_a_wrong_clock_is_not_an_import,
    weekly_uploads_count_from_arrival,
    restarted_clocks_count_from_arrival,
    one_wrong_day_counts_from_arrival,
    large_import_of_few_days_spares_live_rows,
    corrected_recorder_clock_is_not_an_import,
    future_rows_count_from_arrival,
    age_limits_still_count_from_arrival,
    correction_outlasts_a_forecast,
    size_limit_undoes_no_correction,
    late_correction_does_not_renew_an_import,
    trimmed_days_keep_their_rollups,
    retired_series_does_not_stop_trims,
    trim_works_on_a_full_disk,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
