"""test_alert_model.py: compares delivered notifications with held_values.py.

Usage: test_alert_model.py BUILD [SEEDS] [CASE...]

Each seed draws rules, readings, restarts and failures of the receivers. The clock
stands still while the recorder works, so the load of the machine does not matter.
"""

from __future__ import annotations

import json
import os
import random
import re
import signal
import sys
import threading
from collections import defaultdict
from contextlib import contextmanager, nullcontext, suppress
from datetime import datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from itertools import groupby, pairwise
from typing import NamedTuple

from harness import BUILD, COUNT, NOON, main
from held_values import (
    LEARNING_S,
    STEP_S,
    UNKNOWN,
    VALUES,
    Row,
    Rule,
    draw_backlogs,
    draw_batches,
    draw_changes,
    draw_rules,
)
from stepped_recorder import SteppedRecorder

SPAN = range(NOON, NOON + 3 * 3600)  # of the readings and the failures
END_S = SPAN.stop + 2 * 3600
REPEAT_S = 3600
SENDERS = {"live": draw_changes, "patchy": draw_backlogs, "logger": draw_batches}
TROUBLES = (None, "down", "refuses doors", "loses answers", "crash before the answer")
# A program has a limited number of attempts, so this one fails only the first three.
PROGRAM = """[ -e failing ] && [ "$QRES_ATTEMPT" -le 3 ] && exit 1
echo "$QRES_NOTIFICATION_ID|$1|$QRES_SERIES|$QRES_TEXT" >>calls
"""


class Call(NamedTuple):
    id: str
    kind: str
    series: str
    text: str

    @property
    def since_s(self):
        found = self.kind == "firing" and re.search(r"since (\S+Z)", self.text)
        return int(datetime.fromisoformat(found[1]).timestamp()) if found else None


class Webhook(BaseHTTPRequestHandler):
    """/steady accepts everything, and /flaky behaves as Site.trouble says."""

    def do_POST(self):
        site = self.server.site
        size = int(self.headers.get("Content-Length", -1))
        if size < 0 or len(body := self.rfile.read(size)) != size:
            return  # the sender was killed
        message = json.loads(body)
        trouble = site.trouble if self.path == "/flaky" else None
        is_refused = trouble == "down" or (
            trouble == "refuses doors" and "door" in message["series"])
        if not is_refused:
            site.received[self.path].append((message["notification_id"], site.now_s))
        if trouble == "crash before the answer":
            site.trouble = None
            site.crash()
        elif trouble != "loses answers":
            with suppress(ConnectionError):
                self.send_response_only(503 if is_refused else 204)
                self.end_headers()


class Site(SteppedRecorder):
    def __init__(self, folder, rules, *options):
        super().__init__(BUILD, folder, NOON)
        self.refuse_child("--tend")
        (self.folder / "program").write_text(PROGRAM)
        (self.folder / "calls").touch()
        self.options = [*(f"--rule={rule}" for rule in rules), "--exec=sh program",
                        "--notify=alerts", *options]
        self.trouble = None
        self.is_running = False
        self.calls = []
        self.received = defaultdict(list)  # identifiers and times, by target
        self.steady = "program"  # a target that never fails
        self.uptime = []  # the steps in which it ran without interruption

    def crash(self):
        self.is_running = False
        os.killpg(self.process.pid, signal.SIGKILL)

    def step(self, now_s, lines):
        """Starts the recorder if necessary. Unacknowledged lines are sent again."""
        self.set_clock(now_s)
        if self.is_running:
            self.uptime.append(now_s)
        while True:
            try:
                if not self.is_running:
                    if self.started:
                        self.process.finish()
                    self.is_running = True
                    self.start(*self.options, new_session=True)
                self.advance(now_s + 1)
                if lines:
                    self.write(lines)
                    lines = ""
                self.advance(now_s + 2)
                break
            except (AssertionError, ConnectionError):
                if self.is_running:
                    raise
        for line in (self.folder / "calls").read_text().splitlines()[len(self.calls) :]:
            self.calls.append(Call(*line.split("|")))
            self.received["program"].append((self.calls[-1].id, self.now_s))

    @contextmanager
    def serve_webhooks(self):
        """One thread, so a request of a killed recorder precedes those of the next."""
        with HTTPServer(("127.0.0.1", 0), Webhook) as server:
            server.site = self
            server.socket.listen(128)
            self.steady = "/steady"
            for path in ("/steady", "/flaky"):
                self.received[path] = []
                url = f"http://127.0.0.1:{server.server_port}{path}"
                self.options.append(f"--webhook={url}")
            threading.Thread(target=server.serve_forever).start()
            try:
                yield
            finally:
                server.shutdown()


def format_line(field, device, row):
    value = "" if row.value is None else f",{field}={json.dumps(row.value)}"
    return f"room_{field},id={device} rssi=-60{value} {row.time_s}000000000\n"


def play(site, devices, chance):
    lines = defaultdict(str)
    for (field, device), rows in devices.items():
        for row in rows:
            # Line protocol cannot put a word into a numeric field.
            is_null = field == "temp" and row.value in UNKNOWN
            lines[row.sent_s] += format_line(
                field, device, row._replace(value=None) if is_null else row)
    backlog, down_until_s = "", 0
    for now_s in range(NOON, END_S, STEP_S):
        backlog += lines[now_s]
        if now_s < down_until_s:
            continue
        site.step(now_s, backlog)
        backlog = ""
        if now_s not in SPAN[LEARNING_S:]:
            site.trouble = None
            (site.folder / "failing").unlink(missing_ok=True)
        elif (draw := chance.random()) < 0.02:
            site.trouble = None if "crash" in str(site.trouble) else site.trouble
            chance.choice((site.stop, site.crash, site.crash))()
            site.is_running = False
            down_until_s = now_s + chance.choice((0, 0, 0, 120, 120, 600, 900, 3900))
        elif draw < 0.06:
            site.trouble = chance.choice(TROUBLES)
        elif draw < 0.07 and site.steady != "program":
            (site.folder / "failing").touch()
        elif draw < 0.10:
            (site.folder / "failing").unlink(missing_ok=True)
    assert site.status()["notifications"]["queued"] == 0, site.status()["notifications"]
    site.stop()


def group_by_alert(calls):
    """Consecutive calls with one identifier count once, as a receiver would see it."""
    alerts = defaultdict(list)
    for call in calls:
        if call.kind in ("firing", "recovered"):
            alerts[call.text.split()[1], call.series].append(call)
    return {key: [next(same) for _, same in groupby(own, lambda call: call.id)]
            for key, own in alerts.items()}


def describe(site, rule, device, rows, changes, calls):
    """Times are seconds since the start; a row is TIME+DELAY=VALUE."""
    rows = [next(same) for _, same in groupby(rows, lambda r: (r.sent_s, r.value))]
    rows = [f"{r.time_s - NOON}+{r.sent_s - r.time_s}={r.value}" for r in rows]
    gaps = [(a - NOON, b - STEP_S - NOON) for a, b in pairwise(site.uptime)
            if b - a > STEP_S]
    expected, found = ([c.since_s - NOON if c.since_s else c.kind for c in each]
                       for each in (changes, calls))
    return (f"{rule} on {device}\nrows: {' '.join(rows)}\nstopped: {gaps}\n"
            f"expected: {expected}\ndelivered: {found}")


def check_alert(site, rule, device, rows, calls):
    changes = list(rule.predict(rows, {call.since_s for call in calls}))
    story = describe(site, rule, device, rows, changes, calls)
    assert [(c.kind, c.since_s) for c in calls] == [c[:2] for c in changes], story
    for call, change in zip(calls, changes):
        times = [at for id_, at in site.received[site.steady] if id_ == call.id]
        assert times[0] >= change.due_s or device == "patchy", f"early: {call}\n{story}"
        if device == "live":  # whatever the other targets do
            steps = sum(change.due_s < at <= times[0] for at in site.uptime)
            assert steps * STEP_S <= 60, f"late, at {times[0] - NOON}: {story}"
        if call is calls[-1] and call.kind == "firing":
            assert times[-1] > END_S - REPEAT_S - 120, f"no reminder: {call}\n{story}"


def check_site(site, rules, devices):
    calls = site.calls
    by_id = {call.id: call for call in reversed(calls)}
    alerts = group_by_alert(calls)
    ids = [call.id for own in alerts.values() for call in own]
    assert ids and len(ids) == len(set(ids)), calls
    for path, received in site.received.items():
        assert {id_ for id_, _ in received} == by_id.keys(), path
        assert group_by_alert(by_id[id_] for id_, _ in received) == alerts, path
    for rule in rules:
        for device in SENDERS:
            own = alerts.pop((rule.name, f"{rule.field}{{id={device}}}"), [])
            check_alert(site, rule, device, devices[rule.field, device], own)
    assert not alerts, alerts
    # Otherwise there are only incidents, and rules that have lost their readings.
    for id_, time_s in dict(reversed(site.received[site.steady])).items():
        call = by_id[id_]
        assert call.kind in ("firing", "recovered", "missing", "healthy",
                             "incident", "resolved"), call
        if call.kind == "missing":
            rows = devices[re.fullmatch(r"(\w+)\{id=(\w+)\}", call.series).groups()]
            assert not any(time_s - 300 < row.time_s and row.sent_s < time_s - STEP_S
                           for row in rows if row.value not in UNKNOWN), (time_s, call)


def make_case(seed):
    def case(node):
        chance = random.Random(seed)
        rules = draw_rules(chance)
        devices = {(field, device): draw(chance, field, SPAN)
                   for field in VALUES for device, draw in SENDERS.items()}
        # Webhooks take four times as long as everything else.
        with (Site(node.folder, rules, f"--notify-repeat={REPEAT_S}s") as site,
              site.serve_webhooks() if seed % 8 == 0 else nullcontext()):
            play(site, devices, chance)
            check_site(site, rules, devices)

    case.__name__ = f"deliveries_match_the_model_with_seed_{seed}"
    return case


def a_full_queue_keeps_the_latest_state_of_each_alert(node):
    """Doors that stop moving early have the oldest notifications in the queue."""
    chance = random.Random(1)
    rule = Rule("ajar", "door", "=", "open", 0)
    doors = {f"d{number}": [Row(NOON, NOON - 3000 + 10 * i, ("closed", "open")[i % 2])
                            for i in range(chance.choice((2, 3, 200, 201)))]
             for number in range(130)}
    with Site(node.folder, [rule]) as site:
        site.busy_limit_s *= 10  # one step delivers the whole queue
        (site.folder / "failing").touch()
        for device, rows in doors.items():
            site.step(NOON, "".join(format_line("door", device, row) for row in rows))
        dropped = site.status()["notifications"]["overflowed"]
        site.crash()
        (site.folder / "failing").unlink()
        for now_s in range(NOON, NOON + 600, STEP_S):
            site.step(now_s, "")
        assert site.status()["notifications"]["queued"] == 0
        calls = site.calls
    assert dropped > 0 and "overflow" in {call.kind for call in calls}
    alerts = group_by_alert(calls)
    for device, rows in doors.items():
        expected = [change[:2] for change in rule.predict(rows, ())]
        found = [(c.kind, c.since_s) for c in alerts["ajar", f"door{{id={device}}}"]]
        remaining = iter(expected)
        assert all(each in remaining for each in found), (device, found)
        assert found[-1] == expected[-1], (device, found)
        dropped -= len(expected) - len(found)
    assert dropped == 0, "the status counts every lost notification"


CASES = [make_case(seed) for seed in range(COUNT or 8)]
if COUNT:  # it runs the program 10,000 times
    CASES.append(a_full_queue_keeps_the_latest_state_of_each_alert)

if __name__ == "__main__":
    sys.exit(main(CASES))
