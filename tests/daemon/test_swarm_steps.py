#!/usr/bin/env python3
"""test_swarm_steps.py: trainers wait for each other and end together by themselves.

Usage: test_swarm_steps.py BUILD [CASE...]. Prints TAP. As on several machines, no
`qres swarm run` supervises the recorders.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

from harness import HANG_LIMIT_S, NAMES, free_ports, tap, wait_until
from swarm_package import raises
from trial_runs import temporary_trial

# isort: split
import numpy as np
import qres

INITIAL = {"w": np.zeros(4)}
BEYOND_LEASE_S = 15  # one lease, and the grace for a silent member


@contextmanager
def three_clients() -> Iterator[list[qres.Swarm]]:
    addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
    with temporary_trial() as trial, ExitStack() as stack:
        trial.create(3, "--contacts", ",".join(addresses), "--round", "1")
        clients = []
        for number, address in enumerate(addresses, 1):
            recorder = stack.enter_context(subprocess.Popen(
                ["qresd", "--join", f"trial/node-0{number}.join", "--state",
                 str(number), "--listen", address, "--http", "0"], text=True,
                cwd=trial.directory, env=trial.environment, stderr=subprocess.PIPE))
            stack.callback(recorder.terminate)
            clients.append(qres.Swarm(next(line.split()[-1] for line in recorder.stderr
                                           if "listening on http" in line)))
        yield clients


def train(swarm: qres.Swarm, count: int, pause_s: float = 0) -> list[int]:
    model, steps = swarm.start(INITIAL, HANG_LIMIT_S), []
    for step in swarm.steps(count):
        time.sleep(pause_s)
        model = swarm.average({"w": model["w"] + 1})
        steps.append(step)
    return steps


def steps_wait_for_long_training(clients: list[qres.Swarm]) -> None:
    with ThreadPoolExecutor(3) as pool:
        steps = list(pool.map(train, clients, [1] * 3, [0, 0, BEYOND_LEASE_S]))
    assert steps == [[1]] * 3
    assert [each.last.members for each in clients] == [3] * 3


def reader_does_not_end_the_wait_for_a_trainer(clients: list[qres.Swarm]) -> None:
    slow = clients[2]
    model = slow.start(INITIAL, HANG_LIMIT_S)
    with ThreadPoolExecutor(2) as pool:
        others = pool.map(train, clients[:2], [1, 1])
        for _ in range(40):
            time.sleep(0.1)
            reader = qres.Swarm(slow.url)
            reader.start(INITIAL, HANG_LIMIT_S)
            assert reader.model() is None
        slow.average({"w": model["w"] + 1})
        assert list(others) == [[1]] * 2 and slow.last.members == 3


def polling_reader_does_not_stop_training(clients: list[qres.Swarm]) -> None:
    reader = clients[2]
    reader.start(INITIAL, HANG_LIMIT_S)
    with ThreadPoolExecutor(2) as pool:
        pool.map(train, clients[:2], [1, 1])
        try:
            wait_until(lambda: reader.start(INITIAL)["w"].any(), "the first model")
        finally:
            reader.model()


def late_member_skips_completed_steps(clients: list[qres.Swarm]) -> None:
    with ThreadPoolExecutor(3) as pool:
        assert list(pool.map(train, clients[:2], [1, 1])) == [[1]] * 2
        wait_until(clients[2].history, "the first model")
        assert list(pool.map(train, clients, [3] * 3)) == [[2, 3]] * 3
    assert len({each.last.digest for each in clients}) == 1


def overtaken_member_receives_the_final_model(clients: list[qres.Swarm]) -> None:
    slow = clients[2]
    model = slow.start(INITIAL, HANG_LIMIT_S)
    for _ in slow.steps(1):
        slow._lease.release()  # as if the process had been suspended
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(train, clients[:2], [1, 1]))
        model = slow.average({"w": model["w"] + 50})
    assert slow.last.digest == clients[0].last.digest
    assert (model["w"] == 1).all(), model


def misuse_is_refused(clients: list[qres.Swarm]) -> None:
    swarm = clients[0]
    raises(ValueError, "start() first", list, swarm.steps(1))
    swarm.start(INITIAL, HANG_LIMIT_S)
    raises(ValueError, "invalid number of steps", list, swarm.steps(1.5))
    raises(ValueError, "average() in each iteration", list, swarm.steps(1))
    for query in ("/trainer", "/trainer?state=asleep", "?last_step=0",
                  "/trainer?client=1", "/trainer?state=idle&client=x"):
        status, body = swarm._http.exchange(query, b"{}", HANG_LIMIT_S)
        assert status == 400 and b"invalid query" in body, (query, body)


CASES = (steps_wait_for_long_training, late_member_skips_completed_steps,
         reader_does_not_end_the_wait_for_a_trainer,
         polling_reader_does_not_stop_training,
         overtaken_member_receives_the_final_model, misuse_is_refused)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, fixture=three_clients, parallel=2))
