#!/usr/bin/env python3
"""test_exact_files.py: `qres swarm average` and `qres swarm model` in new swarms.

Usage: test_exact_files.py BUILD [CASE...]. Prints TAP. Real recorders run on loopback.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import zipfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from harness import HANG_LIMIT_S, NAMES, free_ports, tap
from trial_runs import Trial, temporary_trial

# isort: split
import numpy as np
import qres

Model = dict[str, Any]
USAGE, DATA = 2, 4  # exit codes
INITIAL = "trial/initial.npz"


class Members:
    """Member i has the files base<i>.npz and trained<i>.npz."""

    def __init__(self, trial: Trial, urls: list[str]) -> None:
        self.trial, self.urls, self.directory = trial, urls, trial.directory

    def command(self, member: int | None, words: str, code: int = 0,
                message: str = "") -> str:
        url = () if member is None else ("--url", self.urls[member])
        done = self.trial.call("qres", "swarm", *words.split(), *url)
        assert done.returncode == code and message in done.stderr, done
        return done.stdout

    def load(self, name: str) -> Model:
        with np.load(self.directory / name) as file:
            return dict(file)

    def submit(self, member: int, options: str = "", *expected: Any) -> str:
        return self.command(
            member, f"average trained{member}.npz --model {INITIAL} --base "
            f"base{member}.npz -o base{member}.npz {options}", *expected)

    def step(self, *models: Model, options: str = "") -> None:
        for member, model in enumerate(models):
            np.savez(self.directory / f"trained{member}.npz", **model)
        with ThreadPoolExecutor(len(models)) as pool:
            list(pool.map(lambda i: self.submit(i, options), range(len(models))))


def save_marked(path: Path, model: Model, marks: dict[str, str]) -> None:
    with zipfile.ZipFile(path, "w") as archive:
        for name, array in model.items():
            info = zipfile.ZipInfo(f"{name}.npy")
            info.comment = marks.get(name, "").encode()
            with archive.open(info, "w") as member:
                np.save(member, array)


def read_marks(path: Path) -> dict[str, str]:
    with zipfile.ZipFile(path) as archive:
        return {info.filename[:-4]: info.comment.decode()
                for info in archive.infolist() if info.comment}


def bits(model: Model) -> Model:
    return {name: (a.dtype.name, a.shape, a.astype(a.dtype.name).tobytes())
            for name, a in model.items()}


@contextmanager
def running(initial: Model, *options: str, marks: dict[str, str] | None = None,
            count: int = 2) -> Iterator[Members]:
    addresses = [f"127.0.0.1:{port}" for port in free_ports(count)]
    with temporary_trial() as trial, ExitStack() as stack:
        save_marked(trial.directory / "initial.npz", initial, marks or {})
        trial.create(count, "--contacts", ",".join(addresses), "--round", "0.5",
                     "--early-steps", *options)
        members = Members(trial, [])
        for number, address in enumerate(addresses, 1):
            recorder = stack.enter_context(subprocess.Popen(
                ["qresd", "--join", f"trial/node-0{number}.join", "--state",
                 str(number), "--listen", address, "--http", "0"], text=True,
                cwd=trial.directory, env=trial.environment, stderr=subprocess.PIPE))
            stack.callback(recorder.terminate)
            members.urls.append(next(line.split()[-1] for line in recorder.stderr
                                     if "listening on http" in line))
        for member in range(count):
            members.command(member, f"model --model {INITIAL} -o base{member}.npz")
        yield members


# Per array: its type, the values of two members, and their mean.
TYPES = {
    "half": ("f2", [65504, 2**-24, -1], [65504, 2**-23, 0], [65504, 2**-23, -0.5]),
    "single": ("f4", [3e38, 1e-40, 1], [3e38, 1e-40, 1 + 2**-23], [3e38, 1e-40, 1]),
    "double": ("f8", [1e308, 5e-324, 1], [1e308, 0, 2], [1e308, 0, 1.5]),
    "bn.running_var": ("f4", [20, 0, 1], [5000, 0, 2], [2510, 0, 1.5]),
    "brain": ("f4", [1 + 2**-8, 3.389e38, 1], [1, 3.389e38, 1 + 3 * 2**-7],
              [1, (2 - 2**-7) * 2.0**127, 1 + 2**-6]),
    "i8": ("i1", [-128, 127, -3], [-128, 127, 0], [-128, 127, -2]),
    "u16": ("u2", [65535, 0, 1], [65535, 1, 2], [65535, 0, 2]),
    "i64": ("i8", [-2**63, 2**63 - 1, 7], [-2**63, 2**63 - 3, 8],
            [-2**63, 2**63 - 2, 8]),
    "u64": ("u8", [2**64 - 1, 0, 2**63], [2**64 - 1, 0, 2**63 - 2],
            [2**64 - 1, 0, 2**63 - 1]),
    "mask": ("?", [1, 0, 1], [0, 1, 1], [1, 0, 1]),
    "own": ("i4", [1, 2, 3], [7, 8, 9], [1, 2, 3]),
    "fixed": ("i4", [1, 2, 3], [7, 8, 9], [0, 0, 0])}
MARKS = {"brain": "qres bfloat16", "own": "qres local", "fixed": "qres frozen"}


def column(index: int) -> Model:
    return {name: np.array([row[index], row[index][::-1]], row[0])
            for name, row in TYPES.items()}


def converted(model: Model) -> Model:
    return {name: a.astype(a.dtype.newbyteorder(">"), order="F")
            for name, a in reversed(model.items())}


def every_type_gets_its_exact_mean() -> None:
    zeros = {name: np.zeros_like(array) for name, array in column(1).items()}
    with running(zeros, marks=MARKS) as members:
        members.step(column(1), converted(column(2)))
        assert bits(members.load("base0.npz")) == bits(column(3))
        own = {name: column(2)[name] for name in ("mask", "own")}
        assert bits(members.load("base1.npz")) == bits(column(3) | own)
        assert read_marks(members.directory / "base1.npz") == {
            **MARKS, **dict.fromkeys(("bn.running_var", "i8", "u16", "i64", "u64"),
                                     "qres statistic")}
        for change, message in (
                ({"i8": zeros["u16"]}, "is uint16[2][3]; convert it to int8[2][3]"),
                ({"brain": np.full((2, 3), 3.4e38, "f4")}, "range of bfloat16"),
                ({"extra": zeros["i8"]}, "unexpected integer array 'extra'"),
                ({"bn.running_var": zeros["single"] * np.nan}, "is not finite")):
            np.savez(members.directory / "trained0.npz", **zeros | change)
            members.submit(0, "", DATA, message)


def the_command_and_python_give_identical_files() -> None:
    zeros = {name: np.zeros_like(array) for name, array in column(1).items()}
    with running(zeros, marks=MARKS) as members, ThreadPoolExecutor(1) as pool:
        swarm = qres.Swarm(members.urls[1])
        swarm.start(qres.load_weights(members.directory / INITIAL), HANG_LIMIT_S)
        np.savez(members.directory / "trained0.npz", **column(1))
        submission = pool.submit(members.submit, 0)
        own = {name: column(1)[name] for name in ("mask", "own")}
        model = swarm.average(column(2) | own)
        submission.result()
        assert bits(model) == bits(members.load("base0.npz")) == bits(column(3))


def past_models_are_exported_with_and_without_a_recorder() -> None:
    with running({"w": np.zeros(2, "f4")}) as members:
        for value in 1, 2:
            members.step(*({"w": np.full(2, value * k, "f4")} for k in (1, 3)))
        export = f"model --model {INITIAL} -o out.npz --force"
        for member, source in (0, ""), (None, "--state 1"):
            listed = json.loads(members.command(member, f"history --json {source}"))
            digest = listed["models"][0]["digest"]
            for choice, mean in (("", 4), ("--applied-steps 1", 2),
                                 (f"--digest {digest}", 2)):
                text = members.command(member, f"{export} {source} {choice} --json")
                assert json.loads(text)["applied_steps"] == mean // 2, text
                assert members.load("out.npz")["w"].tolist() == [mean] * 2
            members.command(member, f"model {source}", USAGE, "add --model")
            text = members.command(member, f"model {source} --json")
            assert json.loads(text)["applied_steps"] == 2, text


def check_repetition(*options: str) -> None:
    one, two = ({"w": np.full(2, value, "f8")} for value in (1, 2))
    with running({"w": np.zeros(2)}, *options) as members:
        def assert_mean(mean: float, steps: int) -> None:
            text = members.command(0, f"model --model {INITIAL} -o out.npz --force "
                                   "--json")
            assert np.allclose(members.load("out.npz")["w"], mean, atol=0.02)
            assert json.loads(text)["applied_steps"] == steps, text

        # No step has replaced an initial model, whatever the times of the files.
        for member in 0, 1:
            os.utime(members.directory / f"base{member}.npz", (2**31 - 1,) * 2)
        members.step(one, one)
        first = (members.directory / "base0.npz").read_bytes()
        members.step(two, two)
        os.utime(members.directory / "trained0.npz", (1, 1))
        members.submit(0, "", USAGE, "older than --base")
        for model in two, one:  # a retry, and then other weights for the same base
            for member in 0, 1:
                (members.directory / f"base{member}.npz").write_bytes(first)
            members.step(model, model)
            assert_mean(2, 2)
        members.step(two, two)  # equal weights in a new step
        assert_mean(2, 3)
        np.savez(members.directory / "base0.npz", w=np.full(2, 7.0))
        np.savez(members.directory / "trained0.npz", **one)
        members.submit(0, "", DATA, "fetch it with `qres swarm model")


def an_exact_submission_counts_once() -> None:
    check_repetition()


def a_rounded_submission_counts_once() -> None:
    check_repetition("--bits", "8")


def statistics_are_ordinary_weights_with_64_bits() -> None:
    initial = {"w": np.zeros(1), "running_mean": np.zeros(1)}
    with running(initial, "--bits", "64") as members:
        members.step(*({"w": np.ones(1), "running_mean": np.array([mean])}
                       for mean in (20.0, 5000.0)))
        assert members.load("base0.npz")["running_mean"] == 2510
        model = qres.Swarm(members.urls[1]).start(initial, HANG_LIMIT_S)
        assert bits(model) == bits(members.load("base0.npz"))


def a_model_can_exceed_the_limit_of_other_responses() -> None:
    size = 2**21 + 2**16  # above 16 MiB
    with running({"w": np.zeros(size)}, "--round", "4") as members:
        members.step(*({"w": np.arange(size) * factor} for factor in (1.0, 3.0)))
        assert np.array_equal(members.load("base1.npz")["w"], np.arange(size) * 2.0)


CASES = (every_type_gets_its_exact_mean, the_command_and_python_give_identical_files,
         past_models_are_exported_with_and_without_a_recorder,
         an_exact_submission_counts_once, a_rounded_submission_counts_once,
         statistics_are_ordinary_weights_with_64_bits,
         a_model_can_exceed_the_limit_of_other_responses)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, parallel=2))
