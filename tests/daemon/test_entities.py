#!/usr/bin/env python3
"""test_entities.py: entities of Home Assistant, with the rows that it really writes.

Usage: test_entities.py BUILD [CASE...]. Prints TAP. The clock moves only in steps.
"""

import re
import sys
from pathlib import Path

from harness import Node, main
from test_behaviour import (
    DAY,
    HOUR,
    MONDAY,
    WEEK,
    Rows,
    Site,
    entity,
    expect_none,
    expect_one,
    meter,
    temperature,
    without,
)

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))

import home_devices

SEED = 5


def devices(days: int, departure_s: int) -> Rows:
    print(f"# seed {SEED}")
    return home_devices.list_rows(range(days * DAY), departure_s, SEED)


def sensor(unit: str, name: str, value: object, tags: str = "") -> str:
    return (f"{unit},domain=sensor,entity_id={name}{tags} value={value},"
            f'friendly_name_str="{name}"')


def as_statestream(rows: Rows) -> Rows:
    """Each change publishes the state and every attribute as a message of its own."""
    found = []
    for at, row in rows:
        head, fields = row.split(" ", 1)
        found += [(at, f"homeassistant,{head.partition(',')[2]} {field}")
                  for field in fields.replace("_str=", "=").split(",")
                  if not field.startswith("value=")]
    return found


# ---- reporting on change -------------------------------------------------------------

def devices_that_rest_are_not_offline(node: Node) -> None:
    rows = devices(11, 3 * DAY)
    rows += as_statestream(rows)
    # A printer works for 30 hours, and then is switched off.
    rows += [(at, sensor("W", "printer_power", (at < 30 * HOUR) * (90 + at % 7)))
             for at in range(0, 30 * HOUR + 1, 300)]
    rows += [(at, sensor("m²", "robot_area", at / 50)) for at in range(0, HOUR, 60)]
    with Site(node, rows, 0) as site:
        expect_none(site.live(4 * DAY))
        site.restart()
        expect_none(site.live(11 * DAY, HOUR))
        assert site.findings() == ([], []), site.log
        for name, one in site.behaviours().items():
            assert one["reporting"] == "on_change", (name, one)
            assert (one["hold_ms"] is None) != ("current_temperature" in name), name


def devices_in_use_are_no_faults(node: Node) -> None:
    with Site(node, devices(11, 11 * DAY), 0) as site:
        site.dilation, site.options = 6, ()
        site.restart()
        site.live(11 * DAY, HOUR)
        assert not site.fetch("alerts")["incidents"], site.log


def dead_sensors_are_found_whatever_they_repeat(node: Node) -> None:
    rows = devices(7, DAY) + entity("kWh", "meter", meter(lambda _: True))
    rows += [(at, sensor("°C", "forced", temperature(at))) for at in range(0, WEEK, 600)]
    names = "forced", "heating", "meter"
    for day, name in enumerate(names, 4):
        rows = without(rows, name, day * DAY)
    with Site(node, rows, 4 * DAY) as site:
        for name in names:
            expect_one(site.live(site.time_s + DAY), name)


def settings_override_an_entity(node: Node) -> None:
    with Site(node, devices(1, DAY), 0) as site:
        site.restart("--series", "cover.awning hold=2h",
                     "--series", "vacuum.robot reporting=sampled")
        assert [text.split(":")[0] for text in site.live(DAY)] == [
            "vacuum.robot", "cover.awning"], site.log


def saved_behaviour_and_alert_are_corrected(node: Node) -> None:
    """Release 0.6 saved no flag 32, and reported the shutter after a minute."""
    with Site(node, without(devices(1, DAY), "^(?!cover.awning)", -1), DAY) as site:
        site.restart("--series", "cover.awning reporting=sampled")
        expect_one(site.live(DAY + HOUR))
        site.stop()
        path = site.state / "cadence" / "cover.awning"
        text, count = re.subn(r"(?m)^(series\t.*\t)2(.\t[^\t]*)$", r"\1\2",
                              path.read_text())
        assert count == 5, text
        path.write_text(text)
        site.start(*site.options)
        expect_none(site.live(4 * DAY, HOUR))
        assert not site.fetch("alerts?active=yes")["incidents"]
        assert {one["hold_ms"] for one in site.behaviours().values()} == {None}


CASES = (
    devices_that_rest_are_not_offline,
    devices_in_use_are_no_faults,
    dead_sensors_are_found_whatever_they_repeat,
    settings_override_an_entity,
    saved_behaviour_and_alert_are_corrected,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
