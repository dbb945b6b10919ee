"""stepped_swarm.py: qresd processes on loopback whose clock the test advances.

QRES_CLOCK alone is not enough to measure days of traffic: a process that stalls for a
second would miss hours, and its peers would replace their links. With stepped_clock.c,
time passes only while all processes are idle. The same library reports each datagram
that they pass to the kernel.
"""

from __future__ import annotations

import heapq
import json
import mmap
import re
import socket
import struct
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, NamedTuple

from faulty_network import HEADERS
from recorder_group import RecorderGroup
from vector_swarm import MODEL, Swarm, calm_readings

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from free_ports import free_ports
from preload_library import named_library
from recorder_fixture import HANG_LIMIT_S

DAY_S = 86400
UNITS_S = {"s": 1, "min": 60, "h": 3600, "days": DAY_S}
UNITS_BYTES = {"bytes": 1, "KB": 10**3, "MB": 10**6, "GB": 10**9}


class Policy(NamedTuple):
    """Bytes 80 to 99 of spec/protocol.md 1."""

    round_us: int
    fleet: int
    publishers: int
    history: int
    authors: int
    ripening: int


class SteppedSwarm(Swarm):
    """Creates a swarm in `directory`. Times are simulated seconds since then."""

    @classmethod
    def create(cls, build: Path, directory: Path, nodes: int,
               *options: str) -> tuple[str, Policy]:
        """Returns what `swarm init` printed, and the policy that it chose."""
        report = subprocess.run(
            [build / "qres", "swarm", *cls.creation, str(nodes), *options],
            cwd=directory, text=True, capture_output=True, check=True).stdout
        policy = next(directory.glob("fleet/*.join")).read_bytes().partition(b"QRP1")[2]
        return report, Policy(*struct.unpack_from("<QI4H", policy, 76))

    def __init__(self, build: Path, directory: Path, nodes: int, *options: str,
                 contacts: int = 1, speed: int = 0) -> None:
        directory.mkdir()
        RecorderGroup.__init__(self, build, directory)
        self.numbers = range(1, nodes + 1)
        self.udp = free_ports(nodes)
        self.http = {}
        addresses = ",".join(f"127.0.0.1:{port}" for port in self.udp[:contacts])
        self.report, self.policy = self.create(build, directory, nodes, "--contacts",
                                               addresses, *options)
        self.round_s = self.policy.round_us / 1e6
        # Timers have a resolution of `speed` ms, and a lower speed costs more steps.
        self.speed = speed = speed or min(int(2 * self.round_s), 10**6)
        self.by_port = dict(zip(self.udp, self.numbers))
        self.sent: list[tuple[float, int, int, int]] = []  # time, node, bytes, kind
        self.controls: dict[int, socket.socket] = {}
        self.timers: dict[int, int] = {}
        self.queue: list[tuple[int, int]] = []
        self.readings = {number: calm_readings(number, 4000) for number in self.numbers}
        start_us = int(time.time()) * 10**6
        self.start_us = self.now_us = start_us
        (directory / "clock").write_bytes(struct.pack("q", start_us))
        with (directory / "clock").open("r+b") as file:
            # An assignment is one store. struct.pack_into would first write zeros, and
            # a recorder that reads those sleeps for weeks.
            self.clock = memoryview(mmap.mmap(file.fileno(), 8)).cast("q")
        self.listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.listener.bind(str(directory / "control"))
        self.listener.listen()
        self.environment.update(
            QRES_CLOCK=f"{start_us // 10**6},{start_us // 10**6},{speed}",
            STEPPED_CLOCK=str(directory))
        self.preloads = [named_library("stepped_clock")]

    def stop_all(self) -> None:
        """A recorder may wait for a timer before it exits."""
        for member in self.members.values():
            member.terminate()
        for control in self.controls.values():
            control.setblocking(False)
        end = time.monotonic() + HANG_LIMIT_S
        while running := [n for n, p in self.members.items() if p.poll() is None]:
            assert time.monotonic() < end, self.log(running[0])
            self.now_us += 20000
            self.clock[0] = self.now_us
            for number in self.controls.keys() & running:
                with suppress(OSError):
                    self.controls[number].send(b"?")
                # After a stall, unread reports would fill the socket and block it.
                with suppress(OSError):
                    while self.controls[number].recv(1):
                        pass
            time.sleep(0.02)
        super().stop_all()

    def arguments(self, number: int) -> list[str]:
        words = super().arguments(number)
        words[3] = f"fleet/node-{number:0{3 if len(self.numbers) > 99 else 2}}.join"
        return words

    @property
    def now_s(self) -> float:
        return (self.now_us - self.start_us) * self.speed / 1e6

    def printed(self, pattern: str, units: dict[str, int]) -> float:
        """The quantity that `swarm init` printed in place of the % in `pattern`."""
        found = re.search(pattern.replace("%", r"([\d.]+) (\w+)"), self.report)
        assert found, self.report
        return float(found[1]) * units[found[2]]

    def start(self, number: int, *options: str, qresd: Path | None = None,
              port: int = 0) -> None:
        super().start(number, *options, qresd=qresd, port=port)
        self.controls[number] = self.listener.accept()[0]
        self.controls[number].settimeout(HANG_LIMIT_S)
        self.settle([number])

    def kill(self, number: int) -> None:
        super().kill(number)
        self.controls.pop(number).close()
        self.timers[number] = -1

    def reserve_ports(self, count: int) -> None:
        """For the next node numbers."""
        self.udp += free_ports(count)
        self.by_port = {port: index + 1 for index, port in enumerate(self.udp)}

    def start_all(self, *options: str) -> None:
        for number in self.numbers:
            self.start(number, "--post", "x", *options)

    def post_rows(self, number: int, values: Iterable[float]) -> None:
        """The response is not awaited, because it may depend on a timer."""
        text = "value\n" + "".join(f"{value:.2f}\n" for value in values)
        with closing(self.send(number, "/api/v1/streams/x/samples", text,
                               **{"Content-Type": "text/csv"})):
            self.settle([number])

    def feed(self, rows: int) -> None:
        """Gives each node further readings of a calm sensor."""
        for number, readings in self.readings.items():
            assert len(readings) >= rows
            self.post_rows(number, readings[:rows])
            del readings[:rows]

    def settle(self, numbers: Iterable[int]) -> None:
        """Waits until these nodes, and all that they send to, are idle."""
        busy = set(numbers)
        while busy:
            asked, busy = busy, set()
            for number in asked:
                self.controls[number].send(b"?")
            for number in asked:
                report = self.controls[number].recv(1 << 17)
                assert report, self.log(number)
                self.timers[number] = struct.unpack_from("q", report)[0]
                heapq.heappush(self.queue, (self.timers[number], number))
                for port, size, kind in struct.iter_unpack("HHH", report[8:]):
                    self.sent.append((self.now_s, number, size + HEADERS, kind))
                    busy.add(self.by_port[port])
            busy &= self.controls.keys()

    def advance(self, until_s: float) -> None:
        """Runs every timer up to that time."""
        end_us = self.start_us + int(until_s * 1000 / self.speed) * 1000
        while self.now_us < end_us:
            self.now_us = min(end_us, self.queue[0][0])
            self.clock[0] = self.now_us
            due = set()
            while self.queue and self.queue[0][0] <= self.now_us:
                timer_us, number = heapq.heappop(self.queue)
                if self.timers[number] == timer_us:
                    due.add(number)
            self.settle(due)

    def advance_until(self, condition: Callable[[], object], what: str,
                      rounds_max: int = 200) -> None:
        """Tests the condition twice per round."""
        end_s = self.now_s + rounds_max * self.round_s
        while not condition():
            assert self.now_s < end_s, f"{rounds_max} rounds passed without {what}"
            self.settle(self.controls)  # requests may have set timers
            self.advance(self.now_s + self.round_s / 2)

    def train(self, changes: Mapping[int, list[float]]) -> list[Any]:
        """Submits changes to a committee, and returns the models a step later."""
        for number, change in changes.items():
            body = json.dumps({"change": change})
            answer = self.request(number, f"{MODEL}?timeout=0", body)
            assert answer[0] == 504, answer
        self.settle(changes)
        self.advance(self.now_s + self.round_s)
        return [self.request(number, MODEL)[1] for number in changes]

    def bytes_sent(self, from_s: float, until_s: float) -> Counter[int]:
        """Per node, with the headers of IPv4 and UDP."""
        totals = Counter(dict.fromkeys(self.numbers, 0))
        for time_s, number, size, _ in self.sent:
            if from_s <= time_s < until_s:
                totals[number] += size
        return totals
