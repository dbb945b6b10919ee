#!/usr/bin/env python3
"""test_alert_history.py: many alerts at once, and the history of past ones.

Usage: test_alert_history.py BUILD [CASE...]. Prints TAP.
"""

import re
import shutil
import sys
import time
from collections import Counter

from forward_peers import Mock, forward
from harness import DAY_S, NOON, ROOT, clock, main, run_program, trust_clock
from influx_recorder import Influx, table
from influxql_command import QUIET, values
from token_site import TokenSite, create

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


def stored(node, name="rule"):
    """Counts the rows of the history by a column."""
    return Counter(row.get(name) for row in table(node, "@alerts"))


def history(site, token=None, query=""):
    answer = site.get(token, f"/api/v1/alerts/history{query}")
    assert answer["is_complete"]
    return answer["rows"]


def write_journal(node, records, mode="w"):
    (node.state / "alerts").mkdir(parents=True, exist_ok=True)
    with open(node.state / "alerts/journal", mode) as file:
        file.writelines("\t".join(map(str, each)) + "\n" for each in records)


def thaw(server, *heads, path="/write?precision=ms"):
    for value in 1, -1:
        write(server, (f"{head} t={value}" for head in heads), path)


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
    assert stored(node) == {"freezer": 1, "battery": 30000}


def two_busy_rules_share_the_recent_alerts(node):
    server = Influx(node, *RULES)
    batteries(server, 1200, 5, 90)
    for value in 1, -1:
        write(server, (f"f,d=d{i} t={value}" for i in range(1200)))
    assert listed(server) == {("battery", False): 500, ("freezer", False): 500}
    server.stop()


def each_alert_is_a_row_that_queries_find(node):
    site = TokenSite(node, *RULES, "--max-series", "1", "--max-streams", "1")
    start_ms = int(time.time() - 100) * 1000
    # Three excursions within one second have the same key, start and end.
    write(site, (f"f,d=a t={value} {start_ms + i}"
                 for i, value in enumerate((1, -1, 2, -1, 2, -1))))
    node.wait_for(lambda: stored(node, "worst") == {"1": 1, "2": 2})
    rows = history(site)
    assert [row["worst"] for row in rows] == [1, 2, 2]
    (recent, *_) = site.get(None, "/api/v1/alerts")["alerts"]
    for name in "id", "kind", "rule", "stream", "series", "start_ms", "end_ms", "text":
        assert rows[0][name] == recent[name], name
    for query, count in ((f"?from={start_ms}&to={start_ms}&stream=f", 3),
                         (f"?from={start_ms + 1}", 0), (f"?to={start_ms - 1}", 0),
                         ("?stream=k", 0)):
        assert len(history(site, query=query)) == count, query
    for query in "?active=yes", "?from=x":
        assert site.call(None, f"GET /api/v1/alerts/history{query}").status == 400
    guide = (ROOT / "docs/guides/alerting.md").read_text()
    (text,) = re.findall(r'^SELECT .*"@alerts".*', guide, re.MULTILINE)
    for words in {}, {"db": ""}, {"names": "streams"}:
        assert [row[1:] for row in site.values(None, text, **words)] == [[3, 0]]
    site.stop()


def the_stream_stays_out_of_the_way(node):
    with Mock() as peer:
        site = TokenSite(node, *RULES, "--rule", "any: *:duration_s >= 0",
                         *forward(peer.url))
        thaw(site, "f,d=a")
        node.wait_for(lambda: stored(node) == {"freezer": 1})
        response = site.write("@alerts,kind=rule,rule=forged duration_s=1")
        assert response.status == 400 and "reserved" in response.text
        response = site.query(None, 'SELECT * INTO "@alerts" FROM f', db="")
        assert "reserved" in response.text, response.text
        write(site, ["f,d=a t=-77"])
        node.wait_for(lambda: "t=-77" in str(peer.lines))
        site.stop()
        assert "freezer" not in str(peer.lines)
    site = TokenSite(node, *RULES, "--rule", "any: *:duration_s >= 0")
    for words in {}, {"db": ""}, {"names": "streams"}:
        for text in "SHOW MEASUREMENTS", "SHOW SERIES", "SELECT * FROM /.*/":
            assert "alerts" not in site.query(None, text, **words).text, text
    for path in "/api/status", "/api/v1/streams", "/api/v1/behaviour", "/metrics":
        assert "@alerts" not in site.call(None, f"GET {path}").text, path
    assert listed(site) == {("freezer", False): 1}
    site.stop()
    assert run_program("qresd", "--tend", "--state", node.state).returncode == 0
    assert run_program("qres", "query", "--state", node.state).stdout == "f\n"
    assert {path.relative_to(node.state).parts[0]
            for path in node.state.rglob("*@alerts*")} <= {"archive", "manifest"}
    assert stored(node) == {"freezer": 1}
    assert run_program("qres", "check", "--state", node.state).returncode == 0


def an_earlier_journal_is_stored_once(node):
    def record(i, text="old: above"):
        return "rule", 7, NOON + i // 2, NOON + 900, NOON, "f", "t{d=a}", text

    write_journal(node, [
        *map(record, range(1500)),
        record(4, "old: above; corrected by late rows, worst value 9 C"),
        ("discarded", NOON + 1000),
        ("silent", 0, NOON, "-", int(time.time()), "f", "{d=b}", "is active")])
    earlier = (node.state / "alerts/journal").read_bytes()
    for run in range(3):
        site = TokenSite(node, *QUIET)
        node.wait_for(lambda: stored(node, "worst") == {"": 1499, "9": 1})
        answer = site.get(None, "/api/v1/alerts/history")
        assert answer["complete_from_ms"] == (NOON + 1001) * 1000
        assert len(answer["rows"]) == 1500 and answer["rows"][4]["worst"] == 9
        assert site.get(None, "/api/v1/streams")["streams"] == []
        node.crash(site.process)
        if run == 0:  # as if it had crashed before it noted the stored rows
            (node.state / "alerts/journal").write_bytes(earlier)
    assert values(node.state, 'SELECT count(id) FROM "@alerts"') == [[1500]]
    assert values(node.state, "SHOW MEASUREMENTS") == []


def the_rows_follow_acknowledgements(node):
    site = TokenSite(node, *RULES)
    cook, chef = (create(node, name, "operate") for name in ("cook", "chef"))
    write(site, ["f,d=a t=1"])
    (alert,) = site.get(None, "/api/v1/alerts")["alerts"]

    def mark(token, action):
        route = f"POST /api/v1/alerts/{alert['id']}/{action}"
        assert site.call(token, route).status == 204

    def marks():
        (row,) = history(site)
        return row["acknowledged_ms"] != 0, row["acknowledged_by"], row["silenced_by"]

    mark(cook, "acknowledge")
    mark(chef, "silence?for=1h")
    assert history(site) == []
    write(site, ["f,d=a t=-1"])
    node.wait_for(lambda: stored(node))
    assert marks() == (True, "cook", "chef")
    mark(cook, "unacknowledge")
    assert marks() == (False, "", "chef")
    mark(chef, "acknowledge")
    node.crash(site.process)
    site = TokenSite(node, *RULES)
    node.wait_for(lambda: stored(node, "acknowledged_by") == {"chef": 1})
    site.stop()


def a_scope_limits_the_history(node):
    write_journal(node, [("broker-lost", 0, NOON, NOON, NOON, "mqtt", "", "secret")])
    site = TokenSite(node, *QUIET, "--rule", "freezer: f*:t > 0")
    thaw(site, "f,d=mine", path="/write?db=plant")
    thaw(site, "f,d=secret", path="/write?db=other")
    node.wait_for(lambda: len(history(site)) == 3)
    for i, (scope, series) in enumerate((
            (("--database", "plant"), ["t{d=mine}"]),
            (("--stream", "mqtt", "--stream", "@alerts"), []))):
        token = create(node, f"t{i}", "full", *scope)
        assert [row["series"] for row in history(site, token)] == series
        answers = [site.query(token, f'{text} FROM "@alerts"', **words)
                   for text in ("SELECT *", "SHOW SERIES", "DELETE")
                   for words in ({}, {"db": ""}, {"names": "streams"})]
        answers += [site.call(token, f"GET /api/v1/streams/{name}/samples")
                    for name in ("@alerts", "%40alerts")]
        span = f"stream=@alerts&field=text&from=0&to={2**42}&step={2**40}"
        answers.append(site.call(token, "POST /api/v1/spans", span))
        assert not [each.text for each in answers if "secret" in each.text]
    assert "secret" in site.call(None, "GET /api/v1/streams/@alerts/samples").text
    assert len(history(site)) == 3
    site.stop()


def a_drop_discards_the_past_alerts(node):
    now_s = int(time.time())
    write_journal(node, [("unwritten", 0, now_s, now_s, now_s, "f", "", "own"),
                         ("silent", 0, now_s, "-", now_s, "f", "{d=a}", "offline")])
    site = TokenSite(node, *RULES)
    thaw(site, "f,d=a", "f,d=b")
    batteries(site, 1, 5, 90)
    write(site, ["f,d=a t=1"])

    def expect(*series):
        def has_them():
            answer = site.get(None, "/api/v1/alerts")
            return (sorted(each["series"] or "" for each in answer["alerts"])
                    == sorted(stored(node, "series").elements()) == list(series)
                    and not answer["incidents"])
        node.wait_for(has_them)

    node.wait_for(lambda: stored(node)["battery"] == 1)
    site.values(None, "DROP SERIES FROM f WHERE d = 'a'", db="")
    expect("", "b{d=d0}", "t{d=b}")
    thaw(site, "f,d=a")
    expect("", "b{d=d0}", "t{d=a}", "t{d=b}")
    site.stop()
    values(node.state, "DROP MEASUREMENT f")
    for _ in range(2):
        site = TokenSite(node, *RULES)
        expect("", "b{d=d0}")
        site.stop()


def retention_deletions_and_backups_apply(node):
    for day in 0, 40:
        if day != 0:
            trust_clock(node, NOON + day * DAY_S)
        server = Influx(node, *RULES, QRES_CLOCK=clock(NOON + day * DAY_S))
        thaw(server, f"f,d=d{day}", f"f,d=e{day}")
        server.stop()
    assert stored(node)["freezer"] == 4
    assert run_program("qres", "backup", "--state", node.state,
                       node.folder / "copy").returncode == 0
    values(node.state, """DELETE FROM "@alerts" WHERE "series" = 't{d=e40}'""")
    server = Influx(node, *RULES, "--keep-days", "10", "--keep-hours-days", "90",
                    QRES_CLOCK=clock(NOON + 40 * DAY_S + 600))
    node.wait_for(lambda: stored(node)["freezer"] == 1)
    assert "t{d=d40}" in stored(node, "series")
    server.stop()
    shutil.rmtree(node.state)
    assert run_program("qres", "restore", "--state", node.state,
                       node.folder / "copy").returncode == 0
    assert stored(node)["freezer"] == 4


def a_restore_of_rows_includes_their_alerts(node):
    def restore(*words):
        done = run_program("qres", "restore", "--state", node.state, copy, *words)
        assert done.returncode == 0, done.stderr
        return done.stderr

    copy = node.folder / "copy"
    server = Influx(node, *RULES)
    thaw(server, "f,d=a", "f,d=b")
    batteries(server, 3, 5, 90)
    server.stop()
    assert run_program("qres", "backup", "--state", node.state, copy).returncode == 0
    server = Influx(node, *RULES)
    values(node.state, 'DROP MEASUREMENT f; DELETE FROM "@alerts"')
    server.stop()
    server = Influx(node, *RULES)
    assert "2 past alert(s)" in restore("f")
    assert stored(node) == {"freezer": 2}
    assert "3 past alert(s)" in restore("@alerts")
    server.stop()
    shutil.rmtree(node.state)
    node.state.mkdir()
    assert "5 past alert(s)" in restore("--from", "2020-01-01")
    assert "alert" not in restore("--from", "2020-01-01")
    assert stored(node) == {"freezer": 2, "battery": 3}


def alerts_do_not_depend_on_the_stream(node):
    obstacle = node.state / "archive/@alerts"
    obstacle.parent.mkdir(parents=True)
    obstacle.write_text("")
    site = TokenSite(node, *RULES)
    batteries(site, 1500, 5, 90)
    write(site, ["f,d=a t=1"])
    node.hear(site.process, "cannot add past alerts")
    assert not site.get(None, "/api/v1/alerts/history")["is_complete"]
    site.stop()
    site = TokenSite(node, *RULES)
    assert listed(site) == {("battery", False): 1000, ("freezer", True): 1}
    obstacle.unlink()
    node.wait_for(lambda: stored(node) == {"battery": 1500})
    site.stop()


if __name__ == "__main__":
    sys.exit(main([a_storm_hides_no_alert_of_another_rule,
                   two_busy_rules_share_the_recent_alerts,
                   each_alert_is_a_row_that_queries_find,
                   the_stream_stays_out_of_the_way,
                   an_earlier_journal_is_stored_once,
                   the_rows_follow_acknowledgements,
                   a_scope_limits_the_history,
                   a_drop_discards_the_past_alerts,
                   retention_deletions_and_backups_apply,
                   a_restore_of_rows_includes_their_alerts,
                   alerts_do_not_depend_on_the_stream]))
