#!/usr/bin/env python3
"""test_exact_faults.py: steps stay exact through NAT, loss, kills and other faults.

Usage: test_exact_faults.py BUILD [CASE... | million]. Prints TAP.

Every model must have one digest on all recorders, and the bits of the weighted mean of
its listed contributors.
"""

from __future__ import annotations

import shutil
import sys
import time
import warnings
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from committee_swarm import CommitteeSwarm
from harness import BUILD, HANG_LIMIT_S, NAMES, swarm_directory, tap, wait_until
from swarm_package import raises
from test_masked_groups import FULL_DATAGRAM_SIZE, INITIAL, Training

# isort: split
import numpy as np
import qres
from group_tasks import Array, drift

SPOOLED = 270000  # weights, whose changes do not stay in memory


def find_mean(trained: list[Array], sizes: list[int]) -> Array:
    """Exact for drift(): its sums are, and no quotient is near a tie."""
    values = np.array(trained, np.float64)
    assert (values % 2**-30 == 0).all() and abs(values).max() < 8 and sum(sizes) < 256
    return (np.array(sizes, np.float64) @ values / sum(sizes)).astype(np.float32)


# ---- Ten members ---------------------------------------------------------------------


class ExactTraining(Training):
    pace = ()  # `create` chooses it

    def is_mean(self, model: Array, parent: Array, trained: list[Array],
                sizes: list[int]) -> bool:
        return model.tobytes() == find_mean(trained, sizes).tobytes()

    def erase(self, number: int) -> None:
        self.compare_digests([number])
        self.kill_script(number)
        self.kill(number)
        shutil.rmtree(self.directory / f"state{number}")
        self.join(number, f"member {number} loses its state")

    def join(self, number: int, what: str) -> None:
        self.start(number)
        self.start_script(number)
        self.wait_for_all(what)


def train_through_faults(directory: Path, name: str) -> None:
    with ExactTraining(directory, name, 10) as run:
        run.start_all(numbers=run.numbers[:-1])
        for number in run.members:
            run.start_script(number)
        run.wait_for_steps(1)
        run.join(10, "member 10 joins")
        run.restart("uploader", run.kill_in_transfer(run.guests, run.seats, True))
        run.restart("leader", run.kill_in_transfer(run.guests, run.seats, False))
        run.restart("server", run.kill_in_transfer(run.seats, run.guests, True))
        run.erase(8)
        run.restart_scripts_and_finish()
        run.verify("defaults with faults")


def ten_members_train_through_faults(directory: Path) -> None:
    train_through_faults(directory, "drift")


def ten_members_train_a_million_weights_through_faults(directory: Path) -> None:
    train_through_faults(directory, "million")


# ---- Single faults -------------------------------------------------------------------


class Members(CommitteeSwarm):
    """Recorders whose clients are threads of the test. Member i has i examples."""

    creation = ("create", "fleet", "--members")

    def __init__(self, directory: Path, members: int, size: int, *options: str) -> None:
        self.weights = self.initial = train(np.zeros(size, np.float32), 0)
        qres.save_weights(INITIAL, self.initial, replace=True)
        super().__init__(BUILD, directory, members, "--model", INITIAL, *options,
                         speed=2)
        self.clients: dict[int, qres.Swarm] = {}

    def connect(self, numbers: Iterable[int]) -> None:
        """Steps wait for these members, which must have the newest model."""
        for number in numbers:
            self.clients[number] = qres.Swarm(self.url(number), timeout=HANG_LIMIT_S)
            weights = self.clients[number].start(self.initial, HANG_LIMIT_S)
            assert weights.tobytes() == self.weights.tobytes(), number

    def call_all(self, call: Callable[[int, qres.Swarm], Any]) -> list[Any]:
        with ThreadPoolExecutor(len(self.clients)) as pool:
            return list(pool.map(call, self.clients, self.clients.values()))

    def take_step(self, trained: Mapping[int, Array]) -> qres.SwarmModel:
        """The other clients abstain. All must get the same model."""
        self.weights, *others = self.call_all(
            lambda number, client: client.average(trained[number], examples=number)
            if number in trained else client.abstain(self.weights))
        assert all(other.tobytes() == self.weights.tobytes() for other in others)
        models = [client.last for client in self.clients.values()]
        assert len({model.digest for model in models}) == 1
        return models[0]

    def train_all(self) -> qres.SwarmModel:
        trained = {number: train(self.weights, number) for number in self.clients}
        model = self.take_step(trained)
        assert model.contributors == tuple(sorted(trained)), model.contributors
        mean = find_mean(list(trained.values()), list(trained))
        assert self.weights.tobytes() == mean.tobytes()
        return model


def train(weights: Array, seed: int) -> Array:
    return drift(weights, (weights, weights), seed)


def untrusted_swarm_resists_one_member(directory: Path) -> None:
    def try_lone_change(number: int, client: qres.Swarm) -> None:
        call = client.average if number == 4 else client.abstain
        raises(qres.SwarmTimeoutError, "abstentions do not count", call,
               swarm.weights + 400, timeout=3)

    with Members(directory, 4, 600, "--untrusted") as swarm:
        swarm.start_all()
        swarm.connect(swarm.numbers)
        honest = {number: train(swarm.initial + 1, number) for number in (1, 2, 3)}
        model = swarm.take_step({**honest, 4: swarm.initial + 400})
        assert model.contributors == (1, 2, 3, 4)
        assert abs(swarm.weights - swarm.initial - 1).max() < 0.02
        swarm.call_all(try_lone_change)
        assert all(swarm.model(n)["digest"] == model.digest for n in swarm.numbers)
        swarm.connect(swarm.numbers)
        trained = train(swarm.weights, 5)
        swarm.take_step(dict.fromkeys(swarm.numbers, trained))
        assert swarm.weights.tobytes() == trained.tobytes()


def leader_without_a_script_fetches_the_initial_model(directory: Path) -> None:
    with Members(directory, 4, 60000, "--always-on", "1") as swarm:
        swarm.start_all()
        swarm.connect([2, 3, 4])
        swarm.train_all()
        swarm.connect([1])
        swarm.train_all()


def saved_weights_count_once_after_a_new_start(directory: Path) -> None:
    with Members(directory, 2, 600) as swarm:
        swarm.start_all()
        swarm.connect(swarm.numbers)
        swarm.train_all()
        trained = {number: train(swarm.weights, number) for number in swarm.numbers}
        raises(qres.SwarmTimeoutError, "", swarm.clients[1].average, trained[1],
               examples=1, timeout=0.5)
        swarm.weights = swarm.clients[2].average(trained[2], examples=2)
        assert swarm.clients[2].last.contributors == (1, 2)
        swarm.stop(1)
        swarm.start(1)
        swarm.connect([1])
        again = swarm.clients[1].average(trained[1], examples=1)
        assert again.tobytes() == swarm.weights.tobytes()
        assert swarm.clients[1].last.applied_steps == 2
        # Once their result has arrived, the same weights are a new submission.
        model = swarm.take_step(trained)
        assert (model.applied_steps, model.contributors) == (3, (1, 2))


def all_recorders_restart(directory: Path) -> None:
    with Members(directory, 3, SPOOLED) as swarm:
        for step, end in enumerate((swarm.kill, swarm.stop, None), 1):
            swarm.start_all()
            swarm.connect(swarm.numbers)
            assert swarm.train_all().applied_steps == step
            for number in swarm.numbers if end else ():
                end(number)


def private_member_sends_noise(directory: Path, abstain: Callable[..., Any]) -> None:
    """Member 1 has privacy. The others keep the model, so the mean shows its change."""
    def find_sent(submit: Callable[[], object]) -> Array:
        parent = swarm.weights
        with ThreadPoolExecutor(1) as pool:
            own = pool.submit(submit)
            swarm.weights, _ = swarm.call_all(lambda _, client: client.average(parent))
            own.result()
        assert swarm.clients[2].last.contributors == (1, 2, 3)
        return 3 * (swarm.weights - parent)

    with Members(directory, 3, 512) as swarm:
        swarm.start(1, "--privacy", "1000", "--privacy-releases", "2",
                    "--privacy-bound", "2")
        swarm.start_all(numbers=(2, 3))
        swarm.connect(swarm.numbers)
        private = swarm.clients.pop(1)
        noise = find_sent(lambda: abstain(swarm, private))
        parent = private.start(swarm.initial)
        sent = find_sent(lambda: private.average(parent + 400))
        # The deviation is 2 sqrt(2 / 2 rho), with rho = 800. Limits are 7 errors.
        assert abs(noise.std() / 0.0707 - 1) < 0.22, noise.std()
        assert abs(sent.std() / 0.0707 - 1) < 0.22, sent.std()
        assert abs(sent.sum() / np.sqrt(512) - 2) < 0.5, sent.sum()
        raises(ValueError, "budget is spent", private.average, swarm.weights)


def private_member_abstains_first_in_python(directory: Path) -> None:
    private_member_sends_noise(
        directory, lambda swarm, client: client.abstain(swarm.initial))


def private_member_abstains_first_by_command(directory: Path) -> None:
    private_member_sends_noise(directory, lambda swarm, client: swarm.qres(
        "swarm", "average", "--abstain", "--model", INITIAL, "-o", "out.npz",
        "--url", client.url))


def upload_outlasts_several_steps(directory: Path) -> None:
    """The link of member 4 carries 30 full datagrams per step. A change needs 170."""
    def limit(sender: int, receiver: int, datagram: bytes) -> None:
        nonlocal credit, last_s
        if sender == 3 and len(datagram) > FULL_DATAGRAM_SIZE:
            now_s = time.monotonic()
            credit, last_s = min(credit + 60 * (now_s - last_s), 8), now_s
            if credit < 1:
                return
            credit -= 1
        carry(sender, receiver, datagram)

    with Members(directory, 4, 60000, "--always-on", "3") as swarm:
        swarm.start_all()
        swarm.connect(swarm.numbers)
        first = swarm.train_all()
        carry, swarm.network.carry = swarm.network.carry, limit
        credit, last_s = 0.0, time.monotonic()
        assert swarm.train_all().step >= first.step + 4


def masked_evaluation_omits_an_incomplete_group(directory: Path) -> None:
    def evaluate(number: int, client: qres.Swarm) -> tuple[Any, ...]:
        result = client.evaluate({"m": 9 * number}, loss=9, examples=number)
        return round(result.loss, 9), round(result.metrics["m"], 9)

    with Members(directory, 6, 3, "--masked", "--group", "3",
                 "--always-on", "3") as swarm:
        swarm.start_all()
        swarm.connect(swarm.numbers)
        swarm.take_step(dict.fromkeys(swarm.numbers, swarm.initial + 1))
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            results = swarm.call_all(lambda number, client: client.evaluate(
                {"all": 1, **({"own": 2} if number == 1 else {})}))
        assert all(list(result.metrics) == ["all"] for result in results), results
        assert sum("own has no mean" in str(each.message) for each in caught) == 1
        swarm.take_step(dict.fromkeys(swarm.numbers, swarm.initial + 2))
        swarm.kill(6)
        del swarm.clients[6]
        assert swarm.call_all(evaluate) == 5 * [(9, 1 + 9 + 25)]


def unwritable_spool_is_reported_and_outlasted(directory: Path) -> None:
    """A directory takes the place of the file. Member 1 is the only aggregator."""
    def block(number: int) -> Path:
        (path,) = (directory / f"state{number}").glob("**/history")
        (path.parent / "spool").mkdir()
        return path.parent / "spool"

    def repair(number: int, spool: Path) -> None:
        wait_until(lambda: "cannot hold the swarm's changes" in swarm.log(number),
                   lambda: swarm.log(number))
        spool.rmdir()

    with Members(directory, 3, SPOOLED, "--always-on", "1") as swarm:
        swarm.start_all()
        swarm.connect([2, 3])
        swarm.train_all()
        spool = block(2)
        raises(ValueError, "cannot spool the change: Is a directory",
               swarm.clients[2].average, swarm.weights + 1)
        spool.rmdir()
        with ThreadPoolExecutor(1) as pool:
            repaired = pool.submit(repair, 1, block(1))
            assert swarm.train_all().applied_steps == 2
            repaired.result()


CASES = (ten_members_train_through_faults, untrusted_swarm_resists_one_member,
         leader_without_a_script_fetches_the_initial_model, all_recorders_restart,
         saved_weights_count_once_after_a_new_start,
         private_member_abstains_first_in_python,
         private_member_abstains_first_by_command, upload_outlasts_several_steps,
         masked_evaluation_omits_an_incomplete_group,
         unwritable_spool_is_reported_and_outlasted)

if __name__ == "__main__":
    sys.setswitchinterval(1e-4)  # the checks must not delay the network's thread
    warnings.simplefilter("ignore", qres.Notice)
    if NAMES == ["million"]:
        sys.exit(tap.run([ten_members_train_a_million_weights_through_faults],
                         fixture=swarm_directory))
    sys.exit(tap.run(CASES, NAMES, fixture=swarm_directory))
