#!/usr/bin/env python3
"""test_uplink_times.py: timestamps, identities and schemas of uplinks, end to end.

Usage: test_uplink_times.py BUILD [CASE...]. Prints TAP. The receiver's rules have
their own tests in test_host_uplink_timeline.c.
"""

import json
import subprocess
import sys
import time

from harness import BUILD, free_ports, main
from http_api import HttpRecorder, check_answer
from mqtt_recorder import expect, rows
from uplink_devices import (
    START_S,
    Frame,
    Sender,
    await_rows,
    devices,
    lines,
    post,
    record,
    serve,
)

SCHEMA = "60s minute"
# These two have the same check byte.
FIRMWARE = "60s temp/10 hum/10 p/10 vcc/100"
RECORDER = "60s temp/100 hum/100 p/10 bat/1000"


def options(*schemas):
    return "--uplinks", "x", *(word for text in schemas for word in ("--schema", text))


def sample(minutes, device="a"):
    """Frames of ten rows. Each row has its true time, in minutes after START_S."""
    sender = Sender(SCHEMA, 9)
    return [
        Frame(device, data, START_S + 60 * minute)
        for minute in minutes
        for data in sender.send([minute])
    ]


def arrive(frames, times_s):
    """Replaces the arrival times of the frames with these indices."""
    return [f._replace(time_s=times_s.get(i, f.time_s)) for i, f in enumerate(frames)]


def check_minutes(node, minutes, device="a"):
    found = [row for row in rows(node, "x", True) if row["device"] == device]
    stored = [(row["time"] - START_S, row["minute"]) for row in found]
    expect(stored, [(60 * minute, minute) for minute in minutes])


def decode(text, schema):
    words = [BUILD / "qres", "uplink", "decode", "--schema", schema]
    return subprocess.run(
        words, input=text, capture_output=True, text=True, check=False
    )


def node_status(node):
    words = [BUILD / "qres", "node", "status", "--state", node.state]
    return subprocess.check_output(words, text=True)


def disturbed_devices():
    """Maps each device to the minutes of its rows and to its frames."""
    even, slower = range(120), [*range(40), *range(44, 44 + 5 * 80, 5)]
    backlog = {i: START_S + 6000 + i for i in range(4, 10)}
    misdated = {i: 320_000_000 + 600 * i for i in range(5, 9)}
    return {
        name: (minutes, arrive(sample(minutes, name), times_s))
        for name, minutes, times_s in [
            ("ahead", even, {5: START_S + 89 * 60}),
            ("backlog", even, backlog),
            ("between", even, {5: START_S + 59 * 60 + 55}),
            ("late", even, {5: START_S + 68 * 60}),
            ("misdated", even, misdated),
            ("slower", slower, {}),
        ]
    }


# ---- timestamps -------------------------------------------------------------


def one_frame_per_run_gives_the_rows_of_decode(node):
    fleet = disturbed_devices()
    rounds = list(zip(*(frames for _, frames in fleet.values()), strict=True))
    for frames in rounds:
        record(node, lines(frames), *options(SCHEMA))
    for name, (minutes, _) in fleet.items():
        check_minutes(node, minutes, name)
    assert "rebooted" not in node.said and "doubtful" not in node.said, node.said
    stored = subprocess.check_output(
        [BUILD / "qres", "query", "--state", node.state, "x"], text=True
    )
    done = decode("".join(map(lines, rounds)), SCHEMA)
    expect(done.returncode, 0)
    expect(sorted(done.stdout.splitlines()), sorted(stored.splitlines()))
    assert "device slower has changed its sampling period" in done.stderr, done.stderr


def a_crash_keeps_the_frames_that_wait(node):
    port = free_ports(1)[0]
    minutes, frames = disturbed_devices()["slower"]
    for part in frames[:1], frames[1:5], frames[5:6], frames[6:]:
        process = serve(node, port, *options(SCHEMA))
        expect(post(port, lines(part), kind="text/plain")[0], 200)
        node.crash(process)
    record(node, "", *options(SCHEMA))
    check_minutes(node, minutes, "slower")


def new_periods_and_doubtful_rows_are_reported(node):
    port = free_ports(1)[0]
    paused = [*range(400), *range(430, 480)]
    frames = disturbed_devices()["slower"][1] + sample(paused, "paused")
    process = serve(node, port, *options(SCHEMA))
    post(port, lines(frames), kind="text/plain")
    await_rows(node, 450, "paused")
    first, second = devices(node).values()
    expect((second["period_ms"], second["period_changes"]), (300_000, 1))
    expect((second["rows_doubtful"], second["last_doubtful"]), (0, None))
    expect((first["rows_doubtful"], first["period_changes"]), (50, 0))
    stamps = [Frame("", b"", START_S + 60 * minute).stamp() for minute in (430, 479)]
    doubt = {"rows": 50, "from": stamps[0], "to": stamps[1], "uncertainty_s": 1865}
    expect(first["last_doubtful"], doubt)
    printed = node_status(node)
    assert "period changed to 300 s" in printed, printed
    assert "50 rows with a doubtful time (the latest by up to 1865 s)" in printed
    node.shut_down(process)
    assert "slower has changed its sampling period from 60 s to 5 min" in node.said
    assert f"paused has 50 rows with a doubtful time from {stamps[0]}" in node.said
    check_minutes(node, paused, "paused")
    with HttpRecorder(node.folder, "--post", "x", *options(SCHEMA)) as it:
        answer = it.ask("/api/v1/streams")
        check_answer("GET", "/api/v1/streams", answer)
        expect(answer.json()["streams"][0]["uplinks"]["devices"], [first, second])
        it.stop()


def a_silent_device_does_not_keep_its_rows(node):
    port, now = free_ports(1)[0], int(time.time())
    frames = arrive(sample(range(60)), {5: START_S + 68 * 60})
    record(node, lines(frames), *options(SCHEMA))
    assert "1 held until a later frame" in node.said, node.said
    check_minutes(node, range(50))
    process = serve(node, port, *options(SCHEMA), QRES_CLOCK=f"{now},{now},10000")
    node.hear(process, "10 rows with a doubtful time")
    node.crash(process)
    record(node, "", *options(SCHEMA))
    check_minutes(node, range(60))


def a_clock_column_is_the_time_of_its_row(node):
    schema, minutes = "60s time minute", [n * n // 7 + n for n in range(60)]
    sender = Sender(schema, 4)
    sent = [data for m in minutes for data in sender.send([START_S + 60 * m, m])]
    text = "".join(Frame("a", data, 0).bare_line() for data in sent)
    record(node, text, *options(schema))
    check_minutes(node, minutes)
    expect(list(rows(node, "x")[0]), ["device", "minute"])
    printed = decode(text, schema).stdout.splitlines()
    last = Frame("", b"", START_S + 60 * minutes[-1]).stamp()
    expect((printed[0], printed[-1]), ("time,device,minute", f"{last},a,{minutes[-1]}"))


# ---- identities -------------------------------------------------------------


def event(frame, application, eui):
    content = json.loads(frame.ttn())
    content["end_device_ids"]["application_ids"] = {"application_id": application}
    content["end_device_ids"] |= {"dev_eui": eui} if eui else {}
    return json.dumps(content) + "\n"


def devices_with_one_name_stay_apart(node):
    """The series without an identity stands for one that release 0.4 began."""
    office, freezer = sample(range(60)), sample(range(3, 63))
    record(node, lines(office[:2]), *options(SCHEMA))
    text = "".join(event(f, "office", "00000000000000a1") for f in office[2:4])
    text += "".join(event(f, "freezer", "00000000000000B2") for f in freezer[:3])
    record(node, text, *options(SCHEMA))
    assert "EUI 00000000000000B2 instead of 00000000000000A1" in node.said, node.said
    text = "".join(event(f, "freezer", "00000000000000b2") for f in freezer[3:])
    text += "".join(event(f, "office", None) for f in office[4:])
    text += "".join(event(f, "cellar", None) for f in sample(range(7, 37)))
    record(node, text, *options(SCHEMA))
    check_minutes(node, range(60))
    check_minutes(node, range(3, 63), "a@00000000000000B2")
    (third,) = {row["device"] for row in rows(node, "x")} - {"a", "a@00000000000000B2"}
    check_minutes(node, range(7, 37), third)


# ---- schemas ----------------------------------------------------------------


def small_frames(count, device="a", is_cut_off=False):
    """A row with a mark does not fit in the 11 bytes of these frames."""
    sender, frames = Sender(FIRMWARE, 0), []
    for minute in range(count):
        sender = Sender(FIRMWARE, 0) if is_cut_off else sender
        sent = sender.send([215 + minute // 10, 450, 10132, 330], 11)
        frames += [Frame(device, data, START_S + 60 * minute) for data in sent]
    assert frames[0].data == sender.schema.frame(), frames[0]
    return frames


def as_release_0_4(frames):
    return [frame for frame in frames if frame.data[0] != 0]


def check_readings(node, count, device="a"):
    found = [row for row in rows(node, "x", True) if row["device"] == device]
    stored = [(row["time"] - START_S, row["temp"], row["hum"]) for row in found]
    expect(stored, [(60 * n, (215 + n // 10) / 10, 45) for n in range(count)])


def small_frames_wait_for_their_schema(node):
    """The link loses the first schema frame of b."""
    text = lines(small_frames(10) + small_frames(10, "b")[1:])
    record(node, text, *options(RECORDER))
    assert "wait for an unknown schema with the check byte 0xab" in node.said
    expect(rows(node, "x"), [])
    expect(decode(text, RECORDER).stdout, "time,device,temp,hum,p,bat\n")
    record(node, "", *options(FIRMWARE))
    assert "unverified" not in node.said and "kept" not in node.said, node.said
    check_readings(node, 10)
    check_readings(node, 10, "b")


def unmarked_frames_are_stored_as_unverified(node):
    port = free_ports(1)[0]
    process = serve(node, port, *options(FIRMWARE))
    frames = as_release_0_4(small_frames(10)) + small_frames(10, "b")
    post(port, lines(frames), kind="text/plain")
    await_rows(node, 10, "b")
    expect([it["schema_unverified"] for it in devices(node).values()], [True, False])
    expect(node_status(node).count("schema unverified"), 1)
    node.shut_down(process)
    expect(node.said.count("has an unverified schema"), 1)
    check_readings(node, 10)


def a_timer_cuts_the_power_between_readings(node):
    old = as_release_0_4(small_frames(20, is_cut_off=True))
    record(node, lines(old + small_frames(20, "b", True)), *options(FIRMWARE))
    check_readings(node, 20)
    check_readings(node, 20, "b")


CASES = [
    one_frame_per_run_gives_the_rows_of_decode,
    a_crash_keeps_the_frames_that_wait,
    new_periods_and_doubtful_rows_are_reported,
    a_silent_device_does_not_keep_its_rows,
    a_clock_column_is_the_time_of_its_row,
    devices_with_one_name_stay_apart,
    small_frames_wait_for_their_schema,
    unmarked_frames_are_stored_as_unverified,
    a_timer_cuts_the_power_between_readings,
]

if __name__ == "__main__":
    sys.exit(main(CASES))
