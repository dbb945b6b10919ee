#!/usr/bin/env python3
"""test_rights.py: every route and statement, with every role and scope.

Usage: test_rights.py BUILD [CASE...]. Prints TAP. The tables are those of
spec/tokens.md. All that a limited token must not learn has "zz" in its name.
"""

import re
import sys
import time
from itertools import product

from harness import ROOT, main
from http_api import Listener, check_answer
from token_site import TokenSite, create, login

ANY = {"write", "read", "operate", "full"}
WRITE = {"write", "full"}
READ = {"read", "operate", "full"}
OPERATE = {"operate", "full"}
FULL = {"full"}
SCOPES = {
    "all": (),
    "database": ("--database", "plant", "--database", "spare"),
    "stream": ("--stream", "pump", "--stream", "copy"),
    "both": ("--database", "plant", "--database", "spare", "--stream", "pump"),
}
EVERY = set(SCOPES)
WHOLE = {"all"}
UNSPLIT = {"all", "database"}

# The roles and the scopes that may use each route.
ROUTES = {
    "GET /health": (ANY, EVERY),
    "GET /ping": (ANY, EVERY),
    "GET /ready": (ANY, EVERY),
    "GET /api/v1/token": (ANY, EVERY),
    "GET /query": (ANY, EVERY),
    "POST /query": (ANY, EVERY),
    "GET /api/v1/query": (ANY, EVERY),
    "POST /api/v1/query": (ANY, EVERY),
    "POST /write": (WRITE, EVERY),
    "POST /api/v2/write": (WRITE, EVERY),
    "POST /api/v3/write_lp": (WRITE, EVERY),
    "POST /api/v1/prom/write": (WRITE, EVERY),
    "POST /api/v1/streams/{name}/samples": (WRITE, EVERY),
    "GET /": (READ, EVERY),
    "GET /metrics": (READ, EVERY),
    "GET /api": (READ, EVERY),
    "GET /api/status": (READ, EVERY),
    "GET /api/analytics": (READ, EVERY),
    "GET /api/brain/wisdom": (READ, EVERY),
    "GET /api/v1/streams": (READ, EVERY),
    "GET /api/v1/streams/{name}/samples": (READ, EVERY),
    "GET /api/v1/streams/{name}/forecast": (READ, EVERY),
    "GET /api/v1/streams/{name}/estimates": (READ, EVERY),
    "GET /api/v1/streams/{name}/checks": (READ, EVERY),
    "POST /api/v1/spans": (READ, EVERY),
    "POST /api/v1/names": (READ, EVERY),
    "GET /api/v1/alerts": (READ, EVERY),
    "GET /api/v1/alerts/history": (READ, EVERY),
    "GET /api/v1/behaviour": (READ, EVERY),
    "GET /api/v1/events": (READ, EVERY),
    "GET /api/stats": (READ, WHOLE),
    "GET /api/config": (READ, WHOLE),
    "GET /api/v1/storage": (READ, WHOLE),
    "GET /api/v1/pins": (READ, WHOLE),
    "GET /api/v1/dashboard": (READ, WHOLE),
    "GET /api/v1/changes": (READ, WHOLE),
    "GET /api/v1/rules/preview": (READ, WHOLE),
    "GET /api/v1/peers": (READ, WHOLE),
    "GET /api/v1/rounds": (READ, WHOLE),
    "GET /api/v1/reputation": (READ, WHOLE),
    "GET /api/v1/genes": (READ, WHOLE),
    "GET /api/v1/model": (READ, WHOLE),
    "GET /api/v1/model/policy": (READ, WHOLE),
    "GET /api/v1/model/history": (READ, WHOLE),
    "POST /api/v1/alerts/{id}/acknowledge": (OPERATE, EVERY),
    "POST /api/v1/alerts/{id}/unacknowledge": (OPERATE, EVERY),
    "POST /api/v1/alerts/{id}/silence": (OPERATE, EVERY),
    "POST /api/v1/alerts/{id}/unsilence": (OPERATE, EVERY),
    "POST /api/v1/silences": (OPERATE, EVERY),
    "POST /api/v1/notifications/test": (FULL, WHOLE),
    "POST /api/v1/pins": (FULL, WHOLE),
    "POST /api/v1/pins/remove": (FULL, WHOLE),
    "POST /api/v1/rules": (FULL, WHOLE),
    "POST /api/v1/rules/remove": (FULL, WHOLE),
    "POST /api/v1/devices": (FULL, WHOLE),
    "POST /api/swarm/start": (FULL, WHOLE),
    "POST /api/swarm/stop": (FULL, WHOLE),
    "POST /api/v1/model": (FULL, WHOLE),
    "POST /api/v1/model/trainer": (FULL, WHOLE),
    "POST /api/v1/model/start": (FULL, WHOLE),
}
STATEMENTS = {
    "SELECT * FROM pump": (READ, EVERY),
    "SELECT * INTO spare..pump FROM pump": (FULL, EVERY),
    "SHOW DATABASES": (ANY, EVERY),
    "SHOW RETENTION POLICIES": (ANY, EVERY),
    "SHOW MEASUREMENTS": (READ, EVERY),
    "SHOW SERIES": (READ, EVERY),
    "SHOW FIELD KEYS": (READ, EVERY),
    "SHOW TAG KEYS": (READ, EVERY),
    "SHOW TAG VALUES WITH KEY =~ /./": (READ, EVERY),
    "SHOW MEASUREMENT CARDINALITY": (READ, EVERY),
    "SHOW FIELD KEY CARDINALITY": (READ, EVERY),
    "SHOW TAG KEY CARDINALITY": (READ, EVERY),
    "SHOW CONTINUOUS QUERIES": (READ, WHOLE),
    "DELETE FROM pump WHERE time < 5": (FULL, EVERY),
    "DROP SERIES FROM pump WHERE d = 'none'": (FULL, EVERY),
    "DROP MEASUREMENT copy": (FULL, EVERY),
    "CREATE RETENTION POLICY week ON spare DURATION 7d REPLICATION 1": (FULL, UNSPLIT),
    "ALTER RETENTION POLICY week ON spare DURATION 8d": (FULL, UNSPLIT),
    "DROP RETENTION POLICY week ON spare": (FULL, UNSPLIT),
    "CREATE CONTINUOUS QUERY c ON spare BEGIN SELECT mean(v) INTO copy FROM pump "
    "GROUP BY time(1h) END": (FULL, WHOLE),
    "DROP CONTINUOUS QUERY c ON spare": (FULL, WHOLE),
    "DROP DATABASE spare": (FULL, UNSPLIT),
    "CREATE DATABASE spare WITH DURATION INF": (FULL, UNSPLIT),
    "CREATE DATABASE spare": (WRITE, EVERY),
}
RULES = (
    "high: pump:v > 50",
    "zzrule: zzvault:zzfield > 50",
    "zzpair: zzpost:zzfield > 50",
    "gated: pump:w > 50 and zzvault:zzfield > 1",
)


def open_site(node):
    options = [word for rule in RULES for word in ("--rule", rule)]
    site = TokenSite(node, "--post", "zzpost", "--max-rate", "10000", *options)
    assert site.put(None, "pump,d=a v=99,w=1\noven v=1").status == 204
    hidden = "zzvault,zztag=zzvalue zzfield=99\noven,zztag=zzvalue zzfield=1"
    assert site.put(None, hidden, "zzdb").status == 204
    headers = {"Content-Type": "application/json"}
    body = '{"zzfield":99}'
    path = "/api/v1/streams/zzpost/samples"
    assert site.call(None, f"POST {path}", body, **headers).status == 200
    site.values(None, "CREATE DATABASE spare")
    node.wait_for(lambda: len(rule_alerts(site, None)) == 3)
    return site


def rule_alerts(site, token):
    alerts = site.get(token, "/api/v1/alerts")["alerts"]
    return {each["rule"]: each["id"] for each in alerts if each["kind"] == "rule"}


def create_all(node):
    return {
        (role, scope): create(node, f"{role}-{scope}", role, *SCOPES[scope])
        for role, scope in product(sorted(ANY), SCOPES)
    }


def every_route_has_its_rights(node):
    site = open_site(node)
    assert {*site.get(None, "/api")["routes"], "GET /"} == set(ROUTES)
    alert = rule_alerts(site, None)["high"]
    for (role, scope), token in create_all(node).items():
        for route, (roles, scopes) in ROUTES.items():
            call = route.format(name="pump", id=alert)
            call += "?db=plant&bucket=plant" if "write" in route else ""
            call += "?for=1h" if route.endswith("/silence") else ""
            response = site.call(token, call)
            found = role, scope, route, response.status, response.text[:200]
            if role in roles and scope in scopes:
                assert response.status not in (401, 403), found
            else:
                assert response.status == 403, found
            assert scope == "all" or "zz" not in response.text, found
        listener = Listener(site, **login(token))
        assert listener.status == (101 if role in READ else 403), (role, scope)
        listener.close()
        for path in "/api/v1/token", *(["/api/status"] if role in READ else []):
            check_answer("GET", path, site.call(token, f"GET {path}"))


def every_statement_has_its_rights(node):
    source = (ROOT / "host/query/influxql/influxql.c").read_text()
    forms = re.findall(r'^    \{"([A-Z ]+)",', source, re.MULTILINE)
    assert len(forms) > 20
    for form in forms:
        assert any(f"{text} ".startswith(f"{form} ") for text in STATEMENTS), form
    site = open_site(node)
    for (role, scope), token in create_all(node).items():
        for text, (roles, scopes) in STATEMENTS.items():
            response = site.query(token, text)
            found = role, scope, text, response.status, response.text[:300]
            if role not in roles:
                assert response.status == 403, found
            elif scope not in scopes:
                assert "use a token without limits" in response.text, found
            else:
                assert response.status == 200 and "error" not in response.text, found
            assert scope == "all" or "zz" not in response.text, found


def probe(site, token, stream, database):
    """Everything that names the stream or database, with the names removed."""
    calls = [
        f"{method} /api/v1/streams/{name}/{page}"
        for name in (stream, f"{stream}.text", f"{stream}@{database}@autogen")
        for method, page in (("GET", "samples"), ("GET", "checks"), ("POST", "samples"))
    ]
    calls.append(f"GET /api/v1/alerts?active=yes&stream={stream}")
    responses = [site.call(token, call) for call in calls]
    span = f"stream={stream}&field=zzfield&from=0&to={2**42}&step={2**40}"
    responses.append(site.call(token, "POST /api/v1/spans", span))
    responses.append(site.call(token, "POST /api/v1/names", f"{stream}\tzzfield"))
    responses.append(site.put(token, f"{stream} zzfield=1 5", database))
    for text, words in product(
        (
            f"SELECT * FROM {stream}",
            f"SELECT * FROM {database}..{stream}",
            f"SELECT count(*) FROM (SELECT * FROM {database}.autogen.{stream})",
            f"SELECT * INTO plant..pump FROM {database}..{stream}",
            f"SELECT * INTO plant..pump FROM {stream}",
            f"SELECT * INTO {database}..{stream} FROM plant..pump",
            f"SHOW FIELD KEYS ON {database} FROM {stream}",
            f"SHOW SERIES CARDINALITY FROM {stream}",
            f"DELETE FROM {stream}",
            f"DROP DATABASE {database}",
        ),
        ({"db": ""}, {"db": "plant"}, {"db": database}, {"names": "streams"}),
    ):
        responses.append(site.query(token, text, **words))
    return [
        (each.status, each.text.replace(stream, "S").replace(database, "D"))
        for each in responses
    ]


def limited_tokens_cannot_tell_what_exists(node):
    site = open_site(node)
    for scope in "database", "both":
        token = create(node, scope, "full", *SCOPES[scope])
        absent = probe(site, token, "zznone", "zzno")
        for stream in "zzvault", "zzpost":
            for found, wanted in zip(probe(site, token, stream, "zzdb"), absent):
                assert found == wanted, (scope, stream, found, wanted)
    token = create(node, "stream", "full", *SCOPES["stream"])
    assert probe(site, token, "zzvault", "zzdb") == probe(site, token, "zznone", "zzdb")
    assert site.values(None, "SELECT count(zzfield) FROM zzvault", db="zzdb")[0][1] == 1
    assert site.values(None, "SELECT count(zzfield) FROM zzpost")[0][1] == 1
    assert len(site.values(None, "SELECT * FROM pump")) == 1


def limited_tokens_see_their_own_streams(node):
    site = open_site(node)
    hidden = rule_alerts(site, None)["zzrule"]
    assert site.call(None, f"POST /api/v1/alerts/{hidden}/silence?for=1h").status == 204
    wanted = {
        "database": (["oven", "pump"], ["plant", "spare"]),
        "stream": (["pump"], ["plant"]),
        "both": (["pump"], ["plant", "spare"]),
    }
    for scope, (streams, databases) in wanted.items():
        token = create(node, scope, "operate", *SCOPES[scope])
        listed = site.get(token, "/api/v1/streams")["streams"]
        assert sorted(each["name"] for each in listed) == streams
        assert site.values(token, "SHOW DATABASES") == [[name] for name in databases]
        for words in {}, {"db": ""}, {"names": "streams"}:
            found = site.values(token, "SHOW MEASUREMENTS", **words)
            assert found == [[name] for name in streams], (scope, words, found)
            assert "zz" not in site.query(token, "SELECT * FROM /.*/", **words).text
        metrics = site.call(token, "GET /metrics").text
        assert 'qres_stream_rows_safe_total{stream="pump"} 1\n' in metrics
        assert list(rule_alerts(site, token)) == ["high"]
        assert site.get(token, "/api/v1/alerts")["silences"] == []
        for action in "acknowledge", "silence?for=1h", "unsilence":
            response = site.call(token, f"POST /api/v1/alerts/{hidden}/{action}")
            assert response.status == 404, action


def copies_take_no_configured_stream(node):
    log = node.folder / "app.log"
    log.write_text("zz is no row\n" * 5)
    site = TokenSite(node, "--follow", f"app={log}", "--post", "oven")
    token = create(node, "plant", "full", *SCOPES["database"])
    assert site.put(token, "pump v=7").status == 204
    text = "GET /api/v1/streams/app.text/samples"
    node.wait_for(lambda: "zz" in site.call(None, text).text)
    post = "POST /api/v1/streams/oven/samples"
    for copier in token, None:
        for name in "app", "oven":
            site.query(copier, f"SELECT v INTO {name} FROM pump")
        assert site.call(token, text).status == 403
        headers = {"Content-Type": "application/json"}
        assert site.call(token, post, '{"v":1}', **headers).status == 403


def escaped_names_stay_apart(node):
    site = TokenSite(node)
    token = create(node, "reader", "read", "--stream", "my m")
    assert site.put(None, "my%20m zzfield=1", "").status == 204
    for name in "my%20m", "my%2520m", "my%20m.hours":
        assert "zz" not in site.call(token, f"GET /api/v1/streams/{name}/samples").text


def events_reach_only_their_scope(node):
    site = open_site(node)
    tokens = [create(node, scope, "read", *SCOPES[scope]) for scope in SCOPES]
    everything, *limited = (Listener(site, **login(token)) for token in tokens)
    now = int(time.time())
    for step, (text, database) in enumerate(
        (
            ("pump,d=a w=99", "plant"),
            ("zzvault,zztag=zzvalue zzfield=0", "zzdb"),
            ("pump,d=a v=0,w=99", "plant"),
        )
    ):
        assert site.put(None, f"{text} {now + step + 1}", database).status == 204
    wanted = {"rule gated is firing", "rule high has recovered", "rule gated ended"}
    for listener in limited:
        left = set(wanted)
        while left:
            event = listener.next()
            assert event["stream"] == "pump" and "zz" not in event["text"], event
            left -= {start for start in left if event["text"].startswith(start)}
    while "zzvault:zzfield > 1 no longer holds" not in everything.next()["text"]:
        pass


CASES = (
    every_route_has_its_rights,
    every_statement_has_its_rights,
    limited_tokens_cannot_tell_what_exists,
    limited_tokens_see_their_own_streams,
    copies_take_no_configured_stream,
    escaped_names_stay_apart,
    events_reach_only_their_scope,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
