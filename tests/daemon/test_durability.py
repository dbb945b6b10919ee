#!/usr/bin/env python3
"""test_durability.py: qresd keeps each acknowledged row once, whatever call fails.

Usage: test_durability.py BUILD STRIDE [SCENARIO...]. Prints TAP.

Each scenario runs once on a faulty disk to count its writes, truncations, syncs
and renames, and then once for each of these calls and each kind of fault. With
STRIDE 1 every combination runs. Otherwise a single failure hits every call and
the other kinds every STRIDE-th one; a build with sanitizers tries fewer still.
"""

import contextlib
import errno
import http.client
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from harness import (
    BUILD,
    COUNT,
    FOREVER,
    HANG_LIMIT_S,
    NAMES,
    NOON,
    NORMAL_PRIORITY,
    FaultyDisk,
    Recorder,
    compile_library,
    named_library,
    run_program,
    tap,
    wait_until,
)

CHILD_DIED = "process exited unexpectedly"
SCRATCH = tempfile.TemporaryDirectory()
AT_A_TIME = 12  # the recorder retries once a second, so most of a run is waiting


@dataclass(frozen=True)
class Fault:
    name: str
    count: int = 1  # calls that fail in a row
    crash_after: int | None = None  # calls between the first failure and a kill
    cuts_power: bool = False  # at that kill; otherwise the page cache survives


FAULTS = (
    Fault("one failure"),
    Fault("a failed rollback", count=2),
    Fault("five failures", count=5),
    Fault("a kill", count=0, crash_after=0),
    Fault("a power cut", count=0, crash_after=0, cuts_power=True),
    Fault("a failure and a kill", crash_after=1),
    Fault("a failure and a power cut", count=2, crash_after=3, cuts_power=True),
)


def rows(day, first, count, extra=""):
    return [
        f"2026-03-{day:02}T{i // 3600:02}:{i // 60 % 60:02}:{i % 60:02}Z,"
        f"{i * i % 1009}{extra}"
        for i in range(first, first + count)
    ]


class Run(Recorder):
    """One scenario on its own disk."""

    def __init__(self, directory, fault, call, variant):
        self.disk = FaultyDisk(named_library("disk_faults"), directory / "disk")
        super().__init__(BUILD, directory, self.disk.root / "state")
        self.fault, self.call, self.variant = fault, call, variant
        self.process = None
        self.calls = []

    def arm(self):
        """Calls are counted from here."""
        self.disk.settle()
        crash_after = self.fault.crash_after
        self.disk.plan(
            fail=self.call if self.fault.count else 0,
            count=self.fault.count,
            error=(errno.EIO, errno.ENOSPC)[self.variant % 2],
            crash=0 if crash_after is None else self.call + crash_after,
            evict=self.variant // 2 % 2 == 1,
        )

    def start(self, *words, stdin=subprocess.DEVNULL, clock=None):
        variables = self.disk.env(compile_library(NORMAL_PRIORITY))
        variables |= {"QRES_CLOCK": clock} if clock else {}
        words = ("--watch-days", "0", *words)
        super().start(*words, stdin=stdin, new_session=True, **variables)

    def kill(self):
        """Also the processes that compress its rows."""
        if self.process is not None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.finish()

    def has_crashed(self):
        """If so, the disk works again and has lost what the fault says."""
        if self.fault.crash_after is not None and CHILD_DIED in self.log:
            self.kill()  # an idle recorder would outlive the crash of its child
        if self.process.poll() is None:
            return False
        assert self.process.returncode == -9, self.log
        self.kill()
        self.disk.plan()
        if self.fault.cuts_power:
            self.disk.cut_power(keep_names=self.variant % 2 == 1)
        return True

    def cut_power(self):
        self.kill()
        self.calls = self.calls or self.disk.calls()
        self.disk.cut_power(keep_names=self.variant // 2 % 2 == 1)

    def read(self, stream="x", state=None):
        done = run_program("qres", "query", "--state", state or self.state, stream)
        assert done.returncode == 0 or "no such stream" in done.stderr, done.stderr
        return [row.rstrip(",") for row in done.stdout.splitlines()[1:]]

    def read_durable(self, stream="x"):
        """The rows that a power cut would leave now."""
        copy = self.folder / "copy"
        shutil.rmtree(copy, ignore_errors=True)
        self.disk.snapshot(copy)
        return self.read(stream, copy / "state")


def check(found, acknowledged, unanswered=()):
    repeated = [row for row, count in Counter(found).items() if count > 1]
    assert not repeated, f"{len(repeated)} rows twice: {repeated[:3]}"
    lost = sorted(set(acknowledged) - set(found))
    assert not lost, f"{len(lost)} acknowledged rows lost: {lost[:3]}"
    unknown = sorted(set(found) - set(acknowledged) - set(unanswered))
    assert not unknown, f"rows that were never sent: {unknown[:3]}"


# ---- scenarios --------------------------------------------------------------

# A new file, its log, a second row group, another day, other columns, a late row.
POSTS = (
    ("time,v", rows(1, 0, 3)),
    ("time,v", rows(1, 3, 30)),
    ("time,v", rows(1, 33, 5)),
    ("time,v", rows(1, 38, 520)),
    ("time,v", rows(1, 558, 3)),
    ("time,v", rows(2, 0, 4)),
    ("time,v,w", rows(2, 4, 2, ",7")),
    ("time,v", rows(1, 561, 2)),
)


def post(run, head, body, path="/api/v1/streams/x/samples"):
    """The HTTP status, or None if the recorder did not answer."""
    wait_until(lambda: "http://" in run.log or run.process.poll() is not None)
    if "http://" not in run.log:
        return 503
    try:
        text = "\n".join([head, *body, ""])
        return run.request("POST", path, text, {"Content-Type": "text/csv"}).status
    except (OSError, http.client.HTTPException):
        return None


def posts(run):
    """200 acknowledges the rows of this request and those accepted with 202."""
    words = ("--post", "x", "--http", "0")
    acknowledged, accepted, unanswered = [], [], []
    run.arm()
    run.start(*words)
    for head, body in POSTS:
        end = time.monotonic() + HANG_LIMIT_S
        status = 503
        while status == 503:
            assert time.monotonic() < end, run.log
            if run.has_crashed():
                unanswered += accepted
                accepted = []
                run.start(*words)
            status = post(run, head, body)
            time.sleep(0.1 * (status == 503))
        assert status in (200, 202, None), status
        accepted += body
        if status is None:
            run.process.wait(HANG_LIMIT_S)
        elif status == 200:
            acknowledged += accepted
            accepted = []
            check(run.read_durable(), acknowledged, unanswered)
    run.cut_power()
    check(run.read(), acknowledged, unanswered + accepted)
    late = rows(1, 600, 1) + rows(2, 600, 1)  # recovers the logs of both days
    run.start(*words)
    wait_until(lambda: post(run, "time,v", late) == 200)
    check(run.read_durable(), acknowledged + late, unanswered + accepted)


def points(batch):
    """Lines of two devices in two months, and the rows that they become."""
    times = [1772323200 + 60 * (batch - 3) + i for i in range(4)]  # around 1 March
    return (
        [f"x,id=d{t % 2} v={t % 1009} {t}" for t in times],
        [
            time.strftime(f"%FT%TZ,d{t % 2},{t % 1009}", time.gmtime(t))
            for t in times
        ],
    )


def is_checkpointed(run, count):
    """Whether a segment covers the first rows, or the attempt has failed."""
    names = [path.name for path in run.state.glob("archive/x/series/2*.qres")]
    return "cannot checkpoint" in run.log or any(
        int(re.split("[-_]", name)[3]) >= count for name in names
    )


def line_protocol(run):
    """A fast clock makes checkpoints frequent, so the log's space is reused."""
    words = ("--influx", "yes", "--http", "0")
    clock = f"{int(time.time())},{NOON},36000"
    acknowledged = []

    def restart_if_crashed():
        if run.has_crashed():
            run.start(*words, clock=clock)

    def is_stored():
        restart_if_crashed()
        return is_checkpointed(run, len(acknowledged))

    def is_written(lines):
        restart_if_crashed()
        status = post(run, "# a comment", lines, "/write?precision=s")
        assert status in (204, 503, None), status
        return status == 204

    run.arm()
    run.start(*words, clock=clock)
    for batch in range(6):
        lines, stored = points(batch)
        if batch == 4:  # a record each: they extend the log and share definitions
            lines += [f'y,id=a text="{"y" * 95000}" {i}' for i in range(4)]
        wait_until(lambda lines=lines: is_written(lines))
        acknowledged += stored
        check(run.read_durable(), acknowledged)
        if batch in (1, 3):
            wait_until(is_stored)
    run.cut_power()
    assert run.read() == acknowledged and len(run.read("y")) == 4


def table_checkpoints(run):
    """Logged table rows move to their tail while the recorder runs."""
    words = ("--post", "x", "--http", "0")
    clock = f"{int(time.time())},{NOON},3600"
    tail = run.state / "archive/x/2026-03-01.qres-tail"
    acknowledged, unanswered = [], []

    def has_restarted():
        if not run.has_crashed():
            return False
        run.start(*words, clock=clock)
        return True

    def has_left_log(row):
        try:
            return row in tail.read_text()
        except FileNotFoundError:  # the day has ended, and its file is complete
            return row in run_program("qres", "cat", tail.with_suffix(".qres")).stdout

    run.arm()
    run.start(*words, clock=clock)
    for number, row in enumerate(rows(1, 0, 6)):
        wait_until(lambda: not has_restarted() and "http://" in run.log)
        is_safe = post(run, "time,v", [row]) == 200
        (acknowledged if is_safe else unanswered).append(row)
        check(run.read_durable(), acknowledged, unanswered)
        if number == 2 and is_safe:
            wait_until(lambda row=row: has_restarted() or has_left_log(row))
    run.cut_power()
    check(run.read(), acknowledged, unanswered)


def is_idle(run):
    """Whether the recorder reports all that it has read as durable."""
    if node := run.status():
        (stream,) = node["streams"]
        has_looked = stream["rows_read"] or node["process"]["uptime_s"] >= 0.3
        is_safe = stream["writes"] and stream["rows_safe"] == stream["rows_read"]
        return has_looked and is_safe
    return False


def follow_to_end(run, source, lines, *options):
    """Appends lines to the file, records them, and stops the recorder."""
    words = ("--follow", f"x={source}", *options)
    with source.open("a") as file:
        file.write("\n".join([*lines, ""]))
    run.start(*words)

    def is_done():
        if run.has_crashed():
            run.start(*words)
        return is_idle(run) and any(row.endswith(lines[-1]) for row in run.read())

    wait_until(is_done)
    run.process.terminate()
    assert run.process.wait(HANG_LIMIT_S) in (0, -9), run.log
    if run.process.returncode != 0:
        run.has_crashed()


def followed_file(run):
    """Every line counts as acknowledged, as the file can be read again."""
    source = run.folder / "log.csv"
    first = rows(1, 0, 25) + rows(2, 0, 3)
    second = rows(2, 3, 30)
    third = rows(2, 33, 2)
    run.arm()
    follow_to_end(run, source, ["time,v", *first[:9], "a note", *first[9:]])
    assert run.read_durable() == first
    follow_to_end(run, source, second)
    run.cut_power()
    assert run.read() == first + second
    follow_to_end(run, source, third)
    assert run.read_durable() == first + second + third
    assert [row.split(",")[1] for row in run.read_durable("x.text")] == ["a note"]


def alternating_days(run):
    """A device sends its backlog between the current rows."""
    source = run.folder / "log.csv"
    pairs = zip(rows(3, 0, 12), rows(1, 0, 6) + rows(2, 0, 6), strict=True)
    lines = [row for pair in pairs for row in pair]
    run.arm()
    follow_to_end(run, source, ["time,v", *lines])
    run.cut_power()
    follow_to_end(run, source, rows(3, 12, 1))
    assert run.read_durable() == sorted(lines + rows(3, 12, 1))


def followed_series(run):
    """Rows that are stamped on arrival never merge, so a repeated one shows."""
    source = run.folder / "log.csv"
    lines = [f"d{i % 3},{i}" for i in range(30)]
    run.arm()
    for first, end in ((0, 20), (20, 25), (25, 30)):
        header = ["id,v"] if first == 0 else []
        follow_to_end(run, source, header + lines[first:end], "--key", "x=id")
        assert [row.split(",", 1)[1] for row in run.read_durable()] == lines[:end]
        if first == 20:
            run.cut_power()


def record(run, lines):
    """The exit status of a recorder that reads these lines from a file."""
    source = run.folder / "input.csv"
    source.write_text("\n".join(["time,v", *lines, ""]))
    with source.open() as stdin:
        run.start("--stdin", "x", stdin=stdin)
    return run.process.wait(HANG_LIMIT_S)


def compaction(run):
    """A past day with many small row groups and a log is rewritten."""
    stored = rows(1, 0, 2403)
    prepared = Path(SCRATCH.name, "compaction")
    if prepared.exists():
        shutil.copytree(prepared, run.state)
    else:  # the run without a fault, which precedes all others
        for first in range(0, len(stored), 600):
            assert record(run, stored[first : first + 600]) == 0
        shutil.copytree(run.state, prepared)
    run.arm()
    run.start("--tend", "--stdin", "x")
    if run.process.wait(HANG_LIMIT_S) == -9:
        run.has_crashed()
    assert run.read() == stored
    assert run.read_durable() == stored
    run.calls = run.disk.calls()
    run.disk.plan()
    assert record(run, rows(1, 3000, 2)) == 0
    run.cut_power()
    assert run.read() == stored + rows(1, 3000, 2)


def recovery(run):
    """The log of a crash is recovered, and the segments of a month are merged."""
    words = ("--influx", "yes", "--post", "t", "--http", "0")
    path = "/api/v1/streams/t/samples"
    series, table = [], []
    for batch in range(3):
        lines, stored = points(batch)
        run.start(*words)
        wait_until(lambda body=lines: post(run, "", body, "/write?precision=s") == 204)
        series += stored
        for part in (rows(1, 4 * batch, 2), rows(1, 4 * batch + 2, 2)):
            assert post(run, "time,v", part, path) == 200
            table += part
        run.cut_power()
    run.arm()
    run.start("--tend", *words)
    if run.process.wait(HANG_LIMIT_S) == -9:
        run.has_crashed()
    assert (run.read(), run.read("t")) == (series, table)
    assert (run.read_durable(), run.read_durable("t")) == (series, table)
    run.calls = run.disk.calls()
    run.disk.plan()
    run.start("--tend", *words)
    assert run.process.wait(HANG_LIMIT_S) == 0, run.log
    assert not list(run.state.glob("wal/[!9]*"))
    assert len(list(run.state.glob("archive/x/series/*.qres*"))) == 1
    run.cut_power()
    assert (run.read(), run.read("t")) == (series, table)


def dead_disk(run):
    """The last message counts exactly the rows that are stored."""
    sent = rows(1, 0, 30) + rows(2, 0, 5) + rows(3, 0, 5)
    run.arm()
    status = record(run, sent)
    count = int(re.search(r"x: (\d+) rows synced", run.log)[1])
    assert status == (0 if count == len(sent) else 3), run.log
    run.cut_power()
    assert run.read() == sent[:count]


SCENARIOS = {
    posts: FAULTS,
    followed_file: FAULTS,
    line_protocol: FAULTS,
    table_checkpoints: FAULTS,
    alternating_days: FAULTS,
    followed_series: FAULTS,
    compaction: FAULTS,
    recovery: FAULTS,
    dead_disk: (Fault("failures to the end", count=FOREVER),),
}


# More thinly, unless STRIDE is 1.
SAMPLED = (
    line_protocol,
    table_checkpoints,
    alternating_days,
    followed_series,
    recovery,
)


def attempt(scenario, fault, call, variant):
    """The calls that were made, and what went wrong."""
    with tap.temporary_directory() as directory:
        run = Run(directory, fault, call, variant)
        try:
            scenario(run)
            problems = run.qres("check", "-q", "--state", run.state).stdout
            assert not problems, problems
        except (AssertionError, OSError, subprocess.SubprocessError):
            return run.calls, traceback.format_exc(limit=-3) + run.log
        finally:
            run.kill()
        return run.calls, ""


def distinct_calls(calls):
    """Their numbers, without the middle of a run such as the zeros of a new log."""
    return [
        number
        for number, call in enumerate(calls, 1)
        if calls[max(number - 3, 0) : number + 1] != [call] * 4
    ]


def choose(calls, number, stride, thinning):
    """Pairs of a call and a variant, which selects the error and the cache."""
    if stride == 1:
        return [(call, variant) for call in calls for variant in range(4)]
    step = (1 if number == 0 else stride) * thinning
    return [(call, i + number) for i, call in enumerate(calls[number % step :: step])]


def sweep(pool, scenario, baseline, number, fault, thinning):
    """One case: a scenario with one kind of fault at each chosen call."""
    calls, wrong = baseline.result()
    assert calls and not wrong, wrong
    pairs = choose(distinct_calls(calls), number, COUNT, thinning)
    jobs = [pool.submit(attempt, scenario, fault, *pair) for pair in pairs]
    failures = [
        f"call {call} ({calls[call - 1]}), variant {variant % 4}\n{text}"
        for (call, variant), job in zip(pairs, jobs, strict=True)
        if (text := job.result()[1])
    ]
    summary = f"{len(jobs)} runs over {len(calls)} calls, {len(failures)} failed"
    tap.comment(f"{scenario.__name__}: {fault.name}: {summary}")
    assert not failures, failures[0]


def main():
    program = (BUILD / "qresd").read_bytes()
    thinning = 10 if b"__asan_init" in program else 1
    cases = []
    with SCRATCH, ThreadPoolExecutor(AT_A_TIME) as pool:
        for scenario, faults in SCENARIOS.items():
            if NAMES and scenario.__name__ not in NAMES:
                continue
            baseline = pool.submit(attempt, scenario, Fault("none", count=0), 0, 0)
            share = thinning * (6 if scenario in SAMPLED else 1)
            for number, fault in enumerate(faults, scenario is dead_disk):
                case = partial(sweep, pool, scenario, baseline, number, fault, share)
                cases.append((f"{scenario.__name__}: {fault.name}", case))
        return tap.run(cases, parallel=AT_A_TIME)


if __name__ == "__main__":
    sys.exit(main())
