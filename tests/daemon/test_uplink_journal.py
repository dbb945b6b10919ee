#!/usr/bin/env python3
"""test_uplink_journal.py: frames survive crashes, power cuts and failing disks.

Usage: test_uplink_journal.py BUILD [KILLS] [CASE...]. Prints TAP.
"""

import contextlib
import errno
import http.client
import random
import shutil
import sys
import threading
import time

from harness import KILLS, ROOT, controlled_disk, free_ports, main
from mqtt_peers import MOSQUITTO, Broker, Proxy
from mqtt_recorder import expect, rows, start, texts
from test_check import check
from test_state_files import repair_flipped_bit
from uplink_devices import (
    SCHEMA,
    UPLINKS,
    Frame,
    await_rows,
    check_rows,
    devices,
    lines,
    lose_some,
    post,
    record,
    serve,
    simulate,
)

GOLDEN = ROOT / "tests" / "golden" / "1.2" / "uplink_journal"
ROWS_PER_KILL = 100


def journal(node):
    return node.state / "uplinks" / "x" / "journal"


def seeded():
    seed = random.randrange(2**32)
    print(f"# seed {seed}")
    return random.Random(seed)


def send(port, frames):
    expect(post(port, lines(frames), kind="text/plain")[0], 200)


# ---- crashes ----------------------------------------------------------------


def power_cuts_lose_no_acknowledged_frame(node):
    rng, port = seeded(), free_ports(1)[0]
    frames = lose_some(simulate(ROWS_PER_KILL * KILLS))
    preload, sent = node.note_synced(), 0
    for number in range(1, KILLS + 1):
        process = serve(node, port, *UPLINKS, "--sync", "20ms", preload=preload)
        timer = threading.Timer(rng.uniform(0, 0.7), process.kill)
        timer.start()
        with contextlib.suppress(OSError, http.client.HTTPException):
            while sent < len(frames) * number // KILLS:
                expect(post(port, frames[sent].ttn())[0], 200)
                sent += 1
                time.sleep(rng.choice([0] * 15 + [0.25]))
        timer.join()
        node.end(process)
        node.disk.cut_power(keep_names=rng.random() < 0.5)
    node.disk = None
    record(node, lines(frames[sent:]))
    assert "damaged" not in node.said, node.said
    check_rows(node, range(ROWS_PER_KILL * KILLS))


def kills_lose_no_mqtt_message(node):
    rng = seeded()
    frames = lose_some(simulate(ROWS_PER_KILL * KILLS))
    options = (*UPLINKS, "--sync", "20ms")
    with Broker(node.folder) as broker:
        for i in range(KILLS):
            process = start(node, broker.url, "x=up", options=options)
            part = frames[len(frames) * i // KILLS : len(frames) * (i + 1) // KILLS]
            broker.publish(("up", frame.chirpstack()) for frame in part)
            time.sleep(rng.choice([0, rng.uniform(0, 0.05), rng.uniform(0.15, 0.4)]))
            node.crash(process)
        process = start(node, broker.url, "x=up", options=options)
        await_rows(node, ROWS_PER_KILL * KILLS)
        node.shut_down(process)
    check_rows(node, range(ROWS_PER_KILL * KILLS))


def a_followed_file_is_read_exactly_once(node):
    """Device b has no times, so reading its lines again would move its rows."""
    rng, count = seeded(), 30 * KILLS
    timed, bare = lose_some(simulate(count)), simulate(count, "b")
    text = "".join(
        "".join(map(Frame.line, timed[i : i + 1]))
        + frame.bare_line()
        + frame.ttn(port=9)
        + "\n"
        for i, frame in enumerate(bare)
    )
    words = "--follow", "x=log", *UPLINKS, "--uplink-port", "x=1", "--sync", "20ms"
    ends = [len(text) * i // (2 * KILLS) for i in range(2 * KILLS + 1)]

    def append(part):
        with (node.folder / "log").open("a") as log:
            log.write(text[ends[part] : ends[part + 1]])

    def await_part(part):
        """Until the complete lines of b so far are in the journal."""
        seen = text[: text.rindex("\n", 0, ends[part + 1])].count("\nb ")
        node.wait_for(lambda: devices(node).get("b", {}).get("frames", 0) >= seen)

    for i in range(KILLS):
        append(2 * i)
        process = node.start(*words)
        if i % 3 == 0:  # the saved position falls behind the journal
            await_part(2 * i)
            append(2 * i + 1)
            await_part(2 * i + 1)
        else:
            append(2 * i + 1)
            time.sleep(rng.uniform(0.08, 0.5))
        process.send_signal(9 if i % 3 != 2 else rng.choice([9, 15]))
        node.end(process)
    process = node.start(*words)
    node.wait_for(lambda: devices(node).get("b", {}).get("frames", 0) >= len(bare))
    await_rows(node, count)
    counts = [(it["frames"], it["frames_duplicate"]) for it in devices(node).values()]
    node.shut_down(process)
    expect(counts, [(len(timed), 0), (len(bare), 0)])
    check_rows(node, range(count))
    numbers = [row["n"] for row in rows(node, "x") if row["device"] == "b"]
    assert numbers and len(set(numbers)) == len(numbers), numbers


def a_replay_stores_only_the_last_rows(node):
    port, frames = free_ports(1)[0], simulate(240)
    process = serve(node, port)
    post(port, "banner\n" + lines(frames[:-4]), kind="text/plain")
    node.wait_for(lambda: node.stream_status()["rows_safe"] >= 200)
    send(port, frames[-4:])
    before = node.stream_status()["rows_safe"]
    node.crash(process)
    process = serve(node, port)
    await_rows(node, 240)
    status = node.stream_status()
    node.shut_down(process)
    assert 240 - before <= status["rows_read"] <= 20, status
    expect((status["rows_rejected"], texts(node, "x")), (0, ["banner"]))
    check_rows(node, range(240))


def a_growing_journal_is_replaced(node):
    port, frames = free_ports(1)[0], simulate(100)
    process = serve(node, port)
    send(port, frames[:10])
    for _ in range(2):
        send(port, frames[9:10] * 5000)
    node.wait_for(lambda: journal(node).read_bytes()[20:21] == b"S")
    send(port, frames[10:])
    assert journal(node).stat().st_size < 200_000
    node.crash(process)
    (journal(node).parent / ".journal.abcdef").write_text("leftover")
    process = serve(node, port)
    await_rows(node, 100)
    expect(devices(node)["a"]["frames"], len(frames) + 10000)
    node.shut_down(process)
    expect(sorted(p.name for p in journal(node).parent.iterdir()), ["journal", "lock"])
    check_rows(node, range(100))


# ---- disks ------------------------------------------------------------------


def a_failing_disk_acknowledges_nothing(node):
    port, frames = free_ports(1)[0], simulate(60)
    process = serve(node, port, preload=controlled_disk(node))
    send(port, frames[:5])
    (node.folder / "broken").touch()
    for _ in range(2):
        expect(post(port, frames[5].ttn())[0], 503)
    (node.folder / "broken").unlink()
    node.hear(process, "writing resumed")
    send(port, frames[5:9])
    journal(node).unlink()
    send(port, frames[9:])
    node.crash(process)
    record(node, "")
    check_rows(node, range(60))


def frames_that_miss_the_journal_fail_the_run(node):
    process = node.start("--stdin", "x", *UPLINKS, file_size_limit=200)
    assert node.end(process, lines(simulate(60))) == 3, node.said
    assert "messages did not reach the uplink journal" in node.said, node.said
    record(node, lines(simulate(60)))
    assert "damaged" not in node.said, node.said
    check_rows(node, range(60))


def mqtt_waits_for_the_journal(node):
    frames = simulate(20)
    with Broker(node.folder) as broker:
        proxy, preload = Proxy(broker), controlled_disk(node)
        process = start(node, proxy.url, "x=up", options=UPLINKS, preload=preload)
        (node.folder / "broken").touch()
        broker.publish(("up", frame.ttn()) for frame in frames)
        node.hear(process, "writing failed")
        expect((proxy.acknowledged, devices(node)), (0, {}))
        (node.folder / "broken").unlink()
        node.wait_for(lambda: proxy.acknowledged >= len(frames))
        node.crash(process)
    record(node, "")
    check_rows(node, range(20))


def any_failing_call_is_survived(node):
    """The sweep is complete only with many kills."""
    (node.folder / "log").write_text(lines(lose_some(simulate(120))))
    preload, rng = node.note_synced(), seeded()

    def run(**plan):
        node.disk.plan(**plan)
        process = node.start("--follow", "x=log", *UPLINKS, preload=preload)
        node.wait_for(
            lambda: process.poll() is not None
            or devices(node).get("a", {}).get("rows_repaired")
        )
        process.terminate()
        node.end(process)

    run()
    calls = range(1, len(node.disk.calls()) + 1)
    plans = [{"crash": i} for i in calls]
    plans += [{"fail": i, "error": errno.ENOSPC, "evict": True} for i in calls]
    for plan in rng.sample(plans, min(KILLS // 3, len(plans))):
        shutil.rmtree(node.state)
        node.state.mkdir()
        node.disk.settle()
        run(**plan)
        node.disk.cut_power()
        run()
        assert "damaged" not in node.said, (plan, node.said)
        check_rows(node, range(120))


def a_second_recorder_is_refused(node):
    process = serve(node, free_ports(1)[0])
    assert node.record("", *UPLINKS) == 3
    assert "another recorder receives the uplinks" in node.said, node.said
    node.shut_down(process)


# ---- stored journals --------------------------------------------------------


def waiting_journal(node):
    """Returns a journal with the first 60 rows in three blocks, and their ends."""
    port, frames, ends = free_ports(1)[0], simulate(60), []
    process = serve(node, port, "--uplinks", "x", "--sync", "60m")
    for part in frames[:4], frames[4:8], frames[8:]:
        send(port, part)
        ends.append(journal(node).stat().st_size)
    node.crash(process)
    return journal(node).read_bytes()[: ends[2]], ends


def a_torn_append_is_truncated(node):
    data, ends = waiting_journal(node)
    journal(node).write_bytes(data[: ends[2] - 9] + bytes(40))
    record(node, lines(simulate(60)[8:]))
    assert "incomplete write" in node.said and "damaged" not in node.said, node.said
    check_rows(node, range(60))


def a_damaged_journal_is_kept_aside(node):
    data, ends = waiting_journal(node)
    for at, count in (ends[1] - 1, 15), (2, 0):
        shutil.rmtree(node.state)
        journal(node).parent.mkdir(parents=True)
        damaged = data[:at] + bytes([data[at] ^ 1]) + data[at + 1 :]
        journal(node).write_bytes(damaged)
        record(node, lines(simulate(20, "b")))
        assert "the uplink journal is damaged" in node.said, node.said
        kept = [path.read_bytes() for path in journal(node).parent.glob("damaged-*")]
        expect(kept, [damaged])
        check_rows(node, range(count))
        check_rows(node, range(20), "b")
        record(node, "")
        assert "damaged" not in node.said, node.said


def a_repair_keeps_the_frames_before_the_damage(node):
    data, ends = waiting_journal(node)
    journal(node).write_bytes(data[:-1])  # a torn append
    expect(check(node.state), [])
    journal(node).write_bytes(data)
    repair_flipped_bit(node.state, journal(node), ends[1] - 1)
    record(node, "")
    assert "damaged" not in node.said, node.said
    check_rows(node, range(15))


def a_newer_version_is_left_alone(node):
    journal(node).parent.mkdir(parents=True)
    journal(node).write_bytes(b"QRESUPJ\2more")
    assert node.record("", *UPLINKS) == 3 and "version 2" in node.said, node.said
    expect(journal(node).read_bytes(), b"QRESUPJ\2more")


def the_frozen_journal_is_replayed(node):
    """Its state has waiting frames of b, and a gap that later parity fills for a."""
    journal(node).parent.mkdir(parents=True)
    shutil.copyfile(GOLDEN, journal(node))
    record(node, "", "--uplinks", "x", "--schema", SCHEMA, "--schema", "60s n temp/100")
    assert "damaged" not in node.said, node.said
    start_s = 1767225600
    check_rows(node, [*range(35, 40), *range(45, 90)], start_s=start_s)
    check_rows(node, range(30), "b", start_s)
    expect(texts(node, "x"), [])  # a note covers its rejected line


CASES = [
    power_cuts_lose_no_acknowledged_frame,
    any_failing_call_is_survived,
    a_followed_file_is_read_exactly_once,
    frames_that_miss_the_journal_fail_the_run,
    *([kills_lose_no_mqtt_message, mqtt_waits_for_the_journal] if MOSQUITTO else []),
    a_replay_stores_only_the_last_rows,
    a_growing_journal_is_replaced,
    a_failing_disk_acknowledges_nothing,
    a_second_recorder_is_refused,
    a_torn_append_is_truncated,
    a_damaged_journal_is_kept_aside,
    a_repair_keeps_the_frames_before_the_damage,
    a_newer_version_is_left_alone,
    the_frozen_journal_is_replayed,
]

if __name__ == "__main__":
    sys.exit(main(CASES))
