#!/usr/bin/env python3
"""test_rule_timing.py: held values, lost readings and `no data`, on a stepped clock.

Usage: test_rule_timing.py BUILD [CASE...]. Prints TAP.
"""

import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path

from harness import NOON
from http_api import check_answer
from stepped_recorder import SteppedRecorder
from tap import run
from test_incidents import HOOK

FREEZER = "f: k:temp > -15 for 10m"
DOOR = "door: h:door = open for 5m"


class Site(SteppedRecorder):
    """Times are minutes after NOON."""

    def begin(self, *rules, notify="rules", options=()):
        self.start(*HOOK, "--notify", notify, "--watch-days", "0", *options,
                   *(f"--rule={rule}" for rule in rules))
        self.advance(self.now_s + 1)

    def until(self, minute):
        while self.now_s < NOON + 60 * minute - 0.01:
            self.advance(min(self.now_s + 300, NOON + 60 * minute))

    def send(self, minute, *rows):
        """A row is a line, or a line and its own minute."""
        self.until(minute)
        dated = [(row, minute) if isinstance(row, str) else row for row in rows]
        self.write("".join(f"{line} {round(NOON + 60 * at)}000000000\n"
                           for line, at in dated))

    def expect(self, minute, *parts):
        """Since the last call, there was one notification with each part."""
        self.until(minute)
        self.advance(self.now_s + 1)
        path = self.directory.parent / "events"
        path.touch()
        found = path.read_text().splitlines()
        path.unlink()
        assert len(found) == len(parts), (minute, found)
        assert all(any(part in line for line in found) for part in parts), found

    def rules(self):
        answer = self.request("GET", "/api/v1/alerts")
        check_answer("GET", "/api/v1/alerts", answer)
        return answer.json()["rules"]


@contextmanager
def make_site():
    with (tempfile.TemporaryDirectory() as folder,
          Site(Path(sys.argv[1]).resolve(), folder, NOON, 100) as site):
        yield site


# ---- held values ------------------------------------------------------------


def a_threshold_fires_without_another_reading(site):
    site.begin(FREEZER + " clear -17")
    site.send(1, *(("k temp=-19", minute) for minute in range(-600, 1, 50)))
    for minute in (2, 2.3, 2.6):
        site.send(minute, "k temp=-6.5")
    site.expect(11.9)
    (rule,) = site.rules()
    assert (rule["operator"], rule["threshold"], rule["clear"]) == (">", -15, -17)
    assert [(c["state"], c["value"]) for c in rule["checks"]] == [("pending", "-6.5")]
    site.expect(12.1, "firing k")
    site.send(52, "k temp=-6")
    site.expect(53)


def batches_get_their_usual_delay(site):
    def upload(end, warm):
        site.send(end, *((f"k temp={-6 if minute in warm else -19}", minute)
                         for minute in range(end - 59, end + 1)))

    rules = FREEZER, "gone: k:temp no data for 65m"
    site.begin(*rules)
    upload(1, ())
    upload(61, range(58, 64))
    site.kill()
    site.begin(*rules)
    upload(121, range(58, 64))
    upload(181, range(180, 182))
    site.expect(255)
    site.expect(263, "rule f has no readings")  # the next batch is overdue
    assert site.rules()[0]["checks"][0]["state"] == "no_readings"
    site.expect(266, "rule f is firing")


def no_data_awaits_the_second_batch(site):
    site.begin("gone: k:temp no data for 20m")
    site.send(1, *((f"k,d={device} temp=-19", minute)
                   for device in ("well", "dead") for minute in range(-58, 2)))
    site.send(61, *(("k,d=well temp=-19", minute) for minute in range(2, 62)))
    site.expect(62)
    site.expect(96, "d=dead")


def one_backlog_is_reported_and_postpones_nothing(site):
    site.begin(FREEZER)
    site.send(1, "k temp=-19")
    site.send(4400, ("k temp=-6", 10), ("k temp=-19", 30), "k temp=-5")
    site.expect(4409, "(value -6)", "recovered")
    site.expect(4410.1, "(value -5)")


def downtime_is_not_learned_as_the_delay_of_a_sender(site):
    site.begin(DOOR)
    site.send(1, 'h door="closed"')
    for minute in (60, 120):
        site.stop()
        site.set_clock(NOON + 60 * minute)
        site.begin(DOOR)
        site.send(minute, ('h door="closed"', minute - 50))
    site.send(120, 'h door="open"')
    site.expect(125.1, "firing")


def wrong_clocks_neither_cause_nor_prevent_an_alert(site):
    site.begin(DOOR)
    site.send(1, 'h,d=a door="open"', 'h,d=b door="open"', ('h,d=c door="open"', -120))
    site.send(1.3, ('h,d=a door="closed"', 61), ('h,d=b door="open"', 61))
    site.expect(1.5, "door{d=c} is open")
    site.send(2, 'h,d=a door="open"', 'h,d=b door="open"')
    site.expect(5.9)
    site.expect(6.1, "door{d=b} is open")
    site.expect(7.1, "door{d=a} is open")
    site.send(8, ('h,d=e door="closed"', 8.8))
    site.send(8.3, 'h,d=e door="open"')
    site.expect(13.4, "door{d=e} is open")


def an_unset_clock_counts_as_the_time_of_arrival(site):
    epoch = -NOON / 60
    site.dilation = 1  # which would be a step of the clock
    site.begin(FREEZER, "leak: h:wet = true", "gone: h no data for 1h")
    site.send(1, "k,d=reset temp=-19", ("k,d=new temp=-6", epoch + 1))
    site.send(2, ("h wet=true", epoch))
    site.expect(2.1, "leak is firing")
    site.send(5, ("k,d=reset temp=-6", epoch + 1))
    site.expect(10.9)
    site.expect(11.1, "{d=new}")
    site.expect(14.9)
    site.expect(15.1, "{d=reset}")
    assert not any("since 1970" in line and "not sent" not in line
                   for line in site.log.splitlines()), site.log
    site.send(16, "k,d=new temp=-19", ("k,d=reset temp=-19", epoch + 12))
    site.expect(16.1, "recovered", "recovered")


def an_import_from_1970_neither_starts_nor_ends_an_alert(site):
    site.begin("f: k:temp > -15")
    site.send(1, "k,d=cold temp=-19", "k,d=warm temp=-6")
    site.expect(2, "{d=warm}")
    site.send(2, *((f"k,d={row}", minute - NOON / 60) for minute in range(3)
                   for row in ("new temp=-6", "cold temp=-6", "warm temp=-19")))
    site.expect(30)


def outages_of_a_fast_sender_are_not_its_usual_delay(site):
    site.begin(DOOR)
    for minute in (1, 61, 121):
        site.send(minute, ('h door="closed"', minute - 50))
        for step in range(50):
            site.send(minute + step * 0.12, 'h door="closed"')
    site.send(127, 'h door="open"')
    site.until(132.1)
    assert site.rules()[0]["firing"] == 1


def a_repeated_reading_postpones_nothing(site):
    site.begin(FREEZER)
    for minute in range(1, 11):
        site.send(minute, ("k temp=-6", 1))
    site.expect(11.1, "firing")


def a_recorder_clock_that_is_set_back_postpones_nothing(site):
    site.begin(FREEZER)
    site.send(61, "k temp=-6")
    site.clock_us[1] -= 3600 * 10**6
    site.expect(1.1)
    site.expect(11.2, "firing")


def quoting_a_star_ends_the_alerts_of_other_names(site):
    site.begin("low: z*:b < 20")
    site.send(1, "z* b=5", "zz b=5")
    site.expect(2, "firing", "firing")
    site.stop()
    site.begin('low: "z*":b < 20')
    site.expect(3, "recovered zz")


def patterns_select_streams_fields_and_tags(site):
    wanted = {"*:battery": 2, "%:value{entity_id=*_battery}": 1, "°*:value": 1,
              "%:value{entity_id!=*_battery}": 2, "*.door:value": 1, "z:*": 3,
              'z:"b*y"': 1, r"z:b\*y": 1, "z.b*y": 2, "*:battery{d=*}": 1}
    site.begin(*(f"r{i}: {selector} < 20" for i, selector in enumerate(wanted)))
    site.send(1, 'z,d=a battery=50,b*y=50,u=50,name="x"', "y battery=50", "°C value=50",
              *(f"%,entity_id={name} value=50"
                for name in ("a_battery_battery", "a_battery_age", "cpu")),
              "binary_sensor.door value=50")
    found = [rule["series"] for rule in site.rules()]
    assert found == list(wanted.values()), found


# ---- lost readings ----------------------------------------------------------


def unknown_values_end_nothing_and_are_reported(site):
    site.begin(DOOR, FREEZER, "away: h:door = unavailable")
    site.send(1, 'h door="open"', "k temp=-19")
    site.send(2, 'k temp="nan"')
    site.send(12, 'h door="unavailable"', "k temp=-19")
    site.expect(26, "rule door is firing", "rule away is firing")
    site.expect(28, "missing h rule door has no readings")
    site.send(30, 'h door="open"')
    site.expect(31, "healthy h rule door has readings again", "rule away has recovered")


def a_failed_probe_is_reported_once_and_an_idle_door_never(site):
    site.begin(FREEZER, DOOR)
    for i, minute in enumerate((-900, -899, -400, -398, -90, -89, -20, -19)):
        site.send(0, (f'h door="{"closed" if i % 2 else "open"}"', minute))
    for minute in range(10, 400, 10):
        probe = f",temp={-19 - minute % 7}" if minute <= 100 else ""
        site.send(minute, f"k rssi={minute % 9}{probe}")
        site.expect(minute + 1, *["rule f has no readings"] * (minute == 140))
        if minute == 200:
            site.kill()
            site.begin(FREEZER, DOOR)
    assert site.rules()[0]["checks"][0]["state"] == "no_readings"
    site.send(400, "k temp=-20")
    site.expect(401, "readings again: temp is -20")


def only_its_own_recurring_dropouts_excuse_a_probe(site):
    site.begin(FREEZER)
    site.send(1, *((f"k rssi=1,temp={-19 - minute % 7}", minute)
                   for minute in range(-1190, 1, 10) if minute % 400 not in range(200)))
    for minute in range(10, 900, 10):
        probe = f",temp={-19 - minute % 7}" if minute % 300 <= 200 else ""
        site.send(minute, f"k rssi=1{probe}")
        site.expect(minute + 1, *["no readings"] * (minute in (240, 540)),
                    *["readings again"] * (minute in (300, 600)))


def an_irregular_device_that_omits_its_probe_is_reported(site):
    site.begin(FREEZER)
    minute = 0
    for i in range(33):
        site.expect(minute)
        minute += (1, 40, 7, 22, 3)[i % 5]
        probe = f",temp={-19 - i % 7 / 9}" if i < 30 else ""
        site.send(minute, f"k rssi={i}{probe}")
    site.expect(minute + 1, "rule f has no readings")


def nulls_between_the_values_of_a_slow_field_are_normal(site):
    site.begin(FREEZER)
    for minute in range(50, 400, 5):
        site.send(minute, 'k temp="NaN"' if minute % 60 else "k temp=-19")
    site.expect(400)


def a_dead_device_sends_one_notification(site):
    site.begin(FREEZER, "cold: k:temp < -30", "low: *:battery < 20", notify="alerts")
    for minute in range(10, 700, 10):
        names = "b" if 200 < minute < 600 else "ab"
        site.send(minute, *(f"k,d={name} temp={-19 - minute % 7},battery=90"
                            for name in names))
        if minute == 590:
            site.expect(minute, "other checks of this device")
            assert "incident on device {d=a}" in site.log, site.log
    site.expect(700, "has readings again")


def a_restart_adds_no_notification_about_a_dead_device(site):
    site.begin(FREEZER, notify="alerts")
    for minute in range(10, 500, 10):
        if not 200 < minute < 410:
            site.send(minute, f"k,d=a temp={-19 - minute % 7}")
        elif minute == 400:
            site.expect(minute, "has no readings")
            assert "incident" in site.log, site.log
            site.stop()
            site.begin(FREEZER, notify="alerts")
    site.expect(500, "has readings again")
    assert "resolved" in site.log, site.log


def a_sender_whose_clock_goes_back_keeps_the_duration(site):
    site.begin(FREEZER)
    for minute in (1, 4, 7):
        site.send(minute, "k temp=-19")
    for minute in (10, 13, 16, 19):
        site.send(minute, ("k temp=-6", minute - 60))
    site.expect(19.9)
    site.expect(23.1, "firing")


def a_dead_hub_sends_few_notifications_while_other_data_arrives(site):
    site.begin(FREEZER)
    for minute in range(1, 160):
        is_alive = minute < 100
        site.send(minute, "cpu load=1",
                  *[f"k,d={minute % 10} temp={-19 - minute % 7}"] * is_alive)
    site.expect(160, "{d=0}", "{d=1}", "more devices may be affected")


def entities_of_one_device_send_one_notification(site):
    def rows(device, minute):
        return [(f"{unit},domain=sensor,entity_id={device}_{quantity} "
                 f"value={20 + minute % 17 / 10}", minute)
                for unit, quantity in (("%", "humidity"), ("°C", "temperature"))]

    site.begin("hot: °C:value > 40", "damp: %:value > 80", notify="alerts")
    site.send(1, *(row for minute in range(-6000, 1) if minute % 40 in (0, 3, 10)
                   for row in rows("attic", minute) + rows("hall", minute)))
    for minute in range(10, 400, 20):
        site.send(minute, *rows("hall", minute))
        site.expect(minute + 1, *["other checks of this device"] * (minute == 130))
    assert "incident on" in site.log, site.log


def an_outage_of_all_devices_sends_few_notifications(site):
    site.begin(FREEZER)
    for minute in range(10, 110, 10):
        site.send(minute, *(f"k,d={i} temp={-19 - minute % 7}" for i in range(9)))
    site.expect(300, "{d=0}", "{d=1}", "more devices may be affected")
    for minute in range(310, 370, 10):
        site.send(minute, *(f"k,d={i} temp=-19" for i in range(8)))
    site.expect(370, *["readings again"] * 3, "no readings: temp{d=8}")


# ---- no data ----------------------------------------------------------------


def no_data_watches_a_field_a_device_or_a_stream(site):
    site.begin("field: k:temp no data for 30m", "device: k{d=*} no data for 30m",
               "stream: k no data for 30m")
    for start in (1, 301):  # an outage does not change the limit
        site.send(start, "k,d=a temp=1", "k,d=b rssi=1")
        site.send(start + 5, 'k,d=a temp="nan"')
        site.send(start + 10, "k,d=b rssi=1")
        site.expect(start + 29.9, *["sending data again"] * 4 * (start > 1))
        site.expect(start + 30.1, "field is firing: temp{d=a} has sent no data")
        site.expect(start + 35.1, "device is firing: {d=a}")
        site.expect(start + 40.1, "device is firing: {d=b}", "stream is firing")


def lose_a_device(site, rule):
    """Ends after its offline alert, which the message of a rule has replaced."""
    site.begin(rule, FREEZER, "low: k:battery < 20", notify="alerts")
    for minute in range(10, 210, 10):
        site.send(minute, f"k,d=a temp={-19 - minute % 7},battery=90")
    site.until(340)
    assert "incident" in site.log, site.log


def no_data_that_fires_first_is_the_only_notification_about_its_device(site):
    lose_a_device(site, "gone: k:temp no data for 30m")
    site.expect(400, "gone is firing")
    for minute in range(410, 460, 10):
        site.send(minute, f"k,d=a temp={-19 - minute % 7},battery=90")
    site.expect(460, "gone has recovered")
    assert "resolved" in site.log, site.log


def no_data_that_fires_later_postpones_nothing(site):
    lose_a_device(site, "gone: k:temp no data for 3h")
    site.expect(340, "has no readings")
    site.expect(400, "gone is firing")


def a_withheld_incident_is_sent_when_its_rule_is_removed(site):
    lose_a_device(site, "gone: k{d=*} no data for 30m")
    site.expect(340, "gone is firing")
    site.stop()
    site.begin(notify="alerts")
    site.expect(350, "incident", "removed")
    site.send(360, "k,d=a temp=-19,battery=90")
    site.expect(375, "resolved")


def no_data_that_fires_late_or_never_hides_no_failed_probe(site):
    site.begin(FREEZER, "a: k{d=*} no data for 1h", "b: k:temp no data for 7d")
    for minute in range(10, 150, 10):
        site.send(minute, "k,d=a rssi=1" + f",temp={-19 - minute % 7}" * (minute < 110))
    site.expect(141, "rule f has no readings")


def regular_restarts_do_not_disable_a_longer_limit(site):
    rule = "gone: k:temp no data for 10h"
    site.begin(rule)
    site.send(1, "k temp=1")
    for minute, end in ((250, site.stop), (500, site.kill)):
        site.until(minute)
        end()
        site.set_clock(NOON + 60 * (minute + 2))
        site.begin(rule)
    site.expect(600)
    site.expect(602, "gone is firing")


def no_data_continues_after_a_restart_and_excuses_downtime(site):
    rules = "gone: k:temp no data for 30m", "typo: k:tmep no data for 30m"
    site.begin(*rules)
    site.send(1, "k temp=1")
    site.until(20)
    site.stop()
    site.begin(*rules)
    site.expect(29.9)
    assert site.rules()[1]["state"] == "unmatched"
    site.expect(31.1, "gone is firing", "check the field name")
    site.send(40, "k temp=1,tmep=1")
    site.expect(41, "gone has recovered", "data has arrived")
    site.kill()
    site.set_clock(NOON + 60 * 200)
    site.begin(*rules)
    site.send(210, "k tmep=1")
    site.expect(229)
    site.expect(231, "gone is firing")


CASES = (
    a_threshold_fires_without_another_reading,
    batches_get_their_usual_delay,
    no_data_awaits_the_second_batch,
    one_backlog_is_reported_and_postpones_nothing,
    downtime_is_not_learned_as_the_delay_of_a_sender,
    wrong_clocks_neither_cause_nor_prevent_an_alert,
    an_unset_clock_counts_as_the_time_of_arrival,
    an_import_from_1970_neither_starts_nor_ends_an_alert,
    outages_of_a_fast_sender_are_not_its_usual_delay,
    a_repeated_reading_postpones_nothing,
    a_recorder_clock_that_is_set_back_postpones_nothing,
    quoting_a_star_ends_the_alerts_of_other_names,
    patterns_select_streams_fields_and_tags,
    unknown_values_end_nothing_and_are_reported,
    a_failed_probe_is_reported_once_and_an_idle_door_never,
    only_its_own_recurring_dropouts_excuse_a_probe,
    an_irregular_device_that_omits_its_probe_is_reported,
    nulls_between_the_values_of_a_slow_field_are_normal,
    a_dead_device_sends_one_notification,
    a_restart_adds_no_notification_about_a_dead_device,
    a_sender_whose_clock_goes_back_keeps_the_duration,
    a_dead_hub_sends_few_notifications_while_other_data_arrives,
    entities_of_one_device_send_one_notification,
    an_outage_of_all_devices_sends_few_notifications,
    no_data_watches_a_field_a_device_or_a_stream,
    no_data_that_fires_first_is_the_only_notification_about_its_device,
    no_data_that_fires_later_postpones_nothing,
    a_withheld_incident_is_sent_when_its_rule_is_removed,
    no_data_that_fires_late_or_never_hides_no_failed_probe,
    regular_restarts_do_not_disable_a_longer_limit,
    no_data_continues_after_a_restart_and_excuses_downtime,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
