#!/usr/bin/env python3
"""test_returning_faults.py: a fault that returns reaches people each time.

Usage: test_returning_faults.py BUILD [CASE...]. Prints TAP.
"""

import math
import random
import re
import sys

from harness import DAY_S, NAMES, NOON, stamp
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
    assert "reads 0 " in days[0][1]["message"], days[0][1]
    assert not re.search("worst value [1-9]", days[0][1]["message"]), days[0][1]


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


def warm(site, quiet_hours):
    """By 14 degrees for 90 minutes. Returns the notifications."""
    return (site.feed(1.5, lambda hours: 14 * math.sin(hours * math.pi / 1.5))
            + site.feed(quiet_hours, step_s=2 * HOUR))


def a_reported_fault_never_becomes_usual(site):
    site.open("--watch-days", "0")
    for count in range(9):
        sent = warm(site, 22)
        assert list_kinds(sent)[0] == "incident", (count, sent)
        assert sent[-1]["kind"] == "resolved", (count, sent)
        assert re.search(r"worst value -[7-9]", sent[-1]["message"]), sent[-1]
        assert count == 0 or "again far from the usual" in sent[0]["message"], sent
        if count == 4:
            site.stop()
            site.start(*site.words)


def an_alert_that_is_still_open_hides_no_relapse(site):
    """The hourly check keeps it open for twelve hours after each return."""
    site.dilation = 1
    site.open()
    for _ in range(3):
        assert list_kinds(site.feed(4, 14)) == ["incident"], site.hook.accepted
        assert not site.feed(6) and len(site.active()) == 1, site.hook.accepted
    assert "far above the usual range again" in site.hook.accepted[-1]["message"]


def only_a_daily_level_is_accepted_by_an_acknowledgement(site):
    site.open("--watch-days", "0")
    for quiet_hours, counts in (70, [1, 1, 1, 1]), (22, [1] * 7 + [0, 0]):
        site.feed(1, 14)
        site.acknowledge()
        site.feed(quiet_hours, step_s=2 * HOUR)
        found = [int("incident" in list_kinds(warm(site, quiet_hours))) for _ in counts]
        assert found == counts, found


def routine_peaks_become_usual(site):
    """One series has them from its first day, and the other only as lone spikes."""
    draw, step_s, last_s = random.Random(1), 300, NOON
    start(site, "--watch-days", "0")
    for day in range(12):
        for hour in range(0, 24, 3):
            times = range(last_s + step_s, NOON + day * DAY_S + hour * HOUR + 1, step_s)
            last_s = times[-1] if times else last_s
            lines = [f"{name} load={draw.gauss(20, 0.2) + 9 * is_peak:.1f} "
                     f"{at}000000000"
                     for at in times for name, is_peak in (
                         ("job", at % DAY_S < 2 * step_s),
                         ("spikes", day > 3 and at % DAY_S == 0))]
            send(site, last_s + 1)
            site.write("\n".join(lines))
    messages = [each["message"] for each in site.hook.accepted
                if "no data" not in each["message"]]
    assert 0 < len(messages) < 10 and not any("again" in x for x in messages), messages


def replay_hours(site, hours, list_rows, step_s=HOUR, words=("--watch-days", "0")):
    """Sends 16 days of history, and then rows on time. Returns the new alerts."""
    def send_range(first_s, last_s):
        site.write("".join(f"{line} {at}000000000\n"
                           for at in range(first_s, last_s + 1, step_s)
                           for line in list_rows((at - NOON) / HOUR)))

    start(site, *words)
    send_range(NOON - 16 * DAY_S, NOON)
    send(site, NOON + 1)
    first = len(site.hook.accepted)
    for at in range(NOON + HOUR, NOON + hours * HOUR + 1, HOUR):
        site.advance(at)
        send_range(at - HOUR + step_s, at)
        send(site, at + 1)
    return [each["message"].splitlines()[0] for each in site.hook.accepted[first:]
            if each["kind"] == "incident" and each["repeat"] == 0]


def nacelles_that_turn_through_north_are_no_fault(site):
    """Only the first one cannot be told from a fault."""
    def list_rows(row):
        heading = 250 + 60 * math.sin(row / 50) if row < -40 else 330 + row / 2
        heading = heading if row < 100 else 380 - (row - 100)
        return [f"wind,id={i} position={(heading - 4.3 * i) % 360 + 0.01:.2f}"
                for i in range(4)]

    start(site, "--watch-days", "0")
    site.write("".join(f"{line} {NOON + 600 * row}000000000\n"
                       for row in range(-2000, 1) for line in list_rows(row)))
    for row in range(1, 60):
        send(site, NOON + 600 * row, *list_rows(row))
    first = len(site.hook.accepted)
    for row in range(60, 200):
        send(site, NOON + 600 * row, *list_rows(row))
    sent = [each for each in site.hook.accepted[first:] if each["kind"] == "incident"]
    assert [each["series"] for each in sent] == ["{id=0}"] and not site.active(), sent


def supplies_that_fail_together_are_no_angles(site):
    def list_rows(row):
        return [f"dc,id={i} volts={draw.gauss(355 if row < 1 else 3, 0.5):.1f}"
                for i in range(3)]

    draw = random.Random(1)
    start(site, "--watch-days", "0")
    site.write("".join(f"{line} {NOON + 600 * row}000000000\n"
                       for row in range(-2000, 1) for line in list_rows(row)))
    for row in range(1, 40):
        send(site, NOON + 600 * row, *list_rows(row))
    assert site.hook.kinds() == ["incident"] * 3 and len(site.active()) == 3


def a_stable_range_is_a_limit(site):
    """After the first fault, a weak finding alone opens no incident."""
    def list_rows(hours):
        cycle = 5 * math.sin(hours * 2 * math.pi / 17)
        weather = 5 * math.cos((hours - 38) * math.pi / 120)
        rows = {"first": cycle + 20 * (hours == 4),
                "second": cycle + 3 * (21 <= hours <= 22),
                "spike": cycle + 3 * (hours == 38),
                "outdoor": cycle + weather + 3 * (38 <= hours <= 39)}
        return [f"{name} x={50 + x + draw.gauss(0, 0.3):.2f}"
                for name, x in rows.items()]

    draw = random.Random(1)
    alerts = replay_hours(site, 42, list_rows)
    assert [each.split()[0] for each in alerts] == ["first", "second"], alerts


def noise_passes_no_stable_range(site):
    """It has long tails in one field, and is coarsely rounded in the other."""
    draw = random.Random(1)
    alerts = replay_hours(site, 7 * 24, lambda hours: [
        f"line,id=m{i} x={50 + draw.expovariate(1) - draw.expovariate(1):.2f},"
        f"y={draw.gauss(50, 0.4):.0f}" for i in range(60)])
    assert len(alerts) <= 1, alerts


def peaks_from_just_below_zero_are_ordinary(site):
    """Machines work at -1, and jump to ever new values whenever they idle."""
    def list_rows(hours):
        top = 45 if hours < 0 else 90
        values = [draw.uniform(20, top) if (hours + 5 * i) % 23 < 1.5
                  else draw.gauss(-1, 0.02) for i in range(4)]
        return [f"farm,id=m{i} x={x:.2f}" for i, x in enumerate(values)]

    draw = random.Random(1)
    alerts = replay_hours(site, 96, list_rows, 600)
    assert not alerts, alerts


def a_reported_stop_makes_no_usual_rest_a_fault(site):
    """Pumps rest together for three hours of every third day. One also stops alone."""
    def list_rows(hours):
        flow = (90 + 8 * math.sin(hours / 3)) * (not 30 <= hours % 71 < 33)
        return [f"pump,id=p{i} x={flow * draw.gauss(1, 0.01) * is_working:.1f}"
                for i, is_working in enumerate([not 2 <= hours < 17, True, True, True])]

    draw = random.Random(1)
    alerts = replay_hours(site, 5 * 24, list_rows, words=())
    assert len(alerts) == 1 and "p0 x: reads 0 " in alerts[0], alerts


def entity(name, device_class, domain="binary_sensor"):
    return lambda is_on: (
        f"{domain}.{name},domain={domain},entity_id={name} value={is_on:d},"
        f'state="{"on" if is_on else "off"}",device_class_str="{device_class}"')


ALARMS = (
    (lambda x: f"zigbee,topic=sink battery=90,water_leak={x}", "leak"),
    (lambda x: f"zigbee,topic=hall smoke={x}", "smoke"),
    (lambda x: f"boiler gasAlarm={x:d}i", "gas"),
    (lambda x: f"zigbee,topic=stove gas={x}", "gas"),
    (lambda x: f"attic co_alarm={x:d}", "gas"),
    (lambda x: f"gas alarm={x:d}", "gas"),
    (lambda x: f"garage carbon_monoxide={x:.1f}", "gas"),
    (lambda x: f'smoke,room=attic state="{"ON" if x else "OFF"}"', "smoke"),
    (lambda x: f"shelly flood:0.alarm={x}", "leak"),
    (entity("keller", "moisture"), "leak"),
    (entity("flur", "smoke"), "smoke"),
)
OTHER_STATES = (
    lambda x: f"zigbee,topic=smoke battery_low={x}",
    lambda x: f"house vegas={x}",
    lambda x: f"burner gas={x:d}",
    lambda x: f"office co2_alarm={x}",
    lambda x: f"heater ECO_ALARM={x}",
    lambda x: f"air co={x}",
    entity("smoke", "battery"),
    entity("gas", "outlet", "switch"),
)


def a_declared_alarm_is_reported_each_time(site):
    start(site, "--series", "spare alerts=off")
    time_s = NOON
    for form, word in ALARMS:
        for is_on, kinds in ((True, ["incident"]), (True, []), (False, ["resolved"]),
                             (False, []), (True, ["incident"]), (False, ["resolved"])):
            time_s += 5
            sent = send(site, time_s, form(is_on), f"spare leak={is_on}",
                        f"meter gas={time_s - NOON + 1}",
                        *(other(is_on) for other in OTHER_STATES))
            assert list_kinds(sent) == kinds, (form(is_on), sent)
            assert all(f"{word} detected" in each["message"] for each in sent), sent


def an_alarm_in_a_table_spans_restarts(site):
    start(site, "--post", "t")
    for step, word in enumerate(("false", "true", "true", "false", "TRUE")):
        site.advance(NOON + 60 * (step + 1))
        site.post("/api/v1/streams/t/samples",
                  f"time,leak\n{stamp(round(site.now_s))},{word}\n")
        send(site, round(site.now_s) + 2)
        site.stop()
        site.start(*site.words)
    assert site.hook.kinds() == ["incident", "resolved", "incident"], site.hook.accepted


def a_sensor_that_sends_only_its_alarm_notifies_each_time(site):
    start(site)
    for time_s in DAY_S, 2 * DAY_S, 3 * DAY_S, 3 * DAY_S + HOUR, 7 * DAY_S:
        sent = send(site, NOON + time_s, "rf,id=cellar smoke=1")
        sent += send(site, NOON + time_s + 5, "rf,id=cellar smoke=1")
        assert list_kinds(sent) == ["incident"] and len(site.active()) == 1, sent
    assert len({each["alert_id"] for each in site.hook.accepted}) == 5


def equal_pauses_of_an_alarm_become_sampling(site):
    start(site)
    minutes = {"slow": range(0, 960, 120), "uneven": (0, 30, 67, 92),
               "sampled": (0, 15, 31, 60, 75, 90, 150)}
    for minute, name in sorted((at, own) for own in minutes for at in minutes[own]):
        send(site, NOON + 60 * (minute + 1), f"rf,id={name} smoke=1")
    sent = [each["series"] for each in site.hook.accepted
            if each["kind"] == "incident" and "smoke detected" in each["message"]]
    assert [sent.count(f"{{id={name}}}") for name in minutes] == [4, 4, 2], sent


def a_rule_for_an_alarm_adds_no_second_message(site):
    start(site, "--rule", "wet: sink:leak = true")
    for step in range(1, 6):
        send(site, NOON + 5 * step, f"sink leak={step in (2, 3)}")
    assert site.hook.kinds() == ["firing", "recovered"], site.hook.accepted


def only_the_silence_of_an_alarm_withholds_an_alarm(site):
    start(site, "--watch-days", "0")
    send(site, NOON + 5, "z low=false,leak=false")
    at = NOON + 2 * DAY_S
    assert list_kinds(send(site, at, "z low=true,leak=false")) == ["incident"]
    for is_alarm, kinds in (False, ["incident"]), (True, []):
        (alert,) = (each for each in site.active() if each["is_alarm"] == is_alarm)
        site.post(f"/api/v1/alerts/{alert['id']}/silence?for=7d")
        at += 60
        send(site, at, "z leak=false")
        assert list_kinds(send(site, at + 5, "z leak=true")) == kinds


def a_rule_for_other_targets_hides_no_alarm(site):
    tech = Web()
    start(site, "--webhook-name", "owner", *tech.options, "--webhook-name", "tech",
          "--notify-to", "owner", "--rule", "flags: z:* = true to tech",
          "--rule", "wet: z:leak = true to owner")
    assert list_kinds(send(site, NOON + 5, "z smoke=true")) == ["incident"]
    assert list_kinds(send(site, NOON + 15, "z leak=true")) == ["firing"]
    assert tech.kinds() == ["firing"] * 2, tech.accepted


def an_alarm_without_its_off_notifies_again(site):
    start(site, "--rule", "fire: rf:smoke{id=b} = 1")
    ruled = [], ["firing"], ["incident"], ["incident"]
    for hours, kinds in zip((0, 1.5, 24, 72), ruled):
        at, is_on = NOON + 5 + int(hours * HOUR), hours != 0
        for name, wanted in ("a", ["incident"] * is_on), ("b", kinds):
            row, at = f"rf,id={name} smoke={is_on:d}", at + 10
            sent = list_kinds(send(site, at, row))
            assert [x for x in sent if x in ("incident", "firing")] == wanted, sent


def heartbeats_repeat_no_alarm(site):
    start(site)
    for minute in (*range(1, 360, 60), 320, *range(361, 700, 60)):
        send(site, NOON + 60 * minute, f"z leak={minute >= 320}")
    for minute in 700, 701, 2000:
        send(site, NOON + 60 * minute, entity("flur", "smoke")(minute > 700))
    sent = [each for each in site.hook.accepted if "detected" in each["message"]]
    assert list_kinds(sent) == ["incident"] * 2, sent


def a_flapping_alarm_is_summarised(site):
    start(site, "--webhook-group", "yes")
    for minute in range(1, 160):
        send(site, NOON + 60 * minute, f"sink leak={minute < 120 and minute % 4 == 1}")
    parts = [part for each in site.hook.accepted for part in each["alerts"]]
    assert sum(part["excursions"] for part in parts) == 30, parts
    assert any(part["is_flapping"] for part in parts) and len(parts) < 12, parts
    assert parts[-1]["state"] == "ended" and not parts[-1]["is_flapping"], parts


def smoke_does_not_wait_for_a_leak(site):
    start(site, "--webhook-group", "yes")
    assert list_kinds(send(site, NOON + 5, "z,id=a water_leak=true")) == ["incident"]
    (smoke,) = send(site, NOON + 13, "z,id=b smoke=true")
    assert (smoke["title"], smoke["rule_priority"]) == ("Alarm: z b smoke", 5), smoke


def another_state_alerts_on_its_first_change_after_a_day(site):
    start(site, "--watch-days", "0")
    forms = (*OTHER_STATES, lambda x: f"pump ok={not x}", lambda x: f"door open={x:d}")
    send(site, NOON + 5, *(form(False) for form in forms), "lamp on=false")
    assert not send(site, NOON + HOUR, "lamp on=true")
    site.stop()
    site.start(*site.words)
    for day, count in (2, len(forms)), (3, 0), (6, 0):
        sent = send(site, NOON + day * DAY_S, f"lamp on={day == 3}",
                    *(form(day % 2 == 0) for form in forms))
        sent += send(site, NOON + day * DAY_S + 5)
        assert list_kinds(sent) == ["incident"] * count, sent
        assert all("for the first time" in each["message"] for each in sent), sent


def a_sampled_door_sends_one_message(site):
    start(site, "--watch-days", "0")
    site.write("".join(f"zigbee,topic=door contact=true {at}000000000\n"
                       for at in range(NOON - 3 * DAY_S, NOON + 1, 900)))
    for row in range(1, 3 * 96):
        send(site, NOON + 900 * row, f"zigbee,topic=door contact={row % 40 > 3}")
    assert site.hook.kinds() == ["incident"], site.hook.accepted


CASES = [
    a_machine_that_stops_again_is_reported_again,
    an_incident_that_release_0_7_held_ends_once,
    a_reported_fault_never_becomes_usual,
    an_alert_that_is_still_open_hides_no_relapse,
    only_a_daily_level_is_accepted_by_an_acknowledgement,
    routine_peaks_become_usual,
    nacelles_that_turn_through_north_are_no_fault,
    supplies_that_fail_together_are_no_angles,
    a_stable_range_is_a_limit,
    noise_passes_no_stable_range,
    a_reported_stop_makes_no_usual_rest_a_fault,
    peaks_from_just_below_zero_are_ordinary,
    a_declared_alarm_is_reported_each_time,
    an_alarm_in_a_table_spans_restarts,
    a_sensor_that_sends_only_its_alarm_notifies_each_time,
    equal_pauses_of_an_alarm_become_sampling,
    a_rule_for_an_alarm_adds_no_second_message,
    only_the_silence_of_an_alarm_withholds_an_alarm,
    a_rule_for_other_targets_hides_no_alarm,
    an_alarm_without_its_off_notifies_again,
    heartbeats_repeat_no_alarm,
    a_flapping_alarm_is_summarised,
    smoke_does_not_wait_for_a_leak,
    another_state_alerts_on_its_first_change_after_a_day,
    a_sampled_door_sends_one_message,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_shop))
