#!/usr/bin/python3
"""home_data.py: converts logs of real homes to Home Assistant's line protocol.

Prints the rows that its InfluxDB integration would have written, or posts them to a
recorder. bench/results/homes.md lists the sources of the data.
"""

import argparse
import csv
import gzip
import re
import sys
import time
import urllib.request
import zipfile
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import cache, cached_property
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from zoneinfo import ZoneInfo

import home_devices
import public_data

HOUR = 3600
DAY = 24 * HOUR
WEEK = 7 * DAY


@dataclass(frozen=True)
class Kind:
    """The attributes that Home Assistant gives to one type of entity."""

    device_class: str = ""
    unit: str = ""
    state_class: str = "measurement"
    domain: str = "sensor"

    @property
    def is_binary(self) -> bool:
        return self.domain in ("binary_sensor", "switch")


def binary_sensor(device_class: str) -> Kind:
    return Kind(device_class, state_class="", domain="binary_sensor")


KINDS = {
    "temperature": Kind("temperature", "°C"),
    "setpoint": Kind("temperature", "°C", "", "number"),
    "humidity": Kind("humidity", "%"),
    "illuminance": Kind("illuminance", "lx"),
    "power": Kind("power", "W"),
    "voltage": Kind("voltage", "V"),
    "rssi": Kind("signal_strength", "dBm"),
    "lqi": Kind(),
    "ultravioletIndex": Kind(),
    "energy": Kind("energy", "kWh", "total_increasing"),
    "gas": Kind("gas", "m³", "total_increasing"),
    "acceleration": binary_sensor("moving"),
    "contact": binary_sensor("door"),
    "motion": binary_sensor("motion"),
    "sound": binary_sensor("sound"),
    "tamper": binary_sensor("tamper"),
    "switch": Kind(state_class="", domain="switch"),
}


@dataclass(frozen=True)
class Entity:
    device: str
    label: str
    kind: Kind

    @cached_property
    def name(self) -> str:
        return f"{self.device} {self.label}".strip()

    @cached_property
    def id(self) -> str:
        return "_".join(re.findall("[a-z0-9]+", self.name.lower()))

    @cached_property
    def measurement(self) -> str:
        return self.kind.unit or f"{self.kind.domain}.{self.id}"

    def format_row(self, value: float) -> str:
        """One line, without its timestamp."""
        kind = self.kind
        texts = {
            "device_class_str": kind.device_class,
            "friendly_name_str": self.name,
            "state": ("on" if value else "off") if kind.is_binary else "",
            "state_class_str": kind.state_class,
        }
        fields = "".join(f'{key}="{text}",' for key, text in texts.items() if text)
        tags = f"domain={kind.domain},entity_id={self.id}"
        return f"{self.measurement},{tags} {fields}value={value!r}"


Readings = list[tuple[int, float]]  # Unix seconds and values, oldest first
Home = dict[Entity, Readings]
Log = Iterator[tuple[Entity, int, float]]


def parse_time(text: str) -> int:
    return int(datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp())


def read_table(path: Path, delimiter: str = ",") -> Iterator[list[str]]:
    opener = gzip.open if path.suffix == ".gz" else open
    with opener(path, "rt", encoding="utf-8") as file:
        yield from csv.reader(file, delimiter=delimiter)


@cache
def find_entity(device: str, key: str) -> Entity:
    labels = {"switch": "", "rssi": "Signal strength", "lqi": "Link quality",
              "ultravioletIndex": "UV index"}
    return Entity(device, labels.get(key, key.title()), KINDS[key])


def read_smart_house(root: Path, span: range) -> Log:
    """A SmartThings hub, and the electricity and gas meters in local time."""
    days = [time.gmtime(at) for at in range(span.start, span.stop + 2 * DAY, DAY)]
    months = {time.strftime("%Y-%m", day) for day in days}
    for month in sorted(months):
        path = root / f"data/smartthings/smartthings.{month.replace('-', '')}.tsv.gz"
        for _, _, device, at, _, key, text, _ in read_table(path, "\t"):
            if key in KINDS and text not in ("", "NA") and int(at) in span:
                entity = find_entity(device, key)
                is_on = text in ("on", "open", "active", "detected")
                yield entity, int(at), float(is_on if entity.kind.is_binary else text)
    meters = {
        "P1e": [Entity("P1 meter", f"Energy import tariff {tariff}", KINDS["energy"])
                for tariff in (1, 2)],
        "P1g": [Entity("Gas meter", "Gas", KINDS["gas"])],
    }
    zone = ZoneInfo("Europe/Amsterdam")
    for folder, entities in meters.items():
        paths = sorted((root / "data" / folder).glob("*.csv.gz"))  # which overlap
        rows = {row[0]: row[1:] for path in paths for row in read_table(path)
                if row[0][:7] in months and row[1]}
        for at, cells in rows.items():
            time_s = int(datetime.fromisoformat(at).replace(tzinfo=zone).timestamp())
            for entity, text in zip(entities, cells):
                yield entity, time_s, float(text)


def read_open_smart_home(root: Path, _: range) -> Log:
    """Each room has a wall sensor, thermostats and a copy of the weather report."""
    columns = {
        "Temperature": ("sensor", "temperature"),
        "Humidity": ("sensor", "humidity"),
        "Brightness": ("sensor", "illuminance"),
        "ThermostatTemperature": ("thermostat", "temperature"),
        "SetpointHistory": ("schedule", "setpoint"),
        "OutdoorTemperature": ("weather", "temperature"),
    }
    for path in sorted((root / "Measurements").iterdir()):
        *room, column = path.stem.split("_")
        if "Virtual" not in room:
            device, key = columns[column]
            entity = find_entity(" ".join([*room, device]), key)
            for at, text in read_table(path, "\t"):
                yield entity, int(at), float(text)


def read_passive_house(root: Path, span: range) -> Log:
    """Ten-minute means of nine Zigbee sensors, and the Wh that four circuits used."""
    rooms = ("Kitchen", "Living room", "Laundry", "Office", "Bathroom", "Outside",
             "Ironing room", "Second bedroom", "Main bedroom")
    sensors = {f"{prefix}{number}": find_entity(room, key)
               for number, room in enumerate(rooms, 1)
               for prefix, key in (("T", "temperature"), ("RH_", "humidity"))}
    circuits = {"Appliances": "Appliances meter", "ECS": "Hot water",
                "lights": "Lights", "Ventilation": "Ventilation"}
    totals = dict.fromkeys(circuits, 0.0)
    path = zipfile.Path(root / "energy_weather_temp.zip", "energy_weather_temp.csv")
    with path.open() as file:
        for row in csv.DictReader(file, skipinitialspace=True):
            if (time_s := parse_time(row["date"])) >= span.stop:
                break
            for column, text in row.items():
                if time_s < span.start or text in ("NA", "NaN"):
                    continue
                if column in sensors:
                    yield sensors[column], time_s, round(float(text), 1)
                elif device := circuits.get(column):
                    totals[column] += float(text)
                    yield find_entity(device, "power"), time_s, 6 * float(text)
                    yield find_entity(device, "energy"), time_s, totals[column] / 1000


def keep_changes(readings: Iterable[tuple[int, float]]) -> Readings:
    """Without `force_update`, Home Assistant does not write a repeated value."""
    return [next(run) for _, run in groupby(readings, itemgetter(1))]


@dataclass(frozen=True)
class Recording:
    """Some weeks of one home."""

    repository: str
    read: Callable[[Path, range], Log]
    first_day: str
    days: int
    absent_days: int = 0  # nobody is at home in this many days at the end

    @property
    def span(self) -> range:
        start_s = parse_time(self.first_day)
        return range(start_s, start_s + self.days * DAY)

    def format_devices(self, shift_s: int = 0) -> list[tuple[int, str]]:
        """Times and lines of a shutter, a phone and others that no log contains."""
        departure_s = self.span.stop - self.absent_days * DAY
        return [(time_s + shift_s, f"{row} {(time_s + shift_s) * 10**9}\n")
                for time_s, row in home_devices.list_rows(self.span, departure_s)]

    def load(self) -> Home:
        root = public_data.require(f"corpus/homes/{self.repository}")
        span = self.span
        found: Home = defaultdict(list)
        for entity, time_s, value in self.read(root, span):
            if time_s in span:
                found[entity].append((time_s, value))
        return {entity: sorted(found[entity], key=itemgetter(0))
                for entity in sorted(found, key=lambda entity: entity.id)}


RECORDINGS = {
    "february": Recording("Smart-House", read_smart_house, "2024-02-01", 30, 7),
    "passive": Recording("Reconstruction_of_indoor_temperatures", read_passive_house,
                         "2016-02-01", 28),
    "july": Recording("Smart-House", read_smart_house, "2023-06-22", 28, 7),
    "flat": Recording("OpenSmartHomeData", read_open_smart_home, "2017-03-19", 28),
}


def format_lines(home: Home, shift_s: int = 0,
                 force_update: bool = False) -> list[tuple[int, str]]:
    """Times and lines in order. Changes within a second are set 10 ms apart."""
    lines = []
    for entity, readings in home.items():
        rows = {value: entity.format_row(value) for value in {x for _, x in readings}}
        time_ns = 0
        for time_s, value in readings if force_update else keep_changes(readings):
            time_ns = max((time_s + shift_s) * 10**9, time_ns + 10**7)
            lines.append((time_s + shift_s, f"{rows[value]} {time_ns}\n"))
    return sorted(lines, key=itemgetter(0))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("recording", choices=RECORDINGS)
    parser.add_argument("--days", type=float, help="convert only the first days")
    parser.add_argument("--now", action="store_true", help="shift the rows to end now")
    parser.add_argument("--devices", action="store_true",
                        help="add the entities of home_devices.py")
    parser.add_argument("--post", metavar="URL", help="such as http://localhost:8086")
    args = parser.parse_args()
    recording = RECORDINGS[args.recording]
    end_s = recording.span.start + int((args.days or recording.days) * DAY)
    shift_s = int(time.time()) - end_s if args.now else 0
    rows = format_lines(recording.load(), shift_s)
    if args.devices:
        rows = sorted(rows + recording.format_devices(shift_s), key=itemgetter(0))
    lines = [line for at, line in rows if at < end_s + shift_s]
    for start in range(0, len(lines), 5000):
        body = "".join(lines[start : start + 5000]).encode()
        if args.post:
            urllib.request.urlopen(f"{args.post}/write", body).close()
        else:
            sys.stdout.buffer.write(body)


if __name__ == "__main__":
    main()
