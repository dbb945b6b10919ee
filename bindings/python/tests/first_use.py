"""first_use.py: what a new user does with the installed wheel, on any system.

Usage: first_use.py TREE [COMMAND...]. COMMAND starts qres, by default the one that
the wheel installed. Requires pandas and DuckDB.
"""

import gzip
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import duckdb
import pandas as pd
import qres
from frame_checks import read, run_module, same

TREE = Path(sys.argv[1]).resolve()
COMMAND = sys.argv[2:] or [Path(sysconfig.get_path("scripts"), "qres")]
JENA = TREE / "samples/jena.csv"
FRAME = pd.DataFrame({
    "time": pd.date_range("2025-03-29", periods=100, freq="h", tz="Europe/Berlin"),
    "température": [20 + i / 4 for i in range(100)],
    "count": [(1 << 40) + i for i in range(100)], "site": ["東京", "Köln"] * 50})


def command(*words):
    return subprocess.check_output([*COMMAND, *words], stdin=subprocess.DEVNULL,
                                   stderr=subprocess.STDOUT).decode()


def example(page, language):
    text = (TREE / page).read_text("utf-8")
    return re.search(rf"(?s)```{language}\n(.*?)```", text)[1]


def test_the_commands_of_the_readme(directory):
    os.chdir(directory)
    os.mkdir("samples")
    shutil.copy(JENA, "samples")
    for step in example("README.md", "console").split("$ ")[1:]:
        line, _, expected = step.partition("\n")
        if line.startswith("qres "):
            assert (found := command(*shlex.split(line)[1:])) == expected, found
    assert Path("jena.csv").read_bytes() == JENA.read_bytes()
    assert command("--version") == f"qres {qres.__version__}\n"


def test_the_example_of_the_package(directory):
    os.chdir(directory)
    times = pd.date_range("2025-05-31", periods=100, freq="h")
    qres.write("fleet.qres", pd.DataFrame({"time": times, "temp_c": times.hour / 7}))
    exec(example("bindings/python/README.md", "python"), {})
    assert (abs(qres.open("out.qres")["temp_c"] - times.hour[:24] / 7) <= 0.05).all()


def test_a_frame_in_pandas_and_duckdb(directory):
    path = directory / "größe 温度.qres"
    qres.write(path, FRAME[:60])
    qres.append(path, FRAME[60:].reset_index(drop=True))
    doubled = path.as_posix().replace("/", "//")  # C:// is not a URL
    with qres.connect_duckdb() as connection:
        for name in path, directory / "*.qres", doubled:
            same(read(name), FRAME)
            found = connection.sql(
                f"SELECT count(*), max(count) FROM '{name}' WHERE site = '東京'")
            assert found.fetchall() == [(50, (1 << 40) + 98)], name


def test_gzip_input(directory):
    os.chdir(directory)
    Path("a.csv.gz").write_bytes(gzip.compress(JENA.read_bytes()))
    command("compress", "a.csv.gz", "-o", "a.qres")
    same(read("a.csv.gz"), read(JENA))
    same(read("a.qres"), read(JENA))


def test_the_loader_for_other_duckdb_releases(directory):
    qres.write(directory / "a.qres", FRAME)
    with duckdb.connect(config={"allow_unsigned_extensions": True}) as connection:
        connection.load_extension(str(qres.duckdb_extension("1.5.6")))
        url = "file:///" + directory.as_posix().lstrip("/") + "/a.qres"
        assert connection.sql(f"SELECT count(*) FROM '{url}'").fetchall() == [(100,)]


if __name__ == "__main__":
    sys.exit(run_module(globals()))
