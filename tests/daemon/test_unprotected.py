#!/usr/bin/env python3
"""test_unprotected.py: the recorder tells when it is not watching the site.

Usage: test_unprotected.py BUILD [CASE...]. Prints TAP.
"""

import json
import mmap
import re
import shutil
import signal
import socket
import struct
import sys
import tempfile
import threading
import time
from contextlib import contextmanager
from pathlib import Path

from harness import BUILD, NAMES, NOON, free_ports
from mqtt_peers import Broker
from mqtt_recorder import MOSQUITTO, expect
from notification_peers import Webhook
from preload_library import named_library
from recorder_fixture import Recorder, wait_until
from stepped_recorder import SteppedRecorder
from tap import run
from uplink_devices import UPLINKS, lines, simulate

sys.path.append(str(Path(__file__).resolve().parents[2] / "spec/reference"))
from store import crc32c

MINUTE, HOUR, DAY = 60, 3600, 86400
WET = "wet: *:leak = true"


class Site(SteppedRecorder):
    """Its webhook receives every event."""

    def __init__(self, folder):
        super().__init__(BUILD, folder, NOON)
        self.hook, self.taken = Webhook(), 0
        self.refuse_child("--tend")

    def configure(self, *rules, extra=""):
        (self.folder / "q.ini").write_text(
            f"webhook = {self.hook.url}\n{extra}\n"
            + "".join(f"rule = {rule}\n" for rule in rules))

    def begin(self, *rules, extra="", **options):
        self.configure(*rules, extra=extra)
        self.start("--config", "q.ini", **options)

    def restart(self, pause_s=0, crash=False):
        self.kill() if crash else self.stop()
        self.set_clock(self.now_s + pause_s)
        self.start("--config", "q.ini")
        self.run(3, step_s=1)

    def run(self, seconds, rows="", step_s=300):
        for _ in range(max(seconds // step_s, 1)):
            self.advance(self.now_s + min(step_s, seconds))
            if rows:
                self.write(rows)

    def send(self, rows, path="/write"):
        """For rows that may be refused. Returns the status."""
        with socket.create_connection(("127.0.0.1", self.port)) as peer:
            head = (f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: "
                    f"text/plain\r\nContent-Length: {len(rows)}\r\n\r\n")
            request = (head + rows).encode()
            sender = threading.Thread(target=peer.sendall, args=[request])
            sender.start()
            peer.settimeout(0.02)
            while True:
                assert self.run_next_timer(), self.log
                try:
                    answer = peer.recv(4096)
                except TimeoutError:
                    continue
                sender.join()
                return int(answer.split()[1])

    def get(self, path):
        answer = self.request("GET", path)
        expect(answer.status, 200)
        return answer.json()

    def news(self, stream="recorder"):
        """The posts since the last call, once the queue is empty."""
        def is_delivered():
            self.advance(self.now_s + 1)
            return not self.status()["notifications"]["targets"][0]["queued"]

        wait_until(is_delivered, lambda: self.log)
        posts, self.taken = self.hook.posts[self.taken:], len(self.hook.posts)
        return [each for each in posts if stream in (None, each["stream"])]

    def told(self):
        return sorted((each["kind"], each["series"]) for each in self.news())

    def gaps(self):
        """The start and the length of each listed gap, in seconds."""
        return sorted(
            (each["start_ms"] // 1000, (each["end_ms"] - each["start_ms"]) // 1000)
            for each in self.get("/api/v1/alerts")["alerts"] if each["series"] == "gap")

    def step_clock(self, seconds):
        """As NTP does: timers do not notice it."""
        self.clock_us[1] += int(seconds * 10**6)

    def edit_note(self, **fields):
        path = self.state / "run/.alive-0"
        text = path.read_text()[:-9]
        for name, value in fields.items():
            text = re.sub(rf"(?m)^{name}\t.*", f"{name}\t{value}", text)
        text = text.rstrip(" \n") + "\n"
        text += " " * (502 - len(text)) + "\n"
        path.write_text(f"{text}{crc32c(text.encode()):08x}\n")

    def cut_power(self, seconds, clock_error_s):
        self.kill()
        self.edit_note(boot=1)
        self.set_clock(self.now_s + seconds)
        self.step_clock(clock_error_s)
        self.start("--config", "q.ini")


@contextmanager
def make_site():
    with tempfile.TemporaryDirectory() as folder, Site(folder) as site:
        yield site
        site.hook.shutdown()


def expect_gap(site, start_s, length_s, within_s=MINUTE):
    site.run(20)
    (post,) = site.news()
    expect((post["kind"], post["series"]), ("interrupted", "gap"))
    assert "uncertain times" in post["message"], post
    found_s, found_length_s = site.gaps()[-1]
    assert 0 <= int(start_s) - found_s <= within_s, (start_s, found_s)
    assert abs(found_s + found_length_s - start_s - length_s) <= 2, site.gaps()
    return post


# ---- gaps -------------------------------------------------------------------


def a_crash_is_reported_once_with_its_start_and_length(site):
    site.begin()
    site.run(10 * MINUTE, "k t=1", step_s=20)
    start_s = site.now_s
    site.restart(9 * HOUR, crash=True)
    assert re.search(r"for 9 h [01] min", expect_gap(site, start_s, 9 * HOUR)["text"])
    site.restart()
    site.run(10 * MINUTE, "k t=1", step_s=20)
    start_s = site.now_s
    site.restart(4 * MINUTE, crash=True)
    expect_gap(site, start_s, 4 * MINUTE)
    expect(len(site.gaps()), 2)


def brief_stops_and_copies_are_no_gaps(site):
    site.begin()
    site.run(2 * MINUTE, "k t=1", step_s=20)
    site.restart(MINUTE, crash=True)
    site.run(HOUR + 4 * MINUTE, step_s=MINUTE)
    site.restart(MINUTE, crash=True)
    site.restart(9 * MINUTE)
    site.kill()
    site.state.rename(site.folder / "original")
    shutil.copytree(site.folder / "original", site.state,
                    ignore=shutil.ignore_patterns("[0-9]*", ".rows-*", ".early-*"))
    site.set_clock(site.now_s + DAY)
    site.start("--config", "q.ini")
    expect((site.told(), site.gaps()), ([], []))


def a_long_stop_is_reported_to_people(site):
    program = site.folder / "program"
    program.write_text('#!/bin/sh\necho "$1" >> "$0.calls"\n')
    program.chmod(0o755)
    site.begin(extra=f"exec = {program}")
    site.stop()
    start_s = site.now_s
    site.set_clock(start_s + 2 * DAY)
    site.start("--config", "q.ini")
    expect(expect_gap(site, start_s, 2 * DAY)["title"], "Recording was stopped")
    # A UPS shuts down a machine whose clock then resumes where it was saved.
    site.stop()
    start_s = site.now_s
    site.edit_note(boot=1)
    site.set_clock(site.now_s + 9 * HOUR)
    site.step_clock(-9 * HOUR)
    site.start("--config", "q.ini")
    site.run(3 * MINUTE, step_s=MINUTE)
    expect(site.told(), [])
    site.step_clock(9 * HOUR)
    site.run(2, step_s=1)
    assert "machine was shut down" in expect_gap(site, start_s, 9 * HOUR)["text"]
    assert not program.with_suffix(".calls").exists()


def an_idle_recorder_rarely_writes(site):
    site.begin()
    site.run(2 * MINUTE, step_s=20)
    notes = set()
    for _ in range(60):
        site.run(30)
        notes.add((site.state / "run/.alive-0").read_text())
    assert len(notes) <= 7, len(notes)
    start_s = site.now_s
    site.restart(HOUR, crash=True)
    expect_gap(site, start_s, HOUR, within_s=5 * MINUTE)


def a_gap_waits_for_the_clock_to_be_set(site):
    site.begin()
    # The clock starts in 1970, or where it was saved before the power cut.
    for error_s in (HOUR - NOON, -9 * HOUR - 1800, -9 * HOUR):
        site.run(10 * MINUTE, "k t=1", step_s=MINUTE)
        start_s = site.now_s
        site.cut_power(9 * HOUR, error_s)
        site.run(MINUTE)
        site.restart()
        site.run(3 * MINUTE, step_s=MINUTE)
        expect(site.told(), [])
        site.step_clock(-error_s)
        site.run(2, step_s=1)
        assert "lost power" in expect_gap(site, start_s, 9 * HOUR)["text"]
    site.cut_power(HOUR, -DAY)
    site.run(HOUR)
    (post,) = site.news()
    assert "for an unknown time" in post["text"], post


def a_crash_loop_sends_few_messages(site):
    site.begin()
    site.run(5 * MINUTE, "k t=1", step_s=20)
    for _ in range(12):
        site.restart(20, crash=True)
        site.advance(site.now_s + 1)
    assert "times in a row" in site.news()[0]["text"]
    for _ in range(5):
        site.restart(5 * MINUTE, crash=True)
        site.run(5 * MINUTE, "k t=1", step_s=MINUTE)
    expect(site.told(), [])
    site.run(30 * MINUTE)
    expect(site.told(), [("interrupted", "gap")])
    assert site.gaps()[-1][1] > 40 * MINUTE, site.gaps()


def a_suspend_is_a_gap(site):
    site.begin()
    site.run(MINUTE, step_s=20)
    start_s = site.now_s
    with (site.directory / "clock").open("r+b") as file:
        file.truncate(24)
        with mmap.mmap(file.fileno(), 24) as clocks:
            clocks[8:] = struct.pack("qq", 2 * HOUR * 10**6, 2 * HOUR * 10**6)
    site.run(1)
    (post,) = site.news()
    assert "for 2 h" in post["text"] and "suspended" in post["text"], post
    assert abs(site.gaps()[0][0] - start_s) < MINUTE, site.gaps()


def recorders_of_one_directory_have_their_own_gaps(site):
    site.begin()
    site.run(MINUTE)
    start_s = site.now_s
    site.kill()
    site.set_clock(start_s + HOUR)
    with Recorder(BUILD, site.folder) as other:
        for _ in range(2):
            other.start("--post", "x", "--http", "0")
            other.wait_for_http()
            other.stop()
            assert "interrupted" not in other.log, other.log
        for at_s in (NOON, NOON + DAY):
            other.start("--stdin", "y", QRES_CLOCK=f"0,{at_s},1")
            other.wait_for_log("recording to")
            other.kill()
            assert "interrupted" not in other.log, other.log
    site.start("--config", "q.ini")
    expect_gap(site, start_s, HOUR)


def a_damaged_note_does_no_harm(site):
    site.begin()
    for fields in ({"seen": 10**15, "due": 1}, {"seen": -1}, {"crashes": 10**15},
                   {"held": 1, "until": 1, "from": 10**15, "resumed_ms": 10**15}):
        site.kill()
        site.edit_note(**fields)
        site.start("--config", "q.ini")
        site.run(20 * MINUTE, "k t=1")
    site.news()
    site.kill()
    (site.state / "run/.alive-0").write_bytes(b"\xff" * 5000)
    site.start("--config", "q.ini")
    site.run(5 * MINUTE)
    start_s = site.now_s
    site.restart(HOUR, crash=True)
    expect_gap(site, start_s, HOUR)


# ---- rules ------------------------------------------------------------------


def rules_that_cannot_fire_are_reported_once(site):
    rules = ["field: k:temperature > -15", "tag: k:temp{d=x} > -15",
             "text: c:temp > -15", "good: k:temp > -15", "leak: cellar:leak = true",
             "and: k:temp > -15 and k:defrst = 0"]
    rows = 'k,d=a temp=-20\nc temp="-5,5"'
    site.begin(*rules)
    site.run(30 * MINUTE, rows)
    expect(site.told(), [])
    site.run(HOUR, rows)
    texts = {each["series"]: each["text"] for each in site.news()}
    expect(sorted(texts), ["rule:and", "rule:field", "rule:tag", "rule:text"])
    assert "check the field name" in texts["rule:field"], texts
    assert '"-5,5"' in texts["rule:text"], texts
    site.run(5 * HOUR, rows, step_s=1800)
    expect(site.told(), [("unprotected", "rule:leak")])
    expect(site.get("/health")["unprotected"], ["rule"])
    for crash in (False, True):
        site.restart(crash=crash)
        site.run(7 * HOUR, rows, step_s=1800)
        expect(site.told(), [])
    site.write("cellar leak=false")
    site.run(20)
    expect(site.told(), [("protected", "rule:leak")])
    site.configure("field: k:temp > -15", *rules[2:])
    site.restart()
    site.run(7 * HOUR, rows, step_s=1800)
    expect(site.told(), [("protected", "rule:field"), ("protected", "rule:tag")])


def rename_numbered_columns(site, is_running):
    """Continues a file whose header row release 0.3 took for a row."""
    frozen = json.loads((Path(__file__).parent / "state_0_3.json").read_text())
    for name, text in frozen["followed"].items():
        if "digit_name" in name:
            (site.state / name).parent.mkdir(parents=True, exist_ok=True)
            (site.state / name).write_bytes(text.encode())
    site.set_clock(NOON + 6 * DAY - 8 * HOUR)  # an hour after the stored rows
    header, path = "time,pm25,10m_wind\n", site.folder / "air.csv"
    path.write_text(header + "".join(
        f"2026-01-02T03:04:0{i}Z,{i + 1},2.5\n" for i in range(3)))

    def append_rows(count, head=""):
        for i in range(count):
            now = time.strftime("%FT%TZ", time.gmtime(site.now_s))
            with path.open("a") as file:
                file.write(f"{head if i == 0 else ''}{now},{i % 7},2.5\n")
            site.run(5 * MINUTE)
            site.run(2, step_s=1)

    site.configure("dust: digit_name:c2 > 50")
    with (site.folder / "q.ini").open("a") as file:
        file.write("[stream digit_name]\nfollow = air.csv\n")
    site.start("--config", "q.ini")
    if is_running:
        append_rows(16)
        expect(site.news(None), [])
    append_rows(8, header)
    (post,) = site.news(None)
    expect((post["kind"], post["series"]), ("missing", "c2"))
    assert "Rule: dust" in post["text"], post


def a_rule_on_a_renamed_column_is_reported(site):
    """Its stored values match, and it has no known pace."""
    rename_numbered_columns(site, is_running=False)


def a_working_rule_that_loses_its_column_is_reported(site):
    rename_numbered_columns(site, is_running=True)


def a_stream_that_alternates_between_tables_raises_nothing(site):
    """Single rows never do, nor do blocks whose return is known from stored rows."""
    path = site.folder / "box.csv"
    path.touch()

    def append_table(column, count):
        now = time.strftime("%FT%TZ", time.gmtime(site.now_s))
        with path.open("a") as file:
            file.write(f"time,{column}\n" + f"{now},0\n" * count)
        site.run(2, step_s=1)

    def alternate(pause_s):
        append_table("door", 1)
        append_table("battery", 4)
        for _ in range(4):
            append_table("temp", 3)
            site.run(pause_s)

    site.configure("door: box:door = 1", "battery: box:battery > 5")
    with (site.folder / "q.ini").open("a") as file:
        file.write("[stream box]\nfollow = box.csv\n")
    site.start("--config", "q.ini")
    alternate(MINUTE)
    alternate(5 * MINUTE)
    site.stop()
    site.start("--config", "q.ini")
    alternate(5 * MINUTE)
    alternate(5 * MINUTE)
    expect([post for post in site.news(None) if post["kind"] == "missing"], [])


def the_first_target_learns_of_earlier_problems(site):
    (site.folder / "q.ini").write_text("rule = typo: k:tmp > 5\n")
    site.start("--config", "q.ini")
    site.run(2 * HOUR, "k temp=1", step_s=1800)
    site.configure("typo: k:tmp > 5")
    for expected in ([("unprotected", "rule:typo")], []):
        site.restart()
        expect(site.told(), expected)


def an_added_target_learns_of_active_problems(site):
    added = Webhook()
    site.begin("typo: k:tmp > 5", "mended: k:tpm > 5")
    site.run(2 * HOUR, "k temp=1", step_s=1800)
    expect(len(site.told()), 2)
    site.configure("typo: k:tmp > 5", "mended: k:temp > 5",
                   extra=f"webhook = {added.url}")
    for expected in ([("protected", "rule:mended")], []):
        site.restart()
        expect(site.told(), expected)
        expect([each["series"] for each in added.posts if not each["is_end"]],
               ["rule:typo"])


def text_of_one_series_among_numbers_is_reported(site):
    rows = 'k,d=a temp=-20,state="ok"\nk,d=b temp="-5,5"'
    site.begin("warm: k:temp > -15", "any: k:*{d=a} > 100")
    site.run(2 * HOUR, rows)
    (post,) = site.news()
    assert 'k:temp{d=b} sends text such as "-5,5"' in post["text"], post
    site.restart()
    site.run(3 * HOUR, "k,d=a temp=-20")
    site.run(3 * HOUR, rows)
    expect(site.told(), [])
    site.write("k,d=b temp=-20")
    site.run(20)
    expect(site.told(), [("protected", post["series"])])


def a_state_that_changes_its_type_is_reported(site):
    site.begin("door: k:door = true")
    site.write("k door=false")
    site.run(70 * MINUTE, 'k door="OPEN"')
    (post,) = site.news()
    assert 'cannot fire: k:door sends "OPEN"' in post["text"], post
    site.restart()
    site.run(70 * MINUTE, 'k door="CLOSED"')
    expect(site.told(), [])
    site.write("k door=false")
    site.run(20)
    expect(site.told(), [("protected", post["series"])])


def a_recorder_that_is_locked_out_of_its_rules_tells_once(site):
    site.begin(WET)
    hook = Webhook()
    base = f"webhook = {hook.url}\nhttp = 0\n[stream x]\npost = yes\n"
    with Recorder(BUILD, site.folder) as other:
        config = site.folder / "other.ini"
        (port,) = free_ports(1)
        config.write_text(f"rule = a: x:t > 1\nmqtt = mqtt://127.0.0.1:{port}\n"
                          f"mqtt-events = alerts\n{base}")
        for _ in range(2):
            expect(other.start("--config", config).finish(), 3)
        assert "another recorder with rules" in hook.wait(1)["text"]
        config.write_text(base)
        other.start("--config", config)
        expect(hook.wait(2)["kind"], "protected")
        config.write_text(f"rule = a: x:t > 1\n{base}")
        other.process.send_signal(signal.SIGHUP)
        expect(hook.wait(3)["series"], "reload")
        other.stop()
    expect(len(hook.posts), 3)


# ---- reloads and the disk ---------------------------------------------------


def a_refused_reload_lasts_until_one_succeeds(site):
    hook, config = Webhook(), site.folder / "q.ini"
    base = f"influx = yes\nhttp = 0\nwebhook = {hook.url}\n"

    def reload(line):
        start = len(recorder.log)
        config.write_text(f"{base}{line}\n")
        recorder.process.send_signal(signal.SIGHUP)
        recorder.wait_for_log("stays in effect|recording to", start)

    config.write_text(base)
    with Recorder(BUILD, site.folder) as recorder:
        recorder.start("--config", config)
        recorder.wait_for_http()
        reload("rule = warm: k:t > -15 for 15 min")
        assert "15 min" in hook.wait(1)["text"], hook.posts
        for line in ("https://example.org/secret", "notify = https://a.org/secret"):
            reload(line)
            (problem,) = recorder.request("GET", "/api/status").json()["unprotected"]
            assert problem["cause"] == "reload" and "secret" not in problem["text"]
        assert 'qres_unprotected{cause="reload"} 1' in recorder.request(
            "GET", "/metrics").text
        reload("rule = warm: k:t > -15 for 15m")
        hook.wait(2)
        expect(recorder.status()["unprotected"], [])
        recorder.stop()
    expect([each["kind"] for each in hook.posts], ["unprotected", "protected"])


def a_nearly_full_disk_is_reported_with_hysteresis(site):
    quota = site.folder / "quota"

    def set_size(megabytes):
        with quota.open("w") as file:
            file.truncate(megabytes * 10**6)
        site.run(3 * MINUTE, "k t=1", step_s=MINUTE)
        return site.told()

    site.environment = {
        **site.environment, "QUOTA_FILE": str(quota), "QUOTA_ROOT": str(site.state),
        "LD_PRELOAD": f"{site.environment['LD_PRELOAD']} {named_library('disk_quota')}"}
    site.begin()
    expect(set_size(90), [])  # over 90 % of the disk is in use
    expect(set_size(50), [("unprotected", "disk")])
    site.restart()
    for megabytes in (90, 50, 90):
        expect(set_size(megabytes), [])
    expect(set_size(200), [("protected", "disk")])


# ---- limits -----------------------------------------------------------------


def junk(count, leak, form="app,request=r{}"):
    return "".join(f"{form.format(i)} leak={leak}\n" for i in range(count))


def fired(posts):
    return [each["stream"] + each["series"] for each in posts
            if each["kind"] == "firing" and "request" not in each["series"]]


def count_series(site):
    return site.get("/api/v1/alerts")["rules"][0]["series"]


def rules_see_rows_beyond_max_series(site):
    site.begin(WET, extra="max-series = 20")
    site.write("cellar,d=known leak=false")
    site.restart()
    expect(site.send(junk(2000, "false")), 400)
    expect(site.told(), [("unprotected", "limit:max-series")])
    expect(site.get("/health"),
           {"status": "ok", "name": "qres", "unprotected": ["limit:max-series"]})
    expect(count_series(site), 21)
    site.send(junk(500, "true", "cellar,request=r{}"))
    expect(site.send("cellar,d=known leak=true\ncellar,d=new leak=true"), 400)
    site.run(20)
    posts = site.news(None)
    expect(sorted(fired(posts)), ["cellarleak{d=known}", "cellarleak{d=new}"])
    assert "rule:wet" in (each["series"] for each in posts)
    expect(count_series(site), 21 + 32 + 1)
    site.send("cellar,d=new leak=false")
    expect([each["kind"] for each in site.news("cellar")], ["recovered"])
    site.run(HOUR)
    expect(site.told(), [])
    site.configure(WET)
    site.restart()
    site.run(20 * MINUTE, "cellar,d=new leak=false")
    expect(site.told(), [("protected", "limit:max-series"), ("protected", "rule:wet")])


def rules_see_rows_beyond_max_streams(site):
    site.begin("wet: cellar:leak = true", "all: *:leak = true", extra="max-streams = 2")
    expect(site.send(junk(500, "false", "m{}"), "/write?db=home"), 400)
    expect(site.send("cellar leak=true", "/write?db=home"), 400)
    posts = site.news(None)
    expect(fired(posts), ["cellarleak"] * 2)
    expect([each["series"] for each in posts if each["kind"] == "unprotected"],
           ["limit:max-streams"])


def a_followed_file_reports_its_unchecked_series(site):
    log = site.folder / "log"
    log.touch()
    site.begin(extra="max-series = 1\n[stream f]\nfollow = log\nkey = d")
    for minute in range(3):
        with log.open("a") as file:
            file.write(f'{{"d":"a{minute}","t":1}}\n{{"d":"b","t":1}}\n')
        site.run(MINUTE, step_s=2)
    expect(site.told(), [("unprotected", "limit:max-series")])


def a_returning_limit_takes_longer_to_end(site):
    site.begin(extra="max-body = 1K")
    for minutes in (15, 60):
        expect(site.send("k t=1\n" * 500), 413)
        site.run((minutes - 5) * MINUTE)
        expect(site.told(), [("unprotected", "limit:max-body")])
        site.run(10 * MINUTE)
        expect(site.told(), [("protected", "limit:max-body")])


def other_inputs_report_their_limits(site):
    def start(*words):
        hook = Webhook()
        recorder.start("--webhook", hook.url, "--max-series", "1", *words)
        recorder.wait_for_log("recording to")
        return hook

    def expect_posts(hook, *wanted):
        hook.wait(len(wanted))
        expect(sorted(each["series"] for each in hook.posts), sorted(wanted))
        recorder.stop()
        shutil.rmtree(recorder.state)

    with Recorder(BUILD, site.folder) as recorder:
        (port,) = free_ports(1)
        hook = start("--udp", f"u={port}", "--rule", WET)
        wait_until(recorder.status, lambda: recorder.log)
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.sendto(b"a,d=y v=1\nb,d=x leak=true\n", ("127.0.0.1", port))
        expect_posts(hook, "limit:max-series", "leak{d=x}")
        hook = start("--stdin", "x", *UPLINKS, "--max-devices", "x=1")
        recorder.process.write(lines(simulate(30) + simulate(30, "b")))
        expect_posts(hook, "limit:max-devices")
        if MOSQUITTO is not None:
            with Broker(site.folder) as broker:
                hook = start("--mqtt", f"mqtt://127.0.0.1:{broker.port}",
                             "--topic", "z=z/+d", "--rule", WET)
                recorder.wait_for_log("subscribed")
                broker.publish([("z/a", '{"v":1}'), ("z/b", '{"leak":true}')])
                expect_posts(hook, "limit:max-series", "leak{d=b}")


CASES = [
    a_crash_is_reported_once_with_its_start_and_length,
    brief_stops_and_copies_are_no_gaps,
    a_long_stop_is_reported_to_people,
    an_idle_recorder_rarely_writes,
    a_gap_waits_for_the_clock_to_be_set,
    a_crash_loop_sends_few_messages,
    a_suspend_is_a_gap,
    recorders_of_one_directory_have_their_own_gaps,
    a_damaged_note_does_no_harm,
    rules_that_cannot_fire_are_reported_once,
    a_rule_on_a_renamed_column_is_reported,
    a_working_rule_that_loses_its_column_is_reported,
    a_stream_that_alternates_between_tables_raises_nothing,
    the_first_target_learns_of_earlier_problems,
    an_added_target_learns_of_active_problems,
    text_of_one_series_among_numbers_is_reported,
    a_state_that_changes_its_type_is_reported,
    a_recorder_that_is_locked_out_of_its_rules_tells_once,
    a_refused_reload_lasts_until_one_succeeds,
    a_nearly_full_disk_is_reported_with_hysteresis,
    rules_see_rows_beyond_max_series,
    rules_see_rows_beyond_max_streams,
    a_followed_file_reports_its_unchecked_series,
    a_returning_limit_takes_longer_to_end,
    other_inputs_report_their_limits,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
