"""stepped_recorder.py: a qresd whose clock moves only when the caller advances it.

With preload/stepped_clock.c, time passes only while the recorder and its child
processes are idle. Weeks take seconds, and a slow machine changes nothing.
"""

from __future__ import annotations

import mmap
import os
import select
import signal
import socket
import struct
from contextlib import suppress
from pathlib import Path
from typing import Any

from preload_library import NORMAL_PRIORITY, compile_library, named_library
from recorder_fixture import HANG_LIMIT_S, Process, Recorder, preload_variables


class SteppedRecorder(Recorder):
    """Accepts line protocol.

    Beyond their first second, steps count `dilation` times less for its timers than
    for its time of day. The costly hourly work then runs that much less often.
    """

    busy_limit_s = HANG_LIMIT_S  # for all the work of one step

    def __init__(self, build: Path, folder: str | Path, start_s: int,
                 dilation: int = 1) -> None:
        self.directory = Path(folder) / "stepped"
        self.directory.mkdir()
        libraries = named_library("stepped_clock"), compile_library(NORMAL_PRIORITY)
        super().__init__(build, folder, environment={
            **os.environ, **preload_variables(*libraries), "TZ": "UTC",
            "STEPPED_CLOCK": str(self.directory), "STEPPED_CHILDREN": "1"})
        self.dilation = dilation
        (self.directory / "clock").write_bytes(struct.pack("qq", start_s * 10**6, 0))
        with (self.directory / "clock").open("r+b") as file:
            self.clock_us = memoryview(mmap.mmap(file.fileno(), 16)).cast("q")
        self.listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.listener.settimeout(HANG_LIMIT_S)
        self.listener.bind(str(self.directory / "control"))
        self.listener.listen()
        self.refuse_child("--storage-figures")  # would run every minute

    @property
    def now_s(self) -> float:
        return sum(self.clock_us) / 1e6

    def refuse_child(self, first_argument: str) -> None:
        (self.directory / first_argument).touch()

    def start(self, *arguments: str | Path, **options: Any) -> Process:
        process = super().start("--influx", "yes", "--http", "0", *arguments, **options)
        self.control = self.listener.accept()[0]
        self.control.settimeout(self.busy_limit_s)
        self.writer: socket.socket | None = None
        assert self.settle(), self.log
        return process

    def settle(self) -> bool:
        """Waits until the recorder is idle. Returns False if it has exited."""
        with suppress(ConnectionError):
            self.control.send(b"?")
            if report := self.control.recv(8):
                self.timer_us: int = struct.unpack("q", report)[0]
                return True
        return False

    def set_clock(self, time_s: float) -> None:
        """Never moves it back. The recorder need not be running."""
        step_ms = max(round((time_s - self.now_s) * 1000), 0)
        counted_ms = max(min(step_ms, 1000), step_ms // self.dilation)
        self.clock_us[1] += (step_ms - counted_ms) * 1000
        self.clock_us[0] += counted_ms * 1000

    def advance(self, time_s: float) -> None:
        """Moves to that time in one step, in which each due timer runs once."""
        self.set_clock(time_s)
        assert self.settle(), self.log

    def run_next_timer(self) -> bool:
        self.clock_us[0] = min(self.timer_us, self.clock_us[0] + 10**6)
        return self.settle()

    def write(self, lines: str, path: str = "/write?precision=ns") -> None:
        """Returns once the lines, with timestamps in nanoseconds, are acknowledged."""
        # http.client would cost more than the recorder, which closes idle connections.
        if self.writer is None or select.select([self.writer], [], [], 0)[0]:
            self.writer = socket.create_connection(("127.0.0.1", self.port))
        body = lines.encode()
        self.writer.sendall(b"POST %b HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                            b"Content-Type: text/plain\r\n"
                            b"Content-Length: %d\r\n\r\n%b"
                            % (path.encode(), len(body), body))
        assert self.settle(), self.log
        # Under load, the kernel may deliver either message after the recorder's report.
        while not select.select([self.writer], [], [], 0.2)[0]:
            assert self.run_next_timer(), self.log
        response = self.writer.recv(65536)
        assert response.startswith((b"HTTP/1.1 200", b"HTTP/1.1 204")), response

    def reload(self) -> None:
        """Requires valid settings that the recorder applies without a new start."""
        logged = len(self.log)
        self.process.send_signal(signal.SIGHUP)
        while "recording to" not in self.log[logged:]:
            assert self.settle() and self.run_next_timer(), self.log

    def stop(self) -> None:
        self.process.terminate()
        while self.settle() and self.run_next_timer():
            pass
        assert self.process.finish() == 0, self.log
