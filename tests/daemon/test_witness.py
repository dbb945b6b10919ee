#!/usr/bin/env python3
"""test_witness.py: a machine that stops or falls behind while its peers work.

Usage: test_witness.py BUILD [CASE...]. Prints TAP. The clock moves only in steps.
"""

import math
import random
import re
import sys

from harness import Node, main
from notification_peers import Webhook
from stepped_recorder import SteppedRecorder

HOUR, DAY = 3600, 86400
MONDAY = 1796601600  # all times below count from it
STEP_S = 1800


class Plant(SteppedRecorder):
    """Six inverters, with a week of imported history."""

    def __init__(self, node: Node, *arguments: str) -> None:
        self.time_s = 7 * DAY + 9 * HOUR
        super().__init__(node.build, node.folder, MONDAY + self.time_s)
        self.chance = random.Random(1)
        self.shares: dict[int, float] = {}
        self.start(*arguments)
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


def each_daily_stop_is_an_incident(node: Node) -> None:
    with Plant(node) as plant:
        events = []
        for _ in range(3):
            plant.shares = {2: 0}
            events += plant.live(2 * HOUR, HOUR)
            plant.shares = {}
            events += plant.live(6 * HOUR, HOUR) + plant.live(16 * HOUR, 8 * HOUR)
        assert sum("has been faulty" in text for text in events) == 3, events
        assert sum("incident" in text and "reads 0" in text
                   and "resolved" not in text for text in events) == 3, events


def twice_the_output_is_reported(node: Node) -> None:
    with Plant(node) as plant:
        plant.shares = {1: 2}
        (text,) = [text for text in plant.live(3 * HOUR) if "incident" in text]
        own, peers = re.search(r"i1.* reads (\d+) while 5 peers read about (\d+)",
                               text).groups()
        assert 1.5 < int(own) / int(peers) < 2.2, text  # it began within that hour


def returning_stops_of_a_fleet_share_digests(node: Node) -> None:
    hook = Webhook()

    def live(hours: int, *stopped: int) -> list[str]:
        known = len(hook.posts)
        plant.shares = dict.fromkeys(stopped, 0)
        plant.live(hours * HOUR, STEP_S if hours < 3 else HOUR)
        return [post["message"] for post in hook.posts[known:]]

    with Plant(node, "--webhook", hook.url, "--webhook-group", "yes") as plant:
        for _ in range(4):
            assert len(live(2, 1, 2, 3)) != 0
            live(22)
        start_s = plant.now_s
        texts = live(1, 1) + live(2, 1, 2, 4)
        assert plant.list_suspects() == [f"power{{d=i{i}}}" for i in (1, 2, 4)]
        (first,) = [text for text in texts if "i4" in text]
        assert not any("i2" in text for text in texts[:texts.index(first) + 1]), texts
        texts += live(1, 2, 4) + live(1, 4) + live(4, 4)
        digests = [text for text in texts if text != first]
        assert "i1 power: reads 0" in digests[0] and "i2 power" in digests[1], texts
        assert len(digests) <= 1 + (plant.now_s - start_s) / (2 * HOUR), texts
        states = {part["series"]: part["state"]
                  for post in hook.posts for part in post["alerts"]}
        assert [name for name in states if states[name] == "active"] == ["{d=i4}"]


def vanes_that_turn_north_are_healthy(node: Node) -> None:
    def list_lines(hour: int) -> str:
        wind = 200 + 90 * math.sin(hour / 11) + 40 * math.sin(hour / 3.3)
        wind = wind if hour < 10 * 24 + 3 else 358
        return "".join(
            f"mast,d=v{i} direction={(wind + 3 * (i == 1) + chance.random()) % 360:.1f}"
            f" {MONDAY + hour * HOUR + minute * 60}000000000\n"
            for minute in range(0, 60, 10) for i in range(8))

    chance = random.Random(1)
    with SteppedRecorder(node.build, node.folder, MONDAY + 10 * DAY) as recorder:
        recorder.start()
        recorder.write("".join(map(list_lines, range(10 * 24))))
        for hour in range(10 * 24, 10 * 24 + 10):
            recorder.advance(MONDAY + (hour + 1) * HOUR)
            recorder.write(list_lines(hour))
        assert (recorder.state / "watched/mast:last").exists()  # checks were resumed
        assert "faulty" not in recorder.log, recorder.log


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
    each_daily_stop_is_an_incident,
    twice_the_output_is_reported,
    returning_stops_of_a_fleet_share_digests,
    vanes_that_turn_north_are_healthy,
    a_stop_within_a_batch_is_reported,
    an_outage_of_all_machines_accuses_none,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
