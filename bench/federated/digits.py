"""digits.py: softmax regression on scikit-learn's handwritten digits.

Images are pooled to 4 x 4 pixels and standardised, so a model has
(16 + 1) x 10 = 170 weights. Local training is deterministic, so every system
that averages the same vectors reaches the same accuracy.
"""
import functools

import numpy as np
from numpy.typing import NDArray

Array = NDArray[np.float64]
Labels = NDArray[np.int64]

MEMBERS = 16
STEPS = 30
CLASSES = 10
LENGTH = 170
TEST_IMAGES = 517  # leaves 80 for each member
EPOCHS = 5
LEARNING_RATE = 1.0
CONCENTRATION = 0.3  # of the Dirichlet distribution over members
SPLITS = ("identical", "mostly a few classes", "two classes")


@functools.cache
def load() -> tuple[Array, Labels]:
    from sklearn.datasets import load_digits  # the other tasks do not require it

    digits = load_digits()
    pooled = digits.images.reshape(-1, 4, 2, 4, 2).mean(axis=(2, 4))
    pooled = (pooled - pooled.mean(axis=0)) / pooled.std(axis=0)
    ones = np.ones((len(pooled), 1))
    return np.hstack([pooled.reshape(-1, 16), ones]), digits.target


def split_rows(labels: Labels, split: str,
               rng: np.random.Generator) -> list[Labels]:
    """Assigns row numbers to the members."""
    if split == "identical":
        return np.array_split(np.arange(len(labels)), MEMBERS)
    if split == "two classes":
        shards = np.array_split(np.argsort(labels, kind="stable"), 2 * MEMBERS)
        return [np.concatenate([shards[a], shards[b]])
                for a, b in rng.permutation(2 * MEMBERS).reshape(-1, 2)]
    while True:
        owners = np.zeros(len(labels), dtype=np.int64)
        for label in range(CLASSES):
            rows = np.flatnonzero(labels == label)
            shares = rng.dirichlet([CONCENTRATION] * MEMBERS)
            owners[rows] = rng.choice(MEMBERS, len(rows), p=shares)
        if np.bincount(owners, minlength=MEMBERS).min() >= 10:
            return [np.flatnonzero(owners == i) for i in range(MEMBERS)]


def gradient(weights: Array, images: Array, labels: Labels) -> Array:
    """The gradient of the mean cross-entropy."""
    scores = images @ weights.reshape(-1, CLASSES)
    odds = np.exp(scores - scores.max(axis=1, keepdims=True))
    odds /= odds.sum(axis=1, keepdims=True)
    odds[np.arange(len(labels)), labels] -= 1
    return np.asarray((images.T @ odds).ravel() / len(labels))


class Task:
    """One split of the data into a test set and the members' training sets."""

    def __init__(self, split: str, seed: int) -> None:
        images, labels = load()
        rng = np.random.default_rng(seed)
        order = rng.permutation(len(labels))
        test, train = order[:TEST_IMAGES], order[TEST_IMAGES:]
        self.seed = seed
        self.test = images[test], labels[test]
        self.pooled = images[train], labels[train]
        self.members = [(images[train[rows]], labels[train[rows]])
                        for rows in split_rows(labels[train], split, rng)]

    def train(self, member: int, weights: Array, flip: bool = False) -> Array:
        """One step of local training; `flip` turns each label y into 9 - y."""
        images, labels = self.members[member]
        labels = CLASSES - 1 - labels if flip else labels
        for _ in range(EPOCHS):
            weights = weights - LEARNING_RATE * gradient(weights, images,
                                                         labels)
        return weights

    def mislead(self, weights: Array) -> Array:
        """The direction that turns each odd class into the even one below it."""
        images, labels = self.pooled
        return (gradient(weights, images, labels) -
                gradient(weights, images, labels // 2 * 2))

    def accuracy(self, weights: Array) -> float:
        """Per cent of the test images that are classified correctly."""
        images, labels = self.test
        guesses = (images @ weights.reshape(-1, CLASSES)).argmax(axis=1)
        return 100 * float(np.mean(guesses == labels))

    def alone(self) -> float:
        """The mean accuracy of members that never exchange weights."""
        models = [np.zeros(LENGTH)] * MEMBERS
        for _ in range(STEPS):
            models = [self.train(i, model) for i, model in enumerate(models)]
        return float(np.mean([self.accuracy(model) for model in models]))

    def central(self) -> float:
        """The accuracy after as many epochs on all training data."""
        weights = np.zeros(LENGTH)
        for _ in range(STEPS * EPOCHS):
            weights -= LEARNING_RATE * gradient(weights, *self.pooled)
        return self.accuracy(weights)
