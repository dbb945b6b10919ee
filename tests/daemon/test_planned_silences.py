#!/usr/bin/env python3
"""test_planned_silences.py: silences of a selector or the whole site, with a start.

Usage: test_planned_silences.py BUILD [CASE...]. Prints TAP.
"""

import sys
from datetime import datetime, timedelta, timezone
from urllib.parse import urlencode

from harness import NOON
from http_api import check_answer
from tap import run
from test_rule_timing import make_site
from token_site import create, login

WARM = "warm: k:t* > 0"
DOOR = "door: h:open = 1"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


def at(minute):
    return round((NOON + 60 * minute) * 1000)


def post(site, path, body="", token=None):
    answer = site.request("POST", path, body, login(token, **FORM))
    assert site.settle()
    return answer


def plan(site, start, end, token=None, /, **words):
    answer = post(site, "/api/v1/silences",
                  urlencode({"from": at(start), "to": at(end), **words}), token)
    check_answer("POST", "/api/v1/silences", answer)
    assert answer.status == 200, answer.text
    return answer.json()["id"]


def listing(site, token=None):
    answer = site.request("GET", "/api/v1/alerts", headers=login(token))
    check_answer("GET", "/api/v1/alerts", answer)
    return answer.json()


def a_silence_lasts_from_its_start_to_its_end(site):
    site.begin(WARM, DOOR)
    plan(site, 10, 20, selector="k:temp{d=a}", comment="defrost <b>ü")
    site.send(1, "k,d=a temp=5")
    site.send(2, "k,d=a temp=-5")
    site.expect(3, "firing k", "recovered k")
    site.send(11, "k,d=a temp=5", "k,d=b temp=5", "k,d=a t2=5", "h open=1")
    site.expect(11.5, "temp{d=b}", "t2{d=a}", "rule door")
    site.send(12, "k,d=a temp=-5")
    site.send(13, "k,d=a temp=6")
    site.kill()
    site.begin(WARM, DOOR)
    site.send(16, "k,d=a temp=6", "k,d=b temp=5", "k,d=a t2=5", "h open=1")
    found = listing(site)
    (silence,) = found["planned_silences"]
    assert silence | {"id": ""} == {
        "id": "", "selector": "k:temp{d=a}", "is_limited": False, "by": "local-admin",
        "comment": "defrost <b>ü", "from_ms": at(10), "until_ms": at(20)}
    assert [(alert["series"], alert["silence"], alert["is_silence_planned"])
            for alert in found["alerts"]
            if alert["silenced_until_ms"] and alert["end_ms"] is None] == [
        ("temp{d=a}", silence["id"], True)]
    site.expect(19.9)
    site.expect(20.2, "temp{d=a}")
    assert listing(site)["planned_silences"] == []
    site.expect(21)


def the_whole_site_is_silent_and_overlaps_count(site):
    site.begin(WARM, DOOR)
    plan(site, 0, 5, site="yes")
    plan(site, 4, 8, selector="h")
    site.send(1, "k,d=a temp=5", "k,d=b temp=5", "h open=1")
    site.send(2, "k,d=b temp=-5")
    site.expect(4.9)
    site.expect(5.2, "temp{d=a}")
    site.send(6, "k,d=a temp=5", "k,d=b temp=-5", "h open=1")
    site.expect(7.9)
    site.expect(8.2, "rule door")


def an_end_during_downtime_is_sent_at_the_start(site):
    site.begin(WARM)
    plan(site, 0, 5, selector="*")
    site.send(1, "k temp=5")
    site.expect(2)
    site.stop()
    site.set_clock(NOON + 600)
    site.begin(WARM)
    site.expect(12, "firing k")


def automatic_alerts_are_covered_and_sent_at_the_end(site):
    site.begin(notify="incidents")
    plan(site, 60, 300, selector="k{d=a}")
    for minute in range(1, 120):
        site.send(minute, *(f"k,d={d} temp={20 + minute % 3}"
                            for d in ("ab" if minute < 70 else "b")))
    for minute in range(120, 299, 2):
        site.send(minute, f"k,d=b temp={20 + minute % 3}")
    assert [each["device"] for each in listing(site)["incidents"]] == ["{d=a}"]
    site.expect(299)
    site.expect(300.2, "d=a")


def the_only_device_of_a_stream_is_covered(site):
    site.begin(notify="incidents")
    plan(site, 60, 300, selector="k{d=a}")
    for minute in range(1, 70):
        site.send(minute, f"k,d=a temp={20 + minute % 3}")
    site.expect(299)
    site.expect(300.2, "incident k")


def a_rule_without_a_series_is_sent_at_the_end(site):
    site.begin("gone: k:temp no data for 5m")
    site.expect(6, "rule gone is firing")
    plan(site, 7, 10, site="yes")
    site.expect(9.9)
    site.expect(10.2, "rule gone is firing")


def a_silence_can_be_cancelled_or_ended_early(site):
    site.begin(WARM)
    future = plan(site, 10, 20, site="yes")
    present = plan(site, 0, 5, selector="k")
    assert plan(site, 0, 5, selector="k") == present  # a repeated request
    site.send(1, "k temp=5")
    (alert,) = listing(site)["alerts"]
    assert post(site, f"/api/v1/alerts/{alert['id']}/unsilence").status == 409
    assert post(site, f"/api/v1/alerts/{future}/unsilence").status == 204
    site.expect(2)
    assert post(site, f"/api/v1/alerts/{present}/unsilence").status == 204
    site.expect(3, "firing k")
    site.send(4, "k temp=5")
    site.send(7, "k temp=5")
    site.send(11, "k temp=-5")
    site.expect(12, "recovered k")
    changes = site.request("GET", "/api/v1/changes").text
    assert "planned a silence of the whole site" in changes
    assert "ended the planned silence of k from" in changes


def a_limited_token_silences_only_its_streams(site):
    site.begin(WARM, DOOR)
    cook = create(site, "cook", "operate", "--stream", "k")
    other = plan(site, 30, 40, selector="h")
    own = plan(site, 0, 5, cook, site="yes")
    plan(site, 0, 5, cook, selector="h")
    site.send(1, "k temp=5", "h open=1")
    site.expect(2, "rule door")
    assert other not in str(listing(site, cook))
    assert len(listing(site)["planned_silences"]) == 3
    assert post(site, f"/api/v1/alerts/{other}/unsilence", token=cook).status == 404
    assert post(site, f"/api/v1/alerts/{own}/unsilence", token=cook).status == 204
    site.expect(3, "rule warm")


def a_doubtful_request_is_refused(site):
    site.begin(WARM)
    start = datetime.fromtimestamp(NOON + 600, timezone(timedelta(hours=2)))
    for words, problem in (
        ("for=1h", "either selector"),
        ("selecter=k&for=1h", "unknown"),
        ("selector=k&site=yes&for=1h", "either selector"),
        ("selector=k&selector=h&for=1h", "repeated"),
        (f"site=yes&start={at(5)}&for=1h", "unknown"),
        ("site=yes", "either as to"),
        (f"site=yes&to={at(5)}&for=1h", "either as to"),
        ("site=yes&for=2", "as in for=2h"),
        ("site=yes&for=366d", "365d"),
        (f"site=yes&from={at(5)}&to={at(4)}", "after the start"),
        (f"site=yes&from={NOON + 60}&for=1h", "milliseconds"),
        (f"site=yes&from={start:%FT%T}&for=1h", "with a zone"),
        (f"site=yes&from={start.isoformat()}&for=1h", "%2B"),
        ("selector=k:temp>5&for=1h", "without a condition"),
        ("selector=k,d=a&for=1h", "STREAM:FIELD{TAG=VALUE}"),
        ("selector=k{d=a&for=1h", "expected }"),
        ("selector=k&for=1h&comment=a%09b", "one line"),
    ):
        answer = post(site, "/api/v1/silences", words)
        assert answer.status == 400 and problem in answer.text, (words, answer.text)
    assert listing(site)["planned_silences"] == []
    words = urlencode({"site": "yes", "from": start.isoformat(), "for": "1h"})
    assert post(site, f"/api/v1/silences?{words}").status == 200
    (silence,) = listing(site)["planned_silences"]
    assert (silence["from_ms"], silence["until_ms"]) == (at(10), at(70))


def timers_send_more_alerts_than_one_turn_has_room_for(site):
    def count_firings(second):
        while site.now_s < NOON + second:
            site.advance(site.now_s + 1)
        return site.log.count("is firing")

    site.start("--rule", "gone: k:temp no data for 1m")
    site.write("\n".join(f"k,d={i} temp=5" for i in range(700)))
    assert count_firings(59) == 0 and count_firings(90) == 700
    plan(site, 1, 2, site="yes")
    assert count_firings(119) == 700 and count_firings(122) == 1400


def a_mistyped_selector_is_refused(site):
    site.begin(WARM)
    site.send(1, "k,d=a temp=-5", "k,d=b door=0")
    for _ in range(2):
        for selector, problem in (("kk", "known stream"), ("k:tmep", "no such field"),
                                  ("k{d=c}", "tags"), ("k:temp{d=b}", "tags")):
            answer = post(site, "/api/v1/silences", f"selector={selector}&for=1h")
            assert answer.status == 400 and problem in answer.text, answer.text
        for selector in "k", "k:temp", "k{d=b}", "k:temp{d=a}", "k{d=c*}", "new*":
            plan(site, 10, 20, selector=selector)
        site.stop()
        site.begin(WARM)


CASES = [
    a_silence_lasts_from_its_start_to_its_end,
    the_whole_site_is_silent_and_overlaps_count,
    an_end_during_downtime_is_sent_at_the_start,
    automatic_alerts_are_covered_and_sent_at_the_end,
    the_only_device_of_a_stream_is_covered,
    a_rule_without_a_series_is_sent_at_the_end,
    a_silence_can_be_cancelled_or_ended_early,
    a_limited_token_silences_only_its_streams,
    a_doubtful_request_is_refused,
    timers_send_more_alerts_than_one_turn_has_room_for,
    a_mistyped_selector_is_refused,
]

if __name__ == "__main__":
    sys.exit(run(CASES, sys.argv[2:], fixture=make_site))
