#!/usr/bin/env python3
"""test_silence.py: `silent` alerts after restarts and imports, and constant fields.

Usage: test_silence.py BUILD [CASE...]. Prints TAP. A fast clock shortens the waits.
A case that expects no alert waits for another one that is due later.
"""

import json
import math
import shutil
import socket
import sys
import time
from collections.abc import Iterable
from typing import Any

from harness import NOON, Node, free_ports, main, stamp
from influx_recorder import Influx

HOUR = 3600
ROOM = ("room", None)
Subject = tuple[str, str | None]


class Site(Influx):
    """A recorder whose clock starts at `time_s`."""

    def __init__(self, node: Node, time_s: int, speed: int, *options: str) -> None:
        self.real_s, self.time_s, self.speed = int(time.time()), time_s, speed
        super().__init__(node, *options, QRES_CLOCK=f"{self.real_s},{time_s},{speed}")

    def now(self) -> int:
        return self.time_s + int((time.time() - self.real_s) * self.speed)

    def put(self, text: str) -> None:
        assert self.write(text).status == 204

    def get(self, path: str) -> Any:
        return json.loads(self.ask("GET", path).text)

    def alerts(self, kind: str = "silent") -> dict[Subject, Any]:
        """Active and past ones."""
        found = self.get("/api/v1/alerts")["alerts"]
        return {(one["stream"], one["series"]): one
                for one in found if one["kind"] == kind}

    def wait_for(self, *subjects: Subject) -> dict[Subject, Any]:
        self.node.wait_for(lambda: set(subjects) <= set(self.alerts()))
        return self.alerts()

    def crash(self) -> None:
        self.node.crash(self.process)


def rows(stream: str, devices: Iterable[str], times: Iterable[int]) -> str:
    return "".join(f"{stream},device={device} v={time_s % 7} {time_s}\n"
                   for time_s in times for device in devices)


def send(port: int, text: str) -> None:
    """As one datagram, whose timestamps are nanoseconds."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.sendto(text.replace("\n", "000000000\n").encode(), ("127.0.0.1", port))


def until(end_s: int, interval_s: int, count: int = 100) -> range:
    return range(end_s - (count - 1) * interval_s, end_s + 1, interval_s)


def forget_cadences(node: Node) -> None:
    """Leaves the state directory as release 0.4 does."""
    shutil.rmtree(node.state / "cadence", ignore_errors=True)


def dead_stream_is_silent_after_a_restart(node: Node) -> None:
    last_s = NOON - 72 * HOUR
    site = Site(node, NOON, 1)
    site.put(rows("room", "abc", until(last_s, HOUR))
             + rows("hall", "a", until(NOON, HOUR)))
    site.stop()
    site = Site(node, NOON + 10, 30)
    found = site.wait_for(ROOM)
    assert set(found) == {ROOM} and found[ROOM]["start_ms"] == 1000 * last_s, found
    streams = site.get("/api/status")["streams"]
    assert [one["name"] for one in streams] == ["hall", "room"]
    assert site.metric('qres_stream_last_timestamp_seconds{stream="room"}') >= NOON
    site.stop()
    assert node.said.count("no data received for") == 1, node.said
    assert node.said.count("incident since") == 1, node.said
    assert "synced" not in node.said, node.said

    site = Site(node, NOON + 2 * HOUR, 1)
    assert site.alerts()[ROOM]["end_ms"] is None
    site.put(rows("room", "a", [site.now()]))
    assert site.alerts()[ROOM]["end_ms"] is not None
    site.stop()
    assert "room: receiving data again" in node.said, node.said


def check_device_that_stops_with_the_recorder(node: Node) -> None:
    site = Site(node, NOON + 300, 30)

    def is_reported() -> bool:
        site.put(rows("room", "ab", [site.now()]))
        return ("room", "{device=c}") in site.alerts()

    node.wait_for(is_reported)
    found = site.alerts()
    assert {series for _, series in found} - {None} == {"{device=c}"}, found
    assert NOON <= found["room", "{device=c}"]["start_ms"] / 1000 < NOON + 300
    assert site.metric('qres_stream_devices_silent{stream="room"}') == 1


def start_live_devices(node: Node) -> Site:
    site = Site(node, NOON, 1)
    for _ in range(5):
        site.put(rows("room", "abc", [site.now()]))
        time.sleep(1)
    return site


def device_is_silent_after_a_clean_restart(node: Node) -> None:
    start_live_devices(node).stop()
    check_device_that_stops_with_the_recorder(node)


def device_is_silent_after_a_crash(node: Node) -> None:
    start_live_devices(node).crash()
    check_device_that_stops_with_the_recorder(node)


def device_is_silent_without_saved_cadences(node: Node) -> None:
    start_live_devices(node).crash()
    forget_cadences(node)
    check_device_that_stops_with_the_recorder(node)


def every_kind_of_stream_is_restored(node: Node) -> None:
    times = until(NOON, 60)
    table = "time,v\n" + "".join(f"{stamp(time_s)},{time_s % 7}\n" for time_s in times)
    for name in "followed", "north", "south":
        (node.folder / f"{name}.csv").write_text(table)
    (node.folder / "tagged.txt").write_text(
        rows("tagged", "a", times).replace("\n", "000000000\n"))
    port = free_ports(1)[0]
    options = ("--post", "posted", "--follow", "followed=followed.csv",
               "--follow", "tagged=tagged.txt", "--udp", f"gateway=127.0.0.1:{port}",
               "--follow", "joined/north=north.csv",
               "--follow", "joined/south=south.csv")
    names = ("posted", "followed", "tagged", "routed", "joined", "untagged")
    site = Site(node, NOON, 1, *options)
    send(port, rows("routed", "a", times))
    site.put("".join(f"untagged v=1 {time_s}\n" for time_s in times))
    posted = site.write(table, "/api/v1/streams/posted/samples",
                        {"Content-Type": "text/csv"})
    assert posted.status < 300, posted.text
    node.wait_for(lambda: all(len(node.query(name)) == 101 for name in names))
    site.crash()
    for is_old_release in False, True:
        shutil.rmtree(node.state / "alerts", ignore_errors=True)
        if is_old_release:
            forget_cadences(node)
        site = Site(node, NOON + 3 * HOUR, 60, *options)
        found = site.wait_for(*((name, None) for name in names))
        assert {found[name, None]["start_ms"] for name in names} == {1000 * NOON}, found
        site.stop()


def downtime_of_the_recorder_blames_no_sensor(node: Node) -> None:
    site = Site(node, NOON, 1)
    site.put(rows("room", "ab", until(NOON, 12 * HOUR, 20))
             + rows("hall", "ab", until(NOON, 12 * HOUR, 20))
             + rows("fast", "a", until(NOON, 100)))
    site.stop()
    site = Site(node, NOON + 240 * HOUR, 60)
    site.put(rows("room", "a", [site.now()]))
    assert set(site.wait_for(("fast", None))) == {("fast", None)}


def batches_are_remembered(node: Node) -> None:
    """The timestamps alone do not show that the device pauses for minutes."""
    site = Site(node, NOON, 100)
    end_s = NOON - HOUR
    for _ in range(4):
        time.sleep(1)
        start_s, end_s = end_s, site.now()
        site.put(rows("batches", "a", range(start_s, end_s)))
    site.put(rows("room", "a", until(end_s - HOUR, 1, 10)))
    received_s = site.now()  # a restart before this time would set the clock back
    site.stop()
    # At this speed, a slow write makes the first batch look like an old import.
    shutil.rmtree(node.state / "alerts", ignore_errors=True)
    site = Site(node, received_s + 10, 15)
    assert ("batches", None) not in site.wait_for(ROOM)


def import_raises_no_false_alert(node: Node) -> None:
    port = free_ports(1)[0]
    site = Site(node, NOON, 10, "--udp", f"gateway=127.0.0.1:{port}")
    times = list(until(NOON, 600, 300))
    for first in range(0, 300, 60):
        part = times[first : first + 60]
        dead = [time_s for time_s in part if time_s < NOON - 5 * HOUR]
        site.put(rows("room", "ab", part) + rows("room", "c", dead)
                 + rows("reversed", "a", times[::-1][first : first + 60]))
        send(port, rows("routed", "a", part))
        time.sleep(0.3)
    time.sleep(1)
    site.put(rows("control", "a", until(site.now(), 1, 10)))
    expected = {("control", None), ("room", "{device=c}")}
    assert set(site.wait_for(*expected)) == expected, site.alerts()


def restored_streams_leave_the_limits_free(node: Node) -> None:
    limits = ("--max-streams", "1", "--max-series", "2")
    site = Site(node, NOON, 1, *limits)
    site.put(rows("room", "ab", until(NOON, 60)))
    site.stop()
    (node.state / "cadence").mkdir(exist_ok=True)
    with (node.state / "cadence/room").open("ab") as file:
        file.write(b"1\t2\n-1\t0\t0\t0\t0\t0\t3\t{x=y}\n\xff\0" + b"9" * 5000)
    site = Site(node, NOON + 10, 1, *limits)
    status = site.get("/api/status")
    assert [one["name"] for one in status["streams"]] == ["room"]
    assert (status["limits"]["streams"], status["limits"]["series"]) == (0, 0)
    site.put(rows("hall", "ab", [NOON]))
    assert "max-streams" in site.write(rows("attic", "a", [NOON + 10])).text
    site.put(rows("room", "a", [NOON + 10]))


def stream_of_another_recorder_is_left_to_it(node: Node) -> None:
    site = Site(node, NOON, 1)
    site.put(rows("room", "a", until(NOON, 1, 10))
             + rows("hall", "a", until(NOON, 1, 10)))
    site.stop()
    site = Site(node, NOON, 1)
    site.put(rows("hall", "a", [NOON + 1]))
    assert set(Site(node, NOON, 30).wait_for(ROOM)) == {ROOM}


def constant_field_is_not_stuck(node: Node) -> None:
    def temperature(device: int, time_s: int) -> float:
        if device == 0 and time_s > NOON - 48 * HOUR:
            return 21.5
        hour = time_s / HOUR
        return 20 + 5 * math.sin(hour / 3.82) + math.sin(hour * hour * (device + 1)) / 5

    site = Site(node, NOON, 1, "--watch-days", "0")
    site.put("".join(
        f"room,device={device} t={temperature(device, time_s):.1f},"
        f"limit={temperature(device, time_s) if device else 30:.1f} {time_s}\n"
        for time_s in until(NOON, HOUR, 480) for device in range(4)))
    site.put("".join(f"hall,device={device} setpoint=21 {time_s}\n"
                     for time_s in until(NOON, 600, 200) for device in range(3)))
    site.stop()
    site = Site(node, NOON, 1)
    node.wait_for(lambda: site.alerts("frozen"))
    found = site.alerts("frozen")
    assert set(found) == {("room", "t{device=0}")}, found
    assert found["room", "t{device=0}"]["text"].startswith(
        "the value has stayed at 21.5 while 3 similar sensors changed"), found


CASES = (
    dead_stream_is_silent_after_a_restart,
    device_is_silent_after_a_clean_restart,
    device_is_silent_after_a_crash,
    device_is_silent_without_saved_cadences,
    every_kind_of_stream_is_restored,
    downtime_of_the_recorder_blames_no_sensor,
    batches_are_remembered,
    import_raises_no_false_alert,
    restored_streams_leave_the_limits_free,
    stream_of_another_recorder_is_left_to_it,
    constant_field_is_not_stuck,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
