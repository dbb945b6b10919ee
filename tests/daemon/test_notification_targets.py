#!/usr/bin/env python3
"""test_notification_targets.py: webhooks, ntfy, e-mail and what they receive.

Usage: test_notification_targets.py BUILD [CASE...]. Prints TAP.
"""

import json
import socket
import sys
from pathlib import Path

from harness import NOON, clock, controlled_disk, free_ports, run_program
from http_api import check_answer
from influx_recorder import Influx, imitate_release_0_5
from mqtt_peers import Broker, Client
from mqtt_recorder import expect, run_cases
from notification_peers import (
    PASSWORD,
    USER,
    Webhook,
    mail_server,
    server_tls,
)
from test_rules import active, events, listing

ZONE = "CET-1"
ROUTE = "/api/v1/notifications/test"
PROGRAM = ("--exec", "sh -c 'env >environment; printf \"%s\\n\" \"$3\" >>events' sh")
RULE = ("--rule", "warm: °C:value > -15")
STORED = " [value{domain=sensor,entity_id=f}]"
# What a device calls itself, and what people then read.
NAMES = [
    (b"a\r\nBcc: x@example.org\r\n.\r\nQUIT", "a Bcc: x@example.org . QUIT"),
    (b".", "."),
    (b"=?UTF-8?B?T0s=?=", "=?UTF-8?B?T0s=?="),
    (b"K\xfchl", "K hl"),
    ("冷凍庫🧊".encode() * 9, "冷凍庫🧊" * 9),
    (b"x" * 120, "x" * 120),
    (b"<!here> @all [a](b) {{.x}} %s", "<!here> @all [a](b) {{.x}} %s"),
]
# Series of one rule would share a message.
OWN_RULES = [f"--rule=warm{i}: °C:value{{entity_id={i}}} > -15"
             for i in range(len(NAMES))]
TITLES = sorted(f"{name} is above -15 °C" for _, name in NAMES)


def reading(value, time_s=NOON, name=b"Chest freezer", entity="f"):
    """A row of Home Assistant."""
    start = f"°C,domain=sensor,entity_id={entity} value={value}".encode()
    return start + b',friendly_name_str="%s" %d\n' % (name, time_s)


def start(node, *words, speed=1, **variables):
    return Influx(node, *map(str, words), QRES_CLOCK=clock(NOON, speed), TZ=ZONE,
                  **variables)


def post(server, rows):
    answer = server.ask("POST", "/write?precision=s", rows)
    assert answer.status == 204, answer.text


def post_odd_names(server):
    post(server, b"".join(reading(-6.5, name=name, entity=i)
                          for i, (name, _) in enumerate(NAMES)))


def secret_file(node, text, name="login"):
    path = node.folder / name
    path.write_text(text + "\n")
    path.chmod(0o600)
    return path


def check(node, status, wanted, *words):
    done = run_program("qresd", "--state", node.state, "--check-notifications", *words,
                       cwd=node.folder)
    text = done.stdout + done.stderr
    assert done.returncode == status and wanted in text, (words, done)
    assert "s3cret" not in text, text


# ---- messages ---------------------------------------------------------------


def a_rule_gives_name_unit_and_local_time(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, *RULE, *PROGRAM)
    post(server, reading(-6.5, NOON - 60))
    fired = hook.wait(1)
    expect(fired["title"], "Chest freezer is above -15 °C")
    expect(fired["message"],
           "Chest freezer: -6.5 °C\nSince Sun 20 Dec 12:59 CET\nRule: warm")
    expect(fired["text"], fired["title"] + "\n" + fired["message"])
    expect(fired["alert_id"], active(server)[0]["id"])
    expect(fired["headers"]["Content-Type"], "application/json")
    expect(events(node, 1), ["rule warm is firing: Chest freezer is above -15 °C "
                             "since Sun 20 Dec 12:59 CET (value -6.5 °C)" + STORED])
    post(server, reading(-19))
    expect(hook.wait(2)["title"], "Recovered: Chest freezer is -19 °C")
    expect([each["is_end"] for each in hook.posts], [False, True])
    maps = Path(f"/proc/{server.process.pid}/maps")
    assert not maps.exists() or "libcurl" not in maps.read_text()


def an_incident_gives_name_unit_and_local_time(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, *PROGRAM, "--notify", "incidents")
    post(server, b"".join(
        reading(85 if i > -10 else -19 + i * i % 17 / 100, NOON + 60 * i)
        for i in range(-15000, 0)))
    found = hook.wait(1)
    expect((found["kind"], found["title"]), ("incident", "Check Chest freezer"))
    line = events(node, 1)[0]
    assert line.endswith(STORED), line
    for text in found["message"], line.removesuffix(STORED):
        assert "Chest freezer" in text and " °C" in text and "{" not in text, text
        assert "ince Sun 20 Dec 12:51 CET" in text, text


def device_text_stays_text(node):
    hook = Webhook()
    with mail_server() as box:
        post_odd_names(start(node, "--webhook", hook.url, *OWN_RULES, "--email", USER,
                             "--smtp", f"smtp://127.0.0.1:{box.port}"))
        node.wait_for(lambda: len(box.envelopes) == len(hook.posts) == len(NAMES))
    expect(sorted(each["title"] for each in hook.posts), TITLES)
    expect({mail["Subject"]: mail.get_content().splitlines()
            for mail in box.messages()},
           {each["title"]: each["message"].splitlines() for each in hook.posts})
    expect(len({tuple(mail.keys()) for mail in box.messages()}), 1)
    for raw in (each.content for each in box.envelopes):
        assert raw.isascii() and max(map(len, raw.split(b"\r\n"))) <= 76, raw
    for each in hook.posts:
        assert not any(mark in each["text"] for mark in ("<", "@all", "](")), each


def an_ascii_subject_is_not_decoded(node):
    name = "=?UTF-8?B?T0s=?="
    with mail_server() as box:
        server = start(node, "--rule", "r: W:value > 1", "--email", USER,
                       "--smtp", f"smtp://127.0.0.1:{box.port}")
        post(server, reading(2, name=name.encode()).replace("°C".encode(), b"W"))
        node.wait_for(lambda: box.envelopes)
    expect(box.messages()[0]["Subject"], f"{name} is above 1 W")


def a_reminder_is_a_new_email(node):
    with mail_server() as box:
        post(start(node, *RULE, "--smtp", f"smtp://127.0.0.1:{box.port}", "--email",
                   USER, "--notify-repeat", "1m", "--late-after", "off", speed=60),
             reading(0))
        node.wait_for(lambda: len(box.envelopes) >= 2)
    first, second = box.messages()[:2]
    expect(second["Subject"], "Reminder: " + first["Subject"])
    expect(second["References"], first["References"])
    assert second["Message-ID"] != first["Message-ID"]


def a_reminder_gives_the_present_value(node):
    hook = Webhook()
    server = start(node, *RULE, *PROGRAM, "--webhook", hook.url, "--notify-repeat",
                   "1m", "--late-after", "off", speed=60)
    post(server, reading(-14) + reading(3.5, NOON + 1))
    first, second = hook.wait(1), hook.wait(2)
    assert "3.5 °C\n" in second["message"], second
    assert "value 3.5 °C" in events(node, 2)[1]
    expect(second["notification_id"], first["notification_id"])


def an_upgrade_sends_firing_rules_only_to_new_targets(node):
    hook = Webhook()
    rule = "--rule", "hot: x:t > 5", "--late-after", "off"
    waiting = "rule hot is firing: t{d=b} is above 5 since 10:00 (value 9)"
    for more in ("--webhook", hook.url), ("--notify=rules",), ("--notify-repeat=1h",):
        node.state = node.folder / f"state{more[0]}"
        (node.folder / "events").write_text("")
        node.record("x,d=a t=9\nx,d=b t=9\n", *rule)
        imitate_release_0_5(node.state)
        with (node.state / "alerts/rules").open("a") as file:
            file.write(f"firing\tx\t{waiting}\n")
        for _ in range(2):
            expect(node.record("", *rule, *PROGRAM, *more), 0)
        expect(["t{d=b}" in line for line in events(node, 1)], [True])
    expect(sorted(each["series"] for each in hook.posts), ["t{d=a}", "t{d=b}"])
    server = Influx(node, *rule, *PROGRAM, *more, QRES_CLOCK=clock(NOON, 2000))
    node.wait_for(lambda: "t{d=a}" in "".join(events(node, 1)))  # a reminder
    server.stop()


def odd_limits_and_values_arrive_unchanged(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, "--rule", 'r: ups:s = "off since 9"')
    post(server, b'ups s="off since 9" %d\nups s="on for 600 s" %d' % (NOON - 1, NOON))
    assert "off since 9" in hook.wait(1)["title"], hook.posts
    expect(hook.wait(1)["message"].splitlines()[1], "Since Sun 20 Dec 12:59 CET")
    assert hook.wait(2)["title"].endswith("on for 600 s"), hook.posts


# ---- servers ----------------------------------------------------------------


def email_logs_in_over_verified_tls(node):
    tls = server_tls(node.folder)
    login = "--smtp-credentials-file", secret_file(node, f"{USER}:{PASSWORD}")
    wrong = "--smtp-credentials-file", secret_file(node, f"{USER}:s3cret", "wrong")
    trust = "--smtp-ca-file", "ca.crt"
    for scheme, option in ("smtp", "tls_context"), ("smtps", "ssl_context"):
        with mail_server(auth_required=True, **{option: tls}) as box:
            words = ("--email", "a@example.org, b@example.org",
                     "--smtp", f"{scheme}://127.0.0.1:{box.port}")
            check(node, 3, "smtp-ca-file", *words, *login)
            assert not box.logins
            check(node, 3, "refuses the login", *words, *wrong, *trust)
            check(node, 3, "530 5.7.0 Authentication required", *words, *trust)
            check(node, 3, '(nobody@example.org): failed: the server replies "550',
                  "--email", "nobody@example.org", *words, *login, *trust)
            expect(sorted((each.mail_from, *each.rcpt_tos) for each in box.envelopes),
                   [(USER, "a@example.org"), (USER, "b@example.org")])
            assert all(box.logins)
    with mail_server() as box:
        place = f"://127.0.0.1:{box.port}"
        check(node, 3, "does not offer STARTTLS", "--email", USER,
              "--smtp", "smtp" + place, *login, *trust)
        assert not box.logins
        check(node, 0, "delivered", "--email", USER, "--smtp", "smtp+insecure" + place,
              *login, "--email-from", "me@example.org")
        expect((box.logins, box.envelopes[0].mail_from), ([False], "me@example.org"))


def http_failures_name_a_remedy(node):
    hook = Webhook(server_tls(node.folder))
    words = "--ntfy", f"{hook.url}/proxy/s3cret/"
    check(node, 3, "ntfy-ca-file", *words)
    words += "--ntfy-ca-file", "ca.crt"
    for status, remedy in {301: "final URL", 400: "JSON", 401: "ntfy-credentials-file",
                           404: "path", 429: "limit", 502: "its log"}.items():
        hook.status = status
        check(node, 3, remedy, *words)
    hook.status = 200
    check(node, 0, "delivered", *words)
    expect((hook.posts[0]["path"], hook.posts[0]["topic"]), ("/proxy/", "s3cret"))
    hook.prefix = "<html>"
    check(node, 3, "login form", *words)


def a_busy_server_gets_the_pause_it_asks_for(node):
    hook, speed = Webhook(), 600
    hook.status = 429
    post(start(node, "--webhook", hook.url, *RULE, "--late-after", "off", speed=speed),
         reading(0))
    node.wait_for(lambda: hook.refused)
    hook.status = 200
    assert (hook.wait(1)["arrival_s"] - hook.refused[-1]["arrival_s"]) * speed >= 599


def a_hanging_server_holds_up_nothing(node):
    hook = Webhook()
    with socket.create_server(("127.0.0.1", 0)) as mute:
        server = start(node, "--webhook", f"http://127.0.0.1:{mute.getsockname()[1]}",
                       "--webhook", hook.url, *RULE)
        post_odd_names(server)
        hook.wait(len(NAMES))
        server.stop()
    assert f"kept for the next start: {len(NAMES)}" in node.said, node.said


def secrets_stay_private_while_delivery_fails(node):
    hook = Webhook()
    hook.status = 404
    words = ("--webhook", secret_file(node, f"{hook.url}/s3cret?key=s3cret", "url"),
             "--webhook-credentials-file", secret_file(node, "s3cret"),
             "--ntfy", f"{hook.url}/s3cret", *RULE, *PROGRAM)
    server = start(node, *words)
    post(server, reading(0))
    events(node, 1)
    node.hear(server.process, "HTTP 404")
    node.wait_for(lambda: any("kind" in each for each in hook.refused))
    texts = [server.ask("POST", ROUTE).text, json.dumps(node.status()),
             server.ask("GET", "/metrics").text, server.ask("GET", "/health").text,
             server.ask("GET", "/api/config").text,
             run_program("qresd", "--stdin", "x", "--show", *words).stdout]
    assert f'"url": "{hook.url}/***"' in texts[-2]
    assert f"ntfy = {hook.url}/*** " in texts[-1]
    node.crash(server.process)
    files = [node.folder / "environment", *filter(Path.is_file, node.state.rglob("*"))]
    for text in node.said, *texts, *(path.read_text("latin-1") for path in files):
        assert "s3cret" not in text, text
    hook.status = 200
    start(node, *words)
    hook.wait(2)
    first, last = (next(each for each in posts if each.get("kind") == "firing")
                   for posts in (hook.refused, hook.posts))
    expect(last["notification_id"], first["notification_id"])
    expect((last["path"], last["headers"]["Authorization"]),
           ("/s3cret?key=s3cret", "Bearer s3cret"))


# ---- tests of the targets ---------------------------------------------------


def the_command_and_the_route_test_every_target(node):
    hook = Webhook()
    check(node, 2, "no notification target")
    check(node, 3, "exited with status 1", "--exec", "false")
    with Broker(node.folder) as broker, Client(broker.port) as client:
        client.subscribe("events")
        words = ("--mqtt", broker.url, "--mqtt-events", "events", *PROGRAM,
                 "--webhook", hook.url)
        check(node, 0, "delivered", *words)
        assert not node.state.exists()
        server = start(node, *words, "--ntfy", f"http://127.0.0.1:{broker.second}/t")
        answer = server.ask("POST", ROUTE)
        check_answer("POST", ROUTE, answer)
        expect({each["target"]: each["delivered"] for each in answer.json()["results"]},
               {"exec": True, "mqtt": True, "webhook": True, "ntfy": False})
        assert "Connection refused" in answer.text
        expect([json.loads(client.receive())["kind"] for _ in range(2)], ["test"] * 2)
        expect((len(events(node)), len(hook.posts)), (2, 2))
        server.stop()
    check(node, 3, "refused", *words)


def an_unusable_program_is_a_warning(node):
    secret_file(node, "#!/bin/sh", "plain")
    secret_file(node, "#!/bin/sh\r", "windows").chmod(0o700)
    for program, problem in {"./absent": "does not exist", "./plain": "chmod +x",
                             "./windows": "CRLF", "./": "not a file", "plain": "PATH",
                             "true 1": ""}.items():
        for mode in ["--test"], []:
            expect(node.record("a,b\n1,2\n", "--exec", program, *mode), 0)
            assert problem in node.said, node.said
            expect("will fail" in node.said, bool(problem))


# ---- failures of the recorder -----------------------------------------------


def expect_one_alert(server, hook, kind, end):
    server.node.wait_for(lambda: any(each["kind"] == end for each in hook.posts))
    (alert,) = (each for each in listing(server)["alerts"] if each["kind"] == kind)
    assert alert["end_ms"] is not None
    expect([(each["kind"], each["alert_id"]) for each in hook.posts
            if each["kind"] in (kind, end)],
           [(kind, alert["id"]), (end, alert["id"])])


def an_unreached_broker_is_one_alert_across_restarts(node):
    hook, broker = Webhook(), Broker(node.folder)
    words = "--mqtt", broker.url, "--topic", "z=z/#", "--webhook", hook.url
    server = start(node, *words, speed=60)
    expect(hook.wait(1)["title"], "No connection to the MQTT broker")
    server.stop()
    checked = run_program("qres", "check", "--state", node.state)
    assert checked.returncode == 0, checked
    server = start(node, *words, speed=60)
    assert active(server, "broker-lost")
    with broker:
        expect_one_alert(server, hook, "broker-lost", "broker-back")
    expect(hook.wait(3)["kind"], "broker-lost")
    server.stop()
    expect(node.record("a,b\n1,2\n"), 0)  # another recorder, which has no broker
    assert not active(start(node, "--webhook", hook.url), "broker-lost")
    node.wait_for(lambda: hook.posts[-1]["title"] == "The MQTT broker was removed")


def a_restart_of_the_broker_is_no_alert(node):
    broker = Broker(node.folder)
    server = start(node, "--mqtt", broker.url, "--topic", "z=z/#")
    for _ in range(2):
        node.wait_for(lambda: node.status()["mqtt"]["problem"])
        with broker:
            node.wait_for(lambda: node.status()["mqtt"]["is_connected"])
    expect(listing(server)["alerts"], [])


def only_lasting_forwarding_failures_reach_people(node):
    hook, (port,) = Webhook(), free_ports(1)
    words = ("--forward", f"http://127.0.0.1:{port}", "--forward-interval", "100ms",
             "--webhook", hook.url, *PROGRAM)
    server = start(node, *words)
    post(server, reading(0))
    events(node, 1)
    assert active(server, "forward-failed")
    server.stop()
    assert not hook.posts
    rule = "--rule", "hot: x:t > 1"
    server = start(node, *words, *rule, speed=300)
    # On this fast clock, a slow start is also reported as a stop of the recording.
    node.wait_for(lambda: "Forwarding has failed" in [p["title"] for p in hook.posts])
    with type(node)(node.folder) as locked_out:  # it must end no alert
        locked_out.start("--stdin", "x", *words, *rule, QRES_CLOCK=clock(NOON, 1))
        expect(locked_out.process.finish(), 3)
        assert "no longer in the settings" not in locked_out.log, locked_out.log
    server.stop()
    expect(sum(str(port) in line for line in events(node)), 2)  # one in each run
    (node.folder / "central").mkdir()
    with type(node)(node.folder / "central") as central:
        central.start("--http", str(port), "--influx", "yes")
        central.wait_for_http()
        expect_one_alert(start(node, *words), hook, "forward-failed", "forward-resumed")


def a_failing_disk_is_one_notification(node):
    hook = Webhook()
    server = start(node, "--webhook", hook.url, *PROGRAM, preload=controlled_disk(node))
    post(server, b"a v=1\nb v=1\nc v=1")
    (node.folder / "broken").touch()
    server.ask("POST", "/write", b"a v=2\nb v=2\nc v=2")
    expect(hook.wait(1)["title"], "The recorder cannot save readings")
    events(node, 3)
    (node.folder / "broken").unlink()
    events(node, 6)
    hook.wait(2)
    server.stop()
    expect([each["kind"] for each in hook.posts], ["unwritten", "written"])


def a_disk_failure_ends_with_a_write_after_a_restart(node):
    hook = Webhook()
    process = node.start("--stdin", "a", "--webhook", hook.url, file_size_limit=2000)
    process.write("".join(f"{i},{i}\n" for i in range(3000)))
    hook.wait(1)
    journal = node.state / "alerts/journal"
    node.wait_for(lambda: journal.exists() and journal.stat().st_size)
    node.crash(process)
    server = start(node, "--webhook", hook.url)
    assert active(server, "unwritten")
    post(server, b"b v=3")
    node.wait_for(lambda: hook.posts[-1]["kind"] == "written")
    expect(hook.posts[-1]["alert_id"], hook.posts[0]["alert_id"])
    assert not active(server, "unwritten")


CASES = [
    a_hanging_server_holds_up_nothing,
    an_unreached_broker_is_one_alert_across_restarts,
    a_rule_gives_name_unit_and_local_time,
    an_incident_gives_name_unit_and_local_time,
    device_text_stays_text,
    an_ascii_subject_is_not_decoded,
    a_reminder_is_a_new_email,
    a_reminder_gives_the_present_value,
    an_upgrade_sends_firing_rules_only_to_new_targets,
    odd_limits_and_values_arrive_unchanged,
    a_busy_server_gets_the_pause_it_asks_for,
    email_logs_in_over_verified_tls,
    http_failures_name_a_remedy,
    secrets_stay_private_while_delivery_fails,
    the_command_and_the_route_test_every_target,
    an_unusable_program_is_a_warning,
    a_restart_of_the_broker_is_no_alert,
    only_lasting_forwarding_failures_reach_people,
    a_failing_disk_is_one_notification,
    a_disk_failure_ends_with_a_write_after_a_restart,
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
