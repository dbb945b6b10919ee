"""group_tasks.py: the models that recorders train through faults, and their script.

Usage: group_tasks.py TASK MEMBER STEPS SEED, beside initial.npz and dataMEMBER.npz.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
import qres
from numpy.lib.stride_tricks import sliding_window_view
from numpy.typing import NDArray

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

from federated.learning_tasks import WORKLOADS, Examples, read_images
from federated.local_training import Client

Array = NDArray[Any]
Data = tuple[list[Examples], Examples]  # of the members, and for testing

MLP = WORKLOADS["mlp"]
LAGS, DAY_ROWS = 30, 288


class Task(NamedTuple):
    initial: Array
    load: Callable[[int], Data]
    train: Callable[[Array, Examples, int], Array]
    score: Callable[[Array, Examples], float]
    steps: int
    speed: int = 5  # of the recorders' clocks


def load_images(members: int) -> Data:
    """Member i has i + 4 parts of the images, so the weights of the mean differ."""
    directory = Path("/usr/share/datasets/fashion-mnist")
    x, y = read_images(directory, "train")
    ends = np.cumsum(np.arange(members) + 4) * 300
    return (list(zip(np.split(x, ends), np.split(y, ends)))[:-1],
            read_images(directory, "t10k"))


def train_network(weights: Array, examples: Examples, seed: int) -> Array:
    return Client(MLP, examples, MLP.rate, seed, 0).fit([weights], {})[0][0]


def find_accuracy(weights: Array, test: Examples) -> float:
    x, y = test
    return float(100 * np.mean(MLP.network.scores(weights, x).argmax(1) == y))


def read_speeds(road: int) -> Array:
    """A week in mph, every five minutes: seeded, or a column of $QRES_ROAD_SPEEDS."""
    if path := os.environ.get("QRES_ROAD_SPEEDS"):
        return np.loadtxt(path, delimiter=",", skiprows=1, usecols=road)
    random, hours = np.random.default_rng(road), np.arange(7 * DAY_ROWS) / 12 % 24
    noise = np.convolve(random.normal(0, 2, len(hours) + 99), 0.95 ** np.arange(100),
                        "valid")
    jam = random.uniform(10, 40) * np.exp(-((hours - random.choice([8, 17])) ** 2))
    return np.clip(62 - jam + noise, 3, 70)


def load_speeds(members: int, horizon: int) -> Data:
    """The features are the last speeds, the second of the day, and 1."""
    def cut_windows(road: int, count: int) -> Examples:
        rows = sliding_window_view(read_speeds(road), LAGS + horizon)
        seconds = np.arange(len(rows)) % DAY_ROWS * 300
        return (np.c_[rows[:, :LAGS], seconds, np.ones(len(rows))][:count],
                rows[:count, LAGS:])

    x, y = zip(*(cut_windows(members + road, 1600) for road in range(4)))
    return ([cut_windows(road, 700 + 100 * road) for road in range(members)],
            (np.concatenate(x), np.concatenate(y)))


def fit_speeds(weights: Array, examples: Examples, seed: int) -> Array:
    """One step of damped least squares."""
    x, y = examples
    damped = x.T @ x + np.diag((x * x).sum(0)) / 1000
    return np.asarray(weights + np.linalg.solve(damped, x.T @ (y - x @ weights)))


def find_error(weights: Array, test: Examples) -> float:
    return float(np.abs(test[0] @ weights - test[1]).mean())


def make_regression(horizon: int) -> Task:
    return Task(np.zeros((LAGS + 2, horizon)), lambda n: load_speeds(n, horizon),
                fit_speeds, find_error, 8)


def drift(weights: Array, examples: Examples, seed: int) -> Array:
    """Returns multiples of 2^-30 below 8, whose weighted sums fit into binary64."""
    noise = np.random.default_rng(seed).random(weights.size) - 0.5
    return np.asarray(np.rint((weights + noise / 64) * 2**30) / 2**30, np.float32)


def make_drift(size: int, speed: int) -> Task:
    """Member i has 3 i - 2 examples. The score is the weights' deviation."""
    def load(members: int) -> Data:
        data = [(np.zeros(0), np.zeros(3 * i + 1)) for i in range(members)]
        return data, data[0]

    initial = drift(np.linspace(-1, 1, size) ** 5, load(1)[1], 0)
    return Task(initial, load, drift, lambda w, _: float(w.std()), 0, speed)


TASKS: dict[str, Callable[[], Task]] = {
    "mlp": lambda: Task(MLP.network.initialise(np.random.default_rng(0)), load_images,
                        train_network, find_accuracy, 20),
    "regression": lambda: make_regression(300),
    "small": lambda: make_regression(60),
    "drift": lambda: make_drift(4000, 10),
    "million": lambda: make_drift(10**6, 5),
}


def run_member(task: Task, member: int, steps: int, seed: int) -> None:
    """Prints each model that it receives, and the seed with which it trains that."""
    x, y = np.load(f"data{member}.npz").values()
    swarm = qres.Swarm()
    weights = swarm.join(like=task.initial)

    def report(next_seed: int | None) -> None:
        print(json.dumps([swarm.last.applied_steps if swarm.last else 0, next_seed,
                          hashlib.sha256(weights.tobytes()).hexdigest()]), flush=True)

    for step in swarm.steps(steps):
        report(seed + step)
        trained = task.train(weights, (x, y), seed + step)
        weights = swarm.average(trained, examples=len(y))
    report(None)


if __name__ == "__main__":
    run_member(TASKS[sys.argv[1]](), *map(int, sys.argv[2:]))
