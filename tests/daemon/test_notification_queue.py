#!/usr/bin/env python3
"""test_notification_queue.py: notifications survive outages, crashes and bad disks.

Usage: test_notification_queue.py BUILD [CASE...]. Prints TAP.
"""

import errno
import json
import shutil
import signal
import sys
from collections import namedtuple
from itertools import count, groupby
from pathlib import Path

from harness import BUILD, NOON, clock
from http_api import check_answer
from influx_recorder import Influx, imitate_release_0_5
from mqtt_peers import Broker, Client
from mqtt_recorder import expect, run_cases
from stepped_recorder import SteppedRecorder
from test_check import check

# It hangs while the file hang-KIND exists, and fails while the file down does.
SCRIPT = ("echo $$ $QRES_NOTIFICATION_ID >>tried; "
          "while [ -e hang-$1 ]; do sleep 0.1; done; [ ! -e down ] && "
          "echo $1,$QRES_NOTIFICATION_ID,$QRES_ALERT_ID,$QRES_REPEAT >>received")
PROGRAM = ("--exec", f"sh -c '{SCRIPT}' sh")
RULE = ("--rule", "hot: x:t > 5")
OPTIONS = (*PROGRAM, *RULE, "--notify", "alerts")
Received = namedtuple("Received", "kind id alert repeat")


def read_lines(node, name, at_least=0):
    path = node.folder / name
    path.touch()
    node.wait_for(lambda: path.read_text().count("\n") >= at_least)
    return path.read_text().splitlines()


def received(node, at_least=0):
    return [Received(*line.split(","))
            for line in read_lines(node, "received", at_least)]


def rule_kinds(node):
    return [each.kind for each in received(node)
            if each.kind in ("firing", "recovered")]


def queue(node):
    return node.status()["notifications"]


def is_running(pid):
    try:
        return bool(Path(f"/proc/{pid}/cmdline").read_bytes())
    except OSError:
        return False


def a_late_receiver_gets_everything_in_order(node):
    (node.folder / "down").touch()
    with SteppedRecorder(BUILD, node.folder, NOON) as recorder:
        recorder.start(*OPTIONS)
        for second in range(0, 340, 5):
            recorder.advance(NOON + second)
            if second in (0, 60, 120):
                recorder.write(f"x t={1 if second == 60 else 9}")
            if second == 240:
                (node.folder / "down").unlink()
        expect(rule_kinds(node), ["firing", "recovered", "firing"])
        recorder.stop()
    first, end, second = received(node)
    assert first.alert == end.alert != second.alert
    expect([key for key, _ in groupby(x.split()[1] for x in read_lines(node, "tried"))],
           [first.id, end.id, second.id])


def giving_up_is_visible(node):
    server = Influx(node, "--exec", "false", *RULE, "--notify", "rules",
                    QRES_CLOCK=clock(NOON, 2000))
    server.write("x t=9")
    node.hear(server.process, "gave up on the firing notification")
    counts = {"failed_attempts_total": 8, "dropped_total": 1, "failing": 1}
    for name, value in counts.items():
        expect(server.metric(f'qres_notifications_{name}{{target="exec"}}'), value)
    health, status = (server.ask("GET", path) for path in ("/health", "/api/status"))
    check_answer("GET", "/health", health)
    check_answer("GET", "/api/status", status)
    expect((health.status, health.json()["notifications"]["failing_targets"]), (200, 1))
    assert "status 1" in status.json()["notifications"]["targets"][0]["problem"]
    server.stop()


def an_upgrade_does_not_repeat_a_failed_program(node):
    program = ("--exec", "sh -c 'echo $1 >>relay; [ $1 = recovered ]' sh")
    for is_old, retry, runs in (True, None, 1), (True, "yes", 8), (False, "no", 1):
        node.state = node.folder / f"state-{retry}"
        (node.folder / "relay").write_text("")
        if is_old:
            node.end(node.start("--stdin", "y"), "y t=1\n")
            imitate_release_0_5(node.state)
        server = Influx(node, *program, *RULE, "--notify", "rules",
                        *(("--exec-retry", retry) if retry else ()),
                        QRES_CLOCK=clock(NOON, 2000))
        server.write("x t=9")
        node.hear(server.process, "gave up on the firing notification")
        server.write("x t=1")
        node.wait_for(lambda: "recovered" in read_lines(node, "relay"))
        server.stop()
        expect(read_lines(node, "relay").count("firing"), runs)
        expect("set exec-retry = yes" in node.said, retry is None)


def the_last_argument_has_the_stored_series(node):
    script = "case $3 in *t{device=f1}*) echo $1 >>relay; esac"
    node.record("x,device=f1 t=9\nx,device=f2 t=9\nx,device=f1 t=1\n",
                *RULE, "--exec", f"sh -c '{script}' sh")
    expect(read_lines(node, "relay"), ["firing", "recovered"])


def an_interrupted_program_is_replaced(node):
    (node.folder / "hang-firing").touch()
    server = Influx(node, *OPTIONS)
    server.write("x t=9")
    server.write("x t=1")
    read_lines(node, "tried", 1)
    node.crash(server.process)
    server = Influx(node, *OPTIONS)
    read_lines(node, "tried", 2)
    server.process.send_signal(signal.SIGHUP)
    pids, ids = zip(*map(str.split, read_lines(node, "tried", 3)), strict=True)
    node.wait_for(lambda: not any(map(is_running, pids[:2])))
    (node.folder / "hang-firing").unlink()
    expect(set(ids), {received(node, 2)[0].id})
    server.stop()
    expect(rule_kinds(node), ["firing", "recovered"])


def a_hanging_program_makes_way(node):
    (node.folder / "hang-firing").touch()
    server = Influx(node, *OPTIONS, QRES_CLOCK=clock(NOON, 200))
    server.write("x t=9")
    server.write("x t=1")
    node.wait_for(lambda: rule_kinds(node) == ["recovered"])
    server.stop()
    assert "gave up on the firing" in node.said, node.said


def recorders_keep_their_own_queues(node):
    (node.folder / "down").touch()
    expect(node.record("x t=9\n", *OPTIONS), 0)
    assert "kept for the next start: 1" in node.said, node.said
    (node.folder / "down").unlink()
    for words in (), ("--exec", "true"):
        expect(node.end(node.start("--stdin", "y", *words), "y t=1\n"), 0)
    node.tend("x")
    expect(node.qres("check", "--state", node.state).returncode, 0)
    expect(received(node), [])
    expect(node.record("x t=1\n", *OPTIONS), 0)
    expect(rule_kinds(node), ["firing", "recovered"])
    expect([*node.state.glob("alerts/queue-*")], [])


def a_damaged_record_loses_no_other(node):
    (node.folder / "down").touch()
    node.record("x,d=a t=9\nx,d=b t=9\n", *OPTIONS)
    path = node.state / "alerts/queue-0"
    path.write_text("\0" + path.read_text().replace("{d=a}", "{d=c}") + "12ab")
    (node.folder / "down").unlink()
    node.record("", *OPTIONS)
    assert rule_kinds(node) == ["firing"] and "damaged records" in node.said


def a_repair_keeps_the_intact_notifications(node):
    (node.folder / "down").touch()
    node.record("x,d=a t=9\nx,d=b t=9\nx,d=c t=9\n", *OPTIONS)
    path = node.state / "alerts/queue-0"
    good = path.read_bytes()
    for torn in good[:-1], good[:-9], good[:-1] + b"\0", good[:-9] + bytes(99):
        path.write_bytes(torn)
        expect(check(node.state), [])
    flipped = good.replace(b"{d=b}", b"{d=f}", 1)
    for damaged in b"", good[:-1] + b"*", good[:-2] + b"*\n", flipped, b"*" + flipped:
        path.write_bytes(damaged)
        expect(check(node.state), [("damaged", path.name)])
    expect(check(node.state, "--repair"), [])
    expect((node.state / "damage/files/alerts/queue-0").read_bytes(), damaged)
    (node.folder / "down").unlink()
    node.record("", *OPTIONS)
    assert rule_kinds(node) == 2 * ["firing"] and "damaged" not in node.said, node.said


def a_repair_leaves_the_queue_to_its_recorder(node):
    (node.folder / "down").touch()
    server = Influx(node, *OPTIONS)
    server.write("x,d=a t=9")
    read_lines(node, "tried", 1)
    with (node.state / "alerts/queue-0").open("r+b") as file:
        file.write(b"*")
    done = node.qres("check", "--state", node.state, "--repair")
    assert done.returncode != 0 and "stop the recorder" in done.stderr, done
    server.stop()
    expect(check(node.state, "--repair"), [])
    (node.folder / "down").unlink()
    node.record("", *OPTIONS)
    expect(rule_kinds(node), ["firing"])


def events_of_release_0_5_stay_ahead_of_new_ones(node):
    node.record("x,d=a t=9\n", *RULE)
    event = "firing\tx\trule hot is firing: t{d=a} is above 5 since 10:00 (value 9)\n"
    with (node.state / "alerts/rules").open("a") as file:
        file.write(f"{event}sent\nconfirmed\n{event}sent\n{event}")
    (node.folder / "down").touch()
    node.record("x,d=a t=1\n", *OPTIONS)
    expect(len({line.split()[1] for line in read_lines(node, "tried")}), 1)
    (node.folder / "down").unlink()
    node.record("", *OPTIONS)
    expect(rule_kinds(node), ["firing", "recovered"])


def reminders_skip_acknowledged_and_silenced_alerts(node):
    server = Influx(node, *RULE, QRES_CLOCK=clock(NOON))
    server.write("x,d=a t=9\nx,d=b t=9\nx,d=c t=9")
    server.stop()
    words = (*OPTIONS, "--notify-repeat", "1h")
    server = Influx(node, *words, QRES_CLOCK=clock(NOON + 60))
    seen, silenced, ignored = received(node, 3)
    for each, action in (seen, "acknowledge"), (silenced, "silence?for=365d"):
        expect(server.ask("POST", f"/api/v1/alerts/{each.alert}/{action}").status, 204)
    node.wait_for(lambda: queue(node)["queued"] == 0)
    node.crash(server.process)
    server = Influx(node, *words, QRES_CLOCK=clock(NOON + 120, 10000))
    node.wait_for(lambda: len(rule_kinds(node)) >= 5)
    server.stop()
    expect([each for each in received(node) if each.kind == "firing"][3:5],
           [ignored._replace(repeat=number) for number in "12"])
    assert node.record("", "--notify-repeat", "5s") == 2 and "least 1m" in node.said


def a_full_disk_is_reported_and_stops_no_alert(node):
    process = node.start("--stdin", "x", *OPTIONS, preload=node.note_synced())
    node.hear(process, "recording to")
    node.disk.plan(fail=1, count=10**9, error=errno.ENOSPC)
    process.write("x t=9\n")
    expect({each.kind for each in received(node, 2)}, {"firing", "unwritten"})
    assert not queue(node)["is_saved"]
    (node.folder / "down").touch()
    process.write("x t=1\n")
    node.hear(process, "cannot notify exec")
    node.disk.plan()
    node.wait_for(lambda: queue(node)["is_saved"])
    node.crash(process)
    node.disk.cut_power()
    (node.folder / "down").unlink()
    node.record("", *OPTIONS)
    expect(rule_kinds(node)[:2], ["firing", "recovered"])


def an_acknowledged_row_notifies_after_any_failed_call(node):
    """Each write or sync of the queue fails in turn, and then the power does."""
    path = node.state / "alerts/queue-0"
    for number in count(1):
        (node.folder / "down").touch()
        server = Influx(node, *OPTIONS, preload=node.note_synced())
        server.write("x t=1")
        before, inode = len(node.disk.calls()), path.stat().st_ino
        node.disk.plan(fail=before + number)
        expect(server.write("x t=9").status, 204)
        calls = node.disk.calls()[before:]
        if "queue" in "".join(calls[number - 1:number]):
            node.wait_for(lambda old=inode: path.stat().st_ino != old)
            assert queue(node)["is_saved"]
        node.crash(server.process)
        node.disk.cut_power()
        (node.folder / "down").unlink()
        Influx(node, *OPTIONS).stop()
        assert "firing" in rule_kinds(node), (number, calls)
        if not any("queue" in call for call in calls[number - 1:]):
            assert number > 2, calls
            return
        (node.folder / "received").unlink()
        shutil.rmtree(node.state)


def the_broker_gets_all_kinds_after_an_outage_and_a_crash(node):
    broker = Broker(node.folder)
    words = (*PROGRAM, *RULE, "--mqtt", broker.url, "--mqtt-events", "events")
    server = Influx(node, *words, QRES_CLOCK=clock(NOON, 1000))
    server.write("".join(f"y v={i} {NOON - 60 * i}\n" for i in range(50, -1, -1)))
    for value in 9, 1, 9:
        server.write(f"x t={value}")
    node.wait_for(lambda: len(rule_kinds(node)) == 3
                  and any(each.kind == "silent" for each in received(node)))
    node.wait_for(lambda: queue(node)["targets"][1]["is_failing"])
    node.crash(server.process)
    missing = {each.id for each in received(node)}
    with broker, Client(broker.port) as listener:
        listener.subscribe("events")
        server = Influx(node, *words)
        kinds = []
        while missing:
            event = json.loads(listener.receive())
            missing.discard(event["id"])
            kinds += {event["kind"]} & {"firing", "recovered"}
        expect(kinds, ["firing", "recovered", "firing"])
        node.wait_for(lambda: queue(node)["queued"] == 0)
        assert not queue(node)["targets"][1]["is_failing"]
        server.stop()


def a_refused_publication_waits_for_the_access_rules(node):
    (node.folder / "acl").write_text("topic read #\n")
    extra = f"SECOND\nallow_anonymous true\nacl_file {node.folder}/acl\n"
    with Broker(node.folder, extra) as broker, Client(broker.port) as listener:
        listener.subscribe("events")
        words = (*RULE, "--mqtt-events", "events", "--mqtt")
        rows = "".join(f"x,d={i} t=9\n" for i in range(700))
        node.record(rows, *words, f"mqtt://127.0.0.1:{broker.second}")
        assert "kept for the next start: 700" in node.said, node.said[-500:]
        node.record("", *words, broker.url)
        assert "undelivered" not in node.said, node.said
        expect(len({json.loads(listener.receive())["series"] for _ in range(700)}), 700)


CASES = (
    a_late_receiver_gets_everything_in_order,
    giving_up_is_visible,
    an_upgrade_does_not_repeat_a_failed_program,
    the_last_argument_has_the_stored_series,
    an_interrupted_program_is_replaced,
    a_hanging_program_makes_way,
    recorders_keep_their_own_queues,
    a_damaged_record_loses_no_other,
    a_repair_keeps_the_intact_notifications,
    a_repair_leaves_the_queue_to_its_recorder,
    events_of_release_0_5_stay_ahead_of_new_ones,
    reminders_skip_acknowledged_and_silenced_alerts,
    a_full_disk_is_reported_and_stops_no_alert,
    an_acknowledged_row_notifies_after_any_failed_call,
    the_broker_gets_all_kinds_after_an_outage_and_a_crash,
    a_refused_publication_waits_for_the_access_rules,
)

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
