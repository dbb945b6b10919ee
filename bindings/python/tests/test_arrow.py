"""test_arrow.py: pyarrow and polars: sources, appends, selections and errors.

Usage: test_arrow.py. Prints TAP.
"""

import datetime
import decimal
import shutil
import subprocess
import sys
from pathlib import Path
from unittest import mock

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
import qres.casting
from frame_checks import noticed, rejected, run_module, same
from polars.testing import assert_frame_equal

HERE = Path(__file__).resolve().parent
STORED = HERE.parents[2] / "tests/compat/released/0.3/stored/python"
DAY = datetime.date(2025, 6, 1)


def written(path, *frames, **options):
    qres.write(path, frames[0], **options)
    for frame in frames[1:]:
        qres.append(path, frame)
    return qres.open(path)


def coded(indices, values, ordered=False):
    return pa.DictionaryArray.from_arrays(pa.array(indices, pa.int8()), values,
                                          ordered=ordered)


def sample(rows=100):
    step = np.arange(rows)
    return pa.table({
        "time": pa.array(1748736000 + 60 * step, pa.timestamp("s", "Europe/Berlin")),
        "on": step % 2 == 0, "n": step.astype("i2"),
        "v": np.random.default_rng(1).normal(size=rows).astype("f4"),
        "took": pa.array(step, pa.duration("ms")),
        "state": coded(step % 2, ["up", "down", "off"], ordered=True)})


# ---- writing ----------------------------------------------------------------

def test_sources(directory):
    table, path = sample(), directory / "a.qres"

    class Other:
        def __arrow_c_stream__(self, requested_schema=None):
            return table.__arrow_c_stream__()

    for source in (table.to_batches()[0], table.to_reader(7), Other()):
        assert written(path, source).to_arrow().equals(table)
    assert written(path, pl.Series("s", [1, None])).to_arrow().to_pydict() == {
        "s": [1, None]}
    rows = pa.chunked_array([pa.StructArray.from_arrays(
        [pa.array([1, 2, 3])], ["a"], mask=pa.array([False, True, False]))[1:]])
    assert written(path, rows)["a"].tolist() == [None, 3]
    assert written(directory / "b.qres", written(path, table)).to_arrow().equals(table)


def test_polars_alone(directory):
    code = """if True:
        import sys
        sys.modules.update(pyarrow=None, pandas=None)
        import polars as pl, qres
        frame = pl.DataFrame({"e": pl.Series(["a"], dtype=pl.Enum(["b", "a"]))})
        qres.write("a.qres", frame)
        qres.append("a.qres", frame)
        table = qres.open(["a.qres", "a.qres"])
        for found in (table.to_polars(), pl.DataFrame(table)):
            assert found.equals(pl.concat([frame] * 4)) and found.schema == frame.schema
        """
    subprocess.run([sys.executable, "-c", code], cwd=directory, check=True)


def flat_values(name, kind, values):
    """The expected columns of a nested one."""
    if pa.types.is_struct(kind):
        parts = [(field.name, field.type) for field in kind]
    elif pa.types.is_fixed_size_list(kind):
        parts = [(i, kind.value_type) for i in range(kind.list_size)]
    else:
        return {name: values}
    return {flat: column for key, part in parts for flat, column in flat_values(
        f"{name}.{key}", part, [one and one[key] for one in values]).items()}


def test_structs_and_fixed_size_lists(directory):
    path = directory / "a.qres"
    leaf = pa.struct({"s": pa.string(), "b": pa.bool_(), "d": pa.decimal128(9, 2),
                      "c": pa.dictionary(pa.int32(), pa.string()), "n": pa.int16()})
    kind = pa.struct({"t": pa.float64(), "m": pa.list_(pa.list_(leaf, 2), 3)})

    def maybe(i, period, value):
        return None if i % period == 1 else value

    def make_leaf(i):
        return maybe(i, 7, {"s": maybe(i, 5, "x" * (i % 20)), "b": i % 3 == 0, "n": i,
                            "d": decimal.Decimal(i) / 4, "c": "ab"[i % 2]})

    rows = [maybe(i, 11, {"t": maybe(i, 4, i / 2), "m": [
        maybe(i + k, 9, [make_leaf(6 * i + 2 * k), make_leaf(6 * i + 2 * k + 1)])
        for k in range(3)]}) for i in range(70)]
    whole = pa.table({"a": pa.array(rows, kind)})
    for first, count in (0, 70), (13, 30), (5, 0):
        table = whole.slice(first, count)
        expected = flat_values("a", kind, rows[first:first + count])
        frame = table.to_pandas(types_mapper=pd.ArrowDtype)
        for form in (table, pl.from_arrow(whole).slice(first, count), frame,
                     {"a": frame["a"]}):
            qres.write(path, form)
            assert qres.open(path).to_arrow().to_pydict() == expected
            qres.append(path, form)
            assert qres.open(path).to_arrow().to_pydict() == {
                name: values * 2 for name, values in expected.items()}
    qres.write(path, pa.table({"a": [{"x": 1.26}], "a.x": [2.26]}),
               max_error={"a.x_2": 0.5})
    assert qres.open(path).names == ["a.x", "a.x_2"] and qres.open(path)["a.x"] == 1.26
    for size in 5000, 1 << 30:
        with rejected(directory, "4095"):
            qres.write(path, pa.table({"v": pa.array([], pa.list_(pa.int8(), size))}))


def test_unsupported(directory):
    path = directory / "a.qres"
    big = decimal.Decimal(10 ** 20)
    cases = [(pa.table({"ok": [1], "x": values}), words) for values, words in (
        ([[1]], "list"), ([[{"a": 1}]], "list"), ([big], "64 bits"),
        (pa.array([[("a", 1)]], pa.map_(pa.string(), pa.int8())), "map"),
        (pa.array([(1, 2, 3)], pa.month_day_nano_interval()), "interval"),
        (pa.RunEndEncodedArray.from_arrays([1], [1]), "run-end"),
        (pa.array([1 << 62], pa.timestamp("ms")), "timestamp"))]
    cases += [(pl.DataFrame({"x": pl.Series([value], dtype=dtype)}), words)
              for value, dtype, words in ((1, pl.Int128, "Int128"), ([1], None, "list"),
                                          (object(), pl.Object, "Object"))]
    for write in (qres.write, qres.append):
        for frame, words in cases:
            for expected in ('column "x"', words):
                with rejected(directory, expected):
                    write(path, frame)
        qres.write(path, {"ok": [1], "x": [2]})
    with rejected(directory, "no columns"):
        qres.write(path, pl.DataFrame())


def test_failing_reader(directory):
    table, path = sample(40000), directory / "a.qres"

    def batches():
        yield from table.to_batches(20000)
        raise OSError("the source is offline")

    for write in (qres.write, qres.append):
        with rejected(directory, "the source is offline"):
            write(path, pa.RecordBatchReader.from_batches(table.schema, batches()))
        qres.write(path, table[:5], level="fast")


def test_options(directory):
    table, path, calls = sample(40000), directory / "a.qres", []
    noise = np.random.default_rng(2).integers(256, size=40000, dtype="u1")
    table = table.append_column("u", pa.array(noise))
    for bound in (3, {"v": 3, "u": 3, "on": 3, "took": 3}):
        qres.write(path, table, max_error=bound, level="fast", threads=2,
                   progress=lambda *done: calls.append(done))
        qres.append(path, table[:999], max_error=bound, force=True)
        found, expected = qres.open(path).to_arrow(), pa.concat_tables(
            [table, table[:999]])
        assert found.schema == table.schema and calls
        assert found.drop(["n", "v", "u"]).equals(expected.drop(["n", "v", "u"]))
        for name in ("v", "u"):
            errors = abs(np.array(found[name], "f8") - expected[name].to_numpy())
            assert 0 < errors.max() <= 3 and errors[40000:].max() > 0, name
    with rejected(directory, "unknown column"):
        qres.write(path, table, max_error={"none": 1})
    with rejected(directory, "exists"):
        qres.write(path, table, replace=False)


def test_dictionaries(directory):
    path = directory / "a.qres"
    table = pa.table({"d": pa.chunked_array([
        coded([1, None], ["b", "a", "unused"]), coded([0, 1], ["c", "late"])[:1]])})
    assert written(path, table).to_arrow().equals(table.unify_dictionaries())
    found = written(path, pa.table({"d": coded([0, 1, 2], ["a", None, "a"])}))
    assert found.to_arrow()["d"].to_pylist() == ["a", None, "a"]
    none = written(path, sample()).read(rows=slice(0, 0)).to_arrow()
    assert none["state"].chunk(0).dictionary.to_pylist() == ["up", "down", "off"]
    words = [str(i) for i in range(300)]
    found = written(path, table, {"d": words}).to_arrow()["d"]
    assert found.type.index_type == pa.int16() and found[3:].to_pylist() == words


def test_large_enum(directory):
    words = [f"category number {i:020}" for i in range(40000, 0, -1)]
    frame = pl.DataFrame({"e": pl.Series(words[7:9], dtype=pl.Enum(words))})
    for part in (frame, frame.clear()):
        assert_frame_equal(written(directory / "a.qres", part).to_polars(), part)


def test_index_of_pandas(directory):
    for name in ("when", None):
        frame = pd.DataFrame({"v": [1.5, 2.5]}, pd.Index([7.25, 3.5], name=name))
        table = pa.Table.from_pandas(frame)
        for parts in ((table, table), (frame, table), (table, frame)):
            same(written(directory / "a.qres", *parts).to_pandas(),
                 pd.concat([frame, frame]))


# ---- appending --------------------------------------------------------------

def test_append_converts(directory):
    path = directory / "a.qres"
    first = pl.DataFrame({"e": pl.Series(["b"], dtype=pl.Enum(["z", "b"])), "x": [None],
                          "took": pl.Series([1000]).cast(pl.Duration("ms"))})
    more = pa.table({"took": pa.array([2], pa.duration("s")), "e": ["a"], "x": [.5]})
    table = written(path, first, more)
    assert_frame_equal(table.to_polars(), pl.DataFrame({
        "e": pl.Series(["b", "a"], dtype=pl.Enum(["z", "b", "a"])), "x": [None, .5],
        "took": pl.Series([1000, 2000]).cast(pl.Duration("ms"))}))
    assert pl.DataFrame(table)["e"].to_list() == ["b", "a"]
    with rejected(directory, "durations"):
        qres.append(path, pa.table({"took": [3]}))
    with rejected(directory, "other"):
        qres.append(path, pa.table({"other": [3]}))
    qres.write(path, sample())
    with rejected(directory, "has the time zone"):
        qres.append(path, pa.table({"time": pa.array([0], pa.timestamp("s"))}))


def test_append_to_text_table(directory):
    path = directory / "a.qres"
    shutil.copyfile(STORED / "zones.qres", path)
    before = qres.open(path).to_polars()
    again = before[:3].with_columns(pl.col("took").dt.cast_time_unit("ms"))
    qres.append(path, again, force=True)
    assert_frame_equal(qres.open(path).to_polars(), pl.concat([before, before[:3]]))


# ---- reading ----------------------------------------------------------------

def test_selections(directory):
    table = sample()
    opened = written(directory / "a.qres", table)
    rows = opened.read(["state", "on"], start="2025-06-01 00:10Z", rows=slice(0, 20))
    expected = table.select(["state", "on"])[10:20]
    assert rows.to_arrow().equals(expected) and pa.table(rows).equals(expected)
    assert rows.to_polars()["state"].dtype == pl.Enum(["up", "down", "off"])


def test_several_files(directory):
    table, paths = sample(), [directory / "a.qres", directory / "b.qres"]
    qres.write(paths[0], table)
    qres.write(paths[1], table.drop("on"))
    found = qres.open(paths).to_arrow()
    assert found.schema == table.schema and found["on"].null_count == 100
    frame = qres.open(paths[0]).to_polars()
    assert_frame_equal(qres.open(paths).to_polars(),
                       pl.concat([frame, frame.drop("on")], how="diagonal"))
    qres.write(paths[1], pl.DataFrame({
        "time": pl.Series([1]).cast(pl.Datetime("ns", "Asia/Tokyo")), "on": [7],
        "n": [.5], "v": ["text"], "state": ["new"], "took": [None]}))
    with noticed('column "v" has text'):
        opened = qres.open(paths)
    assert opened.to_arrow()["time"].type == pa.timestamp("ns", "Europe/Berlin")
    for last in (opened.to_arrow()[100:].drop("time").to_pylist(),
                 opened.to_polars()[100:].drop("time").to_dicts()):
        assert last == [{"on": 7, "n": .5, "v": "text", "took": None, "state": "new"}]


def test_from_pandas(directory):
    times = pd.to_datetime(["2025-06-01", None]).as_unit("ms")
    frame = pd.DataFrame({
        "naive": times, "berlin": times.tz_localize("Europe/Berlin"),
        "took": pd.to_timedelta([1, None], unit="s").as_unit("us"), "on": [True, False],
        "n": pd.array([1, None], "Int16"), "f": np.array([.1, np.nan], "f4"),
        "clock": [datetime.time(1), None], "day": [DAY, None],
        "size": pd.Categorical(["s", None], ["s", "m"], ordered=True)})
    table = written(directory / "a.qres", frame)
    expected = pa.Table.from_pandas(frame)
    assert table.to_arrow().equals(expected), table.to_arrow().schema
    assert_frame_equal(table.to_polars(), pl.DataFrame(expected).with_columns(
        pl.col("size").cast(pl.String).cast(pl.Enum(["s", "m"]))), check_exact=True)


def test_types_that_polars_lacks(directory):
    zones = {"+05:30": "UTC", "-03:00": "Etc/GMT+3", "+00:00": "UTC", "+15:00": "UTC"}
    table = pa.table({
        **{zone: pa.array([1], pa.timestamp("s", zone)) for zone in zones},
        "wide": pa.array([decimal.Decimal("1.5")], pa.decimal256(50, 2))})
    found = written(directory / "a.qres", table).to_polars()
    assert found["wide"].to_list() == [decimal.Decimal("1.5")]
    for zone, known in zones.items():
        assert found[zone].dtype.time_zone == known
        assert found[zone].dt.epoch("s")[0] == 1
    table = pa.table({"t": pa.array([1], pa.timestamp("s", "Mars/Olympus"))})
    with noticed("unknown time zone"):
        written(directory / "a.qres", table).to_polars()
    (directory / "a.csv").write_text("t,v\n2025-06-01T12:00:00+05:30,1\n"
                                     "2025-06-01T13:00:00+05:30,2\n")
    assert qres.open(directory / "a.csv").to_polars()["t"][0].hour == 6


def test_files_of_release_0_3(directory):
    for path in (*(STORED / f"{name}.qres" for name in (
            "zones", "types", "categories", "polars")),
            HERE / "frozen/two-row-groups-0.3.qres"):
        table = qres.open(path)
        frame = table.to_pandas()
        expected = pa.Table.from_pandas(
            frame.reset_index() if frame.index.name else frame)
        for found in (table.to_arrow(), pa.table(table)):
            assert found.equals(expected), (path, found.schema, expected.schema)
        for name, series in table.to_polars().to_dict().items():
            column = expected[name]
            if getattr(column.type, "tz", "") == "+05:30":
                column = column.cast(pa.timestamp("ns", "UTC"))
            assert series.equals(pl.Series(column), check_dtypes=True), (path, name)


def test_exception_in_progress(directory):
    qres.write(directory / "a.qres", sample(40000).drop("state"), level="fast")
    progress = mock.Mock()
    table = qres.open(directory / "a.qres", progress=progress)
    for read in (table.read().to_arrow, table.read().to_polars):
        progress.side_effect = ZeroDivisionError
        try:
            read()
        except ZeroDivisionError:
            progress.side_effect = None
        assert progress.side_effect is None and len(read()) == 40000


def test_old_versions(directory):
    table = written(directory / "a.qres", {"a": [1]})
    for module, read in ((pa, table.to_arrow), (pl, table.to_polars)):
        with mock.patch.object(module, "__version__", "0.20.1"):
            try:
                read()
            except ImportError as error:
                assert f"requires {module.__name__}" in str(error)
            else:
                raise AssertionError("no error")


def test_polars_without_streams(directory):
    """Release 0.3 wrote the frames of polars before 1.3."""
    frame = pl.DataFrame({
        "t": pl.Series([0, None, 60_000]).cast(pl.Datetime("ms", "Europe/Berlin")),
        "v": [1.5, None, 3.0], "n": [2**60 + 1, None, 3], "i": [1, 2, 3],
        "on": [True, None, False], "s": ["007", None, ""]})
    with mock.patch("qres.writing.is_arrow", return_value=False):
        table = written(directory / "a.qres", frame)
    assert table.to_polars().equals(frame), table.to_polars()


def test_strings_of_every_layout(directory):
    """Names with numbers, identifiers that repeat late, and sizes around a view's."""
    draw = np.random.default_rng(2)
    ids = [f"{one:016x}" for one in draw.integers(2 ** 63, size=9000)]
    ids[5001], ids[5002], ids[6001] = ids[3], ids[5003], None
    columns = {
        "id": ids, "text": [None if i % 7 == 0 else "é" * (i % 9) for i in range(9000)],
        "read": [f"pump-{i % 23} read {i * 37 % 1009 / 8}" for i in range(9000)],
        **{f"n{count}": [None if i % 13 == 0 else f"pump-{i * 7 % count * 1000}"
                         for i in range(9000)] for count in (23, 510, 512, 513)}}
    for kind in (pa.string(), pa.large_string(), pa.string_view()):
        whole = pa.table({name: pa.array(one, kind) for name, one in columns.items()})
        for source in (whole, whole.slice(8), whole.slice(3, 100)):
            table = written(directory / "a.qres", source)
            found = table.to_arrow()
            found.validate(full=True)
            assert found.equals(source), kind
            assert_frame_equal(table.to_polars(), pl.DataFrame(source))


def test_freed_memory_leaves_no_values_behind(directory):
    tables = [pa.table({"on": pa.array(np.arange(300_000) % 3 == 0) if fill else
                        pa.array(np.zeros(300_000, bool)),
                        "day": pa.array([DAY if fill else None] * 300_000),
                        "v": np.full(300_000, fill)}) for fill in (0, 1)]
    files = [written(directory / f"{i}.qres", one) for i, one in enumerate(tables)]
    kept = files[1].to_arrow()
    for i in (1, 0, 1, 0):
        assert files[i].to_arrow().equals(tables[i])
    assert kept.equals(tables[1])


def test_timestamps_keep_or_refine_their_unit(directory):
    for unit, step in (("s", 10 ** 9), ("ms", 10 ** 6), ("us", 1000)):
        edge = (2 ** 63 - 1) // step
        counts = [0, -1, 1, None, edge, -edge]
        source = pa.table({"t": pa.array(counts, pa.timestamp(unit))})
        table = written(directory / "a.qres", source)
        assert table.to_arrow().equals(source)
        assert table["t"].astype("i8").tolist() == counts
        for count in (1, -step // 2, step // 8, step // 125):
            finer = np.array([step, count], "M8[ns]")
            assert qres.casting.cast_times(finer, np.dtype(f"M8[{unit}]")) is None


if __name__ == "__main__":
    sys.exit(run_module(globals()))
