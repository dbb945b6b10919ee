#!/usr/bin/env python3
"""test_rule_schedules.py: schedules, second conditions and irregular uploads.

Usage: test_rule_schedules.py BUILD [CASE...]. Prints TAP.
"""

import os
import random
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

from http_api import check_answer
from stepped_recorder import SteppedRecorder
from tap import run
from test_incidents import HOOK

BERLIN = "CET-1CEST,M3.5.0,M10.5.0/3"  # requires no tzdata
FRIDAY = int(datetime.fromisoformat("2027-03-26T00:00+00:00").timestamp())
DOOR = "door: h:door = open for 10m during 22:00-06:00"
WARM = "warm: k:temp > -15 and k:defrost = 0 for 10m"
APART = "warm: k:temp > -15 and c:defrost = 0 for 10m"


def at(text, day=0):
    """The minutes from FRIDAY to a time of day in UTC."""
    hours, minutes = text.split(":")
    return 1440 * day + 60 * int(hours) + float(minutes)


class Site(SteppedRecorder):
    """Times are minutes after FRIDAY."""

    def begin(self, *rules, options=()):
        self.start(*HOOK, "--notify", "rules", "--watch-days", "0", *options,
                   *(f"--rule={rule}" for rule in rules))
        self.advance(self.now_s + 1)

    def until(self, minute):
        while self.now_s < FRIDAY + 60 * minute - 0.01:
            self.advance(min(self.now_s + 1800, FRIDAY + 60 * minute))

    def send(self, minute, *rows):
        """A row is a line, or a line and its own minute."""
        self.until(minute)
        dated = [(row, minute) if isinstance(row, str) else row for row in rows]
        self.write("".join(f"{line} {round(FRIDAY + 60 * time)}000000000\n"
                           for line, time in dated))

    def take_events(self, minute):
        self.until(minute)
        self.advance(self.now_s + 1)
        path = self.directory.parent / "events"
        path.touch()
        found = path.read_text().splitlines()
        path.unlink()
        return found

    def expect(self, minute, *parts):
        """Since the last call, there was one notification with each part."""
        found = self.take_events(minute)
        assert len(found) == len(parts), (minute, found)
        assert all(any(part in line for line in found) for part in parts), found

    def rule(self):
        answer = self.request("GET", "/api/v1/alerts")
        check_answer("GET", "/api/v1/alerts", answer)
        return answer.json()["rules"][0]


def try_rule(rule, *options, zone="UTC", table=""):
    with tempfile.TemporaryDirectory() as folder:
        return subprocess.run(
            [Path(sys.argv[1], "qresd"), "--state", folder, "--stdin=k", "--rule", rule,
             *options], env={**os.environ, "TZ": zone}, input=table, text=True,
            capture_output=True, check=False)


@contextmanager
def make_site():
    with (tempfile.TemporaryDirectory() as folder,
          Site(Path(sys.argv[1]).resolve(), folder, FRIDAY, 100) as site):
        yield site


# ---- syntax -----------------------------------------------------------------


def mistakes_name_their_remedy(_):
    for clauses, remedy in {
            "and < 5": "expected STREAM:FIELD", "and k:a": "expected STREAM:FIELD",
            "and k:a = 1 and k:b = 1": "only one", "and k:a > on": "expected a number",
            "during": "expected days", "during mo-fr": "expected days",
            "during sat, sun": "without spaces", "during 9-17": "expected hours",
            "during 09:00-24:01": "expected hours", "during 9:60-11:00": "hours",
            "during 09:00-09:00": "same time", "during 09:00-10:00 mon": "days before",
            "except mon-sun": "leaves no time", "always": "after clear",
            "for 1h during 09:00-10:00": "never stays open", "priority 6": "1 (lowest)",
            "to a,": "names of targets", "during sun " * 33: "at most 32"}.items():
        result = try_rule(f"a: k:t > 1 {clauses}", "--show")
        assert result.returncode == 2 and remedy in result.stderr, (clauses, result)


def the_zone_is_checked_and_shown(site):
    assert "set TZ to a name" in try_rule(DOOR, "--show", zone="Mars/Base").stderr
    assert f"time zone {BERLIN};" in try_rule(DOOR, "--show", zone=BERLIN).stderr
    site.environment["TZ"] = BERLIN
    site.begin(DOOR)
    for is_open, end in (True, at("05:00")), (False, at("21:00")):
        assert site.rule()["schedule"] == {
            "is_open": is_open, "until_ms": (FRIDAY + 60 * end) * 1000,
            "time_zone": BERLIN}
        site.until(end)


def priority_and_targets_end_no_alert(site):
    site.begin("a: h:door = open during fri")
    site.send(1, 'h door="open"')
    site.expect(2, "firing")
    site.stop()
    site.begin("a: h:door = open priority 5 during fri")
    site.expect(5)
    assert site.rule()["state"] == "firing"


# ---- schedules --------------------------------------------------------------


def an_open_door_fires_after_closing_time(site):
    site.begin(DOOR)
    site.send(at("15:00"), 'h door="open"')
    site.kill()
    site.begin(DOOR)
    site.expect(at("22:09.9"))
    site.expect(at("22:10.1"), "door is open since 2027-03-26T22:00:00Z")
    site.stop()
    site.begin(DOOR)
    site.expect(at("05:59.9", 1))
    site.expect(at("06:00.1", 1),
                "ended for door: its schedule has closed; the value is open")
    (past,) = site.request("GET", "/api/v1/alerts").json()["alerts"]
    assert past["end_ms"] - past["start_ms"] == 8 * 3600000, past
    site.send(at("21:00", 1), 'h door="closed"')
    site.expect(at("23:00", 1))


def a_window_belongs_to_the_day_on_which_it_starts(site):
    site.begin("a: h:door = open during fri 22:00-02:00 except 23:00-23:30")
    site.send(1, 'h door="open"')
    site.expect(at("21:59"))
    site.expect(at("23:01"), "since 2027-03-26T22:00", "ended")
    site.expect(at("01:59", 1), "since 2027-03-26T23:30")
    site.expect(at("23:59", 1), "ended")


def windows_follow_the_changes_of_the_clocks(_):
    for first, last, hours, expected in (
            ("03-27T12", "03-28T12", "02:30-04:00", ["03-28T01:00"]),
            ("03-27T12", "03-29T12", "02:10-02:50", ["03-29T00:10"]),
            ("10-30T12", "10-31T12", "02:30-02:45", ["10-31T00:30", "10-31T01:30"]),
            ("10-30T12", "11-01T12", "22:00-06:00", ["10-30T20:00", "10-31T21:00"])):
        table = f"time,v\n2021-{first}:00:00Z,1\n2021-{last}:00:00Z,0\n"
        log = try_rule(f"a: k:v = 1 during {hours}", "--late-after=off", zone=BERLIN,
                       table=table).stderr
        starts = [line.split("since 2021-")[1][:11]
                  for line in log.splitlines() if "is firing" in line]
        assert starts == expected and log.count("has closed") == len(starts), log


def a_batch_is_judged_by_its_own_times(site):
    site.begin("stop: pv:power = 0 for 45m during 09:00-16:00")
    site.send(1, "pv power=0")
    site.send(at("08:00"), "pv power=5")
    stops = *range(660, 720, 15), *range(930, 1380, 15)
    site.send(at("23:00"), *((f"pv power={0 if minute in stops else 5}", minute)
                             for minute in range(495, 1380, 15)))
    site.expect(at("23:30"), "since 2027-03-26T11:00", "has recovered")


def a_window_is_not_reported_again_by_its_rows(site):
    site.begin("stop: pv:power = 0 for 45m during 09:00-16:00")
    site.send(at("08:00"), "pv power=0")
    site.expect(at("17:00"), "since 2027-03-26T09:00", "ended")
    site.send(at("18:00"), *(("pv power=0", time) for time in range(495, 1080, 15)))
    site.expect(at("18:10"))


def the_row_at_the_opening_decides(site):
    site.begin("a: h:light = 0 during 01:00-02:00")
    site.send(30, "h light=0")
    site.send(60, "h light=1")
    site.expect(61)
    site.send(120, "h light=0")
    site.expect(121)


def a_new_rule_reports_only_the_present_window(site):
    site.begin()
    site.send(1, 'h door="open"')
    site.stop()
    site.set_clock(FRIDAY + 60 * at("23:00", 3))
    site.begin(DOOR)
    site.expect(at("23:02", 3), "since 2027-03-29T22:00")


def an_old_value_does_not_report_past_windows(site):
    site.begin(DOOR, options=("--late-after", "off"))
    site.send(at("12:00"), ('h door="open"', at("12:00", -5)))
    site.expect(at("12:05"))


def a_silence_does_not_turn_an_end_into_a_recovery(site):
    site.begin("a: h:door = open during 00:00-01:00")
    site.send(1, 'h door="open"')
    site.expect(2, "firing")
    (alert,) = site.request("GET", "/api/v1/alerts").json()["alerts"]
    site.request("POST", f"/api/v1/alerts/{alert['id']}/silence?for=2h")
    site.expect(70)
    site.kill()
    site.begin("a: h:door = open during 00:00-01:00")
    site.expect(130, "its schedule has closed")


def no_data_counts_only_the_present_window(site):
    site.begin("gone: k:temp no data for 1h during 08:00-18:00")
    site.send(1, "k temp=1")
    site.expect(at("08:59"))
    site.expect(at("09:01"), "no data since 2027-03-26T08:00")
    site.expect(at("18:01"), "its schedule has closed; there was still no data")
    site.send(at("08:30", 1), "k temp=1")
    site.expect(at("09:29", 1))
    site.expect(at("09:31", 1), "no data since 2027-03-27T08:30")
    site.send(at("10:00", 1), "k temp=1")
    site.expect(at("10:01", 1), "has recovered")


def a_stale_sample_starts_nothing(site):
    site.begin("stop: pv:power = 0 for 45m during 09:00-16:00")
    for minute in range(15, 300, 15):
        site.send(minute, f"pv power={max(200 - minute, 0)}")
    site.expect(at("09:44"))
    site.expect(at("09:46"), "no readings")
    site.send(at("10:00"), ("pv power=0", 285))  # a poller repeats the last row
    site.expect(at("10:59"))
    site.send(at("11:00"), "pv power=0")
    site.expect(at("11:44"), "healthy")
    site.expect(at("11:46"), "is 0 since 2027-03-26T11:00")


def a_backlog_replaces_a_stale_sample(site):
    site.begin("stop: pv:power = 0 for 45m during 09:00-16:00")
    for minute in range(15, 300, 15):
        site.send(minute, f"pv power={max(200 - minute, 0)}")
    site.expect(at("17:00"), "no readings")
    site.send(at("18:00"), *(("pv power=0", time) for time in range(300, 1081, 15)))
    site.expect(at("18:10"), "healthy", "is 0 since 2027-03-26T09:00", "has closed")


def readings_are_missed_only_in_the_schedule(site):
    site.begin("a: k:temp > 5 during 08:00-18:00")
    for minute in range(5, 100, 5):
        site.send(minute, f"k,d=1 temp=1.{minute}", f"k,d=2 temp=1.{minute}")
    site.expect(at("08:04"))
    for minute in range(485, 515, 5):
        site.send(minute, f"k,d=1 temp=1.{minute}")
    site.expect(at("08:31"), "no readings: temp{d=2}")


# ---- second conditions ------------------------------------------------------


def each_cabinet_has_its_own_flag(site):
    site.begin(WARM)
    site.send(1, "k,d=1 temp=-5,defrost=1", "k,d=2 defrost=0,temp=-5")
    site.expect(11.1, "temp{d=2} is above")
    site.send(12, "k,d=1 temp=-6,defrost=0", "k,d=2 temp=-4,defrost=1")
    site.expect(13, "for temp{d=2}: k:defrost = 0 no longer holds; the value is -4")
    site.expect(22.1, "temp{d=1} is above -15 since 2027-03-26T00:12")


def rows_of_one_time_are_judged_together(site):
    site.begin("warm: k:temp > -15 and k:defrost = 0")
    site.send(1, "k temp=-20,defrost=0")
    site.send(2, "k temp=-5,defrost=1")
    site.send(3, "k defrost=0,temp=-20")
    site.send(4, "k temp=-5")
    site.send(4, "k defrost=1")
    site.send(5, "k defrost=0", "k temp=-20")
    site.expect(6)


def each_stream_has_its_own_flag(site):
    site.begin("warm: *:temp > -15 and *:defrost = 0")
    site.send(1, "a temp=-5,defrost=1", "b temp=-6,defrost=0")
    site.expect(2, "(value -6)")


def a_fleet_is_paired_by_its_shared_tags(site):
    site.begin("warm: k:temp > -15 and c:defrost = 0")
    fleet = range(200)
    for devices in fleet[:100], fleet[100:]:
        site.send(1, *(f"k,d={d},probe=a,shop={d % 2} temp=-20" for d in devices),
                  *(f"c,d={d},relay=b,shop={d % 2} defrost={int(d % 100 != 7)}"
                    for d in devices))
    site.send(2, *(f"k,d={d},probe=a,shop={d % 2} temp=-5" for d in fleet))
    site.expect(3, "{d=7,", "{d=107,")
    assert site.rule()["problem"] is None


def a_single_series_applies_to_all(site):
    site.begin("stop: pv:power = 0 and sun:lux > 100 for 45m")
    site.send(1, "pv,d=1 power=0", "pv,d=2 power=0", "sun,d=roof lux=3")
    site.send(60, "sun,d=roof lux=500")
    site.send(70, "pv,d=1 power=9")
    site.expect(104.9)
    site.expect(105.1, "power{d=2} is 0 since 2027-03-26T01:00")


def a_flag_that_reports_only_changes_survives(site):
    site.begin()
    site.send(1, "c defrost=0")
    site.stop()
    site.begin(APART)  # from the stored rows
    site.send(5, "k temp=-5")
    site.expect(15.1, "since 2027-03-26T00:05")
    site.send(16, "c defrost=1")
    site.expect(17, "ended")
    site.kill()
    site.begin(APART)  # from the saved state
    site.expect(40)
    site.send(41, "c defrost=0")
    site.expect(51.1, "since 2027-03-26T00:41")


def batches_can_arrive_in_any_order(site):
    def temperatures(hour):
        warm = *range(10, 30), *(range(35, 50) if hour % 2 else ())
        return [(f"k temp={-5 if minute in warm else -20}", 60 * hour + minute)
                for minute in range(60)]

    def flags(hour):
        return [(f"c defrost={int(5 <= minute < 30)}", 60 * hour + minute)
                for minute in range(60)]

    site.begin(APART)
    for hour in range(6):
        first, second = (temperatures, flags) if hour < 4 else (flags, temperatures)
        site.send(60 * hour + 60, *first(hour))
        if hour == 3:
            site.kill()
            site.begin(APART)
        site.send(60 * hour + 65, *second(hour))
        site.expect(60 * hour + 66,
                    *([f"T0{hour}:35:00Z", "has recovered"] if hour % 2 else []))


def a_repaired_flag_moves_the_start(site):
    site.begin(APART)
    site.send(1, "c defrost=1", "k temp=-5")
    site.send(20, "c defrost=0")
    site.send(21, ("c defrost=0", 15))
    site.until(21.5)
    site.expect(24.9)
    site.expect(25.1, "since 2027-03-26T00:15")


def a_repaired_value_holds_until_the_opening(site):
    site.begin("a: h:door = open during 00:10-01:00")
    site.send(1, 'h door="closed"')
    site.send(20, 'h door="closed"')
    site.send(21, ('h door="open"', 5))
    site.until(21.5)
    site.expect(23, "since 2027-03-26T00:10", "has recovered")


def a_crash_does_not_repeat_an_ended_alert(site):
    rule = "warm: k:temp > -15 and k:defrost = 0 clear -17 always"
    site.begin(rule)
    for minute, temp, defrost in (1, -5, 0), (2, -5, 1), (3, -16, 1), (4, -16, 1):
        site.send(minute, f"k temp={temp},defrost={defrost}")
    site.expect(5, "firing", "ended")
    site.kill()
    site.begin(rule)
    site.send(7, "k defrost=0")
    site.expect(9)


def a_fast_sender_waits_within_fixed_state(site):
    site.begin(APART)
    site.send(60, *((f"k temp={-2 if step == 777 else -5 if step < 1500 else -20}",
                     step / 30) for step in range(1800)))
    site.send(61, ("c defrost=0", 0), "c defrost=0")
    site.expect(62, "since 2027-03-26T00:00", "lasted 50 min, worst value -2")


def no_data_accepts_a_second_condition(site):
    site.begin("dry: p:flow no data for 10m and p:running = true")
    site.send(1, "p flow=1,running=false")
    site.send(30, "p running=true")
    site.expect(39.9)
    site.expect(40.1, "no data since 2027-03-26T00:30")
    site.send(45, "p running=false")
    site.expect(46, "no longer holds")


def a_rule_is_not_disabled_in_silence(site):
    site.begin(WARM)
    site.send(1, "k,d=1 temp=-20,defrots=0")
    site.until(3)
    assert 'in "and k:defrost = 0", no selected row' in site.rule()["problem"]
    site.send(4, "k,d=1 defrost=0", "k,d=2 temp=-5")
    site.until(6)
    assert "temp{d=2} is not checked, because no series" in site.rule()["problem"]
    site.send(7, "k,d=2,side=a defrost=0", "k,d=2,side=b defrost=0")
    site.until(8)
    assert "temp{d=2} is not checked, because several" in site.rule()["problem"]
    site.send(9, "k,d=2 defrost=0")
    site.until(10)
    assert site.rule()["problem"] is None
    site.expect(19.1, "temp{d=2} is above")


def a_flag_is_missed_after_its_hold_time(site):
    site.begin(APART, options=("--series", "c:defrost hold=2h"))
    site.send(1, "c defrost=0")
    site.send(8, "c defrost=1")
    for minute in range(10, 130, 10):
        site.send(minute, f"k temp=-5.{minute}")
    site.expect(127)
    site.expect(129, "no readings: defrost")


def readings_are_missed_only_under_the_second_condition(site):
    site.begin("a: pv:power = 0 and sun:lux > 100")
    for minute in range(5, 205, 5):
        site.send(minute, f"sun lux={minute + 1000 * (minute >= 170) - 100}.5",
                  *[f"pv power={minute}"] * (minute < 100))
        if minute == 185:
            site.expect(minute)
    site.expect(201, "no readings: power")


def only_a_partner_reports_lost_readings(site):
    site.begin("a: pv:power = 0 and sun:lux > 100")
    for minute in range(5, 150, 5):
        sun = [f"sun,site={name} lux={minute}.5" for name in "ab" if minute < 100]
        site.send(minute, f"pv,site=a power={minute}", *sun)
    site.expect(150, "no readings: lux{site=a}")


# ---- irregular uploads ------------------------------------------------------


def upload(site, pauses, start=0):
    """Sends a reading of every fifth minute, in batches. Returns the last minute."""
    for pause in pauses:
        minutes = range(start + 5, start + pause + 1, 5)
        start += pause
        site.send(start, *((f"k temp=-20.{minute % 7}", minute) for minute in minutes))
        site.advance(site.now_s + 15)
    return start


def irregular_uploads_do_not_flap(site):
    site.begin("warm: k:temp > -15")
    end = upload(site, (5, 10, 30, 5, 60, 5, 5, 60, 10))
    site.take_events(end)
    site.kill()
    site.begin("warm: k:temp > -15")
    end = upload(site, random.Random(1).choices((5, 5, 10, 30, 60), k=40), end)
    site.expect(end + 65)
    site.expect(end + 95, "no readings")


def a_steady_sender_is_missed_as_early_as_before(site):
    site.begin("warm: k:temp > -15")
    end = upload(site, (5,) * 12 + (60, 5, 5, 60) + (5,) * 64 + (90, 5, 5))
    site.take_events(end)
    site.expect(end + 19)
    site.expect(end + 21, "no readings")


CASES = (
    mistakes_name_their_remedy,
    the_zone_is_checked_and_shown,
    priority_and_targets_end_no_alert,
    an_open_door_fires_after_closing_time,
    a_window_belongs_to_the_day_on_which_it_starts,
    windows_follow_the_changes_of_the_clocks,
    a_batch_is_judged_by_its_own_times,
    a_window_is_not_reported_again_by_its_rows,
    the_row_at_the_opening_decides,
    a_new_rule_reports_only_the_present_window,
    an_old_value_does_not_report_past_windows,
    a_silence_does_not_turn_an_end_into_a_recovery,
    no_data_counts_only_the_present_window,
    a_stale_sample_starts_nothing,
    a_backlog_replaces_a_stale_sample,
    readings_are_missed_only_in_the_schedule,
    each_cabinet_has_its_own_flag,
    rows_of_one_time_are_judged_together,
    each_stream_has_its_own_flag,
    a_fleet_is_paired_by_its_shared_tags,
    a_single_series_applies_to_all,
    a_flag_that_reports_only_changes_survives,
    batches_can_arrive_in_any_order,
    a_repaired_flag_moves_the_start,
    a_repaired_value_holds_until_the_opening,
    a_crash_does_not_repeat_an_ended_alert,
    a_fast_sender_waits_within_fixed_state,
    no_data_accepts_a_second_condition,
    a_rule_is_not_disabled_in_silence,
    a_flag_is_missed_after_its_hold_time,
    readings_are_missed_only_under_the_second_condition,
    only_a_partner_reports_lost_readings,
    irregular_uploads_do_not_flap,
    a_steady_sender_is_missed_as_early_as_before,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
