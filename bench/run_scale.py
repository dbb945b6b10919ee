#!/usr/bin/env python3
"""run_scale.py: measures simulated swarms of several sizes.

Usage: run_scale.py QRES-SIM [NODES[xROUNDS]...]

Runs the ten-thousand scenario for each size (default: 1,000, 5,000 and 10,000 nodes
for 120 rounds) in a separate process with two threads. The largest takes minutes.
Updates bench/results/scale.md and keeps its columns for other sizes.
"""

import json
import os
import subprocess
import sys
import tempfile
import time

import figures

SIZES = ("1000", "5000", "10000")
ROUNDS = 120
ROUND_S = 5
WIRE = 52    # bytes of IP, UDP and encryption around a datagram
MODEL = 8 * 4  # of eight weights, as federated averaging sends them
SETTLED = 8  # rounds before the first state is everybody's

HEAD = f"""# Swarm scalability

Written by `bench/run_scale.py build/release/qres-sim` on {figures.processor()}.

The simulated swarms use rounds of {ROUND_S} s, 1% packet loss, a model of eight
weights and 16 publishers per round. Hashes stand in for signatures.

- **Rounds in agreement**: rounds in which all nodes held a bit-identical global
  model, checked in the middle of each round after the first {SETTLED}.
- **Idle node state**: the size of a node's packed state in the simulator.
- **Updates processed**: the published model updates multiplied by the number of
  nodes, because every node verifies and accepts each update.
- **Federated averaging**: the calculated traffic if, in every round, each node sent
  the same weights to a central server and received the mean.

"""
NAMES = ("nodes",
         "rounds",
         "rounds in agreement",
         "idle node state, bytes",
         "total simulator memory, bytes per node",
         "elapsed time with two threads, s",
         "CPU time, s",
         "updates processed per CPU second",
         "traffic sent per node, bytes/s",
         "federated averaging: traffic per node, bytes/s",
         "federated averaging: server traffic, bytes/s")


def watch(pid):
    """Exit code, processor time and greatest memory of a process, in bytes.

    What wait4() calls its greatest memory begins with that of this program."""
    peak = 0
    while True:
        with open(f"/proc/{pid}/status", encoding="ascii") as file:
            peak = max([peak] + [int(line.split()[1]) for line in file
                                 if line.startswith("VmHWM")])
        ended, status, usage = os.wait4(pid, os.WNOHANG)
        if ended:
            return (os.waitstatus_to_exitcode(status),
                    usage.ru_utime + usage.ru_stime, peak * 1024)
        time.sleep(0.1)


def run(simulator, nodes, rounds):
    """The report of a run, its processor time and memory."""
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "run.json")
        child = subprocess.Popen(
            [simulator, "run", "ten-thousand", "--nodes", str(nodes), "--time",
             f"{rounds} rounds", "--threads", "2", "--quiet", "--json", path])
        child.returncode, cpu, peak = watch(child.pid)
        if child.returncode != 0:
            sys.exit(f"qres-sim failed with {nodes} nodes: exit code "
                     f"{child.returncode}")
        with open(path, encoding="utf-8") as file:
            return json.load(file)["runs"][0], cpu, peak


def measure(simulator, size):
    """The column of a size."""
    nodes, _, length = size.partition("x")
    nodes, length = int(nodes), int(length or ROUNDS)
    begun = os.times().elapsed
    report, cpu, peak = run(simulator, nodes, length)
    wall = os.times().elapsed - begun
    rounds = report["rounds"][SETTLED:]
    equal = sum(row["equal"] == row["awake"] for row in rounds)
    sent = sum(report["sent_bytes"].values()) / nodes / length / ROUND_S
    federated = (MODEL + WIRE) / ROUND_S
    return (f"{nodes:,}", str(length), f"{100 * equal / len(rounds):.1f} %",
            f"{report['member_bytes']:,}",
            f"{peak / nodes:,.0f}",
            f"{wall:,.0f}", f"{cpu:,.0f}",
            f"{report['slots'] * nodes / cpu:,.0f}",
            f"{sent:,.0f}", f"{federated:,.0f}", f"{federated * nodes:,.0f}")


def read_columns(path):
    """Those of the table that is there, by nodes."""
    if not path.exists():
        return {}
    rows = [[cell.strip() for cell in line.strip("|").split("|")]
            for line in path.read_text(encoding="utf-8").splitlines()
            if line.startswith("| ")]
    return {column[0]: column for column in list(zip(*rows, strict=True))[1:]}


def main():
    words = sys.argv[1:]
    if not words:
        sys.exit(__doc__)
    path = figures.results("scale.md")
    columns = read_columns(path)
    for size in words[1:] or SIZES:
        column = measure(words[0], size)
        columns[column[0]] = column
        order = sorted(columns.values(),
                       key=lambda each: int(each[0].replace(",", "")))
        lines = [f"| {' | '.join(row)} |"
                 for row in zip(NAMES, *order, strict=True)]
        lines.insert(1, "|---" + "|---:" * len(order) + "|")
        path.write_text(HEAD + "\n".join(lines) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
