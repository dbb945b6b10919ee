"""watching.py: detection of faulty sensors and estimation of missing readings."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Optional, Union

import numpy as np

from ._native import ffi, lib
from .calls import Calls, name_of
from .errors import ColumnError, UsageError, own_words, visible
from .listing import PathLike, find_tables, scratch_directory
from .names import listed_names
from .staging import is_staged
from .table_files import File
from .tables import Table
from .writing import write

TROUBLES = {lib.QRES_TROUBLE_MISSING: "missing", lib.QRES_TROUBLE_STILL: "still",
            lib.QRES_TROUBLE_SUSPECT: "suspect"}
TROUBLE_LABELS = {"missing": "offline", "still": "stuck", "suspect": "suspect"}
LASTS = (1 << 63) - 1


@dataclass(frozen=True)
class Event:
    """A period during which a sensor was offline, stuck or faulty.

    Attributes:
        column: The name of the sensor's column.
        trouble: `"missing"` (offline), `"still"` (stuck) or `"suspect"` (the readings
            disagree with the other sensors).
        start: The start of the period, in UTC.
        stop: The end of the period, or None if it is ongoing.
        by: The mean amount by which the readings were too high, or NaN if unknown.
        words: A description for people.
    """

    column: str
    trouble: str
    start: np.datetime64
    stop: Optional[np.datetime64]
    by: float
    words: str

    def __str__(self) -> str:
        span = f"since {self.start}" if self.stop is None else (
            f"{self.start} to {self.stop}")
        label = TROUBLE_LABELS.get(self.trouble, self.trouble)
        return visible(f"{self.column}  {label}  {span}  {self.words}".rstrip())


class Watched:
    """The result of `watch`. Printing it lists the events, one per line.

    Attributes:
        columns: The names of the columns that were compared.
        events: A list of `Event`, ordered by column and then by time.
        layout: How a long table or consecutive files were turned into sensors, or `""`
            if each column is one sensor.
        unchecked: The columns that could not be checked for offsets and drifts, as a
            dict from name to reason. They are still checked for the other faults.
    """

    def __init__(self, sensors: Any) -> None:
        self._sensors = sensors
        info = lib.qres_sensors_info(sensors)
        stored = [ffi.string(name) for name in info.columns[0:info.column_count]]
        self.columns = listed_names(stored, {})
        self.layout = own_words(name_of(lib.qres_sensors_layout(sensors)))
        reasons = (lib.qres_sensors_unchecked(sensors, i) for i in range(len(stored)))
        self.unchecked = {name: name_of(reason)
                          for name, reason in zip(self.columns, reasons) if reason}
        names = dict(zip(stored, self.columns))
        self.events = [
            Event(names[ffi.string(event.column)], TROUBLES[event.trouble],
                  np.datetime64(event.from_s, "s"),
                  None if event.to_s == LASTS
                  else np.datetime64(event.to_s, "s"),
                  event.by, name_of(event.words))
            for event in info.events[0:info.event_count]]

    def __str__(self) -> str:
        events = "\n".join(map(str, self.events)) or "no faults detected"
        for reason in sorted(set(self.unchecked.values())):
            names = ", ".join(k for k, why in self.unchecked.items() if why == reason)
            events += f"\nnot checked for offset or drift ({reason}): {visible(names)}"
        return f"{visible(self.layout)}\n{events}" if self.layout else events

    __repr__ = __str__

    def expect(self, column: str, times: Any
               ) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """Estimates the readings of one sensor from the other sensors.

        Args:
            column: One of `columns`.
            times: The timestamps, as `datetime64` values in UTC or as a pandas series
                or index.

        Returns:
            Three arrays: the estimate and the lower and upper limits of its 95%
            interval. They are NaN where no estimate is available.

        Raises:
            ColumnError: The column was not compared.
        """
        if column not in self.columns:
            raise ColumnError(f"column \"{column}\" was not compared; compared "
                              "columns: " + ", ".join(self.columns))
        if getattr(getattr(times, "dtype", None), "tz", None) is not None:
            times = getattr(times, "dt", times).tz_convert("UTC")
            times = getattr(times, "dt", times).tz_localize(None)
        seconds = np.ascontiguousarray(np.ma.getdata(
            np.asarray(times, "M8[s]"))).view("i8")
        found = np.empty((len(seconds), 3))
        code = lib.qres_sensors_expect(
            self._sensors, self.columns.index(column),
            ffi.from_buffer("int64_t[]", seconds), len(seconds),
            ffi.from_buffer("struct qres_expected[]", found))
        if code:
            raise UsageError(f"cannot estimate column \"{column}\" "
                             f"(result code {code}); please report this bug")
        return found[:, 0], found[:, 1], found[:, 2]


def is_empty(path: str) -> bool:
    if not path.endswith(".qres"):
        return False
    file = File(path, None, None, {})
    info = lib.qres_file_info(file.file)
    return bool(info.field_count and not info.row_count)


@contextmanager
def input_files(table: Any, given: dict[str, Any]
                ) -> Iterator[tuple[list[str], dict[str, Any]]]:
    """The paths and reading hints of a table. A frame becomes a temporary file."""
    if isinstance(table, Table) and is_staged(table._reader):
        table = table.read()
    if isinstance(table, Table):  # with the hints that it was opened with
        opened = table._reader.options
        paths = table.paths
        given = {name: opened.get(name) if value in (None, 0) else value
                 for name, value in given.items()}
    elif isinstance(table, (str, os.PathLike)):
        paths = find_tables(table, bool(given.get("partial")))[0]
    else:
        with scratch_directory() as folder:
            path = os.path.join(folder, "frame.qres")
            write(path, table, level="fast")
            yield [path], given
        return
    if len(paths) > 1:  # a day may have a header row and nothing else yet
        paths = [path for path in paths if not is_empty(path)] or paths
    yield paths, given


def watch_files(paths: list[str], hints: dict[str, Any],
                sensor: Optional[str]) -> Watched:
    calls = Calls("watch", repeats_notices=False)  # it reads each file several times
    listed = ffi.new("char *[]", [calls.text(path) for path in paths])
    place = ffi.new("struct qres_sensors **")
    return Watched(calls.create(
        place, lib.qres_sensors_close, lib.qres_sensors_open_long, place, listed,
        len(paths), calls.text(sensor, "sensor"), calls.options(**hints)))


def watch(table: Union[Table, PathLike, Any], *, time: Optional[str] = None,
          time_format: Optional[str] = None, header: Union[int, str, None] = None,
          skip: int = 0, encoding: Optional[str] = None,
          sensor: Optional[str] = None, partial: bool = False) -> Watched:
    """Detects offline, stuck and faulty sensors by comparing related columns.

    Requires a timestamp column and several days of readings, in any order. A long
    table, with one row per sensor and timestamp, gives one column per sensor. Files
    that follow each other in time are one table; otherwise their columns of the same
    name are compared.

    Args:
        table: A `Table`, a path, a directory, a glob pattern, or any frame that `write`
            accepts.
        time: Name of the timestamp column. By default it is detected.
        time_format: Format of the timestamps, such as `"%d/%m/%Y %H:%M"`. By default it
            is detected.
        header: Line number of the header row, counting from 1, or `"none"`. By default
            it is detected.
        skip: The data rows start after this line. By default that is detected.
        encoding: Character encoding of the text, such as `"windows-1252"`. By default
            it is detected.
        sensor: The columns that name the sensor in each row of a long table, separated
            by commas, or `"none"`. By default they are detected.
        partial: Whether to use only the readable rows, as for `open`.

    Returns:
        A `Watched` object with the detected events.

    Raises:
        QresError: The input cannot be read or is not suitable for comparison, for
            example because it has no timestamp column.
    """
    given = {"time": time, "time_format": time_format, "header": header, "skip": skip,
             "encoding": encoding, "partial": partial}
    with input_files(table, given) as (paths, hints):
        return watch_files(paths, hints, sensor)
