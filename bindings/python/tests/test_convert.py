#!/usr/bin/env python3
"""test_convert.py: `python -m qres convert` with Parquet, Arrow and text.

Usage: test_convert.py TREE QRES. Prints TAP.
"""

import contextlib
import io
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import warnings
from decimal import Decimal
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather as feather
import pyarrow.parquet as pq
import qres
from qres.__main__ import make_parser, run

TREE, QRES = map(os.path.abspath, sys.argv[1:3])
sys.path.insert(0, str(Path(TREE, "tests", "support")))
from reader_inputs import run_tap  # noqa: E402

COMMAND = [sys.executable, "-m", "qres", "convert"]


def command(*words):
    """Runs the command in this process; returns its exit code and its messages."""
    options = vars(make_parser().parse_args(["convert", "-q", *words]))
    with warnings.catch_warnings(), contextlib.redirect_stderr(io.StringIO()) as said:
        return run(**options), said.getvalue()


def succeeds(*words):
    result = command(*words)
    assert result == (0, ""), (words, result)


def fails(code, text, *words):
    before = sorted(os.listdir())
    result = command(*words)
    assert result[0] == code and text in result[1], (words, result)
    assert sorted(os.listdir()) == before


def sample_frame(count=3000):
    rng = np.random.default_rng(1)
    frame = pd.DataFrame({
        "temp": rng.normal(20, 1, count).astype("f4"), "id": "0012",
        "on": rng.random(count) < 0.5,
        "count": pd.array([None, *range(1, count)], "Int16"),
        "big": np.full(count, 2 ** 64 - 1, "u8"),
        "wait": pd.to_timedelta(np.arange(count), "ms"),
        "state": pd.Categorical(rng.choice(["low", "high"], count),
                                ["low", "unused", "high"], ordered=True)})
    times = pd.date_range("2025-03-29", periods=count, freq="min", tz="Europe/Berlin")
    return frame.set_index(pd.DatetimeIndex(list(times), name="time"))


def test_parquet_round_trip():
    frame = sample_frame()
    frame.to_parquet("a.bin", row_group_size=700)
    succeeds("a.bin", "a.qres")
    pd.testing.assert_frame_equal(qres.open("a.qres").to_pandas(), frame,
                                  check_dtype=False)
    succeeds("a.qres", "b.parquet")
    pd.testing.assert_frame_equal(pd.read_parquet("b.parquet"), frame)
    assert pq.read_schema("b.parquet").equals(pq.read_schema("a.bin"), True)


def test_written_frame_keeps_its_index():
    for i, frame in enumerate((sample_frame(), sample_frame().rename_axis(None),
                               sample_frame().set_index("id", append=True))):
        qres.write(f"{i}.qres", frame)
        succeeds(f"{i}.qres", f"{i}.parquet")
        pd.testing.assert_frame_equal(pd.read_parquet(f"{i}.parquet"), frame)


def test_arrow_files_and_streams():
    table = pa.table({
        "v": [1.5, None, float("inf")], "raw": [b"\0\xff", None, b""],
        "price": [Decimal("1.25"), None, Decimal("-3.00")],
        "day": pa.array([1, 2, None], pa.date32()),
        "tag": pa.array(["b", None, "a"]).dictionary_encode()})
    feather.write_feather(table, "lz4", chunksize=2)
    with pa.ipc.new_stream("stream", table.schema) as writer:
        writer.write_table(table)
    for name in ("lz4", "stream"):
        succeeds(name, "a.qres", "-f")
        succeeds("a.qres", "a.feather", "-f")
        succeeds(name, "a.arrows", "-f")
        for found in (feather.read_table("a.feather"),
                      pa.ipc.open_stream(Path("a.arrows").read_bytes()).read_all()):
            assert found.schema == table.schema
            assert found.to_pylist() == table.to_pylist()


def test_files_of_polars():
    frame = pl.DataFrame({"s": ["a", None], "v": [1.5, None],
                          "e": pl.Series(["y", "x"], dtype=pl.Enum(["x", "y", "z"]))})
    for write, read, name in ((frame.write_parquet, pl.read_parquet, "b.parquet"),
                              (frame.write_ipc, pl.read_ipc, "b.arrow"),
                              (frame.write_ipc_stream, pl.read_ipc_stream, "b.arrows")):
        write("input")
        succeeds("input", "a.qres", "-f")
        succeeds("a.qres", name)
        assert read(name).equals(frame) and read(name).schema == frame.schema, name
    succeeds("a.qres", "c.parquet")
    assert pl.read_parquet("c.parquet").equals(frame)


def test_tables_without_rows():
    table = pa.table({"v": pa.array([], "f4"), "s": pa.array([], "string")})
    pq.write_table(table, "a.parquet")
    succeeds("a.parquet", "a.qres")
    succeeds("a.qres", "b.parquet")
    assert pq.read_table("b.parquet").equals(table)


def test_nested_columns():
    pq.write_table(pa.table({
        "air": [{"t": 1.5, "wind": {"u": 2}}, None],
        "xy": pa.array([[1, 2], [3, 4]], pa.list_(pa.int8(), 2)),
        "tags": [["a"], []]}), "a.parquet")
    fails(4, 'column "tags" has the type list', "a.parquet", "a.qres")
    fails(2, 'unknown column "x"', "a.parquet", "a.qres", "--columns", "x")
    succeeds("a.parquet", "a.qres", "--columns", "air,xy.1")
    assert qres.open("a.qres").to_arrow().to_pydict() == {
        "air.t": [1.5, None], "air.wind.u": [2, None], "xy.1": [2, 4]}
    pq.write_table(pa.table({"d": [Decimal("1" * 30)]}), "a.parquet")
    fails(4, 'a.parquet: column "d"', "a.parquet", "b.qres")


def test_text_with_hints():
    data = "Logger 7\nday;Temp °C\n01/02/2025;1,5\n01/03/2025;2,5\n".encode("cp1252")
    Path("a.txt").write_bytes(data)
    hints = ("--header", "2", "--encoding", "windows-1252", "--time-format", "%m/%d/%Y")
    succeeds("a.txt", "a.qres", *hints)
    assert data == subprocess.check_output([QRES, "decompress", "-q", "a.qres",
                                            "-o", "-"])
    assert command("a.txt", "a.parquet", *hints)[0] == 0
    frame = pd.read_parquet("a.parquet")
    assert list(frame["Temp °C"]) == [1.5, 2.5] and list(frame["day"].dt.day) == [2, 3]


def test_words_among_numbers():
    Path("a.csv").write_text("n,v\n" + "".join(
        f"{i},{'ERR' if i == 500 else 1.5}\n" for i in range(600)))
    succeeds("a.csv", "a.parquet")
    assert pq.read_table("a.parquet")["v"].to_pylist()[499:501] == [1.5, None]
    succeeds("a.csv", "b.parquet", "--text", "v")
    assert pq.read_table("b.parquet")["v"].to_pylist()[499:501] == ["1.5", "ERR"]


def test_units_survive():
    Path("a.csv").write_text("n,temp\n1,20.5 kW\n2,20.6 kW\n3,20.7 kW\n")
    succeeds("a.csv", "a.parquet")
    assert pq.read_schema("a.parquet").field("temp").metadata == {b"unit": b"kW"}
    succeeds("a.parquet", "a.qres")
    assert [field.unit for field in qres.open("a.qres").fields] == [None, "kW"]


def test_omitting_rows_requires_partial():
    rows = [f"{i},{i ** 5 % 99991}.5\n" for i in range(300)]
    Path("a.csv").write_text("".join(["n,v\n", *rows[:99], "1,2,3,4,5\n", *rows[99:]]))
    for name in ("b.parquet", "b.jsonl"):
        fails(4, "line 101 is malformed", "a.csv", name)
        code, said = command("a.csv", name, "--partial")
        assert code == 0 and "1 malformed row" in said, said
    Path("a.csv").write_text("".join(["n,v\n", *rows]))
    data = subprocess.check_output([QRES, "compress", "-q", "--group", "100", "a.csv",
                                    "-o", "-"])
    Path("a.qres").write_bytes(data[:len(data) * 3 // 4])
    fails(4, "--partial reads the rest", "a.qres", "c.parquet")
    code, said = command("a.qres", "c.parquet", "--partial")
    assert code == 0 and "truncated" in said, said
    assert len(pq.read_table("c.parquet")) in (100, 200)


def test_refusals():
    sample_frame().to_parquet("a.parquet")
    data = Path("a.parquet").read_bytes()
    Path("old.xlsx").write_text("old")
    fails(3, "use -f to overwrite", "a.parquet", "old.xlsx")
    fails(3, "No such file", "none", "a.qres")
    fails(3, "directory does not exist", "a.parquet", "none/a.qres")
    fails(2, "inside the input", ".", "a.parquet", "-f")
    fails(2, "unknown output format", "a.parquet", "a.xls")
    fails(2, "also the input", "a.parquet", "./a.parquet", "-f")
    fails(2, "--sheet applies only to .xlsx", "a.parquet", "a.qres", "--sheet", "1")
    for name, content, code, text in (
            ("cut", data[:-100], 4, "cannot read the Parquet file"),
            ("damaged", data[:4] + b"\x15" + bytes(2000) + data[2005:], 4, "Parquet"),
            ("arrow", b"ARROW1\0\0" + bytes(50), 4, "cannot read the Arrow file"),
            ("zip", b"PK\3\4" + bytes(50), 4, "truncated or corrupt"),
            ("web.xls", b"\n<html><table>", 4, "soffice --convert-to xlsx web.xls"),
            ("a.xls", bytes.fromhex("d0cf11e0a1b11ae1") + bytes(99), 2,
             "`soffice --convert-to xlsx --outdir . a.xls`")):
        Path(name).write_bytes(content)
        fails(code, text, name, "a.qres")
        fails(code, text, name, "old.xlsx", "-f")
    assert Path("old.xlsx").read_text() == "old"


def test_missing_library_names_the_pip_command():
    Path("a.csv").write_text("n\n1\n")
    done = subprocess.run(
        [sys.executable, "-c", "import sys; sys.modules.update(pyarrow=None, "
         "openpyxl=None); from qres.__main__ import main; sys.exit(main())",
         "convert", "a.csv", "a.xlsx"], capture_output=True, text=True)
    assert done.returncode == 2 and done.stderr.count("\n") == 1, done.stderr
    assert "-m pip install openpyxl pyarrow`" in done.stderr


def test_the_printed_command_works():
    name = "it's a $file.parquet"
    sample_frame(10).to_parquet(name)
    done = subprocess.run([QRES, "compress", name], capture_output=True, text=True)
    advice = done.stderr.split("`")[1]
    assert done.returncode == 2 and advice.startswith("python -m qres convert ")
    join = subprocess.list2cmdline if os.name == "nt" else shlex.join
    subprocess.run(advice.replace("python", join([sys.executable]), 1) + " -q",
                   shell=True, check=True)
    assert len(qres.open("it's a $file.qres")) == 10
    assert len(qres.open(name)) == 10


def test_standard_input():
    subprocess.run([*COMMAND, "-q", "-", "a.csv"], check=True,
                   input=pd.DataFrame({"v": [1.5, 2.5]}).to_parquet())
    assert Path("a.csv").read_text() == "v\n1.5\n2.5\n"


def test_signals_leave_nothing():
    """Two million cells take many seconds, so the signal comes before the end."""
    qres.write("a.qres", {name: np.arange(10 ** 6) for name in "ab"}, level="fast")
    os.mkdir("tmp")
    for number in (signal.SIGINT, signal.SIGTERM):
        child = subprocess.Popen(
            [*COMMAND, "a.qres", "a.xlsx"], stderr=subprocess.PIPE,
            env={**os.environ, "TMPDIR": os.path.abspath("tmp")},
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        while child.poll() is None and not any(
                path.stat().st_size for path in Path("tmp").glob("openpyxl*")):
            time.sleep(0.02)
        child.send_signal(number)
        assert child.communicate()[1] == b"" and child.returncode == -number
        assert sorted(os.listdir()) == ["a.qres", "tmp"] and not os.listdir("tmp")


def in_scratch(test):
    with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch):
        test()


if __name__ == "__main__":
    if os.name == "nt":  # it cannot send these signals
        del test_signals_leave_nothing
    sys.exit(run_tap((name, in_scratch, test) for name, test in list(globals().items())
                     if name.startswith("test_")))
