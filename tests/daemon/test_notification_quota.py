#!/usr/bin/env python3
"""test_notification_quota.py: whole days of noise stay within 250 messages.

Usage: test_notification_quota.py BUILD [CASE...]. Prints TAP. The clock is stepped.
"""

import sys

from mqtt_recorder import expect, run_cases
from test_notification_groups import (
    DAY,
    HOUR,
    LEAK,
    MINUTE,
    START,
    WARM,
    own_rules,
    running,
)


def a_day_of_flapping_does_not_fill_the_queue(node):
    with running(node, WARM) as site:
        site.hook.status = 500
        for minute in range(0, DAY, 10 * MINUTE):
            site.wait(10 * MINUTE, HOUR)
            site.recorder.write("".join(
                f"k,d=a t={9 - 8 * (i % 2)} {(START + minute + 5 * i) * 10**9}\n"
                for i in range(120)))
        (queue,) = node.folder.rglob("queue-0")
        assert queue.stat().st_size < 300_000
        site.hook.status = 200
        site.starts["t{d=a}"], site.values["a"] = DAY // 10, 1
        site.wait(20 * MINUTE)
        site.check_accounts()
        assert len(site.posts) <= 3, site.titles()


def slow_flapping_is_summarised(node):
    with running(node, WARM) as site:
        site.flap(DAY, 20 * MINUTE, "a")
        site.wait(15 * MINUTE)
        site.check_accounts()
        assert len(site.posts) <= 16, site.titles()


def many_noisy_rules_leave_room_for_a_new_alert(node):
    """The pauses of 40 minutes are too long to count as flapping."""
    with running(node, *own_rules(20), LEAK) as site:
        for step in range(DAY // (2 * MINUTE)):
            site.put(9 - 8 * (step // 20 % 2), step % 20)
            site.wait(2 * MINUTE, HOUR)
            if step % 100 == 99:
                site.check_leak_is_prompt()
        assert len(site.posts) <= 194, len(site.posts)
        site.wait(46 * MINUTE)
        site.check_accounts()


def a_relapse_does_not_wait_behind_good_news(node):
    def told():
        return [each["state"] for each in site.parts() if each["series"] == "t{d=0}"]

    with running(node, *own_rules(50), "series = k:t hold=1d") as site:
        site.put(9, *range(50))
        site.put(1, 0)
        site.wait(20 * MINUTE)
        site.put(9, 0)
        site.wait(MINUTE)
        assert "ended" not in told(), told()
        site.wait(HOUR, 5 * MINUTE)
        site.put(1, 0)
        site.wait(46 * MINUTE)
        site.check_accounts()
        assert "15 minutes late" in site.posts[-1]["message"], site.posts[-1]


def a_shared_message_is_good_news_only_if_all_parts_are(node):
    ntfy = {"targets": "ntfy = URL/topic"}
    with running(node, *own_rules(50), "series = k:t hold=1d", **ntfy) as site:
        site.put(9, *range(50))
        site.put(1, 0)
        site.configure(*own_rules(49), "series = k:t hold=1d", **ntfy)
        site.recorder.reload()
        site.wait(46 * MINUTE, 46 * MINUTE)
        last = site.posts[-1]
        expect((last["title"], last["tags"]), ("2 alerts have ended", ["warning"]))


def a_rare_rule_has_a_reserve(node):
    with running(node, *own_rules(60), LEAK) as site:
        for _ in range(3):
            site.flap(40 * MINUTE, 5 * MINUTE, *range(60))
            site.check_leak_is_prompt()
        assert len(site.posts) <= 80, site.titles()


CASES = [
    a_rare_rule_has_a_reserve,
    a_shared_message_is_good_news_only_if_all_parts_are,
    a_relapse_does_not_wait_behind_good_news,
    a_day_of_flapping_does_not_fill_the_queue,
    slow_flapping_is_summarised,
    many_noisy_rules_leave_room_for_a_new_alert,
]

if __name__ == "__main__":
    sys.exit(run_cases(CASES))
