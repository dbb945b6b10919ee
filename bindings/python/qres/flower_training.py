"""flower_training.py: trains a Flower client on a swarm, without its server."""

from __future__ import annotations

import numbers
import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Union

import numpy as np

from .errors import MissingFileError, UsageError, notify
from .flower_rounds import (
    TRAINING_LOSSES,
    Arrays,
    Metrics,
    Reply,
    SwarmRounds,
    conform,
    find_loss,
)
from .swarm_client import Swarm, initial_path
from .swarm_results import SwarmEvaluation
from .weights import Array, load_weights

if TYPE_CHECKING:
    from .flower_client import AppClient

Config = Union[Mapping[str, Any], Callable[[int], Mapping[str, Any]], None]
RunConfig = Union[Mapping[str, Any], str, "os.PathLike[str]", None]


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
        evaluation: The weighted means of all members' evaluations, or None.
    """

    step: int
    members: int
    loss: float | None
    fit_metrics: Metrics
    evaluate_loss: float | None
    evaluate_metrics: Metrics
    evaluation: SwarmEvaluation | None = None


@dataclass(frozen=True, eq=False)
class FlowerResult:
    """The result of `train_flower`.

    Attributes:
        parameters: The final global model, as a list of arrays.
        history: A `FlowerStep` for each global model that this member received.
        names: The names of the arrays: "0", "1" and so on, unless a `ClientApp`
            trained from a file with named arrays.
    """

    parameters: list[Array] = field(repr=False)
    history: list[FlowerStep]
    names: list[str] = field(default_factory=list, repr=False)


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
                             "method fit(parameters, config), or a ClientApp")

    def implements(self, name: str) -> bool:
        """False also for the placeholders that a client inherits from Flower."""
        method = getattr(self.client, name, None)
        module = getattr(method, "__module__", None) or ""
        return callable(method) and not module.startswith("flwr.")

    def get_parameters(self) -> list[Array]:
        return copy_arrays(self.client.get_parameters(config={})
                           if self.implements("get_parameters") else [])

    def fit(self, parameters: list[Array], config: Mapping[str, Any] | None,
            step: int) -> Reply:
        trained, examples, metrics = self._call("fit", parameters, config)
        if examples == 0:
            return Reply(0, metrics)
        if not isinstance(trained, (list, tuple)):
            raise UsageError(f"fit returned parameters of type {type(trained).__name__}"
                             ": expected a list of NumPy arrays")
        arrays = copy_arrays(trained)
        arrays[:len(parameters)] = map(conform, arrays, parameters)
        return Reply(examples, metrics, find_loss(*map(metrics.get, TRAINING_LOSSES)),
                     arrays)

    def evaluate(self, parameters: list[Array], config: Mapping[str, Any],
                 step: int) -> Reply | None:
        loss, examples, metrics = self._call("evaluate", parameters, config)
        return Reply(examples, metrics, float(loss) if examples else None)

    def _call(self, name: str, parameters: list[Array],
              config: Mapping[str, Any] | None) -> tuple[Any, int, Metrics]:
        result = getattr(self.client, name)(copy_arrays(parameters), dict(config or {}))
        if not (isinstance(result, (tuple, list)) and len(result) == 3
                and isinstance(result[1], numbers.Integral)
                and isinstance(result[2], Mapping)):
            first = "parameters" if name == "fit" else "loss"
            raise UsageError(f"invalid result of {name}: expected ({first}, number of "
                             "examples, dict of metrics)")
        return result[0], int(result[1]), dict(result[2])


def open_client_app(app: Any, run_config: RunConfig,
                    node_config: Mapping[str, Any] | None) -> AppClient:
    from .flower_client import AppClient, make_context, prepare_flower, read_run_config

    prepare_flower()
    project = Path("pyproject.toml")
    if isinstance(run_config, (str, os.PathLike)):
        run_config = read_run_config(Path(run_config), {})
    elif project.is_file() and b"[tool.flwr.app" in project.read_bytes():
        run_config = {**read_run_config(project.parent, {}), **(run_config or {})}
    return AppClient(app, make_context(run_config or {}, node_config or {}))


def read_initial(path: str | os.PathLike[str], has_parameters: bool) -> Arrays:
    if not os.path.exists(path):
        source = ("client.get_parameters({}))" if has_parameters else
                  "weights) with the weights that the Flower server sends first, "
                  "because this client has no get_parameters")
        raise MissingFileError(
            f"{path}: no such file; to join a swarm, copy initial.npz from its "
            f"directory. For a new swarm, call qres.save_weights('initial.npz', "
            f"{source}, then `qres swarm create` and `qres swarm run`")
    arrays: Arrays = load_weights(path)
    return arrays


def to_list(arrays: Arrays) -> list[Array] | None:
    """Returns None if the arrays have names."""
    numbered = {name.removeprefix("arr_"): array for name, array in arrays.items()}
    indices = [str(index) for index in range(len(arrays))]
    return [numbered[i] for i in indices] if numbered.keys() == set(indices) else None


def load_model(member: FlowerClient | AppClient, path: str | os.PathLike[str]) -> Any:
    """Returns the initial weights in the structure that the client exchanges."""
    own = member.get_parameters() if isinstance(member, FlowerClient) else []
    stored = read_initial(path, bool(own))
    listed = to_list(stored)
    if listed is None and (isinstance(member, FlowerClient) or member.is_legacy):
        raise UsageError(
            f"{path}: its arrays have names, so their order in Flower's list is "
            "unknown; create the swarm from qres.save_weights('initial.npz', "
            "list_of_arrays)")
    if listed is None:
        return stored
    return load_weights(path, like=(own or listed) if isinstance(member, FlowerClient)
                        else {str(i): array for i, array in enumerate(listed)})


def train_flower(client: Any, steps: int, *, config: Config = None,
                 evaluate_config: Config = None, swarm: Swarm | None = None,
                 initial: str | os.PathLike[str] | None = None,
                 run_config: RunConfig = None,
                 node_config: Mapping[str, Any] | None = None,
                 share_evaluation: bool | None = None) -> FlowerResult:
    """Trains an unmodified Flower `NumPyClient` or `ClientApp` as a swarm's member.

        client = MyClient(partition=int(os.environ.get("QRES_MEMBER", 0)))
        result = qres.train_flower(client, steps=20, config={"epochs": 1})

    Each step calls `fit`, averages with the number of examples as the weight, and
    calls `evaluate` on the new global model. With 0 examples, the member abstains. It
    reports the metric "loss", "train_loss" or "training_loss" of `fit`, or else its
    loss from `evaluate` before the step. Numeric metrics are averaged where the swarm
    supports this. Only `fit` is required, and only a `ClientApp` requires Flower.

    To get the file for `qres swarm create --model`, call
    `qres.save_weights("initial.npz", weights)` on one machine, with the weights that
    Flower's server would send first. To run the server's code too, see
    [Run a Flower app](../guides/run-a-flower-app.md).

    Args:
        client: A `NumPyClient`, the result of its `to_client()`, or any object with
            the same methods; or a `ClientApp`, which gets the messages of `FedAvg`.
        steps: Flower's number of rounds, counted as in `Swarm.steps`.
        config: The dict for `fit`, or a function that returns it for a step number,
            like Flower's `on_fit_config_fn`.
        evaluate_config: The same for `evaluate`.
        swarm: The recorder to use, `Swarm()` by default.
        initial: The swarm's initial .npz file, by default as for `Swarm.start`. Its
            values replace those with which the client initialised its model.
        run_config: For a `ClientApp`: the app's directory, or a dict that overrides
            the configuration of any Flower app in the current directory.
        node_config: For a `ClientApp`: a dict that overrides "partition-id" and
            "num-partitions", which are `$QRES_MEMBER` and `$QRES_MEMBERS`.
        share_evaluation: Whether the results of `evaluate` become the swarm's
            evaluation. That takes a step of its own, so the default is true only
            with early steps, or for a `ClientApp`.

    Raises:
        MissingFileError: The initial file does not exist.
        UsageError: The client or one of its results is invalid, or it has another
            model than the swarm. For the remaining exceptions, see `Swarm.average`.
    """
    member: Any
    if any(base.__name__ == "ClientApp" for base in type(client).__mro__):
        member = open_client_app(client, run_config, node_config)
    elif run_config is None and node_config is None:
        member = FlowerClient(client)
    else:
        raise UsageError("run_config and node_config require a ClientApp; pass a "
                         "NumPyClient its settings with config")
    weights = load_model(member, initial or initial_path())
    swarm = swarm or Swarm()
    model = swarm.start(weights)
    rounds = SwarmRounds(swarm)
    history: list[FlowerStep] = []
    if share_evaluation is None:
        share_evaluation = (not isinstance(member, FlowerClient)
                            or swarm.policy().early_steps)

    def settings(given: Config, step: int) -> Mapping[str, Any]:
        return given(step) if callable(given) else given or {}

    def evaluate(step: int) -> Reply | None:
        return (member.evaluate(model, settings(evaluate_config, step), step)
                if member.implements("evaluate") else None)

    for step in swarm.steps(steps):
        reply = member.fit(model, settings(config, step), step)
        if reply.examples == 0:
            notify("fit returned 0 examples, so its parameters are ignored")
        elif reply.loss is None:
            reply.loss = find_loss(history[-1].evaluate_loss if history else
                                   (evaluate(step) or Reply()).loss)
        parent = swarm.last.digest if swarm.last else None
        model = rounds.average(reply, model)
        own = evaluate(step)
        if (last := swarm.last) and last.digest != parent:
            shared = rounds.evaluate(own) if own and share_evaluation else None
            own = own or Reply()
            history.append(FlowerStep(step, last.members, last.loss, reply.metrics,
                                      own.loss, own.metrics, shared))
    named = model if isinstance(model, Mapping) else dict(enumerate(model))
    return FlowerResult(list(named.values()), history, list(map(str, named)))
