"""archive_0_7.py: cases for the crashed recorder of release 0.7, and its backup.

released/0.7/README.md describes the stored state.
"""

from site_0_4 import SAMPLES, Target, unpack
from site_0_6 import list_posts, wait_for_delivery
from site_0_7 import ANSWERS, STORED, WRITTEN_S, Shop, expect

LATER_S = WRITTEN_S + 3600  # every held notification is due by then
RULE_KINDS = ("firing", "recovered")


def check_contents(shop, phase, state=None):
    """Queries the directory `state`, or else the running recorder."""
    expect(f"{phase} values", shop.values("shop, cold", state=state))
    expect(f"{phase} field", shop.values("field", state=state))
    expect(f"{phase} meter", shop.run(
        "query", "--state", state or shop.state, "meter", "--from", "2026-06-01T06:00",
        "--to", "2026-06-03T02:00", "--columns", "date,period,kwh"))
    shop.run("check", "--state", state or shop.state)


def check_dashboard(shop):
    expect("dashboard", sorted([each["name"], each["expression"], each["problem"]]
                               for each in shop.get("/api/v1/dashboard")["rules"]
                               if each["origin"] == "dashboard"))
    names = shop.post("/api/v1/names", "cold\t{id=k1}\nshop\t{id=front}\n").json()
    expect("names", [[each["device"], each["group"]] for each in names["names"]])


def check_unprotected(shop):
    """The alerts of the failing targets may have ended, because those work again."""
    expect("unprotected", sorted(
        [each["series"], each["start_ms"], bool(each["acknowledged_ms"])]
        for each in shop.list_alerts("unprotected")
        if each["start_ms"] < (WRITTEN_S + 600) * 1000
        and (each["series"].startswith("target:") or not each["end_ms"])))


def list_rules(shop):
    """Rule, series, start, end and worst value of each alert."""
    return sorted([each["rule"], each["series"], each["start_ms"] // 1000,
                   each["end_ms"] and each["end_ms"] // 1000, each["worst"]]
                  for each in shop.list_alerts("rule"))


def list_single_posts(target):
    """Delivery is at least once, and in order only within a series."""
    posts = {body["notification_id"]: body for body in list_posts(target, "webhook")
             if "alerts" not in body}
    return sorted(posts.values(), key=lambda body: body["series"] or "")


def list_rule_events(target):
    return [body for body in list_single_posts(target) if body["kind"] in RULE_KINDS]


def check_webhook(shop, target):
    """It gets each waiting event with its identifier, and none that was delivered."""
    events, stored = list_rule_events(target), shop.more["known"]
    expect("events", [
        [body["series"], body["kind"],
         body["notification_id"] if body["notification_id"] in stored else "new"]
        for body in events])
    expect("priorities",
           [body["rule_priority"] for body in events if body["rule"] == "low"])
    assert shop.more["unprotected"] in [
        body["notification_id"] for body in list_single_posts(target)]


def check_grouped_targets(target):
    """They are told of every excursion once, and of the final state of its series."""
    parts = {part["part_id"]: part for body in list_posts(target, "webhook")
             for part in body.get("alerts", ()) if part["kind"] in RULE_KINDS}
    totals = {}
    for part in parts.values():
        earlier = totals.get(part["series"], [0])[0]
        totals[part["series"]] = [earlier + part["excursions"], part["state"]]
    expect("parts", sorted(map(list, totals.items())))
    text = " ".join(f"{body['title']} {body['message']}"
                    for body in list_posts(target, "ntfy"))
    for device in "Ladentür", "Scale 1", "Scale 2", "Scale 3":
        assert device in text, (device, text)


def check_resumed(shop):
    with Target() as target:
        target.status = 204
        shop.resume(target, LATER_S)
        check_dashboard(shop)
        check_unprotected(shop)
        check_contents(shop, "killed")

        shop.write(shop.more["lines"], db="house")
        shop.post(SAMPLES.format("meter"), shop.more["meter"], "text/csv")
        shop.post(SAMPLES.format("field"), shop.more["field"])
        shop.until(lambda: len(shop.values("field")) >= len(ANSWERS["after field"]),
                   "the rows of the split frames")
        shop.until(lambda: len(list_rule_events(target)) >= len(ANSWERS["events"]),
                   "the waiting events, the pending rule and the review of late rows")
        rules = list_rules(shop)
        expect("active", [alert for alert in rules if not alert[3]])
        expect("late", [alert for alert in rules if alert[0] == "warm"])
        check_contents(shop, "after")
        wait_for_delivery(shop)
        shop.stop()
        check_webhook(shop, target)
        check_grouped_targets(target)


def crashed_recorder(build, work):
    """Its rules, names, alerts, waiting notifications and split frames continue."""
    with Shop(build, work) as shop:
        check_resumed(shop)


def backup(build, work):
    """A recorder continues from the restored backup as it does from the state."""
    with Shop(build, work, "backup") as shop:
        shop.run("restore", "--state", "state", "backup")
        check_resumed(shop)


def stopped_recorder(build, work):
    """Commands accept a state on which no newer recorder has started."""
    with Shop(build, work) as shop:
        unpack(STORED / "recorder/backup.tar.xz", work)
        check_contents(shop, "killed", "state")
        check_contents(shop, "killed", "backup")
        shop.run("backup", "--state", "state", "backup")
        check_contents(shop, "killed", "backup")


CASES = (stopped_recorder,)
SLOW_CASES = (crashed_recorder, backup)
