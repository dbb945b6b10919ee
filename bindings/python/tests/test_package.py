#!/usr/bin/env python3
"""test_package.py: the package qres against the command, and what it refuses.

Usage: test_package.py TREE QRES. One TAP row a test.
"""

import os
import pickle
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import traceback
import warnings
from pathlib import Path
from unittest import mock

import numpy as np
import pandas as pd
import qres

TREE, COMMAND = Path(sys.argv[1]).resolve(), sys.argv[2]


def test_modules_are_imported_on_first_use(folder):
    script = ("import sys, qres; qres.logical.Logical, qres.open, qres.write; "
              "assert not {'http.client', 'qres.converting'} & set(sys.modules)")
    subprocess.run([sys.executable, "-c", script], check=True)
    assert set(qres.__all__) <= set(dir(qres)) and not hasattr(qres, "opne")
    for name in qres.__all__:
        assert callable(getattr(qres, name)), name


def test_bytes_of_the_command(folder):
    """An array has the same bytes as the command gives the same .npy file."""
    draw = np.random.default_rng(1)
    for array in (draw.normal(size=5000).cumsum().round(2).astype("f4"),
                  draw.integers(0, 999, (800, 3)).astype("i2"),
                  draw.normal(size=3000)):
        np.save(folder / "x.npy", array)
        subprocess.run([COMMAND, "compress", "-q", "-f", folder / "x.npy",
                        "-o", folder / "x.qres"], check=True)
        assert (folder / "x.qres").read_bytes() == qres.compress(array)


def test_all_arrays_come_back(_):
    for array in (np.arange(24).reshape(2, 3, 4), np.array(3.5),
                  np.zeros((0, 3)), np.array([True, False]),
                  np.array(["2025-01-01", "NaT"], "M8[ns]"),
                  np.array([1 + 2j, 3]), np.arange(9, dtype=">i4"),
                  np.arange(20.).reshape(4, 5).T, np.float16([1, 2])):
        back = qres.decompress_adaptive(qres.compress_adaptive(array))
        assert back.shape == array.shape
        assert back.dtype == array.dtype.newbyteorder("<")
        np.testing.assert_array_equal(back, array)


def test_frozen_files(_):
    """What was released is read as the command reads it."""
    count = 0
    for path in sorted((TREE / "tests/compat/released").glob("*/stored/*.qres")):
        shown = subprocess.run([COMMAND, "cat", path], capture_output=True,
                               check=False)
        if shown.returncode or not shown.stdout:
            continue  # cut or empty on purpose, or needs a prior
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", qres.Notice)
            table = qres.open(path, partial="ragged" in path.name)
            assert table.names and len(table.to_pandas()) == len(table), path
        count += 1
    assert count > 60, f"only {count} files"


def test_many_files_are_one(folder):
    for number in range(3):
        qres.write(folder / f"part{number}.qres",
                   {"a": np.arange(5) + 5 * number, "b": np.arange(5.)})
    for path in (folder, folder / "part*.qres", sorted(folder.glob("*"))):
        table = qres.open(str(path) if isinstance(path, Path) else path)
        assert table["a"].tolist() == list(range(15))
    assert table.read(["a"], rows=slice(4, 11))["a"].tolist() == list(range(4, 11))
    assert len(table.read(rows=slice(3, 3)).to_pandas()) == 0


def test_table_like_a_frame(folder):
    """A table can be chosen from and written as a frame is."""
    frame = pd.DataFrame({
        "n": pd.array([1, None, 3], "Int8"), "t": ["x", None, ""],
        "c": pd.Series(["u", "v", "u"], dtype="category"),
        "d": pd.to_timedelta([1, None, 3], unit="s"), "b": [True, False, True],
        "w": pd.date_range("2025-06-01", periods=3, tz="Europe/Berlin")}
    ).set_index("w")
    path = folder / "a.qres"
    qres.write(path, frame)
    table = qres.open(path)
    assert table.columns == ["w", "n", "t", "c", "d", "b"] and table.shape == (3, 6)
    assert list(table[["t", "n"]].to_pandas()) == ["t", "n"]
    qres.write(path, table)  # in place of itself
    pd.testing.assert_frame_equal(qres.open(path).to_pandas(), frame,
                                  check_freq=False)
    table = qres.open(TREE / "samples/jena.csv")
    qres.write(path, table[["T (degC)", "Date Time"]])
    back = qres.open(path)
    assert back.columns == ["T (degC)", "Date Time"]
    assert back.to_pandas().equals(table[back.names].to_pandas())


def test_pickled(folder):
    """Tables and choices of rows go to other processes, with their options."""
    path = folder / "a.csv"
    path.write_text("when,a\n01/02/2025,1\n02/02/2025,2\n03/02/2025,3\n")
    for source in (path, path.read_bytes()):
        table = qres.open(source, time="when", time_format="%d/%m/%Y")
        unread = pickle.dumps(table)
        rows = table.read(["a"], start="2025-02-02")
        for item, wanted in ((pickle.loads(unread), [1, 2, 3]), (table, [1, 2, 3]),
                             (rows, [2, 3])):
            assert pickle.loads(pickle.dumps(item))["a"].tolist() == wanted


def test_arrow_without_pyarrow(folder):
    polars = __import__("polars")
    frame = polars.DataFrame({"n": [1, None, 2 ** 60 + 1], "t": ["a", None, ""]})
    with mock.patch.dict(sys.modules, {"pyarrow": None}):  # it cannot be imported
        qres.write(folder / "p.qres", frame)
        assert qres.open(folder / "p.qres").to_polars().equals(frame)


def test_arrow_integers(folder):
    """Those beside missing cells are not rounded, on the way in and back."""
    pyarrow = __import__("pyarrow")
    table = pyarrow.table({
        "n": [1, None, 2 ** 60 + 1], "b": [True, None, False],
        "d": pyarrow.array([0, None, 20000], pyarrow.date32())})
    for given in (table, table.to_reader(), table.to_batches()[0]):
        qres.write(folder / "a.qres", given)
        back = qres.open(folder / "a.qres")
        assert back["n"].tolist() == [1, None, 2 ** 60 + 1]
        assert back["b"].tolist() == [True, None, False]
        assert str(back["d"][2])[:10] == "2024-10-04"
        assert back.to_arrow()["n"].to_pylist() == table["n"].to_pylist()


def test_cut_file(folder):
    """Its first rows are read, and nobody takes them for all."""
    path = folder / "a.qres"
    for _ in range(3):
        qres.append(path, {"a": np.arange(1000)})
    whole = path.stat().st_size
    for size, notices in ((whole, 0), (whole * 2 // 3, 1)):
        path.write_bytes(path.read_bytes()[:size])
        with warnings.catch_warnings(record=True) as said:
            warnings.simplefilter("always")
            table = qres.open(path, partial=True)
            rows = len(table.to_pandas())
        assert [one.category for one in said] == [qres.Notice] * notices
        assert rows == 3000 if not notices else 0 < rows < 3000, rows
        assert not notices or "truncated" in str(said[0].message)
    with warnings.catch_warnings(record=True) as said:
        warnings.simplefilter("always")
        for _ in range(2):
            qres.append(path, {"a": [1]})
    assert len(said) == 1 and f"{rows} intact rows" in str(said[0].message)
    assert said[0].filename == __file__
    assert len(qres.open(path)) == rows + 2
    qres.write(path, {"a": np.arange(1000)})
    path.write_bytes(cut := path.read_bytes()[:-3])
    try:
        qres.append(path, {"a": [1]})
    except qres.DataError as error:
        assert "force=True" in str(error), error
    assert path.read_bytes() == cut
    with warnings.catch_warnings(action="ignore"):
        qres.append(path, {"a": [1]}, force=True)
    assert len(qres.open(path)) == 1001


def test_kinds_stay(folder):
    """Cells that would make texts of a column are refused, others not."""
    path, time = folder / "a.qres", np.array(["2025-01-01"], "M8[s]")
    for first, refused, taken in (([1.5], (["x"], time), ([2], [None])),
                                  (time, (["x"], [1]),
                                   (time + np.timedelta64(1, "s"), [None])),
                                  (["x"], ([1], time), (["y"], [None]))):
        qres.write(path, {"a": first})
        for cells in refused:
            try:
                qres.append(path, {"a": cells})
            except qres.UsageError as error:
                assert "column a has" in str(error)
            else:
                raise AssertionError(f"{cells} went to {first}")
        for cells in taken:
            qres.append(path, {"a": cells}, force=cells[0] is None)
        qres.append(path, {"a": []})
        back = qres.open(path)["a"]
        assert len(back) == 1 + len(taken) and back.mask.sum() == 1


def test_bound_of_numpy(folder):
    """A bound that was computed is a NumPy number."""
    values = np.random.default_rng(1).normal(size=1000)
    qres.write(folder / "a.qres", {"a": values, "b": values},
               max_error={"a": np.float64(.05)})
    table = qres.open(folder / "a.qres")
    assert 0 < np.abs(table["a"] - values).max() <= .05
    assert (table["b"] == values).all()


def test_bounds_of_odd_names(folder):
    names = ["a", "x,y", 'p="q"']
    frame = dict.fromkeys(names, np.random.default_rng(1).normal(size=1000))
    for name in names:
        qres.write(folder / "a.qres", frame, max_error={name: .05}, level="fast")
        qres.append(folder / "a.qres", dict(reversed(frame.items())),
                    max_error={name: .05})
        table = qres.open(folder / "a.qres")
        for other in names:
            off = np.abs(table[other].reshape(2, 1000) - frame[other]).max(1)
            assert ((off > 0) & (off <= .05) if other == name else off == 0).all()


def test_errors(folder):
    (folder / "bad.qres").write_bytes(b"\x89QRES\n\x00\x02" + b"x" * 99)
    qres.write(folder / "a.qres", {"a": [1, 2]})
    with qres.open(folder / "a.qres") as closed:
        assert len(closed) == 2
    for kind, python, call in (
            (qres.MissingFileError, FileNotFoundError,
             lambda: qres.open(folder / "none.qres")),
            (qres.ColumnError, KeyError, lambda: qres.open(folder / "a.qres")["b"]),
            (qres.DataError, ValueError,
             lambda: qres.open(folder / "bad.qres").to_pandas()),
            (qres.FileTakenError, FileExistsError,
             lambda: qres.write(folder / "a.qres", {"a": [1]}, replace=False)),
            (qres.UsageError, ValueError,
             lambda: qres.write(folder / "b.qres", {"a": [[1], {}]})),
            (qres.UsageError, ValueError,
             lambda: qres.write(folder / "b.CSV", {"a": [1]})),
            (qres.UsageError, ValueError, lambda: len(closed)),
            (qres.UsageError, ValueError, lambda: closed["a"]),
            (qres.UsageError, ValueError,
             lambda: qres.open(folder / "a.qres", threads=-1)),
            (qres.UsageError, ValueError,
             lambda: qres.open(folder / "a.qres", threads="2")),
            (qres.UsageError, ValueError, lambda: qres.compress([1], level=3)),
            (qres.UsageError, ValueError, lambda: qres.watch(folder / "a.qres")),
            (qres.ColumnError, KeyError, lambda: qres.write(
                folder / "b.qres", {"a": [1.]}, max_error={"b,c": 1})),
            (qres.UsageError, ValueError, lambda: qres.open(sys.stdin)),
            (qres.UsageError, ValueError, lambda: qres.open(None)),
            (qres.MissingFileError, FileNotFoundError, lambda: qres.open([])),
            (qres.UsageError, ValueError,
             lambda: qres.open(folder / "a.qres").read(rows=5)),
            (qres.UsageError, ValueError,
             lambda: qres.open(folder / "a.qres").read(start=pd.NaT))):
        try:
            call()
        except kind as error:
            assert isinstance(error, python) and str(error)
            assert "--" not in str(error), error
        else:
            raise AssertionError(f"{kind.__name__} was not raised")
    assert not list(folder.glob("b.*"))


def test_ctrl_c(folder):
    """The signal comes while C works, and ends it; nothing is left behind."""
    def progress(done, total):
        del done, total
        signal.raise_signal(signal.SIGINT)

    # A job in the background of a shell ignores the signal.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    frame = pd.DataFrame({"a": np.random.default_rng(1).normal(size=200000)})
    try:
        qres.write(folder / "a.qres", frame, progress=progress)
    except KeyboardInterrupt:
        assert list(folder.iterdir()) == []
    else:
        raise AssertionError("it went on")


def test_codec(_):
    codec = __import__("qres.codec").codec.Qres()
    for kind in ("<i4", ">i4", ">f8"):
        array = np.arange(1000).astype(kind)
        out = np.empty_like(array)
        codec.decode(codec.encode(array), out)
        assert (out == array).all(), kind


def test_zarr(folder):
    """Arrays of both formats are found by their names in a new process."""
    zarr = __import__("zarr")
    codecs = {2: __import__("qres.codec").codec.Qres(),
              3: __import__("qres.zarr3").zarr3.Qres(level="best")}
    waves = np.sin(np.arange(30000).reshape(100, 100, 3) / 500) * 1000
    for number, codec in codecs.items():
        for kind in ("f4", ">i2"):
            path = folder / f"{number}{kind[-2:]}.zarr"
            array = waves.astype(kind)
            zarr.create_array(path, data=array, chunks=(50, 100, 3),
                              zarr_format=number, compressors=codec)
            np.save(path.with_suffix(".npy"), array)
            size = sum(f.stat().st_size for f in path.rglob("*") if f.is_file())
            assert size < array.nbytes * .8, (number, kind, size)
    subprocess.run(
        [sys.executable, "-c", "import pathlib, numpy, zarr\n"
         "found = list(pathlib.Path().glob('*.zarr'))\n"
         "assert len(found) == 4\n"
         "for path in found:\n"
         "    array = numpy.load(path.with_suffix('.npy'))\n"
         "    numpy.testing.assert_array_equal(zarr.open_array(path)[:], array)"],
        cwd=folder, check=True)


def test_dask(_):
    subprocess.run([sys.executable, TREE / "examples/python/fleet_with_dask.py",
                    "100"], check=True, stdout=subprocess.DEVNULL)


def main():
    failed = 0
    tests = [item for item in globals().items() if item[0].startswith("test_")]
    for number, (name, test) in enumerate(tests, 1):
        with tempfile.TemporaryDirectory() as folder:
            try:
                test(Path(folder))
                print(f"ok {number} - {name}", flush=True)
            except Exception:  # each is a failed case
                failed += 1
                print("# " + traceback.format_exc()[-3000:].replace("\n", "\n# "))
                print(f"not ok {number} - {name}", flush=True)
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
