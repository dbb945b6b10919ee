#!/usr/bin/env python3
"""test_witness.py: a machine that stops or falls behind while its peers work.

Usage: test_witness.py BUILD [CASE...]. Prints TAP. The clock moves only in steps.
"""

import math
import random
import re
import sys

from harness import Node, main
from stepped_recorder import SteppedRecorder

HOUR, DAY = 3600, 86400
MONDAY = 1796601600  # all times below count from it
STEP_S = 1800


class Plant(SteppedRecorder):
    """Six inverters, with a week of imported history."""

    def __init__(self, node: Node) -> None:
        self.time_s = 7 * DAY + 9 * HOUR
        super().__init__(node.build, node.folder, MONDAY + self.time_s)
        self.chance = random.Random(1)
        self.shares: dict[int, float] = {}
        self.start()
        self.put(range(0, self.time_s + 1, STEP_S))

    def put(self, times: range) -> None:
        lines = []
        for at in times:
            sun = max(math.sin((at % DAY / HOUR - 6) * math.pi / 12), 0)
            sun *= self.chance.uniform(0.5, 1)
            for i in range(6):
                power = 1200 * sun * self.shares.get(i, 1) * self.chance.gauss(1, 0.02)
                lines.append(f"pv,d=i{i} power={power:.1f} {MONDAY + at}000000000\n")
        self.write("".join(lines))

    def live(self, length_s: int, step_s: int = STEP_S) -> list[str]:
        """Returns the starts and ends of faults and incidents."""
        known = len(self.log)
        for _ in range(length_s // step_s):
            self.time_s += step_s
            self.advance(MONDAY + self.time_s)
            self.put(range(self.time_s - step_s + STEP_S, self.time_s + 1, STEP_S))
        self.advance(self.now_s + 2)
        events = re.findall(r"pv: (.*(?:incident|faulty).*)", self.log[known:])
        return [text for text in events if "no data" not in text]  # from long steps

    def list_suspects(self) -> list[str]:
        alerts = self.request("GET", "/api/v1/alerts").json()["alerts"]
        return sorted(each["series"] for each in alerts
                      if each["kind"] == "suspect" and each["end_ms"] is None)


def lasting_faults_are_reported_until_their_repair(node: Node) -> None:
    with Plant(node) as plant:
        assert plant.live(HOUR) == []
        plant.shares = {1: 0, 4: 0.5}
        incidents = [text for text in plant.live(3 * HOUR) if "incident" in text]
        assert len(incidents) == 2, plant.log
        dead, halved = sorted(incidents, key=lambda text: "i4" in text)
        assert re.search(r"i1.* reads 0 while 5 peers read about \d", dead), dead
        assert re.search(r"i4.* reads \d+ while 4 peers read about \d", halved), halved

        plant.kill()
        for cache in (plant.state / "watched").glob("*:last"):
            cache.unlink()
        plant.start()
        assert plant.live(20 * DAY, 12 * HOUR) == [], plant.log
        assert plant.list_suspects() == ["power{d=i1}", "power{d=i4}"]

        plant.shares = {4: 0.5}
        assert "series power{d=i1} is no longer faulty" in plant.live(DAY, 2 * HOUR)
        assert plant.list_suspects() == ["power{d=i4}"]

        plant.shares = {4: 0}
        events = [text for text in plant.live(2 * DAY, 2 * HOUR) if "i4" in text]
        assert len(events) == 1 and re.search("incident.* reads 0 ", events[0]), events


def daily_stops_are_one_incident(node: Node) -> None:
    with Plant(node) as plant:
        events = []
        for _ in range(3):
            plant.shares = {2: 0}
            events += plant.live(2 * HOUR, HOUR)
            plant.shares = {}
            events += plant.live(6 * HOUR, HOUR) + plant.live(16 * HOUR, 8 * HOUR)
        assert sum("has been faulty" in text for text in events) == 3, events
        assert sum("incident" in text for text in events) == 1, events


def a_stop_within_a_batch_is_reported(node: Node) -> None:
    with Plant(node) as plant:
        plant.advance(plant.now_s + 6 * HOUR)
        for hours, shares in (2, {3: 0.0}), (4, {}):
            plant.shares = shares
            plant.put(range(plant.time_s + STEP_S, plant.time_s + hours * HOUR + 1,
                            STEP_S))
            plant.time_s += hours * HOUR
        events = plant.live(3 * HOUR, HOUR)
        assert "power{d=i3} has been faulty" in events[0], events
        assert plant.list_suspects() == []


def an_outage_of_all_machines_accuses_none(node: Node) -> None:
    with Plant(node) as plant:
        plant.shares = dict.fromkeys(range(6), 0)
        plant.live(4 * HOUR, HOUR)
        assert "peers" not in plant.log and plant.list_suspects() == []


CASES = (
    lasting_faults_are_reported_until_their_repair,
    daily_stops_are_one_incident,
    a_stop_within_a_batch_is_reported,
    an_outage_of_all_machines_accuses_none,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
