"""training_swarm.py: recorders that train three weights on a stepped clock."""

from __future__ import annotations

import struct
import subprocess
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

import numpy as np
from exact_bodies import Parent, make_body, read_parent
from harness import HANG_LIMIT_S, read_response
from http_api import check_answer
from stepped_swarm import Policy, SteppedSwarm
from vector_swarm import MODEL

# The action of `qres swarm` and its options.
RELEASED = "init", "--faults", "1", "--aggregation", "mean", "--momentum", "0"
TRUSTING = "create", "--bits", "64"
DEFAULT = ("create",)
UNTRUSTING = "create", "--untrusted"


class TrainingSwarm(SteppedSwarm):
    """The first option is the action. Steps last 20 s, and weights start at 0."""

    def __init__(self, build: Path, directory: Path, nodes: int, *options: str) -> None:
        super().__init__(build, directory, nodes, *options)
        # By member, the value of an unanswered change and the model that it refers to.
        self.parents: dict[int, tuple[float, Parent | None]] = {}

    @staticmethod
    def create(build: Path, directory: Path, nodes: int,
               *options: str) -> tuple[str, Policy]:
        contacts, action, rest = options[:2], options[2], options[3:]
        np.savez(directory / "initial.npz", w=np.zeros(3))
        subprocess.run(
            [build / "qres", "swarm", action, "fleet", "--model", "initial.npz",
             "--nodes" if action == "init" else "--members", str(nodes),
             "--round", "20", *contacts, *rest],
            cwd=directory, capture_output=True, check=True)
        policy = (directory / "fleet/node-01.join").read_bytes()[40:]
        return "", Policy(*struct.unpack_from("<QI4H", policy, 80))

    def connect(self, numbers: Iterable[int], *options: str) -> None:
        for number in numbers:
            self.start(number, *options)
        self.pass_steps(2)

    def terminate(self, number: int) -> None:
        """Stops a member cleanly."""
        member, control = self.members.pop(number), self.controls.pop(number)
        self.timers[number] = -1
        member.terminate()
        control.setblocking(False)
        end = time.monotonic() + HANG_LIMIT_S
        while member.poll() is None:  # it may wait for a timer
            assert time.monotonic() < end, self.log(number)
            self.pass_steps(1 / 32)
            with suppress(OSError):
                control.send(b"?")
                while control.recv(1):
                    pass
            time.sleep(0.02)
        control.close()
        assert member.finish() == 0, self.log(number)

    def pass_steps(self, count: float) -> None:
        self.settle(self.controls)  # requests may have set timers
        self.advance(self.now_s + count * self.round_s)

    def url(self, number: int) -> str:
        return f"http://127.0.0.1:{self.http[number]}"

    def ask(self, number: int, suffix: str,
            body: str | bytes | None = None) -> tuple[int, Any]:
        """Requests a model route. The response must match docs/openapi.json."""
        response = read_response(self.send(number, MODEL + suffix, body))
        check_answer("GET" if body is None else "POST",
                     MODEL + suffix.partition("?")[0], response)
        return response.status, response.json()

    def body(self, number: int, value: float, **fields: Any) -> str | bytes:
        if number not in self.parents or self.parents[number][0] != value:
            self.parents[number] = value, read_parent(self, number, np.zeros(3))
        return make_body(self, number, self.parents[number][1], [value] * 3, **fields)

    def submit(self, number: int, value: float, **fields: Any) -> tuple[int, Any]:
        """Does not wait, so the status of a pending change is 504."""
        status, answer = self.ask(number, "?timeout=0",
                                  self.body(number, value, **fields))
        if status != 504:
            self.parents.pop(number, None)
        return status, answer

    def history(self, number: int) -> Any:
        return self.ask(number, "/history")[1]["models"]

    def apply(self, numbers: Iterable[int], value: float = 0) -> Any:
        """Repeats a change until it has counted on these members. Returns the model."""
        waiting, models = set(numbers), []

        def poll() -> bool:
            for number in sorted(waiting):
                status, answer = self.submit(number, value)
                assert status in (200, 504), answer
                if status == 200:
                    waiting.remove(number)
                    models.append(answer)
            return not waiting

        self.advance_until(poll, "a model", 60)
        return models[-1]
