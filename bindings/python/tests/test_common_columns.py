#!/usr/bin/env python3
"""test_common_columns.py: types, axes and attributes across several writes and files.

Usage: test_common_columns.py TREE QRES. One TAP row a test.
"""

import itertools
import json
import os
import pickle
import subprocess
import sys
import warnings
from decimal import Decimal
from pathlib import Path
from unittest import TestCase

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
import xarray as xr
from frame_checks import any_timestamps, noticed, read, rejected, run_module, same

NOISE = np.random.default_rng(1).random(40000)  # uncached, and with statistics


def hours(count):
    return pd.DataFrame({"time": pd.date_range("2025-06-13", periods=count, freq="h"),
                         "v": np.arange(count) / 2})


def write_parts(*parts):
    for number, part in enumerate(parts):
        qres.write(f"{number}.qres", part, level="quick")
    return [f"{number}.qres" for number in range(len(parts))]


def merged(paths, **options):
    qres.merge(*paths, output="m.qres", replace=True, **options)
    return qres.open("m.qres")


def appended(first, second):
    qres.write("a.qres", first)
    qres.append("a.qres", second)
    return qres.open("a.qres")


def copied(*parts):
    qres.write("c.qres", qres.open(write_parts(*parts)))
    return qres.open("c.qres")


WAYS = (lambda *parts: qres.open(write_parts(*parts)),
        lambda *parts: merged(write_parts(*parts)), appended, copied)


def command(*arguments):
    return subprocess.check_output([sys.argv[2], *arguments], text=True)


def test_row_numbers_are_not_data(directory):
    os.chdir(directory)
    frame = hours(10)
    for later in frame[4:], pa.Table.from_pandas(frame[4:]):
        paths = write_parts(frame[:6], later)
        same(read(paths), pd.concat([frame[:6], frame[4:]], ignore_index=True))
        assert command("cat", *paths).startswith("time,v\n")
        for order in paths, paths[::-1]:
            same(merged(order, unique=True, sort=True).to_pandas(), frame)
    same(appended(frame[:3], frame[7:]).to_pandas(),
         pd.concat([frame[:3], frame[7:]], ignore_index=True))
    same(read(write_parts(frame[2:5], frame[5:])), frame[2:])
    table = frame.assign(site="a")[2:]
    fix = table[3:4].assign(v=9.0)
    found = merged(write_parts(table, fix.reset_index(drop=True)),
                   update=True, key="site")
    same(found.to_pandas(), pd.concat([table[:3], fix, table[4:]]))
    for index in [1750000000, 1750000060], pd.Index([1, 2], name="id"), ["a", "b"]:
        assert len(merged(write_parts(pd.DataFrame({"v": 1}, index)), unique=True)) == 2


def devices(*index, state="on"):
    return pd.DataFrame({"time": pd.Timestamp("2026-01-01"), "state": state}, [*index])


def quiet_warnings(*arguments):
    return subprocess.run([sys.argv[2], *arguments, "-q"], capture_output=True,
                          text=True, check=True).stderr


@any_timestamps()
def test_an_unnamed_index_distinguishes_the_rows_of_a_frame(directory):
    os.chdir(directory)
    frame = devices(1017, 2004, 3099)
    for convert, sort in itertools.product((pd.DataFrame, pa.table), ([], ["--sort"])):
        (path,) = write_parts(convert(devices(1017, 2004, 1017, 3099)))
        for _ in range(2):  # the second time, each row is a row group
            assert not quiet_warnings("merge", path, "--unique", "--group=1", *sort)
            same(read(path), frame)
    qres.write(path, read(path).reset_index(drop=True))
    assert not quiet_warnings("merge", path, "--unique") and len(read(path)) == 1
    for parts in ((frame, frame), (devices(1017), devices(2004, 3099)),
                  (devices(1017, 2004), devices(3099, 1017))):
        appended(*parts)
        for paths in write_parts(*parts), ["a.qres"]:
            same(merged(paths, unique=True).to_pandas(), frame)
    paths = write_parts(frame, devices(2004, state="off"))
    same(merged(paths, update=True, key="index", unique=True).to_pandas(),
         frame.assign(state=["on", "off", "on"]))


@any_timestamps()
def test_a_merge_stores_the_index_for_which_it_keeps_rows(directory):
    os.chdir(directory)
    first = devices(0, state="off").reset_index(drop=True)
    paths = write_parts(first, devices(1017, 2004, 3099))
    assert "dropped" not in quiet_warnings("merge", *paths, "--unique")
    for again in paths[:1], paths:
        quiet_warnings("merge", *again, "--unique")
        assert qres.open(paths[0]).to_arrow()["index"].to_pylist() == [
            None, 1017, 2004, 3099]
    overlap = pd.concat([devices(5, state="off"), devices(1017, 2004)])
    found = merged(write_parts(first, overlap), unique=True)
    assert list(found["state"]) == ["off", "off", "on", "on"]


@any_timestamps()
def test_an_update_overwrites_no_row_of_another_index_value(directory):
    os.chdir(directory)
    frame = devices(3099, 1017, 2004)
    for new, expected in (
            (devices(1017, state="off"), frame.assign(state=["on", "off", "on"])),
            (frame.assign(state=list("abc"))[::-1], frame.assign(state=list("abc"))),
            (devices(7, 1017), pd.concat([frame, devices(7)]))):
        paths = write_parts(frame, new)
        with rejected(directory, "tell them apart"):
            qres.merge(*paths, update=True)
        assert "index" not in quiet_warnings("merge", *paths, "--key", "index")
        same(read(paths[0]), expected)


def test_an_update_replaces_all_copies_of_a_repeated_row(directory):
    os.chdir(directory)
    frame = hours(4).take([0, 1, 2, 2, 3]).reset_index(drop=True)[1:]
    fix = frame[1:2].assign(v=9.0)
    for new, more in ((fix.set_axis([7]), []),
                      (fix.reset_index(drop=True), ["--unique", "--sort"])):
        paths = write_parts(frame, new)
        assert "index" not in quiet_warnings("merge", *paths, "--update", *more)
        same(read(paths[0]), frame.drop(index=3).assign(v=[0.5, 9.0, 1.5]))


@any_timestamps()
def test_an_index_that_is_not_a_range_is_data(directory):
    os.chdir(directory)
    parts = hours(6)[2:], hours(8)[4:].set_axis([1, 2, 6, 7])
    appended(*parts)
    qres.append("a.qres", parts[1])
    for paths in write_parts(*parts), ["a.qres"]:
        assert "index" not in quiet_warnings("merge", *paths, "--unique")
        assert list(read(paths[0]).index) == [2, 3, 4, 5, 1, 2, 6, 7]
    same(merged(write_parts(*parts), update=True).to_pandas(), hours(8)[2:])
    for way in WAYS[:2]:
        for index in [0, 1], [2, 3]:
            found = way(hours(2), hours(4)[2:].set_axis(index)).to_arrow()
            assert found["index"].to_pylist() == [None, None, *index]
    parts = hours(2), hours(4)[2:].set_axis([2, 2004])
    expected = [None, None, 2, 2004]
    for way in WAYS[:2]:
        assert way(*parts).to_arrow()["index"].to_pylist() == expected
    qres.write("a.qres", parts[0])
    with rejected(directory, "reset_index(drop=True)"):
        qres.append("a.qres", parts[1])
    qres.append("a.qres", parts[1], add_columns=True)
    assert qres.open("a.qres").to_arrow()["index"].to_pylist() == expected
    found = merged(write_parts({"state": ["off"]}, devices(7), devices(1750000000)))
    assert found.to_arrow()["index"].to_pylist() == [None, 7, 1750000000]


def test_dicts_and_iterators_keep_an_index_that_is_data(directory):
    os.chdir(directory)
    frame = hours(4)
    for wrap in (dict, lambda one: iter([one[:1], one[:0], one[1:]]),
                 lambda one: iter([dict(one)])):
        same(appended(wrap(frame[:2]), wrap(frame[2:])).to_pandas(), frame)
        for store in qres.write, qres.append:
            for index, kept in (range(7, 11), range(4)), [[9, 1, 2, 2004]] * 2:
                os.remove("a.qres")
                store("a.qres", wrap(frame.set_axis(index)))
                same(read("a.qres"), frame.set_axis(kept))
    with rejected(directory, "earlier frames have none"):
        qres.write("a.qres", iter([frame, frame.set_axis([9, 1, 2, 2004])]))
    write_parts(iter([frame, frame]), {"id": frame.index[2:], "v": frame.v[2:]})


def levels(values):
    return pd.DataFrame({"c": pd.Categorical(list(values), list(values), True)})


def test_ordered_categories_fit_all_files(directory):
    os.chdir(directory)
    for way, convert in itertools.product(WAYS, (pd.DataFrame, pa.table)):
        for order in ["lo", "mid", "hi"], [3, 1, 2]:
            table = way(convert(levels(order[::2])), convert(levels(order)))
            found = table.to_pandas().c
            assert list(found.cat.categories) == order and found.max() == order[2]
            assert list(found) == order[::2] + order
            assert table.to_arrow()["c"].chunk(0).dictionary.to_pylist() == order
        for other in "ba", "bac", "ac":
            with noticed("do not determine one order"):
                found = way(levels("ab"), levels(other)).to_pandas().c
            assert "".join(found) == "ab" + other
            assert "abc".startswith("".join(found.cat.categories))
    for way in WAYS:
        table = way(*(pl.DataFrame({"c": [*one]}, {"c": pl.Enum([*one])})
                      for one in ("za", "zma")))
        assert qres.scan_polars(table).collect().dtypes == [pl.Enum([*"zma"])]
    with noticed("do not determine one order"):
        qres.write("a.qres", map(levels, ("za", "zma")))
    bins = pd.interval_range(0, 3)
    for way in WAYS[:2]:
        with noticed("do not determine one order"):
            found = way(levels(bins[::2]), levels(bins)).to_pandas().c
        assert list(map(str, found)) == list(map(str, [*bins[::2], *bins]))


def test_a_merge_has_the_values_of_the_dataset(directory):
    os.chdir(directory)
    numbers = [np.array([True]), np.int8([-7]), np.uint8([200]), np.int32([1 << 30]),
               np.float16([0.5]), np.float32([2049.25]), [Decimal("1.5")], [0.125]]
    pairs = [pair for group in (
        numbers, [np.array([1], f"m8[{unit}]") for unit in ("s", "ms", "ns")],
        [np.array([1], f"M8[{unit}]") for unit in ("D", "s", "ns")])
        for pair in itertools.permutations(group, 2)]
    paths = write_parts(*({f"c{i}": one for i, one in enumerate(part)}
                          | dict(hours(1)) for part in zip(*pairs)))
    for table in qres.open(paths), merged(paths):
        for found, pair in zip(table.to_numpy().values(), pairs):
            assert (found == np.concatenate(pair)).all(), (found, pair)
    dates = hours(1).astype({"time": "date32[pyarrow]"})
    found = merged(write_parts(dates, hours(2)[1:])).to_pandas()
    assert list(found.time) == list(hours(2).time)


def test_names_that_differ_in_case(directory):
    os.chdir(directory)
    texts = {"a": "n,Temp\n1,1.5\n", "b": "temp,n\n2.5,2\n", "d": "N,TEMP\n4,5.5\n",
             "c": "n,Temp,temp\n3,3.5,4.5\n"}
    for name, text in texts.items():
        Path(f"{name}.csv").write_text(text)
        qres.write(f"{name}-typed.qres", qres.open(f"{name}.csv"))
    for suffix in ".csv", "-typed.qres":
        for names in "abc", "cab":
            paths = [name + suffix for name in names]
            with warnings.catch_warnings():
                warnings.filterwarnings("ignore", ".*(resembles|no longer restores)")
                same(merged(paths).to_pandas(), read(paths))
        with warnings.catch_warnings(record=True, action="always") as caught:
            found = merged([name + suffix for name in "abd"]).to_pandas()
        assert any("only in case" in str(one.message) for one in caught)
        same(found, pd.DataFrame({"n": [1, 2, 4], "Temp": [1.5, 2.5, 5.5]}))


def test_floats_and_text_refine_decimals(directory):
    os.chdir(directory)
    first = pd.DataFrame({"n": 1, "d": [Decimal("1.5")]})
    texts = ["123456789.1", "0.000000001"]
    expected = [Decimal("1.5"), *map(Decimal, texts)]
    for way, convert in itertools.product(WAYS[1:3], (dict, pa.table)):
        table = way(first, convert({"d": list(map(float, texts))}))
        assert list(table["d"]) == expected
    paths = [*write_parts(first), "b.csv"]
    for text in "1.25", "1,25", "123456789012.345678", "123456789012,345678":
        Path("b.csv").write_text(f"n;d\n2;{text}\n")
        with noticed("not their text"):
            assert merged(paths)["d"][1] == Decimal(text.replace(",", "."))
    Path("b.csv").write_text("n,d\n2,1.500000000000000001\n")
    with rejected(directory, "cannot hold"):
        merged(paths)
    qres.write("a.qres", {"d": [Decimal(10 ** 12)]})
    with rejected(directory, "cannot hold"):
        qres.append("a.qres", pa.table({"d": [1e-9]}))


def test_xarray_round_trip(directory):
    os.chdir(directory)
    data = xr.Dataset(
        {"t": (("time", "site"), np.arange(8.0).reshape(4, 2),
               {"units": "K", "valid_range": np.float32([0, 400])}),
         "rain": ("time", np.arange(4), {"units": "mm"})},
        {"time": ("time", hours(4).time.to_numpy(), {"axis": "T"}), "site": ["z", "a"],
         "lat": ("site", [50.5, 48.0], {"units": "degrees_north"}), "height": 2},
        {"title": 'a "test"; 100%'})
    parts = data.isel(time=[0, 1]), data.isel(time=[2, 3])
    for way in WAYS:
        table = way(*parts)
        xr.testing.assert_identical(table.to_xarray(), data)
        assert table.fields[2].unit == "K"
        assert len(table.read(start="2025-06-13 01:00")) == 6
    qres.convert(write_parts(data)[0], "p.parquet")
    qres.convert("p.parquet", "p.qres")
    xr.testing.assert_identical(qres.open("p.qres").to_xarray(), data)
    qres.write("a.qres", data.t)
    xr.testing.assert_identical(qres.open("a.qres").to_xarray().t, data.t)
    with rejected(directory, "has the unit K"):
        qres.append("a.qres", data.t.assign_attrs(units="degC"))
    with noticed("except their units"):
        qres.write("a.qres", iter(parts))
    found = qres.open("a.qres").to_xarray().t
    assert found.variable.equals(data.t.variable) and found.units == "K"
    with rejected(directory, "at least one dimension"):
        qres.write("a.qres", data.mean())


def test_series_keep_their_axis(directory):
    os.chdir(directory)
    frame = hours(3).set_index("time")
    array = frame.v.to_xarray()
    for source in frame.v, {"v": frame.v}, {"v": array}, iter([dict(frame)]):
        same(read(write_parts(source)), frame)
    for source in dict(hours(3)), array, {"time": frame.index, "v": frame.v}:
        same(read(write_parts(source)), hours(3))
    for source in array.to_dataset().data_vars, {"v": array.swap_dims(time="n")}:
        same(read(write_parts(source)), frame)
    for source in {"time": frame.v}, {"v": pd.Series([1.5], [1750000000])}:
        same(read(write_parts(source)), pd.DataFrame(source))
    with rejected(directory, "another index"):
        qres.write("a.qres", {"a": frame.v[:2], "b": frame.v[1:]})


def test_series_are_not_appended_without_their_index(directory):
    os.chdir(directory)
    series = hours(3).set_index("time").v
    for one in (series, series.rename_axis(None), series.rename_axis("v"),
                series.to_xarray(), pd.concat({"a": series})):
        for rows in {"v": one}, iter([{"v": one}] * 2):
            qres.write("a.qres", {"v": [9.0]})
            with rejected(directory, "column"):
                qres.append("a.qres", rows)
    with rejected(directory, "time"):
        qres.append("a.qres", series.to_frame())
    qres.append("a.qres", {"v": series}, add_columns=True)
    assert list(read("a.qres").time[-3:]) == list(series.index)
    same(appended({"v": series[:1]}, {"v": series[1:]}).to_pandas(), series.to_frame())
    same(appended(hours(1), {"v": series[1:]}).to_pandas(), hours(3))


def test_unusual_output_names(directory):
    os.chdir(directory)
    with noticed("extension does not match"):
        qres.write("a.zst", hours(2))
    with noticed("extension does not match"):
        qres.merge("a.zst", output="a.h5", replace=True)
    same(read("a.h5"), hours(2))


def test_attrs(directory):
    os.chdir(directory)
    first, second = hours(4)[:2], hours(4)[2:]
    second.attrs = {"site": "Mühle]", 7: {"at": pd.Timestamp("2025"), 1: (2, [None])}}
    for way in WAYS:
        for first.attrs in {}, {"site": "Mühle]", "gain": np.float32(0.1)}:
            assert way(first, second).to_pandas().attrs == first.attrs | second.attrs
        first.attrs = {"site": "other"}
        with noticed("different attrs"):
            assert way(first, second).to_pandas().attrs == second.attrs | first.attrs
    qres.convert(write_parts(first)[0], "p.parquet")
    qres.convert("p.parquet", "p.qres")
    assert pd.read_parquet("p.parquet").attrs == read("p.qres").attrs == first.attrs
    first.attrs["call"] = len
    with noticed("'call'"):
        assert read(write_parts(first)).attrs == {"site": "other"}


def test_merges_unite_the_attrs_of_arrow_tables(directory):
    os.chdir(directory)
    frames = [pd.DataFrame({"v": [1.5]}) for _ in range(3)]
    shared = {"site": "Mühle; 5%", "deep": {"a": [1, {}, {"b": None}], "c": 0.5}}
    for number, frame in enumerate(frames):
        frame.attrs = shared | {f"k{number}": number}
    expected = shared | {"k0": 0, "k1": 1, "k2": 2}
    tables = list(map(pa.table, frames))
    for parts in (tables, [frames[0], *tables[1:]], [tables[0], *frames[1:]],
                  [pl.DataFrame({"v": [1.5]}), *tables]):
        assert merged(write_parts(*parts)).to_pandas().attrs == expected
        qres.convert("m.qres", "m.parquet", replace=True)
        assert pd.read_parquet("m.parquet").attrs == expected
    frames[1].attrs["site"] = "other"
    with noticed("different attrs"):
        merged(write_parts(tables[0], pa.table(frames[1])))


def test_a_rewritten_file_is_not_mixed_with_its_statistics(directory):
    os.chdir(directory)
    paths = write_parts({"v": NOISE, "w": NOISE[::-1]}, {"v": [1.0, 2.0]})
    Path("t.csv").write_text("v\n1.5\n2.5\n")
    for path in paths[0], "t.csv":
        table = qres.open([path] + [paths[1]] * 20,
                          memory_max=1 << (16 if path == "t.csv" else 26))
        expected, rows = table["v"].tolist(), pickle.dumps(table.read())
        if path == "t.csv":
            Path(path).write_text("v\n1.5\n2.5\n3.5\n")
        else:
            qres.append(path, {"v": [3.0]})
        assert table["v"].tolist() == pickle.loads(rows)["v"].tolist() == expected
        if path == "t.csv":
            Path(path).write_text("v\n1.5\n9.5\n")
        else:
            write_parts({"v": NOISE + 1, "w": NOISE[::-1]})
        with TestCase().assertRaisesRegex(Exception, "the file has changed"):
            qres.scan_polars(table).collect()
        with rejected(directory, "the file has changed"):
            pickle.loads(rows)["v"]


def test_an_open_directory_keeps_its_version_or_fails(directory):
    os.chdir(directory)
    frame = hours(len(NOISE) + 2).assign(v=[*NOISE, 5, 6], s="a")
    (other,) = write_parts(frame[:1])
    for is_text in True, False:
        if is_text:
            frame[:-2].to_csv("a.csv", index=False)
            command("compress", "-q", "a.csv", "--level", "quick")
        else:
            qres.write("a.qres", frame[:-2], level="quick")
        table = qres.open(["a.qres"] + [other] * 8)
        expected = table.to_arrow()
        with warnings.catch_warnings(action="ignore"):
            qres.append("a.qres", frame[-2:])
            assert table.to_arrow().equals(expected)
            for row in range(2):
                qres.merge("a.qres", frame[row:row + 1].assign(v=9.0), update=True)
                assert table.to_arrow().equals(expected)
            qres.merge("a.qres", keep_previous=False)
        with rejected(directory, "has changed"):
            table["v"]


@any_timestamps()
def test_an_open_directory_outlasts_an_append_and_a_kept_repack(directory):
    os.chdir(directory)
    falling = hours(len(NOISE))[::-1].reset_index(drop=True).assign(v=NOISE)
    for frame in falling[["v"]], falling[["v"]].assign(w=1):
        path, other = write_parts(frame, frame[:1])
        table = qres.open([path] + [other] * 8)
        expected = table.to_pandas()
        qres.append(path, frame[:2].assign(v=5.0))
        command("merge", "-q", path, "--group", "30000", "--keep-previous")
        same(table.to_pandas(), expected)
        found = qres.scan_polars(table).filter(pl.col("v") > 0.9).collect()
        assert found["v"].to_list() == list(expected.v[expected.v > 0.9])
        qres.merge(path, keep_previous=False)
        with rejected(directory, "has changed"):
            table["v"]


def test_repacking_keeps_empty_categories(directory):
    os.chdir(directory)
    frame = pl.DataFrame({"c": [None, None]}, {"c": pl.Categorical})
    assert merged(write_parts(frame)).to_polars().dtypes == [pl.Categorical]


def bounds(path):
    (report,) = json.loads(command("info", "--json", path))
    return [one["bound"] for one in report["columns"][:len(qres.open(path).names)]]


def test_copies_keep_the_error_bound(directory):
    os.chdir(directory)
    frame = pd.DataFrame({"a": 1.5, "v": np.sin(np.arange(300))})
    frame.to_csv("t.csv", index=False)
    command("compress", "-q", "t.csv", "--max-error", "v=0.125")
    qres.write("l.qres", frame, max_error={"v": 0.125})
    for source in "l.qres", "t.qres", [*write_parts(frame), "l.qres"]:
        qres.write("c.qres", qres.open(source))
        same(read("c.qres"), read(source))
        assert bounds("c.qres") == [0, 0.125]
    qres.write("c.qres", qres.open("l.qres"), max_error={"v": 0.5})
    assert bounds("c.qres") == [0, 0.625]
    appended(frame.assign(a=Decimal(1)), qres.open("l.qres").read("v"))
    qres.append("a.qres", pa.table({"a": [0.25]}))
    assert bounds("a.qres") == [0, 0.125]
    qres.convert("l.qres", "v.qres", columns=["v"])
    assert bounds("v.qres") == [0.125]
    command("compress", "-qf", "t.csv")
    qres.append("t.qres", qres.open("v.qres"))
    assert bounds("t.qres") == [0, 0.125]


def test_text_beside_a_lossy_typed_copy_is_refused(directory):
    frame = hours(300).assign(v=NOISE[:300])
    frame.to_csv(directory / "a.csv", index=False)
    qres.write(directory / "b.qres", frame, max_error=0.125)
    with rejected(directory, "first rows too"):
        qres.open(directory)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
