#!/usr/bin/env python3
"""test_wrong_clock.py: retention under a wrong clock or with unlistable directories.

Usage: test_wrong_clock.py BUILD [CASE...]. Prints TAP.
"""

import random
import shutil
import sys
from pathlib import Path

from harness import DAY_S, NOON, Node, clock, compile_library, main, stamp, trust_clock
from influx_recorder import Influx, rollups

KEEP = ("--keep-days", "30")
ROLLUPS = ("--keep-days", "5", "--keep-hours-days", "40", "--watch-days", "0")
WARNING = "retention waits"

# Adds the seconds in the file "shift" to the wall clock and, like a virtual machine
# or faketime, those in "shift-all" to the monotonic clock too.
SHIFTED_CLOCK = """
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
/* Allocates nothing: the allocator of a sanitizer reads the clock. */
static long read_shift(const char *name) {
    char text[32] = "";
    long file = syscall(SYS_openat, AT_FDCWD, name, O_RDONLY | O_CLOEXEC);
    long shift = 0;
    if (file < 0) return 0;
    syscall(SYS_read, file, text, sizeof text - 1);
    syscall(SYS_close, file);
    for (char *at = text + (text[0] == '-'); *at >= '0' && *at <= '9'; at++)
        shift = 10 * shift + (*at - '0');
    return text[0] == '-' ? -shift : shift;
}
int gettimeofday(struct timeval *now, void *zone) {
    syscall(SYS_gettimeofday, now, zone);
    now->tv_sec += read_shift("shift") + read_shift("shift-all");
    return 0;
}
int clock_gettime(clockid_t id, struct timespec *now) {
    int result = (int)syscall(SYS_clock_gettime, id, now);
    now->tv_sec += read_shift("shift-all");
    return result;
}
"""


def at(day: float) -> int:
    return NOON + int(day * DAY_S)


def run(node: Node, day: float, text: str, *words: str) -> None:
    process = node.start("--stdin", "x", *words, QRES_CLOCK=clock(at(day)))
    assert node.end(process, text) == 0, node.said


def write(node: Node, day: float, value: int, *words: str) -> None:
    """Stores one row in a daily file and one in a segment, stamped on arrival."""
    run(node, day, f"v\n{value}\n", *words)
    process = node.start("--stdin", "y", *words, QRES_CLOCK=clock(at(day)))
    assert node.end(process, f"m,id=a v={value}i\n") == 0, node.said


def values(node: Node, stream: str) -> list[int]:
    if not list(node.state.glob(f"archive/{stream}/**/*.qres*")):
        return []
    return sorted(map(int, node.query(stream, "--columns", "v")[1:]))


def stored(node: Node) -> list[int]:
    found = values(node, "x")
    assert values(node, "m") == found, found
    return found


def expire(node: Node, day: float, *words: str) -> list[int]:
    run(node, day, "", *(words or KEEP))
    return stored(node)


def fill(node: Node) -> None:
    for day in (-20, -10, 0):
        write(node, day, 100 + day, *KEEP)


def shift_clock(node: Node, days: float, name: str = "shift") -> None:
    (node.folder / "next").write_text(str(int(days * DAY_S)))
    (node.folder / "next").rename(node.folder / name)


def wrong_starts_delete_nothing(node: Node) -> None:
    fill(node)
    for day in (3650, 3650, 3651, 60, 20, 2_000_000, 3650):
        assert expire(node, day) == [80, 90, 100], day
        assert WARNING in node.said and "--trust-clock" in node.said, node.said
    write(node, 3650, 7, *KEEP)
    assert expire(node, 1) == [7, 80, 90, 100]
    assert WARNING not in node.said, node.said
    assert expire(node, 11) == [7, 90, 100]


def plausible_stop_depends_on_keep_days(node: Node) -> None:
    week = ("--keep-days", "7")
    write(node, 0, 1, *week)
    run(node, 9, "", "--tend")  # without the setting
    assert expire(node, 9, *week) == [1]
    assert [expire(node, day, *week) for day in (2.9, 5.8, 8)] == [[1], [1], []]
    assert WARNING not in node.said, node.said


def step_during_a_run_deletes_nothing(node: Node) -> None:
    fill(node)
    process = node.start("--stdin", "x", *KEEP, QRES_CLOCK=clock(NOON),
                         preload=compile_library(SHIFTED_CLOCK))
    process.write("v\n100\n")
    node.wait_for(lambda: node.has_safe("x", 1))
    shift_clock(node, 3650)
    process.wait_for_log("stop of 3650 days|deleted")
    shift_clock(node, 100, "shift-all")
    process.wait_for_log("stop of 3750 days|deleted")
    assert node.end(process) == 0 and "deleted" not in node.said, node.said
    assert node.rows() == ["v", "80", "90", "100", "100"]
    # The step has not postponed the expiry of any row.
    for day in (10, 20, 31):
        run(node, day, "", *KEEP)
    assert stored(node) == []


def rows_of_an_early_clock_count_from_its_correction(node: Node) -> None:
    fill(node)
    for value, day in enumerate((-NOON / DAY_S + 0.1, -9000, -90)):
        write(node, day, value, *KEEP)
        assert WARNING in node.said, node.said
        assert expire(node, 0.1) == [*range(value + 1), 80, 90, 100]
        assert WARNING not in node.said, node.said
    assert [expire(node, day) for day in (11, 21, 31)] == [
        [0, 1, 2, 90, 100], [0, 1, 2, 100], []]


def early_clock_is_corrected_during_a_run(node: Node) -> None:
    fill(node)
    shift_clock(node, -9000)
    process = node.start("--stdin", "x", *KEEP, QRES_CLOCK=clock(NOON),
                         preload=compile_library(SHIFTED_CLOCK))
    process.write("v\n1\n")
    node.wait_for(lambda: node.has_safe("x", 1))
    shift_clock(node, 11)
    node.hear(process, "retention deleted")
    assert node.end(process) == 0
    assert node.rows() == ["v", "1", "90", "100"]


def first_start_is_wrong(node: Node) -> None:
    write(node, 3650, 7, *KEEP)
    fill(node)
    assert expire(node, 3650) == [7, 80, 90, 100]
    assert [expire(node, day) for day in (10, 20, 31)][-1] == [7]


def state_without_a_record(node: Node) -> None:
    """As release 0.4 left it, with a file from a device whose clock is years ahead."""
    fill(node)
    run(node, 0, f"time,v\n{stamp(at(2000))},7\n")
    record = node.state / "retention-clock"
    for day, content in ((3650, None), (2001, b""), (40, b"259200 1\n0 0\n0 9")):
        record.unlink(missing_ok=True)
        if content is not None:
            record.write_bytes(content)
        run(node, day, "", *KEEP)
        assert WARNING in node.said and "deleted" not in node.said, node.said
    record.unlink()
    run(node, 11, "", *KEEP)
    assert values(node, "m") == [90, 100] and WARNING not in node.said, node.said


def resumes_after_a_long_stop(node: Node) -> None:
    fill(node)
    write(node, 400, 7, *KEEP)
    assert [expire(node, day) for day in (409, 412, 422, 432)] == [
        [7, 80, 90, 100], [7, 90, 100], [7, 100], []]
    assert WARNING not in node.said, node.said
    write(node, 432, 8, *KEEP)
    assert expire(node, 500) == [8]
    trust_clock(node, at(500))
    assert expire(node, 500) == [] and WARNING not in node.said, node.said


def keep_size_holds_after_a_jump(node: Node) -> None:
    fill(node)
    assert expire(node, 3650, "--keep-size", "1") == [100]


def retained_rollups_survive(node: Node) -> None:
    write(node, 0, 1, *ROLLUPS)
    trust_clock(node, at(7))
    run(node, 7, "", "--tend", *ROLLUPS)
    assert expire(node, 7, *ROLLUPS) == []
    retained = rollups(node)
    assert len(retained) == 2
    for day in (3650, 60, -9000, 3650):
        run(node, day, "", "--tend", *ROLLUPS)
        assert rollups(node) == retained and WARNING in node.said, (day, node.said)
    (node.state / "retention-clock").unlink()
    run(node, 3650, "", "--tend", *ROLLUPS)
    assert rollups(node) == retained
    run(node, 41, "", "--trust-clock", "--tend", *ROLLUPS)
    assert rollups(node) == []


def random_clocks_never_shorten_retention(node: Node) -> None:
    """Seeded. More periods than the record holds, and rows under every clock."""
    seed = 60
    rng = random.Random(seed)
    for step in range(90):
        offset = 0 if step % 9 == 0 else 100 * rng.randrange(-200, 400)
        run(node, step / 10 + offset, f"v\n{step}\n", *KEEP)
    assert values(node, "x") == list(range(90)), seed


def make_unlistable(path: Path) -> None:
    """Permissions would not stop root."""
    path.rename(path.parent.parent.parent / "moved")
    path.symlink_to(path.name)


def restore(path: Path) -> None:
    path.unlink()
    (path.parent.parent.parent / "moved").rename(path)


def unlistable_rollups_keep_their_rows(node: Node) -> None:
    options = ("--keep-size", "1", "--keep-hours-days", "40", "--watch-days", "0")
    write(node, 0, 1)
    run(node, 2, "", "--tend", *options)
    make_unlistable(node.state / "rollups/m")
    process = node.start("--stdin", "y", *options, QRES_CLOCK=clock(at(2)))
    node.hear(process, "some rollups were not written")
    segments = node.state / "archive/m/series"
    node.wait_for(lambda: "skips" in process.log or not list(segments.glob("*.qres")))
    assert node.end(process) == 0
    assert "skips the stream m" in node.said and values(node, "m") == [1], node.said


def unlistable_stream_misses_no_correction(node: Node) -> None:
    write(node, 0, 1, *KEEP)
    write(node, -900, 2, *KEEP)
    make_unlistable(node.state / "archive/m")
    run(node, 1, "", *KEEP)
    restore(node.state / "archive/m")
    assert expire(node, 1) == [1, 2]


def unlistable_archive_is_not_taken_for_a_new_one(node: Node) -> None:
    fill(node)
    for path in node.state.glob("archive/[xy]*"):
        shutil.rmtree(path)
    (node.state / "retention-clock").unlink(missing_ok=True)
    make_unlistable(node.state / "archive/m")
    run(node, 3650, "", *KEEP)
    restore(node.state / "archive/m")
    run(node, 3650, "", *KEEP)
    assert values(node, "m") == [80, 90, 100]


def tend_needs_no_source(node: Node) -> None:
    process = node.start("--tend")
    assert node.end(process) == 3 and "state directory" in node.said, node.said
    for start in range(0, 800, 100):
        rows = "".join(f"{stamp(NOON + i)},{i}\n" for i in range(start, start + 100))
        run(node, 0, "time,v\n" + rows)
        run(node, 0, f"m,id=a v={start}i {NOON + start}\n")
    process = node.start("--stdin", "x", QRES_CLOCK=clock(NOON))
    process.write(f"m,id=a v=800i {NOON + 800}\n")
    node.wait_for(lambda: any(s["rows_safe"] for s in node.status().get("streams", ())))
    node.kill()
    before = node.query("x", "--columns", "v")
    process = node.start("--tend", "--keep-days", "365", QRES_CLOCK=clock(at(3)))
    assert node.end(process) == 0, node.said
    assert "x: compacted 2026-12-20" in node.printed, node.printed
    assert "m: compacted series" in node.printed, node.printed
    assert node.query("x", "--columns", "v") == before
    assert len(node.query("m")[1:]) == 9


def tend_without_settings_keeps_days_apart(node: Node) -> None:
    """Otherwise keep-size could only delete the whole month."""
    for day in range(-3, 0):
        run(node, day, f"m,id=a v={day}i\n")
        run(node, day + 0.01, f"m,id=b v={day}i\n")
    assert node.end(node.start("--tend", QRES_CLOCK=clock(at(40)))) == 0, node.said
    assert "m: compacted series" in node.printed, node.printed
    assert len(list(node.state.glob("archive/m/series/**/*.qres"))) == 3


def clock_beyond_2262_keeps_its_rows(node: Node) -> None:
    """Nanoseconds since 1970 no longer fit in 64 bits."""
    influx = Influx(node, QRES_CLOCK=clock(at(2_000_000)))
    for value in (1, 2):
        assert influx.write(f"m,id=a v={value}i", "/write").status == 204
    answer = influx.ask("GET", "/query?db=x&q=SELECT+v+FROM+m+WHERE+time>now()-1h")
    assert answer.text.count('"2261-') == 2, answer.text
    influx.stop()
    assert values(node, "m") == [1, 2]


CASES = (
    clock_beyond_2262_keeps_its_rows,
    random_clocks_never_shorten_retention,
    wrong_starts_delete_nothing,
    plausible_stop_depends_on_keep_days,
    step_during_a_run_deletes_nothing,
    rows_of_an_early_clock_count_from_its_correction,
    early_clock_is_corrected_during_a_run,
    first_start_is_wrong,
    state_without_a_record,
    resumes_after_a_long_stop,
    keep_size_holds_after_a_jump,
    retained_rollups_survive,
    unlistable_rollups_keep_their_rows,
    unlistable_stream_misses_no_correction,
    unlistable_archive_is_not_taken_for_a_new_one,
    tend_needs_no_source,
    tend_without_settings_keeps_days_apart,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
