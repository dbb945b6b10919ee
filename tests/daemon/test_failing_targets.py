#!/usr/bin/env python3
"""test_failing_targets.py: servers that refuse, redirect or have special demands.

Usage: test_failing_targets.py BUILD [CASE...]. Prints TAP.
"""

import json
import re
import signal
import socketserver
import sys
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from harness import BUILD, NAMES, NOON, run_program
from stepped_recorder import SteppedRecorder
from tap import run, temporary_directory

MINUTE, HOUR = 60, 3600
RULE = "--rule", "low: m:v < 20", "--late-after", "off"
LOGIN = "qres@example.org:s3cret"
GUIDE = Path(__file__).parents[2] / "docs/guides/send-notifications.md"


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.place = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class WebHandler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = self.server.status
        status = status(body) if callable(status) else status
        self.server.requests.append(body)
        if status == 200:
            self.server.accepted.append(body)
        self.send_response(status)
        for header in self.server.headers.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(self.server.reply.encode())

    def do_GET(self):
        self.server.requests.append({"kind": "GET"})
        self.send_response(200 if self.path == "/ping" else 404)
        self.end_headers()
        self.wfile.write(self.server.reply.encode())

    def log_message(self, *_):
        pass


class Web(Server):
    def __init__(self, status=200, **headers):
        super().__init__(WebHandler)
        self.status, self.requests, self.accepted, self.reply = status, [], [], ""
        self.headers = {key.replace("_", "-"): text for key, text in headers.items()}
        self.options = "--webhook", f"http://{self.place}/s3cret"

    def kinds(self):
        return [each["kind"] for each in self.accepted]


class MailHandler(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 mail.test\r\n")
        for line in self.rfile:
            self.server.commands.append(command := line.decode().strip())
            self.wfile.write(self.answer(command).encode() + b"\r\n")

    def answer(self, command):
        for start, reply in self.server.refusals.items():
            if command.startswith(start):
                return reply
        if command.startswith("EHLO"):
            return f"250-mail.test\r\n250 AUTH {self.server.mechanisms}"
        if command.startswith("AUTH"):
            for _ in range(1 + (command == "AUTH LOGIN")):
                self.wfile.write(b"334 PDFAbWFpbC50ZXN0Pg==\r\n")
                self.rfile.readline()
            return "235 2.7.0 Accepted"
        if command == "DATA":
            self.wfile.write(b"354 Continue\r\n")
            self.server.accepted.append(
                b"".join(iter(self.rfile.readline, b".\r\n")).decode())
        return "250 OK"


class Mail(Server):
    """`refusals` maps the start of a command to its reply."""

    def __init__(self, site, recipients, refusals=(), mechanisms="PLAIN"):
        super().__init__(MailHandler)
        self.refusals, self.mechanisms = dict(refusals), mechanisms
        self.commands, self.accepted = [], []
        login = site.folder / "login"
        login.write_text(LOGIN)
        login.chmod(0o600)
        self.options = ("--email", ",".join(f"{x}@example.org" for x in recipients),
                        "--smtp", f"smtp://{self.place}",
                        "--smtp-credentials-file", login)

    def sent(self, start):
        return [each for each in self.commands if each.startswith(start)]

    def readers(self):
        return {text.split("\r\nTo: ")[1].split("@")[0] for text in self.accepted}


class Site(SteppedRecorder):
    def wait(self, duration_s, step_s=10):
        for _ in range(duration_s // step_s):
            self.advance(self.now_s + step_s)

    def report(self, value, devices):
        self.write("\n".join(f"m,d={each} v={value}" for each in devices))

    def targets(self):
        status = self.request("GET", "/api/status").json()
        return status["notifications"]["targets"]


@contextmanager
def make_site():
    with temporary_directory() as folder, Site(BUILD, folder, NOON) as site:
        yield site


# ---- back-off ---------------------------------------------------------------


def recipients_share_the_delay_of_a_refused_login(site):
    mail = Mail(site, "abc", {"AUTH": f"535 5.7.8 {LOGIN} is wrong"})
    site.start(*RULE, *mail.options)
    for device in range(12):
        site.report(1, [device])
        site.wait(5 * MINUTE)
    assert 14 <= len(mail.sent("AUTH")) <= 17, mail.commands
    assert "535 5.7.8" in site.log and "s3cret" not in site.log, site.log
    mail.refusals.clear()
    site.wait(5 * MINUTE)
    assert mail.readers() == set("abc")
    assert not any(each["is_failing"] for each in site.targets())


def waiting_alerts_share_the_delay_of_a_webhook(site):
    hooks = [Web(status) for status in (400, 401, 429, 500)]
    site.start(*RULE, *(word for hook in hooks for word in hook.options))
    site.report(1, range(12))
    site.wait(20 * MINUTE)
    counts = [len(hook.requests) for hook in hooks]
    assert counts[0] <= 12 + 4 + 8 and all(8 <= x <= 14 for x in counts[1:]), counts
    for hook in hooks:
        hook.status = 200
    site.stop()
    site.start(*RULE, *(word for hook in hooks for word in hook.options))
    site.wait(10, 1)
    assert [hook.kinds().count("firing") for hook in hooks] == [12] * 4


def a_new_alert_tests_a_server_that_was_down(site):
    hook = Web(503)
    site.start(*RULE, *hook.options)
    site.report(1, range(5))
    site.wait(6 * MINUTE)
    hook.status = 200
    site.report(1, ["new"])
    site.wait(3, 1)
    assert hook.kinds() == ["firing"] * 6


def the_most_urgent_retry_is_first(site):
    hook = Web(503)
    site.start(*RULE, "--rule", "leak: w:l = 1 priority 5", *hook.options)
    for is_new in False, True:
        hook.status = 503
        site.report(1, range(5 * is_new, 5 * is_new + 5))
        site.wait(3 * MINUTE)
        site.write(f"w,d={is_new} l=1")
        site.wait(3 * MINUTE)
        hook.accepted.clear()
        hook.status = 200
        if is_new:
            site.report(1, ["new"])
            site.wait(3, 1)
        else:
            site.wait(5 * MINUTE)
        rules = [each["rule"] for each in hook.accepted if each["kind"] == "firing"]
        assert rules == ["leak"] + ["low"] * (5 + is_new), rules


def a_refused_urgent_message_holds_up_no_retry(site):
    hook = Web(500)
    site.start(*RULE, "--rule", "leak: w:l = 1 priority 5", *hook.options)
    site.report(1, range(5))
    site.write("w l=1")
    site.wait(MINUTE)
    hook.status = lambda body: 500 if body.get("rule") == "leak" else 200
    site.wait(2 * MINUTE)
    assert hook.kinds() == ["firing"] * 5, hook.kinds()


def a_refusal_holds_up_no_other_message_or_recipient(site):
    mail = Mail(site, ["nobody", "b"], {"RCPT TO:<nobody": "550 5.1.1 Unknown"})
    hooks = [Web(lambda body, x=x: x if "bad" in body["series"] else 200)
             for x in (400, 500)]
    site.start(*RULE, *mail.options, *hooks[0].options, *hooks[1].options)
    site.report(1, ["bad1", "bad2"])
    site.wait(4 * MINUTE)
    for count in 1, 2, 3:
        site.report(1, [count])
        site.wait(2, 1)
        assert [hook.kinds() for hook in hooks] == [["firing"] * count] * 2
    assert mail.readers() == {"b"}
    assert [each["is_failing"] for each in site.targets()[:2]] == [True, False]


# ---- reports through the other targets --------------------------------------

REPORT = ["unprotected", "protected"]


def reports(hook):
    return [(each["kind"], each["series"]) for each in hook.accepted
            if each["series"].startswith("target:")]


def restart(site, *options, crash=False):
    site.kill() if crash else site.stop()
    site.start(*RULE, *options)
    site.wait(3, 1)


def a_failing_target_is_reported_once_across_restarts(site):
    bad, good = Web(401), Web()
    options = *bad.options, *good.options
    site.start(*RULE, *options)
    site.report(1, "a")
    site.wait(4 * MINUTE)
    restart(site, *options, crash=True)
    assert not reports(good)
    site.wait(3 * MINUTE)
    assert reports(good) == [("unprotected", "target:webhook")]
    text = good.accepted[-1]["text"]
    assert "HTTP 401" in text and "s3cret" not in text, text
    for crash in False, True:
        restart(site, *options, crash=crash)
        site.wait(7 * MINUTE, 30)
    bad.status = 200
    restart(site, *options)
    assert reports(good) == [(kind, "target:webhook") for kind in REPORT]
    assert {each["kind"] for each in bad.requests} <= {"firing", "interrupted"}


def a_report_follows_its_target_through_edits(site):
    first, second, good = Web(500), Web(500), Web()
    site.start(*RULE, *first.options, *second.options)
    site.report(1, "a")
    site.wait(7 * MINUTE)
    restart(site, *first.options, *second.options, *good.options)
    assert len(reports(good)) == 2
    restart(site, *second.options, *good.options)
    assert good.accepted[-1]["title"] == "A failing target was removed"
    second.status = 200
    site.wait(6 * MINUTE, 30)
    assert reports(good)[2:] == [("protected", "target:webhook"),
                                 ("protected", "target:webhook-2")]
    assert not reports(second)


def a_failing_program_gets_no_reminder_of_itself(site):
    good = Web()
    site.start(*RULE, "--exec", "sh -c 'echo $1 >>kinds; [ -e up ]' sh", *good.options,
               "--notify-repeat", "5m")
    site.report(1, "a")
    site.wait(13 * MINUTE, 30)
    (site.folder / "up").touch()
    site.wait(6 * MINUTE, 30)
    kinds = [kind for kind, _ in reports(good)]
    assert kinds[:2] == ["unprotected"] * 2 and kinds[-1] == "protected", kinds
    assert set((site.folder / "kinds").read_text().split()) == {"firing"}


def a_quota_is_one_report(site):
    limited, good = Web(429, Retry_After="600"), Web()
    site.start(*RULE, *limited.options, *good.options)
    site.report(1, "abcde")
    for quota in 0, 1, 2:
        limited.status = lambda _, x=quota: 200 if len(limited.accepted) < x else 429
        site.wait(10 * MINUTE, 30)
    assert good.kinds()[5:] == REPORT[:1]
    limited.status = 200
    site.wait(11 * MINUTE, 30)
    assert good.kinds()[5:] == REPORT and limited.kinds() == ["firing"] * 5


def a_common_outage_leaves_no_stale_reports(site):
    hooks = Web(503), Web(503), Web(503)
    site.start(*RULE, *(word for hook in hooks for word in hook.options))
    site.report(1, "a")
    site.wait(12 * MINUTE)
    hooks[0].status = hooks[1].status = 200
    site.wait(10 * MINUTE)
    hooks[2].status = 200
    site.wait(6 * MINUTE)
    assert [hook.kinds() for hook in hooks] == [["firing", *REPORT]] * 2 + [["firing"]]
    assert {series for _, series in reports(hooks[0])} == {"target:webhook-3"}
    assert not site.request("GET", "/api/status").json()["unprotected"]


def recipients_share_the_report_of_a_refused_login(site):
    mail, good = Mail(site, "abc", {"AUTH": "454 4.7.0 Too many attempts"}), Web()
    site.start(*RULE, *mail.options, *good.options)
    site.report(1, "a")
    site.wait(7 * MINUTE)
    assert "454 4.7.0" in good.accepted[-1]["message"]
    mail.refusals.clear()
    site.wait(12 * MINUTE)
    assert reports(good) == [(kind, "target:email") for kind in REPORT]
    assert len(mail.accepted) == 3


# ---- mail servers and redirects ---------------------------------------------


def check(status, wanted, *options):
    done = run_program("qresd", "--check-notifications", *options)
    text = done.stdout + done.stderr
    assert done.returncode == status and wanted in text, (options, done)
    assert "s3cret" not in text, text


def a_login_uses_the_password(site):
    for offered, used in (("PLAIN GSSAPI", "PLAIN"), ("GSSAPI NTLM LOGIN", "LOGIN"),
                          ("CRAM-MD5", "CRAM-MD5"), ("LOGIN", "LOGIN")):
        mail = Mail(site, "a", mechanisms=offered)
        check(0, "delivered", *mail.options)
        assert mail.sent("AUTH") == [f"AUTH {used}"], mail.commands
    mail = Mail(site, "a", {"AUTH": "535 no"}, "GSSAPI NTLM LOGIN")
    check(3, "with status 535;", *mail.options)
    assert len(mail.sent("AUTH")) == 1
    mail = Mail(site, "a", {"AUTH NTLM": "535 no"}, "GSSAPI NTLM")
    check(3, "login", *mail.options)
    assert mail.sent("AUTH") in (["AUTH NTLM"], [])  # libcurl may lack NTLM
    check(3, "no login with a password", *Mail(site, "a", (), "XOAUTH2").options)
    mail = Mail(site, "a", {"AUTH NTLM": "504 5.7.4 Unknown"}, "NTLM LOGIN")
    (site.folder / "login").write_text("qres:s3cret")
    check(0, "delivered", *mail.options)


def the_greeting_has_a_qualified_name(site):
    mail = Mail(site, "a")
    check(0, "delivered", *mail.options)
    assert "." in mail.sent("EHLO")[0], mail.commands
    mail.refusals["RCPT"] = "450 4.7.1 Helo command rejected: Host not found"
    check(3, "set smtp-hello-name", *mail.options, "--smtp-hello-name", "pi.test")
    assert mail.sent("EHLO")[1] == "EHLO pi.test"
    check(2, "expected a host name", *mail.options, "--smtp-hello-name", "a\r\nQUIT")


def a_redirect_ends_the_repetition_with_a_warning(site):
    good = Web()
    hooks = [Web(status, Location=good.options[1]) for status in (302, 303, 307, 302)]
    site.start(*RULE, *good.options, *(word for x in hooks for word in x.options),
               "--webhook-accept-redirect", "yes")
    for value in 1, 50:
        site.report(value, "a")
        site.wait(10, 1)
    assert sorted(series for _, series in reports(good)) == [
        "target:webhook-2", "target:webhook-3"]
    site.wait(12 * MINUTE, 30)
    for hook in hooks[0], hooks[1], hooks[3]:
        assert [each["kind"] for each in hook.requests
                if each["stream"] == "m"] == ["firing", "recovered"]
    assert reports(good)[2:] == [("unprotected", "target:webhook-4")]
    assert len(good.requests) == 2 + 3  # no redirect was followed


def a_redirect_ends_all_parts_of_a_shared_message(site):
    hook = Web(303)
    site.start(*RULE, *hook.options, "--webhook-group", "yes")
    site.report(1, "abcde")
    site.wait(10 * MINUTE, 30)
    assert sum(len(each["alerts"]) for each in hook.requests) == 5
    assert [(x["queued"], x["is_failing"]) for x in site.targets()] == [(0, True)]


def the_check_explains_a_redirect(site):
    hook = Web(302, Location="/login?s3cret")
    accept = "--webhook-accept-redirect", "yes"
    check(3, "if messages arrive, set webhook-accept-redirect", *hook.options)
    check(3, "login page", "--ntfy", hook.options[1])
    check(0, "delivered", *hook.options, *accept)
    hook.headers["Location"] = "https://127.0.0.1/s3cret"
    check(3, "change the URL to https://", *hook.options, *accept)
    hook.status = 308
    check(3, "nothing was delivered", *hook.options, *accept)
    assert len(hook.requests) == 5


# ---- replies ----------------------------------------------------------------

CONFIRMATIONS = (
    "",  # Discord, Home Assistant, a Teams workflow
    "ok",  # Slack's webhooks, Mattermost
    "1",  # a Teams connector
    "OK",  # Healthchecks
    '{"ok":true,"result":{"ok":false,"text":"<html>"}}',  # Telegram, Uptime Kuma
    '{"id":25,"message":"{\\"ok\\":false}","extras":{"ok":false}}',  # Gotify, ntfy
    "<?xml version='1.0'?>\n<TwilioResponse><Body>a</Body></TwilioResponse>",
    '{"success":true,"data":{"success":false}}',
    '{"errcode":0,"errmsg":"ok","code":200,"status":"sent"}',  # WeCom, DingTalk
    "<PublishResponse/>")
REFUSALS = (
    '{"ok":false,"error":"not_in_channel s3cret"}',
    '\ufeff {\n "error": {"ok": true},\n "ok" : false,\n "log": "' + 5000 * "x" + '"}',
    '{"message":{"text":"' + 200000 * "x" + '"},"ok":false}',
    '{"success":false,"quotaRemaining":0,"error":"Out of quota"}',  # Textbelt
    '{"status":"error"}',
    '{"errcode":93000,"errmsg":"invalid webhook url"}',
    "OK (not found)",
    "Webhook message delivery failed with error: Microsoft Teams endpoint returned")
PAGES = (
    "<!DOCTYPE html>\n<html><form>s3cret", "\ufeff\r\n\t<HTML lang=en>", "<form\n>",
    '<?xml version="1.0"?><!-- <a1> --><html xmlns="x">', "<!--" + 5000 * "x",
    "<!doctype html><nav>")


def all_targets_judge_the_body_of_a_reply(site):
    hook = Web(Content_Type="text/html")
    targets = (*hook.options, "--ntfy", f"http://{hook.place}/topic",
               "--heartbeat", f"http://{hook.place}/ping")
    for replies, status, text in ((CONFIRMATIONS, 0, "delivered"),
                                  (REFUSALS, 3, "refusal"), (PAGES, 3, "web page")):
        for hook.reply in replies:
            done = run_program("qresd", "--check-notifications", *targets)
            said = done.stdout + done.stderr
            found = done.returncode, said.count(text)
            assert found == (status, 3), (hook.reply, said)
            assert "s3cret" not in said, said
    check(0, "delivered", *hook.options, "--webhook-accept-redirect", "yes")
    hook.reply = REFUSALS[0]
    check(3, "refusal", *hook.options, "--webhook-accept-redirect", "yes")


def a_refusal_is_repeated_and_a_page_is_reported(site):
    good, refusing, page = Web(), Web(), Web()
    refusing.reply, page.reply = REFUSALS[0], PAGES[0]
    site.start(*RULE, *good.options, *refusing.options, *page.options)
    site.report(1, "a")
    site.wait(7 * MINUTE, 30)
    assert [x["is_failing"] for x in site.targets()] == [False, True, True]
    assert [series for _, series in reports(good)] == [
        "target:webhook-3", "target:webhook-2"]
    assert page.kinds().count("firing") == 1 < refusing.kinds().count("firing")
    refusing.reply = '{"ok":true}'
    site.wait(6 * MINUTE, 30)
    assert [(x["queued"], x["is_failing"]) for x in site.targets()][1] == (0, False)


# ---- templates --------------------------------------------------------------


def use_template(site, text, name="template"):
    (site.folder / name).write_bytes(text.encode(errors="surrogateescape"))
    return "--webhook-template-file", site.folder / name


def templates_keep_device_text_as_text(site):
    plain, teams, chat, own = Web(), Web(), Web(), Web()
    section = GUIDE.read_text().split("### Send your own JSON")[1]
    card, simple = re.findall(r"```json\n(.*?)```", section, re.DOTALL)[:2]
    check(0, "delivered", *plain.options)
    keys = [*plain.accepted.pop(), "rule", "link"]
    every = ",\r\n".join(f'"{x}": [{{{{{x}}}}}, "<{{{{ {x} }}}}>"]' for x in keys)
    site.start(*RULE, *plain.options, *teams.options, *use_template(site, card, "a"),
               *chat.options, *use_template(site, simple, "b"),
               *own.options, *use_template(site, "\ufeff{" + every + "}"))
    site.report(1, ['"}\\x{{kind}}<users/all>@all[a](b)é'])
    site.wait(2, 1)
    (standard,), (filled,) = plain.accepted, own.accepted
    assert '"}' in standard["title"] and "{{kind}}<users" in standard["title"]
    for key in keys:
        value = standard.get(key)
        text = "" if value is None else value
        text = text if isinstance(text, str) else json.dumps(text)
        assert filled[key] == [value, f"<{text}>"], (key, filled)
    assert chat.accepted == [{"text": standard["text"]}]
    (attachment,) = teams.accepted[0]["attachments"]
    assert attachment["contentType"] == "application/vnd.microsoft.card.adaptive"
    texts = [block["text"] for block in attachment["content"]["body"]]
    assert "\n".join(texts).strip() == standard["text"], texts


def a_faulty_template_is_refused(site):
    hook = Web()
    for text, wanted in {
        '{"a":\n"{{titel}}"}': "line 2: unknown placeholder {{titel}}",
        '{"a": "{{text}"}': "unknown placeholder", '{"a": 1,}': "expected a key",
        '{"a": "s3cret\n"}': "closing quote", '{"a": "\udcfc"}': "UTF-8",
        r'["\{{text}}"]': "valid escape", r'["\u00{{repeat}}"]': "valid escape",
        "[1{{repeat}}]": "a comma", "{ {{text}}: 1}": "a key", "[01]": "a value",
        "": "a value", "{} {}": "the end", "[" * 99: "levels", " " * 9000: "8192",
        json.dumps("{{text}}" * 900): "too large",
    }.items():
        status = 3 if wanted == "too large" else 2
        check(status, wanted, *hook.options, *use_template(site, text))
    check(2, "No such file", *hook.options,
          "--webhook-template-file", site.folder / "absent")
    assert not hook.requests
    site.start(*RULE, *hook.options, *use_template(site, '{"is": {{kind}}}'))
    use_template(site, "{")
    site.process.send_signal(signal.SIGHUP)
    site.wait_for_log("invalid JSON")
    site.report(1, "a")
    site.wait(2, 1)
    assert {"is": "firing"} in hook.accepted


CASES = [
    recipients_share_the_delay_of_a_refused_login,
    waiting_alerts_share_the_delay_of_a_webhook,
    a_new_alert_tests_a_server_that_was_down,
    the_most_urgent_retry_is_first,
    a_refused_urgent_message_holds_up_no_retry,
    a_refusal_holds_up_no_other_message_or_recipient,
    a_failing_target_is_reported_once_across_restarts,
    a_report_follows_its_target_through_edits,
    a_failing_program_gets_no_reminder_of_itself,
    a_quota_is_one_report,
    a_common_outage_leaves_no_stale_reports,
    recipients_share_the_report_of_a_refused_login,
    a_login_uses_the_password,
    the_greeting_has_a_qualified_name,
    a_redirect_ends_the_repetition_with_a_warning,
    a_redirect_ends_all_parts_of_a_shared_message,
    the_check_explains_a_redirect,
    all_targets_judge_the_body_of_a_reply,
    a_refusal_is_repeated_and_a_page_is_reported,
    templates_keep_device_text_as_text,
    a_faulty_template_is_refused,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
