#!/usr/bin/env python3
"""train_uplink.py: prints the probability table of spec/uplink.md 3.2.

Usage: train_uplink.py. Requires the datasets of fetch_data.py. The table is
part of the format; this script documents its origin.
"""

import sys
from collections import Counter
from pathlib import Path

import public_data
import uplink_data

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "spec/reference"))
import uplink

ROWS = 4500  # of each dataset, so that none dominates
PSEUDO_COUNT = 150
TAIL = 2  # the exponent of the Lomax distribution that smooths the counts
ESCAPE_MAX = 102  # in the last column, so that an outlier costs few bits per octave
SHIFTS = (-10, -5, 5, 10)  # of the scales, for signals that leave their prior
PLAIN = [112, 224, 64, 64, 64, 64, 96, 96, 96, 96]
# Least-absolute-error fits to the training parts.
PRIORS = {
    "tmote": "2164,22,10,-262,-45 4998,23,13,-186,-50 1,6,10,-666,-417 274,15,2,-113",
    "jena": "223,27,16,541 8290,29,20,369,-42,0,-2626 98596,30,16,475,63 "
    "205,24,21,-258,-149,1,-92",
    "household": "813,28,19,9,-33 52,20,14 24141,25,21,36,-28,0,-217 "
    "34,10,9,-12,5,0,42",
    "airquality": "1063,25,22,227,-85 934,23,20,52,-16,0,1168 198,23,16,400,0,0,8 "
    "435,24,19,102,10,2,-2500",
    "daphnet": "111,21,20,-297,-106 990,20,20 326,22,20,-74,-99",
}


def smooth(row: int, bucket: int) -> float:
    """Returns the probability that a Lomax variable ends in this bucket."""
    if row == uplink.REPEATS:
        return 0.9 if bucket else 0.05
    mean = 2 ** ((row % 9 + 3.5) / 2) / 16
    start = bucket if bucket < 6 else 4 + 2 ** (bucket - 5)
    end = start + 2 ** max(0, bucket - 5)
    spread = (TAIL - 1) * (mean + 0.4)
    return float(1 - ((spread + start) / (spread + end)) ** TAIL)


def estimate(counts: Counter[tuple[int, int, bool]]) -> list[list[int]]:
    def chance(row: int, bucket: int) -> int:
        ends = counts[row, bucket, True] + PSEUDO_COUNT * smooth(row, bucket)
        total = counts[row, bucket, True] + counts[row, bucket, False] + PSEUDO_COUNT
        most = ESCAPE_MAX if bucket == 9 and row != uplink.REPEATS else 255
        return min(most, max(4, round(256 * ends / total)))

    return [[chance(row, b) for b in range(10)] for row in range(uplink.PLAIN)] + [
        PLAIN
    ]


def count(
    name: str, rows: uplink_data.Table, shift: int
) -> Counter[tuple[int, int, bool]]:
    text = "1s" + "".join(f" c={prior}" for prior in PRIORS[name].split())
    sender = uplink.Sender(text, wait=1000)
    for column in sender.schema.columns:
        column.prior[1:3] = [max(0, scale + shift) for scale in column.prior[1:3]]
    counts: Counter[tuple[int, int, bool]] = Counter()
    for index, row in enumerate(rows):
        sender.add(row)
        while index % 50 == 49 and (frame := sender.poll()):
            counts.update(uplink.decode(sender.schema, frame).decisions)
    return counts


def main() -> None:
    datasets = uplink_data.load(public_data.require("data"))
    counts: Counter[tuple[int, int, bool]] = Counter()
    for _ in range(2):
        uplink.TABLE[:] = estimate(counts)
        counts.clear()
        for dataset in datasets:
            rows = dataset.training[-ROWS:]
            counts += count(dataset.name, rows, 0)
            for index, shift in enumerate(SHIFTS):
                part = rows[index * len(rows) // len(SHIFTS) :][: ROWS // 40]
                counts += count(dataset.name, part, shift)
    for index, row in enumerate(estimate(counts)):
        print(f"{index:7}:" + "".join(f"{chance:4}" for chance in row))


if __name__ == "__main__":
    main()
