#!/usr/bin/env python3
"""test_member.py: eight processes with a join file each are one swarm.

Usage: test_member.py BUILD [KILLS]. Prints TAP. All sockets are of this machine, on
ports that were free a moment ago.
"""

from __future__ import annotations

import json
import random
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import replayed
from free_ports import free_ports

BUILD = Path(sys.argv[1]).resolve()
KILLS = int(sys.argv[2]) if sys.argv[2:] else 2
NODES = 8
PATIENCE_S = 60  # on a machine that is busy


class Swarm:
    """Recorders that share a state folder; node N records stream tN."""

    states: tuple[str, ...] = ("state",)
    host = "127.0.0.1"

    def __init__(self, folder: str, ports: list[int], contacts: list[int],
                 *options: str) -> None:
        """`ports`: where each listens; `contacts`: where two of them are called."""
        self.folder = Path(folder)
        self.ports = ports
        self.members: dict[int, subprocess.Popen[str]] = {}
        self.starts = 0
        self.seen: set[replayed.Seen] = set()
        self.qres("swarm", "init", "fleet", "--nodes", str(len(ports)), *options,
                  "--contacts", ",".join(f"127.0.0.1:{port}" for port in contacts[:2]))

    def qres(self, *words: str, or_none: bool = False) -> str:
        done = subprocess.run([BUILD / "qres", *words], cwd=self.folder,
                              capture_output=True, text=True, check=False)
        assert done.returncode in (0, int(or_none)), done.stderr
        return done.stdout

    def start(self, number: int, state: str = "state") -> None:
        digits = 2 if len(self.ports) < 100 else 3
        member = subprocess.Popen(
            [BUILD / "qresd", "--state", state, "--stdin", f"t{number}", "--join",
             f"fleet/node-{number:0{digits}}.join", "--listen",
             f"{self.host}:{self.ports[number - 1]}", "--record-events",
             f"node{number}.events"], text=True, cwd=self.folder,
            stdin=subprocess.PIPE, stderr=(self.folder / f"log{number}").open("a"))
        self.starts += 1
        draws = random.Random(self.starts)  # it has something else to say
        level = 0.0
        assert member.stdin is not None
        for _ in range(100):  # a sensor that goes back to 20 degrees
            level = 0.9 * level + draws.gauss(0, 1)
            member.stdin.write(f"{20 + level:.2f}\n")
        member.stdin.flush()
        self.members[number] = member

    def kill(self, number: int) -> None:
        self.members[number].send_signal(signal.SIGKILL)
        self.members.pop(number).wait()

    def look(self) -> dict[int, dict[str, Any]]:
        """What each node says of itself."""
        nodes = [each for state in self.states for each in json.loads(
            self.qres("node", "status", "--json", "--state", state, or_none=True))]
        found = {each["node"]["serial"]: each["node"] for each in nodes
                 if "node" in each}
        self.seen |= {replayed.Seen(serial, node["round"], node["model"])
                      for serial, node in found.items() if node["model"] is not None}
        return found

    def wait_for(self, what: Callable[[dict[int, dict[str, Any]]], bool],
                 patience_s: float = PATIENCE_S) -> dict[int, dict[str, Any]]:
        end = time.monotonic() + patience_s
        while True:
            nodes = self.look()
            if what(nodes):
                return nodes
            assert time.monotonic() < end, json.dumps(nodes, indent=1)
            time.sleep(0.1)

    def end(self) -> None:
        for member in self.members.values():
            member.terminate()
        for number, member in self.members.items():
            log = self.folder / f"log{number}"
            assert member.wait(timeout=PATIENCE_S) == 0, log.read_text()[-2000:]


def agree(nodes: dict[int, dict[str, Any]]) -> bool:
    """All are in one round, and have one model that all of them made."""
    return (len(nodes) == NODES
            and len({node["round"] for node in nodes.values()}) == 1
            and all(node["authors"] == NODES and node["trouble"] is None
                    for node in nodes.values())
            and len({node["model"] for node in nodes.values()}) == 1)


def is_there(number: int, nodes: dict[int, dict[str, Any]]) -> bool:
    return number in nodes


def has_stored(number: int, spoken: int, nodes: dict[int, dict[str, Any]]) -> bool:
    """A node lists its own update once it has been synced."""
    return any(each["serial"] == number and each["round"] >= spoken
               for each in nodes[number]["speakers"])


def speaks_again(number: int, before: int, nodes: dict[int, dict[str, Any]]) -> bool:
    return agree(nodes) and nodes[number]["spoken"] > before


def says_what_it_cannot_learn(swarm: Swarm) -> None:
    for column, wanted in ("b", 0), ("c", 1):
        done = subprocess.run(
            [BUILD / "qresd", "--state", "first", "--stdin", "x", "--speaks",
             f"x:{column}", "--join", "fleet/node-01.join", "--listen",
             f"127.0.0.1:{swarm.ports[0]}"], cwd=swarm.folder, input="a,b\n1,2\n",
            capture_output=True, text=True, check=False, timeout=PATIENCE_S)
        assert done.returncode == 0, done
        assert done.stderr.count("the input has no column c") == wanted, done


def members_agree(swarm: Swarm) -> None:
    for number in range(1, NODES + 1):
        swarm.start(number)
    first = swarm.wait_for(agree)[1]
    later = swarm.wait_for(lambda nodes: agree(nodes)
                           and nodes[1]["round"] > first["round"])[1]
    assert later["model"] != first["model"]  # it goes on

    def is_confirmed(_: object) -> bool:
        """Updates show the digest of an earlier round, so they agree later."""
        words = swarm.qres("node", "peers", "--state", "state").splitlines()
        return (sum(line.startswith("node ") and "identical on 8 of 8" in line
                    for line in words) == NODES
                and any("loss 0 %" in line for line in words))

    swarm.wait_for(is_confirmed)


def killed_member_is_back(swarm: Swarm) -> None:
    """It knows what it said, and so says nothing else in that round. Whoever says
    two things is banned by all who hear them."""
    draws = random.Random(KILLS)
    for _ in range(KILLS):
        number = draws.randrange(1, NODES + 1)
        before = swarm.look()[number]["spoken"]
        swarm.wait_for(partial(has_stored, number, before))
        time.sleep(draws.random())  # anywhere in a round
        swarm.kill(number)
        swarm.start(number)
        again = swarm.wait_for(partial(is_there, number))
        assert (again[number]["spoken"] or 0) >= before, again[number]
        nodes = swarm.wait_for(partial(speaks_again, number, before))
        assert all(node["banned"] == 0 for node in nodes.values()), nodes


def one_process_is_a_node(swarm: Swarm) -> None:
    for state in "state", "other":
        done = subprocess.run(
            [BUILD / "qresd", "--state", state, "--join", "fleet/node-01.join",
             "--listen", f"127.0.0.1:{free_ports(1)[0]}"], cwd=swarm.folder,
            capture_output=True, text=True, check=False, timeout=PATIENCE_S)
        assert done.returncode == 3, done
        assert "another qresd is already using this join file" in done.stderr, done


def members_leave(swarm: Swarm) -> None:
    """The recorders go on."""
    said = swarm.qres("node", "leave", "--state", "state")
    assert said.count(" of swarm fleet is leaving") == NODES, said
    swarm.wait_for(lambda nodes: not nodes)
    assert len(json.loads(swarm.qres("node", "status", "--json", "--state",
                                     "state"))) == NODES


def logs_replay(swarm: Swarm) -> None:
    swarm.end()
    replayed.check_models(BUILD, swarm.folder, swarm.seen)
    replayed.check_fault(BUILD, swarm.folder / "node1.events")
    replayed.check_damage(BUILD, swarm.folder / "node2.events")


def main() -> int:
    cases = (says_what_it_cannot_learn, members_agree, one_process_is_a_node,
             killed_member_is_back, members_leave, logs_replay)
    print(f"1..{len(cases)}")
    with tempfile.TemporaryDirectory() as folder:
        ports = free_ports(NODES)
        swarm = Swarm(folder, ports, ports, "--round", "1")
        try:
            for number, case in enumerate(cases, 1):
                case(swarm)  # the next one needs what it leaves
                print(f"ok {number} - {case.__name__}", flush=True)
        finally:
            swarm.end()
    return 0


if __name__ == "__main__":
    sys.exit(main())
