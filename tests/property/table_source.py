"""table_source.py: random tables and arrays as loggers and people make them.

Columns are sensors, and what is made of sensors: copies, delays, sums, other
units, fewer digits. After some rows a table may change its character. All
comes from the random.Random that is given.
"""

from __future__ import annotations

import codecs
from array import array
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from itertools import accumulate
from json import dumps, loads
from math import inf, isfinite, nan, sin
from random import Random

from patterned_text import draw_patterned

Series = list[float]  # of int or float
Sensor = Callable[[int], Series]
Link = Callable[[list[Series]], Series]
Spell = Callable[[Series], list[str]]

TYPES = {"i8": "b", "i16": "h", "i32": "i", "i64": "q", "u8": "B", "u16": "H",
         "u32": "I", "u64": "Q", "f32le": "f", "f64le": "d"}
UNITS = (1, 1, 1, 10, 0.1, 0.01, 0.001, 0.5, 0.25, 0.125, 0.05, 3.6, 0.3048,
         1 / 3, 1 / 7, 100 / 4095, 3.3 / 1024, 0.514444, 1013.25 / 760)
LIMITS = (0, 1, -1, 0.5, 1e15, -1e15, 1e-300, 1.7e308, -1.7e308, 5e-324,
          3.4e38, 1.17e-38, 0.1, 99999.99)
LETTERS = [*range(0x23, 0x2c), *range(0x2d, 0x3b), *range(0x3c, 0x7f), 0xe9,
           0x20ac, 0x1f321]
STRANGE = ("ERR", "inf", "-Infinity", "1e400", "1e-330", "12.5*", "--", " 7",
           "-0", "-0.0", "+5", "007", "5.", ".5", "1E5", "0x1F", "24:00",
           str(2**63 - 1), str(-2**63), str(2**64 - 1), "99999999999999999999",
           "0.1234567890123456789", "1.7976931348623157e308")


@dataclass
class Table:
    """A file, and the files that are appended to it."""

    suffix: str
    head: bytes  # of the whole
    parts: list[bytes]  # the files
    bodies: list[bytes] = field(default_factory=list)  # without their heads
    separator: str = ","  # of text
    code: str = ""  # of samples, as of array.array
    channels: int = 0
    is_odd: bool = False  # a quote may hold the ends of rows
    is_ragged: bool = False  # a cell has a delimiter without quotes

    def wholes(self, taken: list[int]) -> list[bytes]:
        """What these parts are together; any is right."""
        if self.suffix != "csv":
            return [self.head + b"".join(self.bodies[part] for part in taken)]
        # What cannot be told from rows comes again with each part.
        lines = self.head.splitlines(keepends=True)
        known = [self.head, b"".join(lines[:-1]), codecs.BOM_UTF8, b""]
        return [self.parts[0] + b"".join(self.parts[part].removeprefix(head)
                                         for part in taken[1:])
                for head in known]


# ---- numbers ----------------------------------------------------------------


def float32(series: Series) -> Series:
    return array("f", series).tolist()


def unit_of(rng: Random) -> float:
    return rng.choice(UNITS) if rng.random() < 0.8 else rng.uniform(0, 2)


def draw_limits(rng: Random, rows: int) -> Series:
    bits = rng.choice((7, 8, 15, 16, 24, 31, 32, 53, 62, 63, 64))
    near: Series = [0, 1, -1, 1 << bits, (1 << bits) - 1, -(1 << bits),
                    1 - (1 << bits), (1 << bits) - 2, 1 - (1 << (bits - 1))]
    if rng.random() < 0.3:
        near += LIMITS
    kept = rng.sample(near, rng.randrange(1, len(near)))
    return rng.choices(kept, k=rows)


def make_steps(rng: Random) -> Sensor:
    """Random walks, and readings that stay for a while."""
    size = rng.choice((1, 1, 3, 20, 100, 1000, 1 << 20))
    stay = rng.choice((0, 0, 0, 0.5, 0.9, 0.99))
    unit, start = unit_of(rng), rng.choice((0, 0, 100, 5000, -300))

    def walk(rows: int) -> Series:
        steps = [0 if stay and rng.random() < stay
                 else int(rng.random() * (2 * size + 1)) - size
                 for _ in range(rows)]
        return [unit * (k + start) for k in accumulate(steps)]
    return walk


def make_wave(rng: Random) -> Sensor:
    pace, size = rng.uniform(0.001, 1), rng.choice((1, 10, 50, 1000))
    middle, noise = rng.choice((0, 20, 1013, -40)), rng.choice((0, 0.01, 0.1))

    def wave(rows: int) -> Series:
        return [middle + size * (sin(row * pace) + noise * rng.random())
                for row in range(rows)]
    return wave


def make_noise(rng: Random) -> Sensor:
    span = rng.choice((2, 10, 1000, 1 << 16, 1 << 40))
    unit, low = unit_of(rng), rng.choice((0, 0, -span // 2))
    return lambda rows: [unit * (int(rng.random() * span) + low)
                         for _ in range(rows)]


def make_count(rng: Random) -> Sensor:
    start = rng.choice((0, 1, 1000, 1 << 31, 1700000000))
    step = rng.choice((1, 1, 2, 10, 60, -1, 1000))
    skips = rng.choice((0, 0, 0.01, 0.3))

    def count(rows: int) -> Series:
        steps: Series = [step * (1 + (skips != 0 and rng.random() < skips))
                         for _ in range(rows)]
        return list(accumulate(steps, initial=start))[:rows]
    return count


def make_events(rng: Random) -> Sensor:
    rate, size = rng.choice((0.001, 0.02, 0.2)), rng.choice((1, 100, 1e6))
    rest = rng.choice((0, 0, 1, -999, 21.5))
    return lambda rows: [rest if rng.random() > rate else
                         round(size * rng.random(), 1) for _ in range(rows)]


def make_constant(rng: Random) -> Sensor:
    value = rng.choice((0, 1, -1, 21.5, 1e9, rng.random(), *LIMITS))
    return lambda rows: [value] * rows


def make_sensor(rng: Random) -> Sensor:
    kind = rng.random()
    if kind < 0.03:
        return lambda rows: draw_limits(rng, rows)
    if kind < 0.06:
        return lambda rows: [rng.uniform(-1, 1) * 10 ** rng.randrange(-20, 20)
                             for _ in range(rows)]
    make = rng.choices((make_steps, make_wave, make_noise, make_count,
                        make_events, make_constant), (8, 4, 2, 2, 2, 1))[0]
    return make(rng)


# ---- what is made of other columns ------------------------------------------


def make_scaled(rng: Random, of: int) -> Link:
    factor, more = rng.choice(((1.8, 32), (5 / 9, -160 / 9), (2, 0), (-1, 0),
                               (0.001, 0), (1, 273.15), (unit_of(rng), 0),
                               (rng.uniform(-3, 3), rng.uniform(-9, 9))))
    return lambda others: [factor * value + more for value in others[of]]


def make_normal(_: Random, of: int) -> Link:
    """Mean 0 and deviation 1, as data sets are prepared."""
    def normal(others: list[Series]) -> Series:
        values = others[of]
        mean = sum(values) / max(len(values), 1)
        spread = sum(abs(value - mean) for value in values) or 1
        return [(value - mean) * len(values) / spread for value in values]
    return normal


def make_delayed(rng: Random, of: int) -> Link:
    delay = rng.choice((1, 1, 2, 5, 60))
    return lambda others: (others[of][:1] * delay + others[of])[
        :len(others[of])]


def make_rounded(rng: Random, of: int) -> Link:
    places = rng.choice((0, 1, 1, 2, -1))
    return lambda others: [round(value, places) if isfinite(value) else value
                           for value in others[of]]


def make_noisy(rng: Random, of: int) -> Link:
    span, factor = rng.choice((2, 3, 10)), rng.choice((1, 1, 2, 0.5))
    return lambda others: [factor * value + int(rng.random() * span)
                           for value in others[of]]


def make_summed(rng: Random, of: int) -> Link:
    sign, other = rng.choice((1, 1, -1)), rng.random()

    def summed(others: list[Series]) -> Series:
        second = others[int(other * len(others))]
        return [a + sign * b for a, b in zip(others[of], second)]
    return summed


def make_link(rng: Random, count: int) -> Link:
    of = rng.randrange(count)
    kind = rng.randrange(10)
    if kind == 0:
        return lambda others: list(others[of])
    if kind == 1:
        return lambda others: float32(others[of])
    make = (make_scaled, make_scaled, make_normal, make_delayed, make_rounded,
            make_noisy, make_noisy, make_summed)[kind - 2]
    return make(rng, of)


def draw_series(rng: Random, columns: int, rows: int) -> list[Series]:
    """One to three stretches, each with columns of its own character."""
    count = rng.choice((1, 1, 2, 3))
    ends = sorted(rng.randrange(rows + 1) for _ in range(count - 1)) + [rows]
    linked = rng.choice((0, 0.5, 0.8))
    all_series: list[Series] = [[] for _ in range(columns)]
    start = 0
    for end in ends:
        made: list[Series] = []
        linked = rng.choice((linked, 0, 0.5, 0.8))
        for index in range(columns):
            if index != 0 and rng.random() < linked:
                made.append(make_link(rng, index)(made))
            else:
                made.append(make_sensor(rng)(end - start))
        for series, more in zip(all_series, made):
            series += more
        start = end
    return all_series


# ---- arrays -----------------------------------------------------------------


def to_cells(rng: Random, code: str, series: Series) -> array[float]:
    if code in "fd":
        cells = array(code, series)
        if rng.random() < 0.2:
            strange = (nan, inf, -inf, -0.0, 5e-324)
            start, run = rng.randrange(len(cells)), rng.choice((1, 1, 20))
            for at in range(start, min(start + run, len(cells))):
                cells[at] = rng.choice(strange)
        return cells
    bits = 8 * array(code).itemsize
    low = -(1 << (bits - 1)) if code.islower() else 0
    high = low + (1 << bits) - 1
    whole = [int(value) if isfinite(value) else 0 for value in series]
    if min(whole) < low or max(whole) > high:
        whole = ([min(max(value, low), high) for value in whole]
                 if rng.random() < 0.5 else
                 [(value - low) % (1 << bits) + low for value in whole])
    return array(code, whole)


def npy_head(code: str, rows: int, channels: int) -> bytes:
    size = array(code).itemsize
    kind = "f" if code in "fd" else "i" if code.islower() else "u"
    descr = f"{'|' if size == 1 else '<'}{kind}{size}"
    shape = f"({rows}, {channels})" if channels > 1 else f"({rows},)"
    text = (f"{{'descr': '{descr}', 'fortran_order': False, "
            f"'shape': {shape}, }}")
    text += " " * (-(len(text) + 11) % 64) + "\n"
    return b"\x93NUMPY\x01\x00" + len(text).to_bytes(2, "little") + \
        text.encode()


def draw_array(rng: Random, suffix: str, name: str, channels: int,
               ends: list[int]) -> Table:
    """Rows up to each of `ends` are a part."""
    code = TYPES[name]
    cells: array[float] = array(
        code, bytes(ends[-1] * channels * array(code).itemsize))
    for index, series in enumerate(draw_series(rng, channels, ends[-1])):
        cells[index::channels] = to_cells(rng, code, series)
    data = cells.tobytes()
    row = channels * cells.itemsize
    heads = [npy_head(code, end - start, channels) if suffix == "npy" else b""
             for start, end in zip([0, *ends[:-1], 0], [*ends, ends[-1]])]
    bodies = [data[start * row:end * row]
              for start, end in zip([0, *ends], ends)]
    parts = [head + body for head, body in zip(heads, bodies)]
    return Table(suffix, heads[-1], parts, bodies, code=code,
                 channels=channels)


# ---- cells of text ----------------------------------------------------------


def spell_format(form: str) -> Spell:
    return lambda series: [form % value for value in series]


def spell_shortest32(series: Series) -> list[str]:
    cells = []
    for value in float32(series):
        cell = f"{value:.7g}"
        if isfinite(value) and float32([float(cell)])[0] != value:
            cell = f"{value:.9g}"
        cells.append(cell)
    return cells


def make_dressed(rng: Random) -> Spell:
    """Thousands parted, filled up with spaces or zeros, quoted at need."""
    mark = rng.choice((",", ",", "'", " ", "\u00a0", "\u2019"))
    places = rng.choice((0, 1, 2, 3))
    form = rng.choice(("{}", "{:>12}", "{:<12}", " {:>9}", "{} kW", "${}"))

    def spell(series: Series) -> list[str]:
        cells = [form.format(f"{value:,.{places}f}".replace(",", mark))
                 for value in series]
        return [f'"{cell}"' if "," in cell else cell for cell in cells]
    return spell


def make_spell(rng: Random, plain: bool) -> Spell:
    kind = rng.random()
    if kind < 0.4:
        return spell_format(f"%.{rng.choice((0, 1, 1, 2, 2, 3, 4, 6, 8))}f")
    if kind < 0.6:
        return spell_format(f"%.{rng.randrange(1, 18)}g")
    if kind < 0.7:
        return lambda series: [repr(value) for value in series]
    if kind < 0.75:
        return lambda series: [repr(value) for value in float32(series)]
    if kind < 0.8:
        return spell_shortest32
    if kind < 0.9 or plain:
        return spell_format(f"%.{rng.randrange(16)}{rng.choice('eE')}")
    if kind < 0.93:
        return make_dressed(rng)
    return spell_format(rng.choice(
        ("%+.2f", "%8.2f", "%07.2f", "%.1f%%", "$%.2f", '"%.3f"', "%.1f C",
         "T%.0f", "%.0f.", "%.2fm", "%.18e", "%.20g", "%.18f", "%-9.1f")))


def draw_words(rng: Random, rows: int) -> list[str]:
    kind = rng.randrange(8)
    if kind == 0:
        return [f"node-{rng.randrange(20):03d}" for _ in range(rows)]
    if kind == 1:
        return [f"{rng.getrandbits(40):010X}" for _ in range(rows)]
    if kind == 2:
        words = ["ok", "warn", "pump on", "a \u00b5", '"x, ""y"""', "-", ""]
        return [" ".join(rng.choices(words, k=3)).strip('"').replace('"', "'")
                for _ in range(rows)]
    words = rng.sample(["ok", "fail", "ON", "OFF", "n/a", "A", "B", "true",
                        "idle", '"a, ""b"""', "", "12", "\u00b0C"], 4)
    if kind == 3:
        return ["".join(map(chr, rng.choices(LETTERS, k=rng.randrange(30))))
                for _ in range(rows)]
    if kind == 4:
        return [words[0]] * rows
    return rng.choices(words, (90, 5, 4, 1), k=rows)


WRITTEN = (
    "%m/%d/%Y %I:%M:%S %p", "%m/%d/%y %I:%M%p", "%d.%m.%y %H:%M", "%y-%m-%d",
    "%d-%b-%Y %H:%M:%S", "%d/%b/%Y:%H:%M:%S +0200", "%a %b %d %H:%M:%S %Y",
    "%d%b%Y:%H:%M:%S", "%B %d %Y %H:%M", "%Y%m%d:%H%M", "%Y%m%d%H%M%S",
    "%Y%m%d%H%M", " %Y-%m-%d %H:%M:%S", "%Y-%jT%H:%M:%S", "%I:%M %p",
    "%Y-%m-%d  %H:%M:%S")


def write_times(rng: Random, times: list[int]) -> list[str]:
    """As strftime has them, some without zeros in front, and durations."""
    form, kind = rng.choice(WRITTEN), rng.randrange(8)
    if kind == 0:
        return [f"{time // 3600 % 500}:{time // 60 % 60:02d}:{time % 60:02d}"
                for time in times]
    dates = [datetime(1970, 1, 1) + timedelta(seconds=time) for time in times]
    if kind == 1:
        return [str(date + timedelta(milliseconds=rng.choice((0, 250))))
                for date in dates]
    cells = [date.strftime(form) for date in dates]
    if kind == 2:
        return [cell.replace("/0", "/").replace(" 0", " ").lstrip("0")
                for cell in cells]
    return [cell.upper() for cell in cells] if kind == 3 else cells


def draw_times(rng: Random, rows: int, plain: bool) -> list[str]:
    step, jitter = rng.choice((1, 10, 60, 3600)), rng.choice((0, 0, 0.05))
    steps = [step + (jitter != 0 and rng.random() < jitter)
             for _ in range(rows)]
    times = list(accumulate(steps, initial=rng.randrange(1 << 31)))[:rows]
    if not plain and rng.random() < 0.5:
        return write_times(rng, times)
    kind = rng.randrange(6)
    if kind == 0:
        return [str(time) for time in times]
    if kind == 1:
        return [f"{time}{rng.randrange(1000):03d}" for time in times]
    if kind == 5:
        places = rng.choice((3, 6, 9))
        return [f"{time}.{rng.randrange(10 ** places):0{places}d}"
                for time in times]
    form = ("{0:04d}-{1:02d}-{2:02d}T{3:02d}:{4:02d}:{5:02d}Z",
            "{0:04d}-{1:02d}-{2:02d} {3:02d}:{4:02d}:{5:02d}",
            "{2:02d}.{1:02d}.{0:04d} {3:02d}:{4:02d}")[kind - 2]
    return [form.format(1970 + time // 31536000,
                        time // 2678400 % 12 + 1, time // 86400 % 28 + 1,
                        time // 3600 % 24, time // 60 % 60, time % 60)
            for time in times]


def lose_cells(rng: Random, cells: list[str]) -> None:
    """Missing ones, alone or for a while, and now and then a word."""
    word = rng.choice(("", "", "NaN", "NA", "null", "-999", "-"))
    for _ in range(rng.choice((1, 3, len(cells) // 10 + 1))):
        start = rng.randrange(len(cells))
        size = min(rng.choice((1, 1, 1, 30)), len(cells) - start)
        cells[start:start + size] = [word] * size
    if rng.random() < 0.1:
        for _ in range(rng.choice((1, 2, 20))):
            cells[rng.randrange(len(cells))] = rng.choice(STRANGE)


def draw_column(rng: Random, series: Series, plain: bool) -> list[str]:
    cells = make_spell(rng, plain)(series)
    own = Random("".join(cells))  # leaves the other columns of a seed alone
    if not plain and own.random() < 0.1:
        cells = draw_patterned(own, len(series))
    if len(cells) > 100 and rng.random() < 0.1:
        half = len(cells) // 2
        cells[half:] = make_spell(rng, plain)(series[half:])
    if rng.random() < 0.25:
        lose_cells(rng, cells)
    return cells


# ---- tables -----------------------------------------------------------------


def set_in_columns(rng: Random, texts: list[list[str]]) -> list[str]:
    """Cells that begin or end below each other, or have one space between."""
    columns = []
    gap = rng.choice((" ", " ", "  ", " \t", "   "))
    for cells in texts:
        width = rng.choice((0, 1, 1, 1)) * max(map(len, cells), default=0)
        side = rng.choice((str.rjust, str.rjust, str.ljust))
        columns.append([side(cell, width) for cell in cells])
    return [gap.join(cells) for cells in zip(*columns)]


def spell_value(cell: str) -> str:
    try:
        loads(cell, parse_constant=int)
        return cell
    except ValueError:
        return dumps(cell, ensure_ascii=len(cell) % 2 == 0)


def write_objects(rng: Random, texts: list[list[str]]) -> list[str]:
    """An object a row; some lack keys, or have them in another order."""
    comma, colon = rng.choice(((",", ":"), (", ", ": "), (" , ", " :")))
    loss, turn = rng.choice((0, 0, 0.3)), rng.choice((0, 0, 0, 0.01, 0.5))
    lines = []
    for cells in zip(*texts):
        members = [f'"c{index}"{colon}{spell_value(cell)}'
                   for index, cell in enumerate(cells)
                   if not loss or rng.random() >= loss]
        if turn and rng.random() < turn:
            members.reverse()
        lines.append("{" + comma.join(members) + "}")
    return lines


def spoil_rows(rng: Random, lines: list[str]) -> None:
    for _ in range(rng.choice((1, 1, 5))):
        lines[rng.randrange(len(lines))] = rng.choice(
            ("", "# restart", "1", "a,b;c\td,e,f,g,h,i,j,k,l,m,n", '"'))


def draw_head(rng: Random, columns: int, separator: str, ending: str) -> str:
    kind = rng.random()
    if kind < 0.15:
        return ""
    names = [f"{rng.choice(('t', 'temp (C)', 'p', 'flow'))}{index}"
             for index in range(columns)]
    before = "" if kind < 0.9 else rng.choice(("\ufeff", f"# 7{ending}"))
    return before + separator.join(names) + ending


def draw_table(rng: Random, columns: int, ends: list[int],
               plain: bool) -> Table:
    """Rows up to each of `ends` are a part; `plain`: cells can be compared."""
    rows = ends[-1]
    separator = rng.choice((",", ",", ",", ";", "\t"))
    ending = rng.choice(("\n", "\n", "\n", "\r\n"))
    texts = [draw_column(rng, series, plain)
             for series in draw_series(rng, columns, rows)]
    if separator == ";" and rng.random() < 0.5:
        texts = [[cell.replace(".", ",") for cell in cells] for cells in texts]
    if rng.random() < 0.5:
        texts[0] = draw_times(rng, rows, plain)
    while not plain and rng.random() < 0.3:
        texts[rng.randrange(columns)] = draw_words(rng, rows)
    form = 1 if plain else rng.random()
    if form < 0.1:
        lines, separator = set_in_columns(rng, texts), "  "
    elif form < 0.2:
        lines = write_objects(rng, texts)
    else:
        lines = [separator.join(cells) for cells in zip(*texts)]
    is_odd = not plain and rng.random() < 0.05
    if is_odd:
        spoil_rows(rng, lines)
    head = draw_head(rng, columns, separator, ending)
    if 0.1 <= form < 0.2:
        head = ""
    if form < 0.2 and rng.random() < 0.1:
        ending = "\r"
        head = head.replace("\r\n", "\n").replace("\n", ending)
    bodies = [ending.join([*lines[start:end], ""])
              for start, end in zip([0, *ends], ends)]
    if rng.random() < 0.05:
        bodies[-1] = bodies[-1].removesuffix(ending)
    again = head if rng.random() < 0.7 else ""
    parts = [((again if index else head) + body).encode()
             for index, body in enumerate(bodies)]
    return Table("csv", head.encode(), parts, separator=separator,
                 is_odd=is_odd, is_ragged=form >= 0.2 and any(
                     separator in cell and not cell.startswith('"')
                     for cells in texts for cell in cells))
