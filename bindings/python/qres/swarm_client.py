"""swarm_client.py: federated averaging through a recorder's HTTP API.

This module, weights.py and errors.py do not need the compiled extension.
"""

from __future__ import annotations

import http.client
import json
import math
import re
import socket
import ssl
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, TypeVar, cast
from urllib.parse import urlsplit

import numpy as np

from .errors import (
    SwarmAccessError,
    SwarmConnectionError,
    SwarmTimeoutError,
    UsageError,
)
from .weights import Vector, flatten, unflatten

Weights = TypeVar("Weights")

LENGTH_MAX = 8192  # QRES_LENGTH_MAX
TIMEOUT_MAX_S = 1e8  # the most that the recorder accepts
RESPONSE_S = 30.0  # allowed for a response that is due
RESTART_S = 60.0  # allowed for a restart if the call has no timeout
RETRY_INTERVAL_S = 0.25
RESPONSE_SIZE_MAX = 1 << 20


@dataclass(frozen=True, eq=False)
class SwarmModel:
    """A model of a swarm.

    Attributes:
        swarm: The name of the swarm.
        step: The training step that produced the model.
        round: The last round of that step.
        members: The number of members whose weights it includes.
        contributors: Their node numbers.
        digest: 64 hexadecimal digits. Global models with equal digests have equal
            weights. None for an estimate.
        error: The trimmed mean of the errors that the members reported, or None.
        converged: Whether that error is below 0.01.
        estimate: Whether this is only a joining node's first estimate, which is
            approximate and unverified. `Swarm.average` never returns one.
        weights: The weights, as a one-dimensional float64 array.
        peer: The number of the node that sent an estimate, or None.
    """

    swarm: str
    step: int
    round: int
    members: int
    contributors: tuple[int, ...]
    digest: str | None
    error: float | None
    converged: bool
    estimate: bool
    weights: Vector
    peer: int | None = None

    def weights_like(self, template: Weights) -> Weights:
        """Returns the weights with the structure, shapes and dtypes of `template`.

        Raises:
            UsageError: The template has a different number of weights.
        """
        count = len(flatten(template))
        if count != len(self.weights):
            raise UsageError(f"the template has {count} weights, but the model has "
                             f"{len(self.weights)}; use the same model on all members")
        return cast(Weights, unflatten(self.weights, template))


def check_timeout(timeout: float | None) -> float | None:
    if timeout is not None and not timeout >= 0:
        raise UsageError(f"invalid timeout {timeout!r}: expected seconds, 0 or more")
    return None if timeout is None else min(timeout, TIMEOUT_MAX_S)


class Swarm:
    """A client of the recorder that is this machine's member of a vector swarm.

        swarm = qres.Swarm(url="http://localhost:7380", token=None, timeout=None)
        weights = swarm.average(weights)

    `url` is the recorder's HTTP address, or that of a TLS proxy in front of it.
    `token` is the content of its token file. `timeout` is the default for `average`,
    in seconds; with None, the recorder waits for eight training steps and at least a
    minute. Proxy settings in the environment are ignored. Use one object per thread.
    See [Train your own model](../guides/train-your-own-model.md).

    Attributes:
        last: The `SwarmModel` of the latest successful `average`, or None.
    """

    def __init__(self, url: str = "http://localhost:7380", token: str | None = None,
                 timeout: float | None = None) -> None:
        try:
            parts = urlsplit(url if "://" in url else f"http://{url}")
            port = parts.port
            is_valid = (parts.scheme in ("http", "https") and parts.hostname
                        and not re.search(r"[^!-~]|[@?#]", url))
        except (ValueError, TypeError):
            is_valid = False
        if not is_valid:
            raise UsageError(f"invalid url {url!r}: expected http://HOST:PORT, as in "
                             "http://localhost:7380")
        self._headers = {"Content-Type": "application/json", "Connection": "close"}
        if token is not None:
            if not isinstance(token, str):
                raise UsageError(f"token has type {type(token).__name__}: expected the "
                                 "content of the token file as a str")
            if not re.fullmatch(r"[!-~]+", token.strip()):
                raise UsageError("invalid token: expected the content of the token "
                                 "file, printable ASCII characters without spaces")
            self._headers["Authorization"] = f"Bearer {token.strip()}"
        self._is_tls = parts.scheme == "https"
        self._address = (parts.hostname or "", port or (443 if self._is_tls else 80))
        self._path = parts.path.rstrip("/") + "/api/v1/model"
        self._was_reached = False
        self.url = url
        self.timeout = check_timeout(timeout)
        self.last: SwarmModel | None = None

    def __repr__(self) -> str:
        return f"qres.Swarm({self.url!r})"

    def average(self, weights: Weights, error: float | None = None,
                timeout: float | None = None) -> Weights:
        """Submits weights and waits for the first global model that includes them.

        If a recorder that this object has reached restarts, the call submits the
        weights again, until the timeout or, without one, for a minute.

        Args:
            weights: A floating-point NumPy array or PyTorch tensor of any shape, or
                a list, tuple or dict of them or of numbers. Arrays are flattened in
                row-major order, and dicts in the alphabetical order of their keys.
            error: The model's error, such as its misclassification rate. The swarm
                reports convergence when the members' errors fall below 0.01.
            timeout: Seconds to wait, instead of the object's default.

        Returns:
            The global model in the structure, shapes and dtypes of `weights`, which
            is not modified. Members that get the model of the same step and use the
            same dtypes get identical bits. `last` has the step and the digest.

        Raises:
            UsageError: The number of weights is wrong, one is not finite or their
                norm is over the limit; the recorder is not in a vector swarm; or
                another client is waiting with different weights. A `ValueError`.
            SwarmTimeoutError: The time ran out. The submission remains, so a call
                with the same weights continues to wait for it.
            SwarmAccessError: The token is missing or wrong, or the recorder is
                read-only.
            SwarmConnectionError: The recorder cannot be reached.
        """
        vector = flatten(weights)
        if not 1 <= len(vector) <= LENGTH_MAX:
            raise UsageError(f"got {len(vector)} weights: expected 1 to {LENGTH_MAX}, "
                             "as given to `qres swarm init --vector`")
        body: dict[str, Any] = {"weights": vector.tolist()}
        if error is not None:
            body["error"] = float(error)
            if not 0 <= body["error"] < math.inf:
                raise UsageError(f"invalid error {body['error']}: expected a finite "
                                 "number, 0 or more, or None")
        model = self._request(
            "", json.dumps(body, separators=(",", ":")).encode(),
            self.timeout if timeout is None else check_timeout(timeout))
        if model is None or len(model.weights) != len(vector):
            raise self._unexpected(200)
        self.last = model
        return cast(Weights, unflatten(model.weights, weights))

    def model(self) -> SwarmModel | None:
        """Returns the newest global model, or None if there is none yet.

        It submits nothing, and raises the same exceptions as `average`. A joining node
        with the setting `first-estimate` may return a model whose `estimate` is true.
        """
        return self._request("", None, self.timeout)

    def local_view(self) -> SwarmModel | None:
        """Returns this node's reputation-weighted view, or None if there is no model.

        Its weights differ between members; the other fields describe the global model.
        """
        return self._request("?view=local", None, self.timeout)

    def _request(self, query: str, body: bytes | None,
                 timeout: float | None) -> SwarmModel | None:
        """Repeats a request while the recorder is restarting or busy."""
        deadline = None if timeout is None else time.monotonic() + timeout
        retry_until = deadline
        while True:
            started = time.monotonic()
            wait_s: float | None = RESPONSE_S
            if body is not None and deadline is not None:
                remaining = max(deadline - started, 0)
                query, wait_s = f"?timeout={remaining:.3f}", remaining + RESPONSE_S
            elif body is not None:
                wait_s = None
            try:
                status, content = self._exchange(query, body, wait_s)
            except (OSError, http.client.HTTPException) as failure:
                reason = getattr(failure, "strerror", None) or repr(failure)
                if not self._was_reached or isinstance(failure, ssl.SSLError):
                    raise SwarmConnectionError(
                        f"{self.url}: cannot reach the recorder: {reason}; check that "
                        "qresd is running with this --http address") from None
            else:
                if status not in (429, 502, 503):  # 502: a proxy without its recorder
                    return self._read_response(status, content)
                reason = read_refusal(content)[1] or f"HTTP status {status}"
            now = time.monotonic()
            if deadline is None and (retry_until is None or now - started > RESTART_S):
                retry_until = now + RESTART_S
            if retry_until is not None and now >= retry_until:
                raise SwarmTimeoutError(
                    f"{self.url}: the recorder was still unavailable when the time "
                    f"ran out: {reason}")
            time.sleep(RETRY_INTERVAL_S)

    def _exchange(self, query: str, body: bytes | None,
                  wait_s: float | None) -> tuple[int, bytes]:
        kind = (http.client.HTTPSConnection if self._is_tls
                else http.client.HTTPConnection)
        connection = kind(*self._address, timeout=RESPONSE_S)
        try:
            connection.connect()
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            connection.sock.settimeout(wait_s)
            # A refusal can arrive before the whole body has been sent.
            with suppress(ConnectionError):
                connection.request("GET" if body is None else "POST",
                                   self._path + query, body, self._headers)
            try:
                response = connection.getresponse()
            except ConnectionError:
                self._was_reached = True
                raise
            content = response.read(RESPONSE_SIZE_MAX)
            self._was_reached = True
            if response.length and len(content) < RESPONSE_SIZE_MAX:
                raise http.client.IncompleteRead(content)
            return response.status, content
        finally:
            connection.close()

    def _read_response(self, status: int, content: bytes) -> SwarmModel | None:
        if status == 200:
            try:
                fields = json.loads(content)
                fields["contributors"] = tuple(fields["contributors"])
                fields["weights"] = np.array(fields["weights"], dtype=float).ravel()
                fields.setdefault("peer", None)
                return SwarmModel(**{name: fields[name]
                                     for name in SwarmModel.__dataclass_fields__})
            except (ValueError, TypeError, KeyError):
                raise self._unexpected(status) from None
        code, message = read_refusal(content)
        if status == 404 and code == "model":
            return None
        if status == 401:
            problem = "wrong" if "Authorization" in self._headers else "missing"
            raise SwarmAccessError(f"{self.url}: {problem} token; pass the content of "
                                   "the recorder's token file as token=")
        if not message or status not in (400, 403, 409, 413, 504):
            raise self._unexpected(status)
        if status == 403:
            raise SwarmAccessError(f"{self.url}: {message}")
        raise (SwarmTimeoutError if status == 504 else UsageError)(message)

    def _unexpected(self, status: int) -> SwarmConnectionError:
        return SwarmConnectionError(
            f"{self.url}: unexpected response with HTTP status {status}; check that "
            "this is the --http address of a qresd that supports vector swarms")


def read_refusal(content: bytes) -> tuple[str, str]:
    """Returns the code and message of an error object, or empty strings."""
    try:
        fields = json.loads(content)
        return str(fields["code"]), str(fields["message"])
    except (ValueError, TypeError, KeyError):
        return "", ""
