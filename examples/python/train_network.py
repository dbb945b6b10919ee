"""train_network.py: trains a neural network of 4,356 weights with a swarm.

Usage: train_network.py URL MEMBER MEMBERS, on each member of a swarm that was created
with --vector 4356. The recorders send the weights in 25 shards.
"""

import sys

import numpy as np
import qres
from weather_data import CLASSES, FEATURES, Floats, split

HIDDEN = 256
url, member, members = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
shares, (test_x, test_y) = split(members)
x, y = shares[member - 1]


def predict(layers: list[Floats], inputs: Floats) -> tuple[Floats, Floats]:
    """Returns the hidden activations and the class scores."""
    hidden = np.maximum(inputs @ layers[0], 0)
    return hidden, hidden @ layers[1] + layers[2]


def train(layers: list[Floats]) -> list[Floats]:
    """Runs 20 epochs of gradient descent on this member's data."""
    for _ in range(20):
        hidden, scores = predict(layers, x)
        odds = np.exp(scores - scores.max(axis=1, keepdims=True))
        errors = (odds / odds.sum(axis=1, keepdims=True) - np.eye(CLASSES)[y]) / len(y)
        gradients = [x.T @ (errors @ layers[1].T * (hidden > 0)), hidden.T @ errors,
                     errors.sum(axis=0)]
        layers = [layers[i] - 0.1 * gradients[i] for i in range(len(layers))]
    return layers


# Averaging a network requires the same initial weights on all members.
random = np.random.RandomState(0)
alone = together = [random.normal(0, 0.1, (FEATURES, HIDDEN)),
                    random.normal(0, 0.05, (HIDDEN, CLASSES)), np.zeros(CLASSES)]
swarm = qres.Swarm(url)
for _ in range(5):
    alone = train(alone)
    together = swarm.average(train(together))

scores = [np.mean(predict(layers, test_x)[1].argmax(axis=1) == test_y)
          for layers in (alone, together)]
assert swarm.last and swarm.last.digest
print(f"member {member}: alone {scores[0]:.1%}, together {scores[1]:.1%}, "
      f"step {swarm.last.step}, digest {swarm.last.digest[:16]}")
