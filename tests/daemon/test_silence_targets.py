#!/usr/bin/env python3
"""test_silence_targets.py: each target learns of a stopped device, and only once.

Usage: test_silence_targets.py BUILD [CASE...]. Prints TAP. The clock is stepped.
The owner receives everything by default; the service only the rules that name it.
"""

import sys

from harness import NAMES
from tap import run
from test_failing_targets import MINUTE, Web, make_site
from test_routing import named, restart

OUTAGE_KINDS = "missing", "healthy", "firing", "recovered", "incident", "resolved"


class House:
    def __init__(self, site, *rules, usual="owner", words=()):
        self.site, self.rules = site, rules
        self.words = "--notify-to", usual, "--watch-days", "0", *words
        self.owner, self.service = Web(), Web()
        self.restart()

    def restart(self):
        restart(self.site, self.rules, *named(owner=self.owner, service=self.service),
                *self.words)

    def live(self, minutes, devices, fields="v"):
        """Each device sends a row a minute."""
        for _ in range(minutes):
            self.site.wait(MINUTE, 30)
            values = ",".join(f"{name}={self.site.now_s % 7 / 7}" for name in fields)
            if devices:
                self.site.write("\n".join(f"m,d={each} {values}" for each in devices))
        self.site.wait(3, 1)

    def expect(self, owner, service):
        """The kinds of their messages since the last call. Returns the messages."""
        found = [[each for each in hook.accepted if each["kind"] in OUTAGE_KINDS]
                 for hook in (self.owner, self.service)]
        kinds = [" ".join(sorted(each["kind"] for each in posts)) for posts in found]
        assert kinds == [owner, service], (kinds, self.site.log)
        self.owner.accepted.clear()
        self.service.accepted.clear()
        return found

    def silence(self, query):
        assert self.site.request("POST", f"/api/v1/silences?{query}").status == 200

    def mark(self, kind, action):
        listing = self.site.request("GET", "/api/v1/alerts?active=yes").json()
        (alert,) = (each for each in listing["alerts"] if each["kind"] == kind)
        self.site.request("POST", f"/api/v1/alerts/{alert['id']}/{action}")


def check_outage(house, starts, ends):
    house.live(20, "ab")
    house.live(30, "b")
    house.expect(*starts)
    house.restart()
    house.live(10, "b")
    house.expect("", "")
    house.live(10, "ab")
    house.expect(*ends)


def a_rule_of_the_service_hides_nothing_from_the_owner(site):
    check_outage(House(site, "warm: m:v > 5 to service"),
                 ("incident", "missing"), ("resolved", "healthy"))


def nor_does_its_no_data_rule(site):
    check_outage(House(site, "gone: m:v no data for 5m to service"),
                 ("incident", "firing"), ("resolved", "recovered"))


def nor_does_one_for_the_whole_stream(site):
    house = House(site, "gone: m no data for 5m to service")
    house.live(20, "ab")
    house.live(30, "")
    house.expect("incident", "firing")


def a_rule_for_both_replaces_the_incident(site):
    check_outage(House(site, "warm: m:v > 5 to all"),
                 ("missing", "missing"), ("healthy", "healthy"))


def only_the_uninformed_target_gets_the_incident_and_its_reminders(site):
    house = House(site, "warm: m:v > 5 to service", usual="all",
                  words=("--notify-repeat", "1h"))
    check_outage(house, ("incident", "missing"), ("resolved", "healthy"))
    house.live(100, "b")
    house.expect("incident incident", "missing missing")


def a_no_data_rule_that_has_not_fired_withholds_nothing(site):
    check_outage(House(site, "gone: m:v no data for 20h"),
                 ("incident", ""), ("resolved", ""))


def a_no_data_rule_of_the_owner_covers_only_the_owner(site):
    check_outage(House(site, "gone: m:v no data for 3m", "warm: m:v > 5 to all"),
                 ("firing", "missing"), ("recovered", "healthy"))


def an_earlier_probe_does_not_hide_a_later_one_from_another_target(site):
    house = House(site, "warm: m:v > 5 to service", "damp: m:w > 5")
    house.live(30, "a", "uvw")
    house.live(3, "a", "uw")
    house.live(30, "a", "u")
    house.expect("missing", "missing")


def the_limit_of_an_outage_counts_for_each_target(site):
    rules = [f"r{each}: m:v{{d={each}}} > 5 to service" for each in "abcde"]
    house = House(site, *rules, "freezer: m:v{d=f} > 5",
                  words=("--series", "m alerts=off"))
    house.live(20, "abcdef")
    house.live(30, "")
    owner, service = house.expect("missing", "missing missing missing")
    assert owner[0]["rule"] == "freezer" and "more" not in owner[0]["message"], owner
    assert [each["rule"] for each in service
            if "more devices may be affected" in each["message"]] == ["rc"], service


def a_silenced_rule_covers_nothing(site):
    house = House(site, "warm: m:v > 5")
    house.live(20, "ab")
    house.live(7, "b")
    house.mark("rule", "silence?for=1d")
    house.live(10, "ab")
    house.expect("missing", "")
    house.live(30, "b")
    house.expect("incident", "")


def a_hub_is_one_notification(site):
    house = House(site)
    house.live(20, "abcdefg")
    house.live(30, "g")
    house.expect("incident", "")
    house.live(10, "abcdefg")
    house.expect("resolved", "")


def a_hub_that_fails_during_a_silence_is_one_notification_after_it(site):
    house = House(site, "warm: m:v > 5 to service")
    house.live(20, "abcdefg")
    house.silence("site=yes&for=30m")
    house.live(29, "g")
    house.expect("", "")
    house.live(20, "g")
    house.expect("incident", "missing missing missing")


def a_silenced_stream_does_not_hide_the_rest_of_its_device(site):
    house = House(site)
    house.silence("selector=m&for=1d")
    for minute in range(50):
        house.live(1, "ab" if minute < 20 else "b")
        site.write("\n".join(f"other,d={each} v={minute % 7}"
                             for each in ("ab" if minute < 20 else "b")))
    posts, _ = house.expect("incident", "")
    assert posts[0]["stream"] == "other", posts


def a_second_stop_is_a_new_incident(site):
    house = House(site)
    identifiers = set()
    for _ in range(2):
        for step in range(40):
            site.wait(2, 2)
            site.write(f"m,d=a v={step % 7}\nm,d=b v={step % 5}")
        for step in range(50):
            site.wait(2, 2)
            site.write(f"m,d=b v={step % 5}")
        site.wait(3, 1)
        posts, _ = house.expect("incident resolved" if identifiers else "incident", "")
        identifiers.add(posts[-1]["alert_id"])
    assert len(identifiers) == 2


def a_step_of_the_clock_is_no_silence(site):
    """The senders use the recorder's clock, or have no timestamps."""
    def live(minutes, devices):
        for step in range(6 * minutes):
            site.wait(10, 1)
            site.write("\n".join(
                f"plain,d={each} v={step % 7}\n"
                f"dated,d={each} v={step % 7} {int(site.now_s)}000000000"
                for each in devices))

    house = House(site, "warm: plain:v > 50 to service")
    live(5, "ab")
    for step_s in 600, 86400:
        site.clock_us[1] += step_s * 10**6
        live(1, "ab")
    house.expect("", "")
    assert "no data received" not in site.log, site.log
    live(3, "b")
    house.expect("incident", "")


def check_repeated_outages(house, starts, ends):
    house.live(30, "ab")
    for number, minutes in enumerate((30, 35, 28, 32, 25)):
        house.live(minutes, "b")
        house.expect(starts, "")
        house.live(40, "ab")
        house.expect(ends, "")
        if number == 3:
            house.restart()
            house.live(10, "ab")


def reported_outages_do_not_become_usual(site):
    check_repeated_outages(House(site), "incident", "resolved")


def nor_do_lost_readings(site):
    check_repeated_outages(House(site, "warm: m:v > 5"), "missing", "healthy")


CASES = [
    a_rule_of_the_service_hides_nothing_from_the_owner,
    nor_does_its_no_data_rule,
    nor_does_one_for_the_whole_stream,
    a_rule_for_both_replaces_the_incident,
    only_the_uninformed_target_gets_the_incident_and_its_reminders,
    a_no_data_rule_that_has_not_fired_withholds_nothing,
    a_no_data_rule_of_the_owner_covers_only_the_owner,
    an_earlier_probe_does_not_hide_a_later_one_from_another_target,
    the_limit_of_an_outage_counts_for_each_target,
    a_silenced_rule_covers_nothing,
    a_hub_is_one_notification,
    a_hub_that_fails_during_a_silence_is_one_notification_after_it,
    a_silenced_stream_does_not_hide_the_rest_of_its_device,
    a_second_stop_is_a_new_incident,
    a_step_of_the_clock_is_no_silence,
    reported_outages_do_not_become_usual,
    nor_do_lost_readings,
]

if __name__ == "__main__":
    sys.exit(run(CASES, NAMES, fixture=make_site))
