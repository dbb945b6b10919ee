"""comparison.py: trains one workload in a swarm, with Flower and alone."""
import json
import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import NamedTuple

import numpy as np

from .large_runs import TUNING_SEED
from .learning_tasks import WORKLOADS, Examples, Sources
from .local_training import Client
from .network import Floats
from .processes import run_clients

FAR_STEPS = 20  # of a run with a delay, whose accuracy is not used


class Measurement(NamedTuple):
    accuracy: float
    sent: float = 0  # bytes from all nodes, per member and step
    step_s: float = 0  # without the first step
    total_s: float = 0  # with the start and the end of all processes
    participation: float = 1  # share of the steps for which members trained


def cached(path: Path, measure: Callable[[], tuple[float, ...]]) -> list[float]:
    """Returns the figures in a file, which it first measures if that is missing."""
    if not path.is_file():
        result = measure()
        print(f"{path.stem}:", *(f"{value:.4g}" for value in result), file=sys.stderr)
        path.write_text(json.dumps(result))
    return list(json.loads(path.read_text()))


def average_in_process(clients: list[Client]) -> Iterable[Floats]:
    """Returns the final models of FedAvg. A single client trains alone."""
    weights = clients[0].initial
    for _ in range(clients[0].rounds):
        results = [client.fit([weights], {}) for client in clients]
        counts = np.array([count for _, count, _ in results], dtype=np.float32)
        weights = counts / counts.sum() @ [arrays[0] for arrays, _, _ in results]
    return clients[0].models


class Comparison:
    """The systems are those of processes.py, "fedavg" and "alone"."""

    def __init__(self, build: Path, sources: Sources, cache: Path, name: str) -> None:
        self.qres, self.sources, self.cache = build / "qres", sources, cache
        self.name, self.workload = name, WORKLOADS[name]

    def score(self, models: Iterable[Floats], examples: Examples) -> float:
        inputs, labels = examples
        return 100 * float(np.mean([
            self.workload.network.scores(model, inputs).argmax(axis=1) == labels
            for model in models]))

    def train(self, system: str, rate: float, seed: int,
              round_trip_ms: int | None) -> Measurement:
        data = self.workload.load(self.sources, seed)
        test = data.validation if seed == TUNING_SEED else data.test
        clients = [Client(self.workload, examples, rate, seed, member)
                   for member, examples in enumerate(data.members)]
        if system in ("fedavg", "alone"):
            groups = [clients] if system == "fedavg" else [[each] for each in clients]
            with np.errstate(all="ignore"):  # tuning tries rates that diverge
                return Measurement(max(self.score(average_in_process(group), test)
                                       for group in groups))
        rounds = FAR_STEPS + 1 if round_trip_ms else clients[0].rounds
        for client in clients:
            client.rounds = rounds
        records, total_s, sent = run_clients(self.qres, system, clients, round_trip_ms)
        return Measurement(
            self.score(records[0]["models"], test), sent,
            float(np.mean(np.diff(records[0]["times"][1:]))), total_s,
            sum(len(each["times"]) for each in records) / len(records) / rounds)

    def measure(self, system: str, rate: float, seed: int,
                round_trip_ms: int | None = None) -> Measurement:
        return Measurement(*cached(
            self.cache / f"{self.name}_{system}_{rate:g}_{seed}_{round_trip_ms}.json",
            lambda: self.train(system, rate, seed, round_trip_ms)))

    def tune(self, system: str) -> float:
        """Returns a rate that is better in validation than its half and its double."""
        def validate(rate: float) -> float:
            return self.measure(system, rate, TUNING_SEED).accuracy

        rate = self.workload.rate
        while (best := max(rate, rate / 2, rate * 2, key=validate)) != rate:
            rate = best
        return rate
