"""swarm_arguments.py: checks the arguments of a Swarm's methods."""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from .errors import UsageError
from .weights import flatten, no_weights

LENGTH_MAX = 8192  # QRES_LENGTH_MAX
TIMEOUT_MAX_S = 1e8  # the most that the recorder accepts
START_FIRST = "in a swarm created with --model, call start(initial_weights) first"


def check_integer(name: str, value: Any, minimum: int) -> int:
    with suppress(TypeError):
        if not isinstance(value, bool) and minimum <= operator.index(value) < 2**32:
            return operator.index(value)
    raise UsageError(f"invalid {name} {value!r}: expected an integer from {minimum} "
                     f"to {2**32 - 1}")


def check_number(name: str, value: Any, otherwise: str,
                 must_be_finite: bool = True) -> float:
    # PyTorch raises RuntimeError.
    with suppress(TypeError, ValueError, OverflowError, RuntimeError):
        number = float(value.item() if hasattr(value, "item") else value)
        if math.isfinite(number) or not must_be_finite:
            return number
    raise UsageError(f"invalid {name} {value!r}: expected one finite number{otherwise}")


def check_metrics(metrics: Any) -> dict[str, float]:
    if not isinstance(metrics, Mapping):
        raise UsageError(f"metrics has type {type(metrics).__name__}: expected a dict "
                         "of numbers, such as {'accuracy': 0.9}")
    for name in metrics:
        if not isinstance(name, str):
            raise UsageError(f"invalid metric name {name!r}: expected a str")
    return {name: check_number(f"metric {name!r} of", value, "; leave it out", False)
            for name, value in metrics.items()}


def has_no_examples(examples: Any) -> bool:
    return examples is not None and check_integer("examples", examples, 0) == 0


def make_report(loss: Any, examples: Any, metrics: Any,
                on_omission: Callable[[str], None],
                may_omit_loss: bool = False) -> dict[str, Any]:
    """Returns the fields of a submission that describe its training or evaluation.

    `on_omission` gets the name of each value that is omitted because it is not finite.
    """
    report: dict[str, Any] = {}
    if loss is not None:
        report["loss"] = check_number("loss", loss, ", or None", not may_omit_loss)
        if not math.isfinite(report["loss"]):
            del report["loss"]
            on_omission("the loss of an evaluation")
    if examples is not None:
        report["examples"] = check_integer("examples", examples, 1)
    for name, number in ({} if metrics is None else check_metrics(metrics)).items():
        if math.isfinite(number):
            report.setdefault("metrics", {})[name] = number
        else:
            on_omission(f"metric {name!r}")
    return report


def check_error(error: Any) -> float:
    if not 0 <= float(error) < math.inf:
        raise UsageError(f"invalid error {float(error)}: expected a finite number, 0 "
                         "or more, or None")
    return float(error)


def make_vector_submission(weights: Any) -> dict[str, Any]:
    vector = flatten(weights)
    if len(vector) == 0:
        raise no_weights(weights)
    if len(vector) > LENGTH_MAX:
        raise UsageError(f"got {len(vector)} weights, but a swarm created with "
                         f"--vector has at most {LENGTH_MAX}; {START_FIRST}")
    return {"weights": vector.tolist()}


def check_timeout(timeout: float | None) -> float | None:
    if timeout is not None and not timeout >= 0:
        raise UsageError(f"invalid timeout {timeout!r}: expected seconds, 0 or more")
    return None if timeout is None else min(timeout, TIMEOUT_MAX_S)
