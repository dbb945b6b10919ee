#!/usr/bin/env python3
"""test_alert_mishaps.py: what a user is told after a mistake or a breakdown.

Usage: test_alert_mishaps.py BUILD [CASE...]. Prints TAP.
"""

import sys

from harness import NOON, controlled_disk, wait_until
from mqtt_peers import Broker
from mqtt_recorder import expect, run_cases
from notification_peers import Webhook
from test_notification_targets import RULE, post, reading, start
from test_rule_timing import make_site
from test_rules import act, active, listing

WARM = "Chest freezer is above -15 °C"


def door(is_open):
    return (b"binary_sensor.gate,domain=binary_sensor,entity_id=gate "
            b'device_class_str="garage_door",value=%d,state="%s"\n'
            % (is_open, b"on" if is_open else b"off"))


def kinds(hook):
    return [each["kind"] for each in hook.posts]


def rules_see_rows_that_a_failing_disk_refuses(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, *RULE, preload=controlled_disk(node))
    post(server, b"a v=1\n" + reading(-19))
    (node.folder / "broken").touch()
    server.ask("POST", "/write", b"a v=2")
    hook.wait(1)
    rows = reading(-6, NOON + 1) + reading(-5, NOON + 2)
    for _ in range(2):
        answer = server.ask("POST", "/write?precision=s", b"a v=3\ninvalid\n" + rows)
        expect(answer.status, 503)
    assert active(server)
    expect(hook.wait(2)["title"], WARM)
    (node.folder / "broken").unlink()
    hook.wait(3)
    post(server, rows)
    server.stop()
    expect(kinds(hook), ["unwritten", "firing", "written"])


def a_new_target_receives_the_firing_rules_once(node):
    first, second = Webhook(), Webhook()
    server = start(node, *RULE)
    post(server, reading(-6, name=b"Known", entity="k"))
    act(server, active(server)[0], "acknowledge")
    post(server, reading(-6))
    server.stop()
    for hooks in ([first], [first, second], [first, second]):
        server = start(node, *RULE, *(f"--webhook={hook.url}" for hook in hooks))
        node.wait_for(lambda server=server: not server.ask("GET", "/health").json()
                      .get("notifications", {}).get("queued"))
        server.stop()
        for hook in hooks:
            expect([each["title"] for each in hook.posts], [WARM])


def a_door_of_home_assistant_is_open_or_closed(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, "--rule", "d: *:value = 1")
    post(server, door(True))
    expect(hook.wait(1)["title"], "Gate is open")
    post(server, door(False))
    expect(hook.wait(2)["title"], "Recovered: Gate is closed")
    post(server, b"n,domain=sensor,entity_id=guests value=1")
    expect(hook.wait(3)["title"], "Guests is 1")


def only_a_contact_of_zigbee2mqtt_is_open_or_closed(node):
    hook = Webhook()
    with Broker(node.folder) as broker:
        server = start(node, "--webhook", hook.url, "--rule=d: *:contact = false",
                       "--mqtt", broker.url, "--topic=z=zigbee2mqtt/+device")
        server.process.wait_for_log("subscribed")
        broker.publish([("zigbee2mqtt/Door", '{"contact":false}')])
        expect(hook.wait(1)["title"], "Door contact is open")
        broker.publish([("zigbee2mqtt/Door", '{"contact":true}')])
        expect(hook.wait(2)["title"], "Recovered: Door contact is closed")
        post(server, b"relay contact=false")
        expect(hook.wait(3)["title"], "relay contact is false")


def a_message_has_no_start_in_the_future(node):
    hook = Webhook()
    post(start(node, "--webhook", hook.url, *RULE), reading(-6, NOON + 7200))
    assert "\nAt " in hook.wait(1)["message"], hook.posts


def a_mistyped_rule_gets_a_correction(node):
    hints = {
        "z:t{room=a,device=Freezer} > 1": 'did you mean "freezer"?',
        "*:value{entity_id=binary_sensor.gate} = 1": 'did you mean "gate"?',
        "z:contact = open": "sends true or false",
        "*:value{entity_id=gate} = on": "sends numbers such as 1",
        "*:state{entity_id=gate} = open": "sends on or off",
    }
    server = start(node, *(f"--rule=r{i}: {rule}" for i, rule in enumerate(hints)),
                   "--rule=right: *:state = heat", speed=100)
    server.process.wait_for_log("rule right: its stream has had no rows")
    post(server, b"z,device=freezer,room=a t=5,contact=false\n" + door(True))
    *wrong, right = listing(server)["rules"]
    expect(right["problem"], None)
    for rule, hint in zip(wrong, hints.values(), strict=True):
        assert hint in (rule["problem"] or ""), rule
        server.process.wait_for_log(f"rule {rule['name']}: .*{hint}")


def lose_the_broker(site):
    def wait_for(condition, step_s):
        wait_until(lambda: site.advance(site.now_s + step_s) or condition(), "MQTT")

    def publish(streams, count):
        for i in range(count):
            site.advance(site.now_s + 120)
            wanted = site.status()["mqtt"]["received"] + len(streams)
            broker.publish((name, f'{{"temp":{-19 - i % 7}}}') for name in streams)
            wait_for(lambda n=wanted: site.status()["mqtt"]["received"] >= n, 0.01)

    def expect_after(minutes, *parts):
        site.expect((site.now_s - NOON) / 60 + minutes, *parts)

    def begin():
        site.begin("warm: k*:temp > -15", notify="alerts", options=[
            f"--mqtt={broker.url}", *(f"--topic={name}={name}" for name in names)])

    names = "door", "k1", "k2"
    with Broker(site.folder) as broker:
        begin()
        wait_for(lambda: "subscribed" in site.log, 0.1)
        publish(names, 20)
    wait_for(lambda: "no connection to" in site.log, 2)
    expect_after(60, "broker-lost")
    assert "door: incident" in site.log, site.log
    site.stop()
    with broker:
        begin()
        wait_for(lambda: "is restored" in site.log, 1)
        publish(["k1"], 3)
        expect_after(0, "broker-back")
        publish(["k1"], 12)
        expect_after(0, "incident door", " k2 ")
        publish(names, 5)
        expect_after(0, "resolved door", " k2 ")


def a_lost_broker_covers_its_devices_until_they_can_report(_):
    with make_site() as site:
        site.dilation = 1  # or undated rows would see steps of the clock
        lose_the_broker(site)


CASES = [
    rules_see_rows_that_a_failing_disk_refuses,
    a_new_target_receives_the_firing_rules_once,
    a_door_of_home_assistant_is_open_or_closed,
    only_a_contact_of_zigbee2mqtt_is_open_or_closed,
    a_message_has_no_start_in_the_future,
    a_mistyped_rule_gets_a_correction,
    a_lost_broker_covers_its_devices_until_they_can_report,
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
