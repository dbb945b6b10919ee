#!/usr/bin/env python3
"""test_mqtt_limits.py: a publisher goes 20 % beyond a limit; a sensor loses nothing.

Usage: test_mqtt_limits.py BUILD [1] [CASE...]. Prints TAP. With 1, it runs the limits
that are expensive to reach instead of the others.
"""

import sys
from contextlib import contextmanager

from harness import COUNT, INSTANT_SYNC, ROOT, compile_library
from mqtt_peers import Broker
from mqtt_recorder import await_received, expect, rows, run_cases, start, status, texts

MANUAL = (ROOT / "docs/reference/limits.md").read_text()
STATESTREAM = "x=statestream/+domain/+entity_id/+field"


def beyond(stated, limit):
    assert stated in MANUAL, "the manual does not state this limit"
    return -(-limit * 6 // 5)


@contextmanager
def beside_quiet_sensor(node, topic, messages, *options, discarded=0):
    """The sensor shares the connection, and reports before, amid and after them."""
    half = len(messages) // 2
    sent = [("freezer", "0"), *messages[:half], ("freezer", "1"), *messages[half:],
            ("freezer", "2")]
    with Broker(node.folder) as broker:
        process = start(node, broker.url, "freezer=freezer", topic, options=options,
                        preload=compile_library(INSTANT_SYNC))
        broker.publish(sent)
        await_received(node, len(sent) - discarded)
        yield
        node.shut_down(process)
    expect(rows(node, "freezer"), [{"value": value} for value in range(3)])


def beyond_payload(node):
    size = beyond("Payload | 1 MiB", 1 << 20)
    with beside_quiet_sensor(node, "x=a", [("a", "z" * size)]):
        node.wait_for(lambda: "mqtt-payload" in str(node.status()))
    expect(texts(node, "x"), ["a " + "z" * 8192])


def beyond_packet(node):
    size = beyond("MQTT 5 packet | 16 MiB", 16 << 20)
    with beside_quiet_sensor(node, "x=a", [("a", "z" * size)], discarded=1):
        pass
    expect(texts(node, "x"), [])


def beyond_unacknowledged(node):
    """Without an early sync, the broker would withhold the last messages."""
    count = beyond("Unacknowledged messages | 10,000", 10000)
    messages = [("a", str(i)) for i in range(count)]
    with beside_quiet_sensor(node, "x=a", messages, "--sync", "60m"):
        assert status(node)["unacknowledged"] <= 10000
    expect([row["value"] for row in rows(node, "x")], [*range(count)])


def states(count, payload):
    return [(f"statestream/sensor/e{i}/state", payload) for i in range(count)]


def beyond_entities(node):
    count = beyond("20,000 entities", 20000)
    messages = states(count, "1") + states(count, "unavailable")
    with beside_quiet_sensor(node, STATESTREAM, messages):
        pass
    expect(sum(1 in row.values() for row in rows(node, "x")), count)


def beyond_held_values(node):
    count = beyond("device class | 50,000", 50000)
    rule = "--rule", "hot: x:*{device_class=temperature} > 5"
    with beside_quiet_sensor(node, STATESTREAM, states(count, "9"), *rule):
        pass
    expect(len(rows(node, "x")), count)


CASES = [beyond_payload, beyond_packet]
LONG_CASES = [beyond_unacknowledged, beyond_entities, beyond_held_values]


if __name__ == "__main__":
    sys.exit(run_cases(LONG_CASES if COUNT else CASES))
