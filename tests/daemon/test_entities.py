#!/usr/bin/env python3
"""test_entities.py: entities of Home Assistant, with the rows that it really writes.

Usage: test_entities.py BUILD [CASE...]. Prints TAP. The clock moves only in steps.
"""

import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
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
        (first_use,) = site.fetch("alerts")["incidents"]
        assert first_use["stream"] == "cover.awning", site.log
        assert "for the first time" in first_use["text"], site.log


def the_first_use_of_a_plug_is_one_alert(node: Node) -> None:
    rows = [(at, sensor("°C", "room", temperature(at)))
            for at in range(0, 3 * DAY, HOUR)]
    for at, is_on in (0, False), (2 * DAY, True):
        rows += [(at, f"switch.plug,domain=switch,entity_id=plug value={is_on:d}"),
                 (at + HOUR, sensor("W", "plug_power", 3 * is_on))]
    with Site(node, rows, 0) as site:
        site.options = ()
        site.restart()
        site.live(2 * DAY + 2 * HOUR, HOUR)
        streams = [each["stream"] for each in site.fetch("alerts")["incidents"]]
        assert streams == ["switch.plug"], site.log


def dead_sensors_are_found_whatever_they_repeat(node: Node) -> None:
    rows = devices(7, DAY) + entity("kWh", "meter", meter(lambda _: True))
    rows += [(at, sensor("°C", "forced", temperature(at)))
             for at in range(0, WEEK, 600)]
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


# ---- changes of unit -----------------------------------------------------------------

LOAD = "load: *:value{entity_id=dryer} > 1000"
WATTS = "watts: W:value{entity_id=dryer} > 1000"


def with_rules(*rules: str) -> list[str]:
    return [f"--rule={rule}" for rule in rules]


def send(site: Site, *rows: str) -> None:
    site.put([(site.time_s, row) for row in rows])
    site.dilation = 1
    site.live(site.time_s + 30, 2)
    site.dilation = 100


def list_ended(site: Site) -> list[str]:
    return sorted(name.split(":")[0] for name, one in site.behaviours().items()
                  if one["is_ended"] and ":value{" in name)


def list_firing(site: Site) -> list[str]:
    return sorted(one["stream"] for one in site.fetch("alerts?active=yes")["alerts"]
                  if one["kind"] == "rule")


def list_warnings(site: Site) -> list[str]:
    """All that were ever raised, with a + while they are active."""
    return sorted(("-" if one["end_ms"] else "+") + one["text"].split('" ')[1]
                  for one in site.fetch("alerts")["alerts"]
                  if one["kind"] == "unprotected")


def rules_follow_a_change_of_unit_and_back(node: Node) -> None:
    told = [("compares another unit: dryer has changed from W to kW; convert the "
             "threshold 1000, or restore the unit"),
            ("has lost a series: dryer has changed from W to kW; add a rule for the "
             "stream kW, or restore the unit")]
    with Site(node, [], DAY, *with_rules(LOAD, WATTS)) as site:
        send(site, sensor("W", "dryer", 1500))
        assert list_firing(site) == ["W", "W"]
        send(site, sensor("W", "dryer", 1400), sensor("kW", "dryer", 0))  # same time
        for forgets in False, False, True:
            assert list_ended(site) == ["W"] or forgets
            assert not list_firing(site), site.log
            assert list_warnings(site) == [f"+{text}" for text in told], site.log
            send(site, *[sensor("kW", "dryer", 0.1)] * forgets)
            site.restart(forgets=forgets)
            send(site)
        site.dilation = 1
        site.live(site.time_s + 7 * HOUR)
        assert list_ended(site) == ["W"] and len(list_warnings(site)) == 2
        send(site, sensor("W", "dryer", 1200))
        assert list_ended(site) == ["kW"] and list_firing(site) == ["W", "W"]
        assert list_warnings(site) == [f"-{text}" for text in told], site.log


def corrected_rules_end_the_warnings(node: Node) -> None:
    with Site(node, [], DAY, *with_rules(LOAD)) as site:
        site.restart(*with_rules(WATTS, "alive: W:value no data for 1h"))
        send(site, sensor("W", "dryer", 1500))
        send(site, sensor("kW", "dryer", 0))
        site.live(site.time_s + 2 * HOUR)
        assert not list_firing(site), site.log
        site.options = site.options[:-1]
        site.restart(*with_rules(LOAD.replace("1000", "1"), WATTS, "k: kW:value > 1"))
        send(site)
        assert [text[0] for text in list_warnings(site)] == 3 * ["-"], site.log
        assert not list_firing(site), site.log


def gaining_a_unit_needs_no_warning(node: Node) -> None:
    with Site(node, [], DAY, *with_rules(LOAD)) as site:
        for stream in "sensor.dryer", "W", "sensor.dryer":
            send(site, sensor(stream, "dryer", 1500))
            assert list_firing(site) == [stream] and not list_warnings(site), site.log


def unit_that_is_a_field_is_watched(node: Node) -> None:
    def row(unit: str) -> str:
        return f'{sensor("state", "dryer", 5)},unit_of_measurement_str="{unit}"'

    with Site(node, [], DAY, *with_rules(LOAD)) as site:
        send(site, row("W"))
        site.restart()
        send(site, row("kW"))
        expect_one(list_warnings(site), "+compares", "from W to kW")
        send(site, row("W"))
        expect_one(list_warnings(site), "-compares")


def only_the_new_series_can_be_offline(node: Node) -> None:
    rows = without(entity("°C", "attic", temperature), "", WEEK)
    rows += without(without(entity("°F", "attic", temperature), "", -1, WEEK + DAY),
                    "", 2 * WEEK)
    with Site(node, rows, WEEK) as site:
        expect_one(site.live(WEEK + DAY - HOUR), "C:")
        expect_none(site.live(WEEK + 2 * DAY))
        assert not site.fetch("alerts?active=yes")["incidents"]
        for forgets in False, True:
            site.restart(forgets=forgets)
            send(site)
            expect_none(site.live(site.time_s + 2 * DAY))
        expect_one(site.live(2 * WEEK + DAY), "F:")


def other_rows_end_no_live_series(node: Node) -> None:
    def write(path: str, row: str, at: int) -> None:
        site.write(f"{row} {MONDAY + at}000000000\n", f"/write?{path}")
        send(site)

    configured = "--post", "topics", "--key", "topics=domain,entity_id"
    with Site(node, [], DAY, *with_rules(LOAD), *configured) as site:
        write("db=a", sensor("W", "dryer", 1500), DAY)
        write("db=a", sensor("kW", "dryer", 2000), DAY - 2 * HOUR)
        write("db=b", sensor("mW", "dryer", 0), site.time_s)
        write("db=a", sensor("GW", "dryer", 0, ",site=b"), site.time_s)
        site.fetch("streams/topics/samples",
                   b"domain,entity_id,state\nsensor,dryer,0\n")
        send(site)
        assert "topics:state{domain=sensor,entity_id=dryer}" in site.behaviours()
        assert list_ended(site) == ["kW"] and list_firing(site) == ["W"], site.log
        site.restart()
        send(site)
        assert list_ended(site) == ["kW"] and list_firing(site) == ["W"], site.log
        assert not list_warnings(site)


def streams_that_are_both_in_use_stay_apart(node: Node) -> None:
    with Site(node, [], DAY, *with_rules(WATTS)) as site:
        for stream in 5 * ("W", "kW"):
            send(site, sensor(stream, "dryer", 1500))
        site.restart()
        for stream in "W", "kW":
            send(site, sensor(stream, "dryer", 1500))
            assert not list_ended(site) and list_firing(site) == ["W"], site.log
        assert {text[0] for text in list_warnings(site)} == {"-"}


def result_of_a_query_stays_apart(node: Node) -> None:
    with Site(node, [(DAY - 60, sensor("W", "dryer", 1500))], DAY) as site:
        send(site)
        with ThreadPoolExecutor() as pool:
            query = ["--state", site.state, "--influxql",
                     "SELECT max(value) AS value INTO peaks FROM W GROUP BY *"]
            done = pool.submit(subprocess.run, [node.build / "qres", "query", *query],
                               capture_output=True, check=True)
            while not done.done():
                site.run_next_timer()
            done.result()
        site.time_s = int(site.now_s) - MONDAY
        send(site, sensor("W", "dryer", 1400))
        site.restart()
        send(site)
        assert any(name.startswith("peaks:") for name in site.behaviours())
        assert not list_ended(site)


CASES = (
    devices_that_rest_are_not_offline,
    devices_in_use_are_no_faults,
    the_first_use_of_a_plug_is_one_alert,
    dead_sensors_are_found_whatever_they_repeat,
    settings_override_an_entity,
    saved_behaviour_and_alert_are_corrected,
    rules_follow_a_change_of_unit_and_back,
    corrected_rules_end_the_warnings,
    gaining_a_unit_needs_no_warning,
    unit_that_is_a_field_is_watched,
    only_the_new_series_can_be_offline,
    other_rows_end_no_live_series,
    streams_that_are_both_in_use_stay_apart,
    result_of_a_query_stays_apart,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
