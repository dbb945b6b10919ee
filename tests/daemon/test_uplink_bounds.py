#!/usr/bin/env python3
"""test_uplink_bounds.py: alerts and rows of senders with bounds, on a stepped clock.

Usage: test_uplink_bounds.py BUILD [CASE...]. Prints TAP.
"""

import random
import shlex
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from datetime import UTC, datetime

from harness import BUILD, NOON
from tap import run
from test_incidents import HOOK
from test_rule_timing import Site

BOUND = ("--bound", "0.5")


def calm(count, level=5):
    return [round(level + i * 7 % 5 / 10, 1) for i in range(count)]


def busy(count):
    return [4 + i % 2 * 2 for i in range(count)]


class Field(Site):
    """Sensors whose first row is one period after NOON."""

    period = 1  # minutes
    frames = ()

    def listen(self, *options):
        self.start(*HOOK, "--post", "x", "--uplinks", "x",
                   "--schema", f"{self.period}m temp/10", *options)

    def table(self, values, first=0):
        times = (datetime.fromtimestamp(NOON + 60 * self.period * (i + 1), UTC)
                 for i in range(first, first + len(values)))
        return [f"{time:%FT%TZ},{value:g}"
                for time, value in zip(times, values, strict=True)]

    def add(self, device, values, *options, first=0):
        lines = subprocess.check_output(
            [BUILD / "qres", "uplink", "send", "-", "-q", "--payload", "222",
             "--schema", f"{self.period}m temp/10", "--device", device, *options],
            input="\n".join(["time,temp", *self.table(values, first), ""]),
            text=True)
        self.frames = sorted([*self.frames, *lines.splitlines()])

    def until(self, minute):
        """Delivers the frames without their times, as a radio does."""
        while self.frames:
            time, frame = self.frames[0].split(" ", 1)
            due = (datetime.fromisoformat(time).timestamp() - NOON) / 60
            if due > minute:
                break
            super().until(due)
            self.write(frame + "\n", "/api/v1/streams/x/samples")
            self.advance(self.now_s + 1)
            del self.frames[0]
        super().until(minute)


@contextmanager
def make_field():
    with (tempfile.TemporaryDirectory() as folder,
          Field(BUILD, folder, NOON, 100) as field):
        yield field


def silence_after_a_busy_time_is_no_outage_but_death_is(field):
    values = busy(30) + calm(200) + busy(70) + calm(260) + busy(60)
    field.add("a", values, *BOUND)
    field.listen("--notify", "incidents")
    field.until(310)
    field.stop()
    field.listen("--notify", "incidents")
    field.expect(550)
    assert '"is_overdue": false' in field.request("GET", "/api/v1/behaviour").text
    field.expect(len(values) + 280)
    field.expect(len(values) + 300, "no data")
    stored = [row.replace(",a,", ",") for row in field.query("x")[1:]]
    assert stored == field.table(values), set(stored) ^ set(field.table(values))


def a_neighbour_without_bounds_is_reported_as_soon_as_ever(field):
    field.add("a", calm(400), *BOUND)
    field.add("b", calm(60), "--wait", "4")
    field.listen()
    field.expect(100)
    field.expect(125, "device=b")
    field.expect(400)


def the_planned_hold_shortens_the_wait(field):
    field.add("a", calm(100), *BOUND, "--wait", "9")
    plan = subprocess.check_output(
        [BUILD / "qres", "uplink", "plan", "-", *BOUND, "--wait=9", "--trials=1",
         f"--schema={field.period}m temp/10"],
        input="\n".join(["time,temp", *field.table(calm(100)), ""]), text=True)
    option = next(line for line in plan.splitlines() if "hold=" in line)
    field.listen(*shlex.split(option.replace("sensors", "x")))
    field.expect(144)
    field.expect(160, "device=a")


def a_reboot_in_a_silence_raises_no_alert(field):
    field.period, field.dilation = 10, 6
    field.add("a", calm(30) + calm(20, 6), *BOUND)
    field.frames.pop()  # the rows that were buffered
    field.add("a", calm(20, 6), *BOUND, first=50)
    field.listen("--notify", "rules", "--rule", "warm: x:temp > 8")
    field.expect(600)


def a_calm_sensor_whose_boot_was_missed_raises_no_alert(field):
    field.period, field.dilation = 10, 6
    values = random.Random(1).choices(calm(5), k=250)
    field.add("a", values, *BOUND, "--payload", "24")
    del field.frames[:4]
    field.listen("--notify", "incidents", "--rule", "warm: x:temp > 8")
    field.expect(2400)


def a_sensor_that_sends_every_row_is_missed_soon(field):
    field.add("a", calm(33), "--wait", "0")
    field.listen()
    field.expect(40)
    field.expect(50, "no data")


def a_duration_counts_during_the_silence(field):
    field.add("a", calm(500) + calm(5, 9) + calm(495) + calm(100, 9) + calm(9), *BOUND)
    field.listen("--notify", "rules", "--rule", "warm: x:temp > 8 for 10m")
    field.expect(1010.5)
    field.expect(1011.5, "firing x")
    field.expect(1100.5)
    field.expect(1101.5, "recovered x")


def the_hourly_check_waits_for_withheld_rows(field):
    field.period, field.dilation = 10, 6
    field.add("a", calm(800), *BOUND)
    field.add("b", calm(800), "--wait", "11")
    field.listen("--notify", "all")
    field.expect(7600)


CASES = (
    silence_after_a_busy_time_is_no_outage_but_death_is,
    a_neighbour_without_bounds_is_reported_as_soon_as_ever,
    the_planned_hold_shortens_the_wait,
    a_reboot_in_a_silence_raises_no_alert,
    a_calm_sensor_whose_boot_was_missed_raises_no_alert,
    a_sensor_that_sends_every_row_is_missed_soon,
    a_duration_counts_during_the_silence,
    the_hourly_check_waits_for_withheld_rows,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_field))
