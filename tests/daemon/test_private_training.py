#!/usr/bin/env python3
"""test_private_training.py: private training of a user's model at 8,000 bytes per day.

usage: test_private_training.py BUILD TASK COEFFICIENTS STEPS [INIT_OPTION...]

Sixteen recorders train a network with secure aggregation, norm proofs and shared noise,
until epsilon 8 is spent. Bytes are counted at the socket of each process,
with IPv4 and UDP headers. TASK is `weather`, the network of train_network.py in
examples/python, or `activity`, which requires the data of bench/federated/activity.py.
"""
# ruff: noqa: E402

from __future__ import annotations

import math
import os
import re
import struct
import sys
from contextlib import suppress
from pathlib import Path

import swarm_package
from masked_swarm import MaskedSwarm
from stepped_swarm import DAY_S

swarm_package.prepare_import()
sys.path += [str(swarm_package.ROOT / name) for name in ("examples/python", "bench")]
os.environ["OMP_NUM_THREADS"] = "1"

import numpy as np
import qres
import tap
from federated import activity
from qres.projection import Projection
from recorder_fixture import HANG_LIMIT_S
from train_network import Array, Network, accuracy, create_network, train
from weather_data import load_station

BUILD = Path(sys.argv[1]).resolve()
COEFFICIENTS, STEPS = map(int, sys.argv[3:5])
MEMBERS = 16
HONEST = 6  # members whose shares add up to the full noise
DAILY_BYTES = 8000
EPSILON = 8


class WeatherTask:
    def __init__(self) -> None:
        self.initial = create_network()
        self.stations = [load_station(i + 1, MEMBERS) for i in range(MEMBERS)]
        self.random = np.random.RandomState(1)

    def train(self, member: int, network: Network) -> Network:
        network = [array.copy() for array in network]
        train(network, self.stations[member][0], self.random)
        return network

    def accuracy(self, network: Network) -> float:
        return sum(accuracy(network, test) for _, test in self.stations[:6]) / 6


class ActivityTask:
    def __init__(self) -> None:
        self.task = activity.Task(activity.find_data(), "features", seed=0)
        self.initial: Network = [self.task.initial]

    def train(self, member: int, network: Network) -> Network:
        return [self.task.train(member, network[0])]

    def accuracy(self, network: Network) -> float:
        return self.task.accuracy(network[0]) / 100


TASK: WeatherTask | ActivityTask = (
    ActivityTask() if sys.argv[2] == "activity" else WeatherTask())


class Member:
    def __init__(self, swarm: MaskedSwarm, number: int) -> None:
        self.index = number - 1
        self.client = qres.Swarm(f"http://127.0.0.1:{swarm.http[number]}")
        self.alone = TASK.initial
        self.weights: Network = self.client.start(TASK.initial)

    def submit(self, projection: Projection) -> Array:
        """Trains, and returns the change that it submitted."""
        base = self.weights
        self.alone = TASK.train(self.index, self.alone)
        self.weights = TASK.train(self.index, base)
        with suppress(qres.SwarmTimeoutError):  # the submission stays
            self.client.average(self.weights, timeout=0)
        return projection.project(self.weights, base)

    def collect(self) -> bytes:
        self.weights = self.client.average(self.weights, timeout=0)
        return b"".join(array.tobytes() for array in self.weights)


def run_steps(swarm: MaskedSwarm, members: list[Member]) -> None:
    """Each step must add the mean of the clipped changes, and the roster's noise."""
    policy = swarm.get(1, "/api/v1/model/policy")
    projection = Projection(bytes.fromhex(policy["seed"]), policy["weights"],
                            COEFFICIENTS, policy["gain"])
    variance, bound, clip = struct.unpack("<Q12xI6xI", swarm.roster()[-98:-64])
    before, noise = np.zeros(COEFFICIENTS), []
    for _ in range(STEPS):
        changes = np.array([member.submit(projection) for member in members], float)
        changes /= np.maximum(1, np.linalg.norm(changes, axis=1, keepdims=True) / clip)
        swarm.finish_step()
        assert len({member.collect() for member in members}) == 1
        after = np.array(swarm.get(1, "/api/v1/model")["coefficients"], float)
        noise.append(after - before - changes.mean(axis=0))
        before = after
    expected = math.sqrt(variance / HONEST / MEMBERS) * clip / bound
    ratio = math.sqrt(np.mean(np.square(noise))) / expected
    print(f"# {policy['weights']} weights, {COEFFICIENTS} coefficients, {STEPS} steps; "
          f"noise {ratio:.2f} times the planned deviation")
    assert abs(ratio - 1) < 5.5 / math.sqrt(2 * STEPS * COEFFICIENTS)  # standard errors


def check_traffic(swarm: MaskedSwarm, start_s: float) -> None:
    """The budget limits the mean over a rotation, in which each node has each role.

    The first step also opens links and fetches certificates. A run that is shorter
    than a rotation is therefore extended with the mean of its later steps.
    """
    days = swarm.round_s / DAY_S
    sent = swarm.bytes_sent(start_s, swarm.now_s)
    joining = swarm.bytes_sent(0, start_s).total() / MEMBERS
    first = swarm.bytes_sent(start_s, start_s + swarm.round_s).total() / MEMBERS
    later = (sent.total() / MEMBERS - first) / (STEPS - 1)
    rotation = (first + (MEMBERS - 1) * later) / MEMBERS / days
    most = max(sent.values()) / STEPS / days
    print(f"# {days:.2f} days per step; bytes per member: {joining:.0f} to join, "
          f"{first:.0f} in the first step, {later:.0f} per later step")
    print(f"# bytes per day: mean {sent.total() / MEMBERS / STEPS / days:.0f}, "
          f"busiest member {most:.0f}, mean over a rotation {rotation:.0f}")
    assert 0.6 * DAILY_BYTES < rotation <= DAILY_BYTES
    assert most <= DAILY_BYTES or STEPS % MEMBERS != 0


def check_privacy(swarm: MaskedSwarm, member: Member) -> None:
    for number in swarm.numbers:
        node = swarm.node(number)
        privacy, masked = node["privacy"], node["masked"]
        assert (masked["done"], masked["proofs"]) == (STEPS, "always"), masked
        assert (privacy["releases"], privacy["releases_left"]) == (STEPS, 0), privacy
        assert 0.99 * EPSILON < privacy["spent_epsilon"] <= EPSILON, privacy
        verified = re.search(r"^qres_masked_proofs_total\S* (\d+)$",
                             swarm.get(number, "/metrics"), re.MULTILINE)
        assert verified and int(verified[1]) == STEPS * (MEMBERS - 1), verified
    print(f"# total epsilon {privacy['spent_epsilon']:.2f}, delta {privacy['delta']:g}")
    try:
        member.client.average(member.alone, timeout=0)
    except qres.UsageError as refusal:
        assert "budget is spent" in str(refusal), refusal
    else:
        raise AssertionError("a change was accepted beyond the budget")


def report_accuracy(members: list[Member]) -> None:
    """The noise cannot be seeded, so the accuracy varies and is not asserted."""
    print(f"# accuracy {TASK.accuracy(members[0].weights):.1%}; initially "
          f"{TASK.accuracy(TASK.initial):.1%}; best member alone after as many steps "
          f"{max(TASK.accuracy(member.alone) for member in members):.1%}")


def trains_within_both_budgets(directory: Path) -> None:
    qres.save_weights(directory / "initial.npz", TASK.initial)
    with MaskedSwarm(
            BUILD, directory / "swarm", MEMBERS, "--model", "../initial.npz",
            "--coefficients", str(COEFFICIENTS), "--daily-bytes", str(DAILY_BYTES),
            "--epsilon", str(EPSILON), "--releases", str(STEPS),
            *sys.argv[5:]) as swarm:
        swarm.connect()
        for control in swarm.controls.values():  # all members prove at once
            control.settimeout(HANG_LIMIT_S * max(1, COEFFICIENTS / 32))
        members, start_s = [Member(swarm, n) for n in swarm.numbers], swarm.now_s
        run_steps(swarm, members)
        report_accuracy(members)
        check_traffic(swarm, start_s)
        check_privacy(swarm, members[0])


if __name__ == "__main__":
    sys.exit(tap.run([trains_within_both_budgets], fixture=tap.temporary_directory))
