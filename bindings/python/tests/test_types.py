#!/usr/bin/env python3
"""test_types.py: the logical schema that frames get, and the edges of their types.

Usage: test_types.py TREE QRES. One TAP row a test.
"""

import datetime
import decimal
import importlib.metadata
import pickle
import sys
import warnings

import numpy as np
import pandas as pd
import pyarrow as pa
import qres
from frame_checks import identical, noticed, posix_only, read, rejected, run_module
from qres import writing

DAY, NOON = datetime.date(2025, 6, 1), datetime.time(12, 0, 0, 5)


def typed_frame():
    stamps = pd.date_range("2025-06-01", periods=2, tz="Europe/Berlin", unit="ms")
    return pd.DataFrame({
        "on": [True, False], "small": np.int16([1, -2]), "half": np.float16([.1, 2]),
        "took": np.array([1, "NaT"], "m8[s]"), "at": stamps, "day": [DAY, None],
        "clock": [NOON, None], "raw": [b"\0\xff", None],
        "price": [decimal.Decimal("1.25"), None],
        "level": pd.Categorical(["hi", None], ["lo", "mid", "hi"], True)})


def test_schema(directory):
    qres.write(directory / "a.qres", typed_frame())
    table = qres.open(directory / "a.qres")
    assert [(one.logical.type, str(one.dtype)) for one in table.fields] == [
        ("boolean", "bool"), ("plain", "int16"), ("float16", "float16"),
        ("duration", "timedelta64[s]"), ("plain", "datetime64[ms]"),
        ("date", "datetime64[D]"), ("clock", "timedelta64[us]"), ("binary", "object"),
        ("decimal", "object"), ("plain", "object")]
    assert table.fields[4].zone == "Europe/Berlin"
    assert table.fields[9].categories.tolist() == ["lo", "mid", "hi"]
    assert [array.dtype for array in table.to_numpy().values()] == [
        one.dtype for one in table.fields]
    identical(table.to_pandas(), typed_frame())


def test_file_without_a_note(directory):
    """As C writes it: the schema alone determines the types."""
    path, frame = directory / "a.qres", typed_frame()
    columns, _ = writing.columns_of(frame)
    calls = writing.Calls("test")
    writing.push(path, calls, writing.Plan(calls, columns), columns, 2, calls.options())
    expected = frame.astype({"day": "M8[s]"})
    identical(read(path), expected)
    qres.append(path, frame, force=True)
    identical(read(path), pd.concat([expected, expected], ignore_index=True))


def test_nan_and_na(directory):
    path = directory / "a.qres"
    values, mask = np.array([np.nan, 0, 1]), np.array([False, True, False])
    for column in (pd.arrays.FloatingArray(values, mask),
                   pd.arrays.ArrowExtensionArray(pa.array(values, mask=mask)),
                   np.ma.MaskedArray(values, mask)):
        qres.write(path, {"a": column})
        qres.append(path, {"a": column})
        found = qres.open(path)["a"]
        assert found.mask.tolist() == mask.tolist() * 2 and np.isnan(found[3])
    frame = pd.DataFrame({"a": [np.nan, None, 1.5]}, dtype=object)
    qres.write(path, frame)
    identical(read(path), frame)


def test_indexes(directory):
    path = directory / "a.qres"
    office = pd.offsets.CustomBusinessDay(holidays=["2025-01-02"])
    for index in (pd.RangeIndex(5, 8), pd.RangeIndex(9, 0, -3, name="n"),
                  pd.Index([0, 1, 2]), pd.date_range("2025", periods=3, freq=office),
                  pd.period_range("2025", periods=3, freq="Q"),
                  pd.MultiIndex.from_product([range(3), ["x"]]),
                  pd.MultiIndex.from_arrays([[1, None, 2]])):
        for frame in (pd.DataFrame({"v": [1, 2, 3]}, index), pd.DataFrame(index=index)):
            qres.write(path, frame)
            identical(read(path), frame)
    qres.write(path, pd.DataFrame())
    identical(read(path), pd.DataFrame())


def test_categories(directory):
    path = directory / "a.qres"
    frame = pd.DataFrame({"bin": pd.cut([.1, np.nan, .9], [0, .25, .5, 1])})
    qres.write(path, frame)
    qres.append(path, frame)
    identical(read(path), pd.concat([frame, frame], ignore_index=True))
    with rejected(directory, "column bin has no category"):
        qres.append(path, {"bin": pd.cut([5], [4, 6])})
    frame = pd.DataFrame({"c": pd.Categorical.from_codes([1, 0], ["a\0b", "a\0c"])})
    qres.write(path, frame)
    identical(read(path), frame)
    many = [f"{i:0999}" for i in range(17000)]
    frame = pd.DataFrame({"c": pd.Categorical.from_codes([7, 3], many)})
    with noticed("categories exceed"):
        qres.write(path, frame)
    identical(read(path), frame.assign(c=frame["c"].cat.remove_unused_categories()))


def test_subclass_and_arrow_labels(directory):
    labels = pd.Index(["a"], pd.ArrowDtype(pa.string()))
    qres.write(directory / "a.qres", type("Sub", (pd.DataFrame,), {})([1], [5], labels))
    identical(read(directory / "a.qres"), pd.DataFrame([1], [5], labels))


def test_periods_of_another_length(directory):
    qres.write(directory / "a.qres", {"a": pd.period_range("2025", "2025", freq="M")})
    with rejected(directory, "column a has the type period[M]"):
        qres.append(directory / "a.qres", {"a": pd.period_range("2025", "2025")})


def test_unsupported_types(directory):
    utc = datetime.datetime(2025, 1, 1, tzinfo=datetime.UTC)
    wide = [np.longdouble([1, 2])] * (np.longdouble().itemsize > 8)  # 8 on Windows
    for cells in ([1j, 2], [[1], [2, 3]], [{}, {}], [1, "x"], [b"x", "x"], [DAY, utc],
                  [utc, utc.replace(tzinfo=None)], [utc.timetz()] * 2,
                  [decimal.Decimal("1e30")] * 2, [decimal.Decimal("1e-19")] * 2,
                  [decimal.Decimal("inf")] * 2, pd.interval_range(0, 2),
                  pd.arrays.SparseArray([0, 1]), np.array([1, 10 ** 15], "M8[s]"),
                  pd.Categorical([frozenset(), frozenset([1])]), *wide,
                  pd.arrays.ArrowExtensionArray(pa.array([[1], []]))):
        with rejected(directory, "column odd:"):
            qres.write(directory / "a.qres", pd.DataFrame({"v": 1, "odd": cells}))


def test_frames_own_their_values(directory):
    qres.write(directory / "a.qres", pd.DataFrame(np.zeros((2, 200))))
    for names in (["0"], None):
        rows = qres.open(directory / "a.qres").read(names)
        for _ in range(2):
            frame = rows.to_pandas()
            frame.iloc[0, 0] = 1
            assert rows["0"][0] == 0
        with warnings.catch_warnings():
            warnings.simplefilter("error")  # of fragmentation
            frame["new"] = 1


def test_default_level(directory):
    frame = {"a": np.random.default_rng(1).normal(size=3000).cumsum().round(2)}
    files = {}
    for level in (None, "standard", "fast"):
        qres.write(directory / "a.qres", frame, level=level)
        files[level] = (directory / "a.qres").read_bytes()
    assert files[None] == files["standard"] != files["fast"]


def test_masked_arrays(directory):
    values = np.random.default_rng(1).normal(0, 50, 1200)
    mask = np.arange(1200) % 7 == 0
    values[1] = np.nan
    for array in (values, values.reshape(-1, 3), values.reshape(2, -1).T, values * 1j,
                  values.astype("f2").reshape(2, 3, -1), values > 0,
                  np.arange(1200, dtype=">i2"), np.arange(1200).astype("M8[s]")):
        given = np.ma.MaskedArray(array, mask.reshape(array.shape))
        for bound in (None, .5):
            found = qres.decompress(qres.compress(given, max_error=bound, level="fast"))
            assert found.dtype == array.dtype.newbyteorder("<")
            assert np.array_equal(found.mask, given.mask)
            if bound and array.dtype.kind in "fci":
                assert np.allclose(found.compressed(), given.compressed(), 0, .5, True)
            else:
                np.testing.assert_array_equal(found.compressed(), given.compressed())
    assert qres.decompress(qres.compress(np.ma.masked_all(()))).mask
    qres.write(directory / "a.qres", {"a": [1]})
    with rejected(directory, "not an array"):
        qres.decompress((directory / "a.qres").read_bytes())


@posix_only("RLIMIT_NOFILE")
def test_more_files_than_descriptors(directory):
    qres.write(directory / "0000.qres", {"n": [0]})
    for number in range(1, 1100):
        if number % 50:
            (directory / f"{number:04}.qres").write_bytes(
                (directory / "0000.qres").read_bytes())
        else:
            (directory / f"{number:04}.csv").write_text("n\n0\n")
    import resource

    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (256, limits[1]))
    try:
        for path in (directory / "*", sorted(directory.iterdir())):
            table = qres.open(path)
            assert table["n"].tolist() == [0] * 1100
        assert len(pickle.loads(pickle.dumps(table)).to_arrow()) == 1100
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    qres.append(directory / "1099.qres", {"n": [1]})
    assert table["n"].tolist() == [0] * 1100
    # The files beyond a small cache are opened again for each read.
    table = qres.open(directory / "*.qres", memory_max=1 << 24)
    for data, words in ({"n": ["x"]}, "has changed"), ({"m": [0]}, "other columns"):
        qres.write(directory / "1001.qres", data)
        with rejected(directory, words):
            table["n"]


def test_empty_file(directory):
    (directory / "a.csv").touch()
    assert qres.open(directory / "a.csv").to_pandas().shape == (0, 0)


def test_version(_):
    assert qres.__version__ == importlib.metadata.version("qres")


if __name__ == "__main__":
    sys.exit(run_module(globals()))
