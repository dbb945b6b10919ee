"""attacks.py: attacks on aggregation.

The attackers collude, see all honest updates before they publish, and can
evaluate the rule. An attack returns one row for each attacker.
"""
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

import numpy as np

from .digits import MEMBERS, Array

Rule = Callable[[Array], Array]
SCALES = (0.25, 0.5, 0.75, 1.0, 1.5, 4.0)  # of the honest members' spread


class Task(Protocol):
    """Training on the vectors that members exchange; see digits.Task."""
    seed: int

    def train(self, member: int, weights: Array, flip: bool = False) -> Array: ...

    def mislead(self, weights: Array) -> Array: ...

    def accuracy(self, weights: Array) -> float: ...


@dataclass
class Step:
    """What the attackers know. They are the first `count` members."""
    task: Task
    rule: Rule
    start: Array  # the previous global model
    honest: Array  # one row per honest member
    count: int
    rng: np.random.Generator

    @property
    def mean(self) -> Array:
        return np.asarray(self.honest.mean(axis=0))

    def copies(self, row: Array) -> Array:
        return np.tile(row, (self.count, 1))

    def result(self, row: Array) -> Array:
        """The global model if all attackers publish `row`."""
        return self.rule(np.vstack([self.copies(row), self.honest]))

    def own(self, flip: bool = False) -> Array:
        return np.array([self.task.train(i, self.start, flip)
                         for i in range(self.count)])

    def strongest(self, direction: Array) -> Array:
        """The offset that moves the rule's result furthest in a direction."""
        spread = np.median(lengths(self.honest - self.mean))
        rows = [self.mean + scale * spread * unit(direction)
                for scale in SCALES]
        return self.copies(max(
            rows, key=lambda row: float(self.result(row) @ direction)))


def lengths(rows: Array) -> Array:
    return np.asarray(np.linalg.norm(rows, axis=-1))


def unit(vector: Array) -> Array:
    return vector / max(float(lengths(vector)), 1e-12)


def reverse(step: Step) -> Array:
    """The attacker's own update, reversed and scaled by ten."""
    return step.start - 10 * (step.own() - step.start)


def noise(step: Step) -> Array:
    return step.start + step.rng.normal(size=(step.count, len(step.start)))


def flip_labels(step: Step) -> Array:
    return step.own(flip=True)


def inlier_bias(step: Step) -> Array:
    """1.5 standard deviations per coordinate, always to the same side."""
    signs = np.random.default_rng(step.task.seed).choice([-1, 1], len(step.start))
    return step.copies(step.mean + 1.5 * signs * step.honest.std(axis=0))


def little_is_enough(step: Step) -> Array:
    """Baruch et al., 2019, against the update and with the best factor."""
    return step.strongest(np.sign(step.start - step.mean) *
                          step.honest.std(axis=0))


def inner_product(step: Step) -> Array:
    """Xie et al., 2019: against the honest update, at the clipping radius."""
    direction = unit(step.start - step.mean)
    row = step.mean
    for _ in range(4):  # the centre and the radius depend on the row
        centre = step.result(row)
        distances = lengths(np.vstack([step.copies(row), step.honest]) - centre)
        row = centre + np.sort(distances)[len(distances) // 2] * direction
    return step.copies(row)


def tuned_inner_product(step: Step) -> Array:
    """The same direction, at the distance that suits each rule best."""
    return step.strongest(step.start - step.mean)


def min_max(step: Step) -> Array:
    """Shejwalkar and Houmansadr, 2021: as far as honest members are apart."""
    direction = unit(step.start - step.mean)
    diameter = lengths(step.honest[:, None] - step.honest).max()
    offsets = step.honest - step.mean
    along = offsets @ direction
    reach = along + np.sqrt(along**2 + diameter**2 - lengths(offsets)**2)
    return step.copies(step.mean + reach.min() * direction)


def mimic(step: Step) -> Array:
    """Karimireddy et al., 2022: copies of the most extreme honest member."""
    offsets = step.honest - step.mean
    axis = np.linalg.eigh(offsets @ offsets.T)[1][:, -1]
    return step.copies(step.honest[np.abs(axis).argmax()])


def shrink_radius(step: Step) -> Array:
    """Copies of the median, so that more honest members are clipped."""
    return step.copies(np.median(step.honest, axis=0))


def target_classes(step: Step) -> Array:
    """Teaches the model to read each odd class as the even one below it."""
    return step.strongest(step.task.mislead(step.start))


def no_attack(step: Step) -> Array:
    return step.own()


Attack = Callable[[Step], Array]
ATTACKS: dict[str, Attack] = {
    "none": no_attack,
    "reversed, times ten": reverse,
    "noise": noise,
    "label flipping": flip_labels,
    "inlier bias": inlier_bias,
    "a little is enough": little_is_enough,
    "inner product, at the radius": inner_product,
    "inner product, tuned": tuned_inner_product,
    "min-max": min_max,
    "mimic": mimic,
    "shrinking the radius": shrink_radius,
    "targeted classes": target_classes,
}


@dataclass
class Fleet:
    """Members of which the first `count` attack a rule."""
    task: Task
    rule: Rule
    attack: str = "none"
    count: int = 3

    def __post_init__(self) -> None:
        self.rng = np.random.default_rng(self.task.seed)

    def updates(self, start: Array) -> Array:
        """The vectors that all members publish after a global model."""
        honest = np.array([self.task.train(i, start)
                           for i in range(self.count, MEMBERS)])
        step = Step(self.task, self.rule, start, honest, self.count, self.rng)
        return np.vstack([ATTACKS[self.attack](step), honest])

    def update(self, member: int, start: Array) -> Array:
        if self.attack == "none" or member >= self.count:
            return self.task.train(member, start)
        return np.asarray(self.updates(start)[member])
