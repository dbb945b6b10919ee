"""flower_rounds.py: exchanges a Flower client's replies with a swarm, without Flower.

`train_flower` and the grid of flower_server.py both submit through this module.
"""

from __future__ import annotations

import math
import numbers
import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from .errors import SwarmConnectionError, SwarmTimeoutError, UsageError, notify
from .swarm_client import Swarm
from .swarm_results import SwarmEvaluation
from .weights import Array

Arrays = dict[str, Array]
Metrics = dict[str, Any]

METRIC_NAME = re.compile("[ -~]{1,24}")  # see qres_metric_has_valid_name()
LIST_ITEM = re.compile(r"(.+)\[([0-9]+)\]")
RECENT_MAX = 4  # models, among which a late member looks for its evaluation
LOSS_MAX = 3.4e38  # the loss travels as binary32
TRAINING_LOSSES = ("loss", "train_loss", "training_loss")
EVALUATION_LOSSES = ("loss", "eval_loss", "test_loss", "val_loss")


@dataclass
class Reply:
    """A client's answer. Without examples, its member abstains."""

    examples: int = 0
    metrics: Metrics = field(default_factory=dict)
    loss: float | None = None
    arrays: Any = None  # after training, in the structure of the model
    is_sampled: bool = True


def is_finite(value: Any) -> bool:
    with suppress(OverflowError):
        return isinstance(value, numbers.Real) and math.isfinite(value)
    return False


def find_loss(*candidates: Any) -> float | None:
    return next((float(loss) for loss in candidates
                 if is_finite(loss) and abs(loss) <= LOSS_MAX), None)


def conform(array: Array, given: Array) -> Array:
    """scikit-learn, for example, returns the type of its data."""
    is_real = array.dtype.kind == given.dtype.kind == "f"
    return array.astype(given.dtype, copy=False) if is_real else array


def unpack_metrics(packed: Mapping[str, float]) -> Metrics:
    """Joins the items NAME[0], NAME[1] and so on into a list."""
    metrics: Metrics = {}
    for name, value in packed.items():
        item = LIST_ITEM.fullmatch(name)
        if not item or item[1] in packed or f"{item[1]}[0]" not in packed:
            metrics[name] = value
        elif item[2] == "0":
            values = metrics[item[1]] = []
            while (key := f"{item[1]}[{len(values)}]") in packed:
                values.append(packed[key])
    return metrics


class SwarmRounds:
    """A member's submissions. `swarm` must have been started."""

    def __init__(self, swarm: Swarm) -> None:
        policy = swarm.policy()
        self.swarm = swarm
        self._metrics_max = policy.metrics_max
        self._is_extended = policy.extended
        self._dropped: set[str] = set()
        self._evaluated_step: int | None = None

    @property
    def applied_steps(self) -> int:
        return (self.swarm.last.applied_steps or 0) if self.swarm.last else 0

    def average(self, reply: Reply, model: Any) -> Any:
        """Returns the next global model. `model` is the one that the client got."""
        if not reply.is_sampled:  # nor is its group, so this needs no warning
            return self.swarm._skip_step(model)
        if reply.examples == 0:
            return self.swarm.abstain(model)
        return self.swarm.average(reply.arrays, loss=reply.loss,
                                  examples=reply.examples,
                                  metrics=self._pack(reply.metrics))

    def evaluate(self, reply: Reply) -> SwarmEvaluation | None:
        """Returns the swarm's evaluation of the newest model, if there is one."""
        if not self._is_extended:
            return None
        is_first = self._evaluated_step != self.applied_steps
        self._evaluated_step = self.applied_steps
        try:
            # Asking again would cost a late member the step that the others train.
            if is_first and (known := self._find_evaluation()):
                return known
            evaluation = self.swarm.evaluate(
                self._pack(reply.metrics) if reply.examples else None,
                loss=find_loss(reply.loss), examples=max(reply.examples, 0))
            return evaluation or self._find_evaluation()
        except (SwarmTimeoutError, SwarmConnectionError) as failure:
            notify(f"the model of step {self.applied_steps} was not evaluated: "
                   f"{failure}")
            return None

    def _find_evaluation(self) -> SwarmEvaluation | None:
        digest = self.swarm.last.digest if self.swarm.last else None
        return next((entry.evaluation for entry in self.swarm.history(limit=RECENT_MAX)
                     if entry.digest == digest), None)

    def _pack(self, metrics: Metrics) -> dict[str, float]:
        """Returns the numeric metrics that fit, with single numbers before lists."""
        packed: dict[str, float] = {}
        for name in sorted(metrics if self._is_extended else (),
                           key=lambda name: isinstance(metrics[name], list)):
            value = metrics[name]
            if isinstance(value, list):
                items = {f"{name}[{i}]": each for i, each in enumerate(value)}
            elif isinstance(value, numbers.Real):
                items = {str(name): value}
            else:
                continue  # a NumPyClient can also report text
            if not all(map(METRIC_NAME.fullmatch, items)):
                self._drop(name, "a name must have 1 to 24 ASCII characters")
            elif not all(map(is_finite, items.values())):
                self._drop(name, "it is not a finite number")
            elif len(packed) + len(items) > self._metrics_max:
                self._drop(name, f"the swarm carries {self._metrics_max} numbers in "
                                 "each step")
            else:
                packed.update({key: float(each) for key, each in items.items()})
        return packed

    def _drop(self, name: str, reason: str) -> None:
        if name not in self._dropped:
            self._dropped.add(name)
            notify(f"metric {name!r} is left out of the swarm's mean: {reason}")


def check_examples(name: str, value: Any) -> int:
    if is_finite(value) and value == int(value) and 0 <= value < 2**32:
        return int(value)
    raise UsageError(f"the client returned {value!r} as {name}, which is its weight: "
                     f"expected a whole number from 0 to {2**32 - 1}")
