#!/usr/bin/env python3
"""test_pandas_strings.py: strings through Arrow buffers, against strings as objects.

Usage: test_pandas_strings.py TREE QRES. One TAP row per test.
"""

import gc
import sys
from unittest import mock

import numpy as np
import pandas as pd
import pyarrow as pa
import qres
from frame_checks import run_module
from pandas.testing import assert_frame_equal

RNG = np.random.default_rng(85)
DTYPES = (object, "str", "string[python]", "string[pyarrow]",
          pd.ArrowDtype(pa.string()), pd.ArrowDtype(pa.large_string()))


def make_strings(rows, dtype):
    pools = (["", "a", "a\0", "seven77", "eight888"], [""], ["é", "温度", "x" * 70],
             ["y" * size for size in range(40)], [f"{i / 8:.3f}" for i in range(99)],
             [f"2025-06-01 10:{i // 60:02}:{i % 60:02}" for i in range(3600)],
             [f"{i}.5 kWh" for i in range(-50, 50)], [*map(str, range(300)), "007"])
    columns = {}
    for i, pool in enumerate(pools):
        codes = RNG.integers(len(pool), size=rows).repeat(RNG.integers(1, 4))[:rows]
        values = np.array(pool, object)[codes]
        values[RNG.random(rows) < RNG.choice([0, 0, .1, .9, 1])] = (
            None, np.nan, pd.NA)[i % 3]
        columns[f"c{i}"] = pd.Series(values, dtype=object).astype(dtype)
    return pd.DataFrame(columns)


def check_reading(source, **selection):
    found = qres.open(source).read(**selection).to_pandas()
    with mock.patch("qres.tables.arrow_string_dtype", return_value=None):
        assert_frame_equal(found, qres.open(source).read(**selection).to_pandas())
    return found


def check(folder, frame, level="quick"):
    paths = [folder / "arrow.qres", folder / "objects.qres"]
    qres.write(paths[0], frame, level=level)
    with mock.patch("qres.frames.pack_strings", return_value=None):
        qres.write(paths[1], frame, level=level)
    assert paths[0].read_bytes() == paths[1].read_bytes()
    assert_frame_equal(check_reading(paths[0]), frame)
    return paths[0]


def test_every_string_type(folder):
    for dtype in DTYPES:
        for rows, level in (0, None), (1, None), (9, "best"), (500, "quick"), (
                1100, None):
            frame = make_strings(rows + 3, dtype)[3:].reset_index(drop=True)
            check(folder, frame, level)
        path = check(folder, pd.concat([frame[5:], frame[:77]], ignore_index=True))
        assert_frame_equal(check_reading(path, rows=slice(3, 200)),
                           frame[8:205].reset_index(drop=True))


def test_several_batches_and_files(folder):
    path = check(folder, make_strings(66000, "string[pyarrow]").iloc[:, [0, 5]])
    qres.write(folder / "more.qres", make_strings(50, "string[pyarrow]"))
    check_reading([path, folder / "more.qres"], rows=slice(65000, None))


def test_nulls_that_have_text(folder):
    full = pa.array(["abc", "de", "", "fghi"] * 6, pa.large_string())
    array = pa.Array.from_buffers(
        full.type, 24, [pa.py_buffer(b"\x5a\xc3\x3e"), *full.buffers()[1:]])
    check(folder, pd.DataFrame({"a": pd.arrays.ArrowExtensionArray(array)}))
    qres.write(folder / "table.qres", pa.table({"a": array}))
    assert qres.open(folder / "table.qres")["a"].tolist() == array.to_pylist()


def test_strings_that_arrow_cannot_hold(folder):
    frame = pd.DataFrame({"a": ["\udcc3", "\udca9"], "b": [b"x", None]}, dtype=object)
    check(folder, frame)
    qres.write(folder / "list.qres", {"a": frame["a"].tolist()})
    assert check_reading(folder / "list.qres")["a"].tolist() == frame["a"].tolist()


def test_frame_owns_its_memory(folder):
    frame = make_strings(9000, "string[pyarrow]").iloc[:, :3].assign(n=range(9000))
    path = check(folder, frame)
    found = qres.open(path).to_pandas()
    gc.collect()
    other = qres.open(path).to_pandas()
    other.loc[:, "n"] = 0
    assert_frame_equal(found, frame)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
