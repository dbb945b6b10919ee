"""timed_tasks.py: labelled windows with times, for private class sums.

bench/results/class_sums.md has the sources and terms of the datasets.
"""
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from . import activity
from .activity import MEMBERS
from .network import Labels

GESTURES = 7

Matrix = NDArray[np.float64]


class Windows(NamedTuple):
    """One row per window. Its first and last reading have times in milliseconds."""

    features: Matrix
    labels: Labels
    start: Labels
    end: Labels

    def select(self, rows: NDArray[Any]) -> "Windows":
        return Windows(*(column[rows] for column in self))

    def with_timestamps(self) -> tuple[NDArray[Any], ...]:
        """The first four arguments of class_sums."""
        return (self.features, self.labels, self.start.astype("M8[ms]"),
                self.end.astype("M8[ms]"))


@dataclass(frozen=True, eq=False)
class TimedTask:
    """No person is in more than one of the three sets."""

    classes: int
    members: list[Windows]
    public: list[Windows]  # for whitening; their labels serve for validation
    test: Windows

    def deal(self, seed: int, held: int = 3) -> list[Windows]:
        """Leaves each member `held` random classes."""
        rng = np.random.default_rng(seed)
        return [each.select(np.isin(each.labels, rng.permutation(self.classes)[:held]))
                for each in self.members]

    def whiten(self, power: float = 0.5) -> "TimedTask":
        """Decorrelates with public statistics, adds a constant and scales to 1."""
        public = join(self.public).features
        variances, axes = np.linalg.eigh(np.corrcoef(public.T))
        axes *= np.sign(axes[0])  # the same with every LAPACK
        matrix = axes / (variances + 0.05)**power / public.std(axis=0)[:, None]

        def convert(windows: Windows) -> Windows:
            rows = unit((windows.features - public.mean(axis=0)) @ matrix)
            return windows._replace(features=unit(np.c_[rows, np.full(len(rows), 0.3)]))

        return TimedTask(self.classes, list(map(convert, self.members)),
                         list(map(convert, self.public)), convert(self.test))


def unit(rows: Matrix) -> Matrix:
    return np.asarray(rows / np.linalg.norm(rows, axis=-1, keepdims=True))


def join(parts: Iterable[Windows]) -> Windows:
    return Windows(*map(np.concatenate, zip(*parts)))


def cut(samples: NDArray[Any], first: int, end: int,
        size: int) -> tuple[Matrix, Labels]:
    """Windows that start at multiples of half their size, and their starts."""
    stride = size // 2
    starts = np.arange(first + -first % stride, end - size + 1, stride)
    return samples[starts[:, None] + np.arange(size)].astype(np.float64), starts


def split_activity(people: list[Windows]) -> TimedTask:
    first_test = activity.LAST_VALIDATION_PERSON
    return TimedTask(activity.CLASSES, people[:MEMBERS], people[MEMBERS:first_test],
                     join(people[first_test:]))


def read_activity(directory: Path) -> TimedTask:
    """Windows of 2.56 s: three mean accelerations and six log deviations."""
    sample_ms, run_ms = 20, 6_144_000  # every run starts on a block boundary
    parts: dict[int, list[Windows]] = {}
    for run, (person, samples, spans) in enumerate(activity.read_runs(directory)):
        for label, first, end in spans:
            windows, starts = cut(samples, first, end, activity.WINDOW)
            features = np.hstack([windows[:, :, :3].mean(axis=1),
                                  np.log(windows.std(axis=1) + 0.01)])
            start = run * run_ms + starts * sample_ms
            parts.setdefault(person, []).append(Windows(
                features, np.full(len(start), label), start,
                start + (activity.WINDOW - 1) * sample_ms))
    return split_activity([join(parts[person]) for person in sorted(parts)])


def read_spectra(directory: Path) -> TimedTask:
    """The 204 features of activity.py, for baselines. All times are 0."""
    _, labels, people = activity.read_windows(directory)
    features = np.c_[activity.read_inputs(directory, False), np.ones(len(labels))]
    windows = Windows(features, labels, 0 * labels, 0 * labels)
    return split_activity([windows.select(people == i) for i in np.unique(people)])


def read_gesturer(directory: Path) -> Windows:
    """Windows of 0.5 s: eight log deviations. Each file holds a gesture of 5 s."""
    sample_ms, file_ms, size = 5, 5000, 100
    parts = []
    for index, path in enumerate(sorted(directory.glob("*/classe_*.dat"))):
        samples = np.fromfile(path, "<i2").reshape(-1, 8)[:file_ms // sample_ms] / 128
        windows, starts = cut(samples, 0, len(samples), size)
        start = index * file_ms + starts * sample_ms
        levels = np.log(windows.std(axis=1) + 0.01)
        # The electrodes form a ring, whose angle differs between people.
        levels += (np.roll(levels, 1, axis=1) + np.roll(levels, -1, axis=1)) / 4
        label = int(path.stem.removeprefix("classe_")) % GESTURES
        parts.append(Windows(levels, np.full(len(start), label),
                             start, start + (size - 1) * sample_ms))
    return join(parts)


def read_gestures(directory: Path) -> TimedTask:
    members, others = (
        [read_gesturer(path) for path in sorted((directory / name).glob("*ale*"))]
        for name in ("EvaluationDataset", "PreTrainingDataset"))
    return TimedTask(GESTURES, members[:MEMBERS], others[::2], join(others[1::2]))
