"""timing.py: runs a task with QRES and its peers, and compares answers and CPU time."""

from __future__ import annotations

import math
import resource
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple


class Job(NamedTuple):
    """One side of a comparison. Only `run` is timed."""

    run: Callable[[], Any]
    answer: Callable[[Any], Any] = lambda result: result
    prepare: Callable[[], object] | None = None  # precedes each call
    clock: Callable[[], float] = time.process_time
    least_s: float = 0.03  # calls are repeated until they have used so much


class Case(NamedTuple):
    name: str
    own: Job
    peers: dict[str, Job]


class Timing(NamedTuple):
    name: str
    peer: str
    own_s: float
    peer_s: float

    @property
    def ratio(self) -> float:
        return self.peer_s / self.own_s


def children_cpu_s() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def program(*words: str | Path, piped: bytes = b"", **settings: Any) -> Job:
    """A child process, whose result is its output. By default it has no answer."""
    def run() -> bytes:
        return subprocess.run(words, input=piped, stdout=subprocess.PIPE,
                              check=True).stdout
    return Job(run, lambda _: None, clock=children_cpu_s)._replace(**settings)


def agree(own: Any, peer: Any) -> bool:
    """Sums of floats may differ by their order. Frames must be equal."""
    if hasattr(own, "equals"):
        return bool(own.equals(peer))
    if isinstance(own, (list, tuple)):
        return len(own) == len(peer) and all(map(agree, own, peer))
    if isinstance(own, float) and peer is not None:
        return math.isclose(own, peer, abs_tol=1e-9)
    return bool(own == peer)


def find_answer(job: Job) -> Any:
    if job.prepare:
        job.prepare()
    return job.answer(job.run())


def time_call(job: Job) -> float:
    """Doubles the calls between readings of the clock, which can be slow to read."""
    calls, spent_s = 0, 0.0
    while calls == 0 or spent_s < job.least_s:
        count = 1 if job.prepare else max(calls, 1)
        if job.prepare:
            job.prepare()
        start_s = job.clock()
        for _ in range(count):
            job.run()
        spent_s += job.clock() - start_s
        calls += count
    return spent_s / calls


def measure(case: Case, runs: int) -> list[Timing]:
    own = find_answer(case.own)
    for name, job in case.peers.items():
        if not agree(own, expected := find_answer(job)):
            raise SystemExit(f"{case.name}: QRES answers {own!s:.300}, "
                             f"but {name} answers {expected!s:.300}")
    jobs = case.own, *case.peers.values()
    times = [[time_call(job) for job in jobs] for _ in range(runs)]
    own_s, *peers_s = map(median, zip(*times))
    return [Timing(case.name, name, own_s, peer_s)
            for name, peer_s in zip(case.peers, peers_s)]
