#!/usr/bin/env python3
"""test_uplink_fleet.py: which notifications a stream of many radio sensors sends.

Usage: test_uplink_fleet.py BUILD [CASE...]. Prints TAP.
"""

import re
import sys

from harness import NOON
from tap import run
from test_incidents import HOOK
from test_uplink_bounds import make_field
from test_uplink_silence import add_packet, add_sensor

SCHEMA = "60s:silence:1h t/100 h"
NEWER = "60s:silence:1h t/100 hum"
HUB, DEVICE = "check the hub", "check the device"


def listen(field, *options):
    field.dilation = 20
    field.start(*HOOK, "--post", "x", "--uplinks", "x", "--notify", "alerts",
                "--watch-days", "0", f"--schema={SCHEMA}", *options)


def add_fleet(field, lasts, end):
    """Sensor sN sends hourly until the minute lasts[N], and two others until `end`."""
    for name, last in [*enumerate(lasts), ("a", end), ("b", end + 30)]:
        found = add_sensor(field, f"s{name}", SCHEMA, last // 60 * 60,
                           wait=59, first=last % 60, has_bounds=False)
        assert found == last, found


def messages(field, minute):
    """The new ones about missing data, each with the sensors that it names."""
    field.until(minute)
    field.advance(field.now_s + 1)
    path = field.directory.parent / "events"
    path.touch()
    found = [(HUB if HUB in line else DEVICE, *sorted({*re.findall(r"\bs\w\b", line)}))
             for line in path.read_text().splitlines() if "no data" in line]
    path.unlink()
    return found


def a_later_death_does_not_join_an_outage(field):
    add_fleet(field, (240, 265, 295, 320, 385), 600)
    listen(field)
    assert messages(field, 420) == [(HUB, "s0", "s1", "s2")]
    field.stop()
    listen(field)
    assert messages(field, 500) == [(DEVICE, "s3")]
    assert messages(field, 565) == [(DEVICE, "s4")]


def deaths_in_succession_do_not_blame_the_hub(field):
    add_fleet(field, (240, 290, 340, 390), 600)
    listen(field)
    for number in range(4):
        assert messages(field, 420 + 50 * number) == [(DEVICE, f"s{number}")]


def a_gateway_outage_is_one_notification(field):
    add_fleet(field, range(240, 301, 10), 600)
    listen(field)
    assert [each[0] for each in messages(field, 420)] == [HUB]
    field.stop()
    listen(field)
    assert messages(field, 600) == []


def sensors_that_do_not_return_with_their_gateway_are_named(field):
    add_fleet(field, range(240, 301, 10), 900)
    for number in 1, 2, 5, 6:
        add_sensor(field, f"s{number}", SCHEMA, 420, wait=59, first=480 + number)
    listen(field)
    assert messages(field, 480) == [(HUB, "s0", "s1", "s2", "s6")]
    assert messages(field, 880) == [(HUB, "s0", "s3", "s4")]


def a_slower_sensor_that_no_message_named_is_reported(field):
    slow = "60s:silence:2h t/100 h"
    add_fleet(field, (240, 245, 250), 660)
    add_sensor(field, "s9", slow, 240, wait=119, first=30, has_bounds=False)
    listen(field, f"--schema={slow}")
    assert messages(field, 420) == [(HUB, "s0", "s1", "s2")]
    assert ["s9" in each for each in messages(field, 630)] == [True]


def downtime_of_the_recorder_stops_no_sensor(field):
    add_fleet(field, (240,), 600)
    for name in "cd":
        add_sensor(field, f"s{name}", SCHEMA, 600, wait=59, first=45, has_bounds=False)
    listen(field)
    field.until(335)
    field.stop()
    del field.frames[:2]  # of sc and sd
    field.set_clock(NOON + 358 * 60)
    listen(field)
    assert messages(field, 420) == [(DEVICE, "s0")]


def an_unknown_schema_is_reported_until_it_is_added(field):
    add_sensor(field, "barn", SCHEMA, 130, wait=59)
    add_sensor(field, "barn", NEWER, 300, wait=59, first=130)
    listen(field)
    field.expect(125)
    field.expect(140, "device barn: its frames have an unknown schema")
    field.stop()
    listen(field)
    field.expect(320, "no data received; its frames have an unknown schema")
    field.stop()
    listen(field, f"--schema={NEWER}")
    field.expect(400, "no watched device sends", "resolved")


def strays_and_an_exempt_neighbour_raise_no_alert(field):
    add_sensor(field, "barn", SCHEMA, 300, wait=59)
    for minute in 10, 70, 130, 190:
        add_packet(field, "barn", minute, b"\x01\x67\x01\x10")
        add_packet(field, "other", minute, b"\x01\x67\x01" + bytes([minute]))
    add_packet(field, "passing", 20, b"\x01\x67\x01\x10")
    listen(field, "--series", "x{device=other} alerts=off")
    field.expect(200)
    field.stop()
    listen(field)
    field.expect(210, "device other: its frames have an unknown schema")


CASES = (
    a_later_death_does_not_join_an_outage,
    deaths_in_succession_do_not_blame_the_hub,
    a_gateway_outage_is_one_notification,
    sensors_that_do_not_return_with_their_gateway_are_named,
    a_slower_sensor_that_no_message_named_is_reported,
    downtime_of_the_recorder_stops_no_sensor,
    an_unknown_schema_is_reported_until_it_is_added,
    strays_and_an_exempt_neighbour_raise_no_alert,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_field))
