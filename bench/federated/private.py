"""private.py: trains the activity tasks with clipping and noise.

Projection is that of the Python package; bench/private_steps.c does the rest of
a step. Settings that are not named are the defaults of `qres swarm init`.
"""
import functools
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .activity import CLASSES, MEMBERS, Task, find_data
from .changes import MOMENTUM, make_projection
from .network import Floats, Layer, Network

ATTACKERS = 3
SMOOTHING = 0.2
TUNING_SEED = 100
# Whether the attackers bypass the recorder's clipping and noise.
ATTACKS = {"None": False, "Flipped labels": False, "Reversed, times ten": False,
           "Against the mean, whole bound": True, "Fixed direction, whole bound": True}


@dataclass(frozen=True)
class Setting:
    program: Path
    network: str = "features"
    nodes: int = MEMBERS
    group: int = 32  # 0: no masks
    coefficients: int = 512
    epsilon: float = 8  # 0: no noise
    steps: int = 30
    bound: float = 0
    attack: str = "None"
    seeds: int = 10
    is_tuning: bool = False  # on the validation people, with other seeds


class SmallTask(Task):
    """A linear model of 78 weights, on each channel's mean and log deviation."""

    def __init__(self, seed: int) -> None:
        super().__init__(find_data(), "features", seed, rate=2)
        self.network = Network(Layer(12, CLASSES))
        self.initial = np.zeros(self.network.size, np.float32)
        self.validation, self.test, *self.members = (
            (inputs[:, :12], labels)
            for inputs, labels in (self.validation, self.test, *self.members))

    def train(self, member: int, weights: Floats, flip: bool = False) -> Floats:
        for _ in range(5):
            weights = super().train(member, weights, flip)
        return weights


def make_task(network: str, seed: int) -> Task:
    return SmallTask(seed) if network == "means" else Task(find_data(), network, seed)


def small(base: Setting) -> Setting:
    """The bound is 1.5 for 16 members at epsilon 8, and shrinks with the signal."""
    return replace(base, network="means", coefficients=78,
                   bound=1.5 * (base.epsilon or 8) / 8)


def corrupt(changes: NDArray[Any], attack: str, direction: NDArray[Any]) -> None:
    if attack.startswith("Reversed"):
        changes[:ATTACKERS] *= -10
    elif attack.startswith("Against"):
        changes[:ATTACKERS] = -changes[ATTACKERS:].mean(axis=0)
    elif attack.startswith("Fixed"):
        changes[:ATTACKERS] = direction


@functools.cache
def train(setting: Setting, seed: int) -> tuple[float, float]:
    """The accuracy of the last model, and of a moving average of the models."""
    # Further members are the same people with other activities.
    tasks = [make_task(setting.network, seed + 1000 * i)
             for i in range(setting.nodes // MEMBERS)]
    weights = smoothed = initial = tasks[0].initial
    count, rng = setting.coefficients, np.random.default_rng([seed, 3])
    projection = make_projection(initial.size, count, seed,
                                 initial.size / count if setting.epsilon else None)
    direction = rng.normal(0, 1e4, count)
    flippers = ATTACKERS * setting.attack.startswith("Flipped")
    momentum = 0 if setting.epsilon else MOMENTUM
    arguments = (setting.program, setting.nodes, setting.group, count, setting.epsilon,
                 setting.steps, setting.bound, momentum,
                 ATTACKERS * ATTACKS[setting.attack], seed)
    with subprocess.Popen(list(map(str, arguments)), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as swarm:
        assert swarm.stdin and swarm.stdout
        for _ in range(setting.steps):
            changes = np.array([
                projection.project([task.train(i, weights, i < flippers)], [weights])
                for task in tasks for i in range(MEMBERS)])
            corrupt(changes, setting.attack, direction)
            units = changes.clip(-2**31, 2**31 - 1).astype(np.int32)
            swarm.stdin.write(units.tobytes())
            swarm.stdin.flush()
            model = np.frombuffer(swarm.stdout.read(4 * count), np.int32, count)
            weights, = projection.rebuild([initial], model.astype(np.int64))
            smoothed = smoothed + np.float32(SMOOTHING) * (weights - smoothed)
    return (tasks[0].accuracy(weights, setting.is_tuning),
            tasks[0].accuracy(smoothed, setting.is_tuning))


def measure(setting: Setting) -> NDArray[np.float64]:
    first = TUNING_SEED * setting.is_tuning
    return np.array([train(setting, first + i) for i in range(setting.seeds)])


def train_alone(setting: Setting) -> NDArray[np.float64]:
    """Per seed, the best test accuracy of a member that trains all weights."""
    scores = np.zeros((setting.seeds, MEMBERS))
    for seed in range(setting.seeds):
        task = make_task(setting.network, seed)
        for member in range(MEMBERS):
            weights = task.initial
            for _ in range(setting.steps):
                weights = task.train(member, weights)
            scores[seed, member] = task.accuracy(weights)
    return np.asarray(scores.max(axis=1))


def summarise(scores: NDArray[np.float64]) -> str:
    return f"{scores.mean():.1f} ± {scores.std(ddof=1) / len(scores)**0.5:.1f}"


def cell(base: Setting, **changes: Any) -> str:
    scores = measure(replace(base, **changes))
    return f"{summarise(scores[:, 0])} ({scores[:, 1].mean():.1f})"


def print_row(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def print_header(*titles: str) -> None:
    print()
    print_row(*titles)
    print("|---|" + "--:|" * (len(titles) - 1))


def print_tuning(base: Setting) -> None:
    lengths = 1, 2.2, 4
    print_header("Steps", *(f"Steps x bound = {length}" for length in lengths))
    for steps in 3, 10, 30:
        print_row(steps, *(cell(base, is_tuning=True, steps=steps, bound=length / steps)
                           for length in lengths))
    print_header("Bound", "Small model")
    for bound in 0, 0.5, 1.5, 4:
        print_row(bound or "Default", cell(small(base), is_tuning=True, bound=bound))


def print_epsilons(base: Setting) -> None:
    print_header("Epsilon", "Small model", "Network, K = 512", "Network, K = 32",
                 "Network, K = 512, no masks")
    for epsilon in 1, 2, 4, 8, 0:
        each = replace(base, epsilon=epsilon)
        print_row(epsilon or "No noise", cell(small(each)), cell(each),
                  cell(each, coefficients=32),
                  cell(each, group=0, steps=4) if epsilon else "")
    print_row("Best member alone", summarise(train_alone(small(base))),
              *[summarise(train_alone(base))] * 3)


def print_groups(base: Setting) -> None:
    print_header("Members", "Groups", "Epsilon 2", "Epsilon 8")
    for groups, size in (2, 16), (4, 16), (1, 32), (2, 32), (8, 32):
        each = replace(base, nodes=groups * size, group=size,
                       seeds=3 if groups > 4 else 5)
        print_row(each.nodes, f"{groups} of {size}", cell(each, epsilon=2), cell(each))


def print_attacks(base: Setting) -> None:
    print_header("Attack", "No noise", "No noise, bound 0.25", "Epsilon 8")
    for attack in ATTACKS:
        each = replace(base, attack=attack, seeds=5)
        print_row(attack, cell(each, epsilon=0), cell(each, epsilon=0, bound=0.25),
                  cell(each))


def print_raw(base: Setting) -> None:
    base = replace(base, network="pooled", seeds=5)
    print_header("Best member alone", "Epsilon 8", "Epsilon 8, 32 members", "No noise")
    print_row(summarise(train_alone(base)), cell(base), cell(base, nodes=32),
              cell(base, epsilon=0))


TABLES = {"epsilons": print_epsilons, "groups": print_groups, "attacks": print_attacks,
          "raw": print_raw, "tuning": print_tuning}


def check(base: Setting) -> bool:
    alone = train_alone(base).mean()
    useless = measure(small(replace(base, epsilon=1)))[:, 0].mean()
    weak = measure(small(base))[:, 0].mean()
    useful = measure(replace(base, nodes=64, seeds=5))[:, 0].mean()
    print(f"best member alone: {alone:.1f}; small model at epsilon 1: {useless:.1f}, "
          f"at 8: {weak:.1f}; network with 64 members: {useful:.1f}")
    return bool(useless < alone <= min(weak, useful) - 10)
