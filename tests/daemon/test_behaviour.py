#!/usr/bin/env python3
"""test_behaviour.py: the learned behaviour of series, and offline checks.

Usage: test_behaviour.py BUILD [CASE...]. Prints TAP. The clock moves only in steps.
"""

import json
import math
import random
import re
import shutil
import subprocess
import sys
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any

from harness import Node, main, stamp
from stepped_recorder import SteppedRecorder

HOUR, DAY, WEEK = 3600, 86400, 604800
MONDAY = 1796601600  # all times below count from it
Rows = list[tuple[int, str]]


class Site(SteppedRecorder):
    """Imports the rows up to `start_s`, and sends the others when they are due."""

    def __init__(self, node: Node, rows: Rows, start_s: int, *options: str) -> None:
        super().__init__(node.build, node.folder, MONDAY + start_s, dilation=100)
        self.rows, self.time_s = sorted(rows, reverse=True), start_s
        self.earlier_log = ""
        self.options = ("--watch-days", "0", "--anomaly-sensitivity", "off", *options)
        self.start(*self.options)
        self.send_due()

    def put(self, rows: Rows) -> None:
        if rows:
            self.write("".join(f"{row} {MONDAY + at}000000000\n" for at, row in rows))

    def send_due(self) -> None:
        due = []
        while self.rows and self.rows[-1][0] <= self.time_s:
            due.append(self.rows.pop())
        self.put(due)

    def live(self, end_s: int, step_s: int = 900) -> list[str]:
        """Returns the new incidents."""
        known = len(self.log)
        while self.time_s < end_s:
            self.time_s += step_s
            self.advance(MONDAY + self.time_s)
            self.send_due()
        self.run_next_timer()
        return re.findall(r"qresd: (\S+: incident .*no (?:data|readings).*)",
                          self.log[known:])

    def findings(self) -> tuple[list[str], list[str]]:
        """The subjects of all `silent` events, and those of all `back` events."""
        silent = r"(\S+): no data received(?: from device (\S+))? for"
        back = (r"(\S+): (?:receiving data|regular data is no longer expected)"
                r"(?: from device (\S+))?")
        return (sorted(map("".join, re.findall(silent, self.earlier_log + self.log))),
                sorted(map("".join, re.findall(back, self.earlier_log + self.log))))

    def restart(self, *options: str, forgets: bool = False) -> None:
        self.stop()
        self.earlier_log += self.log
        if forgets:
            shutil.rmtree(self.state / "cadence")
        self.start(*self.options, *options)

    def fetch(self, path: str, body: bytes | None = None) -> Any:
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}/api/v1/{path}",
                                         body, {"Content-Type": "text/csv"})
        with urllib.request.urlopen(request) as response:
            return json.load(response)

    def behaviours(self) -> dict[str, Any]:
        return {f"{stream['name']}:{one['name']}": one
                for stream in self.fetch("behaviour")["streams"]
                for one in stream["series"]}


def samples(head: str, times: Iterable[int]) -> Rows:
    return [(at, f"{head} v={20 + math.sin(at * at):.2f}") for at in times]


def changes(form: str, value: Callable[[int], object], times: Iterable[int]) -> Rows:
    rows: Rows = []
    for at in times:
        row = form.format(value(at))
        if not rows or row != rows[-1][1]:
            rows.append((at, row))
    return rows


def entity(unit: str, name: str, value: Callable[[int], object]) -> Rows:
    return changes(f"{unit},domain=sensor,entity_id={name} value={{}},"
                   f'friendly_name_str="{name}"', value, range(0, 4 * WEEK, 900))


def without(rows: Rows, pattern: str, start_s: int, end_s: int = 9 * WEEK) -> Rows:
    return [(at, row) for at, row in rows
            if not (start_s < at < end_s and re.search(pattern, row))]


def temperature(at: int) -> float:
    return round(20 + 0.6 * math.sin(at / 13770), 1)


def is_work_time(at: int) -> bool:
    return at % WEEK < 5 * DAY and 7 * HOUR <= at % DAY < 21 * HOUR


def meter(runs: Callable[[int], bool]) -> Callable[[int], float]:
    total = 8000.0

    def read(at: int) -> float:
        nonlocal total
        total += runs(at) * (0.1 + 0.07 * math.sin(at * at))
        return round(total, 3)

    return read


def door(name: str, heartbeat_s: int) -> Rows:
    """Sends all fields with each change, and after this time without any."""
    chance, rows, at = random.Random(1), [], 0
    while at < 4 * WEEK:
        use_s = at + chance.randrange(60, 4 * HOUR)
        use_s += 11 * HOUR * (use_s % DAY > 20 * HOUR)
        use_s += 2 * WEEK * (use_s > 3 * WEEK)  # nobody is home in the last week
        closed = [(each, "true") for each in range(at, use_s, heartbeat_s)]
        rows += [(each, f"z,d={name} contact={state},battery=90,"
                  f"linkquality={chance.randrange(60, 90)}")
                 for each, state in [*closed, (use_s, "false")]]
        at = use_s + chance.randrange(5, 50)
    return rows


def house() -> Rows:
    rows = (door("plain", 9 * WEEK) + door("beating", 3000)
            + entity("kWh", "meter_day_tariff", meter(is_work_time))
            + entity("kWh", "meter_night_tariff",
                     meter(lambda at: not is_work_time(at)))
            + entity("L", "water", meter(lambda at: at % DAY > 7 * HOUR))
            + entity("W", "lamp_power", lambda at: 8 * (at % DAY // HOUR == 20)))
    for room in "attic", "hall", "shed":
        rows += entity("°C", f"{room}_temperature", temperature)
        rows += entity("%", f"{room}_humidity", lambda at: 3 * temperature(at + 5000))
        rows += entity("V", f"{room}_voltage", lambda at: temperature(at // 2) / 8)
    return without(rows, "water|lamp", 3 * WEEK)


def expect_none(found: list[str]) -> None:
    assert not found, found


def expect_one(found: list[str], *words: str) -> None:
    assert len(found) == 1 and all(word in found[0] for word in words), found


# ---- the model -----------------------------------------------------------------------

LEARNED = {  # reporting, kind, can_idle, whether a gap can be an outage
    "steady:v": ("sampled", "measurement", False, True),
    "lossy:v": ("sampled", "measurement", False, True),
    "shifts:v": ("sampled", "measurement", False, True),
    "room:v": ("on_change", "measurement", False, True),
    "lamp:v": ("on_change", "measurement", True, False),
    "setpoint:v": ("on_change", "measurement", True, False),
    "today:v": ("sampled", "counter", False, True),
    "tariff:v": ("on_change", "counter", False, True),
    "mode:v": ("on_change", "state", True, False),
    "z:contact{d=plain}": ("on_change", "state", True, False),
    "z:contact{d=beating}": ("on_change", "state", True, True),
}


def mixed_rows() -> Rows:
    chance, grid = random.Random(2), range(0, 2 * WEEK, 900)
    rows = (samples("steady", grid) + samples("shifts", filter(is_work_time, grid))
            + samples("lossy", (at for at in grid if chance.random() < 0.8))
            + changes("room v={}", temperature, grid)
            + changes("lamp v={}", lambda at: 8 * (at % DAY // HOUR == 20), grid)
            + changes("setpoint v={}", lambda at: 16 + 4 * (at % DAY > 7 * HOUR), grid)
            + changes("today v={}i", lambda at: at % DAY, grid)
            + changes("tariff v={}", meter(lambda at: not is_work_time(at)), grid)
            + changes('mode v="{}"', lambda _: chance.choice("aaaaabc"), grid)
            + door("plain", 9 * WEEK) + door("beating", 3000))
    return sorted(without(rows, "", 2 * WEEK))


def expect_learned(site: Site) -> None:
    found = site.behaviours()
    for name, expected in LEARNED.items():
        one = found[name]
        assert expected == (one["reporting"], one["kind"], one["can_idle"],
                            one["hold_ms"] is not None), (name, one)


def behaviours_survive_a_restart_and_an_upgrade(node: Node) -> None:
    rows = mixed_rows() + samples("odd,t=5%\\ é", range(0, DAY, 900))
    with Site(node, rows, 20 * WEEK) as site:
        expect_learned(site)
        learned = site.behaviours()
        site.restart()
        assert site.behaviours() == learned
        site.restart(forgets=True)
        site.live(site.time_s + 10, 1)
        assert site.behaviours() == learned


def import_in_reverse_order_is_learned(node: Node) -> None:
    with Site(node, [], 2 * WEEK) as site:
        site.put(mixed_rows()[::-1])
        site.live(site.time_s + 20, 1)
        expect_learned(site)


def columns_of_a_table_are_learned(node: Node) -> None:
    table = 'time,"t, in",total,door\n' + "".join(
        f"{stamp(MONDAY + at)},{temperature(at) if at < DAY else 'nan'},{at},shut\n"
        for at in range(0, 2 * DAY, 900))
    with Site(node, [], 2 * DAY, "--post", "t") as site:
        site.fetch("streams/t/samples", table.encode())
        found = site.behaviours()
        assert {name: (one["kind"], one["is_overdue"])
                for name, one in found.items()} == {
            "t:t, in": ("measurement", True), "t:total": ("counter", False),
            "t:door": ("state", False)}, found
        site.restart(forgets=True)
        site.live(site.time_s + 10, 1)
        assert site.behaviours() == found


def settings_override_the_model(node: Node) -> None:
    rows = door("plain", 9 * WEEK)
    for name in "exempt", "forever":
        rows += samples(f"k,d={name}", range(0, 3 * WEEK, 900))
    with Site(node, rows, 3 * WEEK) as site:
        site.restart("--series", "k kind=state", "--series", "k{d=ex*} alerts=off",
                     "--series", "*:v{d=for*} kind=counter reporting=on-change",
                     "--series", "k{d=forever} hold=forever",
                     "--series", "k:typo alerts=off",
                     "--series", "z:contact hold=30h")
        one = site.behaviours()["k:v{d=forever}"]
        assert (one["reporting"], one["kind"], one["hold_ms"]) == (
            "on_change", "counter", None), one
        expect_one(site.live(3 * WEEK + 31 * HOUR), "d=plain")
        assert re.findall(r'"(.*)" matches no', site.log) == ["k:typo alerts=off"]


def invalid_settings_are_refused(node: Node) -> None:
    for text, remedy in (("k", "expected reporting="), ("alerts=off", "a selector"),
                         ("k hold=5", "hold=90m"), ("k kind=gauge", "kind=counter"),
                         ("k name=a b", "quote text"), ('k name="a', "closing quote")):
        done = subprocess.run([node.build / "qresd", "--show", "--series", text],
                              capture_output=True, text=True, check=False)
        assert done.returncode != 0 and remedy in done.stderr, (text, done)


# ---- offline checks ------------------------------------------------------------------

def one_outage_is_not_learned(node: Node) -> None:
    rows = without(samples("k,d=a", range(0, 30 * HOUR, 600)), "", 6 * HOUR, 11 * HOUR)
    with Site(node, rows, 0) as site:
        expect_one(site.live(8 * HOUR, 600))
        expect_none(site.live(31 * HOUR, 600))
        expect_one(site.live(32 * HOUR, 600))


def nights_and_weekends_are_learned(node: Node) -> None:
    end_s = 3 * WEEK + DAY + 11 * HOUR
    rows = samples("k,d=a", filter(is_work_time, range(0, end_s, 900)))
    with Site(node, rows, WEEK + 4 * DAY + 12 * HOUR) as site:
        expect_one(site.live(2 * WEEK + 12 * HOUR))  # a weekend has not recurred yet
        site.restart()
        expect_none(site.live(end_s))
        expect_one(site.live(end_s + 3 * HOUR))


def absence_is_no_outage(node: Node) -> None:
    with Site(node, house(), 3 * WEEK - DAY) as site:
        expect_none(site.live(3 * WEEK + 3 * DAY))
        site.restart()
        expect_none(site.live(4 * WEEK - HOUR))
        assert not site.fetch("alerts?active=yes")["incidents"]


def each_dead_device_is_reported_once_within_a_day(node: Node) -> None:
    start_s, rows = 2 * WEEK + 12 * HOUR, house()
    names = "attic", "meter", "beating", "water"
    for day, name in enumerate(names):
        rows = without(rows, name, start_s + day * DAY)
    with Site(node, rows, start_s) as site:
        for name in names:
            expect_one(site.live(site.time_s + DAY), name)
            site.restart()
        expect_none(site.live(site.time_s + 2 * DAY))
        assert len(site.findings()[0]) == len(names), site.log


def hub_outage_is_reported_once_and_hides_no_dead_device(node: Node) -> None:
    start_s = 2 * WEEK + 3 * HOUR
    rows = without(house(), "entity_id", start_s, start_s + 3 * DAY)
    with Site(node, without(rows, "shed", start_s), start_s) as site:
        expect_one(site.live(start_s + DAY), "check the hub")
        site.restart()
        expect_none(site.live(start_s + 3 * DAY))
        expect_one(site.live(start_s + 4 * DAY), "shed", "check the device")
        assert site.log.count("resolved: ") == 1, site.log
        silent, back = site.findings()
        assert sorted(re.findall("entity_id=([a-z]+)", "".join(silent))) == [
            "attic", "hall", "meter", "shed", "water"], silent
        assert back == [one for one in silent if "shed" not in one], back


def program_hears_of_each_device_of_an_outage(node: Node) -> None:
    rows = [row for stream in ("cpu", "mem") for host in "abcde"
            for row in samples(f"{stream},host={host}", range(0, 2 * DAY, 900))]
    with Site(node, without(rows, "host=[a-d]", DAY, DAY + 6 * HOUR), DAY) as site:
        events = node.folder / "events"
        site.dilation = 2
        site.options += ("--exec", f"sh -c 'echo $0 $QRES_SERIES >> {events}'")
        site.restart()
        expect_one(site.live(DAY + 4 * HOUR), "check the hub")
        site.restart()
        expect_none(site.live(DAY + 8 * HOUR))
        sent = sorted(re.findall("(?:silent|back) .*", events.read_text()))
        assert sent == [f"{kind} {{host={host}}}"
                        for kind in ("back", "silent") for host in "abcd"], sent


def probe_that_outlasts_an_outage_is_reported(node: Node) -> None:
    rows = [(at, row + f",probe={temperature(at)}" * (name != "c" or at <= WEEK))
            for name in "abcdefg"
            for at, row in samples(f"k,d={name}", range(0, 2 * WEEK, 1800))]
    with Site(node, without(rows, "d=[abc]", WEEK, WEEK + 9 * HOUR), WEEK) as site:
        site.dilation, site.options = 2, ("--anomaly-sensitivity", "off")
        site.restart()
        expect_one(site.live(WEEK + 8 * HOUR), "d=a", "check the hub")
        expect_one(site.live(WEEK + 16 * HOUR), "d=c", "probe")


def setting_ends_an_outage_with_an_event(node: Node) -> None:
    rows = samples("j", range(0, DAY, 900)) + samples("k", range(0, DAY, 900))
    with Site(node, rows, DAY) as site:
        site.live(DAY + 3 * HOUR)
        site.restart("--series", "j alerts=off", "--series", "k hold=forever")
        site.live(DAY + 4 * HOUR)
        assert site.findings() == (["j", "k"], ["j", "k"]), site.log


def uneven_senders_are_reported_soon(node: Node) -> None:
    chance, end_s = random.Random(3), 4 * DAY

    def times(span_s: int, *steps_s: int) -> list[int]:
        found = [end_s]
        while found[-1] > end_s - span_s:
            found.append(found[-1] - chance.choice(steps_s))
        return found

    rows = (samples("jitter", times(2 * HOUR, 15, 40, 60, 60, 80, 100))
            + [(at, "bursts w=0") for at in times(3 * HOUR, 2, 3, 9, 120)]
            + [(at, "lossy wet=false") for at in times(DAY, 20, 20, 40, 60, 180)]
            + [(at, f"meter v={DAY + at}") for at in times(end_s, 10, 20, 30, 200)]
            + [(at, "gate online=1") for at in times(DAY, 60)]
            + [(end_s - at, f"gate open={at % 2}") for at in (0, 21, 900, 941, 9000)])
    with Site(node, rows, end_s) as site:
        site.live(end_s + 3 * HOUR, 300)  # an import may be the first of many batches
        assert site.findings()[0] == ["bursts", "gate", "jitter", "lossy", "meter"]
        holds = {name: one["hold_ms"] for name, one in site.behaviours().items()}
        assert holds.pop("gate:open") is None and max(holds.values()) <= 2000_000, holds


def outages_at_different_hours_are_not_learned(node: Node) -> None:
    rows = samples("k,d=a", range(0, 3 * DAY, 900))
    for start_s in DAY, DAY + 16 * HOUR:
        rows = without(rows, "", start_s, start_s + 10 * HOUR)
    with Site(node, rows, 20 * HOUR) as site:
        assert len(site.live(3 * DAY)) == 2
        expect_one(site.live(3 * DAY + 3 * HOUR))
        assert site.behaviours()["k:v{d=a}"]["is_overdue"]


def repeated_downtime_is_not_learned(node: Node) -> None:
    rows = entity("°C", "freezer_temperature", temperature)
    with Site(node, rows, WEEK) as site:
        for _ in range(2):
            site.stop()
            site.time_s += DAY
            site.rows = without(site.rows, "", 0, site.time_s)
            site.set_clock(MONDAY + site.time_s)
            site.start(*site.options)
            expect_none(site.live(site.time_s + 12 * HOUR))
        site.rows = []
        expect_one(site.live(site.time_s + DAY), "freezer")


def thermometer_with_stored_outages_can_still_be_offline(node: Node) -> None:
    rows = entity("°C", "freezer_temperature", temperature)
    for start_s in WEEK, WEEK + 3 * DAY:
        rows = without(rows, "", start_s, start_s + 20 * HOUR)
    with Site(node, without(rows, "", 2 * WEEK), 2 * WEEK) as site:
        expect_one(site.live(2 * WEEK + 3 * DAY), "freezer")


def first_rounds_of_devices_are_no_outage(node: Node) -> None:
    rows = [row for i in range(5)
            for row in samples(f"k,d={i}", range(5 * i, 1500, 300))]
    with Site(node, rows, 0) as site:
        expect_none(site.live(1500, 5))
        expect_one(site.live(HOUR + 1500, 300))


def restart_adds_no_alert_for_the_stream_of_a_dead_device(node: Node) -> None:
    rows = samples("z,d=freezer", range(0, HOUR, 300))
    rows += [(600, "z,d=door open=true"), (900, "z,d=door open=false")]
    with Site(node, rows, 0) as site:
        expect_one(site.live(3 * HOUR, 300), "freezer")
        site.restart()
        expect_none(site.live(4 * HOUR, 300))


def hub_with_only_doors_is_reported(node: Node) -> None:
    rows = door("front", 9 * WEEK) + door("back", 9 * WEEK)
    with Site(node, without(rows, "", WEEK + 2 * DAY), WEEK) as site:
        expect_none(site.live(WEEK + 2 * DAY))
        expect_one(site.live(WEEK + 3 * DAY + 6 * HOUR))
        site.restart()
        expect_none(site.live(site.time_s + HOUR))
        assert site.findings() == (["z"], []), site.log


def host_in_several_streams_is_reported_once(node: Node) -> None:
    heads = [f"{head},host={host}" for host in "abc"
             for head in ("mem", "cpu,cpu=0", "cpu,cpu=1", "disk,path=/")]
    rows = [row for head in [*heads, "ups,host=a"]
            for row in samples(head, range(0, 3 * DAY, 900))]
    with Site(node, without(rows, "host=a", DAY, 2 * DAY), DAY) as site:
        expect_one(site.live(2 * DAY - HOUR), "check the device")
        found = site.fetch("alerts?active=yes")["incidents"]
        assert sorted(one["is_grouped"] for one in found) == [False] + 4 * [True], found
        expect_none(site.live(2 * DAY + 3 * HOUR))
        assert site.findings()[0] == site.findings()[1], site.log
        assert site.log.count("receiving data") == site.log.count("resolved: ") == 1


def quiet_hub_is_reported_before_any_hold_ends(node: Node) -> None:
    rows = without(house(), "^z", -1) + entity("°C", "cellar_temperature", temperature)
    with Site(node, rows, WEEK + 9 * HOUR) as site:
        site.rows = []
        expect_one(site.live(site.time_s + 8 * HOUR), "check the hub")
        expect_none(site.live(site.time_s + 2 * DAY))


def hourly_check_adds_no_incident_to_an_outage(node: Node) -> None:
    rows = [row for stream in ("cpu", "mem", "disk") for host in "abcd"
            for row in samples(f"{stream},host={host}", range(0, 3 * WEEK, HOUR))]
    rows = without(rows, "host=a", 2 * WEEK, 2 * WEEK + 12 * HOUR)
    with Site(node, rows, 2 * WEEK) as site:
        site.dilation, site.options = 2, ("--anomaly-sensitivity", "off")
        events = node.folder / "events"
        site.restart("--notify", "all", "--exec", f"sh -c 'echo $0 >> {events}'")
        expect_one(site.live(2 * WEEK + 11 * HOUR))
        expect_none(site.live(2 * WEEK + DAY))
        kinds = [one["kind"] for one in site.fetch("alerts")["alerts"]]
        assert kinds.count("missing") == 3, kinds
        sent = events.read_text().split()
        assert all(sent.count(kind) == 1 for kind in (
            "silent", "incident", "missing", "back", "healthy")), sent


def two_devices_are_two_notifications(node: Node) -> None:
    rows = (entity("°C", "freezer_temperature", temperature)
            + entity("°C", "freezer_temperature_2", temperature))
    with Site(node, without(rows, "", WEEK), WEEK) as site:
        assert len(site.live(WEEK + DAY)) == 2


def downtime_of_the_recorder_blames_no_sensor(node: Node) -> None:
    with Site(node, without(house(), "", WEEK, WEEK + 2 * DAY), WEEK) as site:
        site.stop()
        site.time_s += 2 * DAY
        site.set_clock(MONDAY + site.time_s)
        site.start(*site.options)
        expect_none(site.live(WEEK + 3 * DAY, 300))


CASES = (
    behaviours_survive_a_restart_and_an_upgrade,
    import_in_reverse_order_is_learned,
    columns_of_a_table_are_learned,
    settings_override_the_model,
    invalid_settings_are_refused,
    one_outage_is_not_learned,
    nights_and_weekends_are_learned,
    absence_is_no_outage,
    each_dead_device_is_reported_once_within_a_day,
    hub_outage_is_reported_once_and_hides_no_dead_device,
    program_hears_of_each_device_of_an_outage,
    probe_that_outlasts_an_outage_is_reported,
    setting_ends_an_outage_with_an_event,
    uneven_senders_are_reported_soon,
    outages_at_different_hours_are_not_learned,
    repeated_downtime_is_not_learned,
    thermometer_with_stored_outages_can_still_be_offline,
    first_rounds_of_devices_are_no_outage,
    restart_adds_no_alert_for_the_stream_of_a_dead_device,
    hub_with_only_doors_is_reported,
    host_in_several_streams_is_reported_once,
    quiet_hub_is_reported_before_any_hold_ends,
    hourly_check_adds_no_incident_to_an_outage,
    two_devices_are_two_notifications,
    downtime_of_the_recorder_blames_no_sensor,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
