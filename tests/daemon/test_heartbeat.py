#!/usr/bin/env python3
"""test_heartbeat.py: the heartbeat for dead-man services, and the daily message.

Usage: test_heartbeat.py BUILD [CASE...]. Prints TAP.
"""

import resource
import signal
import socket
import sys
from http.server import BaseHTTPRequestHandler

from harness import NAMES, NOON, run_program
from mqtt_peers import MOSQUITTO, Broker
from preload_library import named_library
from recorder_fixture import wait_until
from tap import run
from test_failing_targets import HOUR, MINUTE, RULE, Server, Web, make_site

PATH = "/api/push/s3cret?status=up&msg=OK&ping="


class PingHandler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        status, body = self.server.reply
        self.send_response(status)
        self.send_header("Location", "/moved")
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


class DeadMan(Server):
    """Accepts only GET, like Uptime Kuma 1."""

    def __init__(self):
        super().__init__(PingHandler)
        self.reply, self.paths = (200, "OK"), []
        self.options = "--heartbeat", f"http://{self.place}{PATH}"

    def count(self, site, duration_s, step_s=20):
        before = len(self.paths)
        site.wait(duration_s, step_s)
        return len(self.paths) - before


def state(site):
    return site.request("GET", "/api/status").json()["heartbeat"]["state"]


def it_is_regular_and_secret(site):
    service = DeadMan()
    site.start(*service.options, "--heartbeat-interval", "5m")
    site.wait(1, 1)
    assert (service.paths, state(site)) == ([PATH], "ok")
    assert service.count(site, 15 * MINUTE + 20) == 3
    assert service.count(site, HOUR, HOUR) == 1  # none is made up for
    texts = [site.request("GET", path).text
             for path in ("/api/status", "/api/config", "/metrics")]
    site.stop()
    assert service.place in texts[1]
    texts += site.log, run_program("qresd", "--show", *service.options).stdout
    texts += (each.read_bytes().decode("latin-1")
              for each in site.state.rglob("*") if each.is_file())
    assert not any("s3cret" in text for text in texts)


def it_stops_while_rows_cannot_be_written(site):
    service = DeadMan()
    site.start(*service.options, "--acknowledge", "early")
    site.report(1, "a")
    site.wait(10, 1)
    limit = site.process.pid, resource.RLIMIT_FSIZE
    resource.prlimit(*limit, (1, resource.RLIM_INFINITY))
    site.report(2, "a")
    site.wait(10, 1)
    assert (service.count(site, 3 * MINUTE), state(site)) == (0, "withheld")
    resource.prlimit(*limit, (resource.RLIM_INFINITY,) * 2)
    assert (service.count(site, 10, 1), state(site)) == (1, "ok")


def it_stops_while_the_disk_is_full(site):
    service, quota = DeadMan(), site.folder / "quota"
    site.environment = {
        **site.environment, "QUOTA_FILE": str(quota), "QUOTA_ROOT": str(site.state),
        "LD_PRELOAD": f"{site.environment['LD_PRELOAD']} {named_library('disk_quota')}"}
    site.start(*service.options)
    site.wait(10, 1)
    quota.write_bytes(b"1")
    assert (service.count(site, 3 * MINUTE), state(site)) == (0, "withheld")
    quota.unlink()
    assert (service.count(site, 10, 1), state(site)) == (1, "ok")


def it_stops_when_the_broker_is_lost(site):
    def has_state(name):
        site.wait(2, 1)
        return state(site) == name

    service = DeadMan()
    with Broker(site.folder) as broker:
        site.start(*service.options, "--heartbeat-interval", "2s", "--topic", "t=#",
                   "--mqtt", broker.url)
        wait_until(lambda: has_state("ok") and service.paths, lambda: site.log)
        broker.stop()
        wait_until(lambda: has_state("withheld"), lambda: site.log)
        assert service.count(site, 3 * MINUTE) == 0
        broker.start()
        wait_until(lambda: has_state("ok"), lambda: site.log)


def it_stops_in_a_loop_of_crashes(site):
    service = DeadMan()
    for expected in 1, 1, 1, 0, 0:
        site.start(*service.options)
        assert service.count(site, 10, 2) == expected
        site.kill()
    site.start(*service.options)
    assert service.count(site, 140) == 1


def it_resumes_once_a_redirect_is_accepted(site):
    service, hook = DeadMan(), Web(302, Location="/done")
    site.start(*RULE, *service.options, *hook.options)
    site.report(1, "a")
    site.wait(3 * MINUTE, 20)
    assert state(site) == "withheld"
    site.stop()
    site.start(*RULE, *service.options, *hook.options,
               "--webhook-accept-redirect", "yes")
    assert (service.count(site, 4, 1), state(site)) == (1, "ok")
    assert site.request("GET", "/api/status").json()["unprotected"] == []


def it_never_starts_without_the_broker(site):
    service = DeadMan()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        site.start(*service.options, "--topic", "t=#",
                   "--mqtt", f"mqtt://127.0.0.1:{closed.getsockname()[1]}")
        site.wait(3 * MINUTE, 20)
    assert (service.paths, state(site)) == ([], "withheld")


def it_stops_while_nobody_can_be_notified(site):
    service, hook = DeadMan(), Web(503)
    site.start(*RULE, *service.options, *hook.options, "--exec", "true")
    site.report(1, "a")
    site.wait(2 * MINUTE, 20)
    assert (service.count(site, 3 * MINUTE), state(site)) == (0, "withheld")
    hook.status = 200
    site.report(1, "b")
    assert (service.count(site, 4, 1), state(site)) == (1, "ok")


def a_lasting_failure_is_reported(site):
    service, hook = DeadMan(), Web()
    service.reply = 200, "OK (not found)"
    config = site.folder / "qresd.ini"
    config.write_text(f"heartbeat = {service.options[1]}\n")
    site.start("--config", config, *hook.options)
    site.wait(8 * MINUTE, MINUTE)
    assert (hook.kinds(), state(site)) == ([], "failing")
    site.wait(5 * MINUTE, MINUTE)
    assert [each["series"] for each in hook.accepted] == ["heartbeat"]
    assert "s3cret" not in hook.accepted[0]["message"] + site.log
    site.stop()
    service.reply = 200, "OK"
    site.start("--config", config, *hook.options)
    site.wait(3, 1)
    assert hook.kinds() == ["unprotected", "protected"]
    config.write_text(f"heartbeat {service.options[1]}\n")
    site.process.send_signal(signal.SIGHUP)
    site.wait_for_log("stays in effect")
    site.wait(3, 1)
    assert "s3cret" not in hook.accepted[2]["message"] + site.log, site.log
    config.write_text("heartbeat = hc.example/s3cret\n")
    site.process.send_signal(signal.SIGHUP)
    site.wait_for_log("invalid heartbeat setting")
    site.wait(3, 1)
    alerts = site.request("GET", "/api/v1/alerts").text
    assert "://HOST[:PORT]" in alerts and "s3cret" not in alerts, alerts


def the_check_sends_one(site):
    service, url = DeadMan(), site.folder / "url"
    url.write_text(service.options[1] + "\n")
    url.chmod(0o600)
    for service.reply, status, text in (
            ((200, '{"ok":true}'), 0, "/***): delivered"),
            ((200, '{"ok":false,"msg":"s3cret"}'), 3, "copy the URL again"),
            ((200, "<html>s3cret"), 3, "web page"),
            ((404, "s3cret"), 3, "path of the URL"),
            ((302, ""), 3, "final URL")):
        done = run_program("qresd", "--heartbeat", url, "--check-notifications")
        assert done.returncode == status and text in done.stdout, done
        assert "s3cret" not in done.stdout + done.stderr, done
    assert service.paths == [PATH] * 5


def wrong_settings_are_refused(site):
    for words, text in (
            (("--heartbeat", "hc-ping.example/s3cret"), "expected http[s]://"),
            (("--heartbeat", "/a", "--heartbeat", "http://h/s3cret"), "heartbeat"),
            (("--heartbeat", "/a", "--heartbeat-interval", "60"), "1s to 1d"),
            (("--heartbeat-interval", "1m"), "requires a URL"),
            (("--heartbeat", "/a", "--notify-to", "heartbeat"), "unknown target"),
            (("--notify-daily", "24:00"), "00:00 to 23:59")):
        done = run_program("qresd", "--show", "--stdin", "s", *words)
        assert done.returncode == 2 and text in done.stderr, done
        assert "s3cret" not in done.stderr, done


def the_daily_message_has_its_local_time(site):
    hook = Web()
    words = *RULE, *hook.options, "--notify-daily", "13:30"
    site.start(*words, TZ="CET-1")
    site.report(50, "a")
    site.wait(29 * MINUTE, MINUTE)
    assert hook.kinds() == []
    site.wait(2 * MINUTE, MINUTE)
    assert [each["title"] for each in hook.accepted] == ["Still watching 1 rule"]
    site.stop()
    site.start(*words, TZ="CET-1")
    site.wait(2, 1)
    for hours, count in (24.4, 1), (24.6, 2):
        site.advance(NOON + hours * HOUR)
        site.wait(5, 1)
        assert hook.kinds().count("watching") == count, hook.kinds()


def the_daily_message_warns_of_problems(site):
    hook = Web()
    site.start(*RULE, "--rule", "typo: nowhere:x > 0", "--notify-daily", "12:05",
               "--ntfy", f"http://{hook.place}/topic", TZ="UTC")
    site.report(1, "a")
    site.wait(6 * MINUTE, MINUTE)
    start, daily = hook.accepted[0], hook.accepted[-1]
    assert daily["title"] == "Daily check: 1 active alert, 1 of 2 rules in effect"
    assert daily["tags"] == ["warning"] and "cannot fire: typo" in daily["message"]
    assert start["title"].split(" is ")[0] in daily["message"], daily


CASES = [
    it_is_regular_and_secret,
    *[it_stops_while_rows_cannot_be_written] * hasattr(resource, "prlimit"),
    it_stops_while_the_disk_is_full,
    *[it_stops_when_the_broker_is_lost] * (MOSQUITTO is not None),
    it_stops_in_a_loop_of_crashes,
    it_resumes_once_a_redirect_is_accepted,
    it_never_starts_without_the_broker,
    it_stops_while_nobody_can_be_notified,
    a_lasting_failure_is_reported,
    the_check_sends_one,
    wrong_settings_are_refused,
    the_daily_message_has_its_local_time,
    the_daily_message_warns_of_problems,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
