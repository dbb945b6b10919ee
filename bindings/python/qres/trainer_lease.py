"""trainer_lease.py: makes a swarm wait for this process while it trains."""

from __future__ import annotations

import http.client
import os
import secrets
import threading
import time
from contextlib import suppress

from .recorder_http import RecorderHttp

RENEWAL_S = 2.0  # the recorder grants 10 s at a time


class TrainerLease:
    """Reports from a thread that training continues, so a crash ends the wait."""

    def __init__(self, recorder: RecorderHttp) -> None:
        self._recorder = recorder
        self._client = secrets.randbits(32)  # unaffected by a script's random.seed()
        self._pid = os.getpid()
        self._lock = threading.RLock()  # no renewal may overtake a release
        self._thread: threading.Thread | None = None
        self._until = 0.0

    def __reduce__(self) -> tuple[type[TrainerLease], tuple[RecorderHttp]]:
        """Keeps a Swarm picklable. The copy holds no lease."""
        return TrainerLease, (self._recorder,)

    def hold(self, limit_s: float) -> None:
        """Renews the lease for `limit_s` from now, replacing any earlier limit."""
        if self._pid != os.getpid():  # the thread did not survive a fork
            self._pid, self._lock, self._thread = os.getpid(), threading.RLock(), None
        with self._lock:
            self._until = time.monotonic() + limit_s
            if self._thread is None:
                self._thread = threading.Thread(target=self._renew, name="qres lease",
                                                daemon=True)
                self._thread.start()

    def release(self) -> None:
        if self._pid != os.getpid():  # a forked data loader is exiting
            return
        with self._lock:
            if self._until > time.monotonic():
                self._until = 0.0
                self._report("idle")

    def _renew(self) -> None:
        while True:
            with self._lock:
                if time.monotonic() >= self._until:
                    self._thread = None
                    return
                self._report("working")
            time.sleep(RENEWAL_S)

    def _report(self, state: str) -> None:
        # The next submission reports a recorder that cannot be reached.
        with suppress(OSError, http.client.HTTPException):
            self._recorder.exchange(f"/trainer?state={state}&client={self._client}",
                                    b"{}", RENEWAL_S)
