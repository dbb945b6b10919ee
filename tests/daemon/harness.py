"""harness.py: the command line, fixture and inputs that the recorder tests share.

A test is called as `test_NAME.py BUILD [COUNT] [CASE...]`. This module also exports
the modules of tests/support, which are not on the path before it is imported.
"""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from faulty_disk import FOREVER, FaultyDisk
from free_ports import free_ports
from preload_library import (
    INSTANT_SYNC,
    NORMAL_PRIORITY,
    compile_library,
    named_library,
)
from recorder_fixture import (
    HANG_LIMIT_S,
    Process,
    Recorder,
    Response,
    copy_live_directory,
    preload_variables,
    read_response,
    read_statuses,
    send_request,
    wait_until,
)

__all__ = [
    "FOREVER",
    "INSTANT_SYNC",
    "Response",
    "copy_live_directory",
    "free_ports",
    "read_response",
    "read_statuses",
    "send_request",
]

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv[1]).resolve()
COUNT = int(sys.argv[2]) if sys.argv[2:] and sys.argv[2].isdigit() else None
KILLS = 20 if COUNT is None else COUNT
NAMES = sys.argv[2 if COUNT is None else 3 :]
DAY_S = 86400
NOON = 1797768000  # 2026-12-20T12:00:00Z

# Syncs wait while the file "slow" exists, and fail while "broken" exists.
# A waiting sync creates "entered".
CONTROLLED_DISK = """
#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>
static int run_sync(long call, int fd) {
    if (access("broken", F_OK) == 0) return errno = EIO, -1;
    for (; access("slow", F_OK) == 0; usleep(1000)) close(creat("entered", 0600));
    return (int)syscall(call, fd);
}
int fsync(int fd) { return run_sync(SYS_fsync, fd); }
int fdatasync(int fd) { return run_sync(SYS_fdatasync, fd); }
int syncfs(int fd) { return run_sync(SYS_syncfs, fd); }
"""

os.environ.pop("QRES_STATE", None)


class Node(Recorder):
    """A recorder of the build, with shorthands for the stream x and for bad disks.

    `heard` is the log that `hear` has read, and `said` and `printed` are the log and
    the output of the process that `end` has waited for.
    """

    def __init__(self, folder: str | Path) -> None:
        super().__init__(BUILD, folder)
        self.said = self.heard = self.printed = ""
        self.disk: FaultyDisk | None = None
        self._log_offsets: dict[Process, int] = {}

    def start(self, *words: str, preload: str = "", **options: Any) -> Process:
        self.environment = self.disk.env() if self.disk else os.environ
        variables = preload_variables(preload, compile_library(NORMAL_PRIORITY))
        return super().start(*words, **variables, **options)

    def note_synced(self) -> str:
        """Puts the state on a FaultyDisk, and returns the library for `preload`."""
        self.disk = FaultyDisk(named_library("disk_faults"), self.state)
        return self.disk.library

    def slow_disk(self, pause_ms: int) -> str:
        """Returns a library for `preload` that delays every sync."""
        return compile_library(
            "#include <unistd.h>\n#include <sys/syscall.h>\n"
            + "".join(
                f"int {name}(int fd) {{ usleep({pause_ms}000); "
                f"return (int)syscall(SYS_{name}, fd); }}\n"
                for name in ("fsync", "fdatasync", "syncfs")
            )
        )

    def _read_log(self, process: Process) -> None:
        log = process.log
        self.heard += log[self._log_offsets.get(process, 0) :]
        self._log_offsets[process] = len(log)

    def hear(self, process: Process, words: str) -> None:
        """Waits until `heard` contains the words."""
        self._read_log(process)
        if words not in self.heard:
            start = max(self._log_offsets[process] - len(words), 0)
            process.wait_for_log(re.escape(words), start)
            self._read_log(process)

    def end(self, process: Process, text: str = "") -> int:
        """Ends the input with `text`, and returns the exit status."""
        status = process.finish(text)
        self._read_log(process)
        self.printed, self.said, self.heard = process.output, self.heard, ""
        return status

    def shut_down(self, process: Process) -> None:
        """Sends SIGTERM, calls `end` and requires a successful exit."""
        process.terminate()
        assert self.end(process) == 0, self.said

    def crash(self, process: Process) -> None:
        process.kill()
        self.end(process)

    def restartable(self) -> tuple[str, str]:
        """The options of a recorder that `reload_by_restart` can be used on."""
        (self.folder / "fixed.ini").write_text("max-body = 9000000\n")
        return "--config", "fixed.ini"

    def reload_by_restart(self, process: Process) -> None:
        """Changes a key that a running recorder cannot apply, and sends SIGHUP."""
        path = self.folder / "fixed.ini"
        (self.folder / "fixed.new").write_text(
            f"max-body = {int(path.read_text().split()[-1]) + 1}\n")
        (self.folder / "fixed.new").replace(path)
        process.send_signal(signal.SIGHUP)

    def record(self, text: str, *words: str) -> int:
        return self.end(self.start("--stdin", "x", *words), text)

    def silence(self, kind: str, stream: str, names: list[str]) -> None:
        """Saves lasting silences, for the next start."""
        (self.state / "alerts").mkdir(parents=True, exist_ok=True)
        (self.state / "alerts/marks").write_text("".join(
            f"silenced\t{2**33}\t{kind}\t0\t0\t0\t0\t{stream}\t{name}\ttext\n"
            for name in names))

    def tend(self, stream: str, *words: str) -> list[str]:
        """The first four words of each printed line, without the word "column"."""
        if "--config" not in words:
            words = ("--stdin", stream, *words)
        assert self.end(self.start("--tend", *words)) == 0, self.said
        # A zero byte separates the events from the report of the compaction.
        text = self.printed.replace(": column ", ": ")
        return [" ".join(line.split()[:4]) for line in text.splitlines()]

    def rows(self, stream: str = "x") -> list[str]:
        """The stored rows without their timestamps."""
        return [line.split(",", 1)[1] for line in self.query(stream)]

    def has_safe(self, stream: str, rows: int) -> bool:
        """Whether exactly so many rows were synced since the last start."""
        status = self.stream_status()
        return status.get("name") == stream and status["rows_safe"] == rows

    def wait_for(self, condition: Callable[[], object], extra_s: int = 0) -> None:
        def describe() -> str:
            logs = [each.log for each in self.started if isinstance(each, Process)]
            return "the condition; the last log:\n" + "".join(logs[-1:])

        wait_until(condition, describe, HANG_LIMIT_S + extra_s)


@contextmanager
def temporary_node() -> Iterator[Node]:
    # Some cases count the files of a day, so none starts shortly before midnight.
    left_s = DAY_S - time.time() % DAY_S
    if left_s < 120:
        time.sleep(left_s)
    with tap.temporary_directory() as folder, Node(folder) as node:
        yield node


@contextmanager
def swarm_directory() -> Iterator[Path]:
    """A fixture: the path of a directory that the case's swarm creates."""
    with tap.temporary_directory() as parent:
        yield parent / "swarm"


def main(cases: Iterable[tap.Case]) -> int:
    """Runs cases that receive a Node. They mostly wait, so several run at once."""
    return tap.run(cases, NAMES, fixture=temporary_node, parallel=6)


def run_program(
    program: str, *words: str | Path, text: bool = True, **options: Any
) -> subprocess.CompletedProcess[Any]:
    """Runs a program of the build to its end, and captures its output."""
    return subprocess.run([BUILD / program, *words], capture_output=True, text=text,
                          timeout=HANG_LIMIT_S, **options)


def controlled_disk(node):
    return compile_library(CONTROLLED_DISK)


def stamp(time_s):
    return datetime.fromtimestamp(time_s, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def clock(time_s, speed=1):
    return f"{int(time.time())},{time_s},{speed}"


def trust_clock(node: Node, time_s: int) -> None:
    """Lets retention count all time up to time_s, as if the recorder had run."""
    process = node.start("--trust-clock", QRES_CLOCK=clock(time_s))
    assert node.end(process) == 0, node.said


def run_at(node, time_s, text, *words):
    """Records text with a trusted clock at time_s. Retention runs before any row."""
    if node.state.exists():
        trust_clock(node, time_s)
    process = node.start("--stdin", "x", *words, QRES_CLOCK=clock(time_s))
    assert node.end(process, text) == 0, node.said


def count(first: int, last: int) -> str:
    return "".join(f"{i},{i * i % 1009}\n" for i in range(first, last))


def stations(hours: int) -> list[str]:
    """Rows of six thermometers up to now: one lies, one froze, one died."""
    now = datetime.now(UTC).replace(minute=0, second=0, microsecond=0)
    lines = (ROOT / "samples/stations.csv").read_text().splitlines()
    rows = [lines[0]]
    for left, line in zip(range(hours, 0, -1), lines[1:], strict=False):
        cells = line.split(",")
        cells[0] = (now - timedelta(hours=left)).strftime("%Y-%m-%dT%H:%M:%SZ")
        if 48 < left <= 240:
            cells[2] = f"{float(cells[2]) + 3:.1f}"
        if 48 < left <= 100:
            cells[4] = "21.4"
        if left <= 100:
            cells[5] = ""
        rows.append(",".join(cells))
    return rows
