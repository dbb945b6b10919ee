#!/usr/bin/env python3
"""test_uplink_silence.py: alerts of senders whose schema states their silence.

Usage: test_uplink_silence.py BUILD [CASE...]. Prints TAP.
"""

import random
import sys
from datetime import UTC, datetime

from harness import NOON, ROOT
from tap import run
from test_incidents import HOOK
from test_uplink_bounds import make_field

sys.path.insert(0, str(ROOT / "spec/reference"))

import uplink

RULE = ("--rule", "warm: x:t > 30")


def add_packet(field, device, minute, packet):
    time = datetime.fromtimestamp(NOON + 60 * minute, UTC)
    line = f"{time:%FT%TZ} {uplink.wrap_line(device, packet).strip()}"
    field.frames = sorted([*field.frames, line], key=lambda each: each[:20])


def add_sensor(field, device, schema, count, pause=0, wait=60, first=0,
               has_bounds=True, warm=()):
    """A calm sensor, whose radio is busy for `pause` periods after each packet.

    Returns the minute of its last packet.
    """
    sender = uplink.Sender(schema, wait)
    free = 0
    for i in range(count):
        sender.add([3500 if i in warm else 2150 + i % 3, 4800])
        while i >= free:
            if has_bounds and sender.data_frames < 4:
                sender.hurry()
            group = sender.schema.group
            has_parity = group and sender.sequence % (group + 1) == group
            is_due = sender.is_hurried or len(sender.rows) > wait or has_parity
            if not is_due or not (frame := sender.poll(51)):
                break
            minute, free = (first + i + 1) * field.period, i + pause
            add_packet(field, device, minute, frame)
    return minute


def listen(field, *schemas):
    field.start(*HOOK, "--post", "x", "--uplinks", "x", "--notify", "incidents", *RULE,
                *(f"--schema={schema}" for schema in schemas))


def expect_death(field, last, silence):
    """Nothing until one packet can be lost, and an alert before the third is due."""
    field.expect(last + 2.2 * silence)
    field.until(last + 3 * silence - 1)
    events = (field.directory.parent / "events").read_text()
    assert "no data received" in events, events


def no_duty_cycle_or_parity_raises_an_alert(field):
    """At 1 %, SF7 pauses for 1 period, SF10 for 2, SF11 for 3 and SF12 for 5."""
    schemas = [f"60s{group}:silence:1h t/100 h" for group in ("", "+1", "+3")]
    field.dilation = 20
    for number, schema in enumerate(schemas):
        for pause in 0, 1, 2, 3, 5:
            add_sensor(field, f"d{number}{pause}", schema, 1440, pause)
    listen(field, *schemas)
    field.expect(1440)
    assert "its schema states" not in field.log, field.log


def a_week_is_quiet_and_death_is_reported_soon(field):
    schema = "10m+1:silence:610m t/100 h"
    field.period, field.dilation = 10, 20
    last = add_sensor(field, "barn", schema, 1008, pause=1)
    listen(field, schema)
    field.until(5000)
    field.stop()
    listen(field, schema)
    expect_death(field, last, 610)


def death_is_reported_beside_a_living_sensor(field):
    schema = "60s:silence:1h t/100 h"
    last = add_sensor(field, "dead", schema, 200, pause=3, wait=59)
    add_sensor(field, "well", schema, 500, pause=3, wait=59)
    listen(field, schema)
    expect_death(field, last, 60)


def frames_that_are_held_after_a_reboot_are_signs_of_life(field):
    schema = "60s:silence:20m t/100 h"
    add_sensor(field, "barn", schema, 119, wait=19, has_bounds=False)
    last = add_sensor(field, "barn", schema, 200, wait=19, first=119, has_bounds=False)
    listen(field, schema)
    expect_death(field, last, 20)


def a_lossy_link_gets_more_time(field):
    schema = "60s:silence:5m t/100 h"
    add_sensor(field, "barn", schema, 1200, wait=4)
    rng = random.Random(1)
    field.frames = [line for i, line in enumerate(field.frames)
                    if i not in (8, 12, 15) and (i < 20 or rng.random() > 0.2)]
    listen(field, schema)
    field.expect(1200)
    field.until(1250)
    assert "no data received" in field.log, field.log


def a_wrong_silence_is_reported_and_replaced(field):
    schema = "60s:silence:10m t/100 h"
    last = add_sensor(field, "barn", schema, 600, wait=59)
    listen(field, schema)
    field.until(130)
    assert "60 min between frames, but its schema states 10 min" in field.log
    events = field.directory.parent / "events"
    assert events.read_text().count("device barn: its frames are further apart") == 1
    events.unlink()
    field.stop()
    listen(field, schema)
    expect_death(field, last, 60)
    add_sensor(field, "barn", schema, 60, wait=9, first=last + 180)
    field.until(last + 240)
    assert "no device has exceeded the :silence" in events.read_text()


def a_rule_waits_for_the_next_batch_of_a_sender_without_bounds(field):
    """The last row of a batch is warm, and the next one is not."""
    schema = "60s:silence:1h t/100 h"
    last = add_sensor(field, "barn", schema, 200, wait=19, has_bounds=False, warm=[99])
    field.start(*HOOK, "--post", "x", "--uplinks", "x", "--notify", "rules",
                "--rule", "warm: x:t > 30 for 5m", "--schema", schema)
    field.expect(last + 130)
    field.expect(last + 150, "no readings")


def an_overloaded_sender_is_alive_until_its_frames_stop(field):
    """Its rows are hours old, and those that it drops are not lost on the link."""
    schema = "60s:split:silence:12m t/100 h"
    sender, rng = uplink.SplittingSender(schema, 0), random.Random(1)
    for minute in range(1, 797):
        sender.add([2150 + rng.randrange(60), 4800 + rng.randrange(60)])
        if minute % 4 == 0:
            add_packet(field, "barn", minute, sender.poll(8))
    listen(field, schema)
    field.expect(796, "rows are dropped")
    expect_death(field, 796, 12)


CASES = (
    no_duty_cycle_or_parity_raises_an_alert,
    a_week_is_quiet_and_death_is_reported_soon,
    death_is_reported_beside_a_living_sensor,
    frames_that_are_held_after_a_reboot_are_signs_of_life,
    a_lossy_link_gets_more_time,
    a_wrong_silence_is_reported_and_replaced,
    a_rule_waits_for_the_next_batch_of_a_sender_without_bounds,
    an_overloaded_sender_is_alive_until_its_frames_stop,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_field))
