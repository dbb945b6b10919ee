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
import time
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from numbers import Integral, Real
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from .errors import UsageError, notify, visible

Floats = NDArray[np.float64]

# Between these magnitudes, a sum of squares neither overflows nor loses precision.
FEATURE_MAX = 1e100
NORM_MIN = 1e-100
ROUNDING = 2.0**-50  # so that 0.3 starts a block of 0.1, although 0.3 / 0.1 < 3

RELEASE_PAUSE_S = 10.0  # in which the user can interrupt the only release
EXCESS_BLOCKS = 10  # times the declared number contradict the declaration
EPOCH_SECONDS_MAX = 1e11  # in the year 5138, or in 1973 as milliseconds
TIME_UNITS = (("days", 86400), ("h", 3600), ("min", 60), ("s", 1))
BOOLEANS = {"true": 1, "false": 0}
ISO_TIME = re.compile(
    r"(\d{4}-\d\d-\d\d(?:[T ]\d\d(?::\d\d(?::\d\d(?:\.\d{1,6})?)?)?)?)"
    r"(?:(?<=\.\d{6})\d+)? ?(Z|([+-]\d\d):?(\d\d)?)?", re.ASCII)


class Origin(NamedTuple):
    """How a member's sums came about. Only its own user is told."""

    length: str = "unknown length"  # of a block
    doubt: str = ""  # about the unit of the times
    windows: int = 0
    kept: int = 0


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
    _origin: Origin = field(default=Origin(), init=False, repr=False)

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

    Time is divided into blocks, counted from 0 or from 1970-01-01. Times with a zone
    are converted to UTC. The sums of each block are scaled to norm 1, and then added.
    A window is dropped if it crosses a boundary, or lacks a feature, label or time.
    So is one with an unknown label, a negative length or an unreadable value such as
    "ERR", which causes a `Notice`. One such cell makes pandas keep its whole column as
    text, so text that spells a number or an ISO 8601 timestamp counts as that value.
    `Swarm.average` prints the numbers of blocks and windows, and then waits 10 s, or
    its `timeout` if that is less, so that you can interrupt the only release.
    See [Train privately](../guides/swarm-privacy.md).

    Args:
        features: An array or frame with a row per window. A row may depend only on
            its window's readings and on public data, so do not standardise it with
            this member's statistics.
        labels: The class of each window.
        start: The time of each window's first reading: numbers, or timestamps or
            durations of NumPy, pandas or `datetime`.
        end: The time of each window's last reading, in the same form.
        block: The length of a block. A number in the unit of `start` if that contains
            numbers, and otherwise a duration such as `np.timedelta64(1, "D")`.
        classes: All labels of the task, in any order. A number N stands for 0 to
            N - 1. Do not derive them from this member's labels.

    Returns:
        This member's classifier without noise, to pass to `Swarm.average`. Without
        any windows, its matrix is zero.

    Raises:
        UsageError: The lengths, types or units of the arguments do not match.
    """
    rows, names = read_features(features), read_classes(classes)
    for name, values in ("labels", labels), ("start", start), ("end", end):
        if (shape := cells_of(values).shape) != (len(rows),):
            raise UsageError(f"invalid {name} of shape {shape}: expected "
                             f"one value for each of the {len(rows)} windows")
    indices = index_labels(labels, names)
    blocks, is_inside, times = locate_windows(start, end, block)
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
    object.__setattr__(result, "_origin", Origin(*describe_block(block, times),
                                                 len(rows), int(kept.sum())))
    return result


def announce_release(sums: ClassSums, declared: int, timeout: float | None) -> None:
    """Tells the user what is about to be released, and leaves time to interrupt it.

    Peers can see when a member submits, so the pause does not depend on the warnings.
    Nor are those a Notice, which a filter could hide or turn into an error.
    """
    assert sums.blocks is not None
    length, doubt, windows, kept = sums._origin
    pause_s = RELEASE_PAUSE_S if timeout is None else min(timeout, RELEASE_PAUSE_S)
    lines = [f"the only release covers {sums.blocks} block{'s' * (sums.blocks != 1)} "
             f"of {length}, with {kept} of {windows} windows"
             + ("; the others are incomplete, invalid or cross a block's boundary"
                if kept < windows else "")]
    if doubt:
        lines.append(f"warning: {doubt}")
    if 0 < EXCESS_BLOCKS * declared < sums.blocks:
        lines.append(f"warning: {sums.blocks} blocks are far more than the {declared} "
                     "of --privacy-blocks. Epsilon covers only one such block; check "
                     "that `block` has the unit of the times")
    if pause_s > 0:
        lines.append(f"releasing in {pause_s:g} s; if that is not the block that you "
                     "want to protect, interrupt now (Ctrl-C), which spends no budget")
    with suppress(AttributeError, OSError, ValueError):  # there is no standard error
        sys.stderr.write("".join(f"qres: {visible(line)}\n" for line in lines))
        sys.stderr.flush()
    time.sleep(pause_s)


def format_seconds(seconds: float) -> str:
    name, size = next((unit for unit in TIME_UNITS if seconds % unit[1] == 0), ("s", 1))
    return "1 day" if seconds == 86400 else f"{seconds / size:.10g} {name}"


def describe_block(block: Any, times: NDArray[Any]) -> tuple[str, str]:
    """Returns the length of a block, and any reason to think that it is unintended."""
    length, second = to_numpy_time(block), np.timedelta64(1, "s")
    if len(times) == 0:  # nothing has checked `block`
        return str(block), ""
    is_duration = isinstance(length, np.timedelta64)
    length = float(length / second if is_duration else length)
    text = format_seconds(length) if is_duration else f"length {length:.15g}"
    typical = float(np.median(np.abs(times / second if is_duration else times / 1.0)))
    if typical < EPOCH_SECONDS_MAX:
        return text + ("" if is_duration else
                       f" ({format_seconds(length)} if the times are seconds)"), ""
    power = min(3, 1 + int(math.log(typical / EPOCH_SECONDS_MAX, 1000)))
    unit, real = ("milli", "micro", "nano")[power - 1] + "seconds", length / 1000**power
    if not is_duration and real >= 1 and (real % 60 == 0 or 60 % real == 0):
        return f"{text} ({format_seconds(real)} if the times are {unit})", ""
    return text, (f"times such as {typical:.3g} cannot be seconds since 1970. If they "
                  f"are {unit}, epsilon covers only {format_seconds(real)}; convert "
                  "the times or `block`")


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


def read_time_cell(cell: Any, is_number: bool) -> tuple[Any, str]:
    """Returns a time and its form, which is empty if it does not suit the block."""
    if is_missing(cell) or isinstance(cell, (bool, np.bool_)):
        return None, ""
    if is_number:
        number = math.nan if isinstance(cell, np.timedelta64) else to_number(cell)
        return (cell if isinstance(cell, np.float32) else number,
                "numbers" if math.isfinite(number) else "")
    value, has_zone = None, getattr(cell, "tzinfo", None) is not None
    if isinstance(cell, str):
        value, has_zone = parse_timestamp(cell)
    else:
        with suppress(OverflowError):
            value = to_numpy_time(cell)
    # With one fixed unit, the precision of one cell cannot make the others overflow.
    if isinstance(value, np.datetime64):
        return (value.astype("M8[us]") - np.datetime64(0, "us"),
                "timestamps with a zone" if has_zone else "timestamps")
    if isinstance(value, np.timedelta64):
        return value.astype("m8[us]"), "durations"
    return None, ""


def read_time_cells(cells: NDArray[Any], block: Any) -> tuple[NDArray[Any], Any, str]:
    is_number = not isinstance(to_numpy_time(block), np.timedelta64)
    read = [read_time_cell(cell, is_number) for cell in cells]
    forms = Counter(form for _, form in read if form)
    form = max(forms, key=forms.__getitem__, default="numbers")
    if 4 * forms[form] < 3 * sum(forms.values()):
        raise UsageError(f"invalid start or end: found {' and '.join(sorted(forms))}; "
                         "use one form for all")
    known = np.array([each == form for _, each in read], dtype=bool)
    expected = ("numbers; for timestamps, use a fixed duration" if is_number else
                "timestamps or durations; for numbers, use a number in their unit")
    notify_unreadable("times", cells, find_unreadable(
        cells, known, "invalid start or end 'CELL': this block requires "
        f"{expected} as the block, and parse text that is not ISO 8601 first"))
    return np.array([value for value, each in read if each == form]), known, form


def read_times(values: Any, block: Any) -> tuple[NDArray[Any], NDArray[np.bool_], str]:
    """Returns the valid times since the origin of the blocks, their places and form."""
    times = cells_of(values)
    if times.dtype.kind in "iufmM":
        known = np.isfinite(times) & ~mask_of(values)
        times = times[known]
        form = {"m": "durations", "M": "timestamps"}.get(times.dtype.kind, "numbers")
    else:
        cells = np.where(mask_of(values), np.array(None), times.astype(object))
        times, known, form = read_time_cells(cells, block)
    if times.dtype.kind == "f" and times.dtype.itemsize < 8 and known.any():
        raise UsageError(f"invalid start or end: {times.dtype} can round a time into "
                         "another block; read the times as float64 or integers")
    if times.dtype.kind == "M":
        times = times - np.datetime64(0, "D")
    return times, known, form


def find_blocks(times: NDArray[Any], form: str, block: Any) -> NDArray[Any]:
    """Never decreases with time, so two readings in a block enclose no other block."""
    length = to_numpy_time(block)
    if isinstance(length, np.timedelta64):
        has_unit = np.datetime_data(length.dtype)[0] not in ("generic", "Y", "M")
        if form != "numbers" and has_unit and length > np.timedelta64(0, "s"):
            coarse = length.astype(times.dtype)  # a finer unit could overflow the times
            return np.asarray(times // (coarse if coarse == length else length))
    elif form == "numbers" and isinstance(length, Real) and 0 < float(length) < np.inf:
        quotient = times.astype(float) / float(length)
        return np.asarray(np.floor(quotient + np.abs(quotient) * ROUNDING))
    expected = ("number in their unit" if form == "numbers"
                else 'fixed duration, such as np.timedelta64(1, "D")')
    raise UsageError(f"invalid block {block!r}: the times are {form}, so expected a "
                     f"positive {expected}")


def locate_windows(start: Any, end: Any,
                   block: Any) -> tuple[NDArray[Any], NDArray[np.bool_], NDArray[Any]]:
    """Returns each window's first block, whether it ends there, and valid starts."""
    first, has_start, form = read_times(start, block)
    last, has_end, end_form = read_times(end, block)
    known = has_start & has_end
    first, last = first[known[has_start]], last[known[has_end]]
    if not known.any():
        return np.zeros(len(known)), known, first
    if form != end_form:
        raise UsageError(f"start contains {form}, but end contains {end_form}; use one "
                         "form for both")
    is_reversed = last < first
    if is_reversed.any():
        notify(f"class_sums dropped {is_reversed.sum()} of {len(known)} windows, "
               "because they end before they start")
    found = find_blocks(first, form, block)
    blocks, is_inside = np.zeros(len(known), found.dtype), known.copy()
    blocks[known] = found
    is_inside[known] = (found == find_blocks(last, form, block)) & ~is_reversed
    return blocks, is_inside, first
