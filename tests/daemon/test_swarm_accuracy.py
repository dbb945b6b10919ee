#!/usr/bin/env python3
"""test_swarm_accuracy.py: the defaults of `qres swarm create` against FedAvg.

Usage: test_swarm_accuracy.py BUILD [CASE... | long]. Prints TAP. This file is also the
members' script for `qres swarm run`. `long` requires Debian's dataset-fashion-mnist.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

import swarm_package
from harness import BUILD, NAMES, tap

os.environ["OMP_NUM_THREADS"] = "1"
WORK = swarm_package.prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402

CLASSES, FEATURES, STEPS = 120, 601, 4  # over 65,535 weights


def run_qres(*words: object) -> None:
    done = subprocess.run([BUILD / "qres", "swarm", *map(str, words)], cwd=WORK,
                          capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def run_swarm(script, members: int, shape, *options: str) -> np.ndarray:
    """Calls script(swarm, member) on each member, and returns the exported weights."""
    directory = WORK / f"swarm{len(os.listdir(WORK))}"
    np.savez(WORK / "initial.npz", w=np.zeros(shape, np.float32))
    run_qres("create", directory, "--members", members, "--model", "initial.npz",
             *options)
    run_qres("run", directory, "--", sys.executable, "-B", Path(__file__).resolve(),
             BUILD, script.__name__)
    return np.load(directory / "model.npz")["w"]


def make_examples(labels: np.ndarray, seed: int) -> np.ndarray:
    centres = np.random.default_rng(99).normal(size=(CLASSES, FEATURES))
    noise = np.random.default_rng(seed).normal(size=(len(labels), FEATURES))
    return (centres[labels] / 3 + noise).astype(np.float32)


def train_locally(weights: np.ndarray, member: int) -> np.ndarray:
    """One step of softmax regression on a quarter of the classes."""
    labels = np.arange(member, CLASSES, 4).repeat(4)
    inputs = make_examples(labels, member)
    odds = np.exp(inputs @ weights)
    error = odds / odds.sum(axis=1, keepdims=True) - np.eye(CLASSES)[labels]
    return (weights - 0.002 * inputs.T @ error).astype(np.float32)


def accuracy(weights: np.ndarray) -> float:
    labels = np.arange(CLASSES).repeat(8)
    return 100 * np.mean((make_examples(labels, 9) @ weights).argmax(axis=1) == labels)


def train_classifier(swarm, member: int) -> None:
    model = swarm.join()
    for _ in swarm.steps(STEPS):
        model = swarm.average({"w": train_locally(model["w"], member)})


def many_classes_are_learned_as_by_fedavg(*options: str) -> None:
    fedavg = np.zeros((FEATURES, CLASSES), np.float32)
    for _ in range(STEPS):
        fedavg = np.mean([train_locally(fedavg, member) for member in range(4)], axis=0)
    assert accuracy(fedavg) > 90
    weights = run_swarm(train_classifier, 4, fedavg.shape, *options)
    assert accuracy(weights) > accuracy(fedavg) - 2, accuracy(weights)


def four_bits_learn_many_classes() -> None:
    many_classes_are_learned_as_by_fedavg("--bits", "4")


def untrusting_members_learn_many_classes() -> None:
    many_classes_are_learned_as_by_fedavg("--untrusted")


def mlp_beats_members_alone_and_matches_fedavg() -> None:
    subprocess.run([sys.executable, "-B", swarm_package.ROOT / "bench/run_federated.py",
                    BUILD, "--defaults", "mlp", "--check"], check=True)


def make_change(member: int, size: int) -> np.ndarray:
    return np.random.default_rng(member).uniform(-0.1, 0.1, size).astype(np.float32)


def submit_from_python_and_command(swarm, member: int) -> None:
    initial = os.environ["QRES_INITIAL"]
    trained = {"w": make_change(member, swarm.join()["w"].size)}
    if member == 0:
        np.savez("python.npz", **swarm.average(trained, examples=3))
    else:
        np.savez(WORK / "trained.npz", **trained)
        run_qres("average", "trained.npz", "--model", initial, "--base", initial,
                 "--examples", 1, "--force", "-o", Path("command.npz").resolve())


def check_weighted_mean(size: int, tolerance: float, *options: str) -> None:
    weights = run_swarm(submit_from_python_and_command, 2, size, *options)
    mean = (3 * make_change(0, size).astype(float) + make_change(1, size)) / 4
    assert np.abs(weights - mean.astype(np.float32)).max() <= tolerance, size
    for name in "python.npz", "command.npz":
        assert np.load(WORK / name)["w"].tobytes() == weights.tobytes(), name


def both_clients_get_the_weighted_mean() -> None:
    check_weighted_mean(8195, 0)
    check_weighted_mean(8192, 0.002, "--bits", "8")
    check_weighted_mean(8195, 0.02, "--bits", "4")  # base64 with padding


def million_weights_are_averaged() -> None:
    check_weighted_mean(1 << 20, 0)
    check_weighted_mean(1 << 20, 0.02, "--bits", "4")


def submit_malformed_changes(swarm, member: int) -> None:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for packed, message in (([1], "base64"), ("AAAA", "base64"), ("AA AAA==", "base64"),
                            ("A", "base64"), ("", "got 0"), ("A" * 16, "got 3"),
                            ("////fw==", "norm of the change is 2048")):
        body = json.dumps({"packed_change": packed, "initial": swarm.policy().initial})
        try:
            opener.open(urllib.request.Request(
                f"{swarm.url}/api/v1/model?timeout=0", body.encode(),
                {"Content-Type": "application/json"}))
        except urllib.error.HTTPError as refusal:
            assert refusal.code == 400 and message in refusal.read().decode(), packed
        else:
            raise AssertionError(f"{packed} was accepted")
    swarm.average(swarm.join())


def malformed_packed_changes_are_refused() -> None:
    assert run_swarm(submit_malformed_changes, 2, 1, "--bits", "64") == 0


CASES = (many_classes_are_learned_as_by_fedavg, four_bits_learn_many_classes,
         both_clients_get_the_weighted_mean, malformed_packed_changes_are_refused)
LONG_CASES = (untrusting_members_learn_many_classes, million_weights_are_averaged,
              mlp_beats_members_alone_and_matches_fedavg)

if __name__ == "__main__":
    if "QRES_MEMBER" in os.environ:
        globals()[sys.argv[2]](qres.Swarm(), int(os.environ["QRES_MEMBER"]))
    elif NAMES == ["long"]:
        sys.exit(tap.run(LONG_CASES, []))
    else:
        sys.exit(tap.run(CASES, NAMES))
