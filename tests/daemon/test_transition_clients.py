#!/usr/bin/env python3
"""test_transition_clients.py: qres.Swarm and the command with transition proofs.

usage: test_transition_clients.py BUILD [CASE...]
"""
# ruff: noqa: E402

from __future__ import annotations

import sys
import warnings
from contextlib import contextmanager

import swarm_package
from masked_swarm import MaskedSwarm
from vector_swarm import MODEL

WORK = swarm_package.prepare_import()

import numpy as np
import qres
import tap
from test_transition_proofs import BUILD, corrupt, digest, expect_no_blame, others

# Pruning leaves negative zeros, whose sign does not survive an addition.
INITIAL = {"w": np.array([[0.5, -0.0, 0.25], [-1, 0.1, 0]], np.float32)}
INITIAL_PATH = WORK / "initial.npz"
RANDOM = np.random.default_rng(1)
TIMEOUT, REFUSED = 1, 3  # exit codes


class PythonClient:
    def __init__(self, swarm, number):
        self.client = qres.Swarm(f"127.0.0.1:{swarm.http[number]}")
        self.weights = self.client.start(INITIAL)

    def submit(self):
        with warnings.catch_warnings(record=True) as notices:
            warnings.simplefilter("always")
            try:
                self.weights = self.client.average(self.trained, timeout=0)
            except qres.SwarmTimeoutError:
                return "timeout"
        return str(notices[0].message) if notices else "included"


class CommandClient:
    def __init__(self, swarm, number):
        self.swarm, self.number = swarm, number
        self.base = swarm.directory / f"base{number}.npz"
        np.savez(self.base, **INITIAL)

    @property
    def weights(self):
        return qres.load_weights(self.base)

    def run(self, *words):
        return self.swarm.run(
            "qres", "swarm", *words, "--model", INITIAL_PATH, "-o", self.base,
            "--url", f"http://127.0.0.1:{self.swarm.http[self.number]}")

    def submit(self):
        np.savez(self.swarm.directory / "trained.npz", **self.trained)
        before = self.base.read_bytes()
        done = self.run("average", "trained.npz", "--base", self.base, "--timeout", "0")
        if done.returncode == 0:
            return "included"
        assert self.base.read_bytes() == before
        if done.returncode == TIMEOUT:
            return "timeout"
        assert done.returncode == REFUSED and "`qres swarm model" in done.stderr, done
        assert self.run("model", "--force").returncode == 0
        return done.stderr


@contextmanager
def swarm_with_clients():
    np.savez(INITIAL_PATH, **INITIAL)
    with tap.temporary_directory() as parent, MaskedSwarm(
            BUILD, parent / "swarm", 6, "--model", str(INITIAL_PATH), "--faults", "1",
            "--coefficients", "2", "--round", "172800") as swarm:
        swarm.connect()
        swarm.clients = {n: (PythonClient if n % 2 else CommandClient)(swarm, n)
                         for n in swarm.numbers}
        yield swarm


def train(client):
    step = RANDOM.normal(0, 0.05, INITIAL["w"].shape).astype(np.float32)
    client.trained = {"w": client.weights["w"] + step}


def run_step(swarm, numbers):
    """Each client times out, and repeats its submission after the step."""
    outcomes = {}
    for number in numbers:
        train(swarm.clients[number])
        outcomes[number] = swarm.clients[number].submit()
    swarm.finish_step()
    return {n: swarm.clients[n].submit() if outcome == "timeout" else outcome
            for n, outcome in outcomes.items()}


def expect_included(swarm, numbers):
    parent = digest(swarm, 1)
    outcomes = run_step(swarm, numbers)
    assert set(outcomes.values()) == {"included"}, outcomes
    masked = swarm.node(numbers[0])["masked"]
    assert (masked["parent"], masked["updates"]) == (parent, len(numbers)), masked
    assert digest(swarm, 1) != parent
    assert len({swarm.clients[n].weights["w"].tobytes() for n in numbers}) == 1


def clients_name_the_parent_and_repeat_after_a_timeout(swarm):
    for _ in range(2):  # from the initial weights, then from a global model
        expect_included(swarm, swarm.numbers)


def clients_recover_from_an_outdated_parent(swarm):
    for late in 1, 2:
        expect_included(swarm, others(swarm, late))
        outcome = run_step(swarm, [late])[late]
        assert "not trained from the newest global model" in outcome, outcome
        assert np.array_equal(*(swarm.clients[n].weights["w"] for n in (late, 3)))
        expect_included(swarm, swarm.numbers)
    expect_no_blame(swarm, swarm.numbers)


def malformed_parents_are_rejected(swarm):
    valid = f'"{digest(swarm, 1)}"'
    for value in (*(valid[:size] + '"' for size in range(1, 65)), valid[:-1] + '0"',
                  valid[:-2] + 'g"', valid[:-1], "1" * 66, f'{valid},"parent":{valid}'):
        status, answer = swarm.request(1, f"{MODEL}?timeout=0",
                                       f'{{"change":[1,0],"parent":{value}}}')
        assert (status, answer["code"]) == (400, "body"), (value, answer)


def node_status_gives_the_reason_for_distrust(swarm):
    cheat = corrupt(swarm, "proof")
    honest = others(swarm, cheat)
    for number in honest:  # the restart has changed their HTTP ports
        if isinstance(swarm.clients[number], PythonClient):
            swarm.clients[number] = PythonClient(swarm, number)
    status = "node", "status", "--state", f"state{honest[0]}"
    for _ in range(3):
        assert "distrusted" not in swarm.qres(*status)
        client = PythonClient(swarm, cheat)
        train(client)
        assert client.submit() == "timeout"
        expect_included(swarm, honest)
    assert f"  distrusted for invalid proofs: {cheat}\n" in swarm.qres(*status)


CASES = [tap.Chain(swarm_with_clients, [
    clients_name_the_parent_and_repeat_after_a_timeout,
    clients_recover_from_an_outdated_parent, malformed_parents_are_rejected,
    node_status_gives_the_reason_for_distrust])]

if __name__ == "__main__":
    sys.exit(tap.run(CASES, sys.argv[2:]))
