#!/usr/bin/env python3
"""test_dashboard_settings.py: rules and names that are set through the HTTP API.

Usage: test_dashboard_settings.py BUILD [CASE...]. Prints TAP.
"""

import random
import shutil
import sys
from urllib.parse import urlencode

from harness import NAMES, NOON, run_program, stamp
from http_api import check_answer
from recorder_fixture import Recorder
from tap import run
from test_failing_targets import MINUTE, Web, make_site
from test_routing import named, report, restart
from test_site_api import FORM, qres


def ask(site, route, headers=None, **form):
    path, headers = f"/api/v1/{route}", headers or {}
    method = "POST" if form and route != "rules/preview" else "GET"
    if method == "POST":
        response = site.request(method, path, urlencode(form).encode(), FORM | headers)
    else:
        response = site.request(method, f"{path}?{urlencode(form)}", None, headers)
    if response.status != 204:
        check_answer(method, path, response)
    return response


def save(site, name, expression, **more):
    response = ask(site, "rules", name=name, expression=expression, **more)
    assert response.status == 204, response.text
    site.wait(3, 1)


def preview(site, expression):
    return ask(site, "rules/preview", name="trial", expression=expression).json()


def listed(site, key="rules"):
    return ask(site, "dashboard").json()[key]


def events(hook):
    return [(each["kind"], each.get("rule")) for each in hook.accepted]


def problems(site):
    status = site.request("GET", "/api/status").json()
    return [each["text"] for each in status["unprotected"]]


def a_rule_applies_at_once_and_survives_a_crash_and_a_restore(site):
    hook = Web()
    name = 'Küche "1" > <b>'
    restart(site, [], *hook.options)
    report(site, 9)
    save(site, name, "m:v > 5")
    assert events(hook) == [("firing", name)], site.log
    assert ask(site, "devices", stream="m", key="d=a", name="Chest freezer",
               group="Cellar").status == 204
    assert f'(HTTP) changed a rule of the dashboard from none to "{name}' in site.log
    site.kill()
    site.started.clear()
    backup = site.folder / "backup"
    qres("backup", site.state, backup)
    shutil.rmtree(site.state)
    qres("restore", site.state, backup)
    restart(site, [], *hook.options)
    changes = site.request("GET", "/api/v1/changes").json()["changes"]
    assert [(each["by"], each["text"].split(" of the")[0]) for each in changes] == [
        ("local-admin", f"local-admin at 127.0.0.1 (HTTP) changed a {kind}")
        for kind in ("rule", "name")], changes
    report(site, 1)
    assert events(hook)[1:] == [("recovered", name)], site.log
    assert "Chest freezer" in hook.accepted[-1]["text"]
    shown = site.request("POST", "/api/v1/names", b"m\tv{d=a}\nm\tv{d=b}").json()
    assert [(x["device"], x["group"]) for x in shown["names"]] == [
        ("Chest freezer", "Cellar"), ("m b", "")]
    assert ask(site, "devices", stream="m", key="d=a").status == 204
    assert listed(site, "devices") == []


def a_change_leaves_the_other_rules_alone(site):
    old, new = Web(), Web()
    restart(site, ["slow: m:v > 5 and m:v < 99 for 2m to old"],
            *named(old=old, new=new))
    save(site, "first", "m:v > 100")
    save(site, "warm", "m:v > 5 to old")
    report(site, 9)
    save(site, "renamed", "m:v > 200 and m:v > 0", replaces="first")
    save(site, "warm", "m:v > 5 to new", replaces="warm")
    assert events(old) == events(new) == [("firing", "warm")]
    save(site, "warm", "m:v > 10 to new", replaces="warm")
    assert events(old)[1:] == events(new)[1:] == [("recovered", "warm")]
    site.wait(120)
    assert events(old)[2:] == [("firing", "slow")], site.log
    assert site.log.count("since 2026-12-20T12:00:09Z") == 2
    for name in "renamed", "warm":
        assert ask(site, "rules/remove", name=name).status == 204
    assert [each["name"] for each in listed(site)] == ["slow"]
    report(site, 300)
    assert events(old)[3:] == [("recovered", "slow")] and len(new.accepted) == 2


def a_state_awaits_its_class_through_a_change(site):
    hook, entity = Web(), "ha,domain=sensor,entity_id=phone"
    restart(site, ["low: ha:value{device_class=battery} < 20"], *hook.options)
    save(site, "gone", "ha:value{device_class=battery} < 10")
    site.write(f"{entity} value=6")
    assert ask(site, "rules/remove", name="gone").status == 204
    site.write(f'{entity} device_class_str="battery"')
    site.wait(5, 1)
    assert events(hook) == [("firing", "low")], site.log


def the_last_rule_can_be_removed_and_added_again(site):
    hook = Web()
    restart(site, [], *hook.options)
    report(site, 9)
    site.wait(7 * 60 * MINUTE, 60 * MINUTE)
    for _ in range(2):
        report(site, 9)
        save(site, "warm", "m:v > 5")
        # A new rule has had no time to miss anything.
        save(site, "gone", "other:v no data for 1h")
        save(site, "rare", "leak:v = 1")
        site.wait(2 * MINUTE)
        for name in "warm", "gone", "rare":
            assert ask(site, "rules/remove", name=name).status == 204
        site.wait(3, 1)
    assert [each for each in events(hook) if each[0] != "incident"] == [
        ("firing", "warm"), ("recovered", "warm")] * 2, site.log


def the_program_receives_every_rule_as_text(site):
    script, name = site.folder / "program", "-x $(touch ran) `touch ran`; '\"|"
    script.write_text('printf "%s\\n" "$#" "$1" "$2" "$QRES_RULE" "$3" >>events\n')
    restart(site, [], "--exec", f"sh {script}", "--notify", "alerts")
    assert listed(site, "program") == "allowed"
    save(site, name, 'm:v != "$(touch ran) > ran"')
    site.write('m,d=a v="&& touch ran"')
    site.wait(3, 1)
    *words, text = (site.folder / "events").read_text().splitlines()
    assert words == ["3", "firing", "m", name], words
    assert text.startswith(f"rule {name} is firing") and "$(touch ran) > ran" in text
    assert not (site.folder / "ran").exists()
    (site.folder / "old.ini").write_text("dashboard-exec = yes\n")
    for words in ("--config", site.folder / "old.ini"), ("--dashboard-exec", "yes"):
        done = run_program("qresd", "--show", *words)
        assert done.returncode == 2 and "was removed; delete it" in done.stderr


def the_rules_pass_to_a_recorder_with_other_settings(site):
    hook = Web()
    restart(site, ["file: m:v > 50"], *hook.options)
    save(site, "warm", "m:v* > 5")
    report(site, 9)
    restart(site, [], "--post", "t")
    site.write('m,d=a v2="unknown"')
    assert problems(site) == []
    assert ask(site, "alerts").json()["rules"][0]["firing"] == 1
    restart(site, ["file: m:v > 50"], *hook.options)
    report(site, 1)
    assert [x for x in events(hook) if x[1]] == [
        ("firing", "warm"), ("recovered", "warm")]


def the_configuration_wins_and_the_owner_is_told(site):
    owner, service = Web(), Web()
    restart(site, ["file: m:v > 50"], *named(owner=owner, service=service),
            "--series", "m{d=a} name=Fixed")
    for route, form, status, text in [
        ("rules", {"name": "file", "expression": "m:v > 1"}, 400, "configuration"),
        ("rules", {"name": "x", "expression": "m:v > 1", "replaces": "file"}, 404, ""),
        ("rules/remove", {"name": "file"}, 404, "configuration"),
        ("rules", {"name": "x", "expression": "m:v > 1 to nobody"}, 400, "owner"),
        ("rules", {"name": "x", "expression": "m:v > 1 to exec"}, 400, "unknown"),
        ("rules", {"name": "x", "expression": "m:v > 1\nexec = sh"}, 400, "control"),
        ("rules", {"name": "x", "expression": "m:v > 5,5"}, 400, "number"),
        ("rules", {"name": "a: m:v > 1 to", "expression": "all"}, 400, "colon"),
        ("rules", {"name": "x" * 65, "expression": "m:v > 1"}, 400, "64"),
        ("rules", {"name": b"\xff", "expression": "m:v > 1"}, 400, "UTF-8"),
        ("rules/preview", {"name": "x", "expression": "m:v"}, 400, "expected"),
        ("devices", {"stream": "m", "key": "d=a", "name": "Other"}, 409, "series"),
        ("devices", {"stream": "m", "group": "a\tb"}, 400, "control"),
    ]:
        response = ask(site, route, **form)
        assert response.status == status and text in response.text, response.text
    save(site, "warm", "m:v > 5 to service")
    save(site, "clash", "m:v > 6")
    assert ask(site, "rules", name="warm", expression="m:v > 1").status == 409
    assert "warm" not in site.request("GET", "/api/config").text

    restart(site, ["clash: m:v > 50"], *named(owner=owner))
    report(site, 9)
    assert events(owner) == [("unprotected", None), ("firing", "warm")], site.log
    rules = listed(site)
    assert [(x["origin"], (x["problem"] or "").split(":")[0]) for x in rules] == [
        ("configuration", ""), ("dashboard", "it notifies all targets"),
        ("dashboard", "it does not run")]
    save(site, "warm", "m:v > 5", replaces="warm")
    save(site, "other", "m:v > 60", replaces="clash")
    assert problems(site) == [] and owner.kinds()[2:] == ["protected"]


def changes_require_the_full_token(site):
    options = []
    for name in "token", "read-token", "write-token":
        (site.folder / name).touch(0o600)
        (site.folder / name).write_text(f"a-long-{name}-for-this-test")
        options += [f"--{name}-file", site.folder / name]
    full, reader, sensor = ({"Authorization": f"Bearer a-long-{name}-for-this-test"}
                            for name in ("token", "read-token", "write-token"))
    form = {"name": "x", "expression": "m:v > 1", "stream": "m"}
    routes = "rules", "devices", "rules/remove"
    site.start(*options)
    for route in routes:
        for headers, status in (({}, 401), (reader, 403), (sensor, 403),
                                (full | {"Origin": "http://other.example"}, 403),
                                (full, 204)):
            assert ask(site, route, headers, **form).status == status, (route, headers)
    assert ask(site, "rules/preview", reader, **form).status == 200
    assert ask(site, "rules/preview", sensor, **form).status == 403
    site.stop()
    Recorder.start(site, "--http", "0", "--stdin", "s", "--http-read-only", "yes",
                   LD_PRELOAD="")
    assert listed(site, "is_read_only")
    assert [ask(site, route, **form).status for route in routes] == [403] * 3


def damage_is_reported_and_never_overwritten(site):
    hook, path = Web(), site.state / "dashboard/settings"
    restart(site, [], *hook.options)
    save(site, "warm", "m:v > 5")
    site.stop()
    # An import into the same directory leaves the rules to their recorder.
    done = run_program("qresd", "--state", site.state, "--stdin", "m", input="v\n9\n")
    assert done.returncode == 0 and "firing" not in done.stderr, done.stderr
    path.write_text(path.read_text().replace("> 5", "> 7"))
    site.started.clear()
    restart(site, [], *hook.options)
    assert "damaged" in hook.accepted[-1]["text"] and listed(site) == []
    assert ask(site, "rules", name="x", expression="m:v > 1").status == 500
    site.stop()
    assert "dashboard/settings" in qres("check", site.state, status=1)
    qres("check", site.state, "--repair", status=1)
    assert "m:v > 7" in (site.state / "damage/files/dashboard/settings").read_text()
    site.started.clear()
    restart(site, [], *hook.options)
    save(site, "warm", "m:v > 5")
    assert problems(site) == []


def damage_ends_no_alert_of_a_saved_rule(site):
    hook, path = Web(), site.state / "dashboard/settings"
    config = site.folder / "empty.ini"
    config.touch()
    options = *hook.options, "--config", config
    site.start(*options)
    save(site, "warm", "m:v > 5")
    site.wait(4, 1)
    intact = path.read_bytes()
    path.write_bytes(b"")
    site.reload()
    site.write("m v=9")
    site.wait(3, 1)
    assert hook.kinds() == ["unprotected", "firing"], hook.accepted
    site.stop()
    site.start(*options)
    site.wait(3, 1)
    assert hook.kinds() == ["unprotected", "firing"] and path.read_bytes() == b""
    path.write_bytes(intact)
    site.reload()
    site.write("m v=9")
    site.wait(4, 1)
    site.write("m v=1")
    site.wait(3, 1)
    assert hook.kinds()[2:] == ["protected", "recovered"], hook.accepted


def the_preview_counts_what_the_recorder_fires(site):
    rules = {"plain": "m:v > 6", "long": "m:v > 4 for 12m clear 3",
             "hours": "m:v > 5 for 7m during 13:00-16:02",
             "both": "m:v > 3 and m:on = 1 for 7m", "word": "m:door = open for 7m",
             "pause": "m:v{d=a} no data for 12m"}
    chance = random.Random(7)
    restart(site, [])
    for name, expression in rules.items():
        save(site, name, expression)
    for step in range(1, 90):
        site.advance(NOON + step * 5 * MINUTE)
        site.write("\n".join(
            f"m,d={device} v={chance.uniform(0, 9):.2f},on={chance.randrange(2)},"
            f'door="{chance.choice(["open", "shut"])}" {int(site.now_s)}000000000'
            for device in ("b" if step % 20 > 16 else "ab")))
        site.wait(20)
    fired = ask(site, "alerts").json()["alerts"]
    for name, expression in rules.items():
        starts = sorted((x["start_ms"] for x in fired
                         if x["text"].startswith(f"{name}: ")
                         and "no readings" not in x["text"]), reverse=True)
        found = preview(site, expression)
        assert found["fired"] == len(starts) > 2, (name, found, starts)
        assert [each["start_ms"] for each in found["latest"]] == starts[:10], name
    assert found["from_ms"] == (NOON + 5 * MINUTE) * 1000
    for expression, problem in ((f"m:{'é' * 495} > 1", "field"), ("n:v > 1", "stream"),
                                ("m:v > 1 and m:typo = 1", "typo")):
        assert problem in preview(site, expression)["problem"]


def the_preview_reads_thirty_days_of_a_table(site):
    rows = [f"{stamp(NOON - hour * 3600)},{9 if hour % 24 in (0, 1) else 1}\n"
            for hour in range(40 * 24, -1, -1)]
    rows[-30], rows[-25] = rows[-25], rows[-30]
    site.start("--post", "t", "--watch-days", "0")
    assert site.request("POST", "/api/v1/streams/t/samples", "time,v\n" + "".join(rows),
                        {"Content-Type": "text/csv"}).status < 300
    found = preview(site, "t:v > 5 for 90m")
    assert (found["fired"], found["firing"], found["series"]) == (30, 0, 1), found
    assert found["latest"][0]["worst"] == 9
    assert found["from_ms"] == found["to_ms"] - 30 * 86400000


CASES = [
    a_rule_applies_at_once_and_survives_a_crash_and_a_restore,
    a_change_leaves_the_other_rules_alone,
    a_state_awaits_its_class_through_a_change,
    the_last_rule_can_be_removed_and_added_again,
    the_program_receives_every_rule_as_text,
    the_rules_pass_to_a_recorder_with_other_settings,
    the_configuration_wins_and_the_owner_is_told,
    changes_require_the_full_token,
    damage_is_reported_and_never_overwritten,
    damage_ends_no_alert_of_a_saved_rule,
    the_preview_counts_what_the_recorder_fires,
    the_preview_reads_thirty_days_of_a_table,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
