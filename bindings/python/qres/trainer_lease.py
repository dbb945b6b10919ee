"""trainer_lease.py: makes a swarm wait for this process while it trains."""

from __future__ import annotations

import atexit
import http.client
import os
import secrets
import ssl
import sys
import threading
import time
import weakref
from contextlib import suppress

from .recorder_http import RecorderHttp

RENEWAL_S = 2.0  # the recorder grants 10 s at a time


class TrainerLease:
    """Reports from a thread that training continues, so a crash ends the wait.

    Training that holds the GIL stops that thread. An attached lease therefore also
    keeps a request open, which the operating system closes if the process dies.
    """

    def __init__(self, recorder: RecorderHttp) -> None:
        self._recorder = recorder
        self._client = secrets.randbits(32)  # unaffected by a script's random.seed()
        self._pid = os.getpid()
        self._lock = threading.RLock()  # no renewal may overtake a release
        self._thread: threading.Thread | None = None
        self._until = 0.0
        self._is_attached = False
        self._request: http.client.HTTPConnection | None = None

    def __reduce__(self) -> tuple[type[TrainerLease], tuple[RecorderHttp]]:
        """Keeps a Swarm picklable. The copy holds no lease."""
        return TrainerLease, (self._recorder,)

    def hold(self, limit_s: float) -> None:
        """Renews the lease for `limit_s` from now, replacing any earlier limit."""
        self._adopt()
        with self._lock:
            self._until = time.monotonic() + limit_s
            if self._thread is None:
                self._thread = threading.Thread(target=self._renew, name="qres lease",
                                                daemon=True)
                self._thread.start()

    def attach(self) -> None:
        """Begins a loop. Until `detach` completes it, a crash is reported."""
        self._adopt()
        with self._lock:
            _attached.add(self)
            atexit.unregister(self._exit)
            atexit.register(self._exit)
            self._is_attached = True
            self._keep_request()

    def detach(self, is_complete: bool = False) -> None:
        if self._pid != os.getpid():
            return
        with self._lock:
            if is_complete:
                atexit.unregister(self._exit)
            if self._is_attached:
                self._is_attached = False
                self._report("detached")
                if self._is_request_open():
                    self._report("detached")  # the first may have overtaken the request
                self._close_request()

    def report_failure(self) -> None:
        self._report("failed")

    def release(self) -> None:
        if self._pid != os.getpid():  # a forked data loader is exiting
            return
        with self._lock:
            self.detach()
            if self._until > time.monotonic():
                self._until = 0.0
                self._report("idle")

    def _adopt(self) -> None:
        if self._pid != os.getpid():  # the thread did not survive a fork
            self._pid, self._lock, self._thread = os.getpid(), threading.RLock(), None
            self._is_attached = False

    def _exit(self) -> None:
        """Unlike a generator, the interpreter can tell an exception from `break`."""
        self.release()
        is_interactive = hasattr(sys, "ps1")
        if (self._pid == os.getpid() and not is_interactive
                and isinstance(getattr(sys, "last_value", None), Exception)):
            self.report_failure()

    def _is_request_open(self) -> bool:
        """False once a response has begun, or the connection has closed."""
        if self._request is None:
            return False
        try:
            self._request.sock.settimeout(0)
            self._request.sock.recv(1)
        except OSError as failure:
            return isinstance(failure, (BlockingIOError, ssl.SSLWantReadError))
        return False

    def _keep_request(self) -> None:
        """Opens the request, also after a restart of the recorder."""
        if not self._is_request_open():
            self._close_request()
        with suppress(OSError, http.client.HTTPException):
            if self._is_attached and self._request is None:
                self._request = self._recorder.send(self._query("attached"), b"{}",
                                                    RENEWAL_S)

    def _close_request(self) -> None:
        if self._request is not None:
            self._request.close()
            self._request = None

    def _query(self, state: str) -> str:
        return f"/trainer?state={state}&client={self._client}"

    def _renew(self) -> None:
        while True:
            with self._lock:
                if time.monotonic() >= self._until:
                    self._thread = None
                    return
                self._report("working")
                self._keep_request()
            time.sleep(RENEWAL_S)

    def _report(self, state: str) -> None:
        # The next submission reports a recorder that cannot be reached.
        with suppress(OSError, http.client.HTTPException):
            self._recorder.exchange(self._query(state), b"{}", RENEWAL_S)


def _close_inherited_requests() -> None:
    """A forked data loader would keep them open after its parent has died."""
    for lease in _attached:
        lease._close_request()


_attached: weakref.WeakSet[TrainerLease] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_inherited_requests)
