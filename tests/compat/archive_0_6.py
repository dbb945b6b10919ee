"""archive_0_6.py: cases for the crashed recorder of release 0.6, and its backup.

released/0.6/README.md describes the stored state.
"""

from archive_0_4 import show_settings
from released_recorder import parse_settings
from site_0_4 import SAMPLES, Target
from site_0_6 import STORED, WRITTEN_S, Home, expect, list_posts, wait_for_delivery

NAMES = """SHOW MEASUREMENTS WITH MEASUREMENT =~ /(?i)^mw/;
    SELECT first(v) FROM MW, mW, mw"""
SUMMARIES = """SELECT count(temp), sum(temp), max(temp) FROM boiler
    WHERE time >= '2026-04-01' AND time < '2026-06-04' GROUP BY time(1d) fill(none)"""
LEARNED = {"°C": ("reporting", "kind"), "kWh": ("kind",),
           "binary_sensor.door": ("reporting", "kind"),
           "pump": ("reporting", "kind", "interval_ms")}
NAMED = ("°C\tvalue{domain=sensor,entity_id=hall_temperature}\n"
         "kWh\tvalue{domain=sensor,entity_id=mains_energy}\n")


def check_contents(home, phase, state=None):
    """Queries the directory `state`, or else the running recorder."""
    expect(f"{phase} values",
           home.values("/.*/ WHERE time >= '2026-05-10'", state=state))
    expect("names", home.execute(NAMES, state=state))
    expect("other database", home.values("/(?i)^mw/", "House", state))
    expect("hours", home.execute(SUMMARIES, state=state))
    home.run("check", "--state", state or home.state)


def check_learned(home):
    """The rows of these series were deleted, so they cannot be learned again."""
    expect("behaviour", sorted(
        [stream["name"], each["name"], *(each[key] for key in LEARNED[stream["name"]])]
        for stream in home.get("/api/v1/behaviour")["streams"]
        for each in stream["series"]
        if stream["name"] in LEARNED and "_str" not in each["name"]))
    expect("display", [[each["device"], each["unit"], each["device_class"]]
                       for each in home.post("/api/v1/names", NAMED).json()["names"]])


def list_active_rules(home):
    return sorted([each["rule"], each["stream"], each["series"], each["start_ms"],
                   bool(each["acknowledged_ms"])]
                  for each in home.get("/api/v1/alerts")["alerts"]
                  if each["kind"] == "rule" and not each["end_ms"]
                  and not each.get("no_readings"))


def check_stored_alerts(home):
    # The duration of the pending rule `warm` passes while the recorder runs.
    expect("rules", [alert for alert in list_active_rules(home) if alert[0] != "warm"])


def list_deliveries(home, target):
    """For the program and the webhook: identifier, kind, stream and series.

    Delivery is at least once, and in order only within an alert.
    """
    keys = "notification_id", "kind", "stream", "series"
    posts = [" ".join(body[key] or "" for key in keys)
             for body in list_posts(target, "webhook")]
    for lines in home.event_file.read_text().splitlines(), posts:
        events = [line.split(" ", 3) for line in dict.fromkeys(lines)]
        yield sorted((each for each in events if each[1] in ("firing", "recovered")),
                     key=lambda each: each[2:])


def has_forwarding_recovered(home):
    ends = [each["end_ms"] for each in home.get("/api/v1/alerts")["alerts"]
            if each["kind"] == "forward-failed"
            and each["start_ms"] < (WRITTEN_S + 60) * 1000]
    assert ends, "the stored failure of forwarding is lost"
    return any(ends)


def crashed_recorder(build, work):
    """Its alerts, waiting notifications, uplink and learned state continue."""
    with Target() as target, Home(build, work) as home:
        waiting = {each[0] for each in home.more["waiting"]}
        target.status = 204
        home.resume(target, WRITTEN_S + 300)
        check_stored_alerts(home)
        wait_for_delivery(home)
        for events in list_deliveries(home, target):
            expect("waiting", [each for each in events if each[0] in waiting])
        home.until(lambda: has_forwarding_recovered(home), "forwarding")
        check_contents(home, "killed")
        check_learned(home)

        home.write(home.more["lines"], db="house")
        home.post(SAMPLES.format("field"), home.more["field"])
        home.until(lambda: len(home.values("field")) >= home.more["field values"],
                   "the rows of the uplink")
        expect("uplink", home.values("field"))
        expect("inherited", [
            [column["inherited"]["from"], column["inherited"]["since"]]
            for stream in home.get("/api/analytics")["streams"]
            for column in stream["columns"] if "inherited" in column])
        home.until(lambda: all(len(events) >= len(waiting) + 3
                               for events in list_deliveries(home, target)),
                   "the events of rules")
        expect("later rules", list_active_rules(home))
        check_contents(home, "after")
        wait_for_delivery(home)
        home.stop()
        for events in list_deliveries(home, target):
            expect("new",
                   [["", *each[1:]] for each in events if each[0] not in waiting])
        # The messages of ntfy have no identifier.
        posted = {body["notification_id"] for body in list_posts(target, "webhook")}
        assert len(list_posts(target, "ntfy")) >= len(posted), target.lines


def stopped_recorder(build, work):
    """Commands accept a state on which no newer recorder has started."""
    with Home(build, work) as home:
        home.unpack_backup()
        check_contents(home, "killed", "state")
        home.execute("DROP MEASUREMENT MW", state="state")
        expect("spared", sorted({value[0] for value
                                 in home.values("/(?i)^mw/", state="state")}))
        home.run("restore", "--state", "state", "backup", "MW", "--database", "house")
        home.set_clock(WRITTEN_S + 300)
        home.tend()
        check_contents(home, "killed", "state")
        home.run("backup", "--state", "state", "backup")
        check_contents(home, "killed", "backup")


def backup(build, work):
    """It can be queried and restored, and a recorder starts on the result."""
    with Target() as target, Home(build, work, "backup") as home:
        check_contents(home, "killed", "backup")
        home.run("restore", "--state", "state", "backup")
        target.status = 204
        home.resume(target, WRITTEN_S + 300)
        check_stored_alerts(home)
        check_contents(home, "killed")
        check_learned(home)
        home.stop()


def settings(build, work):
    """shown.ini is not a valid input, because --show hides the paths of targets."""
    shown = parse_settings((STORED / "settings/shown.ini").read_bytes())
    lost = shown - show_settings(build, work, STORED / "settings/added.ini")
    assert lost == {("[security]", "separate-databases", "no")}, lost  # retired


CASES = (crashed_recorder, stopped_recorder, backup, settings)
