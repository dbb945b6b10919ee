"""large_runs.py: training runs on the activity task, with a cache of results."""
import json
import sys
from collections.abc import Iterable, Iterator
from dataclasses import astuple, dataclass, replace
from pathlib import Path
from typing import NamedTuple

import numpy as np

from . import with_committee, with_flower
from .activity import BATCH_SIZE, CLASSES, MEMBERS, Task
from .attacks import Fleet
from .changes import BITS, MOMENTUM, UNIT, Committee, import_client, make_projection
from .digits import Array
from .network import Floats

STEPS = 100
CHECKPOINTS = (*range(2, 20, 2), *range(20, STEPS + 1, 5))
FINAL = CHECKPOINTS[-3:]  # the final accuracy is the mean over these steps
TUNING_SEED = 100  # evaluated on the validation people only
RATES = (0.05, 0.1, 0.2, 0.4, 0.8)
MOMENTA = (0.7, 0.9)


@dataclass(frozen=True)
class Run:
    # "committee" and "fedavg" run in one process, "recorders" and "flower" on sockets.
    system: str
    network: str = "pooled"
    rate: float = 0.05
    momentum: float = MOMENTUM
    coefficients: int = 512
    bits: int = BITS
    rule: str = "clipped mean"
    attack: str = "none"
    clip: float = 1  # limit on the norm of a gradient; 0 for none
    activities: int = 3  # per member
    seed: int = 0


class Result(NamedTuple):
    curve: list[float]  # accuracy at CHECKPOINTS
    has_diverged: bool
    sent: float = 0  # bytes per member and step, if the run used sockets

    @property
    def accuracy(self) -> float:
        return float(np.mean(self.curve[-len(FINAL):]))


class Projected:
    """Presents a task to the attacks as training of its coefficients."""

    def __init__(self, task: Task, count: int) -> None:
        self.task, self.seed = task, task.seed
        self.projection = make_projection(task.network.size, count, task.seed)
        self.rng = np.random.default_rng([task.seed, 3])
        self.start: Array = np.zeros(count)
        self.base = task.initial

    def rebuild(self, start: Array) -> Floats:
        if not np.array_equal(start, self.start):
            self.start = start
            self.base, = self.projection.rebuild([self.task.initial], start / UNIT)
        return self.base

    def project(self, trained: Floats, base: Floats) -> Array:
        try:
            return np.asarray(UNIT * self.projection.project([trained], [base]))
        except import_client("errors").UsageError:
            # The client submits nothing. The committee omits this change, too.
            return np.full(len(self.start), UNIT * 2**31)

    def train(self, member: int, weights: Array, flip: bool = False) -> Array:
        base = self.rebuild(weights)
        return weights + self.project(self.task.train(member, base, flip), base)

    def mislead(self, weights: Array) -> Array:
        """As digits.Task.mislead(), on one batch of each member."""
        base, gradient = self.rebuild(weights), self.task.network.gradient
        direction = np.zeros_like(base)
        for inputs, labels in self.task.members:
            rows = self.rng.integers(len(labels), size=BATCH_SIZE)
            direction += (gradient(base, inputs[rows], labels[rows]) -
                          gradient(base, inputs[rows], labels[rows] // 2 * 2))
        return self.project(base + direction / MEMBERS, base)

    def accuracy(self, weights: Array) -> float:
        return self.task.accuracy(self.rebuild(weights))


def train_committee(build: Path, task: Task, run: Run) -> Iterator[Floats]:
    """Yields the global model of each step, until training diverges."""
    committee = Committee(build, run.coefficients, run.bits, run.momentum, run.rule)
    projected = Projected(task, run.coefficients)
    start: Array = np.zeros(run.coefficients)
    fleet = Fleet(projected,
                  lambda rows: start + UNIT * committee.preview((rows - start) / UNIT),
                  run.attack)
    for _ in range(STEPS):
        try:
            committee.advance((fleet.updates(start) - start) / UNIT)
        except OverflowError:
            return
        start = UNIT * committee.coefficients.astype(np.float64)
        yield projected.rebuild(start)


def count_examples(task: Task) -> list[int]:
    return [len(labels) for _, labels in task.members]


def train_fedavg(task: Task, momentum: float) -> Iterator[Floats]:
    """The arithmetic of Flower's FedAvgM, which is cheaper to tune without gRPC."""
    examples = np.array(count_examples(task), dtype=np.float32)
    weights, velocity = task.initial, np.zeros_like(task.initial)
    for _ in range(STEPS):
        trained = np.array([task.train(i, weights) for i in range(MEMBERS)])
        velocity = momentum * velocity + examples @ trained / examples.sum() - weights
        weights = weights + velocity
        yield weights


def evaluate(task: Task, models: Iterable[Floats], sent: float = 0) -> Result:
    """A run that has diverged scores the accuracy of guessing from then on."""
    is_tuning = task.seed == TUNING_SEED
    steps, curve = FINAL if is_tuning else CHECKPOINTS, []
    with np.errstate(all="ignore"):
        for step, weights in enumerate(models, 1):
            if not np.isfinite(weights).all():
                break
            if step in steps:
                curve.append(task.accuracy(weights, is_tuning))
    missing = len(steps) - len(curve)
    return Result(curve + [100 / CLASSES] * missing, missing > 0, sent)


@dataclass
class Runner:
    build: Path
    data: Path
    cache: Path  # a directory with one file per finished run

    def train(self, run: Run) -> Result:
        task = Task(self.data, run.network, run.seed, run.rate, run.activities,
                    run.clip)
        if run.system == "committee":
            return evaluate(task, train_committee(self.build, task, run))
        if run.system == "fedavg":
            return evaluate(task, train_fedavg(task, run.momentum))
        if run.system == "recorders":
            return evaluate(task, *with_committee.train(self.build, task,
                                                        run.coefficients, STEPS))
        marks = with_flower.serve(with_flower.load(), task.train, count_examples(task),
                                  task.initial, STEPS, run.momentum)
        sent = (marks[-1][1] - marks[1][1])[0] / (STEPS - 1) / MEMBERS
        return evaluate(task, (mark[2] for mark in marks[1:]), sent)

    def measure(self, run: Run) -> Result:
        path = self.cache / ("_".join(map(str, astuple(run))) + ".json")
        if not path.is_file():
            result = self.train(run)
            print(f"{path.stem}: {result.accuracy:.1f} %", file=sys.stderr)
            path.write_text(json.dumps(result))
        return Result(*json.loads(path.read_text()))

    def repeat(self, run: Run, seeds: int) -> list[Result]:
        return [self.measure(replace(run, seed=seed)) for seed in range(seeds)]

    def tune(self, run: Run, momenta: Iterable[float] = MOMENTA) -> Run:
        """Chooses the learning rate and the momentum on the validation people."""
        return max((replace(run, rate=rate, momentum=momentum)
                    for momentum in momenta for rate in RATES),
                   key=lambda each: self.measure(
                       replace(each, seed=TUNING_SEED)).accuracy)
