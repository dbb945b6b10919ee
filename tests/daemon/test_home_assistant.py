#!/usr/bin/env python3
"""test_home_assistant.py: the real Home Assistant, set up as the guide says.

Usage: test_home_assistant.py BUILD. Prints TAP; each case continues the previous one.
It needs the wheel that the test python.wheel installs in BUILD.

micromamba installs Home Assistant into BUILD (1.3 GB), unless QRES_HOME_ASSISTANT
names the Python of an environment with home_assistant_packages.txt. Home Assistant
listens on all addresses and polls GitHub, so the test moves to a network namespace
that has only loopback.
"""

import json
import os
import secrets
import shutil
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from urllib.parse import urlencode

from harness import (
    BUILD,
    HANG_LIMIT_S,
    Node,
    read_response,
    send_request,
    tap,
    wait_until,
)
from mqtt_peers import MOSQUITTO
from mqtt_recorder import expect, rows
from statestream_home import PROMISE_MIN, guide_block, open_home

PACKAGES = Path(__file__).with_name("home_assistant_packages.txt")
WHEEL_PYTHON = BUILD / "python/bin/python"
PORT = 8123
CONFIGURATION = """
homeassistant: {latitude: 52, longitude: 5, time_zone: UTC, country: DE}
api:
config:
recorder:
demo:
earlier_hours:
mqtt:
  sensor:
    - name: Kühltruhe
      default_entity_id: sensor.freezer
      state_topic: freezer/temperature
      availability_topic: freezer/status
      unit_of_measurement: °C
      device_class: temperature
      state_class: measurement
"""
# Its topic never gets a message, so it is unavailable from the start.
DEAD_SENSOR = """
  binary_sensor:
    - {name: Cellar leak, state_topic: leak/state, availability_topic: leak/status}
"""
# A custom integration, because Home Assistant would compile statistics only hourly.
EARLIER_HOURS = """
from datetime import timedelta

from homeassistant.components.recorder.models import StatisticMeanType
from homeassistant.components.recorder.statistics import async_import_statistics
from homeassistant.util.dt import utcnow

async def async_setup(hass, config):
    async def add(call):
        hour = utcnow().replace(minute=0, second=0, microsecond=0)
        async_import_statistics(hass, {
            "statistic_id": "sensor.freezer", "source": "recorder", "name": None,
            "unit_of_measurement": "°C", "unit_class": "temperature", "has_sum": False,
            "mean_type": StatisticMeanType.ARITHMETIC,
        }, [{"start": hour - timedelta(days=days), "mean": mean, "min": -30, "max": -10}
            for days, mean in ((400, -23), (30, -22))])

    hass.services.async_register("earlier_hours", "add", add)
    return True
"""
RULE = "rule = warm: *:value{entity_id=freezer} > -15 for 15m"


class HomeAssistant:
    def __init__(self, home, folder):
        self.home, self.folder, self.headers = home, folder, {}
        self.process = None
        integration = folder / "custom_components/earlier_hours"
        integration.mkdir(parents=True)
        (integration / "__init__.py").write_text(EARLIER_HOURS)
        (integration / "manifest.json").write_text(json.dumps({
            "domain": "earlier_hours", "name": "Earlier hours", "version": "1.0",
            "dependencies": ["recorder"]}))

    def until(self, condition, what):
        """Meanwhile, the recorder's clock follows the real one."""
        recorder, before = self.home.recorder, time.monotonic()

        def step():
            nonlocal before
            step_s, before = time.monotonic() - before, time.monotonic()
            recorder.advance(recorder.now_s + min(step_s, 5))
            return condition()

        return wait_until(step, lambda: f"{what}\n{self.log()}\n{recorder.log}")

    def log(self):
        return (self.folder / "output").read_text()[-3000:]

    def call(self, path, body=None):
        """In a thread, because Home Assistant may wait for the recorder."""
        headers = dict(self.headers)
        if isinstance(body, str):
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        elif body is not None:
            body = json.dumps(body)
        with ThreadPoolExecutor(1) as pool:
            job = pool.submit(lambda: read_response(send_request(
                PORT, "GET" if body is None else "POST", path, body, headers)))
            self.until(job.done, path)
        if job.result().status not in (200, 201):
            raise OSError(f"{path}: {job.result().text}")
        return job.result().json()

    def retry(self, function, what):
        def attempt():
            assert self.process.poll() is None, self.log()
            with suppress(OSError):
                return function()
            return None

        return self.until(attempt, what)

    def start(self, configuration):
        (self.folder / "configuration.yaml").write_text(configuration)
        with (self.folder / "output").open("w") as log:
            self.process = subprocess.Popen(
                [os.environ["QRES_HOME_ASSISTANT"], "-m", "homeassistant", "--skip-pip",
                 "--config", self.folder], stdout=log, stderr=log)
        if not self.headers:
            self.log_in()
        self.retry(lambda: self.call("/api/config")["state"] == "RUNNING", "the start")

    def log_in(self):
        client = {"client_id": f"http://127.0.0.1:{PORT}"}
        user = {"name": "Owner", "username": "owner", "language": "en",
                "password": secrets.token_hex(), **client}
        code = self.retry(lambda: self.call("/api/onboarding/users", user)["auth_code"],
                          "onboarding")
        grant = {"grant_type": "authorization_code", "code": code, **client}
        token = self.call("/auth/token", urlencode(grant))["access_token"]
        self.headers = {"Authorization": f"Bearer {token}"}

    def stop(self):
        self.process.terminate()
        self.until(lambda: self.process.poll() is not None, "the stop")

    def add_integration(self, name, *steps):
        flows = "/api/config/config_entries/flow"
        flow = self.call(flows, {"handler": name})["flow_id"]
        *_, result = (self.call(f"{flows}/{flow}", step) for step in steps)
        assert result["type"] == "create_entry", result

    def act(self, action, entity):
        self.call(f"/api/services/{action.replace('.', '/')}", {"entity_id": entity})

    def state(self, entity):
        return self.call(f"/api/states/{entity}")["state"]

    def set_freezer(self, value):
        """Repeats the device's messages until Home Assistant has subscribed."""
        def has_arrived():
            self.home.broker.publish(
                [("freezer/status", "offline")] if value == "unavailable" else
                [("freezer/temperature", value), ("freezer/status", "online")])
            return self.state("sensor.freezer") == value

        self.retry(has_arrived, f"the freezer at {value}")

    def await_statestream(self, entity, field, value):
        series = self.home.recorder, "statestream", entity, field
        self.until(lambda: value in column(*series), f"{value} in statestream")

    def await_freezer_row(self, value):
        self.until(lambda: value in freezer_values(self.home.recorder), "the row")


def stored(recorder, stream):
    """The command gets the real clock, since it may have to wait."""
    return rows(Node(recorder.folder), stream)


def column(recorder, stream, entity, field):
    return [row[field] for row in stored(recorder, stream)
            if row["entity_id"] == entity and field in row]


def freezer_values(recorder):
    return column(recorder, "°C", "freezer", "value")


def select(recorder, query):
    """Not for a stepped recorder, which would wait for the query's process to end."""
    words = urlencode({"db": "home_assistant", "q": query})
    (result,) = recorder.request("GET", f"/query?{words}").json()["results"]
    return result.get("series", [])


@contextmanager
def open_site():
    start_s = int(time.time())
    with tap.temporary_directory() as folder, open_home(folder, start_s) as home:
        site = HomeAssistant(home, folder / "home-assistant")
        home.start(RULE)
        try:
            yield site
        finally:
            if site.process is not None:
                site.process.kill()
                site.process.wait()


# ---- cases ------------------------------------------------------------------


def it_has_a_history_before_the_recorder(site):
    site.start(CONFIGURATION)
    site.add_integration("mqtt", {
        "broker": "127.0.0.1", "port": site.home.broker.port, "protocol": "5",
        "other_settings": {"set_client_cert": False, "set_ca_cert": "off",
                           "transport": "tcp"}})
    for value in "-21.0", "-20.0":
        site.set_freezer(value)
    site.call("/api/services/earlier_hours/add", {})


def both_routes_write_every_entity(site):
    recorder = site.home.recorder
    site.add_integration("influxdb", {"next_step_id": "configure_v1"}, {
        "url": f"http://127.0.0.1:{recorder.port}", "verify_ssl": False,
        "database": "home_assistant"})
    site.stop()
    site.start(CONFIGURATION + DEAD_SENSOR + guide_block("yaml", "max_retries")
               + guide_block("yaml", "mqtt_statestream"))
    site.set_freezer("-19.0")
    site.await_freezer_row(-19)
    entities = {each["entity_id"] for each in site.call("/api/states")}
    assert len(entities) > 100, entities
    site.until(lambda: entities <= {f"{row['domain']}.{row['entity_id']}"
                                    for row in stored(recorder, "statestream")},
               "the automation")
    site.await_statestream("outside_temperature", "unit_of_measurement", "°C")
    assert len(recorder.status()["streams"]) > 60
    expect([each["name"] for each in recorder.status()["streams"]
            if each["rows_rejected"]], [])


def an_entity_that_failed_during_the_start_is_reported(site):
    (post,) = site.home.expect(PROMISE_MIN, "No data from Cellar leak")
    assert post["message"].startswith("Cellar leak: unavailable in Home"), post


def a_moving_shutter_raises_no_alert(site):
    site.act("cover.close_cover", "cover.living_room_window")
    site.act("cover.open_cover", "cover.hall_window")
    positions = (site.home.recorder, "cover.hall_window", "hall_window",
                 "current_position")
    site.until(lambda: column(*positions)[-1:] == [100], "the shutter")
    site.await_statestream("hall_window", "current_position", 100)
    assert len(column(*positions)) >= 9
    site.home.expect(20)
    expect([each["series"] for each in site.home.listing()["alerts"]],
           ["state{domain=binary_sensor,entity_id=cellar_leak}"])


def an_unavailable_freezer_is_reported_and_recovers(site):
    home = site.home
    received = home.mqtt()["received"]
    site.set_freezer("unavailable")
    site.until(lambda: home.mqtt()["received"] > received, "statestream")
    (post,) = home.expect(PROMISE_MIN, "No readings from Kühltruhe")
    assert post["message"].startswith(
        "Kühltruhe: no readings, last value -19 °C; it is unavailable in Home"), post
    expect(home.rule_states(), {"warm": ["no_readings"]})
    expect(freezer_values(home.recorder), [-19])
    site.set_freezer("-18.0")
    site.await_freezer_row(-18)
    site.await_statestream("freezer", "state", -18)
    home.expect(7, "Reporting again: Kühltruhe is -18 °C")


def a_backup_in_the_middle_costs_no_reading(site):
    """The add-on's `backup_pre` command, without a Supervisor."""
    recorder = site.home.recorder
    copy, restored = recorder.folder / "backup", Node(recorder.folder / "restored")

    def report(values):
        for value in values:
            site.call("/api/states/sensor.tank", {
                "state": value, "attributes": {"unit_of_measurement": "hL"}})

    def await_rows(count):
        site.until(lambda: "hL" in str(recorder.status()["streams"])
                   and len(stored(recorder, "hL")) >= count, "the rows")

    report(range(5))
    await_rows(5)
    with subprocess.Popen([BUILD / "qres", "backup", "--quiet", "--force", "--state",
                           recorder.state, copy]) as backup:
        report(range(5, 15))
        site.until(lambda: backup.poll() is not None, "the backup")
    expect(backup.returncode, 0)
    report(range(15, 20))
    await_rows(20)
    expect(column(recorder, "hL", "tank", "value"), list(range(20)))
    restored.folder.mkdir(exist_ok=True)
    subprocess.run([BUILD / "qres", "restore", "--quiet", "--state", restored.state,
                    copy], check=True)
    saved = column(restored, "hL", "tank", "value")
    expect(saved, list(range(max(len(saved), 5))))


def its_database_joins_the_live_series_once(site):
    site.stop()
    site.home.recorder.stop()
    database = site.folder / "home-assistant_v2.db"
    original = database.read_bytes()
    count = "SELECT count(*) FROM /./ GROUP BY *"
    with Node(site.home.recorder.folder) as node:
        node.start("--http", "0", "--influx", "yes", "--config", "qresd.ini")

        def run_import():
            done = subprocess.run(
                [WHEEL_PYTHON, "-m", "qres", "import-home-assistant", database,
                 f"http://127.0.0.1:{node.port}"],
                capture_output=True, text=True, timeout=HANG_LIMIT_S, cwd=site.folder)
            assert done.returncode == 0, done.stderr
            return done.stderr

        run_import()
        (series,) = select(node, "SELECT value FROM \"°C\" WHERE entity_id = 'freezer' "
                                 "GROUP BY *")
        expect([row[1] for row in series["values"]], [-23, -22, -21, -20, -19, -18])
        counts = select(node, count)
        assert "imported 0 states and 0 hourly" in run_import()
        expect(select(node, count), counts)
        node.stop()
    assert database.read_bytes() == original


CASES = [
    it_has_a_history_before_the_recorder,
    both_routes_write_every_entity,
    an_entity_that_failed_during_the_start_is_reported,
    a_moving_shutter_raises_no_alert,
    a_backup_in_the_middle_costs_no_reading,
    an_unavailable_freezer_is_reported_and_recovers,
    its_database_joins_the_live_series_once,
]

# ---- installation and isolation ---------------------------------------------


def skip(reason):
    print(f"1..0 # SKIP {reason}")
    sys.exit(77)


def install():
    prefix = BUILD / "home-assistant"
    installed = prefix / PACKAGES.name
    if not installed.exists() or installed.read_text() != PACKAGES.read_text():
        if shutil.which("micromamba") is None:
            skip("install micromamba, or set QRES_HOME_ASSISTANT")
        shutil.rmtree(prefix, ignore_errors=True)
        uv, python = prefix / "conda/bin/uv", prefix / "venv/bin/python"
        for command in (
            ["micromamba", "create", "-qy", "-p", prefix / "conda",
             "--override-channels", "-c", "conda-forge", "python=3.14", "uv"],
            [uv, "venv", "-q", "-p", prefix / "conda/bin/python", prefix / "venv"],
            [uv, "pip", "install", "-q", "-p", python, "-r", PACKAGES],
        ):
            subprocess.run(command, check=True, stdout=sys.stderr)
        shutil.copy(PACKAGES, installed)
    return str(prefix / "venv/bin/python")


def enter_namespace():
    """Runs this script again, in a new network namespace."""
    unshare = ["unshare", "--net", *(["--map-root-user"] if os.getuid() else [])]
    if not (MOSQUITTO and shutil.which("ip") and shutil.which("unshare")):
        skip("install mosquitto, iproute2 and util-linux")
    if subprocess.run([*unshare, "true"]).returncode != 0:
        skip("cannot create a network namespace")
    if not WHEEL_PYTHON.exists():
        skip("run the test python.wheel")
    python = os.environ.get("QRES_HOME_ASSISTANT") or install()
    os.execvpe("unshare", [*unshare, "sh", "-ec", 'ip link set lo up; exec "$@"', "sh",
                           sys.executable, *sys.argv],
               {**os.environ, "QRES_HOME_ASSISTANT": python, "QRES_IN_NAMESPACE": "1",
                "LOGNAME": "root"})


if __name__ == "__main__":
    if "QRES_IN_NAMESPACE" not in os.environ:
        enter_namespace()
    expect([name for _, name in socket.if_nameindex()], ["lo"])
    sys.exit(tap.run(CASES, fixture=open_site, dependent=True))
