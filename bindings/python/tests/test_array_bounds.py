#!/usr/bin/env python3
"""test_array_bounds.py: max_error bounds the values of arrays, chunks and columns.

Usage: test_array_bounds.py TREE QRES. One TAP row a test.
"""

import sys
import warnings

import numcodecs
import numpy as np
import qres
import zarr
from frame_checks import run_module
from qres.codec import Qres

RNG = np.random.default_rng(34)
WALK = RNG.normal(size=4000).cumsum()


def worst(found, wanted):
    wide = "c16" if wanted.dtype.kind == "c" else "f8"
    return np.abs(found.astype(wide) - wanted.astype(wide)).max()


def test_numbers(_):
    for dtype in ("f2", ">f2", "f4", ">f4", "f8", "c8", ">c16", "i1", ">i4", "u8"):
        kind = np.dtype(dtype).kind
        array = (WALK + 1j * WALK[::-1] if kind == "c" else
                 abs(WALK) % 127 if kind in "iu" else WALK).astype(dtype)
        for bound in (0.05, 1, 2):
            packed = qres.compress(array, max_error=bound)
            assert worst(qres.decompress(packed), array) <= bound, (dtype, bound)
        assert len(packed) < len(qres.compress(array)), dtype


def test_every_float16(_):
    array = RNG.permutation(1 << 16).astype("u2").view("f2")
    finite = np.isfinite(array)
    for bound in (1e-9, 0.001, 2, 100, 1e6):
        found = qres.decompress(qres.compress(array, max_error=bound))
        assert worst(found[finite], array[finite]) <= bound
        assert found[~finite].tobytes() == array[~finite].tobytes()


def test_exact_types(_):
    counts = RNG.integers(0, 9, 4000).cumsum()
    for array in (WALK % 2 < 1, counts.astype("M8[s]"), counts.astype("m8[ms]")):
        found = qres.decompress(qres.compress(array, max_error=3))
        assert found.tobytes() == array.tobytes(), array.dtype


def test_invalid_bounds(_):
    for bound in (-1, np.nan, np.inf, "much"):
        try:
            qres.compress(np.array([True]), max_error=bound)
        except qres.UsageError:
            continue
        raise AssertionError(f"accepted max_error={bound}")


def test_records_and_bytes(_):
    records = np.zeros(4000, [("a", "f4"), ("b", "i2")])
    records["a"], records["b"] = WALK, WALK
    codec = Qres(max_error=1)
    for buffer in (records, WALK.tobytes(), numcodecs.Shuffle(8).encode(WALK)):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            assert codec.decode(codec.encode(buffer)).tobytes() == bytes(buffer)
        assert [each.category for each in caught] == [qres.Notice]


def test_zarr_filters(folder):
    """With one codec for all arrays, and after an array is opened again."""
    array = (WALK * 100).round()
    codec = Qres(max_error=1)
    filters = (None, [numcodecs.Delta("f8")], [numcodecs.Shuffle(8)],
               [numcodecs.FixedScaleOffset(0, 0.5, "f8", "i4")],
               [numcodecs.BitRound(40)], [numcodecs.Zlib()])
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", qres.Notice)
        for number, chain in enumerate(filters):
            path = folder / f"{number}.zarr"
            data = array * 2 if chain else WALK
            stored = zarr.create_array(path, data=data, zarr_format=2,
                                       filters=chain, compressors=codec)
            error = worst(stored[:], data)
            assert error <= 1 and (error > 0) == (chain is None), (chain, error)
            stored = zarr.open_array(path)
            stored[:] = data[::-1]
            error = worst(stored[:], data[::-1])
            assert error <= 1 and (error > 0) == (chain is None), (chain, error)


def test_table_columns(folder):
    columns = {"decimal": WALK.round(2), "single": (WALK + 900).round(2).astype("f4"),
               'a "noisy" one': (WALK + 70000).astype("f4"),
               "small": (127 - abs(WALK) % 9).astype("i1")}
    for bound in (0.05, 0.01, 0.5, 2):
        qres.write(folder / "a.qres", columns, max_error=bound)
        qres.append(folder / "a.qres", dict(reversed(columns.items())),
                    max_error=bound)
        frame = qres.open(folder / "a.qres").to_pandas()
        for name, values in columns.items():
            assert frame[name].dtype == values.dtype, (name, bound)
            assert worst(frame[name].to_numpy(), np.tile(values, 2)) <= bound, (
                name, bound)


def test_missing_value_codes(folder):
    for dtype, code in (("f8", -9999), ("f4", -999.9), ("i4", 32767), ("i4", -999),
                        ("f2", -999)):
        array = (WALK * 5).round(2).astype(dtype)
        array[7::50] = code
        for bound in (3.3, 8):
            qres.write(folder / "a.qres", {"temp": array}, max_error=bound)
            for found in (qres.decompress(qres.compress(array, max_error=bound)),
                          qres.open(folder / "a.qres")["temp"]):
                assert (found[7::50] == array[7]).all(), (dtype, bound, found[7])
                assert 0 < worst(found, array) <= bound, (dtype, bound)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
