"""home_assistant_rows.py: the rows of Home Assistant's InfluxDB integration."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple

from .home_assistant_database import Entity

UNIT = "unit_of_measurement"
STATE_NUMBERS = {
    **dict.fromkeys(("on", "locked", "above_horizon", "open", "home"), 1.0),
    **dict.fromkeys(("off", "unlocked", "below_horizon", "closed", "not_home"), 0.0)}
# Text with two or more digits and at most one point, such as "12 km", is a number too.
NUMBER_IN_TEXT = re.compile(r"(?=.*\d\.?\d)[^.]*(\d\.\d[^.]*)?$")
NAME_ESCAPES = str.maketrans({"\\": "\\\\", " ": "\\ ", ",": "\\,", "=": "\\=",
                              "\n": "\\n"})
PREFIXES = {"m": 1e-3, "": 1.0, "h": 1e2, "k": 1e3, "M": 1e6, "G": 1e9}
# A value in a unit is value * factor + offset in its base unit.
UNITS = {**{prefix + base: (base, factor, 0.0) for prefix, factor in PREFIXES.items()
            for base in ("W", "Wh", "V", "A", "VA", "var", "Hz", "Pa", "L", "m", "g")},
         "m³": ("L", 1e3, 0.0), "bar": ("Pa", 1e5, 0.0), "mbar": ("Pa", 1e2, 0.0),
         "°C": ("°C", 1.0, 0.0), "°F": ("°C", 5 / 9, -160 / 9)}


class Series(NamedTuple):
    measurement: str
    tags: dict[str, str]


def find_conversion(unit: str, target: str) -> tuple[float, float] | None:
    """The factor and the offset."""
    if unit not in UNITS or target not in UNITS or UNITS[unit][0] != UNITS[target][0]:
        return None
    (_, factor, offset), (_, to_factor, to_offset) = UNITS[unit], UNITS[target]
    return factor / to_factor, (offset - to_offset) / to_factor


def to_nanoseconds(seconds: float) -> int:
    """Rounds to microseconds as `datetime` does for a live row."""
    fraction, whole = math.modf(seconds)
    return (int(whole) * 1000000 + round(fraction * 1e6)) * 1000


def one_line(value: Any) -> str:
    return " ".join(str(value).splitlines())


def quote(text: str) -> str:
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def format_state(state: str) -> tuple[str, tuple[str, ...]]:
    """The fields of a state and their names; none for `nan` or `inf`."""
    try:
        value = float(state)
        return (f"value={value!r}", ("value",)) if math.isfinite(value) else ("", ())
    except ValueError:
        text = f"state={quote(one_line(state))}"
    if state in STATE_NUMBERS:
        return f"{text},value={STATE_NUMBERS[state]}", ("state", "value")
    return text, ("state",)


class Shape(NamedTuple):
    """The integration's settings, as far as they show in its rows."""

    naming: str = UNIT  # measurement_attr, or "override"
    name: str = ""  # default_measurement or override_measurement
    tags: tuple[tuple[str, str], ...] = ()
    tag_attributes: frozenset[str] = frozenset()

    def measurement(self, entity: Entity, attributes: dict[str, Any]
                    ) -> tuple[str, str]:
        """The measurement, and the attribute that it replaces."""
        if self.naming == "override":
            return self.name, ""
        if self.naming == "domain__device_class":
            kind, domain = attributes.get("device_class"), entity.tags["domain"]
            return (domain, "") if kind is None else (f"{domain}__{kind}",
                                                      "device_class")
        if self.naming == UNIT and attributes.get(UNIT) not in (None, ""):
            return one_line(attributes[UNIT]), UNIT
        return self.name or entity.name, ""

    def format(self, entity: Entity, attributes: dict[str, Any],
               taken: tuple[str, ...], is_sent: Callable[[str], bool]
               ) -> tuple[str, str]:
        """The text before and after the state's own fields, which are named `taken`.

        `is_sent` selects the attributes that become fields.
        """
        measurement, omitted = self.measurement(entity, attributes)
        tags = entity.tags
        fields: dict[str, str] = {}
        for key, value in attributes.items():
            if key in self.tag_attributes:
                tags[key] = "" if value is None else one_line(value)
            elif key != omitted and is_sent(key):
                is_taken = key in fields or key in taken
                add_attribute(fields, key + "_" * is_taken, value)
        if "time" in fields:
            key = "time_"
            while key in fields:
                key += "_"
            fields[key] = fields.pop("time")
        tags.update(self.tags)
        return (measurement.translate(NAME_ESCAPES) + "".join(
                    f",{key.translate(NAME_ESCAPES)}={value.translate(NAME_ESCAPES)}"
                    for key, value in sorted(tags.items()) if value) + " ",
                "".join(f",{key.translate(NAME_ESCAPES)}={value}"
                        for key, value in sorted(fields.items()) if key) + " ")


def field_names(key: str) -> set[str]:
    """The fields that an attribute can have; `value` and `state` are the state's."""
    names = {f"{key}_", f"{key}_str", f"{key}__str"}
    return names if key in ("value", "state") else names | {key}


def add_attribute(fields: dict[str, str], key: str, value: Any) -> None:
    try:
        number = float(value)
    except (ValueError, TypeError, OverflowError):
        text = one_line(value)
        fields[f"{key}_str"] = quote(text)
        if not NUMBER_IN_TEXT.match(text):
            return
        number = float(re.sub(r"[^\d.]", "", text))
    if math.isfinite(number):
        fields[key] = repr(number)


def find_shapes(entities: list[Entity], live: dict[str, Series],
                units: set[str]) -> dict[str, Shape]:
    """Chooses the settings that explain each entity's live series.

    An entity without one gets the settings that explain most of the others. `units`
    has the measurements that are units, so that a changed unit is not taken for a name.
    """
    known = [(entity, live[entity.name]) for entity in entities if entity.name in live]
    tag_attributes = frozenset(
        key for entity, series in known for key, value in series.tags.items()
        if key not in entity.tags and one_line(entity.attributes.get(key)) == value)
    fitting: dict[str, list[tuple[str, str]]] = {}
    tags = {}
    for entity, (name, live_tags) in known:
        fitting[entity.name] = [
            naming for naming in ((UNIT, ""), ("entity_id", ""), (UNIT, name),
                                  ("domain__device_class", ""), ("override", name))
            if Shape(*naming).measurement(entity, entity.attributes)[0] == name
        ] if name not in units else [(UNIT, "")]
        tags[entity.name] = tuple(sorted(
            (key, value) for key, value in live_tags.items()
            if key not in entity.tags and key not in tag_attributes))
    votes = Counter(naming for namings in fitting.values() for naming in namings)
    # A single entity in a measurement may have a setting of its own.
    usual = [naming for naming, count in votes.items() if count > 1 or not naming[1]]
    usual_tags = Counter(tags.values()).most_common(1)[0][0] if tags else ()
    return {entity.name: Shape(
        *max(fitting.get(entity.name) or usual or [(UNIT, "")],
             key=lambda naming: votes[naming]),
        tags.get(entity.name, usual_tags), tag_attributes) for entity in entities}
