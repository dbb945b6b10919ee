"""train_network.py: trains a neural network of 57,288 weights with a swarm.

    python train_network.py initial.npz
    qres swarm create weather --members 6 --model initial.npz
    qres swarm run weather -- python train_network.py >training.log
    python plot_training.py training.svg training.log
"""

import hashlib
import os
import sys
from typing import Any

import numpy as np
import qres
from numpy.typing import NDArray
from weather_data import HISTORY, PERIODS, Dataset, load_station

Array = NDArray[Any]
Network = list[Array]  # the matrix and the biases of each layer

STEPS = 20
BATCHES = 12  # per step
BATCH_SIZE = 16
RATE = 0.015


def create_network(hidden: tuple[int, ...] = (256, 192)) -> Network:
    random = np.random.RandomState(0)
    network, inputs = [], HISTORY
    for outputs in (*hidden, PERIODS):
        network += [random.normal(0, inputs**-0.5, (inputs, outputs)),
                    np.zeros(outputs)]
        inputs = outputs
    return [array.astype(np.float32) for array in network]


def predict(network: Network, x: Array) -> tuple[list[Array], Array]:
    """Returns the input of each layer, and the class scores."""
    inputs = [x.astype(np.float32)]
    for i in range(0, len(network) - 2, 2):
        inputs.append(np.maximum(inputs[-1] @ network[i] + network[i + 1], 0))
    return inputs, inputs[-1] @ network[-2] + network[-1]


def train(network: Network, data: Dataset, random: np.random.RandomState,
          batches: int = 4) -> float:
    """Runs stochastic gradient descent in place, and returns the cross-entropy."""
    x, y = data
    loss = 0.0
    for batch in random.randint(len(y), size=(batches, BATCH_SIZE)):
        inputs, scores = predict(network, x[batch])
        odds = np.exp(scores - scores.max(axis=1, keepdims=True))
        errors = odds / odds.sum(axis=1, keepdims=True)
        loss -= np.log(errors[np.arange(BATCH_SIZE), y[batch]] + 1e-12).mean()
        errors[np.arange(BATCH_SIZE), y[batch]] -= 1
        errors *= RATE / BATCH_SIZE
        for layer in reversed(range(len(inputs))):
            earlier = errors @ network[2 * layer].T * (inputs[layer] > 0)
            network[2 * layer] -= inputs[layer].T @ errors
            network[2 * layer + 1] -= errors.sum(axis=0)
            errors = earlier
    return float(loss) / batches


def accuracy(network: Network, data: Dataset) -> float:
    return float(np.mean(predict(network, data[0])[1].argmax(axis=1) == data[1]))


def run_member(member: int, members: int) -> None:
    """Prints one line for the starting model and one for each step."""
    data, test = load_station(member, members)
    random = np.random.RandomState(member)
    swarm = qres.Swarm()
    alone = create_network()
    together = swarm.join(like=alone)

    def report() -> None:
        policy = swarm.policy()
        digest = hashlib.sha256(b"".join(array.tobytes() for array in together))
        print(f"step {swarm.last.applied_steps if swarm.last else 0}: "
              f"alone {accuracy(alone, test):.1%}, "
              f"together {accuracy(together, test):.1%}, "
              f"sent {policy.sent_bytes} bytes, "
              f"{policy.weights} weights with hash {digest.hexdigest():.16}",
              flush=True)

    report()
    for _ in swarm.steps(STEPS):
        train(alone, data, random, BATCHES)
        loss = train(together, data, random, BATCHES)
        together = swarm.average(together, loss=loss, examples=len(data[1]))
        report()


if __name__ == "__main__":
    if len(sys.argv) == 2:
        qres.save_weights(sys.argv[1], create_network())
    elif "QRES_MEMBER" in os.environ:
        run_member(int(os.environ["QRES_MEMBER"]) + 1, int(os.environ["QRES_MEMBERS"]))
    else:
        sys.exit(__doc__)
