"""block_sums.py: a classifier that one block of time changes by a norm of at most 1.

Block privacy rests on that bound, which the recorder cannot check. Nothing here may
therefore let one block affect the contribution of another, or the shape of the result.
Peers see whether a member submits, so only types and shapes cause errors, not values.
"""

from __future__ import annotations

import datetime
import math
import re
import sys
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from numbers import Integral
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import UsageError, notify

Floats = NDArray[np.float64]

# Between these magnitudes, a sum of squares neither overflows nor loses precision.
FEATURE_MAX = 1e100
NORM_MIN = 1e-100

# Beyond these, Unix times were converted with a wrong unit, which shortens the blocks.
DAY_MIN, DAY_MAX = np.datetime64("0001-01-01"), np.datetime64("9999-12-31")

BOOLEANS = {"true": 1, "false": 0}
ISO_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d(?:[T ]\d\d(?::\d\d(?::\d\d(?:\.\d{1,6})?)?)?)?)"
    r"(?:(?<=\.\d{6})\d+)? ?(Z|([+-]\d\d):?(\d\d)?)?", re.ASCII)
TIME_REFUSAL = (
    "invalid start or end 'CELL': expected timestamps, because a number has no unit. "
    'Convert Unix times with np.asarray(times).astype("datetime64[s]") or '
    'pd.to_datetime(times, unit="s"), where "s" is their unit; add a date to '
    "durations, and parse text that is not ISO 8601")
TIME_UNIT_REFUSAL = (
    "invalid start or end 'CELL': expected a year from 1 to 9999. Convert Unix times "
    'with their own unit, such as "datetime64[ms]" for milliseconds')


@dataclass(frozen=True, eq=False)
class ClassSums:
    """A classifier from `class_sums`, or from `Swarm.average` of such classifiers.

    Attributes:
        matrix: An array with a row per class and a column per feature.
        classes: The labels. The rows follow their sorted order, whichever is given.
        blocks: The number of blocks in the sum, which stays on this machine. None for
            a global model.
    """

    matrix: Floats
    classes: tuple[Any, ...]
    # Only class_sums sets it, so that Swarm.average refuses any other matrix.
    blocks: int | None = field(default=None, init=False)
    _summary: str = field(default="", init=False, repr=False)  # for its own user

    def __post_init__(self) -> None:
        object.__setattr__(self, "classes", read_classes(self.classes))

    def predict(self, features: Any) -> NDArray[Any]:
        """Returns the label whose sum has the smallest angle to each row of features.

        Raises:
            UsageError: A feature is missing, or their number differs from the model's.
        """
        rows = read_features(features)
        if rows.shape[1] != self.matrix.shape[1] or not np.isfinite(rows).all():
            raise UsageError(f"invalid features of shape {rows.shape}: expected "
                             f"{self.matrix.shape[1]} finite numbers per window")
        norms = np.linalg.norm(self.matrix, axis=1)
        scores = rows @ self.matrix.T / np.maximum(norms, NORM_MIN)
        scores[:, norms == 0] = -np.inf
        return np.asarray(np.take(self.classes, scores.argmax(axis=1)))


def class_sums(features: Any, labels: Any, start: Any, end: Any, block: Any, *,
               classes: int | Sequence[Any]) -> ClassSums:
    """Sums labelled windows of readings by class, for a swarm with block privacy.

    Time is divided into blocks, counted from 1970-01-01. Times with a zone are
    converted to UTC. The sums of each block are scaled to norm 1, and then added.
    A window is dropped if it crosses a boundary, or lacks a feature, label or time.
    So is one with an unknown label, a negative length or an unreadable value such as
    "ERR", which causes a `Notice`. One such cell makes pandas keep its whole column as
    text, so text that spells a number or an ISO 8601 timestamp counts as that value.
    `Swarm.average` prints the numbers of blocks and windows.
    See [Train privately](../guides/swarm-privacy.md).

    Args:
        features: An array or frame with a row per window. A row may depend only on
            its window's readings and on public data, so do not standardise it with
            this member's statistics.
        labels: The class of each window.
        start: The time of each window's first reading, as `datetime64` or a timestamp
            of pandas or `datetime`. Numbers are refused, because they have no unit.
        end: The time of each window's last reading, in the same form.
        block: The length of a block, as a `timedelta64` such as
            `np.timedelta64(1, "D")`, or a `timedelta` of pandas or `datetime`.
        classes: All labels of the task, in any order. A number N stands for 0 to
            N - 1. Do not derive them from this member's labels.

    Returns:
        This member's classifier without noise, to pass to `Swarm.average`. Without
        any windows, its matrix is zero.

    Raises:
        UsageError: An argument has the wrong type or length.
    """
    rows, names = read_features(features), read_classes(classes)
    for name, values in ("labels", labels), ("start", start), ("end", end):
        if (shape := cells_of(values).shape) != (len(rows),):
            raise UsageError(f"invalid {name} of shape {shape}: expected "
                             f"one value for each of the {len(rows)} windows")
    indices = index_labels(labels, names)
    length = read_block(block)
    blocks, is_inside = locate_windows(start, end, length)
    kept = is_inside & (indices >= 0) & (np.abs(rows) < FEATURE_MAX).all(axis=1)
    if 4 * kept.sum() < len(rows):
        notify(f"class_sums kept only {kept.sum()} of {len(rows)} windows; the others "
               "have invalid values or cross the boundary of a block. Check that `end` "
               "is the time of a window's last reading, or use longer blocks")
    used, places = np.unique(blocks[kept], return_inverse=True)
    sums = np.zeros((len(used), len(names), rows.shape[1]))
    np.add.at(sums, (places, indices[kept]), rows[kept])
    sums /= np.maximum(np.linalg.norm(sums, axis=(1, 2), keepdims=True), NORM_MIN)
    matrix = np.apply_along_axis(math.fsum, 0, sums)  # rounds only once
    matrix.flags.writeable = False
    result = ClassSums(matrix, names)
    object.__setattr__(result, "blocks", len(used))
    object.__setattr__(result, "_summary", (
        f"{len(used)} block{'s' * (len(used) != 1)} of {length}, with {kept.sum()} of "
        f"{len(rows)} windows" + ("" if kept.all() else "; the others are incomplete, "
                                  "invalid or cross a block's boundary")))
    return result


def announce_release(sums: ClassSums) -> None:
    """Not a Notice, which a filter could turn into an error that peers would see."""
    with suppress(AttributeError, OSError, ValueError):  # there is no standard error
        sys.stderr.write(f"qres: the only release covers {sums._summary}\n")
        sys.stderr.flush()


def cells_of(values: Any) -> NDArray[Any]:
    """Unlike np.asarray, does not let one cell of a list change the type of all."""
    if not isinstance(values, (list, tuple)):
        return np.asarray(values)
    try:
        return np.array(values, dtype=object)
    except ValueError:  # arrays of several shapes
        return np.array([*values, None], dtype=object)[:-1]


def to_number(cell: Any) -> float:
    """Returns NaN for anything else."""
    if isinstance(cell, str):
        cell = BOOLEANS.get(cell.strip().lower(), cell)
    if cell is np.ma.masked or isinstance(cell, (complex, np.datetime64)):
        return math.nan
    try:
        return float(cell)
    except (TypeError, ValueError, OverflowError):
        return math.nan


def find_unreadable(cells: Any, is_read: Any, refusal: str) -> NDArray[np.bool_]:
    """Marks the cells of a column that are neither read nor missing.

    If none is read although some have digits, the column's type is at fault.
    """
    is_unreadable = np.array([not read and not is_missing(cell)
                              for cell, read in zip(cells, is_read)], dtype=bool)
    if not np.any(is_read):
        for cell in cells[is_unreadable]:
            if re.search(r"\d", str(cell)):
                raise UsageError(refusal.replace("CELL", f"{cell!s:.60}"))
    return is_unreadable


def notify_unreadable(name: str, cells: Any, is_unreadable: NDArray[np.bool_]) -> None:
    if is_unreadable.any():
        count = is_unreadable.reshape(len(cells), -1).any(axis=1).sum()
        notify(f"class_sums dropped {count} of {len(cells)} windows, because {name} "
               f"such as '{cells[is_unreadable][0]!s:.60}' cannot be read")


def mask_of(values: Any) -> Any:
    return values.mask if isinstance(values, np.ma.MaskedArray) else np.False_


def read_feature_cells(cells: NDArray[Any]) -> Floats:
    """Converts each cell on its own. A row of an unusual length is unreadable."""
    if cells.ndim == 1:
        sizes = [len(row) if cells_of(row).ndim else 0 for row in cells]
        width = max((size for size in sizes if size), key=Counter(sizes).__getitem__,
                    default=0)
        table = np.empty((len(cells), width), dtype=object)
        for index, row in enumerate(cells):
            table[index] = cells_of(list(row) if sizes[index] == width > 0
                                    else [None if sizes[index] == 0 else "..."] * width)
        cells = table
    rows = np.array([to_number(cell) for cell in cells.flat]).reshape(cells.shape)
    if rows.ndim == 2 and rows.size != 0:
        notify_unreadable("features", cells, np.column_stack([
            find_unreadable(column, ~np.isnan(numbers), "invalid features: expected "
                            "numbers, but a column has only values such as 'CELL'")
            for column, numbers in zip(cells.T, rows.T)]))
    return rows


def read_features(features: Any) -> Floats:
    try:
        # NumPy cannot convert pandas.NA.
        rows = np.asarray(features.astype(float) if hasattr(features, "isna")
                          else features, dtype=float)
    except (TypeError, ValueError, OverflowError):
        rows = read_feature_cells(cells_of(features))
    rows = np.where(mask_of(features), np.nan, rows)
    if rows.ndim != 2 or rows.shape[1] == 0:
        raise UsageError(f"invalid features of shape {rows.shape}: expected (windows, "
                         "features), even without any windows")
    return rows


def read_classes(classes: Any) -> tuple[Any, ...]:
    """Sorts the labels, so that all members use the same row for each."""
    ordered = range(int(classes)) if isinstance(classes, Integral) else classes
    names = tuple(ordered) if np.ndim(ordered) == 1 else ()
    if len(set(names)) < max(len(names), 2):
        raise UsageError(f"invalid classes {classes!r}: expected their number or a "
                         "list of distinct labels, at least 2")
    try:
        return tuple(sorted(names))
    except TypeError:  # such as the members of an Enum
        return tuple(sorted(names, key=str))


def is_missing(value: Any) -> bool:
    try:
        return value is None or value is np.ma.masked or bool(value != value)
    except TypeError:  # pandas.NA
        return True
    except (ValueError, ArithmeticError):  # an array, or a signalling NaN
        return False


def label_key(label: Any) -> Any:
    """Equal for a label and its text, since another cell can decide which is read."""
    if isinstance(label, str):
        with suppress(ValueError):
            return int(label)
        return label if math.isnan(number := to_number(label)) else number
    return label


def index_labels(labels: Any, names: tuple[Any, ...]) -> NDArray[np.int64]:
    """The row of each label, or -1 for a missing or unknown one."""
    keys = Counter(map(label_key, names))
    rows = {label_key(name): row for row, name in enumerate(names)
            if keys[label_key(name)] == 1}
    rows.update({name: row for row, name in enumerate(names)})
    values = labels.tolist() if hasattr(labels, "tolist") else labels
    indices = np.full(len(values), -1, dtype=np.int64)
    for index, each in enumerate(values):
        with suppress(TypeError, KeyError):  # it is unhashable or unknown
            indices[index] = rows[each if each in rows else label_key(each)]
    unknown = [each for each, row in zip(values, indices)
               if row < 0 and not is_missing(each)]
    if unknown:
        notify(f"class_sums dropped {len(unknown)} of {len(values)} windows, because "
               f"labels such as {unknown[0]!r} are not in the classes {list(names)}")
    return indices


def to_numpy_time(value: Any) -> Any:
    if hasattr(value, "asm8"):  # pandas, with nanoseconds and in UTC
        return value.asm8
    if isinstance(value, datetime.datetime) and value.tzinfo is not None:
        value = value.astimezone(datetime.timezone.utc).replace(tzinfo=None)
    if isinstance(value, datetime.date):
        return np.datetime64(value)
    return np.timedelta64(value) if isinstance(value, datetime.timedelta) else value


def parse_timestamp(text: str) -> tuple[Any, bool]:
    """Returns ISO 8601 text in UTC, or None, and whether it has a zone."""
    with suppress(ValueError):
        if found := ISO_TIME.fullmatch(text.strip()):
            local, zone, hours, minutes = found.groups()
            offset = 60 * int(hours) + int(hours[0] + (minutes or "0")) if hours else 0
            return np.datetime64(local) - np.timedelta64(offset, "m"), zone is not None
    return None, False


def read_time_cell(cell: Any) -> tuple[Any, str]:
    """Returns a timestamp and its form, which is empty for anything else."""
    value, has_zone = None, getattr(cell, "tzinfo", None) is not None
    if isinstance(cell, str):
        value, has_zone = parse_timestamp(cell)
    elif not is_missing(cell):
        with suppress(OverflowError):
            value = to_numpy_time(cell)
    if not isinstance(value, np.datetime64):
        return None, ""
    # With one fixed unit, the precision of one cell cannot make the others overflow.
    return value.astype("M8[us]"), "timestamps" + " with a zone" * has_zone


def read_time_cells(cells: NDArray[Any]) -> tuple[NDArray[Any], Any, str]:
    read = [read_time_cell(cell) for cell in cells]
    forms = Counter(form for _, form in read if form)
    form = max(forms, key=forms.__getitem__, default="timestamps")
    if 4 * forms[form] < 3 * sum(forms.values()):
        raise UsageError(f"invalid start or end: found {' and '.join(sorted(forms))}; "
                         "use one form for all")
    known = np.array([each == form for _, each in read], dtype=bool)
    notify_unreadable("times", cells, find_unreadable(cells, known, TIME_REFUSAL))
    times = np.array([time for time, each in read if each == form], "M8[us]")
    return times, known, form


def read_times(values: Any) -> tuple[NDArray[Any], NDArray[np.bool_], str]:
    """Returns the valid times since 1970, their places and their form."""
    times = cells_of(values)
    if times.dtype.kind == "M":
        known = np.isfinite(times) & ~mask_of(values)
        times, form = times[known], "timestamps"
    else:
        cells = np.where(mask_of(values), np.array(None), times.astype(object))
        times, known, form = read_time_cells(cells)
    days = times.astype("M8[D]")
    is_date = (days >= DAY_MIN) & (days <= DAY_MAX)
    is_unreadable = find_unreadable(times, is_date, TIME_UNIT_REFUSAL)
    notify_unreadable("times", times, is_unreadable)
    known[known] = is_date
    return times[is_date] - np.datetime64(0, "D"), known, form


def read_block(block: Any) -> Any:
    """Returns the length in the coarsest unit, because a fine one could overflow."""
    length = to_numpy_time(block)
    if (not isinstance(length, np.timedelta64)
            or np.datetime_data(length.dtype)[0] in ("generic", "Y", "M")
            or not length > np.timedelta64(0, "s")):
        raise UsageError(f"invalid block {block!r}: expected a positive, fixed "
                         'duration with its unit, such as np.timedelta64(86400, "s")')
    coarse = (length.astype(f"m8[{unit}]") for unit in ("D", "h", "m", "s", "ms", "us"))
    return next((each for each in coarse if each == length), length)


def locate_windows(start: Any, end: Any,
                   length: Any) -> tuple[NDArray[np.int64], NDArray[np.bool_]]:
    """Returns each window's first block, and whether it ends there."""
    first, has_start, form = read_times(start)
    last, has_end, end_form = read_times(end)
    known = has_start & has_end
    first, last = first[known[has_start]], last[known[has_end]]
    blocks, is_inside = np.zeros(len(known), np.int64), known.copy()
    if not known.any():
        return blocks, is_inside
    if form != end_form:
        raise UsageError(f"start contains {form}, but end contains {end_form}; use one "
                         "form for both")
    is_reversed = last < first
    if is_reversed.any():
        notify(f"class_sums dropped {is_reversed.sum()} of {len(known)} windows, "
               "because they end before they start")
    blocks[known] = first // length
    is_inside[known] = (blocks[known] == last // length) & ~is_reversed
    return blocks, is_inside
