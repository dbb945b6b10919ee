"""flower_training.py: trains a Flower NumPyClient on a swarm, without Flower."""

from __future__ import annotations

import math
import numbers
import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Union

import numpy as np

from .errors import MissingFileError, UsageError, notify
from .swarm_client import Swarm, initial_path
from .weights import Array, load_weights

Metrics = dict[str, Any]
Config = Union[Mapping[str, Any], Callable[[int], Mapping[str, Any]], None]

LOSS_METRICS = ("loss", "train_loss", "training_loss")


@dataclass(frozen=True)
class FlowerStep:
    """One step of `train_flower`, which Flower calls a round.

    Attributes:
        step: Its number, from 1.
        members: The number of members whose changes are in its global model.
        loss: The aggregate of the losses that they reported, or None.
        fit_metrics: The metrics from this member's `fit`.
        evaluate_loss: The loss of the global model on this member's data, or None if
            the client has no `evaluate`.
        evaluate_metrics: The metrics from the same call.
    """

    step: int
    members: int
    loss: float | None
    fit_metrics: Metrics
    evaluate_loss: float | None
    evaluate_metrics: Metrics


@dataclass(frozen=True, eq=False)
class FlowerResult:
    """The result of `train_flower`.

    Attributes:
        parameters: The final global model, as a list of arrays.
        history: A `FlowerStep` for each global model that this member received.
    """

    parameters: list[Array] = field(repr=False)
    history: list[FlowerStep]


def copy_arrays(arrays: Any) -> list[Array]:
    """Flower serialises parameters, so clients assume that they own them."""
    return [np.array(array) for array in arrays]


class FlowerClient:
    """Calls a NumPyClient as Flower does, and checks its results."""

    def __init__(self, client: Any) -> None:
        self.client = getattr(client, "numpy_client", client)  # undoes to_client()
        is_raw = any(base.__name__ == "Client" and base.__module__.startswith("flwr.")
                     for base in type(self.client).__mro__)
        if is_raw or isinstance(client, type) or not self.implements("fit"):
            raise UsageError(f"got {client!r}: expected a NumPyClient object with the "
                             "method fit(parameters, config)")

    def implements(self, name: str) -> bool:
        """False also for the placeholders that a client inherits from Flower."""
        method = getattr(self.client, name, None)
        module = getattr(method, "__module__", None) or ""
        return callable(method) and not module.startswith("flwr.")

    def get_parameters(self) -> list[Array]:
        return copy_arrays(self.client.get_parameters(config={})
                           if self.implements("get_parameters") else [])

    def fit(self, parameters: list[Array], config: Config,
            step: int) -> tuple[list[Array], int, Metrics]:
        trained, examples, metrics = self._call("fit", parameters, config, step)
        if examples == 0:  # FedAvg ignores it, but the step needs this member's answer
            notify("fit returned 0 examples, so its parameters are ignored")
            return parameters, 1, metrics
        if not isinstance(trained, (list, tuple)):
            raise UsageError(f"fit returned parameters of type {type(trained).__name__}"
                             ": expected a list of NumPy arrays")
        arrays = copy_arrays(trained)
        # scikit-learn, for example, returns the type of its data.
        for i, (array, given) in enumerate(zip(arrays, parameters)):
            if array.dtype.kind == given.dtype.kind == "f":
                arrays[i] = array.astype(given.dtype, copy=False)
        return arrays, examples, metrics

    def evaluate(self, parameters: list[Array], config: Config,
                 step: int) -> tuple[float | None, Metrics]:
        if not self.implements("evaluate"):
            return None, {}
        loss, examples, metrics = self._call("evaluate", parameters, config, step)
        return float(loss) if examples else None, metrics

    def _call(self, name: str, parameters: list[Array], config: Config,
              step: int) -> tuple[Any, int, Metrics]:
        settings = dict(config(step) if callable(config) else config or {})
        result = getattr(self.client, name)(copy_arrays(parameters), settings)
        if not (isinstance(result, (tuple, list)) and len(result) == 3
                and isinstance(result[1], numbers.Integral)
                and isinstance(result[2], Mapping)):
            first = "parameters" if name == "fit" else "loss"
            raise UsageError(f"invalid result of {name}: expected ({first}, number of "
                             "examples, dict of metrics)")
        return result[0], int(result[1]), dict(result[2])


def find_loss(*candidates: Any) -> float | None:
    return next((float(loss) for loss in candidates
                 if isinstance(loss, numbers.Real) and math.isfinite(loss)), None)


def read_parameter_list(path: str | os.PathLike[str]) -> list[Array]:
    if not os.path.exists(path):
        raise MissingFileError(
            f"{path}: no such file; to join a swarm, copy initial.npz from its "
            "directory. For a new swarm, call qres.save_weights('initial.npz', "
            "client.get_parameters({})), then `qres swarm create` and `qres swarm run`")
    arrays = {name.removeprefix("arr_"): array
              for name, array in load_weights(path).items()}
    try:
        return [arrays[str(index)] for index in range(len(arrays))]
    except KeyError:
        raise UsageError(
            f"{path}: its arrays have names, so their order in Flower's list is "
            "unknown; create the swarm from qres.save_weights('initial.npz', "
            "list_of_arrays)") from None


def train_flower(client: Any, steps: int, *, config: Config = None,
                 evaluate_config: Config = None, swarm: Swarm | None = None,
                 initial: str | os.PathLike[str] | None = None) -> FlowerResult:
    """Trains an unmodified Flower `NumPyClient` as one member of a swarm.

        client = MyClient(partition=int(os.environ.get("QRES_MEMBER", 0)))
        result = qres.train_flower(client, steps=20, config={"epochs": 1})

    Each step calls `fit`, averages with the number of examples as the weight, and
    calls `evaluate` on the new global model. The member reports the metric "loss",
    "train_loss" or "training_loss" of `fit`, or else its loss from `evaluate` before
    the step. Only `fit` is required, and Flower is not imported.

    To get the file for `qres swarm create --model`, call
    `qres.save_weights("initial.npz", client.get_parameters({}))` on one machine.

    Args:
        client: A `NumPyClient`, the result of its `to_client()`, or any object with
            the same methods.
        steps: Flower's number of rounds, counted as in `Swarm.steps`.
        config: The dict for `fit`, or a function that returns it for a step number,
            like Flower's `on_fit_config_fn`.
        evaluate_config: The same for `evaluate`.
        swarm: The recorder to use, `Swarm()` by default.
        initial: The swarm's initial .npz file, by default as for `Swarm.start`. Its
            values replace those with which the client initialised its model.

    Raises:
        MissingFileError: The initial file does not exist.
        UsageError: The client or one of its results is invalid, or it has another
            model than the swarm. For the remaining exceptions, see `Swarm.average`.
    """
    member = FlowerClient(client)
    own = member.get_parameters()
    swarm, path = swarm or Swarm(), initial or initial_path()
    stored = read_parameter_list(path)
    parameters = swarm.start(load_weights(path, like=own or stored))
    history: list[FlowerStep] = []
    for step in swarm.steps(steps):
        trained, examples, metrics = member.fit(parameters, config, step)
        loss = find_loss(*map(metrics.get, LOSS_METRICS))
        if loss is None:
            loss = find_loss(history[-1].evaluate_loss if history else
                             member.evaluate(parameters, evaluate_config, step)[0])
        parent = swarm.last.digest if swarm.last else None
        parameters = swarm.average(trained, loss=loss, examples=examples)
        evaluation = member.evaluate(parameters, evaluate_config, step)
        if swarm.last and swarm.last.digest != parent:
            history.append(FlowerStep(step, swarm.last.members, swarm.last.loss,
                                      metrics, *evaluation))
    return FlowerResult(list(parameters), history)
