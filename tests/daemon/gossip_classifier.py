"""gossip_classifier.py: trains a weather classifier alone, and then with a swarm.

Usage: gossip_classifier.py URL MEMBER MEMBERS. test_training.py runs it on each member
of a swarm that was created with --vector 52.
"""

import sys

import numpy as np
import qres
from weather_data import CLASSES, FEATURES, Floats, split

url, member, members = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
shares, (test_x, test_y) = split(members)
x, y = shares[member - 1]  # mostly one or two of the four classes


def train(weights: Floats) -> Floats:
    """Runs 20 epochs of softmax regression on this member's data."""
    for _ in range(20):
        odds = np.exp(x @ weights)
        errors = odds / odds.sum(axis=1, keepdims=True) - np.eye(CLASSES)[y]
        weights = weights - 0.3 * x.T @ errors / len(y)
    return weights


swarm = qres.Swarm(url)
alone = together = np.zeros((FEATURES, CLASSES))
for _ in range(6):
    alone = train(alone)
    together = swarm.average(train(together))

scores = [np.mean((test_x @ w).argmax(axis=1) == test_y) for w in (alone, together)]
assert swarm.last and swarm.last.digest
print(f"member {member}: alone {scores[0]:.1%}, together {scores[1]:.1%}, "
      f"step {swarm.last.step}, digest {swarm.last.digest[:16]}")
