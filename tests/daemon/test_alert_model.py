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
from bisect import bisect
from collections import Counter, defaultdict
from contextlib import contextmanager, nullcontext, suppress
from datetime import datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from itertools import groupby, pairwise, takewhile
from typing import NamedTuple

from harness import BUILD, COUNT, NOON, main
from held_values import (
    LEARNING_S,
    OPERATORS,
    STEP_S,
    UNKNOWN,
    VALUES,
    ZONE,
    Row,
    Rule,
    draw_backlogs,
    draw_batches,
    draw_business_rules,
    draw_changes,
    draw_flaps,
    draw_repairs,
    draw_rules,
    find_spans,
    keep_samples,
)
from stepped_recorder import SteppedRecorder

SPAN = range(NOON, NOON + 3 * 3600)  # of the readings and the failures
END_S = SPAN.stop + 2 * 3600
REPEAT_S = 3600
SENDERS = {"live": draw_changes, "patchy": draw_backlogs, "logger": draw_batches}
BUSINESS_SENDERS = {"live": draw_changes, "logger": draw_batches,
                    "radio": draw_repairs, "restless": draw_flaps}
LATE_WORDS = "; from late rows"
FAILURES = ("interrupted", "unprotected", "protected")  # differ between the targets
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

    @property
    def change(self):
        return "ended" if " ended for " in self.text else self.kind


class Webhook(BaseHTTPRequestHandler):
    """/steady accepts everything. The others behave as Site.trouble says."""

    def do_POST(self):
        site = self.server.site
        size = int(self.headers.get("Content-Length", -1))
        if size < 0 or len(body := self.rfile.read(size)) != size:
            return  # the sender was killed
        message = json.loads(body)
        trouble = site.trouble if self.path != "/steady" else None
        is_refused = trouble == "down" or (
            trouble == "refuses doors" and "door" in message["series"])
        if not is_refused and self.path == "/people":
            site.summaries.append(message)
        elif not is_refused and message["kind"] not in FAILURES:
            site.webhook_calls[message["notification_id"]] = message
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
        self.environment["TZ"] = ZONE.key
        (self.folder / "program").write_text(PROGRAM)
        (self.folder / "calls").touch()
        self.call_file = (self.folder / "calls").open()
        self.options = [*(f"--rule={rule}" for rule in rules), "--exec=sh program",
                        "--notify=alerts", *options]
        self.trouble = None
        self.is_running = False
        self.calls = []
        self.received = defaultdict(list)  # identifiers and times, by target
        self.webhook_calls = {}  # by identifier
        self.summaries = []  # the messages of the webhook that groups them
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
        for line in self.call_file:
            if (call := Call(*line.rstrip("\n").split("|"))).kind not in FAILURES:
                self.calls.append(call)
                self.received["program"].append((call.id, self.now_s))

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
            self.options += [f"--webhook=http://127.0.0.1:{server.server_port}/people",
                             "--webhook-group=yes"]
            threading.Thread(target=server.serve_forever).start()
            try:
                yield
            finally:
                server.shutdown()


def format_line(field, device, row):
    value = "" if row.value is None else f",{field}={json.dumps(row.value)}"
    return f"room_{field},id={device} rssi=-60{value} {row.time_s}000000000\n"


def play(site, devices, chance):
    """Leaves each device's rows in the order in which the rules have seen them."""
    sent = defaultdict(list)
    for key, rows in devices.items():
        for row in rows:
            sent[row.sent_s].append((key, row))
        rows.clear()
    backlog, down_until_s, trouble_s = [], 0, 0
    for now_s in range(NOON, END_S, STEP_S):
        backlog += sent[now_s]
        if now_s < down_until_s:
            continue
        lines = ""
        # Rules sort the rows of one request, which test_rule_evaluator.py checks.
        for (field, device), row in sorted(backlog, key=lambda each: each[1].time_s):
            devices[field, device].append(row)
            # Line protocol cannot put a word into a numeric field.
            is_null = field == "temp" and row.value in UNKNOWN
            lines += format_line(field, device,
                                 row._replace(value=None) if is_null else row)
        site.step(now_s, lines)
        backlog = []
        # A message that is refused for longer is given up if others get through.
        if site.trouble == "refuses doors" and now_s - trouble_s > 1800:
            site.trouble = None
        if now_s not in SPAN[LEARNING_S:]:
            site.trouble = None
            (site.folder / "failing").unlink(missing_ok=True)
        elif (draw := chance.random()) < 0.02:
            site.trouble = None if "crash" in str(site.trouble) else site.trouble
            chance.choice((site.stop, site.crash, site.crash))()
            site.is_running = False
            down_until_s = now_s + chance.choice((0, 0, 0, 120, 120, 600, 900, 3900))
        elif draw < 0.06:
            site.trouble, trouble_s = chance.choice(TROUBLES), now_s
        elif draw < 0.07 and site.steady != "program":
            (site.folder / "failing").touch()
        elif draw < 0.10:
            (site.folder / "failing").unlink(missing_ok=True)
    for target in site.status()["notifications"]["targets"]:
        # Reminders wait for each other at the webhook that groups them.
        assert target["queued"] == 0 or target["name"] == "webhook-3", target
    site.alerts = site.request("GET", "/api/v1/alerts").json()["alerts"]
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


def drop_late_reports(calls):
    """Also the `firing` that follows them if the series fires at the time."""
    kept = []
    for call in calls:
        if LATE_WORDS not in call.text and not (
                kept and call.since_s and call.since_s == kept[-1].since_s):
            kept.append(call)
    return kept


def admit_older_rows(rows, starts, meets):
    """Puts in order the older rows that can have moved an alert to such a start."""
    samples = list(keep_samples(rows))
    known = sorted((row for row in rows if row.value not in UNKNOWN),
                   key=lambda row: row.time_s)
    for start_s in starts:
        first = max(bisect(known, start_s, key=lambda row: row.time_s) - 1, 0)
        samples += takewhile(lambda row: meets(row.value), known[first:])
    return sorted(set(samples), key=lambda row: row.time_s)


def check_alert(site, rule, devices, device, calls):
    assert calls[-1:] == [] or calls[-1].kind == (
        drop_late_reports(calls) or calls)[-1].kind, calls
    last_calls = calls[-1:]
    calls = drop_late_reports(calls)
    starts = {call.since_s for call in calls}
    rows, doors = devices[rule.field, device], devices["door", device]
    changes = list(rule.predict(rows, starts, doors, END_S))
    # An older row that arrives in time moves the start of an alert back.
    moved = starts - {change.since_s for change in changes} - {None}
    if moved:
        rows = admit_older_rows(rows, moved, lambda value: OPERATORS[rule.operator](
            value, rule.clear or rule.limit))
        doors = admit_older_rows(doors, moved, lambda value: value == "closed")
        changes = list(rule.predict(rows, starts, doors, END_S))
    story = describe(site, rule, device, rows, changes, calls)
    assert [(c.change, c.since_s) for c in calls] == [c[:2] for c in changes], story
    for call, change in zip(calls, changes):
        times = [at for id_, at in site.received[site.steady] if id_ == call.id]
        assert times[0] >= change.due_s or device == "patchy", f"early: {call}\n{story}"
        if device == "live" and call.since_s not in moved:
            # Whatever the other targets do, once the row that causes it is sent.
            cause_s = change.since_s or change.due_s
            due_s = max([change.due_s,
                         *(row.sent_s for row in rows if row.time_s == cause_s)])
            steps = sum(due_s < at <= times[0] for at in site.uptime)
            limit_s = 120 if rule.needs_closed_door else 60  # it awaits the door's row
            assert steps * STEP_S <= limit_s, f"late, at {times[0] - NOON}: {story}"
    for call in last_calls:
        if call.kind == "firing":
            times = [at for id_, at in site.received[site.steady] if id_ == call.id]
            assert times[-1] > END_S - REPEAT_S - 120, f"no reminder: {call}\n{story}"
    check_late_rows(site, rule, devices, device, changes)


def check_late_rows(site, rule, devices, device, changes):
    """In whatever order its rows arrive, each excursion has an alert."""
    rows, doors = devices[rule.field, device], devices["door", device]
    alerts = [alert for alert in site.alerts
              if alert.get("rule") == rule.name and not alert["no_readings"]
              and alert["series"] == f"{rule.field}{{id={device}}}"]
    # A crash can lose the newest alert of the list, but not its notifications.
    spans = find_spans(changes, END_S) + [
        range(a["start_ms"] // 1000, (a["end_ms"] or END_S * 1000) // 1000)
        for a in alerts]
    story = describe(site, rule, device, rows, [], [])
    for excursion in rule.find_excursions(rows, doors, END_S):
        assert any(span.start <= excursion.stop and excursion.start <= span.stop
                   for span in spans), f"missed {excursion} in {spans}: {story}"


def check_summaries(site):
    """A person is told of every excursion, and last of the state in which it ended."""
    def subject(event):
        return (event.get("rule"), event["stream"], event["series"],
                event["kind"] in ("firing", "recovered"))

    events = [event for event in site.webhook_calls.values() if "rule" in event]
    parts = [part for message in site.summaries for part in message["alerts"]
             if part["rule"] is not None]
    counted = Counter()
    for part in {part["part_id"]: part for part in parts}.values():
        counted[subject(part)] += part["excursions"]
    # After a crash, rows that are sent again can repeat an alert as a late one.
    starts = {(subject(event), event["alert_id"], "late rows" in event["message"])
              for event in events if not event["is_end"]}
    expected = Counter(start[0] for start in starts)
    assert counted == expected, (counted - expected, expected - counted)
    assert {subject(part): (part["state"], part["is_flapping"]) for part in parts} == {
        subject(event): ("ended" if event["is_end"] else "active", False)
        for event in events}
    for message in site.summaries:
        assert message["is_end"] <= all(
            part["state"] == "ended" and not part["is_flapping"]
            for part in message["alerts"]), message
    assert len({message["notification_id"] for message in site.summaries}) <= 125


def check_site(site, rules, devices):
    calls = site.calls
    by_id = {call.id: call for call in reversed(calls)}
    alerts = group_by_alert(calls)
    ids = [call.id for own in alerts.values() for call in own]
    assert ids and len(ids) == len(set(ids)), calls
    for path, received in site.received.items():
        # Programs receive no excursions of rows that are older than `late-after`.
        extra = set() if path == "program" else site.webhook_calls.keys() - by_id.keys()
        assert {id_ for id_, _ in received} == by_id.keys() | extra, path
        own = (by_id[id_] for id_, _ in received if id_ in by_id)
        assert group_by_alert(own) == alerts, path
    for rule in rules:
        for device in {device for _, device in devices}:
            own = alerts.pop((rule.name, f"{rule.field}{{id={device}}}"), [])
            check_alert(site, rule, devices, device, own)
    assert not alerts, alerts
    if site.steady != "program":
        check_summaries(site)
    # Otherwise there are only incidents, and rules that have lost their readings.
    for id_, time_s in dict(reversed(site.received[site.steady])).items():
        if (call := by_id.get(id_)) is None:
            assert site.webhook_calls[id_]["kind"] in ("firing", "recovered")
            continue
        assert call.kind in ("firing", "recovered", "missing", "healthy",
                             "incident", "resolved"), call
        if call.kind == "missing":
            rows = devices[re.fullmatch(r"(\w+)\{id=(\w+)\}", call.series).groups()]
            assert not any(time_s - 300 < row.time_s and row.sent_s < time_s - STEP_S
                           for row in rows if row.value not in UNKNOWN), (time_s, call)


def make_case(seed, is_business=False):
    def case(node):
        chance = random.Random(seed)
        rules = (draw_business_rules if is_business else draw_rules)(chance)
        senders = BUSINESS_SENDERS if is_business else SENDERS
        devices = {(field, device): draw(chance, field, SPAN)
                   for field in VALUES for device, draw in senders.items()}
        # Webhooks take four times as long as everything else.
        with (Site(node.folder, rules, f"--notify-repeat={REPEAT_S}s") as site,
              site.serve_webhooks() if seed % 8 == 0 else nullcontext()):
            play(site, devices, chance)
            check_site(site, rules, devices)

    subject = "business_rules" if is_business else "deliveries"
    case.__name__ = f"{subject}_match_the_model_with_seed_{seed}"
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
CASES += [make_case(seed, is_business=True) for seed in range((COUNT or 8) // 2)]
if COUNT:  # it runs the program 10,000 times
    CASES.append(a_full_queue_keeps_the_latest_state_of_each_alert)

if __name__ == "__main__":
    sys.exit(main(CASES))
