"""uplink_devices.py: simulated sensors, their messages, and checks of their rows."""

import base64
import json
import random
import sys
import time
from datetime import UTC, datetime
from typing import NamedTuple

from harness import ROOT, read_response, send_request
from mqtt_recorder import rows

sys.path.insert(0, str(ROOT / "spec" / "reference"))

from uplink import Sender, wrap, wrap_line

SCHEMA = "60s+3 n temp/100"
UPLINKS = ("--uplinks", "x", "--schema", SCHEMA)
START_S = int(time.time()) - 30 * 86400


class Frame(NamedTuple):
    device: str
    data: bytes
    time_s: int

    def stamp(self):
        return datetime.fromtimestamp(self.time_s, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")

    def datagram(self):
        return wrap(self.device, self.data)

    def bare_line(self):
        return wrap_line(self.device, self.data)

    def line(self):
        return f"{self.stamp()} {self.bare_line()}"

    def ttn(self, port=1, indent=None):
        payload = base64.b64encode(self.data).decode()
        event = {
            "end_device_ids": {"device_id": self.device},
            "received_at": self.stamp(),
            "uplink_message": {"f_port": port, "frm_payload": payload},
        }
        return json.dumps(event, indent=indent)

    def chirpstack(self):
        payload = base64.b64encode(self.data).decode()
        info = {"devEui": self.device}
        return json.dumps(
            {"time": self.stamp(), "deviceInfo": info, "fPort": 1, "data": payload}
        )


def temperature(number):
    return 2000 + number * 37 % 101


def simulate(count, device="a", schema=SCHEMA, first=0, start_s=START_S):
    """The frames of one boot. Row n is measured n minutes after `start_s`."""
    sender, frames, jitter = Sender(schema, 4), [], random.Random(first)
    for number in range(first, first + count):
        sent = sender.send([number, temperature(number)])
        if number == first + count - 1:
            sent += sender.finish()
        time_s = start_s + 60 * number + jitter.randrange(3)
        frames += [Frame(device, data, time_s) for data in sent]
    return frames


def lose_some(frames):
    """Drops data frames that parity can always restore."""
    return [
        frame
        for i, frame in enumerate(frames)
        if i % 12 != 9 or i > len(frames) - 12
    ]


def lines(frames):
    return "".join(frame.line() for frame in frames)


def check_rows(node, numbers, device="a", start_s=START_S):
    """Each row is stored once, in order and, unless `start_s` is None, on time."""
    found = [row for row in rows(node, "x", True) if row["device"] == device]
    stored = [row["n"] for row in found]
    assert stored == list(numbers), (set(numbers) ^ set(stored), len(stored))
    for row in found:
        assert row["temp"] == temperature(row["n"]) / 100, row
        assert start_s is None or abs(row["time"] - start_s - 60 * row["n"]) < 20, row


def devices(node):
    listed = node.stream_status().get("uplinks", {}).get("devices", [])
    return {device["name"]: device for device in listed}


def await_rows(node, count, device="a"):
    """Until the receiver has produced so many since it first saw the device."""

    def produced():
        stats = devices(node).get(device, {})
        return stats.get("rows_received", 0) + stats.get("rows_repaired", 0)

    node.wait_for(lambda: produced() >= count)


def record(node, text, *options):
    assert node.record(text, *(options or UPLINKS)) == 0, node.said


def ask(port, method, path, body=None, kind="application/json"):
    request = send_request(port, method, path, body, {"Content-Type": kind})
    response = read_response(request)
    return response.status, response.text


def post(port, body, query="", kind="application/json"):
    status, text = ask(port, "POST", f"/api/v1/streams/x/samples{query}", body, kind)
    return status, json.loads(text)


def serve(node, port, *options, **variables):
    """Starts a recorder with a webhook, and returns when it answers."""
    words = ("--post", "x", "--http", str(port), *(options or UPLINKS))
    process = node.start(*words, **variables)
    node.wait_for(lambda: process.poll() is not None or node.stream_status())
    return process
