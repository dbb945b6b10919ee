"""site_0_6.py: recorders for the data that release 0.6 stored."""

import json
import re
from pathlib import Path

import site_0_4
from site_0_4 import assert_same
from site_0_5 import WRITTEN_S, DatabaseSite

STORED = Path(__file__).resolve().parent / "released/0.6/stored"


def load(name):
    return site_0_4.load(name, STORED)


ANSWERS = load("answers.json.gz")


def expect(key, found):
    if found != ANSWERS[key]:  # much faster than assert_same
        assert_same(found, ANSWERS[key], key)


def write_hook(folder, script):
    (folder / "hook").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "hook").chmod(0o700)


def wait_for_delivery(site):
    """Waits until no target awaits a notification."""
    def is_empty():
        text = site.request("GET", "/metrics").text
        counts = re.findall(r"(?m)^qres_notifications_queued.* (\d+)$", text)
        return set(counts) == {"0"}

    site.until(is_empty, "an empty notification queue")


def list_posts(target, kind):
    """The JSON bodies that a Target has accepted as `ntfy` or as the `webhook`."""
    bodies = [json.loads(line) for line in list(target.lines) if line.startswith("{")]
    return [body for body in bodies if ("topic" in body) == (kind == "ntfy")]


class Home(DatabaseSite):
    """The recorder of recorder/state.tar.xz, with the settings that it had."""

    # The queue belongs to these URLs. A Target is their proxy, as for forwarding.
    SETTINGS = ("--webhook", "http://hooks.invalid/home",
                "--ntfy", "http://ntfy.invalid/home",
                "--exec", "./hook", "--notify", "rules",
                "--influx", "yes", "--keep-days", "30", "--keep-hours-days", "400",
                "--anomaly-peers", "co2", "--post", "field", "--uplinks", "field",
                "--schema", "60s+3 temp/100 hum",
                "--rule", "low: *:battery{device!=spare} < 20 clear 30",
                "--rule", "warm: zigbee:temp{device=freezer} > -15 for 10m",
                "--rule", "leak: zigbee:water_leak = true",
                "--rule", "probe: zigbee:temp{device=cellar} no data for 30m",
                "--rule", "plugs: plug{device=*} no data for 20m",
                "--rule", "typo: nowhere no data for 10m",
                "--series", 'zigbee{device=freezer} name="Chest freezer"',
                "--series", "zigbee:temp unit=°C", "--series", "air alerts=on")

    def __init__(self, build, folder, name="state"):
        super().__init__(build, folder, STORED / f"recorder/{name}.tar.xz")
        self.more = load("recorder/more.json")
        self.set_clock(WRITTEN_S)
        self.event_file.touch()
        write_hook(self.folder, 'echo "$QRES_NOTIFICATION_ID $1 $2 $QRES_SERIES" '
                   f">>{self.event_file.name}")

    def serve(self, *words, **variables):
        self.start("--http", "0", *words, **variables)
        self.wait_for_http()

    def unpack_backup(self):
        site_0_4.unpack(STORED / "recorder/backup.tar.xz", self.folder)
