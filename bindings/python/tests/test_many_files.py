#!/usr/bin/env python3
"""test_many_files.py: every reader returns each row of several files once, or warns.

Usage: test_many_files.py TREE QRES.
"""

import gzip
import os
import subprocess
import sys
import warnings
from pathlib import Path
from unittest import TestCase

import fsspec
import numpy as np
import qres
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


def command(*arguments):
    """Returns the messages."""
    return subprocess.run([sys.argv[2], *arguments], check=True, capture_output=True,
                          text=True).stderr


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
    before = os.stat("logs/a.csv")
    for text in day_text(1, count=30), day_text(2):
        save("logs/a.csv", text)
        expect("logs", 24, "skipped a.csv in favour of a.qres")
        os.utime("logs/a.csv", ns=(before.st_atime_ns, before.st_mtime_ns))
        expect("logs/*", 24, "skipped a.csv in favour of a.qres")


def test_other_copies(directory):
    os.chdir(directory)
    for name in "logs/a.csv", "logs/a.csv.gz":
        save(name, day_text(1))
    expect("logs", 24, "skipped a.csv.gz in favour of a.csv", PYTHON_READERS)
    command("compress", "logs/a.csv")
    save("logs/a.csv.bak", day_text(1))
    expect("logs/*", 24)
    expect(["logs/a.csv", "logs/a.qres"], 48, "read twice", PYTHON_READERS)
    expect(["logs/a.qres"] * 2, 48)


def test_extensions(directory):
    os.chdir(directory)
    for day, name in enumerate(("a.csv", "B.CSV", "c.csv.gz"), 1):
        save(f"logs/{name}", day_text(day))
    expect("logs", 72)
    qres.write("logs/D.QRES", qres.open(day_text(4).encode()))
    for source in "logs", "logs/**":
        expect(source, 96)


def test_skipped_tables_are_named(directory):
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
    for name in "x.dat", "x.parquet":
        save(f"logs/deep/{name}", day_text(2))
        expect("logs", 24, f"skipped {name},")
        os.remove(f"logs/deep/{name}")
    save("logs/series/y/p.csv", day_text(2))  # not a recorder's directory
    expect("logs", 48)
    save("only/site=a/p.dat", day_text(2))
    with raises(qres.MissingFileError, "skipped p.dat"):
        qres.open("only")


def test_compression_does_not_add_side_files(directory):
    os.chdir(directory)
    save("d/1.csv", day_text(1))
    save("d/notes.txt", "Logger replaced on 2 June.\nBattery low.\n")
    save("d/settings.json", '{"v": 100, "saved": "2025-01-01 10:00"}\n')
    command("compress", "-r", "d")
    expect("d", 24, "skipped notes.txt.qres, settings.json.qres")
    with noticed("skipped notes.txt.qres"):
        assert qres.convert("d", "out/") == qres.Converted(24, 2, False)
    for name in "notes.txt", "settings.json":
        os.remove(f"d/{name}")
        os.remove(f"d/{name}.qres")
    save_compressed("d/2.dat", day_text(2))
    expect("d", 48)
    save("d/sites.csv", "site,height\nnorth,3\n")
    expect("d", 49, '"time" is missing in sites.csv')
    os.remove("d/sites.csv")
    qres.write("d/sites.qres", {"height": [3]})
    expect("d", 49, '"time" is missing in sites.qres')


def test_stream_directory(directory):
    os.chdir(directory)
    stream = Path("state/archive/oven")
    for name in "time-zone", "measurements", "hours-cache/1.bin", "series/1.qres":
        save(str(stream / name), "")
    for name in "2025-06-01.qres", "2025-06-01.2.qres":
        qres.write(stream / name, {"v": np.arange(3)})
    save(str(stream / "2025-06-02.qres-tail"), "")
    expect(str(stream), 6, readers=(*PYTHON_READERS[:2], query))
    os.chdir(stream)
    expect(".", 6, readers=(*PYTHON_READERS[:2], query))


def test_remote_directory(directory):
    os.chdir(directory)
    save_compressed("a.csv", day_text(1))
    system = fsspec.filesystem("memory")
    system.put("a.qres", "/many/A.QRES")
    expect("memory://many", 24, readers=PYTHON_READERS)
    system.put("a.csv", "/many/A.csv")
    for source in "memory://many", "memory://many/*":
        expect(source, 24, "skipped A.csv in favour of A.QRES", PYTHON_READERS)
    system.mv("/many/A.csv", "/many/old/b.csv")
    expect("memory://many", 24, "is also in", PYTHON_READERS)
    system.pipe("/many/old/b.csv", day_text(2).encode())
    expect("memory://many", 48, readers=PYTHON_READERS)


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
        assert "1.csv as well as 1.qres" in command(name, "1.csv", "1.qres")
    save("1.csv.gz", day_text(1))
    messages = command("compress", "1.csv", "1.csv.gz", "3.csv", "--join", "-o", "j")
    assert "1.csv.gz as well as 1.csv" in messages and "only in case" in messages


def test_warnings_of_the_plain_extension(directory):
    os.chdir(directory)
    qres.write("a.qres", {"Temp": [1.5]})
    qres.write("b.qres", {"temp": [2.5]})
    script = """import duckdb, sys
db = duckdb.connect(config={"allow_unsigned_extensions": True})
db.load_extension(sys.argv[1])
db.execute("SELECT avg(temp) FROM '*.qres'").fetchall()"""
    done = subprocess.run([sys.executable, "-c", script, qres.duckdb_extension()],
                          check=True, capture_output=True, text=True)
    assert "warning: b.qres: column \"temp\" differs only in case" in done.stderr
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        qres.connect_duckdb().sql("FROM '*.qres'")
    assert caught[0].filename == __file__
    with raises(Exception, "differs only in case"):  # the runner makes it an error
        query("*.qres")


if __name__ == "__main__":
    sys.exit(run_module(globals()))
