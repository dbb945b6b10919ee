#!/usr/bin/env python3
"""test_reading.py: other encodings, repeated names, many files, write-ahead logs.

Usage: test_reading.py TREE QRES. One TAP row a test.
"""

import io
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import pandas as pd
import polars as pl
import qres
from frame_checks import read, rejected, run_module, same

LOG_HEADER = f"qres tail 1 t 0 {0:020} {0:016} {0:08} \n"


def plain_and_compressed(directory, data):
    plain, packed = directory / "a.csv", directory / "a.qres"
    plain.write_bytes(data)
    subprocess.run([sys.argv[2], "compress", "-q", "-f", plain, "-o", packed],
                   check=True)
    return plain, packed


def check_columns(table, expected):
    """Every way to read gives these lists."""
    for name, cells in expected.items():
        assert table[name].tolist() == cells, name
        assert table.read([name]).to_arrow().to_pydict() == {name: cells}
    chosen = table[list(expected)]
    assert chosen.to_arrow().to_pydict() == expected
    assert chosen.to_polars().to_dict(as_series=False) == expected
    assert pl.DataFrame(chosen).to_dict(as_series=False) == expected
    frame = chosen.to_pandas().astype(object)
    assert frame.where(frame.notna(), None).to_dict("list") == expected


def test_names_that_are_not_utf8(directory):
    for header, names in ((b"T \xb0C,T \xb1C", ["T °C", "T ±C"]),
                          (b"T \xb0C,T \xb0C", ["T °C", "T °C_2"]),
                          (b"T \xb0C,T \xc2\xb0C", ["T °C", "T °C_2"])):
        rows = "".join(f"2025-01-0{1 + i // 24}T{i % 24:02}:00Z,{i % 7}.5,{i % 5}\n"
                       for i in range(96))
        for path in plain_and_compressed(
                directory, b"Zeit \xe4," + header + b"\n" + rows.encode()):
            table = qres.open(path, time="Zeit ä")
            assert table.names == ["Zeit ä", *names]
            check_columns(table, {names[0]: [i % 7 + .5 for i in range(96)],
                                  names[1]: [i % 5 for i in range(96)]})
            watched = qres.watch(table, time="Zeit ä")
            assert watched.columns == names, watched.columns


def test_append_to_names_that_are_not_utf8(directory):
    _, path = plain_and_compressed(directory, b"n,T \xb0C\n1,1.5\n2,2.5\n")
    qres.append(path, {"T °C": [3.5], "n": [3]}, max_error={"T °C": .01})
    check_columns(qres.open(path), {"n": [1, 2, 3], "T °C": [1.5, 2.5, 3.5]})


def test_cells_that_are_not_utf8(directory):
    data = b"n,unit\n1,\xb0C\n2,\xc2\xb5m\n3,\x80\n"
    for path in plain_and_compressed(directory, data):
        check_columns(qres.open(path), {"n": [1, 2, 3], "unit": ["°C", "µm", "€"]})


def test_repeated_names(directory):
    for path in plain_and_compressed(directory, b"a,a,a_2,,c3\n1,2,3,4,5\n1,2,3,4,5\n"):
        check_columns(qres.open(path), {"a": [1, 1], "a_2": [2, 2], "a_2_2": [3, 3],
                                        "c3": [4, 4], "c3_2": [5, 5]})


# ---- many files -------------------------------------------------------------

def open_parts(directory, *parts):
    paths = [directory / f"{number}.qres" for number in range(len(parts))]
    for path, part in zip(paths, parts):
        qres.write(path, part)
    return qres.open(paths)


def test_files_without_a_column(directory):
    table = open_parts(directory, {"a": [1, 2]}, {"a": [3], "b": [.5], "s": ["x"]},
                       {"a": [4], "s": [np.nan]})
    check_columns(table, {"a": [1, 2, 3, 4], "b": [None, None, .5, None],
                          "s": [None, None, "x", None]})
    assert table.read(rows=slice(0, 1)).to_polars()["a"].to_list() == [1]
    assert table.read(rows=slice(3, 1)).to_arrow().num_rows == 0


def test_files_with_different_types(directory):
    for first, second in ((np.float32([.1]), np.float64([.1])), ([2 ** 60 + 1], [.5]),
                          (np.int64([-1]), np.uint64([2 ** 64 - 1])),
                          (np.array([1], "m8[s]"), np.array([1], "m8[ms]")),
                          (np.array(["1500"], "M8[s]"), np.array([1000], "M8[ns]"))):
        table = open_parts(directory, {"a": first}, {"a": second})
        expected = [*pd.Series(first), *pd.Series(second)]
        assert table.to_pandas()["a"].tolist() == expected
    table = open_parts(directory, *({"a": np.array([1], unit)}
                                    for unit in ("m8[s]", "m8[ms]")))
    qres.write(directory / "both.qres", table)
    same(read(directory / "both.qres"), table.to_pandas())
    times = pd.Series(pd.date_range("2025", periods=1))
    table = open_parts(directory, {"t": times, "v": [1]},
                       {"t": times.dt.tz_localize("CET"), "v": [2]})
    assert table["v"].tolist() == [1, 2]
    try:
        table.to_pandas()
    except qres.DataError as error:
        assert "time zone" in str(error), error
    else:
        raise AssertionError("times with and without a zone were mixed")


# ---- write-ahead logs -------------------------------------------------------

def make_stream(directory):
    """Rows 1 to 6 in the order of the stream, among entries that have none."""
    def log(name, text):
        (directory / f"{name}.qres-tail").write_text(text, newline="")

    for name, number in (("2026-12-20", 1), ("2026-12-20.2", 3), ("2026-12-20.10", 4),
                         (".2026-12-20", 99)):
        qres.write(directory / f"{name}.qres", {"n": [number], "v": [.5]})
    log("2026-12-20", LOG_HEADER.replace(" t ", " r ") + "2,0.5\n")
    log("2026-12-19", LOG_HEADER + "n,v\n")
    log("2026-12-20.2", "")
    log("2026-12-21", LOG_HEADER + "n,v\n5,0.5\n6,0.5\n7,")
    log("2026-12-22", "")
    log("2026-12-23", LOG_HEADER)
    log("2026-12-24", LOG_HEADER + "n,")
    (directory / ".state").write_text("hidden")


def test_stream_with_logs(directory):
    make_stream(directory)
    for path in (directory, directory / "*.qres", directory / "*", directory / "2026-*",
                 directory / "**/*.qres", directory / "*.qres*"):
        table = qres.open(path)
        check_columns(table, {"n": [1, 2, 3, 4, 5, 6], "v": [.5] * 6})
        assert table["n"].dtype == table.fields[0].dtype == "i8"
    day = directory / "2026-12-21.qres"
    for path in (day, f"{day}-tail", [day, f"{day}-tail"], directory / "*21.qres"):
        assert qres.open(path)["n"].tolist() == [5, 6]
    qres.append(day, {"n": [7], "v": [.5]})
    assert qres.open(day)["n"].tolist() == [5, 6, 7]


def test_watch_reads_logs(directory):
    rows = "".join(f"2025-01-01T{hour:02}:00Z,{hour},{hour}\n" for hour in range(24))
    (directory / "2025-01-01.qres-tail").write_text(LOG_HEADER + "time,a,b\n" + rows,
                                                    newline="")
    (directory / "2025-01-02.qres-tail").write_text(LOG_HEADER + "time,a,b\n",
                                                    newline="")
    for source in (directory, directory / "*.qres", qres.open(directory)):
        assert qres.watch(source).columns == ["a", "b"]


def test_watch_names_unchecked_columns(directory):
    path = directory / "a.csv"
    path.write_text("time,cycle,count\n" + "".join(
        f"{1735689600 + 3600 * i},{100 + i % 24},{1000 + i}\n" for i in range(480)))
    watched = qres.watch(path)
    assert watched.unchecked == {"count": "no related sensor or steady pattern"}
    assert str(watched).endswith("steady pattern): count")


class CountedFile(io.BytesIO):
    count = 0

    def read(self, size=-1):
        data = super().read(size)
        self.count += len(data)
        return data


def test_neighbouring_rows_are_decoded_once(directory):
    draw = np.random.default_rng(1)
    frame = pl.DataFrame({
        "time": np.arange(150_000).astype("M8[ms]"),
        "pump": [None if i % 11 == 0 else f"pump-{i % 23}" for i in range(150_000)],
        "v": draw.normal(size=150_000).round(3)})
    qres.write(directory / "a.qres", frame)
    source = CountedFile((directory / "a.qres").read_bytes())
    table = qres.open(source)

    def check(first, count=1, names=frame.columns):
        found = table.read(names, rows=slice(first, first + count)).to_polars()
        assert found.equals(frame[names][first:first + count]), first

    for first in range(70_000, 70_020):
        check(first)
    assert source.count < 1.5 * len(source.getvalue())
    for names in (["v"], ["pump", "time"], frame.columns):
        for first in (10, 20, 65_530, 65_531, 149_990, 149_999):
            check(first, 20, names)
    table = qres.open(directory / "a.qres")
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(check, range(60_000, 70_000, 101)))


MEMORY_SCRIPT = """
import sys, qres
def resident_mib():
    return int(open("/proc/self/statm").read().split()[1]) * 4096 >> 20
tables = [qres.open(sys.argv[1]) for _ in range(100)]
for i, table in enumerate(tables):
    for rows in (None, slice(0, 5), slice(5, 10)):
        table.read(rows=rows).to_numpy()
    if i == 10:
        before = resident_mib()
assert resident_mib() - before < 25, resident_mib() - before
"""


def test_memory_does_not_grow_with_reads_or_open_tables(directory):
    """Neither freed columns nor kept row groups pile up."""
    texts = [f"pump-{i}" for i in range(60_000)]
    qres.write(directory / "a.qres", pl.DataFrame({"a": texts, "b": texts}),
               level="quick")
    if sys.platform == "linux":
        subprocess.run([sys.executable, "-c", MEMORY_SCRIPT, directory / "a.qres"],
                       check=True)


def test_neighbouring_rows_keep_their_faults(directory):
    lines = [f"{1735689600 + i},{i},{i}.5" for i in range(200)]
    lines[100], lines[150] = "1735689700,1,2,3,4", "1735689750,1.02 kW,7"
    for path in plain_and_compressed(directory, "\n".join(["t,a,b", *lines]).encode()):
        table = qres.open(path, column_types={"a": "integer"})
        for i in (5, 6, 7, 8):
            assert table.read(rows=slice(i, i + 1))["a"].tolist() == [i]
        for _ in range(3):
            with rejected(directory, "line 102 is malformed"):
                table.read(rows=slice(99, 102)).to_numpy()


if __name__ == "__main__":
    sys.exit(run_module(globals()))
