#!/usr/bin/env python3
"""test_rule_selection.py: what a rule selects, who runs it, and what edits keep.

Usage: test_rule_selection.py BUILD [CASE...]. Prints TAP.
"""

import re
import signal
import sys
from urllib.parse import urlencode

from harness import NAMES, NOON, ROOT, run_program
from tap import run
from test_dashboard_settings import ask, events, listed, preview, problems, save
from test_failing_targets import MINUTE, Web, make_site
from test_routing import report, restart


def rule_alerts(site):
    return [x for x in ask(site, "alerts").json()["alerts"] if x["kind"] == "rule"]


def firing(site):
    return sorted((x["rule"], x["stream"], x["series"]) for x in rule_alerts(site)
                  if x["end_ms"] is None)


def rule_events(hook):
    return [each for each in events(hook) if each[1]]


def acknowledge(site):
    (alert,) = rule_alerts(site)
    path = f"/api/v1/alerts/{alert['id']}/acknowledge"
    assert site.request("POST", path).status == 204
    return alert


def assert_kept(site, first, name):
    (alert,) = rule_alerts(site)
    assert (alert["id"], alert["start_ms"], alert["end_ms"], alert["rule"]) == (
        first["id"], first["start_ms"], None, name), (alert, site.log)
    assert alert["acknowledged_ms"], alert


def write(site, database, lines):
    response = site.request("POST", f"/write?db={database}", lines.encode())
    assert response.status == 204, response.text
    site.wait(4, 1)


def try_start(site, *words):
    return run_program("qresd", "--state", site.state, *words, input="")


# ---- who runs the saved rules -----------------------------------------------


def saved_rules_run_under_any_settings(site):
    hook = Web()
    restart(site, ["file: m:v > 50"], *hook.options)
    save(site, "warm", "a:t > 10")
    report(site, 1)
    site.stop()
    done = run_program("qresd", "--state", site.state, "--stdin", "a", *hook.options,
                       input='{"t":20}\n')
    assert done.returncode == 0, done.stderr
    assert rule_events(hook) == [("firing", "warm")], done.stderr
    assert "owner" not in (site.state / "dashboard/settings").read_text()


def a_recorder_whose_rows_would_go_unchecked_is_refused(site):
    hook = Web()
    restart(site, [])
    save(site, "warm", "a:t > 10")
    done = try_start(site, "--stdin", "a", *hook.options)
    assert done.returncode == 3 and "combine them" in done.stderr, done.stderr
    # No rule selects the first, and the second is an import.
    for words in ("--stdin", "b", *hook.options), ("--stdin", "a"):
        done = try_start(site, *words)
        assert done.returncode == 0, done.stderr


# ---- edits ------------------------------------------------------------------


def an_edit_that_still_holds_keeps_the_alert(site):
    hook = Web()
    restart(site, [], *hook.options)
    save(site, "warm", "m:v > 5")
    site.write("m,d=a on=1")
    report(site, 9)
    first, name = acknowledge(site), "warm"
    site.wait(2 * MINUTE)
    for new_name, expression in (
            ("hot", "m:v > 5"), ("hot", "m:v > 6 for 1m"),
            ("very hot", "m:v{d=a} >= 9 clear 7"), ("x", "m*:v* != 1"),
            ("x", "m:v > 5 during 11:00-13:00"), ("y", "m:v > 5 and m:on = 1"),
            ("y", "m:v > 6 and m:on > 0"), ("z", "m:v > 6 and m:on > 0"),
            ("warm", "m:v > 7")):
        save(site, new_name, expression, replaces=name)
        name = new_name
        site.wait(15, 1)
        assert_kept(site, first, name)
        site.write("m,d=a v=9,on=1")
    save(site, "last", "m:v > 8", replaces=name)
    site.kill()
    site.started.clear()
    restart(site, [], *hook.options)
    assert_kept(site, first, "last")
    report(site, 1)
    assert rule_events(hook) == [("firing", "warm"), ("recovered", "last")], site.log
    assert hook.accepted[0]["alert_id"] == hook.accepted[-1]["alert_id"]


def an_edit_keeps_the_start_that_another_limit_would_move(site):
    hook = Web()
    restart(site, [], *hook.options)
    save(site, "warm", "m:v > 5")
    for value in 1, 4, 6, 9, 9:
        report(site, value)
        site.wait(MINUTE)
    first = acknowledge(site)
    for expression in "m:v > 3", "m:v > 7", "m:v > 3 for 1m", "m:v > 7 for 1m":
        save(site, "warm", expression, replaces="warm")
        site.wait(20, 1)
        assert_kept(site, first, "warm")
        site.write(f"m,d=a v=9 {int(site.now_s - 30) * 10**9}")
        report(site, 9)
        site.write(f"m,d=a v=9 {int(site.now_s - 40) * 10**9}")
        site.wait(2 * MINUTE)
        assert_kept(site, first, "warm")
        restart(site, [], *hook.options)
        site.wait(20, 1)
        assert_kept(site, first, "warm")
    assert rule_events(hook) == [("firing", "warm")], site.log


def a_renamed_rule_still_stands_for_an_alarm(site):
    hook = Web()
    restart(site, [], *hook.options)
    save(site, "wet", "m:water_leak = true")
    site.write("m water_leak=false")
    save(site, "flood", "m:water_leak = true", replaces="wet")
    site.write("m water_leak=true")
    site.wait(MINUTE)
    assert events(hook) == [("firing", "flood")], site.log


def an_edit_that_no_longer_holds_ends_the_alert(site):
    hook = Web()
    restart(site, [], *hook.options)
    site.write("m,d=a v=9,on=1")
    edits = ("m:v > 10", "m:v > 10 clear 3", "m:v{d=b} > 5", "m:w > 5", "n:v > 5",
             "m:v > 5 for 1h", "m:v > 5 during 20:00-21:00", "m:v no data for 1h",
             "m:v > 5 and m:on = 0")
    for expression in edits:
        save(site, "warm", "m:v > 5")
        site.write("m,d=a v=9,on=1")
        site.wait(3, 1)
        assert len(firing(site)) == 1, expression
        save(site, "warm", expression, replaces="warm")
        site.wait(15, 1)
        assert firing(site) == [], expression
        assert ask(site, "rules/remove", name="warm").status == 204
    assert [kind for kind, _ in rule_events(hook)] == [
        "firing", "recovered"] * len(edits), site.log


def a_new_rule_can_take_a_former_name(site):
    hook = Web()
    restart(site, [], *hook.options)
    save(site, "warm", "m:v > 5")
    report(site, 9)
    first = acknowledge(site)
    save(site, "hot", "m:v > 5", replaces="warm")
    save(site, "warm", "m:v > 2")
    report(site, 9)
    restart(site, [], *hook.options)
    assert {x["rule"]: (x["id"] == first["id"], bool(x["acknowledged_ms"]))
            for x in rule_alerts(site)} == {"hot": (True, True), "warm": (False, False)}
    report(site, 3)
    assert rule_events(hook) == [("firing", "warm")] * 2 + [("recovered", "hot")]


def the_configuration_can_be_edited_too(site):
    hook, config = Web(), site.folder / "qresd.ini"
    words = *hook.options, "--config", config
    config.write_text("rule = warm: m:v > 5\n")
    restart(site, [], *words)
    report(site, 9)
    first = acknowledge(site)
    for rule, is_reload in (("hot: m:v > 5", True), ("hot: m:v > 6", True),
                            ("hot: m:v > 7", False), ("warm: m:v>7", False)):
        config.write_text(f"rule = other: m:v < 0\nrule = {rule}\n")
        if is_reload:
            start = len(site.log)
            site.process.send_signal(signal.SIGHUP)
            site.wait_for_log("recording to", start)
        else:
            restart(site, [], *words)
        site.wait(15, 1)
        assert_kept(site, first, rule.split(":")[0])
    assert rule_events(hook) == [("firing", "warm")], site.log


def missing_data_stays_one_alert(site):
    hook = Web()
    restart(site, [], *hook.options)
    save(site, "dead", "m{d=*} no data for 2m")
    report(site, 9)
    site.wait(4 * MINUTE)
    first = acknowledge(site)
    save(site, "gone", "m{d=a} no data for 3m", replaces="dead")
    site.wait(MINUTE)
    assert_kept(site, first, "gone")
    report(site, 9)
    assert rule_events(hook) == [("firing", "dead"), ("recovered", "gone")], site.log


def a_past_alert_says_that_its_rule_was_removed(site):
    restart(site, ["file: m:v > 5", "edited: m:v > 6"])
    save(site, "page", "m:v > 7")
    report(site, 9)
    assert ask(site, "rules/remove", name="page").status == 204
    restart(site, ["edited: m:v > 60"])
    found = {x["rule"]: x for x in rule_alerts(site)}
    for name, word in ("page", "removed"), ("file", "removed"), ("edited", "changed"):
        assert f"the rule was {word}" in found[name]["text"], found
    assert found["page"]["worst"] == 9


# ---- selectors --------------------------------------------------------------


def a_rule_covers_all_databases_unless_it_names_one(site):
    restart(site, ["all: climate:temp > 30", "dot: climate.temp > 30",
                   "test: climate@test@autogen:temp > 30", "t: climate@test:temp > 30",
                   "home: climate@home:temp > 30", "any: *@test@*:temp > 30",
                   "shared: climate@@:temp > 30", "cold: Küche 1:temp < 0"])
    for database in "test", "home":
        write(site, database, "climate temp=50\nclimate2 hum=50\nKüche\\ 1 temp=-1")
    plain, home = "climate", "climate@home@autogen"
    assert [each[:2] for each in firing(site)] == [
        ("all", plain), ("all", home), ("any", plain), ("cold", "Küche 1"),
        ("cold", "Küche 1@home@autogen"), ("dot", plain), ("dot", home),
        ("home", home), ("t", plain), ("test", plain)], firing(site)
    assert preview(site, "climate:temp > 30")["series"] == 2
    assert {"stream": plain, "database": "test", "policy": "autogen"} in listed(
        site, "plain_streams")


def a_second_condition_pairs_within_its_database(site):
    restart(site, ["thaw: k:temp > 0 and k:defrost = 0",
                   "dry: k:temp > 0 and valve:open = 1",
                   "named: k:temp > 0 and valve@a@autogen:open = 1"])
    write(site, "a", "k,d=1 defrost=0\nvalve,d=9 open=1")
    write(site, "b", "k,d=1 defrost=1\nvalve,d=9 open=0")
    for _ in range(2):
        for database in "abc":
            write(site, database, "k,d=1 temp=5")
    site.wait(15, 1)
    assert [each[:2] for each in firing(site)] == [
        ("dry", "k"), ("named", "k"), ("named", "k@b@autogen"),
        ("named", "k@c@autogen"), ("thaw", "k")], firing(site)
    write(site, "b", "k,d=1 defrost=0,temp=5\nvalve,d=9 open=1")
    site.wait(15, 1)
    assert {(x, "k@b@autogen") for x in ("dry", "thaw")} <= {
        each[:2] for each in firing(site)}


def a_rule_can_select_exactly_one_device(site):
    restart(site, ['one: tank:v{device=t1,*=""} > 5', "bare: pump:v{*=} > 5",
                   "any: tank:v{*=, device=t*} > 5", "wide: tank:v{device=t1} > 5"])
    site.write("tank,device=t1 v=9\ntank,device=t1,probe=aux v=9\ntank,device=t2 v=9\n"
               "pump v=9\npump,device=spare v=9")
    site.wait(3, 1)
    assert [(rule, series) for rule, _, series in firing(site)] == [
        ("any", "v{device=t1}"), ("any", "v{device=t2}"), ("bare", "v"),
        ("one", "v{device=t1}"), ("wide", "v{device=t1,probe=aux}"),
        ("wide", "v{device=t1}")], firing(site)
    assert preview(site, 'pump:v{*=""} > 5')["series"] == 1


# ---- refusals ---------------------------------------------------------------


def a_selector_is_refused_as_a_value(site):
    restart(site, [])
    for test in ("!= valve:command for 5m", "> valve:command", "= valve.command",
                 "= a:b{id=1}", "= *:b", "= 1 and a:b != a:c"):
        expression = f"valve:position {test}"
        response = ask(site, "rules", name="x", expression=expression)
        assert response.status == 400 and "continuous query" in response.text, test
        done = try_start(site, "--stdin", "valve", "--rule", f"x: {expression}")
        assert done.returncode == 2 and "continuous query" in done.stderr, done.stderr
    for number, value in enumerate(('"valve:command"', r"a\:b", "12:30", "aa:bb:cc",
                                    "http://host/a", "v1.2", "idle:")):
        save(site, f"r{number}", f"valve:position = {value}")


def another_field_is_refused_as_a_value(site):
    hook = Web()
    restart(site, ["early: k:temp != setpoint", "typo: k:temp != warm"], *hook.options)
    site.write('k temp=20,setpoint=20,mode="heat",heat=1')
    site.wait(30)
    (post,) = (each for each in hook.accepted if each["kind"] == "unprotected")
    assert post["series"] == "rule:early:value" and "continuous query" in post["text"]
    for test in "!= setpoint", "= setpoint", "> setpoint", "> 1 and k:temp != setpoint":
        response = ask(site, "rules", name="x", expression=f"k:temp {test}")
        assert response.status == 400 and "continuous query" in response.text, test
    site.wait(70 * MINUTE, 10 * MINUTE)
    assert "compares with another type" in site.log and "cannot fire" not in site.log
    save(site, "quoted", 'k:temp != "setpoint"')
    save(site, "state", "k:mode = heat")
    site.stop()
    done = try_start(site, "--stdin", "k", "--rule", "x: k:temp != setpoint for 1m")
    assert done.returncode == 2 and "continuous query" in done.stderr, done.stderr


def a_selector_that_has_run_as_a_value_is_reported(site):
    hook = Web()
    # Quotes are not part of the saved fingerprint.
    restart(site, ['odd: m:v != "m:w"'], *hook.options)
    site.write('m,d=a v="m:w"')
    for _ in range(2):
        restart(site, ["odd: m:v != m:w"], *hook.options)
        site.wait(MINUTE)
    (post,) = hook.accepted
    assert post["kind"] == "unprotected" and "continuous query" in post["text"], post
    site.write('m,d=a v="other"')
    site.wait(3, 1)
    assert rule_events(hook) == [("firing", "odd")]


def a_rule_that_has_run_without_a_series_is_not_new(site):
    line = "--rule=odd: m:v = error:low"
    restart(site, ['odd: m:v = "error:low"'])
    site.wait(7 * 60 * MINUTE, 60 * MINUTE)
    site.stop()
    assert try_start(site, "--stdin", "m", line).returncode == 2
    # An earlier release accepted the value without its quotes.
    journal = site.state / "alerts/journal"
    journal.write_bytes(journal.read_bytes() + (
        f"unprotected\t1\t{NOON}\t-\t{NOON}\trecorder\trule:odd\t"
        'the rule "odd: m:v = error:low" cannot fire\n').encode())
    assert try_start(site, "--stdin", "m", line).returncode == 0


def an_entity_id_of_several_domains_is_refused(site):
    hook, ambiguous = Web(), "*:value{entity_id=door} = 1"
    restart(site, [f"file: {ambiguous}"], *hook.options)
    save(site, "page", ambiguous)
    site.write("a,domain=lock,entity_id=door value=0,jam=0\n"
               "b,domain=binary_sensor,entity_id=door value=0")
    site.wait(20)
    for expression in ambiguous, f"m:v > 1 and {ambiguous}":
        response = ask(site, "rules", name="new", expression=expression)
        assert response.status == 400 and "domain=lock" in response.text, response.text
    for number, selector in enumerate((
            "*:value{entity_id=door,domain=*}", "*:value{entity_id=d*}",
            "a:value{entity_id=door}", "*:jam{entity_id=door}")):
        save(site, f"r{number}", f"{selector} = 7")
    restart(site, [f"file: {ambiguous}"], *hook.options)
    site.write("a,domain=lock,entity_id=door value=1")
    site.wait(20)
    assert sorted(rule_events(hook)) == [("firing", "file"), ("firing", "page")]
    assert hook.kinds().count("unprotected") == len(problems(site)) == 2, site.log
    site.stop()
    done = try_start(site, "--stdin", "m", "--rule", f"new: {ambiguous}")
    assert done.returncode == 2 and "domain=lock" in done.stderr, done.stderr


# ---- continuous queries -----------------------------------------------------


def the_continuous_queries_of_the_guide_fire_and_recover(site):
    guide = (ROOT / "docs/guides/alerting.md").read_text()
    statements, rules = re.search(r"```sql\n(.*?)```\s+```cfg\n(.*?)```", guide,
                                  re.DOTALL).groups()
    hook, config, litres = Web(), site.folder / "qresd.ini", 0
    config.write_text(rules)
    site.start(*hook.options, "--config", config)
    query = urlencode({"q": f"CREATE DATABASE home; {statements}"})
    assert "error" not in site.request("POST", f"/query?{query}").text
    for minute in range(0, 8 * 60, 5):
        is_bad = 60 <= minute < 120
        litres += 100 if is_bad else 1
        lines = (f"room,d=a temp={25 if is_bad else 20},setpoint=20\n"
                 f"room,d=b temp=25,setpoint=24\nair co2={1500 if is_bad else 600}\n"
                 f"water litres={litres}" + "\npump started=1" * is_bad)
        assert site.request("POST", "/write?db=home", lines.encode()).status == 204
        site.wait(5 * MINUTE, MINUTE)
    assert sorted(rule_events(hook)) == [
        (kind, name) for kind in ("firing", "recovered")
        for name in ("burst", "cycling", "overheated", "stuffy")], site.log
    assert "unprotected" not in hook.kinds(), hook.accepted


# ---- many series ------------------------------------------------------------


def a_saved_rule_checks_all_its_series(site):
    restart(site, [f"r{i}: k:f* > 50" for i in range(100)])
    fields = ",".join(f"f{i}=10" for i in range(10))
    site.write("\n".join(f"k,d=d{i} {fields}" for i in range(225)))
    save(site, "warm", "k:f0 > 20")
    site.write("\n".join(f"k,d=d{i} f0=30" for i in range(100)))
    site.wait(3, 1)
    rules = ask(site, "alerts").json()["rules"]
    assert [each["series"] for each in rules[:100]] == [2250] * 100
    assert rules[100]["firing"] == 100 and problems(site) == []


CASES = [
    saved_rules_run_under_any_settings,
    a_recorder_whose_rows_would_go_unchecked_is_refused,
    an_edit_that_still_holds_keeps_the_alert,
    an_edit_keeps_the_start_that_another_limit_would_move,
    a_renamed_rule_still_stands_for_an_alarm,
    an_edit_that_no_longer_holds_ends_the_alert,
    a_new_rule_can_take_a_former_name,
    the_configuration_can_be_edited_too,
    missing_data_stays_one_alert,
    a_past_alert_says_that_its_rule_was_removed,
    a_rule_covers_all_databases_unless_it_names_one,
    a_second_condition_pairs_within_its_database,
    a_rule_can_select_exactly_one_device,
    a_selector_is_refused_as_a_value,
    another_field_is_refused_as_a_value,
    a_selector_that_has_run_as_a_value_is_reported,
    a_rule_that_has_run_without_a_series_is_not_new,
    an_entity_id_of_several_domains_is_refused,
    the_continuous_queries_of_the_guide_fire_and_recover,
    a_saved_rule_checks_all_its_series,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
