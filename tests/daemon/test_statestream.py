#!/usr/bin/env python3
"""test_statestream.py: unavailable entities, in messages like Home Assistant's.

Usage: test_statestream.py BUILD [CASE...]. Prints TAP. The clock is stepped.
test_home_assistant.py runs the real Home Assistant.
"""

import json
import sys
import time

from harness import NOON
from mqtt_recorder import expect, rows, run_cases
from notification_peers import Webhook
from statestream_home import PROMISE_MIN, open_home

FREEZER = {"unit_of_measurement": "°C", "friendly_name": "Kühltruhe",
           "device_class": "temperature"}
WARM = "rule = warm: °C:value{entity_id=freezer} > -15 for 10m"


def named(state, *entities):
    return {each: (state, {"friendly_name": each.split(".")[1].upper()})
            for each in entities}


def freezer(home, state, with_influxdb=False):
    if with_influxdb:
        write_freezer(home, state)
    home.publish({"sensor.freezer": (state, FREEZER)})


def write_freezer(home, state):
    home.recorder.write(
        f"°C,domain=sensor,entity_id=freezer value={state},"
        f'friendly_name_str="Kühltruhe" {int(home.recorder.now_s)}000000000\n',
        "/write?db=home_assistant")


def lock(home, state):
    if state != "unavailable":
        home.recorder.write(
            f'lock.door,domain=lock,entity_id=door,source=HA state="{state}",'
            f'friendly_name_str="DOOR" {int(home.recorder.now_s * 1000)}000000\n',
            "/write?db=home_assistant")
    home.publish(named(state, "lock.door"))


def each_kind_of_entity_is_reported_and_recovers(node):
    with open_home(node.folder, NOON) as home:
        home.start()
        door = {"friendly_name": "Porch", "device_class": "door"}
        lock = {"friendly_name": "Gate", "supported_features": 0}
        cases = [("sensor.freezer", "-19.0", FREEZER, "Kühltruhe", "-19.0 °C"),
                 ("binary_sensor.d1", "on", door, "Porch", "open"),
                 ("lock.l1", "locked", lock, "Gate", "locked")]
        ended = []
        for entity, state, attributes, name, shown in cases:
            for each in state, "unavailable":
                home.publish({entity: (each, attributes)})
            posts = home.expect(10, f"No data from {name}", *ended)
            assert posts[-1]["message"].startswith(
                f"{name}: unavailable in Home Assistant, last value {shown};"), posts
            home.publish({entity: (state, attributes)})
            ended = [f"Resolved: {name}"]
        home.expect(6, *ended)
        assert all(each["end_ms"] for each in home.listing()["alerts"])


def restarts_buttons_and_exempt_entities_are_quiet(node):
    with open_home(node.folder, NOON) as home:
        home.start("series = *{entity_id=lamp} alerts=off",
                   "series = *{entity_id=inverter} hold=20m")
        restarting = "sensor.a", "lock.b", "switch.c"
        resting = "button.d", "scene.e", "event.f"
        home.publish(named("1", *restarting, "sensor.inverter"))
        home.publish(named("unavailable", *restarting, *resting, "media_player.tv",
                           "light.lamp", "sensor.inverter"))
        home.expect(5)
        home.publish(named("1", *restarting) | named("unknown", *resting))
        home.expect(13)
        home.expect(4, "No data from INVERTER")


def a_hub_gives_one_notification(node):
    with open_home(node.folder, NOON) as home:
        home.start()
        entities = [f"sensor.e{i}" for i in range(40)]
        home.publish(named("1", *entities))
        home.publish(named("unavailable", *entities[:20]))
        home.wait(3)
        home.publish(named("unavailable", *entities[20:]))
        (post,) = home.expect(7, "No data from E0")
        assert "E1, E2, E3 and 36 more" in post["message"], post
        home.recorder.kill()
        home.recorder.set_clock(NOON + 4 * 3600)
        home.start()
        home.expect(9)
        home.publish(named("1", *entities[:-1]))
        posts = home.expect(7, "Resolved: E0", "No data from E39")
        assert not any("also" in each["message"] for each in posts), posts


def retained_states_survive_restarts_and_give_no_rows(node):
    with open_home(node.folder, NOON) as home:
        freezer(home, "unavailable")
        home.publish(named("5", "sensor.other"))
        home.start("rule = low: statestream:state{entity_id=other} < 3")
        home.expect(6)
        home.recorder.stop()
        home.start()
        home.expect(2)
        home.broker.stop()
        home.broker.start()
        home.connect()
        home.expect(5, "No data from Kühltruhe")
        home.recorder.stop()
        home.start()
        home.expect(9)
        # The broker has lost the queue, so only the retained message tells.
        home.recorder.stop()
        home.broker.stop()
        (node.folder / "mosquitto.db").unlink()
        home.broker.start()
        freezer(home, "-18.0")
        home.start()
        home.expect(6, "Resolved: Kühltruhe")
        expect(rows(node, "statestream"), [])


def a_lost_broker_delays_the_report_only_briefly(node):
    with open_home(node.folder, NOON) as home:
        home.start()
        freezer(home, "-19.0")
        freezer(home, "unavailable")
        home.wait(1)
        home.broker.stop()
        home.expect(10, "No connection to the MQTT broker")
        home.broker.start()
        home.connect()
        home.expect(5, "The MQTT broker is back", "No data from Kühltruhe")


def rules_of_both_routes_lose_their_readings_once(node):
    with open_home(node.folder, NOON) as home:
        home.start(WARM, "rule = cold: statestream:state{entity_id=freezer} < -30",
                   "rule = dead: °C:value{entity_id=freezer} no data for 3d")
        freezer(home, "-19.0", with_influxdb=True)
        freezer(home, "unavailable")
        (post,) = home.expect(PROMISE_MIN, "No readings from Kühltruhe")
        assert "last value -19 °C; it is unavailable in Home" in post["message"], post
        expect(home.rule_states(),
               {"warm": ["no_readings"], "cold": ["no_readings"], "dead": ["ok"]})
        freezer(home, "-18.0", with_influxdb=True)
        home.expect(7, "Reporting again: Kühltruhe is -18 °C")


def a_no_data_rule_does_not_postpone_the_report(node):
    with open_home(node.folder, NOON) as home:
        home.start(WARM, "rule = dead: °C:value{entity_id=freezer} no data for 3h")
        freezer(home, "-19.0", with_influxdb=True)
        freezer(home, "unavailable")
        home.expect(10, "No readings from Kühltruhe")
        expect(home.rule_states()["warm"], ["no_readings"])


def an_offline_entity_is_not_reported_again(node):
    with open_home(node.folder, NOON) as home:
        home.start("series = °C:value hold=10m")
        freezer(home, "-19.0", with_influxdb=True)
        home.expect(12, "No data from Kühltruhe")
        freezer(home, "unavailable")
        home.expect(10)
        freezer(home, "-18.0", with_influxdb=True)
        home.expect(6, "Resolved: Kühltruhe")
        freezer(home, "unavailable")
        home.recorder.stop()
        home.start("series = °C:value hold=10m")
        home.expect(PROMISE_MIN, "No data from Kühltruhe")


def a_damaged_file_and_an_exemption_end_cleanly(node):
    with open_home(node.folder, NOON) as home:
        home.start()
        home.publish(named("unavailable", "light.a"))
        home.expect(10, "No data from A")
        home.recorder.stop()
        (file,) = node.state.glob("mqtt/*.entities")
        file.write_bytes(b"\xff\n-1\t\t\t\t\n9\t9\t\tgone\tstate\n1\t0\t\tstatestream")
        home.start()
        home.expect(10)
        home.recorder.stop()
        home.start("series = *{domain=light} hold=forever")
        home.expect(10, "Resolved: A")


def any_state_or_attribute_is_stored(node):
    structured = {"forecast": [{"datetime": "2099-01-01T00:00:00Z", "temperature": 5}],
                  "watts": {"2099-01-01T00:00:00Z": 300}, "rgb_color": [255, 10, 0]}
    with open_home(node.folder, NOON) as home:
        home.start()
        home.publish({"sensor.news": ("The bins go out tonight.", {"zones": []})})
        home.publish({"sensor.news": ("7", {"zones": {}})})
        home.publish({"sensor.news": ("mode a=1", structured)})
        expect(home.recorder.stream_status()["rows_rejected"], 0)
        home.recorder.stop()
    found = {item for row in rows(node, "statestream") for item in row.items()}
    assert found >= {("state", "The bins go out tonight."), ("state", 7),
                     ("zones", "[]"), ("zones", "{}"), ("state", "mode a=1"),
                     *((k, json.dumps(v)) for k, v in structured.items())}, found
    expect({name for name, _ in found},
           {"domain", "entity_id", "state", "zones", *structured})


def a_row_of_the_influxdb_integration_ends_the_alert(node):
    """Statestream omits the states with which Home Assistant starts."""
    with open_home(node.folder, NOON) as home:
        home.start()
        freezer(home, "unavailable")
        home.expect(10, "No data from Kühltruhe")
        write_freezer(home, "-18.0")
        home.expect(6, "Resolved: Kühltruhe")
        home.recorder.stop()
        home.start()
        home.expect(10)


def those_that_stay_dead_are_reported_again(node):
    with open_home(node.folder, NOON) as home:
        home.start()
        home.publish(named("on", "light.a"))
        home.publish(named("unavailable", "sensor.b", "light.a", "light.c", "lock.d"))
        home.expect(10, "No data from A")
        home.publish(named("on", "light.a"))
        home.expect(7, "Resolved: A", "No data from B")
        home.publish(named("on", "light.c"))
        home.recorder.stop()
        home.start()
        (post,) = home.expect(7, "No data from B")
        assert "other entities are too: D\n" in post["message"], post
        home.expect(6)


def a_flapping_entity_is_reported_again_after_each_end(node):
    """No failure lasts long enough by itself, but the returns between are brief."""
    starts = "No data from Kühltruhe", "No readings from DOOR"
    ends = "Reporting again: DOOR is locked", "Resolved: Kühltruhe"
    with open_home(node.folder, NOON) as home:
        home.start("rule = jam: *:state{domain=lock} = jammed")
        for titles in (), starts, ends, starts:
            freezer(home, "-19.0", with_influxdb=True)
            lock(home, "locked")
            home.recorder.advance(home.recorder.now_s + 13)
            freezer(home, "unavailable")
            lock(home, "unavailable")
            home.expect(6, *titles)
        freezer(home, "-5.0")
        lock(home, "locked")
        posts = home.expect(1, *ends)
        assert posts[-1]["message"].startswith(
            "Kühltruhe is available again: -5.0 °C (lasted "), posts


def a_lost_broker_covers_only_the_targets_that_are_told_of_it(node):
    service = Webhook()
    with open_home(node.folder, NOON) as home:
        home.start("webhook-name = owner", f"webhook = {service.url}",
                   "webhook-name = service", "notify-to = owner",
                   "rule = warm: statestream:state{entity_id=freezer} > -15 to all",
                   "series = statestream:state hold=10m")
        freezer(home, "-19.0")
        home.broker.stop()
        home.expect(15, "No connection to the MQTT broker")
        expect([each["title"] for each in service.posts],
               ["No readings from Kühltruhe"])


def only_a_thermometer_that_had_a_value_must_not_be_unknown(node):
    with open_home(node.folder, NOON) as home:
        home.start()
        others = {"sensor.probe": ("unknown", {"device_class": "temperature"}),
                  "sensor.washer": ("unknown", {"device_class": "duration"})}
        freezer(home, "-19.0")
        home.publish(named("5", "sensor.washer"))
        home.publish(others)
        freezer(home, "unknown\r\n")
        home.recorder.stop()
        home.recorder.set_clock(NOON + 55 * 60)
        home.start()
        home.expect(4)
        (post,) = home.expect(3, "No data from Kühltruhe")
        assert "without a value in Home Assistant, last value -19" in post["message"]


def a_thermometer_needs_no_class_and_may_alternate(node):
    with open_home(node.folder, NOON) as home:
        def publish(state):
            home.publish({"sensor.cellar": (state, {"unit_of_measurement": "°C"})})

        home.start()
        publish("12")
        publish("unavailable")
        home.expect(3)
        publish("unknown")
        home.expect(6)
        publish("unavailable")
        home.expect(2, "No data from Cellar")


def each_rule_reports_its_entity_once(node):
    with open_home(node.folder, NOON) as home:
        home.start(WARM, "rule = dead: °C:value{entity_id=freezer} no data for 3h",
                   "rule = jam: *:state{domain=lock} = jammed")
        freezer(home, "-19.0", with_influxdb=True)
        lock(home, "jammed")
        home.expect(1, "DOOR is jammed")
        lock(home, "locked")
        home.expect(3, "Recovered: DOOR is locked")
        expect(len(home.listing()["alerts"]), 1)
        since = time.strftime("Since %a %d %b %H:%M",
                              time.localtime(home.recorder.now_s))
        freezer(home, "unavailable")
        lock(home, "unavailable")
        home.publish(named("unavailable", "light.a"))
        *ruled, other = home.expect(10, "No readings from Kühltruhe",
                                    "No readings from DOOR", "No data from A")
        for post in ruled:
            assert f"unavailable in Home Assistant\n{since}" in post["message"], post
        assert "check the device" in other["message"], other


if __name__ == "__main__":
    sys.exit(run_cases([
        each_kind_of_entity_is_reported_and_recovers,
        restarts_buttons_and_exempt_entities_are_quiet,
        a_hub_gives_one_notification,
        retained_states_survive_restarts_and_give_no_rows,
        a_lost_broker_delays_the_report_only_briefly,
        rules_of_both_routes_lose_their_readings_once,
        a_no_data_rule_does_not_postpone_the_report,
        an_offline_entity_is_not_reported_again,
        a_damaged_file_and_an_exemption_end_cleanly,
        any_state_or_attribute_is_stored,
        a_row_of_the_influxdb_integration_ends_the_alert,
        those_that_stay_dead_are_reported_again,
        a_flapping_entity_is_reported_again_after_each_end,
        a_lost_broker_covers_only_the_targets_that_are_told_of_it,
        only_a_thermometer_that_had_a_value_must_not_be_unknown,
        a_thermometer_needs_no_class_and_may_alternate,
        each_rule_reports_its_entity_once,
    ]))
