"""archive_0_4.py: cases for the series, rollups, logs and settings of release 0.4.

recorder/state.tar.gz is the state of a recorder that was killed; it is an archive
because rollups depend on modification times. answers.json.gz has the results of 0.4
before and after the input in more.json.
"""

import json
import os
from urllib.parse import urlencode

from released_recorder import parse_settings, run
from site_0_4 import DAY_S, STORED, WRITTEN_S, Plant, Target, assert_same, load

STREAMS = ("climate", "meter", "Küche", "plain", "rare", "boiler", "pump", "oven",
           "field", "relay", "oven.text", "climate.hours")
YEAR = "time >= '2026-01-01' AND time < '2026-03-04'"
WEEK = "time >= '2026-02-26' AND time < '2026-03-04'"
# Retention has deleted the rows of January, so these require its rollups.
ROLLUP_QUERIES = {
    "hours": "SELECT count(temp), sum(temp), mean(temp), min(temp), max(temp), "
             f"spread(hum), sum(hum) FROM climate WHERE {YEAR} "
             "GROUP BY time(1h), * fill(none)",
    "days of one room": "SELECT mean(temp), max(hum) FROM climate WHERE room = 'hall' "
                        f"AND {YEAR} GROUP BY time(1d) fill(none)",
    "untagged hours": "SELECT count(temp), mean(temp), max(power) FROM oven "
                      f"WHERE {YEAR} GROUP BY time(1h) fill(none)",
    "counts of each type": 'SELECT count(total), count("on"), count(mode) FROM meter '
                           f"WHERE {YEAR} GROUP BY time(1d), id fill(none)",
}
QUERIES = {
    **ROLLUP_QUERIES,
    "rows": "SELECT * FROM meter GROUP BY *",
    "last values": "SELECT last(temp) FROM climate GROUP BY *",
    "quarter hours": "SELECT mean(temp) FROM climate WHERE "
                     "time >= '2026-02-28T22:00:00Z' AND time < '2026-03-01T02:00:00Z' "
                     "GROUP BY time(15m), room",
    "a condition on a field": "SELECT count(temp), median(temp) FROM climate "
                              f"WHERE hum > 50 AND {WEEK} GROUP BY room",
    "names": "SHOW MEASUREMENTS; SHOW TAG KEYS FROM climate; "
             f"SHOW TAG VALUES FROM climate WITH KEY = room WHERE {WEEK}; "
             "SHOW FIELD KEYS FROM climate, rare",
}
ANSWERS = load("recorder/answers.json.gz")


def expect(key, found):
    answer = ANSWERS[key]
    assert_same(found, answer.splitlines() if isinstance(answer, str) else answer, key)


def check_rows(plant, phase):
    for stream in STREAMS:
        expect(f"{phase} {stream}", plant.query(stream))
    expect(f"{phase} one room", plant.query(
        "climate", "--where", "room=hall", "--from", "2026-02-28T23:00",
        "--to", "2026-03-01T01:00", "--jsonl"))


def check_influxql(plant, phase, queries, is_running):
    for name, query in queries.items():
        if is_running:
            answer = plant.get("/query?" + urlencode({"q": query}))
        else:
            answer = json.loads("".join(plant.query("--json", "--influxql", query)))
        expect(f"{phase} {name} in InfluxQL", [
            result.get("error") or result.get("series", [])
            for result in answer["results"]])


def check_forwarded(plant, target, key):
    """Exactly the values of `key` arrive before the backlog is empty."""
    plant.until(lambda: target.lines and plant.forwarding()["backlog"] == 0
                and len(target.values()) >= len(ANSWERS[key]), f"forwarding: {key}")
    expect(key, target.values())
    target.lines.clear()


def check_devices(plant, key):
    expect(key, plant.stream("field")["uplinks"]["devices"])


def backup(build, work):
    """A restored copy has new modification times, and no recorder has started on it."""
    with Plant(build, work) as plant:
        for path in work.rglob("*"):
            os.utime(path)
        check_rows(plant, "before")
        check_influxql(plant, "before", QUERIES, is_running=False)
        plant.set_clock(WRITTEN_S + 45 * DAY_S)
        plant.start("--http", "0", *plant.SETTINGS, "--tend")
        assert plant.process.finish() == 0, plant.log
        check_influxql(plant, "before", ROLLUP_QUERIES, is_running=False)


def crashed_recorder(build, work):
    """Its logs, receipts, detectors, uplink journal and forwarding cursor continue."""
    with Target() as target, Plant(build, work) as plant:
        plant.resume(target, WRITTEN_S + 600)
        check_rows(plant, "before")
        check_influxql(plant, "before", QUERIES, is_running=True)
        expect("alerts", [each for each in plant.alerts() if each[3] < WRITTEN_S])
        check_devices(plant, "before devices")
        plant.relay("old batch")  # the log has its receipt
        expect("before relay", plant.query("relay"))
        target.status = 204
        check_forwarded(plant, target, "unsent")

        plant.relay("new batch")
        plant.feed()
        # Only a detector that knows the series can judge its third new reading.
        assert ["anomaly", "boiler", "temp{id=b}", WRITTEN_S + 20] in plant.alerts()
        check_forwarded(plant, target, "new rows")
        check_devices(plant, "after devices")  # parity has repaired a frame of 0.4
        plant.stop()

        plant.resume(target, WRITTEN_S + 1200)
        check_rows(plant, "after")
        check_influxql(plant, "after", QUERIES, is_running=True)
        plant.post("/write", "climate,room=hall,sensor=a temp=1.5 1772540400000000000")
        check_forwarded(plant, target, "last row")
        plant.stop()
        assert not target.lines, target.lines


def show_settings(build, work, file):
    """The section, key and value of each line that `--show` prints."""
    done = run(build / "qresd", "--config", file, "--show", cwd=work)
    assert done.returncode == 0, done.stderr
    return parse_settings(done.stdout)


def settings(build, work, stored=STORED):
    """The keys of a release keep their meaning in --show, unless they are retired."""
    shown = parse_settings((stored / "settings/shown.ini").read_bytes())
    for name in "added.ini", "shown.ini":
        lost = shown - show_settings(build, work, stored / "settings" / name)
        assert {key for _, key, _ in lost} <= {"separate-databases"}, (name, lost)


CASES = (crashed_recorder, backup, settings)
