"""arrow_samples.py: seeded random pyarrow tables and polars frames."""

import numpy as np
import polars as pl
import pyarrow as pa

UNITS = {"s": 1, "ms": 10 ** 3, "us": 10 ** 6, "ns": 10 ** 9}
ZONES = [None, None, "UTC", "Europe/Berlin", "America/Argentina/ComodRivadavia"]
WORDS = ["", " ", "ok", "NA", "nan", "00123", "1.50", "true", "2025-06-01", "#x",
         'a,"b"', "line\r\nbreak", "nul\0", "grün", "温度", "twelve bytes", "x" * 13,
         "y" * 300]
NAMES = ["", "a", "a_2", "c1", "time", "0", "#x", " b ", "T (°C)", "k=v;%41", "1\n2"]
INTEGERS = [f"{sign}int{bits}" for sign in ("", "u") for bits in (8, 16, 32, 64)]
GROUP_ROWS = {"fast": 16384, "edge": 16384, "best": 16384, "archive": 65536,
              "standard": 65536}


def pick(draw, items):
    return items[draw.integers(len(items))]


def integers(draw, rows, low, high, dtype="i8"):
    """Constant, slowly changing, extreme or uniform."""
    uniform = draw.integers(low, high, rows, dtype, endpoint=True)
    style = draw.integers(4)
    if style == 0:
        return np.repeat(uniform[:1], rows)
    if style == 1:
        return np.array([low, high, max(low, 0)], dtype)[draw.integers(3, size=rows)]
    if style == 2:
        walk = np.abs(draw.integers(-2, 3, rows).cumsum())
        return np.minimum(walk, min(high, 1 << 40)).astype(dtype)
    return uniform


def floats(draw, rows, size):
    if draw.random() < .25:  # any bits, with subnormal numbers and payloads of NaN
        return np.frombuffer(draw.bytes(rows * size), f"f{size}")
    values = draw.normal(size=rows).cumsum().round(draw.integers(4)).astype(f"f{size}")
    if draw.random() < .5:
        odd = np.array([np.nan, np.inf, -np.inf, -0.0], values.dtype)
        values = np.where(draw.random(rows) < .05, draw.choice(odd, rows), values)
    return values


def strings(draw, rows, kind):
    words = [*WORDS, *map(str, draw.integers(10 ** 15, size=pick(draw, [0, 9, 500])))]
    if "binary" in str(kind):
        words = [b"\xff\xfe", *(word.encode() for word in words)]
    plain = pa.large_binary() if "binary" in str(kind) else pa.large_string()
    chosen = pa.array(words, plain).take(integers(draw, rows, 0, len(words) - 1))
    return chosen.cast(kind)


def from_bytes(kind, values):
    return pa.Array.from_buffers(kind, len(values), [None, pa.py_buffer(values.copy())])


def decimals(draw, rows, bits):
    precision = int(draw.integers(1, {32: 9, 64: 18, 128: 38, 256: 76}[bits] + 1))
    scale = int(draw.integers(min(precision, 18) + 1))
    top = min(10 ** precision, 1 << 63) - 1
    low = integers(draw, rows, -top, top)
    words = np.stack([low, *[low >> 63] * (bits // 64 - 1)], 1)
    return from_bytes(getattr(pa, f"decimal{bits}")(precision, scale),
                      words.astype("i4") if bits == 32 else words)


def temporal(draw, rows, family, is_polars):
    unit = pick(draw, list(UNITS)[is_polars:])
    if family == "timestamp":
        top = ((1 << 63) - 1) // max(10 ** 6 // UNITS[unit], 1)
        zone = pick(draw, ZONES if is_polars else [*ZONES, "+05:30", "-08:00"])
        return from_bytes(pa.timestamp(unit, zone), integers(draw, rows, -top, top))
    if family == "duration":
        return from_bytes(pa.duration(unit),
                          integers(draw, rows, -1 << 63, (1 << 63) - 1))
    if family == "date":
        days = integers(draw, rows, -719162, 2932896)
        return (from_bytes(pa.date32(), days.astype("i4"))
                if is_polars or draw.random() < .5 else
                from_bytes(pa.date64(), days * 86400000))
    counts = integers(draw, rows, 0, 86400 * UNITS[unit] - 1)
    return (from_bytes(pa.time32(unit), counts.astype("i4")) if unit in ("s", "ms")
            else from_bytes(pa.time64(unit), counts))


def plain_array(draw, rows, is_polars):
    """Without nulls."""
    family = pick(draw, ["integer", "integer", "float", "float", "bool", "string",
                         "binary", "fixed", "decimal", "timestamp", "timestamp",
                         "duration", "date", "clock"])
    if family == "integer":
        limits = np.iinfo(pick(draw, INTEGERS))
        return pa.array(integers(draw, rows, limits.min, limits.max, limits.dtype))
    if family == "float":
        return pa.array(floats(draw, rows, pick(draw, [2, 4, 8])))
    if family == "bool":
        return pa.array(integers(draw, rows, 0, 1).astype(bool))
    if family in ("string", "binary"):
        name = pick(draw, [family, f"large_{family}", f"{family}_view"])
        return strings(draw, rows, getattr(pa, name)())
    if family == "fixed":
        width = pick(draw, [1, 3, 16])
        return from_bytes(pa.binary(width), integers(
            draw, rows, 0, 255, "u1").repeat(width).reshape(rows, width))
    if family == "decimal":
        bits = 128 if is_polars else pick(draw, [32, 64, 128, 256])
        return decimals(draw, rows, bits)
    return temporal(draw, rows, family, is_polars)


def with_nulls(draw, array):
    """The values stay in place under the nulls."""
    share = pick(draw, [0, 0, .01, .5, 1])
    if not share:
        return array
    present = np.packbits(draw.random(len(array)) >= share, bitorder="little")
    return pa.Array.from_buffers(array.type, len(array),
                                 [pa.py_buffer(present), *array.buffers()[1:]])


def dictionary_array(draw, rows):
    """With distinct values in no particular order, and some that are unused."""
    values = (plain_array(draw, 100, False) if draw.random() < .4 else
              strings(draw, 100, pick(draw, [pa.string(), pa.large_string()])))
    if "view" in str(values.type):
        values = values.cast(pa.large_binary())
    distinct = {repr(bits_of(values)[i].as_py()): i for i in range(len(values))}
    values = values.take(list(distinct.values()))
    indices = integers(draw, rows, 0, len(values) // 2, pick(draw, INTEGERS))
    return pa.DictionaryArray.from_arrays(with_nulls(draw, pa.array(indices)), values,
                                          ordered=draw.random() < .5)


def bits_of(array):
    """Floats and times as integers, so that NaN is equal to itself."""
    if pa.types.is_dictionary(array.type):
        return pa.DictionaryArray.from_arrays(array.indices, bits_of(array.dictionary))
    if pa.types.is_floating(array.type) or pa.types.is_temporal(array.type):
        return array.view(f"int{array.type.bit_width}")
    return array


def random_metadata(draw):
    return pick(draw, [None, None, {"unit": "°C"},
                       {draw.bytes(3): draw.bytes(9), "": "", "a=b;c": "%41"}])


def random_shape(draw):
    """A level, and rows and columns; a fifth of the sizes are near a row group."""
    if draw.random() < .8:
        return (pick(draw, list(GROUP_ROWS)), pick(draw, [0, 1, 7, 8, 9, 100, 1000]),
                int(draw.integers(1, 9)))
    level = pick(draw, ["fast", "fast", "fast", "edge", "best", "archive", "standard"])
    rows = GROUP_ROWS[level] + pick(draw, [-1, 0, 1, 1, 777])
    return level, rows, int(draw.integers(1, 4))


def random_table(seed):
    """A table of sliced and chunked columns, and a level."""
    draw = np.random.default_rng([1, seed])
    level, rows, count = random_shape(draw)
    fields, columns = [], []
    for i in range(count):
        skipped, style = pick(draw, [0, 0, 3, 8]), draw.random()
        array = (pa.nulls(rows + skipped) if style < .03 else
                 dictionary_array(draw, rows + skipped) if style < .2 else
                 with_nulls(draw, plain_array(draw, rows + skipped, False)))[skipped:]
        cuts = [0, *sorted(draw.integers(rows + 1, size=pick(draw, [0, 0, 2]))), rows]
        columns.append(pa.chunked_array([array[a:b] for a, b in zip(cuts, cuts[1:])]))
        is_nullable = style < .03 or array.null_count > 0 or draw.random() < .8
        fields.append(pa.field(pick(draw, NAMES) if draw.random() < .3 else f"v{i}",
                               array.type, is_nullable, random_metadata(draw)))
    schema = pa.schema(fields, random_metadata(draw))
    return pa.Table.from_arrays(columns, schema=schema), level


def random_series(draw, rows):
    style = draw.random()
    if style < .03:
        return pl.Series([None] * rows, dtype=pl.Null)
    if style < .2:
        series = pl.Series(with_nulls(draw, strings(draw, rows, pa.large_string())))
        listed = sorted({"unused", *series.drop_nulls().unique()})
        order = draw.permutation(len(listed))
        return series.cast(pick(draw, [pl.Enum([listed[i] for i in order]),
                                       pl.Categorical, pl.Categorical("sites")]))
    return pl.Series(with_nulls(draw, plain_array(draw, rows, True)))


def random_frame(seed):
    """A frame that may be a slice or have two chunks, and a level."""
    draw = np.random.default_rng([2, seed])
    level, rows, count = random_shape(draw)
    skipped = pick(draw, [0, 0, 3, 8])
    frame = pl.DataFrame({pick(draw, NAMES) if draw.random() < .3 else f"v{i}":
                          random_series(draw, rows + skipped) for i in range(count)})
    frame, cut = frame.slice(skipped), int(draw.integers(rows + 1))
    if draw.random() < .3:
        frame = frame.slice(0, cut).vstack(frame.slice(cut))
    return frame, level
