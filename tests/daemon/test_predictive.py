#!/usr/bin/env python3
"""test_predictive.py: qresd records predictive streams.

Usage: test_predictive.py BUILD [CASE...]. Prints TAP.
"""

import csv
import json
import math
import os
import random
import re
import select
import shutil
import signal
import sys
import time
import urllib.request
from datetime import datetime

from harness import HANG_LIMIT_S, INSTANT_SYNC, ROOT, compile_library, free_ports, main
from predictive_peers import (
    ASK,
    COLD,
    DIGEST,
    Receiver,
    Sender,
    check_rows,
    qres,
    read_stream,
    read_varint,
    seal,
    udp_socket,
    wrap,
)

BOUNDS = {"n": 0, "p": 0.2, "t": 0.1}
MODEL = ("--view", "f64", "--bound", "0,0.2,0.1", "--heartbeat", "32")


def write_table(node, name, rows):
    with (node.folder / name).open("w") as file:
        writer = csv.DictWriter(file, rows[0], lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)
    return rows


def weather(node, count=200, name="a.csv", first=0):
    """The sender's buffer holds all frames of 200 such rows."""
    with (ROOT / "samples/jena.csv").open() as file:
        lines = list(csv.reader(file))[1 + first:1 + first + count]
    return write_table(node, name, [
        {"n": n, "p": float(line[1]), "t": None if n % 50 == 7 else float(line[2])}
        for n, line in enumerate(lines)])


def linked(node, *options, **variables):
    qres(node, "stream", "link", "a.csv", *MODEL, "-o", "a.link")
    return Receiver(node, "a.link", *options, **variables)


def one_way(node, *model, table="a.csv", name="a.qst"):
    """The frames of a stream file, which also serves as a link file."""
    qres(node, "stream", "send", table, *(model or MODEL), "-o", name)
    return read_stream(node.folder / name)


def seconds(row):
    return datetime.fromisoformat(row["time"][:23] + "+00:00").timestamp()


# ---- transport --------------------------------------------------------------


def losses_are_repaired(node):
    source = weather(node)
    recorder = linked(node)
    with Sender(recorder, "a.csv", "b.link", *MODEL, "--pace", "2", loss=0.2) as sender:
        found = recorder.wait_for_rows(len(source))
    assert sender.dropped > 10 and sender.requests > 10
    check_rows(found, source, BOUNDS)
    assert {row["n.status"] for row in found} == {"exact"}
    assert {row["p.status"] for row in found} == {"within 0.19"}
    node.wait_for(lambda: recorder.device()["state"] == "ended")
    device = recorder.device()
    assert device.pop("silent_s") >= 0
    assert device | {"bytes": 0} == {
        "device": "127.0.0.1", "rows_exact": 0, "rows_confirmed": 200, "rows_lost": 0,
        "rows_waiting": 0, "bytes": 0, "state": "ended"}
    recorder.stop()
    assert recorder.rows() == found


def overrun_loses_rows_but_no_order(node):
    """At full speed, frames leave the sender's buffer before they are requested."""
    source = weather(node, 2700)
    recorder = linked(node)
    with Sender(recorder, "a.csv", "b.link", *MODEL, loss=0.1):
        recorder.wait_for_rows(1)
    recorder.stop()
    found = recorder.rows()
    numbers = [int(row["n"]) for row in found]
    assert numbers == sorted(set(numbers))
    check_rows(found, [source[n] for n in numbers], BOUNDS)


def missing_end_is_logged(node):
    """A frame 240 ahead of the expected one looks like a duplicate."""
    weather(node, 300)
    frames = one_way(node, "--view", "f64", "--heartbeat", "4000")[1]
    recorder = Receiver(node, "a.qst")
    for name, sent in (("whole", frames[:5] + frames[3:]),
                       ("gap", frames[:5] + [frames[9]]),
                       ("wrapped", frames[:5] + [frames[245]])):
        with udp_socket() as sender:
            recorder.feed(sender, [wrap(name, frame) for frame in sent])
            sender.sendto(b"", recorder.address)
        node.wait_for(lambda name=name: recorder.device(name)["state"] == "ended")
        recorder.stop()
        assert ("ended while frames were missing" in node.said) == (name != "whole")
        recorder.start()
    recorder.stop()


def sender_runs_twice(node):
    """The second file has another link, which appears while the recorder runs."""
    first, second = weather(node), weather(node, name="b.csv", first=900)
    (node.folder / "links").mkdir()
    recorder = Receiver(node, "links")
    for runs, table in enumerate(("a.csv", "a.csv", "b.csv"), 1):
        with Sender(recorder, table, f"links/{table}.link", *MODEL):
            found = recorder.wait_for_rows(200 * runs)
    check_rows(found, first + first + second, BOUNDS)
    assert {row["device"] for row in found} == {"127.0.0.1"}
    recorder.stop()


def named_devices_share_a_port(node):
    hall, roof = weather(node), weather(node, name="b.csv", first=900)
    (node.folder / "links").mkdir()
    port = free_ports(1)[0]
    recorder = Receiver(node, "links", "--http", str(port))
    exact = ("--view", "f32", "--wait", "3")
    with (Sender(recorder, "a.csv", "links/a.link", *MODEL, "--pace", "1", loss=0.1,
                 name="hall"),
          Sender(recorder, "b.csv", "links/b.link", *exact, "--pace", "1", loss=0.1,
                 name="a=b,c")):
        recorder.wait_for_rows(400)
    check_rows(recorder.rows("hall"), hall, BOUNDS)
    check_rows(recorder.rows("a=b,c"), roof, dict.fromkeys(BOUNDS, 0))

    def get(path):
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}") as answer:
            return answer.read().decode()

    text = get("/api/v1/streams/x/samples?form=jsonl&where=device%3Dhall")
    assert [json.loads(line) for line in text.splitlines()] == recorder.rows("hall")
    for labels in ('"hall",status="confirmed"} 200', '"hall",status="lost"} 0',
                   '"a=b,c",status="exact"} 200'):
        assert (f'qres_predictive_rows_total{{stream="x",device={labels}\n'
                in get("/metrics"))
    recorder.stop()


def second_unnamed_sender_gets_its_port(node):
    weather(node, 100)
    other = weather(node, 100, "b.csv", 900)
    (node.folder / "links").mkdir()
    first = one_way(node, name="links/a.link")[1]
    second = one_way(node, table="b.csv", name="links/b.link")[1]
    later_key = [i for i, frame in enumerate(first) if frame[0] & 7 == COLD][1]
    recorder = Receiver(node, "links")
    with udp_socket() as old, udp_socket() as new:
        recorder.feed(old, first[:1])
        recorder.feed(new, second[:5])
        recorder.feed(old, first[later_key:])
        recorder.feed(new, second[5:])
        moved = f"127.0.0.1:{old.getsockname()[1]}"
    check_rows(recorder.wait_for_rows(101, "127.0.0.1")[1:], other, BOUNDS)
    assert [row["n"] for row in recorder.wait_for_rows(69, moved)] == [*range(31, 100)]
    recorder.stop()
    assert f"device {moved}: another sender has the same address" in node.said


def frames_of_release_0_3_are_recorded(node):
    shutil.copy(ROOT / "tests/compat/released/0.3/stored/files/jena.qst", node.folder)
    lines = list(csv.DictReader(
        qres(node, "stream", "receive", "jena.qst", "-o", "-").splitlines()))
    frames = read_stream(node.folder / "jena.qst")[1]
    end = max(i for i, frame in enumerate(frames[:300]) if frame[0] & 7 == COLD) + 1
    recorder = Receiver(node, "jena.qst")
    with udp_socket() as sender:
        recorder.feed(sender, frames[:end])
    recorder.stop()
    found = recorder.rows()
    assert len(found) >= end - 10
    for row, line in zip(found, lines):
        for name, letter in zip(list(line)[2:], line["status"]):
            assert row[name] == float(line[name]), (row, line)
            assert (row[f"{name}.status"] == "exact") == (letter == "e")


# ---- restarts ---------------------------------------------------------------


def recorder_restarts_lose_and_repeat_nothing(node):
    source = weather(node)
    recorder = linked(node)

    def has_progress(sender):
        """The last frames are gated, so a stand-in for them reveals the gap."""
        sender.far.sendto(bytes([0x09, sender.gate, 0, 0, 0]), recorder.address)
        device = recorder.device()
        return device["rows_waiting"] + device["rows_confirmed"] > 1

    with Sender(recorder, "a.csv", "b.link", *MODEL, loss=0.1, gate=1) as sender:
        recorder.wait_for_rows(1)
        for gate, end in ((20, recorder.kill), (50, recorder.stop),
                          (80, recorder.kill), (110, recorder.kill)):
            sender.gate = gate
            node.wait_for(lambda: has_progress(sender))
            end()
            recorder.start()
        sender.gate = None
        found = recorder.wait_for_rows(len(source))
    check_rows(found, source, BOUNDS)
    recorder.stop()
    recorder.start()
    recorder.stop()
    assert "x: 0 rows synced" in node.said and recorder.rows() == found


def crash_around_the_sync_stores_each_row_once(node):
    """The state file is synced before the rows: kill before and after them."""
    source = weather(node)
    (node.folder / "level.asm").write_text("level r0\npredict r0\n")
    qres(node, "gene", "asm", "level.asm", "-o", "level.gene")
    frames = one_way(node, *MODEL, "--gene", "level.gene")[1]
    recorder = Receiver(node, "a.qst", preload=node.slow_disk(100))
    with udp_socket() as sender:
        sender.sendto(frames[0], recorder.address)
        node.wait_for((node.state / "predictive/x/0").exists)
        for _ in range(2):
            recorder.kill()
            recorder.start()
            node.wait_for(lambda: node.has_safe("x", 1))
        recorder.feed(sender, frames[1:20])
        recorder.stop()  # saves the rows that wait for a digest
        recorder.start()
        recorder.feed(sender, frames[20:])
    recorder.stop()
    check_rows(recorder.rows(), source, BOUNDS)


def damaged_state_resumes_with_a_key_frame(node):
    weather(node)
    digest, frames = one_way(node)
    recorder = Receiver(node, "a.qst")
    with udp_socket() as sender:
        recorder.feed(sender, frames[:5])
        recorder.stop()
        state = node.state / "predictive/x/0"
        state.write_bytes(state.read_bytes()[:-1])
        recorder.start()
        sender.settimeout(HANG_LIMIT_S)
        sender.sendto(frames[5], recorder.address)
        assert sender.recv(99) == seal(digest, bytes([ASK, 0, 1, 0, 0, 0]))
        key = [i for i, frame in enumerate(frames) if frame[0] & 7 == COLD][1]
        recorder.feed(sender, frames[key:])
    recorder.stop()
    assert "cannot restore a device from" in node.said
    assert [row["n"] for row in recorder.rows()] == [0, *range(31, 200)]


# ---- statuses and times -----------------------------------------------------


def digest_mismatch_drops_the_waiting_rows(node):
    source = weather(node)
    digest, frames = one_way(node)
    recorder = Receiver(node, "a.qst")
    with udp_socket() as sender:
        recorder.feed(sender, frames[:4])
        assert recorder.device()["rows_waiting"] == 3
        recorder.feed(sender, [seal(digest, bytes([DIGEST, 3, 1, 2]))])
        assert recorder.device()["state"] == "repairing"
        recorder.feed(sender, frames[4:])
        assert recorder.device()["rows_lost"] == 30
    recorder.stop()
    assert "dropped the rows since the last digest" in node.said
    check_rows(recorder.rows(), source[:1] + source[31:], BOUNDS)


def late_rows_are_spread_over_the_gap(node):
    weather(node, 30)
    frames = one_way(node)[1]
    recorder = Receiver(node, "a.qst")
    with udp_socket() as sender:
        recorder.feed(sender, frames[:1])
        time.sleep(1)
        recorder.feed(sender, frames[-1:] + frames[1:])
    recorder.stop()
    times = [seconds(row) for row in recorder.rows()]
    steps = [b - a for a, b in zip(times, times[1:])]
    assert len(times) == 30 and min(steps) > 0.03 and max(steps) - min(steps) < 0.003


def timestamp_column_gives_the_times(node):
    start = 1748772000
    stamps = [start, start + 600, start + 600, start + 600, 17, start + 1200.25]
    write_table(node, "a.csv", [{"v": n, "ts": ts} for n, ts in enumerate(stamps)])
    frames = one_way(node, "--view", "f64")[1]
    recorder = Receiver(node, "a.qst", "--time", "x=ts")
    with udp_socket() as sender:
        recorder.feed(sender, frames)
    recorder.stop()
    assert node.query("x") == [
        "time,device,v,v.status",
        "2025-06-01T10:00:00.000000Z,127.0.0.1,0,exact",
        "2025-06-01T10:10:00.000000Z,127.0.0.1,1,exact",
        "2025-06-01T10:10:00.000001Z,127.0.0.1,2,exact",
        "2025-06-01T10:10:00.000002Z,127.0.0.1,3,exact",
        "2025-06-01T10:20:00.250000Z,127.0.0.1,5,exact"], node.query("x")
    assert "is not a Unix time" in node.said


def corrected_clock_is_followed(node):
    weather(node, 30)
    frames = one_way(node)[1]
    now = int(time.time())
    recorder = Receiver(node, "a.qst", QRES_CLOCK=f"{now},{now + 86400},1")
    with udp_socket() as sender:
        recorder.feed(sender, frames[:1])
        recorder.stop()
        recorder.start()
        recorder.feed(sender, frames[1:])
    recorder.stop()
    assert [row["n"] for row in recorder.rows() if seconds(row) > now + 80000] == [0]


def invalid_times_leave_nothing_in_the_state(node):
    write_table(node, "a.csv", [{"v": n * n % 97, "ts": 1748772000 if n == 29 else n}
                                for n in range(30)])
    frames = one_way(node, "--view", "f64", "--heartbeat", "4")[1]
    recorder = Receiver(node, "a.qst", "--time", "x=ts")
    with udp_socket() as sender:
        recorder.feed(sender, frames)
    recorder.wait_for_rows(1)
    recorder.kill()
    state, at = (node.state / "predictive/x/0").read_bytes(), len("qres predictive 1\n")
    for _ in ("name", "numbers", "link", "held"):
        at = sum(read_varint(state, at))
    size, at = read_varint(state, at)
    assert size == 4 + int.from_bytes(state[at:at + 4], "little")  # a single payload


# ---- events -----------------------------------------------------------------


def silence_needs_two_missed_heartbeats(node):
    """Less than a heartbeat of rows takes at least 60 s on the recorder's clock."""
    weather(node)
    frames = one_way(node, *MODEL[:-1], "64", "--wait", "50")[1]
    now = int(time.time())
    recorder = Receiver(node, "a.qst", QRES_CLOCK=f"{now},{now},100")
    with udp_socket() as sender:
        recorder.feed(sender, frames[:1])
        time.sleep(0.6)
        recorder.feed(sender, frames[1:2])
        node.hear(recorder.process, "two heartbeats")
        assert int(re.search(r"for (\d+) s", node.heard)[1]) >= 2 * 60
        status = node.stream_status()
        assert status["is_silent"] and status["devices_silent"] == 1
        recorder.wait_for_rows(50)  # stored without a digest
        recorder.feed(sender, frames[2:3])
        node.hear(recorder.process, "receiving data from device {device=127.0.0.1}")
    recorder.stop()
    assert "no data received for" not in node.said


def silenced_devices_are_in_no_summary(node):
    weather(node)
    frames = one_way(node, *MODEL[:-1], "64", "--wait", "50")[1]
    names = [f"d{i}" for i in range(30)]
    node.silence("silent", "x", [f"{{device={name}}}" for name in names])
    now = int(time.time())
    recorder = Receiver(node, "a.qst", QRES_CLOCK=f"{now},{now},100")
    with udp_socket() as sender:
        for frame in frames[:2]:
            recorder.feed(sender, [wrap(name, frame) for name in names])
            time.sleep(0.6)
    node.wait_for(lambda: node.stream_status()["devices_silent"] == len(names))
    recorder.stop()
    assert node.said.count("two heartbeats") >= len(names), node.said
    assert "too many to report" not in node.said, node.said


def predicted_values_are_not_stuck(node):
    """Both columns stop moving, but only the exact one is known to."""
    draws = random.Random(1)
    write_table(node, "a.csv", [
        {"calm": draws.randrange(1000 if n < 400 else 3),
         "dead": draws.randrange(1000) if n < 400 else 5} for n in range(3000)])
    frames = one_way(node, "--view", "f64", "--bound", "20,0", "--heartbeat", "4000",
                     "--wait", "50")[1]
    recorder = Receiver(node, "a.qst")
    with udp_socket() as sender:
        recorder.feed(sender, frames)
    recorder.stop()
    assert len({row["calm"] for row in recorder.rows()[-500:]}) == 1
    assert re.findall(r"series (\w+)\S* is stuck", node.said) == ["dead"], node.said


def storm_of_the_sender_is_reported(node):
    draws = random.Random(2)
    write_table(node, "a.csv", [{"v": draws.randrange(9000 if 1200 < n < 1230 else 9)}
                                for n in range(1500)])
    frames = one_way(node, "--view", "f64", "--bound", "2")[1]
    recorder = Receiver(node, "a.qst")
    with udp_socket() as sender:
        recorder.feed(sender, [wrap("pump", frame) for frame in frames])
    recorder.stop()
    assert re.findall("anomaly detected by device {device=pump}|no longer reports",
                      node.said)[:2] == ["anomaly detected by device {device=pump}",
                                         "no longer reports"], node.said


def storm_within_the_bounds_is_reported_without_chatter(node):
    draws = random.Random(2)
    source = write_table(node, "a.csv", [
        {"v": draws.randrange(9000 if 1220 < n < 1250 else 9)} for n in range(1500)])
    frames = one_way(node, "--view", "f64", "--bound", "20000")[1]
    assert len(frames) <= 2 * 24 + 3, len(frames)  # two for each heartbeat
    recorder = Receiver(node, "a.qst")
    with udp_socket() as sender:
        recorder.feed(sender, frames)
    recorder.stop()
    check_rows(recorder.rows(), source, {"v": 20000})
    assert "anomaly detected by device" in node.said, node.said


def digest_is_requested_only_without_a_backlog(node):
    draws = random.Random(2)
    write_table(node, "a.csv", [{"v": draws.randrange(9000 if 1200 < n < 1230 else 9)}
                                for n in range(1500)])
    frames = one_way(node, "--view", "f64", "--bound", "2", "--heartbeat", "4000",
                     "--wait", "50")[1]
    assert len(frames) < 100  # the socket's buffer holds them
    recorder = Receiver(node, "a.qst")
    with udp_socket() as late, udp_socket() as prompt:
        recorder.process.send_signal(signal.SIGSTOP)
        os.waitpid(recorder.process.pid, os.WUNTRACED)
        for datagram in [wrap("late", frame) for frame in frames] + [b""]:
            late.sendto(datagram, recorder.address)
        recorder.process.send_signal(signal.SIGCONT)
        node.wait_for(lambda: recorder.device("late").get("state") == "ended")
        assert not select.select([late], [], [], 0)[0]
        for frame in frames:
            recorder.feed(prompt, [wrap("prompt", frame)])
            if select.select([prompt], [], [], 0)[0]:
                break
        prompt.settimeout(HANG_LIMIT_S)
        assert prompt.recv(99)[0] == ASK
    recorder.stop()


def predicted_hours_are_not_frozen(node):
    """The same archive has a stuck sensor if the stream is not predictive."""
    draws = random.Random(3)
    start = int(time.time()) - 20 * 86400
    rows = []
    for n in range(960):
        level = 20 + 5 * math.sin(n * math.pi / 24) + 3 * math.sin(n / 70)
        rows.append({"ts": start + 1800 * n} | {
            name: 20 if name == "d" and n > 800 else round(level + draws.random(), 1)
            for name in "abcd"})
    write_table(node, "a.csv", rows)
    frames = one_way(node, "--view", "f64", "--bound", "0,1r,1r,1r,1r", "--wait", "9")
    recorder = Receiver(node, "a.qst", "--time", "x=ts")
    with udp_socket() as sender:
        recorder.feed(sender, frames[1])
    recorder.stop()
    for link, is_frozen in (("--link", "x=a.qst"), False), ((), True):
        assert node.end(node.start("--tend", *recorder.words[:2], *link)) == 0
        assert ("frozen" in node.printed) == is_frozen, node.printed


# ---- bad input --------------------------------------------------------------


def foreign_datagrams_are_counted(node):
    weather(node, 30)
    weather(node, 30, "b.csv", 900)
    own, other = one_way(node)[1], one_way(node, table="b.csv", name="b.qst")[1]
    damaged = own[1][:-1] + bytes([own[1][-1] ^ 1])
    recorder = Receiver(node, "a.qst")
    foreign = [b"temp=21.5\n", b"\0", bytes(1500), wrap("hall", own[0])[:-1]]
    with udp_socket() as sender:
        recorder.feed(sender, own[:1])
        for datagram in 3 * foreign + [wrap("b", frame) for frame in other[:3]]:
            sender.sendto(datagram, recorder.address)
        recorder.feed(sender, [damaged, *own[1:]])
    assert recorder.report()["datagrams_rejected"] == 16
    recorder.stop()
    assert [row["n"] for row in recorder.rows()] == [*range(30)]
    assert not node.query("x.text")
    for words in ("is not a frame of a predictive stream", "matches no link file",
                  "no key frame has arrived", "the frame is damaged"):
        assert node.said.count(words) == 1, node.said


def devices_are_limited(node):
    weather(node, 30)
    frames = one_way(node)[1]
    recorder = Receiver(node, "a.qst", preload=compile_library(INSTANT_SYNC))
    with udp_socket() as sender, udp_socket() as last:
        # Each period spans a pass, so no device falls silent on a slow machine.
        for frame in frames[:2]:
            recorder.feed(sender, [wrap(f"d{n}", frame) for n in range(999)])
            recorder.feed(last, [wrap("last", frame)])
        sender.sendto(wrap("new", frames[0]), recorder.address)
        node.hear(recorder.process, "has reached its limit of active devices")
        last.sendto(b"", recorder.address)

        def is_admitted():
            sender.sendto(wrap("new", frames[0]), recorder.address)
            return recorder.device("new")

        node.wait_for(is_admitted)
    assert len(recorder.report()["devices"]) == 1000 and not recorder.device("last")
    recorder.stop()
    assert len(recorder.rows("last")) == 2 and len(recorder.rows("new")) == 1


def settings_are_checked(node):
    weather(node, 30)
    one_way(node)
    one_way(node, "--heartbeat", "70000", name="slow.qst")
    udp = ("--udp", f"x={free_ports(1)[0]}")
    for words, message in (
            (("--stdin", "x", "--link", "x=a.qst"), "requires a single udp source"),
            ((*udp, "--link", "x=none"), "invalid link: none: "),
            ((*udp, "--link", "x=a.csv"), "not a stream file"),
            ((*udp, "--link", "x=slow.qst"), "heartbeat of 70000 rows is too long"),
            ((*udp, "--link", "x=a.qst", "--uplinks", "x", "--schema", "60s v"),
             "cannot be combined with uplinks"),
            ((*udp, "--link", "x=a.qst", "--key", "x=n"), "do not apply"),
            ((*udp, "--link", "x=a.qst", "--time", "x=ts"), 'no column "ts"'),
            ((*udp, "--link", "x=a.qst", "--time", "x=p"), "must be exact")):
        assert node.end(node.start(*words)) == 2 and message in node.said, node.said
    assert node.end(node.start(*udp, "--link", "x=none", "--show")) == 0
    assert "link = none" in node.printed


CASES = (
    devices_are_limited,
    sender_runs_twice,
    recorder_restarts_lose_and_repeat_nothing,
    silence_needs_two_missed_heartbeats,
    silenced_devices_are_in_no_summary,
    losses_are_repaired,
    overrun_loses_rows_but_no_order,
    missing_end_is_logged,
    named_devices_share_a_port,
    second_unnamed_sender_gets_its_port,
    frames_of_release_0_3_are_recorded,
    crash_around_the_sync_stores_each_row_once,
    damaged_state_resumes_with_a_key_frame,
    digest_mismatch_drops_the_waiting_rows,
    late_rows_are_spread_over_the_gap,
    timestamp_column_gives_the_times,
    corrected_clock_is_followed,
    invalid_times_leave_nothing_in_the_state,
    predicted_values_are_not_stuck,
    storm_of_the_sender_is_reported,
    storm_within_the_bounds_is_reported_without_chatter,
    digest_is_requested_only_without_a_backlog,
    predicted_hours_are_not_frozen,
    foreign_datagrams_are_counted,
    settings_are_checked,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
