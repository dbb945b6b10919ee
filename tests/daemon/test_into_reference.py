#!/usr/bin/env python3
"""test_into_reference.py: INTO and continuous queries store what influxd stores.

Usage: test_into_reference.py BUILD. Prints TAP. The source rows reach into the
future, so the results do not depend on when each server runs its queries.
"""

import shutil
import sys
import time

from harness import BUILD, DAY_S, HANG_LIMIT_S, main, wait_until
from influx_recorder import Influx
from reference_databases import InfluxDB
from test_influxql_reference import ask, compare

WRITE = "/write?db=bench&precision=s"
LINES = """m,h=a,r=x v=1.5,i=9007199254740993i,s="x y",b=true 10
m,h=b v=2 11
m v=5,i=-1i 40
m,h=a,r=x v=3,b=false 70
n,h=a v=7 10"""
RANGE = "WHERE time >= 0 AND time < 100s"
COPIES = [
    "* INTO {} FROM m GROUP BY *",
    "* INTO {} FROM m",
    "* INTO {} FROM m GROUP BY h",
    "v * 2 AS w, i, h INTO {} FROM m WHERE v > 1.5",
    "v INTO {} FROM m GROUP BY h SLIMIT 1 SOFFSET 1",
    "v INTO {} FROM m ORDER BY time DESC LIMIT 2",
    "v INTO {} FROM m, n GROUP BY *",
    "v INTO {} FROM nothing tz('Europe/Berlin')",
    "sum(i), mean(v), last(s), first(b) INTO {} FROM m GROUP BY h",
    "max(v), h INTO {} FROM m",
    "top(v, h, 2) INTO {} FROM m",
    "bottom(v, 2), h INTO {} FROM m",
    "difference(v) INTO {} FROM m",
    "max(w) INTO {} FROM (SELECT v + 1 AS w FROM m) GROUP BY h",
    *(
        f"count(v), sum(v), count(s) INTO {{}} FROM m {RANGE} GROUP BY time(10s) {fill}"
        for fill in ("", "fill(none)", "fill(7)", "fill(previous)", "fill(linear)")
    ),
]
MEAN = "BEGIN SELECT mean(v) INTO x FROM m GROUP BY time(1m) END"
DEFINITIONS = [
    f"a ON bench {MEAN}",
    f'"a" ON bench {MEAN.replace("1m", "60s")}',
    f"a ON bench {MEAN.replace('mean', 'max')}",
    f"a ON other RESAMPLE FOR 120s {MEAN}",
    f"b ON missing {MEAN}",
    f"b ON bench {MEAN.replace('INTO x', 'INTO missing.x')}",
    f"b ON bench {MEAN.replace('FROM m', 'FROM missing.m')}",
    f"b ON bench {MEAN.replace('INTO x', '')}",
    f"b ON bench {MEAN.replace('time(1m)', 'h')}",
    f"b ON bench {MEAN.replace('END', '')}",
    f"b ON bench RESAMPLE {MEAN}",
    f"b ON bench RESAMPLE EVERY 5 {MEAN}",
    f"b ON bench RESAMPLE FOR 30s {MEAN}",
    f"b ON bench RESAMPLE EVERY 5m FOR 2m {MEAN}",
    r""""c d" ON bench resample every 90s for 168h begin
    select (MEAN("v"::float)+1.25)*-2 as "name", -max(v), count(distinct(v)),
    max(*::field), sum("a.b") into p.:MEASUREMENT from other.."1", (select v from "é")
    where ((h<>'it\'s' or h=~/a\/b/)) and b=TRUE and time>now()-1000u -- comment
    group by time(1h,-15m),* fill(1.50) order by time desc limit 1 offset 2
    slimit 3 soffset 4 tz('Europe/Berlin') end""",
]


def statements():
    yield "CREATE DATABASE other"
    yield "CREATE RETENTION POLICY p ON bench DURATION INF REPLICATION 1"
    for number, text in enumerate(COPIES):
        name = f"t{number}"
        yield f"SELECT {text.format(name)}"
        yield f"SELECT {text.format(name)}; SELECT * FROM {name} GROUP BY *"
        yield f"SHOW FIELD KEYS FROM {name}"
    for place in ("p", "other.", "other.autogen"):
        yield f"SELECT sum(v) AS v INTO {place}.:MEASUREMENT FROM /^[mn]$/ GROUP BY *"
        yield f"SELECT v FROM {place}././ GROUP BY *; SELECT * FROM m"
    yield "SELECT v INTO missing..x FROM m"
    yield "SELECT v INTO missing.x FROM m"
    yield "SELECT * INTO o FROM n GROUP BY *; DROP MEASUREMENT n; SELECT * FROM n, o"
    yield "SHOW CONTINUOUS QUERIES"
    yield from (f"CREATE CONTINUOUS QUERY {text}" for text in DEFINITIONS)
    yield "SHOW CONTINUOUS QUERIES"
    for name in ("a ON bench", "b ON bench", "a ON missing"):
        yield f"DROP CONTINUOUS QUERY {name}; SHOW CONTINUOUS QUERIES"
    yield "DROP DATABASE other; CREATE DATABASE other; SHOW CONTINUOUS QUERIES"


def post(server, text):
    return ask(server.port, (2, text))


def require_same(servers, texts):
    compare(texts, *([post(server, text) for text in texts] for server in servers))


def wait_for_rows(servers, text):
    wait_until(lambda: all("series" in post(s, text)[1][0] for s in servers), text)


def compare_runs(servers, now):
    """The offsets keep the long buckets from ending during the test."""
    hour = f"time(1h, {(now - 60) % 3600}s)"
    day = f"time(1d, {(now + 19800 - 60) % DAY_S}s) tz('Asia/Kolkata')"
    long = {
        "current": ("RESAMPLE EVERY 1s", f"WHERE time > now() GROUP BY {hour}, *"),
        "hours": ("RESAMPLE EVERY 1s FOR 3h", f"WHERE h = '1' GROUP BY {hour}"),
        "uneven": ("RESAMPLE EVERY 1s FOR 150m", f"GROUP BY {hour}"),
        "days": ("RESAMPLE EVERY 1s FOR 2d", f"GROUP BY {day}"),
    }
    short = {
        "plain": ("", "GROUP BY time(1s), *"),
        "shifted": ("", "GROUP BY time(1s, 250ms)"),
        "rare": ("RESAMPLE EVERY 1s", "GROUP BY time(500ms)"),
    }
    require_same(
        servers,
        [
            f"CREATE CONTINUOUS QUERY {name} ON bench {resample} BEGIN "
            f"SELECT sum(v), count(v) INTO p.{name} FROM live {clauses} END"
            for name, (resample, clauses) in (long | short).items()
        ],
    )
    for name in long:
        wait_for_rows(servers, f"SELECT * FROM p.{name}")
    wait_for_rows(servers, "SELECT * FROM p.rare")
    start = int(time.time())
    for name in short:
        wait_for_rows(servers, f"SELECT * FROM p.{name} WHERE time >= {start + 2}s")
    during = f"WHERE time >= {start}s AND time < {start + 2}s"
    require_same(servers, [f"SELECT * FROM p.{name} GROUP BY *" for name in long])
    require_same(servers, [f"SELECT * FROM p.{name} {during}" for name in short])


def results_match_influxdb(node):
    reference = InfluxDB(node.folder / "influxdb", BUILD)
    server = Influx(node, "--watch-days", "0", "--anomaly-sensitivity", "off")
    with reference.running():
        now = int(time.time())
        times = [*range(-3 * DAY_S, 2 * DAY_S, 700), *range(1, 2 * HANG_LIMIT_S)]
        live = "".join(f"live,h={t % 3} v={t}i {now + t}\n" for t in times)
        reference.write([])
        reference.request("POST", WRITE, (live + LINES).encode())
        assert server.write(live + LINES, WRITE).status == 204
        require_same((server, reference), list(statements()))
        compare_runs((server, reference), now)
    server.stop()


if __name__ == "__main__":
    if not shutil.which("influxd"):
        print("influxd is not installed")
        sys.exit(77)
    sys.exit(main([results_match_influxdb]))
