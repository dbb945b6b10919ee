"""scan_samples.py: tables and byte counters for the tests of queries."""

import datetime
import decimal
import io
import os
import subprocess
import sys

import numpy as np
import polars as pl

SEEDS = int(os.environ.get("QRES_SEEDS", "1"))
START = datetime.datetime(2025, 1, 1)


class Counted(io.BytesIO):
    """A file object that counts what is read from it."""

    def __init__(self, path):
        super().__init__(path.read_bytes())
        self.bytes = self.calls = 0

    def read(self, size=-1):
        data = super().read(size)
        self.bytes += len(data)
        self.calls += 1
        return data


def command(*arguments):
    return subprocess.run([sys.argv[2], *map(str, arguments)], check=True, text=True,
                          capture_output=True).stdout


def minutes(rows):
    return np.datetime64(START, "us") + np.arange(rows) * 60_000_000


def weather(rows=400_000):
    """Seven row groups of independent columns; temp exceeds 100 only in one."""
    draw = np.random.default_rng(1)
    columns = {name: draw.normal(0, 5, rows).round(2) for name in ("temp", *"abcdefg")}
    columns["temp"][rows // 2] = 150.0
    return pl.DataFrame({"time": minutes(rows), **columns,
                         "site": np.char.add("s", (np.arange(rows) >> 16).astype(str))})


def sprinkle(draw, series, values):
    """Puts each value into a few rows, so that most row groups lack it."""
    for value in values:
        series = series.scatter(np.unique(draw.integers(0, len(series), 2)), value)
    return series


def every_type(draw, rows):
    """Columns with trends, so that statistics matter, and with awkward values."""
    def walk():
        return pl.Series(draw.integers(-20, 21, rows).cumsum())

    time = pl.Series(minutes(rows))
    floats = [np.nan, -np.nan, np.inf, -np.inf, -0.0, None]
    words = pl.Series(["a", "b", "", "Küche", "zz"]).gather(walk() // 700 % 5)
    gaps = (walk() / 10).round(1).scatter(range(0, rows // 2, 7), -9999.0)
    return pl.DataFrame({
        "time": time,
        "local": sprinkle(draw, walk() * 1_000_003 + 7, [None]).cast(
            pl.Datetime("ns", "Europe/Berlin")),
        "day": time.dt.date(),
        "f64": sprinkle(draw, (walk() / 100).round(2), floats),
        "f32": sprinkle(draw, (walk() / 10).cast(pl.Float32), floats),
        "gaps": sprinkle(draw, gaps, floats),
        "i16": sprinkle(draw, walk().cast(pl.Int16), [-32768, None]),
        "i64": sprinkle(draw, walk(), [-1 << 63, (1 << 63) - 1, None]),
        "u64": sprinkle(draw, walk().abs().cast(pl.UInt64), [(1 << 64) - 1, None]),
        "flag": sprinkle(draw, walk() > 0, [None]),
        "word": sprinkle(draw, words, [None]),
        "enum": words.cast(pl.Enum(["zz", "b", "a", "", "Küche"])),
        "span": walk().cast(pl.Duration("ms")),
        "cost": walk().cast(pl.Decimal(12, 2)) * decimal.Decimal("0.25"),
        "late": walk().scatter(range(rows * 2 // 3), None),
    })


def untidy_csv(draw, rows):
    """Cells that are stored as text, and whose values lie outside the index."""
    def cells(form, others):
        found = [form(one) for one in draw.integers(-40, 41, rows).cumsum().tolist()]
        for other in others:
            found[draw.integers(rows)] = other
        return found

    times = pl.Series(minutes(rows))
    stamps = times.dt.strftime(["%Y-%m-%d %H:%M", "%d.%m.%Y %H:%M:%S", "%s",
                                "%Y-%m-%dT%H:%M:%S+02:00"][draw.integers(4)]).to_list()
    stamps[draw.integers(100, rows)] = ""
    columns = {
        "time": stamps,
        "fixed": cells(lambda k: f"{k / 100:.2f}",
                       ["9e5", "-7777.125", "ERR", "", "NaN", "-0.00", "+5000", "inf"]),
        "computed": cells(lambda k: repr(k * 0.1), ["1e-300", "NA"]),
        "count": cells(str, ["+999999", "", "-888888"]),
        "coded": cells(lambda k: f"{k / 10:.1f}" if k % 9 else "-9999", [""]),
        "science": cells(lambda k: f"{k * 1.7e-9:.3e}", ["12"]),
        "word": cells(lambda k: f"w{k // 900}", ["", '"a,b"']),
    }
    lines = [",".join(row) + "\r\n" for row in zip(*columns.values())]
    lines[draw.integers(100, rows)] = "restarting\r\n"
    lines[draw.integers(100, rows)] = f"{stamps[0]},4444.00,1.5,7777777,1.0,1e3,x\n"
    return (",".join(columns) + "\r\n" + "".join(lines)).encode()
