#!/usr/bin/env python3
"""measure_links.py: what a swarm of processes sends, and when it has a common model.

Usage: measure_links.py BUILD NODES... Prints TAP and a row for each loss. Rounds are of
5 s. What qres-sim sends in the same time, at the same losses, is the measure.
"""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

from faulty_network import Faults
from harness import BUILD, tap
from member_swarm import NODES, SHARES, FarSwarm, have_a_model
from replayed import read, replay

ROUND_S = 5
#        loss %, network, seconds to the first common model, rounds to measure
CASES = ((0, "wifi", 35, 20), (50, "wifi", 35, 20), (90, "bad", 170, 45))


def simulate(nodes: int, loss: int, rounds: int) -> float:
    """Bytes a node and second."""
    with tempfile.NamedTemporaryFile(suffix=".json") as file:
        subprocess.run([BUILD / "qres-sim", "run", "agree", "--only", f"loss-{loss}", "-q",
                        "--nodes", str(nodes), "--time", f"{rounds} rounds", "--force",
                        "--json", file.name], check=False, capture_output=True)
        run = json.load(file)["runs"][0]
    return float(sum(run["sent_bytes"].values()) / nodes / rounds / ROUND_S)


def find_first_model(folder: Path, nodes: int) -> float:
    """When all had the same model in a round, by the clock and the logs of the nodes: to
    ask a hundred processes takes a second or more."""
    made: dict[int, dict[int, tuple[str, int]]] = {}
    for log in folder.glob("node*.events"):
        for start in read(replay(BUILD / "qres-sim", log), 0)["nodes"]:
            for state in start["states"]:
                made.setdefault(state["round"], {})[start["serial"]] = (
                    state["model"], state["time_us"])
    for _, states in sorted(made.items()):
        models, times = zip(*states.values())
        if len(states) == nodes and len(set(models)) == 1:
            return float(max(times) / 1e6)
    return float("inf")


def measure(nodes: int, loss: int, network: str, rounds: int) -> tuple[float, float]:
    """Seconds from the start of the last node to the first common model, bytes a node and
    second."""
    with tap.temporary_directory() as folder:
        begin = time.monotonic()
        with FarSwarm(folder, Faults(loss=loss / 100, **SHARES), "--round",
                      str(ROUND_S), "--network", network, nodes=nodes) as swarm:
            whole = time.time()
            time.sleep(begin + rounds * ROUND_S - time.monotonic())
            sent = sum(swarm.network.sent) / nodes / (time.monotonic() - begin)
        return find_first_model(Path(folder), nodes) - whole, sent


def wait_for_word(swarm: FarSwarm, number: int, since: int) -> int:
    """The round in which a node speaks again."""
    nodes = swarm.wait_for(lambda nodes: number in nodes
                           and (nodes[number]["spoken"] or 0) >= since)
    return int(nodes[number]["spoken"])


def count_rounds_lost(swarm: FarSwarm) -> int:
    """At most, by members that are killed and started again at once."""
    draws = random.Random(1)
    worst = 0
    for _ in range(20):
        number = draws.randrange(1, NODES)
        time.sleep(draws.random())
        before = swarm.look()[number]["round"]
        swarm.kill(number)
        swarm.start(number)
        worst = max(worst, wait_for_word(swarm, number, before + 1) - before - 1)
    return worst


FLOOD = """
import random, socket, sys, time
RATE, SEGMENT = 200000, 103  # a second; UDP_SEGMENT of Linux cuts what is sent
draws = random.Random(1)
garbage = b"".join(bytes([0x11 + i % 4]) + draws.randbytes(257) for i in range(60))
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sender.setsockopt(socket.IPPROTO_UDP, SEGMENT, 258)
sender.connect((sys.argv[1], int(sys.argv[2])))
sent, begin = 0, time.monotonic()
while (now := time.monotonic() - begin) < float(sys.argv[3]):
    if sent > now * RATE:
        time.sleep(0.0005)
        continue
    sender.send(garbage)
    sent += 60
print(sent)
"""


def flood(swarm: FarSwarm, seconds: int) -> tuple[float, float, int]:
    """Garbage for number 1, from here: datagrams a second, processor time that each
    takes there in microseconds, rounds in which it did not speak."""
    stat = Path(f"/proc/{swarm.members[1].pid}/stat")
    first = wait_for_word(swarm, 1, 1)
    rounds = {first}
    before = sum(map(int, stat.read_text().split()[13:15]))
    with subprocess.Popen([sys.executable, "-c", FLOOD, swarm.host, str(swarm.ports[0]),
                           str(seconds)], stdout=subprocess.PIPE, text=True) as sender:
        while sender.poll() is None:
            rounds.add(swarm.look()[1]["spoken"])
            time.sleep(0.2)
        sent = int(sender.communicate()[0])
    spent_s = (sum(map(int, stat.read_text().split()[13:15])) - before) / os.sysconf(
        "SC_CLK_TCK")
    return sent / seconds, spent_s / sent * 1e6, max(rounds) - first + 1 - len(rounds)


def main() -> int:
    with tap.temporary_directory() as folder:
        with FarSwarm(folder, Faults(**SHARES), "--round", str(ROUND_S)) as swarm:
            swarm.wait_for(partial(have_a_model, NODES), 600)
            rate, cost_us, missed = flood(swarm, 30)
            print(f"# garbage: {rate:.0f} datagrams a second, {cost_us:.1f} us each, "
                  f"{missed} rounds missed")
            print(f"# killed members speak again {count_rounds_lost(swarm)} rounds later, "
                  "or sooner", flush=True)
    return compare()


def compare_one(nodes: int, loss: int, network: str, limit_s: int, rounds: int) -> None:
    first_s, sent = measure(nodes, loss, network, rounds)
    wanted = simulate(nodes, loss, rounds)
    tap.comment(f"{first_s:.0f} s, {sent:.0f} B/s, simulated {wanted:.0f}")
    assert first_s <= limit_s and abs(sent / wanted - 1) <= 0.25


def compare() -> int:
    return tap.run((f"{nodes} nodes, {case[0]} %", partial(compare_one, nodes, *case))
                   for nodes in map(int, sys.argv[2:]) for case in CASES)


if __name__ == "__main__":
    sys.exit(main())
