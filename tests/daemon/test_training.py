#!/usr/bin/env python3
"""test_training.py: recorders train the Python examples over a lossy network.

Usage: test_training.py BUILD [classifier|network|shards MEMBERS]. Prints TAP. The
network loses 30 % of all datagrams. After the first model, one member is killed and the
last one joins. `network` uses a projection and rotating aggregators; `shards` trains a
smaller network by gossip.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from contextlib import contextmanager
from pathlib import Path
from statistics import mean

import swarm_package
from faulty_network import Faults, FaultyNetwork
from harness import BUILD, HANG_LIMIT_S, free_ports, swarm_directory, tap, wait_until
from vector_swarm import MODEL, Swarm

EXAMPLE, NODES = (sys.argv[2], int(sys.argv[3])) if sys.argv[2:] else ("classifier", 6)
OPTIONS = {"classifier": "--vector 52", "shards": "--vector 4232",
           "network": "--model ../initial.npz --round 10"}[EXAMPLE].split()
STEPS = 20 if EXAMPLE == "network" else 5  # the classifier stops by itself
# Of the clock. A stall of several rounds may fork the model (spec/vector.md 5).
SPEED = 2
EXAMPLES = swarm_package.ROOT / "examples" / "python"
PYTHON = swarm_package.find_python()
KILLED, LATE = 2, NODES  # the killed member is one of the two contacts
SURVIVORS = [number for number in range(1, NODES + 1) if number != KILLED]

# Prints every result of average(), so that the example itself runs unchanged.
TRACE = """
import hashlib, json
from .weights import flatten

def traced(self, weights, average=Swarm.average):
    result = average(self, weights, timeout=600)
    print(json.dumps({"step": self.last.step, "digest": self.last.digest,
                      "contributors": self.last.contributors,
                      "hash": hashlib.sha256(flatten(result).tobytes()).hexdigest()}),
          flush=True)
    return result

Swarm.average = traced
"""

CREATE = f"""
import qres, train_network
hidden = {(128,) if EXAMPLE == "shards" else (256, 192)}
qres.save_weights("initial.npz", train_network.create_network(hidden))
"""
# Without momentum and with few steps, the smaller network requires more batches.
TRAIN = f"""
import sys, numpy, qres
from train_network import accuracy, load_station, train

data, test = load_station(*map(int, sys.argv[2:]))
random = numpy.random.RandomState(int(sys.argv[2]))
alone = list(qres.load_weights("initial.npz").values())
swarm = qres.Swarm(sys.argv[1], timeout=600)
together = swarm.start(alone)
while True:
    scores = [100 * accuracy(network, test) for network in (alone, together)]
    print("alone %.1f%%, together %.1f%%" % tuple(scores), flush=True)
    for network in alone, together:
        train(network, data, random, {100 if EXAMPLE == "shards" else 4})
    together = swarm.average(together)
"""
COMMAND = ([Path(__file__).resolve().with_name("gossip_classifier.py")]
           if EXAMPLE == "classifier" else ["-c", TRAIN])


class Training(Swarm):
    """A swarm whose members reach each other only through a FaultyNetwork."""

    def __init__(self, directory: Path) -> None:
        swarm_package.install(directory, TRACE)
        self.process_options = {"cwd": directory, "env": {
            **os.environ, "PYTHONPATH": f"{directory}:{EXAMPLES}",
            "OMP_NUM_THREADS": "1"}}
        if EXAMPLE != "classifier":
            subprocess.run([PYTHON, "-B", "-c", CREATE], check=True,
                           **self.process_options)
        ports = free_ports(NODES)
        self.network = FaultyNetwork("127.0.0.1", ports, Faults(loss=0.3), seed=1)
        contacts = ",".join(f"127.0.0.1:{port}" for port in self.network.ports[:2])
        super().__init__(BUILD, directory / "swarm", NODES, *OPTIONS,
                         "--contacts", contacts, speed=SPEED)
        self.udp = ports
        self.trainers: dict[int, subprocess.Popen[bytes]] = {}

    def __exit__(self, kind: object, *rest: object) -> None:
        for trainer in self.trainers.values():
            trainer.kill()
            trainer.wait()
        try:
            super().__exit__(kind, *rest)
        finally:
            self.network.close()

    def train(self, number: int) -> None:
        self.start(number)
        with (self.directory / f"out{number}").open("w") as out:
            self.trainers[number] = subprocess.Popen(
                [PYTHON, "-B", *COMMAND, f"http://127.0.0.1:{self.http[number]}",
                 str(number), str(NODES)], stdout=out, **self.process_options)

    def wait_for_trainer(self, number: int) -> None:
        trainer = self.trainers[number]
        if EXAMPLE == "classifier":
            assert trainer.wait(timeout=4 * HANG_LIMIT_S) == 0, number
            return
        for step in range(1, STEPS + 1):
            wait_until(lambda step=step: self.output(number).count("together") > step
                       or trainer.poll() is not None, f"step {step} of member {number}")
        assert trainer.poll() is None, number

    def output(self, number: int) -> str:
        return (self.directory / f"out{number}").read_text()

    def results(self, number: int) -> list[dict]:
        return [json.loads(line)
                for line in re.findall(r"^{.*}$", self.output(number), re.MULTILINE)]


def survivors_finish(swarm: Training) -> None:
    for number in range(1, LATE):
        swarm.train(number)
    wait_until(lambda: swarm.results(KILLED) or swarm.trainers[KILLED].poll(),
               "the first model")
    swarm.trainers[KILLED].kill()
    swarm.kill(KILLED)
    swarm.train(LATE)
    for number in SURVIVORS:
        swarm.wait_for_trainer(number)
        assert all(number in each["contributors"] for each in swarm.results(number))
    assert swarm.results(LATE)[0]["step"] > swarm.results(KILLED)[0]["step"]


def all_links_were_lossy(swarm: Training) -> None:
    lossy = {f"127.0.0.1:{port}" for port in swarm.network.ports}
    addresses = {peer["address"] for number in SURVIVORS
                 for peer in swarm.node(number)["peers"]}
    assert addresses and addresses <= lossy, addresses
    assert swarm.network.reused == 0
    sent = mean(swarm.network.sent[number - 1] for number in SURVIVORS)
    print(f"# a member sent {sent / 1000:.0f} KB on average")


def each_step_has_one_model(swarm: Training) -> None:
    steps = defaultdict(list)
    for number in swarm.numbers:
        for result in swarm.results(number):
            steps[result["step"]].append((result["digest"], result["hash"]))
    for step, models in steps.items():
        assert len(set(models)) == 1, (step, models)
    counts = [len(steps[step]) for step in sorted(steps)]
    print(f"# members that received the model of each step: {counts}")
    assert sum(count > 1 for count in counts) >= 2, counts


def all_end_with_one_model(swarm: Training) -> None:
    last = max((swarm.results(number)[-1] for number in SURVIVORS),
               key=lambda result: result["step"])

    def find_common() -> dict | None:
        models = [swarm.get(number, MODEL) for number in SURVIVORS]
        is_common = all(model == models[0] for model in models)
        return models[0] if is_common and models[0]["step"] >= last["step"] else None

    model = wait_until(find_common, "equal models")
    if EXAMPLE == "network":
        assert model["certified"] and len(model["coefficients"]) == 512, model
    else:
        assert LATE in model["contributors"], model
        assert len(model["weights"]) == int(OPTIONS[1]), model


def together_beats_alone(swarm: Training) -> None:
    scores = [re.findall(r"alone (\S+)%, together (\S+)%", swarm.output(number))[-1]
              for number in SURVIVORS]
    alone, together = ([float(score[i]) for score in scores] for i in (0, 1))
    for name, values in ("alone", alone), ("together", together):
        print(f"# accuracy {name}: mean {mean(values):.1f} %, "
              f"{min(values)} to {max(values)} %")
    assert min(together) > mean(alone) and mean(together) > mean(alone) + 5


@contextmanager
def fixture():
    with swarm_directory() as directory, Training(directory) as swarm:
        yield swarm


CASES = (survivors_finish, all_links_were_lossy, each_step_has_one_model,
         all_end_with_one_model, together_beats_alone)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, fixture=fixture, dependent=True))
