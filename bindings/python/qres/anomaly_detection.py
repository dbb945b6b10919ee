"""anomaly_detection.py: detection of unusual readings in each column."""

import numbers
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Optional, Union

import numpy as np

from ._native import ffi, lib
from .calls import Calls, name_of
from .errors import UsageError, visible
from .listing import PathLike
from .names import listed_names
from .tables import Table
from .watching import input_files

NO_TIME = -(1 << 63)


@dataclass(frozen=True)
class Anomaly:
    """An unusual reading.

    Attributes:
        column: The name of its column, or of its series in a long table.
        row: Its position in the table, counting from 0.
        time: Its timestamp in UTC, or None if the table has none.
        value: The reading.
        score: Its distance from earlier behaviour, as a multiple of the tolerance.
        kind: The test that found it, such as `"range"` or `"step"`.
        reason: An explanation for people.
    """

    column: str
    row: int
    time: Optional[np.datetime64]
    value: float
    score: float
    kind: str
    reason: str

    def __str__(self) -> str:
        return visible(f"{self.column}  row {self.row}  {self.reason}")


@dataclass(frozen=True)
class AnomalyEvent:
    """Findings of one device that are close in time and strong enough for an alert.

    Attributes:
        row: The row of the first finding, counting from 0.
        time: Its timestamp in UTC, or None if the table has none.
        columns: The names of the affected columns.
        findings: Each `Anomaly` of the event, ordered by time.
    """

    row: int
    time: Optional[np.datetime64]
    columns: tuple[str, ...]
    findings: tuple[Anomaly, ...]

    def __str__(self) -> str:
        return "\n  ".join([f"Alert at row {self.row}", *map(str, self.findings)])


class Anomalies(list[Anomaly]):
    """A list of every `Anomaly` of a table, with the events that they form.

    Attributes:
        events: Each `AnomalyEvent`, ordered by time. Weak findings belong to none.
    """

    events: list[AnomalyEvent]


def as_table(data: Any, time: Optional[str]) -> Any:
    if isinstance(data, np.ndarray) and data.ndim == 1 and not data.dtype.names:
        return {"value": data}
    if hasattr(data, "to_frame") and hasattr(data, "name"):
        data = data.to_frame(str(data.name or "value"))
    # The numeric index of a filtered pandas frame is not a sensor.
    if hasattr(data, "reset_index") and data.index.dtype.kind in "iuf":
        return data.reset_index(drop=time is None or data.index.name != time)
    return data


def read_results(scan: Any) -> Anomalies:
    selected = [i for i in range(scan.series_count) if scan.series[i].name]
    texts = [ffi.string(scan.series[i].name) for i in selected]
    names = dict(zip(selected, listed_names(texts, {})))

    def items(array: Any) -> list[Any]:
        return [array.items[i] for i in range(array.count)]

    def read_finding(found: Any) -> Anomaly:
        return Anomaly(
            names[found.series],
            found.row,
            np.datetime64(found.time_ns, "ns") if found.time_ns != NO_TIME else None,
            found.value,
            found.score,
            name_of(found.kind),
            name_of(found.reason),
        )

    def read_event(event: Any) -> AnomalyEvent:
        findings = tuple(map(read_finding, event.findings[0 : event.count]))
        columns = tuple(dict.fromkeys(each.column for each in findings))
        return AnomalyEvent(findings[0].row, findings[0].time, columns, findings)

    results = Anomalies(
        read_finding(each) for i in selected for each in items(scan.series[i].findings)
    )
    results.events = list(map(read_event, items(scan.events)))
    return results


def anomalies(
    table: Union[Table, PathLike, Any],
    *,
    sensitivity: float = 1,
    shape: bool = True,
    columns: Union[str, Sequence[str], None] = None,
    time: Optional[str] = None,
    time_format: Optional[str] = None,
    header: Union[int, str, None] = None,
    skip: int = 0,
    encoding: Optional[str] = None,
    sensor: Optional[str] = None,
    partial: bool = False,
) -> Anomalies:
    """Finds readings that depart from the earlier values of their column.

    The results are those of `qres anomalies`. The first 150 values of a column are only
    learned. Timestamps are optional.

    Args:
        table: A `Table`, a path, a directory, a glob pattern, any frame that `write`
            accepts, or a series or one-dimensional array.
        sensitivity: From 0.01 to 10. Its reciprocal is the lowest reported score.
        shape: Whether to test for malformed cycles and for changes of roughness.
        columns: The names of the columns to check. By default all numeric ones are.
        time: As for `watch`.
        time_format: As for `watch`.
        header: As for `watch`.
        skip: As for `watch`.
        encoding: As for `watch`.
        sensor: As for `watch`.
        partial: As for `watch`.

    Returns:
        A list of `Anomaly`, ordered by column and then by time. `pandas.DataFrame`
        accepts it. Its attribute `events` groups the findings that merit an alert.

    Raises:
        UsageError: The sensitivity is out of range, or a numeric column is missing.
        QresError: The input cannot be read.
    """
    request = ffi.new("struct anomaly_request *")
    request.skips_shape = not shape
    if isinstance(sensitivity, (int, float, numbers.Real)):
        request.sensitivity = lib.anomaly_sensitivity(float(sensitivity))
    if not request.sensitivity:
        raise UsageError(
            f"invalid sensitivity {sensitivity!r}: expected a number from 0.01 to 10"
        )
    calls = Calls("anomalies", repeats_notices=False)
    if columns is not None:
        wanted = [columns] if isinstance(columns, str) else columns
        names = [calls.text(name, "column") for name in wanted]
        calls.keep.append(ffi.new("char *[]", [*names, ffi.NULL]))
        request.columns = calls.keep[-1]
    given = {
        "time": time,
        "time_format": time_format,
        "header": header,
        "skip": skip,
        "encoding": encoding,
        "partial": partial,
    }
    with input_files(as_table(table, time), given) as (paths, hints):
        listed = ffi.new("char *[]", [calls.text(path) for path in paths])
        options = calls.options(**hints)
        request.paths, request.path_count = listed, len(paths)
        request.options, request.sensor = options, calls.text(sensor, "sensor")
        place = ffi.new("struct anomaly_scan **")
        with calls.create(
            place, lib.anomaly_scan_close, lib.anomaly_scan_open, place, request
        ) as scan:
            return read_results(scan)
