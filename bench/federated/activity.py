"""activity.py: recognises six activities from a phone's motion sensors.

The data are "Smartphone-Based Recognition of Human Activities and Postural
Transitions" by Reyes-Ortiz, Anguita, Oneto and Parra (2015), dataset 341 of the
UCI Machine Learning Repository. bench/results/large_models.md has its terms.

People 1 to 16 are the members, 17 to 21 the validation set, and 22 to 30 the
test set. By default a member holds only three random activities.
"""
import functools
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import public_data

from .network import Floats, Labels, Layer, Network

SOURCE = "https://doi.org/10.24432/C54G7M"
MEMBERS = 16
LAST_VALIDATION_PERSON = 21
CLASSES = 6
CHANNELS = 6
WINDOW = 128  # samples at 50 Hz
BATCHES = 4  # per step
BATCH_SIZE = 16

NETWORKS = {
    "features": Network(Layer(204, 256), Layer(256, CLASSES)),
    "linear": Network(Layer(WINDOW * CHANNELS, CLASSES)),
    "pooled": Network(Layer(CHANNELS, 32, 8, 4), Layer(32, 64, 7, 4, is_pooled=True),
                      Layer(64, 512), Layer(512, CLASSES)),
    "flattened": Network(Layer(CHANNELS, 32, 8, 4), Layer(32, 32, 7, 4),
                         Layer(7 * 32, 192), Layer(192, CLASSES)),
    "small": Network(Layer(CHANNELS, 8, 8, 4), Layer(8, 16, 7, 4, is_pooled=True),
                     Layer(16, CLASSES)),
}


def find_data() -> Path:
    return public_data.require("corpus/hapt")


def read_runs(directory: Path) -> Iterator[tuple[int, Floats, Labels]]:
    """Per run: the person, the samples, and rows of activity, start and end."""
    raw = directory / "RawData"
    spans = np.loadtxt(raw / "labels.txt", dtype=np.int64, ndmin=2)
    spans = spans[spans[:, 2] <= CLASSES]  # without transitions between postures
    for run, person in np.unique(spans[:, :2], axis=0):
        samples = np.hstack([
            np.loadtxt(raw / f"{sensor}_exp{run:02}_user{person:02}.txt", np.float32)
            for sensor in ("acc", "gyro")])
        yield person, samples, spans[spans[:, 0] == run, 2:] - (1, 1, 0)


@functools.cache
def read_windows(directory: Path) -> tuple[Floats, Labels, Labels]:
    """Windows that overlap by half, with the activity and person of each."""
    windows, labels, people = [], [], []
    for person, samples, spans in read_runs(directory):
        for label, first, end in spans:
            for start in range(first, end - WINDOW + 1, WINDOW // 2):
                windows.append(samples[start:start + WINDOW])
                labels.append(label)
                people.append(person)
    return np.array(windows), np.array(labels), np.array(people)


@functools.cache
def read_inputs(directory: Path, is_raw: bool) -> Floats:
    """Raw windows or 204 spectral features, standardised over the members."""
    windows, _, people = read_windows(directory)
    if is_raw:
        known = windows[people <= MEMBERS].reshape(-1, CHANNELS).astype(np.float64)
        return np.asarray((windows - known.mean(axis=0)) / known.std(axis=0),
                          np.float32)
    means = windows.mean(axis=1)
    tapered = (windows - means[:, None]) * np.hanning(WINDOW)[:, None]
    spectra = np.abs(np.fft.rfft(tapered, axis=1))[:, 1:33]
    features = np.hstack([means, np.log(windows.std(axis=1) + 0.001),
                          np.log(spectra + 0.01).reshape(len(windows), -1)])
    known = features[people <= MEMBERS]
    features = (features - known.mean(axis=0)) / known.std(axis=0)
    features[:, :3] *= 3  # only the direction of gravity separates postures
    return np.asarray(features / 4, np.float32)


class Task:
    """A network of NETWORKS, its initial weights and each member's data."""

    def __init__(self, directory: Path, network: str, seed: int,
                 rate: float = 0.05, activities: int = 3, clip: float = 0) -> None:
        """`clip`, unless 0, limits the norm of each batch's gradient."""
        _, labels, people = read_windows(directory)
        inputs = read_inputs(directory, network != "features")
        rng = np.random.default_rng(seed)
        self.seed, self.rate, self.network = seed, rate, NETWORKS[network]
        self.clip = clip
        held = [(people == i + 1) &
                np.isin(labels, rng.permutation(CLASSES)[:activities])
                for i in range(MEMBERS)]
        is_test = people > LAST_VALIDATION_PERSON
        self.validation, self.test, *self.members = (
            (inputs[rows], labels[rows])
            for rows in ((people > MEMBERS) & ~is_test, is_test, *held))
        self.initial = self.network.initialise(rng)
        # One generator each, so that the order of the members does not matter.
        self.rngs = [np.random.default_rng([seed, 1, i]) for i in range(MEMBERS)]

    def train(self, member: int, weights: Floats, flip: bool = False) -> Floats:
        """One step of local SGD; `flip` turns each label y into 5 - y."""
        inputs, labels = self.members[member]
        labels = CLASSES - 1 - labels if flip else labels
        weights = weights.astype(np.float32)
        for rows in self.rngs[member].integers(len(labels), size=(BATCHES, BATCH_SIZE)):
            gradient = self.network.gradient(weights, inputs[rows], labels[rows])
            excess = float(np.linalg.norm(gradient)) / self.clip if self.clip else 1
            gradient *= self.rate / max(1, excess)
            weights -= gradient
        return weights

    def accuracy(self, weights: Floats, is_validation: bool = False) -> float:
        """Per cent of the held-out windows that are classified correctly."""
        inputs, labels = self.validation if is_validation else self.test
        scores, _ = self.network.forward(weights.astype(np.float32), inputs)
        return 100 * float(np.mean(scores.argmax(axis=1) == labels))
