#!/usr/bin/env python3
"""test_uplink_acceptance.py: from firmware under QEMU to `qres query`.

Usage: test_uplink_acceptance.py BUILD SEEDS [seed_N...]. Prints TAP.
Four devices send weather data through a lossy link and Mosquitto, while both
ends restart.
"""

import random
import sys
from functools import partial

from harness import KILLS, Node, tap
from mqtt_peers import Broker
from mqtt_recorder import expect, rows, run_cases, start, texts
from uplink_devices import Frame, devices
from uplink_firmware import (
    CPU,
    DELAY_MAX,
    NEW,
    OLD,
    PERIOD_S,
    START_S,
    Device,
    build_firmware,
)

TOPICS = ("x=v3/+/devices/+/up", "x=application/+/device/+/event/up")
FIELDS = ("temp", "hum", "pressure", "wind")
RESTARTS = 7  # of the recorder


def start_recorder(node, broker, schemas):
    words = [word for schema in schemas for word in ("--schema", schema)]
    options = ("--uplinks", "x", "--sync", "20ms", *words)
    return start(node, broker.url, *TOPICS, options=options)


def await_frames(node, count):
    def received():
        return sum(device["frames"] for device in devices(node).values())

    node.wait_for(lambda: received() >= count)


def deliver(node, broker, messages, rng):
    """Restarts the recorder often. It learns NEW once frames wait for it."""
    size, schemas = len(messages) // RESTARTS + 1, [OLD]
    for number, sent in enumerate(range(0, len(messages), size)):
        part = messages[sent : sent + size]
        first, second = sorted(rng.sample(range(1, len(part)), 2))
        process = start_recorder(node, broker, schemas)
        broker.publish(part[:first])
        await_frames(node, sent + first)
        if any(device["frames_waiting"] for device in devices(node).values()):
            schemas = [OLD, NEW]
        broker.publish(part[first:second])  # in flight when the recorder ends
        (Node.shut_down if number % 3 == 1 else Node.crash)(node, process)
        broker.publish(part[second:])  # kept by the broker
    expect(schemas, [OLD, NEW])


def drain(node, broker):
    """Returns the counts of a recorder that has stored everything."""
    process = start_recorder(node, broker, [OLD, NEW])
    # The broker keeps the order, so this frame arrives last.
    broker.publish([("v3/farm@ttn/devices/end/up", Frame("end", b"?", START_S).ttn())])
    node.wait_for(lambda: "end" in devices(node))
    node.shut_down(process)
    process = start_recorder(node, broker, [OLD, NEW])
    node.wait_for(lambda: "end" in devices(node))
    counts = devices(node)
    node.shut_down(process)
    return counts


def check_rows(device, stored):
    numbers = [row["n"] for row in stored]
    assert numbers == sorted(set(numbers)), "rows are duplicated or out of order"
    errors_s = []
    for row in stored:
        time_s, _, (number, *values) = device.truth[row["n"]]
        fields = zip(FIELDS, values, strict=False)
        wanted = {name: value / 100 for name, value in fields if value is not None}
        expect(row, {"time": row["time"], "device": device.name, "n": number, **wanted})
        errors_s.append(abs(row["time"] - time_s))
    errors_s.sort()
    median_s, most_s, worst_s = (
        errors_s[len(stored) * i // 10 - 1] for i in (5, 9, 10)
    )
    assert median_s <= 3, median_s
    # A frame without timely neighbours has only the nominal period and its own time.
    assert most_s <= (PERIOD_S if device.restamps else 60), most_s
    assert worst_s <= (DELAY_MAX + 1 if device.restamps else 2) * PERIOD_S, worst_s


def check_missing_frames(device, stored, counts, discarded):
    """Only a frame whose position is ambiguous may be missing, and is reported."""
    arrived = [frame for frame in device.sent if frame.copies and frame.rows]
    missing = [frame for frame in arrived if not stored.issuperset(frame.rows)]
    for frame in missing:
        has_few_neighbours = sum(other.boot == frame.boot for other in arrived) < 3
        assert has_few_neighbours or (device.restamps and frame.is_late), frame
    held = [frame for frame in missing if frame.data.hex() not in discarded]
    assert len(held) <= counts["frames_held"], held
    expect(counts["frames_discarded"], discarded.count(f" {device.name} "))
    expect(counts["frames_waiting"], 0)


def check_counts(device, stored, counts):
    """Returns the number of stored rows whose frames never arrived."""

    def rows_of(is_chosen):
        return sum(
            len(stored.intersection(f.rows)) for f in device.sent if is_chosen(f)
        )

    expect(counts["rows_received"] + counts["rows_repaired"], len(stored))
    # Parity may restore a late frame before it arrives.
    least = rows_of(lambda frame: frame.copies == 0)
    most = least + rows_of(lambda frame: frame.is_late)
    assert least <= counts["rows_repaired"] <= most, (least, most)

    last_rows = {device.truth[number][1]: number for number in sorted(stored)}
    known = sum(last + 1 - device.first_rows[boot] for boot, last in last_rows.items())
    expect(counts["rows_lost"], known - len(stored))
    expect(counts["boots"], len(last_rows))

    # After a kill, the broker repeats the frames that were not acknowledged.
    assert counts["frames"] >= sum(frame.copies for frame in device.sent)
    distinct = sum(frame.copies != 0 for frame in device.sent)
    late = sum(frame.is_late for frame in device.sent)
    new = counts["frames"] - counts["frames_duplicate"]
    assert distinct - late <= new <= distinct + counts["frames_held"], distinct
    return least


def run(firmware, seed, node):
    rng = random.Random(seed)
    fleet = [
        Device("barn", is_ttn=True, restamps=False),
        Device("mast", is_ttn=True, restamps=True),
        Device("70b3d57ed0000001", is_ttn=False, restamps=False),
        Device("70b3d57ed0000002", is_ttn=False, restamps=True),
    ]
    events = sorted(event for device in fleet for event in device.live(firmware, rng))
    with Broker(node.folder) as broker:
        deliver(node, broker, [event[1:] for event in events], rng)
        all_counts = drain(node, broker)
    # A crash may repeat the last discarded frames in x.text.
    all_rows, discarded = rows(node, "x", timed=True), "\n".join(set(texts(node, "x")))
    repaired = 0
    for device in fleet:
        stored = [row for row in all_rows if row["device"] == device.name]
        numbers, counts = {row["n"] for row in stored}, all_counts[device.name]
        try:
            check_rows(device, stored)
            check_missing_frames(device, numbers, counts, discarded)
            repaired += check_counts(device, numbers, counts)
        except AssertionError as error:
            raise AssertionError(counts) from error
    assert repaired >= 100, repaired


if __name__ == "__main__":
    if missing := CPU.missing():
        print(f"1..0 # SKIP {missing[0]} is not installed")
        sys.exit(77)
    with tap.temporary_directory() as directory:
        case = partial(run, build_firmware(directory))
        seeds = range(KILLS)  # the count of the command line
        sys.exit(run_cases([(f"seed_{seed}", partial(case, seed)) for seed in seeds]))
