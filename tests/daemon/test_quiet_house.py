#!/usr/bin/env python3
"""test_quiet_house.py: the detectors report a home's faults, but not its daily life.

Usage: test_quiet_house.py BUILD [CASE...]. Prints TAP.
"""

import math
import random
import re
import shutil
import signal
import sys
import time

from harness import DAY_S, NOON, clock, main
from influx_recorder import Influx

HOOK = ("--exec", "sh -c 'echo \"$1 $QRES_TEXT\" >>events' sh", "--notify", "all",
        "--late-after", "off")
DAY = 96  # rows
FAULT = 15 * DAY + 4
ROOMS = ("bad", "flur", "kueche", "stube", "buero")


def time_of(row):
    return NOON - DAY_S // 2 - 22 * DAY_S + 900 * row


def live(absent_day=99):
    """Yields the values of each quarter of an hour, by device and field."""
    draw = random.Random(1)
    tariffs, water, lamp_energy, weather = [8000.0, 9000.0], 50.0, 3.0, 0.0
    for row in range(21 * DAY):
        day, hour = divmod(row / 4, 24)
        is_awake = 7 <= hour < 23 and day < absent_day
        load = draw.uniform(90, 150) + is_awake * draw.expovariate(1 / 20) ** 2
        tariffs[day % 7 < 5 and 7 <= hour < 21] += load / 4000
        water += is_awake * (draw.random() < 0.4) * draw.expovariate(60)
        lamp = 40 * (is_awake and hour > 19 and day % 5 < 3 or day == 12)
        lamp_energy += lamp / 4000
        weather += draw.gauss(0, 0.03) - weather / 100
        cooling = 6 * (1 - math.exp(-max(row / DAY - absent_day, 0)))
        values = {
            ("strom", "nacht"): tariffs[0], ("strom", "tag"): tariffs[1],
            ("strom", "leistung"): round(load), ("wasser", "stand"): water,
            ("lampe", "leistung"): lamp, ("lampe", "summe"): lamp_energy,
            ("lampe", "an"): int(lamp > 0),
            ("lampe", "linkquality"): draw.randrange(5) + (200 if day < 13 else 60),
            ("truhe", "grad"): round(-19 + math.sin(row) + draw.gauss(0, 0.1), 1)}
        for i, room in enumerate(ROOMS):
            swing = 0.6 * math.sin((hour - i) * math.pi / 12) + draw.gauss(0, 0.06)
            values[room, "grad"] = round(19 + i / 2 + swing + weather - cooling, 1)
        yield values


def format_rows(rows, first=0, only_changes=False):
    lines, last = [], {}
    for row, values in enumerate(rows):
        lines += [f"haus,d={key[0]} {key[1]}={value:.3f} {time_of(row)}\n"
                  for key, value in values.items()
                  if row >= first and not (only_changes and last.get(key) == value)]
        last = values
    return "".join(lines)


def record(node, rows, *options, **form):
    """Returns the events of the live detectors."""
    path = node.folder / "events"
    path.write_text("")
    process = node.start("--stdin", "x", "--watch-days", "0", *HOOK, *options,
                         QRES_CLOCK=clock(time_of(len(rows))))
    assert node.end(process, format_rows(rows, **form)) == 0, node.said
    return path.read_text().splitlines()


def check(node, row, *options):
    """Returns the faults that the hourly check finds at the time of that row."""
    process = node.start("--tend", "--stdin", "x", *options,
                         QRES_CLOCK=clock(time_of(row) - 600))
    assert node.end(process) == 0, node.said
    return set(re.findall(r"^(?:new|old) (\w+) haus: \w+ (\S+)", node.printed, re.M))


def name_devices(events, kind):
    return sorted(re.search(r"{d=(\w+)[,}]", event)[1]
                  for event in events if event.startswith(kind))


def add_faults():
    """The rows up to 23 hours after their start."""
    rows = list(live())[:FAULT + 92]
    for age, values in enumerate(rows[FAULT:]):
        values["bad", "grad"] += 4
        values["flur", "grad"] -= round(4 * age / DAY, 1)
        values["truhe", "grad"] += round(age / 4, 1)
        values["wasser", "stand"] += 0.003 * age
        for key in ("stube", "grad"), ("strom", "tag"), ("strom", "nacht"):
            values[key] = rows[FAULT][key]
    return rows


def daily_life_is_no_fault(node):
    for only_changes in False, True:
        node.state = node.folder / str(only_changes)
        events = record(node, list(live()), only_changes=only_changes)
        assert len(events) <= 3 and not name_devices(events, ("incident", "st")), events
        for day in 7, 10, 13, 14, 21:
            assert not check(node, day * DAY), node.printed


def a_cooling_house_is_one_incident(node):
    events = record(node, list(live(absent_day=16)), only_changes=True)
    assert len(name_devices(events, "incident")) == 1, events
    for day in 17, 19, 21:
        assert not check(node, day * DAY), node.printed


def faults_are_reported_within_a_day(node):
    rows = add_faults()
    events = record(node, rows)
    assert {"bad", "stube", "truhe"} <= set(name_devices(events, "incident")), events
    assert "truhe" in name_devices(events, "anomaly"), events
    assert not check(node, FAULT), node.printed  # the next check resumes from this one
    assert check(node, len(rows)) == {
        ("suspect", "grad{d=bad}"), ("suspect", "grad{d=flur}"),
        ("suspect", "grad{d=truhe}"), ("suspect", "stand{d=wasser}"),
        ("frozen", "grad{d=stube}"), ("frozen", "nacht{d=strom}")}, node.printed


def outages_hide_no_later_fault(node):
    rows = [{} if row // DAY in (9, 12) else values
            for row, values in enumerate(add_faults())]
    events = record(node, rows)
    assert {"bad", "stube"} <= set(name_devices(events, "incident")), events


def machines_are_not_taken_for_household_use(node):
    draw = random.Random(2)
    rows = []
    for row in range(FAULT + 8):
        is_faulty = row >= FAULT
        values = {(f"web{i}", "requests"): draw.gauss(500, 50) for i in range(9)}
        values["web0", "requests"] *= not is_faulty
        values["boiler", "bar"] = 0.3 if is_faulty else 1.8 + row // 200 % 2 / 10
        values["queue", "errors"] = is_faulty * draw.randrange(200, 300)
        for key in ("disk", "wait"), ("a,host=a", "cpu"), ("b,host=b", "cpu"):
            values[key] = 200 if row == FAULT else 100 * draw.random() ** 5
        rows.append(values)
    day = time.strftime("%F", time.gmtime(time_of(FAULT)))
    events = [event for event in record(node, rows) if day in event]
    assert {"boiler", "queue", "web0"} <= set(name_devices(events, "incident")), events
    assert {"disk", "a", "b"} <= set(name_devices(events, "anomaly")), events


def record_for(node, notify, rows, first=0):
    """Returns the kinds and devices of the events that `notify` selects."""
    path = node.folder / "events"
    path.write_text("")
    process = node.start("--stdin", "x", "--watch-days", "0", *HOOK[:3], notify,
                         *HOOK[4:], "--series", "haus{d=spare} alerts=off",
                         QRES_CLOCK=clock(time_of(len(rows))))
    assert node.end(process, format_rows(rows, first)) == 0, node.said
    return sorted(re.findall(r"^(\w+)(?:.*?{d=(\w+))?", path.read_text(), re.M))


def a_first_change_notifies_everyone(node):
    rows = [{**{(f"dry{i}", "wet"): 0 for i in range(8)},
             ("sink", "wet"): row >= 3 * DAY, ("spare", "wet"): row >= 3 * DAY,
             ("loop", "ok"): row < 3 * DAY, ("lamp", "on"): row % DAY > 70}
            for row in range(3 * DAY + 4)]
    assert record_for(node, "all", rows[:3 * DAY]) == []
    learned = node.state
    kinds = {"incidents": "incident", "findings": "anomaly", "alerts": "incident"}
    for notify, kind in kinds.items():
        for has_behaviour in True, False:  # release 0.5 saved none
            node.state = node.folder / f"{notify}-{has_behaviour}"
            shutil.copytree(learned, node.state)
            if not has_behaviour:
                shutil.rmtree(node.state / "cadence")
            found = record_for(node, notify, rows, 3 * DAY)
            assert found == [(kind, name) for name in ("loop", "sink")], found


def the_end_of_any_constant_notifies_programs(node):
    steps = (0, 255), (0, 100), (0, 2), (1, 2), (1023, 0), (100, 0), (0, 0.3)
    for days in 2, 9:
        rows = [{**{(f"s{i}", "wet"): step[row >= days * DAY]
                    for i, step in enumerate(steps)},
                 ("spare", "wet"): 255 * (row >= days * DAY),
                 ("radio", "linkquality"): 255 * (row < days * DAY),
                 ("lamp", "power"): 40 * (row % DAY > 80)}
                for row in range(days * DAY + 4)]
        node.state = node.folder / f"people-{days}"
        found = record_for(node, "alerts", rows)
        assert found == [("incident", f"s{i}") for i, step in enumerate(steps)
                         if 0 in step or days == 9], found
        node.state = node.folder / f"findings-{days}"
        found = record_for(node, "findings", rows)
        assert [name for kind, name in found if kind == "anomaly"] == [
            f"s{i}" for i in range(len(steps))], found


def a_regularly_tested_alarm_still_notifies(node):
    rows = "".join(f"m,d=smoke alarm={int(i % 4320 == 1440)} {time_of(0) + 60 * i}\n"
                   for i in range(29 * 1440))
    process = node.start("--stdin", "x", *HOOK, QRES_CLOCK=clock(time_of(29 * DAY)))
    assert node.end(process, rows) == 0, node.said
    events = (node.folder / "events").read_text().splitlines()
    assert name_devices(events, "incident") == ["smoke"] * 10, events


def other_incidents_hide_no_alarm(node):
    """More states change than the recorder reports individually."""
    rows = [{**{(f"s{i}", "on"): row >= 2 * DAY for i in range(130)},
             ("sink", "leak"): row > 2 * DAY} for row in range(2 * DAY + 3)]
    found = record_for(node, "alerts", rows)
    assert ("incident", "sink") in found and "further incidents" in node.said, found


def each_thawing_freezer_is_an_incident(node):
    rows = list(live())[:FAULT + DAY]
    for row, values in enumerate(rows):
        for i in range(3):
            warming = max(row - FAULT - 16 * i, 0) / 4
            values[f"truhe{i}", "grad"] = values["truhe", "grad"] + warming
    found = set(name_devices(record(node, rows), "incident"))
    assert found == {"truhe0", "truhe1", "truhe2"}, found


def a_lasting_shift_counts_but_sunshine_does_not(node):
    rows = list(live())[:FAULT + 48]
    for values in rows[FAULT:]:
        values["flur", "grad"] -= 0.7
    for values in rows[-20:]:
        values["buero", "grad"] += 0.7
    record(node, rows)
    assert check(node, len(rows)) == {("suspect", "grad{d=flur}")}, node.printed


def a_sensor_that_sticks_again_is_not_idle(node):
    rows = list(live())
    for row, values in enumerate(rows):
        if row // DAY in (12, 15, 19, 20):
            values["flur", "grad"] = 19.5
    record(node, rows)
    assert ("frozen", "grad{d=flur}") in check(node, len(rows)), node.printed


def exempt_series_keep_only_their_rules(node):
    rows = add_faults()
    options = ("--series", "haus:grad alerts=off", "--series", "*{d=strom} alerts=off")
    events = record(node, rows, *options, "--rule", "warm: haus:grad{d=truhe} > -10")
    kinds = [event.split()[0] for event in events if "grad" in event]
    assert set(kinds) == {"firing", "recovered"}, events
    assert check(node, len(rows), *options) == {("suspect", "stand{d=wasser}")}


def a_setting_keeps_the_weak_anomalies_of_a_fleet(node):
    def find_anomalies(pump_count, *options):
        node.state = node.folder / f"{pump_count}-{len(options)}"
        some = [dict(list(values.items())[:pump_count]) for values in rows]
        return {event for event in record(node, some, *options)
                if event.startswith("anomaly") and "d=pump0" in event}

    draw = random.Random(3)
    rows = [{(f"pump{i}", "flow"): draw.gauss(50, 1) for i in range(9)}
            for _ in range(FAULT + 8)]
    rows[FAULT]["pump0", "flow"] = 58
    alone = find_anomalies(1)
    assert find_anomalies(9) < alone, alone
    assert find_anomalies(9, "--series", "haus alerts=all") == alone


def a_jump_in_a_young_fleet_is_a_finding(node):
    draw = random.Random(1)
    rows = [{(f"pump{i}", "flow"): draw.gauss(50, 1) for i in range(9)}
            for _ in range(3 * DAY)]
    for values in rows[-4:]:
        values["pump0", "flow"] += 10
    events = record(node, rows)
    assert name_devices(events, "anomaly").count("pump0") == 1, events
    assert name_devices(events, "incident") == ["pump0"], events


def a_reload_ends_exempt_alerts(node):
    def list_active():
        found = server.ask("GET", "/api/v1/alerts").json()
        return {re.search(r"{d=(\w+)}", each.get("series") or each["device"])[1]
                for each in found["alerts"] + found["incidents"] if not each["end_ms"]}

    rows = add_faults()
    record(node, rows)
    config = node.folder / "qresd.conf"
    config.write_text("")
    server = Influx(node, "--config", config, QRES_CLOCK=clock(time_of(len(rows))))
    node.wait_for(lambda: list_active() >= {"flur", "stube", "strom", "wasser"})
    config.write_text("series = haus:grad alerts=off\nseries = *{d=strom} alerts=off\n")
    start = len(server.process.log)
    server.process.send_signal(signal.SIGHUP)
    server.port = int(node.wait_for_log(r"listening on \S+:(\d+)\s", start)[1])
    node.wait_for(lambda: list_active() == {"wasser"})
    server.stop()


def a_stuck_value_spans_restarts(node):
    rows = add_faults()
    rows.append({("stube", "grad"): rows[-1]["stube", "grad"] + 0.1})
    record(node, rows[:FAULT])
    for first, end, kinds in ((0, 60, ["still"]), (60, 92, []), (92, 93, ["moves"])):
        events = record(node, rows[:FAULT + end], first=FAULT + first)
        assert re.findall("^(still|moves) ", "\n".join(events), re.M) == kinds, events


CASES = (
    daily_life_is_no_fault,
    a_cooling_house_is_one_incident,
    faults_are_reported_within_a_day,
    outages_hide_no_later_fault,
    machines_are_not_taken_for_household_use,
    a_first_change_notifies_everyone,
    the_end_of_any_constant_notifies_programs,
    a_regularly_tested_alarm_still_notifies,
    other_incidents_hide_no_alarm,
    each_thawing_freezer_is_an_incident,
    a_lasting_shift_counts_but_sunshine_does_not,
    a_sensor_that_sticks_again_is_not_idle,
    exempt_series_keep_only_their_rules,
    a_setting_keeps_the_weak_anomalies_of_a_fleet,
    a_jump_in_a_young_fleet_is_a_finding,
    a_reload_ends_exempt_alerts,
    a_stuck_value_spans_restarts,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
