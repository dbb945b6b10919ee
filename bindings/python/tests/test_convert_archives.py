#!/usr/bin/env python3
"""test_convert_archives.py: `open` and `convert` with directories and packed files.

Usage: test_convert_archives.py TREE QRES. Prints TAP.
"""

import bz2
import contextlib
import io
import lzma
import os
import pickle
import subprocess
import sys
import tempfile
import warnings
import zipfile
from datetime import datetime
from decimal import Decimal
from pathlib import Path

import duckdb
import fsspec
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import qres

TREE, QRES = map(os.path.abspath, sys.argv[1:3])
sys.path.insert(0, str(Path(TREE, "tests", "support")))
from reader_inputs import run_tap  # noqa: E402

TEXT = b"time;v\r\n2025-01-01 00:00;1,5\r\n2025-01-01 01:00;2,5\r\n"
TABLE = pa.table({
    "n": range(6), "time": pa.array(np.arange(6) * 3600_000_000, pa.timestamp("us")),
    "v": [1.5, None, 2.5, 3, 4, 5], "site": ["a b", "x/y", None] * 2,
    "year": [2024] * 3 + [2025] * 3})


def fails(kind, text, function, *arguments, **options):
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            function(*arguments, **options)
    except kind as error:
        assert text in str(error), error
    else:
        raise AssertionError(f"{arguments} succeeded")


@contextlib.contextmanager
def warns(text):
    with warnings.catch_warnings(record=True) as found:
        warnings.simplefilter("always")
        yield
    assert any(text in str(one.message) for one in found), [*map(str, found)]


def same(table):
    assert table.sort_by("n").to_pylist() == TABLE.to_pylist(), table


def names_in(root):
    return sorted(path.relative_to(root).as_posix() for path in Path(root).rglob("*")
                  if path.is_file())


def make_zip(path, members):
    with zipfile.ZipFile(path, "w") as archive:
        for name, data in members.items():
            archive.writestr(name, data)


def test_parquet_file():
    pq.write_table(TABLE, "a.parquet")
    data = Path("a.parquet").read_bytes()
    for source in ("a.parquet", "*.parquet", ".", data, io.BytesIO(data)):
        table = qres.open(source)
        same(table.to_arrow())
        same(pickle.loads(pickle.dumps(table)).to_arrow())
        assert list(table.read(start="1970-01-01 04:00")["n"]) == [4, 5]
    assert len(qres.open(["a.parquet", "a.parquet"], time="time")) == 12
    same(qres.scan_polars("a.parquet").collect().to_arrow())


def test_partitions_of_three_writers():
    pq.write_to_dataset(TABLE, "arrow", ["site", "year"])
    pl.from_arrow(TABLE).write_parquet("polars", partition_by=["site", "year"])
    duckdb.from_arrow(TABLE).to_parquet("duck", partition_by=["site", "year"])
    for name in ("arrow", "polars", "duck"):
        Path(name, "_SUCCESS").touch()
        make_zip(f"{name}.zip",
                 {one: Path(name, one).read_bytes() for one in names_in(name)})
        for source in (name, f"{name}/**/*.parquet", f"{name}.zip"):
            same(qres.open(source).to_arrow())
            assert qres.convert(source, "one.qres", replace=True).rows == 6
            same(qres.open("one.qres").to_arrow())
        assert qres.convert(name, f"{name}-qres").rows == 6
        same(qres.open(f"{name}-qres").to_arrow())
        qres.convert(f"{name}-qres", f"{name}-back/")
        assert names_in(f"{name}-back") == names_in(name)[1:]
        same(pl.read_parquet(f"{name}-back").to_arrow())
        qres.convert(f"{name}-qres", "one.parquet", replace=True)
        same(pq.read_table("one.parquet"))
    qres.convert("arrow", "a.csv", columns=["year", "n"])
    assert pd.read_csv("a.csv").sum().to_dict() == {"year": 12147, "n": 15}
    done = subprocess.run([QRES, "cat", "arrow"], capture_output=True, text=True)
    assert "python -m qres convert" in done.stderr, done.stderr


def test_remote_directories():
    pq.write_to_dataset(TABLE, "lake", ["year"])
    qres.convert("lake", "memory://archive/")
    qres.convert("memory://archive", "memory://lake")
    same(qres.open("memory://lake").to_arrow())
    qres.convert("memory://lake", "a.parquet")
    same(pq.read_table("a.parquet"))


def test_frames_keep_their_index_and_categories():
    frame = pd.DataFrame({"v": [1.5, 2, 3, 4], "state": list("abcd")},
                         pd.date_range("2025", periods=4, tz="Asia/Tokyo", name="time"))
    os.mkdir("d")
    for i in (0, 2):
        qres.write(f"d/{i}.qres", frame[i:i + 2].astype({"state": "category"}))
    for target in ("a.parquet", "lake", "a.arrow"):
        qres.convert("d", target)
        read = pd.read_feather if target == "a.arrow" else pd.read_parquet
        for found in (read(target), qres.open(target).to_pandas()):
            assert found.to_dict() == frame.to_dict(), found


def test_parquet_files_get_common_types():
    os.mkdir("d")
    for i, cell in enumerate(("", "1", "2.5")):
        Path(f"d/{i}.csv").write_text(f"n,v\n{i},{cell}\n")
    subprocess.run([QRES, "compress", "-qr", "d"], check=True)
    Path("d/1b.qres").touch()
    fails(qres.DataError, "3 file(s) converted and 1 failed", qres.convert, "d", "lake")
    assert pq.read_table("lake")["v"].to_pylist() == [None, 1, 2.5]
    os.remove("d/1b.qres")
    os.remove("lake/2.parquet")
    assert qres.convert("d", "lake").rows == 3
    os.replace("lake/1.parquet", "lake/2.parquet")
    fails(qres.FileTakenError, "2 file(s) converted", qres.convert, "d", "lake")
    assert pq.read_table("lake")["v"].to_pylist() == [None, 1, 1]
    fails(qres.UsageError, "inside the input", qres.convert, "d", "d/lake")
    Path("d/3.csv").write_text("n,v\n" + "1,2\n" * 99 + "1,2,3,4,5\n" + "1,2\n" * 99)
    fails(qres.DataError, "line 101 is malformed", qres.convert, "d", "a.parquet")
    assert not os.path.exists("a.parquet")
    with warns("malformed"):
        assert qres.convert("d", "a.parquet", partial=True).rows == 201


def test_an_export_has_one_schema():
    members = {"k=a/1.csv": b"n,temp,v\n1,1,ERR\n",
               "k=b/2.csv": b"rh,n,k,temp,v\n"
               + b"".join(b"55,2,b,2.5,%d.5\n" % i for i in range(300))}
    for i, source in enumerate(save_as_three_sources("columns", members)):
        notices(qres.convert, source, f"out{i}", to="parquet")
        files = [f"out{i}/{name}" for name in names_in(f"out{i}")]
        for frame in (duckdb.read_parquet(files, hive_partitioning=False).df(),
                      pd.read_parquet(files, partitioning=None)):
            assert list(frame) == ["n", "temp", "v", "rh", "k"], frame
            assert list(frame[["rh", "temp", "v"]].sum()) == [16500, 751, 45000]
            assert frame.k[0] == "a"
    qres.convert("columns", "some", to="parquet", columns=["rh", "n"])
    assert pq.read_table("some/k=a/1.parquet", partitioning=None).to_pylist() == [
        {"rh": None, "n": 1}]
    with warns('column "rh" is missing in k=a/1.csv'):
        qres.convert("columns", "text", to="csv")


def test_an_export_widens_the_types_of_pandas():
    os.mkdir("d")
    many = pd.Categorical(["299"], list(map(str, range(300))))
    qres.write("d/1.qres", pd.DataFrame({"v": pd.array([1], "Int64"),
                                         "c": pd.Categorical(["x"])}))
    qres.write("d/2.qres", pd.DataFrame({"v": [1.5], "c": many}))
    qres.convert("d", "out")
    assert pd.read_parquet("out").to_dict("list") == {"v": [1, 1.5], "c": ["x", "299"]}


def test_a_second_export_checks_its_directory():
    for i, target in enumerate(("out", "memory://second")):
        def export(name, text, source=f"d{i}", target=target, **options):
            Path(source).mkdir(exist_ok=True)
            Path(source, name).write_text(text)
            return qres.convert(source, target, to="parquet", **options)

        export("1.csv", "n,v\n1,1\n")
        with warns('column "w" is missing in 1.parquet'):
            assert export("2.csv", "n,v,w\n2,2,2\n").rows == 2
        fails(qres.FileTakenError, '"v" is int64 in 1.parquet', export, "3.csv",
              "n,v\n3,1.5\n")
        assert len(qres.open(target)) == 2
        export("3.csv", "n,v\n3,1.5\n", replace=True)
        os.remove(f"d{i}/1.csv")
        export("4.csv", "n,v\n4,1\n")
    assert duckdb.sql("select sum(v) from 'out/*.parquet'").fetchall() == [(5.5,)]
    os.rename("d0/4.csv", "d0/5.csv")
    fails(qres.FileTakenError, "same rows as the new 5.parquet", qres.convert, "d0",
          "out", to="parquet")


def test_an_empty_export_is_not_converted():
    os.mkdir("d")
    Path("d/a.csv").write_bytes(TEXT)
    Path("d/b.csv").write_bytes(b"")
    subprocess.run([QRES, "compress", "-qr", "d", "-o", "arc"], check=True)
    for source in "d", "arc":
        assert qres.convert(source, f"{source}-pq/", to="parquet").rows == 2
        assert names_in(f"{source}-pq") == ["a.parquet"]


def test_an_export_has_one_zone():
    os.mkdir("d")
    times = ["2025-01-01T00:00:00+01:00", "2025-06-01T00:00:00+02:00"]
    for i, time in enumerate(times):
        Path(f"d/{i}.csv").write_text(f"time,v\n{time},1\n")
    qres.convert("d", "lake", to="parquet")
    found = pl.read_parquet("lake")["time"].to_list()
    assert found == list(map(datetime.fromisoformat, times))


def test_exported_decimals_become_the_nearest_floats():
    os.mkdir("d")
    qres.write("d/a.qres", pa.table({"v": [Decimal(i) / 100 for i in range(99)]}))
    qres.write("d/b.qres", pa.table({"v": [0.99]}))
    qres.convert("d", "lake")
    assert pq.read_table("lake")["v"].to_pylist() == [i / 100 for i in range(100)]


def test_wide_decimals_get_the_scale_of_their_values():
    def table(*texts, kind=None):
        return pa.table({"v": pa.array([one and Decimal(one) for one in texts],
                                       kind or pa.decimal128(38, 18))})

    def check(source, scale):
        stored = qres.open("a.qres").to_arrow()["v"]
        assert stored.to_pylist() == source["v"].to_pylist(), stored
        assert stored.type.scale == scale, stored.type

    mixed = table("0.5", None, "-21.5", "1.125")
    for source, scale in ((mixed, 3), (table("0.5"), 18),
                          (table("21.5", kind=pa.decimal256(76, 38)), 1)):
        pq.write_table(source, "a.parquet", row_group_size=1)
        qres.convert("a.parquet", "a.qres", replace=True)
        check(source, scale)
    for frame in (pa.Table.from_batches(mixed.to_batches(1)), mixed.to_pandas(),
                  mixed.cast(pa.schema({"v": pa.decimal256(50, 18)}))):
        qres.write("a.qres", frame)
        check(mixed, 3)
    for old, new, scale in ("21.5", "0.125", 3), ("0.5", "21.5", 17):
        qres.write("a.qres", table(old))
        qres.append("a.qres", table(new))
        check(table(old, new), scale)
    qres.write("a.qres", table("1e-18"))
    fails(qres.UsageError, "cannot hold", qres.append, "a.qres", table("21.5"))
    check(table("1e-18"), 18)
    pq.write_table(table("1e-18", "21.5"), "a.parquet")
    fails(qres.DataError, "row 2: the decimal does not fit 64 bits with the column's "
          "18 decimal places; cast", qres.convert, "a.parquet", "b.qres")


def test_int96_timestamps_do_not_overflow():
    far = [datetime(2025, 1, 1), None, datetime(9999, 12, 31), datetime(1, 1, 1)]
    table = pa.table({"far": far, "fine": pa.array([-1, 1, None, 2], "timestamp[ns]"),
                      "valid": [{"to": time, "n": 1} for time in far]})
    for store_schema in False, True:
        pq.write_table(table, "a.parquet", row_group_size=2, store_schema=store_schema,
                       use_deprecated_int96_timestamps=True)
        for name in "far", "fine":
            qres.convert("a.parquet", "a.qres", columns=[name], replace=True)
            assert qres.open("a.qres").to_arrow()[name].equals(table[name])
        qres.convert("a.parquet", "a.qres", columns=["valid"], replace=True)
        assert qres.open("a.qres").to_arrow()["valid.to"].to_pylist() == far
        fails(qres.DataError, "have nanoseconds", qres.open, "a.parquet")


def test_a_conversion_can_be_repeated():
    pq.write_to_dataset(TABLE, "d", ["year"])
    Path("d/a.csv.xz").write_bytes(lzma.compress(TEXT))
    for to in ("qres", "parquet", "arrow", "csv", "xlsx"):
        for target in (to, f"memory://repeated/{to}") * 2:
            assert qres.convert("d", target, to=to).rows == 8


def test_zip_members_stay_in_the_output():
    make_zip("a.zip", {"x/../../1.csv": TEXT})
    fails(qres.QresError, "1.csv", qres.convert, "a.zip", "out/")
    assert names_in(".") == ["a.zip"]


def test_packed_text():
    os.mkdir("d")
    for end, pack in (("xz", lzma.compress), ("bz2", bz2.compress),
                      ("zst", lambda data: pa.compress(data, "zstd", asbytes=True))):
        first, second = pack(TEXT[:30]), pack(TEXT[30:])
        Path(name := f"d/{end}.csv.{end}").write_bytes(first + second)
        assert list(qres.open(name)["v"]) == [1.5, 2.5]
        qres.convert(name, "a.qres", replace=True)
        assert subprocess.check_output([QRES, "cat", "a.qres"]) == TEXT
        for data in (first + second[:-5], first + b"?" + second[1:]):
            Path("bad").write_bytes(data)
            fails(qres.DataError, "bad: truncated or corrupt", qres.open, "bad")
            fails(qres.DataError, "bad: truncated", qres.convert, "bad", "b.qres")
    assert len(qres.open("d")) == qres.convert("d", "out").rows == 6
    assert names_in("out") == ["bz2.qres", "xz.qres", "zst.qres"]
    Path("d/xz.csv").write_bytes(TEXT)
    fails(qres.UsageError, "another one", qres.convert, "d", "out", replace=True)


def test_zstd_with_a_long_window():
    header = b"\x28\xb5\x2f\xfd\0\xa8"  # as from zstd --long=31
    frame = header + (len(TEXT) << 3 | 1).to_bytes(3, "little") + TEXT
    Path("a.csv.zst").write_bytes(frame)
    assert list(qres.open("a.csv.zst")["v"]) == [1.5, 2.5]
    one_segment = header[:4] + b"\xa0" + (200 << 20).to_bytes(4, "little")
    for data, text in ((frame[:-5], "truncated"), (frame * 2, "zstd -d --long=31"),
                       (one_segment + frame[6:], "window of 200 MiB")):
        Path("a.csv.zst").write_bytes(data)
        fails(qres.DataError, text, qres.open, "a.csv.zst")


def test_zip_archives():
    make_zip("one.zip", {"log.dat": TEXT, "README.md": "Hi", "__MACOSX/._log.dat": "?"})
    assert len(qres.open("one.zip")) == qres.convert("one.zip", "a.qres").rows == 2
    assert subprocess.check_output([QRES, "cat", "a.qres"]) == TEXT
    make_zip("a.zip", {"../1.csv": TEXT, "x/2.csv.xz": lzma.compress(TEXT),
                       "3.txt": TEXT})
    fails(qres.DataError, "3.txt: holds rows", qres.open, "a.zip")
    with warns("partial"):
        assert qres.open("a.zip", partial=True).paths == ["a.zip/1.csv",
                                                          "a.zip/x/2.csv.xz"]
    qres.convert("a.zip", "out/")
    assert names_in("out") == ["1.qres", "3.txt.qres", "x/2.qres"]
    Path("bad.zip").write_bytes(Path("one.zip").read_bytes().replace(b"2,5", b"2,6"))
    fails(qres.DataError, "corrupt", qres.open, "bad.zip")
    np.savez("a.npz", a=[1], b=[2])
    fails(qres.UsageError, "unzip", qres.open, "a.npz")


def test_empty_files():
    for end, write in (("qres", qres.write),
                       ("parquet", lambda a, b: pq.write_table(b, a))):
        os.mkdir(end)
        write(f"{end}/1.{end}", TABLE)
        Path(f"{end}/2.{end}").touch()
        for source in (end, f"{end}/*", f"{end}/2.{end}"):
            fails(qres.DataError, f"2.{end}: the file is empty", qres.open, source)
            fails(qres.DataError, f"2.{end}", qres.convert, source, "a.parquet")
    fails(qres.DataError, "2.qres", qres.merge, "qres", output="m.qres")
    fails(duckdb.Error, "2.qres", qres.connect_duckdb().execute,
          "from read_qres('qres')")


def test_output_names():
    qres.write("a.qres", TABLE)
    for name in ("b.parquet", "b.pq", "b.CSV", "b.qres.xz"):
        fails(qres.UsageError, "cannot write", qres.merge, "a.qres", output=name)
        fails(qres.UsageError, "cannot write", qres.write, name, TABLE)
        fails(qres.UsageError, "cannot write", qres.append, name, {"v": [1]})
    fails(duckdb.Error, "cannot write", qres.connect_duckdb().execute,
          "copy (select 1) to 'b.parquet' (format qres)")
    assert os.listdir() == ["a.qres"]


def notices(function, *arguments, **options):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        function(*arguments, **options)
    return " ".join(str(one.message) for one in caught)


def test_an_export_keeps_the_date_order_of_its_directory():
    os.mkdir("text")
    Path("text/a.csv").write_text("time,v\n01/02/2025 10:00,1\n")
    assert "is text" in notices(qres.convert, "text", "alone", to="parquet")
    Path("text/b.csv").write_text("time,other\n01/13/2025 10:00,2\n")
    assert "is text" in notices(qres.convert, "text", "unrelated", to="parquet")
    Path("text/b.csv").write_text("time,v\n01/13/2025 10:00,2\n")
    notices(qres.convert, "text", "stored")
    for source in ("text", "stored"):
        qres.convert(source, f"{source}-out", to="parquet")
        assert list(pd.read_parquet(f"{source}-out").time.dt.day_of_year) == [2, 13]


def test_a_copy_reports_lost_offsets():
    rows = [f"2025-{month:02}-15T10:00:00+0{offset}:00,1\n"
            for month, offset in ((1, 1), (7, 2), (12, 1))]
    os.mkdir("months")
    for i, row in enumerate(rows):
        Path(f"months/{i}.csv").write_text("time,v\n" + row)
    Path("year.csv").write_text("time,v\n" + "".join(rows))
    subprocess.run([QRES, "compress", "-q", "--group", "1", "year.csv"], check=True)
    for source in ("year.csv", "year.qres", "months"):
        for time in (None, "time"):
            assert "several UTC offsets" in notices(
                qres.write, "copy.qres", qres.open(source), time=time)
        assert "several UTC" in notices(qres.convert, source, f"{source}.parquet")
    qres.write("winter.qres", qres.open(["months/0.csv", "months/2.csv"]))
    for name, differs in (("months/0.csv", False), ("months/1.csv", True),
                          ("year.csv", True)):
        # The rows repeat stored ones, which must be forced.
        said = subprocess.check_output([QRES, "append", "-f", "winter.qres", name],
                                       stderr=subprocess.STDOUT, text=True)
        for text in (said,
                     notices(qres.append, "winter.qres", qres.open(name), force=True),
                     notices(qres.merge, "winter.qres", name, replace=True)):
            assert ("several UTC" in text) == differs, (name, text)
    with contextlib.suppress(qres.Notice):
        qres.append("new.qres", qres.open("year.csv"))
    assert len(qres.open("new.qres")) == 3


def test_error_bounds_survive_a_round_trip():
    def bounds(path):
        return qres.open(path)._reader.look().error_bounds()

    values = np.random.default_rng(1).normal(size=(2, 500))
    qres.write("a.qres", dict(zip("uv", values)), max_error={"v": 0.05})
    for middle in ("a.parquet", "a.arrow"):
        qres.convert("a.qres", middle)
        qres.convert(middle, "b.qres", replace=True)
        assert bounds("b.qres") == [0, 0.05]
        assert qres.open("b.qres").to_arrow().equals(qres.open("a.qres").to_arrow())
    table = pq.read_table("a.parquet", columns=["v"])
    qres.write("b.qres", table)
    assert bounds("b.qres") == [0.05]
    for text in ("?", "3", '{"v": -1}'):
        qres.write("b.qres", table.replace_schema_metadata({"qres.max_error": text}))
        assert bounds("b.qres") == [0]


def test_a_skipped_table_fails_a_conversion():
    os.mkdir("d")
    pq.write_table(TABLE, "d/b.parquet")
    targets = (("out", "csv"), ("out.csv", None))
    for target, to in targets:
        assert qres.convert("d", target, to=to).is_complete
    qres.write("d/a.qres", TABLE[:4])
    for target, to in targets:
        fails(qres.DataError, "b.parquet", qres.convert, "d", target, to=to,
              replace=True)
    with warns("b.parquet"):
        done = qres.convert("d", "out", to="csv", replace=True, partial=True)
    assert (done.rows, done.is_complete) == (4, False)
    fails(qres.UsageError, "inside the input", qres.convert, "d", "d/all.csv")


def test_skipped_series_fail_a_conversion():
    os.makedirs("archive/m/series")
    qres.write("archive/m/2025-06-01.qres", TABLE)
    # A stream whose rows with tags are all in the log has only the lock file.
    for name in "20250602-20250602_0-6_20250602.qres", "record.lock":
        qres.write("a.qres", TABLE)
        os.rename("a.qres", f"archive/m/series/{name}")
        for source in "archive", "archive/m":
            for target in "out/", "out.parquet":
                fails(qres.DataError, "qres query", qres.convert, source, target)
        os.remove(f"archive/m/series/{name}")


def save_as_three_sources(name, members):
    """A directory, a zip archive and a URL."""
    make_zip(f"{name}.zip", members)
    for member, data in members.items():
        Path(name, member).parent.mkdir(parents=True, exist_ok=True)
        Path(name, member).write_bytes(data)
        fsspec.filesystem("memory").pipe(f"/{name}/{member}", data)
    return name, f"{name}.zip", f"memory://{name}"


def test_conversions_leave_out_no_table():
    silent = dict.fromkeys(
        ("2020/x.csv", "2021/x.csv", "_SUCCESS", "_temporary/0/x.csv",
         ".qres-undo/x.csv", "2020/.qres-undo/x.qres", "2020/.x.csv.crc"), TEXT)
    cases = ("", "README.md", "notes", "_2019/a/x.csv", "2020/LOG1", ".old/x.csv",
             "x.csv.part")
    for i, member in enumerate(cases):
        text = b"Battery low.\nReplaced it.\n" if member == "notes" else TEXT
        members = {**silent, member: text} if member else silent
        for k, source in enumerate(save_as_three_sources(f"skips{i}", members)):
            if i < 3:
                said = notices(qres.convert, source, f"out{i}{k}/")
                assert member in said and bool(said) == bool(member), said
            else:
                fails(qres.DataError, member, qres.convert, source, f"out{i}{k}/")
            if i in (3, 4):
                fails(qres.DataError, member, qres.convert, source, "out.qres")
            else:
                assert qres.convert(source, f"out{i}{k}.qres").rows == 4
    for i, code in (0, 0), (2, 0), (3, 0), (4, 4):
        done = subprocess.run([QRES, "compress", "-qr", f"skips{i}", "-o", f"qres{i}"],
                              capture_output=True)
        assert (done.returncode, bool(done.stderr)) == (code, bool(code)), done
    assert names_in("qres0") == ["2020/x.qres", "2021/x.qres"]
    fails(qres.DataError, "_2019/a/x.qres", qres.merge, "qres3", output="a.qres")


def test_a_conversion_reads_the_complete_copy():
    os.mkdir("d")
    Path("d/a.csv").write_bytes(TEXT)
    subprocess.run([QRES, "compress", "-qr", "d"], check=True)
    for rows in 2, 3:
        for target in "out/", "out.qres":
            assert qres.convert("d", target, replace=True).rows == rows
        Path("d/a.csv").write_bytes(TEXT + b"2025-01-01 02:00;3,5\r\n")
    make_zip("d.zip", {one.name: one.read_bytes() for one in Path("d").iterdir()})
    assert len(qres.open("d.zip")) == 3


def parquet_bytes(table):
    pq.write_table(table, sink := io.BytesIO())
    return sink.getvalue()


def test_delta_and_iceberg_tables():
    data = dict.fromkeys(("k=1/a.parquet", "k=2/b.parquet"), parquet_bytes(TABLE))
    logs = {"deltalake": f"_delta_log/{0:020}.json",
            "pyiceberg": "metadata/v1.metadata.json"}
    connection = qres.connect_duckdb()
    for package, log in logs.items():
        name, words = package[:3], f"with the package {package}"
        members = {f"t/{key}": value for key, value in {**data, log: b"?"}.items()}
        for source in (*save_as_three_sources(name, members), f"{name}/t/*/*.parquet",
                       f"{name}/t/k=1", f"memory://{name}/t/k=1",
                       f"memory://{name}/t/*/*.parquet"):
            fails(qres.DataError, words, qres.open, source, partial=True)
            for target in "out/", "out.qres":
                fails(qres.DataError, words, qres.convert, source, target)
        assert len(qres.open([f"{name}/t/{key}" for key in data])) == 12
        qres.write(f"{name}/a.qres", TABLE)
        fails(duckdb.Error, words, connection.execute, f"from read_qres('{name}')")
        for source in name, f"{name}/t/k=1":
            for command in ("cat", "--partial"), ("compress", "-qr"):
                done = subprocess.run([QRES, *command, source], capture_output=True,
                                      text=True)
                assert done.returncode == 4 and words in done.stderr, done


def test_imported_text_keeps_its_name():
    names = ["A.CSV", "b.csv", "c.001.csv", "d.log.1", "e.txt"]
    make_zip("a.zip", dict.fromkeys(names, b"time,v\n01/02/2025 10:00,1\n"))
    assert qres.convert("a.zip", "stored/").is_complete
    subprocess.run([QRES, "decompress", "-qr", "stored", "-o", "back"], check=True)
    assert names_in("back") == names


def test_an_empty_typed_table_is_joined():
    qres.write("none.qres", TABLE[:0])
    qres.write("a.qres", TABLE)
    done = subprocess.run([QRES, "compress", "--join", "none.qres", "a.qres", "-o",
                           "b.qres"], check=True, capture_output=True)
    assert b"a.qres: joined as text" in done.stderr, done
    assert len(qres.open("b.qres")) == 6


def in_scratch(test):
    with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch):
        test()


if __name__ == "__main__":
    warnings.simplefilter("error", qres.Notice)
    sys.exit(run_tap((name, in_scratch, test) for name, test in list(globals().items())
                     if name.startswith("test_")))
