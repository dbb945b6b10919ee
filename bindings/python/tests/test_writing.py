#!/usr/bin/env python3
"""test_writing.py: write and append keep every value and name, or fail cleanly.

Usage: test_writing.py TREE QRES. One TAP row a test.
"""

import datetime
import decimal
import itertools
import shutil
import subprocess
import sys
import warnings
from pathlib import Path

import dateutil.tz
import numpy as np
import pandas as pd
import polars as pl
import pyarrow
import qres
from frame_checks import any_timestamps, read, rejected, run_module, same

TEXT_ROW_MAX, ROW_MAX = 1 << 20, 1 << 24


def round_trip(directory, frame):
    """Also appends it, with the columns in reverse where names tell them apart."""
    path = directory / "a.qres"
    qres.write(path, frame, level="fast")
    same(read(path), frame)
    qres.append(path, frame.iloc[:, ::-1] if frame.columns.is_unique else frame)
    same(read(path), pd.concat([frame, frame],
                               ignore_index=isinstance(frame.index, pd.RangeIndex)))
    return qres.open(path)


def frozen_frame():
    """What release 0.3 wrote to frozen/two-row-groups-0.3.qres."""
    step = np.arange(16385)
    return pd.DataFrame(
        {"id": "1200", "on": step % 1000 == 0, "v": 1.0, "f": np.float32(.1),
         "took": (step // 4096).astype("m8[s]"),
         "plain": (step // 4096).astype("M8[ms]")},
        pd.date_range("2025-03-25", periods=len(step), freq="min", unit="us",
                      tz="Europe/Berlin", name="#when"))


def test_file_of_release_0_3(directory):
    path, frame = directory / "a.qres", frozen_frame()
    shutil.copyfile(Path(__file__).parent / "frozen/two-row-groups-0.3.qres", path)
    same(read(path), frame)
    qres.append(path, frame.iloc[:3], force=True)
    same(read(path), pd.concat([frame, frame.iloc[:3]]))
    qres.write(directory / "b.qres", qres.open(path), level="fast")
    same(read(directory / "b.qres"), read(path))


def test_append_to_file_of_release_0_3(directory):
    """A text table: the package converts the values."""
    path, row = directory / "a.qres", frozen_frame().iloc[-1:]
    shutil.copyfile(Path(__file__).parent / "frozen/two-row-groups-0.3.qres", path)
    for name, cell in (("took", np.timedelta64(1500, "ms")), ("took", 1), ("on", 2),
                       ("f", .1), ("v", 2 ** 53 + 1), ("v", decimal.Decimal(1))):
        with rejected(directory, f"column {name} "):
            qres.append(path, row.assign(**{name: cell}))
    qres.append(path, row.astype({"took": "m8[ns]", "id": "category", "on": int}),
                force=True)
    same(read(path).iloc[-2:], pd.concat([row, row]))


# ---- names and cells --------------------------------------------------------

def test_names(directory):
    for name in ("#a", "## a", "#", "\ufeffa", " a ", "a\nb", "a\r", "a\0", 'a""b', '"',
                 "", "1", "1.5", "NA", "a;b;c", "a\tb", "\x1b", "é" * 600, "x" * 70000):
        for frame in (pd.DataFrame({name: [1, 2]}),
                      pd.DataFrame({name: [1, 2], "a": [3, 4], "ab": [5, 6]})):
            table = round_trip(directory, frame)
            assert table.names == list(frame), name[:20]
            assert table[name].tolist() == [1, 2, 1, 2]
            assert table.to_arrow().column_names == table.names
            assert table.to_polars().columns == table.names
            assert "\0" in name or pyarrow.table(table).column_names == table.names


def test_many_long_names(directory):
    names = [f"plant/north/line-7/{'é' * 8}/{i:04}" for i in range(2000)]
    frame = pd.DataFrame(np.arange(4000).reshape(2, -1) / 7, columns=names)
    table = round_trip(directory, frame)
    assert table.names == names and table[names[-1]][0] == 1999 / 7
    qres.write(directory / "b.qres", table, level="fast")
    assert qres.open(directory / "b.qres").names == names
    with rejected(directory, "columns 4096: expected 1 to 4095"):
        qres.write(directory / "c.qres", pd.DataFrame(np.zeros((1, 4096))))


def test_labels(directory):
    pairs = pd.MultiIndex.from_product([["a"], [1, 2, 3]], names=["site", "n"])
    for labels in (["a", "a", "a_2"], [7, "7", 1.5], [None, None, ""], pairs,
                   pd.Index(["a\udcb0", "b", "c"], object),
                   pd.Index(["a", "b", "c"], name="sensor"),
                   pd.date_range("2025", periods=3, tz="Europe/Berlin"),
                   [datetime.date(2025, 1, day) for day in (1, 2, 3)]):
        round_trip(directory, pd.DataFrame([[1, 2, 3]], columns=labels))
    frame = pd.DataFrame([[1, 2, 3]], [9], ["a", "a", "a_2"])
    assert round_trip(directory, frame)["a_2"].tolist() == [3, 3]


def test_large_cells(directory):
    for row, width in itertools.product((0, 2), (1, 2)):
        frame = pd.DataFrame({"s": ["y"] * 3, "v": [1, 2, 3]}).iloc[:, :width]
        frame.loc[row, "s"] = "x" * (1 << 16)
        round_trip(directory, frame)
    round_trip(directory, pd.DataFrame({"s": ['x"' * 600000, "x\0"], "v": [1, 2]}))
    round_trip(directory, pd.DataFrame({"s": ['a,"b"\n' * 20000, "y"], "v": [1, 2]}))


def compress_csv(directory, text):
    """The path of a text table."""
    (directory / "a.csv").write_text(text)
    subprocess.run([sys.argv[2], "compress", "-q", "-f", directory / "a.csv",
                    "-o", directory / "a.qres"], check=True)
    return directory / "a.qres"


def test_unstorable_cells(directory):
    path = compress_csv(directory, "s,t,v\n" + "x,y,1\n" * 9)
    for s, t, words in (("x" * TEXT_ROW_MAX, "y", "exceeds"), ("x\0", "y", "NUL"),
                        ("x" * 600000, "y" * 600000, "exceeds"),
                        ('"' * 600000, "y", "exceeds")):
        with rejected(directory, words):
            qres.append(path, {"s": ["x", s], "t": ["y", t], "v": [1, 2]})
    qres.write(path, {"s": ["x"], "t": ["y"]})
    for s, t, words in (("x" * ROW_MAX, "y", "row 2"), ("\ud800", "y", "surrogates"),
                        ("x" * (ROW_MAX // 2), "y" * (ROW_MAX // 2), "row 2"),
                        ("\udcc3\udca9", "y", "surrogates")):
        frame = {"s": ["x", s], "t": ["y", t]}
        for call, target in ((qres.write, directory / "b.qres"), (qres.write, path),
                             (qres.append, path)):
            with rejected(directory, words):
                call(target, frame)
    for cells in ([2 ** 60 + 1, .5], [2 ** 63 + 1, -1], [2 ** 70]):
        with rejected(directory, "column a"):
            qres.write(path, {"a": cells})
    round_trip(directory, pd.DataFrame({"a": [pd.Timestamp.min, pd.Timestamp.max]}))


def test_failed_long_append(directory):
    """The bad cell comes after more text than the appender holds back."""
    path = compress_csv(directory, "s,v\n" + "x,1\n" * 9)
    with rejected(directory, "row 70001"):
        qres.append(path, {"s": ["x" * 300] * 70000 + ["\0"], "v": np.arange(70001)})
    qres.write(path, {"s": ["x"]})
    for call in (qres.write, qres.append):
        with rejected(directory, "row 70001"):
            call(path, {"s": ["x"] * 70000 + ["x" * ROW_MAX]})


@any_timestamps()
def test_rows_that_look_like_something_else(directory):
    rows = [["a", "b"], ["b", "a"], ["degC", "%"], [None, None], ["", ""], ["#", "x"],
            ["1;2;3", "4\t5"], ["\x01", "\x1b\t"], ["\ufeff", "\r"], ["\r\n", '"'],
            ['{"k": 1}', "1 2 3"], ["2025-01-01", "1"]]
    for width, first in itertools.product((1, 2), range(len(rows))):
        for chosen in (rows[first:] + rows[:first], [rows[first]] * 3):
            frame = pd.DataFrame(chosen, columns=["a", "b"], dtype="str")
            round_trip(directory, frame.iloc[:, :width])
    round_trip(directory, pd.DataFrame({"a": [np.nan] * 3}))
    round_trip(directory, pd.DataFrame({"a": ["\udcb0"]}, dtype=object))


def test_append_to_a_compressed_csv(directory):
    """Rows that equal the header row are data."""
    path = compress_csv(directory, "name;city\n" + "Ann;Rome\nBob;Oslo\n" * 9)
    qres.append(path, {"name": ["name", "city", "x y"], "city": ["city", "name", "z"]})
    assert qres.open(path)["name"][18:].tolist() == ["name", "city", "x y"]


@any_timestamps()
def test_types(directory):
    stamps = pd.date_range("2025-06-01", periods=3, tz="UTC")
    round_trip(directory, pd.DataFrame({
        "ordered": pd.Categorical(["lo", None, "hi"], ["lo", "mid", "hi"], True),
        "codes": pd.Categorical([1, None, 1]), "flags": pd.Categorical([True] * 3),
        "none": pd.Categorical([None] * 3, ["x"]), "days": pd.Categorical(stamps),
        "f": np.array([7.038531e-26, 3e38, -0.], "f4"),
        "half": np.float16([1, .1, 6e4]),
        "ends": [-2 ** 63, 0, 2 ** 63 - 1], "u": np.uint64([0, 1, 2 ** 64 - 1])}))
    path = directory / "a.qres"
    for zone in (datetime.timezone(datetime.timedelta(hours=2), "CEST"),
                 dateutil.tz.gettz("Europe/Berlin"), dateutil.tz.tzoffset("X", -60)):
        local = pd.Series(stamps.tz_convert(zone))
        qres.write(path, {"t": local})
        assert list(map(str, read(path)["t"])) == list(map(str, local))
    for unit in ("m8[D]", "m8[M]", "M8[M]", ">m8[s]"):
        values = np.arange(3).astype(unit)
        qres.write(path, {"a": values})
        assert qres.open(path)["a"].dtype == values.dtype.newbyteorder("=")
        assert (qres.open(path)["a"] == values).all()
    frame = pd.DataFrame({"v": [1, 2, 3]}, stamps)
    qres.write(path, frame)
    assert read(path).index.freq == "D"


def test_rows_are_selected_by_timestamps(directory):
    """Not by a lookalike; also if the first row group has no timestamp."""
    index, step = pd.date_range("2025", periods=18000, freq="min"), np.arange(18000)
    for frame in (pd.DataFrame({"time": step + 1_500_000_000}, index),
                  pd.DataFrame({"v": step, "t": index.where(step >= 17000)})):
        qres.write(directory / "a.qres", frame, level="fast")
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", qres.Notice)  # rows without a timestamp
            assert len(qres.open(directory / "a.qres").read(start=index[-7])) == 7


def test_arrow_values(directory):
    frame = pl.DataFrame({"f": pl.Series([.1, None], dtype=pl.Float32),
                          "d": [datetime.timedelta(seconds=1), None],
                          "u": pl.Series([2 ** 64 - 1, None], dtype=pl.UInt64)})
    qres.write(directory / "a.qres", frame)
    table = qres.open(directory / "a.qres")
    assert table.to_polars().equals(frame)
    assert table.to_arrow().to_pylist() == frame.to_dicts()


# ---- append -----------------------------------------------------------------

@any_timestamps()
def test_append_units(directory):
    path = directory / "a.qres"
    for kind, old, new in itertools.product("mM", *[("s", "ms", "ns")] * 2):
        first, second = (np.array([1, "NaT"], f"{kind}8[s]").astype(f"{kind}8[{unit}]")
                         for unit in (old, new))
        qres.write(path, {"a": first})
        qres.append(path, {"a": second})
        same(read(path), pd.DataFrame({"a": np.tile(first, 2)}))
    years = np.array(["2025", "1500"], "M8[s]")  # the second exceeds nanoseconds
    qres.write(path, {"a": years[:1]})
    qres.append(path, {"a": years[1:]})
    same(read(path), pd.DataFrame({"a": years}))


def test_append_zones(directory):
    path = directory / "a.qres"
    naive = pd.DataFrame({"t": pd.date_range("2025-06-01", periods=2)})
    berlin = pd.DataFrame({"t": naive["t"].dt.tz_localize("Europe/Berlin")})
    for old, new in ((naive, berlin), (berlin, naive)):
        qres.write(path, old)
        with rejected(directory, "tz_localize"):
            qres.append(path, new)
    qres.write(path, berlin)
    qres.append(path, {"t": berlin["t"].dt.tz_convert("+05:30")}, force=True)
    same(read(path), pd.concat([berlin, berlin], ignore_index=True))


def test_append_keeps_values(directory):
    path = directory / "a.qres"
    for old, new in ((np.int8([1]), [300]), ([1], [2.5]), ([1], [2., np.nan]),
                     ([.5], np.float32([.1])), (np.float32([.1]), [.5]),
                     (np.uint64([2 ** 64 - 1]), [3]), ([True], [0]),
                     (np.float32([1]), [.1, 1e300]), ([-1], np.uint64([2 ** 63])),
                     (pd.Series(np.int8([1]), dtype="category"), [300]),
                     (np.array([1], "m8[D]"), np.array([1], "m8[h]")),
                     (np.array([1], "m8[M]"), np.array([3], "m8[M]")),
                     (np.array([1], "M8[s]"), np.array([1], "M8[ms]")),
                     (pd.Series(["b"], dtype="category"), ["a"])):
        qres.write(path, {"a": old})
        qres.append(path, {"a": new})
        given = [*np.asarray(old).tolist(), *np.asarray(new).tolist()]
        expected = [None if value != value else value for value in given]
        found = qres.open(path)["a"]
        found = found.astype("M8[us]") if found.dtype.kind == "M" else found
        assert found.tolist() == expected, (found, expected)


def test_append_rejects_values(directory):
    path = directory / "a.qres"
    seconds, far = np.array([1], "m8[s]"), np.array(["1500"], "M8[s]")
    for old, new in ((seconds, np.array([1500], "m8[ms]")), (seconds, [1]),
                     (np.array([1], "m8[ns]"), np.array([10 ** 12], "m8[s]")),
                     ([1], seconds), ([True], [2]), ([.5], [2 ** 53 + 1]),
                     ([.5], [2 ** 63 - 1]), ([2 ** 53 + 1], [.5]),
                     (np.uint64([2 ** 64 - 1]), [-1]),
                     (np.uint64([2 ** 64 - 1]), ["x"]),
                     ([-1], np.uint64([2 ** 63 + 1])), (np.float16([1]), [.1]),
                     (far, np.array([1], "M8[ns]")), (np.array([1], "M8[ns]"), far)):
        qres.write(path, {"a": old})
        with rejected(directory, "column a has"):
            qres.append(path, {"a": new})


def test_append_continues_row_numbers(directory):
    frame = pd.DataFrame({"a": range(10), "b": "x"})
    qres.write(directory / "a.qres", frame.iloc[:4])
    qres.append(directory / "a.qres", frame.iloc[4:])
    same(read(directory / "a.qres"), frame)


# ---- error bounds -----------------------------------------------------------

@any_timestamps()
def test_bounds_leave_other_types_exact(directory):
    draw, path = np.random.default_rng(1), directory / "a.qres"
    noise = draw.integers(0, 1000, 3000)
    frame = pd.DataFrame({
        "on": noise % 2 == 0, "maybe": pd.Series(noise > 500, dtype="boolean"),
        "code": pd.Categorical(noise % 7), "gain": pd.Categorical(noise % 9 / 4),
        "digits": noise.astype(str), "took": noise.astype("m8[ms]"),
        "at": noise.astype("M8[s]"), "n": noise, "x": noise / 8,
        "v": draw.normal(0, 100, 3000),
    }).set_index(["n", "x"])
    for bound in (5, "5", dict.fromkeys([*frame, "n", "x"], 5)):
        qres.write(path, frame, max_error=bound)
        qres.append(path, frame.astype({"on": int, "code": int}), max_error=bound)
        qres.write(directory / "b.qres", qres.open(path), max_error=bound)
        found, expected = read(path), pd.concat([frame, frame])
        assert 0 < np.abs(found["v"].to_numpy() - expected["v"].to_numpy()).max() <= 5
        for one in (found, read(directory / "b.qres")):
            same(one.drop(columns="v"), expected.drop(columns="v"))


def test_bounds_hold_in_float64(directory):
    draw, path = np.random.default_rng(2), directory / "a.qres"
    unit = draw.random(2000)
    frame = pd.DataFrame({
        **{f"f{size}-{top}": ((unit * 2 - 1) * top).astype(f"f{size}")
           for size in (2, 4) for top in (1, 100, 20000, 65500)},
        "large": (unit * 1e7).astype("f4"), "tenths": (unit * 99).round(1).astype("f4"),
        "u1": (unit * 256).astype("u1"), "i1": (unit * 256 - 128).astype("i1"),
        "i2": (unit * 999).astype("i2"), "i8": (unit * 1e6).astype("i8") + 2 ** 60})
    for bound in (.05, .3, 2, 100, 700):
        qres.write(path, frame, max_error=bound, level="fast")
        qres.append(path, frame, max_error=bound)
        found = read(path)
        assert found.dtypes.equals(frame.dtypes), found.dtypes
        errors = (found.astype("f8") - np.tile(frame.astype("f8"), (2, 1))).abs().max()
        assert (errors <= bound).all(), (bound, errors)
        assert errors["f4-100"] > 0 and errors["f2-100"] > 0


def test_bounds_of_numeric_names(directory):
    values = np.random.default_rng(3).normal(size=1000)
    frame = pd.DataFrame(dict.fromkeys(["#1", "0", "00002", "x" * 2000], values))
    for name in frame:
        qres.write(directory / "a.qres", frame, max_error={name: .5})
        changed = (read(directory / "a.qres") != frame).any()
        assert list(frame.columns[changed]) == [name]


if __name__ == "__main__":
    sys.exit(run_module(globals()))
