#!/usr/bin/env python3
"""test_fleet.py: any member of a swarm knows how all are, linked with it or not.

Usage: test_fleet.py BUILD. Prints TAP. All sockets are of this machine, on ports that
were free a moment ago.
"""

from __future__ import annotations

import json
import math
import random
import sys
import time
from collections.abc import Callable
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from harness import BUILD, NAMES, free_ports, tap, wait_until
from recorder_group import RecorderGroup

NODES = 9  # four links fewer than there are members
CALM = 1200  # readings until a mind knows what calm is

Member = dict[str, Any]


class Fleet(RecorderGroup):
    """Recorders with a state folder each; node N reads what the test writes."""

    def __init__(self, folder: Path) -> None:
        super().__init__(BUILD, folder)
        self.draws = random.Random(20)
        self.read = 0
        self.ports = free_ports(NODES)
        self.qres("swarm", "init", "fleet", "--nodes", str(NODES), "--round", "1",
                  "--contacts", f"127.0.0.1:{self.ports[0]}")

    def start(self, number: int) -> None:
        self.launch(number, f"state{number}", "--stdin", "x", "--join",
                    f"fleet/node-{number:02}.join", "--listen",
                    f"127.0.0.1:{self.ports[number - 1]}")
        level = 0.0
        lines = []
        for _ in range(CALM):  # a sensor that goes back to 20 degrees
            level = 0.9 * level + self.draws.gauss(0, 1)
            lines.append(f"{20 + level:.2f}\n")
        self.say(number, lines)

    def say(self, number: int, lines: list[str]) -> None:
        self.members[number].write("".join(lines))

    def storm(self, number: int) -> None:
        """Some more of weather that no member knows yet."""
        self.read += 200
        self.say(number, [
            f"{20 + 100 * math.sin(i * 2.1) * (1 + math.sin(i * 0.7) / 3):.2f}\n"
            for i in range(self.read - 200, self.read)])
        time.sleep(0.1)  # the storm must last until a census has reported it

    def ask(self) -> dict[str, Any]:
        """What the first one says."""
        node: dict[str, Any] = self.nodes("state1")[1]
        node["all"] = {each["serial"]: each for each in node["members"]}
        return node

    def wait_for(self, what: Callable[[dict[str, Any]], bool],
                 meanwhile: Callable[[], None] = lambda: None) -> dict[str, Any]:
        def find() -> dict[str, Any] | None:
            node = self.ask()
            return node if what(node) else meanwhile()

        return wait_until(find, lambda: json.dumps(self.ask()))


def far_from_first(node: dict[str, Any]) -> int:
    """A member without a link to it."""
    linked = {each["serial"] for each in node["peers"]}
    return next(number for number in range(2, NODES + 1) if number not in linked)


def all_are_known(fleet: Fleet) -> None:
    for number in range(1, NODES + 1):
        fleet.start(number)
    wait_until(lambda: "recording to" in fleet.log(1), "the first node")
    node = fleet.wait_for(lambda node: sum(
        each["sent_bytes"] is not None for each in node["members"]) == NODES)
    assert node["fleet"]["members"] == node["fleet"]["calm"] == NODES, node
    for number, each in node["all"].items():
        assert each["address"] == f"127.0.0.1:{fleet.ports[number - 1]}", each


def storm_of_a_stranger_is_seen(fleet: Fleet) -> None:
    far = far_from_first(fleet.wait_for(lambda node: len(node["peers"]) >= 3))
    fleet.wait_for(lambda node: node["all"][far]["regime"] == "storm",
                   lambda: fleet.storm(far))
    # It heals itself, or another one that has the same weather later helps it.
    def same_weather() -> None:
        for number in far, 2 if far != 2 else 3:
            fleet.storm(number)

    node = fleet.wait_for(
        lambda node: any(each["healed_by"] for each in node["members"]), same_weather)
    healed = next(each for each in node["members"] if each["healed_by"])
    line = (f"node {healed['serial']} adopted a gene (predictor) "
            f"from node {healed['healed_by']}\n")
    assert line in fleet.log(healed["serial"]), line


def dead_member_is_missed(fleet: Fleet) -> None:
    far = far_from_first(fleet.ask())
    fleet.kill(far)

    def is_missed(node: dict[str, Any]) -> bool:
        heard = {number: each["heard_s"] for number, each in node["all"].items()}
        return bool(heard.pop(far) > 3 + max(heard.values()))

    assert fleet.wait_for(is_missed)["fleet"]["members"] == NODES


@contextmanager
def fixture():
    with tap.temporary_directory() as folder, Fleet(folder) as fleet:
        yield fleet


CASES = (all_are_known, storm_of_a_stranger_is_seen, dead_member_is_missed)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=fixture, dependent=True))
