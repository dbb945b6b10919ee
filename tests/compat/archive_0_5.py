"""archive_0_5.py: cases for the databases, deletes, rules and backups of release 0.5.

released/0.5/README.md describes the stored states.
"""

import shutil

import archive_0_4
import site_0_4
from site_0_4 import DAY_S, Target, assert_same
from site_0_5 import STORED, WRITTEN_S, DatabaseSite, House, load

POLICIES = {"autogen": "house", "week": "house", "year": "Büro 2"}
YEAR = "time >= '2026-01-01' AND time < '2026-06-04'"
SUMMARIES = f"""
    SELECT count(temp), mean(temp), min(temp), max(hum) FROM climate WHERE {YEAR}
        GROUP BY time(1d), room fill(none);
    SELECT count(level), sum(level) FROM meter WHERE {YEAR}
        GROUP BY time(1d), id fill(none);
    SELECT count(temp), max(power) FROM oven WHERE {YEAR} GROUP BY time(1h) fill(none);
    SELECT last(temp) FROM climate GROUP BY *;
    SELECT count(temp) FROM climate WHERE sensor = 'b';
    SELECT mm FROM rain WHERE time >= '2026-03-01' AND time < '2026-04-01'"""
CATALOG = """
    SHOW DATABASES; SHOW RETENTION POLICIES ON house;
    SHOW RETENTION POLICIES ON "Büro 2"; SHOW MEASUREMENTS; SHOW SERIES FROM climate;
    SHOW CONTINUOUS QUERIES"""
ANSWERS = load("recorder/answers.json.gz")


def expect(key, found):
    if found != ANSWERS[key]:  # much faster than assert_same
        assert_same(found, ANSWERS[key], key)


def check_policy(house, phase, policy, state=None):
    expect(f"{phase} {policy}", house.values(f"{policy}./.*/", POLICIES[policy], state))


def check_contents(house, phase, state=None):
    """Queries the directory `state`, or else the running recorder."""
    for policy in POLICIES:
        check_policy(house, phase, policy, state)
    expect(f"{phase} summaries", house.execute(SUMMARIES, state=state))
    expect(f"{phase} catalog", house.execute(CATALOG, state=state))
    house.run("check", "--state", state or house.state)


def list_rule_alerts(house):
    alerts = house.get("/api/v1/alerts")["alerts"]
    alerts.sort(key=lambda each: (each["stream"], each["start_ms"]))
    return [[each["rule"], each["stream"], each["series"], each["start_ms"],
             each["acknowledged_ms"],
             "ended" if each["end_ms"] else each["silenced_until_ms"]]
            for each in alerts if each["kind"] == "rule"]


def list_rule_events(house):
    return [event for event in house.events()
            if event.startswith(("firing ", "recovered "))]


def check_marks(house):
    """Acknowledgements, silences and pins."""
    # The duration of the pending rule `low` passes while the recorder runs.
    expect("alerts", [alert for alert in list_rule_alerts(house) if alert[0] != "low"])
    expect("incidents", [
        [each["columns"], each["start_ms"], each["acknowledged_ms"]]
        for each in house.get("/api/v1/alerts")["incidents"]
        if each["stream"] == "boiler" and each["start_ms"] < (WRITTEN_S - 3900) * 1000])
    expect("pins", house.get("/api/v1/pins")["pins"])


def check_forwarded(house, target):
    """Exactly the unsent rows arrive, although the cursor precedes the deletes."""
    target.status = 204
    house.until(lambda: house.forwarding()["backlog"] == 0
                and len(target.values()) >= len(ANSWERS["unsent"]), "forwarding")
    expect("unsent", sorted([name.split("@")[0], *rest]
                            for name, *rest in target.values()))


def crashed_recorder(build, work):
    """Its log, deletes, rules, continuous query and forwarding cursor continue."""
    with Target() as target, House(build, work) as house:
        house.resume(target, WRITTEN_S + 300)
        check_marks(house)
        check_contents(house, "killed")
        expect("backup time", house.get("/api/v1/storage")["backup_ms"])
        house.execute("CREATE DATABASE trial; CREATE RETENTION POLICY brief ON house "
                      "DURATION 30d REPLICATION 1")
        assert_same(house.values("climate", "trial") + house.values("brief.climate"),
                    [], "dropped rows")
        check_forwarded(house, target)

        house.feed()
        for database, lines in house.more["databases"].items():
            house.write(lines, db=database)
        house.until(lambda: len(list_rule_events(house)) >= 2, "the events of rules")
        expect("later alerts", list_rule_alerts(house))
        house.stop()
        expect("events", list_rule_events(house))

        house.resume(target, WRITTEN_S + 7200)
        house.until(lambda: house.values("hourly WHERE time = '2026-06-03T12:00:00Z'"),
                    "the missed run of the continuous query")
        check_contents(house, "after")
        house.stop()


def stopped_recorder(build, work):
    """Commands accept a state on which no newer recorder has started."""
    with House(build, work) as house:
        house.unpack_backups()
        check_contents(house, "killed", "state")
        house.run("backup", "--state", "state", "full")
        house.run("restore", "--state", "copy", "full")
        check_contents(house, "killed", "copy")
        house.set_clock(WRITTEN_S + 300)
        house.tend()
        check_contents(house, "killed", "state")


def retention_policies(build, work):
    """After 45 days, only the rows of the one-week policy have expired."""
    with House(build, work) as house:
        house.execute("DROP CONTINUOUS QUERY hours ON house", state="state")
        house.set_clock(WRITTEN_S + 45 * DAY_S)
        assert house.start("--trust-clock").finish() == 0, house.log
        house.serve(*house.SETTINGS)
        house.until(lambda: not house.values("week.climate WHERE time < '2026-06-02'"),
                    "the expiry")
        check_policy(house, "killed", "year")
        check_policy(house, "killed", "autogen")
        house.stop()


def backups(build, work):
    """They can be queried and restored, and a recorder starts on the result."""
    with Target() as target, House(build, work) as house:
        house.unpack_backups()
        for name, phase in (("full", "full"), ("interrupted", "incremental"),
                            ("incremental", "incremental")):
            if name != "interrupted":
                check_contents(house, phase, name)
            shutil.rmtree(house.state)
            house.run("restore", "--state", "state", name)
            check_contents(house, phase, "state")
        house.resume(target, WRITTEN_S + 300)
        check_marks(house)
        check_contents(house, "incremental")
        house.stop()


def settings(build, work):
    archive_0_4.settings(build, work, STORED)


# ---- the state of release 0.4, continued by 0.5 -----------------------------

CONTINUED_S = site_0_4.WRITTEN_S + 1200


def write_valve(site, database, number):
    site.write(f"valve,id=v n={number} {CONTINUED_S + number}", db=database,
               precision="s")


def check_valve(site, state=None, **numbers_by_database):
    for database, numbers in numbers_by_database.items():
        assert_same([value[4] for value in site.values("valve", database, state)],
                    numbers, f"valve in {database}")


def check_rows_of_0_4(site):
    """The expected results are those of release 0.4 for the same input."""
    archive_0_4.check_rows(site, "after")
    archive_0_4.check_influxql(site, "after", archive_0_4.ROLLUP_QUERIES,
                               is_running=False)
    site.run("check", "--state", "state")


def continued_state(build, work):
    """The rows of the single namespace stay shared, and new ones do not."""
    archive = STORED / "upgraded/continued.tar.xz"
    with Target() as target, DatabaseSite(build, work, archive) as site:
        site.set_clock(CONTINUED_S + 600)
        check_valve(site, "state", house=[1, 2], garage=[1, 2])
        site.resume(target, CONTINUED_S + 600)
        write_valve(site, "garage", 3)
        check_valve(site, house=[1, 2], garage=[1, 2, 3])
        site.execute("DROP DATABASE garage")
        check_valve(site, house=[1, 2])
        site.stop()
        site.tend()
        check_rows_of_0_4(site)


def separated_state(build, work):
    """Databases stay apart without the setting, and earlier rows stay shared."""
    archive = STORED / "upgraded/separated.tar.xz"
    with Target() as target, DatabaseSite(build, work, archive) as site:
        site.set_clock(CONTINUED_S + 600)
        check_valve(site, "state", house=[1, 2, 3, 5], garage=[1, 2, 4, 6])
        site.resume(target, CONTINUED_S + 600)
        write_valve(site, "garage", 7)
        check_valve(site, house=[1, 2, 3, 5], garage=[1, 2, 4, 6, 7])
        site.execute("DROP DATABASE garage; CREATE DATABASE garage")
        check_valve(site, house=[1, 2, 3, 5], garage=[1, 2])
        site.stop()
        site.tend()
        check_rows_of_0_4(site)


CASES = (crashed_recorder, stopped_recorder, retention_policies, backups, settings,
         continued_state, separated_state)
