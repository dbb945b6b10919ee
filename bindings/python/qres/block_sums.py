"""block_sums.py: a classifier that one block of time changes by a norm of at most 1.

Block privacy rests on that bound, which the recorder cannot check. Nothing here may
therefore let one block affect the contribution of another, or the shape of the result.
Peers see whether a member submits, so only types and shapes cause errors, not values.
"""

from __future__ import annotations

import datetime
import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from numbers import Integral, Real
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import UsageError, notify

Floats = NDArray[np.float64]

# Between these magnitudes, a sum of squares neither overflows nor loses precision.
FEATURE_MAX = 1e100
NORM_MIN = 1e-100
ROUNDING = 2.0**-50  # so that 0.3 starts a block of 0.1, although 0.3 / 0.1 < 3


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
    So is one with an unknown label or a negative length, which causes a `Notice`.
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
        if np.shape(values) != (len(rows),):
            raise UsageError(f"invalid {name} of shape {np.shape(values)}: expected "
                             f"one value for each of the {len(rows)} windows")
    indices = index_labels(labels, names)
    blocks, is_inside = locate_windows(start, end, block)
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
    return result


def mask_of(values: Any) -> Any:
    return values.mask if isinstance(values, np.ma.MaskedArray) else np.False_


def read_features(features: Any) -> Floats:
    try:
        if hasattr(features, "isna"):  # NumPy cannot convert pandas.NA
            features = features.astype(float)
        rows = np.where(mask_of(features), np.nan, np.asarray(features, dtype=float))
    except (TypeError, ValueError) as error:
        raise UsageError(f"invalid features: expected numbers ({error})") from None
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


def index_labels(labels: Any, names: tuple[Any, ...]) -> NDArray[np.int64]:
    """The row of each label, or -1 for a missing or unknown one."""
    rows = {name: row for row, name in enumerate(names)}
    values = labels.tolist() if hasattr(labels, "tolist") else labels
    unknown = [each for each in values if not is_missing(each) and each not in rows]
    if unknown:
        notify(f"class_sums dropped {len(unknown)} of {len(values)} windows, because "
               f"labels such as {unknown[0]!r} are not in the classes {list(names)}")
    return np.array([-1 if is_missing(each) else rows.get(each, -1) for each in values],
                    dtype=np.int64)


def to_numpy_time(value: Any) -> Any:
    if hasattr(value, "asm8"):  # pandas, with nanoseconds and in UTC
        return value.asm8
    if isinstance(value, datetime.datetime) and value.tzinfo is not None:
        value = value.astimezone(datetime.timezone.utc).replace(tzinfo=None)
    if isinstance(value, datetime.date):
        return np.datetime64(value)
    return np.timedelta64(value) if isinstance(value, datetime.timedelta) else value


def read_times(times: NDArray[Any]) -> tuple[NDArray[Any], str]:
    """Returns numbers or durations since the origin of the blocks, and their form."""
    zoned = {False}
    if times.dtype == object:
        zoned = {getattr(time, "tzinfo", None) is not None for time in times}
        times = np.array([to_numpy_time(time) for time in times])
    if times.dtype.kind not in "iufmM" or len(zoned) > 1:
        raise UsageError("invalid start or end: expected numbers, durations or "
                         "timestamps, all in one form; parse text first")
    if times.dtype.kind == "f" and times.dtype.itemsize < 8:
        raise UsageError(f"invalid start or end: {times.dtype} can round a time into "
                         "another block; read the times as float64 or integers")
    if times.dtype.kind == "M":
        return (times - np.datetime64(0, "D"),
                "timestamps with a zone" if True in zoned else "timestamps")
    return times, "durations" if times.dtype.kind == "m" else "numbers"


def find_blocks(times: NDArray[Any], form: str, block: Any) -> NDArray[Any]:
    """Never decreases with time, so two readings in a block enclose no other block."""
    length = to_numpy_time(block)
    if isinstance(length, np.timedelta64):
        has_unit = np.datetime_data(length.dtype)[0] not in ("generic", "Y", "M")
        if form != "numbers" and has_unit and length > np.timedelta64(0, "s"):
            return np.asarray(times // length)
    elif form == "numbers" and isinstance(length, Real) and 0 < float(length) < np.inf:
        quotient = times.astype(float) / float(length)
        return np.asarray(np.floor(quotient + np.abs(quotient) * ROUNDING))
    expected = ("number in their unit" if form == "numbers"
                else 'fixed duration, such as np.timedelta64(1, "D")')
    raise UsageError(f"invalid block {block!r}: the times are {form}, so expected a "
                     f"positive {expected}")


def has_time(times: Any) -> NDArray[np.bool_]:
    values = np.asarray(times)
    if values.dtype.kind in "iufmM":
        return np.asarray(np.isfinite(values) & ~mask_of(times))
    return np.array([not is_missing(time) for time in times], dtype=bool)


def locate_windows(start: Any, end: Any,
                   block: Any) -> tuple[NDArray[Any], NDArray[np.bool_]]:
    """Returns the block in which each window starts, and whether it ends there."""
    known = has_time(start) & has_time(end)
    if not known.any():
        return np.zeros(len(known)), known
    first, form = read_times(np.asarray(start)[known])
    last, end_form = read_times(np.asarray(end)[known])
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
    return blocks, is_inside
