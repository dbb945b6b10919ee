"""step_cost.py: the CPU time of a step without training, beside Flower."""
import os
import tempfile
from pathlib import Path
from typing import Any

import numpy as np

from .comparison import run_clients
from .network import Floats

MEMBERS = 4
STEPS = {100_000: 200, 1_000_000: 30}  # by the number of weights


def read_busy_s() -> float:
    """The user, system and interrupt time of the whole machine."""
    user, nice, system, _, _, irq, softirq = map(
        int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")


class RandomClient:
    """Adds a random change in each step, and records the machine's CPU time."""

    def __init__(self, weights: int, member: int) -> None:
        self.initial = np.zeros(weights, np.float32)
        self.change = np.random.default_rng(member).standard_normal(weights, "f4") / 100
        self.rounds = STEPS[weights] + 2
        self.times: list[float] = []
        self.models: list[Floats] = []

    def fit(self, parameters: list[Floats],
            config: Any) -> tuple[list[Floats], int, dict[str, float]]:
        self.times.append(read_busy_s())
        return [parameters[0] + self.change], 1, {}


def measure(qres: Path, system: str, weights: int) -> float:
    """Returns the seconds per member and step, without the first step."""
    clients = [RandomClient(weights, member) for member in range(MEMBERS)]
    with tempfile.TemporaryDirectory() as directory:
        records, _, _ = run_clients(qres, system, clients, Path(directory), False)
        times = records[0]["times"]
    return float(times[-1] - times[1]) / STEPS[weights] / MEMBERS
