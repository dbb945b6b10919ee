#!/usr/bin/env python3
"""test_alert_tutorial.py: the examples of the alert tutorial and guides work.

Usage: test_alert_tutorial.py BUILD [CASE...]. Prints TAP. Every server in the pages
is replaced by one on loopback: the real ntfy if it is in PATH, or else a mock.
"""

import re
import shlex
import shutil
import subprocess
import sys
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs

from harness import HANG_LIMIT_S, run_program
from influx_recorder import Influx
from mqtt_peers import Broker
from mqtt_recorder import expect, run_cases
from notification_peers import Webhook, ntfy_server
from test_rules import listing

DOCS = Path(__file__).resolve().parents[2] / "docs"
TUTORIAL = "tutorials/get-an-alert.md"


def blocks(page, language, replacements=()):
    text = (DOCS / page).read_text()
    for old, new in replacements:
        assert old in text, old
        text = text.replace(old, new)
    return re.findall(rf"```{language}\n(.*?)```", text, re.DOTALL)


def save(node, name, text):
    assert set(re.findall(r"://([^:/\s]+)", text)) <= {"127.0.0.1"}, text
    (node.folder / name).write_text(text)


@contextmanager
def phone(node):
    """Yields the URL of an ntfy server, and a function that lists the titles."""
    if program := shutil.which("ntfy"):
        with ntfy_server(program, node.folder, "read-write") as (url, _, poll):
            yield url, lambda: [each["title"] for each in poll("TOPIC")]
    else:
        mock = Webhook()
        yield mock.url, lambda: [each["title"] for each in mock.posts]


def a_zigbee_reading_reaches_the_phone(node):
    with Broker(node.folder) as broker, phone(node) as (url, titles):
        own = [("https://ntfy.sh", url), ("mqtt://localhost:1883", broker.url),
               ("http = 7380", "http = 0"), ("state = data\n", ""),
               ("mosquitto_pub", f"mosquitto_pub -h 127.0.0.1 -p {broker.port}")]
        save(node, "qresd.ini", blocks(TUTORIAL, "ini", own)[0])
        _, check, start, warm, cold = map(shlex.split, blocks(TUTORIAL, "sh", own))
        delivered, fired, recovered = blocks(TUTORIAL, "text", own)
        expect(run_program(*check, cwd=node.folder).stdout, delivered)
        node.hear(node.start(*start[1:]), "subscribed to")
        for count, command in (2, warm), (3, cold):
            subprocess.run(command, check=True, timeout=HANG_LIMIT_S)
            node.wait_for(lambda count=count: len(titles()) >= count)
        expect(titles()[1:], [fired.strip(), recovered.strip()])


def a_home_assistant_state_reaches_the_phone(node):
    with phone(node) as (url, titles):
        own = [("https://ntfy.sh", url), ("for 15m", "for 1s")]
        save(node, "qresd.ini", blocks(TUTORIAL, "ini", own)[1])
        Influx(node, "--config", "qresd.ini").write(
            "°C,domain=sensor,entity_id=freezer_temperature "
            'value=-6.5,friendly_name_str="Freezer"', "/write?db=home_assistant")
        node.wait_for(titles)
        expect(titles(), ["Freezer is above -15 °C"])


def the_rules_of_the_guide_match_their_devices(node):
    save(node, "qresd.ini", "".join(blocks("guides/alerting.md", "ini")))
    server = Influx(node, "--config", "qresd.ini")
    server.write(
        "zigbee,device=freezer temperature=-6,battery=5\n"
        "zigbee,device=front contact=false\n"
        "zigbee,device=sink water_leak=true\n"
        "tasmota,device=tv ENERGY.Power=3\n"
        '%,domain=sensor,entity_id=lock_battery value=5,device_class_str="battery"\n'
        "%,domain=sensor,entity_id=cpu value=5\n"
        "binary_sensor.garage_door,domain=binary_sensor,entity_id=garage_door value=1")
    expect({rule["name"]: " ".join(each["state"] for each in rule["checks"])
            for rule in listing(server)["rules"]},
           {"warm": "pending", "door": "pending", "garage": "pending",
            "leak": "firing", "battery": "firing", "batteries": "firing",
            "probe": "ok", "plugs": "ok", "hub": "ok"})


def the_separate_examples_are_valid(node):
    """A block of the language cfg is not part of the guide's one configuration."""
    routes = [text for text in blocks("guides/send-notifications.md", "ini")
              if "notify-to" in text or "heartbeat" in text]
    for text in blocks("guides/alerting.md", "cfg") + routes:
        (node.folder / "qresd.ini").write_text(text)
        done = run_program("qresd", "--config", "qresd.ini", "--stdin", "s", "--show",
                           cwd=node.folder)
        assert done.returncode == 0, done


class FormHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.form = parse_qs(body.decode())
        self.send_response(self.server.status)
        self.end_headers()

    def log_message(self, *_):
        pass


def the_example_program_reports_its_result(node):
    gateway = HTTPServer(("127.0.0.1", 0), FormHandler)
    threading.Thread(target=gateway.serve_forever, daemon=True).start()
    own = [("localhost:8080", f"127.0.0.1:{gateway.server_port}")]
    save(node, "notify", blocks("guides/send-notifications.md", "sh", own)[-1])
    (node.folder / "notify").chmod(0o755)
    for status, exit_status in (200, 0), (500, 3):
        gateway.status = status
        done = run_program("qresd", "--exec", "./notify", "--check-notifications",
                           cwd=node.folder)
        expect((done.returncode, [*gateway.form]), (exit_status, ["title", "message"]))


CASES = [
    *[a_zigbee_reading_reaches_the_phone] * bool(shutil.which("mosquitto_pub")),
    a_home_assistant_state_reaches_the_phone,
    the_rules_of_the_guide_match_their_devices,
    the_separate_examples_are_valid,
    *[the_example_program_reports_its_result] * bool(shutil.which("curl")),
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
