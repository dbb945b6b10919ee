#!/usr/bin/env python3
"""test_links.py: members find a common model over links that lose what they carry.

Usage: test_links.py BUILD [KILLS]. Prints TAP. The swarms run side by side, as most of the time
is spent waiting for their rounds.
"""

from __future__ import annotations

import random
import sys
import time
from contextlib import contextmanager
from functools import partial
from typing import Any

from faulty_network import Faults
from harness import KILLS, NAMES, tap
from member_swarm import NODES, SHARES, FarSwarm, have_a_model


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
    swarm.wait_for(partial(is_shut_out, 3))
    assert "  revoked nodes: 3\n" in swarm.qres("node", "status", "--state", "state")
    swarm.kill(1)
    swarm.start(1)
    swarm.wait_for(partial(is_shut_out, 3))


def killed_members_are_back(swarm: FarSwarm) -> None:
    """At any moment, also while they start. Who says two things in a round is banned."""
    draws = random.Random(KILLS)
    for _ in range(KILLS):
        number = draws.randrange(1, NODES)
        time.sleep(draws.random() / 2)
        swarm.kill(number)
        swarm.start(number)
    before = {serial: node["round"] for serial, node in swarm.wait_for(
        lambda nodes: len(nodes) == NODES).items()}
    nodes = swarm.wait_for(partial(speak_after, before))
    assert all(node["banned"] == 0 for node in nodes.values()), nodes


def speak_after(rounds: dict[int, int], nodes: dict[int, dict[str, Any]]) -> bool:
    return (have_a_model(NODES, nodes)
            and all((node["spoken"] or 0) > rounds[serial]
                    for serial, node in nodes.items()))


def tells_of_bad_links(swarm: FarSwarm) -> None:
    """A swarm that was founded for better ones."""
    swarm.members[1].wait_for_log("packet loss is higher than")


def members_agree(swarm: FarSwarm) -> None:
    swarm.wait_for(partial(have_a_model, NODES))


@contextmanager
def fixture(faults: Faults, network: str, nodes: int = NODES):
    options = ("--network", network) if network else ()
    with (tap.temporary_directory() as folder,
          FarSwarm(folder, faults, "--round", "1", *options, nodes=nodes) as swarm):
        yield swarm


CHAINS = (
    tap.Chain(partial(fixture, Faults(**SHARES), "wifi"),
              [members_agree, killed_members_are_back, revoked_member_is_shut_out]),
    tap.Chain(partial(fixture, Faults(reachable=1, **SHARES), "wifi"),
              [("members_behind_routers_agree", members_agree)]),
    tap.Chain(partial(fixture, Faults(loss=0.5, **SHARES), "wifi"),
              [("members_agree_where_half_is_lost", members_agree)]),
    tap.Chain(partial(fixture, Faults(loss=0.9, **SHARES), "bad"),
              [("members_agree_where_nine_tenths_are_lost", members_agree)]),
    tap.Chain(partial(fixture, Faults(loss=0.8), "", 2), [tells_of_bad_links]),
)

if __name__ == "__main__":
    sys.exit(tap.run(CHAINS, NAMES, parallel=len(CHAINS)))
