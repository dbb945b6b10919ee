"""mqtt_recorder.py: a recorder that subscribes to a broker, and its stored rows."""

import json
import time
from datetime import datetime

from harness import main, run_program
from mqtt_peers import MOSQUITTO


def start(node, url, *topics, options=(), **variables):
    """Returns when the recorder has subscribed."""
    words = [word for topic in topics for word in ("--topic", topic)]
    process = node.start("--mqtt", url, *words, *options, **variables)
    node.hear(process, "subscribed to")
    return process


def status(node):
    return node.status().get("mqtt", {})


def await_received(node, count):
    node.wait_for(lambda: status(node).get("received", 0) >= count)


def rows(node, stream, timed=False):
    """Without nulls; and without the time, unless `timed`."""
    return [
        {
            name: datetime.fromisoformat(value).timestamp() if name == "time" else value
            for name, value in json.loads(line).items()
            if value is not None and (timed or name != "time")
        }
        for line in node.query(stream, "--jsonl")
    ]


def texts(node, stream):
    return [row["line"] for row in rows(node, f"{stream}.text")]


def expect(found, expected):
    assert found == expected, found


def run_qresd(node, *words):
    return run_program("qresd", "--state", node.state, *words)


def local_time(seconds, offset_s=0, separator="T"):
    return time.strftime(
        f"%Y-%m-%d{separator}%H:%M:%S", time.gmtime(seconds + offset_s)
    )


def run_cases(cases):
    if MOSQUITTO is None:
        print("1..0 # SKIP mosquitto is not installed")
        return 77
    return main(cases)
