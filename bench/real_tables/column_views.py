"""column_views.py: converts CSV text to typed columns for the competitors.

A view is one representation of a column's values, such as floats or scaled integers.
Each competitor uses its smallest view. The formatting of values is discarded.
"""

import csv
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from decimal import Decimal
from itertools import product, zip_longest

import numpy as np
import pandas

from .corpus_files import Array, Source

NULLS = {"", "-", "na", "n/a", "nan", "null", "(null)", "none", "nodata", "#"}
# A number with a decimal point or comma, followed by an optional unit.
NUMBER = re.compile(
    r"([-+]?(?:\d+[.,]?\d*|[.,]\d+)(?:[eE][-+]?\d{1,3})?)([A-Za-z%/ ]*)"
)
HEXADECIMAL = re.compile(r"(0x)?[0-9A-Fa-f]{1,15}")
GROUPED_DIGITS = re.compile(r"-?(\d[.,:]?){1,18}")
DATES = ("", "%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%d/%m/%Y", "%m/%d/%Y")
CLOCKS = (
    "",
    "%H:%M",
    "%H:%M:%S",
    "%H:%M:%S.%f",
    "%H:%M:%SZ.%f",
    "%I:%M %p",
    "%I:%M:%S %p",
)
TIME_FORMATS = ["ISO8601"] + [
    " ".join(pair).strip() for pair in product(DATES, CLOCKS) if any(pair)
]
STRAY_SHARE_MAX = 0.05
DECIMALS_MAX = 15


@dataclass(frozen=True)
class Column:
    name: str
    present: Array  # false for a null; views contain only the other rows
    views: dict[str, Array]  # strings have the dtype object


def narrow(values: Array) -> Array:
    """The same integers in the smallest signed type that also fits their deltas."""
    largest = max(int(values.max()), -int(values.min()))
    size = next((size for size in (1, 2, 4) if largest < 1 << 8 * size - 2), 8)
    return values.astype(f"i{size}")


def number_views(words: Sequence[str]) -> dict[str, Array]:
    matches = [match for word in words if (match := NUMBER.fullmatch(word))]
    if len(matches) < len(words) or len({match[2] for match in matches}) > 1:
        return {}
    exact = [Decimal(match[1].replace(",", ".")) for match in matches]
    places = max(0, *(-int(one.normalize().as_tuple().exponent) for one in exact))
    scaled = [int(one.scaleb(places)) for one in exact]
    views = {}
    if max(map(abs, scaled)) < 2**63:
        views["integer"] = narrow(np.array(scaled))
    if places:
        views = float_views(np.array(exact, float)) | views
        with np.errstate(over="ignore"):
            singles = views["float64"].astype("f4")
        # float32 suffices if it rounds to the printed digits of every value.
        if all(
            2 * abs(Decimal(single) - one)
            <= Decimal(1).scaleb(int(one.as_tuple().exponent))
            for single, one in zip(singles.tolist(), exact, strict=True)
        ) and len(np.unique(singles)) == len(np.unique(views["float64"])):
            views["float32"] = singles
        if "scaled" in views:
            views["integer"] = views.pop("scaled")
    return views


def float_views(values: Array) -> dict[str, Array]:
    """The floats, and float32 or scaled integers if they have equal values."""
    views = {values.dtype.name: np.ascontiguousarray(values)}
    with np.errstate(over="ignore"):
        if np.array_equal(values.astype("f4"), values, equal_nan=True):
            views["float32"] = values.astype("f4")
    for places in range(DECIMALS_MAX + 1):
        scaled = np.rint(values.astype("f8") * 10**places)
        if not np.all(np.abs(scaled) < 2**53):
            break
        if np.array_equal((scaled / 10**places).astype(values.dtype), values):
            return views | {"scaled": narrow(scaled)}
    return views


def time_views(words: Sequence[str]) -> dict[str, Array]:
    """Timestamps as integers in their coarsest unit, for each format that fits."""
    views = {}
    for pattern in TIME_FORMATS:
        try:
            times = pandas.to_datetime(list(words), format=pattern, utc=True)
            ticks = times.as_unit("ns").asi8
        except ValueError:
            continue
        views[f"time {pattern}"] = narrow(ticks // max(1, np.gcd.reduce(ticks)))
    return views


def parse_words(words: Sequence[str]) -> dict[str, Array]:
    if views := number_views(words):
        return views
    views = {"text": np.array(words, object)}
    if all(map(HEXADECIMAL.fullmatch, words)):
        return views | {"hex": narrow(np.array([int(word, 16) for word in words]))}
    if all(map(GROUPED_DIGITS.fullmatch, words)):
        digits = [int(re.sub("[.,:]", "", word)) for word in words]
        if len(set(digits)) == len(words):
            views["digits"] = narrow(np.array(digits))
    return time_views(words) or views


def parse_column(name: str, cells: Array) -> Iterator[Column]:
    """No column if all cells are null; two if a few words occur among numbers."""
    present = np.array([cell.lower() not in NULLS for cell in cells])
    if not present.any():
        return
    codes, words = pandas.factorize(cells[present])
    views = parse_words(words)
    if list(views) == ["text"]:
        stray = present & np.array([not NUMBER.fullmatch(cell) for cell in cells])
        if 0 < stray.sum() <= STRAY_SHARE_MAX * present.sum():
            yield from parse_column(name, np.where(stray, "", cells))
            yield from parse_column(f"{name} (words)", np.where(stray, cells, ""))
            return
    yield Column(name, present, {kind: view[codes] for kind, view in views.items()})


def parse_table(source: Source) -> tuple[bytes, list[Column]]:
    """The text outside the rows (header and remarks), and the typed columns."""
    lines = source.read().removeprefix(b"\xef\xbb\xbf").splitlines()
    header, body = lines[: source.header_lines], lines[source.header_lines :]
    delimiter = source.delimiter.encode()
    remarks = [line for line in body if delimiter not in line]
    table = (header[-1:] or [b""]) + [line for line in body if delimiter in line]
    rows = csv.reader(
        (line.decode("latin-1") for line in table), delimiter=source.delimiter
    )
    columns: list[Column] = []
    for index, cells in enumerate(zip_longest(*rows, fillvalue="")):
        name, *values = map(str.strip, cells)
        columns += parse_column(name or f"c{index}", np.array(values, object))
    return b"\n".join(header + remarks), columns


def split_array(array: Array) -> list[Column]:
    """One column per channel, with NaN as null."""
    columns = []
    for index, values in enumerate(array.T):
        present = ~np.isnan(values)
        if present.any():
            columns.append(Column(f"c{index}", present, float_views(values[present])))
    return columns
