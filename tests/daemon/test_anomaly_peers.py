#!/usr/bin/env python3
"""test_anomaly_peers.py: a new series inherits the detector of an established one.

Usage: test_anomaly_peers.py BUILD [CASE...]. Prints TAP.
"""

import math
import random
import re
import signal
import sys

from harness import NOON, clock, main, stamp
from influx_recorder import Influx

PEERS = ("--anomaly-peers", "t")
DAY = 144  # rows
PAST = range(-8 * DAY, 0)


def time_of(row):
    return NOON + 600 * row


def reading(row):
    return 20 + 2 * math.cos(math.tau * row / DAY) + random.Random(row).gauss(0, 0.05)


def spiked(*rows):
    return lambda row: reading(row) + 3 + 2 * (row in rows)


def lines(device, rows, value=reading, stream="air"):
    return "".join(
        f"{stream},id={device} t={value(i):.2f} {time_of(i)}\n" for i in rows
    )


def run(node, text, *options):
    """Returns the device and the time of each alert."""
    process = node.start(
        "--stdin",
        "x",
        "--late-after",
        "off",
        "--watch-days",
        "0",
        *options,
        QRES_CLOCK=clock(time_of(20 * DAY)),
    )
    assert node.end(process, text) == 0, node.said
    return re.findall(r"incident (?:on device {id=(\w+)} )?since (\S+Z)", node.said)


def inherited(server):
    (stream,) = server.ask("GET", "/api/analytics").json()["streams"]
    return {k["name"]: k["inherited"] for k in stream["columns"] if "inherited" in k}


def notifies_of_an_early_spike_among_many_devices(node):
    hook = ("--exec", "sh -c 'echo \"$1 $QRES_TEXT\" >>events' sh")
    server = Influx(node, *PEERS, *hook, QRES_CLOCK=clock(time_of(20)))
    server.write("".join(lines(device, PAST) for device in range(9)))
    server.write(lines("new", range(21), spiked(20)))
    (incident,) = server.ask("GET", "/api/v1/alerts").json()["incidents"]
    assert incident["device"] == "{id=new}"
    assert inherited(server)["t{id=new}"] == {
        "from": "air:t{id=0}",
        "since": time_of(3),
    }
    server.stop()
    events = (node.folder / "events").read_text()
    (usual,) = re.findall(r"anomaly series t{id=new}.* usual value (\S+)", events)
    assert 24.8 < float(usual) < 25.4, "the reason is on the level of the new series"


def finds_a_drift_and_ends_after_two_weeks(node):
    text = lines("old", PAST) + lines("well", range(15 * DAY), spiked())
    text += lines("new", range(DAY), lambda row: reading(row) + row / 30)
    assert {device for device, _ in run(node, text, *PEERS)} == {"new"}, node.said
    assert "t{id=well} no longer needs the detector" in node.said
    node.state = node.folder / "plain"
    assert not run(node, text) and "the detector of" not in node.said
    assert not list(node.state.glob("detectors/*.peers"))


def replaces_a_dead_sensor_across_restarts(node):
    """The old one stopped at its daily peak, and the new one starts in the trough."""
    assert not run(node, lines("old", PAST), *PEERS)
    assert not run(node, lines("new", range(72, 180), spiked()), *PEERS), node.said
    assert "inherits the detector of air:t{id=old}" in node.said
    found = run(node, lines("new", range(180, 190), spiked(181)), *PEERS)
    assert found == [("new", stamp(time_of(181)))] and "inherits" not in node.said
    saved = node.state / "detectors/air.peers"
    saved.write_bytes(saved.read_bytes()[:-1])
    assert not run(node, lines("new", range(190, 205), spiked()), *PEERS)
    assert "air.peers: damaged" in node.said and "inherits" in node.said
    assert not run(node, lines("new", range(205, 210), spiked(208)))
    assert not saved.exists()


def drops_or_refuses_an_unlike_donor_without_a_flood(node):
    cases = {
        "noisier": (1, lambda row: reading(row) + (row > 5) * (-1) ** row),
        "quieter": (1, lambda row: 22 + row // 20 % 2 / 100),
        "coarser": (1, lambda row: round(reading(row))),
        "unit": (1, lambda row: 1.8 * reading(row) + 32),
        "interval": (6, reading),
        "alerts": (1, lambda row: reading(row) + 2 ** (row // 80) * (row % 80 == 79)),
    }
    text = lines("old", PAST)
    for name, (stride, value) in cases.items():
        text += lines(name, range(0, 500 if name == "alerts" else DAY, stride), value)
    found = [device for device, _ in run(node, text, *PEERS) if device != "alerts"]
    assert found == ["noisier", "coarser"], node.said  # first jumps look like spikes
    for name in "unit", "interval", "alerts":
        assert re.search(
            rf"={name}}} (drops|cannot inherit) .*: it.* {name}", node.said
        ), name
    server = Influx(node, *PEERS, QRES_CLOCK=clock(time_of(520)))
    server.write(lines("alerts", range(500, 520)))
    (entry,) = inherited(server).values()
    assert entry["since"] < entry["dropped"] < time_of(500), entry
    assert "too many alerts" in entry["reason"]
    server.stop()


def passes_over_faulty_stale_and_young_donors(node):
    text = lines("stale", range(-16 * DAY, -8 * DAY)) + lines("young", PAST[-200:])
    text += lines("stuck", PAST, lambda row: reading(min(row, -30)))
    text += lines("wild", PAST, lambda row: reading(row) + 6 * (row > -4))
    text += lines("new", range(20)) + lines("sound", PAST, stream="other")
    run(node, text + lines("new", range(20, 40)), *PEERS)
    assert "t{id=new} cannot inherit" in node.said, node.said
    assert "t{id=new} inherits the detector of other:t{id=sound}" in node.said


def a_reload_enables_it_for_tables(node):
    def table(rows, value):
        return 'time,"t"\n' + "".join(
            f"{stamp(time_of(i))},{value(i):.3f}\n" for i in rows
        )

    (node.folder / "old.csv").write_text(table(PAST, reading))
    (node.folder / "new.csv").touch()
    config = node.folder / "q.ini"
    config.write_text(
        "[stream old]\nfollow = old.csv\n[stream new]\nfollow = new.csv\n"
    )
    process = node.start("--config", config, QRES_CLOCK=clock(time_of(9)))
    node.wait_for((node.state / "detectors/old.bin").exists)
    config.write_text("anomaly-peers = t\n" + config.read_text())
    process.send_signal(signal.SIGHUP)
    node.wait_for(lambda: process.log.count("recording to") == 2)
    (node.folder / "new.csv").write_text(table(range(9), reading))
    node.hear(process, "inherits the detector of old:t")
    node.wait_for((node.state / "detectors/new.peers").exists)
    with (node.folder / "new.csv").open("a") as file:
        file.write(f"{stamp(time_of(9))},25\n")
    node.hear(process, "new: incident")
    node.shut_down(process)


def respects_exemptions_and_reports_mistakes(node):
    text = lines("old", PAST) + lines("new", range(30), spiked(20))
    exempt = ("--series", "air:t{id=new} alerts=off")
    assert not run(node, text, "--anomaly-peers", "tmep, t", *exempt)
    assert re.findall(r'anomaly-peers lists "(.*)"', node.said) == ["tmep"]
    run(node, "", *PEERS, "--anomaly-sensitivity", "off")
    assert "anomaly-peers has no effect" in node.said
    assert node.record("", "--anomaly-peers", "t,,u") == 2
    assert "expected field names" in node.said


def prefers_the_donor_with_the_largest_steps(node):
    def bathroom(row):
        return reading(row) + 2 * (row % DAY == 40)

    text = lines("bed", PAST) + lines("bath", PAST, lambda row: bathroom(row) + 1)
    run(node, text, *PEERS)
    assert not run(node, lines("new", range(DAY), bathroom), *PEERS), node.said
    assert "inherits the detector of air:t{id=bath}" in node.said


def a_field_named_value_inherits_only_within_its_unit(node):
    def cold(row):
        return 4 * (reading(row) - 22)

    text = lines("old", PAST, cold) + lines("new", range(20), cold)
    text += lines("volts", range(20), cold, stream="V")
    text += lines("switch", range(20), lambda row: row % 2)
    run(node, text.replace(" t=", " value="), "--anomaly-peers", "value")
    assert re.findall(r"(\w+)} inherits", node.said) == ["new"], node.said
    assert "switch" not in node.said


def warns_once_at_the_limit(node):
    rows = lines("new", range(4))
    text = "".join(rows.replace("new", str(device)) for device in range(4100))
    run(node, lines("old", PAST) + text, *PEERS)
    assert node.said.count("limit of 4096 inherited detectors") == 1, node.said


def a_field_that_is_quiet_after_a_restart_is_not_a_typo(node):
    run(node, lines("old", range(9)), *PEERS)
    run(node, f"plug watts=5 {time_of(9)}\n", *PEERS)
    assert "anomaly-peers lists" not in node.said, node.said


if __name__ == "__main__":
    sys.exit(
        main(
            (
                notifies_of_an_early_spike_among_many_devices,
                finds_a_drift_and_ends_after_two_weeks,
                replaces_a_dead_sensor_across_restarts,
                drops_or_refuses_an_unlike_donor_without_a_flood,
                passes_over_faulty_stale_and_young_donors,
                a_reload_enables_it_for_tables,
                respects_exemptions_and_reports_mistakes,
                prefers_the_donor_with_the_largest_steps,
                a_field_named_value_inherits_only_within_its_unit,
                warns_once_at_the_limit,
                a_field_that_is_quiet_after_a_restart_is_not_a_typo,
            )
        )
    )
