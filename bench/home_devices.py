"""home_devices.py: seeded entities whose attributes change more often than their state.

Home Assistant writes the whole row when any attribute changes, so a moving shutter
repeats its state at a steady pace, and then rests. The fields are those that its
InfluxDB integration writes for each domain; the schedules are invented.
"""

import math
import random
from collections.abc import Callable, Iterator
from operator import itemgetter

MINUTE = 60
HOUR = 60 * MINUTE
DAY = 24 * HOUR
STATE_NUMBERS = {"on": 1, "off": 0, "open": 1, "closed": 0, "home": 1, "not_home": 0}

# Seconds since midnight, the state, and the attributes.
Changes = Iterator[tuple[int, str, dict[str, object]]]
Schedule = Callable[[random.Random, int], Changes]


def near(chance: random.Random, hour: float, minutes: int) -> int:
    return int(hour * HOUR) + chance.randint(-minutes * MINUTE, minutes * MINUTE)


def move_cover(start_s: int, is_opening: bool) -> Changes:
    for step in range(1, 21):
        position = 5 * step if is_opening else 100 - 5 * step
        moving, still = ("opening", "open") if is_opening else ("closing", "closed")
        yield start_s + step, moving if step < 20 else still, {
            "current_position": position, "supported_features": 15}


def shutter(chance: random.Random, _: int) -> Changes:
    yield from move_cover(near(chance, 7, 40), True)
    yield from move_cover(near(chance, 19, 20), False)


def awning(chance: random.Random, day: int) -> Changes:
    if day % 8 == 0:
        yield from move_cover(near(chance, 13, 90), day % 16 == 0)


def lamp(chance: random.Random, day: int) -> Changes:
    if day % 7 < 5:
        for step in range(30):
            yield 6 * HOUR + 20 * step, "on", {
                "brightness": 8 * step + 8, "color_mode": "brightness"}
        yield near(chance, 7, 15), "off", {"brightness": None, "color_mode": None}


def phone(chance: random.Random, day: int) -> Changes:
    for hour, way in ((8, range(1, 26)), (17.5, range(24, -1, -1))) * (day % 7 < 5):
        start_s = near(chance, hour, 30)
        for step, place in enumerate(way):
            yield start_s + MINUTE * step, "not_home" if place else "home", {
                "latitude": round(48 + place / 300 + chance.gauss(0, 1e-4), 6),
                "longitude": round(9 + place / 200, 6), "source_type": "gps",
                "gps_accuracy": chance.choice((6, 12, 20))}


def vacuum(chance: random.Random, day: int) -> Changes:
    start_s = near(chance, 10, 10)
    for step in range(41 * (day % 3 == 0)):
        yield start_s + MINUTE * step, "cleaning" if step < 40 else "docked", {
            "cleaned_area": 1.2 * step, "fan_speed": "quiet"}


def speaker(chance: random.Random, _: int) -> Changes:
    time_s = near(chance, 18, 60)
    for song in range(chance.randrange(5, 45)):
        length_s = chance.randrange(180, 260)
        yield time_s, "playing", {"media_duration": length_s, "volume_level": 0.25,
                                  "media_position": 0, "media_track": song + 1}
        time_s += length_s
    yield time_s, "off", {}


def thermostat(chance: random.Random, day: int) -> Changes:
    for time_s in range(chance.randrange(300), DAY, 600):
        is_on = day % 10 < 8
        target = 21 if 6 * HOUR < time_s < 22 * HOUR else 17
        room = 20 - math.cos(time_s * math.tau / DAY) + chance.gauss(0, 0.07)
        yield time_s, "heat" if is_on else "off", {
            "current_temperature": round(room, 1), "min_temp": 7, "max_temp": 35,
            "temperature": target if is_on else None}


SCHEDULES: dict[str, Schedule] = {
    "cover.shutter": shutter, "cover.awning": awning, "light.wake_up": lamp,
    "device_tracker.phone": phone, "vacuum.robot": vacuum,
    "media_player.speaker": speaker, "climate.heating": thermostat,
}


def format_row(entity: str, state: str, attributes: dict[str, object]) -> str:
    """One line, without its timestamp."""
    domain, name = entity.split(".")
    fields = [f'state="{state}"', f'friendly_name_str="{name.capitalize()}"']
    if state in STATE_NUMBERS:
        fields.append(f"value={STATE_NUMBERS[state]:.1f}")
    fields += [f"{key}={value:.9g}" if isinstance(value, int | float)
               else f'{key}_str="{value}"' for key, value in attributes.items()]
    return f"{entity},domain={domain},entity_id={name} {','.join(sorted(fields))}"


def list_rows(span: range, departure_s: int, seed: int = 1) -> list[tuple[int, str]]:
    """Times and rows in order. After the departure, only the thermostat changes."""
    rows = []
    for entity, schedule in SCHEDULES.items():
        chance = random.Random(f"{seed} {entity}")
        end_s = span.stop if schedule is thermostat else departure_s
        previous = ""
        for day, midnight_s in enumerate(range(span.start, end_s, DAY)):
            for time_s, state, attributes in schedule(chance, day):
                if (row := format_row(entity, state, attributes)) != previous:
                    rows.append((midnight_s + time_s, previous := row))
    return sorted(rows, key=itemgetter(0))
