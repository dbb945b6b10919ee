#!/usr/bin/env python3
"""test_late_rows.py: rules report excursions in late rows, but none in an import.

Usage: test_late_rows.py BUILD [CASE...]. Prints TAP.
"""

import json
import random
import re
import sys
import tempfile
import threading
from contextlib import contextmanager
from datetime import datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from harness import NOON, run_program, stamp
from tap import run
from test_rule_timing import Site
from uplink_devices import UPLINKS, simulate

WET = "wet: k:v = 1"
WARM = "warm: k:v > 5 for 10m"
DAY = 1440  # minutes


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if (post := json.loads(body))["stream"] != "recorder":
            self.server.posts.append(post)
        self.send_response_only(204)
        self.end_headers()


class LateSite(Site):
    """Has a program and a webhook. Times are minutes after NOON."""

    def watch(self, *rules, options=()):
        url = f"http://127.0.0.1:{self.server.server_port}"
        self.begin(*rules, options=("--webhook", url, "--series=* hold=forever",
                                    *options))

    def put(self, minute, values, name="k"):
        self.send(minute, *((f"{name} v={value}", at) for at, value in values))

    def wait(self, minutes):
        for _ in range(round(minutes * 4)):
            self.advance(self.now_s + 15)

    def check(self, webhook, program=None):
        """Each received these events since the last call; by default the same."""
        self.wait(1.5)
        path = self.folder / "events"
        path.touch()
        calls = [line.split(" ", 2) for line in path.read_text().splitlines()]
        path.unlink()
        self.posts, self.server.posts = self.server.posts, []
        found = [[abridge(post["kind"], post["message"]) for post in self.posts],
                 [abridge(kind, text) for kind, _, text in calls]]
        assert found == [webhook, webhook if program is None else program], found

    def alerts(self):
        listed = self.request("GET", "/api/v1/alerts").json()["alerts"]
        return sorted(
            (each["start_ms"] // 60000 - NOON // 60,
             each["end_ms"] and each["end_ms"] // 60000 - NOON // 60,
             each["worst_value"]) for each in listed if each["kind"] == "rule")


def abridge(kind, text):
    """Such as "f10" for a firing since minute 10, and "r" for a present recovery."""
    if found := re.search(r"(?:Since|UTC to) \w+ (.* UTC)", text):
        time = datetime.strptime(f"{stamp(NOON)[:4]} {found[1]} +0000",
                                 "%Y %d %b %H:%M UTC %z")
    elif found := re.search(r"since (\S+Z)", text):
        time = datetime.fromisoformat(found[1])
    else:
        return kind[0]
    return f"{kind[0]}{(time.timestamp() - NOON) / 60:g}"


@contextmanager
def make_site():
    with (tempfile.TemporaryDirectory() as folder,
          HTTPServer(("127.0.0.1", 0), Webhook) as server,
          LateSite(Path(sys.argv[1]).resolve(), folder, NOON, 100) as site):
        server.posts, site.server = [], server
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield site
        finally:
            server.shutdown()


def calm(first, last):
    return [(at, 0) for at in range(first, last + 1)]


def with_values(rows, first, last, value):
    return [(at, value if first <= at <= last else old) for at, old in rows]


# ---- older rows -------------------------------------------------------------


def a_failing_review_is_reported_and_repeated(site):
    def causes():
        listed = site.request("GET", "/api/v1/alerts").json()["alerts"]
        return [each["series"] for each in listed
                if each["kind"] == "unprotected" and not each["end_ms"]]

    site.watch(WET)
    site.refuse_child("--replay-rule")
    site.put(5, [(1, 0), (3, 0), (4, 0), (5, 0), (2, 1)])
    site.wait(14)
    assert causes() == ["rule:wet:late-rows"]
    assert site.log.count("cannot check the late rows") == 6
    (site.directory / "--replay-rule").unlink()
    site.wait(10)
    assert causes() == [] and site.alerts() == [(2, 3, None)]


def rows_sent_again_repeat_no_alert_that_the_journal_lost(site):
    site.watch(WET)
    site.put(3, [(1, 0), (2, 1), (3, 0)])
    site.check(["f2", "r"])
    site.kill()
    (site.state / "alerts/journal").unlink()
    site.watch(WET)
    site.put(6, [(1, 0), (2, 1), (3, 0)])
    site.check([])


def a_repaired_row_reaches_everyone_once(site):
    site.watch(WET)
    site.put(5, [(1, 0), (3, 0), (4, 0), (5, 0), (2, 1)])
    site.check(["f2", "r3"])
    assert "is 0 (lasted 60 s); from late rows" in site.posts[1]["message"], site.posts
    assert site.posts[0]["alert_id"] == site.posts[1]["alert_id"] is not None
    site.kill()
    site.watch(WET)
    site.put(8, [(8, 1)])
    site.put(9, [(9, 0)])
    site.put(10, [(2, 1), (8, 1), (8.5, 1), (7.5, 1)])
    site.check(["f8", "r"])
    assert site.alerts() == [(2, 3, None), (8, 9, None)], site.alerts()


def a_buffered_upload_reaches_no_program_and_ends_no_alert(site):
    site.watch(WARM)
    site.put(1, [(1, 0)])
    site.put(300, [(300, 7)])
    site.put(310, [(310, 7)])
    site.check(["f300"])
    rows = with_values(with_values(calm(2, 299), 20, 28, 9), 100, 130, 8)
    rows = with_values(rows, 110, 110, 12.5)
    site.put(312, rows[:103])  # it ends within the excursion
    site.wait(0.5)
    site.put(313, [*rows[103:], (305, 0)])
    site.check(["f100", "r131", "f300"], [])
    assert "(lasted 31 min, worst value 12.5)" in site.posts[1]["message"], site.posts
    assert site.alerts() == [(100, 131, "12.5"), (300, None, None)], site.alerts()
    site.stop()
    site.watch(WARM)
    site.put(316, rows)
    site.check([])
    assert site.alerts() == [(100, 131, "12.5"), (300, None, None)], site.alerts()


def a_duration_spans_late_and_punctual_rows(site):
    site.watch(WARM)
    site.put(1, [(1, 0)])
    site.put(22, [(20, 9), (22, 0)])
    site.put(23, [(at, 8) for at in range(13, 20)])  # one minute too short
    site.put(24, [(24, 0)])
    site.check([])
    site.put(26, [(11, 8), (12, -127)])
    site.put(27, [(27, 0)])
    site.check(["f11", "r22"])
    site.put(50, [(50, 9), (40, 9)])
    site.check(["f40"])


def a_review_survives_a_crash_and_waits_for_its_rows(site):
    site.watch(WET)
    site.put(200, [(200, 0)])
    site.put(200, [(10, 1), (11, 0)])
    site.kill()
    site.watch(WET, options=("--acknowledge=early", "--sync=3m"))
    site.check(["f10", "r11"], [])
    site.put(203, [(202, 0), (201, 1)])
    site.wait(6)
    site.check(["f201", "r202"])


def a_silence_leaves_only_the_past_alert(site):
    site.watch(WET)
    site.put(5, [(4, 1), (5, 0)])
    site.check(["f4", "r"])
    (alert,) = site.request("GET", "/api/v1/alerts").json()["alerts"]
    site.request("POST", f"/api/v1/alerts/{alert['id']}/silence?for=1h")
    site.put(8, [(1, 1), (2, 0)])
    site.check([])
    assert site.alerts() == [(1, 2, None), (4, 5, None)], site.alerts()


def schedules_and_second_conditions_apply_to_late_rows(site):
    site.watch("idle: k:v = 1 and s:v > 5 for 5m except 12:30-12:40")
    site.put(1, [(-300, 9)], "s")
    site.put(1, [(1, 0)])
    site.put(50, [(50, 0)], "s")
    site.put(100, [(100, 0)], "s")
    site.put(100, [(100, 0)])
    site.put(101, [(20, 1), (60, 0), (70, 1), (90, 0)])
    site.check(["f20", "r30", "f40", "r50"], [])
    assert "its schedule has closed" in site.posts[1]["message"], site.posts
    site.put(104, [(75, 9), (85, 0)], "s")
    site.check(["f75", "r85"])


def late_rows_of_a_table_are_sorted(site):
    def post(*rows):
        text = "time,v\n" + "".join(f"{stamp(NOON + 60 * at)},{v}\n" for at, v in rows)
        answer = site.request("POST", "/api/v1/streams/k/samples", text.encode(),
                              {"Content-Type": "text/csv"})
        assert answer.status < 300, answer.text

    site.watch(WARM, options=("--post", "k"))
    post((0, 0))
    post((-700, 0), (-730, 7), (-720, 8), (-740, 0))  # across midnight
    site.check(["f-730", "r-700"], [])


def every_stored_event_of_a_lossy_uplink_fires(site):
    chance = random.Random(1)
    text = "".join(frame.line() for frame in simulate(3000) if chance.random() > 0.1)
    state = "--state", site.folder / "uplinks"
    log = run_program("qresd", *state, "--stdin", "x", *UPLINKS, "--late-after", "off",
                      "--rule", "hot: x:temp > 20.975", input=text).stderr
    stored = run_program("qres", "query", *state, "--influxql",
                         "SELECT temp FROM x").stdout.splitlines()[1:]
    is_hot = [float(line.split(",")[-1]) > 20.975 for line in stored]
    count = sum(b and not a for a, b in zip([False, *is_hot], is_hot))
    starts = set(re.findall(r"hot is firing: .* since (\S+)", log))
    assert len(starts) == count > 80, (len(starts), count)
    assert "from late rows" in log


# ---- first batches and imports ----------------------------------------------


def a_first_batch_reports_its_excursions_to_people(site):
    site.watch(WARM)
    rows = with_values(with_values(calm(-600, 0), -500, -480, 9), -300, -200, 8)
    rows = with_values(with_values(rows, -150, -121, 7), -20, 0, 6)
    site.put(0, rows[:350])
    site.wait(0.5)  # its final state is sent
    site.put(0.5, rows[350:])
    site.check(["f-300", "r", "f-20", "f-500", "r-479", "f-150", "r-120", "f-20"],
               ["f-300", "r", "f-20"])
    assert len(site.alerts()) == 4, site.alerts()


def an_import_is_silent_in_any_order(site):
    rows = [(at, int(at % 240 == 220 or at == -30)) for at in range(-3 * DAY, 0, 10)]
    shuffled = random.Random(1).sample(rows, len(rows))
    site.watch(WET)
    for number, order in enumerate((rows, rows[::-1], shuffled)):
        site.put(20 * number, [(20 * number, 0)], f"k,d={number}")
        for start in range(0, len(rows), 100):
            site.put(20 * number, order[start : start + 100], f"k,d={number}")
            site.wait(0.5)
            if start == 200:
                site.kill()
                site.watch(WET)
        site.put(20 * number, [(-100, 1), (-99, 0)], f"k,d=short{number}")
        site.check([])
    site.put(60, [(at + 60, value) for at, value in rows], "k,d=new")
    site.check([])
    site.put(80, [(80, 0), (75, 1)], "k,d=0")
    site.check(["f75", "r80"])


def a_buffer_that_fills_a_long_gap_is_no_import(site):
    site.watch(WARM)
    site.put(1, [(1, 0)])
    site.stop()
    site.set_clock(NOON + 60 * 1700)
    site.watch(WARM)
    site.put(1701, [(1701, 0)])
    site.stop()
    site.watch(WARM)
    site.put(1702, with_values(with_values(calm(0, 1700), 20, 50, 9), 1500, 1599, 9))
    site.check(["f1500", "r1600"], [])


def an_upload_into_the_gap_after_an_import_is_reported(site):
    history = [(at, 9 * (at % 600 < 30)) for at in range(-3 * DAY, -1000, 10)]
    upload = with_values(calm(-400, -300), -360, -331, 9)
    live, recent = [(0, 0)], calm(-5, -1)
    # The requests of one device; None is a crash.
    forms = ((history, live, upload), (history, recent, upload),
             (live, history, [(0.1, 0)], upload), (live, history, upload),
             (history, live, None, upload), (history[::-1], live, upload),
             (history, live, calm(-1009, -401) + upload),
             (live, history, with_values(calm(-50, -10), -45, -31, 9)))
    site.watch(WARM)
    for number, form in enumerate(forms):
        now, name = 5 * number + 1, f"k,d={number}"
        for part in form:
            if part is None:
                site.kill()
                site.watch(WARM)
            else:
                site.put(now + 0.1, [(now + at, value) for at, value in part], name)
        start, end = (-360, -330) if form[-1][-1] == upload[-1] else (-45, -30)
        events = [f"f{now + start}", f"r{now + end}"]
        site.check(events, events if start == -45 else [])
        assert (now + start, now + end, "9") in site.alerts(), (number, site.alerts())


def the_alerts_of_a_large_import_hide_no_upload(site):
    site.watch(WET)
    site.put(0, [(at, at // 20 % 2) for at in range(-30 * DAY + 40, -DAY - 20, 20)])
    site.put(1, [(1, 1)])
    site.put(2, [(2, 0)])
    site.put(3, [(-300, 1), (-290, 0)])
    site.check(["f1", "r", "f-300", "r-290"], ["f1", "r"])


def an_import_beside_live_rows_is_silent(site):
    site.watch(WET)
    for name, step in ("k,d=dense", 20), ("k,d=sparse", 300):
        rows = [(at, at // step % 2) for at in range(-3 * DAY, -step, step)]
        for start in range(0, len(rows), len(rows) // 8):
            now = (site.now_s - NOON) / 60 + 1
            site.put(now, [(now, 0), *rows[start:][: len(rows) // 8]], name)
    site.wait(10)
    site.check([])


def without_late_after_old_rows_reach_everyone(site):
    site.watch(WET, options=("--late-after=off",))
    site.put(1, [(1, 0), (-2 * DAY, 1), (-2 * DAY + 5, 0)])
    site.check([f"f{-2 * DAY}", f"r{-2 * DAY + 5}"])


# ---- further news for people ------------------------------------------------


def tell(site):
    """What a target for people has received since the last call."""
    site.until((site.now_s - NOON) / 60 + 2)
    site.wait(1)
    posts, site.server.posts = site.server.posts, []
    return [f"{post['title']} | {post['message']}" for post in posts]


def a_much_worse_value_is_news_only_for_people(site):
    site.watch("warm: k:v > -15", options=("--webhook-group=yes",))
    told = []
    for step, value in enumerate((-21, -14, -10, -5, -4, 20, 70, 200, 500)):
        site.put(20 * step + 1, [(20 * step + 1, value)])
        told += [(value, text.startswith("Much worse")) for text in tell(site)]
    assert told == [(-14, False), (-5, True), (20, True), (70, True)], told
    site.expect(170, "firing")


def late_rows_correct_the_worst_value(site):
    site.watch("warm: k:v > 5", options=("--webhook-group=yes",))
    site.put(1, [(0, 2), (1, 6)])
    site.put(30, [(30, 2)])
    assert len(tell(site)) == 2
    for count in (1, 0):
        site.put(40 - 5 * count, [(10, 25), (20, 24)])
        told = tell(site)
        assert [text.split(" |")[0] for text in told] == [
            "Correction: k v reached 25"] * count, told
    site.put(90, [(90, 6), (95, 6)])
    site.put(96, [(92, 30)])
    assert "(worst value 30)" in tell(site)[-1]
    site.kill()
    site.watch("warm: k:v > 5")
    assert site.alerts() == [(1, 30, "25"), (90, None, None)], site.alerts()
    site.expect(100, "firing", "recovered", "firing")


def data_that_returns_warm_is_no_good_news(site):
    site.watch("lost: k:v no data for 1h", "warm: k:v > 5")
    for minute, value, title in ((70, 8, "Still firing"), (140, 0, "Recovered")):
        site.put(minute - 69, [(minute - 69, 7)])
        site.put(minute, [(minute, value)])
        (text,) = (text for text in tell(site) if "sending data again" in text)
        assert text.startswith(title), text
        assert ("still above 5: 8" in text) == (value == 8), text


def values_are_rounded_only_for_people(site):
    site.watch("warm: k:v > 5")
    site.put(1, enumerate(("1020.5399999999998", "-0.0", "5.00000001234"), -1))
    told = "".join(tell(site))
    assert re.findall(r"(?:: |is |value )(-?\d[\d.]*)", told) == [
        "1020.54", "0", "0", "1020.54", "5.00000001"], told
    site.expect(5, "(value 1020.5399999999998)", "is -0", "5.00000001234")


CASES = (
    a_failing_review_is_reported_and_repeated,
    rows_sent_again_repeat_no_alert_that_the_journal_lost,
    a_repaired_row_reaches_everyone_once,
    a_buffered_upload_reaches_no_program_and_ends_no_alert,
    a_duration_spans_late_and_punctual_rows,
    a_review_survives_a_crash_and_waits_for_its_rows,
    a_silence_leaves_only_the_past_alert,
    schedules_and_second_conditions_apply_to_late_rows,
    late_rows_of_a_table_are_sorted,
    every_stored_event_of_a_lossy_uplink_fires,
    a_first_batch_reports_its_excursions_to_people,
    an_import_is_silent_in_any_order,
    a_buffer_that_fills_a_long_gap_is_no_import,
    an_upload_into_the_gap_after_an_import_is_reported,
    the_alerts_of_a_large_import_hide_no_upload,
    an_import_beside_live_rows_is_silent,
    without_late_after_old_rows_reach_everyone,
    a_much_worse_value_is_news_only_for_people,
    late_rows_correct_the_worst_value,
    data_that_returns_warm_is_no_good_news,
    values_are_rounded_only_for_people,
)

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
