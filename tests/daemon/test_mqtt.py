#!/usr/bin/env python3
"""test_mqtt.py: topics, payloads, settings and logins, against Mosquitto.

Usage: test_mqtt.py BUILD [CASE...]. Prints TAP.
"""

import json
import re
import socket
import subprocess
import sys
import time
import urllib.request

from harness import HANG_LIMIT_S, free_ports
from mqtt_peers import Broker, Proxy, make_certificate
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

SECRET = "hunter2:xyzzy"


def record(node, topics, messages, *options):
    """Returns the last status of the connection."""
    with Broker(node.folder) as broker:
        process = start(node, broker.url, *topics, options=options)
        broker.publish(messages)
        await_received(node, len(messages))
        last = status(node)
        node.shut_down(process)
    return last


# ---- devices ----------------------------------------------------------------


def tasmota_and_zigbee2mqtt(node):
    now = int(time.time())
    plug = {"Time": local_time(now, 7200), "ENERGY": {"Power": [12, 7], "Total": 1.5}}
    record(
        node,
        ["plugs=tele/+device/SENSOR", "zigbee=zigbee2mqtt/+device"],
        [
            ("tele/plug1/SENSOR", json.dumps(plug)),
            ("tele/plug1/SENSOR", json.dumps(plug)),  # a retry
            ("zigbee2mqtt/Küche, Tür", '{"contact":true,"linkquality":87}'),
            ("zigbee2mqtt/lamp", '{"state":"ON","color":{"x":0.25}}'),
        ],
        *("--time-zone", "plugs=+02:00"),
    )
    fields = {"ENERGY.Power.0": 12, "ENERGY.Power.1": 7, "ENERGY.Total": 1.5}
    expect(rows(node, "plugs", True), [{"time": now, "device": "plug1", **fields}])
    expect(
        rows(node, "zigbee"),
        [
            {"device": "Küche, Tür", "contact": True, "linkquality": 87},
            {"device": "lamp", "state": "ON", "color.x": 0.25},
        ],
    )


def esphome_and_shelly(node):
    record(
        node,
        [
            "esp=+device/sensor/+field/state",
            "esp=+device/switch/+field/state",
            "gen1=shellies/+device/#field",
            "gen2=+device/status/+field",
        ],
        [
            ("attic/sensor/temp/state", "21.5"),
            ("attic/switch/fan/state", "OFF"),
            ("attic/sensor/timestamp/state", "1748772000"),
            ("shellies/pm-1/relay/0/power", "43.25"),
            ("plus-2/status/switch:0", '{"apower":8.5,"aenergy":{"total":3}}'),
        ],
    )
    expect(
        rows(node, "esp"),
        [
            {"device": "attic", "temp": 21.5},
            {"device": "attic", "fan": "OFF"},
            {"device": "attic", "timestamp": 1748772000},
        ],
    )
    expect(rows(node, "gen1"), [{"device": "pm-1", "relay.0.power": 43.25}])
    expect(
        rows(node, "gen2"),
        [{"device": "plus-2", "switch:0.apower": 8.5, "switch:0.aenergy.total": 3}],
    )


def rtl_433_and_line_protocol(node):
    now = int(time.time())
    radio = {"time": local_time(now, separator=" "), "model": "Acme-T"}
    record(
        node,
        ["radio=rtl_433/+receiver/events", "lines=metrics/+site"],
        [
            ("rtl_433/pi/events", json.dumps(radio | {"id": 7, "temperature_C": 3.5})),
            ("rtl_433/pi/events", json.dumps(radio | {"id": 9, "temperature_C": 20})),
            ("metrics/hut", f"cpu,host=a idle=5i {now}000000000\ncpu,host=a idle=\n"),
            ("metrics/hut", "room temp=21.5"),
        ],
        *("--key", "radio=model,id"),
    )
    tags = {"time": now, "model": "Acme-T", "receiver": "pi"}
    expect(
        [row | {"id": str(row["id"])} for row in rows(node, "radio", True)],
        [
            tags | {"id": "7", "temperature_C": 3.5},
            tags | {"id": "9", "temperature_C": 20},
        ],
    )
    expect(
        rows(node, "lines"),
        [
            {"measurement": "cpu", "site": "hut", "host": "a", "idle": 5},
            {"measurement": "room", "site": "hut", "temp": 21.5},
        ],
    )
    expect(texts(node, "lines"), ["metrics/hut cpu,host=a idle="])


def telegraf_naming(node):
    message = ("tele/a/SENSOR", '{"ENERGY":{"Power":4}}')
    record(node, ["x=tele/+device/SENSOR"], [message], "--mqtt-naming", "telegraf")
    expect(rows(node, "x"), [{"device": "a", "topic": message[0], "ENERGY_Power": 4}])


# ---- topics and payloads ----------------------------------------------------


def overlapping_and_unnamed_wildcards(node):
    last = record(
        node,
        ["x=a/+room/t", "x=a/hall/+", "all=a/+/t", "two=b/1", "two=b/2", "one=b/1"],
        [("a/hall/t", "1"), ("a/hall/h", "2"), ("a/x/y", "3"), ("b/1", "4")],
    )
    expect(
        rows(node, "x"),
        [
            {"room": "hall", "topic": "a/hall/t", "value": 1},
            {"topic": "a/hall/h", "value": 2},
        ],
    )
    expect(rows(node, "all"), [{"topic": "a/hall/t", "value": 1}])
    expect(rows(node, "two"), [{"topic": "b/1", "value": 4}])
    expect(rows(node, "one"), [{"value": 4}])
    expect((last["received"], last["skipped"]["unmatched"]), (4, 1))


def bad_payloads_are_kept_as_text(node):
    sentence = 'The sensor "a", on bus 2, did not answer.'
    last = record(
        node,
        ["x=d/+device"],
        [
            ("d/a", sentence),
            ("d/a", b"\0\xff\n\\"),
            ("d/a", b"\x0b\x0c"),
            ("d/a", '{"t":21.'),
            ("d/a", ""),
            ("d/a", "y" * 9000),
            ("d/a", "z" * (2**20 + 1)),
            ("d/" + "n" * 5000, "1"),
            ("d/a", "2"),
            ("d/over-the-limit", "3"),
        ],
        *("--max-series", "1"),
    )
    expect(rows(node, "x"), [{"device": "a", "value": 2}])
    expect(
        texts(node, "x"),
        [
            f"d/a {sentence}",
            r"d/a \x00\xff\x0a\x5c",
            r"d/a \x0b\x0c",
            'd/a {"t":21.',
            "d/a " + "y" * 8192,
            "d/a " + "y" * 808,
            "d/a " + "z" * 8192,
            "d/" + "n" * 4094 + " 1",
            "d/over-the-limit 3",
        ],
    )
    expect(last["skipped"]["empty"], 1)
    assert "x: rejected a row (1 so far): topic d/a: " in node.said, node.said


def retained_messages_need_a_timestamp(node):
    then = int(time.time()) - 5000
    dated = json.dumps({"time": local_time(then) + "Z", "t": 1})
    with Broker(node.folder) as broker:
        broker.publish([("d/a", dated), ("d/b", "2"), ("d/c", "{bad")], retain=True)
        process = start(node, broker.url, "x=d/+device")
        broker.publish([("d/b", "3")], retain=True)  # new, although it is kept
        await_received(node, 4)
        expect(status(node)["skipped"]["retained"], 2)
        node.shut_down(process)
    expect(rows(node, "x"), [{"device": "a", "t": 1}, {"device": "b", "value": 3}])
    expect(rows(node, "x", True)[0]["time"], then)
    expect(texts(node, "x"), [])


# ---- settings ---------------------------------------------------------------


STALE = "2020-12-01T00:00:00Z"
STALE_S = 1606780800


def valve(value, name="trv", **members):
    return f"zigbee2mqtt/{name}", json.dumps({"t": value, "time": STALE, **members})


def repeated_timestamp_loses_no_reading(node):
    """Also across a restart."""
    topics = ["z=zigbee2mqtt/+device"]
    record(node, topics, [valve(20.5), valve(21.5), valve(21.5), valve(1, "other")])
    record(node, topics, [valve(21.5), valve(22.5), valve(2, "other")])
    stored = rows(node, "z", timed=True)
    expect([row["t"] for row in stored], [20.5, 21.5, 1, 22.5, 2])
    expect({row["time"] for row in stored}, {STALE_S})


def retries_and_backlogs_keep_their_timestamps(node):
    messages = [valve(1), valve(1), valve(1, hum=5), valve(2, time=STALE_S + 60)]
    record(node, ["z=zigbee2mqtt/+device"], messages)
    expect(
        rows(node, "z", timed=True),
        [
            {"time": STALE_S, "device": "trv", "t": 1, "hum": 5},
            {"time": STALE_S + 60, "device": "trv", "t": 2},
        ],
    )


def settings_choose_the_time_of_a_message(node):
    topics = ["named=zigbee2mqtt/+device", "now=zigbee2mqtt/+device", "now=lines"]
    messages = [valve(1), valve(2), ("lines", f"m,id=a t=3 {STALE_S}")]
    before = time.time() - 1
    record(node, topics, messages, "--time", "named=time", "--arrival-time", "now")
    named = [{"time": STALE_S, "device": "trv", "t": value} for value in (1, 2)]
    expect(rows(node, "named", True), named)
    stored = rows(node, "now", timed=True)
    expect(sorted(row["t"] for row in stored if row["time"] > before), [1, 2, 3])


def invalid_settings_are_explained(node):
    port = free_ports(1)[0]
    url = f"mqtt://127.0.0.1:{port}"
    topic = ("--topic", "x=a")
    valid = ("--mqtt", url, *topic)
    secure = ("--mqtt", f"mqtts://127.0.0.1:{port}", *topic)
    (node.folder / "login").write_text(f"a\nb\n{SECRET}\n")
    for words, message in [
        (
            ("--mqtt", f"mqtt://me:{SECRET}@127.0.0.1:{port}", *topic),
            "credentials-file",
        ),
        (("--mqtt", f"{url}/?password={SECRET}", *topic), "expected mqtt://HOST"),
        (topic, "topic requires a broker"),
        (("--stdin", "x", "--mqtt-events", "e"), "mqtt-events requires a broker"),
        (("--stdin", "x", "--mqtt", url), "mqtt is unused"),
        (("--mqtt", url, "--topic", "x=a/#/b"), "# must be the last level"),
        (("--mqtt", url, "--topic", "x=a+/b"), "must start a level"),
        (("--mqtt", url, "--topic", "x=+a/+a"), "the same name"),
        (("--mqtt", url, "--topic", "x/part=a"), "cannot be combined"),
        ((*valid, "--stdin", "x"), "already has one"),
        ((*valid, "--mqtt-events", "e/#"), "without the wildcards"),
        ((*valid, "--mqtt-ca-file", "ca"), "requires TLS"),
        ((*secure, "--mqtt-cert-file", "c"), "must be set together"),
        ((*secure, "--mqtt-ca-file", node.folder / "no"), "cannot read the CA file"),
        ((*valid, "--mqtt-credentials-file", node.folder / "login"), "USER:PASSWORD"),
    ]:
        done = run_qresd(node, *words)
        assert done.returncode == 2 and message in done.stderr, (words, done.stderr)
        assert SECRET not in done.stdout + done.stderr


def shown_settings_can_be_read_again(node):
    config = node.folder / "qresd.ini"
    config.write_text(
        f"mqtt = mqtt://127.0.0.1:{free_ports(1)[0]}\nmqtt-events = e\n"
        '[stream x]\ntopic = #\ntopic = "a ;b/+c"\ntopic = d/#rest\n'
    )
    for _ in range(2):
        shown = run_qresd(node, "--config", config, "--show").stdout
        assert 'topic = #\ntopic = "a ;b/+c"\ntopic = d/#rest\n' in shown, shown
        assert re.search(r"^mqtt-events = e +;", shown, re.MULTILINE), shown
        config.write_text(re.sub(r"(?m)^state = .*", "", shown))


# ---- logins -----------------------------------------------------------------


def credentials_stay_secret(node):
    passwords, login = node.folder / "passwords", node.folder / "login"
    subprocess.run(
        ["mosquitto_passwd", "-c", "-b", passwords, "me", SECRET], check=True
    )
    login.write_text(f"me:wrong-{SECRET}\n")
    login.chmod(0o600)
    with Broker(node.folder, f"SECOND\npassword_file {passwords}\n") as broker:
        words = ["--mqtt", f"mqtt://127.0.0.1:{broker.second}", "--topic", "x=a"]
        words += ["--mqtt-credentials-file", str(login), "--http", "0"]
        process = node.start(*words)
        node.hear(process, "refused the login")
        node.wait_for(lambda: broker.log.read_text().count("not authorised") > 1)
        assert "refused the login" in status(node)["problem"]
        (node.folder / "next").write_bytes(f"\ufeffme:{SECRET}\r\n".encode())
        (node.folder / "next").rename(login)
        node.hear(process, "subscribed to 1 of 1 topic filter: ")
        address = re.search(r"listening on (\S+)", node.heard)[1]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        config, metrics = (
            opener.open(address + path).read().decode()
            for path in ("/api/config", "/metrics")
        )
        assert str(login) in config and "\nqres_mqtt_connected 1\n" in metrics
        visible = config + metrics + json.dumps(node.status())
        node.shut_down(process)
    assert (
        "hunter2" not in visible + node.said + run_qresd(node, *words, "--show").stdout
    )
    expect(node.said.count("refused the login"), 1)


def refused_subscription_is_reported(node):
    with Broker(node.folder) as broker:
        process = start(node, Proxy(broker, deny=True).url, "x=a/+b")
        expect(status(node)["subscriptions_refused"], 1)
        node.shut_down(process)
    assert "refused the subscription to a/+ (Not authorized)" in node.said, node.said


def secure_broker(node, host, extra=""):
    make_certificate(node.folder, "ca")
    make_certificate(node.folder, "broker", "ca", host)
    return Broker(
        node.folder,
        f"SECOND\nallow_anonymous true\ncafile {node.folder}/ca.crt\n"
        f"certfile {node.folder}/broker.crt\nkeyfile {node.folder}/broker.key\n{extra}",
    )


def expect_refusal(node, port, message, *options):
    url = f"mqtts://127.0.0.1:{port}"
    process = node.start("--mqtt", url, "--topic", "x=a", *options)
    node.hear(process, "; retrying")
    node.shut_down(process)
    assert message in node.said and "connected to" not in node.said, node.said


def tls_with_a_client_certificate(node):
    with secure_broker(node, "DNS:localhost", "require_certificate true\n") as broker:
        make_certificate(node.folder, "client", "ca")
        url = f"mqtts://localhost:{broker.second}"
        client = ("--mqtt-cert-file", "client.crt", "--mqtt-key-file", "client.key")
        for options, variables in [
            (("--mqtt-ca-file", "ca.crt"), {}),
            ((), {"SSL_CERT_FILE": str(node.folder / "ca.crt")}),  # the system store
        ]:
            process = start(node, url, "x=a", options=client + options, **variables)
            broker.publish(("a", str(i)) for i in range(300))
            await_received(node, 300)
            node.shut_down(process)
    expect([row["value"] for row in rows(node, "x")], [*range(300)] * 2)


def tls_verifies_the_broker(node):
    with secure_broker(node, "DNS:broker.example") as broker:
        make_certificate(node.folder, "other")
        port = broker.second
        expect_refusal(node, port, "another host name", "--mqtt-ca-file", "ca.crt")
        expect_refusal(node, port, "not trusted", "--mqtt-ca-file", "other.crt")
        expect_refusal(node, port, "not trusted")
        expect_refusal(node, broker.port, "TLS: ")


def silent_broker_blocks_nothing(node):
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"mqtts://127.0.0.1:{server.getsockname()[1]}"
        process = node.start("--mqtt", url, "--topic", "x=a", "--stdin", "y")
        server.settimeout(HANG_LIMIT_S)
        with server.accept()[0]:
            process.write("a,b\n1,2\n")
            node.wait_for(lambda: node.query("y")[1:])
            node.shut_down(process)


CASES = [
    tasmota_and_zigbee2mqtt,
    esphome_and_shelly,
    rtl_433_and_line_protocol,
    telegraf_naming,
    overlapping_and_unnamed_wildcards,
    bad_payloads_are_kept_as_text,
    retained_messages_need_a_timestamp,
    repeated_timestamp_loses_no_reading,
    retries_and_backlogs_keep_their_timestamps,
    settings_choose_the_time_of_a_message,
    invalid_settings_are_explained,
    shown_settings_can_be_read_again,
    credentials_stay_secret,
    refused_subscription_is_reported,
    tls_with_a_client_certificate,
    tls_verifies_the_broker,
    silent_broker_blocks_nothing,
]


if __name__ == "__main__":
    sys.exit(run_cases(CASES))
