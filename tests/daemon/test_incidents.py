#!/usr/bin/env python3
"""test_incidents.py: incidents, late rows and the shape signals in the recorder.

Usage: test_incidents.py BUILD [CASE...]. Prints TAP.
"""

import math
import random
import shutil
import sys

from harness import DAY_S, NOON, ROOT, clock, main, stamp, stations
from influx_recorder import Influx

HOOK = ("--exec", "sh -c 'echo \"$1 $2 $QRES_TEXT\" >>events' sh")
BOTH = (*HOOK, "--notify", "all")
GROUPED = (*HOOK, "--notify", "incidents")
REPLAY = (*GROUPED, "--late-after", "off", "--watch-days", "0")
NOW = 1000  # the row whose timestamp is NOON


def time_of(row):
    return NOON + 600 * (row - NOW)


def lines(rows, device="a", **fixed):
    def fields(row):
        values = {name: 20 + (row * 7 + k) % 11 / 10 for k, name in enumerate("tuv")}
        return ",".join(f"{name}={x}" for name, x in (values | fixed).items())

    return "".join(f"air,id={device} {fields(row)} {time_of(row)}\n" for row in rows)


def take_events(node):
    """The hook's calls since the last time."""
    path = node.folder / "events"
    path.touch()
    events = sorted(path.read_text().splitlines())
    path.unlink()
    return events


def run(node, row, text, *options):
    process = node.start("--stdin", "x", *options, QRES_CLOCK=clock(time_of(row)))
    assert node.end(process, text) == 0, node.said
    return take_events(node)


def kinds(events):
    return [event.split()[0] for event in events]


def incidents(server):
    return server.ask("GET", "/api/v1/alerts").json()["incidents"]


def one_cause_is_one_event_even_after_a_crash(node):
    assert not run(node, NOW, lines(range(NOW)) + lines(range(NOW), "b"), *GROUPED)
    fault = lines([NOW], t=90, u=50) + lines([NOW], "b")
    server = Influx(node, *GROUPED, QRES_CLOCK=clock(NOON))
    server.write(fault)
    journal = node.state / "alerts/journal"
    # The state 2 is "reported". An update of the history may append a line after it.
    node.wait_for(lambda: journal.exists() and b"\t2\n" in journal.read_bytes())
    assert server.metric("qres_incidents_total") == 1
    node.wait_for(lambda: node.status()["notifications"]["queued"] == 0)
    node.crash(server.process)
    server = Influx(node, *GROUPED, QRES_CLOCK=clock(time_of(NOW + 1)))
    server.write(fault + lines([NOW + 1], t=90, u=50, v=70))
    (incident,) = incidents(server)
    assert (incident["device"], incident["columns"]) == ("{id=a}", ["t", "u", "v"])
    assert server.metric(
        'qres_incident{stream="air",device="{id=a}",node="",number="1"}') == 1
    server.stop()
    (event,) = take_events(node)
    assert event.startswith(
        f"incident air incident on device {{id=a}} since {stamp(NOON)}: t: "), event
    assert event.endswith("; also u"), event


def notify_selects_the_events(node):
    text = lines(range(NOW)) + lines([NOW], t=90, u=50)
    for choice, counts in (("", (2, 0)), ("findings", (2, 0)), ("all", (2, 1)),
                           ("incidents", (0, 1))):
        node.state = node.folder / f"state{choice}"
        found = kinds(run(node, NOW, text, *HOOK, *("--notify", choice) * bool(choice)))
        assert (found.count("anomaly"), found.count("incident")) == counts, found
        assert node.said.count("incident on device") == 1, node.said
    for option in ("--notify", "--late-after", "--anomaly-shape"):
        assert node.record("", option, "5") == 2 and "expected" in node.said


def a_fault_lasts_and_hides_no_other(node):
    text = lines(range(NOW)) + lines(range(NOW, 1200), t=85)
    assert kinds(run(node, 1200, text, *REPLAY)) == ["incident"]
    text = lines(range(1200, 1300), t=85) + lines([1300], t=85, v=900)
    (event,) = run(node, 1300, text, *REPLAY)
    assert "Z: v: " in event, event
    text = lines(range(1301, 1400), t=85) + lines(range(1400, 1420))
    assert not run(node, 1420, text, *REPLAY)
    (event,) = run(node, 1440, lines(range(1420, 1440)), *REPLAY)
    assert event.startswith("resolved air") and "t: the value is stuck" in event, event
    assert not run(node, 1460, lines(range(1440, 1460)), *REPLAY)


def a_frozen_station_is_one_incident(node):
    header, *rows = (ROOT / "samples/jena.csv").read_text().splitlines()
    cells = [rows[min(i, 1500)].split(",", 1)[1] for i in range(2000)]
    rows = [f"{stamp(time_of(i))},{text}" for i, text in enumerate(cells)]
    events = run(node, 2000, "\n".join([header, *rows, ""]), *REPLAY)
    assert sum("stuck" in event for event in events) == 1, events


def the_sensor_check_continues_an_ended_incident(node):
    header, *rows = stations(1100)
    rows = [row.split(",") for row in rows[:860]]  # before its own faults
    for i, row in enumerate(rows):
        row[0] = stamp(NOON - 3600 * (len(rows) - i))
        row[2] = f"{float(row[2]) + 30 * (i >= 740):.1f}"
    name = header.split(",")[2]
    options = (*GROUPED, "--late-after", "off")
    text = "\n".join([header, *map(",".join, rows), ""])
    events = run(node, NOW - 144, text, *options, "--watch-days", "0")
    assert sum(f"{rows[740][0]}: {name}" in event for event in events) == 1, events
    assert not run(node, NOW, "", *options, "--watch-days", "0")
    server = Influx(node, "--post", "x", *options, QRES_CLOCK=clock(NOON))
    node.hear(server.process, "has been faulty")
    (incident,) = (each for each in incidents(server) if each["end_ms"] is None)
    assert {"anomaly", "suspect"} <= set(incident["kinds"]), incident
    assert [each["number"] for each in incidents(server)].count(incident["number"]) == 1
    server.stop()
    assert not take_events(node)


def an_import_is_shown_but_not_sent(node):
    server = Influx(node, *BOTH, "--watch-days", "0", QRES_CLOCK=clock(NOON + DAY_S))
    server.write("".join(lines(range(NOW), k) + lines([NOW], k, t=90, u=50)
                         for k in range(30)))
    assert [each["is_late"] for each in incidents(server)] == [True] * 30
    assert server.metric("qres_incidents_active") == 0
    assert server.metric('qres_stream_rows_late_total{stream="air"}') == 30 * 1001
    # It has not used up the allowance of current rows.
    server.write(lines(range(NOW + 1, 1144), 0) + lines([1144], 0, v=900))
    server.stop()
    events = take_events(node)
    assert {"anomaly", "incident"} <= set(kinds(events)), events
    assert all("{id=0}" in event and stamp(NOON) not in event for event in events)
    assert node.said.count("late-after = off") == 1


def a_late_fault_is_sent_if_it_persists(node):
    text = lines(range(800)) + lines(range(800, NOW), t=85)
    events = run(node, NOW, text, *BOTH, "--watch-days", "0")
    assert kinds(events) == ["incident", "still", "storm"], events
    assert events[1].endswith("t{id=a} is stuck at 85.0"), events


def an_end_is_sent_only_after_its_start(node):
    draw = random.Random(1)
    text = lines(range(800)) + lines(range(800, 980), t=85) + lines([NOW])
    assert "moves" not in kinds(run(node, NOW, text, *HOOK))
    assert "no longer stuck" in node.said
    text = lines(range(970), "b") + "".join(
        lines([row], "b", t=draw.randrange(900)) for row in range(970, NOW))
    found = kinds(run(node, NOW, text + lines(range(NOW, 1140), "b"), *HOOK))
    assert found.count("storm") == 1 and node.said.count("anomaly detected") == 2


def a_daily_upload_is_sent_after_a_restart(node):
    def table(rows, t=None):
        return "".join(f"{stamp(time_of(i))},{t or 20 + i % 11 / 10}\n" for i in rows)

    for header, form in (("", lines), ("time,t\n", table)):
        node.state = node.folder / form.__name__
        assert not run(node, NOW, header + form(range(NOW)), *GROUPED)
        text = form(range(NOW, 1050)) + form([1050], t=90) + form(range(1051, 1144))
        events = run(node, 1144, header + text, *GROUPED)
        assert kinds(events) == ["incident"], node.said


def a_fault_of_another_column_is_named(node):
    server = Influx(node, *REPLAY, QRES_CLOCK=clock(time_of(1400)))
    server.write(lines(range(NOW)) + lines([NOW], t=90))
    node.wait_for(lambda: server.metric("qres_incidents_total") == 1)
    server.write(lines(range(NOW + 1, 1400), u=20.5))
    assert len(incidents(server)) == 1
    server.stop()
    spike, stuck = take_events(node)
    assert "Z: t: " in spike and "also" not in spike, spike
    assert "Z: u: the value is stuck" in stuck, stuck


def a_restored_fault_gets_an_incident(node):
    (node.state / "alerts").mkdir(parents=True)
    (node.state / "alerts/journal").write_text(
        f"silent\t0\t{NOON - DAY_S}\t-\t{NOON}\tair\t{{id=a}}\tno data\n")
    for _ in range(2):
        server = Influx(node, *GROUPED, QRES_CLOCK=clock(NOON))
        assert [each["kinds"] for each in incidents(server)] == [["silent"]]
        assert server.metric("qres_incidents_active") == 1
        server.stop()
    assert kinds(run(node, NOW, lines([NOW]), *GROUPED)) == ["resolved"]
    assert not run(node, NOW + 2, "", *GROUPED)


def zero_is_no_incident_without_anomaly_detection(node):
    text = "".join(lines(range(800), t) + lines(range(800, NOW), t, t=t) for t in "05")
    (event,) = run(node, NOW, text, *REPLAY, "--anomaly-sensitivity", "off")
    assert "{id=5}" in event, event


def many_incidents_wait_for_the_hook(node):
    server = Influx(node, *GROUPED, QRES_CLOCK=clock(NOON))
    server.write("".join(lines(range(700, NOW), k) + lines([NOW], k, t=900)
                         for k in range(65)))
    node.wait_for(lambda: server.metric("qres_incidents_total") == 65)
    server.stop()
    counts = [int(event.split()[7]) if "further" in event else 1
              for event in take_events(node)]
    assert sum(counts) == 65 and len(counts) > 60, counts


def shape_is_optional_and_saved(node):
    draw = random.Random(1)
    values = [math.sin(i * math.pi / 45) + 0.5 * (i % 90 == 67) + draw.gauss(0, 0.01)
              for i in range(6300)]
    values[6030:6120] = [0.4 * math.sin(i * math.pi / 15) for i in range(90)]
    rows = [f"pump p={x:.3f} {NOON - 6300 + i}\n" for i, x in enumerate(values)]
    for choice in ("no", "yes"):
        node.state = node.folder / choice
        options = (*HOOK, "--anomaly-shape", choice)
        run(node, NOW, "".join(rows[:5900]), *options)
        events = run(node, NOW, "".join(rows[5900:]), *options)
        assert ("anomaly" in kinds(events)) == (choice == "yes"), events
        assert (node.state / "detectors/pump.shape").exists() == (choice == "yes")
    for extension in ("shape", "history"):
        path = node.state / f"detectors/pump.{extension}"
        path.write_bytes(path.read_bytes()[::-1])
    run(node, NOW, f"pump p=0 {NOON}\n", *options)
    assert node.said.count("damaged") == 2 and "pump.bin" not in node.said, node.said


def detectors_of_release_0_4_continue(node):
    saved = ROOT / "tests/compat/released/0.4/stored/alerts/state/detectors"
    text = f"hall,id=1 temp=500 {time_of(NOW)}\n"
    assert not run(node, NOW, text, *HOOK), "a new detector cannot judge one row"
    for choice in ("no", "yes"):
        node.state = node.folder / choice
        shutil.copytree(saved, node.state / "detectors")
        events = run(node, NOW, text, *BOTH, "--anomaly-shape", choice)
        assert kinds(events) == ["anomaly", "incident"], node.said
        assert "damaged" not in node.said


CASES = (
    one_cause_is_one_event_even_after_a_crash,
    notify_selects_the_events,
    a_fault_lasts_and_hides_no_other,
    a_frozen_station_is_one_incident,
    the_sensor_check_continues_an_ended_incident,
    an_import_is_shown_but_not_sent,
    a_late_fault_is_sent_if_it_persists,
    an_end_is_sent_only_after_its_start,
    a_daily_upload_is_sent_after_a_restart,
    a_fault_of_another_column_is_named,
    a_restored_fault_gets_an_incident,
    zero_is_no_incident_without_anomaly_detection,
    many_incidents_wait_for_the_hook,
    shape_is_optional_and_saved,
    detectors_of_release_0_4_continue,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
