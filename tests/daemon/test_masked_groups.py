#!/usr/bin/env python3
"""test_masked_groups.py: recorders train with masks through NAT, loss and kills.

Usage: test_masked_groups.py BUILD [CASE... | long]. Prints TAP, and each run's figures.
`long` requires Debian's dataset-fashion-mnist.

Half of the members are behind routers, and 10 % of all datagrams are lost. Each member
is a recorder and a script. The test recomputes every model from the counted members.
"""

from __future__ import annotations

import hashlib
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Container, Iterable
from pathlib import Path

import swarm_package
from committee_swarm import CommitteeSwarm
from harness import BUILD, NAMES, named_library, swarm_directory, tap, wait_until

os.environ["OMP_NUM_THREADS"] = os.environ["OPENBLAS_NUM_THREADS"] = "1"
WORK = swarm_package.prepare_import()

import group_tasks  # noqa: E402
import numpy as np  # noqa: E402
import qres  # noqa: E402
from group_tasks import TASKS, Array  # noqa: E402
from test_left_out import HOOK, prepare_hook  # noqa: E402

ENDLESS = 10**5  # steps
FULL_DATAGRAM_SIZE = 1000
TWO_GROUPS = "--masked", "--group", "3", "--early-steps"
INITIAL = str(WORK / "initial.npz")


class Training(CommitteeSwarm):
    """Members are numbered like the founders. A replacement keeps the address."""

    creation = ("create", "fleet", "--members")
    pace: tuple[str, ...] = ("--round", "10")

    def __init__(self, directory: Path, name: str, members: int, *options: str) -> None:
        self.name, self.task = name, TASKS[name]()
        self.is_masked = "--masked" in options
        self.data, self.test = self.task.load(members)
        qres.save_weights(INITIAL, self.task.initial, replace=True)
        super().__init__(BUILD, directory, members, "--model", INITIAL,
                         "--always-on", str(members // 2), *options,
                         speed=self.task.speed, loss=0.1)
        self.network.faults = self.network.faults._replace(reachable=members // 2,
                                                           has_punching=False)
        self.seats = self.numbers[:members // 2]
        self.guests = self.numbers[members // 2:]
        self.groups = [set(self.numbers[first::2]) for first in (0, 1)]
        self.holders = {number: number for number in self.numbers}
        self.scripts: dict[int, subprocess.Popen[bytes]] = {}
        self.starts: Counter[int] = Counter()
        self.digests: dict[int, str] = {}
        for number, examples in zip(self.numbers, self.data):
            np.savez(directory / f"data{number}.npz", *examples)

    def __exit__(self, kind: object, *rest: object) -> None:
        for number in list(self.scripts):
            self.kill_script(number)
        super().__exit__(kind, *rest)

    def arguments(self, number: int) -> list[str]:
        words = super().arguments(number)
        words[3] = f"fleet/node-{self.holders[number]:02}.join"
        return [*words, "--model-history", "1000", "--model-history-size", "1G"]

    def start_script(self, number: int, steps: int = ENDLESS) -> None:
        """A restarted script draws other batches."""
        seed = (100 * self.starts[number] + number) * ENDLESS
        self.starts[number] += 1
        with ((self.directory / f"models{number}").open("a") as out,
              (self.directory / f"notices{number}").open("a") as notices):
            self.scripts[number] = subprocess.Popen(
                [sys.executable, "-B", group_tasks.__file__, self.name, str(number),
                 str(steps), str(seed)], cwd=self.directory, stdout=out, stderr=notices,
                env=os.environ | {"PYTHONPATH": str(WORK),
                                  "QRES_INITIAL": INITIAL,
                                  "QRES_SWARM_URL": self.url(number)})

    def kill_script(self, number: int) -> None:
        self.scripts[number].kill()
        self.scripts.pop(number).wait()

    def begin(self, steps: int = ENDLESS) -> None:
        self.start_all()
        for number in self.numbers:
            self.start_script(number, steps)

    def read(self, name: str) -> str:
        return (self.directory / name).read_text()

    def read_reports(self, number: int) -> list[str]:
        return self.read(f"models{number}").splitlines()

    def wait(self, condition: Callable[[], object], what: str) -> None:
        def check() -> object:
            for number, script in self.scripts.items():
                assert not script.poll(), self.read(f"notices{number}")
            return condition()

        wait_until(check, lambda: (what, [*map(self.node, self.members)]))

    def count_steps(self) -> int:
        return max(self.policy(number)["applied_steps"] for number in self.members)

    def wait_for_steps(self, count: int) -> None:
        for goal in range(self.count_steps(), self.count_steps() + count):
            self.wait(lambda goal=goal: self.count_steps() > goal, "a step")

    def wait_for_all(self, what: str) -> None:
        """Waits for a new model that counts every member."""
        first, start_s = self.count_steps(), time.monotonic()
        self.wait(lambda: any(
            each.applied_steps > first
            and set(each.contributors) == set(self.holders.values())
            for each in qres.Swarm(self.url(1)).history(limit=8)), what)
        print(f"# {what}: all count after {self.count_steps() - first} steps and "
              f"{time.monotonic() - start_s:.1f} s", flush=True)

    def kill_in_transfer(self, senders: Container[int], receivers: Container[int],
                         kills_sender: bool) -> int:
        """Kills one end of a transfer at its third datagram. Returns that member."""
        carry, victims = self.network.carry, []
        counts: Counter[tuple[int, int]] = Counter()

        def watch(sender: int, receiver: int, datagram: bytes) -> None:
            counts[sender, receiver] += len(datagram) > FULL_DATAGRAM_SIZE
            if (counts[sender, receiver] == 3 and not victims and sender + 1 in senders
                    and receiver + 1 in receivers):
                victims.append((sender if kills_sender else receiver) + 1)
                self.members[victims[0]].kill()
            carry(sender, receiver, datagram)

        self.network.carry = watch
        wait_until(lambda: victims, "a transfer")
        del self.network.carry
        self.kill(victims[0])
        return victims[0]

    def restart(self, what: str, number: int) -> None:
        self.start(number, port=self.http[number])
        self.wait_for_all(f"{what} {number} restarts")

    def interrupt_script(self, number: int) -> None:
        """The other members of its group wait with their changes meanwhile."""
        self.kill_script(number)
        self.wait_for_steps(2)
        self.start_script(number)
        self.wait_for_all(f"script {number} restarts")

    def replace(self, number: int) -> None:
        self.compare_digests([number])
        self.kill_script(number)
        self.kill(number)
        shutil.rmtree(self.directory / f"state{number}")
        report = self.qres("swarm", "replace", f"fleet/node-{number:02}.join")
        self.holders[number] = int(re.findall(r"node-(\d+)\.join", report)[0])
        self.start(number)
        self.start_script(number)
        self.wait_for_all(f"node {self.holders[number]} replaces {number}")

    def finish(self, steps: int) -> None:
        """All scripts must leave their loops with the model of that step."""
        while self.count_steps() < steps:
            self.wait_for_steps(1)
        self.wait(lambda: all(p.poll() == 0 for p in self.scripts.values()), "exits")
        for number in self.numbers:
            assert json.loads(self.read_reports(number)[-1])[0] == steps

    def restart_scripts_and_finish(self) -> None:
        for number in self.numbers:
            self.kill_script(number)
        steps = max(self.task.steps, self.count_steps() + 4)
        for number in self.numbers:
            self.start_script(number, steps)
        self.finish(steps)

    def compare_digests(self, numbers: Iterable[int]) -> None:
        for number in numbers:
            for each in qres.Swarm(self.url(number)).history():
                digest = self.digests.setdefault(each.applied_steps, each.digest)
                assert digest == each.digest

    def read_models(self) -> list[qres.SwarmModel]:
        """A recorder that was down lacks some models."""
        self.compare_digests(self.numbers)
        models = {}
        for number in self.numbers:
            client = qres.Swarm(self.url(number))
            client.start(self.task.initial)
            for step in {m.applied_steps for m in client.history()} - models.keys():
                models[step] = client.model(applied_steps=step)
        return [models[step] for step in range(1, len(self.digests) + 1)]

    def is_mean(self, model: Array, parent: Array, trained: list[Array],
                sizes: list[int]) -> bool:
        """Each member rounds to the masks' resolution, after a dither of half a gap."""
        mean = np.average(np.array(trained, float), axis=0, weights=sizes)
        gaps = np.spacing(np.abs([parent, *trained]).max(axis=0))
        return bool((abs(model - mean) <= 3 * 2.0**-42 + 4 * gaps).all())

    def check_means(self, weights: list[Array], counted: list[set[int]]) -> None:
        """Each model must be the mean of models that were trained from its parent."""
        seeds = defaultdict(list)  # a restarted script trains a model again
        for number in self.numbers:
            for step, seed, digest in map(json.loads, self.read_reports(number)):
                assert digest == hashlib.sha256(weights[step].tobytes()).hexdigest()
                seeds[number, step][:0] = [] if seed is None else [seed]
        for step, members in enumerate(counted):
            parent, model = weights[step:step + 2]
            sizes = [len(self.data[number - 1][1]) for number in members]
            choices = ([self.task.train(parent, self.data[number - 1], seed)
                        for seed in seeds[number, step]] for number in members)
            assert not self.is_masked or all(
                group <= members or not group & members for group in self.groups)
            assert (any(self.is_mean(model, parent, list(trained), sizes)
                        for trained in itertools.product(*choices))
                    if members else (model == parent).all()), step

    def verify(self, title: str) -> float:
        """Prints the figures of the run, and returns the score of its last model."""
        models = self.read_models()
        initial = self.task.initial
        weights = [initial, *(m.weights_like(initial) for m in models)]
        places = {holder: number for number, holder in self.holders.items()}
        counted = [{places.get(n, n) for n in m.contributors} for m in models]
        history = qres.Swarm(self.url(1)).history()
        step_s = ((history[-1].time - history[0].time).total_seconds()
                  / (history[-1].applied_steps - history[0].applied_steps))
        shares = [np.mean([len(group & each) / len(group) for each in counted])
                  for group in self.groups]
        score = self.task.score(weights[-1], self.test)
        print(f"# {self.name}, {title}: score {score:.3f} after {len(models)} steps of "
              f"{step_s:.2f} s; groups count in {shares[0]:.0%} and {shares[1]:.0%}",
              flush=True)
        if self.policy(1)["projection"] == "arrays":
            self.check_means(weights, counted)
        return score

    def run_fedavg(self, steps: int) -> float:
        weights, sizes = self.task.initial, [len(y) for _, y in self.data]
        for step in range(1, steps + 1):
            weights = np.average(
                [self.task.train(weights, examples, number * ENDLESS + step)
                 for number, examples in zip(self.numbers, self.data)],
                axis=0, weights=sizes).astype(weights.dtype)
        score = self.task.score(weights, self.test)
        print(f"# {self.name}, FedAvg: score {score:.3f} after {steps} steps")
        return score


def compare_with_all_present(directory: Path, name: str) -> tuple[float, list[float]]:
    """Returns the score with masks, and those of the swarms without and of FedAvg."""
    scores = []
    for options in ["--masked"], [], ["--bits", "64"]:
        with Training(Path(f"{directory}{len(scores)}"), name, 10, *options) as run:
            run.begin(run.task.steps)
            run.finish(run.task.steps)
            scores.append(run.verify(" ".join(options) or "defaults"))
    return scores[0], [*scores[1:], run.run_fedavg(run.task.steps)]


def mlp_loses_at_most_a_point(directory: Path) -> None:
    accuracy, others = compare_with_all_present(directory, "mlp")
    assert accuracy >= max(others) - 1 and accuracy > 80


def regression_loses_at_most_two_per_cent(directory: Path) -> None:
    error, others = compare_with_all_present(directory, "regression")
    assert error <= 1.02 * min(others)


def train_through_faults(directory: Path, name: str) -> None:
    for options in ["--masked"], []:
        with Training(Path(f"{directory}{len(options)}"), name, 10, *options) as run:
            run.begin()
            run.wait_for_all("start")
            run.restart("uploader", run.kill_in_transfer(run.guests, run.seats, True))
            run.restart("leader", run.kill_in_transfer(run.guests, run.seats, False))
            run.restart("server", run.kill_in_transfer(run.seats, run.guests, True))
            run.kill(3)
            run.wait_for_steps(3)
            run.restart("absent seat", 3)
            run.interrupt_script(8)
            run.replace(4)
            run.replace(9)
            run.restart_scripts_and_finish()
            run.verify(f"{' '.join(options) or 'defaults'} with faults")
            run.run_fedavg(run.count_steps())


def mlp_trains_through_faults(directory: Path) -> None:
    train_through_faults(directory, "mlp")


def regression_trains_through_faults(directory: Path) -> None:
    train_through_faults(directory, "regression")


def six_members_survive_a_kill_and_a_replacement(directory: Path) -> None:
    with Training(directory, "small", 6, *TWO_GROUPS) as run:
        run.begin()
        run.wait_for_all("start")
        run.restart("leader", run.kill_in_transfer(run.guests, run.seats, False))
        run.interrupt_script(4)
        run.replace(5)
        run.restart_scripts_and_finish()
        run.verify("--masked with faults")


def damaged_uploads_never_enter_a_model(directory: Path) -> None:
    def count_faults() -> float:
        return sum(run.metric(seat, "qres_training_group_faults_total") or 0
                   for seat in run.seats)

    with Training(directory, "small", 6, *TWO_GROUPS) as run:
        read_events = prepare_hook(directory)
        run.start_all(*HOOK, numbers=run.numbers[:-1])
        run.preloads.append(named_library("damaged_upload"))
        run.start(6)
        for number in run.numbers:
            run.start_script(number)
        run.wait_for_all("start")
        for fault in "wrong-key", "wrong-id", "wrong-signature":
            before = count_faults()
            (directory / fault).touch()
            run.wait_for_steps(5)
            run.wait(lambda before=before: count_faults() > before, fault)
            assert 6 not in run.model(1)["contributors"]
            (directory / fault).unlink()
            run.wait_for_all(f"{fault} ends")
        assert "group-fault fleet" in read_events()
        run.restart_scripts_and_finish()
        run.verify("--masked with damaged uploads")


CASES = (six_members_survive_a_kill_and_a_replacement,
         damaged_uploads_never_enter_a_model)
LONG_CASES = (mlp_loses_at_most_a_point, regression_loses_at_most_two_per_cent,
              mlp_trains_through_faults, regression_trains_through_faults)

if __name__ == "__main__":
    sys.setswitchinterval(1e-4)  # the checks must not delay the network's thread
    if NAMES[:1] == ["long"]:
        sys.exit(tap.run(LONG_CASES, NAMES[1:], fixture=swarm_directory))
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory))
