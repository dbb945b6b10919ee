"""regression_data.py: the data and the local training of regression.py."""

import numpy as np


def load(partition, partitions):
    x = np.random.default_rng(partition).normal(size=(10 + 20 * partition, 3))
    return x, x @ [1.0, partition, partitions]


def squared_error(w, x, y):
    return float(np.mean((x @ w - y) ** 2))


def descend(start, x, y, rate, mu):
    w = start
    for _ in range(3):
        w = w - rate * (x.T @ (x @ w - y) / len(y) + mu * (w - start))
    return w
