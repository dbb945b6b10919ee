"""flower_client.py: calls a Flower ClientApp as Flower's runtime does.

Importing this module requires Flower.
"""

from __future__ import annotations

import importlib
import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

import flwr
from flwr.app import Array, ArrayRecord, ConfigRecord, Context, Message, RecordDict
from flwr.common.config import get_fused_config_from_dir

from .errors import UsageError, notify
from .flower_rounds import (
    EVALUATION_LOSSES,
    TRAINING_LOSSES,
    Arrays,
    Reply,
    check_examples,
    conform,
    find_loss,
)

TESTED_VERSIONS = "1.29", "1.42", "1.47"
RUN_ID = 1
SERVER_NODE_ID = 1  # as in Flower
FIRST_NODE_ID = 1001  # of member 0
USE_MASKS = ("for secure aggregation, create the swarm with --masked, and remove "
             "Flower's mod and workflow from the app")


def prepare_flower() -> None:
    """Warns of an untested version, and lets this process create messages."""
    if ".".join(flwr.__version__.split(".")[:2]) not in TESTED_VERSIONS:
        notify(f"Flower {flwr.__version__} is untested; if the app fails, install "
               f"{' or '.join(TESTED_VERSIONS)}")
    with suppress(ImportError):  # older versions require no identity
        identity = importlib.import_module("flwr.supercore.task_identity").TaskIdentity
        identity.task_id, identity.run_id, identity.node_id = 1, RUN_ID, SERVER_NODE_ID


def read_run_config(app: Path, overrides: Mapping[str, Any]) -> dict[str, Any]:
    """Returns [tool.flwr.app.config] of the app's pyproject.toml, with overrides."""
    try:
        config = dict(get_fused_config_from_dir(app, {}))
    except FileNotFoundError:
        raise UsageError(f"{app}: no pyproject.toml; expected the directory of a "
                         "Flower app") from None
    except (OSError, ValueError) as problem:
        raise UsageError(f"{app / 'pyproject.toml'}: "
                         f"{' '.join(str(problem).split())}") from None
    for key in overrides.keys() - config.keys():
        raise UsageError(f"unknown key {key!r} in the run configuration: expected one "
                         f"of those in {app / 'pyproject.toml'}: {', '.join(config)}")
    return {**config, **overrides}


def make_context(run_config: Mapping[str, Any],
                 node_config: Mapping[str, Any]) -> Any:
    """Returns this member's context. `qres swarm run` sets the variables."""
    partition = {key: int(os.environ[name]) for key, name in (
        ("partition-id", "QRES_MEMBER"), ("num-partitions", "QRES_MEMBERS"))
        if name in os.environ}
    return Context(run_id=RUN_ID,
                   node_id=FIRST_NODE_ID + partition.get("partition-id", 0),
                   node_config={**partition, **node_config}, state=RecordDict(),
                   run_config=dict(run_config))


def to_record(arrays: Arrays) -> Any:
    return ArrayRecord({name: Array(array) for name, array in arrays.items()})


def from_record(record: Any) -> Arrays:
    return {name: array.numpy() for name, array in record.items()}


def only_record(records: Mapping[str, Any], kind: str) -> Any:
    if len(records) != 1:
        raise UsageError(f"the ClientApp replied with {len(records)} records of type "
                         f"{kind}, but FedAvg requires exactly one")
    return next(iter(records.values()))


def read_arrays(record: Any, model: Arrays) -> Arrays:
    """Returns a reply's arrays with the order and the dtypes of the model."""
    arrays = from_record(record)
    # A file of release 0.7 lacks named integer arrays, such as num_batches_tracked.
    extra = {name for name in arrays.keys() - model.keys()
             if arrays[name].dtype.kind == "f"}
    for name in sorted(extra | (model.keys() - arrays.keys())):
        raise UsageError(f"the ClientApp's reply {'has' if name in extra else 'lacks'} "
                         f"the array {name!r}: expected the arrays that it was sent")
    return {name: conform(arrays[name], given) for name, given in model.items()}


def read_reply(content: Any, model: Arrays | None,
               weight_key: str = "num-examples") -> Reply:
    """Reads a reply of the Message API. `model` is None for an evaluation."""
    metrics = dict(only_record(content.metric_records, "MetricRecord"))
    if weight_key not in metrics:
        raise UsageError(f"the ClientApp's reply lacks the metric {weight_key!r}, "
                         "by which FedAvg weights it")
    reply = Reply(check_examples(weight_key, metrics.pop(weight_key)), metrics)
    reply.loss = find_loss(*map(
        metrics.get, EVALUATION_LOSSES if model is None else TRAINING_LOSSES))
    if model is not None and reply.examples:
        reply.arrays = read_arrays(only_record(content.array_records, "ArrayRecord"),
                                   model)
    return reply


def read_legacy_reply(content: Any, model: Arrays | None) -> Reply | None:
    """The same for ClientApp(client_fn=...). None: the method is not implemented."""
    prefix = "evaluateres" if model is None else "fitres"
    status = content[f"{prefix}.status"]
    if status["code"] != 0 and model is None:
        return None
    if status["code"] != 0:
        raise UsageError(f"the client's fit failed: {status['message']}")
    examples = content[f"{prefix}.num_examples"]["num_examples"]
    reply = Reply(check_examples("its number of examples", examples),
                  dict(content[f"{prefix}.metrics"]))
    if model is None:
        reply.loss = float(content["evaluateres.loss"]["loss"])
    elif reply.examples:
        reply.loss = find_loss(*map(reply.metrics.get, TRAINING_LOSSES))
        reply.arrays = read_arrays(content["fitres.parameters"], model)
    return reply


class ClientFailure(UsageError):
    """The ClientApp replied with an error."""


def refuse_secure_aggregation(app: Any) -> None:
    """Flower's mods fail without its workflow, so they never run unprotected."""
    for mod in getattr(app, "_mods", ()):
        if getattr(mod, "__name__", "") in ("secagg_mod", "secaggplus_mod"):
            raise UsageError(f"the ClientApp has {mod.__name__}, which requires "
                             f"Flower's server; {USE_MASKS}")


class AppClient:
    """A ClientApp and the context that it keeps between messages."""

    def __init__(self, app: Any, context: Any) -> None:
        refuse_secure_aggregation(app)
        self.app = app
        self.context = context
        self.is_legacy = getattr(app, "_call", None) is not None

    def call(self, message: Any) -> Any:
        """Returns the content of the reply."""
        reply = self.app(message, self.context)
        if not isinstance(reply, Message):
            raise ClientFailure(f"the ClientApp returned {type(reply).__name__}: "
                                "expected a Message")
        if reply.has_error():
            raise ClientFailure("the ClientApp replied with an error: "
                                f"{reply.error.reason}")
        return reply.content

    def fit(self, model: Arrays, config: Mapping[str, Any], step: int) -> Reply:
        return self._ask("train", model, config, step) or Reply()

    def evaluate(self, model: Arrays, config: Mapping[str, Any],
                 step: int) -> Reply | None:
        return self._ask("evaluate", model, config, step)

    def implements(self, name: str) -> bool:
        functions = getattr(self.app, "_registered_funcs", None)
        return self.is_legacy or functions is None or f"{name}.default" in functions

    def _ask(self, kind: str, model: Arrays, config: Mapping[str, Any],
             step: int) -> Reply | None:
        """Sends the message that Flower's FedAvg would send."""
        if self.is_legacy:
            prefix = "fitins" if kind == "train" else "evaluateins"
            records = {f"{prefix}.parameters": to_record(model),
                       f"{prefix}.config": ConfigRecord(dict(config))}
        else:
            records = {"arrays": to_record(model),
                       "config": ConfigRecord({**config, "server-round": step})}
        content = self.call(Message(RecordDict(records), self.context.node_id, kind,
                                    group_id=str(step)))
        read = read_legacy_reply if self.is_legacy else read_reply
        return read(content, model if kind == "train" else None)
