"""recorder_http.py: requests to a recorder's HTTP API, with retries."""

from __future__ import annotations

import errno
import http.client
import json
import math
import re
import socket
import ssl
import time
from collections.abc import Callable
from contextlib import closing, suppress
from typing import Union
from urllib.parse import urlsplit

from .errors import SwarmConnectionError, SwarmTimeoutError, UsageError

Body = Union[bytes, list[memoryview]]  # the binary form is sent in parts

RESPONSE_S = 30.0  # allowed for a response that is due
RESTART_S = 60.0  # allowed for a restart if the call has no timeout
TIMEOUT_MIN_S = 0.001  # with 0, the recorder would keep an abandoned change for an hour
RETRY_INTERVAL_S = 0.25
RETRY_INTERVAL_MAX_S = 5.0
RESPONSE_SIZE_MAX = 16 << 20
MODEL_SIZE_MAX = 8 << 26  # which a binary response may add
# The second occurs if localhost also names ::1, but IPv6 is disabled.
NOT_LISTENING = (errno.ECONNREFUSED, errno.EADDRNOTAVAIL)
BINARY_TYPE = "application/vnd.qres.model"


class RecorderUnreachable(SwarmConnectionError):
    """No connection was possible, as opposed to an unexpected response."""


class RecorderHttp:
    """The address of a recorder. Each request uses a new connection."""

    def __init__(self, url: str, token: str | None,
                 route: str = "/api/v1/model") -> None:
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
        self._headers = {"Connection": "close"}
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
        self._path = parts.path.rstrip("/") + route
        self._was_reached = False
        self._starting_until = -math.inf
        self.outage_max_s: float | None = None  # ends retries before the timeout
        self.url = url
        self.has_token = token is not None

    def allow_startup(self, wait_s: float) -> None:
        """Lets requests wait this long from now for the recorder to open its port."""
        self._starting_until = time.monotonic() + wait_s

    def request(self, query: str, body: Body | None, timeout: float | None, *,
                binary: bool = False,
                before_retry: Callable[[float], None] | None = None
                ) -> tuple[int, bytes]:
        """Repeats a request while the recorder is restarting or busy.

        `binary` accepts a model in binary form. `before_retry` gets the seconds left.
        """
        interval_s = RETRY_INTERVAL_S
        deadline = None if timeout is None else time.monotonic() + timeout
        retry_until = deadline
        while True:
            started = time.monotonic()
            target = query
            wait_s: float | None = RESPONSE_S
            if body is not None and deadline is not None:
                remaining = max(deadline - started, TIMEOUT_MIN_S if timeout else 0)
                target += f"{'&' if query else '?'}timeout={remaining:.3f}"
                wait_s = remaining + RESPONSE_S
            elif body is not None:
                wait_s = None
            try:
                status, content = self.exchange(target, body, wait_s, binary)
            except (OSError, http.client.HTTPException) as failure:
                if (not self._was_reached and started < self._starting_until
                        and getattr(failure, "errno", None) in NOT_LISTENING):
                    time.sleep(RETRY_INTERVAL_S)
                    continue
                reason = getattr(failure, "strerror", None) or repr(failure)
                if not self._was_reached or isinstance(failure, ssl.SSLError):
                    raise RecorderUnreachable(
                        f"{self.url}: cannot reach the recorder: {reason}; check that "
                        "qresd is running with this --http address") from None
            else:
                if status == 200:  # a model is too large to parse twice
                    return status, content
                message = read_refusal(content)[1]
                # A proxy responds with 502 without its recorder, and with 504 if a
                # step outlasts its own timeout.
                is_cut_short = status == 504 and not message and deadline is not None
                if status not in (429, 502, 503) and not is_cut_short:
                    return status, content
                reason = message or f"HTTP status {status}"
            now = time.monotonic()
            if deadline is None and (retry_until is None or now - started > RESTART_S):
                retry_until = now + RESTART_S
            assert retry_until is not None
            if self.outage_max_s is not None:
                retry_until = min(retry_until, now + self.outage_max_s)
            if now >= retry_until:
                state = ("was still unavailable when the time ran out"
                         if self.outage_max_s is None else "is unavailable")
                raise SwarmTimeoutError(f"{self.url}: the recorder {state}: {reason}")
            time.sleep(min(interval_s, retry_until - now))
            if before_retry is not None:
                before_retry(max(retry_until - time.monotonic(), 0))
            interval_s = min(1.1 * interval_s, RETRY_INTERVAL_MAX_S)

    def send(self, query: str, body: Body | None, wait_s: float | None,
             binary: bool = False) -> http.client.HTTPConnection:
        """Sends a request. The caller reads the response and closes the connection."""
        headers = {**self._headers, "Content-Type": "application/json"}
        if isinstance(body, list):
            headers.update({"Content-Type": BINARY_TYPE,
                            "Content-Length": str(sum(map(len, body)))})
        if binary:
            headers["Accept"] = BINARY_TYPE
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
                                   self._path + query, body, headers)
        except BaseException:
            connection.close()
            raise
        return connection

    def exchange(self, query: str, body: Body | None, wait_s: float | None,
                 binary: bool = False) -> tuple[int, bytes]:
        with closing(self.send(query, body, wait_s, binary)) as connection:
            try:
                response = connection.getresponse()
            except ConnectionError:
                self._was_reached = True
                raise
            size_max = RESPONSE_SIZE_MAX + (MODEL_SIZE_MAX if binary else 0)
            content = response.read(size_max)
            self._was_reached = True
            if response.length and len(content) < size_max:
                raise http.client.IncompleteRead(content)
            return response.status, content


def read_refusal(content: bytes) -> tuple[str, str]:
    """Returns the code and message of an error object, or empty strings."""
    try:
        fields = json.loads(content)
        return str(fields["code"]), str(fields["message"])
    except (ValueError, TypeError, KeyError):
        return "", ""
