"""with_recorders.py: trains with 16 qresd processes on loopback."""
import collections
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import numpy as np

from .attacks import Fleet
from .digits import LENGTH, MEMBERS, STEPS
from .outcome import PATIENCE_S, Outcome

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "daemon"))

from vector_swarm import Swarm

Mark = tuple[float, int, int]  # seconds, round, bytes sent


def run_member(swarm: Any, fleet: Fleet,
               member: int) -> tuple[list[Any], list[Mark]]:
    """Returns the model of each step, and marks after the first and the last."""
    weights = np.zeros(LENGTH)
    models, marks = [], []
    for step in range(STEPS):
        status, model = swarm.post(member + 1, fleet.update(member, weights),
                                   timeout=PATIENCE_S / 2)
        if status != 200:
            raise RuntimeError(f"node {member + 1}, step {step}: {model}")
        weights = np.array(model["weights"])
        models.append(model)
        if step in (0, STEPS - 1):
            marks.append((time.monotonic(), model["round"],
                          swarm.node(member + 1)["sent_bytes"]))
    return models, marks


def measure_agreement(models: list[Any]) -> float:
    digests: dict[int, collections.Counter[str]] = {}
    for model in models:
        digests.setdefault(model["step"],
                           collections.Counter())[model["digest"]] += 1
    return sum(max(each.values()) for each in digests.values()) / len(models)


def train(build: Path, fleet: Fleet, speed: int) -> Outcome:
    """Rounds last 1 / `speed` s. The first step, which connects, is not timed."""
    with tempfile.TemporaryDirectory() as directory, Swarm(
            build, Path(directory) / "swarm", MEMBERS, "--vector", str(LENGTH),
            speed=speed) as swarm, ThreadPoolExecutor(MEMBERS) as pool:
        for member in range(MEMBERS):
            swarm.start(member + 1)
        results = list(pool.map(lambda member: run_member(swarm, fleet, member),
                                range(MEMBERS)))
    seconds, rounds, sent = np.mean(
        [np.subtract(marks[1], marks[0]) for _, marks in results],
        axis=0) / (STEPS - 1)
    accuracy = np.mean([fleet.task.accuracy(np.array(models[-1]["weights"]))
                        for models, _ in results[fleet.count:]])
    # Members send only to each other, so on average they receive as much.
    return Outcome(float(accuracy), seconds, sent, sent, rounds, measure_agreement(
        [model for models, _ in results for model in models]))
