#!/usr/bin/env python3
"""test_home_assistant_import.py: `python -m qres import-home-assistant` with qresd.

Usage: test_home_assistant_import.py TREE QRES [CASE...]. Prints TAP.
"""

import io
import os
import shutil
import sys
import time
from contextlib import contextmanager, redirect_stderr
from pathlib import Path
from unittest.mock import patch
from urllib.parse import urlencode

from home_assistant_samples import Home
from qres import home_assistant_database, home_assistant_import
from qres.__main__ import main
from qres.recorder_http import RecorderHttp

TREE, QRES = map(Path, sys.argv[1:3])
sys.path.insert(0, str(TREE / "tests/support"))
import tap  # noqa: E402
from recorder_fixture import Recorder, wait_until  # noqa: E402

T = int(time.time()) // 3600 * 3600 - 48 * 3600
FREEZER = {"unit_of_measurement": "°C", "friendly_name": "Freezer"}
home_assistant_database.PAGE_ROWS = 7  # so that small tables have several pages
home_assistant_import.PAGE_ROWS = 16


class Site(Recorder):
    def serve(self, *options, **variables):
        self.start("--http", "0", "--influx", "yes", *options, **variables)

    def run(self, *options, status=0, file=None, url=None):
        with redirect_stderr(io.StringIO()) as log:
            found = main(["import-home-assistant", str(file or self.home.path),
                          url or f"127.0.0.1:{self.port}", *options])
        assert found == status, (found, log.getvalue())
        return log.getvalue()

    def write(self, *lines, database="home_assistant", precision="s"):
        path = f"/write?db={database}&precision={precision}"
        assert self.request("POST", path, "\n".join(lines).encode()).status == 204

    def rows(self, database="home_assistant"):
        """{"MEASUREMENT,TAG VALUES": [(seconds after T, fields)]}"""
        query = {"db": database, "epoch": "ns", "q": "SELECT * FROM /.*/ GROUP BY *"}
        result = self.request("GET", f"/query?{urlencode(query)}").json()["results"][0]
        return {",".join([table["name"], *filter(None, table["tags"].values())]): [
            ((row[0] - T * 10**9) / 10**9,
             {name: value for name, value in zip(table["columns"][1:], row[1:])
              if value is not None}) for row in table["values"]]
            for table in result.get("series", [])}

    def values(self, series="°C,sensor,freezer", database="home_assistant"):
        return [(at, row["value"]) for at, row in self.rows(database)[series]
                if "value" in row]

    def add_freezer(self, hours):
        """A state 10 minutes into each hour, whose value is that hour."""
        self.home.add_states("sensor.freezer",
                             [(T + 3600 * h + 600.25, h) for h in hours], **FREEZER)


@contextmanager
def new_site():
    with tap.temporary_directory() as folder, Site(QRES.parent, folder) as site:
        site.home = Home(folder / "home-assistant #1.db")
        yield site


def states(hours):
    return [(3600 * h + 600.25, h) for h in hours]


def means(hours):
    return [(3600 * h, h + 0.5) for h in hours]


def add_means(site, hours):
    site.home.add_statistics("sensor.freezer", "°C",
                             [(T + at, value) for at, value in means(hours)])


def rows_have_the_shape_of_the_integration(site):
    site.home.add_states("sensor.freezer", [
        (T, "unknown"), (T + 1.0000016, "-19"), (T + 2, "unavailable"), (T + 3, "nan"),
        (T + 4, "")], **FREEZER)
    site.home.add_states(
        "cover.hall", [(T, "open"), (T + 1, 'half\n"way"\\')], state="x", value=3,
        time=7, moving=True, none=None, rgb=[255, 10], version="1.2.3", far="12.5 km",
        one="5 m", big="inf", **{"a b,c=": "4"})
    site.home.add_states("sensor.uv", [(T, "2")], unit_of_measurement="UV index")
    site.home.add_states("person.ann", [(T, "home")])
    site.serve()
    log = site.run("--exclude", "person.*")
    shared = {"time_": 7, "moving": 1, "none_str": "None", "rgb_str": "[255, 10]",
              "rgb": 25510, "version_str": "1.2.3", "far_str": "12.5 km", "far": 12.5,
              "one_str": "5 m", "a b,c=": 4, "state__str": "x"}
    assert site.rows() == {
        "°C,sensor,freezer": [
            (1.000002, {"value": -19, "friendly_name_str": "Freezer"})],
        "UV index,sensor,uv": [(0, {"value": 2})],
        "cover.hall,cover,hall": [
            (0, {"state": "open", "value": 1, "value_": 3, **shared}),
            (1, {"state": 'half "way"\\', "value": 3, **shared})]}, site.rows()
    assert "imported 4 states and 0 hourly statistics of 3 entities" in log, log
    assert "skipped 4 states: unavailable" in log and "1 entities: excluded" in log, log
    assert "imported 0 states" in site.run("--exclude", "person.*")


def statistics_precede_the_states(site):
    site.add_freezer([0])
    add_means(site, range(-2, 2))
    hour = [(T - 3600, 1500)]
    for name, unit, old in (("meter", "kWh", "Wh"), ("oven", "°F", "°C"),
                            ("wind", "kn", "km/h")):
        site.home.add_states(f"sensor.{name}", [(T, 2)], unit_of_measurement=unit)
        site.home.add_statistics(f"sensor.{name}", old, hour, name == "meter")
    site.home.add_statistics("grid:import", "kWh", hour, True, "Grid")
    site.home.add_statistics("sensor.removed", None, [*hour, (T, None)])
    site.serve()
    log = site.run()
    assert {name: site.values(name) for name in site.rows()} == {
        "°C,sensor,freezer": means([-2, -1]) + states([0]),
        "kWh,sensor,meter": [(-1, 1.5), (0, 2)],
        "°F,sensor,oven": [(-3600, 2732), (0, 2)],
        "km/h,sensor,wind": [(-3600, 1500)], "kn,sensor,wind": [(0, 2)],
        "kWh,grid,grid:import": [(-1, 500)],
        "sensor.removed,sensor,removed": [(-3600, 1500)]}, site.rows()
    assert "sensor.wind (km/h)" in log and "live series: grid:import" in log, log
    assert "skipped 1 hourly statistics: without a value" in log, log
    assert "imported 0 states and 0 hourly" in site.run()


def a_meter_has_its_sum_in_every_hour(site):
    hours = range(-20, 3)
    for name in "hourly", "old":
        site.home.add_states(f"sensor.{name}", [(T, 2)], unit_of_measurement="kWh")
        site.home.add_statistics(f"sensor.{name}", "Wh",
                                 [(T + 3600 * h, 0) for h in hours], True)
    site.home.run("UPDATE statistics SET sum = (start_ts - ?) / 3.6, "
                  "state = CASE metadata_id WHEN 1 THEN 1000 END", T)
    site.serve()

    def sums(name):
        return [(at, row["meter_sum"]) for at, row in site.rows()[f"kWh,sensor,{name}"]
                if "meter_sum" in row]

    assert "also sent 46 hourly sums" in site.run()
    assert sums("hourly") == sums("old") == [(3600 * h + 3599, h) for h in hours]
    assert site.values("kWh,sensor,hourly")[-2:] == [(-1, 1), (0, 2)]
    assert site.values("kWh,sensor,old") == [(0, 2)]
    assert "also sent" not in site.run()
    site.home.run("UPDATE statistics SET sum = sum + 5000 WHERE start_ts > ?", T)
    assert "also sent 4 hourly sums" in site.run()
    assert [value for _, value in sums("old")][-4:] == [-1, 0, 6, 7]


def what_the_integration_withholds_is_omitted(site):
    site.home.add_states("person.ann", [(T, "home")], latitude=1.5)
    site.home.add_statistics("sensor.weight", "kg", [(T, 70)])
    site.home.add_statistics("grid:price", "EUR", [(T, 3)])
    for name in "tv", "radio":
        site.home.add_states(f"media_player.{name}", [(T, "playing")], title="Film",
                             volume=3, state="secret")
    site.serve()
    head = "state,domain=media_player,entity_id="
    site.write(f'{head}tv state="playing",volume=4 {T + 60}',
               f'{head}radio state="playing",title_str="News" {T + 60}',
               f'{head}radio state="idle" {T + 90}')
    log = site.run("-q")
    assert {name: rows[0][1] for name, rows in site.rows().items()} == {
        "EUR,grid,grid:price": {"value": 3},
        "state,media_player,tv": {"state": "playing", "volume": 3},
        "state,media_player,radio": {"state": "playing", "title_str": "Film"}}
    assert "them: person.ann, sensor.weight\n" in log, log
    assert "them: state, title, volume\n" in log, log
    assert "omitted" not in site.run("--all", "--exclude", "person.*")
    assert site.values("kg,sensor,weight") == [(0, 70)] and len(site.rows()) == 4


def later_runs_add_only_what_is_missing(site):
    site.add_freezer(range(20))
    add_means(site, range(-20, 45))
    site.serve()
    site.run()
    expected = means(range(-20, 0)) + states(range(20))
    site.home.run("DELETE FROM states WHERE last_updated_ts < ?", T + 5 * 3600)
    assert "imported 0 states and 0 hourly" in site.run()
    assert site.values() == expected
    # States come and are purged, before the integration starts with precision = s.
    site.add_freezer(range(20, 40))
    site.home.run("DELETE FROM states WHERE last_updated_ts < ?", T + 25 * 3600)
    live = [(3600 * h + 600, h) for h in range(30, 40)]
    site.write(*(f"°C,domain=sensor,entity_id=freezer value={value} {T + at}"
                 for at, value in live))
    assert "skipped 10 states: from the time of the recorder's" in site.run()
    expected += means(range(20, 25)) + states(range(25, 30)) + live
    assert site.values() == expected, site.values()
    site.home.run("DELETE FROM states WHERE last_updated_ts < ?", T + 35 * 3600)
    assert "imported 0 states and 0 hourly" in site.run()


def statistics_fill_an_outage_but_not_a_rest(site):
    site.add_freezer([0])
    rest = [(3600 * h, 7.0) for h in range(-20, -10)]
    site.home.add_statistics("sensor.freezer", "°C",
                             [(T + at, v) for at, v in rest + means(range(-10, 0))])
    live = [(-72000 + 60, 7), (-36000 + 60, -9), (-18000 + 60, -4), *states([0])]
    site.serve()
    site.write(*(f"°C,domain=sensor,entity_id=freezer value={value} "
                 f"{round((T + at) * 1000)}" for at, value in live), precision="ms")
    site.run()
    assert site.values() == sorted(live + means([-8, -7, -6, -3, -2, -1]))
    assert "imported 0 states and 0 hourly" in site.run()


def a_temperature_difference_has_no_offset(site):
    site.home.add_states("sensor.rise", [(T, 2)], unit_of_measurement="°C",
                         device_class="temperature_delta")
    site.home.add_statistics("sensor.rise", "°F", [(T - 3600, 18)])
    site.serve()
    site.run()
    assert site.values("°C,sensor,rise") == [(-3600, 10), (0, 2)]


def a_live_row_may_be_later_than_its_state(site):
    site.add_freezer(range(3))
    site.serve()
    site.write(f"°C,domain=sensor,entity_id=freezer value=1 {T + 4200}250040",
               precision="u")
    site.run()
    assert site.values() == [(600.25, 0), (4200.25004, 1)], site.values()


def interruptions_leave_no_hole(site):
    site.add_freezer(range(20))
    add_means(site, range(-20, 20))
    site.serve()
    site.write(f"°C,domain=sensor,entity_id=freezer value=19 {T + 19 * 3600 + 600}")
    exchange, writes = RecorderHttp.exchange, []

    def disturb(http, target, body, *rest):
        writes.extend([body] if body else [])
        if body and len(writes) == 2:
            return 503, b""
        if body and len(writes) == 4:
            port = site.port
            site.kill()
            try:
                return exchange(http, target, body, *rest)
            finally:
                site.start("--http", str(port), "--influx", "yes")
                site.wait_for_http()
        if body and len(writes) in (6, 9):
            raise KeyboardInterrupt
        return exchange(http, target, body, *rest)

    with (patch.object(RecorderHttp, "exchange", disturb),
          patch.object(home_assistant_import, "BODY_SIZE", 400)):
        for _ in range(2):
            try:
                site.run()
            except KeyboardInterrupt:
                continue
            raise AssertionError("not interrupted")
        site.run()
    assert site.values() == [*means(range(-20, 0)), *states(range(19)), (69000, 19)]


def the_shape_comes_from_the_live_rows(site):
    site.add_freezer([0])
    add_means(site, [-1])
    site.home.add_states("switch.fan", [(T, "on")], friendly_name="Fan")
    site.home.add_states("sensor.idle", [(T, 5)], unit_of_measurement="W")
    site.serve()
    freezer, fan = "domain=sensor,entity_id=freezer", "domain=switch,entity_id=fan"
    unit, late = 'unit_of_measurement_str="°C"', f"value=1 {T + 7200}"
    for name, lines, expected in (
        ("override", [f"all,{freezer},friendly_name=Freezer,site=a\\ b {unit},{late}",
                      f"all,{fan},friendly_name=Fan,site=a\\ b {late}"],
         {"all,sensor,freezer,Freezer,a b": 3, "all,switch,fan,Fan,a b": 2,
          "all,sensor,idle,a b": 1}),
        ("one", [f"cold,{freezer} {unit},{late}"],
         {"cold,sensor,freezer": 3, "switch.fan,switch,fan": 1, "W,sensor,idle": 1}),
        ("by_id", [f"sensor.freezer,{freezer} {unit},{late}"],
         {"sensor.freezer,sensor,freezer": 3, "switch.fan,switch,fan": 1,
          "sensor.idle,sensor,idle": 1}),
        ("new_unit", [f"°F,{freezer} {late}"],
         {"°F,sensor,freezer": 1, "°C,sensor,freezer": 2, "switch.fan,switch,fan": 1,
          "W,sensor,idle": 1}),
    ):
        site.write(*lines, database=name)
        site.run("--all", *(("--database", name) if name != "override" else ()))
        rows = site.rows(name)
        assert {key: len(rows[key]) for key in rows} == expected, (name, rows)
        assert "imported 0 states and 0 hourly" in site.run("--database", name)
    assert site.rows("one")["cold,sensor,freezer"][1][1]["unit_of_measurement_str"]
    assert "choose one with --database" in site.run(status=2)


def statestream_is_not_joined(site):
    site.add_freezer([0])
    site.serve("--post", "ha", "--key", "ha=domain,entity_id")
    body = '{"domain": "sensor", "entity_id": "freezer", "state": 1}'
    assert site.request("POST", "/api/v1/streams/ha/samples", body,
                        {"Content-Type": "application/json"}).status == 200
    assert "cannot join the stream ha" in site.run("-q")
    assert site.values() == states([0])
    site.stop()
    site.serve()  # the stream's rows outlast its configuration
    assert "cannot join the stream ha" in site.run("--database", "other")
    assert site.values(database="other") == states([0])


def the_file_is_only_read(site):
    site.add_freezer([0])
    site.home.run("INSERT INTO recorder_runs VALUES (1, NULL)")
    site.home.run("PRAGMA wal_checkpoint(TRUNCATE)")
    site.add_freezer([1])
    site.serve()
    for suffixes in ("",), ("", "-wal"), ("", "-wal", "-shm"):
        name = f"copy{len(suffixes)}"
        folder = site.folder / name
        folder.mkdir()
        for suffix in suffixes:
            shutil.copy(f"{site.home.path}{suffix}", f"{folder}/home.db{suffix}")
        before = {file: file.read_bytes() for file in folder.iterdir()}
        log = site.run("--database", name, file=folder / "home.db")
        assert before == {file: file.read_bytes() for file in folder.iterdir()}
        assert ("missing -wal" in log) == (len(suffixes) == 1), log
        assert site.values(database=name) == states(range(2)[:len(suffixes)])


def unknown_files_are_refused(site):
    site.add_freezer(range(400))
    url = "127.0.0.1:1"  # never contacted
    for change, message in (
        ("UPDATE states SET metadata_id = NULL", "has not finished migrating"),
        ("UPDATE schema_changes SET schema_version = 54", "unknown schema version 54"),
        ("UPDATE schema_changes SET schema_version = 37", "update Home Assistant"),
        ("DROP TABLE schema_changes", "not a database of Home Assistant"),
    ):
        site.home.run(change)
        assert message in site.run(status=4, url=url)
    site.home.connection.close()
    os.truncate(site.home.path, 5000)
    assert "malformed" in site.run(status=4, url=url)
    assert "not an SQLite" in site.run(status=4, url=url, file=__file__)
    assert "No such file" in site.run(status=3, url=url, file=site.folder / "none")
    log = site.run(status=2, url=url, file="mysql+pymysql://me:secret@db/home")
    assert "MariaDB" in log and "secret" not in log, log
    assert "import-home-assistant" in site.qres("compress", site.home.path).stderr


def refusals_and_retention_are_reported(site):
    site.add_freezer([0])
    site.home.add_states("sensor.fan", [(T, 1), (T + 1, 2)], unit_of_measurement="W")
    options = []
    for name in "token", "read-token", "write-token":
        (site.folder / name).write_text(f"{name}-0123456789abcdef\n")
        (site.folder / name).chmod(0o600)
        options += [f"--{name}-file", str(site.folder / name)]
    site.serve(*options, "--max-streams", "1", "--keep-days", "30")
    for given in (), ("--token-file", options[3]), ("--token-file", options[5]):
        assert "requires the full token" in site.run(*given, status=2)
    exposed = site.folder / "exposed"
    exposed.write_bytes(b"\xef\xbb\xbfread-token-0123456789abcdef \r\n")
    exposed.chmod(0o644)
    assert f"`chmod 600 {exposed}`" in site.run("--token-file", str(exposed), status=2)
    exposed.chmod(0o600)
    assert "requires the full token" in site.run("--token-file", str(exposed), status=2)
    with patch.dict(os.environ, QRES_TOKEN="token-0123456789abcdef"):
        log = site.run("-q", status=1)
    assert "max-streams" in log and "refused 1 of the rows" in log, log
    assert "run the command again with --all" in log, log
    assert "deletes the imported history in 30 days" in log, log
    site.stop()
    site.start("--http", "0", "--post", "x")
    assert "influx = yes" in site.run(status=3)
    site.stop()
    site.serve()
    site.request("POST", "/query?q=ALTER+RETENTION+POLICY+autogen+ON+home_assistant+"
                 "DURATION+7d")
    log = site.run("--all")
    assert "imported 1 states" in log and "history in 168h" in log, log


def history_raises_no_alert(site):
    now = int(time.time())
    for name, end in ("freezer", now), ("removed", now - 2 * 86400):
        site.home.add_states(
            f"sensor.{name}", [(end - 60 * i, -19 + i % 7 / 10 + 30 * (i < 30))
                               for i in range(1500, 0, -1)],
            unit_of_measurement="°C", friendly_name=f"Old {name}")
    site.home.add_statistics("sensor.freezer", "°C", [
        (T - 3600 * i, -19 + i % 7 / 10) for i in range(100)])
    rule = ("--rule", "warm: *:value > -10 for 5m")
    site.serve(*rule)
    site.write(f'°C,domain=sensor,entity_id=freezer value=-19,friendly_name_str="New" '
               f"{now}")
    with patch.object(home_assistant_database, "PAGE_ROWS", 1000):
        site.run("--all")
    site.stop()
    names = (site.state / "names").read_text()
    assert "New" in names and "Old removed" in names and "Old freezer" not in names
    assert "warm" not in site.log, site.log
    # After a restart, only the live entity is watched, also by a new rule.
    site.serve(*rule, "--rule", "gone: *:value no data for 1h",
               QRES_CLOCK=f"{int(time.time())},{now},3000")
    wait_until(lambda: "removed" in site.request("GET", "/api/v1/behaviour").text)
    alerts = wait_until(lambda: site.request("GET", "/api/v1/alerts").json()["alerts"])
    assert "gone" in str(alerts) and "removed" not in f"{alerts}{site.log}", alerts
    assert "warm" not in str(alerts), alerts
    # Hourly statistics would make this hold 8 hours.
    (stream,) = site.request("GET", "/api/v1/behaviour").json()["streams"]
    (hold_ms,) = (series["hold_ms"] for series in stream["series"]
                  if series["name"] == "value{domain=sensor,entity_id=freezer}")
    assert hold_ms <= 3600000, stream


sys.exit(tap.run([
    rows_have_the_shape_of_the_integration, statistics_precede_the_states,
    a_meter_has_its_sum_in_every_hour, what_the_integration_withholds_is_omitted,
    later_runs_add_only_what_is_missing, a_live_row_may_be_later_than_its_state,
    statistics_fill_an_outage_but_not_a_rest, a_temperature_difference_has_no_offset,
    interruptions_leave_no_hole, the_shape_comes_from_the_live_rows,
    statestream_is_not_joined, the_file_is_only_read, unknown_files_are_refused,
    refusals_and_retention_are_reported, history_raises_no_alert,
], sys.argv[3:], fixture=new_site))
