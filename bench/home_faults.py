"""home_faults.py: adds seeded sensor and meter faults to the log of a home."""

import random
from dataclasses import dataclass, replace
from itertools import pairwise

from home_data import DAY, HOUR, Entity, Home, Readings

FAULTS = ("dead sensor", "offset", "drift", "stuck value", "stopped meter", "leak")
LENGTH_S = 2 * DAY
ERRORS = {"temperature": 4.0, "humidity": 15.0}  # an offset, or the drift in a day


@dataclass(frozen=True)
class Fault:
    kind: str
    entity: Entity
    start_s: int
    sign: int

    def __str__(self) -> str:
        sign = f" ({self.sign:+})" if self.kind in ("offset", "drift") else ""
        return f"{self.kind}{sign} of {self.entity.id}"

    def affects(self, entity: Entity) -> bool:
        if self.kind == "dead sensor":
            return entity.device == self.entity.device
        if self.kind == "stopped meter":  # in all its tariffs
            return replace(entity, label=self.entity.label) == self.entity
        return entity == self.entity

    def apply(self, readings: Readings) -> Readings:
        span = range(self.start_s, self.start_s + LENGTH_S)
        if self.kind == "dead sensor":
            return [each for each in readings if each[0] not in span]
        first, last = (next(x for at, x in reversed(readings) if at < end_s)
                       for end_s in (span.start, span.stop))
        rate = (readings[-1][1] - readings[0][1]) / (readings[-1][0] - readings[0][0])
        step = min(b - a for a, b in pairwise(sorted({x for _, x in readings})))
        device_class = self.entity.kind.device_class

        def distort(passed_s: int, value: float) -> float:
            if self.kind == "leak":  # a constant flow that doubles the consumption
                return value + rate * min(passed_s, LENGTH_S)
            if self.kind == "stopped meter":
                return first + max(value - last, 0)
            if passed_s >= LENGTH_S:
                return value
            if self.kind == "stuck value":
                return first
            share = passed_s / DAY if self.kind == "drift" else 1
            value += round(self.sign * ERRORS[device_class] * share / step) * step
            return min(value, 100.0) if device_class == "humidity" else value

        return [(at, x if at < span.start else round(distort(at - span.start, x), 3))
                for at, x in readings]


def is_candidate(fault: Fault, readings: Readings) -> bool:
    """Whether the entity can have this fault, and was working at the time."""
    entity = fault.entity
    day = [x for at, x in readings if -HOUR <= at - fault.start_s < DAY]
    if len(set(day)) < 3 or readings[0][0] > fault.start_s - 7 * DAY:
        return False
    if fault.kind == "leak":
        return entity.kind.device_class in ("gas", "water")
    if fault.kind == "stopped meter":
        return entity.device.endswith(" meter") and entity.kind.device_class != "power"
    is_saturated = fault.kind in ("offset", "drift") and fault.sign * max(day) > 85
    return (entity.kind.device_class in ERRORS and entity.kind.domain == "sensor"
            and "weather" not in entity.device and not is_saturated)


def are_independent(a: Fault, b: Fault) -> bool:
    is_meter = a.entity.kind.device_class not in ERRORS
    if a.entity.device == b.entity.device:
        return is_meter and abs(a.start_s - b.start_s) > 2 * LENGTH_S
    return abs(a.start_s - b.start_s) > 8 * HOUR


def place_faults(home: Home, starts: range, seed: int) -> list[Fault]:
    """Up to two faults of each sensor kind, and one of each meter kind."""
    chance = random.Random(seed)
    faults: list[Fault] = []
    for kind in (*FAULTS, *chance.sample(FAULTS[:4], 4)):
        for entity in chance.sample(list(home) * 8, len(home) * 8):
            fault = Fault(kind, entity, chance.choice(starts), chance.choice((-1, 1)))
            if (all(are_independent(fault, other) for other in faults)
                    and is_candidate(fault, home[entity])):
                faults.append(fault)
                break
    return faults


def add_faults(home: Home, faults: list[Fault]) -> Home:
    faulty = dict(home)
    for fault in faults:
        for entity in filter(fault.affects, home):
            faulty[entity] = fault.apply(faulty[entity])
    return faulty
