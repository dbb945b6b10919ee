#!/usr/bin/env python3
"""test_mqtt_delivery.py: acknowledgements, sessions, events and crashes.

Usage: test_mqtt_delivery.py BUILD [KILLS] [CASE...]. Prints TAP.
"""

import json
import random
import signal
import sys
import threading
import time

from harness import KILLS, controlled_disk
from mqtt_peers import Broker, Client, Proxy
from mqtt_recorder import (
    await_received,
    expect,
    local_time,
    rows,
    run_cases,
    run_qresd,
    start,
    status,
    texts,
)

RARE_SYNC = ("--sync", "60m")


def numbers(first, end, topic="a"):
    return [(topic, str(i)) for i in range(first, end)]


def values(node, stream="x"):
    return [row["value"] for row in rows(node, stream)]


def durable(node):
    return node.stream_status().get("rows_safe", 0)


class Publisher(threading.Thread):
    """Publishes message(0), message(1), ... and repeats each until it is accepted."""

    def __init__(self, broker, message):
        super().__init__(daemon=True)
        self.broker, self.message = broker, message
        self.count = 0
        self.is_stopped = False
        self.start()

    def run(self):
        while not self.is_stopped:
            try:
                with Client(self.broker.port) as client:
                    while True:
                        client.publish(*self.message(self.count))
                        self.count += 1
                        if self.is_stopped:
                            return
                        time.sleep(0.002)
            except OSError:
                time.sleep(0.01)

    def finish(self):
        self.is_stopped = True
        self.join()
        return self.count


# ---- acknowledgements -------------------------------------------------------


def acknowledges_only_durable_messages(node):
    """Under steady traffic, and with a disk that stops in the middle of a sync."""
    with Broker(node.folder) as broker:
        proxy = Proxy(broker)
        process = start(node, proxy.url, "x=a", preload=controlled_disk(node))
        publisher = Publisher(broker, lambda i: ("a", str(i)))

        def has_acknowledged(count):
            acknowledged = proxy.acknowledged
            assert acknowledged <= durable(node)
            return acknowledged >= count

        node.wait_for(lambda: has_acknowledged(1))
        (node.folder / "slow").touch()
        until = time.monotonic() + 1.5
        node.wait_for(lambda: has_acknowledged(1) and time.monotonic() > until)
        (node.folder / "slow").unlink()
        target = publisher.count
        node.wait_for(lambda: has_acknowledged(target))
        count = publisher.finish()
        await_received(node, count)
        node.shut_down(process)
    expect(values(node), [*range(count)])
    expect(proxy.acknowledged, count)


def keeps_the_sync_interval(node):
    with Broker(node.folder) as broker:
        proxy = Proxy(broker)
        process = start(node, proxy.url, "x=a", options=RARE_SYNC)
        synced = {0}
        # Equal batches would look like a broker that refills a small window.
        for first, end in ((0, 5), (5, 40), (40, 120), (120, 270), (270, 500)):
            broker.publish(numbers(first, end))
            await_received(node, end)
            assert proxy.acknowledged <= durable(node)
            synced.add(durable(node))
        assert len(synced) <= 2, synced  # the first sync does not wait
        node.shut_down(process)
    expect(proxy.acknowledged, 500)


def syncs_when_the_window_is_full(node, **broker_kind):
    with Broker(node.folder) as broker:
        proxy = Proxy(broker, **broker_kind)
        process = start(node, proxy.url, "x=a", options=RARE_SYNC)
        expect(status(node)["protocol"], "3.1.1")
        broker.publish(numbers(0, 200))
        await_received(node, 200)
        node.shut_down(process)
    expect(values(node), [*range(200)])
    assert node.said.count("cannot connect") <= 1, node.said


def broker_refuses_mqtt_5(node):
    syncs_when_the_window_is_full(node, old="refuse")


def broker_closes_on_mqtt_5(node):
    syncs_when_the_window_is_full(node, old="close")


def failing_disk_pauses_and_is_published(node):
    with Broker(node.folder) as broker, Client(broker.port) as listener:
        listener.subscribe("events")
        proxy = Proxy(broker)
        options = ("--mqtt-events", "events")
        disk = controlled_disk(node)
        process = start(node, proxy.url, "x=d/+n", options=options, preload=disk)
        now = int(time.time())
        messages = [("d/a", f'{{"time":{now - i},"value":{i}}}') for i in range(51)]
        broker.publish(messages[:1])
        node.wait_for(lambda: proxy.acknowledged == 1)
        (node.folder / "broken").touch()
        broker.publish(messages[1:])
        event = json.loads(listener.receive())
        expect((event["kind"], event["stream"]), ("unwritten", "x"))
        expect(proxy.acknowledged, 1)
        (node.folder / "broken").unlink()
        node.wait_for(lambda: proxy.acknowledged == 51)
        node.shut_down(process)
    expect(sorted(values(node)), [*range(51)])


def keeps_alive_between_rare_syncs(node):
    """Takes 20 s: Mosquitto's shortest limit is 10 s, and it waits for 15."""
    with Broker(node.folder, "max_keepalive 10\n") as broker:
        process = start(node, broker.url, "x=a", options=RARE_SYNC)
        for i in range(20):
            broker.publish(numbers(i, i + 1))
            time.sleep(1)
        await_received(node, 20)
        expect(status(node)["connections"], 1)
        node.shut_down(process)
    expect(values(node), [*range(20)])


def small_mqtt_5_window_does_not_limit_the_rate(node):
    """Without extra syncs, one window per sync interval would take 300 s."""
    with Broker(node.folder) as broker:
        node.shut_down(start(node, broker.url, "x=a"))
        broker.publish(numbers(0, 3000))
        url = Proxy(broker, window=20).url
        process = node.start("--mqtt", url, "--topic", "x=a", "--sync", "2s")
        await_received(node, 3000)
        node.shut_down(process)
    expect(values(node), [*range(3000)])


# ---- sessions ---------------------------------------------------------------


def stop_and_reload_duplicate_nothing(node):
    """The rows have no timestamp, so a second delivery would be a second row."""
    with Broker(node.folder) as broker:
        process = start(node, broker.url, "x=a", options=node.restartable())
        publisher = Publisher(broker, lambda i: ("a", str(i)))
        for _ in range(2):
            process.send_signal(signal.SIGHUP)
            process.wait_for_log("(?s)reloading.*recording to")
            await_received(node, 30)
            node.heard = ""
            node.reload_by_restart(process)
            node.hear(process, "resumed session")
            await_received(node, 30)
            node.shut_down(process)
            process = start(node, broker.url, "x=a", options=node.restartable())
        count = publisher.finish()
        node.wait_for(lambda: count - 1 in values(node))
        node.shut_down(process)
    expect(values(node), [*range(count)])


def waits_for_the_broker_and_subscribes_again(node):
    broker = Broker(node.folder)
    process = node.start("--mqtt", broker.url, "--topic", "x=a")
    node.hear(process, "Connection refused; retrying")
    expect(status(node)["is_connected"], False)
    for i in range(2):
        with broker:
            node.hear(process, "subscribed to")
            assert "new session" in node.heard, node.heard
            expect("has lost the session" in node.heard, i == 1)
            assert node.heard.count("Connection refused") <= 1, node.heard
            node.heard = ""
            broker.publish(numbers(i, i + 1))
            await_received(node, i + 1)
        (node.folder / "mosquitto.db").unlink()
        node.hear(process, "lost the connection")
    node.shut_down(process)
    expect(values(node), [0, 1])


def lost_session_is_reported(node):
    """Neither the first connection nor an earlier run without one loses any."""
    broker = Broker(node.folder)
    process = node.start("--mqtt", broker.url, "--topic", "x=a")
    node.hear(process, "Connection refused; retrying")
    node.shut_down(process)
    for is_lost in False, False, True:
        if is_lost:
            (node.folder / "mosquitto.db").unlink()
        with broker:
            process = start(node, broker.url, "x=a")
            expect("warning: the broker has lost the session" in node.heard, is_lost)
            node.wait_for(lambda: status(node).get("is_connected"))
            expect(status(node)["sessions_lost"], int(is_lost))
            node.shut_down(process)


def removed_topics_are_unsubscribed(node):
    with Broker(node.folder) as broker:
        node.shut_down(start(node, broker.url, "x=a", "y=old/+n"))
        broker.publish(numbers(0, 50, "old/1") + numbers(0, 1))
        process = start(node, broker.url, "x=a")
        node.hear(process, "unsubscribed from old/+")
        broker.publish(numbers(0, 50, "old/1") + numbers(1, 2))
        node.wait_for(lambda: durable(node) == 2)
        expect(status(node)["skipped"]["unmatched"], 50)
        node.shut_down(process)
        process = start(node, broker.url, "x=a")
        expect(status(node)["received"], 0)
        node.shut_down(process)
    assert "unsubscribed" not in node.said, node.said


def test_run_leaves_the_session_alone(node):
    with Broker(node.folder) as broker:
        words = ("--mqtt", broker.url, "--topic", "x=a", "--mqtt-client-id", "hut/1")
        node.shut_down(start(node, broker.url, "x=a", options=words[4:]))
        broker.publish(numbers(0, 3))
        test = start(node, broker.url, "x=a", options=(*words[4:], "--test"))
        broker.publish(numbers(3, 4))
        assert node.end(test) == 0 and "fields: value" in node.printed, node.said
        process = start(node, broker.url, "x=a", options=words[4:])
        second = run_qresd(node, *words[:3], "y=b", *words[4:])
        assert second.returncode == 3, second.stderr
        assert "another recorder uses the client ID hut/1" in second.stderr
        await_received(node, 4)
        node.shut_down(process)
    expect(values(node), [0, 1, 2, 3])


# ---- events -----------------------------------------------------------------


def cause_events(node, listener):
    """Through another stream, which reads standard input."""
    (node.folder / "broken").touch()
    node.started[-1].write("a,b\n1,2\n")
    first = listener.receive()
    (node.folder / "broken").unlink()
    expect(json.loads(listener.receive())["kind"], "written")
    return first


def publishes_events_without_a_topic(node):
    with Broker(node.folder) as broker, Client(broker.port) as listener:
        listener.subscribe("qres/events")
        words = ("--stdin", "y", "--mqtt", broker.url, "--mqtt-events", "qres/events")
        process = node.start(*words, preload=controlled_disk(node))
        node.hear(process, "connected to")
        event = json.loads(cause_events(node, listener))
        assert node.end(process) == 0, node.said
    expect([*event], ["recorder", "time", "kind", "stream", "text", "id", "alert_id",
                      "repeat", "series", "title", "message"])
    expect(event["recorder"], (node.state / "mqtt/client-id").read_text().strip())
    expect((event["kind"], event["stream"]), ("unwritten", "y"))


def publishes_one_incident(node):
    with Broker(node.folder) as broker, Client(broker.port) as listener:
        listener.subscribe("e")
        words = ("--mqtt", broker.url, "--mqtt-events", "e", "--notify", "incidents")
        process = node.start("--stdin", "y", *words)
        node.hear(process, "connected to")
        process.write("a,b\n" + "1,2\n2,3\n3,1\n" * 200 + "90,90\n")
        event = json.loads(listener.receive())
        assert node.end(process) == 0, node.said
    expect((event["kind"], event["stream"]), ("incident", "y"))
    assert "; also " in event["text"], event


def ignores_its_own_events(node):
    """With MQTT 3.1.1, and after a restart with another topic for events."""
    with Broker(node.folder) as broker, Client(broker.port) as listener:
        listener.subscribe("events")
        url = Proxy(broker, old="refuse").url
        options = ("--stdin", "y", "--mqtt-events", "events")
        process = start(
            node, url, "x=#", options=options, preload=controlled_disk(node)
        )
        event = cause_events(node, listener)
        node.wait_for(lambda: status(node)["skipped"]["own_event"] >= 2)
        node.shut_down(process)
        broker.publish([("events", event), ("a", "1")])
        process = start(node, url, "x=#", options=("--mqtt-events", "other"))
        node.wait_for(lambda: durable(node) == 1)
        node.shut_down(process)
    expect(rows(node, "x"), [{"topic": "a", "value": 1}])
    expect(texts(node, "x"), [])


# ---- crashes ----------------------------------------------------------------


def kills_lose_and_duplicate_nothing(node):
    seed = random.randrange(2**32)
    print(f"# seed {seed}")
    draw = random.Random(seed)
    first_s = int(time.time()) - 7200

    def message(i):
        stamp = f"{local_time(first_s + i // 1000)}.{i % 1000:03}Z"
        return f"d/{i % 7}", json.dumps({"time": stamp, "value": i})

    with Broker(node.folder) as broker:
        node.shut_down(start(node, broker.url, "x=d/+device"))
        publisher = Publisher(broker, message)
        # MQTT 3.1.1 syncs after a few messages, so more kills meet a sync.
        urls = [broker.url, Proxy(broker, old="refuse").url]
        for kill in range(KILLS):
            process = node.start("--mqtt", urls[kill % 2], "--topic", "x=d/+device")
            if draw.random() < 0.8:
                node.hear(process, "connected to")
            time.sleep(draw.uniform(0, 1.3 if kill % 10 == 0 else 0.15))
            if kill % 4 == 3:
                broker.stop()
                broker.start()
                time.sleep(draw.uniform(0, 0.4))
            process.kill()
            assert node.end(process) == -signal.SIGKILL, node.said
        count = publisher.finish()
        broker.publish([message(count)])
        process = start(node, broker.url, "x=d/+device")
        node.wait_for(lambda: count in values(node))
        node.shut_down(process)
    found = [(int(row["device"]), row["value"]) for row in rows(node, "x")]
    expected = [(i % 7, i) for i in range(count + 1)]
    assert found == expected, (len(found), count, sorted({*expected} - {*found})[:20])
    print(f"# {KILLS} kills, {KILLS // 4} broker restarts, {count + 1} rows")


CASES = [
    kills_lose_and_duplicate_nothing,
    failing_disk_pauses_and_is_published,
    acknowledges_only_durable_messages,
    publishes_events_without_a_topic,
    publishes_one_incident,
    ignores_its_own_events,
    stop_and_reload_duplicate_nothing,
    waits_for_the_broker_and_subscribes_again,
    lost_session_is_reported,
    removed_topics_are_unsubscribed,
    keeps_the_sync_interval,
    broker_refuses_mqtt_5,
    broker_closes_on_mqtt_5,
    test_run_leaves_the_session_alone,
]
SLOW_CASES = [
    keeps_alive_between_rare_syncs,
    small_mqtt_5_window_does_not_limit_the_rate,
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES + SLOW_CASES if sys.argv[2:] else CASES))
