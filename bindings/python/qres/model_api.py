"""model_api.py: the requests and responses of a recorder's /api/v1/model.

docs/openapi.json describes them. Changes and models travel in binary form.
"""

from __future__ import annotations

import json
import math
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import Any, Union

import numpy as np

from .errors import (
    SwarmAccessError,
    SwarmConnectionError,
    SwarmTimeoutError,
    UsageError,
    notify,
)
from .exact_model import ExactModel
from .projected_model import ProjectedModel
from .recorder_http import TIMEOUT_MIN_S, Body, RecorderHttp, read_refusal
from .swarm_arguments import START_FIRST
from .swarm_results import SwarmEvaluation, SwarmHistoryEntry, SwarmModel, SwarmPolicy

Fields = dict[str, Any]
Response = tuple[int, bytes]
MemberModel = Union[ExactModel, ProjectedModel]

CHECKED_S = 0.5  # for which a recorder is taken to stay in its swarm
EXCLUDED = "it needs a new join file"  # in the messages of a revoked or banned node


class ChangeConsumed(UsageError):
    """This change is outdated, or may already have counted."""


class TrainingEnded(UsageError):
    """The recorder has the final model, and accepts no further change."""


def encode(body: Fields) -> Body:
    """Returns a submission, in binary form if its change is a list of buffers."""
    parts = body.get("change")
    if not (parts and isinstance(parts[0], memoryview)):
        return json.dumps(body, separators=(",", ":")).encode()
    head = json.dumps({name: body[name] for name in body if name != "change"}).encode()
    return [memoryview(len(head).to_bytes(4, "little") + head), *parts]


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
    """Omits the fields of newer recorders. Optional ones have defaults."""
    return {name: fields[name] for name in kind.__dataclass_fields__ if name in fields}


class ModelApi:
    """A recorder's routes. `policy` and `projected` are those of `Swarm.start`."""

    def __init__(self, http: RecorderHttp) -> None:
        self._http = http
        self._notices: set[str] = set()
        self._checked_at = -math.inf
        self._is_supported = False  # until a policy shows the recorder's release
        self.policy: SwarmPolicy | None = None
        self.projected: MemberModel | None = None

    def get_policy(self, timeout: float | None) -> SwarmPolicy:
        self._checked_at = -math.inf
        fields = self._read_fields(self._request_policy(timeout))
        with self._reading():
            fields["group"] = tuple(fields.get("group", ()))
            return SwarmPolicy(**known_fields(SwarmPolicy, fields))

    def get_history(self, query: str, timeout: float | None) -> list[SwarmHistoryEntry]:
        self._check_release(timeout)
        fields = self._read_fields(
            self._http.request(f"/history{query}", None, timeout))
        with self._reading():
            return [SwarmHistoryEntry(**known_fields(SwarmHistoryEntry, {
                **each, **read_outcome(each),
                "time": datetime.strptime(each["time"], "%Y-%m-%dT%H:%M:%S%z")}))
                for each in fields["models"]]

    def get_first_model(self, projected: MemberModel | None,
                        timeout: float | None) -> SwarmModel | None:
        """Reads the newest model for `Swarm.start`, which has just read the policy."""
        response = self._http.request("", None, timeout, binary=projected is not None)
        return self._read_model(response, projected)

    def get_model(self, query: str, timeout: float | None) -> SwarmModel | None:
        self._checked_at = -math.inf
        return self._read_model(self._request(query, None, timeout), self.projected)

    def submit(self, query: str, body: Fields,
               timeout: float | None) -> SwarmModel | None:
        response = self._request(query, encode(body), timeout)
        return self._read_model(response, self.projected)

    def evaluate(self, body: Fields, timeout: float | None) -> SwarmEvaluation | None:
        # In an exact swarm, the JSON form omits the model's values.
        binary = not isinstance(self.projected, ExactModel)
        fields = self._read_fields(self._request("", encode(body), timeout, binary))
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

    def _request(self, query: str, content: Body | None, timeout: float | None,
                 binary: bool = True) -> Response:
        started = time.monotonic()
        if self.projected is None:
            self._check_release(timeout)
        # Early steps are too short for a second request each.
        elif not (self.projected.policy.early_steps
                  and started < self._checked_at + CHECKED_S):
            self._check_swarm(timeout)
        if timeout:
            timeout = max(timeout - (time.monotonic() - started), TIMEOUT_MIN_S)
        if self.projected is None:
            return self._http.request(query, content, timeout)
        return self._http.request(query, content, timeout, binary=binary,
                                  before_retry=self._check_swarm)

    def _request_policy(self, timeout: float | None) -> Response:
        """Refuses a recorder that lacks this route, or the field that 0.7 added."""
        status, content = response = self._http.request("/policy", None, timeout)
        fields = self._read_fields(response) if status == 200 else {}
        self._is_supported = "binary" in fields
        lacks_route = status == 404 and read_refusal(content)[0] == "path"
        if lacks_route or ("protocol" in fields and not self._is_supported):
            raise SwarmConnectionError(
                f"{self._http.url}: this is not a recorder of QRES 0.7 or later; "
                "upgrade qresd, or correct the URL")
        return response

    def _check_release(self, timeout: float | None) -> None:
        """For calls without `Swarm.start`. Their own request reports other refusals."""
        if not self._is_supported:
            self._request_policy(timeout)

    def _check_swarm(self, timeout: float | None) -> None:
        """A new swarm may have the same initial weights, but it has another name."""
        policy = self.get_policy(timeout)
        if policy != self.policy:
            raise UsageError(f"{self._http.url}: the recorder has joined another "
                             "swarm; call start(initial_weights) again")
        self._checked_at = time.monotonic()

    def _read_model(self, response: Response,
                    projected: MemberModel | None) -> SwarmModel | None:
        if response[0] == 404 and read_refusal(response[1])[0] == "model":
            return None
        fields = self._read_fields(response)
        if projected is None and "weights" not in fields and "digest" in fields:
            raise UsageError(START_FIRST)
        with self._reading():
            if projected is None:
                fields["_arrays"] = [np.array(fields.pop("weights"), float).ravel()]
            else:
                fields.update(_arrays=projected.rebuild(fields["_values"]),
                              _integers=projected.integers)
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
            if content[3:4] == b"\0":  # the top of a u32; JSON has no zero byte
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
