"""random_frames.py: seeded pandas frames of every supported type, index and header."""

import datetime
import decimal

import dateutil.tz
import numpy as np
import pandas as pd
import pyarrow as pa

WORDS = ["", " ", "NA", "nan", "null", "-", "none", "00123", "1.50", "x,y",
         'say "so"', "two\nlines", "a\r", "\u00fc\u4e2d", "2025-06-01", "true",
         " left", "right ", "=", "#", "1e5", "+1", "\t", "inf", "a\0b", "a\0c"]
NAMES = ["a", "a", "temp_c", "T (degC)", "x,y", 'q"q', "", " b ", "time", "index",
         "\u00fc", "1", "two\nlines", "#c", None, 7]
ZONES = ["UTC", "Europe/Berlin", "America/St_Johns", "+05:30", "Asia/Kolkata",
         dateutil.tz.gettz("Europe/London"), dateutil.tz.tzoffset("X", -1800),
         datetime.timezone(datetime.timedelta(hours=2), "CEST")]
UNITS = ["s", "ms", "us", "ns"]
INTEGERS = [f"{sign}int{bits}" for sign in ("", "u") for bits in (8, 16, 32, 64)]
POOL_MAX = 300  # distinct Python objects in a column


def pick(draw, items):
    return items[draw.integers(len(items))]


def holes(draw, rows):
    return draw.random(rows) < pick(draw, [0, 0, .001, .2, .2, 1])


def repeated(draw, rows, make):
    """Objects are made for a few rows only."""
    pool = make(draw, min(rows, POOL_MAX))
    return pool.take(draw.integers(0, max(len(pool), 1), rows)).reset_index(drop=True)


def numbers(draw, rows):
    """Integers of all sizes, at the ends of their ranges, too."""
    kind = pick(draw, INTEGERS)
    limits = np.iinfo(kind)
    values = (draw.integers(limits.min, limits.max, rows, kind, True)
              if draw.random() < .3 else draw.integers(0, 100, rows).astype(kind))
    if draw.random() < .3:
        values[:2] = [limits.min, limits.max][:rows]
    if draw.random() < .5:
        return pd.Series(pd.arrays.IntegerArray(values, holes(draw, rows)))
    return pd.Series(values)


def reals(draw, rows):
    kind = pick(draw, ["f2", "f4", "f4", "f8", "f8"])
    values = draw.normal(size=rows) * 10. ** draw.integers(-8, 4 if kind == "f2" else 9)
    if draw.random() < .5:
        values = values.round(int(draw.integers(0, 4)))
    values[holes(draw, rows)] = np.nan
    if draw.random() < .2:
        for special in (np.inf, -np.inf, -0.):
            values[draw.random(rows) < .1] = special
    if kind != "f2" and draw.random() < .3:  # NaN and NA are different values
        return pd.Series(pd.arrays.FloatingArray(values.astype(kind),
                                                 holes(draw, rows)))
    return pd.Series(values.astype(kind))


def times(draw, rows):
    unit = pick(draw, UNITS)
    is_far = unit != "ns" and draw.random() < .2
    first = np.datetime64(int(draw.integers(-3, 4)) * 10 ** (10 if is_far else 9), "s")
    steps = np.cumsum(draw.integers(0, 1000, rows))
    values = first.astype(f"M8[{unit}]") + steps.astype(f"m8[{unit}]")
    values[holes(draw, rows)] = np.datetime64("NaT")
    series = pd.Series(values)
    if not is_far and draw.random() < .6:
        series = series.dt.tz_localize("UTC").dt.tz_convert(pick(draw, ZONES))
    return series


def texts(draw, rows):
    chosen = np.array(WORDS, object)[draw.choice(len(WORDS), draw.integers(1, 20))]
    values = chosen[draw.integers(0, len(chosen), rows)]
    values[holes(draw, rows)] = None
    return pd.Series(values, dtype=pick(draw, [
        "str", "string", "string[python]", object, pd.StringDtype("python", np.nan)]))


def truths(draw, rows):
    values = draw.random(rows) < .5
    if draw.random() < .5:
        return pd.Series(pd.arrays.BooleanArray(values, holes(draw, rows)))
    return pd.Series(values)


def durations(draw, rows):
    values = draw.integers(-10 ** 9, 10 ** 9, rows).astype(f"m8[{pick(draw, UNITS)}]")
    values[holes(draw, rows)] = np.timedelta64("NaT")
    return pd.Series(values)


def periods(draw, rows):
    index = pd.PeriodIndex.from_ordinals(
        draw.integers(-200, 200, rows), freq=pick(draw, ["M", "Q-NOV", "W", "D", "h"]))
    return pd.Series(index).mask(holes(draw, rows))


def few_objects(draw, rows):
    start = datetime.datetime(2025, 6, 1)
    make = pick(draw, [
        lambda n: start.date() + datetime.timedelta(n // 2),
        lambda n: start + datetime.timedelta(0, n, n),
        lambda n: (start + datetime.timedelta(0, n, n)).time(),
        lambda n: (start + datetime.timedelta(0, n)).replace(tzinfo=datetime.UTC),
        lambda n: datetime.timedelta(0, n, n), lambda n: n, lambda n: n / 8,
        lambda n: decimal.Decimal(n).scaleb(-(n % 5)), lambda n: n % 2 == 0,
        lambda n: n.to_bytes(4, "little", signed=True)[:n % 5]])
    null = pick(draw, [None, np.nan, pd.NA, pd.NaT])
    cells = draw.integers(-10 ** 6, 10 ** 6, rows).tolist()
    return pd.Series([null if hole else make(n)
                      for n, hole in zip(cells, holes(draw, rows))], dtype=object)


def objects(draw, rows):
    return repeated(draw, rows, few_objects)


def few_arrows(draw, rows):
    counts, mask = draw.integers(0, 100, rows), holes(draw, rows)
    integers, words = pa.array(counts, mask=mask), pa.array(
        [WORDS[n % len(WORDS)] for n in counts], pa.string(), mask=mask)
    unit = pick(draw, UNITS)
    array = pick(draw, [
        lambda: integers.cast(pick(draw, [*INTEGERS, "bool", "float", "double"])),
        lambda: pa.array(np.where(counts < 9, np.nan, counts / 8).astype(
            pick(draw, ["f2", "f4", "f8"])), mask=mask),
        lambda: integers.cast(pa.timestamp(unit, pick(draw, [None, *ZONES[:5]]))),
        lambda: integers.cast(pa.duration(unit)),
        lambda: integers.cast("int32").cast("date32").cast(
            pick(draw, ["date32", "date64"])),
        lambda: integers.cast("int32").cast(pa.time32(pick(draw, UNITS[:2]))),
        lambda: integers.cast(pa.time64(pick(draw, UNITS[2:]))),
        lambda: integers.cast(pa.decimal128(30, int(draw.integers(0, 9)))),
        lambda: words.cast(pick(draw, ["string", "large_string", "binary"])),
        lambda: words.dictionary_encode(), lambda: pa.nulls(rows)])()
    return pd.Series(pd.arrays.ArrowExtensionArray(array))


def arrows(draw, rows):
    return repeated(draw, rows, few_arrows)


def is_half(series):
    """An index of pandas cannot hold float16."""
    return str(series.dtype) in ("float16", "halffloat[pyarrow]")


def distinct(draw, count):
    """An index without nulls and repetitions."""
    while True:
        make = pick(draw, [numbers, reals, times, texts, truths, durations, periods,
                           objects])
        series = make(draw, count).dropna()
        if not is_half(series):
            series = series[[one == one and one not in series.tolist()[:i]
                             for i, one in enumerate(series.tolist())]].iloc[:count]
            return pd.Index(series.array, series.dtype)


def categoricals(draw, rows):
    count = int(draw.integers(0, 9))
    categories = pick(draw, [
        *[lambda: distinct(draw, count)] * 6, lambda: pd.RangeIndex(count),
        lambda: pd.interval_range(0, periods=count, freq=pick(draw, [1, .25])),
        lambda: pd.date_range("2025", periods=count),
        lambda: pd.Index([1, "1", (2, "a"), 2.5][:count], object)])()
    codes = draw.integers(-1, len(categories), rows)
    return pd.Series(pd.Categorical.from_codes(codes, categories, draw.random() < .5))


KINDS = [numbers, numbers, reals, reals, times, texts, truths, durations, periods,
         objects, arrows, categoricals]


def make_index(draw, rows):
    start, step = int(draw.integers(-5, 5)), pick(draw, [1, 1, 3, -2])
    unit, zone = pick(draw, UNITS), pick(draw, [None, *ZONES])
    kind = draw.integers(7)
    if kind == 0:
        index = pd.RangeIndex(start, start + rows * step, step)
    elif kind == 1:
        freq = pick(draw, ["s", "10min", "h", "-1h"] + (
            ["B", "MS", pd.DateOffset(months=2)] if rows < 400 else []))
        index = pd.date_range("2025-03-29", periods=rows, freq=freq, tz=zone, unit=unit)
    elif kind == 2:
        index = pd.timedelta_range(0, periods=rows, freq="5s", unit=unit)
    elif kind == 3:
        levels = [pick(draw, [distinct, distinct, lambda _, n: pd.RangeIndex(n)])(
            draw, 6) for _ in range(draw.integers(1, 4))]
        levels = [level if len(level) and rows else pd.RangeIndex(3)
                  for level in levels]
        return pd.MultiIndex(levels, [draw.integers(-(rows > 99), len(level), rows)
                                      for level in levels],
                             names=[None, "site", 3][:len(levels)])
    else:
        series = pick(draw, KINDS)(draw, rows)
        series = reals(draw, rows).astype("f4") if is_half(series) else series
        index = pd.Index(series.array, series.dtype)
        if not index.equals(index.copy(deep=True)):  # NaN in an Arrow array
            index = index.astype("f8")
    return index.rename(pick(draw, [None, None, "when", "a", 0, ("x", 1)]))


def make_header(draw, count):
    names = [pick(draw, NAMES) for _ in range(count)]
    return pick(draw, [
        *[lambda: pd.Index(names)] * 4, lambda: pd.Index(names, object, name="sensor"),
        lambda: pd.RangeIndex(count), lambda: pd.Index(np.arange(count, dtype="i2")),
        lambda: pd.date_range("2025", periods=count, tz=pick(draw, [None, *ZONES]),
                              unit=pick(draw, UNITS)),
        lambda: pd.CategoricalIndex([str(name) for name in names]),
        lambda: pd.period_range("2025-01", periods=count, freq="M"),
        lambda: pd.MultiIndex.from_arrays(
            [[str(name) for name in names], draw.integers(0, 3, count)],
            names=["site", None])])()


def make_frame(draw, rows, width):
    frame = pd.DataFrame({i: pick(draw, KINDS)(draw, rows) for i in range(width)})
    frame.columns = make_header(draw, width)
    if draw.random() < .6:
        frame.index = make_index(draw, rows)
    return frame
