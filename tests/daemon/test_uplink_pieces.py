#!/usr/bin/env python3
"""test_uplink_pieces.py: split frames and dropped rows, end to end.

Usage: test_uplink_pieces.py BUILD [CASE...]. Prints TAP. Lossy links are the subject
of test_host_uplink_links.c.
"""

import sys

from harness import NOON
from http_api import check_answer
from mqtt_recorder import expect
from tap import run
from test_incidents import HOOK
from test_rule_timing import make_site
from test_uplink_times import decode
from uplink_devices import Frame, Sender, lines

from uplink import Schema, SplittingSender  # isort: skip

SCHEMA = "60s:split minute t/100 h/100 p"
OTHER = "60s other"
SAMPLES = "/api/v1/streams/x/samples"


def sample(minutes, sender=None, is_jammed=lambda _: False, room=11):
    """Each row has its time in minutes after NOON, and exceeds 11 bytes."""
    sender, packets = sender or SplittingSender(SCHEMA, 0, ring=64), []
    for minute in minutes:
        row = [minute, 2150, 4800, 101325]
        sent = sender.send(row, 0 if is_jammed(minute) else room)
        packets += [Frame("a", data, NOON + 60 * minute) for data in sent]
    return packets


def listen(site, *schemas):
    words = (word for text in schemas or [SCHEMA] for word in ("--schema", text))
    site.start(*HOOK, "--notify", "alerts", "--watch-days", "0", "--post", "x",
               "--uplinks", "x", *words)


def deliver(site, packets):
    site.write(lines(packets), SAMPLES)
    for _ in range(11):  # the recorder reviews its devices every 10 s
        site.advance(site.now_s + 1)


def device(site):
    answer = site.request("GET", "/api/v1/streams")
    check_answer("GET", "/api/v1/streams", answer)
    return answer.json()["streams"][0]["uplinks"]["devices"][0]


def table(minutes):
    return [f"{Frame('', b'', NOON + 60 * minute).stamp()},a,{minute},21.5,48,101325"
            for minute in minutes]


def a_restart_between_two_pieces_loses_no_row(site):
    packets = sample(range(-20, 0))
    assert all(packet.data[0] == 0 and len(packet.data) <= 11 for packet in packets)
    cuts = [i for i, packet in enumerate(packets) if packet.data[1] < 128]
    listen(site)
    deliver(site, packets[: cuts[0]])
    site.stop()  # saves the state
    listen(site)
    deliver(site, packets[cuts[0] : cuts[5]])
    site.kill()  # leaves the journal
    listen(site)
    deliver(site, packets[cuts[5] : cuts[9]])
    site.until(30)  # longer than the timeout of a device
    deliver(site, packets[cuts[9] :])
    expect(site.query("x")[1:], table(range(-20, 0)))
    counts = device(site)
    expect([counts[key] for key in ("frames", "frames_discarded", "boots")],
           [len(packets), 0, 1])


def the_longest_rows_arrive_in_the_smallest_packets(_):
    schema = "60s:split " + " ".join(f"c{i}" for i in range(32))
    sender = SplittingSender(schema, 0, columns=32)
    rows = [[(-1) ** i * (2**31 - 1 - i - k) for i in range(32)] for k in range(3)]
    packets = [Frame("a", data, NOON + 60 * k)
               for k, row in enumerate(rows) for data in sender.send(row, 5)]
    assert len(packets) > 3 * 100, len(packets)
    printed = decode(lines(packets), schema).stdout.splitlines()[1:]
    expect([[int(cell) for cell in line.split(",")[2:]] for line in printed], rows)
    done = decode(lines(packets[1:100]), schema)
    assert done.returncode == 1 and "complete no frame: 99" in done.stderr, done.stderr


def pieces_wait_for_their_schema(site):
    packets = sample(range(-100, -50)) + sample(range(-50, 0), room=51)
    listen(site, OTHER)
    deliver(site, packets)
    expect(device(site)["frames_waiting"], 100)
    site.stop()
    listen(site, OTHER, SCHEMA)
    site.advance(site.now_s + 1)
    expect(site.query("x")[1:], table(range(-100, 0)))


def a_sender_of_pieces_replaces_an_idle_device_at_the_limit(site):
    site.start("--post", "x", "--uplinks", "x", "--schema", SCHEMA,
               "--max-devices", "x=1")
    deliver(site, [Frame("idle", b"\0\1foreign", NOON - 3600), *sample(range(-9, 0))])
    expect(site.query("x")[1:], table(range(-9, 0)))


def dropped_rows_are_counted_and_notified_once(site):
    sender = SplittingSender(SCHEMA, 0, ring=64)
    packets = sample(range(-70_000, 0), sender, lambda minute: -69_998 < minute < -9)
    dropped = sender.dropped
    kept = [-70_000, -69_999, -69_998, *range(dropped - 69_997, 0)]
    done = decode(lines(packets), SCHEMA)
    expect((done.returncode, done.stdout.splitlines()[1:]), (0, table(kept)))
    assert f"sensor dropped: {dropped}\n" in done.stderr, done.stderr
    assert " 0 lost" in done.stderr and "boots: 1\n" in done.stderr, done.stderr
    listen(site)
    deliver(site, packets)
    site.expect(1, "x: device a: rows are dropped")
    site.stop()
    listen(site)
    site.until(40)
    deliver(site, sample(range(40), sender, lambda minute: minute < 35))
    site.expect(41)
    counts = device(site)
    expect([counts[key] for key in ("rows_dropped", "rows_lost", "boots")],
           [sender.dropped, 0, 1])
    metric = f'uplink_rows_dropped_total{{stream="x",device="a"}} {sender.dropped}\n'
    assert sender.dropped > dropped and metric in site.request("GET", "/metrics").text
    site.expect(1430, "no data received")
    site.expect(1480, "no device has reported dropped rows")


def any_schema_may_be_split(site):
    plain = SCHEMA.replace(":split", "")
    sender = SplittingSender(plain, 0, ring=64)
    packets = sample(range(-200, 0), sender, lambda minute: -150 < minute < -100)
    listen(site, plain)
    deliver(site, packets)
    expect(site.query("x")[1:],
           table([*range(-200, -149), *range(sender.dropped - 149, 0)]))
    expect([device(site)[key] for key in ("rows_dropped", "rows_lost", "boots")],
           [sender.dropped, 0, 1])


def too_many_columns_are_reported(site):
    unusable = b"\0" + (Schema(SCHEMA).hash ^ 3).to_bytes(4, "little")
    report = [Frame("a", unusable, NOON - 3600)]
    assert "QRES_UPLINK_COLUMNS" in decode(lines(report), SCHEMA).stderr
    listen(site)
    deliver(site, report)
    site.expect(1, "device a: the schema has more columns")
    site.stop()
    listen(site)
    assert device(site)["has_excess_columns"]
    deliver(site, sample(range(-20, -10), Sender(SCHEMA, 0), room=51))
    deliver(site, sample(range(-10, 0)))
    site.expect(2, "no active device")
    expect(site.query("x")[1:], table(range(-20, 0)))


CASES = [
    a_restart_between_two_pieces_loses_no_row,
    the_longest_rows_arrive_in_the_smallest_packets,
    pieces_wait_for_their_schema,
    a_sender_of_pieces_replaces_an_idle_device_at_the_limit,
    dropped_rows_are_counted_and_notified_once,
    any_schema_may_be_split,
    too_many_columns_are_reported,
]

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
