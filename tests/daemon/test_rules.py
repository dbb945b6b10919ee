#!/usr/bin/env python3
"""test_rules.py: alert rules, acknowledgements and silences.

Usage: test_rules.py BUILD [CASE...]. Prints TAP.
"""

import json
import signal
import sys
import time

from harness import DAY_S, NOON, clock, controlled_disk, run_program, stamp, stations
from http_api import check_answer, read_metrics
from influx_recorder import TOKEN, Influx
from mqtt_peers import Broker, Client
from mqtt_recorder import expect, rows, run_cases, run_qresd
from test_incidents import HOOK, NOW, kinds, lines, time_of
from uplink_devices import UPLINKS, simulate

FREEZER = "freezer: k:t{d=a} > -15 for 10m clear -17"
HOT = "hot: k:t > 5"


def options(*rules):
    return [*HOOK, *(word for rule in rules for word in ("--rule", rule))]


def events(node, count=0):
    """All calls of the hook, once there are at least `count`."""
    path = node.folder / "events"
    path.touch()
    node.wait_for(lambda: path.read_text().count("\n") >= count)
    return path.read_text().splitlines()


def run(node, text, *words, at=NOON, stream="k"):
    before = len(events(node))
    process = node.start("--stdin", stream, *words, QRES_CLOCK=clock(at))
    assert node.end(process, text) == 0, node.said
    return events(node)[before:]


def points(values, device="a"):
    """From pairs of minutes after NOON and values."""
    return "".join(f"k,d={device} t={v} {NOON + 60 * m}\n" for m, v in values)


def listing(server):
    answer = server.ask("GET", "/api/v1/alerts")
    check_answer("GET", "/api/v1/alerts", answer)
    return answer.json()


def active(server, kind="rule"):
    return [each for each in listing(server)["alerts"]
            if each["kind"] == kind and each["end_ms"] is None]


def act(server, alert, action, **headers):
    path = f"/api/v1/alerts/{alert['id']}/{action}"
    return server.ask("POST", path, None, headers).status


def crash(server):
    """Waits for the program, because an interrupted delivery would be repeated."""
    server.node.wait_for(lambda: not any(
        each["queued"] for each in server.node.status()["notifications"]["targets"]
        if each["type"] == "exec"))
    server.node.crash(server.process)


# ---- evaluation -------------------------------------------------------------


def durations_follow_the_timestamps(node):
    cases = {  # the rows, the minute of the start, and whether it recovers
        "short": ([(0, -9), (9, -9), (10, -20)], None, False),
        "exact": ([(0, -9), (10, -9)], 0, False),
        "equal": ([(0, -15), (10, -15)], None, False),
        "tiny": ([(0, -14.99999999999), (10, -14.99999999999)], 0, False),
        "dip": ([(0, -9), (5, -16), (6, -9), (15, -9), (16, -9)], 6, False),
        "band": ([(0, -9), (10, -9), (11, -16), (12, -9), (13, -16.9)], 0, False),
        "clear": ([(0, -9), (10, -9), (11, -17)], 0, True),
        "gap": ([(0, -9), (1, -9), (30, -9), (40, -9)], 0, False),
        "held": ([(0, -19), (5, -6), (30, -19)], 5, True),
        "last": ([(0, -19), (5, -6)], 5, False),
        "slow": ([(0, -20), (20, -9), (40, -9)], 20, False),
        "text": ([(0, -9), (5, '"error"'), (10, -9), (11, '"NaN"')], 0, False),
        "mixed": ([(0, -9), (8, -9), (4, -20), (10, -9), (9, -20)], 10, False),
        "future": ([(9999, -20), (41, -9), (51, -9)], None, False),
        "ahead": ([(100, -9), (110, -9)], 100, False),
    }
    text = "".join(points(case[0], name) for name, case in cases.items())
    found = run(node, text, *options(FREEZER.replace("{d=a}", "")), at=NOON + 2430)
    for name, (_, start, recovers) in cases.items():
        own = [event for event in found if f"t{{d={name}}}" in event]
        wanted = ["firing"] * (start is not None) + ["recovered"] * recovers
        assert kinds(own) == wanted, (name, own)
        assert start is None or stamp(NOON + 60 * start) in own[0], own


def operators_work_on_tables_in_every_mode(node):
    rules = ["a: k.T (degC) <= 2", "b: k:T (degC)<2", "c: k:on = true",
             "d: k:mode == 'Not home'", "e: k:mode != none", 'f: k:"x=y" >= 7',
             "g: k:n > 9007199254740992"]
    rows = ["3,false,none,1,9007199254740992", "2,true,not home,7,9007199254740993",
            ",,,,", "NaN,true,none,7,1"]
    text = 'time,"T (degC)",on,mode,x=y,n\n' + "".join(
        f"{stamp(NOON + i)},{row}\n" for i, row in enumerate(rows))
    for mode in ("all", "incidents", "findings"):
        node.state = node.folder / mode
        found = run(node, text, *options(*rules), "--notify", mode,
                    "--anomaly-sensitivity", "off")
        expect(sorted(event[0] + event.split()[3] for event in found),
               ["fa", "fc", "fd", "fe", "ff", "fg", "rd", "re", "rg"])


def uplinks_and_series_beyond_the_limit_are_checked(node):
    text = "".join(frame.line() for name in "abc" for frame in simulate(30, name))
    found = run(node, text, *UPLINKS, *options("n: x:n >= 20 for 270s"),
                "--max-series", "2", "--late-after", "off", stream="x")
    assert "without sensor checks" in node.said, node.said
    expect([event.endswith("(value 25)") for event in found], [True] * 3)


def names_select_databases_and_tags(node):
    server = Influx(node, *options(r"a: k@one@autogen:t{d=x\,y} > 5",
                                   'b: k@two@autogen:t{ e="p q" } > 5',
                                   "c: Küche 1.a.b = 1"))
    for name in ("one", "two"):
        server.write("k,d=x\\,y,e=p\\ q t=9\nk,d=x t=9", f"/write?db={name}")
    server.write("Küche\\ 1 a.b=true")
    expect(sorted((each["rule"], each["stream"]) for each in active(server)),
           [("a", "k"), ("b", "k@two@autogen"), ("c", "Küche 1")])
    server.ask("POST", "/query?db=two&q=DROP+MEASUREMENT+k")
    assert "was dropped" in events(node, 4)[3] and len(active(server)) == 2


def an_import_sends_only_what_lasts(node):
    server = Influx(node, *options(HOT), "--notify", "incidents",
                    QRES_CLOCK=clock(NOON))
    server.write(points((m, 9 * (m % 2)) for m in range(-900, -100)))
    expect(sum(each["kind"] == "rule" for each in listing(server)["alerts"]), 400)
    assert "qres_rule_firing{" not in server.ask("GET", "/metrics").text
    server.stop()
    assert not events(node)
    (event,) = run(node, points([(0, 8)]), *options(HOT),
                   "--anomaly-sensitivity", "off")
    assert f"since {stamp(NOON - 6060)} (value 8)" in event, event


def a_backlog_without_timestamps_sends_its_last_state(node):
    (node.folder / "log").write_text("t,u\n" + "1,1\n9,2\n" * 20)
    process = node.start("--follow", "k=log", *options(HOT))
    events(node, 1)
    node.shut_down(process)
    expect(kinds(events(node)), ["firing"])


def flapping_is_limited_but_no_series_is_left_out(node):
    found = run(node, points((m, 9 * (m % 2)) for m in range(-59, -1)), *options(HOT))
    expect(kinds(found), ["firing", "recovered"] * 29)
    found = run(node, "k,d=b t=1\nk,d=b t=9\n" * 50, *options(HOT))
    expect(kinds(found), ["firing", "recovered"] * 30)
    found = run(node, "".join(points([(0, 9)], i) for i in range(80)), *options(HOT))
    expect((kinds(found), len(set(found))), (["firing"] * 81, 81))


def a_clock_that_was_set_back_is_followed(node):
    start = int(time.time())
    server = Influx(node, *options(HOT), QRES_CLOCK=f"{start},{NOON},60")
    server.write(points([(0, 1)]))

    def is_firing():
        server.write(f"k,d=a t=9 {int((time.time() - start) * 60)}")
        return "firing" in kinds(events(node))

    node.wait_for(is_firing)


# ---- restarts ---------------------------------------------------------------


def a_crash_neither_loses_nor_repeats(node):
    for minute, value, state, count in ((0, -9, "pending", 0), (10, -9, "firing", 1),
                                        (11, -9, "firing", 1), (12, -20, "ok", 2),
                                        (10, -9, "ok", 2)):
        server = Influx(node, *options(FREEZER), QRES_CLOCK=clock(NOON + 900))
        server.write(points([(minute, value)]))
        expect(listing(server)["rules"][0]["state"], state)
        expect(len(active(server)), state == "firing")
        crash(server)
        events(node, count)
    run(node, "", *options(FREEZER))
    expect(kinds(events(node)), ["firing", "recovered"])


def a_value_holds_across_a_restart(node):
    assert not run(node, points([(0, -20), (1, -9)]), *options(FREEZER), at=NOON + 60)
    later = NOON + 3600
    (event,) = run(node, points([(60, -9)]), *options(FREEZER), at=later)
    assert f"since {stamp(NOON + 60)}" in event, event


def events_wait_for_a_program_that_hangs(node):
    script = 'echo "$1 $2 $QRES_TEXT" >>events; while [ -e hang ]; do sleep 1; done'
    (node.folder / "hang").touch()
    text = "".join(points([(0, 9)], i) for i in range(30))
    try:
        process = node.start("--stdin", "k", "--exec", f"sh -c '{script}' sh",
                             "--rule", HOT, QRES_CLOCK=clock(NOON, 12))
        assert node.end(process, text) == 0, node.said
    finally:
        (node.folder / "hang").unlink()
    assert len(events(node, 16)) == 16 and "next start: 30" in node.said, node.said
    run(node, "", *options(HOT))
    expect((len(events(node)), len(set(events(node)))), (16 + 30, 30))


def a_state_fires_without_a_second_row(node):
    words = options("door: k:t = open for 1h")
    server = Influx(node, *words, QRES_CLOCK=clock(NOON))
    server.write(points([(0, '"open"')]))
    crash(server)
    assert not events(node)
    Influx(node, *words, QRES_CLOCK=clock(NOON + 3600, 10))
    assert "t{d=a} is open since" in events(node, 1)[0]


def a_reload_resolves_changed_and_removed_rules(node):
    config = node.folder / "qresd.ini"
    config.write_text("".join(f"rule = {name}: k:t > 5\n" for name in "abc"))
    server = Influx(node, *HOOK, "--config", str(config))
    server.write("k t=9")
    events(node, 3)
    config.write_text("rule = b: k:t > 50\nrule = a:k:t>5 ; the same\n")
    server.process.send_signal(signal.SIGHUP)
    expect(sorted(events(node, 5)[3:]),
           [f"recovered k rule {name} ended for t: the rule was {word}"
            for name, word in (("b", "changed"), ("c", "removed"))])
    expect([each["rule"] for each in active(server)], ["a"])
    assert node.record("", "--rule", HOT) != 0 and "another recorder" in node.said
    assert node.record("", *HOOK) == 0 and len(events(node)) == 5
    server.stop()
    config.write_text("watch-days = 0\n")
    expect(kinds(run(node, "", *HOOK, "--config", "qresd.ini")), ["recovered"])
    assert not (node.state / "alerts/rules").exists()


def other_recorders_leave_the_rules_of_a_stopped_one(node):
    words = options(FREEZER.replace("{d=a}", ""))
    server = Influx(node, *words, QRES_CLOCK=clock(NOON))
    server.write(points([(-10, 9), (0, 9)]) + points([(0, 9)], "b"))
    (alert,) = active(server)
    for action in ("acknowledge", "silence?for=1h"):
        expect(act(server, alert, action), 204)
    server.stop()
    for rules in ((), ("cold: x:t < 0",), ()):
        assert not run(node, "x t=1\n", *options(*rules), at=NOON + 5400, stream="x")
    server = Influx(node, *words, QRES_CLOCK=clock(NOON + 5400))
    expect(kinds(events(node, 2)), ["firing"] * 2)  # the silence has ended
    (found,) = active(server)
    assert found["id"] == alert["id"] and found["acknowledged_ms"], found
    expect(listing(server)["rules"][0]["pending"], 1)
    server.stop()
    Influx(node, *HOOK, QRES_CLOCK=clock(NOON + 5400)).stop()
    expect(kinds(events(node, 3)[2:]), ["recovered"])


def mqtt_delivers_after_an_outage_and_a_crash(node):
    with Broker(node.folder) as broker, Client(broker.port) as listener:
        words = (*options("hot: k:temp > 5"), "--mqtt-events", "events", "--mqtt")
        listener.subscribe("events")
        server = Influx(node, *words, f"mqtt://127.0.0.1:{broker.second}")
        server.write("k,d=a temp=9")
        events(node, 1)
        crash(server)
        server = Influx(node, *words, broker.url, "--topic", "k=in/+d")
        expect(json.loads(listener.receive())["kind"], "firing")
        node.hear(server.process, "subscribed to")
        expect(act(server, active(server)[0], "silence?for=1h"), 204)
        broker.publish([("in/a", '{"temp":1}'), ("in/a", '{"temp":8}'),
                        ("in/b", '{"temp":7}'), ("in/b", '{"temp":2}')])
        for kind in ("firing", "recovered"):
            event = json.loads(listener.receive())
            assert event["kind"] == kind and "{d=b}" in event["text"], event
        server.stop()
        server = Influx(node, *words, broker.url)
        expect(act(server, active(server)[0], "unsilence"), 204)
        assert b"(value 8)" in listener.receive()
        server.stop()
    expect(kinds(events(node)), ["firing", "firing", "recovered", "firing"])


def retained_values_replace_the_restored_ones(node):
    with Broker(node.folder) as broker, Client(broker.port) as client:
        words = (*options("door: z:contact = false for 5m"), "--mqtt", broker.url)
        client.retain_unqueued("z/b", f'{{"time":"{stamp(NOON)}","contact":false}}')
        for contact, at in (("false", NOON), ("true", NOON + 900)):
            client.retain_unqueued("z/a", f'{{"contact":{contact}}}')
            server = Influx(node, *words, "--topic", "z=z/+d",
                            QRES_CLOCK=clock(at, 1 if at == NOON else 2))
            wanted = (2, 0) if at == NOON else (0, 1)
            node.wait_for(lambda server=server, wanted=wanted: wanted == tuple(
                listing(server)["rules"][0][key] for key in ("pending", "firing")))
            events(node, wanted[1])
            server.stop()
    (event,) = events(node)
    assert "contact{d=b} is false" in event, event
    expect(rows(node, "z"), [{"d": "b", "contact": False}])


def a_repeated_retained_state_ends_no_alert(node):
    with Broker(node.folder) as broker:
        broker.publish([("k", '{"wet":false}')], retain=True)
        for at, firing in ((NOON, 1), (NOON + 30, 1), (NOON + 900, 1)):
            server = Influx(node, *options("leak: k:wet = true"), "--mqtt", broker.url,
                            "--topic", "k=k", QRES_CLOCK=clock(at))
            node.wait_for(lambda: node.status()["mqtt"]["skipped"]["retained"])
            if at == NOON:
                broker.publish([("k", '{"wet":true}')])
            events(node, 2 - firing)
            expect(listing(server)["rules"][0]["firing"], firing)
            server.stop()
            assert ("may be outdated" in node.said) == (at != NOON), node.said


def a_stale_retained_measurement_ends_no_alert(node):
    with Broker(node.folder) as broker:
        broker.publish([("k", '{"t":-19}')], retain=True)
        for value in (9.5, 9.7):
            server = Influx(node, *options(HOT), "--mqtt", broker.url, "--topic", "k=k")
            node.wait_for(lambda: node.status()["mqtt"]["skipped"]["retained"])
            broker.publish([("k", f'{{"t":{value}}}')])
            node.wait_for(lambda: node.status()["mqtt"]["received"] >= 2)
            events(node, 1)
            server.stop()
    assert "recovered" not in node.said + str(events(node)), node.said


def a_reload_starts_new_rules_from_stored_values(node):
    config = node.folder / "qresd.ini"
    config.write_text("watch-days = 0\n")
    others = "".join(f"{stamp(at)},,1\n" for at in range(NOON - 5000, NOON))
    run(node, f"time,battery,t\n{stamp(NOON - 6000)},7,1\n{others}", stream="table")
    server = Influx(node, *HOOK, "--config", str(config), "--post", "table",
                    QRES_CLOCK=clock(NOON, 10))
    server.write("z,d=a battery=5\nz,d=b battery=50")
    config.write_text("rule = low: *:battery < 20\n")
    server.process.send_signal(signal.SIGHUP)
    expect(sorted(event[-9:] for event in events(node, 2)), ["(value 5)", "(value 7)"])
    expect(listing(server)["rules"][0]["series"], 3)


# ---- mistakes ---------------------------------------------------------------


def errors_name_the_remedy(node):
    for rule, remedy in {
        "k.t > 5": "start with a name", "a: t > 5": "STREAM:FIELD",
        "a: k:t above 5": "expected >", "a: k:t => 5": "expected >",
        "a: k:t > 5C": "without a unit", "a: k:t > 1,500": "a number",
        "a: k:t > nan": "a number", "a: k:t =": "expected a value",
        "a: k:t{d=a > 5": "expected }", "a: k:t{d=~a} > 5": "omit a tag",
        "a: k:t > 5 for 10": "such as 90s", "a: k:t > 5 and u < 2": "one rule for",
        "a: k:t > 5 clear 6": "clear below", "a: k:t < 5 clear 4": "clear above",
        "a: k:t = 5 clear 4": "remove clear", 'a: k:t = "x': "closing quote",
        HOT: "rename", '"a: k:t > 5"': "remove the quotes",
        "a: k no data": "for 30m", "a: {d=a} no data for 5m": "any stream",
        "a: k no data for 5m clear 1": "remove clear",
        "a: k:t > 5 # hot": "semicolon", "a:\xa0k:t > 5": "no-break",
    }.items():
        done = run_qresd(node, "--stdin", "k", "--show", *options(HOT, rule))
        assert done.returncode == 2 and remedy in done.stderr, (rule, done.stderr)
    config = node.folder / "shown.ini"
    done = run_qresd(node, "--stdin", "k", "--show", "--rule", FREEZER)
    config.write_text(done.stdout)
    done = run_program("qresd", "--config", config, "--show")
    assert f"rule = {FREEZER} " in done.stdout, done.stderr


def a_typo_is_visible(node):
    problems = {"a: kitchn:temp > 1": '"kitchen"', "b: kitchen:temp{d=b} > 1": "tags",
                "c: kitchen:tmep > 1": '"temp"', "d: kitchen:temp = open": "type"}
    server = Influx(node, *options(*problems, "e: kitchen:temp > 5"))
    server.write("kitchen,d=a temp=3")
    *wrong, right = listing(server)["rules"]
    for rule, problem in zip(wrong, problems.values(), strict=True):
        assert problem in rule["problem"], rule
        assert server.metric(f'qres_rule_problem{{rule="{rule["name"]}"}}') == 1
    expect((wrong[0]["state"], right["state"], right["problem"]),
           ("unmatched", "ok", None))
    server.stop()
    expect(node.said.count("warning: rule"), 4)


# ---- acknowledgements and silences ------------------------------------------


def marks_survive_a_crash_and_a_restore(node):
    server = Influx(node, *options(HOT), QRES_CLOCK=clock(NOON))
    server.write(points([(-9, 9)]))
    (alert,) = active(server)
    for action in ("acknowledge", "silence?for=2h"):
        expect(act(server, alert, action), 204)
    node.crash(server.process)
    for command in ("backup", "restore"):
        done = run_program("qres", command, "--state", node.state, node.folder / "copy")
        assert done.returncode == 0, done.stderr
        node.state = node.folder / "restored"
    assert run_program("qres", "check", "--state", node.state).returncode == 0
    server = Influx(node, *options(HOT), QRES_CLOCK=clock(NOON))
    (found,) = active(server)
    assert found["id"] == alert["id"] and found["acknowledged_ms"], found
    expect([found["acknowledged_by"], found["silenced_by"],
            listing(server)["silences"][0]["by"]], 3 * ["local-admin"])
    read_metrics(server.ask("GET", "/metrics").text)
    labels = 'rule="hot",stream="k",series="t{d=a}"'
    for name in (f"qres_rule_firing{{{labels}}}", "qres_alerts_acknowledged",
                 f'qres_alert_silenced{{kind="rule",{labels},node="",number=""}}'):
        expect(server.metric(name), 1)
    server.write(points([(-8, 1), (-7, 8)]))
    (found,) = active(server)
    assert found["silenced_until_ms"] and not found["acknowledged_ms"], found
    expect(act(server, alert, "unacknowledge"), 204)
    assert not any(each["acknowledged_ms"] for each in listing(server)["alerts"])
    server.stop()
    expect(kinds(events(node)), ["firing"])
    for wanted in (["firing"], []):
        expect(kinds(run(node, "", *options(HOT), at=NOON + DAY_S)), wanted)


def names_outlast_their_alerts_and_silences(node):
    def names():
        alerts = sorted(listing(server)["alerts"], key=lambda each: each["start_ms"])
        return [(each["acknowledged_by"], each["silenced_by"]) for each in alerts]

    node.silence("frozen", "old", ["t"])  # as release 0.7 stored it
    server = Influx(node, *options(HOT), QRES_CLOCK=clock(NOON))
    expect(listing(server)["silences"][0]["by"], None)
    server.write(points([(-9, 9), (-8, 1)]))
    server.write(points([(-7, 9)]))
    (alert,) = active(server)
    for action in ("acknowledge", "silence?for=2h"):
        expect(act(server, alert, action), 204)
    server.write(points([(1, 1), (2, 9)]))
    admin = "local-admin"
    wanted = [(None, None), (admin, admin), (None, None)]
    expect(names(), [*wanted[:2], (None, admin)])
    expect(act(server, alert, "unsilence"), 204)
    expect(names(), wanted)
    crash(server)
    assert run_program("qres", "check", "--state", node.state).returncode == 0
    server = Influx(node, *options(HOT), QRES_CLOCK=clock(NOON + 600))
    server.write(points([(8, 1), (9, 9)]))
    expect(names(), [*wanted, (None, None)])
    expect([each["stream"] for each in listing(server)["silences"]], ["old"])
    expect(act(server, alert, "unacknowledge"), 204)
    changes = server.ask("GET", "/api/v1/changes").json()["changes"]
    expect([(each["by"], each["text"].split(": hot: ")[0]) for each in changes], [
        (admin, f"{admin} at 127.0.0.1 (HTTP) {action} the alert on k t{{d=a}}")
        for action in ("acknowledged", "silenced for 2 h 0 min", "ended the silence of",
                       "unacknowledged")])
    node.hear(server.process, "unacknowledged the alert on k")
    server.stop()


def a_recovery_waits_for_the_end_of_its_silence(node):
    server = Influx(node, *options(HOT))
    server.write("k t=9")
    act(server, active(server)[0], "silence?for=1d")
    server.write("k t=1")
    node.hear(server.process, "t is 1; not sent: silenced")
    expect(act(server, listing(server)["silences"][0], "silence?for=1s"), 204)
    expect(kinds(events(node, 2)), ["firing", "recovered"])
    assert not listing(server)["silences"]


def a_postponed_recovery_has_a_value_that_passes(node):
    words = options("hot: k:t > 5 for 10m")
    server = Influx(node, *words, QRES_CLOCK=clock(NOON + 900))
    server.write(points([(0, 9), (10, 9)]))
    expect(act(server, active(server)[0], "silence?for=1m"), 204)
    server.write(points([(11, 1), (12, 77)]))
    server.stop()
    assert not run(node, "", *words, at=NOON + 1200)
    (event,) = run(node, points([(19, 2)]), *words, at=NOON + 1200)
    assert event.startswith("recovered") and event.endswith(" is 2"), event


def a_silenced_incident_covers_the_detectors_of_its_device(node):
    words = (*options("v: air:v > 500"), "--notify", "all", "--late-after", "off",
             "--watch-days", "0")
    server = Influx(node, *words, QRES_CLOCK=clock(time_of(2300)))
    server.write(lines(range(NOW)) + lines([NOW], t=90))
    node.hear(server.process, "incident on device")
    (incident,) = listing(server)["incidents"]
    for action in ("acknowledge", "silence?for=1d"):
        expect(act(server, incident, action), 204)
    assert listing(server)["incidents"][0]["acknowledged_ms"]
    server.stop()
    text = lines(range(NOW + 1, 2000)) + lines(range(2000, 2300), t=85)
    text += lines([2300], t=85, v=900)
    expect(kinds(run(node, text, *words, at=time_of(2300))), ["firing"])
    assert "is stuck at 85" in node.said and "incident on" in node.said, node.said
    found = run(node, "", *words, at=time_of(2300) + 2 * DAY_S)
    assert {"still", "incident"} <= set(kinds(found)), found


def silences_cover_outages_and_the_sensor_check(node):
    header, *rows = stations(1100)
    assert node.record("\n".join([header, *rows, ""]), "--watch-days", "0") == 0
    server = Influx(node, "--post", "x")
    node.wait_for(lambda: active(server, "missing"))
    expect(act(server, active(server, "missing")[0], "silence?for=1d"), 204)
    assert any(each["silence"] for each in listing(server)["incidents"])
    server.stop()
    for path in node.state.glob("watched/*"):
        path.unlink()  # so that the fault is new again
    server = Influx(node, "--post", "x", *HOOK)
    node.hear(server.process, "has been offline")
    server.stop()
    assert "missing" not in kinds(events(node))
    server = Influx(node, "--post", "x", *HOOK, "--watch-days", "0",
                    QRES_CLOCK=clock(int(time.time()) + DAY_S // 2, 10000))
    node.wait_for(lambda: active(server, "silent"))
    expect(act(server, active(server, "silent")[0], "silence?for=365d"), 204)
    server.ask("POST", "/api/v1/streams/x/samples", f"{header}\n{rows[-1]}\n".encode(),
               {"Content-Type": "text/csv"})
    node.hear(server.process, "receiving data again")
    server.stop()
    assert "back" not in kinds(events(node))


def silenced_anomalies_are_counted_separately(node):
    server = Influx(node, "--late-after", "off", "--watch-days", "0",
                    QRES_CLOCK=clock(time_of(2000)))

    def counts():
        return [server.metric(f'qres_stream_anomalies{part}_total{{stream="air"}}')
                for part in ("", "_unsilenced")]

    server.write(lines(range(NOW)) + lines([NOW], t=90))
    total, unsilenced = counts()
    expect(act(server, listing(server)["incidents"][0], "silence?for=1d"), 204)
    server.write(lines(range(NOW + 1, 2000)) + lines([2000], t=300))
    assert counts()[0] > total == unsilenced == counts()[1] > 0, counts()


def marks_require_the_writer_and_a_disk(node):
    for name in ("write", "read"):
        (node.folder / name).write_text(TOKEN + name)
        (node.folder / name).chmod(0o600)
    server = Influx(node, "--rule", HOT, "--token-file", "write",
                    "--read-token-file", "read", preload=controlled_disk(node))
    writer = {"Authorization": f"Bearer {TOKEN}write"}
    server.write("k t=9", headers=writer)
    (alert,) = server.ask("GET", "/api/v1/alerts", None, writer).json()["alerts"]
    for action in ("acknowledge", "unacknowledge", "silence?for=1h", "unsilence"):
        expect([act(server, alert, action),
                act(server, alert, action, Authorization=f"Bearer {TOKEN}read"),
                act(server, alert, action, Origin="http://localhost:1", **writer),
                act(server, {"id": "0" * 16}, action, **writer),
                act(server, alert, action, **writer)], [401, 403, 403, 404, 204])
    for query in ("", "?for=5", "?for=-1h", "?for=366d"):
        expect(act(server, alert, "silence" + query, **writer), 400)
    (node.folder / "broken").touch()
    expect(act(server, alert, "silence?for=1h", **writer), 503)
    assert not server.ask("GET", "/api/v1/alerts", None, writer).json()["silences"]
    (node.folder / "broken").unlink()
    server.stop()


CASES = (
    events_wait_for_a_program_that_hangs,  # first, because it takes a minute
    durations_follow_the_timestamps,
    operators_work_on_tables_in_every_mode,
    uplinks_and_series_beyond_the_limit_are_checked,
    names_select_databases_and_tags,
    an_import_sends_only_what_lasts,
    a_backlog_without_timestamps_sends_its_last_state,
    flapping_is_limited_but_no_series_is_left_out,
    a_clock_that_was_set_back_is_followed,
    a_crash_neither_loses_nor_repeats,
    a_value_holds_across_a_restart,
    a_state_fires_without_a_second_row,
    a_reload_resolves_changed_and_removed_rules,
    other_recorders_leave_the_rules_of_a_stopped_one,
    mqtt_delivers_after_an_outage_and_a_crash,
    retained_values_replace_the_restored_ones,
    a_repeated_retained_state_ends_no_alert,
    a_stale_retained_measurement_ends_no_alert,
    a_reload_starts_new_rules_from_stored_values,
    errors_name_the_remedy,
    a_typo_is_visible,
    marks_survive_a_crash_and_a_restore,
    names_outlast_their_alerts_and_silences,
    a_recovery_waits_for_the_end_of_its_silence,
    a_postponed_recovery_has_a_value_that_passes,
    a_silenced_incident_covers_the_detectors_of_its_device,
    silences_cover_outages_and_the_sensor_check,
    silenced_anomalies_are_counted_separately,
    marks_require_the_writer_and_a_disk,
)

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
