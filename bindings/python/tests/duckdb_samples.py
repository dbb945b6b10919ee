"""duckdb_samples.py: seeded tables and WHERE clauses for test_duckdb.py."""

import numpy as np
import pyarrow as pa
from arrow_samples import INTEGERS, UNITS, WORDS, from_bytes, pick

GROUP_ROWS = 16384  # at level "fast"
OPERATORS = ["=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM",
             "IS NOT DISTINCT FROM"]
NUMBER_CASTS = ["DOUBLE", "FLOAT", "BIGINT", "HUGEINT", "DECIMAL(38,1)",
                "DECIMAL(18,6)", "VARCHAR", "BOOLEAN"]
TIME_CASTS = ["DATE", "TIMESTAMP", "TIMESTAMP_NS", "TIMESTAMP_S", "TIMESTAMPTZ"]


def decimals(values, precision, scale):
    kind = (pa.decimal128 if precision <= 38 else pa.decimal256)(precision, scale)
    return from_bytes(
        kind, np.stack([values, *[values >> 63] * (kind.bit_width // 64 - 1)], 1))


def typed_columns(draw, rows):
    """Values drift, so that row groups have different ranges."""
    drift = np.arange(rows) * 200 // rows - 100 + draw.integers(-9, 9, rows)
    seconds = np.arange(rows) * 600 + pick(draw, [-10 ** 7, 17 * 10 ** 8])
    for name in INTEGERS:
        step = np.array(np.iinfo(name).max // 255 + 1, name)
        yield pa.array((drift + 128 * name.startswith("u")).astype(name) * step)
    for size in 2, 4, 8:
        values = (drift / 10).astype(f"f{size}")
        values[draw.integers(rows, size=4)] = np.nan, np.inf, -np.inf, -0.0
        yield pa.array(values)
    for unit, count in UNITS.items():
        ticks = seconds * count + draw.integers(count, size=rows)
        yield pa.array(ticks, pa.timestamp(unit))
        yield pa.array(ticks, pa.timestamp(unit, "Europe/Berlin"))
        yield pa.array(drift, pa.duration(unit))
        clock = ticks % (86400 * count)
        yield (pa.array(clock, pa.time64(unit)) if count > 1000 else
               pa.array(clock.astype("i4"), pa.time32(unit)))
    yield pa.array((seconds // 86400).astype("i4"), pa.date32())
    yield pa.array(seconds // 86400 * 86400000, pa.date64())
    for precision, scale in (4, 1), (9, 3), (18, 0), (30, 18), (50, 2):
        yield decimals(drift * 77, precision, scale)
    words = pa.array([*WORDS, "OK", "Grün"]).take(drift % (len(WORDS) + 2))
    yield from (pa.array(drift > 50), words, words.dictionary_encode(),
                pa.array([b"", b"\xff\xfe", b"\0" * 20]).take(drift % 3))


def typed_table(draw, rows):
    columns = {"id": np.arange(rows)}
    for number, values in enumerate(typed_columns(draw, rows)):
        nulls = pick(draw, [None, draw.random(rows) < .1, columns["id"] < GROUP_ROWS])
        columns[f"c{number}"] = values.take(pa.array(columns["id"], mask=nulls))
    return pa.table(columns)


def text_table(draw, rows):
    """A CSV text with irregular cells, and the table that it represents."""
    ids = np.arange(rows)
    times = np.datetime64("2024-01-01", "s") + ids * 60
    levels = [f"{level:.2f}" for level in ids / 500 + draw.normal(size=rows)]
    for cell in "", "", "ERR", "-0.00", "1e6", "-12345.678901", "+7.5":
        levels[draw.integers(100, rows)] = cell
    states = np.array(["on", "OFF", "grün"])[ids // 999 % 3].tolist()
    text = "time,id,level,state\n" + "".join(
        f"{time},{number},{level},{state}\n" for number, (time, level, state)
        in enumerate(zip(times.astype(str).tolist(), levels, states)))
    return text, pa.table({
        "time": times, "id": ids,
        "level": [None if cell in ("", "ERR") else float(cell) for cell in levels],
        "state": states})


class Conditions:
    """Random conditions whose constants occur in a table, or are extreme."""

    def __init__(self, draw, connection, source):
        self.draw = draw
        self.types = [row[:2] for row in
                      connection.execute(f"DESCRIBE FROM {source}").fetchall()]
        self.rows = connection.execute(
            f"SELECT COLUMNS(*)::VARCHAR FROM {source} "
            f"WHERE id % 997 = 0 OR (id + 1) % {GROUP_ROWS} < 2").fetchall()

    def constant(self, column):
        kind, text = self.types[column][1], pick(self.draw, self.rows)[column]
        if self.draw.random() < .2 and kind in ("FLOAT", "DOUBLE"):
            text = pick(self.draw, ["nan", "inf", "-inf", "-0.0", "1000", "-1000"])
        if self.draw.random() < .1 and kind.startswith(("TIMESTAMP", "DATE")):
            text = pick(self.draw, ["infinity", "-infinity"])
        literal = "NULL" if text is None else f"decode(unhex('{text.encode().hex()}'))"
        return f"{literal}::{kind}"

    def wrapper(self, kind):
        """A format that is applied to both sides of a comparison."""
        if self.draw.random() < .6 or kind in ("BLOB", "TIME", "TIME_NS"):
            return "{}"
        if kind == "VARCHAR":
            return "({} COLLATE NOCASE)"
        casts = TIME_CASTS if kind.startswith(("TIMESTAMP", "DATE")) else NUMBER_CASTS
        return f"TRY_CAST({{}} AS {pick(self.draw, casts)})"

    def on_column(self, column):
        name, kind = self.types[column]
        wrap = self.wrapper(kind).format
        left, (a, b, c) = wrap(name), (wrap(self.constant(column)) for _ in range(3))
        operator, negation = pick(self.draw, OPERATORS), pick(self.draw, ["", "NOT"])
        return pick(self.draw, [
            f"{left} {operator} {a}", f"{a} {operator} {left}", f"{left} = {a}",
            f"{left} {negation} BETWEEN {a} AND {b}", f"{left} > {a} AND {left} < {b}",
            f"{left} {negation} IN ({a}, {b}, {c})", f"{left} IS {negation} NULL",
            *[f"{negation} {name}"] * 4 * (kind == "BOOLEAN")])

    def nested(self, depth):
        if depth == 0 or self.draw.random() < .2:
            return self.on_column(self.draw.integers(len(self.types)))
        return (f"{pick(self.draw, ['', '', 'NOT'])} (({self.nested(depth - 1)}) "
                f"{pick(self.draw, ['AND', 'OR'])} ({self.nested(depth - 1)}))")
