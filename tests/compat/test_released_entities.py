#!/usr/bin/env python3
"""test_released_entities.py: qresd continues the unavailable entities of release 0.7.

Usage: test_released_entities.py BUILD. Prints TAP. Requires Mosquitto.
freeze_0_7.py describes how the state was written.
"""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "daemon"))

from harness import BUILD, tap, wait_until
from mqtt_peers import MOSQUITTO, Broker
from outages_0_7 import RESUMED_S, Watcher, check_ended
from site_0_4 import assert_same, unpack
from site_0_7 import STORED, load

STEP_S = 20  # well within MQTT's keep-alive
HUB = ("light.porch", "lock.garage", "switch.pump")
STATES = {"sensor.hall": "21.5", "sensor.freezer": "-19.0", "sensor.tank": "63",
          **dict(zip(HUB, ("on", "locked", "off"), strict=True))}


def publish(broker, states):
    """As Home Assistant's statestream does."""
    broker.publish(((f"statestream/{entity.replace('.', '/')}/state", state)
                    for entity, state in states.items()), retain=True)


class Subscriber(Watcher):
    def __init__(self, folder, now_s, broker):
        super().__init__(BUILD, folder, now_s)
        self.broker = broker

    def start(self):
        super().start("--mqtt", self.broker.url, "--topic",
                      "statestream=statestream/+domain/+entity_id/+field")
        self.until_mqtt(lambda mqtt: mqtt["is_connected"] and mqtt["subscriptions"])
        self.drain()

    def until_mqtt(self, condition):
        def step():
            self.advance(self.now_s + 0.01)
            return condition(self.status()["mqtt"])

        wait_until(step, lambda: f"the broker\n{self.log}")

    def drain(self):
        """An empty message, which gives no row, follows all earlier ones."""
        count = self.status()["mqtt"]["skipped"]["empty"]
        self.broker.publish([("statestream/no/such/field", "")])
        self.until_mqtt(lambda mqtt: mqtt["skipped"]["empty"] > count)

    def wait(self, minutes):
        for _ in range(minutes * 60 // STEP_S):
            self.drain()
            self.advance(self.now_s + STEP_S)


def unavailable_entities(work):
    """Reported ones stay active and quiet until they return. A pending one is reported.

    The broker has only the retained states, so all times come from the stored state.
    """
    unpack(STORED / "entities/state.tar.xz", work)
    stored = load("entities/alerts.json")
    with Broker(work) as broker, Subscriber(work, RESUMED_S, broker) as recorder:
        publish(broker, {**dict.fromkeys(STATES, "unavailable"), "sensor.hall": "21.5"})
        recorder.start()
        assert_same(recorder.active(), stored["active"], "at the start")
        recorder.wait(20)
        active = recorder.active()
        assert_same({key: [each for each in entries if "tank" not in str(each)]
                     for key, entries in active.items()}, stored["active"], "later")
        assert_same([each["start_ms"] for each in active["alerts"]
                     if "tank" in each["series"]], [stored["pending_ms"]], "the tank")
        calls = recorder.take_calls()
        assert_same([[kind, "tank" in series] for kind, _, series, _ in calls],
                    [["incident", True], ["silent", True]], "calls")

        publish(broker, STATES)
        recorder.wait(10)
        check_ended(recorder, stored["calls"] + calls)


def main():
    if MOSQUITTO is None:
        print("1..0 # SKIP requires mosquitto")
        return 77
    return tap.run([unavailable_entities], fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
