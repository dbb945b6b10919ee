#!/usr/bin/env python3
"""test_boundaries.py: seeded frames whose sizes straddle every structural boundary.

Usage: test_boundaries.py [--seeds COUNT [FIRST]]. Without --seeds, each boundary is
tested once. Every frame is written, appended to, split into files and read in parts.
A page holds one column of a row group, so both end at the same rows.
"""

import functools
import sys

import numpy as np
import pandas as pd
import qres
from frame_checks import read, run, same
from random_frames import KINDS

GROUP, LARGE_GROUP = 1 << 14, 1 << 16  # rows; the latter is also a batch of `write`
GROUP_CELLS = 1 << 21
TEXT_BYTES = 1 << 24  # of a row group, and of what the appender encodes at once
GROUP_ROWS = {"fast": GROUP, "edge": GROUP, "best": LARGE_GROUP, "archive": LARGE_GROUP,
              "standard": LARGE_GROUP}


def lookalikes(draw, rows):
    """Columns that the text alone would give another type."""
    step = np.arange(rows)
    days = pd.date_range("2001", periods=1000).strftime("%Y%m%d").astype(int)
    return [pd.Series(step % 50 + 1200).astype(str),
            pd.Series(np.ones(rows)),
            pd.Series(step + 1_500_000_000),
            pd.Series(days[step % 1000]),
            pd.Series(np.full(rows, 1e20)),
            pd.Series(step % 3).astype("category"),
            pd.Series((step * 86400 - 2 * 10 ** 10).astype("M8[s]")),
            pd.Series(step.astype("m8[s]"))][draw.integers(8)]


def make_frame(draw, rows, edge):
    """Some columns are null on one side of the edge."""
    columns = [KINDS[draw.integers(len(KINDS))](draw, rows) for _ in range(3)]
    columns += [lookalikes(draw, rows) for _ in range(2)]
    for i, column in enumerate(columns):
        can_be_null = not isinstance(column.dtype, np.dtype) or (
            column.dtype.kind in "fmM")
        # pandas cannot mask an Arrow dictionary that has no entries.
        if can_be_null and draw.random() < .4 and column.notna().any():
            columns[i] = column.mask((np.arange(rows) < edge) == (draw.random() < .7))
    frame = pd.concat(columns, axis=1)
    frame.columns = draw.permutation(["a", "b", "version", "id", "1"]).tolist()
    zone = [None, "UTC", "Europe/Berlin", "-03:00"][draw.integers(4)]
    frame.index = pd.date_range("2025-03-20", periods=rows, freq="min", tz=zone,
                                unit=str(draw.choice(["s", "ms", "ns"])), name="time")
    return frame


def check_parts(draw, table, frame, edge):
    same(table.to_pandas(), frame)
    near = [max(edge + int(shift), 0) for shift in draw.integers(-2, 3, 2)]
    for first, end in ((0, near[0]), (near[1], None), (max(edge - 1, 0), edge + 1)):
        names = list(draw.permutation(frame.columns.to_numpy(object))[:2])
        part = table.read(["time", *names], rows=slice(first, end))
        expected = frame.iloc[first:end][names]
        same(part.to_pandas(), expected)
        assert part.to_arrow().num_rows == len(expected)
    first, end = max(min(edge, len(frame)) - 3, 0), min(edge + 3, len(frame) - 1)
    same(table.read(start=frame.index[first], stop=frame.index[end]).to_pandas(),
         frame.iloc[first:end])


def check_frame(draw, frame, edge, level, directory):
    path = directory / "whole.qres"
    qres.write(path, frame, level=level)
    check_parts(draw, qres.open(path), frame, edge)
    cut = int(draw.choice([0, 1, edge - 1, edge, len(frame) - 1]))
    qres.write(path, frame.iloc[:cut], level=level)
    qres.append(path, frame.iloc[cut:, ::-1])
    check_parts(draw, qres.open(path), frame, cut)
    for number, part in enumerate((frame.iloc[:cut], frame.iloc[cut:])):
        qres.write(directory / f"part{number}.qres", part, level="fast")
    check_parts(draw, qres.open(directory / "part*.qres"), frame, cut)


def check_rows(seed, level, edge, shift, directory):
    draw = np.random.default_rng([seed, edge, shift + 1, len(level)])
    check_frame(draw, make_frame(draw, edge + shift, edge), edge, level, directory)


def check_wide(seed, directory):
    """The cells of a row group run out before its rows do."""
    draw = np.random.default_rng(seed)
    width = 1024
    edge = GROUP_CELLS // width
    frame = make_frame(draw, edge + 1, edge)
    more = pd.DataFrame(draw.random((edge + 1, width - 6)) < .01, frame.index)
    frame = pd.concat([frame, more.add_prefix("switch")], axis=1)
    qres.write(directory / "a.qres", frame, level="fast")
    check_parts(draw, qres.open(directory / "a.qres"), frame, edge)


def check_long(seed, width, directory):
    """The text passes 16 MiB, and its cells look like headers and separators."""
    draw = np.random.default_rng(seed)
    words = np.array(["s", "a;b;c", "\x01", "", 'two\n"lines"', "x" * 2000], object)
    rows = TEXT_BYTES // 2000 + 70000
    is_long = np.arange(rows) < rows - 69900
    cells = words[np.where(is_long, 5, draw.integers(0, 5, rows))]
    frame = pd.DataFrame(dict.fromkeys(["s", "t"][:width], "t"), range(rows))
    frame["s"] = pd.Series(cells, dtype="str")
    qres.write(directory / "a.qres", frame, level="fast")
    same(read(directory / "a.qres"), frame)


def cases(seed, is_sweep):
    sizes = [(level, edge, 1) for level, edge in GROUP_ROWS.items()]
    sizes += [("fast", GROUP, -1), ("fast", GROUP, 0), ("fast", 8, 1), ("edge", 256, 1)]
    if is_sweep:
        more = ((LARGE_GROUP, -1), (LARGE_GROUP, 0), (2 * GROUP, 1))
        sizes += [(level, *size) for level in GROUP_ROWS for size in more]
    for level, edge, shift in sizes:
        yield (f"seed {seed}: {edge + shift} rows at level {level}",
               functools.partial(check_rows, seed, level, edge, shift))
    yield f"seed {seed}: wide", functools.partial(check_wide, seed)
    for width in (1, 2) if is_sweep else (1,):
        yield (f"seed {seed}: long text in {width} columns",
               functools.partial(check_long, seed, width))


def main():
    is_sweep = sys.argv[1:2] == ["--seeds"]
    count, first = [*map(int, sys.argv[2:]), 0][:2] if is_sweep else (1, 0)
    return run(case for seed in range(first, first + count)
               for case in cases(seed, is_sweep))


if __name__ == "__main__":
    sys.exit(main())
