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
import json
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
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from faulty_disk import FOREVER, FaultyDisk, build_library  # noqa: E402

BUILD = Path(sys.argv[1]).resolve()
PATIENCE_S = 120
CHILD_DIED = "process exited unexpectedly"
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


def wait_for(condition):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < end, "timed out"
        time.sleep(0.2)


class Run:
    """One scenario on its own disk."""

    def __init__(self, library, directory, fault, call, variant):
        self.directory = Path(directory)
        self.disk = FaultyDisk(library, self.directory / "disk")
        self.state = self.disk.root / "state"
        self.log = self.directory / "stderr"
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
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [BUILD / "qresd", "--state", self.state, "--watch-days", "0", *words],
                stdin=stdin,
                stdout=subprocess.DEVNULL,
                stderr=log,
                env=self.disk.env() | ({"QRES_CLOCK": clock} if clock else {}),
                start_new_session=True,
            )

    def kill(self):
        """Also the processes that compress its rows."""
        if self.process is not None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def has_crashed(self):
        """If so, the disk works again and has lost what the fault says."""
        if self.fault.crash_after is not None and CHILD_DIED in self.log.read_text():
            self.kill()  # an idle recorder would outlive the crash of its child
        if self.process.poll() is None:
            return False
        assert self.process.returncode == -9, self.log.read_text()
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
        done = subprocess.run(
            [BUILD / "qres", "query", "--state", state or self.state, stream],
            capture_output=True,
            text=True,
        )
        assert done.returncode == 0 or "no such stream" in done.stderr, done.stderr
        return [row.rstrip(",") for row in done.stdout.splitlines()[1:]]

    def read_durable(self, stream="x"):
        """The rows that a power cut would leave now."""
        copy = self.directory / "copy"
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
    port = re.search(r"http://[\w.]+:(\d+)", run.log.read_text())
    if port is None:
        return 503
    client = http.client.HTTPConnection("127.0.0.1", int(port[1]), timeout=PATIENCE_S)
    try:
        text = "\n".join([head, *body, ""])
        client.request("POST", path, text, {"Content-Type": "text/csv"})
        return client.getresponse().status
    except (OSError, http.client.HTTPException):
        return None
    finally:
        client.close()


def posts(run):
    """200 acknowledges the rows of this request and those accepted with 202."""
    words = ("--post", "x", "--http", "0")
    acknowledged, accepted, unanswered = [], [], []
    run.arm()
    run.start(*words)
    for head, body in POSTS:
        end = time.monotonic() + PATIENCE_S
        status = 503
        while status == 503:
            assert time.monotonic() < end, run.log.read_text()
            if run.has_crashed():
                unanswered += accepted
                accepted = []
                run.start(*words)
            status = post(run, head, body)
            time.sleep(0.1 * (status == 503))
        assert status in (200, 202, None), status
        accepted += body
        if status is None:
            run.process.wait(PATIENCE_S)
        elif status == 200:
            acknowledged += accepted
            accepted = []
            check(run.read_durable(), acknowledged, unanswered)
    run.cut_power()
    check(run.read(), acknowledged, unanswered + accepted)
    late = rows(1, 600, 1) + rows(2, 600, 1)  # recovers the logs of both days
    run.start(*words)
    wait_for(lambda: post(run, "time,v", late) == 200)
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
    return "cannot checkpoint" in run.log.read_text() or any(
        int(re.split("[-_]", name)[3]) >= count for name in names
    )


def line_protocol(run):
    """A fast clock makes checkpoints frequent, so the log's space is reused."""
    words = ("--influx", "yes", "--http", "0")
    clock = f"{int(time.time())},{int(time.time())},36000"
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
        wait_for(lambda lines=lines: is_written(lines))
        acknowledged += stored
        check(run.read_durable(), acknowledged)
        if batch in (1, 3):
            wait_for(is_stored)
    run.cut_power()
    assert run.read() == acknowledged


def table_checkpoints(run):
    """Logged table rows move to their tail while the recorder runs."""
    words = ("--post", "x", "--http", "0")
    clock = f"{int(time.time())},{int(time.time())},3600"
    tail = run.state / "archive/x/2026-03-01.qres-tail"
    acknowledged, unanswered = [], []

    def has_restarted():
        if not run.has_crashed():
            return False
        run.start(*words, clock=clock)
        return True

    run.arm()
    run.start(*words, clock=clock)
    for number, row in enumerate(rows(1, 0, 6)):
        wait_for(lambda: not has_restarted() and "http://" in run.log.read_text())
        is_safe = post(run, "time,v", [row]) == 200
        (acknowledged if is_safe else unanswered).append(row)
        check(run.read_durable(), acknowledged, unanswered)
        if number == 2 and is_safe:
            wait_for(lambda row=row: has_restarted() or row in tail.read_text())
    run.cut_power()
    check(run.read(), acknowledged, unanswered)


def is_idle(run):
    """Whether the recorder reports all that it has read as durable."""
    report = subprocess.run(
        [BUILD / "qres", "node", "status", "--json", "--state", run.state],
        capture_output=True,
    ).stdout
    for node in json.loads(report or "[]"):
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

    wait_for(is_done)
    run.process.terminate()
    assert run.process.wait(PATIENCE_S) in (0, -9), run.log.read_text()
    if run.process.returncode != 0:
        run.has_crashed()


def followed_file(run):
    """Every line counts as acknowledged, as the file can be read again."""
    source = run.directory / "log.csv"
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
    source = run.directory / "log.csv"
    pairs = zip(rows(3, 0, 12), rows(1, 0, 6) + rows(2, 0, 6), strict=True)
    lines = [row for pair in pairs for row in pair]
    run.arm()
    follow_to_end(run, source, ["time,v", *lines])
    run.cut_power()
    follow_to_end(run, source, rows(3, 12, 1))
    assert run.read_durable() == sorted(lines + rows(3, 12, 1))


def followed_series(run):
    """Rows that are stamped on arrival never merge, so a repeated one shows."""
    source = run.directory / "log.csv"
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
    source = run.directory / "input.csv"
    source.write_text("\n".join(["time,v", *lines, ""]))
    with source.open() as stdin:
        run.start("--stdin", "x", stdin=stdin)
    return run.process.wait(PATIENCE_S)


def compaction(run):
    """A past day with many small row groups and a log is rewritten."""
    stored = rows(1, 0, 2403)
    for first in range(0, len(stored), 600):
        assert record(run, stored[first : first + 600]) == 0
    run.arm()
    run.start("--tend", "--stdin", "x")
    if run.process.wait(PATIENCE_S) == -9:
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
        wait_for(lambda lines=lines: post(run, "", lines, "/write?precision=s") == 204)
        series += stored
        for part in (rows(1, 4 * batch, 2), rows(1, 4 * batch + 2, 2)):
            assert post(run, "time,v", part, path) == 200
            table += part
        run.cut_power()
    run.arm()
    run.start("--tend", *words)
    if run.process.wait(PATIENCE_S) == -9:
        run.has_crashed()
    assert (run.read(), run.read("t")) == (series, table)
    assert (run.read_durable(), run.read_durable("t")) == (series, table)
    run.calls = run.disk.calls()
    run.disk.plan()
    run.start("--tend", *words)
    assert run.process.wait(PATIENCE_S) == 0, run.log.read_text()
    assert not list(run.state.glob("wal/*"))
    assert len(list(run.state.glob("archive/x/series/*.qres*"))) == 1
    run.cut_power()
    assert (run.read(), run.read("t")) == (series, table)


def dead_disk(run):
    """The last message counts exactly the rows that are stored."""
    sent = rows(1, 0, 30) + rows(2, 0, 5) + rows(3, 0, 5)
    run.arm()
    status = record(run, sent)
    count = int(re.search(r"x: (\d+) rows synced", run.log.read_text())[1])
    assert status == (0 if count == len(sent) else 3), run.log.read_text()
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


def attempt(library, scenario, fault, call, variant):
    """The calls that were made, and what went wrong."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as directory:
        run = Run(library, directory, fault, call, variant)
        try:
            scenario(run)
        except (AssertionError, OSError, subprocess.SubprocessError):
            return run.calls, traceback.format_exc(limit=-2) + run.log.read_text()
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


def main():
    stride = int(sys.argv[2])
    program = (BUILD / "qresd").read_bytes()
    thinning = 10 if b"__asan_init" in program else 1
    reports = []
    with (
        tempfile.TemporaryDirectory() as scratch,
        ThreadPoolExecutor(AT_A_TIME) as pool,
    ):
        library = build_library(scratch)
        for scenario, faults in SCENARIOS.items():
            if sys.argv[3:] and scenario.__name__ not in sys.argv[3:]:
                continue
            needs_http = scenario in (posts, line_protocol, table_checkpoints, recovery)
            if needs_http and b"/api/v1/streams" not in program:
                name = f"{scenario.__name__} # SKIP built without HTTP"
                reports.append((name, [], []))
                continue
            calls, wrong = attempt(library, scenario, Fault("none", count=0), 0, 0)
            assert calls and not wrong, wrong
            numbers = distinct_calls(calls)
            share = 6 if scenario in SAMPLED else 1
            for number, fault in enumerate(faults, scenario is dead_disk):
                runs = [
                    (*pair, pool.submit(attempt, library, scenario, fault, *pair))
                    for pair in choose(numbers, number, stride, thinning * share)
                ]
                reports.append((f"{scenario.__name__}: {fault.name}", calls, runs))
        return report(reports)


def report(reports):
    failed = False
    for number, (name, calls, runs) in enumerate(reports, 1):
        wrong = [(c, v, job.result()[1]) for c, v, job in runs if job.result()[1]]
        print(f"# {len(runs)} runs over {len(calls)} calls, {len(wrong)} failed")
        for call, variant, text in wrong[:3]:
            text = f"call {call} ({calls[call - 1]}), variant {variant % 4}\n{text}"
            print("# " + text.replace("\n", "\n# "))
        print(f"{'not ok' if wrong else 'ok'} {number} - {name}", flush=True)
        failed |= bool(wrong)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
