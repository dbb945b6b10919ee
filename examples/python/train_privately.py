"""train_privately.py: six weather stations train a classifier that hides each day.

    python train_privately.py initial.npz
    qres swarm create private --members 6 --model initial.npz --block-epsilon 1
    qres swarm run private -- python train_privately.py

The model tells the quarter of the day from five hourly changes of temperature. Each
station has labels for only two quarters. The last 20 days of all are the test set.
"""

import os
import sys

import numpy as np
import qres
from weather_data import STATIONS

CLASSES = 4
CHANGES = 5
DAY = 24  # rows


def run_member(member: int) -> None:
    stations = np.loadtxt(STATIONS, delimiter=",", skiprows=1, usecols=range(1, 7)).T
    end = np.arange(CHANGES, stations.shape[1])  # hours since the first midnight
    start = end - CHANGES
    labels = end % DAY * CLASSES // DAY

    # A window's features must depend on no readings outside that window.
    changes = np.diff(stations[:, start[:, None] + np.arange(CHANGES + 1)])
    features = np.insert(changes, CHANGES, 1, axis=2)
    features /= np.linalg.norm(features, axis=2, keepdims=True)

    is_test = end > end[-1] - 20 * DAY
    own = ~is_test & ((labels - member) % CLASSES < 2)
    alone = qres.class_sums(features[member % len(stations), own], labels[own],
                            start[own].astype("datetime64[h]"),
                            end[own].astype("datetime64[h]"),
                            block=np.timedelta64(1, "D"), classes=CLASSES)
    together = qres.Swarm().average(alone)

    def accuracy(model: qres.ClassSums) -> float:
        return float(np.mean([model.predict(station[is_test]) == labels[is_test]
                              for station in features]))

    print(f"alone {accuracy(alone):.1%}, together {accuracy(together):.1%}")


if __name__ == "__main__":
    if len(sys.argv) == 2:
        qres.save_weights(sys.argv[1], np.zeros((CLASSES, CHANGES + 1)))
    elif "QRES_MEMBER" in os.environ:
        run_member(int(os.environ["QRES_MEMBER"]))
    else:
        sys.exit(__doc__)
