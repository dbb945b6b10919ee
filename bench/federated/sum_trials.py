"""sum_trials.py: private class sums in a simulated swarm, and their baselines.

The sums and predictions are those of the Python package. bench/private_steps.c
clips, adds noise, quantises and aggregates with the recorder's functions.
"""
import functools
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np

from .activity import MEMBERS
from .changes import UNIT, import_client
from .private import ATTACKERS
from .timed_tasks import Matrix, TimedTask, Windows, unit

SEEDS = 100
EPSILON = 1  # per block
RIDGE = 0.1
NEWTON_STEPS_MAX = 30

block_sums = import_client("block_sums")

# From the attackers' own sums and the honest mean, both without noise. The axes
# are seed, member, class and feature.
ATTACKS: dict[str, Callable[[Matrix, Matrix], Matrix]] = {
    "Own sums, labels flipped": lambda own, _: own[:, :, ::-1],
    "Own sums, reversed": lambda own, _: -own,
    "One random direction": lambda _, mean: np.random.default_rng(0).normal(
        size=mean.shape),
    "Honest mean, labels shifted": lambda _, mean: np.roll(mean, 1, axis=2),
    "Honest mean, reversed": lambda _, mean: -mean,
}


@dataclass(frozen=True)
class Trial:
    task: TimedTask
    block_ms: int
    blocks: int  # --privacy-blocks
    held: int = 3  # classes per member


def sum_windows(trial: Trial, windows: Windows) -> Any:
    return block_sums.class_sums(*windows.with_timestamps(),
                                 np.timedelta64(trial.block_ms, "ms"),
                                 classes=trial.task.classes)


def map_members(task: TimedTask, held: int,
                function: Callable[[Windows], Matrix | float]) -> Matrix:
    """A result per seed and member, computed once for each set of classes."""
    known, results = {}, []
    for seed in range(SEEDS):
        for member, windows in enumerate(task.deal(seed, held)):
            key = member, *np.unique(windows.labels)
            if key not in known:
                known[key] = function(windows)
            results.append(known[key])
    return np.array(results).reshape(SEEDS, MEMBERS, *np.shape(results[0]))


@functools.cache
def sum_members(trial: Trial) -> Matrix:
    return map_members(trial.task, trial.held,
                       lambda windows: sum_windows(trial, windows).matrix)


def count_blocks(trial: Trial) -> float:
    return float(map_members(trial.task, trial.held,
                             lambda each: sum_windows(trial, each).blocks).mean())


def accuracy(task: TimedTask, predicted: Any) -> float:
    return 100 * float(np.mean(predicted == task.test.labels))


def score(task: TimedTask, matrix: Matrix) -> float:
    model = block_sums.ClassSums(matrix, tuple(range(task.classes)))
    return accuracy(task, model.predict(task.test.features))


def score_swarm(build: Path, trial: Trial, group: int = 0, sums: Matrix | None = None,
                attackers: int = 0) -> Matrix:
    """The accuracy per seed, with masks in groups of `group` unless that is 0."""
    sums = sum_members(trial) if sums is None else sums
    steps, bound, momentum, seed = 1, 0, 0, 0
    arguments = (build / "bench" / "private_steps", MEMBERS, group, sums[0, 0].size,
                 EPSILON, steps, bound, momentum, attackers, seed, trial.blocks)
    units = np.rint(sums / UNIT).astype(np.int32)
    output = subprocess.check_output(list(map(str, arguments)), input=units.tobytes())
    models = np.frombuffer(output, np.int32).reshape(sums[:, 0].shape) * UNIT
    return np.array([score(trial.task, model) for model in models])


def score_attack(build: Path, trial: Trial, group: int, attack: str) -> Matrix:
    """The clipped mean ignores a distant update, so this tries several lengths."""
    sums = sum_members(trial).copy()
    forged = ATTACKS[attack](sums[:, :ATTACKERS],
                             sums[:, ATTACKERS:].mean(axis=1, keepdims=True))
    forged = unit(forged.reshape(*forged.shape[:2], -1)).reshape(forged.shape)
    results = []
    for length in (1,) if group else (1, 2, 10):
        sums[:, :ATTACKERS] = length * trial.blocks * forged
        results.append(score_swarm(build, trial, group, sums, ATTACKERS))
    return min(results, key=lambda scores: float(scores.mean()))


def score_logistic(task: TimedTask, windows: Windows, is_balanced: bool) -> float:
    """Multinomial logistic regression, fitted by Newton's method."""
    names, labels, counts = np.unique(windows.labels, return_inverse=True,
                                      return_counts=True)
    rows, identity = windows.features, np.eye(len(names))
    weighted = rows * (counts.mean() / counts[labels, None] if is_balanced else 1)
    model = np.zeros((len(names), rows.shape[1]))
    for _ in range(NEWTON_STEPS_MAX):
        odds = np.exp(rows @ model.T)
        odds /= odds.sum(axis=1, keepdims=True)
        gradient = (odds - identity[labels]).T @ weighted + RIDGE * model
        if np.abs(gradient).max() < 1e-3:
            return accuracy(task, names[(task.test.features @ model.T).argmax(axis=1)])
        hessian = RIDGE * np.eye(model.size) + np.block([
            [(weighted.T * (p * ((i == j) - q))) @ rows for j, q in enumerate(odds.T)]
            for i, p in enumerate(odds.T)])
        model -= np.linalg.solve(hessian, gradient.ravel()).reshape(model.shape)
    raise ArithmeticError("the regression has not converged")


def score_guessing(task: TimedTask, matrix: Matrix) -> float:
    """Guesses a missing class for a window that points away from all known ones."""
    norms = np.linalg.norm(matrix, axis=1).clip(block_sums.NORM_MIN)
    return accuracy(task, (task.test.features @ matrix.T / norms).argmax(axis=1))


def score_alone(trial: Trial, windows: Windows) -> float:
    """The best of four classifiers without noise, chosen on the test set."""
    matrix = sum_windows(trial, windows).matrix
    return max(score(trial.task, matrix), score_guessing(trial.task, matrix),
               score_logistic(trial.task, windows, False),
               score_logistic(trial.task, windows, True))


def score_members(trial: Trial) -> Matrix:
    return map_members(trial.task, trial.held, functools.partial(score_alone, trial))
