#!/usr/bin/env python3
"""test_alert_history.py: many alerts at once, and the history of past ones.

Usage: test_alert_history.py BUILD [CASE...]. Prints TAP.
"""

import sys
from collections import Counter

from harness import main
from influx_recorder import Influx
from influxql_command import QUIET

RULES = ("--rule", "freezer: f:t > 0", "--rule", "battery: k:b < 20",
         "--max-rate", "1000000", *QUIET)


def write(server, lines, path="/write?precision=ms"):
    response = server.write("\n".join(lines), path)
    assert response.status == 204, response.text


def batteries(server, count, *values):
    for value in values:
        write(server, (f"k,d=d{i} b={value}" for i in range(count)))


def listed(server):
    """Counts the alerts of rules by rule and by whether they are active."""
    answer = server.ask("GET", "/api/v1/alerts").json()
    assert answer["dropped"] == 0
    return Counter((each["rule"], each["end_ms"] is None)
                   for each in answer["alerts"] if each["kind"] == "rule")


def a_storm_hides_no_alert_of_another_rule(node):
    server = Influx(node, *RULES)
    for value in 1, -1:
        write(server, [f"f,d=a t={value}"])
    batteries(server, 30000, 5)
    write(server, ["f,d=b t=1"])
    others = {("freezer", False): 1, ("freezer", True): 1}
    for value, expected in ((None, {("battery", True): 30000}),
                            (90, {("battery", False): 999})):
        if value is not None:
            batteries(server, 30000, value)
        assert listed(server) == others | expected
        server.stop()
        server = Influx(node, *RULES)
        assert listed(server) == others | expected
    server.stop()


def two_busy_rules_share_the_recent_alerts(node):
    server = Influx(node, *RULES)
    batteries(server, 1200, 5, 90)
    for value in 1, -1:
        write(server, (f"f,d=d{i} t={value}" for i in range(1200)))
    assert listed(server) == {("battery", False): 500, ("freezer", False): 500}
    server.stop()


if __name__ == "__main__":
    sys.exit(main([a_storm_hides_no_alert_of_another_rule,
                   two_busy_rules_share_the_recent_alerts]))
