#!/usr/bin/env python3
"""test_member.py: eight processes with a join file each are one swarm.

Usage: test_member.py BUILD [KILLS]. Prints TAP. All sockets are of this machine, on
ports that were free a moment ago.
"""

from __future__ import annotations

import json
import random
import sys
import time
from contextlib import contextmanager
from functools import partial
from typing import Any

import replayed
from harness import BUILD, COUNT, NAMES, free_ports, run_program, tap
from member_swarm import NODES, Swarm

KILLS = 2 if COUNT is None else COUNT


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
        done = run_program("qresd", "--state", "first", "--stdin", "x", "--speaks",
                           f"x:{column}", "--join", "fleet/node-01.join", "--listen",
                           f"127.0.0.1:{swarm.ports[0]}", cwd=swarm.directory,
                           input="a,b\n1,2\n")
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
        done = run_program("qresd", "--state", state, "--join", "fleet/node-01.join",
                           "--listen", f"127.0.0.1:{free_ports(1)[0]}",
                           cwd=swarm.directory)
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
    swarm.stop_all()
    replayed.check_models(BUILD, swarm.directory, swarm.seen)
    replayed.check_fault(BUILD, swarm.directory / "node1.events")
    replayed.check_damage(BUILD, swarm.directory / "node2.events")


@contextmanager
def fixture():
    ports = free_ports(NODES)
    with (tap.temporary_directory() as folder,
          Swarm(folder, ports, ports, "--round", "1") as swarm):
        yield swarm


CASES = (says_what_it_cannot_learn, members_agree, one_process_is_a_node,
         killed_member_is_back, members_leave, logs_replay)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=fixture, dependent=True))
