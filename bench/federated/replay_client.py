"""replay_client.py: a client without training, which records the costs so far."""
import contextlib
import os
import re
import time
from collections import deque
from pathlib import Path
from typing import Any

from .network import Floats


def read_usage(first_pid: int) -> tuple[float, float, float]:
    """Returns the CPU seconds and the peak resident bytes of a namespace's processes.

    These are two sums, followed by the highest peak of a recorder.
    """
    ticks = peak_kib = recorder_kib = 0
    for process in Path("/proc").glob("[0-9]*"):
        if int(process.name) >= first_pid:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                name, _, fields = (process / "stat").read_text().rpartition(")")
                ticks += sum(map(int, fields.split()[11:15]))  # with its ended children
                own_kib = sum(map(int, re.findall(
                    r"VmHWM:\s*(\d+)", (process / "status").read_text())))
                peak_kib += own_kib
                if name.endswith("(qresd"):
                    recorder_kib = max(recorder_kib, own_kib)
    return ticks / os.sysconf("SC_CLK_TCK"), 1024 * peak_kib, 1024 * recorder_kib


class ReplayClient:
    """Adds and subtracts one change in turn, so that the weights keep their size.

    The first step is not timed.
    """

    def __init__(self, initial: Floats, change: Floats, steps: int, member: int,
                 first_pid: int) -> None:
        self.initial, self.change = initial, change
        self.member, self.first_pid, self.rounds = member, first_pid, steps + 2
        self.count = 500 + 50 * member  # of examples
        self.times: list[tuple[float, ...]] = []  # seconds, read_usage()
        self.models: deque[Floats] = deque(maxlen=2 if member == 0 else 0)

    def fit(self, parameters: list[Floats],
            config: Any) -> tuple[list[Floats], int, dict[str, float]]:
        is_read = self.member == 0 and len(self.times) in (1, self.rounds - 1)
        self.times.append((time.monotonic(),
                           *(read_usage(self.first_pid) if is_read else (0, 0, 0))))
        model = parameters[0]
        self.models.append(model)
        is_added = (self.rounds - len(self.times)) % 2  # as in the last timed step
        trained = model + self.change if is_added else model - self.change
        return [trained], self.count, {}
