"""site_data.py: loads the logs of three industrial sites, and labels their faults.

bench/results/sites.md describes the logs and the labels.
"""

import csv
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cached_property
from itertools import groupby
from statistics import median
from typing import NamedTuple

import public_data
from home_data import DAY, HOUR, parse_time

LEARNING_S = 14 * DAY  # nothing is counted before
BUSY_KW = 300
SAME_STOP_S = 6 * HOUR
WIND_PERIODS = (("2014-04-15", "2014-06-17"), ("2014-12-08", "2015-03-09"))
WIND_FIELDS = {"power": "P_avg", "wind_speed": "Ws_avg", "pitch": "Ba_avg",
               "outdoor_temp": "Ot_avg", "nacelle": "Ya_avg"}
WATER_FIELDS = {"L": "level", "F": "flow", "S": "status", "P": "pressure"}
WATER_STREAMS = {"T": "tank", "PU": "pump", "V": "valve", "J": "junction"}

Rows = dict[int, dict[str, dict[str, float]]]  # time, STREAM,TAG=DEVICE, field


class Fault(NamedTuple):
    device: str  # empty: any
    start_s: int
    end_s: int


def name_device(series: str) -> str:
    return series.partition("=")[2].rstrip("}")


@dataclass
class Log:
    rows: Rows
    step_s: int
    batch_s: int  # between two writes
    output: str = ""  # the field whose stops are the faults
    stop_s: int = 0  # the least duration of a stop
    attacks: tuple[Fault, ...] = ()

    @cached_property
    def counted_s(self) -> int:
        return min(self.rows) + LEARNING_S

    def list_lines(self) -> Iterator[tuple[int, str]]:
        for at, row in self.rows.items():
            for series, values in row.items():
                fields = ",".join(f"{key}={own:.2f}" for key, own in values.items())
                yield at, f"{series} {fields} {at * 10**9}\n"

    @cached_property
    def outputs(self) -> dict[int, dict[str, float]]:
        return {at: {name_device(series): values[self.output]
                     for series, values in row.items() if self.output in values}
                for at, row in self.rows.items()}

    def find_usual_output(self, at: int, device: str) -> float:
        """The median of the working peers."""
        return median([value for other, value in self.outputs[at].items()
                       if other != device and value > 0] or [0])

    def list_stops(self, device: str) -> list[Fault]:
        def is_stopped(at: int) -> bool:
            return (self.outputs[at].get(device, 1) <= 0
                    and self.find_usual_output(at, device) > BUSY_KW)

        stops: list[Fault] = []
        for is_stop, run in groupby(self.rows, is_stopped):
            if is_stop and len(times := list(run)) * self.step_s >= self.stop_s:
                is_same = stops and times[0] - stops[-1].end_s < SAME_STOP_S
                start_s = stops.pop().start_s if is_same else times[0]
                stops.append(Fault(device, start_s, times[-1] + self.step_s))
        return stops

    def list_faults(self) -> list[Fault]:
        devices = sorted({device for row in self.outputs.values() for device in row})
        stops = [stop for device in devices for stop in self.list_stops(device)]
        return [fault for fault in (*self.attacks, *stops)
                if fault.start_s >= self.counted_s]

    def is_impaired(self, device: str, start_s: int, end_s: int) -> bool:
        """Whether the site was attacked, or the device was offline or behind."""
        if not self.output:
            return any(attack.start_s <= end_s and start_s <= attack.end_s
                       for attack in self.attacks)
        lost_s = self.step_s * sum(
            device not in row or (row[device] < usual / 2 and usual > BUSY_KW)
            for at in range(start_s - start_s % self.step_s, end_s + 1, self.step_s)
            if (row := self.outputs.get(at))
            for usual in [self.find_usual_output(at, device)])
        return lost_s >= self.stop_s // 4

    def find_onset_s(self, fault: Fault) -> int:
        """Since when the device has been idle, also while its peers had little work."""
        at = fault.start_s
        while self.outputs.get(at - self.step_s, {}).get(fault.device, 1) <= 0:
            at -= self.step_s
        return at


def load_solar() -> list[Log]:
    """The header row is shifted, so the columns have the wrong names."""
    rows: Rows = {}
    for path in public_data.require("corpus/solar").glob("*.csv"):
        with path.open(newline="") as file:
            for row in csv.DictReader(file):
                rows[parse_time(f"{row['DATE']} {row['TIME']}")] = {
                    f"plant,inverter=inv{i:02}": {"ac": float(row[f"Inverter_No_{i}"]),
                                                  "dc": float(row[f"AC_POWER_{i}"])}
                    for i in range(1, 23) if row[f"Inverter_No_{i}"]}
    return [Log(dict(sorted(rows.items())), 900, 900, "ac", HOUR)]


def load_wind() -> list[Log]:
    periods: list[Rows] = [{} for _ in WIND_PERIODS]
    with public_data.require("corpus/large/scada.csv").open(newline="") as file:
        for row in csv.DictReader(file):
            for (first, end), rows in zip(WIND_PERIODS, periods):
                if first <= row["Date_time"] < end and row["P_avg"]:
                    at = int(datetime.fromisoformat(row["Date_time"]).timestamp())
                    series = f"wind,turbine={row['Wind_turbine_name']}"
                    rows.setdefault(at, {})[series] = {
                        field: float(row[column])
                        for field, column in WIND_FIELDS.items() if row[column]}
    return [Log(dict(sorted(rows.items())), 600, 1800, "power", 2 * HOUR + 600)
            for rows in periods]


def load_water_file(name: str) -> Log:
    rows: Rows = {}
    attacked = set()
    with (public_data.require("corpus/water") / name).open(newline="") as file:
        for row in csv.DictReader(file):
            date = datetime.strptime(row.pop("DATETIME"), "%d/%m/%y %H")
            at = int(date.replace(tzinfo=UTC).timestamp())
            if float(row.pop("ATT_FLAG")) == 1:
                attacked.add(at)
            for column, cell in row.items():
                letter, device = column.split("_")
                series = f"{WATER_STREAMS[device.rstrip('0123456789')]},id={device}"
                values = rows.setdefault(at, {}).setdefault(series, {})
                values[WATER_FIELDS[letter]] = float(cell)
    runs = [list(run) for is_on, run in groupby(rows, attacked.__contains__) if is_on]
    return Log(rows, HOUR, HOUR, attacks=tuple(Fault("", run[0], run[-1] + HOUR)
                                               for run in runs))


def load_water() -> list[Log]:
    return [load_water_file("dataset04.csv"), load_water_file("test_dataset.csv")]


SITES = {"solar": load_solar, "wind": load_wind, "water": load_water}
