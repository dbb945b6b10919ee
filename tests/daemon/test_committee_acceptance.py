#!/usr/bin/env python3
"""test_committee_acceptance.py: sixteen recorders agree on 54,016 weights.

Usage: test_committee_acceptance.py BUILD [STEPS] [CASE...]. Prints TAP, and the bytes
that a member sends per step, with IPv4, UDP and link headers. With STEPS, it runs
in real time and also measures swarms in which no member fails.
$QRES_SEED selects the lost datagrams.
"""

from __future__ import annotations

import hashlib
import os
import sys
import threading
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import swarm_package
from committee_swarm import CommitteeSwarm
from harness import BUILD, COUNT, HANG_LIMIT_S, NAMES, swarm_directory, tap, wait_until

os.environ["OMP_NUM_THREADS"] = "1"
WORK = swarm_package.prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402
from qres.projection import Projection  # noqa: E402

NODES, WEIGHTS, COEFFICIENTS = 16, 54016, 512
KILLED, RESTARTED, LATE = 2, 5, 16  # the killed member is one of the two contacts
STEPS = COUNT or 12
SPEED = 1 if COUNT else 3  # on a fast clock, scheduling delays cause retransmissions
SEED = int(os.environ.get("QRES_SEED", "1"))
INITIAL = np.random.default_rng(0).normal(size=WEIGHTS).astype(np.float32)


class Training:
    """One client per member, each of which moves towards the same target."""

    def __init__(self, swarm, pool):
        self.swarm, self.pool = swarm, pool
        self.clients, self.readers = {}, {}
        self.hashes = defaultdict(dict)  # of the full weights, by step and member
        self.models = {}  # by step
        self.target = None

    def join(self, number):
        self.swarm.start(number)
        if self.target is None:
            seed = bytes.fromhex(self.swarm.policy(number)["seed"])
            offsets = np.random.default_rng(1).integers(-(2**20), 2**20, COEFFICIENTS)
            self.target = Projection(seed, WEIGHTS, COEFFICIENTS, 1, 20).rebuild(
                [INITIAL], offsets
            )[0]
        stop = threading.Event()
        self.clients[number] = stop, self.pool.submit(self.train, number, stop)

    def train(self, number, stop):
        client, reader = (qres.Swarm(self.swarm.url(number)) for _ in range(2))
        reader.start(INITIAL, HANG_LIMIT_S)
        self.readers[number] = reader
        weights = client.start(INITIAL, HANG_LIMIT_S)
        draws = np.random.default_rng(number)
        while not stop.is_set():
            noise = draws.standard_normal(WEIGHTS, np.float32)
            trained = weights + 0.3 * (self.target - weights) + 0.1 * noise
            while not stop.is_set():
                with suppress(qres.SwarmTimeoutError):
                    weights = client.average(trained, timeout=10 / SPEED)
                    assert number in client.last.contributors
                    self.note(number, client.last.step, weights)
                    break

    def kill(self, number):
        stop, client = self.clients.pop(number)
        stop.set()
        client.result()
        del self.readers[number]
        self.swarm.kill(number)

    def note(self, number, step, weights):
        assert weights.shape == (WEIGHTS,)
        self.hashes[step][number] = hashlib.sha256(weights.tobytes()).hexdigest()
        assert len(set(self.hashes[step].copy().values())) == 1, (
            step,
            self.hashes[step],
        )

    def observe(self):
        """Also hashes the models to which a member did not contribute."""
        for _, client in self.clients.values():
            assert not client.done(), client.result()
        for number, reader in list(self.readers.items()):
            held = self.swarm.model(number)
            if held is not None:
                assert self.models.setdefault(held["step"], held) == held
                if number not in self.hashes[held["step"]]:
                    model = reader.model()
                    self.note(number, model.step, model.weights_like(INITIAL))

    def run_until(self, condition):
        def check():
            threading.Event().wait(2 / SPEED)
            self.observe()
            return condition()

        wait_until(
            check, lambda: str({n: self.swarm.node(n)["vector"] for n in self.clients})
        )

    def run(self, steps):
        for goal in range(len(self.models), len(self.models) + steps):
            self.run_until(lambda goal=goal: len(self.models) > goal)

    def measure(self, title, steps):
        """Prints the traffic of these steps, and returns its mean."""

        def count():
            return np.array([self.swarm.sent_bytes(n) for n in self.clients])

        first, before = max(self.models), count()
        self.run(steps)
        elapsed = max(self.models) - first
        sent = (count() - before) / elapsed
        certified = [step for step in self.models if step > first]
        holders = np.mean([len(self.hashes[step]) for step in certified[:-1]])
        print(
            f"# {title}: {sent.mean():.0f} bytes per member and step, at most "
            f"{sent.max():.0f}; {len(certified)} of {elapsed} steps certified, with "
            f"{np.mean([self.models[s]['members'] for s in certified]):.1f} "
            f"contributors and {holders:.1f} of {len(sent)} members "
            "seen to hold each",
            flush=True,
        )
        return sent.mean()


@contextmanager
def start_training(directory, loss, numbers):
    path = directory.parent / "initial.npz"
    qres.save_weights(path, INITIAL)
    with (
        CommitteeSwarm(
            BUILD,
            directory,
            NODES,
            "--model",
            str(path),
            "--gain",
            "1",
            "--coefficients",
            str(COEFFICIENTS),
            "--round",
            "10",
            speed=SPEED,
            loss=loss,
            seed=SEED,
        ) as swarm,
        ThreadPoolExecutor(NODES) as pool,
    ):
        training = Training(swarm, pool)
        try:
            for number in numbers:
                training.join(number)
            yield training
        finally:
            for stop, _ in training.clients.values():
                stop.set()
        for _, client in training.clients.values():
            client.result()


def members_agree_despite_failures(directory):
    with start_training(directory, 0.3, range(1, LATE)) as training:
        training.run(2)
        training.kill(KILLED)
        training.kill(RESTARTED)
        training.run(2)
        training.join(RESTARTED)
        training.join(LATE)
        training.run(1)
        joined = max(training.models)
        training.measure("30 % loss, one member dead", STEPS - 4)
        survivors = set(training.clients)
        training.run_until(
            lambda: (
                survivors
                == {
                    number
                    for step, model in training.models.items()
                    if step > joined
                    for number in model["contributors"]
                }
            )
        )
        training.run_until(
            lambda: any(
                step > joined and set(training.hashes[step]) == survivors
                for step in training.models
            )
        )
        weights = training.readers[LATE].model().weights
        assert np.linalg.norm(weights - training.target) < 0.5 * np.linalg.norm(
            INITIAL - training.target
        )


def traffic_without_loss(directory):
    with start_training(directory, 0, range(1, NODES + 1)) as training:
        training.run(2)
        assert training.measure("no loss", STEPS) <= 8000


def traffic_with_loss(directory):
    """A request and its response both arrive with a probability of 0.7 squared."""
    with start_training(directory, 0.3, range(1, NODES + 1)) as training:
        training.run(2)
        assert training.measure("30 % loss", STEPS) <= 8000 / 0.7**2


if __name__ == "__main__":
    CASES = [members_agree_despite_failures]
    if COUNT:
        CASES += [traffic_without_loss, traffic_with_loss]
    sys.setswitchinterval(1e-4)  # the clients must not delay the network's thread
    print(f"# seed {SEED}")
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory))
