#!/usr/bin/env python3
"""test_firmware_member.py: examples/firmware_member trains with real recorders.

Usage: test_firmware_member.py BUILD [long | CASE...]. The cases print the figures of
bench/results/firmware-footprint.md.
"""

from __future__ import annotations

import os
import statistics
import subprocess
import sys
import threading
import time
from collections import Counter
from contextlib import closing, contextmanager
from pathlib import Path

from committee_swarm import CommitteeSwarm
from harness import BUILD, HANG_LIMIT_S, NAMES, swarm_directory, tap, wait_until
from test_swarm_create import RealTimeSwarm
from vector_swarm import free_ports

ROOT = Path(__file__).resolve().parents[2]
EXAMPLE = ROOT / "examples/firmware_member"
sys.path += [str(EXAMPLE), str(ROOT / "spec/reference")]
os.environ |= {"OMP_NUM_THREADS": "1", "QRES_BUILD": str(BUILD)}

import numpy as np  # noqa: E402
import run_member  # noqa: E402
from projected import Projection  # noqa: E402

STACK_MAX = 6 * 1024  # reserved by member.ld
COMMITTEE, GOSSIP = run_member.build("committee"), run_member.build("gossip")
NATIVE = [str(BUILD / "examples/firmware_member/firmware_member")]
DAYS = np.array([run_member.read_days(number) for number in range(1, 7)])


def examples(day, horizon):
    for now in range(24, 48):
        yield day[now - 24 : now] - day[now], day[now + 1 :][:horizon] - day[now]


class Board(threading.Thread):
    """The swarm's last node. Leaving the `with` block cuts its power."""

    def __init__(self, swarm, command, mips=0):
        super().__init__()
        self.number, self.mips = swarm.numbers[-1], mips
        join = swarm.directory / f"fleet/node-{self.number:02}.join"
        self.device = run_member.Device(command, join, (swarm.host, swarm.udp[-1]))
        self.reports, self.log = [], []
        self.costs = Counter()  # instructions, by step and role

    def run(self):
        counted = 0
        for report in self.device.run(self.mips):
            if isinstance(report, str):
                self.log.append(report)
                continue
            total = self.device.instructions
            self.costs[report.step, report.is_aggregator] += total - counted
            counted = total
            self.reports.append(report)

    def __enter__(self):
        self.start()
        wait_until(lambda: self.reports or not self.is_alive(), "the firmware")
        assert self.reports, self.log
        return self

    def __exit__(self, *_):
        self.device.process.kill()
        self.join()
        self.device.close()
        assert not any(r.has_storage_error or r.stack > STACK_MAX for r in self.reports)

    def latest(self):
        assert self.is_alive(), (self.device.process.poll(), self.log)
        return self.reports[-1]

    def inclusions(self):
        return sum(bool(r.events & run_member.INCLUDED) for r in self.reports)

    def print_costs(self, name):
        stack = max(report.stack for report in self.reports)
        tap.comment(f"{name}: {self.log[0]}; peak stack: {stack}")
        for role, title in enumerate(("member", "aggregator")):
            if costs := [n / 1e6 for (_, r), n in self.costs.items() if r == role]:
                tap.comment(
                    f"{name}: million instructions in {len(costs)} steps as {title}: "
                    f"median {statistics.median(costs):.0f}, maximum {max(costs):.0f}"
                )


class Trainers:
    """Trains the firmware's model on each recorder, with that node's station."""

    def __init__(self, swarm, is_gossip=False, rate=0.03):
        self.swarm, self.rate = swarm, rate
        self.models = {}  # by digest
        self.trained_from = {}
        self.projection = None
        if not is_gossip:
            policy = swarm.policy(1)
            assert policy["coefficients"] == 512
            seed, gain = bytes.fromhex(policy["seed"]), round(policy["gain"] * 256)
            self.projection = Projection(seed, 576, 512, policy["fraction_bits"], gain)

    def weights(self, model):
        if self.projection is None:
            return np.reshape(model["weights"] if model else [0] * 48, (2, 24)) * 1.0
        values = model["coefficients"] if model else [0] * 512
        return np.reshape(self.projection.rebuild([0] * 576, values), (24, 24))

    def train(self, number):
        model = self.swarm.model(number)
        digest = model and model["digest"]
        if self.trained_from.get(number, "") == digest:
            return
        self.trained_from[number] = digest
        if model:
            self.models[digest] = model
        base = self.weights(model)
        weights = base.copy()
        for x, y in examples(DAYS[(number - 1) % 6, len(self.models) % 90], len(base)):
            weights += self.rate * np.outer(y - weights @ x, x) / (1 + x @ x)
        if self.projection is None:
            status, answer = self.swarm.post(number, weights.ravel(), timeout=0)
        else:
            units = self.projection.project(base.ravel(), weights.ravel())
            change = [unit / 2**self.projection.fraction_bits for unit in units]
            status, answer = self.swarm.submit_anew(number, change, None)
        assert status in (200, 504), answer

    def train_with(self, board, steps):
        """Continues until both sides have seen `steps` new updates of the board."""
        start = board.latest().step

        def count_inclusions():
            time.sleep(0.2)
            board.latest()
            for number in self.swarm.members:
                self.train(number)
            held = {r.digest for r in board.reports if r.step > start}
            return min(
                board.inclusions(),
                sum(
                    board.number in self.models[digest]["contributors"]
                    for digest in held & self.models.keys() - known
                ),
            )

        known = set(self.models)
        for goal in range(1, steps + 1):
            wait_until(lambda goal=goal: count_inclusions() >= goal, board.latest)

    def finish(self, board):
        """Waits for one digest on all nodes. Returns that model's error on 20 unseen
        days, relative to the error of the initial weights."""
        board.device.days = iter(())

        def find_common():
            model = self.swarm.common_model(self.swarm.members)
            return model["digest"] == board.latest().digest and model

        weights = self.weights(wait_until(find_common, board.latest))
        pairs = [pair for day in DAYS[5, -20:] for pair in examples(day, len(weights))]
        x, y = map(np.array, zip(*pairs))
        return ((y - x @ weights.T) ** 2).sum() / (y**2).sum()


@contextmanager
def create_swarm(directory, nodes, *options, shape=(24, 24), loss=0):
    if "--vector" not in options:
        np.savez(directory.parent / "initial.npz", w=np.zeros(shape, "float32"))
        options += ("--model", str(directory.parent / "initial.npz"))
    with CommitteeSwarm(BUILD, directory, nodes, *options, loss=loss) as swarm:
        yield swarm


def train_across_reset(name, swarm, command, steps, mips=0):
    for number in swarm.numbers[:-1]:
        swarm.start(number)
    trainers = Trainers(swarm, command is GOSSIP)
    with Board(swarm, command, mips) as before:
        assert before.reports[0].contributors == 0
        trainers.train_with(before, 4)
    with Board(swarm, command, mips) as board:
        restored = board.reports[0]  # precedes the first datagram
        assert restored.contributors > 0
        assert restored.digest in {report.digest for report in before.reports}
        trainers.train_with(board, steps)
        error = trainers.finish(board)
    tap.comment(
        f"{name}: error {error:.2f}; included in {board.inclusions()} of "
        f"{len(board.costs)} steps after the reset"
    )
    assert error < 0.8
    if command is not NATIVE:
        board.print_costs(name)


def committee(directory):
    with create_swarm(directory, 6, "--round", "2") as swarm:
        train_across_reset("committee", swarm, COMMITTEE, 6)


def gossip(directory):
    with create_swarm(directory, 6, "--vector", "48") as swarm:
        train_across_reset("gossip", swarm, GOSSIP, 4)


def host_build(directory):
    with create_swarm(directory, 4) as swarm:
        train_across_reset("host", swarm, NATIVE, 4)


def model_requires_the_boards_data_and_vote(directory):
    """One of four nodes is offline, and the two recorders submit only zeros."""
    with create_swarm(directory, 4, "--round", "2", "--aggregation", "mean") as swarm:
        swarm.start_all(numbers=(1, 2))
        trainers = Trainers(swarm, rate=0)
        with Board(swarm, COMMITTEE) as board:
            trainers.train_with(board, 6)
            assert (error := trainers.finish(board)) < 0.8, error


def joins_swarms_created_for_microcontrollers(directory):
    """The board is one of two trusting members, and then a member without a seat."""
    np.savez(directory.parent / "w.npz", w=np.zeros((24, 24), "float32"))
    common = ("--microcontrollers", "--round", "2", f"--model={directory.parent}/w.npz")
    for count, *options in [(2,), (5, "--untrusted", "--always-on=4")]:
        path = directory.with_name(str(count))
        with RealTimeSwarm(BUILD, path, count, *common, *options) as swarm:
            for number in swarm.numbers[:-1]:
                swarm.start(number)
            with Board(swarm, COMMITTEE) as board:
                Trainers(swarm).train_with(board, 3)
    with (RealTimeSwarm(BUILD, directory, 16, *common, "--untrusted") as swarm,
          Board(swarm, COMMITTEE) as board):
        assert board.latest().number == 16


def refuses_other_swarms(directory):
    def expect_refusal(join, message, *options):
        done = subprocess.run(
            [sys.executable, EXAMPLE / "run_member.py", join, *options],
            capture_output=True,
            text=True,
            timeout=HANG_LIMIT_S,
            check=False,
        )
        assert done.returncode == 1 and message in done.stderr, done

    with create_swarm(directory, 4, shape=(12, 48)):
        join = directory / "fleet/node-04.join"
        expect_refusal(join, "another protocol or model")
        expect_refusal(join, "another protocol or model", "--gossip")
        join.write_bytes(join.read_bytes()[:100])
        expect_refusal(join, "check the join file")
    with create_swarm(directory / "large", 64):
        expect_refusal(directory / "large/fleet/node-04.join", "larger MEMORY_SIZE")


def sixteen_members_fit(directory):
    with create_swarm(directory, 16) as swarm, Board(swarm, COMMITTEE) as board:
        assert board.latest().number == 16
    sizes = subprocess.check_output(["arm-none-eabi-size", COMMITTEE[-1], GOSSIP[-1]])
    tap.comment(sizes.decode() + board.log[0])


def cryptography_equals_the_hosts(path):
    def run(command):
        with closing(run_member.Device(command, path, ("127.0.0.1", 0))) as device:
            return list(device.run())

    path.touch()
    log = run(run_member.build("committee", f"{ROOT}/tests/daemon/device_crypto.c"))
    assert log == run([Path(NATIVE[0]).with_name("device_crypto")])
    assert "".join(line[-1] for line in log if "accepted" in line) == "1100" * 17 + "0"


def demonstration(_):
    done = subprocess.run(
        [EXAMPLE / "try_member.sh", "2", str(free_ports(1)[0])],
        env=os.environ | {"PATH": f"{BUILD}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        timeout=HANG_LIMIT_S,
        check=False,
    )
    assert done.returncode == 0 and "from 3 members" in done.stdout, done


def sixteen_members(directory):
    with create_swarm(directory, 16, "--round", "8") as swarm:
        train_across_reset("16 members", swarm, COMMITTEE, 32)


def sixteen_members_with_loss(directory):
    with create_swarm(directory, 16, "--round", "8", loss=0.3) as swarm:
        train_across_reset("30 % loss", swarm, COMMITTEE, 32)


def sixteen_members_at_64_mhz(directory):
    """Assumes two cycles per instruction."""
    with create_swarm(directory, 16, "--round", "30") as swarm:
        train_across_reset("64 MHz", swarm, COMMITTEE, 16, mips=32)


CASES = [
    committee,
    gossip,
    model_requires_the_boards_data_and_vote,
    host_build,
    joins_swarms_created_for_microcontrollers,
    refuses_other_swarms,
    sixteen_members_fit,
    demonstration,
    cryptography_equals_the_hosts,
]
LONG = [sixteen_members, sixteen_members_with_loss, sixteen_members_at_64_mhz]

if __name__ == "__main__":
    names = [name for name in NAMES if name != "long"]
    cases = LONG if "long" in NAMES else CASES
    sys.exit(tap.run(cases, names, fixture=swarm_directory, parallel=3))
