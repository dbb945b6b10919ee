#!/usr/bin/env python3
"""test_released_mqtt.py: qresd resumes the MQTT session of release 0.4.

Usage: test_released_mqtt.py BUILD [CASE...]. Prints TAP. Requires Mosquitto and
mosquitto_pub. The broker gets the session from the CONNECT and SUBSCRIBE packets that
0.4 sent, so the test does not depend on a version of the broker's database.
"""

import json
import os
import pwd
import shutil
import socket
import subprocess
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from free_ports import free_ports
from recorder_fixture import HANG_LIMIT_S, Process
from site_0_4 import WRITTEN_S, Site, assert_same, load

MOSQUITTO = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin")
TOPICS = ("--topic", "plugs=tele/+device/SENSOR", "--topic", "rooms=home/+room/+field")


def messages(numbers):
    """They have no timestamps, so a repeated message would become another row."""
    return {"tele/plug1/SENSOR": [json.dumps({"ENERGY": {"n": n}}) for n in numbers],
            "home/hall/n": [str(n) for n in numbers]}


class Broker:
    def __init__(self, folder):
        self.port = free_ports(1)[0]
        (folder / "broker.conf").write_text(
            f"listener {self.port} 127.0.0.1\nallow_anonymous true\nlog_type all\n"
            f"user {pwd.getpwuid(os.getuid()).pw_name}\n")
        self.process = Process([MOSQUITTO, "-c", folder / "broker.conf"])

    def __enter__(self):
        self.process.wait_for_log(" running")
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def publish(self, topics):
        for topic, payloads in topics.items():
            for payload in payloads:
                subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p",
                                str(self.port), "-q", "1", "-t", topic, "-m", payload],
                               check=True, timeout=HANG_LIMIT_S)

    def create_session(self, session):
        with socket.create_connection(("127.0.0.1", self.port)) as client:
            client.sendall(bytes.fromhex(session["requests"]))
            self.process.wait_for_log("Sending SUBACK")
        self.process.wait_for_log(rf"(?i)client {session['client_id']}.* (clos|disc)")


def session_resumes(build, work):
    """Messages 0 to 9 are in the state, 10 to 19 at the broker, and 20 to 24 new."""
    session = load("mqtt/session.json")
    client_id = session["client_id"]
    with Broker(work) as broker, Site(build, work) as site:
        broker.create_session(session)
        broker.publish(messages(range(10, 20)))
        site.restore("mqtt/state")
        site.set_clock(WRITTEN_S + 600)
        site.serve("--mqtt", f"mqtt://127.0.0.1:{broker.port}", *TOPICS)
        site.until(lambda: site.get("/api/status")["mqtt"]["subscriptions"] == 2,
                   "the subscriptions")
        assert_same(site.get("/api/status")["mqtt"]["client_id"], client_id)
        assert f"CONNACK to {client_id} (1, 0)" in broker.process.log, "a new session"
        # Only the state knows of this subscription, which is no longer configured.
        broker.publish({"old/meter": ["1"], **messages(range(20, 25))})
        site.until(lambda: site.get("/api/status")["mqtt"]["received"] >= 30,
                   "the messages")
        site.stop()
        assert "'old/meter'" not in "".join(
            line for line in broker.process.log.splitlines()
            if f"Sending PUBLISH to {client_id}" in line), "still subscribed to old/+"
        for stream, header, tag in (("plugs", "device,ENERGY.n", "plug1"),
                                    ("rooms", "room,n", "hall")):
            assert_same([row.split(",", 1)[1] for row in site.query(stream)],
                        [header, *(f"{tag},{n}" for n in range(25))], stream)


def main():
    if MOSQUITTO is None or shutil.which("mosquitto_pub") is None:
        print("1..0 # SKIP requires mosquitto and mosquitto-clients")
        return 77
    case = partial(session_resumes, Path(sys.argv[1]).resolve())
    return tap.run([("session_resumes", case)], sys.argv[2:],
                   fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
