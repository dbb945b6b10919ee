"""travel.py: recognises the mode of transport from five minutes of GPS fixes.

The data are the GeoLife GPS Trajectories of Microsoft Research Asia.
bench/results/class_sums.md has their terms.
"""
from pathlib import Path

import numpy as np

from .activity import MEMBERS
from .network import Labels
from .timed_tasks import Matrix, TimedTask, Windows, join

MODES = {"walk": 0, "bike": 1, "bus": 2, "car": 3, "taxi": 3, "subway": 4, "train": 4}
CLASSES = 5
DAY_MS = 86_400_000
WINDOW_S = 300
FIX_INTERVAL_S = 5
FIXES_MIN = 10  # per window
SPEEDS = 0, 1.3, 3.5, 7, 12, 18, 28  # centres of the histogram's bins, in m/s
UNIX_EPOCH_DAY = 25569  # the files count days from 1899-12-30
METRES_PER_DEGREE = 111_195


def read_fixes(person: Path) -> Matrix:
    """Labelled fixes in time order: Unix time, latitude, longitude and class."""
    lines = (person / "labels.txt").read_text().replace("/", "-").splitlines()
    trips = [line.split("\t") for line in lines[1:]]
    days = {time[:10].replace("-", "") for trip in trips for time in trip[:2]}
    fixes = np.vstack([np.empty((0, 3))] + [
        np.loadtxt(path, delimiter=",", skiprows=6, usecols=(4, 0, 1), ndmin=2)
        for path in sorted(person.glob("Trajectory/*.plt")) if path.name[:8] in days])
    times, rows = np.unique(np.rint((fixes[:, 0] - UNIX_EPOCH_DAY) * 86400),
                            return_index=True)
    labels = np.full(len(times), -1)
    for *span, mode in trips:
        first, end = np.searchsorted(times, np.array(span, "M8[s]").astype(float))
        labels[first:end] = MODES.get(mode, -1)
    return np.column_stack([times, fixes[rows, 1:], labels])[labels >= 0]


def drop_copies(people: list[Matrix]) -> list[Matrix]:
    """The dataset files some tracks under several people. The first keeps them."""
    keys = np.concatenate([each[:, 0] + 1j * each[:, 1].round(5) for each in people])
    is_first = np.zeros(len(keys), bool)
    is_first[np.unique(keys, return_index=True)[1]] = True
    masks = np.split(is_first, np.cumsum([len(each) for each in people]))
    return [each[mask] for each, mask in zip(people, masks) if mask.any()]


def describe(fixes: Matrix, times: Labels) -> Matrix:
    """Square roots of a histogram that shares each speed between two bins."""
    north, east = np.diff(fixes[:, 1:3], axis=0).T * METRES_PER_DEGREE
    speeds = np.hypot(north, east * np.cos(np.radians(fixes[0, 1]))) / np.diff(times)
    bins = np.arange(len(SPEEDS))
    shares = np.maximum(0, 1 - abs(np.interp(speeds, SPEEDS, bins)[:, None] - bins))
    return np.asarray(np.sqrt(shares.mean(axis=0)))


def cut_trips(fixes: Matrix) -> Windows | None:
    """Windows on a grid of the clock, of which one mode fills at least half."""
    fixes = fixes[np.unique(fixes[:, 0] // FIX_INTERVAL_S, return_index=True)[1]]
    times, labels = fixes[:, [0, 3]].T.astype(np.int64)
    edges = np.flatnonzero(np.diff(times // WINDOW_S) | np.diff(labels)) + 1
    rows = [(describe(fixes[first:end], times[first:end]), labels[first],
             1000 * times[first], 1000 * times[end - 1])
            for first, end in zip([0, *edges], [*edges, len(times)])
            if end - first >= FIXES_MIN
            and times[end - 1] - times[first] >= WINDOW_S / 2]
    return Windows(*map(np.array, zip(*rows))) if rows else None


def read_travel(directory: Path) -> TimedTask:
    """The people with the most days are members; the others alternate."""
    tracks = drop_copies([read_fixes(path.parent)
                          for path in sorted(directory.glob("Data/*/labels.txt"))])
    people = sorted(filter(None, map(cut_trips, tracks)),
                    key=lambda each: -len(np.unique(each.start // DAY_MS)))
    return TimedTask(CLASSES, people[:MEMBERS], people[MEMBERS::2],
                     join(people[MEMBERS + 1::2]))
