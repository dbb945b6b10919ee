"""member_swarm.py: swarms of recorders that read standard input, in real time."""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import replayed
from faulty_network import Faults, FaultyNetwork
from harness import BUILD, HANG_LIMIT_S, free_ports, wait_until
from recorder_group import RecorderGroup
from vector_swarm import calm_readings

NODES = 8
SHARES: dict[str, Any] = {"duplicate": 0.05, "reorder": 0.05, "cut": 0.02}

Nodes = dict[int, dict[str, Any]]


class Swarm(RecorderGroup):
    """Recorders that share a state directory. Node N records the stream tN."""

    states: tuple[str, ...] = ("state",)
    host = "127.0.0.1"

    def __init__(self, folder: str | Path, ports: list[int], contacts: list[int],
                 *options: str) -> None:
        """The nodes listen on `ports`, and call the first two `contacts`."""
        super().__init__(BUILD, Path(folder))
        self.ports = ports
        self.starts = 0
        self.seen: set[replayed.Seen] = set()
        self.qres("swarm", "init", "fleet", "--nodes", str(len(ports)), *options,
                  "--contacts", ",".join(f"127.0.0.1:{port}" for port in contacts[:2]))

    def start(self, number: int, state: str = "state") -> None:
        digits = 2 if len(self.ports) < 100 else 3
        member = self.launch(number, state, "--stdin", f"t{number}",
                             "--join", f"fleet/node-{number:0{digits}}.join",
                             "--listen", f"{self.host}:{self.ports[number - 1]}",
                             "--record-events", f"node{number}.events")
        self.starts += 1  # other readings after each start give another update
        readings = calm_readings(self.starts, 100)
        member.write("".join(f"{value:.2f}\n" for value in readings))

    def look(self) -> Nodes:
        """The status of each node. Its global model is added to `seen`."""
        nodes = self.nodes(*self.states)
        self.seen |= {replayed.Seen(serial, node["round"], node["model"])
                      for serial, node in nodes.items() if node["model"] is not None}
        return nodes

    def wait_for(self, condition: Callable[[Nodes], bool],
                 limit_s: float = HANG_LIMIT_S) -> Nodes:
        def find() -> list[Nodes]:
            nodes = self.look()
            return [nodes] if condition(nodes) else []

        return wait_until(find, lambda: json.dumps(self.look()), limit_s)[0]


class FarSwarm(Swarm):
    """Members that meet through a faulty network. The last has its own state."""

    states = ("state", "apart")
    hosts = itertools.count(1)

    def __init__(self, folder: str | Path, faults: Faults, *options: str,
                 nodes: int = NODES) -> None:
        # With its own address, no other test takes the port of a killed node.
        pid = os.getpid()
        self.host = f"127.{pid // 250 % 250 + 1}.{pid % 250}.{next(self.hosts)}"
        ports = free_ports(nodes, self.host)
        self.network = FaultyNetwork(self.host, ports, faults, seed=1)
        super().__init__(folder, ports, self.network.ports[:faults.reachable], *options)
        for number in range(1, nodes):
            self.start(number)
        self.start(nodes, "apart")

    def __exit__(self, kind: object, *rest: object) -> None:
        try:
            super().__exit__(kind, *rest)
        finally:
            self.network.close()
        assert self.network.reused == 0


def have_a_model(count: int, nodes: dict[int, dict[str, Any]]) -> bool:
    """All have the same one in the same round."""
    return (len(nodes) == count
            and len({(node["round"], node["model"]) for node in nodes.values()}) == 1
            and all(node["model"] is not None for node in nodes.values()))
