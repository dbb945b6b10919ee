"""nab_score.py: the scoring rules of the Numenta Anomaly Benchmark (NAB).

Lavin and Ahmad, "Evaluating Real-time Anomaly Detection Algorithms", 2015. The first
alarm in a labelled window earns more the earlier it is. A missed window has a cost, and
so has each alarm outside the windows, which is lower just after a window.
"""

import csv
import json
import math
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

# Costs of a false alarm and of a miss: standard, low false positives, low negatives.
PROFILES = ((0.11, 1), (0.22, 1), (0.11, 2))


@dataclass(frozen=True)
class Series:
    path: Path
    values: list[float]
    windows: list[range]


@dataclass
class Tally:
    windows: int = 0
    found: int = 0
    false_alarms: int = 0
    reward: float = 0
    penalty: float = 0

    def add(self, series: Series, alarms: Sequence[int]) -> None:
        probation = min(len(series.values) * 15 // 100, 750)
        rewards: dict[range, float] = {}
        for row in sorted(row for row in alarms if row >= probation):
            begun = [window for window in series.windows if window.start <= row]
            if begun and row in begun[-1]:
                position = (row - begun[-1].stop) / len(begun[-1])
                rewards.setdefault(begun[-1], weight(position) / weight(-1))
                continue
            self.false_alarms += 1
            self.penalty -= weight(
                (row - begun[-1][-1]) / (len(begun[-1]) - 1) if begun else math.inf
            )
        self.windows += len(series.windows)
        self.found += len(rewards)
        self.reward += sum(rewards.values())

    def scores(self) -> list[float]:
        """For each profile, from 0 (no alarms) to 100 (perfect)."""
        return [
            100
            * (self.reward + miss * self.found - false * self.penalty)
            / ((1 + miss) * self.windows)
            for false, miss in PROFILES
        ]


def weight(position: float) -> float:
    """`position` is measured from the end of a window, in window lengths."""
    return -1 if position > 3 else -math.tanh(2.5 * position)


def load(root: Path) -> list[Series]:
    """The series of a copy of numenta/NAB, sorted by path."""
    labels = json.loads((root / "labels/combined_windows.json").read_text())
    corpus = []
    for name, spans in sorted(labels.items()):
        path = root / "data" / name
        times, values = zip(*csv.reader(path.read_text().splitlines()[1:]))
        windows = [
            range(times.index(first[:19]), times.index(last[:19]) + 1)
            for first, last in spans
        ]
        corpus.append(Series(path, list(map(float, values)), windows))
    return corpus


def windowed_gaussian(values: Sequence[float]) -> list[int]:
    """The alarms of NAB's baseline of that name, at its published threshold of 1.

    It fits a normal distribution to the last 6,400 values; a full window advances 100
    rows at a time. NAB's result files round its scores to 12 digits.
    """
    alarms = []
    mean = squares = 0.0
    for row in range(1, len(values)):
        if row <= 6400:  # Welford's update
            step = values[row - 1] - mean
            mean += step / row
            squares += step * (values[row - 1] - mean)
        elif row % 100 == 0:
            mean = math.fsum(values[row - 6400 : row]) / 6400
            squares = math.fsum((x - mean) ** 2 for x in values[row - 6400 : row])
        deviation = math.sqrt(squares / min(row, 6400)) or 1e-6
        tail = math.erfc(abs(values[row] - mean) / deviation / math.sqrt(2)) / 2
        if round(1 - tail, 12) >= 1:
            alarms.append(row)
    return alarms
