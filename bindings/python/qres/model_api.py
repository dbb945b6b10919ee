"""model_api.py: the requests and responses of a recorder's /api/v1/model.

docs/openapi.json describes them. Values travel in binary form if the recorder has it.
"""

from __future__ import annotations

import base64
import json
import math
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import Any

import numpy as np

from .errors import (
    SwarmAccessError,
    SwarmConnectionError,
    SwarmTimeoutError,
    UsageError,
    notify,
)
from .projected_model import ProjectedModel
from .projection import COEFFICIENT_MAX, EXACT_BITS
from .recorder_http import TIMEOUT_MIN_S, RecorderHttp, is_binary, read_refusal
from .swarm_arguments import START_FIRST
from .swarm_results import SwarmEvaluation, SwarmHistoryEntry, SwarmModel, SwarmPolicy
from .weights import Array, concatenate

Fields = dict[str, Any]
Response = tuple[int, bytes]

LISTED_MAX = 8192  # coefficients; more are packed, which QRES 0.5 does not support
CHECKED_S = 0.5  # for which a recorder is taken to stay in its swarm
EXCLUDED = "it needs a new join file"  # in the messages of a revoked or banned node


class ChangeConsumed(UsageError):
    """This change is outdated, or may already have counted."""


class TrainingEnded(UsageError):
    """The recorder has the final model, and accepts no further change."""


def value_type(policy: SwarmPolicy) -> str:
    return "<f8" if policy.bits == EXACT_BITS else "<i4"


def encode(body: Fields, policy: SwarmPolicy | None) -> bytes:
    """Returns a submission in the best form that the recorder accepts."""
    change = body.get("change")
    if policy is not None and isinstance(change, np.ndarray):
        body = {name: value for name, value in body.items() if name != "change"}
        values = change.astype(value_type(policy), copy=False)
        if policy.binary:
            head = encode(body, None)
            return b"".join([len(head).to_bytes(4, "little"), head, values.data])
        if len(change) > LISTED_MAX:
            body["packed_change"] = base64.b64encode(values.data).decode()
        else:
            body["change"] = (change * 2.0**-policy.fraction_bits).tolist()
    return json.dumps(body, separators=(",", ":")).encode()


def read_coefficients(model: Fields, policy: SwarmPolicy) -> Array:
    """Returns the coefficients in a recorder's response, or raises ValueError."""
    if "_values" in model:
        # The copy is aligned, which makes arithmetic faster.
        values = np.frombuffer(model["_values"], value_type(policy)).copy()
    elif policy.bits == EXACT_BITS:
        values = np.array(model["exact_coefficients"], dtype=float)
    elif "packed_coefficients" in model:
        values = np.frombuffer(base64.b64decode(model["packed_coefficients"]), "<i4")
    elif all(isinstance(each, int) and ~COEFFICIENT_MAX <= each <= COEFFICIENT_MAX
             for each in model["coefficients"]):
        values = np.array(model["coefficients"])
    else:
        raise ValueError("invalid coefficients")
    if values.dtype.kind == "f" and not np.isfinite(values).all():
        raise ValueError("invalid coefficients")
    return values


def read_metrics(fields: Fields) -> dict[str, float]:
    return {name: float(value)
            for name, value in dict(fields.get("metrics", {})).items()}


def read_evaluation(fields: Fields | None) -> SwarmEvaluation | None:
    if fields is None:
        return None
    loss = None if fields["loss"] is None else float(fields["loss"])
    return SwarmEvaluation(fields["members"], tuple(fields["contributors"]), loss,
                           read_metrics(fields))


def read_outcome(fields: Fields) -> Fields:
    """Converts the fields that a model and an entry of the history share."""
    return {"contributors": tuple(fields["contributors"]),
            "abstained": tuple(fields.get("abstained", ())),
            "metrics": read_metrics(fields),
            "evaluation": read_evaluation(fields.get("evaluation"))}


def known_fields(kind: Any, fields: Fields) -> Fields:
    """Omits the fields of newer recorders. Those that older ones lack have defaults."""
    return {name: fields[name] for name in kind.__dataclass_fields__ if name in fields}


class ModelApi:
    """A recorder's routes. `policy` and `projected` are those of `Swarm.start`."""

    def __init__(self, http: RecorderHttp) -> None:
        self._http = http
        self._notices: set[str] = set()
        self._checked_at = -math.inf
        self.policy: SwarmPolicy | None = None
        self.projected: ProjectedModel | None = None

    def get_policy(self, timeout: float | None) -> SwarmPolicy | None:
        self._checked_at = -math.inf
        response = self._http.request("/policy", None, timeout)
        if response[0] == 404:
            return None
        fields = self._read_fields(response)
        with self._reading():
            fields["group"] = tuple(fields.get("group", ()))
            return SwarmPolicy(**known_fields(SwarmPolicy, fields))

    def get_history(self, query: str, timeout: float | None) -> list[SwarmHistoryEntry]:
        response = self._http.request(f"/history{query}", None, timeout)
        if response[0] == 404:
            raise UsageError(f"{self._http.url}: the recorder keeps no history; "
                             "upgrade it")
        fields = self._read_fields(response)
        with self._reading():
            return [SwarmHistoryEntry(**known_fields(SwarmHistoryEntry, {
                **each, **read_outcome(each),
                "time": datetime.strptime(each["time"], "%Y-%m-%dT%H:%M:%S%z")}))
                for each in fields["models"]]

    def get_first_model(self, projected: ProjectedModel | None,
                        timeout: float | None) -> SwarmModel | None:
        """Reads the newest model for `Swarm.start`, which has just read the policy."""
        response = self._http.request("", None, timeout, binary=projected is not None)
        return self._read_model(response, projected)

    def get_model(self, query: str, timeout: float | None) -> SwarmModel | None:
        self._checked_at = -math.inf
        return self._read_model(self._request(query, None, timeout), self.projected)

    def submit(self, query: str, body: Fields,
               timeout: float | None) -> SwarmModel | None:
        response = self._request(query, encode(body, self.policy), timeout)
        return self._read_model(response, self.projected)

    def evaluate(self, body: Fields, timeout: float | None) -> SwarmEvaluation | None:
        fields = self._read_fields(self._request("", encode(body, None), timeout))
        with self._reading():
            return read_evaluation(fields["evaluation"])

    def notify_once(self, message: str) -> None:
        if message not in self._notices:
            self._notices.add(message)
            notify(message)

    def unexpected(self, status: int) -> SwarmConnectionError:
        return SwarmConnectionError(
            f"{self._http.url}: unexpected response with HTTP status {status}; check "
            "that this is the --http address of a qresd that supports vector swarms")

    def _request(self, query: str, content: bytes | None,
                 timeout: float | None) -> Response:
        if self.projected is None:
            return self._http.request(query, content, timeout)
        started = time.monotonic()
        # Early steps are too short for a second request each.
        if not (self.projected.policy.early_steps
                and started < self._checked_at + CHECKED_S):
            self._check_swarm(timeout)
        if timeout:
            timeout = max(timeout - (time.monotonic() - started), TIMEOUT_MIN_S)
        return self._http.request(query, content, timeout, binary=True,
                                  before_retry=self._check_swarm)

    def _check_swarm(self, timeout: float | None) -> None:
        """A new swarm may have the same initial weights, but it has another seed."""
        policy = self.get_policy(timeout)
        if policy != self.policy:
            raise UsageError(f"{self._http.url}: the recorder has joined another "
                             "swarm; call start(initial_weights) again")
        self._checked_at = time.monotonic()

    def _read_model(self, response: Response,
                    projected: ProjectedModel | None) -> SwarmModel | None:
        if response[0] == 404 and read_refusal(response[1])[0] == "model":
            return None
        fields = {**self._read_fields(response), "_arrays": None}
        if projected is None and "weights" not in fields and (
                "coefficients" in fields or "exact_coefficients" in fields):
            raise UsageError(START_FIRST)
        with self._reading():
            if projected is None:
                fields["weights"] = np.array(fields["weights"], dtype=float).ravel()
            else:
                arrays = projected.rebuild(read_coefficients(fields, projected.policy))
                fields.update(_arrays=arrays, weights=concatenate(
                    [array for array in arrays if array is not None]))
            fields.update(read_outcome(fields))
            return SwarmModel(**known_fields(SwarmModel, fields))

    @contextmanager
    def _reading(self) -> Iterator[None]:
        try:
            yield
        except (ValueError, TypeError, KeyError):
            raise self.unexpected(200) from None

    def _read_fields(self, response: Response) -> Fields:
        """Returns the object in a response, or raises the recorder's refusal."""
        status, content = response
        if status != 200:
            raise self._read_refusal(status, content)
        with self._reading():
            if is_binary(content):
                end = 4 + int.from_bytes(content[:4], "little")
                fields = {**json.loads(content[4:end]),
                          "_values": memoryview(content)[end:]}
            else:
                fields = {**json.loads(content)}
        if "notice" in fields:
            self.notify_once(str(fields["notice"]))
        return fields

    def _read_refusal(self, status: int, content: bytes) -> Exception:
        code, message = read_refusal(content)
        if code in ("consumed", "parent"):
            return ChangeConsumed(message)
        if code == "ended":
            return TrainingEnded(message)
        if code in ("step", "damaged"):
            return UsageError(message)
        if code in ("body", "initial") and self.policy is None:
            message = f"{message.partition(';')[0]}; {START_FIRST}"
        if EXCLUDED in message:  # waiting or repeating cannot help
            message = message.partition(". The submission stays")[0]
        if status == 401:
            problem = "wrong" if self._http.has_token else "missing"
            return SwarmAccessError(f"{self._http.url}: {problem} token; pass the "
                                    "content of the recorder's token file as token=")
        if not message or status not in (400, 403, 409, 413, 504):
            return self.unexpected(status)
        if status == 403:
            return SwarmAccessError(f"{self._http.url}: {message}")
        return (SwarmTimeoutError if status == 504 else UsageError)(message)
