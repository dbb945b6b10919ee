#!/usr/bin/env python3
"""test_frames.py: random pandas frames come back equal from a file.

Usage: test_frames.py [COUNT [SEED]]. One TAP row for each hundred. A failure
names its seed, and `test_frames.py 1 SEED` repeats it.
"""

import os
import sys
import tempfile
import traceback
import warnings

import numpy as np
import pandas as pd
import qres
from frame_checks import identical
from random_frames import make_frame, pick

GROUP_ROWS = {"fast": 1 << 14, "edge": 1 << 14, "best": 1 << 16, None: 1 << 16}
GROUP_CELLS = 1 << 21


def make_case(seed):
    """Every fourth frame ends near the end of a row group; the level sets that."""
    draw = np.random.default_rng(seed)
    level = pick(draw, list(GROUP_ROWS))
    if seed % 4:
        rows = pick(draw, [0, 1, 2, 10, 100, 300])
        return make_frame(draw, rows, int(draw.integers(1, 8))), level
    shift = pick(draw, [-1, 0, 1, 1, 100])
    if seed % 100 == 40:  # the cells of a row group run out before its rows do
        frame = make_frame(draw, GROUP_CELLS // 512 + shift, 4).reset_index(drop=True)
        more = pd.DataFrame(draw.random((len(frame), 512 - 4)) < .01)
        return pd.concat([frame, more], axis=1, ignore_index=True), "fast"
    level = level if seed % 20 == 0 else pick(draw, ["fast", "edge"])
    return make_frame(draw, GROUP_ROWS[level] + shift, int(draw.integers(1, 5))), level


def check(seed, folder):
    frame, level = make_case(seed)
    path = os.path.join(folder, "frame.qres")
    qres.write(path, frame, level=level)
    identical(qres.open(path).to_pandas(), frame)
    if len(frame) < 1000:
        qres.write(path, qres.open(path), level="fast")
        identical(qres.open(path).to_pandas(), frame)


def main():
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 2000
    first = int(sys.argv[2]) if len(sys.argv) > 2 else 0
    warnings.simplefilter("error", qres.Notice)
    warnings.filterwarnings("ignore", ".*not to the first timestamp column")
    failed = 0
    with tempfile.TemporaryDirectory() as folder:
        for begin in range(first, first + count, 100):
            wrong = []
            for seed in range(begin, min(begin + 100, first + count)):
                try:
                    check(seed, folder)
                except Exception:  # each is a failed case
                    wrong.append(seed)
                    print(f"# seed {seed}: "
                          + traceback.format_exc()[-1500:].replace("\n", "\n#   "))
            print(f"{'not ' if wrong else ''}ok {(begin - first) // 100 + 1} - "
                  f"frames of seeds {begin} to {seed}", flush=True)
            failed += len(wrong)
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
