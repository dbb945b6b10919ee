"""masked_swarm.py: a masked committee swarm whose clock the test advances.

Time stands still while a member computes a proof, so no deadline depends on the load.
"""

from __future__ import annotations

import signal
import struct
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from stepped_swarm import SteppedSwarm


class MaskedSwarm(SteppedSwarm):
    """`options` go to `qres swarm init --masked`."""

    def __init__(self, build: Path, directory: Path, nodes: int, *options: str) -> None:
        super().__init__(build, directory, nodes, "--masked", *options, contacts=2)
        join = (directory / "fleet" / "node-01.join").read_bytes()
        origin_us, = struct.unpack_from("<Q", join, join.index(b"QRP1") + 72)
        self.origin_s: float = (origin_us - self.start_us) / 1e6

    def connect(self) -> None:
        for number in self.numbers:
            if number not in self.members:
                self.start(number)
        self.finish_step()

    @property
    def step(self) -> int:
        return int((self.now_s - self.origin_s) // self.round_s)

    def advance_to(self, step: float) -> None:
        self.settle(self.controls)  # requests may have set timers
        self.advance(self.origin_s + step * self.round_s)

    def finish_step(self) -> None:
        """Advances to the next time at which 99 % of a step has passed."""
        position = (self.now_s - self.origin_s) / self.round_s
        self.advance_to(int(position + 0.02) + 0.99)

    @contextmanager
    def suspended(self, number: int) -> Iterator[None]:
        """Time passes without this member, which then receives its datagrams late."""
        control = self.controls.pop(number)
        self.timers[number] = -1
        self.members[number].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.members[number].send_signal(signal.SIGCONT)
            self.controls[number] = control

    def roster(self) -> bytes:
        return (self.directory / "fleet" / "masked.roster").read_bytes()

    def aggregator(self, step: int) -> int:
        """The node that collects this step's round, if there is one group."""
        position = step % len(self.numbers)
        return int(struct.unpack_from("<Q", self.roster(), 60 + 72 * position)[0])
