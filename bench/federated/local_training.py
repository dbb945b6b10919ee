"""local_training.py: the client that every system of the comparison trains."""
import time
from collections import deque
from collections.abc import Callable
from typing import Any

import numpy as np

from .learning_tasks import Examples, Workload
from .network import Floats

FINAL_MODELS = 5  # over which the accuracy is averaged


class Momentum:
    def __init__(self, decay: float = 0.9) -> None:
        self.decay = decay
        self.total: Any = 0

    def __call__(self, gradient: Floats) -> Floats:
        self.total = self.decay * self.total + gradient
        return np.asarray(self.total)


class Adam:
    def __init__(self) -> None:
        self.first, self.second, self.count = Momentum(), Momentum(0.999), 0

    def __call__(self, gradient: Floats) -> Floats:
        self.count += 1
        mean = self.first(gradient) * (0.1 / (1 - 0.9**self.count))
        square = self.second(gradient**2) * (0.001 / (1 - 0.999**self.count))
        return np.asarray(mean / (np.sqrt(square) + 1e-8))


OPTIMISERS: dict[str, Callable[[], Callable[[Floats], Floats]]] = {
    "sgd": lambda: Momentum(0), "momentum": Momentum, "adam": Adam}


class Client:
    """A member with the interface of Flower's NumPyClient. It records its calls."""

    def __init__(self, workload: Workload, examples: Examples, rate: float, seed: int,
                 member: int) -> None:
        self.workload, self.examples, self.rate = workload, examples, rate
        self.count = len(examples[1])
        self.initial = workload.network.initialise(np.random.default_rng([seed, 1]))
        self.rng = np.random.default_rng([seed, 2, member])
        self.times: list[float] = []
        self.models: deque[Floats] = deque(maxlen=FINAL_MODELS)
        self.rounds = workload.steps + 1  # the last one delivers the final model

    def get_parameters(self, config: Any) -> list[Floats]:
        return [self.initial]

    def fit(self, parameters: list[Floats],
            config: Any) -> tuple[list[Floats], int, dict[str, float]]:
        self.times.append(time.monotonic())
        self.models.append(parameters[0])
        work, (inputs, labels) = self.workload, self.examples
        weights, direction = parameters[0].copy(), OPTIMISERS[work.optimiser]()
        batches = self.rng.integers(len(labels), size=(work.batches, work.batch_size))
        for rows in batches:
            gradient = work.network.gradient(weights, inputs[rows], labels[rows])
            weights -= self.rate * direction(gradient)
        return [weights], self.count, {}
