"""weather_data.py: two classification tasks, split unevenly over a swarm's members.

Both tell the time of day from the last 24 hours of temperature. The label comes from
the timestamp, which is not a feature. The last days are the test set, on which no
member trains. split() has four classes and uses samples/jena.csv; load_station() has
eight and uses samples/stations.csv.
"""

from pathlib import Path

import numpy as np
from numpy.typing import NDArray

Floats = NDArray[np.float64]
Labels = NDArray[np.int64]
Dataset = tuple[Floats, Labels]

SAMPLE = Path(__file__).resolve().parents[2] / "samples" / "jena.csv"
CLASSES = 4
FEATURES = 13  # twelve changes over two hours each, and a constant
DAY = 144  # rows

STATIONS = SAMPLE.with_name("stations.csv")
PERIODS = 8  # classes of three hours each
HISTORY = 24  # hourly changes


def load() -> tuple[Dataset, Dataset]:
    """Returns the training set and the test set, each as features and labels."""
    rows = [line.split(",") for line in SAMPLE.read_text().splitlines()[1:]]
    hours = np.array([int(row[0][11:13]) for row in rows], dtype=np.int64)
    temperature = np.array([float(row[2]) for row in rows])
    history = np.arange(DAY, len(rows))[:, None] - np.arange(DAY, -1, -12)
    changes = np.diff(temperature[history])  # in kelvin, so no scaling is needed
    x, y = np.column_stack([changes, np.ones(len(changes))]), hours[DAY:] // 6
    return (x[:-4 * DAY], y[:-4 * DAY]), (x[-4 * DAY:], y[-4 * DAY:])


def split(members: int, seed: int = 0) -> tuple[list[Dataset], Dataset]:
    """Returns one training set per member, and the common test set.

    Each class is divided in shares drawn from a Dirichlet distribution with
    concentration 0.3, so most members see mainly one or two classes.
    """
    (x, y), test = load()
    random = np.random.RandomState(seed)  # the same numbers in every NumPy version
    owner = np.zeros(len(y), dtype=np.int64)
    for label in range(CLASSES):
        shares = random.dirichlet(np.full(members, 0.3))
        owner[y == label] = random.choice(members, int((y == label).sum()), p=shares)
    owner[:members] = np.arange(members)  # no training set is empty
    return [(x[owner == member], y[owner == member]) for member in range(members)], test


def load_station(member: int, members: int) -> tuple[Dataset, Dataset]:
    """Returns the training set and the test set of a member, numbered from 1.

    Members take turns over the six stations. Each has labels for only half of the
    day, so it cannot exceed about 50 % alone. The last 20 days are the test set.
    """
    temperature = np.loadtxt(STATIONS, delimiter=",", skiprows=1,
                             usecols=1 + (member - 1) % 6)
    hours = np.arange(HISTORY, len(temperature))  # the file starts at midnight
    x = np.diff(temperature[hours[:, None] - np.arange(HISTORY, -1, -1)])
    y = hours % 24 * PERIODS // 24
    test_start = len(temperature) - 20 * 24
    is_test = hours >= test_start
    is_labelled = (y - member * PERIODS // members) % PERIODS < PERIODS // 2
    is_training = is_labelled & (hours < test_start - HISTORY)
    return (x[is_training], y[is_training]), (x[is_test], y[is_test])
