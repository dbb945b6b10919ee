#!/usr/bin/env python3
"""test_entity_rules.py: rules, settings and names for Home Assistant's entities.

Usage: test_entity_rules.py BUILD [CASE...]. Prints TAP.
"""

import json
import sys

from harness import NOON
from mqtt_peers import Broker
from mqtt_recorder import expect, run_cases
from notification_peers import Webhook
from test_display_names import look_up
from test_notification_targets import post, start
from test_rules import active, listing

LOW = "--rule=low: *:value{device_class=battery} < 20"


def row(entity, fields, measurement=None, age=0):
    domain, name = entity.split(".")
    return (f"{measurement or entity},domain={domain},entity_id={name} {fields}"
            f" {NOON - age}\n").encode()


def label(entity, field="value"):
    return "{}{{domain={},entity_id={}}}".format(field, *entity.split("."))


def checked(server, rule=0):
    return sorted(each["series"] for each in listing(server)["rules"][rule]["checks"])


def counters(server):
    found = server.ask("GET", "/api/v1/behaviour").json()["streams"]
    return sorted(each["name"] for stream in found for each in stream["series"]
                  if each["kind"] == "counter")


def subscribe(node, broker, *words):
    server = start(node, "--mqtt", broker.url,
                   "--topic=ha=ha/+domain/+entity_id/+field", *words, speed=10)
    server.process.wait_for_log("subscribed")
    return server


def publish(broker, entity, state, **attributes):
    topic = "ha/" + entity.replace(".", "/")
    broker.publish([(f"{topic}/state", state)] * (state is not None) + [
        (f"{topic}/{name}", json.dumps(value)) for name, value in attributes.items()])


def a_class_selects_from_the_first_row_and_after_a_crash(node):
    server = start(node, LOW, "--series=*:value{device_class=battery} kind=counter")
    post(server,
         row("sensor.phone", 'device_class_str="battery",value=5', "%")
         + row("sensor.air", 'device_class_str="humidity",value=5', "%")
         + row("binary_sensor.ok", 'device_class_str="battery",state="off",value=0')
         + row("sensor.named", "value=5", "sensor__battery")
         + b'x,device_class=battery value=5,device_class_str="power"\n'
         + b'x,device_class=power value=5,device_class_str="battery"\n')
    wanted = ["value{device_class=battery}", label("sensor.named"),
              label("sensor.phone")]
    expect(sorted(each["series"] for each in active(server)), wanted)
    expect(counters(server), sorted([*wanted, label("binary_sensor.ok")]))
    node.crash(server.process)
    (node.state / "names").unlink(missing_ok=True)
    server = start(node, LOW.replace("20", "21"), speed=10)
    node.wait_for(lambda: checked(server) == wanted)
    post(server, row("sensor.phone", 'device_class_str="moisture",value=5', "%", -900))
    node.wait_for(lambda: checked(server) == wanted[:2])


def a_class_of_statestream_follows_the_state(node):
    hook = Webhook()
    with Broker(node.folder) as broker:
        server = subscribe(node, broker,
                           "--rule=low: ha:state{device_class=battery} < 20",
                           "--rule=other: ha:state{device_class!=battery} = 5",
                           "--series=ha:state{device_class=battery} kind=counter",
                           "--webhook", hook.url)
        publish(broker, "sensor.kuche", "5", unit_of_measurement="%",
                device_class="battery", friendly_name="Küche")
        expect(hook.wait(1)["title"], "Küche is below 20 %")
        publish(broker, "sensor.late", "6")
        publish(broker, "sensor.plain", "5")
        expect(hook.wait(2)["title"], "Plain is 5")
        publish(broker, "sensor.late", None, device_class="battery")
        expect(hook.wait(3)["title"], "Late is below 20")
        wanted = [label("sensor.kuche", "state"), label("sensor.late", "state")]
        expect(checked(server), wanted)
        expect(checked(server, 1), [label("sensor.plain", "state")])
        node.wait_for(lambda: counters(server) == wanted)
        expect(look_up(server, "ha", label("sensor.plain", "")), ("Plain", ""))
        node.crash(server.process)
        (node.state / "names").unlink(missing_ok=True)
        server = subscribe(node, broker,
                           "--rule=new: ha:state{device_class=battery} < 9")
        node.wait_for(lambda: checked(server) == wanted)


def one_id_in_several_domains_is_reported_once(node):
    tags = "entity_id=door", "entity_id=door,domain=*", "entity_id=d*"
    hook = Webhook()
    words = [f"--rule=r{i}: *:value{{{each}}} = 7" for i, each in enumerate(tags)]
    server = start(node, "--webhook", hook.url, *words, speed=50)
    post(server, row("lock.door", "value=1") + row("binary_sensor.door", "value=0"))
    expect(hook.wait(1)["title"], "The rule r0 matches several domains")
    assert "add domain=lock or domain=binary_sensor" in hook.posts[0]["message"]
    server.stop()
    server = start(node, "--webhook", hook.url, *words, speed=50)
    node.wait_for(lambda: "warning" in listing(server)["rules"][0])
    expect([("warning" in each, each["problem"]) for each in listing(server)["rules"]],
           [(True, None), (False, None), (False, None)])
    server.ask("POST", "/query?q=DROP+MEASUREMENT+%22lock.door%22")
    expect(hook.wait(2)["title"], "The rule r0 no longer matches several domains")


def one_class_in_several_domains_is_reported(node):
    tests = ("value{%s} = 1", "value{%s} < 20", "state{%s} = on",
             "value{%s,domain=*} = 1")
    server = start(node, *(f"--rule=r{i}: *:{each % 'device_class=moisture'}"
                           for i, each in enumerate(tests)), speed=50)
    fields = 'value=0,state="off",device_class_str="moisture"'
    post(server, row("binary_sensor.leak", fields) + row("sensor.soil", fields))
    node.wait_for(lambda: "warning" in listing(server)["rules"][0])
    first, *others = listing(server)["rules"]
    assert first["warning"].startswith("its device_class exists in both"), first
    assert not any("warning" in each for each in others), others


def messages_have_the_word_of_the_row(node):
    hook = Webhook()
    words = "--webhook", hook.url, "--rule=on: *:value = 1"
    server = start(node, *words)
    post(server, row("lock.door", 'state="open",value=1', age=9)
         + row("lock.door", 'state="locked",value=1', age=8)
         + row("lock.door", 'state="open",value=1', age=7))
    expect(hook.wait(1)["title"], "Door is open")
    server.stop()
    server = start(node, *words)
    expect(active(server)[0]["text"], "on: open (value open)")
    expect(listing(server)["rules"][0]["checks"][0]["value"], "1")
    for count, (entity, fields, title) in enumerate((
        ("lock.door", 'state="unlocked",value=0', "Recovered: Door is unlocked"),
        ("person.ann", 'state="home",value=1', "Ann is home"),
        ("person.ann", 'state="not_home",value=0', "Recovered: Ann is not home"),
        ("binary_sensor.pump", 'device_class_str="problem",state="on",value=1',
         "Pump: problem"),
        ("sensor.guests", 'state_class_str="total",value=1', "Guests is 1"),
    ), 2):
        post(server, row(entity, fields))
        expect(hook.wait(count)["title"], title)


def units_come_from_the_rows(node):
    cases = [("kvarh", "kvarh"), ("UV index", "UV index"), ("pH", "pH"),
             ("sensor.a", ""), ("sensor", ""), ("sensor__ph", ""), ("ph", ""),
             ("state", ""), ("a", ""), ("default", ""), ("override", "")]
    server = start(node)
    for measurement, _ in cases:
        post(server, row("sensor.a", 'device_class_str="ph",value=7',
                         measurement.replace(" ", "\\ "), age=60))
    post(server, row("light.b", 'state="on",value=1', "default")
         + row("sensor.b", 'unit_of_measurement_str="W",value=1', "override")
         + row("sensor.b", 'state="error"', "kvarh")
         + row("sensor.a", "value=7", "steps")
         + row("weather.w", 'temperature=1,temperature_unit_str="°C"')
         + row("weather.w", 'temperature=1,temperature_unit_str="K"', age=9000))
    for _ in "before", "after a restart":
        for measurement, unit in (*cases, ("steps", "steps")):
            expect((measurement, look_up(server, measurement, label("sensor.a"))[1]),
                   (measurement, unit))
        expect(look_up(server, "weather.w", label("weather.w", "temperature"))[1], "°C")
        server.stop()
        server = start(node)
    server.stop()
    (node.state / "names").write_text(
        f"{NOON}\tOld\t\tph\t\t\tkvarh\tdomain=sensor,entity_id=a\n")  # of release 0.6
    server = start(node)
    wanted = "Old", "kvarh"
    node.wait_for(lambda: look_up(server, "kvarh", label("sensor.a")) == wanted)


def a_past_threshold_alert_has_number_and_word(node):
    server = start(node, "--rule=ajar: *:value > 0.5")
    for age, value in (9, 1), (8, 0):
        post(server, row("binary_sensor.door", f'device_class_str="door",value={value}',
                         age=age))
    (past,) = server.ask("GET", "/api/v1/alerts").json()["alerts"]
    assert past["text"].endswith(", worst value 1 (open)"), past
    expect(past["worst_value"], "1")


def a_removed_unit_and_class_are_forgotten(node):
    bare = 'friendly_name_str="A",value=5'
    full = f'device_class_str="battery",unit_of_measurement_str="%",{bare}'
    server = start(node, LOW, speed=10)
    old = bare.replace("A", "Old")
    for fields, age in (full, 9), ("value=5", 8), (old, 9000):
        post(server, row("sensor.a", fields, "state", age))
    expect(look_up(server, "state", label("sensor.a")), ("A", "%"))
    expect(len(active(server)), 1)
    post(server, row("sensor.a", bare, "state"))
    node.wait_for(lambda: not checked(server) and not active(server))
    expect(look_up(server, "state", label("sensor.a")), ("A", ""))
    server.stop()
    expect(look_up(start(node), "state", label("sensor.a")), ("A", ""))


def another_unit_system_is_no_flood(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, "--webhook-group=yes",
                   "--rule=hot: *:value > 90", "--rule=cold: °C:value < 5", speed=100)
    for age, unit in (60, "°C"), (0, "°F"):
        post(server, b"".join(row(f"sensor.s{i}", "value=60", unit, age)
                              for i in range(100)))
    node.wait_for(lambda: sum(len(each["alerts"]) for each in hook.posts) == 200)
    assert len(hook.posts) <= 6, [each["title"] for each in hook.posts]
    assert any("for the stream °F," in each["message"] for each in hook.posts)
    for unit in "W", "kW":
        post(server, b"".join(row(f"sensor.p{i}", "value=60", unit)
                              for i in range(900)))

    def count():
        return len(server.ask("GET", "/api/v1/alerts?active=yes").json()["alerts"])

    node.wait_for(lambda: count() >= 1000)
    expect(count(), 1000)


def a_measurement_is_found_under_both_forms(node):
    forms = {"text.text": "text%2Etext", "sensor.hours": "sensor%2Ehours",
             "Küche.text": "K%C3%BCche%2Etext", "a%2Fb": "a%252Fb"}
    typed = [*forms, *forms.values()]
    rules = [f"--rule=r{i}: {name}:value = 1" for i, name in enumerate(typed)]
    server = start(node, *rules, "--series=text.text:value unit=m")
    for name in forms:
        post(server, f"{name},d=1 value=1 {NOON - 7200}".encode())
    expect([each["series"] for each in listing(server)["rules"]], [1] * len(typed))
    for name in (*typed, "text.text.hours"):
        expect((name, len(node.query(name, "--jsonl"))), (name, 1))
    expect(look_up(server, "text.text", "value{d=1}")[1], "m")
    post(server, f"sensor,d=2 value=1 {NOON - 7200}".encode())
    assert "d=2" in "".join(node.query("sensor.hours")), "the summaries of sensor"


CASES = (
    a_class_selects_from_the_first_row_and_after_a_crash,
    a_class_of_statestream_follows_the_state,
    one_id_in_several_domains_is_reported_once,
    one_class_in_several_domains_is_reported,
    messages_have_the_word_of_the_row,
    units_come_from_the_rows,
    a_past_threshold_alert_has_number_and_word,
    a_removed_unit_and_class_are_forgotten,
    another_unit_system_is_no_flood,
    a_measurement_is_found_under_both_forms,
)

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
