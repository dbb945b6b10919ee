#!/usr/bin/env python3
"""test_neighbours.py: processes that tell each other what their sensors read.

Usage: test_neighbours.py BUILD [long]. Prints TAP. Six recorders are the stations of
samples/stations.csv, on a clock that passes weeks in seconds. With `long` one drifts and
one is killed: verdicts take ten days, which a busy disk must not miss. All sockets are of
this machine, on ports that were free a moment ago.
"""

from __future__ import annotations

import csv
import datetime
import json
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import replayed
from harness import BUILD, NAMES, free_ports, read_statuses, tap, wait_until
from recorder_group import RecorderGroup

IS_LONG = sys.argv[2:] == ["long"]
SAMPLE = Path(__file__).resolve().parents[2] / "samples" / "stations.csv"
NODES = 6
DRIFTS, DIES = 2, 5
START_S = 1456790400  # 2016-03-01, when the sample begins
DAY_S = 86400
SPEED = 43200 if IS_LONG else 86400  # a day, which is a round, in 2 s or 1 s
AHEAD_H = 60  # sensors are ahead, as the machine may be busy
DRIFT_H = 11 * 24  # verdicts take ten days


class Hill(RecorderGroup):
    """Recorders with a state folder each; node N has column N of the sample."""

    def __init__(self, folder: Path) -> None:
        super().__init__(BUILD, folder)
        self.skip_syncs()
        self.ports = free_ports(NODES, width=2)
        self.real_s = int(time.time())
        self.environment["QRES_CLOCK"] = f"{self.real_s},{START_S},{SPEED}"
        with SAMPLE.open() as file:
            self.rows = list(csv.reader(file))[1:]
        (self.directory / "hook.sh").write_text('echo "$1 $2 $3" >>events\n')
        for name, port, *words in (("fleet", 0, "--kinds", str(NODES)),
                                   ("hill", int(IS_LONG), "--neighbours", "temp")):
            contacts = ",".join(f"127.0.0.1:{each + port}" for each in self.ports[:2])
            self.qres("swarm", "init", name, "--nodes", str(NODES), "--round",
                      str(DAY_S), "--contacts", contacts, *words)
        self.lock = threading.Lock()
        self.is_over = False
        self.hour = 0
        self.sensors = threading.Thread(target=self.read_on)

    def start(self, number: int, device: int = 0) -> None:
        """`device` has the place of `number`, if it is another one."""
        with self.lock:
            self.launch(
                number, f"state{number}", "--stdin", "sensor", "--watch-days", "0",
                *(["--join", f"fleet/node-{number:02}.join"] if IS_LONG else []),
                "--join", f"hill/node-{device or number:02}.join", "--listen",
                f"127.0.0.1:{self.ports[number - 1]}", "--record-events",
                f"node{number}.events", *(["--exec", "sh hook.sh"] if number == 1 else [])
            ).write("time,temp\n")

    def stop(self, number: int, how: signal.Signals) -> None:
        with self.lock:
            member = self.members.pop(number)
        member.send_signal(how)
        member.finish()

    def truth(self, number: int, hour: int) -> float:
        return float(self.rows[hour % len(self.rows)][number])

    def read_on(self) -> None:
        """Hourly readings, by the clock of all."""
        while not self.is_over:
            now_h = (time.time() - self.real_s) * SPEED / 3600
            while self.hour < now_h + AHEAD_H:
                stamp = datetime.datetime.fromtimestamp(START_S + self.hour * 3600,
                                                        datetime.UTC)
                with self.lock:
                    for number, member in self.members.items():
                        value = self.truth(number, self.hour)
                        if number == DRIFTS and self.hour > DRIFT_H:
                            value += (self.hour - DRIFT_H) / 4
                        member.write(f"{stamp:%Y-%m-%dT%H:%M:%SZ},{value:.1f}\n")
                self.hour += 1
            time.sleep(0.1)

    def look(self, number: int) -> dict[str, Any]:
        """What a node says of the neighbourhood; its sensors by their numbers."""
        answers = read_statuses(self.directory / f"state{number}")
        found: dict[str, Any] = answers[0]["neighbourhood"] if answers else {}
        found["places"] = {each["place"]: each for each in found.get("places", [])}
        return found

    def hours(self) -> list[dict[str, str]]:
        """Rows of the stream hill of node 1; none while it is being made."""
        done = self.run("qres", "query", "--state", "state1", "hill")
        return list(csv.DictReader(done.stdout.splitlines()))

    def wait_for(self, number: int, what: Callable[[dict[str, Any]], bool]
                 ) -> dict[str, Any]:
        def find() -> dict[str, Any] | None:
            found = self.look(number)
            return found if what(found) else None

        return wait_until(find, lambda: json.dumps(self.look(number)))

    def wait_for_event(self, words: str) -> None:
        """The program of `exec` writes them a moment later."""
        events = self.directory / "events"
        wait_until(lambda: events.exists() and words in events.read_text(), words)

    def end(self) -> None:
        self.is_over = True
        if self.sensors.is_alive():
            self.sensors.join()
        for number in list(self.members):
            self.stop(number, signal.SIGTERM)


def has(found: dict[str, Any], number: int, state: str) -> bool:
    return number in found["places"] and found["places"][number]["state"] == state


def members_hear_each_other(hill: Hill) -> None:
    for number in range(1, NODES + 1):
        hill.start(number)
    hill.sensors.start()
    hill.wait_for(1, lambda found: len(found["places"]) == NODES
                  and 0 not in found["places"])


def hours_are_recorded(hill: Hill) -> None:
    """What another one read is there, to the tenth."""
    rows = wait_until(lambda: [row for row in hill.hours()
                               if row["node-03.status"] == "exact"], "an exact hour")
    for row in rows:
        moment = datetime.datetime.fromisoformat(row["time"])
        hour = (int(moment.timestamp()) - START_S) // 3600
        assert abs(float(row["node-03"]) - hill.truth(3, hour)) < 0.01, row


def all_find_who_drifts(hill: Hill) -> None:
    for number in range(1, NODES + 1):
        found = hill.wait_for(number, lambda found: has(found, DRIFTS, "suspect"))
        assert found["hours_to_verdicts"] == 0, found


def a_dead_sensor_goes_on(hill: Hill) -> None:
    """Its hours are there on all others, as estimates."""
    hill.stop(DIES, signal.SIGKILL)
    for number in set(range(1, NODES + 1)) - {DIES}:
        hill.wait_for(number, lambda found: has(found, DIES, "missing"))

    def find_estimates() -> list[dict[str, str]]:
        rows = [row for row in hill.hours()
                if row[f"node-{DIES:02}.status"] == "estimated"
                and float(row[f"node-{DIES:02}.bound"]) > 0]
        return rows if len(rows) >= 24 else []

    rows = wait_until(find_estimates, "a day of estimates")
    missed = 0.0
    for row in rows:
        moment = datetime.datetime.fromisoformat(row["time"])
        hour = (int(moment.timestamp()) - START_S) // 3600
        missed += abs(float(row[f"node-{DIES:02}"]) - hill.truth(DIES, hour))
        assert row["node-01.status"] != "exact" or \
            abs(float(row["node-01"]) - hill.truth(1, hour)) < 0.01, row
    assert missed / len(rows) < 3, missed / len(rows)


def a_restart_forgets_nothing(hill: Hill) -> None:
    hill.wait_for_event(f"suspect hill node {DRIFTS}: column temp has been faulty ")
    hill.wait_for_event(f"missing hill node {DIES} has been offline since ")
    hill.stop(1, signal.SIGTERM)
    hill.start(1)
    found = hill.wait_for(1, lambda found: has(found, DRIFTS, "suspect"))
    assert has(found, DIES, "missing") and found["hours_to_verdicts"] == 0, found


def another_device_takes_its_place(hill: Hill) -> None:
    device = DIES + NODES
    hill.qres("swarm", "replace", f"hill/node-{DIES:02}.join")
    hill.start(DIES, device)
    hill.wait_for(1, lambda found: has(found, device, "healthy"))
    hill.wait_for_event(f"replaced hill node {device} has replaced node {DIES}")
    hill.wait_for_event(f"healthy hill node {device} is no longer offline")


def they_share_a_model_as_well(hill: Hill) -> None:
    """Each recorder is a node of two swarms."""
    def has_agreed() -> bool:
        node = hill.nodes("state3")[3]
        return node["trouble"] is None and node["same"] == node["shown"] >= NODES - 1

    wait_until(has_agreed, lambda: hill.nodes("state3"))
    hill.stop(3, signal.SIGTERM)
    files = list(hill.directory.glob("state3/swarm/*/reputation.json"))
    assert len(files) == 1, files  # neighbours have no points
    assert all(each["trusted"] for each in json.loads(files[0].read_text())["authors"])


def logs_replay(hill: Hill) -> None:
    """Each node of a machine has one."""
    hill.end()
    assert replayed.check_logs(BUILD, hill.directory) == (1 + IS_LONG) * NODES


@contextmanager
def fixture():
    with tap.temporary_directory() as folder, Hill(folder) as hill:
        try:
            yield hill
        finally:
            hill.end()


def main() -> int:
    cases = [members_hear_each_other, hours_are_recorded]
    if IS_LONG:
        cases += [all_find_who_drifts, a_dead_sensor_goes_on, a_restart_forgets_nothing,
                  another_device_takes_its_place, they_share_a_model_as_well]
    cases.append(logs_replay)
    return tap.run(cases, [] if IS_LONG else NAMES, fixture=fixture, dependent=True)


if __name__ == "__main__":
    sys.exit(main())
