#!/usr/bin/env python3
"""test_incident_truth.py: automatic alerts follow their readings, and those of peers.

Usage: test_incident_truth.py BUILD [CASE...]. Prints TAP.
"""

import math
import random
import re
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager

from harness import BUILD, DAY_S, NAMES, NOON, stamp
from stepped_recorder import SteppedRecorder
from tap import run, temporary_directory
from test_failing_targets import HOUR, Web

STEP_S = 900
REPEAT = "--notify-repeat", "2h"


class Shop(SteppedRecorder):
    """Its freezers are near -22 degrees, and send a row every quarter of an hour."""

    def open(self, *words, count=1, is_table=False):
        self.hook, self.phone, self.draw = Web(), Web(), random.Random(1)
        self.count, self.is_table = count, is_table
        self.words = (*self.hook.options, "--ntfy", f"http://{self.phone.place}/t",
                      *("--post", "k") * is_table, *words)
        self.start(*self.words)
        self.send(range(NOON - 14 * DAY_S, NOON + 1, STEP_S), lambda: ())
        self.feed(1)
        assert not self.hook.accepted, self.hook.accepted

    def send(self, times, find_offsets):
        text = ",".join(["time", *(f"f{i}" for i in range(self.count))]) + "\n"
        text *= self.is_table
        for time_s in times:
            offsets = dict(enumerate(find_offsets()))
            self.values = [
                round(-22 + 0.7 * math.sin(time_s / 5000 + i) + offsets.get(i, 0)
                      + self.draw.gauss(0, 0.2), 1) for i in range(self.count)]
            if self.is_table:
                text += ",".join([stamp(time_s), *map(str, self.values)]) + "\n"
            else:
                text += "".join(f"k,d=f{i} temp={value} {time_s}000000000\n"
                                for i, value in enumerate(self.values))
        if self.is_table:
            self.post("/api/v1/streams/k/samples", text)
        else:
            self.write(text)

    def post(self, path, text=""):
        with ThreadPoolExecutor(1) as pool:
            reply = pool.submit(self.request, "POST", path, text.encode(),
                                headers={"Content-Type": "text/csv"})
            while not wait([reply], 0.01).done:
                self.run_next_timer()
        assert reply.result().status < 300, reply.result().body

    def feed(self, hours, *offsets, step_s=STEP_S):
        """An offset can be a function of the hours. Returns the new notifications."""
        first = len(self.hook.accepted)
        for row in range(1, round(hours * HOUR / step_s) + 1):
            self.advance(self.now_s + step_s)
            now_s, age = round(self.now_s), row * step_s / HOUR
            self.send(range(now_s - step_s + STEP_S, now_s + 1, STEP_S),
                      lambda age=age: [x(age) if callable(x) else x for x in offsets])
        self.advance(self.now_s + 1)
        self.advance(self.now_s + 1)
        return self.hook.accepted[first:]

    def hold(self, value, hours):
        first = len(self.hook.accepted)
        for _ in range(hours * HOUR // STEP_S):
            self.advance(self.now_s + STEP_S)
            self.write(f"k,d=f0 temp={value} {round(self.now_s)}000000000\n")
        return self.hook.accepted[first:]

    def active(self):
        found = self.request("GET", "/api/v1/alerts").json()["incidents"]
        return [each for each in found if each["end_ms"] is None]

    def acknowledge(self):
        (incident,) = self.active()
        self.post(f"/api/v1/alerts/{incident['id']}/acknowledge")


@contextmanager
def make_shop():
    with temporary_directory() as folder, Shop(BUILD, folder, NOON, 12) as shop:
        yield shop


def first_number(notification):
    return float(re.search(r" (-?\d[\d.]*)", notification["message"])[1])


def list_news(notifications):
    return [(each["kind"], round(first_number(each))) for each in notifications
            if each["repeat"] == 0 and each["kind"] != "interrupted"]


def a_thaw_is_repeated_until_it_ends(shop):
    shop.open(*REPEAT, count=4)
    sent = shop.feed(24, lambda hours: min(2 * hours, 26))
    assert 2 <= len(list_news(sent)) <= 4 and first_number(sent[-1]) > 2, sent
    for stop in shop.stop, shop.kill:
        stop()
        shop.start(*shop.words)
        sent = shop.feed(4 * 24, 26, step_s=2 * HOUR)
        assert len(sent) >= 40 and not list_news(sent), sent
        assert all(2 < first_number(each) < 6 for each in sent), sent
    assert len({each["alert_id"] for each in sent}) == len(shop.active()) == 1
    sent = shop.feed(5 * 24, step_s=2 * HOUR)
    assert sent[-1]["kind"] == "resolved" and len(list_news(sent)) == 1, sent
    assert first_number(sent[0]) < -20 or first_number(sent[1]) < -20, sent
    assert re.search(r"lasted 21\d h \d+ min, worst value 5\.", sent[-1]["message"])
    assert not shop.active()


def a_slow_thaw_stays_active_without_the_hourly_check(shop):
    shop.open("--watch-days", "0")
    sent = shop.feed(72, lambda hours: 1.5 + hours / 5)
    assert {each["kind"] for each in sent} == {"incident"}, sent
    assert first_number(sent[-1]) > -16 and len(shop.active()) == 1, sent


def a_blip_hides_no_large_fault(shop):
    shop.open()
    assert len(shop.feed(1.25, lambda hours: 5 * (hours < 0.3))) == 1
    shop.acknowledge()
    ((kind, value),) = list_news(shop.feed(6, 20))
    assert kind == "incident" and -4 <= value <= 0
    assert [each["acknowledged_ms"] for each in shop.active()] == [None]


def a_blip_hides_no_large_fault_of_a_new_device(shop):
    shop.open("--anomaly-peers", "temp", count=2)
    shop.count = 3
    shop.feed(6)
    sent = shop.feed(1, 0, 0, lambda hours: 4 * (hours < 0.3))
    sent += shop.feed(2, 0, 0, 16)
    assert [kind for kind, _ in list_news(sent)] == ["incident"] * 2, sent
    assert first_number(sent[-1]) > -8


def a_blip_hides_no_fault_of_another_column(shop):
    shop.open(*REPEAT, count=3, is_table=True)
    shop.feed(0.5, lambda hours: 30 * (hours < 0.3))
    sent = shop.feed(24, 0, 20)
    assert all("f1" in each["title"] for each in sent) and len(sent) > 8, sent
    assert len(list_news(sent)) == 1 and -4 < first_number(sent[-1]) < 0, sent


def a_spike_is_one_message(shop):
    shop.open()
    assert len(shop.feed(12, lambda hours: 9 * (hours < 0.3))) == 1
    assert not shop.active()


def an_error_code_is_no_recovery(shop):
    shop.open()
    shop.feed(2, 17)
    shop.hold(-127, 48)
    assert shop.hook.kinds() == ["incident"] * 2, shop.hook.accepted
    assert first_number(shop.hook.accepted[-1]) == -127
    (listed,) = shop.active()
    assert listed["worst"] == -127 and -5 < listed["other_worst"] < -3, listed
    assert listed["worst_column"] in listed["columns"], listed
    assert "resolved" not in [each["kind"] for each in shop.feed(12, 17)]
    last = shop.feed(4 * 24, step_s=HOUR)[-1]
    assert re.search(r"worst value -127, and on the other side -[34]", last["message"])


def an_acknowledged_level_ends_without_good_news(shop):
    shop.open(*REPEAT, "--watch-days", "0")
    shop.feed(3, 10)
    shop.acknowledge()
    assert not shop.feed(6 * 24, 10, step_s=HOUR) and shop.active()
    (end,) = shop.feed(2 * 24, 10, step_s=HOUR)
    assert end["title"].startswith("Alert ended") and not shop.active(), end
    assert re.search(r"without a recovery, last value -1[0-3]", end["message"]), end
    assert shop.phone.accepted[-1]["tags"] == ["warning"]


def an_exempt_series_ends_without_good_news(shop):
    shop.open()
    shop.feed(3, 10)
    shop.stop()
    shop.start(*shop.words, "--series", "k alerts=off")
    (end,) = shop.feed(1, 10)
    assert end["title"].startswith("Alert ended") and not shop.active(), end


def a_fault_after_an_ended_incident_is_a_new_one(shop):
    shop.open(*REPEAT)
    (spike,) = shop.feed(0.25, 9)
    shop.hold(-22, 6)
    assert not shop.active()
    first, *reminders = shop.hold(-22, 42)
    assert "still" in shop.active()[0]["kinds"]
    assert first["repeat"] == 0 and first["alert_id"] != spike["alert_id"], first
    assert len(reminders) >= 3 and all(each["repeat"] for each in reminders), reminders


def a_moved_sensor_hides_no_later_fault(shop):
    shop.open("--watch-days", "0")
    shop.feed(5 * 24, 30, step_s=HOUR)
    assert [kind for kind, _ in list_news(shop.feed(2, 22))] == ["incident"]
    assert not shop.feed(24, 30, step_s=HOUR) and len(shop.active()) == 1


def calm_peers_hide_no_small_fault(shop):
    shop.open("--watch-days", "0", count=9)
    shop.write("".join(f"k,d=idle{i} temp=-22\n" for i in range(9)))
    assert [each["series"] for each in shop.feed(3, 2)
            if "idle" not in each["series"]] == ["{d=f0}"]


def peers_with_such_bursts_excuse_one(shop):
    def list_devices(count):
        draw, lines = random.Random(2), []
        for row in range(1000):
            values = [draw.uniform(4, 8) + 90 * (i > 0) * draw.random() ** 30
                      for i in range(3)]
            values[0] += 60 * (row == 999)
            time_s = NOON + 600 * (row - 999)
            lines += [f"air{count},d={i} dust={x:.2f} {time_s}000000000"
                      for i, x in enumerate(values[:count])]
        shop.write("\n".join(lines))
        found = shop.request("GET", "/api/v1/alerts").json()["incidents"]
        return [each["device"] for each in found if each["stream"] == f"air{count}"]

    shop.start()
    assert "{d=0}" in list_devices(1) and "{d=0}" not in list_devices(3)


CASES = [
    a_thaw_is_repeated_until_it_ends,
    a_slow_thaw_stays_active_without_the_hourly_check,
    a_blip_hides_no_large_fault,
    a_blip_hides_no_large_fault_of_a_new_device,
    a_blip_hides_no_fault_of_another_column,
    a_spike_is_one_message,
    an_error_code_is_no_recovery,
    an_acknowledged_level_ends_without_good_news,
    an_exempt_series_ends_without_good_news,
    a_fault_after_an_ended_incident_is_a_new_one,
    a_moved_sensor_hides_no_later_fault,
    calm_peers_hide_no_small_fault,
    peers_with_such_bursts_excuse_one,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_shop))
