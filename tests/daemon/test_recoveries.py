#!/usr/bin/env python3
"""test_recoveries.py: what ends the alert of a rule, and what its end reports.

Usage: test_recoveries.py BUILD [CASE...]. Prints TAP.
"""

import sys

from harness import NOON, wait_until
from mqtt_peers import MOSQUITTO, Broker, Client, Proxy
from tap import run
from test_rule_timing import make_site


def events(site):
    """Since the last call."""
    site.advance(site.now_s + 1)
    path = site.folder / "events"
    path.touch()
    found = path.read_text().splitlines()
    path.unlink()
    return found


def play(site, cases):
    """Each case is a field, a condition and its values, ten minutes apart.

    Returns the initials of each case's events, with the number of the value.
    """
    found = dict.fromkeys(cases, "")
    site.begin(*(f"r{i}: s{i}:{case[0]} {case[1]}" for i, case in enumerate(cases)))
    for step in range(max(len(case) for case in cases) - 2):
        site.send(10 * step + 1, *(
            f"s{i} {case[0]}={case[min(2 + step, len(case) - 1)]}"
            for i, case in enumerate(cases)))
        site.until(10 * step + 10)
        for event in sorted(events(site), key=lambda line: "mfhr".index(line[0])):
            kind, stream = event.split()[:2]
            found[list(cases)[int(stream[1:])]] += f"{kind[0]}{step}"
    return found


def check_cases(site, cases):
    wrong = {case: found for case, found in play(site, cases).items()
             if found != cases[case]}
    assert not wrong, wrong


# ---- error codes ------------------------------------------------------------


def an_error_code_is_a_failed_probe(site):
    """f: firing, m: missing readings, h: readings again, r: recovered."""
    failed = "f1m3h5r5"
    check_cases(site, {
        **{("temp", "> -15", -20, -5, code, code, code, -21): failed
           for code in (-127, -999, -3276.8, -88.8, -55, -50)},
        **{("temp", "< 3", 8, 1, code, code, code, 7): failed
           for code in (85, 999.9, 65535, 3276.7, 4294967295, 850)},
        ("temp", "> 8", 4, 12, -48.1, -47.6, -48.5, 4): failed,
        ("probe1", "> -15", -20, -5, -242.3, -241.6, -242.9, -21): failed,
        ("sensor1", "< 40", 55, 30, 888.8, 888.8, 888.8, 50): failed,
        ("power", "> 3000", 300, 3500, -32768, -32768, -32768, 9): failed,
        ("t", "> 5", -4, 23, -196.6, -196.6, -196.6, -5): failed,
        ("temp_f", "< 35", 50, 33.8, 5930.06, 5930.06, 5930.06, 45): failed,
        ("temperature", "< 35", 50, 33, 185, 185, 185, 45): failed,
        ("t", "< 3", 8.5, 1.5, 85, 85, 85, 7): failed,
        ("rh", "< 30", 45, 25, 655.35, 655.35, 655.35, 50): failed,
        ("level", "> 80", 40, 90, -9999, -9999, -9999, 30): failed,
        ("oven", "> 250", 20, 260, -127, -127, -127, 20): failed,
        ("temp", "> -15", -20, -5, -88.1, -88.4, -87.9, -21): failed,
        ("temp", "> -15", -20, -5, -127, 85, -127, -21): failed,
        ("temp", "> -15", -20, -5, -127, -4, -127, -4): "f1",
        ("temp", "> -15", -20, -21, -127, -127, -127, -21): "m3h5",
        ("temp", "> -15", -127, -127, -127, -21): "m1h3",
        ("temp", "> -15 for 25m", -20, -5, -127, -127, -127, -21): "m3f3h5r5",
        ("temp", "< -50", -20, -21, -127, -127, -127, 21): "f2r5",
        ("temp", "< -50", -127, -127, -127, -21): "f0r3",
    })


def a_fast_recovery_is_reported(site):
    check_cases(site, {
        **dict.fromkeys((
            ("power", "> 3000", 3100, 3500, 3400, 0),
            ("power", "> 3000", 3100, 3500, 3400, 127),
            ("power", "> 3000", 3100, 3500, 3400, -2500),
            ("power", "> 3000", 3100, 3500, 3400, -127),
            ("lux", "< 100", 0, 0, 0, 65535),
            ("power", "< 10", 2.5, 2.1, 2.2, 2000),
            ("battery", "< 20", 12, 11, 10, 100),
            ("battery", "< 20", 12, 11, 10, 85),
            ("battery", "< 20", 12, 11, 10, 99.9),
            ("tank", "> 900", 910, 950, 990, 3),
            ("tank", "< 200", 190, 170, 150, 5000),
            ("load", "> 90", 99, 100, 100, 0.5),
            ("energy", "> 50000", 65000, 65300, 65535, 2),
            ("dimmer", "< 10", 0, 0, 0, 255),
            ("temp", "> 250", 260, 270, 280, 20),
            ("temp", "> 90", 91, 95, 93, 85),
            ("temp", "> -15", 12, 10, 9, -24),
            ("temp", "> -60", -20, -21, -19, -82),
        ), "f0r3"),
        ("door", "= 1", 0, 1, 1, 0, 0, 0, 0): "f1r3",
        ("flow", "> 100", 110, 120, 115, -500, -400): "f0r4",
    })


def a_failed_probe_stays_failed_after_a_restart(site):
    rule = "warm: k:temp > -15"
    site.begin(rule)
    site.send(1, ("k temp=-20", 0), "k temp=-5")
    site.send(2, "k temp=-127")
    for minute, end in ((3, site.kill), (5, site.stop)):
        end()
        site.begin(rule)
        site.send(minute + 1, "k temp=-127")
    site.expect(10, "firing")
    site.expect(25, "last value -5); it now sends -127")
    site.stop()
    site.begin(rule, "new: k:temp > -10")  # it starts from the stored rows
    site.expect(27, "rule new is firing")


# ---- durations and worst values ---------------------------------------------


def a_recovery_gives_the_duration_and_the_worst_value(site):
    rules = "warm: k:t > -15 for 10m", "low: k:b < 20", "gone: k:t no data for 1h"
    site.begin(*rules, options=("--series=k:t unit=°C",))
    for minute, t, b in ((1, -12, 15), (5, -3.5, 9), (20, -8, 12)):
        site.send(minute, f"k t={t},b={b}")
    site.kill()
    site.begin(*rules, options=("--series=k:t unit=°C",))
    site.expect(21, "firing", "firing")
    site.send(31, "k t=-19,b=80")
    site.expect(32, "t is -19 °C (lasted 30 min, worst value -3.5 °C)",
                "b is 80 (lasted 30 min, worst value 9)")
    site.send(161, "k t=-19,b=80")
    assert any(event.endswith("again (lasted 2 h 10 min)") for event in events(site))
    site.stop()
    site.begin(*rules)
    listed = site.request("GET", "/api/v1/alerts").json()["alerts"]
    worst = {each["rule"]: each["worst_value"] for each in listed
             if each["kind"] == "rule" and not each["no_readings"]}
    assert worst == {"warm": "-3.5", "low": "9", "gone": None}, worst
    site.send(162, "k t=-19,b=2")
    site.send(163, "k t=-19,b=12")
    site.expect(164, "firing")
    site.stop()
    path = site.state / "alerts/rules"  # release 0.6 kept only the last value
    lines = path.read_text().splitlines(keepends=True)
    path.write_text("".join(each for each in lines if not each.startswith("values")))
    site.begin(*rules)
    site.send(165, "k t=-19,b=11")
    site.stop()
    site.begin(*rules)
    site.send(172, "k t=-19,b=80")
    site.expect(173, "b is 80 (lasted 10 min)")
    site.send(174, "k t=-19,b=7")
    site.send(176, "k t=-19,b=80")
    site.expect(177, "firing", "b is 80 (lasted 2 min, worst value 7)")


def clear_always_bridges_a_dip_while_pending(site):
    dips = -16, -12, -12, -15.2, -12, -12, -15.2, -12, -18
    check_cases(site, {("t", "> -15 for 25m clear -17", *dips): "",
                       ("t", "> -15 for 25m clear -17 always", *dips): "f3r8",
                       ("t", "> -15 for 25m clear -17 always", -12, -17, -16): ""})


# ---- retained values --------------------------------------------------------


class Cellar:
    """Its device `stale` has stopped retaining its messages, but `kept` has not."""

    def __init__(self, site, broker, url):
        self.site, self.broker, self.url = site, broker, url

    def begin(self):
        self.site.begin("leak: k:wet = true",
                        options=("--mqtt", self.url, "--topic=k=k/+d"))
        self.await_link(lambda link: "subscribed to" in self.site.log)

    def await_link(self, condition):
        wait_until(lambda: self.site.advance(self.site.now_s + 0.2)
                   or condition(self.site.status()["mqtt"]), "MQTT")

    def publish(self, device, wet, retain):
        with Client(self.broker.port) as client:
            if retain:
                client.retain_unqueued(f"k/{device}", f'{{"wet":{wet}}}')
            else:
                client.publish(f"k/{device}", f'{{"wet":{wet}}}')

    def leak(self):
        """The recorder has never seen the first values as retained ones."""
        self.begin()
        for device in ("stale", "kept"):
            self.publish(device, "false", retain=True)
        for count, device in enumerate(("stale", "kept"), 1):
            self.publish(device, "true", retain=device == "kept")
            self.await_link(lambda link, n=count: link["skipped"]["retained"] >= 2 * n)
        assert [event[:6] for event in events(self.site)] == ["firing"] * 2

    def expect(self, retained_count, *devices):
        self.await_link(lambda link: link["skipped"]["retained"] >= retained_count)
        self.site.expect((self.site.now_s - NOON) / 60 + 2,
                         *(f"has recovered: wet{{d={each}}}" for each in devices))


def only_a_changed_retained_value_ends_an_alert(site):
    with Broker(site.folder) as broker:
        cellar = Cellar(site, broker, broker.url)
        cellar.leak()
        for end, is_dry in ((site.stop, False), (site.kill, True)):
            end()
            if is_dry:
                cellar.publish("kept", "false", retain=True)
            site.set_clock(site.now_s + 180)
            cellar.begin()
            cellar.expect(2, *["kept"] * is_dry)
            assert "ignores a retained value of wet{d=stale}" in site.log, site.log


def a_reconnection_with_mqtt_3_ends_no_alert(site):
    with Broker(site.folder) as broker:
        cellar = Cellar(site, broker, Proxy(broker, old="refuse").url)
        cellar.leak()
        broker.stop()
        broker.start()
        cellar.expect(6)


def a_queued_message_is_newer_than_the_retained_one(site):
    with Broker(site.folder) as broker:
        cellar = Cellar(site, broker, broker.url)
        cellar.begin()
        site.stop()
        cellar.publish("stale", "false", retain=True)
        cellar.publish("stale", "true", retain=False)
        cellar.begin()
        cellar.await_link(lambda link: link["skipped"]["retained"] >= 2)
        site.expect((site.now_s - NOON) / 60 + 2, "firing")


CASES = [
    an_error_code_is_a_failed_probe,
    a_fast_recovery_is_reported,
    a_failed_probe_stays_failed_after_a_restart,
    a_recovery_gives_the_duration_and_the_worst_value,
    clear_always_bridges_a_dip_while_pending,
]
if MOSQUITTO is not None:
    CASES += [only_a_changed_retained_value_ends_an_alert,
              a_reconnection_with_mqtt_3_ends_no_alert,
              a_queued_message_is_newer_than_the_retained_one]

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
