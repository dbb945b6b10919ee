"""committee_swarm.py: qresd processes that form a committee swarm on loopback.

All datagrams pass through a FaultyNetwork, which also counts their bytes. A step
may be lost on a busy machine, so tests wait for conditions and not for steps.
"""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from faulty_network import Faults, FaultyNetwork
from vector_swarm import HANG_LIMIT_S, MODEL, Swarm, free_ports, wait_until

POLICY = f"{MODEL}/policy"


class CommitteeSwarm(Swarm):
    """`options` go to `qres swarm init`, as in "--vector", "3", "--faults", "1".

    A step lasts one second unless they contain --round or --daily-bytes. The clock
    runs `speed` times as fast as real time. `spare` reserves ports for added nodes.
    """

    hosts = itertools.count(1)

    def __init__(
        self,
        build: Path,
        directory: Path,
        nodes: int,
        *options: str,
        speed: int = 1,
        loss: float = 0,
        seed: int = 1,
        spare: int = 0,
    ) -> None:
        # With its own address, no other test takes the port of a killed node.
        pid = os.getpid()
        self.host = f"127.{pid // 250 % 250 + 1}.{pid % 250}.{next(self.hosts)}"
        self.network = FaultyNetwork(
            self.host,
            free_ports(nodes + spare, self.host),
            Faults(loss, delay_s=0, jitter_s=0.001),
            seed,
        )
        super().__init__(build, directory, nodes, *options, speed=speed)
        self.udp = self.network.nodes
        if speed == 1:
            self.skip_syncs()

    def __exit__(self, kind: object, *rest: object) -> None:
        try:
            super().__exit__(kind, *rest)
        finally:
            self.network.close()
        assert self.network.reused == 0

    def public_ports(self) -> list[int]:
        return self.network.ports

    def arguments(self, number: int) -> list[str]:
        digits = 2 if len(self.numbers) < 100 else 3
        return [
            "--state",
            f"state{number}",
            "--join",
            f"fleet/node-{number:0{digits}}.join",
            "--listen",
            f"{self.host}:{self.udp[number - 1]}",
        ]

    def start_all(self, *options: str, numbers: Iterable[int] | None = None) -> None:
        """Starts members, and waits until each has heard from a peer."""
        for number in self.numbers if numbers is None else numbers:
            self.start(number, *options)
        wait_until(
            lambda: all(self.policy(n)["current"] for n in self.members), "peers"
        )

    def url(self, number: int) -> str:
        return f"http://127.0.0.1:{self.http[number]}"

    def policy(self, number: int) -> Any:
        """Unlike node(), this starts no census and so causes no traffic."""
        return self.get(number, POLICY)

    def model(self, number: int) -> Any:
        """The member's certified model, or None."""
        status, answer = self.request(number, MODEL)
        assert status in (200, 404), answer
        return answer if status == 200 else None

    def sent_bytes(self, number: int) -> int:
        """Over all runs of the member, with IPv4 and UDP headers, before loss."""
        return self.network.sent[number - 1]

    def submit(
        self,
        number: int,
        change: Sequence[float],
        error: float | None = None,
        timeout: float = HANG_LIMIT_S,
    ) -> tuple[int, Any]:
        """With a timeout of 0, it returns 504 at once and the submission stays."""
        body = {
            "change": list(change),
            "initial": self.policy(number)["initial"],
            "error": error,
        }
        return self.request(number, f"{MODEL}?timeout={timeout}", json.dumps(body))

    def step(
        self,
        changes: Mapping[int, Sequence[float]],
        error: float | None = None,
        limit_s: float = HANG_LIMIT_S,
    ) -> Any:
        """Submits on these members, and returns their next common model.

        It does not wait for every change to be included: members that miss the
        step may be too few for another. Their submissions stay until replaced.
        """
        before = max((self.model(n) or {"step": -1})["step"] for n in changes)
        with ThreadPoolExecutor(len(changes)) as pool:
            for status, answer in pool.map(
                lambda n: self.submit_anew(n, changes[n], error), changes
            ):
                assert status in (200, 504), answer
        return self.common_model(changes, before, limit_s)

    def submit_anew(
        self, number: int, change: Sequence[float], error: float | None
    ) -> tuple[int, Any]:
        """A repeated change first collects the outcome of the earlier submission."""
        answer = self.submit(number, change, error, 0)
        if answer[0] == 200 or answer[1]["code"] == "consumed":
            return self.submit(number, change, error, 0)
        return answer

    def common_model(
        self, numbers: Iterable[int], after: int = -1, limit_s: float = HANG_LIMIT_S
    ) -> Any:
        """Waits until these members have the same model, of a step above `after`."""
        members = list(numbers)

        def find() -> Any:
            first = self.model(members[0])
            return (
                first is not None
                and first["step"] > after
                and all(self.model(n) == first for n in members[1:])
                and first
            )

        return wait_until(
            find,
            lambda: json.dumps({n: self.node(n)["vector"] for n in members}),
            limit_s,
        )
