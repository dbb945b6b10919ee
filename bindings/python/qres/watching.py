"""watching.py: which sensor lies, and what a dead one would have said."""

import os
import tempfile
from dataclasses import dataclass
from typing import Any, Optional, Union

import numpy as np

from ._native import ffi, lib
from .calls import Calls, name_of
from .errors import ColumnError, UsageError
from .listing import PathLike, find_files
from .names import listed_names, with_column
from .tables import File, Table
from .writing import write

TROUBLES = {lib.QRES_TROUBLE_MISSING: "missing", lib.QRES_TROUBLE_STILL: "still",
            lib.QRES_TROUBLE_SUSPECT: "suspect"}
LASTS = (1 << 63) - 1


@dataclass(frozen=True)
class Event:
    """Something is wrong with a sensor."""

    column: str
    trouble: str  # "missing", "still" or "suspect"
    start: np.datetime64  # UTC
    stop: Optional[np.datetime64]  # None: it lasts
    by: float  # so much too high; NaN: nobody knows
    words: str

    def __str__(self) -> str:
        span = f"since {self.start}" if self.stop is None else (
            f"{self.start} to {self.stop}")
        return f"{self.column}  {self.trouble}  {span}  {self.words}".rstrip()


class Watched:
    """What was found; printed, it tells all events."""

    def __init__(self, sensors: Any) -> None:
        self._sensors = ffi.gc(sensors, lib.qres_sensors_close)
        info = lib.qres_sensors_info(sensors)
        stored = [ffi.string(name) for name in info.columns[0:info.column_count]]
        self.columns = listed_names(stored, {})
        names = dict(zip(stored, self.columns))
        self.events = [
            Event(names[ffi.string(event.column)], TROUBLES[event.trouble],
                  np.datetime64(event.from_s, "s"),
                  None if event.to_s == LASTS
                  else np.datetime64(event.to_s, "s"),
                  event.by, name_of(event.words))
            for event in info.events[0:info.event_count]]

    def __str__(self) -> str:
        return "\n".join(map(str, self.events)) or "nothing is wrong"

    __repr__ = __str__

    def expect(self, column: str, times: Any
               ) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """What the neighbours say that a sensor read at these times.

        The value, and the least and the most that 19 of 20 readings have; NaN
        where they say nothing. Times are datetime64 in UTC, or what pandas has.
        """
        if column not in self.columns:
            raise ColumnError(f"no column \"{column}\" was compared; there are "
                              + ", ".join(self.columns))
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
            raise UsageError(f"{column}: cannot be told")
        return found[:, 0], found[:, 1], found[:, 2]


def is_empty(path: str) -> bool:
    if not path.endswith(".qres"):
        return False
    file = File(path, None, None, {})
    info = lib.qres_file_info(file.file)
    return bool(info.field_count and not info.row_count)


def watch_files(paths: list[str], time: Optional[str],
                time_format: Optional[str]) -> Watched:
    if len(paths) > 1:  # a day may have a header row and nothing else yet
        paths = [path for path in paths if not is_empty(path)] or paths
    calls = Calls("watch")
    listed = ffi.new("char *[]", [calls.text(path) for path in paths])
    place = ffi.new("struct qres_sensors **")
    with_column(time, lambda name: calls.run(
        lib.qres_sensors_open, place, listed, len(paths),
        calls.options(time=name, time_format=time_format)))
    return Watched(place[0])


def watch(table: Union[Table, PathLike, Any], *, time: Optional[str] = None,
          time_format: Optional[str] = None) -> Watched:
    """Compares the columns of a frame, a file or an open table.

    Needs a column of times and some days of readings. Of several files, columns
    of the same name are compared.
    """
    if isinstance(table, Table):
        return watch_files(table.paths, time, time_format)
    if isinstance(table, (str, os.PathLike)):
        return watch_files(find_files(table), time, time_format)
    with tempfile.TemporaryDirectory(prefix="qres-") as folder:
        path = os.path.join(folder, "frame.qres")
        write(path, table, level="fast")
        return watch_files([path], time, time_format)
