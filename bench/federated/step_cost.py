"""step_cost.py: the costs of a step without training, by the size of the model."""
import dataclasses
import functools
import sys
from pathlib import Path
from typing import NamedTuple

import numpy as np

from .learning_tasks import WORKLOADS, Sources
from .local_training import Client
from .network import Floats, Layer, Network
from .processes import SWARMS, run_clients
from .replay_client import ReplayClient

BATCHES, RATE = 10, 0.001
CHANGES = f"""\
Each member trains an MLP with two hidden layers once, for {BATCHES} batches of
Fashion-MNIST with Adam at a rate of {RATE}. Its steps then add and subtract that
change in turn, so they contain no training time."""


class Model(NamedTuple):
    width: int  # of both hidden layers
    steps: int  # timed
    is_frozen: bool = False  # only the last layer changes

    @property
    def network(self) -> Network:
        return Network(Layer(784, self.width), Layer(self.width, self.width),
                       Layer(self.width, 10))

    @property
    def name(self) -> str:
        return (f"{round(self.network.size / 1e6, 1):g} million"
                + ", last layer only" * self.is_frozen)


class Cost(NamedTuple):
    sent: float  # bytes per member and step
    step_s: float
    total_s: float
    cpu_s: float  # per member and step
    peak: float  # bytes per member
    recorder_peak: float  # bytes of the largest recorder
    error: float  # of the last step, relative to its length


@functools.lru_cache(maxsize=1)
def train_once(sources: Sources, model: Model,
               members: int) -> tuple[Floats, list[Floats]]:
    """Returns the initial weights and each member's change."""
    work = dataclasses.replace(WORKLOADS["mlp"], network=model.network,
                               optimiser="adam", batches=BATCHES)
    parts = work.load(sources, 0).members
    changes: list[Floats] = []
    for member in range(members):
        client = Client(work, parts[member % len(parts)], RATE, 0, member)
        changes.append(client.fit([client.initial], {})[0][0] - client.initial)
        if model.is_frozen:
            for array in work.network.split(changes[-1])[:-2]:
                array[:] = 0
    return client.initial, changes


def measure(qres: Path, sources: Sources, system: str, model: Model, members: int,
            round_trip_ms: int = 0) -> Cost:
    initial, changes = train_once(sources, model, members)
    first_pid = 2 if system in SWARMS else 1  # Flower's server is process 1
    clients = [ReplayClient(initial, change, model.steps, member, first_pid)
               for member, change in enumerate(changes)]
    records, total_s, sent = run_clients(qres, system, clients, round_trip_ms)
    if any(len(record["times"]) != clients[0].rounds for record in records):
        sys.exit(f"{system}: a member missed a step; use an idle machine")
    times, (before, after) = records[0]["times"], records[0]["models"]
    exact = np.average(changes, axis=0, weights=[each.count for each in clients])
    step_s, cpu_s = (times[-1] - times[1])[:2] / model.steps
    return Cost(sent, step_s, total_s, cpu_s / members, times[-1][2] / members,
                times[-1][3],
                float(np.linalg.norm(after - exact - before) / np.linalg.norm(exact)))
