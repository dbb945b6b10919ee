#!/usr/bin/env python3
"""test_links.py: members find a common model over links that lose what they carry.

Usage: test_links.py BUILD [KILLS]. Prints TAP. The swarms run side by side, as most of the time
is spent waiting for their rounds.
"""

from __future__ import annotations

import os
import random
import sys
import tempfile
import time
from contextlib import ExitStack
from functools import partial
from typing import Any

from faulty_network import Faults, FaultyNetwork
from test_member import NODES, Swarm, free_ports

KILLS = int(sys.argv[2]) if sys.argv[2:] else 20
PATIENCE_S = 200  # a model that ripens for 32 rounds takes 35 s
SHARES: dict[str, Any] = {"duplicate": 0.05, "reorder": 0.05, "cut": 0.02}


class FarSwarm(Swarm):
    """Its members meet only through a faulty network. The last one has a state folder of
    its own."""

    states = ("state", "apart")
    count = 0

    def __init__(self, folder: str, faults: Faults, *options: str,
                 nodes: int = NODES) -> None:
        # An address of its own: nobody else takes the port of a node that is killed.
        FarSwarm.count += 1
        self.host = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250}.{self.count}"
        ports = free_ports(nodes, self.host)
        self.network = FaultyNetwork(self.host, ports, faults, seed=1)
        super().__init__(folder, ports, self.network.ports[:faults.reachable], *options)
        for number in range(1, nodes):
            self.start(number)
        self.start(nodes, "apart")

    def end(self) -> None:
        try:
            super().end()
        finally:
            self.network.close()
        assert self.network.reused == 0


def have_a_model(count: int, nodes: dict[int, dict[str, Any]]) -> bool:
    """All have the same one in the same round."""
    return (len(nodes) == count
            and len({(node["round"], node["model"]) for node in nodes.values()}) == 1
            and all(node["model"] is not None for node in nodes.values()))


def is_shut_out(number: int, nodes: dict[int, dict[str, Any]]) -> bool:
    """Nobody speaks with it, and the others have a model."""
    others = {serial: node for serial, node in nodes.items() if serial != number}
    return (have_a_model(NODES - 1, others)
            and all(node["revoked"] == [number] for node in others.values())
            and not any(peer["linked"] for peer in nodes[number]["peers"])
            and not any(peer["linked"] and peer["serial"] == number
                        for node in others.values() for peer in node["peers"]))


def revoked_member_is_shut_out(swarm: FarSwarm) -> None:
    """One machine is told, and is back with that after it was killed."""
    said = swarm.qres("cert", "revoke", "fleet", "3")
    assert said == ("wrote fleet/node-03.revoked; "
                    "install it on any node with `qres cert install`\n"), said
    swarm.qres("cert", "install", "fleet/node-03.revoked", "--state", "apart")
    swarm.wait_for(partial(is_shut_out, 3), PATIENCE_S)
    assert "  revoked nodes: 3\n" in swarm.qres("node", "status", "--state", "state")
    swarm.kill(1)
    swarm.start(1)
    swarm.wait_for(partial(is_shut_out, 3), PATIENCE_S)


def killed_members_are_back(swarm: FarSwarm) -> None:
    """At any moment, also while they start. Who says two things in a round is banned."""
    draws = random.Random(KILLS)
    for _ in range(KILLS):
        number = draws.randrange(1, NODES)
        time.sleep(draws.random() / 2)
        swarm.kill(number)
        swarm.start(number)
    before = {serial: node["round"] for serial, node in swarm.wait_for(
        lambda nodes: len(nodes) == NODES, PATIENCE_S).items()}
    nodes = swarm.wait_for(partial(speak_after, before), PATIENCE_S)
    assert all(node["banned"] == 0 for node in nodes.values()), nodes


def speak_after(rounds: dict[int, int], nodes: dict[int, dict[str, Any]]) -> bool:
    return (have_a_model(NODES, nodes)
            and all((node["spoken"] or 0) > rounds[serial]
                    for serial, node in nodes.items()))


def tells_of_bad_links(swarm: FarSwarm) -> None:
    """A swarm that was founded for better ones."""
    end = time.monotonic() + PATIENCE_S
    while "packet loss is higher than" not in (swarm.folder / "log1").read_text():
        assert time.monotonic() < end
        time.sleep(0.1)


CASES = (
    ("members_agree", Faults(**SHARES), "wifi"),
    ("members_behind_routers_agree", Faults(reachable=1, **SHARES), "wifi"),
    ("members_agree_where_half_is_lost", Faults(loss=0.5, **SHARES), "wifi"),
    ("members_agree_where_nine_tenths_are_lost", Faults(loss=0.9, **SHARES), "bad"),
)


def main() -> int:
    print(f"1..{len(CASES) + 3}")
    with ExitStack() as stack:
        swarms = []
        for _, faults, network in CASES:
            folder = stack.enter_context(tempfile.TemporaryDirectory())
            swarms.append(FarSwarm(folder, faults, "--round", "1", "--network", network))
            stack.callback(swarms[-1].end)
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        pair = FarSwarm(folder, Faults(loss=0.8), "--round", "1", nodes=2)
        stack.callback(pair.end)
        for number, (swarm, (name, _, _)) in enumerate(zip(swarms, CASES), 1):
            if number == len(CASES):  # while it takes its time
                killed_members_are_back(swarms[0])
                revoked_member_is_shut_out(swarms[0])
            swarm.wait_for(partial(have_a_model, NODES), PATIENCE_S)
            print(f"ok {number} - {name}", flush=True)
        for number, each in enumerate(("killed_members_are_back",
                                       "revoked_member_is_shut_out"), 1):
            print(f"ok {len(CASES) + number} - {each}")
        tells_of_bad_links(pair)
        print(f"ok {len(CASES) + 3} - tells_of_bad_links")
    return 0


if __name__ == "__main__":
    sys.exit(main())
