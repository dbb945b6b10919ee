#!/usr/bin/env python3
"""test_returning_faults.py: a fault that returns reaches people each time.

Usage: test_returning_faults.py BUILD [CASE...]. Prints TAP.
"""

import math
import random
import sys

from harness import DAY_S, NAMES, NOON
from tap import run
from test_failing_targets import HOUR, Web
from test_incident_truth import make_shop

MIDNIGHT = NOON + DAY_S // 2


def start(site, *words):
    site.hook = Web()
    site.words = *site.hook.options, *words
    site.start(*site.words)


def send(site, time_s, *lines):
    """Returns the notifications that follow."""
    first = len(site.hook.accepted)
    site.advance(time_s)
    if lines:
        site.write("".join(f"{line} {time_s}000000000\n" for line in lines))
    site.advance(time_s + 1)
    site.advance(time_s + 2)
    return site.hook.accepted[first:]


def list_kinds(notifications):
    return [each["kind"] for each in notifications
            if each["repeat"] == 0 and each["kind"] != "interrupted"]


def a_machine_that_stops_again_is_reported_again(site):
    def list_rows(time_s):
        day = (time_s - MIDNIGHT) / DAY_S
        sun = max(math.sin((day % 1 - 0.25) * 2 * math.pi), 0) * (700 + day % 3 * 99)
        is_stopped = 0.4 <= day < 0.5 or day >= 1.4
        powers = [sun * draw.gauss(1, 0.02) * (i != 1 or not is_stopped)
                  for i in range(6)]
        return [f"pv,id=i{i} ac={x:.1f},dc={x * 1.03:.1f}"
                for i, x in enumerate(powers)]

    draw, site.dilation = random.Random(1), 1
    start(site)
    site.write("".join(f"{line} {at}000000000\n"
                       for at in range(NOON - 9 * DAY_S, NOON + 1, 1800)
                       for line in list_rows(at)))
    days = [[], []]
    for at in range(NOON + 1800, MIDNIGHT + 2 * DAY_S, 1800):
        days[at >= MIDNIGHT + DAY_S] += send(site, at, *list_rows(at))
    assert [list_kinds(day) for day in days] == [["incident", "resolved"], ["incident"]]
    assert days[0][0]["alert_id"] != days[1][0]["alert_id"]


def an_incident_that_release_0_7_held_ends_once(site):
    (site.state / "alerts").mkdir(parents=True)
    (site.state / "alerts/journal").write_text(
        f"incident\t0\t{NOON - DAY_S}\t-\t{NOON - HOUR}\tpv\t{{id=a}}\tac: reads 0\t"
        f"ac\x1f\t\t1\t{NOON - HOUR}\t{3 * DAY_S}\t4\t2\n")
    start(site)
    send(site, NOON + 1)
    site.stop()
    site.start(*site.words)
    send(site, NOON + 4 * DAY_S)
    assert site.hook.kinds() == ["resolved"], site.hook.accepted


CASES = [
    a_machine_that_stops_again_is_reported_again,
    an_incident_that_release_0_7_held_ends_once,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_shop))
