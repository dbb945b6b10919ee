#!/usr/bin/env python3
"""test_many_files.py: every reader returns each row of several files once, or fails.

Usage: test_many_files.py TREE QRES.
"""

import gzip
import os
import subprocess
import sys
import time
import warnings
from pathlib import Path
from unittest import TestCase, mock

import fsspec
import numpy as np
import pandas as pd
import pyarrow as pa
import qres
import qres.datasets
from frame_checks import noticed, run_module

raises = TestCase().assertRaisesRegex


def query(source, columns="count(*)"):
    with qres.connect_duckdb(config={"autoinstall_known_extensions": False}) as db:
        return db.execute(f"SELECT {columns} FROM read_qres(?)", [source]).fetchone()[0]


PYTHON_READERS = (lambda source: len(qres.open(source).to_pandas()),
                  lambda source: len(qres.scan_polars(source).collect()),
                  lambda source: len(qres.read_dask(source).compute(scheduler="sync")))
READERS = (*PYTHON_READERS, query)


def expect(source, count, words=None, readers=READERS):
    for reader in readers:
        if words is None:
            assert reader(source) == count
        else:
            with noticed(words):
                assert reader(source) == count


def refused(source, words, partial_count=None, readers=READERS):
    for reader in readers:
        with raises(Exception, words):
            reader(source)
    if partial_count is not None:
        with noticed("partial"):
            assert len(qres.open(source, partial=True)) == partial_count


def command(*arguments, code=0):
    """Returns the messages."""
    done = subprocess.run([sys.argv[2], *arguments], capture_output=True, text=True)
    assert done.returncode == code, done
    return done.stderr


def day_text(day, name="v", word=None, count=24):
    cells = [word if word and row == 5 else f"{day}{row}.5" for row in range(count)]
    return f"time,{name}\n" + "".join(
        f"2025-06-{day:02} {row // 6:02}:{row % 6}0:00,{cell}\n"
        for row, cell in enumerate(cells))


def save(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    data = text.encode()
    Path(name).write_bytes(gzip.compress(data) if name.endswith(".gz") else data)


def save_compressed(name, text):
    save(name, text)
    command("compress", name)


def test_text_beside_its_compressed_file(directory):
    os.chdir(directory)
    for day, name in enumerate(("a.csv", "B.CSV", "c.csv.gz", "d.tsv"), 1):
        save_compressed(f"logs/{name}", day_text(day))
    for source in "logs", "logs/", "logs/*":
        expect(source, 96)
    expect("logs/*.csv", 48 if os.name == "nt" else 24, readers=PYTHON_READERS)  # B.CSV
    os.utime("logs/a.csv", (0, 0))  # as after a copy: the contents are compared
    save("more.csv", day_text(9))
    command("append", "logs/B.qres", "more.csv")
    expect("logs", 120)


def test_text_that_changed_after_compression(directory):
    os.chdir(directory)
    save_compressed("logs/a.csv", day_text(1))
    save("logs/a.csv", day_text(1, count=30))
    for source in "logs", "logs/*", ["logs/a.csv", "logs/a.qres"]:
        expect(source, 30)
    assert "remove that copy" in command("merge", "logs", "--unique", code=4)
    save("logs/a.csv", day_text(2))
    refused("logs", "a.csv: differs from a.qres", 24)
    save("logs/a.csv", day_text(1, count=30))
    save("more.csv", day_text(9))
    command("append", "logs/a.qres", "more.csv")
    refused("logs", "a.csv: differs from a.qres", 48)


def test_text_beside_its_corrected_or_lossy_file(directory):
    os.chdir(directory)
    save_compressed("logs/a.csv", day_text(1))
    save("fix.csv", "time,v\n2025-06-01 00:00:00,7.5\n")
    time.sleep(0.02)  # the resolution of modification times
    command("merge", "logs", "fix.csv", "--update")
    assert qres.open("logs")["v"][0] == 7.5
    command("merge", "logs", "--delete", "--from", "2025-06-01 03:00",
            "--keep-previous")
    expect("logs", 18)
    command("merge", "logs", "--discard-previous")
    expect("logs", 18)  # the file itself records its source
    lines = Path(sys.argv[1], "samples/jena.csv").read_text().splitlines(True)
    save("logs/a.csv", "".join(lines[:201]))
    command("compress", "-f", "logs/a.csv", "--max-error", "0.5")
    os.utime("logs/a.csv")
    expect("logs", 200)
    save("logs/a.csv", "".join(lines[:202]))
    refused("logs", "differs from a.qres", 200)


def test_other_copies(directory):
    os.chdir(directory)
    for name in "logs/a.csv", "logs/a.csv.gz":
        save(name, day_text(1))
    expect("logs", 24)
    command("compress", "logs/a.csv")
    save("logs/a.csv.bak", day_text(1))
    expect("logs/*", 24)
    expect(["logs/a.csv", "logs/a.qres"], 24)
    expect(["logs/a.qres"] * 2, 48)
    qres.convert("logs/a.qres", "logs/a.parquet")
    for day in 2, 3:
        save(f"logs/{day}.dat", day_text(day))
    command("compress", "--join", "logs/2.dat", "logs/3.dat", "-o", "logs/june.qres")
    expect("logs", 72)


def test_different_units_and_zones(directory):
    os.chdir(directory)
    for day, unit in enumerate(("degC", "°C", "degF"), 1):
        save(f"d/{day}.csv", f"time,v,n\nTS,{unit},1/s\n2025-06-0{day} 00:00,20,{day}\n"
             f"2025-06-0{day} 01:00,21,0\n")
    expect(["d/1.csv", "d/2.csv"], 4)
    words = 'column "v" has degF in 3.csv, but degC'
    refused("d", words, readers=PYTHON_READERS)
    for columns in "avg(v)", "max(v)", "count(*) FILTER (v > 0)":
        with raises(Exception, words):
            query("d", columns)
    with raises(qres.DataError, words):
        qres.open("d", partial=True)["v"]
    assert query("d", "sum(n)") == qres.open("d")["n"].sum() == 6
    assert qres.scan_polars("d").select("n").collect()["n"].sum() == 6
    assert qres.read_dask("d")["n"].sum().compute(scheduler="sync") == 6
    assert qres.convert("d", "out/", to="parquet").rows == 6
    save("z/1.csv", "time,v\n2025-06-01T00:00:00+02:00,1\n")
    save("z/2.csv", "time,v\n2025-06-02T00:00:00,2\n")
    refused("z", '"time" has no time zone in 2.csv', readers=PYTHON_READERS)
    assert query("z", "sum(v)") == 3


def test_files_without_a_header_row(directory):
    os.chdir(directory)
    rows = day_text(1).partition("\n")[2]
    save("d/1.csv", rows)
    save("d/2.csv", rows.replace("-01 ", "-02 "))
    expect("d", 48)
    save("d/3.csv", "2025-06-03 00:00:00,1013,1.5\n2025-06-03 00:10:00,1014,2.5\n")
    refused("d", "3.csv: its 3 columns cannot be matched with the 2", 48)
    save("d/3.csv", day_text(3, count=3))
    refused(["d/1.csv", "d/3.csv"], "no header row", 24)


def test_extensions(directory):
    os.chdir(directory)
    for day, name in enumerate(("a.csv", "B.CSV", "c.csv.gz"), 1):
        save(f"logs/{name}", day_text(day))
    expect("logs", 72)
    qres.write("logs/D.QRES", qres.open(day_text(4).encode()))
    for source in "logs", "logs/**":
        expect(source, 96)


def test_skipped_files_fail_only_if_they_hold_rows(directory):
    os.chdir(directory)
    save_compressed("logs/new.csv", day_text(1))
    for name in ("README.txt", "plot.png", ".hidden.csv", ".new.qres.x4Ab1c", "x.csv~",
                 "x.csv.tmp", "_SUCCESS", ".git/a.qres", "plots/a.svg"):
        save(f"logs/{name}", day_text(2))
    Path("logs/empty").mkdir()
    Path("logs/cycle").mkdir()
    if os.name == "posix":
        Path("logs/cycle/up").symlink_to("../plots")
    expect("logs", 24)
    save("logs/notes.txt", "Logger replaced on 2 June.\nBattery low, again.\n")
    save("logs/sites.txt", "site,height\nnorth,3\n")
    save("logs/NOTES", "calibrate\n")
    save("logs/export.csv", "")
    qres.convert("logs/sites.txt", "logs/other.parquet")
    expect("logs", 24)
    save("2.csv", day_text(2))
    for name in "x.dat", "LOG1", "x.log.gz", "_2019/x.csv", "x.parquet", "_old/x.qres":
        save(path := f"logs/deep/{name}", day_text(2))
        if name.endswith((".parquet", ".qres")):
            qres.convert("2.csv", path, replace=True)
        refused("logs", f"{name}: holds rows", 24)
        os.remove(path)
    save("logs/series/y/p.csv", day_text(2))  # not a recorder's directory
    expect("logs", 48)
    save("only/site=a/p.dat", day_text(2))
    with raises(qres.MissingFileError, "such as p.dat"):
        qres.open("only")


def test_compression_does_not_add_side_files(directory):
    os.chdir(directory)
    save("d/1.csv", day_text(1))
    save("d/notes.txt", "Logger replaced on 2 June.\nBattery low.\n")
    save("d/settings.json", '{"v": 100, "saved": "2025-01-01 10:00"}\n')
    command("compress", "-r", "d")
    expect("d", 24)
    for name in "notes.txt", "settings.json":
        os.remove(f"d/{name}")
        os.remove(f"d/{name}.qres")
    save_compressed("d/2.dat", day_text(2))
    expect("d", 48)
    save("d/sites.csv", "site,height\nnorth,3\n")
    refused("d", 'sites.csv: lacks the timestamp column "time"', 48)
    expect(["d/1.qres", "d/sites.csv"], 25)
    os.remove("d/sites.csv")
    qres.write("d/sites.qres", {"height": [3]})
    refused("d", "sites.qres: lacks the timestamp", 48)


def test_stream_directory(directory):
    os.chdir(directory)
    stream = Path("state/archive/oven")
    for name in "time-zone", "dialect", "hours-cache/1.bin", "series/1.qres":
        save(str(stream / name), "")
    for name in "2025-06-01.qres", "2025-06-01.2.qres":
        qres.write(stream / name, {"v": np.arange(3)})
    save(str(stream / "2025-06-02.qres-tail"), "")
    expect(str(stream), 6, readers=(*PYTHON_READERS[:2], query))
    os.chdir(stream)
    expect(".", 6, readers=(*PYTHON_READERS[:2], query))
    qres.write(segment := "series/20250602-20250602_0-2_20250602.qres", {"v": [1, 2]})
    for source, count in (".", 6), (segment, 2):
        refused(source, "qres query", count, (*PYTHON_READERS[:2], query))
        assert "qres query" in command("cat", source, code=4)


def test_remote_directory(directory):
    os.chdir(directory)
    save_compressed("a.csv", day_text(1))
    system = fsspec.filesystem("memory")
    system.put("a.qres", "/many/A.QRES")
    expect("memory://many", 24, readers=PYTHON_READERS)
    system.put("a.csv", "/many/A.csv")
    for source in "memory://many", "memory://many/*":
        expect(source, 24, readers=PYTHON_READERS)
    system.pipe("/many/A.csv", day_text(1, count=30).encode())
    expect("memory://many", 30, readers=PYTHON_READERS)
    system.pipe("/many/A.csv", day_text(2).encode())
    refused("memory://many", "differs from A.QRES", 24, PYTHON_READERS)
    system.put("a.csv", "/many/A.csv")
    system.mv("/many/A.csv", "/many/old/b.csv")
    expect("memory://many", 24, readers=PYTHON_READERS)
    system.pipe("/many/old/b.csv", day_text(2).encode())
    expect("memory://many", 48, readers=PYTHON_READERS)
    system.pipe("/many/b.qres-tail", b"rows")
    refused("memory://many", "write-ahead log", 48, PYTHON_READERS)


def test_words_in_a_typed_table(directory):
    os.chdir(directory)
    qres.write("a.qres", {"v": np.array([1.5])})
    qres.write("b.qres", {"v": ["ERR"]})
    qres.write("c.qres", {"v": np.array([np.nan])})
    expect(["a.qres", "b.qres"], 2, "so it is read as text")
    expect(["c.qres", "b.qres"], 2)


def test_commands_that_read_several_files(directory):
    os.chdir(directory)
    for day, name in enumerate(("v", "v", "V"), 1):
        save_compressed(f"{day}.csv", day_text(day, name, "ERR" * (day == 2), 144))
    for name in "watch", "anomalies":
        messages = command(name, "1.qres", "2.qres", "3.qres")
        assert '2.qres: column "v" has text' in messages and "only in case" in messages
        assert "list one copy" in command(name, "1.csv", "1.qres", code=4)
    save("1.csv.gz", day_text(1))
    assert "list one copy" in command("compress", "1.csv", "1.csv.gz", "--join", "-o",
                                      "j", code=4)
    assert "only in case" in command("compress", "1.csv", "3.csv", "--join", "-o", "j")


def test_warnings_of_the_plain_extension(directory):
    os.chdir(directory)
    qres.write("a.qres", {"temp": [1.5]})
    qres.write("b.qres", {"temp": ["high"]})
    script = """import duckdb, sys
db = duckdb.connect(config={"allow_unsigned_extensions": True})
db.load_extension(sys.argv[1])
db.execute("SELECT max(temp) FROM '*.qres'").fetchall()"""
    done = subprocess.run([sys.executable, "-c", script, qres.duckdb_extension()],
                          check=True, capture_output=True, text=True)
    assert "warning: b.qres: column \"temp\" has text" in done.stderr
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        qres.connect_duckdb().sql("FROM '*.qres'")
    assert caught[0].filename == __file__
    with raises(Exception, "has text"):  # the runner makes it an error
        query("*.qres")


def test_slices_of_a_frame_share_one_layout(directory):
    frame = pd.DataFrame({"v": np.arange(60) / 2})
    for convert in (pd.DataFrame, pa.Table.from_pandas):
        for i in range(6):
            qres.write(directory / f"{i}.qres", convert(frame[10 * i:10 * i + 10]))
        dataset = qres.datasets.Dataset
        with mock.patch.object(dataset, "open_member", autospec=True,
                               side_effect=dataset.open_member) as opened:
            table = qres.open(directory)
        assert opened.call_count <= 2
        assert table.to_pandas().equals(frame)


if __name__ == "__main__":
    sys.exit(run_module(globals()))
