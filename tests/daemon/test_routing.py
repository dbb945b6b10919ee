#!/usr/bin/env python3
"""test_routing.py: the targets, priority, site and link of notifications.

Usage: test_routing.py BUILD [CASE...]. Prints TAP.
"""

import email
import email.policy
import socket
import sys

from harness import NAMES, run_program
from tap import run
from test_failing_targets import MINUTE, Mail, Web, make_site

WARM = "warm: m:v > 5"
DASHBOARD = "https://qres.example.org/shop"


def named(**hooks):
    return [word for name, hook in hooks.items()
            for word in (*hook.options, "--webhook-name", name)]


def restart(site, rules, *words):
    if site.started:
        site.stop()
    site.start(*(f"--rule={rule}" for rule in rules), "--late-after", "off", *words)
    site.wait(3, 1)


def report(site, value, device="a"):
    site.report(value, [device])
    site.wait(3, 1)


def mails(server):
    return [email.message_from_string(text, policy=email.policy.strict)
            for text in server.accepted]


def a_technician_gets_only_their_rules(site):
    owner, service, mail = Web(), Web(), Mail(site, "ab")
    program = "sh -c 'echo $1 $QRES_RULE $QRES_RULE_PRIORITY >>events' sh"
    restart(site, [WARM, "low: m:v < 0 priority 2 to service,B@example.org"],
            *named(owner=owner, service=service), *mail.options, "--exec", program,
            "--notify-to", "owner, a@example.org")
    for value in 9, 1, -1, 1:
        report(site, value)
    for hook, rule in (owner, "warm"), (service, "low"):
        assert [each["rule"] for each in hook.accepted] == [rule] * 2
    assert {(each["To"][0], each["Importance"]) for each in mails(mail)} == {
        ("a", None), ("b", "low")}
    assert (site.folder / "events").read_text().splitlines() == [
        "firing warm", "recovered warm", "firing low 2", "recovered low 2"]
    assert [each["name"] for each in site.targets()][1:3] == ["owner", "service"]


def messages_have_priority_site_and_link(site):
    phone, hook, mail = Web(), Web(), Mail(site, "a")
    words = "--ntfy", f"http://{phone.place}/t?priority=2", *hook.options, *mail.options
    restart(site, [WARM + " priority 5"], *words, "--site", "shop-7",
            "--dashboard-url", DASHBOARD)
    report(site, 9)
    # The link needs no http-hosts.
    (alert,) = site.request("GET", "/api/v1/alerts",
                            headers={"Host": "qres.example.org"}).json()["alerts"]
    link = f"{DASHBOARD}/#health?alert={alert['id']}"
    report(site, 1)
    assert [(x["priority"], x["click"]) for x in phone.accepted] == [
        (5, link), (3, link)]
    fired, letter = hook.accepted[0], mails(mail)[0]
    assert (fired["rule_priority"], fired["site"], fired["link"]) == (5, "shop-7", link)
    assert (letter["Importance"], letter["X-Priority"]) == ("high", "1")
    assert letter.get_content().splitlines()[-2:] == ["Recorder: shop-7", link]
    assert fired["text"].endswith(f"\nRecorder: shop-7\n{link}")
    assert phone.accepted[0]["message"].count("Recorder: shop-7") == 1

    restart(site, [WARM], *words)
    site.wait(40 * MINUTE, 10 * MINUTE)
    report(site, 9, "b")
    host = socket.gethostname()
    assert phone.accepted[-1]["message"].endswith(f"\nRecorder: {host}")
    assert host in mails(mail)[-1]["From"] and hook.accepted[-1]["site"] == host
    assert not {"priority", "click", "link"} & {*phone.accepted[-1], *hook.accepted[-1]}


def the_queue_keeps_the_route_of_a_removed_rule(site):
    owner, service = Web(), Web(503)
    words = *named(owner=owner, service=service), "--notify-to", "owner"
    restart(site, [WARM + " priority 5 to service"], *words)
    report(site, 9)
    site.kill()
    site.started.clear()
    service.status = 200
    restart(site, [], *words)
    assert [(x["kind"], x["rule"], x["rule_priority"]) for x in service.accepted] == [
        ("firing", "warm", 5), ("recovered", "warm", 5)]
    assert owner.accepted == []


def an_edit_of_to_leaves_nobody_with_a_stale_alert(site):
    old, new, other = Web(), Web(), Web()
    words = *named(old=old, new=new, other=other), "--notify-repeat", "2m"
    restart(site, [WARM + " to old"], *words)
    report(site, 9)
    for _ in range(2):
        restart(site, [WARM + " to new priority 5"], *words)
    site.wait(140)
    report(site, 1)
    assert old.kinds() == ["firing", "recovered"]
    assert [(x["kind"], x["repeat"], x["rule_priority"]) for x in new.accepted] == [
        ("firing", 0, 5), ("firing", 1, 5), ("recovered", 0, 5)]
    assert other.accepted == []


def only_the_replacement_inherits_a_backlog(site):
    typo, corrected, added = Web(404), Web(), Web()
    rules = [WARM + " to service"]
    restart(site, rules, *named(service=typo))
    for value in 9, 1:
        report(site, value)
    report(site, 9, "b")
    restart(site, rules, *named(added=added, service=corrected))
    assert sorted(corrected.kinds()) == ["firing", "firing", "recovered"]
    assert added.accepted == []


def no_readings_reaches_the_targets_of_every_rule(site):
    hooks = {name: Web() for name in ("service", "owner", "porter")}
    restart(site, ["high: m:v > 3 priority 2 to service", WARM + " priority 5",
                   "door: gate:open > 0 to porter"],
            *named(**hooks), "--notify-to", "owner", "--series", "m:v hold=10m")
    report(site, 1)
    for _ in range(15):
        site.write("gate open=0")
        site.wait(MINUTE, MINUTE)
    report(site, 1)
    for name in "service", "owner":
        assert hooks[name].kinds() == ["missing", "healthy"], (name, site.log)
        assert hooks[name].accepted[0]["rule_priority"] == 5
    assert hooks["porter"].accepted == []


def a_no_data_rule_speaks_only_to_its_targets(site):
    owner, service = Web(), Web()
    for device, to, expected in ("a", "service", ["missing"]), ("b", "all", ["firing"]):
        restart(site, [f"warm: m:v{{d={device}}} > 5",
                       f"gone: m:v{{d={device}}} no data for 5m to {to}"],
                *named(owner=owner, service=service), "--notify-to", "owner",
                "--series", "m:v hold=10m")
        owner.accepted.clear()
        service.accepted.clear()
        site.write(f"m,d={device} v=1")
        site.wait(30 * MINUTE, MINUTE)
        assert (owner.kinds(), service.kinds()) == (expected, ["firing"])


def a_lost_second_series_reaches_its_own_rule(site):
    owner, service = Web(), Web()
    restart(site, ["warm: k:v > 5 and m:flag = 0 to service", "high: m:v > 5"],
            *named(owner=owner, service=service), "--notify-to", "owner",
            "--series", "m hold=10m")
    site.write("m flag=0,v=1\nk v=1")
    site.wait(15 * MINUTE, MINUTE)
    assert owner.kinds() == service.kinds() == ["missing"]


def the_failure_of_the_usual_target_reaches_another(site):
    owner, service = Web(401), Web()
    restart(site, [WARM], *named(owner=owner, service=service), "--notify-to", "owner")
    report(site, 9)
    site.wait(8 * MINUTE, 20)
    assert [each["series"] for each in service.accepted] == ["target:owner"]
    owner.status = 200
    for _ in range(15):
        site.report(9, "a")
        site.wait(MINUTE, MINUTE)
    assert service.kinds() == ["unprotected", "protected"]


def wrong_names_and_addresses_are_refused(site):
    targets = ("--ntfy", "/n", "--ntfy-name", "owner", "--email", "a@b",
               "--smtp", "smtp://localhost")
    known = "the known names are all, owner, a@b, ntfy, email"
    for words, text in (
            ((*targets, "--rule", WARM + " to owner,ownr"), f'"ownr"; {known}'),
            ((*targets, "--notify-to", "webhook"), f'"webhook"; {known}'),
            ((*targets, "--notify-to", ","), known),
            ((*targets, "--notify-to", "*"), known),
            (("--exec", "true", "--rule", WARM + " to exec"), "receive everything"),
            ((*targets, "--webhook", "/w", "--webhook-name", "Owner"), "duplicate"),
            (("--ntfy", "/n", "--ntfy-name", "webhook-2"), "reserved"),
            (("--ntfy", "/n", "--ntfy-name", "a,b"), "letters"),
            (("--dashboard-url", "http://any:s3cret@host/"), "without a login"),
            (("--dashboard-url", "http://host/?token=s3cret"), "without a login"),
            (("--dashboard-url", "host:7380"), "expected http")):
        done = run_program("qresd", "--show", "--stdin", "s", *words)
        assert done.returncode == 2 and text in done.stderr, done
        assert "s3cret" not in done.stderr


CASES = [
    a_technician_gets_only_their_rules,
    messages_have_priority_site_and_link,
    the_queue_keeps_the_route_of_a_removed_rule,
    an_edit_of_to_leaves_nobody_with_a_stale_alert,
    only_the_replacement_inherits_a_backlog,
    no_readings_reaches_the_targets_of_every_rule,
    a_no_data_rule_speaks_only_to_its_targets,
    a_lost_second_series_reaches_its_own_rule,
    the_failure_of_the_usual_target_reaches_another,
    wrong_names_and_addresses_are_refused,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
