#!/usr/bin/env python3
"""test_pytorch.py: a swarm trains a PyTorch state_dict as it is.

Usage: test_pytorch.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import swarm_package
from harness import BUILD, NAMES, tap, wait_until
from swarm_package import ROOT, raises
from vector_swarm import Swarm

WORK = swarm_package.prepare_import("torch")
sys.path.insert(0, str(ROOT / "examples" / "python"))

import qres  # noqa: E402
import torch  # noqa: E402
from qres.weights import SharedArrays, flatten, unflatten  # noqa: E402
from torch import nn  # noqa: E402
from trial_runs import temporary_trial  # noqa: E402
from weather_data import HISTORY, PERIODS, load_station  # noqa: E402

MEMBERS = 6
STEPS = 25


def create_model() -> nn.Module:
    return nn.Sequential(
        nn.Unflatten(1, (1, HISTORY)),
        nn.Conv1d(1, 16, 5, padding=2), nn.BatchNorm1d(16), nn.ReLU(),
        nn.Conv1d(16, 32, 5, padding=2), nn.BatchNorm1d(32), nn.ReLU(), nn.Flatten(),
        nn.Linear(32 * HISTORY, 64), nn.ReLU(), nn.Linear(64, PERIODS))


class Member:
    def __init__(self, number: int, port: int) -> None:
        self.data, self.test = ((torch.tensor(x).float(), torch.tensor(y))
                                for x, y in load_station(number, MEMBERS))
        self.batches = 3 + number % 2  # so that the batch counters differ
        self.history: dict[int, bytes] = {}
        self.accuracy = 0.0
        self.model = create_model()  # with other random weights
        self.swarm = qres.Swarm(f"127.0.0.1:{port}")

    def run(self, done: threading.Event) -> None:
        model, swarm, (x, y) = self.model, self.swarm, self.data
        initial = qres.load_weights(WORK / "initial.npz", like=model.state_dict())
        model.load_state_dict(swarm.start(initial))
        optimiser = torch.optim.SGD(model.parameters(), lr=0.02)
        while not done.is_set():
            model.train()
            for batch in torch.randint(len(y), (self.batches, 16)):
                optimiser.zero_grad()
                nn.functional.cross_entropy(model(x[batch]), y[batch]).backward()
                optimiser.step()
            buffers = [each.tolist() for each in model.buffers()]
            if not self.average(done):
                return
            assert [each.tolist() for each in model.buffers()] == buffers
            guesses = model.eval()(self.test[0]).argmax(1)
            self.accuracy = float((guesses == self.test[1]).float().mean())
            self.history[swarm.last.step] = flatten([*model.parameters()]).tobytes()

    def average(self, done: threading.Event) -> bool:
        while not done.is_set():
            try:
                state = self.swarm.average(self.model.state_dict(), timeout=3)
            except TimeoutError:
                continue
            self.model.load_state_dict(state)
            return True
        return False


def convolutional_network_learns() -> None:
    qres.save_weights(WORK / "initial.npz", create_model().state_dict())
    done = threading.Event()
    with Swarm(BUILD, WORK / "swarm", MEMBERS, "--model", str(WORK / "initial.npz"),
               "--round", "2", speed=1) as swarm, ThreadPoolExecutor(MEMBERS) as pool:
        for number in swarm.numbers:
            swarm.start(number)
        members = [Member(number, swarm.http[number]) for number in swarm.numbers]
        runs = [pool.submit(member.run, done) for member in members]
        try:
            for step in range(STEPS):
                wait_until(lambda step=step: any(run.done() for run in runs) or all(
                    len(member.history) > step for member in members), "a step")
        finally:
            done.set()
        for run in runs:
            run.result()
        weights = members[0].swarm.policy().weights
    assert weights == sum(each.numel() for each in create_model().parameters()) > 50000
    models = {item for member in members for item in member.history.items()}
    assert len(models) == len(dict(models)) < MEMBERS * STEPS / 2
    accuracy = sum(member.accuracy for member in members) / MEMBERS
    print(f"# PyTorch {torch.__version__}, {weights} weights: accuracy {accuracy:.1%}")
    assert accuracy > 0.55  # a member has labels for half of the classes


def tied_weights_count_once() -> None:
    source, target = (nn.Sequential(nn.Embedding(5, 3), nn.Linear(3, 5)) for _ in "ab")
    for model in source, target:
        model[1].weight = model[0].weight
    qres.save_weights(WORK / "tied.npz", source.state_dict())
    state = qres.load_weights(WORK / "tied.npz", target.state_dict())
    assert SharedArrays(state).names == ["0.weight", "1.bias"]
    assert state._metadata == target.state_dict()._metadata
    target.load_state_dict(state)
    assert torch.equal(target[1].weight, source[0].weight)


def narrow_types_are_exact() -> None:
    path, model = WORK / "half.npz", create_model().half()
    qres.save_weights(path, model.state_dict())
    state = qres.load_weights(path, create_model().half().state_dict())
    assert state["1.weight"].dtype == torch.float16
    assert (flatten(state) == flatten(model.state_dict())).all()
    raises(ValueError, "pass its state_dict()", qres.save_weights, path, model)
    state = model.bfloat16().state_dict()
    qres.save_weights(path, state, replace=True)
    loaded = qres.load_weights(path, create_model().bfloat16().state_dict())
    assert all(torch.equal(loaded[name], value) for name, value in state.items())
    assert repr(unflatten(flatten(state), state)) == repr(state)  # as with --vector


def rounded_bfloat16_neither_drifts_nor_loses_updates() -> None:
    """Each mean change is a quarter of the spacing of bfloat16 above 1."""
    with temporary_trial() as trial:
        qres.save_weights(trial.directory / "initial.npz",
                          {"w": torch.ones(3, dtype=torch.bfloat16)})
        trial.create(2, "--bits", "64")
        trial.run(trial.script("""
            import torch
            swarm = qres.Swarm()
            model = swarm.join({"w": torch.zeros(3, dtype=torch.bfloat16)})
            for step in swarm.steps(8):
                model["w"][0] += 2**-7 * member
                model["w"][1] += 2**-7 * member * (step == 1)
                model = swarm.average(model, examples=3 - 2 * member)
            print(model["w"].dtype, ((swarm.last.weights - 1) * 2**9).tolist())
        """))
        assert trial.lines == [f"[{i}] torch.bfloat16 [8.0, 1.0, 0.0]" for i in (0, 1)]
        export = qres.load_weights(trial.directory / "trial" / "model.npz",
                                   {"w": torch.zeros(3, dtype=torch.bfloat16)})
        assert export["w"].tolist() == [1 + 2**-6, 1, 1]


def exact_swarm_averages_all_buffers() -> None:
    with temporary_trial() as trial:
        qres.save_weights(trial.directory / "initial.npz",
                          nn.BatchNorm1d(2).bfloat16().state_dict())
        trial.create(2)
        trial.run(trial.script("""
            import torch
            swarm, layer = qres.Swarm(), torch.nn.BatchNorm1d(2).bfloat16()
            layer.num_batches_tracked += 9
            layer.load_state_dict(swarm.join(layer.state_dict()))
            for step in swarm.steps(1):
                layer.num_batches_tracked += 1 + 5 * member
                layer.running_var += 3 * 2**-7 * member
                layer.load_state_dict(swarm.average(layer.state_dict()))
            print(layer.num_batches_tracked.item(), layer.running_var.tolist())
        """))
        assert trial.lines == [f"[{i}] 4 {[1 + 2**-6] * 2}" for i in (0, 1)]
        export = qres.load_weights(trial.directory / "trial" / "model.npz",
                                   nn.BatchNorm1d(2).state_dict())
        assert export["num_batches_tracked"] == 4
        assert export["running_var"].tolist() == [1 + 2**-6] * 2


CASES = (tied_weights_count_once, narrow_types_are_exact,
         exact_swarm_averages_all_buffers,
         rounded_bfloat16_neither_drifts_nor_loses_updates,
         convolutional_network_learns)

if __name__ == "__main__":
    torch.set_num_threads(1)
    torch.manual_seed(1)
    sys.exit(tap.run(CASES, NAMES))
